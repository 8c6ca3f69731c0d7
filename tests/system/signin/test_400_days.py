"""Plays 400 days with libfaketime, for a phone with push, a laptop with a protected site, a shared computer and a bot.

Both of the server's clocks advance, so the database also deletes what has expired by its own elapsed time."""

import os
import subprocess

import pytest
from herald_harness import eventually, needs
from herald_harness.client_libraries import HERALD_JS, manual_program
from herald_harness.forward import Site, attributes_of, cookie_of
from herald_harness.lifetimes import DAY, HOUR, Sessions
from herald_harness.places import FakeTime
from herald_harness.push import PushService
from herald_harness.server import reserve_port

pytestmark = pytest.mark.long

REMINDER = "Sign in to see new messages"


class Cookie:
    """A cookie in a browser that obeys Max-Age."""

    def __init__(self, clock, response):
        ages = [int(one[8:]) for one in attributes_of(response) if one.startswith("Max-Age=")]
        self.clock, self.text, self.end = clock, cookie_of(response), clock.now + ages[0] if ages else None

    def sent(self):
        return self.text if self.end is None or self.clock.now < self.end else None


class Bot:
    """The JavaScript bot of the manual, which answers "ping"."""

    def __init__(self, herald):
        self.user = herald.add_user("pingbot")
        password = herald.add(self.user, herald.sign_in(self.user), "app_password", label="bot")["password"]
        program = manual_program("javascript", herald.issuer).replace("herald-client", str(HERALD_JS))
        self.process = subprocess.Popen([needs.program("node"), "--input-type=module", "-e", program],
                                        env=os.environ | {"BOT_PASSWORD": password})

    def close(self):
        self.process.terminate()
        self.process.wait()


class Story:
    """All devices are the teacher's. `sign_ins` has the days on which each device asked for the password."""

    def __init__(self, start, folder, settings):
        self.start, self.clock, service = start, FakeTime(folder), start.keep(PushService())
        self.options = {"http": f"127.0.0.1:{reserve_port()}", "push_origins": service.origin, "env": self.clock.env}
        self.herald = Sessions(start(**self.options))
        for name, value in settings.items():
            assert self.herald.set_lifetime(name, value).status == 201
        self.site, self.teacher, self.colleague = Site(self.herald), self.herald.add_user(), self.herald.add_user()
        self.phone, self.bot = service.device(), start.keep(Bot(self.herald))
        self.cookies, self.sign_ins = {}, {"phone": [], "laptop": [], "shared": []}

    def restart(self):
        self.herald.server.stop()
        self.herald.server = self.start.restart(self.herald.server, **self.options)

    def jump(self, seconds):
        self.clock.set_for(self.herald, seconds)

    def cookie(self, name):
        return self.cookies[name].sent() if name in self.cookies else None

    def sign_in(self, device):
        # The server must agree with a browser that has dropped the cookie.
        assert device not in self.cookies or not self.herald.is_signed_in(self.cookies[device].text)
        self.cookies[device] = Cookie(self.clock, self.herald.open(self.teacher, device != "shared", self.cookie(device)))
        self.sign_ins[device].append(self.clock.now // DAY)
        return self.cookie(device)

    def open_site(self, device):
        """Opens a page of the site, and follows the redirects through the sign-in and back if there are any."""
        name = f"{device} at the site"
        started = self.site.navigate("/marks?class=7b", self.cookie(name))
        if started.status != 200:
            assert name not in self.cookies or not self.site.admits(self.cookies[name].text)
            request = self.herald.pending(self.site.authorize(started, self.cookie(device)))
            callback = self.site.callback_uri(self.herald.proceed(request, self.sign_in(device))["location"])
            back = self.site.navigate(callback, cookie_of(started))
            assert back.header("location") == f"{self.site.origin}/marks?class=7b"
            self.cookies[name] = Cookie(self.clock, back)
        assert self.site.admits_on_every_worker(self.cookie(name))

    def open_chat(self):
        if not self.cookie("phone") or not self.herald.is_signed_in(self.cookie("phone")):
            self.phone.server, self.phone.cookie = self.herald.server, self.sign_in("phone")
            self.phone.subscribe()

    def as_colleague(self, method, path, body=None):
        response = self.herald.request(method, path, body, user=(self.colleague.login, self.colleague.password))
        assert response.status < 300, response
        return response.json

    def push(self, text):
        """Writes to the teacher, and returns the text that the phone shows."""
        count = len(self.phone.requests())
        self.as_colleague("POST", f"/v1/activities?with={self.teacher.login}", {"type": "Note", "content": text})
        return self.phone.wait(count + 1)[-1]["body"]

    def ping(self):
        return self.as_colleague("POST", "/v1/activities?with=pingbot", {"type": "Note", "content": "ping"})["id"]

    def has_pong(self, after):
        assert self.bot.process.poll() is None
        messages = self.as_colleague("GET", f"/v1/messages?with=pingbot&after={after}&limit=1000")["messages"]
        return any(message["author"] == self.bot.user.uuid for message in messages)

    def use_shared_computer(self, hours):
        """The session lasts exactly `hours` although it is in use, and 20 further sign-ins evict no kept session."""
        begin = self.clock.now
        for _ in range(20):
            self.herald.sign_in(self.teacher)
        self.open_site("shared")
        session, site = self.cookies["shared"], self.cookies["shared at the site"]
        assert session.end is None and site.end is None
        for seconds, signed_in in (hours * HOUR - 600, True), (hours * HOUR, False):
            self.jump(begin + seconds)
            assert self.herald.is_signed_in(session.text) == self.site.admits_on_every_worker(site.text) == signed_in


# The teacher uses the devices on every fifth day, except that the laptop is off from day 100 until day 135.
@pytest.mark.parametrize("settings, hours, phone, laptop", [
    ({}, 12, [0, 365], [0, 135]),
    ({"length": "2h", "keep": "60d", "max": "180d"}, 2, [0, 180, 360], [0, 180, 360])], ids=["defaults", "changed"])
def test_each_device_stays_signed_in_as_the_settings_say(start, tmp_path, plain, monkeypatch, settings, hours, phone, laptop):
    monkeypatch.setenv("HERALDD", str(plain / "heraldd"))  # libfaketime and the sanitizers replace the same functions.
    story = Story(start, tmp_path, settings)
    eventually(lambda: story.ping() and story.has_pong(0), "the bot has started")
    for day in range(0, 401, 5):
        story.jump(day * DAY)
        if day == 200:
            story.restart()
        if day in phone[1:]:
            assert story.push("This text stays private.") == REMINDER
        story.open_chat()
        if not 100 < day < 135:
            story.open_site("laptop")
        story.herald.await_earlier_writes()
        if day % 50 == 0:
            assert story.push(f"Day {day}") == f"Day {day}"
            ping = story.ping()
            eventually(lambda ping=ping: story.has_pong(ping), "the bot answers", 60)
            story.use_shared_computer(hours)
    assert story.sign_ins == {"phone": phone, "laptop": laptop, "shared": list(range(0, 401, 50))}

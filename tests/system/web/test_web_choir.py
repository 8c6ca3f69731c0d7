"""A German choir's first week, on phone-sized screens with real SMTP and a shifted clock. All names are invented.

The admin only follows the setup guide, so the test shows that the defaults bring members back and deliver an announcement."""

import json
import re
import sys

import pytest
from herald_harness import control, eventually
from herald_harness.admin_page import look
from herald_harness.browser import Driver
from herald_harness.chat_page import HOLD_TIMERS, Chat
from herald_harness.mail_server import MailServer
from herald_harness.missed_mail import DELAY, NEXT_DAY
from herald_harness.openid import Provider
from herald_harness.places import FakeTime
from herald_harness.push import PushService
from herald_harness.push_stubs import ANDROID, STUB_QUESTION, STUB_SUBSCRIBE, accept
from herald_harness.server import ROOT, reserve_port
from herald_harness.translated_page import CONTROL, TranslatedPage

sys.path.append(str(ROOT / "src" / "languages"))
import catalogs  # noqa: E402

pytestmark = pytest.mark.long
PASSWORD = "Sopran und Alt"
ANNOUNCEMENT = "Die Probe fällt heute aus."


class Phone(TranslatedPage):
    """One user's browser. It prefers German, so it loads the real catalog, and the test names its controls in English."""

    def __init__(self, choir, login):
        self.choir, self.login, self.email = choir, login, f"{login}@example.org"
        self.texts, self.device = catalogs.translations(catalogs.paths()["de"]), choir.push.device()
        self.window = choir.driver.open("about:blank", notifications=True)
        self.chat = Chat(self.window, None)
        self.window.prefer_language("de-DE")
        self.window.tell("Emulation.setDeviceMetricsOverride", width=360, height=740, screenWidth=360, screenHeight=740,
                         deviceScaleFactor=1, mobile=True)
        self.window.tell("Emulation.setTouchEmulationEnabled", enabled=True)
        self.window.tell("Browser.setPermission", permission={"name": "notifications"}, setting="prompt")
        for script in ANDROID, STUB_QUESTION, STUB_SUBSCRIBE % json.dumps(self.device.subscription), HOLD_TIMERS % 2500:
            self.window.tell("Page.addScriptToEvaluateOnNewDocument", source=script)

    def reads(self, english):
        self.window.reads(self.texts[english][0])

    def examine(self, screen):
        look(self.window, f"choir-{screen}")
        assert (self.window.beyond(), self.window.barriers()) == ([], [])

    def is_in_room(self):
        self.window.wait("document.querySelector('.chat-title h1').innerText.includes('Chor')")
        self.chat.ready()

    def join(self, link):
        self.visit(link)
        self.submit(login=self.login, email=self.email, password=PASSWORD)
        self.is_in_room()
        self.examine("joined")
        verification = self.choir.smtp.wait(self.email)
        assert "bestätigen" in verification.text.lower()
        self.visit(verification.link)
        self.reads("E-mail address verified")
        self.open_chat()
        return self

    def open_chat(self):
        self.visit(self.choir.issuer)
        self.is_in_room()

    def put_away(self):
        self.window.go("about:blank")

    def has_read(self, text):
        self.chat.receives(text)
        self.window.keys("Shift")
        unread = "return fetch('v1/read').then((one) => one.json()).then(({ rooms }) => rooms.some(({ unread }) => unread))"
        eventually(lambda: not self.window.run(unread), f"{self.login} has read everything")

    def reminders(self):
        return [one for one in self.choir.smtp.sent_to(self.email) if "List-Unsubscribe" in one.message]


class Choir(Provider):
    def __init__(self, start, folder):
        self.smtp, self.push, self.driver = start.keep(MailServer(folder)), start.keep(PushService()), start.keep(Driver())
        self.clock, address = FakeTime(folder), f"127.0.0.1:{reserve_port()}"
        super().__init__(start(env=self.clock.env, http=address, address=f"http://{address}", push_origins=self.push.origin,
                               **self.smtp.options()))

    def advance(self, seconds):
        self.clock.set_for(self, self.clock.now + seconds)

    def await_pushes(self, count):
        """A jump of the clock would time out a push whose response the server has not read yet."""
        eventually(lambda: f"herald_push_sent_total {count}\n".encode() in self.request("GET", "/metrics", token=self.admin).body,
                   f"the server has sent {count} pushes")

    def await_reminders(self, count):
        """Waits until the server has decided on this many e-mails in the last day, and has sent them."""
        def state():
            status = self.manage("GET", "/v1/mail")
            return status["missed"]["sent"], status["queued"]
        eventually(lambda: state() == (count, 0), lambda: f"{count} e-mails are sent and none is queued, not {state()}")


def set_up(conductor):
    """Follows the setup guide, whose texts are English. Returns the sign-up link."""
    def tap(label):
        window.wait(f"[{CONTROL}.scrollIntoView({{ block: 'center' }})]", label)  # The tabs cover the screen's lower edge.
        window.press(label)

    window = conductor.window
    window.go(control(conductor.choir.server, command="admin_link", login=conductor.login)["address"])
    window.click("[name=keep]")
    conductor.submit(password=PASSWORD)
    window.find("[data-step]")
    conductor.submit(name="Liederkranz")
    window.reads("Liederkranz · Deutsch")
    tap("Turn on e-mails")
    window.find("[data-step=missed][data-state=done]")
    tap("Create a sign-up link")
    window.press("New group…")
    window.type("dialog [name=name]", "Chor")
    window.keys("Enter")
    window.find("[name=groups]:checked")
    conductor.submit(uses="40")
    window.wait("document.querySelector('.poster:lang(de)')")
    return window.wait("document.querySelector('dialog code').textContent")


def announce(conductor, text):
    conductor.visit(f"{conductor.choir.issuer}/#stream?room={conductor.choir.manage('GET', '/v1/groups')['groups'][0]['uuid']}")
    conductor.is_in_room()
    conductor.chat.write(text)
    conductor.press("Send")
    conductor.chat.receives(text)
    conductor.put_away()


def test_members_get_back_in_and_the_announcement_reaches_those_who_need_it(start, tmp_path, plain, monkeypatch):
    monkeypatch.setenv("HERALDD", str(plain / "heraldd"))
    choir = Choir(start, tmp_path)
    conductor = Phone(choir, "leitung")
    link = set_up(conductor)

    # On Monday, everybody joins.
    members = [Phone(choir, login).join(link) for login in ("petra", "erika", "lena", "martin", "moritz", "dieter")]
    pushed, mailed, reader, muter, muter_with_push, leaver = members
    for member in pushed, muter_with_push, leaver:
        accept(member.window)
        member.reads("This device notifies you even while the page is closed.")
    mailed.press("Not now")
    for member in muter, muter_with_push:
        member.press("Room menu", "Notification preferences")
        member.window.click("[name=level][value=none]")
        member.examine("levels")
        member.press("Save")
        member.window.wait("!document.querySelector('dialog[open]')")
    for member in members:
        member.put_away()

    # On Tuesday, one member has lost her session, and remembers only her address.
    choir.advance(NEXT_DAY)
    mailed.window.tell("Network.clearBrowserCookies")
    mailed.visit(choir.issuer)
    mailed.window.type("[name=login]", mailed.email)
    mailed.press("Forgot password?", "Send link")
    reset = choir.smtp.wait(mailed.email, 2)
    assert "Passwort" in reset.message["Subject"]
    mailed.visit(reset.link)
    mailed.window.click("[name=keep]")
    mailed.submit(password="Tenor und Bass")
    mailed.is_in_room()
    mailed.put_away()

    # On Wednesday, a member leaves the choir.
    choir.advance(NEXT_DAY)
    account = choir.manage("GET", f"/v1/identities?login={leaver.login}")
    choir.manage("PATCH", f"/v1/identities/{account['uuid']}", {"disabled": True})

    # On Thursday, the rehearsal is cancelled. The announcement mentions nobody.
    choir.advance(NEXT_DAY)
    announce(conductor, ANNOUNCEMENT)
    choir.await_pushes(1)
    assert pushed.device.texts() == [ANNOUNCEMENT]
    reader.open_chat()
    reader.has_read(ANNOUNCEMENT)
    reader.put_away()
    assert not mailed.reminders()
    choir.advance(DELAY)
    [reminder] = eventually(mailed.reminders, "the reminder arrives")
    choir.await_reminders(1)
    assert "Ungelesene Nachrichten" in reminder.message["Subject"] and "Probe" not in reminder.text
    mailed.visit(re.search(r"http\S+#stream\S*", reminder.text)[0])
    mailed.has_read(ANNOUNCEMENT)
    mailed.examine("announcement")
    mailed.put_away()

    # On Sunday, the reader misses a message. Her e-mail shows that nothing else was still due.
    choir.advance(3 * NEXT_DAY)
    announce(conductor, "Nächste Woche proben wir wieder.")
    mailed.open_chat()
    mailed.has_read("Nächste Woche proben wir wieder.")
    choir.await_pushes(2)
    assert not reader.reminders()
    choir.advance(DELAY)
    eventually(reader.reminders, "the second reminder arrives")
    choir.await_reminders(1)
    assert [len(member.reminders()) for member in members] == [0, 1, 1, 0, 0, 0]
    assert [len(member.device.requests()) for member in members] == [2, 0, 0, 0, 0, 0]

"""Rooms on the page, in Chromium, and in examples/herald.js and herald.py."""

import base64
import json
import re
import shutil
import subprocess
import sys
from types import SimpleNamespace
from urllib.request import Request, urlopen

import pytest
from browser import Driver
from herald_harness import Deadline, Http, admin, control, reserve_port
from herald_harness.server import ROOT

SECRET = "her password"
SAID = "Array.from(document.querySelectorAll('[role=log] .say p'), (one) => one.innerText)"
ROOMS = "Array.from(document.querySelectorAll('.rooms li'), (one) => Array.from(one.firstChild.children, (a) => a.textContent))"
LOOK = """Object.defineProperty(document, 'hidden', { value: !arguments[0], configurable: true });
          document.dispatchEvent(new Event('visibilitychange'));"""


class School:
    """A server. mara is an admin, and in every group; carol is in 7b and 10a."""

    def __init__(self, start, **options):
        self.start = start
        self.options = {"listen": f"127.0.0.1:{reserve_port()}", "http": f"127.0.0.1:{reserve_port()}", **options}
        self.server = start(**self.options)
        self.address, self.token = f"http://127.0.0.1:{self.server.http_port}", admin(self.server)
        self.uuids = {login: self.ask("POST", "/v1/identities", {"login": login, "password": SECRET})["uuid"]
                      for login in ("mara", "carol")}
        assert control(self.server, command="admin_add", login="mara")["ok"]
        for group in ("10a", "7b", "Teachers"):
            self.uuids[group] = self.ask("POST", "/v1/groups", {"name": group})["uuid"]
            for login in ("mara",) if group == "Teachers" else ("mara", "carol"):
                self.member("PUT", group, login)

    def ask(self, method, path, body=None, **who):
        with Http(self.server) as http:
            answer = http.request(method, path, body, **(who or {"token": self.token}))
        assert answer.status < 300, answer
        return answer.json if answer.body else None

    def member(self, method, group, login):
        self.ask(method, f"/v1/groups/{self.uuids[group]}/members/{self.uuids[login]}", {} if method == "PUT" else None)

    def rename(self, group, name):
        self.ask("PATCH", f"/v1/groups/{self.uuids[group]}", {"name": name})

    def say(self, text, group=None):
        to = f"?to={self.uuids[group]}" if group else ""
        self.ask("POST", f"/v1/activities{to}", {"object": {"type": "Note", "content": text}}, user=("mara", SECRET))

    def restart(self):
        self.server = self.start.restart(self.server, **self.options)
        assert self.server.http_port

    def of_carol(self):
        """All that she has said: the group, as it was called first, or None for everybody; and the text."""
        self.say("That is all.", "Teachers")  # it comes after all that was said before
        groups, found = {uuid: name for name, uuid in self.uuids.items()}, []
        who = {"Authorization": "Basic " + base64.b64encode(f"mara:{SECRET}".encode()).decode()}
        request = Request(f"{self.address}/v1/activities?rooms=true&last=100", headers=who)
        with urlopen(request, timeout=Deadline().seconds) as lines:
            for heard in (json.loads(line[6:]) for line in lines if line.startswith(b"data: {")):
                text = heard["activity"]["object"]["content"]
                if text == "That is all.":
                    return found
                if heard["activity"]["authenticated_user"] == "carol":
                    found.append((groups.get(heard.get("group")), text))
        raise AssertionError("the stream has ended")


@pytest.fixture
def school(start):
    return School(start)


@pytest.fixture(scope="module")
def browsers():
    with Driver() as driver:
        yield {login: driver.open("about:blank") for login in ("mara", "carol")}


@pytest.fixture
def visit(browsers):
    """Signs somebody in, in their browser, at the address of a room."""
    def go(school, login, group=None):
        window = browsers[login]
        window.look(1440)
        window.go(f"{school.address}/#stream" + (f"?room={school.uuids[group]}" if group else ""))
        sign_in(window, login)
        speaks_to(window, group or "everybody")
        return window
    yield go
    for window in browsers.values():
        window.go("about:blank")


def sign_in(window, login):
    window.type("[name=login]", login)
    window.type("[name=password]", SECRET)
    window.press("Sign in")


def speaks_to(window, whom, draft=""):
    area = "document.querySelector('.write textarea')"
    window.wait(f"{area}?.placeholder === a[0] && {area}.value === a[1]", f"Say something to {whom}", draft)


def enter(window, school, group, called=None, draft=""):
    window.click(f".rooms a[href$='{school.uuids[group] if group else '#stream'}']")
    speaks_to(window, called or group or "everybody", draft)


def post(window, text=""):
    """Also from under a box that is over the page."""
    if text:
        window.type(".write textarea", text)
    window.run("document.querySelector('form.write').requestSubmit()")


def shows(window, *texts):
    window.wait(f"JSON.stringify({SAID}) === JSON.stringify(a[0])", texts)


def lists(window, *rooms):
    window.wait(f"{ROOMS}.map((one) => one.join(': ')).join() === a[0]", ",".join(rooms))


# --- the page ---------------------------------------------------------------------------------------------------


@pytest.mark.long
def test_a_class_talks_by_itself_and_sees_what_is_new_elsewhere(school, visit):
    carol, mara = visit(school, "carol"), visit(school, "mara", "7b")
    lists(carol, "Everybody", "7b", "10a")
    school.say("The marks are ready.", "Teachers")
    post(mara, "Page 12, please.")
    post(mara, "Bo is a goat.")
    school.say("Good morning!")
    lists(carol, "Everybody", "7b: 2 new", "10a")
    shows(carol, "Good morning!")
    shows(mara, "Page 12, please.", "Bo is a goat.")
    mara.click(".say:last-child .bin")
    mara.press("Delete")
    lists(carol, "Everybody", "7b: 1 new", "10a")
    enter(carol, school, "7b")
    post(carol, "I have it.")
    shows(mara, "Page 12, please.", "Deleted.", "I have it.")
    school.say("Boats leave at ten.", "10a")
    carol.reload()  # the address tells the room; what was read is not new again
    shows(carol, "Page 12, please.", "I have it.")
    lists(carol, "Everybody", "7b", "10a: 1 new")
    assert school.of_carol() == [("7b", "I have it.")]


def test_rooms_come_and_go_and_each_keeps_what_was_typed_for_it(school, visit):
    carol = visit(school, "carol", "7b")
    carol.type(".write textarea", "for 7b")
    enter(carol, school, None)
    carol.type(".write textarea", "for all")
    school.member("PUT", "Teachers", "carol")
    school.member("DELETE", "10a", "carol")
    school.member("DELETE", "7b", "carol")
    lists(carol, "Everybody", "7b", "Teachers")  # 7b has a draft
    carol.reload()
    speaks_to(carol, "everybody", "for all")
    enter(carol, school, "7b", "this room", "for 7b")
    carol.reads("You are not in this room.")
    post(carol)
    carol.reads("Not posted at")
    speaks_to(carol, "this room", "for 7b")
    school.member("PUT", "7b", "carol")
    post(carol)
    shows(carol, "for 7b")
    for place in ("room=7b", "room="):  # an address that is not the page's own leads neither by a name nor to everybody
        carol.go(f"{school.address}/#stream?{place}")
        carol.reload()
        post(carol, "lost")
        carol.reads("Not posted at")
    assert school.of_carol() == [("7b", "for 7b")]


@pytest.mark.long
def test_what_waits_is_said_in_its_room_whatever_happens_meanwhile(school, visit):
    """The server is killed, the session ends, two groups change names with each other, the page is loaded anew."""
    carol = visit(school, "carol", "7b")
    school.server.kill()
    carol.reads("Not connected since")
    post(carol, "for 7b")
    enter(carol, school, "10a")
    post(carol, "for 10a")
    enter(carol, school, None)
    assert "take back" not in carol.text()
    carol.go("about:blank")
    school.restart()
    school.ask("DELETE", f"/v1/identities/{school.uuids['carol']}/sessions")
    for group, name in (("7b", "between"), ("10a", "7b"), ("7b", "10a")):
        school.rename(group, name)
    carol.go(school.address)
    sign_in(carol, "mara")  # at the same computer: it is not hers to say, nor to see
    school.say("Good morning!")
    shows(carol, "Good morning!")
    enter(carol, school, "7b", "10a")
    assert "for 7b" not in carol.text()
    school.ask("DELETE", f"/v1/identities/{school.uuids['mara']}/sessions", user=("mara", SECRET))
    carol.reload()
    sign_in(carol, "carol")
    shows(carol, "for 7b")
    carol.type(".write textarea", "once more")
    school.ask("DELETE", f"/v1/identities/{school.uuids['carol']}/sessions")
    post(carol)
    carol.type("dialog [name=password]", SECRET)
    carol.click("dialog .main")
    shows(carol, "for 7b", "once more")
    assert school.of_carol() == [("7b", "for 7b"), ("10a", "for 10a"), ("7b", "once more")]


def test_who_may_not_speak_is_told_why_and_keeps_what_was_typed(start, visit):
    school = School(start, speakers="Teachers")
    carol, mara = visit(school, "carol"), visit(school, "mara", "7b")

    def is_refused(whom, why, text=""):
        post(carol, text)
        carol.wait("document.querySelector('.talk .wrong').checkVisibility()")
        carol.reads(why)
        speaks_to(carol, whom, "Me!")
    is_refused("everybody", "Not posted at", "Me!")
    enter(carol, school, "7b")
    mara.press("Only I speak")
    mara.reads("Only you speak in this room.")
    lists(mara, "Everybody", "7b", "10a", "Teachers")
    post(mara, "Quiet, please.")
    shows(carol, "Quiet, please.")
    is_refused("7b", "Only others speak in this room", "Me!")
    mara.press("Let all speak")
    mara.reads("Only I speak")
    mara.press("Mute…")
    mara.click("[aria-label='Mute: carol']")
    mara.find("[aria-label='Unmute: carol']")
    is_refused("7b", "You are muted in this room")
    mara.click("[aria-label='Unmute: carol']")
    mara.find("[aria-label='Mute: carol']")
    post(carol)
    shows(mara, "Quiet, please.", "Me!")
    assert "Only I speak" not in carol.text()
    assert school.of_carol() == [("7b", "Me!")]


def test_that_words_may_be_missing_is_told_in_rooms_alone(start, visit):
    school = School(start, reel_segments=4, reel_segment_size="4KiB", max_message="1KiB")
    carol = visit(school, "carol", "7b")
    school.say("before", "7b")
    shows(carol, "before")
    carol.run(LOOK, False)
    for _ in range(40):
        school.say("x" * 700, "Teachers")
    school.say("after", "7b")
    carol.run(LOOK, True)
    shows(carol, "before", "after")
    carol.reads("Some of what was said in your rooms may be missing.")
    enter(carol, school, None)
    assert "missing" not in carol.text()


@pytest.mark.long
def test_rooms_are_reached_by_the_keyboard_and_on_a_phone(school, visit):
    long = "<img/src=x>" + "W" * 50
    mara = visit(school, "mara")
    school.rename("10a", long)
    school.ask("POST", "/v1/activities?to=7b", {"object": {"type": "Note", "content": "Here!"}}, user=("carol", SECRET))
    mara.run(LOOK, False)
    mara.run(LOOK, True)
    lists(mara, "Everybody", long, "7b: 1 new", "Teachers")
    mara.look(320, 568)
    for _ in range(20):
        if not mara.run("return document.activeElement.hash?.endsWith(arguments[0])", school.uuids["10a"]):
            mara.keys("Shift+Tab")
    mara.keys("Enter")
    speaks_to(mara, long)
    mara.keys("By keyboard.", "Enter")
    shows(mara, "By keyboard.")
    mara.press("Only I speak")
    mara.reads("Only you speak")
    for width, dark in ((320, False), (390, True), (900, False), (1440, True)):
        mara.look(width, dark=dark)
        assert (mara.beyond(), mara.barriers()) == ([], [])
    mara.look(320, 568)
    enter(mara, school, "7b")
    mara.press("Mute…")
    mara.find("[aria-label='Mute: carol']")
    assert (mara.beyond(), mara.barriers()) == ([], [])


# --- the examples -----------------------------------------------------------------------------------------------

RUN = {"javascript": ["node", "--input-type=module", "-e"], "python3": [sys.executable, "-B", "-u", "-c"]}


def program(school, *words, **more):
    """With a deadline, at which what it prints ends."""
    process = subprocess.Popen(["timeout", str(Deadline().seconds * 2), *words], stdout=subprocess.PIPE, text=True, **more)
    school.start.keep(SimpleNamespace(close=lambda: (process.terminate(), process.wait())))
    return process


def client_example(school, language, folder):
    for name in ("herald.js", "herald.py"):
        shutil.copy(ROOT / "examples" / name, folder)
    (folder / "package.json").write_text('{"type": "module"}')
    text = re.search(rf"(?ms)^```{language}\n(.*?)^```$", (ROOT / "docs" / "clients.md").read_text())[1]
    text = text.replace("http://127.0.0.1:3781", school.address)
    return program(school, *RUN[language], text, cwd=folder)


@pytest.mark.parametrize("language", RUN)
def test_the_client_examples_publish_and_subscribe_in_a_room_across_a_kill(school, language, tmp_path):
    lines = client_example(school, language, tmp_path).stdout
    assert re.fullmatch(r"(carol|public) .*The north gate opens at six.*\n", lines.readline())
    assert re.search(r"to 7b .*Page 12, please", lines.readline())
    school.server.kill()
    school.restart()
    school.say("The marks are ready.", "Teachers")
    school.say("Boats leave at ten.", "10a")
    assert re.search(r"to 10a .*Boats leave at ten", lines.readline())
    assert school.of_carol() == [(None, "The north gate opens at six."), ("7b", "Page 12, please.")]


@pytest.mark.long
def test_what_is_slow_to_arrive_is_not_said_again_by_who_is_connected_again(school):
    """Its request is held up for longer than herald.js waits for what it has posted before a cut."""
    script = f"""import {{ Herald }} from "{ROOT / "examples" / "herald.js"}";
        const herald = new Herald("{school.address}"), real = fetch;
        await herald.signIn("carol", "{SECRET}");
        let arrive;
        const held = new Promise((resolve) => (arrive = resolve));
        globalThis.fetch = async (address, how) => {{
            if (how.method !== "POST") return real(address, how);
            await held;
            real(address, how); // and its answer overtakes what is heard
            return new Response("null", {{ status: 202 }});
        }};
        const said = herald.say("once", "7b");
        herald.hear({{ heard() {{}}, room() {{}}, connected: () => setTimeout(arrive, 1500) }});
        await said;
        await herald.say("then", "7b");
        console.log("said");"""
    assert program(school, *RUN["javascript"], script).stdout.readline() == "said\n"
    assert school.of_carol() == [("7b", "once"), ("7b", "then")]


def test_who_has_not_asked_for_rooms_hears_none_and_may_speak_there(school):
    school.say("Not for a program that would answer everybody.", "7b")
    school.say("first")
    script = f"""import {{ Herald }} from "{ROOT / "examples" / "herald.js"}";
        const herald = new Herald("{school.address}");
        await herald.signIn("carol", "{SECRET}");
        await new Promise((heard) => herald.hear({{ heard: ({{ activity }}) => heard(console.log(activity.object.content)) }}));
        for (const to of ["7b", "Teachers", ""]) console.log(await herald.say("js", to).then(() => "said", () => "refused"));
        await herald.say("last");"""
    lines = program(school, *RUN["javascript"], script).stdout
    assert [lines.readline() for _ in range(5)] == ["first\n", "said\n", "refused\n", "refused\n", "last\n"]
    chat = [sys.executable, "-B", ROOT / "examples" / "herald.py", "carol", school.address]
    more = {"stdin": subprocess.PIPE, "start_new_session": True}  # no terminal to ask
    plain, in_room = program(school, *chat, **more), program(school, *chat, "10a", **more)
    for process in (plain, in_room):
        print(SECRET, file=process.stdin, flush=True)
        assert [process.stdout.readline() for _ in range(2)] == ["mara: first\n", "carol: last\n"]
    school.rename("10a", "11a")
    print("py", file=in_room.stdin, flush=True)
    assert [in_room.stdout.readline() for _ in range(3)][1:] == ["carol to 7b: js\n", "carol to 11a: py\n"]
    school.say("the end")
    assert plain.stdout.readline() == "mara: the end\n"
    assert school.of_carol() == [(None, "last"), ("7b", "js"), ("10a", "py")]

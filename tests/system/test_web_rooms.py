"""Rooms in examples/herald.js and herald.py."""

import base64
import json
import re
import shutil
import subprocess
import sys
from types import SimpleNamespace
from urllib.request import Request, urlopen

import pytest
from chat_page import TEXTS
from herald_harness import Deadline, Http, admin, control, reserve_port
from herald_harness.server import ROOT

SECRET = "her password"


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


def sign_in(window, login):
    window.type("[name=login]", login)
    window.type("[name=password]", SECRET)
    window.press("Sign in")


def speaks_to(window, whom, draft=""):
    area = "document.querySelector('.composer textarea')"
    window.wait(f"{area}?.placeholder === a[0] && {area}.value === a[1]", f"Message {whom}", draft)


def shows(window, *texts):
    window.wait(f"JSON.stringify({TEXTS}) === JSON.stringify(a[0])", texts)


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

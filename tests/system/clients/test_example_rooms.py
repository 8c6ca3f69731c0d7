"""Stored rooms and access tokens through examples/herald.js and herald.py, and the application examples/private-room."""

import json
import runpy
import subprocess

import pytest
from herald_harness import Deadline, eventually, needs
from herald_harness.browser import Driver
from herald_harness.example_site import ExampleSite
from herald_harness.openid import Provider
from herald_harness.rooms import School
from herald_harness.server import ROOT

PYTHON = runpy.run_path(str(ROOT / "examples" / "herald.py"))


@pytest.fixture
def school(start):
    school = School(start(), {"7b": ["ann", "bob"], "8a": ["ann"], "bots": ["bot"]})
    school.provider = Provider(school.server)
    school.address = school.provider.issuer
    school.backend = school.provider.control("token_add", label="backend", act_for_everyone=True)["token"]
    return school


def python_client(school, login):
    return PYTHON["Herald"](school.address, *school[login].user)


def contents(messages):
    return [message["activity"]["object"]["content"] for message in messages]


@pytest.mark.quick
def test_the_python_client_uses_stored_rooms_and_renews_its_token(school):
    ann, bob = python_client(school, "ann"), python_client(school, "bob")
    admin, backend = (PYTHON["Herald"](school.address, token=token) for token in (school.token, school.backend))
    first = ann.publish("page 12", "7b", key="k1")["id"]
    assert ann.publish("page 12", "7b", key="k1")["id"] == first
    with pytest.raises(PYTHON["Refused"]):
        ann.publish("page 13", "7b", key="k1")
    backend.publish("built", "7b", as_="bot")
    ann.publish("psst", with_="bob")
    ann.publish("welcome", "@general")
    assert contents(bob.messages(after=0, limit=1)) == ["page 12", "built", "psst", "welcome"]
    assert contents(bob.search("PAGE 12", "7b")) == ["page 12"] and contents(bob.history(with_="ann")["messages"]) == ["psst"]
    assert contents([next(bob.subscribe(last=1, rooms="all"))["room"]]) == ["welcome"]
    bob.mark_read(first, "7b")
    assert [room["unread"] for room in bob.rooms() if room.get("to") == "7b"] == [1]

    issued = []

    def new_token():
        issued.append(backend.request("POST", f"/v1/identities/{school['bob'].uuid}/tokens", {})["access_token"])
        return issued[-1]
    events = PYTHON["Herald"](school.address, token=new_token).subscribe(last=1, to="7b")
    assert contents([next(events)["room"]]) == ["built"]
    assert [member["login"] for member in ann.members("7b", online=True)] == ["bob"]
    school.change("bob", password="a new password ends the token")
    ann.edit(first, "page 21")
    assert contents([next(event["edited"] for event in events if "edited" in event)]) == ["page 21"] and len(issued) == 2

    admin.set_member("7b", "ann", moderator=True)
    ann.set_member("7b", "bob", muted=True)
    assert len(list(ann.members("7b", flagged=True))) == 2
    ann.delete(first)
    admin.purge(by="bot")
    eventually(lambda: not list(ann.messages("7b")), "the room is empty")


JAVASCRIPT = """
const until = async (done) => { while (!done()) await new Promise((next) => setTimeout(next, 10)); };
const text = (message) => message.activity.object.content;
const all = async (messages) => { const texts = []; for await (const one of messages) texts.push(text(one)); return texts; };
const ann = new Herald(address), admin = new Herald(address, { token: adminToken });
const backend = new Herald(address, { token: backendToken });
await ann.signIn("ann", password);
let tokens = 0, connections = 0;
const bob = new Herald(address, { token: async () => {
  tokens++;
  return (await backend.request("POST", `/v1/identities/${bobUuid}/tokens`, {})).access_token;
} });
const [me] = await Promise.all([bob.identify(), bob.rooms()]);
assert.deepEqual([me.login, tokens], ["bob", 1]);
const seen = [];
bob.subscribe({ to: "7b", websocket, connected: () => connections++, message: () => seen.push("public"),
  room: (one) => seen.push(text(one)), edited: (one) => seen.push([one.id, text(one)]), deleted: (name) => seen.push(name),
  read: ({ read }) => seen.push(read) });
await until(() => connections === 1);
await bob.publish("public");
await bob.publish("welcome", "@general");
await ann.publish("psst", { with: "bob" });
const { id } = await ann.publish("page 12", { to: "7b", key: "k1" });
assert.equal((await ann.publish("page 12", { to: "7b", key: "k1" })).id, id);
await assert.rejects(ann.publish("page 13", { to: "7b", key: "k1" }), { status: 422 });
await assert.rejects(ann.publish("secret", { room: "7b" }), /Name the room/);
await assert.rejects(new Herald(address, { token: () => "wrong" }).publish("x", { to: "7b" }), { status: 401 });
await until(() => seen.length === 1);
assert.deepEqual((await ann.members("7b", { online: true })).map(({ login }) => login), ["bob"]);

await admin.request("PATCH", `/v1/identities/${bobUuid}`, { password: "a new password ends the token" });
await backend.publish("built", { to: "7b", as: "bot" });
await until(() => seen.length === 2 && connections === 2);
await ann.edit(id, "page 21");
await bob.markRead({ to: "7b" }, id);
assert.equal((await bob.rooms()).find(({ to }) => to === "7b").unread, 1);
assert.deepEqual(await all(ann.messages({ after: 0, limit: 1 })), ["welcome", "psst", "page 21", "built"]);
assert.deepEqual(await all(bob.search("PAGE 21", { to: "7b" })), ["page 21"]);
await admin.setMember("7b", "bob", { moderator: true });
await bob.delete(id);
await until(() => seen.length === 5);
assert.deepEqual([seen, tokens], [["page 12", "built", [id, "page 21"], id, ["log.rooms", id]], 2]);
await admin.purge({ by: "bot" });
while ((await ann.history({ to: "7b" })).messages.length > 0);
assert.equal(await ann.request("POST", "/v1/resets", { login: "bob" }), null);
await bob.signOut();
await assert.rejects(bob.rooms(), { status: 401 });
process.exit();
"""


@pytest.mark.parametrize("websocket", [False, True], ids=["sse", "websocket"])
def test_the_javascript_client_uses_stored_rooms_and_renews_its_token(school, websocket):
    values = {"address": school.address, "adminToken": school.token, "backendToken": school.backend, "websocket": websocket,
              "password": school["ann"].secret, "bobUuid": school["bob"].uuid}
    script = f"""import assert from "node:assert/strict"; import {{ Herald }} from "{ROOT / 'examples' / 'herald.js'}";
        const {{ {', '.join(values)} }} = {json.dumps(values)}; {JAVASCRIPT}"""
    subprocess.run([needs.program("node"), "--experimental-websocket", "--input-type=module", "-e", script], check=True,
                   timeout=Deadline().seconds * 4)


@pytest.fixture
def application(start, school, tmp_path):
    address = start.keep(ExampleSite(tmp_path)).page("private-room", school.address)
    school.provider.add_app(address, name="private-room", public=True, stream=True, groups=["7b"])
    return address


def test_an_application_on_another_site_signs_in_and_shows_a_private_room(school, application):
    ann = python_client(school, "ann")
    first = ann.publish("<b>page 12</b>", "7b")["id"]
    ann.publish("another room", "8a")
    with Driver() as driver:
        window = driver.open(f"{application}?state=unknown&code=x&iss={school.address}")
        window.reads("This tab did not start that sign-in.")
        window.reload()
        eventually(lambda: window.ask("GET", "/url").startswith(f"{school.address}/signin"), "Herald asks for the password")
        window.type("[name=login]", "bob")
        window.type("[name=password]", school["bob"].secret)
        window.press("Sign in")

        def returned():
            window.run("[...document.querySelectorAll('button')].find((one) => one.textContent === 'Continue')?.click()")
            return window.ask("GET", "/url").startswith(application)
        eventually(returned, "the browser is back at the application")
        window.reads("Signed in as bob.")
        window.reads("ann: <b>page 12</b>")
        # The next request carries an invalid token, so the page must use its refresh token.
        window.run("""const real = fetch; window.paths = [];
            window.fetch = (url, options) => real(url, paths.push(new URL(url).pathname) > 1 ? options
                : { ...options, headers: { ...options.headers, Authorization: "Bearer herald_at_expired" } });""")
        window.type("[name=text]", "thanks")
        window.press("Send")
        window.reads("bob: thanks")
        assert window.run("return paths") == ["/v1/activities", "/oauth/token", "/v1/activities"]
        ann.edit(first, "page 21")
        window.reads("ann: page 21")
        ann.delete(first)
        eventually(lambda: "page 21" not in window.text(), "the deleted message disappears")
        assert "another room" not in window.text() and window.run("return sessionStorage.length + localStorage.length") == 0

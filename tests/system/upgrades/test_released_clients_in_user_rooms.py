"""The clients of release 0.1.0c keep working while user rooms, reactions, pins, typing, bots and avatars are in use."""

import json
import runpy
import subprocess
from itertools import takewhile
from types import SimpleNamespace

import pytest
from herald_harness import needs
from herald_harness.avatars import avatar_path, png
from herald_harness.clock import Deadline, eventually
from herald_harness.collaboration import THUMB, Workspace
from herald_harness.command import DONE, Command, herald_run, url
from herald_harness.earlier import LEVEL_6, earlier
from herald_harness.http import control
from herald_harness.push import PushService
from herald_harness.receiver import Receiver
from herald_harness.released import RELEASED
from herald_harness.room_requests import path_of
from herald_harness.sse import Reader
from herald_harness.user_rooms import UserRoom, access_token

EXAMPLES = RELEASED / "8e699fd5" / "examples"
ROOMS = "@lunch", "@private", "team"
# Prints a line for each callback, until the last message. It has the arguments CLIENT URL PASSWORD TOKEN ROOMS.
SUBSCRIBER = """
    const [path, address, password, token, rooms] = process.argv.slice(1);
    const herald = new (await import(path)).Herald(address, { token });
    if (!token) await herald.signIn("bob", password);
    const print = (...line) => console.log(JSON.stringify(line));
    herald.subscribe({
      rooms: rooms === "all" ? "all" : undefined, websocket: true,
      connected: () => print("connected"), disconnected: (why) => print("disconnected", why.message),
      message: (message) => print("public", message), missed: () => print("missed"), missedRooms: () => print("missed"),
      edited: (message) => print("edited", message), deleted: (name) => print("deleted", name),
      room: ({ to, activity: { text } }) => text === "last" ? process.exit() : text?.startsWith("live") && print(to, text),
    });"""


@pytest.fixture
def site(start):
    service = start.keep(PushService())
    return Workspace(start(push_origins=service.origin), service, start.keep(Receiver()))


def use_new_features(site):
    """Causes every new event for bob. Each of ROOMS gets the message `live`, and `team` then gets `last`."""
    for room in ROOMS:
        site.request("POST", f"/v1/typing?to={room}")
        message = path_of(site.post("live", f"to={room}")["name"])
        for method in "PUT", "DELETE":
            site.request(method, f"{message}/reactions/{THUMB}")
            site.request(method, f"{message}/pin")
        site.ask("PUT", f"/v1/topic?to={room}", {"topic": "Changed"})
    UserRoom.create(site, "alice", "brief", "bob").remove("alice", "bob")
    site.post("last")


def released_python_client(site, login):
    return runpy.run_path(str(EXAMPLES / "herald.py"))["Herald"](url(site.server), *site[login].user)


def test_the_python_client_gets_only_events_that_it_knows_and_can_use_a_user_room(start, site):
    bob = released_python_client(site, "bob")
    cursor = start.keep(Reader(site.server, "?rooms=all", Authorization=bob.headers["Authorization"])).begun().place
    live = {rooms: bob.subscribe(last=1, rooms=rooms) for rooms in (True, "all")}
    for events in live.values():
        next(events)  # The client connects only now.
    use_new_features(site)
    for rooms, expected in (True, ["team"]), ("all", list(ROOMS)):
        for subscription in live[rooms], bob.subscribe(cursor, rooms=rooms):
            events = list(takewhile(lambda event: event.get("room", {}).get("activity", {}).get("text") != "last", subscription))
            assert {name for event in events for name in event} <= {"room", "read", "changed"}
            assert [(event["room"]["to"], event["room"]["activity"]["text"]) for event in events if "room" in event] == [
                (room, "live") for room in expected]

    message = bob.publish("hello", "@lunch")["id"]
    bob.edit(message, "hello again")
    bob.mark_read(message, "@lunch")
    assert [found["id"] for found in bob.search("again", "@lunch")] == [message]
    bob.delete(message)
    assert {room.get("to"): room["unread"] for room in bob.rooms()}["@lunch"] == 0
    assert sum("reactions" in found for found in bob.messages(limit=3)) == 5


@pytest.mark.long
def test_the_javascript_client_gets_only_messages_over_sse_and_websocket(start, site):
    token = access_token(site, "bob", control(site.server, command="token_add", label="backend", act_for_everyone=True)["token"])
    cases = [("", "true", ["team"]), ("", "all", ROOMS), (token, "true", ["team"]), (token, "all", ["@lunch", "team"])]
    clients = []
    for credential, rooms, _ in cases:
        needs.program("node")
        command = ["timeout", str(Deadline().seconds * 2), "node", "--experimental-websocket", "--input-type=module",
                   "-e", SUBSCRIBER, EXAMPLES / "herald.js", url(site.server), site["bob"].secret, credential, rooms]
        clients.append(subprocess.Popen(command, stdout=subprocess.PIPE, text=True))
        start.keep(SimpleNamespace(close=lambda client=clients[-1]: (client.terminate(), client.communicate())))
        assert json.loads(clients[-1].stdout.readline()) == ["connected"]
    use_new_features(site)
    for client, (_, _, expected) in zip(clients, cases):
        assert [json.loads(line) for line in client.stdout] == [[room, "live"] for room in expected]
        assert client.wait() == 0


@pytest.mark.long
def test_the_command_follows_groups_reads_user_rooms_and_copies_bots(start, site, home, tmp_path, monkeypatch):
    monkeypatch.setenv("HERALD", str(earlier(LEVEL_6, "herald")))
    servers, as_bob = f"{url(site.server)},{site.server.address}", ("-u", "bob", "--password", site["bob"].secret)

    def run(*words):
        done = herald_run(home, *words, HERALD_SERVERS=servers, HERALD_TOKEN=None if "-u" in words else site.token)
        assert done.returncode == DONE, done
        return done.stdout
    team, lunch = (start.keep(Command(home, "follow", *as_bob, "--to", room, HERALD_SERVERS=servers)).ready()
                   for room in ("team", "@lunch"))
    mirror = start.keep(Command(home, "mirror", tmp_path / "mirror", HERALD_SERVERS=servers, HERALD_TOKEN=site.token))
    mirror.wait_err("6 identities")
    use_new_features(site)
    team.wait_out("last")
    assert [line.split(" ", 1)[1] for line in team.out] == ['alice: {"text":"live"}', 'alice: {"text":"last"}']
    assert len(team.err) == 1
    lunch.wait_err("you are not a member of a group with that name")  # It subscribes with rooms=true.

    run("post", *as_bob, "--to", "@lunch", "hello")
    assert [line.split(" ", 2)[2] for line in run("history", *as_bob, "--to", "@lunch").splitlines()] == [
        'alice: {"text":"annotated"}', "robot: alert", 'alice: {"text":"first"}', 'alice: {"text":"live"}', "bob: hello"]
    assert "@lunch" in run("rooms", *as_bob) and run("group", "list") == "team\n"

    site.ask("DELETE", "/v1/webhooks/incoming")
    site.ask("POST", "/v1/identities", {"login": "second-robot", "bot": True})
    exported = run("export")
    assert [account["login"] for account in map(json.loads, exported.splitlines()) if account.get("bot")] == [
        "robot", "second-robot"]
    eventually(lambda: (tmp_path / "mirror" / "accounts.jsonl").read_text() == exported, "the mirror has both bots")
    assert len(mirror.err) == 1 and "robot" in run("list", "users").split()

    run("backup", tmp_path / "herald.backup")
    monkeypatch.delenv("HERALD")
    run("restore", tmp_path / "herald.backup", "--data", tmp_path / "restored")


@pytest.mark.long
def test_the_command_exports_mirrors_and_imports_an_account_with_an_avatar(start, site, home, tmp_path, monkeypatch):
    monkeypatch.setenv("HERALD", str(earlier(LEVEL_6, "herald")))
    site.ask("PUT", avatar_path(site["bob"].uuid), png())
    other, export = start(), tmp_path / "accounts.jsonl"

    def run(server, *words):
        token = control(server, command="token_add", label=words[0])["token"]
        done = herald_run(home, *words, HERALD_SERVERS=url(server), HERALD_TOKEN=token)
        assert done.returncode == DONE, done
        return done
    run(site.server, "export", export)
    run(site.server, "mirror", tmp_path / "mirror", "--once")
    assert '"avatar":' in export.read_text() and (tmp_path / "mirror" / "accounts.jsonl").read_text() == export.read_text()
    assert run(other, "import", export).stdout.startswith("created 6, there already 0, refused 0")

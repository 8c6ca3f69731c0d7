"""The clients of 0.3.0 and 0.4.0, the terminal chat and a webhook get every reply in a thread, with its edits and deletions."""

import runpy

import pytest
from herald_harness.client_libraries import Setup
from herald_harness.command import Command, herald, herald_run
from herald_harness.earlier import LEVEL_18, LEVEL_23, earlier
from herald_harness.receiver import Receiver
from herald_harness.released import RELEASED
from herald_harness.window import Window

CLIENTS = pytest.mark.parametrize("release", ["faf6b301", "bbf802a2"])


class Discussion(Setup):
    """Each change returns the event that a subscriber must get, as its kind, the message's ID and the text.

    bob follows the thread, and the reply "two" also goes to the room. Neither may cause another event."""

    def __init__(self, start):
        super().__init__(start)
        self.root, self.ids = self.post("ann", "root")["id"], {}
        self.request("PUT", f"/v1/threads?to=7b&thread={self.root}", {"following": True}, user=self["bob"].user)

    def reply(self, text):
        self.ids[text] = self.post("ann", text, f"to=7b&thread={self.root}" + "&in_room=true" * (text == "two"))["id"]
        assert self.messages()[-1]["thread"] == self.root
        return ["room", self.ids[text], text]

    def edit(self, text):
        note = {"type": "Note", "content": text.upper()}
        self.request("PUT", f"/v1/activities/log.rooms/{self.ids[text]}", note, user=self["ann"].user)
        return ["edited", self.ids[text], text.upper()]

    def delete(self, text):
        self.request("DELETE", f"/v1/activities/log.rooms/{self.ids[text]}", user=self["ann"].user)
        return ["gone", self.ids[text], None]

    def apply(self, changes):
        """Makes each change only when the caller asks for its event, because the server never sends replaced text."""
        return (getattr(self, action)(text) for action, text in changes)


LIVE = [("reply", "one"), ("reply", "two"), ("reply", "three"), ("edit", "one"), ("delete", "one")]
OFFLINE = [("edit", "two"), ("delete", "three"), ("reply", "four")]


@pytest.fixture
def site(start):
    return Discussion(start)


@pytest.mark.parametrize("websocket", [False, True])
@CLIENTS
def test_the_javascript_client(site, release, websocket):
    site.node("""
        const bob = new (await import(released)).Herald(address, { token }), got = [], expected = [];
        const note = (kind) => (message) => got.push([kind, message.id, textOf(message)]);
        const deleted = ([, id]) => got.push(["gone", id, null]);
        const on = { last: 0, websocket, room: note("room"), edited: note("edited"), deleted };
        const subscription = bob.subscribe(on);
        await subscription.ready;
        for (const change of live) {
          expected.push(await act(...change));
          await until(() => got.length >= expected.length);
        }
        const cursor = subscription();
        for (const change of offline) expected.push(await act(...change));
        bob.subscribe(on, cursor);
        await until(() => got.length >= expected.length);
        assert.deepEqual(got, expected);
        assert.deepEqual((await bob.history("7b")).messages.map(textOf), ["four", "TWO", "root"]);
        """, released=str(RELEASED / release / "examples/herald.js"), token=site.access_token("bob"), websocket=websocket,
              live=LIVE, offline=OFFLINE)
    assert bool(site.proxy.count("GET /v1/activities")) != websocket


@CLIENTS
def test_the_python_client(site, release):
    def summary(event):
        if "gone" in event and release != "faf6b301":
            assert event.pop("thread") == site.root
        (kind, data), = event.items()
        return [kind, data[1], None] if kind == "gone" else [kind, data["id"], data["activity"]["content"]]

    with runpy.run_path(str(RELEASED / release / "examples/herald.py"))["Herald"](site.direct, *site["bob"].user) as bob:
        with bob.subscribe(rooms=True) as events:
            for expected in site.apply(LIVE):
                assert summary(next(events)) == expected
        missed = list(site.apply(OFFLINE))
        with bob.subscribe(events.cursor, rooms=True) as events:
            assert [summary(next(events)) for _ in missed] == missed
        assert [message["activity"]["content"] for message in bob.messages("7b")] == ["four", "TWO", "root"]
        assert max(room["unread"] for room in bob.rooms()) == 3
        bob.mark_read(site.ids["four"], "7b")
        assert [one["unread"] for one in bob.request("GET", "/v1/threads")["threads"]] == [0]


def test_a_webhook(start, site):
    receiver, expected = start.keep(Receiver()), []
    site.ask("POST", "/v1/webhooks", {"name": "archive", "url": receiver.url(), "to": "7b"})
    for event in site.apply(LIVE):
        expected.append(event)
        receiver.wait(len(expected))
    receiver.replies.append(503)
    expected += site.apply(OFFLINE)
    events = [request.json for request in receiver.wait(len(expected) + 1) if request.reply != 503]
    kinds = {"message.created": "room", "message.edited": "edited", "message.deleted": "gone"}
    assert [[kinds[one["type"]], one["data"]["id"], one["data"].get("activity", {}).get("content")] for one in events] == expected
    assert {one["data"]["thread"] for one in events} == {site.root}


@pytest.mark.parametrize("release", [None, *(pytest.param(one, marks=pytest.mark.long) for one in (LEVEL_18, LEVEL_23))],
                         ids=["current", "0.3.0", "0.4.0"])
def test_the_terminal_chat_and_the_command(start, site, home, tmp_path, monkeypatch, release):
    """With a password, the command uses libherald. With an access token, it uses SSE."""
    if release:
        monkeypatch.setenv("HERALD", str(earlier(release, "herald")))
    as_bob, token = ("-u", "bob", f"--password={site['bob'].secret}", "--timeout", "1m"), site.access_token("bob")

    def follow(name, *login):
        return start.keep(Command(home, "follow", "--json", "--to", "7b", "--since", "start", "--cursor-file", tmp_path / name,
                                  *login, HERALD_SERVERS=site.direct, HERALD_TOKEN=token))

    def expect(events):
        for kind, id, text in events:
            line = {"room": f"ann: {text}$", "edited": rf"ann: {text} \(edited\)$", "gone": r"ann: \[deleted\]$"}[kind]
            chat.wait(line)
            for follower in followers:
                follower.wait_out(f'"Delete".*{id}' if kind == "gone" else f'"{text}"')

    chat = start.keep(Window(home, f"{herald()} chat --to 7b {' '.join(as_bob)}", columns=160, HERALD_SERVERS=site.direct))
    chat.wait("0 reconnects")
    followers = follow("tcp", *as_bob), follow("sse")
    expect(site.apply(LIVE))
    for follower in followers:
        follower.signal()
        follower.wait_exit()
    missed = list(site.apply(OFFLINE))
    followers = follow("tcp", *as_bob), follow("sse")
    expect(missed)
    assert [len(follower.out) for follower in followers] == [3, 3]
    history = herald_run(home, "history", "--to", "7b", *as_bob, HERALD_SERVERS=site.direct).stdout
    assert [line.partition(": ")[2].split()[0] for line in history.splitlines()] == ["root", "TWO", "four"]

"""The terminal chat, `herald follow` and a webhook get every reply in a thread, with its edits and deletions."""

import pytest
from herald_harness.client_libraries import Setup
from herald_harness.command import Command, herald, herald_run
from herald_harness.receiver import Receiver
from herald_harness.window import Window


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


def test_the_terminal_chat_and_the_command(start, site, home, tmp_path):
    """With a password, the command uses libherald. With an access token, it uses SSE."""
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

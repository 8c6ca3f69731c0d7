"""Stored rooms through `herald` and libherald."""

import contextlib
import json
import re
import socket
import threading

import pytest
from herald_harness import Fake, Library, eventually
from herald_harness.command import DONE, REFUSED, USAGE, herald_run, url
from herald_harness.http import control
from herald_harness.room_commands import School, both_transports, said

UNKNOWN = 4


class Rooms(School):
    """Its commands retry their logins, which can be slow on a loaded machine."""

    def post(self, who, *words, **more):
        return super().post(who, "--timeout", "1m", *words, **more)

    def follow(self, who, *words):
        return super().follow(who, "--timeout", "1m", *words)

    def run(self, who, *words, status=DONE, **more):
        """Runs a command as a user or, if `who` is None, with an admin token."""
        login = ("-u", who, "--password", self.secret, "--timeout", "1m") if who else ()
        done = herald_run(self.home, *words, *login, **{"HERALD_SERVERS": self.servers(), "HERALD_TOKEN": self.token} | more)
        assert done.returncode == status, done.stderr
        return done

    def export(self, who, *words):
        return [json.loads(line) for line in self.run(who, "history", "--json", *words).stdout.splitlines()]

    def texts(self, who, *words):
        """After midnight, a line also has the message's date."""
        lines = self.run(who, "history", *words).stdout.splitlines()
        return [re.split(r"\d\d:\d\d:\d\d ", line, maxsplit=1)[1] for line in lines]

    def library(self, who, server=None, **options):
        session = self.start.keep(Library(server or self.server, user=who, secret=self.secret, connect_timeout=60000, **options))
        session.expect("PLACE", skip=True)
        return session


@pytest.fixture
def rooms(start, home):
    return Rooms(start, home)


def test_a_keyed_post_is_stored_once_and_can_be_edited_and_deleted(rooms):
    text, program = rooms.follow("tina", "--to", "7b", "-n", 2), rooms.follow("tina", "--to", "7b", "--json")
    first, again = (rooms.run("carla", "post", "--to", "7b", "--key", "k1", "page 12").stdout for _ in range(2))
    assert first == again == f"{rooms.export('tina', '--to', '7b')[0]['id']}\n"
    assert "not posted" in rooms.post("carla", "--to", "7b", "--key", "k1", "page 13", status=REFUSED)
    rooms.run("tina", "message", "edit", first.strip(), "mine", status=REFUSED)
    rooms.run("carla", "message", "edit", first.strip(), "page", "21")
    assert rooms.texts("tina", "--to", "7b") == ["carla: page 21 (edited)"]
    program.wait_out('"Update".*page 21')
    rooms.run("tina", "message", "delete", first.strip(), status=REFUSED)
    assert rooms.group("promote", "7b", "tina") == "7b: tina is a moderator\n"
    assert rooms.run("tina", "group", "mute", "7b", "carla").stdout == "7b: carla is muted\n"
    assert rooms.group("list", "7b") == "tina (moderator)\ncarla (muted)\n"
    assert rooms.run("carla", "group", "list", "7b", "--online").stdout == "tina (moderator)\n"
    rooms.run("tina", "message", "delete", first.strip())
    assert rooms.run("tina", "post", "--to", "7b", "the end").stdout == ""
    assert rooms.texts("carla", "--to", "7b") == ["tina: the end"]
    assert [line[:24] for line in said(text)] == ["carla: page 12", "carla: page 21 (edited)", "deleted: message of carl",
                                                  "tina: the end"]
    rooms.group("demote", "7b", "tina")
    rooms.run("tina", "group", "unmute", "7b", "carla", status=REFUSED)


def test_history_pages_searches_exports_and_marks_as_read(rooms):
    rooms.post("tina", "--to", "7b", "-", input="".join(f"line {n}\n" for n in range(1100)))
    rooms.post("otto", "--with", "carla", "an \x1b[2Jexam")
    export = rooms.export("carla", "--to", "7b")
    assert [message["activity"]["object"]["content"] for message in export] == [f"line {n}" for n in range(1100)]
    latest = rooms.run("carla", "history", "--to", "7b")
    assert len(latest.stdout.splitlines()) == 100 and f"--before {export[1000]['id']}" in latest.stderr
    assert rooms.export("carla", "--to", "7b", "--limit", 1050) == export[50:]
    assert rooms.export("carla", "--to", "7b", "--limit", 2, "--before", export[9]["id"]) == export[7:9]
    assert rooms.export("carla", "--after", export[3]["id"], "--before", export[6]["id"]) == export[4:6]
    assert rooms.texts("carla", "--to", "7b", "--search", "LINE 1099") == ["tina: line 1099"]
    found = rooms.run("carla", "history", "--search", "exam").stdout
    assert "[with otto]" in found and "\x1b" not in found and rooms.texts("carla", "--search", "absent") == []
    assert {"to 7b: 100+ unread", "with otto: 1 unread"} < set(rooms.run("carla", "rooms").stdout.splitlines())
    assert "--after" in rooms.run("carla", "history", "--to", "7b", "--unread", "--limit", 1098, "--mark-read").stderr
    assert rooms.texts("carla", "--to", "7b", "--unread") == ["tina: line 1098", "tina: line 1099"]
    rooms.run("otto", "history", "--to", "7b", status=REFUSED)
    rooms.run("carla", "login", "--save")
    assert "to 7b: 2 unread" in rooms.run(None, "rooms", "-u", "carla").stdout


def test_backends_room_options_and_bulk_deletion(rooms):
    backend = control(rooms.server, command="token_add", label="ci", act_for="8a")
    words = ("post", "--to", "7b", "--as", "otto", "--key", "k", "Build passed")
    first, again = (rooms.run(None, *words, HERALD_TOKEN=backend.get("result", backend)["token"]).stdout for _ in range(2))
    assert int(first) == int(again)
    rooms.run(None, *words, "--server", url(rooms.server), status=REFUSED)
    rooms.post("tina", "--to", "7b", "thanks")
    assert rooms.texts("carla", "--to", "7b") == ["otto: Build passed", "tina: thanks"]
    rooms.run("tina", "message", "purge", "--yes", "--by", "otto", status=REFUSED)
    rooms.run(None, "message", "purge", "--yes", "--by", "otto", "--to", "7b")
    eventually(lambda: rooms.texts("carla", "--to", "7b") == ["tina: thanks"], "the purge is complete")
    assert rooms.group("options", "7b") == "7b: history yes, past joined, max age default\n"
    assert rooms.group("options", "7b", "--past", "all", "--max-age", "90d") == "7b: history yes, past all, max age 90d\n"
    changed = rooms.group("options", "7b", "--history", "no", "--max-age", "default")
    assert changed == "7b: history no, past all, max age default\n"
    assert "past" in rooms.group("options", "7b", "--past", "some", status=REFUSED)
    for room in "7b", "@general":
        assert rooms.group("options", room, "--notify", "all").endswith(", notify all\n")
        assert json.loads(rooms.group("options", room, "--json"))["notify_default"] == "all"
        rooms.group("options", room, "--notify", "none")
        assert rooms.group("options", room).endswith(", notify none\n")
        assert rooms.group("options", room, "--notify", "mentions").endswith(", notify mentions\n")
        assert "notify" not in rooms.group("options", room)
    rooms.group("options", "7b", "--notify", "all", "--past", "some", status=REFUSED)
    assert "notify" not in rooms.group("options", "7b")
    assert "all, mentions or none" in rooms.group("options", "7b", "--notify", "some", status=USAGE)
    assert "not stored" in rooms.post("tina", "--to", "7b", "--key", "live", "hello")
    rooms.group("mute", "@general", "otto")
    rooms.post("otto", "--to", "@general", "hello", status=REFUSED)


@pytest.mark.parametrize("line", [
    "post -u a -s b --key k text", "post -u a -s b --to r --key k -", "post -u a -s b --to r --with u text", "post --with u text",
    "post --as u text", "post --token-file f text", "history", "history --limit 0", "history --unread",
    "history --to r --unread --after 1", "history --search " + "x" * 257, "message purge", "message delete x",
    "message delete 1 --to r", "message edit 1", "group list --online", "group add r --past all"], ids=lambda line: line[:40])
def test_wrong_options_are_refused_before_anything_is_sent(start, home, line):
    assert herald_run(home, *line.split(), HERALD_SERVERS=start.keep(Fake()).address).returncode == USAGE


@both_transports
def test_direct_chat_shows_edits_and_deletions_and_general_is_separate(rooms, transport):
    rooms.use(transport)
    general, carla = rooms.follow("otto", "--to", "@general", "-n", 1), rooms.chat("carla", "--with", "otto", "--timeout", "1m")
    direct = rooms.follow("otto", "--with", "carla", "-n", 2)
    rooms.post("tina", "--with", "carla", "elsewhere")
    carla.line("helo")
    carla.wait("carla: helo$")
    carla.line("/edit hello")
    carla.wait(r"carla: hello \(edited\)$")
    message = rooms.run("otto", "post", "--with", "carla", "--key", "k", "hi").stdout.strip()
    carla.wait("otto: hi$")
    eventually(lambda: "with otto: 0 unread" in rooms.run("carla", "rooms").stdout, "the chat marks the message as read")
    rooms.run("otto", "message", "delete", message)
    carla.wait(r"otto: \[deleted\]$")
    rooms.post("tina", "--to", "@general", "welcome")
    assert said(general) == ["tina: welcome"] and said(direct) == ["carla: helo", "carla: hello (edited)", "otto: hi"]
    assert not carla.seen("elsewhere|helo|welcome")
    assert "herald rooms" in rooms.run("carla", "follow", "--with", "nobody", status=REFUSED).stderr


# --- libherald --------------------------------------------------------------------------------------------------


def test_the_library_receives_direct_messages_edits_and_markers(rooms):
    carla, plain = rooms.library("carla", all_rooms=1, updates=1), rooms.library("carla", rooms=1)
    otto = rooms.library("otto", **{"with": "carla"})
    otto.tell('keyed - carla k1 {"n":1,"to":"x"}')
    stored = otto.expect("STORED", skip=True, key="k1", number=1, room="", **{"with": "carla"})["id"]
    assert carla.expect("ACTIVITY", id=stored, user="otto", room="", **{"with": "otto"})["author"]
    otto.tell(f'edit log.rooms {stored} {{"n":2}}')
    assert json.loads(carla.expect("EDITED", id=stored, number=stored)["json"])["n"] == 2
    carla.tell(f"edit log.rooms {stored} {{}}\nread absent - {stored}\nread - otto {stored}")
    carla.expect("KEPT", code="activity_absent", number=stored)
    carla.expect("MARKED_READ", id=stored, **{"with": "otto"})
    otto.tell("keyed - nobody k2 {}\nkeyed 7b carla - {}")
    otto.expect("LEFT_OUT", skip=True, key="k2", code="identity_absent", **{"with": "nobody"})
    assert any("not both" in event.get("text", "") for event in otto.events)
    rooms.group("add", "8a", "carla")
    carla.expect("ROOMS_CHANGED")
    message = rooms.run("tina", "post", "--to", "7b", "--key", "k", "one").stdout.strip()
    rooms.run("tina", "message", "edit", message, "two")
    rooms.run("tina", "message", "delete", message)
    plain.expect("ACTIVITY", room="7b")
    plain.expect("GONE", id=int(message))  # A session without `updates` gets no event of a new kind.


class LossyRelay(Fake):
    """Forwards to a server. While `loses` is set, it discards the responses. cut() ends the connections."""

    def __init__(self, server):
        super().__init__()
        self.loses, self.sockets = False, []
        threading.Thread(target=self.serve, args=(server,), daemon=True).start()

    def serve(self, server):
        try:
            while True:
                client, _ = self.sock.accept()
                upstream = socket.create_connection((server.host, server.port))
                self.sockets += [client, upstream]
                for ends in ((client, upstream, False), (upstream, client, True)):
                    threading.Thread(target=self.forward, args=ends, daemon=True).start()
        except OSError:
            pass  # The test has ended.

    def forward(self, source, sink, is_response):
        try:
            while data := source.recv(65536):
                if not (is_response and self.loses):
                    sink.sendall(data)
            sink.shutdown(socket.SHUT_WR)
        except OSError:
            pass  # The connection was cut.

    def cut(self):
        sockets, self.sockets = self.sockets, []
        for one in reversed(sockets):
            with contextlib.suppress(OSError):  # Cutting one side can already have closed the other.
                one.shutdown(socket.SHUT_RDWR)
        self.loses = False


def test_keyed_messages_are_stored_once_when_their_acknowledgements_are_lost(rooms):
    relay = rooms.start.keep(LossyRelay(rooms.server))
    carla = rooms.library("carla", relay, to="7b")
    carla.tell('keyed 7b - - {"n":0}')
    carla.expect("ACTIVITY", skip=True)
    rooms.group("rename", "7b", "old")
    rooms.group("add", "7b", "otto")
    relay.loses = True
    carla.tell("\n".join(f'keyed {"8a" if n == 3 else "old"} - - {{"n":{n}}}' for n in range(1, 6)))
    eventually(lambda: len(rooms.export("tina", "--to", "old")) == 5, "the messages are stored")
    relay.cut()
    carla.expect("LOST", skip=True)
    carla.tell('to 8a publish {"n":6}\nkeyed old - - {"n":7}\nlogout')
    carla.ends(DONE)
    history = [(message["activity"]["n"], message["id"]) for message in rooms.export("tina", "--to", "old")]
    assert [n for n, _ in history] == [0, 1, 2, 4, 5, 7]
    assert [(event["number"] - 1, event["id"]) for event in carla.events if event["event"] == "STORED"] == history
    assert [event["json"] for event in carla.events if event["event"] == "LEFT_OUT"] == ['{"n":3}', '{"n":6}']


def admit(server, **more):
    visitor = server.accept().lets_in()
    visitor.say("HERALD", version=1, id="east", next=1, roll="r", cursor="A1", **more)
    return visitor


def test_an_undecided_message_is_resent_but_never_to_a_server_that_ignores_keys(start):
    server = start.keep(Fake())
    session = start.keep(Library(server, user="ann", secret="hush", rooms=1))
    session.tell("keyed 7b - k1 {}")
    for code in ("outcome_unknown", "storage_unavailable"):
        visitor = admit(server, stores=True)
        visitor.expect("ROOM_MESSAGE", key="k1")
        visitor.say("HERALD", refused="no quorum", code=code, key="k1", number=1)
    visitor = admit(server)
    session.tell("keyed 7b - k2 {}\nlogout")
    visitor.expect("ROOM_MESSAGE", key="k2")
    visitor.expect("LOGOUT")
    visitor.close()
    session.ends(UNKNOWN)
    assert not [event for event in session.events if event["event"] in ("STORED", "LEFT_OUT")]


def test_a_subscription_to_one_room_needs_a_server_that_supports_it(start):
    server = start.keep(Fake())
    session = start.keep(Library(server, user="ann", secret="hush", to="7b"))
    admit(server)
    assert "does not support rooms" in session.expect("LOST", skip=True)["text"]

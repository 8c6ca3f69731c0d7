"""Who was away hears what was said meanwhile, each activity once: libherald, `herald follow` and `chat`."""

import json
import os
import random
import re
import signal

import pytest
from herald_harness import Fake, Library, eventually, reserve_port
from herald_harness.command import DONE, REFUSED, Command, herald
from herald_harness.cursors import Listener
from herald_harness.relay import Line
from herald_harness.window import Window

pytestmark = pytest.mark.open


@pytest.fixture
def session(start):
    """Makes sessions of libherald that go on."""
    return lambda *servers, since="", **options: start.keep(Library(*servers, since=since, **options))


@pytest.fixture
def begin(home, start):
    """Starts a herald that knows these servers."""
    return lambda servers, *words, **more: start.keep(
        Command(home, *words, HERALD_SERVERS=",".join(one.address for one in servers), **more))


def says(server, who, *each):
    """Somebody says them there, and waits until they were taken. A server of a tree may send them away before it takes any."""
    left = list(each)
    while left:
        speaker = server.anonymous()
        speaker.publish(*({"who": who, "n": n} for n in each))
        while left and (message := speaker.expect(("ACTIVITY_BROADCAST", "REDIRECT")))["command"] != "REDIRECT":
            if message["activity"]["who"] == who:
                assert message["activity"]["n"] == left.pop(0)
        speaker.close()


def heard(session, who):
    """The numbers of theirs that it has heard so far."""
    activities = [json.loads(event["json"]) for event in session.events if event["event"] == "ACTIVITY"]
    return [activity["n"] for activity in activities if activity["who"] == who]


def printed(command, who):
    return [json.loads(line)["n"] for line in command.out if json.loads(line)["who"] == who]


# --- libherald --------------------------------------------------------------------------------------------------


@pytest.mark.long
def test_a_session_hears_everything_once_while_its_servers_are_killed(start, session):
    """In a tree of three, each server that it comes to is killed, and started again while it is elsewhere."""
    root = start(listen=f"127.0.0.1:{reserve_port()}")
    tree = {root.address: root}
    for _ in range(2):
        child = start(parent=root, listen=f"127.0.0.1:{reserve_port()}")
        tree[child.address] = child
    root.wait_links(2)
    one = session(*tree)
    for turn in range(6):
        home = one.logged_in(60)["server"]
        other = next(server for address, server in tree.items() if address != home)
        says(other, f"before {turn}", *range(10))
        eventually(lambda who=f"before {turn}": len(heard(one, who)) >= 5, "it hears")
        tree[home].kill()
        says(other, f"meanwhile {turn}", *range(10))
        parent = {} if home == root.address else {"connect": root.address}
        tree[home] = start.restart(tree[home], listen=home, **parent)
        for who in (f"before {turn}", f"meanwhile {turn}"):
            eventually(lambda who=who: len(heard(one, who)) >= 10, lambda who=who: f"all of {who}: {heard(one, who)}", 60)
    for turn in range(6):
        for who in (f"before {turn}", f"meanwhile {turn}"):
            assert heard(one, who) == list(range(10)), who
    activities = [event for event in one.events if event["event"] == "ACTIVITY"]
    names = {(event["origin"], event["number"]) for event in activities}
    assert len(names) == len(activities) and all(event["at_ms"] and event["cursor"] for event in activities)


@pytest.mark.long
def test_a_session_hears_everything_once_over_connections_that_break(start, session):
    """At any byte, while two people speak at two servers. HERALD_SEED plays it again."""
    seed = int(os.environ.get("HERALD_SEED") or random.randrange(1 << 32))
    print("seed", seed)
    dice = random.Random(seed)
    root = start()
    child = start(parent=root)
    root.wait_links(1)
    lines = [start.keep(Line(server)) for server in (root, child)]
    one = session(*lines)
    one.logged_in()
    for turn in range(10):
        for server, who in ((root, "north"), (child, "south")):
            says(server, who, *range(turn * 20, turn * 20 + 20))
        if dice.random() < 0.5:
            eventually(lambda turn=turn: len(heard(one, "south")) > turn * 20, "it hears")
        for line in lines:
            line.cut()
    for who in ("north", "south"):
        eventually(lambda who=who: len(heard(one, who)) >= 200, lambda who=who: f"{who}: {heard(one, who)}", 60)
        assert heard(one, who) == list(range(200)), who


def test_a_session_begins_where_another_one_ended_or_a_while_ago(start, session):
    server = start()
    one = session(server)
    one.logged_in()
    place = one.expect("PLACE")["cursor"]
    says(server, "anybody", *range(5))
    activities = [one.expect("ACTIVITY") for _ in range(5)]
    later = {since: session(server, since=since) for since in (place, activities[2]["cursor"], "5m", "")}
    for again in later.values():
        again.expect("PLACE", skip=True)
    says(server, "anybody", 5)
    for again, first in zip(later.values(), (0, 3, 0, 5)):
        eventually(lambda again=again: 5 in heard(again, "anybody"), "it hears")
        assert heard(again, "anybody") == list(range(first, 6))
        assert [event["at_ms"] for event in again.events if event["event"] == "ACTIVITY"][:-1] == \
            [event["at_ms"] for event in activities[first:]]


def test_a_server_that_refuses_to_go_on_is_asked_without(start, session):
    server = start.keep(Fake())
    one = session(server, since="AQ1")
    visitor = server.accept()
    visitor.expect("LOGIN", since="AQ1")
    visitor.say("INVALID_MESSAGE", info="unknown field")
    visitor.close()
    visitor = server.accept()
    assert "since" not in visitor.expect("LOGIN")
    visitor.say("LOGIN_SUCCESS", info="welcome")
    visitor.broadcast({"who": "you", "n": 1})
    one.logged_in()
    one.expect("MISSED", text="", origin="")  # whatever there was
    one.hears(n=1)
    visitor.close()
    visitor = server.accept()
    assert "since" not in visitor.expect("LOGIN")  # nothing to go on from is known


def test_what_was_said_before_its_only_server_was_killed_is_heard(start, session):
    server = start(listen=f"127.0.0.1:{reserve_port()}")
    one = session(server)
    one.logged_in()
    place = one.expect("PLACE")["cursor"]
    one.close()
    says(server, "anybody", *range(100))
    server.kill()
    server = start.restart(server, listen=server.address)
    again = session(server, since=place)
    eventually(lambda: len(heard(again, "anybody")) >= 100, "it hears all")
    says(server, "anybody", 100)
    eventually(lambda: 100 in heard(again, "anybody"), "it hears on")
    assert heard(again, "anybody") == list(range(101)) and not any(event["event"] == "MISSED" for event in again.events)


def names(event):
    return f"{event['origin']}/{event['number']}"


def test_what_is_taken_back_is_told_everywhere_and_spared_to_who_comes_later(start, session):
    root = start()
    child = start(parent=root)
    root.wait_links(1)
    user, secret = root.register()
    author, listener = session(root, user=user, secret=secret), session(child)
    place = [one.expect("PLACE", skip=True)["cursor"] for one in (author, listener)][1]
    author.publish({"n": 1}, {"n": 2})
    said = [author.expect("ACTIVITY") for _ in "12"]
    assert [names(listener.expect("ACTIVITY")) for _ in "12"] == [names(event) for event in said]
    author.tell(f"take-back {names(said[0])}")
    for one in (author, listener):
        gone = one.expect("GONE")
        assert names(gone) == names(said[0]) and gone["cursor"]
    for server in (root, child):
        late = session(server, since=place)
        late.expect("GONE", skip=True)
        assert [event["json"] for event in late.events if event["event"] == "ACTIVITY"] == [said[1]["json"]]


def test_what_cannot_be_taken_back_is_told_with_its_cause_and_the_session_goes_on(start, session):
    server = start()
    (user, secret), other = server.register(), server.anonymous()
    one = session(server, user=user, secret=secret)
    one.expect("PLACE", skip=True)
    other.publish({"n": 1})
    theirs = one.expect("ACTIVITY")
    for name in (names(theirs), f"{theirs['origin']}/99", "elsewhere/1"):
        one.tell(f"take-back {name}")
        kept = one.expect("KEPT")
        assert names(kept) == name and "the message is not yours" in kept["text"]
    one.tell("take-back /1")
    assert "identify the message" in one.expect("NOT_TAKEN")["text"]
    one.publish({"n": 2})
    assert one.expect("ACTIVITY")["json"].startswith('{"n":2')
    anybody = session(server)
    anybody.expect("PLACE", skip=True)
    anybody.tell(f"take-back {names(theirs)}")
    assert "log in with an account" in anybody.expect("NOT_TAKEN")["text"]
    server.stop()
    one.expect("LOST", skip=True)
    one.tell(f"take-back {names(theirs)}")
    assert "not connected" in one.expect("NOT_TAKEN", skip=True)["text"]


# --- herald follow, herald chat -----------------------------------------------------------------------------------


def test_follow_goes_on_with_what_was_said_meanwhile(start, begin):
    root = start()
    child = start(parent=root)
    root.wait_links(1)
    follower = begin([child, root], "follow", "--json")
    home = follower.wait_err("logged in as anonymous at ").rsplit(" ", 1)[1]
    victim, other = (child, root) if home == child.address else (root, child)
    says(other, "before", *range(3))
    follower.wait_out(count=3)
    victim.kill()
    says(other, "meanwhile", *range(100))
    follower.ready(2)
    follower.wait_out(count=103)
    says(other, "after", 0)
    follower.wait_out('"after"')
    assert printed(follower, "before") == [0, 1, 2] and printed(follower, "meanwhile") == list(range(100))
    assert len(follower.out) == 104 and not any("missed" in line for line in follower.err)


def test_follow_begins_where_the_last_one_ended(start, begin, tmp_path):
    """Also when that was killed: then it says again what may not have been written."""
    server, place = start(), tmp_path / "place"
    words = ("follow", "--json", "--cursor-file", place)
    first = begin([server], *words).ready()
    says(server, "first", 0, 1)
    first.wait_out(count=2)
    first.signal(signal.SIGINT)
    first.expect_exit(DONE)
    assert re.fullmatch(r"A[\w-]+\n", place.read_text())
    says(server, "between", *range(5))
    second = begin([server], *words).ready()
    second.wait_out(count=5)
    says(server, "second", 0)
    second.wait_out('"second"')
    end = Listener(server).cursor
    eventually(lambda: place.read_text().strip() == end, "the place is kept")
    second.process.kill()
    second.process.wait()
    assert [printed(second, who) for who in ("first", "between", "second")] == [[], [0, 1, 2, 3, 4], [0]]
    says(server, "last", 0)
    third = begin([server], *words, "--count", "1")
    third.expect_exit(DONE)
    assert printed(third, "last") == [0]


@pytest.mark.long
def test_what_nobody_had_read_when_it_was_killed_is_printed_again(start, begin, tmp_path):
    """Its reader takes a part; the place that is kept is behind nothing else."""
    server, place = start(), tmp_path / "place"
    words = ("follow", "--json", "--cursor-file", place)
    reader, writer = os.pipe()
    first = begin([server], *words, stdout=writer).ready()
    os.close(writer)
    eventually(place.exists, "the place is kept")
    before = place.read_text()
    speaker = server.anonymous()
    for n in range(3000):
        speaker.publish({"who": "all", "n": n, "x": "x" * 1000})
        speaker.hear(n=n)
    with os.fdopen(reader, "rb") as stream:
        lines = [stream.readline() for _ in range(1500)]
        eventually(lambda: place.read_text() != before, "it has moved on")
        first.process.kill()
        first.process.wait()
        lines += [line for line in stream if line.endswith(b"\n")]
    second = begin([server], *words)
    second.wait_out('"n":2999,')
    again = printed(second, "all")
    assert 0 < again[0] <= len(lines) < 3000 and again == list(range(again[0], 3000))


def test_a_place_that_cannot_be_kept_ends_it(start, begin, tmp_path):
    server, notes = start(), tmp_path / "notes"
    notes.write_text("buy milk\n")
    wrong = begin([server], "follow", "--cursor-file", notes)
    wrong.expect_exit(REFUSED)
    assert "does not contain a cursor" in wrong.err[-1] and notes.read_text() == "buy milk\n"
    nowhere = begin([server], "follow", "--cursor-file", tmp_path / "no" / "place")
    nowhere.expect_exit(REFUSED)
    assert "cannot save the cursor" in nowhere.err[-1]


def test_of_a_server_that_tells_no_place_that_is_said(start, begin, tmp_path):
    server, place = start.keep(Fake()), tmp_path / "place"
    follower = begin([server], "follow", "--cursor-file", place)
    server.accept().lets_in().broadcast({"n": 1}, {"n": 2})
    follower.wait_out(count=2)
    follower.wait_err("does not support cursors")
    assert len([line for line in follower.err if "does not support cursors" in line]) == 1 and not place.exists()


def test_who_chats_takes_back_what_they_said_and_all_others_see_it(start, begin, home):
    server = start()
    user, secret = server.register()
    follower, program = (begin([server], "follow", *words).ready() for words in ((), ("--json",)))
    own, other = (start.keep(Window(home, f"{herald()} chat {who}", HERALD_SERVERS=server.address))
                  for who in (f"-u {user} -s {secret}", ""))
    own.wait("0 reconnects")
    other.wait("0 reconnects")
    own.line("/undo")
    own.wait("you have no message to delete here")
    for window, word in ((own, "first"), (own, "second"), (other, "third")):
        window.line(word)
        own.wait(f": {word}$")
    time = follower.wait_out("first").split()[0]
    for word in ("second", "first"):
        own.line("/undo")
        for window in (own, other):
            eventually(lambda window=window, word=word: not window.seen(f": {word}$"), f"{word} is gone")
    other.wait(rf"^{time} {user}: \[deleted\]$")
    own.wait(f"^-- deleted: your message of {time}$")
    assert own.seen(": third$") == other.seen(": third$") == 1
    other.line("/undo")
    other.wait("not deleted: anonymous messages cannot be deleted")
    follower.wait_out(f"deleted: message of {user} at {time}$")
    assert re.fullmatch(r'{"type":"Delete","object":"/v1/activities/[^/]+/2"}', program.wait_out("Delete"))
    late = begin([server], "follow", "--since", "5m", "--count", "1").ready()
    late.expect_exit(DONE)
    assert [line.split(" ", 1)[1] for line in late.out] == ["anonymous: third"]


def test_follow_shows_when_it_was_said(start, begin):
    server = start()
    says(server, "x", 1)
    follower = begin([server], "follow", "--since", "5m")
    line = follower.wait_out()
    assert re.match(r"\d\d:\d\d:\d\d anonymous: ", line)

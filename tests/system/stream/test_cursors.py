"""A client with a cursor goes on where it was, at any server: client-protocol.md, Resuming with a cursor."""

import json

import pytest
from herald_harness import Swarm, SwarmClient
from herald_harness.clock import patience
from herald_harness.cursors import Listener, login
from herald_harness.dice import new_dice
from herald_harness.relay import Line


def say(client, *numbers):
    """And they are heard, so that the server has them."""
    client.publish(*({"n": number} for number in numbers))
    for number in numbers:
        client.hear(n=number)


def test_it_hears_what_was_said_while_it_was_away(start):
    server = start()
    listener, other = Listener(server), server.anonymous()
    say(other, 1, 2)
    first = listener.hears(1)
    assert first["name"][1] == 1 and abs(first["at"] - listener.hears(2)["at"]) < 60000
    listener.close()
    say(other, 3, 4)
    listener = Listener(server, listener.cursor)
    listener.hears(3, 4)
    say(other, 5)
    listener.hears(5)


def test_it_begins_some_time_ago(start):
    server = start()
    say(server.anonymous(), 1, 2)
    Listener(server, "5m").hears(1, 2)


@pytest.mark.parametrize("since", ["yesterday", "AQ", "x" * 5000, "é\n"])
def test_what_nobody_can_read_is_no_error(start, since):
    server = start()
    other = server.anonymous()
    say(other, 1)
    listener = Listener(server, since)
    assert listener.misses() == []
    say(other, 2)
    listener.hears(2)


def test_what_has_left_the_reel_is_told_with_its_number(start):
    server = start(max_message="4KiB", reel_segments=4, reel_segment_size="8KiB")
    listener, other = Listener(server), server.anonymous()
    say(other, 1)
    listener.hears(1)
    listener.close()
    for first in range(2, 1000, 18):
        say(other, *range(first, first + 18))
    listener = Listener(server, listener.cursor)
    (missed,) = listener.misses()
    assert missed["id"] == listener.hears(missed["count"] + 2)["name"][0]
    listener.hears(*range(missed["count"] + 3, 1010))


def test_it_goes_on_after_its_server_was_killed(start):
    """What a neighbour has heard is said again. What that does not have, nobody can say."""
    north = start(announce_interval="300ms")
    south = start(parent=north, announce_interval="300ms")
    for server in (north, south):
        server.wait_links(1)
    listener, there = Listener(south), north.anonymous()
    listener.says(1)
    there.hear(n=1)
    listener.hears(1)
    listener.says(2)
    there.hear(n=2)
    south.kill()
    say(there, 3)
    south = start.restart(south, connect=north.address, announce_interval="300ms")
    south.wait_log(msg="link up")
    listener = Listener(south, listener.cursor)
    listener.hears(2, 3)
    say(there, 4)
    listener.hears(4)


@pytest.mark.long
def test_a_server_that_has_not_heard_of_the_latest_run_says_no_old_one_again(start):
    """A cursor names four earlier runs of south. North has four, too, of which the oldest is no longer among those."""
    north = start()
    south, there = start(parent=north), Listener(north)
    for number in range(4):
        south.wait_log(msg="link up")
        say(south.anonymous(), number)
        there.hears(number)
        south.stop()
        south = start.restart(south, connect=north.address if number < 3 else None)
    say(south.anonymous(), 4)
    south.stop()
    listener = Listener(start.restart(south))
    for number in (5, 6):  # also by a cursor that north has written
        listener.close()
        listener = Listener(north, listener.cursor)
        there.says(number)
        listener.hears(number)


@pytest.mark.long
def test_a_server_says_no_old_run_of_its_own_again_that_others_no_longer_name(start):
    """It remembers four beside its present one; to others that is one of the four."""
    north = start()
    there, south = Listener(north), start(parent=north)
    for number in range(5):
        if number > 0:
            south.stop()
            south = start.restart(south, connect=north.address)
        south.wait_log(msg="link up")
        speaker = south.anonymous()
        say(speaker, number)
        there.hears(number)
    listener = Listener(south, there.cursor)
    say(speaker, 5)
    listener.hears(5)


@pytest.mark.parametrize("end", ["stop", "kill"])
def test_it_goes_on_after_its_only_server_has_ended(start, end):
    server = start()
    listener = Listener(server)
    say(server.anonymous(), 1, 2)
    listener.hears(1)
    behind = listener.cursor
    listener.hears(2)
    getattr(server, end)()
    server = start.restart(server)
    again, late = Listener(server, listener.cursor), Listener(server, behind)
    say(server.anonymous(), 3)
    again.hears(3)
    late.hears(2, 3)


def test_where_the_reel_is_gone_its_server_knows_how_many_there_were_if_it_was_stopped(start):
    server = start()
    listener = Listener(server)
    say(server.anonymous(), 1, 2)
    listener.hears(1)
    behind = listener.cursor
    listener.hears(2)
    server.stop()
    (server.directory / "reel").unlink()
    server = start.restart(server)
    again, late = Listener(server, listener.cursor), Listener(server, behind)
    assert [one["count"] for one in late.misses()] == [1]
    say(server.anonymous(), 3)
    again.hears(3)
    server.kill()
    (server.directory / "reel").unlink()
    assert Listener(start.restart(server), again.cursor).misses() == []  # nobody knows


class Voice:
    """Says the next number, and what it had heard of each; goes on by cursors, wherever it is."""

    def __init__(self, swarm, number, server):
        self.swarm, self.number, self.said, self.heard, self.missed = swarm, number, 0, {}, 0
        self.cursor = self.ear = None
        self.move(server)

    def move(self, server):
        self.come(("127.0.0.1", server.port))

    def come(self, address):
        if self.ear is not None:
            self.ear.close()
        self.ear = self.swarm.add(Ear(address, self))
        self.there = False

    def say(self):
        self.said += 1
        activity = {"who": str(self.number), "n": self.said, "after": self.heard}
        self.ear.send(json.dumps({"command": "ACTIVITY_MESSAGE", "username": "anonymous", "activity": activity}).encode() + b"\n")

    def may_move(self):
        """What it said last has been taken."""
        return self.there and self.heard.get(str(self.number), 0) == self.said

    def hear(self, activity):
        who, n = activity["who"], activity["n"]
        assert n == self.heard.get(who, 0) + 1, f"{self.number} hears {n} of {who} after {self.heard.get(who, 0)}"
        for other, last in activity["after"].items():
            assert self.heard.get(other, 0) >= last, f"{self.number} hears {n} of {who} before {last} of {other}, an answer to it"
        self.heard[who] = n


class Ear(SwarmClient):
    def __init__(self, address, voice):
        super().__init__(address)
        self.voice = voice

    def on_open(self):
        self.send(login(self.voice.cursor))

    def on_line(self, line):
        if line == b"\t":  # a heartbeat
            return
        message = json.loads(line)
        if message["command"] == "REDIRECT":
            self.voice.come((message["hostname"], message["port"]))
        elif message["command"] == "ACTIVITY_BROADCAST":
            self.voice.hear(message["activity"])
        elif message["command"] == "HERALD":
            assert "missed" not in message
            self.voice.there = True
        self.voice.cursor = message.get("cursor", self.voice.cursor)


@pytest.mark.long
def test_who_moves_in_a_tree_hears_each_activity_once_and_in_order(start):
    """Also while its links break with things on their way. Who moves and speaks at once is not heard before what it had heard."""
    dice = new_dice()
    servers = [start(announce_interval="300ms")]
    lines = [start.keep(Line(servers[0])) for _ in range(2)]
    servers += [start(parent=line.address, secret=servers[0].secret, announce_interval="300ms") for line in lines]
    servers[0].wait_links(2)
    with Swarm() as swarm:
        voices = [Voice(swarm, number, servers[number % 3]) for number in range(6)]
        swarm.run(lambda: all(voice.there for voice in voices), "all are logged in")
        for _ in range(60):
            line = dice.choice(lines)
            if dice.random() < 0.3:
                line.hold()
            for _ in range(dice.randrange(20)):
                voice = dice.choice(voices)
                if voice.there:
                    voice.say()
                swarm.serve(lambda: False, dice.choice([0, 0, 0.002]))
                if voice.may_move():
                    voice.move(dice.choice(servers))
            if not line.flows.is_set():
                line.cut()
            swarm.serve(lambda: False, dice.random() * 0.2)
        said = {str(voice.number): voice.said for voice in voices if voice.said}
        swarm.serve(lambda: all(voice.heard == said for voice in voices), patience() * 2)
        assert [voice.heard for voice in voices] == [said] * len(voices)

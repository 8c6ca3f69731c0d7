"""Links that break with things on their way, between real servers: every activity is heard once by everyone, in its place."""

import json

import pytest
from herald_harness import Swarm, SwarmClient, new_id
from herald_harness.clock import patience
from herald_harness.dice import new_dice
from herald_harness.peer import PATIENT
from herald_harness.places import Tmpfs
from herald_harness.relay import Line

PARENTS = [0, 0, 1, 1]  # of the servers after the first
ROUNDS = 20


class Voice(SwarmClient):
    """Says the next number, and what it had heard of each; knows what it must hear next."""

    def __init__(self, number, server):
        super().__init__(("127.0.0.1", server.port))
        self.number, self.said, self.heard, self.logged_in = number, 0, {}, False

    def on_open(self):
        self.send(b'{"command":"LOGIN","username":"anonymous"}\n')

    def say(self):
        self.said += 1
        activity = {"who": str(self.number), "n": self.said, "after": self.heard}
        self.send(json.dumps({"command": "ACTIVITY_MESSAGE", "username": "anonymous", "activity": activity}).encode() + b"\n")

    def on_line(self, line):
        message = json.loads(line)
        if message["command"] == "LOGIN_SUCCESS":
            self.logged_in = True
            return
        activity = message["activity"]
        who, n = activity["who"], activity["n"]
        assert n == self.heard.get(who, 0) + 1, f"{self.number} hears {n} of {who} after {self.heard.get(who, 0)}"
        for other, last in activity["after"].items():
            assert self.heard.get(other, 0) >= last, f"{self.number} hears {n} of {who} before {last} of {other}, an answer to it"
        self.heard[who] = n


@pytest.mark.long
def test_nothing_is_lost_over_links_that_break_with_things_on_their_way(start):
    """server-protocol.md, Resuming a link."""
    dice = new_dice()
    servers = [start(announce_interval="300ms", shards=2)]
    lines = []
    for parent in PARENTS:
        lines.append(start.keep(Line(servers[parent])))
        servers.append(start(parent=lines[-1].address, secret=servers[0].secret, announce_interval="300ms", shards=2))
    for server in servers[1:]:
        server.wait_log(msg="link up")
    swarm = Swarm()
    voices = [swarm.add(Voice(number, server)) for number, server in enumerate(servers)]
    swarm.run(lambda: all(voice.logged_in for voice in voices), "all are logged in")
    for _ in range(ROUNDS):
        line = dice.choice(lines)
        line.hold()
        for _ in range(dice.randrange(40)):
            dice.choice(voices).say()
            swarm.serve(lambda: False, dice.choice([0, 0, 0.002]))
        line.cut()
        swarm.serve(lambda: False, dice.random() * 0.5)
    said = {str(voice.number): voice.said for voice in voices if voice.said}
    swarm.serve(lambda: all(voice.heard == said for voice in voices), patience() * 2)
    assert [voice.heard for voice in voices] == [said] * len(voices)
    assert not [line for server in servers for line in server.log if line.msg == "messages lost"]


def said_again(dial, server):
    """What another server is told that has heard nothing; and what this one has heard."""
    peer = dial(server, herald={"version": 1, "id": new_id(), "resume": 1})
    peer.expect("HERALD")
    heard = peer.expect("HERALD")["heard"]
    peer.send({"command": "HERALD", "heard": []})
    mark = new_id()
    server.anonymous().publish({"mark": mark})
    said = []
    while not said or said[-1].get("activity", {}).get("mark") != mark:
        said.append(peer.expect(("ACTIVITY_BROADCAST", "HERALD")))
    return [one for one in said if "mark" not in one.get("activity", {})], {one[0]: one[1:] for one in heard}


def test_what_was_heard_survives_kill_9(start, dial):
    dice = new_dice()
    server = start(**PATIENT)
    said = []
    for _ in range(4):  # so many runs of a server are told apart
        client, begin = server.anonymous(), len(said) + 1
        client.send(*[{"command": "ACTIVITY_MESSAGE", "username": "anonymous", "activity": {"n": n}}
                      for n in range(begin, begin + 300)])
        heard = begin + dice.randrange(250)
        for n in range(begin, heard + 1):
            client.hear(n=n)
        server.kill()
        server = start.restart(server, **PATIENT)
        before, (said, _) = said, said_again(dial, server)
        assert [one["activity"]["n"] for one in said] == list(range(1, len(said) + 1)) and len(said) >= heard
        assert said[:len(before)] == before  # with their names and times


def test_what_a_server_has_heard_is_known_after_a_restart(start, dial):
    server = start(**PATIENT)
    peer = dial(server, herald={"version": 1, "id": "far", "resume": 1})
    own = peer.expect("HERALD")["id"]
    peer.expect("HERALD")  # what it has heard: nothing
    peer.send({"command": "HERALD", "heard": []})
    for sequence in (1, 2):
        peer.send({"command": "ACTIVITY_BROADCAST", "origin": "far", "sequence": sequence, "activity": {"n": sequence}})
    peer.send({"command": "HERALD", "lost": [["far", 4]]},
              {"command": "ACTIVITY_BROADCAST", "origin": "far", "sequence": 5, "activity": {"n": 5}})
    peer.sync()
    client = server.anonymous()
    client.publish({"n": 6})
    client.hear(n=6)
    server.stop()
    server = start.restart(server, **PATIENT)
    said, heard = said_again(dial, server)
    assert said[2]["lost"] == [["far", 4]]
    said = [(one["origin"], one["sequence"]) for one in said if "lost" not in one]
    assert said == [("far", 1), ("far", 2), ("far", 5), (own, 1)]
    assert heard == {"far": [5], own: [1]}


def test_activities_go_on_while_the_disk_is_full(start, tmp_path):
    disk = Tmpfs(tmp_path / "disk", size="4m")
    server = start(data=disk.directory / "data", under=disk.under)
    client = server.anonymous()
    disk.fill(server)
    for n in range(100):
        client.publish({"n": n, "t": "x" * 100000})
        client.hear(n=n)
    server.wait_log(msg="message history will not survive a restart")

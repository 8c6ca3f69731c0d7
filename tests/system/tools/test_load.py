"""The load program (bench/stream/load.c): what it reports is true. Its figures are never judged here, only its counts.

A server that loses, doubles or reorders on purpose (Faulty) is the proof that a run without faults means something."""

import contextlib
import json
import socket

import pytest
from herald_harness import Deadline, Peer, eventually, new_name, new_secret, stamped, without_stamp
from herald_harness.bench_load import LOAD, Faulty, all_well, load, run_faulty

pytestmark = [pytest.mark.open, pytest.mark.long,
              pytest.mark.skipif(not LOAD.exists(), reason=f"no {LOAD.name} beside heraldd: build bench/load")]


def pids(*servers):
    return ",".join(str(server.process.pid) for server in servers)


def tree(start, **options):
    """A server and two children, each of which knows the two others."""
    options.setdefault("log_level", "info")
    servers = [start(**options)]
    servers += [start(parent=servers[0], **options) for _ in range(2)]
    for server in servers:
        observer = Peer.dial(server)
        wanted, deadline = {other.port for other in servers}, Deadline()
        while wanted:
            assert not deadline.passed(), f"{server.address} does not know {wanted}"
            wanted.discard(observer.expect_announce(deadline.left())["port"])
        observer.close()
        server.wait_log(msg="link down")
    return servers


# --- against heraldd ----------------------------------------------------------------------------------------

def test_at_a_rate_everyone_in_a_tree_hears_everything_once_and_in_order(start):
    servers = tree(start)
    report = load(servers, begin=1, clients=30, publishers=6, rate=100, seconds=2, warmup=0.5, pid=pids(*servers))
    all_well(report, 30)
    assert report["published"] == 250
    assert report["latency"]["count"] == 200 * 30
    assert 0 < report["latency"]["p50"] <= report["latency"]["p99"] <= report["latency"]["max"]
    places = [server["clients"] for server in report["servers"]]
    assert len(places) == 3 and sum(places) == 30 and min(places) > 0
    assert report["server_cpu_seconds"] > 0


@pytest.mark.parametrize("publishers", [1, 4])
def test_saturated_the_window_is_kept_full_and_nothing_is_missing(start, publishers):
    server = start(log_level="info")
    report = load([server], clients=20, publishers=publishers, window=64, seconds=1, warmup=0.2, size=400)
    all_well(report, 20)
    assert report["published"] > 64
    assert report["deliveries_per_second"] > 0


def test_a_note_has_exactly_the_size_that_was_asked_for_and_its_publisher_s_name(start, tmp_path):
    server = start()
    name, secret = server.register()
    listener = server.anonymous()
    logins = tmp_path / "logins"
    logins.write_text(f"{name} {secret}\n")
    load([server], clients=2, rate=20, seconds=0.5, warmup=0, size=777, login=logins)
    activity = listener.hear_exact()
    assert stamped(activity) == name
    assert len(json.dumps(dict(without_stamp(activity)), separators=(",", ":"))) == 777
    assert activity.one("type") == "Note"


def test_a_delivery_has_exactly_the_bytes_on_the_wire_that_were_asked_for(start):
    report = load([start()], clients=2, rate=20, seconds=0.5, warmup=0, wire=500)
    all_well(report, 2)
    assert report["wire"] == 500 > report["size"]


def test_clients_that_are_stuck_are_cut_off_and_all_others_hear_everything(start):
    server = start(log_level="info", max_message="64KiB", reel_segments=4, reel_segment_size="128KiB")
    report = load([server], clients=12, stuck=2, window=64, size=4000, seconds=1, warmup=0)
    all_well(report, 10)
    server.stop()
    server.wait_log(r"lapped=2\b", msg="stopped")


def test_a_storm_at_one_server_is_spread_over_all_and_counted(start):
    servers = tree(start)
    report = load(servers, "--storm", clients=300, pid=pids(*servers))
    places = [server["clients"] for server in report["servers"]]
    assert sum(places) == report["logged_in"] == sum(report["bounces"]) == 300
    assert min(places) > 0 and len(places) == 3
    assert report["latency"]["count"] == 300 and report["bounces_max"] >= 1


# --- against a server with faults ---------------------------------------------------------------------------


@pytest.fixture
def faulty():
    made = []

    def make(fault):
        made.append(Faulty(fault))
        return made[-1]
    yield make
    for server in made:
        server.close()


@pytest.mark.parametrize("how", [None, "sends in pieces"])
def test_lines_are_understood_however_a_server_writes_them(faulty, how):
    all_well(run_faulty(faulty(how), 0), 3)


@pytest.mark.parametrize("fault, counts", [
    ("loses", {"lost": 1}),
    ("doubles", {"doubled": 1}),
    ("swaps", {"out_of_order": 1}),
    ("forges", {"garbled": 1, "lost": 1}),
])
def test_every_fault_is_found_and_counted(faulty, fault, counts):
    report, said = run_faulty(faulty(fault), 1)
    found = report["deliveries"]
    wrong = {"lost": 0, "doubled": 0, "out_of_order": 0, "garbled": 0} | counts
    assert {name: found[name] for name in wrong} == wrong
    assert found["expected"] == report["published"] * 3 == found["seen"] + found["lost"]
    assert "some deliveries failed verification" in said


class Rooms(Faulty):
    """Whoever logs in as rNNNN is in that room. Its lines differ in length, as they do with cursors. When it leaks, a Note
    of the first publisher is heard in the other room, too."""

    def __init__(self, fault):
        self.rooms = {}  # by socket
        super().__init__(fault)

    def answer(self, client, message):
        asked = json.loads(message)
        if asked["command"] == "LOGIN":
            assert message.endswith(b"}\t\t\t\t")
            self.rooms[client] = asked["username"]
            self.log_in(client)
            self.send(client, b"\t\n")  # a heartbeat
            return
        _, _, publisher, sequence, _ = asked["activity"]["id"].split(":")
        line = json.dumps({"command": "ROOM_BROADCAST", "to": asked["to"], "cursor": "c" * (1 + int(sequence) % 3), "at": 1,
                           "name": ["a.rooms", 1], "activity": asked["activity"]}).encode() + b"\n"
        members = [one for one, room in self.rooms.items() if room == asked["to"]]
        for one in members:
            victim = one is members[0] and int(publisher) == 0
            self.send(one, self.spoil(one, asked["activity"], int(sequence), line) if victim else line)
        if self.fault == "leaks" and (int(publisher), int(sequence)) == (0, 5):
            self.send(next(one for one in self.rooms if one not in members), line)


@pytest.mark.parametrize("fault, counts", [
    (None, {}),
    ("loses", {"lost": 1}),
    ("doubles", {"doubled": 1}),
    ("swaps", {"out_of_order": 1}),
    ("leaks", {"wrong_room": 1}),
])
def test_every_fault_in_rooms_is_found_and_counted(fault, counts, tmp_path):
    logins = tmp_path / "logins"
    logins.write_text("r0000 secret\nr0001 secret\n")
    with contextlib.closing(Rooms(fault)) as server:
        told = load([server], dialect="rooms", login=logins, clients=6, rooms=2, publishers=4, rate=200, seconds=0.4,
                    warmup=0, deadline=2 if fault == "loses" else Deadline().seconds, status=1 if fault else 0)
    found = (told[0] if fault else told)["deliveries"]
    assert found == {"expected": 80 * 3, "seen": 80 * 3 - counts.get("lost", 0), "lost": 0, "doubled": 0,
                     "out_of_order": 0, "garbled": 0, "wrong_room": 0} | counts


def test_latency_counts_from_when_a_note_was_due_and_the_tail_is_not_left_out(faulty):
    report = run_faulty(faulty("stalls"), 0)  # one of three readers; a Note of that publisher every 20 ms
    assert report["deliveries"]["seen"] == report["latency"]["count"] == 120
    assert report["latency"]["max"] >= 200
    assert report["latency"]["p99"] >= 180


def test_a_client_that_is_cut_off_fails_the_run(faulty):
    report, said = run_faulty(faulty("hangs up"), 1)
    assert "the server closed the connection" in report["failure"]
    assert report["failure"] in said
    assert report["deliveries"]["lost"] > 0


def test_a_client_is_not_redirected_for_ever(faulty):
    server = faulty("redirects for ever")
    report, said = load([server], clients=1, deadline=1, status=1)
    assert not report
    assert "redirected more than 5 times" in said
    assert server.logins == 6


# --- words --------------------------------------------------------------------------------------------------

@pytest.mark.parametrize("words, status, what", [
    (["--clients", "0"], 2, "--clients must be a number from 1"),
    (["--clients", "5", "--publishers", "6"], 2, "--publishers must be at most"),
    (["--rate", "much"], 2, "--rate must be a number"),
    (["--nonsense"], 2, "--help"),
    (["--size", "10"], 1, "--size must be"),
    (["--wire", "100"], 1, "--wire"),
    (["--stuck", "100"], 2, "--stuck must be less"),
    (["--rooms", "2"], 2, "--dialect must be rooms or nats"),
    (["--dialect", "rooms"], 2, "--rooms must be given"),
    (["--dialect", "rooms", "--rooms", "3"], 2, "--rooms must be a divisor"),
    (["--dialect", "rooms", "--rooms", "2", "--stuck", "2"], 2, "--stuck must be 0"),
    (["--dialect", "rooms", "--rooms", "2"], 1, "you are not a member of a room with that name"),
    (["--dialect", "latin"], 2, "--dialect must be seed004"),
])
def test_wrong_options_are_told(start, words, status, what):
    _, said = load([start(log_level="info")], *words, status=status)
    assert what in said


def test_only_this_machine_is_loaded():
    _, said = load(["192.0.2.1:3780"], status=1)
    assert "loopback" in said


def test_nobody_there_is_a_failure_and_not_a_wait():
    with socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))
        _, said = load(["127.0.0.1:%d" % closed.getsockname()[1]], status=1)
    assert "Connection refused" in said


def test_a_wrong_secret_is_a_failure_that_says_so(start, tmp_path):
    server = start()
    logins = tmp_path / "logins"
    logins.write_text(f"{new_name()} {new_secret()}\n")
    _, said = load([server], clients=1, login=logins, status=1)
    assert "LOGIN_FAILED" in said


def test_servers_that_are_not_linked_are_noticed(start):
    servers = [start(log_level="info"), start(log_level="info")]
    _, said = load(servers, clients=4, deadline=1, status=1)
    assert "only 2 of 4 clients receive from client 0" in said
    eventually(lambda: all(server.running() for server in servers), "servers that go on")

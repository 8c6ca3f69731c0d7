"""Storms and attacks at their full size; the long forms of tests/system/server/test_attacks.py."""

import itertools
import json
import os
import shutil
import socket
import subprocess
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest
from herald_harness import Parent, Peer, binary, eventually, needs, new_name, new_secret, reserve_port
from herald_harness.crowd import Bystander, Crowd, Dribbler, Stranger, login_line, word_line
from herald_harness.grove import Grove, census, identity

LOAD = Path(os.environ.get("HERALD_LOAD", binary().parent / "bench" / "load"))
MIB = 1 << 20
FIVE = [0, 0, 1, 1]
# What protects a server in public is not what is measured; the memory of the reel is.
WIDE = {"log_level": "info", "connections_per_address": 0, "max_connections": 0, "hash_queue": 4096,
        "publish_limit": "128MiB"}


@pytest.fixture
def crowd():
    with Crowd() as members:
        yield members


class Beside:
    """Somebody who was there before, in a thread: one round trip after the other, and the longest of them."""

    def __init__(self, server):
        self.stop = False
        self.crowd = Crowd()
        self.crowd.patience = 0.02
        self.by = self.crowd.add(Bystander(server.port, f"by{server.port}-", pause=0.02))
        self.crowd.run(lambda: self.by.trips > 3, "it is there")
        self.by.worst = 0.0
        self.thread = threading.Thread(target=self._run)
        self.thread.start()

    def _run(self):
        self.failure = None
        try:
            self.crowd.serve(lambda: self.stop, 600)
        except AssertionError as failure:
            self.failure = failure

    def end(self):
        """The longest round trip, in seconds."""
        self.stop = True
        self.thread.join()
        self.crowd.__exit__()
        assert self.failure is None, self.failure
        return self.by.worst


def load(servers, *words, status=0, **options):
    """Runs bench/load; its report."""
    words = [*words, *(word for name, value in options.items() for word in (f"--{name}", str(value)))]
    done = subprocess.run([LOAD, "--servers", ",".join(server.address for server in servers), "--json", "--pid",
                           ",".join(str(server.process.pid) for server in servers), *words],
                          stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=600, check=False)
    assert done.returncode == status, done.stderr
    return json.loads(done.stdout)


BLOCK = 2000  # lines


def pour(sock, blocks):
    """Sends until the end, or until the other side closes."""
    sock.setblocking(True)
    try:
        for block in blocks:
            sock.sendall(block)
    except OSError:
        pass


class Swallowed:
    """Reads, in a thread, what `sock` is sent, and counts the lines."""

    def __init__(self, sock):
        self.sock, self.lines, self.over = sock, 0, False
        sock.setblocking(True)
        self.news = threading.Condition()
        threading.Thread(target=self._run, daemon=True).start()

    def _run(self):
        data = b"more"
        while data:
            try:
                data = self.sock.recv(1 << 20)
            except OSError:
                data = b""
            with self.news:
                self.lines += data.count(b"\n")
                self.over = not data
                self.news.notify_all()

    def wait(self, lines):
        with self.news:
            assert self.news.wait_for(lambda: self.lines >= lines or self.over, 60), f"{self.lines} of {lines} lines came"
            assert not self.over, f"closed after {self.lines} lines, and not {lines}"


def blocks_of(lines):
    lines = iter(lines)
    while block := b"".join(itertools.islice(lines, BLOCK)):
        yield block


def five(start, **options):
    grove = Grove(start, FIVE, interval=1.0, ears=0, **{**WIDE, "shards": None, "reel_segments": None, "hash_threads": None,
                                                         "reel_segment_size": None, "max_message": None, **options})
    return grove.servers


# --- storms -----------------------------------------------------------------------------------------------------


def test_ten_thousand_connections_at_once(start, row):
    servers = five(start)
    beside = [Beside(server) for server in (servers[0], servers[4])]
    report = load(servers, "--storm", clients=10000, deadline=60)
    worst = [one.end() for one in beside]
    places = [server["clients"] for server in report["servers"]]
    assert report["logged_in"] == 10000 and sum(places) == 10000
    assert sum(report["bounces"][2:]) <= 200, report["bounces"]  # two of a hundred: whom no hint was in time for
    assert max(places) - min(places) <= 100, places
    assert max(worst) < 5, worst
    row("a storm of connections", "10,000 at one of five servers",
        f"all in after {report['seconds']:.2f} s (p50 {report['latency']['p50'] / 1000:.2f}, "
        f"max {report['latency']['max'] / 1000:.2f}), {min(places)} to {max(places)} a server, bounced {report['bounces']}; "
        "worst: round trip beside", servers, max(worst))


def test_two_thousand_logins_with_secrets(start, row, tmp_path):
    """The accounts lie on all five servers; every login is hashed, at each server that it comes to."""
    lone = start(log_level="info", hash_threads=2)
    with ThreadPoolExecutor(8) as pool:
        accounts = list(pool.map(lambda _: lone.register(), range(2000)))
    lone.stop()
    logins = tmp_path / "logins"
    logins.write_text("".join(f"{name} {secret}\n" for name, secret in accounts))
    for number in range(2, 7):  # the directories that the next five servers will have
        shutil.copytree(lone.directory, tmp_path / f"data{number}")
    servers = five(start)
    beside = [Beside(server) for server in (servers[0], servers[4])]
    report = load(servers, "--storm", clients=2000, deadline=300, login=logins)
    worst = [one.end() for one in beside]
    assert report["logged_in"] == 2000
    assert max(worst) < 5, worst
    row("a storm of logins", "2,000 with secrets at one of five servers",
        f"all in after {report['seconds']:.1f} s, bounced {report['bounces']}, server CPU "
        f"{report['server_cpu_seconds']:.0f} s; worst: round trip beside", servers, max(worst))


def test_a_storm_of_redirects_ends(start, row, crowd, dial):
    """One that lies about its load, at an address where nobody is."""
    server = start(**WIDE)
    beside, speaker = Beside(server), server.anonymous()
    dial(server).keep_announcing(load=0, port=reserve_port())
    server.wait_log(msg="server discovered")
    began = time.monotonic()
    for _ in range(2000):
        crowd.invite(server.port)
    crowd.seat(lambda word: speaker.publish({"word": word}), 60)
    took = time.monotonic() - began
    assert crowd.redirects <= 2 * 2000
    row("a storm of redirects", "2,000 clients, a server that lies about its load",
        f"all in after {took:.1f} s, {crowd.redirects} redirects; worst: round trip beside", [server], beside.end())


def quiet_ones(server):
    report = load([server], clients=1000, publishers=10, rate=20, seconds=10, warmup=2, deadline=60)
    counts = report["deliveries"]
    assert counts["lost"] == counts["doubled"] == counts["out_of_order"] == 0, counts
    return report["latency"]


def test_a_flood_beside_a_thousand_quiet_ones(start, row):
    """One client says as much as it can: the latency of the quiet ones holds, relative to what it was without."""
    server = start(**WIDE)
    calm = quiet_ones(server)
    flooder = server.client().login()
    line = word_line("flood", 100).replace(b'"word"', b'"flood"')
    Swallowed(flooder.sock)
    flood = threading.Thread(target=pour, args=(flooder.sock, itertools.repeat(line * 1000)), daemon=True)
    flood.start()
    wild = quiet_ones(server)
    assert flood.is_alive()
    flooder.sock.shutdown(socket.SHUT_RDWR)
    flood.join()
    row("a flood beside 1,000 quiet clients", "as many short lines as one client can send",
        f"nothing lost, nobody closed; latency p50 {calm['p50']:.0f} to {wild['p50']:.0f} ms, p99 {calm['p99']:.0f} to "
        f"{wild['p99']:.0f} ms; worst: with the flood", [server], wild["max"] / 1000)
    assert wild["p50"] <= 10 * calm["p50"] + 20 and wild["p99"] <= 10 * calm["p99"] + 100, (calm, wild)


# --- connections that waste ours --------------------------------------------------------------------------------


def test_slow_loris(start, row, crowd):
    server = start(**{**WIDE, "first_message_timeout": "3s", "max_connections": 5010})
    beside = Beside(server)
    slow = [crowd.add(Dribbler(crowd, server.port, b'{"command":"LOGIN"' + b" " * 100_000)) for _ in range(5000)]
    crowd.run(lambda: all(one.opened for one in slow), "all are connected", 30)
    began = time.monotonic()
    while crowd.closed < 5000:
        for one in slow:
            one.dribble()
        crowd.serve(lambda: False, 0.05)
        assert time.monotonic() - began < 60, f"{crowd.closed} closed"
    row("slow loris", "5,000 connections, a byte now and then",
        f"closed {time.monotonic() - began:.1f} s after the last came; worst: round trip beside", [server], beside.end())


def test_endless_lines(start, row, crowd):
    server = start(**WIDE)
    beside = Beside(server)
    before = server.rss()
    for _ in range(200):
        crowd.add(Stranger(crowd, server.port, b"x" * (8 * MIB)))
    crowd.run(lambda: crowd.closed == 200, lambda: f"{crowd.closed} closed", 120)
    assert server.peak_rss() - before < 600 * MIB  # max_message each, and some more
    row("endless lines", "200 connections pour 8 MiB each without a newline", "all refused; worst: round trip beside",
        [server], beside.end())


def vanish(sock):
    """Closes as a machine does that loses power: without a word."""
    sock.setsockopt(socket.IPPROTO_TCP, getattr(socket, "TCP_REPAIR", 19), 1)
    sock.close()


def test_machines_that_vanish_are_noticed(start, row):
    """100 clients that only listen, and a peer: gone without a word. Nothing is ever sent to them: the kernel asks."""
    needs.capability("CAP_NET_ADMIN")
    server = start(**WIDE)
    before = server.descriptors()
    sockets = [server.client().login().sock for _ in range(100)] + [Peer.dial(server).sock]
    server.wait_log(msg="link up")
    for sock in sockets:
        vanish(sock)
    began = time.monotonic()
    eventually(lambda: server.descriptors() <= before, "they are let go", 240)
    row("half-open connections", "100 clients and a server vanish without a word", "let go; worst: until then", [server],
        time.monotonic() - began)


# --- servers that mean harm -------------------------------------------------------------------------------------


def test_half_a_million_lock_messages(start, row, dial):
    server = start(**WIDE, lock_window="1h")
    listener = server.anonymous()
    beside, hostile = Beside(server), dial(server)
    answers = Swallowed(hostile.sock)
    lines = (b'{"command":"LOCK_REQUEST","username":"flood-%d","secret":"s"}\n' % n for n in range(500_000))
    began = time.monotonic()
    over = b'{"command":"ACTIVITY_BROADCAST","activity":{"word":"over"}}\n'
    for number, block in enumerate(blocks_of(itertools.chain(lines, [over]))):
        answers.wait((number - 10) * BLOCK)  # who leaves 8 MiB of answers unread is cut off, and floods no more
        hostile.sock.sendall(block)
    while listener.hear(120).get("word") != "over":
        pass
    honest = dial(server)
    name, secret = new_name(), new_secret()
    honest.request(name, secret)
    answers = ("LOCK_REQUEST", "LOCK_ALLOWED", "LOCK_DENIED", "ACTIVITY_BROADCAST")
    while (answer := honest.expect(answers, 60)).get("username") != name:
        pass
    assert answer["command"] == "LOCK_ALLOWED", answer
    took = time.monotonic() - began
    hostile.abort()
    honest.close()
    server.wait_log(msg="link down", count=2)
    server.register()
    assert server.peak_rss() < 256 * MIB
    row("a flood of locks", "500,000 LOCK_REQUESTs by one peer",
        f"taken in {took:.1f} s, others still register; worst: round trip beside", [server], beside.end())


def test_a_hundred_thousand_ids(start, row, dial):
    server = start(**WIDE, announce_interval="60s")
    beside, hostile = Beside(server), dial(server)
    Swallowed(hostile.sock)
    lines = (b'{"command":"SERVER_ANNOUNCE","id":"liar-%d","load":1000,"hostname":"127.0.0.1","port":9}\n' % n
             for n in range(100_000))
    began = time.monotonic()
    pour(hostile.sock, blocks_of(lines))
    honest = dial(server)
    honest.announce(load=0, port=4567)
    eventually(lambda: honest.id in census(server), "the honest server is known", 60)
    took = time.monotonic() - began
    assert len(census(server)) < 2100
    hostile.abort()
    eventually(lambda: census(server).keys() == {identity(server), honest.id}, "the liar's are forgotten")
    assert server.peak_rss() < 256 * MIB
    row("a flood of ids", "100,000 servers announced by one peer",
        f"taken in {took:.1f} s, 2,048 kept, an honest one still heard; worst: round trip beside", [server], beside.end())


def test_mute_from_the_start(start, row):
    """A parent that accepts and never says a word: registrations take their time, no more; and where there is another
    it is left for that, when it is certain that it is not a plain server that takes its time."""
    hung, other = start.keep(Parent()), start(log_level="info")
    server = start(**WIDE, connect=[hung.address, other.address], secret=other.secret, register_timeout="2s")
    server.wait_log(msg="link up")
    began = time.monotonic()
    clients = [server.client() for _ in range(500)]
    for client in clients:
        client.send_register(new_name(), new_secret())
    for client in clients:
        client.expect_refusal("REGISTER_FAILED", 30)
    took = time.monotonic() - began
    assert took < 10
    server.wait_log("never sent a message", msg="link down", seconds=20)
    other.wait_log(msg="link up")
    assert time.monotonic() - began < 20
    server.register()
    row("a peer that answers nothing", "500 registrations beside it",
        f"all ended, it was left after {time.monotonic() - began:.0f} s; worst: the last", [server], took)


class Guesser(Stranger):
    """Guesses, and when it is closed another goes on."""

    def __init__(self, crowd, port, login):
        super().__init__(crowd, port, login_line(login, new_secret()))
        self.port, self.login = port, login

    def on_close(self):
        super().on_close()
        self.crowd.wrong += b"wrong password" in self.told
        if self.crowd.guessing:
            self.crowd.go_later(self, 0.02)

    def go(self):
        self.crowd.add(Guesser(self.crowd, self.port, self.login))


def test_guesses_at_a_secret(start, row, crowd):
    """100 at a time guess at one name, and again when they are told no: past --login-failures a guess waits, and only so
    many wait. Nobody else does."""
    server = start(**{**WIDE, "login_failures": 5, "login_delay": "2s", "hash_queue": 16})
    name, secret = server.register()
    beside = Beside(server)
    crowd.wrong, crowd.guessing = 0, True
    for _ in range(100):
        crowd.add(Guesser(crowd, server.port, name))
    crowd.run(lambda: crowd.wrong >= 5, "the first are refused", 30)
    crowd.serve(lambda: False, 10)
    crowd.guessing, most = False, 5 + 2 * 16 + 8  # what was in the queue before the fifth had failed, and who waited then
    assert crowd.wrong <= most, f"{crowd.wrong} guesses were looked at"

    def owner_gets_in():
        client = server.client("127.0.0.2")
        client.send_login(name, secret)
        return client.expect(("LOGIN_SUCCESS", "LOGIN_FAILED"))["command"] == "LOGIN_SUCCESS"
    eventually(owner_gets_in, "the owner logs in from elsewhere")
    row("guesses at a secret", "100 at a time from one address, for 10 s",
        f"{crowd.closed} answered, {crowd.wrong} of them looked at, the owner logs in from elsewhere; worst: round trip beside",
        [server], beside.end())

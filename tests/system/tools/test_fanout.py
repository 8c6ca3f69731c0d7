"""The load program and the peers that scripts/bench fanout compares Herald with (bench/): in every dialect each
delivery is counted, each fault is found, and the page says what was measured. Never judged here: how fast anything is."""

import contextlib
import json
import socket
import sqlite3
import struct
from pathlib import Path

import pytest
from herald_harness import Deadline, Http, admin, built, make_certificate
from herald_harness.bench_load import LOAD, Faulty, all_well, load, run_faulty
from shared import campaign, herald_api, limits, peers, servers
from stream import cases, fanout, plot, tables

pytestmark = [pytest.mark.long,
              pytest.mark.skipif(not LOAD.exists(), reason=f"no {LOAD.name} beside heraldd: build bench/load")]


# --- real servers -------------------------------------------------------------------------------------------

@contextlib.contextmanager
def limit(mebibytes=64):
    with limits.limit([LOAD.parent / "limit", str(mebibytes)]) as (running,):
        yield running.address


@contextlib.contextmanager
def peer(name, folder, count=1):
    try:
        package = peers.fetch(peers.KINDS[name].package)
    except peers.Unavailable as error:
        print(error)
        pytest.skip(f"{name} cannot be fetched")
    with peers.peers(peers.KINDS[name], count, folder, package=package) as running:
        yield running


def saturate_and_pace(addresses, dialect):
    """Publishes at full speed with three sizes, and then at a fixed rate."""
    for size in (100, 300, 4096):
        report = load(addresses, dialect=dialect, clients=20, publishers=4, window=64, size=size, seconds=0.2,
                      warmup=0.1)
        all_well(report, 20)
        assert report["size"] == size < report["wire"]
    report = load(addresses, dialect=dialect, clients=20, publishers=4, rate=200, seconds=0.4, warmup=0.1, wire=600)
    all_well(report, 20)
    assert (report["published"], report["wire"]) == (100, 600)


@pytest.mark.parametrize("name", peers.KINDS)
def test_every_delivery_of_a_peer_is_counted(name, tmp_path):
    with peer(name, tmp_path) as running:
        saturate_and_pace([running[0].address], peers.KINDS[name].dialect)


def test_every_delivery_of_a_cluster_of_nats_is_counted(tmp_path):
    with peer("nats", tmp_path, 3) as running:
        report = load([one.address for one in running], dialect="nats", clients=21, publishers=6, window=32,
                      seconds=0.4, warmup=0.1)
        all_well(report, 21)
        assert [server["clients"] for server in report["servers"]] == [7, 7, 7]


def in_rooms(address, **options):
    """Five rooms of four, in two of which two speak."""
    report = load([address], clients=20, rooms=5, publishers=7, window=56, seconds=0.3, warmup=0.1, **options)
    all_well(report, 4)
    assert report["published"] >= 56


def test_every_delivery_in_herald_s_rooms_is_counted_and_their_cheap_hashes_stay(start, tmp_path):
    server = start(http="127.0.0.1:0")
    logins = servers.seat(built("herald"), server, f"127.0.0.1:{server.http_port}", 20, 5, tmp_path)
    in_rooms(server, dialect="rooms", login=logins)
    with Http(server) as http:
        accounts = http.get("/v1/identities?secrets=true", token=admin(server)).json["identities"]
    assert [account["password_hash"] for account in accounts] == [servers.CHEAP_HASH] * 20


def test_every_delivery_in_subjects_of_nats_is_counted(tmp_path):
    with peer("nats", tmp_path) as running:
        in_rooms(running[0].address, dialect="nats")


def test_every_stored_message_is_acknowledged_delivered_and_has_its_own_key(start, tmp_path):
    server = start(http="127.0.0.1:0")
    logins = servers.seat(built("herald"), server, f"127.0.0.1:{server.http_port}", 20, 5, tmp_path)
    report = load([server], dialect="stored", login=logins, clients=20, rooms=5, publishers=7, window=7, seconds=0.3, warmup=0)
    all_well(report, 4)
    with contextlib.closing(sqlite3.connect(Path(server.directory) / "state.db")) as database:
        rows, keys = database.execute("SELECT count(*), count(DISTINCT key) FROM messages").fetchone()
    assert rows == keys > report["published"] >= 7  # The generator's probes are stored too.


def browser_load(address, dialect, *words):
    """Publishes at full speed, checks the counts, and returns the bytes per delivery."""
    report = load([address], *words, dialect=dialect, clients=12, publishers=4, window=4 if dialect == "post" else 1024,
                  seconds=0.2, warmup=0)
    all_well(report, 8 if dialect == "post" else 12)
    return report["bytes_per_delivery"]


@pytest.mark.open
@pytest.mark.parametrize("tls", [(), ("--tls",)])
def test_every_delivery_over_http_is_counted(start, tls):
    server = start(http="127.0.0.1:0", tls="auto")
    server.http = f"127.0.0.1:{server.http_port}"
    browser_load(server.address, "seed004", *tls)
    browser_load(server.http, "seed004-web", *tls)
    browser_load(server.http, "sse", *tls)
    for header in herald_api.publisher_headers(server, "bench").values():
        browser_load(server.http, "post", "--header", header, *tls)


@pytest.mark.open
def test_a_refused_post_is_a_failure(start):
    address = f"127.0.0.1:{start(http='127.0.0.1:0').http_port}"
    _, said = load([address], dialect="post", header="Authorization: Bearer wrong", clients=2, seconds=0.1, warmup=0, status=1)
    assert "HTTP/1.1 401" in said


def test_tls_to_a_server_without_it_is_a_failure(start):
    _, said = load([start()], "--tls", clients=1, deadline=2, status=1)
    assert "only 0 of 1 clients are logged in" in said


@pytest.mark.open
def test_every_delivery_of_bun_is_counted_and_has_herald_s_size(start, tmp_path):
    try:
        package = peers.fetch(cases.BUN)
    except peers.Unavailable as error:
        print(error)
        pytest.skip("Bun cannot be fetched")
    ours = browser_load(f"127.0.0.1:{start(http='127.0.0.1:0').http_port}", "seed004-web")
    with peers.peers(fanout.bun(*make_certificate(tmp_path)), 1, tmp_path, package=package) as (bun,):
        assert browser_load(bun.address, "seed004-web", "--tls") == pytest.approx(ours, rel=0.03)
        browser_load(bun.address, "post", "--tls", "--header", "Authorization: unchecked")


@pytest.mark.open
def test_every_delivery_of_the_bare_limit_is_counted_and_has_herald_s_size(start):
    with limit() as address:
        saturate_and_pace([address], "bare")
        bare = load([address], dialect="bare", clients=2, rate=20, seconds=0.2, warmup=0)
    assert bare["wire"] == load([start()], clients=2, rate=20, seconds=0.2, warmup=0)["wire"]


def test_the_bare_limit_closes_who_is_a_whole_ring_behind_and_nobody_else():
    with limit(1) as address, socket.socket() as stuck:
        stuck.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
        stuck.settimeout(Deadline().seconds)
        stuck.connect(("127.0.0.1", int(address.split(":")[1])))
        stuck.sendall(b"whatever\n")
        assert stuck.recv(13) == b'{"command":"L'  # it is in, and reads no more while others talk
        all_well(load([address], dialect="bare", clients=5, window=16, size=16000, seconds=1, warmup=0), 5)
        with contextlib.suppress(ConnectionResetError):
            while stuck.recv(1 << 20):
                pass


# --- servers with faults ------------------------------------------------------------------------------------

class Nats(Faulty):
    """Asks whether the client is there before it says that it is in."""

    answered = 0

    def greet(self, client):
        self.send(client, b'INFO {"server_id":"fake","max_payload":1048576}\r\n')

    def split(self, data):
        messages = []
        while b"\r\n" in data:
            line, rest = data.split(b"\r\n", 1)
            if line.startswith(b"PUB "):
                size = int(line.split()[-1])
                if len(rest) < size + 2:
                    break
                line, rest = b"PUB " + rest[:size], rest[size + 2:]
            messages.append(line)
            data = rest
        return messages, data

    def answer(self, client, message):
        if message == b"PING":
            self.send(client, b"-ERR 'Authorization Violation'\r\n" if self.fault == "refuses" else b"PING\r\nPONG\r\n")
        elif message == b"PONG":
            self.answered += 1
        elif message.startswith(b"PUB "):
            self.broadcast(json.loads(message[4:]))

    @staticmethod
    def line(activity):
        payload = json.dumps(activity).encode()
        return b"MSG act 1 %d\r\n%s\r\n" % (len(payload), payload)


class Redis(Faulty):
    def split(self, data):
        messages = []
        with contextlib.suppress(ValueError, IndexError):
            while data:
                count, rest = data[1:].split(b"\r\n", 1)
                words = []
                for _ in range(int(count)):
                    size, rest = rest[1:].split(b"\r\n", 1)
                    words.append(rest[:int(size)])
                    rest = rest[int(size) + 2:] if len(rest) >= int(size) + 2 else None
                    if rest is None:
                        return messages, data
                messages.append(words)
                data = rest
        return messages, data

    def answer(self, client, message):
        if message[0] == b"HELLO":
            self.send(client, b"%2\r\n$6\r\nserver\r\n$4\r\nfake\r\n$7\r\nmodules\r\n*1\r\n*0\r\n")
        elif message[0] == b"SUBSCRIBE" and self.fault == "refuses":
            self.send(client, b"-NOAUTH Authorization Violation\r\n")
        elif message[0] == b"SUBSCRIBE":
            self.send(client, b">3\r\n$9\r\nsubscribe\r\n$3\r\nact\r\n:1\r\n")
        elif message[0] == b"PUBLISH":
            self.broadcast(json.loads(message[2]))
            self.send(client, b":3\r\n")

    @staticmethod
    def line(activity):
        payload = json.dumps(activity).encode()
        return b">3\r\n$7\r\nmessage\r\n$3\r\nact\r\n$%d\r\n%s\r\n" % (len(payload), payload)


class Web(Faulty):
    """Serves WebSockets, SSE and POST. The fault affects one subscriber, which uses SSE if any does."""

    def __init__(self, fault):
        self.subscribers = {}  # The values are true for SSE.
        super().__init__(fault)

    def split(self, data):
        messages = []
        while data:
            if data[0] == 0x81:  # The load generator's frames have a two-byte length and a mask of zeros.
                begin, end = 8, 8 + int.from_bytes(data[2:4])
            else:
                head, found, _ = data.partition(b"\r\n\r\n")
                length = int(head.partition(b"Content-Length: ")[2] or 0) if found else 0
                begin, end = 0, len(head) + 4 + length
            if end > len(data):
                break
            messages.append(data[begin:end])
            data = data[end:]
        return messages, data

    def answer(self, client, message):
        if message.startswith(b"GET /v1/stream"):
            self.subscribers[client] = False
            self.send(client, b"HTTP/1.1 101 Switching Protocols\r\n\r\n" + self.frame({"command": "HERALD", "version": 1}))
        elif message.startswith(b"GET /v1/activities"):
            self.subscribers[client] = True
            self.send(client, b"HTTP/1.1 200 OK\r\n\r\n" + self.chunk("id: a\nretry: 1000\n\n"))
        elif message.startswith(b"POST"):
            self.send(client, b"HTTP/1.1 202 Accepted\r\nContent-Length: 2\r\n\r\n{}")
            self.broadcast(json.loads(message.partition(b"\r\n\r\n")[2]))
        else:
            self.broadcast(json.loads(message)["activity"])

    @staticmethod
    def frame(message):
        line = json.dumps(message, separators=(",", ":")).encode() + b"\n"
        return (struct.pack(">BB", 0x81, len(line)) if len(line) < 126 else struct.pack(">BBH", 0x81, 126, len(line))) + line

    @staticmethod
    def chunk(text):
        return f"{len(text):x}\r\n{text}\r\n".encode()

    def delivery(self, activity, sse):
        if sse:
            return self.chunk(f"id: b\ndata: {json.dumps({'activity': activity})}\n\n")
        return self.frame({"command": "ACTIVITY_BROADCAST", "activity": activity})

    def line(self, activity):
        return self.delivery(activity, any(self.subscribers.values()))

    def broadcast(self, activity):
        _, _, publisher, sequence, _ = activity["id"].split(":")
        *others, victim = sorted(self.subscribers, key=self.subscribers.get)
        for client in others:
            self.send(client, self.delivery(activity, self.subscribers[client]))
        line = self.line(activity)
        self.send(victim, self.spoil(victim, activity, int(sequence), line) if int(publisher) == 0 else line)


@pytest.mark.parametrize("dialect", ["seed004-web", "sse", "post"])
@pytest.mark.parametrize("fault, counts", [
    ("sends in pieces", {}),
    ("loses", {"lost": 1}),
    ("doubles", {"doubled": 1}),
    ("swaps", {"out_of_order": 1}),
    ("forges", {"garbled": 1, "lost": 1}),
])
def test_every_fault_is_found_over_http(dialect, fault, counts):
    with contextlib.closing(Web(fault)) as server:
        result = run_faulty(server, 1 if counts else 0, dialect=dialect, header="Cookie: unchecked")
    deliveries = (result[0] if counts else result)["deliveries"]
    assert {name: deliveries[name] for name in ("lost", "doubled", "out_of_order", "garbled") if deliveries[name]} == counts


FAKES = {"nats": Nats, "redis": Redis}


@pytest.fixture(params=FAKES)
def fake(request):
    made = []

    def make(fault):
        made.append(FAKES[request.param](fault))
        made[-1].dialect = request.param
        return made[-1]
    yield make
    for server in made:
        server.close()


@pytest.mark.parametrize("how", [None, "sends in pieces"])
def test_deliveries_are_understood_however_they_come(fake, how):
    server = fake(how)
    all_well(run_faulty(server, 0, dialect=server.dialect), 3)
    assert getattr(server, "answered", 3) == 3, "a PING was not answered"


@pytest.mark.parametrize("fault, counts", [
    ("loses", {"lost": 1}),
    ("doubles", {"doubled": 1}),
    ("swaps", {"out_of_order": 1}),
    ("forges", {"garbled": 1, "lost": 1}),
])
def test_every_fault_is_found_and_counted_in_every_dialect(fake, fault, counts):
    server = fake(fault)
    report, said = run_faulty(server, 1, dialect=server.dialect)
    wrong = {"lost": 0, "doubled": 0, "out_of_order": 0, "garbled": 0} | counts
    assert {name: report["deliveries"][name] for name in wrong} == wrong
    assert "some deliveries failed verification" in said


def test_who_is_refused_says_so(fake):
    server = fake("refuses")
    _, said = load([server], dialect=server.dialect, clients=1, deadline=2, status=1)
    assert "Authorization Violation" in said


def test_another_protocol_is_a_failure(fake):
    server = fake(None)
    other = {"nats": "redis", "redis": "nats"}[server.dialect]
    server.answer = lambda client, message: server.send(client, b"\x00\xff\xff\xff\xff\r\n")
    server.split = lambda data: ([data], b"")
    _, said = load([server], dialect=other, clients=1, deadline=2, status=1)
    assert "only 0 of 1 clients are logged in" in said


# --- the page -----------------------------------------------------------------------------------------------

def results(values):
    """As measured, of {(case, variant, system): [(CPU seconds per million, disturbed), ...]}."""
    runs = [{"round": number, "case": case, "variant": variant, "system": system,
             "result": {"disturbed": disturbed, "server_cpu_per_million": cpu, "deliveries_per_second": 1e6 / cpu,
                        "own_cpu_share": 0.5, "wire": 378, "server_rss": 1 << 20, "server_rss_per_connection": 600,
                        "latency": {"p50": cpu, "p99": 2 * cpu, "p999": 3 * cpu}}}
            for (case, variant, system), several in values.items()
            for number, (cpu, disturbed) in enumerate(several, 1)]
    return {"facts": {"machine": "a machine"}, "packages": {}, "begun": "today", "rounds": 5, "seconds": 2, "runs": runs}


def test_medians_leave_out_what_was_disturbed_if_enough_remains():
    key = ("tcp-100", "", "herald")
    few = [(1.0, False), (2.0, False), (3.0, False), (50.0, True), (60.0, True)]
    assert tables.Figures(results({key: few})).median(key[0], key[2], tables.CPU) == 2.0
    many = [(1.0, False), (2.0, False), (50.0, True), (60.0, True), (70.0, True)]
    assert tables.Figures(results({key: many})).median(key[0], key[2], tables.CPU) == 50.0


def test_a_target_is_judged_by_the_range_of_the_ratios_within_each_round():
    found = results({("web-100", "", "herald"): [(1.0, False), (2.0, False), (9.0, False)],
                     ("web-100", "", "bun"): [(4.0, False), (1.0, False), (10.0, False)],
                     ("web-100", "", "herald-sse"): [(1.0, False), (2.0, False), (9.0, False)]})
    rows = {row[0]: row[1:] for row in tables.target_rows(tables.Figures(found))}
    assert rows["WebSocket, 100 subscribers, window 256: CPU, × Bun"] == ["0.90 (0.25 to 2.00)", "≤ 0.75", "met"]
    assert rows["SSE, 100 subscribers, window 256: CPU, × Herald"] == ["1.00 (1.00 to 1.00)", "≤ 1.4", "met"]
    assert rows["WebSocket, 1,000 subscribers, window 256: CPU, × Bun"][2] == "not measured"
    assert "| 0.90 (0.25–2.00) |" in tables.page(found)


def test_each_regression_limit_applies_to_its_case():
    for (case, system), limit in tables.REGRESSION_LIMITS.items():
        other = "bun" if system == "herald" else "herald"
        for ratio, missed in ((limit, 0), (limit + 0.01, 1)):
            found = results({(case, "", system): [(ratio, False)], (case, "", other): [(1, False)]})
            assert tables.targets(found).count("not met") == missed, case


def test_a_failed_run_is_told_and_not_counted():
    found = results({("tcp-100", "", "herald"): [(0.05, False), (0.07, False)]})
    found["runs"][1]["result"]["failure"] = "lost"
    assert "0.050 · 20.0‡" in tables.page(found)


def test_the_page_and_its_picture_can_be_made_of_all_cases():
    found = results({(case.name, variant, system): [(0.1, False)] * 5
                     for case in cases.CASES for variant in case.variants for system in case.systems})
    assert "not measured" not in [row[3] for row in tables.target_rows(tables.Figures(found))]
    assert tables.page(found).count("\n## ") == 10
    assert plot.picture(found).count("<title>") == 4 * 3 + 4 * 2 + 4 * 3


def test_every_round_has_every_run_once_and_the_order_rotates():
    chosen = [cases.BY_NAME["tcp-100"], cases.BY_NAME["stuck"]]
    runs = list(campaign.plan(chosen, cases.SYSTEMS, 2))
    first = [system for number, case, _, system in runs if number == 1 and case.name == "tcp-100"]
    second = [system for number, case, _, system in runs if number == 2 and case.name == "tcp-100"]
    assert first != second and sorted(first) == sorted(second) == sorted(cases.TCP)
    assert [number for number, case, _, _ in runs if case.name == "stuck"] == [1] * 3 * 2  # It runs in one round only.

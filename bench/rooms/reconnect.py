"""scripts/bench reconnect: measures a restart after which all browsers reconnect at once.

    once       import users ──► sign in ──► publish ──► take the cursor ──► publish ──► stop
    each run   start on a copy of the data ──► publish ──► all browsers reconnect ──► publish a live message

Each browser has its own account, session and IP address, and is in General and five rooms. It requests only its session and
its room list; scripts/bench organization sends all requests of the web UI. It must receive exactly the messages that it
missed, in order, and then the live message. The server has its default settings, and shares the machine's cores with the
browsers."""

import argparse
import collections
import contextlib
import dataclasses
import json
import pathlib
import re
import resource
import shutil
import ssl
import statistics
import sys
import tempfile
import time
import uuid
from collections.abc import Iterator
from typing import Any

from rooms.browsers import Connection, Response, Task, run_tasks
from shared.common import BUILD, ROOT, Failed, build, cpu_seconds, describe, memory_bytes, say, stoppable, urgency
from shared.figures import number, table
from shared.servers import CHEAP_HASH, CHEAP_SECRET, HERALDD, heraldds, import_users
from stream.fanout import http_of

GENERAL = "@general"
ROOM_SIZES = (10, 25, 50, 100, 500)     # Each user is in one room of each size.
HISTORY = 5                             # messages in each room that the browsers received before the restart
RETRY_SECONDS = 2.0                     # the web chat's delay after a failed request
IDLE_SECONDS = 15.0                     # The server sends one heartbeat to each stream in this time.
SETUP_CONCURRENCY = 200


@dataclasses.dataclass
class Server:
    pid: int
    port: int
    tls: ssl.SSLContext | None
    retries: int = 0
    spare_connections: int = 0          # how many more the open file limit allows, besides one for each browser


class Browser:
    def __init__(self, index: int) -> None:
        self.login = f"user{index:05}"
        self.address = f"127.1.{index // 250}.{index % 250 + 1}"
        self.rooms = [GENERAL, *(f"r{size}-{index // size}" for size in ROOM_SIZES)]
        self.headers = ""
        self.stream: Connection | None = None

    def close(self) -> None:
        if self.stream:
            self.stream.close()

    def request(self, server: Server, method: str, path: str, body: Any = None) -> Task[Response]:
        """Sends a request on a connection of its own, and repeats it while the server is busy."""
        while True:
            with contextlib.closing(Connection()) as connection:
                yield from connection.connect(self.address, server.port, server.tls)
                response = yield from connection.request(method, path, self.headers, body)
            if response.status not in (429, 503):
                return self.accept(response)
            server.retries += 1
            yield RETRY_SECONDS

    def accept(self, response: Response) -> Response:
        if response.status >= 300:
            raise Failed(f"{self.login} got status {response.status}: {response.body.decode()}")
        return response

    def sign_in(self, server: Server) -> Task[None]:
        response = yield from self.request(server, "POST", "/v1/sessions", {"login": self.login, "password": CHEAP_SECRET})
        self.headers = f"Cookie: {re.findall(r'Set-Cookie: ([^;]*)', response.head)[0]}\r\n"

    def publish(self, server: Server, room: str, published: dict[str, list[int]]) -> Task[None]:
        note = {"@context": "https://www.w3.org/ns/activitystreams", "type": "Create", "id": uuid.uuid4().urn,
                "actor": {"type": "Person", "name": self.login},
                "published": time.strftime("%Y-%m-%dT%H:%M:%S.000Z", time.gmtime()),
                "object": {"type": "Note", "mediaType": "text/plain", "content": "The meeting has moved to the second floor."}}
        response = yield from self.request(server, "POST", f"/v1/activities?to={room}", note)
        published[room].append(json.loads(response.body)["id"])

    def subscribe(self, server: Server, start: str) -> Task[None]:
        self.stream = Connection()
        yield from self.stream.connect(self.address, server.port, server.tls)
        self.accept((yield from self.stream.request("GET", "/v1/sessions/self", self.headers)))
        self.accept((yield from self.stream.request("GET", f"/v1/activities?{start}&rooms=all", self.headers)))

    def receive(self, published: dict[str, list[int]]) -> Task[None]:
        """Checks that the next messages are those of the browser's rooms in `published`, in order."""
        assert self.stream
        for expected in sorted(message for room in self.rooms for message in published.get(room, ())):
            while "data" not in (event := (yield from self.stream.next_event())):
                pass
            if event.get("event") != "room" or json.loads(event["data"])["id"] != expected:
                raise Failed(f"{self.login} expected the message {expected}, but received {event}")

    def reconnect(self, server: Server, cursor: str, missed: dict[str, list[int]]) -> Task[None]:
        yield from self.subscribe(server, f"since={cursor}")
        while server.spare_connections == 0:
            yield 0.05
        server.spare_connections -= 1
        response = yield from self.request(server, "GET", "/v1/read")
        server.spare_connections += 1
        if len(json.loads(response.body)["rooms"]) != len(self.rooms):
            raise Failed(f"{self.login} got an incomplete list of rooms: {response.body.decode()}")
        yield from self.receive(missed)


@contextlib.contextmanager
def running(folder: pathlib.Path, program: pathlib.Path, tls: bool) -> Iterator[tuple[Any, Server]]:
    context = None
    if tls:
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        context.check_hostname, context.verify_mode = False, ssl.CERT_NONE     # The certificate is self-signed.
    with heraldds(1, folder, ["--tls", "auto"] if tls else [], program=program) as (heraldd,):
        yield heraldd, Server(heraldd.pid, int(http_of(heraldd).rpartition(":")[2]), context)


def publish(server: Server, browsers: list[Browser], rooms: slice, count: int = 1) -> dict[str, list[int]]:
    """Lets a member of each of these rooms of every user publish `count` messages. Returns their IDs by room."""
    authors = {room: browser for browser in browsers for room in browser.rooms[rooms]}
    published: dict[str, list[int]] = collections.defaultdict(list)
    run_tasks((author.publish(server, room, published) for _ in range(count) for room, author in authors.items()),
              SETUP_CONCURRENCY)
    return published


@dataclasses.dataclass
class Outage:
    """The state at the restart."""

    folder: pathlib.Path
    program: pathlib.Path               # heraldd, with herald beside it
    browsers: list[Browser]
    cursor: str                         # Subscribers that are up to date have the same cursor.
    missed: dict[str, list[int]]


def prepare(folder: pathlib.Path, program: pathlib.Path, count: int) -> Outage:
    browsers = [Browser(index) for index in range(count)]
    folder.mkdir()
    with running(folder, program, tls=False) as (heraldd, server), contextlib.closing(browsers[0]) as first:
        import_users(program.with_name("herald"), heraldd, http_of(heraldd), folder,
                     "login,password_hash," + ",".join(f"group{size}" for size in range(1, len(ROOM_SIZES) + 1)) + "\n" +
                     "".join(f"{browser.login},{CHEAP_HASH},{','.join(browser.rooms[1:])}\n" for browser in browsers))
        run_tasks((browser.sign_in(server) for browser in browsers), SETUP_CONCURRENCY)
        publish(server, browsers, slice(None), HISTORY)
        run_tasks([first.subscribe(server, "last=0")])
        run_tasks([first.receive(publish(server, browsers, slice(1)))])
        assert first.stream
        return Outage(folder, program, browsers, first.stream.cursor, publish(server, browsers, slice(1, None)))


def run(outage: Outage, tls: bool, idle: bool) -> dict[str, float]:
    folder, browsers = outage.folder.with_name("run"), outage.browsers
    shutil.rmtree(folder, ignore_errors=True)
    shutil.copytree(outage.folder, folder)
    with running(folder, outage.program, tls) as (_, server), contextlib.ExitStack() as stack:
        server.spare_connections = resource.getrlimit(resource.RLIMIT_NOFILE)[0] - len(browsers) - 1000
        if server.spare_connections <= 0:
            raise Failed("the limit of open files is too low for this many browsers; raise it with ulimit -n")
        for browser in browsers:
            stack.callback(browser.close)
        missed = outage.missed | publish(server, browsers, slice(1))
        for room, messages in publish(server, browsers, slice(-1, None)).items():
            missed[room] = missed[room] + messages
        began = time.monotonic()
        run_tasks(browser.reconnect(server, outage.cursor, missed) for browser in browsers)
        result = {"cpu": cpu_seconds(server.pid), "wall": time.monotonic() - began, "retries": server.retries}
        live = publish(server, browsers, slice(1))
        run_tasks(browser.receive(live) for browser in browsers)
        result["memory"] = memory_bytes(server.pid, "VmHWM") / 2**20
        if idle:
            before = cpu_seconds(server.pid)
            time.sleep(IDLE_SECONDS)
            result["idle"] = 100 * (cpu_seconds(server.pid) - before) / IDLE_SECONDS
        return result


COLUMNS = {"cpu": "server CPU since its start, s", "wall": "time until all have resumed, s", "memory": "peak memory, MiB",
           "retries": "refused requests", "idle": "idle CPU afterwards, % of a core"}


def measure(outage: Outage, name: str, tls: bool, runs: int) -> list[str]:
    """Returns a row of the table. Only the last run measures the idle CPU."""
    results = []
    for index in range(1, runs + 1):
        results.append(run(outage, tls, idle=index == runs))
        say("{} run {}: {cpu:.2f} s of CPU, {wall:.1f} s, {memory:.0f} MiB, {retries} refused".format(name, index, **results[-1]))
    medians = {column: statistics.median(result[column] for result in results if column in result) for column in COLUMNS}
    return [name, *(f"{value:.0f}" if column == "retries" else number(value) for column, value in medians.items())]


def main(words: list[str]) -> int:
    parser = argparse.ArgumentParser(prog="scripts/bench reconnect", description="measures a mass reconnect after a restart")
    parser.add_argument("--browsers", type=int, default=10_000, help="number of browsers (default 10000)")
    parser.add_argument("--runs", type=int, default=7, help="number of runs without TLS; the median is reported (default 7)")
    parser.add_argument("--tls-runs", type=int, default=3, help="number of runs with TLS (default 3)")
    parser.add_argument("--urgent", action="store_true", help="run at the highest priority (nice -20); needs root")
    arguments = parser.parse_args(words)
    try:
        build("heraldd", "herald")
        with stoppable(), tempfile.TemporaryDirectory(dir=ROOT / BUILD, prefix="reconnect-") as name, \
                urgency() if arguments.urgent else contextlib.nullcontext():
            describe()
            outage = prepare(pathlib.Path(name) / "prepared", ROOT / HERALDD, arguments.browsers)
            cases = (("HTTP", False, arguments.runs), ("HTTPS", True, arguments.tls_runs))
            rows = [measure(outage, title, tls, runs) for title, tls, runs in cases if runs]
    except (Failed, OSError) as failure:
        print(f"scripts/bench: {failure}", file=sys.stderr)
        return 1
    say(f"\nEach of {arguments.browsers:,} browsers received exactly the messages that it had missed, in order.\n")
    say("\n".join(table(["", *COLUMNS.values()], rows)))
    return 0

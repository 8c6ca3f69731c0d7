"""What a visit to the chat costs on a slow network (scripts/bench web).

    Chromium ──HTTP/1.1──► a relay that delays both directions and counts ──► heraldd

The time runs from the start of the navigation until the page holds a message. Every visit opens new connections, and each
connection waits one round trip for its handshake. Bandwidth is not limited. Bytes include the response headers."""

import argparse
import base64
import contextlib
import dataclasses
import json
import os
import pathlib
import queue
import re
import socket
import statistics
import sys
import tempfile
import threading
import time
from typing import Any

from shared.common import Failed, build, describe, say, stoppable
from shared.herald_api import Api
from shared.servers import HERALDD, heraldds

from herald_harness.browser import Driver  # shared.servers has put the tests on the path.

USER = {"login": "reader", "password": "correct horse"}
GENERAL = "ffffffff-ffff-ffff-ffff-ffffffffffff"
MESSAGES = 100
# After the first message, the page's remaining requests get this many round trips.
SETTLE_ROUND_TRIPS = 8
SIGN_IN, FIRST, REPEAT = VISITS = ("first visit, signing in", "first visit, signed in", "repeat visit")

# Notes when the first message appears, and fills in the sign-in form as soon as that appears.
OBSERVER = """new MutationObserver(() => {
  if (document.querySelector(".message")) window.shownAt ??= performance.now();
  const form = document.querySelector("[name=password]")?.form;
  if (!form || form.login.value) return;
  ({ login: form.login.value, password: form.password.value } = %s);
  form.requestSubmit();
}).observe(document, { childList: true, subtree: true });"""


@dataclasses.dataclass
class Request:
    path: str
    began: float = dataclasses.field(default_factory=time.monotonic)
    sent: bytes = b""
    received: bytearray = dataclasses.field(default_factory=bytearray)
    closed: bool = False


@dataclasses.dataclass
class Visit:
    milliseconds: float
    requests: int  # This and the following fields cover only static files.
    sent: int
    uncompressed: int


class Relay:
    def __init__(self, upstream: str, round_trip: float) -> None:
        self.upstream, self.round_trip = (upstream.rpartition(":")[0], int(upstream.rpartition(":")[2])), round_trip
        self.requests: list[Request] = []
        self.sockets: list[socket.socket] = []
        self.listener = socket.create_server(("127.0.0.1", 0))
        self.address = f"http://127.0.0.1:{self.listener.getsockname()[1]}/"
        threading.Thread(target=self._accept, daemon=True).start()

    def reset(self) -> None:
        """Ends all connections, and forgets their requests."""
        while self.sockets:
            with self.sockets.pop() as end, contextlib.suppress(OSError):
                end.shutdown(socket.SHUT_RDWR)
        self.requests = []

    def close(self) -> None:
        self.listener.shutdown(socket.SHUT_RDWR)
        self.listener.close()
        self.reset()

    def _accept(self) -> None:
        with contextlib.suppress(OSError):
            while True:
                client = self.listener.accept()[0]
                established = time.monotonic() + self.round_trip
                try:
                    server = socket.create_connection(self.upstream)
                except ConnectionError:     # The server is restarting.
                    client.close()
                    continue
                self.sockets += [client, server]
                requests = [Request("")]
                for source, target in ((client, server), (server, client)):
                    source.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                    packets: queue.SimpleQueue[tuple[float, bytes]] = queue.SimpleQueue()
                    threading.Thread(target=self._receive, args=(source, source is client, requests, packets),
                                     daemon=True).start()
                    threading.Thread(target=self._send, args=(packets, target, established), daemon=True).start()

    def _receive(self, source: socket.socket, is_client: bool, requests: list[Request],
                 packets: queue.SimpleQueue[tuple[float, bytes]]) -> None:
        with contextlib.suppress(OSError):
            while data := source.recv(1 << 20):
                if not is_client:
                    requests[-1].received += data
                elif line := re.match(rb"[A-Z]+ (/\S*) HTTP/", data):
                    requests.append(Request(line[1].decode(), sent=data))
                    self.requests.append(requests[-1])
                else:
                    requests[-1].sent += data
                packets.put((time.monotonic(), data))
        requests[-1].closed = True
        packets.put((time.monotonic(), b""))

    def _send(self, packets: queue.SimpleQueue[tuple[float, bytes]], target: socket.socket, established: float) -> None:
        with contextlib.suppress(OSError):
            while True:
                received, data = packets.get()
                time.sleep(max(0, max(received, established) + self.round_trip / 2 - time.monotonic()))
                if not data:
                    return target.shutdown(socket.SHUT_WR)
                target.sendall(data)


def fill(address: str) -> None:
    credentials = base64.b64encode(f"{USER['login']}:{USER['password']}".encode()).decode()
    with contextlib.closing(Api(address, {})) as api:
        api.send("POST", "/v1/identities", USER)
        api.headers["Authorization"] = f"Basic {credentials}"
        for number in range(MESSAGES):
            note = {"type": "Note", "mediaType": "text/plain", "content": f"This is message {number} of the benchmark."}
            api.send("POST", f"/v1/activities?to={GENERAL}", {"object": note})


def visit(window: Any, relay: Relay, address: str) -> Visit:
    relay.reset()
    window.go(relay.address)
    milliseconds = window.wait("window.shownAt")
    time.sleep(SETTLE_ROUND_TRIPS * relay.round_trip)
    window.go("about:blank")
    static = [request for request in relay.requests if not request.path.startswith("/v1/")]
    with contextlib.closing(Api(address, {})) as api:
        uncompressed = sum(len(api.send("GET", request.path)) for request in static)
    return Visit(milliseconds, len(static), sum(len(request.received) for request in static), uncompressed)


def measure(driver: Any, program: str, round_trip: float) -> dict[str, Visit]:
    """Makes each kind of visit once, with a new server and a new browser."""
    with tempfile.TemporaryDirectory(prefix="herald-web-") as name, \
            heraldds(1, pathlib.Path(name), ["--http", "127.0.0.1:0", "--publish-limit", 0], program=program) as (server,):
        address = server.wait_for(r'msg="listening for HTTP" address=(\S+:\d+)').group(1)
        fill(address)
        with contextlib.closing(Relay(address, round_trip)) as relay, contextlib.closing(driver.open("about:blank")) as window:
            window.tell("Page.addScriptToEvaluateOnNewDocument", source=OBSERVER % json.dumps(USER))
            results = {}
            for kind in VISITS:
                if kind == FIRST:
                    window.tell("Network.clearBrowserCache")
                results[kind] = visit(window, relay, address)
            return results


def show(runs: dict[str, list[dict[str, Visit]]]) -> None:
    def median(system: str, kind: str, field: str) -> float:
        return float(statistics.median(getattr(run[kind], field) for run in runs[system]))

    for kind in VISITS:
        say(f"\n{kind}")
        for system in runs:
            sent, uncompressed = median(system, kind, "sent"), median(system, kind, "uncompressed")
            share = f" ({sent / uncompressed:.2f} of {uncompressed:,.0f} uncompressed)" if kind != REPEAT else ""
            times = " ".join(f"{run[kind].milliseconds:.0f}" for run in runs[system])
            say(f"  {system:8} static files: {median(system, kind, 'requests'):.0f} requests, {sent:,.0f} bytes{share}; "
                f"messages after {median(system, kind, 'milliseconds'):.0f} ms (median of {times})")
        if "earlier" in runs:
            ratios = [median("current", kind, field) / median("earlier", kind, field) for field in ("sent", "milliseconds")]
            say(f"  ratio    bytes {ratios[0]:.2f}, time {ratios[1]:.2f}")


def main(words: list[str]) -> int:
    parser = argparse.ArgumentParser(prog="scripts/bench web", description="measures visits to the chat on a slow network")
    parser.add_argument("--delay", type=int, default=150, help="round-trip time in milliseconds (default 150)")
    parser.add_argument("--runs", type=int, default=3, help="number of runs; the median is reported (default 3)")
    parser.add_argument("--earlier", metavar="HERALDD", type=os.path.abspath, help="an earlier build to compare with")
    arguments = parser.parse_args(words)
    if arguments.delay < 1 or arguments.runs < 1:
        parser.error("--delay and --runs must be at least 1")
    if arguments.earlier and not os.access(arguments.earlier, os.X_OK):
        parser.error(f"--earlier: {arguments.earlier} is not a program")
    programs = {"current": HERALDD} | ({"earlier": arguments.earlier} if arguments.earlier else {})
    runs: dict[str, list[dict[str, Visit]]] = {system: [] for system in programs}
    try:
        build("heraldd")
        with stoppable(), Driver() as driver:
            describe()
            for _ in range(arguments.runs):
                for system, program in programs.items():
                    runs[system].append(measure(driver, program, arguments.delay / 1000))
    except Failed as failure:
        print(f"scripts/bench: {failure}", file=sys.stderr)
        return 1
    show(runs)
    return 0

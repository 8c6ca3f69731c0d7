"""How soon a change that one member has is at all of them, under load, and how a wiped member comes back with a large roll: parts
of scripts/bench cluster.

    writers ──► a member ──► the order ──► members 1, 2, 3 ──changes──► when each tells of it
"""

import dataclasses
import http.client
import pathlib
import re
import selectors
import shutil
import socket
import time

from backup.backup import Writers, herald
from cluster.members import PATIENCE, PORT, Members
from shared.common import Failed, say

EVENT = re.compile(rb"^id: \d+\.(\d+)$", re.M)


def address(number: int) -> str:
    return f"127.0.0.1:{PORT + 10 * number + 1}"


@dataclasses.dataclass
class Follower:
    told: socket.socket
    rest: bytes = b""  # of a line that has not come whole


class Followers:
    """Those who are told of each change by each member: when, by its clock."""

    def __init__(self, numbers: list[int]) -> None:
        self.ready = selectors.DefaultSelector()
        self.all: list[Follower] = []
        self.heard: dict[int, list[float]] = {}
        for number in numbers:
            host, port = address(number).split(":")
            self.all.append(Follower(socket.create_connection((host, int(port)))))
            self.all[-1].told.sendall(b"GET /v1/changes HTTP/1.1\r\nHost: h\r\n\r\n")
            self.ready.register(self.all[-1].told, selectors.EVENT_READ, self.all[-1])

    def listen(self, seconds: float) -> None:
        end = time.monotonic() + seconds
        while time.monotonic() < end:
            for key, _ in self.ready.select(0.1):
                follower: Follower = key.data
                told = follower.told.recv(1 << 20)
                if not told:
                    raise Failed("a node closed its change feed")
                now = time.monotonic()
                lines, _, follower.rest = (follower.rest + told).rpartition(b"\n")
                for clock in EVENT.findall(lines):
                    self.heard.setdefault(int(clock), []).append(now)

    def close(self) -> list[float]:
        """Between the first and the last of them, for each change that all have told of."""
        self.ready.close()
        for follower in self.all:
            follower.told.close()
        return sorted(max(times) - min(times) for times in self.heard.values() if len(times) == len(self.all))


def spread(rate: int, seconds: float) -> None:
    """The members are there, and none is away."""
    followers = Followers([1, 2, 3])
    with Writers(address(2), rate) as writers:
        followers.listen(seconds)
    followers.listen(1)
    if writers.wrong:
        raise Failed(f"cannot create an account: {writers.wrong.decode(errors='replace')}")
    behind = followers.close()
    if len(behind) < rate:
        raise Failed(f"only {len(behind)} changes were reported by all nodes")
    say(f"replication lag at {len(behind) / (seconds + 2):,.0f} changes/s: p50 {behind[len(behind) // 2] * 1e3:.1f} ms, "
        f"p99 {behind[len(behind) * 99 // 100] * 1e3:.1f} ms")


def wipe(members: Members, rate: int) -> None:
    """The third one loses its disk, and a machine without anything takes its place."""
    folder = members.folder / "3"
    home = members.folder / "home"
    home.mkdir(exist_ok=True)
    token, _ = herald(home, "admin", "token", "add", "bench", "--data", members.folder / "1" / "data")
    members.kill(3)
    shutil.rmtree(folder)
    herald(home, "cluster", "remove", "s3", "--server", f"http://{address(1)}", token=token)
    await_removal(home, "s3")
    with Writers(address(1), rate) as writers:
        taken = members.do("add")
    if writers.wrong:
        raise Failed(f"cannot create an account: {writers.wrong.decode(errors='replace')}")
    waits = sorted(writers.waits)
    say(f"time until an empty replacement node serves all {count():,} accounts, at {rate:,} creates/s: "
        f"{taken:.1f} s; write latency p50 {waits[len(waits) // 2] * 1e3:.0f} ms, max {waits[-1] * 1e3:.0f} ms")


def await_removal(home: pathlib.Path, name: str) -> None:
    """The command returns before the node is gone, and a node that joins earlier would get another name and other ports."""
    end = time.monotonic() + PATIENCE
    while f'"name":"{name}"' in herald(home, "cluster", "status", "--json", "--server", f"http://{address(1)}")[0]:
        if time.monotonic() > end:
            raise Failed(f"the cluster still lists the removed node {name} after {PATIENCE:.0f} s")


def count() -> int:
    """Accounts of the third member, as its metrics tell."""
    connection = http.client.HTTPConnection(address(3), timeout=10)
    connection.request("GET", "/metrics")
    told = re.search(r"^herald_accounts (\d+)", connection.getresponse().read().decode(), re.M)
    connection.close()
    if not told:
        raise Failed("the node does not report the herald_accounts metric")
    return int(told[1])

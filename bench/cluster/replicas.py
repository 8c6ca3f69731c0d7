"""scripts/bench replicas: compares account creation and lookups in replicated Herald, etcd and Redis.

    three Heralds, one Herald, three etcds, two Redis ──► processor 0      inquire, through one of them ──► processor 1

All keep their data in the same file system, and say that something is done when more than one of them has it on disk (one
Herald: when it has)."""

import contextlib
import dataclasses
import os
import pathlib
import tempfile
import time
from collections.abc import Iterator
from typing import Any

from cluster.members import PATIENCE, PORT, Members
from cluster.replicas_page import page, targets
from identity.identity import disk_of, herald, inquire, seconds
from shared import peers
from shared.campaign import Campaign, bound, go, processor
from shared.common import HERALD, PLAIN, Failed

ALONE = "alone"
SYSTEMS = (HERALD, ALONE, *peers.REPLICATED)


@dataclasses.dataclass(frozen=True)
class Case:
    name: str
    kind: str                   # lookup or create
    title: str
    connections: int
    systems: tuple[str, ...] = SYSTEMS
    variants: tuple[str, ...] = (PLAIN,)
    repeats: int = 1            # in each round
    usual: bool = True          # measured without --all
    quick: bool = True
    spread: bool = False        # over all members
    password: str = ""          # of whom it makes


CASES = [
    Case("creates-1", "create", "Creates, 1 connection", 1),
    Case("creates-16", "create", "Creates, 16 connections", 16, quick=False),
    Case("creates", "create", "Creates, 100 connections", 100),
    Case("creates-1000", "create", "Creates, 1,000 connections", 1000, quick=False),
    Case("creates-spread", "create", "Creates on all nodes, 100 connections", 100, (HERALD, "etcd"), quick=False,
         spread=True),
    Case("creates-hashed", "create", "Creates with passwords, 100 connections", 100, (HERALD, ALONE),
         quick=False, password="wonderland"),
    Case("lookups", "lookup", "Lookups, 100 connections", 100),
]


@dataclasses.dataclass
class Asked:
    """How a roll is asked, and the processes that it is."""

    manner: str
    addresses: list[str]        # of which the first is asked, unless all are
    pids: list[int]
    own: int                    # the one that is asked


def busy(pid: int) -> float:
    """The seconds of a processor that it has taken."""
    words = pathlib.Path(f"/proc/{pid}/stat").read_text(encoding="ascii").rpartition(")")[2].split()
    return (int(words[11]) + int(words[12])) / os.sysconf("SC_CLK_TCK")


def children(pid: int) -> list[int]:
    """The processes that it has started."""
    return [int(one) for task in pathlib.Path(f"/proc/{pid}/task").iterdir()
            for one in (task / "children").read_text(encoding="ascii").split()]


@contextlib.contextmanager
def members(folder: pathlib.Path) -> Iterator[Asked]:
    """Three Heralds with their etcds; asked is the second one, which need not have etcd's leader beside it."""
    cluster = Members(folder, processor(0))
    try:
        cluster.do("up", "3")
        heralds = [cluster.pid(number) for number in (1, 2, 3)]
        yield Asked("herald", [f"127.0.0.1:{PORT + 10 * number + 1}" for number in (2, 1, 3)],
                    [pid for one in heralds for pid in (one, *children(one))], heralds[1])
    finally:
        cluster.do("down")


@contextlib.contextmanager
def opened(system: str, folder: pathlib.Path) -> Iterator[Asked]:
    if system == HERALD:
        with members(folder) as asked:
            yield asked
    elif system == ALONE:
        with herald(folder) as server:
            yield Asked("herald", [server.http], [server.pid], server.pid)
    else:
        kind, count = peers.REPLICATED[system]
        with peers.peers(kind, count, folder, processor(0)) as servers:
            yield Asked(kind.dialect, [server.address for server in servers], [server.pid for server in servers], servers[0].pid)


def await_first(where: tuple[str, str, str]) -> None:
    """Until the servers have found each other, and something can be made."""
    end = time.monotonic() + PATIENCE
    while inquire(*where, "fill", "--records", 1, patience=PATIENCE)[1]:
        if time.monotonic() > end:
            raise Failed(f"{where[0]} accepts no writes {PATIENCE:.0f} s after starting")


def run_once(system: str, case: Case, _variant: str, arguments: Any) -> dict[str, Any]:
    try:
        with bound(), tempfile.TemporaryDirectory(dir=arguments.rolls, prefix="run-") as name, \
                opened(system, pathlib.Path(name)) as asked:
            where = (asked.manner, ",".join(asked.addresses if case.spread else asked.addresses[:1]),
                     ",".join(map(str, asked.pids)))
            if system in peers.REPLICATED:  # a Herald says that it is ready
                await_first(where)
            if case.kind == "lookup":
                _, failure = inquire(*where, "fill", "--records", arguments.records, patience=None)
                if failure:
                    return {"failure": failure}
            before = busy(asked.own)
            report, failure = inquire(*where, case.kind, "--connections", case.connections, "--records", arguments.records,
                                      *(["--password", case.password] if case.password else []), *seconds(arguments))
            if failure:
                return report | {"failure": failure}
            return report | {"own_cpu_us": (busy(asked.own) - before) * 1e6 / report["answers"]["asked"]}
    except (Failed, peers.Unavailable, OSError) as error:
        return {"failure": str(error)}


def brief(result: dict[str, Any]) -> str:
    return ("{per_second:,.0f}/s, {server_cpu_us:.1f} us CPU per request, ".format(**result) +
            "p50 {p50:.3f} p99 {p99:.3f} ms".format(**result["latency"]))


def more_options(parser: Any) -> None:
    parser.add_argument("--records", type=int, default=1000, metavar="N", help="number of records to look up (default 1000)")
    parser.add_argument("--data", metavar="DIR", help="directory for the servers' data (default build-bench)")


CAMPAIGN = Campaign(
    name="replicas", about=(__doc__ or "").splitlines()[0], cases=CASES,
    kinds={name: kind for name, (kind, _) in peers.REPLICATED.items()}, systems=SYSTEMS, quick_systems=SYSTEMS,
    programs=("heraldd", "herald", "bench/inquire"), run_once=run_once, brief=brief,
    page=lambda results: page(results, CASES), targets=targets,
    more_options=more_options, during=disk_of)


def main(words: list[str]) -> int:
    return go(CAMPAIGN, words)

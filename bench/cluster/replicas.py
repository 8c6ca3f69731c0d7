"""scripts/bench replicas: compares account creation and lookups in a Herald cluster with replicated etcd and Redis.

    all nodes of the measured system ──► core 0        inquire, and the idle nodes of the other systems ──► core 1

The systems of a creation case stay up for all of its rounds. All systems keep their data in the same file system."""

import contextlib
import dataclasses
import functools
import http.client
import os
import pathlib
import socket
import time
from collections.abc import Iterator
from typing import Any

from cluster.members import MEMBERS, PATIENCE, PORT, Members
from cluster.replica_cases import ALL_NODES, ALONE, CASES, LEADER, SYSTEMS, Case
from cluster.replicas_page import page, targets
from identity.identity import disk_of, herald, inquire
from shared import peers
from shared.campaign import Campaign, bound, go, processor
from shared.case_servers import CaseServers
from shared.common import HERALD, Failed, cpu_seconds

SECONDS = 1.25
WARMUP = 0.3


@dataclasses.dataclass
class Node:
    address: str                # where clients connect
    pids: list[int]             # the server, followed by its child processes
    metrics: str = ""           # the address or Unix socket at which its etcd serves /metrics, if it has an etcd


@dataclasses.dataclass
class Deployment:
    manner: str                 # the protocol, for `inquire --manner`
    nodes: list[Node]

    @property
    def pids(self) -> list[int]:
        return [pid for node in self.nodes for pid in node.pids]

    def inquire(self, nodes: list[Node], *words: Any, **options: Any) -> dict[str, Any]:
        report, failure = inquire(self.manner, ",".join(node.address for node in nodes), ",".join(map(str, self.pids)),
                                  *words, **options)
        if failure:
            raise Failed(failure)
        return dict(report)


# --- processes --------------------------------------------------------------------------------------------------

def children(pid: int) -> list[int]:
    return [int(child) for task in pathlib.Path(f"/proc/{pid}/task").iterdir()
            for child in (task / "children").read_text(encoding="ascii").split()]


def move_to_core(pids: list[int], core: int) -> None:
    for pid in pids:
        for thread in os.listdir(f"/proc/{pid}/task"):
            with contextlib.suppress(ProcessLookupError):  # The thread has exited.
                os.sched_setaffinity(int(thread), {core})


def is_leader(node: Node) -> bool:
    with contextlib.closing(http.client.HTTPConnection("localhost")) as connection:
        if node.metrics.startswith("/"):
            connection.sock = socket.socket(socket.AF_UNIX)
            connection.sock.settimeout(PATIENCE)
            connection.sock.connect(node.metrics)
        else:
            host, port = node.metrics.split(":")
            connection.sock = socket.create_connection((host, int(port)), PATIENCE)
        connection.request("GET", "/metrics")
        return b"\netcd_server_is_leader 1\n" in connection.getresponse().read()


def choose_nodes(deployment: Deployment, case: Case) -> list[Node]:
    """Returns the nodes that receive the requests. A system without etcd accepts writes only on its first node."""
    if case.through == ALL_NODES:
        return deployment.nodes
    for node in deployment.nodes:
        if not node.metrics or is_leader(node) == (case.through == LEADER):
            return [node]
    raise Failed("etcd has no leader")


# --- systems ----------------------------------------------------------------------------------------------------

@contextlib.contextmanager
def herald_cluster(folder: pathlib.Path) -> Iterator[Deployment]:
    cluster = Members(folder, processor(0))
    try:
        cluster.do("up", str(MEMBERS))
        yield Deployment("herald", [
            Node(f"127.0.0.1:{PORT + 10 * number + 1}", [cluster.pid(number), *children(cluster.pid(number))],
                 str(folder / str(number) / "data" / "cluster" / "http.sock")) for number in range(1, MEMBERS + 1)])
    finally:
        cluster.do("down")


@contextlib.contextmanager
def herald_standalone(folder: pathlib.Path) -> Iterator[Deployment]:
    with herald(folder) as server:
        yield Deployment("herald", [Node(server.http, [server.pid])])


@contextlib.contextmanager
def peer_cluster(system: str, folder: pathlib.Path) -> Iterator[Deployment]:
    kind, count = peers.REPLICATED[system]
    with peers.peers(kind, count, folder, processor(0)) as servers:
        deployment = Deployment(kind.dialect, [Node(server.address, [server.pid], server.address if system == "etcd" else "")
                                               for server in servers])
        end = time.monotonic() + PATIENCE
        while inquire(kind.dialect, servers[0].address, servers[0].pid, "fill", "--records", 1, patience=PATIENCE)[1]:
            if time.monotonic() > end:
                raise Failed(f"{system} accepts no writes {PATIENCE:.0f} s after starting")
        yield deployment


@contextlib.contextmanager
def deploy(system: str, case: Case, records: int, folder: pathlib.Path) -> Iterator[Deployment]:
    start = {HERALD: herald_cluster, ALONE: herald_standalone}.get(system, functools.partial(peer_cluster, system))
    with start(folder) as deployment:
        if case.kind == "lookup":
            deployment.inquire(choose_nodes(deployment, case), "fill", "--records", records, patience=None)
        yield deployment


# --- the mode ---------------------------------------------------------------------------------------------------

def measure(deployment: Deployment, idle_pids: list[int], case: Case, arguments: Any) -> dict[str, Any]:
    nodes = choose_nodes(deployment, case)
    began, node_before, idle_before = time.monotonic(), cpu_seconds(nodes[0].pids[0]), sum(map(cpu_seconds, idle_pids))
    report = deployment.inquire(
        nodes, case.kind, "--connections", case.connections, "--records", arguments.records,
        "--seconds", arguments.seconds or (1 if arguments.quick else SECONDS), "--warmup", WARMUP,
        *(["--password", case.password] if case.password else []))
    idle_cores = (sum(map(cpu_seconds, idle_pids)) - idle_before) / (time.monotonic() - began)
    return report | {"own_cpu_us": (cpu_seconds(nodes[0].pids[0]) - node_before) * 1e6 / report["answers"]["asked"],
                     "others_cpu": max(0, report["others_cpu"] - idle_cores)}


def run_once(system: str, case: Case, _variant: str, arguments: Any) -> dict[str, Any]:
    # Lookups can saturate the load generator, so no idle system may share its core.
    lifetime = (case, system) if case.kind == "lookup" else case
    try:
        with bound():
            deployment = arguments.servers.get(lifetime, system, functools.partial(deploy, system, case, arguments.records))
            idle_pids = [pid for other in arguments.servers.running.values() if other is not deployment for pid in other.pids]
            move_to_core(idle_pids, 1)  # The heartbeats of an idle cluster also take CPU time.
            move_to_core(deployment.pids, 0)
            return measure(deployment, idle_pids, case, arguments)
    except (Failed, peers.Unavailable, OSError) as error:
        return {"failure": str(error)}


def brief(result: dict[str, Any]) -> str:
    return ("{per_second:,.0f}/s, {server_cpu_us:.1f} us CPU per request, ".format(**result) +
            "p50 {p50:.3f} p99 {p99:.3f} ms".format(**result["latency"]))


def more_options(parser: Any) -> None:
    parser.add_argument("--records", type=int, default=1000, metavar="N", help="number of records to look up (default 1000)")
    parser.add_argument("--data", metavar="DIR", help="directory for the servers' data (default build-bench)")


@contextlib.contextmanager
def during(arguments: Any) -> Iterator[dict[str, Any]]:
    with disk_of(arguments) as disk, contextlib.closing(CaseServers(arguments.rolls)) as arguments.servers:
        yield disk


CAMPAIGN = Campaign(
    name="replicas", about=(__doc__ or "").splitlines()[0], cases=CASES,
    kinds={name: kind for name, (kind, _) in peers.REPLICATED.items()}, systems=SYSTEMS, quick_systems=SYSTEMS,
    programs=("heraldd", "herald", "bench/inquire"), run_once=run_once, brief=brief,
    page=page, targets=targets,
    more_options=more_options, during=during, seconds=SECONDS)


def main(words: list[str]) -> int:
    return int(go(CAMPAIGN, words))

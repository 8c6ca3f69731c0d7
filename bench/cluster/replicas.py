"""scripts/bench replicas: compares account operations and failover in a Herald cluster and a MongoDB replica set.

    all nodes of the measured system ──► core 0        inquire, and the idle nodes of the other system ──► core 1

Both systems stay up for all cases, and keep their data in the same file system."""

import contextlib
import functools
import glob
import http.client
import os
import pathlib
import re
import signal
import socket
import subprocess
import sys
import time
from collections.abc import Iterator, Sequence
from typing import Any

from cluster.members import MEMBERS, PATIENCE, Members
from cluster.replica_cases import CASES, FAILOVERS, MONGODB, PACED, PACED_RATE, PACED_WRITES, READS, SYSTEMS, WRITES, Case
from cluster.replica_mongodb import ReplicaSet, find_mongod, retry
from cluster.replicas_page import page, targets
from identity.identity import disk_of, inquire
from shared.campaign import Campaign, bound, go, parse, processor
from shared.case_servers import CaseServers
from shared.common import BUILD, HERALD, ROOT, Failed, cpu_seconds, memory_bytes, told

SECONDS = 1
WARMUP = 0.3
TAIL = 0.2                      # seconds after the last response in which the third node and etcd finish their writes
CALM = 2.5                      # seconds before a kill; longer than MongoDB's heartbeat interval


# --- processes --------------------------------------------------------------------------------------------------

def children(pid: int) -> list[int]:
    found: list[int] = []
    for file in glob.glob(f"/proc/{pid}/task/*/children"):  # The list is empty if the process has exited.
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):  # The thread has exited.
            found += map(int, pathlib.Path(file).read_text(encoding="ascii").split())
    return found


def move_to_core(pids: list[int], core: int) -> None:
    for pid in pids:
        for thread in os.listdir(f"/proc/{pid}/task"):
            with contextlib.suppress(ProcessLookupError):  # The thread has exited.
                os.sched_setaffinity(int(thread), {core})


def bytes_written(pids: list[int]) -> int:
    return sum(int(re.findall(r"\nwrite_bytes: (\d+)", pathlib.Path(f"/proc/{pid}/io").read_text(encoding="ascii"))[0])
               for pid in pids)


# --- systems ----------------------------------------------------------------------------------------------------

class HeraldCluster:
    """Three Herald nodes with the methods of ReplicaSet. Nodes count from 0 here, and from 1 in Members."""

    manner = "herald"

    def __init__(self, folder: pathlib.Path, prefix: Sequence[str] = ()) -> None:
        self.members = Members(folder / "nodes", prefix)
        self.options: list[str] = []  # for inquire

    def data(self, node: int) -> pathlib.Path:
        return self.members.folder / str(node + 1) / "data"

    def start(self) -> None:
        self.members.do("up", str(MEMBERS))
        added = subprocess.run([ROOT / BUILD / "herald", "admin", "token", "add", "bench", "--data", self.data(0)],
                               capture_output=True, text=True, check=False)
        if added.returncode != 0:
            raise Failed(f"cannot create an admin token: {added.stderr.strip()}")
        self.options = ["--token", added.stdout.split()[-1]]

    def close(self) -> None:
        self.members.do("down")

    def heal(self) -> None:
        self.members.do("heal")

    def address(self, node: int) -> str:
        return f"127.0.0.1:{self.members.port + 10 * (node + 1) + 1}"

    def pids(self, node: int) -> list[int]:
        """Returns heraldd, followed by its etcd."""
        pid = self.members.pid(node + 1)
        return [pid, *children(pid)]

    def leader(self) -> int:
        def find() -> int:
            for node in range(MEMBERS):
                with contextlib.closing(http.client.HTTPConnection("localhost")) as connection:
                    connection.sock = socket.socket(socket.AF_UNIX)
                    connection.sock.settimeout(PATIENCE)
                    connection.sock.connect(str(self.data(node) / "cluster" / "http.sock"))
                    connection.request("GET", "/metrics")
                    if b"\netcd_server_is_leader 1\n" in connection.getresponse().read():
                        return node
            raise Failed("etcd has no leader")
        return retry(find)

    def checkpoint(self) -> None:
        """Does nothing, because SQLite and etcd write their checkpoints during the run."""

    def await_write(self, without: int) -> None:
        self.members.next_create(without + 1)


class Deployment:
    """A running system and the accounts that it has."""

    def __init__(self, cluster: HeraldCluster | ReplicaSet, folder: pathlib.Path) -> None:
        self.cluster = cluster
        self.readable, self.writable = folder / "readable", folder / "writable"  # files for inquire --accounts
        self.created = 0

    def nodes(self) -> list[list[int]]:
        """Returns the process IDs of each node."""
        return [self.cluster.pids(node) for node in range(MEMBERS)]

    def pids(self) -> list[int]:
        return [pid for node in self.nodes() for pid in node]

    def inquire(self, work: str, clients: int, accounts: pathlib.Path, *words: Any) -> dict[str, Any]:
        """Sends the requests to the leader."""
        leader, pids = self.cluster.leader(), ",".join(map(str, self.pids()))
        report, failure = inquire(self.cluster.manner, self.cluster.address(leader), pids, work, "--connections", clients,
                                  "--accounts", accounts, *self.cluster.options, *words)
        if failure:
            raise Failed(failure)
        return dict(report)

    def create(self, count: int, accounts: pathlib.Path, clients: int = max(WRITES)) -> dict[str, Any]:
        self.created += count
        return self.inquire("fill", clients, accounts, "--first", self.created - count, "--records", count)

    def create_paced(self, count: int) -> dict[str, Any]:
        """Returns the report of the last write."""
        began = time.monotonic()
        for number in range(1, count + 1):
            report = self.create(1, self.writable, 1)
            time.sleep(max(0, began + number / PACED_RATE - time.monotonic()))
        if (rate := count / (time.monotonic() - began)) < 0.95 * PACED_RATE:
            raise Failed(f"the machine managed only {rate:.1f} of {PACED_RATE} writes per second")
        return report


@contextlib.contextmanager
def deploy(system: str, records: int, folder: pathlib.Path) -> Iterator[Deployment]:
    cluster = HeraldCluster(folder, processor(0)) if system == HERALD else ReplicaSet(folder, processor(0))
    try:
        cluster.start()
        deployment = Deployment(cluster, folder)
        deployment.create(records, deployment.readable)
        yield deployment
    finally:
        cluster.close()


# --- measurements -----------------------------------------------------------------------------------------------

def measure_writes(deployment: Deployment, case: Case, count: int) -> dict[str, Any]:
    def settled_bytes() -> tuple[int, int]:
        """Returns the bytes written so far, before and after a checkpoint."""
        time.sleep(TAIL)
        written = bytes_written(deployment.pids())
        deployment.cluster.checkpoint()
        return written, bytes_written(deployment.pids())

    if case.kind != "create":
        deployment.create(count, deployment.writable)
    _, before = settled_bytes()
    if case == PACED:
        report = deployment.create_paced(count)
    elif case.kind == "create":
        report = deployment.create(count, deployment.writable, case.clients)
    else:
        report = deployment.inquire(case.kind, case.clients, deployment.writable)
    after, with_checkpoint = settled_bytes()
    return report | {"bytes": (after - before) / count, "bytes_with_checkpoint": (with_checkpoint - before) / count}


def measure(deployment: Deployment, idle_pids: list[int], case: Case, arguments: Any) -> dict[str, Any]:
    seconds = arguments.seconds or SECONDS
    began, idle_before = time.monotonic(), sum(map(cpu_seconds, idle_pids))
    if case.kind in READS:
        report = deployment.inquire(case.kind, case.clients, deployment.readable, "--records", arguments.records,
                                    "--seconds", seconds, "--warmup", WARMUP)
    else:
        writes = PACED_WRITES if case == PACED else WRITES[case.clients]
        report = measure_writes(deployment, case, max(case.clients, round(writes * seconds)))
        if case == PACED:  # The other figures describe only the last write, and other processes do not change the bytes.
            return {name: report[name] for name in ("bytes", "bytes_with_checkpoint")}
    idle_cores = (sum(map(cpu_seconds, idle_pids)) - idle_before) / (time.monotonic() - began)
    return report | {"node_rss": max(sum(memory_bytes(pid, "VmRSS") for pid in node) for node in deployment.nodes()),
                     "others_cpu": max(0, report["others_cpu"] - idle_cores)}


def measure_failover(cluster: HeraldCluster | ReplicaSet, case: Case) -> dict[str, Any]:
    if isinstance(cluster, ReplicaSet):
        cluster.set_election_timeout(case.election_ms)
    time.sleep(CALM)
    leader = cluster.leader()
    pids, began = cluster.pids(leader), time.monotonic()
    try:
        for pid in pids:
            with contextlib.suppress(ProcessLookupError):  # etcd exits with its heraldd.
                os.kill(pid, signal.SIGKILL)
        cluster.await_write(without=leader)
        return {"failover_seconds": time.monotonic() - began}
    finally:
        cluster.heal()


# --- the mode ---------------------------------------------------------------------------------------------------

def run_once(system: str, case: Case, _variant: str, arguments: Any) -> dict[str, Any]:
    try:
        with bound():
            deployment = arguments.servers.get(None, system, functools.partial(deploy, system, arguments.records))
            idle_pids = [pid for other in arguments.servers.running.values() if other is not deployment for pid in other.pids()]
            move_to_core(idle_pids, 1)  # The heartbeats of an idle cluster also take CPU time.
            move_to_core(deployment.pids(), 0)
            cluster = deployment.cluster
            result = measure_failover(cluster, case) if case in FAILOVERS else measure(deployment, idle_pids, case, arguments)
            return result | {"debug_build": isinstance(cluster, ReplicaSet) and cluster.is_debug_build()}
    except (Failed, OSError) as error:
        return {"failure": str(error)}


def brief(result: dict[str, Any]) -> str:
    if "failover_seconds" in result:
        return f"writes resumed after {result['failover_seconds']:.2f} s"
    if "per_second" not in result:
        return f"{result['bytes'] / 1024:.1f} KiB written per request"
    return "{per_second:,.0f}/s, {server_cpu_us:.1f} us CPU per request".format(**result)


def more_options(parser: Any) -> None:
    parser.add_argument("--records", type=int, default=5000, metavar="N", help="number of accounts to look up (default 5000)")
    parser.add_argument("--data", metavar="DIR", help="directory for the servers' data (default build-bench)")


@contextlib.contextmanager
def during(arguments: Any) -> Iterator[dict[str, Any]]:
    version = told([find_mongod(), "--version"]).removeprefix("db version v")
    with disk_of(arguments) as disk, contextlib.closing(CaseServers(arguments.rolls)) as arguments.servers:
        yield disk | {"packages": {MONGODB: f"MongoDB {version}"}}


CAMPAIGN = Campaign(
    name="replicas", about=(__doc__ or "").splitlines()[0], cases=CASES, kinds={}, systems=SYSTEMS, quick_systems=SYSTEMS,
    programs=("heraldd", "herald", "bench/inquire"), run_once=run_once, brief=brief, page=page, targets=targets,
    more_options=more_options, during=during, seconds=SECONDS)


def main(words: list[str]) -> int:
    try:
        if not parse(CAMPAIGN, words).report:
            find_mongod()  # Fail before the build, which takes minutes.
    except Failed as failure:
        print(f"scripts/bench: {failure}", file=sys.stderr)
        return 1
    return int(go(CAMPAIGN, words))

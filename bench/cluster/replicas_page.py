"""The page and the targets of scripts/bench replicas."""

from collections.abc import Iterator
from typing import Any

from cluster.replica_cases import FAILOVERS, MONGODB, PACED, PACED_WRITES, READS, SYSTEMS, WORKLOADS, WRITES, Case
from cluster.replica_mongodb import CACHE_GB
from identity.identity_page import CPU, MIB, P99, RATE, disk
from shared.common import HERALD, PLAIN
from shared.figures import Figures, cell, judged, section, setting, table, verdicts, with_range

MOST = 0.5                      # the target for the CPU time of lookups and creations, as a multiple of MongoDB's
MEMORY, BYTES, CHECKPOINTED = ("node_rss",), ("bytes",), ("bytes_with_checkpoint",)
KIB = 2**-10

OPENING = """\
# A Herald cluster compared with a MongoDB replica set

`scripts/bench replicas` writes this page from {rounds} rounds (method: `docs/benchmarks/README.md`). It starts the `mongod`
on the `PATH`, which conda-forge has in the package `mongodb`. Each ratio is Herald's figure divided by MongoDB's.

Both systems have three nodes, and acknowledge a write when it is in the journal on two of them. All nodes of a system share one
core and one disk, so the results show the total cost of replication, not the throughput of separate machines.
"""
DEBUG_BUILD = """\
**This `mongod` is a debug build, which is slower than a release, so the ratios favor Herald.** conda-forge's 8.0.23 and 8.3.7 are
debug builds, and its 7.0.34 is a release build.
"""
CPU_TEXT = "CPU time covers all processes of all three nodes, including the etcd of each Herald node."
MEMORY_TEXT = """\
The figure is the resident memory of the largest node after a run, including Herald's etcd. The systems stay up, and the cases
run in this order, so each row includes what the earlier cases left in memory."""
BYTES_TEXT = """\
The figure is `write_bytes` of `/proc/PID/io`, summed over all three nodes. It includes the journals, and the checkpoints that
SQLite and etcd write during the run. It excludes the file system's own journal and later compaction. MongoDB writes a checkpoint
once a minute, so its first column and the ratio usually include none. Its second column adds a checkpoint that is forced after
the run. MongoDB's cost under a steady load lies between the two."""
FAILOVER_TEXT = """\
The leader of an idle cluster gets `kill -9`, in Herald together with its etcd. A client then tries to create an account on the
other two nodes until one acknowledges the write. The rows differ in MongoDB's `electionTimeoutMillis`."""
METHOD = """\
- The same load generator sends all requests to the leader: MongoDB's primary, or the Herald node whose etcd leads. Each client
  has one connection and one request in flight. The idle system shares the load generator's core.
- An account has a UUID, a login, a name, two times and an IP address. It has no password, because hashing would dominate.
  MongoDB stores the UUID as `_id`, and has a unique index on the login.
- *Lookup* fetches one of {records:,} accounts by its login, and *reverse lookup* by its UUID, for {seconds:g} s. Neither system
  contacts another node for a read. MongoDB uses its default read concern, `local`, and no writes run at the same time.
- *Create*, *modify* and *delete* write {few:,.0f} accounts with 1 client, and {many:,.0f} with 32. *Modify* changes the login.
  MongoDB uses `w: "majority", j: true`. Its CPU time excludes the forced checkpoints.
- *{paced}* writes {paced_writes:,.0f} accounts at even intervals, each over a new connection. Its bytes include what the
  nodes write between the requests. The other cases write back to back, so more writes share each commit.
- Herald checks an admin token for *modify* and *delete*, and uses TLS between its nodes. MongoDB runs without authentication,
  TLS, retryable writes and diagnostic data collection. Its WiredTiger cache has the minimum size of {cache:g} GB, which holds
  all accounts.
"""


def ratios(figures: Figures, case: Case, path: tuple[str, ...]) -> list[float]:
    """Returns Herald's figure divided by MongoDB's, for each round."""
    return list(figures.pairs(case.name, path, (PLAIN, HERALD), (PLAIN, MONGODB)))


def warnings(results: dict[str, Any]) -> list[str]:
    return [DEBUG_BUILD] if any(run["result"].get("debug_build") for run in results["runs"]) else []


def target_rows(figures: Figures) -> Iterator[list[str]]:
    for case in WORKLOADS:
        yield judged(f"{case.title}: CPU time, × MongoDB", ratios(figures, case, CPU),
                     most=None if case.kind in ("modify", "delete") else MOST)
    worst = max(WORKLOADS, key=lambda case: min(ratios(figures, case, MEMORY), default=0))
    yield judged(f"Memory of a node in the worst case ({worst.name}), × MongoDB", ratios(figures, worst, MEMORY))


def targets(results: dict[str, Any]) -> str:
    return "\n".join([*verdicts(target_rows(Figures(results))), *warnings(results)])


def compared(figures: Figures, case: Case, path: tuple[str, ...], scale: float = 1) -> list[str]:
    return [case.title, *(cell(figures, case.name, system, path, scale=(scale,)) for system in SYSTEMS),
            with_range(ratios(figures, case, path))]


def failover_rows(figures: Figures) -> Iterator[list[str]]:
    for case in FAILOVERS:
        if figures.has(case.name):
            yield [f"{case.title} of {case.election_ms / 1000:g} s",
                   *(with_range(figures.values(case.name, system, ("failover_seconds",))) + figures.marks(case.name, system)
                     for system in SYSTEMS)]


def page(results: dict[str, Any]) -> str:
    figures, seconds = Figures(results), results["seconds"]
    cases = [case for case in WORKLOADS if figures.has(case.name)]

    def part(title: str, text: str, head: list[str], rows: list[list[str]]) -> list[str]:
        return list(section(title, table(["", *head], rows), text)) if rows else []

    return "\n".join([
        OPENING.format(rounds=results["rounds"]), *warnings(results),
        *part("CPU time per operation", CPU_TEXT,
              ["Herald, µs", "MongoDB, µs", "ratio", "Herald, requests/s · p99 ms", "MongoDB, requests/s · p99 ms"],
              [[*compared(figures, case, CPU), *(cell(figures, case.name, system, RATE, P99) for system in SYSTEMS)]
               for case in cases]),
        *part("Memory per node", MEMORY_TEXT, ["Herald, MiB", "MongoDB, MiB", "ratio"],
              [compared(figures, case, MEMORY, MIB) for case in cases]),
        *part("Bytes written to disk per operation", BYTES_TEXT,
              ["Herald, KiB", "MongoDB, KiB", "ratio", "MongoDB with a checkpoint, KiB"],
              [[*compared(figures, case, BYTES, KIB), cell(figures, case.name, MONGODB, CHECKPOINTED, scale=(KIB,))]
               for case in [*WORKLOADS, PACED] if figures.has(case.name) and case.kind not in READS]),
        *part("Failover: time until writes resume", FAILOVER_TEXT, ["Herald, s", "MongoDB, s"], list(failover_rows(figures))),
        "## Workload", "",
        METHOD.format(records=results["records"], seconds=seconds, few=WRITES[1] * seconds, many=WRITES[32] * seconds,
                      cache=CACHE_GB, paced=PACED.title, paced_writes=PACED_WRITES * seconds),
        *section("Hardware and configuration", setting(figures, disk(results)))])

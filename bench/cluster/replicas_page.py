"""The page and the targets of scripts/bench replicas."""

import statistics
from collections.abc import Iterator
from typing import Any

from cluster.replica_cases import ALONE, CASES, ETCD, REDIS, Case
from identity.identity_page import CPU, MIB, P50, P99, RATE, RSS, disk
from shared.common import HERALD, PLAIN
from shared.figures import NONE, Figures, cell, judged, section, setting, table, times, verdicts, with_range

NODE_CPU = ("own_cpu_us",)
NAMES = {HERALD: "Herald (3 nodes)", ALONE: "Herald standalone", ETCD: "etcd (3 nodes)", REDIS: "Redis (2 nodes)"}
COLUMNS = (("requests/s", RATE, 1), ("CPU/request, µs", CPU, 1), ("p50, ms", P50, 1), ("p99, ms", P99, 1), ("RSS, MiB", RSS, MIB))

OPENING = """\
# Replicated writes compared with etcd and Redis

`scripts/bench replicas` writes this page from {rounds} rounds of {seconds:g} s ([method and symbols](README.md#method)).

All nodes of a system share one core and one disk, so the results show the total cost of replication, not the throughput of
separate machines. CPU time and memory cover all processes, including the etcd of each Herald node. The *leader* is the node
whose etcd leads. While one system creates accounts, the idle systems share the load generator's core.

Herald serves `POST /v1/identities` without a password, etcd serves `Put`, and Redis serves `SET` followed by `WAIT 1 0`. All
three acknowledge a write when it is on two disks. Herald writes each batch of accounts to etcd, and every node then adds
the accounts to its own SQLite database. Herald's etcd uses TLS between the nodes, and the plain etcd does not.
Redis has `appendfsync always`.
"""


def ratios(figures: Figures, case: str, path: tuple[str, ...], other: str) -> list[float]:
    """Returns the Herald cluster's figure divided by that of the system `other`, for each round."""
    return list(figures.pairs(case, path, (PLAIN, HERALD), (PLAIN, other)))


def median(values: list[float]) -> float | None:
    return statistics.median(values) if values else None


def case_rows(figures: Figures, case: Case) -> Iterator[list[str]]:
    for system in case.systems:
        if (case.kind, system) == ("lookup", ALONE):  # Only the targets need these runs; identity.md has the figures.
            continue
        yield [case.title if system == HERALD else "", NAMES[system],
               *(cell(figures, case.name, system, path, scale=(scale,)) for _, path, scale in COLUMNS),
               "" if system == HERALD else with_range(ratios(figures, case.name, RATE, system))]


def target_rows(figures: Figures) -> Iterator[list[str]]:
    for case in CASES:
        if case.target:
            rounds = ratios(figures, case.name, RATE, ETCD)
            yield judged(f"{case.title}: rate, × etcd (rounds: {' '.join(map(times, rounds)) or NONE})", median(rounds),
                         least=case.target)
    yield judged("Lookups: rate, × standalone", median(ratios(figures, "lookups", RATE, ALONE)), least=0.95)
    yield judged("Lookups: CPU on the serving node, × standalone", median(ratios(figures, "lookups", NODE_CPU, ALONE)), most=1.05)


def targets(results: dict[str, Any]) -> str:
    return "\n".join(verdicts(target_rows(Figures(results))))


def page(results: dict[str, Any]) -> str:
    figures = Figures(results)
    return "\n".join([
        OPENING.format(rounds=results["rounds"], seconds=results["seconds"]),
        *table(["", "", *(title for title, _, _ in COLUMNS), "cluster's relative rate"],
               [row for case in CASES if figures.has(case.name) for row in case_rows(figures, case)]),
        *section("Hardware and configuration", setting(figures, disk(results)))])

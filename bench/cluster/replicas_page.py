"""The page of scripts/bench replicas."""

from collections.abc import Iterator
from typing import Any

from identity.identity_page import CPU, MIB, P50, P99, RATE, RSS, as_many, disk
from shared.common import HERALD, QUIET
from shared.figures import NONE, Figures, cell, configuration, judged, section, setting, table, times, verdicts
from shared.peers import REPLICATED, Site

ALONE = "alone"
OWN = ("own_cpu_us",)
NAMES = {HERALD: "Herald cluster (3)", ALONE: "Herald standalone", "etcd": "etcd (3)", "redis": "Redis (2)"}

OPENING = """\
# Replicated writes compared with etcd and Redis

`scripts/bench replicas` writes this page. Each result is the median of {rounds} runs of {seconds:g} s
([method](README.md#method)).
All nodes of a system share one core and one disk, so the results show the total cost of replication, not the throughput of
separate machines. *CPU* covers all processes of a system, including the etcd of each Herald node.

Requests go to one node unless stated otherwise. The replicated systems acknowledge a write when it is on more than one disk.
Herald serves `POST /v1/identities`, etcd serves `Put`, and Redis serves `SET` followed by `WAIT 1 0`.

\\* Other processes used more than {quiet:g} cores, or the latency between the cores was high. † The load generator was
saturated and may have limited the rate. ‡ Failed runs are excluded.
"""


def comparison(figures: Figures, case: str) -> Iterator[str]:
    rows = []
    for system, name in NAMES.items():
        if figures.median(case, system, RATE) is None:
            continue
        rows.append([name, *(cell(figures, case, system, path, scale=(scale,)) for path, scale in
                             ((RATE, 1), (CPU, 1), (P50, 1), (P99, 1), (RSS, MIB))),
                     NONE if system == HERALD else times(as_many(figures, case, RATE, system))])
    if rows:
        yield from table(["", "requests/s", "CPU/request, µs", "p50, ms", "p99, ms", "RSS, MiB", "cluster's relative rate"], rows)


def target_rows(figures: Figures) -> Iterator[list[str]]:
    yield judged("creates at 100 connections, × etcd", as_many(figures, "creates", RATE, "etcd"), least=5)
    yield judged("creates at 1 connection, × etcd", as_many(figures, "creates-1", RATE, "etcd"), least=0.7)
    yield judged("lookups, × standalone", as_many(figures, "lookups", RATE, ALONE), least=0.95)
    yield judged("lookup CPU on the serving node, × standalone", as_many(figures, "lookups", OWN, ALONE), most=1.05)


def targets(results: dict[str, Any]) -> str:
    return "\n".join(verdicts(target_rows(Figures(results))))


def page(results: dict[str, Any], cases: list[Any]) -> str:
    figures = Figures(results)
    return "\n".join([
        OPENING.format(rounds=results["rounds"], seconds=results["seconds"], quiet=QUIET),
        *(line for case in cases for line in section(case.title, comparison(figures, case.name))),
        *section("Hardware and configuration", setting(figures, disk(results))),
        *(configuration(NAMES[name], kind.config(Site())) for name, (kind, _) in REPLICATED.items()), ""])

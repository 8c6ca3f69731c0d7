"""Writes the report of scripts/bench signin."""

import statistics
from typing import Any

from shared.common import HERALD, PLAIN
from shared.figures import NONE, Figures, cell, judged, number, section, setting, table, verdicts

CPU, RSS, MIB = ("server_cpu_us",), ("server_rss",), 2**-20
NAMES = {HERALD: "Herald", "glewlwyd": "Glewlwyd", "slapd": "OpenLDAP"}
OPENING = """\
# Sign-in compared with Glewlwyd and OpenLDAP

`scripts/bench signin` writes this page from {rounds} rounds of {seconds:g} s (method: `docs/benchmarks/README.md`).
Each connection has one request in flight.
"""
COMPARISONS = {
    "tokens": ("glewlwyd", "Client credentials tokens", """\
One client requests `client_credentials` tokens on 16 connections. Herald encrypts each token and stores nothing. Glewlwyd signs
a JWT and records it in SQLite. It is configured for its lowest cost, with HS256 instead of RSA and a client secret that is not
hashed."""),
    "searches": ("slapd", "LDAP searches by uid", """\
100 connections search for random users among {records:,}, with `(uid=...)` and all attributes. Both servers return the same
attributes, and the users are in no groups. Herald checks an application's access at every request. OpenLDAP uses LMDB with an
index on `uid`, and the client binds as its root DN, which bypasses access control."""),
}
IDLE = """\
The server has {idle_users:,} users, one application, and one worker thread. Its resident memory (RSS) is read after it has
issued tokens and answered LDAP searches. The tables above show the memory with {records:,} users, all of which Herald
caches."""


def ratios(figures: Figures, case: str) -> list[float]:
    """Returns Herald's CPU time divided by its peer's, for each pair in which neither run failed."""
    return list(figures.pairs(case, CPU, (PLAIN, HERALD), (PLAIN, COMPARISONS[case][0])))


def comparison(figures: Figures, case: str) -> list[str]:
    rows = [[NAMES[system], cell(figures, case, system, CPU), cell(figures, case, system, ("per_second",)),
             cell(figures, case, system, ("latency", "p99")), cell(figures, case, system, RSS, scale=[MIB])]
            for system in (HERALD, COMPARISONS[case][0])]
    pairs = ratios(figures, case)
    ratio = f"{statistics.median(pairs):.2g} ({min(pairs):.2g} to {max(pairs):.2g})" if pairs else NONE
    return [*table(["", "CPU/request, µs", "requests/s", "p99, ms", "RSS, MiB"], rows),
            f"Herald's CPU time relative to its peer's: **{ratio}**.", ""]


def idle_mib(figures: Figures) -> float | None:
    size = figures.median("idle", HERALD, RSS)
    return float(size * MIB) if size else None


def page(results: dict[str, Any]) -> str:
    figures = Figures(results)
    lines = [OPENING.format(**results)]
    for case, (_, title, text) in COMPARISONS.items():
        lines += section(title, comparison(figures, case), text.format(**results))
    lines += section("Idle memory", table(["", "RSS, MiB"], [["Herald", number(idle_mib(figures))]]), IDLE.format(**results))
    return "\n".join([*lines, *section("Hardware and configuration", setting(figures))])


def targets(results: dict[str, Any]) -> str:
    figures = Figures(results)
    return "\n".join(verdicts([judged("CPU per token, relative to Glewlwyd", ratios(figures, "tokens"), most=0.1),
                               judged("CPU per LDAP search, relative to OpenLDAP", ratios(figures, "searches"), most=0.5),
                               judged("Idle memory with both protocols, MiB", idle_mib(figures), most=25)]))

"""Writes the report of scripts/bench forward."""

from typing import Any

from shared.common import HERALD, PLAIN
from shared.earlier import EARLIER
from shared.figures import NONE, Figures, cell, judged, section, setting, table, verdicts, with_range

CPU = ("server_cpu_us",)
NAMES = {HERALD: "Herald", "nginx": "nginx"}
OPENING = """\
# Forward authentication compared with nginx

`scripts/bench forward` writes this page from {rounds} rounds of {seconds:g} s (method: `docs/benchmarks/README.md`).
Herald checks valid cookies, and nginx responds to the same requests with `return 200`
and no access log. Each server has one worker. *Disk* is the sum of all runs.

The requests have a browser's headers and the cookies of {records} users, each of whom is in two groups and stays signed in.
Each of {connections} connections has one request in flight. Every response must have status 200, and Herald's must name
the right user.
"""
CASES = {
    "keep-alive": ("Persistent connections", ""),
    "reconnect": ("One connection per check", ""),
    "writes": ("Checks during other writes", """\
Herald also stores up to {messages} room messages and {sign_ins} sign-ins to the site per second, and its CPU time and
disk writes include that work. Each sign-in empties the cache of checked cookies. Passwords have a cheap hash, so that hashing
does not dominate."""),
}


def ratios(figures: Figures, case: str, peer: str = "nginx") -> list[float]:
    """Returns Herald's CPU time divided by the peer's, for each pair in which neither run failed."""
    return list(figures.pairs(case, CPU, (PLAIN, HERALD), (PLAIN, peer)))


def disk_bytes(figures: Figures, case: str, system: str) -> int | None:
    """Includes the disturbed runs, because other processes do not affect this figure."""
    counts = [run["disk_bytes"] for run in figures.runs.get((case, PLAIN, system), []) if "disk_bytes" in run]
    return sum(counts) if counts else None


def comparison(figures: Figures, case: str) -> list[str]:
    rows = [[name, cell(figures, case, system, CPU), cell(figures, case, system, ("per_second",)),
             cell(figures, case, system, ("latency", "p99")),
             NONE if (written := disk_bytes(figures, case, system)) is None else f"{written:,}"]
            for system, name in NAMES.items()]
    return [*table(["", "CPU/request, µs", "requests/s", "p99, ms", "disk, bytes"], rows),
            f"Herald's CPU time relative to nginx's: **{with_range(ratios(figures, case))}**.", ""]


def page(results: dict[str, Any]) -> str:
    figures = Figures(results)
    lines = [OPENING.format(**results)]
    for case, (title, text) in CASES.items():
        lines += section(title, comparison(figures, case), text.format(**results))
    return "\n".join([*lines, *section("Hardware and configuration", setting(figures))])


def targets(results: dict[str, Any]) -> str:
    figures = Figures(results)
    return "\n".join(verdicts([
        *(judged(f"CPU per check, relative to nginx: {case}", ratios(figures, case), most=2) for case in CASES),
        *(judged(f"CPU per check, relative to the earlier build: {case}", pairs, most=1.1)
          for case in CASES if (pairs := ratios(figures, case, EARLIER))),
        *(judged(f"Bytes written to disk: {case}", disk_bytes(figures, case, HERALD), most=0)
          for case in ("keep-alive", "reconnect"))]))

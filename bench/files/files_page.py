"""Writes the report of scripts/bench files."""

import statistics
from typing import Any

from shared.common import HERALD, PLAIN
from shared.figures import NONE, Figures, cell, judged, section, setting, table, verdicts

DOWNLOADS = {"first": "First download", "repeated": "Repeated download", "first-tls": "First download, TLS",
             "repeated-tls": "Repeated download, TLS"}
SIZES = ("10", "100")  # MiB
POSTING = {"single": "One server", "cluster": "Three nodes"}
CPU, RATE, P99 = ("cpu_ms_per_gib",), ("mib_per_second",), ("p99_ms",)

OPENING = """\
# Uploads and downloads

`scripts/bench files` writes this page from {rounds} rounds (method: `docs/benchmarks/README.md`).
"""
ABOUT_DOWNLOADS = """\
One client downloads a file of 100 MiB from the page cache for {seconds:g} s, and compares every byte. nginx serves the same file
with Debian's settings, which include `sendfile`, and checks no permission.

Herald verifies the file's checksum in a *first* download, which nginx does not do. A *repeated* download follows within five
minutes, and skips that check."""
ABOUT_MEMORY = """\
A new server receives one file, and sends it with and without TLS. The figures are its resident memory in MiB."""
ABOUT_POSTING = """\
One user posts {posts} room messages a second for {posting_seconds:g} s, while {uploaders} other users upload files as fast as the
server accepts them. In the cluster, each node has one uploader, and `herald.files.rate` has its default. The delay runs from
a message's scheduled time to its acknowledgement. A run fails if the server refuses a message, or accepts no upload."""


def download_ratios(figures: Figures, case: str) -> list[float]:
    return list(figures.pairs(case, CPU, (PLAIN, HERALD), (PLAIN, "nginx")))


def memory_ratios(figures: Figures) -> list[float]:
    return list(figures.pairs("memory", ("peak_mib",), (SIZES[1], HERALD), (SIZES[0], HERALD)))


def posting_ratios(figures: Figures, case: str) -> list[float]:
    return list(figures.pairs(case, P99, ("uploads", HERALD), ("quiet", HERALD)))


def with_range(ratios: list[float]) -> str:
    return f"**{statistics.median(ratios):.2f}** ({min(ratios):.2f} to {max(ratios):.2f})" if ratios else NONE


def page(results: dict[str, Any]) -> str:
    figures = Figures(results)
    downloads = [[title, *(cell(figures, case, system, path) for path in (CPU, RATE) for system in (HERALD, "nginx")),
                  with_range(download_ratios(figures, case))] for case, title in DOWNLOADS.items()]
    memory = [[f"{size} MiB", *(cell(figures, "memory", HERALD, (name,), variant=size)
                                for name in ("before_mib", "upload_mib", "peak_mib"))] for size in SIZES]
    posting = [[title, *(cell(figures, case, HERALD, ("p50_ms",), P99, variant=variant) for variant in ("quiet", "uploads")),
                with_range(posting_ratios(figures, case)), cell(figures, case, HERALD, RATE, variant="uploads")]
               for case, title in POSTING.items()]
    return "\n".join([
        OPENING.format(**results),
        *section("Downloads compared with nginx",
                 table(["", "Herald's CPU, ms/GiB", "nginx's CPU, ms/GiB", "Herald, MiB/s", "nginx, MiB/s", "CPU ratio"],
                       downloads),
                 ABOUT_DOWNLOADS.format(**results)),
        *section("Memory", table(["File", "Before", "Peak of the upload", "Peak with the downloads"], memory), ABOUT_MEMORY),
        *section("Posting during uploads",
                 table(["", "Quiet: p50 · p99, ms", "With uploads: p50 · p99, ms", "Ratio of p99", "Uploads, MiB/s"], posting),
                 ABOUT_POSTING.format(posting_seconds=results["seconds"] * results["posting_factor"], **results)),
        *section("Hardware and configuration", setting(figures))])


def targets(results: dict[str, Any]) -> str:
    figures = Figures(results)
    checks = [*((f"CPU per byte, relative to nginx: {case}", download_ratios(figures, case), None if "first" in case else 1.5)
                for case in DOWNLOADS),
              ("Peak memory with 100 MiB, relative to 10 MiB", memory_ratios(figures), 1.1),
              *((f"p99 during uploads, relative to quiet: {case}", posting_ratios(figures, case), 5) for case in POSTING)]
    return "\n".join(verdicts(judged(title, ratios, most=most) for title, ratios, most in checks))

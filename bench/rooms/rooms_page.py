"""The page and the targets of scripts/bench rooms."""

from collections.abc import Iterator
from typing import Any

from identity.identity_page import P99, RATE, RSS, disk
from rooms.room_cases import (ALWAYS, CASES, DEFAULT, FEW, FLOODED, FOLLOWED, LARGE, LONG, MANY, NO_THREADS, SMALL,
                              THREAD_MESSAGES, TYPICAL, Case)
from shared.common import HERALD, PLAIN
from shared.earlier import EARLIER
from shared.figures import Figures, cell, judged, number, section, setting, table, verdicts, with_range

CPU, MESSAGES = ("message_cpu_us",), ("published_per_second",)
PAGE, UNREAD, LIST = ("page_ms",), ("unread_ms",), ("list_us",)
STORING = {HERALD: "Herald", ALWAYS: "JetStream, sync always", DEFAULT: "JetStream, default sync"}
THREAD_PAGES = {NO_THREADS: "50 messages without replies", TYPICAL: "50 threads of 1 to 14 replies",
                LONG: "50 threads of 100 or more replies"}
POSITIONS = {"newest": ("newest_us",), "random": ("random_us",)}
MEMORY_TARGET = 1.1
EARLIER_TARGET = 1.1

OPENING = """\
# Stored room messages compared with NATS JetStream

`scripts/bench rooms` writes this page from {rounds} rounds (method: `docs/benchmarks/README.md`).
All nodes of a system share one core and one disk, so compare CPU time rather than rates.
"""

STORED = """\
There are 100 rooms unless stated otherwise. Each has ten subscribers, of which one or all publish. A publisher sends 300-byte
messages with idempotency keys over TCP for {seconds:g} s, and awaits each acknowledgement. Clients are spread over all nodes.
A cell shows CPU µs per message · messages per second. CPU time covers the ten deliveries and all processes, including etcd.

JetStream stores all rooms in one stream with a replica on each node, and republishes stored messages to plain subscriptions.
It therefore runs no consumers and checks no permissions. With its default `sync_interval` of two minutes, it acknowledges
messages that are not yet on disk, which Herald never does."""

HISTORY = """\
The messages of 100 rooms are interleaved, and the database file is in the page cache. One HTTP client requests pages from random
positions, and unread counts that all reach the limit of 100. The times are medians and include the Python client's overhead."""

THREADS = f"""\
Twelve rooms, four for each row, hold {THREAD_MESSAGES:,} interleaved messages. In the second row, 78% are replies.
A client requests pages with `replies=false`, as the web UI does, and checks every count of replies. The newest page stays in
SQLite's cache. The rows alternate, and show the server's CPU time. `--cases threads` runs only this part.
Long threads cost more, because the server counts up to 100 replies for each."""

FOLLOWING = """\
In the same database, two users request the first page of `/v1/threads`. Both get the same 100 threads, of which ten are unread.
`--cases following` runs only this part."""

ACCOUNTS = """\
100 connections create accounts without passwords. In the flood, 100 publishers each keep 16 stored messages in flight. The
ratio compares the p99 latency with that of the same servers without a flood."""


def cpu_ratios(figures: Figures, case: Case, other: str) -> list[float]:
    return list(figures.pairs(case.name, CPU, (PLAIN, HERALD), (PLAIN, other)))


def variant_ratios(figures: Figures, case: Case, path: tuple[str, ...], above: str, below: str) -> list[float]:
    """Returns the ratio between two of Herald's variants in each round."""
    return list(figures.pairs(case.name, path, (above, HERALD), (below, HERALD)))


def growth(figures: Figures, case: Case, path: tuple[str, ...]) -> list[float]:
    return variant_ratios(figures, case, path, LARGE, SMALL)


def flood_ratios(figures: Figures, case: Case) -> list[float]:
    return variant_ratios(figures, case, P99, FLOODED, PLAIN)


def measured(figures: Figures, *kinds: str) -> list[Case]:
    return [case for case in CASES if case.kind in kinds and figures.has(case.name)]


def optional_table(head: list[str], rows: list[list[str]]) -> list[str]:
    return list(table(head, rows)) if rows else []


def stored_table(figures: Figures) -> list[str]:
    return optional_table(
        ["", *STORING.values(), "CPU, × sync always", "CPU, × default sync"],
        [[case.title, *(cell(figures, case.name, system, CPU, MESSAGES) for system in STORING),
          with_range(cpu_ratios(figures, case, ALWAYS)), with_range(cpu_ratios(figures, case, DEFAULT))]
         for case in measured(figures, "stored")])


def history_table(figures: Figures) -> list[str]:
    rows = (("Page of 50, ms", PAGE), ("Unread counts for 20 rooms, ms", UNREAD))
    sizes = (number(figures.median("history", HERALD, ("messages",), variant)) for variant in (SMALL, LARGE))
    return optional_table(
        ["", *(f"{size} messages" for size in sizes), "ratio"],
        [[title, *(cell(figures, case.name, HERALD, path, variant=variant) for variant in (SMALL, LARGE)),
          with_range(growth(figures, case, path))] for case in measured(figures, "history") for title, path in rows])


def threads_table(figures: Figures) -> list[str]:
    def cells(variant: str) -> Iterator[str]:
        for path in POSITIONS.values():
            yield cell(figures, "threads", HERALD, path, variant=variant)
            ratios = figures.pairs("threads", path, (variant, HERALD), (NO_THREADS, HERALD))
            yield with_range([] if variant == NO_THREADS else ratios)

    return optional_table(["", "newest page, µs", "ratio", "random page, µs", "ratio"],
                          [[title, *cells(variant)] for variant, title in THREAD_PAGES.items() if figures.has("threads")])


def list_ratios(figures: Figures, case: Case) -> list[float]:
    return variant_ratios(figures, case, LIST, MANY, FEW)


def following_table(figures: Figures) -> list[str]:
    return optional_table(
        ["", *(f"following {count:,}" for count in FOLLOWED.values()), "ratio"],
        [["CPU, µs", *(cell(figures, case.name, HERALD, LIST, variant=variant) for variant in FOLLOWED),
          with_range(list_ratios(figures, case))] for case in measured(figures, "following")])


def accounts_table(figures: Figures) -> list[str]:
    return optional_table(
        ["", "accounts/s", "p99, ms", "p99 ratio", "messages/s of the flood"],
        [[case.title, *(cell(figures, case.name, HERALD, path, variant=FLOODED) for path in (RATE, P99)),
          with_range(flood_ratios(figures, case)), cell(figures, case.name, HERALD, MESSAGES, variant=FLOODED)]
         for case in measured(figures, "accounts")])


def target_rows(figures: Figures) -> Iterator[list[str]]:
    for case in measured(figures, "stored"):
        yield judged(f"{case.title}: CPU, × JetStream with sync always", cpu_ratios(figures, case, ALWAYS), case.target)
        if ratios := cpu_ratios(figures, case, EARLIER):
            yield judged(f"{case.title}: CPU, × the earlier build", ratios, EARLIER_TARGET)
    for case in measured(figures, "history"):
        yield judged("Page of 50, × a tenth of the history", growth(figures, case, PAGE), case.target)
        yield judged("Unread counts, × a tenth of the history", growth(figures, case, UNREAD), case.target)
        yield judged("Memory, × a tenth of the history", growth(figures, case, RSS), MEMORY_TARGET)
    for case in measured(figures, "threads"):
        for position, path in POSITIONS.items():
            yield judged(f"50 threads, {position} page: CPU, × 50 messages without replies",
                         variant_ratios(figures, case, path, TYPICAL, NO_THREADS), case.target)
    for case in measured(figures, "following"):
        yield judged(f"List of {FOLLOWED[MANY]:,} threads: CPU, × {FOLLOWED[FEW]} threads",
                     list_ratios(figures, case), case.target)
    for case in measured(figures, "accounts"):
        yield judged(f"{case.title}: p99 of account changes in a flood, × alone", flood_ratios(figures, case), case.target)


def targets(results: dict[str, Any]) -> str:
    return "\n".join(verdicts(target_rows(Figures(results))))


def page(results: dict[str, Any]) -> str:
    figures = Figures(results)
    return "\n".join([
        OPENING.format(rounds=results["rounds"]),
        *section("Stored messages", stored_table(figures), STORED.format(seconds=results["seconds"])),
        *section("History and unread counts", history_table(figures), HISTORY),
        *section("Threads", threads_table(figures), THREADS),
        *section("Followed threads", following_table(figures), FOLLOWING),
        *section("Account changes during a flood of messages", accounts_table(figures), ACCOUNTS),
        *section("Hardware and configuration", setting(figures, disk(results)))])

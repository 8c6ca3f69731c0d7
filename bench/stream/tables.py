"""The page and the targets of scripts/bench fanout."""

import statistics

from shared import figures as figures_of
from shared.common import HERALD, LIMIT, PLAIN
from shared.figures import NONE, cell, judged, section, setting, table, times, verdicts
from stream.cases import BUN, BY_NAME, CASES, NATS, OTHER_CASES, REDIS, SSE, STALLED, TCP_CASES, TLS_CASES, WEB_CASES

NAMES = {HERALD: "Herald", SSE: "Herald SSE", BUN: "Bun", NATS: "NATS", REDIS: "Redis", LIMIT: "baseline"}
CPU, SPEED, BYTES = ("server_cpu_per_million",), ("deliveries_per_second",), ("bytes_per_delivery",)
P50, P99 = ("latency", "p50"), ("latency", "p99")
RSS, EACH = ("server_rss",), ("server_rss_per_connection",)
SHAPE = "subscribers, window"


class Figures(figures_of.Figures):
    def saturates(self, case):
        return BY_NAME[case].rate == 0

    def cpu_ratios(self, case, system, other):
        return self.pairs(case.name, CPU, (PLAIN, system), (PLAIN, other))


# --- tables -------------------------------------------------------------------------------------------------

def shape(case):
    return f"{case.readers:,}, {case.window}"


def ratio_cell(ratios):
    return f"{times(statistics.median(ratios))} ({times(min(ratios))}–{times(max(ratios))})" if ratios else NONE


def comparison(figures, cases, heading, title, pairs, paths=(CPU, SPEED), scale=(1, 1e-6)):
    """Returns a table with a row for each measured case, and columns for each system and each pair of systems."""
    cases = [case for case in cases if figures.has(case.name)]
    systems = [system for system in NAMES if any(system in case.systems for case in cases)]
    rows = [[title(case), *(cell(figures, case.name, system, *paths, scale=scale) for system in systems),
             *(ratio_cell(figures.cpu_ratios(case, *pair)) for pair in pairs)] for case in cases]
    head = [heading, *(NAMES[system] for system in systems), *(f"{NAMES[one]} ÷ {NAMES[other]}" for one, other in pairs)]
    return table(head, rows) if rows else []


def of_kind(kind):
    return [case for case in CASES if case.kind == kind]


def memory(figures):
    def title(case):
        return ("WebSocket or SSE" if case.web else "TCP") + (" with TLS" if case.tls else "")
    return comparison(figures, of_kind("idle"), "", title, (), (EACH,), (1,))


def stalled(figures):
    rows = [[NAMES[system], *(cell(figures, case.name, system, RSS, scale=(2**-20,), variant=variant) for variant in (PLAIN, STALLED))]
            for case in of_kind("stuck") if figures.has(case.name) for system in case.systems]
    return table(["", "all read, MiB", "one is stalled, MiB"], rows) if rows else []


def others(figures):
    rows = [[f"{case.name} {variant}".strip(), NAMES[system],
             cell(figures, case.name, system, CPU, SPEED, P99, scale=(1, 1e-6), variant=variant)]
            for case in OTHER_CASES if figures.has(case.name) for system in case.systems for variant in case.variants]
    return table(["case", "system", "CPU · throughput · p99 in ms"], rows) if rows else []


def sizes(figures, case):
    """Returns a sentence about the bytes per delivery in this case."""
    parts = [f"{size:.0f} ({NAMES[system]})" for system in case.systems if (size := figures.median(case.name, system, BYTES))]
    return f" Bytes per delivery: {', '.join(parts)}." if parts else ""


# --- targets ------------------------------------------------------------------------------------------------

# These limits only detect regressions. A CPU ratio may be about a quarter above its recorded median.
REGRESSION_LIMITS = {("web-100", HERALD): 0.75, ("web-100-window-1", HERALD): 1.4, ("web-1000-window-1", HERALD): 1.4,
                     ("tls-100-window-1", HERALD): 2, ("tls-1000-window-1", HERALD): 1.5, ("web-100", SSE): 1.4}
IDLE_TLS_BYTES = 24 * 1024  # OpenSSL alone takes 21 KiB (docs/decisions/0017-tls.md).


def target_rows(figures):
    def row(title, case, system, other, most):
        return judged(f"{title}, {case.readers:,} subscribers, window {case.window}: CPU, × {NAMES[other]}",
                      figures.cpu_ratios(case, system, other), REGRESSION_LIMITS.get((case.name, system), most))

    yield from (row("WebSocket", case, HERALD, BUN, 0.5) for case in WEB_CASES)
    yield from (row("WebSocket with TLS", case, HERALD, BUN, 1) for case in TLS_CASES)
    yield from (row("SSE", case, SSE, HERALD, 1.1) for case in WEB_CASES)
    yield judged("Idle WebSocket, bytes", figures.median("idle-web", HERALD, EACH), 2000)
    yield judged("Idle WebSocket with TLS, bytes", figures.median("idle-web-tls", HERALD, EACH), IDLE_TLS_BYTES)
    yield judged("Idle TCP connection with TLS, bytes", figures.median("idle-tls", HERALD, EACH), IDLE_TLS_BYTES)
    for case in of_kind("post"):
        yield judged(f"POST with a {case.credential}: CPU, × Bun", figures.cpu_ratios(case, HERALD, BUN))


def targets(results):
    """Returns the table of the targets that were measured."""
    return "\n".join(verdicts(row for row in target_rows(Figures(results)) if row[1] != NONE))


# --- the page -----------------------------------------------------------------------------------------------

OPENING = """\
# Message delivery compared with Bun (uWebSockets), NATS and Redis

`scripts/bench fanout` writes this page from {rounds} rounds of {seconds:g} s (method: `docs/benchmarks/README.md`).
One client publishes 300-byte messages. The *window* is the number of messages in flight, and a window of 1 is typical of chat.
A cell shows server CPU µs per delivery · million deliveries per second. A CPU ratio above 1 means that Herald loses.

![Server CPU time per delivery](fanout.svg)
"""
WEBSOCKET = """\
Bun runs `bench/stream/bun_server.js`, which parses, stamps and publishes each message. Unlike Herald, it keeps no messages for
clients that reconnect. The SSE case has the same WebSocket publisher, and each event carries a cursor."""
TLS = "Both servers use TLS 1.3 with AES-128-GCM."
TCP = "The baseline (`bench/stream/limit.c`) only makes the same `send` calls as Herald."
LATENCY = "A cell shows the p50 · p99 latency in ms over TCP."
POST = """\
100 connections each keep one `POST /v1/activities` in flight, and one WebSocket subscribes. Bun checks no credentials.
A cell shows CPU µs per request · requests per second."""
ROOMS = "Each room, a subject in NATS, has ten TCP subscribers, of which one publishes. Nothing is stored."
STUCK = """\
One run shows the server's RSS with 20 TCP subscribers, and with another that never reads. Herald disconnects that subscriber when
it falls a whole ring buffer (64 MiB, most of its memory here) behind. Redis is configured not to."""
MEMORY = "One run shows the growth of the server's RSS in bytes per connection, after 10,000 clients have each received messages."
CONFIGURATION = "Herald runs with `--shards 1`.\n"


def page(results):
    figures = Figures(results)
    latency = [case for case in of_kind("load") if case.rate and case.usual]
    return "\n".join([
        OPENING.format(rounds=results["rounds"], seconds=results["seconds"]),
        *section("WebSocket and SSE", comparison(figures, WEB_CASES, SHAPE, shape, [(HERALD, BUN), (SSE, HERALD)]),
                 WEBSOCKET + sizes(figures, WEB_CASES[0])),
        *section("WebSocket with TLS", comparison(figures, TLS_CASES, SHAPE, shape, [(HERALD, BUN)]), TLS),
        *section("TCP", comparison(figures, TCP_CASES, SHAPE, shape, [(HERALD, NATS), (HERALD, REDIS)]),
                 TCP + sizes(figures, TCP_CASES[0])),
        *section("Latency", comparison(figures, latency, "subscribers, messages per second",
                                       lambda case: f"{case.readers:,}, {case.rate:,}", (), (P50, P99), ()), LATENCY),
        *section("Publishing over HTTP", comparison(figures, of_kind("post"), "credential", lambda case: case.credential,
                                                    [(HERALD, BUN)], scale=()), POST),
        *section("Live-only rooms", comparison(figures, [case for case in CASES if case.rooms], "rooms, window in each",
                                               lambda case: f"{case.rooms:,}, {case.window // case.rooms}",
                                               [(HERALD, NATS)]), ROOMS + sizes(figures, BY_NAME["rooms-100-1"])),
        *section("A stalled subscriber", stalled(figures), STUCK),
        *section("Memory per idle connection", memory(figures), MEMORY),
        *section("Other cases", others(figures)),
        *section("Hardware and configuration", setting(figures)), CONFIGURATION])

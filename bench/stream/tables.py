"""The page of scripts/bench fanout: results.json as tables of medians, ratios, and the targets."""

import statistics

from shared import figures as figures_of
from shared.common import ARGON2ID, HERALD, LIMIT, PLAIN, QUIET
from shared.figures import NONE, cell, configuration, judged, number, quotient, section, setting, table, times, verdicts
from shared.peers import KINDS, Site
from stream.cases import ALL, BY_NAME, CASES, CURSORS, Case, DISTURBED_BY, MOSQUITTO, NATS, REDIS

NAMES = {HERALD: "Herald", LIMIT: "baseline", NATS: "NATS", REDIS: "Redis", MOSQUITTO: "Mosquitto"}
CPU, SPEED = ("server_cpu_per_million",), ("deliveries_per_second",)
P50, P99, P999 = ("latency", "p50"), ("latency", "p99"), ("latency", "p999")
SECONDS, RSS, EACH = ("seconds",), ("server_rss",), ("server_rss_per_connection",)
RATE = ("per_cpu_second",)


class Figures(figures_of.Figures):
    def saturates(self, case):
        return BY_NAME[case].rate == 0


# --- tables -------------------------------------------------------------------------------------------------

def saturated(figures, names, first, title):
    wanted = [case for case in names if figures.has(case)]
    if not wanted:
        return
    systems = [one for one in ALL if any(figures.median(case, one, CPU) for case in wanted)]
    peers = (NATS, REDIS)
    yield from table(
        [first, *(NAMES[one] for one in systems), "CPU ratio, Herald to best peer"],
        [[title(BY_NAME[case]), *(cell(figures, case, one, CPU, SPEED, scale=(1, 1e-6)) for one in systems),
          times(figures.ratio(case, CPU, HERALD, peers))] for case in wanted])


def rates(figures):
    wanted = [case.name for case in CASES if case.name.startswith("rate-") and figures.has(case.name)]
    if not wanted:
        return
    systems = [one for one in ALL if any(figures.median(case, one, CPU) for case in wanted)]
    yield from table(
        ["subscribers, messages per second", *(NAMES[one] for one in systems)],
        [[f"{BY_NAME[case].readers:,}, {BY_NAME[case].rate:,}/s",
          *(cell(figures, case, one, CPU, P50, P99, P999) for one in systems)] for case in wanted])


def trees(figures):
    rows = []
    for case, single in (("tree-100", "sat-100-1-300"), ("tree-1000", "sat-1000-1-300")):
        if not figures.has(case):
            continue
        row = [f"{BY_NAME[case].readers:,}"]
        for system in (HERALD, NATS):
            three, one = figures.median(case, system, CPU), figures.median(single, system, CPU)
            row += [cell(figures, case, system, CPU, SPEED, scale=(1, 1e-6)),
                    times(three / one if three and one else None)]
        rows.append(row)
    if rows:
        yield from table(["subscribers", "Herald tree", "CPU ratio to one server", "NATS cluster",
                          "CPU ratio to one server"], rows)


def cursors(figures):
    """What it costs that clients may go on where they were, pair by pair: the machine changes between them."""
    plain, asking = (figures.runs.get(("tree-cursors", variant, HERALD), []) for variant in (PLAIN, CURSORS))
    ratios = [other[CPU[0]] / one[CPU[0]] for one, other in zip(plain, asking) if CPU[0] in one and CPU[0] in other]
    if ratios:
        yield from table(["without cursors", "with cursors", "median ratio of paired runs"],
                         [[*(spread(figures, "tree-cursors", HERALD, CPU, variant) for variant in (PLAIN, CURSORS)),
                           f"{times(statistics.median(ratios))} ({times(min(ratios))} to {times(max(ratios))})"]])


def rooms(figures):
    rows = [[f"{case.readers:,} in {case.rooms:,}", str(case.window // case.rooms),
             *(spread(figures, case.name, one, CPU, PLAIN) for one in (HERALD, NATS)),
             times(figures.ratio(case.name, CPU, HERALD, [NATS]))]
            for case in CASES if case.rooms and figures.has(case.name)]
    if rows:
        yield from table(["subscribers in rooms", "window per room", "Herald", "NATS", "ratio to NATS"], rows)


def connections(figures):
    rows = []
    if figures.has("storm"):
        rows.append(["time to connect 10,000 clients at once, s",
                     *(cell(figures, "storm", one, SECONDS) for one in ALL)])
        rows.append(["server CPU time to connect them, s",
                     *(cell(figures, "storm", one, ("server_cpu_seconds",)) for one in ALL)])
    if figures.has("idle"):
        rows.append(["RSS per idle connection, bytes",
                     *(cell(figures, "idle", one, EACH) for one in ALL)])
    if rows:
        yield from table(["", *(NAMES[one] for one in ALL)], rows)


def spread(figures, case, system, path, variant, scale=1):
    values = [value * scale for value in figures.values(case, system, path, variant)]
    if not values:
        return "failed" if (case, variant, system) in figures.runs else NONE
    return f"{number(statistics.median(values))} ({number(min(values))} to {number(max(values))})" + \
        figures.marks(case, system, variant)


def pairs(figures):
    """Cases with and without what may disturb them."""
    rows = []
    what = {"stuck": "stalled subscriber", "logins": "logins"}
    for case in CASES:
        if DISTURBED_BY not in case.variants or not figures.has(case.name):
            continue
        load = f"{case.rate:,}/s" if case.rate else f"window {case.window}"
        words = f"{what[case.kind]}; {case.readers:,} subscribers, {case.size:,} B, {load}" + \
            ("" if case.pinned else ", unpinned")
        for system in case.systems:
            if not figures.counted(case.name, system, PLAIN):
                continue
            rows.append([words, NAMES[system],
                         *(" → ".join(cell(figures, case.name, system, path, scale=(scale,), variant=variant)
                                      for variant in (PLAIN, DISTURBED_BY))
                           for path, scale in ((P99, 1), (SPEED, 1e-6), (RSS, 2**-20))),
                         str(sum(figures.values(case.name, system, ("lapped",), DISTURBED_BY)) or NONE)])
    if rows:
        yield from table(["case", "system", "p99, ms", "throughput", "RSS, MiB", "disconnects in all runs"], rows)


def sizes(figures):
    """What each protocol makes of an activity."""
    rows = []
    for size in (100, 300, 4096):
        case = f"sat-100-1-{size}"
        wires = [figures.median(case, one, ("wire",)) for one in ALL]
        if any(wires):
            rows.append([f"{size:,}", *(number(wire) for wire in wires)])
    if rows:
        yield from table(["message size, bytes", *(NAMES[one] for one in ALL)], rows)


# --- targets ------------------------------------------------------------------------------------------------

def stuck_row(figures):
    alone = figures.values("stuck", HERALD, P99, PLAIN)
    beside = figures.median("stuck", HERALD, P99, DISTURBED_BY)
    bound = f"≤ {number(max(alone))}, the maximum of {len(alone)} runs without" if alone else NONE
    if not alone or beside is None:
        return ["6 p99 of 1,000 subscribers with one stalled, ms", NONE, bound, "not measured"]
    return ["6 p99 of 1,000 subscribers with one stalled, ms", number(beside), bound,
            "met" if beside <= max(alone) else "**not met**"]


def growth(figures):
    """MiB that the server has more with a stuck reader than without."""
    with_it = figures.median("stuck", HERALD, RSS, DISTURBED_BY)
    without = figures.median("stuck", HERALD, RSS, PLAIN)
    return max(0.0, (with_it - without) / 2**20) if with_it and without else None


def target_rows(figures):
    peers = (NATS, REDIS)
    for readers, publishers in ((100, 1), (1000, 1), (100, 4), (1000, 4)):
        case, where = f"sat-{readers}-{publishers}-300", f"{readers:,} / {publishers}"
        yield judged(f"1 {where}: CPU, × best peer", figures.ratio(case, CPU, HERALD, peers), most=0.5)
        yield judged(f"1 {where}: CPU, × baseline", figures.ratio(case, CPU, HERALD, [LIMIT]), most=1.5)
        yield judged(f"1 {where}: throughput, × best peer", figures.ratio(case, SPEED, HERALD, peers, max), least=2)
    for readers in (100, 1000):
        yield judged(f"1 WebSocket, {readers:,} subscribers: CPU, × best peer",
                     figures.ratio(f"web-{readers}", CPU, HERALD, (NATS, MOSQUITTO)), most=0.5)
    for case, where in (("window-1", "window 1"), ("rate-100-250", "100 subscribers, 250/s"),
                        ("rate-1000-50", "1,000 subscribers, 50/s")):
        yield judged(f"2 {where}: CPU, × Redis", figures.ratio(case, CPU, HERALD, [REDIS]), most=1)
        yield judged(f"2 {where}: p99, × Redis", figures.ratio(case, P99, HERALD, [REDIS]), most=1)
    yield judged("3 1,000 subscribers, 3,000/s: p99, × Redis",
                 figures.ratio("rate-1000-3000", P99, HERALD, [REDIS]), most=0.6)
    yield judged("4 RSS of an idle connection, bytes", figures.median("idle", HERALD, EACH), most=800)
    yield judged("5 10,000 connect: time, × Redis", figures.ratio("storm", SECONDS, HERALD, [REDIS]), most=1)
    yield stuck_row(figures)
    yield judged("6 extra RSS with a stalled subscriber, MiB", growth(figures), most=1)
    for case, single in (("tree-100", "sat-100-1-300"), ("tree-1000", "sat-1000-1-300")):
        yield judged(f"7 tree of 3, {BY_NAME[case].readers:,} subscribers: CPU, × one server",
                     quotient(figures.median(case, HERALD, CPU), figures.median(single, HERALD, CPU)), most=1.2)
    for case, where in (("logins", "one core"), ("logins-free", "unpinned")):
        yield judged(f"8 p99 while 20 logins/s are hashed, {where}: × without",
                     quotient(figures.median(case, HERALD, P99, DISTURBED_BY), figures.median(case, HERALD, P99)),
                     most=1.5)
    yield judged("8 p99 of the baseline while 20 hashes/s run, unpinned: × without",
                 quotient(figures.median("logins-free", LIMIT, P99, DISTURBED_BY),
                          figures.median("logins-free", LIMIT, P99)))
    yield judged("8 logins per CPU second: × argon2id alone",
                 quotient(figures.median("hashing", HERALD, RATE), figures.median("hashing", ARGON2ID, RATE)),
                 least=0.95)
    for case in CASES:
        if case.rooms:
            yield judged(f"9 {case.rooms:,} rooms, window {case.window // case.rooms} in each: CPU, × NATS",
                         figures.ratio(case.name, CPU, HERALD, [NATS]), most=1)


def targets(figures):
    return "\n".join(verdicts(target_rows(figures)))


# --- the page -----------------------------------------------------------------------------------------------

def configurations():
    """What the servers are told."""
    yield HERALD_IS_TOLD
    for name, kind in KINDS.items():
        yield configuration(NAMES[name], kind.config(Site()))


OPENING = """\
# Message delivery compared with NATS, Redis and Mosquitto

`scripts/bench fanout` writes this page. Each result is the median of {rounds} runs of {seconds:g} s ([method](README.md#method)).
*CPU* is server CPU seconds per million deliveries. *Throughput* is million deliveries per second. The *baseline*
(`bench/stream/limit.c`) is a minimal server that only makes the same `send` calls as Herald. The *window* is the maximum
number of messages that are published but not yet delivered to all subscribers. There is one publisher unless stated otherwise.

\\* Other processes used more than {quiet:g} cores, or the latency between the cores was high. † The load generator was
saturated and may have limited the rate. ‡ Failed runs are excluded.

![Server CPU seconds per million deliveries](fanout.svg)
"""
WINDOW = "One `send` call carries at most one window of messages."
WEBSOCKETS = "Herald sends a cursor with each message. NATS and Mosquitto use their own protocols inside the frames."
ROOMS = """\
Each cell is the median, with the range in parentheses. A room is a group in Herald and a subject in NATS. One of its ten
subscribers publishes. Each Herald subscriber has an account with a cheap imported password hash; logins are not measured."""
CONNECTIONS = "The clients use TCP without TLS. They log in anonymously (Herald) or subscribe (the other systems)."
PAIRS = """\
Each cell shows the result without → with the extra load. A stalled subscriber never reads from its socket. Herald disconnects it
when it falls a whole ring buffer behind, NATS may disconnect it, and Redis is configured not to. The login cases add 20 logins
per second, each with a new connection and a password hash."""
UNPINNED = "Herald uses its default thread counts, and the server competes with the load generator for both cores."
HERALD_IS_TOLD = """\
- Herald: `--shards 1 --hash-threads 1 --connections-per-address 0`. Unpinned cases omit the first two options, login cases
  add `--verified-ttl 0`, and cases with a stalled subscriber use a 1 MiB ring buffer."""


def page(results):
    figures = Figures(results)
    windows = ["window-1", "window-16", "window-1024"]
    points = [case.name for case in CASES if case.name.startswith("sat-")]
    free = [case.name for case in CASES if case.name.startswith("free-")]
    shape = "subscribers / publishers / size"
    return "\n".join([
        OPENING.format(rounds=results["rounds"], seconds=results["seconds"], quiet=QUIET),
        *section("Maximum throughput, window 256: CPU · throughput", saturated(figures, points, shape, Case.title)),
        *section("Window size, 100 subscribers, 300 B: CPU · throughput",
                 saturated(figures, windows, "window", lambda case: str(case.window)), WINDOW),
        *section("WebSocket, 300 B, window 256: CPU · throughput",
                 saturated(figures, ["web-100", "web-1000"], "subscribers", lambda case: f"{case.readers:,}"), WEBSOCKETS),
        *section("Latency at a fixed rate, 300 B: CPU · p50 · p99 · p99.9 in ms", rates(figures)),
        *section("Three servers on one core, 300 B: CPU · throughput", trees(figures)),
        *section("Cursors, five servers on one core, 100 subscribers: CPU", cursors(figures)),
        *section("Rooms of ten, 300 B: CPU", rooms(figures), ROOMS),
        *section("Connections", connections(figures), CONNECTIONS),
        *section("Stalled subscribers and concurrent logins", pairs(figures), PAIRS),
        *section("Without CPU pinning: CPU · throughput",
                 saturated(figures, free, shape, Case.title), UNPINNED),
        *section("Bytes per delivery", sizes(figures)),
        *section("Hardware and configuration", setting(figures)), *configurations(), ""])

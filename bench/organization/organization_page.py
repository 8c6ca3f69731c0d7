"""The targets and the page of scripts/bench organization."""

from collections.abc import Iterator
from typing import Any

from shared.figures import NONE, judged, number, table, verdicts

SMALL, MEDIUM, LARGE = SIZES = (500, 5000, 20000)
RELEASE = "0.2.0"
ONE_PAGE = {"load": "One page load", "switch": "Switching to a class and back to General",
            "mention": "A search for a user to mention"}
# The events run in this order. Each is a method of scenarios.Organization.
EVENTS = ONE_PAGE | {
    "arrival": "Everybody arriving", "idle": "An idle minute", "add": "Adding a user",
    "forward": "The longest forward-auth wait while a user is added", "disable": "Disabling a user", "delete": "Deleting a user",
    "topic": "A new topic", "departures": "200 users disconnecting", "reactions": "200 reactions within 20 s",
    "restart": "A restart with everybody reconnecting"}
# The largest permitted share of the bytes that the release sent. Times are not compared with stored figures, because they depend
# on the machine and the day.
SHARES = {"arrival": 0.15, "add": 0.02, "disable": 0.02, "delete": 0.02, "topic": 0.02, "departures": 0.02, "restart": 0.15}
NAMES = {"cpu": "CPU", "bytes": "bytes", "wait": "time"}

Figures = dict[str, dict[str, Any]]     # the results of one size, by event

METHOD = """## Method

- The server is private and has one worker thread. It shares the machine with the clients, which use HTTP without TLS.
- Each user has five groups (four of 25 members and one of about 150), four user rooms of 5 to 25 members, and eight direct
  conversations. Four rooms have unread messages. A third of the users have an avatar.
- Chromium shows General and its member list in a window of 1440 × 900, with a warm cache. Its requests at each event are
  recorded. The event then happens again, and a light client for every other online user sends those requests with its own
  IDs. The light clients also hold the page's subscription. An unexpected status or a lost event fails the run.
- A client varies each recorded pause of more than a second between zero and twice its length, as the page's random delays do.
- Periodic polls count only in the idle minute, but work that a page postpones until its next poll counts towards the event.
  Heartbeats count wherever they occur.
- In the idle minute, a tenth of the pages are in use. The others are visible, but have had no input for ten minutes. Both kinds
  are recorded from the measured build.
- The users arrive within 30 s, or as fast as 32 simultaneous page loads allow. Each signs in with a cheap password hash.
- The first three rows are for one page, and are medians of seven batches of 20 clients.
  The other rows are totals. A change of a user or topic that ends within 3 s is the median of five runs, and the rest run once.
  The forward-auth wait is the longest of its runs.
- A light client does not react to what it receives, so the table omits the requests of a changed user's classmates, and
  requests that an overload would cause. A page in another room whose member list is closed also sends one request
  after a deletion.
- The memory is that of a server behind a proxy, with one connection for each page and no TLS. A browser that connects directly
  keeps up to five further connections for a minute."""


def ratio(above: Figures, below: Figures, event: str, field: str) -> float | None:
    if event not in above or event not in below:
        return None
    first, second = above[event][field], below[event][field]
    return first / second if second else float("inf") if first else 1


def peak_mib(figures: Figures) -> float | None:
    return max((result["memory"] / 2**20 for result in figures.values()), default=None)


def checks(results: dict[int, Figures], earlier: Figures) -> Iterator[list[str]]:
    small, medium, large = (results.get(size, {}) for size in SIZES)
    for event, title in ONE_PAGE.items():
        yield judged(f"{title}: bytes, 20,000 ÷ 500 users", ratio(large, small, event, "bytes"), most=1.5)
        if event in large and large[event]["cpu"] < 0.005:
            yield judged(f"{title}: CPU with 20,000 users, ms", large[event]["cpu"] * 1000, most=5)
        else:
            yield judged(f"{title}: CPU, 20,000 ÷ 500 users", ratio(large, small, event, "cpu"), most=3)
    for event, share in SHARES.items():
        yield judged(f"{EVENTS[event]}: bytes ÷ {RELEASE}", ratio(medium, earlier, event, "bytes"), most=share)
    if reactions := medium.get("reactions"):
        yield judged(f"{EVENTS['reactions']}: kB for each page", reactions["bytes"] / reactions["clients"] / 1000, most=100)
    for event in (*SHARES, "reactions", "forward"):
        for field in ["wait"] if event == "forward" else ["cpu", "bytes"]:
            yield judged(f"{EVENTS[event]}: {NAMES[field]}, 20,000 ÷ 5,000 users", ratio(large, medium, event, field), most=6)
    yield judged("Peak memory with 20,000 users, MiB", peak_mib(large), most=256)


def targets(results: dict[int, Figures], earlier: Figures) -> str:
    rows = [row for row in checks(results, earlier) if row[1] != NONE]
    return "\n".join([f"A check that names no size is for {MEDIUM:,} users.", "", *verdicts(rows)])


def duration(seconds: float) -> str:
    return f"{number(seconds)} s" if seconds >= 1 else f"{number(seconds * 1000)} ms"


def cost(result: dict[str, Any] | None) -> str:
    if result is None:
        return NONE
    if "wait" in result:
        return duration(result["wait"])
    if not result["bytes"] and not result["requests"]:
        return f"{duration(result['cpu'])} · 0 kB"
    unit, factor = ("MB", 1e6) if result["bytes"] >= 1e6 else ("kB", 1e3)
    return f"{duration(result['cpu'])} · {number(result['bytes'] / factor)} {unit}"


def costs(results: dict[int, Figures]) -> str:
    named = {f"{size:,} users": results[size] for size in sorted(results)}
    rows = [[title, *(cost(figures.get(event)) for figures in named.values())] for event, title in EVENTS.items()]
    return "\n".join(table(["Server CPU time · bytes sent", *named],
                           [*rows, ["Peak memory, MiB", *(number(peak_mib(figures)) for figures in named.values())]]))


def sources(results: dict[int, Figures]) -> Iterator[list[str]]:
    """Yields a row for each run. It names the events unless it has measured most of its column."""
    parts: dict[str, list[str]] = {}
    for size, figures in sorted(results.items()):
        for run in dict.fromkeys(result["run"] for result in figures.values()):
            events = [event for event, result in figures.items() if result["run"] == run]
            parts.setdefault(run, []).append(f"{size:,}" + ("" if 2 * len(events) > len(figures) else f" ({', '.join(events)})"))
    return ([", ".join(names), run] for run, names in parts.items())


def page(results: dict[int, Figures]) -> str:
    return "\n".join([
        "# A whole organization", "",
        "`scripts/bench organization` measures what ordinary events cost the server when two fifths of the users have the web UI",
        "open. The CPU time of one request varies by a factor of up to 1.8 on this machine.", "",
        costs(results), METHOD, "", *table(["Users", "Measured with"], sources(results))])

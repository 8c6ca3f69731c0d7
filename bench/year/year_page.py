"""The page and the targets of scripts/bench year. Only the targets compare with an earlier build."""

from collections.abc import Iterator
from typing import Any

from identity.identity_page import MIB, disk
from shared.common import HERALD, PLAIN
from shared.earlier import EARLIER
from shared.figures import NONE, NOT_MET, Figures, cell, judged, number, section, setting, table, verdicts
from year.history import AUTHORS, RARE_WORDS, READERS
from year.year_cases import ACCOUNTS, CASES, ERASE, EXPIRY, FULL, IDLE, SEARCH, STORE, Case

WORDS = {"en": "English", "en-short": "English, short", "de": "German", "zh": "Chinese", "zh-short": "Chinese, short"}
USERS = {"four": "user of four rooms", "all": "user of all rooms"}
STORES = {PLAIN: "Below the size limit", FULL: "At the size limit, evicting"}
EXPIRIES = {PLAIN: "On a quiet server", ACCOUNTS: "With account changes"}

OPENING = """\
# A year of messages: search, disk space, expiry and idle nodes

`scripts/bench year` writes this page from {rounds} rounds (method: `docs/benchmarks/README.md`). *Written* counts
the bytes that a process sends to the file system. Other processes are watched only while messages are stored.

The messages are English, German and Chinese sentences of {text_bytes:.0f} bytes on average, from the fortune cookies that the
contributors to Debian's packages `fortunes`, `fortunes-de` and `fortunes-zh` have collected. {authors} users publish them with
idempotency keys, a tenth in General and the rest in 100 rooms.
"""
TEXTS = {
    SEARCH: """\
A client searches {size:,} messages for a word that occurs in six of them, and follows `next` to the end of the history. The
four rooms include General. The database is in the page cache. A cell shows the server's CPU time in ms · requests.""",
    STORE: """\
Each user publishes over TCP and awaits each acknowledgement, for {size:,} messages in all. Nobody subscribes. The figures
include background work until the server is quiet again.""",
    EXPIRY: """\
The admin sets an age limit that nine tenths of {size:,} messages exceed. In the second case, a client creates up to 20 accounts
a second meanwhile.""",
    IDLE: "Three nodes hold one message, and have no clients for {size} s. The figures are for one node, including its etcd.",
    ERASE: "A user deletes messages on a quiet server, and the benchmark looks for their text in SQLite's files.",
}
FULL_SERVER = "These figures are for the server that responds to the searches above."
UPGRADE = """\
An earlier build has filled its database (`--earlier HERALDD`). The current server upgrades the database at its first start,
which is measured once."""


def row(figures: Figures, case: Case, title: str, *columns: tuple[str, float], variant: str = PLAIN) -> list[str]:
    """Each column is a path with dots, and a factor."""
    return [title, *(cell(figures, case.name, HERALD, path.split("."), scale=(scale,), variant=variant)
                     for path, scale in columns)]


def searches(figures: Figures) -> Any:
    return table(["", *USERS.values()], [
        [f"{WORDS[name]}: `{word}`", *(search_cell(figures, f"{reader} {name}") for reader in READERS)]
        for name, word in RARE_WORDS.items()])


def search_cell(figures: Figures, key: str) -> str:
    requests = figures.median(SEARCH.name, HERALD, ("searches", key, "requests"))
    cpu = cell(figures, SEARCH.name, HERALD, ("searches", key, "cpu"), scale=(1000,))
    return f"{cpu} · {requests:.0f}" if requests else str(cpu)


def was_upgraded(figures: Figures) -> bool:
    return any(figures.values(SEARCH.name, HERALD, ("upgraded",)))


def full_server(figures: Figures) -> Any:
    rows = [("Database, MiB", "start.database", MIB), ("RSS after the searches, MiB", "rss", MIB)]
    if was_upgraded(figures):
        rows += [("Upgrade: time until the server responds, s", "start.ready", 1),
                 ("Upgrade: time until the index is complete, s", "start.seconds", 1), ("Upgrade: CPU time, s", "start.cpu", 1),
                 ("Upgrade: written, MiB", "start.written", MIB), ("Upgrade: peak RSS, MiB", "start.peak_rss", MIB)]
    return table(["", f"{size(figures, SEARCH):,} messages"],
                 [row(figures, SEARCH, title, (path, scale)) for title, path, scale in rows])


def stores(figures: Figures) -> Any:
    rows = [row(figures, STORE, title, ("cpu", 1e6), ("written", 1), ("disk", 1), variant=variant)
            for variant, title in STORES.items()]
    rows[1][-1] = NONE  # The file of an evicting server also holds free pages.
    return table(["", "CPU/message, µs", "written/message, bytes", "disk/message, bytes"], rows)


def is_hidden(figures: Figures, variant: str) -> bool:
    hidden = figures.values(EXPIRY.name, HERALD, ("hidden",), variant)
    return bool(hidden) and all(hidden)


def expiries(figures: Figures) -> Any:
    return table(["", "time, s", "CPU time, s", "written, MiB", "account change, median ms", "slowest ms", "hidden at once"], [
        [*row(figures, EXPIRY, title, ("seconds", 1), ("cpu", 1), ("written", MIB), variant=variant),
         *(row(figures, EXPIRY, "", ("latency", 1000), ("slowest", 1000), variant=variant)[1:] if variant else [NONE, NONE]),
         "yes" if is_hidden(figures, variant) else "no"] for variant, title in EXPIRIES.items()])


def idle_node(figures: Figures) -> Any:
    return table(["", "written, MB a day", "CPU, % of a core", "RSS, MiB"],
                 [row(figures, IDLE, "One node", ("written", 1e-6), ("cpu", 100), ("rss", MIB))])


def text_remains(figures: Figures) -> bool:
    return any(figures.values(ERASE.name, HERALD, ("remains",)))


def erasure(figures: Figures) -> Any:
    seconds = f"more than {size(figures, ERASE)}" if text_remains(figures) else cell(figures, ERASE.name, HERALD, ("seconds",))
    return table(["", "time, s"], [["Until the text is gone", seconds]])


def size(figures: Figures, case: Case) -> int:
    return case.quick_size if figures.results["quick"] else case.size


def page(results: dict[str, Any]) -> str:
    figures = Figures(results)
    texts = {case: TEXTS[case].format(size=size(figures, case)) for case in CASES}
    about_server = f"{FULL_SERVER}\n{UPGRADE}" if was_upgraded(figures) else FULL_SERVER
    sections = [(SEARCH, "Search", searches, texts[SEARCH]),
                (SEARCH, "Memory and disk of a full server", full_server, about_server),
                (STORE, "Storing a message", stores, texts[STORE]), (EXPIRY, "Expiry", expiries, texts[EXPIRY]),
                (ERASE, "Deleted text", erasure, texts[ERASE]), (IDLE, "An idle cluster node", idle_node, texts[IDLE])]
    return "\n".join([
        OPENING.format(authors=AUTHORS, **results),
        *(line for case, title, rows, text in sections if figures.has(case.name) for line in section(title, rows(figures), text)),
        *section("Hardware and configuration", setting(figures, ["text", results["texts"]], disk(results)))])


# --- targets ----------------------------------------------------------------------------------------------------

def compared(figures: Figures, case: Case, title: str, path: tuple[str, ...], most: float | None = None, scale: float = 1,
             variant: str = PLAIN) -> Any:
    """Returns a row with the ratios to the earlier build within each round. Its title has both medians."""
    own, earlier = (figures.median(case.name, system, path, variant) for system in (HERALD, EARLIER))
    if own is None or earlier is None:
        return judged(title, None, most)
    ratios = figures.pairs(case.name, path, (variant, HERALD), (variant, EARLIER))
    return judged(f"{title}: {number(own * scale)} ÷ {number(earlier * scale)}", ratios, most)


def target_rows(figures: Figures) -> Iterator[Any]:
    for key in (f"{reader} {name}" for reader in READERS for name in RARE_WORDS):
        yield compared(figures, SEARCH, f"Search, {key}, CPU ms", ("searches", key, "cpu"), 0.03, 1000)
    yield compared(figures, SEARCH, "Full server, database MiB", ("start", "database"), 1.3, MIB)
    yield compared(figures, SEARCH, "Full server, RSS MiB", ("rss",), None, MIB)
    for variant, title in STORES.items():
        yield compared(figures, STORE, f"{title}, CPU µs per message", ("cpu",), 1.15, 1e6, variant)
        yield compared(figures, STORE, f"{title}, bytes written per message", ("written",), variant=variant)
    yield compared(figures, STORE, "Disk, bytes per message", ("disk",), 1.3)
    yield compared(figures, IDLE, "Idle node, MB written a day", ("written",), 0.1, 1e-6)
    yield compared(figures, IDLE, "Idle node, % of a core", ("cpu",), None, 100)
    for variant, title in EXPIRIES.items():
        yield compared(figures, EXPIRY, f"Expiry {title.lower()}, s", ("seconds",), None if variant else 0.2, variant=variant)
        yield compared(figures, EXPIRY, f"Expiry {title.lower()}, MiB written", ("written",), None, MIB, variant)
    yield compared(figures, EXPIRY, "Slowest account change during the expiry, ms", ("slowest",), None, 1000, ACCOUNTS)
    if figures.has(EXPIRY.name):
        yield judged("Expired messages are hidden at once (1 means yes)", int(is_hidden(figures, PLAIN)), least=1)
    seconds = figures.median(ERASE.name, HERALD, ("seconds",))
    if text_remains(figures):
        yield ["Deleted text is gone, s", f"more than {size(figures, ERASE)}", "≤ 120", NOT_MET]
    else:
        yield judged("Deleted text is gone, s", seconds, 120)


def targets(results: dict[str, Any]) -> str:
    """Returns the table of the targets that were measured."""
    return "\n".join(verdicts(row for row in target_rows(Figures(results)) if row[1] != NONE))

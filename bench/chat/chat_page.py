"""The page and the targets of scripts/bench chat."""

import dataclasses
from collections.abc import Iterator
from typing import Any

from chat.chat_cases import CASES, EJABBERD, PAGE, RESULTS, Case, Delivery, History, Return, Search, Wait
from chat.team import BUSY, OCCASIONAL, ORDINARY, PROLIFIC, Team
from shared.common import HERALD, PLAIN
from shared.earlier import EARLIER
from shared.figures import Figures, cell, judged, section, setting, table, verdicts, with_range

MS = ("ms",)
MOST_OF_EJABBERD = 0.5
OPENING = """\
# Chat compared with ejabberd and PostgreSQL

`scripts/bench chat` writes this page from {rounds} rounds of at least {seconds:g} s (method: `docs/benchmarks/README.md`).
A cell shows CPU time in ms, for all processes of a system. A ratio above 1 means that Herald loses.

Every system holds the same {messages:,} messages of {users:,} users, in {rooms:,} rooms and {conversations:,} direct
conversations. The *busy user* is in {busy_rooms} rooms and {busy_conversations} conversations, and can read {readable:,}
messages. The *ordinary user* is in {ordinary_rooms} rooms. The texts are English sentences from the fortune cookies that the
contributors to Debian's package `fortunes` have collected.
"""
ABOUT_DELIVERY = """\
The figures are for one message with all its deliveries. Each system syncs a message to disk before it delivers it. A lone message
or a burst follows a pause of 5 ms, so it finds the server asleep.

- Herald gets the web UI's HTTP request, and delivers by SSE. It checks the session, the membership and the idempotency key, and
  indexes the text. It commits the messages of a burst together. Neither system gets read markers or typing notices.
- ejabberd gets XMPP on open connections. It writes each message in a transaction of its own, and a direct message once for each
  side. It sends the author of a direct message neither an acknowledgement nor a copy."""
ABOUT_READING = """\
The busy user reads pages of up to {page} messages from all rooms or conversations in turn. A returning user connects,
subscribes, finds the unread counts and mentions, and opens one room. The busy user returns to {unread_rooms} unread rooms, and
the ordinary user to {ordinary_unread}.

- Herald adds authors, files and summaries of threads to a page. ejabberd counts the archive's matching messages for each page.
- XMPP has no unread counts, so its client joins each room and downloads the new messages. Leaving the rooms counts too. Herald
  counts on the server, also for direct conversations and threads. ejabberd compares a plain password, and Herald looks up a
  session."""
ABOUT_SEARCH = """\
The busy user requests the newest {results} matches. Of the messages that this user can read, {prolific:,} are by
`{prolific_login}` and {occasional:,} by `{occasional_login}`.

- PostgreSQL runs a prepared statement that checks the membership, with a GIN index of words and B-trees for authors and files. It
  may plan each run again. It returns bare rows, so its figures lack the work of a chat server.
- Nothing is written between the searches. A write empties Herald's cache of pages, and the next search for a word then costs
  about twice as much.
- PostgreSQL finds only whole words, and Herald also parts of words. The texts are chosen so that both find the same messages."""
ABOUT_WAIT = "These figures are the median elapsed time of the ordinary user's search, in ms. Both searches share one core."
METHOD = """\
- ejabberd runs only `mod_muc` and `mod_mam`, without traffic shaping, presence in rooms, or busy waiting. Its archive is in a
  PostgreSQL of its own, whose CPU time counts.
- PostgreSQL has all data in its cache, and fresh statistics.
- The checkpoints of both systems mostly fall outside the measurements.
- Herald runs with `--shards 1`.
- Each result and delivery is compared with a plain list of the messages. `bench/chat` has the configurations."""


def describe(team: Team) -> dict[str, Any]:
    """Returns the numbers that the page states about the team."""
    readable = [message for place in team.places_of(BUSY) for message in team.by_place[place]]
    return dataclasses.asdict(team.size) | {
        "readable": len(readable), "prolific": sum(message.author == PROLIFIC for message in readable),
        "occasional": sum(message.author == OCCASIONAL for message in readable),
        "prolific_login": PROLIFIC, "occasional_login": OCCASIONAL,
        "ordinary_unread": len({message.place for message in team.unread} & set(team.places_of(ORDINARY)))}


def ratios(figures: Figures, case: Case, other: str) -> list[float]:
    return list(figures.pairs(case.name, MS, (PLAIN, HERALD), (PLAIN, other)))


def comparison(figures: Figures, peer: str, *kinds: type[Case]) -> Iterator[str]:
    rows = [[case.title, cell(figures, case.name, HERALD, MS), cell(figures, case.name, case.peer, MS),
             with_range(ratios(figures, case, case.peer))]
            for case in CASES if isinstance(case, kinds) and figures.has(case.name)]
    if rows:
        yield from table(["", "Herald", peer, "Ratio"], rows)


def page(results: dict[str, Any]) -> str:
    figures = Figures(results)
    facts = results | results["team"] | {"page": PAGE, "results": RESULTS}
    disk = "{type}; a 512-byte write with fdatasync takes {sync_ms:.3f} ms (median)".format(**results["storage"])
    return "\n".join([
        OPENING.format(**facts),
        *section("Messages", comparison(figures, "ejabberd", Delivery), ABOUT_DELIVERY),
        *section("History and returning users", comparison(figures, "ejabberd", History, Return), ABOUT_READING.format(**facts)),
        *section("Search", comparison(figures, "PostgreSQL", Search), ABOUT_SEARCH.format(**facts)),
        *section("A short search beside a slow search", comparison(figures, "PostgreSQL", Wait), ABOUT_WAIT),
        "## Method", "", METHOD, "",
        *section("Hardware and configuration", setting(figures, ["text", results["texts"]], ["disk", disk]))])


def target_rows(figures: Figures) -> Iterator[list[str]]:
    for case in (case for case in CASES if figures.has(case.name)):
        most = MOST_OF_EJABBERD if case.peer == EJABBERD else None
        yield judged(f"{case.title}: × {case.peer}", ratios(figures, case, case.peer), most=most)
        if before := ratios(figures, case, EARLIER):
            yield judged(f"{case.title}: × the earlier build", before)


def targets(results: dict[str, Any]) -> str:
    return "\n".join(verdicts(target_rows(Figures(results))))

"""The page and the targets of scripts/bench ldap."""

from collections.abc import Iterator
from typing import Any

from ldap_searches.searches import LARGE, SEARCHES, SLAPD, SMALL, Search
from shared.common import HERALD
from shared.earlier import EARLIER
from shared.figures import NONE, Figures, cell, judged, section, setting, table, verdicts, with_range

CPU = ("server_cpu_us",)
OPENING = """\
# LDAP searches compared with OpenLDAP

`scripts/bench ldap` writes this page from {rounds} rounds of at least {seconds:g} s ([method and symbols](README.md#method)).
A cell shows the server's CPU time for one search in µs: Herald's · OpenLDAP's. A ratio above 1 means that Herald loses.
"""
INDEXED = """\
These searches ask by equality, prefix or group, and [use indexes](../reference/single-sign-on.md#ldap-searches-and-paging)."""
OTHERS = """\
Herald has no index for text in the middle of a value or for timestamps, so it reads the users one by one. It also builds
a group's list of members for each request, because applications may see different members. OpenLDAP stores that list."""
METHOD = """\
- Every user is in the group that the application admits, in one of ten departments, and in a team of 25. The names are
  random syllables, and a tenth have an umlaut.
- Both servers have the same entries, get the same sequence of requests on one connection, and must return the same results.
  Each request is about another random user. *Entries* is the mean size of a result in the larger directory.
- `bench/ldap_searches/searches.py` has the filters. The benchmark requests one page of 25 entries for Nextcloud's dialog,
  and at most 15 entries for the address book.
- All users are in Herald's index of names, which is filled every 512 changes of the database. Until then, a search for a
  name also reads the newer users, so it costs more just after an import.
- OpenLDAP uses LMDB, with an index for every searched attribute and sorted member lists. The client binds as its root DN,
  which bypasses access control. Herald checks the application's access to each entry."""


def ratios(figures: Figures, search: Search, size: str, other: str) -> list[float]:
    return list(figures.pairs(search.name, CPU, (size, HERALD), (size, other)))


def comparison(figures: Figures, indexed: bool) -> Iterator[str]:
    rows = []
    for search in SEARCHES:
        if search.indexed == indexed and figures.has(search.name):
            entries = figures.median(search.name, HERALD, ("entries",), LARGE)
            rows.append([search.title, NONE if entries is None else f"{entries:,.0f}"])
            for size in SMALL, LARGE:
                rows[-1] += [" · ".join(cell(figures, search.name, system, CPU, variant=size) for system in (HERALD, SLAPD)),
                             with_range(ratios(figures, search, size, SLAPD))]
    sizes = figures.results["sizes"]
    if rows:
        yield from table(["Search", "Entries", f"{sizes[SMALL]:,} users", "Ratio", f"{sizes[LARGE]:,} users", "Ratio"], rows)


def page(results: dict[str, Any]) -> str:
    figures = Figures(results)
    return "\n".join([OPENING.format(**results),
                      *section("Searches with up to 50 results", comparison(figures, True), INDEXED),
                      *section("Scans and large results", comparison(figures, False), OTHERS),
                      "## Method", "", METHOD, "", *section("Hardware and configuration", setting(figures))])


def target_rows(figures: Figures) -> Iterator[list[str]]:
    sizes = figures.results["sizes"]
    for search in (search for search in SEARCHES if figures.has(search.name)):
        if search.indexed:
            for size in SMALL, LARGE:
                yield judged(f"{search.title}, {sizes[size]:,} users: CPU, × OpenLDAP",
                             ratios(figures, search, size, SLAPD), most=1)
            yield judged(f"{search.title}: CPU, {sizes[LARGE]:,} ÷ {sizes[SMALL]:,} users",
                         figures.pairs(search.name, CPU, (LARGE, HERALD), (SMALL, HERALD)), most=2)
        if earlier := ratios(figures, search, LARGE, EARLIER):
            yield judged(f"{search.title}, {sizes[LARGE]:,} users: CPU, × the earlier build", earlier,
                         most=search.earlier_target)


def targets(results: dict[str, Any]) -> str:
    return "\n".join(verdicts(target_rows(Figures(results))))

"""The page and the targets of scripts/bench ldap."""

from collections.abc import Iterator
from typing import Any

from ldap_searches.searches import BULKY, CHANGING, CONTAINING, INDEXED, LARGE, SEARCHES, SLAPD, SMALL, Search
from shared.common import HERALD
from shared.earlier import EARLIER
from shared.figures import NONE, Figures, cell, judged, section, setting, table, verdicts, with_range

CPU = ("server_cpu_us",)
OPENING = """\
# LDAP searches compared with OpenLDAP

`scripts/bench ldap` writes this page from {rounds} rounds of at least {seconds:g} s (method: `docs/benchmarks/README.md`).
A cell shows the server's CPU time for one search in µs: Herald's · OpenLDAP's. A ratio above 1 means that Herald loses.
"""
ABOUT_INDEXED = """\
These searches ask by equality, prefix or group, and use indexes."""
ABOUT_CONTAINING = """\
Address books search for `*text*` at each keystroke. Herald finds the candidates in an index in memory. OpenLDAP's index needs
four letters, so it scans for fewer."""
ABOUT_BULKY = """\
Herald keeps member lists in memory. It sends Gitea twice OpenLDAP's bytes, because its groups have both `member` and
`uniqueMember`. It has no index for timestamps, and reads the users one by one."""
ABOUT_CHANGING = """\
A change of an account drops the member lists, so the next search reads them again. These figures are the worst case of
one search for each change, among {users:,} users. They leave out the CPU time of the change, and OpenLDAP's
accounts stay the same."""
METHOD = """\
- Every user is in the group that the application admits, in one of ten departments, and in a team of 25. The names are
  random syllables, and a tenth have an umlaut.
- Both servers have the same entries, get the same sequence of requests on one connection, and must return the same results.
  Each request is about another random user. *Entries* is the mean size of a result in the larger directory.
- `bench/ldap_searches/searches.py` has the filters. The benchmark requests one page of 25 entries for Nextcloud's dialog,
  and at most 15 entries for the address book.
- All users are in Herald's index of names, which is filled every 512 changes of the database. Until then, a search for a
  name also reads the newer users, so it costs more just after an import.
- Each worker fills its index for `*text*` during its first such searches, which then cost a little more than a scan. Each round
  begins with one search that is not measured. Gitea's rounds have only a few searches, so they also request the
  departments first.
- OpenLDAP uses LMDB, with an index for every searched attribute and sorted member lists. The client binds as its root DN,
  which bypasses access control. Herald checks the application's access to each entry."""


def ratios(figures: Figures, search: Search, size: str, other: str) -> list[float]:
    return list(figures.pairs(search.name, CPU, (size, HERALD), (size, other)))


def comparison(figures: Figures, name: str) -> Iterator[str]:
    rows = []
    for search in SEARCHES:
        if search.table == name and figures.has(search.name):
            entries = figures.median(search.name, HERALD, ("entries",), LARGE)
            rows.append([search.title, NONE if entries is None else f"{entries:,.0f}"])
            for size in SMALL, LARGE:
                rows[-1] += [" · ".join(cell(figures, search.name, system, CPU, variant=size) for system in (HERALD, SLAPD)),
                             with_range(ratios(figures, search, size, SLAPD))]
    sizes = figures.results["sizes"]
    if rows:
        yield from table(["Search", "Entries", f"{sizes[SMALL]:,} users", "Ratio", f"{sizes[LARGE]:,} users", "Ratio"], rows)


def while_changing(figures: Figures) -> Iterator[str]:
    rows = [[search.title, " · ".join(cell(figures, search.name, system, CPU, variant=CHANGING) for system in (HERALD, SLAPD)),
             with_range(ratios(figures, search, CHANGING, SLAPD))]
            for search in SEARCHES if CHANGING in search.variants and figures.has(search.name)]
    if rows:
        yield from table(["Search", "First search after a change", "Ratio"], rows)


def page(results: dict[str, Any]) -> str:
    figures = Figures(results)
    return "\n".join([OPENING.format(**results),
                      *section("Searches with up to 50 results", comparison(figures, INDEXED), ABOUT_INDEXED),
                      *section("Text anywhere in a name", comparison(figures, CONTAINING), ABOUT_CONTAINING),
                      *section("Scans and large results", comparison(figures, BULKY), ABOUT_BULKY),
                      *section("While one account changes every second", while_changing(figures),
                               ABOUT_CHANGING.format(users=results["sizes"][LARGE])),
                      "## Method", "", METHOD, "", *section("Hardware and configuration", setting(figures))])


def target_rows(figures: Figures) -> Iterator[list[str]]:
    sizes = figures.results["sizes"]
    for search in (search for search in SEARCHES if figures.has(search.name)):
        for size in (SMALL, LARGE) if search.table == INDEXED else (LARGE,):
            yield judged(f"{search.title}, {sizes[size]:,} users: CPU, × OpenLDAP",
                         ratios(figures, search, size, SLAPD), most=search.target)
        if search.table == INDEXED:
            yield judged(f"{search.title}: CPU, {sizes[LARGE]:,} ÷ {sizes[SMALL]:,} users",
                         figures.pairs(search.name, CPU, (LARGE, HERALD), (SMALL, HERALD)), most=2)
        for variant, when, most in (LARGE, f"{sizes[LARGE]:,} users", None), (CHANGING, "after a change", 1):
            if earlier := ratios(figures, search, variant, EARLIER):
                yield judged(f"{search.title}, {when}: CPU, × the earlier build", earlier, most=most)


def targets(results: dict[str, Any]) -> str:
    return "\n".join(verdicts(target_rows(Figures(results))))

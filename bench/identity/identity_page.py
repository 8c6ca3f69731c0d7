"""The page of scripts/bench identity."""

from shared.common import ARGON2ID, HERALD, LIMIT, PLAIN, QUIET
from shared.figures import (NONE, Figures, cell, configuration, judged, number, quotient, section, setting, table, times,
                            verdicts)
from shared.peers import ROLLS, Site

NAMES = {HERALD: "Herald", LIMIT: "baseline", "redis": "Redis", "slapd": "OpenLDAP", "etcd": "etcd"}
PEERS = tuple(ROLLS)
MANY = "many"
RATE, CPU, RSS = ("per_second",), ("server_cpu_us",), ("server_rss",)
P50, P99 = ("latency", "p50"), ("latency", "p99")
PER_CPU, READY, SIZE, IMPORT = ("per_cpu_second",), ("startup_seconds",), ("file_bytes",), ("import", "per_second")
CACHED = ("cached_seconds",)
MIB = 2**-20


def as_many(figures, case, path, other, less=False):
    """How many times as many Herald does; `less`: where the figure is what one costs."""
    mine, theirs = figures.median(case, HERALD, path), figures.median(case, other, path)
    return quotient(theirs, mine) if less else quotient(mine, theirs)


# --- tables -------------------------------------------------------------------------------------------------

def comparison(figures, case):
    if not figures.has(case):
        return
    rows = []
    for system in NAMES:
        if figures.median(case, system, RATE) is None:
            continue
        rows.append([NAMES[system], *(cell(figures, case, system, path, scale=(scale,)) for path, scale in
                                      ((RATE, 1), (CPU, 1), (P50, 1), (P99, 1), (RSS, MIB))),
                     NONE if system == HERALD else times(as_many(figures, case, RATE, system))])
    if rows:
        yield from table(["", "requests/s", "CPU/request, µs", "p50, ms", "p99, ms", "RSS, MiB", "Herald's relative rate"], rows)


def logins(figures):
    rows = [[title, *(cell(figures, case, HERALD, path) for path in (RATE, PER_CPU, P50, P99))]
            for case, title in (("logins", "password hashed"), ("logins-known", "password cached"))
            if figures.median(case, HERALD, RATE) is not None]
    bare = figures.median("logins", ARGON2ID, PER_CPU)
    if bare is not None:
        rows.append(["argon2id alone", NONE, number(bare), NONE, NONE])
    if rows:
        yield from table(["", "logins/s", "per CPU second", "p50, ms", "p99, ms"], rows)


def sizes(figures):
    if not figures.has("million"):
        return
    head = [f"{figures.results[name]:,} accounts" for name in ("records", "million")]
    rows = []
    for title, path, scale in (("time until ready, s", READY, 1), ("time to load the cache, s", CACHED, 1),
                               ("account cache, MiB", ("cached_bytes",), MIB), ("database files, MiB", SIZE, MIB),
                               ("RSS after lookups, MiB", RSS, MIB), ("lookups/s", RATE, 1),
                               ("CPU/lookup, µs", CPU, 1), ("lookup p99, ms", P99, 1),
                               ("accounts imported/s", IMPORT, 1)):
        rows.append([title, *(cell(figures, "million", HERALD, path, scale=(scale,), variant=variant)
                              for variant in (PLAIN, MANY))])
    yield from table(["", *head], rows)


SEARCHES = (("search-name", "`kam` (some names)"), ("search-logins", "`user` (all usernames)"), ("search-letter", "`k`"))


def searches(figures):
    rows = []
    for case, title in SEARCHES:
        for system in (HERALD, "slapd"):
            if not figures.has(case) or (case, PLAIN, system) not in figures.runs:
                continue
            rows.append([title, NAMES[system],
                         *(cell(figures, case, system, path, variant=variant)
                           for path in (CPU, P50, P99) for variant in (PLAIN, MANY)),
                         times(quotient(figures.median(case, system, CPU, MANY), figures.median(case, system, CPU)))])
    if rows:
        few, many = "10,000", f"{figures.results['million']:,}"
        yield from table(["prefix", "", *(f"{what}: {count}" for what in ("CPU/request, µs", "p50, ms", "p99, ms")
                                          for count in (few, many)), "CPU ratio"], rows)


# --- targets ------------------------------------------------------------------------------------------------

def target_rows(figures):
    for case, where in (("lookups", ""), ("lookups-2", ", pipeline depth 2")):
        for system, least in (("redis", 0.5), ("slapd", 3)):
            yield judged(f"1 lookups per CPU second{where}: × {NAMES[system]}",
                         as_many(figures, case, CPU, system, less=True), least=least)
        yield judged(f"1 baseline lookups per CPU second{where}: × OpenLDAP",
                     quotient(figures.median(case, "slapd", CPU), figures.median(case, LIMIT, CPU)))
    for system, least in (("redis", 0.4), ("slapd", 3), ("etcd", 3)):
        yield judged(f"2 creates per second, × {NAMES[system]}", as_many(figures, "creates", RATE, system), least=least)
    many = f"{figures.results['million']:,} accounts"
    yield judged(f"3 {many}: time until ready, s", figures.median("million", HERALD, READY, MANY), most=2)
    for title, path, turned in (("CPU of a lookup", CPU, False), ("time of a lookup", RATE, True)):
        few, more = (figures.median("million", HERALD, path, variant) for variant in (PLAIN, MANY))
        yield judged(f"3 {many}: {title}, × that of {figures.results['records']:,}",
                     quotient(few, more) if turned else quotient(more, few), most=1.3)
    for case, title in SEARCHES:
        few, more = (figures.median(case, HERALD, CPU, variant) for variant in (PLAIN, MANY))
        yield judged(f"4 {many}: CPU of a search for {title}, × that of 10,000", quotient(more, few), most=1.3)


def targets(results):
    return "\n".join(verdicts(target_rows(Figures(results))))


# --- the page -----------------------------------------------------------------------------------------------

OPENING = """\
# Account operations compared with Redis, OpenLDAP and etcd

`scripts/bench identity` writes this page. Each result is the median of {rounds} runs of {seconds:g} s
([method](README.md#method)).
Each connection has one request in flight unless stated otherwise. *CPU* covers all threads of the server, but not the kernel's
background disk work.

\\* Other processes used more than {quiet:g} cores, or the latency between the cores was high. † The load generator was
saturated and may have limited the rate. ‡ Failed runs are excluded.
"""
LOOKUPS = """\
Each request fetches one of {records:,} records by a random username. Herald serves `GET /v1/identities?login=`. Redis (`GET`) and
etcd (serializable `Range`) return the same JSON. OpenLDAP serves an indexed one-level search for `(uid=...)` with all attributes.
The *baseline* (`bench/identity/limit_lookup.c`) sends the same HTTP response as Herald without looking anything up."""
CREATES = """\
Each system starts empty and acknowledges a record only when it is on disk. Herald serves `POST /v1/identities` **without a
password**; with a password, hashing limits the rate as it does for logins. Redis serves `SET`, OpenLDAP adds an
`inetOrgPerson`, and etcd serves `Put`."""
LOGINS = """\
Sixteen clients log in to 20 accounts over TCP, with a new connection for each login. The hash is argon2id with 19 MiB and 2
passes. Herald caches a verified password for one minute."""
SIZES = """\
`herald import` creates the accounts from a CSV file without passwords. The database is in the page cache when the server starts.
Lookups use 100 connections and begin once the account cache (`account_cache`, 256 MiB) is loaded."""
FINDS = """\
Sixteen connections request the first 50 users whose username, or a word of whose full name, starts with a prefix. Usernames
count up from `user00000000`, and full names are two words of three syllables. Herald serves `GET /v1/identities?begins=`.
OpenLDAP serves `(|(uid=kam*)(cn=kam*)(sn=kam*))` with `index uid,cn,sn eq,subinitial`. A run fails if a page is not full."""
HERALD_IS_TOLD = """\
- Herald: `--shards 1 --hash-threads 1 --connections-per-address 0 --registers-per-minute 0`. The case that hashes every
  password adds `--verified-ttl 0`."""


def disk(results):
    storage = results["storage"]
    return ["disk", f"{storage['type']}; a 512-byte write with fdatasync takes {storage['sync_ms']:.3f} ms (median)"]


def page(results, cases):
    figures = Figures(results)
    titles = {case.name: case.title for case in cases}
    words = {"lookups": LOOKUPS.format(records=results["records"]), "creates": CREATES}
    return "\n".join([
        OPENING.format(rounds=results["rounds"], seconds=results["seconds"], quiet=QUIET),
        *(line for name in ("lookups", "lookups-2", "lookups-1", "creates", "creates-1")
          for line in section(titles[name], comparison(figures, name), words.get(name, ""))),
        *section("Logins", logins(figures), LOGINS),
        *section("Database size", sizes(figures), SIZES),
        *section("Searches", searches(figures), FINDS),
        *section("Hardware and configuration", setting(figures, disk(results))),
        HERALD_IS_TOLD, *(configuration(NAMES[name], kind.config(Site())) for name, kind in ROLLS.items()), ""])

"""The page of scripts/bench identity."""

from shared.common import ARGON2ID, HERALD, LIMIT, PLAIN
from shared.earlier import EARLIER
from shared.figures import NONE, Figures, cell, judged, number, section, setting, table, verdicts, with_range
from shared.peers import ROLLS

NAMES = {HERALD: "Herald", LIMIT: "baseline", "redis": "Redis", "slapd": "OpenLDAP", "etcd": "etcd"}
PEERS = tuple(ROLLS)
MANY = "many"
RATE, CPU, RSS = ("per_second",), ("server_cpu_us",), ("server_rss",)
P50, P99 = ("latency", "p50"), ("latency", "p99")
PER_CPU, READY, SIZE, IMPORT = ("per_cpu_second",), ("startup_seconds",), ("file_bytes",), ("import", "per_second")
CACHED = ("cached_seconds",)
MIB = 2**-20


# --- tables -------------------------------------------------------------------------------------------------

def rate_ratios(figures, case, other):
    """Returns Herald's rate divided by another system's rate, for each round."""
    return figures.pairs(case, RATE, (PLAIN, HERALD), (PLAIN, other))


def comparison(figures, case):
    rows = []
    for system in NAMES:
        if (case, PLAIN, system) not in figures.runs:
            continue
        ratios = [] if system == HERALD else rate_ratios(figures, case, system)
        rows.append([NAMES[system], *(cell(figures, case, system, path) for path in (RATE, CPU, P99)), with_range(ratios)])
    if rows:
        yield from table(["", "requests/s", "CPU/request, µs", "p99, ms", "Herald's relative rate"], rows)


def logins(figures):
    rows = [[title, *(cell(figures, case, HERALD, path) for path in (RATE, PER_CPU, P50, P99))]
            for case, title in (("logins", "password hashed"), ("logins-known", "password cached"))
            if figures.median(case, HERALD, RATE) is not None]
    bare = figures.median("logins", ARGON2ID, PER_CPU)
    if bare is not None:
        rows.append(["argon2id alone", NONE, number(bare), NONE, NONE])
    if rows:
        yield from table(["", "logins/s", "per CPU second", "p50, ms", "p99, ms"], rows)


SEARCHES = (("search-name", "`kam` (some names)"), ("search-logins", "`user` (all usernames)"), ("search-letter", "`k`"))
SIZE_ROWS = (("accounts imported/s", "million", IMPORT, 1), ("database files, MiB", "million", SIZE, MIB),
             ("time until ready, s", "million", READY, 1), ("time to load the cache, s", "million", CACHED, 1),
             ("RSS after lookups, MiB", "million", RSS, MIB))


def sizes(figures):
    rows = [[title, *(cell(figures, case, HERALD, path, scale=(scale,), variant=variant) for variant in (PLAIN, MANY))]
            for title, case, path, scale in SIZE_ROWS if figures.has(case)]
    if rows:
        yield from table(["", "10,000 accounts", f"{figures.results['million']:,} accounts"], rows)


# --- targets ------------------------------------------------------------------------------------------------

def target_rows(figures):
    yield judged("lookups per CPU second, × Redis", figures.pairs("lookups", CPU, (PLAIN, "redis"), (PLAIN, HERALD)), least=0.5)
    for system in ("slapd", "etcd"):
        yield judged(f"creations per second, 100 connections, × {NAMES[system]}",
                     rate_ratios(figures, "creates", system), least=3)
    for case, connections in (("creates", "100 connections"), ("creates-1", "1 connection")):
        if ratios := figures.pairs(case, CPU, (PLAIN, HERALD), (PLAIN, EARLIER)):
            yield judged(f"CPU of a creation, {connections}, × the earlier build", ratios, most=1.1)
    many = f"{figures.results['million']:,} accounts"
    yield judged(f"{many}: time until ready, s", figures.median("million", HERALD, READY, MANY), most=2)
    for case, title in (("million", "lookup"), *((case, f"search for {title}") for case, title in SEARCHES)):
        if figures.has(case):
            yield judged(f"{many}: CPU of a {title}, × that of 10,000",
                         figures.pairs(case, CPU, (MANY, HERALD), (PLAIN, HERALD)), most=1.3)


def targets(results):
    return "\n".join(verdicts(target_rows(Figures(results))))


# --- the page -----------------------------------------------------------------------------------------------

OPENING = """\
# Account operations compared with Redis, OpenLDAP and etcd

`scripts/bench identity` writes this page from {rounds} rounds of {seconds:g} s (method: `docs/benchmarks/README.md`).
Each connection has one request in flight.
"""
LOOKUPS = """\
Each request fetches one of {records:,} records by a random username. Herald serves `GET /v1/identities?login=`. Redis (`GET`) and
etcd (serializable `Range`) return the same JSON. `scripts/bench signin` compares lookups over LDAP with OpenLDAP."""
BASELINE = "The *baseline* (`bench/identity/limit_lookup.c`) sends the same HTTP response as Herald without looking anything up."
CREATES = """\
Each system starts empty and acknowledges a record only when it is on disk. Herald serves `POST /v1/identities` **without a
password**; with a password, hashing limits the rate as it does for logins. Herald also updates its search index, change feed and
audit log. Redis serves `SET`, OpenLDAP adds an `inetOrgPerson`, and etcd serves `Put`."""
LOGINS = """\
Sixteen clients log in over TCP, with a new connection for each login. The hash is argon2id with 19 MiB and 2 passes."""
SIZES = """\
Each server starts only once. `herald import` creates the accounts without passwords, and the database is in the page cache
when the server starts. Requests begin once the account cache is loaded."""
HERALD_IS_TOLD = """\
Herald runs with `--shards 1 --hash-threads 1 --connections-per-address 0 --registers-per-minute 0`. The case that hashes every
password adds `--verified-ttl 0`. Redis has `appendfsync always`."""


def disk(results):
    storage = results["storage"]
    return ["disk", f"{storage['type']}; a 512-byte write with fdatasync takes {storage['sync_ms']:.3f} ms (median)"]


def page(results, cases):
    figures = Figures(results)
    titles = {case.name: case.title for case in cases}
    words = {"lookups": LOOKUPS.format(records=results["records"]), "lookups-2": BASELINE, "creates": CREATES}
    return "\n".join([
        OPENING.format(rounds=results["rounds"], seconds=results["seconds"]),
        *(line for name in ("lookups", "lookups-2", "lookups-1", "creates", "creates-1")
          for line in section(titles[name], comparison(figures, name), words.get(name, ""))),
        *section("Logins", logins(figures), LOGINS),
        *section("Database size", sizes(figures), SIZES),
        *section("Hardware and configuration", setting(figures, disk(results))),
        HERALD_IS_TOLD, ""])

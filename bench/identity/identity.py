"""scripts/bench identity: compares account lookups and creation in Herald, Redis, OpenLDAP and etcd.

    its server, on an empty roll ──► processor 0      inquire: fill, then look up, create or log in ──► processor 1

Everyone keeps its data in the same file system (--data), and says that something is done when it is on the disk. The
case `million` is Herald's alone: a roll of 1,000,000 accounts, made by `herald import`, beside one of 10,000. Searches
compare the same two sizes."""

import contextlib
import dataclasses
import http.client
import os
import pathlib
import random
import statistics
import subprocess
import tempfile
import time

from identity import identity_page
from shared import earlier, peers
from shared.campaign import LONGEST, Campaign, bound, go, processor
from shared.case_servers import CaseServers
from shared.common import ARGON2ID, BUILD, HERALD, LIMIT, PLAIN, ROOT, Failed, hash_bare, run_load, say
from shared.earlier import EARLIER
from shared.limits import limit
from shared.servers import HERALDD, PATIENCE, Heraldd, heraldds, register

SYSTEMS = (HERALD, EARLIER, *peers.ROLLS)
LOOKED_UP = (HERALD, LIMIT, "redis", "etcd")
MANY = "many"          # the variant of a case: many accounts, instead of few
MILLION, QUICK_MILLION = 1_000_000, 20_000
SEARCHED = 10_000      # accounts, beside the million
SECONDS = 1            # the duration of a run
HASHES = 25            # of the bare argon2id
SYNCS = 200            # of the disk alone
POLL = 0.02            # s between two looks at what cannot be waited for
HERALD_IS_TOLD = ("--shards", 1, "--hash-threads", 1, "--connections-per-address", 0, "--registers-per-minute", 0,
                  "--http", "127.0.0.1:0")


@dataclasses.dataclass(frozen=True)
class Case:
    name: str
    kind: str                   # lookup, create, login, million, search
    title: str
    connections: int = 100
    depth: int = 1              # questions under way on each connection
    systems: tuple = SYSTEMS
    heraldd: tuple = ()         # further options
    begins: str = ""            # what is searched for
    variants: tuple = (PLAIN,)
    repeats: int = 1            # in each round
    usual: bool = True          # measured without --all
    quick: bool = True


CASES = [
    Case("lookups", "lookup", "Lookups, 100 connections", systems=(HERALD, "redis", "etcd")),
    Case("lookups-2", "lookup", "Lookups, 100 connections, pipeline depth 2", depth=2, systems=LOOKED_UP, usual=False,
         quick=False),
    Case("lookups-1", "lookup", "Lookups, 1 connection", connections=1, systems=LOOKED_UP, usual=False, quick=False),
    Case("creates", "create", "Creations, 100 connections"),
    Case("creates-1", "create", "Creations, 1 connection", connections=1, systems=(HERALD, EARLIER, "redis"), quick=False),
    Case("logins", "login", "Logins, password hashed", connections=16, systems=(HERALD, ARGON2ID),
         heraldd=("--verified-ttl", 0)),
    Case("logins-known", "login", "Logins, password cached", connections=16, systems=(HERALD,), usual=False),
    Case("million", "million", "Lookups, 1,000,000 accounts", systems=(HERALD,), variants=(PLAIN, MANY)),
    *(Case(f"search-{name}", "search", f"Searches for {begins}", connections=16, begins=begins, systems=(HERALD,),
           variants=(PLAIN, MANY), usual=name == "name", quick=name == "name")
      for name, begins in (("name", "kam"), ("logins", "user"), ("letter", "k"))),
]


# --- systems ------------------------------------------------------------------------------------------------

@contextlib.contextmanager
def herald(folder, *more, **options):
    """A heraldd on that directory, with `seconds` from its start until it said that it was ready, and `http`."""
    begun = time.monotonic()
    with heraldds(1, folder, [*HERALD_IS_TOLD, *more], processor(0), **options) as (server,):
        match = server.wait_for(r'msg="listening for HTTP" address=([\d.]+):(\d+)')
        server.http = f"{match.group(1)}:{match.group(2)}"
        asked = http.client.HTTPConnection(match.group(1), int(match.group(2)), PATIENCE)
        asked.request("GET", "/health/ready")
        if asked.getresponse().status != 200:
            raise Failed(server.story("was not ready"))
        server.begun, server.seconds = begun, time.monotonic() - begun
        asked.close()
        yield server


def inquire(manner, address, pid, work, *words, patience=LONGEST):
    """Runs it; its report, and what is to be said against it."""
    command = [*processor(1), f"{BUILD}/bench/inquire", "--manner", manner, "--server", address, "--pid", pid,
               "--work", work, "--json", *words]
    return run_load([str(word) for word in command], patience)


def seconds(arguments):
    return ["--seconds", arguments.seconds or (1 if arguments.quick else 2), "--warmup", 0.25]


def measure(manner, address, pid, case, arguments):
    report, failure = inquire(manner, address, pid, case.kind, "--connections", case.connections, "--depth", case.depth,
                              "--records", arguments.records, *seconds(arguments))
    return report | ({"failure": failure} if failure else {})


def ask(manner, address, pid, case, arguments):
    """Fills the roll where that is needed, and measures."""
    if case.kind == "lookup":
        _, failure = inquire(manner, address, pid, "fill", "--records", arguments.records, patience=None)
        if failure:
            return {"failure": failure}
    return measure(manner, address, pid, case, arguments)


def run_limit(case, arguments):
    """It has a record for every name: there is nothing to fill."""
    with limit([*processor(0), f"{BUILD}/bench/limit_lookup"]) as (server,):
        return measure("herald", server.address, server.pid, case, arguments)


def run_peer(system, case, folder, arguments):
    kind = peers.ROLLS[system]
    with peers.peers(kind, 1, folder, processor(0)) as (server,):
        return ask(kind.dialect, server.address, server.pid, case, arguments)


def run_herald(system, case, folder, arguments):
    with herald(folder, *case.heraldd, program=arguments.earlier if system == EARLIER else HERALDD) as server:
        if case.kind != "login":
            return ask("herald", server.http, server.pid, case, arguments)
        logins = folder / "logins"
        logins.write_text("".join(f"{name} {secret}\n" for name, secret in register(server)))
        report, failure = inquire("stream", server.address, server.pid, "login", "--connections", case.connections,
                                  "--login", logins, *seconds(arguments))
        if failure:
            return report | {"failure": failure}
        return report | {"per_cpu_second": report["measured"] / report["server_cpu_seconds"]}


# --- many accounts ------------------------------------------------------------------------------------------

def people(count):
    """(login, first name, last name): of 256 beginnings of three letters each is as frequent as any other."""
    dice = random.Random(1)
    syllables = [consonant + vowel for consonant in "dklmnrst" for vowel in "aeio"]
    for number in range(count):
        yield f"user{number:08}", *("".join(dice.choices(syllables, k=3)).capitalize() for _ in range(2))


def fill_by_import(folder, count):
    """`herald import` of so many accounts into a new roll; what it took."""
    folder.mkdir()
    table = folder / "accounts.csv"
    with open(table, "w", encoding="ascii") as out:
        out.write("login,name\n")
        out.writelines(f"{login},{first} {last}\n" for login, first, last in people(count))
    with herald(folder) as server:
        begun = time.monotonic()
        done = subprocess.run([*processor(1), f"{BUILD}/herald", "import", str(table), "--server",
                               f"http://{server.http}", "--timeout", "1h"], cwd=ROOT, stdin=subprocess.DEVNULL,
                              capture_output=True, text=True, check=False,
                              env={**os.environ, "HOME": str(folder)})
        took = time.monotonic() - begun
    table.unlink()
    if done.returncode != 0:
        raise Failed(f"herald import failed: {(done.stderr or done.stdout).strip()[-500:]}")
    told = (done.stdout + done.stderr).strip().splitlines()
    say(f"import    {count:,} accounts in {took:.1f} s, {count / took:,.0f}/s; {told[-1] if told else 'no output'}")
    return {"accounts": count, "seconds": took, "per_second": count / took}


def seconds_until_cached(server, count):
    """Waits until so many accounts are in memory; how long that was from the server's start, and what they take."""
    host, port = server.http.split(":")
    asked = http.client.HTTPConnection(host, int(port), PATIENCE)
    for _ in range(int(PATIENCE / POLL)):
        asked.request("GET", "/metrics")
        told = dict(line.rsplit(" ", 1) for line in asked.getresponse().read().decode().splitlines()
                    if not line.startswith("#"))
        if int(told["herald_cached_accounts"]) >= count:
            asked.close()
            return {"cached_seconds": time.monotonic() - server.begun, "cached_bytes": int(told["herald_cached_bytes"])}
        time.sleep(POLL)
    raise Failed(server.story(f"timed out loading {count:,} accounts into its cache"))


def await_rest(server: Heraldd) -> None:
    """Until its roll has not been written for longer than it waits before it tidies."""
    log = server.directory / "state.db-wal"
    for _ in range(int(PATIENCE)):
        before = log.stat().st_mtime_ns
        time.sleep(2)
        if log.stat().st_mtime_ns == before:
            return
    raise Failed(server.story("did not become idle"))


def roll_of(count, arguments):
    """The folder of a roll that has so many accounts; it is made once."""
    folder = arguments.rolls / f"roll-{count}"
    if not folder.exists():
        arguments.imports[count] = fill_by_import(folder, count)
    return folder


@contextlib.contextmanager
def quiet_server(count, arguments):
    """Starts a server with `count` accounts, and waits for its background work, which would count as the cost of requests."""
    with herald(roll_of(count, arguments)) as server:
        server.start = seconds_until_cached(server, count) | {
            "startup_seconds": server.seconds, "import": arguments.imports[count],
            "file_bytes": sum(file.stat().st_size for file in server.directory.glob("state.db*"))}
        await_rest(server)
        yield server


def server_with(count, case, arguments):
    """Returns a server that runs for all rounds of the case."""
    return arguments.servers.get(case, count, lambda _: quiet_server(count, arguments))


def run_search(case, variant, arguments):
    count = arguments.million if variant == MANY else SEARCHED
    server = server_with(count, case, arguments)
    report, failure = inquire("herald", server.http, server.pid, "search", "--begins", case.begins,
                              "--connections", case.connections, *seconds(arguments))
    return report | ({"failure": failure} if failure else {})


def run_million(case, variant, arguments):
    count = arguments.million if variant == MANY else SEARCHED
    server = server_with(count, case, arguments)
    report, failure = inquire("herald", server.http, server.pid, "lookup", "--records", count, *seconds(arguments))
    return report | server.start | ({"failure": failure} if failure else {})


def run_once(system, case, variant, arguments):
    if system == ARGON2ID:
        return hash_bare(HASHES)
    try:
        with bound():
            if case.kind == "million":
                return run_million(case, variant, arguments)
            if case.kind == "search":
                return run_search(case, variant, arguments)
            arguments.servers.close()
            if system == LIMIT:
                return run_limit(case, arguments)
            with tempfile.TemporaryDirectory(dir=arguments.rolls, prefix="run-") as name:
                run = run_herald if system in (HERALD, EARLIER) else run_peer
                return run(system, case, pathlib.Path(name), arguments)
    except (Failed, peers.Unavailable, OSError) as error:
        return {"failure": str(error)}


# --- where --------------------------------------------------------------------------------------------------

def sync_seconds(folder):
    """What the disk takes for 512 bytes more of a file and fdatasync: the median."""
    taken = []
    with open(folder / "sync", "wb", buffering=0) as file:
        for _ in range(SYNCS):
            begun = time.monotonic()
            file.write(b"\0" * 512)
            os.fdatasync(file.fileno())
            taken.append(time.monotonic() - begun)
    return statistics.median(taken)


def file_system(folder):
    """Its type."""
    device = os.stat(folder).st_dev
    wanted = f"{os.major(device)}:{os.minor(device)}"
    for line in pathlib.Path("/proc/self/mountinfo").read_text().splitlines():
        before, after = line.split(" - ")
        if before.split()[2] == wanted:
            return after.split()[0]
    return "unknown file system"


@contextlib.contextmanager
def disk_of(arguments):
    """A folder for everyone's data, and what its disk is like."""
    place = pathlib.Path(arguments.data or ROOT / BUILD)
    place.mkdir(parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory(dir=place.resolve(), prefix="identity-") as name:
        arguments.rolls = pathlib.Path(name)
        yield {"records": arguments.records,
               "storage": {"type": file_system(name), "sync_ms": 1000 * sync_seconds(arguments.rolls)}}


@contextlib.contextmanager
def during(arguments):
    if not arguments.earlier:
        arguments.systems = [system for system in arguments.systems if system != EARLIER]
    arguments.imports = {}
    arguments.seconds = arguments.seconds or SECONDS
    with disk_of(arguments) as told, contextlib.closing(CaseServers(arguments.rolls)) as arguments.servers:
        yield {**told, "million": arguments.million}


# --- the mode -----------------------------------------------------------------------------------------------

def brief(result):
    parts = []
    for name, form in [("per_second", "{:,.0f}/s"), ("server_cpu_us", "{:.1f} us CPU per request"),
                       ("per_cpu_second", "{:.1f} per CPU s"), ("startup_seconds", "ready in {:.3f} s")]:
        if name in result:
            parts.append(form.format(result[name]))
    if "latency" in result:
        parts.append("p50 {p50:.3f} p99 {p99:.3f} ms".format(**result["latency"]))
    if "server_rss" in result:
        parts.append(f"RSS {result['server_rss'] / 2**20:.1f} MiB")
    if "own_cpu_share" in result:
        parts.append(f"generator {result['own_cpu_share']:.2f}")
    return ", ".join(parts)


def more_options(parser):
    parser.add_argument("--records", type=int, default=1000, metavar="N", help="number of records to look up (default 1000)")
    parser.add_argument("--million", type=int, default=None, metavar="N",
                        help=f"accounts in the large database (default {MILLION}; with --quick {QUICK_MILLION})")
    parser.add_argument("--data", metavar="DIR", help=f"directory for the servers' data (default {BUILD})")
    earlier.add_option(parser, "to compare the cost of a creation with")


def settle(arguments):
    """What the options leave open; whether this is all that a full measurement is."""
    earlier.check_option(arguments)
    whole = arguments.records == 1000 and arguments.million in (None, MILLION)
    arguments.million = arguments.million or (QUICK_MILLION if arguments.quick else MILLION)
    return whole


CAMPAIGN = Campaign(
    name="identity", about=__doc__.splitlines()[0], cases=CASES, kinds=peers.ROLLS, systems=(*SYSTEMS, LIMIT),
    quick_systems=(*LOOKED_UP, EARLIER),
    programs=("heraldd", "herald", "bench/inquire", "bench/bench_hash", "bench/limit_lookup"), run_once=run_once,
    brief=brief, page=lambda results: identity_page.page(results, CASES),
    targets=identity_page.targets,
    more_options=more_options, settle=settle, during=during, seconds=SECONDS)


def main(words):
    return go(CAMPAIGN, words)

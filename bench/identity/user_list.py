"""The CPU time of a filtered page of the list of users, compared with an unfiltered page (scripts/bench users)."""

import argparse
import contextlib
import json
import pathlib
import random
import sqlite3
import statistics
import sys
import tempfile
from typing import Any

from organization.population import FIRST_NAMES, SYLLABLES, send_all
from shared.common import BUILD, ROOT, Failed, build, describe, say, stoppable
from shared.figures import NOT_MET, judged, table
from shared.herald_api import Api, admin_api
from shared.servers import CHEAP_HASH, heraldds
from year.processes import cpu_time

from herald_harness.http import control  # shared.servers has put the tests on the path.

TARGET = 10
REQUESTS = 20  # Each turn has this many requests.
ORDERS = ("created", "login")
APPS: dict[str, dict[str, Any]] = {
    "wiki": {"groups": ["chosen"]}, "payroll": {"groups": ["chosen", "empty"], "second_factor": True}}
FILTERS = ["without=password", "without=second_factor", "without=activity", "inactive=90d", "app=wiki", "app=payroll",
           "group={chosen}", "app=wiki&inactive=90d&without=password,second_factor"]
# These are shown for comparison and have no target. An admin's search of three or more letters reads all e-mail addresses.
USERS_TAB = "order=login&activity=true&groups=true&has_password=true"
OTHERS = ["order=login", USERS_TAB, f"{USERS_TAB}&app=wiki&inactive=90d",
          "begins=han", "begins=han&order=login", "begins=a&order=login"]
# The filters select one user in this many. With rare matches, a request examines as many users as it may.
RARITIES = (2, 15, 30, 5000)
Costs = dict[str, list[tuple[float, float]]]  # Each round has the cost of the unfiltered and of the filtered page.


def populate(server: Any, api: Api, size: int, rarity: int) -> None:
    """Each user is in two groups. The chosen users are in a third, and have neither a password, a second factor nor activity."""
    dice, credential = random.Random(1), f"Authorization: {api.headers['Authorization']}\r\n"

    def create(path: str, bodies: list[dict[str, str]]) -> list[str]:
        return [json.loads(response.body)["uuid"]
                for response in send_all(server, ((credential, "POST", path, body) for body in bodies))]

    names = ["".join(dice.choices(SYLLABLES, k=3)) for _ in range(size)]
    users = create("/v1/identities", [
        {"login": f"{name}{index}", "name": f"{dice.choice(FIRST_NAMES)} {name.title()}", "email": f"{name}{index}@example.org"} |
        ({"password_hash": CHEAP_HASH} if index % rarity else {}) for index, name in enumerate(names)])
    chosen, _, *teams = create("/v1/groups", [{"name": name} for name in ("chosen", "empty", *(f"team{n}" for n in range(100)))])
    members = [(chosen, user) for user in users[::rarity]] + [(team, user) for user in users for team in dice.sample(teams, 2)]
    send_all(server, ((credential, "PUT", f"/v1/groups/{group}/members/{user}", {"moderator": False}) for group, user in members))
    # These rows stand for a sign-in and the setup of an authenticator app (kind 1) with ten recovery codes (kind 3).
    with contextlib.closing(sqlite3.connect(server.directory / "state.db", timeout=30)) as database, database:
        database.execute("INSERT INTO last_active SELECT created, unixepoch() / 86400 FROM accounts WHERE secret_hash NOT NULL")
        database.execute("INSERT INTO credentials (id, account, kind, label, lookup, revision, added_ms, data) "
                         "SELECT randomblob(16), account, value, '', randomblob(32), 1, 0, x'' "
                         "FROM last_active CROSS JOIN json_each(?)",
                         (json.dumps([1] + [3] * 10),))
    for name, settings in APPS.items():
        control(server, command="app_add", body={"name": name, "forward": f"https://{name}.example"} | settings)


def count_users(api: Api, query: str) -> int:
    page = api.get(f"/v1/identities?limit=1000&{query}")
    count = len(page["identities"])
    while page["next"]:
        page = api.get(f"/v1/identities?limit=1000&{query}&after={page['next']}")
        count += len(page["identities"])
    return count


def measure(server: Any, api: Api, query: str) -> float:
    """Returns the server's CPU time for a page, in microseconds. It follows `next`, and starts again after the last page."""
    before, after = cpu_time(server.pid), None
    for _ in range(REQUESTS):
        after = api.get(f"/v1/identities?{query}" + (f"&after={after}" if after else ""))["next"]
    return float(cpu_time(server.pid) - before) * 1e6 / REQUESTS


def run(programs: str, size: int, rarity: int, rounds: int) -> Costs:
    with tempfile.TemporaryDirectory(dir=ROOT / programs, prefix="users-") as folder, heraldds(
            1, pathlib.Path(folder), ["--http", "127.0.0.1:0", "--shards", 1], program=f"{programs}/heraldd") as (server,):
        server.http_port = int(server.wait_for(r'msg="listening for HTTP" address=\S+:(\d+)').group(1))
        server.http = f"127.0.0.1:{server.http_port}"
        with admin_api(server) as api:
            populate(server, api, size, rarity)
            chosen = api.get("/v1/groups?name=chosen")["uuid"]
            queries = [f"{name}&order={order}" for name in FILTERS for order in ORDERS]
            for query in queries:
                count = count_users(api, query.format(chosen=chosen))
                expected = 0 if "payroll" in query else len(range(0, size, rarity))
                if count != expected:
                    raise Failed(f"{query} returned {count} users instead of {expected}")
            return {query: [(measure(server, api, "limit=100"), measure(server, api, query.format(chosen=chosen)))
                            for _ in range(rounds)] for query in queries + OTHERS}


def report(sites: dict[int, Costs]) -> None:
    rows, missed = [], []
    for query in next(iter(sites.values())):
        checks = [judged(query, [filtered / plain for plain, filtered in costs[query]], most=TARGET) for costs in sites.values()]
        rows.append([f"`{query}`" + " (no target)" * (query in OTHERS), *(figure for _, figure, _, _ in checks)])
        if any(NOT_MET in check for check in checks) and query not in OTHERS:
            missed.append(query)
    plain = statistics.median(plain for costs in sites.values() for pairs in costs.values() for plain, _ in pairs)
    say(f"An unfiltered page of 100 users costs {plain:.0f} µs. The table shows multiples of that (target: at most {TARGET}).")
    say("\n".join(table(["Filter", *(f"1 user in {rarity:,}" for rarity in sites)], rows)))
    if missed:
        raise Failed(f"these filters miss the target: {', '.join(missed)}")


def main(words: list[str]) -> int:
    parser = argparse.ArgumentParser(prog="scripts/bench users", description="measures the filters of the list of users")
    parser.add_argument("--size", type=int, default=20000, help="number of users (default 20000)")
    parser.add_argument("--one-in", type=int, nargs="+", default=RARITIES, metavar="N", help="the filters select one user in N")
    parser.add_argument("--runs", type=int, default=5, help="number of rounds; the median and range are reported (default 5)")
    parser.add_argument("--programs", metavar="FOLDER", help="measure the heraldd in this folder, and build nothing")
    arguments = parser.parse_args(words)
    if min(arguments.runs, arguments.size, *arguments.one_in) < 1:
        parser.error("--size, --one-in and --runs must be at least 1")
    try:
        if arguments.programs is None:
            build("heraldd")
        with stoppable():
            describe(arguments.programs)
            report({rarity: run(arguments.programs or BUILD, arguments.size, rarity, arguments.runs)
                    for rarity in arguments.one_in})
    except Failed as failure:
        print(f"scripts/bench: {failure}", file=sys.stderr)
        return 1
    return 0

"""The CPU time of the LDAP lookups of a Linux host, in a small and a large directory (scripts/bench unix).

Both servers run throughout and take turns, so that other load on the machine affects them alike."""

import argparse
import contextlib
import json
import pathlib
import random
import statistics
import sys
import tempfile
from typing import Any

from organization.population import send_all
from shared.common import BUILD, ROOT, Failed, build, describe, say, stoppable
from shared.figures import table
from shared.herald_api import Api
from shared.servers import heraldds
from year.processes import cpu_time

from herald_harness.directory import BASE, Ldap  # shared.servers has put the tests on the path.
from herald_harness.http import control
from herald_harness.unix import UNIX

TARGET = 1.5
TEAM_SIZE = 25
SEARCHES = 300  # Each turn has this many searches.
OPTIONS = ["--http", "127.0.0.1:0", "--ldap", "127.0.0.1:0", "--ldap-base", BASE, "--shards", 1]

# SSSD sends these filters with ldap_schema = rfc2307. It does not request the members when it lists a user's groups.
USER = "(objectclass=posixAccount)(uid=*)(&(uidNumber=*)(!(uidNumber=0)))"
GROUP = "(objectClass=posixGroup)(cn=*)(&(gidNumber=*)(!(gidNumber=0)))"
USER_ATTRIBUTES = "objectClass uid userPassword uidNumber gidNumber gecos homeDirectory loginShell cn sshPublicKey"
GROUP_ATTRIBUTES = "objectClass cn userPassword gidNumber modifyTimestamp"
# Each lookup has its filter, its attributes and the names that it must return.
LOOKUPS = {
    "User by name": (f"(&(uid={{name}}){USER})", USER_ATTRIBUTES, "{name}"),
    "User by number": (f"(&(uidNumber={{id}}){USER})", USER_ATTRIBUTES, "{name}"),
    "Group by name": (f"(&(cn={{team}}){GROUP})", f"{GROUP_ATTRIBUTES} memberuid", "{team}"),
    "Group by number": (f"(&(gidNumber={{team_id}}){GROUP})", f"{GROUP_ATTRIBUTES} memberuid", "{team}"),
    "Groups by member": (f"(&(memberuid={{name}}){GROUP})", GROUP_ATTRIBUTES, "herald-admitted {team}"),
}


def populate(server: Any, size: int) -> list[dict[str, Any]]:
    """Puts each user into the group `admitted` and into a team. Returns the values for the placeholders of LOOKUPS."""
    server.http_port = int(server.wait_for(r'msg="listening for HTTP" address=\S+:(\d+)').group(1))
    with contextlib.closing(Api(f"127.0.0.1:{server.http_port}", {"Host": "localhost"})) as api:
        account = {"login": "mara", "password": "correct horse"}
        api.send("POST", "/v1/identities", account)
        control(server, command="admin_add", login=account["login"])
        api.send("POST", "/v1/sessions", account)
    cookie = f"Cookie: {api.headers['Cookie']}\r\n"

    def create(path: str, bodies: list[dict[str, str]]) -> list[Any]:
        return [json.loads(response.body) for response in send_all(server, ((cookie, "POST", path, body) for body in bodies))]

    users = create("/v1/identities", [{"login": f"user{number:05}", "name": f"User {number}"} for number in range(size)])
    groups = create("/v1/groups", [{"name": "admitted"}, *({"name": f"team{first:05}"} for first in range(0, size, TEAM_SIZE))])
    admitted, *teams = create("/v1/unix", [{"group": group["uuid"]} for group in groups])
    accounts = create("/v1/unix", [{"user": user["uuid"]} for user in users])
    pairs = [(user, teams[index % len(teams)]) for index, user in enumerate(accounts)]
    send_all(server, ((cookie, "PUT", f"/v1/groups/{group['uuid']}/members/{user['uuid']}", {"moderator": False})
                      for user, team in pairs for group in (admitted, team)))
    return [user | {"team": team["name"], "team_id": team["id"]} for user, team in pairs]


class Site:
    """A server with `size` Unix accounts, and the connection of a host. The stack closes both."""

    def __init__(self, stack: contextlib.ExitStack, programs: str, size: int) -> None:
        folder = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory(dir=ROOT / programs, prefix="unix-")))
        (server,) = stack.enter_context(heraldds(1, folder, OPTIONS, program=f"{programs}/heraldd"))
        self.pid, self.users, self.random = server.pid, populate(server, size), random.Random(1)
        app = control(server, command="app_add", body={"name": "hosts", "unix": True, "groups": ["admitted"]})["result"]
        port = int(server.wait_for(r'msg="listening for LDAP" address=\S+:(\d+)').group(1))
        self.host = stack.enter_context(contextlib.closing(Ldap(port)))
        if code := self.host.bind(app["bind_dn"], app["client_secret"]):
            raise Failed(f"the application's bind returned {code}")

    def measure(self, lookup: str) -> float:
        """Returns the server's CPU time for one search, in microseconds."""
        query, attributes, names = LOOKUPS[lookup]
        before = cpu_time(self.pid)
        for user in self.random.choices(self.users, k=SEARCHES):
            result = self.host.search(query.format(**user), *attributes.split(), base=UNIX)
            if result.code != 0 or sorted(result.names) != names.format(**user).split():
                raise Failed(f"{query.format(**user)} returned {result}")
        return float(cpu_time(self.pid) - before) * 1e6 / SEARCHES


def run(programs: str, sizes: list[int], rounds: int) -> dict[str, list[list[float]]]:
    """Returns each lookup's costs at both sizes for each round, without a first round that warms the caches."""
    with contextlib.ExitStack() as stack:
        sites = [Site(stack, programs, size) for size in sizes]
        return {lookup: [[site.measure(lookup) for site in sites] for _ in range(rounds + 1)][1:] for lookup in LOOKUPS}


def report(sizes: list[int], costs: dict[str, list[list[float]]]) -> None:
    rows, missed = [], []
    for lookup, pairs in costs.items():
        ratios = [large / small for small, large in pairs]
        rows.append([lookup, *(f"{statistics.median(column):.0f} µs" for column in zip(*pairs)),
                     f"{statistics.median(ratios):.2f} ({min(ratios):.2f} to {max(ratios):.2f})"])
        if statistics.median(ratios) > TARGET:
            missed.append(lookup)
    say("\n".join(table(["Lookup", *(f"{size:,} users" for size in sizes), f"Ratio (target: at most {TARGET:g})"], rows)))
    if missed:
        raise Failed(f"these lookups miss the target: {', '.join(missed)}")


def main(words: list[str]) -> int:
    parser = argparse.ArgumentParser(prog="scripts/bench unix", description="measures the LDAP lookups of a Linux host")
    parser.add_argument("--sizes", type=int, nargs=2, default=[2000, 20000], help="numbers of users (default 2000 20000)")
    parser.add_argument("--runs", type=int, default=15, help="number of rounds; the median is reported (default 15)")
    parser.add_argument("--programs", metavar="FOLDER", help="measure the heraldd in this folder, and build nothing")
    arguments = parser.parse_args(words)
    if min(arguments.runs, *arguments.sizes) < 1:
        parser.error("--sizes and --runs must be at least 1")
    try:
        if arguments.programs is None:
            build("heraldd")
        with stoppable():
            describe(arguments.programs)
            report(arguments.sizes, run(arguments.programs or BUILD, arguments.sizes, arguments.runs))
    except Failed as failure:
        print(f"scripts/bench: {failure}", file=sys.stderr)
        return 1
    return 0

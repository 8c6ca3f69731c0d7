"""scripts/bench ldap: sends the LDAP searches of common applications to Herald and to OpenLDAP.

All servers stay up and take turns. In each round, they get the same sequence of requests, and must return the same entries."""

import argparse
import collections
import contextlib
import dataclasses
import random
import shutil
import time
from collections.abc import Iterator
from typing import Any

from identity import identity
from ldap_searches import directories, ldap_page
from ldap_searches.directories import BASE, Served, User
from ldap_searches.searches import CHANGING, LARGE, SEARCHES, SLAPD, SMALL, Search
from shared import earlier, peers
from shared.campaign import Campaign, bound, go
from shared.common import HERALD, Failed
from shared.earlier import EARLIER
from shared.servers import HERALDD
from year.processes import cpu_time, machine_cpu_time

from herald_harness.directory import Result, paging, search_request  # shared.servers has put the tests on the path.

SIZES, QUICK_SIZES = {SMALL: 2000, LARGE: 20_000}, {SMALL: 100, LARGE: 600}
SECONDS = 0.15
LEAST_SEARCHES = 3  # in a round
SIZE_LIMIT_EXCEEDED = 4
TICK = 0.01         # the resolution of machine_cpu_time

Answer = list[tuple[str, dict[str, list[str]]]]


def answer_of(result: Result, query: str) -> Answer:
    """Returns the entries in a form that does not depend on the order of attributes and values."""
    if result.code not in (0, SIZE_LIMIT_EXCEEDED):
        raise Failed(f"{query} returned {result.code}: {result.text}")
    return sorted((dn, {name.lower(): sorted(values) for name, values in attributes.items() if name != "uniqueMember"})
                  for dn, attributes in result.entries)


class Organization:
    """The same entries in each system."""

    def __init__(self, users: list[User], servers: dict[str, Served]) -> None:
        self.users, self.servers = users, servers
        self.rounds: collections.Counter[tuple[str, str]] = collections.Counter()
        self.round: tuple[str, int] | None = None
        self.answers: list[Answer] = []     # of the first system in that round

    def ask(self, system: str, search: Search, dice: random.Random) -> Answer:
        query = search.filter.format(**dice.choice(self.users))
        request = search_request(query, *search.attributes.split(), base=f"{search.base},{BASE}", size_limit=search.size_limit)
        controls = [paging(search.page)] if search.page else []
        return answer_of(self.servers[system].clients[search.base].ask(request, *controls), query)

    def measure(self, system: str, search: Search, seconds: float, changing: bool = False) -> dict[str, Any]:
        self.rounds[system, search.name] += 1
        this_round, pid = (search.name, self.rounds[system, search.name]), self.servers[system].pid
        dice = random.Random(this_round[1])
        self.ask(system, search, dice)  # This prepares statements, and reads the upper pages of the indexes.
        if search.warm_up:
            self.ask(system, dataclasses.replace(search, filter=search.warm_up), dice)
        answers: list[Answer] = []
        began, server, own, machine = time.monotonic(), cpu_time(pid), time.process_time(), machine_cpu_time()
        changes = 0.0
        while len(answers) < LEAST_SEARCHES or time.monotonic() - began < seconds:
            if changing:
                before = cpu_time(pid)
                self.servers[system].change_account()
                changes += cpu_time(pid) - before
            answers.append(self.ask(system, search, dice))
        server, own = cpu_time(pid) - server, time.process_time() - own
        others = max(0, machine_cpu_time() - machine - server - own - 2 * TICK) / (time.monotonic() - began)
        if this_round != self.round:
            self.round, self.answers = this_round, answers
        elif any(answer != first for answer, first in zip(answers, self.answers)):
            raise Failed(f"the servers return different entries for the case {search.name}")
        return {"server_cpu_us": (server - changes) * 1e6 / len(answers), "entries": sum(map(len, answers)) / len(answers),
                "others_cpu": others}


def start(stack: contextlib.ExitStack, size: int, arguments: argparse.Namespace) -> Organization:
    """With --earlier, that build creates the database, and the current build upgrades a copy."""
    folder = arguments.rolls / f"{HERALD}-{size}"
    users, credentials = directories.create_database(folder, size, arguments.earlier or arguments.heraldd or HERALDD)
    servers = {}
    if EARLIER in arguments.systems:
        copy = shutil.copytree(folder, folder.with_name(f"{EARLIER}-{size}"))
        servers[EARLIER] = stack.enter_context(directories.herald(copy, arguments.earlier, credentials))
    servers[HERALD] = stack.enter_context(directories.herald(folder, arguments.heraldd or HERALDD, credentials))
    if SLAPD in arguments.systems:
        servers[SLAPD] = stack.enter_context(directories.slapd(arguments.rolls / f"{SLAPD}-{size}", servers[HERALD]))
    return Organization(users, servers)


@contextlib.contextmanager
def during(arguments: argparse.Namespace) -> Iterator[dict[str, Any]]:
    arguments.records, arguments.data, arguments.seconds = 0, None, arguments.seconds or SECONDS
    arguments.systems = [system for system in arguments.systems if system != EARLIER or arguments.earlier]
    sizes = QUICK_SIZES if arguments.quick else SIZES
    with identity.disk_of(arguments), contextlib.ExitStack() as stack, bound():
        arguments.organizations = {variant: start(stack, size, arguments) for variant, size in sizes.items()}
        yield {"sizes": sizes}


def run_once(system: str, search: Search, variant: str, arguments: argparse.Namespace) -> dict[str, Any]:
    organization = arguments.organizations[LARGE if variant == CHANGING else variant]
    return dict(organization.measure(system, search, arguments.seconds, variant == CHANGING))


def more_options(parser: argparse.ArgumentParser) -> None:
    earlier.add_option(parser, "to compare each search with")
    parser.add_argument("--heraldd", help="measure this program, and build nothing; the page in docs stays as it is")


CAMPAIGN = Campaign(
    name="ldap", about=(__doc__ or "").splitlines()[0], cases=SEARCHES, kinds={SLAPD: peers.ROLLS[SLAPD]},
    systems=(HERALD, SLAPD, EARLIER), quick_systems=(HERALD, SLAPD, EARLIER), programs=("heraldd",), run_once=run_once,
    brief=lambda result: "{server_cpu_us:,.1f} us CPU per search, {entries:,.1f} entries".format(**result),
    page=ldap_page.page, targets=ldap_page.targets, more_options=more_options,
    settle=lambda arguments: earlier.check_option(arguments) and not arguments.heraldd, during=during, seconds=SECONDS)


def main(words: list[str]) -> int:
    return int(go(CAMPAIGN, words))

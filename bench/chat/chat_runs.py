"""scripts/bench chat: compares messages, history and returning users with ejabberd, and searches with PostgreSQL.

    every server, loaded once with the same team ──► core 0        the users ──► core 1"""

import contextlib
import os
import pathlib
from collections.abc import Iterator, Sequence
from typing import Any

from chat import chat_page, ejabberd, herald_data, postgres, postgres_search, workloads
from chat.chat_cases import CASES, EJABBERD, POSTGRES, SYSTEMS, Case
from chat.herald_client import Herald
from chat.team import Size, Team
from identity.identity import disk_of
from shared import earlier, peers
from shared.campaign import Campaign, bound, choose, go, processor
from shared.case_servers import CaseServers
from shared.common import HERALD, ROOT, Failed, say
from shared.earlier import EARLIER
from shared.servers import HERALDD
from year import processes, texts

SECONDS, QUICK_SECONDS = 0.4, 0.2
QUICK = Size(messages=20_000)


@contextlib.contextmanager
def herald(team: Team, heraldd: str, folder: pathlib.Path, prefix: Sequence[str]) -> Iterator[Herald]:
    herald_data.fill(team, heraldd, folder)
    with processes.running(heraldd, folder, prefix) as server:
        yield Herald(server)


def start(system: str, team: Team, arguments: Any) -> contextlib.AbstractContextManager[Any]:
    say(f"loading   {len(team.messages):,} messages into {system}")
    folder = arguments.rolls / system
    folder.mkdir()
    folder.chmod(0o711)
    if system in (HERALD, EARLIER):
        heraldd = arguments.earlier if system == EARLIER else arguments.heraldd or str(ROOT / HERALDD)
        return herald(team, heraldd, folder, processor(0))
    return {EJABBERD: ejabberd.running, POSTGRES: postgres_search.running}[system](team, folder, processor(0))


def run_once(system: str, case: Case, variant: str, arguments: Any) -> dict[str, Any]:
    try:
        with bound():
            run = arguments.users.get(case, system, lambda _: workloads.prepared(
                arguments.team, arguments.running[system], case, arguments.seconds))
            return dict(run(arguments.seconds))
    except (Failed, OSError) as error:
        return {"failure": str(error)}


def more_options(parser: Any) -> None:
    earlier.add_option(parser, "to compare with, which needs its `herald` beside it")
    parser.add_argument("--heraldd", type=os.path.abspath, help="measure this program instead of building a release")
    parser.add_argument("--data", metavar="DIR", help="directory for the servers' data (default build-bench)")
    parser.set_defaults(records=0)


def settle(arguments: Any) -> bool:
    earlier.check_option(arguments)
    if arguments.cases:
        order = {case.name: number for number, case in enumerate(CASES)}
        arguments.cases = ",".join(sorted(arguments.cases.split(","), key=lambda name: order.get(name, 0)))
    return not arguments.heraldd


@contextlib.contextmanager
def during(arguments: Any) -> Iterator[dict[str, Any]]:
    needed = {system for case in choose(CAMPAIGN, arguments) for system in case.systems if system != EARLIER or arguments.earlier}
    arguments.systems = [system for system in arguments.systems if system in needed]
    arguments.seconds = arguments.seconds or (QUICK_SECONDS if arguments.quick else SECONDS)
    team = arguments.team = Team(QUICK if arguments.quick else Size(), texts.messages("en"))
    with disk_of(arguments) as disk, contextlib.ExitStack() as stack:
        arguments.rolls.chmod(0o711)  # PostgreSQL may run as another user.
        arguments.running = {system: stack.enter_context(start(system, team, arguments)) for system in arguments.systems}
        os.sync()  # Otherwise the kernel would write the databases during the measurements.
        arguments.users = stack.enter_context(contextlib.closing(CaseServers(arguments.rolls)))
        yield disk | {"team": chat_page.describe(team), "texts": f"fortunes {peers.fetch('fortunes').version}"}


CAMPAIGN: Campaign = Campaign(
    name="chat", about=(__doc__ or "").splitlines()[0], cases=CASES, kinds={EJABBERD: ejabberd.KIND, POSTGRES: postgres.KIND},
    systems=SYSTEMS, quick_systems=SYSTEMS, programs=("heraldd", "herald"), run_once=run_once,
    brief=lambda result: "{ms:.3f} ms each, {count:,} times".format(**result), page=chat_page.page, targets=chat_page.targets,
    more_options=more_options, settle=settle, during=during, seconds=SECONDS)


def main(words: list[str]) -> int:
    return int(go(CAMPAIGN, words))

"""scripts/bench year: measures search, storage, expiry and idle nodes with a year of natural text.

    core 0    store ──► search
    core 1              idle, erase and expiry, each in its own thread

The large databases are kept in year-databases, in the directory of --data. With --earlier, that server fills them, so that
the current server has to upgrade them."""

import concurrent.futures
import contextlib
import pathlib
import tempfile
from collections.abc import Iterator
from typing import Any

from identity.identity import disk_of
from shared import earlier, peers
from shared.campaign import Campaign, bound, choose, go, plan, processor
from shared.common import BUILD, HERALD, ROOT, Failed
from shared.earlier import EARLIER
from shared.servers import HERALDD
from year import databases, measures, texts, year_page
from year.processes import await_quiet, stopping
from year.year_cases import ACCOUNTS, CASES, ERASE, EXPIRY, FULL, IDLE, SEARCH, STORE, SYSTEMS, Case

FILLS = {SEARCH: databases.fill_for_search, EXPIRY: databases.fill_for_expiry}


class Runs:
    """Carries out the runs of one campaign."""

    def __init__(self, arguments: Any, stack: contextlib.ExitStack) -> None:
        self.arguments, self.stack = arguments, stack
        self.chosen = choose(CAMPAIGN, arguments)
        self.programs = {HERALD: str(ROOT / HERALDD), EARLIER: arguments.earlier}
        self.sizes = {case.name: case.quick_size if arguments.quick else case.size for case in self.chosen}
        cache = pathlib.Path(arguments.data or ROOT / BUILD).resolve() / "year-databases"
        self.databases = {case: databases.cached(cache, fill, arguments.earlier or self.programs[HERALD], self.sizes[case.name])
                          for case, fill in FILLS.items() if case in self.chosen}
        self.searched: dict[str, tuple[Any, dict[str, float]]] = {}  # each system's server, and the figures of its first start
        self.expected: dict[str, list[int]] = {}
        self.background: dict[tuple[str, Case, str], list[concurrent.futures.Future[dict[str, Any]]]] = {}

    def site(self, system: str, core: int, stack: contextlib.ExitStack) -> measures.Site:
        folder = stack.enter_context(tempfile.TemporaryDirectory(dir=self.arguments.rolls, prefix="run-"))
        return measures.Site(self.programs[system], pathlib.Path(folder), processor(core))

    def search(self, system: str) -> dict[str, Any]:
        if system not in self.searched:
            site = self.site(system, 0, self.stack)
            start = measures.first_start(site, self.databases[SEARCH])
            self.searched[system] = self.stack.enter_context(site.running()), start
        server, start = self.searched[system]
        await_quiet(server.pid)
        return measures.search(server, self.expected) | {"start": start, "upgraded": bool(self.arguments.earlier)}

    def measure(self, system: str, case: Case, variant: str) -> dict[str, Any]:
        if case == SEARCH:
            return self.search(system)
        with contextlib.ExitStack() as stack:
            site, size = self.site(system, int(case.waits), stack), self.sizes[case.name]
            if case == IDLE:
                return measures.idle(site, size)
            if case == ERASE:
                return measures.erase(site, size)
            if case == EXPIRY:
                return measures.expiry(site, self.databases[EXPIRY], size, variant == ACCOUNTS)
            return measures.store(site, size, variant == FULL)

    def attempt(self, system: str, case: Case, variant: str) -> dict[str, Any]:
        try:
            with bound():
                return self.measure(system, case, variant)
        except (Failed, OSError) as error:
            return {"failure": str(error)}

    def start_background(self) -> None:
        for case in (case for case in self.chosen if case.waits):
            thread = concurrent.futures.ThreadPoolExecutor(1)
            self.stack.callback(thread.shutdown, cancel_futures=True)
            for _, _, variant, system in plan([case], self.arguments.systems, self.arguments.rounds):
                self.background.setdefault((system, case, variant), []).append(thread.submit(self.attempt, system, case, variant))
        self.stack.callback(stopping.set)

    def result(self, system: str, case: Case, variant: str) -> dict[str, Any]:
        if case != STORE and not self.background:
            self.start_background()
        return self.background[system, case, variant].pop(0).result() if case.waits else self.attempt(system, case, variant)


def brief(result: dict[str, Any]) -> str:
    if "searches" in result:
        return "CPU ms: " + " ".join(f"{1000 * one['cpu']:,.0f}" for one in result["searches"].values())
    return ", ".join(f"{name} {value:.4g}" for name, value in result.items() if name not in ("others_cpu", "disturbed"))


def more_options(parser: Any) -> None:
    earlier.add_option(parser, "to compare with, and to upgrade from")
    parser.add_argument("--data", metavar="DIR", help="directory for the servers' data (default build-bench)")
    parser.set_defaults(records=0)


def settle(arguments: Any) -> bool:
    earlier.check_option(arguments)
    if arguments.seconds:
        raise Failed("the runs of this mode have fixed sizes; use --quick instead of --seconds")
    if arguments.cases:  # `store` must finish before the background cases start.
        arguments.cases = ",".join(sorted(arguments.cases.split(","), key=lambda name: (name != STORE.name, name != SEARCH.name)))
    return True


@contextlib.contextmanager
def during(arguments: Any) -> Iterator[dict[str, Any]]:
    if not arguments.earlier:
        arguments.systems = (HERALD,)
    lengths = [len(text.encode()) for language in texts.PACKAGES for text in texts.messages(language)]
    with disk_of(arguments) as disk, contextlib.ExitStack() as stack:
        arguments.runs = Runs(arguments, stack)
        yield disk | {"quick": arguments.quick, "text_bytes": sum(lengths) / len(lengths),
                      "texts": ", ".join(f"{name} {peers.fetch(name).version}" for name in texts.PACKAGES.values())}


CAMPAIGN: Campaign = Campaign(
    name="year", about=(__doc__ or "").splitlines()[0], cases=CASES, kinds={}, systems=SYSTEMS, quick_systems=SYSTEMS,
    run_once=lambda system, case, variant, arguments: arguments.runs.result(system, case, variant),
    programs=("heraldd", "herald"), brief=brief, page=year_page.page, targets=year_page.targets, more_options=more_options,
    settle=settle, during=during, rounds=3)


def main(words: list[str]) -> int:
    return int(go(CAMPAIGN, words))

"""scripts/bench organization: measures what ordinary events cost the server when a whole organization uses the web UI.

    population.py ──► a data directory ──► scenarios.py ──► SIZE.json ──► organization_page.py
                                   recorder.py ──► light_clients.py"""

import argparse
import contextlib
import json
import os
import pathlib
import sys
import time
from collections.abc import Iterator
from typing import Any

from organization import organization_page
from organization.organization_page import EVENTS, MEDIUM, ONE_PAGE, SHARES, SIZES, SMALL, Figures
from organization.population import populate
from organization.scenarios import Organization, Result
from shared import manual
from shared.common import BUILD, ROOT, Failed, build, facts, say, stoppable, told, urgency
from shared.figures import NOT_MET
from shared.servers import HERALDD

from herald_harness.browser import Driver  # shared.servers has put the tests on the path.

FOLDER = ROOT / BUILD / "organization"
EARLIER = pathlib.Path(__file__).with_name("earlier.json")
SMALLEST = 100
QUICK_PACE = 0.1


def read(path: pathlib.Path) -> Figures:
    return dict(json.loads(path.read_text())) if path.exists() else {}


def save(path: pathlib.Path, event: str, result: dict[str, Any]) -> None:
    rounded = {name: round(value, 6) if isinstance(value, float) else value for name, value in result.items()}
    path.write_text(json.dumps(read(path) | {event: rounded}, indent=1) + "\n")


def usual_events(size: int) -> list[str]:
    return list(ONE_PAGE if size == SMALL else EVENTS)


def describe_run(program: pathlib.Path | None) -> str:
    known = facts()
    version = told([program, "--version"]) if program else known["versions"].partition(",")[0]
    return "; ".join([version, known["machine"], known["kernel"].partition(";")[0], time.strftime("%d %B %Y")])


def measure_events(driver: Any, given: pathlib.Path | None, prepared: pathlib.Path, size: int, events: list[str],
                   pace: float) -> Iterator[tuple[str, Result]]:
    program, run = given or ROOT / HERALDD, describe_run(given)
    say(f"{size:,} users in {prepared}; {run}")
    users = populate(program, prepared, size)
    with contextlib.ExitStack() as stack:
        organization = Organization(stack, driver, program, prepared / "data", users, pace)
        for event in sorted(events, key=list(EVENTS).index):
            say(EVENTS[event])
            result = getattr(organization, event)() | {"run": run}
            say(f"  {organization_page.cost(result)}; {result['requests']:,.0f} requests ({result['retries']} got 503) in "
                f"{result['seconds']:.2f} s; Chromium sent {len(result['browser_meanwhile'])} meanwhile; "
                f"peak {result['memory'] / 2**20:.0f} MiB")
            yield event, result


def measure(driver: Any, size: int, arguments: argparse.Namespace) -> None:
    """Saves each event's result as soon as it is known, beside the saved results of the other events."""
    # A release cannot open the data of a later build.
    prepared = FOLDER / f"{'earlier' if arguments.earlier else 'users'}-{size}"
    for event, result in measure_events(driver, arguments.earlier or arguments.heraldd, prepared, size,
                                        arguments.events or usual_events(size), QUICK_PACE if arguments.quick else 1):
        save(arguments.results / f"{size}.json", event, result)
        if arguments.earlier and event in SHARES:
            save(EARLIER, event, {"bytes": result["bytes"]})


def report(folder: pathlib.Path) -> None:
    results, earlier = {int(path.stem): read(path) for path in folder.glob("[0-9]*.json")}, read(EARLIER)
    if not results:
        raise Failed(f"no saved results in {folder}; run the benchmark without --report first")
    targets = organization_page.targets(results, earlier)
    say(f"\n{organization_page.costs(results)}\n{targets}")
    is_whole = folder == FOLDER and all(event in results.get(size, {}) for size in SIZES for event in usual_events(size))
    page = organization_page.page({size: results[size] for size in SIZES} if is_whole else results)
    (folder / "organization.md").write_text(page)
    say(f"written   {folder / 'organization.md'}")
    if is_whole:
        manual.update("organization", page)
    if missed := targets.count(NOT_MET):
        raise Failed(f"the results miss {missed} of the targets; see the rows marked {NOT_MET} above")


def parse(words: list[str]) -> argparse.Namespace:
    def program(text: str) -> pathlib.Path:
        if not (os.path.isfile(text) and os.access(text, os.X_OK)):
            raise argparse.ArgumentTypeError(f"{text} is not a program; name a heraldd")
        return pathlib.Path(text).absolute()

    parser = argparse.ArgumentParser(
        prog="scripts/bench organization", description="measures what ordinary events cost with thousands of open pages",
        epilog=f"Results and prepared data stay in {BUILD}/organization. A run replaces only the results that it measures. The "
               "page in docs/benchmarks is updated when they are complete, except with --quick or --heraldd.")
    parser.add_argument("--sizes", nargs="+", type=int, metavar="USERS", help="numbers of users (default 500 5000 20000)")
    parser.add_argument("--events", nargs="+", choices=EVENTS, metavar="EVENT",
                        help=f"{', '.join(EVENTS)} (default: all, or the first three for 500 users)")
    parser.add_argument("--quick", action="store_true", help=f"use {SMALLEST} users, and a tenth of each event's duration")
    parser.add_argument("--heraldd", type=program, help="measure this program instead of building a release")
    parser.add_argument("--earlier", type=program, metavar="HERALDD",
                        help=f"measure this build of {organization_page.RELEASE} with 5000 users, and rewrite {EARLIER.name}")
    parser.add_argument("--report", action="store_true", help="regenerate the page from the saved results")
    parser.add_argument("--urgent", action="store_true", help="run at the highest priority (nice -20); needs root")
    arguments = parser.parse_args(words)
    if arguments.earlier and (arguments.sizes or arguments.quick or arguments.heraldd or arguments.report):
        parser.error("--earlier can be combined only with --events and --urgent")
    if arguments.report and (arguments.sizes or arguments.events):
        parser.error("--report uses all saved results; omit --sizes and --events")
    arguments.sizes = arguments.sizes or ([MEDIUM] if arguments.earlier else [SMALLEST] if arguments.quick else SIZES)
    if not all(SMALLEST <= size <= 100_000 for size in arguments.sizes):
        parser.error(f"--sizes must be from {SMALLEST} to 100000")
    arguments.results = FOLDER / next((option for option in ("quick", "heraldd", "earlier") if getattr(arguments, option)), "")
    return arguments


def main(words: list[str]) -> int:
    arguments = parse(words)
    try:
        if not arguments.report:
            if not (arguments.heraldd or arguments.earlier):
                build("heraldd")
            arguments.results.mkdir(parents=True, exist_ok=True)
            with stoppable(), urgency() if arguments.urgent else contextlib.nullcontext(), Driver() as driver:
                for size in arguments.sizes:
                    measure(driver, size, arguments)
        if not arguments.earlier:
            report(arguments.results)
    except (Failed, OSError, AssertionError) as failure:    # The harness's browser raises AssertionError.
        print(f"scripts/bench: {failure}", file=sys.stderr)
        return 1
    except KeyboardInterrupt:
        print("scripts/bench: interrupted; all servers were stopped", file=sys.stderr)
        return 130
    return 0

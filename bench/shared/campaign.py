"""A comparison: several systems do the same work, in turn.

    for each case, for each round, for each system in rotated order:  run_once ──► results.json
    results.json ──► a page of medians, ratios, targets; a picture ──► manual.py: the figures that the manual shows

All rounds of a case run before the next case, so that its servers can stay up. The results are ratios within a round. A run
during which other processes used more than QUIET of a core is marked as disturbed."""

import argparse
import contextlib
import dataclasses
import json
import os
import pathlib
import sys
import time
import typing

from shared import manual, peers
from shared.common import ARGON2ID, BUILD, HERALD, QUIET, ROOT, Failed, build, facts, say, stoppable, urgency
from shared.figures import NOT_MET

LONGEST = 180.0        # seconds that the load program may take


@dataclasses.dataclass(frozen=True)
class Campaign:
    name: str                    # of the mode, the page and the picture
    about: str
    cases: list                  # each with name, systems, variants, repeats, usual, quick; with `once`, only in round 1
    kinds: dict                  # of peers, by system
    systems: tuple               # that are measured: all
    quick_systems: tuple         # and with --quick
    programs: tuple              # that are built
    run_once: typing.Callable    # (system, case, variant, arguments): a report, with `failure` if it is not to be counted
    brief: typing.Callable       # (result): a line about a run, while it goes on
    page: typing.Callable        # (results)
    targets: typing.Callable     # (results): the checks against performance targets; printed, not in the page
    picture: typing.Callable = None  # (results): the chart, if the page has one
    more_options: typing.Callable = lambda parser: None
    # (arguments): whether its own options leave the measurement whole; it may fill in what they leave open.
    settle: typing.Callable = lambda arguments: True
    # (arguments): a context manager around all runs; gives what else is to be kept with the results.
    during: typing.Callable = lambda arguments: contextlib.nullcontext({})
    rounds: int = 5              # the default of --rounds
    seconds: float = 2           # the default of --seconds


def processor(number):
    return ["taskset", "-c", str(number)]


@contextlib.contextmanager
def bound(pinned=True):
    """This process beside the load program, so that it does not disturb the servers."""
    before = os.sched_getaffinity(0)
    if pinned:
        os.sched_setaffinity(0, {1})
    try:
        yield
    finally:
        os.sched_setaffinity(0, before)


# --- runs ---------------------------------------------------------------------------------------------------

def run(campaign, system, case, variant, arguments):
    report = {"others_cpu": 0, **campaign.run_once(system, case, variant, arguments)}
    return report | {"disturbed": report["others_cpu"] > QUIET}


def plan(chosen, systems, rounds):
    """(round, case, variant, system), in the order in which they are run."""
    for case in chosen:
        for number in range(rounds):
            for repeat in range(0 if number and getattr(case, "once", False) else case.repeats):
                mine = [system for system in case.systems if system in systems or system == ARGON2ID]
                turn = (number + repeat) % len(mine) if mine else 0
                for system in mine[turn:] + mine[:turn]:
                    variants = case.variants if (number + repeat) % 2 == 0 else case.variants[::-1]
                    for variant in variants:
                        yield number + 1, case, variant, system


def keep(results, folder):
    folder.mkdir(parents=True, exist_ok=True)
    half = folder / "results.json.half"
    half.write_text(json.dumps(results, indent=1))
    half.rename(folder / "results.json")


def measure(campaign, chosen, arguments, more):
    results = {"facts": facts(), "rounds": arguments.rounds, "runs": [],
               "seconds": arguments.seconds or (1 if arguments.quick else campaign.seconds),
               "begun": time.strftime("%d %B %Y, %H:%M"),
               "packages": {name: f"{kind.package} {peers.fetch(kind.package, say).version}"
                            for name, kind in campaign.kinds.items()
                            if name in arguments.systems and any(name in case.systems for case in chosen)}, **more}
    for what, text in results["facts"].items():
        say(f"{what:<9} {text}")
    say(f"{'peers':<9} {', '.join(results['packages'].values()) or 'none'}")
    runs = list(plan(chosen, arguments.systems, arguments.rounds))
    begun = time.monotonic()
    for done, (number, case, variant, system) in enumerate(runs):
        left = (time.monotonic() - begun) / done * (len(runs) - done) / 60 if done else 0
        name = case.name + (f" {variant}" if variant else "")
        result = run(campaign, system, case, variant, arguments)
        results["runs"].append({"round": number, "case": case.name, "variant": variant, "system": system,
                                "result": result})
        words = "FAILED: " + result["failure"].splitlines()[0][:150] if "failure" in result else campaign.brief(result)
        if result["disturbed"] and "failure" not in result:
            words += f", OTHER PROCESSES used {result['others_cpu']:.2f} cores"
        say(f"{done + 1:>4}/{len(runs)}{f', {left:.0f} min left' if done else '':<14} round {number} "
            f"{name:<20} {system:<10} {words}")
        keep(results, arguments.folder)
    return results


def update(campaign, results, folder):
    """Puts the cases of `results` into the results that are saved in the folder. Returns those, and the cases that they lack."""
    path, names = folder / "results.json", {one["case"] for one in results["runs"]}
    if path.exists():
        saved = json.loads(path.read_text())
        machine, before = (one["facts"].get("machine", "") for one in (results, saved))
        hardware = f"{machine}; " if machine.partition(";")[0] != before.partition(";")[0] else ""
        note = f"{results['facts']['versions'].partition(',')[0]}; {hardware}{results['begun']}"
        results = saved | {"runs": [one for one in saved["runs"] if one["case"] not in names] + results["runs"],
                           "packages": saved["packages"] | results["packages"],
                           "updates": saved.get("updates", {}) | dict.fromkeys(sorted(names), note)}
    keep(results, folder)
    measured = {one["case"] for one in results["runs"]}
    return results, [case.name for case in campaign.cases if case.usual and case.name not in measured]


def report(campaign, results, folder, whole):
    """Writes the page and its picture there. The manual takes its figures from a whole measurement."""
    folder.mkdir(parents=True, exist_ok=True)
    page = campaign.page(results)
    (folder / f"{campaign.name}.md").write_text(page)
    if campaign.picture:
        (folder / f"{campaign.name}.svg").write_text(campaign.picture(results))
    say()
    if not whole:
        say(page)
    say(campaign.targets(results))
    say(f"written   {folder / campaign.name}.md")
    if whole:
        manual.update(campaign.name, page)


def check_targets(campaign, results):
    """Raises Failed if the results miss a target. A target that was not measured does not count."""
    if missed := campaign.targets(results).count(NOT_MET):
        raise Failed(f"the results miss {missed} of the targets; see the rows marked {NOT_MET} above")


# --- words --------------------------------------------------------------------------------------------------

def choose(campaign, arguments):
    if arguments.cases:
        by_name = {case.name: case for case in campaign.cases}
        names = arguments.cases.split(",")
        unknown = [name for name in names if name not in by_name]
        if unknown:
            raise Failed(f"no such case: {', '.join(unknown)}; choose from {', '.join(by_name)}")
        return [by_name[name] for name in names]
    if arguments.quick:
        return [case for case in campaign.cases if case.quick]
    return [case for case in campaign.cases if case.usual or arguments.all]


def parse(campaign, words):
    parser = argparse.ArgumentParser(prog=f"scripts/bench {campaign.name}", description=campaign.about)
    parser.add_argument("--rounds", type=int, metavar="N",
                        help=f"number of runs per case (default {campaign.rounds}; with --quick 1)")
    parser.add_argument("--quick", action="store_true", help="run a few cases once, for one second each")
    parser.add_argument("--all", action="store_true", help="also run the cases that are skipped by default")
    parser.add_argument("--cases", help="run only these cases: " + ", ".join(case.name for case in campaign.cases if case.usual))
    parser.add_argument("--update", action="store_true",
                        help="with --cases: replace these cases in the saved results, and rewrite the page from them")
    parser.add_argument("--systems", help="run only these systems: " + ", ".join(campaign.systems))
    parser.add_argument("--seconds", type=float, help=f"duration of each run (default {campaign.seconds:g}; with --quick 1)")
    parser.add_argument("--report", action="store_true", help="regenerate the page from the saved results")
    parser.add_argument("--urgent", action="store_true", help="run at the highest priority (nice -20); needs root")
    campaign.more_options(parser)
    arguments = parser.parse_args(words)
    try:
        in_full = campaign.settle(arguments) and not (arguments.quick or arguments.systems or arguments.rounds or arguments.seconds)
    except Failed as failure:
        parser.error(str(failure))
    if arguments.update and not (in_full and arguments.cases):
        parser.error("--update needs --cases, and no other option that changes what is measured")
    arguments.whole = in_full and not arguments.cases
    arguments.rounds = arguments.rounds or (1 if arguments.quick else campaign.rounds)
    usual = campaign.quick_systems if arguments.quick else campaign.systems
    arguments.systems = arguments.systems.split(",") if arguments.systems else usual
    unknown = [system for system in arguments.systems if system not in campaign.systems]
    if unknown:
        parser.error(f"no such system: {', '.join(unknown)}; choose from {', '.join(campaign.systems)}")
    kept = ROOT / BUILD / campaign.name
    arguments.folder = kept if arguments.whole else kept / "partial"  # what was measured in full is not written over
    return arguments


def go(campaign, words):
    """The mode, from its words to its exit status."""
    arguments = parse(campaign, words)
    folder, whole = arguments.folder, arguments.whole
    try:
        with stoppable(), contextlib.ExitStack() as stack:
            if arguments.report:
                kept = pathlib.Path(arguments.folder / "results.json")
                if not kept.exists():
                    raise Failed(f"no saved results in {kept}; run the benchmark without --report first")
                results = json.loads(kept.read_text())
                report(campaign, results, folder, whole)
                check_targets(campaign, results)
                return 0
            chosen = choose(campaign, arguments)
            if len(os.sched_getaffinity(0)) < 2:
                raise Failed("two cores are required: one for the servers, one for the load generator")
            if not getattr(arguments, "heraldd", None):
                build(*campaign.programs)
            if arguments.urgent:
                stack.enter_context(urgency())
            more = stack.enter_context(campaign.during(arguments))
            results = measure(campaign, chosen, arguments, more)
            wrong = [one for one in results["runs"] if one["system"].startswith(HERALD) and "failure" in one["result"]]
            if arguments.update:
                results, missing = update(campaign, results, arguments.folder.parent)
                if missing:
                    say(f"{manual.PAGE} stays until these cases are measured too: {', '.join(missing)}")
                else:
                    folder, whole = arguments.folder.parent, True
            report(campaign, results, folder, whole)
            (arguments.folder / "targets.md").write_text(campaign.targets(results))
            check_targets(campaign, results)
            return 1 if wrong else 0
    except (Failed, peers.Unavailable) as failure:
        sys.stdout.flush()
        print(f"scripts/bench: {failure}", file=sys.stderr)
        return 1
    except KeyboardInterrupt:
        print("scripts/bench: interrupted; all servers were stopped", file=sys.stderr)
        return 130

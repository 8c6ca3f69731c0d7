"""The results of tests, which scripts/test reads from the reports of pytest, lint and Meson."""

import dataclasses
import json
import re
from pathlib import Path
from xml.etree import ElementTree

import skips
from skips import Skip


@dataclasses.dataclass
class Outcome:
    passed: int = 0
    failed: int = 0
    skipped: list[Skip] = dataclasses.field(default_factory=list)
    times: list[tuple[float, str]] = dataclasses.field(default_factory=list)  # the seconds and the name of each test
    output: str = ""  # This is shown only after a failure.
    report: str = ""  # This is always shown.
    failures: list[str] = dataclasses.field(default_factory=list)  # the names of the failed tests and commands
    successes: list[str] = dataclasses.field(default_factory=list)  # the names of the tests that passed

    def add(self, other: "Outcome") -> "Outcome":
        return Outcome(self.passed + other.passed, self.failed + other.failed, self.skipped + other.skipped,
                       self.times + other.times, self.output + other.output, self.report + other.report,
                       self.failures + other.failures, self.successes + other.successes)


def junit(path: Path, status: int, output: str) -> Outcome:
    """Reads a JUnit file. A command that failed without a failed case counts as one failure."""
    outcome = Outcome(output=output)
    try:
        cases = list(ElementTree.parse(path).getroot().iter("testcase"))
    except (OSError, ElementTree.ParseError):
        cases = []
    for case in cases:
        full_name = f"{path.stem} {case.get('classname')}::{case.get('name')}"
        outcome.times.append((float(case.get("time") or 0), full_name))
        skipped = case.find("skipped")
        if case.find("failure") is not None or case.find("error") is not None:
            outcome.failed += 1
            outcome.failures.append(full_name)
        elif skipped is not None:
            reason = skipped.get("message") or "no reason given"
            if reason == "collection skipped":  # A whole file was skipped, and the text is a tuple that ends with the reason.
                reason = (skipped.text or "").partition("Skipped: ")[2][:-len("')")]
            outcome.skipped.append(Skip(full_name, reason))
        else:
            outcome.passed += 1
            outcome.successes.append(full_name)
    if status != 0 and outcome.failed == 0:
        outcome.failed = 1
        outcome.failures.append(f"{path.stem}, with exit status {status}")
    return outcome


def meson_log(results: Path, folder: str, status: int, output: str) -> Outcome:
    """Reads Meson's testlog.json. Each cmocka case counts as one test, and so does a program without cases."""
    outcome = Outcome(output=output)
    tests = [json.loads(line) for line in results.read_text(encoding="utf-8").splitlines()] if results.exists() else []
    for test in tests:
        outcome.times.append((test.get("duration", 0), f"{folder} {test['name']}"))
        if test["result"] != "SKIP":
            (outcome.successes if test["result"] == "OK" else outcome.failures).append(f"{folder} {test['name']}")
        printed = test.get("stdout", "") + test.get("stderr", "")
        begun = len(re.findall(r"^\[ RUN      \]", printed, re.M))
        good = len(re.findall(r"^\[       OK \]", printed, re.M))
        skipped = skips.of_cmocka(test["name"], test.get("stdout", ""))
        outcome.skipped += skipped
        outcome.passed += good
        outcome.failed += max(begun - good - len(skipped), 0)
        if begun == 0 and test["result"] == "SKIP":
            outcome.skipped.append(Skip(test["name"], skips.printed_reason(printed)))
        elif begun == 0 and test["result"] == "OK":
            outcome.passed += 1
        elif test["result"] not in ("OK", "SKIP") and begun == good + len(skipped):
            outcome.failed += 1  # a leak, a crash at the end, or before the first case
    if status != 0 and outcome.failed == 0:
        outcome.failed = 1
    return outcome


def fail_skips(outcome: Outcome) -> Outcome:
    """Turns the skips that a fully equipped machine would not have into failures."""
    faults = [skip for skip in outcome.skipped if skip.is_fault_of_machine()]
    outcome.skipped = [skip for skip in outcome.skipped if not skip.is_fault_of_machine()]
    return outcome.add(Outcome(failed=len(faults), failures=[f"{test}, because {reason}" for test, reason in faults]))

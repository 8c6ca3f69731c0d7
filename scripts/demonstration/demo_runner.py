"""Runs the steps of docs/demonstrations.md and checks their results, for `scripts/demo all` and for the tests.

    A paragraph       explains the step
    <!-- retry -->    optional: the step's single command is repeated until its output matches
    ```sh             the commands, one on each line
    ```text           their expected output

A block without expected output must print nothing and succeed. The paragraph after a system's last step says what was shown.
The list of source files that follows it is not played."""

from __future__ import annotations

import re
import textwrap
import time
from collections.abc import Callable

from manual_blocks import ROOT, Shell, Step, StepFailed, blocks_of, seen

PAGE = ROOT / "docs" / "demonstrations.md"
CONTAINERS = "Containers"
RETRY = "retry"
STEP_SECONDS = 90.0
START_SECONDS = 3600.0  # A step that starts servers may first download etcd or build the container image.
START = re.compile(r"\./scripts/demo (cluster|containers|tree)\b")


def plain_text(markdown: str) -> str:
    """Returns the prose as one line, without links and emphasis, and with quotation marks around code."""
    return " ".join(re.sub(r"\[([^]]*)\]\([^)]*\)", r"\1", markdown).replace("*", "").replace("`", '"').split())


def systems() -> dict[str, tuple[list[Step], str]]:
    """Returns the steps and the closing line of each system, by heading. A step's name is the nearest heading above it."""
    found = {}
    _, *chapters = re.split(r"(?m)^## (.*)\n", PAGE.read_text(encoding="utf-8"))
    for system, chapter in zip(chapters[::2], chapters[1::2]):
        steps: list[Step] = []
        parts = [system, *re.split(r"(?m)^### (.*)\n", chapter)]
        for heading, text in zip(parts[::2], parts[1::2]):
            *before, closing = re.sub(r"(?m)^<!-- .*? -->$", "", text).split("```")[::2]
            for sentence, block in zip(before, blocks_of(text, RETRY)):
                if block.language == "sh":
                    block.name, block.sentence = heading, plain_text(sentence)
                    steps.append(block)
                elif block.language == "text":
                    steps[-1].shows.append(block.text)
        if steps:
            found[system] = steps, plain_text(closing.partition("**Code:**")[0])
    return found


def split_containers(system: str, steps: list[Step]) -> dict[str, list[Step]]:
    """Separates the steps that need a container engine, which start and stop their own servers."""
    found: dict[str, list[Step]] = {}
    for step in steps:
        found.setdefault(CONTAINERS if step.name == CONTAINERS else system, []).append(step)
    return found


def sections() -> dict[str, list[Step]]:
    """Returns the steps of each system, and of CONTAINERS, by heading."""
    return {name: part for system, (steps, _) in systems().items() for name, part in split_containers(system, steps).items()}


def run_step(shell: Shell, step: Step, show: Callable[[str], None] = print, seconds: float = STEP_SECONDS,
             announce: Callable[[str], None] = print) -> None:
    """Runs a step, and raises StepFailed if its result differs.

    `announce` receives each command once, before it runs. `show` receives the lines that the last attempt printed."""
    expected, retries = "".join(step.shows), step.kind == RETRY
    deadline = time.monotonic() + seconds
    output: list[str] = []
    status = 0

    def matches() -> bool:
        return seen(expected, output) and (status == 0 or expected not in ("", "…\n"))

    for command in [step.text.strip()] if retries else step.text.splitlines():
        announce(command)
        limit = START_SECONDS if START.match(command) else STEP_SECONDS
        lines, code = shell.type(command, limit, None if retries else show)
        output, status = output + lines, status or code
    while retries and not matches() and time.monotonic() < deadline:
        time.sleep(0.1)
        output, status = shell.type(step.text, STEP_SECONDS)
    for line in output if retries else []:
        show(line)
    if not matches():
        wanted = {"": "status 0 and no output", "…\n": "status 0"}.get(expected, expected.rstrip())
        raise StepFailed(f"The step ended with status {status} and the output above. The page expects:\n" +
                         textwrap.indent(wanted, "    "))

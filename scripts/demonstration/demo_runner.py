"""Runs the steps of docs/demonstrations.md and checks their results, for `scripts/demo all` and for the tests.

    ```sh        commands to run; a block that starts with `# Repeat` is repeated until its output matches
    ```text      their expected output

A block without expected output must print nothing and succeed."""

import re
import textwrap
import time
from collections.abc import Callable

from manual_blocks import ROOT, Shell, Step, StepFailed, blocks_of, seen

PAGE = ROOT / "docs" / "demonstrations.md"
CONTAINERS = "Containers"
STEP_SECONDS = 90.0
START_SECONDS = 3600.0  # A step that starts servers may first download etcd or build the container image.
START = re.compile(r"\./scripts/demo (cluster|containers|tree)\b")


def sections() -> dict[str, list[Step]]:
    """Returns the steps of each system, and of CONTAINERS, by heading. A step's name is the nearest heading above it."""
    found: dict[str, list[Step]] = {}
    section = ""
    _, *parts = re.split(r"(?m)^(###?) (.*)\n", PAGE.read_text(encoding="utf-8"))
    for level, heading, text in zip(parts[::3], parts[1::3], parts[2::3]):
        if level == "##" or heading == CONTAINERS:
            section = heading
        for block in blocks_of(text):
            if block.language == "sh":
                block.name = heading
                found.setdefault(section, []).append(block)
            elif block.language == "text":
                found[section][-1].shows.append(block.text)
    return found


def run_step(shell: Shell, step: Step, show: Callable[[str], None] = print, seconds: float = STEP_SECONDS) -> None:
    """Runs a step, and raises StepFailed if its result differs. `show` receives the lines that its last attempt printed."""
    expected, repeats = "".join(step.shows), step.text.startswith("# Repeat ")
    limit = START_SECONDS if START.match(step.text) else STEP_SECONDS
    deadline = time.monotonic() + seconds
    while True:
        output, status = shell.type(step.text, limit, None if repeats else show)
        matches = seen(expected, output) and (status == 0 or expected not in ("", "…\n"))
        if matches or not repeats or time.monotonic() >= deadline:
            break
        time.sleep(0.1)
    if repeats:
        for line in output:
            show(line)
    if not matches:
        wanted = {"": "status 0 and no output", "…\n": "status 0"}.get(expected, expected.rstrip())
        raise StepFailed(f"The step ended with status {status} and the output above. The page expects:\n" +
                         textwrap.indent(wanted, "    "))

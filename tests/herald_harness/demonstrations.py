"""Runs the commands of docs/demonstrations.md as a reader does, in a copy of the project's scripts.

    ```sh        commands to run; a block that starts with `# Repeat` is repeated until its output matches
    ```text      their expected output; `…` matches any text, or any lines if it is alone on a line

A block without expected output must print nothing and succeed. The ports are those of the page, so the caller must provide a
network namespace."""

import os
import re
import shlex
import shutil
from collections.abc import Iterable
from pathlib import Path

from .clock import eventually
from .command import command_environment, herald
from .pages import ROOT, Shell, Step, blocks_of, seen
from .server import REPORTS, binary

PAGE = ROOT / "docs" / "demonstrations.md"
PATIENCE = 90.0
STOP = "./scripts/demo stop\n"
# The page may call only these programs besides scripts/demo.
HOST_TOOLS = ["bash", "cat", "curl", "cut", "env", "grep", "head", "sort", "tail", "timeout", "tr"]


def sections() -> dict[str, list[Step]]:
    """Returns the blocks of commands, with their expected output, by heading. `Containers` counts as a section of its own."""
    found: dict[str, list[Step]] = {}
    _, *parts = re.split(r"(?m)^(?:## |### (?=Containers$))(.*)\n", PAGE.read_text(encoding="utf-8"))
    for heading, text in zip(parts[::2], parts[1::2]):
        for block in blocks_of(text):
            if block.language == "sh":
                found.setdefault(heading, []).append(block)
            elif block.language == "text":
                found[heading][-1].shows.append(block.text)
    return found


class Reader:
    """A reader's checkout and environment. `variables` are added to the environment, and scripts/demo searches `path` first."""

    def __init__(self, folder: Path, home: Path, path: Iterable[Path] = (), **variables: str) -> None:
        self.checkout, tools = folder / "checkout", folder / "tools"
        shutil.copytree(ROOT / "scripts", self.checkout / "scripts")
        shutil.copy(ROOT / "compose.yaml", self.checkout)
        tools.mkdir()
        for name in HOST_TOOLS:
            (tools / name).symlink_to(shutil.which(name) or name)
        assert herald() == binary().with_name("herald"), "scripts/demo uses the herald beside HERALDD"
        self.environment = command_environment(home, HERALDD=str(binary()), HERALD_ETCD=os.environ.get("HERALD_ETCD"),
                                               PATH=str(tools), **variables)
        self.script = f"env PATH={shlex.quote(os.pathsep.join([*map(str, path), os.environ['PATH']]))} ./scripts/demo"

    def follow(self, steps: Iterable[Step]) -> None:
        """Runs the steps in a new shell and checks their output. Servers that the steps start keep running."""
        shell = Shell(self.environment)
        try:
            shell.type(f"cd {shlex.quote(str(self.checkout))} || exit", PATIENCE)
            for step in steps:
                self._run(shell, step)
        finally:
            shell.close()

    def expect(self, command: str, output: str = "") -> None:
        self.follow([Step("", "", command, "sh", [output])])

    def _run(self, shell: Shell, step: Step) -> None:
        text, expected = step.text.replace("./scripts/demo", self.script), "".join(step.shows)
        last: list[str] = []

        def matches() -> bool:
            shown, status = shell.type(text, PATIENCE)
            last[:] = [*shown, f"status {status}"]
            assert not REPORTS.search("\n".join(shown)), report()
            return seen(expected, shown) and (status == 0 or expected not in ("", "…\n"))

        def report() -> str:
            return "\n".join([step.text, "actual output:", *last, "", "expected output:", expected])
        if step.text.startswith("# Repeat "):
            eventually(matches, report, PATIENCE)
        else:
            assert matches(), report()
        for log in [*self.checkout.glob("build/demo/*.log"), *self.checkout.glob("build/demo/cluster/*/log")]:
            assert not REPORTS.search(log.read_text(encoding="utf-8", errors="replace")), log

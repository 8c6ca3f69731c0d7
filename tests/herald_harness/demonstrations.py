"""Runs the commands of docs/demonstrations.md as a reader does, in a copy of the project's scripts.

The runner is that of `scripts/demo all`. The ports are those of the page, so the caller must provide a network namespace."""

import contextlib
import dataclasses
import os
import shlex
import shutil
from collections.abc import Callable, Iterable
from pathlib import Path

from .command import command_environment, herald
from .pages import ROOT, Shell, Step
from .server import REPORTS, binary

from demo_runner import CONTAINERS, PAGE, START, run_step, sections, systems  # .pages has added its folder to the search path.

__all__ = ["CONTAINERS", "PAGE", "START", "STOP", "Reader", "run_step", "sections", "systems"]

STOP = "./scripts/demo stop\n"
# The tests' commands may call only these programs besides scripts/demo.
HOST_TOOLS = ["bash", "cat", "curl", "cut", "env", "grep", "head", "sort", "tail", "timeout", "tr"]


class CheckedShell(Shell):
    """Fails on a sanitizer's report, also in an attempt that the runner would repeat."""

    def type(self, text: str, seconds: float, on_line: Callable[[str], None] | None = None) -> tuple[list[str], int]:
        output, status = super().type(text, seconds, on_line)
        assert not REPORTS.search("\n".join(output)), "\n".join([text, *output])
        return output, status


class Reader:
    """A reader's checkout and environment. `variables` are added to the environment, and scripts/demo searches `path` first."""

    def __init__(self, folder: Path, home: Path, path: Iterable[Path] = (), **variables: str) -> None:
        self.checkout, tools = folder / "checkout", folder / "tools"
        shutil.copytree(ROOT / "scripts", self.checkout / "scripts")
        shutil.copy(ROOT / "compose.yaml", self.checkout)
        self.page = self.checkout / PAGE.relative_to(ROOT)
        self.page.parent.mkdir()
        shutil.copy(PAGE, self.page)
        tools.mkdir()
        for name in HOST_TOOLS:
            (tools / name).symlink_to(shutil.which(name) or name)
        assert herald() == binary().with_name("herald"), "scripts/demo uses the herald beside HERALDD"
        self.environment = command_environment(home, HERALDD=str(binary()), HERALD_ETCD=os.environ.get("HERALD_ETCD"),
                                               PATH=str(tools), **variables)
        self.script = f"env PATH={shlex.quote(os.pathsep.join([*map(str, path), os.environ['PATH']]))} ./scripts/demo"

    def follow(self, steps: Iterable[Step]) -> None:
        """Runs the steps in a new shell and checks their output. Servers that the steps start keep running."""
        with contextlib.closing(CheckedShell(self.environment, self.checkout)) as shell:
            for step in steps:
                print(step.text)
                run_step(shell, dataclasses.replace(step, text=step.text.replace("./scripts/demo", self.script)))
                for log in [*self.checkout.glob("build/demo/*.log"), *self.checkout.glob("build/demo/cluster/*/log")]:
                    assert not REPORTS.search(log.read_text(encoding="utf-8", errors="replace")), log

    def expect(self, command: str, output: str = "") -> None:
        self.follow([Step("", "", command, "sh", [output])])

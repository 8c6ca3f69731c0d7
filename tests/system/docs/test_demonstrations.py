"""Runs the commands of docs/demonstrations.md in order in one shell, with other ports and data directories.

    ```sh               commands to run
    ```text             their expected output; `…` matches any text, or any lines if it is alone on a line
    <!-- until: … -->   the next block is repeated until its output matches"""

import os
import re
import shlex
import shutil
import sys
from collections.abc import Iterator
from pathlib import Path

import pytest
from herald_harness import binary, eventually, reserve_port
from herald_harness.command import command_environment, herald
from herald_harness.pages import ROOT, Shell, Step, blocks_of, seen
from herald_harness.server import REPORTS, reserve_ports

PAGE = ROOT / "docs" / "demonstrations.md"
PATIENCE = 90.0
# The page may call only these programs, which every Linux system has, besides Herald's own.
HOST_TOOLS = ["base32", "bash", "cat", "grep", "head", "sleep", "sort", "tail", "timeout", "tr"]

pytestmark = pytest.mark.skipif(not (os.environ.get("HERALD_ETCD") or shutil.which("etcd")),
                                reason="etcd is not installed (tests/house/etcd.py fetches it)")


def steps() -> list[Step]:
    """Returns the blocks of commands, each with its expected output."""
    found: list[Step] = []
    for block in blocks_of(PAGE.read_text(encoding="utf-8"), "until"):
        if block.language == "sh":
            found.append(block)
        elif block.language == "text":
            found[-1].shows.append(block.text)
    return found


class Place:
    """Maps the ports and paths on the page to those that this test uses."""

    def __init__(self, folder: Path) -> None:
        self.build = folder / "build"
        self.build.mkdir()
        self.members = reserve_ports(60)
        self.ports = {"3780": str(reserve_port()), "3790": str(reserve_port())}
        self.tools = folder / "tools"
        self.tools.mkdir()
        for name in HOST_TOOLS:
            (self.tools / name).symlink_to(shutil.which(name) or name)
        (self.tools / "heraldd").symlink_to(binary())
        (self.tools / "herald").symlink_to(herald())
        self.programs = {"./scripts/cluster": f"PATH={shlex.quote(os.environ['PATH'])} {sys.executable} -B scripts/cluster.py",
                         "$PWD/build:$PATH": str(self.tools)}

    def here(self, text: str) -> str:
        for name, program in self.programs.items():
            text = text.replace(name, program)
        text = re.sub(r"(?<![\w/])build/", f"{self.build}/", text)
        text = re.sub(r"\b37[89]0\b", lambda match: self.ports[match[0]], text)
        return re.sub(r"\b38(\d\d)\b", lambda match: str(self.members + int(match[1])), text)


@pytest.fixture
def place(tmp_path: Path) -> Place:
    return Place(tmp_path)


@pytest.fixture
def shell(place: Place, home: Path) -> Iterator[Shell]:
    opened = Shell(command_environment(home, CLUSTER_FOLDER=str(place.build / "cluster"), CLUSTER_PORT=str(place.members),
                                       HERALDD=str(binary()), HERALD_ETCD=os.environ.get("HERALD_ETCD")))
    yield opened
    opened.type(place.here("./scripts/cluster down"), PATIENCE)
    opened.close()


def play(shell: Shell, place: Place, step: Step) -> None:
    text, expected = place.here(step.text), place.here("".join(step.shows))
    last: list[str] = []

    def shows() -> bool:
        shown, status = shell.type(text, PATIENCE)
        last[:] = [*shown, f"status {status}"]
        return seen(expected, shown) if expected else status == 0

    def story() -> str:
        return "\n".join([step.text, "actual output:", *last, "", "expected output:", expected])
    if step.kind:
        eventually(shows, story, PATIENCE)
    else:
        assert shows(), story()


@pytest.mark.long
def test_the_demonstrations(shell: Shell, place: Place) -> None:
    for step in steps():
        play(shell, place, step)
    for log in place.build.glob("*.log"):
        assert not REPORTS.search(log.read_text(encoding="utf-8", errors="replace")), log

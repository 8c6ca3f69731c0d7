"""Runs the real scripts/run in a folder where the programs under test replace the build."""

import os
import shlex
import shutil
import signal
from pathlib import Path

from .clock import Deadline
from .command import command_environment, herald
from .pages import ROOT, Terminal
from .server import binary


class Checkout:
    """A source folder that is already built, and the terminals that were opened in it."""

    def __init__(self, path: Path) -> None:
        self.path = path
        self.terminals: list[Terminal] = []
        (path / "scripts").mkdir(parents=True)
        shutil.copy(ROOT / "scripts" / "run", path / "scripts")
        (path / "scripts" / "build").touch(0o755)
        (path / "build").mkdir()
        (path / "build" / "heraldd").symlink_to(binary())
        (path / "build" / "herald").symlink_to(herald())
        (path / "examples").symlink_to(ROOT / "examples")

    def terminal(self, command: str) -> Terminal:
        env = command_environment(self.path, SUDO_USER="", PYTHONUNBUFFERED="1")
        self.terminals.append(Terminal(f"cd {shlex.quote(str(self.path))}; exec {command}", env))
        return self.terminals[-1]

    def close(self) -> None:
        for terminal in self.terminals:
            terminal.close()


def read_until(terminal: Terminal, text: str) -> list[str]:
    """Returns the next lines, up to and including the first line that contains `text`."""
    lines = []
    while (line := terminal.next()) is not None:
        lines.append(line)
        if text in line:
            return lines
    raise AssertionError("\n".join([f"{terminal.command} did not print {text!r}:", *lines]))


def read_to_end(terminal: Terminal, status: int = 0) -> list[str]:
    """Returns the remaining lines, and checks the exit status."""
    lines = list(iter(terminal.next, None))
    assert terminal.process.wait(Deadline().seconds) == status, lines
    return lines


def press_ctrl_c(terminal: Terminal) -> list[str]:
    os.killpg(terminal.process.pid, signal.SIGINT)
    return read_to_end(terminal)

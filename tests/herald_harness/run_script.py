"""Runs the real scripts/run in a folder where the programs under test replace the build."""

import contextlib
import os
import queue
import shlex
import shutil
import signal
import subprocess
import threading
from pathlib import Path

from .clock import Deadline
from .command import command_environment, herald
from .pages import ROOT, Terminal
from .server import binary


class PseudoTerminal(Terminal):
    """The command's output is a terminal device, and not the pipe of a plain Terminal."""

    def __init__(self, command: str, env: dict[str, str]) -> None:
        self.command = command
        self.lines = queue.Queue()
        self.screen, device = os.openpty()
        self.process = subprocess.Popen(["bash", "-ec", command], stdin=subprocess.PIPE, stdout=device, stderr=device,
                                        text=True, env=env, start_new_session=True)
        os.close(device)
        self.reader = threading.Thread(target=self._read, daemon=True)
        self.reader.start()

    def _read(self) -> None:
        # Linux reports the end of the output as EIO.
        with open(self.screen, encoding="utf-8", errors="replace") as output, contextlib.suppress(OSError):
            for line in output:
                self.lines.put(line.rstrip("\n"))
        self.lines.put(None)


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

    def terminal(self, command: str, tty: bool = False) -> Terminal:
        env = command_environment(self.path, SUDO_USER="", PYTHONUNBUFFERED="1")
        kind = PseudoTerminal if tty else Terminal
        self.terminals.append(kind(f"cd {shlex.quote(str(self.path))}; exec {command}", env))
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

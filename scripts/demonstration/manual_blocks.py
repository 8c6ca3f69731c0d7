"""Reads the code blocks of a page of the manual, runs them in bash, and compares their output with the page.

scripts/demo and the tests share this module, so it uses only the standard library of Python 3.9."""

from __future__ import annotations

import contextlib
import dataclasses
import os
import queue
import re
import signal
import subprocess
import threading
import time
from collections.abc import Callable, Iterable, Iterator, Mapping
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
BLOCK = re.compile(r"(?ms)^<!-- (.*?) -->$|^```(\w*)\n(.*?)^```$")


class StepFailed(AssertionError):
    """A block did not finish, or its result differs from the page."""


@dataclasses.dataclass
class Step:
    """A code block. `kind` and `name` come from a comment `<!-- KIND: NAME -->` before it, and are otherwise empty."""

    kind: str
    name: str
    text: str
    language: str
    shows: list[str] = dataclasses.field(default_factory=list)  # The caller fills in the expected output.
    sentence: str = ""  # The caller can fill in the prose before the block.


def blocks_of(text: str, *kinds: str) -> Iterator[Step]:
    """Yields all code blocks. Comments of other kinds than `kinds` are ignored."""
    kind, name = "", ""
    for comment, language, body in (match.groups() for match in BLOCK.finditer(text)):
        if comment:
            word, _, rest = comment.partition(": ")
            kind, name = (word, rest) if word in kinds else ("", "")
        else:
            yield Step(kind, name, body, language)
            kind, name = "", ""


def seen(expected: str, shown: Iterable[str]) -> bool:
    """Returns whether the lines match the page. `…` matches any text, or any lines if it is alone on a line."""
    pattern = "".join("(?:.*\n)*" if line == "…" else re.escape(line).replace("…", ".*") + "\n" for line in expected.splitlines())
    return re.fullmatch(pattern, "".join(f"{line}\n" for line in shown)) is not None


class Command:
    """A bash command in its own process group, whose output is read line by line."""

    def __init__(self, command: str, env: Mapping[str, str] | None = None, cwd: Path = ROOT) -> None:
        self.command = command
        self.lines: queue.Queue[str | None] = queue.Queue()
        self.process = subprocess.Popen(["bash", "-ec", command], cwd=cwd, stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                                        stderr=subprocess.STDOUT, encoding="utf-8", errors="replace", env=env,
                                        start_new_session=True)
        self.reader = threading.Thread(target=self._read, daemon=True)
        self.reader.start()

    def _read(self) -> None:
        assert self.process.stdout
        with self.process.stdout as output:
            for line in output:
                self.lines.put(line.rstrip("\n"))
        self.lines.put(None)

    def next(self, seconds: float) -> str | None:
        """Returns the next line, or None at the end of the output or after the timeout."""
        try:
            return self.lines.get(timeout=seconds)
        except queue.Empty:
            return None

    def close(self) -> None:
        if self.process.poll() is None:
            os.killpg(self.process.pid, signal.SIGKILL)
        self.process.wait()
        self.reader.join(2)  # A container's helper processes can keep the pipe open.
        assert self.process.stdin
        with contextlib.suppress(BrokenPipeError):
            self.process.stdin.close()


class Shell(Command):
    """A shell that runs one block after another, so that the blocks share variables and background jobs."""

    END = re.compile(r"(.*)-- done: (\d+)")
    JOBS = re.compile(r"^\S+ line \d+: +\d+ (Killed|Terminated) ")  # bash prints these notices at unpredictable times.

    def __init__(self, env: Mapping[str, str], cwd: Path = ROOT) -> None:
        super().__init__("exec bash", env, cwd)

    def type(self, text: str, seconds: float, on_line: Callable[[str], None] | None = None) -> tuple[list[str], int]:
        """Runs a block, and returns its output and exit status. `on_line` receives each line as soon as it is printed."""
        assert self.process.stdin
        self.process.stdin.write(f"{{ {text}\n}} </dev/null\necho '-- done: '$?\n")
        self.process.stdin.flush()
        deadline = time.monotonic() + seconds
        shown: list[str] = []
        while (left := deadline - time.monotonic()) > 0 and (line := self.next(left)) is not None:
            end = self.END.fullmatch(line)
            line = end[1] if end else line  # The block's last line may lack its newline.
            if (line or not end) and not self.JOBS.match(line):
                shown.append(line)
                if on_line:
                    on_line(line)
            if end:
                return shown, int(end[2])
        raise StepFailed("\n".join([f"This block ended the shell or did not finish within {seconds:g} s:", text, *shown]))

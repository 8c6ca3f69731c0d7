"""A page whose commands a test types, in their order.

    <!-- WORD: NAME -->   a mark: it is of the next block
    ```sh                 what to type
    ```json, ```text      what is seen then

A block of a page, with its mark, is a Step. What it says is typed into a Terminal of its own, or into one Shell that all blocks
of a page share, with its variables and what it runs in the background."""

import dataclasses
import os
import queue
import re
import signal
import subprocess
import threading
from collections.abc import Iterable, Iterator, Mapping
from pathlib import Path

from .clock import Deadline

ROOT = Path(__file__).resolve().parents[2]
# The manual: the pages for everybody, and the folder of each kind of reader.
MANUAL = [page for folder in (".", "use", "admin", "cluster", "develop", "reference")
          for page in sorted((ROOT / "docs" / folder).glob("*.md"))]
BLOCK = re.compile(r"(?ms)^<!-- (.*?) -->$|^```(\w*)\n(.*?)^```$")


@dataclasses.dataclass
class Step:
    kind: str  # the mark's word; "" for a block that nothing marks
    name: str
    text: str
    language: str
    shows: list[str] = dataclasses.field(default_factory=list)  # lines


def blocks_of(text: str, *kinds: str) -> Iterator[Step]:
    """All blocks; comments with other words are no marks."""
    kind, name = "", ""
    for comment, language, body in (match.groups() for match in BLOCK.finditer(text)):
        if comment:
            word, _, rest = comment.partition(": ")
            kind, name = (word, rest) if word in kinds else ("", "")
        else:
            yield Step(kind, name, body, language)
            kind, name = "", ""


class Terminal:
    """A shell that runs one block, and what it shows."""

    def __init__(self, command: str, env: Mapping[str, str] | None = None) -> None:
        self.command = command
        self.lines: queue.Queue[str | None] = queue.Queue()
        self.process = subprocess.Popen(["bash", "-ec", command], cwd=ROOT, stdin=subprocess.PIPE,
                                        stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
                                        env=env, start_new_session=True)
        self.reader = threading.Thread(target=self._read, daemon=True)
        self.reader.start()

    def _read(self) -> None:
        assert self.process.stdout
        for line in self.process.stdout:
            self.lines.put(line.rstrip("\n"))
        self.lines.put(None)

    def next(self, seconds: float | None = None) -> str | None:
        """The next line; None at the end, and when none came in time."""
        try:
            return self.lines.get(timeout=Deadline(seconds).seconds)
        except queue.Empty:
            return None

    def shows(self, lines: Iterable[str]) -> None:
        for line in lines:
            shown = self.next()
            assert shown == line, f"{self.command}\nshows: {shown}\nthe page: {line}"

    def ends(self) -> None:
        assert self.next() is None, self.command
        assert self.process.wait(Deadline().seconds) == 0, self.command

    def close(self) -> None:
        if self.process.poll() is None:
            os.killpg(self.process.pid, signal.SIGKILL)
        self.process.wait()
        self.reader.join()
        assert self.process.stdin and self.process.stdout
        self.process.stdin.close()
        self.process.stdout.close()


class Shell(Terminal):
    """One into which block after block is typed."""

    END = "-- done: "
    JOBS = re.compile(r"^\S+ line \d+: +\d+ (Killed|Terminated) ")  # what a shell says of them, and when, differs

    def __init__(self, env: Mapping[str, str]) -> None:
        super().__init__("exec bash", env)

    def type(self, text: str, seconds: float) -> tuple[list[str], int]:
        """What the block shows, and its status."""
        assert self.process.stdin
        self.process.stdin.write(f"{{ {text}\n}} </dev/null\necho '{self.END}'$?\n")
        self.process.stdin.flush()
        deadline, shown = Deadline(seconds), list[str]()
        while (line := self.next(deadline.left())) is not None:
            if line.startswith(self.END):
                return shown, int(line.removeprefix(self.END))
            if not self.JOBS.match(line):
                shown.append(line)
        raise AssertionError("\n".join([f"not done within {seconds:g} s:", text, *shown]))


def seen(expected: str, shown: Iterable[str]) -> bool:
    """Whether a page's text is what was shown: `…` stands for anything, alone on a line for any lines."""
    pattern = "".join("(?:.*\n)*" if line == "…" else re.escape(line).replace("…", ".*") + "\n" for line in expected.splitlines())
    return re.fullmatch(pattern, "".join(f"{line}\n" for line in shown)) is not None

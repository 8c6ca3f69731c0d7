"""A page whose commands a test types, in their order.

    <!-- WORD: NAME -->   a mark: it is of the next block
    ```sh                 what to type
    ```json, ```text      what is seen then

A block of a page, with its mark, is a Step. What it says is typed into a Terminal of its own, or into one Shell that all blocks
of a page share, with its variables and what it runs in the background."""

import sys
from collections.abc import Iterable
from pathlib import Path

from .clock import Deadline

ROOT = Path(__file__).resolve().parents[2]
sys.path.append(str(ROOT / "scripts" / "demonstration"))
from manual_blocks import Command, Shell, Step, StepFailed, blocks_of, seen  # noqa: E402

__all__ = ["MANUAL", "ROOT", "Shell", "Step", "StepFailed", "Terminal", "blocks_of", "seen"]

# The manual: the pages for everybody, and the folder of each kind of reader.
MANUAL = [page for folder in (".", "use", "admin", "cluster", "develop", "reference")
          for page in sorted((ROOT / "docs" / folder).glob("*.md"))]


class Terminal(Command):
    """Runs one block, and checks its output with the deadline of the tests."""

    def next(self, seconds: float | None = None) -> str | None:
        return super().next(Deadline(seconds).seconds)

    def shows(self, lines: Iterable[str]) -> None:
        for line in lines:
            shown = self.next()
            assert shown == line, f"{self.command}\nshows: {shown}\nthe page: {line}"

    def ends(self) -> None:
        assert self.next() is None, self.command
        assert self.process.wait(Deadline().seconds) == 0, self.command

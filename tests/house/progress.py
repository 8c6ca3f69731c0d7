"""Shows how far the current stage of scripts/test has come, by reading the log of the command that it runs.

A terminal gets one line that is redrawn in place. Any other output, such as a CI log, gets a new line twice a minute.
"""

import contextlib
import pathlib
import re
import shutil
import threading
import time
from collections.abc import Iterator
from typing import TextIO

TERMINAL_SECONDS, LOG_SECONDS = 1.0, 30.0

STEP = re.compile(r"^\[(\d+)/(\d+)\] .*\n", re.M)  # Ninja and lint print this.
MESON_TEST = re.compile(r"^ *(\d+)/(\d+) .* ([A-Z]+) +[\d.]+s\b.*\n", re.M)
PYTEST_ROW = re.compile(r"^([.sxXFE]+)(?: *\[ *\d+/(\d+)\])?$", re.M)  # The format is console_output_style=count.


def summary(log: str) -> str:
    """Returns a text such as `120/300, 2 failed` for a command's output so far, or an empty string if it has no counts."""
    if rows := PYTEST_ROW.findall(log.partition("\n=")[0]):  # The reports of failures follow a line of equals signs.
        marks = "".join(row for row, _ in rows)
        done, total, failed = len(marks), rows[0][1], marks.count("F") + marks.count("E")
        done = min(done, int(total or done))  # A test whose teardown fails has two marks.
    elif tests := {int(number): (count, result) for number, count, result in MESON_TEST.findall(log)}:
        done, total = len(tests), tests[max(tests)][0]
        failed = sum(result not in ("OK", "SKIP") for _, result in tests.values())
    elif steps := STEP.findall(log):
        (done, total), failed = steps[-1], log.count("\nFAILED: ")
    else:
        return ""
    return f"{done}{f'/{total}' if total else ''}{f', {failed} failed' if failed else ''}"


def without_progress(log: str) -> str:
    """Removes the lines that only report a finished build step or a unit test that passed."""
    return MESON_TEST.sub(lambda test: "" if test[3] == "OK" else test[0], STEP.sub("", log))


class Progress:
    def __init__(self, out: TextIO, seconds: float | None = None) -> None:
        self.out = out
        self.terminal = out.isatty()
        self.seconds = seconds or (TERMINAL_SECONDS if self.terminal else LOG_SECONDS)
        self.log: pathlib.Path | None = None

    @contextlib.contextmanager
    def command(self, log: pathlib.Path) -> Iterator[None]:
        """Marks a command as running."""
        self.log = log
        try:
            yield
        finally:
            self.log = None

    @contextlib.contextmanager
    def stage(self, name: str) -> Iterator[None]:
        """Reports progress until the block ends, and leaves the cursor at the start of an empty line."""
        started, finished = time.monotonic(), threading.Event()

        def report() -> None:
            with contextlib.suppress(BrokenPipeError):  # The main thread notices it with its next line.
                while not finished.wait(self.seconds):
                    self.write(self.line(name, int(time.monotonic() - started)))

        thread = threading.Thread(target=report)
        thread.start()
        try:
            yield
        finally:
            finished.set()
            thread.join()
            if self.terminal:
                self.write("")

    def line(self, name: str, seconds: int) -> str:
        text = f"  {name} {seconds // 60}:{seconds % 60:02}"
        if log := self.log:
            text += f"  {log.name}  {summary(log.read_text(encoding='utf-8', errors='replace'))}"
        return text.rstrip()

    def write(self, text: str) -> None:
        # A line that wraps could not be redrawn.
        self.out.write(f"\r\033[K{text[:shutil.get_terminal_size().columns - 1]}" if self.terminal else f"{text}\n")
        self.out.flush()

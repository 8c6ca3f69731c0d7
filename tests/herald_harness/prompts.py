"""Runs herald with a controlling terminal, and answers its prompts."""

import contextlib
import os
import pty
import re
import select
import subprocess
from collections.abc import Iterable
from pathlib import Path

from .clock import Deadline
from .command import command_environment, herald
from .server import REPORTS


def at_a_terminal(home: Path, words: Iterable[object], answers: Iterable[tuple[str, str]] = (), under: Iterable[str] = (),
                  **changes: str | None) -> tuple[int, str]:
    """Returns the exit status and the output. Each answer is a prompt, as a regular expression, and the keys to type."""
    terminal, theirs = pty.openpty()
    process = subprocess.Popen([*under, "setsid", "--ctty", str(herald()), *map(str, words)], stdin=theirs, stdout=theirs,
                               stderr=theirs, env=command_environment(home, **changes), cwd=home)
    os.close(theirs)
    seen, answered, waiting, deadline = b"", 0, list(answers), Deadline(None)
    try:
        with contextlib.suppress(OSError):  # A closed terminal ends with EIO.
            while True:
                assert select.select([terminal], [], [], deadline.left())[0], f"the command is waiting after {seen!r}"
                seen += os.read(terminal, 65536)
                if waiting and re.search(waiting[0][0].encode(), seen[answered:]):
                    answered = len(seen)
                    os.write(terminal, waiting.pop(0)[1].encode())
        text = seen.decode(errors="backslashreplace").replace("\r\n", "\n")
        assert not REPORTS.search(text), text
        return process.wait(deadline.left()), text
    finally:
        process.kill()
        process.wait()
        os.close(terminal)

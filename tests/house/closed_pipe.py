"""Lets a script end without a traceback when the reader of its output, such as `head`, has closed the pipe."""

import os
import signal
import sys
from collections.abc import Callable


def run(main: Callable[[], int]) -> int:
    """Returns the status of `main`, or the status that a shell reports for SIGPIPE. Cleanup handlers still run."""
    try:
        try:
            return main()
        finally:
            sys.stdout.flush()
    except BrokenPipeError:
        os.dup2(os.open(os.devnull, os.O_WRONLY), sys.stdout.fileno())  # Python flushes once more when it exits.
        return 128 + signal.SIGPIPE

"""Runs a command while one process for each core keeps the CPU busy (scripts/test --repeat).

    cpu_load.py COMMAND...

The load has the command's priority, so it delays the command without starving it. It ends with the command, and also if this
process is killed. The exit status is the command's, or 128 plus the number of the signal that ended the command.
"""

import os
import signal
import subprocess
import sys


def start_spinning() -> int:
    """Returns the ID of a child that computes for as long as this process is its parent."""
    parent = os.getpid()
    if child := os.fork():
        return child
    while os.getppid() == parent:
        sum(range(100_000))
    os._exit(0)


def main() -> int:
    signal.signal(signal.SIGINT, lambda *_: None)  # Ctrl-C reaches the command too, which gets time to clean up.
    children = [start_spinning() for _ in os.sched_getaffinity(0)]
    try:
        status = subprocess.run(sys.argv[1:], check=False).returncode
    finally:
        for child in children:
            os.kill(child, signal.SIGKILL)
            os.waitpid(child, 0)
    return status if status >= 0 else 128 - status


if __name__ == "__main__":
    sys.exit(main())

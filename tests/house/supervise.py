"""Runs a command with a time limit, and kills every process that it leaves behind.

    supervise.py SECONDS COMMAND...

The exit status is the command's, 124 if the time ran out, or 128 plus the number of the signal that ended the command.

Tests start servers in sessions of their own, so killing a process group would miss them. This process is a subreaper instead:
the kernel makes it the parent of every orphan among its descendants.
"""

import contextlib
import ctypes
import os
import pathlib
import shlex
import signal
import sys

PR_SET_PDEATHSIG, PR_SET_CHILD_SUBREAPER = 1, 36
TIMED_OUT = 124


class Stop(Exception):
    """A signal asks for the command to be killed. The argument is the signal's number."""


def stop(number: int, _frame: object) -> None:
    raise Stop(number)


def children() -> dict[int, str]:
    """Returns the names of this process's children by their IDs."""
    found = {}
    for stat in pathlib.Path("/proc").glob("[0-9]*/stat"):
        with contextlib.suppress(OSError):  # The process has just ended.
            name, _, fields = stat.read_text(errors="replace").partition("(")[2].rpartition(")")
            if int(fields.split()[1]) == os.getpid():
                found[int(stat.parent.name)] = name
    return found


def kill_descendants() -> None:
    while left := children():  # The children of a killed process appear in the next round.
        for pid, name in left.items():
            os.kill(pid, signal.SIGKILL)
            if os.WIFSIGNALED(os.waitpid(pid, 0)[1]):
                print(f"killed a process that was still running: {name} (pid {pid})", file=sys.stderr)


def wait_for(command: int) -> int:
    """Returns the command's status. Orphans are reaped meanwhile, because tests wait for their IDs to disappear."""
    while True:
        pid, status = os.wait()
        if pid == command:
            code = os.waitstatus_to_exitcode(status)
            return code if code >= 0 else 128 - code


def main() -> int:
    seconds, *command = sys.argv[1:]
    stopping = (signal.SIGALRM, signal.SIGTERM, signal.SIGHUP)
    for number in stopping:
        signal.signal(number, stop)
    signal.signal(signal.SIGINT, lambda *_: None)  # Ctrl-C reaches the command too, which gets time to clean up.
    try:
        libc = ctypes.CDLL(None)
        libc.prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0)
        libc.prctl(PR_SET_PDEATHSIG, signal.SIGTERM, 0, 0, 0)
        # Python ignores these two signals, and the command would inherit that.
        pid = os.posix_spawnp(command[0], command, os.environ, setsigdef=(signal.SIGPIPE, signal.SIGXFSZ))
        signal.setitimer(signal.ITIMER_REAL, float(seconds))
        return wait_for(pid)
    except OSError as error:
        print(f"cannot run {command[0]}: {error.strerror}", file=sys.stderr)
        return 127
    except Stop as stopped:
        if stopped.args[0] != signal.SIGALRM:
            return 128 + stopped.args[0]
        print(f"\ntimed out after {seconds} s: {shlex.join(command)}", file=sys.stderr)
        return TIMED_OUT
    finally:
        signal.pthread_sigmask(signal.SIG_BLOCK, stopping)
        kill_descendants()


if __name__ == "__main__":
    sys.exit(main())

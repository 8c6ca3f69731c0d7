"""A process held still, or single threads of a server, so that what is under way between two of them stays under way.

    halt(pid)                               until SIGCONT
    with frozen(server, "shard 1"): ...     the others go on

Threads by ptrace, as a debugger would; who may not do that (a container can forbid it) skips the test."""

import contextlib
import ctypes
import errno
import os
import signal
from pathlib import Path

import pytest

from . import needs
from .clock import eventually

SEIZE, INTERRUPT, DETACH = 0x4206, 0x4207, 17
WALL = 0x40000000  # of waitpid: threads, too
PF_IO_WORKER = 0x10  # a flag in /proc/PID/stat

_libc = ctypes.CDLL(None, use_errno=True)
_libc.ptrace.argtypes = [ctypes.c_long, ctypes.c_long, ctypes.c_void_p, ctypes.c_void_p]
_libc.ptrace.restype = ctypes.c_long


def _ptrace(request, thread):
    if _libc.ptrace(request, thread, None, None) == 0:
        return
    number = ctypes.get_errno()
    if number in (errno.EPERM, errno.ENOSYS):
        needs.capability("CAP_SYS_PTRACE")
        pytest.skip("this kernel forbids ptrace")
    raise OSError(number, os.strerror(number))


def threads(server):
    """{id: name}: "core", "shard 1" and so on, "hash", "storage"."""
    names = {}
    for task in Path(f"/proc/{server.process.pid}/task").iterdir():
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):  # A thread can end after it was listed.
            name, fields = (task / "stat").read_text().split(" (", 1)[1].rsplit(") ", 1)
            # The kernel can add workers for libuv's io_uring to the process. They never run the server's code.
            if not int(fields.split()[6]) & PF_IO_WORKER:
                names[int(task.name)] = name
    return names | {server.process.pid: "core"}


def _state(pid, thread):
    """A letter of proc(5); X for one that has ended."""
    try:
        return Path(f"/proc/{pid}/task/{thread}/stat").read_text().rsplit(") ", 1)[1][0]
    except (FileNotFoundError, ProcessLookupError):
        return "X"


def send_signal(pids, number):
    """Skips processes that have already ended."""
    for pid in pids:
        with contextlib.suppress(ProcessLookupError):
            os.kill(pid, number)


def halt(pid):
    """SIGSTOP, and waits for it: one thread is given the signal, and until that one has a processor the others go on."""
    os.kill(pid, signal.SIGSTOP)
    eventually(lambda: all(_state(pid, thread) in "TZX" for thread in os.listdir(f"/proc/{pid}/task")),
               "none of its threads runs")


class frozen:
    """Holds the threads of those names still. Each waits for something to do then, so it holds no lock."""

    def __init__(self, server, *names):
        self._held = []
        wanted = [thread for thread, name in sorted(threads(server).items()) if name in names]
        assert len(wanted) >= len(names), f"{names} of {threads(server)}"
        try:
            for thread in wanted:
                self._hold(server, thread)
        except BaseException:
            self.thaw()
            raise

    def _hold(self, server, thread):
        eventually(lambda: _state(server.process.pid, thread) == "S", "a thread that waits")
        _ptrace(SEIZE, thread)
        _ptrace(INTERRUPT, thread)
        os.waitpid(thread, WALL)
        self._held.append(thread)

    def thaw(self):
        while self._held:
            _ptrace(DETACH, self._held.pop())

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.thaw()

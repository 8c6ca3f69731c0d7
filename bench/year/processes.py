"""Starts the servers of scripts/bench year, and reads what they use."""

import contextlib
import pathlib
import re
import threading
import time
from collections.abc import Iterator, Sequence
from typing import Any

from cluster.replicas import children
from identity.identity import HERALD_IS_TOLD
from shared.common import Failed
from shared.servers import heraldds
from stream.fanout import http_of

SAMPLE = 0.25       # seconds between two readings of the CPU time
BUSY = 0.01         # A server that uses more than this share of a core is still working.
CALM = 2.0          # seconds without work after which a server counts as quiet
LONGEST = 1800.0    # seconds that any background work may take

stopping = threading.Event()  # Ends the measurements of all threads.


def pause(seconds: float) -> None:
    if stopping.wait(seconds):
        raise Failed("the benchmark was stopped")


@contextlib.contextmanager
def running(program: str, folder: pathlib.Path, prefix: Sequence[str] = ()) -> Iterator[Any]:
    with heraldds(1, folder, HERALD_IS_TOLD, prefix, program=program) as (server,):
        server.http = http_of(server)
        yield server


def data_of(folder: pathlib.Path) -> pathlib.Path:
    """Returns the data directory of the server that runs in this folder."""
    return folder / "data1"


def cpu_time(*pids: int) -> float:
    """Reads the CPU clocks of processes, as clock_getcpuclockid(3) numbers them. /proc/PID/stat counts only in steps of 10 ms."""
    return sum(time.clock_gettime(~pid << 3 | 2) for pid in pids)


def family_cpu_time(*pids: int) -> float:
    """Adds all descendants to cpu_time. Those that have exited count in steps of 10 ms."""
    total = 0.0
    for pid in pids:
        with contextlib.suppress(OSError):  # The process has just exited.
            exited = pathlib.Path(f"/proc/{pid}/stat").read_text(encoding="ascii").rpartition(")")[2].split()[13:15]
            total += cpu_time(pid) + sum(map(int, exited)) / 100 + family_cpu_time(*children(pid))
    return total


def bytes_written(*pids: int) -> int:
    return sum(int(re.findall(r"^write_bytes: (\d+)", pathlib.Path(f"/proc/{pid}/io").read_text(encoding="ascii"), re.M)[0])
               for pid in pids)


def machine_cpu_time() -> float:
    user, nice, system = pathlib.Path("/proc/stat").read_text(encoding="ascii").split()[1:4]
    return (int(user) + int(nice) + int(system)) / 100


def database_bytes(folder: pathlib.Path) -> int:
    """Returns the size of a stopped server's files, without the ring buffer, whose size is fixed."""
    return sum(path.stat().st_size for path in data_of(folder).rglob("*") if path.is_file() and path.name != "reel")


def await_quiet(pid: int) -> float:
    """Waits until the server has finished its background work. Returns the monotonic time at which it last worked."""
    began = worked = time.monotonic()
    while time.monotonic() - worked < CALM:
        before = cpu_time(pid)
        pause(SAMPLE)
        if cpu_time(pid) - before > BUSY * SAMPLE:
            worked = time.monotonic()
        if worked - began > LONGEST:
            raise Failed(f"the server is still working after {LONGEST:.0f} s")
    return worked

"""Places where servers are put that a test wants to harm: a small file system of its own, another clock.

    Tmpfs      a file system that can be filled, which only the server sees (needs root)
    Volume     the same for a machine, whose servers come and go
    WallClock  what CLOCK_REALTIME says to a server; a test makes it jump
    JOURNAL    Server(under=JOURNAL): its standard error is journald's, as it is for a service"""

import contextlib
import os
import struct
import subprocess
import sys
from pathlib import Path

from . import needs
from .clock import eventually
from .http import Closed

JOURNAL = ["sh", "-c", 'JOURNAL_STREAM=$(stat -Lc %d:%i /proc/self/fd/2); export JOURNAL_STREAM; exec "$@"', "journal"]


class Tmpfs:
    """Server(directory, under=tmpfs.under): the directory is a file system of `size`, in a mount namespace that ends
    with the server."""

    def __init__(self, directory, size="2m", options="rw"):
        needs.namespaces("mount")
        self.directory = Path(directory)
        self.directory.mkdir(mode=0o700)
        mount = f"mount -t tmpfs -o size={size},mode=700 tmpfs \"$0\"; mount -o remount,{options} \"$0\"; exec \"$@\""
        self.under = [*needs.unshare_mounts(), "sh", "-ec", mount, str(self.directory)]

    def inside(self, server):
        """The directory as the server sees it."""
        return Path(f"/proc/{server.process.pid}/root{self.directory}")

    def fill(self, server=None):
        """Not a byte is left."""
        filler = self.inside(server) / "filler"
        with filler.open("ab", buffering=0) as file, contextlib.suppress(OSError):
            for size in (65536, 4096, 1):
                with contextlib.suppress(OSError):
                    while file.write(b"\0" * size):
                        pass

    def empty(self, server=None):
        (self.inside(server) / "filler").unlink(missing_ok=True)


class Volume(Tmpfs):
    """Server(directory, under=volume.under), and the next one, until close()."""

    def __init__(self, directory, size):
        super().__init__(directory, size)
        command = [*self.under, "sh", "-c", "echo; exec cat"]  # in its namespace, as long as we do not close its input
        self._keeper = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        self._keeper.stdout.readline()
        self.under = ["nsenter", "--target", str(self._keeper.pid), "--mount", "--root", "--wd"]

    def inside(self, _server=None):
        return Path(f"/proc/{self._keeper.pid}/root{self.directory}")

    def run(self, *words):
        subprocess.run([*self.under, *words], check=True)

    def fill_for_good(self, database="state.db"):
        """Also takes the space of the write-ahead log. After fill(), a server still reuses it whenever no reader holds it."""
        truncate = "sqlite3.connect(sys.argv[1], timeout=30).execute('PRAGMA wal_checkpoint(TRUNCATE)').fetchone()[0]"
        self.run(sys.executable, "-c", f"import sqlite3, sys; sys.exit({truncate})", self.directory / database)
        self.fill()

    def cover(self, directory):
        """Mounts an empty file system over a directory, only in this namespace. Returns the path by which we reach it."""
        self.run("mount", "--no-mtab", "-t", "tmpfs", "-o", "mode=755", "tmpfs", directory)
        return Path(f"/proc/{self._keeper.pid}/root{directory}")

    @contextlib.contextmanager
    def aborted(self):
        """Imitates an ext4 that has aborted under a data directory: the mount stays writable, but opening the lock file for
        writing fails. Files that are already open still accept writes, unless the test also uses a FailingDatabase."""
        lock = self.directory / "lock"
        self.run("mount", "--no-mtab", "--bind", "-o", "ro", lock, lock)
        yield
        self.run("umount", "--no-mtab", "--lazy", lock)

    def close(self):
        self._keeper.communicate()


SHIM = r"""
#define _GNU_SOURCE
#include <fcntl.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

static const long *ahead; /* seconds, in a file that the test writes */

__attribute__((constructor)) static void attach(void) {
    int fd = open(getenv("WALL_CLOCK"), O_RDONLY | O_CLOEXEC);
    void *page = mmap(NULL, sizeof *ahead, PROT_READ, MAP_SHARED, fd, 0);
    if (page == MAP_FAILED) abort();
    ahead = page;
    close(fd);
}

int clock_gettime(clockid_t id, struct timespec *now) {
    int status = (int)syscall(SYS_clock_gettime, id, now);
    if (status == 0 && ahead && (id == CLOCK_REALTIME || id == CLOCK_REALTIME_COARSE)) now->tv_sec += *ahead;
    return status;
}

time_t time(time_t *at) {
    struct timespec now;
    clock_gettime(CLOCK_REALTIME, &now);
    if (at) *at = now.tv_sec;
    return now.tv_sec;
}
"""


class WallClock:
    """Server(..., env=clock.env): its wall clock is `ahead` seconds ahead of ours."""

    def __init__(self, folder):
        compiler = needs.program("cc")
        library, self._file = Path(folder) / "wall_clock.so", Path(folder) / "wall_clock"
        subprocess.run([compiler, "-shared", "-fPIC", "-O1", "-x", "c", "-o", library, "-"], input=SHIM, text=True, check=True)
        self.jump(0)
        self.env = {"LD_PRELOAD": str(library), "WALL_CLOCK": str(self._file),
                    "ASAN_OPTIONS": os.environ.get("ASAN_OPTIONS", "quarantine_size_mb=16") + ":verify_asan_link_order=0"}

    def jump(self, ahead):
        with self._file.open("r+b" if self._file.exists() else "wb") as file:
            file.write(struct.pack("=q", ahead))


class FakeTime:
    """Like WallClock, but libfaketime also advances the monotonic clock. It needs a build without sanitizers."""

    def __init__(self, folder):
        library = needs.file("/usr/lib/*/faketime/libfaketimeMT.so.1", "libfaketime")
        self.file, self.now = folder / "faketime", 0
        self.env = {"LD_PRELOAD": str(library), "FAKETIME_TIMESTAMP_FILE": str(self.file), "FAKETIME_NO_CACHE": "1"}
        self.set(0)

    def set(self, seconds):
        self.now, draft = seconds, self.file.with_suffix(".new")
        draft.write_text(f"+{seconds}\n")
        draft.replace(self.file)

    def set_for(self, site, seconds):
        """A worker that is busy during the jump still has the old time, so its next connection can time out at once."""
        def every_worker_responds():
            with contextlib.suppress(Closed, ConnectionError):
                return all(site.request("GET", "/health/live").status == 200 for _ in range(4))
        self.set(seconds)
        eventually(every_worker_responds, "the workers have the new time")

"""Interrupts a command at one of its writes, syncs or renames.

    done = herald_run(home, "shrink", **WriteFaults(tmp_path).at(3, signal.SIGKILL))

The command's standard output contains "injected" if it has reached that step."""

import subprocess
from pathlib import Path

from . import needs

# Every eighth write counts as a step.
SOURCE = r"""
#define _GNU_SOURCE
#include <errno.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/syscall.h>
#include <unistd.h>

static int fails(int counts) {
    static int step, has_raised;
    int number = atoi(getenv("FAULT_SIGNAL"));
    step += counts;
    if (step <= atoi(getenv("FAULT_STEP")) || has_raised) return 0;
    write(1, "injected", 8);
    has_raised = number != 0;
    if (has_raised) raise(number);
    errno = ENOSPC;
    return !has_raised;
}
ssize_t pwrite64(int fd, const void *bytes, size_t len, off64_t at) {
    static int writes;
    return fails(writes++ % 8 == 0) ? -1 : syscall(SYS_pwrite64, fd, bytes, len, at);
}
int fsync(int fd) { return fails(1) ? -1 : 0; }
int fdatasync(int fd) { return fails(1) ? -1 : 0; }
int renameat(int from, const char *old, int to, const char *new) {
    return fails(1) ? -1 : syscall(SYS_renameat2, from, old, to, new, 0);
}
"""


class WriteFaults:
    def __init__(self, folder: Path) -> None:
        self.library = folder / "write_faults.so"
        subprocess.run([needs.program("cc"), "-shared", "-fPIC", "-x", "c", "-o", self.library, "-"], input=SOURCE, text=True,
                       check=True)

    def at(self, step: int, signal: int = 0) -> dict[str, str]:
        """Returns the variables with which the step raises the signal. Without one, the disk is full from that step on."""
        return {"LD_PRELOAD": str(self.library), "FAULT_STEP": str(step), "FAULT_SIGNAL": str(int(signal)),
                "ASAN_OPTIONS": "verify_asan_link_order=0"}

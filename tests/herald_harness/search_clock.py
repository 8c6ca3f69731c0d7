"""A clock for the threads that read the history, with which every query pauses at each step and soon reaches its time limit."""

import contextlib
from collections.abc import Iterator
from pathlib import Path

from .clock import eventually
from .preload import preload

SOURCE = """
#include <fcntl.h>
#include <poll.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

int clock_gettime(clockid_t id, struct timespec *now) {
    static _Thread_local long calls;
    char thread[16];
    if (id != CLOCK_MONOTONIC || prctl(PR_GET_NAME, thread) != 0 || (strcmp(thread, "search") && strcmp(thread, "history")))
        return (int)syscall(SYS_clock_gettime, id, now);
    if (access(FOLDER "/slow", F_OK) == 0) poll(NULL, 0, 50);
    for (calls++; calls % 4 == 0 && access(FOLDER "/hold", F_OK) == 0; poll(NULL, 0, 1)) unlink(FOLDER "/running");
    *now = (struct timespec){calls / 200, calls % 200 * 5000000};
    return 0;
}
"""


class SearchClock:
    """Each reading advances the clock by 5 ms. Start the server with `env`."""

    def __init__(self, folder: Path) -> None:
        self.folder = folder
        self.env = preload(folder, f'#define FOLDER "{folder}"\n{SOURCE}')

    @contextlib.contextmanager
    def _flag(self, name: str) -> Iterator[None]:
        (self.folder / name).touch()
        try:
            yield
        finally:
            (self.folder / name).unlink()

    def slow(self) -> contextlib.AbstractContextManager[None]:
        """Makes each reading take 50 ms."""
        return self._flag("slow")

    def hold(self) -> contextlib.AbstractContextManager[None]:
        """Stops the next query within its first steps."""
        (self.folder / "running").touch()
        return self._flag("hold")

    def await_held(self) -> None:
        eventually(lambda: not (self.folder / "running").exists(), "the query has begun")

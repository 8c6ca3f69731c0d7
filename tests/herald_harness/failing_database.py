"""Makes the writes of a server's database hang or fail, while its etcd keeps working.

    cluster = FailingNodes.of_three(start, tmp_path)
    with cluster.databases[0].hung(): ..."""

import contextlib
import struct
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from .faults import Clocked
from .preload import preload

WORKING, HUNG, READ_ONLY, FLAPPING = range(4)
SOURCE = r"""
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

enum { WORKING, HUNG, READ_ONLY, FLAPPING };
static const volatile long *fault;

__attribute__((constructor)) static void attach(void) {
    int fd = open(getenv("DATABASE_FAULT"), O_RDONLY | O_CLOEXEC);
    fault = mmap(NULL, sizeof *fault, PROT_READ, MAP_SHARED, fd, 0);
    if (fault == MAP_FAILED) abort();
    close(fd);
}

// SQLite calls this name. The server's own files use pwrite or write.
ssize_t pwrite64(int fd, const void *bytes, size_t count, off64_t offset) {
    struct timespec now;
    while (*fault == HUNG) poll(NULL, 0, 10);
    clock_gettime(CLOCK_MONOTONIC, &now);
    if (*fault == WORKING || (*fault == FLAPPING && now.tv_sec % 14 >= 5))
        return syscall(SYS_pwrite64, fd, bytes, count, offset);
    errno = EROFS;
    return -1;
}
"""


class FailingDatabase:
    """Start the server with `env`. Each fault lasts as long as its `with` block."""

    def __init__(self, folder: Path) -> None:
        self._file = folder / "fault"
        self._file.write_bytes(struct.pack("=q", WORKING))
        self.env = preload(folder, SOURCE) | {"DATABASE_FAULT": str(self._file)}

    def _set(self, fault: int) -> None:
        with self._file.open("r+b") as file:
            file.write(struct.pack("=q", fault))

    @contextlib.contextmanager
    def _failing(self, fault: int) -> Iterator[None]:
        self._set(fault)
        try:
            yield
        finally:
            self._set(WORKING)

    def hung(self) -> contextlib.AbstractContextManager[None]:
        return self._failing(HUNG)

    def read_only(self) -> contextlib.AbstractContextManager[None]:
        return self._failing(READ_ONLY)

    def flapping(self) -> contextlib.AbstractContextManager[None]:
        """The disk is read-only for five seconds, and then works for nine, which is longer than a returning node waits."""
        return self._failing(FLAPPING)


class FailingNodes(Clocked):
    """Each node has its own wall clock and its own FailingDatabase."""

    def __init__(self, start: Any, tmp_path: Path) -> None:
        super().__init__(start, tmp_path)
        self.databases: list[FailingDatabase] = []

    def _options(self) -> dict[str, Any]:
        options: dict[str, Any] = super()._options()
        folder = self.folder / f"database{len(self.databases)}"
        folder.mkdir()
        self.databases.append(FailingDatabase(folder))
        clock, database = options["env"], self.databases[-1].env
        return options | {"env": clock | database | {"LD_PRELOAD": f"{clock['LD_PRELOAD']}:{database['LD_PRELOAD']}"}}

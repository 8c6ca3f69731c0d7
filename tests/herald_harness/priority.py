"""Keeps the worker threads of a server at the server's own priority.

heraldd lowers their priority (step_back in src/net/pool.c), so other work on the machine could delay a password hash beyond
a test's deadline. tests/conftest.py compiles this library, and server.environment() preloads it."""

import contextlib
import os
import tempfile
from collections.abc import Iterator
from pathlib import Path

from .preload import preload

# A main thread can still change its priority, because commands such as nice inherit the library.
SOURCE = """
#include <sys/syscall.h>
#include <unistd.h>

int setpriority(int which, unsigned who, int priority) {
    return syscall(SYS_gettid) == getpid() ? (int)syscall(SYS_setpriority, which, who, priority) : 0;
}
"""


@contextlib.contextmanager
def compiled_library() -> Iterator[str]:
    """Yields a path that every user can read. LD_PRELOAD cannot hold a space, which TMPDIR may have."""
    parent = tempfile.gettempdir() if os.statvfs("/tmp").f_flag & os.ST_NOEXEC else "/tmp"
    with tempfile.TemporaryDirectory(prefix="herald-priority-", dir=parent) as folder:
        # With -nostdlib, it also loads into programs whose C library is older than the compiler's.
        library = Path(preload(Path(folder), SOURCE, "-nostdlib")["LD_PRELOAD"]).rename(f"{folder}/same_priority.so")
        for path in library, library.parent:
            path.chmod(0o755)
        yield str(library)

"""Checks that SERVER_FILES lists every name that a server creates in its data directory."""

import fnmatch
import functools
import os
import re
from pathlib import Path

HEADER = Path(__file__).resolve().parents[2] / "src/store/backup/server_files.h"


@functools.cache
def patterns() -> list[str]:
    return re.findall(r'X\("([^"]+)"\)', HEADER.read_text())


def entries(directory: Path) -> set[str]:
    try:
        return set(os.listdir(directory))
    except OSError:
        return set()


def check(names: set[str], program: Path) -> None:
    """Tests create files there too. A name is the server's if its program has the part before the first digit as a string."""
    # The client keeps two files in the default data directory, and admins may write backups of their own to `backups`.
    for name in sorted(names - {"members", "servers", "backups"}):
        if any(fnmatch.fnmatchcase(name.removesuffix(".new"), pattern) for pattern in patterns()):
            continue
        stem = re.split(rb"\d", os.fsencode(name))[0]
        assert not (stem and re.search(rb"[/\0]" + re.escape(stem) + rb"[%\0]", program.read_bytes())), \
            f"the server created {name} in its data directory; add that name to SERVER_FILES in {HEADER}"

"""Gives a new server a copy of an empty database. Creating one runs every migration, which costs more CPU time than the
rest of a start and stop.

Two new databases differ only in their epoch, which is the time of their creation. test_harness.py checks that."""

import contextlib
import functools
import sqlite3
import tempfile
import time
from pathlib import Path

from .server import Server, binary

FILE = "state.db"


@functools.cache
def _contents(program: Path) -> bytes:
    """Some tests switch to another heraldd, so `program` is the key of the cache."""
    with tempfile.TemporaryDirectory() as folder:
        server = Server(Path(folder) / "data", first_start=True)
        server.finish()
        return (server.directory / FILE).read_bytes()


def prepare(directory: Path) -> None:
    """Creates the data directory with the database that the heraldd under test would create now."""
    directory.mkdir(0o700)
    file = directory / FILE
    file.touch(0o600)
    file.write_bytes(_contents(binary()))
    with contextlib.closing(sqlite3.connect(file, autocommit=True)) as database:
        database.execute("PRAGMA synchronous = OFF")
        database.execute("UPDATE meta SET epoch = ?", (time.time_ns() // 1_000_000,))

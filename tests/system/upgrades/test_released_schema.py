"""Upgraded databases end up like new ones. An edit of a released migration would reach only the new ones."""

import contextlib
import sqlite3

import pytest
from herald_harness.released import releases, unpack


def schema_after_start(start, data):
    start(data=data).stop()
    with contextlib.closing(sqlite3.connect(data / "state.db")) as database:
        return dict(database.execute("SELECT name, sql FROM sqlite_schema"))


@pytest.mark.quick
@pytest.mark.parametrize("release", releases(), ids=lambda folder: folder.name)
def test_the_database_of_a_release_gets_the_schema_of_a_new_one(release, start, tmp_path):
    unpack(release / "stopped", tmp_path / "recorded")
    (tmp_path / "upgraded").mkdir(mode=0o700)
    (tmp_path / "recorded/data/state.db").rename(tmp_path / "upgraded/state.db")
    (tmp_path / "recorded/data/state.db-wal").rename(tmp_path / "upgraded/state.db-wal")
    assert schema_after_start(start, tmp_path / "upgraded") == schema_after_start(start, tmp_path / "new"), \
        "add a migration instead of editing a released one"

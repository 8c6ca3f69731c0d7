"""`herald shrink` gives the unused space in a stopped server's database back to the file system."""

import contextlib
import itertools
import json
import lzma
import os
import pathlib
import re
import shutil
import signal
import sqlite3
import subprocess
import tempfile

import pytest
from herald_harness import needs
from herald_harness.cluster import Cluster, needs_etcd
from herald_harness.command import DONE, REFUSED, command_environment, herald, herald_run
from herald_harness.places import Volume
from herald_harness.released import RELEASED
from herald_harness.room_requests import await_texts, publish, texts
from herald_harness.rooms import School
from herald_harness.write_faults import WriteFaults

MIB = 1 << 20
FILES = {"state.db", "lock"}


def query(data, sql):
    with contextlib.closing(sqlite3.connect(data / "state.db")) as database:
        return database.execute(sql).fetchall()


def contents(data):
    """Returns the schema and all rows, with their rowids."""
    tables = query(data, "SELECT name, wr FROM pragma_table_list WHERE schema = 'main' AND type IN ('table', 'shadow')")
    rows = {name: query(data, f"SELECT {'' if without_rowid else 'rowid, '}* FROM {name}")
            for name, without_rowid in tables if name != "sqlite_schema"}
    return rows, query(data, "SELECT * FROM pragma_user_version, pragma_application_id")


def bloat(data):
    with contextlib.closing(sqlite3.connect(data / "state.db")) as database:
        database.executescript(f"CREATE TABLE filler AS SELECT zeroblob({3 * MIB}); DROP TABLE filler")


def copy_of_release(data):
    """The previous release was killed, so its latest changes are only in the write-ahead log."""
    data.mkdir(mode=0o700)
    for file in (RELEASED / "8e699fd5" / "killed" / "data").glob("state.db*"):
        (data / file.stem).write_bytes(lzma.decompress(file.read_bytes()))
    return data


@pytest.fixture
def data(tmp_path):
    data = copy_of_release(tmp_path / "data")
    bloat(data)
    return data


def schema_bytes(data):
    """SQLite copies the schema's rows in another order, which can need another page."""
    return query(data, "SELECT sum(pgsize) FROM dbstat WHERE name = 'sqlite_schema'")[0][0]


def shrink(tmp_path, data):
    return herald_run(tmp_path, "shrink", "--data", data)


def test_it_frees_the_space_that_status_reports(start, tmp_path):
    server = start()
    ann = School(server, {"team": ["ann"]})["ann"]
    publish(server, ann, "kept")
    bloat(server.directory)
    status = json.loads(herald_run(tmp_path, "status", "--json", "--data", server.directory).stdout)
    assert MIB < status["database"]["unused"] < status["database"]["bytes"] and status["saved_databases"] == []
    assert "herald shrink would free 3." in herald_run(tmp_path, "status", "--data", server.directory).stdout
    used = status["database"]["bytes"] - status["database"]["unused"] - schema_bytes(server.directory)
    refused = shrink(tmp_path, server.directory)
    assert refused.returncode == REFUSED and "stop the server first" in refused.stderr
    server.kill()

    done = herald_run(tmp_path, "shrink", HERALD_DATA=str(server.directory))
    assert done.returncode == DONE and re.search(r"had [\d.]+ MiB and now has \d+ KiB", done.stderr), done.stderr
    assert (server.directory / "state.db").stat().st_size - schema_bytes(server.directory) <= used
    (server.directory / "shrinking.db").write_text("the copy of an interrupted run")
    assert texts(start.restart(server), ann) == ["kept"]
    assert not (server.directory / "shrinking.db").exists()


def test_it_keeps_the_rows_and_the_schema_of_an_earlier_release(tmp_path):
    data, twin = copy_of_release(tmp_path / "data"), copy_of_release(tmp_path / "twin")
    assert (data / "state.db-wal").stat().st_size > 0
    assert shrink(tmp_path, data).returncode == DONE
    assert contents(data) == contents(twin) and query(data, "PRAGMA user_version") == [(7,)]


def test_root_acts_as_the_owner_and_keeps_the_mode(tmp_path, data):
    needs.root()
    with tempfile.TemporaryDirectory() as parent:
        data = pathlib.Path(shutil.move(data, parent))
        for path in (data, data / "state.db"):
            os.chown(path, 4242, 4243)
        (data / "state.db").chmod(0o640)
        refused = shrink(tmp_path, data)  # Only root can enter the parent.
        assert refused.returncode == REFUSED and "owner (user 4242) cannot access" in refused.stderr, refused.stderr
        os.chmod(parent, 0o711)
        done = shrink(tmp_path, data)
        assert done.returncode == DONE, done.stderr
        owners = {path.name: (path.stat().st_uid, path.stat().st_gid) for path in data.iterdir()}
        assert owners == dict.fromkeys(FILES, (4242, 4243)) and (data / "state.db").stat().st_mode & 0o777 == 0o640


def test_it_refuses_what_it_cannot_shrink_safely(tmp_path, data):
    def refuses(text, directory=data):
        before = (data / "state.db").stat()
        done = shrink(tmp_path, directory)
        assert done.returncode == REFUSED and text in done.stderr, done.stderr
        after = (data / "state.db").stat()
        assert (before.st_ino, before.st_mtime_ns) == (after.st_ino, after.st_mtime_ns) and not list(data.glob("shrinking*"))

    refuses("has no database", tmp_path / "missing")
    assert not (tmp_path / "missing").exists()
    (tmp_path / "linked").mkdir(mode=0o700)
    (tmp_path / "linked" / "state.db").symlink_to(data / "state.db")
    refuses("is not a regular file", tmp_path / "linked")
    with contextlib.closing(sqlite3.connect(data / "state.db")) as other:
        other.execute("SELECT * FROM meta").fetchall()
        refuses("locked by another program")
    query(data, "PRAGMA user_version = 1000")
    refuses("newer Herald")
    query(data, "PRAGMA user_version = 7")
    [(page,)] = query(data, "SELECT rootpage FROM sqlite_schema WHERE name = 'changes'")
    with (data / "state.db").open("r+b") as file:
        file.seek((page - 1) * 4096 + 3)
        file.write(b"\0\1")  # The page now claims a single row. A copy would silently lack the others.
    refuses("the database is damaged")


def test_it_checks_the_free_space_first(start, tmp_path, data):
    disk = start.keep(Volume(tmp_path / "disk", "4m"))
    inside = disk.inside()
    shutil.copyfile(data / "state.db", inside / "state.db")
    (inside / "reserve").write_bytes(bytes(100_000))
    disk.fill()
    (inside / "reserve").unlink()
    done = subprocess.run([*disk.under, herald(), "shrink", "--data", disk.directory], capture_output=True, text=True,
                          check=False, env=command_environment(tmp_path))
    assert done.returncode == REFUSED and re.search(r"needs \d+ KiB of free disk space .* has \d+ KiB", done.stderr), done.stderr
    assert (inside / "state.db").read_bytes() == (data / "state.db").read_bytes()


@pytest.mark.long
@pytest.mark.parametrize("kills", [1, 0])
def test_a_kill_or_a_full_disk_at_any_step_loses_nothing(tmp_path, kills):
    faults = WriteFaults(tmp_path)
    expected = contents(copy_of_release(tmp_path / "twin"))
    for step in itertools.count():
        data = copy_of_release(tmp_path / "data")
        done = herald_run(tmp_path, "shrink", "--data", data, **faults.at(step, signal.SIGKILL if kills else 0))
        if done.returncode != DONE:
            assert kills or (done.returncode == REFUSED and not list(data.glob("shrinking*"))), (step, done.stderr)
            assert shrink(tmp_path, data).returncode == DONE, step
        assert not list(data.glob("shrinking*")) and contents(data) == expected, step
        shutil.rmtree(data)
        if "injected" not in done.stdout:
            break
    assert step > 20


@needs_etcd
@pytest.mark.long
def test_a_node_rejoins_without_a_snapshot(start, tmp_path):
    cluster = Cluster.of_three(start, tmp_path)
    ann = School(cluster.members[0], {"team": ["ann"]})["ann"]
    publish(cluster.members[0], ann, "before")
    await_texts(cluster.members[2], ann, ["before"])
    cluster.kill(2)
    data = cluster.options[2]["data"]
    before = contents(data)
    assert shrink(tmp_path, data).returncode == DONE and contents(data) == before
    publish(cluster.members[0], ann, "after")
    node = cluster.back(2)
    await_texts(node, ann, ["before", "after"])
    assert not node.count_log("snapshot|diverged")

"""The folder of files on a single server: unlinking, missing and damaged files, and files that the database does not name."""

import contextlib
import json
import os
import shutil
import sqlite3
import uuid

import pytest
from herald_harness import eventually
from herald_harness.command import herald_run
from herald_harness.file_folder import await_files, await_missing, count_missing, files_of, flip_bit
from herald_harness.files import CHUNK, Files, contents, path_on_disk
from herald_harness.rooms import School

DATA = contents(2 * CHUNK)


@pytest.fixture
def ann(start):
    server = start()
    return Files(server, School(server, {"team": ["ann"]})["ann"])


def problems(server, tmp_path):
    status = json.loads(herald_run(tmp_path, "status", "--json", "--data", server.directory).stdout)
    return {problem["name"]: problem for problem in status["problems"]}


def test_a_deletion_unlinks_the_bytes_also_behind_a_link_and_after_a_crash(start, ann, tmp_path):
    server = ann.server
    (tmp_path / "elsewhere").mkdir()
    (server.directory / "files").symlink_to(tmp_path / "elsewhere")
    first, second, kept = (ann.upload(DATA) for _ in range(3))
    assert ann.delete(first).status == 204
    await_files(server, {second: DATA, kept: DATA})
    assert ann.delete(second).status == 204  # The server pauses for a second after it has unlinked files.
    server.kill()
    await_files(start(data=server.directory), {kept: DATA})


@pytest.mark.open
def test_missing_files_are_reported_until_they_are_copied_back_or_deleted(start, ann, tmp_path):
    absent, short, deleted, intact = (ann.upload(DATA) for _ in range(4))
    ann.upload(b"")
    ann.server.stop()
    path_on_disk(ann.server, absent).unlink()
    path_on_disk(ann.server, deleted).unlink()
    os.truncate(path_on_disk(ann.server, short), CHUNK)
    server = start(data=ann.server.directory)
    ann = ann.at(server)
    await_missing(server, 3)
    problem = eventually(lambda: problems(server, tmp_path).get("files_missing"), "the problem is listed")
    assert "3 files" in problem["cause"] and "restore a backup into a scratch directory" in problem["remedy"]
    server.wait_log(f"a file is missing or damaged.*{short}")
    assert ann.download(short).json["code"] == "file_missing" and ann.download(intact).body == DATA

    assert ann.delete(deleted).status == 204
    path_on_disk(server, short).write_bytes(DATA[::-1])
    path_on_disk(server, absent).write_bytes(DATA)
    await_missing(server, 1)
    assert ann.download(absent).body == DATA and ann.download(short).status == 503
    path_on_disk(server, short).write_bytes(DATA)
    await_missing(server, 0)


@pytest.mark.long
def test_a_single_server_keeps_and_reports_a_damaged_file_also_after_a_restart(start, ann, tmp_path):
    file = ann.upload(DATA)
    damaged = flip_bit(path_on_disk(ann.server, file))
    with contextlib.suppress(AssertionError, OSError):  # The download fails, but perhaps only after its headers.
        ann.download(file)
    ann.server.wait_log(f"a file is missing or damaged.*{file}")
    ann.server.stop()
    ann = ann.at(start(data=ann.server.directory))
    assert file in eventually(lambda: problems(ann.server, tmp_path).get("files_missing"), "the problem is listed")["cause"]
    assert files_of(ann.server) == {file: damaged} and count_missing(ann.server) == 1
    assert ann.delete(file).status == 204
    eventually(lambda: "files_missing" not in problems(ann.server, tmp_path), "the problem ends")
    eventually(lambda: not (ann.server.directory / "damaged_files").exists(), "the record is removed")


def test_an_upload_whose_start_is_lost_is_not_acknowledged(ann):
    file = ann.begin(len(DATA))
    ann.write(file, 0, DATA[:CHUNK])
    path_on_disk(ann.server, file).unlink()
    for _ in range(2):
        refused = ann.put(file, CHUNK, DATA[CHUNK:])
        assert (refused.status, refused.json["code"]) == (503, "file_missing")


@pytest.mark.long
def test_an_empty_or_older_database_destroys_no_file(start, ann, tmp_path):
    data = ann.server.directory

    def start_with(database):
        for path in data.glob("state.db*"):
            path.unlink()
        if database:
            assert herald_run(tmp_path, "restore", database, "--data", data).returncode == 0
        return start(data=data)
    files = {ann.upload(DATA): DATA}
    ann.server.stop()
    shutil.copy(data / "state.db", tmp_path / "wrong")
    ann = ann.at(start(data=data))
    newer = ann.upload(DATA)
    ann.server.stop()
    shutil.copy(data / "state.db", tmp_path / "right")

    for database, unnamed in (None, "2"), (tmp_path / "wrong", "1"):
        server = start_with(database)
        assert server.wait_log("does not name").fields["files"] == unnamed
        server.stop()
        assert files_of(server) == files | {newer: DATA}
    server = start_with(tmp_path / "right")
    assert ann.at(server).download(newer).body == DATA
    eventually(lambda: not (data / "unnamed_files").exists(), "the server finds that the database names every file")


@pytest.mark.long
def test_a_server_with_100000_missing_files_works(start, ann):
    ann.server.stop()
    with contextlib.closing(sqlite3.connect(ann.server.directory / "state.db")) as database, database:
        database.executemany("INSERT INTO files (id, uploader, name, size, received, role, created_ms) "
                             "VALUES (?1, ?1, 'name', 1, 1, 2, 0)", ([uuid.uuid4().bytes] for _ in range(100000)))
    server = start(data=ann.server.directory)
    assert ann.at(server).upload(DATA) in files_of(server)
    await_missing(server, 100000)
    server.wait_log("a file is missing or damaged")
    server.stop()
    assert server.count_log("a file is missing or damaged") <= 100

"""Before a migration, the server copies the database. A migration that fails leaves data that the previous release opens."""

import contextlib
import lzma
import shutil
import signal
import sqlite3
import subprocess
from pathlib import Path

import pytest
from herald_harness import eventually
from herald_harness.backups import restore, uploader
from herald_harness.earlier import PREVIOUS, earlier
from herald_harness.later import later
from herald_harness.places import Volume
from herald_harness.preload import preload
from herald_harness.recorded_data import RecordedData, recorded_person
from herald_harness.released import RELEASED
from herald_harness.room_requests import history, publish, texts
from herald_harness.server import run

COPY, MIGRATED = "before-upgrade.db", "migrated the database"

# Creates the file $PAUSED and waits, before the $PAUSE_AT-th call that writes, syncs or renames a database file.
PAUSING_DISK = r"""
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

static void count(const char *call, const char *path) {
    static char last[4200];
    static int calls, repeats;
    char now[4200];
    if (!strstr(path, "/before-upgrade.db") && !strstr(path, "/state.db")) return;
    snprintf(now, sizeof now, "%s %s", call, path);
    repeats = strcmp(now, last) == 0 ? repeats + 1 : 0;
    strcpy(last, now);
    if ((repeats != 0 && repeats != 3) || ++calls != atoi(getenv("PAUSE_AT"))) return; /* at a step's start and within it */
    close(creat(getenv("PAUSED"), 0600));
    for (;;) pause();
}

static void count_file(const char *call, int fd) {
    char link[64], path[4096] = "";
    snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
    if (readlink(link, path, sizeof path - 1) > 0) count(call, path);
}

ssize_t pwrite64(int fd, const void *bytes, size_t len, off64_t at) {
    count_file("write", fd);
    return syscall(SYS_pwrite64, fd, bytes, len, at);
}
int fsync(int fd) { return count_file("sync", fd), (int)syscall(SYS_fsync, fd); }
int fdatasync(int fd) { return count_file("sync", fd), (int)syscall(SYS_fdatasync, fd); }
int rename(const char *from, const char *to) { return count("rename", to), renameat(AT_FDCWD, from, AT_FDCWD, to); }
"""


def query(path, sql):
    with contextlib.closing(sqlite3.connect(f"file:{path}?mode=ro", uri=True)) as database:
        return database.execute(sql).fetchone()[0]


def contents(directory):
    return {path.name: path.read_bytes() for path in directory.iterdir() if path.is_file() and path.suffix != ".db-shm"}


@pytest.fixture(scope="module")
def later_program(tmp_path_factory):
    return later(tmp_path_factory.mktemp("later"))


@pytest.fixture
def newer_schema(later_program, monkeypatch):
    """The current program may still have the schema of the previous release, so an imitation of the next one migrates."""
    monkeypatch.setenv("HERALDD", str(later_program))


def old_server(start):
    """Returns a server of the previous release with one message, and its author."""
    server = start(program=earlier(PREVIOUS), reel_segments=4)
    ann = uploader(server).person
    publish(server, ann, "kept")
    return server, ann


def kill_at_step(start, data, step, schema, env, **options):
    """Kills a server at that step of PAUSING_DISK, and returns how far the migration from `schema` has come."""
    paused = Path(env["PAUSED"])
    server = start(data=data, waits=False, env=env | {"PAUSE_AT": str(step)}, **options)
    eventually(paused.exists, server.log_text)
    server.kill()
    paused.unlink()
    assert server.process.returncode == -signal.SIGKILL
    if query(data / "state.db", "PRAGMA user_version") > schema:
        return "migrated"
    return "copied" if (data / COPY).exists() else "unchanged"


def test_only_the_migration_of_a_servers_own_database_takes_a_copy(start, home, tmp_path):
    data = tmp_path / "data"
    data.mkdir(mode=0o700)
    (data / "state.db").write_bytes(lzma.decompress((RELEASED / "7c1c9cca/stopped/data/state.db.xz").read_bytes()))
    before = contents(data)
    assert run("--check", data=data).stdout == "configuration ok\n" and contents(data) == before

    start(data=data).stop()
    assert query(data / COPY, "PRAGMA user_version") == 34 < query(data / "state.db", "PRAGMA user_version")
    assert query(data / COPY, "PRAGMA integrity_check") == "ok" and (data / COPY).stat().st_mode & 0o777 == 0o600
    copy = (data / COPY).read_bytes()
    start(data=data).stop()
    assert (data / COPY).read_bytes() == copy and [path.name for path in data.glob("before*")] == [COPY]

    restore(home, data / COPY, tmp_path / "restored")
    start(data=tmp_path / "restored").stop()
    assert not list(tmp_path.glob(f"restored/**/{COPY}"))


def test_the_check_refuses_the_database_of_a_newer_release(start):
    server = start()
    server.stop()
    with contextlib.closing(sqlite3.connect(server.directory / "state.db")) as database:
        database.execute("PRAGMA user_version = 1000")
    done = run("--check", data=server.directory)
    assert (done.returncode, done.stdout) == (1, "") and "written by a newer Herald: run that version" in done.stderr


@pytest.mark.long
@pytest.mark.usefixtures("newer_schema")
def test_the_previous_release_opens_the_data_after_a_kill_at_each_step(start, tmp_path):
    old, ann = old_server(start)
    old.kill()  # The message is only in the write-ahead log.
    schema, paused, outcomes = query(old.directory / "state.db", "PRAGMA user_version"), tmp_path / "paused", []
    env = preload(tmp_path, PAUSING_DISK) | {"PAUSED": str(paused), "ASAN_OPTIONS": "verify_asan_link_order=0"}
    while "migrated" not in outcomes:
        data = tmp_path / f"killed{len(outcomes)}"
        shutil.copytree(old.directory, data, ignore=shutil.ignore_patterns("*.sock"))
        outcomes.append(kill_at_step(start, data, len(outcomes) + 1, schema, env, reel_segments=4))
        places = [] if outcomes[-1] == "migrated" else [data]
        if outcomes[-1] != "unchanged":
            places.append(tmp_path / f"restored{len(outcomes)}")
            subprocess.run([earlier(PREVIOUS, "herald"), "restore", data / COPY, "--data", places[-1]], check=True,
                           capture_output=True)
        for place, program in [*((place, earlier(PREVIOUS)) for place in places), (data, None)]:
            server = start(data=place, program=program, reel_segments=4)
            assert texts(server, ann) == ["kept"], outcomes
            server.stop()
        assert [path.name for path in data.glob("before*")] == [COPY]
    assert outcomes.count("unchanged") >= 3 and outcomes.count("copied") >= 2, outcomes


@pytest.mark.long
def test_the_data_opens_whole_after_a_kill_at_each_step_of_a_real_migration(start, tmp_path):
    recorded, paused, outcomes = RecordedData("7c1c9cca/stopped", tmp_path), tmp_path / "paused", []
    options = {"name": "recorded", "max_message": "2KiB", "reel_segments": 4, "reel_segment_size": "16KiB"}
    schema, clock = query(recorded.folder / "data/state.db", "PRAGMA user_version"), recorded.clock.env
    env = clock | preload(tmp_path, PAUSING_DISK) | {"PAUSED": str(paused), "ASAN_OPTIONS": "verify_asan_link_order=0"}
    env["LD_PRELOAD"] += f" {clock['LD_PRELOAD']}"

    def open_whole(data):
        """Returns the definition and the number of rows of each table."""
        server = start(data=data, env=clock, **options)
        messages = history(server, recorded_person("bob"), "to=@Plans")
        assert [message["activity"]["object"]["content"] for message in messages] == ["Which day?", "Monday"], outcomes
        server.stop()
        assert [path.name for path in data.glob("before*")] == [COPY] and query(data / COPY, "PRAGMA user_version") == schema
        with contextlib.closing(sqlite3.connect(data / "state.db")) as database:
            assert database.execute("PRAGMA integrity_check").fetchall() == [("ok",)]
            return {sql: kind == "table" and database.execute(f'SELECT count(*) FROM "{name}"').fetchone()
                    for kind, name, sql in database.execute("SELECT type, name, sql FROM sqlite_schema").fetchall()}

    expected = open_whole(shutil.copytree(recorded.folder / "data", tmp_path / "uninterrupted"))
    while "migrated" not in outcomes:
        data = shutil.copytree(recorded.folder / "data", tmp_path / f"killed{len(outcomes)}")
        outcomes.append(kill_at_step(start, data, len(outcomes) + 1, schema, env, **options))
        assert open_whole(data) == expected, outcomes
    assert outcomes.count("unchanged") >= 3 and outcomes.count("copied") >= 2, outcomes


@pytest.mark.long
@pytest.mark.usefixtures("newer_schema")
def test_a_database_that_the_previous_release_has_just_restored_is_copied(start, tmp_path):
    old, data = old_server(start)[0], tmp_path / "restored"
    old.stop()
    subprocess.run([earlier(PREVIOUS, "herald"), "restore", old.directory / "state.db", "--data", data], check=True,
                   capture_output=True)
    start(data=data).stop()
    assert (data / COPY).exists() and query(data / COPY, "PRAGMA user_version") < query(data / "state.db", "PRAGMA user_version")


@pytest.mark.long
@pytest.mark.usefixtures("newer_schema")
def test_without_space_for_the_copy_the_check_and_the_start_fail_and_the_previous_release_still_runs(start, tmp_path):
    volume = Volume(tmp_path / "disk", "64m")
    place, inside = {"data": volume.directory / "data", "under": volume.under}, volume.inside() / "data"
    old, ann = old_server(start)
    old.stop()
    shutil.copytree(old.directory, inside)
    old = start(program=earlier(PREVIOUS), reel_segments=4, **place)
    assert run("--check", **place).returncode == 0
    (volume.inside() / "filler").write_bytes(bytes(shutil.disk_usage(inside).free - (8 << 20)))
    running = run("--check", **place)
    with open(inside / COPY, "wb") as earlier_copy:  # It stays until the new copy is complete.
        earlier_copy.truncate(64 << 20)
    assert run("--check", **place).returncode == 1
    (inside / COPY).unlink()
    old.stop()
    before = contents(inside)
    for done in running, run("--check", **place), run(listen="127.0.0.1:0", http="off", **place):
        assert done.returncode == 1 and "the upgrade needs 1" in done.stderr and "free some space" in done.stderr, done
    assert {name: value for name, value in contents(inside).items() if value or name in before} == before

    old = start(program=earlier(PREVIOUS), reel_segments=4, **place)
    assert texts(old, ann) == ["kept"]
    (volume.inside() / "filler").unlink()
    assert "another heraldd is using" in run(listen="127.0.0.1:0", http="off", **place).stderr and not (inside / COPY).exists()
    old.stop()
    new = start(reel_segments=4, **place)
    assert new.count_log(MIGRATED) == 1 and texts(new, ann) == ["kept"] and (inside / COPY).exists()
    new.stop()
    volume.close()

"""Scheduled backups: the schedule, verification, rotation, disk space, and the problem `backup`."""

import contextlib
import getpass
import os
import re
import shutil
import sqlite3
import subprocess
from datetime import datetime

import pytest
from herald_harness import Http, admin, control, eventually, needs
from herald_harness.backups import age, restore, uploader
from herald_harness.cluster import Cluster, needs_etcd
from herald_harness.command import DONE, herald_run
from herald_harness.files import Files, bytes_on_disk
from herald_harness.places import Tmpfs, Volume, WallClock
from herald_harness.room_requests import publish, texts
from herald_harness.rooms import School
from herald_harness.server import Server, run

pytestmark = pytest.mark.open
MADE = "backup created"
NAME = re.compile(r"herald-(?P<time>\d{8}T\d{6}Z)-(?P<name>.+)-(?P<node>[0-9a-f]{8})-(?P<epoch>\d+)-(?P<number>\d+)\.backup")
DAY, YEAR = 86400, 365 * 86400

# While the file $FAULT exists, its first letter decides what happens to an unfinished backup: with s its writes stall,
# with h its sync hangs, and with c its sync corrupts it. With m, the directory `backups` hangs like a dead network mount.
# With l, its writes stall and the monotonic clock skips eleven minutes. With o, its creation hangs.
FAULTY_DISK = r"""
#define _GNU_SOURCE
#include <fcntl.h>
#include <poll.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

static char fault(void) {
    char letter = 0;
    int fd = open(getenv("FAULT"), O_RDONLY);
    if (fd >= 0 && read(fd, &letter, 1) != 1) letter = 0;
    if (fd >= 0) close(fd);
    return letter;
}

static int is_unfinished(int fd) {
    char link[64], path[4096] = "";
    snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
    return readlink(link, path, sizeof path - 1) > 0 && strstr(path, "-unfinished-");
}

static _Atomic int skipped_s;

int clock_gettime(clockid_t id, struct timespec *now) {
    int status = (int)syscall(SYS_clock_gettime, id, now);
    if (id == CLOCK_MONOTONIC || id == CLOCK_MONOTONIC_COARSE) now->tv_sec += skipped_s;
    return status;
}

ssize_t pwrite64(int fd, const void *bytes, size_t len, off64_t at) {
    while (is_unfinished(fd) && (fault() == 's' || fault() == 'l')) {
        if (fault() == 'l') skipped_s = 660;
        poll(NULL, 0, 10);
    }
    return syscall(SYS_pwrite64, fd, bytes, len, at);
}

int open64(const char *path, int flags, ...) {
    va_list rest;
    va_start(rest, flags);
    int mode = (flags & O_CREAT) || (flags & O_TMPFILE) == O_TMPFILE ? va_arg(rest, int) : 0;
    va_end(rest);
    while (strstr(path, "-unfinished-") && fault() == 'o') poll(NULL, 0, 10);
    return (int)syscall(SYS_openat, AT_FDCWD, path, flags, mode);
}

int access(const char *path, int mode) {
    const char *name = strrchr(path, '/');
    while (name && strcmp(name, "/backups") == 0 && fault() == 'm') poll(NULL, 0, 10);
    return (int)syscall(SYS_faccessat, AT_FDCWD, path, mode);
}

int fsync(int fd) {
    if (is_unfinished(fd)) {
        while (fault() == 'h') poll(NULL, 0, 10);
        if (fault() == 'c' && pwrite(fd, "rot", 3, 6000) != 3) abort();
    }
    return (int)syscall(SYS_fsync, fd);
}
"""


@pytest.fixture
def folder(tmp_path):
    (tmp_path / "backups").mkdir()
    return tmp_path / "backups"


@pytest.fixture
def fault(tmp_path):
    """The file that controls FAULTY_DISK, and the environment that loads it."""
    library, file = tmp_path / "faulty_disk.so", tmp_path / "fault"
    compiler = needs.program("cc")
    subprocess.run([compiler, "-shared", "-fPIC", "-x", "c", "-o", library, "-"], input=FAULTY_DISK, text=True, check=True)
    return file, {"LD_PRELOAD": str(library), "FAULT": str(file),
                  "ASAN_OPTIONS": os.environ.get("ASAN_OPTIONS", "") + ":verify_asan_link_order=0"}


def names(folder):
    return sorted(path.name for path in folder.iterdir())


def numbers(folder):
    return sorted(int(found["number"]) for name in names(folder) if (found := NAME.fullmatch(name)))


def status(server):
    return control(server, command="status")["status"]


def problem(server):
    return next((one for one in status(server)["problems"] if one["name"] == "backup"), None)


def await_problem(server, seconds=None):
    eventually(lambda: problem(server), "the problem appears", seconds=seconds)
    return problem(server)


def await_unfinished(server):
    """The server reports a slow backup only after a grace period, which can use up the default deadline."""
    assert "has not finished" in await_problem(server, seconds=60)["cause"]


def inhabited(server):
    """Gives the server an account, without which it takes no backup."""
    server.register()
    return server


def settled(server):
    """Waits until the server knows its last backup, and returns the state of the schedule."""
    eventually(lambda: status(server)["backup"]["last"], "the server has a backup")
    return status(server)["backup"]


def seconds_of(time):
    return datetime.fromisoformat(time).timestamp()


def metrics(server):
    with Http(server) as http:
        return dict(line.split() for line in http.get("/metrics").body.decode().splitlines() if line.startswith("herald_backup"))


# --- the schedule -----------------------------------------------------------------------------------------------
def test_shared_backups_in_the_data_directory_are_the_default(start, home, folder, tmp_path):
    file, data = tmp_path / "herald.conf", tmp_path / "data"
    file.write_text(f"data = {data}\n")
    checked = run("--check", "-c", file)
    assert (checked.returncode, checked.stderr) == (0, "") and not data.exists()
    printed = run("--print-config", "-c", file).stdout
    assert f"\n#backup_dir = {data}/backups\n" in printed and "\n#backup_files = shared\n" in printed
    assert "\n#backup_files = yes\n" in run("--print-config", backup_dir=folder).stdout

    server = start(data=data)
    upload = uploader(server).upload(b"picture")
    server.stop()
    assert not (data / "backups").exists()
    server = start.add(Server(data, "-c", file, plain=True, listen="127.0.0.1:0", http="off"))
    backup = server.wait_log(msg=MADE).fields["file"]
    assert backup.startswith(f"{data}/backups/") and list(data.glob(f"backups/files-*/{upload}-*"))
    assert "warning" not in restore(home, backup, tmp_path / "restored")
    server.reconfigure(file, f"data = {tmp_path / 'after-a-restart'}\n")
    assert status(server)["backup"]["directory"] == f"{data}/backups"


def test_a_reload_starts_backups_that_restore_with_their_messages_and_time(start, folder, home, tmp_path):
    file = tmp_path / "herald.conf"
    file.write_text("backup_dir =\n")
    server = start("-c", file, name="main hall", backup_dir=None)
    ann = School(server, {"team": ["ann"]})["ann"]
    for text in ("one", "two", "three"):
        publish(server, ann, text)
    assert "backup" not in status(server) and not metrics(server)
    before = datetime.now().timestamp()
    server.reconfigure(file, f"backup_dir = {folder}\n")
    state, line = settled(server), server.wait_log(msg=MADE).fields
    (backup,) = folder.iterdir()
    assert NAME.fullmatch(backup.name)["name"] == "main_hall" and backup.stat().st_mode & 0o777 == 0o600
    assert (line["via"], line["file"], int(line["bytes"])) == ("schedule", str(backup), backup.stat().st_size)
    assert state["directory"] == str(folder) and round((seconds_of(state["next"]) - seconds_of(state["last"])) / 3600) == 24
    assert int(metrics(server)["herald_backup_last_time_seconds"]) == seconds_of(state["last"])
    with Http(server) as http:
        assert http.get("/v1/status", token=admin(server)).json["backup"]["last"] == state["last"]
    server.reconfigure(file, "backup_dir =\n")
    assert "backup" not in status(server)

    done = herald_run(home, "restore", backup, "--data", tmp_path / "restored")
    printed = re.search(r"restored 3 messages and 1 account as of (\S+)", done.stderr)
    assert done.returncode == DONE and seconds_of(printed[1]) >= before - 0.001, done
    restored = start(data=tmp_path / "restored", backup_dir=folder, backup_keep=1)
    assert texts(restored, ann) == ["one", "two", "three"]
    settled(restored)
    assert len(names(folder)) == 2 and backup.exists()


def test_the_first_backup_waits_for_an_account(start, folder, home, tmp_path):
    server = start(backup_dir=folder)
    eventually(lambda: status(server)["backup"]["next"] is None or names(folder), "the server looks at its database")
    assert not names(folder) and not problem(server)
    assert "waiting for an account" in herald_run(home, "status", "--data", server.directory).stdout
    with Http(server) as http:
        (tmp_path / "empty.backup").write_bytes(http.get("/v1/backup", token=admin(server)).body)
    empty = herald_run(home, "restore", tmp_path / "empty.backup", "--data", tmp_path / "empty")
    assert empty.returncode == DONE and "warning: this backup has no accounts" in empty.stderr
    assert settled(inhabited(server))["next"]
    done = herald_run(home, "restore", *folder.iterdir(), "--data", tmp_path / "restored")
    assert "0 messages and 1 account as" in done.stderr and "warning" not in done.stderr
    assert f"heraldd -c FILE --data {tmp_path / 'restored'}" in done.stderr


def test_restarts_under_other_host_names_follow_and_rotate_the_same_backups(start, folder):
    options = {"backup_dir": folder, "backup_keep": 2, "http": "off"}
    server = inhabited(start(name="first", **options))
    last = settled(server)["last"]
    server.kill()
    server = start.restart(server, name="second", **options)
    assert settled(server)["last"] == last and numbers(folder) == [1]
    for name, expected in (("third", [1, 2]), ("fourth", [2, 3])):
        server.stop()
        age(folder)
        server = start.restart(server, name=name, **options)
        settled(server)
        assert numbers(folder) == expected


def test_rotation_spares_all_other_files(start, folder, tmp_path):
    options = {"backup_dir": folder, "backup_keep": 1}
    first = inhabited(start(data=tmp_path / "volume", **options))
    settled(first)
    first.stop()
    age(folder)
    shutil.rmtree(tmp_path / "volume")
    (earlier,) = names(folder)
    server = inhabited(start(data=tmp_path / "volume", backup_every="1s", **options))
    own = NAME.fullmatch(os.path.basename(server.wait_log(msg=MADE).fields["file"]))
    assert own["node"] != NAME.fullmatch(earlier)["node"] and own["epoch"] != NAME.fullmatch(earlier)["epoch"]
    similar = f"herald-20200101T000000Z-x-{own['node']}-{own['epoch']}-0.backup"
    foreign = ["notes", "herald-.backup", similar + ".gpg", "copy-" + similar, similar.replace("2020", "best"),
               similar.replace(own["node"], "00000000"), similar.replace(own["epoch"], str(int(own["epoch"]) - 1)),
               ".herald-00000000-unfinished-1"]
    for name in foreign:
        (folder / name).write_text("not this server's")
    (folder / similar).symlink_to("notes")
    eventually(lambda: not (folder / own[0]).exists(), "the server deletes its own backup")
    server.stop()
    assert len(set(names(folder)) - {earlier, similar, *foreign}) == 1 and len(names(folder)) == len(foreign) + 3


def test_a_copy_of_the_data_directory_spares_the_backups_of_the_original(start, folder, tmp_path):
    options = {"backup_dir": folder, "backup_keep": 1, "http": "off"}
    original = inhabited(start(**options))
    settled(original)
    original.stop()
    age(folder)
    (earlier,) = names(folder)
    shutil.copytree(original.directory, tmp_path / "copy")
    if subprocess.check_output(["stat", "-c", "%W", tmp_path / "copy"]).strip() == b"0":
        pytest.skip("this file system does not report creation times")
    copy = start(data=tmp_path / "copy", **options)
    settled(copy)
    copy.stop()
    (of_copy,) = set(names(folder)) - {earlier}
    assert (folder / earlier).exists()
    settled(start(data=original.directory.rename(tmp_path / "renamed"), **options))
    assert numbers(folder) == [1, 2] and (folder / of_copy).exists()


@pytest.mark.long
def test_a_restore_in_place_spares_the_earlier_backups(start, folder, home):
    options = {"backup_dir": folder, "backup_keep": 1, "http": "off"}
    server = inhabited(start(**options))
    settled(server)
    server.stop()
    age(folder)
    (earlier,) = folder.iterdir()
    for path in list(server.directory.glob("state.db*")):
        path.unlink()
    assert herald_run(home, "restore", earlier, "--data", server.directory).returncode == DONE
    with contextlib.closing(sqlite3.connect(server.directory / "state.db")) as database:
        assert not database.execute("SELECT name FROM sqlite_schema WHERE name LIKE 'backup%'").fetchall()
    server = start.restart(server, backup_every="1s", **options)
    server.wait_log(msg=MADE, count=2)
    server.stop()
    assert earlier.exists() and len(names(folder)) == 2


@pytest.mark.long
def test_a_clock_that_jumps_neither_multiplies_nor_stops_backups(start, folder, tmp_path):
    clock = WallClock(tmp_path)
    options = {"backup_dir": folder, "backup_keep": 3, "env": clock.env}
    server = inhabited(start(**options))
    settled(server)
    for ahead in (YEAR, 0):
        clock.jump(ahead)
        expected = datetime.now().timestamp() + ahead + DAY
        eventually(lambda: abs(seconds_of(status(server)["backup"]["next"]) - expected) < 3600, "the server sees the jump")
    assert numbers(folder) == [1] and not problem(server)
    for ahead, expected in ((YEAR, [1, 2]), (0, [1, 2]), (YEAR, [1, 2]), (2 * DAY, [1, 2, 3]), (4 * DAY, [2, 3, 4]),
                            (6 * DAY, [3, 4, 5])):
        server.stop()
        clock.jump(ahead)
        server = start.restart(server, **options)
        settled(server)
        assert numbers(folder) == expected


@needs_etcd
@pytest.mark.long
def test_nodes_share_a_directory(start, folder, home, tmp_path):
    cluster, options = Cluster(start, tmp_path), {"backup_dir": folder, "backup_keep": 2, "backup_every": "1s"}
    cluster.found(**options)
    cluster.join(**options)
    cluster.await_ready()
    inhabited(cluster.members[0])
    for node in cluster.members:
        node.wait_log(msg=MADE, count=3, after=node.log_length())
    cluster.stop()
    found = [NAME.fullmatch(name) for name in names(folder)]
    nodes = [one["node"] for one in found if one["epoch"] == found[-1]["epoch"]]
    assert sorted(map(nodes.count, set(nodes))) == [2, 2]
    assert herald_run(home, "restore", folder / found[-1][0], "--data", tmp_path / "restored").returncode == DONE


@needs_etcd
@pytest.mark.long
def test_a_server_that_bootstraps_a_cluster_keeps_rotating_its_backups(start, folder, tmp_path):
    options = {"backup_dir": folder, "backup_keep": 1}
    server = inhabited(start(**options))
    settled(server)
    server.stop()
    age(folder)
    Cluster(start, tmp_path).found(server.directory, **options).wait_log(msg=MADE)
    assert numbers(folder) == [2]


# --- failures ---------------------------------------------------------------------------------------------------
def test_a_missing_directory_is_reported_until_it_is_there(start, tmp_path):
    folder = tmp_path / "volume" / "herald"
    checked = run("--check", backup_dir=folder)
    assert checked.returncode == 0 and str(folder) in checked.stderr and "mount the volume" in checked.stderr
    server = inhabited(start(backup_dir=folder))
    found = await_problem(server)
    assert str(folder) in found["cause"] and "mount the volume" in found["remedy"]
    assert "within seconds, without a reload" in found["remedy"]
    assert f"install -d -o {getpass.getuser()} -m 700 '{folder}'" in found["remedy"] and "restart" not in found["remedy"]
    assert status(server)["backup"]["last"] is None and metrics(server)["herald_backup_failures_total"] == "1"
    folder.mkdir(parents=True)
    settled(server)
    assert not problem(server) and numbers(folder) == [1]
    assert run("--check", backup_dir=folder).stderr == ""


def test_a_database_that_replaces_the_servers_own_gets_no_backups(start, folder, tmp_path):
    other = inhabited(start(data=tmp_path / "other"))
    other.stop()
    (link := tmp_path / "data").symlink_to("own")
    (tmp_path / "own").mkdir(0o700)
    server = start(data=link, backup_dir=folder)
    eventually((link / "node.id").exists, "the schedule has started")
    (tmp_path / "next").symlink_to("other")
    (tmp_path / "next").replace(link)
    eventually(lambda: any(folder.iterdir()) or server.count_log("holds another database"), "the server looks at the database")
    assert names(folder) == []


def test_an_empty_mount_point_gets_no_backup(start, folder, tmp_path):
    def restart(server, directory):
        return start.restart(server, backup_dir=directory, under=namespace.under)
    with contextlib.closing(Volume(tmp_path / "volume", "1m")) as namespace:
        namespace.cover(folder)
        server = inhabited(start(backup_dir=folder, under=namespace.under))
        settled(server)
        namespace.run("umount", "--lazy", folder)
        assert f"not mounted at {folder}" in await_problem(server)["cause"]
        other_disk = namespace.cover(folder)
        eventually(lambda: numbers(other_disk) and not problem(server), "another disk gets a backup")
        namespace.run("umount", "--lazy", folder)
        server.stop()
        (folder / "below").mkdir()
        server = restart(server, folder / "below")
        assert "delete backup_volume" in await_problem(server)["remedy"]
        assert list(folder.rglob("*")) == [folder / "below"]
        record = server.directory / "backup_volume"
        record.unlink()
        settled(server)
        record.mkdir()
        assert "check the file backup_volume" in await_problem(server)["remedy"]
        server.stop()
        record.rmdir()
        record.write_text(str(folder))
        (tmp_path / "backups2").mkdir()
        settled(restart(server, tmp_path / "backups2"))
        assert not record.exists()


def test_check_names_a_sandbox_and_a_wrong_owner(folder, tmp_path):
    needs.root()
    disk = Tmpfs(tmp_path / "sandbox", options="ro")
    assert "mount the disk for writing" in run("--check", backup_dir=disk.directory, under=disk.under).stderr
    (tmp_path / "data").mkdir()
    os.chown(tmp_path / "data", 4711, 4711)
    folder.chmod(0o755)
    assert f"chown 4711 '{folder}'" in run("--check", backup_dir=folder, data=tmp_path / "data").stderr


def damage(directory, kind):
    """Destroys a page of the accounts, or changes a login in its row but not in its index."""
    path = directory / "state.db"
    with contextlib.closing(sqlite3.connect(path)) as database:
        (page,) = database.execute("SELECT pageno FROM dbstat WHERE name = 'accounts' AND pagetype = 'leaf'").fetchone()
    with path.open("r+b") as file:
        file.seek((page - 1) * 4096)
        content = file.read(4096)
        file.seek((page - 1) * 4096)
        file.write(b"\xff" * 64 if kind == "page" else content.replace(b"rosalind", b"rosamund"))


@pytest.mark.parametrize("kind", ["index", pytest.param("page", marks=pytest.mark.long)])
def test_a_damaged_database_replaces_no_backup(start, folder, kind):
    server = inhabited(start(backup_dir=folder))
    settled(server)
    with Http(server) as http:
        assert http.post("/v1/identities", {"login": "rosalind"}).status == 201
    server.stop()
    age(folder)
    good = names(folder)
    damage(server.directory, kind)
    server = start.restart(server, backup_dir=folder, backup_keep=1)
    found = await_problem(server)
    assert "damaged" in found["cause"] and "herald status gives the remedy" in found["remedy"]
    server.stop()
    assert names(folder) == good


@pytest.mark.long
def test_a_disk_that_corrupts_the_new_backup_costs_no_old_backup(start, folder, fault):
    file, env = fault
    server = inhabited(start(backup_dir=folder, backup_keep=1, backup_every="1s", env=env))
    settled(server)
    file.write_text("corrupt")
    assert "wrong checksum" in await_problem(server)["cause"]
    good, failures = numbers(folder), int(metrics(server)["herald_backup_failures_total"])
    eventually(lambda: int(metrics(server)["herald_backup_failures_total"]) > failures, "the server retries")
    assert len(good) == 1 and numbers(folder) == good
    file.unlink()
    eventually(lambda: not problem(server), "the problem clears")
    assert numbers(folder) > good


@pytest.mark.long
def test_a_disk_that_hangs_is_reported_and_leaves_no_partial_backup(start, folder, fault):
    file, env = fault
    file.write_text("hang")
    options = {"backup_dir": folder, "backup_every": "10s", "env": env}
    server = inhabited(start(**options))
    eventually(lambda: names(folder), "the backup begins")
    server.kill()
    leftovers = names(folder)
    assert all(name.startswith(".") for name in leftovers)
    server = start.restart(server, **options)
    eventually(lambda: names(folder) and not set(leftovers) & set(names(folder)), "another backup begins")
    server.stop()
    server = start.restart(server, **options)
    await_unfinished(server)
    file.unlink()
    eventually(lambda: not problem(server), "the problem clears")
    server.stop()
    assert names(folder) and all(NAME.fullmatch(name) for name in names(folder))


@pytest.mark.long
def test_a_backup_that_stalls_for_ten_minutes_is_aborted_and_no_longer_keeps_deleted_files(start, folder, fault):
    file, env = fault
    file.write_text("s")
    server = start(backup_dir=folder, backup_every="1s", env=env)
    ann = Files(server, School(server, {"team": ["ann"]})["ann"])
    eventually(lambda: names(folder), "the backup begins")
    upload = ann.upload(b"contents")
    assert ann.delete(upload).status == 204
    await_unfinished(server)
    assert bytes_on_disk(server, upload) == b"contents"
    with file.open("r+") as letter:  # Truncating the file would end the stall.
        letter.write("l")
    # The clock's jump also delays the storage thread's timer, so each write wakes that thread.
    eventually(lambda: ann.delete(ann.begin(0)) and bytes_on_disk(server, upload) is None, server.log_text)
    file.write_text("")
    eventually(lambda: "stalled for ten minutes" in str(problem(server)), "the backup is aborted")
    assert not names(folder)


@pytest.mark.long
def test_a_first_backup_that_begins_slowly_is_not_aborted(start, folder, fault):
    (file, env), server = fault, start()
    School(server, {"team": ["ann"]})
    server.stop()
    file.write_text("o")
    server = start(data=server.directory, backup_dir=folder, backup_every="1s", env=env)
    await_unfinished(server)
    file.write_text("")
    server.wait_log(msg="backup created")
    assert "stalled for ten minutes" not in server.log_text()


@pytest.mark.long
def test_a_dead_mount_blocks_neither_the_start_nor_a_reload(start, folder, fault, tmp_path):
    (file, env), configuration = fault, tmp_path / "herald.conf"
    file.write_text("mount")
    configuration.write_text(f"backup_dir = {folder}\n")
    server = inhabited(start("-c", configuration, env=env, backup_dir=None))
    server.reconfigure(configuration, f"backup_dir = {folder}\nbackup_keep = 3\n")
    assert status(server)["backup"]["last"] is None
    file.unlink()
    settled(server)


def copy_to(disk, directory):
    """A command prefix that mounts the disk and copies a data directory onto it."""
    return [*disk.under, "sh", "-ec", f'mkdir "$0/backups"; cp -a {directory} "$0/data"; exec "$@"', disk.directory]


@pytest.fixture
def filled(start):
    """The data directory of a database of 4 MiB, and a user."""
    server = start(reel_segments=4)
    ann, token = School(server, {"team": ["ann"]})["ann"], admin(server)
    with Http(server) as http:
        for number in range(64):
            assert http.request("PUT", f"/v1/settings/big/{number}", b"v" * 65536, token=token).status == 201
    server.stop()
    return server.directory, ann


@pytest.mark.long
def test_backups_on_the_data_disk_leave_space_for_messages(start, filled, tmp_path):
    disk, (directory, ann) = Tmpfs(tmp_path / "disk", size="1049m"), filled  # The uploads' reserve is 1 GiB and more.
    server = start(data=disk.directory / "data", under=copy_to(disk, directory), reel_segments=4,
                   backup_dir=disk.directory / "backups", backup_every="1s")
    line = server.wait_log("problem=backup").fields
    assert "for messages and uploads on the same disk" in line["why"] and "backup_keep" in line["cure"]
    (backup,) = (disk.inside(server) / "backups").iterdir()
    backup.unlink()
    server.wait_log("problem resolved.*problem=backup")
    for number in range(20):
        publish(server, ann, f"note-{number}", content="x" * 10000)


@pytest.mark.long
def test_a_backup_to_another_disk_needs_no_space_on_the_data_disk(start, filled, folder, tmp_path):
    disk = Tmpfs(tmp_path / "disk", size="12m")
    server = start(data=disk.directory / "data", under=copy_to(disk, filled[0]), reel_segments=4, backup_dir=folder,
                   backup_every="1s")
    server.wait_log(msg=MADE)
    disk.fill(server)
    server.wait_log(msg=MADE, count=2, after=server.log_length())
    disk.empty(server)


@pytest.mark.long
def test_a_backup_gives_way_when_the_data_disk_fills_up(start, filled, fault, tmp_path):
    disk, (file, env) = Tmpfs(tmp_path / "disk", size="1060m"), fault
    file.write_text("stall")
    server = start(data=disk.directory / "data", under=copy_to(disk, filled[0]), reel_segments=4,
                   backup_dir=disk.directory / "backups", env=env)
    backups = disk.inside(server) / "backups"
    eventually(lambda: names(backups), "the backup begins")
    (disk.inside(server) / "filler").write_bytes(bytes(shutil.disk_usage(backups).free - (1034 << 20)))
    file.unlink()
    assert "ran short" in server.wait_log("problem=backup").fields["why"]
    assert not names(backups)
    disk.empty(server)
    server.wait_log(msg=MADE)


@pytest.mark.long
def test_a_full_backup_disk_keeps_its_backups(start, tmp_path):
    disk = Tmpfs(tmp_path / "disk", size="4m")
    server = inhabited(start(under=disk.under, backup_dir=disk.directory, backup_keep=1, backup_every="1s"))
    settled(server)
    disk.fill(server)
    await_problem(server)
    assert len(numbers(disk.inside(server))) == 1
    disk.empty(server)
    eventually(lambda: not problem(server), "the problem clears")


# --- dating a file that does not have its time ------------------------------------------------------------------
@pytest.mark.long
def test_a_copy_of_the_database_is_dated_by_its_last_message(start, home, tmp_path):
    server = start()
    ann = School(server, {"team": ["ann"]})["ann"]
    before = datetime.now().timestamp()
    publish(server, ann, "last")
    server.stop()
    done = herald_run(home, "restore", server.directory / "state.db", "--data", tmp_path / "restored")
    printed = re.search(r"restored 1 message and 1 account as of (\S+)", done.stderr)
    assert printed and seconds_of(printed[1]) >= before - 0.001, done

"""Scheduled backups with `backup_files = shared`, and what any scheduled backup does when its disk is short of space."""

import os
import re
import shutil
import signal
import subprocess
import tempfile
import zlib
from pathlib import Path

import pytest
from herald_harness import eventually, needs
from herald_harness.backups import age, backup_problem, restore, uploader
from herald_harness.clock import Deadline
from herald_harness.cluster import Cluster, needs_etcd
from herald_harness.command import REFUSED, herald_run
from herald_harness.files import bytes_on_disk, contents, path_on_disk
from herald_harness.places import Volume

MADE = "backup created"
DISCARDED = "discarded the new backup"
MIB = 1 << 20

# Describes each of four system calls as "NAME PATH". The $PAUSE_AT-th call that matches the pattern $PAUSE creates the
# file $PAUSED, and waits until that file is gone.
PAUSING_DISK = r"""
#define _GNU_SOURCE
#include <fcntl.h>
#include <fnmatch.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/syscall.h>
#include <unistd.h>

static void pause_before(const char *name, int fd, const char *path) {
    static _Atomic int count;
    char link[64], target[4096] = "", call[9000];
    snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
    if (fd >= 0 && readlink(link, target, sizeof target - 1) < 0) return;
    snprintf(call, sizeof call, "%s %s%s", name, target, path);
    if (fnmatch(getenv("PAUSE"), call, 0) != 0 || ++count != atoi(getenv("PAUSE_AT"))) return;
    close(creat(getenv("PAUSED"), 0600));
    while (access(getenv("PAUSED"), F_OK) == 0) poll(NULL, 0, 10);
}

ssize_t write(int fd, const void *bytes, size_t len) {
    pause_before("write", fd, "");
    return syscall(SYS_write, fd, bytes, len);
}

int rename(const char *from, const char *to) {
    pause_before("rename", -1, to);
    return renameat(AT_FDCWD, from, AT_FDCWD, to);
}

int unlinkat(int fd, const char *path, int flags) {
    pause_before("unlink", fd, path);
    return (int)syscall(SYS_unlinkat, fd, path, flags);
}

int unlink(const char *path) {
    return unlinkat(AT_FDCWD, path, 0);
}
"""
COPYING = "write */files-*/.unfinished"


def number_of(backup):
    return int(re.search(r"-(\d+)[.a-z]+$", backup.name)[1])


def checksums(directory):
    return {path.name: zlib.crc32(path.read_bytes()) for path in (directory / "files").iterdir()}


class Site:
    """A server that takes a backup only when the test asks for it."""

    def __init__(self, start, tmp_path):
        self.start, self.tmp_path, self.folder = start, tmp_path, tmp_path / "backups"
        self.folder.mkdir()
        self.options = {"backup_dir": self.folder, "backup_files": "shared"}
        self.server = start()
        self.ann = uploader(self.server)
        self.files = {}  # the checksum of each file that the server has

    def upload(self, size):
        data = os.urandom(size)
        file = self.ann.upload(data)
        self.ann.attach("to=team", file)
        self.files[file] = zlib.crc32(data)
        return file

    def delete(self, file):
        assert self.ann.delete(file).status == 204
        eventually(lambda: bytes_on_disk(self.server, file) is None, "the file is unlinked")
        del self.files[file]

    def restart(self, due=False, **options):
        if self.server.running():
            self.server.stop()
        if due:
            age(self.folder)
        self.server = self.start(data=self.server.directory, **self.options | options)
        self.ann = self.ann.at(self.server)

    def back_up(self, **options):
        self.restart(due=True, **options)
        return self.folder / os.path.basename(self.server.wait_log(msg=MADE, seconds=120).fields["file"])

    def pause(self, pattern, at=1):
        """Starts a backup, and pauses it before a system call. Deleting the returned file resumes it."""
        library, paused = self.tmp_path / "pausing_disk.so", self.tmp_path / "paused"
        compiler = needs.program("cc")
        if not library.exists():
            subprocess.run([compiler, "-shared", "-fPIC", "-xc", "-o", library, "-"], input=PAUSING_DISK, text=True, check=True)
        paused.unlink(missing_ok=True)
        self.restart(due=True, env={"LD_PRELOAD": str(library), "PAUSE": pattern, "PAUSE_AT": str(at), "PAUSED": str(paused),
                                    "ASAN_OPTIONS": os.environ.get("ASAN_OPTIONS", "") + ":verify_asan_link_order=0"})
        eventually(paused.exists, f"the backup reaches {pattern}", 120)
        return paused

    def kill_before(self, pattern, at=1):
        self.pause(pattern, at)
        self.server.kill()
        assert self.server.process.returncode == -signal.SIGKILL and self.server.count_log(msg=MADE) == 0

    def numbers(self):
        return sorted(map(number_of, self.folder.glob("herald-*")))

    def copies(self):
        return {path.name[:36]: path for path in self.folder.glob("files-*/*-*")}

    def await_problem(self, words):
        eventually(lambda: words in str(backup_problem(self.server)), lambda: backup_problem(self.server))


@pytest.fixture
def site(start, tmp_path):
    return Site(start, tmp_path)


@pytest.fixture
def small_site(site, tmp_path):
    """A site whose backups may use 21 MiB of their disk."""
    volume = Volume(tmp_path / "disk", "24m")
    site.folder = volume.inside()
    site.options |= {"backup_dir": volume.directory, "under": volume.under}
    yield site
    site.server.stop()
    volume.close()


def test_a_shared_backup_restores_only_beside_its_folder_or_without_files(site, home, tmp_path):
    file, other = site.upload(100_000), site.upload(100)
    backup = site.back_up()
    assert bytes_on_disk(site.server, file)[:100] not in backup.read_bytes()
    copy = site.copies()[file]
    assert copy.name == f"{file}-100000-{site.files[file]:08x}"
    assert (copy.stat().st_mode & 0o777, copy.stat().st_nlink, copy.parent.stat().st_mode & 0o777) == (0o600, 1, 0o700)

    alone = shutil.copy(backup, tmp_path / "alone.backup")
    for source, cause in ((alone, "is not beside the backup"), ("-", "standard input")):
        done = herald_run(home, "restore", source, "--data", tmp_path / "bare", input=backup.read_bytes())
        assert done.returncode == REFUSED and os.listdir(tmp_path / "bare") == ["lock"]
        assert cause in done.stderr and copy.parent.name in done.stderr and "--without-files" in done.stderr
    printed = restore(home, alone, tmp_path / "bare", "--without-files")
    assert "2 uploaded files are missing" in printed and "restore it into a scratch directory" in printed
    assert "event=account_erased" in printed and ("chown -R USER:" in printed) == (os.geteuid() == 0)

    (tmp_path / "latest").symlink_to(backup)
    printed = restore(home, tmp_path / "latest", tmp_path / "restored")
    assert "warning" not in printed and "all sessions have ended" in printed
    assert checksums(tmp_path / "restored") == site.files
    copy.write_bytes(contents(100_000))
    assert "1 file is missing or damaged in the folder" in restore(home, backup, tmp_path / "damaged")
    site.copies()[other].unlink()
    done = herald_run(home, "restore", backup, "--data", tmp_path / "empty")
    assert done.returncode == REFUSED and "has no intact file" in done.stderr and os.listdir(tmp_path / "empty") == ["lock"]


def test_a_reload_after_an_incomplete_backup_adds_only_a_complete_backup(site):
    site.upload(100)
    site.back_up()
    site.back_up()
    path = path_on_disk(site.server, site.upload(100))
    hidden = path.rename(site.tmp_path / "hidden")
    assert site.back_up(backup_keep=3).name.endswith("-3.incomplete.backup")
    site.await_problem("then reload the server")
    assert "backup_files = shared" not in str(backup_problem(site.server))
    for count in (1, 2, 3):
        site.server.process.send_signal(signal.SIGHUP)
        site.server.wait_log(DISCARDED, count=count)
    assert site.numbers() == [1, 2, 3] and not list(site.folder.glob(".*")) and backup_problem(site.server)
    hidden.rename(path)
    site.server.process.send_signal(signal.SIGHUP)
    eventually(lambda: not backup_problem(site.server), "the problem ends")
    assert site.numbers() == [2, 3, 4] and site.server.count_log(DISCARDED) == 3


def test_restore_refuses_a_directory_and_creates_nothing(home, tmp_path):
    done = herald_run(home, "restore", tmp_path, "--data", tmp_path / "restored")
    assert done.returncode == REFUSED and "name the .backup file" in done.stderr and not (tmp_path / "restored").exists()


def test_the_problems_of_backups_survive_a_restart(site):
    file = site.upload(100)
    site.back_up(backup_files="no")
    hidden = path_on_disk(site.server, file).rename(site.tmp_path / "hidden")
    site.restart()
    site.server.wait_log(DISCARDED)
    site.await_problem("the last backup omits the uploaded files")
    hidden.rename(path_on_disk(site.server, file))
    backup = site.back_up()
    site.copies()[file].unlink()
    site.restart()
    site.await_problem("1 file is missing or damaged in the folder files-")
    os.truncate(backup, 5000)
    site.restart()
    site.await_problem(f"the backup {backup.name} is unreadable")


@pytest.mark.long
def test_a_failed_deletion_is_a_problem_and_does_not_stop_the_verification(site):
    file = site.upload(100)
    site.back_up()
    copy = site.copies()[file]
    undeletable = copy.with_name(f"{file}-1-00000000")
    undeletable.mkdir()
    copy.write_bytes(b"truncated")
    site.back_up(backup_files="yes")
    assert copy.read_bytes() == bytes_on_disk(site.server, file)
    site.await_problem("cannot delete a file in")
    undeletable.rmdir()
    site.back_up()
    assert not backup_problem(site.server)


@pytest.fixture
def scratch(tmp_path):
    """A folder in memory, if there is space. Syncing 36 restored copies to the disk would stall the clusters of other tests."""
    fits = os.access("/dev/shm", os.W_OK) and shutil.disk_usage("/dev/shm").free > 4096 * MIB
    with tempfile.TemporaryDirectory(dir="/dev/shm" if fits else tmp_path) as folder:
        yield Path(folder)


@pytest.mark.long
def test_seven_backups_of_500_mb_share_their_files_and_restore_after_kills(site, home, tmp_path, scratch):
    def restore_all(numbers):
        assert site.numbers() == list(numbers)
        elsewhere, hidden = shutil.copytree(site.folder, scratch / "elsewhere"), site.folder.rename(tmp_path / "hidden")
        for backup in elsewhere.glob("*.backup"):
            assert "warning" not in restore(home, backup, scratch / "restored")
            assert checksums(scratch / "restored") == expected[number_of(backup)]
            shutil.rmtree(scratch / "restored")
        shutil.rmtree(elsewhere)
        hidden.rename(site.folder)

    for size in [10_000_000] * 45 + [250_000] * 200:
        site.upload(size)
    early = {site.upload(1000) for _ in range(4)}  # Only the first backup has these files.
    expected = {number_of(site.back_up()): dict(site.files)}
    for file in early:
        site.delete(file)
    expected |= {number_of(site.back_up()): dict(site.files) for _ in range(6)}
    used = sum(path.stat().st_blocks * 512 for path in site.folder.rglob("*"))
    print(f"seven backups of 500,000,000 bytes of files take {used:,} bytes")
    assert used <= 1.1 * 500_000_000
    restore_all(range(1, 8))

    late = site.upload(10_000_000)
    expected[8] = expected[9] = expected[10] = site.files
    site.kill_before(COPYING, at=50)
    (partial,) = site.folder.glob("files-*/.unfinished")
    assert 0 < partial.stat().st_size < 10_000_000 and late not in site.copies()
    restore_all(range(1, 8))

    site.kill_before("rename *.backup")
    assert late in site.copies() and list(site.folder.glob(".herald-*-unfinished-*"))
    restore_all(range(1, 8))

    site.kill_before("unlink *.backup")
    restore_all(range(1, 9))

    site.kill_before("unlink */files-*-1000-*", at=3)
    assert len(early & set(site.copies())) == 2
    restore_all(range(3, 10))

    site.back_up()
    assert site.numbers() == list(range(4, 11)) and set(site.copies()) == set(site.files)
    assert not list(site.folder.rglob(".*")) and not backup_problem(site.server)


@pytest.mark.long
def test_a_file_that_is_deleted_during_a_backup_is_in_that_backup(site, home, tmp_path):
    last = max(site.upload(1000) for _ in range(2))  # Files are copied in the order of their IDs.
    paused = site.pause(COPYING)
    assert site.ann.delete(last).status == 204
    deadline = Deadline(2.5)  # The server unlinks deleted files once a second, and logs nothing when it waits.
    eventually(lambda: bytes_on_disk(site.server, last) is None or deadline.left() <= 0, "two passes are over")
    paused.unlink()
    restore(home, site.server.wait_log(msg=MADE).fields["file"], tmp_path / "restored")
    assert checksums(tmp_path / "restored") == site.files
    eventually(lambda: bytes_on_disk(site.server, last) is None, "the file is unlinked after the backup")


@pytest.mark.long
def test_a_copy_that_the_disk_corrupts_fails_the_backup_until_a_retry_succeeds(site, home, tmp_path):
    site.upload(100_000)
    paused = site.pause(COPYING, at=2)
    with next(site.folder.glob("files-*/.unfinished")).open("r+b") as copy:
        copy.write(b"a bad sector")
    paused.unlink()
    assert "wrong checksum" in site.server.wait_log("problem=backup").fields["why"]
    restore(home, site.server.wait_log(msg=MADE).fields["file"], tmp_path / "restored")
    assert checksums(tmp_path / "restored") == site.files


@pytest.mark.long
def test_a_restore_in_place_leaves_the_folder_of_the_earlier_epoch_alone(site, home, tmp_path):
    file, _ = site.upload(1000), site.upload(1000)
    backup, before = site.back_up(), dict(site.files)
    site.server.stop()
    for path in site.server.directory.glob("state.db*"):
        path.unlink()
    restore(home, backup, site.server.directory)
    site.back_up()
    site.delete(file)
    site.back_up(backup_keep=1)
    assert [len(os.listdir(folder)) for folder in sorted(site.folder.glob("files-*"), key=os.path.getmtime)] == [2, 1]
    (earlier,) = site.folder.glob("*-1.backup")
    restore(home, earlier, tmp_path / "restored")
    assert checksums(tmp_path / "restored") == before


@needs_etcd
@pytest.mark.long
def test_each_node_has_its_own_folder_in_a_common_directory(start, home, tmp_path):
    cluster, folder = Cluster(start, tmp_path), tmp_path / "backups"
    folder.mkdir()
    options = {"backup_dir": folder, "backup_files": "shared", "backup_every": "1s"}
    cluster.found(backup_keep=1, **options)
    cluster.join(backup_keep=1000, **options)
    cluster.await_ready()
    ann = uploader(cluster.members[0])
    kept, deleted = ann.upload(b"kept"), ann.upload(b"deleted")
    eventually(lambda: len(list(folder.glob(f"files-*/{deleted}-*"))) == 2, "both nodes copy the file")
    assert ann.delete(deleted).status == 204
    eventually(lambda: len(list(folder.glob(f"files-*/{deleted}-*"))) == 1, "the first node deletes its copy")
    cluster.stop()
    for backup in folder.glob("*.backup"):
        assert "warning" not in restore(home, backup, tmp_path / "-".join(("restored", backup.name)))
    assert {path.name for path in tmp_path.glob("restored-*/files/*")} == {kept, deleted}


# --- a disk that is short of space ------------------------------------------------------------------------------
@pytest.mark.long
def test_older_complete_backups_give_way_only_if_the_files_then_fit(small_site):
    site = small_site
    site.upload(6 * MIB)
    for number in range(1, 6):
        assert site.back_up(backup_files="yes").name.endswith(f"-{number}.backup")
    assert site.numbers()[-2:] == [4, 5] and site.server.count_log("deleted an old backup early") == 1
    before, large = site.numbers(), site.upload(10 * MIB)  # The files would fit only without the newest backup.
    assert site.back_up(backup_files="yes").name.endswith("-6.nofiles.backup") and site.numbers() == [*before, 6]
    site.delete(large)
    site.upload(4 * MIB)
    assert site.back_up(backup_files="shared").name.endswith("-7.backup") and site.numbers() == [5, 6, 7]


@pytest.mark.long
@pytest.mark.parametrize("fault", ["damaged", "lost copy", "incomplete"])
def test_short_space_does_not_cost_the_last_copy_of_a_file(small_site, home, tmp_path, fault):
    site = small_site
    file, other, _ = site.upload(1000), site.upload(1000), site.upload(7 * MIB)
    if fault == "incomplete":
        path_on_disk(site.server, other).unlink()
    site.back_up(backup_files="yes")
    if fault == "damaged":
        with site.back_up(backup_files="yes").open("r+b") as newest:
            newest.seek(3 * MIB)
            newest.write(b"a bad sector")
    elif fault == "lost copy":
        site.back_up()
        site.copies()[file].unlink()
    path_on_disk(site.server, file).unlink()
    if fault == "incomplete":
        site.back_up(backup_files="yes")
    assert site.back_up(backup_files="yes").name.endswith("-3.nofiles.backup") and site.numbers() == [1, 2, 3]
    assert bool(site.server.count_log("keeping older backups")) == (fault != "incomplete")
    restore(home, min(site.folder.glob("*.backup"), key=number_of), tmp_path / "restored")
    assert checksums(tmp_path / "restored")[file] == site.files[file]


@pytest.mark.long
def test_a_shared_backup_keeps_the_existing_copies_if_new_files_do_not_fit(small_site, home, tmp_path):
    site = small_site
    site.upload(12 * MIB)
    for _ in range(3):
        site.back_up()
    before, large = dict(site.files), site.upload(12 * MIB)
    backup = site.back_up()
    assert backup.name.endswith(".incomplete.backup") and site.numbers() == [1, 2, 3, 4]
    site.await_problem("omits some uploaded files, because disk space is short")
    assert "1 uploaded file is missing" in restore(home, backup, tmp_path / "restored")
    assert checksums(tmp_path / "restored") == before
    site.restart()
    site.server.wait_log(DISCARDED)
    site.await_problem("omits some uploaded files")
    site.delete(large)
    assert site.back_up().name.endswith("-5.backup") and not backup_problem(site.server)

"""Every way in which a cluster node comes to lack files, and how it gets them from the other nodes."""

import contextlib
import os
import shutil
import signal
import sqlite3
import threading
import time
import uuid
from concurrent.futures import ThreadPoolExecutor

import pytest
from herald_harness import control, eventually
from herald_harness.cluster import Cluster, needs_etcd
from herald_harness.cluster_admin import goes_on, recover, remove
from herald_harness.file_folder import await_files, await_missing, count_missing, files_of, flip_bit, read_folder
from herald_harness.files import CHUNK, PUT_MAX, Files, contents, path_on_disk
from herald_harness.places import Volume
from herald_harness.replicas import compact_log, stall_download
from herald_harness.room_requests import path_of
from herald_harness.rooms import School

pytestmark = [needs_etcd, pytest.mark.long]

INSTALLED = "installed a database snapshot from another node"
MIB = 1 << 20


class Site(Cluster):
    """Has `count` nodes. A second node is a standby, and three nodes all vote. `files` has what every node should hold."""

    def __init__(self, start, tmp_path, count):
        super().__init__(start, tmp_path)
        self.found()
        self.grow(count)
        self.await_voters(3 if count == 3 else 1)
        self.school = School(self.members[0], {"team": ["ann", "bob"]})
        self.files = {}

    def ann(self, number=0):
        return Files(self.members[number], self.school["ann"])

    def upload(self, size, number=0):
        data = os.urandom(size)
        file = self.ann(number).upload(data)
        self.files[file] = data
        return file

    def delete(self, file):
        assert self.ann().delete(file).status == 204
        del self.files[file]

    def discard_snapshot(self):
        """Otherwise the first node sends the snapshot of the previous join again, and the newer files come through the log."""
        self.members[0].stop()
        self.back(0)
        self.await_ready()

    def await_files(self):
        for node in self.living():
            await_files(node, self.files)
            await_missing(node, 0)


def fetched_files(node):
    """Returns how many files the node has fetched for each snapshot."""
    lines = [line.fields for line in node.log if line.msg == "file download progress"]
    return [int(line["fetched_files"]) for line in lines if line["checked_bytes"] == line["total_bytes"]]


def test_a_joining_node_has_every_file_before_it_starts(start, tmp_path):
    """The first files come from a single server that founds the cluster."""
    single = start(data=tmp_path / "first")
    ann = Files(single, School(single, {"team": ["ann"]})["ann"])
    large, partial = contents(2 * PUT_MAX + 5), contents(3 * CHUNK, 1)
    files = {ann.upload(large): large}
    ann.upload(b"")
    single.stop()
    cluster = Cluster(start, tmp_path)
    ann = ann.at(cluster.found(tmp_path / "first"))
    unfinished = ann.begin(len(partial))
    ann.write(unfinished, 0, partial[:CHUNK + 1])

    node = cluster.join()
    assert files_of(node) == files | {unfinished: partial[:CHUNK + 1]}
    assert fetched_files(node) == [2]
    ann.at(node).write(unfinished, CHUNK + 1, partial[CHUNK + 1:])
    for each in cluster.members:
        await_files(each, files | {unfinished: partial})
    assert sorted(os.listdir(node.directory / "files")) == sorted([*files, unfinished])
    assert not node.count_log("missing")


def test_a_node_joins_while_files_are_uploaded_and_deleted(start, tmp_path):
    site, joined = Site(start, tmp_path, 1), threading.Event()

    def churn():
        while not joined.is_set():
            site.upload(3 * CHUNK)
            site.delete(site.upload(CHUNK))
    for _ in range(5):
        site.upload(CHUNK)
    with ThreadPoolExecutor() as pool:
        uploads = pool.submit(churn)
        try:
            site.grow(3)
        finally:
            joined.set()
        uploads.result()
    site.await_files()


def test_a_node_that_fell_behind_fetches_new_files_and_unlinks_deleted_ones(start, tmp_path):
    site = Site(start, tmp_path, 2)
    kept, deleted, data = site.upload(CHUNK), site.upload(CHUNK), contents(2 * CHUNK)
    resumed = site.ann().begin(len(data))
    site.ann().write(resumed, 0, data[:CHUNK])
    await_files(site.members[1], site.files | {resumed: data[:CHUNK]})
    inode = path_on_disk(site.members[1], kept).stat().st_ino
    site.members[1].stop()
    site.ann().write(resumed, CHUNK, data[CHUNK:])
    site.files[resumed] = data
    site.delete(deleted)
    site.upload(CHUNK)
    await_files(site.members[0], site.files)  # The snapshot no longer mentions the deleted file.
    compact_log(site.members[0])

    node = site.back(1)
    node.wait_log(msg=INSTALLED)
    assert site.files.items() <= files_of(node).items()
    site.await_files()
    assert path_on_disk(node, kept).stat().st_ino == inode and not node.count_log("does not name")


def test_a_node_does_not_warn_about_files_that_the_log_has_yet_to_name(start, tmp_path):
    """A crash or a power failure can leave the folder ahead of the database."""
    site = Site(start, tmp_path, 2)
    site.members[1].stop()
    site.upload(CHUNK)
    folder = site.options[1]["data"] / "files"
    shutil.copytree(site.options[0]["data"] / "files", folder)
    (folder / str(uuid.uuid4())).write_bytes(b"unnamed")
    assert site.back(1).wait_log("does not name").fields["files"] == "1"


def test_a_second_snapshot_needs_only_the_newer_files(start, tmp_path):
    """The log goes on without the joining node, as it does during a long download."""
    site = Site(start, tmp_path, 1)
    deleted = [site.upload(CHUNK) for _ in range(3)][0]
    site.join()  # The next node gets the same snapshot.
    site.delete(deleted)
    site.upload(CHUNK)
    site.await_files()
    compact_log(site.members[0])
    node = site.join()
    node.wait_log(msg=INSTALLED)
    site.await_files()
    assert fetched_files(node) == [2, 1]


def test_the_files_of_an_interrupted_download_are_verified_and_reused(start, tmp_path):
    site = Site(start, tmp_path, 2)
    site.members[1].stop()
    complete, damaged, deleted = site.upload(CHUNK), site.upload(CHUNK), site.upload(CHUNK)
    incoming = site.options[1]["data"] / "files" / ".snapshot"
    shutil.copytree(site.options[0]["data"] / "files", incoming)
    flip_bit(incoming / damaged)
    inode = (incoming / complete).stat().st_ino
    site.delete(deleted)
    await_files(site.members[0], site.files)
    compact_log(site.members[0])
    node = site.back(1)
    node.wait_log(msg=INSTALLED)
    assert files_of(node) == site.files and path_on_disk(node, complete).stat().st_ino == inode and not incoming.exists()


def test_a_joining_node_skips_only_a_file_of_which_no_node_has_a_good_copy(start, tmp_path):
    site = Site(start, tmp_path, 2)
    first, second, lost = site.upload(CHUNK), site.upload(CHUNK), site.upload(CHUNK)
    site.discard_snapshot()
    site.await_files()
    flip_bit(path_on_disk(site.members[0], first))
    path_on_disk(site.members[1], second).unlink()
    path_on_disk(site.members[0], lost).unlink()
    flip_bit(path_on_disk(site.members[1], lost))
    node = site.join()
    assert files_of(node) == {file: site.files[file] for file in (first, second)}
    await_missing(node, 1)
    path_on_disk(site.members[0], lost).write_bytes(site.files[lost])
    await_missing(node, 0)
    assert files_of(node) == site.files


def test_a_node_with_a_new_database_verifies_the_files_that_it_still_has(start, tmp_path):
    site = Site(start, tmp_path, 2)
    intact, damaged = site.upload(CHUNK), site.upload(CHUNK)
    site.discard_snapshot()
    site.await_files()
    node = site.members[1]
    node.stop()
    for path in node.directory.glob("state.db*"):
        path.unlink()
    flip_bit(path_on_disk(node, damaged))
    inode = path_on_disk(node, intact).stat().st_ino
    node = site.back(1)
    assert site.files.items() <= files_of(node).items() and path_on_disk(node, intact).stat().st_ino == inode
    assert fetched_files(node) == [1]


def test_absent_short_and_damaged_files_are_repaired_from_the_node_that_has_them(start, tmp_path):
    site = Site(start, tmp_path, 3)
    absent, short, damaged = site.upload(CHUNK), site.upload(2 * CHUNK), site.upload(CHUNK)
    site.await_files()
    site.kill(2)
    path_on_disk(site.members[1], absent).unlink()
    flip_bit(path_on_disk(site.members[1], short))
    folder = site.options[2]["data"] / "files"
    (folder / absent).unlink()
    os.truncate(folder / short, CHUNK)
    flip_bit(folder / damaged)
    node = goes_on(site, 2)
    with contextlib.suppress(AssertionError, OSError):  # The download fails, but perhaps only after its headers.
        site.ann(2).download(damaged)
    await_files(node, site.files)
    await_missing(node, 0)
    assert site.ann(2).download(damaged).body == site.files[damaged]


def test_a_node_that_loses_the_start_of_an_upload_repairs_it_before_it_acknowledges_more(start, tmp_path):
    site, data = Site(start, tmp_path, 2), contents(3 * CHUNK)
    file = site.ann().begin(len(data))
    site.ann(1).write(file, 0, data[:CHUNK])
    path_on_disk(site.members[1], file).unlink()
    site.ann(1).write(file, CHUNK, data[CHUNK:2 * CHUNK])
    assert files_of(site.members[1]) == {file: data[:2 * CHUNK]}
    site.ann().write(file, 2 * CHUNK, data[2 * CHUNK:])
    site.files[file] = data
    site.await_files()


def test_after_a_recovery_a_node_takes_the_new_files_and_keeps_its_own(start, tmp_path):
    """Each side finishes the same upload with other bytes."""
    site = Site(start, tmp_path, 3)
    site.upload(CHUNK)
    deleted = site.upload(CHUNK)
    message = site.ann().post("to=team", deleted).json["name"]
    prefix, ends = contents(CHUNK), [contents(CHUNK, 1), contents(CHUNK, 2)]
    contested, longer = site.ann().begin(2 * CHUNK), site.ann().begin(2 * CHUNK)
    for file in contested, longer:
        site.ann().write(file, 0, prefix)
    site.kill(0)
    for file in contested, longer:
        site.ann(1).write(file, CHUNK, ends[1])
    abandoned = site.ann(1).upload(b"only in the old cluster")
    site.ann(1).attach("to=team", abandoned)
    site.kill(1)
    site.kill(2)
    site.back(0)
    recover(site, 0)
    site.ann().write(contested, CHUNK, ends[0])
    assert site.ann().request("DELETE", path_of(message)).status == 204
    del site.files[deleted]
    site.upload(CHUNK)

    node = site.back(1)
    eventually(lambda: site.status(node)["id"] == site.status()["id"] and site.is_ready(node), node.log_text, 60)
    saved = node.wait_log(msg="kept the differing local copy of a file under a new ID").fields["new_id"]
    await_files(node, site.files | {contested: prefix + ends[0], saved: prefix + ends[1], longer: prefix + ends[1],
                                    abandoned: b"only in the old cluster"})
    assert node.wait_log("does not name").fields["files"] == "2" and count_missing(node) == 0


def diverge(site, file):
    """Gives the file another ID at the third node, which therefore downloads a snapshot. Returns that ID."""
    site.await_files()
    node, own = site.members[2], "0" * 7 + "1" + file[8:]
    with contextlib.closing(sqlite3.connect(node.directory / "state.db", timeout=20)) as database, database:
        database.execute("UPDATE files SET id = ?", [bytes.fromhex(own.replace("-", ""))])
    path_on_disk(node, file).rename(path_on_disk(node, own))
    site.kill(1)
    site.back(1)  # The nodes compare their databases after a node has started.
    return own


def test_a_diverged_node_keeps_the_files_that_only_its_database_named(start, tmp_path):
    site = Site(start, tmp_path, 3)
    node, file = site.members[2], site.upload(CHUNK)
    own = diverge(site, file)
    node.wait_log(msg=INSTALLED, seconds=60)
    node.wait_log("does not name")
    assert files_of(node) == site.files | {own: site.files[file]}


def test_a_node_restarts_its_etcd_and_notices_its_removal_during_a_long_download(start, tmp_path):
    site = Site(start, tmp_path, 3)
    node = site.members[2]
    with stall_download(node.directory) as pipe:
        diverge(site, site.upload(CHUNK))
        eventually(lambda: pipe.read(1), "the download has begun", 60)
        (etcd,) = node.children()
        os.kill(etcd, signal.SIGKILL)
        eventually(lambda: set(node.children()) - {etcd}, lambda: f"etcd is restarted\n{node.log_text()[-3000:]}")
        remove(site, site.told(2)["name"])
        node.wait_log("was removed from the cluster")
        (node.directory / "cluster" / "image.taken").unlink()
    assert node.wait_exit() == 0


def test_a_new_node_is_online_during_a_long_download(start, tmp_path):
    site = Site(start, tmp_path, 1)
    site.members[0].stop()
    data, first = site.folder / "member1", site.back(0, address="https://herald.example.org")
    site.await_ready()
    assert control(first, command="app_add", body={"name": "wiki", "everyone": True})["ok"]  # Nodes then compare `address`.
    with stall_download(data) as pipe:
        joining = site.join(address="https://herald.example.org", waits=False)
        eventually(lambda: pipe.read(1), "the download has begun", 60)
        end = time.monotonic() + 16  # A silent node is listed after 13 seconds.

        def stays_online():
            assert not [one for one in control(first, command="status")["status"]["problems"] if one["severity"] == "problem"]
            return time.monotonic() > end
        eventually(stays_online, "the time is over", 60)
        assert [node["state"] for node in site.status()["members"]] == ["coordinator", "joining"]
        site.ann().attach("to=team", site.upload(CHUNK))
        joining.stop()
    eventually(lambda: site.status()["members"][1]["state"] == "away", "a node that has stopped is offline")


def test_a_node_that_rejoins_after_a_recovery_is_online_during_a_long_download(start, tmp_path):
    site = Site(start, tmp_path, 3)
    site.upload(CHUNK)
    site.kill(1)
    site.kill(2)
    recover(site, 0)
    site.members[0].stop()
    node = site.back(1)
    with stall_download(node.directory) as pipe:
        first = site.back(0)
        eventually(lambda: pipe.read(1), "the download has begun", 60)
        end = time.monotonic() + 16  # A silent node is listed after 13 seconds.

        def stays_online():
            listed = {one["name"]: one["cause"] for one in control(first, command="status")["status"]["problems"]}
            assert not listed.keys() & {"offline", "cluster", "quorum"} and not site.is_ready(node), str(listed)
            return time.monotonic() > end
        eventually(stays_online, "the time is over", 60)
        assert [one["state"] for one in site.status()["members"]] == ["coordinator", "joining"]
        site.ann().attach("to=team", site.upload(CHUNK))
        (node.directory / "cluster" / "image.taken").unlink()
    site.await_ready()
    site.await_files()


# --- full disks ------------------------------------------------------------------------------------------------------

def make_small(start, site, number, folder, size):
    """Moves a folder of a stopped node to a new file system, and returns that. `folder` is relative to the data directory."""
    path, moved = site.options[number]["data"] / folder, site.folder / f"moved{number}"
    path.mkdir(exist_ok=True)
    path.rename(moved)
    volume = start.keep(Volume(path, size))
    shutil.copytree(moved, volume.inside(), dirs_exist_ok=True, ignore=shutil.ignore_patterns("*.sock", "reel"))
    site.options[number]["under"] = volume.under
    return volume


def leave_free(volume, free):
    space = os.statvfs(volume.inside())
    (volume.inside() / "filler").write_bytes(bytes(space.f_bavail * space.f_frsize - free))


@pytest.mark.parametrize("by_snapshot", [False, True])
def test_a_node_without_space_for_files_still_learns_of_a_revocation(start, tmp_path, by_snapshot):
    site = Site(start, tmp_path, 2)
    site.members[1].stop()
    volume = make_small(start, site, 1, ".", "64m")
    leave_free(volume, 3 * MIB)
    site.delete(site.upload(4 * MIB))
    site.upload(4 * MIB)
    site.upload(CHUNK)
    site.school.change("bob", disabled=True)
    if by_snapshot:
        compact_log(site.members[0])

    node = goes_on(site, 1)
    assert Files(node, site.school["bob"]).request("GET", "/v1/files").status in (401, 403)
    await_missing(node, 2)
    assert node.count_log(msg=INSTALLED) == by_snapshot
    volume.empty()
    await_missing(node, 0)
    assert read_folder(volume.inside() / "files") == site.files


def test_the_last_node_that_holds_a_file_never_skips_a_chunk(start, tmp_path):
    site = Site(start, tmp_path, 2)
    site.members[1].stop()
    volume = make_small(start, site, 1, "files", "2m")
    leave_free(volume, 2 * CHUNK)
    file = site.upload(8 * CHUNK)
    path_on_disk(site.members[0], file).unlink()

    node = site.back(1)
    node.wait_log("cannot store an uploaded file.*No space left")
    assert not site.is_ready(node)
    volume.empty()
    eventually(lambda: read_folder(volume.inside()) == site.files, node.log_text)

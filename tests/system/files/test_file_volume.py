"""A folder of files that is unwritable, full, unmounted or hung refuses uploads, names the cause, and stops nothing else."""

import contextlib
import json
import os
import resource
import signal
import subprocess
from concurrent.futures import ThreadPoolExecutor

import pytest
from herald_harness import control, eventually, needs
from herald_harness.backups import restore
from herald_harness.cluster import Cluster, ask, needs_etcd
from herald_harness.command import herald_run, url
from herald_harness.file_folder import await_missing, read_folder
from herald_harness.file_volume import FileVolume
from herald_harness.files import CHUNK, Files, available, contents, path_on_disk
from herald_harness.replicas import compact_log
from herald_harness.rooms import School

pytestmark = pytest.mark.open
DATA = contents(2 * CHUNK)
long = pytest.mark.long
CAUSES = {"read_only": "Read-only file system", "unmounted": "is not mounted", "hung": "does not respond",
          "full": "/files, and uploads are refused below 1.0 GiB", "without_inodes": "No space left on device"}


def problems(server):
    return {one["name"]: one for one in control(server, command="status")["status"]["problems"] if one["severity"] == "problem"}


def await_problem(server, name, cause):
    def find():
        problem = problems(server).get(name)
        return problem if problem and cause in problem["cause"] else None
    return eventually(find, lambda: f"{name} says {cause!r}: {problems(server)}", 60)


def await_no_problem(server):
    eventually(lambda: not problems(server), lambda: f"the problems end: {problems(server)}")


def post(user):
    return user.request("POST", "/v1/activities?to=team", {"text": "hello"})


@pytest.fixture
def volume(start, tmp_path):
    return start.keep(FileVolume(tmp_path / "data"))


@pytest.fixture
def school(start, volume):
    return School(start(data=volume.directory.parent, under=volume.under), {"team": ["ann"]})


@pytest.fixture
def ann(school):
    return Files(school.server, school["ann"])


@pytest.mark.parametrize("fault", [fault if fault == "unmounted" else pytest.param(fault, marks=long) for fault in CAUSES])
def test_a_fault_stops_only_uploads_outlasts_a_restart_and_ends_with_its_cause(start, volume, fault):
    # At exit, LeakSanitizer waits until it can suspend every thread, including the thread that a hung mount blocks.
    env = {"LSAN_OPTIONS": "detect_leaks=0"} if fault == "hung" else {}
    school = School(start(data=volume.directory.parent, under=volume.under, env=env), {"team": ["ann"]})
    ann = Files(school.server, school["ann"])
    kept, deleted, partial = ann.upload(DATA), ann.upload(DATA), ann.begin(len(DATA))
    ann.write(partial, 0, DATA[:CHUNK])
    with getattr(volume, fault)():
        for refusal in ann.put(partial, CHUNK, DATA[CHUNK:]), ann.create(1):
            assert refusal.status == (503 if fault == "hung" else 507) and "/" not in refusal.json["detail"]
            assert ("no disk space" if fault in ("full", "without_inodes") else CAUSES[fault]) in refusal.json["detail"]
        await_problem(ann.server, "uploads", CAUSES[fault])
        ann.server.stop()
        ann = ann.at(start(data=ann.server.directory, under=volume.under))
        await_problem(ann.server, "uploads", CAUSES[fault])
        status, health = ask(ann.server, "GET", "/health/ready")
        assert status == 200 and "cannot store uploaded files" in health["trouble"] and "/" not in health["trouble"]
        assert ann.download(kept).status == (503 if fault in ("unmounted", "hung") else 200)
        assert ann.delete(deleted).status == 204 and post(ann).status == 202 and "writes" not in problems(ann.server)
        if fault == "unmounted":
            assert await_problem(ann.server, "files_missing", CAUSES[fault])["remedy"].startswith("mount the volume")
        if fault in ("full", "without_inodes"):
            eventually(lambda: deleted not in read_folder(volume.inside()), "a deletion frees space")
        else:
            ann.server.wait_log("cannot unlink deleted files yet")
    await_no_problem(ann.server)
    ann.write(partial, CHUNK, DATA[CHUNK:])
    assert ann.download(kept).body == DATA
    eventually(lambda: read_folder(volume.inside()) == {kept: DATA, partial: DATA}, "the deleted file is unlinked")


@long
def test_a_folder_that_is_moved_away_is_noticed_without_a_download(start, tmp_path):
    server = start()
    ann, folder = Files(server, School(server, {}, "ann")["ann"]), server.directory / "files"
    ann.upload(DATA), ann.upload(DATA)
    folder.rename(tmp_path / "moved")
    await_problem(server, "files_missing", "2 files")
    (tmp_path / "moved").rename(folder)
    await_no_problem(server)


def test_status_shows_the_volume_and_warns_before_it_is_full(volume, school, ann, home):
    with volume.remounted("size=1100m"):
        await_problem(ann.server, "disk", CAUSES["full"])
        ann.upload(DATA)
        (home / "token").touch(0o600)
        (home / "token").write_text(school.token)
        for way in ("--data", ann.server.directory), ("--server", url(ann.server), "--token-file", home / "token"):
            said = herald_run(home, "status", *way)
            assert "files:    128 KiB of 10 GiB; their disk has 1.1 GiB free of 1.1 GiB" in said.stdout
            assert json.loads(herald_run(home, "status", "--json", *way).stdout)["files"]["total"] == 1100 << 20
        assert list(problems(ann.server)) == ["disk"]
        school.ask("PUT", "/v1/settings/herald.files.size", b"0")
        await_no_problem(ann.server)


@long
@pytest.mark.parametrize("has_new_volume", [False, True])
def test_uploads_work_after_a_restore_has_replaced_a_lost_volume(start, home, tmp_path, has_new_volume):
    server, target = start(), tmp_path / "target"
    school = School(server, {"team": ["ann"]})
    target.mkdir()
    (server.directory / "files").symlink_to(target)
    ann = Files(server, school["ann"])
    file = ann.upload(DATA)
    (home / "token").touch(0o600)
    (home / "token").write_text(school.token)
    assert herald_run(home, "backup", home / "backup", "--server", url(server), "--token-file", home / "token").returncode == 0
    server.stop()
    target.rename(tmp_path / "lost")
    for path in list(server.directory.glob("state.db*")):
        path.unlink()
    refused = herald_run(home, "restore", home / "backup", "--data", server.directory)
    assert refused.returncode != 0 and "the target of the link files is missing" in refused.stderr
    if has_new_volume:
        target.mkdir()
    else:
        (server.directory / "files").unlink()
    restore(home, home / "backup", server.directory)
    ann = ann.at(start(data=server.directory))
    assert ann.create(1).status == 201 and ann.download(file).body == DATA
    assert (target / ".volume").exists() == (server.directory / "files_volume").exists() == has_new_volume


@long
def test_old_files_below_the_mount_point_are_not_taken_for_the_volume(volume, ann):
    file = ann.upload(DATA)
    with volume.unmounted():
        (volume.inside() / file).write_bytes(DATA)
        assert ann.create(1).status == 507
        (volume.inside() / file).unlink()


@long
def test_a_link_without_a_target_and_a_replaced_volume(start, tmp_path):
    server, target = start(), tmp_path / "target"
    ann = Files(server, School(server, {"team": ["ann"]})["ann"])
    (server.directory / "files").symlink_to(target)
    assert "an existing target" in await_problem(server, "uploads", "No such file")["remedy"] and ann.create(1).status == 507
    target.mkdir()
    lost = ann.upload(DATA)
    target.rename(tmp_path / "old")
    target.mkdir()
    assert "delete files_volume" in await_problem(server, "uploads", "is not mounted")["remedy"]
    (server.directory / "files_volume").unlink()
    ann.upload(DATA)
    await_problem(server, "files_missing", lost)


@long
@pytest.mark.parametrize("whole_folder", [False, True])
def test_files_with_the_wrong_owner_are_reported_with_the_error(start, whole_folder):
    needs.root()
    server = start()
    ann = Files(server, School(server, {"team": ["ann"]})["ann"])
    file = ann.upload(DATA)
    path = server.directory / "files" / ("" if whole_folder else file)
    server.stop()
    os.chown(path, 65534, 65534)
    server = start(data=server.directory, under=["setpriv", "--bounding-set=-dac_override,-dac_read_search"])
    assert "owns the folder" in await_problem(server, "files_missing", "Permission denied")["remedy"].split(";")[0]
    assert ann.at(server).create(1).status == (507 if whole_folder else 201)
    os.chown(path, 0, 0)
    await_no_problem(server)
    assert ann.at(server).download(file).body == DATA


@long
def test_an_error_that_shows_only_in_a_write_is_listed_until_a_test_write_succeeds(ann):
    file = ann.begin(len(DATA))
    resource.prlimit(ann.server.process.pid, resource.RLIMIT_FSIZE, (CHUNK // 2, resource.RLIM_INFINITY))
    assert [ann.put(file, 0, DATA).status for _ in range(2)] == [503, 507]
    await_problem(ann.server, "uploads", "File too large")
    resource.prlimit(ann.server.process.pid, resource.RLIMIT_FSIZE, (resource.RLIM_INFINITY, resource.RLIM_INFINITY))
    await_no_problem(ann.server)


@contextlib.contextmanager
def blocking(path):
    """Opening the file for writing blocks meanwhile, and the write then fails."""
    os.mkfifo(path)
    yield
    reader = os.open(path, os.O_RDONLY)
    path.unlink()
    os.close(reader)


@long
def test_a_volume_that_hangs_in_the_middle_of_a_write_stops_only_uploads(volume, ann):
    file = ann.begin(1)
    with blocking(volume.inside() / file):
        assert ann.put(file, 0, b"x").status == 503
        await_problem(ann.server, "uploads", "does not respond")
        assert post(ann).status == 202 and set(problems(ann.server)) == {"uploads"}
    await_no_problem(ann.server)
    assert ann.write(file, 0, b"y") == 1 and ann.download(file).body == b"y"


@long
def test_a_write_that_hangs_in_a_plain_folder_is_named(start):
    school = School(start(), {"team": ["ann"]})
    ann = Files(school.server, school["ann"])
    ann.upload(b"x")  # This creates the folder.
    file = ann.begin(1)
    with ThreadPoolExecutor() as pool, blocking(path_on_disk(ann.server, file)):
        pool.submit(ann.put, file, 0, b"x")
        await_problem(ann.server, "writes", "an uploaded file")


# --- clusters --------------------------------------------------------------------------------------------------------

def start_pair(start, tmp_path):
    """Returns a voter and a standby with their volumes."""
    cluster = Cluster(start, tmp_path)
    volumes = [start.keep(FileVolume(cluster.folder / f"member{number}")) for number in range(2)]
    cluster.found(under=volumes[0].under)
    cluster.join(under=volumes[1].under)
    cluster.await_ready()
    return cluster, volumes, School(cluster.members[0], {"team": ["ann", "bob"]})


@needs_etcd
@long
@pytest.mark.parametrize("by_snapshot", [False, True])
@pytest.mark.parametrize("fault", ["read_only", "unmounted", "hung"])
def test_a_node_skips_files_applies_a_revocation_and_fetches_the_files_later(start, tmp_path, fault, by_snapshot):
    cluster, volumes, school = start_pair(start, tmp_path)
    ann = Files(cluster.members[0], school["ann"])
    deleted = ann.at(cluster.members[1]).upload(DATA)
    cluster.members[1].stop()
    file = ann.upload(DATA)
    assert ann.delete(deleted).status == 204
    school.change("bob", disabled=True)
    if by_snapshot:
        compact_log(ann.server)
    with getattr(volumes[1], fault)():
        node = cluster.back(1, under=volumes[1].under)
        available(lambda: post(ann.at(node)), 202)
        assert Files(node, school["bob"]).request("GET", "/v1/files").status in (401, 403)
        await_problem(node, "uploads", CAUSES[fault])
        await_problem(ann.server, "uploads", "the node s2 reports this")
        eventually(lambda: "node s2 cannot write" in ann.create(0).json.get("detail", ""), "the other node refuses uploads")
    await_missing(node, 0)
    eventually(lambda: read_folder(volumes[1].inside()) == {file: DATA}, node.log_text)
    await_no_problem(ann.server)
    eventually(lambda: ann.create(1).status == 201, "uploads resume")


@needs_etcd
@long
def test_a_coordinator_whose_volume_hangs_in_the_middle_of_a_write_stays_fit(start, tmp_path):
    cluster, volumes, school = start_pair(start, tmp_path)
    coordinator, standby = cluster.members
    ann = Files(standby, school["ann"])
    file = available(lambda: ann.create(1), 201).json["id"]
    with blocking(volumes[0].inside() / file):
        assert ann.write(file, 0, b"x") == 1
        await_problem(coordinator, "uploads", "does not respond")
        available(lambda: post(ann.at(coordinator)), 202)
        assert cluster.is_ready(coordinator) and cluster.status()["coordinator"] == "s1"
    await_missing(coordinator, 0)
    assert read_folder(volumes[0].inside()) == {file: b"x"}


@needs_etcd
@long
def test_a_cluster_whose_folders_are_all_read_only_keeps_working(start, tmp_path):
    cluster, volumes, school = start_pair(start, tmp_path)
    users = [Files(node, school["ann"]) for node in cluster.members]
    file = users[1].begin(len(DATA))
    with contextlib.ExitStack() as faults:
        for volume in volumes:
            faults.enter_context(volume.read_only())
        for user in users:
            assert user.put(file, 0, DATA).status == 507 and post(user).status == 202


def count_unread_bytes(node):
    """Returns the length of the longest receive queue of the node's etcd."""
    rows = subprocess.check_output([needs.program("ss"), "-xH"], text=True).splitlines()
    return max((int(row.split()[2]) for row in rows if f"{node.directory}/" in row), default=0)


@needs_etcd
@long
def test_an_avatar_is_not_acknowledged_if_the_folder_fails_while_it_is_replicated(start, tmp_path):
    cluster = Cluster(start, tmp_path)
    volume = start.keep(FileVolume(cluster.folder / "member0"))
    node = cluster.found(under=volume.under)
    ann = Files(node, School(node, {"team": ["ann"]})["ann"])
    path, image = f"/v1/identities/{ann.person.uuid}/avatar", b"\x89PNG\r\n\x1a\n" + DATA[:30000]
    available(lambda: ann.request("PUT", path, image[:100]), 204)
    (etcd,) = node.children()
    with ThreadPoolExecutor() as pool:
        os.kill(etcd, signal.SIGSTOP)
        response = pool.submit(ann.request, "PUT", path, image)
        eventually(lambda: count_unread_bytes(node) > len(image), "the avatar has passed the check of the folder")
        with volume.read_only():
            os.kill(etcd, signal.SIGCONT)
            assert response.result().status == 503
    available(lambda: ann.request("PUT", path, image), 204)
    assert ann.request("GET", path).body == image
    await_no_problem(node)

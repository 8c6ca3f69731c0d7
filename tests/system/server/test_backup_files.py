"""Backups with uploaded files: the commands, the route, the schedule, and disks that are too small."""

import contextlib
import fcntl
import os
import shutil
import signal
import sqlite3
import subprocess
import uuid

import pytest
from herald_harness import Http, admin, eventually, needs
from herald_harness.avatars import avatar_path, png
from herald_harness.backups import backup_problem, restore, uploader
from herald_harness.cluster import Cluster, needs_etcd
from herald_harness.command import DONE, REFUSED, herald_run, url
from herald_harness.earlier import PREVIOUS, earlier
from herald_harness.files import bytes_on_disk, contents, path_on_disk
from herald_harness.places import Tmpfs, Volume
from herald_harness.released import releases, unpack

PICTURE = contents(200_000)
MIB = 1 << 20


def share(ann, data=PICTURE):
    file = ann.upload(data)
    ann.attach("to=team", file)
    return file


def back_up(home, server, path, *options, status=DONE):
    token = home / "backup.token"
    token.write_text(admin(server))
    token.chmod(0o600)
    done = herald_run(home, "backup", path, "--server", url(server), "--token-file", token, *options)
    assert done.returncode == status, done
    return done


def begin_download(http, server):
    """Requests a backup, and reads only the head of the response."""
    http.send(f"GET /v1/backup HTTP/1.1\r\nHost: h\r\nAuthorization: Bearer {admin(server)}\r\n\r\n")
    assert http.head().status == 200


def test_a_restored_server_serves_its_files_and_avatars_and_resumes_uploads(start, home, tmp_path):
    ann = uploader(start())
    picture, unfinished = share(ann), ann.begin(8)
    ann.write(unfinished, 0, b"half")
    assert ann.request("PUT", avatar_path(ann.person.uuid), png()).status == 204
    assert back_up(home, ann.server, tmp_path / "all.backup").stderr == ""
    printed = restore(home, tmp_path / "all.backup", tmp_path / "restored")
    assert "the data directory has 3 uploaded files" in printed and "missing" not in printed
    assert "3 uploaded files are missing" in restore(home, tmp_path / "all.backup", tmp_path / "bare", "--without-files")
    ann = ann.at(start(data=tmp_path / "restored"))
    assert ann.write(unfinished, 4, b"more") == 8
    assert (ann.download(picture).body, ann.download(unfinished).body) == (PICTURE, b"halfmore")
    assert ann.request("GET", avatar_path(ann.person.uuid)).body == png()


def test_a_backup_without_files_needs_a_copy_of_the_folder(start, home, tmp_path):
    ann = uploader(start())
    picture, directory = share(ann), tmp_path / "restored"
    with Http(ann.server) as http:
        refused = http.get("/v1/backup?files=no", token=admin(ann.server))
        assert (refused.code, refused.json["field"]) == ("parameter_invalid", "files")
    back_up(home, ann.server, tmp_path / "small.backup", "--without-files")
    assert PICTURE[:100] not in (tmp_path / "small.backup").read_bytes()
    printed = restore(home, tmp_path / "small.backup", directory)
    assert "warning: 1 uploaded file is missing" in printed and f"rsync -a SOURCE/files/ {directory}/files/" in printed
    shutil.copytree(ann.server.directory / "files", directory / "files")
    assert ann.at(start(data=directory)).download(picture).body == PICTURE


def test_a_backup_that_lacks_files_exits_1_and_can_be_restored(start, home, tmp_path):
    ann = uploader(start())
    missing, damaged, intact = share(ann), share(ann), share(ann)
    path_on_disk(ann.server, missing).unlink()
    path_on_disk(ann.server, damaged).write_bytes(PICTURE[::-1])
    printed = back_up(home, ann.server, tmp_path / "some.backup", status=REFUSED).stderr
    assert ", 1 file\n" in printed and "the backup is incomplete, because it lacks 2 missing or damaged files" in printed
    assert ann.server.wait_log(msg="the backup lacks files that are missing or damaged on this server").fields["files"] == "2"
    assert "2 uploaded files are missing" in restore(home, tmp_path / "some.backup", tmp_path / "restored")
    assert os.listdir(tmp_path / "restored" / "files") == [intact]


def test_restoring_the_wrong_backup_first_loses_no_file(start, home, tmp_path):
    server = start()
    ann = uploader(server)
    back_up(home, server, tmp_path / "wrong.backup")
    picture = share(ann)
    back_up(home, server, tmp_path / "right.backup", "--without-files")
    for name in ("wrong.backup", "right.backup"):
        server.stop()
        for path in server.directory.glob("state.db*"):
            path.unlink()
        assert "missing" not in restore(home, tmp_path / name, server.directory)
        server = start(data=server.directory)
        other = share(ann.at(server), b"other")
        assert ann.at(server).delete(other).status == 204
        eventually(lambda: bytes_on_disk(server, other) is None, "the server unlinks files")
    assert ann.at(server).download(picture).body == PICTURE


@pytest.mark.long
def test_unlinking_waits_for_a_running_backup_but_not_for_a_stalled_one(start, home, tmp_path):
    server = start(http_idle_timeout="5s")
    ann = uploader(server)
    files = sorted(share(ann, contents(8 * MIB, seed)) for seed in range(3))  # more than the sockets hold
    with Http(server) as http:
        begin_download(http, server)
        assert ann.delete(files[2]).status == 204
        body = bytearray(http.held)
        while piece := http.sock.recv(MIB):
            body += piece
    (tmp_path / "all.backup").write_bytes(body)
    assert "has 3 uploaded files" in restore(home, tmp_path / "all.backup", tmp_path / "restored")
    eventually(lambda: bytes_on_disk(server, files[2]) is None, "the file is unlinked after the backup")
    with Http(server) as http:
        begin_download(http, server)
        assert ann.delete(files[1]).status == 204
        eventually(lambda: bytes_on_disk(server, files[1]) is None, "the stalled backup is aborted")


def test_a_backup_that_waits_for_the_disk_delays_no_other_request_and_can_be_abandoned(start):
    server = start(shards=1)
    ann = uploader(server)
    slow, other = ann.upload(b"slow"), ann.upload(b"other")
    with path_on_disk(server, slow).open("rb") as held, Http(server) as http:
        # With this lease, opening the file blocks, as a hung disk would. The kernel's notice is a harmless signal.
        fcntl.fcntl(held, fcntl.F_SETSIG, signal.SIGURG)
        fcntl.fcntl(held, fcntl.F_SETLEASE, fcntl.F_WRLCK)
        begin_download(http, server)
        eventually(lambda: fcntl.fcntl(held, fcntl.F_GETLEASE) != fcntl.F_WRLCK, "the backup opens the file")
        assert ann.delete(other).status == 204
        assert bytes_on_disk(server, other) == b"other"
    eventually(lambda: bytes_on_disk(server, other) is None, "the abandoned backup no longer keeps deleted files")


@pytest.mark.long
def test_the_released_command_saves_a_backup_with_files(start, home, tmp_path):
    ann = uploader(start())
    picture = share(ann)
    subprocess.run([earlier(PREVIOUS, "herald"), "backup", tmp_path / "all.backup", "--server", url(ann.server)],
                   env={"HOME": str(home), "HERALD_TOKEN": admin(ann.server)}, check=True, timeout=60)
    restore(home, tmp_path / "all.backup", tmp_path / "restored")
    assert (tmp_path / "restored" / "files" / picture).read_bytes() == PICTURE


def query(data, statement):
    with contextlib.closing(sqlite3.connect(f"file:{data}/state.db?mode=ro", uri=True)) as database:
        return database.execute(statement).fetchall()


@pytest.mark.long
@pytest.mark.parametrize("release", [one for one in releases() if one.name != "0.1.0"], ids=lambda folder: folder.name)
def test_the_backup_of_every_release_restores(start, home, tmp_path, release):
    """Release 0.1.0a had no backups. Each release's restored.session checks the other contents."""
    old, restored = tmp_path / "old", tmp_path / "restored"
    unpack(release / "stopped", old)
    [backup] = [*old.glob("herald.backup"), *old.glob("backups/*.backup")]
    printed = restore(home, backup, restored)
    schema, accounts = "PRAGMA user_version", "SELECT uuid, login, secret_hash FROM accounts ORDER BY uuid"
    assert ("migrated the restored database" in printed) == (query(old / "data", schema) < query(start().directory, schema))
    start(data=restored).stop()
    assert query(restored, accounts) == query(old / "data", accounts) != []


@pytest.mark.long
def test_a_restore_onto_a_full_disk_leaves_nothing(start, home, tmp_path):
    needs.root()
    ann = uploader(start())
    for seed in range(3):
        share(ann, contents(MIB, seed))
    back_up(home, ann.server, tmp_path / "all.backup")
    volume = Volume(tmp_path / "disk", "3m")
    try:
        done = herald_run(home, "restore", tmp_path / "all.backup", "--data", volume.inside())
        assert done.returncode == REFUSED and "the disk is full" in done.stderr, done
        assert os.listdir(volume.inside()) == ["lock"]
    finally:
        volume.close()


def test_root_gives_the_files_to_the_owner_of_the_data_directory(start, home, tmp_path):
    needs.root()
    ann = uploader(start())
    picture, directory = share(ann), tmp_path / "restored"
    back_up(home, ann.server, tmp_path / "all.backup")
    directory.mkdir(mode=0o700)
    os.chown(directory, 1234, 1234)
    assert "chown" not in restore(home, tmp_path / "all.backup", directory)
    found = [path.stat() for path in (directory / "files", directory / "files" / picture)]
    assert [(one.st_uid, one.st_mode & 0o777) for one in found] == [(1234, 0o700), (1234, 0o600)]

    def restore_in_place():
        (directory / "state.db").unlink()
        return restore(home, tmp_path / "all.backup", directory)
    kept = [directory / name for name in ("files", f"files/{picture}", f"files/{uuid.uuid4()}", "tls_key.pem", "reel")]
    for path in kept:
        path.touch()
        os.chown(path, 0, 0)
    assert "warning" not in restore_in_place() and {path.stat().st_uid for path in kept} == {1234}

    # The directory's owner must not gain other files through links.
    outside = tmp_path / "outside"
    outside.mkdir()
    shutil.copy(directory / "files" / picture, outside)
    for link in (os.symlink, os.link):
        link(outside / picture, directory / "node.id")
        assert "have another owner" in restore_in_place()
        (directory / "node.id").unlink()
    shutil.rmtree(directory / "files")
    (directory / "files").symlink_to(outside)
    assert "have another owner" in restore_in_place()
    assert outside.stat().st_uid == (outside / picture).stat().st_uid == 0


def test_scheduled_backups_include_files_unless_they_are_turned_off(start, home, tmp_path):
    server = start()
    picture = share(uploader(server))
    for choice, suffix in (("yes", "-1.backup"), ("no", "-1.nofiles.backup")):
        server.stop()
        (tmp_path / choice).mkdir()
        server = start(data=server.directory, backup_dir=tmp_path / choice, backup_files=choice)
        backup = server.wait_log(msg="backup created").fields["file"]
        assert backup.endswith(suffix) and not backup_problem(server)
        restore(home, backup, tmp_path / f"restored-{choice}")
        assert (tmp_path / f"restored-{choice}" / "files" / picture).exists() == (choice == "yes")


@pytest.mark.long
def test_scheduled_backups_omit_files_when_space_is_short_and_keep_the_last_complete_backup(start, tmp_path):
    disk = Tmpfs(tmp_path / "disk", size="6m")
    config = tmp_path / "herald.conf"
    config.write_text("")
    server = start("-c", config, under=disk.under, backup_dir=disk.directory, backup_keep=1)
    ann = uploader(server)
    share(ann)

    def kinds():
        return sorted(path.name.rpartition("-")[2].partition(".")[2] for path in disk.inside(server).glob("herald-*"))
    eventually(lambda: kinds() == ["backup"], "a complete backup is made")
    large = share(ann, contents(6 * MIB))
    server.reconfigure(config, "backup_every = 1s\n")  # A backup during the upload would fill the disk with a part of the file.
    eventually(lambda: backup_problem(server), "the problem appears")
    assert "omits the uploaded files, because disk space is short" in str(backup_problem(server))
    server.wait_log(msg="backup created", count=server.count_log("backup created") + 2)
    eventually(lambda: kinds() == ["backup", "nofiles.backup"], kinds)
    assert ann.delete(large).status == 204
    eventually(lambda: kinds() == ["backup"] and not backup_problem(server), "backups are complete again")


@needs_etcd
@pytest.mark.long
def test_a_cluster_that_is_restored_from_one_backup_has_the_files_on_every_node(start, home, tmp_path):
    ann = uploader(start())
    picture = share(ann)
    back_up(home, ann.server, tmp_path / "all.backup")
    restore(home, tmp_path / "all.backup", tmp_path / "restored")
    cluster = Cluster(start, tmp_path)
    cluster.found(data=tmp_path / "restored")
    cluster.grow(2)
    for server in cluster.living():
        eventually(lambda server=server: bytes_on_disk(server, picture) == PICTURE, "the node has the file")

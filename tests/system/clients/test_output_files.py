"""No output file of `herald` replaces or creates one of a server's own files."""

import contextlib
import re
import sqlite3
import uuid

import pytest
from herald_harness import admin, data_names
from herald_harness.command import DONE, REFUSED, herald_run, url
from herald_harness.server import ROOT, binary

REFUSAL = "is one of a server's own files"


@pytest.fixture
def run(shared, home):
    environment = {"HERALD_SERVERS": url(shared), "HERALD_TOKEN": admin(shared)}
    return lambda *words, cwd=home, **more: herald_run(home, *words, under=["env", "-C", cwd], **environment, **more)


@pytest.fixture
def stopped(start):
    """The data directory of another server than the one that the commands use."""
    server = start()
    server.stop()
    return server.directory


def state_of(directory):
    return {path: (path.lstat().st_ino, path.lstat().st_size) for path in directory.rglob("*")}


def assert_refused(done):
    assert done.returncode != DONE and REFUSAL in done.stderr, (done.args, done.stderr)


def test_every_command_with_an_output_file_refuses_the_files_of_a_server(run, shared, stopped, home):
    assert run("user", "add", "ida", "Ida").returncode == DONE
    before, database = state_of(stopped), (shared.directory / "state.db").stat().st_ino
    assert_refused(run("backup", shared.directory / "state.db"))
    for name in "state.db", "cluster.token":
        path = stopped / name
        for words in (["backup", path], ["user", "export", path, "--format", "csv"], ["user", "export-data", "ida", path],
                      ["mirror", path, "--once"], ["file", "get", uuid.uuid4(), path, "--force"],
                      ["user", "import", "-", "--format", "csv", "--passwords", path]):
            assert_refused(run(*words, input="login\nbea\n"))
    assert_refused(herald_run(home, "follow", "--server", shared.address, "--cursor-file", stopped / "lock"))
    assert state_of(stopped) == before and (shared.directory / "state.db").stat().st_ino == database


def test_links_and_relative_paths_do_not_hide_a_file_of_a_server(run, stopped, home):
    for name in "volume", "elsewhere":
        (home / name).mkdir()
    (home / "volume/.volume").touch()
    (stopped / "cluster/etcd").mkdir(parents=True, exist_ok=True)
    (stopped / "restoring").symlink_to(home / "elsewhere")
    links = {"data": stopped, "etcd": "data/cluster/etcd", "a": "b", "b": "data/state.db-wal", "loop": "loop"}
    for name, target in links.items():
        (home / name).symlink_to(target)
    before = state_of(stopped)
    for path in ("data/state.db", "a", "etcd/new", "etcd/../../reel", "etcd/../new", "data/./tls_key.pem.new",
                 "data//restoring/x", f"volume/{uuid.uuid4()}"):
        assert_refused(run("backup", path))
    assert_refused(run("backup", "lock", cwd=stopped))
    assert_refused(run("backup", "new", cwd=stopped / "cluster/etcd"))
    assert "cannot follow the symbolic link" in run("backup", "loop").stderr
    assert state_of(stopped) == before
    assert run("backup", "../beside", cwd=stopped / "cluster").returncode == run("backup", "volume/nightly").returncode == DONE


@pytest.mark.parametrize("options", [[], ["--both-ways"]])
def test_a_mirror_does_not_follow_a_link_into_a_data_directory(run, stopped, home, options):
    assert run("settings", "set", "server.id", "x").returncode == run("mirror", "copy", "--once", *options).returncode == DONE
    (home / "copy/settings").rename(home / "aside")
    (home / "copy/settings").symlink_to(stopped)
    before = state_of(stopped)
    assert run("settings", "delete", "server.id").returncode == DONE
    assert_refused(run("mirror", "copy", "--once", *options))
    assert state_of(stopped) == before


def test_other_names_in_a_data_directory_and_these_names_elsewhere_are_allowed(run, stopped, home):
    (home / "lock").touch()
    (stopped / "backups").mkdir()
    for path in stopped / "backup.2027", stopped / "backups/mine", stopped / "state.db.bak", "state.db", "state.db", "files":
        assert run("backup", path).returncode == DONE, path
    assert run("mirror", stopped, "--once").returncode == DONE


def test_a_backup_replaces_only_a_backup_or_an_empty_file(run, home):
    (home / "notes").write_text("my notes\n")
    (home / "link").symlink_to("notes")
    with contextlib.closing(sqlite3.connect(home / "other.db")) as database:
        database.execute("CREATE TABLE notes (text)")
    before = state_of(home)
    for name in "notes", "link", "other.db":
        done = run("backup", name)
        assert done.returncode == REFUSED and f"{name} exists and is not a Herald backup" in done.stderr, done
    assert {path: state for path, state in state_of(home).items() if ".local" not in path.parts} == before
    (nightly := home / "nightly").touch()
    for _ in range(2):
        inode = nightly.stat().st_ino
        assert run("backup", nightly).returncode == DONE and nightly.stat().st_ino != inode


def test_every_name_in_the_manual_is_protected(run, stopped):
    section = (ROOT / "docs/man/heraldd.8").read_text().partition(".Sh FILES")[2].partition("\n.Sh ")[0]
    names = " , ".join(re.findall(r"(?m)^\.It Pa (.+)", section)).replace("TIME", "20270104T120000Z").split(" , ")
    assert len(names) > 20
    names.remove("backups")  # Admins may keep backups of their own there, as in any backup_dir.
    for name in names:
        assert_refused(run("mirror", stopped / name, "--once"))


def test_the_harness_reports_a_file_of_the_server_that_the_list_lacks(monkeypatch):
    data_names.check({"reel", "reel.new", "backup.1", "filler"}, binary())
    monkeypatch.setattr(data_names, "patterns", list)
    for name in "reel", "invitations", "backup.1":
        with pytest.raises(AssertionError, match="SERVER_FILES"):
            data_names.check({name}, binary())

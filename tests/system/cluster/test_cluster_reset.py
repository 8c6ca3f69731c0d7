"""`herald cluster reset` sets a node's data aside, and a machine that was a node never creates a cluster from nothing."""

import fcntl
import os
import shutil
import subprocess
import tempfile
from contextlib import contextmanager

import pytest
from herald_harness import admin, binary, eventually, needs, run
from herald_harness.cluster import Cluster, ask, needs_etcd
from herald_harness.command import DONE, REFUSED, USAGE, herald_run
from herald_harness.server import arguments, membership

pytestmark = needs_etcd


def herald(*words, status=DONE, **variables):
    with tempfile.TemporaryDirectory() as home:
        done = herald_run(home, *words, **variables)
    assert done.returncode == status, done.stderr
    return done.stderr


def reset(data, status=DONE):
    return herald("cluster", "reset", "--data", data, status=status)


def names(folder):
    return {entry.name for entry in folder.iterdir()}


def save(path, text):
    path.touch(0o600)
    path.write_text(text, encoding="utf-8")
    return path


def refused(data, **options):
    """Returns the log of a start that fails and creates nothing in the directory."""
    before = names(data) if data.exists() else set()
    done = run(**{"listen": "127.0.0.1:0", "http": "off", **options, "data": data}, seconds=60)
    assert done.returncode == 1, done.stderr
    assert (names(data) if data.exists() else set()) <= before
    return done.stderr


def names_both_remedies(log):
    return "herald cluster token" in log and "herald restore FILE" in log


def has_ann(server):
    return ask(server, "GET", "/v1/identities?login=ann")[0] == 200


@pytest.fixture
def site(start, tmp_path):
    """A cluster of one node with the user ann, and a backup of it."""
    site = Cluster(start, tmp_path)
    first = site.found()
    site.await_ready()
    assert ask(first, "POST", "/v1/identities", {"login": "ann"})[0] == 201
    site.data, site.backup = first.directory, tmp_path / "site.backup"
    herald("backup", site.backup, "--data", site.data)
    return site


@contextmanager
def joining(data, token, **options):
    """Runs a server that keeps trying to join, and kills it afterwards."""
    words = arguments({"data": data, "listen": "127.0.0.1:0", "http": "off", "join_file": token, **membership(), **options})
    with subprocess.Popen([binary(), *words], stderr=subprocess.DEVNULL) as process:
        try:
            eventually((data / "cluster/node.pem").exists, "the server asks to join")
            yield
        finally:
            process.kill()


# --- the command ----------------------------------------------------------------------------------------------------

def test_a_reset_moves_the_data_and_leaves_the_uploads(start, tmp_path):
    data, uploads = tmp_path / "data", tmp_path / "uploads"
    assert "no data to set aside" in reset(data) and not data.exists()
    data.mkdir(0o700)
    uploads.mkdir(0o700)
    (data / "files").symlink_to(uploads)
    assert "no data to set aside" in reset(data) and names(data) == {"files"}
    server = start(data=data, http="127.0.0.1:0", tls="auto", plaintext=True)
    assert "stop the server first" in reset(data, REFUSED)
    assert ask(server, "POST", "/v1/identities", {"login": "ann"})[0] == 201
    server.kill()
    assert "--server: is not an option" in herald("cluster", "reset", "--server", "http://127.0.0.1:1", status=USAGE,
                                                  HERALD_DATA=str(data))
    said = herald("cluster", "reset", HERALD_DATA=str(data))
    folder, = data.glob("reset-*")
    assert all(text in said for text in (str(folder), "remove it", "30 days", "herald cluster token", "herald restore FILE"))
    assert {"state.db", "state.db-wal", "server.id", "reel"} <= names(folder) - names(data)
    assert (data / "files").readlink() == uploads and (data / "tls_key.pem").exists()
    assert "no data to set aside" in reset(data) and list(data.glob("reset-*")) == [folder]
    assert has_ann(start(data=folder, http="127.0.0.1:0"))


def test_an_interrupted_reset_blocks_the_server_until_it_is_repeated(start, tmp_path):
    server = start(http="127.0.0.1:0")
    assert ask(server, "POST", "/v1/identities", {"login": "ann"})[0] == 201
    server.kill()  # The account is only in the write-ahead log.
    data = server.directory
    shutil.copy(data / "state.db", tmp_path / "copy.db")
    (data / "resetting").mkdir(0o700)
    (data / "state.db").rename(data / "resetting/state.db")
    assert "run herald cluster reset" in refused(data)
    assert "herald cluster reset" in herald("restore", tmp_path / "copy.db", "--data", data, status=REFUSED)
    save(data / "state.db", "another database")
    assert "has already moved another state.db" in reset(data, REFUSED)
    (data / "state.db").unlink()
    reset(data)
    folder, = data.glob("reset*")
    assert has_ann(start(data=folder, http="127.0.0.1:0"))


def test_root_leaves_everything_to_the_owner_and_follows_no_link(start, tmp_path):
    needs.root()
    server = start()
    server.stop()
    data, elsewhere = server.directory, tmp_path / "elsewhere"
    subprocess.run(["chown", "-R", "65534:65534", data], check=True)
    elsewhere.mkdir()
    (data / "resetting").symlink_to(elsewhere)
    assert "cannot create" in reset(data, REFUSED) and not names(elsewhere) and elsewhere.stat().st_uid == 0
    (data / "resetting").unlink()
    for _ in range(2):  # The second folder needs another name within the same second.
        reset(data)
        herald("restore", min(data.glob("reset-*")) / "state.db", "--data", data)
    reset(data)
    assert len(list(data.glob("reset-*"))) == 3
    assert {(entry.lstat().st_uid, entry.lstat().st_gid) for entry in data.rglob("*")} == {(65534, 65534)}


def test_a_reset_waits_for_etcd_and_a_start_waits_for_a_reset(site):
    database = site.data / "cluster/etcd/member/snap/db"
    with database.open("rb") as file, pytest.raises(BlockingIOError):
        fcntl.flock(file, fcntl.LOCK_SH | fcntl.LOCK_NB)  # The reset relies on this lock of etcd.
    site.kill(0)
    with database.open("rb") as file:
        fcntl.flock(file, fcntl.LOCK_EX)
        assert "an etcd is still using" in reset(site.data, REFUSED)
    directory = os.open(site.data, os.O_RDONLY)
    fcntl.flock(directory, fcntl.LOCK_EX)
    assert "start the server when it has finished" in refused(**site.options[0])
    os.close(directory)


def test_the_token_needs_no_data_option_without_http_or_with_a_saved_token(site, home):
    def token():
        done = herald_run(home, "cluster", "token", HERALD_DATA=str(site.data))
        return done.returncode == DONE and done.stdout.startswith("herald")
    (home / ".config/herald").mkdir(0o700, parents=True, exist_ok=True)
    saved = save(home / ".config/herald/token", admin(site.members[0]))
    assert token()
    saved.unlink()
    site.kill(0)
    site.options[0]["http"] = "off"
    site.back(0, open="no")
    eventually(token, "the node creates a token")


# --- starting without data ------------------------------------------------------------------------------------------

@pytest.mark.parametrize("content, cause", [(None, "does not exist"), ("", "is empty"), (" \r\n\t\n", "is empty"),
                                            ("-", "token is empty"), ("nonsense", "not a join token")])
def test_a_machine_without_data_needs_a_token(tmp_path, content, cause):
    file = "-" if content == "-" else tmp_path / "token"
    if content not in (None, "-"):
        save(file, content)
    log = refused(tmp_path / "data", join_file=file, **membership())
    assert cause in log and names_both_remedies(log), log


def test_a_node_restarts_without_its_token_but_not_without_its_membership(site, tmp_path):
    file = tmp_path / "deleted.token"
    for _ in range(2):
        site.members[0].stop()
        assert has_ann(site.back(0, join_file=file))
        save(file, "\n")
    site.members[0].stop()
    shutil.rmtree(site.data / "cluster")
    assert names_both_remedies(refused(**site.options[0], join_file=file))
    assert "run herald cluster reset" in refused(**site.options[0], join_file=site.token)


def test_a_reset_server_starts_empty_only_if_the_admin_insists(site, start):
    site.members[0].stop()
    reset(site.data)
    assert (next(site.data.glob("reset-*")) / "cluster/member.json").exists()
    for options in site.options[0], {"data": site.data}:
        log = refused(**options)
        assert names_both_remedies(log) and f"delete {site.data}/was_reset" in log, log
    (site.data / "was_reset").unlink()
    assert not has_ann(site.back(0))


@pytest.mark.long
def test_a_used_or_unknown_token_leaves_nothing_behind(site, tmp_path):
    token = site.new_token()
    site.join(token)
    log = refused(tmp_path / "late", join_file=token, **membership())
    assert "has been used" in log and names_both_remedies(log), log
    # A token that admits nobody is as unknown to the cluster as an expired token.
    site.members[0].stop()
    site.options[0] |= membership()
    site.back(0)
    assert names_both_remedies(refused(tmp_path / "late", join_file=site.token, **membership()))


# --- restoring ------------------------------------------------------------------------------------------------------

def test_a_restored_database_creates_a_cluster_once_despite_join_file(site, tmp_path):
    file, options = tmp_path / "deleted.token", site.options[0]
    site.members[0].stop()
    (site.data / "state.db").rename(tmp_path / "state.db")  # "Restore in place" does this.
    assert "herald cluster reset on each" in herald("restore", site.backup, "--data", site.data, status=REFUSED)
    reset(site.data)
    refused(**options, join_file=file)  # The service starts in between.
    herald("restore", site.backup, "--data", site.data)
    log = refused(**options, join_file=site.token)
    assert "delete the token" in log and "herald cluster reset" in log, log
    assert "set the option cluster" in refused(site.data, join_file=file)

    (site.data / "state.db").rename(tmp_path / "restored.db")
    refused(**options, join_file=file)
    shutil.copy(tmp_path / "state.db", site.data)
    refused(**options, join_file=file)
    (tmp_path / "restored.db").rename(site.data / "state.db")

    assert has_ann(site.back(0, join_file=file))
    site.await_voters(1)
    site.members[0].stop()
    shutil.rmtree(site.data / "cluster")
    assert "does not exist" in refused(**options, join_file=file)


def test_a_restored_single_server_creates_no_cluster_after_it_has_run(start, tmp_path):
    server = start()
    server.stop()
    data = server.directory
    reset(data)
    herald("restore", next(data.glob("reset-*")) / "state.db", "--data", data)
    for _ in range(2):
        start(data=data).stop()
    assert "does not exist" in refused(data, join_file=tmp_path / "mistyped", **membership())


def test_a_joining_server_blocks_a_restore_only_while_it_runs(site, tmp_path):
    token, data = site.new_token(), tmp_path / "joiner"
    site.members[0].stop()
    with joining(data, token):
        assert "stop the server first" in reset(data, REFUSED)
        assert "stop the server first" in herald("restore", site.backup, "--data", data, status=REFUSED)
    herald("restore", site.backup, "--data", data)
    token.unlink()
    site.options[0]["data"] = data
    assert has_ann(site.back(0, join_file=token))

"""Root and the data directory of another user, such as that of the service."""

import shutil
import subprocess
import tempfile
from pathlib import Path

import pytest
from herald_harness import binary, make_certificate, needs
from herald_harness.server import run

AS_NOBODY = ["setpriv", "--reuid=65534", "--regid=65534", "--clear-groups"]


@pytest.fixture
def data(start):
    """Returns a data directory that root has used, in a folder that other users can enter."""
    needs.other_user(binary())
    with tempfile.TemporaryDirectory() as name:
        Path(name).chmod(0o755)
        start(data=Path(name, "data")).stop()
        yield Path(name, "data")


def give(data, user):
    subprocess.run(["chown", "-R", user, data], check=True)


def files_in(data):
    return {path: (path.stat().st_uid, path.stat().st_mtime_ns) for path in (data, *data.rglob("*"))}


@pytest.mark.parametrize("user, for_sudo", [("nobody", "nobody"), ("54321", "'#54321'")])
def test_root_is_refused_on_the_database_of_another_user_and_changes_nothing(data, user, for_sudo):
    give(data, user)
    before = files_in(data)
    done = run(data=data, listen="127.0.0.1:0")
    assert done.returncode == 1 and f"sudo -u {for_sudo} heraldd --data '{data}'" in done.stderr, done.stderr
    assert run(data=data, check=True).returncode == 0
    assert files_in(data) == before


def test_root_keeps_starting_on_its_own_database_in_the_directory_of_another_user(start, data):
    shutil.chown(data, "nobody")
    server = start(data=data)
    assert server.lets_in(*server.register())
    server.stop()


def test_the_log_says_how_to_repair_the_files_that_root_has_left(data):
    give(data, "nobody")
    shutil.chown(data / "lock", "root")
    done = run(data=data, listen="127.0.0.1:0", under=AS_NOBODY)
    assert done.returncode == 1 and "file=lock" in done.stderr and f"chown -R nobody '{data}'" in done.stderr, done.stderr


def test_a_join_token_that_only_root_can_read_is_refused_with_the_remedy(data):
    give(data, "nobody")
    token = data.parent / "cluster.token"
    token.touch(0o600)
    done = run(data=data, listen="127.0.0.1:0", join_file=token, under=AS_NOBODY)
    assert done.returncode == 1 and "Permission denied" in done.stderr and "chown nobody" in done.stderr, done.stderr
    assert "only root can read" not in done.stderr


def test_a_directory_of_root_is_refused_with_the_user_id_and_chown(data):
    for directory, remedy in (data, "chown -R 65534"), (data.parent, "chown -R 65534"), (data.parent / "new", "chown 65534"):
        done = run(data=directory, listen="127.0.0.1:0", under=AS_NOBODY)
        assert done.returncode == 1 and f"{directory}: Permission denied" in done.stderr and remedy in done.stderr, done.stderr
    assert "chown 65534" in run("--check", backup_dir=data.parent, under=AS_NOBODY).stderr


def test_a_secret_of_root_is_refused_with_the_user_id_and_chown(data):
    certificate, key = make_certificate(data.parent)
    certificate.chmod(0o644)
    for options in {"secret_file": key}, {"tls": "file", "tls_certificate": certificate, "tls_key": key}:
        done = run("--check", under=AS_NOBODY, **options)
        assert done.returncode == 2 and f"{key}: Permission denied; run chown 65534" in done.stderr, done.stderr

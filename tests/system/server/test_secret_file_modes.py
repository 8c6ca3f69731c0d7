"""A secret file needs mode 0600, unless systemd or a container runtime provides it."""

import os
from contextlib import closing

import pytest
from herald_harness import admin, make_certificate, new_name, run
from herald_harness.command import DONE, USAGE, herald_run, url
from herald_harness.places import Volume

MAIL = {"smtp": "smtps://herald@127.0.0.1", "mail_from": "herald@example.org", "address": "https://example.org"}


def save(path, text="open sesame", mode=0o444):
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(text)
    path.chmod(mode)
    return path


def with_credentials(directory):
    return ["env", f"CREDENTIALS_DIRECTORY={directory}"]


def accepts(under, **options):
    done = run("--check", under=under, **options)
    assert (done.returncode, "chmod 600" in done.stderr) in ((DONE, False), (USAGE, True)), done.stderr
    return done.returncode == DONE


def check_paths(parent, parent_for_server, under):
    """The exempt directory is `secrets` in `parent`."""
    for name in "secrets/plain", "secrets/..2027/mounted", "secrets-old/plain", "outside/plain", "plain":
        save(parent / name)
    save(parent / "secrets/writable", mode=0o666)
    # The first two links are the layout of a Kubernetes secret.
    for name, target in {"secrets/..data": "..2027", "secrets/mounted": "..data/mounted", "inward": "secrets/plain",
                         "secrets/outward": "../plain", "secrets/folder": "../outside"}.items():
        (parent / name).symlink_to(target)
    for name in "secrets/plain", "secrets/mounted", "inward", "outside/../secrets/plain":
        assert accepts(under, secret_file=f"{parent_for_server}/{name}"), name
    for name in ("plain", "secrets/../plain", "secrets-old/plain", "secrets/outward", "secrets/folder/plain",
                 "secrets/folder/../plain", "secrets/writable"):
        assert not accepts(under, secret_file=f"{parent_for_server}/{name}"), name


def test_only_files_inside_the_credentials_directory_are_exempt(tmp_path):
    check_paths(tmp_path, tmp_path, with_credentials(tmp_path / "secrets"))


def test_only_files_inside_run_secrets_are_exempt(tmp_path):
    with closing(Volume(tmp_path / "volume", "1m")) as namespace:
        check_paths(namespace.cover("/run"), "/run", namespace.under)


def test_the_variable_must_be_the_absolute_path_of_a_directory_other_than_the_root(tmp_path):
    file = save(tmp_path / "secrets/plain")
    (tmp_path / "link").symlink_to("secrets")
    assert accepts(with_credentials(f"{tmp_path}/link/"), secret_file=file)
    for directory in "", "/", "/usr/..", os.path.relpath(file.parent), tmp_path / "absent", file:
        assert not accepts(with_credentials(directory), secret_file=file), directory


@pytest.mark.open
@pytest.mark.parametrize("is_exempt", [True, False])
def test_every_secret_file_follows_the_rule(shared_server, home, tmp_path, is_exempt):
    folder, login = tmp_path / "secrets", new_name()
    file, under = save(folder / "password"), with_credentials(folder) if is_exempt else []
    certificate, key = make_certificate(folder)
    key.chmod(0o444)
    assert accepts(under, smtp_password_file=file, **MAIL) == is_exempt
    assert accepts(under, tls="file", tls_certificate=certificate, tls_key=key) == is_exempt
    checked = run("--check", "-c", save(folder / "herald.conf", "secret = open sesame"), under=under)
    assert checked.returncode == DONE and ("chmod 600" not in checked.stderr) == is_exempt
    # The error about its encoding shows that the server has read the join token.
    (folder / "join").write_text("token", encoding="utf-16")
    (folder / "join").chmod(0o444)
    joined = run(data=tmp_path / "node", listen="127.0.0.1:0", join_file=folder / "join", under=under)
    assert ("UTF-16" if is_exempt else "chmod 600") in joined.stderr
    for words in (["create", login, "--password-file", file],
                  ["modify", login, "--password", "open sesame", "--new-password-file", file],
                  ["delete", login, "--token-file", save(folder / "token", admin(shared_server))]):
        done = herald_run(home, *words, "--server", url(shared_server), under=under)
        assert (done.returncode, "chmod 600" in done.stderr) == ((DONE, False) if is_exempt else (USAGE, True)), done.stderr

"""Passwords, secrets and tokens in files and on standard input, as Windows programs save them."""

import pytest
from herald_harness import Http, admin, make_certificate, new_name, new_secret, run, trusting
from herald_harness.cluster import Cluster, needs_etcd
from herald_harness.command import DONE, USAGE, herald_run, url


def as_on_windows(*lines, encoding="utf-8-sig"):
    return "".join(f"{line}\r\n" for line in lines).encode(encoding)


def save(path, *lines, **options):
    path.touch(0o600)
    path.write_bytes(as_on_windows(*lines, **options))
    return path


@pytest.mark.open
def test_the_command_ignores_a_byte_order_mark_and_crlf(shared_server, home):
    def succeeds(*words, **more):
        done = herald_run(home, *words, HERALD_SERVERS=url(shared_server), **more)
        assert done.returncode == DONE, done.stderr

    login, (first, second, third) = new_name(), (new_secret().ljust(1024, "x") for _ in range(3))
    token = save(home / "token", admin(shared_server))
    succeeds("create", login, "--password-file", save(home / "password", first))
    succeeds("modify", login, "--password", first, "--new-password-file", save(home / "password", second))
    succeeds("modify", login, "--password", "-", "--new-password", "-", input=as_on_windows(second, third))
    succeeds("post", "-u", login, "--secret-file", save(home / "password", third), "hello")
    succeeds("modify", login, "--password", third, "--name", "Ann")
    succeeds("delete", login, "--token-file", token)


def test_the_server_ignores_a_byte_order_mark_and_crlf(start, dial, tmp_path):
    secret, (certificate, key) = new_secret().ljust(256, "x"), make_certificate(tmp_path)
    dial(start(secret=None, secret_file=save(tmp_path / "secret", secret)), secret=secret).sync()
    context = trusting(certificate)
    for file in certificate, key:
        save(file, *file.read_text().splitlines())
    with Http(start(tls="file", tls_certificate=certificate, tls_key=key), tls=context) as http:
        assert http.get("/health/live").status == 200


def test_utf_16_is_refused_with_the_remedy(shared_server, home, tmp_path):
    file = save(tmp_path / "secret", "hushed", encoding="utf-16")
    mail = {"smtp": "smtps://herald@127.0.0.1", "mail_from": "herald@example.org", "address": "https://example.org"}
    for done in (herald_run(home, "create", "ann", "--password-file", file, "--server", url(shared_server)),
                 herald_run(home, "create", "ann", "--password", "-", "--server", url(shared_server), input=file.read_bytes()),
                 run("--check", secret_file=file), run("--check", smtp_password_file=file, **mail)):
        assert done.returncode == USAGE and "is UTF-16 text; save it as UTF-8" in done.stderr


@needs_etcd
@pytest.mark.long
def test_a_join_token_may_have_a_byte_order_mark_and_crlf(start, tmp_path):
    cluster = Cluster(start, tmp_path)
    cluster.found()
    cluster.await_ready()
    cluster.join(save(tmp_path / "join", cluster.token.read_text().strip()))
    cluster.await_ready()

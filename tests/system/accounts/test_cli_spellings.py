"""The account commands and the messaging commands of `herald` accept the same options for a server and a password."""

import pytest
from herald_harness import admin, new_name, new_secret, reserve_port
from herald_harness.apart import apart
from herald_harness.command import DONE, REFUSED, UNREACHABLE, Command, herald_run, url

pytestmark = pytest.mark.open


def succeeds(home, *words, **more):
    done = herald_run(home, *words, **more)
    assert done.returncode == DONE, done.stderr
    return done


def test_the_same_options_work_for_accounts_and_messages(start, home, tmp_path):
    server, name, password, file = start(), new_name(), new_secret(), tmp_path / "password"
    file.touch(0o600)
    file.write_text(password + "\n")
    at = ("--server", url(server))
    succeeds(home, "create", name, "--secret", password, *at)
    succeeds(home, "modify", name, "--name", "Ann", "--secret-file", file, "--server", f"127.0.0.1:{server.http_port}")
    listener = server.anonymous()
    succeeds(home, "post", "-u", name, "--password", password, *at, "first")
    succeeds(home, "post", "-u", name, "--password-file", file, "second", HERALD_SERVERS=url(server))
    succeeds(home, "post", "-u", name, "--password", "-", "--server", server.address, "-", input=f"{password}\nthird\n")
    for text in ("first", "second", "third"):
        activity = listener.expect("ACTIVITY_BROADCAST")["activity"]
        assert (activity["authenticated_user"], activity["object"]["content"]) == (name, text)

    # A saved password belongs to the server, however the server is named.
    succeeds(home, "login", name, "--password", password, "--save", *at)
    succeeds(home, "login", name, "--server", server.address)
    succeeds(home, "logout", name, *at)

    # The URL also tells `follow` where to look up the user's groups.
    succeeds(home, "group", "add", "7b", name, *at, HERALD_TOKEN=admin(server))
    start.keep(Command(home, "follow", "-u", name, "--password", password, "--to", "8a", *at)).wait_err("not a member of a group")


def test_an_offline_url_is_skipped_and_its_port_is_not_guessed(start, home):
    server, offline = start(), f"http://127.0.0.1:{reserve_port()}"
    assert server.address in succeeds(home, "login", "--server", f"{offline},{url(server)}").stdout
    done = herald_run(home, "login", "--server", offline, "--timeout", "300ms")
    assert done.returncode == UNREACHABLE and f"cannot connect to {offline}: nothing is listening" in done.stderr


def test_the_default_port_is_used_only_if_no_server_is_named(start, home, tmp_path):
    def check():
        start(listen="127.0.0.1:3780", http="off")
        succeeds(home, "login")
        for words, servers in (("--server", "http://127.0.0.1:3781"), None), ((), "http://127.0.0.1:8080"):
            assert herald_run(home, "login", *words, "--timeout", "300ms", HERALD_SERVERS=servers).returncode == UNREACHABLE
    (tmp_path / "private").mkdir()
    apart(tmp_path / "private", check)


def test_an_https_url_uses_tls_with_the_pinned_key_on_the_stream(start, home):
    server = start(tls="auto")
    succeeds(home, "list", "users", "--tls", "--server", f"127.0.0.1:{server.http_port}")
    login = ("login", "--server", f"https://127.0.0.1:{server.http_port}")
    assert "first connection to" not in succeeds(home, *login).stderr
    known = home / ".config/herald/known_servers"
    api_line, stream_line = known.read_text().splitlines()
    assert stream_line == f"{server.address} {api_line.split()[1]}"

    wrong_key = f"SHA256:{'A' * 43}="
    known.write_text(f"{api_line}\n{server.address} {wrong_key}\n")
    assert "key has changed" in herald_run(home, *login).stderr
    assert herald_run(home, *login, "--tls-fingerprint", wrong_key).returncode == REFUSED

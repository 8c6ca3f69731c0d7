"""`herald login --save` sets the default server and user. tests/unit/cli/target.c has its rank among the other inputs."""

import json
import socket
import subprocess

import pytest
from herald_harness import needs
from herald_harness.apart import apart
from herald_harness.command import DONE, REFUSED, UNREACHABLE, USAGE, herald_run, url
from herald_harness.http import admin

PASSWORD = "a long password"


def succeeds(home, *words, **more):
    done = herald_run(home, *words, **more)
    assert done.returncode == DONE, done
    return done


def with_boss(server, home):
    for words in ("user", "add", "boss", "--password", PASSWORD), ("admin", "add", "boss"), ("group", "add", "team", "boss"):
        succeeds(home, *words, "--data", server.directory)
    return server


def log_in(home, *words, **more):
    return succeeds(home, "login", "boss", "--password", PASSWORD, "--save", *words, **more)


def groups(home, *words, **more):
    return [json.loads(line)["name"] for line in succeeds(home, "group", "list", "--json", *words, **more).stdout.splitlines()]


def test_a_saved_login_serves_until_logout_which_needs_no_server(start, home):
    server = with_boss(start(), home)
    assert "commands use this server as boss" in log_in(home, "-s", url(server)).stderr
    assert (home / ".config/herald/login").stat().st_mode & 0o077 == 0
    succeeds(home, "post", "--to", "team", "hello")
    assert succeeds(home, "history", "--to", "team").stdout.endswith("boss: hello\n")
    succeeds(home, "user", "add", "bob", "--password", "the password of bob")
    succeeds(home, "login", "bob", "--password", "the password of bob")
    assert succeeds(home, "login").stdout.startswith("logged in as boss")
    server.stop()
    assert herald_run(home, "post", "--to", "team", "hello").returncode == UNREACHABLE
    succeeds(home, "logout")
    assert not (home / ".config/herald/login").exists() and (home / ".config/herald/secrets").read_text() == ""


def test_another_server_gets_neither_the_saved_user_nor_its_password(start, home):
    log_in(home, "--server", url(with_boss(start(), home)))
    other = with_boss(start(), home)
    for words, more in (["--server", url(other)], {}), ([], {"HERALD_SERVERS": url(other)}), (["--data", other.directory], {}):
        done = herald_run(home, "rooms", *words, **more)
        assert done.returncode == USAGE and "name a user" in done.stderr, done
    assert herald_run(home, "logout", "boss", "--server", url(other)).returncode == REFUSED
    succeeds(home, "rooms")


def test_the_saved_token_does_not_go_to_the_server_of_the_saved_login(start, home):
    server = with_boss(start(), home)
    log_in(home, "--server", url(server))
    (home / ".config/herald/token").touch(0o600)
    (home / ".config/herald/token").write_text(admin(server))
    succeeds(home, "group", "add", "ops")
    assert " by=boss " in server.wait_log("group_made .*group=ops").text


def test_only_a_login_from_now_on_becomes_the_default(start, home):
    def check():
        server = with_boss(start(listen="127.0.0.1:3780", http="127.0.0.1:3781", open="yes"), home)
        (home / ".config/herald").mkdir(parents=True)
        (home / ".config/herald/secrets").touch(0o600)
        (home / ".config/herald/secrets").write_text(f"boss@127.0.0.1:3780 {PASSWORD}\n")
        succeeds(home, "register", "kim", "--save")
        assert succeeds(home, "login").stdout == f"logged in as anonymous at {server.address}\n"
        assert groups(home, "-u", "boss") == ["team"]
        succeeds(home, "login", "boss", "--save")
        assert groups(home) == ["team"]
    apart(home, check)


def test_an_admin_command_uses_only_the_default_directory_even_while_its_server_is_stopped(start, home):
    def check():
        local, remote = start(), with_boss(start(), home)
        log_in(home, "--server", url(remote))
        (home.parent / "lib").mkdir(exist_ok=True)
        subprocess.run([needs.program("mount"), "--bind", home.parent / "lib", "/var/lib"], check=True)
        (home.parent / "lib/herald").symlink_to(local.directory)
        with socket.create_server(("127.0.0.1", 3781)) as default:
            assert groups(home) == []
            local.stop()
            for words in ["group", "list"], ["lookup", "boss"], ["group", "list", "-u", "boss"], ["status"]:
                done = herald_run(home, *words)
                assert done.returncode == UNREACHABLE and "--server URL" in done.stderr, done
            succeeds(home, "post", "--to", "team", "hello")
            succeeds(home, "room", "list")
            default.setblocking(False)
            with pytest.raises(BlockingIOError):
                default.accept()
    apart(home, check)


def test_a_login_through_a_data_directory_works_from_any_directory(start, home):
    server = with_boss(start(), home)
    log_in(home, "--data", server.directory.name, under=("env", "--chdir", server.directory.parent))
    succeeds(home, "post", "--to", "team", "hello")
    succeeds(home, "post", "--to", "team", "again", HERALD_DATA=str(server.directory))
    server.stop()
    assert "directory of the saved login" in herald_run(home, "rooms").stderr
    succeeds(home, "logout")
    assert (home / ".config/herald/secrets").read_text() == ""


def test_a_remote_http_url_gets_no_request_until_plaintext_is_chosen_and_saved(start, home):
    def check():
        subprocess.run([needs.program("ip"), "address", "add", "10.9.8.7/32", "dev", "lo"], check=True)
        with socket.create_server(("10.9.8.7", 80)) as listener:
            for words in ["login", "boss"], ["group", "list", "-u", "boss"], ["user", "add", "bob"]:
                done = herald_run(home, *words, "--password", PASSWORD, "--server", "http://10.9.8.7")
                assert done.returncode == USAGE and "--plaintext" in done.stderr, done
            listener.setblocking(False)
            with pytest.raises(BlockingIOError):
                listener.accept()
        with_boss(start(listen="10.9.8.7:4000", http="10.9.8.7:4001", plaintext="yes"), home)
        log_in(home, "--server", "http://10.9.8.7:4001", "--plaintext")
        assert succeeds(home, "post", "--to", "team", "hello").stderr == ""
        assert groups(home) == groups(home, HERALD_SERVERS="http://10.9.8.7:4001") == ["team"]
    apart(home, check)


def test_a_damaged_file_stops_every_command_and_names_the_remedy(home):
    (home / ".config/herald").mkdir(parents=True)
    (home / ".config/herald/login").touch(0o600)
    for text in "", "user boss\n", "user boss\nservers a:1\nencryption none\n":
        (home / ".config/herald/login").write_text(text)
        done = herald_run(home, "post", "hello")
        assert done.returncode == USAGE and "login is damaged; delete it" in done.stderr, done

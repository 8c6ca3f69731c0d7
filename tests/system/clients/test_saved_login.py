"""`herald login --save` sets the default server and user. tests/unit/cli/target.c has its rank among the other inputs."""

import json
import os
import socket
import subprocess

import pytest
from herald_harness import needs
from herald_harness.apart import apart
from herald_harness.cluster import Cluster, needs_etcd
from herald_harness.command import DONE, REFUSED, UNREACHABLE, USAGE, herald_run, url
from herald_harness.http import admin
from herald_harness.prompts import at_a_terminal
from herald_harness.unreliable_proxy import UnreliableProxy
from herald_harness.veil import fingerprint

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


def test_logout_without_a_user_removes_the_saved_login_whatever_the_variables_name(start, home):
    server = with_boss(start(), home)
    for more in {"HERALD_SERVERS": "127.0.0.1:1"}, {"HERALD_DATA": str(home / "absent")}:
        log_in(home, "--server", url(server))
        succeeds(home, "logout", **more)
        assert not (home / ".config/herald/login").exists() and (home / ".config/herald/secrets").read_text() == ""


def test_save_without_a_user_is_refused(start, home):
    done = herald_run(home, "login", "--save", "--server", start(open="yes").address)
    assert done.returncode == USAGE and "--save: needs a user" in done.stderr, done


def test_a_hint_to_log_in_keeps_the_named_server(start, home):
    server = with_boss(start(open="yes"), home)
    named, same = ("--server", url(server)), "and the same options for the server"
    assert same in succeeds(home, "register", "kim", "--save", *named).stderr
    assert same in herald_run(home, "register", "kim", *named).stderr
    log_in(home, *named)
    succeeds(home, "user", "modify", "boss", "--new-password", "another long password")
    assert same in herald_run(home, "rooms", *named).stderr
    assert herald_run(home, "rooms").stderr.endswith("herald login boss --password --save\n")


def test_a_command_that_only_the_owner_can_run_does_not_act_as_the_saved_user(start, home):
    log_in(home, "--server", url(with_boss(start(), home)))
    succeeds(home, "user", "add", "bob", "--password", "the password of bob")
    status, seen = at_a_terminal(home, ["credential", "add", "bob", "phone"], [("password for bob: ", "the password of bob\r")])
    assert status == DONE, seen


def test_the_saved_login_of_another_unix_user_is_ignored(start, home):
    needs.root()
    server = with_boss(start(), home)
    log_in(home, "--server", url(server))
    os.chown(home / ".config/herald/login", 65534, 65534)
    assert "name a user" in herald_run(home, "rooms", "--server", url(server)).stderr


def test_a_saved_fingerprint_also_verifies_the_address_that_the_login_did_not_use(start, home):
    def check():
        options = {"listen": "127.0.0.1:3780", "http": "127.0.0.1:3781", "tls": "auto"}
        server = with_boss(start(**options), home)
        log_in(home, "--server", server.address, "--tls-fingerprint", fingerprint(server.directory / "tls_certificate.pem"))
        server.stop()
        with_boss(start(**options), home)
        for words in ["rooms"], ["post", "hello"]:
            done = herald_run(home, *words)
            assert done.returncode != DONE and "--tls-fingerprint must match" in done.stderr, done
    apart(home, check)


@pytest.mark.long
@needs_etcd
def test_messaging_commands_use_another_node_while_the_saved_one_is_stopped(start, home, tmp_path):
    cluster = Cluster.of_three(start, tmp_path)
    cluster.await_voters(3)
    log_in(home, "--server", url(with_boss(cluster.members[2], home)))
    succeeds(home, "cluster", "status")
    cluster.kill(2)
    succeeds(home, "post", "--to", "team", "hello")
    assert succeeds(home, "history", "--to", "team").stdout.endswith("boss: hello\n")


def test_a_url_does_not_get_the_password_of_the_stream_port_that_it_reports(start, home):
    server = with_boss(start(), home)
    proxy = start.keep(UnreliableProxy(server.http_port, host="127.0.0.2"))
    (home / ".config/herald").mkdir(parents=True)
    (home / ".config/herald/secrets").touch(0o600)
    (home / ".config/herald/secrets").write_text(f"boss@{server.address.replace('127.0.0.1', '127.0.0.2')} {PASSWORD}\n")
    done = herald_run(home, "post", "-u", "boss", "--to", "team", "hello", "--server", proxy.address)
    assert done.returncode == USAGE and "--password" in done.stderr, done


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
        (home.parent / "lib").mkdir(exist_ok=True)
        subprocess.run([needs.program("mount"), "--bind", home.parent / "lib", "/var/lib"], check=True)
        (home.parent / "lib/herald").symlink_to(local.directory)
        assert "administrative commands still use" in log_in(home, "--server", url(remote)).stderr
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

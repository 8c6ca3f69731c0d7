"""The rules that hold for every command of `herald`. Each test runs the example in the help of each command.

A new command needs an example that works on herald_harness/command_table.py's site, or a line in the exceptions below."""

import contextlib
import functools
import json
import re
import select
import socket

import pytest
from herald_harness import eventually
from herald_harness.apart import apart
from herald_harness.cluster import Cluster, needs_etcd
from herald_harness.command import DONE, REFUSED, UNREACHABLE, USAGE, Command, herald_run, terminal_lines, url
from herald_harness.command_table import PASSWORD, ExampleSite, rows
from herald_harness.http import Http
from herald_harness.prompts import at_a_terminal

# --- the exceptions ---

# These open the files of a stopped server, so they contact no server.
OFFLINE = {"restore", "shrink", "message import", "cluster reset"}
# A single server refuses these. The last test runs them on a cluster.
CLUSTER = {f"cluster {verb}" for verb in "status events token remove transfer leave recover conflicts".split()}
# These wait for a person or for a change. test_the_interactive_examples_run covers them, and they have no report.
INTERACTIVE = {"chat", "top", "settings watch", "credential totp", "credential recovery-codes"}
# The output is a set of files, which --json cannot describe.
NO_JSON = {"mirror"}
# These print values that the user must copy, or what else the change has affected.
SEVERAL_LINES = {"app add", "app modify", "app secret", "register", "user disable", "user disconnect", "unix add",
                 "admin private"}
# The password of the first two is that of a new account, logout needs none, and only a token can act for a user.
NO_PASSWORD = {"register", "logout", "token", "user token"}
# The list has only invitations that wait or have failed, and the site's mail server accepts all.
EMPTY = {"mail invitations"}

OWN_ACCOUNT = {"credential add", "mail verify", "login"}  # Only alice can run these examples.


def is_list(row):
    return row.name.split()[-1] in {"list", "requests", "invitations", "joins", "usage", "rooms"} and row.name != "list"


def walk(short_forms=False, without=frozenset()):
    """Returns the rows in an order in which no example undoes the precondition of another."""
    shared = {row.short_form_of for row in rows()} if short_forms else {row.name for row in rows() if row.short_form_of}
    chosen = [row for row in rows() if not {row.name, row.short_form_of} & without and row.name not in shared]
    assert len(chosen) > 80
    return sorted(chosen, key=lambda row: row.name == "admin private")


def beside_another_server(test):
    """Runs a test in its own network namespace, and fails it if a command connects to a default port."""
    @functools.wraps(test)
    def run(start, home):
        def body():
            with contextlib.ExitStack() as stack:
                others = [stack.enter_context(socket.create_server(("127.0.0.1", port))) for port in (3780, 3781)]
                test(start=start, home=home)
                assert not select.select(others, [], [], 0)[0], "a command has connected to a default port"
        apart(home, body)
    return run


def revision(server):
    with Http(server) as http:
        return http.get("/v1/about").header("herald-clock")


def as_its_user(site, row):
    words = site.words(row)
    return words if "-u" in words or row.name == "login" else [*words, "-u", "alice" if row.name in OWN_ACCOUNT else "boss"]


def on_the_server(site, row):
    return as_its_user(site, row) if row.name in OWN_ACCOUNT else site.words(row)


NOT_ON_A_RUNNING_SERVER = OFFLINE | CLUSTER | INTERACTIVE


@pytest.mark.open
@beside_another_server
def test_on_a_terminal_a_change_reports_itself_in_one_line_and_a_list_has_a_header(start, home):
    site = ExampleSite(start, home)
    site.run("login", "alice", "--password", PASSWORD, "--save")
    for row in walk(without=NOT_ON_A_RUNNING_SERVER | NO_JSON):
        before = revision(site.server)
        lines = terminal_lines(home, *on_the_server(site, row), "--yes", under=site.inside,
                               HERALD_DATA=str(site.server.directory))
        assert lines, row.name
        if is_list(row):
            assert lines[0].isupper() and (len(lines) > 1 or row.name in EMPTY), (row.name, lines)
        elif revision(site.server) != before and row.name not in SEVERAL_LINES:
            assert len(lines) == 1, (row.name, lines)


@pytest.mark.open
@beside_another_server
def test_json_gives_objects_and_data_overrides_the_environment(start, home):
    site = ExampleSite(start, home)
    site.run("login", "alice", "--password", PASSWORD, "--save")
    for row in walk(short_forms=True, without=NOT_ON_A_RUNNING_SERVER | NO_JSON):
        done = herald_run(home, *on_the_server(site, row), "--json", "-y", "--data", site.server.directory, under=site.inside,
                          HERALD_SERVERS="http://127.0.0.1:3781,127.0.0.1:3780", HERALD_DATA="/mnt")
        assert done.returncode == DONE and (done.stdout or row.name in EMPTY), (row.name, done.stdout, done.stderr)
        assert all(isinstance(json.loads(line), dict) for line in done.stdout.splitlines()), (row.name, done.stdout)


@beside_another_server
def test_user_prompts_once_on_a_terminal(start, home):
    site = ExampleSite(start, home, open="no")
    for row in walk(without=NOT_ON_A_RUNNING_SERVER | NO_PASSWORD):
        if "--user" in row.common:
            status, seen = at_a_terminal(home, [*as_its_user(site, row), "-y"], [("password for .*: ", PASSWORD + "\r")],
                                         HERALD_SERVERS=url(site.server))
            assert status == DONE and len(re.findall("password for (alice|boss): ", seen)) == 1, (row.name, seen)


@beside_another_server
def test_user_takes_the_saved_password_and_a_data_directory_supplies_only_the_address(start, home):
    site = ExampleSite(start, home, open="no")
    for login in "alice", "boss":
        site.run("login", login, "--password", PASSWORD, "--save")
    local = site.server.count_log("via=control_socket")
    for row in walk(without=NOT_ON_A_RUNNING_SERVER | NO_PASSWORD):
        if "--user" in row.common:
            done = herald_run(home, *as_its_user(site, row), "-y", under=site.inside, HERALD_DATA=str(site.server.directory))
            assert done.returncode == DONE, (row.name, done.stdout, done.stderr)
    site.server.stop()
    assert site.server.count_log("via=control_socket") == local


@beside_another_server
def test_a_stopped_server_gives_status_3_and_the_offline_commands_work(start, home):
    site = ExampleSite(start, home)
    site.server.stop()
    named = {"HERALD_DATA": str(site.server.directory), "under": site.inside}
    for row in rows():
        for words in [site.words(row)] + [as_its_user(site, row)] * ("--user" in row.common and row.name not in NO_PASSWORD):
            if row.name not in OFFLINE:
                done = herald_run(home, *words, "-y", *["--timeout", "1ms"] * (row.name == "apply"), **named)
                assert done.returncode == UNREACHABLE and "the server is not running" in done.stderr, (row.name, done.stderr)
    for row in sorted((row for row in rows() if row.name in OFFLINE), key=lambda row: row.name == "cluster reset"):
        done = herald_run(home, *site.words(row), "-y", "--json", **named)
        assert done.returncode == DONE and isinstance(json.loads(done.stdout), dict), (row.name, done.stdout, done.stderr)


def leave_credentials_for_the_default_ports(home):
    """Saves what a fallback would use: a token, and a login with its password."""
    folder = home / ".config/herald"
    folder.mkdir(parents=True)
    for name, text in {"token": "herald_0", "login": "user boss\nservers 127.0.0.1:3780",
                       "secrets": f"boss@127.0.0.1:3780 {PASSWORD}\nalice@127.0.0.1:3780 {PASSWORD}"}.items():
        (folder / name).touch(0o600)
        (folder / name).write_text(text + "\n")


@beside_another_server
def test_a_mistyped_directory_or_a_dead_url_leads_to_no_other_server(start, home):
    leave_credentials_for_the_default_ports(home)
    for name in "logo.png", "users.csv", "shop.token":
        (home / name).touch(0o600)
        (home / name).write_text("login\nlena\n")
    (home / "site.yaml").write_text("groups:\n  family: {}\n")
    for row in (row for row in rows() if row.name not in OFFLINE):
        words = [*row.example, "-y", *["--timeout", "1ms"] * row.name.endswith(("apply", "import", "export"))]
        done = herald_run(home, *words, under=("env", "--chdir", home), HERALD_DATA="build/run-data")
        assert done.returncode == UNREACHABLE and "correct or unset the variable" in done.stderr, (row.name, done.stderr)
        if "--server" in row.common:
            done = herald_run(home, *words, under=("env", "--chdir", home), HERALD_SERVERS="http://127.0.0.1")
            assert done.returncode != DONE and "3780" not in done.stderr and "3781" not in done.stderr, (row.name, done.stderr)


@beside_another_server
def test_after_a_saved_login_no_command_needs_the_server_or_the_user(start, home):
    site = ExampleSite(start, home, open="no")
    for login in "alice", "boss":
        assert herald_run(home, "login", login, "--password", PASSWORD, "--server", url(site.server), "--save").returncode == DONE
    local = site.server.count_log("via=control_socket")
    for row in walk(without=NOT_ON_A_RUNNING_SERVER | NO_PASSWORD):
        if "--user" in row.common:
            words = [*site.words(row), *["-u", "alice"] * (row.name in OWN_ACCOUNT and row.name != "login")]
            done = herald_run(home, *(["login"] if row.name == "login" else words), "-y", under=site.inside)
            assert done.returncode == DONE, (row.name, done.stdout, done.stderr)
    site.server.stop()
    assert site.server.count_log("via=control_socket") == local


WRITE_FILES = {"backup", "export", "user export", "file get"}


@beside_another_server
def test_no_path_of_an_example_can_replace_the_database(start, home):
    site = ExampleSite(start, home)
    site.run("login", "alice", "--password", PASSWORD, "--save")
    database = site.server.directory / "state.db"
    before = database.stat().st_ino
    for row in rows():
        words = site.words(row)
        if re.search("FILE|PATH|DIR", row.usage) and row.name != "post":
            path = next(word for word in words if re.search(r"\.[a-z]+$|^(alice-data|accounts)$", word))
            force = ["--force"] * (row.name == "file get") + ["--format", "csv"] * row.name.endswith("export")
            done = herald_run(home, *(database if word == path else word for word in words), *force, "-y", under=site.inside,
                              HERALD_DATA=str(site.server.directory))
            assert done.returncode in (REFUSED, USAGE) and database.stat().st_ino == before, done
            assert database.read_bytes().startswith(b"SQLite format 3"), row.name
            assert "a server's own files" in done.stderr or row.name not in WRITE_FILES, done


@beside_another_server
def test_the_interactive_examples_run(start, home):
    site = ExampleSite(start, home)
    named, table = {"HERALD_DATA": str(site.server.directory)}, {row.name: site.words(row) for row in rows()}
    password = ("password for alice: ", PASSWORD + "\r")
    for name, answers, status, shown in (("chat", [password, ("Lunch", "/quit\r")], DONE, "this is the room staff"),
                                         ("top", [("ready", "q")], DONE, "ready"),
                                         ("credential totp", [password, ("code.*: $", "\r")], USAGE, "key: "),
                                         ("credential recovery-codes", [password], REFUSED, "authenticator app")):
        ended, seen = at_a_terminal(home, [*table[name], "-y"], answers, TERM="xterm", **named)
        assert ended == status and shown in seen, (name, seen)
    watch = start.keep(Command(home, *table["settings watch"], "-y", "--json", **named))
    eventually(lambda: site.run("settings", "set", "herald.name", "Choir") and watch.out, "the watch prints a change")
    assert json.loads(watch.out[0])["key"] == "herald.name"
    assert herald_run(home, *table["mirror"], "-y", under=site.inside, **named).returncode == DONE


@needs_etcd
@pytest.mark.long
def test_the_examples_of_the_cluster_commands_run(start, home, tmp_path):
    cluster, table = Cluster(start, tmp_path), {row.name: row.example for row in rows() if row.name in CLUSTER}
    first = cluster.found()
    eventually(cluster.token.exists, "the first node writes the join token")
    cluster.join(), cluster.join()
    cluster.await_ready()
    cluster.await_voters(3)
    named, nodes = {"HERALD_DATA": str(first.directory)}, {f"node{at + 1}": cluster.told(at)["name"] for at in range(3)}
    events = start.keep(Command(home, *table.pop("cluster events"), "-y", **named))
    events.wait_err("3 nodes")
    assert "quorum" in herald_run(home, *table.pop("cluster recover"), **named).stderr  # A healthy cluster refuses it.
    assert herald_run(home, *table.pop("cluster conflicts"), "-y", **named).returncode == DONE
    for name in "status", "token", "transfer", "remove", "leave":
        done = herald_run(home, *(nodes.get(word, word) for word in table.pop(f"cluster {name}")), "-y", "--json", **named)
        assert done.returncode == DONE and isinstance(json.loads(done.stdout), dict), done
        if name in ("remove", "leave"):
            number = 2 if name == "remove" else 0
            assert cluster.members[number].wait_exit() == 0
            cluster.members[number] = None
    assert not table and events.out

"""`herald admin link` before it changes an account, and the commands that show admins, settings and a user's access."""

import json
import os
import pty
import re
import select
import subprocess

from herald_harness import Deadline, admin
from herald_harness.accounts import make, make_admin, sign_in
from herald_harness.command import DONE, REFUSED, command_environment, herald, herald_run, terminal_lines, url
from herald_harness.http import Http, control

QUESTION = "Continue? [y/N]"


def link(home, server, answer, *words, meanwhile=None):
    """Runs admin link on a terminal, and answers each question. Returns the exit status and what the terminal shows."""
    ours, theirs = pty.openpty()
    with subprocess.Popen([herald(), "admin", "link", *words, "--data", server.directory], stdin=theirs, stdout=theirs,
                          stderr=theirs, env=command_environment(home)) as process, open(ours, "r+b", buffering=0) as terminal:
        os.close(theirs)
        shown, deadline = "", Deadline()
        try:
            while select.select([terminal], [], [], deadline.left())[0]:
                shown += terminal.read(4096).decode()
                if shown.endswith(QUESTION + " "):
                    if meanwhile and shown.count(QUESTION) == 1:
                        meanwhile()
                    terminal.write(answer.encode() + b"\n")
            process.kill()
        except OSError:
            pass  # A closed terminal ends with EIO.
        return process.wait(), shown


def admins(server):
    return [account["login"] for account in control(server, command="admin_list")["admins"]]


def cells(lines):
    return [re.split(r"  +", line) for line in lines]


def test_admin_link_asks_before_it_creates_or_promotes_a_further_admin(start, home):
    server = start()
    for said in "admin was created as an admin", "admin is already an admin":
        status, shown = link(home, server, "n")
        assert status == DONE and said in shown and QUESTION not in shown, shown
    with Http(server) as http:
        _, pupil = make(http)
        for login, warning in ("alcie", "will be created as an admin"), (pupil[0], "lose the password"):
            status, shown = link(home, server, "n", login)
            assert status == REFUSED and warning in shown and "#link=" not in shown, shown
        assert admins(server) == ["admin"] and sign_in(http, pupil).status == 201
        status, shown = link(home, server, "y", pupil[0])
        assert status == DONE and shown.count(QUESTION) == 1 and "was made an admin" in shown, shown
        status, shown = link(home, server, "y", "late", meanwhile=lambda: make(http, login="late"))
        assert status == DONE and shown.count(QUESTION) == 2 and "late was made an admin" in shown, shown
    status, shown = link(home, server, "n", "bea", "--yes")
    assert status == DONE and QUESTION not in shown and "bea was created" in shown, shown
    done = herald_run(home, "admin", "link", "cid", "--json", "--data", server.directory)
    assert list(json.loads(done.stdout)) == ["ok", "login", "address"] and "cid was created as an admin" in done.stderr


def test_without_a_terminal_admin_link_needs_yes_only_to_promote_a_further_admin(start, home):
    server = start()

    def run(*words):
        return herald_run(home, "admin", "link", *words, "--data", server.directory)
    with Http(server) as http:
        (_, first), (_, pupil) = make(http), make(http)
        assert [run(first[0]).returncode for _ in range(2)] == [DONE, DONE]
        refused = run(pupil[0])
        assert (refused.returncode, refused.stdout) == (REFUSED, "") and "add --yes" in refused.stderr, refused.stderr
        assert admins(server) == [first[0]] and sign_in(http, pupil).status == 201
    assert "#link=" in run(pupil[0], "--yes").stdout and admins(server) == [first[0], pupil[0]]


def test_admins_and_tokens_are_listed_without_an_http_port(start, home):
    server = start()
    assert "has no admin" in herald_run(home, "admin", "list", "--data", server.directory).stderr
    with Http(server) as http:
        make(http)
        boss, _ = make_admin(http, server)
    control(server, command="admin_link", login="new")
    server.stop()
    server = start(data=server.directory, http="off")
    data = "--data", server.directory
    rows = [[boss["login"], "enabled"], ["new", "enabled, no password"]]
    assert herald_run(home, "admin", "ls", *data).stdout.splitlines() == [boss["login"], "new"]
    assert [row[:2] for row in cells(terminal_lines(home, "admin", "list", *data))] == [["LOGIN", "STATUS"], *rows]
    assert json.loads(herald_run(home, "admin", "list", "--json", *data).stdout.splitlines()[0])["uuid"] == boss["uuid"]
    herald_run(home, "admin", "token", "add", "nightly", "--scope", "backup", *data)
    heading, token = cells(terminal_lines(home, "admin", "token", "list", *data))
    assert (heading[2:], token[2:]) == (["RIGHTS", "LABEL"], ["backup", "nightly"])
    assert re.fullmatch(rf"{token[0]}  \S+Z  nightly  \(only backup\)\n",
                        herald_run(home, "admin", "token", "list", *data).stdout)
    status, shown = link(home, server, "y", "ida")
    assert status == REFUSED and "has no web UI" in shown and QUESTION not in shown, shown


def test_a_terminal_shows_the_settings_in_force(start, home):
    server = start(open="no")
    data = "--data", str(server.directory)
    for key, value in ("herald.name", "Harbour School"), ("herald.direct", "off"), ("app/theme", "dark"):
        assert herald_run(home, "settings", "set", key, value, *data).returncode == DONE
    rows = cells(terminal_lines(home, "settings", "list", *data))
    for row in (["KEY", "SOURCE", "VALUE"], ["herald.name", "set", "Harbour School"], ["herald.files.max", "default", "100MiB"],
                ["herald.rooms", "default", "admins"],
                ["herald.history.age", "default", "none"], ["cluster.election", "default", "stable"]):
        assert row in rows
    assert rows[-1][::2] == ["app/theme", "(4 bytes)"]
    assert set(re.findall(r"(?m)^  (herald\.\S+)", herald_run(home, "help", "settings").stdout)) < {row[0] for row in rows}
    assert len(terminal_lines(home, "settings", "list", "herald.session.", *data)) == 4
    assert len(herald_run(home, "settings", "list", *data).stdout.splitlines()) == 3
    for key, default in ("herald.files.max", "100MiB"), ("herald.rooms", "admins"):
        done = herald_run(home, "settings", "get", key, *data)
        assert (done.returncode, done.stdout) == (REFUSED, "") and done.stderr.endswith(f" is {default}\n"), done.stderr


def test_the_json_of_a_user_has_the_access_only_on_request(shared, home):
    with Http(shared) as http:
        _, (login, password) = make(http)
    data = "--data", shared.directory
    herald_run(home, "group", "add", "choir", login, *data)
    herald_run(home, "app", "add", "wiki", "--redirect", "https://wiki.example.org/", "--group", "choir", *data)
    plain = json.loads(herald_run(home, "user", "show", login, "--json", "-s", url(shared), HERALD_TOKEN=admin(shared)).stdout)
    full = json.loads(herald_run(home, "user", "show", login, "--json", "--full", HERALD_DATA=str(shared.directory)).stdout)
    assert plain.items() <= full.items()
    assert full.keys() - plain.keys() == {"groups", "has_password", "second_factors", "last_active", "rooms", "apps", "unix"}
    assert (full["groups"], [app["name"] for app in full["apps"]], full["unix"]) == (["choir"], ["wiki"], [])
    done = herald_run(home, "user", "show", login, "--json", "--full", "-s", url(shared), "-u", login, "-p", password)
    assert (done.returncode, done.stdout) == (REFUSED, "") and "only admins can use --full" in done.stderr

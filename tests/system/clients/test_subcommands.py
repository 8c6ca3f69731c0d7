"""The help, usage errors and wording of `herald`, and its question before it erases a message history."""

import json
import os
import pty
import re
import socket
import subprocess

import pytest
from herald_harness import Deadline, admin, new_name, new_secret
from herald_harness.command import DONE, REFUSED, UNREACHABLE, USAGE, command_environment, herald, herald_run, url

pytestmark = pytest.mark.open
QUESTION = "Continue? [y/N]"


class Site:
    def __init__(self, server, home):
        self.server, self.home = server, home
        self.environment = {"HERALD_SERVERS": url(server), "HERALD_TOKEN": admin(server)}

    def run(self, *words):
        return herald_run(self.home, *words, **self.environment)

    def on_terminal(self, answer, *words):
        """Types the answer, and returns the exit status and everything that the terminal shows."""
        ours, theirs = pty.openpty()
        try:
            os.write(ours, answer.encode())
            done = subprocess.run([herald(), *words], stdin=theirs, stdout=theirs, stderr=theirs, check=False,
                                  env=command_environment(self.home, **self.environment), timeout=Deadline().seconds)
            os.write(theirs, b"<end>")
            shown = b""
            while b"<end>" not in shown:
                shown += os.read(ours, 4096)
            return done.returncode, shown.decode()
        finally:
            os.close(ours)
            os.close(theirs)


@pytest.fixture
def site(shared, home):
    return Site(shared, home)


def test_the_main_help_is_short_and_has_one_line_for_each_command(home):
    text = herald_run(home, "--help").stdout
    names = re.findall(r"(?m)^  ([a-z-]+) ", text)
    assert len(text.splitlines()) <= 45 and max(map(len, text.splitlines())) <= 100
    assert names[0] == "user" and len(names) == len(set(names))


def test_the_help_gives_both_meanings_of_the_short_option_s(home):
    assert "-s, which has two meanings" in herald_run(home, "help", "options").stdout
    assert "--password (-s)" in herald_run(home, "help", "post").stdout
    assert "--server (-s)" in herald_run(home, "help", "user", "show").stdout


@pytest.mark.parametrize("line, sentence", [
    ("shrink --timeout 1s", "restore and shrink take only --data"), ("admin list --tls", "admin and apply also take --timeout"),
    ("logout ann --timeout 1s", "logout takes no password, --discover or --timeout"), ("top --json", "have no --json"),
    ("login --token-file x", "Only post, follow and chat take --token-file"), ("post --save", "--save is for register, login"),
])
def test_the_help_names_the_commands_that_lack_a_common_option(home, line, sentence):
    assert "is not an option of" in herald_run(home, *line.split()).stderr
    assert sentence in herald_run(home, "help", "options").stdout


def test_an_empty_list_of_settings_points_a_person_to_the_help(site):
    prefix = new_name()
    assert "herald help settings" in site.on_terminal("", "settings", "list", prefix)[1]
    done = site.run("settings", "list", prefix)
    assert (done.returncode, done.stdout, done.stderr) == (DONE, "", "")
    site.run("settings", "set", prefix, "blue")
    assert "herald help settings" not in site.on_terminal("", "settings", "list", prefix)[1]
    assert re.search(r"herald\.direct +who .* \(anyone\)\n +anyone, shared or off", site.run("help", "settings").stdout)


def test_the_help_of_a_command_has_a_line_for_each_subcommand(home):
    for form in ("group mute GROUP LOGIN...", "admin token revoke ID", "app rotate-key", "message purge", "user link LOGIN"):
        text = herald_run(home, "help", form.split()[0]).stdout
        assert re.search(rf"(?m)^  {re.escape(form)}  +[a-z]", text), form


def test_the_help_of_a_subcommand_has_only_its_options(home):
    mute, options = (herald_run(home, "help", "group", name).stdout for name in ("mute", "options"))
    assert mute == herald_run(home, "group", "mute", "ops", "-h").stdout
    assert "--server" in mute and not re.search("--max-age|--online|--yes|rename", mute)
    assert re.search(r"--max-age TIME +delete messages", options)


def test_the_message_commands_are_listed_under_messaging(home):
    section = herald_run(home, "--help").stdout.partition("\nMessaging:\n")[2].partition("\n\n")[0]
    assert {"rooms", "history", "message", "post"} <= {line.split()[0] for line in section.splitlines()}


@pytest.mark.parametrize("line, error", [
    ("group add", "group add: missing argument; use: herald group add GROUP [LOGIN...]"),
    ("group remove ops", "group remove: missing argument; use: herald group remove GROUP LOGIN...; "
                         "to delete a group and its room's messages: herald group delete GROUP"),
    ("group delete ops ann", "ann: unexpected argument; use: herald group delete GROUP; "
                             "to remove members from a group: herald group remove GROUP LOGIN..."),
    ("user delete", "user delete: missing argument; use: herald user delete LOGIN"),
    ("group rename a b c", "c: unexpected argument; use: herald group rename GROUP NAME"),
    ("admin token revoke", "admin token revoke: missing argument; use: herald admin token revoke ID"),
    ("admin token", "admin: missing subcommand; use one of token add, token list, token revoke; see herald admin --help"),
    ("message", "message: missing subcommand; use one of edit, delete, purge, import; see herald message --help"),
    ("cluster stauts", "cluster: unknown subcommand; did you mean herald cluster status?"),
    ("group delte ops", "group: unknown subcommand; did you mean herald group delete GROUP?"),
    ("credential set ida", "credential: unknown subcommand; use one of list, add, remove, reset, totp, recovery-codes; "
                           "see herald credential --help"),
    ("admin lint", "admin: unknown subcommand; use one of link, list, add, remove, private, token add, token list, token revoke, "
                   "health; see herald admin --help"),
    ("group rm ops", "group: unknown subcommand; try: herald help group"),
    ("search plan", "search: unknown command; try: herald history --search WORDS, or herald user list WORD"),
    ("room rm ops", "room: unknown subcommand; try: herald room remove NAME LOGIN, or herald room delete NAME"),
    ("file show 1 a", "file: unknown subcommand; use one of get, list, delete, usage, purge, logo; see herald file --help"),
    ("settings xyzzy", "settings: unknown subcommand; use one of get, set, delete, list, watch; see herald settings --help"),
    ("group mute a b --past all", "--past: is not an option of group mute; see herald group mute --help"),
    ("message delete 1 --by ann", "--by: is not an option of message delete; see herald message delete --help"),
    ("message delete x", "an ID must be a number from herald history; use: herald message delete ID..."),
])
def test_a_usage_error_shows_the_form_that_was_meant(site, line, error):
    done = site.run(*line.split())
    assert (done.returncode, done.stdout, done.stderr) == (USAGE, "", f"herald: {error}\n")


@pytest.mark.parametrize("line", ["group add staff", "mail test ann@example.org"])
def test_a_command_without_credentials_names_both_kinds(home, line):
    done = herald_run(home, *line.split())
    assert done.returncode == USAGE and "--user LOGIN" in done.stderr and "admin token" in done.stderr
    assert "the password" not in done.stderr


@pytest.mark.parametrize("line, message", [
    ("cluster status --data data --server 127.0.0.1:1", "--data: cannot be combined with an option that names a server"),
    ("settings delete motd --file text", "--file: is not an option of settings delete; see herald settings delete --help"),
    ("cluster recover --server 127.0.0.1:1", "--server: is not an option of cluster recover"),
    ("cluster conflicts --user ann", "--user: is not an option of cluster conflicts"),
    ("cluster reset --tls", "--tls: is not an option of cluster reset"),
    ("cluster token --data data --tls", "this command uses the control socket on this machine; remove the options for TLS")])
def test_an_option_that_would_be_ignored_is_refused(home, line, message):
    done = herald_run(home, *line.split())
    assert done.returncode == USAGE and message in done.stderr, done


def test_a_command_that_asks_nothing_accepts_yes(site):
    done = site.run("cluster", "status", "--yes")
    assert done.returncode == REFUSED and "not part of a cluster" in done.stderr


def test_a_command_that_erases_a_message_history_asks_on_a_terminal(site):
    name = new_name()
    assert site.run("create", name, "Ida").returncode == site.run("group", "add", name).returncode == DONE
    for line in [f"group delete {name}", f"group options {name} --max-age 1d", f"message purge --by {name}",
                 f"user erase {name}"]:
        status, shown = site.on_terminal("\n", *line.split())
        assert status == REFUSED and QUESTION in shown and "nothing was changed; --yes" in shown, (line, shown)
    assert "max age default" in site.run("group", "options", name).stdout


def test_deleting_a_user_or_a_setting_does_not_ask_on_a_terminal(site):
    name = new_name()
    assert site.run("create", name, "Ida").returncode == site.run("settings", "set", name, "blue").returncode == DONE
    for words in (["delete", name], ["settings", "delete", name]):
        status, shown = site.on_terminal("n\n", *words)
        assert status == DONE and QUESTION not in shown, (words, shown)
    assert DONE not in (site.run("lookup", name).returncode, site.run("settings", "get", name).returncode)


def test_the_age_limit_of_a_room_asks_only_when_it_is_lowered(start, home):
    site = Site(start(), home)
    site.run("group", "add", "ops")

    def asks(age):
        status, shown = site.on_terminal("y\n", "group", "options", "ops", "--max-age", age)
        assert status == DONE and f"max age {age}" in shown, shown
        return QUESTION in shown

    assert [asks(age) for age in ("7d", "7d", "9d", "2d", "default")] == [True, False, False, True, False]
    assert site.run("settings", "set", "herald.history.age", "30d").returncode == DONE
    assert [asks(age) for age in ("90d", "default", "7d", "default")] == [False, True, True, False]


def test_a_group_without_messages_is_deleted_after_yes_or_without_a_terminal(site):
    name = new_name()
    for answer, options in (("y\n", []), ("", ["--yes"])):
        site.run("group", "add", name)
        status, shown = site.on_terminal(answer, "group", "delete", name, *options)
        assert status == DONE and (QUESTION in shown) == bool(answer) and name not in site.run("group", "list").stdout
    site.run("group", "add", name)
    done = site.run("group", "delete", name)
    assert (done.stdout, done.stderr) == (f"{name}: deleted the group and all its messages\n", "")


def test_a_terminal_and_a_pipe_get_the_same_words(site):
    name = new_name()
    site.run("create", name, "Ida")
    assert f"{name}: created" in site.on_terminal("", "group", "add", name, name)[1]
    assert "is no longer a member" in site.on_terminal("", "group", "remove", name, name)[1]
    assert site.run("group", "add", f"{name}2").stdout == f"{name}2: created\n"


def test_create_prints_the_name_that_it_chose(site):
    name = new_name()
    said = site.run("create", name).stderr
    assert f'the full name is "{json.loads(site.run("lookup", name, "--json").stdout)["name"]}"' in said
    assert site.run("create", new_name(), "Ida").stderr == ""


def test_registering_with_save_says_how_to_make_the_user_the_default(site):
    name, password = new_name(), new_secret()
    assert f"herald login {name} --save" in site.run("register", name, "--password", password, "--save").stderr


def test_the_short_port_option_is_not_silently_taken_for_a_count(site):
    port = site.server.http_port
    assert f"use --limit {port}" in site.run("history", "-s", "127.0.0.1", "-n", port).stderr
    assert "--limit" not in site.run("history", "-s", "127.0.0.1", "--numport", port).stderr
    with socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))
        done = site.run("list", "users", "-s", "127.0.0.1", "-n", closed.getsockname()[1])
    assert done.returncode == UNREACHABLE and "-n sets the port" in done.stderr


def test_a_restore_prints_the_time_of_the_backup(site, tmp_path):
    assert site.run("backup", tmp_path / "backup").returncode == DONE
    done = site.run("restore", tmp_path / "backup", "--data", tmp_path / "new")
    assert re.search(r"accounts? as of \d{4}-\d\d-\d\dT", done.stderr)

"""`herald` creates, converts and shows guests, and its chat commands work for them. All names are invented."""

import json
import shlex

import pytest
from herald_harness.command import DONE, REFUSED, USAGE, herald, herald_run, terminal_lines, url
from herald_harness.window import Window

PASSWORD = "a long password"


class Company:
    """ann is a full user, and carl is a guest. Both are in the private room atlas."""

    def __init__(self, server, home):
        self.server, self.home = server, home
        self.admin("user", "add", "ann", "--new-password", PASSWORD)
        self.admin("user", "add", "carl", "Carl Ostrow", "--guest", "--expires", "90d", "--new-password", PASSWORD)
        self.as_user("ann", "room", "create", "atlas", "--private")
        self.admin("room", "add", "atlas", "carl")

    def run(self, *words, status=DONE, **more):
        done = herald_run(self.home, *words, **more)
        assert done.returncode == status, done
        return done

    def admin(self, *words, **more):
        return self.run(*words, "--data", self.server.directory, **more)

    def as_user(self, login, *words, **more):
        return self.run(*words, "--server", url(self.server), "--user", login, "--password", PASSWORD, **more)


@pytest.fixture
def company(start, home):
    return Company(start(), home)


@pytest.mark.long
def test_lists_and_details_mark_a_guest(company):
    assert "\nguest     yes\n" in (details := company.admin("user", "show", "carl").stdout) and "rooms     @atlas" in details
    assert "guest" not in company.admin("user", "show", "ann").stdout
    assert json.loads(company.admin("user", "list", "--guest", "--json").stdout)["login"] == "carl"
    table = terminal_lines(company.home, "user", "list", "--data", company.server.directory)
    assert [line.split()[0] for line in table if "guest" in line] == ["carl"]
    assert "carl (guest)" in company.as_user("ann", "room", "members", "atlas").stdout


def test_a_conversion_lists_what_the_guest_keeps(company):
    company.admin("group", "add", "staff", "ann")
    said = company.admin("user", "modify", "ann", "--guest", "yes").stderr
    assert "keeps these rooms: @atlas;" in said and "with their rooms and applications: staff;" in said
    assert "is signed out and loses all moderator roles" in said
    company.admin("room", "remove", "atlas", "carl")
    assert "is in no room" in company.admin("user", "modify", "carl", "--guest", "yes").stderr
    company.as_user("ann", "user", "modify", "ann", "--guest", "no", status=REFUSED)
    (said,) = company.admin("user", "modify", "ann", "--guest", "no").stderr.splitlines()
    assert "gets General, the open rooms, the user directory and all applications with --everyone" in said
    assert "guest" not in company.admin("user", "show", "ann").stdout


@pytest.mark.long
def test_adding_a_guest_to_a_group_names_what_the_group_gives(company):
    company.as_user("ann", "room", "create", "lunch")
    assert "guest" not in company.admin("group", "add", "devs", "ann").stderr
    company.admin("group", "options", "devs", "--room", "lunch")
    company.admin("app", "add", "gitea", "--directory", "--group", "devs")
    company.admin("app", "add", "wiki", "--directory", "--everyone")
    for words in ("group", "add", "devs", "carl"), ("user", "add", "dora", "--guest", "--group", "devs"):
        said = company.admin(*words).stderr
        assert "sees the room and the members of devs" in said and "also its guests: gitea\n" in said, said
        assert "do not join the default rooms of devs: @lunch;" in said


@pytest.mark.parametrize("words", [("add", "dora", "--guest", "no"), ("add", "dora", "--guest", "Off"), ("list", "--guest", "no"),
                                   ("modify", "dora", "--guest"), ("modify", "dora", "--guest", "maybe")])
def test_a_misplaced_or_missing_value_is_refused(home, words):
    done = herald_run(home, "user", *words, "--data", home)
    assert done.returncode == USAGE and "herald: --guest: " in done.stderr and "unknown" not in done.stderr, done


def test_the_chat_commands_work_for_a_guest(company):
    company.as_user("ann", "post", "--to", "@general", "door code")
    company.as_user("ann", "post", "--to", "@atlas", "wiring plan")
    expected = {("post", "--to", "@atlas", "thanks"): "", ("post", "--with", "ann", "a question"): "",
                ("history",): "wiring plan", ("history", "--search", "plan from:ann"): "wiring plan",
                ("history", "--with", "ann"): "a question",
                ("history", "--unread", "--mark-read", "--to", "@atlas"): "", ("rooms",): "@atlas", ("room", "list"): "@atlas",
                ("room", "members", "atlas"): "ann", ("room", "joins", "atlas"): "carl", ("user", "show", "ann"): "ann",
                ("user", "show", "carl"): "guest", ("group", "list"): "", ("room", "leave", "atlas"): "left"}
    for words, text in expected.items():
        done = company.as_user("carl", *words)
        assert text in done.stdout and "door code" not in done.stdout and done.stderr == "", done


@pytest.mark.long
def test_hints_name_a_way_that_is_open_to_a_guest(company):
    assert "as a guest: herald room members NAME" in company.as_user("carl", "user", "show", "zed", status=REFUSED).stderr
    assert "a guest must ask a moderator" in company.as_user("carl", "post", "--to", "@merger", "x", status=REFUSED).stderr


@pytest.mark.long
def test_only_a_terminal_is_told_that_everyone_excludes_guests(company):
    company.admin("group", "add", "devs")
    company.admin("app", "add", "wiki", "--directory", "--everyone", "--group", "devs")
    for words, shown, piped in ((["list"], "devs, everyone except guests", "wiki  devs  everyone\n"),
                                (["show", "wiki"], "yes, except guests", "\neveryone       yes\n")):
        assert shown in "\n".join(terminal_lines(company.home, "app", *words, "--data", company.server.directory))
        assert piped in company.admin("app", *words).stdout


@pytest.mark.long
def test_a_guest_saves_a_login_and_a_command_without_a_room_names_the_remedy(company):
    words = "login", "carl", "--server", url(company.server), "--save", "--password"
    company.run(*words, "a wrong password", status=REFUSED)
    assert company.run(*words, PASSWORD).stdout == f"logged in as carl at {company.server.address}\n"
    assert "@atlas" in company.run("rooms").stdout
    for command in ("post", "hello"), ("follow",):
        said = company.run(*command, status=REFUSED).stderr
        assert "add --to GROUP" in said and "password" not in said


@pytest.mark.long
def test_a_guest_chats_and_the_chat_says_that_guests_read_the_room(company, start):
    def open_chat(login, *words):
        command = [herald(), "chat", "--server", url(company.server), "--user", login, "--password", PASSWORD, *words]
        return start.keep(Window(company.home, shlex.join(map(str, command))))

    company.as_user("carl", "post", "--with", "ann", "a question")
    carl, ann = open_chat("carl", "--with", "ann"), open_chat("ann", "--to", "@atlas")
    carl.wait_last("^>")
    carl.line("/rooms")
    carl.wait("/to @atlas")
    carl.line("/to @atlas")
    ann.wait("guests read this room")
    carl.wait("this is the room @atlas")
    carl.line("wiring plan")
    ann.wait("carl: wiring plan")
    ann.line("/with carl")
    ann.wait("this user is a guest")
    assert not carl.seen("@general|failed|refused")

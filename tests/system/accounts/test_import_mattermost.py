"""`herald user import` and the web UI read the users of Mattermost's bulk export. All names are invented."""

import contextlib
import csv
import json
import re
from pathlib import Path

import pytest
from herald_harness import eventually, new_name
from herald_harness.command import DONE, REFUSED, Command, url
from herald_harness.importer import Importer

MIB = 1024 * 1024
VERSION = {"type": "version", "version": 1, "info": {"generator": "mattermost-server", "version": "11.1.0"}}


@pytest.fixture(params=["command", "http"])
def importer(request, shared, home, tmp_path):
    return Importer(request.param, shared, home, tmp_path)


@pytest.fixture
def command(shared, home, tmp_path):
    return Importer("command", shared, home, tmp_path)


def item(kind, **fields):
    return {"type": kind, kind: fields}


def user(login, channels=1, **fields):
    memberships = [{"name": f"channel-{number}", "roles": "channel_user", "notify_props": {"desktop": "default"}}
                   for number in range(channels)]
    return item("user", **{"username": login, "email": f"{login}@example.org", "auth_service": None, "nickname": "",
                           "first_name": "Ann", "last_name": "Lee", "roles": "system_user",
                           "teams": [{"name": "staff", "channels": memberships}], **fields})


def post(size=10):
    """The reply nests deeper than the JSON of a request may."""
    reply = {"user": "ann", "props": {"attachments": [{"fields": [{"title": "}]\\"}]}]}}
    return item("post", team="staff", channel="channel-0", user="ann", message="x" * size, replies=[reply])


def export(*items, end="\n"):
    return "".join(json.dumps(one, separators=(",", ":")) + end for one in items)


@pytest.mark.parametrize("mark, end", [("", "\n"), ("\ufeff", "\r\n")], ids=["clean", "windows"])
def test_a_piped_export_creates_members_and_guests_with_passwords_and_disables_leavers(command, tmp_path, mark, end):
    member, busy, guest, leaver, bot = logins = [new_name() for _ in range(5)]
    text = export(VERSION, item("role", name="system_user"), item("team", name="staff"), user(member, delete_at=0),
                  user(busy, channels=40_000), user(guest, roles="system_guest", delete_at=0),
                  user(leaver, delete_at=1769002017207), item("bot", username=bot, owner=member), post(5 * MIB), end=end)
    sheet = tmp_path / "sheet.csv"
    done = command.command("-", "--format", "jsonl", "--email-verified", "yes", "--passwords", sheet, input=mark + text)
    assert done.returncode == DONE and "entries skipped because they are not users: 5" in done.stderr, done.stderr
    *accounts, no_account = map(command.user, logins)
    assert no_account is None
    assert [one.get("disabled") for one in accounts] == [None, None, None, True]
    assert [one.get("guest") for one in accounts] == [None, None, True, None]
    assert [(one["email"], one["email_verified"]) for one in accounts] == [(f"{one}@example.org", True) for one in logins[:4]]
    passwords = {row["login"]: row["password"] for row in csv.DictReader(sheet.read_text("utf-8-sig").splitlines())}
    assert {login for login, password in passwords.items() if password} == {member, busy, guest}
    assert command.signs_in(busy, passwords[busy])


def test_a_taken_login_does_not_lead_to_an_update_of_all_users(command):
    """An update would rename or disable the accounts of other people with the same logins."""
    login = new_name()
    assert command.command("-", "--format", "csv", input=f"login,name\n{login},Another Person\n").returncode == DONE
    done = command.command("-", "--format", "jsonl", input=export(VERSION, user(login)))
    assert done.returncode == REFUSED and "preview of herald message import" in done.stderr, done.stderr
    assert "--update" not in done.stderr


@pytest.mark.parametrize("has_address", [True, False])
def test_an_update_gives_a_nameless_users_address_to_no_account_until_an_admin_confirms_it(importer, has_address):
    login = importer.add(name="Another Person", **({"email": f"{new_name()}@example.org"} if has_address else {}))
    before, text = importer.user(login), export(VERSION, user(login, first_name="", last_name=""))
    report = importer.report(text, "update", "verified", name="import.jsonl")
    assert importer.user(login) == before and f"herald user modify {login} --email {login}@example.org" in report, report
    importer.modify(login, email=f"{login}@example.org")
    importer.report(text, "update", "verified", name="import.jsonl")
    assert importer.user(login)["email_verified"]


@pytest.mark.parametrize("version", [[VERSION], [{"type": "version", "version": 1}]], ids=["mattermost", "mmetl"])
def test_users_may_come_before_and_after_long_posts(importer, version):
    first, busy, last, bot = logins = [new_name() for _ in range(4)]
    text = export(*version, item("channel", team="staff", name="channel-0"), post(), post(100_000), user(first),
                  user(busy, channels=2000), item("bot", username=bot), post(100_000), user(last))
    assert importer("import.jsonl", text)[0]
    assert [bool(importer.user(login)) for login in logins] == [True, True, True, False]


def test_a_part_of_an_export_may_begin_with_a_long_user_and_creates_no_bot(importer):
    busy, bot = new_name(), new_name()
    assert importer("part.jsonl", export(user(busy, channels=2000), item("bot", username=bot)))[0]
    assert importer.user(busy) and not importer.user(bot)


@pytest.mark.parametrize("size", [10, 100_000])
def test_an_export_that_ends_inside_a_post_is_reported(importer, size):
    login = new_name()
    accepted, report = importer("import.jsonl", export(VERSION, user(login), post(size))[:-3])
    assert not accepted and "line 3: the line is not one complete JSON object" in report, report
    assert importer.user(login)


def test_a_user_above_the_limit_is_refused_and_later_users_are_created(command):
    huge, later = new_name(), new_name()
    done = command.command("-", "--format", "jsonl", input=export(VERSION, user(huge, channels=60_000), user(later)))
    assert done.returncode == REFUSED and "line 2: the user's line is longer than 4 MiB" in done.stderr, done.stderr
    assert command.user(later) and not command.user(huge)


@contextlib.contextmanager
def piped_import(command):
    words = "user", "import", "-", "--format", "jsonl"
    with contextlib.closing(Command(command.home, *words, HERALD_SERVERS=url(command.server), HERALD_TOKEN=command.token)) as run:
        yield run
        run.end_input()
        run.expect_exit(DONE)


def test_the_last_users_are_created_before_the_posts_are_read(command):
    """Their requests would otherwise time out while the command reads gigabytes of posts."""
    logins = [new_name() for _ in range(3)]
    with piped_import(command) as run:
        run.type(export(VERSION, *map(user, logins), post()))
        eventually(lambda: all(map(command.user, logins)), "the users exist while the pipe is open")


def test_a_long_post_takes_no_memory(command):
    def peak_after(*items):
        login = new_name()
        run.type(export(*items, user(login), post()))
        eventually(lambda: command.user(login), "the command has read all lines")
        return int(re.search(r"VmHWM:\s+(\d+) kB", Path(f"/proc/{run.process.pid}/status").read_text())[1]) * 1024

    with piped_import(command) as run:
        before = peak_after(VERSION)
        assert peak_after(post(32 * MIB)) - before < 8 * MIB

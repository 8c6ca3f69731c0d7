"""Lists keep guests as guests, and no list makes a guest a full user by accident. All names are invented."""

import csv
import json

import pytest
from herald_harness import Http, control, new_name
from herald_harness.command import DONE, REFUSED, herald_run, url
from herald_harness.importer import Importer


@pytest.fixture(params=["command", "http"])
def importer(request, shared, home, tmp_path):
    return Importer(request.param, shared, home, tmp_path)


def flags(importer, login):
    return {flag for flag in ("guest", "disabled") if importer.user(login).get(flag)}


def mattermost(login, **fields):
    return json.dumps({"type": "user", "user": {"username": login, "roles": "system_guest", "delete_at": 0} | fields}) + "\n"


def test_the_column_creates_an_enabled_guest_and_refuses_an_unclear_value(importer):
    guest, full, unclear, group = (new_name() for _ in range(4))
    report = importer.report(f"login,guest,groups\n{guest},yes,{group}\n{full},,{group}\n{unclear},maybe,\n")
    assert (flags(importer, guest), flags(importer, full), importer.user(unclear)) == ({"guest"}, set(), None)
    assert "neither yes nor no; correct it" in report and "--columns guest=" not in report
    assert importer.user(guest)["groups"] == [group]


def test_new_guests_with_groups_share_one_note(importer):
    group = new_name()
    lines = "".join(f"{new_name()},{value},{group}\n" for value in ("no", "yes", "yes"))
    report = importer.report(f"login,guest,groups\n{lines}")
    (note,) = (line for line in report.splitlines() if "is a guest, and gets the room and the applications of each" in line)
    assert ("line 3 and 1 more: " if importer.way == "command" else "line 3: ") in note


def test_a_number_or_a_date_is_unclear_and_a_type_of_user_is_not(importer):
    expected = {"Yes": {"guest"}, "TRUE": {"guest"}, "x": {"guest"}, "1": {"guest"}, "Guest": {"guest"},
                "0": set(), "Member": set(), "2": None, "4": None, "2026-01-31": None}
    logins = {value: new_name() for value in expected}
    importer.report("login,Guest user\n" + "".join(f"{login},{value}\n" for value, login in logins.items()))
    assert {value: importer.user(login) and flags(importer, login) for value, login in logins.items()} == expected


def test_a_column_guest_that_was_chosen_for_the_name_marks_nobody(importer):
    login = new_name()
    importer.report(f"login,Guest\n{login},Mia Weber\n", columns="name=Guest")
    assert importer.user(login)["name"] == "Mia Weber" and flags(importer, login) == set()


def test_a_mattermost_guest_without_a_team_is_a_disabled_guest(importer):
    member, former = new_name(), new_name()
    report = importer.report(mattermost(member) + mattermost(former, teams=None), name="export.jsonl")
    assert (flags(importer, member), flags(importer, former)) == ({"guest"}, {"guest", "disabled"}) and "roles" not in report


def test_any_import_marks_a_disabled_account_but_only_an_update_an_enabled_one(importer):
    disabled, enabled, namesake = importer.add(disabled=True), importer.add(), importer.add(disabled=True, name="Mia Weber")
    text = mattermost(disabled) + mattermost(enabled) + mattermost(namesake, first_name="Carl", last_name="Ostrow")
    for preview, result in (["preview"], {"disabled"}), ([], {"disabled", "guest"}):
        report = importer.report(text, *preview, name="export.jsonl")
        assert f"{disabled} becomes a guest" in report and f"{enabled} is a guest in the file but stays a full user" in report
        assert (flags(importer, disabled), flags(importer, enabled)) == (result, set())
    importer.report(text, "update", name="export.jsonl")
    assert (flags(importer, enabled), flags(importer, namesake)) == ({"guest"}, {"disabled"})


def test_only_an_update_with_the_uuid_and_a_no_makes_a_guest_a_full_user(importer):
    login, group = importer.add(guest=True), new_name()
    uuid = importer.user(login)["uuid"]
    assert "is a guest, and gets the room and" in importer.report(f"login,uuid,groups\n{login},{uuid},{group}\n", "update")
    importer.report(f"login,uuid,guest\n{login},{uuid},\n", "update")
    importer.report(mattermost(login, roles="system_user"), "update", name="export.jsonl")
    assert "stays a guest" in importer.report(f"login,guest\n{login},no\n", "update")
    assert "stays a guest" in importer.report(f"login,uuid,guest\n{login},{uuid},no\n")
    assert flags(importer, login) == {"guest"}
    assert "becomes a full user" in importer.report(f"login,uuid,guest\n{login},{uuid},no\n", "update")
    assert flags(importer, login) == set()


def test_no_line_makes_an_admin_or_a_bot_a_guest(importer):
    admin, bot, new = importer.add(password="a long password"), importer.add(bot=True, disabled=True), new_name()
    assert control(importer.server, command="admin_add", login=admin)["ok"]
    text = f"login,guest,bot\n{admin},yes,\n{bot},yes,\n{new},yes,yes\n"
    for options, refusals in ([], 1), (["update"], 3):
        report = importer.report(text, *options, columns="bot=bot")
        assert report.count("a guest cannot be an admin or a bot") == refusals and "--guest yes" not in report
        assert report.count("stays a full user, because an admin or a bot cannot be a guest") == 3 - refusals
        assert (flags(importer, admin), flags(importer, bot), importer.user(new)) == (set(), {"disabled"}, None)


@pytest.mark.open
def test_an_open_server_gets_disabled_guests_and_keeps_those_that_an_admin_has_enabled(importer):
    login = new_name()
    text = f"login,guest\n{login},yes\n"
    assert "an open server cannot limit guests" in importer.report(text)
    assert flags(importer, login) == {"guest", "disabled"}
    importer.modify(login, disabled=False)
    importer.report(text, "update")
    assert flags(importer, login) == {"guest"}


@pytest.mark.open
def test_only_an_admin_imports_a_guest(shared, home):
    done = herald_run(home, "import", "-", "--format", "csv", input="login,guest\ncarl,yes\n", HERALD_SERVERS=url(shared))
    assert done.returncode == REFUSED and "only an admin can import a guest" in done.stderr


@pytest.mark.open
@pytest.mark.parametrize("way", ["command", "http"])
def test_a_self_registered_guest_who_becomes_a_full_user_is_guarded_like_one(start, home, tmp_path, way):
    site = Importer(way, start(), home, tmp_path)
    with Http(site.server) as http:
        uuid = http.request("POST", "/v1/identities", {"login": "carl", "password": "a long password"}).json["uuid"]
    site.modify("carl", guest=True)
    assert herald_run(home, "app", "add", "wiki", "--directory", "--everyone", "--data", site.server.directory).returncode == DONE
    assert "the application wiki admits" in site.report(f"login,uuid,guest,groups\ncarl,{uuid},no,staff\n", "update")
    assert flags(site, "carl") == {"guest"}


def test_guests_are_missing_only_from_a_file_that_has_guests(start, home, tmp_path):
    site = Importer("command", start(), home, tmp_path)
    guest, leaver = site.add(guest=True), site.add()
    for text, missing in ("login\nann\n", leaver), ("login,guest\nann,\ncarl,yes\n", guest):
        assert site.pieces(text.encode(), preview="true", update="true", moves="true")[0]["first_missing"] == [missing]
        report = site.report(text, "disable_missing", "yes")
        assert "disabled" in flags(site, missing) and ("disabled" in flags(site, guest)) == (missing == guest)
        assert (f"because the file has no guests: {guest}" in report) == (missing == leaver)


@pytest.mark.long
@pytest.mark.parametrize("kind", ["csv", "jsonl"])
def test_an_export_moves_guests_and_an_older_export_changes_none(start, home, tmp_path, kind):
    old, new = (Importer("command", start(), home, tmp_path) for _ in range(2))
    guest, full = old.add(), old.add()

    def export():
        return herald_run(home, "export", "--format", kind, "--data", old.server.directory).stdout

    older = export()
    old.modify(guest, guest=True)
    old.report(older, "update", name=f"users.{kind}")
    new.report(export(), name=f"users.{kind}")
    for site in old, new:
        assert (flags(site, guest), flags(site, full)) == ({"guest"}, set())


@pytest.mark.long
def test_the_mirror_follows_a_conversion(start, home, tmp_path):
    site, folder = Importer("command", start(), home, tmp_path), tmp_path / "mirror"
    login = site.add()
    for is_guest in False, True, False:
        site.modify(login, guest=is_guest)
        assert herald_run(home, "mirror", folder, "--once", "--data", site.server.directory).returncode == DONE
        (row,) = csv.DictReader((folder / "accounts.csv").read_text("utf-8-sig").splitlines())
        assert (row.get("guest") == "yes", "guest" in json.loads((folder / "accounts.jsonl").read_text())) == (is_guest, is_guest)

"""Each refusal in the years of a school says what to type next, and that works. All names are invented."""

import csv
import json
import re
import shlex

import pytest
from herald_harness import Server, new_name
from herald_harness.command import DONE, herald_run
from herald_harness.importer import Importer, manual_recipe, recipe_in

PASSWORD = "a long password"
YEARLY = "verified", "replace_groups"


@pytest.fixture(scope="module")
def server(tmp_path_factory):
    """Has an application, so that former logins are reserved."""
    server = Server(tmp_path_factory.mktemp("remedies") / "data")
    home = tmp_path_factory.mktemp("home")
    added = herald_run(home, "app", "add", "wiki", "--directory", "--everyone", "--data", server.directory)
    assert added.returncode == DONE, added
    yield server
    server.finish()


@pytest.fixture(params=["command", "http"])
def site(request, server, home, tmp_path):
    return Importer(request.param, server, home, tmp_path)


def run(site, *words):
    done = herald_run(site.home, *words[:2], "--data", site.server.directory, *words[2:])
    assert done.returncode == DONE, done
    return done.stdout


def paste(site, report, command):
    run(site, *shlex.split(re.search(f"herald ({command} (?!LOGIN)[^;\n]*)", report)[1]))


def refusal(site, login, text, *options, **more):
    """Returns the report, after it has checked that the dry run agrees and that the account stays as it is."""
    before = site.user(login)
    predicted, report = site.report(text, *options, "preview", **more), site.report(text, *options, **more)
    assert predicted == report and site.user(login) == before
    return report


def pupil(site, **fields):
    return site.add(name="Jon Lee", email=f"{new_name()}@example.org", email_verified=True, password=PASSWORD, **fields)


@pytest.mark.parametrize("name, group, disabled, prefix", [
    ("Jon O'Neil $HOME", "", False, ""), ("Jon Berg", "8b", False, "-"), ("Jon Berg", "8b", True, ""), ("", "8b", True, "")],
    ids=["marriage", "marriage and new class", "returning pupil", "list without names"])
def test_the_same_person_keeps_the_account(site, name, group, disabled, prefix):
    login, address = pupil(site, login=prefix + new_name(), disabled=disabled), f"{new_name()}@example.org"
    text = f"login,name,email,groups\n{login},{name},{address},{group}\n"
    paste(site, refusal(site, login, text, *YEARLY), "user modify")
    site.report(text, *YEARLY)
    assert site.user(login).get("disabled", False) == disabled
    run(site, "user", "enable", "--", login)
    user = site.user(login)
    assert (user["name"], user["email"], user["email_verified"]) == (name or "Jon Lee", address, True)
    assert user.get("groups", [""]) == [group] and site.signs_in(login, PASSWORD)


@pytest.mark.parametrize("name, group, fields", [
    ("Jade Lin", "", {}), ("", "5b", {}), ("Jade Lin", "5b", {}), ("Jade Lin", "5b", {"disabled": True})])
def test_another_person_gets_a_new_account(site, name, group, fields):
    login, address = pupil(site, **fields), f"{new_name()}@example.org"
    uuid, text = site.user(login)["uuid"], f"login,name,email,groups\n{login},{name},{address},{group}\n"
    report = refusal(site, login, text, *YEARLY)
    assert recipe_in(report, login) == manual_recipe(login)
    for words in manual_recipe(login):
        run(site, *words)
    site.report(text, *YEARLY)
    assert site.user(f"{login}.former1")["uuid"] == uuid and site.user(login)["email"] == address
    assert not site.signs_in(login, PASSWORD)


@pytest.mark.parametrize("deleted", [False, True])
def test_a_reserved_login_is_refused_with_its_owner(site, deleted):
    login, present = pupil(site), new_name()
    run(site, "user", *(["delete", login] if deleted else ["modify", login, "--login", present]))
    text = f"login,name\n{login},Jon Lee\n"
    for options in [], ["update"]:
        report = refusal(site, login, text, *options)
        assert (f"{login}, deleted:" if deleted else f"{login}, renamed to {present}:") in report and "is reserved" in report
    paste(site, report, "app release")
    assert site.report(text) == "" and site.user(login)


def export(site, form, logins):
    """Returns the file's name, its text and the value of --columns."""
    if form == "JSON":
        return "a.jsonl", "".join(json.dumps(site.user(login)) + "\n" for login in logins), ""
    if form == "API":
        return "a.json", json.dumps([{"login": login, "disabled": False, "has_password": False} for login in logins]), ""
    if form == "web UI of 0.4.0":
        return "a.csv", "login,name,disabled,last_active,has_password,second_factors\n" + "".join(
            f"{login},Jon Lee,no,never,no,\n" for login in logins), ""
    lines = run(site, "user", "export", "--format", "csv").splitlines()
    rows = [row for row in csv.reader(lines) if row[0] in ("login", *logins)]
    if form == "CSV":
        return "a.csv", "".join(",".join(row) + "\n" for row in rows), ""
    text = re.sub(r"\d{4}-\d\d-\d\dT[^;]*Z", "31.01.2026 08:00", "".join(";".join(row) + "\r\n" for row in rows))
    return "a.csv", "\ufeff" + text, re.search(r"--columns (\S+)", site.report(text, "update"))[1]


@pytest.mark.parametrize("form", ["CSV", "JSON", "API", "web UI of 0.4.0", "spreadsheet"])
def test_an_old_export_brings_no_leaver_back(site, form):
    deleted, disabled = pupil(site), pupil(site)
    name, text, columns = export(site, form, [deleted, disabled])
    run(site, "user", "delete", deleted)
    run(site, "app", "release", deleted)
    site.modify(disabled, disabled=True)
    report = refusal(site, disabled, text, "update", name=name, columns=columns)
    assert "comes from an export" in report and "without --update" in report and re.search("stays? disabled", report)
    assert not site.user(deleted) and not site.signs_in(disabled, PASSWORD)
    site.report(text, name=name, columns=columns)
    assert site.user(deleted)


def test_a_line_that_the_admin_adds_to_an_export_creates_an_account(site):
    login = new_name()
    site.report(f"login,uuid,created_at,modified_at,created_from,has_password\n{login},,2026-01-31 08:00,,,\n", "update")
    assert site.user(login)


@pytest.mark.parametrize("successor", ["Jon Lee", "Jade Lin"])
def test_an_old_export_leaves_the_next_owner_of_a_login_alone(site, successor):
    login = pupil(site)
    run(site, "group", "add", new_name(), login)
    _, text, _ = export(site, "CSV", [login])
    run(site, "user", "modify", login, "--login", new_name())
    run(site, "app", "release", login)
    site.add(login=login, name=successor)
    for options in [], ["update"]:
        assert "has another UUID" in refusal(site, login, text, *options)
    assert site.way == "http" or "match no account" in site.report(text, "update", "disable_missing", "preview")


def test_an_old_export_without_uuids_does_not_undo_a_marriage(site):
    login = pupil(site)
    _, text, _ = export(site, "web UI of 0.4.0", [login])
    site.modify(login, name="Jon Berg", email="berg@example.org")
    assert re.search("(?s)export the users again.*herald user modify", refusal(site, login, text, "update"))


def test_a_line_that_was_refused_before_an_interruption_stops_the_disabling(start, home, tmp_path):
    site = Importer("command", start(), home, tmp_path)
    missing, options = [site.add() for _ in range(12)], ("update", "disable_missing", "yes")
    assert "to resume" in site.report('login\nann\ntwo words\n"' + "x" * 20000, *options)
    for cause in "could be about any user; correct", "match no account and could be about any user: two words; correct":
        assert cause in site.report("login\nann\ntwo words\n", *options) and "disabled" not in site.user(missing[0])
    assert ", ".join(missing) in site.report("login\nann\n", *options) and site.user(missing[0])["disabled"]


@pytest.mark.parametrize("name, cause", [("a.csv", "already exists"), ("absent/sheet.csv", "cannot write"), ("sheet.csv", "")])
def test_a_dry_run_warns_about_an_unusable_password_sheet(server, home, tmp_path, name, cause):
    site, file = Importer("command", server, home, tmp_path), tmp_path / "a.csv"
    file.write_text(f"login\n{new_name()}\n")
    dry = site.command(file, "--passwords", tmp_path / name, "--dry-run")
    assert dry.returncode == DONE and cause in dry.stderr and not (tmp_path / "sheet.csv").exists()
    assert dry.stderr == (site.command(file, "--passwords", tmp_path / name).stderr if cause else "")


def test_a_dry_run_counts_missing_users_like_the_import(start, home, tmp_path):
    site = Importer("command", start(), home, tmp_path)
    site.add()
    text = f"login,name\nann,Ann\n{site.add(name='Jon Lee', disabled=True)},Jon Lee\n"
    options = "update", "disable_missing"
    for more in [], ["yes"]:
        report = site.report(text, *options, *more, "preview")
        assert "1 of 2 existing users" in report and "with --yes and without --dry-run" in report
    assert "1 of 2 existing users" in site.report(text, *options, "yes")


def test_all_doubtful_lines_of_a_run_share_one_piece_of_advice(server, home, tmp_path):
    site = Importer("command", server, home, tmp_path)
    lines = [f"{pupil(site)},Jade Lin,{new_name()}@example.org,5b", f"{pupil(site)},Jade Lin,,5b",
             f"{pupil(site, disabled=True)},Jade Lin,,5b", f"{site.add(bot=True)},Jade Lin,,"]
    report = site.report("\n".join(["login,name,email,groups", *lines]), *YEARLY)
    assert (report.count("refused, because"), report.count(": herald user modify")) == (1, 4)


def test_a_dry_run_says_how_to_keep_the_account_of_a_user_with_a_new_login(server, home, tmp_path):
    site = Importer("command", server, home, tmp_path)
    old, new = site.user(pupil(site)), new_name()
    text = f"login,name,email\n{new},Jon Lee,{old['email']}\n"
    paste(site, site.report(text, *YEARLY, "preview").replace("OLD", old["login"]).replace("NEW", new), "user modify")
    assert site.report(text, *YEARLY) == "" and site.user(new)["uuid"] == old["uuid"]


def test_the_help_explains_the_headings_that_replace_a_login(home):
    assert re.search(r"\n  \(if no login\) +uid, ", herald_run(home, "user", "import", "--help").stdout)


def test_a_dry_run_accepts_the_password_sheet_of_an_interrupted_import(server, home, tmp_path):
    site, file = Importer("command", server, home, tmp_path), tmp_path / "a.csv"
    text, sheet = f"login\n{new_name()}\n", tmp_path / "sheet.csv"
    file.write_text(text + '"' + "x" * 20000)
    assert "to resume" in site.command(file, "--passwords", sheet).stderr and sheet.exists()
    file.write_text(text)
    assert site.command(file, "--passwords", sheet, "--dry-run").stderr == ""


@pytest.mark.parametrize("name", ["", "Jade Lin"])
def test_a_doubtful_line_disables_a_leaver_and_adds_no_group(site, name):
    login = site.add(name="Jon Lee", email="jon@example.org")
    text = f"login,name,email,groups,disabled\n{login},{name},{'' if name else 'home@example.org'},staff,yes\n"
    if site.way == "command":
        (site.folder / "a.csv").write_text(text)
        assert "staff" not in site.command(site.folder / "a.csv", "--update", "--dry-run").stdout
    assert "joins no group" in site.report(text, "update")
    user = site.user(login)
    assert (user["disabled"], user["name"], user["email"], user.get("groups")) == (True, "Jon Lee", "jon@example.org", None)


def test_an_account_without_a_name_keeps_its_address(site):
    login = site.add(email="jon@example.org")
    text = f"login,name,email\n{login},Jade Lin,{new_name()}@example.org\n"
    paste(site, refusal(site, login, text, *YEARLY), "user modify")
    site.report(text, *YEARLY)
    assert site.user(login)["email_verified"]


def test_disable_missing_creates_no_account_from_an_export(server, home, tmp_path):
    site, login = Importer("command", server, home, tmp_path), new_name()
    assert "comes from an export" in refusal(site, login, f"login,has_password\n{login},yes\n", "disable_missing")


def test_the_route_skips_a_foreign_bot_with_a_short_password(start, home, tmp_path):
    site = Importer("http", start(password_min=8), home, tmp_path)
    text = f"login,status,password\n{new_name()},Bot,"
    assert site.report(text + "short") == site.report(text)


def test_corrected_spellings_need_no_command_and_the_advice_appears_once(site):
    spellings = [("Rene Muller", "René Müller"), ("Anna Lena Koch", "Anna-Lena Koch"), ("Sean O'Neill", "Sean O’Neill")] * 10
    corrected = {site.add(name=old): new for old, new in spellings}
    others, group = [site.add(name="Jana Meier") for _ in range(25)], new_name()
    names = corrected | dict.fromkeys(others, "Jonas Meier")
    report = site.report("login,name,groups\n" + "".join(f"{login},{name},{group}\n" for login, name in names.items()), *YEARLY)
    assert all((site.user(login)["name"], site.user(login)["groups"]) == (name, [group]) for login, name in corrected.items())
    assert re.findall(r"herald user modify (\S+) --name 'Jonas Meier'\n", report) == others
    assert site.way == "http" or report.count("for another person") == 1


def test_a_line_that_disables_a_user_keeps_the_name(site):
    login = pupil(site)
    assert "keeps its name" in site.report(f"login,name,disabled\n{login},Jade Lin,yes\n", "update")
    assert (site.user(login)["name"], site.user(login)["disabled"]) == ("Jon Lee", True)


def test_a_file_of_logins_disables_the_missing_users_and_changes_no_group(start, home, tmp_path):
    site = Importer("command", start(), home, tmp_path)
    teacher, leaver = site.add(name="Tom Berg"), site.add()
    run(site, "group", "add", "staff", teacher)
    site.report(f"login\n{teacher}\n", "disable_missing", "yes")
    assert site.user(leaver)["disabled"] and site.user(teacher)["groups"] == ["staff"] and "disabled" not in site.user(teacher)


def test_another_name_alone_does_not_keep_an_admin_enabled(start, home, tmp_path):
    site = Importer("command", start(), home, tmp_path)
    login = site.add(name="Ada Min")
    run(site, "admin", "add", login)
    (tmp_path / "a.csv").write_text(f"login,name,disabled\n{login},Ada Berg,yes\n")
    run(site, "user", "import", tmp_path / "a.csv", "--update")
    assert (site.user(login)["name"], site.user(login)["disabled"]) == ("Ada Min", True)


@pytest.mark.parametrize("has_application", [False, True])
def test_no_import_creates_the_uuid_of_a_deleted_account_until_it_is_released(site, start, has_application):
    if not has_application:
        site = Importer(site.way, start(), site.home, site.folder)
    for removal, taken in (["delete"], False), (["erase", "--yes"], False), (["delete"], not has_application):
        login, added = pupil(site), new_name()
        uuid, (_, text, _) = site.user(login)["uuid"], export(site, "CSV", [login])
        run(site, "user", *removal, login)
        if taken:
            site.add(login=login, name="Jon Lee")
        for file in text, text.replace(f"\n{login},", f"\n{added},"):
            report = refusal(site, login, file)
            cause = "has another UUID" if taken and file == text else "the UUID of a deleted account"
            assert cause in report and not site.user(added)
        assert (f"release {uuid}\n" in report) == (not has_application and (taken or "erase" in removal))
        paste(site, report, "app release")
        site.report(text.replace(f"\n{login},", f"\n{added},"))
        assert site.user(added)["uuid"] == uuid


def test_a_program_can_still_create_an_account_with_a_deleted_uuid(server, home, tmp_path):
    site = Importer("http", server, home, tmp_path)
    user = site.user(pupil(site))
    run(site, "user", "delete", user["login"])
    assert site.user(site.add(login=user["login"], uuid=user["uuid"]))["uuid"] == user["uuid"]


@pytest.mark.parametrize("name", ["", "General", "gENERAL", "@General"])
def test_a_new_group_with_the_name_of_a_room_refuses_the_line(site, name):
    owner, room, group = site.add(password=PASSWORD), new_name(), new_name()
    run(site, "room", "create", room, "--user", owner, "--password", PASSWORD)
    for login in new_name(), owner:
        report = refusal(site, login, f"login,groups\n{login},{group};{name or '@' + room}\n")
        assert re.search("line 2: .*a room has this name", report)
    assert site.report(f"login,groups\n{room},@{group}\n") == "" and site.user(room)["groups"] == [f"@{group}"]

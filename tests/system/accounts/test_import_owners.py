"""A list keeps each account with its owner. All names are invented."""

import json
import random
import re
import textwrap
import uuid

import pytest
from herald_harness import Http, control, new_name
from herald_harness.command import DONE, herald_run
from herald_harness.importer import Importer
from herald_harness.server import ROOT
from list_story import as_csv, exported

PASSWORD = "a long password"


@pytest.fixture(params=["command", "http"])
def site(request, shared, home, tmp_path):
    return Importer(request.param, shared, home, tmp_path)


def address():
    return f"{new_name()}@example.org"


def refusal(site, login, text, *options, **more):
    """Returns the report, after it has checked that the dry run agrees and that the account stays as it is."""
    before = site.user(login)
    predicted, report = site.report(text, *options, "preview", **more), site.report(text, *options, **more)
    assert predicted == report and site.user(login) == before
    return report


@pytest.mark.parametrize("name, status", [("René Müller", ""), ("Rene Mueller", "active"), ("", "active")])
def test_no_list_enables_the_leavers_account(site, name, status):
    login = site.add(name="René Müller", password=PASSWORD, disabled=True)
    for preview in ["preview"], []:
        assert "herald user enable" in site.report(f"login,name,status\n{login},{name},{status}\n", "update", *preview)
    assert site.user(login)["disabled"] and not site.signs_in(login, PASSWORD)


@pytest.mark.parametrize("options", [[], ["update"]])
@pytest.mark.parametrize("heading, cell", [("name", "Markus Weber"), ("email", "markus@example.org")])
def test_another_name_or_address_alone_refuses_the_line(site, heading, cell, options):
    login = site.add(name="Mia Weber", email=address())
    report = refusal(site, login, f"login,{heading}\n{login},{cell}\n", *options)
    assert "could mean another person" in report and f"herald user modify {login} --{heading} " in report


@pytest.mark.parametrize("options", [[], ["update"]])
def test_a_namesake_with_another_uuid_is_refused_until_the_uuid_is_emptied(site, options):
    login, group = site.add(name="Mia Weber"), new_name()
    line = {"login": login, "name": "Mia Weber", "groups": group, **exported(str(uuid.uuid4()))}
    assert "empty the line's UUID" in refusal(site, login, as_csv([line]), *options)
    site.report(as_csv([line | {"uuid": ""}]), *options)
    assert site.user(login)["groups"] == [group]


def test_a_uuid_column_counts_without_the_other_columns_of_an_export(site):
    login, new, group, foreign = site.add(name="Mia Weber"), new_name(), new_name(), str(uuid.uuid4())
    text = f"login,name,uuid,groups\n{login},Mia Weber,{foreign},{group}\n"
    report = refusal(site, login, text, "update")
    assert "another UUID" in report and "--columns uuid=" in report
    site.report(text, "update", columns="uuid=")
    assert site.user(login)["groups"] == [group]
    for _ in range(2):
        assert site("a.csv", f"login,uuid\n{new},{foreign}\n{login},4711\n")[0] and site.user(new)["uuid"] == foreign


@pytest.mark.parametrize("flag", ["moderator", "muted"])
@pytest.mark.parametrize("fault", [{}, {"created_at": "yesterday"}], ids=["uuid", "unreadable"])
def test_a_refused_namesake_gets_no_flag_in_a_group(shared, home, tmp_path, flag, fault):
    site, group = Importer("command", shared, home, tmp_path), new_name()
    login, other = site.add(name="Mia Weber"), site.add()
    site.report(f"login,groups\n{login},{group}\n{other},{group}\n")
    lines = [site.user(login) | {"uuid": str(uuid.uuid4())} | fault, site.user(other),
             {"group_settings": group, flag: login}, {"group_settings": group, flag: other}]
    reports = [site.report("\n".join(map(json.dumps, lines)), *preview, name="a.jsonl") for preview in (["preview"], [])]
    members = site.ask("GET", f"/v1/groups/{site.ask('GET', f'/v1/groups?name={group}')['uuid']}/members")["members"]
    assert [member["uuid"] for member in members if member.get(flag)] == [site.user(other)["uuid"]]
    assert all("line 3: the user is not" in report for report in reports)


def test_an_edited_export_replaces_names_and_addresses(site):
    old, group = site.user(site.add(name="Mia Weber", email=address(), email_verified=True, password=PASSWORD)), new_name()
    new = old | {"name": "Mia Berg", "email": address(), "groups": [group]}
    assert "taken" in refusal(site, old["login"], json.dumps(new), name="a.jsonl")
    for preview in ["preview"], []:
        assert "refused" not in site.report(json.dumps(new), "update", *preview, name="a.jsonl")
    assert site.user(old["login"]) | {"modified_at": ""} == new | {"modified_at": ""} and site.signs_in(old["login"], PASSWORD)


@pytest.mark.parametrize("options", [[], ["update"]])
def test_the_right_full_name_does_not_replace_a_stored_part(site, options):
    login, group = site.add(name="Mia Weber", first_name="Mia", last_name="Weber"), new_name()
    text = f"login,name,first_name,last_name,groups\n{login},Mia Weber,Markus,Berg,{group}\n"
    report = refusal(site, login, text, *options)
    assert f'"Weber" to "Berg": herald user modify {login} --first-name Markus --last-name Berg' in report
    site.report(text.replace("Markus,Berg", "Mía,"), *options)
    assert site.user(login)["groups"] == [group]


def test_a_line_fills_an_empty_name_and_address(site):
    login, email, group = site.add(), address(), new_name()
    site.report(f"login,name,email,groups\n{login},Mia Weber,{email},{group}\n", "update", "verified")
    assert [site.user(login)[key] for key in ("name", "email", "email_verified", "groups")] == ["Mia Weber", email, True, [group]]


def test_a_plain_import_adds_no_group_that_an_update_would_refuse(site):
    group, taken = new_name(), address()
    site.add(email=taken, email_verified=True)
    for fields, heading, cells, cause in [
            ({"email": address()}, "email", address(), "could mean another person"),
            ({"email": address()}, "email,disabled", f"{address()},yes", "could mean another person"),
            ({"disabled": True, "email": address()}, "email", address(), "could mean another person"),
            ({"bot": True}, "name,email", f"Mia Weber,{address()}", "for a bot"),
            ({}, "name,email,email_verified", f"Mia Weber,{taken},yes", "as unverified in the file")]:
        login = site.add(name="Mia Weber", **fields)
        assert cause in refusal(site, login, f"login,groups,{heading}\n{login},{group},{cells}\n")
        assert (cause in refusal(site, login, f"login,{heading}\n{login},{cells}\n")) == bool(fields)
    login = site.add(name="Mia Weber")
    before = site.user(login)
    site.report(f"login,groups\n{login},{group}a\n")
    site.report(f"login,name,email,email_verified,groups\n{login},Mia Weber,{address()},yes,{group}b\n")
    assert site.user(login) == before | {"groups": [f"{group}a", f"{group}b"]}


@pytest.mark.parametrize("heading, cells, field", [
    ("last name", "Lang", "last_name"), ("first name,last name", "Lang,", "first_name"), ("Name,Vorname", "Lang,", "last_name")])
def test_one_part_of_a_name_never_replaces_a_full_name(site, heading, cells, field):
    named, nameless, group = site.add(name="Tom Kurz"), site.add(), new_name()
    text = f"login,{heading}\n{named},{cells}\n{nameless},{cells}\n"
    before = site.user(named)
    assert "could mean another person" in site.report(text, "update") and site.user(named) == before
    assert (site.user(nameless)["name"], site.user(nameless)[field]) == ("Lang", "Lang")
    site.report(f"login,name,groups\n{named},Tom Kurz,{group}\n", "update")
    assert site.user(named)["groups"] == [group]


@pytest.mark.parametrize("disabled, heading, cell, option", [
    (False, "email", "markus@example.org", "verified"), (False, "groups", "staff", "update"),
    (True, "first name", "", "update")])
def test_a_matching_last_name_does_not_give_a_sibling_the_account(site, disabled, heading, cell, option):
    login = site.add(name="Mia Weber", disabled=disabled)
    cells, before = f"{cell and new_name()}{cell}", site.user(login)
    report = refusal(site, login, f"login,last name,{heading}\n{login},Weber,{cells}\n", "update", option)
    assert "for the same person, give the full name in the file" in report and f"herald user modify {login}" not in report
    text = f"login,full name,last name,{heading}\n{login},Mia Weber,Weber,{cells}\n"
    assert "refused" not in site.report(text, "update", option)
    assert site.user(login)["uuid"] == before["uuid"] and site.user(login)["last_name"] == "Weber"


@pytest.mark.parametrize("status", ["status,inactive", "account_expires_at,2020-07-31"])
def test_a_refused_line_still_disables_its_user(site, status):
    (heading, mark), taken = status.split(","), address()
    site.add(email=taken, email_verified=True)
    mistakes = [b",no address,,,", b"J\xe4na,,,,", b",,,$2b$12$" + b"a" * 53 + b",", f",{taken},yes,,".encode(), b",,,,\x01"]
    logins = [site.add(name="Jana Meier") for _ in mistakes]
    text = f"login,{heading},full name,email,email_verified,password,groups\n".encode() + b"".join(
        f"{login},{mark},".encode() + cells + b"\n" for login, cells in zip(logins, mistakes, strict=True))
    before = [site.user(login) for login in logins]
    for options in [], ["update", "preview"], ["update"]:
        assert [site.user(login) for login in logins] == before
        named = re.findall(r"(\S+) is disabled, although the rest of the line is refused", site.report(text, *options))
        assert sorted(named) == (sorted(logins) if options else [])
    for old in before:
        assert site.user(old["login"]) | {"modified_at": ""} == old | {"disabled": True, "modified_at": ""}
    assert "is disabled, although" not in site.report(text, "update")


def test_a_leaver_with_a_new_name_address_and_group_is_disabled(site):
    login = site.add(name="Jana Meier", email=address())
    text = f"login,name,email,groups,status\n{login},Jana Berg,{address()},alumni,inactive"
    assert "keeps its name" in site.report(text, "update")
    assert (site.user(login)["name"], site.user(login)["disabled"], site.user(login).get("groups")) == ("Jana Meier", True, None)


def test_the_line_of_another_products_bot_disables_its_account(site):
    login = site.add(name="Alerts", bot=True)
    site.report(f"login,name,status,suspended\n{login},Reminders,Bot,yes\n", "update")
    assert (site.user(login)["name"], site.user(login).get("disabled")) == ("Alerts", True)


def test_a_json_field_of_the_wrong_type_does_not_keep_a_leaver_enabled(site):
    login = site.add()
    line = json.dumps({"login": login, "email_verified": [], "email": address(), "disabled": True})
    assert "although" in site.report(line, "update", name="a.jsonl")
    assert site.user(login)["disabled"]


def test_a_refused_line_disables_no_other_user(site):
    successor, repeated, admin = site.add(), site.add(), site.add()
    assert control(site.server, command="admin_add", login=admin)["ok"]
    lines = [{"login": successor, **exported(str(uuid.uuid4())), "disabled": True, "email": "no address"},
             {"login": repeated, "disabled": False}, {"login": repeated, "disabled": True},
             {"login": admin, "disabled": True, "email": "no address"}]
    report = site.report("\n".join(map(json.dumps, lines)), "update", name="a.jsonl")
    assert re.findall(r"(\S+) has left according to the file, but the account stays enabled", report) == [admin]
    assert not any(site.user(login).get("disabled") for login in (successor, repeated, admin))


@pytest.mark.parametrize("leaver", ["inactive,31/31/20", "deleted,"])
def test_the_skipped_line_of_a_leaver_leaves_the_successor_on_a_later_line_alone(site, leaver):
    login = site.add(name="Jade Lin")
    others = "".join(f"{new_name()},Tim Aas,active,\n" for _ in range(30))
    text = f"login,name,status,account_expires_at\n{login},Jana Meier,{leaver}\n{others}{login},Jade Lin,active,\n"
    before = site.user(login)
    for options in ["preview"], [], []:
        assert not re.search(f"{login}.* (disabled|enabled)", site.report(text, "update", *options))
        assert site.user(login) == before


def test_a_resumed_import_disables_the_leavers_of_its_first_part(shared, home, tmp_path):
    site, file = Importer("command", shared, home, tmp_path), tmp_path / "next.csv"
    login = site.add()
    text = f"login,status,account_expires_at\n{login},inactive,31/31/20\n{new_name()},active,\n"
    file.write_text(text + "x" * 20000)
    assert "stopped after line 3" in site.command(file, "--update").stderr and site.user(login)["disabled"]
    site.modify(login, disabled=False)
    file.write_text(text)
    assert "resuming after line 3" in site.command(file, "--update").stderr and site.user(login)["disabled"]


def test_a_doubtful_line_with_another_uuid_disables_nobody(site):
    login = site.add(name="Jade Lin")
    line = json.dumps({"login": login, "name": "Jana Meier", "uuid": str(uuid.uuid4()), "disabled": True})
    assert "another UUID" in site.report(line, "update", name="a.jsonl", columns="uuid=uuid")
    assert not site.user(login).get("disabled")


def test_a_dry_run_does_not_promise_to_disable_the_last_admin(start, home, tmp_path):
    site, file = Importer("command", start(), home, tmp_path), tmp_path / "next.csv"
    login = site.add(name="Ida Roth", password=PASSWORD)
    assert control(site.server, command="admin_add", login=login)["ok"]
    file.write_text(f"login,account_expires_at\n{login},2020-01-01\n")
    dry, real = (herald_run(home, "user", "import", file, "--update", "--data", site.server.directory, *options)
                 for options in (["--dry-run"], []))
    assert f"disable {login}  Ida Roth  (unless it is the last admin)\n" in dry.stdout
    assert "unless it is the last admin" in dry.stderr
    assert "stays enabled" in real.stderr and not site.user(login).get("disabled")
    with Http(site.server) as http:
        preview = http.request("POST", "/v1/import?preview=true&update=true", file.read_bytes(), user=(login, PASSWORD))
    assert "unless it is the last admin" in preview.json["notes"][0]["why"]


def test_an_update_names_a_deleted_user_whose_account_stays_enabled(site):
    enabled, disabled = site.add(), site.add(disabled=True)
    report = refusal(site, enabled, f"login,status\n{enabled},deleted\n{disabled},deleted\n{new_name()},deleted\n", "update")
    assert re.findall(r"(\S+) has left .* stays enabled; use herald user disable", report) == [enabled]


@pytest.mark.parametrize("field", ["email", "uuid"])
def test_the_refusal_of_a_new_login_names_the_old_account_and_the_command(site, field):
    old, new = site.user(site.add(email=address(), email_verified=True)), new_name()
    cells = exported(old["uuid"]) if field == "uuid" else {"email": old["email"], "email_verified": True}
    report = refusal(site, new, as_csv([{"login": new, **cells}]))
    assert report.endswith(f"first run: herald user modify {old['login']} --login {new}\n")


def test_the_notice_about_a_shared_address_names_the_other_account(site):
    stored, listed = site.add(email=address(), email_verified=True), new_name()
    text = f"login,email\n{listed},{listed}@example.org\n{new_name()},{listed}@example.org\n"
    text += f"{new_name()},{site.user(stored)['email']}"
    for preview in ["preview"], []:
        named = re.findall(r"(?:\(|address with )(user-\w+)", site.report(text, "verified", *preview))
        assert sorted(named) == sorted([stored, listed])


def test_the_dry_run_of_a_yearly_list_shows_its_rare_moves_on_one_screen(start, home, tmp_path):
    site, file = Importer("command", start(), home, tmp_path), tmp_path / "next.csv"
    classes = {f"p{year}{letter}{number}": (year, letter) for year in range(5, 13) for letter in "abc" for number in range(30)}

    def write(groups):
        file.write_text(as_csv([{"login": login, "name": f"Pupil {login}", "groups": names} for login, names in groups.items()]))
    site.ask("POST", "/v1/groups", {"name": "choir"})
    write({login: f"{year}{letter}" + ";choir" * login.endswith("1") for login, (year, letter) in classes.items()})
    assert site.command(file).returncode == DONE
    site.modify("p12a0", disabled=True)
    moved = {login: f"{year + 1}{letter.upper() if login.endswith('3') else letter}" + ";choir" * login.endswith("2")
             for login, (year, letter) in classes.items() if year < 12}
    write(moved | {"p7a0": "8b", "p7a1": "8b", "p7a4": "8b", "p9c0": "9c", "p12c4": "5b;choir", "p12a0": "5a", "newcomer": "5a"})
    command = re.search(r"herald user import next.csv (.*) >plan.txt", (ROOT / "docs/admin/importing.md").read_text())
    dry = site.command(file, *command[1].split())
    assert dry.returncode == DONE and "would create 1, would change 0, already present 632, refused 0; " in dry.stdout
    assert sum(len(textwrap.wrap(line, 80)) for line in dry.stderr.splitlines()) <= 24, dry.stderr
    *_, frequent, _, first, second, third, fourth = dry.stderr.splitlines()
    assert [line.removeprefix("herald: - ") for line in (first, second, third, fourth)] == [
        "7a to 8b: p7a0, p7a4", "12a to 5a: p12a0", "12c to 5b, choir: p12c4", "choir, 7a to 8b: p7a1"]
    assert "; 7a to 8a: 27; 7b to 8b: 30; " in frequent.lower() and frequent.count(" to ") == 21
    assert "get new groups and keep their passwords: 631\n" in dry.stderr and "stay disabled: p12a0;" in dry.stderr
    rare = ["p7a0 7a to 8b", "p7a4 7a to 8b", "p12a0 12a to 5a", "p12c4 12c to 5b, choir", "p7a1 choir, 7a to 8b"]
    for moves, expected in ("true", rare), ("", []):
        (preview,) = site.pieces(file.read_bytes(), preview="true", replace_groups="true", codes="true", moves=moves)
        assert [f"{note['login']} {note['why']}" for note in preview["notes"] if note.get("code") == "rare_move"] == expected


def dry_run_of_moves(site, before, after, more=""):
    """Returns the command's dry run, and the rare moves of the route's preview."""
    def text(groups):
        return as_csv([{"login": login, "groups": names} for login, names in groups.items()])
    file = site.folder / "next.csv"
    site.pieces(text(before).encode())
    file.write_text(text(after) + more)
    (preview,) = site.pieces(file.read_bytes(), preview="true", replace_groups="true", codes="true", moves="true")
    rare = {note["login"]: note["why"] for note in preview["notes"] if note.get("code") == "rare_move"}
    return site.command(file, "--replace-groups", "--dry-run"), rare


@pytest.fixture
def school(start, home, tmp_path):
    return Importer("command", start(), home, tmp_path)


def test_an_unreadable_line_hides_no_move(school):
    dry, rare = dry_run_of_moves(school, {"ls": "12c"}, {"ls": "5b"}, "Aas, Tim,5b\n")
    assert "no user was removed" in dry.stderr and "- 12c to 5b: ls\n" in dry.stderr and rare == {"ls": "12c to 5b"}


def test_a_move_is_rare_if_far_more_users_enter_its_group_in_another_way(school):
    namesakes = [f"p{number}" for number in range(4)]
    dry, rare = dry_run_of_moves(school, dict.fromkeys(namesakes, "year12"),
                                 dict.fromkeys(namesakes + [f"new{number}" for number in range(25)], "year5"))
    assert "- year12 to year5: p0, p1, p2, p3\n" in dry.stderr and sorted(rare) == namesakes


def test_reshuffled_classes_are_no_rare_moves(school):
    choose = random.Random(1).randrange
    before = {f"p{number}": "10" + "abcd"[number % 4] for number in range(110)}
    dry, rare = dry_run_of_moves(school, before | {"ls": "13c", "tk": "10a"},
                                 {login: f"11t{choose(8)}" for login in before} | {"ls": "11t1", "tk": "5b"})
    assert rare == {"tk": "10a to 5b", "ls": "13c to 11t1"}
    assert dry.stderr.endswith("- 10a to 5b: tk\nherald: - 13c to 11t1: ls\n")
    assert sum(len(textwrap.wrap(line, 80)) for line in dry.stderr.splitlines()) <= 12, dry.stderr


def test_rare_moves_that_exceed_the_screen_go_to_standard_output(school):
    dry, rare = dry_run_of_moves(school, *({f"p{number}": f"{word}{number}" for number in range(30)} for word in ("old", "new")))
    assert dry.stderr.count("herald: - old") == 10 and "- and 20 more; standard output ends with all" in dry.stderr
    assert dry.stdout.splitlines()[-30:] == [f"rare    old{number} to new{number}: p{number}" for number in range(30)]
    assert len(rare) == 30

"""An import gives no access to leavers, guests or bots without saying so. All names are invented."""

import json
import re
import shlex

import pytest
from herald_harness import Http, new_name
from herald_harness.command import DONE, REFUSED, herald_run, url
from herald_harness.expiry import is_disabled
from herald_harness.factors import Site
from herald_harness.importer import Importer, manual_recipe
from herald_harness.server import ROOT

PASSWORD = "a long password"
YEARLY = "verified", "update", "replace_groups"


@pytest.fixture(params=["command", "http"])
def importer(request, shared, home, tmp_path):
    return Importer(request.param, shared, home, tmp_path)


@pytest.mark.parametrize("disabled", [False, True])
def test_a_new_pupil_with_the_leavers_login_and_address_gets_a_new_account(importer, disabled):
    address, group = f"{new_name()}@example.org", new_name()
    login = importer.add(name="Jon Lee", email=address, email_verified=True, password=PASSWORD, disabled=disabled)
    leaver, text = importer.user(login), f"login,name,email,groups\n{login},Jade Lee,{address},{group}\n"
    for more in [], ["preview"]:
        assert "another person" in importer.report(text, *YEARLY, *more)
        assert importer.user(login) == leaver
    for words in manual_recipe(login):
        assert herald_run(importer.home, *words, "--data", importer.server.directory).returncode == DONE
    importer.report(text, *YEARLY)
    pupil = importer.user(login)
    assert pupil["uuid"] != leaver["uuid"]
    assert (pupil["email"], pupil["email_verified"], pupil["groups"]) == (address, True, [group])
    assert not importer.signs_in(login, PASSWORD)


def test_a_new_pupil_does_not_get_an_expired_or_expiring_account(importer):
    expired = importer.add(name="Jon Lee", expires_at="2020-07-31", disabled=True)
    expiring = importer.add(name="Jon Lee", expires_at="2998-07-31")
    for login, date in (expired, ""), (expired, "2999-07-31"), (expiring, "2999-07-31"), (expiring, "never"):
        leaver = importer.user(login)
        assert "another person" in importer.report(f"login,name,account_expires_at\n{login},Jade Lee,{date}\n", "update")
        assert importer.user(login) == leaver


@pytest.mark.parametrize("mark", ["", "yes"])
def test_two_imports_cannot_rename_and_then_enable_a_leavers_account(importer, mark):
    login = importer.add(name="Jon Lee", email="jlee@example.org", disabled=True)
    leaver, text = importer.user(login), f"login,name,email,disabled\n{login},Jade Lee,jlee@example.org,"
    assert "could mean another person" in importer.report(text + mark, "update")
    assert "could mean another person" in importer.report(text + "no", "update")
    assert importer.user(login) == leaver


def test_the_yearly_import_of_the_manual(start, home, tmp_path, monkeypatch):
    site = Importer("command", start(), home, tmp_path)
    blocks = re.findall(r"(?s)```sh\n(.*?)```", (ROOT / "docs/admin/importing.md").read_text())
    monkeypatch.chdir(tmp_path)

    def paste(file, lines):
        (tmp_path / file).write_text("login,name,email,groups\n" + lines)
        block = next(block for block in blocks if f"import {file}" in block)
        return [herald_run(home, *shlex.split(line.removesuffix(">plan.txt"), comments=True)[1:], HERALD_SERVERS=url(site.server),
                           HERALD_TOKEN=site.token).returncode for line in block.splitlines()]

    assert paste("users.csv", "jm,Jon Moe,jm@example.org,10a\nida,Ida Roth,,7b\ntim,Tim Aas,,10a\n") == [DONE, DONE]
    leaver, successor = site.user("jm"), "jm,Jade Moe,jm@example.org,5b\n"
    assert paste("next.csv", successor + "ida,Ida Roth,,8b\n") == [REFUSED, REFUSED]
    assert site.user("jm") == leaver and site.user("ida")["groups"] == ["8b"] and site.user("tim")["disabled"]
    for words in manual_recipe("jm"):
        assert herald_run(home, *words, HERALD_SERVERS=url(site.server), HERALD_TOKEN=site.token).returncode == DONE
    (tmp_path / "new.csv").unlink(missing_ok=True)
    assert paste("next.csv", successor + "ida,Ida Roth,,8b\n") == [DONE, DONE]
    assert site.user("jm.former1")["uuid"] == leaver["uuid"] and site.user("jm")["email_verified"]
    assert "Jade Moe" in (tmp_path / "new.csv").read_text()
    (tmp_path / "new.csv").unlink()
    married = successor + "ida,Ida Berg,,9b\ntim,Tim Aas,,11a\n"
    assert paste("next.csv", married) == [REFUSED, REFUSED] and site.user("ida")["groups"] == ["8b"]
    assert site.user("tim")["disabled"] and "disabled" not in site.user("ida")
    for words in ["modify", "ida", "--name", "Ida Berg"], ["enable", "tim"]:
        assert herald_run(home, "user", *words, "--data", site.server.directory).returncode == DONE
    (tmp_path / "new.csv").unlink(missing_ok=True)
    assert paste("next.csv", married) == [DONE, DONE]
    assert [(site.user(login)["groups"], site.user(login).get("disabled")) for login in ("ida", "tim")] == [
        (["9b"], None), (["11a"], None)]


def test_the_dry_run_of_an_update_names_every_user_who_stays_disabled(importer):
    leavers = [importer.add(disabled=True) for _ in range(12)]
    report = importer.report("\n".join(["login", *leavers]), "update", "preview")
    assert all(login in report for login in leavers) and " more;" not in report


@pytest.mark.parametrize("expired", [0, 999, 1001])
def test_routine_notes_do_not_hide_a_user_who_stays_disabled(shared, home, tmp_path, expired):
    importer = Importer("http", shared, home, tmp_path)
    leaver = importer.add(disabled=True)
    lines = ["login,status,account_expires_at", *(f"bot{number},Bot," for number in range(1001)), f"{leaver},active,",
             *(f"old{number},active,2020-07-31" for number in range(expired))]
    preview, = importer.pieces("\n".join(lines).encode(), preview="true", update="true", codes="true")
    shown = min(expired, 999)
    assert [note.get("code") for note in preview["notes"]] == [None] * (999 - shown) + ["status"] * (shown + 1)


def slack_file(name, logins):
    """The logins belong to a member, a single-channel guest, a multi-channel guest, a bot and Slackbot."""
    users = list(zip(logins, ["U01AB2CD3", "U02AB2CD3", "U03AB2CD3", "U04AB2CD3", "USLACKBOT"],
                     ["Member", "Single-Channel Guest", "Multi-Channel Guest", "Bot", "Member"], strict=True))
    if name.endswith(".csv"):
        heading = "username,email,status,billing-active,has-2fa,has-sso,userid,fullname,displayname,expiration-timestamp\n"
        return heading + "".join(
            f"{login},{login}@example.org,{status},1,0,0,{key},Ann Lee,ann,\n" for login, key, status in users)
    return json.dumps([{"id": key, "team_id": "T01AB2CD3", "name": login, "deleted": False, "real_name": "Ann Lee",
                        "profile": {"real_name": "Ann Lee", "status_text": "", "email": f"{login}@example.org"},
                        "is_restricted": "Guest" in status, "is_ultra_restricted": "Single" in status, "is_bot": status == "Bot"}
                       for login, key, status in users], indent=4)


@pytest.mark.parametrize("name", ["members.csv", "users.json"])
def test_slacks_guests_are_created_as_guests_and_its_bots_are_left_out(importer, name):
    member, single, multi, *bots = logins = [new_name() for _ in range(5)]
    text = slack_file(name, logins)
    for preview in ["preview"], []:
        report = importer.report(text, *preview, name=name)
        assert re.findall(r"(\S+) is a bot or a service account in the file", report) == bots
    for options in [], ["update"], YEARLY:
        assert "stay" not in importer.report(text, *options, name=name)
        users = map(importer.user, (member, single, multi))
        assert [(user.get("guest"), user.get("disabled")) for user in users] == [(None, None), (True, None), (True, None)]
    assert not any(map(importer.user, [*bots, "USLACKBOT"]))


def test_a_mattermost_user_without_a_team_is_created_disabled(importer):
    teams = [{"teams": None}, {"teams": []}, {"teams": [{"name": "acme"}]}, {}]
    users = [{"username": new_name(), "roles": "system_user", "delete_at": 0} | fields for fields in teams]
    logins = [user["username"] for user in users]
    text = "".join(json.dumps({"type": "user", "user": one}) + "\n" for one in users)
    for preview in ["preview"], []:
        report = importer.report(text, *preview, name="export.jsonl")
        assert sorted(re.findall(r"(\S+) is in no team and is created disabled", report)) == sorted(logins[:2])
    assert [importer.user(login).get("disabled") for login in logins] == [True, True, None, None]
    importer.modify(logins[0], disabled=False)
    assert f"{logins[0]} is in no team, so" in importer.report(text, "update", name="export.jsonl")
    assert "disabled" not in importer.user(logins[0])


def test_a_guest_whom_the_file_also_blocks_is_disabled(importer):
    login = importer.add()
    importer.report(f"login,status,suspended\n{login},Guest,yes\n", "update")
    assert importer.user(login)["disabled"]


@pytest.mark.parametrize("name, columns, is_guest", [
    ("users.json", "status=,bot=is_bot", True), ("users.json", "guest=,bot=is_bot", None),
    ("members.csv", "status=", True), ("members.csv", "guest=", None)])
def test_columns_overrides_slacks_roles_and_only_the_field_guest_admits_guests_fully(importer, name, columns, is_guest):
    _, guest, _, bot, _ = logins = [new_name() for _ in range(5)]
    importer.report(slack_file(name, logins), name=name, columns=columns)
    assert importer.user(guest).get("guest") == is_guest and "disabled" not in importer.user(guest)
    assert "bot" not in columns or importer.user(bot)["bot"]


def test_the_existing_account_of_a_skipped_bot_is_not_missing(start, home, tmp_path):
    site = Importer("command", start(), home, tmp_path)
    bot, leaver = site.add(), site.add()
    site.report(f"login,status\nann,Member\n{bot},Bot\n", "update", "disable_missing", "yes")
    assert site.user(leaver)["disabled"] and "disabled" not in site.user(bot)


def test_the_existing_account_of_a_bot_is_updated(importer):
    old, new = importer.add(), new_name()
    for preview in ["preview"], []:
        report = importer.report(f"login,status,suspended\n{old},Bot,yes\n{new},Bot,yes\n", "update", *preview)
        assert re.findall(r"(\S+) is a bot or a service account in the file", report) == [new]
    assert importer.user(old)["disabled"] and not importer.user(new)


@pytest.mark.parametrize("column, cell", [("disabled", "yes"), ("account_expires_at", "2020-07-31")])
def test_a_leaver_with_a_new_name_and_group_is_disabled_and_keeps_the_name(importer, column, cell):
    login, group = importer.add(name="Jon Lee", email="jlee@example.org"), new_name()
    text = f"login,name,email,groups,{column}\n{login},Jon Lee (left),jlee@example.org,{group},"
    for more in ["preview"], [], []:
        report = importer.report(text + cell, "update", *more)
        assert "keeps its name" in report and "refused" not in report
    leaver = importer.user(login)
    assert (leaver["name"], leaver["disabled"], leaver.get("groups")) == ("Jon Lee", True, None)
    assert "another person" in importer.report(text, "update") and importer.user(login) == leaver


def test_two_imports_cannot_name_and_then_enable_a_disabled_account(importer):
    login = importer.add(disabled=True)
    for cells in ",", "5b,no":
        importer.report(f"login,name,groups,disabled\n{login},Jade Lee,{cells}", "update")
        assert importer.user(login)["disabled"]


def test_case_and_spacing_do_not_make_another_person(importer):
    for old, new in (("Jose Muller", "JOSE MULLER"), ("José  Weiß", "JOSÉ WEISS"), ("Ali Yılmaz", "ALİ YILMAZ"),
                     ("山田\u3000太郎", "山田太郎")):
        login, group = importer.add(name=old), new_name()
        assert "another person" not in importer.report(f"login,name,groups\n{login},{new},{group}\n", "update")
        assert (importer.user(login)["name"], importer.user(login)["groups"]) == (new, [group])


def test_the_command_names_the_users_that_it_disables_and_those_that_a_refusal_spares(start, home, tmp_path):
    site = Importer("command", start(), home, tmp_path)
    refused, invalid, *missing = [site.add(name="Jon Lee") for _ in range(150)]
    marked = missing.pop()
    text = f"login,name,email,groups,disabled\n{refused},Jade Lee,jade@example.org,5b,\n{marked},Jon Lee,,,yes\n"
    text += f"{invalid},Jon Lee,no address,,yes\n"
    for preview, disabled in (["preview"], []), ([], [sorted([marked, invalid, *missing])]), ([], []):
        report = site.report(text, "update", "disable_missing", "yes", *preview)
        assert f"stay enabled, because their lines were refused: {refused};" in report
        assert re.findall(r"(line .*): .* imported as disabled", report) == ["line 3"]
        assert [sorted(words.split()) for words in re.findall(r"run: herald user disable (.*)", report)] == disabled


@pytest.mark.parametrize("way", ["command", "http"])
def test_an_import_does_not_enable_an_admin(way, start, home, tmp_path):
    site, file = Site(start()), tmp_path / "users.csv"
    leaver, chief = site.add_admin(), site.add_admin()
    assert herald_run(home, "user", "disable", leaver.login, "--data", site.server.directory).returncode == DONE
    for cell in "", "no":
        file.write_text(f"login,disabled\n{leaver.login},{cell}\n")
        if way == "command":
            report = herald_run(home, "import", file, "--update", "--data", site.server.directory).stderr
        else:
            report = site.request("POST", "/v1/import?update=true", file.read_bytes(), user=chief.basic).body.decode()
        assert is_disabled(site, leaver) and "herald user enable" in report


def test_a_line_that_could_mean_another_person_only_disables_an_admin(start):
    site = Site(start())
    namesake, chief = site.add_user(name="Jon Lee"), site.add_admin()
    site.control("admin_add", login=namesake.login)
    text = f"login,name,email,groups,disabled\n{namesake.login},Jade Lee,jade@example.org,5b,yes\n".encode()
    assert site.manage("POST", "/v1/import?update=true", text)["refused"] == 1 and not is_disabled(site, namesake)
    assert b"keeps its name" in site.request("POST", "/v1/import?update=true", text, user=chief.basic).body
    assert is_disabled(site, namesake)


def test_the_server_gets_no_generated_password_to_hash_for_an_existing_user(start, home, tmp_path):
    site, file, sheet = Importer("command", start(), home, tmp_path), tmp_path / "users.csv", tmp_path / "sheet.csv"
    file.write_text(f"login\n{site.add()}\nnewcomer\n")
    assert site.command(file, "--update", "--passwords", sheet).returncode == DONE and "newcomer" in sheet.read_text()
    with Http(site.server) as http:
        metrics = http.request("GET", "/metrics", token=site.token).body
    assert b'status="201"' in metrics and b'status="409"' not in metrics


def test_an_unused_column_about_expiry_gets_a_hint(shared, home, tmp_path):
    site = Importer("command", shared, home, tmp_path)
    for headings, hinted in ("Expiry date,Room", True), ("Floor,Room", False), ("Expiry date,account_expires_at", False):
        assert ("--columns account_expires_at=" in site.report(f"login,{headings}\n{new_name()},,\n", "preview")) == hinted

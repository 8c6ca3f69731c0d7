"""Expiry dates in imports, exports and the mirror."""

import csv
import json
import re
import subprocess

import pytest
from herald_harness import Http, control, new_name
from herald_harness.clock import Deadline
from herald_harness.command import DONE, herald_run, url
from herald_harness.importer import Importer
from herald_harness.server import ROOT
from herald_harness.workbooks import inline, ods, paragraphs, xlsx

pytestmark = pytest.mark.open
HEADING = "login,account_expires_at\n"
PAST, FUTURE = "2020-07-31", "2999-07-31"
END_OF_DAY = "T23:59:59.000Z"
NOON = "2999-07-31T12:00:00.000Z"


@pytest.fixture(params=["command", "http"])
def importer(request, shared, home, tmp_path):
    return Importer(request.param, shared, home, tmp_path)


def state(importer, login):
    """Returns the account's expiry date, and whether the account is disabled."""
    user = importer.user(login)
    return user.get("expires_at", "").removesuffix(END_OF_DAY), user.get("disabled", False)


def test_only_the_exported_or_a_chosen_column_is_read(importer):
    first, second = new_name(), new_name()
    importer.report(f"login,expires,expires_at,passwordExpires\n{first},{PAST},{PAST},{PAST}\n")
    assert state(importer, first) == ("", False)
    importer.report(f"{HEADING}{first},{PAST}\n", "update", columns="account_expires_at=")
    assert state(importer, first) == ("", False)
    importer.report(f"login,Disabled on\n{first},{FUTURE}\n", "update", columns="account_expires_at=Disabled on")
    assert state(importer, first) == (FUTURE, False)
    records = [{"login": second}, {"login": first, "until": NOON}, {"login": new_name(), "until": True}]
    assert "must be a string" in importer.report(json.dumps(records), "update", name="a.json", columns="account_expires_at=until")
    assert [state(importer, first), state(importer, second)] == [(NOON, False), ("", False)]


def ldif(attributes):
    return "".join(f"dn: uid={login},dc=example\nuid: {login}\n{attribute}\n\n" for login, attribute in attributes.items())


def test_accounts_expire_as_in_their_directory(importer):
    states = {"shadowExpire: 18475": (PAST, True), "shadowExpire: 1": ("2000-01-01T00:00:00.000Z", True),
              "shadowExpire: 84006": ("2199-12-31", False), "shadowExpire: -1": ("", False), "shadowExpire: 99999": ("", False),
              "accountExpires: 132407135990000000": (PAST, True), "accountExpires: 441348912000000000": (NOON, False),
              "accountExpires: 0": ("", False), "accountExpires: 9223372036854775807": ("", False)}
    attributes = {new_name(): attribute for attribute in states}
    assert importer("users.ldif", ldif(attributes))[0]
    assert {attribute: state(importer, login) for login, attribute in attributes.items()} == states
    number, date = new_name(), new_name()
    records = [{"login": number, "accountExpires": 132407135990000000}, {"login": date, "accountExpires": PAST}]
    assert importer("users.json", json.dumps(records))[0] and state(importer, number) == state(importer, date) == (PAST, True)


def test_the_first_of_several_expiry_columns_that_has_a_date_counts(importer):
    states = {",,18475": (PAST, True), ",0,18475": (PAST, True), ",132407135990000000,-1": (PAST, True),
              f"{FUTURE},0,18475": (FUTURE, False), "never,,18475": ("", False), ",0,-1": ("", False)}
    rows = {new_name(): cells for cells in states}
    lines = "".join(f"{login},{cells}\n" for login, cells in rows.items())
    report = importer.report("login,account_expires_at,accountExpires,shadowExpire\n" + lines)
    assert {cells: state(importer, login) for login, cells in rows.items()} == states and "--columns" not in report
    samba = new_name()
    importer.report(ldif({samba: "accountExpires: 0\nshadowExpire: 18475"}), name="a.ldif")
    assert state(importer, samba) == (PAST, True)


def test_an_unclear_expiry_of_a_directory_is_refused_with_the_remedy(importer):
    attributes = {new_name(): one for one in ("shadowExpire: 0", "accountExpires: 46599", "accountExpires: 1.32407E+17")}
    assert importer.report(ldif(attributes), name="a.ldif").count("--columns account_expires_at=\n") == len(attributes)
    assert not any(importer.user(login) for login in attributes)
    assert importer("a.ldif", ldif(attributes), "account_expires_at=")[0]


def test_an_update_from_a_directory_disables_expired_users_and_removes_no_date(importer):
    leaver, intern = importer.add(), importer.add(expires_at=FUTURE)
    importer.report(ldif({leaver: "shadowExpire: 18475", intern: "accountExpires: 0"}), "update", name="a.ldif")
    assert [state(importer, leaver), state(importer, intern)] == [(PAST, True), (FUTURE, False)]
    importer.report(f"login,Account expires\n{intern},never\n", "update", columns="account_expires_at=Account expires")
    assert state(importer, intern) == ("", False)


def test_the_command_for_a_shadow_file_keeps_expiry_dates(importer, tmp_path):
    active, expired, system = new_name(), new_name(), new_name()
    hashed = "$apr1$pepper12$Xj4T3bTugGHJgrFdwjKiw/"
    shadow = f"{active}:{hashed}:18000:0:99999:7:::\n{system}:*:18000:0:99999:7:::\n{expired}:{hashed}:18000:0:99999:7::18475:\n"
    (tmp_path / "shadow").write_text(shadow)
    (command, name), = re.findall(r"(?m)^(.* /etc/shadow .*> (.*))$", (ROOT / "docs/reference/import-formats.md").read_text())
    assert command in importer("shadow", shadow)[1]
    subprocess.run(["sh", "-ec", command.replace("/etc/", "")], cwd=tmp_path, timeout=Deadline().seconds, check=True)
    assert importer(name, (tmp_path / name).read_text())[0]
    assert state(importer, expired) == (PAST, True) and importer.signs_in(active, "Tulip-4471") and not importer.user(system)


def test_a_date_is_understood_or_refused_with_its_line_and_cause(importer):
    accepted = {FUTURE: FUTURE, " 2999/7/31 ": FUTURE, "2999.7.1": "2999-07-01", "2999-07-31 00:00:00": FUTURE,
                "2999-07-31T14:00+02:00": NOON, "2999-07-31T00:00:00Z": "2999-07-31T00:00:00.000Z", "Never": "", "": ""}
    refused = {"03/04/2027": "ambiguous", "31.07.2027": "start with the year", "27-07-31": "ambiguous",
               "2999-02-30": "does not exist",
               "2999-07-31 10:00:00": "time zone", "30d": "YYYY-MM-DD", "46599": "YYYY-MM-DD", "2999-07-310": "YYYY-MM-DD",
               "1970-01-01": "2000"}
    logins = {cell: new_name() for cell in [*refused, *accepted]}
    for preview in ["preview"], []:
        report = importer.report(HEADING + "".join(f"{login},{cell}\n" for cell, login in logins.items()), *preview)
        for number, (line, cause) in enumerate(zip(report.splitlines(), refused.values(), strict=True), 2):
            assert f"line {number}: " in line and "account_expires_at: " in line and cause in line
    assert {cell: state(importer, login)[0] for cell, login in logins.items() if importer.user(login)} == accepted


def test_date_cells_are_read_however_they_are_displayed(importer):
    heading, (excel, libre) = HEADING.strip().split(","), (new_name(), new_name())
    importer.report(xlsx(f'<row>{inline(*heading)}</row><row>{inline(excel)}<c s="1"><v>72778</v></c></row>'), name="a.xlsx")
    cell = '<t:table-cell o:value-type="date" o:date-value="2099-04-03T00:00:00"><x:p>03/04/99</x:p></t:table-cell>'
    importer.report(ods(f"<t:table-row>{paragraphs(*heading)}</t:table-row><t:table-row>{paragraphs(libre)}{cell}</t:table-row>"),
                    name="a.ods")
    assert state(importer, excel) == state(importer, libre) == ("2099-04-03", False)


def test_only_an_update_with_a_value_changes_the_date(importer):
    login = importer.add(expires_at=FUTURE)
    assert "another expiry date in the file" in importer.report(f"{HEADING}{login},{PAST}\n")
    for cell in "", FUTURE:
        assert importer.report(f"{HEADING}{login},{cell}\n", "update") == ""
        assert state(importer, login) == (FUTURE, False)
    assert login in importer.report(f"{HEADING}{login},never\n", "update")
    assert state(importer, login) == ("", False)


def test_a_past_date_disables_and_the_preview_says_so(importer):
    old, new = importer.add(), new_name()
    for preview in ["preview"], []:
        assert state(importer, old) == ("", False) and not importer.user(new)
        report = importer.report(f"login,disabled,account_expires_at\n{old},no,{PAST}\n{new},no,{PAST}\n", "update", *preview)
        assert all(f"{login} has an expiry date in the past, so the import disables" in report for login in (old, new))
    assert state(importer, old) == state(importer, new) == (PAST, True)


@pytest.mark.parametrize("cell, stored", [(FUTURE, FUTURE), ("never", "")])
def test_an_expired_account_gets_a_new_date_only_after_an_admin_has_enabled_it(importer, cell, stored):
    login = importer.add(expires_at=PAST, disabled=True)
    for text in *(f"{HEADING}{login},{date}\n" for date in ("", PAST, cell)), f"login,disabled\n{login},no\n":
        assert f"{login} has expired and stays disabled" in importer.report(text, "update")
        assert state(importer, login) == (PAST, True)
    assert herald_run(importer.home, "user", "enable", login, "--data", importer.server.directory).returncode == DONE
    importer.report(f"{HEADING}{login},{cell}\n", "update")
    assert state(importer, login) == (stored, False)


def test_a_new_date_passes_neither_the_rules_for_admins_nor_those_for_visitors(start, home, tmp_path):
    server = start()
    with Http(server) as http:
        for login in "head", "visitor":
            assert http.request("POST", "/v1/identities", {"login": login, "password": "a long password"}).status == 201
    (tmp_path / "own.csv").write_text(f"{HEADING}anna,{FUTURE}\nvisitor,{FUTURE}\n")
    anonymous = herald_run(home, "import", tmp_path / "own.csv", "--update", "--dry-run", HERALD_SERVERS=url(server))
    assert anonymous.stderr.count("only an admin can") == 2
    assert control(server, command="admin_add", login="head")["ok"]
    assert herald_run(home, "app", "add", "wiki", "--directory", "--everyone", "--data", server.directory).returncode == DONE
    for way in "command", "http":
        site = Importer(way, server, home, tmp_path)
        site.modify("visitor", expires_at=PAST, disabled=True)
        text = f"login,account_expires_at,role\nhead,{PAST},\ndeputy,{FUTURE},yes\nvisitor,{FUTURE},\n"
        for preview in ["preview"], []:
            report = site.report(text, "update", *preview, columns="admin=role")
            assert report.count("an admin's account cannot expire") == 2 and "visitor has expired and stays disabled" in report
        assert [state(site, "head"), state(site, "visitor"), site.user("deputy")] == [("", False), (PAST, True), None]


@pytest.mark.parametrize("name, way", [("accounts.csv", "http"), ("accounts.jsonl", "command")])
def test_exports_and_the_mirror_have_dates_only_if_there_are_any_and_an_import_keeps_them(start, home, tmp_path, name, way):
    source, target = (Importer(way, start(), home, tmp_path) for _ in range(2))

    def export():
        for words in ("export", tmp_path / name), ("mirror", tmp_path / "mirror", "--once"):
            assert herald_run(home, *words, HERALD_SERVERS=url(source.server), HERALD_TOKEN=source.token).returncode == DONE
        assert (tmp_path / name).read_text() == (tmp_path / "mirror" / name).read_text()
        return (tmp_path / name).read_text()

    logins = [source.add(), source.add(first_name="Ida")]
    assert "expires" not in export()
    source.modify(logins[1], expires_at=FUTURE)
    assert "account_expires_at" in export()
    logins += [source.add(expires_at=NOON), source.add(expires_at=PAST, disabled=True)]
    text = export()
    assert target(name, text)[0]
    assert [target.user(login) for login in logins] == [source.user(login) for login in logins]
    if name.endswith(".csv"):
        dates = [row["account_expires_at"] for row in csv.DictReader(text.splitlines())]
        assert dates == ["", FUTURE, "2999-07-31T12:00:00Z", PAST]
    for login in logins:
        source.modify(login, expires_at=None)
    assert "expires" not in export()

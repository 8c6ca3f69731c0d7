"""Tests how `herald import` and POST /v1/import read user lists. All names are invented.

tests/unit/lists covers the rules for single values. These tests cover what needs a server or a generated file.
"""

import base64
import hashlib
import json
import re
import uuid

import pytest
from herald_harness import Http, keycloak, new_name
from herald_harness.command import DONE, REFUSED, herald_run, url
from herald_harness.importer import Importer
from herald_harness.workbooks import archive, inline, ods, paragraphs, xlsx


@pytest.fixture(params=["command", "http"])
def importer(request, shared, home, tmp_path):
    return Importer(request.param, shared, home, tmp_path)


def ldif_entry(login, more=""):
    return f"dn: uid={login},dc=example\nobjectClass: inetOrgPerson\nuid: {login}\n{more}\n"


def test_a_placeholder_in_ldif_does_not_become_the_password(importer):
    values = {new_name(): value for value in ("{crypt}x", "{SASL}ida@EXAMPLE.ORG", "{CLEARTEXT}Fir-tree-1")}
    accepted, report = importer("users.ldif", "".join(
        ldif_entry(login, f"userPassword:: {base64.b64encode(value.encode()).decode()}\n") for login, value in values.items()))
    assert accepted, report
    assert importer.way == "http" or "line 1 and 1 more: " in report
    for login, value in values.items():
        assert importer.user(login) and not importer.signs_in(login, value)
    assert importer.signs_in(list(values)[-1], "Fir-tree-1")


def test_a_locked_hash_creates_a_disabled_account(importer):
    locked = "!$apr1$pepper12$Xj4T3bTugGHJgrFdwjKiw/"
    for name, template, columns in (
        ("users.ldif", ldif_entry("LOGIN", "userPassword: {CRYPT}VALUE\n"), None),
        ("users.htpasswd", "LOGIN:VALUE\n", None),
        ("users.htpasswd", "LOGIN:VALUE\n", "password_hash="),
        ("users", "LOGIN:VALUE\n", None),
        ("users.csv", "login,password_hash\nLOGIN,VALUE\n", "password=,password_hash="),
    ):
        login = new_name()
        accepted, report = importer(name, template.replace("LOGIN", login).replace("VALUE", locked), columns)
        assert accepted and importer.user(login).get("disabled"), name
        assert importer.way == "http" or "hash is locked" in report and "placeholder" not in report


def test_a_column_of_digests_stops_the_import_until_it_is_confirmed(importer):
    sha1, des = hashlib.sha1(b"Fir-tree-1"), "Kp4/tWn8.xZbM"
    first, second = new_name(), new_name()
    for digest in (sha1.hexdigest(), hashlib.sha512(b"Fir-tree-1").hexdigest(), "*" + sha1.hexdigest().upper(), des,
                   base64.b64encode(sha1.digest()).decode(), base64.b64encode(b"\0" + bytes(range(48))).decode()):
        text = f"login,password\n{first},\n{second},{digest}\n"
        accepted, report = importer("users.csv", text)
        assert not accepted and "line 3: the passwords look like hashes" in report and "'clear_password=password'" in report
    assert "'clear_password=userPassword'" in importer("users.ldif", ldif_entry(first, f"userPassword: {des}\n"))[1]
    if importer.way == "command":
        assert "clear_password" in importer.command("-", "--format", "csv", input=f"login,password\n{first},{des}\n").stderr
    assert importer.user(first) is None and importer.user(second) is None
    text = json.dumps([{"login": first}, {"login": second, "password": des}])
    assert importer("users.json", text, "clear_password=password")[0] and importer.signs_in(second, des)


def test_one_digest_among_ordinary_passwords_stops_the_import(importer):
    digest, logins = hashlib.sha1(b"Fir-tree-1").hexdigest(), [new_name() for _ in range(5)]
    passwords = "Fir-tree-1", "Yew-tree-2", "SummerFun2026", digest, "Oak-tree-3"
    text = "login,password\n" + "".join(f"{login},{password}\n" for login, password in zip(logins, passwords, strict=True))
    accepted, report = importer("users.csv", text)
    assert not accepted and "line 5: the passwords look like hashes" in report and importer.user(logins[0]) is None
    if importer.way == "command":
        assert "line 5: the passwords look like hashes" in importer.command("-", "--format", "csv", input=text).stderr
    assert importer.user(logins[3]) is None
    assert importer("users.csv", text, "clear_password=password")[0] and importer.signs_in(logins[3], digest)


def test_a_password_with_a_clear_text_scheme_may_look_like_a_digest(importer):
    password = hashlib.sha1(b"Fir-tree-1").hexdigest()
    for name, header, separator in (("a.csv", "login,password_hash\n", ","), ("a.htpasswd", "", ":"),
                                    ("a.csv", "login,password\n", ",")):
        login = new_name()
        accepted, report = importer(name, f"{header}{login}{separator}{{PLAIN}}{password}\n")
        assert accepted and "hash" not in report and importer.signs_in(login, password), report


def test_a_chosen_field_that_no_record_has_creates_no_account(importer):
    login = new_name()
    for name, text in (("a.json", json.dumps([{"login": login, "password": "Fir-tree-1"}])),
                       ("a.ldif", ldif_entry(login, "userPassword: Fir-tree-1\n")),
                       ("a.htpasswd", f"{login}:{{PLAIN}}Fir-tree-1\n")):
        for field in ("clear_password", "password", "password_hash", "disabled", "groups", "email"):
            accepted, report = importer(name, text, f"{field}=typo")
            assert not accepted and 'there is no column "typo"' in report, (name, field)
    if importer.way == "command":
        piped = importer.command("-", "--format", "jsonl", "--columns", "clear_password=typo", input=json.dumps({"login": login}))
        assert 'line 1: there is no column "typo"' in piped.stderr
    assert importer.user(login) is None


def test_only_some_records_need_a_chosen_status_or_group_field(importer):
    ida, jon, first, second = new_name(), new_name(), new_name(), new_name()
    text = ldif_entry(ida, "memberOf: cn=other\n") + ldif_entry(jon, f"gone: TRUE\nou: {first}\nou: {second}\n")
    accepted, report = importer("a.ldif", text, "disabled=gone,groups=ou")
    assert accepted, report
    assert importer.user(jon)["disabled"] and sorted(importer.user(jon)["groups"]) == sorted([first, second])
    assert not {"disabled", "groups"} & importer.user(ida).keys()
    assert importer("a.ldif", text, "groups=")[0] and "groups" not in importer.user(ida)
    assert importer("a.ldif", ldif_entry(ida, f"memberOf: cn={first}\n"), "groups=memberOf")[0]
    assert importer.user(ida)["groups"] == [first]


@pytest.mark.parametrize("field, value", [("enabled", True), ("status", "active")])
def test_a_record_without_the_field_that_would_enable_it_is_refused(importer, field, value):
    ida, jon = new_name(), new_name()
    accepted, report = importer("a.json", json.dumps([{"login": ida, "ok": value}, {"login": jon}]), f"{field}=ok")
    assert not accepted and 'there is no column "ok"' in report
    assert importer.user(ida) and importer.user(jon) is None


def test_a_chosen_htpasswd_column_is_used(importer):
    login, locked = new_name(), new_name()
    assert importer("a.htpasswd", f"{locked}:*LK*\n", "clear_password=password_hash")[0] and importer.user(locked)["disabled"]
    assert importer("a.htpasswd", f"{login}:Fir-tree-1\n", "clear_password=password_hash")[0]
    assert importer.signs_in(login, "Fir-tree-1")


def test_a_digest_after_the_checked_records_stops_the_import_at_its_line(importer):
    first, late, des = new_name(), new_name(), "Kp4/tWn8.xZbM"
    text = f'{{"login":"{first}"}}\n' + '{"login":"left","deleted":true}\n' * 1000 + f'{{"login":"{late}","password":"{des}"}}\n'
    accepted, report = importer("a.jsonl", text)
    assert not accepted and "line 1002: the passwords look like hashes" in report
    assert importer.user(first) and importer.user(late) is None
    assert importer("a.jsonl", text, "clear_password=password")[0] and importer.signs_in(late, des)


def test_a_pipe_stops_at_the_first_des_hash_unless_an_ordinary_password_came_first(shared, home, tmp_path):
    importer, des = Importer("command", shared, home, tmp_path), "Kp4/tWn8.xZbM"
    for earlier, stops in ("", True), ("Fir-tree-1", False):
        ida, jon = new_name(), new_name()
        done = importer.command("-", "--format", "csv", input=f"login,password\n{ida},{earlier}\n{jon},{des}\n")
        assert ("line 3: the passwords look like hashes" in done.stderr) == stops
        assert importer.user(ida) and (importer.user(jon) is None) == stops


def test_piped_ldif_does_not_warn_about_group_entries_that_are_ignored(shared, home, tmp_path):
    importer, login = Importer("command", shared, home, tmp_path), new_name()
    text = ldif_entry(login) + f"dn: cn=staff\nobjectClass: posixGroup\ncn: staff\nmemberUid: {login}\n"
    assert "line 5" in importer.command("-", "--format", "ldif", input=text).stderr
    assert "line 5" not in importer.command("-", "--format", "ldif", "--columns", "groups=", input=text).stderr


def test_a_dry_run_reports_a_chosen_uuid_that_is_taken(shared, home, tmp_path):
    importer, login = Importer("command", shared, home, tmp_path), new_name()
    assert importer("a.csv", f"login\n{login}\n")[0]
    text = f"login,key\n{new_name()},{importer.user(login)['uuid']}\n"
    done = importer.command("-", "--format", "csv", "--columns", "uuid=key", "--dry-run", input=text)
    assert f"line 2: the account {login} has this uuid" in done.stderr


def test_codes_are_returned_on_request(shared, home, tmp_path):
    importer, login = Importer("http", shared, home, tmp_path), new_name()
    assert importer("a.csv", f"login\n{login}\n")[0]

    def preview(name, text):
        with Http(shared) as http:
            plain, coded = (http.request("POST", f"/v1/import?preview=true&file={name}{more}", text.encode(),
                                         token=importer.token).json for more in ("", "&codes=true"))
        assert plain == coded
        return plain

    for text in ("id,email\n7,a@x.example\n", "id,portal login\n7,ida\n", f"user_id,email\n{uuid.uuid4()},a@x.example\n"):
        if text.startswith("user_id"):
            assert importer("a.csv", text, "login=user_id")[0]
        result = preview("a.csv", text)
        assert result["trouble_code"] == "ambiguous_login" and all(one.get("is") != "login" for one in result["columns"])
        assert len(result["columns"]) == 2
    assert "trouble_code" not in preview("a.csv", "a,b\n1,2\n")
    result = preview("a.ldif", ldif_entry("a", "userPassword: Kp4/tWn8.xZbM\n") + ldif_entry("b"))
    assert result["trouble_code"] == "password_digests" and {"name": "userPassword", "is": "password"} in result["columns"]
    assert [line.get("code") for line in preview("a.csv", f"login,name\n{login},Ivo\n,Eva\n")["lines"]] == ["login_taken", None]


def test_an_id_is_the_login_only_if_no_other_column_could_be(importer):
    number, login = str(uuid.uuid4().int)[:15], new_name()
    text = f'Student,ID,School Login ID\n"Lee,\tAnn",{number},{login}\n'
    accepted, report = importer("users.csv", text)
    assert not accepted and 'line 2: "ID" or "School Login ID" could be the login column' in report
    accepted, report = importer("users.json", json.dumps([{"id": f"u_{number}", "name": login, "real_name": "Ann Lee"}]))
    assert not accepted and '"id" or "name" could be the login column' in report
    accepted, report = importer("users.csv", f"id,Portal Login,Name,Email\n{number},{login},Ann,ann@example.org\n")
    assert not accepted and '"id" or "Portal Login" or "Email" could be the login column' in report
    assert importer.user(number) is None and importer.user(f"u_{number}") is None
    assert importer("users.csv", text, "login=School Login ID,name=Student")[0] and importer.user(login)["name"] == "Lee, Ann"
    assert importer("users.json", json.dumps([{"id": number, "name": "Bo\r\n\tRay", "last_login": "never"}]))[0]
    assert importer.user(number)["name"] == "Bo Ray"


def test_commands_warn_about_addresses_that_stay_unverified(shared, home, tmp_path):
    importer, login = Importer("command", shared, home, tmp_path), new_name()
    text = f"login,email\n{login},{login}@example.org\n"

    def warns(*words):
        return "--email-verified yes" in importer.command("-", "--format", "csv", *words, input=text).stderr

    def modify(*words):
        return herald_run(home, "modify", login, *words, HERALD_SERVERS=url(shared), HERALD_TOKEN=importer.token).stderr

    assert warns("--dry-run") and warns() and warns("--update") and not warns("--email-verified", "no")
    assert not warns("--update", "--email-verified", "yes") and not warns()
    assert "--email-verified yes" in modify("--email", f"new-{login}@example.org")
    assert not modify("--email", f"{login}@example.org", "--email-verified", "yes")


def test_a_dropped_entry_uuid_is_reported_with_the_option_that_keeps_it(importer):
    login, old = new_name(), str(uuid.uuid4())
    text = ldif_entry(login, f"entryUUID: {old}\n")
    if importer.way == "command":
        report = importer.command("-", "--format", "ldif", "--dry-run", input=text).stderr
    else:
        with Http(importer.server) as http:
            preview = http.request("POST", "/v1/import?preview=true&file=a.ldif", text.encode(), token=importer.token)
        report = str(preview.json["notes"])
    assert "--columns uuid=entryUUID" in report
    accepted, report = importer("users.ldif", text, "uuid=entryUUID")
    assert accepted and "--columns" not in report and importer.user(login)["uuid"] == old


def warnings_of(importer, name, text, columns=""):
    """Returns the warnings of a dry run or preview that refuses no line."""
    if importer.way == "command":
        (importer.folder / name).write_text(text)
        done = importer.command(importer.folder / name, "--dry-run", *(["--columns", columns] if columns else []))
        assert done.returncode == DONE, done
        return done.stderr
    with Http(importer.server) as http:
        query = f"preview=true&file={name}" + (f"&columns={columns}" if columns else "")
        preview = http.request("POST", f"/v1/import?{query}", text.encode(), token=importer.token).json
    assert not preview["lines"] and "trouble" not in preview
    return str(preview["notes"])


def test_a_keycloak_realm_warns_of_lost_ids_and_second_factors_and_skips_service_accounts(importer):
    plain, app, key, listed, client = (new_name() for _ in range(5))
    # A list from the admin API has no credentials.
    users = [keycloak.user(plain), keycloak.user(app, "otp"), keycloak.service_account(client), keycloak.user(key, "webauthn"),
             keycloak.user(listed, totp=True, credentials=[])]
    text = keycloak.realm(*users)
    for columns in "uuid=id", "uuid=":
        assert "--columns uuid" not in importer.report(text, "preview", name="realm.json", columns=columns)
    for options in ["preview"], []:
        report = importer.report(text, *options, name="realm.json")
        factors = "".join(line for line in report.splitlines() if "second factor" in line)
        assert [login in factors for login in (plain, app, key, listed)] == [False, True, True, True]
        assert report.count("--columns uuid=id") == 1 and f"service-account-{client} is a bot or a service account" in report
    assert importer.user(f"service-account-{client}") is None and importer.signs_in(plain, keycloak.PASSWORD)
    # Existing accounts lose nothing.
    assert not re.search("second factor|--columns uuid", importer.report(text, name="realm.json"))
    assert "--columns uuid" not in importer.report(f"id,login\n{uuid.uuid4()},{new_name()}\n", "preview")


def test_a_user_with_a_second_factor_arrives_without_the_password(importer):
    app, key, clear, hashed, plain = (new_name() for _ in range(5))
    report = importer.report(keycloak.realm(keycloak.user(app, "otp"), keycloak.user(key, "webauthn")), name="realm.json")
    report += importer.report(f"login,totp,password,password_hash\n{clear},yes,Tulip-4471,\n{plain},no,Tulip-4471,\n"
                              f"{hashed},true,,$apr1$pepper12$Xj4T3bTugGHJgrFdwjKiw/\n")
    for login, password in (app, keycloak.PASSWORD), (key, keycloak.PASSWORD), (clear, "Tulip-4471"), (hashed, "Tulip-4471"):
        assert importer.user(login) and not importer.signs_in(login, password)
        assert re.search(f"{login}.* link", report)
    assert importer.signs_in(plain, "Tulip-4471") and plain not in report


def test_a_dropped_sub_is_reported_with_the_option_that_keeps_it(importer):
    login, sub = new_name(), uuid.uuid4()
    files = {"all.yml": f"users:\n  {login}:\n    displayname: Ida\nidentifiers:\n  - {{username: {login}, identifier: {sub}}}\n",
             "all.ldif": ldif_entry(login, f"sub: {sub}\nentryUUID: {uuid.uuid4()}\n")}
    for name, text in files.items():
        assert "--columns uuid=sub" in warnings_of(importer, name, text)
        for columns in "uuid=sub", "uuid=":
            assert "--columns uuid" not in warnings_of(importer, name, text, columns)
    assert "--columns uuid" not in warnings_of(importer, "users.csv", f"login,sub\n{login},History\n")


@pytest.mark.parametrize("update", [False, True])
def test_an_existing_account_with_another_uuid_is_refused_with_the_remedy(importer, update):
    kept, replaced, without = new_name(), new_name(), new_name()
    entries = [ldif_entry(login, f"entryUUID: {str(uuid.uuid4()).upper()}\n") for login in (kept, replaced)]
    assert importer("users.ldif", entries[0], "uuid=entryUUID")[0] and importer("users.ldif", entries[1] + ldif_entry(without))[0]
    report = importer.report("".join(entries) + ldif_entry(without, "entryUUID:\n"), "preview", *["update"] * update,
                             name="users.ldif", columns="uuid=entryUUID")
    assert replaced in report and "another UUID" in report and "empty the line's UUID" in report
    assert kept not in report and without not in report


def test_only_entries_count_as_skipped_in_the_output_of_ldapsearch(shared, home, tmp_path):
    text = ("# extended LDIF\n#\n\n# people\ndn: ou=people,dc=example\nobjectClass: organizationalUnit\n\n"
            + ldif_entry(new_name()) + "# search reference\nref: ldap://ldap.example/dc=example\n\n"
            "# search result\nsearch: 2\nresult: 0 Success\n\n# numEntries: 2\n")
    assert "they are not users: 1\n" in warnings_of(Importer("command", shared, home, tmp_path), "users.ldif", text)


def test_a_truncated_ldap_search_creates_no_account(importer):
    login = new_name()
    accepted, report = importer("users.ldif", ldif_entry(login) + "search: 2\nresult: 4 Size limit exceeded\n")
    assert not accepted and 'line 5: the LDAP search ended with "4 Size limit exceeded"' in report
    assert importer.user(login) is None


def test_a_referral_is_skipped_and_a_permanent_lock_disables(importer):
    login = new_name()
    accepted, report = importer("users.ldf", "ref: ldap://far.example/dc=example\n\n" + ldif_entry(
        login, "pwdAccountLockedTime: 000001010000Z\n") + "search: 2\nresult: 0 Success\n")
    assert accepted, report
    assert importer.user(login)["disabled"]


def test_accounts_under_an_internal_id_stop_the_import_until_the_column_is_chosen(importer):
    newcomer, known, old_id = f"{new_name()}@x.example", f"{new_name()}@x.example", "idp|" + new_name()
    assert importer("old.csv", f"login\n{old_id}\n")[0]
    text = f"user_id,email\nidp|{new_name()},{newcomer}\n{old_id},{known}\n"
    accepted, report = importer("users.csv", text)
    assert not accepted and "line 3: an account exists" in report and "--columns 'login=user_id'" in report
    assert importer.user(newcomer) is None and importer.user(known) is None
    if importer.way == "command":
        piped = importer.command("-", "--format", "csv", input=text)
        assert piped.returncode != DONE and "line 2: an account may exist" in piped.stderr
    assert importer("first.csv", text[:text.index(old_id)])[0] and importer.user(newcomer)
    assert importer("users.csv", text, columns="login=email")[0] and importer.user(known)


def test_an_unused_status_column_is_reported(shared, home, tmp_path):
    accepted, report = Importer("command", shared, home, tmp_path)("users.csv", f"login,seat_active\n{new_name()},no\n")
    assert accepted and 'look like a status: "seat_active"' in report


def test_htpasswd_users_keep_their_passwords(importer):
    login = new_name()
    accepted, report = importer("users", f"{login}:$apr1$pepper12$Xj4T3bTugGHJgrFdwjKiw/\n")
    assert accepted, report
    assert not importer.signs_in(login, "Tulip-4472") and importer.signs_in(login, "Tulip-4471")


def test_unsupported_formats_are_named_with_a_way_out(importer):
    for name, content, expected in (
        ("passwd", "ida:x:1000:1000:Ida Moss,,,:/home/ida:/bin/sh\n", "Unix passwd file"),
        ("shadow", "ida:*:20000:0:99999:7:::\n", "Unix shadow file"),
        ("users.yml", "---\n# users\nusers:\n  - name: Ida Moss\n", "convert other lists to CSV or JSON"),
        ("users.xls", b"\xd0\xcf\x11\xe0" + bytes(60), "save it as xlsx"),
    ):
        accepted, report = importer(name, content)
        assert not accepted and expected in report


def test_an_xlsx_workbook_is_imported(importer):
    ida, jon, kay = new_name(), new_name(), new_name()
    accepted, report = importer("class.xlsx", xlsx(
        f'<row r="2">{inline("Login", "Name", "Disabled", "Class")}</row>'
        f'<row r="3">{inline(f" {ida} ")}<c r="B3" t="s"><v>0</v></c><c r="D3" s="2"><v>42</v></c></row>'
        f'<row><c t="str"><f>LOWER(Z4)</f><v>{jon}</v></c><c r="C4" t="b"><v>1</v></c></row>'
        f'<row>{inline(kay)}<c r="C5" s="1"><v>46053</v></c></row>'
        f'<row r="9">{inline("", "No Login")}</row>',
        '<si><r><t>Ida &quot;I&quot;\n</t></r><r><t>Möß</t></r><rPh><t>hint</t></rPh></si>'))
    assert not accepted and "line 9: the login is missing" in report
    assert importer.way == "http" or "only the first of 2 sheets" in report
    user = importer.user(ida)
    assert (user["name"], user["groups"], bool(user.get("disabled"))) == ('Ida "I" Möß', ["00042"], False)
    assert importer.user(jon)["disabled"] and importer.user(kay)["disabled"]


def test_an_ods_workbook_is_imported(importer):
    ida, jon = new_name(), new_name()
    accepted, report = importer("class.ods", ods(
        f'<t:table-row>{paragraphs("Login", "Name", "Notes", "Room", "Enabled")}</t:table-row>'
        f'<t:table-row><t:table-cell><o:annotation><x:p>new</x:p></o:annotation><x:p>{ida}</x:p></t:table-cell>'
        f'{paragraphs("<x:span>Ida</x:span><x:s/>Moss")}<t:table-cell t:number-columns-repeated="16000"/></t:table-row>'
        f'<t:table-row><t:table-cell t:number-columns-repeated="2"><x:p>{jon}</x:p></t:table-cell>'
        '<t:table-cell t:number-columns-repeated="2"/><t:table-cell o:boolean-value="false"><x:p>HAMIS</x:p></t:table-cell>'
        '</t:table-row><t:table-row t:number-rows-repeated="1048000"><t:table-cell/></t:table-row>'))
    assert accepted, report
    assert importer.user(ida)["name"] == "Ida Moss" and not importer.user(ida).get("disabled")
    assert importer.user(jon)["name"] == jon and importer.user(jon)["disabled"]


def sheet(kind, *rows):
    """Builds a workbook. Each cell is either XML or plain text."""
    text, tag = (inline, "row") if kind is xlsx else (paragraphs, "t:table-row")
    contents = ("".join(cell if cell.startswith("<") else text(cell) for cell in row) for row in rows)
    return kind("".join(f"<{tag}>{content}</{tag}>" for content in contents))


def xlsx_number(stored, style=0):
    return f'<c s="{style}"><v>{stored}</v></c>'


def ods_number(stored, shown, more=""):
    return f'<t:table-cell o:value-type="float" o:value="{stored}" {more}><x:p>{shown}</x:p></t:table-cell>'


@pytest.mark.parametrize("kind, cells", [
    (xlsx, {xlsx_number("31.0"): "31", xlsx_number("3.0405066E7"): "30405066", xlsx_number("62.0", 2): "00062",
            xlsx_number("1.1000000000000001"): "1.1", xlsx_number("8.9999999999999982"): "9", xlsx_number("-0.0"): "0",
            xlsx_number("1.234567890123456E15"): "1234567890123456", xlsx_number("12345678901234567891"): "12345678901234567891",
            "5.0": "5.0"}),
    (ods, {ods_number("31.0", "31.0"): "31", ods_number("30405066", "3.04E+07"): "30405066", ods_number(62, "00062"): "00062",
           ods_number(5120, "5.120,00"): "5120", ods_number(5121, "5\u202f121"): "5121", ods_number(77, "###"): "77",
           ods_number(78, ""): "78", ods_number("1.1", "1,1"): "1.1", ods_number(62, "S-062"): "S-062", "5.0": "5.0"}),
], ids=["xlsx", "ods"])
def test_a_numeric_cell_is_read_as_a_number(importer, kind, cells):
    logins = {cell: new_name() for cell in cells}
    accepted, report = importer("class", sheet(kind, ["Login", "Name"], *([logins[cell], cell] for cell in cells)))
    assert accepted, report
    assert {cell: importer.user(logins[cell])["name"] for cell in cells} == cells


def test_a_number_that_has_lost_digits_does_not_become_a_login(importer):
    accepted, report = importer("class.xlsx", sheet(xlsx, ["Login"], [xlsx_number("1.23456789012345E18")]))
    assert not accepted and "line 2: " in report


@pytest.mark.parametrize("kind, error", [
    (xlsx, '<c t="e"><f>Z9</f><v>#NAME?</v></c>'),
    (ods, '<t:table-cell o:value-type="string" xmlns:c="c" c:value-type="error"><x:p>#NAME?</x:p></t:table-cell>'),
    (ods, ods_number(0, "Err:502", 't:formula="of:=[.Z9]"')),
    (xlsx, "<c><f>Z9</f><v/></c>"),
    (xlsx, '<c t="str"><f>Z9</f></c>'),
    (ods, '<t:table-cell t:formula="of:=[.Z9]"/>'),
], ids=["xlsx", "ods", "old ods", "xlsx without result", "xlsx without text", "ods without result"])
def test_a_formula_error_never_becomes_a_value(importer, kind, error):
    ida, jon, kay = new_name(), new_name(), new_name()
    accepted, report = importer("class", sheet(
        kind, ["Login", "Password", "Class", error], [error], [ida, error], [jon, "", error], [kay, "", "#N/A", error]))
    assert not accepted
    for line, column in (2, "Login"), (3, "Password"), (4, "Class"):
        assert f'line {line}: the cell in the column "{column}" has a formula error' in report
    assert importer.user(ida) is None and importer.user(jon) is None
    assert importer.user(kay)["groups"] == ["#N/A"]  # Text is not an error, and an unused column does not matter.


@pytest.mark.parametrize("name, write", [
    ("users.csv", lambda login: f"login,full name,last name,first name\n{login},Dr. V,Veen,{'x' * 257}\n"),
    ("users.ldif", lambda login: ldif_entry(login, "cn: Dr. V\nsn: Veen\ngivenName:: Tvg=\n")),
    ("users.jsonl", lambda login: json.dumps({"uid": login, "cn": "Dr. V", "sn": "Veen", "givenName": ["Nora"]})),
    ("class", lambda login: sheet(xlsx, ["Login", "Full name", "Surname", "First name"],
                                  [login, "Dr. V", "Veen", '<c t="e"><v>#N/A</v></c>'])),
], ids=["too long", "not UTF-8", "not a string", "formula error"])
def test_an_invalid_first_name_beside_a_full_name_is_left_out(importer, name, write):
    login = new_name()
    accepted, report = importer(name, write(login))
    assert accepted and (importer.way == "http" or "name or job title is invalid and is left out" in report), report
    user = importer.user(login)
    assert (user["name"], user.get("first_name"), user["last_name"]) == ("Dr. V", None, "Veen")


def test_an_invalid_first_name_is_refused_if_the_full_name_depends_on_it(importer):
    accepted, report = importer("users.csv", f"login,first name,last name\n{new_name()},No\1ra,Veen\n")
    assert not accepted and "line 2: name: must not contain control characters" in report


@pytest.mark.parametrize("kind, cell, name", [
    (xlsx, '<c t="str"><f>""</f><v></v></c>', ""),
    (xlsx, "<c><f>1-1</f><v>0</v></c>", "0"),
    (ods, '<t:table-cell t:formula="of:=[.Z9]"><x:p/></t:table-cell>', ""),
    (ods, '<t:table-cell t:formula="of:=[.Z9]" o:value-type="string" o:string-value=""/>', ""),
    (ods, '<t:table-cell t:formula="of:=[.Z9]" o:value-type="string" o:string-value="Ida"/>', "Ida"),
], ids=range(5))
def test_a_stored_result_may_be_empty_or_zero(importer, kind, cell, name):
    login = new_name()
    assert importer("class", sheet(kind, ["Login", "Name"], [login, cell]))[0] and importer.user(login)["name"] == name


def test_a_row_with_only_a_formula_in_an_unused_column_is_skipped(importer):
    login, formula = new_name(), "<c><f>Z9</f><v/></c>"
    accepted, report = importer("class", sheet(xlsx, ["Login", "Total"], [login, formula], ["", formula]))
    assert accepted and importer.user(login), report
    assert "line 3: " in importer("class", sheet(xlsx, ["Login", "Total"], [login, ""], [formula, ""]))[1]


def test_the_zero_of_a_formula_that_was_never_calculated_is_refused(importer):
    login = new_name()
    rows = f'<row>{inline("Login", "Class")}</row><row>{inline(login)}<c><f>Z9</f><v>0</v></c></row>'
    accepted, report = importer("class", xlsx(rows, more='<calcPr fullCalcOnLoad="1"/>'))
    assert not accepted and "no stored result" in report and importer.user(login) is None


def test_a_damaged_or_oversized_workbook_creates_no_account(shared, home, tmp_path):
    importer, login = Importer("http", shared, home, tmp_path), new_name()
    rows = f'<t:table-row>{paragraphs("login")}</t:table-row><t:table-row>{paragraphs(login)}</t:table-row>'
    for content, expected in (
        (ods(rows + " " * (33 << 20)), "more than 32 MiB when it is unpacked"),
        (ods(rows + f'<t:table-row t:number-rows-repeated="4000000000">{paragraphs("x" * 999)}</t:table-row>'), "16 MiB of text"),
        (ods(rows + '<t:table-row><t:table-cell t:number-columns-repeated="513"><x:p>x</x:p></t:table-cell></t:table-row>'),
         "more than 512 columns"),
        (ods(rows + "<a>" * 200_000 + "</a>" * 200_000), "damaged"),
        (ods(rows, prolog='<!DOCTYPE d [<!ENTITY e "text">]>'), "damaged"),
        (ods(rows)[:-30], "damaged"),
        (xlsx(f'<row>{inline("login")}</row><row>{inline(login)}</row><row><c t="s"><v>7</v></c></row>'), "damaged"),
        (archive({"word/document.xml": "<document/>"}), "not an xlsx or ods"),
        (ods(""), "is empty"),
    ):
        accepted, report = importer("class.ods", content)
        assert not accepted and expected in report
    assert importer.user(login) is None


def test_text_in_windows_1252_is_refused_with_its_cause(importer):
    ida, jon, kay = new_name(), new_name(), new_name()
    lines = f"{ida};Ida;Moss;\n{jon};Jon;Ray;Schüler\n{kay};Zoé;Lund;\n"
    accepted, report = importer("users.csv", f"login;Prénom;Nom;groupe\n{lines}".encode("cp1252"))
    assert not accepted and "the header is not UTF-8; for a Windows file" in report and importer.user(ida) is None, report
    accepted, report = importer("users.csv", f"login;First name;Nom;groupe\n{lines}".encode("cp1252"))
    assert not accepted and report.count("is not UTF-8; for a Windows file, try --encoding windows-1252") == 2, report
    assert importer.user(ida)["name"] == "Ida Moss" and importer.user(jon) is None and importer.user(kay) is None


@pytest.mark.parametrize("encoding", ["utf-16-le", "utf-16-be"])
def test_utf_16_needs_a_byte_order_mark(importer, encoding):
    login = new_name()
    accepted, report = importer("users.csv", f"login\n{login}\n".encode(encoding))
    assert not accepted and "UTF-16 without a byte order mark" in report and importer.user(login) is None, report
    assert importer("users.csv", f"\ufefflogin\n{login}\n".encode(encoding))[0] and importer.user(login)


def test_a_long_heading_is_cut_between_two_characters(importer):
    for padding in "", " ", "  ":
        heading = f"[login]{padding}{'名' * 200}"
        for text in f"x{padding}{'名' * 200},name\n", f"sep=,\n{heading},{heading}\n":
            accepted, report = importer("users.csv", text)
            assert not accepted and "名名" in report and "\ufffd" not in report and "\\x" not in report, report


def test_the_command_stores_no_argument_that_is_not_utf8(shared, home, tmp_path):
    importer, login, text = Importer("http", shared, home, tmp_path), new_name(), "Gr\udcfcnspecht-4471"
    assert importer("users.csv", f"login\n{login}\n")[0]
    for words in (["user", "add", text], ["create", new_name(), text], ["user", "add", new_name(), "--new-password", text],
                  ["user", "modify", login, "--name", text], ["user", "modify", login, "--new-password", text],
                  ["group", "add", text], ["admin", "token", "add", text, "--data", shared.directory]):
        done = herald_run(home, *words, HERALD_SERVERS=url(shared), HERALD_TOKEN=importer.token)
        assert done.returncode == REFUSED and "is not UTF-8" in done.stderr, (words, done.stderr)


@pytest.mark.parametrize("comment", ["// users\n", "\ufeff# users\r\n", "/* all\n users */ "])
def test_a_comment_before_a_json_array_gets_one_error(importer, comment):
    users = [{"login": new_name()} for _ in range(3)]
    for document in users, {"users": users}:
        accepted, report = importer("users.json", comment + json.dumps(document, indent=1))
        assert not accepted and "begins with a comment" in report and "line " not in report
    assert not importer("users.jsonl", comment + "".join("\n" + json.dumps(user) for user in users))[0]
    assert all(importer.user(user["login"]) for user in users)

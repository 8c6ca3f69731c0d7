"""Runs the commands of docs/admin/moving.md on files in the formats that the other programs export. All names are invented."""

import base64
import csv
import json
import re
import subprocess

import pytest
from herald_harness import keycloak
from herald_harness.clock import Deadline
from herald_harness.command import command_environment, herald, herald_run, url
from herald_harness.foreign_hashes import CHEAP_SCRYPT, PASSWORD
from herald_harness.openid import Provider, User, unb64
from herald_harness.server import ROOT

PAGE = (ROOT / "docs/admin/moving.md").read_text()
ENTRY_UUID = {"nora": "698e1d5f-7a40-3151-8745-b9b8a37839da", "1001": "04ac75e0-2900-3e21-926c-2f732c26b3fc",
              "admin": "5d3c0b1a-41c2-3f6e-8a77-0c9e8d7f6a5b"}  # lldap derives UUIDs of version 3.
SUB = {"nora": "3f2b8c1e-7a4d-4e59-9c60-1d2e3f4a5b6c", "1001": "b7e1a2c3-0d4f-4a6b-8c9d-0e1f2a3b4c5d"}
NAME = "Nora van der Veën"
LDIF = "# extended LDIF\n#\n# LDAPv3\n# filter: (objectClass=person)\n#\n\n" + "".join(
    f"# {login}, people, example.org\ndn: uid={login},ou=people,dc=example,dc=org\n{names}entryUUID: {ENTRY_UUID[login]}\n"
    f"mail: {login}@example.org\nmemberOf: cn={group},ou=groups,dc=example,dc=org\nobjectClass: inetOrgPerson\n"
    f"objectClass: posixAccount\nobjectClass: mailAccount\nobjectClass: person\nuid: {login}\n\n"
    for login, group, names in (
        ("1001", "family", ""), ("admin", "lldap_admin", "displayName: Administrator\n"),
        ("nora", "family", f"displayName:: {base64.b64encode(NAME.encode()).decode()}\ngivenName: Nora\n"
                           f"sn:: {base64.b64encode(NAME[5:].encode()).decode()}\n"))
) + "# search result\nsearch: 2\nresult: 0 Success\n\n# numResponses: 4\n# numEntries: 3\n"
# Authelia writes every field when it saves the file after a change of password.
USERS = "users:\n" + "".join(
    f"    {key}:\n        password: {CHEAP_SCRYPT}\n        displayname: {name}\n        email: {login}@example.org\n"
    f"        groups:\n            - family\n        given_name: {first}\n        family_name: {last}\n"
    "        middle_name: \"\"\n        profile: \"\"\n        disabled: false\n        address: null\n        extra: {}\n"
    for key, login, name, first, last in (('"1001"', "1001", "Tim", '""', '""'), ("admin", "admin", "Admin", '""', '""'),
                                          ("nora", "nora", NAME, "Nora", NAME[5:])))
IDENTIFIERS = "# yaml-language-server: $schema=schema.json\n\nidentifiers:\n" + "".join(
    f"    - service: openid\n      sector_id: {sector}\n      username: {login}\n      identifier: {identifier}\n"
    for sector, login, identifier in (('""', "nora", SUB["nora"]), ("wiki.example.org", "nora", ENTRY_UUID["admin"]),
                                      ('""', '"1001"', SUB["1001"])))


@pytest.fixture
def provider(start):
    return Provider(start())


@pytest.fixture
def paste(provider, home, tmp_path):
    """Returns a function that runs the one block of the page that contains a text."""
    for name, text in ("users.ldif", LDIF), ("users_database.yml", USERS), ("identifiers.yml", IDENTIFIERS):
        (tmp_path / name).write_text(text)
    environment = command_environment(home, HERALD_DATA=str(provider.server.directory), PATH=f"{herald().parent}:/usr/bin:/bin")

    def run(text, status=0):
        block, = (block for block in re.findall(r"(?s)```sh\n(.*?)```", PAGE) if text in block)
        done = subprocess.run(["sh", "-ec", block], cwd=tmp_path, env=environment, stdin=subprocess.DEVNULL, capture_output=True,
                              text=True, timeout=Deadline().seconds, check=False)
        assert done.returncode == status, done
        return done
    return run


def claims_of(provider, login, password):
    """Signs in to an application that admits the group "family", and returns what the application learns."""
    tokens = provider.tokens(provider.add_app(groups=["family"]), provider.sign_in(User("", login, password)),
                             scope="openid profile email groups")
    claims = provider.userinfo(tokens).json
    assert json.loads(unb64(tokens["id_token"].split(".")[1]))["sub"] == claims["sub"]
    return claims


@pytest.mark.parametrize("command, ids", [("import users.ldif", ENTRY_UUID), ("import all.ldif", SUB), ("import all.yml", SUB),
                                          ("import users_database.yml", {})])
def test_applications_recognize_the_users_after_the_import(paste, provider, tmp_path, command, ids):
    assert paste(command).stdout.startswith("created 3,")
    passwords = {"nora": PASSWORD, "1001": PASSWORD}
    if "ldif" in command:
        with open(tmp_path / "passwords.csv", encoding="utf-8-sig") as file:
            passwords = {row["login"]: row["password"] for row in csv.DictReader(file)}
    for login in "1001", "nora":
        claims = claims_of(provider, login, passwords[login])
        assert (claims["email"], claims["groups"]) == (f"{login}@example.org", ["family"])
        assert not ids or claims["sub"] == ids[login]
    assert (claims["name"], claims["given_name"], claims["family_name"]) == (NAME, "Nora", "van der Veën")


def test_applications_recognize_the_users_of_a_keycloak_realm(paste, provider, tmp_path):
    nora = keycloak.user("nora", groups=["/family", "/staff/sales"])
    (tmp_path / "export").mkdir()
    (tmp_path / "export/acme-realm.json").write_text(
        keycloak.realm(nora, keycloak.service_account("wiki"), keycloak.user("tim", "otp", enabled=False, emailVerified=False)))
    done = paste("import export/acme-realm.json")
    assert done.stdout.startswith("created 2, already present 0, skipped 1,") and "not imported: tim;" in done.stderr
    assert "--columns" not in done.stderr and "look like a status" not in done.stderr
    claims = claims_of(provider, "nora", keycloak.PASSWORD)
    assert (claims["sub"], claims["email"], claims["name"]) == (nora["id"], "nora@example.org", "Nora Veen")
    assert provider.manage("GET", "/v1/identities?login=nora&groups=true")["groups"] == ["family", "staff/sales"]
    tim = provider.manage("GET", "/v1/identities?login=tim")
    assert tim["disabled"] and not tim.get("email_verified")


def test_an_account_that_was_imported_without_its_id_can_be_created_again(paste, provider):
    paste("import users_database.yml")
    assert claims_of(provider, "nora", PASSWORD)["sub"] != SUB["nora"]  # The new application also makes Herald reserve logins.
    assert re.search(r"(?s)another UUID .*: 1001\n.*: nora\n", paste("import all.yml", status=1).stderr)
    paste("herald app release nora")
    done = paste("import all.yml", status=1)
    assert done.stdout.startswith("created 1,") and re.search(r"(?s)another UUID .*: 1001\n", done.stderr)
    assert claims_of(provider, "nora", PASSWORD)["sub"] == SUB["nora"]


def test_the_imported_admin_becomes_an_admin_and_keeps_the_password(paste, provider, home):
    paste("import users_database.yml")
    command, = re.findall(r"`herald (admin add admin)`", PAGE)
    assert herald_run(home, *command.split(), "--data", provider.server.directory).returncode == 0
    done = herald_run(home, "app", "list", "--user", "admin", "--password", PASSWORD, HERALD_SERVERS=url(provider.server))
    assert done.returncode == 0, done


def test_an_existing_admin_can_give_up_its_login_to_the_imported_one(paste, provider, home):
    provider.manage("POST", "/v1/identities", {"login": "admin", "name": "First", "password": "the first password"})
    assert herald_run(home, "admin", "add", "admin", "--data", provider.server.directory).returncode == 0
    provider.add_app()
    paste("herald app release admin")
    assert paste("import users_database.yml").stdout.startswith("created 3,")
    assert claims_of(provider, "admin", PASSWORD)["name"] == "Admin"


def test_a_login_that_ldapsearch_encodes_keeps_its_sub(paste, provider, tmp_path):
    (tmp_path / "users.ldif").write_text(LDIF.replace("uid: nora", "uid:: " + base64.b64encode("nóra".encode()).decode()))
    (tmp_path / "identifiers.yml").write_text(IDENTIFIERS.replace("nora", "nóra"))
    assert paste("import all.ldif").stdout.startswith("created 3,")
    assert provider.manage("GET", f"/v1/identities/{SUB['nora']}")["login"] == "nóra"


def test_the_command_and_the_route_name_the_logins_that_applications_get_in_another_spelling(paste, provider, tmp_path):
    users = USERS.replace("    nora:", "    NoraV:").replace("    admin:", "    weiß:")
    preview = provider.manage("POST", "/v1/import?file=users.yml&preview=true", users.encode())
    assert [note["login"] for note in preview["notes"] if "lower case" in note["why"]] == ["weiß", "NoraV"]
    (tmp_path / "users_database.yml").write_text(users)
    listed, = re.findall(r"in lower case: (.*);", paste("import users_database.yml").stderr)
    assert set(listed.split(", ")) == {"weiß (weiss)", "NoraV (norav)"}
    assert claims_of(provider, "weiß", PASSWORD)["preferred_username"] == "weiss"
    assert "lower case" not in paste("import users_database.yml").stderr


def test_the_identifiers_can_be_appended_to_a_file_with_an_end_marker(paste, tmp_path):
    (tmp_path / "users_database.yml").write_text(f"---\n{USERS}...\n")
    assert paste("import all.yml").stdout.startswith("created 3,")


def test_the_applications_of_the_page_can_be_registered(provider, home):
    provider.manage("POST", "/v1/groups", {"name": "family"})
    commands = re.findall(r"(?m)^herald (app (?!release).*)", PAGE)
    results = [herald_run(home, *command.split(), "--data", provider.server.directory) for command in commands]
    assert [done.returncode for done in results] == [0, 0, 0], results
    assert "cn=wiki,ou=apps" in results[0].stdout and "forward_auth" in results[2].stdout

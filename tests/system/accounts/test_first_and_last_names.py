"""First and last names in the HTTP API, the CLI, imports, exports, LDAP and OpenID Connect."""

import json
from contextlib import closing

import pytest
from herald_harness import Http, Server, admin, new_name
from herald_harness.command import DONE, REFUSED, USAGE, herald_run, url
from herald_harness.directory import BASE, OPTIONS, Ldap
from herald_harness.openid import Provider

pytestmark = pytest.mark.open
NORA = {"first_name": "Nora", "last_name": "van der Veen"}
NORA_NAMES = ("Nora van der Veen", "Nora", "van der Veen")


@pytest.fixture(scope="module")
def site(tmp_path_factory):
    server = Server(tmp_path_factory.mktemp("names") / "data", **OPTIONS)
    yield Provider(server)
    server.finish()


def command(home, server):
    token = admin(server)

    def run(*words, status=DONE, **more):
        done = herald_run(home, *words, **{"HERALD_SERVERS": url(server), "HERALD_TOKEN": token} | more)
        assert done.returncode == status, done.stderr
        return done
    return run


@pytest.fixture
def run(home, site):
    return command(home, site.server)


def names_in(account):
    return account["name"], account.get("first_name"), account.get("last_name")


def names_of(site, login):
    """Looks the user up without credentials, which uses the account cache."""
    return names_in(site.request("GET", f"/v1/identities?login={login}").json)


# --- the HTTP API -------------------------------------------------------------------------------------------

def test_the_names_are_returned_only_while_they_are_stored(site):
    user = site.add_user(name="Dr. Veen", **NORA)
    assert names_of(site, user.login) == names_of(site, user.login) == ("Dr. Veen", "Nora", "van der Veen")
    listed, = site.manage("GET", f"/v1/identities?begins={user.login}")["identities"]
    assert names_in(listed) == ("Dr. Veen", "Nora", "van der Veen")
    site.change_user(user, first_name=" Eleonora ", last_name=None)
    assert names_of(site, user.login) == ("Dr. Veen", "Eleonora", None)
    site.change_user(user, first_name="")
    assert not NORA.keys() & site.manage("GET", f"/v1/identities/{user.uuid}").keys()


def test_an_account_without_a_full_name_gets_one_that_the_search_finds(site):
    user, last = site.add_user(), new_name("Last")
    site.change_user(user, first_name="Nora", last_name=last)
    assert [names_in(one) for one in site.manage("GET", f"/v1/identities?begins={last}")["identities"]] == [
        (f"Nora {last}", "Nora", last)]


def test_a_user_cannot_change_the_names_but_removes_them_with_a_new_full_name(site):
    user = site.add_user(email=f"{new_name()}@example.org", email_verified=True, **NORA)
    path = f"/v1/identities/{user.uuid}"

    def patch(**fields):
        return site.request("PATCH", path, fields, user=(user.login, user.password))
    refusal = patch(first_name="Admin")
    assert (refusal.status, refusal.json["field"]) == (403, "first_name")
    assert names_in(patch(name="Nora van der Veen").json) == NORA_NAMES
    assert names_in(patch(email=site.manage("GET", path)["email"]).json) == NORA_NAMES
    assert names_in(patch(name="Nora Smit").json) == names_of(site, user.login) == ("Nora Smit", None, None)


@pytest.mark.parametrize("value", ["x" * 257, "a\nlast_name=b", "a\0b", 7])
def test_an_invalid_name_is_refused(site, value):
    refusal = site.request("POST", "/v1/identities", {"login": new_name(), "first_name": value}, token=site.admin)
    assert (refusal.status, refusal.json["field"]) == (422, "first_name")


def test_the_idempotency_key_covers_the_names(site):
    body, key = {"login": new_name(), "first_name": "x" * 256, "last_name": "y" * 256}, new_name("a key ") * 2
    first, again, other = (site.request("POST", "/v1/identities", body | more, token=site.admin, Idempotency_Key=key)
                           for more in ({}, {}, {"last_name": "Smit"}))
    assert (first.status, again.status, again.json) == (201, 201, first.json) and first.json["last_name"] == "y" * 256
    assert other.code == "idempotency_key_reused"


def test_each_change_has_one_event_and_one_audit_line_that_name_the_fields(site):
    user = site.add_user()
    with Http(site.server) as follower:
        assert follower.follow().status == 200
        site.change_user(user, name="Nora V", **NORA)
        site.change_user(user, last_name="Smit")
        site.change_user(user, name="Ida Smit")
        events = []
        while len(events) < 3:
            if "data" in (event := follower.event()):
                events.append(event["data"]["sets"])
    assert events == [["name", "first_name", "last_name"], ["last_name"], ["name", "first_name", "last_name"]]
    site.server.wait_log(f"uuid={user.uuid} .*changed=last_name")


def test_a_restored_backup_has_the_names(site, run, start, tmp_path):
    user = site.add_user(**NORA)
    run("backup", tmp_path / "backup")
    run("restore", tmp_path / "backup", "--data", tmp_path / "restored")
    assert names_of(Provider(start(data=tmp_path / "restored")), user.login) == NORA_NAMES


# --- applications -------------------------------------------------------------------------------------------

@pytest.mark.parametrize("fields, first, last", [
    ({"name": "Dr. V"} | NORA, "Nora", "van der Veen"),
    ({"name": "Nora van der Veen"}, "Nora van der", "Veen"),
    ({"name": "Nora van der Veen", "first_name": "Nora"}, "Nora", "van der Veen"),
    ({"name": "Cher"}, None, "Cher")])
def test_claims_equal_the_ldap_attributes(site, fields, first, last):
    user, app = site.add_user(**fields), site.add_app(directory=True)
    cookie = site.sign_in(user)
    tokens = site.tokens(app, cookie, scope="openid profile")
    for claims in site.verify(tokens["id_token"]), site.userinfo(tokens).json:
        assert (claims.get("given_name"), claims["family_name"]) == (first, last)
    assert site.userinfo(site.tokens(app, cookie, scope="openid")).json == {"sub": user.uuid}
    with closing(Ldap(site.server)) as ldap:
        assert ldap.bind(f"cn={app.name},ou=apps,{BASE}", app.secret) == 0
        given = f"(givenName={first})" if first else "(!(givenName=*))"
        (_, entry), = ldap.search(f"(&(uid={user.login}){given}(sn={last}))", "givenName", "sn").entries
    assert entry == {"sn": [last]} | ({"givenName": [first]} if first else {})


def test_discovery_lists_the_claims(site):
    assert {"given_name", "family_name"} <= set(site.request("GET", "/.well-known/openid-configuration").json["claims_supported"])


# --- the CLI ------------------------------------------------------------------------------------------------

def test_the_commands_set_show_and_remove_the_names(site, run):
    login = new_name()
    assert "Unix" not in run("create", login, "--first-name", "Nora", "--last-name", "van der Veen").stderr
    assert "name      Nora van der Veen\nfirst     Nora\nlast      van der Veen\nuuid " in run("lookup", login).stdout
    run("modify", login, "--first-name", "", "--last-name", "Smit")
    assert names_of(site, login) == ("Nora van der Veen", None, "Smit")


# --- imports and exports ------------------------------------------------------------------------------------

@pytest.fixture(params=["cli", "http"])
def bring(request, site, run, tmp_path):
    """Imports a text, and returns the numbers of created, changed and unchanged users."""
    def with_command(text, name="users.csv", update=False, columns=""):
        (tmp_path / name).write_text(text)
        options = ["--update"] * update + ["--columns", columns] * bool(columns)
        counts = json.loads(run("import", tmp_path / name, "--json", *options).stdout)
        return counts["created"], counts["changed"], counts["present"]

    def over_http(text, name="users.csv", update=False, columns=""):
        counts = site.manage("POST", f"/v1/import?file={name}&update={json.dumps(update)}&columns={columns}", text.encode())
        return counts["made"], counts["updated"], counts["present"]
    return with_command if request.param == "cli" else over_http


@pytest.mark.parametrize("name, text, columns", [
    ("users.csv", "login,First name,Surname\nLOGIN,Nora,van der Veen\n", ""),
    ("users.csv", "login,Shown,Vorname,Nachname\nLOGIN,Nora van der Veen,Nora,van der Veen\n", "name=Shown"),
    ("users.ldif", "dn: uid=LOGIN\nuid: LOGIN\ncn: Nora van der Veen\ngivenName: Nora\nsn: van der Veen\n", ""),
    ("users.jsonl", '{"username":"LOGIN","name":"Nora van der Veen","firstName":"Nora ","lastName":"van der\\nVeen"}\n', "")])
def test_an_import_stores_the_names_and_changes_nothing_when_repeated(site, bring, name, text, columns):
    login = new_name()
    assert bring(text.replace("LOGIN", login), name, columns=columns) == (1, 0, 0)
    assert names_of(site, login) == NORA_NAMES
    assert bring(text.replace("LOGIN", login), name, update=True, columns=columns) == (0, 0, 1)


def test_an_update_keeps_the_name_of_an_empty_cell_unless_the_full_name_changes(site, bring):
    user = site.add_user(name="Nora van der Veen")

    def update(row):
        counts = bring(f"login,id,full name,first name,last name\n{user.login},{user.uuid},{row}\n", update=True,
                       columns="login=login,uuid=id")
        return counts[1], names_of(site, user.login)
    assert update("Nora van der Veen,Nora,van der Veen") == (1, NORA_NAMES)
    assert update("Nora van der Veen,Nora,") == (0, NORA_NAMES)
    assert update("Nora Smit,Nora,") == (1, ("Nora Smit", "Nora", None))
    assert update("Ida Smit,,") == (1, ("Ida Smit", None, None))


def test_an_empty_cell_of_the_chosen_name_column_never_changes_the_full_name(site, bring):
    old, new = site.add_user(name="Dr. V").login, new_name()
    text = f"login,Shown,first name,last name\n{old},,Nora,van der Veen\n{new},,Nora,van der Veen\n"
    assert bring(text, columns="name=Shown") == (1, 0, 1)
    assert bring(text, columns="name=Shown", update=True) == (0, 1, 1)
    assert (names_of(site, old), names_of(site, new)) == (("Dr. V", "Nora", "van der Veen"), NORA_NAMES)


def test_an_update_with_a_token_accepts_an_admin_whose_line_only_adds_the_names(site, run, tmp_path):
    chief, file = site.add_admin(), tmp_path / "users.csv"
    site.request("PATCH", f"/v1/identities/{chief.uuid}", {"name": "Nora van der Veen"}, user=(chief.login, chief.password))
    file.write_text(f"login,first name,last name\n{chief.login},Nora,van der Veen\n")
    assert "line 2: the job title and the first and last name are not updated" in run("import", file, "--update").stderr
    response = site.manage("POST", "/v1/import?update=true", file.read_bytes())
    assert (response["present"], response["refused"]) == (1, 0) and "are not updated" in str(response["notes"])
    assert names_of(site, chief.login) == ("Nora van der Veen", None, None)
    file.write_text(f"login,first name,last name\n{chief.login},Nora,Smit\n")
    assert "this account is an admin" in run("import", file, "--update", status=REFUSED).stderr


def test_a_preview_reports_an_invalid_name_that_is_left_out(site):
    text = f"login,full name,first name,last name\n{new_name()},N V,{'x' * 257},Veen\n"
    assert "is invalid and is left out" in str(site.manage("POST", "/v1/import?preview=true", text.encode())["notes"])


def test_a_dry_run_shows_the_names(run, tmp_path):
    login, file = new_name(), tmp_path / "users.csv"
    file.write_text(f"login,full name,first name,last name\n{login},N V,Nora,van der Veen\n")
    assert f'create  {login}  N V  first name "Nora", last name "van der Veen"\n' in run("import", file, "--dry-run").stdout


def test_exports_and_the_mirror_carry_the_names_to_another_server(start, home, tmp_path):
    source = Provider(start())
    run, usual = command(home, source.server), "login,name,uuid,created_at,modified_at,created_from"
    plain = source.add_user(name="Ann Lee")
    assert run("export", "--format", "csv").stdout.splitlines()[0] == usual
    partial = source.add_user(name="Bob", first_name="=Robert")
    assert run("export", "--format", "csv", HERALD_TOKEN=None).stdout.splitlines()[0] == f"{usual},first_name,last_name,status"
    run("export", tmp_path / "users.csv")
    run("export", tmp_path / "users.jsonl")
    run("mirror", tmp_path / "mirror", "--once")
    assert (tmp_path / "mirror" / "accounts.csv").read_text() == (tmp_path / "users.csv").read_text()
    assert ",'=Robert," in (tmp_path / "users.csv").read_text(), "a spreadsheet does not take the name for a formula"
    for file in "users.csv", "users.jsonl":
        target = Provider(start())
        command(home, target.server)("import", tmp_path / file)
        assert [names_of(target, user.login) for user in (plain, partial)] == [("Ann Lee", None, None), ("Bob", "=Robert", None)]


# --- names without quotes -----------------------------------------------------------------------------------

def test_a_name_without_quotes_neither_renames_a_user_nor_becomes_the_full_name(run, site):
    login, rest = new_name(), new_name("Berg")
    assert "quote" in run("create", login, "--last-name", "von", rest, status=USAGE).stderr
    run("create", "--first-name", "Otto", rest, login, status=USAGE)
    run("create", login, "Dr.", "Berg", "--last-name", "von Berg")
    for words in (["--last-name", "von", rest], ["--first-name", "Otto", rest], ["--login", rest, "--last-name", "Berg"]):
        said = run("modify", login, *words, status=USAGE).stderr
        assert "quote" in said and "separate command" in said
    assert names_of(site, login) == ("Dr. Berg", None, "von Berg")


def test_a_full_name_without_quotes_reports_that_the_user_was_renamed(run, site):
    login, rest = site.add_user().login, new_name("Berg")
    assert run("modify", login, "--name", "Otto Berg").stderr == ""
    done = run("modify", login, "--name", "Otto", rest)
    assert done.stdout.startswith(f"modified {rest}: ") and f"renamed the user from {login} to {rest}" in done.stderr

"""What an import does to existing accounts, whether its dry run and preview predict it, and what an export carries over."""

import csv
import json
import re
import subprocess
from uuid import uuid4

import pytest
from herald_harness import Http, Server, admin, control, eventually, needs, new_name
from herald_harness.command import DONE, REFUSED, Command, herald_run, url
from herald_harness.server import ROOT

pytestmark = pytest.mark.open
OLD, NEW = "old owner's password", "new owner's password"
SAME_ORIGIN = {"Sec-Fetch-Site": "same-origin"}


class Site:
    """A server with an admin token, used through the command and over HTTP."""

    def __init__(self, server, home):
        self.server, self.home, self.token = server, home, admin(server)
        self.environment = {"HERALD_SERVERS": url(server), "HERALD_TOKEN": self.token}

    def run(self, *words, **more):
        return herald_run(self.home, *words, **{**self.environment, **more})

    def load(self, text, *words, name="users.csv", **more):
        (self.home / name).write_text(text)
        return self.run("import", self.home / name, *words, **more)

    def request(self, method, path, body=None, **more):
        with Http(self.server) as http:
            return http.request(method, path, body, **more)

    def api(self, method, path, body=None):
        response = self.request(method, path, body, token=self.token)
        assert response.status < 300, response
        return response.json if response.body else None

    def add(self, groups=(), **fields):
        login = new_name()
        self.api("POST", "/v1/identities", {"login": login, **fields})
        for group in groups:
            assert self.run("group", "add", group, login).returncode == DONE
        return login

    def add_admin(self, **fields):
        login = self.add(password=OLD, **fields)
        assert control(self.server, command="admin_add", login=login)["ok"]
        return login

    def user(self, login):
        response = self.request("GET", f"/v1/identities?groups=true&login={login}", token=self.token)
        return response.json if response.status == 200 else None

    def groups(self, login):
        return set(self.user(login).get("groups", []))

    def accepts(self, login, password):
        return self.request("GET", "/v1/groups", user=(login, password)).status == 200


@pytest.fixture(scope="module")
def server(tmp_path_factory):
    server = Server(tmp_path_factory.mktemp("import") / "data", login_failures=1000, password_min=8)
    yield server
    server.finish()


@pytest.fixture
def site(server, home):
    return Site(server, home)


def refused_lines(done):
    return {int(line) for line in re.findall(r"^herald: lines? (\d+)(?: to \d+)?: ", done.stderr, re.M)}


# --- a login that passes to another person ------------------------------------------------------------------------


def test_an_update_refuses_to_give_an_account_to_another_person(site):
    old, new = new_name("class"), new_name("class")
    leaver = site.add([old], name="Ida Roth", email="ida@example.org", password=OLD)
    visitor = site.add(name="Visitor")
    disabled = site.add(name="Ole Brandt", disabled=True)
    before = [site.user(login) for login in (leaver, visitor, disabled)]
    text = (f"login,name,email,groups\n{leaver},Ivo Roth,ivo@example.org,{new}\n{visitor},Eva Kern,eva@example.org,{new}\n"
            f"{disabled},Ola Brandt,,{new}\n{new_name()},Uta Lenz,,{old}\n")
    for flags in (["--update", "--dry-run"], ["--update"], ["--replace-groups"]):
        done = site.load(text, *flags)
        assert done.returncode == REFUSED and refused_lines(done) == {2, 3, 4}, done
        assert f'{leaver}, "Ida Roth" to "Ivo Roth", "ida@example.org" to "ivo@example.org": ' in done.stderr
        assert "free the login" in done.stderr and leaver not in done.stdout
        assert [site.user(login) for login in (leaver, visitor, disabled)] == before


def test_enabling_a_renamed_account_counts_as_a_new_owner(site):
    login = site.add(name="Ida Roth", disabled=True)
    done = site.load(f"login,name,disabled\n{login},Ivo Roth,no\n", "--update")
    assert done.returncode == REFUSED and "free the login" in done.stderr and site.user(login)["disabled"]


def test_an_admin_account_never_passes_to_another_person(site):
    importer, other = site.add_admin(), site.add_admin(name="Ida Roth")
    done = site.load(f"login,name,email,groups\n{other},Ivo Roth,ivo@example.org,{new_name()}\n", "--update",
                     "--user", importer, "--password", OLD, HERALD_TOKEN=None)
    assert done.returncode == REFUSED and "could mean another person" in done.stderr, done
    assert site.user(other)["name"] == "Ida Roth"


def test_the_refusal_of_an_admins_login_suggests_an_update_only_if_that_can_work(site):
    login = site.add_admin(name="Ida Roth")
    renamed = f"login,name,uuid,created_at,modified_at,created_from\n{login},Ida Moss,{site.user(login)['uuid']},,,\n"
    replaced = f"login,name,email,groups\n{login},Ivo Roth,ivo@example.org,{new_name()}\n"
    for text, as_admin, works in (renamed, False, False), (replaced, True, False), (renamed, True, True):
        done = site.load(text, "--user", login, "--password", OLD, HERALD_TOKEN=None) if as_admin else site.load(text)
        assert done.returncode == REFUSED and ("add --update" in done.stderr) == works, done
        line, = site.request("POST", "/v1/import?preview=true&codes=true&file=a.csv", text.encode(),
                             **({"user": (login, OLD)} if as_admin else {"token": site.token})).json["lines"]
        assert (line.get("code") == "login_taken") == works
        assert works or all("another login" in why for why in (done.stderr, line["why"]))


def test_a_shared_address_stays_unverified_and_is_refused_only_if_the_file_marks_it_as_verified(site):
    address, other = f"{new_name()}@example.org", f"{new_name()}@example.org"
    parent, existing = site.add(email=address, email_verified=True), site.add()
    child, first, second = new_name(), new_name(), new_name()
    text = f"login,email,email_verified,groups\n{child},{address},yes,\n{existing},{address},yes,{new_name()}\n"
    for flags in ["--dry-run"], []:
        done = site.load(text, "--update", *flags)
        assert done.returncode == REFUSED and f"line 2: {child}: " in done.stderr and f"line 3: {existing}: " in done.stderr, done
        assert "as unverified in the file" in done.stderr and "new groups" not in done.stderr
    text = f"login,email,password\n{first},{other},{NEW}\n{second},{other},\n{child},{address},\n{existing},{address},\n"
    shared = f"{second} ({first}), {child} ({parent}), {existing} ({parent})"
    for flags in ["--dry-run"], []:
        done = site.load(text, "--update", "--email-verified", "yes", *flags)
        assert done.returncode == DONE and f"not verified for them: {shared};" in done.stderr, done
    assert [one for one in (parent, existing, child, first, second) if site.user(one).get("email_verified")] == [parent, first]
    assert site.user(child)["email"] == site.user(existing)["email"] == address


def test_a_resumed_import_finds_that_it_has_created_a_user_with_a_shared_address(site):
    """The first import stands for requests that an interrupted run had sent beyond its checkpoint."""
    address = f"{new_name()}@example.org"
    site.add(email=address, email_verified=True)
    first, sibling = f"{new_name()},\n", f"{new_name()},{address}\n"
    assert site.load("login,email\n" + sibling, "--email-verified", "yes").returncode == DONE
    stopped = site.load("login,email\n" + first + '"' + "x" * 20000, "--email-verified", "yes")
    assert "to resume" in stopped.stderr, stopped
    done = site.load("login,email\n" + first + sibling, "--email-verified", "yes")
    assert "resuming" in done.stderr and done.stdout.startswith("created 2,"), done


def test_a_new_name_with_a_new_group_and_no_address_is_refused_until_the_admin_decides(site):
    group, same, leaver = new_name("class"), site.add(name="Tim As"), site.add(name="Jon Lee")
    before = [site.user(same), site.user(leaver)]
    text = f"login,name,groups\n{same},Tim Aas,{group}\n{leaver},Jade Lin,{group}\n"
    done, result = site.load(text, "--update"), site.api("POST", "/v1/import?update=true", text.encode())
    assert done.returncode == REFUSED and [site.user(same), site.user(leaver)] == before
    for why in done.stderr, result["lines"][0]["why"]:
        assert f"herald user modify {same} --name 'Tim Aas'" in why and "free the login" in why
    site.api("PATCH", f"/v1/identities/{before[0]['uuid']}", {"name": "Tim Aas"})
    assert refused_lines(site.load(text, "--update")) == {3} and site.groups(same) == {group} and site.user(leaver) == before[1]


def test_nobody_leaves_a_group_because_of_an_invalid_line(site):
    group = new_name("choir")
    login = site.add([group])
    text = f"login,groups\n{login},\nanonymous,{group}\n"
    for option in "update", "replace_groups":
        assert refused_lines(site.load(text, "--" + option.replace("_", "-"))) == {3} and site.groups(login) == {group}
        assert site.api("POST", f"/v1/import?{option}=true", text.encode())["refused"] == 1 and site.groups(login) == {group}


def test_a_line_that_describes_a_bot_can_give_it_a_new_verified_address(site):
    bot = site.add(bot=True)
    for flags in ["--dry-run"], []:
        done = site.load(f"login,email,email_verified,bot\n{bot},{bot}@example.org,yes,yes\n", "--update", "--columns", "bot=bot",
                         *flags)
        assert done.returncode == DONE, done
    assert site.user(bot)["email_verified"]


def test_the_command_and_the_preview_name_existing_accounts_that_get_a_group(site):
    group = new_name("staff")
    member, namesake = site.add([group], name="Eva Kern"), site.add(name="Ida Roth")
    text = f"login,name,groups\n{member},Eva Kern,{group}\n{namesake},Ida Roth,{group}\n"
    preview = site.api("POST", "/v1/import?preview=true", text.encode())
    assert preview["joined"] == 1 and [note["login"] for note in preview["notes"]] == [namesake]
    for flags in (["--dry-run"], []):
        assert f"get new groups and keep their passwords: {namesake};" in site.load(text, *flags).stderr


# --- next year's list -----------------------------------------------------------------------------------------------


def test_next_years_list_reports_old_groups_and_disabled_users_and_names_the_flags(site):
    old, new = new_name("class"), new_name("class")
    moves, returns, unlisted = site.add([old], name="Tim Aas"), site.add(disabled=True), site.add([old])
    blocked = site.add(disabled=True)
    text = f"login,name,groups,disabled\n{moves},,{new},\n{returns},,{new},\n{blocked},,{new},yes\n"
    for flags in (["--dry-run"], []):
        done = site.load(text, "--update", *flags)
        assert done.returncode == DONE and f": {moves} ({old}); --replace-groups" in done.stderr, done
        assert f"stay disabled: {returns}; herald user enable" in done.stderr
    assert site.groups(moves) == {old, new} and site.user(returns)["disabled"]
    assert site.user(moves)["name"] == "Tim Aas", "An empty cell keeps the name."
    notes = site.api("POST", "/v1/import?preview=true", text.encode())["notes"]
    assert [(note["login"], "herald user enable" in note["why"]) for note in notes] == [(returns, True)]

    assert f"leave   {moves}  {old}" in site.load(text, "--replace-groups", "--dry-run").stdout
    assert site.run("user", "enable", returns).returncode == DONE
    done = site.load(text, "--replace-groups")
    assert "memberships removed because --replace-groups keeps only" in done.stderr, done
    assert done.returncode == DONE and "stay" not in done.stderr, done
    assert site.groups(moves) == {new} and site.groups(unlisted) == {old}
    assert "disabled" not in site.user(returns) and site.user(blocked)["disabled"]


# --- the same checks in the import, the dry run and the preview -------------------------------------------------------


def test_an_admin_in_the_file_is_named_and_the_import_continues(site):
    boss, logins = site.add_admin(name="Ida Roth"), [new_name() for _ in range(20)]
    text = (f"login,name,admin\n{boss},Ida Kern,yes\n{new_name()},New Admin,yes\n" +
            "".join(f"{login},User,\n" for login in logins))
    for flags in (["--dry-run"], []):
        done = site.load(text, "--update", "--columns", "admin=admin", *flags)
        assert done.returncode == REFUSED and refused_lines(done) == {2, 3} and "admin token cannot" in done.stderr, done
    assert all(site.user(login) for login in logins)
    assert site.load(f"login,name,admin\n{boss},Ida Roth,yes\n", "--columns", "admin=admin").returncode == DONE


def test_an_exported_admin_can_be_imported_as_an_ordinary_user(site):
    boss, _ = site.add_admin(), site.add_admin()
    line = site.run("lookup", boss, "--json").stdout
    assert control(site.server, command="admin_remove", login=boss)["ok"] and site.run("delete", boss).returncode == DONE
    assert site.run("app", "release", boss).returncode == DONE
    assert "--columns admin=" in site.load(line, name="users.jsonl").stderr
    assert site.load(line, "--columns", "admin=", name="users.jsonl").returncode == DONE and "admin" not in site.user(boss)


def test_a_line_that_needs_an_admin_does_not_stop_an_import_without_one(site):
    login = new_name()
    for flags in (["--dry-run"], []):
        done = site.load(f"login,disabled\n{new_name()},yes\n{login},\n", *flags, HERALD_TOKEN=None)
        assert done.returncode == REFUSED and "line 2: only an admin" in done.stderr, done
    assert site.user(login)
    done = site.load(f"login,name\n{login},Ida Roth\n", "--update", "--dry-run", HERALD_TOKEN=None)
    assert done.returncode == REFUSED and "line 2: only an admin" in done.stderr, done


@pytest.mark.parametrize("way", ["command", "HTTP"])
def test_the_dry_run_and_the_preview_refuse_the_lines_that_the_import_refuses(site, way):
    taken, twice = f"{new_name()}@example.org", f"{new_name()}@example.org"
    uuid = site.user(site.add(email=taken, email_verified=True))["uuid"]
    past = {"created_at": "2020-01-01T00:00:00.000Z", "modified_at": "2020-01-01T00:00:00.000Z", "created_from": ""}
    fresh = uuid[:-8] + "0000000"
    good = [{"uuid": fresh + "1", **past, "email": twice, "email_verified": True}]
    bad = [{"name": "Bell\a"}, {"name": "n" * 257}, {"login": "anonymous"}, {"login": "two words"}, {"email": "nobody"},
           {"groups": ["two  spaces"]}, {"password": "short"}, {"password_hash": "$9$unknown"},
           {"email": taken, "email_verified": True}, {"uuid": uuid, **past}, {"uuid": "no uuid", **past},
           {"uuid": fresh + "1", **past}, {"uuid": fresh + "2", **past, "admin": True},
           {"uuid": fresh + "3", **past, "email": twice, "email_verified": True},
           {"login": taken}]
    lines = [{"login": new_name(), **fields} for fields in good + bad + [{}]]
    text, expected = "".join(json.dumps(line) + "\n" for line in lines), set(range(2, len(bad) + 2))
    for trial in (True, False):
        if way == "command":
            done = site.load(text, "--json", *(["--dry-run"] if trial else []), name="users.jsonl")
            created, refused = json.loads(done.stdout)["created"], refused_lines(done)
        else:
            created, refused, after = 0, set(), ""
            while after is not None:
                query = "&preview=true" if trial else after and f"&after={after}"
                result = site.api("POST", f"/v1/import?file=users.jsonl{query}", text.encode())
                created, after = created + result["made"], result["next"]
                refused |= {line["line"] for line in result["lines"]}
        assert (created, refused) == (2, expected), trial
    assert [bool(site.user(line["login"])) for line in lines[5:]] == [False] * (len(lines) - 6) + [True]


@pytest.mark.parametrize("column, value, status", [("password", "short", REFUSED), ("password_hash", "$9$unknown", REFUSED),
                                                   ("password", "{PLAIN}" + "0123456789abcdef" * 2, DONE)])
def test_a_dry_run_checks_the_password_of_an_existing_account(site, column, value, status):
    text = f"login,{column},groups\n{site.add()},{value},\n{site.add()},,{new_name()}\n"
    assert [site.load(text, "--update", *flags).returncode for flags in (["--dry-run"], [])] == [status] * 2


def test_a_dry_run_lists_the_groups_and_a_preview_the_status(site):
    login, group = new_name(), new_name("class")
    text = f"login,groups,disabled\n{login},{group},yes\n"
    assert f"join    {login}  {group}" in site.load(text, "--dry-run").stdout
    preview = site.api("POST", "/v1/import?preview=true", text.encode())
    assert preview["disabled"] == 1 and preview["first"][0]["disabled"]


def test_the_preview_of_a_file_without_a_heading_shows_no_password(site):
    preview = site.api("POST", "/v1/import?preview=true", b"iroth,Ida Roth,quiet harbour\nekern,Eva Kern,quiet meadow\n")
    assert "quiet" not in json.dumps(preview) and "first line" in preview["trouble"]


# --- exports --------------------------------------------------------------------------------------------------------


def test_a_csv_export_and_the_mirror_have_a_column_for_every_value_in_use(start, home):
    here, there = Site(start(), home), Site(start(), home)
    usual = "login,name,uuid,created_at,modified_at,created_from"

    def heading():
        return here.run("export", "--format", "csv").stdout.splitlines()[0]
    here.add()
    assert heading() == usual
    mirror, table = start.keep(Command(home, "mirror", home / "mirror", **here.environment)), home / "mirror" / "accounts.csv"
    eventually(table.exists, "the mirror is written")
    here.add(disabled=True)
    assert heading() == usual + ",disabled"
    here.add(["7b"], email="ida@example.org", email_verified=True)
    assert heading() == usual + ",email,email_verified,disabled,groups"
    assert here.run("export", home / "all.csv").returncode == there.run("import", home / "all.csv").returncode == DONE
    assert there.run("export").stdout == here.run("export").stdout
    eventually(lambda: table.read_bytes() == (home / "all.csv").read_bytes(), "the mirror has the same columns")
    mirror.close()

    here.add_admin()
    assert "have a value: admin;" in here.run("export", "--format", "csv").stderr
    assert "have a value: email_verified, disabled, admin, groups;" in here.run(
        "export", "--format", "csv", "--columns", "login,email").stderr
    assert "which users are disabled" in here.run("export", HERALD_TOKEN=None).stderr


def test_an_export_without_an_admins_rights_creates_no_disabled_user_as_enabled(start, home):
    here, there = Site(start(), home), Site(start(), home)
    leaver = here.add(disabled=True)
    for name, words in ("a.jsonl", []), ("a.csv", []), ("chosen.csv", ["--columns", "login,disabled"]):
        assert here.run("export", home / name, *words, HERALD_TOKEN=None).returncode == DONE
        done = there.run("import", home / name)
        assert done.returncode == REFUSED and (words or "export the users as an admin" in done.stderr), done
        (line,) = there.api("POST", f"/v1/import?file={name}", (home / name).read_bytes())["lines"]
        assert line["why"] in done.stderr and there.api("GET", "/v1/identities")["identities"] == []
    assert there.run("import", home / "a.csv", "--columns", "status=").returncode == DONE
    assert there.run("import", home / "a.jsonl", "--columns", "status=").returncode == DONE
    assert [user["login"] for user in there.api("GET", "/v1/identities")["identities"]] == [leaver]


def test_an_export_with_settings_carries_mutes_speakers_and_empty_groups(start, home):
    here, there = Site(start(), home), Site(start(), home)
    muted, lead = here.add(["7b", "news", "closed"], password=OLD), here.add(["7b", "news", "leads"], password=OLD)
    clash = here.add(["7b"], name="Ida Roth")
    for words in (["mute", "7b", muted, clash], ["speakers", "news", "leads"], ["add", "next year"], ["add", "gone"],
                  ["speakers", "closed", "gone"], ["delete", "gone"]):
        assert here.run("group", *words).returncode == DONE
    plain = here.run("export")
    assert all("login" in json.loads(line) for line in plain.stdout.splitlines())
    assert "left out: mutes, speakers and empty groups" in plain.stderr and "--settings" in plain.stderr
    done = here.run("export", home / "all.jsonl", "--settings", "--with-secrets")
    assert done.returncode == DONE and "left out" not in done.stderr

    there.api("POST", "/v1/identities", {"login": clash, "name": "Someone else"})
    assert "would apply group settings: 4" in there.run("import", home / "all.jsonl", "--dry-run").stderr
    assert there.api("GET", "/v1/groups")["groups"] == []
    for _ in range(2):
        done = there.run("import", home / "all.jsonl")
        assert "applied group settings: 4" in done.stderr and "the user is not muted" in done.stderr, done
    assert there.groups(clash) == set()
    assert {group["name"] for group in there.api("GET", "/v1/groups")["groups"]} == {"7b", "news", "closed", "leads", "next year"}

    def may_post(login, group):
        return there.request("POST", f"/v1/activities?to={group}", {"type": "Note"}, user=(login, OLD)).status < 300
    assert [may_post(muted, group) for group in ("7b", "news", "closed")] == [False] * 3
    assert may_post(lead, "7b") and may_post(lead, "news")


# --- generated passwords ----------------------------------------------------------------------------------------------


def passwords_of_the_command(site):
    sheet = site.home / "sheet.csv"
    assert site.load("login\n" + "".join(f"{new_name()}\n" for _ in range(12)), "--passwords", sheet).returncode == DONE
    return [row["password"] for row in csv.DictReader(sheet.read_text(encoding="utf-8-sig").splitlines())]


def passwords_of_the_web_ui(_):
    source = re.search(r"function newPassword\(.*?\n}", (ROOT / "src/web/admin/user.js").read_text(), re.S)[0]
    script = f"{source}; for (let i = 0; i < 2000; i++) console.log(newPassword());"
    needs.program("node")
    return subprocess.run(["node", "-e", script], capture_output=True, text=True, check=True, timeout=60).stdout.split()


@pytest.mark.parametrize("generate, pairs", [(passwords_of_the_command, 40), (passwords_of_the_web_ui, 56)])
def test_generated_passwords_have_no_letters_and_57_bits(site, generate, pairs):
    """Five independent groups of 8 * 7 * 7 * 7 values are 57 bits. A digit can be followed by any of the seven others, which
    makes 56 pairs; the command's smaller sample shows about 54 of them."""
    passwords = generate(site)
    assert all(re.fullmatch(r"[2-9]{4}(-[2-9]{4}){4}", one) and not re.search(r"(.)\1", one) for one in passwords), passwords[:5]
    assert len(set(passwords)) == len(passwords) and all(len(set(one.split("-"))) > 2 for one in passwords)
    assert len({pair for one in passwords for pair in re.findall(r"(?=(\d\d))", one)}) >= pairs


def created_and_reported(site, way, text, trial):
    """Imports JSON lines, and returns the number of new accounts and the message for each reported line."""
    if way == "command":
        done = site.load(text, "--json", *(["--dry-run"] if trial else []), name="users.jsonl")
        return json.loads(done.stdout)["created"], {int(n): why for n, why in re.findall(r"line (\d+): (.*)", done.stderr)}
    created, reported, after = 0, {}, ""
    while after is not None:
        query = "&preview=true" if trial else after and f"&after={after}"
        result = site.api("POST", f"/v1/import?file=users.jsonl{query}", text.encode())
        created, after = created + result["made"], result["next"]
        reported |= {line["line"]: line["why"] for line in result["lines"] + result["notes"]}
    return created, reported


def exported(**fields):
    past = {"created_at": "2020-01-01T00:00:00.000Z", "modified_at": "2020-01-01T00:00:00.000Z", "created_from": ""}
    return json.dumps({"login": new_name(), "uuid": str(uuid4()), **past, **fields}) + "\n"


@pytest.mark.parametrize("way", ["command", "http"])
def test_a_moved_account_keeps_a_login_that_is_a_verified_address(site, way):
    stored, listed = f"{new_name()}@example.org", f"{new_name()}@example.org"
    site.add(email=stored, email_verified=True)
    first = exported(email=listed, email_verified=True)
    text = first + exported(login=listed) + exported(login=stored)
    created, reported = created_and_reported(site, way, first + json.dumps({"login": listed}), True)
    assert (created, list(reported)) == (1, [2])  # An account without a UUID is new, so the rule applies.
    for trial in (True, False):
        assert created_and_reported(site, way, text, trial) == (3, {}), trial


@pytest.mark.parametrize("way", ["command", "http"])
def test_an_exported_user_with_an_invalid_address_is_imported_without_it(site, way):
    login, address = new_name(), "old@my_host.example"
    text = exported(login=login, email=address, email_verified=True) + json.dumps({"login": new_name(), "email": address})
    for trial in (True, False):
        created, reported = created_and_reported(site, way, text, trial)
        assert created == 1 and "left out" in reported[1] and "left out" not in reported[2], trial
    assert not site.user(login).get("email")


def test_a_field_name_with_a_nul_character_is_refused(site):
    text = json.dumps({"a": "1", "login": new_name()}) + "\n" + json.dumps({"a\0login": "v"}) + "\n"
    created, reported = created_and_reported(site, "command", text, True)
    assert created == 1 and "NUL" in reported[2]


def test_an_update_does_not_take_the_importing_admins_address_for_a_login(site):
    address = f"{new_name()}@example.org"
    login = site.add_admin(name="Admin", email=address, email_verified=True)
    file = site.home / "password"
    file.touch(0o600)
    file.write_text(OLD)
    done = site.load(f"login,name\n{address},Other\n", "--update", "--user", login, "--password-file", file, HERALD_TOKEN="")
    assert (refused_lines(done), site.user(login)["name"]) == ({2}, "Admin"), done.stderr

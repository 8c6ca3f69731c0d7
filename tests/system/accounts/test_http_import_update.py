"""POST /v1/import with `update` and `verified`, and the other small routes on which the admin pages rely."""

import json
import sqlite3
from contextlib import closing
from urllib.parse import quote

import pytest
from herald_harness import Http, admin, control, eventually, new_name
from herald_harness.command import DONE, herald_run
from herald_harness.importer import Importer

pytestmark = pytest.mark.open


class Api:
    """Sends requests with an admin token."""

    def __init__(self, server):
        self.server, self.token = server, admin(server)

    def ask(self, method, path, body=None, status=None):
        with Http(self.server) as http:
            answer = http.request(method, path, body, token=self.token)
        assert answer.status == status if status else answer.status < 300, answer
        return answer.json if answer.body[:1] == b"{" else None

    def load(self, text, *options):
        """Imports the text, checks that the preview predicted the result, and returns that result."""
        path = "/v1/import?file=a.csv" + "".join(f"&{option}=true" for option in options)
        preview = self.ask("POST", f"{path}&preview=true", text.encode())
        result = piece = self.ask("POST", path, text.encode())
        compared = ("made", "present", "updated", "refused", "joined", "changed", "left", "new_groups", "lines", "notes")
        while piece["next"]:
            piece = self.ask("POST", f"{path}&after={piece['next']}", text.encode())
            for key in (*compared, "without_password"):
                result[key] += piece[key]
        assert {key: preview[key] for key in compared} == {key: result[key] for key in compared}
        return result

    def user(self, login):
        return self.ask("GET", f"/v1/identities?login={quote(login)}&groups=true&has_password=true")

    def signs_in(self, login, password):
        with Http(self.server) as http:
            return http.request("POST", "/v1/sessions", {"login": login, "password": password}).status == 201


@pytest.fixture(scope="module")
def api(shared_server):
    return Api(shared_server)


def test_an_update_sets_name_address_and_status_and_keeps_the_password(api):
    ann, bo, cy = new_name("ann"), new_name("bo"), new_name("cy")
    api.load(f"login,name,email,password\n{ann},Ann Lee,{ann}@a.example,old-secret\n{bo},Bo,,\n{cy},Cy,{cy}@a.example,\n")
    text = f"login,name,email,password,disabled\n{ann},Ann Lée,,new-secret,\n{bo},Bo,{bo}@b.example,,yes\n{cy},,,,\n"
    result = api.load(text, "update")
    assert (result["updated"], result["present"], result["refused"]) == (2, 1, 0)
    assert result["notes"][0]["why"] == 'the full name changes from "Ann Lee" to "Ann Lée", and the password is kept'
    assert (api.user(ann)["name"], api.user(ann)["email"]) == ("Ann Lée", f"{ann}@a.example")
    assert api.signs_in(ann, "old-secret")
    assert api.user(bo)["disabled"] and api.user(bo)["email"] == f"{bo}@b.example"
    assert api.user(cy)["name"] == "Cy"
    assert result["without_password"] == [api.user(cy)["uuid"]]
    assert api.load(text, "update")["updated"] == 0

    assert api.load(f"login,disabled\n{bo},no\n", "update")["notes"][0]["why"].startswith("stays disabled")
    assert api.user(bo)["disabled"]


def test_users_leave_only_groups_of_the_file_unless_groups_are_replaced(api):
    ann, bo, old, new, choir = (new_name(name) for name in ("ann", "bo", "7b", "8b", "choir"))
    api.load(f"login,groups\n{ann},{old}; {choir}\n{bo},{old}\n")
    moved = f"login,groups\n{ann},{new}\n{bo},{old.upper()}\n"
    result = api.load(moved + f"{bo},{choir}\n", "update")
    assert result["refused"] == 1 and "unreadable line" in result["notes"][0]["why"]
    assert api.user(ann)["groups"] == [old, choir, new]
    assert api.load(moved, "update")["notes"][0]["why"] == f"leaves {old}"
    assert api.user(ann)["groups"] == [choir, new]
    api.load(f"login\n{ann}\n", "replace_groups")
    assert api.user(ann)["groups"] == [choir, new], "a file without groups changes no membership"
    api.load(moved, "replace_groups")
    assert (api.user(ann)["groups"], api.user(bo)["groups"]) == ([new], [old])


def test_the_preview_and_the_result_have_the_counts_of_the_command(start, home):
    api = Api(start())
    api.load("login,name,groups\nann,Ann,8b\nbo,,8b\ncy,Cy,8b; choir\ndi,Di,8b\n")
    text = "login,name,groups\nann,Ann,9b\nbo,Bo,9B\ncy,Cy,9 b\ndi,Di,8b\ned,Ed,9b\nfay,\a,typo\n"
    (home / "a.csv").write_text(text)
    command = Importer("command", api.server, home, home).command
    counts = json.loads(command(home / "a.csv", "--replace-groups", "--dry-run", "--json").stdout)
    plan = command(home / "a.csv", "--replace-groups", "--dry-run").stdout
    result = api.load(text, "replace_groups")
    assert [result["made"], result["changed"], result["present"] + result["updated"] - result["changed"], result["refused"]] == [
        counts[key] for key in ("created", "changed", "present", "refused")] == [1, 1, 3, 1]
    assert (result["joined"], result["left"], result["new_groups"]) == (3, plan.count("leave   "), ["9b", "9 b"])


def test_the_preview_of_an_update_counts_the_users_who_are_not_in_the_file(start, home):
    site, logins = Importer("http", start(), home, home), [f"p{number}" for number in range(600)]
    site.pieces("\n".join(["login", *logins, "head", "robot"]).encode())
    site.add(disabled=True)
    site.add(bot=True)
    for words in ["admin", "add", "head"], ["app", "add", "timetable", "--account", "robot"]:
        assert herald_run(home, *words, "--data", site.server.directory).returncode == DONE
    for more, missing in (b"", (599, logins[1:21])), (b"too,many\n", (None, None)):
        (preview,) = site.pieces(b"login\nP0\n" + more, preview="true", update="true", moves="true")
        assert (preview.get("missing"), preview.get("first_missing")) == missing


def test_an_account_does_not_pass_to_another_person(api):
    login, other, staff = new_name("keller"), new_name("leaver"), new_name("staff")
    api.load(f"login,name,password,disabled\n{login},A Visitor,visitor-secret,\n{other},Old Pupil,pupil-secret,yes\n")
    text = f"login,name,email,groups,password\n{login},Eva Keller,{login}@a.example,{staff},\n{other},New Pupil,,,fresh-secret\n"
    result = api.load(text, "update")
    assert result["refused"] == 2 and "another person" in result["lines"][0]["why"]
    assert api.user(login)["name"] == "A Visitor" and "groups" not in api.user(login)
    for option in "enable_listed", "reassign":
        api.ask("POST", f"/v1/import?{option}=true", text.encode(), status=400)


def test_an_admins_account_is_not_changed_by_a_token(api):
    login = new_name("root")
    api.load(f"login,name\n{login},Root\n")
    assert control(api.server, command="admin_add", login=login)["ok"]
    assert "admin token cannot change" in api.load(f"login,name\n{login},Other\n", "update")["lines"][0]["why"]
    assert api.user(login)["name"] == "Root"


def test_addresses_are_verified_unless_they_are_shared_or_the_name_changes(api):
    ann, twin, bo, cy = new_name("ann"), new_name("twin"), new_name("bo"), new_name("cy")
    result = api.load(f"login,email\n{ann},{ann}@a.example\n{twin},{ann}@a.example\n", "verified")
    assert result["made"] == 2 and "shares its e-mail address" in result["notes"][0]["why"]
    assert api.user(ann)["email_verified"] and "email_verified" not in api.user(twin)
    api.load(f"login,name,email\n{bo},Bo,{bo}@a.example\n{cy},Cy,{cy}@a.example\n")
    text = f"login,name,email\n{bo},Bo,{bo}@a.example\n{cy},Somebody Else,{cy}@a.example\n"
    assert api.load(text, "update", "verified")["updated"] == 1
    assert api.user(bo)["email_verified"] and "email_verified" not in api.user(cy)


def test_only_admins_learn_whether_a_user_has_a_password(api):
    uuid = api.ask("POST", "/v1/identities", {"login": new_name("ann")})["uuid"]
    assert api.ask("GET", f"/v1/identities/{uuid}?has_password=true")["has_password"] is False
    assert "has_password" not in api.ask("GET", f"/v1/identities/{uuid}")
    with Http(api.server) as http:
        assert http.get(f"/v1/identities/{uuid}?has_password=true").status == 401


def test_a_link_can_be_checked_without_using_it(api):
    login = new_name("ann")
    uuid = api.ask("POST", "/v1/identities", {"login": login, "name": "Ann Lee"})["uuid"]
    link = api.ask("POST", f"/v1/identities/{uuid}/links")["address"].split("#link=")[1]
    with Http(api.server) as http:
        assert http.request("POST", "/v1/links/check", {"link": link}).json == {"login": login, "name": "Ann Lee"}
        entered = http.request("POST", "/v1/sessions", {"link": link, "password": "my own secret"})
        cookie = entered.header("set-cookie").split(";")[0].split("=")[1]
        for wrong in (link, cookie, ""):
            assert http.request("POST", "/v1/links/check", {"link": wrong}).status == 401
        assert http.request("POST", "/v1/links/check", {}).status == 422
        assert http.request("POST", "/v1/links/check", []).status == 400


def test_the_list_of_servers_counts_subscribers_over_http(api):
    def subscribers():
        return api.ask("GET", "/v1/servers")["servers"][0]["subscribers"]

    assert subscribers() == 0
    with Http(api.server) as http:
        http.send("GET /v1/activities HTTP/1.1\r\nHost: herald\r\n\r\n")
        eventually(lambda: subscribers() == 1, "the subscriber is counted")


@pytest.mark.parametrize("value, shown", [("Hårbour School\nmore".encode(), "Hårbour School"), (b"x" * 256, "x" * 256),
                                          (b"x" * 257, None), (b"\xff", None), (b"", None)],
                         ids=["first line", "longest", "too long", "not UTF-8", "empty"])
def test_the_site_name_is_public_if_it_is_valid(api, value, shown):
    if value and not shown:
        api.ask("PUT", "/v1/settings/herald.name", value, status=422)
        api.ask("PUT", "/v1/settings/herald.name", b"valid")
        # An earlier release stored any value.
        with closing(sqlite3.connect(api.server.directory / "state.db", timeout=30)) as database, database:
            assert database.execute("UPDATE settings SET value = ? WHERE key = 'herald.name'", [value]).rowcount == 1
    else:
        api.ask("PUT", "/v1/settings/herald.name", value)
    with Http(api.server) as http:
        assert http.get("/v1/about").json.get("site_name") == shown

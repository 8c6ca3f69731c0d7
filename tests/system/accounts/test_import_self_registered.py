"""An import gives a self-registered account access only with the admin's consent."""

import json
import re
import sqlite3
from contextlib import closing

import pytest
from herald_harness import Http, admin, new_secret
from herald_harness.command import DONE, REFUSED, herald_run, url

pytestmark = pytest.mark.open
FLAG = "--allow-self-registered"


class Site:
    def __init__(self, server, home):
        self.server, self.home, self.token = server, home, admin(server)
        self.ask("POST", "/v1/groups", {"name": "staff"})
        with Http(server) as http:
            assert http.post("/v1/identities", {"login": "eve", "name": "Eve Eng", "password": new_secret()}).status == 201
        self.ask("POST", "/v1/identities", {"login": "bob", "name": "Bob Berg"})

    def ask(self, method, path, body=None):
        with Http(self.server) as http:
            response = http.request(method, path, body, token=self.token)
        assert response.status < 300, response
        return response.json if response.body else None

    def local(self, *words):
        done = herald_run(self.home, *words, "--data", self.server.directory)
        assert done.returncode == DONE, done.stderr
        return done.stderr

    def user(self, login):
        return self.ask("GET", f"/v1/identities?groups=true&login={login}")

    def command(self, text, *words, name="a.csv"):
        (self.home / name).write_text(text)
        return herald_run(self.home, "import", self.home / name, *words, HERALD_SERVERS=url(self.server), HERALD_TOKEN=self.token)

    def refusals(self, way, text, *options):
        """Imports with options in the command's spelling, and returns the refusals as "line N: details; advice"."""
        if way == "command":
            done = self.command(text, *options)
            advice = "; ".join(re.findall(r"(?m)^herald: (?:refused, because|-) ?(.*)", done.stderr))
            lines = [f"{line.removeprefix('herald: ')}; {advice}" for line in done.stderr.splitlines()
                     if line.startswith("herald: line ")]
            assert done.returncode == (REFUSED if lines else DONE), done.stderr
            return lines
        names = {"--dry-run": "preview", "--update": "update", FLAG: "allow_self_registered", "--email-verified=yes": "verified"}
        query = "".join(f"&{names[option]}=true" for option in options)
        result = self.ask("POST", f"/v1/import?file=a.csv{query}", text.encode())
        return [f"line {one['line']}: {'; '.join([parts[-1], *parts[:-1]])}"
                for one in result["lines"] for parts in [one["why"].splitlines()]]


@pytest.fixture
def site(start, home):
    return Site(start(), home)


@pytest.fixture(params=["command", "http"])
def way(request):
    return request.param


def people(groups):
    return f"login,name,email,groups\neve,Eve Eng,eve@example.org,{groups}\nbob,Bob Berg,bob@example.org,{groups}\n"


def test_a_group_that_an_application_admits_needs_the_flag(site, way):
    assert "self-registered" not in site.local("app", "add", "mail", "--directory", "--group", "staff")
    assert site.refusals(way, people("choir")) == []
    for options in (["--dry-run"], [], ["--update", "--dry-run"], ["--update"]):
        refusal, = site.refusals(way, people("Staff"), *options)
        assert refusal.startswith("line 2: eve: the application mail admits the group Staff; the account is self-registered")
        assert FLAG in refusal and refusal.endswith("delete it")
    assert site.user("eve")["groups"] == ["choir"] and not site.user("eve").get("email")
    assert "staff" in site.user("bob")["groups"]
    assert site.refusals(way, people("staff"), FLAG) == []
    assert "staff" in site.user("eve")["groups"]
    assert site.refusals(way, people("staff"), "--update", "--email-verified=yes") == []
    assert "1 self-registered account, eve, can sign in" in site.local("app", "add", "songs", "--directory", "--group", "choir")


def test_an_application_that_admits_everyone_guards_all_groups_and_the_address(site, way):
    site.local("app", "add", "wiki", "--redirect", "https://wiki.example.org/", "--everyone")
    refusal, = site.refusals(way, people("new group"))
    assert "wiki admits the group new group" in refusal
    refusal, = site.refusals(way, people(""), "--update", "--email-verified=yes")
    assert "wiki would trust its verified address" in refusal
    assert site.user("bob")["email_verified"] and not site.user("eve").get("email_verified")
    assert site.refusals(way, people(""), "--update") == []

    visitor = site.user("eve")["uuid"]
    site.ask("DELETE", f"/v1/identities/{visitor}")
    site.local("app", "release", "eve")
    assert site.refusals(way, people("staff")) == []
    assert site.user("eve")["uuid"] != visitor and site.user("eve")["groups"] == ["staff"]


def test_an_address_that_the_account_already_holds_needs_the_flag_too(site, way):
    site.local("app", "add", "wiki", "--redirect", "https://wiki.example.org/", "--everyone")
    options = "--update", "--email-verified=yes"
    assert site.refusals(way, "login,email\neve,\n", *options) == []
    text = "login,name,email\neve,Eve Eng,eve@example.org\n"
    assert site.command(text, "--update").returncode == DONE and site.user("eve")["email"] == "eve@example.org"
    for more in (["--dry-run"], []):
        refusal, = site.refusals(way, text, *options, *more)
        assert "wiki would trust its verified address" in refusal
    assert not site.user("eve").get("email_verified")
    assert site.refusals(way, text, *options, FLAG) == [] and site.user("eve")["email_verified"]
    assert site.refusals(way, text, *options) == []


def test_admins_and_accounts_of_unknown_origin_need_no_flag(site):
    site.local("app", "add", "mail", "--directory", "--group", "staff")
    with closing(sqlite3.connect(site.server.directory / "state.db", timeout=30)) as database, database:
        database.execute("UPDATE accounts SET creator = 0")
    assert site.server.registers("ada", new_secret())
    site.local("admin", "add", "ada")
    assert site.refusals("command", people("staff") + "ada,,,staff\n") == []
    assert site.user("eve")["groups"] == site.user("ada")["groups"] == ["staff"]


def test_a_moderator_needs_the_flag_and_no_import_promotes_an_account(site):
    lines = [{"login": "eve", "groups": ["choir"], "admin": True}, {"group_settings": "choir", "moderator": "eve"}]
    text = "".join(json.dumps(line) + "\n" for line in lines)

    def moderators():
        group = site.ask("GET", "/v1/groups?name=choir")["uuid"]
        return site.ask("GET", f"/v1/groups/{group}/members?flagged=true")["members"]
    for options in (["--dry-run"], ["--update"]):
        done = site.command(text, "--columns", "admin=admin", *options, name="a.jsonl")
        assert done.returncode == REFUSED and "line 2: this account is self-registered" in done.stderr, done.stderr
    assert moderators() == [] and not site.user("eve").get("admin")
    for options in ([FLAG], []):
        assert site.command(text, *options, name="a.jsonl").returncode == DONE
    assert len(moderators()) == 1


@pytest.mark.long
def test_an_application_for_everyone_guards_a_guest_only_with_its_groups(site):
    site.local("app", "add", "mail", "--directory", "--everyone", "--group", "staff")
    site.local("user", "modify", "eve", "--guest", "yes")
    assert site.refusals("http", people("choir"), "--update", "--email-verified=yes") == []
    assert "the application mail admits the group staff" in site.refusals("http", people("staff"), "--update")[0]

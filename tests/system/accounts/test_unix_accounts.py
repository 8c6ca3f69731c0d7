"""Names and numbers of Unix accounts and groups, through the API and the command."""

import json
import sqlite3
from contextlib import closing
from urllib.parse import quote

import pytest
from herald_harness import Http
from herald_harness.accounts import browser
from herald_harness.command import herald_run, url
from herald_harness.openid import Provider
from herald_harness.unix import add_unix, unix_numbers


@pytest.fixture
def site(start):
    site = Provider(start())
    site.chief = site.add_admin()
    return site


def send(site, method, path="", **body):
    return site.request(method, f"/v1/unix{path}", body if method in ("POST", "PATCH") else None, user=site.chief.basic)


def with_token(site, home, *words):
    return herald_run(home, *words, "--server", url(site.server), HERALD_TOKEN=site.admin)


def set_numbering(site, number, skips=0):
    with closing(sqlite3.connect(site.server.directory / "state.db")) as database, database:
        database.execute("UPDATE unix_numbering SET next = ?, skips = ?", (number, skips))


@pytest.fixture(params=["control socket", "HTTP"])
def unix(request, site, home):
    remote = "--server", url(site.server), "--user", site.chief.login, "--password", site.chief.password
    options = remote if request.param == "HTTP" else ("--data", site.server.directory)
    return lambda *words: herald_run(home, "unix", *words, *options)


def test_the_command_adds_a_group_with_its_members_and_names_those_that_it_skips(site, unix, home):
    for login in "Ann", "root", "Zoë", "bob", "carl":
        site.add_user(login)
    assert with_token(site, home, "group", "add", "Dev Team", "Ann", "root", "Zoë").returncode == 0
    assert "herald unix" not in with_token(site, home, "group", "add", "Dev Team", "bob").stderr
    site.control("app_add", body={"name": "servers", "unix": True, "groups": ["Dev Team"]})
    done = unix("add", "--group", "dev team")
    assert (done.returncode, done.stdout.splitlines()) == (1, ["20000  herald-dev-team  group Dev Team",
                                                               "20001  ann  /home/ann  /bin/bash  user Ann",
                                                               "20002  bob  /home/bob  /bin/bash  user bob"])
    assert all(words in done.stderr for words in ("system user", "skipped root", "ASCII", "skipped Zoë", "LOGIN --name NAME"))
    assert unix("list").stdout == done.stdout
    assert "--min-id" in unix("add", "Zoë", "--name", "zoe", "--id", "1001", "--home", "/srv/zoe").stderr
    assert unix("add", "root", "--name", "rt").returncode == 0
    assert "herald unix add --group 'Dev Team'" in with_token(site, home, "group", "add", "Dev Team", "carl").stderr
    assert "carl" not in unix_numbers(site)
    done = unix("add", "--group", "Dev Team", "--json")
    assert (done.returncode, json.loads(done.stdout)["id"]) == (0, 20004)
    assert "herald unix" not in with_token(site, home, "group", "add", "Dev Team", "carl").stderr

    modified = unix("modify", "ann", "--name", "alee", "--shell", "/bin/zsh").stdout
    assert modified == "20001  alee  /home/ann  /bin/zsh  user Ann\n" == unix("list", "ann").stdout
    site.server.wait_log("event=unix_changed .*owner=Ann name=alee id=20001 shell=/bin/zsh")
    assert unix("delete", "ann").returncode == 0 and "has no Unix name" in unix("delete", "ann").stderr
    assert unix("add", "ann").stdout == modified
    assert "does not exist" in unix("add", "nobody").stderr and "already has" in unix("add", "bob").stderr


def test_the_command_stops_when_the_numbers_are_used_up(site, unix):
    group = site.add_group(site.add_user("ann"), site.add_user("bob"))
    set_numbering(site, 59999)
    done = unix("add", "--group", group["name"])
    assert (done.returncode, done.stderr.count("used up")) == (1, 1) and "--name" not in done.stderr


def test_a_user_with_the_uuid_of_a_group_does_not_stand_for_that_group(site, home):
    group = add_unix(site, group=site.add_group()["uuid"], name="team")
    site.manage("POST", "/v1/identities", {"login": "twin", "uuid": group["uuid"]})
    assert "has no Unix name" in herald_run(home, "unix", "delete", "twin", "--data", site.server.directory).stderr
    assert unix_numbers(site) == {"team": 20000}


def test_the_command_names_the_credentials_that_it_needs(site, home):
    assert "or --data DIR" in herald_run(home, "unix", "list", "--server", url(site.server)).stderr
    assert "an admin token cannot" in with_token(site, home, "unix", "add", site.chief.login).stderr


def test_the_command_refuses_wrong_usage(home):
    for words, cause in [("add", "either"), ("add bob --group devs", "either"), ("modify bob", "nothing to change"),
                         ("add bob --id 12x", "1000"), ("add bob --name a --name b", "only once"), ("add bob --name B", "ASCII"),
                         ("add --group devs --shell /bin/sh", "single user"), ("delete bob --name x", "--name")]:
        done = herald_run(home, "unix", *words.split(), "--data", home)
        assert done.returncode == 2 and cause in done.stderr, done


def test_a_bad_value_is_refused_with_its_cause_and_changes_nothing(site):
    ann, bob, group = site.add_user("ann"), site.add_user("bob"), site.add_group()
    before = send(site, "POST", user="ann").json
    for field, cause, values in [
            ("name", "start with a letter", ["", "Bob", "7b", "-b", "_b", "a b", "a:b", "a\n", "a\0", "é", "a" * 33, None, 5]),
            ("name", "system user", ["root", "sudo", "staff", "docker", "adm", "www-data", "systemd-journal"]),
            ("name", "reserved for groups", ["herald-admins"]),
            ("id", "from 1000", [0, 999, -1, 65534, 65535, 2**31, 2**32 + 20500, 20500.5, "20500", None]),
            ("home", "start with /", ["", "home", "/a:b", "/a b", "/a\n", "/%u", "/" + "a" * 255]),
            ("shell", "empty part", ["/", "/bin/", "//bin", "/a/../b", "/a/."]),
            ("uid", "unknown", [20500])]:
        for value in values:
            for method, path, more in ("POST", "", {"user": "bob"}), ("PATCH", f"/{ann.uuid}", {}):
                refusal = send(site, method, path, **more, **{field: value})
                assert (refusal.status, refusal.json["field"]) == (422, field) and cause in refusal.json["detail"], value
    for body in {}, {"user": "bob", "group": group["name"]}, {"user": "bob", "group": 5}, {"group": group["name"], "home": "/a"}:
        assert send(site, "POST", **body).status == 422
    for body in {"user": "bob", "name": "ann"}, {"group": group["uuid"], "name": "ann"}, {"user": "bob", "id": 20000}:
        refusal = send(site, "POST", **body)
        assert (refusal.code, refusal.json["field"]) == ("unix_taken", "id" if "id" in body else "name")
    repeated = send(site, "POST", user="ann")
    assert repeated.code == "unix_taken" and "field" not in repeated.json
    for method in "GET", "PATCH", "DELETE":
        assert send(site, method, f"/{bob.uuid}", name="b").code == "unix_absent"
    assert send(site, "POST", group="none").code == send(site, "GET", "-candidates?group=none").code == "group_absent"
    assert send(site, "GET").json["entries"] == [before]
    assert send(site, "POST", user=bob.uuid).json["id"] == 20001
    assert send(site, "PATCH", f"/{bob.uuid}", id=20000).code == "unix_taken"
    first = send(site, "GET", "?limit=1").json
    assert [entry["id"] for entry in send(site, "GET", f"?after={quote(first['next'])}").json["entries"]] == [20001]


def test_only_a_recently_signed_in_admin_changes_entries_and_users_read_their_own(site):
    ann, bob = site.add_user("ann"), site.add_user("bob")
    entry, path = add_unix(site, user="ann"), f"/v1/unix/{ann.uuid}"
    with Http(site.server) as http:
        old, recent = (browser(http, site.server, site.add_admin().basic, minutes) for minutes in (11, 0))
    clients = {}, {"user": bob.basic}, {"user": ann.basic}, {"token": site.admin}, {"headers": old}
    for call in ("POST", "/v1/unix", {"user": "bob"}), ("PATCH", path, {"id": 1000}), ("DELETE", path):
        assert [site.request(*call, **client).status for client in clients] == [401, 403, 403, 403, 401]
    assert [site.request("GET", path, **client).status for client in clients] == [401, 403, 200, 200, 200]
    for listing in "/v1/unix", f"/v1/unix-candidates?group={site.add_group()['name']}":
        assert [site.request("GET", listing, **client).status for client in clients] == [401, 403, 403, 200, 200]
    assert site.request("GET", path, user=ann.basic).json == entry
    assert site.request("DELETE", path, headers=recent).status == 204


def test_a_successor_gets_nothing_of_a_leaver_unless_an_admin_chooses_it(site, home):
    site.add_user("ann")
    add_unix(site, user="ann")
    assert with_token(site, home, "user", "export-data", "ann", home / "export").returncode == 0
    assert "/home/ann" in (home / "export/account.txt").read_text()
    assert with_token(site, home, "user", "erase", "ann", "--yes").returncode == 0
    assert unix_numbers(site) == {}
    successor = site.add_user("ann")
    assert "Unix name is reserved" in send(site, "POST", user="ann").json["detail"]
    refusal = send(site, "POST", user="ann", name="ann").json
    assert "home directory is reserved" in refusal["detail"] and refusal["field"] == "home"
    assert send(site, "POST", user="ann", name="ann", home="/home/ann").json["id"] == 20001
    assert send(site, "PATCH", f"/{successor.uuid}", id=20000).json["id"] == 20000

    group = site.add_group()
    add_unix(site, group=group["name"], id=20002)
    site.manage("DELETE", f"/v1/groups/{group['uuid']}")
    site.manage("POST", "/v1/groups", {"name": group["name"]})
    assert "Unix name is reserved" in send(site, "POST", group=group["name"]).json["detail"]
    assert add_unix(site, group=group["name"], name="team") and unix_numbers(site) == {"ann": 20000, "team": 20003}


@pytest.mark.parametrize("number, recoveries", [(20000, 0), (20001, 3)])
def test_a_restore_keeps_the_numbers_and_skips_a_thousand_from_the_next_free_number(site, start, home, number, recoveries):
    add_unix(site, user=site.add_user("ann").login, id=20000)
    set_numbering(site, number, recoveries)
    assert with_token(site, home, "backup", home / "backup").returncode == 0
    done = herald_run(home, "restore", home / "backup", "--data", home / "restored")
    assert done.returncode == 0 and "herald unix add LOGIN --id N" in done.stderr and "disabled" in done.stderr
    restored = site.at(start(data=home / "restored"))
    add_unix(restored, user=restored.add_user("bob").login)
    assert unix_numbers(restored) == {"ann": 20000, "bob": 21001}


@pytest.mark.long
def test_an_import_assigns_nothing_and_the_command_pages_through_a_large_group(site, unix, home):
    add_unix(site, group=site.manage("POST", "/v1/groups", {"name": "lab"})["uuid"])
    (home / "users.csv").write_text("login,groups\n" + "".join(f"u{number},lab\n" for number in range(1100)))
    assert with_token(site, home, "import", home / "users.csv").returncode == 0
    assert list(unix_numbers(site)) == ["herald-lab"]
    assert unix("add", "--group", "lab").returncode == 0
    assert [int(line.split()[0]) for line in unix("list").stdout.splitlines()] == list(range(20000, 21101))

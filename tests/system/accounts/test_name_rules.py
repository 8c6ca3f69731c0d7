"""A blank name counts as empty, and a new login has no colon, however the account gets them."""

import sqlite3
from contextlib import closing

import pytest
from herald_harness import Http, new_name, new_secret
from herald_harness.factors import Site as Api
from herald_harness.factors import refusal
from herald_harness.http import control
from herald_harness.importer import Importer
from herald_harness.signups import Link
from herald_harness.site_files import Site

BLANKS = ["  ", "\u00a0\u3000", "\u200b \u3164\u2800"]


def names_of(user):
    return user["name"], user.get("first_name"), user.get("last_name")


@pytest.mark.parametrize("blank", BLANKS)
def test_a_blank_name_is_stored_as_empty(shared, home, blank):
    site, file = Importer("http", shared, home, home), Site(shared, home)
    created, changed = site.add(name=blank, first_name=blank), site.add(name="Ann Lee", first_name="Ann")
    site.modify(changed, name=blank, first_name=blank)
    listed, imported, joined = new_name(), new_name(), new_name()
    file.converge({"users": {listed: {"name": blank, "last-name": blank}}})
    assert site.report(f'login,name\n{imported},"{blank}"\n') == ""
    assert site.report(f'login,first name,last name\n{joined},"{blank}","{blank}"\n') == ""
    for login in created, changed, listed, imported, joined:
        assert names_of(site.user(login)) == ("", None, None)
        assert file.select(f"SELECT name FROM accounts WHERE login = '{login}'") == [("",)]
    assert site.user(site.add(name=f"{blank}é"))["name"] == f"{blank}é"


@pytest.mark.parametrize("way", ["http", "command"])
def test_a_blank_cell_keeps_the_name_and_a_colon_refuses_only_its_line(shared, home, way):
    site = Importer(way, shared, home, home)
    named, other = site.add(name="Ann Lee"), new_name()
    report = site.report(f'login,name\n{named},"\u00a0"\na:b,Bob\n{other},Carol\n', "update")
    assert "a new login must not contain a colon" in report and named not in report
    assert (site.user(named)["name"], site.user(other)["name"]) == ("Ann Lee", "Carol")


def test_no_request_or_site_file_gives_an_account_a_login_with_a_colon(shared, home):
    site = Api(shared)
    user = site.add_user()
    for response in (site.request("POST", "/v1/identities", {"login": "a:b"}, token=site.admin),
                     site.request("PATCH", f"/v1/identities/{user.uuid}", {"login": "a:b"}, token=site.admin),
                     Link(site, approve=True).use("a:b"), Link(site, approve=False).use("a:b")):
        assert refusal(response)[::2] == (422, "login") and "colon" in response.json["detail"]
    assert "colon" in str(control(shared, command="admin_link", login="a:b"))
    assert "colon" in Site(shared, home).refusal({"users": {"a:b": None}})


@pytest.mark.open
def test_a_colon_is_refused_in_a_registration_here_but_not_in_one_elsewhere(start, dial):
    server, secret = start(), new_secret()
    client = server.client()
    client.send_register("a:b", secret)
    assert "colon" in client.expect_refusal("REGISTER_FAILED")["info"]
    peer = dial(server, announce=1000)
    peer.request("a:b", secret)
    peer.expect("LOCK_ALLOWED", username="a:b")
    server.client().login("a:b", secret)
    server.wait_log(msg="a federated server has registered a login with a colon")


@pytest.mark.long
def test_an_account_of_an_earlier_release_keeps_its_colon_and_shows_no_blank_name(start, home):
    site, password = Importer("http", start(), home, home), new_secret()
    site.add(login="old", password=password)
    site.server.stop()
    with closing(sqlite3.connect(site.server.directory / "state.db")) as database, database:
        database.execute("UPDATE accounts SET login = 'a:b', fold = 'a:b', name = '  '")
    server = start.restart(site.server)
    for way in "http", "command":
        site = Importer(way, server, home, home)
        assert "colon" not in site.report(f"login,groups\na:b,{way}\n", "update") and way in site.user("a:b")["groups"]
    assert site.user("a:b")["name"] == ""
    site.ask("PATCH", f"/v1/identities/{site.user('a:b')['uuid']}", {"login": "A:b"})
    assert Site(server, home).apply({"users": {"a:b": {"name": "Ann"}}})
    with Http(server) as http:
        assert http.request("POST", "/v1/sessions", {"login": "a:b", "password": password}).status == 201

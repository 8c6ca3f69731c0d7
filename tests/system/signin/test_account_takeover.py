"""Tests that links, cookies, tokens and earlier passwords do not give control of an account when they should not."""

import pytest
from herald_harness import Http, admin, control, new_name, new_secret
from herald_harness.accounts import browser, cookie_of, is_dead, make, make_admin, make_link, own, patch, path, sign_in, use_link


@pytest.fixture
def http(shared):
    with Http(shared) as connection:
        yield connection


@pytest.fixture
def token(shared):
    return admin(shared)


@pytest.fixture
def chief(shared):
    """The credentials of an admin who stays one, so that the other admins can be removed."""
    with Http(shared) as http:
        return make_admin(http, shared)[1]


def test_admin_link_ends_the_password_sessions_and_connections_of_the_account_that_it_promotes(http, shared):
    _, visitor = make(http)
    cookie = cookie_of(sign_in(http, visitor))  # This also puts the password into the cache of verified passwords.
    client = shared.client()
    client.login(*visitor)
    link = control(shared, command="admin_link", login=visitor[0])["address"]
    assert own(http, cookie).status == 401
    assert http.get("/v1/servers", user=visitor).status == 401
    client.expect_refusal("AUTHENTICATION_FAIL")
    assert use_link(http, link, new_secret()).json["admin"] is True


def test_admin_link_does_not_promote_a_disabled_account(http, shared, token):
    identity, user = make(http, token, disabled=True)
    assert control(shared, command="admin_link", login=user[0])["code"] == "disabled"
    assert "admin" not in http.get(path(identity), token=token).json


def test_a_link_ends_when_its_account_changes(http, token, chief):
    identity, _ = make(http, email="mistyped@example.org")
    events = {
        "a newer link": lambda: make_link(http, identity, user=chief),
        "another address": lambda: patch(http, identity, {"email": "right@example.org"}, token=token),
        "ending all sessions": lambda: http.request("DELETE", path(identity, "/sessions"), token=token),
        "promotion": lambda: patch(http, identity, {"admin": True}, user=chief),
    }
    for name, event in events.items():
        link = make_link(http, identity, user=chief)
        event()
        assert is_dead(http, link), name
    link = make_link(http, identity, user=chief)
    patch(http, identity, {"name": "Xia", "email": "right@example.org", "admin": True}, user=chief)
    assert use_link(http, link, new_secret()).status == 201


def test_revoking_a_token_ends_its_links_and_no_others(http, shared, token):
    lost = control(shared, command="token_add", label="lost")
    ended, kept = make_link(http, make(http)[0], token=lost["token"]), make_link(http, make(http)[0], token=token)
    from_machine = control(shared, command="admin_link", login=new_name())["address"]
    assert control(shared, command="token_revoke", id=lost["id"])["ok"]
    assert is_dead(http, ended)
    assert [use_link(http, link, new_secret()).status for link in (kept, from_machine)] == [201, 201]


def test_a_link_ends_for_good_when_the_admin_who_issued_it_loses_access(http, shared, chief):
    (target, _), (issuer, user) = make(http), make_admin(http, shared)
    for lose, regain in (({"admin": False}, {"admin": True}), ({"disabled": True}, {"disabled": False}),
                         ({"password": new_secret()}, {"password": user[1]})):
        link = make_link(http, target, user=user)
        patch(http, issuer, lose, user=chief)
        patch(http, issuer, regain, user=chief)
        assert is_dead(http, link), lose
    link = make_link(http, target, user=user)
    assert http.request("DELETE", path(issuer), user=chief).status == 204
    assert is_dead(http, link)


@pytest.mark.open
def test_a_cookie_changes_the_password_only_within_ten_minutes_of_signing_in(http, shared):
    identity, user = make(http)
    old = browser(http, shared, user, 11)
    for password in ("the next visitor's", None):
        refused = http.request("PATCH", path(identity), {"password": password}, old)
        assert refused.status == 401 and "ten minutes" in refused.json["detail"]
    patch(http, identity, {"name": "Ulla"}, headers=old)
    patch(http, identity, {"password": user[1]}, headers=old, user=user)
    patch(http, identity, {"password": "chosen in time"}, headers=browser(http, shared, user, 8))
    assert sign_in(http, (user[0], "chosen in time")).status == 201


@pytest.mark.open
def test_an_old_cookie_of_an_admin_has_no_indirect_way_to_an_admin_password(http, shared):
    (identity, user), (other, _), (pupil, _) = make_admin(http, shared), make_admin(http, shared), make(http)
    old, login = browser(http, shared, user, 11), new_name()
    for method, where, body in (
            ("PATCH", path(identity), {"password_hash": "{SHA}" + "A" * 27 + "="}), ("POST", path(identity, "/links"), None),
            ("PATCH", path(other), {"password": "known to the thief"}), ("POST", path(other, "/links"), None),
            ("PATCH", path(pupil), {"admin": True}), ("POST", "/v1/identities", {"login": login, "admin": True})):
        assert http.request(method, where, body, old).status == 401, (where, body)
    people = f"login,admin\n{login},yes\n".encode()
    imported = http.post("/v1/import?file=people.csv&columns=admin%3Dadmin", people, headers=old).json
    assert "ten minutes" in imported["lines"][0]["why"]
    assert http.get(f"/v1/identities?login={login}").status == 404
    patch(http, pupil, {"password": "reset by the teacher"}, headers=old)
    make_link(http, pupil, headers=old)


@pytest.mark.parametrize("method, where, status", [
    ("POST", "/v1/cluster/tokens", 404),  # This server is not in a cluster.
    ("GET", "/v1/backup", 200), ("GET", "/v1/identities?secrets=true", 200)])
def test_an_old_cookie_of_an_admin_cannot_copy_the_account_database(http, shared, chief, method, where, status):
    refused = http.request(method, where, None, browser(http, shared, chief, 11))
    assert refused.status == 401 and "ten minutes" in refused.json["detail"]
    assert http.request(method, where, None, browser(http, shared, chief, 8)).status == status


def test_a_token_neither_lists_nor_ends_the_sessions_of_an_admin(http, shared, token, chief):
    identity, user = make_admin(http, shared)
    cookie, sessions = cookie_of(sign_in(http, user)), path(identity, "/sessions")
    one = http.get(sessions, user=chief).json["sessions"][0]["id"]
    for method, where in (("GET", sessions), ("DELETE", sessions), ("DELETE", f"{sessions}/{one}")):
        assert http.request(method, where, token=token).status == 403, (method, where)
    assert own(http, cookie).status == 200
    assert http.request("DELETE", sessions, user=chief).status == 204
    assert own(http, cookie).status == 401

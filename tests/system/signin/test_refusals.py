"""Refusals that need an unusual request, an unreadable database, or a revocation in the middle of a request."""

import re
import sqlite3
from contextlib import closing, contextmanager

import pytest
from herald_harness import Http, Server, eventually, frozen, new_name, new_secret
from herald_harness.accounts import browser
from herald_harness.directory import OPTIONS, WHO_AM_I, Ldap, element, user_dn
from herald_harness.factors import ADDRESS, Passkey, credentials_of, refusal
from herald_harness.http import encode_request, local_token
from herald_harness.lifetimes import Sessions, full_disk
from herald_harness.openid import SAME_ORIGIN, b64, unb64
from herald_harness.preload import preload
from herald_harness.websocket import WebSocket

ALLOWED_ORIGIN = "https://app.example"
LDAP_BUSY, LDAP_UNAVAILABLE = 51, 52


@pytest.fixture(scope="module")
def site(tmp_path_factory, access):
    server = Server(tmp_path_factory.mktemp("refusals") / "data", address=ADDRESS, allow_origin=ALLOWED_ORIGIN, **OPTIONS)
    made = Sessions(server, ADDRESS)
    made.chief = made.add_admin()
    app = made.control("app_add", body={"name": "mail", "directory": True, "everyone": True})
    made.ldap_app = app["bind_dn"], app["client_secret"]
    yield made
    server.finish()


def path_of(user, rest=""):
    return f"/v1/identities/{user.uuid}{rest}"


def await_metric(server, name, value):
    with Http(server) as http:
        token = local_token(http.server)
        eventually(lambda: re.search(rf"(?m)^herald_{name} {value}$", http.get("/metrics", token=token).body.decode()),
                   f"{name} is {value}")


def assert_refused(response, status):
    assert (response.status, response.header("set-cookie")) == (status, None), response


# --- unusual requests ---------------------------------------------------------------------------------------

def test_valid_credentials_count_only_in_their_exact_form_and_from_the_right_page(site):
    user = site.add_user()
    cookie, path = site.sign_in(user), path_of(user, "/sessions")
    for status, headers in [
            (401, {"Authorization": f"Bearer{site.admin}"}),
            (401, {"Cookie": cookie.replace("=", "_", 1)}),
            (400, {"Cookie": cookie, "cookie": cookie}),
            (401, {"Cookie": cookie, "Herald-Account": site.chief.uuid}),
            (403, {"Cookie": cookie, "Origin": "http://hxrald", "Sec-Fetch-Site": ""})]:
        assert_refused(site.request("PATCH", path_of(user), {"name": "Changed"}, headers=SAME_ORIGIN | headers), status)
    with Http(site.server) as http:
        http.send(f"DELETE /v1/sessions/self HTTP/1.0\r\nOrigin: http://\r\nCookie: {cookie}\r\n\r\n")
        assert_refused(http.answer(), 403)
    assert site.manage("GET", path_of(user))["name"] != "Changed" and site.send(cookie, "GET", path).status == 200


@pytest.mark.open
def test_an_allowed_origin_cannot_open_a_websocket_with_the_session_cookie(site):
    for cookie, status in (site.sign_in(site.chief), 403), (None, 101):
        socket = WebSocket(site.server, Host="herald", Origin=ALLOWED_ORIGIN, Sec_Fetch_Mode="websocket", Cookie=cookie)
        with closing(socket):
            assert socket.status == status


def test_a_reset_link_in_the_cookie_is_no_session_and_survives_a_sign_in(site):
    link = site.link(site.add_user())
    assert not site.is_signed_in(f"herald={link}")
    site.sign_in(site.chief, f"herald={link}")
    assert site.request("POST", "/v1/links/check", {"link": link}).status == 200


def test_an_app_password_needs_its_prefix(site):
    user = site.add_user()
    password = site.add(user, site.sign_in(user), "app_password", label="Phone")["password"]
    assert [site.server.lets_in(user.login, one) for one in (password, "!" + password[1:])] == [True, False]


def test_an_ambiguous_or_incomplete_sign_in_opens_no_session(site):
    user = site.add_user()
    passkey, link = site.add_passkey(user), site.link(user)
    good, before = passkey.get(site.challenge()["challenge"]), site.listed(user)
    for field in good["response"]:
        assert_refused(site.session(passkey=good | {"response": good["response"] | {field: ""}}), 422)
    short = {"authenticatorData": b64(unb64(good["response"]["authenticatorData"])[:-1])}
    assert "too short" in site.session(passkey=good | {"response": good["response"] | short}).json["detail"]
    assert_refused(site.session(passkey=passkey.get(site.challenge()["challenge"] + "\0x")), 401)
    assert_refused(site.session(passkey=good, link=link), 422)
    assert_refused(site.session(password=user.password), 422)
    assert_refused(site.request("POST", "/v1/sessions", {"login": user.login, "password": user.password},
                                headers={"Cookie": "a=1", "cookie": "b=2"}), 400)
    assert site.listed(user) == before and site.session(passkey=good).status == 201


def test_a_passkey_whose_id_exceeds_its_authenticator_data_is_not_added(site):
    user = site.add_user()
    cookie = site.sign_in(user)
    created = Passkey(user).create(site.challenge("passkey", cookie)["challenge"])
    created["response"]["authenticatorData"] = b64(unb64(created["response"]["authenticatorData"])[:-1])
    assert refusal(site.send(cookie, "POST", credentials_of(user), {"kind": "passkey", "passkey": created}))[2] == "passkey"
    assert site.kinds(user) == []


def test_the_second_factor_policy_needs_a_recent_sign_in_and_then_covers_an_admins_own_account(start):
    site = Sessions(start())
    chief, policy = site.add_admin(), "/v1/settings/herald.admin_second_factor"
    with Http(site.server) as http:
        assert_refused(http.request("PUT", policy, b"on", headers=browser(http, site.server, chief.basic, 11)), 401)
        assert http.get(policy, user=chief.basic).status == 404
        assert http.request("PUT", policy, b"on", headers=browser(http, site.server, chief.basic, 0)).status == 201
        response = http.request("PATCH", path_of(chief), {"email": "a@example.org", "email_verified": True}, user=chief.basic)
    assert response.status == 403 and "second factor" in response.json["detail"]
    assert not site.manage("GET", path_of(chief)).get("email")


def test_a_malformed_login_is_neither_the_users_own_nor_one_that_a_token_acts_for(start):
    site = Sessions(start("--directory", "admin"))
    user = site.add_user()
    token = site.control("scoped_token_add", label="backend", scopes=["act-as"], act_for=site.add_group(user)["name"])["token"]
    for who, expected in ({"user": user.basic}, [200, 403, 403]), ({"token": token}, [200, 400, 403]):
        responses = [site.request("GET", f"/v1/identities?login={user.login}{end}", **who) for end in ("", "%zz", "x" * 300)]
        assert [response.status for response in responses] == expected


def test_a_user_with_a_look_alike_login_cannot_respell_it(start):
    site = Sessions(start())
    user = site.add_user("p\N{CYRILLIC SMALL LETTER A}ul")
    assert refusal(site.request("PATCH", path_of(user), {"login": user.login.title()}, user=user.basic))[::2] == (422, "login")
    assert site.manage("GET", path_of(user))["login"] == user.login


def test_nobody_moderates_a_group_that_does_not_exist(site):
    user = site.add_user()
    assert_refused(site.request("PUT", f"/v1/groups/{user.uuid}/members/{user.uuid}", {"muted": True}, user=user.basic), 403)


# --- revocation during a request ----------------------------------------------------------------------------

@pytest.mark.parametrize("path, change", [
    ("/v1/changes", {"disabled": True}), ("/v1/changes", {"login": "renamed"}), ("/v1/backup", {"admin": False}),
    ("/v1/activities", {"password": None}), ("/v1/sessions", {"disabled": True})], ids=str)
def test_a_change_during_the_password_check_refuses_a_stream_a_backup_or_a_session(site, path, change):
    user, cookie = site.add_admin(), site.sign_in(site.chief)
    with Http(site.server) as http:
        with frozen(site.server, "hash"):
            http.send(encode_request("POST", path, {"login": user.login, "password": user.password}) if path == "/v1/sessions"
                      else encode_request("GET", path, user=user.basic))
            await_metric(site.server, "hash_waiting", 1)
            assert site.send(cookie, "PATCH", path_of(user), change).status == 200
        assert_refused(http.head(), 401)


def test_a_token_cannot_end_the_sessions_of_a_user_who_is_just_becoming_an_admin(site):
    user = site.add_user()
    cookie, chiefs = site.sign_in(user), site.sign_in(site.chief)
    with Http(site.server) as promotion, Http(site.server) as ending:
        with frozen(site.server, "storage"):
            promotion.send(encode_request("PATCH", path_of(user), {"admin": True}, SAME_ORIGIN, Cookie=chiefs))
            await_metric(site.server, "proposals_waiting", 1)
            ending.send(encode_request("DELETE", path_of(user, "/sessions"), token=site.admin))
            await_metric(site.server, "proposals_waiting", 2)
        assert (promotion.answer().status, ending.answer().status) == (200, 403)
    assert site.is_signed_in(cookie)


@pytest.mark.open
@pytest.mark.parametrize("obstacle", ["taken", "denied"])
def test_a_registration_that_loses_its_right_during_the_hash_creates_no_account(start, dial, obstacle):
    site = Sessions(start())
    server, password = site.server, new_secret()
    peer, local, federated = dial(server, announce=1000), server.client(), server.client()
    with frozen(server, "hash"):
        local.send_register("ann", password)
        peer.expect("LOCK_REQUEST")
        peer.allow("ann", password)
        peer.request("bob", password)
        peer.expect("LOCK_ALLOWED")
        federated.send_login("bob", password)
        await_metric(server, "hash_waiting", 3)  # The two accounts, and the saved copy of the lock, each need a hash.
        if obstacle == "taken":
            for login in "ann", "bob":
                site.manage("POST", "/v1/identities", {"login": login})
        else:
            peer.deny("ann", password)
            peer.sync()
    local.expect("REGISTER_FAILED")
    federated.expect("LOGIN_SUCCESS" if obstacle == "denied" else "LOGIN_FAILED")
    assert [server.lets_in(login, password) for login in ("ann", "bob")] == [False, obstacle == "denied"]


@pytest.mark.open
def test_a_registration_needs_a_password(site):
    login = new_name()
    assert "the password is empty" in site.server.answer_to("REGISTER", login, "")["info"]
    assert site.request("GET", f"/v1/identities?login={login}").status == 404


# --- overload -----------------------------------------------------------------------------------------------

def test_full_queues_refuse_logins_instead_of_skipping_their_checks(start, dial):
    server = start(hash_queue=1, login_failures=1, login_delay="1h", login_delay_max="1h", **OPTIONS)
    site, peer = Sessions(server), dial(server, announce=1000)
    ann, bob, cem = (site.add_user() for _ in range(3))

    def is_overloaded(login, password):
        response = server.answer_to("LOGIN", login, password)
        return response["command"] == "LOGIN_FAILED" and "overloaded" in response["info"]

    assert not server.lets_in(ann.login, "wrong")
    server.client().send_login(*ann.basic)
    await_metric(server, "logins_delayed_total", 1)
    assert is_overloaded(*ann.basic)
    with frozen(server, "hash"), closing(Ldap(server)) as ldap:
        first = server.client()
        first.send_login(*bob.basic)
        await_metric(server, "hash_waiting", 1)
        assert is_overloaded(*bob.basic)
        assert (ldap.bind(user_dn(cem.login), cem.password), ldap.who_am_i()) == (LDAP_BUSY, "")
        peer.request("federated", cem.password)
        peer.expect("LOCK_ALLOWED")
        assert is_overloaded("federated", cem.password)
    first.expect("LOGIN_SUCCESS")
    # A wrong password must now wait as long as the imported hash took, and there is no place to wait.
    site.manage("POST", "/v1/identities", {"login": "imported", "password_hash": "$2b$08$" + "." * 53})
    assert not server.lets_in("imported", "wrong") and is_overloaded(cem.login, "wrong")


def test_parallel_guesses_at_many_logins_stop_at_the_limit_of_their_address(start):
    server = start(login_failures=1, login_delay="1h", login_delay_max="1h", shards=1)
    with frozen(server, "hash"):
        for number in range(15):
            server.client().send_login(f"user{number}", "guess")
        await_metric(server, "hash_waiting", 10)
    await_metric(server, "logins_delayed_total", 5)
    await_metric(server, "logins_failed_total", 10)


# The event loops' time is an hour ahead once the file LATER exists.
AN_HOUR_LATER = """
#include <dlfcn.h>
#include <stdlib.h>
#include <unistd.h>
#include <uv.h>

uint64_t uv_now(const uv_loop_t *loop) {
    return ((typeof(uv_now) *)dlsym(RTLD_NEXT, "uv_now"))(loop) + (access(getenv("LATER"), F_OK) == 0 ? 3600000 : 0);
}
"""


def test_an_ldap_applications_address_is_throttled_again_after_an_hour_without_it(start, tmp_path):
    env = preload(tmp_path, AN_HOUR_LATER) | {"LATER": str(tmp_path / "later")}
    site = Sessions(start(login_failures=1, login_delay="1h", login_delay_max="1h", env=env, **OPTIONS))
    user, app = site.add_user(), site.control("app_add", body={"name": "mail", "directory": True, "everyone": True})
    assert start.keep(Ldap(site.server)).bind(app["bind_dn"], app["client_secret"]) == 0

    def binds_after_ten_guesses():
        with closing(Ldap(site.server)) as ldap:
            for _ in range(10):
                assert ldap.bind(user_dn(new_name()), "guess") != 0
            return ldap.bind(user_dn(user.login), user.password) == 0
    assert binds_after_ten_guesses()
    (tmp_path / "later").touch()
    assert not binds_after_ten_guesses()


# --- database failures --------------------------------------------------------------------------------------

def execute(site, sql, *values):
    with closing(sqlite3.connect(site.server.directory / "state.db", timeout=30, isolation_level=None)) as database:
        return database.execute(sql, values).fetchall()


@contextmanager
def unreadable(site, table):
    execute(site, f"ALTER TABLE {table} RENAME TO hidden")
    try:
        yield
    finally:
        execute(site, f"ALTER TABLE hidden RENAME TO {table}")


def test_a_request_whose_check_cannot_read_the_database_fails_and_changes_nothing(site):
    user = site.add_user()
    cookie, link, sessions = site.sign_in(user), site.link(user), path_of(user, "/sessions")
    scoped = site.control("scoped_token_add", label="backend", scopes=["act-as"], act_for=site.add_group(user)["name"])["token"]
    by_cookie, by_password = {"headers": SAME_ORIGIN | {"Cookie": cookie}}, {"user": user.basic}
    before = site.listed(user)
    for table, requests in {
            "sessions": [("GET", "/v1/sessions/self", None, by_cookie),
                         ("POST", "/v1/links/check", {"link": link}, {}),
                         ("POST", "/v1/sessions", {"login": user.login, "password": user.password}, by_cookie),
                         ("GET", sessions, None, by_password),
                         ("DELETE", sessions, None, by_password),
                         ("DELETE", f"{sessions}/{before[0]['id']}", None, by_password)],
            "credentials": [("GET", sessions, None, by_password),
                            ("GET", sessions, None, {"user": (user.login, "0011-1101-abzz-2345")}),
                            ("PATCH", path_of(user), {"password": new_secret()}, by_cookie),
                            ("DELETE", path_of(user), None, by_cookie)],
            "settings": [("GET", "/v1/sessions/self", None, by_cookie)],
            "tokens": [("DELETE", path_of(user), None, {"token": site.admin})],
            "token_scopes": [("GET", f"/v1/identities?login={user.login}", None, {"token": scoped})]}.items():
        with unreadable(site, table):
            for method, path, body, who in requests:
                response = site.request(method, path, body, **who)
                assert (response.status, response.header("set-cookie")) == (503, None), (table, method, path)
    assert site.listed(user) == before and site.server.lets_in(*user.basic)


def test_a_stream_does_not_start_if_its_credentials_cannot_be_checked_again(start):
    site = Sessions(start())
    user = site.add_user()
    with Http(site.server) as http, frozen(site.server, "hash") as hashing:
        http.send(encode_request("GET", "/v1/changes", user=user.basic))
        await_metric(site.server, "hash_waiting", 1)
        site.manage("DELETE", path_of(user))  # The check can no longer use the account cache.
        with unreadable(site, "accounts"):
            hashing.thaw()
            assert_refused(http.head(), 503)


def test_ending_sessions_reports_no_success_if_a_damaged_row_hides_some(start):
    site = Sessions(start())
    user = site.add_user()
    cookies = [site.sign_in(user) for _ in range(3)]
    last = site.listed(user)[-1]["id"]
    execute(site, "UPDATE sessions SET address = ? WHERE number = 2", "x" * 1000)
    for path in "/sessions", "/sessions", f"/sessions/{last}":
        assert site.request("DELETE", path_of(user, path), token=site.admin).status == 503
    assert [site.is_signed_in(cookie) for cookie in cookies] == [False, False, True]


def test_a_damaged_passkey_record_opens_no_session(start):
    site = Sessions(start(address=ADDRESS), ADDRESS)
    passkey = site.add_passkey(site.add_user())
    [(record,)] = execute(site, "SELECT data FROM credentials")
    for damaged, status in (record[:9], 401), (record.replace(passkey.id, bytes(32)), 401), (record + bytes(5000), 503):
        execute(site, "UPDATE credentials SET data = ?", damaged)
        assert_refused(site.use_passkey(passkey), status)


def test_ldap_serves_nothing_while_it_cannot_read_the_applications(site):
    with closing(Ldap(site.server)) as bound, closing(Ldap(site.server)) as fresh:
        assert bound.bind(*site.ldap_app) == 0
        with unreadable(site, "apps"):
            site.add_group()  # A bind is checked again after each write.
            result = bound.search()
            assert (result.code, result.entries) == (LDAP_UNAVAILABLE, [])
            assert bound.ask(element(0x77, element(0x80, WHO_AM_I))).code == LDAP_UNAVAILABLE
            assert (fresh.bind(*site.ldap_app), fresh.who_am_i()) == (LDAP_UNAVAILABLE, "")
            assert (fresh.bind(user_dn(site.chief.login), site.chief.password), fresh.who_am_i()) == (LDAP_BUSY, "")
        assert bound.search().entries


def test_a_session_that_began_on_a_full_disk_ends_like_a_stored_session(start):
    site = Sessions(start())
    user, other = site.add_user(), site.add_user()
    with full_disk(site.server):
        cookies = [site.sign_in(one) for one in (user, user, user, other)]

    def valid():
        return [number for number, cookie in enumerate(cookies) if site.is_signed_in(cookie)]

    first = f"/sessions/{site.listed(user)[0]['id']}"
    assert site.send(cookies[3], "DELETE", path_of(other, first)).status == 404 and valid() == [0, 1, 2, 3]
    assert site.send(cookies[2], "DELETE", path_of(user, first)).status == 204 and valid() == [1, 2, 3]
    assert site.send(cookies[2], "DELETE", path_of(user, "/sessions")).status == 204 and valid() == [2, 3]
    for disabled in True, False:
        site.change_user(user, disabled=disabled)
        assert valid() == [3]
    assert site.listed(user) == []
    with full_disk(site.server):
        assert site.is_signed_in(site.sign_in(user))

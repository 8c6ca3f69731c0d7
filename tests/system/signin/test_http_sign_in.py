"""Signing in from a web page: the cookie, who else could use it, and what it outlives."""

import json
import re
import resource

import pytest
from herald_harness import Http, admin, control, eventually, new_name, new_secret, trusting
from herald_harness.accounts import HERE, cookie_of, make, make_link, own, sign_in, use_link
from herald_harness.cluster import Cluster, needs_etcd
from herald_harness.command import DONE, REFUSED, herald_run, url
from herald_harness.http import Closed

BROWSER = "Mozilla/5.0 (Windows NT 10.0; Win64; x64; rv:140.0) Gecko/20100101 Firefox/140.0"


@pytest.fixture
def http(shared):
    with Http(shared) as connection:
        yield connection


@pytest.fixture
def user(http):
    return make(http)[1]


def test_anybody_is_told_what_the_server_is(start):
    server = start(name="school", open=True, registration="admin", anonymous="refuse", max_message="64KiB")
    with Http(server) as http:
        assert make(http, admin(server))[0]["name"] == ""
        about = http.get("/v1/about").json
        assert (about.pop("stream_port"), about.pop("stream_tls")) == (server.port, False)
        assert about == {"name": "school", "version": about["version"], "registration": "admin", "anonymous": "refuse",
                         "max_message": 65536, "has_admin": False, "accounts": 1, "connections": 1,
                         "self_service": "all", "web": "yes", "password_min": 8}
    with Http(start(open=True)) as http:
        about = http.get("/v1/about").json
        assert (about["registration"], about["anonymous"], about["accounts"]) == ("open", "accept", 0)


# --- in and out ---------------------------------------------------------------------------------------------------
@pytest.mark.open
def test_who_signs_in_is_let_in_by_the_cookie_until_they_sign_out(http):
    identity, user = make(http)
    answer = sign_in(http, user)
    told = answer.json
    assert (told["login"], told["uuid"], told["admin"]) == (user[0], identity["uuid"], False)
    assert re.fullmatch(r"herald=herald_[0-9a-f]{64}; HttpOnly; SameSite=Lax; Path=/", answer.header("set-cookie"))
    cookie = cookie_of(answer)
    assert own(http, f"theme=dark; {cookie}; x=y").json == told
    renamed = http.request("PATCH", f"/v1/identities/{identity['uuid']}", {"name": "Alice"}, HERE, Cookie=cookie)
    assert renamed.json["name"] == "Alice"
    said = http.post("/v1/activities", {"type": "Note"}, headers=HERE, Cookie=cookie)
    assert (said.status, said.json["authenticated_user"]) == (202, user[0])
    out = http.request("DELETE", "/v1/sessions/self", headers=HERE, Cookie=cookie)
    assert out.status == 204 and out.header("set-cookie").startswith("herald=; HttpOnly; SameSite=Lax; Path=/; Max-Age=0")
    refused = own(http, cookie)
    assert (refused.status, refused.code) == (401, "credentials_missing") and "sign in again" in refused.json["detail"]


def test_under_tls_the_cookie_goes_no_other_way(start):
    server = start(tls="auto")
    with Http(server, tls=trusting(server.directory / "tls_certificate.pem")) as http:
        _, user = make(http)
        assert sign_in(http, user).header("set-cookie").endswith("; Path=/; Secure")


def test_keep_me_signed_in_is_said_to_the_browser(http, user):
    assert sign_in(http, user, keep=True).header("set-cookie").endswith("; Max-Age=31536000")


def test_cookies_of_servers_on_one_host_have_names_of_their_own(http, user):
    """Browsers send them to all its ports."""
    cookies = {}
    for port in (3781, 3791):
        http.send(f"GET /v1/sessions/self HTTP/1.1\r\nHost: [::1]:{port}\r\nCookie: herald_1=x\r\n\r\n")
        assert http.answer().status == 401
        body = f'{{"login":"{user[0]}","password":"{user[1]}"}}'
        http.send(f"POST /v1/sessions HTTP/1.1\r\nHost: [::1]:{port}\r\nContent-Type: application/json\r\n"
                  f"Content-Length: {len(body)}\r\n\r\n{body}")
        name, cookies[port] = cookie_of(http.answer()).split("=")
        assert name == f"herald_{port}"
    both = "; ".join(f"herald_{port}={secret}" for port, secret in cookies.items())
    http.send(f"GET /v1/sessions/self HTTP/1.1\r\nHost: h:3791\r\nCookie: {both}\r\n\r\n")
    assert http.answer().status == 200


def test_a_repeated_wrong_password_delays_nobody(start):
    with Http(start(login_failures=2, login_delay="1h", login_delay_max="1h")) as http:
        _, user = make(http)
        assert {sign_in(http, (user[0], "outdated")).status for _ in range(25)} == {401}
        assert sign_in(http, user).status == 201


def test_typos_stop_counting_against_the_address_when_the_user_signs_in(start):
    with Http(start(login_failures=2, login_delay="1h", login_delay_max="1h")) as http:
        _, user = make(http)
        for number in range(25):
            assert [sign_in(http, (user[0], password)).status for password in (f"typo {number}", user[1])] == [401, 201]


def test_wrong_passwords_are_refused_and_then_wait(start):
    with Http(start(login_failures=2, login_delay="5s")) as http:
        _, user = make(http)
        for number in range(2):
            refused = sign_in(http, (user[0], f"wrong {number}"))
            assert (refused.status, refused.code, refused.json["field"]) == (401, "credentials_wrong", "password")
        waits = sign_in(http, user)
        assert waits.status == 429 and int(waits.header("retry-after")) > 0


@pytest.mark.parametrize("body", [
    {}, {"login": "alice"}, {"login": 1, "password": "x"}, {"login": "a", "password": "b", "keep": 1},
    {"login": "a", "password": "b", "more": 1}, {"login": "a", "password": "b", "link": "c"}])
def test_what_is_no_sign_in_is_refused(http, body):
    assert http.post("/v1/sessions", body).status == 422


def test_only_a_session_is_asked_for_itself(http, user):
    assert http.get("/v1/sessions/self", user=user).status == 401
    assert http.request("DELETE", "/v1/sessions/self", user=user).status == 401


def test_no_window_of_the_browser_asks_for_a_password_over_the_page(http):
    def offered(**headers):
        answer = http.get("/v1/sessions/self", **headers)
        return [value.split()[0] for name, value in answer.headers if name == "www-authenticate"]
    assert offered(User_Agent=BROWSER, Accept="*/*") == ["Bearer"]
    assert offered(User_Agent=BROWSER, Accept="text/html,*/*") == ["Basic", "Bearer"]
    assert offered(User_Agent="curl/8.14", Accept="*/*") == ["Basic", "Bearer"]


# --- where somebody is signed in ----------------------------------------------------------------------------------
def sessions_of(http, identity, **who):
    answer = http.get(f"/v1/identities/{identity['uuid']}/sessions", **who)
    assert answer.status == 200, answer
    return answer.json["sessions"]


def test_who_is_signed_in_sees_where_and_ends_what_is_not_theirs(http, shared):
    identity, user = make(http)
    cookies = [cookie_of(sign_in(http, user, {"User-Agent": agent})) for agent in (BROWSER, "curl/8.14", BROWSER, BROWSER)]
    listed = sessions_of(http, identity, Cookie=cookies[1])
    assert [(one["client"], one["address"], one["self"]) for one in listed] == [
        ("Firefox, Windows", "127.0.0.1", False), ("", "127.0.0.1", True)] + [("Firefox, Windows", "127.0.0.1", False)] * 2
    path = f"/v1/identities/{identity['uuid']}/sessions"
    assert http.request("DELETE", f"{path}/{listed[0]['id']}", headers=HERE, Cookie=cookies[1]).status == 204
    assert [own(http, cookie).status for cookie in cookies] == [401, 200, 200, 200]
    assert http.request("DELETE", f"{path}/{listed[0]['id']}", headers=HERE, Cookie=cookies[1]).code == "session_absent"
    for _ in range(2):
        assert http.request("DELETE", path, headers=HERE, Cookie=cookies[1]).status == 204
        assert [own(http, cookie).status for cookie in cookies] == [401, 200, 401, 401]
    assert http.request("DELETE", path, token=admin(shared)).status == 204
    assert sessions_of(http, identity, user=user) == []


def test_only_oneself_and_admins_see_and_end_sessions(http, shared):
    (identity, user), (other, stranger) = make(http), make(http)
    cookie = cookie_of(sign_in(http, user))
    one = sessions_of(http, identity, token=admin(shared))[0]["id"]
    for path in ("", f"/{one}"):
        assert http.request("DELETE", f"/v1/identities/{identity['uuid']}/sessions{path}", user=stranger).status == 403
        assert http.request("DELETE", f"/v1/identities/{identity['uuid']}/sessions{path}").status == 401
    assert http.get(f"/v1/identities/{identity['uuid']}/sessions", user=stranger).status == 403
    theirs = http.request("DELETE", f"/v1/identities/{other['uuid']}/sessions/{one}", user=stranger)
    assert (theirs.status, theirs.code) == (404, "session_absent")
    assert own(http, cookie).status == 200
    own_one = http.request("DELETE", f"/v1/identities/{identity['uuid']}/sessions/{one}", headers=HERE, Cookie=cookie)
    assert own_one.status == 204 and "Max-Age=0" in own_one.header("set-cookie")
    assert own(http, cookie).status == 401


# --- links by which a password is set -----------------------------------------------------------------------------


def test_a_link_sets_a_password_once_and_signs_in(http, shared):
    identity, user = make(http)
    before = cookie_of(sign_in(http, user))
    replaced, first = [make_link(http, identity, token=admin(shared)) for _ in range(2)]
    assert re.fullmatch(r"http://herald/#link=herald_[0-9a-f]{64}", first)
    assert use_link(http, first, "").status == 422  # and the link is good still
    new = new_secret()
    answer = use_link(http, first, new)
    assert own(http, cookie_of(answer)).json == answer.json and answer.json["login"] == user[0]
    assert own(http, before).status == 401
    assert sign_in(http, user).status == 401 and sign_in(http, (user[0], new)).status == 201
    for link in (first, replaced):
        refused = use_link(http, link, "another password")
        assert (refused.status, refused.code, refused.json["field"]) == (401, "credentials_wrong", "link")


def test_a_link_is_no_cookie_and_a_cookie_is_no_link(http, shared):
    identity, user = make(http)
    secret = make_link(http, identity, token=admin(shared)).split("=")[1]
    assert own(http, f"herald={secret}").status == 401
    cookie = cookie_of(sign_in(http, user))
    assert use_link(http, cookie.replace("herald=", "#link="), "another password").status == 401
    assert own(http, cookie).status == 200


def test_admins_make_links_and_only_a_person_to_an_admin(start):
    with Http(server := start(address="https://herald.example.org")) as http:
        (identity, user), (boss, chief) = make(http), make(http)
        control(server, command="admin_add", login=chief[0])
        assert make_link(http, identity, user=chief).startswith("https://herald.example.org/#link=")
        for who, whom in (({"user": user}, boss), ({"user": user}, identity), ({"token": admin(server)}, boss)):
            assert http.request("POST", f"/v1/identities/{whom['uuid']}/links", **who).status == 403
        link = make_link(http, boss, user=chief)
        elsewhere = {"Origin": "https://herald.example.org"}  # a proxy asks, which says another Host
        answer = use_link(http, link, new_secret(), elsewhere)
        assert answer.json["admin"] is True and answer.header("set-cookie").endswith("; Secure")
        http.request("PATCH", f"/v1/identities/{identity['uuid']}", {"disabled": True}, token=admin(server))
        refused = http.request("POST", f"/v1/identities/{identity['uuid']}/links", token=admin(server))
        assert refused.status == 403 and "disabled" in refused.json["detail"]


def test_herald_makes_a_link_for_who_is_new(http, shared, home):
    _, user = make(http)
    done = herald_run(home, "link", user[0].upper(), HERALD_SERVERS=url(shared), HERALD_TOKEN=admin(shared))
    assert done.returncode == DONE and "works once and expires in 7 days" in done.stderr
    assert done.stdout.startswith(f"http://127.0.0.1:{shared.http_port}/#link=herald_")
    assert use_link(http, done.stdout.strip(), new_secret()).json["login"] == user[0]
    told = herald_run(home, "link", user[0], "--json", HERALD_SERVERS=url(shared), HERALD_TOKEN=admin(shared))
    assert use_link(http, json.loads(told.stdout)["address"], new_secret()).status == 201
    refused = herald_run(home, "link", new_name(), HERALD_SERVERS=url(shared), HERALD_TOKEN=admin(shared))
    assert refused.returncode == REFUSED and "User not found" in refused.stderr
    refused = herald_run(home, "link", user[0], "--user", user[0], "-p", "wrong", HERALD_SERVERS=url(shared))
    assert refused.returncode == REFUSED


def test_the_first_admin_and_one_who_is_locked_out_get_a_link_on_the_machine(start, home):
    server = start(log_level="info")

    def link(*words):
        done = herald_run(home, "admin", "link", *words, "--data", server.directory)
        assert done.returncode == DONE, done.stderr
        assert done.stdout.startswith(f"http://127.0.0.1:{server.http_port}/#link=herald_")
        return done.stdout.strip()
    with Http(server) as http:
        first = use_link(http, link(), new_secret())
        assert (first.json["login"], first.json["admin"]) == ("admin", True)
        assert use_link(http, link("ADMIN"), new_secret()).json["uuid"] == first.json["uuid"]
        assert own(http, cookie_of(first)).status == 401  # locked out, and in again
        identity, user = make(http)
        other = use_link(http, link(user[0], "--yes"), new_secret()).json
        assert (other["uuid"], other["admin"]) == (identity["uuid"], True)
    server.wait_log(f"event=link_made .*login={user[0]}")
    assert "herald_" not in server.log_text()
    assert herald_run(home, "admin", "link", "a b", "--data", server.directory).returncode == REFUSED
    with_none = start(http="off")
    refused = herald_run(home, "admin", "link", "--data", with_none.directory)
    assert refused.returncode == REFUSED and "has no web UI" in refused.stderr
    assert herald_run(home, "admin", "token", "add", "x", "--data", with_none.directory).returncode == DONE


# --- pages of others ----------------------------------------------------------------------------------------------
@pytest.mark.open
@pytest.mark.parametrize("headers, well", [
    ({"Sec-Fetch-Site": "same-origin"}, True), ({"Sec-Fetch-Site": "none"}, True), ({"Origin": "http://HERALD"}, True),
    ({"Sec-Fetch-Site": "same-site", "Origin": "http://herald"}, False), ({"Sec-Fetch-Site": "cross-site"}, False),
    ({"Origin": "http://herald:81"}, False), ({"Origin": "null"}, False),
    ({"Origin": "http://evil.example"}, False), ({}, False)])
def test_with_a_cookie_only_the_server_s_own_pages_change_anything(http, headers, well):
    identity, user = make(http)
    cookie = cookie_of(sign_in(http, user))
    answer = http.request("DELETE", f"/v1/identities/{identity['uuid']}", headers=headers, Cookie=cookie)
    assert answer.status == (204 if well else 403), answer
    assert http.get(f"/v1/identities/{identity['uuid']}").status == (404 if well else 200)


def test_a_page_of_others_reads_nothing_and_signs_nobody_in(http, user):
    cookie = cookie_of(sign_in(http, user))
    assert own(http, cookie, Sec_Fetch_Site="cross-site").status == 403
    assert own(http, cookie, Sec_Fetch_Site="same-site").status == 200
    for headers in ({"Sec-Fetch-Site": "cross-site"}, {"Origin": "http://evil.example"}):
        refused = sign_in(http, user, headers)
        assert refused.status == 403 and refused.header("set-cookie") is None


# --- what ends it, and what does not ------------------------------------------------------------------------------
@pytest.mark.parametrize("change", [{"password": "another one"}, {"disabled": True}])
def test_a_new_password_and_being_disabled_end_it(http, shared, change):
    identity, user = make(http)
    cookie = cookie_of(sign_in(http, user))
    assert http.request("PATCH", f"/v1/identities/{identity['uuid']}", change, token=admin(shared)).status == 200
    assert own(http, cookie).status == 401


def test_an_admin_who_has_signed_in_is_one(start):
    server = start()
    with Http(server) as http:
        identity, user = make(http)
        assert control(server, command="admin_add", login=user[0])["ok"]
        answer = sign_in(http, user)
        assert answer.json["admin"] is True
        _, other = make(http)
        assert http.post("/v1/groups", {"name": "7b"}, headers=HERE, Cookie=cookie_of(answer)).status == 201
        assert http.post("/v1/groups", {"name": "7c"}, headers=HERE, Cookie=cookie_of(sign_in(http, other))).status == 403
        assert identity["uuid"] == answer.json["uuid"]


def test_who_signs_out_hears_no_more_of_what_changes(http, shared):
    _, user = make(http)
    stays, goes = [cookie_of(sign_in(http, user)) for _ in range(2)]
    with Http(shared) as one, Http(shared) as other:
        assert one.follow(Cookie=stays).status == other.follow(Cookie=goes).status == 200
        assert http.request("DELETE", "/v1/sessions/self", headers=HERE, Cookie=goes).status == 204
        with pytest.raises(Closed):
            while other.event():  # what others change
                pass
        login = make(http)[1][0]
        while one.event()["data"]["login"] != login:
            pass


@pytest.mark.open
def test_who_signs_in_anew_repeats_what_they_have_asked_before(http):
    identity, user = make(http)
    path, key = f"/v1/identities/{identity['uuid']}", {"Idempotency-Key": new_name("key")} | HERE
    first = http.request("PATCH", path, {"name": "A"}, key, Cookie=cookie_of(sign_in(http, user)))
    again = http.request("PATCH", path, {"name": "A"}, key, Cookie=cookie_of(sign_in(http, user)))
    assert again.header("idempotency-replayed") == "true" and again.json == first.json


def test_a_session_outlives_a_killed_server(start):
    server = start()
    with Http(server) as http:
        _, user = make(http)
        cookie = cookie_of(sign_in(http, user))
    server.kill()
    with Http(start.restart(server)) as http:
        assert own(http, cookie).json["login"] == user[0]


def assert_sign_out_is_pending(http, cookie):
    response = http.request("DELETE", "/v1/sessions/self", headers=HERE, Cookie=cookie)
    assert (response.status, response.code) == (503, "sign_out_pending") and "Max-Age=0" in response.header("set-cookie")


@pytest.mark.open
def test_with_a_full_disk_users_can_sign_in_and_a_sign_out_applies_but_is_not_acknowledged(start):
    server = start()
    with Http(server) as http:
        _, user = make(http)
        kept = cookie_of(sign_in(http, user))
        resource.prlimit(server.process.pid, resource.RLIMIT_FSIZE, (1, resource.RLIM_INFINITY))  # writing more fails
        assert http.post("/v1/identities", {"login": new_name()}).status == 503
        for cookie in (kept, cookie_of(sign_in(http, user))):
            assert own(http, cookie).json["login"] == user[0]
            assert_sign_out_is_pending(http, cookie)
            assert own(http, cookie).status == 401


@pytest.mark.open
@needs_etcd
@pytest.mark.long
def test_a_session_holds_at_every_member_and_where_there_is_no_majority_one_is_made_all_the_same(start, tmp_path):
    cluster = Cluster.of_three(start, tmp_path)
    first, second, _ = cluster.members
    with Http(first) as here, Http(second) as there:
        _, user = make(here)
        cookie = cookie_of(sign_in(here, user))
        assert own(there, cookie).json["login"] == user[0]
        assert there.request("DELETE", "/v1/sessions/self", headers=HERE, Cookie=cookie).status == 204
        assert own(here, cookie, Herald_Consistency="linearizable").status == 401
        kept = cookie_of(sign_in(there, user))
        cluster.kill(0)
        cluster.kill(2)
        eventually(lambda: not cluster.is_ready(second), "the majority is missed")
        assert own(there, kept).status == 200
        alone, ended = [cookie_of(sign_in(there, user)) for _ in range(2)]
        identity = own(there, alone).json
        listed = sessions_of(there, identity, Cookie=alone)
        assert [one["self"] for one in listed] == [False, True, False]
        path = f"/v1/identities/{identity['uuid']}/sessions/{listed[2]['id']}"
        gone = there.request("DELETE", path, headers=HERE, Cookie=alone)
        assert gone.status == 204 and own(there, ended).status == 401
        for cookie in (alone, kept):
            assert own(there, cookie).json["login"] == user[0]
            assert_sign_out_is_pending(there, cookie)
            assert own(there, cookie).status == 401

        def proposed():
            lines = there.get("/metrics", check=False).body.splitlines()
            return [line for line in lines if line.startswith(b"herald_proposals_t")]

        def asks_nobody():
            before = proposed()
            return cookie_of(sign_in(there, user)) and before and proposed() == before
        eventually(asks_nobody, "nobody waits for who is known to be away")

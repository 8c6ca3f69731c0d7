"""Challenges and proofs of a sign-in through an upstream provider, and their bad input."""

import signal
import time

import pytest
from herald_harness import Http, Server
from herald_harness.freezer import threads
from herald_harness.openid import SAME_ORIGIN, Provider, query_of
from herald_harness.server import reserve_port
from herald_harness.upstream import (CLIENT_ID, DISCOVERY, TOKEN, USERINFO, MockProvider, ask_proof, get_callback, get_proof,
                                     post)


@pytest.fixture(scope="module")
def shared(tmp_path_factory):
    with MockProvider() as provider:
        server = Server(tmp_path_factory.mktemp("upstream") / "data", **provider.options())
        yield server, provider
        assert provider.secret not in server.log_text()
        server.finish()


@pytest.fixture
def site(shared):
    """A private server and its provider, which several tests share."""
    yield shared
    provider = shared[1]
    provider.recover()
    provider.strict, provider.id_token, provider.userinfo = False, {}, {}


def challenge(server, mode=None, **more):
    return post(server, "/v1/challenges", {"kind": "provider"} | ({"mode": mode} if mode else {}), **more)


def refused(server, send, status, text):
    """Checks that the response and the audit log both name the cause."""
    mark = server.log_length()
    response = send()
    assert (response.status, text in response.json["detail"]) == (status, True), response
    line = server.wait_log("event=login_failed", after=mark)
    assert (line.fields["method"], line.fields["reason"]) == ("provider", response.json["detail"])
    return line


def test_a_visitor_of_a_private_server_gets_a_proof_with_one_request_to_the_provider(site):
    server, provider = site
    challenge(server)
    before = [provider.count(path) for path in (DISCOVERY, TOKEN, USERINFO)]
    response = ask_proof(server, provider, "id-1", email="ann.lee@example.org")
    assert (response.status, response.header("cache-control")) == (201, "no-store")
    assert response.json | {"proof": ""} == {"proof": "", "connected": False, "label": "ann.lee@example.org", "login": "ann.lee"}
    assert [provider.count(path) for path in (DISCOVERY, TOKEN, USERINFO)] == [before[0], before[1] + 1, before[2]]
    with Http(server) as http:
        assert http.get("/v1/about").json["provider"] == "Acme"
        page = http.request("GET", "/signin?code=a&state=b&iss=c&session_state=d", check=False)
        assert (page.status, page.header("referrer-policy")) == (200, "no-referrer")


def test_the_location_asks_for_a_code_with_pkce_and_the_mode(site):
    server, _ = site
    first, second = (query_of(challenge(server).json["location"]) for _ in range(2))
    for name in ("state", "nonce", "code_challenge"):
        assert first.pop(name) != second[name]
    assert first == {"response_type": "code", "client_id": CLIENT_ID, "scope": "openid email profile groups",
                     "redirect_uri": f"http://127.0.0.1:{server.http_port}/signin", "code_challenge_method": "S256"}

    def added(*args, **more):
        query = query_of(challenge(server, *args, **more).json["location"])
        return {name: value for name, value in query.items() if name not in second}
    assert added("fresh") == {"max_age": "0"}
    assert added("silent") == {"prompt": "none"}
    herald = Provider(server)
    cookie = {"Cookie": herald.sign_in(herald.add_user(email="gus@example.org", guest=True))}
    assert added("silent", headers=SAME_ORIGIN | cookie) == {"prompt": "none", "login_hint": "gus@example.org"}
    assert post(server, "/v1/proofs", get_callback(*site, "id-1"), headers=SAME_ORIGIN | cookie).status == 201
    for kind, mode in [("provider", "silent fresh"), ("provider", ""), ("totp", "fresh")]:
        assert post(server, "/v1/challenges", {"kind": kind, "mode": mode}).json["field"] == "mode"


def test_userinfo_supplies_what_the_id_token_lacks_but_only_for_the_same_user(site):
    server, provider = site
    provider.strict = True
    assert get_proof(server, provider, "id-1", preferred_username="ann")["login"] == "ann"
    refused(server, lambda: ask_proof(server, provider, "id-1", groups=["guests"]), 403, "groups")
    provider.userinfo = {"sub": "id-2"}
    refused(server, lambda: ask_proof(server, provider, "id-1"), 401, "sub differs")


@pytest.mark.parametrize("groups, text", [(None, "is missing"), ("staffer", "required value"), ([], "required value")])
def test_every_proof_needs_the_required_claim(site, groups, text):
    line = refused(site[0], lambda: ask_proof(*site, "id-1", groups=groups), 403, text)
    assert "claim groups" in line.fields["reason"] and line.fields["provider_user"] == "id-1@example.org"


@pytest.mark.parametrize("claim", ["iss", "aud", "azp", "nonce", "exp", "sub"])
def test_a_wrong_id_token_is_refused_by_the_name_of_its_claim(site, claim):
    wrong = {"iss": "https://other.example", "exp": int(time.time()) - 301, "sub": "x" * 256}
    site[1].id_token = {claim: wrong.get(claim, "other")}
    refused(site[0], lambda: ask_proof(*site, "id-1"), 401, f"claim {claim} ")


def test_a_wrong_state_challenge_or_code_is_refused(site):
    server, provider = site
    mine, other = get_callback(*site, "id-1"), get_callback(*site, "id-2")
    proof = get_proof(*site, "id-1")["proof"]

    def send(**changes):
        return lambda: post(server, "/v1/proofs", mine | changes)
    before = provider.count(TOKEN)
    for wrong in ({"state": "wrong"}, {"state": ""}, {"challenge": mine["challenge"][:-2]}, {"challenge": ""},
                  {"challenge": proof}, other | {"challenge": mine["challenge"]}):  # a callback in another browser
        refused(server, send(**wrong), 401, "start again")
    for code in ("", "x" * 4097, "a\r\nb"):
        refused(server, send(code=code), 401, "one line")
    assert provider.count(TOKEN) == before
    for code in ("wrong", other["code"], mine["code"] + "&code=" + mine["code"]):
        refused(server, send(code=code), 401, "invalid_grant")
    assert send()().status == 201
    refused(server, send(), 401, "invalid_grant")


@pytest.mark.parametrize("path", [TOKEN, USERINFO])
@pytest.mark.parametrize("status, body, text", [(500, b"", "status 500"), (429, {"error": "slow_down"}, "status 429"),
                                                (200, b"<html>", "JSON"), (200, {"x": "x" * 65536}, "64 KiB"),
                                                (303, "/elsewhere", "status 303")], ids=["500", "429", "html", "long", "303"])
def test_a_failing_provider_gives_503(site, path, status, body, text):
    server, provider = site
    provider.strict = True
    provider.fail(path, status=status, body=body)
    response = ask_proof(*site, "id-1")
    assert (response.code, text in response.json["detail"]) == ("provider_unavailable", True), response
    assert provider.count("/elsewhere") == 0


def test_an_address_gets_429_after_60_failed_proofs(site):
    server, provider = site
    wrong = {"challenge": "x", "state": "x", "code": "x"}
    with Http(server, source="127.0.0.7") as http:
        assert [http.post("/v1/proofs", wrong).status for _ in range(59)] == [401] * 59
        assert [http.post("/v1/proofs", get_callback(*site, "id-1")).status for _ in range(2)] == [201] * 2
        provider.fail(TOKEN)
        assert http.post("/v1/proofs", get_callback(*site, "id-1")).status == 503
        provider.recover()
        assert http.post("/v1/proofs", get_callback(*site, "id-1", groups=None)).status == 403
        callback = get_callback(*site, "id-1")
        response = http.post("/v1/proofs", callback)
        assert (response.status, int(response.header("retry-after")) > 0) == (429, True)
    assert post(server, "/v1/proofs", callback).status == 201


def test_a_server_without_a_provider_has_no_thread_for_it(site, start):
    server = start()
    assert "upstream" in {*threads(site[0]).values()} - {*threads(server).values()}
    assert challenge(server).code == post(server, "/v1/proofs", get_callback(*site, "id-1")).code == "provider_off"


def test_a_challenge_outlasts_a_restart_but_not_a_change_of_the_provider(site, start):
    _, provider = site
    options = provider.options()
    server = start(**options)
    first, second = get_callback(server, provider, "id-1"), get_callback(server, provider, "id-1")
    server.stop()
    server = start.restart(server, **options)
    assert post(server, "/v1/proofs", first).status == 201
    with MockProvider() as other:
        server.stop()
        server = start.restart(server, **other.options())
        refused(server, lambda: post(server, "/v1/proofs", second), 401, "start again")
        assert other.count(TOKEN) == 0


def test_a_user_of_a_second_herald_gets_a_proof(start, tmp_path):
    upstream, listener = Provider(start()), f"127.0.0.1:{reserve_port()}"
    ann, bob = upstream.add_user("ann", email="ann@example.org", email_verified=True), upstream.add_user("bob")
    group = upstream.add_group(ann)["name"]
    app = upstream.add_app(f"http://{listener}/signin")
    secret = tmp_path / "secret"
    secret.touch(0o600)
    secret.write_text("an outdated secret")
    server = start(http=listener, address=f"http://{listener}", provider=upstream.issuer, provider_client_id=app.name,
                   provider_secret_file=secret, provider_require=f"groups={group}")

    def sign_in(user):
        begun = challenge(server).json
        back = upstream.visit("/oauth/authorize", upstream.sign_in(user), **query_of(begun["location"]))
        query = query_of(back.header("location"))
        return post(server, "/v1/proofs", {"challenge": begun["challenge"], "state": query["state"], "code": query["code"]})
    server.wait_log("provider_secret_file")
    assert "provider_secret_file" in sign_in(ann).json["detail"]
    secret.write_text(app.secret)
    server.signal(signal.SIGHUP)
    server.wait_log(msg="configuration reloaded")
    assert sign_in(ann).json | {"proof": ""} == {"proof": "", "connected": False, "label": "ann@example.org", "login": "ann"}
    assert sign_in(bob).status == 403
    with Http(server) as http:
        assert http.get("/v1/about").json["provider"] == "127.0.0.1"

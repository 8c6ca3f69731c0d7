"""The rate limit for the changes that one account makes."""

import time
from collections import Counter
from contextlib import ExitStack

import pytest

from herald_harness import Http, Server, admin, new_name, new_secret
from herald_harness.accounts import cookie_of, make, make_admin, path, sign_in
from herald_harness.http import encode_request
from herald_harness.openid import SAME_ORIGIN, Provider, error_of, pkce

LIMIT = 1200
CONNECTIONS = 40


@pytest.fixture(scope="module")
def server(tmp_path_factory):
    server = Server(tmp_path_factory.mktemp("writes") / "data", log_level="info")
    yield server
    server.finish()


@pytest.fixture
def http(server):
    with Http(server) as connection:
        yield connection


def flood(server, *request, **more):
    """Sends a request LIMIT times, and counts the statuses."""
    each = LIMIT // CONNECTIONS
    with ExitStack() as stack:
        connections = [stack.enter_context(Http(server)) for _ in range(CONNECTIONS)]
        for http in connections:
            http.send(encode_request(*request, **more) * each)
        return Counter(http.answer().status for http in connections for _ in range(each))


def assert_limited(response):
    assert response.status == 429 and 1 <= int(response.header("retry-after")) <= 60, response
    assert b"too many changes" in response.body


def test_an_account_at_its_limit_can_only_chat_and_secure_itself(start, server, http):
    (identity, user), (other, other_user) = make(http), make(http)
    browser = SAME_ORIGIN | {"Cookie": cookie_of(sign_in(http, user))}
    name = new_name()
    room = "/v1/rooms/" + http.post("/v1/rooms", {"name": name}, user=other_user).json["uuid"]
    membership = f"{room}/members/{identity['uuid']}"
    assert flood(server, "PUT", membership, headers=browser) == {204: LIMIT}

    began, waiting = time.monotonic(), []
    for request in [("DELETE", membership), ("POST", "/v1/rooms", {"name": new_name()}),
                    ("PUT", f"/v1/blocks/{other['uuid']}"), ("PUT", f"/v1/notify?to=%40{name}", {"notify": "all"}),
                    ("PATCH", path(identity), {"name": "Changed"}),
                    ("POST", path(identity, "/credentials"), {"kind": "app_password", "label": "phone"}),
                    ("DELETE", path(identity, f"/sessions/{other['uuid']}"))]:
        waiting.append(start.keep(Http(server)))
        waiting[-1].send(encode_request(*request, headers=browser))
    for connection in waiting:
        assert_limited(connection.answer())
        assert time.monotonic() - began > 0.4, "a refusal is delayed"
    assert http.get(path(identity), headers=browser).json["name"] != "Changed"

    assert http.post(f"/v1/activities?to=%40{name}", {"n": 1}, headers=browser).status < 300
    assert http.request("PATCH", path(other), {"name": "Changed"}, user=other_user).status == 200
    assert sign_in(http, user).status == 201
    assert http.request("DELETE", path(identity, "/sessions"), headers=browser).status == 204
    assert http.request("PATCH", path(identity), {"password": new_secret()}, headers=browser).status == 200


def test_admins_have_no_limit(server, http):
    target = path(make(http)[0])
    for credentials in {"token": admin(server)}, {"user": make_admin(http, server)[1]}:
        assert flood(server, "PATCH", target, {"name": "Changed"}, **credentials) == {200: LIMIT}
        assert http.request("PATCH", target, {"name": "Again"}, **credentials).status == 200


@pytest.mark.long
def test_sign_ins_are_limited(server, http):
    login, password = make(http)[1]
    assert flood(server, "POST", "/v1/sessions", {"login": login, "password": password}) == {201: LIMIT}
    assert_limited(sign_in(http, (login, password)))


@pytest.mark.long
def test_the_rotation_of_refresh_tokens_is_limited_but_revocation_works(server):
    provider = Provider(server)
    app, cookie = provider.add_app(public=True), provider.sign_in(provider.add_user())
    tokens = provider.tokens(app, cookie, **pkce())
    for _ in range(LIMIT):
        tokens = provider.refresh(app, tokens).json
    refused = provider.refresh(app, tokens)
    assert_limited(refused)
    assert error_of(refused, 429) == "temporarily_unavailable"
    assert provider.accepts(tokens) and provider.accepts(provider.tokens(app, cookie, **pkce()))
    assert provider.post("/oauth/revoke", app, token=tokens["refresh_token"]).status == 200
    assert not provider.accepts(tokens)


@pytest.mark.long
def test_replays_of_an_authorization_code_are_limited(server):
    provider = Provider(server)
    app = provider.add_app()
    code = provider.code(app, provider.sign_in(provider.add_user()))
    assert Counter(provider.redeem(app, code).status for _ in range(LIMIT)) == {200: 1, 400: LIMIT - 1}
    assert_limited(provider.redeem(app, code))

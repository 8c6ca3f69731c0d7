"""The rate limit for the changes that one account makes."""

import time
from collections import Counter
from contextlib import ExitStack

import pytest

from herald_harness import Http, Server, admin, new_name, new_secret
from herald_harness.accounts import cookie_of, make, make_admin, path, sign_in
from herald_harness.http import encode_request
from herald_harness.openid import SAME_ORIGIN, Provider, pkce

pytestmark = pytest.mark.open
LIMIT = 1200
CONNECTIONS = 200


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


def test_changes_are_delayed_and_then_refused_only_for_the_flooding_session(start, server, http):
    (identity, user), (other, other_user) = make(http), make(http)
    browser = SAME_ORIGIN | {"Cookie": cookie_of(sign_in(http, user))}
    name = new_name()
    room = "/v1/rooms/" + http.post("/v1/rooms", {"name": name}, user=other_user).json["uuid"]
    membership = f"{room}/members/{identity['uuid']}"
    token = admin(server)
    group = "/v1/groups/" + http.post("/v1/groups", {"name": new_name()}, token=token).json["uuid"]
    for member in identity, other:
        http.request("PUT", f"{group}/members/{member['uuid']}", {"moderator": member is identity}, token=token)
    assert flood(server, "PUT", membership, headers=browser) == {204: LIMIT}

    began = time.monotonic()
    assert http.request("PATCH", path(identity), {"name": "Delayed"}, headers=browser).json["name"] == "Delayed"
    assert time.monotonic() - began > 0.4
    assert flood(server, "PUT", membership, headers=browser) == {204: LIMIT - 1, 429: 1}

    began, waiting = time.monotonic(), []
    for request in [("DELETE", membership), ("POST", "/v1/rooms", {"name": new_name()}),
                    ("DELETE", room), ("POST", "/v1/rooms", {"name": new_name(), "temporary": True}),
                    ("PUT", f"/v1/blocks/{other['uuid']}"), ("PUT", f"/v1/notify?to=%40{name}", {"notify": "all"}),
                    ("PATCH", path(identity), {"name": "Changed"}),
                    ("PUT", f"{group}/members/{other['uuid']}", {"muted": True})]:
        waiting.append(start.keep(Http(server)))
        waiting[-1].send(encode_request(*request, headers=browser))
    for connection in waiting:
        assert_limited(connection.answer())
        assert time.monotonic() - began > 0.4, "a refusal is delayed"
    assert http.get(path(identity), headers=browser).json["name"] == "Delayed"

    assert http.post(f"/v1/activities?to=%40{name}", {"n": 1}, headers=browser).status < 300
    assert http.request("PATCH", path(other), {"name": "Changed"}, user=other_user).status == 200
    second_browser = SAME_ORIGIN | {"Cookie": cookie_of(sign_in(http, user))}
    assert http.post("/v1/rooms", {"name": new_name()}, headers=second_browser).status == 201
    assert http.request("PUT", f"/v1/blocks/{other['uuid']}", user=user).status == 204
    assert http.post(path(identity, "/credentials"), {"kind": "app_password", "label": "phone"}, headers=browser).status == 201
    assert http.request("DELETE", path(identity, "/sessions"), headers=browser).status == 204
    assert http.request("PATCH", path(identity), {"password": new_secret()}, headers=browser).status == 200


@pytest.mark.long
def test_admins_have_no_limit(server, http):
    target = path(make(http)[0])
    for credentials in {"token": admin(server)}, {"user": make_admin(http, server)[1]}:
        for _ in range(2):
            assert flood(server, "PATCH", target, {"name": "Changed"}, **credentials) == {200: LIMIT}
        assert http.request("PATCH", target, {"name": "Again"}, **credentials).status == 200


@pytest.mark.long
def test_an_application_that_replays_a_code_does_not_block_another_application(server):
    provider = Provider(server)
    app, cookie = provider.add_app(), provider.sign_in(provider.add_user())
    code = provider.code(app, cookie)
    assert {provider.redeem(app, code).status for _ in range(LIMIT + 1)} == {200, 400}
    assert provider.accepts(provider.tokens(provider.add_app(public=True), cookie, **pkce()))

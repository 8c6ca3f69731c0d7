"""Access tokens on Herald's own API: from the code flow, for bots, and issued by a backend for its users."""

import re

import pytest
from herald_harness import Http, new_name
from herald_harness.http import metrics, openapi
from herald_harness.openid import Provider, error_of, key_id, tampered
from herald_harness.places import WallClock
from herald_harness.websocket import WebSocket

NOTE = {"type": "Note", "content": "hello"}


@pytest.fixture(scope="module")
def provider(shared_server):
    return Provider(shared_server)


@pytest.fixture(scope="module")
def chat(provider):
    return provider.add_app("https://chat.example/", stream=True)


def stream_token(provider, app, user):
    return provider.tokens(app, provider.sign_in(user), scope="openid stream")


def publish(provider, tokens, query=""):
    return provider.request("POST", f"/v1/activities{query}", NOTE, token=tokens["access_token"])


def backend_of(provider, group):
    return provider.control("token_add", label=new_name("backend"), act_for=group["name"])


def issue(provider, backend, user, body=None):
    return provider.request("POST", f"/v1/identities/{user.uuid}/tokens", body, token=backend["token"])


def open_socket(start, provider, tokens, query="", **headers):
    return start.keep(WebSocket(provider.server, query, Sec_WebSocket_Protocol=f"herald, bearer.{tokens['access_token']}",
                                **headers))


def open_events(start, provider, tokens):
    http = start.keep(Http(provider.server))
    http.send(f"GET /v1/activities HTTP/1.1\r\nHost: herald\r\nAuthorization: Bearer {tokens['access_token']}\r\n\r\n")
    assert http.head().status == 200 and http.chunk().startswith(b"id: ")
    return http


# --- tokens from the code flow --------------------------------------------------------------------------------------
def test_the_api_needs_the_scope_stream_which_only_a_stream_client_gets(provider, chat):
    user, wiki = provider.add_user(), provider.add_app()
    cookie = provider.sign_in(user)
    for tokens in (provider.tokens(wiki, cookie, scope="openid stream"), provider.tokens(chat, cookie)):
        assert tokens["scope"] == "openid" and publish(provider, tokens).status == 403
    tokens = provider.tokens(chat, cookie, scope="openid stream")
    assert publish(provider, tokens).json["authenticated_user"] == user.login
    refused = publish(provider, {"access_token": tampered(tokens["access_token"])})
    assert (refused.status, refused.header("www-authenticate")) == (401, 'Bearer realm="herald", error="invalid_token"')
    assert publish(provider, {"access_token": tokens["refresh_token"]}).status == 401
    assert provider.request("GET", f"/v1/activities?access_token={tokens['access_token']}").status == 400


def test_an_application_that_loses_stream_keeps_its_grants_without_that_scope(provider):
    app = provider.add_app(stream=True)
    tokens = stream_token(provider, app, provider.add_user())
    provider.change_app(app, stream=False)
    assert publish(provider, tokens).status == 401
    assert provider.refresh(app, tokens).json["scope"] == "openid"


def test_a_token_reaches_only_messaging_and_lookups_and_never_has_an_admins_rights(provider, chat):
    chief = provider.add_admin()
    provider.request("PATCH", f"/v1/identities/{chief.uuid}", {"email": "chief@example.org"}, user=(chief.login, chief.password))
    own, foreign = provider.add_group(chief), provider.add_group()
    token = stream_token(provider, chat, chief)["access_token"]
    assert [group["uuid"] for group in provider.request("GET", "/v1/groups", token=token).json["groups"]] == [own["uuid"]]
    assert provider.request("GET", f"/v1/groups/{foreign['uuid']}/members", token=token).status == 404
    assert provider.request("GET", "/v1/identities?secrets=true", token=token).status == 403
    assert not {"email", "admin"} & set(provider.request("GET", f"/v1/identities/{chief.uuid}", token=token).json)
    statuses = {}
    for path, operations in openapi()["paths"].items():
        for method, operation in operations.items():
            if {"account": []} in operation["security"] and {"accessToken": []} not in operation["security"]:
                target = re.sub(r"\{\w+\}", chief.uuid, path)
                body = {"name": "x"} if "requestBody" in operation else None
                statuses[operation["operationId"]] = provider.request(method.upper(), target, body, token=token).status
    assert statuses.pop("metrics") == 403
    # A route that reads its body first may already refuse that body.
    assert set(statuses.values()) <= {403, 422}, statuses
    names = "modifyIdentity deleteIdentity listSessions followChanges getBackup createGroup listGrants createAccessToken addApp"
    assert all(statuses[name] == 403 for name in names.split()), statuses


def test_a_websocket_takes_the_token_as_a_subprotocol(start, provider, chat):
    user = provider.add_user()
    tokens = stream_token(provider, chat, user)
    socket = open_socket(start, provider, tokens, Origin="https://chat.example").begun()
    assert socket.headers["sec-websocket-protocol"] == "herald"
    socket.say(NOTE, user.login)
    assert socket.heard()["authenticated_user"] == user.login
    assert open_socket(start, provider, {"access_token": tampered(tokens["access_token"])}).status == 401
    assert open_socket(start, provider, tokens, Origin="https://evil.example").status == 403
    assert "sec-websocket-protocol" not in start.keep(WebSocket(provider.server)).headers


def test_streams_close_when_their_token_ends_and_resume_with_a_new_token(start, tmp_path):
    clock = WallClock(tmp_path)
    provider = Provider(start(env=clock.env))
    user, removed, robot, chief = provider.add_user(), provider.add_user(), provider.add_user(), provider.add_admin()
    group = provider.add_group(user, removed)
    chat, bot = provider.add_app(stream=True, groups=[group["name"]]), provider.add_app(stream=True, account=robot.login)
    backend, revoked_backend = backend_of(provider, group), backend_of(provider, group)
    kept, revoked = stream_token(provider, chat, user), stream_token(provider, chat, user)
    ending = [revoked, stream_token(provider, chat, removed), provider.client_token(bot).json,
              issue(provider, backend, user, {"ttl": 60}).json, issue(provider, revoked_backend, user).json]
    sockets = [open_socket(start, provider, tokens).begun() for tokens in ending]
    events = [open_events(start, provider, tokens) for tokens in ending]
    survivor = open_socket(start, provider, kept).begun()
    provider.post("/oauth/revoke", chat, token=revoked["refresh_token"])
    provider.manage("DELETE", f"/v1/groups/{group['uuid']}/members/{removed.uuid}")
    provider.control("app_secret", name=bot.name)
    provider.control("token_revoke", id=revoked_backend["id"])
    clock.jump(61)
    for socket, http in zip(sockets, events, strict=True):
        socket.ended(1008)
        http.ends()
    assert publish(provider, kept).status == 202 and survivor.heard()["content"] == "hello"
    assert open_socket(start, provider, kept, f"?since={sockets[0].cursor}").begun().heard()["content"] == "hello"

    # After a leak, the old keys stop working at once, and so does everything that they protected.
    rotated = provider.request("POST", "/v1/keys", {"now": True}, user=(chief.login, chief.password)).json["keys"]
    assert [key["kid"] for key in provider.keys()] == [key["kid"] for key in rotated] != [key_id(kept["id_token"])]
    assert publish(provider, kept).status == 401 and error_of(provider.refresh(chat, kept)) == "invalid_grant"
    assert key_id(stream_token(provider, chat, user)["id_token"]) == rotated[0]["kid"] and len(rotated) == 1
    survivor.ended(1008, "revoked")


# --- client_credentials ---------------------------------------------------------------------------------------------
def test_a_bot_acts_as_its_account_without_a_grant_until_its_secret_changes(provider):
    robot = provider.add_user()
    bot = provider.add_app(account=robot.login, stream=True)
    tokens = provider.client_token(bot).json
    assert tokens == {"access_token": tokens["access_token"], "token_type": "Bearer", "expires_in": 3600, "scope": "stream"}
    assert publish(provider, tokens).json["authenticated_user"] == robot.login
    assert provider.manage("GET", f"/v1/identities/{robot.uuid}/grants") == {"grants": []}
    assert provider.post("/oauth/introspect", bot, token=tokens["access_token"]).json["sub"] == robot.uuid
    assert error_of(provider.post("/oauth/revoke", bot, token=tokens["access_token"])) == "unsupported_token_type"
    assert provider.client_token(bot, scope="openid profile offline_access").json["scope"] == "profile"
    assert 'herald_access_tokens_total{grant="client_credentials"} 2\n' in metrics(provider.server)
    secret = provider.control("app_secret", name=bot.name)["client_secret"]
    assert publish(provider, tokens).status == 401 and error_of(provider.client_token(bot), 401) == "invalid_client"
    bot.secret = secret
    assert publish(provider, provider.client_token(bot).json).status == 202


@pytest.mark.parametrize("event", ["disabled", "made an admin", "replaced"])
def test_a_bots_token_ends_when_its_account_no_longer_qualifies(provider, event):
    robot = provider.add_user()
    bot = provider.add_app(account=robot.login, stream=True)
    tokens = provider.client_token(bot).json
    if event == "disabled":
        provider.change_user(robot, disabled=True)
    elif event == "made an admin":
        provider.control("admin_add", login=robot.login)
    else:
        provider.change_app(bot, account=provider.add_user().login)
    assert publish(provider, tokens).status == 401
    assert event == "replaced" or error_of(provider.client_token(bot)) == "unauthorized_client"


def test_other_clients_cannot_use_client_credentials(provider, chat):
    for app in (chat, provider.add_app(public=True)):
        assert error_of(provider.client_token(app)) == "unauthorized_client"


# --- tokens from a backend ------------------------------------------------------------------------------------------
def test_a_backend_gets_a_limited_token_for_its_user_without_any_application(start):
    provider = Provider(start())
    user = provider.add_user()
    group = provider.add_group(user)
    backend = backend_of(provider, group)
    first, second = issue(provider, backend, user), issue(provider, backend, user, {"ttl": "15m"})
    assert (first.status, first.header("cache-control")) == (201, "no-store")
    assert first.header("herald-clock") == second.header("herald-clock") and provider.keys() == []
    assert (first.json["expires_in"], second.json["expires_in"], first.json["login"]) == (3600, 900, user.login)
    assert publish(provider, first.json, f"?to={group['name']}").json["authenticated_user"] == user.login
    assert provider.request("PATCH", f"/v1/identities/{user.uuid}", {"name": "x"}, token=first.json["access_token"]).status == 403
    provider.server.wait_log(f"event=access_token_made .*login={user.login} uuid={user.uuid} token=backend.* ttl=900")
    assert issue(provider, backend, user, {"ttl": 86400}).status == 201
    assert issue(provider, backend, user, {"ttl": "900"}).json["expires_in"] == 900
    for ttl in (0, -1, 86401, 1.5, "2d", "500ms", True, None, [], 2**64 - 1):
        assert issue(provider, backend, user, {"ttl": ttl}).status == 422, ttl


def test_a_backends_token_neither_sends_nor_receives_direct_messages(start, provider, chat):
    user, friend = provider.add_user(), provider.add_user()
    group = provider.add_group(user, friend)
    tokens, friends = issue(provider, backend_of(provider, group), user).json, stream_token(provider, chat, friend)
    socket = open_socket(start, provider, tokens, "?rooms=all").begun()
    for query in (f"?with={user.login}", f"?to={group['name']}"):
        assert publish(provider, friends, query).status == 202
    while (line := socket.line())["command"] != "ROOM_BROADCAST":
        assert "with" not in line
    assert line["to"] == group["name"]
    own = publish(provider, stream_token(provider, chat, user), f"?with={friend.login}").json["id"]
    for method, path, body in (("POST", f"/v1/activities?with={friend.login}", NOTE),
                               ("GET", f"/v1/activities?with={friend.login}", None),
                               ("GET", f"/v1/messages?with={friend.login}", None),
                               ("PUT", f"/v1/activities/log.rooms/{own}", NOTE),
                               ("DELETE", f"/v1/activities/log.rooms/{own}", None)):
        assert provider.request(method, path, body, token=tokens["access_token"]).status in (403, 404), (method, path)
    for path, field in (("/v1/messages", "messages"), ("/v1/read", "rooms")):
        entries = provider.request("GET", path, token=tokens["access_token"]).json[field]
        assert entries and not any("with" in entry for entry in entries)


def test_only_a_token_that_acts_for_the_user_can_get_a_token(provider):
    member, outsider, disabled = provider.add_user(), provider.add_user(), provider.add_user(disabled=True)
    chief = provider.add_admin()
    backend = backend_of(provider, provider.add_group(member, chief, disabled))
    assert [issue(provider, backend, user).status for user in (member, outsider, chief, disabled)] == [201, 403, 403, 403]
    assert issue(provider, {"token": provider.admin}, member).status == 403
    path = f"/v1/identities/{member.uuid}/tokens"
    assert [provider.request("POST", path, user=(user.login, user.password)).status for user in (chief, member)] == [403, 403]
    assert provider.request("POST", path).status == 401
    provider.manage("DELETE", f"/v1/identities/{outsider.uuid}")
    assert issue(provider, backend, outsider).status == 404


@pytest.mark.parametrize("event", ["new password", "disabled and enabled", "removed", "issuer revoked"])
def test_a_backends_token_ends_with_what_it_depends_on(provider, event):
    user = provider.add_user()
    group = provider.add_group(user)
    backend = backend_of(provider, group)
    tokens = issue(provider, backend, user).json
    provider.change_user(user, name="A change of name ends nothing")
    assert publish(provider, tokens).status == 202
    if event == "new password":
        provider.change_user(user, password="another password")
    elif event == "removed":
        provider.manage("DELETE", f"/v1/groups/{group['uuid']}/members/{user.uuid}")
    elif event == "issuer revoked":
        provider.control("token_revoke", id=backend["id"])
    else:
        provider.change_user(user, disabled=True)
        provider.change_user(user, disabled=False)
    assert publish(provider, tokens).status == 401

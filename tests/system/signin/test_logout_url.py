"""Tests an application's URL for back-channel logout, its announcement in discovery, and that a logout token is no credential."""

import pytest
from herald_harness import new_name
from herald_harness.command import herald_run, url
from herald_harness.logouts import LogoutReceiver, token_of
from herald_harness.openid import REDIRECT, Provider, error_of, sid_of
from herald_harness.server import Server

FIELD = "backchannel_logout_uri"
LOGOUT = "https://app.example/logout?key=hidden"  # Nobody signs in to these applications, so nothing is sent.


@pytest.fixture(scope="module")
def provider(tmp_path_factory):
    server = Server(tmp_path_factory.mktemp("logout-url") / "data")
    yield Provider(server)
    server.finish()


@pytest.fixture(scope="module")
def chief(provider):
    return provider.add_admin()


@pytest.mark.parametrize("way", ["control socket", "http"])
def test_the_command_sets_keeps_shows_and_removes_the_url(provider, chief, home, way):
    name, server = new_name("app"), provider.server
    options = ["--server", url(server), "--user", chief.login, "--password", chief.password] if way == "http" else \
        ["--data", server.directory]

    def app(action, *words, status=0):
        done = herald_run(home, "app", action, name, *words, *options)
        assert done.returncode == status, done
        return done.stdout + done.stderr

    app("add", "--everyone", "--redirect", REDIRECT, "--backchannel-logout", LOGOUT)
    app("modify", "--display-name", "Wiki")
    assert f"\nbackchannel-logout {LOGOUT}\n" in app("show")
    assert "--unset backchannel-logout" in app("modify", "--backchannel-logout", "", status=2)
    assert "give it once" in app("modify", *["--backchannel-logout", LOGOUT] * 2, status=2)
    assert "applies only to OpenID Connect" in app("modify", "--unset", "redirect", status=1)
    assert provider.manage("GET", f"/v1/apps/{name}")[FIELD] == LOGOUT
    assert "backchannel" not in app("modify", "--unset", "backchannel-logout")
    assert FIELD not in provider.manage("GET", f"/v1/apps/{name}")


def test_the_audit_log_has_only_the_origin_of_the_url_beside_all_other_settings(provider):
    app = provider.add_app(backchannel_logout_uri=LOGOUT, forward="https://all.example", allow_origin=["https://other.example"],
                           app_passwords=True, claims=[{"name": "groups", "value": ["user"]}])
    provider.server.wait_log(f"app={app.name} .* logout_origin=https://app.example claims=groups")
    assert not provider.server.count_log("key=hidden")


def test_the_api_refuses_a_url_that_cannot_receive_logouts(provider, chief):
    def change(app, **fields):
        return provider.request("PATCH", f"/v1/apps/{app.name}", fields, user=chief.basic)

    def refusal(app, **fields):
        response = change(app, **fields)
        assert (response.status, response.json["field"]) == (422, FIELD), response
        return response.json["detail"]

    app, longest = provider.add_app(), LOGOUT.ljust(1024, "x")
    for value, cause in [([LOGOUT], "one URL"), ("/logout", "must start with https://"), ("app://logout", "must start with"),
                         (f"{LOGOUT}#part", "fragment"), ("https://me:pw@app.example/", "user name"), (f"{LOGOUT}\r\n", "space"),
                         (f"{LOGOUT}\0", "space"), ("https://*.example/", "wildcards"), ("https://app.example:0/", "port"),
                         (f"{longest}x", "1024 bytes"), ("http://app.example/", "--allow-http")]:
        assert cause in refusal(app, backchannel_logout_uri=value)
    for value in (longest, "http://localhost:8080/logout", None, "http://[::1]/", ""):
        assert change(app, backchannel_logout_uri=value).json.get(FIELD) == (value or None)
    assert change(app, backchannel_logout_uri="http://app.example/", allow_http=True).status == 200
    assert "--allow-http" in refusal(app, allow_http=False)
    for other in ({"directory": True}, {"forward": "https://tv.example"}):
        assert "only to OpenID Connect" in refusal(provider.add_app(redirect_uris=[], **other), backchannel_logout_uri=LOGOUT)


def test_a_logout_token_has_the_sid_of_every_id_token_but_cannot_replace_one(provider):
    user = provider.add_user()
    cookie, grants = provider.sign_in(user), f"/v1/identities/{user.uuid}/grants"
    with LogoutReceiver(provider) as receiver:
        app = receiver.app
        tokens = provider.tokens(app, cookie, scope="openid offline_access")
        assert sid_of(provider.refresh(app, tokens, scope="openid").json) == sid_of(tokens)
        provider.manage("DELETE", f"{grants}/{provider.manage('GET', grants)['grants'][0]['id']}")
        assert receiver.await_sessions() == {sid_of(tokens): user.uuid}
        token = token_of(receiver.accepted()[0])
    assert provider.returned(app, provider.authorize(app, cookie, id_token_hint=token)).get("error") == "invalid_request"
    provider.visit("/oauth/logout", id_token_hint=token)
    provider.pending(provider.visit("/oauth/logout", cookie, id_token_hint=token))
    assert provider.is_signed_in(cookie) and not provider.accepts({"access_token": token})
    assert provider.request("GET", grants, token=token).status == 401
    assert provider.post("/oauth/introspect", app, token=token).json == {"active": False}
    assert error_of(provider.refresh(app, {"refresh_token": token})) == error_of(provider.redeem(app, token)) == "invalid_grant"
    provider.visit("/oauth/logout", id_token_hint=tokens["id_token"])
    assert not provider.is_signed_in(cookie)

"""What a plain OpenID Connect client expects from a provider: discovery, and the code flow with its optional parameters.

These tests cover the ground of the OpenID Foundation's Basic OP and Config OP test plans. They are not those plans, and
passing them is not a certification."""

import hashlib
import re
import time

import pytest
from herald_harness.openid import (FORM, VERIFIER, Provider, b64, error_of, key_id, pkce, query_of, tampered, unb64)
from herald_harness.places import WallClock


@pytest.fixture(scope="module")
def provider(shared_server):
    return Provider(shared_server)


@pytest.fixture(scope="module")
def app(provider):
    return provider.add_app()


@pytest.fixture(scope="module")
def user(provider):
    return provider.add_user("Émile", name="Émile Roux", email="emile@example.org", email_verified=True)


@pytest.fixture(scope="module")
def cookie(provider, user):
    return provider.sign_in(user)


# --- discovery ----------------------------------------------------------------------------------------------------
def test_discovery_describes_every_endpoint_and_feature(provider):
    response = provider.request("GET", "/.well-known/openid-configuration")
    assert (response.status, response.header("content-type")) == (200, "application/json")
    methods = ["client_secret_basic", "client_secret_post", "none"]
    endpoints = {"authorization_endpoint": "authorize", "token_endpoint": "token", "userinfo_endpoint": "userinfo",
                 "introspection_endpoint": "introspect", "revocation_endpoint": "revoke", "end_session_endpoint": "logout",
                 "jwks_uri": "jwks"}
    document = response.json
    assert set(document.pop("claims_supported")) >= {"sub", "name", "preferred_username", "email", "email_verified", "groups"}
    assert document == {name: f"{provider.issuer}/oauth/{path}" for name, path in endpoints.items()} | {
        "issuer": provider.issuer,
        "scopes_supported": ["openid", "profile", "email", "groups", "offline_access", "stream"],
        "response_types_supported": ["code"], "response_modes_supported": ["query", "fragment", "form_post"],
        "subject_types_supported": ["public"],
        "grant_types_supported": ["authorization_code", "refresh_token", "client_credentials"],
        "id_token_signing_alg_values_supported": ["RS256"], "code_challenge_methods_supported": ["S256"],
        "prompt_values_supported": ["none", "login", "consent", "select_account"],
        "token_endpoint_auth_methods_supported": methods, "introspection_endpoint_auth_methods_supported": methods,
        "revocation_endpoint_auth_methods_supported": methods,
        "claims_parameter_supported": False, "request_parameter_supported": False, "request_uri_parameter_supported": False,
        "authorization_response_iss_parameter_supported": True,
        "backchannel_logout_supported": True, "backchannel_logout_session_supported": True}


def test_with_an_https_address_every_published_url_is_https_and_under_the_issuer(start):
    issuer = "https://id.example.org/accounts"
    document = Provider(start(address=issuer), issuer).request("GET", "/.well-known/openid-configuration").json
    urls = [value for name, value in document.items() if name.endswith(("_endpoint", "_uri"))]
    assert document["issuer"] == issuer and len(urls) == 7 and all(url.startswith(f"{issuer}/oauth/") for url in urls)


def test_the_key_set_has_one_public_rsa_key_and_no_private_parts(provider, app):
    key, = provider.keys()
    assert key == {"kty": "RSA", "use": "sig", "alg": "RS256", "kid": key["kid"], "n": key["n"], "e": "AQAB"}
    assert int.from_bytes(unb64(key["n"]), "big").bit_length() == 2048


def test_discovery_lists_every_claim_of_an_id_token(provider, app, cookie):
    claims = provider.verify(provider.tokens(app, cookie, scope="openid profile email groups", nonce="n")["id_token"])
    assert set(claims) == set(provider.request("GET", "/.well-known/openid-configuration").json["claims_supported"])


# --- the code flow ------------------------------------------------------------------------------------------------
def test_a_user_signs_in_and_the_client_gets_a_signed_id_token(provider, app, user):
    before = int(time.time())
    request = provider.pending(provider.authorize(app, nonce="n-0S6_WzA2Mj"))
    assert provider.proceed(request) == {"step": "sign_in", "app": app.name, "scopes": ["openid"], "destination": app.redirect}
    cookie = provider.sign_in(user)
    response = provider.redeem(app, provider.returned(app, provider.proceed(request, cookie)["location"])["code"])
    after = int(time.time())
    assert (response.status, response.header("cache-control"), response.header("pragma")) == (200, "no-store", "no-cache")
    tokens = response.json
    assert (tokens["token_type"], tokens["expires_in"], tokens["scope"]) == ("Bearer", 3600, "openid") and tokens["refresh_token"]
    claims = provider.verify(tokens["id_token"])
    sessions = provider.request("GET", f"/v1/identities/{user.uuid}/sessions", Cookie=cookie).json["sessions"]
    assert before <= claims.pop("auth_time") <= after and before - 5 <= claims["iat"] <= after - 5
    assert claims == {"iss": provider.issuer, "aud": app.name, "sub": user.uuid, "nonce": "n-0S6_WzA2Mj", "amr": ["pwd"],
                      "sid": next(session["id"] for session in sessions if session["self"]), "iat": claims["iat"],
                      "exp": claims["iat"] + 3605, "at_hash": b64(hashlib.sha256(tokens["access_token"].encode()).digest()[:16])}
    assert key_id(tokens["id_token"]) == provider.keys()[0]["kid"]


def test_nonce_and_state_are_optional(provider, app, cookie):
    code = provider.returned(app, provider.authorize(app, cookie, state=None), state=None)["code"]
    assert "nonce" not in provider.verify(provider.redeem(app, code).json["id_token"])


def test_state_and_nonce_come_back_unchanged(provider, app, cookie):
    text = "a b+c&d=e#f%20/?\"<é>\\" + "x" * 400
    code = provider.returned(app, provider.authorize(app, cookie, state=text, nonce=text), state=text)["code"]
    assert provider.verify(provider.redeem(app, code).json["id_token"])["nonce"] == text


@pytest.mark.parametrize("parameters", [
    {"display": "page"}, {"display": "popup"}, {"ui_locales": "se"}, {"claims_locales": "se"}, {"acr_values": "1 2"},
    {"login_hint": "somebody"}, {"claims": '{"userinfo":{"name":{"essential":true}}}'}, {"extra": ["foo", "bar"]},
    {"response_mode": "query"}, {"prompt": ""}, {"scope": "address phone unheard-of openid"}], ids=str)
def test_optional_and_unknown_parameters_do_not_disturb_the_flow(provider, app, cookie, parameters):
    tokens = provider.tokens(app, cookie, **parameters)
    assert tokens["scope"] == "openid" and provider.verify(tokens["id_token"])["aud"] == app.name


def test_the_order_of_parameters_and_scopes_does_not_matter(provider, app, cookie):
    response = provider.visit("/oauth/authorize", cookie, state="xyz", scope="email openid", redirect_uri=app.redirect,
                              client_id=app.name, response_type="code")
    assert provider.redeem(app, provider.returned(app, response)["code"]).json["scope"] == "openid email"


def test_the_authorization_endpoint_also_takes_a_post(provider, app, cookie):
    response = provider.post("/oauth/authorize", response_type="code", client_id=app.name, redirect_uri=app.redirect,
                             scope="openid profile", state="a b#c")
    assert response.status == 303 and response.header("location").startswith(f"{provider.issuer}/oauth/authorize?")
    again = provider.visit("/oauth/authorize", cookie, **query_of(response.header("location")))
    assert provider.redeem(app, provider.returned(app, again, "a b#c")["code"]).json["scope"] == "openid profile"


@pytest.mark.parametrize("parameters, error", [
    ({"response_type": None}, "invalid_request"), ({"response_type": "token"}, "unsupported_response_type"),
    ({"response_type": "code id_token"}, "unsupported_response_type"), ({"response_mode": "query.jwt"}, "invalid_request"),
    ({"request": "eyJhbGciOiJub25lIn0.e30."}, "request_not_supported"),
    ({"request_uri": "urn:example:request"}, "request_uri_not_supported"), ({"registration": "{}"}, "registration_not_supported"),
    ({"scope": ["openid", "email"]}, "invalid_request"), ({"nonce": "a\nb"}, "invalid_request"),
    ({"nonce": "n" * 513}, "invalid_request"), ({"max_age": "-1"}, "invalid_request"),
    ({"prompt": "none login"}, "invalid_request"),
    ({"id_token_hint": "not.a.token"}, "invalid_request")], ids=lambda value: str(value)[:40])
def test_an_invalid_request_is_reported_to_the_application(provider, app, cookie, parameters, error):
    returned = provider.returned(app, provider.authorize(app, cookie, **parameters))
    assert returned["error"] == error and set(returned) == {"error", "error_description"}
    assert re.fullmatch(r"[ !#-\[\]-~]+", returned["error_description"])  # RFC 6749 allows only these characters.


@pytest.mark.parametrize("in_request_object", [False, True])
def test_an_unregistered_redirect_uri_is_never_visited(provider, app, cookie, in_request_object):
    """The registered URI does not help if it is only inside a request object, which the server does not read."""
    claims = b64(f'{{"redirect_uri":"{app.redirect}"}}'.encode())
    more = {"request": f"eyJhbGciOiJub25lIn0.{claims}."} if in_request_object else {}
    response = provider.authorize(app, cookie, redirect_uri="https://elsewhere.example/callback", **more)
    assert (response.status, response.header("location")) == (400, None)


def test_pkce_works_for_a_confidential_client(provider, app, cookie):
    assert provider.redeem(app, provider.code(app, cookie, **pkce()), code_verifier=VERIFIER).status == 200


def test_a_client_may_send_its_secret_in_the_body(provider, app, cookie):
    response = provider.post("/oauth/token", client_id=app.name, client_secret=app.secret, grant_type="authorization_code",
                             code=provider.code(app, cookie), redirect_uri=app.redirect)
    assert response.status == 200


def test_a_second_use_of_a_code_fails_and_revokes_its_tokens(provider, app, cookie):
    code = provider.code(app, cookie)
    tokens = provider.redeem(app, code).json
    assert provider.accepts(tokens)
    for _ in range(2):
        assert error_of(provider.redeem(app, code)) == "invalid_grant"
    assert not provider.accepts(tokens) and error_of(provider.refresh(app, tokens)) == "invalid_grant"
    provider.server.wait_log(f"event=grant_ended .*app={app.name} reason=code_reused")


# --- prompt, max_age and id_token_hint ------------------------------------------------------------------------------
def test_prompt_none_never_shows_a_page(provider, app, cookie):
    assert provider.returned(app, provider.authorize(app, prompt="none"))["error"] == "login_required"
    first, second = (provider.verify(provider.tokens(app, cookie, **more)["id_token"]) for more in ({}, {"prompt": "none"}))
    assert (first["sub"], first["auth_time"]) == (second["sub"], second["auth_time"])


@pytest.mark.parametrize("parameters", [{"prompt": "login"}, {"max_age": 0}], ids=str)
def test_a_client_can_demand_a_new_sign_in(provider, app, user, cookie, parameters):
    request = provider.pending(provider.authorize(app, cookie, **parameters))
    assert provider.proceed(request, cookie, confirm=True)["step"] == "sign_in"
    assert "code" in provider.returned(app, provider.proceed(request, provider.sign_in(user))["location"])


@pytest.mark.parametrize("max_age", [10000, 2**64 - 1])
def test_a_session_within_max_age_is_enough(provider, app, cookie, max_age):
    assert "auth_time" in provider.verify(provider.tokens(app, cookie, max_age=max_age)["id_token"])


def test_auth_time_and_codes_as_time_passes(start, tmp_path):
    clock = WallClock(tmp_path)
    provider = Provider(start(env=clock.env))
    app, user = provider.add_app(), provider.add_user()
    cookie = provider.sign_in(user)

    def auth_time(tokens):
        return provider.verify(tokens["id_token"])["auth_time"]

    code = provider.code(app, cookie)
    tokens = provider.redeem(app, code).json
    last = auth_time(tokens)
    clock.jump(30)
    assert auth_time(provider.tokens(app, cookie, max_age=10000)) == last
    refreshed = provider.refresh(app, tokens).json
    assert auth_time(refreshed) == last
    assert provider.verify(refreshed["id_token"])["iat"] >= provider.verify(tokens["id_token"])["iat"] + 30
    assert error_of(provider.redeem(app, code)) == "invalid_grant" and not provider.accepts(tokens)
    for ahead, parameters in ((32, {"max_age": 1}), (34, {"prompt": "login"})):
        clock.jump(ahead)
        request = provider.pending(provider.authorize(app, cookie, **parameters))
        assert provider.proceed(request, cookie)["step"] == "sign_in"
        cookie = provider.sign_in(user, cookie)
        code = provider.returned(app, provider.proceed(request, cookie)["location"])["code"]
        previous, last = last, auth_time(provider.redeem(app, code).json)
        assert last > previous


def test_id_token_hint_must_name_the_signed_in_user(provider, app, user, cookie):
    hint = provider.tokens(app, cookie)["id_token"]
    assert provider.verify(provider.tokens(app, cookie, prompt="none", id_token_hint=hint)["id_token"])["sub"] == user.uuid
    assert provider.returned(app, provider.authorize(app, cookie, id_token_hint=tampered(hint)))["error"] == "invalid_request"
    other = provider.add_user()
    others = provider.sign_in(other)
    assert provider.returned(app, provider.authorize(app, others, prompt="none", id_token_hint=hint))["error"] == "login_required"
    request = provider.pending(provider.authorize(app, others, id_token_hint=hint))
    assert provider.proceed(request, others)["step"] == "sign_in"
    assert provider.returned(app, provider.proceed(request, provider.sign_in(other))["location"])["error"] == "login_required"
    assert "code" in provider.returned(app, provider.proceed(request, cookie)["location"])


def test_login_hint_reaches_the_login_page(provider, app):
    assert provider.proceed(provider.pending(provider.authorize(app, login_hint="émile")))["login_hint"] == "émile"


# --- userinfo -----------------------------------------------------------------------------------------------------
EMILE = {"name": "Émile Roux", "preferred_username": "émile", "given_name": "Émile", "family_name": "Roux"}


@pytest.mark.parametrize("scope, expected", [
    ("openid", {}), ("openid profile", EMILE),
    ("openid email", {"email": "emile@example.org", "email_verified": True}), ("openid groups", {"groups": []}),
    ("openid address", {}), ("openid phone", {}),
    ("openid profile email address phone",
     EMILE | {"email": "emile@example.org", "email_verified": True})])
def test_each_scope_adds_its_claims_to_userinfo_and_to_the_id_token(provider, app, user, cookie, scope, expected):
    tokens = provider.tokens(app, cookie, scope=scope)
    assert provider.userinfo(tokens).json == {"sub": user.uuid} | expected
    claims = provider.verify(tokens["id_token"])
    assert {name: claims[name] for name in claims.keys() - "iss sub aud exp iat auth_time sid amr at_hash".split()} == expected


def test_userinfo_takes_the_token_in_the_header_or_in_a_form(provider, app, user, cookie):
    token = provider.tokens(app, cookie)["access_token"]
    for response in (provider.request("POST", "/oauth/userinfo", token=token),
                     provider.post("/oauth/userinfo", access_token=token),
                     provider.post("/oauth/userinfo", headers={"Authorization": f"Bearer {token}"}, access_token=token)):
        assert (response.json, response.header("cache-control")) == ({"sub": user.uuid}, "no-store")
    both = provider.request("POST", "/oauth/userinfo", b"access_token=another", token=token, Content_Type=FORM)
    assert error_of(both) == "invalid_request"
    in_url = provider.request("GET", f"/oauth/userinfo?access_token={token}")
    assert (in_url.status, in_url.header("www-authenticate")) == (401, 'Bearer realm="herald"')
    bad = provider.userinfo({"access_token": tampered(token)})
    assert (error_of(bad, 401), bad.header("www-authenticate")) == ("invalid_token", 'Bearer error="invalid_token"')


# --- refreshing ---------------------------------------------------------------------------------------------------
def test_a_refresh_token_gives_new_tokens_only_to_its_own_client(provider, app, cookie):
    tokens = provider.tokens(app, cookie, scope="openid offline_access", nonce="once")
    assert error_of(provider.refresh(provider.add_app(), tokens)) == "invalid_grant"
    fresh = provider.refresh(app, tokens).json
    assert fresh["access_token"] != tokens["access_token"] and provider.accepts(fresh)
    first, second = provider.verify(tokens["id_token"]), provider.verify(fresh["id_token"])
    assert all(first[name] == second[name] for name in ("iss", "sub", "aud", "auth_time", "sid")) and "nonce" not in second

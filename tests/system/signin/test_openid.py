"""Herald's own rules for OpenID Connect: who gets a code, what codes and tokens are bound to, and what ends them."""

import html
import re
import resource
import shlex
import sqlite3
from concurrent.futures import ThreadPoolExecutor
from dataclasses import replace
from urllib.parse import urljoin

import pytest
from herald_harness.openid import (AFTER_LOGOUT, CROSS_SITE, FORM, REDIRECT, SAME_ORIGIN, VERIFIER, Provider, error_of, key_id,
                                   pkce, query_of, tampered)
from herald_harness.places import WallClock

HOUR, DAY = 3600, 86400


@pytest.fixture(scope="module")
def provider(shared_server):
    return Provider(shared_server)


@pytest.fixture(scope="module")
def app(provider):
    return provider.add_app()


@pytest.fixture(scope="module")
def public(provider):
    return provider.add_app("https://spa.example:8443/callback?tenant=1", public=True)


@pytest.fixture(scope="module")
def user(provider):
    return provider.add_user()


@pytest.fixture(scope="module")
def cookie(provider, user):
    return provider.sign_in(user)


@pytest.fixture(scope="module")
def wall_clock(tmp_path_factory):
    return WallClock(tmp_path_factory.mktemp("clock"))


@pytest.fixture
def timed(start, wall_clock):
    """A provider of its own. `timed.jump(seconds)` sets its clock that far ahead."""
    wall_clock.jump(0)
    made = Provider(start(env=wall_clock.env))
    made.jump = wall_clock.jump
    return made


def grants_of(provider, user):
    return provider.manage("GET", f"/v1/identities/{user.uuid}/grants")["grants"]


# --- the issuer ---------------------------------------------------------------------------------------------------
def test_the_issuer_is_the_configured_address_whatever_the_request_claims(start):
    provider = Provider(start(address="https://id.example.org/herald", web="no"), "https://id.example.org/herald")
    document = provider.request("GET", "/.well-known/openid-configuration", X_Forwarded_Host="evil.example").json
    assert (document["issuer"], document["token_endpoint"]) == (provider.issuer, f"{provider.issuer}/oauth/token")
    # Without an application, nothing creates keys, and the login page is as absent as the rest of the web UI.
    assert provider.keys() == [] and provider.visit("/oauth/logout").status == 400
    assert provider.request("GET", "/signin").status == 404
    app = provider.add_app()
    provider.pending(provider.authorize(app))
    assert provider.verify(provider.tokens(app, provider.sign_in(provider.add_user()))["id_token"])["iss"] == provider.issuer
    files, waiting = set(), ["/signin", "/web/authorize.js"]
    while waiting:
        response = provider.request("GET", path := waiting.pop())
        assert response.status == 200, path
        named = set(re.findall(r'(?:="web/|"\./)([\w.]+)"', response.body.decode())) - files
        files |= named
        waiting += [f"/web/{name}" for name in named]
    assert "signin.js" in files and [provider.request("GET", path).status for path in ("/", "/web/app.js")] == [404, 404]


def test_an_issuer_with_plain_http_is_refused_except_on_loopback(start):
    provider = Provider(start(address="http://id.example.org"))
    for response in (provider.request("GET", "/.well-known/openid-configuration"), provider.post("/oauth/token"),
                     provider.visit("/oauth/authorize")):
        assert response.status == 503 and b"needs HTTPS" in response.body


def test_discovery_has_two_paths_and_the_endpoints_ignore_a_final_slash(provider, app, user, cookie):
    metadata = provider.visit("/.well-known/oauth-authorization-server")
    assert metadata.status == 200 and metadata.json == provider.visit("/.well-known/openid-configuration").json
    authorized = provider.visit("/oauth/authorize/", cookie, response_type="code", client_id=app.name, redirect_uri=REDIRECT)
    tokens = provider.post("/oauth/token/", app, grant_type="authorization_code", redirect_uri=REDIRECT,
                           code=provider.returned(app, authorized, None)["code"]).json
    assert provider.request("GET", "/oauth/userinfo/", token=tokens["access_token"]).json["sub"] == user.uuid
    assert provider.visit("/oauth/token/").status == 405
    assert {provider.visit(path).status for path in ("/oauth/jwks//", "/oauth/", "/signin/")} == {404}
    for path in "/oauth/logout", "/oauth/logout/":
        links = re.findall('href="(.*?)"', provider.visit(path).body.decode())
        assert [urljoin(f"/id{path}", link) for link in links] == ["/id/web/herald.css", "/id/web/authorize.css", "/id/#my-apps"]


def test_a_built_in_client_id_with_capitals_is_compared_exactly(provider, cookie):
    app = provider.add_app("http://127.0.0.1", name="x7Qp" * 16, public=True)
    desktop = replace(app, redirect="http://127.0.0.1:41043", secret="a built-in secret")
    request = provider.pending(provider.authorize(desktop, cookie, prompt="consent", **pkce()))
    code = provider.returned(desktop, provider.proceed(request, cookie, confirm=True)["location"])["code"]
    misspelled = replace(desktop, name=app.name.lower())
    assert provider.authorize(misspelled, cookie, **pkce()).status == 400
    assert error_of(provider.redeem(misspelled, code, code_verifier=VERIFIER), 401) == "invalid_client"
    tokens = provider.redeem(desktop, code, code_verifier=VERIFIER).json
    assert provider.verify(tokens["id_token"])["aud"] == app.name and provider.refresh(desktop, tokens).status == 200
    returns = [provider.visit("/oauth/logout", client_id=one.name, post_logout_redirect_uri=AFTER_LOGOUT).header("location")
               for one in (desktop, misspelled)]
    assert returns == [AFTER_LOGOUT, None]


# --- redirect URIs ------------------------------------------------------------------------------------------------
@pytest.mark.parametrize("uri", [
    REDIRECT + "/", REDIRECT + "?x=1", REDIRECT + "#x", REDIRECT[:-1], REDIRECT.upper(), REDIRECT.replace("https", "http"),
    "https://app.example:443/callback", "https://app.example/x/../callback", "https://app.example/%63allback", AFTER_LOGOUT,
    "javascript:alert(1)", None, [REDIRECT, REDIRECT], f"{REDIRECT}\n{REDIRECT}"], ids=repr)
def test_a_redirect_uri_must_match_byte_for_byte(provider, app, cookie, uri):
    response = provider.authorize(app, cookie, redirect_uri=uri)
    assert (response.status, response.header("location")) == (400, None)
    assert response.header("content-type") == "text/html; charset=utf-8"


def test_the_error_page_shows_what_was_sent_and_a_command_that_is_safe_to_paste(provider, app):
    uri = "https://evil.example/<script>alert(1)</script>'; rm -r $HOME #"
    for client, command in ((app.name, ["modify", app.name, "--redirect", REDIRECT, "--redirect", uri]),
                            ("wiki", ["add", "wiki", "--redirect", uri, "--group", "GROUP"])):
        response = provider.authorize(app, client_id=client, redirect_uri=uri)
        page = response.body.decode()
        assert response.status == 400 and "<script" not in page
        assert "default-src 'none'" in response.header("content-security-policy")
        assert f'"{client}" and the redirect URI "{uri}"' in html.unescape(page)
        assert shlex.split(html.unescape(re.search("<pre>(.*)</pre>", page)[1])) == ["herald", "app", *command]


def test_only_a_public_client_may_choose_its_loopback_port(provider, cookie):
    desktop, server_side = (provider.add_app("http://127.0.0.1/done", public=public) for public in (True, False))
    moved = replace(desktop, redirect="http://127.0.0.1:49152/done")
    done = provider.proceed(provider.pending(provider.authorize(moved, cookie)), cookie, confirm=True)
    assert provider.redeem(moved, provider.returned(moved, done["location"])["code"]).status == 200
    assert provider.authorize(server_side, cookie, redirect_uri=moved.redirect).status == 400
    for uri in ("http://127.0.0.1:1@evil.example/done", "http://127.0.0.1.evil.example/done", "http://localhost:1/done",
                "http://127.0.0.1:1/other", "https://127.0.0.1:1/done"):
        assert provider.authorize(desktop, cookie, redirect_uri=uri).status == 400


def test_a_post_cannot_inject_headers_into_its_redirect(provider):
    response = provider.request("POST", "/oauth/authorize", b"state=a\r\nSet-Cookie: x=y\r\n\r\n#\xff", Content_Type=FORM)
    assert response.header("set-cookie") is None and response.header("location").endswith("x=y%0D%0A%0D%0A%23%FF")


# --- admission ----------------------------------------------------------------------------------------------------
def test_a_user_outside_the_groups_is_told_why_and_gets_no_code(provider, user, cookie):
    app = provider.add_app(groups=[provider.add_group()["name"]])
    assert provider.returned(app, provider.authorize(app, cookie, prompt="none"))["error"] == "access_denied"
    request = provider.pending(provider.authorize(app, cookie))
    assert provider.proceed(request, cookie, confirm=True) == {"step": "not_admitted", "app": app.name, "login": user.login,
                                                               "scopes": ["openid"], "destination": app.redirect}
    assert provider.returned(app, provider.proceed(request, cookie, cancel=True)["location"])["error"] == "access_denied"


@pytest.mark.parametrize("event", ["removed", "disabled", "enabled again", "new password", "deleted", "second factor required"])
def test_codes_and_tokens_stop_working_when_the_user_loses_access(provider, event):
    user = provider.add_user()
    group = provider.add_group(user)
    app, cookie = provider.add_app(groups=[group["name"]]), provider.sign_in(user)
    tokens, code = provider.tokens(app, cookie, scope="openid groups offline_access"), provider.code(app, cookie)
    assert provider.userinfo(tokens).json["groups"] == [group["name"]]
    if event == "removed":
        provider.manage("DELETE", f"/v1/groups/{group['uuid']}/members/{user.uuid}")
    elif event == "deleted":
        provider.manage("DELETE", f"/v1/identities/{user.uuid}")
    elif event == "new password":
        provider.change_user(user, password="another password")
    elif event == "second factor required":
        provider.change_app(app, second_factor=True)
        assert provider.proceed(provider.pending(provider.authorize(app, cookie)), cookie)["step"] == "second_factor"
    else:
        provider.change_user(user, disabled=True)
        provider.change_user(user, disabled=event == "disabled")
    assert not provider.accepts(tokens)
    assert error_of(provider.refresh(app, tokens)) == error_of(provider.redeem(app, code)) == "invalid_grant"
    assert provider.post("/oauth/introspect", app, token=tokens["access_token"]).json == {"active": False}
    assert "error" in provider.returned(app, provider.authorize(app, cookie, prompt="none"))


def test_a_new_application_with_an_old_name_inherits_nothing(provider, cookie):
    old = provider.add_app()
    tokens, code = provider.tokens(old, cookie), provider.code(old, cookie)
    request = provider.pending(provider.authorize(old))
    provider.control("app_delete", name=old.name)
    new = provider.add_app(name=old.name)
    assert not provider.accepts(tokens)
    assert error_of(provider.refresh(new, tokens)) == error_of(provider.redeem(new, code)) == "invalid_grant"
    assert provider.request("POST", "/v1/authorizations", {"request": request}, headers=SAME_ORIGIN, Cookie=cookie).status == 422


def test_an_unverified_address_is_never_a_claim(provider, app):
    user = provider.add_user(email="unverified@example.org")
    tokens = provider.tokens(app, provider.sign_in(user), scope="openid email profile")
    assert provider.userinfo(tokens).json == {"sub": user.uuid, "name": user.login, "preferred_username": user.login,
                                              "family_name": user.login}
    assert not {"email", "email_verified"} & set(provider.verify(tokens["id_token"]))


def test_without_the_scope_openid_there_is_no_id_token(provider, app, cookie):
    assert "id_token" not in provider.tokens(app, cookie, scope="profile")


# --- PKCE and client authentication -------------------------------------------------------------------------------
@pytest.mark.parametrize("parameters", [
    {"code_challenge": None, "code_challenge_method": None}, {"code_challenge": None}, {"code_challenge_method": None},
    {"code_challenge_method": "plain"}, {"code_challenge": "short"}, {"code_challenge": "!" * 43}], ids=str)
def test_a_public_client_needs_an_s256_challenge(provider, public, cookie, parameters):
    assert provider.returned(public, provider.authorize(public, cookie, **parameters))["error"] == "invalid_request"


def test_require_pkce_applies_to_a_confidential_client(provider, cookie):
    app = provider.add_app(require_pkce=True)
    assert provider.returned(app, provider.authorize(app, cookie))["error"] == "invalid_request"
    assert provider.code(app, cookie, **pkce())


@pytest.mark.parametrize("flag", ["public", "require_pkce"])
def test_a_code_without_a_challenge_ends_when_its_client_starts_to_need_pkce(provider, cookie, flag):
    app = provider.add_app()
    code = provider.code(app, cookie)
    provider.change_app(app, **{flag: True})
    assert error_of(provider.redeem(app, code)) == "invalid_grant"


def test_a_public_client_on_localhost_needs_a_confirmation_in_any_spelling(provider, cookie):
    app = provider.add_app("http://LocalHost:8000/callback", public=True)
    assert provider.proceed(provider.pending(provider.authorize(app, cookie)), cookie)["step"] == "confirm"


def test_a_code_is_bound_to_its_client_redirect_uri_and_challenge(provider, app, public, cookie):
    code, plain = provider.code(app, cookie, **pkce()), provider.code(app, cookie)
    refused = [provider.redeem(app, code), provider.redeem(app, code, code_verifier=VERIFIER + "x"),
               provider.redeem(app, code, code_verifier=pkce()["code_challenge"]),
               provider.redeem(app, plain, code_verifier=VERIFIER),
               provider.redeem(app, provider.code(app, cookie, **pkce("short")), code_verifier="short"),
               provider.redeem(app, plain, redirect_uri=REDIRECT + "/"), provider.redeem(app, plain, redirect_uri=None),
               provider.redeem(public, code, redirect_uri=REDIRECT), provider.redeem(app, tampered(plain))]
    assert [error_of(response) for response in refused] == ["invalid_grant"] * len(refused)
    assert provider.redeem(app, code, code_verifier=VERIFIER).status == provider.redeem(app, plain).status == 200


def test_a_code_ends_with_its_browser_session(provider, app, user):
    cookie = provider.sign_in(user)
    code = provider.code(app, cookie, scope="openid offline_access")
    provider.sign_out(cookie)
    assert error_of(provider.redeem(app, code)) == "invalid_grant"


def test_a_code_stays_used_after_its_grant_was_evicted(provider, user, cookie):
    app = provider.add_app()
    code = provider.code(app, cookie, scope="")
    first = provider.redeem(app, code).json
    for _ in range(20):
        provider.tokens(app, cookie, scope="")
    assert sum(grant["app"] == app.name for grant in grants_of(provider, user)) == 20
    assert not provider.accepts(first) and error_of(provider.redeem(app, code)) == "invalid_grant"


def test_a_wrong_client_secret_is_401_and_is_audited(provider, app):
    attempts = [provider.post("/oauth/token", replace(app, secret="wrong")),
                provider.post("/oauth/token", replace(app, name="nobody")),
                provider.post("/oauth/token", client_id=app.name), provider.post("/oauth/token"),
                provider.post("/oauth/introspect", client_id=app.name, client_secret="wrong"),
                provider.post("/oauth/revoke", headers={"Authorization": "Basic !"}),
                provider.post("/oauth/token", headers={"Authorization": f"Bearer {provider.admin}"})]
    for response in attempts:
        assert (error_of(response, 401), response.header("www-authenticate")) == ("invalid_client", 'Basic realm="herald"')
    provider.server.wait_log(f"event=client_refused address=127.0.0.1 app={app.name}")


def test_both_halves_of_basic_authentication_are_form_decoded(provider, app):
    assert app.secret.isalnum()
    user = tuple("".join(f"%{byte:02X}" for byte in half.encode()) for half in (app.name, app.secret))
    assert provider.request("POST", "/oauth/introspect", b"token=x", user=user, Content_Type=FORM).json == {"active": False}


def test_equal_client_credentials_may_be_sent_in_the_header_and_in_the_body(provider, app, cookie):
    copy = {"client_id": app.name, "client_secret": app.secret}
    tokens = provider.redeem(app, provider.code(app, cookie), **copy).json
    assert provider.post("/oauth/introspect", app, token=tokens["access_token"], **copy).json["active"]
    wrong = replace(app, secret="wrong")
    assert error_of(provider.refresh(wrong, tokens, **copy)) == "invalid_request"
    assert error_of(provider.refresh(wrong, tokens, client_secret="wrong"), 401) == "invalid_client"
    assert provider.post("/oauth/revoke", app, token=tokens["access_token"], **copy).status == 200


def test_commas_separate_scopes_and_prompts(provider, app, cookie):
    tokens = provider.tokens(app, cookie, scope="openid,profile, unknown,,email groups,")
    assert tokens["scope"] == "openid profile email groups" and "id_token" in tokens
    assert provider.refresh(app, tokens, scope="openid,email").json["scope"] == "openid email"
    request = provider.pending(provider.authorize(app, cookie, prompt="login,consent"))
    assert provider.proceed(request, cookie)["step"] == "sign_in"


def test_a_malformed_token_request_gets_oauths_error(provider, app):
    assert error_of(provider.post("/oauth/token", app, grant_type="password")) == "unsupported_grant_type"
    malformed = [provider.post("/oauth/token", app, grant_type=grant) for grant in (None, "authorization_code", "refresh_token")]
    malformed += [provider.post("/oauth/token", app, grant_type=["refresh_token"] * 2, refresh_token="x"),
                  provider.post("/oauth/introspect", app, token="x", client_secret="another"),
                  provider.post("/oauth/introspect", app, token="x", client_id="another"), provider.post("/oauth/revoke", app),
                  provider.request("POST", "/oauth/token", {"grant_type": "client_credentials"}),
                  provider.request("POST", "/oauth/token", b"code=%zz", Content_Type=FORM)]
    assert [error_of(response) for response in malformed] == ["invalid_request"] * len(malformed)


def test_an_oversized_form_gets_oauths_error_with_the_limit(provider):
    for endpoint in ("token", "userinfo", "introspect", "revoke"):
        response = provider.request("POST", f"/oauth/{endpoint}", Content_Type=FORM, Content_Length=17000)
        assert error_of(response) == "invalid_request" and "16384 bytes" in response.json["error_description"]
        assert response.header("connection") == "close"
    page = provider.request("POST", "/oauth/authorize", Content_Type=FORM, Content_Length=13000)
    assert (page.status, page.header("content-type")) == (400, "text/html; charset=utf-8") and b"12288 bytes" in page.body


def test_no_sealed_message_passes_for_another_kind(provider, app, cookie):
    tokens, request = provider.tokens(app, cookie), provider.pending(provider.authorize(app))
    access, refresh = (tokens[name][len("herald_at_"):] for name in ("access_token", "refresh_token"))
    code = provider.code(app, cookie)
    for text in (refresh, code, request):
        assert not provider.accepts({"access_token": f"herald_at_{text}"})
    for text in (access, code, request):
        assert error_of(provider.refresh(app, {"refresh_token": f"herald_rt_{text}"})) == "invalid_grant"
    for text in (access, refresh, request):
        assert error_of(provider.redeem(app, text)) == "invalid_grant"
    for text in (access, code, "", "A" * 12000):
        assert provider.request("POST", "/v1/authorizations", {"request": text}).status == 422
    assert not provider.accepts({"access_token": tokens["id_token"]})


# --- the login page -----------------------------------------------------------------------------------------------
@pytest.mark.parametrize("settings, prompt", [
    ({}, "consent"), ({}, "select_account"), ({"public": True, "redirect": "http://localhost:8000/"}, None),
    ({"public": True, "redirect": "app.example:/callback"}, None)], ids=str)
def test_some_requests_need_a_confirmation(provider, cookie, settings, prompt):
    app = provider.add_app(**settings)
    request = provider.pending(provider.authorize(app, cookie, prompt=prompt))
    assert provider.proceed(request, cookie)["step"] == "confirm"
    forged = provider.request("POST", "/v1/authorizations", {"request": request, "confirm": True},
                              headers={"Sec-Fetch-Site": "same-site"}, Cookie=cookie)
    assert forged.status == 403
    assert "code" in provider.returned(app, provider.proceed(request, cookie, confirm=True)["location"])
    if not prompt:
        assert provider.returned(app, provider.authorize(app, cookie, prompt="none"))["error"] == "consent_required"


def test_the_longest_request_passes_through_the_login_page(provider, cookie):
    app, state = provider.add_app(REDIRECT + "x" * (2048 - len(REDIRECT))), "s" * 2048
    request = provider.pending(provider.authorize(app, state=state, nonce="n" * 512, login_hint="l" * 256))
    code = provider.returned(app, provider.proceed(request, cookie)["location"], state)["code"]
    assert provider.redeem(app, code).status == 200
    assert "2048" in provider.returned(app, provider.authorize(app, state=state + "s"), None)["error_description"]


def test_a_new_session_in_the_same_browser_inherits_the_grants(provider, app, user):
    old = provider.sign_in(user)
    tokens = provider.tokens(app, old)
    new = provider.sign_in(user, old)
    assert provider.accepts(tokens) and not provider.is_signed_in(old)
    provider.sign_out(new)
    assert not provider.accepts(tokens)


def test_a_session_that_is_only_in_memory_authorizes_nothing(start):
    provider = Provider(start())
    app, user = provider.add_app(), provider.add_user()
    code = provider.code(app, provider.sign_in(user))
    resource.prlimit(provider.server.process.pid, resource.RLIMIT_FSIZE, (1, resource.RLIM_INFINITY))
    assert error_of(provider.redeem(app, code), 503) == "temporarily_unavailable"
    held = provider.sign_in(user)
    resource.prlimit(provider.server.process.pid, resource.RLIMIT_FSIZE, (resource.RLIM_INFINITY, resource.RLIM_INFINITY))
    assert provider.is_signed_in(held)
    assert provider.proceed(provider.pending(provider.authorize(app, held)), held)["step"] == "sign_in"


# --- refresh tokens and grants ------------------------------------------------------------------------------------
def test_a_refresh_may_narrow_the_scope_but_not_widen_it(provider, app, cookie):
    tokens = provider.tokens(app, cookie, scope="openid profile")
    assert error_of(provider.refresh(app, tokens, scope="openid email")) == "invalid_scope"
    narrow = provider.refresh(app, tokens, scope="openid").json
    assert narrow["scope"] == "openid" and list(provider.userinfo(narrow).json) == ["sub"]
    assert provider.refresh(app, narrow).json["scope"] == "openid profile"


def test_a_confidential_client_refreshes_without_rotation_or_a_write(provider, app, user, cookie):
    tokens, before = provider.tokens(app, cookie), grants_of(provider, user)
    assert [provider.refresh(app, tokens).json["refresh_token"] for _ in range(3)] == [tokens["refresh_token"]] * 3
    assert grants_of(provider, user) == before


def test_a_public_client_rotates_and_racing_tabs_all_succeed(provider, public, cookie):
    first = provider.tokens(public, cookie)
    with ThreadPoolExecutor(4) as pool:
        raced = list(pool.map(lambda _: provider.refresh(public, first), range(4)))
    assert all(response.status == 200 and response.json["refresh_token"] != first["refresh_token"] for response in raced)
    third = provider.refresh(public, raced[0].json).json
    assert provider.post("/oauth/introspect", public, token=first["refresh_token"]).json == {"active": False}
    assert provider.accepts(third)
    assert error_of(provider.refresh(public, first)) == "invalid_grant"
    assert not provider.accepts(third) and error_of(provider.refresh(public, third)) == "invalid_grant"


def test_signing_out_spares_offline_grants_and_ending_all_sessions_does_not(provider, app):
    user = provider.add_user()
    cookie = provider.sign_in(user)
    online, offline = (provider.tokens(app, cookie, scope=scope) for scope in ("openid", "openid offline_access"))
    provider.sign_out(cookie)
    assert not provider.accepts(online) and provider.refresh(app, offline).status == 200
    cookie = provider.sign_in(user)
    own = provider.tokens(app, cookie)
    assert provider.request("DELETE", f"/v1/identities/{user.uuid}/sessions", headers=SAME_ORIGIN, Cookie=cookie).status == 204
    assert not provider.accepts(offline) and not provider.accepts(own) and provider.is_signed_in(cookie)


def test_users_list_and_end_only_their_own_grants(provider, app, user, cookie):
    owner = provider.add_admin()
    owners = provider.sign_in(owner)
    tokens = provider.tokens(app, owners, scope="openid email")
    path = f"/v1/identities/{owner.uuid}/grants"
    grant, = provider.request("GET", path, Cookie=owners).json["grants"]
    assert (grant["app"], grant["scopes"], grant["address"]) == (app.name, ["openid", "email"], "127.0.0.1")
    provider.server.wait_log(f"event=grant_made address=127.0.0.1 login={owner.login} uuid={owner.uuid} app={app.name}")
    for credentials in ({"Cookie": cookie}, {"token": provider.admin}):  # An admin token has no power over an admin.
        assert provider.request("GET", path, **credentials).status == 403
        assert provider.request("DELETE", f"{path}/{grant['id']}", headers=SAME_ORIGIN, **credentials).status == 403
    assert provider.request("DELETE", f"/v1/identities/{user.uuid}/grants/{grant['id']}", headers=SAME_ORIGIN,
                            Cookie=cookie).status == 404
    assert provider.accepts(tokens)
    assert [provider.request("DELETE", f"{path}/{name}", headers=SAME_ORIGIN, Cookie=owners).status
            for name in (grant["id"], grant["id"], "nonsense")] == [204, 404, 404]
    assert not provider.accepts(tokens) and provider.is_signed_in(owners)


def test_codes_requests_tokens_and_grants_expire(timed):
    app, public, user = timed.add_app(), timed.add_app(public=True), timed.add_user()
    cookie = timed.sign_in(user)
    early, late, used = (timed.code(app, cookie) for _ in range(3))
    replayed, request = timed.redeem(app, used).json, timed.pending(timed.authorize(app))
    replaced, leaving = timed.tokens(public, cookie), timed.tokens(app, timed.sign_in(user))
    rotated = timed.refresh(public, replaced).json
    timed.jump(31)
    tokens, unused = timed.redeem(app, early).json, timed.tokens(app, cookie)
    timed.jump(61)
    assert error_of(timed.redeem(app, late)) == error_of(timed.redeem(app, used)) == "invalid_grant"
    assert not timed.accepts(replayed) and timed.proceed(request, cookie)["step"] == "done"
    assert timed.returned(app, timed.authorize(app, cookie, max_age=60, prompt="none"))["error"] == "login_required"
    timed.jump(15 * 60 + 1)
    expired = timed.proceed(request, cookie)
    assert (expired["step"], expired["location"]) == ("expired", "https://app.example")
    assert timed.accepts(tokens)
    timed.jump(HOUR + 32)
    assert not timed.accepts(tokens)
    expired_hint = timed.visit("/oauth/logout", id_token_hint=leaving["id_token"], post_logout_redirect_uri=AFTER_LOGOUT)
    assert expired_hint.header("location") == AFTER_LOGOUT
    timed.jump(29 * DAY)
    assert error_of(timed.refresh(public, replaced)) == error_of(timed.refresh(public, rotated)) == "invalid_grant"
    assert not timed.is_signed_in(cookie)
    fresh = timed.refresh(app, tokens).json
    assert timed.verify(fresh["id_token"])["auth_time"] == timed.verify(tokens["id_token"])["auth_time"]
    timed.jump(31 * DAY)
    assert timed.refresh(app, tokens).status == 200 and error_of(timed.refresh(app, unused)) == "invalid_grant"
    assert len(grants_of(timed, user)) == 1


# --- logout -------------------------------------------------------------------------------------------------------
def test_logout_with_a_hint_of_this_session_needs_no_confirmation(provider, app, user):
    cookie = provider.sign_in(user)
    online, offline = (provider.tokens(app, cookie, scope=scope) for scope in ("openid", "openid offline_access"))
    posted = provider.post("/oauth/logout", id_token_hint=online["id_token"], post_logout_redirect_uri=AFTER_LOGOUT, state="a b")
    assert posted.status == 303 and provider.is_signed_in(cookie)
    response = provider.visit("/oauth/logout", cookie, **query_of(posted.header("location")))
    assert (response.status, response.header("location")) == (303, f"{AFTER_LOGOUT}?state=a%20b")
    assert "Max-Age=0" in response.header("set-cookie")
    assert not provider.is_signed_in(cookie) and not provider.accepts(online) and provider.accepts(offline)


@pytest.mark.parametrize("cookie_is", ["lost", "replaced", "expired", "evicted"])
def test_logout_ends_the_grants_of_a_session_whose_cookie_is_gone(timed, cookie_is):
    wiki, blog, user = timed.add_app(), timed.add_app(), timed.add_user()
    cookie = timed.sign_in(user)
    own, sibling = timed.tokens(wiki, cookie), timed.tokens(blog, cookie)
    offline, elsewhere = timed.tokens(wiki, cookie, scope="openid offline_access"), timed.tokens(wiki, timed.sign_in(user))
    if cookie_is == "expired":
        timed.jump(29 * DAY)
    if cookie_is == "evicted":  # The database then has the grants, but not their session.
        for _ in range(20):
            timed.sign_in(user)
        assert not timed.is_signed_in(cookie)
    current = timed.sign_in(user) if cookie_is == "replaced" else None
    timed.visit("/oauth/logout", current, id_token_hint=tampered(own["id_token"]))
    assert timed.refresh(wiki, own).status == 200
    response = timed.visit("/oauth/logout", current, id_token_hint=own["id_token"])
    if current:
        assert timed.pending(response) and timed.is_signed_in(current)
    else:
        assert response.status == 200
    assert error_of(timed.refresh(wiki, own)) == error_of(timed.refresh(blog, sibling)) == "invalid_grant"
    assert timed.refresh(wiki, offline).status == timed.refresh(wiki, elsewhere).status == 200
    assert not timed.is_signed_in(cookie)


def test_logout_without_a_cookie_is_audited_and_needs_an_existing_application(provider, user):
    kept, deleted, cookie = provider.add_app(), provider.add_app(), provider.sign_in(user)
    hints = [provider.tokens(app, cookie)["id_token"] for app in (deleted, kept)]
    provider.control("app_delete", name=deleted.name)
    provider.visit("/oauth/logout", None, id_token_hint=hints[0])
    assert provider.is_signed_in(cookie)
    provider.visit("/oauth/logout", None, id_token_hint=hints[1])
    assert not provider.is_signed_in(cookie)
    provider.server.wait_log(f"event=sessions_ended.*app={kept.name}")


@pytest.mark.parametrize("way", ["with the cookie", "without the cookie", "after a question"])
def test_logout_with_an_unregistered_address_signs_out_and_shows_the_command(provider, app, user, way):
    cookie, uri = provider.sign_in(user), f"{REDIRECT}?<b>&a='$(b)"
    tokens = provider.tokens(app, cookie)
    if way == "after a question":
        request = provider.pending(provider.visit("/oauth/logout", cookie, client_id=app.name, post_logout_redirect_uri=uri))
        provider.sign_out(cookie)
        location = provider.proceed(request)["location"]
        assert location.startswith(f"{provider.issuer}/oauth/logout?")
        response = provider.visit("/oauth/logout", **query_of(location))
    else:
        response = provider.visit("/oauth/logout", cookie if way == "with the cookie" else None,
                                  id_token_hint=tokens["id_token"], post_logout_redirect_uri=uri)
    page = response.body.decode()
    assert (response.status, response.header("location")) == (400, None) and "Signed out" in page and "<b>" not in page
    assert shlex.split(html.unescape(re.search("<pre>(.*)</pre>", page)[1])) == [
        "herald", "app", "modify", app.name, "--after-logout", AFTER_LOGOUT, "--after-logout", uri]
    assert way != "with the cookie" or "Max-Age=0" in response.header("set-cookie")
    assert not provider.is_signed_in(cookie) and not provider.accepts(tokens)


def test_the_log_explains_a_logout_address_that_has_no_application(timed):
    timed.add_app()
    for client_id, reason in (None, "needs client_id or id_token_hint"), ("unknown", "the client ID is not registered"):
        assert timed.visit("/oauth/logout", client_id=client_id, post_logout_redirect_uri=AFTER_LOGOUT).status == 200
        timed.server.wait_log(f"event=oauth_refused.*{reason}.*{AFTER_LOGOUT}")


def test_any_other_logout_asks_first_and_a_bad_hint_never_redirects(provider, app, public, user, cookie):
    own, of_other_session = (provider.tokens(app, one)["id_token"] for one in (cookie, provider.sign_in(user)))
    for parameters, returns in (({}, False), ({"client_id": app.name}, True), ({"id_token_hint": of_other_session}, True),
                                ({"id_token_hint": tampered(own), "client_id": app.name}, False),
                                ({"id_token_hint": [own, own], "client_id": app.name}, False),
                                ({"id_token_hint": own, "client_id": public.name}, False)):
        parameters |= {"post_logout_redirect_uri": AFTER_LOGOUT, "state": "s"}
        request = provider.pending(provider.visit("/oauth/logout", cookie, **parameters))
        assert provider.proceed(request, cookie, confirm=True)["step"] == "sign_out" and provider.is_signed_in(cookie)
        expected = f"{AFTER_LOGOUT}?state=s" if returns else None
        assert provider.proceed(request).get("location") == expected
        assert provider.visit("/oauth/logout", **parameters).header("location") == expected


def test_other_routes_still_refuse_the_cookie_from_another_site(provider, cookie):
    assert provider.request("GET", "/v1/sessions/self", headers=CROSS_SITE, Cookie=cookie).status == 403


# --- introspection and revocation ---------------------------------------------------------------------------------
@pytest.mark.parametrize("kind", ["access_token", "refresh_token"])
def test_a_client_introspects_and_revokes_only_its_own_tokens(provider, app, public, user, cookie, kind):
    tokens = provider.tokens(app, cookie)
    described = provider.post("/oauth/introspect", app, token=tokens[kind], token_type_hint="access_token").json
    lifetime = described.pop("exp") - described.pop("iat")
    assert lifetime == HOUR if kind == "access_token" else 29 * DAY < lifetime <= 30 * DAY
    assert described.pop("token_type", "Bearer") == "Bearer"
    assert described == {"active": True, "iss": provider.issuer, "client_id": app.name, "sub": user.uuid, "username": user.login,
                         "scope": "openid"}
    for client, token in ((public, tokens[kind]), (app, tampered(tokens[kind])), (app, provider.admin)):
        assert provider.post("/oauth/introspect", client, token=token).json == {"active": False}
        assert provider.post("/oauth/revoke", client, token=token).status == 200 and provider.accepts(tokens)
    assert [provider.post("/oauth/revoke", app, token=tokens[kind]).status for _ in range(2)] == [200, 200]
    assert not provider.accepts(tokens) and error_of(provider.refresh(app, tokens)) == "invalid_grant"
    assert provider.post("/oauth/introspect", app, token=tokens[kind]).json == {"active": False}


# --- CORS ---------------------------------------------------------------------------------------------------------
def test_introspection_and_userinfo_agree_on_the_username(provider, app):
    tokens = provider.tokens(app, provider.sign_in(provider.add_user("McAllister")), scope="openid profile")
    described = provider.post("/oauth/introspect", app, token=tokens["access_token"]).json
    assert described["username"] == provider.userinfo(tokens).json["preferred_username"] == "mcallister"


def test_cors_is_open_for_metadata_and_otherwise_only_for_browser_applications(provider, public, cookie):
    def allowed(origin, method, path, **more):
        response = provider.request(method, path, Origin=origin, **more)
        assert response.header("access-control-allow-credentials") is None
        return response.header("access-control-allow-origin")

    for path in ("/.well-known/openid-configuration", "/.well-known/oauth-authorization-server", "/oauth/jwks", "/oauth/jwks/"):
        assert allowed("https://anywhere.example", "GET", path) == "*"
    chat = provider.add_app("https://chat.example:443/", stream=True)
    provider.add_app("https://wiki.example/")
    for origin, expected in (("https://spa.example:8443", True), ("https://chat.example", True), ("https://spa.example", False),
                             ("https://wiki.example", False), ("null", False)):
        assert {allowed(origin, "POST", "/oauth/token"), allowed(origin, "GET", "/v1/about"),
                allowed(origin, "OPTIONS", "/oauth/userinfo",
                        Access_Control_Request_Method="GET")} == {origin if expected else None}
    with_cookie = provider.request("GET", "/v1/sessions/self", headers=CROSS_SITE, Origin="https://chat.example", Cookie=cookie)
    assert with_cookie.status == 401
    provider.control("app_delete", name=chat.name)
    assert allowed("https://chat.example", "POST", "/oauth/token") is None


# --- keys ---------------------------------------------------------------------------------------------------------
def test_keys_are_created_once_survive_a_restart_and_are_not_in_a_backup(start, tmp_path):
    provider = Provider(start(address="https://id.example.org"), "https://id.example.org")
    with ThreadPoolExecutor(3) as pool:
        app, *_ = pool.map(lambda _: provider.add_app(), range(3))
    provider.server.wait_log("event=keys_made")
    user = provider.add_user()
    with ThreadPoolExecutor(6) as pool:
        sets = list(pool.map(lambda _: provider.keys(), range(6)))
    assert len(sets[0]) == 1 and sets == [sets[0]] * 6 and provider.server.count_log("event=keys_made") == 1
    tokens = provider.tokens(app, provider.sign_in(user))
    (tmp_path / "backup").write_bytes(provider.request("GET", "/v1/backup", token=provider.admin).body)
    with sqlite3.connect(tmp_path / "backup") as backup:
        assert backup.execute("SELECT (SELECT count(*) FROM apps), (SELECT count(*) FROM keys)").fetchone() == (3, 0)
    provider.server.kill()
    provider = provider.at(start.restart(provider.server, address=provider.issuer))
    assert provider.keys() == sets[0] and provider.accepts(tokens)


def test_the_first_application_brings_the_keys_and_rotating_them_needs_a_recent_sign_in(timed):
    cookie = timed.sign_in(timed.add_admin())
    added = timed.request("POST", "/v1/apps", {"name": "wiki", "everyone": True}, headers=SAME_ORIGIN, Cookie=cookie)
    assert added.status == 201 and timed.server.wait_log("event=keys_made")
    keys = timed.keys()
    timed.jump(660)
    assert timed.request("POST", "/v1/keys", {"now": True}, headers=SAME_ORIGIN, Cookie=cookie).status == 401
    assert timed.keys() == keys


def test_a_new_key_is_published_at_once_signs_after_two_days_and_replaces_the_old_one_30_days_later(timed):
    app, chief = timed.add_app(), timed.add_admin()
    tokens = timed.tokens(app, timed.sign_in(chief))
    old = key_id(tokens["id_token"])
    assert timed.request("POST", "/v1/keys", token=timed.admin).status == 403
    assert timed.request("POST", "/v1/keys", {"now": "yes"}, user=(chief.login, chief.password)).status == 422
    listed = timed.request("POST", "/v1/keys", user=(chief.login, chief.password)).json["keys"]
    new = listed[0]["kid"]
    states = [(key["kid"], key["current"], key["withdrawn_at"] is None) for key in listed]
    assert states == [(new, False, True), (old, True, False)]
    assert timed.manage("GET", "/v1/keys")["keys"] == listed
    timed.server.wait_log(f"event=keys_rotated .*by={chief.login} .*kid={new} now=no")
    for seconds, published in ((2 * DAY - 60, [old, new]), (2 * DAY + 60, [new, old]), (31 * DAY, [new, old]), (33 * DAY, [new])):
        timed.jump(seconds)
        tokens = timed.refresh(app, tokens).json
        assert [key["kid"] for key in timed.keys()] == published and key_id(tokens["id_token"]) == published[0]
        assert timed.verify(tokens["id_token"]) and timed.accepts(tokens)

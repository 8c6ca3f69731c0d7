"""Claim rules and default scopes, as they appear in tokens and userinfo."""

import json

import pytest
from herald_harness import control, new_name
from herald_harness.command import DONE, REFUSED, herald_run
from herald_harness.forward import Site, add_password, basic
from herald_harness.openid import AFTER_LOGOUT, Provider, error_of, unb64

STANDARD = {"iss", "sub", "aud", "exp", "iat", "auth_time", "sid", "amr", "at_hash"}


@pytest.fixture(scope="module")
def provider(shared_server):
    return Provider(shared_server)


@pytest.fixture
def user(provider):
    login = new_name("Nora")
    return provider.add_user(login, name='Nora "N" Veen', email=f"{login.lower()}@example.org", email_verified=True)


@pytest.fixture
def cookie(provider, user):
    return provider.sign_in(user)


def rule(name, value, group=None):
    return {"name": name, "value": value} | ({"group": group["name"]} if group else {})


def source(name, origin, group=None):
    return {"name": name, "from": origin} | ({"group": group["name"]} if group else {})


def without_repeated_keys(pairs):
    assert len(dict(pairs)) == len(pairs), pairs
    return dict(pairs)


def claims_of(provider, tokens):
    """Returns the claims that a plain ID token lacks, after checking that userinfo has the same."""
    provider.verify(tokens["id_token"])
    signed, answered = ({name: value for name, value in json.loads(text, object_pairs_hook=without_repeated_keys).items()
                         if name not in STANDARD}
                        for text in (unb64(tokens["id_token"].split(".")[1]), provider.userinfo(tokens).body))
    assert signed == answered
    return signed


def evaluate(provider, cookie, *rules):
    return claims_of(provider, provider.tokens(provider.add_app(claims=list(rules)), cookie))


# --- claim rules --------------------------------------------------------------------------------------------------
def test_any_json_value_becomes_a_claim_without_a_scope(provider, cookie):
    values = {"text": 'a "b"\n\\é', "number": 2**63 + 1, "fraction": 1.5, "flag": False, "nothing": None, "empty": [],
              "https://example.org/access": {"wiki": {"roles": ["a", "a"]}}}
    assert evaluate(provider, cookie, *(rule(*pair) for pair in values.items())) == values


def test_the_arrays_of_the_users_groups_are_merged_in_order_without_duplicates(provider, user, cookie):
    first, second, foreign = provider.add_group(user), provider.add_group(user), provider.add_group()
    assert evaluate(provider, cookie,
                    rule("roles", ["admin"], foreign), rule("roles", ["editor", "a,b", {"x": [1]}], second), rule("other", [1]),
                    rule("roles", ["edit", "editor", "1", {"x": [1]}, "edit"], first), rule("roles", [1, ["editor"], "a"]),
                    rule("secret", True, foreign)) == {
        "roles": ["editor", "a,b", {"x": [1]}, "edit", "1", 1, ["editor"], "a"], "other": [1]}


def test_the_first_matching_rule_wins_and_decides_whether_the_claim_is_an_array(provider, user, cookie):
    own, foreign = provider.add_group(user), provider.add_group()
    assert evaluate(provider, cookie,
                    rule("role", "admin", foreign), rule("role", "editor", own), rule("role", "viewer"),
                    rule("text", "[a]", own), rule("text", ["b"]),
                    rule("list", "a", foreign), rule("list", ["b"]), rule("list", "c", own), rule("list", ["d"], own),
                    rule("object", {"a": 1}, own), rule("object", {"b": 2})) == {
        "role": "editor", "text": "[a]", "list": ["b", "d"], "object": {"a": 1}}


def test_names_that_differ_in_case_are_separate_claims(provider, cookie):
    assert evaluate(provider, cookie, rule("roles", ["a"]), rule("Roles", ["b"]), rule("roles", ["c"])) == {
        "roles": ["a", "c"], "Roles": ["b"]}


@pytest.mark.parametrize("value", ['{"a":1,"b":2,"a":1}', r'[0,{"b":{"a":1,"\u0061":2}}]'])
def test_a_value_that_repeats_a_key_is_refused(provider, value):
    """Strict JWT libraries would reject every ID token with such a value."""
    app, admin = provider.add_app(), provider.add_admin()

    def add(text):
        return provider.request("POST", f"/v1/apps/{app.name}/claims", f'{{"name":"access","value":{text}}}'.encode(),
                                user=(admin.login, admin.password), content_type="application/json")

    response = add(value)
    assert response.status == 422 and "repeats a key" in response.json["detail"]
    assert add('{"a":{"a":1},"A":[{"a":1},{"a":2}]}').status < 300


def test_a_rule_copies_the_login_the_name_the_address_or_the_groups(provider, user, cookie):
    group = provider.manage("POST", "/v1/groups", {"name": new_name('é"\\,')})
    provider.manage("PUT", f"/v1/groups/{group['uuid']}/members/{user.uuid}", {})
    assert evaluate(provider, cookie, source("username", "login"), source("full", "name"), source("mail", "email"),
                    source("teams", "groups"), rule("both", ["all", group["name"]]), source("both", "groups"),
                    source("hidden", "login", provider.add_group())) == {
        "username": user.login.lower(), "full": 'Nora "N" Veen', "mail": f"{user.login.lower()}@example.org",
        "teams": [group["name"]], "both": ["all", group["name"]]}


@pytest.mark.parametrize("has_address", [False, True])
def test_a_rule_for_the_address_does_not_match_without_a_verified_one(provider, has_address):
    user = provider.add_user(**{"email": f"{new_name()}@example.org"} if has_address else {})
    assert evaluate(provider, provider.sign_in(user), source("mail", "email"), source("id", "email"), source("id", "name"),
                    source("teams", "groups")) == {"id": user.login, "teams": []}


def test_a_refresh_and_userinfo_follow_the_current_groups_and_rules(provider, user, cookie):
    ops = provider.add_group()
    membership = f"/v1/groups/{ops['uuid']}/members/{user.uuid}"
    app = provider.add_app(claims=[rule("roles", ["admin"], ops), rule("roles", ["user"])])
    tokens = provider.tokens(app, cookie)

    def check(expected):
        assert provider.userinfo(tokens).json == {"sub": user.uuid} | expected
        assert claims_of(provider, provider.refresh(app, tokens, scope="openid").json) == expected

    check({"roles": ["user"]})
    provider.manage("PUT", membership, {})
    provider.manage("PATCH", f"/v1/groups/{ops['uuid']}", {"name": new_name("renamed")})
    check({"roles": ["admin", "user"]})
    provider.manage("DELETE", membership)
    check({"roles": ["user"]})
    provider.change_app(app, claims=[])
    check({})


def test_the_rule_of_a_deleted_group_matches_nobody_even_if_the_name_returns(provider, user, cookie):
    ops = provider.add_group(user)
    app = provider.add_app(claims=[rule("roles", ["admin"], ops)])
    tokens = provider.tokens(app, cookie)
    assert claims_of(provider, tokens) == {"roles": ["admin"]}
    provider.manage("DELETE", f"/v1/groups/{ops['uuid']}")
    namesake = provider.manage("POST", "/v1/groups", {"name": ops["name"]})
    provider.manage("PUT", f"/v1/groups/{namesake['uuid']}/members/{user.uuid}", {})
    assert claims_of(provider, provider.refresh(app, tokens).json) == {}


def test_each_of_32_rules_has_its_own_group(provider, user, cookie):
    groups = provider.add_group(), provider.add_group(user)
    rules = [rule("odd", [number], groups[number % 2]) for number in range(32)]
    assert evaluate(provider, cookie, *rules) == {"odd": list(range(1, 32, 2))}


def test_rules_reach_only_the_userinfo_and_id_tokens_of_their_own_application(provider, user, cookie):
    app = provider.add_app(claims=[rule("roles", ["admin"])])
    tokens = provider.tokens(app, cookie, scope=None)
    assert "id_token" not in tokens and provider.userinfo(tokens).json == {"sub": user.uuid, "roles": ["admin"]}
    assert "roles" not in provider.post("/oauth/introspect", app, token=tokens["access_token"]).json
    assert claims_of(provider, provider.tokens(provider.add_app(), cookie)) == {}


def test_client_credentials_get_the_default_scopes_and_the_claims_of_their_account(provider, user):
    group = provider.add_group(user)
    bot = provider.add_app(account=user.login, stream=True, scopes=["groups"], claims=[rule("roles", ["bot"], group)])
    tokens = provider.client_token(bot).json
    assert tokens["scope"] == "groups stream" and "id_token" not in tokens
    assert provider.userinfo(tokens).json == {"sub": user.uuid, "groups": [group["name"]], "roles": ["bot"]}


def test_an_id_token_with_the_largest_and_deepest_rules_still_works_as_a_hint(provider, cookie):
    app, admin = provider.add_app(), provider.add_admin()
    settings = {"claims": [rule("deep", [[[[["x" * 8140]]]]])]}  # This exceeds a command on the control socket.
    assert provider.request("PATCH", f"/v1/apps/{app.name}", settings, user=(admin.login, admin.password)).status == 200
    hint = provider.tokens(app, cookie, scope="openid profile email")["id_token"]
    assert len(hint) > 11000 and provider.code(app, cookie, prompt="none", id_token_hint=hint)
    response = provider.visit("/oauth/logout", cookie, id_token_hint=hint, post_logout_redirect_uri=AFTER_LOGOUT)
    assert response.header("location") == AFTER_LOGOUT and not provider.is_signed_in(cookie)


# --- default scopes -----------------------------------------------------------------------------------------------
def test_default_scopes_are_granted_and_reported_without_being_requested(provider, user, cookie):
    app = provider.add_app(scopes=["email", "groups"])
    scopes = ["openid", "email", "groups"]
    assert provider.proceed(provider.pending(provider.authorize(app, cookie, prompt="consent")), cookie)["scopes"] == scopes
    tokens = provider.tokens(app, cookie)
    assert tokens["scope"].split() == scopes and set(claims_of(provider, tokens)) == {"email", "email_verified", "groups"}
    for kind in "access_token", "refresh_token":
        assert provider.post("/oauth/introspect", app, token=tokens[kind]).json["scope"].split() == scopes
    assert [grant["scopes"] for grant in provider.manage("GET", f"/v1/identities/{user.uuid}/grants")["grants"]] == [scopes]
    provider.server.wait_log(f'event=grant_made .*app={app.name} scope="openid email groups"')
    assert provider.refresh(app, tokens, scope="openid").json["scope"].split() == scopes


@pytest.mark.parametrize("scope, granted", [(None, "openid groups"), ("", "openid groups"), ("email", "email groups")])
def test_an_application_with_default_scopes_that_sends_no_scope_gets_an_id_token(provider, cookie, scope, granted):
    tokens = provider.tokens(provider.add_app(scopes=["groups"]), cookie, scope=scope)
    assert (tokens["scope"], "id_token" in tokens) == (granted, "openid" in granted)
    assert provider.userinfo(tokens).json["groups"] == []


def test_default_scopes_give_neither_messaging_nor_access_after_signing_out(provider, cookie):
    app = provider.add_app(stream=True, scopes=["profile", "email", "groups"])
    tokens = provider.tokens(app, cookie, scope=None)
    assert tokens["scope"] == "openid profile email groups"
    for scope in "stream", "offline_access":
        assert error_of(provider.refresh(app, tokens, scope=scope)) == "invalid_scope"
    provider.sign_out(cookie)
    assert error_of(provider.refresh(app, tokens)) == "invalid_grant"


@pytest.mark.parametrize("public", [False, True])
@pytest.mark.parametrize("echoes", [False, True])
def test_a_refresh_follows_changed_default_scopes_and_keeps_the_requested_ones(provider, cookie, public, echoes):
    """Some clients send the `scope` of the last response with each refresh, and must not be refused for it."""
    app = provider.add_app(public=public, scopes=["profile", "email"])
    tokens = provider.tokens(app, cookie, scope="openid email")
    assert error_of(provider.refresh(app, tokens, scope="openid groups")) == "invalid_scope"
    for defaults, granted in (["groups"], "openid email groups"), ([], "openid email"), ([], "openid email"):
        provider.change_app(app, scopes=defaults)
        tokens = provider.refresh(app, tokens, scope=tokens["scope"] if echoes else None).json
        assert tokens["scope"] == granted
        assert set(claims_of(provider, tokens)) == {"email", "email_verified", *defaults}


# --- rules for groups and preferred_username ----------------------------------------------------------------------
def test_rules_for_groups_replace_the_groups_in_every_claim(provider, user, cookie):
    staff, private, foreign = provider.add_group(user), provider.add_group(user), provider.add_group()
    app = provider.add_app(claims=[source("teams", "groups"), rule("groups", ["admin", "user"], staff),
                                   rule("groups", ["owner"], foreign), rule("groups", ["user", "reader"], staff)])
    chosen = ["admin", "user", "reader"]
    for scope in "openid", "openid groups":
        tokens = provider.tokens(app, cookie, scope=scope)
        assert claims_of(provider, tokens) == {"groups": chosen, "teams": chosen}
        assert private["name"] not in provider.post("/oauth/introspect", app, token=tokens["access_token"]).body.decode()
    provider.manage("DELETE", f"/v1/groups/{staff['uuid']}/members/{user.uuid}")
    assert claims_of(provider, provider.refresh(app, tokens).json) == {"groups": [], "teams": []}
    provider.change_app(app, claims=[rule("groups", ["user"]), source("groups", "groups")])
    assert provider.userinfo(tokens).json["groups"] == ["user", private["name"]]


def test_a_protected_site_gets_only_the_groups_of_its_rules(provider, user, cookie):
    site, staff, _ = Site(provider, app_passwords=True), provider.add_group(user), provider.add_group(user)
    visitor, password = site.enter(cookie), add_password(provider, user, site.name)

    def headers():
        program = site.check(headers=basic(user.login, password["password"]))
        return {identity[3] for identity in site.identities(visitor)} | {program.header("remote-groups")}

    assert all(staff["name"] in header for header in headers())
    provider.change_app(site, claims=[rule("groups", ["admin", 'a,"b"\r\nRemote-User: root'], staff)])
    assert headers() == {'admin,a%2C"b"%0D%0ARemote-User: root'}
    assert not any("rule" in warning for warning in provider.control("app_show", name=site.name)["warnings"])
    provider.manage("DELETE", f"/v1/groups/{staff['uuid']}")
    assert headers() == {""}


def test_groups_stay_hidden_without_rules_until_an_admin_turns_that_off(provider, user, cookie, home):
    def command(*words, status=DONE):
        result = herald_run(home, "app", "--data", provider.server.directory, *words)
        assert result.returncode == status, result
        return result.stdout + result.stderr

    app, staff, private = provider.add_app(), provider.add_group(user), provider.add_group(user)
    tokens, turn_off = provider.tokens(app, cookie, scope="openid groups"), ("modify", app.name, "--unset", "groups-from-rules")
    command("claim", "add", app.name, "groups", '["admin"]', "--group", staff["name"])
    provider.server.wait_log(f"event=app_changed.*app={app.name}.*groups_from_rules=yes")
    assert "remove them before" in command(*turn_off, status=REFUSED)
    provider.manage("DELETE", f"/v1/groups/{staff['uuid']}")
    assert provider.userinfo(tokens).json["groups"] == []
    assert "do not hide groups in LDAP" in command("modify", app.name, "--directory")
    provider.change_app(app, claims=[])
    shown = command("show", app.name)
    assert "groups-from-rules yes" in shown and "gets no groups" in shown
    assert "gets no groups" not in command("claim", "add", app.name, "groups", '["user"]')
    assert "--unset groups-from-rules" in command("claim", "remove", app.name, "groups")
    assert provider.userinfo(tokens).json["groups"] == []
    command(*turn_off)
    assert provider.userinfo(tokens).json["groups"] == [private["name"]]
    assert provider.control("app_show", name=app.name)["groups_from_rules"] is False
    command("modify", app.name, "--groups-from-rules")
    assert provider.userinfo(tokens).json["groups"] == []


def test_the_username_can_be_the_verified_address_and_never_an_unverified_one(provider, user, cookie):
    def username(*rules):
        tokens = provider.tokens(provider.add_app(claims=rules), cookie, scope="openid profile")
        return claims_of(provider, tokens).get("preferred_username")

    login, by_address = user.login.lower(), source("preferred_username", "email")
    assert username(by_address) == f"{login}@example.org"
    assert username(source("preferred_username", "email", provider.add_group())) == login
    provider.change_user(user, email=f"boss-{login}@example.org", email_verified=False)
    assert username(by_address) is None
    assert username(by_address, source("preferred_username", "login")) == login


@pytest.mark.parametrize("refused", [
    source("preferred_username", "name"), source("preferred_username", "groups"), rule("preferred_username", "admin"),
    source("groups", "name"), source("groups", "login"), *(rule("groups", value) for value in ("a", None, [1], [""], {"a": "b"}))
], ids=str)
def test_a_standard_claim_refuses_values_of_another_kind(provider, refused):
    result = control(provider.server, command="app_claim_add", name=provider.add_app().name, body=refused)
    assert not result["ok"] and refused["name"] in result["error"] and " must " in result["error"], result

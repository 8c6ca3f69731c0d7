"""Tests how admins set an application's protected site, display name, address, default scopes and claim rules."""

import json
import re
from concurrent.futures import ThreadPoolExecutor

import pytest
from herald_harness import Http, admin, control, eventually, new_name
from herald_harness.accounts import browser, make
from herald_harness.cluster import Cluster, needs_etcd
from herald_harness.command import DONE, REFUSED, USAGE, herald_run, url
from herald_harness.server import Server

SITE, CALLBACK = "https://tv.example.net", "https://wiki.example.org/cb"
EXTENSION = {"forward": SITE, "allow_origin": ["https://cast.example.net"], "display_name": "Télé <b>",
             "url": SITE + "/web/#/home", "scopes": ["email", "groups"],
             "claims": [{"name": "roles", "value": ["viewer"]}, {"name": "user", "from": "login"}]}


@pytest.fixture(scope="module")
def server(tmp_path_factory):
    started = Server(tmp_path_factory.mktemp("apps") / "data", address="https://ID.example.org:8443/sso", registration="admin")
    yield started
    started.finish()


@pytest.fixture
def http(server):
    with Http(server) as connection:
        yield connection


@pytest.fixture(scope="module")
def token(server):
    return admin(server)


@pytest.fixture(scope="module")
def chief(server, token):
    with Http(server) as connection:
        user = make(connection, token)[1]
    assert control(server, command="admin_add", login=user[0])["ok"]
    return user


@pytest.fixture
def here(server, home):
    return lambda *words: herald_run(home, "app", "--data", server.directory, *words)


@pytest.fixture(params=["control socket", "http"])
def app(request, here, server, home, chief):
    if request.param == "control socket":
        return here
    return lambda *words: herald_run(home, "app", "--server", url(server), "--user", chief[0], "--password", chief[1], *words)


def try_add(server, **settings):
    return control(server, command="app_add", body={"name": new_name("app"), "everyone": True} | settings)


def add(server, **settings):
    answer = try_add(server, **settings)
    assert answer["ok"], answer
    return answer["result"]["name"]


def show(server, name):
    return control(server, command="app_show", name=name)["result"]


def extension_of(application):
    return {field: application[field] for field in EXTENSION if field in application}


def add_group(http, token):
    return http.post("/v1/groups", {"name": new_name("ops")}, token=token).json


def test_the_options_are_set_shown_and_cleared(app, server):
    name = new_name("tv")
    added = app("add", name, "--forward", "HTTPS://TV.example.net:443/", "--allow-origin", "https://Cast.example.net/",
                "--everyone", "--second-factor", "--display-name", "Télé <b>", "--url", SITE + "/web/#/home",
                "--scope", "groups,email", "--scope", "email", "--redirect", CALLBACK)
    assert added.returncode == DONE and "client_secret" in added.stdout and "--proxy" in added.stderr
    assert extension_of(show(server, name)) | {"claims": EXTENSION["claims"]} == EXTENSION
    rows = [line.split(None, 1) for line in app("show", name).stdout.splitlines()]
    assert all(row in rows for row in (["forward", SITE], ["allow-origin", "https://cast.example.net"],
                                       ["display-name", "Télé <b>"], ["url", SITE + "/web/#/home"],
                                       ["scope", "email"], ["scope", "groups"]))
    unset = [word for option in ("forward", "allow-origin", "display-name", "url", "scope") for word in ("--unset", option)]
    assert app("modify", name, *unset).returncode == DONE
    assert extension_of(show(server, name)) == {}


def test_a_protected_site_gets_its_next_step_instead_of_a_secret(here, server):
    name, site = new_name("tv"), "https://radio.example.net"
    added = here("add", name, "--forward", site, "--everyone")
    assert added.returncode == DONE and site in added.stdout
    assert f"herald app show {name} --proxy nginx" in added.stderr
    assert not re.search("secret|warning|client_id", added.stdout + added.stderr)
    assert f"{name}  everyone  protects {site}" in here("list").stdout.splitlines()
    assert f"herald app secret {name}" in here("modify", name, "--redirect", CALLBACK).stderr


def test_the_api_keeps_the_fields_that_a_patch_leaves_out(http, chief, token):
    name = new_name("tv")
    assert extension_of(http.post("/v1/apps", {"name": name, "everyone": True} | EXTENSION, user=chief).json) == EXTENSION
    assert extension_of(http.request("PATCH", f"/v1/apps/{name}", {"second_factor": True}, user=chief).json) == EXTENSION
    assert [extension_of(one) for one in http.get("/v1/apps", token=token).json["apps"] if one["name"] == name] == [EXTENSION]
    cleared = {"forward": None, "allow_origin": [], "display_name": "", "url": None, "scopes": [], "claims": []}
    assert extension_of(http.request("PATCH", f"/v1/apps/{name}", cleared, user=chief).json) == {}


def test_invalid_settings_name_their_field_and_remedy(http, server, chief):
    cookie = browser(http, server, chief, 0)
    for field, value, words, more in [
            ("forward", SITE + "/web", "remove the path", {}), ("forward", SITE + "?a", "remove the path", {}),
            ("forward", "https://ann@tv.example.net", "user name", {}), ("forward", "tv.example.net", "https://", {}),
            ("forward", "https://tv;return", "only letters", {}), ("forward", "http://tv.lan", "--allow-http", {}),
            ("forward", [SITE], "one URL", {}), ("allow_origin", [SITE], "--forward", {"forward": None}),
            ("allow_origin", ["*"], "https://", {}), ("allow_origin", SITE, "array", {}),
            ("allow_origin", [f"https://site{n}.example.net" for n in range(50)], "1024 bytes", {}),
            ("public", True, "--redirect", {}), ("stream", True, "--redirect", {}),
            ("url", "javascript:alert(1)", "https://", {}), ("url", "https://ann@tv.example.net/", "user name", {}),
            ("url", SITE + '/"', "percent-encode", {}), ("url", SITE + "/" + "a" * 1024, "1024 bytes", {}),
            ("display_name", "a\nb", "control", {}), ("display_name", "a\0", "control", {}),
            ("display_name", "é" * 65, "128 bytes", {}),
            ("display_name", "  ", "spaces", {}), ("display_name", 7, "string", {}),
            ("scopes", ["offline_access"], "profile, email", {}), ("scopes", ["email roles"], "profile, email", {}),
            ("scopes", "email", "array", {}), ("claims", {}, "array", {}), ("claims", ["roles"], "object", {}),
            ("claims", [{"value": 1}], "name", {}), ("claims", [{"name": 'a"b', "value": 1}], "quotes", {}),
            ("claims", [{"name": "a"}], "either", {}), ("claims", [{"name": "a", "value": 1, "from": "login"}], "either", {}),
            ("claims", [{"name": "a", "from": "password"}], "login, name, email or groups", {}),
            ("claims", [{"name": "a", "value": 1, "groups": ["ops"]}], "unknown", {}),
            ("claims", [{"name": "a", "value": 1, "group": ["ops"]}], "group", {}),
            ("claims", [{"name": "a", "value": 1, "group": ""}], "no such group", {}),
            ("claims", [{"name": f"c{n}", "value": 1} for n in range(33)], "32", {}),
            ("claims", [{"name": "a", "value": "x" * 8192}], "8192 bytes", {})]:
        body = {"name": new_name(), "everyone": True, "forward": SITE, field: value} | more
        answer = http.post("/v1/apps", body, headers=cookie)
        assert (answer.status, answer.json["field"]) == (422, field) and words in answer.json["detail"], (value, answer.json)


def test_plain_http_needs_loopback_or_allow_http(server):
    add(server, forward="http://localhost:8080")
    name = add(server, forward="http://tv.lan", allow_http=True)
    assert "--allow-http" in control(server, command="app_modify", name=name, body={"allow_http": False})["error"]


def test_heralds_own_host_name_cannot_be_protected_except_on_loopback(server, start):
    for site in ("https://id.example.org", "https://Id.Example.ORG:8443/", "http://id.example.org:81"):
        assert "Herald's own host name" in try_add(server, forward=site, allow_http=True)["error"]
    assert not try_add(server, forward="https://id.example.org.")["ok"]
    add(server, forward="https://tv.id.example.org")
    local = start(registration="admin")
    assert show(local, add(local, forward="http://127.0.0.1:8080"))["warnings"] == []
    [warning] = show(local, add(local, forward=SITE))["warnings"]
    assert "forward authentication needs the server's public https URL" in warning


@pytest.mark.long
def test_heralds_own_ipv6_address_is_recognized_in_any_spelling(start):
    server = start(address="https://[2001:DB8:0::1]:8443/sso")
    assert "Herald's own host name" in try_add(server, forward="https://[2001:db8::0:1]")["error"]
    add(server, forward="https://[2001:db8::2]")


@pytest.mark.long
def test_a_site_whose_host_name_herald_takes_over_gets_a_warning(start):
    first = start(address="https://id.example.org")
    name = add(first, forward=SITE)
    first.finish()
    moved = start(data=first.directory, address=SITE + ".")
    changed = control(moved, command="app_modify", name=name, body={"second_factor": True})["result"]
    assert any("Herald's own host name" in warning for warning in changed["warnings"])


def test_claim_rules_are_added_listed_and_removed(app, server, http, token):
    name, group, long_name = add(server, redirect_uris=[CALLBACK]), add_group(http, token)["name"], "https://example.org/a?b&c"
    for words in (["roles", '[ "admin" ]', "--group", group], ["roles", '["user"]'], ["roles", '["user"]'],
                  [long_name, "--from", "login"]):
        assert app("claim", "add", name, *words).returncode == DONE
    rules = [{"name": "roles", "value": ["admin"], "group": group}, {"name": "roles", "value": ["user"]},
             {"name": long_name, "from": "login"}]
    assert show(server, name)["claims"] == rules
    assert [json.loads(line) for line in app("claim", "list", name, "--json").stdout.splitlines()] == rules
    assert app("claim", "list", name).stdout == f'roles  ["admin"]  for {group}\nroles  ["user"]\n{long_name}  from login\n'
    assert app("claim", "remove", name, "roles", "--group", group).returncode == DONE
    assert app("claim", "remove", name, long_name).returncode == DONE
    assert show(server, name)["claims"] == [rules[1]]
    again = app("claim", "remove", name, long_name)
    assert again.returncode == REFUSED and "herald app claim list" in again.stderr
    server.wait_log(rf"event=app_changed .* app={name} redirect_uris=\S+ claims=\"roles roles https")


def test_a_claim_takes_any_json_value_up_to_five_levels_deep(here, server, http, chief):
    name, values = add(server, redirect_uris=[CALLBACK]), [None, False, -1.5, "a\n\0\"é", {"a": [{"b": [[]]}]}]
    for number, value in enumerate(values):
        assert here("claim", "add", name, f"c{number}", "--", json.dumps(value)).returncode == DONE
    claims = show(server, name)["claims"]
    assert [rule["value"] for rule in claims] == values and name in here("list").stdout
    assert control(server, command="app_modify", name=name, body={"claims": claims})["result"]["claims"] == claims
    assert http.request("PATCH", f"/v1/apps/{name}", {"claims": claims}, user=chief).json["claims"] == claims
    assert "5 levels" in here("claim", "add", name, "deep", "[[[[[[]]]]]]").stderr
    assert "5 levels" in http.post(f"/v1/apps/{name}/claims", {"name": "deep", "value": [[[[[[]]]]]]}, user=chief).json["detail"]


def test_the_commands_explain_wrong_usage(here):
    for words, remedy in [(["claim", "add", "a", "role", "admin"], """'"admin"'"""), (["claim", "add", "a", "role"], "--from"),
                          (["claim", "add", "a", "role", '1,"group":null'], "not JSON"),
                          (["claim", "add", "a", "role", "1", "--from", "login"], "--from"),
                          (["claim", "add", "a", "role", "1", "--group", "b", "--group", "c"], "once"),
                          (["add", "a", "--everyone", "--forward", SITE, "--forward", CALLBACK], "once")]:
        done = here(*words)
        assert done.returncode == USAGE and remedy in done.stderr, words


def test_claims_that_herald_issues_or_clients_verify_cannot_be_replaced(server):
    name = add(server, redirect_uris=[CALLBACK])
    for claim in ("iss sub aud exp nbf iat jti auth_time nonce acr amr azp at_hash c_hash sid name given_name family_name "
                  "Preferred_Username email email_verified Groups SUB Email").split():
        assert "reserved" in control(server, command="app_claim_add", name=name, body={"name": claim, "value": "x"})["error"]


def test_the_rules_of_a_deleted_group_disappear_and_stop_counting(server, http, token):
    group = add_group(http, token)
    common = [{"name": f"c{n}", "value": n} for n in range(31)]
    name = add(server, redirect_uris=[CALLBACK], claims=[{"name": "roles", "value": ["admin"], "group": group["uuid"]}, *common])
    another = {"command": "app_claim_add", "name": name, "body": {"name": "last", "from": "name"}}
    assert "32" in control(server, **another)["error"]
    renamed = new_name("ops")
    assert http.request("PATCH", f"/v1/groups/{group['uuid']}", {"name": renamed}, token=token).status == 200
    assert show(server, name)["claims"][0]["group"] == renamed
    assert http.request("DELETE", f"/v1/groups/{group['uuid']}", token=token).status == 204
    assert http.post("/v1/groups", {"name": renamed}, token=token).status == 201
    assert show(server, name)["claims"] == common
    assert control(server, **another)["result"]["claims"] == [*common, another["body"]]


def test_rules_and_scopes_without_an_effect_get_a_warning(server, http, token):
    group = add_group(http, token)["name"]
    specific, general = {"name": "level", "value": 2, "group": group}, {"name": "level", "value": 1}
    array, name, email = general | {"value": [1]}, {"name": "level", "from": "name"}, {"name": "level", "from": "email"}
    for rules, warns in [([specific, general], False), ([general, specific], True), ([name, general], True),
                         ([email, name], False), ([array, general], True), ([specific | {"value": [2]}, general, array], False)]:
        assert any("level never applies" in text for text in show(server, add(server, claims=rules))["warnings"]) == warns, rules
    assert any("only to OpenID Connect" in text for text in show(server, add(server, forward=SITE, scopes=["email"]))["warnings"])


def test_concurrent_additions_keep_every_rule(server, http, chief):
    name, cookie = add(server, redirect_uris=[CALLBACK]), browser(http, server, chief, 0)

    def add_rule(number):
        rule = {"name": f"c{number}", "value": number}
        if number % 2:
            return control(server, command="app_claim_add", name=name, body=rule)["ok"]
        with Http(server) as connection:
            return connection.post(f"/v1/apps/{name}/claims", rule, headers=cookie).status == 200

    with ThreadPoolExecutor(8) as pool:
        assert all(pool.map(add_rule, range(32)))
    assert sorted(rule["value"] for rule in show(server, name)["claims"]) == list(range(32))


@needs_etcd
@pytest.mark.long
def test_concurrent_additions_at_different_nodes_keep_every_rule(start, tmp_path):
    cluster = Cluster.of_three(start, tmp_path)
    cluster.await_ready()
    name = add(cluster.members[0])

    def values_on_all_nodes():
        results = [control(node, command="app_show", name=name).get("result") for node in cluster.members]
        return [result and sorted(rule["value"] for rule in result.get("claims", [])) for result in results]

    def add_rule(number):
        rule = {"name": f"c{number}", "value": number}
        return control(cluster.members[number % 3], command="app_claim_add", name=name, body=rule)

    eventually(lambda: values_on_all_nodes() == [[]] * 3, "every node has the application")
    with ThreadPoolExecutor(6) as pool:
        assert [answer for answer in pool.map(add_rule, range(30)) if not answer["ok"]] == []
    eventually(lambda: values_on_all_nodes() == [list(range(30))] * 3, "every node has every rule")


def test_only_an_admin_who_signed_in_recently_changes_claim_rules(http, server, token, chief):
    rule = {"name": "roles", "value": ["admin"]}
    name, user = add(server, claims=[rule]), make(http, token)[1]
    old_browser, claims = browser(http, server, chief, 11), f"/v1/apps/{name}/claims"
    for method, target, body in [("POST", claims, rule | {"name": "other"}), ("DELETE", claims + "?claim=roles", None)]:
        statuses = [http.request(method, target, body, **who).status
                    for who in ({}, {"user": user}, {"token": token}, {"headers": old_browser},
                                {"user": chief, "If_Match": '"1"'})]
        assert statuses == [401, 403, 403, 401, 412], method
    for query, status in [("", 400), ("?claim=other", 404), ("?claim=roles&group=", 422)]:
        assert http.request("DELETE", claims + query, user=chief).status == status
    assert show(server, name)["claims"] == [rule]


@pytest.mark.long
def test_the_settings_are_audited_and_survive_backup_and_restore(server, http, token, home, start):
    name = add(server, **EXTENSION)
    server.wait_log(rf'event=app_made .* app={name} forward={SITE} allow_origin=https://cast.example.net claims="roles user"')
    kept, deleted = add_group(http, token), add_group(http, token)
    rules = [{"name": "roles", "value": ["admin"], "group": group["name"]} for group in (deleted, kept)]
    with_groups = add(server, claims=rules)
    assert http.request("DELETE", f"/v1/groups/{deleted['uuid']}", token=token).status == 204
    assert herald_run(home, "backup", home / "backup", "--server", url(server), HERALD_TOKEN=token).returncode == DONE
    assert herald_run(home, "restore", home / "backup", "--data", home / "restored").returncode == DONE
    restored = start(data=home / "restored")
    assert extension_of(show(restored, name)) == EXTENSION
    assert show(restored, with_groups)["claims"] == rules[1:]
    changed = control(restored, command="app_modify", name=with_groups, body={"second_factor": True})
    assert changed["result"]["claims"] == rules[1:]

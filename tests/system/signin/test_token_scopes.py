"""Admin tokens that are limited to backups, metrics or acting for users."""

import json
import re

import pytest
from herald_harness import control, new_name
from herald_harness.command import herald_run, url
from herald_harness.http import openapi
from herald_harness.openid import Provider
from herald_harness.server import Server
from herald_harness.site_files import Site, secret

NOTE = {"type": "Note", "content": "hello"}
OPERATIONS = {"backup": {"getBackup"}, "metrics": {"metrics", "getStatus"},
              "act-as": {"postActivity", "createAccessToken", "listIdentities"}}
# These routes never read the header Authorization, although they read a cookie.
IGNORE_TOKENS = {"/v1/authorizations", "/v1/proofs"}


@pytest.fixture(scope="module")
def site(tmp_path_factory):
    server = Server(tmp_path_factory.mktemp("scopes") / "data", "--directory", "admin", metrics="admin")
    yield Provider(server)
    server.finish()


@pytest.fixture(scope="module")
def bot(site):
    return site.add_user()


@pytest.fixture(scope="module")
def bots(site, bot):
    return site.add_group(bot)


def add_token(site, scope, group=None):
    users = {"act_for": group["name"]} if scope == "act-as" else {}
    return site.control("scoped_token_add", label=new_name(), scopes=[scope], **users)["token"]


def token_command(site, home, *words):
    return herald_run(home, "admin", "token", *words, "--data", site.server.directory)


def example_body(operation):
    content = operation.get("requestBody", {}).get("content", {})
    return content["application/json"].get("example", {}) if "application/json" in content else b"on" if content else None


@pytest.mark.parametrize("scope", OPERATIONS)
def test_every_route_that_does_not_name_the_scope_refuses_the_token(site, bot, bots, scope):
    token, named, accepted = add_token(site, scope, bots), set(), []
    for pattern, operations in openapi()["paths"].items():
        path = re.sub(r"\{\w+\}", bot.uuid, pattern.replace("/groups/{uuid}", f"/groups/{bots['uuid']}"))
        for method, operation in operations.items():
            if {"scopedToken": [scope]} in operation["security"]:
                named.add(operation["operationId"])
            elif operation["security"] and pattern not in IGNORE_TOKENS:
                response = site.request(method.upper(), path, example_body(operation), token=token)
                if response.status != 403 or f"limited to {scope};" not in response.json["detail"]:
                    accepted.append((method, pattern, response.status, response.body))
    assert named == OPERATIONS[scope] and not accepted


def test_a_scoped_token_opens_no_websocket_and_is_no_password(site, bot, bots):
    token = add_token(site, "act-as", bots)
    handshake = {"Connection": "Upgrade", "Upgrade": "websocket", "Sec-WebSocket-Version": "13",
                 "Sec-WebSocket-Key": "A" * 22 + "==", "Sec-WebSocket-Protocol": f"herald, bearer.{token}"}
    assert site.request("GET", "/v1/stream", headers=handshake).status == 403
    assert site.request("GET", "/v1/groups", user=(bot.login, token)).status == 401
    assert site.request("GET", "/oauth/userinfo", token=token).status == 401


def test_a_scoped_token_does_not_get_the_response_to_another_tokens_idempotency_key(site):
    body, key = {"name": new_name("group")}, new_name("key") * 2
    assert site.request("POST", "/v1/groups", body, token=site.admin, Idempotency_Key=key).status == 201
    assert site.request("POST", "/v1/groups", body, token=add_token(site, "backup"), Idempotency_Key=key).status == 403


def test_act_as_covers_only_the_groups_users_who_are_not_admins(site):
    member, outsider, chief = site.add_user(email="member@example.org"), site.add_user(), site.add_admin()
    group = site.add_group(member, chief)
    token = add_token(site, "act-as", group)
    for user, statuses in (member, [202, 202, 201, 200]), (outsider, [403] * 4), (chief, [403] * 4):
        responses = [site.request("POST", f"/v1/activities?as={user.login}", NOTE, token=token),
                     site.request("POST", f"/v1/activities?to={group['name']}&as={user.login}", NOTE, token=token),
                     site.request("POST", f"/v1/identities/{user.uuid}/tokens", token=token),
                     site.request("GET", f"/v1/identities?login={user.login}", token=token)]
        assert [response.status for response in responses] == statuses
    assert "email" not in site.request("GET", f"/v1/identities?login={member.login}", token=token).json
    for query in ("", "?secrets=true", "?begins=a", "?login=nobody", f"?login={member.login}&groups=true"):
        assert site.request("GET", f"/v1/identities{query}", token=token).status == 403
    for query in ("", f"?as={member.login}&with={outsider.login}"):
        assert site.request("POST", f"/v1/activities{query}", NOTE, token=token).status == 403

    site.manage("PUT", f"/v1/groups/{group['uuid']}/members/{member.uuid}", {"moderator": True})
    access_token = site.request("POST", f"/v1/identities/{member.uuid}/tokens", token=token).json["access_token"]
    assert site.request("GET", "/v1/groups", token=access_token).status == 200
    assert site.request("PUT", f"/v1/groups/{group['uuid']}/members/{outsider.uuid}", {}, token=access_token).status == 403
    site.manage("DELETE", f"/v1/groups/{group['uuid']}")
    assert site.request("POST", f"/v1/activities?as={member.login}", NOTE, token=token).status == 403


def test_the_commands_work_with_the_narrowest_token_and_a_restore_keeps_its_scope(site, bot, bots, home, start):
    def run(token, *words):
        done = herald_run(home, *words, "--server", url(site.server), HERALD_TOKEN=token)
        assert done.returncode == 0, done.stderr

    backend, metrics = add_token(site, "act-as", bots), add_token(site, "metrics")
    run(backend, "token", bot.login)
    run(backend, "post", "--to", bots["name"], "--as", bot.login, "Build passed")
    run(add_token(site, "backup"), "backup", home / "backup")
    assert herald_run(home, "restore", home / "backup", "--data", home / "restored").returncode == 0
    restored = site.at(start(data=home / "restored", metrics="admin"))
    assert [restored.request("GET", path, token=metrics).status for path in ("/metrics", "/v1/backup")] == [200, 403]
    assert restored.request("POST", f"/v1/activities?as={bot.login}", NOTE, token=backend).status == 202


def test_the_list_and_the_audit_log_show_scopes_only_for_tokens_that_have_them(site, bots, home):
    narrow, full = new_name(), new_name()
    added = token_command(site, home, "add", narrow, "--scope", "act-as,metrics", "--scope", "backup", "--act-for", bots["name"])
    assert added.returncode == 0 and "full admin rights" not in added.stderr
    site.server.wait_log(rf"event=token_made .*label={narrow} scopes=\"?backup,metrics,act-as\"? act_for={bots['uuid']}")
    added = token_command(site, home, "add", full, "--act-for-everyone", "--scope", "all")
    assert "full admin rights" in added.stderr and site.request("GET", "/v1/groups", token=added.stdout.strip()).status == 200
    assert f"{narrow}  (only backup, metrics, act-as)  (acts for the group" in token_command(site, home, "list").stdout
    assert f"{full}  (full rights)  (acts for everyone)" in token_command(site, home, "list").stdout
    listed = {token["label"]: token for token in map(json.loads, token_command(site, home, "list", "--json").stdout.splitlines())}
    assert listed[narrow]["scopes"] == ["backup", "metrics", "act-as"] and "scopes" not in listed[full]


def test_a_token_that_acts_for_users_has_full_rights_only_on_request(start, home):
    site = Provider(start())
    user = site.add_user()
    group = site.add_group(user)["name"]

    def rights(token):
        requests = {"act": ("POST", f"/v1/identities/{user.uuid}/tokens"), "backup": ("GET", "/v1/backup"),
                    "metrics": ("GET", "/metrics"), "groups": ("GET", "/v1/groups")}
        return " ".join(name for name, request in requests.items() if site.request(*request, token=token).status < 300)

    full = "backup metrics groups"
    for words, expected in [(f"--act-for {group}", "act"), ("--act-for-everyone --expires 1d", "act"),
                            ("--act-for-everyone --scope metrics", "act metrics"), ("", full), ("--scope all", full),
                            (f"--act-for {group} --scope all --expires 1d", f"act {full}")]:
        added = token_command(site, home, "add", "shop", *words.split())
        assert (rights(added.stdout.strip()), "has full admin rights" in added.stderr) == (expected, full in expected), words
    refused = site.request("GET", "/v1/groups", token=add_token(site, "metrics"))
    assert refused.json["detail"].endswith("with --scope all")
    for command, fields, expected in [("token_add", {}, "act"), ("expiring_token_add", {"expires_at": "2097-07-31"}, "act"),
                                      ("scoped_token_add", {"scopes": ["metrics"]}, "act metrics"),
                                      ("token_add", {"full_rights": True}, f"act {full}")]:
        assert rights(site.control(command, label="shop", act_for=group, **fields)["token"]) == expected, command
    for keys, expected in ({}, "act"), ({"scope": "metrics"}, "act metrics"):
        Site(site.server, home).apply({"tokens": {expected: {"act-for": group, "token-secret": secret(expected[-3:])} | keys}})
        assert rights(secret(expected[-3:])) == expected


def test_a_request_without_a_token_is_told_the_narrowest_scope(site, bot, home):
    for method, path, option in [("GET", "/v1/backup", "--scope backup"), ("GET", "/metrics", "--scope metrics"),
                                 ("POST", f"/v1/identities/{bot.uuid}/tokens", "--act-for GROUP")]:
        response = site.request(method, path)
        assert response.status == 401 and response.json["detail"].endswith(f"herald admin token add LABEL {option}")
    for words, option in (["backup", home / "backup"], "--scope backup"), (["token", bot.login], "--act-for GROUP"):
        refused = herald_run(home, *words, "--server", url(site.server), HERALD_TOKEN="herald_" + "0" * 64)
        assert f"for this command, add {option}" in refused.stderr


def test_unclear_scopes_create_no_token(site, bots, home):
    before = site.control("token_list")
    for words, advice in [(["--scope", "backups"], "use all, backup, metrics or act-as"), (["--scope", "backup,"], "not a scope"),
                          (["--scope", "act-as"], "needs --act-for"),
                          (["--scope", "backup,all"], "cannot be combined")]:
        refused = token_command(site, home, "add", "x", *words)
        assert refused.returncode == 2 and advice in refused.stderr
    assert token_command(site, home, "list", "--scope", "backup").returncode == 2
    for fields in [{}, {"scopes": []}, {"scopes": "backup"}, {"scopes": ["backup", 1]}, {"scopes": {"a": "backup"}},
                   {"scopes": ["act-as"]}, {"scopes": ["backup"], "full_rights": True},
                   {"scopes": ["all"], "act_for_everyone": True},
                   {"scopes": ["act-as"], "act_for": bots["name"], "act_for_everyone": True}]:
        assert control(site.server, command="scoped_token_add", label="x", **fields)["code"] == "invalid"
    assert control(site.server, command="token_add", label="x", scopes=["backup"])["code"] == "invalid"
    assert site.control("token_list") == before

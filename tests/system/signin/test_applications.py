"""Tests the administration of applications: `herald app`, /v1/apps, reserved logins, tokens that act for users, backups."""

import contextlib
import json
import re
import sqlite3

import pytest
from herald_harness import Http, admin, control, eventually, new_name, new_secret
from herald_harness.accounts import browser, cookie_of, make, make_admin, patch, path, sign_in
from herald_harness.cluster import Cluster, ask, needs_etcd
from herald_harness.command import herald_run, url
from herald_harness.places import WallClock
from herald_harness.server import Server

CALLBACK = "https://wiki.example.org/cb"


@pytest.fixture(scope="module")
def server(tmp_path_factory, access):
    started = Server(tmp_path_factory.mktemp("apps") / "data", address="https://id.example.org")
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
def chief(server):
    with Http(server) as connection:
        return make_admin(connection, server)[1]


@pytest.fixture
def here(server, home):
    return lambda *words: herald_run(home, *words, "--data", server.directory)


@pytest.fixture(params=["control socket", "http"])
def app(request, server, home, chief):
    """Runs `herald app` in each of the two ways that may change applications."""
    way = ["--data", server.directory] if request.param == "control socket" else \
        ["--server", url(server), "--user", chief[0], "--password", chief[1]]
    return lambda *words: herald_run(home, "app", *words, *way)


def app_name():
    return new_name("app").lower()


def add_group(http, token, *members):
    group = http.post("/v1/groups", {"name": new_name("staff")}, token=token).json
    for member in members:
        assert http.request("PUT", f"/v1/groups/{group['uuid']}/members/{member['uuid']}", {}, token=token).status == 204
    return group


def add_app(server, **settings):
    answer = control(server, command="app_add", body={"name": app_name(), "redirect_uris": [CALLBACK]} | settings)
    assert answer["ok"], answer
    return answer["result"]


def output(done):
    assert done.returncode == 0, done
    return json.loads(done.stdout)


def test_an_application_is_added_shown_modified_and_deleted(app, http, token, server):
    name, group = app_name(), add_group(http, token)["name"]
    added = output(app("add", name, "--redirect", CALLBACK, "--redirect", "app.example:/cb", "--after-logout",
                       "https://wiki.example.org/", "--group", group, "--require-pkce", "--json"))
    assert added == {"client_id": name, "client_secret": added["client_secret"], "issuer": "https://id.example.org"}
    assert re.fullmatch("[a-z0-9]{52}", added["client_secret"])
    shown = output(app("show", name, "--json"))
    assert (shown["redirect_uris"], shown["groups"], shown["require_pkce"]) == ([CALLBACK, "app.example:/cb"], [group], True)
    assert "client_secret" not in shown and shown["warnings"] == []
    assert f"{name}  {group}" in app("list").stdout.splitlines()
    assert re.search(rf"(?m)^redirect +{CALLBACK}$", app("show", name).stdout)

    changed = output(app("modify", name, "--redirect", CALLBACK + "2", "--unset", "require-pkce", "--stream", "--all-rooms",
                         "--json"))
    assert changed == shown | {"redirect_uris": [CALLBACK + "2"], "require_pkce": False, "stream": True,
                               "modified_at": changed["modified_at"], "warnings": []}
    assert output(app("show", name, "--json")) == changed
    secret = output(app("secret", name, "--json"))["client_secret"]
    assert secret != added["client_secret"]
    assert "name exists" in app("add", name, "--everyone").stderr
    assert app("delete", name).stdout == f"deleted {name}\n"
    gone = app("show", name)
    assert gone.returncode == 1 and "no such application" in gone.stderr

    for event in ("app_made", "app_changed", "app_secret_replaced", "app_deleted"):
        server.wait_log(rf"event={event} .*(by=|via=control_socket).* app={name}")
    stored = b"".join(file.read_bytes() for file in server.directory.glob("state.db*"))
    assert all(one not in server.log_text() and one.encode() not in stored for one in (secret, added["client_secret"]))


def test_public_directory_and_bot_applications_print_their_own_values(here, http, token):
    robot = make(http, token)[1][0]
    assert set(output(here("app", "add", app_name(), "--redirect", CALLBACK, "--public", "--everyone", "--json"))) == \
        {"client_id", "issuer"}
    name = app_name()
    assert output(here("app", "add", name, "--directory", "--everyone", "--json"))["bind_dn"] == f"cn={name},ou=apps,dc=herald"
    bot = output(here("app", "add", app_name(), "--account", robot, "--stream", "--json"))
    assert output(here("app", "show", bot["client_id"], "--json"))["account"] == robot


@pytest.mark.open
def test_add_warns_about_open_registration_unverified_addresses_and_direct_ldap_binds(here, http, token):
    assert "registration is open" in here("app", "add", app_name(), "--redirect", CALLBACK, "--everyone").stderr
    verified = make(http, token, email=f"{new_name()}@example.org", email_verified=True)[0]
    others = [make(http, token, **more)[0] for more in ({}, {"email": "x@example.org"}, {"disabled": True})]
    groups = [add_group(http, token, verified, *others)["name"], add_group(http, token, others[0])["name"]]
    warnings = here("app", "add", app_name(), "--directory", "--group", groups[0], "--group", groups[1]).stderr
    assert "warning: 1 user who can sign in has an unverified e-mail address" in warnings and "under Users" in warnings
    assert "warning: 1 user who can sign in has no e-mail address" in warnings
    assert "searches for the user before it binds" in warnings and "does not listen for LDAP" in warnings
    assert "registration is open" not in warnings and "tls = auto" not in warnings
    group = add_group(http, token, others[0], make(http, token)[0])["name"]
    warnings = here("app", "add", app_name(), "--directory", "--group", group).stderr
    assert "2 users who can sign in have no e-mail address" in warnings and "verif" not in warnings


@pytest.mark.open
def test_the_warning_about_admitting_everyone_names_a_remedy_that_also_closes_tcp_registration(http, chief):
    added = http.post("/v1/apps", {"name": app_name(), "everyone": True}, user=chief).json
    warning, = [text for text in added["warnings"] if "registration is open" in text]
    assert "remove the option open" in warning


def test_add_does_not_call_a_private_server_open(start, home):
    server = start(open="no")
    added = herald_run(home, "app", "add", "wiki", "--redirect", CALLBACK, "--everyone", "--data", server.directory)
    assert added.returncode == 0 and "is open" not in added.stderr


def test_add_and_modify_warn_that_an_asterisk_is_not_a_wildcard(here):
    name, warning = app_name(), "warning: * is not a wildcard"
    assert warning in here("app", "add", name, "--redirect", f"{CALLBACK}/*", "--everyone").stderr
    assert warning not in here("app", "modify", name, "--redirect", CALLBACK).stderr
    assert warning in here("app", "modify", name, "--after-logout", f"{CALLBACK}/*").stderr


def test_add_warns_about_a_self_signed_certificate_and_an_insecure_issuer(start):
    private = start(tls="auto", registration="admin", address="http://id.example.org")
    warnings = add_app(private, everyone=True)["warnings"]
    assert len(warnings) == 2 and "public https URL" in warnings[0] and "tls = auto" in warnings[1]


@pytest.mark.parametrize("uri", [
    "javascript:alert(1)", "JavaScript:alert(1)", "data:text/html,x", "file:///etc/passwd", "/cb", "wiki.example.org", "",
    "http://wiki.example.org/cb", "http://localhost.example.org/", "http://127.0.0.1@example.org/", "https:///cb",
    "https://*.example.org/", CALLBACK + "#top", CALLBACK + "\nhttps://other.example.org/", CALLBACK + "\0", "https://é.org/"])
def test_unsafe_uris_are_refused(http, chief, uri):
    for field in ("redirect_uris", "after_logout_uris"):
        answer = http.post("/v1/apps", {"name": app_name(), "everyone": True, field: [uri]}, user=chief)
        assert (answer.status, answer.json["field"]) == (422, field)


def test_loopback_and_private_uris_are_accepted_and_other_http_needs_allow_http(http, chief, server):
    add_app(server, everyone=True, redirect_uris=["http://localhost:8080/", "http://[::1]/cb", "app.immich:///oauth"])
    name = add_app(server, everyone=True, redirect_uris=["http://wiki.lan/cb"], allow_http=True)["name"]
    assert http.request("PATCH", f"/v1/apps/{name}", {"allow_http": False}, user=chief).json["field"] == "redirect_uris"


def test_invalid_settings_name_their_field(http, chief):
    for field, body in [("groups", {"everyone": False}), ("name", {"name": "Wíki"}), ("name", {"name": "a" * 65}),
                        ("groups", {"groups": ["no such group"]}), ("groups", {"groups": "staff"}),
                        ("groups", {"groups": ["x"] * 65}),
                        ("account", {"account": "nobody-here"}), ("account", {"account": chief[0]}),
                        ("second_factor", {"directory": True, "second_factor": True}), ("stream", {"stream": "yes"}),
                        ("public", {"public": True, "directory": True}), ("client_secret", {"client_secret": "mine"}),
                        ("redirect_uris", {"redirect_uris": [CALLBACK + "x" * 4096]})]:
        answer = http.post("/v1/apps", {"name": app_name(), "everyone": True} | body, user=chief)
        assert (answer.status, answer.json["field"]) == (422, field), body
    assert http.post("/v1/apps", [], user=chief).code == "json_malformed"


def test_a_name_keeps_its_capitals_and_is_unique_without_regard_to_case(app, server):
    name = "Sync" + app_name()
    assert output(app("add", name, "--everyone", "--json"))["client_id"] == name
    for other in name.lower(), name.upper():
        refused = app("add", other, "--everyone")
        assert refused.returncode == 1 and "exists, ignoring case" in refused.stderr
    assert output(app("show", name.upper(), "--json"))["name"] == name
    assert app("delete", name.lower()).returncode == 0
    server.wait_log(f"event=app_deleted .*{name}")


def test_the_command_refuses_contradictory_usage(here):
    for words in (["add"], ["add", "Wíki", "--everyone"], ["list", "--stream"], ["modify", "wiki"], ["secret", "wiki", "--now"],
                  ["modify", "wiki", "--unset", "colour"], ["modify", "wiki", "--stream", "--unset", "stream"],
                  ["list", "--user", "ann"], ["add", "wiki", "--redirect", CALLBACK + "x" * 4096]):
        assert here("app", *words).returncode == 2, words


def test_only_an_admin_who_signed_in_recently_changes_applications(http, server, token, chief, home):
    name, user = add_app(server, everyone=True)["name"], make(http)[1]
    old_browser = browser(http, server, chief, 11)
    for method, target, body in [("POST", "", {"name": app_name(), "groups": ["unknown"]}),
                                 ("PATCH", f"/{name}", {"stream": True, "rooms": None}),
                                 ("POST", f"/{name}/secret", None), ("DELETE", f"/{name}", None)]:
        statuses = [http.request(method, "/v1/apps" + target, body, **who).status
                    for who in ({}, {"user": user}, {"token": token}, {"headers": old_browser})]
        assert statuses == [401, 403, 403, 401], (method, target)
    assert [http.get("/v1/apps", **who).status for who in ({}, {"user": user}, {"token": token})] == [401, 403, 200]
    refused = herald_run(home, "app", "delete", name, "--server", url(server), HERALD_TOKEN=token)
    assert refused.returncode == 1 and "--data" in refused.stderr and "create an admin token" not in refused.stderr
    assert http.request("DELETE", f"/v1/apps/{name}", headers=browser(http, server, chief, 0)).status == 204


def test_if_match_protects_against_lost_updates(http, server, chief):
    target = f"/v1/apps/{add_app(server, everyone=True, public=True)['name']}"
    tag = http.get(target, user=chief).header("etag")
    assert http.post(target + "/secret", None, user=chief).status == 422
    assert http.request("PATCH", target, {"name": "other"}, user=chief).status == 422
    assert http.request("PATCH", target, {"stream": True, "rooms": None}, user=chief, If_Match=tag).status == 200
    assert http.request("PATCH", target, {"stream": False}, user=chief, If_Match=tag).status == 412
    assert http.request("DELETE", target, user=chief, If_Match=tag).status == 412


def next_change(feed):
    return next(event["data"] for event in iter(feed.event, None) if "data" in event)


def test_changes_of_applications_are_events_only_for_admins(server, http, token):
    user = make(http)[1]
    with Http(server) as of_admin, Http(server) as of_user:
        of_admin.follow(Authorization=f"Bearer {token}")
        of_user.follow(Cookie=cookie_of(sign_in(http, user)))
        name = add_app(server, everyone=True)["name"]
        make(http)
        event = next_change(of_admin)
        assert (event["kind"], event["app"], set(event)) == ("app_add", name, {"clock", "kind", "at", "app"})
        assert next_change(of_user)["kind"] == "create"


@pytest.mark.open
def test_only_admins_choose_logins_that_applications_could_mistake(server, http, token):
    add_app(server, everyone=True)
    identity, user = make(http)
    renamed = http.request("PATCH", path(identity), {"login": new_name()}, user=user)
    assert renamed.status == 403 and "only an admin" in renamed.json["detail"]
    patch(http, identity, {"login": user[0], "name": "Same Login"}, user=user)
    address = f"{new_name()}@example.org"
    assert http.post("/v1/identities", {"login": address}).status == 403
    assert "only an admin" in server.answer_to("REGISTER", address, new_secret())["info"]
    assert http.post("/v1/identities", {"login": address}, token=token).status == 201


@pytest.mark.open
def test_a_freed_login_stays_reserved_until_an_admin_releases_it(app, server, http, token):
    add_app(server, everyone=True)
    (renamed, _), (deleted, user) = make(http), make(http)
    patch(http, renamed, {"login": new_name()}, token=token)
    assert http.request("DELETE", path(deleted), user=user).status == 204
    for login in (renamed["login"], deleted["login"].upper()):
        taken = http.post("/v1/identities", {"login": login}, token=token)
        assert taken.code == "login_taken" and "herald app release" in taken.json["detail"]
        assert "reserved" in server.answer_to("REGISTER", login, new_secret())["info"]
    patch(http, renamed, {"login": renamed["login"]}, token=token)  # The former owner may have it back.
    assert http.request("DELETE", f"/v1/reserved-logins/{user[0]}", user=make(http)[1]).status == 403
    assert app("release", user[0]).stdout == f"released {user[0]}\n"
    assert "not reserved" in app("release", user[0]).stderr
    server.wait_log(rf"event=login_released .*uuid={deleted['uuid']}")
    assert server.registers(*user)


def test_an_admin_token_is_created_with_the_group_that_it_acts_for(here, http, token, server):
    group = add_group(http, token)
    for label, words, shown in [(new_name(), ["--act-for", group["name"]], f"(acts for the group {group['name']})"),
                                (new_name(), ["--act-for-everyone"], "(acts for everyone)")]:
        assert here("admin", "token", "add", label, *words).returncode == 0
        assert f"{label}  (only act-as)  {shown}\n" in here("admin", "token", "list").stdout
    server.wait_log(rf"event=token_made .*act_for={group['uuid']}")
    assert "no such group" in here("admin", "token", "add", "x", "--act-for", "unknown").stderr
    assert here("admin", "token", "add", "x", "--act-for", group["name"], "--act-for-everyone").returncode == 2
    assert here("admin", "token", "list", "--act-for-everyone").returncode == 2


def test_modify_and_import_verify_addresses(server, http, token, home):
    def run(*words):
        return herald_run(home, *words, "--server", url(server), HERALD_TOKEN=token)

    def is_verified(login):
        return http.get(f"/v1/identities?login={login}", token=token).json.get("email_verified", False)

    ann, bob, eve = new_name(), new_name(), new_name()
    make(http, token, login=ann)
    assert "no e-mail address" in run("modify", ann, "--email-verified", "yes").stderr
    run("modify", ann, "--email", f"{ann}@example.org", "--email-verified", "yes")
    assert is_verified(ann)
    run("modify", ann, "--email-verified", "no")
    assert not is_verified(ann)
    users = home / "users.csv"
    users.write_text(f"login,email,email_verified\n{ann},{ann}@example.org,\n"
                     f"{bob},{bob}@example.org,\n{eve},{eve}@example.org,no\n")
    assert run("import", users, "--update", "--email-verified", "yes").returncode == 0
    assert [is_verified(login) for login in (ann, bob, eve)] == [True, True, False]


def kids(http):
    return {key["kid"] for key in http.get("/oauth/jwks", check=False).json["keys"]}


def test_rotate_key_publishes_a_new_key_and_with_now_withdraws_the_others(app, server, http):
    add_app(server, everyone=True)
    first = kids(http)
    rotated = {key["kid"] for key in output(app("rotate-key", "--json"))["keys"]}
    assert kids(http) == rotated and first < rotated
    assert app("rotate-key", "--now").stdout == "replaced the keys\n"
    (kid,) = kids(http)
    assert kid not in rotated
    server.wait_log(rf"event=keys_rotated .*kid={kid} now=yes")


def test_herald_token_prints_an_access_token_for_a_user_in_the_tokens_group(server, http, token, home):
    member, outsider = make(http)[0], make(http)[0]
    backend = control(server, command="token_add", label="backend", act_for=add_group(http, token, member)["name"])["token"]

    def run(identity, *words, admin_token=backend):
        return herald_run(home, "token", identity["login"], *words, "--server", url(server), HERALD_TOKEN=admin_token)

    assert http.get(path(member, "/groups"), token=run(member).stdout.strip()).status == 200
    assert output(run(member, "--ttl", "5m", "--json"))["expires_in"] == 300
    assert [done.returncode for done in (run(outsider), run(member, admin_token=token), run(member, "--ttl", "25h"))] == [1, 1, 2]


def test_a_backup_has_the_applications_but_no_keys_and_restore_warns(server, http, token, home, start):
    name = add_app(server, everyone=True)["name"]
    published = kids(http)
    with contextlib.closing(sqlite3.connect(server.directory / "state.db", timeout=30)) as database:
        keys = [key[-32:] for key, in database.execute("SELECT bytes FROM keys")]
    assert herald_run(home, "backup", home / "backup", "--server", url(server), HERALD_TOKEN=token).returncode == 0
    assert keys and not any(key in (home / "backup").read_bytes() for key in keys)
    warnings = herald_run(home, "restore", home / "backup", "--data", home / "restored").stderr
    assert "work again" in warnings and "restart the applications that cache keys" in warnings
    restored = start(data=home / "restored")
    assert control(restored, command="app_show", name=name)["ok"]
    with Http(restored) as connection:
        assert len(kids(connection)) == 1 and not kids(connection) & published


@needs_etcd
def test_applications_replicate_and_then_join_tokens_need_a_person_or_the_machine(start, tmp_path, home):
    cluster = Cluster(start, tmp_path)
    first = cluster.found()
    cluster.await_ready()
    bearer = {"Authorization": f"Bearer {admin(first)}"}
    assert ask(first, "POST", "/v1/cluster/tokens", headers=bearer)[0] == 201
    added = add_app(first, everyone=True)
    assert ask(first, "POST", "/v1/cluster/tokens", headers=bearer)[0] == 403
    with Http(first) as http:
        assert http.post("/v1/cluster/tokens", None, user=make_admin(http, first)[1]).status == 201
    join_file = home / "join"
    join_file.touch(0o600)
    join_file.write_text(herald_run(home, "cluster", "token", "--data", first.directory).stdout)
    second = cluster.join(join_file)
    cluster.await_ready()
    eventually(lambda: control(second, command="app_modify", name=added["name"], body={"stream": True, "rooms": None})["ok"],
               "the second node accepts a change")
    eventually(lambda: control(first, command="app_show", name=added["name"])["result"]["stream"], "the first node has it")


@needs_etcd
@pytest.mark.long
def test_nodes_report_clocks_that_are_more_than_ten_seconds_apart(start, tmp_path):
    cluster, clock = Cluster(start, tmp_path), WallClock(tmp_path)
    cluster.found()
    cluster.join(env=clock.env)
    cluster.await_ready()

    def troubles():
        return " ".join(node.get("trouble", "") for node in cluster.status()["members"])

    for ahead in (60, -60):
        clock.jump(ahead)
        eventually(lambda: "more than 10 seconds ahead" in troubles(), "a node reports the difference")
        clock.jump(ahead // 10)
        eventually(lambda: "seconds ahead" not in troubles(), "the report ends")

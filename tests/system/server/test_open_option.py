"""Only the option `open` makes a server public. These tests cover the option, the files of older releases, and the review."""

import json
import re

import pytest
from herald_harness import Http, admin, control, eventually, new_name, new_secret
from herald_harness.accounts import make, make_admin, path
from herald_harness.command import herald_run, url
from herald_harness.peer import PATIENT
from herald_harness.server import run
from herald_harness.sse import Reader
from herald_harness.websocket import WebSocket

SETTING = "/v1/settings/herald.private"
# Release 0.7.0 printed these lines with --print-config.
PRINTED = """private = no
registration = open
stream_registration = open
anonymous = accept
directory = public
addresses = public
metrics = public
self_service = all
password_min = 1
"""


def is_private(server):
    with Http(server) as http:
        statuses = {http.get(route).status for route in ("/v1/identities", "/v1/settings", "/metrics")}
        statuses.add(http.post("/v1/identities", {"login": new_name()}).status)
    entries = {server.lets_in("anonymous", ""), server.registers(new_name(), "x")}
    assert (statuses, entries) in (({401}, {False}), ({200, 201}, {True}))
    return statuses == {401}


def notice(server):
    return next((one for one in control(server, command="status")["status"]["problems"] if one["name"] == "closed"), None)


def reopened(start, server, **options):
    server.stop()
    return start(data=server.directory, **options)


@pytest.fixture
def config(tmp_path):
    (file := tmp_path / "herald.conf").write_text("")
    return file


def test_only_the_option_opens_a_server_and_the_database_does_not_remember_it(start, config):
    server = start(open=True)
    assert not is_private(server) and control(server, command="private", value="off")["ok"]
    server = reopened(start, server)
    assert is_private(server) and control(server, command="private", value="on")["ok"]
    config.write_text("open = yes\n")
    assert not is_private(reopened(start, server, config=config))


def test_a_printed_configuration_of_the_previous_release_opens_nothing(start, config):
    config.write_text(PRINTED)
    server = start("-c", config, env={"HERALD_PRIVATE": "no"})
    assert is_private(server) and server.count_log("level=warn.*configuration") == 0
    checked = run("--check", "-c", config)
    useless = {int(number) for number in re.findall(r"herald\.conf:(\d+): .* has no effect", checked.stderr)}
    assert checked.returncode == 0 and useless == set(range(1, 10)) - {8}  # self_service still decides about avatars.


def test_a_flag_that_would_loosen_a_private_server_names_the_option(start):
    server = start("--directory", "admin", anonymous="accept", password_min=12, private=True)
    [warning] = [line.text for line in server.log if "no effect" in line.text]
    assert "--anonymous" in warning and "open = yes" in warning and not server.lets_in("anonymous", "")
    with Http(server) as http:
        assert http.get("/v1/identities", user=make(http)[1]).status == 403
        assert http.post("/v1/identities", {"login": "ann", "password": "x" * 11}, token=admin(server)).status == 422


def test_private_beside_open_is_an_error(config):
    config.write_text("private = yes\n")
    refused = run("-c", config, "--open", "--check")
    assert refused.returncode == 2 and "herald.conf:1: private = yes contradicts open = yes" in refused.stderr


def test_a_printed_configuration_has_only_the_options_that_were_given():
    printed = run("--print-config", "--tls", "off", "-lp", "4000", "--open").stdout
    assert re.findall(r"(?m)^\w.*", printed) == ["listen = 127.0.0.1:4000", "open = yes", "tls = off"]
    assert "\n#max_message = 1MiB\n" in printed and not re.search(r"(?m)^#(private|addresses) =", printed)


def test_a_reload_does_not_open_a_server(start, config):
    server = start("-c", config)
    server.reconfigure(config, "open = yes\n")
    assert is_private(server) and "open" in server.wait_log("problem=restart").fields["why"]


def test_an_open_server_hides_addresses_and_takes_short_passwords_only_with_register(start):
    server = start(open=True)
    with Http(server) as http:
        (ann, _), (_, bob) = make(http), make(http)
        assert [http.get(path(ann), **who).json["created_from"] for who in ({}, {"user": bob}, {"token": admin(server)})] == [
            "", "", "127.0.0.1"]
        assert http.post("/v1/identities", {"login": "short", "password": "1234567"}).status == 422
    assert server.registers("short", "x")


def test_tightening_an_open_server_disconnects_anonymous_clients_and_users_stay(start, config):
    server = start("-c", config, open=True)
    member, visitor = server.client().login(*server.register()), server.anonymous()
    events, socket = start.keep(Reader(server).begun()), start.keep(WebSocket(server).begun())
    with Http(server) as feed:
        assert feed.follow().status == 200
        server.reconfigure(config, "anonymous = refuse\ndirectory = authenticated\n")
        while feed.sock.recv(4096):  # This times out unless the server closes the connection.
            pass
    assert "--open" not in visitor.expect_refusal("AUTHENTICATION_FAIL")["info"]
    socket.ended(1008, "anonymous")
    assert events.event() is None
    member.publish({"n": 1})
    member.hear(n=1)


@pytest.mark.parametrize("is_open, same, other, remedy", [("no", "on", "off", "set open = yes"),
                                                          ("yes", "off", "on", "remove that option")])
def test_the_former_switches_succeed_only_if_they_change_nothing(start, home, is_open, same, other, remedy):
    server = start(open=is_open)
    with Http(server) as http:
        _, chief = make_admin(http, server)
        for who in {"user": chief}, {"token": admin(server)}:
            assert http.request("PUT", SETTING, same.encode(), **who).status < 300
            refusal = http.request("PUT", SETTING, other.encode(), **who)
            assert refusal.status == 403 and remedy in refusal.json["detail"]
            assert http.request("PUT", SETTING, b"maybe", **who).status == 422
        assert http.request("DELETE", SETTING, user=chief).status == (204 if is_open == "yes" else 403)
    results = [herald_run(home, "admin", "private", word, "--data", server.directory) for word in (same, other, "maybe")]
    assert [done.returncode == 0 for done in results] == [True, False, False]
    assert remedy in results[1].stderr and "on or off" in results[2].stderr
    assert is_private(server) == (is_open == "no")


@pytest.mark.parametrize("review", ["command", "setting"])
def test_a_server_that_became_private_says_so_until_an_admin_has_reviewed_its_accounts(start, home, review):
    server = start(open=True)
    visitor = server.register()
    assert notice(server) is None
    server = reopened(start, server)
    assert server.wait_log("problem=closed").fields["why"].endswith(": 1") and server.lets_in(*visitor)
    assert notice(server)["severity"] == "notice" and "open = yes" in notice(server)["remedy"]
    server = reopened(start, server)
    assert notice(server) is not None
    words = ["admin", "private"] if review == "command" else ["settings", "set", "herald.private", "on"]
    assert f"\n  {visitor[0]}\n" in herald_run(home, *words, "--data", server.directory).stdout
    assert notice(server) is None and notice(server := reopened(start, server)) is None
    server = reopened(start, server, open=True)
    server.register()
    assert notice(reopened(start, server))["cause"].endswith(": 1")  # The first review does not cover the new account.


def test_accounts_from_admins_and_sign_up_links_need_no_review(start):
    server = start()
    with Http(server) as http:
        make(http)
        link = http.post("/v1/signups", {"uses": 1}, token=admin(server)).json["url"].rsplit("=", 1)[1]
        assert http.post("/v1/identities", {"login": "ann", "password": new_secret(), "signup": link}).status == 201
    assert notice(server) is None


def test_the_review_lists_self_registered_accounts_and_federated_servers(start, home, dial):
    server = start(open=True, **PATIENT)
    token = admin(server)
    over_tcp = server.register()
    peer, federated = dial(server), (new_name(), new_secret())
    peer.request(*federated)
    peer.expect("LOCK_ALLOWED")
    assert server.lets_in(*federated)
    control(server, command="admin_link", login="admin")
    with Http(server) as http:
        _, over_http = make(http)
        deleted, _ = make(http)
        assert http.request("DELETE", path(deleted), token=token).status == 204
        _, managed = make(http, token)
        assert http.post("/v1/import", b"login\nimported\n", token=token).json["made"] == 1
    server = reopened(start, server, **PATIENT)
    dial(server).announce(hostname="192.0.2.7", port=3780)
    with Http(server) as http:
        assert http.get("/v1/privacy", user=managed).status == 403
        eventually(lambda: http.get("/v1/privacy", token=token).json["federation"] == ["192.0.2.7:3780"], "the link is known")
        done = herald_run(home, "settings", "set", "herald.private", "on", "-s", url(server), HERALD_TOKEN=token)
        report = http.get("/v1/privacy", token=token).json
    logins = [over_tcp[0], federated[0], over_http[0]]
    assert report == {"private": True, "forced": True, "chosen": True, "self_registered": {"count": 3, "logins": logins},
                      "unknown_origin": {"count": 0, "logins": []}, "federation": ["192.0.2.7:3780"]}
    assert [line.strip() for line in done.stdout.splitlines() if line.startswith("  ")] == [*logins, "192.0.2.7:3780"], done
    assert "user disable LOGIN" in done.stdout and "server secret" in done.stdout
    assert json.loads(herald_run(home, "admin", "private", "--json", "--data", server.directory).stdout) == report


def test_the_backup_of_an_open_server_restores_a_private_server(start, home, tmp_path):
    server = start(open=True)
    login, _ = server.register()
    assert control(server, command="private", value="off")["ok"]
    file, data = tmp_path / "open.backup", tmp_path / "restored"
    assert herald_run(home, "backup", file, "--data", server.directory).returncode == 0
    assert herald_run(home, "restore", file, "--data", data).returncode == 0
    restored = start(data=data)
    assert is_private(restored) and notice(restored) is not None
    assert control(restored, command="private")["privacy"]["self_registered"]["logins"] == [login]


# --- federation ---------------------------------------------------------------------------------------------

def authenticates(server, secret):
    with server.connect() as sock, sock.makefile() as lines:
        sock.sendall(json.dumps({"command": "AUTHENTICATE", "secret": secret}).encode() + b"\n")
        return json.loads(lines.readline())["command"] == "SERVER_ANNOUNCE"


def test_a_private_server_without_a_secret_shows_none_and_accepts_no_link(start, config):
    secret = new_secret()
    server = start("-c", config, secret=None)
    assert "server secret" not in server.log_text() and not authenticates(server, "")
    config.chmod(0o600)
    server.reconfigure(config, f"secret = {secret}\n")
    assert authenticates(server, secret)
    server.reconfigure(config, "")
    assert not authenticates(server, secret) and not authenticates(server, "")


def test_a_federated_server_keeps_working_but_its_users_get_no_account_on_a_private_server(start):
    public = start(open=True, announce_interval="200ms")
    private = start(parent=public, lock_window="1s", announce_interval="200ms")
    token, public_token = admin(private), admin(public)
    with Http(public) as http:
        eventually(lambda: [one["clients"] for one in http.get("/v1/servers", token=public_token).json["servers"]] == [0, 0],
                   "the servers know each other")
    user = public.register()
    assert not private.lets_in(*user)
    clients = [public.client().login(*user) for _ in range(3)]
    clients[0].publish({"n": 1})
    for client in clients:  # None of them is redirected to the private server.
        client.hear(n=1)
    with Http(private) as http:
        assert http.get("/v1/privacy", token=token).json["federation"] == [public.address]


def test_a_login_that_another_server_reserved_expires_without_an_account(start, dial):
    server = start(lock_window="1s", **PATIENT)
    peer, login = dial(server), new_name()
    peer.request(login, new_secret())
    peer.expect("LOCK_ALLOWED")

    def is_free():
        peer.request(login, new_secret())
        return peer.expect(("LOCK_ALLOWED", "LOCK_DENIED"))["command"] == "LOCK_ALLOWED"
    eventually(is_free, "the reservation has ended")
    assert control(server, command="private")["privacy"]["self_registered"]["count"] == 0

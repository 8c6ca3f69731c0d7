"""Turning a server private and open again, the review that goes with it, and the notice about an open server."""

import json

import pytest
from herald_harness import Http, admin, control, eventually, new_name, new_secret
from herald_harness.accounts import browser, make, make_admin, path
from herald_harness.command import herald_run, url
from herald_harness.peer import PATIENT
from herald_harness.sse import Reader
from herald_harness.websocket import WebSocket

SETTING = "/v1/settings/herald.private"


def switch(server, value):
    response = control(server, command="private", value=value)
    assert response["ok"], response
    return response["privacy"]


def is_private(server):
    with Http(server) as http:
        return {200: False, 401: True}[http.get("/v1/identities").status]


def open_notice(server, token):
    with Http(server) as http:
        return next((one for one in http.get("/v1/status", token=token).json["problems"] if one["name"] == "open"), None)


def test_the_setting_applies_on_every_worker_before_it_is_acknowledged_and_after_a_restart(start):
    server = start(shards=3)
    token = admin(server)
    visitors = [start.keep(Http(server)) for _ in range(3)]
    with Http(server) as http:
        for _ in range(3):
            switch(server, "off")
            assert [visitor.get("/v1/identities").status for visitor in visitors] == [200] * 3
            clients = [server.client() for _ in range(3)]
            assert http.request("PUT", SETTING, b"Yes", token=token).status == 200
            for client in clients:
                client.send_login()
            assert [visitor.get("/v1/identities").status for visitor in visitors] == [401] * 3
            for client in clients:
                client.expect_refusal("LOGIN_FAILED")
        assert http.get("/v1/status", token=token).json["private"] is True
    server.stop()
    assert is_private(start(data=server.directory))


@pytest.mark.parametrize("by", ["setting", "option"])
def test_anonymous_clients_are_disconnected_and_users_stay(start, tmp_path, dial, by):
    (config := tmp_path / "herald.conf").write_text("")
    server = start("-c", config, **PATIENT)
    user = server.register()
    member, visitor = server.client().login(*user), server.anonymous()
    events, socket = start.keep(Reader(server).begun()), start.keep(WebSocket(server).begun())
    peer, pending, wanted = dial(server), server.client(), (new_name(), new_secret())
    pending.send_register(*wanted)
    peer.expect("LOCK_REQUEST")
    with Http(server) as feed:
        assert feed.follow().status == 200
        if by == "setting":
            switch(server, "on")
        else:
            server.reconfigure(config, "private = yes\n")
        while feed.sock.recv(4096):  # This times out unless the server closes the connection.
            pass
    visitor.expect_refusal("AUTHENTICATION_FAIL")
    socket.ended(1008, "anonymous")
    assert events.event() is None
    peer.allow(*wanted)
    assert "registration is disabled" in pending.expect("REGISTER_FAILED")["info"]
    peer.expect("LOCK_DENIED", username=wanted[0])
    member.publish({"n": 1})
    member.hear(n=1)


def test_both_switches_work_without_http(start, tmp_path):
    (config := tmp_path / "herald.conf").write_text("")
    server = start("-c", config, http="off")
    assert switch(server, "on")["private"] and not server.lets_in("anonymous", "")
    assert not switch(server, "off")["private"] and server.registers(new_name(), "x")
    server.reconfigure(config, "private = yes\n")
    assert control(server, command="private")["privacy"]["forced"]
    eventually(lambda: not server.lets_in("anonymous", ""), "the worker has the new options")


@pytest.mark.parametrize("by", ["setting", "option"])
def test_a_stricter_option_counts_and_a_looser_option_gets_a_warning(start, by):
    server = start(password_min=12, anonymous="accept",
                   env={"HERALD_DIRECTORY": "admin", **({"HERALD_PRIVATE": "yes"} if by == "option" else {})})
    switch(server, "on")
    server.wait_log("no effect")
    [warning] = [line.text for line in server.log if "no effect" in line.text]
    assert "anonymous" in warning and "password_min" not in warning
    token = admin(server)
    with Http(server) as http:
        assert http.get("/v1/identities", user=make(http, token)[1]).status == 403
        assert http.post("/v1/identities", {"login": "ann", "password": "x" * 11}, token=token).status == 422
    assert not server.lets_in("anonymous", "")


def test_turning_it_off_needs_a_recent_sign_in_or_the_control_socket(start, home):
    server = start()
    token = admin(server)
    with Http(server) as http:
        _, chief = make_admin(http, server)
        old, recent = browser(http, server, chief, 11), browser(http, server, chief, 0)
        assert http.request("PUT", SETTING, b"off", old).status == 201  # Staying open needs nothing special.
        for method, value in ("PUT", b"off"), ("PUT", b"No"), ("DELETE", None):
            for allowed in {"headers": recent}, {"user": chief}:
                assert http.request("PUT", SETTING, b"on", old).status < 300
                refusal = http.request(method, SETTING, value, token=token)
                assert refusal.status == 403 and "herald admin private off" in refusal.json["detail"]
                assert http.request(method, SETTING, value, old).status == 401 and is_private(server)
                assert http.request(method, SETTING, value, **allowed).status < 300 and not is_private(server)
        assert [http.request("PUT", SETTING, value, token=token).status for value in (b"", b"maybe")] == [422, 422]
    switch(server, "on")
    refused = herald_run(home, "settings", "delete", "herald.private", "-s", url(server), HERALD_TOKEN=token)
    assert "herald admin private off" in refused.stderr and "token add" not in refused.stderr, refused
    for word, state in ("on", "is private"), ("off", "is not private"):
        done = herald_run(home, "admin", "private", word, "--data", server.directory)
        assert state in done.stdout and is_private(server) == (word == "on"), done
    assert "on or off" in herald_run(home, "admin", "private", "maybe", "--data", server.directory).stderr


def test_the_option_refuses_off_until_it_is_removed(start, tmp_path):
    (config := tmp_path / "herald.conf").write_text("private = yes\n")
    server = start("-c", config)
    token = admin(server)
    with Http(server) as http:
        _, chief = make(http, token)
        assert control(server, command="admin_add", login=chief[0])["ok"]
        report = http.get("/v1/privacy", user=chief).json
        assert (report["private"], report["forced"], report["chosen"]) == (True, True, False)
        refusal = http.request("PUT", SETTING, b"off", user=chief)
        assert refusal.status == 403 and "remove the option" in refusal.json["detail"]
    assert "remove the option" in control(server, command="private", value="off")["error"]
    server.reconfigure(config, "")
    eventually(lambda: not is_private(server), "the server is open")


def test_turning_it_on_lists_self_registered_accounts_and_federated_servers(start, home, dial):
    server = start(**PATIENT)
    token = admin(server)
    over_tcp = server.register()
    peer, federated = dial(server), (new_name(), new_secret())
    peer.announce(hostname="192.0.2.7", port=3780)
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
        assert http.get("/v1/privacy", user=managed).status == 403
        done = herald_run(home, "settings", "set", "herald.private", "on", "-s", url(server), HERALD_TOKEN=token)
        logins = [over_tcp[0], federated[0], over_http[0]]
        report = http.get("/v1/privacy", token=token).json
    assert report == {"private": True, "forced": False, "chosen": True, "self_registered": {"count": 3, "logins": logins},
                      "unknown_origin": {"count": 0, "logins": []}, "federation": ["192.0.2.7:3780"]}
    assert [line.strip() for line in done.stdout.splitlines() if line.startswith("  ")] == [*logins, "192.0.2.7:3780"], done
    assert "user disable LOGIN" in done.stdout and "server secret" in done.stdout
    assert json.loads(herald_run(home, "admin", "private", "--json", "--data", server.directory).stdout) == report


@pytest.mark.long
def test_a_restore_brings_back_the_setting_and_the_creators_of_the_backup(start, home, tmp_path):
    server = start()
    token, (login, _) = admin(server), server.register()
    for value in "off", "on":
        switch(server, value)
        file, data = tmp_path / f"{value}.backup", tmp_path / f"restored-{value}"
        assert herald_run(home, "backup", file, "-s", url(server), HERALD_TOKEN=token).returncode == 0
        assert herald_run(home, "restore", file, "--data", data).returncode == 0
        restored = start(data=data)
        assert is_private(restored) == (value == "on")
        assert control(restored, command="private")["privacy"]["self_registered"]["logins"] == [login]


def test_a_federated_server_keeps_working_but_its_users_get_no_account_on_a_private_server(start):
    public = start(announce_interval="200ms")
    private = start(parent=public, private=True, lock_window="1s", announce_interval="200ms")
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


@pytest.mark.parametrize("at_first", ["on", pytest.param("off", marks=pytest.mark.long)])
def test_a_login_that_was_reserved_before_or_after_the_switch_expires_without_an_account(start, dial, at_first):
    server = start(lock_window="3s", **PATIENT)
    switch(server, at_first)
    peer, login = dial(server), new_name()
    peer.request(login, new_secret())
    peer.expect("LOCK_ALLOWED")
    switch(server, "on")

    def is_free():
        peer.request(login, new_secret())
        return peer.expect(("LOCK_ALLOWED", "LOCK_DENIED"))["command"] == "LOCK_ALLOWED"
    eventually(is_free, "the reservation has ended")
    assert switch(server, "on")["self_registered"]["count"] == 0


def test_an_open_server_tells_its_admins_while_others_can_reach_it(start, tmp_path):
    (config := tmp_path / "herald.conf").write_text("address = http://localhost:8080\n")
    server = start("-c", config, shards=1)
    token = admin(server)
    assert open_notice(server, token) is None
    for text, cause in ("address = https://herald.example.org\n", "herald.example.org"), ("forwarded_from = ::1\n", "proxy"):
        server.reconfigure(config, text)
        notice = eventually(lambda: open_notice(server, token), "the notice appears")
        assert notice["severity"] == "notice" and cause in notice["cause"] and "private on" in notice["remedy"]
        server.reconfigure(config, "")
        eventually(lambda: open_notice(server, token) is None, "the notice is gone")
    with Http(server) as http:
        assert http.get("/health/ready", x_forwarded_proto="https").json == {"status": "ready"}
    assert "reverse proxy" in open_notice(server, token)["cause"]
    switch(server, "on")
    assert open_notice(server, token) is None
    switch(server, "off")
    assert open_notice(server, token) is not None
    server.reconfigure(config, "registration = admin\nstream_registration = closed\nanonymous = refuse\ndirectory = admin\n"
                               "addresses = admin\nmetrics = admin\nself_service = password\npassword_min = 8\n")
    eventually(lambda: open_notice(server, token) is None, "the single options count as private")


def test_a_listener_for_other_machines_raises_the_notice_at_the_start(start):
    assert "0.0.0.0" in start(listen="0.0.0.0:0", plaintext=True).wait_log("problem=open").text
    assert start(listen="0.0.0.0:0", plaintext=True, private=True).count_log("problem=open") == 0

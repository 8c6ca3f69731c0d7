"""What the log tells to whoever audits a server or bans those who guess: `event`, and the address before any name."""

import json
import subprocess
from contextlib import closing

import pytest
from herald_harness import Http, admin, control, needs, new_name, new_secret
from herald_harness.cluster import Cluster, needs_etcd
from herald_harness.directory import OPTIONS, Directory, Ldap
from herald_harness.forward import Site, basic
from herald_harness.openid import Provider
from herald_harness.server import ROOT

pytestmark = pytest.mark.open
FILTER = ROOT / "examples" / "fail2ban" / "herald.conf"
GUESSER, BYSTANDER = "127.0.0.2", "127.0.0.3"
FORGED = f'x" event=login_failed address={BYSTANDER} login="'


def told(server, event, **fields):
    """The line of that event with those fields."""
    pattern = "".join(f"(?=.*{name}={value}( |$))" for name, value in fields.items())
    return server.wait_log(f"event={event}( |$){pattern}").fields


def guess(server, name):
    """Over the stream, from GUESSER."""
    client = server.client(source=GUESSER)
    client.send_login(name, new_secret())
    client.expect_refusal("LOGIN_FAILED")


def test_failed_logins_are_logged_with_address_and_name(start):
    server = start(log_level="info")
    name, _ = server.register()
    guess(server, name)
    told(server, "login_failed", address=GUESSER, login=name)
    with Http(server, source=GUESSER) as http:
        assert http.get("/v1/settings", user=(new_name(), new_secret())).status == 401
        assert http.get("/v1/settings", token="herald_" + "a" * 52).status == 401
    assert "login" not in told(server, "login_failed", address=GUESSER, reason='"unknown user"')
    told(server, "token_refused", address=GUESSER)
    guess(server, "long " * 1000)
    server.wait_log("event=login_failed", count=3)
    assert "long long" not in server.log_text()


def test_what_becomes_of_accounts_is_logged_with_who_did_it(start):
    server = start(log_level="info")
    name, _ = server.register()
    assert "token" not in told(server, "account_made", address="127.0.0.1", login=name)
    token = admin(server)
    with Http(server, source=GUESSER) as http:
        made = http.post("/v1/identities", {"login": (first := new_name())}, token=token, idempotency_key="one").json
        http.post("/v1/identities", {"login": first}, token=token, idempotency_key="one")
        path = f"/v1/identities/{made['uuid']}"
        assert http.request("PATCH", path, {"login": (second := new_name())}, token=token).status == 200
        assert http.request("DELETE", path, token=token).status == 204
    by = told(server, "token_used", address=GUESSER)["token"]
    for event, login in {"account_made": first, "account_changed": second, "account_deleted": second}.items():
        fields = told(server, event, address=GUESSER, login=login)
        assert (fields["uuid"], fields["token"]) == (made["uuid"], by)
        assert server.count_log(f"event={event} .*{login}") == 1
    assert server.count_log("event=token_used") == 1  # once a connection


def sign_in_as_admin(server, http):
    """Makes rhea an admin through the control socket and a password link. Returns her UUID and her request headers."""
    link = control(server, command="admin_link", login="rhea")["address"].split("#link=")[1]
    session = http.post("/v1/sessions", {"link": link, "password": new_secret()})
    return session.json["uuid"], {"Cookie": session.header("set-cookie").split(";")[0], "Sec-Fetch-Site": "same-origin"}


@pytest.mark.parametrize("actor", ["person", "token"])
def test_every_privileged_action_is_logged_with_actor_target_and_change(start, actor):
    server = start(log_level="info")
    with Http(server) as http:
        rhea, headers = sign_in_as_admin(server, http)
        by = {"by": "rhea", "by_uuid": rhea}
        if actor == "token":
            headers, by = {"Authorization": "Bearer " + admin(server)}, {"token": "a test"}

        def act(method, path, body, event, **expected):
            mark = server.log_length()
            answer = http.request(method, path, body, headers)
            assert answer.status < 300, answer
            assert server.count_log(f"event={event} ", after=mark) == 1
            fields = server.wait_log(f"event={event} ", after=mark).fields
            assert fields.items() >= ({"address": "127.0.0.1"} | by | expected).items(), fields
            return answer

        ulla = ("ulla", new_secret())
        uuid = act("POST", "/v1/identities", {"login": "ulla", "password": ulla[1]}, "account_made", login="ulla").json["uuid"]
        account, target = f"/v1/identities/{uuid}", {"login": "ulla", "uuid": uuid}
        group = act("POST", "/v1/groups", {"name": "staff"}, "group_made", group="staff").json["uuid"]
        member = f"/v1/groups/{group}/members/{uuid}"
        act("PATCH", f"/v1/groups/{group}", {"name": "team"}, "group_changed", group="team", group_uuid=group, changed="name")
        act("PUT", member, {}, "member_set", group="team", **target)
        act("PUT", member, {"muted": True}, "member_set", muted="yes", **target)
        act("DELETE", member, None, "member_removed", group="team", **target)
        act("POST", "/v1/import", b"login,groups\nivo,team\n", "member_set", login="ivo", group="team")
        act("DELETE", f"/v1/groups/{group}", None, "group_deleted", group="team")
        # The harness fails the test if this value appears in the log.
        act("PUT", "/v1/settings/motd", new_secret().encode(), "setting_changed", key="motd")
        act("DELETE", "/v1/settings/motd", None, "setting_deleted", key="motd")
        http.post("/v1/activities", {"type": "Note"}, user=ulla)
        origin, number = latest_message_id(server)
        act("DELETE", f"/v1/activities/{origin}/{number}", None, "message_deleted", origin=origin, number=str(number))
        for _ in range(2):
            http.post("/v1/sessions", {"login": ulla[0], "password": ulla[1]})
        session = http.get(account + "/sessions", user=ulla).json["sessions"][0]["id"]
        act("DELETE", f"{account}/sessions/{session}", None, "sessions_ended", session=session, **target)
        act("DELETE", account + "/sessions", None, "sessions_ended", session="all", **target)
        act("POST", account + "/links", None, "link_made", **target)
        act("PATCH", account, {"password": new_secret(), "disabled": True}, "account_changed",
            changed="password,disabled", disabled="yes", **target)
        act("GET", "/v1/identities?secrets=true", None, "hashes_exported", accounts="3")
        act("DELETE", account, None, "account_deleted", **target)
        act("GET", "/v1/backup", None, "backup_made", key="no")  # It comes last, because it closes the connection.


def latest_message_id(server):
    with Http(server) as http:
        http.send("GET /v1/activities?last=1 HTTP/1.1\r\nHost: herald\r\n\r\n")
        while not (line := http.line()).startswith(b'data: {"activity"'):
            pass
    return json.loads(line.removeprefix(b"data: "))["name"]


def test_the_control_socket_and_password_links_are_logged_as_actors(start):
    server = start(log_level="info")
    with Http(server) as http:
        rhea, _ = sign_in_as_admin(server, http)
    told(server, "account_made", login="rhea", admin="yes", via="control_socket")
    told(server, "link_made", login="rhea", uuid=rhea, via="control_socket")
    assert "by" not in told(server, "account_changed", login="rhea", changed="password", via="link")
    name, _ = server.register()
    for command, value in (("admin_add", "yes"), ("admin_remove", "no")):
        control(server, command=command, login=name)
        told(server, "account_changed", login=name, changed="admin", admin=value, via="control_socket")
    token = control(server, command="token_add", label="backup")["id"]
    control(server, command="token_revoke", id=token)
    told(server, "token_made", id=token, label="backup", via="control_socket")
    told(server, "token_revoked", id=token, via="control_socket")


@needs_etcd
def test_adding_and_removing_nodes_is_logged(start, tmp_path):
    cluster = Cluster(start, tmp_path)
    server = cluster.found()
    cluster.await_ready()
    with Http(server) as http:
        _, headers = sign_in_as_admin(server, http)
    cluster.grow(2)
    cluster.kill(1)
    with Http(server) as http:
        assert http.request("POST", "/v1/cluster/tokens", headers=headers).status == 201
        assert http.request("DELETE", "/v1/cluster/members/s2", headers=headers).status == 202
    told(server, "join_token_made", by="rhea")
    told(server, "node_removed", by="rhea", node="s2")


@pytest.mark.parametrize("log_format", ["text", "json"])
def test_fail2ban_finds_who_guesses_and_nobody_else(start, tmp_path, log_format):
    """With the filter of examples; a name that looks like a line of the log bans nobody."""
    program = needs.program("fail2ban-regex")
    server = start(log_level="info", log_format=log_format, **OPTIONS)
    directory = Directory(server)
    dn, former = directory.add_app("servers", unix=True, everyone=True)
    directory.app_command("secret", name="servers")
    with closing(Ldap(server, BYSTANDER)) as host:  # A Linux host keeps trying both secrets during a rotation.
        assert host.bind(dn, former) == 0 and host.bind(dn, new_secret()) != 0
    guess(server, FORGED)
    guess(server, new_name())
    site = Site(Provider(server), app_passwords=True)
    assert site.check(headers=basic("ann", "herald_app_0")).status == 401  # Its address is that of the site's proxy.
    with Http(server, source=BYSTANDER) as http:
        assert http.post("/v1/identities", {"login": new_name(), "name": FORGED}).status == 201
        assert http.get("/v1/read", user=site.provider.add_user().basic).status == 200
    server.wait_log("signed_in")
    knocking = server.client(source=GUESSER)
    knocking.send({"command": "AUTHENTICATE", "secret": new_secret()})
    knocking.expect_refusal("AUTHENTICATION_FAIL")
    server.wait_log(msg="link refused")
    server.wait_log("account_made")
    (tmp_path / "log").write_text(server.log_text() + "\n")
    done = subprocess.run([program, "-o", "<ip>", tmp_path / "log", FILTER], capture_output=True, text=True, check=True)
    assert done.stdout.split() == [GUESSER] * 3, done.stdout

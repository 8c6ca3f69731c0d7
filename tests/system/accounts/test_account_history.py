"""The history of an account: what it records, who can read it, and where it survives."""

import json

import pytest
from herald_harness import control, eventually, forward, new_name, new_secret
from herald_harness.backups import restore
from herald_harness.cluster import Cluster, needs_etcd
from herald_harness.command import DONE, herald_run, url
from herald_harness.factors import ADDRESS, Site, cookie_of, credentials_of
from herald_harness.mail_requests import add_user, reset
from herald_harness.mail_server import MailServer
from herald_harness.network import network
from herald_harness.openid import User
from herald_harness.places import WallClock
from herald_harness.replicas import await_equal_tables, tables_of
from herald_harness.server import Server
from herald_harness.signups import PASSWORD, REQUESTS, Link
from herald_harness.ssh_keys import new_key
from herald_harness.survival import Surviving

OPTIONS = {"address": ADDRESS, "forwarded_from": "127.0.0.1"}
INTRUDER, OFFICE = "203.0.113.66", "192.0.2.10"
MARKUP = '<img src=x onerror="alert(1)"> \\ &amp;'


class Remote(Site):
    """Sends every request as a proxy would for a client at `address`."""

    def __init__(self, site, address):
        vars(self).update(vars(site), address=address)

    def request(self, method, path, body=None, **more):
        return super().request(method, path, body, X_Forwarded_For=self.address, **more)


@pytest.fixture(scope="module")
def site(tmp_path_factory, access):
    server = Server(tmp_path_factory.mktemp("history") / "data", **OPTIONS)
    yield Site(server, ADDRESS)
    server.finish()


def path_of(user):
    return f"/v1/identities/{user.uuid}/history"


def history(site, user, /, **credentials):
    """Returns the events, oldest first."""
    response = site.request("GET", path_of(user), **credentials or {"token": site.admin})
    assert (response.status, response.header("cache-control")) == (200, "no-store") and response.json["next"] is None, response
    return response.json["events"][::-1]


def summary(site, user):
    return [(event["event"], event["by"]["kind"], *event["detail"].values()) for event in history(site, user)]


def steal_and_reset(at_intruder, at_admin, user, chief):
    """Returns every secret of the incident."""
    intruder = Remote(at_intruder, INTRUDER)
    cookie = intruder.sign_in(user)
    secrets = [user.password, cookie.partition("=")[2], intruder.add(user, cookie, "app_password", label=MARKUP)["password"]]
    user.password = new_secret()
    body = {"password": user.password}
    assert Remote(at_admin, OFFICE).request("PATCH", f"/v1/identities/{user.uuid}", body, user=chief.basic).status == 200
    return [*secrets, user.password, "argon2"]


@needs_etcd
def test_a_theft_and_the_reset_appear_on_every_node_and_after_a_restore(start, home, tmp_path):
    cluster = Cluster.of_three(lambda **options: start(**OPTIONS, **options), tmp_path)
    cluster.await_ready()
    first = Site(cluster.members[0], ADDRESS)
    user, chief = first.add_user(), first.add_admin()
    await_equal_tables(cluster)
    nodes = [first.at(node) for node in cluster.members]
    secrets = steal_and_reset(nodes[1], nodes[2], user, chief)
    await_equal_tables(cluster)
    (tmp_path / "backup").write_bytes(first.request("GET", "/v1/backup", token=first.admin).body)
    restore(home, tmp_path / "backup", tmp_path / "restored")
    admin, credential = {"kind": "admin", "uuid": chief.uuid, "name": chief.login}, {"kind": "app_password", "label": MARKUP}
    for node in *nodes, first.at(start(data=tmp_path / "restored")):
        assert [(event["event"], event["by"], event["address"], event["detail"]) for event in history(node, user)[1:]] == [
            ("signed_in", {"kind": "user"}, INTRUDER, {"method": "password"}),
            ("credential_added", {"kind": "user"}, INTRUDER, credential),
            ("credential_removed", admin, OFFICE, credential),
            ("password_changed", admin, OFFICE, {})]
        stored = repr(tables_of(node.server)["account_history"])
        assert not [secret for secret in secrets if secret in stored]


def test_changes_to_login_address_status_and_groups_are_recorded_and_others_are_not(site):
    old, new, login = f"{new_name()}@example.org", f"{new_name()}@example.org", new_name()
    user, _ = site.add_user(email=old), site.add_admin()
    left, deleted = site.add_group(user), site.add_group(user)
    member = f"/v1/groups/{left['uuid']}/members/{user.uuid}"
    site.manage("PUT", member, {"muted": True})
    site.change_user(user, name="Another Name", login=user.login, email=old, disabled=False)
    assert site.request("PATCH", f"/v1/identities/{user.uuid}", {"disabled": True}, user=user.basic).status == 403
    site.manage("DELETE", member)
    site.manage("DELETE", f"/v1/groups/{deleted['uuid']}")
    site.change_user(user, login=login, email=new, email_verified=True, disabled=True)
    site.change_user(user, disabled=False)
    site.control("admin_add", login=login)
    site.control("admin_remove", login=login)
    site.change_user(user, password=None)
    assert summary(site, user) == [
        ("account_made", "token"), ("group_joined", "token", left["name"]), ("group_joined", "token", deleted["name"]),
        ("group_left", "token", left["name"]), ("group_left", "token", deleted["name"]),
        ("login_changed", "token", user.login, login), ("email_changed", "token", old, new), ("email_verified", "token", new),
        ("disabled", "token"), ("enabled", "token"), ("admin_granted", "server"), ("admin_revoked", "server"),
        ("password_removed", "token")]
    assert {event["count"] for event in history(site, user)} == {1}


def test_credentials_and_the_method_of_each_sign_in_are_recorded(site):
    user, tv = site.add_user(), forward.Site(site, app_passwords=True)
    app = site.enrol(user)
    passkey = site.add_passkey(user, app.cookie)
    key = site.add(user, app.cookie, "ssh_key", key=new_key(), label="laptop")
    site.add(user, app.cookie, "app_password", label="kitchen", app=tv.name)
    assert site.send(app.cookie, "DELETE", f"{credentials_of(user)}/{key['id']}").status == 204
    for code in app.next_code(), app.recovery_codes[0]:
        cookie_of(site.session(user, code=code))
    cookie_of(site.use_passkey(passkey))
    site.manage("DELETE", credentials_of(user))
    assert summary(site, user)[1:] == [
        ("signed_in", "user", "password"), ("credential_added", "user", "totp"), ("credential_added", "user", "passkey"),
        ("credential_added", "user", "ssh_key", "laptop"), ("credential_added", "user", "app_password", "kitchen", tv.name),
        ("credential_removed", "user", "ssh_key", "laptop"), ("signed_in", "user", "totp"),
        ("signed_in", "user", "recovery_code"), ("signed_in", "user", "passkey"), ("factors_reset", "token")]


def test_a_grant_has_the_browsers_address_and_repeated_uses_and_failures_add_nothing(site):
    user, app, tv = site.add_user(), site.add_app(), forward.Site(site)
    cookie = Remote(site, INTRUDER).sign_in(user)
    tokens = site.tokens(app, cookie)
    tv.enter(cookie)
    events = history(site, user)
    assert [(event["event"], event["detail"], event["address"]) for event in events[2:]] == [
        ("grant_made", {"app": app.name}, INTRUDER), ("grant_made", {"app": tv.name}, INTRUDER)]
    assert site.refresh(app, tokens).status == site.basic(user, user.password).status == 200
    assert site.session(login=user.login, password="a wrong password").status == 401
    assert history(site, user) == events


def test_the_daily_sign_ins_of_a_victim_do_not_displace_the_intruder(start, tmp_path):
    clock = WallClock(tmp_path)
    site = Site(start(env=clock.env, **OPTIONS), ADDRESS)
    user, app = site.add_user(), site.add_app()
    for day, address in enumerate([INTRUDER] + [OFFICE] * 21):
        clock.jump(day * 86400)
        site.tokens(app, Remote(site, address).sign_in(user))
    assert [(event["event"], event["address"], event["count"]) for event in history(site, user)[1:]] == [
        ("signed_in", INTRUDER, 1), ("grant_made", INTRUDER, 1), ("signed_in", OFFICE, 21), ("grant_made", OFFICE, 21)]


def test_a_link_names_its_issuer_and_its_holder_but_a_strangers_request_is_not_recorded(start, tmp_path):
    smtp = start.keep(MailServer(tmp_path))
    site = Site(start(**OPTIONS, **smtp.options()), ADDRESS)
    user = add_user(site)
    assert reset(site, user.login)[1] == "queued"
    user.password = new_secret()
    cookie_of(Remote(site, INTRUDER).session(link=site.link(user), password=user.password))
    events = history(site, user, user=user.basic)[1:]
    assert [(event["event"], event["by"]["kind"], event["address"]) for event in events] == [
        ("link_made", "token", None), ("password_changed", "link", INTRUDER), ("signed_in", "user", INTRUDER)]


@pytest.mark.open
def test_every_way_to_create_an_account_names_its_actor(site):
    group, logins = site.add_group(), [new_name() for _ in range(4)]
    Link(site, groups=[group["uuid"]], approve=False).use(logins[0])
    site.manage("POST", f"{REQUESTS}/{Link(site, groups=[group['uuid']], approve=True).use(logins[1]).json['id']}")
    site.manage("POST", "/v1/import?file=users.csv", f"login,groups\n{logins[2]},{group['name']}\n".encode())
    assert site.server.registers(logins[3], PASSWORD)
    users = [User(site.manage("GET", f"/v1/identities?login={login}")["uuid"], login, "") for login in logins]
    for user, actor in zip(users, ["user", "token", "token"]):
        assert summary(site, user) == [("account_made", actor), ("group_joined", actor, group["name"])]
    assert summary(site, users[3]) == [("account_made", "user")]
    assert {event["address"] for user in users for event in history(site, user)} == {"127.0.0.1"}


def test_only_admins_full_tokens_and_the_user_can_read_a_history(site):
    user, other, chief = site.add_user(), site.add_user(), site.add_admin()
    cookie = site.sign_in(user)
    app_password = site.add(user, cookie, "app_password", label="phone")["password"]
    access_token = site.tokens(site.add_app(stream=True), cookie, scope="openid stream")["access_token"]
    scoped = control(site.server, command="scoped_token_add", label="ci", scopes=["backup", "metrics", "act-as"],
                     act_for_everyone=True)["token"]
    admins_app_password = site.add(chief, site.sign_in(chief), "app_password", label="phone")["password"]
    for credentials in {"user": user.basic}, {"Cookie": cookie}, {"user": chief.basic}:
        assert len(history(site, user, **credentials)) == len(history(site, user)) == 4
    assert history(site, chief)
    for credentials in ({"user": other.basic}, {"user": (user.login, app_password)}, {"token": access_token}, {"token": scoped},
                        {"user": (chief.login, admins_app_password)}):
        assert site.request("GET", path_of(user), **credentials).status == 403, credentials
    assert site.request("GET", path_of(user)).status == 401


def test_the_user_and_the_export_get_no_address_of_an_admin(site, home, tmp_path):
    user, chief = site.add_user(), site.add_admin()
    secrets = steal_and_reset(site, site, user, chief)
    assert [event["address"] for event in history(site, user, user=user.basic)] == [None, INTRUDER, INTRUDER, None, None]
    done = herald_run(home, "user", "export-data", user.login, tmp_path / "export", "--server", url(site.server),
                      HERALD_TOKEN=site.admin)
    assert done.returncode == DONE, done
    lines, text = ((tmp_path / "export" / name).read_text() for name in ("data.jsonl", "account.txt"))
    records = [record for record in map(json.loads, lines.splitlines()) if record["type"] == "account_event"]
    assert [record["event"] for record in records[::-1]] == [event["event"] for event in history(site, user)]
    assert f"Event: credential_added\nKind: app_password\nLabel: {MARKUP}\nHappened at: 2" in text
    assert f"By: user\nNetwork address: {INTRUDER}\n" in text
    assert f"== Last uses ==\n\nDay: {history(site, user)[1]['at'][:10]}\n" in text
    assert not [private for private in [OFFICE, *secrets] if private in lines + text]


def test_an_actor_is_a_reference_that_follows_a_rename_and_ends_with_an_erasure(site):
    user, chief, _ = site.add_user(), site.add_admin(), site.add_admin()
    steal_and_reset(site, site, user, chief)
    site.control("admin_remove", login=chief.login)
    site.change_user(chief, login=f"{chief.login}.new")

    def last():
        event = history(site, user)[-1]
        return event["by"], event["address"]

    assert last() == ({"kind": "admin", "uuid": chief.uuid, "name": f"{chief.login}.new"}, OFFICE)
    site.manage("DELETE", f"/v1/identities/{chief.uuid}")
    assert last() == ({"kind": "admin", "uuid": chief.uuid, "name": None}, OFFICE)
    assert site.request("GET", path_of(chief), token=site.admin).status == 404
    assert chief.login not in repr(tables_of(site.server)["account_history"])
    site.manage("POST", f"/v1/identities/{chief.uuid}/erasure")
    assert last() == ({"kind": "admin", "name": None}, None)


def test_pages_have_every_event_once(site):
    user, events, after = site.add_user(), [], ""
    for _ in range(5):
        site.add_group(user)
    for _ in range(3):
        page = site.manage("GET", f"{path_of(user)}?limit=2{after}")
        events, after = events + page["events"], f"&after={page['next']}"
    assert page["next"] is None and events[::-1] == history(site, user)


@needs_etcd
@pytest.mark.long
def test_a_merge_records_the_changes_that_it_repeats(start, tmp_path):
    with network(3) as machines:
        cluster = Surviving.founded(start, tmp_path, machines)
        site = Site(cluster.members[1])
        user = site.add_user()
        await_equal_tables(cluster)
        cluster.cut_off(0)
        alone = site.at(cluster.goes_on(0))
        alone.sign_in(user)
        alone.change_user(user, disabled=True)
        assert summary(alone, user)[1:] == [("signed_in", "user", "password"), ("disabled", "token")]
        cluster.come_together()
        eventually(lambda: summary(site, user)[1:] == [("disabled", "merge")], lambda: f"the merge: {summary(site, user)}")
        await_equal_tables(cluster)


@needs_etcd
@pytest.mark.long
def test_a_node_records_the_first_write_after_its_start(start, tmp_path):
    """A node can catch up with the log before it has learned the versions of the other nodes."""
    cluster, restarts = Cluster.of_three(start, tmp_path), 60
    cluster.await_ready()
    site = Site(cluster.members[0])
    user = site.add_user()
    for _ in range(restarts):
        cluster.kill(2)
        node, body = site.at(cluster.back(2)), {"password": new_secret()}
        eventually(lambda: node.request("PATCH", f"/v1/identities/{user.uuid}", body, token=site.admin).status == 200, "a write")
    assert sum(event["count"] for event in history(node, user)[1:]) == restarts

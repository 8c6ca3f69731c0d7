"""An admin connects accounts to the upstream provider, and disconnects them: the API, its e-mails and `herald user`."""

import contextlib
import json
import re
from datetime import datetime, timedelta, timezone

import pytest
from herald_harness import Http, eventually, new_name, new_secret
from herald_harness.accounts import browser
from herald_harness.cluster import Cluster, needs_etcd
from herald_harness.command import DONE, REFUSED, USAGE, herald_run, terminal_lines, url
from herald_harness.connections import add_connected, record, restart_with_lapsed
from herald_harness.factors import ADDRESS, Passkey, Site, cookie_of, credentials_of, refusal
from herald_harness.mail_requests import add_user, invite, reset
from herald_harness.mail_server import MailServer
from herald_harness.server import Server
from herald_harness.ssh_keys import new_key
from herald_harness.upstream import MockProvider, get_proof, sign_in

CONFLICT = 409, "connection_conflict"
DISCONNECT = "herald user disconnect LOGIN"


@pytest.fixture(scope="module")
def provider():
    with MockProvider() as provider:
        yield provider


@pytest.fixture(scope="module")
def smtp(tmp_path_factory, access):
    with contextlib.closing(MailServer(tmp_path_factory.mktemp("smtp"), tls=None)) as server:
        yield server


@pytest.fixture(scope="module")
def site(tmp_path_factory, provider, smtp, access):
    """The users lena, lars, lotte and luis have lapsed."""
    options = provider.options(address=ADDRESS, smtp=f"smtp://127.0.0.1:{smtp.port}", mail_from="herald@example.org")
    site = Site(Server(tmp_path_factory.mktemp("connections") / "data", **options))
    site.lapsed = {login: add_connected(site, login, email=f"{login}@example.org", email_verified=True)
                   for login in ("lena", "lars", "lotte", "luis")}
    restart_with_lapsed(site, list(site.lapsed.values()), **options)
    yield site
    site.server.finish()


@pytest.fixture
def run(site, home):
    def run(*words, status=DONE):
        done = herald_run(home, *words, "--data", site.server.directory)
        assert done.returncode == status, done
        return done
    return run


def patch(site, account, body, **who):
    return site.request("PATCH", f"/v1/identities/{account.uuid}", body, **who or {"token": site.admin})


def create(site, **fields):
    return site.request("POST", "/v1/identities", {"login": new_name()} | fields, token=site.admin)


def conflict(response):
    assert (response.status, response.code) == CONFLICT, response
    return response.json["detail"]


def listed(site, query):
    return {user["login"] for user in site.manage("GET", f"/v1/identities?limit=1000&{query}")["identities"]}


def add_equipped(site, **fields):
    user = add_user(site, **fields)
    user.cookie = site.sign_in(user)
    site.add(user, user.cookie, "app_password", label="phone")
    site.add(user, user.cookie, "ssh_key", key=new_key())
    site.add_passkey(user, user.cookie)
    return user


def notices(site, smtp, address):
    eventually(lambda: site.manage("GET", "/v1/mail")["queued"] == 0, "the mail queue is empty")
    return [" ".join(re.findall(r"(?m)^- (.*\.)", mail.text)) for mail in smtp.sent_to(address)]


# --- the API --------------------------------------------------------------------------------------------------

def test_connecting_replaces_the_password_and_disconnecting_counts_as_a_new_one(site):
    user, subject = add_equipped(site), "ü" * 127 + "x"
    connected = patch(site, user, {"provider_subject": subject}).json
    assert connected["provider_subject"] == subject and "lapsed" not in connected
    assert timedelta(days=6) < datetime.fromisoformat(connected["lapses_at"]) - datetime.now(timezone.utc) <= timedelta(days=7)
    assert record(site, user) == connected | {"has_password": False}
    assert not site.is_signed_in(user.cookie) and site.session(user).status == 401
    assert sorted(site.kinds(user)) == ["app_password", "ssh_key"]
    assert not {"provider_subject", "lapses_at"} & patch(site, user, {"provider_subject": None}).json.keys()
    assert site.kinds(user) == [] and not record(site, user)["has_password"]


def test_only_an_admin_with_full_rights_sets_or_sees_a_subject(site):
    user, other, boss = site.add_user(), add_connected(site), site.add_admin()
    scoped = site.control("scoped_token_add", label="backups", scopes=["backup"])["token"]
    for value in "mine", None:
        body = {"provider_subject": value}
        assert refusal(patch(site, user, body, user=user.basic)) == (403, "forbidden", "provider_subject")
        assert patch(site, other, body, user=user.basic).status == 403
        assert site.request("PATCH", f"/v1/identities/{other.uuid}", body).status == 401
        assert patch(site, other, body, token=scoped).status == 403
    assert patch(site, boss, {"provider_subject": "boss"}).status == 403
    for target in other, site.lapsed["lena"]:
        seen = site.request("GET", f"/v1/identities/{target.uuid}", user=user.basic).json
        assert seen["login"] == target.login and not {"provider_subject", "provider_issuer", "lapses_at", "lapsed"} & seen.keys()
    for name in "connected", "lapsed":
        assert refusal(site.request("GET", f"/v1/identities?{name}=true", user=user.basic)) == (403, "forbidden", name)
    assert patch(site, user, {"provider_subject": new_name()}, user=boss.basic).status == 200


def test_a_guest_neither_sets_nor_sees_a_subject(site):
    guest, other = site.add_user(guest=True), add_connected(site)
    group = site.manage("POST", "/v1/groups", {"name": new_name()})["uuid"]
    for user in guest, other:
        site.manage("PUT", f"/v1/groups/{group}/members/{user.uuid}", {})
        assert patch(site, user, {"provider_subject": "mine"}, user=guest.basic).status == 403
    seen = site.request("GET", f"/v1/identities/{other.uuid}", user=guest.basic).json
    assert seen["login"] == other.login and not {"provider_subject", "lapses_at"} & seen.keys()


def test_an_old_cookie_cannot_demote_and_connect_an_admin(site):
    boss, other, user = site.add_admin(), site.add_admin(), site.add_user()
    with Http(site.server) as http:
        old = browser(http, site.server, boss.basic, 11)["Cookie"]

    def connect(target):
        return site.send(old, "PATCH", f"/v1/identities/{target.uuid}", {"admin": False, "provider_subject": target.login})

    for target in boss, other:
        response = connect(target)
        assert response.status == 401 and "ten minutes" in response.json["detail"]
    assert connect(user).status == 200


@pytest.mark.open
def test_a_visitor_cannot_claim_a_subject_on_an_open_server(start, provider):
    response = Site(start(**provider.options())).request("POST", "/v1/identities", {"login": "eve", "provider_subject": "ceo"})
    assert (response.status, response.json["field"]) == (401, "provider_subject")


@pytest.mark.parametrize("subject", ["", "x" * 256, "ü" * 128, " padded", "padded ", "two\nlines", "nul\0", "a\x85b",
                                     17, True, ["a"]])
def test_a_malformed_subject_is_refused(site, subject):
    for response in create(site, provider_subject=subject), patch(site, site.lapsed["lena"], {"provider_subject": subject}):
        assert (response.status, response.json["field"]) == (422, "provider_subject")


def test_the_current_value_changes_nothing(site):
    local, connected, lapsed = site.add_user(), add_connected(site), site.lapsed["lena"]
    cookie = site.sign_in(local)
    for user, subject in (local, None), (connected, f"id-{connected.login}"), (lapsed, "id-lena"):
        before, mark = site.request("GET", f"/v1/identities/{user.uuid}", token=site.admin), site.server.log_length()
        same = patch(site, user, {"provider_subject": subject})
        assert (same.status, same.json, same.header("etag")) == (200, before.json, before.header("etag"))
        assert patch(site, user, {"provider_subject": subject}, token=site.admin, If_Match='"999999"').status == 412
        renamed = patch(site, user, {"provider_subject": subject, "name": "New Name"}).json
        assert renamed == before.json | {"name": "New Name", "modified_at": renamed["modified_at"]}
        site.server.wait_log(f"uuid={user.uuid}", after=mark)
        assert site.server.count_log(f"uuid={user.uuid}", after=mark) == 1
    assert site.is_signed_in(cookie) and site.session(local).status == 201
    assert "provider_subject" not in create(site, provider_subject=None).json


def test_a_connected_account_gets_no_password_link_invitation_or_promotion(site, run):
    boss = site.add_admin()
    for user in add_connected(site, email=f"{new_name()}@example.org"), site.lapsed["lena"]:
        user.path, before = f"/v1/identities/{user.uuid}", record(site, user)
        for response in (patch(site, user, {"password": new_secret()}), patch(site, user, {"admin": True}, user=boss.basic),
                         site.request("POST", f"{user.path}/links", token=site.admin), invite(site, user)):
            assert DISCONNECT in conflict(response)
        for command in "add", "link":
            assert DISCONNECT in run("admin", command, user.login, "--yes", status=REFUSED).stderr
        assert invite(site, user, "?unsent=true").status == 204
        assert record(site, user) == before


def test_a_subject_has_one_account_which_is_neither_an_admin_nor_a_bot(site):
    user, local, boss = add_connected(site), site.add_user(), site.add_admin()
    taken = {"provider_subject": f"id-{user.login}"}
    for response in create(site, **taken), patch(site, local, taken):
        assert "must disconnect that user first" in conflict(response)
    second = patch(site, user, {"provider_subject": "another"})
    assert DISCONNECT in conflict(second) and second.json["field"] == "provider_subject"
    for response in (patch(site, boss, {"provider_subject": "boss"}, user=boss.basic),
                     patch(site, local, {"provider_subject": "boss", "admin": True}, user=boss.basic),
                     site.request("POST", "/v1/identities", {"login": new_name(), "provider_subject": "boss", "admin": True},
                                  user=boss.basic)):
        assert "use a second account for administration" in conflict(response)
    bot = site.add_user(bot=True)
    for response in create(site, provider_subject="bot", bot=True), patch(site, bot, {"provider_subject": "bot"}):
        assert "give it an app password instead" in conflict(response)
    both = {"provider_subject": "both", "password": new_secret()}
    for response in create(site, **both), patch(site, local, both):
        assert "either a subject or a password" in conflict(response)
    assert [site.session(one).status for one in (local, boss)] == [201, 201]


def test_a_connected_user_can_add_neither_a_password_nor_a_passkey(site, provider):
    user = site.add_user()
    challenge = site.challenge("passkey", site.sign_in(user))["challenge"]
    site.change_user(user, provider_subject=user.login)
    cookie = cookie_of(sign_in(site.server, provider, user.login))
    for method, path, body in (("PATCH", f"/v1/identities/{user.uuid}", {"password": new_secret()}),
                               ("POST", "/v1/challenges", {"kind": "passkey"})):
        assert DISCONNECT in conflict(site.send(cookie, method, path, body))
    earlier = {"kind": "passkey", "passkey": Passkey(user).create(challenge)}
    assert site.send(cookie, "POST", credentials_of(user), earlier).status == 422 and site.kinds(user) == []
    site.change_user(user, provider_subject=user.login, name="Same Subject")
    assert site.is_signed_in(cookie) and site.send(cookie, "GET", f"/v1/identities/{user.uuid}").json["provider_subject"]


def test_one_request_can_disconnect_and_set_a_password(site):
    user = add_connected(site)
    user.password = new_secret()
    site.change_user(user, provider_subject=None, password=user.password)
    assert site.session(user).status == 201


def test_a_retry_is_applied_once_and_its_key_fits_no_other_subject(site):
    user, login = site.add_user(), new_name()
    for method, path, body in (("POST", "/v1/identities", {"login": login, "provider_subject": login}),
                               ("PATCH", f"/v1/identities/{user.uuid}", {"provider_subject": user.login})):
        key = {"token": site.admin, "Idempotency_Key": new_name()}
        first, again = site.request(method, path, body, **key), site.request(method, path, body, **key)
        assert (again.status, again.json, again.header("idempotency-replayed")) == (first.status, first.json, "true")
        for other in "other", None:
            assert site.request(method, path, body | {"provider_subject": other}, **key).code == "idempotency_key_reused"
    site.change_user(user, provider_subject=None)
    assert site.request(method, path, body, **key).status == 200 and "provider_subject" not in record(site, user)


def test_the_filters_tell_connected_and_lapsed_users_from_invited_ones(site):
    connected, invited = add_connected(site).login, create(site).json["login"]
    local, shut = site.add_user().login, add_connected(site, disabled=True).login
    ours = {connected, invited, local, shut, "lena"}
    for query, expected in {"connected=true": {connected, shut, "lena"}, "connected=false": {invited, local},
                            "lapsed=true": {"lena"}, "disabled=true": {shut, "lena"},
                            "lapsed=false&connected=true&order=login": {connected, shut},
                            "without=password": {invited}, "without=password&connected=true": set(),
                            "without=second_factor": ours}.items():
        assert listed(site, query) & ours == expected, query
    for query in "connected=yes", "lapsed=", "lapsed=true&login=lena":
        assert site.request("GET", f"/v1/identities?{query}", token=site.admin).status == 400
    assert record(site, site.lapsed["lena"]).items() >= {"disabled": True, "lapsed": True,
                                                         "lapses_at": "2020-09-20T12:26:40.000Z"}.items()


def test_the_change_feed_names_a_connection_only_to_admins(site):
    user, other = site.add_user(), site.add_user()
    with Http(site.server) as as_admin, Http(site.server) as as_user:
        assert as_admin.follow(Authorization=f"Bearer {site.admin}").status == 200
        assert as_user.follow(Cookie=site.sign_in(other)).status == 200
        site.change_user(user, provider_subject=user.login)
        for feed, expected in (as_admin, ["password", "provider_subject"]), (as_user, ["password"]):
            while (event := feed.event().get("data", {})).get("uuid") != user.uuid:
                pass
            assert event["sets"] == expected


def test_a_connected_account_gets_true_notices_and_no_reset_link(site, smtp):
    user = add_user(site)
    for change in ({"provider_subject": user.login}, {"provider_subject": user.login}, {"provider_subject": None},
                   {"provider_subject": user.login}, {"provider_subject": None, "password": new_secret()},
                   {"provider_subject": None}, {"provider_subject": user.login}):
        site.change_user(user, **change)
    (response, result), (unknown, _) = reset(site, user.login), reset(site, new_name())
    assert (response.status, response.body, result) == (unknown.status, unknown.body, "connected")
    connected = "The account was connected to the identity provider, which replaces any password and passkeys."
    assert sorted(notices(site, smtp, user.email)) == [
        *[connected] * 3, "The account was disconnected from the identity provider, and a password was set.",
        "The account was disconnected from the identity provider, and has no password yet."]


@pytest.mark.long
def test_without_a_provider_an_admin_can_only_disconnect(start, provider):
    site = Site(start(**provider.options()))
    user, boss = add_connected(site), site.add_admin()

    def kinds():
        return [item["kind"] for item in site.manage("GET", f"/v1/identities/{boss.uuid}/remaining-access")["access"]]

    assert "connections" in kinds()
    site.server.stop()
    site.server = start.restart(site.server)
    assert "connections" not in kinds()
    for response in create(site, provider_subject="x"), patch(site, site.add_user(), {"provider_subject": "x"}):
        assert refusal(response) == (409, "provider_off", "provider_subject")
        assert "set the option provider" in response.json["detail"]
    assert record(site, user)["provider_subject"] and "provider_subject" not in patch(site, user, {"provider_subject": None}).json


@pytest.mark.long
def test_an_account_of_another_issuer_is_marked_until_an_admin_connects_it_again(start, provider, home):
    site = Site(start(**provider.options()))
    user = add_connected(site)
    assert "other_provider" not in record(site, user)
    site.server.stop()
    with MockProvider() as successor:
        site.server = start.restart(site.server, **successor.options())
        assert record(site, user)["other_provider"] == provider.issuer
        shown = herald_run(home, "user", "show", user.login, "--data", site.server.directory).stdout
        assert f"at {provider.issuer}, which is not the server's provider" in shown
        assert "other_provider" not in patch(site, user, {"provider_subject": f"id-{user.login}"}).json
        cookie_of(sign_in(site.server, successor, f"id-{user.login}"))


@pytest.mark.long
def test_a_former_admin_keeps_the_list_of_access_after_being_connected(site):
    boss, _ = site.add_admin(), site.add_admin()
    site.control("admin_remove", login=boss.login)
    path = f"/v1/identities/{boss.uuid}/remaining-access"
    before = site.manage("GET", path)
    site.change_user(boss, provider_subject=boss.login)
    assert site.manage("GET", path) == before and {"connections", "admin_tokens"} <= {item["kind"] for item in before["access"]}


@pytest.mark.long
def test_the_providers_second_factor_counts_in_the_lists(start, provider):
    site = Site(start(**provider.options(provider_second_factor="yes")))
    connected, local, app = add_connected(site), site.add_user(), site.add_app(second_factor=True)
    assert (listed(site, "without=second_factor"), listed(site, f"app={app.name}")) == ({local.login}, {connected.login})
    assert [site.manage("GET", f"/v1/identities/{user.uuid}/apps?all=true")["apps"][0].get("lacks")
            for user in (connected, local)] == [None, "second_factor"]


@pytest.mark.long
def test_a_lapse_keeps_its_date_and_appears_in_the_feed_and_the_history(start, provider, home):
    site = Site(start(**provider.options(lapse="10s")))
    with Http(site.server) as feed:
        assert feed.follow(Authorization=f"Bearer {site.admin}").status == 200
        user = add_connected(site)
        eventually(lambda: "lapsed" in record(site, user), site.server.log_text, 60)
        while "sets" not in (event := feed.event().get("data", {})):
            pass
    assert (event["sets"], record(site, user)["lapses_at"]) == (["disabled", "lapsed"], event["at"])
    site.server.stop()
    site.server = start.restart(site.server, **provider.options())
    assert record(site, user)["lapses_at"] == event["at"]
    history = herald_run(home, "user", "history", user.login, "--data", site.server.directory).stdout
    assert "  -  -  the account lapsed" in history and "connected the account to the provider" in history


@pytest.mark.long
@needs_etcd
def test_a_node_compares_a_subject_with_the_latest_write_of_another_node(start, tmp_path, provider):
    cluster = Cluster(start, tmp_path)
    first = Site(cluster.found(**provider.options(address=ADDRESS)))
    second = first.at(cluster.join(**provider.options(address=ADDRESS)))
    cluster.await_ready()
    user = first.add_user()
    for _ in range(20):
        assert patch(first, user, {"provider_subject": "1"}).json["provider_subject"] == "1"
        assert "provider_subject" not in patch(second, user, {"provider_subject": None}).json
    cluster.await_same()
    assert "provider_subject" not in record(first, user)


# --- the commands ---------------------------------------------------------------------------------------------

def test_the_commands_connect_show_and_disconnect_a_user(site, run):
    user = add_equipped(site)
    assert "loses the password, passkeys" in run("user", "modify", user.login, "--provider-subject", "1234").stderr
    assert re.search(r"\nprovider  connected as 1234\nlapses    \d{4}-", run("user", "show", user.login).stdout)
    done = run("user", "disconnect", user.login)
    assert "disconnecting ended any sessions" in done.stderr and 'removed the app password "phone"' in done.stderr
    assert site.session(link=done.stdout.strip().split("#link=")[1], password=user.password).status == 201
    assert "is not connected" in run("user", "disconnect", user.login, status=REFUSED).stderr
    assert site.session(user).status == 201


@pytest.mark.long
def test_the_commands_refuse_bad_input_and_other_users(site, run, home):
    user, connected = site.add_user(), add_connected(site)
    for command in "add", "modify":
        assert DISCONNECT in run("user", command, user.login, "--provider-subject", "", status=USAGE).stderr
    password, login = ("--new-password", new_secret()), connected.login
    both = run("user", "add", "both", "--provider-subject", "x", *password, status=REFUSED)
    assert "either a subject or a password" in both.stderr
    for words in ("link", login), ("link", login, "--mail"), ("modify", login, *password):
        assert DISCONNECT in run("user", *words, status=REFUSED).stderr
    run("user", "disconnect", "nobody", status=REFUSED)
    assert "lapsed, connected or unconnected" in run("user", "list", "--status", "gone", status=USAGE).stderr
    done = herald_run(home, "user", "disconnect", connected.login, "--server", url(site.server), "--user", user.login,
                      "--password", user.password)
    assert done.returncode != DONE and "admin" in done.stderr and "provider_subject" in record(site, connected)


@pytest.mark.long
def test_the_lists_and_hints_take_no_connected_user_for_an_invited_one(site, run, home):
    run("group", "add", "team", "lena")
    assert run("user", "add", "cora", "--provider-subject", "77", "--group", "team").stderr == ""
    run("user", "add", "ivan", "--email", "ivan@example.org", "--group", "team")
    assert "1 invited, 2 connected to the provider, 0 with a password" in run("mail", "invite", "team").stderr
    for status, expected in {"lapsed": {"lena"}, "connected": {"lena", "cora"}, "unconnected": {"ivan"}}.items():
        lines = run("user", "list", "--status", status, "--json").stdout.splitlines()
        assert {json.loads(line)["login"] for line in lines} & {"lena", "cora", "ivan"} == expected
    table = {line.split()[0]: line.split()[1:4] for line in terminal_lines(home, "user", "list", "--data", site.server.directory)}
    assert [table[login] for login in ("lena", "cora", "ivan")] == [
        ["lapsed", "never", "provider"], ["-", "never", "provider"], ["-", "never", "none"]]
    shown = run("user", "show", "lena").stdout
    assert "\nlapsed    2020-09-" in shown and "cannot log in" not in shown


@pytest.mark.long
def test_a_newcomers_request_shows_its_subject_and_can_be_approved_as_a_guest(site, run, provider):
    for login in "nora", "nils":
        proof = get_proof(site.server, provider, f"id-{login}")["proof"]
        assert site.request("POST", "/v1/identities", {"proof": proof, "login": login}).status == 202
    assert re.search(r"  nora  .*  subject: id-nora", run("signup", "requests").stdout)
    run("signup", "approve", "nora", "--guest", "no", status=USAGE)
    run("signup", "approve", "nora", "--guest")
    run("signup", "approve", "nils")
    assert [site.manage("GET", f"/v1/identities?login={login}").get("guest") for login in ("nora", "nils")] == [True, None]
    cookie_of(sign_in(site.server, provider, "id-nora"))
    assert "signed in with the provider" in run("user", "history", "nora").stdout


def test_disabling_a_lapsed_user_clears_the_mark(site, run):
    assert "stays lapsed" in run("user", "modify", "lars", "--expires", "30d").stderr
    run("user", "disable", "lars")
    after = record(site, site.lapsed["lars"])
    assert after["disabled"] and "lapsed" not in after
    assert "lapses " not in run("user", "show", "lars").stdout


@pytest.mark.long
def test_enabling_a_lapsed_user_gives_one_period_and_disconnecting_gives_none(site, run):
    assert "lotte had lapsed, and lapses again" in run("user", "enable", "lotte").stderr
    after = record(site, site.lapsed["lotte"])
    assert "disabled" not in after and datetime.fromisoformat(after["lapses_at"]) > datetime.now(timezone.utc) + timedelta(days=6)
    done = run("user", "disconnect", "luis")
    assert "#link=" not in done.stdout and "the account stays disabled" in done.stderr
    after = record(site, site.lapsed["luis"])
    assert after["disabled"] and not {"lapsed", "provider_subject"} & after.keys()

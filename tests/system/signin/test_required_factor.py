"""With herald.second_factor on, a password alone reaches nothing but the enrolment and the sign-out."""

import contextlib
import json
import sqlite3
import uuid

import pytest
from herald_harness import Http, eventually, forward, openapi, site_files
from herald_harness.cluster import Cluster, needs_etcd
from herald_harness.command import Command, herald_run, url
from herald_harness.directory import OPTIONS, Ldap, bind_request, user_dn
from herald_harness.factors import ADDRESS, Authenticator, Passkey, Site, cookie_of, credentials_of
from herald_harness.http import basic, encode_request
from herald_harness.lifetimes import full_disk
from herald_harness.logouts import LogoutReceiver
from herald_harness.openid import SAME_ORIGIN, User, sid_of
from herald_harness.push import PushService, settle
from herald_harness.receiver import Receiver
from herald_harness.restoring import Restorable
from herald_harness.route_table import routes
from herald_harness.sse import Reader
from herald_harness.ssh_keys import new_key
from herald_harness.unix import unix_dn
from herald_harness.upstream import MockProvider, get_proof, sign_in
from herald_harness.ways_in import WaysIn, publish_marker
from herald_harness.websocket import CLOSE, WebSocket

KEY = "herald.second_factor"
SETTING = f"/v1/settings/{KEY}"
REQUIRED = (403, "second_factor_required")
ENROLMENT_AND_SIGN_OUT = {("GET", "/v1/sessions/self"), ("DELETE", "/v1/sessions/self"), ("GET", "/oauth/logout"),
                          ("POST", "/v1/identities/{uuid}/credentials")}


def new_site(start, **options):
    site = Site(start(**OPTIONS | {"address": ADDRESS, "open": "no"} | options), ADDRESS)
    site.chief = site.add_admin()
    site.chief_cookie = site.enrol(site.chief).cookie
    return site


def require(site, value=b"on"):
    assert site.send(site.chief_cookie, "PUT", SETTING, value).status in (200, 201)


def outcome(response):
    return response.status, response.code if response.header("content-type") == "application/problem+json" else None


def session_of(site, cookie):
    return site.send(cookie, "GET", "/v1/sessions/self").json


def reaches_chat(site, cookie):
    result = outcome(site.send(cookie, "GET", "/v1/read"))
    assert result in ((200, None), REQUIRED)
    return result != REQUIRED


def sweep(site, user, credentials):
    """Returns the routes that neither refuse these credentials nor treat them like none at all."""
    values = dict.fromkeys(["session", "grant", "credential", "id", "member", "secret", "token"], uuid.uuid4()) | \
        dict.fromkeys(["key", "name", "app", "login"], "unheard-of") | \
        {"uuid": user.uuid, "emoji": "x", "proxy": "nginx", "file": "app.js", "origin": "log.rooms", "number": 1}
    reached = set()
    for method, pattern in sorted(routes(), key=lambda route: route == ["DELETE", "/v1/sessions/self"]):
        operation = openapi()["paths"].get(pattern, {}).get(method.lower(), {})
        content = next(iter(operation.get("requestBody", {}).get("content", {}).values()), None)
        body = content and content.get("example", b"GIF89a")
        if pattern.endswith("/credentials") and body:
            body = {"kind": "totp"}
        body = body.encode() if isinstance(body, str) else body
        results = []
        for headers in SAME_ORIGIN, SAME_ORIGIN | credentials:
            with Http(site.server) as http:
                http.send(encode_request(method, pattern.format(**values), body, headers))
                response = http.head()
                if response.header("content-type") != "text/event-stream":
                    http.read_body(response, method)
            results.append((*outcome(response), user.login.encode() in (response.body or b"")))
        if results[1] not in (results[0], (*REQUIRED, False)):
            reached.add((method, pattern))
    return reached


def test_a_password_reaches_only_the_enrolment_and_the_sign_out(start):
    service, receiver = start.keep(PushService()), start.keep(Receiver())
    site = new_site(start, push_origins=service.origin)
    cleanup = start.keep(contextlib.ExitStack())
    ways = WaysIn(site, receiver, cleanup)
    socket = start.keep(WebSocket(site.server, Authorization=basic(ways.user.basic))).begun()
    enrolled = WaysIn(site, receiver, cleanup, "code")
    user, bot, admin = ways.user, site.add_user(bot=True), site.add_admin()
    app, phone = ways.apps["Tokens"], service.subscribe(site.server, user.basic)
    enrolled_phone = service.device()
    enrolled_phone.server, enrolled_phone.cookie = site.server, cookie_of(
        site.session(passkey=site.add_passkey(enrolled.user, enrolled.cookie).get(site.challenge()["challenge"]), keep=True))
    enrolled_phone.subscribe()
    bound, bots_tcp = start.keep(Ldap(site.server)), site.server.client().login(*bot.basic)
    assert bound.bind(user_dn(user.login), user.password) == 0
    unredeemed, pending = site.code(app, ways.cookie), site.pending(site.authorize(app))
    assert all(ways.probe_requests().values())

    require(site)
    assert "app password" in ways.tcp.expect_refusal("AUTHENTICATION_FAIL")["info"]
    assert bound.who_am_i() == ""
    mention = {"content": f"@{user.login} @{enrolled.user.login} hello"}
    last = site.request("POST", "/v1/activities?to=@general", mention, user=bot.basic)
    assert last.status == 202, last

    # Every route, as an admin, whose password would otherwise reach the most.
    cookie = site.sign_in(admin)
    session = session_of(site, cookie)
    assert (session["needs_second_factor"], session["second_factor_step"], session["admin"]) == (True, "set_up", False)
    for body in {"kind": "app_password", "label": "Phone"}, {"kind": "ssh_key", "key": new_key()}, {"kind": "recovery_codes"}:
        assert outcome(site.send(cookie, "POST", credentials_of(admin), body)) == REQUIRED
    assert sweep(site, admin, {"Cookie": cookie}) == ENROLMENT_AND_SIGN_OUT and not site.is_signed_in(cookie)
    assert sweep(site, admin, {"Authorization": basic(admin.basic)}) == set()

    # The other protocols name the remedy, but only for the correct password.
    login, refused = site.server.answer_to("LOGIN", *user.basic), site.basic(user, user.password)
    assert (login["command"], outcome(refused)) == ("LOGIN_FAILED", REQUIRED)
    binds = [bound.ask(bind_request(dn, user.password)) for dn in (user_dn(user.login), unix_dn(ways.unix_name))]
    assert [bind.code for bind in binds] == [49, 49]
    assert all("use an app password" in text for text in (login["info"], refused.json["detail"], *(one.text for one in binds)))
    assert site.basic(user, "a wrong password").code == "credentials_wrong"
    assert start.keep(WebSocket(site.server, Authorization=basic(user.basic))).status == 403
    assert forward.Site(site, app_passwords=True).check(headers=forward.basic(*user.basic)).status == 401

    # The session and the grants from before the setting.
    assert not reaches_chat(site, ways.cookie) and not ways.protected.admits_on_every_worker(ways.site_cookie)
    for column, tokens in ways.tokens.items():
        assert not site.accepts(tokens) and site.refresh(ways.apps[column], tokens).status == 400
    assert site.redeem(app, unredeemed).status == 400
    assert site.proceed(pending, ways.cookie, confirm=True)["step"] == "second_factor"
    assert site.pending(site.authorize(app, ways.cookie))
    assert "code" not in site.returned(app, site.authorize(app, ways.cookie, prompt="none"))
    assert all(ways.probe_logouts().values()) and not any(enrolled.probe_logouts().values())
    enrolled_phone.wait()
    settle(site.server, last.json["name"][1])
    assert phone.requests() == []

    # A second factor, an app password, a bot and a token are unaffected.
    assert all(enrolled.probe_requests().values())
    marker = publish_marker(site, bot)
    assert all(enrolled.probe_connections(marker).values())
    assert bots_tcp.expect("ACTIVITY_BROADCAST")["activity"]["marker"] == marker

    # The server checks a stream five seconds after it has opened, so these opened first. The enrolment would also end them.
    for stream in ways.streams.values():
        eventually(lambda stream=stream: stream.event() is None, "the stream ends")
    eventually(lambda: socket.frame()[0] == CLOSE, "the WebSocket closes")

    site.enrol(user, ways.cookie)
    assert reaches_chat(site, ways.cookie) and "needs_second_factor" not in session_of(site, ways.cookie)
    assert site.redeem(app, site.returned(app, site.proceed(pending, ways.cookie)["location"])["code"]).status == 200


def test_a_first_passkey_opens_its_session_and_a_password_adds_no_further_factor(start):
    site = new_site(start, self_service="password")
    require(site)
    guest = site.add_user(guest=True)
    cookie, intruder = site.sign_in(guest), site.sign_in(guest)
    totp, stolen = site.challenge("totp", intruder), Passkey(guest).create(site.challenge("passkey", intruder)["challenge"])
    passkey = site.add_passkey(guest, cookie)
    assert reaches_chat(site, cookie) and not reaches_chat(site, intruder)

    for session in intruder, site.sign_in(guest):
        assert session_of(site, session)["second_factor_step"] == "sign_in"
        for path, body in (("/v1/challenges", {"kind": "totp"}), (credentials_of(guest), {"kind": "passkey", "passkey": stolen}),
                           (credentials_of(guest), {"kind": "totp", "challenge": totp["challenge"],
                                                    "code": Authenticator(totp["secret"]).code()})):
            assert site.send(session, "POST", path, body).status == 401
        assert outcome(site.send(session, "DELETE", credentials_of(guest))) == REQUIRED
    assert site.kinds(guest) == ["passkey"]

    # A site's grant follows the session that replaces its own.
    protected, replaced = forward.Site(site, groups=[site.add_group(guest)["name"]]), cookie_of(site.use_passkey(passkey))
    site_cookie = protected.enter(replaced)
    assert protected.admits_on_every_worker(site_cookie)
    site.sign_in(guest, replaced)
    assert not protected.admits_on_every_worker(site_cookie)

    site.manage("DELETE", credentials_of(guest))
    assert not site.is_signed_in(cookie) and not site.is_signed_in(intruder)
    assert session_of(site, site.sign_in(guest))["second_factor_step"] == "set_up"


def test_only_a_recent_sign_in_of_an_admin_or_the_server_changes_the_setting(start, home):
    site = new_site(start)
    user, admin_bot = site.add_user(), site.add_user(bot=True)
    site.control("admin_add", login=admin_bot.login)
    assert outcome(site.request("PUT", SETTING, b"on", token=site.admin)) == (403, "forbidden")
    require(site, b"yes")
    assert outcome(site.request("DELETE", SETTING, token=site.admin)) == (403, "forbidden")
    assert outcome(site.request("DELETE", SETTING, user=admin_bot.basic)) == (403, "forbidden")
    with contextlib.closing(sqlite3.connect(site.server.directory / "state.db", timeout=30, isolation_level=None)) as database:
        database.execute("UPDATE sessions SET made_ms = made_ms - 11 * 60000")
    assert site.send(site.chief_cookie, "DELETE", SETTING).status == 401
    cookie = site.sign_in(user)
    assert not reaches_chat(site, cookie)
    assert herald_run(home, "settings", "delete", KEY, "--data", str(site.server.directory)).returncode == 0
    assert reaches_chat(site, cookie) and site.basic(user, user.password).status == 200


def test_a_site_file_changes_the_setting_also_for_sessions_in_memory(start, home):
    site = new_site(start)
    file, user, enrolled = site_files.Site(site.server, home), site.add_user(), site.add_user()
    app = site.enrol(enrolled)
    with full_disk(site.server):
        cookies = site.sign_in(user), cookie_of(site.session(enrolled, code=app.next_code()))
    assert file.select("SELECT count(*) FROM sessions") == [(2,)], "only the sessions that have enrolled are stored"
    for value, expected in ("on", [False, True]), ("off", [True, True]):
        assert len(file.converge(f"settings:\n  {KEY}: {value}\n")) == 1
        assert [reaches_chat(site, cookie) for cookie in cookies] == expected


@pytest.mark.parametrize("enforced", ["yes", "no"])
def test_a_provider_counts_only_if_it_enforces_a_factor_and_a_password_connects_nothing(start, enforced):
    provider = start.keep(MockProvider())
    site = new_site(start, **provider.options(address=ADDRESS, provider_second_factor=enforced))
    require(site)
    user, subject = site.add_user(), "a subject"
    connection = {"proof": get_proof(site.server, provider, subject)["proof"], "connect": True}
    assert outcome(site.send(site.sign_in(user), "POST", "/v1/sessions", connection)) == REQUIRED
    cookie = cookie_of(sign_in(site.server, provider, subject, link=site.link(user)))
    assert reaches_chat(site, cookie) == (enforced == "yes")
    site.enrol(user, cookie)
    assert reaches_chat(site, cookie)


@pytest.mark.long
def test_a_session_that_loses_its_factor_loses_its_applications_and_streams(start):
    site = new_site(start)
    require(site)
    user = site.add_user()
    with LogoutReceiver(site) as receiver:
        cookie = site.enrol(user).cookie
        tokens = site.tokens(receiver.app, cookie)
        stream = start.keep(Reader(site.server, "?rooms=all", Host="herald", Cookie=cookie)).begun()
        totp, = site.manage("GET", credentials_of(user))["credentials"]
        site.manage("DELETE", f"{credentials_of(user)}/{totp['id']}")
        assert not site.accepts(tokens) and session_of(site, cookie)["second_factor_step"] == "set_up"
        assert receiver.await_sessions() == {sid_of(tokens): user.uuid}
        eventually(lambda: stream.event() is None, "the stream ends")


@pytest.mark.long
def test_a_registration_gives_no_access_and_the_setting_survives_a_restart(start):
    site = new_site(start, open="yes")
    require(site)
    site.server.stop()
    site = site.at(start.restart(site.server, open="yes"))
    client, user = site.server.client(), User("", "newcomer", "a long new password")
    client.send({"command": "REGISTER", "username": user.login, "secret": user.password})
    client.expect("REGISTER_SUCCESS")
    client.send_login(*user.basic)
    assert "second factor" in client.expect_refusal("LOGIN_FAILED")["info"]
    assert site.request("POST", "/v1/identities", {"login": "robot", "password": user.password, "bot": True}).status == 401
    assert not reaches_chat(site, site.sign_in(user))
    site.server.client().login()


@pytest.mark.long
def test_the_command_enrols_an_admin_who_has_turned_the_setting_on(start, home):
    site = Site(start())
    chief = site.add_admin()
    as_chief = "--user", chief.login, "--password", chief.password, "--server", url(site.server)
    assert f"herald credential totp {chief.login}" in herald_run(home, "settings", "set", KEY, "on", *as_chief).stderr
    refused = herald_run(home, "group", "add", "staff", *as_chief)
    assert refused.returncode == 1 and "herald credential totp" in refused.stderr and "--code" in refused.stderr
    with contextlib.closing(Command(home, "credential", "totp", chief.login, "--json", *as_chief[2:])) as setup:
        setup.wait_out("secret")
        app = Authenticator(json.loads(setup.out[0])["secret"])
        setup.type(f"{app.code()}\n")
        setup.expect_exit(0)
    with contextlib.closing(sqlite3.connect(site.server.directory / "state.db", timeout=30)) as database:
        assert database.execute("SELECT count(*) FROM sessions").fetchone() == (0,)
    assert herald_run(home, "group", "add", "staff", *as_chief, "--code", app.next_code()).returncode == 0


@pytest.mark.long
def test_a_restore_keeps_the_setting_on(home, tmp_path):
    site = Restorable(home, tmp_path / "data")
    user, backup = site.add_user(), site.back_up()
    site.herald("settings", "set", KEY, "on")
    assert KEY in site.restore(backup).stdout and outcome(site.basic(user, user.password)) == REQUIRED
    site.server.finish()


@pytest.mark.long
@needs_etcd
def test_every_node_enforces_the_setting_and_knows_an_enrolment_at_once(start, tmp_path):
    cluster = Cluster.of_three(lambda **options: start(address=ADDRESS, **options), tmp_path)
    first = Site(cluster.members[0], ADDRESS)
    first.chief_cookie = first.enrol(first.add_admin()).cookie
    nodes, user = [first.at(node) for node in cluster.members], first.add_user()
    clients = [node.client().login(*user.basic) for node in cluster.members]
    require(first)
    for client in clients:
        client.expect_refusal("AUTHENTICATION_FAIL")
    cookie = first.sign_in(user)
    assert not any(reaches_chat(node, cookie) for node in nodes)
    nodes[1].add_passkey(user, cookie)
    assert all(reaches_chat(node, cookie) for node in nodes)

"""An expired account is blocked while the server cannot disable it, and a wrong clock blocks nobody."""

import signal
from functools import partial

import pytest
from herald_harness import eventually, forward, new_name, new_secret
from herald_harness.clock import patience, set_patience
from herald_harness.cluster import needs_etcd
from herald_harness.directory import BASE, OPTIONS, PEOPLE, Ldap, user_dn
from herald_harness.expiry import after, await_delay, await_disabled, delay_of, is_disabled, path_of
from herald_harness.factors import ADDRESS, Site
from herald_harness.faults import Clocked
from herald_harness.lifetimes import DAY, HOUR, full_disk
from herald_harness.logouts import LogoutReceiver
from herald_harness.mail_requests import add_user, invite, reset
from herald_harness.mail_server import MailServer
from herald_harness.missed_mail import MissedSite
from herald_harness.openid import sid_of
from herald_harness.places import Volume, WallClock
from herald_harness.push import PushService
from herald_harness.sse import Reader
from herald_harness.unix import UNIX, add_unix, unix_dn
from herald_harness.websocket import WebSocket

SOON, MONTH = 120, 30 * DAY  # No session or token ends after SOON seconds.
BLOCKED = "expired accounts are blocked"


class Guest:
    """A user who holds every kind of credential, and a connection in every protocol."""

    def __init__(self, start, site, app, seconds):
        self.site, self.app, server = site, app, site.server
        self.user = user = site.add_user(new_name().lower(), expires_at=after(seconds), bot=True)
        add_unix(site, user=user.uuid)
        add_unix(site, group=site.add_group(user)["uuid"], name=f"g{user.login}")
        self.cookie, self.link = site.sign_in(user), site.link(user)
        self.tokens = site.tokens(app, self.cookie, scope="openid offline_access")
        self.backend_token = site.manage("POST", f"{path_of(user)}/tokens", {})["access_token"]
        self.own_app, self.protected = site.add_app(account=user.login), forward.Site(site, app_passwords=True)
        self.site_cookie = self.protected.enter(self.cookie)
        self.site_password = forward.add_password(site, user, self.protected.name)["password"]
        self.app_password = site.add(user, self.cookie, "app_password", label="phone")["password"]
        self.passkey = site.add_passkey(user, self.cookie)
        self.host, self.bound, self.binder = (start.keep(Ldap(server)) for _ in range(3))
        assert self.host.bind(f"cn={app.name},ou=apps,{BASE}", app.secret) == 0
        assert self.bound.bind(user_dn(user.login), user.password) == 0
        self.tcp = server.client().login(*user.basic)
        self.sse = start.keep(Reader(server, **forward.basic(*user.basic)))
        self.websocket = start.keep(WebSocket(server, **forward.basic(user.login, self.app_password)))
        self.sse.begun()
        self.websocket.begun()

    def expect_access(self, expected):
        site, user, client = self.site, self.user, self.site.server.client()
        client.send_login(*user.basic)
        works = {
            "site cookie": 200 in [self.protected.check(cookie=self.site_cookie).status for _worker in range(2)],
            "site password": self.protected.check(headers=forward.basic(user.login, self.site_password)).status == 200,
            "sign-in": site.session(user).status == 201,
            "passkey": site.use_passkey(self.passkey).status == 201,
            "session": site.is_signed_in(self.cookie),
            "link": site.request("POST", "/v1/links/check", {"link": self.link}).status == 200,
            "Basic": is_admitted(site, user),
            "app password": site.request("GET", "/v1/rooms", user=(user.login, self.app_password)).status == 200,
            "TCP": client.receive()["command"] == "LOGIN_SUCCESS",
            "access token": site.userinfo(self.tokens).status == 200,
            "refresh": b'"active":true' in site.post("/oauth/introspect", self.app, token=self.tokens["refresh_token"]).body,
            "backend token": site.request("GET", "/v1/rooms", token=self.backend_token).status == 200,
            "client credentials": site.client_token(self.own_app).status == 200,
            "bind": self.binder.bind(user_dn(user.login), user.password) == 0,
            "Unix bind": self.binder.bind(unix_dn(user.login), user.password) == 0,
            "entry": user.login in self.host.search(base=PEOPLE).names,
            "Unix entry": user.login in self.host.search(base=UNIX).names,
            "Unix member": f"'{user.login}'" in str(self.host.search(f"(cn=g{user.login})", base=UNIX).entries),
        }
        assert works == dict.fromkeys(works, expected)

    def expect_disconnection(self):
        assert b"your account was" in self.tcp.read_to_close(60)[-1]
        eventually(lambda: self.sse.event() is None, "the event stream ends")
        eventually(lambda: b"have expired" in self.websocket.frame()[1], "the WebSocket ends")
        assert not self.bound.search(base=PEOPLE).entries


def is_admitted(site, user):
    status = site.request("GET", "/v1/rooms", user=user.basic).status
    assert status in (200, 401)
    return status == 200


def await_blocked(site, user):
    eventually(lambda: not is_admitted(site, user), lambda: f"the account is blocked\n{site.server.log_text()}", 60)


def add_guests(start, site):
    """Returns a receiver of logouts, a guest who expires soon, and a guest who stays."""
    site.admin = site.control("token_add", label="backend", act_for_everyone=True, full_rights=True)["token"]
    receiver = start.keep(LogoutReceiver(site, directory=True, unix=True))
    return receiver, *(Guest(start, site, receiver.app, seconds) for seconds in (SOON, DAY))


@pytest.fixture
def clock(tmp_path):
    return WallClock(tmp_path)


def test_an_account_expires_on_a_full_disk_and_its_logouts_follow(start, clock):
    site = Site(start(address=ADDRESS, env=clock.env, **OPTIONS), ADDRESS)
    receiver, leaver, stayer = add_guests(start, site)
    monitor = start.keep(Reader(site.server, Authorization=f"Bearer {site.admin}"))
    monitor.begun()
    with full_disk(site.server):
        leaver.expect_access(True)
        unstored = site.sign_in(leaver.user)
        assert leaver.protected.admits_on_every_worker(leaver.site_cookie)
        clock.jump(SOON)
        await_delay(site, BLOCKED)
        leaver.expect_access(False)
        assert not site.is_signed_in(unstored)
        leaver.expect_disconnection()
        stayer.expect_access(True)
        assert not is_disabled(site, leaver.user) and not receiver.requests
    await_disabled(site, leaver.user)
    assert receiver.await_sessions() == {sid_of(leaver.tokens): leaver.user.uuid}
    eventually(lambda: not delay_of(site), "the problem ends")
    stayer.tcp.publish({"n": 1})
    assert stayer.sse.numbers(1) == monitor.numbers(1) == [1]


def test_a_server_that_starts_on_a_full_disk_admits_no_expired_account(start, clock, tmp_path):
    disk = start.keep(Volume(tmp_path / "disk", "16m"))
    options = {"data": tmp_path / "disk/data", "under": disk.under, "env": clock.env}
    server = start(**options)
    server.directory = tmp_path / "link"  # The full path would be too long for the control socket.
    server.directory.symlink_to(disk.inside() / "data")
    site = Site(server)
    leaver, stayer = (site.add_user(expires_at=after(seconds)) for seconds in (SOON, DAY))
    server.kill()
    disk.fill()
    clock.jump(HOUR)
    site = site.at(start(**options))
    assert not is_admitted(site, leaver) and is_admitted(site, stayer) and not is_disabled(site, leaver)


@pytest.mark.parametrize("end", ["kill", "stop"])
def test_a_blocked_account_stays_blocked_after_a_restart_with_a_doubtful_clock(start, clock, tmp_path, end):
    options, saved = {"data": tmp_path / "data", "env": clock.env}, tmp_path / "data/last_running"
    site = Site(start(**options))
    stayer = site.add_user(expires_at=after(DAY))
    eventually(saved.exists, "the server saves the time")
    clock.jump(MONTH)
    await_delay(site, "the clock jumped")
    date = after(1)
    leaver = site.add_user(expires_at=date)
    await_blocked(site, leaver)
    if end == "kill":
        eventually(lambda: saved.read_text() >= date, "the server saves the time of the blocking")
    getattr(site.server, end)()
    site = site.at(start(**options))
    assert not is_admitted(site, leaver) and is_admitted(site, stayer) and not is_disabled(site, leaver)


def test_a_blocked_account_writes_nothing_and_gets_no_notification(start, clock, tmp_path):
    """After a jump of the clock, the server disables nobody for an hour, but it stores other changes."""
    smtp, push = start.keep(MailServer(tmp_path)), start.keep(PushService())
    server = start(env=clock.env, address=ADDRESS, push_origins=push.origin, **smtp.options())
    site, chat = Site(server, ADDRESS), MissedSite(server, smtp, clock.jump)
    stayer = add_user(chat, expires_at=after(DAY))
    chat.advance(MONTH)
    await_delay(site, "the clock jumped")
    leaver, reader, app = add_user(chat, bot=True), add_user(chat), site.add_app()
    phones = [push.subscribe(server, user.basic) for user in (leaver, stayer)]
    cookie, link = site.sign_in(leaver), site.link(leaver)
    code, tokens = site.code(app, cookie), site.tokens(app, cookie, scope="openid offline_access")
    webhook = site.manage("POST", "/v1/webhooks", {"name": new_name(), "to": "@general", "as": leaver.login})
    protected = forward.Site(site)
    site_cookie = protected.enter(cookie)
    for user in leaver, reader:
        site.change_user(user, expires_at=after(2))
    protected.identities(site_cookie)  # This fills the caches, and no write empties them.
    await_blocked(site, reader)
    assert not protected.admits_on_every_worker(site_cookie)
    assert site.redeem(app, code).status == site.refresh(app, tokens).status == 400
    assert "error=login_required" in site.authorize(app, cookie, prompt="none").header("location")
    assert site.session(link=link, password=new_secret()).status == 401
    assert site.request("POST", webhook["url"].removeprefix(ADDRESS), {"text": "Hello"}).status == 403
    assert reset(chat, leaver.login)[1] == "disabled" and b"disabled" in invite(chat, leaver).body
    for user in leaver, reader, stayer:
        chat.write_to(user)
    push.wait(1, phones[1].path)
    chat.settle()
    assert not phones[0].requests() and chat.received(reader) == [0] and not is_disabled(site, leaver)


@pytest.mark.long
def test_a_queued_email_is_withdrawn_when_its_user_expires_on_a_full_disk(start, clock, tmp_path):
    smtp = start.keep(MailServer(tmp_path))
    site = MissedSite(start(env=clock.env, address=ADDRESS, **smtp.options()), smtp, clock.jump)
    leaver, stayer = (add_user(site, expires_at=after(seconds)) for seconds in (HOUR // 2, DAY))
    smtp.close()
    site.post("to=@general")
    site.advance()
    site.await_counts(sent=2, dropped=0)
    with full_disk(site.server):
        site.advance()
        await_blocked(site, leaver)
        smtp.start()
        site.server.signal(signal.SIGHUP)
        smtp.wait(stayer.email)
        eventually(lambda: b"herald_mail_queued 0" in site.request("GET", "/metrics", token=site.admin).body, "the queue empties")
    assert site.received(leaver) == [0]


@pytest.fixture
def pair(start, tmp_path):
    """Two nodes, of which only the first votes."""
    cluster = Clocked(start, tmp_path)
    cluster.found(address=ADDRESS)
    cluster.join(address=ADDRESS, **OPTIONS)
    cluster.await_ready()
    cluster.site = site = Site(cluster.members[1], ADDRESS)
    eventually(lambda: "leavers" in site.manage("GET", "/v1/features")["features"], "all nodes have reported")
    return cluster


@needs_etcd
@pytest.mark.long
def test_an_account_expires_without_quorum_also_after_a_restart_and_its_logouts_follow(start, pair, request):
    # Without quorum, the refusal of a password can take longer than the default deadline.
    request.addfinalizer(partial(set_patience, patience()))
    set_patience(60)
    site = pair.site
    receiver, leaver, stayer = add_guests(start, site)
    leaver.expect_access(True)
    first = site.add_user(expires_at=after(15))
    pair.kill(0)
    await_blocked(site, first)  # By now, the voter's last response is too old to contradict the next jump.
    for clock in pair.clocks:
        clock.jump(SOON)
    await_blocked(site, leaver.user)
    await_delay(site, BLOCKED)
    leaver.expect_access(False)
    leaver.expect_disconnection()
    assert site.is_signed_in(stayer.cookie) and stayer.protected.admits(stayer.site_cookie)
    pair.kill(1)
    receiver.provider = site = site.at(pair.back(1, address=ADDRESS))
    assert not is_admitted(site, leaver.user) and is_admitted(site, stayer.user)
    pair.back(0, address=ADDRESS)
    await_disabled(site, leaver.user)
    assert receiver.await_sessions() == {sid_of(leaver.tokens): leaver.user.uuid}
    eventually(lambda: not delay_of(site), "the problem ends")


@needs_etcd
@pytest.mark.long
def test_a_jump_of_a_month_on_a_node_without_quorum_blocks_nobody_early_or_late(pair):
    site = pair.site
    stayer, first, second = (site.add_user(expires_at=after(seconds)) for seconds in (DAY, 20, 35))
    pair.kill(0)
    pair.clocks[1].jump(MONTH)
    await_blocked(site, first)
    await_delay(site, "no other node confirms")
    assert is_admitted(site, stayer)
    site.server.stop()
    site = site.at(pair.back(1))
    pair.clocks[1].jump(MONTH + 2 * HOUR)
    await_blocked(site, second)
    assert is_admitted(site, stayer)


@needs_etcd
@pytest.mark.long
@pytest.mark.parametrize("ahead", [3 * DAY, MONTH])
@pytest.mark.parametrize("number", [0, 1], ids=["voter", "standby"])
def test_a_jump_on_one_of_two_nodes_blocks_nobody_even_after_the_other_stops(pair, number, ahead):
    site = pair.site.at(pair.members[number])
    await_disabled(site, site.add_user(expires_at=after(8)))  # For some seconds, a founder still thinks that it is alone.
    stayer, first, second = (site.add_user(expires_at=after(seconds)) for seconds in (DAY, 8, 30))

    def blocks_only(user):
        blocked = not is_admitted(site, user)
        assert is_admitted(site, stayer)
        return blocked
    pair.clocks[number].jump(ahead)
    eventually(lambda: blocks_only(first), "the first account expires", 60)
    pair.kill(1 - number)
    eventually(lambda: blocks_only(second), "the second account expires", 60)

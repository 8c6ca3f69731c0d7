"""A session or grant that one side of a split has ended stays ended. The unit test merge_sessions.c covers each rule."""

import json
from contextlib import closing

import pytest
from herald_harness import eventually
from herald_harness.cluster import Cluster, needs_etcd
from herald_harness.cluster_admin import goes_on, recover, saved_databases
from herald_harness.command import DONE, herald_run
from herald_harness.factors import ADDRESS, Site, cookie_of, credentials_of
from herald_harness.forward import Site as ProtectedSite
from herald_harness.logouts import LogoutReceiver
from herald_harness.network import network
from herald_harness.openid import SAME_ORIGIN, error_of, sid_of
from herald_harness.push import Device, PushService
from herald_harness.replicas import await_equal_tables, tables_of
from herald_harness.sse import Reader
from herald_harness.survival import Surviving

pytestmark = needs_etcd


def test_a_sign_out_a_disabling_and_a_message_that_a_manual_recovery_lost_return_with_their_node(start, tmp_path):
    cluster = Cluster(lambda **options: start(address=ADDRESS, **options), tmp_path)
    first = Site(cluster.found(), ADDRESS)
    cluster.join()
    cluster.await_ready()
    with LogoutReceiver(first) as receiver:
        user, leaver = first.add_user(), first.add_user()
        ended, other = first.sign_in(user), first.sign_in(user)
        first.tokens(receiver.app, other)  # This creates the signing keys.
        await_equal_tables(cluster)
        cluster.kill(1)
        first.sign_out(ended)
        first.change_user(leaver, disabled=True)
        assert first.request("POST", "/v1/activities?to=@general", {"text": "lost"}, user=user.basic).status == 202
        cluster.kill(0)
        receiver.provider = second = first.at(cluster.back(1))
        recover(cluster, 1)
        cluster.await_ready()
        derived = second.tokens(receiver.app, ended)
        assert second.basic(leaver, leaver.password).status == 200

        first = first.at(goes_on(cluster, 0))
        for node in first, second:
            eventually(lambda node=node: not node.is_signed_in(ended), node.server.log_text)
            assert not node.accepts(derived) and node.is_signed_in(other)
        assert set(receiver.await_sessions()) == {sid_of(derived)}
    eventually(lambda: not saved_databases(cluster, 0), "the saved database is deleted")
    assert second.basic(leaver, leaver.password).status == 401
    messages = second.request("GET", "/v1/messages?to=@general", user=user.basic).json["messages"]
    assert [message["activity"]["text"] for message in messages] == ["lost"]


def test_a_cluster_exports_its_records_of_ended_sessions_and_a_restore_removes_them(start, tmp_path, home):
    site = Site(Cluster(start, tmp_path).found(address=ADDRESS), ADDRESS)
    eventually(lambda: Cluster.is_ready(site.server), site.server.log_text)
    user = site.add_user()
    site.sign_out(site.sign_in(user))
    for words in ("user", "export-data", user.login, tmp_path / "export"), ("backup", tmp_path / "backup"):
        done = herald_run(home, *words, "--data", site.server.directory)
        assert done.returncode == DONE, done
    records = [json.loads(line) for line in (tmp_path / "export" / "data.jsonl").read_text().splitlines()]
    assert [set(record) for record in records if record["type"] == "ended_session"] == [{"type", "ended_at"}]

    assert herald_run(home, "restore", tmp_path / "backup", "--data", tmp_path / "restored").returncode == DONE
    restored = Site(start(data=tmp_path / "restored", address=ADDRESS), ADDRESS)
    restored.sign_out(restored.sign_in(user))  # A single server remembers no ends.
    assert tables_of(restored.server)["ended_sessions"]["id"] == []


class Browser:
    """A user who is signed in to Herald with a passkey, to an application and to a protected site."""

    def __init__(self, site, app, protected):
        self.app, self.user = app, site.add_user()
        self.path = f"/v1/identities/{self.user.uuid}"
        self.cookie = cookie_of(site.use_passkey(site.add_passkey(self.user)))
        self.tokens = site.tokens(app, self.cookie)
        self.site_cookie = protected.enter(self.cookie)


def reuse_refresh_token(site, browser):
    site.refresh(browser.app, site.refresh(browser.app, site.refresh(browser.app, browser.tokens).json).json)
    assert error_of(site.refresh(browser.app, browser.tokens)) == "invalid_grant"


def revoke_grant(site, browser):
    grant, = (one for one in site.manage("GET", f"{browser.path}/grants")["grants"] if one["app"] == browser.app.name)
    site.manage("DELETE", f"{browser.path}/grants/{grant['id']}")


def disable_and_enable(site, browser):
    for disabled in True, False:
        site.change_user(browser.user, disabled=disabled)


SESSION_ENDS = {
    "signing out": lambda site, browser: site.sign_out(browser.cookie),
    "revoking a session": lambda site, browser: site.manage("DELETE", f"{browser.path}/sessions/{sid_of(browser.tokens)}"),
    "revoking all sessions": lambda site, browser: site.manage("DELETE", f"{browser.path}/sessions"),
    "logout in the application": lambda site, browser: site.visit("/oauth/logout", id_token_hint=browser.tokens["id_token"]),
    "a reset of second factors": lambda site, browser: site.manage("DELETE", credentials_of(browser.user)),
    "disabling and enabling": disable_and_enable,
}
GRANT_ENDS = {
    "revoking a token": lambda site, browser: site.post("/oauth/revoke", browser.app, token=browser.tokens["refresh_token"]),
    "reusing a refresh token": reuse_refresh_token,
    "revoking a grant": revoke_grant,
}


@pytest.mark.long
def test_what_either_side_has_ended_stays_ended_with_all_that_the_other_side_derived(start, tmp_path):
    with network(3) as machines:
        cluster = Surviving.founded(lambda **options: start(address=ADDRESS, **options), tmp_path, machines)
        alone = Site(cluster.members[0], ADDRESS)
        majority = alone.at(cluster.members[1])
        # No node's machine listens on this port, so the logouts stay due.
        app, late_app = (alone.add_app(public=True, backchannel_logout_uri="http://127.0.0.1:9/logout") for _ in range(2))
        protected = ProtectedSite(alone)
        cases = [(cause, side, other, Browser(alone, app, protected))
                 for cause in SESSION_ENDS | GRANT_ENDS for side, other in ((alone, majority), (majority, alone))]
        untouched = Browser(alone, app, protected)
        await_equal_tables(cluster)
        cluster.cut_off(0)
        cluster.goes_on(0)
        eventually(lambda: cluster.is_ready(majority.server), "the majority has a leader", 30)

        derived, streams = {}, []
        for cause, side, other, browser in cases:
            (SESSION_ENDS | GRANT_ENDS)[cause](side, browser)
            assert not side.accepts(browser.tokens) and other.accepts(browser.tokens), cause
            assert protected.at(other).admits_on_every_worker(browser.site_cookie)
            derived[browser] = other.tokens(late_app, browser.cookie)
            if cause == "signing out":
                streams.append(Reader(other.server, host=other.server.host, Host="herald", Cookie=browser.cookie).begun())
        cluster.come_together()
        await_equal_tables(cluster)

        for node in map(alone.at, cluster.members):
            for cause, _, other, browser in cases:
                stays = cause in GRANT_ENDS
                assert not node.accepts(browser.tokens), cause
                assert node.is_signed_in(browser.cookie) == stays, cause
                assert protected.at(node).admits_on_every_worker(browser.site_cookie) == stays, cause
                assert node.accepts(derived[browser]) == (stays and other is majority), cause
            assert node.is_signed_in(untouched.cookie) and node.accepts(untouched.tokens)
        for stream in streams:
            with closing(stream):
                while stream.event() is not None:
                    pass
        logouts = tables_of(majority.server)["logouts"]
        assert sum(logouts["due"]) == 2 * (2 * len(SESSION_ENDS) + 1)  # Revoking a grant also causes a logout.


@pytest.mark.long
def test_a_sign_out_without_quorum_is_merged_although_its_side_wrote_nothing_else(start, tmp_path):
    with network(3) as machines:
        service = start.keep(PushService())
        cluster = Surviving.founded(lambda **options: start(address=ADDRESS, push_origins=service.origin, **options),
                                    tmp_path, machines)
        alone = Site(cluster.members[0], ADDRESS)
        majority = alone.at(cluster.members[1])
        phone = Device(service).sign_in(majority.server, alone.add_user().basic)
        await_equal_tables(cluster)
        cluster.cut_off(0)
        assert alone.request("DELETE", "/v1/sessions/self", headers=SAME_ORIGIN, Cookie=phone.cookie).code == "sign_out_pending"
        cluster.goes_on(0)
        eventually(lambda: tables_of(alone.server)["sessions"]["id"] == [], "the sign-out is written")
        eventually(lambda: cluster.is_ready(majority.server), "the majority has a leader", 30)
        phone.subscribe()
        cluster.come_together()
        await_equal_tables(cluster)
        assert not any(alone.at(node).is_signed_in(phone.cookie) for node in cluster.members)
        assert tables_of(majority.server)["push_subscriptions"]["endpoint"] == [None]

"""A connected account lapses unless the provider confirms it, and nothing but the provider's word or an admin revives it."""

import contextlib
import time

import pytest
from herald_harness import directory, eventually, forward, new_name
from herald_harness.backups import restore
from herald_harness.command import herald_run
from herald_harness.directory import PEOPLE, Ldap, group_dn, user_dn
from herald_harness.expiry import await_delay, is_disabled, path_of
from herald_harness.factors import ADDRESS
from herald_harness.lapses import (PERIOD, LapseSite, add_connected, age, await_lapse, has_lapsed, let_lapse, query, seconds_of,
                                   try_sign_in)
from herald_harness.lifetimes import DAY, HOUR
from herald_harness.mail_server import MailServer
from herald_harness.places import WallClock
from herald_harness.push import PushService
from herald_harness.receiver import Receiver
from herald_harness.sse import Reader
from herald_harness.ssh_keys import new_key
from herald_harness.unix import UNIX, add_unix
from herald_harness.upstream import DISCOVERY, MockProvider
from herald_harness.ways_in import WaysIn, publish_marker
from herald_harness.websocket import WebSocket

QUARTER, MINUTE = PERIOD // 4, 60
GENERAL = "ffffffff-ffff-ffff-ffff-ffffffffffff"
WARNING = "Your sign-in ends soon. Open the chat to stay signed in."


@pytest.fixture
def boot(start, tmp_path):
    """Starts a server on the same data, with the same provider and clock, each time."""
    upstream, clock, first = start.keep(MockProvider()), WallClock(tmp_path), []

    def boot(lapse=None, provider=upstream, data=tmp_path / "data", **options):
        options |= provider.options(lapse, ADDRESS) if provider else {"address": ADDRESS}
        server = start(data=data, env=clock.env, anonymous="refuse", **directory.OPTIONS | options)
        first[:] = first or [LapseSite(server, upstream, clock, ADDRESS)]
        return first[0].at(server)
    return boot


def subscribe(site, push, cookie):
    device = push.device()
    device.server, device.cookie = site.server, cookie
    assert site.send(cookie, "GET", "/v1/push").status == 200
    assert site.send(cookie, "PUT", "/v1/push", device.subscription).status == 204
    return device


def with_address():
    return {"email": f"{new_name()}@example.org".lower(), "email_verified": True}


def run_until(site, moment):
    """Moves the clock of a server with a short period in steps that are no interruptions."""
    while site.heartbeat() < moment:
        site.jump_to(max(min(moment, site.heartbeat() + 40), site.heartbeat() + 10))


def await_check(site):
    """Returns once the server has fetched the discovery document twice more, and so has acted on a whole check."""
    count = site.upstream.count(DISCOVERY)
    eventually(lambda: site.upstream.count(DISCOVERY) >= count + 2, "the server checks the provider", 90)


# --- what a lapse ends, and what it leaves ------------------------------------------------------------------

@pytest.mark.long
def test_a_suspended_user_loses_all_access_and_one_sign_in_brings_the_lasting_credentials_back(boot, start):
    push = start.keep(PushService())
    site = boot("200s", push_origins=push.origin)
    author = site.add_user()
    with Receiver() as receiver, contextlib.ExitStack() as cleanup:
        ways = WaysIn(site, receiver, cleanup, factor="provider")
        user, key = ways.user, new_key()
        site.add(user, ways.cookie, "ssh_key", key=key)
        subscribe(site, push, ways.cookie)
        websocket = start.keep(WebSocket(site.server, **forward.basic(user.login, ways.password)))
        host = start.keep(Ldap(site.server))
        websocket.begun()
        host.bind(ways.directory["bind_dn"], ways.directory["client_secret"])

        def probe():
            found = host.search(f"(uid={ways.unix_name})", "sshPublicKey", base=UNIX).entries
            return ways.probe_requests() | {("Linux host", "SSH key"): key.split()[1] in str(found)}

        site.upstream.suspend(user.login)
        date = site.lapses_at(user)
        run_until(site, date - 60)
        assert all(probe().values())
        run_until(site, date)
        await_lapse(site, user)
        assert not any((probe() | ways.probe_connections(publish_marker(site, author))).values())
        assert all(ways.probe_logouts().values())
        eventually(lambda: websocket.frame()[0] == 8, "the WebSocket ends")
        assert query(site, "SELECT count(*) FROM push_subscriptions") == [(0,)]
        site.server.wait_log(f"event=account_lapsed .*login={user.login}")

        site.upstream.resume(user.login)
        site.enter(user)
        assert {column for (column, _), works in probe().items() if not works} == \
            {"Session", "Protected site", "Tokens", "Offline tokens"}


def test_colleagues_and_mail_servers_still_reach_a_lapsed_user(boot, start, tmp_path):
    smtp = start.keep(MailServer(tmp_path))
    site = boot(**smtp.options())
    fields = with_address()
    user, guest, friend = add_connected(site, **fields), add_connected(site, guest=True), site.add_user(**with_address())
    group = site.add_group(user, guest, friend)
    unix = add_unix(site, user=user.uuid)["name"]
    add_unix(site, group=group["uuid"], name="team")
    app = site.control("app_add", body={"name": "mail", "directory": True, "unix": True, "everyone": True})
    ldap = start.keep(Ldap(site.server))
    ldap.bind(app["bind_dn"], app["client_secret"])
    root = site.send(site.enter(user), "POST", f"/v1/activities?to={group['name']}", {"text": "Away now"}).json["id"]
    site.add(user, site.enter(user), "ssh_key", key=new_key())
    notices = len([smtp.wait(fields["email"])])

    def get(path):
        response = site.request("GET", path, user=friend.basic)
        assert response.status == 200, response
        return response.json

    def seen():
        general, members = f"/v1/groups/{GENERAL}/members", f"/v1/groups/{group['uuid']}/members"
        return [get(path) for path in (general, f"{general}?begins={user.login}", f"{general}?begins={guest.login}&guests=true",
                                       members, "/v1/read")] + \
            [ldap.search(f"(mail={fields['email']})", "mail", "memberOf", base=PEOPLE).entries,
             ldap.search("(objectClass=*)", "member", base=group_dn(group["name"])).entries]

    def write(query, text="Hello"):
        return site.request("POST", f"/v1/activities?{query}", {"text": text}, user=friend.basic).status

    before = seen()
    assert all(user.login in str(one) for one in before[:2] + before[5:]) and guest.login in str(before[2])
    assert unix in str(ldap.search("(cn=team)", "memberUid", base=UNIX).entries)
    watcher = start.keep(Reader(site.server, "?rooms=all&events=details", **forward.basic(*friend.basic))).begun()
    age(site, guest, 2 * PERIOD)
    let_lapse(site, user)
    await_lapse(site, guest)
    assert seen() == before
    site.change_user(friend, name="Renamed")
    while "Renamed" not in (event := str(watcher.event())):
        assert user.uuid not in event and guest.uuid not in event and event != "None"
    assert unix not in str(ldap.search("(objectClass=*)", base=UNIX).entries)
    room = site.request("POST", "/v1/rooms", {"name": new_name(), "private": True}, user=friend.basic).json
    assert site.request("PUT", f"/v1/rooms/{room['uuid']}/members/{user.uuid}", {}, user=friend.basic).status < 300
    assert write(f"with={user.login}") == write(f"to={group['name']}&thread={root}", f"@{user.login}") == 202
    key, = site.manage("GET", f"{path_of(user)}/credentials")["credentials"]
    site.manage("DELETE", f"{path_of(user)}/credentials/{key['id']}")
    assert site.server.count_log("event=mail_queued") == notices

    cookie = site.enter(user)
    assert "Hello" in str(site.send(cookie, "GET", f"/v1/messages?with={friend.login}").json)
    assert [one["thread"] for one in site.send(cookie, "GET", "/v1/threads").json["threads"]] == [root]
    assert unix in str(ldap.search("(cn=team)", "memberUid", base=UNIX).entries)

    site.change_user(guest, disabled=True)
    assert "guests" in str(before[4]) and "guests" not in str(get("/v1/read"))
    site.change_user(user, disabled=True)
    assert write(f"with={user.login}") >= 400 and user_dn(user.login) not in str(ldap.search().entries)


@pytest.mark.long
def test_no_sign_in_undoes_a_disabling_or_an_expiry_and_enabling_gives_one_period(boot, home):
    site = boot()
    disabled, expired, enabled = (add_connected(site) for _ in range(3))
    for user in disabled, expired, enabled:
        let_lapse(site, user)
    site.change_user(disabled, disabled=True)
    site.change_user(expired, expires_at="2020-01-01")
    for user in disabled, expired:
        assert try_sign_in(site, user).status == 401 and is_disabled(site, user)
    eventually(lambda: not has_lapsed(site, expired), "the expiry clears the mark")
    assert herald_run(home, "user", "enable", enabled.login, "--data", site.server.directory).returncode == 0
    assert site.lapses_at(enabled) == pytest.approx(time.time() + PERIOD, abs=MINUTE)
    site.settle()
    assert not is_disabled(site, enabled)
    age(site, enabled, PERIOD)
    await_lapse(site, enabled)


# --- what users and admins learn ----------------------------------------------------------------------------

def test_the_session_and_the_status_announce_a_lapse(boot, home):
    site = boot()
    assert site.control("status")["status"]["provider"] == {"connected": 0, "lapsed": 0}
    user = add_connected(site)
    cookie = site.enter(user)

    def flags(cookie):
        return {"connected", "lapses_at", "renew", "lapses_soon"} & site.send(cookie, "GET", "/v1/sessions/self").json.keys()

    assert flags(site.sign_in(site.add_user())) == set()
    for seconds, expected in [(PERIOD / 10 - HOUR, set()), (HOUR, {"renew"}), (PERIOD * 0.65 - HOUR, {"renew"}),
                              (HOUR, {"renew", "lapses_soon"})]:
        age(site, user, seconds)
        assert flags(cookie) == {"connected", "lapses_at"} | expected
    date = site.send(cookie, "GET", "/v1/sessions/self").json["lapses_at"]
    assert seconds_of(date) == pytest.approx(time.time() + QUARTER, abs=MINUTE)
    let_lapse(site, add_connected(site))
    assert site.manage("GET", "/v1/status")["provider"] == {"connected": 2, "lapsed": 1, "next_lapse": date}
    assert f"\nprovider: 2 connected, 1 lapsed, next lapse {date}\n" in \
        herald_run(home, "status", "--data", site.server.directory).stdout
    metrics = site.request("GET", "/metrics", token=site.admin).body.decode()
    assert "\nherald_accounts_connected 2\n" in metrics and "\nherald_accounts_lapsed 1\n" in metrics


def test_a_server_without_a_provider_shows_and_writes_nothing(boot):
    site = boot(provider=None)
    site.add_user()
    assert "provider" not in site.control("status")["status"]
    assert b"herald_accounts_connected" not in site.request("GET", "/metrics", token=site.admin).body
    site.server.stop()
    assert query(site, "SELECT * FROM lapse_record") == [] and not (site.server.directory / "last_running").exists()


@pytest.mark.long
def test_each_confirmation_causes_one_push_and_one_email_also_across_a_crash(boot, start, tmp_path):
    smtp, push = start.keep(MailServer(tmp_path)), start.keep(PushService())
    options = smtp.options() | {"push_origins": push.origin}
    site, fields = boot(**options), with_address()
    user, unverified, early = add_connected(site, **fields), add_connected(site, email="u@example.org"), add_connected(site)
    devices = [subscribe(site, push, site.enter(one)) for one in (user, user, unverified, early)]
    age(site, early, PERIOD - QUARTER - HOUR)
    for one in unverified, user:
        age(site, one, PERIOD - QUARTER)
    text = smtp.wait(fields["email"]).text
    assert time.strftime("on %Y-%m-%d at %H:%M UTC", time.gmtime(site.lapses_at(user))) in text
    assert f"{ADDRESS}/" in text and "Acme" in text
    assert [device.wait()[0]["body"] for device in devices[:3]] == [WARNING] * 3

    site.server.kill()
    site = boot(**options)
    for number, (language, word) in enumerate([("de", "Anmeldung"), ("es", "sesión"), ("fr", "session")], 2):
        site.manage("PUT", "/v1/settings/herald.language", language.encode())
        site.enter(user)
        age(site, user, PERIOD - QUARTER)
        assert word in smtp.wait(fields["email"], number).text and word in devices[0].wait(number)[-1]["body"]
        devices[1].wait(number)
    site.settle()
    assert [len(device.pushes()) for device in devices] == [4, 4, 1, 0] and len(smtp.received) == 4


@pytest.mark.long
@pytest.mark.parametrize("replaced", [False, True])
def test_accounts_of_another_issuer_are_reported_and_still_lapse(boot, start, replaced):
    site = boot()
    user = add_connected(site)
    cookie = site.enter(user)
    assert "other_provider" not in site.problems()
    age(site, user, QUARTER)
    site.server.stop()
    site = boot(provider=start.keep(MockProvider()) if replaced else None)
    cause = site.problems()["other_provider"]
    assert user.login in cause and site.upstream.issuer in cause and ("another issuer" if replaced else "not set") in cause
    assert "renew" not in site.send(cookie, "GET", "/v1/sessions/self").json
    age(site, user, PERIOD - QUARTER)
    await_lapse(site, user)
    assert "other_provider" in site.problems()
    site.change_user(user, disabled=True)
    eventually(lambda: "other_provider" not in site.problems(), "the problem ends")


# --- interruptions ------------------------------------------------------------------------------------------

@pytest.mark.long
def test_a_short_failure_or_restart_only_delays_a_lapse_until_the_provider_responds(boot):
    site = boot()
    user, other = add_connected(site), add_connected(site)
    site.upstream.fail(DISCOVERY)
    age(site, user, PERIOD)
    await_check(site)
    assert "provider" in site.problems() and not is_disabled(site, user)
    site.jump_to(time.time() + 45 * MINUTE)
    site.upstream.recover()
    await_lapse(site, user)
    age(site, other, PERIOD - HOUR)
    site.server.kill()
    site.clock.jump(90 * MINUTE)
    await_lapse(boot(), other)


@pytest.mark.long
def test_a_quarter_remains_after_an_outage_and_the_reminder_waits_for_its_end(boot, start, tmp_path):
    smtp, fields = start.keep(MailServer(tmp_path)), with_address()
    site = boot("200s", **smtp.options())
    user = add_connected(site, **fields)
    date = site.lapses_at(user)
    site.upstream.fail()
    site.server.stop()
    site = boot("200s", **smtp.options())
    eventually(lambda: "provider" in site.problems(), "the provider fails")
    run_until(site, date + 80)
    assert not is_disabled(site, user) and not site.server.count_log("event=mail_queued")
    site.upstream.recover()
    eventually(lambda: smtp.received, "the reminder arrives", 60)
    postponed = site.lapses_at(user)
    assert date + 80 + 50 <= postponed <= site.heartbeat() + 50 and not is_disabled(site, user)
    run_until(site, postponed)
    await_lapse(site, user)


@pytest.mark.long
def test_repeated_outages_postpone_a_lapse_by_at_most_30_days(boot):
    site = boot()
    user, later = add_connected(site), add_connected(site)
    age(site, user, 2 * DAY)
    date = site.lapses_at(user)
    for days in range(0, 31, 6):
        site.upstream.fail()
        site.jump_to(date + days * DAY - HOUR)
        assert not is_disabled(site, user)
        site.upstream.recover()
    site.upstream.fail()
    eventually(lambda: site.lapses_at(user) == date + 30 * DAY, "the date has reached its limit")
    site.jump_to(date + 30 * DAY)
    await_lapse(site, user)
    assert not is_disabled(site, later)


@pytest.mark.long
def test_a_quarter_remains_after_a_stop_or_a_jump_of_the_clock(boot):
    site = boot()
    user = add_connected(site)
    age(site, user, PERIOD - HOUR)

    def expect_quarter(ahead):
        eventually(lambda: abs(site.lapses_at(user) - time.time() - ahead - QUARTER) < 2 * MINUTE, "a quarter remains")
        site.settle()
        assert not is_disabled(site, user)

    site.server.stop()
    site.clock.jump(2 * DAY)
    site = boot()
    expect_quarter(2 * DAY)
    site.clock.jump(8 * DAY)
    expect_quarter(8 * DAY)
    site.clock.jump(0)
    await_delay(site, "the clock jumped")
    site.clock.jump(HOUR + MINUTE)
    await_lapse(site, user)  # The wrong clock has left no postponement behind.

    site.enter(user)
    site.clock.jump(365 * DAY)
    await_delay(site, "the clock jumped")
    site.clock.jump(365 * DAY + 2 * HOUR)
    eventually(lambda: site.lapses_at(user) > time.time() + 365 * DAY + QUARTER, "a quarter remains after a year")
    assert not is_disabled(site, user)


@pytest.mark.long
def test_only_one_long_stop_postpones_a_lapse_beyond_30_days(boot):
    site = boot()
    leaver, stayer = add_connected(site), add_connected(site)
    age(site, leaver, PERIOD - HOUR)

    def stop_until(days):
        nonlocal site
        site.server.stop()
        site.clock.jump(days * DAY)
        site = boot()
        await_delay(site, "the clock jumped")
        site.jump_to(time.time() + days * DAY + 2 * HOUR)
        eventually(lambda: site.lapses_at(stayer) > time.time() + days * DAY + QUARTER, "a quarter remains")

    stop_until(32)
    assert site.lapses_at(leaver) == site.lapses_at(stayer)
    stop_until(40)
    assert site.lapses_at(leaver) < site.lapses_at(stayer)
    await_lapse(site, leaver)
    assert not is_disabled(site, stayer)


@pytest.mark.long
def test_a_confirmation_by_a_clock_that_ran_ahead_lasts_one_period_after_its_correction(boot):
    site = boot()
    site.clock.jump(5 * DAY)
    user = add_connected(site)
    assert site.lapses_at(user) > time.time() + 4 * DAY + PERIOD
    site.clock.jump(0)
    eventually(lambda: abs(site.lapses_at(user) - time.time() - PERIOD) < 2 * MINUTE, "one period remains")


@pytest.mark.long
def test_a_restore_by_a_clock_that_ran_ahead_lets_nobody_lapse_after_its_correction(boot, home, tmp_path):
    site = boot()
    site.server.stop()
    site.clock.jump(-DAY)
    site = boot("2h")
    user = add_connected(site)
    (tmp_path / "backup").write_bytes(site.request("GET", "/v1/backup", token=site.admin).body)
    site.server.stop()
    restore(home, tmp_path / "backup", tmp_path / "data", "--yes")  # It has the real clock.
    site = boot("2h")
    site.settle()
    assert not is_disabled(site, user)


@pytest.mark.long
@pytest.mark.parametrize("days", [2, 20])
def test_accounts_that_are_overdue_at_a_restore_lapse_before_the_server_listens(boot, home, tmp_path, days):
    site = boot()
    site.server.stop()
    site.clock.jump(-days * DAY)
    site = boot()
    leaver, stayer = add_connected(site), add_connected(site)
    age(site, leaver, PERIOD - DAY)
    age(site, stayer, PERIOD - days * DAY - 2 * HOUR)
    date = site.lapses_at(stayer)
    (tmp_path / "backup").write_bytes(site.request("GET", "/v1/backup", token=site.admin).body)
    site.server.stop()
    restore(home, tmp_path / "backup", tmp_path / "data", "--yes")
    site.clock.jump(0)
    site.upstream.fail()
    site = boot()
    assert site.server.log_text().partition("listening for HTTP")[0].count("event=account_lapsed") == 1
    assert has_lapsed(site, leaver) and not is_disabled(site, stayer) and site.lapses_at(stayer) == date


@pytest.mark.long
def test_other_writes_continue_while_5000_accounts_lapse(boot):
    site = boot()
    for _ in range(5000):
        last = add_connected(site)
    checks = site.upstream.count(DISCOVERY)
    query(site, "UPDATE subjects SET confirmed_ms = confirmed_ms - ?", PERIOD * 1000)
    eventually(lambda: "lapsed" in site.manage("PATCH", path_of(last), {"name": new_name()}), "the last account lapses", 120)
    site.server.wait_log("event=account_lapsed", count=5000)
    log = site.server.log_text()
    assert "event=account_changed" in log[log.index("event=account_lapsed"):log.rindex("event=account_lapsed")]
    assert site.upstream.count(DISCOVERY) - checks <= 3

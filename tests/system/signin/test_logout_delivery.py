"""The delivery of back-channel logouts: the token, retries, the problem, and applications that are down or hang."""

import contextlib
import signal
import sqlite3
import time
import uuid

import pytest
from herald_harness import eventually
from herald_harness.cluster import Cluster, needs_etcd
from herald_harness.cluster_admin import await_status
from herald_harness.logouts import LogoutReceiver, await_due, logout_problem, token_of, unverified_claims
from herald_harness.openid import Provider, key_id, sid_of
from herald_harness.outgoing_webhooks import Site
from herald_harness.places import WallClock
from herald_harness.push import PushService
from herald_harness.receiver import DROP, HANG, Receiver, refusal
from herald_harness.replicas import await_equal_tables

ISSUER = "https://example.org/id"
DAY = 24 * 3600


@pytest.fixture
def provider(start):
    return Provider(start(address=ISSUER), ISSUER)


@pytest.fixture
def receiver(start, provider):
    return start.keep(LogoutReceiver(provider))


def sign_in(provider, user, *receivers):
    """Signs in to the receivers' applications in a new browser, and returns its cookie and `sid`."""
    cookie = provider.sign_in(user)
    sid, = {sid_of(provider.tokens(one.app, cookie)) for one in receivers}
    return cookie, sid


def sign_in_and_out(provider, *receivers, login=None):
    cookie, sid = sign_in(provider, provider.add_user(login), *receivers)
    provider.sign_out(cookie)
    return sid


def sids(requests):
    return [unverified_claims(one)["sid"] for one in requests]


def await_problem(server, text):
    eventually(lambda: text in (logout_problem(server) or {}).get("cause", ""), lambda: f"{logout_problem(server)}: {text}", 60)
    return logout_problem(server)


def await_no_problem(server):
    eventually(lambda: logout_problem(server) is None, "the problem ends")


def restart_with_backlog(start, provider, counts, until_ms=7 * DAY * 1000):
    """Restarts the server with this many due logouts of deleted accounts for each application's name."""
    provider.keys()
    provider.server.stop()
    with contextlib.closing(sqlite3.connect(f"{provider.server.directory}/state.db")) as database, database:
        database.executemany("INSERT INTO logouts SELECT ?, uuid, ?, 1, 0, 1, ?, 0 FROM apps WHERE name = ?",
                             [(uuid.uuid4().bytes, uuid.uuid4().bytes, until_ms, name)
                              for name, count in counts.items() for _ in range(count)])
    provider.server = start.restart(provider.server, address=ISSUER)


def test_a_token_names_the_user_only_when_no_other_session_remains(start):
    provider = Provider(start())
    receiver, user = start.keep(LogoutReceiver(provider, 204)), provider.add_user("alice")
    (cookie, phone), (_, laptop), (_, tablet) = (sign_in(provider, user, receiver) for _ in range(3))
    began = time.time()
    provider.sign_out(cookie)
    assert receiver.await_sessions() == {phone: None}
    assert began - 6 <= receiver.verify(receiver.requests[0])["iat"] <= time.time()
    provider.change_user(user, disabled=True)
    assert receiver.await_sessions() == {phone: None, laptop: user.uuid, tablet: user.uuid}
    assert len(receiver.requests) == 3
    provider.server.wait_log(f"app={receiver.app.name} login=alice uuid={user.uuid}", msg="delivered a logout", count=3)


def test_each_attempt_has_a_new_token_with_the_current_key_issuer_and_sessions(start, tmp_path):
    config = tmp_path / "herald.conf"
    config.write_text(f"[server]\naddress = {ISSUER}\n")
    provider = Provider(start(config=config), ISSUER)
    receiver, user, chief = start.keep(LogoutReceiver(provider, 503)), provider.add_user(), provider.add_admin()
    old_key = provider.keys()[0]["kid"]
    assert len(provider.request("POST", "/v1/keys", {}, user=chief.basic).json["keys"]) == 2
    cookie, sid = sign_in(provider, user, receiver)
    provider.sign_out(cookie)
    first = receiver.wait()[0]
    assert key_id(token_of(first)) == old_key and receiver.verify(first)["sub"] == user.uuid

    assert len(provider.request("POST", "/v1/keys", {"now": True}, user=chief.basic).json["keys"]) == 1
    provider.issuer = "https://id.example.org"
    config.write_text(f"[server]\naddress = {provider.issuer}\n")
    provider.server.signal(signal.SIGHUP)
    provider.server.wait_log("reloaded")
    sign_in(provider, user, receiver)
    receiver.decide = lambda request: None if "sub" in unverified_claims(request) else 200
    assert receiver.await_sessions() == {sid: None}
    assert len({unverified_claims(one)["jti"] for one in receiver.requests}) == len(receiver.requests)


def test_a_rejected_logout_is_given_up_after_three_attempts_and_reported_until_it_is_dismissed(start, provider, receiver):
    receiver.status = refusal(400, '{"error": "invalid_request", "error_description": "unknown issuer"}')
    rejected = sign_in_and_out(provider, receiver, login="alice")
    assert receiver.await_sessions() == {} and sids(receiver.requests) == [rejected] * 3
    provider.server.wait_log(f"app={receiver.app.name} login=alice .*unknown issuer", msg="stopped retrying a logout")

    receiver.status = 200
    assert sign_in_and_out(provider, receiver) in receiver.await_sessions()
    provider.server.stop()
    provider.server = start.restart(provider.server, address=ISSUER)
    problem = await_problem(provider.server, f"the application {receiver.app.name} has missed 1 logout "
                                             '(last error: the receiver responded with status 400: "unknown issuer")')
    assert "end those users' sessions" in problem["remedy"]
    provider.change_app(receiver.app, backchannel_logout_uri=receiver.url("/logout"))
    await_no_problem(provider.server)


def test_retry_after_holds_all_logouts_until_the_url_is_corrected(provider, receiver):
    receiver.replies = [refusal(429, retry_after=3600)]
    first = sign_in_and_out(provider, receiver)
    provider.server.wait_log("status 429", msg="cannot deliver a logout")
    with LogoutReceiver(provider) as other:
        second = sign_in_and_out(provider, receiver, other)
        await_due(provider.server, 2)
    provider.change_app(receiver.app, backchannel_logout_uri=receiver.url("/new"))
    assert set(receiver.await_sessions()) == {first, second}
    assert [one.path for one in receiver.requests] == ["/logout", "/new", "/new"]


def test_a_logout_survives_a_crash_and_a_clean_restart_repeats_none(start, provider, receiver):
    receiver.status = DROP
    sid = sign_in_and_out(provider, receiver)
    receiver.wait()
    provider.server.kill()
    receiver.status = 200
    provider.server = start.restart(provider.server, address=ISSUER)
    assert list(receiver.await_sessions()) == [sid]

    receiver.requests.clear()
    restart_with_backlog(start, provider, {receiver.app.name: 10})
    provider.server.wait_log(msg="delivered a logout", count=10)
    provider.server.stop()  # The last of them usually still wait for their removal.
    await_due(start.restart(provider.server, address=ISSUER))
    assert len(receiver.requests) == 10


def test_one_failed_retry_gives_up_all_logouts_whose_week_has_passed(start, provider, receiver):
    receiver.status = 502
    recent = sign_in_and_out(provider, receiver)
    restart_with_backlog(start, provider, {receiver.app.name: 300}, until_ms=0)
    await_problem(provider.server, "has missed 300 logouts (last error: the receiver responded with status 502)")
    provider.server.wait_log(msg="stopped retrying a logout", count=300)
    assert len(receiver.requests) < 25
    receiver.status = 200
    assert list(receiver.await_sessions()) == [recent]


@pytest.mark.long
def test_the_problem_names_each_failing_application_until_its_cause_has_gone(start, tmp_path):
    clock, trusted = WallClock(tmp_path), start.keep(Receiver(tls=tmp_path))
    provider = Provider(start(env=clock.env | {"SSL_CERT_FILE": str(trusted.certificate)}))
    redirect = f"HTTP/1.1 307 Moved\r\nLocation: {trusted.url('/moved')}\r\nContent-Length: 0\r\n\r\n".encode()
    untrusted = start.keep(LogoutReceiver(provider, tls=tmp_path))
    moved, deleted, recovers, rejects = (start.keep(LogoutReceiver(provider, reply)) for reply in (redirect, DROP, 404, 400))
    sid = sign_in_and_out(provider, untrusted, moved, deleted, recovers, rejects)
    for one, error in [(untrusted, "'s certificate is not trusted"), (moved, " responded with status 307, and redirects")]:
        provider.server.wait_log(f"app={one.app.name} .*{error}")
    await_problem(provider.server, "; and 1 more")
    provider.control("app_delete", name=deleted.app.name)
    provider.change_app(moved.app, backchannel_logout_uri=None)
    await_problem(provider.server, f"{untrusted.app.name} has undelivered logouts (last error: the receiver's certificate")
    provider.change_app(untrusted.app, backchannel_logout_uri=trusted.url())
    recovers.status = 200
    assert list(recovers.await_sessions()) == sids(trusted.requests) == [sid]
    eventually(lambda: "undelivered" not in logout_problem(provider.server)["cause"], "only the missed logout remains")
    clock.jump(7 * DAY)
    await_no_problem(provider.server)


@pytest.mark.long
def test_a_server_without_http_sends_logouts_if_it_knows_the_issuer(start):
    provider = Provider(start())
    receiver = start.keep(LogoutReceiver(provider, 503))
    sid = sign_in_and_out(provider, receiver)
    provider.server.stop()
    server = start.restart(provider.server, http="off")
    await_problem(server, "set the option address")
    server.stop()
    receiver.status = 200
    await_due(start.restart(server, address=provider.issuer))
    assert sids(receiver.accepted()) == [sid]


@needs_etcd
@pytest.mark.long
def test_a_logout_arrives_although_the_application_was_down_and_the_coordinator_was_killed(start, tmp_path):
    cluster = Cluster.of_three(lambda **options: start(address=ISSUER, **options), tmp_path)
    cluster.await_ready()
    first = cluster.number_of(eventually(lambda: cluster.status()["coordinator"], "there is a coordinator"))
    provider = Provider(cluster.members[(first + 1) % 3], ISSUER)
    receiver, user = start.keep(LogoutReceiver(provider, DROP)), provider.add_user()
    _, sid = sign_in(provider, user, receiver)
    provider.change_user(user, disabled=True)
    for number in range(3):
        await_status(cluster, number, f"{receiver.app.name} has undelivered logouts", 60)
    assert [node.count_log(msg="cannot deliver a logout") for node in cluster.members] == [each == first for each in range(3)]

    cluster.kill(first)
    receiver.status = 200
    assert receiver.await_sessions() == {sid: user.uuid}
    cluster.back(first)
    cluster.await_ready()
    await_equal_tables(cluster)
    for node in cluster.members:
        await_no_problem(node)
    assert len(receiver.accepted()) == 1


@pytest.mark.long
@pytest.mark.parametrize("reply", [HANG, 200])
def test_disabling_500_users_with_an_application_that_never_answers_delays_nothing_else(start, reply):
    """The run in which both applications answer is the baseline for the times that `pytest -s` prints."""
    service, hook = start.keep(PushService()), start.keep(Receiver())
    site = Site(start(push_origins=service.origin))
    site.add("hook", hook.url(), to="team")
    service.subscribe(site.server, site["bob"].user)
    provider = Provider(site.server)
    slow, other = start.keep(LogoutReceiver(provider, reply)), start.keep(LogoutReceiver(provider))
    users = [provider.add_user() for _ in range(500)]
    sessions = {sign_in(provider, user, slow, other)[1] for user in users}

    began = time.monotonic()
    for user in users:
        provider.change_user(user, disabled=True)
    disabled = time.monotonic()
    site.post("@bob They have left")  # Its push is sent after five seconds.
    delays = [one[-1].at - disabled for one in (other.wait(500), hook.wait(), service.wait())]
    print("{}: disabling took {:.1f} s; then last logout {:.3f} s, webhook {:.3f} s, push {:.3f} s"
          .format(reply, disabled - began, *delays))
    if reply == HANG:
        await_due(site.server, 500)
        assert len(slow.requests) < 25
        # A new URL gets four requests at once, and a fifth when the first has timed out.
        provider.change_app(slow.app, backchannel_logout_uri=slow.url("/new"))
        slow.wait(4, "/new")
        site.post("@bob One more leaves")
        sessions.add(sign_in_and_out(provider, slow, other))
        assert max(one[-1].at for one in (other.wait(501), hook.wait(2), service.wait(2))) < slow.wait(5, "/new")[4].at
    slow.status = 200
    slow.release()
    await_due(site.server)
    assert set(sids(slow.accepted())) == set(sids(other.requests)) == sessions and len(other.requests) == len(sessions)


@pytest.mark.long
def test_a_new_logout_and_a_webhook_overtake_a_backlog_of_20000(start, provider, receiver):
    site, hook = Site(provider.server), start.keep(Receiver())
    site.add("hook", hook.url(), to="team")
    restart_with_backlog(start, provider, {receiver.app.name: 20000})
    site.server = provider.server
    receiver.wait()
    sid = sign_in_and_out(provider, receiver)
    site.post("Hello")
    for count in range(1, 20002, 1000):
        receiver.wait(count)
    await_due(provider.server)
    sent = sids(receiver.requests)
    assert len(sent) == len(set(sent)) == 20001 and sent.index(sid) < 10000 and hook.wait()[0].at < receiver.requests[10000].at


@pytest.mark.long
def test_200_hanging_applications_leave_sockets_for_another(start, provider, receiver):
    hanging = start.keep(Receiver(HANG))
    restart_with_backlog(start, provider, {provider.add_app(backchannel_logout_uri=hanging.url()).name: 100 for _ in range(200)})
    hanging.wait(200)
    sign_in_and_out(provider, receiver)
    assert receiver.wait()[0].at < hanging.wait(201)[200].at
    await_problem(provider.server, "; and 19")


@pytest.mark.long
def test_at_most_256_requests_run_at_once(start, provider):
    hanging, hook, site = start.keep(Receiver(HANG)), start.keep(Receiver()), Site(provider.server)
    site.add("hook", hook.url(), to="team")
    restart_with_backlog(start, provider, {provider.add_app(backchannel_logout_uri=hanging.url()).name: 1 for _ in range(270)})
    site.server = provider.server
    hanging.wait(256)
    site.post("Hello")  # The sender has had many further steps when the webhook arrives.
    assert sum(one.at < hook.wait()[0].at for one in hanging.wait(270)) == 256

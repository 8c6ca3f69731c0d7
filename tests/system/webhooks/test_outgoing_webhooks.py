"""Outgoing webhooks on one server: their events, signatures, retries and problems. All receivers are on loopback."""

import base64
import contextlib
import hmac
import os
import re
import sqlite3
import ssl
import subprocess
import time
from types import SimpleNamespace

import pytest
from herald_harness import Http, eventually, needs
from herald_harness.command import herald_run, url
from herald_harness.outgoing_webhooks import Site, summary
from herald_harness.places import WallClock
from herald_harness.receiver import DROP, HANG, Receiver, refusal
from herald_harness.room_requests import history, path_of
from herald_harness.server import ROOT, reserve_port

GENERAL = "ffffffff-ffff-ffff-ffff-ffffffffffff"


@pytest.fixture
def receiver(start):
    return start.keep(Receiver())


@pytest.fixture
def site(start):
    return Site(start())


def is_signed(request, secret):
    signed = f"{request.headers['webhook-id']}.{request.headers['webhook-timestamp']}.".encode() + request.body
    mac = hmac.digest(base64.b64decode(secret.removeprefix("whsec_")), signed, "sha256")
    return request.headers["webhook-signature"] == "v1," + base64.b64encode(mac).decode()


def ids(requests):
    return [one.headers["webhook-id"] for one in requests]


@contextlib.contextmanager
def stopped(start, site):
    """Lends out the database of the stopped server, and then starts the server again."""
    site.server.stop()
    with contextlib.closing(sqlite3.connect(site.server.directory / "state.db")) as database, database:
        yield database
    site.server = start.restart(site.server)


# --- events ---------------------------------------------------------------------------------------------------------------


@pytest.mark.quick
def test_a_room_s_events_arrive_in_order_and_as_in_history(site, receiver):
    site.post("before the webhook")
    secret = site.add("hook", receiver.url("/hook?key=1"), to="team")
    first = site.post("first")
    created, = receiver.wait()
    assert created.json["data"] == history(site.server, site["alice"])[-1]
    site.request("PUT", path_of(first["name"]), {"text": "edited"})
    edited = receiver.wait(2)[1]
    assert edited.json["data"] == history(site.server, site["alice"])[-1]
    site.request("DELETE", path_of(first["name"]))
    for number in range(20):
        site.post(str(number))

    requests = receiver.wait(23)
    assert summary(requests) == ["created first", "edited edited", "deleted"] + [f"created {number}" for number in range(20)]
    assert requests[2].json["data"]["id"] == created.json["data"]["id"] and "activity" not in requests[2].json["data"]
    for one in requests:
        assert is_signed(one, secret) and abs(int(one.headers["webhook-timestamp"]) - time.time()) < 300
        assert (one.path, one.headers["content-type"]) == ("/hook?key=1", "application/json")
        assert list(one.json) == ["type", "timestamp", "data"] and re.fullmatch(r"[-\d]+T[:.\d]+Z", one.json["timestamp"])
    assert len(set(ids(requests))) == 23 and receiver.connections == 1
    assert secret.removeprefix("whsec_") not in site.server.log_text() and "key=1" not in site.server.log_text()


def test_other_messages_cause_no_event(site, receiver):
    site.add_group("other", "alice")
    site.add("hook", receiver.url(), to="team")
    site.post("first")
    for room in ("to=other", "to=@general", "with=bob"):
        site.post("elsewhere", room)
    site.ask("POST", "/v1/identities", {"login": "robot", "bot": True})
    hook = site.ask("POST", "/v1/webhooks", {"name": "in", "to": "team", "as": "robot"})["url"]
    with Http(site.server) as http:
        assert http.post(hook[hook.index("/hooks/"):], {"text": "from an incoming webhook"}).body == b"ok"
    site.change_group("team", history=False)
    site.post("live only")
    site.change_group("team", history=True)
    site.post("last")
    eventually(lambda: "created last" in summary(receiver.requests), "the last message arrives")
    assert summary(receiver.requests) == ["created first", "created last"]


@pytest.mark.long
def test_only_deliveries_cause_writes_and_they_do_not_advance_the_revision(site, receiver):
    def writes():
        return site.metrics()['herald_proposals_total{outcome="done"}']

    site.add_group("other", "alice")
    before = writes()
    site.post("without a webhook")
    site.add("quiet", receiver.url(), to="other")
    site.add("hook", receiver.url(), to="team")
    revision, position = site.metrics()["herald_clock"], site.saved_position("quiet")
    for text in ("first", "second"):
        site.post(text)
        site.await_saved("hook")
    assert site.saved_position("quiet") == position  # A change of it would have been saved with the other cursor.
    eventually(lambda: writes() == before + 7, lambda: f"3 messages, 2 webhooks and 2 cursors are {writes() - before} writes")
    assert site.metrics()["herald_clock"] == revision


@pytest.mark.long
def test_a_user_room_has_message_events_but_no_account_events(site, receiver):
    site.add("accounts", receiver.url("/accounts"), accounts=True)
    room = site.request("POST", "/v1/rooms", {"name": "lunch"})
    site.add("lunch", receiver.url("/lunch"), to="@lunch")
    site.request("PUT", f"/v1/rooms/{room['uuid']}/members/{site['bob'].uuid}")
    message = site.post("soup", "to=@lunch")
    site.request("PUT", path_of(message["name"]) + "/reactions/%F0%9F%91%8D")
    site.post("salad", "to=@lunch")
    data = receiver.wait(2, "/lunch")[0].json["data"]
    assert (data["to"], data["group"]) == ("@lunch", room["uuid"])
    site.ask("DELETE", f"/v1/rooms/{room['uuid']}")
    site.change("bob", name="Bob")
    assert summary(receiver.wait(3, "/lunch")) == ["created soup", "created salad", "missed removed"]
    assert summary(receiver.wait(1, "/accounts")) == ["modify"]


def test_account_events_carry_the_change_feed_s_event_and_the_current_identity(site, receiver):
    receiver.replies = [HANG]
    site.add("hook", receiver.url(), accounts=True)
    with Http(site.server) as feed:
        feed.follow(authorization=f"Bearer {site.token}")
        carol = site.ask("POST", "/v1/identities", {"login": "carol", "email": "carol@example.org"})
        receiver.wait()
        site.set("colour", "green")
        site.ask("PUT", f"/v1/groups/{GENERAL}/members/{site['bob'].uuid}", {"muted": True})
        site.change("bob", disabled=True)
        site.add_group("new", "bob")
        site.take_out("bob", "new")
        site.ask("DELETE", f"/v1/groups/{site.groups['new']}")
        site.ask("DELETE", f"/v1/identities/{carol['uuid']}")
        events = [feed.event() for _ in range(9)]
    receiver.release()

    requests = receiver.wait(6)
    assert [one.json["type"] for one in requests] == [
        f"account.{kind}" for kind in ("create", "modify", "member_add", "member_remove", "group_delete", "delete")]
    data = [one.json["data"] for one in requests]
    bob = site.ask("GET", f"/v1/identities/{site['bob'].uuid}")
    assert [one.pop("identity", "absent") for one in data] == [carol, bob, bob, bob, "absent", None] and bob["disabled"]
    assert data == [event["data"] for event in events if event.get("event") not in (None, "setting_put", "group_add")]
    assert [one.json["timestamp"] for one in requests] == [one["at"] for one in data]


def test_the_manual_s_receiver_accepts_a_signature_and_rejects_another_secret(start, site, tmp_path):
    fetched = subprocess.run([ROOT / "tests/house/npm-tool", "standardwebhooks"], capture_output=True, text=True, check=False)
    if fetched.returncode != 0:
        print(fetched.stderr)
        pytest.skip("standardwebhooks is unavailable")
    (tmp_path / "node_modules").mkdir()
    (tmp_path / "node_modules" / "standardwebhooks").symlink_to(fetched.stdout.strip())
    port = reserve_port()
    example = re.search(r"(?ms)^<!-- receiver -->\n```js\n(.*?)^```$", (ROOT / "docs" / "develop/webhooks.md").read_text())[1]
    (tmp_path / "receiver.mjs").write_text(example.replace("8080", str(port)))
    secret = site.add("right", f"http://127.0.0.1:{port}/", to="team")
    site.add("wrong", f"http://127.0.0.1:{port}/", to="team")
    with (tmp_path / "output").open("w") as output:
        node = subprocess.Popen([needs.program("node"), "receiver.mjs"], cwd=tmp_path, stdout=output,
                                env=os.environ | {"WEBHOOK_SECRET": secret})
    start.keep(SimpleNamespace(close=lambda: (node.kill(), node.wait())))
    eventually(lambda: "listening" in (tmp_path / "output").read_text(), "the example listens")
    site.request("POST", "/v1/activities?to=team", {"type": "Create", "object": {"type": "Note", "content": "Grüße 👋"}})
    eventually(lambda: "message.created Grüße 👋" in (tmp_path / "output").read_text(), "the example prints the message")
    site.request("POST", "/v1/activities?to=team", {"type": "Note", "content": "Pizza?"})
    eventually(lambda: "message.created Pizza?" in (tmp_path / "output").read_text(), "the example prints a bare note")
    site.await_error("wrong", "the receiver responded with status 401")
    assert site.listed("right")["error"] is None


# --- gaps -----------------------------------------------------------------------------------------------------------------


@pytest.mark.long
def test_a_bulk_deletion_sends_missed_between_the_remaining_events(site, receiver):
    site.add("hook", receiver.url(), to="team")
    site.pause("hook")
    site.post("spam", login="bob")
    site.post("before")
    site.ask("DELETE", "/v1/messages?by=bob")
    site.post("after")
    site.resume("hook")
    requests = receiver.wait(3)
    assert summary(requests) == ["created before", "missed removed", "created after"]
    assert requests[1].json["data"] == {"reason": "removed", "group": site.groups["team"]}


@pytest.mark.long
@pytest.mark.parametrize("loss", ["eviction", "expiry"])
def test_only_messages_that_are_removed_before_their_delivery_send_missed(site, receiver, loss):
    def lose(text):
        if loss == "eviction":
            for _ in range(5):
                site.post("x" * 15000, "to=@general")
        else:
            site.change_group("team", max_age="1s")
        eventually(lambda: not history(site.server, site["alice"]), f"{text} is removed")

    site.set("herald.history.size", "64KiB")
    site.add("hook", receiver.url(), to="team")
    if loss == "eviction":  # A new age limit is a bulk deletion, which always sends `missed`.
        site.post("delivered")
        receiver.wait()
        lose("delivered")
    site.pause("hook")
    site.post("lost")
    lose("lost")
    site.change_group("team", max_age=None)
    site.post("after")
    site.resume("hook")
    eventually(lambda: "created after" in summary(receiver.requests), "the last message arrives")
    assert summary(receiver.requests) == ["created delivered"] * (loss == "eviction") + ["missed removed", "created after"]


@pytest.mark.long
def test_a_trimmed_change_log_sends_missed(start, site, receiver):
    site.add("hook", receiver.url(), accounts=True)
    site.pause("hook")
    site.change("alice", name="Lost")
    with stopped(start, site) as database:
        database.execute("DELETE FROM changes")
        database.execute("UPDATE meta SET changes_after = clock")
    site.change("bob", name="Kept")
    site.resume("hook")
    missed, kept = receiver.wait(2)
    assert (missed.json["type"], missed.json["data"], kept.json["data"]["name"]) == ("missed", {"reason": "removed"}, "Kept")


@pytest.mark.long
def test_long_runs_of_rows_without_events_are_passed(start, site, receiver):
    site.add("messages", receiver.url("/messages"), to="team")
    site.add("accounts", receiver.url("/accounts"), accounts=True)
    for name in ("messages", "accounts"):
        site.pause(name)
    for number in range(300):
        site.post("imported")
        site.set("colour", str(number))
    with stopped(start, site) as database:
        database.execute("UPDATE messages SET imported = 1")
    site.post("new")
    site.change("bob", name="Bob")
    for name, expected in (("messages", "created new"), ("accounts", "modify")):
        site.resume(name)
        assert summary(receiver.wait(1, f"/{name}")) == [expected]


# --- failures -------------------------------------------------------------------------------------------------------------


def test_a_retry_keeps_its_id_and_has_no_replaced_or_deleted_text(site, receiver):
    receiver.replies = [HANG, HANG]
    receiver.status = 500
    secret = site.add("hook", receiver.url(), to="team")
    first = site.post("a mistake")
    receiver.wait()
    site.request("PUT", path_of(first["name"]), {"text": "corrected"})
    site.request("DELETE", path_of(site.post("a password")["name"]))
    receiver.release()
    site.await_error("hook", "the receiver responded with status 500")
    receiver.wait(2)
    receiver.status = 200
    receiver.release()

    requests = receiver.wait(4)
    assert summary(requests) == ["created a mistake", "created corrected", "edited corrected", "deleted"]
    assert ids(requests)[0] == ids(requests)[1] and len(set(ids(requests))) == 3
    assert requests[1].at - requests[0].at >= 1 and is_signed(requests[1], secret)
    assert requests[1].headers["webhook-timestamp"] > requests[0].headers["webhook-timestamp"]
    site.await_error("hook", None)


@pytest.mark.long
def test_a_message_that_is_deleted_after_a_failed_attempt_is_not_sent_again(site, receiver):
    receiver.replies = [HANG]
    receiver.status = DROP
    site.add("hook", receiver.url(), to="team")
    message = site.post("a password")
    receiver.wait()
    site.request("DELETE", path_of(message["name"]))
    receiver.replies = [204]
    receiver.release()
    assert summary(receiver.wait(2)) == ["created a password", "deleted"] and b"password" not in receiver.requests[1].body


def test_410_pauses_the_webhook_until_an_admin_resumes_it(site, receiver):
    receiver.replies = [410]
    site.add("hook", receiver.url(), to="team")
    site.post("first")
    eventually(lambda: site.listed("hook")["paused"], "the webhook is paused")
    site.post("second")
    site.await_problem("the webhook hook is paused because its receiver responded with 410 Gone")
    metrics = site.metrics()
    assert metrics["herald_webhooks_paused"] == metrics['herald_webhook_requests_total{result="failed"}'] == 1
    assert len(receiver.requests) == 1
    site.server.wait_log("event=webhook_changed webhook=hook .*paused=gone")
    site.resume("hook")
    assert summary(receiver.wait(3)) == ["created first", "created first", "created second"]
    site.await_error("hook", None)


@pytest.mark.long
def test_three_rejections_skip_a_message_event_but_no_other_event(site, receiver):
    statuses = iter([400, 413, 422, 400, 400, 400])
    receiver.decide = lambda request: 400 if request.path == "/accounts" else next(statuses, 204)
    site.add("accounts", receiver.url("/accounts"), accounts=True)
    site.add("hook", receiver.url(), to="team")
    site.change("bob", name="Bob")
    rejected = site.post("rejected")
    site.post("next")
    requests = receiver.wait(8, "/hook")
    assert summary(requests) == ["created rejected"] * 3 + ["missed skipped"] * 4 + ["created next"]
    assert requests[3].json["data"] == {"reason": "skipped", "id": rejected["name"][1], "group": site.groups["team"]}
    assert len(set(ids(requests))) == 3 and len(set(ids(receiver.wait(4, "/accounts")))) == 1

    site.ask("DELETE", "/v1/webhooks/accounts")
    site.await_problem("the webhook hook has skipped an event because the receiver rejected it three times")
    assert site.listed("hook")["skipped"] == site.metrics()["herald_webhook_skipped_total"] == 1
    site.resume("hook")
    site.await_problem(None)


def test_a_retry_waits_for_retry_after_and_the_error_quotes_the_reason(site, receiver):
    receiver.replies += [refusal(429, retry_after=2), refusal(503, '{"message":"/s3cret is\\ndown"}', retry_after=3600)]
    site.add("hook", receiver.url("/s3cret"), to="team")
    site.post("one")
    receiver.wait()
    site.post("two")
    site.await_error("hook", 'the receiver responded with status 503: "/* is down"')
    first, second = receiver.requests
    assert second.at - first.at > 1.99 and "s3cret" not in site.server.log_text()
    site.resume("hook")
    assert summary(receiver.wait(4))[2:] == ["created one", "created two"]


@pytest.mark.long
def test_a_reason_is_not_logged_and_is_replaced_only_after_an_admin_s_change(site, receiver):
    receiver.decide = lambda request: refusal(500, f"request {request.at} has the unknown command confidential")
    site.add("hook", receiver.url(), to="team")
    site.post("confidential")
    receiver.wait(3)
    assert site.server.count_log(msg="a webhook is failing") == 1
    site.await_problem("the webhook hook is failing because the receiver responded with status 500")
    assert "confidential" not in site.server.log_text()
    receiver.decide = lambda request: refusal(500, "disk full")
    site.resume("hook")
    site.await_error("hook", 'the receiver responded with status 500: "disk full"')


@pytest.mark.long
def test_a_receiver_that_rejects_everything_loses_one_message_and_the_error_names_missed(site, receiver):
    receiver.status = 400
    site.add("hook", receiver.url(), to="team")
    site.post("lost")
    site.post("kept")
    receiver.wait(4)
    site.await_error("hook", "the receiver responded with status 400 to the event missed, which is never skipped")
    receiver.status = 204
    site.resume("hook")
    site.await_saved("hook")
    assert list(dict.fromkeys(summary(receiver.requests))) == ["created lost", "missed skipped", "created kept"]


@pytest.mark.long
def test_a_hanging_receiver_delays_no_other_webhook_and_no_shutdown(site, receiver):
    receiver.decide = lambda request: HANG if request.path == "/slow" else None
    for number in range(40):
        site.add(f"slow{number}", receiver.url("/slow"), to="team")
    site.add("quick", receiver.url("/quick"), to="team")
    site.post("first")
    site.post("second")
    receiver.wait(2, "/quick")
    assert len(receiver.wait(40, "/slow")) == 40
    site.server.stop()
    assert site.server.count_log(msg="a webhook is failing") == 0  # No request has reached its timeout.


@pytest.mark.long
def test_a_receiver_that_does_not_respond_becomes_a_problem_and_can_be_replaced(site, receiver):
    receiver.decide = lambda request: HANG if request.path == "/old" else None
    site.add("hook", receiver.url("/old"), to="team")
    site.post("first")
    site.await_problem("the webhook hook is failing because the receiver did not respond within 10 seconds")
    assert site.metrics()["herald_webhooks_failing"] == 1 and "failing_since" in site.listed("hook")
    old = receiver.wait(2, "/old")
    site.ask("PATCH", "/v1/webhooks/hook", {"url": receiver.url("/new")})
    new, = receiver.wait(1, "/new")
    assert ids([new]) == ids(old[:1]) and new.at - old[1].at < 10
    site.await_problem(None)


@pytest.mark.long
def test_a_receiver_that_is_far_behind_is_reported_until_it_has_caught_up(start, receiver, tmp_path):
    clock = WallClock(tmp_path)
    site = Site(start(env=clock.env))
    site.add("hook", receiver.url(), to="team")
    site.pause("hook")
    site.post("first")
    site.post("second")
    clock.jump(600)
    receiver.replies = [204, HANG]
    site.resume("hook")
    site.await_error("hook", "the receiver is more than five minutes behind")
    receiver.release()
    site.await_error("hook", None)


@pytest.mark.long
def test_tls_1_2_is_accepted_and_certificates_are_verified(start, tmp_path):
    trusted, newer, unknown, misnamed = (start.keep(Receiver(tls=tmp_path, **options)) for options in (
        {}, {"tls_version": ssl.TLSVersion.TLSv1_3}, {}, {"names": "DNS:other.test"}))
    (tmp_path / "cas.pem").write_text("".join(one.certificate.read_text() for one in (trusted, newer, misnamed)))
    site = Site(start(env={"SSL_CERT_FILE": str(tmp_path / "cas.pem")}))
    for name, one in {"trusted": trusted, "newer": newer, "unknown": unknown, "misnamed": misnamed}.items():
        site.add(name, one.url(), to="team")
    site.post("first")
    assert summary(trusted.wait()) == summary(newer.wait()) == ["created first"]
    for name in ("unknown", "misnamed"):
        site.await_error(name, "the receiver's certificate is not trusted, has expired, or is for another host name")
    assert unknown.requests == misnamed.requests == []


# --- restarts -------------------------------------------------------------------------------------------------------------


@pytest.mark.long
def test_a_clean_restart_repeats_nothing(start, site, receiver):
    site.add("hook", receiver.url(), to="team")
    receiver.replies = [204, HANG]
    for text in ("first", "during the shutdown", "after"):
        site.post(text)
    receiver.wait(2)
    site.server.signal(15)
    site.server.wait_log(msg="stopping")
    receiver.release()
    assert site.server.wait_exit() == 0
    site.server = start.restart(site.server)
    site.post("last")
    eventually(lambda: "created last" in summary(receiver.requests), "the last message arrives")
    assert summary(receiver.requests) == ["created first", "created during the shutdown", "created after", "created last"]


@pytest.mark.long
def test_after_a_crash_only_the_unconfirmed_event_is_repeated(start, site, receiver):
    site.add("hook", receiver.url(), to="team")
    site.post("saved")
    site.await_saved("hook")
    receiver.replies = [HANG]
    site.post("unconfirmed")
    site.post("waiting")
    receiver.wait(2)
    site.server.kill()
    site.server = start.restart(site.server)
    requests = receiver.wait(4)
    assert summary(requests) == ["created saved", "created unconfirmed", "created unconfirmed", "created waiting"]
    assert ids(requests)[1] == ids(requests)[2]


@pytest.mark.long
def test_a_restored_server_sends_nothing_until_it_is_resumed(start, site, receiver, home, tmp_path):
    site.add("hook", receiver.url(), to="team")
    site.add("accounts", receiver.url("/accounts"), accounts=True)
    site.post("before the backup")
    site.await_saved("hook")
    assert herald_run(home, "backup", tmp_path / "backup", "--server", url(site.server), HERALD_TOKEN=site.token).returncode == 0
    assert herald_run(home, "restore", tmp_path / "backup", "--data", tmp_path / "trial").returncode == 0
    site.server = start(data=tmp_path / "trial")
    site.post("after the restore")
    site.change("bob", name="Bob")
    site.await_error("hook", "the database was restored from a backup")
    assert len(receiver.requests) == 1
    site.resume("hook")
    site.resume("accounts")
    assert summary(receiver.wait(2, "/hook")) == ["created before the backup", "created after the restore"]
    assert summary(receiver.wait(1, "/accounts")) == ["modify"]

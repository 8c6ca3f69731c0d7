"""Push notifications for messages. Each push takes five seconds, so a test checks many cases at once."""

import contextlib
import json
import re
import sqlite3
import time
from urllib.parse import urlsplit

import pytest
from herald_harness.clock import eventually
from herald_harness.cluster import Cluster, needs_etcd
from herald_harness.command import herald_run, url
from herald_harness.http import control, metrics
from herald_harness.network import network
from herald_harness.places import WallClock
from herald_harness.push import PushService, settle, vapid_of
from herald_harness.receiver import HANG, refusal
from herald_harness.room_delivery import request
from herald_harness.rooms import School
from herald_harness.survival import Surviving
from herald_harness.user_rooms import ask_as

ADDRESS = "https://chat.example.org"
GENERAL = "ffffffff-ffff-ffff-ffff-ffffffffffff"
REMINDER = "Sign in to see new messages"
DAY = 24 * 3600


@pytest.fixture
def service(start):
    return start.keep(PushService())


def note(text, **fields):
    return {"type": "Create", "object": {"type": "Note", "content": text} | fields}


def say(school, login, room, text, **fields):
    response = request(school, login, "POST", f"/v1/activities?{room}", note(text, **fields))
    assert response.status == 202, response
    return response.json["id"]


def act(school, login, method, path, body=None):
    response = request(school, login, method, path, body)
    assert response.status < 300, response
    return response.json if response.body else None


def subscribe(school, service, *logins):
    return [service.subscribe(school.server, school[login].user) for login in logins]


def metric(server, name):
    return int(re.search(rf"^herald_{name} (\d+)$", metrics(server), re.M)[1])


def query(server, sql):
    with contextlib.closing(sqlite3.connect(f"file:{server.directory}/state.db?mode=ro", uri=True)) as database:
        return database.execute(sql).fetchone()[0]


def problems(server):
    return {one["name"]: one for one in control(server, command="status")["status"]["problems"]}


def test_a_push_shows_markdown_as_readable_text(start, service):
    school = School(start(push_origins=service.origin), {}, "ann", "bo")
    [phone] = subscribe(school, service, "bo")
    say(school, "ann", "with=bo",
        "# [Build 7](https://ci.example/7)\n| Job | State |\n|---|---|\n| lint | **failed** |\n- [ ] retry")
    assert phone.wait()[0]["body"] == "# Build 7 (ci.example) Job | State; lint | failed - [ ] retry"


@pytest.mark.long
def test_a_push_shows_the_fields_of_an_unknown_type(start, service):
    school = School(start(push_origins=service.origin), {}, "ann", "bo")
    [phone] = subscribe(school, service, "bo")
    act(school, "ann", "POST", "/v1/activities?with=bo", {"type": "alert", "host": "db1", "message": "disk full"})
    assert phone.wait()[0]["body"] == "[alert] host: db1, message: disk full"


@pytest.mark.open
def test_a_push_goes_only_to_users_who_want_the_message_and_can_still_read_it(start, service):
    members = "mentioned replied eager reader leaver blocker silent bystander edited deleted".split()
    school = School(start(push_origins=service.origin, address=ADDRESS), {"team": ["ann", *members]}, "direct", "outsider")
    logins = ["ann", "direct", "outsider", *members]
    phones = dict(zip(logins, subscribe(school, service, *logins), strict=True))
    [laptop] = subscribe(school, service, "direct")
    school.change("ann", name="Ann Lee")
    act(school, "eager", "PUT", "/v1/notify?to=team", {"notify": "all"})
    act(school, "silent", "PUT", "/v1/notify?to=team", {"notify": "none"})

    began = time.monotonic()
    direct = say(school, "ann", "with=direct", "<p>Hello,</p><p>are you <b>there</b>?</p>")
    text = "@ann @mentioned @reader @leaver @blocker @silent @outsider `@bystander`"
    mention = say(school, "ann", "to=team", text)
    say(school, "ann", "to=team", "Yes", tag=[{"type": "Mention", "name": "@replied"}])
    act(school, "ann", "PUT", f"/v1/activities/log.rooms/{say(school, 'ann', 'to=team', '@edited')}", note("Never mind"))
    last = say(school, "ann", "to=team", "@deleted")
    act(school, "ann", "DELETE", f"/v1/activities/log.rooms/{last}")
    act(school, "reader", "PUT", "/v1/read?to=team", {"id": mention})
    act(school, "blocker", "PUT", f"/v1/blocks/{school['ann'].uuid}")
    school.take_out("leaver", "team")
    settle(school.server, last)

    room = f"with={school['ann'].uuid}"
    expected = {"title": "Ann Lee", "body": "Hello, are you there?", "url": f"{ADDRESS}/#stream?{room}", "tag": room}
    assert phones["direct"].pushes() == laptop.pushes() == [expected | {"id": direct}]
    room = f"room={school.groups['team']}"
    text = "@Ann Lee @mentioned @reader @leaver @blocker @silent @outsider @bystander"
    assert phones["mentioned"].pushes() == [
        {"title": "Ann Lee in team", "body": text, "url": f"{ADDRESS}/#stream?{room}", "tag": room, "id": mention}]
    assert {login: phone.texts() for login, phone in phones.items() if phone.requests()} == {
        "direct": ["Hello, are you there?"], "mentioned": [text], "replied": ["Yes"], "eager": ["Never mind"]}
    assert len({re.fullmatch(r"[\w-]{32}", one.headers["topic"])[0] for one in service.requests}) == 5
    assert min(one.at for one in service.requests) >= began + 5
    assert metric(school.server, "push_sent_total") == 5


def test_the_default_level_of_a_room_applies_to_members_without_a_choice(start, service):
    members = ["ann", "undecided", "selective", "silent", "returned"]
    school = School(start(push_origins=service.origin), {"team": members, "other": members}, "outsider")
    phones = dict(zip([*members, "outsider"], subscribe(school, service, *members, "outsider"), strict=True))
    for login, level in ("selective", "mentions"), ("silent", "none"), ("returned", "none"), ("returned", None):
        act(school, login, "PUT", "/v1/notify?to=team", {"notify": level})
    for room, level in ("team", "all"), ("other", "all"), ("other", "mentions"):
        school.ask("PUT", f"/v1/notify?to={room}", {"default": level})
    say(school, "ann", "to=other", "Unnoticed")
    settle(school.server, say(school, "ann", "to=team", "Cancelled"))
    assert {login: phone.texts() for login, phone in phones.items() if phone.requests()} == {
        "undecided": ["Cancelled"], "returned": ["Cancelled"]}


@pytest.mark.parametrize("directory, title", [("public", "Ann Lee to Cy Roe and you"), ("admin", "ann in #ann-bo-123456")])
def test_a_conversation_is_named_by_its_members_unless_the_directory_is_private(start, service, directory, title):
    school = School(start("--directory", directory, push_origins=service.origin), {}, "ann", "bo", "cy")
    school.change("ann", name="Ann Lee")
    school.change("cy", name="Cy Roe")
    [phone] = subscribe(school, service, "bo")
    room = school.ask("POST", "/v1/rooms", {"name": "ann-bo-123456", "private": True})["uuid"]
    for login in "ann", "bo", "cy":
        school.ask("PUT", f"/v1/rooms/{room}/members/{school[login].uuid}", {})
    say(school, "ann", f"to={room}", "@bo")
    [listed] = ask_as(school, "bo", "GET", f"/v1/read?to={room}").json["rooms"]
    assert ("participants" in listed) == (directory != "admin")
    assert phone.wait()[0]["title"] == title


@pytest.mark.long
def test_everyone_user_rooms_long_texts_and_the_end_of_a_session(start, service):
    logins = ["member", "outsider", "long", "signed_out", "revoked", "password", "disabled", "deleted"]
    school = School(start(push_origins=service.origin), {"live": ["ann", "member"], "late": ["ann"]}, *logins)
    school.change_group("live", history=False)
    phones = dict(zip(logins, subscribe(school, service, *logins), strict=True))
    room = act(school, "ann", "POST", "/v1/rooms", {"name": "plans", "private": True})["uuid"]
    act(school, "ann", "PUT", f"/v1/rooms/{room}/members/{school['member'].uuid}", {})

    say(school, "ann", "to=@plans", "secret for @all")
    say(school, "ann", "to=late", "@all before you joined")
    school.put("outsider", "late")
    assert request(school, "ann", "POST", "/v1/activities?to=live", note("@all live")).status == 202
    for _ in range(2):  # The sender reads the later messages on another page.
        say(school, "ann", "to=late", "x" * 300_000)
    say(school, "ann", "with=long", '"\u202e' + '😀"é' * 3000)
    last = say(school, "ann", "to=@general", "@channel lunch")
    assert phones["signed_out"].request("DELETE", "/v1/sessions/self").status == 204
    school.ask("DELETE", f"/v1/identities/{school['revoked'].uuid}/sessions")
    school.change("password", password="another long password")
    school.change("disabled", disabled=True)
    school.change("disabled", disabled=False)
    school.ask("DELETE", f"/v1/identities/{school['deleted'].uuid}")
    settle(school.server, last)

    assert [login for login, phone in phones.items() if phone.requests()] == ["member", "outsider", "long"]
    assert sorted((push["title"], push["body"], push["tag"]) for push in phones["member"].pushes()) == [
        ("ann in #plans", "secret for @all", f"room={room}"), ("ann in General", "@channel lunch", f"room={GENERAL}")]
    assert phones["outsider"].texts() == ["@channel lunch"]
    longest = max(phones["long"].requests(), key=lambda one: len(one.body))
    assert len(longest.body) < 2000
    assert json.loads(phones["long"].decrypt(longest))["body"] == '"\\u202e' + '😀"é' * 51 + "…"
    assert query(school.server, "SELECT count(endpoint) FROM push_subscriptions") == 3


@pytest.mark.long
def test_incoming_webhooks_notify_and_a_private_directory_hides_full_names(start, service):
    server = start("--directory", "admin", push_origins=service.origin)
    school = School(server, {"team": ["ann", "bo"], "alerts": ["bo"], "other": ["cy"]})
    school.change("ann", name="Ann Lee")
    school.change("cy", name="Cy Roth")
    school.ask("POST", "/v1/identities", {"login": "monitor", "bot": True})
    webhook = school.ask("POST", "/v1/webhooks", {"name": "alerts", "to": "alerts", "as": "monitor"})
    [phone] = subscribe(school, service, "bo")
    assert request(school, None, "POST", urlsplit(webhook["url"]).path, {"text": "@bo The disk is full"}).status == 200
    say(school, "ann", "to=team", "@bo")
    say(school, "cy", "to=@general", "@bo")  # Only Ann shares a group with Bo.
    assert sorted((push["title"], push["body"]) for push in phone.wait(3)) == [
        ("Ann Lee in team", "@bo"), ("cy in General", "@bo"), ("monitor in alerts", "@bo The disk is full")]


@pytest.mark.long
def test_a_newer_message_replaces_a_waiting_push_unless_the_user_is_reading(start, service):
    school = School(start(push_origins=service.origin), {}, "ann", "away", "reading", "flooded")
    away, reading, flooded = subscribe(school, service, "away", "reading", "flooded")
    say(school, "ann", "with=away", "one")
    act(school, "reading", "PUT", "/v1/read?with=ann", {"id": say(school, "ann", "with=reading", "one")})
    began = time.monotonic()
    newest = max(say(school, "ann", "with=flooded", "more") for _ in range(10))
    eventually(lambda: time.monotonic() > began + 2, "the first messages are two seconds old")
    say(school, "ann", "with=away", "two")
    began = time.monotonic()
    settle(school.server, say(school, "ann", "with=reading", "two"))
    assert away.texts() == reading.texts() == ["two"]
    assert away.requests()[0].at < began + 5 <= reading.requests()[0].at
    assert [push["id"] for push in flooded.pushes()] == [newest]


@pytest.mark.long
def test_only_temporary_failures_are_retried_and_each_retry_is_checked_again(start, service):
    statuses = {"busy": 429, "broken": 503, "replaced": 500, "reader": 500, "regretted": 500, "absent": 404, "gone": 410,
                "refused": 403, "moved": 301}
    school = School(start(push_origins=service.origin), {}, "ann", *statuses)
    phones = dict(zip(statuses, subscribe(school, service, *statuses), strict=True))
    service.statuses = {phones[login].path: status for login, status in statuses.items()}
    ids = {login: say(school, "ann", f"with={login}", "one") for login in statuses}
    settle(school.server, max(ids.values()))
    act(school, "reader", "PUT", "/v1/read?with=ann", {"id": ids["reader"]})
    act(school, "ann", "DELETE", f"/v1/activities/log.rooms/{ids['regretted']}")
    act(school, "ann", "PUT", f"/v1/activities/log.rooms/{ids['broken']}", note("edited"))
    settle(school.server, say(school, "ann", "with=replaced", "two"))
    times = [one.at for one in service.wait(3, phones["busy"].path)]
    assert times[1] - times[0] >= 1 and times[2] - times[1] >= 2
    service.statuses.clear()
    eventually(lambda: metric(school.server, "push_pending") == 0, "all retries have ended")
    assert {login: phone.texts() for login, phone in phones.items() if phone.pushes()} == {
        "busy": ["one"], "broken": ["edited"], "replaced": ["two"]}
    assert [len(phones[login].requests()) for login in ("absent", "gone", "refused", "moved")] == [1] * 4
    assert [login for login, phone in phones.items() if not phone.is_subscribed()] == ["absent", "gone"]
    assert metric(school.server, "push_dropped_total") == 2


@pytest.mark.long
def test_retry_after_holds_back_every_push_to_that_device_and_no_other(start, service):
    school = School(start(push_origins=service.origin), {}, "ann", "bo", "cy", "di")
    bo, cy, disabled = subscribe(school, service, "bo", "cy", "di")
    service.replies += [refusal(406, retry_after=15)] * 2
    settle(school.server, say(school, "ann", "to=@general", "@bo @di one"))
    school.change("di", disabled=True)
    say(school, "ann", "with=bo", "another room")
    say(school, "ann", "to=@general", "@all two")
    eventually(lambda: len(bo.requests()) == 3, "Bo is notified", 60)
    assert sorted(bo.texts()) == ["@all two", "another room"]
    first, second, _ = bo.requests()
    assert cy.requests()[0].at < first.at + 14.99 < second.at
    eventually(lambda: metric(school.server, "push_pending") == 0, "all retries have ended")
    assert len(disabled.requests()) == 1 and metric(school.server, "push_failures_total") == 2


@pytest.mark.long
def test_a_refused_token_is_a_problem_with_its_reason_but_a_single_refused_push_is_not(start, service):
    others = [start.keep(PushService(reply)) for reply in (413, 400, refusal(429, retry_after=600))]
    school = School(start(push_origins=", ".join(one.origin for one in [service, *others])), {}, "ann", "bo", "cy")
    for other in others:
        subscribe(school, other, "cy")
    [phone] = subscribe(school, service, "bo")
    service.status = refusal(403, '{"reason":"BadJwtToken"}')
    settle(school.server, say(school, "ann", "with=cy", "The problem would name the earliest failure."))
    say(school, "ann", "with=bo", "Hello")
    problem = eventually(lambda: problems(school.server).get("push"), "the problem is listed", 60)
    assert problem["cause"] == f'{service.origin}: status 403: "BadJwtToken"'
    assert problem["remedy"].startswith("set the option address") and "outgoing" not in problem["remedy"]
    assert metric(school.server, "push_dropped_total") == 3
    assert '"BadJwtToken"; an admin must set the option address' in phone.request("POST", "/v1/push/test").json["error"]
    service.status = 201
    assert phone.request("POST", "/v1/push/test").json == {"status": 201}
    eventually(lambda: "push" not in problems(school.server), "the problem is cleared", 60)


@pytest.mark.long
def test_a_long_retry_after_is_a_problem_but_one_refused_device_of_a_working_service_is_not(start, service):
    throttling = start.keep(PushService(refusal(429, retry_after=3600)))
    school = School(start(push_origins=f"{service.origin}, {throttling.origin}"), {}, "ann", "bo", "cy", "di")
    _, refused = subscribe(school, service, "bo", "cy")
    subscribe(school, throttling, "di")
    settle(school.server, say(school, "ann", "with=bo", "accepted"))
    service.status = refusal(403, retry_after=3600)
    settle(school.server, say(school, "ann", "with=cy", "refused"))
    settle(school.server, say(school, "ann", "to=@general", "@cy @di"))
    cause = eventually(lambda: problems(school.server).get("push"), "the problem is listed", 60)["cause"]
    assert (cause, len(refused.requests())) == (f"{throttling.origin}: status 429", 2)


@pytest.mark.long
def test_a_dead_service_delays_no_other_and_is_listed_as_a_problem(start, service):
    dead = start.keep(PushService(HANG))
    school = School(start(push_origins=f"{dead.origin}, {service.origin}"), {}, "ann", "bo", "cy", "di")
    stuck = subscribe(school, dead, *["bo", "cy"] * 18)  # These are more requests than one service gets at a time.
    [phone] = subscribe(school, service, "di")
    say(school, "ann", "to=@general", "@bo @cy")
    dead.wait(32)
    say(school, "ann", "with=di", "Hello")
    service.wait()  # Decrypting starts Node.js, which can outlast the dead requests on a busy machine.
    assert len(dead.requests) == 32 and "push" not in problems(school.server)
    phone.wait()
    cause = eventually(lambda: problems(school.server).get("push"), "the problem is listed", 60)["cause"]
    assert cause == f"{dead.origin}: the receiver did not respond within 10 seconds"
    assert metric(school.server, "push_failures_total") >= 32 and metric(school.server, "push_pending") == len(stuck)
    dead.status = 201
    dead.release()
    eventually(lambda: "push" not in problems(school.server), "the problem is cleared")
    eventually(lambda: metric(school.server, "push_pending") == 0, "every device is notified")
    assert metric(school.server, "push_dropped_total") == 0


@pytest.mark.long
def test_a_restart_loses_no_waiting_push_and_repeats_no_earlier_one(start, service):
    school = School(start(push_origins=service.origin), {}, "ann", "bo", "cy")
    say(school, "ann", "with=cy", "before anybody subscribed")
    assert query(school.server, "SELECT count(*) FROM send_cursors") == 0
    bo, cy = subscribe(school, service, "bo", "cy")
    say(school, "ann", "with=bo", "before the crash")
    school.server.kill()
    school.server = start.restart(school.server, push_origins=service.origin)
    bo.wait()
    last = say(school, "ann", "with=cy", "before the shutdown")
    school.server.stop()
    school.server = start.restart(school.server, push_origins=service.origin)
    settle(school.server, last)
    assert (bo.texts(), cy.texts()) == (["before the crash"], ["before the shutdown"])


@pytest.mark.long
def test_an_expired_session_gets_a_daily_reminder_for_thirty_days(start, service, tmp_path):
    clock = WallClock(tmp_path)
    school = School(start(push_origins=service.origin, env=clock.env), {}, "ann", "bo")
    [phone] = subscribe(school, service, "bo")
    for days, reminders in ((31, 1), (31.9, 1), (60, 2), (61.1, 2)):
        clock.jump(int(days * DAY))
        say(school, "ann", "to=@general", "@bo in another room")
        settle(school.server, say(school, "ann", "with=bo", "secret"))
        assert phone.texts() == [REMINDER] * reminders, days
        # A restart shows that the time of the reminder is stored.
        eventually(lambda: query(school.server, "SELECT reminded_ms FROM push_subscriptions"), "the reminder is recorded")
        school.server.stop()
        school.server = start.restart(school.server, push_origins=service.origin, env=clock.env)
    assert query(school.server, "SELECT count(endpoint) FROM push_subscriptions") == 0
    assert "ann" not in json.dumps(phone.pushes())


@pytest.mark.long
def test_a_push_is_given_up_after_an_hour_and_the_token_is_renewed(start, service, tmp_path):
    clock = WallClock(tmp_path)
    school = School(start(push_origins=service.origin, env=clock.env), {}, "ann", "bo")
    [phone] = subscribe(school, service, "bo")
    service.status = 503
    say(school, "ann", "with=bo", "Hello")
    first = service.wait()[0]
    clock.jump(7 * 3600)
    eventually(lambda: metric(school.server, "push_dropped_total") == 1, "the push is given up")
    assert metric(school.server, "push_pending") == 0 and phone.is_subscribed()
    assert vapid_of(service.requests[-1])[1]["exp"] >= vapid_of(first)[1]["exp"] + 7 * 3600


@pytest.mark.long
def test_after_a_restore_a_device_is_asked_to_sign_in_with_the_same_key(start, service, home, tmp_path):
    school = School(start(push_origins=service.origin), {}, "ann", "bo")
    [phone] = subscribe(school, service, "bo")
    key, file = phone.request("GET", "/v1/push").json["key"], tmp_path / "backup"
    assert herald_run(home, "backup", file, HERALD_SERVERS=url(school.server), HERALD_TOKEN=school.token).returncode == 0
    school.server.stop()
    assert herald_run(home, "restore", file, "--data", tmp_path / "restored").returncode == 0
    school.server = start(data=tmp_path / "restored", push_origins=service.origin)
    say(school, "ann", "with=bo", "secret")
    assert phone.wait()[0]["body"] == REMINDER and vapid_of(phone.requests()[0])[0] == key
    phone.sign_in(school.server, school["bo"].user).subscribe()
    say(school, "ann", "with=bo", "Welcome back")
    assert [push["body"] for push in phone.wait(2)] == [REMINDER, "Welcome back"]


@needs_etcd
@pytest.mark.long
def test_a_cluster_sends_each_push_once_and_survives_the_loss_of_its_coordinator(start, service, tmp_path):
    class Pushing(Cluster):
        def _options(self):
            return super()._options() | {"push_origins": service.origin, "address": ADDRESS}

    cluster = Pushing.of_three(start, tmp_path)
    coordinator = eventually(lambda: cluster.status()["coordinator"], "a coordinator is elected")
    number = cluster.number_of(coordinator)
    school = School(cluster.members[number - 1], {}, "ann", "bo", "cy")
    phone, signed_out = subscribe(school, service, "bo", "cy")
    settle(school.server, say(school, "ann", "with=bo", "one"))
    assert phone.texts() == ["one"]
    keys = set()
    for signed_out.server in cluster.members:
        keys.add(signed_out.request("GET", "/v1/push").json["key"])
        assert signed_out.is_subscribed()
    assert keys == {vapid_of(one)[0] for one in service.requests} and len(keys) == 1
    assert signed_out.request("DELETE", "/v1/sessions/self").status == 204
    last = say(school, "ann", "to=@general", "@all two")
    cluster.kill(number)
    eventually(lambda: len(phone.requests()) == 2, "the new coordinator sends the push", 90)
    settle(school.server, last)
    assert phone.texts() == ["one", "@all two"] and len(signed_out.requests()) == 3
    assert phone.requests()[0].headers["topic"] != phone.requests()[1].headers["topic"]
    cluster.back(number)
    service.status = refusal(403, "€" * 100)
    say(school, "ann", "with=bo", "three")
    for node in cluster.members:
        eventually(lambda node=node: any(one["cause"].endswith('€…"') and "clock" in one["remedy"]
                                         for one in control(node, command="status")["status"]["problems"]),
                   "each node lists the reason and the remedy", 60)
    assert phone.requests()[0].headers["topic"] == phone.requests()[2].headers["topic"]
    cluster.await_same()


@needs_etcd
@pytest.mark.long
def test_a_sign_out_during_a_partition_removes_the_subscription_at_the_merge(start, service, tmp_path):
    class Pushing(Surviving):
        def _options(self):
            return super()._options() | {"push_origins": service.origin}

    with network(3) as machines:
        cluster = Pushing.founded(start, tmp_path, machines)
        school = School(cluster.members[0], {}, "ann", "bo", "cy")
        signed_out, _ = subscribe(school, service, "ann", "bo")
        for node in cluster.members:
            eventually(lambda node=node: query(node, "SELECT count(*) FROM push_subscriptions") == 2, "the node has both")
        cluster.cut_off(0)
        cluster.goes_on(0)
        assert signed_out.request("DELETE", "/v1/sessions/self").status == 204
        school.server = cluster.members[1]
        eventually(lambda: cluster.is_ready(school.server), "the other nodes have a quorum")
        subscribe(school, service, "cy")
        cluster.come_together()
        cluster.await_same()
        logins = "SELECT group_concat(login ORDER BY login) FROM push_subscriptions JOIN accounts ON created = account"
        assert query(school.server, f"{logins} WHERE endpoint NOT NULL") == "bo,cy"

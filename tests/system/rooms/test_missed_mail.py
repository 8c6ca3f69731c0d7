"""E-mails about missed messages: who gets one, what it says, and how a user turns them off."""

import html
import re
import signal

import pytest
from herald_harness import eventually
from herald_harness.mail_requests import add_user, reset
from herald_harness.mail_server import MailServer
from herald_harness.missed_mail import ADDRESS, HOUR, MINUTE, NEXT_DAY, SETTING, SWITCH, MissedSite, unsubscribe_path
from herald_harness.openid import Page
from herald_harness.places import WallClock
from herald_harness.push import PushService


@pytest.fixture
def smtp(start, tmp_path):
    return start.keep(MailServer(tmp_path))


@pytest.fixture
def clock(tmp_path):
    return WallClock(tmp_path)


@pytest.fixture
def site(start, smtp, clock):
    return MissedSite(start(env=clock.env, address=ADDRESS, **smtp.options()), smtp, clock.jump)


def metric(site, name):
    return int(re.search(rf"(?m)^{re.escape(name)} (\d+)", site.request("GET", "/metrics", token=site.admin).body.decode())[1])


def private_room(site, name, *members):
    room = site.act(site.author, "POST", "/v1/rooms", {"name": name, "private": True})["uuid"]
    for member in members:
        site.act(site.author, "PUT", f"/v1/rooms/{room}/members/{member.uuid}", {})
    return room


def test_only_users_who_have_missed_a_message_get_an_email(site):
    members = missed, reader, muter, blocker, leaver, disabled, opted_out = site.users(7)
    unverified, outsider, of_deleted = add_user(site, verified=False), *site.users(2)
    group = site.add_group(site.author, unverified, *members)
    room = f"to={group['name']}"
    message = site.post(room, f"@all and @{outsider.login}")
    site.act(reader, "PUT", f"/v1/read?{room}", {"id": message})
    site.act(muter, "PUT", f"/v1/notify?{room}", {"notify": "none"})
    site.act(blocker, "PUT", f"/v1/blocks/{site.author.uuid}")
    site.manage("DELETE", f"/v1/groups/{group['uuid']}/members/{leaver.uuid}")
    site.change_user(disabled, disabled=True)
    site.act(opted_out, "PUT", SWITCH, {"enabled": False})
    site.write_to(opted_out)
    site.write_to(unverified)
    site.act(site.author, "DELETE", f"/v1/activities/log.rooms/{site.write_to(of_deleted)}")
    site.post("to=@general", "This is unread, but notifies nobody.")
    site.settle()
    assert site.received(missed) == [1]
    assert site.received(*members[1:], unverified, outsider, of_deleted) == [0] * 9


def test_a_queued_email_is_withdrawn_if_its_user_should_no_longer_get_it(site, smtp):
    users = _, disabled, opted_out, moved, deleted, reader = site.users(6)
    smtp.quota = 0
    message = site.post("to=@general")
    site.advance()
    site.await_counts(sent=6, dropped=0)
    site.change_user(disabled, disabled=True)
    site.act(opted_out, "PUT", SWITCH, {"enabled": False})
    site.change_user(moved, email="new@example.org", email_verified=True)
    site.manage("DELETE", deleted.path)
    site.act(reader, "PUT", "/v1/read?to=@general", {"id": message})
    # This e-mail waits for a running attempt.
    assert b"quota" in site.request("POST", "/v1/mail/test", {"to": "test@example.org"}, token=site.admin).body
    smtp.quota = None
    site.server.signal(signal.SIGHUP)
    smtp.wait(users[0].email)
    eventually(lambda: metric(site, "herald_mail_queued") == 0, "the queue is empty")
    assert site.received(*users) == [1, 0, 0, 0, 0, 0]


def test_the_email_has_counts_and_links_but_no_text_author_or_room(site, smtp):
    user = add_user(site, name="Ida")
    group, muted = site.add_group(site.author, user), site.add_group(site.author, user)
    room = site.act(site.author, "POST", "/v1/rooms", {"name": "secret-room", "private": True})
    site.act(site.author, "PUT", f"/v1/rooms/{room['uuid']}/members/{user.uuid}", {})
    site.act(user, "PUT", f"/v1/notify?to={muted['name']}", {"notify": "none"})
    site.manage("PUT", "/v1/settings/herald.language", b"de")
    for place in group, muted, room:
        site.post(f"to={place['uuid']}")
    site.write_to(user)
    site.advance()
    email = smtp.wait(user.email)
    assert (email.message["Subject"], email.message["Content-Language"]) == ("Ungelesene Nachrichten bei Herald", "de")
    assert {"Guten Tag Ida,", "Direktnachrichten: 1", "Nachrichten in Räumen: 2", f"{ADDRESS}/#stream?unread=direct",
            ADDRESS + unsubscribe_path(email)} <= set(email.text.splitlines())
    for private in "secret", site.author.login, site.author.uuid, group["name"], group["uuid"], room["uuid"]:
        assert private not in (email.text + email.raw.decode()).lower()


def test_the_link_opens_the_room_unless_it_is_private(site, smtp):
    in_group, in_private = site.users(2)
    group = site.add_group(site.author, in_group)["uuid"]
    for room in group, private_room(site, "secret-room", in_private):
        site.post(f"to={room}")
    site.advance()
    assert f"{ADDRESS}/#stream?room={group}" in smtp.wait(in_group.email).text.splitlines()
    assert f"{ADDRESS}/#stream" in smtp.wait(in_private.email).text.splitlines()


def test_only_a_post_with_the_token_unsubscribes_and_the_token_does_nothing_else(site, smtp):
    user, other = site.users(2)
    site.write_to(user)
    site.advance()
    email = smtp.wait(user.email)
    path = unsubscribe_path(email)
    token = path.rpartition("/")[2]
    assert email.message["List-Unsubscribe"] == f"<{ADDRESS}{path}>"
    assert email.message["List-Unsubscribe-Post"] == "List-Unsubscribe=One-Click"
    site.write_to(user)
    site.advance(NEXT_DAY)
    smtp.wait(user.email, 2)
    site.manage("PUT", "/v1/settings/herald.name", b"<Choir>")

    def revision():
        return site.request("GET", SWITCH, user=user.basic).header("herald-clock")
    before = revision()
    page = site.request("GET", path)
    assert Page(page).all("form") == [{"method": "post"}] and user.login not in page.body.decode()
    assert b"<Choir" not in page.body and "<Choir>" in html.unescape(page.body.decode())
    assert (page.header("referrer-policy"), page.header("cache-control")) == ("no-referrer", "no-store")
    assert site.request("HEAD", path).status == 200
    for wrong in "0" * 32, token[:-2], token + "00", "x" * 32, user.uuid.replace("-", ""):
        assert site.unsubscribe(f"/unsubscribe/{wrong}").status == 404
    assert site.request("GET", SWITCH, token=token).status == site.request("GET", SWITCH, user=(user.login, token)).status == 401
    assert revision() == before and site.act(user, "GET", SWITCH) == {"enabled": True, "available": True}

    assert site.unsubscribe(path).status == 200
    assert [site.act(one, "GET", SWITCH)["enabled"] for one in (user, other)] == [False, True]
    before = revision()
    assert site.unsubscribe(path).status == 200 and revision() == before
    assert token not in site.server.log_text()


def test_the_limit_keeps_a_reserve_for_direct_messages_and_dropped_users_come_first_next_time(site, home):
    site.set_limit(4)
    users = site.users(6)
    site.post("to=@general")
    site.advance()
    site.await_counts(sent=3, dropped=3)
    site.await_received(3)
    dropped = [user for user in users if site.received(user) == [0]]
    site.write_to(dropped[0])
    site.advance()
    site.smtp.wait(dropped[0].email)
    late = add_user(site)
    site.write_to(late)
    site.advance()
    site.await_counts(sent=4, dropped=4)
    assert "limit 4; in the last 24 hours: sent 4, dropped 4" in site.run(home, "mail", "status")
    assert metric(site, 'herald_mail_missed{result="sent"}') == metric(site, 'herald_mail_missed{result="dropped"}') == 4
    assert b"herald_mail_missed" not in site.request("GET", "/metrics").body

    site.advance(NEXT_DAY)
    site.post("to=@general")
    site.advance()
    site.await_counts(sent=3, dropped=4)
    site.await_received(7)
    assert site.received(*users, late) == [1] * 7


@pytest.mark.long
def test_direct_messages_come_first_within_a_round(site):
    site.set_limit(1)
    users = site.users(8)
    site.write_to(users[3])
    site.advance()
    site.await_received(1)
    site.advance(NEXT_DAY)
    site.post("to=@general")
    site.write_to(users[3])
    site.advance()
    site.await_counts(sent=1, dropped=7)
    site.smtp.wait(users[3].email, 2)


@pytest.mark.long
def test_users_who_have_signed_in_come_before_unused_accounts(site):
    site.set_limit(1)
    user = site.users(7)[3]
    site.sign_in(user)
    for day in 1, 2:
        site.post("to=@general")
        site.advance(NEXT_DAY)
        site.await_received(day)
        site.await_counts(sent=1, dropped=6)
        assert site.received(user) == [day]


@pytest.mark.long
def test_a_conversation_of_three_counts_as_direct_messages(site, smtp):
    site.set_limit(4)
    members = site.users(7)[2:4]
    name = site.act(site.author, "GET", f"/v1/rooms?members={members[0].uuid}+{members[1].uuid}")["free_name"]
    site.post("to=@general")
    site.post(f"to={private_room(site, name, *members)}")
    site.advance()
    site.await_received(3)
    assert site.received(*members) == [1, 1]
    assert {"Direct messages: 1", "Messages in rooms: 1"} <= set(smtp.wait(members[0].email).text.splitlines())


@pytest.mark.long
def test_a_post_does_not_cancel_the_email_about_an_unread_mention(site):
    [user] = site.users(1)
    site.post("to=@general")
    site.act(user, "POST", "/v1/activities?to=@general", {"text": "This answers another message."})
    site.settle()
    assert site.received(user) == [1]


@pytest.mark.long
def test_a_dropped_room_message_does_not_cancel_a_direct_message_that_waits_for_the_next_day(site, smtp):
    site.set_limit(4)
    user, witness, *_ = site.users(5)
    site.write_to(user)
    site.advance()
    smtp.wait(user.email)
    site.write_to(user)
    site.write_to(witness)
    site.advance(24 * HOUR - 10 * MINUTE)
    smtp.wait(witness.email)
    site.post("to=@general")
    site.advance()
    eventually(lambda: site.manage("GET", "/v1/mail")["missed"]["dropped"], "the round reaches the limit")
    site.advance()
    assert "Direct messages: 2" in smtp.wait(user.email, 2).text


@pytest.mark.long
def test_a_message_must_be_unread_for_15_minutes_and_newer_than_the_setting(site, smtp):
    early, witness, user = site.users(3)
    site.set_limit(0)
    assert "missed" not in site.manage("GET", "/v1/mail") and not site.act(user, "GET", SWITCH)["available"]
    site.write_to(early)
    site.write_to(user)
    site.set_limit(200)
    site.post("to=@general", f"@{witness.login}")
    site.advance(3 * MINUTE)
    site.write_to(user)
    site.advance(13 * MINUTE)
    smtp.wait(witness.email)  # E-mails about direct messages would have come first.
    assert site.received(early, user) == [0, 0]
    site.advance(2 * MINUTE)
    assert "Direct messages: 1" in smtp.wait(user.email).text.splitlines()


@pytest.mark.long
def test_the_notification_level_and_the_time_of_joining_decide(site):
    by_default, by_choice, mentioned, only_mentions, bystander = users = site.users(5)
    loud, quiet = site.add_group(site.author, by_default, only_mentions), site.add_group(site.author, *users)
    site.manage("PUT", f"/v1/notify?to={loud['name']}", {"default": "all"})
    site.act(only_mentions, "PUT", f"/v1/notify?to={loud['name']}", {"notify": "mentions"})
    site.act(by_choice, "PUT", f"/v1/notify?to={quiet['name']}", {"notify": "all"})
    site.post(f"to={loud['name']}", "hello")
    site.post(f"to={quiet['name']}", f"hello @{mentioned.login}")
    site.settle()
    assert site.received(*users) == [1, 1, 1, 0, 0]
    site.post("to=@general")
    newcomer = add_user(site)
    site.post("to=@general", "hello")
    site.settle()
    assert site.received(bystander, newcomer) == [1, 0]


@pytest.mark.long
def test_an_expired_message_causes_no_email(site):
    user = add_user(site)
    group = site.add_group(site.author, user)
    site.manage("PATCH", f"/v1/groups/{group['uuid']}", {"max_age": "1s"})
    site.post(f"to={group['name']}")
    site.post("to=@general", "hello")
    eventually(lambda: not site.act(user, "GET", f"/v1/messages?to={group['name']}")["messages"], "the message expires")
    site.settle()
    assert site.received(user) == [0]


@pytest.mark.long
def test_a_user_gets_one_email_a_day_and_three_without_a_visit(site, smtp):
    user, once = site.users(2)
    site.write_to(once)
    site.write_to(user)
    site.settle()
    site.write_to(user)
    site.settle(23 * HOUR)
    assert site.received(user) == [1]
    site.advance(2 * HOUR)
    assert "last reminder" not in smtp.wait(user.email, 2).text
    site.write_to(user)
    site.advance(NEXT_DAY)
    assert "last reminder" in smtp.wait(user.email, 3).text
    site.sign_in(user)  # Using the account outside the chat is no visit.
    message = site.write_to(user)
    site.settle(NEXT_DAY)
    assert site.received(user, once) == [3, 1]
    site.act(user, "PUT", f"/v1/read?with={site.author.login}", {"id": message})
    site.write_to(user)
    site.advance()
    assert "last reminder" not in smtp.wait(user.email, 4).text


@pytest.mark.long
def test_a_visit_permits_the_next_email_only_for_a_direct_message_or_a_mention_by_name(site):
    users = direct, named, named_in_reply, tagged, follower, absent = site.users(6)
    root = site.post("to=@general")
    site.settle()
    for user in users[:-1]:
        site.act(user, "PUT", "/v1/read?to=@general", {"id": root})
    site.act(follower, "PUT", f"/v1/threads?to=@general&thread={root}", {"following": True})
    for _ in range(2):  # One visit permits one e-mail.
        site.write_to(direct)
        site.write_to(absent)
        site.act(site.author, "POST", "/v1/activities?to=@general",
                 {"content": f"@{named.login}", "tag": [{"type": "Mention", "name": f"@{tagged.login}"}]})
        site.post(f"to=@general&thread={root}", f"@{named_in_reply.login}")
        site.post("to=@general")
        site.settle()
        assert site.received(*users) == [2, 2, 2, 1, 1, 1]
    site.settle(NEXT_DAY)
    assert site.received(*users) == [3, 3, 3, 2, 2, 2]


@pytest.mark.long
def test_emails_after_visits_count_against_the_limit_and_then_wait_for_the_next_day(site, smtp):
    site.set_limit(3)
    user, witness = site.users(2)
    for count in 1, 2, 3:
        message = site.write_to(user)
        site.advance()
        smtp.wait(user.email, count)
        site.act(user, "PUT", f"/v1/read?with={site.author.login}", {"id": message})
    site.write_to(user)
    site.write_to(witness)
    site.advance()
    site.await_counts(sent=3, dropped=1)
    site.advance(NEXT_DAY)
    smtp.wait(user.email, 4)
    site.await_counts(sent=1, dropped=0)


@pytest.mark.long
def test_only_a_working_push_subscription_replaces_the_email(start, smtp, clock):
    good, broken, excluded = (start.keep(PushService(status)) for status in (201, 500, 201))
    options = {"env": clock.env, "address": ADDRESS} | smtp.options()
    site = MissedSite(start(push_origins=f"{good.origin},{broken.origin},{excluded.origin}", **options), smtp, clock.jump)
    users = pushed, expired, failing, forbidden, unsubscribed = site.users(5)
    good.subscribe(site.server, expired.basic)
    site.advance(31 * 24 * HOUR)
    phone = good.subscribe(site.server, pushed.basic)
    excluded.subscribe(site.server, pushed.basic)
    failing_phone = broken.subscribe(site.server, failing.basic)
    excluded.subscribe(site.server, forbidden.basic)
    assert good.subscribe(site.server, unsubscribed.basic).request("DELETE", "/v1/push").status == 204
    site.server.stop()
    site.server = start.restart(site.server, push_origins=f"{good.origin},{broken.origin}", **options)
    site.post("to=@general")
    eventually(lambda: phone.requests() and len(failing_phone.requests()) > 1, "the pushes are tried")
    site.settle()
    assert site.received(*users) == [0, 1, 1, 1, 1]


@pytest.mark.long
def test_a_refused_device_does_not_work_until_it_gets_a_push_itself(start, smtp, clock):
    service = start.keep(PushService())
    site = MissedSite(start(env=clock.env, address=ADDRESS, push_origins=service.origin, **smtp.options()), smtp, clock.jump)
    users = _, pushed_again, _ = site.users(3)
    phones = [service.subscribe(site.server, user.basic) for user in users]
    service.statuses.update({phone.path: 403 for phone in phones})
    site.post("to=@general")
    eventually(lambda: metric(site, "herald_push_dropped_total") == 3, "the pushes are refused")
    service.statuses.clear()
    site.write_to(pushed_again)
    eventually(lambda: metric(site, "herald_push_sent_total") == 1, "the next push is accepted")
    assert phones[2].request("POST", "/v1/push/test").status < 300
    site.settle()
    assert site.received(*users) == [1, 0, 0]


@pytest.mark.long
def test_a_default_level_does_not_apply_to_earlier_messages(site):
    mentioned, other = site.users(2)
    site.post("to=@general", f"hello @{mentioned.login}")
    site.manage("PUT", "/v1/notify?to=@general", {"default": "all"})
    site.settle()
    assert site.received(mentioned, other) == [1, 0]
    site.post("to=@general", "hello")
    site.advance()
    site.smtp.wait(other.email)


@pytest.mark.long
@pytest.mark.parametrize("method, value", [("PUT", b"0"), ("DELETE", None)])
def test_a_new_limit_keeps_waiting_messages_unless_emails_were_off(site, method, value):
    users = before, while_off, waiting = site.users(3)
    site.write_to(before)
    site.set_limit(100)
    site.manage(method, SETTING, value)
    site.write_to(while_off)
    site.set_limit(200)
    site.write_to(waiting)
    site.set_limit(300)
    site.set_limit(300)
    site.settle()
    assert site.received(*users) == [0, 0, 1]


@pytest.mark.long
def test_deferred_emails_do_not_pause_a_password_reset(site, smtp):
    users = site.users(20)
    for user in users:
        smtp.replies[user.email] = ["452 4.2.2 Mailbox full"] * 20
        site.write_to(user)
    site.advance()

    def attempts():
        return sum(20 - len(replies) for replies in smtp.replies.values())

    def two_resets_arrive_within_one_pause():
        before = attempts()
        for forgetful in site.users(2):
            assert reset(site, forgetful.login)[1] == "queued"
            smtp.wait_link(forgetful.email)
        return attempts() == before
    site.await_counts(sent=20, dropped=0)
    # If the pause were shared, an attempt would directly follow each reset. A slow run tries again in a later pause.
    assert any(two_resets_arrive_within_one_pause() for _ in range(8))
    smtp.replies.clear()
    site.server.signal(signal.SIGHUP)
    eventually(lambda: site.received(*users) == [1] * 20, "the deferred e-mails arrive")


@pytest.mark.long
def test_an_outage_of_the_mail_server_holds_emails_back_and_those_read_meanwhile_are_not_sent(site, smtp):
    *first, waiting, reader = site.users(5)
    smtp.close()
    for user in first:
        site.write_to(user)
    message = site.post("to=@general")
    site.post("to=@general", "hello")
    site.advance()
    site.await_counts(sent=3, dropped=0)
    site.act(reader, "PUT", "/v1/read?to=@general", {"id": message})
    smtp.start()
    site.server.signal(signal.SIGHUP)
    site.settle()
    assert site.received(*first, waiting, reader) == [1, 1, 1, 1, 0]


@pytest.mark.long
def test_the_state_is_exported_without_the_token_and_ends_with_the_account(site, smtp, home):
    user = add_user(site)
    site.write_to(user)
    site.advance()
    path = unsubscribe_path(smtp.wait(user.email))
    site.change_user(user, disabled=True)
    form = b'--x\r\nContent-Disposition: form-data; name="List-Unsubscribe"\r\n\r\nOne-Click\r\n--x--\r\n'
    assert site.request("POST", path, form, content_type="multipart/form-data; boundary=x").status == 200
    site.run(home, "user", "export-data", user.login, home / "export")
    data = (home / "export" / "data.jsonl").read_text()
    assert '"missed_message_email","enabled":false,"last_sent_at":"2' in data and path[-32:] not in data
    site.run(home, "user", "erase", user.login, "--yes")
    assert site.unsubscribe(path).status == 404
    site.await_counts(sent=0, dropped=0)


@pytest.mark.long
def test_the_admin_learns_why_the_setting_cannot_work_and_a_reload_repairs_it(start, smtp, clock, home):
    config = home / "herald.conf"
    config.write_text("")
    site = MissedSite(start(env=clock.env, config=config), smtp, clock.jump)
    for value in b"-1", b"10001", b"2k", b"on", b"1.5", b"":
        assert site.request("PUT", SETTING, value, token=site.admin).status == 422
    user = add_user(site)
    assert not site.act(user, "GET", SWITCH)["available"]
    assert "no mail server is configured" in site.run(home, "mail", "status")
    eventually(lambda: site.advance(1) or "no mail server" in str(site.control("status")), "the problem is listed")
    site.write_to(user)
    for options, trouble in ({"web": "no"}, "no web UI"), ({}, "set the option address to"):
        config.write_text("".join(f"{name} = {value}\n" for name, value in smtp.options(**options).items()))
        site.server.signal(signal.SIGHUP)
        eventually(lambda: trouble in site.manage("GET", "/v1/mail")["missed"]["trouble"], trouble)
    site.advance()
    smtp.wait(user.email)
    eventually(lambda: "missed messages" not in str(site.control("status")), "the problem is gone")

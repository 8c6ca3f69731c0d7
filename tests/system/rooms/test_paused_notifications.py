"""A pause withholds pushes and e-mails about missed messages, and a mark repeats neither."""

import re
import signal

import pytest
from herald_harness import eventually
from herald_harness.cluster import Cluster, needs_etcd
from herald_harness.mail_requests import reset
from herald_harness.mail_server import MailServer
from herald_harness.missed_mail import ADDRESS, HOUR, NEXT_DAY, MissedSite
from herald_harness.places import WallClock
from herald_harness.push import PushService, settle

PAUSE = {"paused_until": "2097-01-01T00:00:00Z"}


@pytest.fixture
def service(start):
    return start.keep(PushService())


@pytest.fixture
def site(start, service, tmp_path):
    clock, smtp = WallClock(tmp_path), start.keep(MailServer(tmp_path))
    return MissedSite(start(env=clock.env, address=ADDRESS, push_origins=service.origin, **smtp.options()), smtp, clock.jump)


def set_status(site, user, status):
    assert site.request("PUT", f"/v1/identities/{user.uuid}/status", status, user=user.basic).status == 204


def say(site, text):
    return site.act(site.author, "POST", "/v1/activities?to=@general", {"type": "Note", "content": text})["id"]


def await_zero(site, metric):
    eventually(lambda: re.search(rf"(?m)^{metric} 0$", site.request("GET", "/metrics", token=site.admin).body.decode()),
               f"{metric} is 0")


def test_a_pause_withholds_pushes_and_their_retries_for_good(site, service):
    users = paused, retried, away, marker = site.users(4)
    phones = [service.subscribe(site.server, user.basic) for user in users]
    service.statuses = {phones[1].path: 500}
    set_status(site, paused, PAUSE)
    set_status(site, away, {"text": "Away", "paused_until": "2020-01-01T00:00:00Z"})
    message = say(site, "@all one")
    settle(site.server, message)
    site.act(marker, "PUT", "/v1/read?to=@general", {"id": message})
    site.act(marker, "PUT", "/v1/read?to=@general", {"unread": message})
    set_status(site, retried, PAUSE)
    await_zero(site, "herald_push_pending")
    assert [len(phone.requests()) for phone in (phones[0], *phones[2:])] == [0, 1, 1]
    assert site.act(paused, "GET", "/v1/read?to=@general")["rooms"][0]["unread"] == 1
    service.statuses.clear()
    for user in paused, retried:
        set_status(site, user, {})
    settle(site.server, say(site, "@all two"))
    assert [phone.texts() for phone in phones] == [["@all two"]] * 2 + [["@all one", "@all two"]] * 2


def test_the_email_about_a_missed_message_follows_after_the_pause(site):
    paused, marker = site.users(2)
    set_status(site, paused, PAUSE)
    site.write_to(paused)
    message = site.write_to(marker)
    site.settle()
    assert site.received(paused, marker) == [0, 1]
    reset(site, paused.login)
    site.smtp.wait(paused.email)
    for body in {"id": message}, {"unread": message}:
        site.act(marker, "PUT", f"/v1/read?with={site.author.login}", body)
    set_status(site, paused, {})
    site.settle(HOUR)
    assert site.received(paused) == [1]
    site.settle(NEXT_DAY)
    assert site.received(paused, marker) == [1, 1]


def queue_and_pause(site):
    """Returns a user who has paused notifications while an e-mail was queued."""
    users = other, paused = site.users(2)
    site.smtp.quota = 0
    site.post("to=@general")
    site.advance()
    site.await_counts(sent=2, dropped=0)
    set_status(site, paused, PAUSE)
    # This e-mail waits for a running attempt.
    assert b"quota" in site.request("POST", "/v1/mail/test", {"to": "test@example.org"}, token=site.admin).body
    site.smtp.quota = None
    site.server.signal(signal.SIGHUP)
    site.smtp.wait(other.email)
    await_zero(site, "herald_mail_queued")
    assert site.received(*users) == [1, 0]
    return paused


def test_a_queued_email_waits_for_the_end_of_a_pause(site):
    paused = queue_and_pause(site)
    set_status(site, paused, {})
    site.smtp.wait(paused.email)
    site.await_counts(sent=2, dropped=0)


def test_a_pause_of_over_a_day_is_followed_by_one_email(site):
    paused = queue_and_pause(site)
    site.write_to(paused)
    site.settle(NEXT_DAY)
    set_status(site, paused, {})
    site.settle(HOUR)
    assert site.received(paused) == [1]


def test_a_pause_withholds_the_reminder_to_sign_in(site, service):
    users = site.users(2)
    paused, other = (service.subscribe(site.server, user.basic) for user in users)
    set_status(site, users[0], PAUSE)
    site.advance(31 * 24 * HOUR)
    settle(site.server, say(site, "@all"))
    assert (paused.texts(), other.texts()) == ([], ["Sign in to see new messages"])


@needs_etcd
@pytest.mark.long
def test_a_pause_outlasts_the_coordinator(start, service, tmp_path):
    clock, smtp = WallClock(tmp_path), start.keep(MailServer(tmp_path))
    site_options = {"env": clock.env, "address": ADDRESS, "push_origins": service.origin} | smtp.options()

    def jump(ahead):
        clock.jump(ahead)
        cluster.await_time(ahead)

    cluster = Cluster.of_three(lambda **options: start(**options | site_options), tmp_path)
    number = cluster.number_of(eventually(lambda: cluster.status()["coordinator"], "a coordinator is elected"))
    site = MissedSite(cluster.members[number - 1], smtp, jump)
    with_phones, without_phones = site.users(2), site.users(2)
    paused, other = (service.subscribe(site.server, user.basic) for user in with_phones)
    for user in with_phones[0], without_phones[0]:
        set_status(site, user, PAUSE)
    message = site.post("to=@general")
    cluster.kill(number)
    eventually(other.requests, "the new coordinator sends the push", 90)
    settle(site.server, message)
    site.settle()
    assert paused.requests() == [] and site.received(*without_phones) == [0, 1]

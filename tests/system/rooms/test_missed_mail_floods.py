"""E-mails about missed messages stay within their limit through an @all, a crash, a restore and a failover."""

import time

import pytest
from herald_harness import eventually
from herald_harness.backups import restore
from herald_harness.cluster import Cluster, needs_etcd
from herald_harness.mail_requests import add_user, reset
from herald_harness.mail_server import MailServer
from herald_harness.missed_mail import ADDRESS, DELAY, NEXT_DAY, SWITCH, MissedSite, unsubscribe_path
from herald_harness.places import FakeTime, WallClock

pytestmark = pytest.mark.long


@pytest.fixture
def smtp(start, tmp_path):
    return start.keep(MailServer(tmp_path))


def has_no_repetition(smtp):
    return len({one.recipients[0] for one in smtp.received}) == len(smtp.received)


def test_a_reset_arrives_within_a_quota_of_500_after_an_all_to_5000_users_and_a_crash(start, smtp, tmp_path, plain, monkeypatch):
    monkeypatch.setenv("HERALDD", str(plain / "heraldd"))
    clock, smtp.quota = FakeTime(tmp_path), 500
    options = {"env": clock.env, "address": ADDRESS} | smtp.options()
    site = MissedSite(start(**options), smtp, clock.set)
    site.import_users(5000)
    site.post("to=@general")
    smtp.hang_at = "ACCEPT"
    site.advance()
    site.await_counts(sent=3, dropped=0)
    eventually(lambda: smtp.hanging, "the first e-mail has arrived")
    site.server.kill()
    smtp.hang_at = None
    site.server = start.restart(site.server, **options)
    site.await_counts(sent=150, dropped=4850)
    site.await_received(148)  # The crash has lost two queued e-mails.
    site.post("to=@general")
    site.settle()
    forgetful = add_user(site)
    assert reset(site, forgetful.login)[1] == "queued"
    smtp.wait_link(forgetful.email)
    assert len(smtp.received) == 151 and has_no_repetition(smtp)
    site.advance(NEXT_DAY)
    site.await_received(301)
    site.await_counts(sent=150, dropped=4850)
    assert has_no_repetition(smtp)


def test_the_round_after_a_full_round_does_not_wait_for_a_minute(start, smtp, tmp_path):
    clock = WallClock(tmp_path)
    site = MissedSite(start(env=clock.env, address=ADDRESS, **smtp.options()), smtp, clock.jump)
    site.import_users(500)
    room, user = site.add_group(site.author), add_user(site)
    for _ in range(550):  # The mentions of a message need 8 kB, and a round holds 4 MiB.
        site.post(f"to={room['name']}", " ".join(f"@user{number}" for number in range(500)))
    site.write_to(user)
    due = time.time() + DELAY

    def arrives_while_the_clock_stands():
        clock.jump(int(due - time.time()))
        return smtp.sent_to(user.email)
    eventually(arrives_while_the_clock_stands, "the second round sends the e-mail", 60)


def test_a_crash_loses_no_waiting_message_and_a_restore_mails_no_old_one(start, smtp, tmp_path, home):
    clock = WallClock(tmp_path)
    options = {"env": clock.env, "address": ADDRESS} | smtp.options()
    site = MissedSite(start(**options), smtp, clock.jump)
    users = site.users(5)
    site.post("to=@general")
    site.post("to=@general", "hello")
    site.run(home, "backup", tmp_path / "backup")
    for _ in range(2):
        site.server.kill()
        site.server = start.restart(site.server, **options)
        site.settle(NEXT_DAY // 2)
        assert site.received(*users) == [1] * 5
    site.server.stop()
    restore(home, tmp_path / "backup", tmp_path / "restored")
    site.server = start(data=tmp_path / "restored", **options)
    site.post("to=@general", f"@{users[0].login}")
    site.settle()
    assert site.received(*users) == [2, 1, 1, 1, 1]


@needs_etcd
def test_a_new_coordinator_keeps_the_counts_and_every_node_unsubscribes(start, smtp, tmp_path):
    clock = WallClock(tmp_path)

    class Mailing(Cluster):
        def _options(self):
            return super()._options() | {"env": clock.env, "address": ADDRESS} | smtp.options()

    def jump(ahead):
        clock.jump(ahead)
        cluster.await_time(ahead)

    cluster = Mailing.of_three(start, tmp_path)
    number = cluster.number_of(eventually(lambda: cluster.status()["coordinator"], "a coordinator is elected"))
    site = MissedSite(cluster.members[number - 1], smtp, jump, limit=12)
    users = site.users(20)
    site.post("to=@general")
    site.advance()
    site.await_counts(sent=9, dropped=11)
    site.await_received(9)
    for node, user in zip(cluster.members, (user for user in users if site.received(user) == [1])):
        assert site.at(node).unsubscribe(unsubscribe_path(smtp.wait(user.email))).status == 200
        eventually(lambda: not site.act(user, "GET", SWITCH)["enabled"], "the switch is off")
    site.post("to=@general")
    waiting = add_user(site)
    site.write_to(waiting)
    site.set_limit(12)
    cluster.kill(number)
    site.advance()
    eventually(lambda: smtp.sent_to(waiting.email), "the new coordinator sends the e-mail", 90)
    site.settle()
    site.await_counts(sent=12, dropped=11)
    assert sum(site.received(*users)) == 9 and has_no_repetition(smtp)

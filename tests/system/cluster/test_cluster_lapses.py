"""The coordinator reminds users and lets accounts lapse, and every node knows the dates."""

import pytest
from herald_harness import eventually
from herald_harness.cluster import needs_etcd
from herald_harness.expiry import is_disabled
from herald_harness.factors import ADDRESS
from herald_harness.faults import Clocked
from herald_harness.lapses import LapseSite, add_connected, await_lapse
from herald_harness.mail_server import MailServer
from herald_harness.replicas import await_equal_tables
from herald_harness.upstream import MockProvider

pytestmark = [needs_etcd, pytest.mark.long]


class WithProvider(Clocked):
    def _options(self):
        return super()._options() | self.shared

    def jump(self, ahead):
        for clock in self.clocks:
            clock.jump(ahead)

    def hand_over(self, name):
        eventually(lambda: self.elect(f"chain {name}").status in (200, 201), "the rule is stored")
        eventually(lambda: self.status()["coordinator"] == name, f"{name} coordinates")


def test_a_new_coordinator_repeats_no_reminder_and_keeps_a_postponement(start, tmp_path):
    upstream, smtp = start.keep(MockProvider()), start.keep(MailServer(tmp_path))
    cluster = WithProvider(start, tmp_path)
    cluster.shared = upstream.options("200s", ADDRESS) | smtp.options()
    cluster.found()
    cluster.join()
    cluster.await_ready()
    cluster.hand_over("s1")
    site = LapseSite(cluster.members[0], upstream, cluster, ADDRESS)
    other = site.at(cluster.members[1])
    user = add_connected(site, email="ann@example.org", email_verified=True)
    date = site.lapses_at(user)

    site.jump_to(date + 100)
    smtp.wait("ann@example.org")
    postponed = site.lapses_at(user)
    assert postponed >= date + 150
    eventually(lambda: other.lapses_at(user) == postponed, "the other node knows the new date")
    cluster.hand_over("s2")
    site.jump_to(site.heartbeat() + 10)
    assert not is_disabled(other, user)
    site.jump_to(postponed)
    await_lapse(site, user)
    await_lapse(other, user)
    assert [node.count_log("event=account_lapsed") for node in cluster.members] == [0, 1]
    assert len(smtp.received) == 1
    await_equal_tables(cluster)

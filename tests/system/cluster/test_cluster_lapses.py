"""The coordinator reminds users and lets accounts lapse, and every node knows the dates."""

import pytest
from herald_harness import eventually
from herald_harness.cluster import needs_etcd
from herald_harness.expiry import is_disabled
from herald_harness.factors import ADDRESS
from herald_harness.faults import Clocked
from herald_harness.lapses import LapseSite, add_connected, await_lapse, query
from herald_harness.mail_server import MailServer
from herald_harness.replicas import await_equal_tables
from herald_harness.upstream import MockProvider, ask_proof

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


def test_a_secret_that_the_provider_refuses_on_another_node_postpones_lapses(start, tmp_path):
    upstream = start.keep(MockProvider())
    upstream.checks_code_first = True  # The coordinator's own check passes with any secret.
    cluster = WithProvider(start, tmp_path)
    cluster.shared = upstream.options("1h", ADDRESS)
    cluster.found()
    cluster.join()
    cluster.await_ready()
    cluster.hand_over("s1")
    site = LapseSite(cluster.members[0], upstream, cluster, ADDRESS)
    user = add_connected(site)
    secret, upstream.secret = upstream.secret, "a new secret"
    assert ask_proof(cluster.members[1], upstream, user.login).status == 503
    eventually(lambda: site.problems().get("provider") == "the node s2 reports this", "the coordinator has the report", 60)

    def is_interrupted():
        return query(site, "SELECT working_ms < running_ms FROM lapse_record") == [(1,)]

    site.jump_to(site.lapses_at(user) + 100)
    assert is_interrupted()
    site.jump_to(site.lapses_at(user) + 100)
    assert is_interrupted() and not is_disabled(site, user)
    upstream.secret = secret
    assert ask_proof(cluster.members[1], upstream, "newcomer").status == 201
    eventually(lambda: not is_interrupted(), "the coordinator records the recovery", 60)

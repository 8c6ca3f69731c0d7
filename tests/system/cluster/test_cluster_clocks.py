"""A node with a wrong system clock leaves the load balancer, and uses the time of the other nodes meanwhile."""

import time

import pytest
from herald_harness import eventually
from herald_harness.cluster import await_health, needs_etcd
from herald_harness.factors import ADDRESS
from herald_harness.faults import Clocked
from herald_harness.lifetimes import DAY, HOUR, Sessions, seconds_of
from herald_harness.replicas import await_equal_tables, reports
from herald_harness.signups import Link, waiting

pytestmark = needs_etcd

YEAR = 365 * DAY


@pytest.fixture
def cluster(start, tmp_path):
    return Clocked.of_three(lambda **options: start(address=ADDRESS, **options), tmp_path)


class Perishables:
    """A session, a grant, a signing key, a sign-up link and a sign-up request."""

    def __init__(self, cluster):
        self.site = site = Sessions(cluster.members[1], ADDRESS)
        eventually(lambda: site.request("POST", "/v1/signups", {}, token=site.admin).status == 201, "all nodes have reported")
        self.user, self.app, self.link = site.add_user(), site.add_app(), Link(site, approve=True, uses=5)
        self.session = site.keep(self.user)
        self.tokens = site.tokens(self.app, self.session)
        assert self.link.use("nina").status == 202
        cluster.await_same()

    def check(self, server):
        node = self.site.at(server)
        assert node.is_signed_in(self.session) and node.accepts(self.tokens)
        node.keep(self.user)
        assert all(abs(seconds_of(session["since"]) - time.time()) < HOUR for session in node.listed(self.user))
        assert Link(node).listed()  # A new link deletes the expired ones.
        assert self.link.listed()["state"] == "active" and waiting(node) == ["nina"]
        assert node.redeem(self.app, self.site.code(self.app, self.session)).status == 200
        assert self.site.redeem(self.app, node.code(self.app, self.session)).status == 200
        assert node.verify(self.tokens["id_token"])


def test_a_coordinator_with_a_wrong_clock_is_not_ready_is_replaced_and_expires_nothing(cluster):
    assert cluster.elect("chain s1").status == 201
    wrong, perishables = cluster.members[0], Perishables(cluster)
    eventually(lambda: cluster.status()["coordinator"] == "s1", "the first node coordinates")
    cluster.clocks[0].jump(YEAR)
    perishables.check(wrong)  # The node has not compared the clocks yet.
    await_health(wrong, 503, "a minute ahead of the other nodes, so it uses their time: set this machine's clock")
    for node in cluster.members[1:]:
        await_health(node, 200, "the clock of s1 is more than 10 seconds ahead")
    perishables.check(wrong)
    eventually(lambda: cluster.status()["coordinator"] == "s2", "a node with the right time coordinates")
    assert [report["ready"] for report in reports(wrong)] == [1, 1, 1]
    cluster.clocks[0].jump(0)
    await_health(wrong, 200)


@pytest.mark.long
@pytest.mark.parametrize(("seconds", "text"), [(YEAR, "a minute ahead"), (-50 * YEAR, "a minute behind")])
def test_a_node_that_starts_with_a_wrong_clock_keeps_the_right_time_when_a_peer_dies(cluster, seconds, text):
    perishables = Perishables(cluster)
    cluster.kill(2)
    cluster.clocks[2].jump(seconds)
    wrong = cluster.back(2)

    def has_caught_up():
        assert not cluster.is_ready(wrong)
        status = perishables.site.at(wrong).request("GET", "/v1/sessions/self", Cookie=perishables.session).status
        assert status in (200, 503)
        return status == 200
    eventually(has_caught_up, "the node accepts the session")
    await_health(wrong, 503, text)
    cluster.kill(0)
    await_health(wrong, 200, text)
    eventually(lambda: cluster.told(0)["state"] == "away" and cluster.status()["majority"], "two nodes remain")
    cluster.await_ready()
    perishables.check(wrong)
    await_equal_tables(cluster)


@pytest.mark.long
def test_the_limit_is_a_minute_and_nodes_follow_when_all_clocks_are_set(cluster):
    node = cluster.members[2]
    cluster.clocks[2].jump(-50)
    await_health(node, 200, "more than 10 seconds ahead")
    cluster.clocks[2].jump(-60)
    await_health(node, 503, "a minute behind")
    for clock in cluster.clocks:
        clock.jump(DAY)
    cluster.await_time(DAY)
    for node in cluster.members:
        await_health(node, 200)


@pytest.mark.long
def test_two_nodes_only_report_their_clocks(start, tmp_path):
    cluster = Clocked(start, tmp_path)
    right, wrong = cluster.found(), cluster.join()
    cluster.await_ready()
    cluster.clocks[1].jump(YEAR)
    await_health(right, 200, "the clock of s2 is more than 10 seconds ahead")
    await_health(wrong, 200)

"""Nodes that start again after another node has continued without them (`survive`)."""

import pytest
from herald_harness import eventually
from herald_harness.cluster import Writer, needs_etcd
from herald_harness.cluster_admin import at_home, await_equal_sessions, await_status
from herald_harness.network import network
from herald_harness.openid import Provider
from herald_harness.room_requests import await_texts, publish
from herald_harness.rooms import School
from herald_harness.signups import Link, members
from herald_harness.survival import Surviving

pytestmark = needs_etcd


def cluster_on(start, tmp_path, machines):
    cluster = Surviving(start, tmp_path, machines)
    cluster.found()
    cluster.grow(min(len(machines), 3))
    cluster.await_voters(3 if len(machines) >= 3 else 1)
    return cluster


class Outage:
    """All nodes but one crash. The survivor then makes the changes that a merge would drop."""

    def __init__(self, cluster, survivor):
        self.cluster, self.survivor = cluster, survivor
        self.site = site = Provider(cluster.members[survivor])
        self.ann, bob = site.add_user(), site.add_user()
        self.ended, self.group = site.sign_in(bob), site.add_group()
        await_equal_sessions(cluster)
        for number in set(range(len(cluster.members))) - {survivor}:
            cluster.kill(number)
        self.id = cluster.status(cluster.goes_on(survivor))["id"]
        site.sign_out(self.ended)
        self.session, self.link = site.sign_in(self.ann), Link(site)
        site.manage("PUT", f"/v1/groups/{self.group['uuid']}/members/{self.ann.uuid}", {})

    def verdict_at(self, node):
        """Returns the status that the ended session gets, or None while the node is starting."""
        status = self.site.at(node).request("GET", "/v1/sessions/self", Cookie=self.ended).status
        return None if status == 503 else status

    def check(self):
        self.cluster.come_together()
        for number, node in enumerate(self.cluster.members):
            self.link.site = site = self.site.at(node)
            assert not site.is_signed_in(self.ended) and site.is_signed_in(self.session)
            assert members(site, self.group) == [self.ann.login] and self.link.check().status == 200
            assert self.cluster.status(node)["id"] == self.id and at_home(self.cluster, number, "conflicts").stdout == ""


@pytest.mark.parametrize("count", [2, pytest.param(3, marks=pytest.mark.long)])
def test_nodes_without_later_writes_join_the_survivor(start, tmp_path, count):
    with network(count) as machines:
        cluster = cluster_on(start, tmp_path, machines)
        outage = Outage(cluster, count - 1)
        for node in [cluster.back(number) for number in range(count - 1)]:
            assert eventually(lambda: outage.verdict_at(node), node.log_text, 60) == 401
        outage.check()


@pytest.mark.long
def test_two_nodes_survive_each_other_in_turn(start, tmp_path):
    with network(2) as machines:
        cluster = cluster_on(start, tmp_path, machines)
        for survivor in (1, 0, 1):
            outage = Outage(cluster, survivor)
            cluster.back(1 - survivor)
            outage.check()
        await_status(cluster, 0, "problems: none")


@pytest.mark.long
@pytest.mark.parametrize("count, late", [(2, "network"), (2, "boot"), (3, "boot")])
def test_voters_wait_for_a_late_survivor(start, tmp_path, count, late):
    with network(count) as machines:
        cluster, survivor = cluster_on(start, tmp_path, machines), count - 1
        outage = Outage(cluster, survivor)
        (cluster.cut_off if late == "network" else cluster.kill)(survivor)
        for number in range(survivor):
            cluster.options[number]["survive"] = "1m"
            cluster.back(number, waits=False).wait_log("waiting for the other nodes", msg="still starting")
        for machine in machines:
            machine.mend()
        if late == "boot":
            cluster.back(survivor)
        for node in cluster.members:
            node.await_listening()
        outage.check()


@pytest.mark.long
def test_a_voter_that_loses_the_survivor_votes_again_when_its_own_cluster_has_quorum(start, tmp_path):
    with network(4) as machines:
        cluster = cluster_on(start, tmp_path, machines)
        original = cluster.status()["id"]
        cluster.join(cluster.new_token())
        cluster.await_ready()
        Outage(cluster, 3)
        for options in cluster.options:
            options["survive"] = "1h"
        first = cluster.back(0)
        cluster.kill(3)
        cluster.back(1)
        cluster.back(2)
        cluster.await_ready()
        cluster.kill(2)
        Writer(cluster, "writer").make("ann")  # This write needs the first node's vote.
        assert cluster.status(first)["id"] == original


@pytest.mark.long
def test_the_only_voter_starts_alone_after_the_wait(start, tmp_path):
    with network(2) as machines:
        cluster = cluster_on(start, tmp_path, machines)
        cluster.kill(0)
        cluster.kill(1)
        cluster.back(0)
        cluster.await_ready()


@pytest.mark.long
@pytest.mark.parametrize("write", ["message", "sign-out", None])
def test_a_node_keeps_its_database_only_if_it_has_written_since(start, tmp_path, write):
    with network(2) as machines:
        cluster = cluster_on(start, tmp_path, machines)
        first, second = cluster.members
        ann = School(first, {"team": ["ann"]})["ann"]
        site = Provider(first)
        session = site.sign_in(site.add_user())
        await_equal_sessions(cluster)
        cluster.cut_off(0)
        publish(cluster.goes_on(1), ann, "second")
        if write == "message":
            publish(first, ann, "first")
        elif write == "sign-out":
            site.sign_out(session)
        else:  # A start adds an empty batch to the log, which is no write.
            cluster.kill(0)
            first = cluster.back(0)
            eventually(lambda: cluster.is_ready(first), first.log_text)
        expected = cluster.status(first if write else second)["id"]
        cluster.kill(0)
        for machine in machines:
            machine.mend()
        cluster.back(0)
        cluster.come_together()
        for node in cluster.members:
            assert cluster.status(node)["id"] == expected
            await_texts(node, ann, ["second", "first"] if write == "message" else ["second"])
            assert site.at(node).is_signed_in(session) == (write != "sign-out")

"""The planned removal of a healthy node leaves no write without its result."""

import itertools
import threading

import pytest
from herald_harness import eventually
from herald_harness.cluster import Cluster, ask, needs_etcd
from herald_harness.cluster_admin import at_home
from herald_harness.command import DONE
from herald_harness.replicas import tables_of
from herald_harness.voters import in_order

pytestmark = [needs_etcd, pytest.mark.long]


class SteadyWriter(threading.Thread):
    """Creates accounts at one node without retrying, until the node stops or `over` is set."""

    def __init__(self, node, over):
        super().__init__(daemon=True)
        self.node, self.over = node, over
        self.made, self.refusals = set(), []
        self.start()

    def run(self):
        for number in itertools.count():
            login = f"{self.name.lower()}-{number}"
            try:
                status, body = ask(self.node, "POST", "/v1/identities", {"login": login}, seconds=30)
            except OSError:
                return
            if status == 201:
                self.made.add(login)
            else:
                self.refusals.append((status, body["code"], body["detail"], Cluster.is_ready(self.node)))
            if self.over.wait(0 if status == 201 else 0.01):
                return


def logins_of(node):
    return set(tables_of(node)["accounts"]["login"])


def remove_under_load(cluster, leaver, via, *words):
    node, over = cluster.members[leaver], threading.Event()
    cluster.await_same()
    before = logins_of(node)
    writers = [SteadyWriter(one, over) for one in (node, node, *cluster.living())]
    try:
        eventually(lambda: all(writer.made for writer in writers), "every node accepts writes")
        done = at_home(cluster, via, *words)
        assert done.returncode == DONE, done
        assert node.wait_exit() == 0
        cluster.members[leaver] = None
        if cluster.living():
            cluster.await_voters(min(3, len(cluster.living())))
        marks = {writer: len(writer.made) + 10 for writer in writers if writer.node is not node}
        eventually(lambda: all(len(writer.made) > mark for writer, mark in marks.items()), "the other nodes continue")
    finally:
        over.set()
        for writer in writers:
            writer.join()
    for writer in writers:
        assert writer.node is node or not writer.refusals, writer.refusals
        for status, code, detail, is_ready in writer.refusals:
            assert (status, is_ready) == (503, False) and ("leaving the cluster" in detail or "stopping" in code), (code, detail)
    made = before.union(*(writer.made for writer in writers))
    eventually(lambda: logins_of((cluster.living() or [node])[0]) == made, "exactly the acknowledged accounts exist")


def test_a_voter_finishes_its_writes_before_it_is_removed(start, tmp_path):
    remove_under_load(in_order(Cluster(start, tmp_path)), 1, 0, "remove", "s2")


def test_a_standby_the_coordinator_and_the_last_nodes_finish_their_writes_too(start, tmp_path):
    cluster = in_order(Cluster(start, tmp_path), 5)
    remove_under_load(cluster, 4, 1, "remove", "s5")
    remove_under_load(cluster, 0, 0, "leave")
    remove_under_load(cluster, 1, 1, "remove", "s2")
    remove_under_load(cluster, 2, 3, "remove", "s3")
    remove_under_load(cluster, 3, 3, "leave")


def test_a_voter_that_a_removal_demotes_fails_no_write(start, tmp_path):
    cluster = in_order(Cluster(start, tmp_path), 4, voters=5)
    cluster.join(cluster.new_token(), voters=5)
    cluster.await_voters(5)
    remove_under_load(cluster, 1, 0, "remove", "s2")


def test_a_removal_right_after_a_join_counts_on_the_new_node(start, tmp_path):
    cluster = in_order(Cluster(start, tmp_path))
    for old in range(3):
        name, new = cluster.told(old)["name"], cluster.join(cluster.new_token())
        eventually(lambda new=new: cluster.is_ready(new), "the new node is ready")
        done = at_home(cluster, old, "remove", name)
        assert (done.returncode, done.stderr) == (DONE, ""), done
        assert cluster.members[old].wait_exit() == 0
        cluster.members[old] = None
        eventually(lambda: [node["role"] for node in cluster.status()["members"]] == ["voter"] * 3, "three voters remain")

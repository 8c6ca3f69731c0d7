"""Incoming webhooks and their administration on three nodes."""

import pytest
from herald_harness import eventually
from herald_harness.cluster import Cluster, needs_etcd
from herald_harness.network import network
from herald_harness.openid import Provider
from herald_harness.replicas import await_equal_tables
from herald_harness.survival import Surviving
from herald_harness.webhooks import add_incoming, listed

pytestmark = [needs_etcd, pytest.mark.long]


def post_at(node, hook, text):
    return hook.site.at(node).request("POST", hook.path, text.encode()).status


def test_every_node_accepts_a_new_url_at_once_and_refuses_a_deleted_one(start, tmp_path):
    cluster = Cluster.of_three(start, tmp_path)
    site = Provider(cluster.members[0])
    for _ in range(5):
        hook = add_incoming(site)
        assert [post_at(cluster.members[number], hook, f"at {number}") for number in (2, 1, 0)] == [200] * 3
        assert hook.texts() == ["at 2", "at 1", "at 0"]
        site.at(cluster.members[1]).manage("DELETE", f"/v1/webhooks/{hook.name}")
        assert [post_at(node, hook, "deleted") for node in cluster.members] == [404] * 3
    hook = add_incoming(site)
    await_equal_tables(cluster)
    cluster.kill(1)
    cluster.kill(2)
    assert post_at(cluster.members[0], hook, "no quorum") == 503
    assert site.request("POST", "/hooks/perhaps-new", b"no quorum").status == 503


def test_a_merge_keeps_deletions_and_brings_new_webhooks_with_their_posts(start, tmp_path):
    with network(3) as machines:
        cluster = Surviving.founded(start, tmp_path, machines)
        alone = Provider(cluster.members[0])
        others = alone.at(cluster.members[1])
        first, second = add_incoming(alone), add_incoming(alone)
        cluster.await_same()
        cluster.cut_off(0)
        cluster.goes_on(0)
        alone.manage("DELETE", f"/v1/webhooks/{first.name}")
        others.manage("DELETE", f"/v1/webhooks/{second.name}")
        new = add_incoming(alone)
        assert post_at(cluster.members[0], new, "during the split") == 200
        cluster.come_together()
        cluster.members[0].wait_log("merged the changes", seconds=30)
        eventually(lambda: listed(others, new.name), "the new webhook is merged")
        assert [post_at(node, hook, "deleted") for node in cluster.members for hook in (first, second)] == [404] * 6
        assert post_at(cluster.members[2], new, "after the merge") == 200
        eventually(lambda: new.texts() == ["during the split", "after the merge"], "both posts are stored")

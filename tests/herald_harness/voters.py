"""Reads what a cluster says about its voters and its redundancy."""

import os

from .clock import eventually
from .cluster import ask
from .command import herald_run

TWO_COPIES = "redundancy: An acknowledged write is on at least 2 nodes, "
ONE_MORE = TWO_COPIES + "and 1 more node can fail without stopping writes\n"
NO_MORE = TWO_COPIES + "and no further failure is safe: writes stop without "


def in_order(cluster, count=3, **options):
    """Starts nodes one after another, so that node 0 is s1, and waits for three voters."""
    cluster.found(**options)
    for number in range(1, count):
        cluster.join(cluster.token if number < 3 else cluster.new_token(), **options)
    cluster.await_voters(3)
    cluster.await_ready()
    return cluster


def cluster_status(cluster, number):
    node = cluster.members[number]
    done = herald_run(cluster.folder, "cluster", "status", "--plaintext", "--server", f"http://{node.host}:{node.http_port}")
    return done.stdout or done.stderr


def await_cluster_status(cluster, number, text):
    eventually(lambda: text in cluster_status(cluster, number), lambda: f"{text} in:\n{cluster_status(cluster, number)}")


def signal_etcd(node, number):
    (etcd,) = node.children()
    os.kill(etcd, number)


def assert_kept_vote(*nodes):
    for node in nodes:
        assert node.count_log("now a standby|abandoning this node's etcd") == 0, node.log_text()


def assert_refuses_writes(node):
    assert ask(node, "POST", "/v1/identities", {"login": "alone"}, seconds=30)[0] == 503

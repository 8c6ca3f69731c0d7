"""The status names the nodes whose mail options or releases differ. test_openid_cluster.py covers the option `address`."""

import pytest
from herald_harness import binary, eventually
from herald_harness.cluster import Cluster, await_health, needs_etcd
from herald_harness.cluster_admin import await_status, status_of, upgrade
from herald_harness.earlier import PREVIOUS, earlier
from herald_harness.server import version

pytestmark = [needs_etcd, pytest.mark.long]


def test_only_a_node_without_smtp_is_reported_until_it_has_the_option(start, tmp_path):
    """s2 has other mail settings than s1. It joins before s3, so a report about it would be due first."""
    cluster = Cluster(start, tmp_path)
    cluster.found(smtp="smtp://127.0.0.1:1", mail_from="first@example.org")
    cluster.join(smtp="smtp://127.0.0.1:2", mail_from="second@example.org")
    cluster.await_ready()
    cluster.join()
    for number in range(3):
        await_status(cluster, number, "the option smtp is set on s1 but not on s3")
    assert "set the same mail options on all nodes" in status_of(cluster, 2) and cluster.is_ready(cluster.members[2])
    assert ["smtp" in cluster.told(number).get("trouble", "") for number in range(3)] == [False, False, True]
    cluster.members[2].stop()
    cluster.back(2, smtp="smtp://127.0.0.1:3", mail_from="third@example.org")
    for node in cluster.members:
        await_health(node, 200)
    eventually(lambda: "smtp is set" not in status_of(cluster, 0), "the other nodes drop the report")


def test_a_node_that_was_not_upgraded_is_reported(start, tmp_path, monkeypatch):
    current = binary()
    monkeypatch.setenv("HERALDD", str(earlier(PREVIOUS)))
    cluster, old = Cluster(start, tmp_path), version()
    cluster.found()
    cluster.join()
    cluster.await_ready()
    monkeypatch.setenv("HERALDD", str(current))
    upgraded = upgrade(cluster, 0)
    await_status(cluster, 0, f"s2 runs Herald {old} and s1 runs ")
    assert f"s2 runs Herald {old}" in cluster.told(0)["trouble"] and cluster.is_ready(upgraded)
    upgrade(cluster, 1)
    await_health(upgraded, 200)

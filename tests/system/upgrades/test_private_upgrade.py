"""A server of the previous release becomes private with the upgrade, whatever its database and its options said."""

import subprocess

import pytest
from herald_harness import binary, control, eventually, new_name
from herald_harness.cluster import Cluster, ask, needs_etcd
from herald_harness.cluster_admin import upgrade
from herald_harness.earlier import PREVIOUS, earlier
from herald_harness.replicas import await_equal_digests, await_equal_tables, reports

pytestmark = pytest.mark.long


def registration(server):
    return ask(server, "POST", "/v1/identities", {"login": new_name()})[0]


def test_the_data_and_the_printed_configuration_of_an_open_server_start_private(start, tmp_path, monkeypatch):
    monkeypatch.delenv("HERALD_OPEN")
    config = tmp_path / "herald.conf"
    config.write_text(subprocess.check_output([earlier(PREVIOUS), "--print-config"], text=True))
    old = start("-c", config, program=earlier(PREVIOUS))
    visitor = old.register()
    assert control(old, command="private", value="off")["ok"]
    old.stop()

    new = start.restart(old, "-c", config)
    assert registration(new) == ask(new, "GET", "/v1/identities")[0] == ask(new, "GET", "/metrics")[0] == 401
    assert new.lets_in(*visitor) and not new.lets_in("anonymous", "") and not new.registers(new_name(), "x")
    assert new.wait_log("problem=closed").fields["why"].endswith(": 1")
    new.stop()

    config.write_text(config.read_text() + "open = yes\n")
    assert registration(start.restart(new, "-c", config)) == 201


@needs_etcd
def test_a_stored_on_refuses_registrations_until_the_last_node_is_upgraded(start, tmp_path, monkeypatch):
    current = binary()
    monkeypatch.setenv("HERALDD", str(earlier(PREVIOUS)))
    cluster = Cluster.of_three(start, tmp_path)
    assert control(cluster.members[0], command="private", value="on")["ok"]
    monkeypatch.setenv("HERALDD", str(current))
    for number in range(2):
        upgrade(cluster, number)
        assert registration(cluster.members[number]) == 403
        await_equal_tables(cluster)
    upgrade(cluster, 2)
    eventually(lambda: registration(cluster.members[0]) == 201, "the option open decides alone")
    await_equal_tables(cluster)
    written = max(report["applied"] for report in reports(cluster.members[0]))
    upgrade(cluster, 0)
    await_equal_digests(cluster, written)


@needs_etcd
def test_an_upgraded_node_closes_the_old_nodes_only_on_request(start, tmp_path, monkeypatch):
    current = binary()
    monkeypatch.delenv("HERALD_OPEN")
    monkeypatch.setenv("HERALDD", str(earlier(PREVIOUS)))
    cluster = Cluster.of_three(start, tmp_path)
    monkeypatch.setenv("HERALDD", str(current))
    upgrade(cluster, 0)
    assert [registration(node) for node in cluster.members] == [401, 201, 201]
    await_equal_tables(cluster)
    assert control(cluster.members[0], command="private")["privacy"]["self_registered"]["count"] == 2
    await_equal_tables(cluster)
    assert registration(cluster.members[1]) == 201  # A listing changes nothing.
    assert control(cluster.members[0], command="private", value="on")["ok"]
    await_equal_tables(cluster)
    assert [registration(node) for node in cluster.members] == [401] * 3

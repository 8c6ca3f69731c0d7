"""Deletions and renames are recorded only once no node runs release 0.5.0, and the nodes agree throughout."""

import pytest
from herald_harness import binary, eventually, new_name
from herald_harness.cluster import Cluster, needs_etcd
from herald_harness.cluster_admin import upgrade
from herald_harness.earlier import LEVEL_27, earlier
from herald_harness.importer import Importer
from herald_harness.replicas import await_equal_digests, await_equal_tables, reports, tables_of
from herald_harness.site_files import Site

pytestmark = [needs_etcd, pytest.mark.long]


def remove_users(importer):
    """Renames, deletes, erases and releases accounts. Returns a list with the deleted account and the erased one."""
    renamed, deleted, erased, released = (importer.user(importer.add()) for _ in range(4))
    importer.ask("PATCH", f"/v1/identities/{renamed['uuid']}", {"login": new_name()})
    site = Site(importer.server, importer.home)
    for user in deleted, released:
        site.by_hand("user", "delete", user["login"])
    site.by_hand("user", "erase", erased["login"], "--yes")
    for name in released["login"], released["uuid"]:
        site.run("app", "release", name)
    return "login,uuid\n" + "".join(f"{user['login']},{user['uuid']}\n" for user in (deleted, erased))


def count_refused(importer, text, *options):
    return importer.report(text, *options, columns="uuid=uuid").count("herald app release")


def test_a_mixed_cluster_agrees_and_the_record_begins_after_the_last_upgrade(start, home, tmp_path, monkeypatch):
    def at(number):
        return Importer("command", cluster.members[number], home, tmp_path)
    current = binary()
    monkeypatch.setenv("HERALDD", str(earlier(LEVEL_27)))
    cluster = Cluster.of_three(start, tmp_path)
    cluster.await_ready()
    monkeypatch.setenv("HERALDD", str(current))
    upgrade(cluster, 0)
    for number in 0, 2:
        assert count_refused(at(0), remove_users(at(number)), "preview") == 0
    await_equal_tables(cluster)
    Site(cluster.members[0], home).apply({"apps": {"wiki": {"forward": "https://wiki.example", "everyone": True}}})
    reserved = [remove_users(at(number)) for number in (0, 2)]
    upgrade(cluster, 1)
    await_equal_tables(cluster)
    assert [count_refused(at(1), text) for text in reserved] == [2, 2]
    Site(cluster.members[0], home).apply({"apps": {"wiki": {"absent": True}}})

    upgrade(cluster, 2)
    first = at(0)
    eventually(lambda: remove_users(first) and tables_of(first.server)["deleted_accounts"]["uuid"], "deletions are recorded", 60)
    recorded = remove_users(first)
    await_equal_tables(cluster)
    assert [count_refused(at(2), text) for text in (*reserved, recorded)] == [2, 2, 2]
    login = recorded.splitlines()[1].split(",")[0]
    assert f"{login}, deleted" in Site(cluster.members[2], home).refusal({"users": {login: None}})
    written = max(report["applied"] for report in reports(first.server))
    upgrade(cluster, 2)
    await_equal_digests(cluster, written)
    assert not any(node.count_log("diverged") for node in start.servers)

"""Unix numbers on three nodes: races, a recovery and a merge."""

from concurrent.futures import ThreadPoolExecutor

import pytest
from herald_harness import eventually
from herald_harness.cluster import Cluster, needs_etcd
from herald_harness.cluster_admin import at_home, goes_on, recover
from herald_harness.network import network
from herald_harness.openid import Provider
from herald_harness.replicas import await_equal_tables
from herald_harness.survival import Surviving
from herald_harness.unix import add_unix, unix_numbers

pytestmark = [needs_etcd, pytest.mark.long]


def test_nodes_never_assign_the_same_number_and_a_recovery_skips_a_thousand(start, tmp_path):
    cluster = Cluster.of_three(start, tmp_path)
    site = Provider(cluster.members[0])
    chief, users = site.add_admin(), [site.add_user(f"u{number}") for number in range(36)]

    def assign(number, **fields):
        node = site.at(cluster.members[number % 3])
        return node.request("POST", "/v1/unix", {"user": users[number].login} | fields, user=chief.basic)

    await_equal_tables(cluster)
    with ThreadPoolExecutor(6) as pool:
        assert sorted(one.json["id"] for one in pool.map(assign, range(30))) == list(range(20000, 20030))
        assert sorted(one.status for one in pool.map(lambda number: assign(number, id=5000), range(30, 36))) == [201] + [409] * 5
    await_equal_tables(cluster)
    cluster.kill(1)
    cluster.kill(2)
    recover(cluster, 0)
    cluster.await_ready()
    assert add_unix(site, user=site.add_user("late").login)["id"] == 21030
    goes_on(cluster, 1)
    await_equal_tables(cluster)


def test_a_split_stops_automatic_numbers_and_the_merge_reserves_those_of_the_other_side(start, tmp_path):
    with network(3) as machines:
        cluster = Surviving.founded(start, tmp_path, machines)
        site = Provider(cluster.members[1])
        chief, (ann, *_) = site.add_admin(), [site.add_user(login) for login in ("ann", "bob", "carl", "dora", "eve")]

        def assign(node, login):
            return node.request("POST", "/v1/unix", {"user": login}, user=chief.basic)

        eventually(lambda: assign(site, "ann").status == 201, "all nodes are online")
        await_equal_tables(cluster)
        cluster.cut_off(0)
        alone = site.at(cluster.goes_on(0))
        eventually(lambda: "away" in [node["state"] for node in cluster.status(site.server)["members"]], "a node is offline")
        for node in alone, site:
            assert "bring all nodes online" in assign(node, "bob").json["detail"]
        add_unix(alone, user="bob", id=20001)
        add_unix(alone, user="carl", id=30000)
        alone.control("unix_delete", uuid=ann.uuid)
        dora = add_unix(site, user="dora", id=30000)
        cluster.come_together()
        await_equal_tables(cluster)
        assert unix_numbers(site) == {"dora": 30000}
        conflicts = at_home(cluster, 0, "conflicts").stdout
        assert [line.split()[1:3] for line in conflicts.splitlines()] == [["unix_add", "bob"], ["unix_add", "carl"]]
        eventually(lambda: assign(alone, "eve").status == 201, "all nodes are back")
        assert assign(alone, "bob").status == 201 and "has this ID" in assign(alone, "carl").json["detail"]
        assert unix_numbers(alone) == {"bob": 20001, "eve": 20002, "dora": 30000}
        alone.manage("DELETE", f"/v1/identities/{dora['uuid']}")
        assert "ID is reserved" in assign(alone, "carl").json["detail"]

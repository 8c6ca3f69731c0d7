"""Sign-up links on three nodes: races, a recovery and a merge."""

from concurrent.futures import ThreadPoolExecutor

import pytest
from herald_harness.cluster import Cluster, ask, needs_etcd
from herald_harness.cluster_admin import goes_on, recover
from herald_harness.network import network
from herald_harness.openid import Provider
from herald_harness.replicas import await_equal_tables
from herald_harness.signups import PASSWORD, REQUESTS, Link, add_room, members, rooms_of, waiting
from herald_harness.survival import Surviving

pytestmark = [needs_etcd, pytest.mark.long]


def test_a_race_for_the_last_use_has_one_winner_and_a_recovery_ends_all_links(start, tmp_path):
    cluster = Cluster.of_three(start, tmp_path)
    site = Provider(cluster.members[0])
    group, nodes = site.add_group(), [site.at(node) for node in cluster.members] * 2
    with ThreadPoolExecutor(len(nodes)) as pool:
        for approve in [False, True] * 5:
            link = Link(site, groups=[group["uuid"]], approve=approve)
            winner, *losers = sorted(pool.map(lambda node, link=link: link.use(at=node), nodes), key=lambda one: one.status)
            assert winner.status == (202 if approve else 201) and [one.json.get("reason") for one in losers] == ["used_up"] * 5
        approvals = pool.map(lambda node: node.request("POST", f"{REQUESTS}/{winner.json['id']}", token=site.admin), nodes)
        assert sorted(one.status for one in approvals) == [201] + [404] * 5
    link = Link(site)
    await_equal_tables(cluster)
    assert (len(members(site, group)), len(waiting(site))) == (6, 4)

    cluster.kill(1)
    cluster.kill(2)
    recover(cluster, 0)
    cluster.await_ready()
    assert link.refusal() == "ended"
    link.site = site.at(goes_on(cluster, 1))
    assert link.refusal() == "ended" and len(waiting(link.site)) == 4
    await_equal_tables(cluster)


def test_a_merge_ends_all_links_and_keeps_the_accounts_of_both_sides_on_a_private_server(start, tmp_path):
    with network(3) as machines:
        cluster = Surviving.founded(start, tmp_path, machines)
        site = Provider(cluster.members[1])
        group = site.add_group()
        link = Link(site, groups=[group["uuid"]], uses=9, approve=True)
        approved, rejected, _ = (link.use(login).json["id"] for login in ("approved", "rejected", "undecided"))
        await_equal_tables(cluster)
        cluster.cut_off(0)
        alone = site.at(cluster.goes_on(0))
        assert link.use(at=alone).json["reason"] == "ended" and link.check().status == 200
        alone.manage("POST", f"{REQUESTS}/{approved}")
        alone.manage("DELETE", f"{REQUESTS}/{rejected}")
        lost = Link(alone, groups=[group["uuid"]], uses=2)
        assert lost.use("direct").status == 201
        cluster.status = lambda node: ask(node, "GET", "/v1/cluster", headers={"Authorization": f"Bearer {site.admin}"})[1]
        cluster.come_together()
        await_equal_tables(cluster)
        assert (link.refusal(), lost.refusal()) == ("ended", "unknown")
        assert (members(site, group), waiting(site)) == (["approved", "direct"], ["undecided"])
        for login in "approved", "direct":
            assert site.request("POST", "/v1/sessions", {"login": login, "password": PASSWORD}).json["from_signup"]


def test_a_merge_keeps_the_guests_of_a_link_and_their_rooms_unless_a_room_has_become_private(start, tmp_path):
    with network(3) as machines:
        cluster = Surviving.founded(start, tmp_path, machines)
        site = Provider(cluster.members[1])
        kept, hidden = add_room(site, private=True), add_room(site)
        terms = {"guest": True, "rooms": [kept["uuid"], hidden["uuid"]], "uses": 2}
        link = Link(site, approve=True, **terms)
        early, late = (f"{REQUESTS}/{link.use().json['id']}" for _ in range(2))
        await_equal_tables(cluster)
        cluster.cut_off(0)
        alone = site.at(cluster.goes_on(0))
        guests = [alone.manage("POST", early), Link(alone, **terms).use().json]
        site.manage("PATCH", f"/v1/rooms/{hidden['uuid']}", {"private": True})
        cluster.status = lambda node: ask(node, "GET", "/v1/cluster", headers={"Authorization": f"Bearer {site.admin}"})[1]
        cluster.come_together()
        await_equal_tables(cluster)
        for guest in [*guests, site.manage("POST", late)]:
            assert site.manage("GET", f"/v1/identities/{guest['uuid']}")["guest"] and rooms_of(site, guest) == [kept["name"]]
        assert len(site.manage("GET", f"/v1/rooms/{kept['uuid']}/joins")["joins"]) == 3

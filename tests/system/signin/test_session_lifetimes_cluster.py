"""Extensions of sessions on three nodes: against revocations, on a node that is behind, without quorum and after a split."""

import itertools
from concurrent.futures import ThreadPoolExecutor

import pytest
from herald_harness import Http, eventually
from herald_harness.cluster import Cluster, needs_etcd
from herald_harness.factors import ADDRESS
from herald_harness.forward import Site
from herald_harness.freezer import frozen
from herald_harness.http import encode_request
from herald_harness.lifetimes import DAY, Sessions
from herald_harness.network import network
from herald_harness.places import WallClock
from herald_harness.replicas import await_equal_tables, tables_of
from herald_harness.survival import Surviving

pytestmark = [needs_etcd, pytest.mark.long]


def nodes_of(cluster):
    cluster.await_ready()
    first = Sessions(cluster.members[0], ADDRESS)
    nodes = [first.at(node) for node in cluster.members]
    for node in nodes:
        node.await_lifetimes()
    return nodes


@pytest.fixture
def three(start, tmp_path):
    clock = WallClock(tmp_path)
    cluster = Cluster.of_three(lambda **options: start(address=ADDRESS, shards=1, env=clock.env, **options), tmp_path)
    return cluster, nodes_of(cluster), clock


def sign_out(node, _user, session):
    node.sign_out(session)


def disable_and_enable(node, user, _session):
    for disabled in True, False:
        node.change_user(user, disabled=disabled)


def test_a_revocation_wins_against_an_extension_in_any_order(three):
    cluster, nodes, clock = three
    site, cases = Site(nodes[0]), []
    for case in itertools.product(("before", "after", "together", "together"), (sign_out, disable_and_enable),
                                  itertools.permutations(nodes)):
        user = nodes[0].add_user()
        session = nodes[0].keep(user)
        cases.append((*case, user, session, site.enter(session)))
    await_equal_tables(cluster)
    clock.jump(10 * DAY)
    cluster.await_time(10 * DAY)
    for order, revoke, (revoking, for_api, for_site), user, session, cookie in cases:
        if order == "before":
            assert for_api.is_signed_in(session)
            revoking.await_days(user, 40)
            revoke(revoking, user, session)
        elif order == "after":
            with frozen(for_site.server, "storage"):  # The node still sees the session, and queues its extension.
                revoke(revoking, user, session)
                assert site.at(for_site).admits(cookie)
        else:
            with ThreadPoolExecutor() as pool:
                for racer in (pool.submit(revoke, revoking, user, session), pool.submit(for_api.is_signed_in, session),
                              pool.submit(site.at(for_site).admits, cookie)):
                    racer.result()
        for node in nodes:
            node.await_earlier_writes()
        assert not any(node.is_signed_in(session) or site.at(node).admits(cookie) for node in nodes), (order, revoke)
    await_equal_tables(cluster)
    assert tables_of(cluster.members[0])["sessions"]["id"] == []


def test_a_node_that_is_behind_waits_for_an_extension_and_a_node_without_quorum_needs_none(three):
    cluster, (first, _, lagging), clock = three
    site, user = Site(first), first.add_user()
    session = first.keep(user)
    cookie = site.enter(session)
    await_equal_tables(cluster)
    with Http(lagging.server) as proxy:
        with frozen(lagging.server, "storage"):
            clock.jump(29 * DAY)
            cluster.await_time(29 * DAY)
            assert first.is_signed_in(session)
            first.await_days(user, 59)
            clock.jump(31 * DAY)
            cluster.await_time(31 * DAY)
            proxy.send(encode_request("GET", site.route, Cookie=cookie, X_Forwarded_Uri="/"))
            assert lagging.request("GET", "/health/live").status == 200  # The only worker has read the check.
        assert proxy.answer().status == 200

    cluster.kill(1)
    cluster.kill(2)
    eventually(lambda: not cluster.is_ready(first.server), "the node notices that it has no quorum", 30)
    clock.jump(40 * DAY)
    assert first.is_signed_in(session) and site.admits(cookie) and first.hours(user) == [59 * 24]
    cluster.back(1)
    eventually(lambda: site.admits(cookie) and first.hours(user) == [70 * 24], "use extends the session again", 60)


def test_a_merge_applies_the_shorter_lifetime_to_the_sessions_of_the_other_side(start, tmp_path):
    with network(3) as machines:
        cluster = Surviving.founded(start, tmp_path, machines)
        alone, majority, _ = nodes_of(cluster)
        user = majority.add_user()
        majority.keep(user)
        await_equal_tables(cluster)
        cluster.cut_off(0)
        cluster.goes_on(0)
        for node, value in (alone, "7d"), (majority, "14d"):
            eventually(lambda node=node, value=value: node.set_lifetime("keep", value).status < 300, "the node can write", 30)
        majority.keep(user)
        cluster.come_together()
        majority.await_days(user, 7, 7)
        await_equal_tables(cluster)

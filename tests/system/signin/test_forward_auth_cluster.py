"""Forward authentication on three nodes: each step at another node, without quorum, and on a node that is behind."""

import itertools
from concurrent.futures import ThreadPoolExecutor

import pytest
from herald_harness import Http, eventually
from herald_harness.cluster import Cluster, needs_etcd
from herald_harness.cluster_admin import recover
from herald_harness.forward import Site, cookie_of
from herald_harness.freezer import frozen
from herald_harness.http import encode_request
from herald_harness.openid import SAME_ORIGIN, Provider, query_of

ISSUER = "https://id.example.org"

pytestmark = [needs_etcd, pytest.mark.long]


@pytest.fixture
def three(start, tmp_path):
    """Returns the cluster, and the provider as it is reached through each node."""
    cluster = Cluster.of_three(lambda **options: start(address=ISSUER, shards=1, **options), tmp_path)
    cluster.await_ready()
    first = Provider(cluster.members[0], ISSUER)
    return cluster, [first.at(node) for node in cluster.members]


def test_each_step_of_a_sign_in_may_reach_another_node(three):
    _, nodes = three
    user = nodes[0].add_user()
    for a, b, c in itertools.permutations(nodes):
        site = Site(a)
        started = site.at(b).navigate("/page")
        callback = site.callback_uri(site.at(c).authorize(started, b.sign_in(user)).header("location"))
        back = site.at(a).navigate(callback, cookie_of(started))
        assert back.header("location") == f"{site.origin}/page"
        assert site.at(b).admits(cookie_of(back)) and site.at(c).admits(cookie_of(back))
        assert site.at(b).navigate(callback, cookie_of(started)).header("set-cookie") is None
        assert not site.at(b).admits(cookie_of(back))


def test_a_node_waits_for_a_grant_that_it_does_not_have_yet(three):
    _, (first, _, lagging) = three
    site, session = Site(first), first.sign_in(first.add_user())
    assert site.at(lagging).admits(site.enter(session))
    with Http(lagging.server) as proxy:
        with frozen(lagging.server, "storage"):
            proxy.send(encode_request("GET", site.route, Cookie=site.enter(session), X_Forwarded_Uri="/"))
            assert lagging.request("GET", "/health/live").status == 200  # The only worker has read the check.
        assert proxy.answer().status == 200


def test_a_revocation_that_waits_for_all_nodes_closes_the_site_at_each_of_them(three):
    _, nodes = three
    users = [nodes[0].add_user() for _ in range(2)]
    group = nodes[0].add_group(*users)
    site = Site(nodes[0], groups=[group["name"]])
    revocations = [("PATCH", f"/v1/identities/{users[0].uuid}", {"disabled": True}),
                   ("DELETE", f"/v1/groups/{group['uuid']}/members/{users[1].uuid}", None)]
    for user, revocation in zip(users, revocations):
        cookie = site.enter(nodes[0].sign_in(user))
        assert all(site.at(node).admits_on_every_worker(cookie) for node in nodes)
        done = nodes[0].request(*revocation, token=nodes[0].admin, Herald_Write_Concern="3")
        assert done.header("herald-copies") == "3"
        assert not any(site.at(node).admits_on_every_worker(cookie) for node in reversed(nodes))


def test_a_node_that_is_behind_for_a_minute_admits_nobody_until_it_has_caught_up(three):
    cluster, (first, _, lagging) = three
    user, other = first.add_user(), first.add_user()
    site = Site(first)
    cookie, others = (site.enter(first.sign_in(one)) for one in (user, other))
    behind = site.at(lagging)
    assert behind.admits(cookie) and behind.admits(others)
    with frozen(lagging.server, "storage"):
        first.change_user(user, disabled=True)
        eventually(lambda: behind.check(cookie=cookie).status == 503, "the node refuses to use its old data", 120)
        assert behind.for_nginx().check(cookie=others).status == 503 and site.admits(others)
        assert not cluster.is_ready(lagging.server)  # Load balancers must avoid the node.
    eventually(lambda: behind.check(cookie=others).status == 200, "the node has caught up", 30)
    assert not behind.admits(cookie)
    cluster.await_ready()


def test_a_recovery_on_a_node_that_was_behind_opens_the_sites_again(three):
    cluster, (first, _, lagging) = three
    user, other = first.add_user(), first.add_user()
    site = Site(first)
    cookie, others = (site.enter(first.sign_in(one)) for one in (user, other))
    behind = site.at(lagging)
    assert behind.admits(cookie) and behind.admits(others)
    with ThreadPoolExecutor() as pool, frozen(lagging.server, "storage"):
        first.change_user(user, disabled=True)
        for _ in range(200):  # The revisions of the new log start again, and stay far below those of the old one.
            first.add_group()
        eventually(lambda: behind.check(cookie=others).status == 503, "the node refuses to use its old data", 120)
        cluster.kill(0)
        cluster.kill(1)
        recovery = pool.submit(recover, cluster, 2)
        eventually(lambda: not lagging.server.children(), "the recovery has stopped the node's etcd", 60)
    recovery.result()
    eventually(lambda: behind.check(cookie=others).status == 200, "the node admits visitors again", 30)
    assert not behind.admits(cookie)


def test_without_quorum_existing_cookies_work_and_new_sign_ins_do_not(three):
    cluster, (last, _, _) = three
    site, session = Site(last), last.sign_in(last.add_user())
    cookie = site.enter(session)
    callback, start = site.start(session)
    cluster.kill(1)
    cluster.kill(2)
    eventually(lambda: not cluster.is_ready(last.server), "the node notices that it has no quorum", 30)
    assert site.admits(cookie) and not site.admits(cookie[:-9]) and site.navigate().status == 303
    assert site.navigate(callback, start).status == 503

    def is_refused_a_code():
        callback, start = site.start(session)
        error = query_of(callback).get("error")
        assert (error, site.navigate(callback, start).status) in (("temporarily_unavailable", 403), (None, 503))
        return error is not None

    # A node that is not ready may still issue a code for a moment, but it cannot redeem that code.
    eventually(is_refused_a_code, "the node refuses to issue a code", 30)
    assert site.admits(cookie)
    cluster.kill(0)
    restarted = site.at(last.at(cluster.back(0)))
    eventually(lambda: restarted.check(cookie=cookie).status == 200, "the restarted node admits the cookie", 60)

    assert restarted.admits_on_every_worker(cookie)
    response = restarted.provider.request("DELETE", "/v1/sessions/self", headers=SAME_ORIGIN, Cookie=session)
    assert response.code == "sign_out_pending"
    assert not restarted.admits_on_every_worker(cookie)
    other = site.at(last.at(cluster.back(1)))
    eventually(lambda: other.check(cookie=cookie).status == 401, "the sign-out reaches another node", 60)

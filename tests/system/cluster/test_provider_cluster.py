"""Sign-ins through the provider on several nodes, and a merge. The unit test merge_subjects.c covers each rule of merging."""

import json

import pytest
from herald_harness import eventually
from herald_harness.cluster import Cluster, needs_etcd
from herald_harness.cluster_admin import goes_on, recover
from herald_harness.command import herald_run
from herald_harness.expiry import path_of
from herald_harness.factors import ADDRESS, Site, cookie_of
from herald_harness.lapses import add_connected, await_lapse, has_lapsed
from herald_harness.replicas import await_equal_tables, tables_of
from herald_harness.upstream import MockProvider, get_callback, get_proof, post, sign_in

pytestmark = [needs_etcd, pytest.mark.long]


@pytest.fixture
def provider():
    with MockProvider() as made:
        yield made


def test_a_sign_in_starts_and_ends_on_any_node_and_its_proof_works_once(start, tmp_path, provider):
    cluster = Cluster.of_three(lambda **options: start(**provider.options(address=ADDRESS), **options), tmp_path)
    nodes = [Site(cluster.members[0], ADDRESS)]
    nodes += [nodes[0].at(node) for node in cluster.members[1:]]
    user = add_connected(nodes[0])
    await_equal_tables(cluster)
    proof = post(nodes[1].server, "/v1/proofs", get_callback(nodes[0].server, provider, user.login)).json["proof"]
    unused = get_proof(nodes[0].server, provider, user.login)["proof"]
    cookie = cookie_of(nodes[2].session(proof=proof))
    assert [node.session(proof=proof).status for node in nodes] == [401] * 3
    assert all(node.is_signed_in(cookie) for node in nodes)

    for number in range(3):
        cluster.kill(number)
    nodes = [nodes[0].at(cluster.back(number)) for number in range(3)]
    cluster.await_ready()
    assert [node.session(proof=proof).status for node in nodes] == [401] * 3
    assert [node.session(proof=unused).status for node in nodes] == [201, 401, 401]


def confirmation_of(node, subject):
    rows = tables_of(node.server)["subjects"]
    return dict(zip(rows["subject"], rows["confirmed_ms"]))[subject]


def test_a_merge_brings_no_leaver_password_or_subject_back_and_lists_its_conflicts(start, tmp_path, home, provider):
    """The first node accepts writes that a manual recovery of the second node lacks. Every connected account soon lapses."""
    cluster = Cluster(lambda **options: start(**provider.options(lapse="10s", address=ADDRESS), **options), tmp_path)
    first = Site(cluster.found(), ADDRESS)
    cluster.join()
    cluster.await_ready()
    leaver, barred, disconnected = (add_connected(first) for _ in range(3))
    connected, promoted, rival, winner = (first.add_user() for _ in range(4))
    await_equal_tables(cluster)
    cluster.kill(1)
    first.change_user(leaver, name="Renamed")
    first.change_user(barred, disabled=True)
    first.change_user(disconnected, provider_subject=None)
    for user, subject in (connected, connected.login), (promoted, promoted.login), (rival, winner.login):
        first.change_user(user, provider_subject=subject)
    newcomer = add_connected(first)
    confirmed = {user.login: confirmation_of(first, user.login) for user in (leaver, connected, newcomer)}
    cluster.kill(0)

    second = first.at(cluster.back(1))
    recover(cluster, 1)
    cluster.await_ready()
    second.control("admin_add", login=promoted.login)
    second.change_user(winner, provider_subject=winner.login)
    for user in leaver, barred:
        await_lapse(second, user)
    assert sign_in(second.server, provider, barred.login).status == 201
    assert second.session(connected).status == 201

    first = first.at(goes_on(cluster, 0))
    eventually(lambda: first.server.count_log("merged the changes"), first.server.log_text, 60)
    await_equal_tables(cluster)
    assert {login: confirmation_of(second, login) for login in confirmed} == confirmed
    assert has_lapsed(second, leaver) and second.manage("GET", path_of(leaver))["name"] == "Renamed"
    assert [second.session(user).status for user in (connected, promoted, rival)] == [401, 201, 201]
    for status, users in (201, [leaver, connected, newcomer, winner]), (401, [barred, disconnected, promoted]):
        assert [sign_in(second.server, provider, user.login).status for user in users] == [status] * len(users)
    listing = herald_run(home, "cluster", "conflicts", "--json", "--data", first.server.directory).stdout
    assert {json.loads(line)["login"] for line in listing.splitlines()} - {disconnected.login} == {promoted.login, rival.login}

"""The nodes of a cluster in a tree save the registration locks of federated servers."""

import signal

import pytest
from herald_harness import Http, admin, eventually, new_name, new_secret
from herald_harness.cluster import Cluster, ask, needs_etcd
from herald_harness.cluster_admin import await_status
from herald_harness.freezer import halt
from herald_harness.registrations import FILE, add_clients, await_saved, join_idle, redirect_of, request_lock, saved, uuid_of

pytestmark = needs_etcd


def await_reservations(cluster):
    """A node reserves logins once it knows the version of every node."""
    cluster.await_ready()
    eventually(lambda: all(node["version"] for server in cluster.members for node in cluster.status(server)["members"]),
               "each node knows each version")


def lock_on_all_nodes(cluster, dial):
    """Returns a federated server that is linked to the first node, and a user whose lock every node has saved."""
    await_reservations(cluster)
    first = cluster.members[0]
    first.wait_log(msg="server discovered", count=len(cluster.members) - 1)
    peer = dial(first, announce=1000)
    user = request_lock(peer)
    assert len({await_saved(node.directory, user[0])[user[0]].uuid for node in cluster.members}) == 1
    return peer, user


def erase(node, login):
    with Http(node) as http:
        assert http.request("POST", f"/v1/identities/{uuid_of(node, login)}/erasure", token=admin(node)).status == 200


def test_a_killed_node_uses_or_releases_the_reservations_of_its_locks(start, tmp_path, dial):
    cluster = Cluster(start, tmp_path)
    node = cluster.found(lock_window="1h")
    await_reservations(cluster)
    peer = dial(node, announce=1000)
    allowed, denied = request_lock(peer), request_lock(peer)
    record = await_saved(node.directory, allowed[0], denied[0])[allowed[0]]
    cluster.kill(0)
    node = cluster.back(0)
    await_reservations(cluster)
    assert node.lets_in(*allowed) and uuid_of(node, allowed[0]) == record.uuid
    assert ask(node, "POST", "/v1/identities", {"login": denied[0]})[0] == 409
    dial(node).deny(*denied)
    eventually(lambda: ask(node, "POST", "/v1/identities", {"login": denied[0]})[0] == 201, "the login is free")


@pytest.mark.long
def test_a_registration_survives_a_stop_of_the_whole_cluster(start, tmp_path):
    root = start()
    cluster = Cluster(start, tmp_path)
    link = {"connect": root.address, "secret": root.secret}
    cluster.found(**link)
    cluster.join(**link)
    await_reservations(cluster)
    root.wait_log(msg="server discovered", count=2)
    user = root.register()
    for node in reversed(cluster.members):
        node.stop()
    nodes = [cluster.back(number, **link) for number in (0, 1)]
    cluster.await_ready()
    assert all(node.lets_in(*user) for node in reversed(nodes))


@pytest.mark.long
def test_a_node_without_quorum_keeps_the_lock_of_a_user_who_tries_to_log_in(start, tmp_path, dial):
    cluster = Cluster(start, tmp_path)
    first = cluster.found()
    second = cluster.join()
    _, user = lock_on_all_nodes(cluster, dial)
    first.halt()
    etcd, = first.children()
    halt(etcd)
    mark = second.log_length()
    client = second.client()
    client.send_login(*user)
    client.expect("LOGIN_FAILED", seconds=60)
    second.wait_log("account (may not have been|not) stored", after=mark)
    second.stop()
    assert list(saved(second.directory)) == [user[0]]
    cluster.kill(0)


@pytest.mark.parametrize("second_node", ["runs", pytest.param("is killed", marks=pytest.mark.long)])
def test_the_lock_of_another_node_does_not_bring_back_an_erased_account(start, tmp_path, dial, second_node):
    cluster = Cluster(start, tmp_path)
    first = cluster.found()
    cluster.join()
    _, user = lock_on_all_nodes(cluster, dial)
    if second_node == "is killed":
        cluster.kill(1)
    assert first.lets_in(*user)
    erase(first, user[0])
    second = cluster.members[1] or cluster.back(1)
    cluster.await_ready()
    cluster.await_same()
    assert not second.lets_in(*user)
    await_saved(second.directory)
    assert uuid_of(second, user[0]) is None


@pytest.mark.long
def test_a_paused_node_catches_up_before_it_creates_the_account_of_a_lock(start, tmp_path, dial):
    cluster = Cluster(start, tmp_path)
    first = cluster.found()
    second = cluster.join(lock_window="10s")
    _, user = lock_on_all_nodes(cluster, dial)
    second.halt()
    assert user[0] in saved(second.directory)
    for number in range(300):  # The node applies these first, which takes longer than it needs to notice the time.
        assert ask(first, "POST", "/v1/identities", {"login": f"filler{number}"})[0] == 201
    assert first.lets_in(*user)
    erase(first, user[0])
    await_status(cluster, 0, "s2 has not responded", 60)  # The window of its lock has ended by now.
    second.signal(signal.SIGCONT)
    await_saved(second.directory)
    cluster.await_same()
    assert uuid_of(first, user[0]) is None


@pytest.mark.long
def test_a_lock_with_a_uuid_of_its_own_does_not_bring_back_an_erased_account(start, tmp_path, dial):
    """A lock has no shared UUID if its login could not be reserved. This one was saved before the cluster existed."""
    server = start(data=tmp_path / "data")
    user = request_lock(dial(server))
    await_saved(server.directory, user[0])
    server.kill()
    record = (server.directory / FILE).rename(tmp_path / "record")
    cluster = Cluster(start, tmp_path)
    node = cluster.found(server.directory)
    assert ask(node, "POST", "/v1/identities", {"login": user[0]})[0] == 201
    erase(node, user[0])
    cluster.kill(0)
    record.rename(server.directory / FILE)
    node = cluster.back(0)
    node.wait_log(msg="pending registrations reloaded")
    cluster.await_ready()
    assert not node.lets_in(*user) and uuid_of(node, user[0]) is None


def test_a_node_knows_which_servers_have_the_accounts_that_another_node_created(start, tmp_path, dial):
    cluster = Cluster(start, tmp_path)
    first = cluster.found()
    second = cluster.join()
    source, earlier = lock_on_all_nodes(cluster, dial)
    for node in cluster.members:
        add_clients(node, 12)
    newcomer = dial(second)
    join_idle(second, newcomer, 4001)
    later, local = (new_name(), new_secret()), (new_name(), new_secret())
    source.request(*later)
    newcomer.expect("LOCK_REQUEST", username=later[0])
    assert first.lets_in(*earlier) and first.lets_in(*later)
    assert ask(first, "POST", "/v1/identities", {"login": local[0], "password": local[1]})[0] == 201
    cluster.await_same()
    eventually(lambda: redirect_of(second, later) == 4001, "the node redirects the user that the newcomer has")
    assert 4001 not in [redirect_of(second, user) for user in (earlier, local)]

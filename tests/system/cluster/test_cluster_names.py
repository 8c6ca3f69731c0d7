"""Names in a cluster whose members' streams have other servers beside them, which are asked before a name is given."""


import pytest
from herald_harness import eventually, new_name, new_secret
from herald_harness.cluster import Cluster, ask, needs_etcd
from herald_harness.openid import Provider

pytestmark = needs_etcd


def await_known(cluster):
    """Names are reserved as soon as each member knows that the others can do so."""
    cluster.await_ready()
    eventually(lambda: all(member["version"] for server in cluster.members for member in cluster.status(server)["members"]),
               "each has heard of each")


@pytest.fixture
def two(start, tmp_path):
    """A cluster of two members, and their servers."""
    cluster = Cluster(start, tmp_path)
    cluster.found()
    cluster.join()
    await_known(cluster)
    return cluster, *cluster.members


def create(server, login):
    status, answer = ask(server, "POST", "/v1/identities", {"login": login})
    return status, answer.get("detail") if status != 201 else None


PENDING = (409, "another client is registering this login; choose another login")


def registering(server, peer):
    """A client of `server` registers a name, which `peer` is asked for."""
    client, name, secret = server.client(), new_name(), new_secret()
    client.send_register(name, secret)
    peer.expect("LOCK_REQUEST", username=name, secret=secret)
    return client, name, secret


def test_a_name_that_is_being_registered_at_one_member_is_given_by_no_other(two, dial):
    _, first, second = two
    peer = dial(first, announce=1000)
    client, name, secret = registering(first, peer)
    assert create(second, name.upper()) == PENDING
    assert create(second, "bystander") == (201, None)
    other = second.client()
    other.send_register(name, new_secret())
    assert "is in progress" in other.expect("REGISTER_FAILED")["info"]
    dial(second, announce=1000)  # A node with a federated server reserves the name before it sends the request.
    assert "is in progress" in second.answer_to("REGISTER", name, new_secret())["info"]
    peer.deny(name, secret)
    client.expect("REGISTER_FAILED")
    eventually(lambda: create(second, name) == (201, None), "a refused name is free everywhere")


def test_a_name_that_all_have_allowed_is_an_account_of_all_members(two, dial):
    _, first, second = two
    peer = dial(first, announce=1000)
    client, name, secret = registering(first, peer)
    peer.allow(name, secret)
    client.expect("REGISTER_SUCCESS")
    eventually(lambda: ask(second, "GET", f"/v1/identities?login={name}")[0] == 200, "the other member has it")
    second.client().login(name, secret)


def test_a_federated_server_cannot_register_the_former_login_of_a_user(start, tmp_path, dial):
    cluster = Cluster(start, tmp_path)
    server = cluster.found()
    await_known(cluster)
    site, peer, password = Provider(server), dial(server, announce=1000), new_secret()
    site.add_app()
    site.change_user(site.add_user("ann"), login="anna")
    peer.request("ann", password)
    peer.expect("LOCK_DENIED", username="ann")
    assert not server.lets_in("ann", password)


@pytest.mark.long
def test_a_name_that_another_server_asks_one_member_for_is_given_by_none(two, dial):
    _, first, second = two
    peer, name, secret = dial(first, announce=1000), new_name(), new_secret()
    peer.request(name, secret)
    peer.expect("LOCK_ALLOWED", username=name, secret=secret)
    assert create(second, name) == PENDING
    peer.deny(name, secret)
    eventually(lambda: create(second, name) == (201, None), "a name that came to nothing is free everywhere")
    peer.request(name, new_secret())
    peer.expect("LOCK_DENIED", username=name)


@pytest.mark.long
def test_members_in_one_tree_do_not_refuse_each_other_s_names(start, tmp_path, dial):
    """All hear of a lock by the tree; one of them has reserved the name."""
    cluster = Cluster(start, tmp_path)
    first = cluster.found()
    second = cluster.join(connect=[first.address], secret=first.secret)
    await_known(cluster)
    first.wait_log(msg="link up")
    peer = dial(first, announce=1000)
    second.wait_log(peer.id, msg="server discovered")  # A node asks only the servers that it knows.
    client, name, secret = registering(second, peer)
    peer.allow(name, secret)
    client.expect("REGISTER_SUCCESS")
    name = new_name()
    peer.request(name, secret)
    heard = [peer.expect("LOCK_ALLOWED", username=name, secret=secret) for _ in range(2)]  # of both
    assert len({message.get("server") for message in heard}) in (1, 2)
    second.client().login(name, secret)
    first.client().login(name, secret)


@pytest.mark.long
def test_the_names_of_a_member_that_has_died_are_free_after_a_while(two, dial):
    cluster, first, second = two
    _, name, _ = registering(second, dial(second, announce=1000))
    cluster.kill(1)
    assert create(first, name) == PENDING
    eventually(lambda: create(first, name) == (201, None), "its time is over", 60)


@pytest.mark.long
def test_who_registers_without_a_majority_is_told_the_truth(start, tmp_path):
    cluster = Cluster.of_three(start, tmp_path)
    cluster.kill(1)
    cluster.kill(2)
    left, name, secret = cluster.members[0], new_name(), new_secret()
    client = left.client()
    client.send_register(name, secret)
    assert create(left, "bob")[0] == 503  # by then it is not known what has become of either, and it is tried again
    cluster.back(1)
    answer = client.expect(("REGISTER_SUCCESS", "REGISTER_FAILED"), seconds=60)
    cluster.await_ready()
    if "cannot store" in answer.get("info", ""):
        assert left.registers(name, secret)
    eventually(lambda: ask(left, "GET", f"/v1/identities?login={name}")[0] == 200, "it is an account")
    left.client().login(name, secret)

"""The stream of a cluster: members form its tree by themselves, and form it anew when one of them dies."""


import pytest
from herald_harness import Http, admin, eventually, new_name, new_secret
from herald_harness.cluster import await_tree, needs_etcd

pytestmark = needs_etcd


@pytest.fixture
def three(cluster):
    await_tree(cluster)
    return cluster


def hear_each_other(servers):
    clients = [server.anonymous() for server in servers]
    for number, client in enumerate(clients):
        client.publish({"from": number})
    for client in clients:
        assert sorted(client.hear()["from"] for _ in clients) == list(range(len(clients)))
        client.close()


def test_clients_of_all_members_hear_each_other_whoever_dies(three):
    hear_each_other(three.members)
    marks = {server: server.log_length() for server in three.members}
    three.kill(three.number_of("s1"))  # which coordinates, and is the root; the third may hang on the second
    eventually(lambda: any(server.count_log(msg="link down", after=marks[server]) for server in three.living()), "it is missed")
    await_tree(three)
    hear_each_other(three.living())


@pytest.mark.long
def test_who_registers_at_one_member_is_in_at_another(three):
    name, secret = new_name(), new_secret()
    three.members[0].client().register(name, secret)
    three.members[1].client().login(name, secret)


def test_who_is_disabled_at_one_member_is_out_at_all(three):
    name, secret = three.members[-1].register()
    clients = [server.client().login(name, secret) for server in three.members]
    with Http(three.members[0]) as http:
        where = "/v1/identities/" + http.request("GET", f"/v1/identities?login={name}").json["uuid"]
        assert http.request("PATCH", where, {"disabled": True}, token=admin(three.members[0])).status == 200
    for server, client in zip(three.members, clients):
        client.expect_refusal("AUTHENTICATION_FAIL")
        assert not server.lets_in(name, secret)

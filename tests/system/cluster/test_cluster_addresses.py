"""The addresses of nodes on separate machines: host names, loopback, and addresses that nobody has configured."""

from herald_harness import eventually
from herald_harness.cluster import await_tree, needs_etcd
from herald_harness.cluster_admin import status_of
from herald_harness.faults import Named
from herald_harness.network import network

pytestmark = needs_etcd


def test_nodes_with_host_names_exchange_public_messages(start, tmp_path):
    with network(3) as machines:
        cluster = Named.founded(start, tmp_path, machines)
        await_tree(cluster)
        clients = [node.anonymous() for node in cluster.members]
        for number, client in enumerate(clients):
            client.publish({"from": number})
        for number, client in enumerate(clients):
            assert sorted(client.hear()["from"] for _ in clients) == [0, 1, 2]
            eventually(lambda: "problems: none" in status_of(cluster, number), lambda: status_of(cluster, number))

"""The addresses of nodes on separate machines: host names, loopback, and addresses that nobody has configured."""

import signal
import subprocess

import pytest
from herald_harness import eventually
from herald_harness.cluster import await_tree, needs_etcd
from herald_harness.cluster_admin import addresses, await_status
from herald_harness.command import herald_run, url
from herald_harness.faults import Named, Spread
from herald_harness.network import HOME, network
from herald_harness.server import run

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
            await_status(cluster, number, "problems: none")


def test_a_node_without_an_address_uses_the_one_that_reaches_the_cluster(start, tmp_path):
    with network(2) as machines:
        cluster = Spread(start, tmp_path, machines)
        cluster.found()
        options = {"data": tmp_path / "second", "under": machines[1].under, "listen": None}
        for more in ({"join_file": cluster.token}, {}):
            node = start(**options, **more)
            assert addresses(cluster)["s2"] == "10.77.0.2:3782" and (node.host, node.port) == ("10.77.0.2", 3780)
            listening = node.wait_log(msg="listening for HTTP").fields
            assert (listening["address"], listening["scheme"]) == ("10.77.0.2:3781", "https")
            node.signal(signal.SIGHUP)
            node.wait_log(msg="configuration reloaded")
            assert node.count_log("problem=restart") == 0
            assert not more or node.count_log("address=127.0.0.1:378") == 0
            node.stop()
        for more in ({"tls": "off"}, {"forwarded_from": "127.0.0.1"}):
            node = start(**options, **more)
            assert node.host == "127.0.0.1" and node.wait_log(msg="listening for HTTP").fields["address"] == "127.0.0.1:3781"
            node.stop()


def test_a_loopback_or_mistyped_address_is_refused_before_the_token_is_used(start, tmp_path):
    with network(2) as machines:
        cluster = Spread(start, tmp_path, machines)
        cluster.found()
        for host, reason in (("127.0.0.1", "loopback address 127.0.0.1:3782; set the option cluster"),
                             ("localhost", "loopback address localhost:3782; set the option cluster"),
                             ("10.77.0.1", "10.77.0.1:3782 is not an address of this machine")):
            done = run(data=tmp_path / "member1", cluster=host, join_file=cluster.token, under=machines[1].under)
            assert done.returncode == 1 and reason in done.stderr, done.stderr
        cluster.join()
        assert addresses(cluster) == {"s1": "10.77.0.1:3782", "s2": "10.77.0.2:3782"}


@pytest.mark.long
def test_a_node_that_has_moved_to_loopback_is_reported(start, tmp_path):
    with network(2) as machines:
        cluster = Spread(start, tmp_path, machines)
        cluster.found()
        cluster.join().stop()
        cluster.options[1]["cluster"] = "127.0.0.1"
        cluster.back(1)
        await_status(cluster, 0, "this node has a loopback address")


def test_the_status_reports_a_stranded_proxy_and_shows_an_address_that_identifies_the_machine(start, tmp_path, home):
    with network(1) as machines:
        cluster = Spread(start, tmp_path, machines)
        cluster.options.append(cluster.options_at(machines[0]) | {
            "data": tmp_path / "data", "cluster": HOME, "under": (), "listen": None, "forwarded_from": "127.0.0.1"})
        cluster.members.append(None)
        del cluster.options[0]["http"]
        node = cluster.back(0)
        await_status(cluster, 0, "remedy: set the option http to the address that the proxy uses")
        for http, shown in (("127.0.0.1:3781", f"{HOME}:3782"), ("0.0.0.0:3781", f"{HOME}:3781")):
            node.stop()
            node = cluster.back(0, http=http)
            eventually(lambda: f"  {shown}\n" in herald_run(home, "cluster", "status", "--server", url(node)).stdout, shown)
            await_status(cluster, 0, "problems: none")


@pytest.mark.long
def test_a_third_node_without_etcd_is_reported_until_it_votes(start, tmp_path):
    with network(3) as machines:
        cluster = Spread(start, tmp_path, machines)
        cluster.found()
        cluster.join()
        options = cluster.options_at(machines[2]) | {"data": tmp_path / "third", "join_file": cluster.token}
        third = start(**options | {"etcd": tmp_path / "absent"})
        await_status(cluster, 1, "too few voters, because s3 does not become one", 90)
        third.stop()
        start(**options)
        cluster.await_voters(3)
        await_status(cluster, 1, "problems: none")


@pytest.mark.long
@pytest.mark.parametrize("kind", [Spread, Named])
def test_a_blocked_etcd_port_between_followers_is_reported_until_it_opens(start, tmp_path, kind):
    with network(3) as machines:
        def change_rule(action):
            rule = f"ip rule {action} to {machines[2].address} ipproto tcp dport 3783 blackhole"
            subprocess.run([*machines[1].under, *rule.split()], check=True)
        change_rule("add")
        cluster = kind(start, tmp_path, machines)
        nodes = cluster.found(), cluster.join(), cluster.join()
        await_status(cluster, 0, f"cannot reach s3 ({cluster.options[2]['cluster']}) on port 3783", 90)
        change_rule("delete")
        await_status(cluster, 0, "problems: none")
        assert [node.count_log("s[0-9] cannot reach") > 0 for node in nodes] == [False, True, False]

"""Replacing a machine leaves the other nodes alone: the replacement joins first, and the dead node is removed afterwards."""

import shutil
import uuid

import pytest
from herald_harness import eventually
from herald_harness.cluster import Cluster, Writer, ask, needs_etcd
from herald_harness.cluster_admin import addresses, at_home, await_status, remove
from herald_harness.faults import Spread
from herald_harness.network import network

pytestmark = needs_etcd


def find_coordinator(cluster):
    name = eventually(lambda: cluster.status()["coordinator"], "the cluster has a coordinator")
    return name, cluster.number_of(name)


def new_token(cluster):
    """The command fails during an election."""
    number = cluster.members.index(cluster.living()[0])
    token = eventually(lambda: at_home(cluster, number, "token").stdout, "a node creates a token")
    file = cluster.folder / "replacement.token"
    file.touch(0o600)
    file.write_text(token, encoding="utf-8")
    return file


def finish_replacement(cluster, dead, healthy):
    remove(cluster, dead)
    cluster.await_voters(3)
    cluster.await_ready()
    assert len(addresses(cluster)) == 3
    for node in healthy:
        assert node.count_log("now a standby") == node.count_log("abandoning this node's etcd") == 0, node.log_text()


@pytest.mark.long
def test_a_machine_that_lost_its_data_rejoins_at_its_own_address(cluster):
    dead, number = find_coordinator(cluster)
    cluster.kill(number)
    shutil.rmtree(cluster.options[number]["data"])
    healthy = cluster.living()
    cluster.back(number, join_file=new_token(cluster))
    hint = f"s4 has joined at this address; run herald cluster remove {dead}"
    eventually(lambda: hint in at_home(cluster, number, "status").stdout, lambda: at_home(cluster, number, "status").stdout)
    assert at_home(cluster, number, "status").stdout.count("has joined") == 1
    finish_replacement(cluster, dead, healthy)


@pytest.mark.long
def test_a_reset_node_rejoins_and_keeps_its_old_uploads_for_30_days(cluster):
    old, data = cluster.told(2)["name"], cluster.options[2]["data"]
    cluster.members[2].stop()
    cluster.members[2] = None
    healthy, upload = cluster.living(), data / "files" / str(uuid.uuid4())
    upload.parent.mkdir(0o700, exist_ok=True)
    upload.write_text("The cluster's database does not name this file.")
    assert at_home(cluster, 2, "reset").returncode == 0
    node = cluster.back(2, join_file=new_token(cluster))
    finish_replacement(cluster, old, healthy)
    node.wait_log("they are kept for 30 days")
    assert upload.exists() and not (data / "was_reset").exists()


@pytest.mark.long
@pytest.mark.parametrize("address", ["new", "own"])
def test_a_coordinator_without_power_is_replaced_at_once(start, tmp_path, address):
    with network(4) as machines:
        cluster = Spread.founded(start, tmp_path, machines[:3])
        cluster.machines = machines
        dead, number = find_coordinator(cluster)
        machines[number].pull()
        cluster.kill(number)
        healthy, writer = cluster.living(), Writer(cluster, "user")
        writer.start()
        if address == "own":
            machines[3].readdress(machines[number].address)
        new = cluster.join(new_token(cluster))
        finish_replacement(cluster, dead, healthy)
        made = writer.stop()
        cluster.kill(cluster.members.index(healthy[0]))  # The remaining node needs the replacement's vote.
        eventually(lambda: ask(new, "POST", "/v1/identities", {"login": "last"})[0] in (201, 409), "writes resume")
        assert made and all(ask(new, "GET", f"/v1/identities?login={login}")[0] == 200 for login in made)


@pytest.mark.long
def test_the_status_advises_to_remove_a_lost_node(start, tmp_path):
    cluster = Cluster.of_three(start, tmp_path)
    cluster.kill(2)
    await_status(cluster, 0, "if it is lost for good, run herald cluster remove " + cluster.told(2)["name"])

"""All nodes of a cluster lose power at once, and their disks keep only what was synced."""

import pytest
from herald_harness import eventually, needs
from herald_harness.cluster import Cluster, Writer, ask, needs_etcd
from herald_harness.file_folder import read_folder
from herald_harness.files import CHUNK, Files, contents
from herald_harness.power import boot, lose_power, move_to_disks
from herald_harness.room_requests import await_texts, publish
from herald_harness.rooms import School

pytestmark = [needs_etcd, needs.mark(needs.loop_devices), pytest.mark.long]


def test_a_power_loss_of_all_nodes_loses_nothing_acknowledged(start, tmp_path):
    """After each loss, two nodes return first. They must have every message without the third node."""
    cluster = Cluster.of_three(start, tmp_path)
    ann = School(cluster.members[0], {"team": ["ann", "bob"]})["ann"]
    disks = move_to_disks(cluster)
    texts, files = [], {}
    for late in range(3):
        node, writer = cluster.members[late], Writer(cluster, f"loss{late}-")
        writer.start()
        for number in range(10):
            data = contents(2 * CHUNK + number, late)
            files[Files(node, ann).upload(data)] = data
            texts.append(f"message {number} before loss {late}")
            publish(node, ann, texts[-1])
        lose_power(cluster, disks)
        boot(cluster, {0, 1, 2} - {late})
        cluster.await_ready()
        accounts = writer.stop()
        for node in cluster.living():
            await_texts(node, ann, texts)
        boot(cluster, [late])
        cluster.await_ready()
        cluster.await_all_on()
        for node, disk in zip(cluster.members, disks):
            assert [login for login, uuid in accounts.items() if ask(node, "GET", f"/v1/identities/{uuid}")[0] != 200] == []
            await_texts(node, ann, texts)
            eventually(lambda disk=disk: read_folder(disk.inside() / "files") == files, "the node has every file")
    cluster.stop()

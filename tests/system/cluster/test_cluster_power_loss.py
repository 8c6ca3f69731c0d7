"""All nodes of a cluster lose power at once, and their disks keep only what was synced."""

import fcntl
import os
import shutil
import signal
import subprocess
from concurrent.futures import ThreadPoolExecutor

import pytest
from herald_harness import eventually, needs
from herald_harness.cluster import Cluster, Writer, ask, needs_etcd
from herald_harness.file_folder import read_folder
from herald_harness.files import CHUNK, Files, contents
from herald_harness.machine import EXT4_IOC_SHUTDOWN, NO_LOG_FLUSH
from herald_harness.places import Volume
from herald_harness.room_requests import await_texts, publish
from herald_harness.rooms import School

pytestmark = [needs_etcd, needs.mark(needs.root), pytest.mark.long,
              pytest.mark.skipif(not os.path.exists("/dev/loop-control"), reason="no loop devices")]


class Disk(Volume):
    """Moves the data directory of a stopped node to its own ext4 file system on a loop device."""

    def __init__(self, data):
        self.image = data.with_suffix(".ext4")
        subprocess.run([needs.program("mkfs.ext4"), "-qF", "-d", data, self.image, "8G"], check=True)  # The file is sparse.
        shutil.rmtree(data)
        super().__init__(data, "1m")
        self.mount()

    def mount(self):
        self.run("mount", "--no-mtab", "-o", "loop", self.image, self.directory)
        self.inside().chmod(0o700)

    def lose_power(self):
        with (self.inside() / "unsynced").open("wb", buffering=0) as file:
            file.write(b"lost")
            fcntl.ioctl(file, EXT4_IOC_SHUTDOWN, NO_LOG_FLUSH)

    def regain_power(self):
        unmount = [*self.under, "umount", "--no-mtab", self.directory]
        eventually(lambda: subprocess.run(unmount, capture_output=True, check=False).returncode == 0, "etcd has exited")
        self.mount()
        unsynced = self.inside() / "unsynced"
        assert not unsynced.exists() or unsynced.read_bytes() != b"lost"

    def close(self):
        super().close()
        self.image.unlink()


def lose_power(cluster, disks):
    """Stops all processes first, so that none reacts to a failed disk."""
    pids = [pid for node in cluster.members for pid in (node.process.pid, *node.children())]
    for pid in pids:
        os.kill(pid, signal.SIGSTOP)
    for disk in disks:
        disk.lose_power()
    for number in range(3):
        cluster.kill(number)
    for disk in disks:
        disk.regain_power()


def boot(cluster, numbers):
    with ThreadPoolExecutor(3) as pool:  # Each node waits for quorum.
        list(pool.map(cluster.back, numbers))
    cluster.await_ready()


def test_a_power_loss_of_all_nodes_loses_nothing_acknowledged(start, tmp_path):
    """After each loss, two nodes return first. They must have every message without the third node."""
    cluster = Cluster.of_three(start, tmp_path)
    ann = School(cluster.members[0], {"team": ["ann", "bob"]})["ann"]
    cluster.stop()
    disks = [start.keep(Disk(options["data"])) for options in cluster.options]
    for options, disk in zip(cluster.options, disks):
        options["under"] = disk.under
    boot(cluster, range(3))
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
        accounts = writer.stop()
        for node in cluster.living():
            await_texts(node, ann, texts)
        boot(cluster, [late])
        cluster.await_all_on()
        for node, disk in zip(cluster.members, disks):
            assert [login for login, uuid in accounts.items() if ask(node, "GET", f"/v1/identities/{uuid}")[0] != 200] == []
            await_texts(node, ann, texts)
            eventually(lambda disk=disk: read_folder(disk.inside() / "files") == files, "the node has every file")
    cluster.stop()

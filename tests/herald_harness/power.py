"""Power failures of a cluster's machines. Unlike SIGKILL, they drop everything that was not synced."""

import fcntl
import os
import shutil
import signal
import subprocess
from collections.abc import Iterable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from . import needs
from .clock import eventually
from .cluster import Cluster
from .machine import EXT4_IOC_SHUTDOWN, NO_LOG_FLUSH
from .places import Volume


class Disk(Volume):
    """Moves the data directory of a stopped node to its own ext4 file system on a loop device."""

    def __init__(self, data: Path) -> None:
        self.image = data.with_suffix(".ext4")
        subprocess.run([needs.program("mkfs.ext4"), "-qF", "-d", data, self.image, "8G"], check=True)  # The file is sparse.
        shutil.rmtree(data)
        super().__init__(data, "1m")
        self.mount()

    def mount(self) -> None:
        self.run("mount", "--no-mtab", "-o", "loop", self.image, self.directory)
        self.inside().chmod(0o700)

    def lose_power(self) -> None:
        with (self.inside() / "unsynced").open("wb", buffering=0) as file:
            file.write(b"lost")
            fcntl.ioctl(file, EXT4_IOC_SHUTDOWN, NO_LOG_FLUSH)

    def regain_power(self) -> None:
        unmount = [*self.under, "umount", "--no-mtab", self.directory]
        eventually(lambda: subprocess.run(unmount, capture_output=True, check=False).returncode == 0, "etcd has exited")
        self.mount()
        unsynced = self.inside() / "unsynced"
        assert not unsynced.exists() or unsynced.read_bytes() != b"lost"

    def close(self) -> None:
        super().close()
        self.image.unlink()


def move_to_disks(cluster: Cluster) -> list[Disk]:
    """Restarts all nodes, each on a disk of its own."""
    cluster.stop()
    disks = [cluster.start.keep(Disk(options["data"])) for options in cluster.options]
    for options, disk in zip(cluster.options, disks):
        options["under"] = disk.under
    boot(cluster, range(len(disks)))
    cluster.await_ready()
    return disks


def lose_power(cluster: Cluster, disks: list[Disk]) -> None:
    """`disks` belong to the first nodes. Their processes are stopped first, so that none reacts to a failed disk."""
    nodes = cluster.living()[:len(disks)]
    for node in nodes:
        node.halt()  # Its threads must not end while children() lists them.
    for pid in [pid for node in nodes for pid in node.children()]:
        os.kill(pid, signal.SIGSTOP)
    for disk in disks:
        disk.lose_power()
    for number in range(len(disks)):
        cluster.kill(number)
    for disk in disks:
        disk.regain_power()


def boot(cluster: Cluster, numbers: Iterable[int]) -> None:
    with ThreadPoolExecutor(len(cluster.members)) as pool:  # Each node waits for quorum.
        list(pool.map(cluster.back, numbers))

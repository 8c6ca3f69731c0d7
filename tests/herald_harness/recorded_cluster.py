"""Records and unpacks the stopped clusters in tests/released/COMMIT.

`cluster` has three nodes, of which the last one lags. `merge` has two nodes, of which the first one has saved its database
for a merge that has not begun.

    ./scripts/env env PYTHONPATH=tests:bench HERALD_ETCD=$(./scripts/env python3 -B tests/house/etcd.py) \\
        python3 -B -m herald_harness.recorded_cluster COMMIT

Run this as root. It builds the release, and writes every family of change (families.py) while the lagging node is stopped.
The data contains the nodes' addresses, so the nodes run in their own network namespace (apart.py), with fixed ports."""

import contextlib
import functools
import lzma
import os
import subprocess
import sys
import tarfile
import tempfile
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

from . import needs
from .apart import apart
from .clock import eventually, set_patience
from .cluster import Cluster, await_tree
from .cluster_admin import recover, upgrade
from .earlier import earlier
from .factors import ADDRESS, Site
from .families import Services, write_families
from .released import RELEASED
from .replicas import await_equal_tables, stall_download
from .room_requests import path_of, settled
from .rooms import Person, Pupil
from .server import Server

LAGGING = 2
ANN, ROOM = Person("ann", "ann-password", ""), "to=recorded"
TEXTS = ["before the lag", "during the lag"]  # Ann's messages in ROOM
DELETED = "deleted during the lag"
ALONE, RECOVERED = "only in the saved database", "only in the recovered cluster"  # Ann's messages in `merge`
SMALL_BUFFERS = {"max_message": "2KiB", "reel_segments": 4, "reel_segment_size": "16KiB"}


def options_of(folder: Path, number: int) -> dict[str, Any]:
    port = 4000 + 10 * number
    return {"data": folder / f"member{number}", "listen": f"127.0.0.1:{port}", "http": f"127.0.0.1:{port + 1}",
            "cluster": f"127.0.0.1:{port + 2}", "etcd": needs.etcd(), "address": ADDRESS} | SMALL_BUFFERS


class RecordedCluster(Cluster):
    def __init__(self, start: Callable[..., Server], folder: Path, count: int = 3) -> None:
        super().__init__(start, folder)
        self.options = [options_of(folder, number) for number in range(count)]
        self.members = [None] * count

    def unpack(self, recording: Path) -> float:
        """Returns the time at which the nodes stopped."""
        with tarfile.open(recording / "nodes.tar.xz") as archive:
            archive.extractall(self.folder, filter="tar")
        return float((recording / "clock").read_text())

    def pack(self, recording: Path) -> None:
        """etcd preallocates its files, so their zeros become holes. One archive stores the nodes' common data only once."""
        for file in self.folder.glob("member*/**/*"):
            if file.is_socket() or file.name.endswith(("-shm", ".tmp")):
                file.unlink()
            elif file.is_file() and file.stat().st_size > 0:
                subprocess.run(["fallocate", "--dig-holes", file], check=True)
        archive = subprocess.run(["tar", "--create", "--sparse", "--format=gnu", "--sort=name", "--numeric-owner", "--mtime=@0",
                                  *(options["data"].name for options in self.options)],
                                 cwd=self.folder, stdout=subprocess.PIPE, check=True).stdout
        recording.mkdir(exist_ok=True)
        (recording / "nodes.tar.xz").write_bytes(lzma.compress(archive, preset=9 | lzma.PRESET_EXTREME))
        (recording / "clock").write_text(f"{time.time():.0f}\n")


def post(node: Server, text: str) -> None:
    assert settled(node, ANN, "POST", f"/v1/activities?{ROOM}", {"text": text})[0] == 202


def name_of(node: Server, text: str) -> Any:
    """Waits until the node has Ann's message, and returns its ID."""
    with contextlib.closing(Pupil.staying(node, ANN, "1h")) as subscriber:
        while True:
            line = subscriber.receive()
            if line["command"] == "ROOM_BROADCAST" and line["activity"]["text"] == text:
                return line["name"]


def add_ann(site: Site) -> None:
    ann = site.manage("POST", "/v1/identities", {"login": ANN.login, "password": ANN.secret})
    group = site.manage("POST", "/v1/groups", {"name": ROOM.removeprefix("to=")})
    site.manage("PUT", f"/v1/groups/{group['uuid']}/members/{ann['uuid']}", {})


def write_lag(cluster: RecordedCluster, services: Services) -> None:
    cluster.back(0)
    for number in 1, 2:
        cluster.back(number, join_file=cluster.token)
    cluster.await_ready()
    cluster.await_voters(3)
    await_tree(cluster)
    add_ann(site := Site(cluster.members[0], ADDRESS))
    post(site.server, TEXTS[0])
    post(site.server, DELETED)
    deleted = name_of(cluster.members[LAGGING], DELETED)
    await_equal_tables(cluster)
    cluster.members[LAGGING].stop()
    cluster.members[LAGGING] = None

    await_tree(cluster)
    post(site.server, TEXTS[1])
    site.manage("DELETE", path_of(deleted))
    write_families(site.server, services)
    upgrade(cluster, 1)  # The first batch of a starting node has the lowest level.
    Site(cluster.members[1], ADDRESS).add_user()
    await_equal_tables(cluster)
    cluster.stop()


def write_merge(cluster: RecordedCluster, _: Services) -> None:
    """The first node writes alone, and the second node is recovered without those writes."""
    cluster.back(0)
    cluster.back(1, join_file=cluster.token)
    cluster.await_ready()
    add_ann(site := Site(cluster.members[0], ADDRESS))
    leaver = site.manage("POST", "/v1/identities", {"login": "leaver"})
    await_equal_tables(cluster)
    cluster.members[1].stop()

    site.manage("POST", "/v1/identities", {"login": "guest", "guest": True, "job_title": "Auditor"})
    site.manage("PATCH", f"/v1/identities/{leaver['uuid']}", {"disabled": True})
    post(site.server, ALONE)
    site.server.stop()

    survivor = cluster.back(1)
    recover(cluster, 1)
    eventually(lambda: cluster.is_ready(survivor), survivor.log_text)
    post(survivor, RECOVERED)

    data = cluster.back(0).directory  # The node needs some seconds to find the recovered cluster.
    with stall_download(data) as pipe:  # The merge cannot begin without the cluster's database.
        eventually(lambda: list(data.glob("cluster/abandoned-*/merging")) and pipe.read(1), cluster.members[0].log_text)
        cluster.kill(0)
    os.unlink(data / "cluster/image.taken")
    cluster.stop()


def record(recording: Path, folder: Path, count: int, write: Callable[[RecordedCluster, Services], None]) -> None:
    with contextlib.ExitStack() as stack:
        services = stack.enter_context(contextlib.closing(Services(folder)))

        def start(data: Path, **options: Any) -> Server:
            server = Server(data, **services.options() | options)
            stack.callback(server.finish)
            return server
        cluster = RecordedCluster(start, folder, count)
        write(cluster, services)
    cluster.pack(recording)


def main(commit: str) -> None:
    release, = (folder for folder in RELEASED.iterdir() if commit.startswith(folder.name))
    os.environ.update(HERALDD=str(earlier(commit)), HERALD_OPEN="yes")  # Some writers register as visitors.
    set_patience(60)
    for name, count, write in ("merge", 2, write_merge), ("cluster", 3, write_lag):
        with tempfile.TemporaryDirectory() as folder:
            apart(folder, functools.partial(record, release / name, Path("/mnt"), count, write))


if __name__ == "__main__":
    main(sys.argv[1])

"""Starts the systems that scripts/bench rooms measures, on core 0 and with their rooms in place."""

import contextlib
import dataclasses
import json
import pathlib
import socket
import time
from collections.abc import Iterator

from cluster.members import MEMBERS, PORT, Members
from cluster.replicas import children
from identity.identity import HERALD_IS_TOLD
from rooms.room_cases import SUBSCRIBERS
from shared import peers
from shared.campaign import processor
from shared.common import BUILD, ROOT, Failed
from shared.servers import HERALDD, PATIENCE, heraldds, seat
from stream.fanout import http_of


@dataclasses.dataclass
class Deployment:
    """The running servers of one system. JetStream has only `addresses` and `pids`."""

    addresses: list[str]                # where clients publish and subscribe
    pids: list[int]                     # all processes, including etcd
    http: str = ""                      # the HTTP address of the first node
    directory: pathlib.Path = pathlib.Path()    # the data directory of the first node
    logins: pathlib.Path | None = None  # the file for `load --login`


@contextlib.contextmanager
def single_node(folder: pathlib.Path, program: str = HERALDD) -> Iterator[Deployment]:
    with heraldds(1, folder, HERALD_IS_TOLD, processor(0), program=program) as (server,):
        yield Deployment([server.address], [server.pid], http_of(server), server.directory)


@contextlib.contextmanager
def three_nodes(folder: pathlib.Path, program: str = HERALDD) -> Iterator[Deployment]:
    port = PORT if program == HERALDD else PORT + 100  # The clusters of both builds run at the same time.
    cluster, numbers = Members(folder, processor(0), str(ROOT / program), port), range(1, MEMBERS + 1)
    try:
        cluster.do("up", str(MEMBERS))
        pids = [pid for node in map(cluster.pid, numbers) for pid in (node, *children(node))]
        yield Deployment([f"127.0.0.1:{port + 10 * number}" for number in numbers], pids, f"127.0.0.1:{port + 11}",
                         folder / "1" / "data")
    finally:
        cluster.do("down")


def create_rooms(deployment: Deployment, rooms: int, folder: pathlib.Path) -> None:
    """Creates the groups r0000, r0001... and their members. The first room has one more member, who never connects."""
    deployment.logins = seat(f"{BUILD}/herald", deployment, deployment.http,
                             rooms * SUBSCRIBERS + 1, rooms, folder)


def create_stream(address: str, replicas: int) -> bool:
    """Creates the stream that the load generator expects. Returns False if JetStream is not ready yet."""
    config = json.dumps({"name": "rooms", "subjects": ["in.>"], "storage": "file", "num_replicas": replicas,
                         "republish": {"src": "in.>", "dest": "out.>"}})
    host, port = address.split(":")
    with contextlib.suppress(TimeoutError), socket.create_connection((host, int(port)), 1) as connection, \
            connection.makefile("rb") as lines:
        connection.sendall('CONNECT {"verbose":false}\r\nSUB reply 1\r\n'.encode() +
                           f"PUB $JS.API.STREAM.CREATE.rooms reply {len(config)}\r\n{config}\r\n".encode())
        for line in lines:
            if line.startswith(b"{"):
                return "error" not in json.loads(line)
    return False


@contextlib.contextmanager
def jetstream(system: str, nodes: int, folder: pathlib.Path) -> Iterator[Deployment]:
    with peers.peers(peers.JETSTREAM[system], nodes, folder, processor(0)) as servers:
        end = time.monotonic() + PATIENCE
        while not create_stream(servers[0].address, nodes):
            if time.monotonic() > end:
                raise Failed(f"JetStream did not create its stream within {PATIENCE:.0f} s")
            time.sleep(0.1)
        yield Deployment([server.address for server in servers], [server.pid for server in servers])

"""Uploads during crashes, closed connections, full disks and replication lag."""

import resource
import shutil
import socket
import struct
from concurrent.futures import ThreadPoolExecutor

import pytest
from herald_harness import eventually
from herald_harness.cluster import Cluster, needs_etcd
from herald_harness.files import CHUNK, PUT_MAX, Files, bytes_on_disk, contents
from herald_harness.freezer import frozen
from herald_harness.http import Http, encode_request
from herald_harness.places import Tmpfs
from herald_harness.rooms import School


def uploader(server):
    return Files(server, School(server, {"7b": ["x"]})["x"])


def send_put(user, file, offset, data, withheld=0):
    """Sends a PUT without its last `withheld` bytes, and returns its connection."""
    http = Http(user.server)
    request = encode_request("PUT", f"/v1/files/{file}?offset={offset}", data, **user.credentials)
    http.send(request[:len(request) - withheld])
    return http


def test_acknowledged_bytes_survive_kill_9_in_the_middle_of_a_request(start):
    x, data = uploader(start()), contents(3 * PUT_MAX)
    file, received = x.begin(len(data)), 0
    for _ in range(2):
        acknowledged = x.write(file, received, data[received:received + CHUNK + 1])
        with send_put(x, file, acknowledged, data[acknowledged:acknowledged + PUT_MAX]):
            eventually(lambda x=x, size=acknowledged: len(bytes_on_disk(x.server, file)) > size, "the server is writing")
            x.server.kill()
        x = x.at(start.restart(x.server))
        received = x.write(file, 0, b"")
        assert received >= acknowledged and bytes_on_disk(x.server, file)[:received] == data[:received]
    while received < len(data):
        received = x.write(file, received, data[received:received + PUT_MAX])
    assert x.download(file).body == data


@pytest.mark.long
def test_an_upload_resumes_after_its_connection_is_reset(start):
    x, data = uploader(start()), contents(PUT_MAX)
    file = x.begin(len(data))
    send_put(x, file, 0, data, withheld=1).close()
    assert x.write(file, 0, b"") == 0
    with send_put(x, file, 0, data) as http:
        eventually(lambda: bytes_on_disk(x.server, file), "the server is writing")
        http.sock.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
    with ThreadPoolExecutor() as pool:  # A retry can overlap with the request that it repeats.
        assert list(pool.map(lambda _: x.write(file, 0, data), range(3))) == [len(data)] * 3
    assert x.download(file).body == data


@pytest.mark.long
def test_stalled_uploads_leave_memory_for_a_large_message_from_the_same_address(start):
    x, data = uploader(start()), bytes(PUT_MAX)
    file = x.upload(data)
    stalled = [start.keep(send_put(x, file, 0, data, withheld=1)) for _ in range(16)]

    def refusal():
        assert len(stalled) < 80, "uploads hold more than the whole budget"
        stalled.append(start.keep(send_put(x, file, 0, data, withheld=1)))
        response = x.put(file, 0, data, check=False)
        return response if response.status == 503 else None
    assert eventually(refusal, "uploads have used up their share").header("retry-after") == "1"
    assert x.post("to=7b", activity={"text": "x" * 1_000_000}, check=False).status == 202
    for http in stalled:
        http.close()
    assert x.write(file, 0, data) == len(data)


def test_a_full_disk_refuses_uploads_with_the_reason_and_loses_nothing(start, tmp_path):
    disk = Tmpfs(tmp_path / "disk", "1100m")  # Uploads leave 1 GiB free. The mount takes only the memory that is written.
    server = start(data=disk.directory, under=disk.under)
    server.directory = disk.inside(server)
    x, data = uploader(server), contents(3 * CHUNK)
    complete, partial = x.upload(data), x.begin(len(data))
    x.write(partial, 0, data[:CHUNK])
    too_large = x.create(100 << 20)
    assert too_large.code == "storage_full" and "disk" in too_large.json["detail"]
    with (server.directory / "filler").open("wb") as filler:
        filler.write(bytes(shutil.disk_usage(server.directory).free - (1 << 30)))
    for response in x.create(1), x.put(partial, CHUNK, data[CHUNK:]):
        assert response.code == "storage_full" and "disk" in response.json["detail"]
    x.attach("to=7b", complete)
    assert x.write(partial, 0, b"") == CHUNK
    disk.empty(server)
    assert x.write(partial, CHUNK, data[CHUNK:]) == len(data)
    assert x.download(complete).body == x.download(partial).body == data


@pytest.mark.long
def test_a_write_that_fails_halfway_is_not_acknowledged_and_can_be_repeated(start):
    x, data = uploader(start()), contents(4 * PUT_MAX)
    file, last = x.begin(len(data)), 3 * PUT_MAX
    for offset in range(0, last, PUT_MAX):
        x.write(file, offset, data[offset:offset + PUT_MAX])
    resource.prlimit(x.server.process.pid, resource.RLIMIT_FSIZE, (last + CHUNK + 100, resource.RLIM_INFINITY))
    refusal = x.put(file, last, data[last:])
    assert (refusal.status, refusal.header("retry-after")) == (503, "1") and x.write(file, 0, b"") == last + CHUNK
    resource.prlimit(x.server.process.pid, resource.RLIMIT_FSIZE, (resource.RLIM_INFINITY, resource.RLIM_INFINITY))
    assert x.write(file, last, data[last:]) == len(data) and x.download(file).body == data


@needs_etcd
@pytest.mark.long
def test_a_node_that_lags_denies_neither_an_id_nor_an_offset_that_another_node_acknowledged(start, tmp_path):
    cluster = Cluster.of_three(start, tmp_path)
    cluster.await_ready()
    x, data = uploader(cluster.members[0]), contents(4 * CHUNK)
    lagging = x.at(cluster.members[2])
    eventually(lambda: lagging.request("GET", "/v1/files").status == 200, "the node knows the user")
    known = x.begin(len(data))
    lagging.write(known, 0, data[:CHUNK])
    with frozen(lagging.server, "storage"):
        unknown = x.begin(len(data))
        x.write(known, CHUNK, data[CHUNK:2 * CHUNK])
        waiting = [start.keep(send_put(lagging, *request)) for request in (
            (unknown, 0, data), (known, 2 * CHUNK, data[2 * CHUNK:]), (known, 0, b""))]
        assert lagging.ids() == [known]  # The node responds, and is still behind.
    received = [http.answer().json.get("received", 0) for http in waiting]
    assert received[:2] == [len(data)] * 2 and received[2] >= 2 * CHUNK
    x.at(cluster.members[1]).attach("to=7b", known, unknown)
    eventually(lambda: all(bytes_on_disk(node, file) == data for node in cluster.members for file in (known, unknown)),
               "every node has both files")

"""Uploads under pressure: small disks, the rate limit, a large replicated log, and nodes that fall behind."""

import os
import socket
import ssl
import time
from concurrent.futures import ThreadPoolExecutor

import pytest
from herald_harness import eventually
from herald_harness.cluster import Cluster, needs_etcd
from herald_harness.files import CHUNK, PUT_MAX, Files, bytes_on_disk, contents, path_on_disk
from herald_harness.freezer import frozen
from herald_harness.places import Tmpfs
from herald_harness.room_requests import request
from herald_harness.rooms import School

TEAM = {"team": ["ann", "bob"]}
MIB, GIB = 1 << 20, 1 << 30
GIF = b"GIF89a" + bytes(100)
SNAPSHOT = "installed a database snapshot from another node"


def leave_for_files(directory, spare):
    """Fills the disk until `spare` bytes are left above the reserve."""
    (directory / "filler").unlink(missing_ok=True)
    disk = os.statvfs(directory)
    with (directory / "filler").open("wb") as filler:
        excess = disk.f_bavail * disk.f_frsize - GIB - 3 * (directory / "state.db").stat().st_size - spare
        os.posix_fallocate(filler.fileno(), 0, excess)


def is_full(answer, subject):
    problem = answer.json
    return answer.status == 507 and problem["code"] == "storage_full" and f"{subject} has no disk space" in problem["detail"]


def chat(server, person):
    """Posts one message, without a retry."""
    status, answer = request(server, person, "POST", "/v1/activities?to=team", {"text": "hello"})
    assert status == 202, answer


def stored(server, file):
    path = path_on_disk(server, file)
    return path.stat().st_size if path.exists() else 0


# --- a single server -------------------------------------------------------------------------------------------------

@pytest.mark.open
def test_a_disk_that_is_short_of_space_refuses_only_uploads_and_loses_nothing(start, tmp_path):
    disk = Tmpfs(tmp_path / "disk", "1056m")
    server = start(data=disk.directory, under=disk.under)
    server.directory = disk.inside(server)  # The control socket is in the server's mount namespace.
    school = School(server, TEAM)
    ann, bob = Files(server, school["ann"]), Files(server, school["bob"])
    avatar, data = f"/v1/identities/{ann.person.uuid}/avatar", contents(2 * CHUNK)
    assert ann.request("PUT", avatar, GIF).status == 204

    leave_for_files(server.directory, 10 * MIB)
    assert is_full(ann.create(11 * MIB), "the server")
    unfinished = bob.begin(6 * MIB)
    assert is_full(ann.create(5 * MIB), "the server")
    file = ann.begin(len(data))
    ann.write(file, 0, data[:CHUNK])

    leave_for_files(server.directory, -MIB)
    assert is_full(ann.put(file, CHUNK, data[CHUNK:]), "the server")
    assert is_full(ann.request("PUT", avatar, GIF), "the server")
    server.wait_log(msg="uploads are refused")
    # The example alerts page an admin for failed writes.
    assert 'herald_proposals_total{outcome="failed"} 0\n' in ann.request("GET", "/metrics").body.decode()
    chat(server, ann.person)
    assert ann.request("DELETE", avatar).status == 204
    assert bob.delete(unfinished).status == 204

    disk.empty(server)
    assert ann.write(file, CHUNK, data[CHUNK:]) == len(data)
    assert ann.download(file).body == data


def test_a_disk_of_its_own_for_the_files_counts_too(start, tmp_path):
    (tmp_path / "data").mkdir(mode=0o700)
    server = start(data=tmp_path / "data", under=Tmpfs(tmp_path / "data" / "files", "1040m").under)
    ann = Files(server, School(server, TEAM)["ann"])
    assert is_full(ann.create(16 * MIB), "the server")
    assert ann.create(8 * MIB).status == 201


def test_a_single_server_has_no_rate_limit(start):
    server = start()
    school = School(server, TEAM)
    school.set("herald.files.rate", "1")
    ann = Files(server, school["ann"])
    assert ann.put(ann.begin(3 * CHUNK), 0, contents(3 * CHUNK)).json == {"received": 3 * CHUNK}


# --- a cluster ---------------------------------------------------------------------------------------------------------

@needs_etcd
@pytest.mark.long
def test_an_online_node_that_is_short_of_space_stops_uploads_everywhere(start, tmp_path):
    cluster, disk = Cluster(start, tmp_path), Tmpfs(tmp_path / "small", "1200m")
    node = cluster.found()
    small = cluster.join(data=disk.directory, under=disk.under)
    cluster.await_ready()
    school = School(node, TEAM)
    ann = Files(node, school["ann"])
    file, probe = ann.begin(2 * CHUNK), ann.begin(CHUNK)
    assert ann.create(100 * MIB).status == 201
    assert is_full(ann.create(100 * MIB), "node s2")

    leave_for_files(disk.inside(small), -MIB)
    eventually(lambda: is_full(ann.put(probe, stored(node, probe), b"x"), "node s2"), "the other node learns of the shortage")
    for server in (node, small):
        assert is_full(ann.at(server).put(file, 0, bytes(CHUNK)), "node s2")
        chat(server, ann.person)

    disk.empty(small)
    eventually(lambda: ann.put(file, 0, bytes(CHUNK)).status == 200, "uploads resume")
    assert is_full(ann.create(100 * MIB), "node s2")
    cluster.kill(1)
    eventually(lambda: ann.create(100 * MIB).status == 201, "an offline node does not count")


@needs_etcd
@pytest.mark.long
def test_uploaders_take_turns_at_the_rate_and_waiting_is_no_timeout(start, tmp_path):
    cluster = Cluster(start, tmp_path)
    node = cluster.found()
    cluster.await_ready()
    school = School(node, TEAM)
    ann, bob = Files(node, school["ann"]), Files(node, school["bob"])
    many, own = [ann.begin(2 * CHUNK) for _ in range(16)], bob.begin(2 * CHUNK)
    rate = 2 * CHUNK  # Each of Ann's chunks waits for 8 s, which is longer than the timeout of a write.
    school.set("herald.files.rate", str(rate))
    began = time.monotonic()

    def total():
        return sum(stored(node, file) for file in many)
    with ThreadPoolExecutor(len(many)) as pool:
        answers = pool.map(lambda file: ann.put(file, 0, bytes(2 * CHUNK)), many)
        eventually(lambda: total() > 4 * CHUNK, "the uploads are waiting for the rate")
        before = total()
        assert bob.put(own, 0, bytes(2 * CHUNK)).status == 200
        assert total() - before <= 8 * CHUNK
        assert [answer.status for answer in answers] == [200] * len(many)
    assert total() <= rate * (time.monotonic() - began + 1)


@needs_etcd
@pytest.mark.long
def test_a_waiting_chunk_delays_no_message_no_new_rate_and_no_stop(start, tmp_path):
    cluster = Cluster(start, tmp_path)
    node = cluster.found()
    cluster.await_ready()
    school = School(node, TEAM)
    ann, data = Files(node, school["ann"]), contents(4 * CHUNK)
    file = ann.begin(len(data))
    with ThreadPoolExecutor() as pool:
        school.set("herald.files.rate", "1")
        answer = pool.submit(ann.put, file, 0, data[:2 * CHUNK])
        eventually(lambda: stored(node, file) == CHUNK, "the first chunk has used up the rate")
        for _ in range(10):
            chat(node, ann.person)
        assert stored(node, file) == CHUNK
        school.set("herald.files.rate", "1MiB")
        assert answer.result().status == 200
        school.set("herald.files.rate", "1")
        pool.submit(ann.put, file, 2 * CHUNK, data[2 * CHUNK:])
        eventually(lambda: stored(node, file) == 3 * CHUNK, "the third chunk has used up the rate")
        cluster.stop()
    ann = ann.at(cluster.back(0))
    ann.write(file, 0, data)
    assert ann.download(file).body == data


@needs_etcd
@pytest.mark.long
def test_an_upload_gets_503_without_quorum_and_continues_afterwards(cluster):
    ann, data = Files(cluster.members[0], School(cluster.members[0], TEAM)["ann"]), contents(2 * CHUNK)
    files = [ann.begin(len(data)) for _ in range(3)]
    cluster.kill(1)
    cluster.kill(2)
    with ThreadPoolExecutor() as pool:
        for answer in pool.map(lambda file: ann.put(file, 0, data), files):
            assert answer.status == 503 and answer.json["detail"]
    other = cluster.back(1)
    for file in files:
        assert ann.at(other).write(file, 0, data) == len(data) and bytes_on_disk(other, file) == data


@needs_etcd
@pytest.mark.long
def test_a_slow_node_and_a_briefly_offline_node_catch_up_from_the_log(start, tmp_path):
    """The file is much larger than the batches that a node buffers, and than one response from etcd."""
    cluster = Cluster(start, tmp_path)
    cluster.found()
    other = cluster.join()
    cluster.await_ready()
    cluster.kill(0)  # The first node would otherwise keep the whole log for a minute, because it has sent a snapshot.
    node = cluster.back(0)
    cluster.await_ready()
    school = School(node, TEAM)
    school.set("herald.files.rate", "1GiB")
    ann, data = Files(node, school["ann"]), contents(40 * MIB)

    def assert_caught_up(server, file):
        # The bytes alone prove nothing, because a node fetches a snapshot's files before it installs the snapshot.
        ann.at(server).begin(1)
        assert bytes_on_disk(server, file) == data
        assert server.count_log(msg=SNAPSHOT) == 0
    with frozen(other, "storage"):
        first = ann.upload(data)
    assert_caught_up(other, first)
    cluster.kill(1)
    second = ann.upload(data)
    assert_caught_up(cluster.back(1), second)


def request_snapshot(cluster):
    """Acts as a node that downloads a snapshot from the first node, which then keeps the log for another minute."""
    home = cluster.options[0]["data"] / "cluster"
    host, port = cluster.options[0]["cluster"].split(":")
    context = ssl.create_default_context(cafile=home / "ca.pem")
    context.check_hostname = False
    context.load_cert_chain(home / "node.pem", home / "node.key")
    with socket.create_connection((host, int(port))) as bare, context.wrap_socket(bare) as tls:
        tls.sendall(b"GET /cluster/1/image?from=1 HTTP/1.1\r\nHost: x\r\n\r\n")
        assert tls.recv(100).startswith(b"HTTP/1.1 20")


@needs_etcd
@pytest.mark.long
def test_uploads_pause_during_a_snapshot_while_chat_continues_and_resume_by_themselves(start, tmp_path):
    cluster = Cluster(start, tmp_path)
    node = cluster.found()
    cluster.await_ready()
    school = School(node, TEAM)
    for name in ("rate", "max"):
        school.set(f"herald.files.{name}", "1GiB")
    ann, part = Files(node, school["ann"]), contents(PUT_MAX)
    file, offset = ann.begin(GIB), 0

    def progress():
        """A write that has timed out on a busy machine also gets 503, and is repeated."""
        answer = ann.put(file, offset, part)
        return [answer] if answer.status != 503 or "256 MiB" in answer.json["detail"] else None
    while (answer := eventually(progress, "the write is stored or paused")[0]).status == 200:
        offset += PUT_MAX
        assert offset <= 256 * MIB
        request_snapshot(cluster)
    assert answer.status == 503 and answer.header("retry-after")
    assert offset > 200 * MIB
    for _ in range(20):
        chat(node, ann.person)
    assert ann.put(file, offset, part).status == 503

    # The restart ends the download. The node is then a new coordinator, which has not counted the earlier writes.
    cluster.kill(0)
    ann = ann.at(cluster.back(0))
    eventually(lambda: ann.put(file, offset, part).status == 200, "uploads resume", 15)
    assert ann.delete(file).status == 204

"""Stored room messages under pressure and through the life of a cluster: floods, full disks, expiry and recovery."""

import contextlib
import json
import os
import socket
import sqlite3
import threading
import time

import pytest
from herald_harness import eventually
from herald_harness.cluster import Cluster, ask, needs_etcd
from herald_harness.cluster_admin import at_home, recover
from herald_harness.network import network
from herald_harness.places import Tmpfs
from herald_harness.room_requests import await_texts, path_of, publish, request, settled, texts
from herald_harness.rooms import TABS, School
from herald_harness.survival import Surviving

TEAM = {"team": ["ann", "bob"]}


def rows(server):
    with contextlib.closing(sqlite3.connect(f"file:{server.directory}/state.db?mode=ro", uri=True)) as database:
        return database.execute("SELECT count(*) FROM messages").fetchone()[0]


class Flood:
    """Sends messages of 60 KB over one TCP connection as fast as the server reads them, and discards what it receives."""

    def __init__(self, server, person):
        self.sock = socket.create_connection((server.host, server.port))
        self.refusals = 0
        self.sock.sendall(json.dumps({"command": "LOGIN", "username": person.login, "secret": person.secret}).encode() + TABS)
        self.threads = [threading.Thread(target=work, daemon=True) for work in (self._send, self._receive)]
        for thread in self.threads:
            thread.start()

    def _send(self):
        line = json.dumps({"command": "ROOM_MESSAGE", "to": "team", "activity": {"text": "x" * 60000}}).encode() + b"\n"
        with contextlib.suppress(OSError):
            while True:
                self.sock.sendall(line)

    def _receive(self):
        with contextlib.suppress(OSError):
            while data := self.sock.recv(1 << 20):
                self.refusals += data.count(b'"refused"')

    def close(self):
        with contextlib.suppress(OSError):
            self.sock.shutdown(socket.SHUT_RDWR)
        for thread in self.threads:
            thread.join()
        self.sock.close()


# --- a single server -------------------------------------------------------------------------------------------------

def test_a_disk_without_space_for_a_snapshot_refuses_only_new_messages(start, tmp_path):
    disk = Tmpfs(tmp_path / "disk", "48m")
    server = start(data=disk.directory, under=disk.under)
    server.directory = disk.inside(server)  # The control socket is in the server's mount namespace.
    school = School(server, TEAM)
    ann = school["ann"]
    names = [publish(server, ann, text)["name"] for text in ("kept", "deleted")]
    room = os.statvfs(server.directory)
    (server.directory / "filler").write_bytes(bytes(room.f_bavail * room.f_frsize - (4 << 20)))

    for method, path in (("POST", "/v1/activities?to=team"), ("PUT", path_of(names[0]))):
        status, problem = request(server, ann, method, path, {"text": "refused"})
        assert (status, problem["code"]) == (503, "storage_unavailable") and "free some disk space" in problem["detail"]
    server.wait_log(msg="room messages are refused")
    assert request(server, ann, "DELETE", path_of(names[1]))[0] == 204
    assert ask(server, "POST", "/v1/identities", {"login": "cat"})[0] == 201
    assert texts(server, ann) == ["kept"]

    disk.fill(server)
    assert request(server, ann, "POST", "/v1/activities?to=team", {"text": "refused"})[0] == 503
    assert texts(server, ann) == ["kept"]
    disk.empty(server)
    publish(server, ann, "accepted")
    assert texts(server, ann) == ["kept", "accepted"]


def test_an_idle_single_server_expires_messages(start):
    server = start()
    school = School(server, TEAM | {"archive": ["ann"]})
    publish(server, school["ann"], "stays", "to=archive")
    school.change_group("team", max_age="1s")
    publish(server, school["ann"], "expires")
    eventually(lambda: rows(server) == 1, "the message expires without any further request")
    assert texts(server, school["ann"], "to=archive") == ["stays"]


# --- a cluster ---------------------------------------------------------------------------------------------------------

@needs_etcd
def test_a_server_keeps_its_history_as_a_cluster_and_limits_a_flood(start, tmp_path):
    single = start(data=tmp_path / "member0")
    school = School(single, TEAM | {"quiet": ["bob"]})
    first = publish(single, school["ann"], "before the cluster")
    single.stop()
    cluster = Cluster(start, tmp_path)
    node = school.server = cluster.found()
    other = cluster.join()
    cluster.await_ready()
    assert texts(other, school["bob"]) == ["before the cluster"]
    assert publish(other, school["ann"], "before the cluster")["id"] == first["id"]  # The key still counts.

    # An idle coordinator expires the message of another node, and not before its time.
    school.change_group("quiet", max_age="2s")
    began = time.monotonic()
    publish(other, school["bob"], "expires", "to=quiet")
    eventually(lambda: rows(other) == 1, "the message expires without any further request")
    assert time.monotonic() - began > 0.9

    rate = 256 << 10
    school.set("herald.history.rate", str(rate))
    began = time.monotonic()
    flood = start.keep(Flood(node, school["ann"]))
    eventually(lambda: rows(node) > 8, "the flood has begun")
    for number in range(5):
        assert ask(node, "POST", "/v1/identities", {"login": f"user{number}"})[0] == 201
    publish(node, school["bob"], "another user gets a turn")
    assert (rows(node) - 3) * 60000 <= rate * (time.monotonic() - began + 1) and flood.refusals == 0


@needs_etcd
@pytest.mark.long
def test_a_flood_does_not_fill_etcd_while_a_standby_is_down(start, tmp_path):
    """The flood is larger than the size of etcd at which messages are refused."""
    cluster = Cluster(start, tmp_path)
    node = cluster.found()
    cluster.join()
    cluster.await_ready()
    school = School(node, TEAM)
    school.set("herald.history.rate", "1GiB")
    school.set("herald.history.size", "8MiB")
    cluster.kill(1)
    flood = start.keep(Flood(node, school["ann"]))

    def flooded():
        with contextlib.closing(sqlite3.connect(f"file:{node.directory}/state.db?mode=ro", uri=True)) as database:
            return database.execute("SELECT stored FROM history").fetchone()[0] * 60000 > 450 << 20
    eventually(flooded, lambda: f"the flood passes 450 MiB\n{node.log_text()[-3000:]}", 600)
    assert ask(node, "POST", "/v1/identities", {"login": "cat"})[0] == 201
    flood.close()
    publish(node, school["bob"], "after the flood")
    standby = cluster.back(1)
    standby.wait_log(msg="installed a database snapshot from another node", seconds=60)
    eventually(lambda: "after the flood" in texts(standby, school["bob"]), "the standby has caught up", 60)


@needs_etcd
@pytest.mark.long
def test_a_recovery_keeps_the_history_and_prefers_the_node_with_more_messages(cluster):
    cluster.join(cluster.new_token())
    cluster.await_ready()
    school = School(cluster.members[0], TEAM)
    publish(cluster.members[0], school["ann"], "everywhere")
    cluster.await_same()
    cluster.kill(0)
    publish(cluster.members[3], school["ann"], "while the first node was down")
    cluster.kill(1)
    cluster.kill(2)
    cluster.back(0)
    eventually(lambda: "has more changes" in at_home(cluster, 0, "recover").stderr, "the first node refuses", 30)
    recover(cluster, 3)
    for number in (3, 0):
        await_texts(cluster.members[number], school["bob"], ["everywhere", "while the first node was down"])


@needs_etcd
@pytest.mark.long
def test_messages_and_deletions_of_both_sides_of_a_partition_are_merged(start, tmp_path):
    with network(3) as machines:
        cluster = Surviving.founded(start, tmp_path, machines)
        alone, other = cluster.members[:2]
        school = School(other, TEAM, "newcomer")
        ann, bob = school["ann"], school["bob"]
        names = [publish(alone, ann, text)["name"] for text in ("shared", "deleted alone", "deleted by the majority")]
        cluster.await_same()
        cluster.cut_off(0)
        cluster.goes_on(0)
        accepted = publish(alone, ann, "minority")
        publish(alone, ann, "direct", "with=bob")
        publish(other, bob, "majority")
        school.put("newcomer", "team")
        publish(alone, ann, "hidden from the newcomer")
        assert settled(alone, ann, "DELETE", path_of(names[1]))[0] == 204
        assert settled(other, ann, "DELETE", path_of(names[2]))[0] == 204
        cluster.come_together()
        alone.wait_log("merged the changes", seconds=60)
        for server in cluster.members:
            await_texts(server, bob, ["shared", "minority", "majority", "hidden from the newcomer"])
            await_texts(server, bob, ["direct"], "with=ann")
            assert texts(server, school["newcomer"]) == []
        assert publish(other, ann, "minority")["id"] == accepted["id"]

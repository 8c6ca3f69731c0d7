"""User rooms across the nodes of a cluster, and in the merge after a partition."""

import pytest
from herald_harness import eventually
from herald_harness.cluster import needs_etcd
from herald_harness.cluster_admin import at_home
from herald_harness.network import network
from herald_harness.room_requests import await_texts, publish, settled, texts
from herald_harness.rooms import School
from herald_harness.survival import Surviving
from herald_harness.user_rooms import UserRoom, ask_as

pytestmark = [needs_etcd, pytest.mark.long]


def create(server, school, creator, name, **fields):
    status, room = settled(server, school[creator], "POST", "/v1/rooms", {"name": name} | fields, key=name)
    assert status == 201, room
    return UserRoom(school, name, room["uuid"])


def change_member(server, room, actor, method, login):
    path = f"{room.path}/members/{room.school[login].uuid}"
    assert settled(server, room.school[actor], method, path, key=f"{method}{path}")[0] == 204


def test_rooms_members_and_removals_of_both_sides_of_a_partition_are_merged(start, tmp_path):
    with network(3) as machines:
        cluster = Surviving.founded(start, tmp_path, machines)
        alone, other = cluster.members[:2]
        school = School(other, {}, "ann", "bob", "cy", "dee")
        cluster.await_same()
        plot, doomed = create(alone, school, "ann", "plot", private=True), create(other, school, "ann", "doomed")
        for login in ("bob", "cy"):
            change_member(other, plot, "ann", "PUT", login)
        publish(alone, school["bob"], "shared", plot.to)
        closed = create(other, school, "ann", "closed")
        finished, reported = (create(other, school, "ann", name, temporary=True) for name in ("game", "reported"))
        cluster.await_same()
        cluster.cut_off(0)
        cluster.goes_on(0)

        change_member(alone, plot, "ann", "DELETE", "bob")
        change_member(other, plot, "ann", "DELETE", "cy")
        publish(alone, school["ann"], "minority", plot.to)
        publish(alone, school["ann"], "lost", doomed.to)
        school.ask("DELETE", doomed.path)
        assert settled(alone, school["ann"], "PATCH", closed.path, {"private": True}, key="close")[0] == 200
        publish(alone, school["ann"], "private now", closed.to)
        change_member(other, closed, "dee", "PUT", "dee")
        new = create(alone, school, "dee", "new", private=True, topic="Plans")
        change_member(alone, new, "dee", "PUT", "bob")
        publish(alone, school["bob"], "in the new room", new.to)
        clash, winner = create(alone, school, "ann", "tea", private=True), create(other, school, "bob", "tea")
        publish(alone, school["ann"], "secret", clash.to)
        assert settled(alone, school["ann"], "DELETE", finished.path, key="finish")[0] == 204
        game = create(alone, school, "bob", "game", temporary=True)
        assert settled(alone, school["bob"], "PUT", f"/v1/notify?{game.to}", {"default": "mentions"})[0] == 204
        assert ask_as(school, None, "PATCH", reported.path, {"archived": False}, alone).status == 200

        cluster.come_together()
        alone.wait_log("merged the changes", seconds=60)
        for server in cluster.members:
            await_texts(server, school["ann"], ["shared", "minority"], plot.to)
            await_texts(server, school["dee"], ["in the new room"], new.to)
            await_texts(server, school["ann"], ["private now"], closed.to)
            assert closed.get("dee", server=server).status == 404
            assert texts(server, school["bob"], winner.to) == []
            assert plot.members(server) == {"ann": {"moderator"}}
            assert new.members(server) == {"dee": {"moderator"}, "bob": set()}
            assert new.get("bob", server=server).json.items() >= {"private": True, "topic": "Plans"}.items()
            assert doomed.get(None, server=server).status == clash.get(None, server=server).status == 404
            assert game.get("bob", server=server).json["temporary"]
            assert ask_as(school, "bob", "GET", f"/v1/notify?{game.to}", server=server).json == {"default": "mentions"}
            assert ask_as(school, "ann", "DELETE", reported.path, server=server).status == 403
        conflicts = eventually(lambda: at_home(cluster, 0, "conflicts").stdout.splitlines(), "the conflict is listed")
        assert [line.split()[1:] for line in conflicts] == [["user_room_add", "@tea"]]
        cluster.await_same()

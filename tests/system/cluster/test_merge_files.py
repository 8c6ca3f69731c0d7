"""After a split in which both sides accept writes, the merge brings the files of the merged messages to every node."""

import pytest
from herald_harness import eventually
from herald_harness.cluster import needs_etcd
from herald_harness.files import Files, bytes_on_disk, contents, path_on_disk
from herald_harness.network import network
from herald_harness.rooms import School
from herald_harness.survival import Surviving

pytestmark = needs_etcd


@pytest.mark.long
def test_the_files_of_both_sides_are_merged_and_deletions_win(start, tmp_path):
    large, small = contents(1_500_000), contents(100_000, 1)
    with network(3) as machines:
        cluster = Surviving.founded(start, tmp_path, machines)
        majority = Files(cluster.members[0], School(cluster.members[0], {"team": ["ann"]})["ann"])
        deleted_here, deleted_there = majority.upload(b"one"), majority.upload(b"two")
        majority.attach("to=team", deleted_here, deleted_there)
        begun = majority.begin(len(small))
        majority.write(begun, 0, small[:70_000])
        cluster.await_same()
        eventually(lambda: bytes_on_disk(cluster.members[2], begun) == small[:70_000], "the third node has the first part")

        cluster.cut_off(2)
        alone = majority.at(cluster.goes_on(2))
        alone.write(begun, 70_000, small[70_000:])
        new, unreadable, theirs = alone.upload(large), alone.upload(b"lost"), majority.upload(small)
        alone.attach("to=team", begun, unreadable, new)
        majority.attach("to=team", theirs)
        path_on_disk(alone.server, unreadable).unlink()
        assert alone.delete(deleted_here).status == majority.delete(deleted_there).status == 204
        cluster.come_together()

        expected = {new: large, begun: small, theirs: small, deleted_here: None, deleted_there: None, unreadable: None}
        for server in cluster.living():
            eventually(lambda server=server: all(bytes_on_disk(server, file) == data for file, data in expected.items()),
                       lambda server=server: server.log_text())
            listed = majority.at(server).page()["files"]
            assert {file["id"] for file in listed if "message" in file} == {new, begun, theirs} and len(listed) == 3
        assert alone.server.count_log("were not merged, because they are missing or damaged") == 1

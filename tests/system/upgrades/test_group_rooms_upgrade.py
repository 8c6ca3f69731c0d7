"""The previous release knows no rooms of groups."""

import pytest
from herald_harness import binary
from herald_harness.cluster import Cluster, needs_etcd
from herald_harness.cluster_admin import upgrade
from herald_harness.earlier import PREVIOUS, earlier
from herald_harness.replicas import await_equal_tables
from herald_harness.rooms import School
from herald_harness.user_rooms import UserRoom, ask_as

pytestmark = [needs_etcd, pytest.mark.long]


def test_a_group_gets_rooms_only_after_the_last_upgrade(start, tmp_path, monkeypatch):
    current = binary()
    monkeypatch.setenv("HERALDD", str(earlier(PREVIOUS)))
    cluster = Cluster.of_three(start, tmp_path)
    school = School(cluster.members[0], {"staff": ["ann", "bob"]}, "mara")
    news, path = UserRoom.create(school, "mara", "news", "bob"), f"/v1/groups/{school.groups['staff']}"
    monkeypatch.setenv("HERALDD", str(current))
    upgrade(cluster, 0)
    school.server = cluster.members[0]
    school.change_group("staff", past="all")
    assert ask_as(school, None, "PATCH", path, {"rooms": ["@news"]}).status == 503
    await_equal_tables(cluster)
    for number in 1, 2:
        upgrade(cluster, number)
    school.change_group("staff", rooms=["@news"])
    await_equal_tables(cluster)
    assert list(news.members(cluster.members[2])) == ["mara", "bob", "ann"]

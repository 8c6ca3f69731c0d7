"""The threads of release 0.4.0 get their followers, on a single server and after a cluster's last upgrade."""

import pytest
from herald_harness import binary, eventually
from herald_harness.cluster import Cluster, needs_etcd
from herald_harness.cluster_admin import upgrade
from herald_harness.earlier import LEVEL_23, earlier
from herald_harness.followers import Forum
from herald_harness.replicas import await_equal_digests, await_equal_tables, reports, tables_of

pytestmark = pytest.mark.long


def write_thread(forum):
    """Leaves ann with one read and one unread reply."""
    root = forum.post("ann", "root")
    forum.expect(204, "ann", "PUT", "/v1/read?to=7b", {"id": forum.post("bob", "@all @dan", root)})
    forum.delete("dan", forum.post("dan", "deleted", root))
    forum.post("cem", "unread", root)
    return root


def test_authors_follow_without_a_write_and_nothing_that_was_read_turns_unread(start, tmp_path, monkeypatch):
    with monkeypatch.context() as patch:
        patch.setenv("HERALDD", str(earlier(LEVEL_23)))
        forum = Forum(start(data=tmp_path / "data"))
    root, direct = write_thread(forum), forum.post("bob", "root", room="with=dan")
    forum.post("bob", "reply", direct, "with=dan")
    before = forum.get("ann", "/v1/read"), forum.get("ann", "/v1/messages")
    forum.server.stop()
    forum.server = start(data=tmp_path / "data")
    eventually(lambda: tables_of(forum.server)["follows"]["thread"], "the old threads have followers")
    assert (forum.get("ann", "/v1/read"), forum.get("ann", "/v1/messages")) == before
    assert forum.followers(root) == {"ann", "bob", "cem"} and forum.unread("dan") == {direct: 1}
    assert forum.unread("ann") == {root: 1}
    forum.expect(204, "ann", "PUT", "/v1/read?to=7b&replies=false", {"id": forum.post("bob", "plain")})
    assert forum.unread("ann") == {root: 1}


@needs_etcd
def test_a_mixed_cluster_agrees_and_follows_only_after_the_last_upgrade(start, tmp_path, monkeypatch):
    current = binary()
    monkeypatch.setenv("HERALDD", str(earlier(LEVEL_23)))
    cluster = Cluster.of_three(start, tmp_path)
    cluster.await_ready()
    monkeypatch.setenv("HERALDD", str(current))
    forum, roots = Forum(cluster.members[2]), []
    forum.ask("POST", "/v1/identities", {"login": "robot", "bot": True})
    hook = "/hooks/" + forum.ask("POST", "/v1/webhooks", {"name": "in", "to": "7b", "as": "robot"})["url"].rpartition("/")[2]

    def new_writes():
        thread = f"thread={roots[0]}"
        return [(204, "PUT", f"/v1/threads?to=7b&{thread}", {"following": True}),
                (202, "POST", f"/v1/activities?to=7b&{thread}&in_room=true", {"content": "@ann"}),
                (200, "POST", f"{hook}?{thread}&in_room=true", {"text": "@cem"}),
                (204, "PUT", f"/v1/threads?to=7b&{thread}", {"read": roots[-1]}),
                (204, "PUT", "/v1/read?to=7b&replies=false", {"id": roots[-1]}),
                (204, "PUT", f"/v1/threads?to=7b&{thread}", {"following": False})]

    for upgraded in 0, 1:
        upgrade(cluster, upgraded)
        for forum.server in cluster.members[2], cluster.members[upgraded]:
            roots.append(write_thread(forum))
            await_equal_tables(cluster)
        for _, *request in new_writes():
            forum.expect(503, "dan", *request)
        assert "following" not in forum.get("ann", "/v1/features")["features"] and forum.unread("ann") == {}
    upgrade(cluster, 2)
    eventually(lambda: forum.unread("ann") == dict.fromkeys(roots, 0) | {roots[-1]: 1}, "ann follows the old threads")
    eventually(lambda: "following" in forum.get("ann", "/v1/features")["features"], "the feature is listed")
    for status, *request in new_writes():
        forum.expect(status, "dan", *request)
    assert forum.followers(write_thread(forum)) == {"ann", "bob", "cem", "dan"}
    await_equal_tables(cluster)
    written = max(report["applied"] for report in reports(cluster.members[0]))
    upgrade(cluster, 0)
    await_equal_digests(cluster, written)
    assert not any(node.count_log("diverged") for node in start.servers)

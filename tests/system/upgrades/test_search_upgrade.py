"""Messages and users that an earlier release indexed are found by the current rules after an upgrade or a restore."""

import sqlite3
from contextlib import closing
from urllib.parse import quote

import pytest
from herald_harness import Http, binary, eventually
from herald_harness.cluster import Cluster, needs_etcd
from herald_harness.cluster_admin import upgrade
from herald_harness.command import herald_run, url
from herald_harness.earlier import LEVEL_12, LEVEL_18, earlier
from herald_harness.openid import Provider
from herald_harness.replicas import await_equal_digests, reports

pytestmark = pytest.mark.long


def query(server, sql):
    with closing(sqlite3.connect(f"file:{server.directory}/state.db?mode=ro", uri=True)) as database:
        return database.execute(sql).fetchone()[0]


class Indexed:
    """Writes a user and two messages, and then enough other data that the server indexes them."""

    def __init__(self, server, first=None):
        self.site = Provider(server)
        self.user = self.site.add_user(name="ﾔﾏﾀﾞ")
        self.credentials = self.user.login, self.user.password
        activities = [first or {"content": "ｶﾀｶﾅ"}, {"type": "alert", "code": 50734}, *[{"content": "x" * 60_000}] * 36]
        with Http(server) as http:
            self.ids = [http.request("POST", "/v1/activities?to=@general", one, user=self.credentials).json["id"]
                        for one in activities][:2]
            for number in range(512):
                assert http.request("PUT", "/v1/settings/filler", b"%d" % number, token=self.site.admin).status < 300

    def await_index(self, server, is_old):
        sql = f"SELECT (format LIKE '1,%') = {is_old} AND id >= {self.ids[1]} FROM signatures_until"
        eventually(lambda: query(server, sql) and query(server, "SELECT count(*) FROM found_docsize"), "the indexes are built")

    def count_messages(self, site, words):
        """A page can be empty when the search reaches its time limit."""
        count, before = 0, 2**53
        while before is not None:
            page = site.request("GET", f"/v1/messages?q={quote(words)}&before={before}", user=self.credentials).json
            count, before = count + len(page["messages"]), page["next"]
        return count

    def search(self, server):
        """Returns the numbers of results for searches that 0.2.0 misses."""
        site = self.site.at(server)
        users = site.manage("GET", f"/v1/identities?begins={quote('ヤマダ')}")["identities"]
        return [self.count_messages(site, "カタカナ"), self.count_messages(site, "50734"), len(users)]

    def check(self, server):
        assert self.search(server) == [1, 1, 1]
        self.await_index(server, is_old=False)
        assert self.search(server) == [1, 1, 1]


def test_an_upgrade_and_a_restore_renew_the_indexes(start, home, tmp_path, monkeypatch):
    with monkeypatch.context() as patch:
        patch.setenv("HERALDD", str(earlier(LEVEL_12)))
        old = start(data=tmp_path / "old")
    data = Indexed(old)
    data.await_index(old, is_old=True)
    assert data.search(old) == [0, 0, 0]
    assert herald_run(home, "backup", tmp_path / "backup", HERALD_SERVERS=url(old), HERALD_TOKEN=data.site.admin).returncode == 0
    old.stop()
    data.check(start(data=old.directory))
    assert herald_run(home, "restore", tmp_path / "backup", "--data", tmp_path / "restored").returncode == 0
    restored = start(data=tmp_path / "restored")
    data.site = Provider(restored)
    data.check(restored)


def test_references_that_the_previous_release_indexed_are_no_longer_found(start, tmp_path, monkeypatch):
    def count(server):
        return [data.count_messages(data.site.at(server), word) for word in ("room", "file", "please", "menu.pdf")]

    def await_index(server, comparison):
        sql = f"SELECT format {comparison} '2,%' AND id >= {data.ids[1]} FROM signatures_until"
        eventually(lambda: query(server, sql), "the index is built")

    with monkeypatch.context() as patch:
        patch.setenv("HERALDD", str(earlier(LEVEL_18)))
        old = start(data=tmp_path / "old")
    note = {"content": "Yes please", "inReplyTo": "log.rooms/1", "attachment": [{"name": "menu.pdf", "url": "/v1/files/1"}]}
    data = Indexed(old, {"object": note})
    await_index(old, "LIKE")
    assert count(old) == [1, 1, 1, 1]
    old.stop()
    new = start(data=old.directory)
    assert count(new) == [0, 0, 1, 1]
    await_index(new, "NOT LIKE")
    assert count(new) == [0, 0, 1, 1]


@needs_etcd
def test_each_node_of_a_mixed_cluster_searches_by_its_own_rules_and_none_diverges(start, tmp_path, monkeypatch):
    current = binary()
    monkeypatch.setenv("HERALDD", str(earlier(LEVEL_12)))
    cluster = Cluster.of_three(start, tmp_path)
    cluster.await_ready()
    monkeypatch.setenv("HERALDD", str(current))
    data = Indexed(cluster.members[0])
    for number in range(3):
        data.await_index(cluster.members[number], is_old=True)
        assert data.search(cluster.members[number]) == [0, 0, 0]
        data.site.at(cluster.members[0]).change_user(data.user, name=f"ﾔﾏﾀﾞ {number}")
        written = max(report["applied"] for report in reports(cluster.members[number]))
        upgrade(cluster, number)
        await_equal_digests(cluster, written)
        data.check(cluster.members[number])
    assert not any(node.count_log("diverged") for node in start.servers)

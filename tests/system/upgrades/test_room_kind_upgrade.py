"""The previous release stores no kind of room, and keeps the facts of its import in other tables."""

import re
import shutil

import pytest
from herald_harness import binary, eventually
from herald_harness.cluster import Cluster, needs_etcd
from herald_harness.cluster_admin import upgrade
from herald_harness.command import herald_run
from herald_harness.earlier import PREVIOUS, earlier
from herald_harness.mattermost import Export, Move, write_zip
from herald_harness.replicas import await_equal_digests, await_equal_tables, differing_columns, reports, tables_of
from herald_harness.user_rooms import UserRoom, conversations

pytestmark = pytest.mark.long


def imported_earlier(start, tmp_path, monkeypatch, **options):
    """Returns a stopped server into which the previous release has imported, and the UUIDs of the authors without an account."""
    export = Export().channel("town").user("ann", "town").user("bob", "town").user("cy", "town")
    export.direct(["ann", "bob", "cy"], "bob", "to both")
    for author in "ci", "gone":
        export.direct(["ann", author], author, "hello").direct(["ann", author], "ann", "thanks")
    monkeypatch.setenv("HERALDD", str(earlier(PREVIOUS)))
    move = Move(start, tmp_path, export, **options)
    report = move.run("--yes").stdout
    return move, dict(re.findall(r"^  (\w+) \(imported\) .* (\S{36})$", report, re.M))


def titles(move, authors):
    return [move.get("ann", f"/v1/read?with={authors[name]}")["rooms"][0]["name"] for name in ("ci", "gone")]


def test_an_upgrade_and_a_restore_keep_the_facts_of_an_import_except_an_erased_name(start, tmp_path, monkeypatch):
    current, restored = binary(), tmp_path / "restored"
    move, authors = imported_earlier(start, tmp_path, monkeypatch)
    monkeypatch.setenv("HERALDD", str(current))
    backup = shutil.copy(move.data / "state.db", tmp_path / "earlier.db")
    assert herald_run(tmp_path, "restore", backup, "--data", restored).returncode == 0
    for data in move.data, restored:
        move.server = start(data=data)
        assert titles(move, authors) == ["ci (imported)", "gone (imported)"]
        assert list(conversations(move, "ann").values()) == [["bob", "cy"]]
        assert tables_of(move.server)["send_cursors"]["id"] == []
        move.server.stop()
        archive = write_zip(tmp_path / "again.zip", move.export.entries())
        again = herald_run(tmp_path, "message", "import", archive, "--data", data)
        assert "already has an imported history" in again.stderr

    move.server = start(data=restored)
    move.ask("POST", f"/v1/identities/{authors['gone']}/erasure")
    move.server.stop()
    assert herald_run(tmp_path, "restore", backup, "--data", restored, "--yes").returncode == 0
    move.server = start(data=restored)
    assert titles(move, authors) == ["ci (imported)", ""]


@needs_etcd
def test_a_mixed_cluster_agrees_and_stores_kinds_after_its_last_upgrade(start, tmp_path, monkeypatch):
    current = binary()
    move, authors = imported_earlier(start, tmp_path, monkeypatch, data=tmp_path / "member0")
    cluster = Cluster.of_three(start, tmp_path)
    monkeypatch.setenv("HERALDD", str(current))

    def write_rooms(number):
        UserRoom.create(move, "ann", f"ann-bob-cy-00000{number}", "bob", "cy", private=True)
        assert UserRoom.create(move, "ann", f"plans {number}", private=True).change("ann", name=f"ideas {number}").status == 200
        return tables_of(move.server)["user_rooms"]["kind"][-2:]

    def restart_and_compare(number):
        written = max(report["applied"] for report in reports(cluster.members[number]))
        move.server = upgrade(cluster, number)
        await_equal_digests(cluster, written)

    def count_repairs():
        return sum(node.count_log("diverged|database snapshot") for node in start.servers)

    after_joins = count_repairs()
    for number in 0, 1:
        restart_and_compare(number)
        assert write_rooms(number) == [0, 0]
        # Only the old nodes still have the import's row among the cursors. Nodes with different schemas are not compared.
        eventually(lambda: {name.split(".")[0] for name in differing_columns(cluster.living())} == {"send_cursors"},
                   lambda: f"the nodes agree: {differing_columns(cluster.living())}")
        if number == 0:
            assert titles(move, authors) == ["ci (imported)", "gone (imported)"]
            move.ask("POST", f"/v1/identities/{authors['gone']}/erasure")

    move.server = upgrade(cluster, 2)
    eventually(lambda: tables_of(move.server)["history"]["keeps_all"] == [1], "every node has the new batch level")
    assert write_rooms(2) == [2, 1]
    await_equal_tables(cluster)
    for move.server in cluster.members:
        assert titles(move, authors) == ["ci (imported)", ""]
        assert list(conversations(move, "ann").values()) == [["bob", "cy"]] * 4
    restart_and_compare(0)
    assert count_repairs() == after_joins and not any(node.count_log("diverged") for node in start.servers)

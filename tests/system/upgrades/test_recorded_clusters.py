"""The stopped clusters of earlier releases start with today's program, and their lagging node replays the old batches.

The old program applied these batches at the other two nodes. All nodes therefore agree only if apply still has the old rules."""

import sqlite3
import time
from contextlib import closing
from types import SimpleNamespace

import pytest
from herald_harness import eventually
from herald_harness.apart import apart
from herald_harness.cluster import needs_etcd
from herald_harness.factors import ADDRESS, Site
from herald_harness.places import WallClock
from herald_harness.recorded_cluster import ALONE, ANN, LAGGING, RECOVERED, ROOM, TEXTS, RecordedCluster
from herald_harness.released import RELEASED
from herald_harness.replicas import await_equal_digests, await_equal_tables, tables_of
from herald_harness.room_requests import await_texts, publish, texts

pytestmark = needs_etcd

RELEASES = sorted(path.parent.name for path in RELEASED.glob("*/cluster"))
LONG = {"8e699fd5", "567429ba", "bbf802a2", "c9740eac"}  # The other releases already cover most of their rules.
# Time removes no rows from these tables while the test runs.
LASTING = {"accounts", "attributes", "settings", "tokens", "groups", "membership", "apps", "messages", "webhooks"}


def position_of(data):
    with closing(sqlite3.connect(data / "state.db")) as database:
        return database.execute("SELECT revision FROM journal").fetchone()[0]


def file_names_of(data):
    return {path.name for path in data.glob("files/*-*-*-*-????????????")}


def files_of(data):
    return {name: (data / "files" / name).read_bytes() for name in file_names_of(data)}


def has_converted_old_rows(node):
    """Ticks convert the sign-up requests of 0.3.0, and the logouts and threads of 0.4.0."""
    tables = tables_of(node)
    return (all(tables["signup_requests"]["until_ms"]) and not any(tables["logouts"]["offline"])
            and set(filter(None, tables["messages"]["thread"])) <= set(tables["follows"]["thread"]))


def check_replay(cluster, recorded, files, position):
    for node in [cluster.back(number) for number in range(3)]:
        node.await_listening()
    lagging = cluster.members[LAGGING]
    cluster.await_ready()
    await_equal_tables(cluster)
    replayed = tables_of(lagging)
    assert [(table, column) for table in LASTING & set(recorded) for column, cells in recorded[table].items()
            if replayed[table][column] != cells] == []
    # The replay also deletes files, so they are read only when the right ones remain.
    eventually(lambda: file_names_of(lagging.directory) == set(files), "the lagging node has the uploaded files")
    assert files_of(lagging.directory) == files
    await_texts(lagging, ANN, TEXTS, ROOM)
    publish(lagging, ANN, "after the upgrade", ROOM)
    for node in cluster.members:
        await_texts(node, ANN, [*TEXTS, "after the upgrade"], ROOM)
    eventually(lambda: has_converted_old_rows(lagging), "the old rows are converted")
    await_equal_digests(cluster, position)
    await_equal_tables(cluster)
    # A diverged node repairs itself from a snapshot, which hides the difference.
    assert not any(node.count_log("diverged|database snapshot") for node in cluster.members), lagging.log_text()
    assert not list(cluster.folder.glob("*/cluster/abandoned-*")) and not list(cluster.folder.glob("*/rooms*"))


def unpacked(start, tmp_path, recording, count):
    """The nodes run one minute after the recording."""
    clock = WallClock(tmp_path)
    cluster = RecordedCluster(lambda **options: start(env=clock.env, waits=False, **options), tmp_path, count)
    clock.jump(int(cluster.unpack(RELEASED / recording) + 60 - time.time()))
    return cluster


def run_apart(cluster, check):
    def run():
        try:
            check()
        finally:
            cluster.stop()
    apart(cluster.folder, run)


@pytest.mark.parametrize("release", [pytest.param(one, marks=[pytest.mark.long] * (one in LONG)) for one in RELEASES])
def test_a_lagging_node_replays_the_batches_of_a_release_and_agrees_with_the_others(start, tmp_path, release):
    cluster = unpacked(start, tmp_path, f"{release}/cluster", 3)
    current, lagging = (cluster.options[number]["data"] for number in (0, LAGGING))
    recorded, files, position = tables_of(SimpleNamespace(directory=current)), files_of(current), position_of(current)
    assert position_of(lagging) < position - 50
    run_apart(cluster, lambda: check_replay(cluster, recorded, files, position))


def check_merge(cluster):
    for number in 1, 0:  # The first node starts only if it can download the cluster's database.
        cluster.back(number).await_listening()
        cluster.await_ready()
    eventually(lambda: not list(cluster.folder.glob("*/cluster/abandoned-*")), cluster.members[0].log_text, 60)
    await_equal_tables(cluster)
    for node in cluster.members:
        guest, leaver = (Site(node, ADDRESS).manage("GET", f"/v1/identities?login={login}") for login in ("guest", "leaver"))
        assert guest["guest"] and guest["job_title"] == "Auditor" and leaver["disabled"]
        assert sorted(texts(node, ANN, ROOM)) == sorted([ALONE, RECOVERED])


@pytest.mark.long
@pytest.mark.parametrize("release", sorted(path.parent.name for path in RELEASED.glob("*/merge")))
def test_a_database_that_a_release_saved_for_a_merge_is_merged(start, tmp_path, release):
    cluster = unpacked(start, tmp_path, f"{release}/merge", 2)
    [saved] = (path.parent for path in tmp_path.glob("member0/cluster/abandoned-*/merging"))
    logins = [tables_of(SimpleNamespace(directory=data))["accounts"]["login"] for data in (saved, tmp_path / "member1")]
    assert ["guest" in one for one in logins] == [True, False]
    run_apart(cluster, lambda: check_merge(cluster))

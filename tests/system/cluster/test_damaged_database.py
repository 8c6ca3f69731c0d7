"""A node replaces a damaged database with another node's copy, and keeps it if there is none."""

import contextlib
import shutil
import sqlite3

import pytest
from herald_harness import eventually
from herald_harness.cluster import Cluster, Writer, ask, needs_etcd
from herald_harness.cluster_admin import at_home, goes_on, saved_databases
from herald_harness.server import run

pytestmark = needs_etcd

PAGE = 4096
GARBAGE = b"\xff" * PAGE
INSTALLED = "installed a database snapshot from another node"


def pair(start, tmp_path, voters=1):
    cluster = Cluster(start, tmp_path)
    cluster.found(voters=voters)
    cluster.join(voters=voters)
    for options in cluster.options:
        options["voters"] = voters
    cluster.await_voters(voters)
    Writer(cluster, "writer").make("ann")
    cluster.await_ready()
    cluster.await_all_on()
    return cluster


def stop(cluster, number):
    cluster.members[number].stop()
    cluster.members[number] = None
    return cluster.options[number]["data"] / "state.db"


def root_pages(path):
    """Also empties the write-ahead log, whose pages would hide the damage."""
    with contextlib.closing(sqlite3.connect(path, timeout=20)) as database:
        eventually(lambda: database.execute("PRAGMA wal_checkpoint(TRUNCATE)").fetchone() == (0, 0, 0), "a checkpoint")
        return {"header": 1, **dict(database.execute("SELECT name, rootpage FROM sqlite_schema WHERE rootpage > 0"))}


def swap_page(path, number, content=GARBAGE):
    with path.open("r+b") as file:
        file.seek((number - 1) * PAGE)
        before = file.read(PAGE)
        file.seek((number - 1) * PAGE)
        file.write(content)
    return before


def has_ann(node):
    return ask(node, "GET", "/v1/identities?login=ann")[0] == 200


@pytest.mark.parametrize("part, voters", [("meta", 1), pytest.param("header", 2, marks=pytest.mark.long)])
def test_a_node_that_cannot_start_with_its_database_sets_it_aside_and_fetches_a_copy(start, tmp_path, part, voters):
    cluster = pair(start, tmp_path, voters)
    path = stop(cluster, 1)
    swap_page(path, root_pages(path)[part])
    damaged = path.read_bytes()
    node = goes_on(cluster, 1)
    assert has_ann(node) and ask(node, "POST", "/v1/identities", {"login": "bob"})[0] == 201
    assert not node.count_log("restore")
    (saved,) = saved_databases(cluster, 1)
    assert saved["reason"] == "damage"
    listed = at_home(cluster, 1, "conflicts")
    assert (listed.returncode, listed.stdout) == (0, "")
    assert (path.parent / "cluster/abandoned-1/state.db").read_bytes() == damaged


@pytest.mark.long
def test_no_damaged_table_or_index_keeps_a_node_from_starting(start, tmp_path):
    cluster = pair(start, tmp_path)
    path = stop(cluster, 1)
    for name in root_pages(path):
        number = root_pages(path)[name]
        page = swap_page(path, number)
        print("damaged:", name)
        assert not cluster.back(1).count_log("restore")
        stop(cluster, 1)
        if path.read_bytes()[(number - 1) * PAGE:number * PAGE] == GARBAGE:  # The node has not met the damage yet.
            swap_page(path, number, page)
    assert has_ann(goes_on(cluster, 1))
    assert len(saved_databases(cluster, 1)) <= 3


@pytest.mark.long
@pytest.mark.parametrize("part", ["header", "meta", "journal", "slots", "accounts"])
def test_a_running_node_replaces_its_damaged_database(start, tmp_path, part):
    cluster = pair(start, tmp_path)
    node, path = cluster.members[1], cluster.options[1]["data"] / "state.db"
    mark = node.log_length()
    swap_page(path, root_pages(path)[part])
    cluster.members[0].stop()
    goes_on(cluster, 0)  # A restart causes a comparison, which reads every page.
    node.wait_log(msg=INSTALLED, after=mark, seconds=60)
    eventually(lambda: cluster.is_ready(node) and has_ann(node), node.log_text, 30)
    assert not node.count_log("restore")


@pytest.mark.long
def test_the_only_node_keeps_its_damaged_database_and_advises_a_restore(start, tmp_path):
    cluster = Cluster(start, tmp_path)
    cluster.found()
    path = stop(cluster, 0)
    swap_page(path, root_pages(path)["meta"])
    damaged = path.read_bytes()
    done = run(**cluster.options[0])
    assert done.returncode == 1 and "has no other node" in done.stderr and "restore a backup" in done.stderr, done
    assert path.read_bytes() == damaged


@pytest.mark.long
def test_a_damaged_database_stays_in_place_until_another_node_sends_a_copy(start, tmp_path):
    cluster = pair(start, tmp_path, 2)
    stop(cluster, 0)
    path = stop(cluster, 1)
    swap_page(path, root_pages(path)["meta"])
    damaged = path.read_bytes()
    done = run(**cluster.options[1], seconds=60)
    assert done.returncode == 1 and "no other node has sent a copy: start the other nodes" in done.stderr, done
    assert path.read_bytes() == damaged and not list(path.parent.glob("cluster/abandoned-*"))
    cluster.back(0)  # It has no quorum alone, but can send its database.
    assert has_ann(goes_on(cluster, 1))


@pytest.mark.long
def test_a_node_whose_damaged_database_hides_the_end_of_its_log_blocks_a_recovery(start, tmp_path):
    cluster = pair(start, tmp_path, 2)
    node, path = cluster.members[1], cluster.options[1]["data"] / "state.db"
    shutil.rmtree(stop(cluster, 0).parent / "cluster/etcd/member/wal")
    swap_page(path, root_pages(path)["slots"])
    node.wait_log(msg="cannot read all changes that this node has", seconds=60)
    cluster.back(0)

    def decision():
        done = at_home(cluster, 0, "recover", "--yes")
        return "still looking" not in done.stderr and done

    done = eventually(decision, node.log_text, 60)
    assert done.returncode == 1 and "its database is damaged" in done.stderr, done

"""A cluster on disks that are slow, full or damaged, and with clocks that are wrong. Real processes."""

import contextlib
import itertools
import os
import re
import shlex
import shutil
import sqlite3
import statistics
import subprocess
import time

import pytest
from herald_harness import admin, binary, eventually, needs
from herald_harness.cluster import Cluster, Writer, ask, needs_etcd
from herald_harness.cluster_admin import saved_databases
from herald_harness.faults import OnDisks
from herald_harness.places import Tmpfs, WallClock

pytestmark = needs_etcd


GIVEN_UP = "abandoning this node's etcd data; it will be resynced once the other voters have quorum"


def create(server, login):
    """How long it took."""
    began = time.monotonic()
    status, answer = ask(server, "POST", "/v1/identities", {"login": login})
    assert status == 201, answer
    return time.monotonic() - began


@pytest.mark.long
def test_the_etcd_on_a_slow_disk_leads_no_longer(start, tmp_path):
    """That of the coordinator leads, so the slow disk is its."""
    cluster = OnDisks.of_three(start, tmp_path)
    assert cluster.elect("chain s1").status == 201
    cluster.disks[0].delay(0.15)  # with much more it counts as away, and another one leads for that reason
    cluster.members[0].wait_log(msg="writes are slow on this node, so etcd leadership moves to another node: check this disk",
                                seconds=30)
    made = itertools.count()

    def stays_quick():
        """Longer than the coordinator would need to get the leadership back."""
        until = time.monotonic() + 3
        while time.monotonic() < until:
            if statistics.median(create(server, f"user{next(made)}") for server in cluster.members[1:] * 5) > 0.15:
                return False
        return True
    eventually(stays_quick, "no write waits for that disk", 40)


@pytest.mark.long
def test_when_all_disks_are_slow_the_leadership_comes_to_rest(start, tmp_path):
    """Whose write takes long gives it away, and so does the next one."""
    cluster = OnDisks.of_three(start, tmp_path)
    for disk in cluster.disks:
        disk.delay(0.15)
    for server in cluster.members:
        server.wait_log(msg="writes are slow on this node, so etcd leadership moves to another node: check this disk",
                        seconds=60)

    def rests():
        """For longer than any of the three kept it."""
        before, until = cluster.leaders(), time.monotonic() + 6
        while time.monotonic() < until:
            ask(cluster.members[1], "POST", "/v1/identities", {"login": "alice"})
        return cluster.leaders() == before
    eventually(rests, lambda: f"one etcd leads, after {cluster.leaders()}", 30)


@pytest.mark.long
def test_a_member_whose_etcd_has_lost_its_folder_begins_anew(start, tmp_path):
    cluster = Cluster.of_three(start, tmp_path)
    for number, harm in ((0, shutil.rmtree), (1, garble)):
        cluster.kill(number)
        harm(cluster.options[number]["data"] / "cluster" / "etcd" / "member")
        create(cluster.living()[0], f"without{number}")
        cluster.back(number).wait_log(msg="this node is now a voter", seconds=30)
        cluster.await_ready()
        cluster.kill(2)  # those that are left need its vote
        create(cluster.members[number], f"with{number}")
        cluster.back(2)
        cluster.await_ready()


def recover(cluster, number):
    command = [str(binary().parent / "herald"), "cluster", "recover", "--yes", "--data", str(cluster.options[number]["data"])]
    eventually(lambda: subprocess.run(command, capture_output=True, check=False).returncode == 0,
               cluster.members[number].log_text, 30)
    cluster.await_ready()


def garble(folder):
    """Every file of it has zeros where it had its beginning."""
    for path in folder.rglob("*.*"):
        with path.open("r+b") as file:
            file.write(bytes(65536))


def cut_log(cluster, number, login):
    """It ends in the middle of the record that made this account, as on a disk that has not kept what it had promised."""
    log = max((cluster.options[number]["data"] / "cluster" / "etcd" / "member" / "wal").glob("*.wal"))
    os.truncate(log, log.read_bytes().rindex(login.encode()) + 2)


@pytest.mark.long
def test_a_member_whose_etcd_has_lost_the_end_of_its_log_takes_what_it_lacks(start, tmp_path):
    cluster = Cluster.of_three(start, tmp_path)
    for number in range(2):  # whose etcd leads, and another one
        create(cluster.members[number], f"last{number}")
        cluster.await_same()
        cluster.kill(number)
        cut_log(cluster, number, f"last{number}")
        create(cluster.members[2], f"without{number}")
        server = cluster.back(number)
        cluster.await_ready()
        if server.count_log(msg=GIVEN_UP):  # as the others remind it of what it has promised
            server.wait_log(msg="this node is now a voter", seconds=30)
        cluster.kill(1 - number)
        eventually(lambda number=number: ask(cluster.members[number], "POST", "/v1/identities", {"login": f"with{number}"})[0]
                   in (201, 409), cluster.members[number].log_text, 30)  # its vote is needed
        cluster.back(1 - number)
        cluster.await_ready()
    cluster.await_same()
    cluster.stop()
    rolls = cluster.rolls()
    assert rolls[0] == rolls[1] == rolls[2]
    assert {row[3] for row in rolls[0]["accounts"]} == {"last0", "without0", "with0", "last1", "without1", "with1"}


def change_bit(cluster, number):
    """One in the database of that member's etcd: in what somebody asked for who joined, and nobody needs any more."""
    path, word = cluster.options[number]["data"] / "cluster" / "etcd" / "member" / "snap" / "db", b'"token":"SHA256:'
    eventually(lambda: word in path.read_bytes(), "it is in the database")
    with path.open("r+b", buffering=0) as file:
        while found := list(re.finditer(word, path.read_bytes())):  # one that runs may have copied the page meanwhile
            for one in found:
                file.seek(one.end() - 2)
                file.write(b"7")


@pytest.mark.long
def test_whose_etcd_differs_by_a_bit_begins_anew_and_nobody_else(start, tmp_path):
    """Who begins to coordinate compares them soon: once its own differs, once that of one that is away at first."""
    cluster = Cluster.of_three(start, tmp_path)
    token = admin(cluster.members[0])
    for server in cluster.members[1:]:
        server.wait_log(msg="this node is now a voter")
    for damaged, first in ((1, 1), (2, 0)):
        logs, coordinator = [server.log_length() for server in cluster.members], cluster.members[first]
        what = f"the etcd data of {cluster.told(damaged)['name']} differs from that of the other voters"
        change_bit(cluster, damaged)
        if damaged != first:
            cluster.kill(damaged)
        rule = f"chain {cluster.told(first)["name"]}"
        eventually(lambda rule=rule: cluster.elect(rule, token).status < 300, "the rule is set")
        coordinator.wait_log(msg="this node is now the coordinator", after=logs[first], seconds=30)
        if damaged != first:
            coordinator.wait_log(msg="postponed the etcd consistency check of a node", after=logs[first], seconds=60)
            logs[damaged] = 0
            cluster.back(damaged)
        else:
            create(cluster.members[damaged], "meanwhile")
        coordinator.wait_log(what, after=logs[first], seconds=90)
        # The status has it as long as that one coordinates.
        eventually(lambda first=first, what=what, mark=logs[first]: what in cluster.told(first).get("trouble", "") or
                   cluster.members[first].count_log(msg="this node is no longer the coordinator", after=mark), what, 30)
        cluster.members[damaged].wait_log(msg="this node is now a voter", after=logs[damaged], seconds=60)
        cluster.await_ready()
        create(cluster.members[damaged], f"after{damaged}")
        for number, server in enumerate(cluster.members):
            assert number == damaged or not server.count_log("abandoning this node's etcd|now a standby", after=logs[number])
    cluster.await_same()


@pytest.mark.long
def test_who_decided_alone_and_lost_the_end_of_its_log_is_recovered(start, tmp_path):
    cluster = Cluster(start, tmp_path)
    create(cluster.found(), "alice")
    create(cluster.members[0], "bob")
    cluster.kill(0)
    cut_log(cluster, 0, "bob")
    # Its database has him, too, a tenth of a second later; without one it is made anew from the log.
    (cluster.options[0]["data"] / "cluster" / "etcd" / "member" / "snap" / "db").unlink()
    server = cluster.back(0)
    server.wait_log(msg="etcd has lost changes that this server has applied: run herald cluster recover")
    recover(cluster, 0)
    create(server, "carol")
    assert [ask(server, "GET", f"/v1/identities?login={login}")[0] for login in ("alice", "bob")] == [200, 200]


@pytest.mark.long
def test_a_member_that_is_put_back_to_an_older_copy_takes_what_it_lacks(start, tmp_path):
    """All of its disk, as when a virtual machine is restored: it has forgotten what it proposed and promised itself."""
    cluster = Cluster.of_three(start, tmp_path)
    create(cluster.members[1], "before")
    cluster.kill(1)
    data, copy = cluster.options[1]["data"], tmp_path / "copy"
    shutil.copytree(data, copy, ignore=shutil.ignore_patterns("*.sock"))
    cluster.back(1)
    cluster.await_ready()
    made = ["before", *(f"after{number}" for number in range(30))]
    for login in made[1:]:
        create(cluster.members[1], login)
    cluster.kill(1)
    shutil.rmtree(data)
    copy.rename(data)
    cluster.back(1)
    cluster.await_ready()
    create(cluster.members[1], "again")
    cluster.await_same()
    cluster.stop()
    rolls = cluster.rolls()
    assert rolls[0] == rolls[1] == rolls[2]
    assert {row[3] for row in rolls[0]["accounts"]} == {*made, "again"}


class Restless(Cluster):
    """Each member's etcd ends at once while there is a file `ends` beside it, and heeds the options in a file `more`."""

    def _options(self):
        options, folder = super()._options(), self.folder / f"etcd{len(self.options)}"
        folder.mkdir()
        (folder / "more").touch()
        program, etcd, place = folder / "etcd", shlex.quote(needs.etcd()), shlex.quote(str(folder))
        program.write_text(f'#!/bin/sh\n[ "$1" = --version ] && exec "{etcd}" --version\n[ -e {place}/ends ] && exit 1\n'
                           f'exec "{etcd}" "$@" $(cat {place}/more)\n')
        program.chmod(0o755)
        return options | {"etcd": str(program)}


@pytest.mark.long
def test_a_database_of_etcd_that_was_full_is_not_so_for_ever(start, tmp_path):
    cluster = Restless(start, tmp_path)
    cluster.found()
    create(cluster.members[0], "alice")
    cluster.kill(0)
    (tmp_path / "etcd0" / "more").write_text("--quota-backend-bytes=100000")
    server = cluster.back(0)
    eventually(lambda: any(ask(server, "POST", "/v1/identities", {"login": "bob"}, seconds=20)[0] == 503 for _ in range(50)),
               "it is full", 30)
    cluster.kill(0)
    (tmp_path / "etcd0" / "more").write_text("")
    server = cluster.back(0)  # it has room, and its alarm is still on
    eventually(lambda: ask(server, "POST", "/v1/identities", {"login": "carol"}, seconds=20)[0] == 201, server.log_text, 30)


@pytest.mark.long
def test_a_member_whose_etcd_ends_again_and_again_begins_anew(start, tmp_path):
    cluster = Restless.of_three(start, tmp_path)
    ends = tmp_path / "etcd1" / "ends"
    cluster.kill(1)
    ends.touch()
    server = cluster.back(1)
    eventually(lambda: "voter" not in [member["role"] for member in cluster.status()["members"]
                                       if member["address"] == cluster.options[1]["cluster"]], server.log_text, 30)
    create(server, "alice")  # by the others' etcd
    mark = server.log_length()
    ends.unlink()
    server.wait_log(msg="this node is now a voter", after=mark, seconds=60)
    cluster.kill(2)
    eventually(lambda: ask(server, "POST", "/v1/identities", {"login": "bob"})[0] in (201, 409),
               lambda: "its vote counts: " + "\n\n".join(one.log_text()[-6000:] for one in cluster.living()), 30)


@pytest.mark.long
def test_a_member_whose_etcd_never_starts_makes_way(start, tmp_path):
    cluster = Restless(start, tmp_path)
    cluster.found()
    cluster.join()
    cluster.await_ready()
    ends = tmp_path / "etcd1" / "ends"
    ends.touch()
    cluster.join()  # three may decide, and the second is asked first
    cluster.members[1].wait_log(msg="etcd does not work on this node, so another node should become a voter", seconds=30)
    cluster.join(cluster.new_token())
    cluster.await_ready()
    cluster.await_voters(3)
    assert cluster.role(1) == "standby"
    ends.unlink()
    cluster.kill(2)
    eventually(lambda: ask(cluster.members[1], "POST", "/v1/identities", {"login": "alice"})[0] in (201, 409), "they go on", 30)


@pytest.mark.long
def test_a_node_whose_etcd_is_slow_to_report_its_version_stays_online_and_becomes_a_voter(start, tmp_path):
    cluster = Restless(start, tmp_path)
    cluster.found()
    cluster.join()
    cluster.await_ready()
    program = tmp_path / "etcd1" / "etcd"
    slow = shutil.copy(program, tmp_path / "slow")
    slow.write_text(program.read_text().replace("--version ] &&", "--version ] && sleep 4 &&"))  # like an overloaded machine
    assert slow.read_text() != program.read_text()
    slow.rename(program)
    cluster.join()
    cluster.members[1].wait_log(msg="this node is now a voter", seconds=60)
    cluster.await_voters(3)


@pytest.fixture
def stalled(start, tmp_path):
    """The second of three nodes runs an etcd with a member ID that the leader does not know, so it never catches up."""
    cluster = Restless(start, tmp_path)
    cluster.found()
    cluster.join()
    cluster.await_ready()
    (tmp_path / "etcd1" / "more").write_text("--initial-cluster-state=new")
    cluster.join()
    eventually((cluster.options[1]["data"] / "cluster/etcd/member/wal").exists, "the second node's etcd stores its ID")
    return cluster


@pytest.mark.long
def test_a_standby_replaces_a_node_whose_etcd_never_catches_up(stalled):
    stalled.join(stalled.new_token())
    stalled.members[1].wait_log("does not catch up: check that the nodes reach each other's etcd ports", seconds=180)
    for node in stalled.members[2:]:  # On a busy machine, the stalled node gets a second attempt in between.
        node.wait_log(msg="this node is now a voter", seconds=180)
    stalled.await_voters(3)
    assert stalled.role(1) == "standby"


@pytest.mark.long
def test_a_node_whose_etcd_has_a_wrong_id_discards_its_data_and_becomes_a_voter(stalled, tmp_path):
    (tmp_path / "etcd1" / "more").write_text("")
    stalled.members[1].wait_log(msg="this node is now a voter", seconds=180)
    stalled.await_voters(3)


@pytest.mark.long
def test_an_etcd_that_was_given_up_is_tried_again_when_it_is_needed(start, tmp_path):
    cluster = Restless.of_three(start, tmp_path)
    cluster.members[1].wait_log(msg="this node is now a voter")
    ends = tmp_path / "etcd1" / "ends"
    cluster.kill(1)
    cluster.kill(2)
    ends.touch()
    server = cluster.back(1)
    server.wait_log(msg=GIVEN_UP, seconds=30)
    ends.unlink()
    eventually(lambda: ask(server, "POST", "/v1/identities", {"login": "alice"})[0] in (201, 409), server.log_text, 60)


@pytest.mark.long
def test_who_decided_alone_and_lost_its_etcd_is_recovered(start, tmp_path):
    cluster = Cluster(start, tmp_path)
    cluster.found()
    create(cluster.members[0], "alice")
    cluster.kill(0)
    shutil.rmtree(cluster.options[0]["data"] / "cluster" / "etcd")
    server = cluster.back(0)
    assert "herald cluster recover" in server.log_text()
    recover(cluster, 0)
    assert ask(server, "GET", "/v1/identities?login=alice")[0] == 200
    create(server, "bob")


@pytest.mark.parametrize("number", [0, 1], ids=["of the coordinator", "of another one"])
@pytest.mark.long
def test_a_full_disk_is_as_if_that_member_had_died(start, tmp_path, number):
    cluster, disk = Cluster(start, tmp_path), Tmpfs(tmp_path / "small", size="320m")
    small = {"data": disk.directory, "under": disk.under}
    cluster.found(**(small if number == 0 else {}))
    token = cluster.token
    if number == 0:  # A confined server cannot read another server's mounts.
        token = shutil.copy(disk.inside(cluster.members[0]) / "cluster.token", tmp_path)
    cluster.join(token, **(small if number == 1 else {}))
    cluster.join(token)
    cluster.await_ready()
    cluster.await_voters(3)
    full, others = cluster.members[number], [server for server in cluster.members if server is not cluster.members[number]]
    disk.fill(full)
    for login in range(20):
        create(others[login % 2], f"user{login}")
    eventually(lambda: not cluster.is_ready(full), "it says that it is full")
    assert all(cluster.is_ready(server) for server in others)
    disk.empty(full)
    cluster.await_ready()
    once = {"Idempotency-Key": "the key of alice, once and for all"}  # its etcd may have met the full disk only just now
    eventually(lambda: ask(full, "POST", "/v1/identities", {"login": "alice"}, once)[0] == 201, "it takes changes again")
    cluster.await_same()
    assert ask(full, "GET", "/v1/identities?login=user19")[0] == 200


@pytest.mark.long
def test_clocks_that_are_days_apart_change_nothing(start, tmp_path):
    cluster, clocks = Cluster(start, tmp_path), [WallClock(make(tmp_path / f"clock{number}")) for number in range(3)]
    for clock, days in zip(clocks, (-1, 0, 1), strict=True):
        clock.jump(days * 86400)
    cluster.found(env=clocks[0].env)
    cluster.join(env=clocks[1].env)
    cluster.join(env=clocks[2].env)
    cluster.await_ready()
    cluster.await_voters(3)
    key = {"Idempotency-Key": "one key for one request, at whichever member"}
    made = [ask(server, "POST", "/v1/identities", {"login": "alice"}, key) for server in cluster.members]
    assert [status for status, _ in made] == [201] * 3 and made[0] == made[1] == made[2]
    for number, server in enumerate(cluster.members):
        create(server, f"user{number}")
    clocks[1].jump(-2 * 86400)
    cluster.kill(0)
    create(cluster.members[1], "bob")
    create(cluster.members[2], "carol")
    cluster.back(0, env=clocks[2].env)
    eventually(lambda: "a minute behind" in ask(cluster.members[1], "GET", "/health/ready")[1].get("detail", ""),
               "two agreeing nodes outvote the third")
    clocks[1].jump(86400)
    cluster.await_ready()
    cluster.await_same()
    cluster.stop()
    rolls = cluster.rolls()
    assert rolls[0] == rolls[1] == rolls[2]


def make(folder):
    folder.mkdir()
    return folder


def change_behind_its_back(cluster, number, login):
    """As a bad disk or a fault would: a row of one member, which nobody has ordered."""
    with sqlite3.connect(cluster.options[number]["data"] / "state.db", timeout=20) as database:
        assert database.execute("UPDATE accounts SET name = 'Mallory' WHERE login = ?", (login,)).rowcount == 1
    database.close()


def troubles(server):
    return {member["name"]: member.get("trouble", "") for member in ask(server, "GET", "/v1/cluster")[1]["members"]}


def test_a_roll_that_differs_from_that_of_most_is_set_aside_and_mended(start, tmp_path):
    cluster = Cluster.of_three(start, tmp_path)
    create(cluster.members[0], "alice")
    cluster.await_same()
    writer = Writer(cluster, "user")
    writer.start()
    change_behind_its_back(cluster, 2, "alice")
    cluster.kill(1)
    cluster.back(1)  # whoever starts is compared with the others soon
    cluster.members[2].wait_log(msg="installed a database snapshot from another node", seconds=60)
    wrong = next(member["name"] for member in cluster.status()["members"]
                 if cluster.options[2]["cluster"] in (member["address"], member["address"].rsplit(":", 1)[0]))
    eventually(lambda: {name for name, text in troubles(cluster.members[0]).items() if "this node's database" in text} == {wrong},
               lambda: f"everybody tells which one it was: {troubles(cluster.members[0])}")
    made = writer.stop()
    cluster.await_all_on()
    assert (cluster.options[2]["data"] / "cluster" / "abandoned-1" / "state.db").exists()
    assert [saved["reason"] for saved in saved_databases(cluster, 2)] == ["divergence"]
    assert cluster.members[2].count_log("installed a database snapshot from another node") == 1
    cluster.stop()
    rolls = cluster.rolls()
    assert rolls[0] == rolls[1] == rolls[2]
    assert len(rolls[0]["accounts"]) == len(made) + 1


@pytest.mark.long
def test_a_diverged_node_with_survive_warns_of_its_own_changes_because_it_does_not_merge_them(start, tmp_path):
    cluster = Cluster.of_three(lambda **options: start(survive="1h", **options), tmp_path)
    create(cluster.members[0], "alice")
    cluster.await_same()
    with sqlite3.connect(cluster.options[2]["data"] / "state.db", timeout=20) as database:
        for table in "accounts", "changes":
            assert database.execute(f"UPDATE {table} SET uuid = ? WHERE login = 'alice'", (b"u" * 16,)).rowcount == 1
    database.close()
    cluster.kill(1)
    cluster.back(1)  # A restart causes a comparison.
    diverged = cluster.members[2]
    diverged.wait_log(msg="installed a database snapshot from another node", seconds=60)
    eventually(lambda: diverged.count_log("run herald cluster conflicts"), diverged.log_text)
    assert not diverged.count_log("merging changes")


@pytest.mark.long
@pytest.mark.parametrize("table", ["accounts", "accounts_email"])
def test_a_roll_that_cannot_be_read_any_more_is_taken_from_the_others(start, tmp_path, table):
    """The digest that nodes compare covers `accounts`, but not the index `accounts_email`."""
    cluster = Cluster.of_three(start, tmp_path)
    for number in range(100):
        create(cluster.members[0], f"user{number}")
    cluster.await_same()
    cluster.members[2].signal(15)
    assert cluster.members[2].wait_exit() == 0
    path = cluster.options[2]["data"] / "state.db"
    with contextlib.closing(sqlite3.connect(path)) as database:
        # A node that stops while it compares its database leaves a write-ahead log, whose pages would hide the damage.
        assert database.execute("PRAGMA wal_checkpoint(TRUNCATE)").fetchone() == (0, 0, 0)
        (page,) = database.execute("SELECT max(pageno) FROM dbstat WHERE name = ? AND pagetype = 'leaf'", [table]).fetchone()
    with path.open("r+b") as file:
        file.seek((page - 1) * 4096)
        file.write(b"\xff" * 64)  # the header of the page
    cluster.back(2).wait_log(msg="installed a database snapshot from another node", seconds=60)
    cluster.await_ready()
    create(cluster.members[2], "alice")
    cluster.await_same()
    cluster.stop()
    rolls = cluster.rolls()
    assert rolls[0] == rolls[1] == rolls[2]


@pytest.mark.long
def test_of_two_rolls_that_differ_nobody_takes_the_other(start, tmp_path):
    cluster = Cluster(start, tmp_path)
    cluster.found()
    cluster.join()
    cluster.await_ready()
    create(cluster.members[0], "alice")
    cluster.await_same()
    change_behind_its_back(cluster, 1, "alice")
    cluster.kill(1)
    cluster.back(1)
    for server in cluster.members:
        eventually(lambda server=server: all("no majority agrees" in text for text in troubles(server).values()),
                   lambda server=server: f"both say so: {troubles(server)}", 60)
        assert cluster.is_ready(server)
    create(cluster.members[1], "bob")
    cluster.await_same()
    cluster.stop()
    assert [{row[5] for row in roll["accounts"]} for roll in cluster.rolls()] == [{""}, {"", "Mallory"}]

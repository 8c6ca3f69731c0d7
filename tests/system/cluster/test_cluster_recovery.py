"""A cluster whose majority is lost for good, members that come back to another one, and what they had: real processes."""

import json
import os
import re
import subprocess
import threading

import pytest
from herald_harness import Http, admin, binary, eventually
from herald_harness.cluster import Cluster, ask, needs_etcd
from herald_harness.cluster_admin import at_home, goes_on, recover, saved_databases, status_of
from herald_harness.command import terminal_lines
from herald_harness.faults import Spread
from herald_harness.network import network
from herald_harness.server import run

pytestmark = needs_etcd


def create(server, login):
    status, answer = ask(server, "POST", "/v1/identities", {"login": login})
    assert status == 201, answer


def has(server, login):
    return ask(server, "GET", f"/v1/identities?login={login}")[0] == 200


def test_a_survivor_goes_on_and_the_others_come_back_to_it(cluster):
    create(cluster.members[1], "alice")
    cluster.await_same()
    cluster.kill(1)
    cluster.kill(2)
    left = cluster.members[0]
    epoch = cluster.status()["epoch"]
    recover(cluster, 0)
    assert cluster.status()["epoch"] > epoch
    create(left, "bob")
    for number in (1, 2):
        assert has(goes_on(cluster, number), "bob")
    cluster.await_voters(3)
    create(cluster.members[2], "carol")
    assert at_home(cluster, 1, "conflicts").stdout == ""
    eventually(lambda: not saved_databases(cluster, 1) and not saved_databases(cluster, 2), "the saved databases are deleted")
    cluster.await_same()
    cluster.stop()
    rolls = cluster.rolls()
    assert rolls[0] == rolls[1] == rolls[2]
    assert [row[3] for row in rolls[0]["accounts"]] == ["alice", "bob", "carol"]


@pytest.mark.long
def test_a_recovery_does_not_load_the_applied_part_of_the_log_into_memory(cluster):
    first = cluster.members[0]
    token = admin(first)
    with Http(first) as http:
        for number in range(600):  # etcd's write-ahead log gets 38 MiB.
            assert http.request("PUT", "/v1/settings/filler", b"%065536d" % number, token=token).status < 300
    cluster.kill(1)
    cluster.kill(2)
    before = first.peak_rss()
    # The command may stop waiting before a sanitized server has read the log.
    eventually(lambda: "nothing was changed" in at_home(cluster, 0, "recover").stderr, "the other nodes are lost", 60)
    at_home(cluster, 0, "recover", "--yes")
    first.wait_log("created a cluster", count=2, seconds=120)
    assert first.peak_rss() - before < 32 << 20


def names(cluster):
    """By their numbers."""
    there = {member["address"]: member["name"] for member in cluster.status()["members"]}
    return [there.get(options["cluster"]) for options in cluster.options]


@pytest.mark.long
def test_after_a_recovery_each_has_the_name_that_it_had(cluster):
    before = names(cluster)
    for number in range(3):
        cluster.kill(number)
    left, *others = sorted(range(3), key=before.__getitem__, reverse=True)  # the last one is left, and they come in order
    cluster.back(left)
    recover(cluster, left)
    for number in others:
        goes_on(cluster, number)
        assert names(cluster)[number] == before[number]
    assert names(cluster) == before


# --- a cluster that is founded anew, from a backup ----------------------------------------------------------------

def founded_anew(cluster, start, then):
    """With what it had once, on the first machine. The others are stopped before, or `then`."""
    backup, old, new = cluster.folder / "roll.backup", cluster.options[0], cluster.folder / "restored"
    command, environment = [str(binary().parent / "herald")], os.environ | {"HERALD_TOKEN": admin(cluster.members[0])}
    create(cluster.members[0], "victim")
    done = subprocess.run([*command, "backup", str(backup), "--server", f"http://127.0.0.1:{cluster.members[0].http_port}"],
                          capture_output=True, text=True, check=False, env=environment)
    assert done.returncode == 0, done.stderr
    create(cluster.members[0], "mistake")
    victim = ask(cluster.members[0], "GET", "/v1/identities?login=victim")[1]["uuid"]
    assert ask(cluster.members[0], "DELETE", f"/v1/identities/{victim}",
               headers={"Authorization": "Bearer " + environment["HERALD_TOKEN"]})[0] == 204
    cluster.await_same()
    for number in range(3) if then == "stopped" else [0]:
        cluster.kill(number)
    done = subprocess.run([*command, "restore", str(backup), "--data", str(new)], capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stderr
    return start(**old | {"data": new}), new / "cluster.token"


@pytest.mark.parametrize("token", [False, True])
@pytest.mark.long
def test_who_was_in_the_cluster_before_does_not_go_on_beside_the_one_that_was_founded_anew(cluster, start, token):
    first, file = founded_anew(cluster, start, "stopped")
    for number in (1, 2):
        options, data = cluster.options[number] | ({"join_file": file} if token else {}), cluster.options[number]["data"]
        done = run(**options)
        assert done.returncode == 1 and f"{cluster.options[0]['cluster']} is in another cluster" in done.stderr, done
        line = re.search(r'type="([^"]*)"', done.stderr)[1]
        subprocess.run(line, shell=True, check=True, env={"PATH": str(binary().parent)})
        assert list(data.glob("reset-*/state.db"))
        assert "has set this server's data aside" in run(**cluster.options[number]).stderr  # as when systemd retries
        cluster.back(number, join_file=file)
    cluster.members[0] = first
    cluster.await_voters(3)
    cluster.await_ready()
    assert all(has(server, "victim") and not has(server, "mistake") for server in cluster.members)
    assert not any(saved_databases(cluster, number) for number in (1, 2))


@pytest.mark.long
def test_a_majority_that_goes_on_beside_a_cluster_that_was_founded_anew_says_so(cluster, start):
    founded_anew(cluster, start, "running")
    left = cluster.members[1]
    eventually(lambda: "was created from an earlier copy" in str(cluster.status(left)["members"]), "one of them says it", 30)
    cluster.kill(1)
    cluster.back(1)  # most are in this one still
    cluster.members[0] = None
    cluster.await_ready()
    left = cluster.members[1]
    cluster.kill(2)
    assert left.wait_exit(30) == 0
    assert "is in another cluster" in left.log_text()
    cluster.members[1] = None


@pytest.mark.long
def test_members_that_come_back_together_do_not_go_on_by_themselves(cluster):
    """They are a majority of the generation before."""
    cluster.kill(1)
    cluster.kill(2)
    recover(cluster, 0)
    create(cluster.members[0], "alice")
    both = [threading.Thread(target=cluster.back, args=(number,)) for number in (1, 2)]
    for one in both:
        one.start()
    for one in both:
        one.join()
    eventually(lambda: all(has(server, "alice") for server in cluster.members), "they come to the later one", 60)
    cluster.await_ready()


@pytest.mark.long
def test_a_returning_node_merges_its_writes_and_lists_the_conflicts(cluster):
    create(cluster.members[0], "alice")
    cluster.await_same()
    cluster.kill(0)
    create(cluster.members[1], "bob")
    create(cluster.members[1], "dora")
    cluster.await_same()
    cluster.kill(1)
    cluster.kill(2)
    cluster.back(0)
    eventually(lambda: "nothing was changed" in at_home(cluster, 0, "recover").stderr, "the other nodes are lost", 30)
    assert json.loads(at_home(cluster, 0, "recover", "--yes", "--json").stdout) == {"recovered": True, "generation": 2}
    create(cluster.members[0], "bob")
    create(cluster.members[0], "carol")
    server = goes_on(cluster, 1)
    eventually(lambda: "herald cluster conflicts" in server.log_text(), "the merge reports its conflict")
    assert has(server, "carol") and has(server, "dora")
    listed = at_home(cluster, 1, "conflicts")
    assert listed.returncode == 0
    assert [line.split()[1:3] for line in listed.stdout.splitlines()] == [["create", "bob"]]
    heading, row = terminal_lines(cluster.folder, "cluster", "conflicts", "--data", cluster.options[1]["data"])
    assert heading.split()[:3] == ["TIME", "CHANGE", "SUBJECT"] and row.split()[2:4] == ["create", "bob"]
    lines = terminal_lines(cluster.folder, "cluster", "status", "--server", f"http://127.0.0.1:{server.http_port}")
    assert ", revision " in lines[0] and lines[1].split()[1:4] == ["coordinator", "voter", "revision"]
    assert (cluster.options[1]["data"] / "cluster" / "abandoned-1" / "state.db").stat().st_mode & 0o777 == 0o600
    [saved] = saved_databases(cluster, 1)
    assert saved["directory"].endswith("/cluster/abandoned-1") and saved["bytes"] > 100_000 and saved["reason"] == "rejoin"
    assert re.search(r"^saved: +\S+/abandoned-1, \d+ KiB, reason: rejoin$", status_of(cluster, 1), re.M)


@pytest.mark.long
def test_the_log_of_its_own_etcd_is_read_to_its_end(cluster):
    """Of two that are left, one stands still, and its etcd acknowledges to the other what it does not learn of."""
    cluster.kill(2)
    cluster.members[0].halt()
    create(cluster.members[1], "alice")
    cluster.kill(0)
    cluster.kill(1)
    cluster.back(0)
    assert not has(cluster.members[0], "alice")
    recover(cluster, 0)
    assert has(cluster.members[0], "alice")


@pytest.mark.long
def test_a_generation_that_cannot_be_noted_is_not_joined_yet(cluster):
    create(cluster.members[0], "alice")
    cluster.await_same()
    cluster.kill(1)
    cluster.kill(2)
    recover(cluster, 0)
    create(cluster.members[0], "bob")
    in_the_way = cluster.options[1]["data"] / "cluster" / "member.json.new"  # what is written lies there first
    in_the_way.unlink(missing_ok=True)  # it may have been killed while it wrote
    in_the_way.mkdir()
    server = cluster.back(1)
    for count in (1, 2):  # it is what it was, and tries again
        server.wait_log(msg="cannot join the later generation of the cluster yet", count=count, seconds=40)
        assert has(server, "alice") and not has(server, "bob")
    in_the_way.rmdir()
    eventually(lambda: cluster.is_ready(server), server.log_text, 60)
    assert has(server, "bob")


@pytest.mark.long
def test_of_two_the_second_goes_on_when_the_first_is_lost(start, tmp_path):
    """The first one decided alone."""
    two = Cluster(start, tmp_path)
    two.found()
    two.join()
    two.await_ready()
    create(two.members[0], "alice")
    two.await_same()
    two.kill(0)
    left = two.members[1]
    assert has(left, "alice")
    recover(two, 1)
    create(left, "bob")
    assert has(goes_on(two, 0), "bob")


@pytest.mark.long
def test_of_two_clusters_side_by_side_one_gives_way_when_it_is_stopped(start, tmp_path):
    """Somebody has recovered a member that was only cut off from the others."""
    with network(3) as machines:
        cluster = Spread.founded(start, tmp_path, machines)
        machines[0].pull()
        command = [*machines[0].under, str(binary().parent / "herald"), "cluster", "recover", "--yes",
                   "--data", str(cluster.options[0]["data"])]
        eventually(lambda: subprocess.run(command, capture_output=True, check=False).returncode == 0, "it is recovered", 60)
        cluster.members[0].wait_log("created a cluster", count=2, seconds=60)
        create(cluster.members[1], "alice")
        machines[0].mend()
        create(cluster.members[0], "bob")
        assert [has(server, "alice") for server in cluster.members] == [False, True, True]  # a majority is not left
        eventually(lambda: any("was recovered elsewhere" in server.log_text() for server in cluster.members[1:]), "it is told")
        cluster.kill(1)
        cluster.kill(2)
        for number in (1, 2):
            assert has(goes_on(cluster, number), "bob")
        eventually(lambda: all(has(server, "alice") for server in cluster.members), "the writes of the old majority are merged")


@pytest.mark.long
def test_a_majority_is_not_left_behind(cluster):
    cluster.kill(2)
    refused = at_home(cluster, 0, "recover", "--yes")
    assert refused.returncode == 1 and "nothing to recover" in refused.stderr


@pytest.mark.long
def test_the_member_with_the_most_changes_goes_on(cluster):
    cluster.join(cluster.new_token())
    cluster.await_ready()
    cluster.kill(0)
    create(cluster.members[1], "alice")
    cluster.await_same()
    cluster.kill(1)
    cluster.kill(2)
    cluster.back(0)
    eventually(lambda: "has more changes" in at_home(cluster, 0, "recover", "--yes").stderr, "it knows better", 30)
    recover(cluster, 3)
    eventually(lambda: has(cluster.members[0], "alice"), lambda: cluster.members[0].log_text(), 60)


@pytest.mark.long
def test_who_was_taken_out_while_away_learns_of_it(cluster):
    token = {"Authorization": "Bearer " + admin(cluster.members[0])}
    gone = cluster.number_of("s3")
    cluster.kill(gone)
    left = cluster.living()[0]
    assert ask(left, "DELETE", "/v1/cluster/members/s3", headers=token)[0] == 202
    eventually(lambda: len(cluster.status(left)["members"]) == 2, "it is no member any more")
    server = cluster.back(gone)
    assert server.wait_exit() == 0
    assert "was removed from the cluster" in server.log_text()

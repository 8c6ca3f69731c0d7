"""A cluster of two nodes, with one voter or with two."""

import pytest
from herald_harness import admin, eventually
from herald_harness.cluster import Cluster, Writer, ask, needs_etcd
from herald_harness.cluster_admin import at_home, await_status, goes_on, recover, status_of
from herald_harness.command import DONE, REFUSED, UNKNOWN, Command, herald_run, url

pytestmark = needs_etcd

ONE_VOTER = "s1 is the only voter, so writes stop while it is down"
TWO_VOTERS = "both nodes are voters, so writes stop while either is down"


def pair(start, tmp_path, voters=None):
    cluster = Cluster(start, tmp_path)
    cluster.found(voters=voters)
    cluster.join(voters=voters)
    cluster.await_voters(voters or 1)
    cluster.await_ready()
    eventually(lambda: cluster.told(1)["state"] == "follower", "the second node has reported that it is ready")
    cluster.admin = admin(cluster.members[0])
    return cluster


def command(cluster, *words):
    return herald_run(cluster.folder, "cluster", *words, "--server", url(cluster.members[0]), HERALD_TOKEN=cluster.admin)


def test_the_only_voter_is_named_and_cannot_be_removed(start, tmp_path):
    cluster = pair(start, tmp_path)
    eventually(lambda: "may be on only 1 node" in command(cluster, "status").stdout, "the status says what one voter means")
    done = command(cluster, "status")
    assert ONE_VOTER in done.stderr and "voters = 2" in done.stderr, done
    first_words = [line.split()[0] for line in done.stdout.splitlines()]
    assert first_words == ["cluster", "s1", "s2", "redundancy:", "election:", "s1"], done
    done = command(cluster, "transfer", "s2")
    assert (done.returncode, done.stdout) == (DONE, "s2 is the coordinator\n") and ONE_VOTER in done.stderr, done
    for words in (["leave"], ["remove", "s1"]):
        done = command(cluster, *words)
        assert done.returncode == REFUSED and "s1 is the only voter" in done.stderr, done
    Writer(cluster, "writer").make("ann")
    assert [cluster.role(number) for number in (0, 1)] == ["voter", "standby"]


def test_with_two_voters_a_recovery_keeps_every_acknowledged_write(start, tmp_path):
    cluster = pair(start, tmp_path, 2)
    assert TWO_VOTERS in command(cluster, "status").stderr
    writer = Writer(cluster, "user")
    writer.start()
    eventually(lambda: len(writer.made) >= 20, "both nodes accept writes")
    cluster.kill(0)
    recover(cluster, 1)
    for login, uuid in writer.stop().items():
        assert ask(cluster.members[1], "GET", f"/v1/identities?login={login}")[1]["uuid"] == uuid


@pytest.mark.long
def test_with_two_voters_the_first_node_acknowledges_nothing_alone(start, tmp_path):
    cluster = pair(start, tmp_path, 2)
    cluster.kill(1)
    assert ask(cluster.members[0], "POST", "/v1/identities", {"login": "ann"}, seconds=30)[0] == 503
    await_status(cluster, 0, "1 of 2 voters are unreachable (s2)")
    done = command(cluster, "remove", "s2")
    assert done.returncode == REFUSED and "no node can be removed without quorum" in done.stderr, done
    recover(cluster, 0)
    goes_on(cluster, 1)
    cluster.await_voters(2)
    Writer(cluster, "writer").make("bob")


@pytest.mark.long
@pytest.mark.parametrize("leaver", [0, 1])
def test_either_of_two_voters_can_be_removed(start, tmp_path, leaver):
    cluster = pair(start, tmp_path, 2)
    assert command(cluster, "remove", f"s{leaver + 1}").returncode == DONE
    assert cluster.members[leaver].wait_exit() == 0
    cluster.members[leaver] = None
    Writer(cluster, "writer").make("ann")
    eventually(lambda: len(cluster.status()["members"]) == 1, "the remaining node has read the list of nodes again")


@pytest.mark.long
@pytest.mark.parametrize("voters, risk", [(None, ONE_VOTER), (2, TWO_VOTERS)])
def test_the_status_has_a_notice_until_a_third_node_votes(start, tmp_path, voters, risk):
    cluster = pair(start, tmp_path, voters)
    await_status(cluster, 1, risk)
    assert "problems: none\n\nnotice two_nodes" in status_of(cluster, 1)
    cluster.join(voters=voters)
    cluster.await_voters(3)
    eventually(lambda: "two_nodes" not in status_of(cluster, 1), "the notice ends")
    assert command(cluster, "status").stderr == ""


@pytest.mark.long
def test_a_node_that_restarts_without_quorum_shows_the_cluster_id(start, tmp_path):
    cluster = pair(start, tmp_path, 2)
    cluster_id = cluster.status()["id"]
    cluster.kill(1)
    cluster.kill(0)
    cluster.back(0)
    assert eventually(lambda: "id" in (status := cluster.status()) and status, "the node responds")["id"] == cluster_id


@pytest.mark.long
def test_a_failed_recovery_reports_its_cause_and_can_be_repeated(start, tmp_path):
    cluster = pair(start, tmp_path, 2)
    cluster.kill(1)
    eventually(lambda: "nothing was changed" in at_home(cluster, 0, "recover").stderr, "a recovery is allowed", 30)
    obstacle = cluster.options[0]["data"] / "cluster" / "member.json.new"
    obstacle.mkdir()
    done = at_home(cluster, 0, "recover", "--yes")
    assert done.returncode == REFUSED and "member.json" in done.stderr, done
    obstacle.rmdir()
    recover(cluster, 0)


def survivor_without_etcd(start, tmp_path):
    cluster = Cluster(start, tmp_path)
    cluster.found()
    cluster.options.append(cluster._options() | {"data": tmp_path / "second", "etcd": tmp_path / "absent"})
    cluster.members.append(None)
    cluster.back(1, join_file=cluster.token)
    cluster.await_ready()
    cluster.kill(0)
    eventually(lambda: "nothing was changed" in at_home(cluster, 1, "recover").stderr, "a recovery is allowed", 30)
    return cluster


@pytest.mark.long
def test_a_recovery_that_waits_for_the_etcd_program_says_so(start, tmp_path):
    done = at_home(survivor_without_etcd(start, tmp_path), 1, "recover", "--yes", "--timeout", "5s")
    assert done.returncode == UNKNOWN and "keeps trying: etcd is not installed" in done.stderr, done


@pytest.mark.long
def test_the_outcome_is_unknown_if_the_server_dies_during_a_recovery(start, tmp_path, home):
    cluster = survivor_without_etcd(start, tmp_path)
    command = start.keep(Command(home, "cluster", "recover", "--yes", "--data", cluster.options[1]["data"]))
    cluster.members[1].wait_log(msg="cannot bootstrap the next generation of the cluster yet")
    cluster.kill(1)
    command.expect_exit(UNKNOWN)
    command.wait_err("outcome unknown")

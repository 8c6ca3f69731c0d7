"""Who coordinates a cluster: by each rule, changed while it runs; a chain of servers whose first one fails, and comes back;
and that nobody who comes back overwrites what was done without it."""

import contextlib
import itertools
import json
import os
import signal
import subprocess
import threading

import pytest
from herald_harness import Http, admin, binary, eventually
from herald_harness.cluster import Cluster, Writer, ask, needs_etcd
from herald_harness.command import DONE, REFUSED, herald_run, url
from herald_harness.faults import Spread
from herald_harness.network import network

pytestmark = needs_etcd


def coordinator(server):
    return ask(server, "GET", "/v1/cluster")[1]["coordinator"]


def await_coordinator(cluster, name):
    """All that are there see this one."""
    def is_agreed():
        with contextlib.suppress(OSError):  # A link that has just come up can reset a connection.
            return all(coordinator(server) == name for server in cluster.living())
    eventually(is_agreed, f"{name} coordinates", 30)


@pytest.mark.long
def test_the_rule_is_changed_while_it_runs(cluster):
    assert cluster.status()["election"] == "stable"
    for rule, name in [("bully", "s3"), ("rank", "s1"), ("chain s2 s3", "s2"), ("stable", "s2")]:
        assert cluster.elect(rule).status in (200, 201)
        await_coordinator(cluster, name)
        eventually(lambda rule=rule: cluster.status()["election"] == rule.split()[0], f"{rule} holds")
        details = cluster.status()
        assert details.get("chain") == (["s2", "s3"] if rule.startswith("chain") else None)
        assert len({int(one["number"]) for one in details["members"]}) == 3
    refused = cluster.elect("chief")
    assert refused.status == 422 and "stable, bully, random, rank, or chain" in refused.json["detail"]
    shown = subprocess.run([str(binary().parent / "herald"), "cluster", "status", "--server",
                            f"http://127.0.0.1:{cluster.members[0].http_port}"], capture_output=True, text=True, check=True)
    assert "coordinator s2 (stable)" in shown.stdout
    assert shown.stdout.endswith("the lowest rank succeeds it\n    s1 has rank 1; s2 has rank 2; s3 has rank 3\n")


@pytest.mark.long
def test_the_role_is_given_by_a_command_and_the_rule_stays(cluster, home):
    server = cluster.members[0]
    token = admin(server)

    def transfer(name):
        return herald_run(home, "cluster", "transfer", name, HERALD_SERVERS=url(server), HERALD_TOKEN=token)

    def rule():
        with Http(server) as http:
            return http.get("/v1/settings/cluster.election", token=token).body.decode()
    for name in ("s3", "s3", "s1"):
        done = transfer(name)
        assert (done.returncode, done.stdout) == (DONE, f"{name} is the coordinator\n"), done.stderr
        await_coordinator(cluster, name)
        assert "setting_absent" in rule()
    assert cluster.elect("chain s1 s2 s3").status == 201
    assert transfer("s2").returncode == DONE and rule() == "chain s2 s1 s3"
    await_coordinator(cluster, "s2")
    assert cluster.elect("rank").status == 200
    await_coordinator(cluster, "s1")
    refused = transfer("s2")
    assert refused.returncode == REFUSED and "cluster.election is rank" in refused.stderr and rule() == "rank"
    cluster.kill(cluster.number_of("s3"))
    eventually(lambda: "s3 is offline" in transfer("s3").stderr, "it cannot coordinate")
    assert "s4 is not in the cluster" in transfer("s4").stderr


@pytest.mark.long
def test_a_chain_of_servers_fails_over_and_back_and_loses_nothing(cluster):
    number = cluster.number_of
    assert cluster.elect("chain s1 s2 s3").status == 201
    await_coordinator(cluster, "s1")
    writer = Writer(cluster, "written-")
    writer.start()
    names = {name: number(name) for name in ("s1", "s2", "s3")}
    cluster.kill(names["s3"])  # another one than the first: nothing changes
    await_coordinator(cluster, "s1")
    cluster.back(names["s3"])
    cluster.await_ready()
    cluster.kill(names["s1"])  # the first: the next one in the chain
    await_coordinator(cluster, "s2")
    without = len(writer.made)
    eventually(lambda: len(writer.made) > without + 20, "accounts are made without the first", 60)
    cluster.back(names["s1"])  # it gets the role back, and takes what was done without it
    await_coordinator(cluster, "s1")
    made = writer.stop()
    cluster.await_same()
    cluster.stop()
    rolls = cluster.rolls()
    assert rolls[0] == rolls[1] == rolls[2]
    assert {row[3] for row in rolls[0]["accounts"]} == set(made)


@pytest.mark.long
def test_a_split_heals_in_favour_of_what_was_acknowledged(start, tmp_path):
    with network(3) as machines:
        cluster = Spread.founded(start, tmp_path, machines)
        assert cluster.elect("chain s1").status == 201
        await_coordinator(cluster, "s1")
        first = cluster.members[cluster.number_of("s1")]
        others = [server for server in cluster.members if server is not first]
        machines[cluster.members.index(first)].pull()
        cut = threading.Thread(target=lambda: answers.append(  # on its own machine, for nobody else reaches it
            create_on(machines[cluster.members.index(first)], first, "both")))
        answers = []
        cut.start()
        eventually(lambda: coordinator(others[0]) == "s2", "the others have another coordinator", 30)
        made = {}
        eventually(lambda: made.update(ask(others[0], "POST", "/v1/identities", {"login": "both", "name": "Here"})[1]) or
                   "uuid" in made, "an account is made on the side of the majority", 30)
        cut.join()
        assert answers == ["503"]  # it never said that it was done
        machines[cluster.members.index(first)].mend()
        await_coordinator(cluster, "s1")
        cluster.await_same()
        for server in cluster.members:
            assert ask(server, "GET", "/v1/identities?login=both")[1]["uuid"] == made["uuid"]


def create_on(machine, server, login):
    """Asked on that machine itself: the status."""
    return subprocess.run([*machine.under, "curl", "-s", "-o", os.devnull, "-w", "%{http_code}", "-H",
                           "Content-Type: application/json", "-d", json.dumps({"login": login}),
                           f"http://{server.host}:{server.http_port}/v1/identities"],
                          capture_output=True, text=True, check=False).stdout


@pytest.mark.long
def test_of_two_that_believe_to_coordinate_one_is_obeyed(cluster):
    assert cluster.elect("rank").status == 201
    await_coordinator(cluster, "s1")
    first = cluster.members[cluster.number_of("s1")]
    first.halt()
    others = [server for server in cluster.members if server is not first]
    eventually(lambda: all(coordinator(server) == "s2" for server in others), "another one coordinates", 30)
    with Http(others[0]) as http:
        assert http.request("POST", "/v1/cluster/tokens", token=admin(others[0])).status == 201
    first.signal(signal.SIGCONT)  # it goes on in the middle of a turn, as if it still had the role
    seen = [coordinator(server) for server, _ in itertools.product(cluster.members, range(20))]
    assert set(seen) <= {"s1", "s2", ""}
    await_coordinator(cluster, "s1")
    assert [member["role"] for member in cluster.status()["members"]] == ["voter"] * 3


@pytest.mark.long
def test_a_standby_decides_for_a_member_that_stays_away(start, tmp_path):
    cluster = Cluster(start, tmp_path)
    founder = cluster.found(replace_after="5s")
    cluster.grow(3)
    cluster.await_voters(3)
    with Http(founder) as http:
        token = http.request("POST", "/v1/cluster/tokens", token=admin(founder)).json["token"]
    (tmp_path / "token").write_text(token, encoding="utf-8")
    (tmp_path / "token").chmod(0o600)
    cluster.join(tmp_path / "token")
    cluster.await_ready()

    def roles():
        return {member["name"]: member["role"] for member in cluster.status(founder)["members"]}
    eventually(lambda: roles() == {"s1": "voter", "s2": "voter", "s3": "voter", "s4": "standby"}, "the fourth stands by")
    number = cluster.number_of("s3")
    cluster.kill(number)
    eventually(lambda: roles() == {"s1": "voter", "s2": "voter", "s3": "standby", "s4": "voter"}, "it is replaced", 60)
    cluster.kill(cluster.number_of("s2"))  # which only three that decide survive
    eventually(lambda: ask(founder, "POST", "/v1/identities", {"login": "here"})[0] in (201, 409), "accounts are made", 30)
    cluster.back(number)
    cluster.await_ready()
    assert roles()["s3"] == "standby"


def test_a_coordinator_that_dies_is_missed_at_once(cluster):
    """By those who were linked with it: they do not wait until its lease has ended."""
    first = cluster.number_of("s1")
    others = [server for number, server in enumerate(cluster.members) if number != first]
    eventually(lambda: sum(server.links() for server in cluster.members) == 4, "one tree")
    cluster.kill(first)
    eventually(lambda: any(server.count_log(msg="the coordinator has stopped responding") for server in others),
               lambda: "one of them looks after it\n" + "\n\n".join(server.log_text()[-2000:] for server in others))
    eventually(lambda: all(coordinator(server) == "s2" for server in others), "another one coordinates")

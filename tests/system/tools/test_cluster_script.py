"""Tests scripts/cluster as docs/cluster/cluster.md uses it. Runs scripts/cluster.py directly, to skip the build."""

import json
import os
import re
import subprocess
import sys

import pytest
from herald_harness import binary, eventually, needs
from herald_harness.command import DONE, herald_run
from herald_harness.server import ROOT, reserve_ports


pytestmark = needs.mark(needs.etcd)


@pytest.fixture
def play(tmp_path):
    """Yields a function that runs a command of the script. Stops the cluster after the test."""
    environment = os.environ | {"CLUSTER_FOLDER": str(tmp_path / "cluster"), "CLUSTER_PORT": str(reserve_ports(60)),
                                "HERALDD": str(binary())}

    def command(*words, status=0, stdout=subprocess.PIPE):
        done = subprocess.run([sys.executable, "-B", str(ROOT / "scripts" / "cluster.py"), *words], env=environment,
                              text=True, stdout=stdout, stderr=subprocess.PIPE, timeout=120, check=False)
        output = (done.stdout or "") + done.stderr
        assert done.returncode == status, output
        return output
    yield command
    command("down")
    assert not (tmp_path / "cluster").exists()


@pytest.mark.long
def test_a_member_is_killed_and_the_others_go_on(play, tmp_path):
    assert "no cluster exists" in play("add", status=1)
    said = play("up", "3")
    servers = re.search(r"HERALD_SERVERS=(\S+)", said)[1]
    token = herald_run(tmp_path, *re.search(r"HERALD_TOKEN=\$\(build/herald (.*)\)", said)[1].split()).stdout.strip()
    assert herald_run(tmp_path, "create", "alice", "--password", "wonderland", HERALD_TOKEN=token,
                      HERALD_SERVERS=servers).returncode == DONE
    assert "a cluster already exists" in play("up", status=1)
    assert "node 1 was killed" in play("kill", "1")
    assert "not running" in play("kill", "1", status=1)
    assert herald_run(tmp_path, "lookup", "alice", HERALD_TOKEN=token, HERALD_SERVERS=servers).returncode == DONE
    assert herald_run(tmp_path, "create", "bob", HERALD_TOKEN=token, HERALD_SERVERS=servers).returncode == DONE
    assert re.search("node 1: .* not running", play("status"))
    eventually(lambda: re.search(r"s1 +offline", play("status")), "the other nodes report s1 as offline")
    assert "node 1 was restarted" in play("heal")
    first = servers.split(",")[0]
    assert herald_run(tmp_path, "lookup", "bob", HERALD_TOKEN=token, HERALD_SERVERS=first).returncode == DONE
    said = play("add")
    assert "node 4 is ready at" in said
    assert herald_run(tmp_path, "lookup", "bob", HERALD_TOKEN=token, HERALD_SERVERS=said.split()[-1]).returncode == DONE


@pytest.mark.long
def test_its_numbers_are_the_names_of_the_cluster(play, tmp_path):
    servers = re.search(r"HERALD_SERVERS=(\S+)", play("up", "3"))[1].split(",")

    def names():
        known = json.loads(herald_run(tmp_path, "cluster", "status", "--json", "--data", tmp_path / "cluster/1/data").stdout)
        return {member["name"]: member["http"] for member in known["members"]}

    def remove(name):
        data = tmp_path / "cluster" / "1" / "data"
        token = herald_run(tmp_path, "admin", "token", "add", "test", "--data", data).stdout.split()[-1]
        done = herald_run(tmp_path, "cluster", "remove", name, HERALD_SERVERS=servers[0], HERALD_TOKEN=token)
        assert done.returncode == DONE, done.stderr
        eventually(lambda: name not in names(), f"{name} has left the cluster")
    assert names() == {f"s{number}": server.removeprefix("http://") for number, server in enumerate(servers, 1)}
    play("kill", "2")
    remove("s2")
    assert "node 2 was removed from the cluster" in play("heal")
    assert play("heal") == ""
    assert "node 2 is ready at" in play("add")


@pytest.mark.long
def test_more_members_than_the_first_token_lets_in(play):
    assert "at least one node" in play("up", "0", status=1)
    assert "The 4-node cluster is ready" in play("up", "4")
    assert play("status").count("process ") == 4


def test_a_closed_pipe_causes_no_traceback_and_the_work_is_finished(play):
    reader, writer = os.pipe()
    os.close(reader)
    with open(writer, "wb") as pipe:
        assert play("up", "1", stdout=pipe) == ""
        assert play("status", stdout=pipe) == ""
    assert "process " in play("status")

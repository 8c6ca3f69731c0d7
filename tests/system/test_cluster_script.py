"""scripts/cluster, as README and docs/cluster.md have it typed: its Python part, for the shell's builds everything."""

import json
import os
import re
import shutil
import subprocess
import sys
from pathlib import Path

import pytest
from herald_harness import binary, eventually
from herald_harness.command import DONE, herald_run
from herald_harness.server import reserve_ports

ROOT = Path(__file__).resolve().parents[2]

pytestmark = pytest.mark.skipif(not (os.environ.get("HERALD_ETCD") or shutil.which("etcd")),
                                reason="there is no etcd: tests/house/etcd.py fetches one")


@pytest.fixture
def play(tmp_path):
    """Runs one of its commands. What runs at the end is stopped by it, too."""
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


def test_a_member_is_killed_and_the_others_go_on(play, tmp_path):
    assert "there is no cluster yet" in play("add", status=1)
    said = play("up", "3")
    servers = re.search(r"HERALD_SERVERS=(\S+)", said)[1]
    assert herald_run(tmp_path, "create", "alice", "--password", "wonder", HERALD_SERVERS=servers).returncode == DONE
    assert "there is a cluster already" in play("up", status=1)
    assert "member 1 is dead" in play("kill", "1")
    assert "not running" in play("kill", "1", status=1)
    assert herald_run(tmp_path, "lookup", "alice", HERALD_SERVERS=servers).returncode == DONE
    assert herald_run(tmp_path, "create", "bob", HERALD_SERVERS=servers).returncode == DONE
    assert re.search("member 1: .* not running", play("status"))
    eventually(lambda: re.search(r"s1 +away", play("status")), "the others have noticed")
    assert "member 1 is back" in play("heal")
    first = servers.split(",")[0]
    assert herald_run(tmp_path, "lookup", "bob", HERALD_SERVERS=first).returncode == DONE
    said = play("add")
    assert "member 4 serves at" in said
    assert herald_run(tmp_path, "lookup", "bob", HERALD_SERVERS=said.split()[-1]).returncode == DONE


def test_its_numbers_are_the_names_of_the_cluster(play, tmp_path):
    servers = re.search(r"HERALD_SERVERS=(\S+)", play("up", "3"))[1].split(",")

    def names():
        known = json.loads(herald_run(tmp_path, "cluster", "status", "--json", HERALD_SERVERS=servers[0]).stdout)
        return {member["name"]: member["http"] for member in known["members"]}

    def remove(name):
        data = tmp_path / "cluster" / "1" / "data"
        token = herald_run(tmp_path, "admin", "token", "add", "test", "--data", data).stdout.split()[-1]
        done = herald_run(tmp_path, "cluster", "remove", name, HERALD_SERVERS=servers[0], HERALD_TOKEN=token)
        assert done.returncode == DONE, done.stderr
        eventually(lambda: name not in names(), f"{name} is no member any more")
    assert names() == {f"s{number}": server.removeprefix("http://") for number, server in enumerate(servers, 1)}
    play("kill", "2")
    remove("s2")
    assert "member 2 was taken out meanwhile" in play("heal")
    assert play("heal") == ""
    assert "member 2 serves at" in play("add")


def test_more_members_than_the_first_token_lets_in(play):
    assert "at least one member" in play("up", "0", status=1)
    assert "4 members serve" in play("up", "4")
    assert play("status").count("process ") == 4


def test_a_closed_pipe_causes_no_traceback_and_the_work_is_finished(play):
    reader, writer = os.pipe()
    os.close(reader)
    with open(writer, "wb") as pipe:
        assert play("up", "1", stdout=pipe) == ""
        assert play("status", stdout=pipe) == ""
    assert "process " in play("status")

"""What becomes of a cluster in years: its machines get other addresses, and one server is enough again. Real processes."""

import os
import shlex
import shutil
import signal
import subprocess
import threading
from pathlib import Path

import pytest
from herald_harness import admin, binary, eventually, needs, reserve_port
from herald_harness.backups import restore
from herald_harness.cluster import Cluster, ask, await_tree, needs_etcd
from herald_harness.cluster_admin import addresses, remove
from herald_harness.command import DONE, herald_run
from herald_harness.faults import Named, Spread
from herald_harness.freezer import halt
from herald_harness.network import network
from herald_harness.replicas import call_etcd
from herald_harness.server import arguments, membership, run

pytestmark = needs_etcd


@pytest.fixture
def cluster(start, tmp_path):
    made = Cluster(start, tmp_path)
    made.found()
    return made


def create(server, login):
    status, answer = ask(server, "POST", "/v1/identities", {"login": login})
    assert status == 201, answer


def has(server, login):
    return ask(server, "GET", f"/v1/identities?login={login}")[0] == 200


def clock_of(server):
    status = ask(server, "GET", "/v1/cluster")[1]
    return f"{status['epoch']}.{status['clock']}"


def at_home(cluster, number, *words):
    """`herald cluster` on the machine of that member."""
    command = [str(binary().parent / "herald"), "cluster", *words, "--data", str(cluster.options[number]["data"])]
    return subprocess.run(command, capture_output=True, text=True, check=False)


def move(cluster, number, **more):
    """It is started at another address; who it is stands in its folder."""
    cluster.options[number]["cluster"] = membership()["cluster"]
    return cluster.back(number, **more)


@pytest.mark.long
def test_a_member_with_another_address_is_the_same_member(cluster):
    cluster.grow(3)
    cluster.await_voters(3)
    name = next(name for name, address in addresses(cluster).items() if address == cluster.options[1]["cluster"])
    create(cluster.members[1], "alice")
    cluster.kill(1)
    create(cluster.members[0], "bob")
    moved = move(cluster, 1)
    cluster.await_ready()
    assert has(moved, "alice") and has(moved, "bob")
    eventually(lambda: addresses(cluster)[name] == cluster.options[1]["cluster"], "the others know where it is")
    assert len(addresses(cluster)) == 3
    cluster.kill(0)  # those that are left need its vote
    cluster.await_ready()
    create(cluster.members[2], "carol")
    assert {member["role"] for member in cluster.status(moved)["members"]} == {"voter"}


def clone(cluster, number):
    """The options of a machine with a copy of what that member has, at an address of its own."""
    data = cluster.folder / "clone"
    shutil.copytree(cluster.options[number]["data"], data, ignore=shutil.ignore_patterns("lock", "*.sock", "*.new"))
    return cluster._options() | {"data": data}


def name_of(cluster, number):
    return next(name for name, address in addresses(cluster).items() if address == cluster.options[number]["cluster"])


@pytest.mark.parametrize("count", [1, 3])
@pytest.mark.long
def test_a_clone_of_a_member_is_told_that_it_runs_elsewhere(cluster, count):
    cluster.grow(count)
    cluster.await_voters(count)
    name, last = name_of(cluster, count - 1), cluster.options[count - 1]
    twin = clone(cluster, count - 1)
    for _ in range(2):  # it remembers nothing of the first time
        done = run(**twin)
        assert done.returncode == 1 and f"({name}) is already running at {last['cluster']}," in done.stderr, done
    eventually(lambda: f"started at {twin['cluster']}" in next(member.get("trouble", "") for member in cluster.status()["members"]
                                                               if member["name"] == name), "it says so")
    cluster.members[count - 1].wait_log('msg="a copy of this node\'s data was started at ')
    if count == 3:
        cluster.kill(0)
        cluster.await_ready()
    create(cluster.members[-1], "alice")


@pytest.mark.long
def test_of_a_member_and_its_clone_that_start_at_once_the_member_stays(cluster, start):
    cluster.grow(3)
    cluster.await_voters(3)
    twin = clone(cluster, 2)
    cluster.kill(2)
    refused = []
    second = threading.Thread(target=lambda: refused.append(run(**twin)))
    second.start()
    cluster.back(2)
    second.join()
    assert refused[0].returncode == 1 and f"already running at {cluster.options[2]['cluster']}," in refused[0].stderr, refused
    cluster.await_ready()
    cluster.kill(0)
    create(cluster.members[2], "alice")


@pytest.mark.long
def test_a_clone_takes_the_place_of_a_member_that_is_off_and_then_that_one_is_told(cluster):
    """What it has is older than what the member had promised to the others."""
    cluster.grow(3)
    cluster.await_voters(3)
    before = clone(cluster, 2)
    status, answer = ask(cluster.members[2], "POST", "/v1/identities", {"login": "alice"}, {"Herald-Write-Concern": "all"})
    assert status == 201, answer
    create(cluster.members[2], "bob")  # who knows of her knows that alice was on the disk
    clock = cluster.status(cluster.members[2])["clock"]  # another may not have bob yet
    eventually(lambda: {member["clock"] for member in cluster.status()["members"]} == {clock}, "the others know how far it is")
    cluster.kill(2)
    old, cluster.options[2] = cluster.options[2], before
    taken = cluster.back(2)
    taken.wait_log(msg="this node's data is older than it last reported (a copy, or a disk that was rolled back); catching "
                       "up from the other nodes")
    cluster.await_ready()
    eventually(lambda: before["cluster"] in addresses(cluster).values(), "the others know where it is")
    cluster.await_voters(3)
    assert has(taken, "alice") and len(addresses(cluster)) == 3
    done = run(**old)
    assert done.returncode == 1 and f"already running at {before['cluster']}," in done.stderr, done
    cluster.kill(0)
    create(taken, "carol")


@pytest.mark.long
def test_a_member_stops_when_its_clone_came_while_it_stood_still(cluster):
    cluster.grow(3)
    cluster.await_voters(3)
    twin, frozen = clone(cluster, 2), cluster.members[2]
    machine = [frozen.process.pid, *frozen.children()]
    assert len(machine) > 1, "The node runs etcd."
    for pid in machine:
        halt(pid)
    cluster.options[2] = twin
    try:
        cluster.back(2)
        eventually(lambda: twin["cluster"] in addresses(cluster).values(), "the others know where it is")
    finally:
        for pid in machine:
            os.kill(pid, signal.SIGCONT)
    assert frozen.wait_exit() == 0
    assert f"already running at {twin['cluster']}," in frozen.log_text()
    cluster.await_ready()
    cluster.await_voters(3)
    cluster.kill(0)
    create(cluster.members[2], "alice")


@pytest.mark.long
def test_a_machine_whose_address_was_changed_finds_the_new_one_by_itself(start, tmp_path):
    with network(3) as machines:
        spread = Spread.founded(start, tmp_path, machines)
        spread.kill(1)
        machines[1].readdress("10.77.0.12")
        spread.options[1] |= spread.options_at(machines[1])
        del spread.options[1]["cluster"]
        spread.back(1)
        spread.await_ready()
        eventually(lambda: "10.77.0.12:3782" in addresses(spread).values(), "the others know where it is")
        spread.kill(0)
        spread.await_ready()
        create(spread.members[2], "alice")


@pytest.mark.long
def test_members_with_names_need_nobody_when_all_addresses_change(start, tmp_path):
    with network(3) as machines:
        named = Named.founded(start, tmp_path, machines)
        create(named.members[1], "alice")
        for number, machine in enumerate(machines):
            named.kill(number)
            machine.readdress(f"10.77.0.{number + 11}")
        for number in range(3):
            named.options[number] |= named.named(number)
            named.back(number)
        named.await_ready()
        assert has(named.members[0], "alice")
        create(named.members[2], "bob")
        await_tree(named)
        assert set(addresses(named).values()) == {f"alpha{number}:3782" for number in range(3)}


@pytest.mark.long
def test_a_follower_is_told_where_the_one_that_decides_is(cluster):
    """Of two, the second asks the etcd of the first, and knows nobody else."""
    cluster.join()
    cluster.await_ready()
    cluster.kill(0)
    mark = cluster.members[1].log_length()
    move(cluster, 0)
    cluster.members[1].wait_log(msg="the cluster has quorum again", after=mark)
    cluster.await_ready()
    create(cluster.members[1], "alice")


@pytest.mark.long
def test_all_members_with_other_addresses_find_each_other_by_a_file(cluster):
    cluster.grow(3)
    cluster.await_voters(3)
    create(cluster.members[0], "alice")
    cluster.kill(0)
    create(cluster.members[1], "bob")
    cluster.await_same()
    cluster.kill(1)
    cluster.kill(2)
    move(cluster, 0)
    for number in (1, 2):
        move(cluster, number, join_file=cluster.token)
    eventually(lambda: "has more changes" in at_home(cluster, 0, "recover").stderr, "it has found the others", 30)
    recover(cluster, 1, 2)
    for server in cluster.members:
        eventually(lambda server=server: cluster.is_ready(server), server.log_text, 60)
        assert has(server, "alice") and has(server, "bob")
    cluster.await_voters(3)
    assert sorted(addresses(cluster).values()) == sorted(options["cluster"] for options in cluster.options)
    create(cluster.members[2], "carol")


def leave(cluster, number):
    server = cluster.members[number]
    command = [str(binary().parent / "herald"), "cluster", "leave", "--server", f"http://127.0.0.1:{server.http_port}"]
    done = subprocess.run(command, capture_output=True, text=True, check=False,
                          env=os.environ | {"HERALD_TOKEN": admin(cluster.members[0])})
    assert done.returncode == 0, done.stderr
    assert server.wait_exit() == 0, server.log_text()
    cluster.members[number] = None


def alone(cluster, start, number, **more):
    """A server by itself with what that member had: there is no etcd for it."""
    options = cluster.options[number] | {"etcd": "/nowhere/etcd", **more}
    del options["cluster"]
    return start(**options)


@pytest.mark.parametrize("first", ["removed", "joined"])
@pytest.mark.long
def test_a_machine_with_a_new_disk_comes_back_at_its_old_address(cluster, first):
    """Whether the old member is removed before, as it should be, or somebody thinks of it afterwards."""
    cluster.grow(3)
    cluster.await_voters(3)
    create(cluster.members[2], "alice")
    name = next(name for name, address in addresses(cluster).items() if address == cluster.options[2]["cluster"])
    cluster.kill(2)
    shutil.rmtree(cluster.options[2]["data"])
    if first == "removed":
        remove(cluster, name)
    new = cluster.back(2, join_file=cluster.new_token())
    cluster.await_ready()
    if first == "joined":
        remove(cluster, name)
    cluster.await_voters(3)
    assert has(new, "alice") and len(addresses(cluster)) == 3
    cluster.kill(0)  # those that are left need its vote
    eventually(lambda: ask(new, "POST", "/v1/identities", {"login": "bob"})[0] in (201, 409), "they go on", 60)


@pytest.mark.long
def test_a_machine_that_dies_while_it_joins_repeats_its_command(cluster):
    """With a token for one machine, which it has used."""
    token, home = cluster.new_token(), cluster.folder / "member1"
    cluster.options.append(cluster._options() | {"data": home})
    cluster.members.append(None)
    command = [str(binary()), *arguments(cluster.options[1] | {"join_file": token})]
    with subprocess.Popen(command, stderr=subprocess.DEVNULL) as process:
        try:
            eventually(lambda: len(addresses(cluster)) == 2, "it is let in")
        finally:
            process.kill()
    joined = cluster.back(1, join_file=token)
    cluster.await_ready()
    create(joined, "alice")
    assert len(addresses(cluster)) == 2  # and not once more


@pytest.mark.long
def test_when_three_nodes_become_two_both_keep_voting(cluster):
    cluster.grow(3)
    cluster.await_voters(3)
    gone = cluster.number_of("s3")
    remove(cluster, "s3")
    assert cluster.members[gone].wait_exit() == 0
    cluster.members[gone] = None
    create(cluster.living()[0], "alice")
    cluster.await_same()
    assert [member["role"] for member in cluster.status()["members"]] == ["voter", "voter"]


@pytest.mark.long
def test_when_the_last_member_leaves_it_is_a_server_by_itself(cluster, start):
    cluster.join()
    cluster.await_ready()
    create(cluster.members[1], "alice")
    seen = clock_of(cluster.members[1])
    leave(cluster, 1)
    eventually(lambda: len(cluster.status()["members"]) == 1, "one is left")
    create(cluster.members[0], "bob")
    token = {"Authorization": "Bearer " + admin(cluster.members[0])}
    status, answer = ask(cluster.members[0], "DELETE", "/v1/cluster/members/s1", headers=token)
    assert status == 409 and "herald cluster leave" in answer["detail"], answer
    leave(cluster, 0)
    for _ in range(2):
        server = alone(cluster, start, 0)
        assert [ask(server, "GET", f"/v1/identities?login={login}", headers={"Herald-Clock": seen})[0]
                for login in ("alice", "bob")] == [200, 200]
        assert ask(server, "GET", "/v1/cluster")[1]["code"] == "not_in_a_cluster"
        server.stop()
    assert not (cluster.options[0]["data"] / "cluster").exists()
    cluster.back(0)  # and a cluster begins with it again
    create(cluster.members[0], "carol")


def relabelled(folder, version):
    """An etcd that says that it is of the version in that folder."""
    folder.mkdir()
    program, etcd = folder / "etcd", needs.etcd()
    program.write_text(f"""#!/bin/sh
[ "$1" = --version ] && exec sed 's/^/etcd Version: /' {shlex.quote(str(folder))}/version
exec {shlex.quote(etcd)} "$@"
""")
    program.chmod(0o755)
    (folder / "version").write_text(f"{version}\n")
    return str(program)


class Relabelled(Cluster):
    """Each member with an etcd of its own."""
    version = "3.5.16"  # The next node gets this version.

    def _options(self):
        return super()._options() | {"etcd": relabelled(self.folder / f"etcd{len(self.options)}", self.version)}


def install(cluster, number, version):
    """Its server finds that etcd when it starts."""
    cluster.kill(number)
    (Path(cluster.options[number]["etcd"]).parent / "version").write_text(f"{version}\n")
    return cluster.back(number)


def recover(cluster, *numbers):
    """Of several voters, the one that ran longest can have more in its log, and the others then refuse."""
    eventually(lambda: any(at_home(cluster, number, "recover", "--yes").returncode == 0 for number in numbers),
               lambda: at_home(cluster, numbers[0], "recover").stderr, 30)


def test_a_new_cluster_takes_the_installed_etcd_and_admits_only_that_minor_version(start, tmp_path):
    cluster = Relabelled(start, tmp_path)
    cluster.version = "3.6.14"
    cluster.found()
    cluster.join()
    cluster.await_ready()
    create(cluster.members[1], "alice")
    refused = run(data=tmp_path / "other", listen="127.0.0.1:0", http="127.0.0.1:0", join_file=cluster.token,
                  **membership() | {"etcd": relabelled(tmp_path / "older", "3.5.16")})
    assert refused.returncode == 1 and "this machine has etcd 3.5.16, but the cluster uses 3.6" in refused.stderr, refused


def test_etcd_3_7_is_refused_before_a_new_cluster_has_any_files(tmp_path):
    refused = run(data=tmp_path / "data", listen="127.0.0.1:0", http="127.0.0.1:0",
                  **membership() | {"etcd": relabelled(tmp_path / "newer", "3.7.0")})
    assert refused.returncode == 1 and "is etcd 3.7.0, and Herald works with 3.5 and 3.6" in refused.stderr, refused
    assert not list(tmp_path.glob("data/state.db")) + list(tmp_path.glob("data/cluster"))


@pytest.mark.long
@pytest.mark.parametrize("origin", ["single server", "backup of a cluster with etcd 3.5"])
def test_existing_data_becomes_a_cluster_with_etcd_3_6(start, home, tmp_path, origin):
    data = tmp_path / "data"
    old = start(data=data) if origin == "single server" else Cluster(start, tmp_path / "old").found(tmp_path / "old")
    create(old, "alice")
    if origin != "single server":
        assert herald_run(home, "backup", tmp_path / "old.backup", "--data", old.directory).returncode == DONE
        restore(home, tmp_path / "old.backup", data)
    old.stop()
    cluster = Relabelled(start, tmp_path)
    cluster.version = "3.6.14"
    cluster.found(data)
    cluster.grow(3)
    cluster.await_voters(3)
    assert all(has(server, "alice") for server in cluster.members)


@pytest.mark.long
def test_all_members_go_over_to_another_etcd_together(start, tmp_path):
    cluster = Relabelled.of_three(start, tmp_path)
    create(cluster.members[0], "alice")
    first = install(cluster, 0, "3.6.1")  # it goes on by the others', and an etcd of theirs is not mixed with it
    first.wait_log("this machine has etcd 3.6.1, but the cluster uses 3.5", msg="etcd was not started")
    cluster.await_ready()
    create(first, "bob")
    cluster.await_same()
    for number in (1, 2):
        install(cluster, number, "3.6.1")
    assert all(has(server, "bob") for server in cluster.members)
    recover(cluster, 1, 2, 0)
    for server in cluster.members:
        eventually(lambda server=server: cluster.is_ready(server), server.log_text, 60)
    cluster.await_voters(3)
    create(first, "carol")
    cluster.await_same()
    assert all(has(server, login) for server in cluster.members for login in ("alice", "bob", "carol"))
    back = install(cluster, 2, "3.5.16")  # nor the other way round
    back.wait_log("this machine has etcd 3.5.16, but the cluster uses 3.6", msg="etcd was not started")


@pytest.mark.long
def test_a_standby_with_another_etcd_holds_up_nobody(start, tmp_path):
    cluster = Relabelled(start, tmp_path)
    cluster.found()
    cluster.join()
    cluster.await_ready()
    install(cluster, 1, "3.6.1")  # it would be the first of those that are to decide
    cluster.join()
    cluster.join(cluster.new_token())
    cluster.await_ready()
    cluster.await_voters(3)
    assert cluster.role(1) == "standby"
    cluster.kill(0)
    eventually(lambda: ask(cluster.members[1], "POST", "/v1/identities", {"login": "alice"})[0] in (201, 409), "they go on", 30)


@pytest.mark.long
def test_a_cluster_of_one_goes_over_to_another_etcd(start, tmp_path):
    cluster = Relabelled(start, tmp_path)
    cluster.found()
    create(cluster.members[0], "alice")
    server = install(cluster, 0, "3.6.1")
    assert has(server, "alice")
    recover(cluster, 0)
    cluster.await_ready()
    create(server, "bob")


@pytest.mark.long
def test_a_copy_that_goes_on_alone_locks_out_nobody(cluster, start):
    """Its clients have seen changes of the others, which it does not have."""
    cluster.join()
    cluster.await_ready()
    leave(cluster, 1)
    create(cluster.members[0], "alice")
    seen = clock_of(cluster.members[0])
    shutil.rmtree(cluster.options[1]["data"] / "cluster")
    server = alone(cluster, start, 1)
    assert ask(server, "GET", "/v1/identities?login=alice", headers={"Herald-Clock": seen})[0] == 404
    create(server, "alice")


@pytest.mark.long
def test_an_etcd_learner_that_belongs_to_no_node_does_not_block_new_voters(start, tmp_path):
    """A request to add a learner can time out and still take effect, and the coordinator may then choose another node."""
    cluster = Cluster(start, tmp_path)
    founder = cluster.found()
    url = f"https://127.0.0.1:{reserve_port()}".encode()

    def has_learner():
        return url in call_etcd(founder, "Cluster/MemberList", b"")

    def add_learner():
        call_etcd(founder, "Cluster/MemberAdd", b"\x0a" + bytes([len(url)]) + url + b"\x10\x01")
        return has_learner()
    eventually(add_learner, "etcd has the learner")
    cluster.grow(3)
    cluster.await_voters(3)
    assert not has_learner()

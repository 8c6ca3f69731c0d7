"""Members that go on by themselves when the others are away, and come together again: real processes, on machines of their
own. Nobody's change is lost: what both sides can have is in the roll, the rest is listed with both values."""

import json

import pytest
from herald_harness import admin, eventually
from herald_harness.cluster import Cluster, ask, needs_etcd
from herald_harness.command import herald_run
from herald_harness.disk import SlowDisk
from herald_harness.network import network
from herald_harness.survival import Surviving

pytestmark = needs_etcd


def create(server, login, name=""):
    """Asked again while it is not known whether it was done."""
    def made():
        status, answer = ask(server, "POST", "/v1/identities", {"login": login, "name": name}, {"Idempotency-Key": login})
        assert status in (201, 503), answer
        return status == 201
    eventually(made, f"{login} is made", 30)


def name_of(server, login):
    """None: there is no such account."""
    status, answer = ask(server, "GET", f"/v1/identities?login={login}")
    return answer["name"] if status == 200 else None


def conflicts(cluster, number):
    """What `herald cluster conflicts` lists on that machine."""
    done = herald_run(cluster.folder, "cluster", "conflicts", "--json", "--data", cluster.options[number]["data"])
    assert done.returncode == 0, done.stderr
    return [json.loads(line) for line in done.stdout.splitlines()]


@pytest.mark.long
def test_the_last_one_goes_on_and_takes_back_the_others(start, tmp_path):
    with network(3) as machines:
        cluster = Surviving.founded(start, tmp_path, machines)
        create(cluster.members[0], "alice")
        cluster.await_same()
        cluster.kill(1)
        cluster.kill(2)
        create(cluster.goes_on(0), "bob")
        for number in (1, 2):
            cluster.back(number)
        cluster.come_together()
        cluster.await_voters(3)
        create(cluster.members[1], "carol")
        cluster.await_same()
        assert len(cluster.status()["members"]) == 3
        cluster.stop()
        rolls = cluster.rolls()
        assert [row[3] for row in rolls[0]["accounts"]] == ["alice", "bob", "carol"]
        assert rolls[0]["accounts"] == rolls[1]["accounts"] == rolls[2]["accounts"]


@pytest.mark.long
def test_who_is_slow_to_go_on_does_so_once(start, tmp_path):
    """The time that it takes is no more time without a majority."""
    cluster, disk = Cluster(start, tmp_path), SlowDisk(tmp_path / "disk")
    server = cluster.found(survive="5s", under=disk.under)
    cluster.grow(3)
    cluster.await_voters(3)
    cluster.kill(1)
    cluster.kill(2)
    disk.delay(1.1)
    state = cluster.options[0]["data"] / "cluster" / "member.json"
    eventually(lambda: json.loads(state.read_text())["generation"] == 2, server.log_text, 90)
    disk.delay(0)
    create(server, "alice")
    assert server.count_log("continues on its own") == 1


def test_what_both_sides_of_a_cut_accepted_is_merged(start, tmp_path):
    with network(3) as machines:
        cluster = Surviving.founded(start, tmp_path, machines)
        alone, other = cluster.members[0], cluster.members[1]
        token = {"Authorization": "Bearer " + admin(alone)}
        for login in ("alice", "bob", "carol", "dora"):
            create(alone, login, login.title())
        cluster.await_same()
        cluster.cut_off(0)
        cluster.goes_on(0)
        create(alone, "eve", "Eve of one side")
        create(alone, "frank", "Frank of one side")
        create(other, "eve", "Eve of the other")
        create(other, "gina")
        for server, login, name in ((alone, "bob", "Robert"), (alone, "carol", "Caroline"), (other, "carol", "Carola")):
            uuid = ask(server, "GET", f"/v1/identities?login={login}")[1]["uuid"]
            assert ask(server, "PATCH", f"/v1/identities/{uuid}", {"name": name}, token)[0] == 200
        uuid = ask(alone, "GET", "/v1/identities?login=dora")[1]["uuid"]
        assert ask(alone, "DELETE", f"/v1/identities/{uuid}", headers=token)[0] == 204
        seen = cluster.status(alone)
        cluster.come_together()
        alone.wait_log("could not be merged", seconds=30)
        cluster.await_same()
        for server in cluster.members:
            assert [name_of(server, login) for login in ("alice", "bob", "carol", "dora", "eve", "frank", "gina")] == \
                ["Alice", "Robert", "Carola", None, "Eve of the other", "Frank of one side", ""]
            create(server, "frank", "Frank of one side")  # The merge has kept the idempotency key.
        listed = {one["login"]: (one["kind"], one["here"]["name"], (one["cluster"] or {}).get("name"))
                  for one in conflicts(cluster, 0)}
        assert listed == {"eve": ("create", "Eve of one side", None), "carol": ("modify", "Caroline", "Carola")}
        for server in cluster.members:  # who was told that side's clock goes on
            assert cluster.status(server)["clock"] > seen["clock"]
            clock = {"Herald-Clock": f"{seen['epoch']}.{seen['clock']}"}
            assert ask(server, "GET", "/v1/identities?login=frank", headers=clock)[0] == 200
        assert len(cluster.status()["members"]) == 3
        cluster.await_voters(3)


@pytest.mark.long
def test_three_that_went_on_each_by_itself_become_one_cluster_again(start, tmp_path):
    with network(3) as machines:
        cluster = Surviving.founded(start, tmp_path, machines)
        for number in range(3):
            cluster.cut_off(number)
        for number in range(3):
            create(cluster.goes_on(number), f"at{number}")
        cluster.come_together()
        eventually(lambda: all(name_of(server, f"at{number}") is not None for server in cluster.members for number in range(3)),
                   lambda: "\n\n".join(server.log_text() for server in cluster.members), 60)
        assert len(cluster.status()["members"]) == 3
        assert [conflicts(cluster, number) for number in range(3)] == [[], [], []]

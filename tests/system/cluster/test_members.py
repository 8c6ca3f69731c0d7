"""A client that was told of one member finds the others: when that one is dead, and to tell what happens in the cluster."""

import json
import signal

import pytest
from herald_harness import admin, eventually
from herald_harness.cluster import Cluster
from herald_harness.command import DONE, REFUSED, UNREACHABLE, Command, herald_run, url

KNOWN = ".config/herald/known_servers"


@pytest.fixture
def cluster(start, tmp_path):
    return Cluster(start, tmp_path)


def grow(cluster, **options):
    """Three voters."""
    cluster.found(**options)
    for _ in range(2):
        cluster.join(**options)
    cluster.await_ready()
    cluster.await_voters(3)


def test_a_client_goes_on_when_the_one_member_it_was_told_of_is_dead(cluster, home):
    grow(cluster)
    told = url(cluster.members[0])
    assert herald_run(home, "create", "alice", HERALD_SERVERS=told).returncode == DONE
    cluster.kill(0)
    for words in (["lookup", "alice"], ["create", "bob"], ["lookup", "bob"]):
        done = herald_run(home, *words, "--timeout", "20s", HERALD_SERVERS=told)
        assert done.returncode == DONE, done.stderr
    stranger = home / "stranger"  # somebody who was told nothing
    stranger.mkdir()
    assert herald_run(stranger, "lookup", "alice", HERALD_SERVERS=told).returncode == UNREACHABLE


@pytest.mark.long
def test_a_member_has_to_have_the_key_of_the_one_that_told_of_it(cluster, start, home):
    """The client knows one by its key, and is told of the others. At the address of one there is somebody else then."""
    grow(cluster, tls="auto")
    told = url(cluster.members[0]).replace("http:", "https:")
    assert herald_run(home, "create", "alice", HERALD_SERVERS=told).returncode == DONE
    known = (home / KNOWN).read_text()
    cluster.kill(0)
    assert herald_run(home, "lookup", "alice", HERALD_SERVERS=told).returncode == DONE
    for number in (1, 2):
        cluster.kill(number)
        start(http=cluster.options[number]["http"], tls="auto")
    done = herald_run(home, "create", "mallory", HERALD_SERVERS=told)
    assert done.returncode == REFUSED and "nothing was sent" in done.stderr, done
    assert (home / KNOWN).read_text() == known


@pytest.mark.parametrize("tls", [False, True])
@pytest.mark.long
def test_a_listener_hears_at_another_member_when_its_own_is_dead(cluster, start, home, tls):
    """It was told of one member, with TLS by its key."""
    grow(cluster, **({"tls": "auto"} if tls else {}))
    words, told = ["--tls"] if tls else [], f"127.0.0.1:{cluster.members[0].port}"
    listener = start.keep(Command(home, "follow", *words, HERALD_SERVERS=told)).ready()
    cluster.kill(0)
    listener.ready(2)
    place = listener.wait_err("logged in as anonymous at", 2).split()[-1]
    done = herald_run(home, "post", *words, "still here", HERALD_SERVERS=place)
    assert done.returncode == DONE, done.stderr
    listener.wait_out("still here")


@pytest.mark.long
def test_what_happens_in_the_cluster_is_told_also_when_the_member_that_told_it_dies(cluster, start, home):
    grow(cluster)
    told = url(cluster.members[0])
    people = start.keep(Command(home, "cluster", "events", HERALD_SERVERS=told))
    program = start.keep(Command(home, "cluster", "events", "--json", HERALD_SERVERS=told))
    for command in (people, program):
        command.wait_err("3 nodes; coordinator: s1")
    cluster.kill(0)
    people.wait_out("^....-..-.. ..:..:..  s1 is offline$")
    people.wait_out("  s2 is now the coordinator: it has the lowest rank .2. among the available nodes$")
    cluster.back(0)
    people.wait_out("  s1 is back online$")
    done = herald_run(home, "settings", "set", "cluster.election", "rank", HERALD_SERVERS=told,
                      HERALD_TOKEN=admin(cluster.members[1]))
    assert done.returncode == DONE, done.stderr
    people.wait_out("election rule is now: rank$")
    people.wait_out("  s1 is now the coordinator: it has the lowest rank .1. among the available nodes with the latest revision")

    def told_too():
        return [(event["event"], event.get("member")) for event in map(json.loads, program.out)]
    eventually(lambda: told_too()[-1] == ("coordinator", "s1"), "the program is told, too")
    assert {("away", "s1"), ("back", "s1"), ("election", None)} < set(told_too())
    for command in (people, program):
        command.signal(signal.SIGINT)
        command.expect_exit(DONE)


@pytest.mark.long
def test_a_mirror_that_was_told_of_one_member_goes_on_at_another(cluster, start, home, tmp_path):
    grow(cluster)
    told, accounts = url(cluster.members[0]), tmp_path / "mirror/accounts.csv"
    mirror = start.keep(Command(home, "mirror", tmp_path / "mirror", HERALD_SERVERS=told))
    mirror.wait_err("0 users")
    cluster.kill(0)
    done = herald_run(home, "create", "alice", "--timeout", "20s", HERALD_SERVERS=url(cluster.members[1]))
    assert done.returncode == DONE, done.stderr
    eventually(lambda: "alice" in accounts.read_text(), "the mirror has her")
    mirror.signal(signal.SIGINT)
    mirror.expect_exit(DONE)

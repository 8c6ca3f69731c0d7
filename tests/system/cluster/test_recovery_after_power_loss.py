"""A recovery after a power failure keeps every write that a responding node has, or refuses and names the better node.

After a power failure, the databases lack their last second, which only etcd's logs still have."""

import re
import shutil
import subprocess

import pytest
from herald_harness import binary, eventually, needs
from herald_harness.cluster import Cluster, ask, needs_etcd
from herald_harness.power import boot, lose_power, move_to_disks
from herald_harness.room_requests import publish, texts
from herald_harness.rooms import School

pytestmark = [needs_etcd, needs.mark(needs.loop_devices)]

LOGINS = ["late0", "late1"]
TEXTS = [f"minutes {number}" for number in range(4)]
UNDECIDED = re.compile("still looking|has not read its log|has quorum")


def has(node, login):
    return ask(node, "GET", f"/v1/identities?login={login}")[0] == 200


def remove_log(wal):
    shutil.rmtree(wal)


def corrupt_log(wal):
    """Changes the record of the first late write, so that the readable part of the log ends before it."""
    path = max(wal.glob("*.wal"))
    with path.open("r+b") as file:
        file.seek(file.read(8 << 20).index(LOGINS[0].encode()))
        file.write(b"?")


class Site:
    """A cluster whose first nodes are the voters. Each node has a disk of its own."""

    def __init__(self, start, tmp_path, voters, nodes):
        self.cluster = cluster = Cluster(start, tmp_path)
        cluster.found(voters=voters)
        for number in range(1, nodes):
            cluster.join(cluster.token if number < 3 else cluster.new_token(), voters=voters)
            if number == voters - 1:
                cluster.await_voters(voters)
        cluster.await_ready()
        for options in cluster.options:
            options["voters"] = voters
        self.ann = School(cluster.members[0], {"team": ["ann"]})["ann"]
        cluster.await_all_on()
        self.disks = move_to_disks(cluster)

    def write(self):
        """Returns as soon as every node has the last write, so that the power fails before the databases sync it."""
        node = self.cluster.members[0]
        assert ask(node, "POST", "/v1/identities", {"login": LOGINS[0]})[0] == 201
        for text in TEXTS:
            publish(node, self.ann, text)
        assert ask(node, "POST", "/v1/identities", {"login": LOGINS[1]})[0] == 201
        eventually(lambda: all(has(one, LOGINS[1]) for one in self.cluster.members), "each node has received the writes")

    def writes_at(self, number):
        node = self.cluster.members[number]
        return {*texts(node, self.ann), *(one for one in LOGINS if has(node, one))}

    def fail(self, damaged, harm=remove_log, gone=()):
        """All nodes lose power. The damaged ones return without a usable log, and those that are gone do not return."""
        lose_power(self.cluster, self.disks)
        for number in damaged:
            harm(self.disks[number].inside() / "cluster/etcd/member/wal")
        boot(self.cluster, set(range(len(self.disks))) - set(gone))

    def herald(self, number, *words):
        command = [binary().parent / "herald", *words, "--data", self.cluster.options[number]["data"]]
        return subprocess.run([*self.disks[number].under, *command], capture_output=True, text=True, check=False)

    def await_status(self, number, text):
        eventually(lambda: text in self.herald(number, "status").stdout, lambda: self.herald(number, "status").stdout, 60)

    def label(self, number):
        return f"s{number + 1} ({self.cluster.options[number]['cluster']})"

    def try_recovery(self, number):
        def attempt():
            done = self.herald(number, "cluster", "recover", "--yes")
            return (done.returncode == 0 or not UNDECIDED.search(done.stderr)) and done
        return eventually(attempt, self.cluster.members[number].log_text, 60)

    def recover(self, number):
        """Follows a refusal to the node that it names. Returns the node that has accepted."""
        done = self.try_recovery(number)
        if done.returncode != 0:
            assert done.returncode == 1 and "has more changes" in done.stderr, done
            (number,) = (one for one in range(len(self.disks)) if f"{self.label(one)} has more changes" in done.stderr)
            done = self.try_recovery(number)
        assert done.returncode == 0, done
        return number

    def assert_complete(self, number):
        """The other nodes wait ten seconds before they rejoin, so their merges cannot hide a loss here."""
        assert self.writes_at(number) == {*LOGINS, *TEXTS}


def test_a_voter_without_a_log_sends_the_admin_to_the_intact_voter(start, tmp_path):
    site = Site(start, tmp_path, 2, 2)
    site.write()
    site.fail([1])
    advice = "the etcd log of s2 is missing or damaged, so the cluster has no quorum and refuses writes"
    site.await_status(1, f"run herald cluster recover on {site.label(0)}")
    site.await_status(0, advice)
    site.await_status(0, "run herald cluster recover on this machine")
    site.assert_complete(site.recover(1))


# The number of voters, the number of nodes, the nodes that lose their logs, and the nodes that do not return.
FAILURES = [(2, 2, [0], []), (2, 2, [1], []),
            (3, 3, [1, 2], []), (3, 3, [0, 2], []), (3, 3, [0, 1], []),
            (3, 3, [0], [1]), (3, 3, [1], [2]), (3, 3, [2], [0]),
            (3, 4, [0, 1], []), (3, 4, [2], [0]), (3, 4, [], [1, 2])]
CASES = [(*failure, first, harm) for failure in FAILURES for first in range(failure[1]) if first not in failure[3]
         for harm in ([remove_log, corrupt_log] if failure[1] == 2 else [remove_log])]


@pytest.mark.long
@pytest.mark.parametrize("voters, nodes, damaged, gone, first, harm", CASES,
                         ids=lambda value: "".join(map(str, value)) or "none" if isinstance(value, list) else None)
def test_no_accepted_recovery_loses_a_write_of_a_responding_node(start, tmp_path, voters, nodes, damaged, gone, first, harm):
    site = Site(start, tmp_path, voters, nodes)
    site.write()
    site.fail(damaged, harm, gone)
    site.assert_complete(site.recover(first))


@pytest.mark.long
@pytest.mark.parametrize("first", [0, 1])
def test_a_standby_that_kept_running_has_the_writes_that_the_only_voter_lost(start, tmp_path, first):
    site = Site(start, tmp_path, 1, 2)
    site.write()
    lose_power(site.cluster, site.disks[:1])
    remove_log(site.disks[0].inside() / "cluster/etcd/member/wal")
    boot(site.cluster, [0])
    site.await_status(1, "the etcd log of s1 is missing")
    site.assert_complete(site.recover(first))


@pytest.mark.long
@pytest.mark.parametrize("first", [0, 1])
def test_without_any_log_a_recovery_keeps_what_either_database_has(start, tmp_path, first):
    site = Site(start, tmp_path, 1, 2)
    site.write()
    site.fail([0])
    site.await_status(1, "the etcd log of s1 is missing")
    had = site.writes_at(0) | site.writes_at(1)
    assert site.writes_at(site.recover(first)) == had


@pytest.mark.long
@pytest.mark.parametrize("damaged", [0, 1])
def test_an_automatic_recovery_keeps_the_writes_of_the_intact_voter(start, tmp_path, damaged):
    site = Site(start, tmp_path, 2, 2)
    site.write()
    for options in site.cluster.options:
        options["survive"] = "5s"
    site.fail([damaged])
    nodes = site.cluster.members
    (survivor,) = eventually(lambda: [number for number in (0, 1) if nodes[number].count_log("created a cluster")],
                             nodes[0].log_text, 60)
    site.assert_complete(survivor)
    eventually(lambda: all(map(site.cluster.is_ready, nodes)), nodes[1 - survivor].log_text, 60)
    site.assert_complete(1 - survivor)

"""Members that are found without an address, by multicast (src/wire/beacon.h), on machines of their own."""

import contextlib
import json
import re
import socket
import struct

import pytest
from herald_harness import Deadline, eventually
from herald_harness.cluster import Cluster, ask, needs_etcd
from herald_harness.command import DONE, REFUSED, UNREACHABLE, USAGE, herald_run
from herald_harness.faults import Spread
from herald_harness.network import HOME, network

pytestmark = needs_etcd

GROUP, PORT = "239.255.37.82", 3782


class Ear:
    """Hears and says what is said to all."""

    def __init__(self):
        self.socket = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
        self.socket.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        self.socket.bind((GROUP, PORT))
        for option in (socket.IP_ADD_MEMBERSHIP, socket.IP_MULTICAST_IF):
            self.socket.setsockopt(socket.IPPROTO_IP, option, struct.pack("4s4si", *map(socket.inet_aton, (GROUP, HOME)), 0))

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.socket.close()

    def say(self, text):
        self.socket.sendto(text.encode(), (GROUP, PORT))

    def hear(self, word, seconds=None):
        deadline = Deadline(seconds)
        while True:
            self.socket.settimeout(max(deadline.left(), 0.001))
            with contextlib.suppress(ValueError, KeyError):  # what was said here is heard, too
                said = json.loads(self.socket.recv(2000))
                if said["herald"] == word:
                    return said


@pytest.mark.long
def test_who_asks_all_is_told_who_is_there(start, tmp_path):
    with network(2) as machines, Ear() as ear:
        cluster = Spread(start, tmp_path, machines)
        first = cluster.found(discover=True)
        began = ear.hear("NEWMASTER", 30)
        assert (began["rank"], began["address"], began["http"]) == (1, f"{first.host}:3782", f"{first.host}:3781")
        ear.say('{"herald":"GETMASTER"}')
        assert ear.hear("MASTER") == began | {"herald": "MASTER", "clock": ear_clock(first)}
        cluster.join(discover=True)
        cluster.await_ready()

        def ranks():
            ear.say(json.dumps({"herald": "GETRANK", "cluster": began["cluster"]}))
            with contextlib.suppress(TimeoutError):  # who was asked a moment ago says nothing
                return sorted(ear.hear("RANK", 0.5)["rank"] for _ in range(2))
        eventually(lambda: ranks() == [1, 2], "each tells its rank")
        for wrong in ("GETMASTER", "{}", '{"herald":"GETRANK","cluster":"SHA256:another"}', '{"herald":"GET"}', "[" * 900):
            ear.say(wrong)
        with pytest.raises(TimeoutError):
            ear.hear("RANK", 0.5)
        assert ask(first, "GET", "/health/ready")[0] == 200


def ear_clock(server):
    return ask(server, "GET", "/v1/cluster")[1]["members"][0]["clock"]


@pytest.mark.long
def test_a_machine_with_an_old_token_and_no_address_joins(start, tmp_path):
    with network(2) as machines:
        cluster = Spread(start, tmp_path, machines)
        cluster.found(discover=True)
        token = tmp_path / "token"
        token.touch(0o600)
        token.write_bytes(cluster.token.read_bytes())
        cluster.kill(0)
        machines[0].readdress("10.77.0.21")
        cluster.options[0] |= cluster.options_at(machines[0]) | {"discover": True}
        cluster.back(0)
        cluster.await_ready()
        options = cluster.options_at(machines[1])
        del options["cluster"]
        joined = start(**options, data=tmp_path / "joined", join_file=token, discover=True)
        assert joined.wait_log(msg="discovered the cluster").fields["address"] == "10.77.0.21:3782"
        eventually(lambda: [member["address"] for member in cluster.status()["members"]] ==
                   ["10.77.0.21:3782", f"{machines[1].address}:3782"], "it is a member, at its own address")


@pytest.mark.long
def test_members_that_have_lost_each_other_are_found_again(start, tmp_path):
    """All addresses are others, and no file tells them."""
    with network(3) as machines:
        cluster = Spread.founded(start, tmp_path, machines)
        for number in range(3):
            cluster.kill(number)
            machines[number].readdress(f"10.77.0.{31 + number}")
            cluster.options[number] |= cluster.options_at(machines[number]) | {"discover": True}
            cluster.options[number].pop("join_file", None)
        for number in range(3):
            cluster.back(number)
        for server in cluster.members:
            server.wait_log(msg="learned a new address of another node", count=2, seconds=30)


# --- clients ----------------------------------------------------------------------------------------------------


def two_clusters(start, tmp_path, machines):
    """Each of one member, with a certificate of its own: [(server, its options, its fingerprint)]"""
    made = []
    for number, machine in enumerate(machines):
        options = Spread.options_at(machine) | {"data": tmp_path / f"cluster{number}", "tls": "auto", "discover": True}
        server = start(**options)
        made.append((server, options, re.search(r"TLS fingerprint: (\S+)", server.log_text())[1]))
    return made


def test_a_client_finds_its_cluster_by_the_fingerprint_and_remembers_it(start, tmp_path, home):
    with network(2) as machines:
        (ours, _, ours_print), (theirs, _, theirs_print) = two_clusters(start, tmp_path, machines)

        def found(*words):
            return herald_run(home, *words, "--discover")
        eventually(lambda: found("create", "alice").stderr.count(", not yet trusted") == 2, "both say where they are")
        new = found("create", "alice")
        assert new.returncode == USAGE and "--tls-fingerprint" in new.stderr
        assert found("create", "alice", "--tls-fingerprint", ours_print).returncode == DONE
        assert [ask(server, "GET", "/v1/identities?login=alice")[0] for server in (ours, theirs)] == [200, 404]
        assert found("lookup", "alice").returncode == DONE
        assert found("login", "--tls-fingerprint", ours_print).stdout == f"logged in as anonymous at {ours.host}:3780\n"
        assert found("login").stdout == f"logged in as anonymous at {ours.host}:3780\n"
        assert found("list", "users", "--tls-fingerprint", theirs_print).stdout == ""
        several = found("lookup", "alice")
        assert several.returncode == USAGE and "found several clusters" in several.stderr
        assert ours_print in several.stderr and theirs_print in several.stderr


@pytest.mark.long
def test_a_client_tells_nothing_to_another_cluster_that_answers(start, tmp_path, home):
    """First beside the address of the one that is looked for, then behind it."""
    with network(2) as machines:
        (ours, _, ours_print), (theirs, options, _) = two_clusters(start, tmp_path, machines)
        assert herald_run(home, "create", "alice", "--discover", "--tls-fingerprint", ours_print).returncode == DONE
        ours.kill()
        beside = herald_run(home, "create", "bob", "--discover", "--tls-fingerprint", ours_print)
        assert beside.returncode == REFUSED and "nothing was sent" in beside.stderr
        theirs.stop()
        theirs = start(**options | Spread.options_at(machines[0]))
        eventually(lambda: ours.host in herald_run(home, "create", "bob", "--discover").stderr, "it says where it is now")
        behind = herald_run(home, "create", "bob", "--discover")
        assert behind.returncode == REFUSED and "does not match the expected fingerprint" in behind.stderr
        assert ask(theirs, "GET", "/v1/identities")[1]["identities"] == []
        theirs.stop()
        nobody = herald_run(home, "create", "bob", "--discover")
        assert nobody.returncode == UNREACHABLE and "no server found on this network" in nobody.stderr


def test_a_client_finds_a_cluster_on_its_own_machine_without_a_fingerprint(start, tmp_path, home):
    with network(0):
        server = Cluster(start, tmp_path).found(discover=True)
        assert herald_run(home, "create", "alice", "--discover").returncode == DONE
        assert ask(server, "GET", "/v1/identities?login=alice")[0] == 200
        assert herald_run(home, "login", "--discover").stdout == f"logged in as anonymous at {server.address}\n"

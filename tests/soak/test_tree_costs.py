"""Measures the table "Measured costs" of docs/design.md, in trees whose inner servers have three children each."""

import contextlib
import socket
import time

import pytest
from herald_harness import eventually, new_name, new_secret
from herald_harness.grove import Grove
from herald_harness.registrations import saved
from herald_harness.relay import Line

pytestmark = pytest.mark.parametrize("size", [20, 100, 200])
DEFAULT_INTERVAL = 5.0
HASHING_SECONDS = 50  # All servers hash at once, on the same few cores.


def parents(size):
    return [(number - 1) // 3 for number in range(1, size)]


def path_to_root(number):
    return {number} | (path_to_root((number - 1) // 3) if number else set())


class CountingRelay(Line):
    """Keeps the lock requests and responses that cross one link."""

    def __init__(self, server):
        self.lock_messages = []
        super().__init__(server)

    def carry(self, source, target, cut):
        with contextlib.suppress(OSError), source.makefile("rb") as lines:
            for line in lines:
                if b'"LOCK_' in line:
                    self.lock_messages.append(line)
                target.sendall(line)
        with contextlib.suppress(OSError):
            target.shutdown(socket.SHUT_RDWR)


class RelayedTree(Grove):
    """Every link passes through a relay. Announcements are rare, so that the relays keep up."""

    def __init__(self, start, size):
        self.relays = []
        super().__init__(start, parents(size), interval=60.0, ears=0, register_timeout="50s")

    def plant(self, at, **options):
        if at == 0:
            return super().plant(at, connect=None)
        self.relays.append(self.start.keep(CountingRelay(self.servers[self.parents[at]])))
        return super().plant(at, connect=self.relays[-1].address)

    def lock_messages(self):
        return sum(len(relay.lock_messages) for relay in self.relays)

    def cpu(self):
        return sum(server.cpu() for server in self.servers)


def test_a_registration_costs_the_distances_in_messages_and_a_hash_on_each_server(start, row, size):
    tree = RelayedTree(start, size)
    for place, number in ("root", 0), ("deepest leaf", size - 1):
        messages, cpu, registrar = tree.lock_messages(), tree.cpu(), tree.servers[number]
        others = [server for server in tree.servers if server is not registrar]
        client, login = registrar.client(), new_name()
        client.send_register(login, new_secret())
        client.expect("REGISTER_SUCCESS", HASHING_SECONDS)
        eventually(lambda: all(login in saved(server.directory) for server in others), "every server has saved its hash",
                   HASHING_SECONDS)
        messages, cpu = tree.lock_messages() - messages, tree.cpu() - cpu
        distances = sum(len(path_to_root(number) ^ path_to_root(other)) for other in range(size))
        assert messages == size - 1 + distances
        row(f"{size} servers", f"a registration at the {place}",
            f"{messages} messages, {len(others) + 1} password hashes, {cpu:.1f} s of CPU time", tree.servers)


def test_a_tree_heals_after_each_child_of_the_root_crashes(start, row, size):
    tree = Grove(start, parents(size), DEFAULT_INTERVAL, ears=1)
    memory = sum(server.rss() for server in tree.servers) / size / 2**20
    times = []
    for number in 1, 2, 3:
        began = time.monotonic()
        tree.kill(number)
        times.append(tree.wait_whole(began, 2 * DEFAULT_INTERVAL))
        tree.wait_known(4 * DEFAULT_INTERVAL)
    row(f"{size} servers", "kill -9 of the root's three children",
        f"healed after {', '.join(f'{seconds:.2f}' for seconds in times)} s; {memory:.1f} MiB for each server", tree.live(),
        max(times))

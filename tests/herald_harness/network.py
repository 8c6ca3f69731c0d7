"""Machines of their own on one machine: network namespaces, joined by a bridge, whose cables can be pulled.

    network() ──► the calling thread, and whoever it starts, is at HOME of a network that nobody else sees
    machine   ──► `under`: a command that runs what follows it there; at `address`

Needs root, and ip of iproute2. Nothing goes beyond these namespaces."""

import contextlib
import os
import socket
import struct
import subprocess
import threading

from . import needs

HOME = "10.77.0.254"
SOL_PACKET, PACKET_STATISTICS = 263, 6


def _ip(*words, under=()):
    done = subprocess.run([*under, "ip", *words], capture_output=True, text=True, check=False)
    assert done.returncode == 0, f"ip {' '.join(words)}: {done.stderr}"


def _new_namespace():
    """A descriptor of one that nobody is in."""
    made = []

    def make():
        os.unshare(os.CLONE_NEWNET)
        made.append(os.open(f"/proc/self/task/{threading.get_native_id()}/ns/net", os.O_RDONLY | os.O_CLOEXEC))
    thread = threading.Thread(target=make)
    thread.start()
    thread.join()
    return made[0]


class Machine:
    def __init__(self, number, subnet):
        self.address, self.port = f"{subnet}.{number + 1}", f"port{number}"
        self.namespace = _new_namespace()
        place = f"/proc/{os.getpid()}/fd/{self.namespace}"
        self.under = ("nsenter", f"--net={place}")
        self.lost = set()  # those that it sends nothing to
        _ip("link", "add", self.port, "type", "veth", "peer", "name", "eth0", "netns", place)
        _ip("link", "set", self.port, "master", "bridge", "up")
        _ip("link", "set", "lo", "up", under=self.under)
        _ip("address", "add", f"{self.address}/24", "dev", "eth0", under=self.under)
        _ip("link", "set", "eth0", "up", under=self.under)

    def readdress(self, address):
        """It is reached there from now on, and no longer where it was."""
        _ip("address", "flush", "dev", "eth0", under=self.under)
        _ip("address", "add", f"{address}/24", "dev", "eth0", under=self.under)
        self.address = address

    def pull(self):
        """It reaches nobody, and nobody reaches it."""
        _ip("link", "set", self.port, "down")

    def lose(self, other):
        """What it sends to the other one goes nowhere; what that one sends arrives."""
        _ip("route", "replace", "blackhole", other.address, under=self.under)
        self.lost.add(other)

    @contextlib.contextmanager
    def dropping(self, other, *ports):
        """Silently drops the packets from this machine to these TCP ports of the other one, as a firewall does."""
        nobody = self.address.rpartition(".")[0] + ".253"
        _ip("neighbour", "replace", nobody, "lladdr", "02:00:00:00:00:fd", "dev", "eth0", under=self.under)
        _ip("route", "replace", "default", "via", nobody, "table", "100", under=self.under)
        rules = [("to", other.address, "ipproto", "tcp", "dport", str(port), "lookup", "100") for port in ports]
        for rule in rules:
            _ip("rule", "add", *rule, under=self.under)
        yield
        for rule in rules:
            _ip("rule", "delete", *rule, under=self.under)

    def narrow(self, other):
        """Sends the packets between the two machines over a path that drops those above 1,420 bytes, as a faulty tunnel does."""
        _ip("link", "add", "tunnel", "up", "type", "bridge")
        for one, peer in (self, other), (other, self):
            _ip("link", "add", f"t{one.port}", "type", "veth", "peer", "name", "eth1",
                "netns", f"/proc/{os.getpid()}/fd/{one.namespace}")
            _ip("link", "set", f"t{one.port}", "mtu", "1420", "master", "tunnel", "up")
            _ip("link", "set", "eth1", "gso_max_segs", "1", "up", under=one.under)
            _ip("route", "add", peer.address, "dev", "eth1", "src", one.address, under=one.under)

    def mend(self):
        _ip("link", "set", self.port, "up")
        while self.lost:
            _ip("route", "delete", "blackhole", self.lost.pop().address, under=self.under)


class Capture:
    """Records every packet that these machines send or receive."""

    def __init__(self, machines):
        self.sockets = [socket.socket(socket.AF_PACKET, socket.SOCK_RAW | socket.SOCK_NONBLOCK) for _ in machines]
        for sock, machine in zip(self.sockets, machines):
            sock.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4 << 20)
            sock.bind((machine.port, socket.ETH_P_ALL))

    def take(self):
        """Returns the packets since the last call, joined. Fails if any were lost."""
        packets = []
        for sock in self.sockets:
            with contextlib.suppress(BlockingIOError):
                while True:
                    packets.append(sock.recv(1 << 17))
            _, dropped = struct.unpack("II", sock.getsockopt(SOL_PACKET, PACKET_STATISTICS, 8))
            assert dropped == 0, "the capture lost packets; call take() more often"
        assert packets, "the capture is empty"
        return b"".join(packets)

    def close(self):
        for sock in self.sockets:
            sock.close()


@contextlib.contextmanager
def network(count, home=HOME):
    """Yields `count` machines, which have the first addresses in the /24 network of `home`."""
    needs.namespaces("net")
    needs.program("ip")
    before = os.open(f"/proc/self/task/{threading.get_native_id()}/ns/net", os.O_RDONLY | os.O_CLOEXEC)
    machines = []
    try:
        os.unshare(os.CLONE_NEWNET)
        _ip("link", "set", "lo", "up")
        _ip("link", "add", "bridge", "type", "bridge", "forward_delay", "0")
        _ip("address", "add", f"{home}/24", "dev", "bridge")
        _ip("link", "set", "bridge", "up")
        machines += [Machine(number, home.rpartition(".")[0]) for number in range(count)]
        yield machines
    finally:
        os.setns(before, os.CLONE_NEWNET)
        for one in [before, *(machine.namespace for machine in machines)]:
            os.close(one)

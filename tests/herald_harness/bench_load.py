"""Runs the load generator for messages (bench/stream/load.c), and provides a faulty server for it."""

import contextlib
import json
import os
import subprocess
from pathlib import Path

from .clock import Deadline
from .host import Host
from .server import binary

LOAD = Path(os.environ.get("HERALD_LOAD", binary().parent / "bench" / "load"))


def load(servers, *words, status=0, **options):
    """Runs it against servers; its report, once it has ended with that status."""
    words = [*words, *(word for name, value in options.items() for word in (f"--{name}", str(value)))]
    addresses = ",".join(server if isinstance(server, str) else server.address for server in servers)
    done = subprocess.run([LOAD, "--servers", addresses, "--json", *words], stdin=subprocess.DEVNULL,
                          capture_output=True, text=True, timeout=Deadline().seconds * 6, check=False)
    assert done.returncode == status, f"status {done.returncode}\n{done.stdout}\n{done.stderr}"
    report = json.loads(done.stdout) if done.stdout else {}
    return report if status == 0 else (report, done.stderr)


def all_well(report, clients):
    counts = report["deliveries"]
    assert counts["expected"] == report["published"] * clients > 0
    assert counts == {"expected": counts["expected"], "seen": counts["expected"], "lost": 0, "doubled": 0,
                      "out_of_order": 0, "garbled": 0, "wrong_room": 0}


class Faulty(Host):
    """A server that writes its lines as others do (spaces, its own member first) and does wrong once: to its first
    client, at the first publisher's Note with sequence 5."""

    def __init__(self, fault):
        self.fault = fault
        self.held = b""
        self.logins = 0
        self.clients = {}  # by socket: what of a line has come
        super().__init__()

    def came(self, client):
        self.greet(client)
        self.clients[client] = b""
        self.watch(client)

    def hang_up(self, client):
        del self.clients[client]
        super().hang_up(client)

    def readable(self, client):
        try:
            data = client.recv(65536)
        except OSError:
            data = b""
        if not data:
            self.hang_up(client)
            return
        messages, self.clients[client] = self.split(self.clients[client] + data)
        for message in messages:
            self.answer(client, message)

    def send(self, client, data):
        piece = 7 if self.fault == "sends in pieces" else len(data) or 1
        with contextlib.suppress(OSError):  # it has left
            for at in range(0, len(data), piece):
                client.sendall(data[at:at + piece])

    # What another protocol does in its own way: greet, split, answer, line (test_fanout.py).

    def greet(self, client):
        """What it says before it is asked."""

    def split(self, data):
        """(whole messages, the rest)."""
        *lines, rest = data.split(b"\n")
        return lines, rest

    def answer(self, client, message):
        message = json.loads(message)
        if message["command"] == "LOGIN":
            self.log_in(client)
        else:
            self.broadcast(message["activity"])

    def log_in(self, client):
        self.logins += 1
        self.send(client, b'{"command": "LOGIN_SUCCESS", "info": "welcome"}\n')
        if self.fault == "redirects for ever":
            host, port = self.address.split(":")
            self.send(client, json.dumps({"command": "REDIRECT", "hostname": host, "port": int(port)}).encode() + b"\n")

    @staticmethod
    def line(activity):
        activity = {"authenticated_user": "anonymous", **activity}
        return json.dumps({"command": "ACTIVITY_BROADCAST", "activity": activity}).encode() + b"\n"

    def broadcast(self, activity):
        _, _, publisher, sequence, _ = activity["id"].split(":")
        victim = next(iter(self.clients))
        for client in list(self.clients):
            line = self.line(activity)
            if client is victim and int(publisher) == 0:
                line = self.spoil(client, activity, int(sequence), line)
            if client in self.clients:
                self.send(client, line)

    def spoil(self, client, activity, sequence, line):
        if self.fault == "stalls" and 5 <= sequence < 15:
            self.held += line
            return b""
        held, self.held = self.held, b""
        if self.fault == "stalls":
            return held + line
        if sequence != 5:
            return line + held
        match self.fault:
            case "loses":
                return b""
            case "doubles":
                return line + line
            case "swaps":
                self.held = line
                return b""
            case "forges":
                return self.line({**activity, "id": activity["id"].replace(":00000005:", ":77777777:")})
            case "hangs up":
                self.hang_up(client)
        return line


def run_faulty(server, status, **options):
    return load([server], clients=3, publishers=2, rate=100, seconds=0.4, warmup=0, deadline=1, status=status,
                **options)

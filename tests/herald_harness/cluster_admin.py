"""What an operator does to a cluster: removing a node, recovering from a lost majority, and upgrading a node."""

import contextlib
import json
import sqlite3
import subprocess

from .clock import eventually
from .cluster import ask
from .http import admin
from .server import binary


def addresses(cluster, server=None):
    return {member["name"]: member["address"] for member in cluster.status(server)["members"]}


def remove(cluster, name):
    server = cluster.living()[0]
    token = {"Authorization": "Bearer " + admin(server)}

    def status():
        code = ask(server, "DELETE", f"/v1/cluster/members/{name}", headers=token)[0]
        return code != 503 and code     # A node refuses for a moment while etcd elects a leader.
    assert eventually(status, server.log_text) == 202
    eventually(lambda: name not in addresses(cluster, server), f"{name} is no member any more")


def at_home(cluster, number, *words):
    """`herald cluster` on the machine of that member."""
    command = [str(binary().parent / "herald"), "cluster", *words, "--data", str(cluster.options[number]["data"])]
    return subprocess.run(command, capture_output=True, text=True, check=False)


def status_of(cluster, number, *words):
    """Returns the output of `herald status` on that node's machine."""
    command = [str(binary().parent / "herald"), "status", *words, "--data", str(cluster.options[number]["data"])]
    return subprocess.run(command, capture_output=True, text=True, check=False).stdout


def await_status(cluster, number, text, seconds=None):
    """Waits until `herald status` on that node's machine prints the text."""
    eventually(lambda: text in status_of(cluster, number), lambda: f"{text} in:\n{status_of(cluster, number)}", seconds)


def saved_databases(cluster, number):
    return json.loads(status_of(cluster, number, "--json"))["saved_databases"]


def recover(cluster, number):
    """As a person would: look, and go on. Until it is certain that the others are lost, it is refused."""
    eventually(lambda: "nothing was changed" in at_home(cluster, number, "recover").stderr,
               lambda: at_home(cluster, number, "recover").stderr, 30)
    done = at_home(cluster, number, "recover", "--yes")
    assert done.returncode == 0 and "generation 2" in done.stderr, done.stderr


def goes_on(cluster, number):
    """It comes back, and takes what the others have."""
    server = cluster.back(number)
    eventually(lambda: cluster.is_ready(server), server.log_text, 60)
    return server


def upgrade(cluster, number):
    cluster.members[number].stop()
    cluster.members[number] = None
    server = cluster.back(number)
    cluster.await_ready()
    return server


def sessions_on_disk(cluster, number):
    with contextlib.closing(sqlite3.connect(f"file:{cluster.options[number]['data']}/state.db?mode=ro", uri=True)) as database:
        return database.execute("SELECT number, id, secret, kind, account, client FROM sessions ORDER BY number").fetchall()


def await_equal_sessions(cluster):
    running = [number for number, server in enumerate(cluster.members) if server]
    eventually(lambda: len({tuple(sessions_on_disk(cluster, number)) for number in running}) == 1,
               "all nodes have the same sessions and links")

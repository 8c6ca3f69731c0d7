"""Runs the nodes of a test cluster on this machine. Called by scripts/cluster.

Node N keeps its data, log and process ID in build/cluster/N. It serves the TCP protocol on port CLUSTER_PORT + 10 N
(CLUSTER_PORT defaults to 3800) and HTTP on the next port, uses the three ports after that for cluster traffic, and
serves LDAP on the port after those.
HERALDD overrides the path of build/heraldd, and HERALD_ETCD overrides the etcd found in PATH.
"""

import argparse
import contextlib
import json
import os
import pathlib
import shlex
import shutil
import signal
import socket
import subprocess
import sys
import time
import urllib.request
from collections.abc import Callable
from typing import Any

ROOT = pathlib.Path(__file__).resolve().parents[1]
HOME = pathlib.Path(os.environ.get("CLUSTER_FOLDER", ROOT / "build" / "cluster"))
PORT = int(os.environ.get("CLUSTER_PORT", "3800"))
HERALDD = pathlib.Path(os.environ.get("HERALDD", ROOT / "build" / "heraldd"))
OPTIONS = HOME / "options"  # the options that `up` chose for every node
PATIENCE = 60.0


class Member:
    """A node of the cluster, whether or not it is running."""

    def __init__(self, number: int) -> None:
        self.number = number
        self.folder = HOME / str(number)
        self.port = PORT + 10 * number

    @property
    def data(self) -> pathlib.Path:
        return self.folder / "data"

    @property
    def http(self) -> str:
        return f"http://127.0.0.1:{self.port + 1}"

    def pid(self) -> int:
        """Returns the node's process ID, or 0 if it is not running."""
        try:
            pid = int((self.folder / "pid").read_text(encoding="utf-8"))
            command = pathlib.Path(f"/proc/{pid}/cmdline").read_bytes().split(b"\0")
        except (OSError, ValueError):
            return 0
        return pid if str(self.data).encode() in command else 0

    def is_paused(self) -> bool:
        return process_fields(self.pid())[:1] == ["T"]

    def processes(self) -> list[int]:
        """Returns the process IDs of the node and of its etcd, or an empty list if the node is not running."""
        pid = self.pid()
        others = (int(name) for name in os.listdir("/proc") if name.isdigit())
        return [pid, *(other for other in others if process_fields(other)[1:2] == [str(pid)])] if pid else []

    def send_signal(self, number: int) -> list[int]:
        """Sends a signal to the node and its etcd, and returns their process IDs."""
        pids = self.processes()
        for pid in pids:
            with contextlib.suppress(ProcessLookupError):
                os.kill(pid, number)
        return pids

    def require_http_port(self) -> None:
        """Exits if the HTTP port is in use. The node would run without HTTP, and the other server would respond in its place."""
        try:
            socket.create_server(("127.0.0.1", self.port + 1)).close()
        except OSError as error:
            sys.exit(f"node {self.number} cannot listen on port {self.port + 1}: {os.strerror(error.errno or 0)}")

    def detach(self) -> None:
        """Runs in the new process. It records its ID before it leaves the process group, so Ctrl-C leaves no unknown node."""
        (self.folder / "pid").write_text(str(os.getpid()), encoding="utf-8")
        os.setsid()

    def start(self, *how: str) -> None:
        """Starts the node. `how` holds the options to bootstrap or join a cluster, and is empty for a restart."""
        self.require_http_port()
        self.folder.mkdir(parents=True, exist_ok=True)
        command = [str(HERALDD), "--data", str(self.data), "--listen", f"127.0.0.1:{self.port}", "--backup-dir", "", *how]
        command += ["--ldap", f"127.0.0.1:{self.port + 5}"]
        if OPTIONS.exists():
            command += OPTIONS.read_text(encoding="utf-8").split()
        if etcd():
            command += ["--etcd", etcd()]
        with open(self.folder / "log", "ab") as log:
            process = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=log, stderr=log, preexec_fn=self.detach)
        while not self.pid() and process.poll() is None:
            time.sleep(0.001)  # the process exists, but /proc does not show its command line yet

    def ask(self, path: str) -> Any:
        """Returns the JSON response to a GET request, or None if the request fails."""
        try:
            with urllib.request.urlopen(self.http + path, timeout=2) as answer:
                return json.loads(answer.read() or b"null")
        except (OSError, ValueError):
            return None

    def is_out(self) -> bool:
        """Returns whether the node has left the cluster or was removed from it."""
        return (self.data / "cluster" / "left.json").exists()

    def await_ready(self) -> None:
        """Waits until the node is ready or finds that it was removed. Exits if the node dies or times out."""
        end = time.monotonic() + PATIENCE
        while self.ask("/health/ready") is None and not self.is_out():
            running = self.pid()
            if not running or time.monotonic() > end:
                problem = f"is not ready after {PATIENCE:.0f} s" if running else "exited"
                words = (self.folder / "log").read_text(encoding="utf-8", errors="replace").splitlines()[-5:]
                sys.exit(f"node {self.number} {problem}; the end of its log is:\n  " + "\n  ".join(words))
            time.sleep(0.02)


def process_fields(pid: int) -> list[str]:
    """Returns the fields of /proc/PID/stat after the name, which start with the state and the parent, or an empty list."""
    try:
        return pathlib.Path(f"/proc/{pid}/stat").read_bytes().rpartition(b")")[2].decode().split()
    except OSError:
        return []


def report(text: str) -> None:
    """Prints a line. If the reader has closed the pipe, as `head` does, the command still finishes its work."""
    try:
        print(text, flush=True)
    except BrokenPipeError:
        os.dup2(os.open(os.devnull, os.O_WRONLY), sys.stdout.fileno())


def etcd() -> str:
    """Returns the path to pass as --etcd, or an empty string if the etcd in PATH is to be used."""
    given = os.environ.get("HERALD_ETCD", "")
    if given or shutil.which("etcd"):
        return given
    found = subprocess.run([sys.executable, "-B", str(ROOT / "tests" / "house" / "etcd.py")], text=True,
                           stdout=subprocess.PIPE, check=False)
    if found.returncode != 0:
        sys.exit(f"{found.stdout}cannot download etcd; install etcd 3.5 (3.5.14 or later), or set HERALD_ETCD to its path")
    os.environ["HERALD_ETCD"] = found.stdout.strip()
    return os.environ["HERALD_ETCD"]


def members() -> list[Member]:
    """Returns all nodes that have a directory, sorted by number."""
    numbers = sorted(int(path.name) for path in HOME.glob("*") if path.name.isdigit())
    return [Member(number) for number in numbers]


def herald(*words: str) -> subprocess.CompletedProcess[str]:
    """Runs the herald command from the directory of heraldd, and captures its output."""
    return subprocess.run([str(HERALDD.with_name("herald")), *words], text=True, capture_output=True, check=False)


def keep(path: pathlib.Path, secret: str) -> None:
    path.touch(0o600)
    path.write_text(secret, encoding="utf-8")


def join(member: Member) -> None:
    """Starts a new node with a join token that a running node creates."""
    token, admin = HOME / "token", HOME / "admin"
    for other in members():
        if other.number == member.number or not other.pid() or other.is_paused():
            continue
        made = herald("admin", "token", "add", "scripts/cluster", "--data", str(other.data))
        keep(admin, made.stdout.split()[-1] if made.returncode == 0 else "")
        made = herald("cluster", "token", "--server", other.http, "--token-file", str(admin))
        if made.returncode == 0:
            keep(token, made.stdout)
            member.start("--cluster", f"127.0.0.1:{member.port + 2}", "--join-file", str(token))
            return
    sys.exit("no running node could create a join token; check scripts/cluster status")


def let_in(member: Member) -> None:
    join(member)
    member.await_ready()
    report(f"node {member.number} is ready at {member.http}")


def up(count: int, data: str, discover: bool, survive: str, options: str) -> None:
    if count < 1:
        sys.exit("a cluster needs at least one node")
    if members():
        sys.exit("a cluster already exists; restart it with scripts/cluster heal, or delete it with scripts/cluster down")
    etcd()  # A failed download must not leave an empty cluster behind.
    HOME.mkdir(parents=True, exist_ok=True)
    chosen = (["--discover"] if discover else []) + (["--survive", survive] if survive else [])
    OPTIONS.write_text(" ".join([*chosen, options]), encoding="utf-8")
    first = Member(1)
    if data:
        shutil.copytree(data, first.data, ignore=shutil.ignore_patterns("lock", "*.sock"))
    first.start("--cluster", f"127.0.0.1:{first.port + 2}")
    first.await_ready()
    others = [Member(number) for number in range(2, min(count, 3) + 1)]  # the first token admits two nodes
    for member in others:
        member.start("--cluster", f"127.0.0.1:{member.port + 2}", "--join-file", str(first.data / "cluster.token"))
        await_named(first, member)  # nodes are named in the order in which they join
    for member in others:
        member.await_ready()
    await_voters(first)
    for number in range(4, count + 1):
        let_in(Member(number))
    tell()


def known_nodes(member: Member) -> list[dict[str, str]]:
    """Returns the nodes that this node knows, or an empty list if it does not respond."""
    if not member.pid() or member.is_paused():
        return []
    status = herald("cluster", "status", "--json", "--data", str(member.data)).stdout
    return list(json.loads(status or "{}").get("members", []))


def names(member: Member) -> list[str]:
    return [one["name"] for one in known_nodes(member)]


def await_named(first: Member, member: Member) -> None:
    end = time.monotonic() + PATIENCE
    while f"s{member.number}" not in names(first) and member.pid() and time.monotonic() < end:
        time.sleep(0.02)


def await_voters(member: Member) -> None:
    """Waits until the cluster has three voters, or one or two if it has fewer than three nodes."""
    end = time.monotonic() + PATIENCE
    while True:
        there = known_nodes(member)
        decide = sum(one["role"] == "voter" for one in there)
        if decide in ((3,) if len(members()) >= 3 else (1, 2)):
            return
        if time.monotonic() > end:
            sys.exit(f"only {decide} of {len(there)} nodes are voters after {PATIENCE:.0f} s; check scripts/cluster status")
        time.sleep(0.02)


def tell() -> None:
    """Prints the nodes' addresses and some commands to try."""
    servers = ",".join(member.http for member in members())
    report(f"""
The {len(members())}-node cluster is ready. All nodes share the same accounts. Open any of these URLs in a browser, or try:

    export HERALD_TOKEN=$(build/herald admin token add trial --data {shlex.quote(str(Member(1).data))})
    export HERALD_SERVERS={servers}
    build/herald user add alice Alice --password wonderland
    ./scripts/cluster kill 1
    build/herald user show alice
    ./scripts/cluster status
    ./scripts/cluster heal
""")


def add() -> None:
    if not members():
        sys.exit("no cluster exists; create one with scripts/cluster up")
    known = next((found for found in map(names, members()) if found), [member.folder.name for member in members()])
    new = Member(next(number for number in range(1, len(known) + 2) if f"s{number}" not in known))
    await_end([new.pid()] if new.pid() else [])  # a node that was just removed may still be stopping
    if new.is_out():  # a removed node had this number, so delete its data
        shutil.rmtree(new.folder)
    let_in(new)


def status() -> None:
    for member in members():
        pid = member.pid()
        state = f"process {pid}" if pid else "not running"
        report(f"node {member.number}: {member.http}, {state}{', paused' if member.is_paused() else ''}")
    for member in members():
        if member.pid() and not member.is_paused():
            said = herald("cluster", "status", "--data", str(member.data))
            if said.returncode == 0:
                report(said.stdout.removesuffix("\n"))
                return


def running_member(number: int) -> Member:
    member = Member(number)
    if not member.pid():
        sys.exit(f"node {number} is not running")
    return member


def pause(number: int) -> None:
    member = running_member(number)
    if member.is_paused():
        sys.exit(f"node {number} is already paused")
    member.send_signal(signal.SIGSTOP)
    end = time.monotonic() + PATIENCE
    while member.pid() and not member.is_paused() and time.monotonic() < end:
        time.sleep(0.001)
    report(f"node {number} was paused; continue it with scripts/cluster resume {number}")


def resume(number: int) -> None:
    member = running_member(number)
    if not member.is_paused():
        sys.exit(f"node {number} is not paused")
    member.send_signal(signal.SIGCONT)
    report(f"node {number} was resumed")


def kill(number: int) -> None:
    await_end(running_member(number).send_signal(signal.SIGKILL))
    report(f"node {number} was killed; restart it with scripts/cluster heal")


def heal() -> None:
    for member in filter(Member.is_paused, members()):
        resume(member.number)
    away = [member for member in members() if not member.pid() and not member.is_out()]
    for member in away:
        member.start()
    for member in away:
        member.await_ready()
        report(f"node {member.number} {'was removed from the cluster' if member.is_out() else 'was restarted'}")


def is_alive(pid: int) -> bool:
    """A zombie counts as alive while it has other threads, because they keep its ports open."""
    try:
        status = pathlib.Path(f"/proc/{pid}/status").read_bytes()
    except OSError:
        return False
    return b"\nState:\tZ" not in status or b"\nThreads:\t1\n" not in status


def await_end(pids: list[int]) -> None:
    end = time.monotonic() + PATIENCE
    while any(map(is_alive, pids)):
        if time.monotonic() > end:
            sys.exit(f"these processes did not exit within {PATIENCE:.0f} s: {pids}")
        time.sleep(0.01)


def down() -> None:
    await_end([pid for member in members() for pid in member.send_signal(signal.SIGKILL)])
    shutil.rmtree(HOME, ignore_errors=True)


def main() -> None:
    parser = argparse.ArgumentParser(prog="scripts/cluster", description="run a test cluster on this machine")
    commands = parser.add_subparsers(dest="command", required=True, metavar="COMMAND")
    begin = commands.add_parser("up", help="create and start a cluster")
    begin.add_argument("count", nargs="?", type=int, default=3, metavar="N", help="number of nodes (default 3)")
    begin.add_argument("--data", default="", metavar="DIR", help="start with a copy of the accounts in this data directory")
    begin.add_argument("--discover", action="store_true", help="run every node with multicast discovery")
    begin.add_argument("--survive", default="", metavar="TIME", help="accept writes after this long without quorum, such as 5s")
    begin.add_argument("--options", default="", metavar="TEXT", help="further options of heraldd, separated by spaces")
    commands.add_parser("add", help="add a node")
    commands.add_parser("status", help="show the state of each node")
    for name, does in (("kill", "kill node N with SIGKILL"), ("pause", "make node N unreachable with SIGSTOP"),
                       ("resume", "continue the paused node N")):
        commands.add_parser(name, help=does).add_argument("number", type=int, metavar="N")
    commands.add_parser("heal", help="restart the nodes that are not running, and resume the paused nodes")
    commands.add_parser("down", help="stop all nodes and delete their data")
    words = vars(parser.parse_args())
    commands_of: dict[str, Callable[..., None]] = {"up": up, "add": add, "status": status, "kill": kill, "heal": heal,
                                                   "pause": pause, "resume": resume, "down": down}
    commands_of[words.pop("command")](**words)


if __name__ == "__main__":
    try:
        main()
    except KeyboardInterrupt:
        sys.exit(130)

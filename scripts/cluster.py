"""Members of a cluster on this machine (scripts/cluster).

Member N has the folder build/cluster/N: its data, its log and its process id. It serves the stream on port
CLUSTER_PORT + 10 N (3800), HTTP on the next one, and the members on the three after that. HERALDD names another
program than build/heraldd, HERALD_ETCD another etcd than the one in the path.
"""

import argparse
import json
import os
import pathlib
import shutil
import signal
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
PATIENCE = 60.0


class Member:
    """One of them, running or not."""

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
        """0: it is not running."""
        try:
            pid = int((self.folder / "pid").read_text(encoding="utf-8"))
            command = pathlib.Path(f"/proc/{pid}/cmdline").read_bytes().split(b"\0")
        except (OSError, ValueError):
            return 0
        return pid if str(self.data).encode() in command else 0

    def start(self, *how: str) -> None:
        """how: it founds, joins, or comes back by itself."""
        self.folder.mkdir(parents=True, exist_ok=True)
        command = [str(HERALDD), "--data", str(self.data), "--listen", f"127.0.0.1:{self.port}", *how]
        if etcd():
            command += ["--etcd", etcd()]
        with open(self.folder / "log", "ab") as log:
            process = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=log, stderr=log, start_new_session=True)
        (self.folder / "pid").write_text(str(process.pid), encoding="utf-8")
        while not self.pid() and process.poll() is None:
            time.sleep(0.001)  # it has begun, and the kernel does not show its words yet

    def ask(self, path: str) -> Any:
        """What the API answers; None: nothing, or no success."""
        try:
            with urllib.request.urlopen(self.http + path, timeout=2) as answer:
                return json.loads(answer.read() or b"null")
        except (OSError, ValueError):
            return None

    def is_out(self) -> bool:
        """It was taken out, and does not come back."""
        return (self.data / "cluster" / "left.json").exists()

    def await_ready(self) -> None:
        """Until it serves, or has given up."""
        end = time.monotonic() + PATIENCE
        while self.ask("/health/ready") is None and not self.is_out():
            if not self.pid():
                words = (self.folder / "log").read_text(encoding="utf-8", errors="replace").splitlines()[-5:]
                sys.exit(f"member {self.number} has ended; its last words:\n  " + "\n  ".join(words))
            if time.monotonic() > end:
                sys.exit(f"member {self.number} is not ready after {PATIENCE:.0f} s; its log: {self.folder / 'log'}")
            time.sleep(0.02)


def report(text: str) -> None:
    """Prints a line. If the reader has closed the pipe, as `head` does, the command still finishes its work."""
    try:
        print(text, flush=True)
    except BrokenPipeError:
        os.dup2(os.open(os.devnull, os.O_WRONLY), sys.stdout.fileno())


def etcd() -> str:
    """The program to name, when the path has none."""
    given = os.environ.get("HERALD_ETCD", "")
    if given or shutil.which("etcd"):
        return given
    found = subprocess.run([sys.executable, "-B", str(ROOT / "tests" / "house" / "etcd.py")], text=True,
                           stdout=subprocess.PIPE, check=False)
    os.environ["HERALD_ETCD"] = found.stdout.strip()
    return os.environ["HERALD_ETCD"]


def members() -> list[Member]:
    """Those that were made, in their order."""
    numbers = sorted(int(path.name) for path in HOME.glob("*") if path.name.isdigit())
    return [Member(number) for number in numbers]


def herald(*words: str) -> subprocess.CompletedProcess[str]:
    """What the command beside heraldd says."""
    return subprocess.run([str(HERALDD.with_name("herald")), *words], text=True, capture_output=True, check=False)


def keep(path: pathlib.Path, secret: str) -> None:
    path.touch(0o600)
    path.write_text(secret, encoding="utf-8")


def join(member: Member) -> None:
    """Lets it in, with a token that another one makes."""
    token, admin = HOME / "token", HOME / "admin"
    for other in members():
        if other.number == member.number or not other.pid():
            continue
        made = herald("admin", "token", "add", "scripts/cluster", "--data", str(other.data))
        keep(admin, made.stdout.split()[-1] if made.returncode == 0 else "")
        made = herald("cluster", "token", "--server", other.http, "--token-file", str(admin))
        if made.returncode == 0:
            keep(token, made.stdout)
            member.start("--cluster", f"127.0.0.1:{member.port + 2}", "--join-file", str(token))
            return
    sys.exit("no member that is running makes a join token; see scripts/cluster status")


def let_in(member: Member) -> None:
    join(member)
    member.await_ready()
    report(f"member {member.number} serves at {member.http}")


def up(count: int, data: str) -> None:
    if count < 1:
        sys.exit("a cluster has at least one member")
    if members():
        sys.exit("there is a cluster already: scripts/cluster heal starts it again, scripts/cluster down removes it")
    first = Member(1)
    if data:
        shutil.copytree(data, first.data, ignore=shutil.ignore_patterns("lock", "*.sock"))
    first.start("--cluster", f"127.0.0.1:{first.port + 2}")
    first.await_ready()
    others = [Member(number) for number in range(2, min(count, 3) + 1)]  # as many as the first token lets in
    for member in others:
        member.start("--cluster", f"127.0.0.1:{member.port + 2}", "--join-file", str(first.data / "cluster.token"))
        await_named(first, member)  # the cluster names them as they come
    for member in others:
        member.await_ready()
    await_voters(first)
    for number in range(4, count + 1):
        let_in(Member(number))
    tell()


def names(member: Member) -> list[str]:
    """Of the members that it knows."""
    return [one["name"] for one in (member.ask("/v1/cluster") or {}).get("members", [])]


def await_named(first: Member, member: Member) -> None:
    end = time.monotonic() + PATIENCE
    while f"s{member.number}" not in names(first) and member.pid() and time.monotonic() < end:
        time.sleep(0.02)


def await_voters(member: Member) -> None:
    """Until the loss of one member is survived: three decide, when there are so many."""
    end = time.monotonic() + PATIENCE
    while True:
        there = (member.ask("/v1/cluster") or {}).get("members", [])
        decide = sum(one["role"] == "voter" for one in there)
        if decide == (3 if len(members()) >= 3 else 1):
            return
        if time.monotonic() > end:
            sys.exit(f"{decide} of {len(there)} members decide after {PATIENCE:.0f} s; see scripts/cluster status")
        time.sleep(0.02)


def tell() -> None:
    """How to talk to them."""
    servers = ",".join(member.http for member in members())
    report(f"""
{len(members())} members serve, each everything: accounts that one has made are at all of them. Open any in a browser, or:

    export HERALD_SERVERS={servers}
    build/herald create alice --password wonder
    ./scripts/cluster kill 1
    build/herald lookup alice
    ./scripts/cluster status
    ./scripts/cluster heal
""")


def add() -> None:
    if not members():
        sys.exit("there is no cluster yet: scripts/cluster up")
    known = next((found for found in map(names, members()) if found), [member.folder.name for member in members()])
    new = Member(next(number for number in range(1, len(known) + 2) if f"s{number}" not in known))
    if new.is_out():  # who had that number
        await_end([new.pid()] if new.pid() else [])
        shutil.rmtree(new.folder)
    let_in(new)


def status() -> None:
    for member in members():
        pid = member.pid()
        report(f"member {member.number}: {member.http}, {f'process {pid}' if pid else 'not running'}")
    for member in members():
        if member.pid():
            said = herald("cluster", "status", "--server", member.http)
            if said.returncode == 0:
                report(said.stdout.removesuffix("\n"))
                return


def kill(number: int) -> None:
    pid = Member(number).pid()
    if not pid:
        sys.exit(f"member {number} is not running")
    os.kill(pid, signal.SIGKILL)
    await_end([pid])
    report(f"member {number} is dead; scripts/cluster heal starts it again")


def heal() -> None:
    away = [member for member in members() if not member.pid() and not member.is_out()]
    for member in away:
        member.start()
    for member in away:
        member.await_ready()
        report(f"member {member.number} {'was taken out meanwhile' if member.is_out() else 'is back'}")


def await_end(pids: list[int]) -> None:
    end = time.monotonic() + PATIENCE
    while any(pathlib.Path(f"/proc/{pid}/exe").exists() for pid in pids):
        if time.monotonic() > end:
            sys.exit(f"they do not end: {pids}")
        time.sleep(0.01)


def down() -> None:
    pids = [member.pid() for member in members() if member.pid()]
    for pid in pids:
        os.kill(pid, signal.SIGKILL)
    await_end(pids)
    shutil.rmtree(HOME, ignore_errors=True)


def main() -> None:
    parser = argparse.ArgumentParser(prog="scripts/cluster", description="a cluster to play with, on this machine")
    commands = parser.add_subparsers(dest="command", required=True, metavar="COMMAND")
    begin = commands.add_parser("up", help="start a new one")
    begin.add_argument("count", nargs="?", type=int, default=3, metavar="N", help="so many members (3)")
    begin.add_argument("--data", default="", metavar="DIR", help="with the accounts of this data directory, which is copied")
    commands.add_parser("add", help="one more member")
    commands.add_parser("status", help="who is there")
    commands.add_parser("kill", help="a member dies, by SIGKILL").add_argument("number", type=int, metavar="N")
    commands.add_parser("heal", help="start again who is not running")
    commands.add_parser("down", help="stop all, and remove what they had")
    words = vars(parser.parse_args())
    commands_of: dict[str, Callable[..., None]] = {"up": up, "add": add, "status": status, "kill": kill, "heal": heal,
                                                   "down": down}
    commands_of[words.pop("command")](**words)


if __name__ == "__main__":
    main()

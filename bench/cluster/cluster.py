"""How long a cluster needs: to be there, to go on without a member, to come back whole; and with a large roll, to tell all
members of a change, and to fill an empty machine (scripts/bench cluster).

    scripts/cluster.py up ──► kill one, make an account through the others, heal, and again ──► kill all, heal ──► down

All members share this machine's processors and disk, so every figure holds a start of etcd beside the others' work."""

import argparse
import itertools
import pathlib
import statistics
import sys
import tempfile

from backup.backup import fill
from cluster.members import Members
from cluster.power_loss import measure_power_losses, report
from cluster.spread import spread, wipe
from organization.organization_runs import SMALLEST
from shared.common import BUILD, ROOT, Failed, build, describe, say, stoppable

MEMBERS = 3


def measure(kills: int) -> None:
    with tempfile.TemporaryDirectory(dir=ROOT / BUILD, prefix="cluster-") as folder:
        members = Members(pathlib.Path(folder) / "members")
        try:
            say(f"time to bootstrap {MEMBERS} empty nodes: {members.do('up', str(MEMBERS)):.2f} s")
            waits = []
            for number in itertools.islice(itertools.cycle(range(1, MEMBERS + 1)), kills):
                members.next_create(0)
                members.kill(number)
                waits.append(members.next_create(number))
                members.do("heal")
            say(f"time to the next write after killing a node, {kills} kills: median {statistics.median(waits):.2f} s, "
                f"worst {max(waits):.2f} s")
            for number in range(1, MEMBERS + 1):
                members.kill(number)
            say(f"time to restart after killing all nodes: {members.do('heal'):.2f} s")
        finally:
            members.do("down")


def measure_large(accounts: int, rate: int) -> None:
    with tempfile.TemporaryDirectory(dir=ROOT / BUILD, prefix="cluster-") as folder:
        members = Members(pathlib.Path(folder) / "members")
        fill(pathlib.Path(folder) / "roll", accounts)
        try:
            members.do("up", str(MEMBERS), "--data", f"{folder}/roll/data1")
            spread(rate, 10)
            wipe(members, rate)
        finally:
            members.do("down")


def main(words: list[str]) -> int:
    parser = argparse.ArgumentParser(prog="scripts/bench cluster", description="measures failover in a three-node cluster")
    parser.add_argument("--kills", type=int, help="number of times to kill a node (default 20)")
    parser.add_argument("--accounts", type=int, help="accounts for the replication test (default 1000000); 0 skips it")
    parser.add_argument("--rate", type=int, help="accounts created per second during that test (default 1000)")
    parser.add_argument("--power-losses", type=int, default=5,
                        help="number of times that the holder of the floating address loses power (default 5); needs root")
    parser.add_argument("--users", type=int, default=5000,
                        help="users during the power losses, of whom two fifths have a page open (default 5000)")
    parser.add_argument("--programs", metavar="FOLDER",
                        help="measure only the power losses, with the heraldd in this folder, and build nothing")
    arguments = parser.parse_args(words)
    for name, default in {"kills": 20, "accounts": 1_000_000, "rate": 1000}.items():
        if arguments.programs and getattr(arguments, name):
            parser.error(f"--programs measures only the power losses; leave out either --{name} or --programs")
        if getattr(arguments, name) is None:
            setattr(arguments, name, 0 if arguments.programs else default)
    if min(arguments.kills, arguments.accounts, arguments.power_losses) < 0:
        parser.error("--kills, --accounts and --power-losses must not be negative; 0 skips that part")
    if arguments.users < SMALLEST:
        parser.error(f"--users must be at least {SMALLEST}")
    try:
        with stoppable():
            if not arguments.programs:
                build("heraldd", "herald", "bench/inquire")
            describe(arguments.programs)
            if arguments.kills:
                measure(arguments.kills)
            if arguments.accounts:
                measure_large(arguments.accounts, arguments.rate)
            if arguments.power_losses:
                report(measure_power_losses(arguments.programs or BUILD, arguments.users, arguments.power_losses))
    except Failed as failure:
        print(f"scripts/bench: {failure}", file=sys.stderr)
        return 1
    except KeyboardInterrupt:
        print("scripts/bench: interrupted; all servers were stopped", file=sys.stderr)
        return 130
    return 0

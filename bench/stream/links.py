"""Measures the CPU time of a forwarded message at each end of a federation link, with and without encryption.

One client publishes at the parent, and one client at each server subscribes. The servers run in a network namespace of their
own, where the parent has an address that is not loopback. This needs root."""

import argparse
import pathlib
import secrets
import statistics
import sys
import tempfile

from shared.common import BUILD, ROOT, Failed, build, describe, run_load, say, stoppable
from shared.figures import number, table, with_range
from shared.servers import Heraldd, settle

from herald_harness.network import HOME, network  # shared.servers has put the harness on the path.

TARGET = 1.4
PARENT = f"{HOME}:3780"
LOADS = {"As fast as possible": 0, "1,000 messages/s": 1000}


def cpu_seconds(pid: int) -> float:
    """Unlike /proc/PID/stat, which counts in steps of 10 ms, this is precise enough for a server that is mostly idle."""
    return sum(int(file.read_text().split()[0]) for file in pathlib.Path(f"/proc/{pid}/task").glob("*/schedstat")) / 1e9


def run(folder: pathlib.Path, scheme: str, rate: int, seconds: float) -> list[float]:
    """Returns the microseconds of CPU time per message at the parent and at the child."""
    secret = folder / "secret"
    secret.touch(mode=0o600)
    secret.write_text(secrets.token_hex(16))
    servers = []
    try:
        for name, options in ("parent", ["--listen", PARENT, "--plaintext"]), ("child", ["--connect", scheme + PARENT]):
            servers.append(Heraldd(folder / name, ["--http", "off", *options], secret_file=secret))
            servers[-1].listens()
        settle(servers)
        before = [cpu_seconds(server.pid) for server in servers]
        report, failure = run_load([f"{BUILD}/bench/load", "--servers", ",".join(server.address for server in servers), "--json",
                                    "--clients", "2", "--rate", str(rate), "--seconds", str(seconds), "--warmup", "0"])
        if failure or [server["clients"] for server in report["servers"]] != [1, 1]:
            raise Failed(failure or "a client was redirected")
        return [(cpu_seconds(server.pid) - start) * 1e6 / report["published"] for server, start in zip(servers, before)]
    finally:
        for server in servers:
            server.stop()


def measure(rounds: int, seconds: float) -> bool:
    """Prints the table, and returns whether the target is met."""
    rows, is_met = [], True
    for title, rate in LOADS.items():
        results: dict[str, list[list[float]]] = {"plaintext://": [], "": []}
        for _ in range(rounds):
            for scheme, runs in results.items():
                with tempfile.TemporaryDirectory(dir=ROOT / BUILD, prefix="run-") as folder:
                    runs.append(run(pathlib.Path(folder).relative_to(ROOT), scheme, rate, seconds))
        for end, name in enumerate(("sender", "receiver")):
            plain, encrypted = ([one[end] for one in runs] for runs in results.values())
            ratios = [a / b for a, b in zip(encrypted, plain)]
            is_met &= min(ratios) <= TARGET
            rows.append([title, name, number(statistics.median(plain)), number(statistics.median(encrypted)), with_range(ratios)])
    say("\n".join(table(["Load", "Server", "Plaintext, µs", "Encrypted, µs", "Ratio"], rows)))
    say(f"The target is a ratio of at most {TARGET}: {'met' if is_met else 'missed'}.")
    return is_met


def main(words: list[str]) -> int:
    parser = argparse.ArgumentParser(prog="scripts/bench links", description=__doc__)
    parser.add_argument("--runs", type=int, default=5, help="number of rounds (5)")
    parser.add_argument("--seconds", type=float, default=5, help="length of each run (5)")
    arguments = parser.parse_args(words)
    try:
        with stoppable():
            build("heraldd", "bench/load")
            describe()
            with network(0):
                return 0 if measure(arguments.runs, arguments.seconds) else 1
    except Failed as failure:
        print(f"scripts/bench: {failure}", file=sys.stderr)
        return 1

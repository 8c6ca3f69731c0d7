"""Plays many seeds of clusters, of trees and of their clients in virtual time, on all cores, and adds up what happened in them.

    seeds.py [SEEDS]        of each program; 10,000. Builds a release in build-soak.

Exit status 1: one failed; its story is printed, and the command that plays it again.
"""

import concurrent.futures
import os
import pathlib
import subprocess
import sys

ROOT = pathlib.Path(__file__).resolve().parents[3]
sys.path.append(str(ROOT / "tests" / "house"))
import closed_pipe  # noqa: E402
BUILD = ROOT / "build-soak"
PROGRAMS = ("sim_tree", "sim_register", "sim_announce", "sim_clients", "sim_activity", "sim_roll", "sim_generations",
            "sim_survivors")
TOGETHER = 100  # seeds, in one process


def build() -> None:
    options = ["--buildtype=release", "-Dtests=true"]
    setup = [] if (BUILD / "build.ninja").exists() else [["meson", "setup", str(BUILD), *options]]
    for command in [*setup, ["ninja", "-C", str(BUILD), *(f"tests/sim/{name}" for name in PROGRAMS)]]:
        done = subprocess.run(command, cwd=ROOT, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False)
        if done.returncode != 0:
            sys.exit(f"{' '.join(command)} failed:\n{done.stdout}")


def play(name: str, first: int, last: int) -> subprocess.CompletedProcess[str]:
    return subprocess.run([BUILD / "tests/sim" / name], env=os.environ | {"HERALD_SEEDS": f"{first}-{last}"},
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False)


def play_all(name: str, seeds: int) -> bool:
    """True: all of them hold."""
    total: dict[str, int] = {}
    parts = [(first, min(first + TOGETHER - 1, seeds)) for first in range(1, seeds + 1, TOGETHER)]
    with concurrent.futures.ThreadPoolExecutor(os.cpu_count()) as pool:
        for run in pool.map(lambda part: play(name, *part), parts):
            if run.returncode != 0:
                print(run.stdout)
                pool.shutdown(cancel_futures=True)
                return False
            for line in run.stdout.splitlines():
                count, what = line.split(maxsplit=1)
                total[what] = total.get(what, 0) + int(count)
    print(f"{name}:", *(f"{count:>12,} {what}" for what, count in total.items()), sep="\n", flush=True)
    return True


def main() -> int:
    build()
    seeds = int(sys.argv[1]) if len(sys.argv) > 1 else 10000
    return 0 if all([play_all(name, seeds) for name in PROGRAMS]) else 1


if __name__ == "__main__":
    sys.exit(closed_pipe.run(main))

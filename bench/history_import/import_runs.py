"""The CPU time, memory and disk space of `herald message import`, for two sizes of export (scripts/bench import)."""

import argparse
import contextlib
import os
import pathlib
import re
import shutil
import sqlite3
import statistics
import subprocess
import sys
import tempfile
import time

from history_import import exports
from shared.common import BUILD, ROOT, Failed, build, describe, memory_bytes, say, stoppable
from shared.figures import NOT_MET, judged, number, table, verdicts
from shared.herald_api import admin_api
from year import databases
from year.measures import metric
from year.processes import LONGEST, cpu_time, data_of, database_bytes, running

from herald_harness.mattermost import TEAM  # shared.servers has put the tests on the path.

MIB = 2**20
TARGET_MIB, TARGET_RATIO = 128, 13
FACTOR = 10     # The large export has this many times the messages of the small export.
SAMPLE = 0.02   # seconds between two readings of memory and disk space
POLL = 0.1      # seconds between two requests for the metrics
UNITS = {"B": 1, "KiB": 2**10, "MiB": 2**20, "GiB": 2**30}
ROWS = {"cpu": "CPU time, s", "seconds": "Elapsed time, s", "rss": "Peak resident memory, MiB",
        "history": "Size of the history in the report, MiB", "growth": "Growth of the database, MiB",
        "disk": "Peak disk space without the attached files, MiB", "files": "Attached files, MiB",
        "ready": "Next start: time until the server is ready, s",
        "indexed": "Next start: time until the search index is complete, s", "index_cpu": "Next start: CPU time until then, s"}
Run = dict[str, float]  # has the keys of ROWS


def create_accounts(programs: pathlib.Path, folder: pathlib.Path, team: exports.Team) -> None:
    with running(str(programs / "heraldd"), folder):
        done = subprocess.run([programs / "herald", "user", "import", "-", "--format", "jsonl", "--email-verified", "yes",
                               "--data", data_of(folder)], input=exports.users(team), capture_output=True, check=False,
                              env={"HOME": str(folder)})
    if done.returncode != 0:
        raise Failed(f"herald user import failed: {done.stderr.decode()[-500:]}")


def open_bytes(pid: int, data: pathlib.Path) -> int:
    """Returns the disk space of the database and the temporary files. The latter have no name, so only /proc shows them."""
    sizes = {}
    for link in pathlib.Path(f"/proc/{pid}/fd").iterdir():
        status = link.stat()
        if status.st_nlink == 0 or link.readlink().parent == data:
            sizes[status.st_ino] = 512 * status.st_blocks
    return sum(sizes.values())


def watch(process: subprocess.Popen[bytes], data: pathlib.Path) -> Run:
    """Waits for the command. The peak memory that wait4(2) reports would include this process's memory before the exec."""
    began, rss, disk = time.monotonic(), 0, 0
    while os.waitid(os.P_PID, process.pid, os.WEXITED | os.WNOHANG | os.WNOWAIT) is None:
        with contextlib.suppress(OSError, IndexError):  # The command has just closed a file, or has exited.
            rss = memory_bytes(process.pid, "VmHWM")
            disk = max(disk, open_bytes(process.pid, data))
        time.sleep(SAMPLE)
    return {"cpu": cpu_time(process.pid), "seconds": time.monotonic() - began, "rss": rss / MIB, "disk": disk / MIB}


def import_history(programs: pathlib.Path, folder: pathlib.Path, archive: pathlib.Path) -> Run:
    data, log, before = data_of(folder), folder / "report.txt", database_bytes(folder)
    with log.open("wb") as output, subprocess.Popen(
            [programs / "herald", "message", "import", archive, "--data", data, "--open", TEAM, "--yes"],
            stdin=subprocess.DEVNULL, stdout=output, stderr=output, env={"HOME": str(folder)}) as process:
        try:
            used = watch(process, data.resolve())
        finally:
            process.kill()
    history = re.search(r"history then takes ([\d.]+) ?(\w+)", log.read_text())
    if process.returncode != 0 or history is None:
        raise Failed(f"herald message import failed: {log.read_text()[-500:]}")
    if used["disk"] == 0:
        raise Failed("cannot read the open files of herald message import in /proc: run the benchmark as root")
    files = sum(path.stat().st_size for path in data.glob("files/*"))
    return used | {"history": float(history[1]) * UNITS[history[2]] / MIB, "disk": used["disk"] - before / MIB,
                   "growth": (database_bytes(folder) - before - files) / MIB, "files": files / MIB}


def verify(data: pathlib.Path, expected: exports.Contents) -> None:
    sizes = [path.stat().st_size for path in data.glob("files/*")]
    with contextlib.closing(sqlite3.connect(data / "state.db")) as database:
        database.create_function("checksum", 3, exports.checksum)
        messages, replies, checksum, reactions = database.execute(
            "SELECT count(*), count(thread), sum(checksum(json ->> 'authenticated_user', at_ms, json ->> '$.object.content')), "
            "(SELECT count(*) FROM reactions) "
            "FROM (SELECT *, CAST(body AS TEXT) AS json FROM messages WHERE imported)").fetchone()
    found = exports.Contents(messages, replies, checksum, reactions, len(sizes), sum(sizes))
    if found != expected:
        raise Failed(f"the database has {found}, but the export has {expected}")


def next_start(programs: pathlib.Path, folder: pathlib.Path) -> Run:
    began = time.monotonic()
    with running(str(programs / "heraldd"), folder) as server:
        ready = time.monotonic() - began
        with admin_api(server) as api:
            while metric(api, "herald_history_indexing"):
                if time.monotonic() - began > LONGEST:
                    raise Failed(f"the search index is incomplete after {LONGEST:.0f} s")
                time.sleep(POLL)
        return {"ready": ready, "indexed": time.monotonic() - began, "index_cpu": cpu_time(server.pid)}


def measure(programs: pathlib.Path, home: pathlib.Path, team: exports.Team, sizes: list[int],
            rounds: int) -> dict[int, list[Run]]:
    accounts, folder = home / "users", home / "run"
    accounts.mkdir()
    create_accounts(programs, accounts, team)
    contents = {size: exports.write(home / f"{size}.zip", team, size) for size in sizes}
    runs: dict[int, list[Run]] = {size: [] for size in sizes}
    for turn in range(rounds):
        for size in reversed(sizes) if turn % 2 else sizes:
            databases.copy(accounts, folder)
            run = import_history(programs, folder, home / f"{size}.zip")
            verify(data_of(folder), contents[size])
            runs[size].append(run | next_start(programs, folder))
            shutil.rmtree(folder)
            say(f"round {turn + 1}   {size:,} messages, {contents[size].reactions:,} reactions: {run['cpu']:.2f} s of CPU time")
    return runs


def report(runs: dict[int, list[Run]]) -> None:
    small, large = runs
    rows = [[title, *(number(statistics.median(run[key] for run in runs[size])) for size in runs)] for key, title in ROWS.items()]
    checks = [judged(f"Highest peak memory for {large:,} messages, MiB", max(run["rss"] for run in runs[large]), most=TARGET_MIB),
              judged(f"CPU time, {large:,} ÷ {small:,} messages",
                     [above["cpu"] / below["cpu"] for above, below in zip(runs[large], runs[small])], most=TARGET_RATIO)]
    say("\n".join(["", *table(["", *(f"{size:,} messages" for size in runs)], rows), *verdicts(checks)]))
    if any(NOT_MET in check for check in checks):
        raise Failed("the import misses a target")


def main(words: list[str]) -> int:
    parser = argparse.ArgumentParser(prog="scripts/bench import", description="measures herald message import")
    parser.add_argument("--size", type=int, default=1_000_000,
                        help="messages in the large export; the small export has a tenth (default 1000000)")
    parser.add_argument("--runs", type=int, default=3, help="number of rounds; the median is reported (default 3)")
    parser.add_argument("--programs", metavar="FOLDER", help="measure the programs in this folder, and build nothing")
    arguments = parser.parse_args(words)
    if arguments.runs < 1 or arguments.size < FACTOR:
        parser.error(f"--runs must be at least 1, and --size at least {FACTOR}")
    programs = ROOT / (arguments.programs or BUILD)
    try:
        if arguments.programs is None:
            build("heraldd", "herald")
        with stoppable(), tempfile.TemporaryDirectory(dir=programs, prefix="import-") as home:
            describe(arguments.programs)
            sizes = [arguments.size // FACTOR, arguments.size]
            report(measure(programs, pathlib.Path(home), exports.Team(), sizes, arguments.runs))
    except Failed as failure:
        print(f"scripts/bench: {failure}", file=sys.stderr)
        return 1
    return 0

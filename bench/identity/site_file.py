"""The time of `herald apply` for a file with 1,000 objects, compared with one command for each user (scripts/bench apply)."""

import argparse
import json
import pathlib
import statistics
import subprocess
import sys
import tempfile
import time

from shared.common import BUILD, ROOT, Failed, build, describe, say, stoppable
from shared.servers import heraldds

TARGET_SECONDS = 5
LOGINS = [f"user{number}" for number in range(600)]
SITE = {
    "settings": {f"shop/key{number}": "value" for number in range(50)},
    "users": {login: {"name": login.title(), "email": f"{login}@example.org", "email-verified": True} for login in LOGINS},
    "groups": {f"team{number}": {"members": LOGINS[number % 20::20]} for number in range(100)},
    "apps": {f"app{number}": {"redirect": f"https://app{number}.example/callback", "group": f"team{number}",
                              "client-secret": f"{number:032}", "claims": [{"name": "role", "value": "Viewer"}]}
             for number in range(100)},
    "webhooks": {f"hook{number}": {"to": f"team{number}", "as": "bot", "webhook-secret": f"{number:032}"}
                 for number in range(100)},
    "tokens": {f"token{number}": {"scope": "metrics", "token-secret": f"{number:032}"} for number in range(50)},
}


def run(programs: str, rounds: int) -> None:
    with tempfile.TemporaryDirectory(dir=ROOT / programs, prefix="apply-") as folder, heraldds(
            1, pathlib.Path(folder), ["--http", "127.0.0.1:0"], program=f"{programs}/heraldd") as (server,):
        def herald(*words: str, text: str = "") -> tuple[float, str]:
            """Returns the command's time and its last line."""
            began = time.monotonic()
            done = subprocess.run([ROOT / programs / "herald", *words, "--data", server.directory], input=text, text=True,
                                  capture_output=True, check=False, env={"HOME": folder})
            if done.returncode != 0:
                raise Failed(done.stderr)
            return time.monotonic() - began, done.stdout.splitlines()[-1]

        first, *repeats = [herald("apply", "-", text=json.dumps(SITE)) for _ in range(1 + rounds)]
        lookups = sum(herald("user", "show", login, "--json")[0] for login in LOGINS)
    repeat = statistics.median(seconds for seconds, _ in repeats)
    say(f"The first run took {first[0]:.2f} s, and printed: {first[1]}")
    say(f"A repeat took {repeat:.2f} s (target: under {TARGET_SECONDS} s). "
        f"`herald user show` for each of the {len(LOGINS)} users took {lookups / repeat:.0f} times as long.")
    if repeat >= TARGET_SECONDS or any(line != "changed 0" for _, line in repeats):
        raise Failed("a repeat has missed the target, or has changed something")


def main(words: list[str]) -> int:
    parser = argparse.ArgumentParser(prog="scripts/bench apply", description="measures herald apply")
    parser.add_argument("--runs", type=int, default=5, help="number of repeats; the median is reported (default 5)")
    parser.add_argument("--programs", metavar="FOLDER", help="measure the programs in this folder, and build nothing")
    arguments = parser.parse_args(words)
    if arguments.runs < 1:
        parser.error("--runs must be at least 1")
    try:
        if arguments.programs is None:
            build("heraldd", "herald")
        with stoppable():
            describe(arguments.programs)
            run(arguments.programs or BUILD, arguments.runs)
    except Failed as failure:
        print(f"scripts/bench: {failure}", file=sys.stderr)
        return 1
    return 0

"""Measures what users see when the holder of the floating address loses power (part of scripts/bench cluster).

Both times begin at the loss. The first ends when a message is acknowledged, and the second when an idle page shows it."""

import contextlib
import os
import statistics
import subprocess
import sys
import time

from shared.common import ROOT, Failed, say

sys.path.insert(0, str(ROOT / "tests"))
from herald_harness.clock import set_patience  # noqa: E402
from herald_harness.one_host_name import FloatingSite  # noqa: E402

TARGETS = {"writes resume": 5.0, "a page that only reads shows a new message": 12.0}
ATTEMPT_SECONDS = 0.5
HEARTBEAT_SECONDS = 5


def lose_power(site: FloatingSite, losses: int) -> list[tuple[float, float]]:
    chat, times = site.open_chat(), []
    for loss in range(losses):
        site.await_settled()
        site.post(f"before {loss}")
        chat.receives(f"before {loss}")
        # The page must be idle, because a request would reveal the dead connection early. The result depends on the time
        # since the last heartbeat, so the losses are spread evenly over that interval.
        time.sleep(HEARTBEAT_SECONDS * (1 + (loss + 0.5) / losses))
        holder = site.await_settled()
        began = time.monotonic()
        site.lose_power(holder)
        site.post(f"after {loss}", ATTEMPT_SECONDS)
        written = time.monotonic() - began
        chat.receives(f"after {loss}")
        times.append((written, time.monotonic() - began))
        say(f"machine {holder + 1} lost power: written after {written:.1f} s, shown after {times[-1][1]:.1f} s")
        site.boot(holder)
    chat.shows(*(f"{when} {loss}" for loss in range(losses) for when in ("before", "after")))
    return times


def measure_power_losses(programs: str, losses: int) -> list[tuple[float, float]]:
    if os.geteuid() != 0:
        raise Failed("the power losses need network namespaces; run this as root, or add --power-losses 0")
    os.environ["HERALDD"] = str(ROOT / programs / "heraldd")
    set_patience(90)
    try:
        if "HERALD_ETCD" not in os.environ:
            etcd = subprocess.check_output([sys.executable, "-B", ROOT / "tests/house/etcd.py"], text=True)
            os.environ["HERALD_ETCD"] = etcd.strip()
        with contextlib.ExitStack() as stack:
            return lose_power(FloatingSite(stack), losses)
    except (AssertionError, PermissionError, subprocess.CalledProcessError) as failure:
        raise Failed(f"cannot measure the power losses: {failure}") from failure


def report(times: list[tuple[float, float]]) -> None:
    missed = []
    for (what, target), seconds in zip(TARGETS.items(), zip(*times), strict=True):
        median = statistics.median(seconds)
        say(f"time until {what}, {len(seconds)} power losses: median {median:.1f} s ({min(seconds):.1f} to {max(seconds):.1f}), "
            f"target {target:g} s")
        if median > target:
            missed.append(f"the time until {what} misses its target")
    if missed:
        raise Failed("; ".join(missed))

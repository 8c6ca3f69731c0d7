"""Runs the load generator for account requests (bench/identity/inquire.c)."""

import json
import os
import subprocess
from pathlib import Path

import pytest
from shared import peers

from .bench_load import LOAD
from .clock import Deadline

INQUIRE = Path(os.environ.get("HERALD_INQUIRE", LOAD.parent / "inquire"))
SHORT = {"seconds": 0.3, "warmup": 0.1, "connections": 30}  # so many questions are asked in any case


def inquire(address, work, *words, status=0, **options):
    """Runs it; its report, and what it said if it was to fail."""
    words = [*words, *(word for name, value in options.items() for word in (f"--{name}", str(value)))]
    done = subprocess.run([INQUIRE, "--server", address, "--work", work, "--json", *words], stdin=subprocess.DEVNULL,
                          capture_output=True, text=True, timeout=Deadline().seconds * 6, check=False)
    assert done.returncode == status, f"status {done.returncode}\n{done.stdout}\n{done.stderr}"
    report = json.loads(done.stdout) if done.stdout else {}
    return report if status == 0 else (report, done.stderr)


def all_well(report):
    counts, latency = report["answers"], report["latency"]
    assert counts["asked"] >= report["connections"] * report["depth"]
    assert counts == {"asked": counts["asked"], "right": counts["asked"], "wrong": 0, "missing": 0}
    assert report["measured"] <= counts["right"] and latency["count"] <= counts["right"]
    assert latency["p50"] <= latency["p99"] <= latency["max"]
    return counts["asked"]


def package_of(system, kind):
    try:
        return peers.fetch(kind.package)
    except peers.Unavailable as error:
        print(error)
        pytest.skip(f"{system} cannot be fetched")

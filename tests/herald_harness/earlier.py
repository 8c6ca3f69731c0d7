"""Builds the server of an earlier commit from the git history, for tests of rolling upgrades."""

import fcntl
import shutil
import subprocess
from pathlib import Path

import pytest

from .server import ROOT

LEVEL_4 = "f3cb9a8c0a0dd9991eda5272387aeca641a15a39"  # This release knows batch levels up to 4.


def earlier(commit: str) -> Path:
    """Returns the path of that commit's heraldd. The first call builds it in build-COMMIT, and later calls reuse it."""
    folder = ROOT / f"build-{commit[:7]}"
    program = folder / "heraldd"
    folder.mkdir(exist_ok=True)
    with open(folder / "lock", "w", encoding="utf-8") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not program.exists():
            _build(commit, folder / "source", program)
    return program


def _build(commit: str, source: Path, program: Path) -> None:
    if not shutil.which("git"):
        pytest.skip(f"git is not installed, so commit {commit[:7]} cannot be built")
    # The tests may run as another user than the owner of the clone.
    archive = subprocess.run(["git", "-c", f"safe.directory={ROOT}", "archive", commit], cwd=ROOT,
                             capture_output=True, check=False)
    if archive.returncode != 0:
        pytest.skip(f"this copy has no git history with commit {commit[:7]}: {archive.stderr.decode().strip()}")
    shutil.rmtree(source, ignore_errors=True)
    source.mkdir()
    subprocess.run(["tar", "-x"], input=archive.stdout, cwd=source, check=True)
    subprocess.run(["meson", "setup", "build", "--buildtype=plain"], cwd=source, check=True)
    subprocess.run(["ninja", "-C", "build", "heraldd"], cwd=source, check=True)
    (source / "build" / "heraldd").rename(program)
    shutil.rmtree(source)

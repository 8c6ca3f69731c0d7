"""Builds the programs or the Debian package of a recorded release from the git history, for tests of upgrades.

    python3 -m herald_harness.earlier [--package] PREVIOUS|COMMIT

scripts/test runs this before the tests, whose deadlines a build would endanger. The results stay in HERALD_CACHE/releases.
Tests build only PREVIOUS. An older COMMIT is built only to record more of its data."""

import fcntl
import hashlib
import os
import re
import shutil
import subprocess
import sys
from collections.abc import Callable
from pathlib import Path

import pytest
from shared import peers

from . import needs
from .released import RELEASED
from .server import ROOT

PREVIOUS = "c9740eac6c29b6c70324081e0fd8e7a8f2bc6bd4"  # The previous release, 0.8.0.


def has_new_schema() -> bool:
    """Returns whether an upgrade from the previous release migrates the database, according to the table of releases."""
    current, previous, *_ = re.findall(r"(?m)^\| \d\S+ \| `\S+` \| (\d+) \|$", (ROOT / "docs/admin/upgrading.md").read_text())
    return bool(current != previous)


def earlier(commit: str, name: str = "heraldd") -> Path:
    """Returns the path of that commit's heraldd or herald. If the cache lacks it, both programs are built first."""
    def build(source: Path) -> dict[str, Path]:
        programs = {program: source / "build" / program for program in ("heraldd", "herald")}
        subprocess.run(["meson", "setup", "build", "--buildtype=plain"], cwd=source, check=True)
        subprocess.run(["ninja", "-C", "build", *programs], cwd=source, check=True)
        return programs
    return _built_once(commit, name, build)


def earlier_package(commit: str) -> Path:
    """Returns the path of the package herald, as that commit's scripts/package builds it, but without optimization."""
    def build(source: Path) -> dict[str, Path]:
        (source / "scripts/release").write_text("--buildtype=plain\n")
        cheap = {"DEB_BUILD_OPTIONS": "noopt noautodbgsym", "DEB_CFLAGS_APPEND": "-g0", "XZ_OPT": "-0"}
        subprocess.run(["scripts/package", "--here"], cwd=source, env=os.environ | cheap, check=True)
        return {"herald.deb": next((source / "build/packages").glob("herald_*.deb"))}
    return _built_once(commit, "herald.deb", build)


def _built_once(commit: str, name: str, build: Callable[[Path], dict[str, Path]]) -> Path:
    assert any(commit.startswith(recording.name) for recording in RELEASED.iterdir()), \
        f"upgrade tests start from recorded releases only, and tests/released has no recording of {commit}"
    # The programs run only with the libraries that they were built for.
    system = hashlib.sha256(Path("/etc/os-release").read_bytes() + os.environb.get(b"IN_HERALD_ROOT", b"")).hexdigest()[:8]
    folder = peers.cache("releases") / f"{commit[:8]}-{system}"
    result, source = folder / name, folder / "source"
    folder.mkdir(parents=True, exist_ok=True)
    with open(folder / "lock", "w", encoding="utf-8") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not result.exists():
            _check_out(commit, source)
            for file, built in build(source).items():
                built.rename(folder / file)
            shutil.rmtree(source)
    return result


def _check_out(commit: str, source: Path) -> None:
    needs.program("git")
    # The tests may run as another user than the owner of the clone.
    archive = subprocess.run(["git", "-c", f"safe.directory={ROOT}", "archive", commit], cwd=ROOT,
                             capture_output=True, check=False)
    if archive.returncode != 0:
        pytest.skip(f"this copy has no git history with commit {commit[:7]}")
    shutil.rmtree(source, ignore_errors=True)
    source.mkdir()
    subprocess.run(["tar", "-x"], input=archive.stdout, cwd=source, check=True)


if __name__ == "__main__":
    try:
        print((earlier_package if "--package" in sys.argv else earlier)(globals().get(sys.argv[-1], sys.argv[-1])))
    except pytest.skip.Exception as reason:  # The tests that need this release will be skipped for the same reason.
        print(reason)

"""Finds the tests for `scripts/test PATH`, `scripts/test --quick` and `scripts/test --sanitize`."""

import json
import os
import re
from pathlib import Path
from typing import Any

from sources import ROOT

TESTS = ROOT / "tests"
MESON_FOLDERS = [TESTS / "unit", TESTS / "sim"]
PYTEST_FOLDERS = [TESTS / "conformance", TESTS / "system", TESTS / "herald_harness", TESTS / "house"]
# The tests of these folders need more than a build.
OTHER_COMMANDS = {TESTS / "packaging": "scripts/test packages", TESTS / "soak": "scripts/soak",
                  ROOT / "fuzz": "scripts/test corpora fuzz", TESTS / "released": "scripts/test tests/system/upgrades"}
# These folders of tests/system mostly test JavaScript or Python, or start short processes, which cost three times the CPU
# with sanitizers. --sanitize leaves them out, except for the files that stress the handling of memory.
PLAIN_FOLDERS = {"accounts", "clients", "docs", "server", "tools", "upgrades", "web"}
ALWAYS_SANITIZED = {"test_attacks.py", "test_chat.py", "test_going_on.py", "test_import_thread.py", "test_library.py",
                    "test_limits.py", "test_tls.py"}


def is_inside(path: Path, folders: list[Path]) -> bool:
    return any(path.is_relative_to(folder) for folder in folders)


def parse(word: str) -> tuple[Path, str]:
    """Splits PATH or FILE::TEST into an absolute path and the test's name. Raises ValueError if it cannot name any tests."""
    name, _, test = word.partition("::")
    path = (Path(name) if Path(name).exists() else ROOT / name).resolve()
    if not path.exists():
        raise ValueError(f"no such stage, folder or file: {name}; tests/README.md lists the stages")
    for folder, command in OTHER_COMMANDS.items():
        if path.is_relative_to(folder):
            raise ValueError(f"to run {name}, use: {command}")
    if not is_inside(path, MESON_FOLDERS + PYTEST_FOLDERS):
        folders = ", ".join(str(folder.relative_to(ROOT)) for folder in MESON_FOLDERS + PYTEST_FOLDERS)
        raise ValueError(f"{name} is not in a folder of tests; name a path in {folders}")
    if test and not (path.suffix == ".py" and is_inside(path, PYTEST_FOLDERS)):
        raise ValueError(f"only a pytest file can run a single test; leave out ::{test}")
    return path, test


def marked_files(marker: str) -> list[Path]:
    """Returns the files that use a marker. Collecting all other files would take as long as these tests."""
    return [file for folder in PYTEST_FOLDERS for file in sorted(folder.rglob("test_*.py"))
            if re.search(rf"\bmark\.{marker}\b", file.read_text(encoding="utf-8"))]


def long_folders() -> list[Path]:
    """Returns the folders that have long tests of pytest."""
    return sorted({file.parent for file in marked_files("long")} - {TESTS / "house"})  # That folder has only samples.


def uses_previous_release(path: Path) -> bool:
    """Returns whether a file or folder of tests uses the constant PREVIOUS of herald_harness/earlier.py."""
    files = [path] if path.is_file() else path.rglob("*.py")
    return any(re.search(r"\bPREVIOUS\b", file.read_text(encoding="utf-8")) for file in files)


def system_files() -> tuple[list[Path], list[Path]]:
    """Returns the files of tests/system that --sanitize runs, and those that only the stage `repeats` runs with sanitizers."""
    files = sorted((TESTS / "system").rglob("test_*.py"))
    plain = [file for file in files if file.parent.name in PLAIN_FOLDERS and file.name not in ALWAYS_SANITIZED]
    return [file for file in files if file not in plain], plain


def _introspect(build: Path, subject: str) -> list[dict[str, Any]]:
    return json.loads((build / "meson-info" / f"intro-{subject}.json").read_text(encoding="utf-8"))


def unit_tests(build: Path, path: Path, with_long: bool) -> dict[str, list[str]]:
    """Returns {name: build targets} for the Meson tests that have a source file or an argument at or below the path."""
    targets = {target["id"]: target for target in _introspect(build, "targets")}
    found = {}
    for test in _introspect(build, "tests"):
        needed = [targets[name] for name in test["depends"]]
        files = [name for target in needed if target["filename"][0] == test["cmd"][0]
                 for part in target["target_sources"] for name in part.get("sources", [])]
        is_long = any(suite.endswith(":long") for suite in test["suite"])
        if (with_long or not is_long) and any((build / name).resolve().is_relative_to(path) for name in files + test["cmd"]):
            found[test["name"]] = [os.path.relpath(target["filename"][0], build) for target in needed]
    return found


def black_box_targets(build: Path) -> list[str]:
    """Returns the build targets that pytest may need: everything but the programs that are tests themselves."""
    tests = {test["cmd"][0] for test in _introspect(build, "tests") if len(test["cmd"]) == 1}
    return [os.path.relpath(target["filename"][0], build) for target in _introspect(build, "targets")
            if target["build_by_default"] and target["filename"][0] not in tests]

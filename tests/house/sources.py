"""The files of the project, as the rules of lint look at them."""

import datetime
import functools
import os
import pathlib
import re
import subprocess
from collections.abc import Iterator

ROOT = pathlib.Path(__file__).resolve().parents[2]
Fault = tuple[pathlib.Path | str, int, str]  # A file, a line, and the problem with its remedy.
CODE = ("src", "include", "tests", "fuzz", "bench")
BEFORE = ROOT / "tests" / "house" / "before.txt"
NAMED: list[pathlib.Path] = [ROOT]  # The external checkers examine only these files and folders.


def files(folders: tuple[str, ...] | list[str], *suffixes: str) -> Iterator[pathlib.Path]:
    """Files under the folders of ROOT, sorted; all suffixes when none is given."""
    for folder in folders:
        for path in sorted((ROOT / folder).rglob("*")):
            if path.is_file() and "__pycache__" not in path.parts and (not suffixes or path.suffix in suffixes):
                yield path


def lines(path: pathlib.Path) -> list[str]:
    try:
        return path.read_text(encoding="utf-8").splitlines()
    except UnicodeDecodeError:  # a corpus of a fuzzer, a picture
        return []


def includes(path: pathlib.Path) -> Iterator[tuple[int, bool, str]]:
    """(line, whether it is a header of the system, name) of each #include."""
    for number, line in enumerate(lines(path), 1):
        match = re.match(r'\s*#\s*include\s+(["<])([^">]+)[">]', line)
        if match:
            yield number, match[1] == "<", match[2]


@functools.cache
def older_files() -> dict[pathlib.Path, int]:
    """Returns the paths that before.txt lists, each with its line number."""
    return {ROOT / line: number for number, line in enumerate(lines(BEFORE), 1) if line and not line.startswith("#")}


def is_new(path: pathlib.Path) -> bool:
    """Returns whether the file is newer than the checkers of checkers.py."""
    return path not in older_files()


def is_named(path: pathlib.Path) -> bool:
    """Whether lint was given it, or a folder that it is in, or nothing."""
    return any(path.is_relative_to(one) for one in NAMED)


def changed() -> list[pathlib.Path] | None:
    """Returns the files that differ from origin/main (see changed-files), or None without git or its history."""
    listed = subprocess.run([pathlib.Path(__file__).with_name("changed-files"), ROOT], stdout=subprocess.PIPE, check=False)
    return None if listed.returncode else [ROOT / os.fsdecode(name) for name in listed.stdout.split(b"\0") if name]


def week_of_commit() -> int:
    """Counts the weeks, from Monday to Sunday, until the date of HEAD. Without git or its history, the date is today."""
    shown = subprocess.run("git --git-dir=.git log -1 --no-show-signature --format=%cs", shell=True, cwd=ROOT,
                           capture_output=True, text=True, check=False)
    date = datetime.date.today() if shown.returncode else datetime.date.fromisoformat(shown.stdout.strip())
    return (date.toordinal() - 1) // 7

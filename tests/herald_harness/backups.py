"""Helpers for tests of backups."""

import re
from pathlib import Path
from typing import Any

from . import control
from .command import DONE, herald_run
from .files import Files
from .rooms import School
from .server import Server


def uploader(server: Server) -> Files:
    """Creates the user ann in the group team."""
    return Files(server, School(server, {"team": ["ann"]})["ann"])


def age(folder: Path) -> None:
    """Moves the dates of all backups into the past, so that the next start finds a backup due."""
    for path in list(folder.glob("herald-*.backup")):
        path.rename(folder / re.sub(r"^herald-\d{4}", "herald-2020", path.name))


def backup_problem(server: Server) -> Any:
    return next((one for one in control(server, command="status")["status"]["problems"] if one["name"] == "backup"), None)


def restore(home: Path, path: Path, directory: Path, *options: str) -> str:
    """Returns what the command printed."""
    done = herald_run(home, "restore", path, "--data", directory, *options, seconds=120)
    assert done.returncode == DONE, done
    return str(done.stderr)

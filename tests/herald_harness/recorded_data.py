"""Unpacks the data that a release wrote for one test, such as tests/released/567429ba/indexed.

Such a folder has the data directory `data`, and either a session of the same name that wrote it, or `facts.json` with the
passwords and IDs that the test needs."""

import functools
import json
import time
from pathlib import Path
from typing import Any

from .places import WallClock
from .released import RELEASED, unpack
from .rooms import Person


class RecordedData:
    """A server with the arguments in `options` has the data, and runs one minute after the recording."""

    def __init__(self, name: str, folder: Path) -> None:
        self.folder = folder / "recorded"
        self.clock = WallClock(folder)
        self.clock.jump(int(unpack(RELEASED / name, self.folder) + 60 - time.time()))
        self.options = {"data": self.folder / "data", "env": self.clock.env}

    @functools.cached_property
    def facts(self) -> Any:
        return json.loads((self.folder / "facts.json").read_text())


def recorded_person(login: str) -> Person:
    """Returns a user whom a session has created, without the UUID."""
    return Person(login, f"{login}-password", "")

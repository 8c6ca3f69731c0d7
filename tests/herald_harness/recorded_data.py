"""Unpacks the data that a release wrote for one test, such as tests/released/567429ba/indexed.

Such a folder has the data directory `data`, and `facts.json` with the passwords and IDs that the test needs."""

import json
import time
from pathlib import Path
from typing import Any

from .places import WallClock
from .released import RELEASED, unpack


class RecordedData:
    """A server with the arguments in `options` has the data, and runs one minute after the recording."""

    def __init__(self, name: str, folder: Path) -> None:
        self.folder = folder / "recorded"
        self.clock = WallClock(folder)
        self.clock.jump(int(unpack(RELEASED / name, self.folder) + 60 - time.time()))
        self.options = {"data": self.folder / "data", "env": self.clock.env}
        self.facts: dict[str, Any] = json.loads((self.folder / "facts.json").read_text())

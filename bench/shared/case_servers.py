"""Keeps the servers of a benchmark case running for all of its rounds."""

import contextlib
import pathlib
import tempfile
from collections.abc import Callable
from typing import Any


class CaseServers:
    """The servers of the current case. Each starts on first use, and all stop when the next case begins."""

    def __init__(self, parent: pathlib.Path) -> None:
        self.parent = parent
        self.stack = contextlib.ExitStack()
        self.case: object = None
        self.running: dict[object, Any] = {}

    def close(self) -> None:
        self.running.clear()
        self.stack.close()

    def get(self, case: object, key: object, deploy: Callable[[pathlib.Path], contextlib.AbstractContextManager[Any]]) -> Any:
        """Returns the servers with this key. `deploy` starts them in a new folder if they are not running."""
        if case != self.case:
            self.case = case
            self.close()
        if key not in self.running:
            folder = pathlib.Path(self.stack.enter_context(tempfile.TemporaryDirectory(dir=self.parent, prefix="run-")))
            self.running[key] = self.stack.enter_context(deploy(folder))
        return self.running[key]

"""The chat during an outage, in a browser. The fixture is for test files to import, with `team` and `window` of chat_files."""

from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

import pytest

from .browser import Window
from .chat_files import FileChat, FileTeam
from .habits_page import HabitsChat


def summary(message: Any) -> str:
    """Returns the text of a stored message, followed by the names of its files."""
    return " ".join([message["activity"]["object"]["content"], *(file["name"] for file in message.get("files", []))]).strip()


class OutageChat(FileChat, HabitsChat):
    def connect(self, room: str = "7b", keep: bool = False) -> None:
        """Signs ann in, and waits until the page has loaded all that it needs for a start."""
        self.visit("ann", room, keep).find("[title='Attach files']")
        self.team.await_subscriptions(1)

    def come_back(self) -> None:
        self.team.proxy.come_back()
        self.run("dispatchEvent(new Event('online'))")

    @contextmanager
    def outage(self) -> Iterator[None]:
        self.team.proxy.go_down()
        self.reads("Reconnecting…")
        yield
        self.come_back()


@pytest.fixture
def chat(window: Window, team: FileTeam, tmp_path: Path) -> Iterator[OutageChat]:
    window.look(1440)
    yield OutageChat(window, team, tmp_path)
    window.go("about:blank")
    assert not [line for line in window.log() if "Uncaught" in line]

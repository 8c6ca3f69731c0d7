"""Unread marks and saved messages in a browser, as their tests use them. The fixtures are for test files to import."""

from collections.abc import Iterator
from contextlib import closing, contextmanager
from typing import Any

import pytest

from .browser import Driver
from .chat_page import ROW
from .clock import eventually
from .user_room_page import RoomChat, RoomTeam

BELOW_NEW_LINE = "document.querySelector(`${a[0]} .separator.new + .message .message-text`)"
THREADS_BADGE = "(parseInt(document.querySelector('.sidebar-threads .badge')?.textContent) || 0)"


def mark(team: RoomTeam, room: str, message: int | None, thread: int = 0) -> None:
    """Sets or clears ann's mark on another device."""
    path = f"/v1/threads?{team.query(room)}&thread={thread}" if thread else f"/v1/read?{team.query(room)}"
    team.request("ann", "PUT", path, {"unread": message})


def has_mark(team: RoomTeam, room: str, message: int | None, thread: int = 0) -> None:
    """Waits until the server has this mark for ann."""
    def stored() -> Any:
        if thread:
            return team.request("ann", "GET", f"/v1/threads?{team.query(room)}&thread={thread}")
        return team.request("ann", "GET", f"/v1/read?{team.query(room)}")["rooms"][0]
    eventually(lambda: stored().get("marked", {}).get("id") == message, f"the mark {message}")


def save(team: RoomTeam, message: int, saved: bool = True) -> None:
    """Saves a message for ann on another device, or removes it."""
    team.request("ann", "PUT" if saved else "DELETE", f"/v1/activities/log.rooms/{message}/saved")


def post_read(team: RoomTeam, room: str, *texts: str) -> list[int]:
    """Posts messages of bob that ann has read, and returns their IDs."""
    ids = [team.post("bob", room.replace("bob", "ann"), text)["id"] for text in texts]
    team.request("ann", "PUT", f"/v1/read?{team.query(room)}", {"id": ids[-1]})
    return ids


class HabitsChat(RoomChat):
    def is_new_from(self, text: str, where: str = ".chat-main") -> None:
        """Waits until the line "New messages" stands before this message, and the message is on the screen."""
        self.wait(f"""((text, box = text.getBoundingClientRect(), view = text.closest('.timeline').getBoundingClientRect()) =>
            text.innerText === a[1] && box.top >= view.top && box.top < view.bottom)({BELOW_NEW_LINE})""", where, text)

    def counts_threads(self, count: int) -> None:
        self.wait(f"{THREADS_BADGE} === a[0]", count)

    def offers_saved(self, offered: bool = True) -> None:
        self.wait("document.querySelector('.sidebar-saved').hidden !== a[0]", offered)

    def lists_saved(self, *texts: str) -> None:
        self.wait("""document.querySelector('.chat-panel h2').innerText === 'Saved' &&
            Array.from(document.querySelectorAll('.search-text'), (one) => one.innerText).join() === a[0].join()""", texts)

    def _move_to(self, element: str, *arguments: str) -> dict[str, float]:
        x, y = self.wait(f"(({{ x, y, height }}) => [x + 20, y + height / 2])({element}.getBoundingClientRect())", *arguments)
        self.tell("Input.dispatchMouseEvent", type="mouseMoved", x=x, y=y)
        return {"x": x, "y": y}

    def _alt_click(self, element: str, argument: str) -> None:
        point = self._move_to(element, argument)
        for kind in "mousePressed", "mouseReleased":
            self.tell("Input.dispatchMouseEvent", type=kind, button="left", clickCount=1, modifiers=1, **point)

    def alt_click_message(self, text: str) -> None:
        self._alt_click(f"{ROW}.querySelector('.message-text')", text)

    def alt_click(self, selector: str) -> None:
        self._alt_click("document.querySelector(a[0])", selector)

    def entry(self, room: str) -> str:
        return f".sidebar a[href*='{self.team.key(room)}']"

    def choose_in_sidebar(self, room: str, label: str) -> None:
        self._move_to("document.querySelector(a[0])", self.entry(room))
        self.wait("getComputedStyle(document.querySelector(a[0])).opacity === '1'", f"{self.entry(room)} + button")
        self.choose(label, f"{self.entry(room)} + button")

    @contextmanager
    def disconnected(self) -> Iterator[None]:
        """Keeps the events of the block from the page, which resumes its subscription afterwards."""
        proxy = self.team.proxy
        proxy.rule = lambda request: "502" if request.startswith("GET /v1/activities") else "pass"
        proxy.cut_streams()
        self.reads("Reconnecting…")
        yield
        proxy.rule = lambda request: "pass"
        self.run("dispatchEvent(new Event('online'))")
        self.wait("!document.body.innerText.includes('Reconnecting…')")


@contextmanager
def device(driver: Driver, team: RoomTeam) -> Iterator[HabitsChat]:
    with closing(driver.open("about:blank")) as window:
        yield HabitsChat(window, team)
        assert not [line for line in window.log() if "Uncaught" in line]


@pytest.fixture
def chat(driver: Driver, team: RoomTeam) -> Iterator[HabitsChat]:
    with device(driver, team) as one:
        yield one

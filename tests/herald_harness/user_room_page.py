"""User rooms in a browser, as their tests use them. The fixtures are for test files to import."""

from collections.abc import Iterable, Iterator
from contextlib import closing
from typing import Any

import pytest

from .admin_page import look
from .browser import Driver
from .chat_page import Chat, Team
from .names import new_secret
from .rooms import Person
from .unreliable_proxy import UnreliableProxy

SCREENS = ((360, 640), (1440, 900))
ROOM_MENU = "[title='Room menu']"
ADD_MENU = "[title='Add rooms']"
MENU_ITEMS = "Array.from(document.querySelectorAll('.menu:popover-open button:not([hidden])'), (one) => one.innerText)"
LISTED = "Array.from(document.querySelectorAll('.sidebar .room-name'), (one) => one.textContent)"


def title_of(*names: str) -> str:
    """Returns the title of a conversation with two or more other users."""
    *first, last = (f"\u2068{name}\u2069" for name in names)
    return f"{', '.join(first)}{',' * (len(first) > 1)} and {last}"


class RoomTeam(Team):
    """A team whose users create rooms. A user room can then be named wherever a group can."""

    proxy: UnreliableProxy

    def create(self, creator: str, name: str, *members: str, **fields: Any) -> str:
        self.groups[name] = self.request(creator, "POST", "/v1/rooms", {"name": name, **fields})["uuid"]
        for login in members:
            self.ask("PUT", self.member_path(name, login), {})
        return self.groups[name]

    def add_guest(self, login: str, name: str, *rooms: str) -> None:
        secret = new_secret()
        created = self.ask("POST", "/v1/identities", {"login": login, "name": name, "password": secret, "guest": True})
        self.people[login] = Person(login, secret, created["uuid"])
        for room in rooms:
            self.ask("PUT", self.member_path(room, login), {})

    def path(self, room: str) -> str:
        return f"/v1/rooms/{self.groups[room]}"

    def member_path(self, room: str, login: str) -> str:
        return f"{self.path(room)}/members/{self[login].uuid}"

    def members(self, room: str) -> dict[str, list[str]]:
        """Returns the flags of each member."""
        found = self.ask("GET", f"{self.path(room)}/members")["members"]
        return {one["login"]: [flag for flag in ("moderator", "muted") if one.get(flag)] for one in found}


class RoomChat(Chat):
    def choose(self, label: str, menu: str = ROOM_MENU) -> None:
        self.click(menu)
        self.wait(f"{MENU_ITEMS}.includes(a[0])", label)
        self.run("""Array.from(document.querySelectorAll('.menu:popover-open button'))
            .find((one) => one.innerText === arguments[0]).click()""", label)

    def offers(self, expected: set[str], absent: set[str], menu: str = ROOM_MENU) -> None:
        """Waits until the menu has the expected items, and none of the absent ones."""
        self.click(menu)
        self.wait(f"a[0].every((one) => {MENU_ITEMS}.includes(one)) && !a[1].some((one) => {MENU_ITEMS}.includes(one))",
                  list(expected), list(absent))
        self.keys("Escape")

    def confirm(self) -> None:
        self.click("dialog[open] .main")
        self.wait("!document.querySelector('dialog')")

    def select_users(self, *logins: str) -> None:
        """Starts a new message to several users. It presses the buttons by keyboard, because search results move them."""
        self.click("[title='New direct message']")
        self.reach(".finder .bare + button")
        self.keys("Enter")
        for login in logins:
            self.type(".finder input", login)
            self.wait("document.querySelector('.finder [aria-selected=true]').textContent.endsWith(a[0])", f"@{login}")
            self.keys("Enter")
        self.reach(".finder .main")
        self.keys("Enter")

    def is_in(self, title: str) -> None:
        self.wait("document.querySelector('.chat-title h1').textContent === a[0]", title)

    def lists(self, title: str, listed: bool = True) -> None:
        self.wait(f"{LISTED}.includes(a[0]) === a[1]", title, listed)

    def reach(self, selector: str, key: str = "Tab") -> None:
        """Presses a key until the focus is on the element."""
        self.find(selector)
        for _ in range(25):
            if self.run("return document.activeElement.matches(arguments[0])", selector):
                return
            self.keys(key)
        raise AssertionError(f"the key {key} does not reach {selector}")

    def check_screen(self, name: str, screens: Iterable[tuple[int, int]] = SCREENS) -> None:
        """Checks that the screen fits and passes axe-core, on a phone and on a desktop, in light and dark."""
        for width, height in screens:
            for dark in True, False:
                self.look(width, height, dark)
                assert not (problems := self.beyond() + self.barriers()), "\n".join([name, *problems])
                look(self, f"{name}-{width}{'-dark' * dark}")


@pytest.fixture(scope="module")
def driver() -> Iterator[Driver]:
    with Driver() as one:
        yield one


@pytest.fixture
def team(start: Any) -> Iterator[RoomTeam]:
    team = RoomTeam(start())
    with closing(UnreliableProxy(team.server.http_port)) as team.proxy:
        team.address = team.proxy.address + "/"
        yield team


@pytest.fixture
def chat(driver: Driver, team: RoomTeam) -> Iterator[RoomChat]:
    with closing(driver.open("about:blank")) as window:
        yield RoomChat(window, team)
        assert not [line for line in window.log() if "Uncaught" in line]

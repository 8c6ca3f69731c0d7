"""Follows docs/tutorial.md in terminals and Chromium, on the default ports of a private network namespace.

The page puts each label of the web UI in italics. The reader finds controls only by those labels, and must use all of them in
the page's order."""

import re
from collections.abc import Callable
from contextlib import closing
from pathlib import Path

from .apart import apart
from .browser import ELEMENT, Driver, Window
from .clock import eventually
from .pages import ROOT, blocks_of, seen
from .run_script import Checkout, press_ctrl_c, read_until

PAGE = (ROOT / "docs" / "tutorial.md").read_text()

# Finds the visible control with the label a[0]. The last open dialog covers the rest of the page.
CONTROL = """[...([...document.querySelectorAll('dialog[open]')].at(-1) ?? document)
    .querySelectorAll('a, button, input, label, summary')].find(
    (one) => one.checkVisibility() && (one.placeholder ?? one.innerText).split('\\n').some((line) => line.trim() === a[0]))"""

Camera = Callable[[Window, str], None]


def from_page(text: str) -> str:
    assert f"`{text}`" in PAGE or f"open {text} " in PAGE, f"the tutorial does not mention {text}"
    return text


def scroll_to(window: Window, label: str) -> str:
    """Returns the control's element ID. The control is centred, because a long form's buttons cover its lower edge."""
    control = window.wait(CONTROL, label)
    window.run("arguments[0].scrollIntoView({block: 'center'})", control)
    return str(control[ELEMENT])


class Reader:
    def __init__(self, checkout: Checkout, driver: Driver, camera: Camera) -> None:
        self.checkout, self.driver, self.camera = checkout, driver, camera
        self.labels = re.findall(r"\*([^*]+)\*", " ".join(PAGE.split()))
        self.blocks = [block.text for block in blocks_of(PAGE)]

    def choose(self, window: Window, *labels: str) -> None:
        for label in labels:
            assert self.labels.pop(0) == label, f"the tutorial's next label is not {label}"
            window._click(lambda: scroll_to(window, label))

    def enter(self, window: Window, label: str, text: str) -> None:
        self.choose(window, label)
        window.paste(text)

    def create_admin(self, link: str) -> Window:
        admin: Window = self.driver.open(link)
        self.enter(admin, "Password", "harbour lights")
        self.choose(admin, "Sign in")
        self.enter(admin, "Your full name", from_page("Ada Anchor"))
        self.enter(admin, "Site name", from_page("Harbour School"))
        self.choose(admin, "Save")
        admin.reads("1 of 5 steps")
        self.camera(admin, "setup")
        return admin

    def invite(self, admin: Window) -> str:
        """Returns the sign-up link."""
        self.choose(admin, "Create a sign-up link", "New group…")
        self.enter(admin, "Name", from_page("7b"))
        self.choose(admin, "Create group")
        admin.find("[name=groups]:checked")
        self.choose(admin, "Create link")
        admin.reads(re.findall(r"up to \d+ users", PAGE)[0])
        admin.tell("Browser.grantPermissions", permissions=["clipboardReadWrite", "clipboardSanitizedWrite"])
        self.choose(admin, "Copy")
        admin.reads("Copied")
        self.choose(admin, "Done")
        return str(admin.run("return navigator.clipboard.readText()"))

    def send(self, window: Window, text: str) -> None:
        window.wait("document.querySelector('.chat-title').innerText.includes('7b')")
        window.type(".composer textarea", from_page(text))
        window.keys("Enter")

    def chat(self, admin: Window, link: str) -> Window:
        self.choose(admin, "Chat", "7b")
        self.send(admin, "Welcome to 7b!")
        bob: Window = self.driver.open(link)
        self.enter(bob, "Username", from_page("bob"))
        self.enter(bob, "Password", "sailing boats")
        self.choose(bob, "Create account")
        self.send(bob, "Thank you!")
        bob.reads("Welcome to 7b!")
        admin.reads("Thank you!")
        self.camera(bob, "chat")
        return bob

    def use_application(self, admin: Window, bob: Window) -> None:
        address = from_page("http://localhost:8000/private-room/")
        self.choose(admin, "Applications", "Add application")
        self.enter(admin, "Name", from_page("private-room"))
        self.choose(admin, "Browser or mobile app")
        self.enter(admin, "Redirect URIs", address)
        self.choose(admin, "7b", "Allow messaging")
        self.enter(admin, "Rooms", from_page("7b"))
        self.choose(admin, "Add application")
        admin.reads("Discovery URL")
        admin.reads(re.findall(r"Now that an application exists", PAGE)[0])

        read_until(self.checkout.terminal(self.blocks.pop(0)), "Serving HTTP")
        bob.go(address)
        eventually(lambda: "/signin" in bob.ask("GET", "/url"), "the browser is at Herald")
        bob.wait(CONTROL, "Continue")
        self.camera(bob, "application")
        self.choose(bob, "Continue")
        eventually(lambda: bob.ask("GET", "/url").startswith(address), "the browser is back at the application")
        for line in self.blocks.pop(0).splitlines():
            bob.reads(line)

    def follow(self) -> None:
        server = self.checkout.terminal(self.blocks.pop(0), tty=True)
        output = read_until(server, "#link=")
        assert len(output) < 16 and seen(f"…\n{self.blocks.pop(0)}", output), output
        admin = self.create_admin(output[-1].strip())
        self.use_application(admin, self.chat(admin, self.invite(admin)))
        assert not self.labels and not self.blocks, "the tutorial has further steps"
        press_ctrl_c(server)


def follow_tutorial(folder: Path, camera: Camera = lambda window, name: None) -> None:
    """Calls `camera` at each step of which the page has a picture."""
    def follow() -> None:
        with closing(Checkout(folder / "herald")) as checkout, Driver() as driver:
            Reader(checkout, driver, camera).follow()
    apart(folder, follow)

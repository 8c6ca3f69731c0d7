"""Serves static files, such as a copy of examples/, on `localhost`, which is another site than Herald's 127.0.0.1."""

import functools
import http.server
import shutil
import threading
from pathlib import Path

from .browser import Window
from .clock import eventually
from .server import ROOT


class StaticSite:
    def __init__(self, folder: Path) -> None:
        self._folder = folder
        handler = functools.partial(http.server.SimpleHTTPRequestHandler, directory=str(self._folder))
        self._server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), handler)
        self.origin = f"http://localhost:{self._server.server_port}"
        threading.Thread(target=self._server.serve_forever, args=(0.05,), daemon=True).start()

    def close(self) -> None:
        self._server.shutdown()
        self._server.server_close()


class ExampleSite(StaticSite):
    def __init__(self, tmp_path: Path) -> None:
        super().__init__(shutil.copytree(ROOT / "examples", tmp_path / "examples"))

    def page(self, example: str, herald: str) -> str:
        """Points the example at this Herald server, and returns the example's URL."""
        page = self._folder / example / "index.html"
        page.write_text(page.read_text().replace("http://127.0.0.1:3781", herald))
        return f"{self.origin}/{example}/"


def sign_in_at_herald(window: Window, login: str, password: str) -> None:
    """Fills in the login page to which an application has redirected."""
    await_login_page(window)
    window.type("[name=login]", login)
    window.type("[name=password]", password)
    window.press("Sign in")


def await_login_page(window: Window) -> None:
    eventually(lambda: "/signin#" in window.ask("GET", "/url"), "the browser is at Herald's login page")


def confirm_at_herald(window: Window, choice: str = "Continue") -> None:
    """Answers the question that Herald asks for an application on localhost."""
    await_login_page(window)
    window.press(choice)
    eventually(lambda: window.ask("GET", "/url").startswith("http://localhost"), "the browser is back at the application")

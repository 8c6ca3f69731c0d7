"""Serves a copy of examples/ on `localhost`, which is another site than Herald's 127.0.0.1."""

import functools
import http.server
import shutil
import threading
from pathlib import Path

from .server import ROOT


class ExampleSite:
    def __init__(self, tmp_path: Path) -> None:
        self._folder = shutil.copytree(ROOT / "examples", tmp_path / "examples")
        handler = functools.partial(http.server.SimpleHTTPRequestHandler, directory=str(self._folder))
        self._server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), handler)
        self.origin = f"http://localhost:{self._server.server_port}"
        threading.Thread(target=self._server.serve_forever, args=(0.05,), daemon=True).start()

    def page(self, example: str, herald: str) -> str:
        """Points the example at this Herald server, and returns the example's URL."""
        page = self._folder / example / "index.html"
        page.write_text(page.read_text().replace("http://127.0.0.1:3781", herald))
        return f"{self.origin}/{example}/"

    def close(self) -> None:
        self._server.shutdown()
        self._server.server_close()

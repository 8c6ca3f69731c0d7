"""A headless Firefox that reaches only loopback. Only the stage `long` installs it.

    with closing(Firefox("http://127.0.0.1:3781/")) as window:
        window.type("[name=login]", "carol")

It has the methods of browser.Window, except those that need Chromium's DevTools protocol. Debian has no geckodriver, so this
module sends the WebDriver commands through Marionette, which is Firefox's own protocol for them."""

from __future__ import annotations

import contextlib
import json
import os
import re
import shutil
import signal
import socket
import subprocess
import tempfile
from pathlib import Path
from typing import Any

import pytest

from .browser import Trouble, Window
from .clock import eventually, patience

Preferences = dict[str, str | int | bool]

START_SECONDS = 120
LOOPBACK_NAMES = "plain.test,tv.example.net,files.example.org"  # the same names as in browser.FLAGS
COMMANDS = {
    "POST /url": "Navigate", "GET /url": "GetCurrentURL", "POST /refresh": "Refresh", "POST /back": "Back",
    "POST /execute/sync": "ExecuteScript", "POST /execute/async": "ExecuteAsyncScript", "POST /actions": "PerformActions",
    "POST /element": "FindElement", "POST /element/ID/click": "ElementClick", "POST /element/ID/value": "ElementSendKeys",
    "GET /cookie": "GetCookies", "DELETE /cookie": "DeleteAllCookies",
}
# Firefox would otherwise start several spare processes.
FEW_PROCESSES: Preferences = {"fission.autostart": False, "dom.ipc.processCount": 1, "dom.ipc.processPrelaunch.enabled": False}


def only_loopback(closed_port: int) -> Preferences:
    """Turns DNS queries off, and sends the requests for all other hosts to a proxy that refuses connections."""
    return {"network.proxy.type": 1, "network.proxy.socks": "127.0.0.1", "network.proxy.socks_port": closed_port,
            "network.proxy.no_proxies_on": LOOPBACK_NAMES, "network.proxy.failover_direct": False,
            "network.proxy.allow_bypass": False, "network.dns.localDomains": LOOPBACK_NAMES,
            "network.dns.native-is-localhost": True, "network.dns.native_https_query": False, "network.trr.mode": 5,
            "network.captive-portal-service.enabled": False, "network.connectivity-service.enabled": False,
            "network.manage-offline-status": False, "dom.push.connection.enabled": False}


class Firefox(Window):
    def __init__(self, address: str, preferences: Preferences | None = None, any_certificate: bool = False) -> None:
        with contextlib.ExitStack() as resources:
            port = self._start(resources, preferences or {})
            connection = resources.enter_context(socket.create_connection(("127.0.0.1", port), START_SECONDS + 2 * patience()))
            self._stream = resources.enter_context(connection.makefile("rwb"))
            self._receive()  # Marionette starts with its version.
            self._command("NewSession", {"acceptInsecureCerts": any_certificate, "timeouts": {"script": int(patience() * 2000)}})
            self.ask("POST", "/url", {"url": address})
            self._resources = resources.pop_all()

    def _start(self, resources: contextlib.ExitStack, preferences: Preferences) -> int:
        """Starts the browser with a new profile, and returns Marionette's port."""
        program = shutil.which("firefox-esr")
        if not program:
            pytest.skip("Firefox is not installed")
        profile = Path(resources.enter_context(tempfile.TemporaryDirectory(ignore_cleanup_errors=True)))
        proxy = resources.enter_context(socket.socket())
        proxy.bind(("127.0.0.1", 0))
        preferences = only_loopback(proxy.getsockname()[1]) | FEW_PROCESSES | {"marionette.port": 0} | preferences
        preferences["devtools.console.stdout.content"] = True
        (profile / "user.js").write_text("".join(f'user_pref("{name}", {json.dumps(value)});\n'
                                                 for name, value in preferences.items()))
        self._output = profile / "output.log"
        # With MOZ_DISABLE_NONLOCAL_CONNECTIONS, Firefox aborts instead of connecting to a public address.
        environment = os.environ | {"HOME": str(profile), "TMPDIR": str(profile), "MOZ_DISABLE_NONLOCAL_CONNECTIONS": "1",
                                    "MOZ_CRASHREPORTER_DISABLE": "1"}
        process = resources.enter_context(subprocess.Popen(
            [program, "--headless", "--marionette", "--no-remote", "--profile", profile], env=environment,
            stdout=resources.enter_context(self._output.open("w")), stderr=subprocess.STDOUT, process_group=0))
        resources.callback(os.killpg, process.pid, signal.SIGKILL)
        port_file = profile / "MarionetteActivePort"
        return int(eventually(lambda: port_file.exists() and port_file.read_text(), lambda: f"Firefox starts: {self.log()}",
                              START_SECONDS))

    def _receive(self) -> Any:
        """Reads one message, which has the form LENGTH:JSON."""
        length = b""
        while (byte := self._stream.read(1)) != b":":
            assert byte, f"Firefox has exited: {self.log()}"
            length += byte
        return json.loads(self._stream.read(int(length)))

    def _command(self, name: str, parameters: dict[str, Any]) -> Any:
        message = json.dumps([0, 1, f"WebDriver:{name}", parameters]).encode()
        self._stream.write(b"%d:%s" % (len(message), message))
        self._stream.flush()
        _, _, error, result = self._receive()
        if error:
            raise Trouble(f"{error['error']}: {error['message']}")
        return result.get("value") if isinstance(result, dict) else result

    def ask(self, method: str, path: str, body: dict[str, Any] | None = None) -> Any:
        if element := re.match(r"/element/([^/]+)/", path):
            path, body = path.replace(element[1], "ID"), (body or {}) | {"id": element[1]}
        return self._command(COMMANDS[f"{method} {path}"], body or {})

    def log(self) -> list[str]:
        """Returns the last lines of the browser's output, which includes the console of its pages."""
        return self._output.read_text(errors="replace").splitlines()[-30:]

    def close(self) -> None:
        self._resources.close()

"""A stand-in for a server of another release, with an HTTP port and a control socket."""

import http.server
import json
import socketserver
import threading
from pathlib import Path
from typing import Any

USER = {"uuid": "6f1c2a4e-8b3d-4c5e-9f70-123456789abc", "login": "ann"}


class OlderServer:
    """Has `version`, and otherwise answers like a server that ignores every filter and has the user ann.

    Unless `states_version` is set, the version is only in /v1/about and in the status, as in release 0.8.0 and before.
    The control socket is in `directory`, and knows only the commands `status` and `admin_remove`."""

    def __init__(self, version: str, directory: Path, states_version: bool = True) -> None:
        requests: list[str] = []
        self.requests = requests  # "METHOD PATH" without the query, or the name of a control command
        self.status = 200  # of most responses
        self.statuses = {"/v1/about": 200}  # by path, in place of `status`

        stand_in = self

        class Http(http.server.BaseHTTPRequestHandler):
            def respond(self) -> None:
                self.rfile.read(int(self.headers.get("Content-Length", 0)))
                path = self.path.partition("?")[0]
                requests.append(f"{self.command} {path}")
                has_version = path in ("/v1/about", "/v1/status")
                body = {"version": version} if has_version else USER | {"identities": [USER], "title": "Unknown parameter"}
                self.send_response(stand_in.statuses.get(path, stand_in.status))
                if states_version:
                    self.send_header("Herald-Version", version)
                self.end_headers()
                self.wfile.write(json.dumps(body).encode())

            do_GET = do_POST = do_PUT = do_PATCH = do_DELETE = respond

            def log_message(self, *_: Any) -> None:
                pass

        class Control(socketserver.StreamRequestHandler):
            def handle(self) -> None:
                known: dict[str, dict[str, Any]] = {"status": {"ok": True, "status": {"version": version}},
                                                    "admin_remove": {"ok": True, "login": "ann"}}
                for line in self.rfile:
                    requests.append(json.loads(line)["command"])
                    response = known.get(requests[-1], {"error": "unknown control command"})
                    self.wfile.write(json.dumps(response | ({"version": version} if states_version else {})).encode() + b"\n")

        web = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Http)
        self.address = f"http://127.0.0.1:{web.server_port}"
        self._servers = web, socketserver.ThreadingUnixStreamServer(str(directory / "control.sock"), Control)
        for server in self._servers:
            threading.Thread(target=server.serve_forever, args=(0.05,), daemon=True).start()

    def close(self) -> None:
        for server in self._servers:
            server.shutdown()
            server.server_close()

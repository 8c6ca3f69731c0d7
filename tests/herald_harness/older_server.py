"""A stand-in for a server of another release, with an HTTP port and a control socket."""

import http.server
import json
import socketserver
import threading
from pathlib import Path
from typing import Any

USER = {"uuid": "6f1c2a4e-8b3d-4c5e-9f70-123456789abc", "login": "ann"}


class OlderServer:
    """Reports `version`, and otherwise answers like a server that ignores every filter and has the user ann.

    Its control socket is in `directory`, and knows only the command `status`, or none if `has_status` is false."""

    def __init__(self, version: str, directory: Path, has_status: bool = True) -> None:
        requests: list[str] = []
        self.requests = requests  # "METHOD PATH" without the query, or the name of a control command
        self.status = 200  # of every response but that of /v1/about
        self.answers_about = threading.Event()  # Clear it to make that route hang.
        self.answers_about.set()

        stand_in = self

        class Http(http.server.BaseHTTPRequestHandler):
            def respond(self) -> None:
                self.rfile.read(int(self.headers.get("Content-Length", 0)))
                path = self.path.partition("?")[0]
                requests.append(f"{self.command} {path}")
                is_about = path == "/v1/about"
                if is_about:
                    stand_in.answers_about.wait()
                body = {"version": version} if is_about else USER | {"identities": [USER], "title": "Unknown parameter"}
                self.send_response(200 if is_about else stand_in.status)
                self.end_headers()
                self.wfile.write(json.dumps(body).encode())

            do_GET = do_POST = do_PUT = do_PATCH = do_DELETE = respond

            def log_message(self, *_: Any) -> None:
                pass

        class Control(socketserver.StreamRequestHandler):
            def handle(self) -> None:
                for line in self.rfile:
                    requests.append(json.loads(line)["command"])
                    known = has_status and requests[-1] == "status"
                    response = {"ok": True, "status": {"version": version}} if known else {"error": "unknown control command"}
                    self.wfile.write(json.dumps(response).encode() + b"\n")

        web = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Http)
        self.address = f"http://127.0.0.1:{web.server_port}"
        self._servers = web, socketserver.ThreadingUnixStreamServer(str(directory / "control.sock"), Control)
        for server in self._servers:
            threading.Thread(target=server.serve_forever, args=(0.05,), daemon=True).start()

    def close(self) -> None:
        self.answers_about.set()
        for server in self._servers:
            server.shutdown()
            server.server_close()

"""A stand-in for a server that lacks optional features."""

import http.server
import json
import threading
import urllib.parse


class OlderServer:
    """Lists `features`, or has no such route if they are None. A subscription gets a cursor and ends."""

    def __init__(self, features: list[str] | None) -> None:
        events: list[str] = []
        self.events = events  # The parameter `events` of each subscription.

        class Handler(http.server.BaseHTTPRequestHandler):
            def do_GET(self) -> None:
                path, _, query = self.path.partition("?")
                if path == "/v1/activities":
                    events.append(dict(urllib.parse.parse_qsl(query)).get("events", ""))
                    self.respond("text/event-stream", "id: A1\n\n")
                elif path == "/v1/features" and features is not None:
                    self.respond("application/json", json.dumps({"features": features}))
                else:
                    self.respond("application/problem+json", json.dumps({"code": "no_such_resource"}), 404)

            def respond(self, media_type: str, body: str, status: int = 200) -> None:
                self.send_response(status)
                self.send_header("Content-Type", media_type)
                self.end_headers()
                self.wfile.write(body.encode())

        self._server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler)
        self.address = f"http://127.0.0.1:{self._server.server_port}"
        threading.Thread(target=self._server.serve_forever, args=(0.05,), daemon=True).start()

    def close(self) -> None:
        self._server.shutdown()
        self._server.server_close()

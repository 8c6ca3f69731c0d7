"""Prints and serves the link of `scripts/demo watch`. Its argument is the file with the admin's password.

Herald has no link that signs in without a password. But a browser sends a host's cookies to all of its ports, so this server
signs in at a node, passes the cookie on, and redirects to that node. The link's path is a secret, which keeps other users
of the machine and other web sites out."""

import hmac
import http.client
import http.server
import json
import secrets
import sys
import urllib.request
from pathlib import Path

ADDRESS = ("127.0.0.1", 3999)
# s1 is the first coordinator and s2 is its successor, so a page from s3 survives both of their crashes.
NODES = ["http://127.0.0.1:3931", "http://127.0.0.1:3921", "http://127.0.0.1:3911"]
PATH = "/" + secrets.token_urlsafe(16)


def sign_in(node: str) -> str:
    """Returns the Set-Cookie header of a new session, or an empty string if the node cannot create one."""
    body = json.dumps({"login": "admin", "password": Path(sys.argv[1]).read_text(encoding="utf-8").strip()})
    request = urllib.request.Request(f"{node}/v1/sessions", body.encode(), {"Content-Type": "application/json"})
    try:
        with urllib.request.urlopen(request, timeout=10) as response:
            return str(response.headers["Set-Cookie"])
    except (OSError, http.client.HTTPException):
        return ""


class Link(http.server.BaseHTTPRequestHandler):
    timeout = 10

    def do_GET(self) -> None:
        if not hmac.compare_digest(self.path.encode(), PATH.encode()):
            self.send_error(404, "Unknown link", "Use the link that ./scripts/demo watch printed last")
            return
        for node in NODES:
            if cookie := sign_in(node):
                self.send_response(303)
                self.send_header("Set-Cookie", cookie)
                self.send_header("Location", f"{node}/#servers")
                self.end_headers()
                return
        self.send_error(503, "No node can sign you in", "Run ./scripts/demo heal, and reload this page")


if __name__ == "__main__":
    try:
        server = http.server.ThreadingHTTPServer(ADDRESS, Link)
    except OSError as error:
        sys.exit(f"cannot listen on port {ADDRESS[1]}: {error.strerror}")
    print(f"http://{ADDRESS[0]}:{ADDRESS[1]}{PATH}")
    server.serve_forever()

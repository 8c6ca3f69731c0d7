"""An OpenID provider on port 9100 for the recorded sessions. It redeems every code of the form SUBJECT.NONCE."""

import base64
import json
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from urllib.parse import parse_qs

ISSUER = "http://127.0.0.1:9100"


class Handler(BaseHTTPRequestHandler):
    def respond(self, status: int, body: object) -> None:
        content = json.dumps(body).encode()
        self.send_response(status)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(content)))
        self.end_headers()
        self.wfile.write(content)

    def do_GET(self) -> None:
        self.respond(200, {"issuer": ISSUER, "authorization_endpoint": f"{ISSUER}/authorize",
                           "token_endpoint": f"{ISSUER}/token"})

    def do_POST(self) -> None:
        subject, _, nonce = parse_qs(self.rfile.read(int(self.headers["Content-Length"])).decode())["code"][0].partition(".")
        if not nonce:  # The server tests its secret with an invalid code.
            self.respond(400, {"error": "invalid_grant"})
            return
        claims = {"iss": ISSUER, "aud": "herald", "sub": subject, "nonce": nonce, "exp": int(time.time()) + 600,
                  "email": f"{subject}@example.org"}
        payload = base64.urlsafe_b64encode(json.dumps(claims).encode()).decode().rstrip("=")
        self.respond(200, {"token_type": "Bearer", "access_token": "unused", "id_token": f"e30.{payload}.c2ln"})


ThreadingHTTPServer(("127.0.0.1", 9100), Handler).serve_forever()

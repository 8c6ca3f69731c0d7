"""The logout URL of the application wiki:  logout_receiver.py LOGIN COMMAND...

It runs the command, waits for one logout token, and compares that token with the ID token in the file LOGIN.id."""

import base64
import json
import subprocess
import sys
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path
from urllib.parse import parse_qs


def claims_of(token):
    return json.loads(base64.urlsafe_b64decode(token.split(".")[1] + "=="))


class Handler(BaseHTTPRequestHandler):
    def do_POST(self):
        form = parse_qs(self.rfile.read(int(self.headers["Content-Length"])).decode())
        logout, signin = claims_of(form["logout_token"][0]), claims_of(Path(f"{sys.argv[1]}.id").read_text())
        print(self.path, *logout["events"])
        print("as in the ID token:", *(name for name in ("iss", "aud", "sub", "sid") if logout[name] == signin[name]))
        self.send_response(200)
        self.send_header("Content-Length", "0")
        self.end_headers()


with HTTPServer(("127.0.0.1", 9000), Handler) as server, subprocess.Popen(sys.argv[2:], stdout=sys.stderr) as command:
    server.handle_request()
sys.exit(command.returncode)

"""Runs the clients in examples/ against a server with a few users and groups."""

import base64
import http.server
import json
import subprocess
import threading
from http.client import HTTPConnection
from types import SimpleNamespace
from urllib.request import Request, urlopen

from . import needs
from .chat_page import TEXTS
from .clock import Deadline
from .http import Http, admin, control
from .server import ROOT, reserve_port

SECRET = "her password"
HERALD_JS = ROOT / "examples" / "herald.js"
# Each script starts with a client, and with functions that wait for a condition and send a request as mara.
PRELUDE = """
    const herald = new Herald(address), received = [], counts = { connected: 0 };
    const until = async (done) => { while (!done()) await new Promise((next) => setTimeout(next, 10)); };
    const take = ({ activity, to }) => received.push([to, activity.t].filter(Boolean).join(" "));
    const subscribe = () => herald.subscribe({ message: take, room: take, connected: () => counts.connected++ });
    const asMara = (method, path, body) => new Herald(address).request(method, path, body,
        { Authorization: `Basic ${btoa(`mara:${password}`)}` });
"""


class School:
    """A server. mara is an admin, and in every group; carol is in 7b and 10a."""

    def __init__(self, start, **options):
        self.start = start
        self.options = {"listen": f"127.0.0.1:{reserve_port()}", "http": f"127.0.0.1:{reserve_port()}", **options}
        self.server = start(**self.options)
        self.address, self.token = f"http://127.0.0.1:{self.server.http_port}", admin(self.server)
        self.uuids = {login: self.ask("POST", "/v1/identities", {"login": login, "password": SECRET})["uuid"]
                      for login in ("mara", "carol")}
        assert control(self.server, command="admin_add", login="mara")["ok"]
        for group in ("10a", "7b", "Teachers"):
            self.uuids[group] = self.ask("POST", "/v1/groups", {"name": group})["uuid"]
            for login in ("mara",) if group == "Teachers" else ("mara", "carol"):
                self.member("PUT", group, login)

    def ask(self, method, path, body=None, **who):
        with Http(self.server) as http:
            answer = http.request(method, path, body, **(who or {"token": self.token}))
        assert answer.status < 300, answer
        return answer.json if answer.body else None

    def member(self, method, group, login):
        self.ask(method, f"/v1/groups/{self.uuids[group]}/members/{self.uuids[login]}", {} if method == "PUT" else None)

    def rename(self, group, name):
        self.ask("PATCH", f"/v1/groups/{self.uuids[group]}", {"name": name})

    def say(self, text, group=None):
        to = f"?to={self.uuids[group]}" if group else ""
        self.ask("POST", f"/v1/activities{to}", {"object": {"type": "Note", "content": text}}, user=("mara", SECRET))

    def restart(self):
        self.server = self.start.restart(self.server, **self.options)
        assert self.server.http_port

    def of_carol(self):
        """All that she has said: the group, as it was called first, or None for everybody; and the text."""
        self.say("That is all.", "Teachers")  # it comes after all that was said before
        groups, found = {uuid: name for name, uuid in self.uuids.items()}, []
        who = {"Authorization": "Basic " + base64.b64encode(f"mara:{SECRET}".encode()).decode()}
        request = Request(f"{self.address}/v1/activities?rooms=true&last=100", headers=who)
        with urlopen(request, timeout=Deadline().seconds) as lines:
            for heard in (json.loads(line[6:]) for line in lines if line.startswith(b"data: {")):
                text = heard["activity"]["object"]["content"]
                if text == "That is all.":
                    return found
                if heard["activity"]["authenticated_user"] == "carol":
                    found.append((groups.get(heard.get("group")), text))
        raise AssertionError("the stream has ended")


def sign_in(window, login):
    window.type("[name=login]", login)
    window.type("[name=password]", SECRET)
    window.press("Sign in")


def speaks_to(window, whom, draft=""):
    area = "document.querySelector('.composer textarea')"
    window.wait(f"{area}?.placeholder === a[0] && {area}.value === a[1]", f"Message {whom}", draft)


def shows(window, *texts):
    window.wait(f"JSON.stringify({TEXTS}) === JSON.stringify(a[0])", texts)


def program(school, *words, **more):
    """With a deadline, at which what it prints ends."""
    needs.program(words[0])
    process = subprocess.Popen(["timeout", str(Deadline().seconds * 2), *words], stdout=subprocess.PIPE, text=True, **more)
    school.start.keep(SimpleNamespace(close=lambda: (process.terminate(), process.wait())))
    return process


def run_node(school, script, address=None):
    """Returns the value that the script returns."""
    text = f"""import {{ Herald }} from "{HERALD_JS}";
        const address = "{address or school.address}", password = "{SECRET}"; {PRELUDE}
        console.log(JSON.stringify(await (async () => {{ {script} }})()));
        process.exit();"""
    needs.program("node")
    done = subprocess.run(["node", "--input-type=module", "-e", text], stdout=subprocess.PIPE, timeout=Deadline().seconds * 2,
                          check=True)
    return json.loads(done.stdout)


class Handler(http.server.BaseHTTPRequestHandler):
    """Serves herald.js and an empty page, and forwards /herald/ like a load balancer with sticky sessions."""

    def do_GET(self):
        if self.path.startswith("/herald/v1/"):
            return self.forward()
        self.send_response(200)
        self.send_header("Content-Type", "text/javascript" if self.path == "/herald.js" else "text/html")
        self.end_headers()
        self.wfile.write(HERALD_JS.read_bytes() if self.path == "/herald.js" else b"<title>An application</title>")

    do_POST = do_DELETE = do_GET

    def forward(self):
        cookies = self.headers.get("Cookie", "")
        self.server.cookies.append(cookies)
        upstream = HTTPConnection("127.0.0.1", self.server.upstream)
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        headers = {name: value for name, value in self.headers.items() if name.lower() != "host"}
        upstream.request(self.command, self.path.removeprefix("/herald"), body or None, headers)
        response = upstream.getresponse()
        self.send_response_only(response.status)
        self.send_header("Set-Cookie", "route=a; Expires=Fri, 01 Jan 2100 00:00:00 GMT")
        for name, value in response.getheaders():
            if name.lower() != "transfer-encoding":
                self.send_header(name, value)
        self.send_header("Set-Cookie", f"visit={len(self.server.cookies)}")
        self.send_header("Connection", "close")
        self.end_headers()
        while data := response.read1():
            self.wfile.write(data)

    def log_message(self, *_):
        pass


class Site(http.server.ThreadingHTTPServer):
    def __init__(self):
        super().__init__(("127.0.0.1", 0), Handler)
        self.address, self.upstream, self.cookies = f"http://127.0.0.1:{self.server_port}", 0, []
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()

    def close(self):
        self.shutdown()
        self.server_close()

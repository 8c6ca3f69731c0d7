"""A server with users and rooms behind an unreliable proxy, and ways to run the client libraries against it."""

import asyncio
import inspect
import json
import re
import subprocess
import threading

from . import needs
from .clock import Deadline
from .http import Http
from .openid import Provider
from .rooms import School
from .server import ROOT, reserve_port
from .unreliable_proxy import UnreliableProxy

HERALD_JS = ROOT / "clients" / "javascript" / "herald.js"
# `act(name, ...arguments)` runs a Python function of the test, and returns its result.
PRELUDE = """
import assert from "node:assert/strict";
import { createInterface } from "node:readline";
const actResults = createInterface({ input: process.stdin })[Symbol.asyncIterator]();
const act = async (...call) => (console.log(JSON.stringify(call)), JSON.parse((await actResults.next()).value));
const until = async (done) => { while (!(await done())) await new Promise((next) => setTimeout(next, 10)); };
const errors = [];
function client(options, at = address) {
  const herald = new Herald(at, options);
  herald.onError = (why) => errors.push(why);
  return herald;
}
async function signedIn(login, options, at) {
  const herald = client(options, at);
  await herald.signIn(login, passwords[login]);
  return herald;
}
"""


def manual_program(name, address):
    """Returns the program that follows `<!-- bot: NAME -->` in the manual, with the server's address."""
    page = (ROOT / "docs/develop/clients.md").read_text()
    return re.search(rf"(?ms)^<!-- bot: {name} -->\n```\w+\n(.*?)^```$", page)[1].replace("http://127.0.0.1:3781", address)


class Setup(School):
    """ann and bob are in the rooms 7b and 8a. `address` is the proxy, and `direct` is the server."""

    def __init__(self, start, *others, server=None, **options):
        self.start = start
        self.options = {"listen": f"127.0.0.1:{reserve_port()}", "http": f"127.0.0.1:{reserve_port()}", **options}
        members = ["ann", "bob", *others]
        super().__init__(server or start(**self.options), {"7b": members, "8a": members})
        self.backend = Provider(self.server).control("token_add", label="backend", act_for_everyone=True)["token"]
        self.proxy = start.keep(UnreliableProxy(self.server.http_port))
        self.address, self.direct = self.proxy.address, f"http://127.0.0.1:{self.server.http_port}"

    def request(self, method, path, body=None, **who):
        with Http(self.server) as http:
            response = http.request(method, path, body, **who)
        assert response.status < 300, response
        return response.json if response.body else None

    def access_token(self, login, seconds=3600):
        path = f"/v1/identities/{self[login].uuid}/tokens"
        return self.request("POST", path, {"ttl": seconds}, token=self.backend)["access_token"]

    def app_password(self, login, **fields):
        path, body = f"/v1/identities/{self[login].uuid}/credentials", {"kind": "app_password", "label": "bot", **fields}
        return self.request("POST", path, body, user=self[login].user)["password"]

    def revoke_app_passwords(self, login):
        path = f"/v1/identities/{self[login].uuid}/credentials"
        for credential in self.request("GET", path, user=self[login].user)["credentials"]:
            self.request("DELETE", f"{path}/{credential['id']}", user=self[login].user)

    def post(self, login, text, room="to=7b"):
        return self.request("POST", f"/v1/activities?{room}", {"type": "Note", "content": text}, user=self[login].user)

    def messages(self, room="to=7b"):
        return self.request("GET", f"/v1/messages?{room}&after=0&limit=1000", user=self["bob"].user)["messages"]

    def stored(self, room="to=7b"):
        """Returns "LOGIN: TEXT" for each stored message that bob can read."""
        activities = [message["activity"] for message in self.messages(room)]
        return [f"{one['authenticated_user']}: {one.get('object', one).get('content')}" for one in activities]

    def kill(self):
        self.server.kill()

    def restart(self):
        self.server = self.start.restart(self.server, **self.options)
        assert self.server.http_port

    def node(self, script, flags=("--experimental-websocket",), seconds=None, **values):
        """Runs JavaScript. Its `act()` calls a function among the values, or a method of this object or of the proxy."""
        actions = {name: value for name, value in values.items() if callable(value)}
        values = {name: value for name, value in values.items() if name not in actions} | {
            "address": self.address, "direct": self.direct, "passwords": {name: one.secret for name, one in self.people.items()},
            "uuids": {name: one.uuid for name, one in self.people.items()}}
        program = f"""import {{ Herald, Refused, textOf }} from "{HERALD_JS}";
            const {{ {', '.join(values)} }} = {json.dumps(values)}; {PRELUDE} {script}; process.exit();"""
        needs.program("node")
        command = ["timeout", str(seconds or Deadline().seconds * 4), "node", *flags, "--input-type=module", "-e", program]
        with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as process:
            try:
                for name, *arguments in map(json.loads, process.stdout):
                    action = actions.get(name) or getattr(self, name, None) or getattr(self.proxy, name)
                    print(json.dumps(action(*arguments)), file=process.stdin, flush=True)
            except BaseException:
                process.terminate()
                raise
        assert process.returncode == 0, "the script failed or timed out; see its standard error"


class Blocking:
    """Gives an object of herald.aio the interface of its blocking counterpart, so that one test covers both."""

    def __init__(self, target, loop=None):
        self._target, self._loop = target, loop or asyncio.new_event_loop()
        if not loop:
            threading.Thread(target=self._loop.run_forever, daemon=True).start()

    def _wait(self, awaitable):
        async def result():
            return await awaitable
        return asyncio.run_coroutine_threadsafe(result(), self._loop).result()

    def __getattr__(self, name):
        value = getattr(self._target, name)

        def call(*arguments, **keywords):
            result = value(*arguments, **keywords)
            if inspect.isawaitable(result):
                return self._wait(result)
            return Blocking(result, self._loop)
        return call if callable(value) else value

    def __enter__(self):
        self._wait(self._target.__aenter__())
        return self

    def __exit__(self, *_):
        self.close()

    def __iter__(self):
        return self

    def __next__(self):
        if (event := self._wait(anext(self._target, None))) is None:
            raise StopIteration
        return event

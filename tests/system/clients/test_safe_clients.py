"""The Python and JavaScript clients use plaintext and the public stream only if the caller chooses them."""

import contextlib
import http.server
import select
import socket
import ssl
import subprocess
import sys
import threading

import pytest
from herald import Herald, text_of
from herald.aio import AsyncHerald
from herald_harness import make_certificate, needs
from herald_harness.apart import apart
from herald_harness.client_libraries import Blocking, Setup
from herald_harness.server import ROOT

REMOTE = "10.9.8.7"  # exists only in the test's own network namespace
LOCAL_HOSTS = ["localhost", "LOCALHOST", "127.0.0.1", "127.8.9.10", "[::1]", "[::ffff:127.0.0.1]"]
REMOTE_HOSTS = [REMOTE, "herald.test", "localhost.test", "127.0.0.1.test", f"localhost@{REMOTE}", "[fd00::1]",
                f"[::ffff:{REMOTE}]"]


@pytest.fixture(params=["blocking", "asyncio"])
def connect(request, start):
    def client(*arguments, **options):
        blocking = request.param == "blocking"
        return start.keep(Herald(*arguments, **options) if blocking else Blocking(AsyncHerald(*arguments, **options)))
    return client


@pytest.fixture
def isolated(tmp_path):
    """Runs a function in a network namespace that has the address REMOTE, and passes it an ExitStack."""
    def run(body):
        def prepared():
            subprocess.run([needs.program("ip"), "address", "add", f"{REMOTE}/32", "dev", "lo"], check=True)
            with contextlib.ExitStack() as stack:
                body(stack)
        apart(tmp_path, prepared)
    return run


class Recorder(http.server.BaseHTTPRequestHandler):
    """Records each request. The path /STATUS/URL redirects to that URL."""

    def respond(self):
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        credential = self.headers.get("Authorization") or self.headers.get("Cookie")
        self.server.seen.append((self.command, self.path, credential, body.decode()))
        _, status, target = [*self.path.split("/", 2), ""][:3]
        self.send_response(int(status) if status.isdecimal() else 200)
        self.send_header("Location", target or self.path)
        self.send_header("Content-Length", "0")
        self.end_headers()
    do_GET = do_POST = respond

    def do_CONNECT(self):
        with socket.create_connection(self.path.split(":")) as target:
            self.wfile.write(b"HTTP/1.0 200 OK\r\n\r\n")
            peers = {self.connection: target, target: self.connection}
            while (ready := select.select(peers, [], [], 10)[0]) and (data := ready[0].recv(65536)):
                peers[ready[0]].sendall(data)

    def log_message(self, *_):
        pass


def recorder(stack, host, certificate=None):
    server = stack.enter_context(http.server.HTTPServer((host, 0), Recorder, bind_and_activate=False))
    server.socket.bind((host, 0))  # server_bind() would look up the host's name.
    server.server_activate()
    server.seen, server.url = [], f"http{'s' if certificate else ''}://{host}:{server.socket.getsockname()[1]}"
    if certificate:
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(*certificate)
        server.socket = context.wrap_socket(server.socket, server_side=True)
    threading.Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
    stack.callback(server.shutdown)
    return server


# --- Plaintext ---


def test_python_refuses_a_remote_http_address(connect):
    for host in REMOTE_HOSTS:
        with pytest.raises(ValueError, match="is not encrypted; use https://, or pass plaintext=True"):
            connect(f"HTTP://{host}:3781")
        connect(f"http://{host}:3781", plaintext=True)
        connect(f"https://{host}:3781", context=ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT))
    for host in LOCAL_HOSTS:
        connect(f"http://{host}:3781")


def test_python_follows_no_redirect_to_remote_http(connect, isolated, tmp_path):
    @isolated
    def _(stack):
        certificate = make_certificate(tmp_path, names=f"IP:{REMOTE}")
        near, secure, far = recorder(stack, "127.0.0.1"), recorder(stack, REMOTE, certificate), recorder(stack, REMOTE)
        context = ssl.create_default_context(cafile=certificate[0])
        for first in near, secure:
            client = connect(first.url, token="secret", context=context)
            for method, status in ("GET", 302), ("GET", 307), ("POST", 303):
                with pytest.raises(OSError, match=f"a redirect was not followed: {far.url} is not encrypted"):
                    client.request(method, f"/{status}/{far.url}/end")
            client.request("GET", f"/307/{secure.url}/end")
        assert far.seen == []
        connect(near.url, plaintext=True).request("GET", f"/302/{far.url}/end")
        assert far.seen == [("GET", "/end", None, "")]


@pytest.mark.parametrize("plaintext", [False, True])
def test_python_keeps_its_credentials_from_another_origin(connect, plaintext):
    with contextlib.ExitStack() as stack:
        near, other = recorder(stack, "127.0.0.1"), recorder(stack, "127.0.0.1")
        client = connect(near.url, token="secret", plaintext=plaintext)
        client.request("GET", f"/307/{near.url}/same")
        client.request("GET", f"/307/{other.url}/other")
    assert ("GET", "/same", "Bearer secret", "") in near.seen
    assert other.seen == [("GET", "/other", None, "")]


def test_python_sends_no_local_request_to_a_proxy(connect, isolated, monkeypatch):
    @isolated
    def _(stack):
        near, proxy = recorder(stack, "127.0.0.1"), recorder(stack, REMOTE)
        for name in "no_proxy", "NO_PROXY":
            monkeypatch.delenv(name, raising=False)
        monkeypatch.setenv("http_proxy", proxy.url)
        connect(near.url, token="secret").request("GET", "/end")
        assert (near.seen, proxy.seen) == ([("GET", "/end", "Bearer secret", "")], [])
        connect(near.url, token="secret", plaintext=True).request("GET", "/end")
        assert proxy.seen == [("GET", f"{near.url}/end", "Bearer secret", "")]


def test_python_sends_no_plaintext_to_the_https_proxy_after_a_redirect(connect, monkeypatch, tmp_path):
    with contextlib.ExitStack() as stack:
        certificate = make_certificate(tmp_path, names="IP:127.0.0.1")
        secure, near, proxy = (recorder(stack, "127.0.0.1", one) for one in (certificate, None, None))
        for name in "no_proxy", "NO_PROXY":
            monkeypatch.delenv(name, raising=False)
        monkeypatch.setenv("https_proxy", proxy.url)
        client = connect(secure.url, context=ssl.create_default_context(cafile=certificate[0]))
        with contextlib.suppress(OSError):  # The blocking client goes around the proxy, and the other refuses the redirect.
            client.request("GET", f"/307/{near.url}/end")
    assert len(secure.seen) == 1 and proxy.seen == []


def test_the_chat_program_names_its_option(isolated):
    @isolated
    def _(stack):
        far = recorder(stack, REMOTE)
        command = [sys.executable, ROOT / "examples" / "herald.py", "", f"{far.url}/403/x", "7b"]
        done = subprocess.run(command, capture_output=True, text=True, timeout=60, check=False)
        assert done.returncode == 1 and "pass --plaintext" in done.stderr and far.seen == []
        done = subprocess.run([*command, "--plaintext"], capture_output=True, text=True, timeout=60, check=False)
        assert "status 403" in done.stderr and len(far.seen) == 1


def test_javascript_refuses_remote_http_also_after_a_redirect(start, isolated):
    @isolated
    def _(stack):
        near, other, far = recorder(stack, "127.0.0.1"), recorder(stack, "127.0.0.2"), recorder(stack, REMOTE)
        Setup(start).node("""
            const refusal = /is not encrypted. Use https:\\/\\/, or pass { plaintext: true }/;
            for (const host of remoteHosts) {
              assert.throws(() => new Herald(`HTTP://${host}:3781`), refusal);
              new Herald(`http://${host}:3781`, { plaintext: true });
              new Herald(`https://${host}:3781`);
            }
            for (const host of localHosts) new Herald(`http://${host}:3781`);

            const herald = client({ token: "secret" }, near), body = { password: "secret" };
            for (const status of [301, 302, 303, 307, 308]) {
              await assert.rejects(herald.request("POST", `/${status}/${far}/end`, body), refusal);
            }
            await herald.request("POST", `/307/${near}/same`, body);
            await herald.request("POST", `/308/${other}/kept`, body, { Cookie: "session=secret" });
            await herald.request("POST", `/302/${other}/changed`, body);
            await assert.rejects(herald.request("GET", "/302"), /redirects without end/);
            for (const target of ["http://:0", "data:,7"]) {
              await assert.rejects(herald.request("GET", `/302/${target}`), /redirects to an invalid address/);
            }
            herald.address = far;
            await assert.rejects(herald.request("GET", "/end"), refusal);
            await assert.rejects(herald.subscribe({ websocket: true, message() {} }).ready, refusal);
            await client({ plaintext: true }, near).request("GET", `/302/${far}/chosen`);

            globalThis.location = new URL(`${far}/page`);
            await client({}, far).request("GET", "/own");
            assert.throws(() => new Herald(`//${location.hostname}:1`), refusal);
            await assert.rejects(client({}, near).request("POST", `/307/${far}/end`, body), /redirect/);
            Object.assign(globalThis, { document: {}, isSecureContext: true });
            await assert.rejects(Herald.authorize("http://herald.test", { client: "board" }), refusal);
            """, near=near.url, other=other.url, far=far.url, localHosts=LOCAL_HOSTS, remoteHosts=REMOTE_HOSTS)
        body = '{"password":"secret"}'
        assert ("POST", "/same", "Bearer secret", body) in near.seen
        assert other.seen == [("POST", "/kept", None, body), ("GET", "/changed", None, "")]
        assert [path for _, path, _, _ in far.seen] == ["/chosen", "/own"]


# --- Rooms without a value ---


def test_python_refuses_a_room_without_a_value(start, connect):
    setup = Setup(start)
    ann, admin = connect(setup.direct, *setup["ann"].user), connect(setup.direct, token=setup.token)
    ann.publish("kept", "7b")
    for nothing in None, "":
        for room in {"to": nothing}, {"with_": nothing}, {"to": nothing, "with_": nothing}:
            for call in (lambda: ann.publish("leak", **room), lambda: ann.subscribe(**room), lambda: ann.history(**room),
                         lambda: list(ann.messages(**room)), lambda: list(ann.search("kept", **room))):
                with pytest.raises(ValueError, match="the room is None or empty"):
                    call()
        for selection in {"by": "ann", "to": nothing}, {"by": nothing, "to": "7b"}:
            with pytest.raises(ValueError, match="is None or empty"):
                admin.purge(**selection)
    ann.publish("direct", to=None, with_="bob")
    ann.publish("public")
    assert [text_of(one) for one in ann.messages()] == ["direct", "kept"]
    assert text_of(next(ann.subscribe(last=50))) == "public"


def test_javascript_refuses_a_room_without_a_value(start):
    setup = Setup(start)
    setup.node("""
        const ann = await signedIn("ann"), admin = client({ token }), refusal = /is undefined, null or empty/, received = [];
        await ann.publish("kept", "7b");
        for (const nothing of [undefined, null, ""]) {
          const objects = [{ to: nothing }, { with: nothing }, { to: nothing, with: nothing }];
          for (const room of [nothing, ...objects]) {
            await assert.rejects(ann.publish("leak", room), refusal);
            await assert.rejects(ann.publish("leak", room, { key: "k" }), refusal);
            await assert.rejects(ann.history(room), refusal);
            await assert.rejects(ann.messages(room).next(), refusal);
            assert.throws(() => ann.search("kept", room), refusal);
          }
          for (const room of objects) assert.throws(() => ann.subscribe({ ...room, room() {} }), refusal);
          await assert.rejects(ann.members(nothing), refusal);
          await assert.rejects(admin.purge({ by: "ann", to: nothing }), refusal);
          await assert.rejects(admin.purge({ by: nothing, to: "7b" }), refusal);
        }
        await assert.rejects(ann.publish("leak", { key: "k" }), /Name the room/);
        await assert.rejects(ann.publish("leak", { public: true, to: "7b" }), /either public or in a room/);
        await ann.publish("direct", { to: null, with: "bob" });
        assert.deepEqual((await ann.history({ to: null, with: "bob" })).messages.map(textOf), ["direct"]);
        assert.deepEqual((await ann.history()).messages.map(textOf), ["direct", "kept"]);
        for (const _ of [1, 2]) await ann.publish("once", { public: true, key: "k" });
        await ann.publish("public");
        ann.subscribe({ message: (message) => received.push(textOf(message)) });
        await until(() => received.includes("public"));
        assert.deepEqual(received, ["once", "public"]);""", token=setup.token)

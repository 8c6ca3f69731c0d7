"""An OpenID provider on loopback, and the steps of a sign-in through it.

    with MockProvider() as provider:
        server = start(**provider.options(lapse="10s"))
        proof = get_proof(server, provider, "alice-id", email="alice@example.org")["proof"]

A browser sees a page with the field `subject` and a button, unless provider.sign_in() has chosen a user."""

from __future__ import annotations

import contextlib
import hashlib
import html
import http.server
import json
import pathlib
import secrets
import socket
import ssl
import tempfile
import threading
import time
from typing import Any
from urllib.parse import parse_qsl, urlencode, urlsplit

from .http import Answer, Http
from .names import new_secret
from .openid import b64, query_of
from .server import Server, reserve_port
from .veil import make_certificate

CLIENT_ID = "herald-client"
CHECK_CODE = "herald-checks-its-client-secret"  # The server redeems this code to test its secret.
DISCOVERY, TOKEN, USERINFO = "/.well-known/openid-configuration", "/token", "/userinfo"
ENDPOINTS = (DISCOVERY, TOKEN, USERINFO)
Claims = dict[str, Any]
Reply = tuple[int, Any]  # a status, and JSON or bytes


def without_none(fields: Claims) -> Claims:
    return {name: value for name, value in fields.items() if value is not None}


class MockProvider:
    """A user has the claims `groups` = ["staff"] and `email` = SUBJECT@example.org, unless a test gives others.

    A claim or field whose value is None is left out. With `strict`, only userinfo has the user's claims. With `tls`, a
    server trusts the provider if SSL_CERT_FILE names `certificate`."""

    def __init__(self, strict: bool = False, tls: bool = False) -> None:
        self.strict = strict
        self.secret = new_secret()
        self.checks_code_first = False  # A wrong code then hides a wrong secret.
        self.document: Claims = {}  # replaces fields of the discovery document
        self.id_token: Claims = {}  # replaces claims of every ID token
        self.userinfo: Claims = {}  # replaces claims of userinfo
        self.requests: list[tuple[str, Claims]] = []  # the path and parameters of each request
        self.suspended: set[str] = set()
        self.user: Claims | None = None  # the user of a browser
        self._replies: dict[str, Reply] = {}
        self._hanging: set[str] = set()
        self._released = threading.Event()
        self._codes: dict[str, tuple[Claims, Claims]] = {}
        self._access_tokens: dict[str, Claims] = {}
        self._folder = tempfile.TemporaryDirectory()
        self.secret_file = pathlib.Path(self._folder.name) / "provider_secret"
        self.secret_file.touch(0o600)
        self.secret_file.write_text(self.secret + "\n")
        self.context = self.certificate = None
        if tls:
            self.certificate, key = make_certificate(self.secret_file.parent, "provider", "IP:127.0.0.1")
            self.context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            self.context.load_cert_chain(self.certificate, key)
        self._server = _Server(self)
        self.issuer = f"{'https' if tls else 'http'}://127.0.0.1:{self._server.server_address[1]}"
        threading.Thread(target=self._server.serve_forever, args=(0.02,), daemon=True).start()

    def __enter__(self) -> MockProvider:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def close(self) -> None:
        self._server.shutdown()
        self._server.server_close()
        self.recover()
        for one in list(self._server.sockets):
            with contextlib.suppress(OSError):
                one.shutdown(socket.SHUT_RDWR)
        self._folder.cleanup()

    def options(self, lapse: str | None = None, address: str | None = None, **more: Any) -> dict[str, Any]:
        """Returns a server's options. Without `address`, they also choose its HTTP port, so give one for a cluster."""
        options = {"provider": self.issuer, "provider_client_id": CLIENT_ID, "provider_secret_file": self.secret_file,
                   "provider_require": "groups=staff", "provider_name": "Acme", "provider_lapse": lapse, "address": address}
        if address is None:
            listener = f"127.0.0.1:{reserve_port()}"
            options |= {"http": listener, "address": f"http://{listener}"}
        return without_none(options | more)

    # --- what a test controls -------------------------------------------------------------------------------
    def sign_in(self, subject: str, **claims: Any) -> None:
        """Lets every browser return at once as this user."""
        self.user = self.claims_of(subject, **claims)

    def sign_out(self) -> None:
        self.user = None

    def suspend(self, subject: str) -> None:
        """The user gets no further code, and earlier codes stop working."""
        self.suspended.add(subject)

    def resume(self, subject: str) -> None:
        self.suspended.discard(subject)

    def fail(self, *paths: str, status: int = 503, body: Any = b"") -> None:
        """Replaces the responses of these endpoints, or of all three, until recover()."""
        self._replies |= dict.fromkeys(paths or ENDPOINTS, (status, body))

    def hang(self, *paths: str) -> None:
        """Lets the requests to these endpoints, or to all three, wait for recover()."""
        self._hanging |= set(paths or ENDPOINTS)

    def recover(self) -> None:
        self._replies, self._hanging = {}, set()
        released, self._released = self._released, threading.Event()
        released.set()

    def count(self, path: str) -> int:
        """Returns the number of requests to an endpoint, without the server's tests of its secret."""
        return sum(to == path and fields.get("code") != CHECK_CODE for to, fields in list(self.requests))

    @staticmethod
    def claims_of(subject: str, **claims: Any) -> Claims:
        return without_none({"sub": subject, "groups": ["staff"], "email": f"{subject}@example.org",
                             "email_verified": True} | claims)

    def authorize(self, location: str, subject: str, **claims: Any) -> dict[str, str]:
        """Signs a user in at the location of a challenge. Returns the callback's query: `state`, and `code` or `error`."""
        assert location.startswith(self.issuer + "/authorize?"), location
        return self._callback(query_of(location), self.claims_of(subject, **claims))

    # --- the endpoints --------------------------------------------------------------------------------------
    def _callback(self, request: Claims, user: Claims | None) -> dict[str, str]:
        assert (request["client_id"], request["response_type"], request["code_challenge_method"]) == (CLIENT_ID, "code", "S256")
        if user is None or user["sub"] in self.suspended:
            return {"state": request["state"], "error": "login_required" if request.get("prompt") == "none" else "access_denied"}
        code = secrets.token_urlsafe()
        self._codes[code] = request, user
        return {"state": request["state"], "code": code}

    def _visit(self, fields: Claims) -> Reply:
        if "subject" in fields:
            self.sign_in(fields["subject"])
        if self.user is not None or fields.get("prompt") == "none":
            return 303, f"{fields['redirect_uri']}?{urlencode(self._callback(fields, self.user))}"
        hidden = "".join(f'<input type="hidden" name="{html.escape(name)}" value="{html.escape(value)}">'
                         for name, value in fields.items())
        return 200, f'<!doctype html><title>Acme</title><form>{hidden}<input name="subject"><button>Sign in</button>'.encode()

    def _redeem(self, form: Claims) -> Reply:
        if self.checks_code_first and form["code"] not in self._codes:
            return 400, {"error": "invalid_grant"}
        if (form.get("client_id"), form.get("client_secret")) != (CLIENT_ID, self.secret):
            return 401, {"error": "invalid_client"}
        request, user = self._codes.pop(form["code"], ({}, {}))
        digest = b64(hashlib.sha256(form["code_verifier"].encode()).digest())
        if (request.get("code_challenge"), request.get("redirect_uri"), "authorization_code") != \
                (digest, form["redirect_uri"], form["grant_type"]) or user["sub"] in self.suspended:
            return 400, {"error": "invalid_grant"}
        claims = {"iss": self.issuer, "aud": CLIENT_ID, "nonce": request["nonce"], "exp": int(time.time()) + 1000 * 86400}
        claims |= ({"sub": user["sub"]} if self.strict else user) | self.id_token
        access_token = secrets.token_urlsafe()
        self._access_tokens[access_token] = user
        return 200, {"token_type": "Bearer", "access_token": access_token,
                     "id_token": f"e30.{b64(json.dumps(without_none(claims)).encode())}.c2ln"}

    def respond(self, method: str, path: str, fields: Claims, authorization: str) -> Reply:
        released = self._released
        self.requests.append((path, fields))
        if path in self._hanging:
            released.wait()
        if path in self._replies:
            return self._replies[path]
        if (method, path) == ("GET", DISCOVERY):
            return 200, without_none({"issuer": self.issuer, "authorization_endpoint": self.issuer + "/authorize",
                                      "token_endpoint": self.issuer + TOKEN, "userinfo_endpoint": self.issuer + USERINFO,
                                      "scopes_supported": ["openid", "email", "profile", "groups"]} | self.document)
        if (method, path) == ("GET", USERINFO):
            user = self._access_tokens.get(authorization.removeprefix("Bearer "))
            return (401, b"") if user is None else (200, without_none(user | self.userinfo))
        if (method, path) == ("POST", TOKEN):
            return self._redeem(fields)
        return self._visit(fields) if path == "/authorize" else (404, b"")


class _Server(http.server.ThreadingHTTPServer):
    request_queue_size = 256

    def __init__(self, provider: MockProvider) -> None:
        super().__init__(("127.0.0.1", 0), _Handler)
        self.provider = provider
        self.sockets: set[socket.socket] = set()

    def finish_request(self, request: Any, client_address: Any) -> None:
        context = self.provider.context
        with contextlib.suppress(OSError):  # A client may reject the certificate, or give up.
            with context.wrap_socket(request, server_side=True) if context else request as connection:
                self.sockets.add(connection)
                try:
                    super().finish_request(connection, client_address)
                finally:
                    self.sockets.discard(connection)


class _Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True
    server: _Server

    def do_GET(self) -> None:
        url = urlsplit(self.path)
        form = self.rfile.read(int(self.headers.get("Content-Length", 0))).decode()
        status, body = self.server.provider.respond(self.command, url.path, dict(parse_qsl(form or url.query)),
                                                    self.headers.get("Authorization", ""))
        self.send_response(status)
        if isinstance(body, str):
            self.send_header("Location", body)
            body = b""
        self.send_header("Content-Type", "text/html" if isinstance(body, bytes) else "application/json")
        content = body if isinstance(body, bytes) else json.dumps(body).encode()
        self.send_header("Content-Length", str(len(content)))
        self.end_headers()
        self.wfile.write(content)

    do_POST = do_GET

    def log_message(self, *_: Any) -> None:
        pass


def post(server: Server, path: str, body: Claims, source: str | None = None, **more: Any) -> Answer:
    with Http(server, source=source) as connection:
        return connection.post(path, body, **more)


def get_callback(server: Server, provider: MockProvider, subject: str, **claims: Any) -> dict[str, str]:
    """Starts a sign-in, and lets the user sign in at the provider. Returns the body for POST /v1/proofs."""
    response = post(server, "/v1/challenges", {"kind": "provider"})
    assert response.status == 201, response
    callback = provider.authorize(response.json["location"], subject, **claims)
    assert "code" in callback, callback
    return {"challenge": response.json["challenge"]} | callback


def ask_proof(server: Server, provider: MockProvider, subject: str, **claims: Any) -> Answer:
    """Returns the response of POST /v1/proofs, whatever its status."""
    return post(server, "/v1/proofs", get_callback(server, provider, subject, **claims))


def get_proof(server: Server, provider: MockProvider, subject: str, **claims: Any) -> Claims:
    """Returns the fields `proof`, `connected`, `label` and `login`."""
    response = ask_proof(server, provider, subject, **claims)
    assert response.status == 201, response
    return dict(response.json)


def sign_in(server: Server, provider: MockProvider, subject: str, **fields: Any) -> Answer:
    """Returns the response of POST /v1/sessions for a new proof and these further fields."""
    return post(server, "/v1/sessions", {"proof": get_proof(server, provider, subject)["proof"]} | fields)

"""A push service on loopback, and devices that read their pushes with independent libraries.

    service = start.keep(PushService())
    server = start(push_origins=service.origin)
    phone = service.subscribe(server, ("ann", password))
    assert phone.wait()[0]["body"] == "Hello"

For a browser, `service.device().subscription` is the result of PushSubscription.toJSON()."""

from __future__ import annotations

import base64
import json
import os
import re
import sqlite3
import subprocess
from contextlib import closing
from pathlib import Path
from typing import Any

import pytest
from authlib.jose import JsonWebToken
from cryptography.hazmat.primitives import serialization
from cryptography.hazmat.primitives.asymmetric import ec

from . import needs
from .accounts import HERE, cookie_of, sign_in
from .clock import eventually
from .http import Answer, Http
from .names import new_id
from .openid import b64
from .receiver import Receiver, Reply, Request
from .server import ROOT, Server


def start_decrypter() -> subprocess.Popen[str]:
    needs.program("node")
    tool = subprocess.run([ROOT / "tests" / "house" / "npm-tool", "http_ece"], capture_output=True, text=True, check=False)
    if tool.returncode != 0:
        print(tool.stderr)
        pytest.skip("http_ece is unavailable")
    return subprocess.Popen(["node", Path(__file__).with_name("push_decrypt.cjs"), tool.stdout.strip()], stdin=subprocess.PIPE,
                            stdout=subprocess.PIPE, text=True)


def vapid_of(request: Request) -> tuple[str, dict[str, Any]]:
    """Verifies the request's token with Authlib. Returns the public key in base64url, and the claims."""
    match = re.fullmatch(r"vapid t=([\w.-]+), k=([\w-]+)", request.headers["authorization"])
    assert match, request.headers
    key = ec.EllipticCurvePublicKey.from_encoded_point(ec.SECP256R1(), base64.urlsafe_b64decode(match[2] + "="))
    return match[2], dict(JsonWebToken(["ES256"]).decode(match[1], key))


def settle(server: Server, message: int) -> None:
    """Waits until each push for the messages up to this one has had its first response."""
    def position() -> int:
        with closing(sqlite3.connect(f"file:{server.directory}/state.db?mode=ro", uri=True)) as database:
            return int(database.execute("SELECT max(position) FROM send_cursors").fetchone()[0])
    eventually(lambda: position() >= message, "the cursor passes the message")


class Device:
    """A browser with a subscription at the service. `server` and `cookie` are those of its session."""

    def __init__(self, service: PushService) -> None:
        self.service, self.path = service, f"/send/{new_id()}"
        self.key, self.auth = ec.generate_private_key(ec.SECP256R1()), os.urandom(16)
        point = self.key.public_key().public_bytes(serialization.Encoding.X962, serialization.PublicFormat.UncompressedPoint)
        self.subscription: dict[str, Any] = {"endpoint": service.url(self.path),
                                             "keys": {"p256dh": b64(point), "auth": b64(self.auth)}}
        self.server: Server | None = None
        self.cookie = ""

    def sign_in(self, server: Server, user: tuple[str, str], keep: bool = True) -> Device:
        with Http(server, host=server.host) as http:
            self.server, self.cookie = server, cookie_of(sign_in(http, user, keep=keep))
        return self

    def request(self, method: str, path: str, body: Any = None, **more: Any) -> Answer:
        assert self.server is not None
        with Http(self.server, host=self.server.host) as http:
            response: Answer = http.request(method, path, body, HERE, Cookie=self.cookie, **more)
        return response

    def subscribe(self) -> Device:
        assert self.request("GET", "/v1/push").status == 200
        response = self.request("PUT", "/v1/push", self.subscription)
        assert response.status == 204, response
        return self

    def is_subscribed(self) -> bool:
        """Sends a test notification to find out."""
        response = self.request("POST", "/v1/push/test")
        assert response.status in (200, 401, 404), response
        return bool(response.status == 200)

    def requests(self) -> list[Request]:
        return self.service.sent_to(self.path)

    def decrypt(self, request: Request) -> bytes:
        return self.service.decrypt(request.body, self.key.private_numbers().private_value.to_bytes(32, "big"), self.auth)

    def pushes(self) -> list[dict[str, Any]]:
        """Returns the payloads that the service has accepted so far."""
        return [json.loads(self.decrypt(request)) for request in self.requests() if request.reply == 201]

    def texts(self) -> list[str]:
        return [push["body"] for push in self.pushes()]

    def wait(self, count: int = 1) -> list[dict[str, Any]]:
        """Waits until the service has accepted `count` pushes, and returns all of them."""
        eventually(lambda: sum(request.reply == 201 for request in self.requests()) >= count, f"{count} pushes arrive")
        return self.pushes()


class PushService(Receiver):
    """`statuses` has the replies for particular devices, by path."""

    def __init__(self, status: Reply = 201, **options: Any) -> None:
        super().__init__(status, **options)
        self.statuses: dict[str, Reply] = {}
        self.decide = lambda request: self.statuses.get(request.path)
        self._decrypter: subprocess.Popen[str] | None = None

    def device(self) -> Device:
        return Device(self)

    def subscribe(self, server: Server, user: tuple[str, str]) -> Device:
        """Signs in on a new device with "Keep me signed in", and subscribes."""
        return self.device().sign_in(server, user).subscribe()

    def decrypt(self, body: bytes, key: bytes, auth: bytes) -> bytes:
        node = self._decrypter = self._decrypter or start_decrypter()
        assert node.stdin is not None and node.stdout is not None
        print(json.dumps({"body": b64(body), "key": b64(key), "auth": b64(auth)}), file=node.stdin, flush=True)
        result = json.loads(node.stdout.readline())
        assert "payload" in result, result
        return base64.b64decode(result["payload"])

    def close(self) -> None:
        super().close()
        if self._decrypter is not None:
            self._decrypter.communicate()
            self._decrypter = None

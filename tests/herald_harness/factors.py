"""Second factors as a user holds them: an authenticator app (oathtool), and a passkey whose every field a test can alter.

    site = Site(server)
    user = site.add_user()
    app = site.enrol(user)
    site.session(user, code=app.next_code())"""

import hashlib
import json
import os
import subprocess
import time
import uuid
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any
from urllib.parse import parse_qs, urlsplit

from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec, ed25519, padding, rsa

from . import needs
from .http import Answer
from .openid import SAME_ORIGIN, Provider, User, b64

HOST = "id.example.org"
ADDRESS = f"https://{HOST}"
USER_PRESENT, USER_VERIFIED, BACKED_UP, HAS_CREDENTIAL = 0x01, 0x04, 0x10, 0x40


def current_step() -> int:
    return int(time.time()) // 30


@dataclass
class Authenticator:
    """The server accepts the code of `step` for at least 30 seconds from now."""
    secret: str
    step: int = field(default_factory=current_step)
    next_step: int = 0
    recovery_codes: list[str] = field(default_factory=list)
    cookie: str = ""  # the session that set it up

    @classmethod
    def scan(cls, picture: Path) -> "Authenticator":
        uri = subprocess.run([needs.program("zbarimg"), "--quiet", "--raw", "--nodbus", "-Sdisable", "-Sqrcode.enable", picture],
                             capture_output=True, text=True, check=True).stdout.strip()
        assert uri.startswith("otpauth://totp/"), uri
        return cls(parse_qs(urlsplit(uri).query)["secret"][0])

    def code(self, step: int | None = None) -> str:
        now = f"--now=@{30 * (self.step if step is None else step)}"
        return subprocess.run([needs.program("oathtool"), "--totp", "--base32", now, self.secret], capture_output=True, text=True,
                              check=True).stdout.strip()

    def next_code(self) -> str:
        """Returns a code that the setup has not used. Every call returns the same code."""
        self.next_step = self.next_step or max(self.step + 1, current_step())
        return self.code(self.next_step)

    def wrong_code(self) -> str:
        return self.code(self.step + 1000)


class Passkey:
    def __init__(self, user: User, key: Any = None) -> None:
        self.key = key or ec.generate_private_key(ec.SECP256R1())
        self.id, self.user_handle = os.urandom(32), uuid.UUID(user.uuid).bytes

    @staticmethod
    def _data(kind: str, challenge: str, rp_id: str = HOST, flags: int = USER_PRESENT | USER_VERIFIED,
              **client: object) -> tuple[bytes, bytes]:
        client_data = json.dumps({"type": kind, "challenge": challenge, "origin": ADDRESS} | client).encode()
        return client_data, hashlib.sha256(rp_id.encode()).digest() + bytes([flags]) + bytes(4)

    def create(self, challenge: str, flags: int = USER_PRESENT | USER_VERIFIED | HAS_CREDENTIAL,
               **changes: Any) -> dict[str, Any]:
        client_data, data = self._data("webauthn.create", challenge, flags=flags, **changes)
        data += bytes(16) + len(self.id).to_bytes(2, "big") + self.id
        public = self.key.public_key().public_bytes(serialization.Encoding.DER, serialization.PublicFormat.SubjectPublicKeyInfo)
        return {"id": b64(self.id),
                "response": {"clientDataJSON": b64(client_data), "authenticatorData": b64(data), "publicKey": b64(public)}}

    def get(self, challenge: str, **changes: Any) -> dict[str, Any]:
        client_data, data = self._data("webauthn.get", challenge, **changes)
        scheme = ([] if isinstance(self.key, ed25519.Ed25519PrivateKey) else
                  [padding.PKCS1v15(), hashes.SHA256()] if isinstance(self.key, rsa.RSAPrivateKey) else
                  [ec.ECDSA(hashes.SHA256())])
        signature = self.key.sign(data + hashlib.sha256(client_data).digest(), *scheme)
        return {"id": b64(self.id), "response": {"clientDataJSON": b64(client_data), "authenticatorData": b64(data),
                                                 "signature": b64(signature), "userHandle": b64(self.user_handle)}}


def cookie_of(response: Answer) -> str:
    assert response.status == 201, response
    return str(response.header("set-cookie").split(";")[0])


def refusal(response: Answer) -> tuple[int, str, str | None]:
    return response.status, response.code, response.json.get("field")


def credentials_of(user: User) -> str:
    return f"/v1/identities/{user.uuid}/credentials"


class Site(Provider):
    def send(self, cookie: str, method: str, path: str, body: object = None) -> Any:
        return self.request(method, path, body, headers=SAME_ORIGIN, Cookie=cookie)

    def session(self, user: User | None = None, **fields: object) -> Any:
        return self.request("POST", "/v1/sessions", ({"login": user.login, "password": user.password} if user else {}) | fields)

    def challenge(self, kind: str = "sign_in", cookie: str = "") -> Any:
        response = self.send(cookie, "POST", "/v1/challenges", {"kind": kind}) if cookie else self.request(
            "POST", "/v1/challenges", {"kind": kind})
        assert (response.status, response.header("cache-control")) == (201, "no-store"), response
        return response.json

    def add(self, user: User, cookie: str, kind: str, **fields: object) -> Any:
        response = self.send(cookie, "POST", credentials_of(user), {"kind": kind} | fields)
        assert (response.status, response.header("cache-control")) == (201, "no-store"), response
        return response.json

    def enrol(self, user: User, cookie: str = "") -> Authenticator:
        cookie = cookie or self.sign_in(user)
        challenge = self.challenge("totp", cookie)
        app = Authenticator(challenge["secret"], cookie=cookie)
        app.recovery_codes = self.add(user, cookie, "totp", challenge=challenge["challenge"], code=app.code())["recovery_codes"]
        return app

    def add_passkey(self, user: User, cookie: str = "", key: Any = None) -> Passkey:
        cookie, passkey = cookie or self.sign_in(user), Passkey(user, key)
        self.add(user, cookie, "passkey", passkey=passkey.create(self.challenge("passkey", cookie)["challenge"]))
        return passkey

    def use_passkey(self, passkey: Passkey, **changes: Any) -> Any:
        return self.session(passkey=passkey.get(self.challenge()["challenge"], **changes))

    def kinds(self, user: User) -> list[str]:
        return [credential["kind"] for credential in self.manage("GET", credentials_of(user))["credentials"]]

    def link(self, user: User) -> str:
        return str(self.manage("POST", f"/v1/identities/{user.uuid}/links")["address"].split("#link=")[1])

    def basic(self, user: User, password: str) -> Any:
        return self.request("GET", f"/v1/identities/{user.uuid}/groups", user=(user.login, password))

"""SSH public keys for tests that need no private key, including keys that ssh-keygen would not create."""

import base64
import os


def encode_key(kind: str, *fields: bytes) -> str:
    blob = b"".join(len(field).to_bytes(4, "big") + field for field in (kind.encode(), *fields))
    return f"{kind} {base64.b64encode(blob).decode()}"


def new_key() -> str:
    return encode_key("ssh-ed25519", os.urandom(32))


def rsa_key(bits: int, exponent: bytes = b"\1\0\1") -> str:
    return encode_key("ssh-rsa", exponent, (2 ** bits - 1).to_bytes(bits // 8 + 1, "big"))

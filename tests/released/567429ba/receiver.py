"""The push service and the webhook receiver of this recording:  receiver.py COUNT COMMAND...

It runs the command, waits for COUNT requests, and checks them with the keys that made.session has saved."""

import base64
import hmac
import subprocess
import sys
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path

from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.hazmat.primitives.ciphers.aead import AESGCM
from cryptography.hazmat.primitives.serialization import Encoding, PublicFormat, load_pem_private_key

lines = []


def hkdf(salt, secret, info):
    return hmac.digest(hmac.digest(salt, secret, "sha256"), info + b"\1", "sha256")


def decrypt(body):
    """Follows RFC 8291."""
    key, salt, sender = load_pem_private_key(Path("phone.pem").read_bytes(), None), body[:16], body[21:86]
    shared = key.exchange(ec.ECDH(), ec.EllipticCurvePublicKey.from_encoded_point(key.curve, sender))
    own = key.public_key().public_bytes(Encoding.X962, PublicFormat.UncompressedPoint)
    secret = hkdf(b"0123456789abcdef", shared, b"WebPush: info\0" + own + sender)
    cipher = AESGCM(hkdf(salt, secret, b"Content-Encoding: aes128gcm\0")[:16])
    return cipher.decrypt(hkdf(salt, secret, b"Content-Encoding: nonce\0")[:12], body[86:], None).rstrip(b"\0")[:-1]


class Handler(BaseHTTPRequestHandler):
    def do_POST(self):
        body = self.rfile.read(int(self.headers["Content-Length"]))
        if self.path == "/push":
            valid, body = self.headers["Authorization"].endswith("k=" + Path("vapid.key").read_text().strip()), decrypt(body)
        else:
            secret = base64.b64decode(Path(f"{self.path[1:]}.secret").read_text().removeprefix("whsec_"))
            signed = f"{self.headers['webhook-id']}.{self.headers['webhook-timestamp']}.".encode() + body
            valid = self.headers["webhook-signature"] == "v1," + base64.b64encode(hmac.digest(secret, signed, "sha256")).decode()
        lines.append(f"{self.path} uses the recorded key: {valid}\n{body.decode()}")
        self.send_response(201)
        self.send_header("Content-Length", "0")
        self.end_headers()


with HTTPServer(("127.0.0.1", 9000), Handler) as server, subprocess.Popen(sys.argv[2:], stdout=sys.stderr) as command:
    for _ in range(int(sys.argv[1])):
        server.handle_request()
print(*sorted(lines), sep="\n")
sys.exit(command.returncode)

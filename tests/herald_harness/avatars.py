"""Small images, and requests for avatars and the logo."""

import struct
import zlib
from collections.abc import Callable
from typing import Any

from .http import Answer, Http
from .server import Server

LOGO = "/v1/logo"
IMAGE_MAX = 64 * 1024

Pixel = tuple[int, int, int, int]
RED: Pixel = 200, 30, 30, 255


def png(width: int = 1, height: int = 1, pixel: Callable[[int, int], Pixel] = lambda x, y: RED) -> bytes:
    """Returns an image whose pixels have red, green, blue and opacity."""
    def chunk(kind: bytes, data: bytes) -> bytes:
        return struct.pack(">I", len(data)) + kind + data + struct.pack(">I", zlib.crc32(kind + data))
    rows = b"".join(b"\0" + b"".join(bytes(pixel(x, y)) for x in range(width)) for y in range(height))
    header = struct.pack(">IIBBBBB", width, height, 8, 6, 0, 0, 0)
    return b"\x89PNG\r\n\x1a\n" + chunk(b"IHDR", header) + chunk(b"IDAT", zlib.compress(rows)) + chunk(b"IEND", b"")


def avatar_path(uuid: str) -> str:
    return f"/v1/identities/{uuid}/avatar"


def send(server: Server, method: str, path: str, body: Any = None, **more: Any) -> Answer:
    with Http(server, host=server.host) as http:
        answer: Answer = http.request(method, path, body, **more)
    return answer

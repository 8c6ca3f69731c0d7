"""Files in the chat, in a browser: sample images, and a window that pastes, drops, picks and downloads files.

The fixtures are for test files to import. Each test gets a new server, and all tests of a file share one browser."""

import base64
import struct
import threading
import zlib
from collections.abc import Iterator
from contextlib import closing, contextmanager
from pathlib import Path
from typing import Any

import pytest

from .browser import Driver, Window
from .chat_page import FIELD
from .clock import eventually, patience
from .files import Files, contents
from .unreliable_proxy import UnreliableProxy
from .user_room_page import RoomChat, RoomTeam

PLACE = b"52.52N 13.40E"
TRAY = "Array.from(document.querySelectorAll('.composer .tray .file-name'), (one) => one.textContent)"
CARDS = "Array.from(document.querySelectorAll('.file-cards .file-name'), (one) => one.textContent)"
TILES = "Array.from(document.querySelectorAll('.file-tile > button'), (one) => one.title)"
# Two frames of one pixel.
ANIMATED_GIF = b"GIF89a\1\0\1\0\x80\0\0\xff\0\0\0\0\xff" + b"".join(
    b"!\xf9\4\0\x32\0\0\0,\0\0\0\0\1\0\1\0\0\2\2" + pixel + b"\1\0" for pixel in (b"D", b"L")) + b";"
COPY = """const [items, done] = arguments;
    const blob = (type) => new Blob([Uint8Array.from(atob(items[type]), (one) => one.charCodeAt())], { type });
    navigator.clipboard.write([new ClipboardItem(Object.fromEntries(Object.keys(items).map((type) => [type, blob(type)])))])
        .then(() => done(""), (why) => done(`${why}`));"""
# The left half of the image is red, and the right half is blue. Noise keeps the file from being small.
DRAW = """const [width, height, type] = arguments, canvas = Object.assign(document.createElement("canvas"), { width, height });
    const context = canvas.getContext("2d"), image = context.createImageData(width, height);
    for (let pixel = 0; pixel < width * height; pixel++) {
        const red = pixel % width < width / 2 ? 255 : 0;
        image.data.set([red, Math.random() * 60, 255 - red, 255], 4 * pixel);
    }
    context.putImageData(image, 0, 0);
    return canvas.toDataURL(type).split(",")[1];"""


def png_chunk(kind: bytes, data: bytes) -> bytes:
    return struct.pack(">I", len(data)) + kind + data + struct.pack(">I", zlib.crc32(kind + data))


def png(width: int, height: int, colour: tuple[int, int, int] = (60, 120, 200), noisy_rows: int = 0) -> bytes:
    """Returns an image in one colour. Each noisy row adds three bytes for each of its pixels to the file."""
    rows = b"".join(b"\0" + (contents(3 * width, row) if row < noisy_rows else bytes(colour) * width) for row in range(height))
    header = struct.pack(">IIBBBBB", width, height, 8, 2, 0, 0, 0)
    return b"\x89PNG\r\n\x1a\n" + png_chunk(b"IHDR", header) + png_chunk(b"IDAT", zlib.compress(rows)) + png_chunk(b"IEND", b"")


def exif(orientation: int) -> bytes:
    return b"MM\0*" + struct.pack(">IHHHIHHI", 8, 1, 0x112, 3, 1, orientation, 0, 0) + PLACE


def turned(jpeg: bytes) -> bytes:
    """Adds EXIF data with a place, which says that the picture must be turned clockwise."""
    segment = b"Exif\0\0" + exif(6)
    return jpeg[:2] + b"\xff\xe1" + struct.pack(">H", len(segment) + 2) + segment + jpeg[2:]


def with_chunks(image: bytes, **chunks: bytes) -> bytes:
    """Inserts chunks after the header of a PNG image."""
    return image[:33] + b"".join(png_chunk(kind.encode(), data) for kind, data in chunks.items()) + image[33:]


def image_hint(file: str, preview: str = "", **fields: Any) -> dict[str, Any]:
    """Returns an entry of `object.attachment`."""
    hint = {"type": "Image", "url": f"/v1/files/{file}"} | fields
    return hint | ({"preview": {"url": f"/v1/files/{preview}"}} if preview else {})


class FileTeam(RoomTeam):
    def files(self, login: str) -> Files:
        return Files(self.server, self[login])

    def share(self, login: str, text: str, *files: str, hints: Any = None, room: str = "7b") -> int:
        """Posts a note with uploaded files, and returns its ID."""
        note = {"type": "Note", "mediaType": "text/plain", "content": text} | ({} if hints is None else {"attachment": hints})
        return self.files(login).attach(self.query(room), *files, activity={"type": "Create", "object": note})

    def messages(self, count: int, room: str = "7b") -> list[Any]:
        """Waits until the room has this many messages, and returns them, oldest first."""
        def read() -> list[Any]:
            found: list[Any] = self.request("bob", "GET", f"/v1/messages?{self.query(room)}")["messages"]
            return found[::-1] if len(found) == count else []
        messages: list[Any] = eventually(read, f"{count} messages in {room}")
        return messages

    def contents_of(self, message: Any) -> dict[str, bytes]:
        return {file["name"]: self.files("bob").download(file["id"]).body for file in message.get("files", [])}

    def await_uploads(self, login: str, count: int) -> None:
        eventually(lambda: len(self.files(login).ids()) == count, f"{login} has {count} files")

    @contextmanager
    def holding(self, prefix: str) -> Iterator[None]:
        """Delays the requests that start with the prefix until the block ends."""
        released = threading.Event()
        self.proxy.rule = lambda request: "pass" if not request.startswith(prefix) or released.wait(3 * patience()) else "502"
        try:
            yield
        finally:
            released.set()


class FileChat(RoomChat):
    def __init__(self, window: Window, team: Any, folder: Path) -> None:
        super().__init__(window, team)
        self.folder = folder

    def save(self, files: dict[str, bytes]) -> list[str]:
        for name, data in files.items():
            (self.folder / name).write_bytes(data)
        return [str(self.folder / name) for name in files]

    def pick(self, files: dict[str, bytes]) -> None:
        """Chooses files as the dialog of the paperclip button does."""
        self.find("[title='Attach files']")
        picker = self.tell("Runtime.evaluate", expression="document.querySelector('.composer [type=file]')")["result"]
        self.tell("DOM.setFileInputFiles", objectId=picker["objectId"], files=self.save(files))

    def paste_clipboard(self, items: dict[str, bytes]) -> None:
        """Puts data of several media types on the clipboard, and pastes it into the message field."""
        self.click(FIELD)
        self.tell("Browser.grantPermissions", permissions=["clipboardReadWrite", "clipboardSanitizedWrite"])
        encoded = {kind: base64.b64encode(data).decode() for kind, data in items.items()}
        assert self.ask("POST", "/execute/async", {"script": COPY, "args": [encoded]}) == ""
        self.tell("Input.dispatchKeyEvent", type="keyDown", commands=["paste"])

    def drag(self, selector: str, paths: list[str], *steps: str) -> None:
        """Drags files over the centre of an element. The default steps end with a drop."""
        x, y = self.run("""const { x, y, width, height } = document.querySelector(arguments[0]).getBoundingClientRect();
            return [x + width / 2, y + height / 2];""", selector)
        for step in steps or ("dragEnter", "dragOver", "drop"):
            self.tell("Input.dispatchDragEvent", type=step, x=x, y=y, data={"items": [], "files": paths, "dragOperationsMask": 1})

    def draw(self, width: int, height: int, media_type: str) -> bytes:
        return base64.b64decode(self.run(DRAW, width, height, media_type))

    def lists_names(self, expression: str, *names: str) -> None:
        self.wait(f"JSON.stringify({expression}) === JSON.stringify(a[0])", names)

    def has_uploaded(self, *names: str) -> None:
        """Waits until the tray has exactly these files, and all of them are complete."""
        self.lists_names(TRAY, *names)
        self.wait("!document.querySelector('.composer .tray :is(progress:not([hidden]), .wrong:not(:empty))')")

    def shows_images(self, count: int) -> None:
        self.wait("[...document.querySelectorAll('.file-tile img')].filter((one) => one.naturalWidth).length === a[0]", count)

    def warns_before_leaving(self) -> bool:
        return not self.run("return dispatchEvent(new Event('beforeunload', { cancelable: true }))")

    @contextmanager
    def downloading(self, name: str, expected: bytes) -> Iterator[None]:
        """Expects that the block makes the browser save this file."""
        saved = self.folder / "downloads" / name
        self.tell("Browser.setDownloadBehavior", behavior="allow", downloadPath=str(saved.parent))
        yield
        eventually(lambda: saved.exists() and saved.stat().st_size == len(expected), f"the download of {name}", 3 * patience())
        is_same = saved.read_bytes() == expected
        saved.unlink()
        assert is_same


@pytest.fixture(scope="module")
def window() -> Iterator[Window]:
    with Driver() as driver:
        yield driver.open("about:blank")


@pytest.fixture
def team(start: Any) -> Iterator[FileTeam]:
    team = FileTeam(start())
    with closing(UnreliableProxy(team.server.http_port)) as team.proxy:
        team.address = team.proxy.address + "/"
        yield team


@pytest.fixture
def chat(window: Window, team: FileTeam, tmp_path: Path) -> Iterator[FileChat]:
    window.look(1440)
    yield FileChat(window, team, tmp_path)
    window.go("about:blank")
    assert not [line for line in window.log() if "Uncaught" in line or "Content Security Policy" in line]

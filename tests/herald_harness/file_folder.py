"""Inspects and damages the folder in which a server keeps its files."""

import re
from pathlib import Path

from .clock import eventually
from .http import metrics
from .server import Server

ID = re.compile(r"[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}")


def read_folder(folder: Path) -> dict[str, bytes]:
    """Returns the contents of the files that have an ID as their name."""
    while True:
        try:
            return {path.name: path.read_bytes() for path in folder.glob("*") if ID.fullmatch(path.name)}
        except FileNotFoundError:  # The server has unlinked a file meanwhile.
            continue


def files_of(server: Server) -> dict[str, bytes]:
    return read_folder(server.directory / "files")


def await_files(server: Server, expected: dict[str, bytes]) -> None:
    """Waits until the server's folder has exactly these files."""
    def differing() -> set[str]:
        found = files_of(server)
        return {file for file in found.keys() | expected.keys() if found.get(file) != expected.get(file)}
    eventually(lambda: not differing(), lambda: f"these files stop differing: {differing()}\n{server.log_text()[-3000:]}")


def count_missing(server: Server) -> int:
    return int(re.findall(r"(?m)^herald_files_missing (\d+)$", metrics(server))[0])


def await_missing(server: Server, count: int) -> None:
    eventually(lambda: count_missing(server) == count,
               lambda: f"{count} files are missing, and not {count_missing(server)}\n{server.log_text()[-3000:]}")


def flip_bit(path: Path) -> bytes:
    """Damages a file without changing its size, and returns the new contents."""
    data = bytearray(path.read_bytes())
    data[len(data) // 2] ^= 1
    path.write_bytes(data)
    return bytes(data)

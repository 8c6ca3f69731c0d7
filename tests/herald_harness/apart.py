"""Places where nobody else is.

    apart(folder, body)       body() where every port is free, and the folder is /mnt
                              over={"/etc/hosts": FILE}: with other files in the place of the system's
    in_a_copy(folder, body)   body(root): root is all of this system, and what is changed in it is gone afterwards

The body runs in a thread, and what it starts is there, too; what it returns or raises is ours. Only root may have such
places; others skip the test."""

import concurrent.futures
import ctypes
import fcntl
import os
import socket
import struct
from pathlib import Path

from . import needs
from .server import ROOT

MS_BIND, MS_REC, MS_PRIVATE = 0x1000, 0x4000, 0x40000
SIOCSIFFLAGS, IFF_UP = 0x8914, 1

_libc = ctypes.CDLL(None, use_errno=True)


def _mount(source: str, target: str, flags: int = 0, kind: str | None = None, options: str | None = None) -> None:
    words = [word and word.encode() for word in (source, target, kind, options)]
    if _libc.mount(words[0], words[1], words[2], ctypes.c_ulong(flags), words[3]) != 0:
        number = ctypes.get_errno()
        raise OSError(number, os.strerror(number), target)


def _unshare(what: int) -> None:
    os.unshare(what | os.CLONE_NEWNS)
    if "shared:" in Path("/proc/thread-self/mountinfo").read_text():
        _mount("none", "/", MS_REC | MS_PRIVATE)


def _enter(folder: Path, over: dict[str, Path]) -> None:
    _unshare(os.CLONE_NEWNET)
    _mount(str(folder), "/mnt", MS_BIND)
    for place, file in over.items():
        _mount(str(file), place, MS_BIND)
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as sock:
        fcntl.ioctl(sock, SIOCSIFFLAGS, struct.pack("16sH14x", b"lo", IFF_UP))


def _copy(folder: Path) -> Path:
    _unshare(0)
    _mount("tmpfs", str(folder), kind="tmpfs")
    upper, work, root = (folder / name for name in ("upper", "work", "root"))
    for one in (upper, work, root):
        one.mkdir()
    _mount("overlay", str(root), kind="overlay", options=f"lowerdir=/,upperdir={upper},workdir={work}")
    for name in ("proc", "dev", "tmp", str(ROOT).lstrip("/")):
        (root / name).mkdir(parents=True, exist_ok=True)
        if name != "tmp":
            _mount(f"/{name}", str(root / name), MS_BIND | MS_REC)
    for name in ("etc/passwd", "etc/group"):  # others may be mounted over them, and packages have asked for what is in those
        (root / name).write_bytes(Path("/", name).read_bytes())
    return root


def apart(folder, body, over=()):
    needs.namespaces("net")
    return _in_thread(lambda: _enter(Path(folder), dict(over)), lambda _: body())


def in_a_copy(folder, body):
    return _in_thread(lambda: _copy(Path(folder)), body)


def _in_thread(enter, body):
    needs.namespaces("mount")
    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        return pool.submit(lambda: body(enter())).result()

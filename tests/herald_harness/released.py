"""What earlier releases have left in tests/released, and today's programs with it.

    perform ──► a place of its own, with the data the session asks for ──► a server ──► play (session.py)

In the place, ports are those that everybody has, and paths are always the same: the folder is /mnt."""

import lzma
import os
import shutil
import time

from .places import WallClock
from .server import ROOT, Server
from .session import play

RELEASED = ROOT / "tests" / "released"
PASSING = shutil.ignore_patterns("control.sock", "*.db-shm", "*.lock")
SPARSE = ("reel", "rooms")  # These files are megabytes of mostly zeros, so the repository stores them compressed.


def _begin(release, name, place):
    """Puts there what a session of that release has left. Returns what its clock said then."""
    shutil.copytree(release / name, place, dirs_exist_ok=True)
    for packed in place.glob("data/*.xz"):
        packed.with_suffix("").write_bytes(lzma.decompress(packed.read_bytes()))
        packed.unlink()
    for folder, _, files in os.walk(place):
        os.chmod(folder, 0o700)
        for file in files:
            os.chmod(os.path.join(folder, file), 0o600)
    return float((place / "clock").read_text())


def keep(place, names, kept):
    """What a session has left, for later releases."""
    shutil.rmtree(kept, ignore_errors=True)
    for name in names:
        one = place / name
        (kept / name).parent.mkdir(parents=True, exist_ok=True)
        shutil.copytree(one, kept / name, ignore=PASSING) if one.is_dir() else shutil.copy(one, kept / name)
    for sparse in (kept / "data" / name for name in SPARSE):
        if sparse.exists():
            sparse.with_suffix(".xz").write_bytes(lzma.compress(sparse.read_bytes()))
            sparse.unlink()
    (kept / "clock").write_text(f"{time.time():.0f}\n")


def perform(release, session, place, programs):
    """All of play(); the server's end is part of it. To be called in apart(place, ...)."""
    words, data, env = session.says("heraldd"), session.says("data"), {}
    shutil.copy(release / "herald.conf", place)
    if data:
        clock = WallClock(place)  # as if it was today: what is kept for a day is there
        clock.jump(int(_begin(release, data[0], place) + 60 - time.time()))
        env = clock.env
    if words is None:
        return list(play(session, "/mnt", programs, **env))
    server = Server(place / "data", *words, plain=True, data=place / "data", env=env)
    try:
        return list(play(session, "/mnt", programs, SERVER=str(server.process.pid), **env))
    finally:
        if session.says("killed") is not None:
            server.kill()
        server.finish()

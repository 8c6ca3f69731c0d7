"""Plays the sessions in tests/released, each with its own server and the data that it asks for.

    perform ──► unpack the recorded data ──► set the clock to the day of the recording ──► start a server ──► play (session.py)

A session runs in its own namespaces (apart.py), so it has the default ports, and its folder is always /mnt."""

import lzma
import os
import shutil
import subprocess
import time

from . import needs
from .apart import apart
from .library import compiled
from .places import WallClock
from .server import ROOT, Server
from .session import differences, play, read

RELEASED = ROOT / "tests" / "released"
TRANSIENT = shutil.ignore_patterns("control.sock", "*.db-shm", "*.lock")
COMPRESS_ABOVE = 32 * 1024  # Databases and ring buffers are mostly zeros, so the repository stores them compressed.


def releases():
    """Returns the folder of every recorded release."""
    found = sorted(folder for folder in RELEASED.iterdir() if folder.is_dir() and folder.name != "__pycache__")
    assert found, f"{RELEASED} has no recordings"
    return found


def previous_release():
    """Returns the folder of the only release whose recording includes the interface for programs."""
    [folder] = (path.parent for path in RELEASED.glob("*/openapi.yaml"))
    return folder


def unpack(kept, place):
    """Copies the files that a session left, and returns the time at which that session ended."""
    others = set(place.glob("*"))  # A compiled program must stay executable.
    shutil.copytree(kept, place, dirs_exist_ok=True)
    for packed in place.rglob("*.xz"):
        packed.with_suffix("").write_bytes(lzma.decompress(packed.read_bytes()))
        packed.unlink()
    for folder, _, files in os.walk(place):
        os.chmod(folder, 0o700)
        for file in {place / folder / name for name in files} - others:
            file.chmod(0o600)
    return float((place / "clock").read_text())


def keep(place, names, kept):
    """Saves the named files of a finished session, and the time of its clock, for later releases."""
    shutil.rmtree(kept, ignore_errors=True)
    for name in [*names, "clock"]:
        one = place / name
        (kept / name).parent.mkdir(parents=True, exist_ok=True)
        shutil.copytree(one, kept / name, ignore=TRANSIENT) if one.is_dir() else shutil.copy(one, kept / name)
    for large in [file for file in kept.rglob("*") if file.is_file() and file.stat().st_size > COMPRESS_ABOVE]:
        large.with_name(f"{large.name}.xz").write_bytes(lzma.compress(large.read_bytes()))
        large.unlink()


def programs_of(release, session, build, folder):
    """Returns the programs that a session runs, by name."""
    programs = {"heraldd": build / "heraldd", "herald": build / "herald"}
    if any(step.line.startswith("program ") for step in session.steps):
        programs["program"] = compiled(release / "program.c", release / "include", build, folder)
    return programs


def perform(release, session, place, programs, clients=None):
    """Returns the results of play(), and checks that the server ends well. Call it inside apart(place, ...).

    `clients` is the folder of the client libraries. The default is the release's own copy."""
    words, data, backup = (session.says(name) for name in ("heraldd", "data", "restores"))
    env, ahead, server = {}, 0, None
    variables = {"RELEASE": str(release), "CLIENTS": str(clients or release / "examples")}
    if "--cluster" in (words or []):
        variables["ETCD"] = needs.etcd()
        words += ["--etcd", variables["ETCD"]]
    if data:  # All programs run one minute after the recording, so its sessions, tokens and certificates never expire.
        clock, ahead = WallClock(place), int(unpack(release / data[0], place) + 60 - time.time())
        clock.jump(ahead)
        env = clock.env
    env = env | {"HERALD_OPEN": "yes" if session.says("private") is None else "no"}
    if backup:
        shutil.rmtree(place / "data")
        subprocess.run([programs["herald"], "restore", *backup, "--data", "data"], cwd=place, env=env, check=True)
    if words is not None:
        server = Server(place / "data", *words, plain=True, data=place / "data", env=env)
        variables["SERVER"] = str(server.process.pid)
    try:
        return list(play(session, "/mnt", programs, **variables, **env))
    finally:
        if server:
            if session.says("killed") is not None:
                server.kill()
            server.finish()
        (place / "clock").write_text(f"{time.time() + ahead:.0f}\n")


def replay(path, build, place, clients=None):
    """Plays a recorded session with the programs of a build. Returns the differences as text, or an empty string."""
    release, session = path.parent, read(path)
    assert session.steps, f"{path} has no commands"
    programs = programs_of(release, session, build, place)
    (place / "home").mkdir()
    done = apart(place, lambda: perform(release, session, place, programs, clients))
    return "\n".join(f"$ {was.line}\n    " + "\n    ".join([*found, *errors.splitlines()[:5]])
                     for was, now, errors in done if (found := differences(was, now)))

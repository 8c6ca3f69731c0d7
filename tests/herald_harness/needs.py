"""Skips a test if the machine lacks a privilege, etcd, or a part of a package of tests/packages.

    nginx = needs.program("nginx")                      in the function that starts the tool
    @needs.mark(needs.namespaces, "pid")                on a test
    pytestmark = needs.mark(needs.root)                 on a module

Each cause has one reason, which starts with PREFIX. The runner counts the skips by reason, and CI fails on this prefix.
So a test that needs something optional, such as IPv6 or a tool from npm, calls pytest.skip itself."""

import functools
import importlib.util
import os
import re
import shutil
import subprocess
import sys
from collections.abc import Callable
from pathlib import Path
from typing import NoReturn

import pytest

PREFIX = "this machine lacks "
CAPABILITIES = {"CAP_NET_ADMIN": 12, "CAP_SYS_PTRACE": 19}
ANY_VERSION = {"apt-get", "dpkg", "git"}
MOUNT = ["mount", "--no-mtab", "-t", "tmpfs", "tmpfs", "/tmp"]
LOOPBACK_UP = "import fcntl, socket, struct; fcntl.ioctl(socket.socket(), 0x8914, struct.pack('16sH22x', b'lo', 1))"


def _skip(what: str) -> NoReturn:
    pytest.skip(PREFIX + what, allow_module_level=True)


@functools.cache
def _succeeds(*command: str) -> bool:
    return bool(shutil.which(command[0])) and subprocess.run(command, capture_output=True, check=False).returncode == 0


def unshare_mounts() -> list[str]:
    """Returns the command that starts a mount namespace with private mounts."""
    # A chroot is not a mount point, so unshare cannot make it private. That is only necessary if a mount is shared.
    shared = "shared:" in Path("/proc/self/mountinfo").read_text()
    return ["unshare", "--mount", "--propagation", "private" if shared else "unchanged"]


def namespaces(*kinds: str) -> None:
    """Tries each kind, because root of a container cannot create namespaces. Only "user" can work without root."""
    trials = {"net": ("network", ["unshare", "--net", sys.executable, "-c", LOOPBACK_UP]),
              "mount": ("mount", [*unshare_mounts(), *MOUNT]),
              "pid": ("PID", ["unshare", "--pid", "--fork", "true"]),
              "user": ("user", ["unshare", "--map-root-user", "--mount", *MOUNT])}
    for kind in kinds:
        name, command = trials[kind]
        if not _succeeds(*command):
            _skip(f"{name} namespaces")


def root() -> None:
    if os.geteuid() != 0:
        _skip("root privileges")


def loop_devices() -> None:
    """Needs root, and a kernel that lets this process set up a loop device in a mount namespace."""
    root()
    namespaces("mount")
    if not os.access("/dev/loop-control", os.W_OK):
        _skip("loop devices")


def other_user(path: Path) -> None:
    """Needs root, and a program that the user nobody can run. Its libraries may be in a private home directory."""
    root()
    if not _succeeds("setpriv", "--reuid=65534", "--regid=65534", "--clear-groups", str(path), "--version"):
        _skip("a build that other users can run")


def has_capability(name: str) -> bool:
    (effective,) = re.findall(r"CapEff:\s+(\w+)", Path("/proc/self/status").read_text())
    return bool(int(effective, 16) >> CAPABILITIES[name] & 1)


def capability(name: str) -> None:
    if not has_capability(name):
        _skip(f"the capability {name}")


def program(name: str) -> str:
    """Returns the program's path. It also searches /usr/sbin, which is not in an ordinary user's PATH."""
    path, debian = os.environ["PATH"] + ":/usr/sbin", os.environ.get("IN_HERALD_ROOT", "")
    if debian.startswith("/") and name not in ANY_VERSION:  # Outside the root, the machine's own nginx or node may be too old.
        path = f"{debian}/usr/wrappers"
    return shutil.which(name, path=path) or _skip(f"the program {Path(name).name}")


def file(pattern: str, package: str) -> Path:
    """Returns the last match of an absolute glob pattern, which names a file or folder of this Debian package."""
    return max(Path("/").glob(pattern.lstrip("/")), default=None) or _skip(f"the package {package}")


def module(name: str) -> None:
    """Looks for a top-level Python module. A plain folder with that name, such as build, does not count."""
    found = importlib.util.find_spec(name)
    if not (found and found.origin):
        _skip(f"the Python module {name}")


def etcd() -> str:
    """Returns the path of $HERALD_ETCD, or of the etcd in PATH."""
    return shutil.which(os.environ.get("HERALD_ETCD") or "etcd") or _skip("etcd")


def mark(need: Callable[..., object], *arguments: str) -> pytest.MarkDecorator:
    """Returns a mark that skips a test, before its fixtures start, if need(*arguments) would skip it."""
    try:
        need(*arguments)
    except pytest.skip.Exception as skipped:
        return pytest.mark.skipif(True, reason=str(skipped.msg))
    return pytest.mark.skipif(False, reason="")

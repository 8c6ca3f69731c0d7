"""Prepares the stage `arm`, which cross-builds Herald for 64-bit ARM and tests it under qemu-user.

The arm64 libraries are unpacked into a sysroot, because installing them would remove packages such as the native libpsl-dev.
Meson and the test harness start the emulator themselves, so the kernel needs no binfmt handler."""

import hashlib
import importlib
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

from sources import ROOT, lines

TRIPLET = "aarch64-linux-gnu"
COMPILER = f"{TRIPLET}-gcc"
EMULATOR = "qemu-aarch64"
LIBRARIES = [name for line in lines(ROOT / "scripts" / "packages") for name in line.partition("#")[0].split()
             if name.endswith("-dev")] + ["libcmocka-dev"]
# Another list of libraries gives another path, which also makes the stage configure its build again.
SYSROOT = ROOT / "build-test" / f"arm64-{hashlib.sha256(' '.join(LIBRARIES).encode()).hexdigest()[:16]}"
CROSS_FILE = SYSROOT / "meson.ini"
# The Cortex-A72 of the Raspberry Pi 4 implements ARMv8.0, so a newer instruction crashes the test.
ENVIRONMENT = {"HERALD_EMULATOR": EMULATOR, "QEMU_LD_PREFIX": str(SYSROOT), "QEMU_CPU": "cortex-a72"}
# The unit tests of the ring buffer, by name, with their build targets.
UNIT_TESTS = {f"stream {name}": f"tests/unit/stream/stream_{name}" for name in ("reel", "reel_keep", "reel_threads")}

CROSS_SETTINGS = f"""\
[binaries]
c = ['{COMPILER}', '--sysroot={SYSROOT}']
c_ld = 'bfd'
ar = '{TRIPLET}-ar'
strip = '{TRIPLET}-strip'
pkg-config = 'pkg-config'
exe_wrapper = ['{EMULATOR}', '-L', '{SYSROOT}']

[properties]
sys_root = '{SYSROOT}'
pkg_config_libdir = ['{SYSROOT}/usr/lib/{TRIPLET}/pkgconfig', '{SYSROOT}/usr/share/pkgconfig']

[host_machine]
system = 'linux'
cpu_family = 'aarch64'
cpu = 'aarch64'
endian = 'little'
"""


def _unpack(archives: Path) -> None:
    """Creates the sysroot. The cross file is written last, and marks the sysroot as complete."""
    for old in SYSROOT.parent.glob("arm64-*"):
        shutil.rmtree(old)
    SYSROOT.mkdir(parents=True)
    for archive in sorted(archives.glob("*.deb")):
        subprocess.run(["dpkg-deb", "--extract", archive, SYSROOT], check=True)
    (SYSROOT / "lib").symlink_to("usr/lib")
    CROSS_FILE.write_text(CROSS_SETTINGS, encoding="utf-8")


def provide() -> str:
    """Downloads the sysroot unless it is up to date. Returns why the stage cannot run, or an empty string."""
    for program in (COMPILER, EMULATOR):
        if not shutil.which(program):
            return f"{program} is missing; install the packages of tests/packages-arm"
    if CROSS_FILE.exists() and CROSS_FILE.read_text(encoding="utf-8") == CROSS_SETTINGS:
        return ""
    sys.path.append(str(ROOT / "bench"))
    peers = importlib.import_module("shared.peers")
    empty_system = ["-oAPT::Architecture=arm64", "-oAPT::Architectures=arm64", "-oDir::State::status=/dev/null"]
    with tempfile.TemporaryDirectory() as folder:
        try:
            peers.apt(Path(folder), "update", "--error-on=any", *empty_system)
        except peers.Unavailable as error:
            return f"apt has no index of arm64 packages: {error}"
        peers.apt(Path(folder), "install", "--download-only", "--no-install-recommends", *empty_system, *LIBRARIES)
        _unpack(Path(folder) / "archives")
    return ""

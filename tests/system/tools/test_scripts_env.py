"""scripts/env decides by the libraries that are available, and names a working command when it cannot continue.

The tests use the real pkg-config and apt with a made-up library. tests/packaging/test_first_start.py covers whole systems."""

import os
import re
import shutil
import subprocess

import pytest
from herald_harness.server import ROOT

# A process whose user ID is not mapped is an ordinary user that cannot create user namespaces.
RESTRICTED_USER = ["unshare", "--user"]

pytestmark = pytest.mark.skipif(not shutil.which("apt-get"), reason="apt is not installed")


class Clone:
    """A copy of the scripts that depends only on libsample 2.0, on a system whose apt knows only a local package list."""

    def __init__(self, path):
        self.path = path
        shutil.copytree(ROOT / "scripts", path / "scripts")
        (path / "scripts/packages").write_text("libsample-dev  # module sample 2.0\n")
        (path / "status").touch()
        (path / "Packages").touch()
        (path / "apt.conf").write_text('Dir::Etc { sourcelist "/dev/null"; sourceparts "-"; };\n'
                                       f'APT::Sources::With {{ "{path}/Packages"; }};\n'
                                       f'Dir::State::status "{path}/status";\n')
        self.env = {"PATH": os.environ["PATH"], "HOME": str(path), "HERALD_CACHE": str(path / "cache"),
                    "PKG_CONFIG_PATH": str(path), "APT_CONFIG": str(path / "apt.conf")}

    def install(self, version):
        (self.path / "sample.pc").write_text(f"Name: sample\nDescription: sample\nVersion: {version}\n")

    def offer(self, version):
        (self.path / "Packages").write_text(
            f"Package: libsample-dev\nVersion: {version}\nArchitecture: all\nFilename: sample.deb\nSize: 1\n")

    def run(self, *command, **env):
        return subprocess.run(command, cwd=self.path, env=self.env | env, capture_output=True, text=True, check=False,
                              timeout=120)


@pytest.fixture
def clone(tmp_path):
    if subprocess.run([*RESTRICTED_USER, "true"], check=False).returncode != 0:
        pytest.skip("this system does not allow user namespaces")
    return Clone(tmp_path)


@pytest.mark.parametrize("release", ["12.11", "bookworm/sid", ""])
def test_an_installed_library_is_used_whatever_the_release_is_called(clone, release):
    clone.install("2.10")
    (clone.path / "release").write_text(release)
    script = """mount --bind release /etc/debian_version; echo $$; exec scripts/env sh -c 'echo $$; exit 7'"""
    done = clone.run("unshare", "--map-root-user", "--mount", "sh", "-ec", script)
    assert (done.returncode, done.stderr) == (7, "")
    outer_pid, inner_pid = done.stdout.split()
    assert outer_pid == inner_pid
    assert not (clone.path / "cache").exists()


def test_a_restricted_user_gets_the_apt_command_if_apt_has_the_library(clone):
    clone.offer("2.1-1")
    done = clone.run(*RESTRICTED_USER, "./scripts/run")
    assert done.returncode == 1
    assert done.stderr.endswith("sudo sh -c 'apt-get update && apt-get install --no-install-recommends libsample-dev'\n")


def test_a_restricted_user_gets_the_sudo_command_if_the_library_is_too_old(clone):
    clone.install("1.9")
    clone.offer("1.9-1")
    done = clone.run(*RESTRICTED_USER, "./scripts/run", "--name", "my server")
    assert done.returncode == 1
    assert "lacks sample >= 2.0" in done.stderr and "does not allow user namespaces" in done.stderr
    assert done.stderr.rstrip().endswith(r"sudo ./scripts/run --name my\ server")


def test_an_ordinary_user_gets_the_sudo_command_for_packaging(clone):
    shutil.copytree(ROOT / "packaging", clone.path / "packaging")
    done = clone.run("unshare", "--map-user=4711", "--map-group=4711", "./scripts/package")
    assert done.returncode == 1
    assert "Only root can install" in done.stderr and done.stderr.endswith("sudo ./scripts/package\n")
    assert not (clone.path / "cache").exists()


def test_a_mirror_without_a_signature_is_refused(clone):
    for suite in ("trixie", "bookworm", "bullseye"):
        (clone.path / "mirror/dists" / suite).mkdir(parents=True)
        (clone.path / "mirror/dists" / suite / "Release").write_text(f"Codename: {suite}\nComponents: main\n")
    done = clone.run("scripts/env", "echo", "ran", HERALD_MIRROR=f"file:{clone.path}/mirror")
    assert (done.returncode, done.stdout) == (1, "")
    assert "is not signed" in done.stderr and "set HERALD_MIRROR" in done.stderr
    assert [path.name for path in (clone.path / "cache").iterdir()] == ["lock"]


def test_scripts_env_looks_for_every_library_that_the_build_requires():
    listed = (ROOT / "scripts/packages").read_text()
    build = "".join(path.read_text() for path in (ROOT / "src").rglob("meson.build"))
    modules = set(re.findall(r"\bdependency\('([^']+)'(?:, version: '>= ?([\d.]+)')?", build))
    modules.discard(("libcrypto", ""))  # The module openssl includes it.
    assert set(re.findall(r"(?m)^\S+ +# module (\S+) ?(.*)$", listed)) == modules
    assert set(re.findall(r"has_headers: '([^']+)'", build)) <= set(re.findall(r"# header (\S+)", listed))


FAKE_APT = """#!/bin/sh
case "$*" in *" install "*)
    echo 'Unpacking libsample-dev'
    [ -z "$FAULT" ] || echo "dpkg: error processing package libsample-dev: $FAULT" >&2
    seq -f 'Setting up package %g' 100
    [ -z "$FAULT" ]
esac
"""


@pytest.mark.parametrize("fault", ["", "No space left on device"])
def test_installation_goes_to_a_log_and_a_failure_shows_its_cause(clone, fault):
    (clone.path / "apt-get").write_text(FAKE_APT)
    (clone.path / "apt-get").chmod(0o755)
    # The installation takes a lock in /run and writes a policy for services to /usr/sbin.
    script = "mount -t tmpfs none /run; mount -t tmpfs none /usr/sbin; exec scripts/env echo ran"
    done = clone.run("unshare", "--map-root-user", "--mount", "sh", "-ec", script, FAULT=fault, TMPDIR=str(clone.path),
                     PATH=f"{clone.path}:{os.environ['PATH']}")
    [log] = clone.path.glob("herald-install-*.log")
    first, *rest = done.stderr.splitlines()
    assert first == f"scripts/env: installing libsample-dev with apt-get (log: {log})"
    assert "Unpacking libsample-dev" in log.read_text() and "Setting up package 50\n" in log.read_text()
    if fault:
        assert (done.returncode, done.stdout) == (1, "")
        assert fault in done.stderr and str(log) in rest[-1] and len(rest) < 25
    else:
        assert (done.returncode, done.stdout, rest) == (0, "ran\n", [])

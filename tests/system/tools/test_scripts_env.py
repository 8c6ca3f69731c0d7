"""scripts/env decides by the libraries that are available, and names a working command when it cannot continue.

The tests use the real pkg-config and apt with a made-up library. tests/packaging/test_first_start.py covers whole systems."""

import json
import os
import re
import shlex
import shutil
import subprocess
from pathlib import Path

import pytest
from herald_harness import needs
from herald_harness.server import ROOT

# A process whose user ID is not mapped is an ordinary user that cannot create user namespaces.
RESTRICTED_USER = ["unshare", "--user"]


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
    needs.program("apt-get")
    needs.namespaces("user")
    return Clone(tmp_path / "herald,2")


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


def test_a_restricted_user_gets_the_apt_command_if_apt_has_the_further_packages(clone):
    clone.offer("2.1-1")
    done = clone.run(*RESTRICTED_USER, "scripts/env", "true", HERALD_PACKAGES="/dev/null")
    assert done.returncode == 1
    assert done.stderr.endswith("sudo sh -c 'apt-get update && apt-get install --no-install-recommends libsample-dev'\n")


def test_a_restricted_user_gets_the_sudo_command_for_further_packages_if_the_library_is_too_old(clone):
    clone.install("1.9")
    clone.offer("1.9-1")
    done = clone.run(*RESTRICTED_USER, "scripts/env", "echo", "my server", HERALD_PACKAGES="/dev/null")
    assert done.returncode == 1
    assert "lacks sample >= 2.0" in done.stderr and "does not allow user namespaces" in done.stderr
    assert done.stderr.rstrip().endswith(r"sudo env HERALD_PACKAGES=/dev/null scripts/env echo my\ server")


SAMPLE_PROJECT = """project('sample', 'c')
{runtime_args}
foreach name : ['heraldd', 'herald']
  executable(name, 'main.c', dependencies: dependency('minizip'), link_args: runtime_args)
endforeach
shared_library('herald', 'main.c', dependencies: dependency('minizip'), {version_script})
"""


def sample_project():
    """Returns a small project with those link arguments of Herald's own that contain the path of the clone."""
    return SAMPLE_PROJECT.format(
        runtime_args=re.search(r"(?ms)^runtime = .*?\]$", (ROOT / "meson.build").read_text())[0],
        version_script=re.search(r"link_args: .*herald\.map'\]", (ROOT / "src/client/meson.build").read_text())[0])


def imitate_root(clone):
    """Creates the root that scripts/env would download, from links to this system's files."""
    needs.file("/usr/libexec/gcc/*/14/cc1", "gcc-14")
    failed = clone.run("scripts/env", "--outside", "true", HERALD_MIRROR="file:/missing")
    root = Path(re.search(r"dependencies into (.*) \(needed once", failed.stderr)[1])
    (root / "usr").mkdir(parents=True)
    for path in [*Path("/").glob("lib*"), *Path("/usr").glob("lib*"), "/usr/bin", "/usr/include", "/usr/share"]:
        Path(f"{root}{path}").symlink_to(path)
    (root / "var/lib").mkdir(parents=True)
    (root / "var/lib/herald-unpacked").write_text("mold\n")
    return root


def test_a_restricted_user_builds_programs_that_outlive_the_cache(clone):
    clone.env |= {"HERALD_CACHE": str(clone.path / "Zoë's cache, R&D"), "CC": "false"}
    root = imitate_root(clone)
    shutil.copytree(ROOT / "packaging", clone.path / "packaging")
    shutil.copy(ROOT / "meson_options.txt", clone.path)
    (clone.path / "meson.build").write_text(sample_project())
    (clone.path / "herald.map").write_text("{ local: *; };")
    (clone.path / "main.c").write_text('#include <unzip.h>\nint main(void) { return unzOpen("absent") ? 1 : 7; }')
    done = clone.run(*RESTRICTED_USER, "scripts/build")
    assert done.returncode == 0, done.stderr
    command = json.loads((clone.path / "build/compile_commands.json").read_text())[0]["command"]
    assert f"-I{root}/usr/include/minizip" in shlex.split(command)
    (clone.path / "main.c").touch()
    assert clone.run("ninja", "-C", "build").returncode == 0, "the build must also continue inside the root"
    shutil.rmtree(root.parent)
    assert clone.run("build/heraldd").returncode == 7


@pytest.mark.parametrize("command, lists", [
    ([*RESTRICTED_USER, "scripts/env"], ""), ([*RESTRICTED_USER, "scripts/env", "--partial"], "more"),
    (["scripts/env", "--outside"], "")])
def test_a_command_outside_the_root_gets_its_tools_and_keeps_the_process(clone, command, lists):
    root = imitate_root(clone)
    (clone.path / "more").write_text("mold  # relocatable\nnginx\n")
    script = "import os, sys; print(os.getppid(), sys.prefix, os.getenv('LD_LIBRARY_PATH')); exit(7)"
    done = clone.run(*command, "python3", "-c", script, HERALD_PACKAGES=lists)
    assert (done.returncode, done.stdout, done.stderr) == (7, f"{os.getpid()} {root}/usr None\n", "")


def test_python_outside_the_root_loads_the_providers_of_the_roots_openssl(clone):
    root = imitate_root(clone)
    (root / "usr/lib").unlink()  # A bind mount replaces the link, so that the root keeps the providers that the machine loses.
    (root / "usr/lib").mkdir()
    modules = needs.file("/usr/lib/*/ossl-modules", "openssl-provider-legacy")
    load = "import ctypes; print(ctypes.CDLL('libcrypto.so.3').OSSL_PROVIDER_load(None, b'legacy') != 0)"
    script = 'mount --rbind /usr/lib "$1/usr/lib"; mount -t tmpfs tmpfs "$2"; exec scripts/env --outside python3 -c "$3"'
    done = clone.run("unshare", "--map-root-user", "--mount", "sh", "-ec", script, "sh", root, modules, load)
    assert (done.stdout, done.stderr) == ("True\n", "")


def test_a_restricted_user_who_has_installed_every_package_gets_them_all(clone):
    imitate_root(clone)
    clone.install("2.0")
    done = clone.run(*RESTRICTED_USER, "scripts/env", "--partial", "sh", "-c", "echo ${IN_HERALD_ROOT:-machine}")
    assert done.stdout == "machine\n"


def test_a_cache_with_a_colon_is_refused(clone):
    done = clone.run("scripts/env", "true", HERALD_CACHE="a:b")
    assert done.returncode == 1 and "without a colon" in done.stderr


@pytest.mark.parametrize("command", ["run", "demo all", "test", "package"])
def test_another_system_gets_one_sentence_with_a_command(tmp_path, command):
    clone = Clone(tmp_path)
    shutil.copytree(ROOT / "tests/house", tmp_path / "tests/house")
    (tmp_path / "uname").write_text("#!/bin/sh\necho Darwin")
    (tmp_path / "uname").chmod(0o755)
    done = clone.run(*f"./scripts/{command}".split(), PATH=f"{tmp_path}:{os.environ['PATH']}")
    assert done.returncode == 1
    assert done.stderr == "Herald needs Linux, so run it in containers on this system: docker compose up\n"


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

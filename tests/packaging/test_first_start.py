"""The first start on minimal systems: ./scripts/run in a fresh clone, and the self-contained tarball.

Each test gets a throwaway copy of a Debian root that shares this machine's network. The first test compiles Herald, and
the later tests start with a copy of its build directory."""

import contextlib
import email.utils
import hashlib
import shutil
import signal
import subprocess
import urllib.request
from pathlib import Path

import pytest
from herald_harness import eventually, reserve_port
from herald_harness.machine import debian
from herald_harness.server import ROOT, reserve_ports

ROOT_USER, ORDINARY_USER = 0, 4711
PATIENCE = 1200  # The limit in seconds for downloading and compiling on a busy machine.

DOCKER_CAPABILITIES = ("chown dac_override fowner fsetid kill setgid setuid setpcap net_bind_service net_raw sys_chroot mknod "
                       "audit_write setfcap").split()
# This program runs its arguments without the system calls for namespaces and mounts, as Docker's default profile does.
FORBID_NAMESPACES = """#include <errno.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>
#define REFUSE(call) BPF_JUMP(BPF_JMP | BPF_JEQ, call, 0, 1), BPF_STMT(BPF_RET, SECCOMP_RET_ERRNO | EPERM)
int main(int count, char **words) {
    struct sock_filter rules[] = {BPF_STMT(BPF_LD | BPF_ABS, 0), REFUSE(SYS_unshare), REFUSE(SYS_setns), REFUSE(SYS_mount),
                                  BPF_STMT(BPF_RET, SECCOMP_RET_ALLOW)};
    struct sock_fprog filter = {sizeof rules / sizeof *rules, rules};
    return prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) || prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &filter) ||
           execvp(words[1], words + 1);
}"""

BOOT = r"""
mount -t tmpfs tmpfs "$1"
cd "$1"
mkdir upper work root
mount -t overlay -o "lowerdir=$2,upperdir=upper,workdir=work" overlay root
cd root
mount -t proc proc proc
mount --rbind /dev dev
cp --remove-destination /etc/resolv.conf /etc/hosts etc
pivot_root . mnt
umount -l /mnt
echo $$
exec cat
"""


def shell(script, *arguments, cwd=None):
    done = subprocess.run(["bash", "-euo", "pipefail", "-c", script, "bash", *arguments], cwd=cwd, capture_output=True, text=True,
                          check=False)
    assert done.returncode == 0, done.stderr


class System:
    """A Debian root with its own processes. Closing it ends the processes and discards all changes."""

    def __init__(self, release, folder):
        self.folder = folder
        (folder / "system").mkdir()
        self.holder = subprocess.Popen(["unshare", "--mount", "--pid", "--fork", "--kill-child", "sh", "-ec", BOOT, "sh",
                                        folder / "system", debian(release)], stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        assert self.holder.stdout.readline() == b"1\n"
        self.pid = Path(f"/proc/{self.holder.pid}/task/{self.holder.pid}/children").read_text().strip()
        self.root = Path(f"/proc/{self.pid}/root")
        self.home = self.root / "home/user"
        self.home.mkdir()
        self.servers = []
        self.limits = {}  # By user, a command that precedes all others.

    def command(self, user, script):
        return ["nsenter", f"--target={self.pid}", "--mount", "--pid", f"--setuid={user}", f"--setgid={user}",
                "env", "-i", "HOME=/home/user", "PATH=/usr/bin" + (":/usr/sbin" if user == ROOT_USER else ""),
                *self.limits.get(user, []), "sh", "-ec", f"cd; {script}"]

    def run(self, user, script):
        done = subprocess.run(self.command(user, script), stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False,
                              timeout=PATIENCE)
        assert done.returncode == 0, f"{script}\n{done.stdout}{done.stderr}"
        return done.stdout

    def serve(self, user, script, ready):
        """Starts a server and waits until its output contains `ready`. Returns the options that point a client at it."""
        port, http_port, log = reserve_port(), reserve_port(), self.folder / f"server-{len(self.servers)}.log"
        with log.open("w") as output:
            server = subprocess.Popen(self.command(user, f"{script} --listen 127.0.0.1:{port} --http 127.0.0.1:{http_port}"),
                                      stdin=subprocess.DEVNULL, stdout=output, stderr=output)
        self.servers.append(server)
        eventually(lambda: ready in log.read_text() or server.poll() is not None, log.read_text, seconds=PATIENCE)
        assert server.poll() is None, log.read_text()
        return f"127.0.0.1:{port}", f"http://127.0.0.1:{http_port}"

    def close(self):
        self.holder.communicate()
        for server in self.servers:
            server.wait()


def assert_a_user_can_chat(system, user, herald, address, url, data):
    with urllib.request.urlopen(url, timeout=60) as response:
        assert "<title>Herald" in response.read().decode()
    system.run(user, f"{herald} user add erin --password 'north gate key' --data {data}")
    system.run(user, f"{herald} login erin --password 'north gate key' --save --server {address}")
    system.run(user, f"{herald} post -u erin --server {address} The north gate opens at six.")
    heard = system.run(user, f"{herald} follow -u erin --since 1h -n 1 --server {address}")
    assert "erin: The north gate opens at six." in heard


def assert_a_legacy_encoding_can_be_imported(system, user, herald, url, data):
    """glibc loads its character set converters at run time, so ldd does not show that they are needed."""
    (system.home / "users.csv").write_bytes("login,name\nzoe,Zoë Š\n".encode("windows-1252"))
    system.run(user, f"HERALD_TOKEN=$({herald} admin token add test --data {data}) "
                     f"{herald} import users.csv --encoding windows-1252 --server {url}")
    assert "Zoë Š" in system.run(user, f"{herald} lookup zoe --data {data}")


def forbid_namespaces(system):
    subprocess.run(["cc", "-static", "-xc", "-", "-o", system.root / "forbid"], input=FORBID_NAMESPACES, text=True, check=True)
    system.limits = {ORDINARY_USER: ["/forbid"],
                     ROOT_USER: ["/forbid", "setpriv", "--bounding-set=" + ",+".join(["-all", *DOCKER_CAPABILITIES])]}
    system.run(ROOT_USER, "! unshare --user true")


def identify_as_ubuntu(system):
    (system.root / "etc/debian_version").write_text("bookworm/sid\n")
    (system.root / "usr/lib/os-release").write_text('NAME="Ubuntu"\nID=ubuntu\nID_LIKE=debian\nVERSION_ID="22.04"\n')


def replace_apt_sources(system):
    """Leaves apt with one signed source that is not Debian's. Its Debian keyring is too old to verify Debian 13."""
    identify_as_ubuntu(system)
    archive = system.root / "srv/archive"
    system.run(ROOT_USER, """
        mkdir -p /srv/archive /srv/keyring/DEBIAN /srv/keyring/usr/share/keyrings
        cat /usr/share/keyrings/debian-archive-bullseye-*.gpg >/srv/keyring/usr/share/keyrings/debian-archive-keyring.gpg
        printf 'Package: debian-archive-keyring\\nVersion: 2021.1\\nArchitecture: all\\n' >/srv/keyring/DEBIAN/control
        cd /srv/archive
        dpkg-deb --build ../keyring keyring.deb
        apt-get -qq update
        apt-get -qq download debootstrap
        for deb in *.deb; do
            dpkg-deb --field $deb Package Version Architecture
            printf 'Filename: %s\\nSize: %s\\nSHA256: %s\\n\\n' $deb $(stat -c %s $deb) $(sha256sum $deb | cut -c1-64)
        done >Packages
        dpkg --purge --force-depends debian-archive-keyring
        rm -rf /var/lib/apt/lists/* /etc/apt/trusted.gpg.d/*
        echo 'deb [signed-by=/srv/archive/key.gpg] file:/srv/archive ./' >/etc/apt/sources.list""")
    index = (archive / "Packages").read_bytes()
    (archive / "Release").write_text(f"Origin: Ubuntu\nSuite: jammy\nDate: {email.utils.formatdate(usegmt=True)}\n"
                                     f"SHA256:\n {hashlib.sha256(index).hexdigest()} {len(index)} Packages\n")
    shell("""export GNUPGHOME=$(mktemp -d)
        trap 'gpgconf --kill gpg-agent; rm -r "$GNUPGHOME"' EXIT
        gpg --batch --passphrase '' --quick-generate-key archive@example.org ed25519
        gpg --export >"$1/key.gpg"
        gpg --clearsign <"$1/Release" >"$1/InRelease\"""", archive)


@pytest.fixture(scope="module")
def clone(tmp_path_factory):
    """The source files without any build results."""
    path = tmp_path_factory.mktemp("clone") / "herald"
    shutil.copytree(ROOT, path, ignore=lambda folder, names: [
        name for name in names if Path(folder) == ROOT and name.startswith(("build", ".git"))])
    return path


@pytest.mark.parametrize("release, change, user", [
    pytest.param(12, None, ORDINARY_USER, id="debian-12-user"),
    pytest.param(12, forbid_namespaces, ORDINARY_USER, id="debian-12-user-without-namespaces"),
    pytest.param(12, forbid_namespaces, ROOT_USER, id="debian-12-container"),
    pytest.param(12, None, ROOT_USER, id="debian-12-root"),
    pytest.param(12, identify_as_ubuntu, ROOT_USER, id="ubuntu-root"),
    pytest.param(12, replace_apt_sources, ORDINARY_USER, id="ubuntu-without-debian-sources-user"),
    pytest.param(13, None, ORDINARY_USER, id="debian-13-user"),
    pytest.param(13, forbid_namespaces, ROOT_USER, id="debian-13-container"),
])
def test_scripts_run_serves_from_a_fresh_clone(clone, tmp_path, release, change, user):
    with contextlib.closing(System(release, tmp_path)) as system:
        if change:
            change(system)
        shell('cp -a "$1" "$2"', clone, system.home)
        system.run(ROOT_USER, f"chown -R {user}:{user} .")
        if release == 12:  # Other distributions lack these folders, so the downloaded root must bring its own.
            system.run(ROOT_USER, "rm -rf /usr/lib/*/gconv /usr/lib/*/ossl-modules")
        packages_before = system.run(user, "dpkg-query --show")

        address, url = system.serve(user, "cd herald; ./scripts/run", ready="Press Ctrl-C")
        if not (clone / "build").exists():
            shell('tar -c -C "$1" --format=posix --exclude=run-data --exclude=build/lib build | tar -x -C "$2"',
                  system.home / "herald", clone)

        assert_a_user_can_chat(system, user, "herald/build/herald", address, url, "herald/build/run-data")
        assert_a_legacy_encoding_can_be_imported(system, user, "herald/build/herald", url, "herald/build/run-data")
        installs_packages = (release, user) == (13, ROOT_USER)
        assert (system.run(user, "dpkg-query --show") != packages_before) == installs_packages
        assert (system.home / "herald/build/lib").exists() != installs_packages
        script = "echo $$; exec herald/scripts/env sh -c 'echo $$ $(id -u) $PWD'"
        outer_pid, *inside = system.run(user, script).split()
        assert inside == [outer_pid, str(user), "/home/user"]
        if change is forbid_namespaces:
            assert system.run(user, "herald/scripts/demo play causal").endswith(" 0 failed\n")
        if change is forbid_namespaces and not installs_packages:  # This module loads OpenSSL's legacy provider.
            system.run(user, "cd herald/tests; HERALD_PACKAGES=packages ../scripts/env --partial python3 -Bc "
                             "'import herald_harness.push'")
        system.run(user, "rm -rf .cache /var/cache/herald; herald/build/heraldd --version; herald/build/herald --version")


@pytest.mark.parametrize("option", ["", "--outside"])
def test_an_ordinary_user_gets_further_packages_once(tmp_path, option):
    with contextlib.closing(System(12, tmp_path)) as system:
        shutil.copytree(ROOT / "scripts", system.home / "scripts")
        (system.home / "scripts/packages").write_text("meson  # program meson\nca-certificates\n")
        system.run(ROOT_USER, f"chown -R {ORDINARY_USER}:{ORDINARY_USER} .")
        # Debian's cloud images name their mirror in this way.
        system.run(ROOT_USER, """cd /etc/apt; cut -d' ' -f2 sources.list >mirrors
            echo 'deb mirror+file:///etc/apt/mirrors bookworm main' >sources.list""")

        def run_with(packages, command, mirror=""):
            (system.home / "more").write_text("".join(f"{name}  # relocatable\n" for name in packages.split()))
            variables = f"HERALD_MIRROR={mirror} HERALD_PACKAGES=~/more"
            return system.run(ORDINARY_USER, f"{variables} scripts/env {option} {command} 2>&1 || echo status $?")

        refusal = run_with("python3-yaml no-such-package", "echo ran")
        assert "no-such-package" in refusal and refusal.endswith("another mirror.\nstatus 1\n")
        assert "file:/missing trixie" in run_with("tmux", "echo ran", mirror="file:/missing")
        parse = """python3 -c 'import os, yaml; print(os.getuid(), yaml.safe_load("[a]"))'"""
        assert run_with("python3-yaml", parse).endswith(f"\n{ORDINARY_USER} ['a']\n")
        assert run_with("python3-yaml oathtool", "oathtool 00").endswith("\n328482\n")
        assert run_with("python3-yaml", parse) == f"{ORDINARY_USER} ['a']\n"


@pytest.mark.parametrize("release, moments", [
    (12, ["/var/cache/herald/downloads/libc6_*.deb", "/var/cache/herald/*.half/usr/bin/bash"]),
    (13, ["/usr/bin/ninja"])], ids=["download", "installation"])
def test_the_next_call_completes_what_a_kill_interrupted(tmp_path, release, moments):
    with contextlib.closing(System(release, tmp_path)) as system:
        shutil.copytree(ROOT / "scripts", system.home / "scripts")
        (system.home / "scripts/packages").write_text("meson  # program meson 1.7\nca-certificates\n")
        command = "scripts/env --outside meson --version"
        for moment in moments:
            with subprocess.Popen(system.command(ROOT_USER, command)) as interrupted:
                eventually(lambda: any(system.root.glob(moment[1:])) or interrupted.poll() is not None, moment, seconds=PATIENCE)
                system.run(ROOT_USER, "kill -KILL -1")  # The system has its own PID namespace.
            assert interrupted.returncode == -signal.SIGKILL
        assert system.run(ROOT_USER, command).startswith("1.7.")
        assert system.run(ROOT_USER, "dpkg --audit") == "" and not (system.root / "usr/sbin/policy-rc.d").exists()
        assert not any(system.root.glob("var/cache/herald/*.half")) and not (system.root / "var/cache/herald/downloads").exists()


def test_the_tarball_runs_on_a_bare_debian_12(packages, tmp_path):
    (tarball,) = packages.glob("herald-*-linux-*.tar.gz")
    with contextlib.closing(System(12, tmp_path)) as system:
        shutil.copy(tarball, system.home)
        system.run(ROOT_USER, f"chown {ORDINARY_USER} .; rm -r /usr/lib/*/gconv")
        system.run(ORDINARY_USER, "mkdir 'any folder'; tar -xzf *.tar.gz -C any*; ln -s any*/*/bin/herald any*/*/bin/heraldd .")

        address, url = system.serve(ORDINARY_USER, "./heraldd --data data", ready="msg=listening")
        assert_a_user_can_chat(system, ORDINARY_USER, "./herald", address, url, "data")
        assert_a_legacy_encoding_can_be_imported(system, ORDINARY_USER, "./herald", url, "data")

        node = f"./heraldd --data node --cluster 127.0.0.1:{reserve_ports(3)}"
        system.serve(ORDINARY_USER, node, ready="msg=listening")
        system.run(ORDINARY_USER, "./herald user add carol --data node")
        assert {"heraldd", "etcd"} <= set(system.run(ROOT_USER, "cat /proc/[0-9]*/comm").split())

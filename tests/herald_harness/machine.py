"""A Debian 13 machine of the test's own: a fresh root, and systemd as its first process.

    debian() ──► a root, made once ──┬─► overlay ──► namespaces ──► systemd      Machine
                                     └─► the base of container images             (tests/packaging)

Only root may have one; others skip the test."""

import fcntl
import os
import shutil
import subprocess
from pathlib import Path

import pytest

from .clock import Deadline, eventually

RELEASES = {12: ["bookworm"], 13: ["--include=systemd,systemd-sysv,dbus,ca-certificates,debconf", "trixie"]}

BOOT = r"""
root=$1 base=$2 cgroup=$3
mount -t tmpfs -o mode=755 tmpfs "$root"
mkdir "$root/upper" "$root/work" "$root/machine"
mount -t overlay -o "lowerdir=$base,upperdir=$root/upper,workdir=$root/work" overlay "$root/machine"
mkdir -p "$cgroup"
echo $$ >"$cgroup/cgroup.procs"
exec unshare --pid --net --uts --ipc --cgroup --mount --fork --kill-child sh -ec '
    cd "$1/machine"
    mount -t proc proc proc
    mount -t sysfs sysfs sys
    mount -t cgroup2 cgroup2 sys/fs/cgroup
    mount -t tmpfs -o mode=755 tmpfs run
    mount -t tmpfs -o mode=755 tmpfs dev
    mkdir dev/pts dev/shm
    mount -t devpts -o newinstance,ptmxmode=666 devpts dev/pts
    ln -s pts/ptmx dev/ptmx
    ln -s /proc/self/fd dev/fd
    for one in null zero full random urandom tty; do touch dev/$one; mount --bind /dev/$one dev/$one; done
    mkdir -p run/host
    ln -s /dev/null etc/systemd/system/systemd-networkd-wait-online.service # it has no network to wait for
    pivot_root . run/host
    umount -l /run/host
    hostname machine
    exec env -i container=herald PATH=/usr/sbin:/usr/bin:/sbin:/bin /usr/lib/systemd/systemd
' sh "$root"
"""


def need_root():
    if os.geteuid() != 0:
        pytest.skip("only root can make a machine")


def _mirror():
    """What apt uses here."""
    lines = subprocess.run(["apt-get", "indextargets", "--format", "$(ORIGIN) $(SUITE) $(REPO_URI)", "Created-By: Packages"],
                           capture_output=True, text=True, check=True).stdout.splitlines()
    return next(line.split()[2] for line in lines if line.startswith("Debian ") and "-" not in line.split()[1])


def debian(release=13):
    """Returns the directory of a minimal Debian, which must not be changed. It is created once and kept between runs."""
    need_root()
    place = Path(f"/var/tmp/herald-debian-{release}")
    place.parent.mkdir(exist_ok=True)
    with open(f"{place}.lock", "w", encoding="utf-8") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if place.exists():
            return place
        half = Path(f"{place}.half")
        shutil.rmtree(half, ignore_errors=True)
        made = subprocess.run(["debootstrap", "--variant=minbase", *RELEASES[release], half, _mirror()],
                              capture_output=True, text=True, check=False)
        assert made.returncode == 0, made.stdout[-3000:] + made.stderr[-3000:]
        for path in Path("/etc/apt/apt.conf.d").glob("*mmdebstrap"):  # how this machine reaches its mirror
            shutil.copy(path, half / "etc/apt/apt.conf.d")
        (half / "etc/dpkg/dpkg.cfg.d/quick").write_text("force-unsafe-io\n")
        (half / "etc/machine-id").write_text("uninitialized\n")
        subprocess.run(["chroot", half, "apt-get", "-qq", "update"], check=True, capture_output=True)
        half.rename(place)
    return place


class Machine:
    """Runs until close(). It has a loopback of its own and no other network; apt() is given ours."""

    def __init__(self, folder):
        self.folder = Path(folder)
        self.folder.mkdir(parents=True, exist_ok=True)
        mounts = Path("/proc/self/mountinfo").read_text().splitlines()
        groups = Path(next(line.split()[4] for line in mounts if " - cgroup2 " in line))
        self.cgroup = groups / f"herald-{os.getpid()}-{self.folder.name}"
        base = debian()
        self.log = open(self.folder / "log", "w+", encoding="utf-8")
        command = ["unshare", "--mount", "--propagation", "private", "sh", "-ec", BOOT, "sh"]
        command += [self._make("root"), base, self.cgroup]
        self.process = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=self.log, stderr=subprocess.STDOUT)
        try:
            self.first = eventually(self._child, self._story)
            eventually(self._booted, self._story)
        except BaseException:
            self.close()
            raise

    def _make(self, name):
        (self.folder / name).mkdir(exist_ok=True)
        return self.folder / name

    def _story(self):
        self.log.flush()
        return f"a machine that has booted; it said: {Path(self.log.name).read_text()[-2000:]}"

    def _child(self):
        """The number of its first process, once that is systemd."""
        assert self.process.poll() is None, self._story()
        pid = self.process.pid
        children = Path(f"/proc/{pid}/task/{pid}/children").read_text().split()
        return children and Path(f"/proc/{children[0]}/comm").read_text().strip() == "systemd" and children[0]

    def _booted(self):
        return self.run("systemctl", "is-system-running", check=False).stdout.strip() in ("running", "degraded")

    def path(self, inside):
        """A file of the machine's, as we see it."""
        return Path(f"/proc/{self.first}/root{inside}")

    def run(self, *words, check=True, net=False, input=None, **env):
        """Runs a command in the machine. net: with our network."""
        spaces = ["--mount", "--uts", "--ipc", "--pid", "--cgroup"] + ([] if net else ["--net"])
        done = subprocess.run(["nsenter", f"--target={self.first}", *spaces, "--root", "--wdns=/", *map(str, words)],
                              input=input or "", capture_output=True, text=True, check=False, timeout=Deadline().seconds * 10,
                              env={"PATH": "/usr/sbin:/usr/bin:/sbin:/bin", "HOME": "/srv", **env})
        assert not check or done.returncode == 0, f"{words}: {done.returncode}\n{done.stdout[-3000:]}{done.stderr[-3000:]}"
        return done

    def apt(self, *words):
        return self.run("apt-get", "-qy", *words, net=True, DEBIAN_FRONTEND="noninteractive")

    def close(self):
        self.process.kill()  # and with it all that it has started
        self.process.wait()
        self.log.close()
        eventually(self._gone, "its group of processes is gone")

    def _gone(self):
        try:
            for path in sorted(self.cgroup.rglob("*/"), reverse=True):
                if path.is_dir():
                    path.rmdir()
            self.cgroup.rmdir()
        except OSError:
            return not self.cgroup.exists()
        return True

"""A Debian 13 machine of the test's own: a fresh root, and systemd as its first process.

    debian() ──► a root, made once ──┬─► overlay ──► namespaces ──► systemd      Machine
                                     └─► the base of container images             (tests/packaging)

Only root may have one; others skip the test."""

import contextlib
import fcntl
import os
import shutil
import signal
import socket
import struct
import subprocess
from pathlib import Path

from . import needs
from .clock import Deadline, eventually

RELEASES = {12: ["bookworm"], 13: ["--include=systemd,systemd-sysv,dbus,ca-certificates,debconf,iproute2", "trixie"]}

# The network in which apt reaches its mirror. A test may have left it by the time that it installs packages.
OUR_NETWORK = os.open("/proc/self/ns/net", os.O_RDONLY)
# With this flag, the ioctl stops a file system at once and discards everything that has not been synced.
EXT4_IOC_SHUTDOWN, NO_LOG_FLUSH = 0x8004587D, struct.pack("I", 2)

BOOT = r"""
root=$1 base=$2 cgroup=$3 disk=$4
if [ -e "$disk" ]; then mount -o loop "$disk" "$root"; else mount -t tmpfs -o mode=755 tmpfs "$root"; fi
mkdir -p "$root/upper" "$root/work" "$root/machine" "$root/empty"
mount -t overlay -o "lowerdir=$base,upperdir=$root/upper,workdir=$root/work" overlay "$root/machine"
mkdir -p "$cgroup"
echo $$ >"$cgroup/cgroup.procs"
exec unshare --pid --net --uts --ipc --cgroup --mount --fork --kill-child sh -ec '
    cd "$1/machine"
    mount -t proc proc proc
    mount --bind -o ro proc/sys proc/sys # The kernel belongs to the host.
    mount -t sysfs -o ro sysfs sys
    mount -t cgroup2 cgroup2 sys/fs/cgroup
    mount -t tmpfs -o mode=755 tmpfs run
    mount -t tmpfs -o mode=755 tmpfs dev
    mkdir dev/pts dev/shm
    mount -t devpts -o newinstance,ptmxmode=666 devpts dev/pts
    ln -s pts/ptmx dev/ptmx
    ln -s /proc/self/fd dev/fd
    for one in null zero full random urandom tty; do touch dev/$one; mount --bind /dev/$one dev/$one; done
    mkdir run/host run/disk
    mount --bind ../empty run/disk # lose_power() reaches the file system below the overlay here.
    ln -sf /dev/null etc/systemd/system/systemd-networkd-wait-online.service # Its network appears after the boot, or never.
    pivot_root . run/host
    umount -l /run/host
    mount --make-rshared / # Sandboxed services then see later mounts.
    hostname machine
    exec env -i container=herald PATH=/usr/sbin:/usr/bin:/sbin:/bin /usr/lib/systemd/systemd
' sh "$root"
"""


def _mirror():
    """What apt uses here."""
    lines = subprocess.run(["apt-get", "indextargets", "--format", "$(ORIGIN) $(SUITE) $(REPO_URI)", "Created-By: Packages"],
                           capture_output=True, text=True, check=True).stdout.splitlines()
    return next(line.split()[2] for line in lines if line.startswith("Debian ") and "-" not in line.split()[1])


def debian(release=13):
    """Returns the directory of a minimal Debian, which must not be changed. It is created once and kept between runs."""
    needs.namespaces("mount", "net", "pid")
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


@contextlib.contextmanager
def blank_disk(image):
    """Yields the device number of a loop device with ext4."""
    subprocess.run(["mkfs.ext4", "-qF", image, "4G"], check=True, capture_output=True)  # The file is sparse.
    device = subprocess.check_output(["losetup", "--find", "--show", image], text=True).strip()
    try:
        yield os.stat(device).st_rdev
    finally:
        subprocess.run(["losetup", "--detach", device], check=True)


class Machine:
    """Runs until close(). It has a loopback of its own, and apt() is given our network.

    With an `address`, it also has eth0 on the bridge of network.network(), and a disk that outlasts lose_power()."""

    def __init__(self, folder, address=None):
        needs.namespaces("mount", "net", "pid")
        self.folder, self.address = Path(folder), address
        self.folder.mkdir(parents=True, exist_ok=True)
        mounts = Path("/proc/self/mountinfo").read_text().splitlines()
        groups = Path(next(line.split()[4] for line in mounts if " - cgroup2 " in line))
        self.cgroup = groups / f"herald-{os.getpid()}-{self.folder.name}"
        self.base, self.disk = debian(), self.folder / "disk"
        if address:
            subprocess.run(["mkfs.ext4", "-qF", self.disk, "16G"], check=True, capture_output=True)  # The file is sparse.
        self.log = open(self.folder / "log", "w+", encoding="utf-8")
        try:
            self.boot()
        except BaseException:
            self.close()
            raise

    def boot(self):
        command = ["unshare", "--mount", "--propagation", "private", "sh", "-ec", BOOT, "sh"]
        command += [self._make("root"), self.base, self.cgroup, self.disk]
        self.process = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=self.log, stderr=subprocess.STDOUT)
        self.first = eventually(self._child, self._story)
        if self.address:
            self._connect()
        eventually(self._booted, self._story)

    def _connect(self):
        hardware_address = "02:00:" + socket.inet_aton(self.address).hex(":")
        subprocess.run(["ip", "link", "add", f"to{self.first}", "up", "master", "bridge", "type", "veth",
                        "peer", "name", "eth0", "address", hardware_address, "netns", self.first], check=True)
        subprocess.run(["nsenter", f"--target={self.first}", "--net", "ip", "-batch", "-"], text=True, check=True,
                       input=f"address add {self.address}/24 dev eth0\nlink set eth0 up\n")

    @contextlib.contextmanager
    def cut_off(self, paused):
        """Meanwhile, no packet passes, although the link stays up. `paused` also stops all processes, as a hypervisor does."""
        (self.cgroup / "cgroup.freeze").write_text("1" if paused else "0")
        subprocess.run(["ip", "link", "set", f"to{self.first}", "nomaster"], check=True)
        try:
            yield
        finally:
            subprocess.run(["ip", "link", "set", f"to{self.first}", "master", "bridge"], check=True)
            (self.cgroup / "cgroup.freeze").write_text("0")

    def _cut_power(self):
        (self.cgroup / "cgroup.freeze").write_text("1")
        subprocess.run(["ip", "link", "delete", f"to{self.first}"], check=True)
        disk = os.open(self.path("/run/disk"), os.O_RDONLY)
        try:
            assert os.fstat(disk).st_dev == os.stat(self._loop_device()).st_rdev, "this is not the disk of the machine"
            fcntl.ioctl(disk, EXT4_IOC_SHUTDOWN, NO_LOG_FLUSH)
        finally:
            os.close(disk)

    def lose_power(self, *others):
        """Stops this machine and the others together. No connection is closed, and the disks keep only what was synced."""
        for machine in self, *others:
            machine._cut_power()
        for machine in self, *others:
            machine._kill()
            eventually(lambda: not machine._loop_device(), "the kernel releases the disk")

    def reboot(self):
        """Shuts down in order, and boots again. Only a machine with an address keeps its files."""
        subprocess.run(["ip", "link", "delete", f"to{self.first}"], check=True)
        os.kill(int(self.first), signal.SIGRTMIN + 4)  # systemd starts poweroff.target.
        self.process.wait(Deadline().seconds * 10)
        self._kill()
        eventually(lambda: not self._loop_device(), "the kernel releases the disk")
        self.boot()

    def _loop_device(self):
        return subprocess.check_output(["losetup", "--noheadings", "--output=NAME", "--associated", self.disk], text=True).strip()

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
        try:
            return children and Path(f"/proc/{children[0]}/comm").read_text().strip() == "systemd" and children[0]
        except (FileNotFoundError, ProcessLookupError):  # A short command of the boot script has ended.
            return False

    def _booted(self):
        return self.run("systemctl", "is-system-running", check=False).stdout.strip() in ("running", "degraded")

    def path(self, inside):
        """A file of the machine's, as we see it."""
        return Path(f"/proc/{self.first}/root{inside}")

    def run(self, *words, check=True, net=False, input=None, **env):
        """Runs a command in the machine. net: with our network."""
        network = f"--net=/proc/{os.getpid()}/fd/{OUR_NETWORK}" if net else "--net"
        spaces = ["--mount", "--uts", "--ipc", "--pid", "--cgroup", network]
        done = subprocess.run(["nsenter", f"--target={self.first}", *spaces, "--root", "--wdns=/", *map(str, words)],
                              input=input or "", capture_output=True, text=True, check=False, timeout=Deadline().seconds * 10,
                              env={"PATH": "/usr/sbin:/usr/bin:/sbin:/bin", "HOME": "/srv", **env})
        assert not check or done.returncode == 0, f"{words}: {done.returncode}\n{done.stdout[-3000:]}{done.stderr[-3000:]}"
        return done

    def apt(self, *words):
        return self.run("apt-get", "-qy", *words, net=True, DEBIAN_FRONTEND="noninteractive")

    def close(self):
        self._kill()
        self.log.close()
        self.disk.unlink(missing_ok=True)

    def _kill(self):
        self.process.kill()  # and with it all that it has started
        self.process.wait()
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

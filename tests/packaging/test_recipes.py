"""Runs the manual's recipes for disks, fail2ban, credentials and socket activation as printed, with the package and systemd."""

import contextlib
import json
import os
import re
import shutil
import subprocess
from http.client import HTTPConnection

import pytest
from herald_harness import Deadline, eventually
from herald_harness.daemons import code_block
from herald_harness.http import basic
from herald_harness.machine import Machine, blank_disk
from herald_harness.network import HOME, network
from herald_harness.pages import ROOT, Step
from herald_harness.production import CLONE, copy_packages, follow, inline_code, plug_in

ANN = ("ann", "the password of ann")
AS_ANN = ["--user", ANN[0], "--password", ANN[1]]


@pytest.fixture
def host(packages, tmp_path):
    """A fresh machine with the service and the user ann."""
    with network(0), contextlib.closing(Machine(tmp_path, "10.77.0.1")) as host:
        copy_packages(host, packages)
        (package,) = packages.glob("herald_*.deb")
        host.apt("install", "--no-install-recommends", f"{CLONE}/build/packages/{package.name}")
        host.run("herald", "create", ANN[0], "--password", ANN[1])
        yield host
        print(host.run("journalctl", "-n100", "-uherald", check=False).stdout)  # pytest shows this only after a failure.


@pytest.fixture
def disks(tmp_path):
    """The device numbers of two loop devices with ext4."""
    with blank_disk(tmp_path / "first.img") as first, blank_disk(tmp_path / "second.img") as second:
        yield first, second


def shell(host, script):
    host.run("systemctl", "reset-failed")  # Resets systemd's limit of five starts in ten seconds.
    return follow(host, Step("", "", script, "sh"))


def configure(host, *lines):
    with host.path("/etc/herald/herald.conf").open("a") as file:
        print(*lines, sep="\n", file=file)


def unplug(host):
    host.path("/disk").unlink()


def await_problems(host, *expected):
    def status():
        return host.run("herald", "status", "--json", check=False).stdout

    def matches():
        problems = json.loads(status() or "{}").get("problems")
        return problems is not None and {one["name"] for one in problems} - {"files_missing"} == set(expected)
    eventually(matches, status)


def await_backup(host, directory):
    return eventually(lambda: max(host.path(directory).glob("*.backup"), default=None), f"a backup is in {directory}").name


def sign_in(host):
    host.run("herald", "post", *AS_ANN, "hello")


@pytest.mark.parametrize("mount_point, directory", [("/mnt/usb", "/mnt/usb/herald"), ("/var/backups/herald",) * 2])
def test_backup_disks_can_be_swapped_and_can_be_absent(disks, host, mount_point, directory):
    configure(host, f"backup_dir = {directory}")
    for disk in disks:
        plug_in(host, disk, mount_point)
        shell(host, inline_code("admin/backup.md", "install -d -o herald -m").replace("/mnt/usb/herald", directory))
        if disk == disks[0]:
            host.run("systemctl", "reload", "herald")
        await_backup(host, directory)
        host.reboot()
        await_problems(host)
        eventually(lambda: host.run("umount", mount_point, check=False).returncode == 0, "the disk is idle")
        os.close(os.open(host.path("/disk"), os.O_RDONLY | os.O_EXCL))  # This fails if the sandbox still has it mounted.
        unplug(host)
        await_problems(host, "backup")
    host.reboot()
    await_problems(host, "backup")
    sign_in(host)
    assert not list(host.path(mount_point).iterdir())
    plug_in(host, disks[0], mount_point)
    await_problems(host)


def test_users_sign_in_without_the_disk_of_the_uploads(disks, host):
    def upload():
        return host.run("herald", "post", *AS_ANN, "--to", "@general", "--attach", "/etc/os-release", "a file", check=False)
    assert upload().returncode == 0
    plug_in(host, disks[0], "/mnt/data")
    shell(host, code_block("admin/rooms-and-files.md", "sh", "systemctl stop"))
    assert "mnt-data.mount" in host.run("systemctl", "show", "--property=After", "herald").stdout
    host.reboot()
    await_problems(host)
    assert upload().returncode == 0
    unplug(host)
    host.reboot()
    await_problems(host, "uploads")
    sign_in(host)
    assert upload().returncode != 0 and not list(host.path("/mnt/data").iterdir())
    plug_in(host, disks[0], "/mnt/data")
    eventually(lambda: host.run("herald", "status", check=False).returncode == 0, "no file is missing")
    assert upload().returncode == 0 and len(list(host.path("/mnt/data/herald-files").glob("[!.]*"))) == 3


def test_a_machine_that_lost_its_data_directory_links_the_uploads_on_its_other_disk_again(disks, host):
    recipe, folder = code_block("admin/rooms-and-files.md", "sh", "systemctl stop"), host.path("/mnt/data/herald-files")
    host.run("herald", "post", *AS_ANN, "--to", "@general", "--attach", "/etc/os-release", "a file")
    plug_in(host, disks[0], "/mnt/data")
    shell(host, recipe)
    (upload,) = folder.glob("[!.]*")
    shell(host, "systemctl stop herald.socket herald && rm -r /var/lib/herald")
    shell(host, recipe)
    host.reboot()
    assert host.run("readlink", "/var/lib/herald/files").stdout == "/mnt/data/herald-files\n"
    # `upload` is below /proc/PID of the previous boot, so that path no longer resolves.
    assert host.path(f"/mnt/data/herald-files/{upload.name}").exists()
    eventually(lambda: "/#link=" in host.run("herald", "admin", "link", check=False).stdout, "the server runs")


def restore_in_place(host):
    """Takes a backup, adds a user, and returns the recipe that restores the backup."""
    configure(host, "backup_dir = /var/backups/herald")
    host.run("systemctl", "reload", "herald")
    backup = await_backup(host, "/var/backups/herald")
    recipe = code_block("admin/backup.md", "sh", "systemctl stop").replace("FILE", f"/var/backups/herald/{backup} --yes")
    host.run("herald", "create", "later")
    return recipe


def check_restored(host):
    sign_in(host)
    assert host.run("herald", "lookup", "later", check=False).returncode == 1


def test_the_data_directory_moves_to_another_disk(disks, host):
    plug_in(host, disks[0], "/mnt/data")
    shell(host, code_block("admin/installation.md", "sh", "systemctl stop"))
    assert "/#link=" in host.run("herald", "admin", "link").stdout
    shell(host, restore_in_place(host).replace("/var/lib/herald", "/mnt/data/herald"))
    unplug(host)
    host.reboot()
    eventually(lambda: "mount its disk" in host.run("journalctl", "-u", "herald").stdout, "the log has the remedy")
    assert not list(host.path("/mnt/data").iterdir()) and not list(host.path("/var/lib/herald").iterdir())
    plug_in(host, disks[0], "/mnt/data")
    await_problems(host)
    check_restored(host)


def test_a_visitor_does_not_start_the_server_during_maintenance(host):
    def follow_with_visitor(recipe):
        stop, rest = recipe.split("\n", 1)
        shell(host, stop)
        assert host.run("herald", "lookup", "ann", check=False).returncode == 3
        shell(host, rest)
        assert host.run("systemctl", "is-active", "herald.socket", "herald").stdout == "active\nactive\n"
    shell(host, inline_code("admin/installation.md", "systemctl enable herald.socket"))
    host.run("systemctl", "is-active", "herald.socket")
    host.reboot()
    follow_with_visitor(restore_in_place(host))
    follow_with_visitor("\n".join(re.findall(r"\$ sudo (.*)", code_block("admin/backup.md", "console"))))
    check_restored(host)
    host.apt("reinstall", *(f"{CLONE}/build/packages/{path.name}" for path in host.path(CLONE).rglob("herald_*.deb")))
    assert host.run("systemctl", "is-active", "herald.socket", "herald").stdout == "active\nactive\n"


def test_systemd_passes_a_password_that_only_root_can_read(host):
    configure(host, "address = https://herald.localhost", "smtp = smtps://herald@127.0.0.1", "mail_from = herald@example.org",
              "smtp_password_file = /etc/herald/smtp_password")
    shell(host, "umask 077; echo password > /etc/herald/smtp_password")
    assert "configuration ok" in shell(host, code_block("reference/configuration.md", "sh", "printf"))
    host.reboot()
    host.run("systemctl", "reload", "herald")
    host.run("herald", "status")  # It would report a rejected reload.


def test_fail2ban_bans_an_address_that_guesses_passwords(host):
    def status_for(user, source=HOME):
        with contextlib.closing(HTTPConnection(host.address, 3781, Deadline().seconds, (source, 0))) as connection:
            try:
                connection.request("GET", "/v1/groups", headers={"Authorization": basic(user)})
                return connection.getresponse().status
            except ConnectionRefusedError:
                return "refused"

    def jail():
        return host.run("fail2ban-client", "status", "herald", check=False).stdout
    host.apt("install", "fail2ban")
    configure(host, "http = 0.0.0.0:3781", "plaintext = true", "private = true")
    shutil.copy(ROOT / "examples/fail2ban/herald.conf", host.path("/etc/fail2ban/filter.d"))
    host.path("/etc/fail2ban/jail.d/herald.conf").write_text(code_block("admin/monitoring.md", "ini"))
    shell(host, inline_code("admin/monitoring.md", "systemctl restart fail2ban"))
    host.reboot()
    eventually(jail, "the jail has started")
    assert status_for(ANN) == 200
    for number in range(10):
        eventually(lambda: status_for((f"user{number}", "a guess")) == 401, "the server checks the guess")
    eventually(lambda: HOME in jail() and status_for(ANN) == "refused", jail)
    subprocess.run(["ip", "address", "add", "10.77.0.2/24", "dev", "bridge"], check=True)
    assert status_for(ANN, "10.77.0.2") == 200

"""The Debian package on a fresh machine: `apt install ./herald_*.deb`, and Herald runs. The tests follow each other."""

import re
import subprocess

import pytest
from herald_harness import eventually
from herald_harness.production import check_confined
from herald_harness.server import ROOT


def status(machine, unit="herald"):
    """Its properties, by name."""
    return dict(line.split("=", 1) for line in machine.run("systemctl", "show", unit).stdout.splitlines() if "=" in line)


def wait_for_another(machine, before):
    """Until the service runs with another process than `before`."""
    def runs():
        now = status(machine)
        return now["MainPID"] not in (before, "0") and now["ActiveState"] == "active"
    eventually(runs, "it runs again")


def test_the_service_runs_when_it_is_installed(machine):
    assert machine.run("systemctl", "is-enabled", "herald").stdout == "enabled\n"
    now = status(machine)
    journal = machine.run("journalctl", "-u", "herald").stdout
    assert (now["ActiveState"], now["SubState"], now["User"]) == ("active", "running", "herald"), journal
    done = machine.run("herald", "create", "alice", "Alice Liddell", "--password", "wonderland")
    assert re.match("created alice: ", done.stdout)
    assert machine.run("stat", "-c", "%U %a", "/var/lib/herald", "/var/lib/herald/state.db").stdout == "herald 700\nherald 600\n"


def test_root_administers_it_without_saying_where_its_data_are(machine):
    token = machine.run("herald", "admin", "token", "add", "me").stdout.strip()
    machine.run("herald", "settings", "set", "gates/north", "open", HERALD_TOKEN=token)
    assert machine.run("herald", "settings", "get", "gates/north").stdout == "open"


def test_a_member_s_etcd_is_left_to_it(machine):
    """Or a stop would end it first, while requests still need it, and the kernel's end of it would stop the server."""
    now = status(machine)
    assert (now["KillMode"], now["OOMPolicy"]) == ("mixed", "continue")


def test_it_reads_its_configuration_again(machine):
    """An option that is set in /etc/herald/herald.conf, and `systemctl reload`."""
    conf = machine.path("/etc/herald/herald.conf")
    text = conf.read_text()
    assert machine.run("heraldd", "-c", "/etc/herald/herald.conf", "--check").stdout == "configuration ok\n"
    conf.write_text(text.replace("#password_min = 1", "password_min = 20"))
    machine.run("systemctl", "reload", "herald")
    assert status(machine)["ActiveState"] == "active"
    add = "herald", "user", "add", "bob", "--password", "under twenty"
    assert machine.run(*add, check=False).returncode == 1
    conf.write_text(text)
    machine.run("systemctl", "reload", "herald")
    machine.run(*add)


def test_backups_go_to_the_data_directory_until_another_is_set(machine):
    """The service also starts without the directory, which `meson install` does not create."""
    backups, conf = machine.path("/var/backups/herald"), machine.path("/etc/herald/herald.conf")
    assert machine.run("stat", "-c", "%U %a", "/var/backups/herald").stdout == "herald 700\n"
    eventually(lambda: list(machine.path("/var/lib/herald/backups").glob("*.backup")), "the default folder has a backup")
    backups.rmdir()
    machine.run("systemctl", "restart", "herald")
    machine.run("systemd-tmpfiles", "--create", "herald-backups.conf")
    text = conf.read_text()
    conf.write_text(text.replace("#backup_dir =", "backup_dir = /var/backups/herald"))
    machine.run("systemctl", "restart", "herald")
    eventually(lambda: list(backups.glob("*.backup")), lambda: machine.run("journalctl", "-u", "herald").stdout)
    conf.write_text(text)
    machine.run("systemctl", "restart", "herald")
    machine.run("systemctl", "reset-failed", "herald")  # Resets systemd's limit of five starts in ten seconds.


def test_it_starts_at_once_after_a_configuration_error_is_repaired(machine):
    conf = machine.path("/etc/herald/herald.conf")
    text = conf.read_text()
    conf.write_text(text + "backup_every = 24\n")
    try:
        assert machine.run("systemctl", "restart", "herald", check=False).returncode != 0
        eventually(lambda: status(machine)["ActiveState"] == "failed", "systemd gives up")
        assert status(machine)["NRestarts"] == "0"
        for words in ["status"], ["admin", "link"], ["lookup", "alice"], ["post", "hello"]:
            said = machine.run("herald", *words, check=False).stderr
            assert "systemctl status herald" in said and "with heraldd" not in said, words
        conf.write_text(text)
        machine.run("systemctl", "restart", "herald")
    finally:
        conf.write_text(text)
        machine.run("systemctl", "reset-failed", "herald")
        machine.run("systemctl", "start", "herald")


def test_root_is_told_when_the_control_socket_is_gone(machine):
    machine.path("/var/lib/herald/control.sock").unlink()
    done = machine.run("herald", "status", check=False)
    machine.run("systemctl", "restart", "herald")
    machine.run("systemctl", "reset-failed", "herald")
    assert done.returncode == 3 and "journalctl -u herald" in done.stderr and "sudo" not in done.stderr


def test_it_is_back_after_a_crash(machine):
    before = status(machine)["MainPID"]
    machine.run("systemctl", "kill", "--signal=SEGV", "herald")
    wait_for_another(machine, before)
    assert "Alice Liddell" in machine.run("herald", "lookup", "alice").stdout


def test_it_keeps_trying_until_its_address_appears(machine):
    """After a power cut, DHCP can take longer than the starts that systemd's limit allows."""
    now, conf = status(machine), machine.path("/etc/herald/herald.conf")
    text = conf.read_text()
    conf.write_text(text + "http = 192.0.2.1:3781\nplaintext = yes\n")
    try:
        machine.run("systemctl", "reset-failed", "herald")
        assert machine.run("systemctl", "restart", "herald", check=False).returncode != 0
        eventually(lambda: int(status(machine)["NRestarts"]) > int(now["StartLimitBurst"]), "systemd keeps trying", seconds=90)
        subprocess.run(["nsenter", "-n", "-t", machine.first, "ip", "address", "add", "192.0.2.1/32", "dev", "lo"], check=True)
        wait_for_another(machine, now["MainPID"])
    finally:
        conf.write_text(text)
        machine.run("systemctl", "reset-failed", "herald")
        machine.run("systemctl", "restart", "herald")
    assert "network-online.target" in now["Wants"] and "network-online.target" in now["After"]


def test_a_server_that_hangs_is_replaced(machine):
    """Its watchdog, with a shorter time."""
    drop = machine.path("/run/systemd/system/herald.service.d")
    drop.mkdir(parents=True)
    (drop / "watchdog.conf").write_text("[Service]\nWatchdogSec=1s\nRestartSec=0\n")
    machine.run("systemctl", "daemon-reload")
    machine.run("systemctl", "restart", "herald")
    before = status(machine)["MainPID"]
    machine.run("systemctl", "kill", "--signal=STOP", "herald")
    wait_for_another(machine, before)
    (drop / "watchdog.conf").unlink()
    machine.run("systemctl", "daemon-reload")


def test_the_server_confines_itself_inside_the_sandbox(machine):
    check_confined(machine.run("journalctl", "-u", "herald").stdout)


def test_the_manuals_command_resolves_a_crash(machine, packages):
    [symbols] = packages.glob("herald-dbgsym_*.deb")
    machine.path("/srv/symbols.deb").write_bytes(symbols.read_bytes())
    machine.apt("install", "binutils", "./srv/symbols.deb")
    machine.run("systemctl", "reset-failed", "herald")
    before = status(machine)["MainPID"]
    machine.run("systemctl", "kill", "--signal=SEGV", "herald")
    wait_for_another(machine, before)
    [command] = re.findall("sudo (.*addr2line.*)", (ROOT / "docs/admin/troubleshooting.md").read_text())
    assert re.search(r"loop_run at \S*src/net/loop.c:\d+", machine.run("sh", "-c", command).stdout)
    machine.apt("purge", "herald-dbgsym")


def test_a_mirror_is_a_service_too(machine):
    """examples/herald-mirror.service, set up as its first lines say."""
    unit = (ROOT / "examples/herald-mirror.service").read_text()
    machine.path("/srv/herald-mirror.service").write_text(unit)
    machine.run("sh", "-ec", "\n".join(["cd /srv", *re.findall(r"(?m)^#   (.*)", unit)]))

    def journal():
        return machine.run("journalctl", "-u", "herald-mirror").stdout
    accounts = machine.path("/var/lib/herald-mirror/accounts.csv")
    eventually(lambda: accounts.exists() and "Alice Liddell" in accounts.read_text(), journal)
    machine.run("herald", "create", "carol")
    eventually(lambda: "carol" in accounts.read_text() and "changed: accounts.jsonl" in journal(), journal)
    # A running mirror reconnects at once, which would start the server when a later test enables socket activation.
    machine.run("systemctl", "disable", "--now", "herald-mirror")


@pytest.mark.parametrize("unit", ["herald", "herald-mirror"])
def test_they_may_do_little(machine, unit):
    """What systemd says of its sandbox: 0 is the best, 10 none."""
    said = machine.run("systemd-analyze", "security", unit).stdout
    (exposure,) = re.findall(rf"exposure level for {unit}.service: ([\d.]+)", said)
    assert float(exposure) <= 1.5
    assert not machine.run("systemd-analyze", "verify", "--man=no", f"{unit}.service").stderr


def test_sockets_are_systemd_s_when_that_is_wished(machine):
    machine.run("systemctl", "stop", "herald")
    machine.run("systemctl", "enable", "--now", "herald.socket")
    assert status(machine)["ActiveState"] == "inactive"
    assert "ready" in machine.run("herald", "status", "--server", "127.0.0.1").stdout  # whoever connects wakes it
    assert "Alice Liddell" in machine.run("herald", "lookup", "alice").stdout
    assert "inherited socket" not in machine.run("journalctl", "-u", "herald", "-b", "--since", "-1min").stdout
    machine.run("systemctl", "disable", "--now", "herald.socket")


def test_an_etcd_that_came_with_it_does_not_run_by_itself(machine):
    assert machine.run("dpkg-query", "-W", "-f", "${db:Status-Status}", "etcd-server").stdout == "installed"
    assert status(machine, "etcd")["ActiveState"] == "inactive"


def test_a_purge_leaves_the_identities_unless_asked(machine):
    deb = next(path.name for path in machine.path("/srv").glob("herald_*.deb"))
    machine.apt("purge", "herald")
    assert not machine.path("/usr/bin/heraldd").exists() and not machine.path("/etc/herald").exists()
    assert not machine.path("/etc/systemd/system/etcd.service").is_symlink()
    assert machine.path("/var/lib/herald/state.db").exists()
    installed = machine.apt("install", f"./srv/{deb}")
    assert "web UI is at http://127.0.0.1:3781" in installed.stdout + installed.stderr
    assert "Alice Liddell" in machine.run("herald", "lookup", "alice").stdout
    machine.run("debconf-set-selections", input="herald herald/remove-data boolean true\n")
    machine.apt("purge", "herald")
    assert not machine.path("/var/lib/herald").exists()
    assert list(machine.path("/var/backups/herald").glob("*.backup"))

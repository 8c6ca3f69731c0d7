"""Runs docs/admin/production.md as written on a fresh Debian 13, with the package, systemd and Caddy.

Only apt has a network. test_container.py runs the page's container variant."""

import json
import re
from contextlib import closing

from herald_harness import eventually
from herald_harness.machine import Machine
from herald_harness.production import (ADMIN, CLONE, DOMAIN, Visitor, accepts_anonymous_bind, copy_packages, follow,
                                       numbered_steps, page_sections, turn_on_ldaps, with_text)

AUTHORITY = "/var/lib/caddy/.local/share/caddy/pki/authorities/local/root.crt"
CLIENT = "127.0.0.2"


def configure_repeatedly(machine, configure):
    """The first attempt has a wrong host name, and the admin adds a site before the second."""
    def hosts():
        adapted = machine.run("caddy", "adapt", "--config", "/etc/caddy/Caddyfile").stdout
        assert "/usr/share/caddy" not in adapted, "the example site is on"
        return sorted(re.findall(r'"host":\["([^"]+)"', adapted))
    follow(machine, with_text(configure, DOMAIN, "typo.localhost"))
    assert hosts() == ["typo.localhost"]
    with machine.path("/etc/caddy/Caddyfile").open("a") as file:
        file.write("own.localhost {\n    respond hello\n}")
    for _ in range(2):
        follow(machine, configure)
        assert hosts() == [DOMAIN, "own.localhost"]
    machine.run("systemctl", "reset-failed", "herald")  # Resets systemd's limit of five starts in ten seconds.


def lose_the_backup_directory(machine):
    """Follows the remedy, and returns the name of the new backup."""
    def status():
        return json.loads(machine.run("herald", "status", "--json", check=False).stdout)
    machine.run("rm", "-r", "/var/backups/herald")
    (problem,) = eventually(lambda: [one for one in status()["problems"] if one["name"] == "backup"], "the problem appears")
    machine.run("sh", "-ec", re.search(r"install -d [^;]+", problem["remedy"])[0])
    eventually(lambda: not status()["problems"], status)
    (backup,) = machine.path("/var/backups/herald").glob("*.backup")
    return backup.name


def lose_the_data_and_restore(machine, backup):
    """Restores without a data directory, and again after a start with an empty database."""
    (restore,) = (step for step in page_sections("admin/backup.md")["Restore a backup"] if "systemctl stop" in step.text)
    for starts in False, True:
        machine.run("systemctl", "reset-failed", "herald")
        machine.run("rm", "-r", "/var/lib/herald")
        eventually(lambda: "do not stop the server" in machine.run("journalctl", "-u", "herald").stdout, "the loss is logged")
        assert machine.run("herald", "status", check=False).returncode == 1
        if starts:
            machine.run("systemctl", "restart", "herald")
            eventually(lambda: "waiting for an account" in machine.run("herald", "status").stdout, "no backup is taken")
        recipe = with_text(restore, "FILE", f"/var/backups/herald/{backup} --yes")
        assert "start the server: systemctl start herald" in follow(machine, recipe)
    machine.run("systemctl", "reset-failed", "herald")


def serve_ldap_with_the_certificate_of_caddy(machine, visitor):
    turn_on_ldaps(machine, DOMAIN)
    with visitor.tls.wrap_socket(visitor.dial(636), server_hostname=DOMAIN) as connection:
        assert accepts_anonymous_bind(connection)
    assert "herald-certificate" in machine.run("run-parts", "--test", "/etc/cron.daily").stdout


def test_the_page_leads_to_a_private_https_server_with_backups(packages, tmp_path):
    steps = numbered_steps()
    assert list(steps) == [1, 2, 3, 4, 5]
    (install,), (configure,), (link,), (application,), (backups, status) = steps.values()
    with closing(Machine(tmp_path)) as machine:
        machine.path("/etc/hosts").write_text("127.0.0.1 localhost\n")  # Debian's installer writes this, and Caddy needs it.
        copy_packages(machine, packages)

        follow(machine, install)
        configure_repeatedly(machine, configure)
        eventually(machine.path(AUTHORITY).exists, "Caddy creates its internal CA")
        visitor = Visitor(f"/proc/{machine.first}/ns/net", CLIENT, "127.0.0.1", machine.path(AUTHORITY).read_text())
        visitor.check_private()

        visitor.check_streams(visitor.open_admin_link(follow(machine, link)))
        credentials = follow(machine, application)
        visitor.check_application(credentials)
        eventually(lambda: f" address={CLIENT} " in machine.run("journalctl", "-u", "herald").stdout,
                   "the log has the client's address")

        follow(machine, backups)
        eventually(lambda: json.loads(machine.run("herald", "status", "--json").stdout)["backup"].get("last"), "the first backup")
        follow(machine, status)

        for step in page_sections()["Try a restore"]:
            follow(machine, step)
        machine.run("systemd-run", "--service-type=notify", "heraldd", "--data", f"{CLONE}/restore-test", "--listen",
                    "127.0.0.1:3790")
        about = machine.run("herald", "status", "--data", f"{CLONE}/restore-test").stdout
        assert ", private" in about, "the backup carries the setting"
        applications = machine.run("herald", "app", "list", "--server", "http://127.0.0.1:3791", "--user", ADMIN.login,
                                   "--password", ADMIN.password)
        assert "wiki" in applications.stdout

        follow(machine, page_sections("admin/backup.md")["Back up a server"][0])
        machine.run("herald", "settings", "set", "herald.ignore", "history")
        lose_the_data_and_restore(machine, lose_the_backup_directory(machine))
        eventually(visitor.is_ready, "the restored server is ready")
        visitor.check_application(credentials)

        machine.path("/etc/herald/smtp_password").write_text("the password of the mail account\n")
        for step in page_sections()["Add e-mail (optional)"]:
            follow(machine, step)
        follow(machine, status)  # It would report a rejected reload.
        serve_ldap_with_the_certificate_of_caddy(machine, visitor)
        machine.run("systemctl", "restart", "herald", "caddy")
        eventually(visitor.is_ready, "both services are back")
        visitor.check_private()

"""Installing and upgrading the Debian package asks nothing, and never changes an existing herald.conf."""

import re
import shutil
import subprocess

import pytest
from herald_harness.earlier import PREVIOUS, earlier_package, has_new_schema
from herald_harness.machine import Machine
from herald_harness.server import ROOT

CONF, DEFAULTS = "/etc/herald/herald.conf", "/usr/share/herald/herald.conf"
RELEASES = ["0.4.0", "previous"]
each_release = pytest.mark.parametrize("release", RELEASES)


def write_next_package(current, result, folder):
    """Imitates a later release, which has another option."""
    subprocess.run(["dpkg-deb", "--raw-extract", current, folder], check=True)
    subprocess.run(["sed", "-i", "s/^Version: .*/&+next/", folder / "DEBIAN/control"], check=True)
    examples = [path for path in folder.rglob("herald.conf") if "#max_message" in path.read_text()]
    assert examples
    for path in examples:
        path.write_text(path.read_text() + "#later_option = no\n")
    subprocess.run(["dpkg-deb", "-Znone", "--build", folder, result], check=True)


def write_conffile_package(previous, version, result, folder):
    """Imitates the packaging of 0.4.0 and before, in which herald.conf was a conffile that changed with each release."""
    subprocess.run(["dpkg-deb", "--raw-extract", previous, folder], check=True)
    subprocess.run(["sed", "-i", f"s/^Version: .*/Version: {version}/", folder / "DEBIAN/control"], check=True)
    (folder / "etc/herald").mkdir(parents=True, exist_ok=True)
    (folder / CONF[1:]).write_text(f"# Herald {version}\n" + (folder / DEFAULTS[1:]).read_text())
    (folder / "DEBIAN/conffiles").write_text(f"{CONF}\n")
    subprocess.run(["dpkg-deb", "-Znone", "--build", folder, result], check=True)


@pytest.fixture(scope="module")
def shared_machine(packages, tmp_path_factory):
    """Has the files /srv/NAME.deb for the names `0.3.0`, `0.4.0`, `previous`, `current` and `next`."""
    [current] = packages.glob("herald_*.deb")
    files = {"current": current, "previous": earlier_package(PREVIOUS)}
    machine = Machine(tmp_path_factory.mktemp("upgrades"))
    try:
        for name, path in files.items():
            shutil.copy(path, machine.path(f"/srv/{name}.deb"))
        write_next_package(current, machine.path("/srv/next.deb"), tmp_path_factory.mktemp("next") / "files")
        for version in "0.3.0", "0.4.0":
            write_conffile_package(files["previous"], version, machine.path(f"/srv/{version}.deb"),
                                   tmp_path_factory.mktemp("conffile") / "files")
        yield machine
    finally:
        machine.close()


@pytest.fixture
def machine(shared_machine):
    yield shared_machine
    shared_machine.run("dpkg", "--purge", "herald", DEBIAN_FRONTEND="noninteractive")
    shared_machine.run("rm", "-rf", "/etc/herald", "/var/lib/herald")
    shared_machine.run("systemctl", "reset-failed")


def apt_install(machine, name, *options):
    """Runs apt without a terminal. debconf would print even a question of low priority."""
    return machine.run("apt-get", "-qy", "--no-install-recommends", *options, "install", f"/srv/{name}.deb", check=False,
                       net=True, DEBIAN_FRONTEND="teletype", DEBIAN_PRIORITY="low")


def install(machine, name, *options):
    done = apt_install(machine, name, *options)
    output = done.stdout + done.stderr
    assert done.returncode == 0 and "?" not in output and "dpkg: warning: unable" not in output, output
    assert machine.run("dpkg-query", "-W", "-f", "${db:Status-Status}", "herald").stdout == "installed"


def edit(machine):
    """Adds a name, and the lines of the production recipe of 0.7.0, which upgraded servers still have."""
    recipe = "private = yes\naddress = https://herald.example.org\nforwarded_from = 127.0.0.1\n"
    text = f"{machine.path(CONF).read_text()}name = edited\n{recipe}"
    machine.path(CONF).write_text(text)
    machine.path(CONF).chmod(0o640)
    machine.run("chgrp", "herald", CONF)
    return text


def main_pid(machine):
    return machine.run("systemctl", "show", "--value", "-p", "MainPID", "herald").stdout.strip()


def check_running(machine, edited):
    """The service must run the installed program, with the options of herald.conf."""
    pid = main_pid(machine)
    assert machine.run("readlink", f"/proc/{pid}/exe").stdout == "/usr/bin/heraldd\n"  # A replaced file is marked "(deleted)".
    assert machine.run("herald", "settings", "list", "--server", "127.0.0.1", check=False).returncode == 1  # It is private.
    assert ("edited" in machine.run("herald", "status", "--data", "/var/lib/herald", check=False).stdout) == edited


def configuration_files(machine):
    return {path.name: path.read_text() for path in machine.path("/etc/herald").iterdir()}


def test_the_packages_have_no_conffiles(packages):
    """dpkg asks about an edited conffile whenever a release changes that file."""
    for path in packages.glob("*.deb"):
        listing = subprocess.check_output(["dpkg-deb", "--info", path], text=True)
        assert "md5sums" in listing and "conffiles" not in listing, path


@pytest.mark.parametrize("release", [*RELEASES, "current"])
def test_upgrades_keep_an_edited_file(machine, release):
    install(machine, release)
    machine.run("herald", "create", "alice", "Alice Liddell", "--password", "wonderland")
    text = edit(machine)
    machine.run("herald", "admin", "private", "on", "--data", "/var/lib/herald")
    for name in ("current", "next"):
        if name != release:
            install(machine, name)
            assert configuration_files(machine) == {"herald.conf": text}
            assert machine.run("stat", "-c", "%U:%G %a", CONF).stdout == "root:herald 640\n"
            check_running(machine, edited=True)
            assert "Alice Liddell" in machine.run("herald", "user", "show", "alice", "--data", "/var/lib/herald").stdout


@each_release
def test_an_upgrade_keeps_an_unedited_file(machine, release):
    install(machine, release)
    before = configuration_files(machine)
    install(machine, "current")
    assert configuration_files(machine) == before
    check_running(machine, edited=False)


@each_release
def test_an_upgrade_does_not_start_the_server_with_defaults_in_place_of_a_deleted_file(machine, release):
    install(machine, release)
    machine.path(CONF).unlink()
    check_refused(machine, f"{CONF}: No such file")
    machine.run("systemctl", "stop", "herald")
    machine.run("dpkg", "--configure", "herald", DEBIAN_FRONTEND="noninteractive")
    assert configuration_files(machine) == {}
    assert machine.run("systemctl", "is-active", "herald", check=False).stdout == "failed\n"
    assert f"{CONF}: No such file" in machine.run("journalctl", "--invocation=0", "-u", "herald").stdout


def test_an_upgrade_completes_one_that_stopped_at_the_question_of_0_4_0(machine):
    install(machine, "0.3.0")
    text = edit(machine)
    stopped = apt_install(machine, "0.4.0")
    assert stopped.returncode != 0 and "What would you like to do about it ?" in stopped.stdout + stopped.stderr
    install(machine, "current")
    assert machine.path(CONF).read_text() == text
    check_running(machine, edited=True)


def test_the_documented_rollback_keeps_the_file_and_restores_the_accounts(machine):
    install(machine, "previous")
    machine.run("herald", "create", "alice", "Alice Liddell", "--password", "wonderland")
    install(machine, "current")
    machine.path(CONF).write_text(text := f"{machine.path(CONF).read_text()}name = edited\n")
    section = (ROOT / "docs/admin/upgrading.md").read_text().split("## Roll back")[1].split("\n## ")[0]
    downgrade, restore = re.findall(r"(?s)```sh(.*?)```", section)
    recipe = re.sub(r"herald_\S+\.deb", "previous.deb", downgrade) + (restore if has_new_schema() else "")
    machine.run("sh", "-ec", "cd /srv" + recipe.replace("apt install", "apt -y --no-install-recommends install"),
                DEBIAN_FRONTEND="noninteractive")
    assert machine.path(CONF).read_text() == text
    check_running(machine, edited=True)
    version = machine.run("dpkg-deb", "--field", "/srv/previous.deb", "Version").stdout.partition("-")[0]
    assert machine.run("heraldd", "--version").stdout == f"heraldd {version}\n"
    assert "Alice Liddell" in machine.run("herald", "user", "show", "alice", "--data", "/var/lib/herald").stdout


def check_refused(machine, cause):
    """The upgrade must fail with the remedy, and leave the old server running."""
    pid = main_pid(machine)
    done = apt_install(machine, "current")
    output = done.stdout + done.stderr
    assert done.returncode != 0 and cause in output and "sudo dpkg --configure herald" in output, output
    assert main_pid(machine) == pid != "0"
    machine.run("herald", "admin", "health", "--data", "/var/lib/herald")


def test_an_invalid_configuration_keeps_the_old_server_running_until_it_is_corrected(machine):
    install(machine, "previous")
    text = edit(machine)
    machine.path(CONF).write_text(text + "colour = blue\n")
    check_refused(machine, 'unknown option "colour"')
    machine.path(CONF).write_text(text)
    machine.run("dpkg", "--configure", "herald", DEBIAN_FRONTEND="noninteractive")
    check_running(machine, edited=True)


@pytest.mark.skipif(not has_new_schema(), reason="the schema is that of the previous release, so an upgrade takes no copy")
def test_too_little_space_for_the_copy_keeps_the_old_server_running(machine):
    machine.run("sh", "-ec", "mkdir /var/lib/herald; mount -t tmpfs -o size=12m,mode=700 tmpfs /var/lib/herald")
    try:
        install(machine, "previous")
        check_refused(machine, "free some space on the disk of /var/lib/herald")
        machine.run("mount", "-o", "remount,size=64m", "/var/lib/herald")
        machine.run("dpkg", "--configure", "herald", DEBIAN_FRONTEND="noninteractive")
        check_running(machine, edited=False)
        assert machine.run("stat", "-c", "%U %a", "/var/lib/herald/before-upgrade.db").stdout == "herald 600\n"
    finally:
        machine.run("sh", "-ec", "systemctl stop herald; umount /var/lib/herald")


def drop_in(machine, *lines):
    machine.run("systemctl", "edit", "herald", "--stdin", "--drop-in=test", input="\n".join(["[Service]", *lines, ""]))


@pytest.mark.parametrize("mounts", ["", "BindReadOnlyPaths=/etc/herald:/mnt"])
def test_the_check_sees_the_credentials_variables_and_arguments_of_the_service(machine, mounts):
    install(machine, "previous")
    machine.run("sh", "-ec", f"""
        (umask 077; echo mail-password > /etc/herald/smtp_password; echo HERALD_MAIL_FROM=herald@example.org > /etc/herald/env)
        printf '%s\\n' 'smtp = smtps://herald@127.0.0.1' 'smtp_password_file = /run/credentials/herald.service/smtp' \\
            'connect = 127.0.0.1:4780' >> {CONF}""")
    service = ["LoadCredential=smtp:/etc/herald/smtp_password", "EnvironmentFile=/etc/herald/env", mounts, "ExecStart=",
               f"ExecStart=/usr/bin/heraldd -c {'/mnt/herald.conf' if mounts else CONF} \\", "# a comment",
               "    --secret 'a secret of the federation'"]
    try:
        drop_in(machine, *service)
        machine.run("systemctl", "restart", "herald")
        drop_in(machine, *service, "Environment=HERALD_BACKUP_KEEP=many")
        check_refused(machine, "HERALD_BACKUP_KEEP")
        drop_in(machine, *service)
        machine.run("dpkg", "--configure", "herald", DEBIAN_FRONTEND="noninteractive")
        check_running(machine, edited=False)
        assert "herald-check" not in machine.run("sh", "-c", "systemctl --failed; ls /run /run/systemd/system").stdout
    finally:
        machine.run("systemctl", "revert", "herald")


def test_a_service_that_starts_a_script_is_upgraded_without_the_check(machine):
    install(machine, "previous")
    machine.path("/srv/start").write_text(f"exec heraldd -c {CONF}\n")
    try:
        drop_in(machine, "ExecStart=", "ExecStart=/bin/sh /srv/start")
        machine.run("systemctl", "restart", "herald")
        done = apt_install(machine, "current")
        assert done.returncode == 0 and "was not checked" in done.stdout + done.stderr, done
        check_running(machine, edited=False)
    finally:
        machine.run("systemctl", "revert", "herald")


def test_the_first_installation_creates_the_file(machine):
    install(machine, "current")
    assert configuration_files(machine) == {"herald.conf": machine.path(DEFAULTS).read_text()}
    assert machine.run("stat", "-c", "%U:%G %a", CONF).stdout == "root:root 644\n"
    check_running(machine, edited=False)


def test_the_first_installation_keeps_a_prepared_file(machine):
    machine.path("/etc/herald").mkdir()
    machine.path(CONF).write_text("name = edited\n")
    install(machine, "current")
    assert configuration_files(machine) == {"herald.conf": "name = edited\n"}
    check_running(machine, edited=True)


@pytest.mark.parametrize("first", ["0.4.0", "current"])
def test_a_removal_keeps_the_file_and_a_purge_deletes_it(machine, first):
    install(machine, first)
    text = edit(machine)
    install(machine, "next")
    machine.apt("remove", "herald")
    install(machine, "next")
    assert configuration_files(machine) == {"herald.conf": text}
    machine.apt("remove", "herald")
    machine.apt("purge", "herald")
    assert not machine.path("/etc/herald").exists()

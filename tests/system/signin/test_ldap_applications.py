"""Apache, Dovecot, Roundcube and ldap3 sign users in over LDAPS, with the recipes of the manual.

Each recipe is added to the configuration of the Debian package. Both are changed only in their addresses, secrets, paths and
system users, and so that a failed login is not delayed."""

import base64
import http.client
import imaplib
import os
import re
import shutil
import smtplib
import subprocess
from contextlib import closing

import pytest
from herald_harness import eventually, make_certificate, needs, reserve_port
from herald_harness.browser import Driver
from herald_harness.clock import patience
from herald_harness.cluster import Cluster, ask, needs_etcd
from herald_harness.command import command_environment, herald, herald_run
from herald_harness.daemons import Daemon, apache, code_block, haproxy, public_folder
from herald_harness.directory import OPTIONS, Directory, group_dn, ldap_port
from herald_harness.proxies import replaced
from herald_harness.server import ROOT

pytestmark = needs.mark(needs.root)

PAGE, MIGRATION = "admin/ldap.md", "admin/old-releases.md"
DOVECOT = """base_dir = {folder}/run
state_dir = {folder}/state
log_path = /dev/stderr
listen = 127.0.0.1
ssl_server_cert_file = {folder}/server.crt
ssl_server_key_file = {folder}/server.key
auth_failure_delay = 0
auth_internal_failure_delay = 0
default_login_user = nobody
default_internal_user = daemon
default_internal_group = daemon
first_valid_uid = 1
service imap-login {{
  chroot =
  inet_listener imap {{
    port = {port}
  }}
  inet_listener imaps {{
    port = 0
  }}
}}
service anvil {{
  chroot =
  unix_listener anvil-auth-penalty {{
    mode = 0
  }}
}}
"""
ROUNDCUBE = """
$config['imap_host'] = ['127.0.0.1:{imap}'];
$config['db_dsnw'] = 'sqlite:///{folder}/roundcube.db';
$config['temp_dir'] = '{folder}';
$config['log_driver'] = 'php';
"""


def section(page, heading):
    return re.search(rf"(?ms)^## {heading}\n(.*?)^## ", (ROOT / "docs" / page).read_text())[1]


def register(directory, name, port, recipe, group="staff"):
    """Registers the application, and returns its recipe with the secret and the server's address."""
    return replaced(recipe, {"id.example.org:636": f"127.0.0.1:{port}",
                             "CLIENT_SECRET": directory.add_app(name, groups=[group])[1]})


def ldap_recipe(directory, name, port, folder, language, group="staff"):
    return replaced(register(directory, name, port, code_block(PAGE, language), group),
                    {"/etc/ssl/certs/ca-certificates.crt": str(folder / "server.crt")})


class Dovecot(Daemon):
    def __init__(self, folder, directory, port):
        package = needs.file("/usr/share/dovecot/conf.d/20-lmtp.conf", "dovecot-lmtpd").parents[1]
        self.folder, self.password, imap = folder, directory.password, reserve_port()
        shutil.copytree(package / "conf.d", folder / "conf.d")
        for name, old, new in ("10-mail.conf", "/var/mail", f"{folder}/spool"), ("10-ssl.conf", "\nssl_server_", "\n#"):
            (folder / "conf.d" / name).write_text(replaced((package / "conf.d" / name).read_text(), {old: new}))
        for name in "mail", "spool":
            (folder / name).mkdir()
            (folder / name).chmod(0o777)
        self.shell(replaced(code_block(PAGE, "sh", "sed"), {"/etc/dovecot": str(folder)}))
        (folder / "local.conf").touch(0o600)
        name, group = re.search(r"herald app add (\w+) --directory --group (\w+)", section(PAGE, "Dovecot")).groups()
        (folder / "local.conf").write_text(replaced(
            ldap_recipe(directory, name, port, folder, "dovecot", group),
            {"/var/vmail": f"{folder}/mail", "= vmail": "= www-data"}))
        config = (package / "dovecot.conf").read_text() + DOVECOT.format(folder=folder, port=imap)
        super().__init__(folder, config, imap, "dovecot", "-F", "-c")

    def shell(self, commands):
        return subprocess.check_output(["sh", "-ec", commands], text=True, timeout=patience())

    def doveadm(self, words):
        return self.shell(f"doveadm -c {self.config} {words}").split()

    def refuses(self, address):
        try:
            self.deliver(address, "For nobody")
        except smtplib.SMTPRecipientsRefused as error:
            return error.recipients[address][0] == 550
        return False

    def deliver(self, address, subject):
        with smtplib.LMTP(f"{self.folder}/run/lmtp", local_hostname="localhost", timeout=patience()) as client:
            client.sendmail("sender@example.net", address, f"Subject: {subject}\r\n\r\nHello\r\n")

    def subjects(self, login, password=None, mailbox="INBOX"):
        """Returns None if the login is refused."""
        with imaplib.IMAP4("127.0.0.1", self.port, patience()) as client:
            try:
                client.authenticate("PLAIN", lambda _: f"\0{login}\0{password or self.password}".encode())
            except imaplib.IMAP4.error as error:
                assert "AUTHENTICATIONFAILED" in str(error)
                return None
            count = int(client.select(mailbox)[1][0])
            headers = (client.fetch(str(number + 1), "(BODY[HEADER.FIELDS (SUBJECT)])")[1][0][1] for number in range(count))
            return [header.decode().removeprefix("Subject:").strip() for header in headers]


class Applications:
    def __init__(self, start, folder, directory, port):
        self.password = directory.password
        directory.add_groups("staff", "editors", "mailboxes")
        directory.add_user("Ann", "staff", "editors", "mailboxes", email="ann@example.org", email_verified=True)
        directory.add_user("bob", "staff")
        directory.add_user("outsider", "editors")
        (folder / "wiki").write_text("the wiki")
        self.apache = start.keep(apache(folder, reserve_port(), ["authnz_ldap"],
                                        ldap_recipe(directory, "wiki", port, folder, "apache")))
        self.dovecot = start.keep(Dovecot(folder, directory, port))
        self.python = {}
        exec(ldap_recipe(directory, "portal", port, folder, "python"), self.python)
        eventually(lambda: self.apache.listens() and self.dovecot.listens(), "Apache and Dovecot listen")

    def wiki_admits(self, login, password):
        with closing(http.client.HTTPConnection("127.0.0.1", self.apache.port, timeout=patience())) as browser:
            credentials = base64.b64encode(f"{login}:{password}".encode())
            browser.request("GET", "/wiki", headers={"Authorization": b"Basic " + credentials})
            return {200: True, 401: False}[browser.getresponse().status]

    def mail_admits(self, login, password):
        return self.dovecot.subjects(login, password) is not None

    def sign_in(self, login, password=None):
        password = password or self.password
        return self.wiki_admits(login, password), self.mail_admits(login, password), self.python["sign_in"](login, password)


ADMITTED = True, True, [group_dn(name) for name in ("staff", "editors", "mailboxes")]
REFUSED = False, False, None


@pytest.fixture
def folder():
    """A folder that the applications' system users can read, unlike tmp_path. It has the server's certificate."""
    with public_folder() as path:
        make_certificate(path, names="IP:127.0.0.1,DNS:127.0.0.1")  # ldap3 looks only at DNS names.
        yield path


def server_options(folder):
    return {**OPTIONS, "tls": "file", "tls_certificate": folder / "server.crt", "tls_key": folder / "server.key"}


@pytest.mark.quick
def test_applications_sign_in_check_groups_and_refuse_a_disabled_user(folder, start):
    directory = Directory(start(**server_options(folder)))
    applications = Applications(start, folder, directory, ldap_port(directory.server))
    assert applications.sign_in("ANN") == ADMITTED
    assert applications.mail_admits("ann@example.org", directory.password)
    assert (folder / "mail" / directory.users["Ann"]).is_dir()
    assert applications.sign_in("bob") == (False, False, [group_dn("staff")])
    assert applications.sign_in("ann", "wrong") == applications.sign_in("outsider") == applications.sign_in("a*") == REFUSED
    directory.change_user("Ann", disabled=True)
    assert applications.sign_in("ann") == REFUSED


@pytest.fixture
def directory(folder, start):
    """The address of msmith begins with the login of mary."""
    directory = Directory(start(**server_options(folder)))
    directory.add_groups("staff", "mailboxes", "ops")
    directory.add_user("msmith", "staff", "mailboxes", "ops", name="Mary Smith", email="mary@example.org", email_verified=True)
    directory.add_user("mary", "staff", "mailboxes", name="Mary Jones", email="m.jones@example.org", email_verified=True)
    return directory


@pytest.fixture
def dovecot(folder, start, directory):
    daemon = start.keep(Dovecot(folder, directory, ldap_port(directory.server)))
    eventually(daemon.listens, "Dovecot listens")
    return daemon


def test_dovecot_delivers_to_the_owner_of_an_address(directory, dovecot):
    dovecot.deliver("Mary@example.org", "For Smith")
    assert (dovecot.subjects("msmith"), dovecot.subjects("mary")) == (["For Smith"], [])
    dovecot.deliver("m.jones@example.org", "For Jones")
    assert dovecot.subjects("m.jones@example.org") == ["For Jones"]
    directory.change_user("mary", disabled=True)
    assert dovecot.refuses("msmith@example.org") and dovecot.refuses("m.jones@example.org")
    directory.add_user("backup", "staff", "mailboxes", email="backup@example.org", email_verified=True)
    dovecot.deliver("backup@example.org", "Not for the system's account")
    assert dovecot.subjects("backup") == ["Not for the system's account"]


def test_an_inbox_stays_with_a_renamed_user(directory, dovecot, home):
    directory.add_user("ann", "staff", "mailboxes", email="ann@example.org", email_verified=True)
    dovecot.deliver("ann@example.org", "Private")
    directory.change_user("ann", login="anne")
    assert herald_run(home, "app", "release", "ann", "--data", directory.server.directory).returncode == 0
    directory.add_user("ann", "staff", "mailboxes")
    assert (dovecot.subjects("anne"), dovecot.subjects("ann")) == (["Private"], [])


def test_a_login_that_equals_another_users_address_gets_none_of_the_mail(directory, dovecot):
    directory.change_user("msmith", email="smith@example.org")
    directory.add_user("mary@example.org", "staff", "mailboxes", password="another password")
    directory.change_user("msmith", email="mary@example.org", email_verified=True)
    directory.change_user("msmith", disabled=True)
    assert dovecot.refuses("mary@example.org")
    directory.change_user("msmith", disabled=False)
    dovecot.deliver("mary@example.org", "For Smith")
    assert dovecot.subjects("msmith") == ["For Smith"]
    for password in directory.password, "another password":
        with imaplib.IMAP4("127.0.0.1", dovecot.port, patience()) as client, pytest.raises(imaplib.IMAP4.error):
            client.login("mary@example.org", password)
    directory.change_user("mary@example.org", email="third@example.org", email_verified=True)
    assert dovecot.subjects("third@example.org", "another password") == []


def test_an_address_with_a_plus_sign_reaches_its_owner(directory, dovecot):
    directory.add_user("shop", "staff", "mailboxes", email="mary+shop@example.org", email_verified=True)
    dovecot.deliver("mary+shop@example.org", "For the shop")
    assert (dovecot.subjects("shop"), dovecot.subjects("msmith")) == (["For the shop"], [])
    assert dovecot.refuses("mary+other@example.org")


@pytest.mark.long
def test_the_commands_of_the_setup_and_of_dovecot_run_on_a_new_server(start, home):
    server = start(**OPTIONS)
    commands = re.findall(r"(?m)(?:^|`)herald ((?:app|group) [^`\n]*)", section(PAGE, "Setup") + section(PAGE, "Dovecot"))
    for command in *commands, "group list staff", "group list mailboxes":
        done = herald_run(home, *command.split(), "--data", server.directory)
        assert done.returncode == 0, (command, done.stderr)


@pytest.mark.long
def test_exactly_the_members_of_mailboxes_receive_mail_and_sign_in(directory, dovecot):
    for group in "staff", "mailboxes":
        directory.add_user(f"in-{group}", group, email=f"{group}@example.org", email_verified=True)
    assert dovecot.refuses("staff@example.org") and dovecot.subjects("in-staff") is None
    dovecot.deliver("mailboxes@example.org", "Welcome")
    assert dovecot.subjects("in-mailboxes") == ["Welcome"]


@pytest.mark.long
def test_names_may_contain_any_character_but_are_not_patterns(directory, dovecot):
    directory.add_user("jörg", "staff", "mailboxes", email="o'neil@example.org", email_verified=True)
    dovecot.deliver("o'neil@example.org", "Welcome")
    assert dovecot.subjects("jörg") == dovecot.subjects("o'neil@example.org") == ["Welcome"]
    assert dovecot.refuses("m.j*@example.org")
    assert [dovecot.subjects(name) for name in ("msm*", "m.j*@example.org", "x)(uid=mary", "m\\61ry")] == [None] * 4


@pytest.mark.long
def test_doveadm_lists_all_users(dovecot):
    assert sorted(dovecot.doveadm("user '*'")) == sorted(dovecot.doveadm("mailbox list -A INBOX")[::2]) == ["mary", "msmith"]


@pytest.mark.long
def test_doveadm_kick_ends_the_session_of_a_disabled_user(directory, dovecot):
    with imaplib.IMAP4("127.0.0.1", dovecot.port, patience()) as client:
        client.login("m.jones@example.org", directory.password)
        directory.change_user("mary", disabled=True)
        assert client.select()[0] == "OK"
        dovecot.doveadm(re.search("`doveadm (kick.*?)`", section(PAGE, "Dovecot"))[1].replace("LOGIN", "mary"))
        assert client.readline().startswith(b"* BYE")
        client.shutdown()
        client.state = "LOGOUT"


@pytest.mark.long
def test_the_migration_lists_the_logins_that_got_mail_for_other_users(directory, home):
    directory.add_user("Ann", email="ann@example.org")
    directory.add_user("shop", email="ANN+shop@example.net")
    directory.add_user("bob")
    directory.change_user("msmith", disabled=True)
    commands = replaced(code_block(MIGRATION, "sh", "herald user export"),
                        {"herald user export": f"{herald()} user export --data {directory.server.directory}"})
    printed = subprocess.check_output(["sh", "-ec", commands], env=command_environment(home), text=True, timeout=patience())
    assert printed.splitlines() == ["mary got mail for mary@example.org", "ann got mail for ANN+shop@example.net"]


class OldMail:
    """The files of the earlier recipe for the user mary, and the manual's commands that import them."""

    def __init__(self, folder, directory, dovecot):
        self.folder, self.dovecot = folder, dovecot
        self.home = folder / "mail" / directory.users["mary"]
        (folder / "backups").mkdir()

    def write(self, *paths, owner="www-data"):
        for path in paths:
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_text(f"From sender@example.net Mon Jan  5 10:00:00 2026\nSubject: In {path.name}\n\nHello\n\n")
            self.dovecot.shell(f"chmod 600 {path}; chown {owner}: {path}; chown -R www-data: {self.folder}/mail")

    def migrate(self, inbox="$user", between=""):
        """Does not stop at an error, like an admin's shell."""
        commands = replaced(code_block(MIGRATION, "sh", "user="), {"/var/mail/$user": f"{self.folder}/spool/{inbox}"})
        commands += between + replaced(code_block(MIGRATION, "sh", "doveadm import"), {"/var/backups": f"{self.folder}/backups"})
        subprocess.run(["sh", "-c", commands.replace("doveadm", f"doveadm -c {self.dovecot.config}")],
                       timeout=patience(), check=False)

    def imported(self):
        return self.dovecot.subjects("mary"), self.dovecot.subjects("mary", mailbox="Archive")

    def kept(self):
        assert all((path.owner(), path.stat().st_mode & 0o777) == ("root", 0o700) for path in self.folder.glob("backups/*"))
        return sorted(path.name for path in self.folder.glob("backups/**/*") if path.is_file() and b"Hello" in path.read_bytes())


@pytest.fixture
def old(folder, directory, dovecot):
    return OldMail(folder, directory, dovecot)


@pytest.mark.long
def test_the_migration_imports_mail_once_and_keeps_the_old_files(folder, dovecot, old):
    old.write(folder / "spool/mary", old.home / "mail/Archive")
    for _ in range(2):
        old.migrate()
        assert (old.imported(), old.kept()) == ((["In mary"], ["In Archive"]), ["Archive", "mary"])
    assert "Archive" in dovecot.doveadm("mailbox list -s -u mary")


@pytest.mark.long
@pytest.mark.parametrize("inboxes", [["mjones"], ["mary", "mjones"]])
def test_the_migration_imports_the_inbox_of_an_earlier_login(folder, old, inboxes):
    old.write(*(folder / "spool" / name for name in inboxes), old.home / "mail/Archive")
    old.migrate()
    old.migrate("mjones")
    assert (old.imported(), old.kept()) == (([f"In {name}" for name in inboxes], ["In Archive"]), ["Archive", *inboxes])


@pytest.mark.long
def test_the_migration_leaves_the_files_that_it_cannot_import(folder, directory, old):
    files = folder / "spool/mary", old.home / "mail/Archive"
    old.write(*files)
    directory.change_user("mary", disabled=True)
    old.migrate()
    assert all(path.exists() for path in files) and old.kept() == []


@pytest.mark.long
def test_the_migration_imports_the_folders_of_a_system_account(folder, old):
    old.write(folder / "spool/mary", folder / "mary/mail/Archive", owner="nobody")
    (folder / "mary").chmod(0o700)
    old.migrate(between=replaced(code_block(MIGRATION, "sh", "folders="), {
        "/var/vmail": f"{folder}/mail", "vmail:": "www-data:", "getent passwd": f"printf :::::{folder}/%s"}))
    assert (old.imported(), old.kept()) == ((["In mary"], ["In Archive"]), ["Archive", "mary"])


@pytest.mark.long
def test_roundcube_signs_in_through_dovecot_and_completes_recipients(folder, start, directory, dovecot):
    package = needs.file("/etc/roundcube/config.inc.php", "roundcube-core")
    needs.file("/usr/share/php/Net/LDAP3.php", "php-net-ldap3")
    shutil.copytree(package.parent, folder / "roundcube")
    recipe = register(directory, "roundcube", ldap_port(directory.server),
                      code_block("admin/common-applications.md", "php", "$config["))
    (folder / "roundcube/config.inc.php").write_text(
        package.read_text() + recipe + ROUNDCUBE.format(folder=folder, imap=dovecot.port))
    port, variables = reserve_port(), {"ROUNDCUBE_CONFIG_DIR": f"{folder}/roundcube", "SSL_CERT_FILE": f"{folder}/server.crt"}
    php = start.keep(Daemon(folder, "error_log = /dev/stderr\n", port, "php", "-q", "-S", f"127.0.0.1:{port}",
                            "-t", "/var/lib/roundcube/public_html", "-c", env=os.environ | variables))
    eventually(php.listens, "PHP listens")
    dovecot.deliver("m.jones@example.org", "For Jones")

    window = start.keep(Driver()).open(f"http://127.0.0.1:{port}/")
    window.type("[name=_user]", "mary")
    window.type("[name=_pass]", directory.password + "\n")
    window.reads("For Jones")
    for text, completion in ("ry Smi", "Mary Smith <mary@example.org>"), ("ops", "ops (1)"):
        window.go(f"http://127.0.0.1:{port}/?_task=mail&_action=compose")
        window.type("#compose_to .recipient-input input", text)
        assert window.wait("document.querySelector('#rcmKSearchpane li')?.parentNode.textContent") == completion
        window.keys("Enter")
        window.wait("document.querySelector('#_to').value.includes('Mary Smith <mary@example.org>')")
    window = start.keep(Driver()).open(f"http://127.0.0.1:{port}/")
    window.type("[name=_user]", "m.jones@example.org")
    window.type("[name=_pass]", directory.password + "\n")
    window.reads("For Jones")
    command = re.search(r"`(\S*deluser.sh.*) NAME`", section("admin/common-applications.md", "Roundcube"))[1].split()
    for name in "mary", "m.jones@example.org":
        assert "Successfully deleted" in subprocess.check_output([*command, name], env=os.environ | variables, text=True)


@needs_etcd
@pytest.mark.long
def test_applications_work_through_a_load_balancer_while_a_node_is_killed(folder, start, tmp_path):
    cluster, options, port = Cluster(start, tmp_path), server_options(folder), reserve_port()
    each = [options | {"ldap": f"127.0.0.1:{reserve_port()}"} for _ in range(3)]
    nodes = [cluster.found(**each[0]), cluster.join(**each[1]), cluster.join(**each[2])]
    cluster.await_ready()
    cluster.await_voters(3)
    balancer = code_block("cluster/features.md", "haproxy", "listen ldaps")
    config = replaced(balancer, {"bind :636": f"bind 127.0.0.1:{port}"} | {
        f"10.0.0.{number + 1}:636": f"127.0.0.1:{ldap_port(node)}" for number, node in enumerate(nodes)})
    eventually(start.keep(haproxy(folder, port, config)).listens, "HAProxy listens")
    directory = Directory(nodes[0])
    applications = Applications(start, folder, directory, port)
    cluster.await_same()
    for victim in 1, 2, 0:  # Whichever node an application is connected to is killed once.
        assert [applications.sign_in("ann") for _ in range(3)] == [ADMITTED] * 3
        cluster.kill(victim)
        assert [applications.sign_in("ann") for _ in range(3)] == [ADMITTED] * 3
        if victim != 0:
            cluster.back(victim, **each[victim])
            cluster.await_ready()
    cluster.await_ready()
    headers = {"Authorization": f"Bearer {directory.token}"}
    disable = "PATCH", f"/v1/identities/{directory.users['Ann']}", {"disabled": True}, headers
    eventually(lambda: ask(cluster.living()[0], *disable)[0] == 200, "the two remaining nodes accept a write")
    cluster.await_same()
    assert [applications.sign_in("ann") for _ in range(3)] == [REFUSED] * 3

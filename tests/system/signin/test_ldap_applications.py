"""Apache, Dovecot and ldap3 sign users in over LDAPS, with the configurations of docs/admin/ldap.md.

The documented text is changed only in its addresses, secrets, paths and system user."""

import base64
import http.client
import imaplib
from contextlib import closing

import pytest
from herald_harness import eventually, make_certificate, needs, reserve_port
from herald_harness.clock import patience
from herald_harness.cluster import Cluster, ask, needs_etcd
from herald_harness.daemons import Daemon, apache, code_block, public_folder
from herald_harness.directory import OPTIONS, Directory, group_dn, ldap_port
from herald_harness.proxies import replaced

pytestmark = needs.mark(needs.root)

APACHE_MODULES = "auth_basic ldap authnz_ldap".split()
DOVECOT = """dovecot_config_version = 2.4.0
dovecot_storage_version = 2.4.0
base_dir = {folder}/run
state_dir = {folder}/state
log_path = /dev/stderr
protocols = imap
listen = 127.0.0.1
ssl = no
auth_allow_cleartext = yes
auth_failure_delay = 0
auth_internal_failure_delay = 0
login_trusted_networks = 127.0.0.1
default_login_user = nobody
default_internal_user = daemon
default_internal_group = daemon
first_valid_uid = 1
mail_driver = maildir
mail_path = ~/Maildir
service imap-login {{
  chroot =
  inet_listener imap {{
    port = {port}
  }}
}}
service anvil {{
  chroot =
  unix_listener anvil-auth-penalty {{
    mode = 0
  }}
}}
"""


def documented(language):
    return code_block("admin/ldap.md", language)


class Applications:
    def __init__(self, start, folder, directory, port):
        self.password = directory.password
        directory.add_groups("staff", "editors", "mailboxes")
        directory.add_user("Ann", "staff", "editors", "mailboxes", email="ann@example.org", email_verified=True)
        directory.add_user("bob", "staff")
        directory.add_user("outsider", "editors", "mailboxes")

        def recipe(language, name):
            return replaced(documented(language), {
                "id.example.org:636": f"127.0.0.1:{port}", "/etc/ssl/certs/ca-certificates.crt": str(folder / "server.crt"),
                "CLIENT_SECRET": directory.add_app(name, groups=["staff"])[1]})

        web, imap = reserve_port(), reserve_port()
        (folder / "wiki").write_text("the wiki")
        (folder / "mail").mkdir()
        (folder / "mail").chmod(0o777)
        self.apache = start.keep(apache(folder, web, APACHE_MODULES, recipe("apache", "wiki")))
        config = DOVECOT.format(folder=folder, port=imap) + replaced(
            recipe("dovecot", "mail"), {"/var/vmail": f"{folder}/mail", "= vmail": "= www-data"})
        self.dovecot = start.keep(Daemon(folder, config, imap, "dovecot", "-F", "-c"))
        self.python = {}
        exec(recipe("python", "portal"), self.python)
        eventually(lambda: self.apache.listens() and self.dovecot.listens(), "Apache and Dovecot listen")

    def wiki_admits(self, login, password):
        with closing(http.client.HTTPConnection("127.0.0.1", self.apache.port, timeout=patience())) as browser:
            credentials = base64.b64encode(f"{login}:{password}".encode())
            browser.request("GET", "/wiki", headers={"Authorization": b"Basic " + credentials})
            return {200: True, 401: False}[browser.getresponse().status]

    def mail_admits(self, login, password):
        with imaplib.IMAP4("127.0.0.1", self.dovecot.port, patience()) as client:
            try:
                client.login(login, password)
            except imaplib.IMAP4.error as error:
                assert "AUTHENTICATIONFAILED" in str(error)
                return False
            return client.select()[0] == "OK"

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
    eventually(start.keep(Daemon(folder, config, port, "haproxy", "-db", "-n", "200", "-f")).listens, "HAProxy listens")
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

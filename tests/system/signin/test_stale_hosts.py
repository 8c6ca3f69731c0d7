"""What admins learn when Linux hosts lose their secret. test_linux_logins.py follows the advice on a real host, and
tests/unit/ldap/stale_hosts.c checks when the problem ends."""

from contextlib import closing

import pytest
from herald_harness import eventually
from herald_harness.cluster import Cluster, ask, needs_etcd
from herald_harness.command import herald_run, url
from herald_harness.directory import BASE, OPTIONS, Directory, Ldap
from herald_harness.factors import Site
from herald_harness.linux_host import NEW_SECRET, disconnect_command, host_problem

REFUSED = 49


def add_hosts(directory, name):
    return directory.add_app(name, unix=True, directory=False, everyone=True)


def bind(server, dn, secret, source="127.0.0.2"):
    with closing(Ldap(server, source)) as host:
        return host.bind(dn, secret)


def test_the_problem_names_each_application_and_host_and_returns_after_a_restart(start, home):
    directory = Directory(server := start(**OPTIONS))
    (dn, first), deleted, changed = (add_hosts(directory, name) for name in ("Servers", "lab", "kiosk"))
    second, current = (directory.app_command("secret", name="servers")["client_secret"] for _ in range(2))
    directory.app_command("delete", name="lab")
    directory.app_command("modify", name="kiosk", body={"unix": False})
    assert host_problem(server) is None
    for number, credentials in enumerate([(dn, first), (dn, second), deleted, changed], 2):
        assert bind(server, *credentials, f"127.0.0.{number}") == REFUSED
    assert bind(server, dn, current, "127.0.0.9") == bind(server, dn, current, "127.0.0.2") == 0
    assert host_problem(server)["cause"].split("; the application ")[1:] == [
        "Servers has a new secret, but the old one is used by 127.0.0.2, 127.0.0.3",
        "kiosk was deleted or lost --unix, but is used by 127.0.0.5",
        "lab was deleted or lost --unix, but is used by 127.0.0.4"]
    status = herald_run(home, "status", "--data", server.directory).stdout
    assert "127.0.0.3" in status and NEW_SECRET in status and disconnect_command() in status
    code, public = ask(server, "GET", "/health/ready")
    assert code == 200 and "Servers" not in str(public) and first not in server.log_text()

    add_hosts(directory, "lab")
    server.kill()
    server = start.restart(server, **OPTIONS)
    assert bind(server, *deleted) == REFUSED
    assert host_problem(server)["cause"].endswith("lab has a new secret, but the old one is used by 127.0.0.2")


def test_guessed_secrets_and_other_ldap_clients_raise_no_problem(start):
    directory = Directory(server := start(**OPTIONS))
    (dn, old), (deleted, _) = add_hosts(directory, "servers"), add_hosts(directory, "lab")
    wiki = directory.add_app("wiki", everyone=True)
    for command, name in ("secret", "servers"), ("secret", "wiki"), ("delete", "lab"):
        directory.app_command(command, name=name)
    for credentials in (dn, "a guess"), (dn, old[:-1]), (deleted, "a guess"), (f"cn=unknown,ou=apps,{BASE}", old), wiki:
        assert bind(server, *credentials) == REFUSED
    directory.app_command("secret_set", name="servers", body={"client_secret": old})
    assert bind(server, dn, old) == 0, "a secret that was put back works again"
    assert host_problem(server) is None


@pytest.mark.parametrize("remote", [False, pytest.param(True, marks=pytest.mark.long)])
def test_the_commands_say_what_to_run_on_every_host(start, home, tmp_path, remote):
    site, file = Site(start()), tmp_path / "secret"
    file.touch(0o600)
    way = "--data", site.server.directory
    if remote:
        chief, password = site.add_admin(), tmp_path / "password"
        password.touch(0o600)
        password.write_text(chief.password)
        way = "--server", url(site.server), "--user", chief.login, "--password-file", password
    file.write_text("a-secret-that-the-admin-has-chosen")

    def advice(*words):
        done = herald_run(home, "app", *words, *way)
        assert done.returncode == 0, done
        assert ("app passwords" in done.stderr) == (disconnect_command() in done.stderr)
        return done.stderr.partition("run as root: ")[2].strip()
    for name in "servers", "lab":
        site.add_app(name=name, unix=True)
    assert advice("secret", "servers", "--json") == advice("secret", "servers", "--client-secret-file", file) == NEW_SECRET
    assert advice("delete", "lab") == advice("modify", "servers", "--unset", "unix") == disconnect_command()
    assert advice("modify", "servers", "--unset", "unix") == advice("secret", "servers") == advice("delete", "servers") == ""


@needs_etcd
@pytest.mark.long
def test_every_node_lists_a_host_that_only_one_node_refuses(start, tmp_path):
    cluster = Cluster.of_three(lambda **more: start(**OPTIONS, **more), tmp_path)
    cluster.await_ready()
    directory = Directory(cluster.members[0])
    old = add_hosts(directory, "servers")
    directory.app_command("secret", name="servers")
    eventually(lambda: bind(cluster.members[2], *old) == REFUSED, "the node has the new secret")
    assert "servers has a new secret, but the old one is used by 127.0.0.2" in host_problem(cluster.members[2])["cause"]
    for node in cluster.members[:2]:
        assert eventually(lambda: host_problem(node), "the node lists the problem")["node"] == cluster.told(2)["name"]

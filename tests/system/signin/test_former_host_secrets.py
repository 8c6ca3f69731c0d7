"""A Linux host with a former secret finds no users. test_linux_logins.py checks that a real host then drops its cache."""

from contextlib import closing

import pytest
from herald_harness import eventually
from herald_harness.cluster import Cluster, needs_etcd
from herald_harness.command import herald_run, url
from herald_harness.directory import BASE, OPTIONS, Directory, Ldap
from herald_harness.factors import Site

NO_SUCH_OBJECT, REFUSED, NO_ACCESS = 32, 49, 50
UNIX = f"ou=unix,{BASE}"


def add_hosts(directory, name, sees_people=False):
    return directory.add_app(name, unix=True, directory=sees_people, everyone=True)


def search(host, base=f"ou=users,{UNIX}"):
    result = host.search(base=base)
    assert bool(result.entries) == (result.code == 0)
    return result.code


def bind_and_search(server, dn, secret):
    with closing(Ldap(server, "127.0.0.2")) as host:
        return host.bind(dn, secret) or search(host)


def test_a_former_secret_finds_no_unix_entries_and_can_read_nothing_else(start):
    directory = Directory(server := start(**OPTIONS))
    directory.add_user("ann")
    former = [add_hosts(directory, "Servers", sees_people=True), add_hosts(directory, "lab"), add_hosts(directory, "kiosk")]
    connected = [start.keep(Ldap(server)) for _ in former]
    for host, credentials in zip(connected, former):
        assert host.bind(*credentials) == search(host) == 0
    current = directory.app_command("secret", name="servers")["client_secret"]
    directory.app_command("delete", name="lab")
    directory.app_command("modify", name="kiosk", body={"unix": False})
    for host, credentials in zip(connected, former):
        assert search(host) == NO_SUCH_OBJECT and host.bind(*credentials) == 0
        assert {search(host, base) for base in (UNIX, f"ou=groups,{UNIX}", f"uid=ann,ou=users,{UNIX}")} == {NO_SUCH_OBJECT}
        assert {search(host, base) for base in (BASE, f"ou=people,{BASE}", f"ou=groups,{BASE}")} == {NO_ACCESS}
        assert host.compare(f"uid=ann,ou=people,{BASE}", "uid", "ann") == NO_ACCESS and host.who_am_i() == ""
    assert bind_and_search(server, former[0][0], current) == 0
    server.wait_log("client=127.0.0.1.* app=lab .*a Linux host uses a former secret")

    directory.app_command("modify", name="kiosk", body={"unix": True})
    assert search(connected[2]) == 0, "this secret was never revoked"
    add_hosts(directory, "lab")
    server.kill()
    assert bind_and_search(start.restart(server, **OPTIONS), *former[1]) == NO_SUCH_OBJECT


def test_guessed_secrets_and_former_secrets_of_other_ldap_clients_are_refused(start):
    directory = Directory(server := start(**OPTIONS))
    (dn, old), (deleted, _) = add_hosts(directory, "servers"), add_hosts(directory, "lab")
    wiki = directory.add_app("wiki", everyone=True)
    for command, name in ("secret", "servers"), ("secret", "wiki"), ("delete", "lab"):
        directory.app_command(command, name=name)
    for credentials in (dn, "a guess"), (dn, old[:-1]), (deleted, "a guess"), (f"cn=unknown,ou=apps,{BASE}", old), wiki:
        assert bind_and_search(server, *credentials) == REFUSED


def test_setting_the_current_secret_again_keeps_the_hosts_connected(start):
    directory = Directory(server := start(**OPTIONS))
    dn, secret = add_hosts(directory, "servers")
    with closing(Ldap(server)) as host:
        assert host.bind(dn, secret) == 0
        directory.app_command("secret_set", name="servers", body={"client_secret": secret})
        assert search(host) == bind_and_search(server, dn, secret) == 0


@pytest.mark.parametrize("remote", [False, pytest.param(True, marks=pytest.mark.long)])
def test_the_commands_report_the_removal_of_the_hosts(start, home, tmp_path, remote):
    site = Site(start())
    way = "--data", site.server.directory
    if remote:
        chief, password = site.add_admin(), tmp_path / "password"
        password.touch(0o600)
        password.write_text(chief.password)
        way = "--server", url(site.server), "--user", chief.login, "--password-file", password

    def reports(*words):
        done = herald_run(home, "app", *words, *way)
        assert done.returncode == 0, done
        return "now refuse all users of Herald, and the users' app passwords" in done.stderr
    for name in "servers", "lab":
        site.add_app(name=name, unix=True)
    refused = herald_run(home, "app", "secret", "lab", *way)
    assert (refused.returncode, refused.stdout) == (1, "")
    assert "Replacing the secret" in refused.stderr and "--yes" in refused.stderr
    assert not reports("secret", "lab", "--yes")
    assert reports("delete", "lab") and reports("modify", "servers", "--unset", "unix")
    assert not reports("modify", "servers", "--unset", "unix") and not reports("secret", "servers")
    assert not reports("delete", "servers")


@needs_etcd
@pytest.mark.long
def test_every_node_knows_a_former_secret_even_without_quorum(start, tmp_path):
    cluster = Cluster.of_three(lambda **more: start(**OPTIONS, **more), tmp_path)
    cluster.await_ready()
    directory = Directory(cluster.members[0])
    old = add_hosts(directory, "servers")
    directory.app_command("secret", name="servers")
    eventually(lambda: bind_and_search(cluster.members[2], *old) == NO_SUCH_OBJECT, "the node has the new secret")
    cluster.kill(0)
    cluster.kill(1)
    assert bind_and_search(cluster.members[2], *old) == NO_SUCH_OBJECT

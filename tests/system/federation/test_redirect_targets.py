"""A user is redirected only to a server that has the account and a usable address."""

import shutil

import pytest
from herald_harness import Http, admin, eventually, new_name, new_secret
from herald_harness.cluster import Cluster, needs_etcd
from herald_harness.peer import PATIENT
from herald_harness.registrations import add_clients, await_saved, join_idle, redirect_of, request_lock, uuid_of

PORT = 4001  # The scripted servers announce this port. No client follows the redirect.
UNUSABLE = "not redirecting clients to a server with an unusable address"


def busy(server):
    add_clients(server)
    return server


def join(server, dial, former=None):
    """Links an idle server, which has the ID of `former` if that is given."""
    peer = dial(server)
    peer.id = (former or peer).id
    join_idle(server, peer, PORT)
    return peer


def linked_with_user(start, dial):
    """Returns a server, an idle server that is linked to it, and a user that both have."""
    server = busy(start())
    peer = join(server, dial)
    user = request_lock(peer)
    assert redirect_of(server, user) == PORT
    return server, peer, user


def test_a_server_with_an_unusable_address_stays_linked_but_gets_no_clients(start, dial):
    server = busy(start(**PATIENT))
    peer = dial(server)
    hosts = "vm/127.0.0.1", "", "0.0.0.0", "::", "vm:80", "two words", "vm\0", "vm\n"
    for load, host in enumerate(hosts):
        peer.announce(load % 2, host, PORT)
        peer.sync()
        assert redirect_of(server, ("anonymous", None)) is None, host
    assert server.count_log("hostname=vm/127.0.0.1 cure=", msg=UNUSABLE) == server.count_log(msg=UNUSABLE) == 1
    for host, port in ("vm", PORT), ("vm/127.0.0.1", None):
        peer.announce(0, host, PORT)
        peer.sync()
        assert redirect_of(server, ("anonymous", None)) == port


@pytest.mark.parametrize("newcomer", ["joins", "returns"])
def test_a_server_that_arrives_after_the_lock_gets_only_later_users(start, dial, newcomer):
    server = busy(start())
    late = None
    if newcomer == "returns":
        late = join(server, dial)
        late.close()
        server.wait_log(msg="link down")
    source = dial(server, announce=1000)
    earlier = request_lock(source)
    join(server, dial, late)
    later = request_lock(source)
    assert [redirect_of(server, user) for user in (earlier, later, earlier)] == [None, PORT, None]


def test_a_server_that_joins_while_a_client_registers_does_not_get_that_user(start, dial):
    server = busy(start())
    asked, client, user = dial(server, announce=1000), server.client(), (new_name(), new_secret())
    client.send_register(*user)
    asked.expect("LOCK_REQUEST", username=user[0])
    join(server, dial)
    asked.allow(*user)
    client.expect("REGISTER_SUCCESS")
    assert redirect_of(server, user) is None


def test_the_user_of_a_reloaded_lock_is_not_redirected(start, dial):
    server = start()
    peer = join(server, dial)
    user = request_lock(peer)
    await_saved(server.directory, user[0])
    server.stop()
    server = busy(start.restart(server))
    later = request_lock(join(server, dial, peer))
    assert [redirect_of(server, one) for one in (user, later)] == [None, PORT]


@pytest.mark.parametrize("returning", [True, False])
def test_after_a_crash_a_server_still_knows_which_servers_have_an_account(start, dial, returning):
    server, peer, user = linked_with_user(start, dial)
    file = server.directory / "neighbours"
    eventually(lambda: file.exists() and peer.id in file.read_text(), "the record is saved")
    server.kill()
    server = busy(start.restart(server))
    join(server, dial, peer if returning else None)
    assert redirect_of(server, user) == (PORT if returning else None)


@pytest.mark.parametrize("field", ["login", "password"])
def test_a_change_of_credentials_ends_redirects_also_after_a_crash(start, dial, field):
    server, peer, user = linked_with_user(start, dial)
    file = server.directory / "neighbours"
    eventually(lambda: file.exists() and peer.id in file.read_text(), "the record is saved")
    changed = {"login": user[0], "password": user[1], field: new_name()}
    with Http(server) as http:
        path = f"/v1/identities/{uuid_of(server, user[0])}"
        assert http.request("PATCH", path, {field: changed[field]}, token=admin(server)).status == 200
    user = changed["login"], changed["password"]
    assert redirect_of(server, user) is None
    server.kill()
    server = busy(start.restart(server))
    join(server, dial, peer)
    assert redirect_of(server, user) is None


@pytest.mark.parametrize("header, is_trusted", [("", True), ("revision 1000\n", False)], ids=["of 0.5.0", "of a later database"])
def test_the_saved_record_counts_only_if_it_fits_the_database(start, dial, header, is_trusted):
    server, peer, user = linked_with_user(start, dial)
    server.stop()
    file = server.directory / "neighbours"
    file.write_text(header + file.read_text().split("\n", 1)[1])
    server = busy(start.restart(server))
    join(server, dial, peer)
    assert redirect_of(server, user) == (PORT if is_trusted else None)


@needs_etcd
@pytest.mark.long
def test_users_are_still_redirected_after_the_database_has_begun_a_new_epoch(start, dial, tmp_path):
    node = busy(Cluster(start, tmp_path).found())
    peer = join(node, dial)
    user = request_lock(peer)
    assert redirect_of(node, user) == PORT
    node.stop()
    shutil.rmtree(node.directory / "cluster")
    server = busy(start(data=node.directory))
    join(server, dial, peer)
    assert redirect_of(server, user) == PORT

"""A node that starts must not accept credentials that were revoked while it was down, or report itself as ready too early."""

from concurrent.futures import ThreadPoolExecutor

import pytest
from herald_harness import Deadline, Http, control, eventually, needs
from herald_harness.cluster import Cluster, ask, needs_etcd
from herald_harness.directory import Directory, Ldap, bind_request
from herald_harness.rooms import School
from herald_harness.server import membership, run

pytestmark = needs_etcd


def test_a_starting_node_authenticates_only_after_it_has_caught_up(cluster, start, tmp_path):
    first = cluster.members[0]
    school = School(first, {}, "ann", "bob")
    ann, bob = school["ann"], school["bob"]
    token = control(first, command="token_add", label="old")
    sign_in = {"login": ann.login, "password": ann.secret}
    with Http(first) as http:
        cookie = http.post("/v1/sessions", sign_in).header("set-cookie").split(";")[0]
    directory = Directory(first)
    binds = [directory.add_app("mail", everyone=True), (f"uid={ann.login},ou=people,dc=herald", ann.secret)]
    school.change("bob", name="Bob")
    cluster.await_all_on()
    cluster.members[2].stop()
    school.change("ann", disabled=True)
    directory.app_command("secret", name="mail")
    assert control(first, command="token_revoke", id=token["id"])["ok"]

    # The node cannot catch up while its etcd waits for the gate, although the other two nodes have a quorum.
    gate, slow_etcd = tmp_path / "gate", tmp_path / "slow-etcd"
    slow_etcd.write_text(f'#!/bin/sh\n[ "$1" = --version ] || until [ -e {gate} ]; do sleep 0.1; done\n'
                         f'exec "{needs.etcd()}" "$@"\n')
    slow_etcd.chmod(0o700)
    cluster.options[2]["etcd"] = slow_etcd
    node = cluster.back(2, ldap="127.0.0.1:0")
    ldap = [start.keep(Ldap(node)) for _ in binds]
    for connection, credentials in zip(ldap, binds):
        connection.sock.sendall(connection.message(bind_request(*credentials)))
    disabled, enabled = node.client(), node.client()
    disabled.send_login(*ann.user)
    enabled.send_login(*bob.user)
    requests = [("POST", "/v1/activities", {"body": {"type": "Note"}, "user": ann.user}),
                ("POST", "/v1/sessions", {"body": sign_in}),
                ("GET", "/v1/sessions/self", {"cookie": cookie}),
                ("GET", "/v1/servers", {"token": token["token"]}),
                ("POST", "/v1/import", {"body": b"login\nivo\n", "token": token["token"]}),
                ("GET", "/v1/stream", {"user": ann.user})]

    def send(request):
        with Http(node) as http:
            return http.request(request[0], request[1], **request[2]).status

    with ThreadPoolExecutor(len(requests)) as pool:
        assert list(pool.map(send, requests)) == [503] * len(requests)
        assert send(("GET", "/v1/identities?login=bob", {})) == 200
        assert [(connection.result().code, connection.who_am_i()) for connection in ldap] == [(52, "")] * 2  # unavailable
        gate.touch()
        disabled.expect_refusal("LOGIN_FAILED")
        enabled.expect("LOGIN_SUCCESS")
        assert list(pool.map(send, requests)) == [401] * len(requests)
    assert [ldap[0].bind(*credentials) for credentials in binds] == [49] * 2  # invalidCredentials


@pytest.mark.long
def test_a_starting_node_authenticates_after_it_has_found_no_quorum(cluster):
    bob = School(cluster.members[0], {}, "bob")["bob"]
    cluster.await_all_on()
    cluster.stop()
    cluster.members = [None] * 3
    node = cluster.back(2)  # Alone, it has no quorum.
    client = node.client()
    client.send_login(*bob.user)
    client.expect("LOGIN_SUCCESS", seconds=60)
    with Http(node) as http:
        assert http.get("/v1/groups", user=bob.user).status == 200


def test_a_node_accepts_an_admin_as_soon_as_it_is_ready(start, tmp_path):
    """Admins need the nodes' versions, which a node learns a moment after it has caught up."""
    cluster = Cluster(start, tmp_path)
    server = cluster.found()
    for attempt in range(4):
        if attempt > 0:
            cluster.kill(0)
            server = cluster.back(0)
        with Http(server) as http:
            deadline = Deadline()
            while http.get("/health/ready").status != 200:  # A pause between the checks would hide a short gap.
                assert not deadline.passed()
        response = control(server, command="admin_link", login=f"admin{attempt}")
        assert response["ok"], response


@pytest.mark.long
def test_a_node_that_starts_without_quorum_does_not_list_itself_as_an_independent_server(cluster):
    token = control(cluster.members[0], command="token_add", label="monitor")["token"]
    cluster.await_all_on()
    cluster.await_same()
    cluster.stop()
    cluster.members = [None] * 3
    with Http(cluster.back(2)) as http:
        servers = eventually(lambda: http.get("/v1/servers", token=token).json.get("servers"), "the node has started", 60)
    assert [one["state"] for one in servers] == ["joining"]


@pytest.mark.long
def test_a_request_to_a_starting_node_waits_for_a_missing_quorum_only_once(cluster):
    """One wait takes five seconds, so two waits would exceed the client's timeout."""
    cluster.await_same()
    cluster.stop()
    cluster.members = [None] * 3
    node = cluster.back(2)
    requests = [("POST", "/v1/identities", {"login": "alice"}),
                ("GET", "/v1/servers", None, {"Authorization": "Bearer unknown"})]
    with ThreadPoolExecutor(len(requests)) as pool:
        assert list(pool.map(lambda request: ask(node, *request, seconds=9.5)[0], requests)) == [503] * len(requests)


def test_a_path_that_is_too_long_for_the_socket_of_etcd_is_refused_with_the_limit(start, tmp_path):
    def path_of(length):
        return tmp_path / ("d" * (length - len(bytes(tmp_path)) - 1))

    def check_refusal(data):
        refused = run(data=data, listen="127.0.0.1:0", **options)
        assert refused.returncode == 1 and "at most 89 bytes" in refused.stderr, refused.stderr

    assert len(bytes(tmp_path)) < 88, "set TMPDIR to a shorter path"
    options = membership()
    check_refusal(path_of(90))
    node = start(data=path_of(89), **options)
    assert (path_of(89) / "cluster" / "etcd.sock").is_socket()
    node.stop()
    check_refusal(path_of(89).rename(path_of(91)))

"""Where a server listens, and how it knows who comes."""

import socket

import pytest
from herald_harness import Client, Deadline, Http, Peer, admin, new_name, new_secret

pytestmark = pytest.mark.open


def arrive(host, port):
    """A client at an address of the server."""
    return Client(socket.create_connection((host, port), Deadline().seconds))


@pytest.fixture
def ipv6():
    try:
        with socket.socket(socket.AF_INET6) as probe:
            probe.bind(("::1", 0))
    except OSError:
        pytest.skip("this machine has no IPv6")


def test_a_server_listens_at_several_addresses(start):
    """With one stream: who speaks at the first is heard at the second."""
    server = start(listen=["127.0.0.1:0", "127.0.0.2:0"])
    host, port = server.wait_log(msg="listening on an additional address").fields["address"].split(":")
    assert host == "127.0.0.2" and server.host == "127.0.0.1"
    near, far = server.anonymous(), arrive(host, int(port)).login()
    far.publish({"say": "hello"})
    near.hear(say="hello")
    far.close()


def test_everywhere_is_both_families(start, ipv6):
    """On the stream and over HTTP; an IPv4 client is known by its IPv4 address."""
    server = start(listen="[::]:0", http="[::]:0", plaintext=True)
    for host, known_as in (("127.0.0.1", "127.0.0.1"), ("::1", "::1")):
        with Http(server, host=host) as http:
            assert http.post("/v1/identities", {"login": new_name()}).json["created_from"] == known_as
            client, name = arrive(host, server.port), new_name()
            client.register(name, new_secret()).close()
            assert http.get(f"/v1/identities?login={name}", token=admin(http.server)).json["created_from"] == known_as


def test_both_families_may_be_named(start, ipv6):
    """As before, when [::] was for IPv6 alone."""
    server = start(listen="0.0.0.0:0", plaintext=True)
    port = server.port
    server.stop()
    start.restart(server, listen=[f"[::]:{port}", f"0.0.0.0:{port}"], plaintext=True)
    for host in ("127.0.0.1", "::1"):
        arrive(host, port).login().close()


def test_others_are_told_another_port(start):
    """That of a proxy, or of the machine that a container runs on."""
    server = start(advertise="herald.example:443")
    Peer.dial(server).expect_announce(hostname="herald.example", port=443)


# --- behind a proxy -----------------------------------------------------------------------------------------------

PROXY = "127.0.0.2"
V1 = b"PROXY TCP4 192.0.2.7 192.0.2.1 50000 3780\r\n"
V2 = b"\r\n\r\n\0\r\nQUIT\n\x21\x11\0\x0c\xc0\0\2\7\xc0\0\2\1\xc3\x50\x0e\xc4"
CERTIFICATE = V2[:14] + b"\x23\x34" + V2[16:] + b"\x28\x23\x25" + b"x" * 0x2325  # behind the addresses


@pytest.fixture(name="behind")
def behind_a_proxy(start):
    return start(proxy_from=f"10.0.0.0/8,{PROXY}", connections_per_address=2, first_message_timeout="500ms", log_level="info")


def through(server, header):
    """A client that the proxy has connected."""
    client = Client(server.connect(source=PROXY))
    client.send(header)
    return client


@pytest.mark.parametrize("header", [V1, V2, CERTIFICATE], ids=["version 1", "version 2", "with a certificate"])
def test_a_proxy_tells_who_connects(behind, header):
    """On the stream and over HTTP; without TLS, for the proxy is on this machine."""
    name, other = new_name(), new_name()
    through(behind, header[:5]).close()  # it has changed its mind
    through(behind, header).register(name, new_secret()).close()
    with Http(behind, source=PROXY) as http:
        http.send(header)
        assert http.post("/v1/identities", {"login": other}).json["created_from"] == "192.0.2.7"
        assert http.get(f"/v1/identities?login={name}", token=admin(http.server)).json["created_from"] == "192.0.2.7"
    behind.wait_log(f"event=account_made address=192.0.2.7 login={name}")


def test_limits_go_by_the_client_and_not_by_its_proxy(behind):
    other = V1.replace(b"192.0.2.7", b"192.0.2.8")
    clients = [through(behind, header).login() for header in (V1, V1, other, other)]
    through(behind, V1).expect_refusal("INVALID_MESSAGE")
    for client in clients:
        client.close()


def test_a_proxy_has_to_say_for_whom_it_comes(behind):
    """Or whoever is behind it could say so."""
    for said in (b'{"command":"LOGIN","username":"anonymous"}\n', V1[:20]):
        through(behind, said).expect_close()
    behind.wait_log("does not begin with a PROXY protocol header", msg="refused a connection from a proxy")
    behind.wait_log("timed out waiting for a complete PROXY protocol header", msg="refused a connection from a proxy")
    through(behind, V2.replace(b"\x21\x11", b"\x21\x12")).expect_close()  # UDP
    behind.wait_log("the PROXY protocol header is malformed", msg="refused a connection from a proxy")


def test_nobody_else_is_believed(behind):
    client = Client(behind.connect())
    client.send(V1)
    client.expect_refusal("INVALID_MESSAGE")
    behind.anonymous()

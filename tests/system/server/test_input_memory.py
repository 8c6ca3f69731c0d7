"""The memory of a server with thousands of clients that stall in the middle of a message."""

import contextlib
import socket
import ssl

import pytest
from herald_harness.clock import patience
from herald_harness.server import is_sanitized
from herald_harness.stalled import PATIENT, PROTOCOLS, TLS, add_users, await_all_read

MIB = 1 << 20
pytestmark = [pytest.mark.open,
              pytest.mark.skipif(is_sanitized(), reason="sanitizers keep freed memory; other stages run this without them")]


def stall_in_handshake(server, source):
    sock, output = socket.create_connection(("127.0.0.1", server.port), patience(), (source, 0)), ssl.MemoryBIO()
    with pytest.raises(ssl.SSLWantReadError):
        TLS.wrap_bio(ssl.MemoryBIO(), output).do_handshake()
    sock.sendall(output.read())
    assert sock.recv(1)
    return sock


@pytest.mark.parametrize("count, kind", [
    (120, "signed in"),
    *(pytest.param(1000, kind, marks=pytest.mark.long) for kind in ("signed in", "anonymous", "in the handshake")),
])
def test_stalled_clients_of_four_protocols_take_less_than_200_mib(start, count, kind):
    server = start(**PATIENT, shards=2)
    attacker, user = add_users(server, "ann", "bob")
    before = server.rss()
    for number in range(count):
        tls, source = number % 2 == 1, f"127.0.0.{2 + number // 2 % 4}"
        for protocol in PROTOCOLS:
            if tls and kind == "in the handshake":
                start.keep(stall_in_handshake(server, source))
                continue
            with contextlib.suppress(ConnectionError, ssl.SSLEOFError):  # It can be evicted while it still sends.
                start.keep(protocol(server, None if kind == "anonymous" else attacker, tls, source))
    await_all_read(server)
    grown = server.peak_rss() - before
    print(f"the server grew by {grown // MIB} MiB")
    assert grown < 200 * MIB
    for protocol in PROTOCOLS:
        for tls in (False, True):
            start.keep(protocol(server, user, tls, "127.0.0.9")).finish()


def test_input_behind_delayed_logins_stays_in_the_kernel(start):
    server = start(**PATIENT, login_failures=1, login_delay="1m", login_delay_max="1m", shards=1)
    assert not server.lets_in("nobody", "wrong")
    before = server.rss()
    clients = [server.client() for _ in range(400)]
    for client in clients:
        client.send_some(b'{"command":"LOGIN","username":"nobody","secret":"another"}\n' + b" " * 100_000, 0.01)
    server.anonymous().proves_to_stay()
    assert server.rss() - before < 8 * MIB
    for client in clients:
        assert client.quiet_now()

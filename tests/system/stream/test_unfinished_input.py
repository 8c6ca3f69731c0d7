"""Which connections keep their unfinished input when its memory runs out, and what the others are told."""

import json
import select

import pytest
from herald_harness import Http, Veil, eventually, frozen, new_secret
from herald_harness.clock import patience
from herald_harness.connection import wait_for
from herald_harness.http import basic
from herald_harness.stalled import (MAX_MESSAGE, PATIENT, PROTOCOLS, StalledHttp, StalledLdap, StalledTcp, activity_line,
                                    add_users, await_all_read, padded)

WARNING = "closing stalled connections because unfinished input has used up its memory"


def flood(server, count, user=None):
    """Adds `count` MiB of unfinished input after the server has read all earlier input."""
    await_all_read(server)
    for _ in range(count):
        client = server.client().login(*user) if user else server.client()
        client.send_some(b" " * MAX_MESSAGE)
    await_all_read(server)


def stall_every_protocol(start, server, user=None):
    return [start.keep(protocol(server, user, tls)) for protocol in PROTOCOLS for tls in (False, True)]


def test_unauthenticated_input_evicts_only_older_unauthenticated_input(start):
    server = start(**PATIENT, shards=2)
    signed_in = stall_every_protocol(start, server, *add_users(server, "ann"))
    anonymous = stall_every_protocol(start, server)
    idle = server.client()
    flood(server, 17)
    for client in anonymous:
        eventually(client.has_response, f"{type(client).__name__} is evicted")
        client.expect_eviction()
    for client in signed_in:
        client.finish()
    idle.login()
    start.keep(StalledTcp(server)).finish()
    server.wait_log(msg=WARNING)
    assert server.count_log(msg=WARNING) == 1


def test_signed_in_users_of_all_protocols_share_one_budget(start):
    server = start(**PATIENT, shards=2)
    [user] = add_users(server, "ann")
    clients = stall_every_protocol(start, server, user)
    flood(server, 65, user)
    for client in clients:
        if isinstance(client, StalledHttp) and not client.has_response():
            client.sock.sendall(client.rest)  # The refusal follows the body.
        eventually(client.has_response, f"{type(client).__name__} is evicted")
        client.expect_eviction()
    for protocol in PROTOCOLS:
        start.keep(protocol(server, user, tls=True, source="127.0.0.9")).finish()


def test_a_connection_that_keeps_sending_outlasts_newer_stalled_ones(start):
    server = start(**PATIENT)
    slow, line = server.anonymous(), activity_line(None, 100_000)
    slow.send_some(line[:-10])
    await_all_read(server)
    stalled = start.keep(StalledLdap(server))
    for offset in range(-10, -5):
        flood(server, 4)
        slow.send_some(line[offset:offset + 1])
    stalled.expect_eviction()
    slow.send(line[-5:] + b"\n")
    slow.hear()


def test_a_request_in_progress_gets_its_response_when_the_input_behind_it_is_evicted(start):
    server = start(**PATIENT)
    [user] = add_users(server, "ann")
    write, upload = start.keep(Http(server)), start.keep(Http(server))
    account = json.dumps({"login": "bob", "password": new_secret()})
    head = "HTTP/1.1\r\nHost: h\r\nContent-Type: application/json\r\nContent-Length:"
    with frozen(server, "hash"):  # Both requests wait for a password hash.
        write.send(f"POST /v1/identities {head} {len(account)}\r\n\r\n{account}GET /{'x' * 12000}")
        upload.send(f"POST /v1/activities {head} 500000\r\nAuthorization: {basic(user)}\r\n\r\n{' ' * 12000}")
        flood(server, 18)
    for http, status in (write, 201), (upload, 503):
        response = http.answer()
        assert (response.status, response.header("connection")) == (status, "close")
        http.ends()


def test_unfinished_tls_records_count(start):
    server = start(**PATIENT)
    hello, record = server.client(), server.client()
    hello.send(b"\x16\x03\x01\x30\x00\x01\x00\x2f\xfc")
    start.keep(Veil(record.sock.dup()))
    record.sock.setblocking(False)
    record.send(b"\x17\x03\x03\x40\x00")
    idle = server.client(veil={})
    flood(server, 17)
    hello.expect_close()
    record.expect_close()
    idle.login()


def hello_without_key():
    """Returns a ClientHello that offers X25519 but has no key, so that the server requests a second one."""
    extensions = bytes.fromhex("002b 0003 02 0304  000a 0004 0002 001d  000d 0004 0002 0403  0033 0002 0000")
    hello = b"\x03\x03" + bytes(32) + bytes.fromhex("00 0002 1301 01 00") + len(extensions).to_bytes(2) + extensions
    return b"\x16\x03\x01" + (len(hello) + 4).to_bytes(2) + b"\x01" + len(hello).to_bytes(3) + hello


def test_a_handshake_counts_only_while_one_of_its_messages_is_unfinished(start):
    server = start(**PATIENT)
    waiting, unfinished = server.client(), server.client()
    for client in (waiting, unfinished):
        client.send(hello_without_key())
        wait_for(client.sock, select.POLLIN, patience())
        assert client.sock.recv(4096).startswith(b"\x16")
    unfinished.send(b"\x16\x03\x03\x00\x04\x01\x02\x00\x00")  # A complete record announces 128 KiB.
    flood(server, 17)
    unfinished.expect_close()
    assert waiting.quiet_now()


def test_a_server_link_keeps_its_unfinished_message(start, dial):
    server = start(**PATIENT, announce_interval="1m")
    peer, listener = dial(server), server.anonymous()
    server.wait_log(msg="link up")
    peer.send_some(padded({"command": "ACTIVITY_BROADCAST", "activity": {"text": "PAD"}}, 500_000))
    flood(server, 17)
    server.wait_log(msg=WARNING)
    peer.send(b"\n")
    assert len(listener.hear()["text"]) > 499_000


def test_a_private_server_accepts_only_short_lines_before_a_login(start):
    server = start(**PATIENT, open="no")
    longest, too_long = server.client(), server.client()
    longest.send(padded({"command": "LOGIN", "username": "nobody", "secret": "wrong", "note": "PAD"}, 16384) + b"\n")
    longest.expect_refusal("LOGIN_FAILED")
    too_long.send(b" " * 16385)
    assert "log in first" in too_long.expect("INVALID_MESSAGE")["info"]


@pytest.mark.parametrize("veil", [None, {}], ids=["plain", "TLS"])
def test_a_large_message_behind_a_login_waits_for_the_password_check(start, veil):
    server = start(**PATIENT, open="no")
    [user] = add_users(server, "ann")
    client = server.client(veil=veil)
    client.send_some(json.dumps({"command": "LOGIN", "username": user[0], "secret": user[1]}).encode() + b"\n" +
                     activity_line(user, MAX_MESSAGE) + b"\n")
    client.expect("LOGIN_SUCCESS")
    assert len(client.hear()["text"]) > MAX_MESSAGE - 1000


def test_only_a_few_logins_with_huge_passwords_wait_at_a_time(start):
    server = start(**PATIENT, shards=1)
    user = server.register()
    clients = [server.client() for _ in range(6)]
    with frozen(server, "hash"):
        for client in clients[:5]:
            client.send_login(user[0], "x" * 100_000)
            await_all_read(server)
        clients[4].expect_close()
        clients[5].send_login(*user)
    clients[5].expect("LOGIN_SUCCESS")
    for client in clients[:4]:
        client.expect_refusal("LOGIN_FAILED")
    assert server.registers("verbose", "x" * 100_000) and server.lets_in("verbose", "x" * 100_000)

"""WebSocket and SSE connections with full sockets, with input that arrives in pieces, and while they are idle."""

import http.client
import json
import socket

import pytest
from herald_harness import Deadline, trusting
from herald_harness.websocket import PING, PONG, TEXT, WebSocket

BACKLOG = 600  # These messages take 9 MB, which is more than the buffers of a socket hold.
both_transports = pytest.mark.parametrize("tls", [None, trusting()], ids=["plaintext", "tls"])


def text_of(number):
    return chr(ord("a") + number % 26) * (number * 7919 % 30_000)


def publish_backlog(server, after_each=lambda number: None):
    publisher = server.anonymous()
    for number in range(BACKLOG):
        publisher.publish({"n": number, "text": text_of(number)})
        publisher.hear(n=number)
        after_each(number)


def assert_is_backlog(activities):
    for number in range(BACKLOG):
        assert next(activities) == {"n": number, "text": text_of(number), "authenticated_user": "anonymous"}


@both_transports
def test_pongs_never_split_a_message_of_a_slow_websocket(start, tls):
    server = start(tls="auto")
    slow = start.keep(WebSocket(server, tls=tls)).begun()
    publish_backlog(server, lambda number: slow.send(PING, b"%d" % number))

    def activities():
        while True:
            opcode, payload = slow.frame()
            if opcode == TEXT:
                slow.send(PING, b"again")
                yield json.loads(payload)["activity"]
            else:
                assert opcode == PONG and (payload.isdigit() or payload == b"again")
    assert_is_backlog(activities())


def subscribe_with_sse(start, server, version, tls):
    connection = start.keep(socket.create_connection(("127.0.0.1", server.http_port), timeout=Deadline().seconds))
    if tls:
        connection = start.keep(tls.wrap_socket(connection))
    connection.sendall(f"GET /v1/activities HTTP/{version}\r\nHost: localhost\r\n\r\n".encode())
    response = start.keep(http.client.HTTPResponse(connection))
    response.begin()
    assert response.chunked == (version == "1.1") and response.readline().startswith(b"id: ")
    return (json.loads(line[6:])["activity"] for line in response if line.startswith(b"data: "))


@pytest.mark.long
@both_transports
def test_slow_sse_subscribers_of_both_http_versions_receive_every_message(start, tls):
    server = start(tls="auto", shards=1)
    subscribers = [subscribe_with_sse(start, server, version, tls) for version in ("1.1", "1.0", "1.1")]
    publish_backlog(server)
    for activities in subscribers:
        assert_is_backlog(activities)


def test_frames_may_arrive_one_byte_at_a_time(start):
    """The server frees its parser between messages, and must not do so within a frame or between fragments."""
    server = start(shards=1)
    sender, other = (start.keep(WebSocket(server)).begun() for _ in range(2))
    text = json.dumps({"command": "ACTIVITY_MESSAGE", "username": "anonymous", "activity": {"text": "x" * 130}}).encode()
    mask = bytes(4)
    frames = (bytes([TEXT, 0x80 | 10]) + mask + text[:10] + bytes([0x80 | PING, 0x80]) + mask + bytes([0, 0x80]) + mask +
              bytes([0x80, 0x80 | 126, 0, len(text) - 10]) + mask + text[10:])
    for _ in range(2):
        for byte in frames:
            sender.socket.sendall(bytes([byte]))
            other.send(PING)  # The same worker responds, so it reads each byte separately.
            while other.frame()[0] != PONG:
                pass
        assert sender.frame() == (PONG, b"")
        assert sender.heard()["text"] == "x" * 130


@pytest.mark.parametrize("tls, limit", [(None, 2000), (trusting(), 25_000)], ids=["plaintext", "tls"])
def test_an_idle_websocket_keeps_no_buffers(start, plain, monkeypatch, tls, limit):
    monkeypatch.setenv("HERALDD", str(plain / "heraldd"))
    server = start(tls="auto", shards=1, log_level="info")

    def open_websockets(count):
        for _ in range(count):
            websocket = start.keep(WebSocket(server, tls=tls, User_Agent="x" * 2000)).begun()
            websocket.send(PING)
            assert websocket.frame() == (PONG, b"")
    open_websockets(50)
    before = server.rss()
    open_websockets(400)
    assert (server.rss() - before) / 400 < limit

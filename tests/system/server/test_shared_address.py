"""Many users behind one IP address: failed sign-ins and the connection limits."""

from concurrent.futures import ThreadPoolExecutor

import pytest

from herald_harness import Http, Server, admin, new_name, new_secret, trusting
from herald_harness.accounts import make, patch, sign_in
from herald_harness.http import encode_request
from herald_harness.websocket import WebSocket

pytestmark = pytest.mark.open
GET = encode_request("GET", "/health/live")
FREE_FAILURES = 10


@pytest.fixture(scope="module")
def server(tmp_path_factory):
    """Each test uses its own address. Failures do not expire during a test."""
    server = Server(tmp_path_factory.mktemp("address") / "data", tls="auto", connections_per_address=4, http_idle_timeout="1h",
                    login_failures=1, login_delay="1h", login_delay_max="1h")
    yield server
    server.finish()


def guess(http):
    return sign_in(http, (new_name(), new_secret())).status


def idle(start, server, source, tls=None):
    http = start.keep(Http(server, source=source, tls=tls))
    assert http.get("/health/live").status == 200
    return http


def let_workers_finish(start, server):
    """A worker marks a connection as idle just after its response, and before it serves another connection."""
    for number in range(2):
        idle(start, server, f"127.0.3.{number + 1}").close()


@pytest.mark.parametrize("source, by_admin, session, extra", [
    ("127.0.1.1", True, True, 1), ("127.0.1.2", False, True, 0), ("127.0.1.3", True, False, 0)])
def test_only_the_first_session_of_an_account_from_an_admin_offsets_failures(server, source, by_admin, session, extra):
    token = admin(server)
    with Http(server, source=source) as http:
        assert [guess(http) for _ in range(FREE_FAILURES - 1)] == [401] * (FREE_FAILURES - 1)
        for _ in range(4):
            identity, (_, password) = make(http, token if by_admin else None)
            for login in new_name(), new_name():
                patch(http, identity, {"login": login}, token=token)
                response = sign_in(http, (login, password)) if session else http.get("/v1/read", user=(login, password))
                assert response.status in (200, 201)
        assert [guess(http) for _ in range(extra + 2)] == [401] * (extra + 1) + [429]


@pytest.mark.parametrize("source, secure", [("127.0.2.1", False), ("127.0.2.2", True)])
def test_a_new_connection_replaces_the_longest_idle_connection_of_its_address(start, server, source, secure):
    tls = trusting(server.directory / "tls_certificate.pem") if secure else None
    elsewhere = idle(start, server, "127.0.2.3")
    reused, oldest = idle(start, server, source, tls), idle(start, server, source, tls)
    let_workers_finish(start, server)
    assert reused.get("/health/live").status == 200
    newer = [idle(start, server, source, tls) for _ in range(3)]
    oldest.ends()  # With TLS, this requires a close_notify.
    assert [http.get("/health/live").status for http in (elsewhere, reused, *newer)] == [200] * 5


def test_connections_in_use_are_never_replaced(start, server):
    websocket = start.keep(WebSocket(server))
    websocket.begun()
    stream, arriving = idle(start, server, None), idle(start, server, None)
    assert stream.follow().status == 200
    arriving.send(GET[:10])
    unused = start.keep(Http(server, tls=trusting(server.directory / "tls_certificate.pem")))
    assert start.keep(Http(server)).answer().status == 503

    arriving.send(GET[10:])
    assert arriving.answer().status == 200
    make(unused)
    assert stream.event() is not None
    websocket.say({"n": 1})
    websocket.heard()


def test_max_connections_replaces_idle_connections_except_those_of_a_proxy(start):
    server = start(max_connections=2, forwarded_from="127.0.0.2", shards=1)
    proxy, browser = idle(start, server, "127.0.0.2"), idle(start, server, "127.0.0.3")
    assert proxy.get("/health/live").status == 200
    assert idle(start, server, "127.0.0.4").follow().status == 200
    browser.ends()
    assert start.keep(Http(server)).answer().status == 503
    assert proxy.get("/health/live").status == 200


@pytest.mark.long
def test_a_school_signs_in_with_typos_and_guessing_is_still_throttled(start):
    server = start(login_failures=None, connections_per_address=300, hash_queue=None, hash_threads=8, log_level="info")
    token = admin(server)

    def enrol(_):
        with Http(server, source="127.0.0.2") as http:
            return make(http, token)[1]

    def arrive(number):
        http = start.keep(Http(server))  # The browser leaves its connection open.
        login, password = pupils[number]
        if number % 20 < 3:
            assert sign_in(http, (login + "x", password) if number % 20 == 0 else (login, password + "x")).status == 401
        return sign_in(http, (login, password)).status

    with ThreadPoolExecutor(32) as pool:
        pupils = list(pool.map(enrol, range(1000)))
        assert list(pool.map(arrive, range(1000))) == [201] * 1000

    with Http(server) as http:
        for _ in range(70):
            if guess(http) == 429:
                return
            for _ in range(4):
                sign_in(http, pupils[0])
            sign_in(http, make(http)[1])
    pytest.fail("70 guesses were not throttled")

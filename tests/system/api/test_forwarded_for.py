"""The options `forwarded_from` and `address`. The tests play the proxy; test_reverse_proxies.py uses real ones."""

import signal

import pytest
from herald_harness import Http, Server, admin, eventually, new_name, new_secret

pytestmark = pytest.mark.open
PROXY, UNTRUSTED = "127.0.0.2", "127.0.0.3"
WARNING = "X-Forwarded-For is ignored"


@pytest.fixture(scope="module")
def server(tmp_path_factory):
    server = Server(tmp_path_factory.mktemp("forwarded") / "data", forwarded_from=f"{PROXY},10.0.0.0/8,fd00::/8",
                    address="https://example.org:443/apps/herald/")
    yield server
    server.finish()


def register(http, *lines):
    """Creates a user with one X-Forwarded-For header for each line."""
    body = f'{{"login":"{new_name("user")}"}}'
    headers = "".join(f"X-Forwarded-For: {line}\r\n" for line in lines)
    http.send(f"POST /v1/identities HTTP/1.1\r\nHost: herald\r\n{headers}Content-Type: application/json\r\n"
              f"Content-Length: {len(body)}\r\n\r\n{body}")
    return http.answer()


def test_each_request_has_the_rightmost_untrusted_address(server):
    cases = [
        (["192.0.2.1"], "192.0.2.1"),
        ([], PROXY),
        (["198.51.100.9, 192.0.2.2"], "192.0.2.2"),
        (["198.51.100.9,192.0.2.3 ,\t10.1.1.1,, fd00::1"], "192.0.2.3"),
        (["198.51.100.9", "192.0.2.4"], "192.0.2.4"),
        (["198.51.100.9, 192.0.2.5", "", "::ffff:10.1.1.1"], "192.0.2.5"),
        (["10.2.2.2, 10.1.1.1"], "10.2.2.2"),
        (["not an address, 192.0.2.6:51000"], "192.0.2.6"),
        (["2001:db8::7"], "2001:db8::7"),
        (["[2001:db8::8]:51000"], "2001:db8::8"),
        (["fe80::9%proxy0"], "fe80::9"),
        (["198.51.100.9, unknown"], PROXY),
        (["198.51.100.9, [, 10.1.1.1"], "10.1.1.1"),
        (["198.51.100.9, " + "1" * 5000], PROXY),
        ([","], PROXY)]
    with Http(server, source=PROXY) as http:
        assert [register(http, *lines).json["created_from"] for lines, _ in cases] == [client for _, client in cases]


def test_the_audit_log_has_each_client_that_uses_a_token(server):
    token = admin(server)
    with Http(server, source=PROXY) as http:
        for client in "192.0.2.10", "192.0.2.10", "192.0.2.11":
            assert http.get("/v1/groups", token=token, X_Forwarded_For=client).status == 200
    server.wait_log(r"event=token_used address=192\.0\.2\.11 ")
    assert server.count_log(r"event=token_used address=192\.0\.2\.10 ") == 1


def test_a_client_that_bypasses_the_proxy_gets_no_path(server):
    user = {"login": new_name("user"), "password": new_secret()}
    with Http(server) as http:
        created = http.post("/v1/identities", user)
        assert created.header("location").startswith("/v1/identities/")
        assert http.post("/v1/sessions", user, Origin="http://herald").header("set-cookie").endswith("; Path=/")
        public = http.post("/v1/sessions", user, Origin="https://example.org")
        assert public.header("set-cookie").endswith("; Path=/apps/herald/; Secure")
        assert http.post("/v1/sessions", user, Origin="https://example.org.test").status == 403
        link = http.request("POST", created.header("location") + "/links", token=admin(server))
        assert link.json["address"].startswith("https://example.org:443/apps/herald/#link=")


def test_limits_apply_to_clients_and_not_to_the_proxy(start):
    server = start(forwarded_from=PROXY, connections_per_address=1, registers_per_minute=1)
    connections = [start.keep(Http(server, source=PROXY)) for _ in range(3)]
    clients = "192.0.2.1", "192.0.2.2", "192.0.2.1"
    assert [register(http, client).status for http, client in zip(connections, clients)] == [201, 201, 429]
    assert start.keep(Http(server, source=UNTRUSTED)).follow().status == 200
    assert start.keep(Http(server, source=UNTRUSTED)).answer().status == 503
    assert server.count_log(WARNING) == 0


def test_an_untrusted_peer_is_ignored_with_one_warning_until_it_is_listed(start, tmp_path):
    conf = tmp_path / "herald.conf"
    conf.write_text(f"forwarded_from = {PROXY}\n")
    server = start("-c", conf)
    for _ in range(3):
        with Http(server, source=UNTRUSTED) as http:
            assert register(http, "192.0.2.1").json["created_from"] == UNTRUSTED
    server.wait_log(r"event=account_made", count=3)
    assert server.wait_log(WARNING).fields["peer"] == UNTRUSTED and server.count_log(WARNING) == 1
    conf.write_text(f"forwarded_from = {UNTRUSTED}\n")
    server.signal(signal.SIGHUP)
    with Http(server, source=UNTRUSTED) as http:
        eventually(lambda: register(http, "192.0.2.1").json["created_from"] == "192.0.2.1", "the new list applies")

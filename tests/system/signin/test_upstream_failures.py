"""An upstream provider that fails, hangs or refuses the secret: the problem `provider`, and the bounds of the queue."""

import selectors
import signal

import pytest
from herald_harness import Http, eventually
from herald_harness.clock import Deadline
from herald_harness.http import control, encode_request
from herald_harness.openid import SAME_ORIGIN, Provider
from herald_harness.places import FakeTime
from herald_harness.server import is_sanitized
from herald_harness.upstream import CHECK_CODE, DISCOVERY, TOKEN, MockProvider, ask_proof, get_callback, get_proof, post

RUNNING, QUEUED = 32, 256


@pytest.fixture
def provider(start):
    return start.keep(MockProvider())


def cause(server):
    """Returns the cause of the problem `provider`, or an empty text."""
    problems = control(server, command="status")["status"].get("problems", [])
    return "".join(problem["cause"] for problem in problems if problem["name"] == "provider")


def await_cause(server, words):
    eventually(lambda: words in cause(server), lambda: f"the problem says {words}, and not: {cause(server)}", 40)


def await_no_problem(server):
    eventually(lambda: not cause(server), lambda: f"the problem clears: {cause(server)}", 40)


def checks(provider):
    return sum(fields.get("code") == CHECK_CODE for _, fields in list(provider.requests))


def challenge(server):
    return post(server, "/v1/challenges", {"kind": "provider"})


def test_a_failed_discovery_is_named_in_the_status_the_log_and_the_response(start, provider):
    provider.document = {"issuer": provider.issuer + "/"}
    server = start(**provider.options())
    await_cause(server, f"the option provider must equal the issuer in the discovery document, which is {provider.issuer}/")
    server.wait_log("problem=provider .*must equal the issuer")
    assert (challenge(server).code, challenge(server).json["detail"]) == ("provider_unavailable", cause(server))
    provider.document = {}
    for status, body, words in [(404, b"", "status 404"), (200, b"{", "JSON"), (200, b" " * 65537, "64 KiB")]:
        provider.fail(DISCOVERY, status=status, body=body)
        eventually(lambda words=words: words in challenge(server).json["detail"], f"a challenge says {words}")
        assert words in cause(server)
    provider.recover()
    eventually(lambda: challenge(server).status == 201, "a challenge succeeds")  # A failing check may still be running.
    await_no_problem(server)


def await_check(server, provider):
    """Waits until a check has ended that began after this call. A reload asks for a check, and checks never overlap."""
    for _ in range(2):
        before = provider.count(DISCOVERY)
        server.signal(signal.SIGHUP)
        eventually(lambda before=before: provider.count(DISCOVERY) > before, "a check begins")


@pytest.mark.parametrize("code_first", [False, True])
def test_no_code_of_a_visitor_raises_the_problem(start, provider, code_first):
    provider.checks_code_first = code_first
    server = start(**provider.options())
    await_check(server, provider)
    respond = provider.respond
    # A provider that checks the code first does not look at the client of a wrong code.
    for reply in [(401, {"error": "unauthorized_client" if code_first else "invalid_client"}), (500, b""), (200, b"{"),
                  (400, {"error": "invalid_grant"})]:
        provider.respond = lambda *request, reply=reply: reply if request[2].get("code") == "crafted" else respond(*request)
        assert post(server, "/v1/proofs", get_callback(server, provider, "eve") | {"code": "crafted"}).status in (401, 503)
    await_check(server, provider)
    assert post(server, "/v1/proofs", get_callback(server, provider, "eve") | {"state": "crafted"}).status == 401
    provider.fail(TOKEN, status=429)  # Visitors can also provoke the provider's rate limit.
    for _ in range(3):  # The third check begins after the first one has ended.
        before = checks(provider)
        assert ask_proof(server, provider, "eve").status == 503
        eventually(lambda before=before: checks(provider) > before, "the server checks the provider itself")
    assert server.count_log("problem=provider") == 0 and not cause(server)


def test_a_refused_secret_raises_the_problem_until_a_reload_brings_the_new_one(start, provider):
    server = start(**provider.options())
    get_proof(server, provider, "ann")
    old, provider.secret = provider.secret, "a new secret & more"
    response = ask_proof(server, provider, "ann")
    assert response.code == "provider_unavailable" and "provider_secret_file" in response.json["detail"]
    server.wait_log("provider_secret_file", msg="a sign-in through the provider failed")
    await_cause(server, "provider_secret_file")
    provider.secret_file.write_text(provider.secret)
    server.signal(signal.SIGHUP)
    await_no_problem(server)
    get_proof(server, provider, "ann")
    assert old not in server.log_text() and provider.secret not in server.log_text()


@pytest.mark.parametrize("remedy", ["reload", "sign_in"])
def test_a_sign_in_reveals_a_refused_secret_that_the_check_cannot_see(start, provider, remedy):
    provider.checks_code_first = True
    server = start(**provider.options())
    old, provider.secret = provider.secret, "a new secret"
    assert post(server, "/v1/proofs", get_callback(server, provider, "eve") | {"code": "wrong"}).status == 401
    await_check(server, provider)
    assert not cause(server)
    assert ask_proof(server, provider, "ann").status == 503
    await_cause(server, "provider_secret_file")
    await_check(server, provider)  # Neither a check nor a reload of the same secret clears the problem.
    assert cause(server) and server.count_log("problem=provider", msg="problem resolved") == 0
    if remedy == "reload":
        provider.secret_file.write_text(provider.secret)
        server.signal(signal.SIGHUP)
    else:
        provider.secret = old
        get_proof(server, provider, "ann")
    await_no_problem(server)


def test_a_reload_does_not_send_the_secret_of_the_next_provider_to_the_present_one(start, provider, tmp_path):
    options, file = provider.options(), tmp_path / "herald.conf"
    file.write_text(f"provider = {options.pop('provider')}\n")
    server = start("-c", file, **options)
    provider.secret_file.write_text("the next provider's secret")
    server.reconfigure(file, "provider = http://127.0.0.1:1\n")
    get_proof(server, provider, "ann")


def test_only_a_trusted_certificate_gets_the_secret(start):
    provider = start.keep(MockProvider(tls=True))
    server = start(**provider.options())
    assert "the provider's certificate is not trusted" in challenge(server).json["detail"]
    assert provider.requests == []
    get_proof(start(**provider.options(), env={"SSL_CERT_FILE": str(provider.certificate)}), provider, "ann")


@pytest.mark.long
@pytest.mark.parametrize("path", [DISCOVERY, TOKEN])
def test_the_problem_clears_by_itself_without_any_visitor(start, provider, path):
    provider.fail(path)
    server = start(**provider.options())
    await_cause(server, "status 503")
    provider.recover()
    await_no_problem(server)


@pytest.mark.long
def test_the_discovery_document_is_fetched_again_after_an_hour(start, provider, tmp_path, plain, monkeypatch):
    monkeypatch.setenv("HERALDD", str(plain / "heraldd"))
    clock = FakeTime(tmp_path)
    server = start(**provider.options(), env=clock.env)
    eventually(lambda: checks(provider), "the first check")
    provider.document = {"authorization_endpoint": provider.issuer + "/moved"}
    clock.set_for(Provider(server), 50 * 60)
    assert "/authorize?" in challenge(server).json["location"]
    clock.set_for(Provider(server), 61 * 60)
    assert "/moved?" in challenge(server).json["location"]


def test_a_renewal_does_not_lead_to_a_provider_that_is_down(start, provider):
    server = start(**provider.options(lapse="10s"))
    site = Provider(server)
    headers = SAME_ORIGIN | {"Cookie": site.sign_in(site.add_user())}

    def renew():
        return post(server, "/v1/challenges", {"kind": "provider", "mode": "silent"}, headers=headers).status
    assert renew() == 201
    provider.fail()
    eventually(lambda: renew() == 503, "the server notices the outage")
    assert cause(server)
    provider.recover()
    eventually(lambda: renew() == 201, "a renewal succeeds")


def send_proofs(start, server, body, count):
    """Sends the requests from several addresses, because each address may have only 60 in progress."""
    connections = [start.keep(Http(server, source=f"127.0.0.{2 + number // 50}")) for number in range(count)]
    for http in connections:
        http.send(encode_request("POST", "/v1/proofs", body))
    return connections


def test_a_hanging_provider_has_a_bounded_queue_and_delays_neither_other_requests_nor_the_shutdown(start, provider):
    server = start(**provider.options(), drain_timeout="60s")
    get_proof(server, provider, "ann")
    body = get_callback(server, provider, "ann") | {"code": "%" * 4096}
    user, before = server.register(), server.rss()
    provider.hang(TOKEN)
    waiting = send_proofs(start, server, body, RUNNING + QUEUED + 1)
    with selectors.DefaultSelector() as selector:
        for http in waiting:
            selector.register(http.sock, selectors.EVENT_READ, http)
        (refused, _), = selector.select(Deadline().seconds)
    waiting.remove(refused.data)
    response = refused.data.answer()
    assert (response.code, "too many sign-ins" in response.json["detail"]) == ("provider_unavailable", True)
    eventually(lambda: provider.count(TOKEN) == 1 + RUNNING, "32 requests reach the provider")
    assert is_sanitized() or server.rss() - before < 8 << 20
    assert challenge(server).status == 201 and server.lets_in(*user)
    for http in waiting[::2]:
        http.close()
    server.stop()
    assert all("the server is stopping" in http.answer().json["detail"] for http in waiting[1::2])
    assert provider.count(TOKEN) == 1 + RUNNING


@pytest.mark.long
def test_requests_to_a_hanging_provider_time_out_and_free_the_places_of_clients_that_left(start, provider):
    server = start(**provider.options())
    body = get_callback(server, provider, "ann")
    provider.hang(TOKEN)
    first, = send_proofs(start, server, body, 1)
    eventually(lambda: provider.count(TOKEN), "the first request reaches the provider")
    for http in send_proofs(start, server, body, RUNNING + QUEUED - 1):
        http.close()
    assert "did not respond within 10 seconds" in first.answer().json["detail"]
    await_cause(server, "did not respond")
    provider.recover()
    await_no_problem(server)
    assert {http.answer().status for http in send_proofs(start, server, body | {"code": "wrong"}, 40)} == {401}
    get_proof(server, provider, "ann")

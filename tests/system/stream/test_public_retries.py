"""A public message is published once, however often its POST is repeated with the same Idempotency-Key."""

import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor

import pytest
from herald_harness import Deadline, Http
from herald_harness.cursors import Listener
from herald_harness.example_clients import SECRET, Handler, School, Site, run_node
from herald_harness.server import ROOT


def post(server, user, body, key):
    with Http(server) as http:
        return http.post("/v1/activities", body, user=user, Idempotency_Key=key)


def received_until_now(listener):
    """Returns the messages that the listener has not read yet."""
    listener.says("end")
    received = []
    while (message := listener.expect("ACTIVITY_BROADCAST"))["activity"].get("n") != "end":
        received.append(message)
    return received


def test_a_repeated_post_returns_the_first_name_and_publishes_nothing(start):
    server = start()
    ann, bob, listener = server.register(), server.register(), Listener(server)
    assert post(server, ann, [], "k").status == 400  # A refused message does not use up its key.
    with ThreadPoolExecutor(4) as pool:
        responses = list(pool.map(lambda _: post(server, ann, {"n": 1}, "k"), range(4)))
    assert [response.status for response in responses] == [202] * 4
    assert [response.header("idempotency-replayed") for response in responses].count("true") == 3
    assert post(server, ann, {"n": 2}, "k").code == "idempotency_key_reused"
    assert post(server, ann, {"n": 2}, "k" * 256).status == 400
    other = post(server, bob, {"n": 1}, "k")
    first, second = received_until_now(listener)
    assert all(response.json["name"] == first["name"] for response in responses) and other.json["name"] == second["name"]


class LosesOneResponse(Handler):
    """Forwards the first published message, but responds with 503."""

    def send_response_only(self, code, message=None):
        lose = code == 202 and not self.server.lost
        self.server.lost |= lose
        super().send_response_only(503 if lose else code, message)


@pytest.mark.parametrize("language", ["py", "js"])
def test_the_example_clients_retry_with_the_same_key(start, language):
    school, site = School(start), start.keep(Site())
    site.RequestHandlerClass, site.upstream, site.lost = LosesOneResponse, school.server.http_port, False
    listener, address = Listener(school.server), site.address + "/herald"
    if language == "js":
        run_node(school, 'await herald.signIn("mara", password); await herald.publish("once"); return 0;', address)
    else:
        script = f"from herald import Herald; Herald({address!r}, 'mara', {SECRET!r}).publish('once')"
        subprocess.run([sys.executable, "-B", "-c", script], cwd=ROOT / "examples", timeout=Deadline().seconds, check=True)
    assert site.lost and len(received_until_now(listener)) == 1

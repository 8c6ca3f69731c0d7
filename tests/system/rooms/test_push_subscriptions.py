"""The routes of Web Push, and the life of a subscription. Every server here can reach only the test's own push service."""

import contextlib
import copy
import threading
import time

import pytest
from herald_harness.accounts import HERE, cookie_of
from herald_harness.clock import eventually
from herald_harness.http import Http, encode_request
from herald_harness.openid import b64
from herald_harness.push import PushService, vapid_of
from herald_harness.receiver import HANG, refusal
from herald_harness.room_delivery import request
from herald_harness.rooms import School
from herald_harness.server import run

ADDRESS = "https://chat.example.org"


@pytest.fixture
def service(start):
    return start.keep(PushService())


@pytest.fixture
def school(start, service):
    return School(start(push_origins=service.origin, address=ADDRESS), {}, "ann", "bo")


def features(server):
    with Http(server) as http:
        return http.get("/v1/features").json["features"]


@pytest.mark.quick
def test_a_test_notification_is_encrypted_and_signed(school, service):
    assert "push" in features(school.server)
    phone = service.device().sign_in(school.server, school["ann"].user)
    assert phone.request("POST", "/v1/push/test").code == "subscription_absent"
    assert "GET /v1/push" in phone.request("PUT", "/v1/push", phone.subscription).json["detail"]
    key = phone.request("GET", "/v1/push").json["key"]
    padded = {name: value + "=" * (-len(value) % 4) for name, value in phone.subscription["keys"].items()}
    assert phone.request("PUT", "/v1/push", phone.subscription | {"keys": padded, "expirationTime": None}).status == 204
    assert [phone.request("POST", "/v1/push/test").json for _ in range(2)] == [{"status": 201}] * 2
    assert phone.pushes() == [{"title": "Herald", "body": "Notifications work on this device.", "url": f"{ADDRESS}/#stream",
                               "tag": "test", "id": 0}] * 2

    first, second = phone.requests()
    assert [first.headers[name] for name in ("content-encoding", "ttl", "urgency")] == ["aes128gcm", "86400", "high"]
    signer, claims = vapid_of(first)
    assert signer == key == phone.request("GET", "/v1/push").json["key"]
    assert claims == {"aud": service.origin, "sub": ADDRESS, "exp": pytest.approx(time.time() + 12 * 3600, abs=600)}
    assert first.headers["authorization"] == second.headers["authorization"] and first.body != second.body

    for query in "", "?endpoint=true":
        assert phone.request("GET", f"/v1/push{query}").json == {"key": key, "endpoint": phone.subscription["endpoint"]}
    assert phone.request("GET", "/v1/push?endpoint=maybe").status == 400

    service.replies += [refusal(403, '{"reason":"BadJwtToken"}'), 403, 410]
    assert phone.request("POST", "/v1/push/test").json["error"] == 'the receiver responded with status 403: "BadJwtToken"'
    assert phone.request("POST", "/v1/push/test").json == {"status": 403, "error": "the receiver responded with status 403"}
    assert phone.request("POST", "/v1/push/test").json["status"] == 410
    eventually(lambda: not phone.is_subscribed(), "the subscription is removed")
    assert phone.path not in school.server.log_text()
    assert phone.request("GET", "/v1/push?endpoint=true").json == {"key": key}


def test_invalid_subscriptions_are_refused(start, school, service):
    other = start.keep(PushService())
    phone = service.subscribe(school.server, school["ann"].user)
    good, keys = phone.subscription, phone.subscription["keys"]
    for endpoint in (other.url("/x"), service.origin, f"{service.origin}@127.0.0.1:{other.port}/x", service.url("/a b"),
                     service.url("/é"), service.url("/a\0"), "", service.url("/").ljust(2049, "x")):
        response = phone.request("PUT", "/v1/push", good | {"endpoint": endpoint})
        assert (response.status, response.json["field"]) == (422, "endpoint"), endpoint
    assert "2048" in response.json["detail"]
    for bad in (None, "keys", {}, keys | {"auth": b64(bytes(15))}, keys | {"auth": "!" * 22}, keys | {"more": ""},
                keys | {"p256dh": b64(b"\4" + bytes(64))}, keys | {"p256dh": keys["p256dh"][:-4]}):
        response = phone.request("PUT", "/v1/push", good | {"keys": bad}, check=False)
        assert (response.status, response.json["field"]) == (422, "keys"), bad
    assert phone.is_subscribed() and len(phone.requests()) == 1 and not other.requests
    assert phone.request("PUT", "/v1/push", good | {"endpoint": service.url("/").ljust(2048, "x")}).status == 204

    short = service.device().sign_in(school.server, school["ann"].user, keep=False)
    response = short.request("PUT", "/v1/push", short.subscription)
    assert response.status == 403 and "Keep me signed in" in response.json["detail"]
    for method, path, body in (("GET", "/v1/push", None), ("PUT", "/v1/push", good), ("DELETE", "/v1/push", None),
                               ("POST", "/v1/push/test", None)):
        assert request(school, "ann", method, path, body).status == 401
        assert request(school, None, method, path, body, token=school.token).status == 401


@pytest.mark.open
def test_an_endpoint_belongs_to_the_last_session_that_sent_it(school, service):
    phone = service.subscribe(school.server, school["ann"].user)
    earlier = service.device()
    earlier.server, earlier.cookie = phone.server, phone.cookie
    phone.sign_in(school.server, school["bo"].user).subscribe()
    assert phone.is_subscribed() and not earlier.is_subscribed()

    with Http(school.server) as http:
        def commits():
            return [line for line in http.get("/metrics").body.decode().splitlines() if line.startswith("herald_proposals_")]
        before = commits()
        phone.subscribe()
        assert commits() == before
        assert [phone.request("DELETE", "/v1/push").status for _ in range(2)] == [204, 204]
        assert commits() != before and not phone.is_subscribed()


@pytest.mark.parametrize("login, keep, kept", [("ann", True, True), ("ann", False, False), ("bo", True, False)])
def test_a_new_sign_in_in_the_same_browser_takes_over_or_removes_the_subscription(school, service, login, keep, kept):
    phone = service.subscribe(school.server, school["ann"].user)
    earlier = copy.copy(phone)
    body = {"login": login, "password": school[login].user[1], "keep": keep}
    phone.cookie = cookie_of(phone.request("POST", "/v1/sessions", body))
    assert phone.is_subscribed() == kept
    # The browser has lost the earlier cookie, so signing out could not end a subscription of that session.
    assert not earlier.is_subscribed()


@pytest.mark.long
def test_a_user_has_one_test_notification_in_progress(school, service):
    phone, other = (service.subscribe(school.server, school[login].user) for login in ("ann", "bo"))
    service.replies.append(HANG)
    slow = threading.Thread(target=phone.is_subscribed)
    slow.start()
    service.wait()
    response = phone.request("POST", "/v1/push/test")
    assert response.status == 429 and "1 test notification" in response.json["detail"]
    assert other.is_subscribed()
    service.release()
    slow.join()
    service.close()
    assert phone.request("POST", "/v1/push/test").json == {"error": "the receiver cannot be reached"}


@pytest.mark.long
def test_a_node_has_32_test_notifications_in_progress_which_outlast_their_clients(start, service):
    logins = [f"user{number}" for number in range(33)]
    school = School(start(push_origins=service.origin), {}, *logins)
    *phones, last = (service.subscribe(school.server, school[login].user) for login in logins)
    service.status = HANG
    with contextlib.ExitStack() as connections:
        for phone in phones:
            http = connections.enter_context(Http(school.server))
            http.send(encode_request("POST", "/v1/push/test", headers=HERE, Cookie=phone.cookie))
        service.wait(32)
        response = last.request("POST", "/v1/push/test")
        assert response.status == 429 and "a server 32" in response.json["detail"]
    school.server.stop()  # The requests to the push service still hang.


@pytest.mark.long
def test_the_option_is_checked_again_when_sending_and_can_turn_push_off(start, school, service):
    phone = service.subscribe(school.server, school["ann"].user)
    phone.server.stop()
    phone.server = start.restart(phone.server, push_origins=start.keep(PushService()).origin)
    assert "push_origins" in phone.request("POST", "/v1/push/test").json["error"]
    phone.server.stop()
    phone.server = start.restart(phone.server, push_origins="")
    assert "push" not in features(phone.server)
    assert phone.request("GET", "/v1/push").code == phone.request("PUT", "/v1/push", phone.subscription).code == "push_off"
    assert phone.request("POST", "/v1/push/test").code == "push_off"
    assert phone.request("DELETE", "/v1/push").status == 204 and not service.requests
    refused = run("--check", push_origins=f"{service.origin}/path")
    assert refused.returncode != 0 and "push_origins contains an invalid origin" in refused.stderr

"""An admin user can revoke an admin token over HTTP, with the same effects as `herald admin token revoke`."""

import uuid

import pytest
from herald_harness import eventually
from herald_harness.cluster import Cluster, needs_etcd
from herald_harness.factors import ADDRESS, Site, refusal
from herald_harness.places import WallClock
from herald_harness.signups import Link
from herald_harness.webhooks import listed


@pytest.fixture
def site(start):
    return Site(start(address=ADDRESS, log_level="info"), ADDRESS)


def add_token(site):
    token = site.control("token_add", label="laptop")
    return token | {"path": f"/v1/admin-tokens/{token['id']}"}


def works(site, token):
    return site.request("GET", "/v1/admin-tokens", token=token["token"]).status == 200


def test_only_an_admin_user_revokes_a_token(site):
    user, admin, token = site.add_user(), site.add_admin(), add_token(site)
    session = site.sign_in(admin)
    access_token = site.tokens(site.add_app(stream=True), session, scope="openid stream")["access_token"]
    refused = {
        "a user": {"user": user.basic},
        "another token": {"token": site.admin},
        "the token itself": {"token": token["token"]},
        "a scoped token": {"token": site.control("scoped_token_add", label="probe", scopes=["metrics", "backup"])["token"]},
        "the control socket's token": {"token": site.control("local_token")["token"]},
        "an admin's application": {"token": access_token},
        "an admin's app password": {"user": (admin.login, site.add(admin, session, "app_password", label="Mail")["password"])},
        "another site's page": {"Cookie": session, "Origin": "https://other.example"},
    }
    assert site.request("DELETE", token["path"]).status == 401
    for sender, credentials in refused.items():
        assert site.request("DELETE", token["path"], **credentials).status == 403, sender
    assert site.send(site.sign_in(user), "DELETE", token["path"]).status == 403
    assert works(site, token)
    assert site.send(session, "DELETE", token["path"]).status == 204
    assert not works(site, token)


def test_a_revocation_needs_a_recent_sign_in_and_any_required_second_factor(start, tmp_path):
    clock = WallClock(tmp_path)
    site = Site(start(address=ADDRESS, env=clock.env), ADDRESS)
    admin, token = site.add_admin(), add_token(site)
    session = site.sign_in(admin)
    clock.jump(11 * 60)
    response = site.send(session, "DELETE", token["path"])
    assert response.status == 401 and "last ten minutes" in response.json["detail"]
    assert site.request("PUT", "/v1/settings/herald.admin_second_factor", b"on", user=admin.basic).status == 201
    response = site.send(site.sign_in(admin), "DELETE", token["path"])
    assert response.status == 403 and "second factor" in response.json["detail"]
    assert works(site, token)


@pytest.mark.parametrize("way", ["http", "command"])
def test_a_revocation_ends_what_the_token_created_and_is_audited(site, way):
    admin, user, token = site.add_admin(), site.add_user(), add_token(site)
    holder = {"token": token["token"]}
    signup = Link(site, by=holder)
    link = site.request("POST", f"/v1/identities/{user.uuid}/links", **holder).json["address"].rpartition("=")[2]
    webhook = {"name": "archive", "to": site.add_group()["name"], "url": "http://127.0.0.1:1/unused"}
    assert site.request("POST", "/v1/webhooks", webhook, **holder).status == 201

    def states():
        return signup.check().status, site.request("POST", "/v1/links/check", {"link": link}).status < 300, \
            bool(listed(site, "archive").get("paused"))

    assert states() == (200, True, False)
    if way == "http":
        assert site.request("DELETE", token["path"], user=admin.basic).status == 204
    else:
        site.control("token_revoke", id=token["id"])
    assert states() == (403, False, True) and not works(site, token)
    entry = site.server.wait_log("event=token_revoked").fields
    assert (entry["id"], entry.get("by")) == (token["id"], admin.login if way == "http" else None)


def test_an_absent_token_is_not_found_and_a_reused_key_still_revokes(site):
    admin, tokens = site.add_admin(), [add_token(site), add_token(site)]
    for token in tokens:
        assert site.request("DELETE", token["path"], user=admin.basic, Idempotency_Key="same").status == 204
        assert not works(site, token)
    for absent in tokens[0]["id"], uuid.uuid4(), "laptop":
        assert refusal(site.request("DELETE", f"/v1/admin-tokens/{absent}", user=admin.basic))[:2] == (404, "token_absent")
    assert site.server.count_log("event=token_revoked") == 2


@pytest.mark.long
@needs_etcd
def test_a_revocation_reaches_every_node(start, tmp_path):
    cluster = Cluster.of_three(start, tmp_path)
    site = Site(cluster.members[0])
    admin, token = site.add_admin(), add_token(site)
    nodes = [site.at(node) for node in cluster.members]
    assert all(works(node, token) for node in nodes)
    assert nodes[1].request("DELETE", token["path"], user=admin.basic).status == 204
    eventually(lambda: not any(works(node, token) for node in nodes), "no node accepts the token")

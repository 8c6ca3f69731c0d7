"""OpenID Connect on three nodes: each step of a flow at another node, and what remains without quorum."""

import itertools
from concurrent.futures import ThreadPoolExecutor
from dataclasses import replace

import pytest
from herald_harness import Http, control, eventually, new_name
from herald_harness.cluster import Cluster, needs_etcd
from herald_harness.later import later
from herald_harness.freezer import frozen
from herald_harness.http import encode_request, metrics
from herald_harness.network import network
from herald_harness.openid import SAME_ORIGIN, Provider, error_of, key_id
from herald_harness.places import WallClock
from herald_harness.replicas import await_equal_tables
from herald_harness.server import run
from herald_harness.survival import Surviving

ISSUER = "https://id.example.org"

pytestmark = needs_etcd


@pytest.fixture
def three(start, tmp_path):
    """Returns the cluster, and the provider as it is reached through each node."""
    cluster = Cluster.of_three(lambda **options: start(address=ISSUER, **options), tmp_path)
    cluster.await_ready()  # A node can be without quorum for a moment while it becomes a voter.
    first = Provider(cluster.members[0], ISSUER)
    return cluster, [first.at(node) for node in cluster.members]


def test_every_node_accepts_at_once_what_another_node_has_issued(three):
    _, nodes = three
    user = nodes[0].add_user()
    nodes[0].add_app()
    with ThreadPoolExecutor(3) as pool:
        sets = list(pool.map(Provider.keys, nodes))
    assert len(sets[0]) == 1 and sets == [sets[0]] * 3
    for a, b, c in itertools.permutations(nodes):
        app = a.add_app(public=True)
        request = b.pending(b.authorize(app))
        code = a.returned(app, a.proceed(request, c.sign_in(user))["location"])["code"]
        tokens = b.redeem(app, code).json
        assert c.accepts(tokens) and a.verify(tokens["id_token"])["sub"] == user.uuid
        for node in (a, b, c):
            tokens = node.refresh(app, tokens).json
        assert error_of(c.redeem(app, code)) == error_of(a.redeem(app, code)) == "invalid_grant"
        assert not a.accepts(tokens)

    app, cookie = nodes[0].add_app(), nodes[0].sign_in(user)
    request = nodes[1].pending(nodes[1].authorize(app, response_mode="form_post"))
    form = nodes[2].request("GET", nodes[0].proceed(request, cookie)["location"].removeprefix(ISSUER), Cookie=cookie)
    assert nodes[1].redeem(app, nodes[2].posted(app, form)["code"]).status == 200
    code = nodes[1].code(app, cookie)
    with ThreadPoolExecutor(3) as pool:
        assert sum(pool.map(lambda node: node.redeem(app, code).status == 200, nodes)) <= 1
    chief = nodes[0].add_admin()
    new, = nodes[0].request("POST", "/v1/keys", {"now": True}, user=(chief.login, chief.password)).json["keys"]
    tokens = nodes[1].redeem(app, nodes[0].code(app, cookie)).json
    assert key_id(tokens["id_token"]) == new["kid"] and nodes[2].verify(tokens["id_token"]) and nodes[2].accepts(tokens)


@pytest.mark.long
def test_any_node_repeats_a_lost_refresh_and_an_outage_does_not_end_the_grant(start, tmp_path):
    clock = WallClock(tmp_path)
    cluster = Cluster.of_three(lambda **options: start(address=ISSUER, env=clock.env, **options), tmp_path)
    cluster.await_ready()
    first = Provider(cluster.members[0], ISSUER)
    nodes = [first.at(node) for node in cluster.members]
    app = first.add_app(public=True)
    tokens = first.tokens(app, first.sign_in(first.add_user()))
    for number, node in enumerate(nodes):
        clock.jump(35 * number)
        assert node.refresh(app, tokens).status == 200
    clock.jump(105)
    with ThreadPoolExecutor(6) as pool:
        raced = list(pool.map(lambda node: node.refresh(app, tokens).json, nodes * 2))
    await_equal_tables(cluster)
    assert all(first.post("/oauth/introspect", app, token=one["refresh_token"]).json["active"] for one in raced)
    for number in range(3):
        cluster.kill(number)
    clock.jump(140)
    restarted = first.at(cluster.back(0))
    assert error_of(restarted.refresh(app, tokens), 503) == "temporarily_unavailable"
    cluster.back(1)
    latest, = eventually(lambda: (response := restarted.refresh(app, tokens)).status != 503 and [response], "quorum returns")
    assert restarted.accepts(latest.json)
    assert error_of(restarted.refresh(app, raced[0])) == "invalid_grant" and not restarted.accepts(latest.json)


def test_unknown_credentials_write_nothing_to_the_replicated_log(start, tmp_path):
    cluster = Cluster(lambda **options: start(address=ISSUER, **options), tmp_path)
    cluster.found()
    cluster.await_ready()
    site = Provider(cluster.members[0], ISSUER)
    app = site.add_app()
    site.keys()

    def batches():
        return int(metrics(site.server).split("\nherald_batches_total ")[1].split()[0])

    def writes_nothing():
        """The node also writes an empty batch now and then by itself."""
        before = batches()
        assert site.keys()
        assert site.request("GET", "/v1/groups", token="unknown").status == 401
        assert site.request("GET", "/v1/groups", user=(new_name(), "wrong")).status == 401
        assert site.request("GET", "/v1/identities", token=site.admin, Herald_Consistency="linearizable").status == 200
        assert site.request("POST", "/v1/sessions", {"link": "unknown", "password": "a new password"},
                            headers=SAME_ORIGIN).status in (401, 422)
        assert error_of(site.redeem(replace(app, secret="wrong"), "code"), 401) == "invalid_client"
        return batches() == before
    assert any(writes_nothing() for _ in range(3))


@pytest.mark.long
def test_a_node_that_does_not_know_the_application_yet_ends_the_session_at_logout(start, tmp_path):
    cluster = Cluster.of_three(lambda **options: start(address=ISSUER, shards=1, **options), tmp_path)
    cluster.await_ready()
    first, lagging = Provider(cluster.members[0], ISSUER), cluster.members[2]
    cookie = first.sign_in(first.add_user())
    assert first.at(lagging).accepts(first.tokens(first.add_app(), cookie))  # It now has the keys.
    with Http(lagging) as browser:
        with frozen(lagging, "storage"):
            tokens = first.tokens(first.add_app(), cookie)
            browser.send(encode_request("GET", f"/oauth/logout?id_token_hint={tokens['id_token']}"))
            assert first.at(lagging).request("GET", "/health/live").status == 200  # The only worker has read the logout.
        assert browser.answer("GET").status == 200
    cluster.await_all_on()
    eventually(lambda: not first.is_signed_in(cookie) and not first.accepts(tokens), "the session has ended")


@pytest.mark.long
def test_without_quorum_existing_tokens_work_and_nothing_is_reported_as_invalid(three):
    cluster, nodes = three
    last = nodes[0]
    user = last.add_user()
    app, public, bot = last.add_app(), last.add_app(public=True), last.add_app(account=user.login)
    cookie = last.sign_in(user)
    tokens, rotating, ended = last.tokens(app, cookie), last.tokens(public, cookie), last.tokens(app, cookie)
    last.post("/oauth/revoke", app, token=ended["refresh_token"])

    def signs_in():
        returned = last.returned(app, last.authorize(app, cookie))
        return "code" in returned and nodes[1].redeem(app, returned["code"]).status == 200

    cluster.kill(2)
    eventually(signs_in, "two nodes sign a user in", 30)
    code = last.code(app, cookie)
    cluster.kill(1)
    eventually(lambda: last.returned(app, last.authorize(app, cookie)).get("error") == "temporarily_unavailable",
               "the node notices that it has no quorum", 30)
    assert last.posted(app, last.authorize(app, cookie, response_mode="form_post"))["error"] == "temporarily_unavailable"
    assert "#error=temporarily_unavailable&" in last.authorize(app, cookie, response_mode="fragment").header("location")
    assert last.accepts(tokens) and last.refresh(app, tokens).status == 200 and last.accepts(last.client_token(bot).json)
    assert last.verify(tokens["id_token"])
    for response in (last.redeem(app, code), last.refresh(public, rotating), last.refresh(app, ended), last.userinfo(ended),
                     last.post("/oauth/revoke", app, token=tokens["access_token"])):
        assert error_of(response, 503) == "temporarily_unavailable"
    held = last.sign_in(user)

    nodes[1] = last.at(cluster.back(1))
    eventually(signs_in, "quorum is back", 30)
    assert nodes[1].refresh(public, rotating).status == 200

    def authorized():  # On a busy machine, the node can briefly report no quorum again.
        response = last.authorize(app, held)
        return "temporarily_unavailable" not in response.header("location") and response

    pending = last.pending(eventually(authorized, "quorum stays"))
    assert last.is_signed_in(held) and last.proceed(pending, held)["step"] == "sign_in"


@pytest.mark.long
def test_a_node_that_knows_an_application_serves_the_keys_without_quorum(three):
    cluster, nodes = three
    nodes[0].add_app()
    cluster.kill(1)
    cluster.kill(2)
    eventually(lambda: not cluster.is_ready(cluster.members[0]), "the node notices that it has no quorum", 30)
    assert len(nodes[0].keys()) == 1


@pytest.mark.long
def test_nodes_report_different_addresses_once_an_application_exists(start, tmp_path):
    cluster = Cluster(start, tmp_path)
    provider = Provider(cluster.found(address=ISSUER), ISSUER)
    cluster.join(address="https://other.example.org")
    cluster.await_ready()

    def troubles():
        return [node.get("trouble", "") for node in cluster.status()["members"]]

    assert not any("option address" in trouble for trouble in troubles())
    eventually(lambda: control(provider.server, command="app_add", body={"name": "wiki", "everyone": True})["ok"], "it is added")
    eventually(lambda: "address is https://other.example.org" in troubles()[0], troubles)
    eventually(lambda: f"address is {ISSUER}" in troubles()[1], troubles)
    cluster.members[1].stop()
    cluster.back(1, address=ISSUER)
    eventually(lambda: troubles() == ["", ""], troubles, 30)


@pytest.mark.long
def test_a_joining_node_with_the_same_address_causes_no_warning(start, tmp_path):
    """A node reports to the cluster before it has a database and serves HTTP."""
    cluster = Cluster(start, tmp_path)
    provider = Provider(cluster.found(address=ISSUER), ISSUER)
    cluster.await_ready()
    provider.add_app()
    for _ in range(2):
        cluster.join(address=ISSUER)
        cluster.await_ready()
    for node in cluster.members:
        assert "option address" not in node.log_text()


@pytest.mark.long
def test_an_older_node_cannot_join_once_an_application_exists(start, tmp_path):
    cluster = Cluster(start, tmp_path)
    provider = Provider(cluster.found(address=ISSUER, program=later(tmp_path / "later")), ISSUER)
    cluster.await_ready()
    app, user = provider.add_app(), provider.add_user()
    refused = run(**cluster._options(), data=tmp_path / "old", join_file=cluster.token, seconds=60)
    assert refused.returncode == 1 and "newer Herald" in refused.stderr, refused.stderr
    assert provider.accepts(provider.tokens(app, provider.sign_in(user)))
    provider.add_app()


@pytest.mark.long
def test_revocations_from_both_sides_of_a_partition_hold_after_the_merge(start, tmp_path):
    with network(3) as machines:
        cluster = Surviving.founded(lambda **options: start(address=ISSUER, **options), tmp_path, machines)
        alone = Provider(cluster.members[0], ISSUER)
        other = alone.at(cluster.members[1])
        user = alone.add_user()
        deleted, replaced = ([alone.add_app(account=user.login) for _ in range(2)] for _ in range(2))
        kept = alone.add_app(account=user.login)
        restricted = [alone.add_app() for _ in range(3)]
        leaked, old_keys = alone.client_token(kept).json, alone.keys()
        cluster.await_same()
        cluster.cut_off(0)
        cluster.goes_on(0)
        eventually(lambda: cluster.is_ready(other.server), "the majority has a leader", 30)
        renewed = []
        for side, gone, changed in zip((alone, other), deleted, replaced):
            side.control("app_delete", name=gone.name)
            renewed.append(replace(changed, secret=side.control("app_secret", name=changed.name)["client_secret"]))
        other.change_app(deleted[0], require_pkce=True)  # A change on one side does not undo a deletion on the other.
        alone.change_app(deleted[1], require_pkce=True)
        for side, app in zip((alone, other, alone), restricted):
            side.change_app(app, claims=[{"name": "groups", "value": ["user"]}])
        for side, app in zip((other, alone), restricted):
            side.change_app(app, display_name="Edited")
        alone.change_app(restricted[2], backchannel_logout_uri="https://app.example/logout")
        added = alone.add_app(name="AddedAlone", account=user.login)
        winner, loser = other.add_app(name="Twin", account=user.login), alone.add_app(name="twin", account=user.login)
        alone.control("keys_rotate", body={"now": True})
        dropped, dropped_keys = alone.tokens(added, alone.sign_in(user)), alone.keys()
        cluster.come_together()
        cluster.await_same()
        for node in map(alone.at, cluster.members):
            assert [node.client_token(app).status for app in deleted + replaced] == [401] * 4
            assert all(node.accepts(node.client_token(app).json) for app in (*renewed, added, kept, winner))
            merged = [node.control("app_show", name=app.name) for app in restricted]
            assert [(app.get("groups_from_rules"), "claims" in app, "display_name" in app) for app in merged] == [
                (True, False, True), (True, True, False), (True, True, False)]
            assert merged[2]["backchannel_logout_uri"] == "https://app.example/logout"
            assert node.client_token(loser).status == 401
            assert not node.accepts(leaked) and not node.accepts(dropped)
            key, = node.keys()
            assert key not in old_keys + dropped_keys

"""What a proof does to its account: it confirms the account, or brings it back after a lapse."""

import contextlib
import sqlite3

import pytest
from herald_harness.cluster import Cluster, needs_etcd
from herald_harness.connections import add_connected, record, restart_with_lapsed
from herald_harness.failing_database import FailingDatabase
from herald_harness.openid import Provider
from herald_harness.places import WallClock
from herald_harness.upstream import MockProvider, ask_proof, get_callback, get_proof, post

HOUR = 3600
ADDRESS = "https://herald.example.org"


@pytest.fixture
def provider(start):
    return start.keep(MockProvider())


def test_a_proof_moves_the_lapse_only_after_a_tenth_of_the_period_and_only_with_the_claim(start, provider, tmp_path):
    clock = WallClock(tmp_path)
    site = Provider(start(**provider.options(lapse="10h"), env=clock.env))
    ann = add_connected(site, "ann", email="ann@example.org", email_verified=True)
    before = record(site, ann)
    clock.jump(HOUR // 2)
    assert get_proof(site.server, provider, "id-ann") | {"proof": ""} == \
        {"proof": "", "connected": True, "label": "id-ann@example.org", "login": "ann"}
    clock.jump(2 * HOUR)
    assert ask_proof(site.server, provider, "id-ann", groups=[]).status == 403
    assert not get_proof(site.server, provider, "id-eve", email="ann@example.org", preferred_username="ann")["connected"]
    assert record(site, ann) == before
    get_proof(site.server, provider, "id-ann")
    after = record(site, ann)
    assert after["lapses_at"] > before["lapses_at"] and after | {"lapses_at": ""} == before | {"lapses_at": ""}
    clock.jump(0)  # The next proof corrects a confirmation by a clock that ran ahead.
    get_proof(site.server, provider, "id-ann")
    assert record(site, ann)["lapses_at"] < after["lapses_at"]


def test_a_proof_brings_back_a_lapsed_account_but_not_a_disabled_or_expired_one(start, provider):
    options = provider.options()
    site = Provider(start(**options))
    ann, banned, expired = users = [add_connected(site) for _ in range(3)]
    restart_with_lapsed(site, users, **options)
    start.add(site.server)
    site.change_user(banned, disabled=True)
    site.change_user(expired, expires_at="2020-01-01")
    for user in users:
        assert get_proof(site.server, provider, f"id-{user.login}")["connected"]
    assert ["disabled" in record(site, user) for user in users] == [False, True, True]
    assert site.server.wait_log("event=account_returned").fields["login"] == ann.login
    assert site.server.count_log("event=account_returned") == 1


def test_the_same_subject_of_another_issuer_confirms_nothing(start, provider):
    site = Provider(start(**provider.options()))
    ann, other = add_connected(site), start.keep(MockProvider())
    options = other.options()
    restart_with_lapsed(site, [ann], **options)
    start.add(site.server)
    assert not get_proof(site.server, other, f"id-{ann.login}")["connected"]
    assert record(site, ann)["lapsed"]


@pytest.mark.long
def test_a_confirmation_that_cannot_be_written_gives_503(start, provider, tmp_path):
    options, database = provider.options(), FailingDatabase(tmp_path)
    site = Provider(start(**options))
    ann = add_connected(site)
    callback = get_callback(site.server, provider, f"id-{ann.login}")
    site.server.stop()
    with contextlib.closing(sqlite3.connect(site.server.directory / "state.db")) as file, file:
        file.execute("UPDATE subjects SET confirmed_ms = confirmed_ms - 86400000")
    server = start.restart(site.server, **options, env=database.env)
    with database.read_only():
        assert post(server, "/v1/proofs", callback).code == "storage_unavailable"


@pytest.mark.long
def test_a_challenge_lasts_ten_minutes_and_a_proof_five(start, provider, tmp_path):
    clock = WallClock(tmp_path)
    site = Provider(start(**provider.options(), env=clock.env))
    subject = f"id-{add_connected(site).login}"
    early, also_early, late = (get_callback(site.server, provider, subject) for _ in range(3))
    clock.jump(500)
    first, second = (post(site.server, "/v1/proofs", callback).json["proof"] for callback in (early, also_early))
    clock.jump(700)
    assert post(site.server, "/v1/proofs", late).json["field"] == "challenge"
    assert post(site.server, "/v1/sessions", {"proof": first}).status == 201
    clock.jump(801)
    assert post(site.server, "/v1/sessions", {"proof": second}).status == 401


def check_single_use(provider, subject, first, second, third):
    begun = post(first, "/v1/challenges", {"kind": "provider"}).json

    def redeem(server):
        return post(server, "/v1/proofs", {"challenge": begun["challenge"]} | provider.authorize(begun["location"], subject))
    proofs = [redeem(second).json["proof"], redeem(third).json["proof"]]
    assert post(third, "/v1/sessions", {"proof": proofs[0]}).status == 201
    for server in (first, second, third):
        assert [post(server, "/v1/sessions", {"proof": proof}).status for proof in proofs] == [401, 401]
        assert redeem(server).json["field"] == "challenge"


def test_one_challenge_opens_one_session(start, provider):
    site = Provider(start(**provider.options()))
    check_single_use(provider, f"id-{add_connected(site).login}", *[site.server] * 3)


@needs_etcd
@pytest.mark.long
def test_each_step_may_reach_another_node_and_no_node_accepts_a_replay(start, provider, tmp_path):
    cluster = Cluster.of_three(lambda **options: start(**provider.options(address=ADDRESS), shards=1, **options), tmp_path)
    cluster.await_ready()
    check_single_use(provider, f"id-{add_connected(Provider(cluster.members[0], ADDRESS)).login}", *cluster.members)

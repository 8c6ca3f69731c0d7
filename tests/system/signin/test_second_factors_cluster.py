"""Second factors on three nodes: nothing works twice at another node, and what remains without quorum."""

from concurrent.futures import ThreadPoolExecutor

import pytest
from herald_harness import Http, eventually
from herald_harness.cluster import Cluster, needs_etcd
from herald_harness.cluster_admin import at_home, goes_on, recover
from herald_harness.command import herald_run, url
from herald_harness.factors import ADDRESS, Authenticator, Passkey, Site, cookie_of, credentials_of, refusal
from herald_harness.freezer import frozen
from herald_harness.http import encode_request
from herald_harness.network import network
from herald_harness.openid import SAME_ORIGIN
from herald_harness.replicas import await_equal_tables
from herald_harness.survival import Surviving

pytestmark = needs_etcd


@pytest.fixture
def three(start, tmp_path):
    cluster = Cluster.of_three(lambda **options: start(address=ADDRESS, login_failures=1000, **options), tmp_path)
    first = Site(cluster.members[0], ADDRESS)
    return cluster, [first.at(node) for node in cluster.members]


def test_no_code_challenge_or_link_works_twice_at_any_node(three, home):
    _, nodes = three
    a, b, c = nodes
    user = a.add_user()
    cookie = a.sign_in(user)
    challenge = b.challenge("totp", cookie)
    app, passkey = Authenticator(challenge["secret"]), Passkey(user)
    codes = c.add(user, cookie, "totp", challenge=challenge["challenge"], code=app.code())["recovery_codes"]
    a.add(user, cookie, "passkey", passkey=passkey.create(b.challenge("passkey", cookie)["challenge"]))
    password = b.add(user, cookie, "app_password", label="Phone")["password"]
    for node in c, a, b:
        assert node.server.lets_in(user.login, password) and not node.server.lets_in(user.login, user.password)
        assert node.session(user).code == "code_required" and node.session(user, code=app.code()).status == 401

    def works_once(attempt):
        with ThreadPoolExecutor(3) as pool:
            assert sorted(pool.map(lambda number: attempt(number).status, range(3))) == [201, 401, 401]

    signed = passkey.get(c.challenge()["challenge"])
    works_once(lambda number: nodes[number].session(passkey=signed))
    works_once(lambda number: nodes[number].session(user, code=app.next_code()))
    works_once(lambda number: nodes[number].session(user, code=codes[0]))
    link = a.link(user)
    works_once(lambda number: nodes[number].session(link=link, password=user.password, code=codes[1 + number]))

    servers = ",".join(url(node.server) for node in nodes)
    done = herald_run(home, "credential", "reset", user.login, "--password", user.password, "--code", codes[4],
                      "--server", servers)
    assert done.returncode == 0, done.stderr
    assert [node.session(user).status for node in nodes] == [201] * 3


def post_after_totp(three, user, cookie, path, make_body):
    """Enables TOTP at the first node, and sends the next request to the second before that node has applied the change."""
    cluster, (current, lagging, _) = three
    cluster.await_all_on()
    with Http(lagging.server) as http:
        with frozen(lagging.server, "storage"):
            current.enrol(user, cookie)
            http.send(encode_request("POST", path, make_body(), SAME_ORIGIN, Cookie=cookie))
            assert lagging.request("GET", "/health/live").status == 200  # The node reads the request meanwhile.
        response = http.answer()
    assert response.status == 201, response
    return response.json


@pytest.mark.long
def test_a_node_that_has_not_replicated_the_new_totp_issues_a_valid_passkey_challenge(three):
    _, (current, _, _) = three
    user = current.add_user()
    cookie = current.sign_in(user)
    challenge = post_after_totp(three, user, cookie, "/v1/challenges", lambda: {"kind": "passkey"})["challenge"]
    current.add(user, cookie, "passkey", passkey=Passkey(user).create(challenge))
    assert {"totp", "passkey"} <= set(current.kinds(user))


@pytest.mark.long
def test_a_node_that_has_not_replicated_the_new_totp_accepts_a_passkey(three):
    _, (current, lagging, _) = three
    user = current.add_user()
    cookie = current.sign_in(user)
    post_after_totp(three, user, cookie, credentials_of(user), lambda: {
        "kind": "passkey", "passkey": Passkey(user).create(current.challenge("passkey", cookie)["challenge"])})
    assert {"totp", "passkey"} <= set(lagging.kinds(user))


@pytest.mark.long
def test_without_quorum_codes_and_passkeys_work_once_and_recovery_codes_are_refused(three):
    cluster, (last, *_) = three
    user = last.add_user()
    app = last.enrol(user)
    passkey, password = last.add_passkey(user, app.cookie), last.add(user, app.cookie, "app_password", label="Phone")["password"]
    cluster.kill(1)
    cluster.kill(2)
    eventually(lambda: not cluster.is_ready(last.server), "the node notices that it has no quorum", 30)
    assert last.session(user).code == "code_required"
    assert last.basic(user, user.password).status == 401 and last.basic(user, password).status == 200
    assert last.is_signed_in(cookie_of(last.session(user, code=app.next_code())))
    assert "has been used" in last.session(user, code=app.next_code()).json["detail"]
    signed = passkey.get(last.challenge()["challenge"])
    assert [last.session(passkey=signed).status for _ in range(2)] == [201, 401]
    assert refusal(last.session(user, code=app.recovery_codes[0])) == (503, "storage_unavailable", "code")


@pytest.mark.long
def test_a_recovery_keeps_factors_and_a_returning_node_repeats_a_lost_revocation(three):
    cluster, (first, second, _) = three
    user = first.add_user()
    app = first.enrol(user)
    revoked = first.add(user, app.cookie, "app_password", label="Phone")
    cluster.await_same()
    cluster.kill(0)
    eventually(lambda: second.send(app.cookie, "DELETE", f"{credentials_of(user)}/{revoked['id']}").status in (204, 404),
               "two nodes accept the revocation", 30)
    cluster.kill(1)
    cluster.kill(2)
    first = first.at(cluster.back(0))
    recover(cluster, 0)
    assert first.basic(user, user.password).status == 401 and first.session(user, code=app.next_code()).status == 201
    assert first.basic(user, revoked["password"]).status == 200
    goes_on(cluster, 1).wait_log("merged the changes")
    await_equal_tables(cluster)
    assert first.basic(user, revoked["password"]).status == 401 and at_home(cluster, 1, "conflicts").stdout == ""


@pytest.mark.long
def test_a_short_app_password_from_the_minority_side_works_on_every_node_after_the_merge(start, tmp_path):
    with network(3) as machines:
        cluster = Surviving.founded(lambda **options: start(address=ADDRESS, **options), tmp_path, machines)
        alone = Site(cluster.members[0], ADDRESS)
        user = alone.add_user()
        cluster.await_same()
        cluster.cut_off(0)
        cluster.goes_on(0)
        password = alone.add(user, alone.sign_in(user), "app_password", label="TV", short=True)["password"]
        cluster.come_together()
        cluster.await_same()
        assert [alone.at(node).basic(user, password).status for node in cluster.members] == [200] * 3

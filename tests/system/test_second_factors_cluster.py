"""Second factors on three nodes: nothing works twice at another node, and what remains without quorum."""

from concurrent.futures import ThreadPoolExecutor

import pytest
from herald_harness import eventually
from herald_harness.cluster import Cluster, needs_etcd
from herald_harness.command import herald_run, url
from herald_harness.factors import ADDRESS, Authenticator, Passkey, Site, cookie_of, credentials_of, refusal
from test_cluster_recovery import goes_on, recover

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
    done = herald_run(home, "credential", "reset", user.login, "--password", user.password, "--code", codes[4], "--server", servers)
    assert done.returncode == 0, done.stderr
    assert [node.session(user).status for node in nodes] == [201] * 3


@pytest.mark.long
def test_without_quorum_codes_work_once_and_a_recovery_keeps_revocations(three):
    cluster, nodes = three
    last = nodes[0]
    user = last.add_user()
    app = last.enrol(user)
    passkey = last.add_passkey(user, app.cookie)
    kept, revoked = (last.add(user, app.cookie, "app_password", label=label) for label in ("Kept", "Revoked"))
    cluster.await_same()

    # The other two nodes accept a revocation and a recovery code that the first node never sees.
    cluster.kill(0)
    eventually(lambda: nodes[1].send(app.cookie, "DELETE", f"{credentials_of(user)}/{revoked['id']}").status in (204, 404),
               "two nodes accept a write", 30)
    assert nodes[1].session(user, code=app.recovery_codes[0]).status == 201
    cluster.kill(1)
    cluster.kill(2)
    last = last.at(cluster.back(0))
    recover(cluster, 0)
    for number in 1, 2:
        goes_on(cluster, number)
    cluster.await_voters(3)
    eventually(lambda: last.basic(user, revoked["password"]).status == 401
               and last.manage("GET", credentials_of(user))["recovery_codes_left"] == 9, "the revocations are merged", 30)
    assert last.session(user, code=app.recovery_codes[0]).status == 401 and last.basic(user, kept["password"]).status == 200

    signed = passkey.get(last.challenge()["challenge"])
    cluster.kill(1)
    cluster.kill(2)
    eventually(lambda: not cluster.is_ready(last.server), "the node notices that it has no quorum", 30)
    code = Authenticator(app.secret).next_code()
    assert last.session(user).code == "code_required" and last.basic(user, user.password).status == 401
    assert last.is_signed_in(cookie_of(last.session(user, code=code))) and last.session(user, code=code).status == 401
    assert [last.session(passkey=signed).status for _ in range(2)] == [201, 401]
    assert refusal(last.session(user, code=app.recovery_codes[1])) == (503, "storage_unavailable", "code")
    assert last.basic(user, kept["password"]).status == 200

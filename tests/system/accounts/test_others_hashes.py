"""People who move to Herald with the passwords that another product has hashed."""

import sqlite3
import ssl
import time

import pytest
from herald_harness import Http, admin, eventually, needs, new_name, new_secret
from herald_harness.cluster import Cluster
from herald_harness.command import DONE, REFUSED, herald_run, url
from herald_harness.foreign_hashes import AUTHELIA_HASHES, HASHES, PASSWORD, let_in, move
from herald_harness.rooms import Person, Pupil

pytestmark = pytest.mark.open


@pytest.fixture
def run(home, shared):
    """Runs herald as an administrator against the shared server."""
    token = admin(shared)
    return lambda *words, **more: herald_run(home, *words, **{"HERALD_SERVERS": url(shared), "HERALD_TOKEN": token, **more})


def kept(server, login):
    """What the server's disk has of the account: its hash, the version of it, that of the account."""
    roll = sqlite3.connect(f"file:{server.directory}/state.db?mode=ro", uri=True)
    try:
        return roll.execute("SELECT secret_hash, credential_version, version, modified_ms FROM accounts WHERE login = ?",
                            (login,)).fetchone()
    finally:
        roll.close()


def await_renewed(server, login):
    eventually(lambda: kept(server, login)[0].startswith("$argon2id$v=19$m=19456,t=2,p=1$"), "the hash is one of ours")


@pytest.mark.long
def test_people_are_imported_with_their_hashes_and_log_in_with_their_passwords(run, shared, tmp_path):
    logins = {kind: new_name() for kind in HASHES}
    path = tmp_path / "people.csv"
    path.write_text("login,password_hash,name\n" + "".join(f'{logins[kind]},"{HASHES[kind]}",{kind}\n' for kind in HASHES))
    done = run("import", path)
    assert done.returncode == DONE and done.stdout.startswith(f"created {len(HASHES)}, already present 0, refused 0;"), done
    for login in logins.values():
        assert not let_in(shared, (login, "Tulip-4472"))
        assert not let_in(shared, (login, ""))
        assert let_in(shared, (login, PASSWORD))
        shared.client().login(login, PASSWORD)
    for login in logins.values():
        await_renewed(shared, login)
        assert let_in(shared, (login, PASSWORD)) and not let_in(shared, (login, "Tulip-4472"))


@pytest.mark.long
@pytest.mark.parametrize("kind", AUTHELIA_HASHES)
def test_each_algorithm_of_authelia_signs_in_at_its_default_cost_and_is_replaced(run, start, tmp_path, kind):
    if kind == "argon2d" and ssl.OPENSSL_VERSION_INFO < (3, 2):
        pytest.skip("argon2d needs OpenSSL 3.2")
    server, path = start(), tmp_path / "users_database.yml"  # A slow hash would delay the failed logins of a shared server.
    path.write_text(f"users:\n  ida:\n    displayname: Ida Moss\n    password: '{AUTHELIA_HASHES[kind]}'\n")
    done = run("import", path, HERALD_SERVERS=url(server), HERALD_TOKEN=admin(server))
    assert done.returncode == DONE, done
    assert not let_in(server, ("ida", "Tulip-4472")) and let_in(server, ("ida", PASSWORD))
    await_renewed(server, "ida")
    assert let_in(server, ("ida", PASSWORD))


@pytest.mark.parametrize("kind", ["WordPress", "WordPress before"])
def test_blanks_around_a_password_count_no_more_than_where_it_comes_from(shared, kind):
    """A telephone puts one behind each word that it completes."""
    user, _ = move(shared, admin(shared), kind)
    for typed in (f"{PASSWORD} ", f"\t{PASSWORD}", f"{PASSWORD} ", PASSWORD):
        assert let_in(shared, (user[0], typed)), repr(typed)
    await_renewed(shared, user[0])
    assert let_in(shared, user)


def test_a_column_of_passwords_with_hashes_in_it_is_refused_by_its_lines(run, shared, tmp_path):
    """Else whoever has seen the hash could log in with it."""
    logins = [new_name() for _ in range(4)]
    path = tmp_path / "people.csv"
    path.write_text(f"login,password\n{logins[0]},{HASHES['bcrypt']}\n{logins[1]},Fir-tree-1\n{logins[2]},{HASHES['LDAP']}\n"
                    f"{logins[3]},x\n")
    done = run("import", path)
    assert done.returncode == REFUSED and done.stdout.startswith("created 2, already present 0, refused 2;"), done
    for line in (2, 4):
        assert f"herald: line {line}: the password is a hash; rename the column to password_hash" in done.stderr
    assert "line 5: the password is a placeholder" in done.stderr
    done = run("import", path, "--columns", "password_hash=password")
    assert done.returncode == REFUSED and "line 3: password_hash: unsupported password hash" in done.stderr, done
    assert let_in(shared, (logins[0], PASSWORD)) and let_in(shared, (logins[2], PASSWORD))


def test_only_admins_bring_hashes(shared):
    user = (new_name(), new_secret())
    body = {"login": new_name(), "password_hash": HASHES["Unix"]}
    with Http(shared) as http:
        path = f"/v1/identities/{http.post('/v1/identities', {'login': user[0], 'password': user[1]}).json['uuid']}"
        answer = http.post("/v1/identities", body)
        assert (answer.status, answer.code, answer.json["field"]) == (401, "credentials_missing", "password_hash")
        answer = http.post("/v1/identities", body, user=user)
        assert (answer.status, answer.code, answer.json["field"]) == (403, "forbidden", "password_hash")
        answer = http.request("PATCH", path, {"password_hash": HASHES["Unix"]}, user=user)
        assert (answer.status, answer.code, answer.json["field"]) == (403, "forbidden", "password_hash")
        assert http.get(f"/v1/identities?login={body['login']}").status == 404
    assert let_in(shared, user)


def test_only_admins_say_what_an_account_was_elsewhere(shared):
    past = {"uuid": "0195b2f0-0000-7000-8000-00000000abcd", "created_at": "2020-02-29T12:00:00.000Z",
            "modified_at": "2021-01-01T00:00:00.001Z", "created_from": "192.0.2.7"}
    with Http(shared) as http:
        for name, value in past.items():
            answer = http.post("/v1/identities", {"login": new_name(), name: value})
            assert (answer.status, answer.code, answer.json["field"]) == (401, "credentials_missing", name)
            answer = http.post("/v1/identities", {"login": new_name(), name: "2021-02-29 ü"}, token=admin(shared))
            assert (answer.status, answer.code, answer.json["field"]) == (422, "field_invalid", name)
        login = new_name()
        answer = http.post("/v1/identities", {"login": login, **past}, token=admin(shared))
        assert answer.status == 201 and answer.json == {"login": login, "name": "", **past}
        answer = http.post("/v1/identities", {"login": new_name(), **past}, token=admin(shared))
        assert (answer.status, answer.code, answer.json["field"]) == (409, "uuid_taken", "uuid")


@pytest.mark.parametrize("more, why", [
    ({"password_hash": HASHES["Unix"], "password": "Fir-tree-1"}, "password_hash, not both"),
    ({"password_hash": HASHES["Unix"], "password": None}, "password_hash, not both"),
    ({"password_hash": "5f4dcc3b5aa765d61d8327deb882cf99"}, "unsupported password hash; use bcrypt"),
    ({"password_hash": HASHES["Unix"][:-1]}, "truncated"),
    ({"password_hash": HASHES["bcrypt"].replace("$10$", "$31$")}, "its cost must be at most 14"),
    ({"password_hash": None}, "must be a string"),
    ({"password_hash": ""}, "unsupported password hash"),
])
def test_a_hash_that_cannot_be_verified_is_refused_at_once(shared, more, why):
    with Http(shared) as http:
        answer = http.post("/v1/identities", {"login": new_name(), **more}, token=admin(shared))
    assert (answer.status, answer.code, answer.json["field"]) == (422, "field_invalid", "password_hash")
    assert why in answer.json["detail"], answer


def test_nobody_notices_that_a_hash_is_replaced(shared):
    """Sessions go on, the account has no other version, and who follows the changes hears of nothing."""
    token = admin(shared)
    user, path = move(shared, token)
    before = kept(shared, user[0])
    with Http(shared) as http, Http(shared) as follower:
        tag = http.get(path).header("etag")
        assert follower.follow().status == 200
        session = shared.client().login(*user)
        await_renewed(shared, user[0])
        session.publish({"said": "still here"})
        session.hear(said="still here", authenticated_user=user[0])
        assert kept(shared, user[0])[1:] == before[1:] and http.get(path).header("etag") == tag
        last = new_name()
        assert http.post("/v1/identities", {"login": last}).status == 201
        while "data" not in (event := follower.event()):
            pass
        assert event["data"]["login"] == last


def test_a_new_password_takes_the_place_of_a_hash_and_ends_sessions(shared):
    token = admin(shared)
    user, path = move(shared, token)
    with Http(shared) as http:
        assert http.request("PATCH", path, {"password": "Fir-tree-1"}, user=user).status == 200
        assert not let_in(shared, user) and let_in(shared, (user[0], "Fir-tree-1"))
        session = shared.client().login(user[0], "Fir-tree-1")
        assert http.request("PATCH", path, {"password_hash": HASHES["LDAP"]}, token=token).status == 200
    session.read_to_close()
    assert let_in(shared, user) and not let_in(shared, (user[0], "Fir-tree-1"))


@pytest.mark.long
def test_hashes_outlive_the_server(start):
    server = start(http="127.0.0.1:0")
    token = admin(server)
    users = [move(server, token, kind)[0] for kind in HASHES]
    assert let_in(server, users[0])
    server.kill()
    server = start.restart(server)
    assert all(let_in(server, user) for user in users)
    await_renewed(server, users[-1][0])
    server.kill()
    server = start.restart(server)
    assert all(let_in(server, user) for user in users)


@pytest.mark.long
def test_a_school_moves_house(start, home, tmp_path):
    """What one roll has is there on another: passwords, uuids, times, order."""
    old = start(http="127.0.0.1:0")
    tokens = {old: admin(old)}
    user, _ = move(old, tokens[old], "LDAP", "maya")
    with Http(old) as http:
        assert http.post("/v1/identities", {"login": "José", "name": "José, Núñez", "password": "Fir-tree-1"}).status == 201
        assert http.post("/v1/identities", {"login": "nobody"}).status == 201

    def herald(server, *words, **more):
        return herald_run(home, *words, **{"HERALD_SERVERS": url(server), "HERALD_TOKEN": tokens[server], **more})

    refused = herald(old, "export", "--with-secrets", HERALD_TOKEN=None)
    assert refused.returncode == REFUSED and "or an admin token" in refused.stderr and not refused.stdout
    assert "password_hash" not in herald(old, "export").stdout + herald(old, "export", "--format", "csv").stdout
    everything = herald(old, "export", "--with-secrets").stdout
    assert [PASSWORD in everything, everything.count("$herald$"), everything.count("{SSHA}")] == [False, 1, 1]
    for kind in ("csv", "jsonl"):
        new = start(http="127.0.0.1:0")
        tokens[new] = admin(new)
        path = tmp_path / f"roll.{kind}"
        assert herald(old, "export", path, "--with-secrets").returncode == DONE
        assert path.stat().st_mode & 0o777 == 0o600
        done = herald(new, "import", path)
        assert done.returncode == DONE and done.stdout.startswith("created 3, already present 0, refused 0;"), done
        assert herald(new, "export", "--with-secrets").stdout == everything
        assert let_in(new, user) and let_in(new, ("josé", "Fir-tree-1")) and not let_in(new, ("nobody", ""))
        assert not let_in(new, (user[0], "Fir-tree-1")) and not let_in(new, ("josé", PASSWORD))
        for login in ("maya", "José", "nobody"):
            assert herald(new, "delete", login).returncode == DONE


def test_the_time_of_a_wrong_password_does_not_tell_whose_hash_came_from_elsewhere(start):
    """One that takes long is as slow as an account that is not there."""
    server = start(http="127.0.0.1:0", login_failures=100, real_hashing=True)
    user, _ = move(server, admin(server), "bcrypt")
    slow = "$2y$12$abcdefghijklmnopqrstuuH1oDGdK6c3FmkmrhZo2iiWp5tTDePUe"  # of no password that is known
    with Http(server) as http:
        assert http.post("/v1/identities", {"login": "slow", "password_hash": slow}, token=admin(server)).status == 201

    def seconds(login):
        began = time.monotonic()
        assert not let_in(server, (login, "Fir-tree-1"))
        return time.monotonic() - began

    used = server.cpu()
    seconds("slow")
    used = server.cpu() - used  # whatever else the machine does
    for login in ("nobody", user[0], "slow"):
        assert seconds(login) > used * 0.6, login


@needs.mark(needs.etcd)
@pytest.mark.long
def test_every_member_of_a_cluster_lets_them_in_and_one_hash_replaces_theirs(start, tmp_path):
    cluster = Cluster(start, tmp_path)
    cluster.found()
    cluster.grow(2)
    first, second = cluster.members
    token = admin(first)
    users = [move(first, token, kind)[0] for kind in HASHES]
    cluster.await_same()
    # A node redirects a client while it has an outdated figure for the other node's load.
    sessions = [start.keep(Pupil.staying(server, Person(*user, ""))) for user in users for server in (first, second)]
    for user in users:
        await_renewed(first, user[0])
        await_renewed(second, user[0])
    for number, session in enumerate(sessions):  # each hears itself, and some of the others
        session.says(number)
        while session.next("ACTIVITY_BROADCAST")["activity"]["n"] != number:
            pass
    assert all(let_in(server, user) for user in users for server in (first, second))
    cluster.await_same()
    cluster.stop()
    rolls = cluster.rolls()
    assert rolls[0] == rolls[1]

"""Tests the syntax of e-mail addresses, signing in by address, and searching for a part of an address."""

from concurrent.futures import ThreadPoolExecutor

import pytest
from herald_harness import Http, admin, new_name
from herald_harness.accounts import make, sign_in
from herald_harness.command import DONE, herald_run, url

pytestmark = pytest.mark.open


@pytest.fixture
def http(shared):
    with Http(shared) as connection:
        yield connection


@pytest.fixture
def token(shared):
    return admin(shared)


def new_address():
    return f"{new_name('mail')}@example.org"


def test_an_address_is_one_plain_mailbox(http):
    for email in ("x>,<y@z.example", "a@b.example,c@d.example", "a@b@c.example", "Ann<a@b.example>", '"a"@b.example',
                  "a(b)@c.example", "a;b@c.example", "a\\b@c.example", "mailto:a@b.example", "a@b.example>", "a@b..example",
                  "a@b.example.", "a@.example", "a@-b.example", "a@b-.example", "a@b.example?bcc=c",
                  "a>\u0338b@c.example", "a@b<\u0338c.example"):
        refused = http.post("/v1/identities", {"login": new_name(), "email": email})
        assert (refused.status, refused.json.get("field")) == (422, "email"), email
    for email in ("o'neil+7b@mail-1.Example.org", "root@localhost", "j\u00fcrgen@b\u00fccher.example", "a@xn--bcher-kva.example"):
        assert http.post("/v1/identities", {"login": new_name(), "email": email}).status == 201, email


def test_a_user_signs_in_with_a_verified_address_only(http, token):
    address = "longer.than.any.login." * 3 + new_address()
    identity, (login, password) = make(http, token, email=address)
    assert sign_in(http, (address, password)).status == 401
    path = f"/v1/identities/{identity['uuid']}"
    assert http.request("PATCH", path, {"email": address, "email_verified": True}, token=token).status == 200
    assert sign_in(http, (address.upper(), password)).json.get("login") == login
    assert sign_in(http, (address, "wrong")).status == 401
    assert http.request("PATCH", path, {"email": new_address()}, user=(address, password)).status == 200
    assert sign_in(http, (address, password)).status == 401


def test_an_unchanged_address_stays_verified(http, token):
    address = new_address()
    identity, user = make(http, token, email=address, email_verified=True)

    def patch(body, **options):
        response = http.request("PATCH", f"/v1/identities/{identity['uuid']}", body, **options)
        assert response.status == 200, response
        return response.json["name"], response.json["email"], response.json.get("email_verified", False)

    assert patch({"name": "One", "email": address}, token=token) == ("One", address, True)
    assert patch({"name": "Two", "email": address}, user=user) == ("Two", address, True)
    assert patch({"email": address}, user=user) == ("Two", address, True)
    assert patch({"email": address.upper()}, token=token) == ("Two", address.upper(), True)
    assert sign_in(http, (address, user[1])).status == 201
    stale = http.request("PATCH", f"/v1/identities/{identity['uuid']}", {"email": address}, token=token, If_Match='"1"')
    assert stale.status == 412
    assert patch({"email": address, "email_verified": False}, token=token) == ("Two", address, False)
    assert patch({"email": address}, token=token) == ("Two", address, False)


def test_concurrent_changes_never_verify_another_address(shared, http, token):
    identity, _ = make(http, token)
    path = f"/v1/identities/{identity['uuid']}"

    def patch(body):
        with Http(shared) as connection:
            return connection.request("PATCH", path, body, token=token).status

    with ThreadPoolExecutor(4) as pool:
        for _ in range(10):
            address = new_address()
            assert patch({"email": address, "email_verified": True}) == 200
            bodies = [{"email": address}, {"email": new_address()}, {"email": address}, {"name": "N"}]
            assert set(pool.map(patch, bodies)) == {200}
            assert "email_verified" not in http.request("GET", path, token=token).json


def test_a_login_wins_over_an_equal_address(http, token):
    address = new_address()
    first, (_, password) = make(http, login=address)
    _, (_, other_password) = make(http, token, email=address, email_verified=True)
    assert sign_in(http, (address, password)).json["uuid"] == first["uuid"]
    assert sign_in(http, (address, other_password)).status == 401


def test_a_new_login_differs_from_the_verified_addresses_of_other_accounts(http, shared, token):
    address = new_address()
    (owner, owners), (other, others) = make(http, token, email=address, email_verified=True), make(http)
    assert http.post("/v1/identities", {"login": address.upper()}).status == 409
    assert http.request("PATCH", f"/v1/identities/{other['uuid']}", {"login": address}, user=others).code == "login_taken"
    client = shared.client()
    client.send_register(address, "a password")
    assert "already registered" in client.expect("REGISTER_FAILED")["info"]
    assert http.request("PATCH", f"/v1/identities/{owner['uuid']}", {"login": address}, user=owners).status == 200


def test_failures_by_login_and_by_address_count_together(start):
    server, address = start(login_failures=2, login_delay="30s"), new_address()
    with Http(server) as http:
        _, (login, password) = make(http, admin(server), email=address, email_verified=True)
        assert [sign_in(http, (name, f"wrong {name}")).status for name in (login, address)] == [401, 401]
        assert [sign_in(http, (name, password)).status for name in (login, address)] == [429, 429]


def test_only_admins_find_accounts_by_a_part_of_the_address(http, token):
    identity, user = make(http, email="Ann.Quillfeather@Northschool.example")
    for part in ("ann.quill", "FEATHER@north", "northschool.ex"):
        assert http.get(f"/v1/identities?begins={part}", token=token).json["identities"] == [identity]
        assert http.get(f"/v1/identities?begins={part}", user=user).json["identities"] == []
        assert http.get(f"/v1/identities?begins={part}").json["identities"] == []


@pytest.mark.parametrize("directory", ["public", "admin"])
def test_users_look_up_only_their_own_account_by_its_verified_address(start, home, directory):
    server = start("--directory", directory)
    token, hidden = admin(server), 404 if directory == "public" else 403
    with Http(server) as http:
        def look_up(text, user):
            response = http.get(f"/v1/identities?login={text}", user=user)
            return response.json["uuid"] if response.status == 200 else response.status
        unverified, stranger = make(http, email=new_address())
        assert look_up(unverified["email"], stranger) == hidden
        for address in ("longer.than.any.login." * 3 + new_address(), new_address()):
            identity, (_, password) = make(http, token, email=address, email_verified=True)
            assert look_up(address.upper(), (address, password)) == identity["uuid"]
        assert look_up(address, stranger) == hidden
        namesake, _ = make(http, login=new_address())
        _, owner = make(http, token, email=namesake["login"], email_verified=True)
        assert look_up(namesake["login"], owner) == (namesake["uuid"] if directory == "public" else 403)
    file = home / "password"
    file.touch(0o600)
    file.write_text(password)
    done = herald_run(home, "modify", address, "--name", "Ann", "--password-file", file, HERALD_SERVERS=url(server))
    assert done.returncode == DONE, done.stderr

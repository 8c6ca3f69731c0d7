"""TOTP, recovery codes, app passwords and passkeys on one server, through every protocol and through the CLI."""

import base64
import ctypes
import ctypes.util
import json
import shlex
import sqlite3
import time
from contextlib import closing
from types import SimpleNamespace
from urllib.parse import parse_qs, urlsplit

import pytest
from cryptography.hazmat.primitives.asymmetric import ec, ed25519, rsa
from herald_harness import Deadline, Http, Server, new_name, new_secret
from herald_harness.command import Command, herald, herald_run, url
from herald_harness.directory import OPTIONS, Ldap, user_dn
from herald_harness.factors import (ADDRESS, BACKED_UP, HOST, USER_PRESENT, USER_VERIFIED, Authenticator, Passkey, Site,
                                    cookie_of, credentials_of, current_step, refusal)
from herald_harness.http import encode_request
from herald_harness.openid import SAME_ORIGIN, User, b64, tampered, unb64
from herald_harness.ssh_keys import new_key
from herald_harness.websocket import WebSocket
from herald_harness.window import Window

WRONG_CODE, WRONG_PASSKEY = (401, "credentials_wrong", "code"), (401, "credentials_wrong", "passkey")
CODE_REQUIRED, SIGN_IN_AGAIN = (401, "code_required", "code"), (401, "credentials_missing", "Authorization")
POLICY = "/v1/settings/herald.admin_second_factor"


@pytest.fixture(scope="module")
def site(tmp_path_factory, access):
    server = Server(tmp_path_factory.mktemp("factors") / "data", **OPTIONS, address=ADDRESS, login_failures=1000)
    made = Site(server, ADDRESS)
    made.control("app_add", body={"name": "mail", "directory": True, "everyone": True})
    yield made
    server.finish()


def database_of(site):
    return closing(sqlite3.connect(site.server.directory / "state.db", timeout=30, isolation_level=None))


def age_latest_session(site):
    with database_of(site) as database:
        database.execute("UPDATE sessions SET made_ms = made_ms - 11 * 60000 WHERE number = (SELECT max(number) FROM sessions)")


def websocket(site, user, password):
    return WebSocket(site.server, Authorization="Basic " + base64.b64encode(f"{user.login}:{password}".encode()).decode())


def password_doors(site, user, password):
    """Returns the responses of the protocols that have no field for a code."""
    basic, stream = site.basic(user, password), websocket(site, user, password)
    stream.close()
    with closing(Ldap(site.server)) as ldap:
        bind = ldap.bind(user_dn(user.login), password)
    login = site.server.answer_to("LOGIN", user.login, password)
    return {"codes": (basic.status, stream.status, bind, login["command"]), "texts": (basic.body, login["info"])}


ADMITTED, REFUSED = (200, 101, 0, "LOGIN_SUCCESS"), (401, 401, 49, "LOGIN_FAILED")


def run(site, home, *words, **more):
    return herald_run(home, *words, "--server", url(site.server), **more)


# --- TOTP ---------------------------------------------------------------------------------------------------

@pytest.mark.quick
def test_no_way_to_authenticate_admits_a_totp_user_by_password_alone(site, home):
    user, wiki = site.add_user(), site.add_app()
    other_session = site.sign_in(user)
    tokens, unredeemed = site.tokens(wiki, other_session), site.code(wiki, other_session)
    client, stream = site.server.client().login(user.login, user.password), websocket(site, user, user.password)
    with closing(Ldap(site.server)) as ldap:
        assert ldap.bind(user_dn(user.login), user.password) == 0
        assert password_doors(site, user, user.password)["codes"] == ADMITTED  # The password is now cached as correct.
        app = site.enrol(user)
        assert ldap.who_am_i() == ""

    # Everything that the password had opened has ended, except the session that set up the app.
    client.expect_refusal("AUTHENTICATION_FAIL")
    while stream.frame()[0] != 8:
        pass
    stream.close()
    assert site.is_signed_in(app.cookie) and not site.is_signed_in(other_session)
    assert not site.accepts(tokens) and site.redeem(wiki, unredeemed).status == 400

    doors = password_doors(site, user, user.password)
    assert doors["codes"] == REFUSED and doors == password_doors(site, user, "a wrong password")
    assert site.pending(site.authorize(wiki, other_session))
    assert site.request("POST", "/v1/authorizations", {"request": site.pending(site.authorize(wiki))},
                        user=(user.login, user.password)).json.get("location") is None
    response = site.session(user)
    assert refusal(response) == CODE_REQUIRED and response.header("set-cookie") is None
    assert refusal(site.session(user, password="a wrong password", code=app.next_code()))[2] == "password"
    command = run(site, home, "modify", user.login, "--name", "New", "--password", user.password)
    assert command.returncode == 1 and "add --code" in command.stderr

    link, new_password = site.link(user), new_secret()
    assert refusal(site.session(link=link, password=new_password)) == CODE_REQUIRED
    assert refusal(site.session(link=link, password=new_password, code=app.wrong_code())) == WRONG_CODE
    assert refusal(site.session(user)) == CODE_REQUIRED, "the link has changed nothing yet"
    assert site.session(link=link, password=new_password, code=app.next_code()).status == 201
    assert refusal(site.session(link=link, password=new_password, code=app.recovery_codes[0]))[2] == "link"
    user.password = new_password
    assert refusal(site.session(user, code=app.next_code())) == WRONG_CODE, "the link has spent this code"
    assert site.session(link=site.link(user), password=new_password, code=app.recovery_codes[0]).status == 201
    assert password_doors(site, user, user.password)["codes"] == REFUSED


def test_totp_needs_a_confirming_code_and_a_challenge_of_the_same_user(site):
    user, other = site.add_user(f"{new_name()}&ü?"), site.add_user()
    cookie = site.sign_in(user)
    challenge = site.challenge("totp", cookie)
    uri, app = urlsplit(challenge["uri"]), Authenticator(challenge["secret"])
    assert uri.path == f"/{HOST}:{user.login[:-3]}%26%C3%BC%3F"
    assert parse_qs(uri.query) == {"secret": [app.secret], "issuer": [HOST]}

    def confirm(who=user, session=cookie, **fields):
        body = {"kind": "totp", "challenge": challenge["challenge"], "code": app.code()} | fields
        return site.send(session, "POST", credentials_of(who), body)

    assert refusal(confirm(code=app.wrong_code())) == refusal(confirm(code="")) == (422, "field_invalid", "code")
    for refused in (confirm(other, site.sign_in(other)), confirm(challenge=tampered(challenge["challenge"])),
                    confirm(challenge=site.challenge()["challenge"])):
        assert refusal(refused) == (422, "field_invalid", "challenge")
    assert site.kinds(user) == []
    codes = confirm().json["recovery_codes"]
    assert len(set(codes)) == 10 and all(len(base64.b32decode(code.replace("-", ""), casefold=True)) == 10 for code in codes)
    assert refusal(site.send(cookie, "POST", "/v1/challenges", {"kind": "totp"}))[:2] == (409, "credential_taken")
    assert "has been used" in site.session(user, code=app.code()).json["detail"]

    totp, = site.manage("GET", credentials_of(user))["credentials"]
    assert site.send(cookie, "DELETE", f"{credentials_of(user)}/{totp['id']}").status == 204
    assert refusal(confirm(code=app.next_code()))[2] == "challenge"
    assert site.manage("GET", credentials_of(user)) == {"credentials": [], "recovery_codes_left": 0}
    assert site.session(user).status == 201


def test_a_code_is_valid_one_step_either_way_and_only_once(site):
    while True:  # Repeat if a new step begins during the attempts.
        user = site.add_user()
        app = site.enrol(user)
        statuses = [site.session(user, code=app.code(app.step + offset)).status for offset in (-2, 2, -1, 1, -1, 1)]
        if current_step() == app.step:
            break
    assert statuses == [401, 401, 201, 201, 401, 401]


def test_five_wrong_codes_after_a_correct_password_lock_codes_but_not_passkeys(site):
    user = site.add_user()
    app = site.enrol(user)
    passkey = site.add_passkey(user, app.cookie)
    for _ in range(6):
        assert refusal(site.session(user, password="a stranger's guess", code=app.wrong_code()))[2] == "password"
        assert refusal(site.session(user)) == CODE_REQUIRED
    for code in app.wrong_code(), "aaaa-aaaa-aaaa-aaaa", "12345", "x" * 999:
        assert refusal(site.session(user, code=code)) == WRONG_CODE
    assert site.session(user, code=app.recovery_codes[0]).status == 201
    assert refusal(site.session(link=site.link(user), password=new_secret(), code=app.wrong_code())) == WRONG_CODE
    locked = site.session(user, code=app.next_code())
    assert locked.status == 429 and 3000 < int(locked.header("retry-after")) <= 3600
    site.server.wait_log(f"event=login_failed .*login={user.login} factor=code", count=5)
    assert site.use_passkey(passkey).status == 201
    site.manage("DELETE", credentials_of(user))
    assert site.session(user, code=site.enrol(user).next_code()).status == 201


def test_a_recovery_code_works_once_for_its_owner_until_it_is_replaced(site):
    user, other = site.add_user(), site.add_user()
    app, _ = site.enrol(user), site.enrol(other)
    first, second, *_ = app.recovery_codes
    assert refusal(site.session(other, code=first)) == WRONG_CODE
    cookie = cookie_of(site.session(user, code=first.upper().replace("-", " ")))
    assert refusal(site.session(user, code=first)) == WRONG_CODE
    assert site.manage("GET", credentials_of(user))["recovery_codes_left"] == 9
    site.server.wait_log(f"event=recovery_code_used .*login={user.login}")
    new = site.add(user, cookie, "recovery_codes")["recovery_codes"]
    assert refusal(site.session(user, code=second)) == WRONG_CODE and site.session(user, code=new[0]).status == 201
    assert not any(secret in site.server.log_text() for secret in (app.secret, first, new[0]))


def test_applications_learn_the_factor_and_can_require_one(site):
    user, wiki, payroll = site.add_user(), site.add_app(), site.add_app(second_factor=True)

    def methods(app, cookie):
        return site.verify(site.tokens(app, cookie)["id_token"])["amr"]

    cookie = site.sign_in(user)
    passkey = site.add_passkey(user, cookie)
    assert methods(wiki, cookie) == ["pwd"]
    assert site.proceed(site.pending(site.authorize(payroll, cookie)), cookie)["step"] == "second_factor"
    cookie = cookie_of(site.use_passkey(passkey))
    assert methods(payroll, cookie) == ["pop", "mfa"]
    app = site.enrol(user, cookie)
    for code in app.next_code(), app.recovery_codes[0]:
        assert methods(payroll, cookie_of(site.session(user, code=code))) == ["pwd", "otp", "mfa"]


# --- app passwords ------------------------------------------------------------------------------------------

def test_an_app_password_works_for_messaging_and_ldap_only_until_it_is_revoked(site):
    user, other = site.add_admin(), site.add_user()
    cookie = site.enrol(user).cookie
    phone, script = (site.add(user, cookie, "app_password", label=label) for label in ("Phone", "Script"))
    password, own = phone["password"], f"/v1/identities/{user.uuid}"
    assert password.startswith("herald_app_") and len(bytes.fromhex(password.removeprefix("herald_app_"))) == 32
    assert password_doors(site, user, password)["codes"] == ADMITTED and password_doors(site, other, password)["codes"] == REFUSED
    assert site.request("POST", "/v1/activities", {"type": "Note"}, user=(user.login, password)).status == 202
    assert refusal(site.session(user, password=password))[2] == "password"
    for method, path, body in (("PATCH", own, {"password": new_secret()}), ("DELETE", own, None), ("GET", "/v1/backup", None),
                               ("POST", credentials_of(user), {"kind": "app_password", "label": "More"}),
                               ("POST", "/v1/challenges", {"kind": "passkey"}), ("DELETE", credentials_of(user), None),
                               ("GET", f"/v1/identities/{other.uuid}/groups", None)):
        assert site.request(method, path, body, user=(user.login, password)).status == 403, (method, path)
    with database_of(site) as database:
        assert password[-64:] not in "".join(database.iterdump())

    client = site.server.client().login(user.login, password)
    with closing(Ldap(site.server)) as ldap:
        assert ldap.bind(user_dn(user.login), user.password) == 49
        site.server.wait_log("needs a valid app password", msg="LDAP bind refused")
        assert ldap.bind(user_dn(user.login), password) == 0
        assert site.send(cookie, "DELETE", f"{credentials_of(user)}/{phone['id']}").status == 204
        assert ldap.who_am_i() == ""
    client.expect_refusal("AUTHENTICATION_FAIL")
    assert password_doors(site, user, password)["codes"] == REFUSED and site.basic(user, script["password"]).status == 200
    for name in phone["id"], "nonsense":
        assert site.send(cookie, "DELETE", f"{credentials_of(user)}/{name}").code == "credential_absent"
    site.server.wait_log(f"event=credential_added .*kind=app_password label=Phone id={phone['id']}")
    site.server.wait_log(f"event=credential_removed .*by={user.login} .*id={phone['id']}")
    assert site.send(cookie, "PATCH", own, {"password": new_secret()}).status == 200
    assert site.basic(user, script["password"]).status == 401


def test_a_disabled_user_gets_in_with_no_credential(site):
    user = site.add_user()
    cookie = site.sign_in(user)
    password, passkey = site.add(user, cookie, "app_password", label="Phone")["password"], site.add_passkey(user, cookie)
    site.change_user(user, disabled=True)
    assert password_doors(site, user, password)["codes"] == REFUSED and refusal(site.use_passkey(passkey)) == WRONG_PASSKEY


def test_an_app_password_does_not_reset_the_delay_for_guessing_the_password(start):
    site = Site(start(login_failures=3, login_delay="1m", login_delay_max="1m"))
    user = site.add_user()
    password = site.add(user, site.sign_in(user), "app_password", label="Phone")["password"]
    guesses = ["guess one", "guess two", password, "guess three", "guess four"]
    assert [site.basic(user, guess).status for guess in guesses] == [401, 401, 200, 401, 429]
    # During the delay, only the user's own valid app password works, and the delay continues afterwards.
    other = site.add_user()
    foreign = site.add(other, site.sign_in(other), "app_password", label="Phone")["password"]
    assert [site.basic(user, guess).status for guess in (password, foreign, password, "guess five")] == [200, 429, 200, 429]
    assert refusal(site.request("POST", "/v1/challenges", {"kind": "sign_in"}))[:2] == (409, "passkeys_unavailable")


@pytest.mark.open
def test_a_totp_user_is_never_redirected_to_another_server_of_the_tree(start, dial):
    site, name, secret = Site(start()), new_name(), new_secret()
    peer = dial(site.server)
    peer.keep_announcing(load=0, hostname="127.0.0.2", port=4000)
    peer.sync()
    client = site.server.client()
    client.send_register(name, secret)
    peer.expect("LOCK_REQUEST", username=name)
    peer.allow(name, secret)
    client.expect("REGISTER_SUCCESS")
    site.server.anonymous()
    site.server.client().login(name, secret).expect_refusal("REDIRECT")
    user = User(site.manage("GET", f"/v1/identities?login={name}")["uuid"], name, secret)
    cookie = site.enrol(user).cookie
    for short in False, True:
        password = site.add(user, cookie, "app_password", label="Chat", short=short)["password"]
        site.server.client().login(name, password).proves_to_stay()
    assert not site.server.lets_in(name, secret)


# --- passkeys -----------------------------------------------------------------------------------------------

def test_a_passkey_of_each_algorithm_signs_in_once_per_challenge_without_a_code(site):
    user = site.add_user()
    cookie = site.enrol(user).cookie
    keys = [None, ed25519.Ed25519PrivateKey.generate(), rsa.generate_private_key(65537, 2048)]
    passkeys = [site.add_passkey(user, cookie, key) for key in keys]
    assert site.challenge("passkey", cookie)["exclude"] == [b64(passkey.id) for passkey in passkeys]
    for passkey in passkeys:
        challenge = site.challenge()["challenge"]
        response = site.session(passkey=passkey.get(challenge))
        assert response.json["uuid"] == user.uuid
        site.sign_out(cookie_of(response))
        assert refusal(site.session(passkey=passkey.get(challenge))) == WRONG_PASSKEY


def test_each_part_of_a_passkey_response_is_checked(site):
    user, other = site.add_user(), site.add_user()
    cookie = site.sign_in(user)
    faults = [{"origin": "https://id.example.org.evil.example"}, {"origin": f"http://{HOST}"}, {"crossOrigin": True},
              {"rp_id": "example.org"}, {"flags": 0x40 | USER_PRESENT}, {"flags": 0x40 | USER_VERIFIED},
              {"flags": 0x40 | USER_PRESENT | USER_VERIFIED | BACKED_UP}, {"type": "payment.get"}]
    passkey, challenge = Passkey(user), site.challenge("passkey", cookie)["challenge"]
    slow = SimpleNamespace(public_key=rsa.RSAPublicNumbers(e=2**3070 - 1, n=2**3072 - 1).public_key)
    unsupported = ec.generate_private_key(ec.SECP384R1()), rsa.generate_private_key(65537, 1024), slow
    for created in (*(passkey.create(challenge, **fault) for fault in faults), passkey.create(site.challenge()["challenge"]),
                    passkey.create(site.challenge("passkey", site.sign_in(other))["challenge"]),
                    passkey.create(challenge) | {"id": "AAAA"}, passkey.create(challenge, flags=USER_PRESENT | USER_VERIFIED),
                    *(Passkey(user, key).create(challenge) for key in unsupported), {"id": "!"}, None):
        response = site.send(cookie, "POST", credentials_of(user), {"kind": "passkey", "passkey": created})
        assert refusal(response) == (422, "field_invalid", "passkey"), created
    site.add(user, cookie, "passkey", passkey=passkey.create(challenge))
    assert site.basic(user, user.password).status == 200, "a passkey disables nothing"

    for fault in faults:
        assert refusal(site.use_passkey(passkey, **fault)) == WRONG_PASSKEY, fault
    forged, stolen = Passkey(user), Passkey(other, passkey.key)
    forged.id = stolen.id = passkey.id
    for wrong in forged, stolen, Passkey(user):
        assert refusal(site.use_passkey(wrong)) == WRONG_PASSKEY
    for wrong in challenge, tampered(site.challenge()["challenge"]), "A" * 300:
        assert refusal(site.session(passkey=passkey.get(wrong))) == WRONG_PASSKEY
    assert site.session(user, passkey=passkey.get(site.challenge()["challenge"])).status == 422

    cookie = cookie_of(site.use_passkey(passkey))
    for created in Passkey(user).create(challenge), passkey.create(site.challenge("passkey", cookie)["challenge"]):
        assert site.send(cookie, "POST", credentials_of(user), {"kind": "passkey", "passkey": created}).code == "credential_taken"


def test_a_challenge_expires_after_five_minutes(site):
    """The test decrypts a challenge with the server's key, and encrypts it again with another expiry time."""
    passkey, sealed = site.add_passkey(site.add_user()), unb64(site.challenge()["challenge"])
    with database_of(site) as database:
        key, = database.execute("SELECT bytes FROM keys WHERE kind = 2").fetchone()
    sodium, size = ctypes.CDLL(ctypes.util.find_library("sodium")), ctypes.c_ulonglong
    nonce, purpose = sealed[:24], b"challenge sign_in  0"
    plain, box = ctypes.create_string_buffer(len(sealed) - 40), ctypes.create_string_buffer(len(sealed) - 24)
    assert sodium.crypto_aead_xchacha20poly1305_ietf_decrypt(plain, None, None, sealed[24:], size(len(box)), purpose,
                                                             size(len(purpose)), nonce, key) == 0
    assert 240 < int.from_bytes(plain.raw[:8], "little") / 1000 - time.time() <= 300
    for seconds, status in (-1, 401), (60, 201):
        altered = int((time.time() + seconds) * 1000).to_bytes(8, "little") + plain.raw[8:]
        sodium.crypto_aead_xchacha20poly1305_ietf_encrypt(box, None, altered, size(len(altered)), purpose, size(len(purpose)),
                                                          None, nonce, key)
        assert site.session(passkey=passkey.get(b64(nonce + box.raw))).status == status


# --- who may change what ------------------------------------------------------------------------------------

@pytest.mark.open
def test_changes_need_a_recent_sign_in_with_a_factor_if_the_account_has_one(site):
    user = site.add_user()
    own = f"/v1/identities/{user.uuid}"
    changes = [("POST", credentials_of(user), {"kind": "app_password", "label": "Phone"}),
               ("DELETE", credentials_of(user), None), ("POST", "/v1/challenges", {"kind": "totp"}),
               ("PATCH", own, {"email": f"{user.login}@example.org"}), ("PATCH", own, {"password": new_secret()})]
    old = site.sign_in(user)
    age_latest_session(site)
    assert [refusal(site.send(old, *change)) for change in changes] == [SIGN_IN_AGAIN] * 5
    passkey = site.add_passkey(user)
    weak, old = site.sign_in(user), cookie_of(site.use_passkey(passkey))
    age_latest_session(site)
    for change in changes:
        basic = site.request(*change, user=(user.login, user.password))
        for response in site.send(weak, *change), site.send(old, *change), basic:
            assert refusal(response) == SIGN_IN_AGAIN, change
    assert site.send(weak, "PATCH", own, {"name": "New Name"}).status == 200
    strong = cookie_of(site.use_passkey(passkey))
    assert site.send(strong, *changes[3]).status == site.send(strong, *changes[4]).status == 200
    assert site.kinds(user) == ["passkey"]


def test_an_ssh_key_needs_a_recent_sign_in_with_any_factor_and_is_no_factor_itself(site):
    user = site.add_user()
    addition = "POST", credentials_of(user), {"kind": "ssh_key", "key": new_key()}
    old = site.sign_in(user)
    site.add(user, old, "ssh_key", key=new_key())
    age_latest_session(site)
    assert refusal(site.send(old, *addition)) == SIGN_IN_AGAIN
    passkey = site.add_passkey(user)  # The password alone still suffices.
    weak, old = site.sign_in(user), cookie_of(site.use_passkey(passkey))
    age_latest_session(site)
    assert refusal(site.send(weak, *addition)) == refusal(site.send(old, *addition)) == SIGN_IN_AGAIN
    assert site.send(cookie_of(site.use_passkey(passkey)), *addition).status == 201


@pytest.mark.open
def test_deleting_an_account_with_a_factor_needs_a_recent_sign_in_with_it(site):
    user, other = site.add_user(), site.add_user()
    own = f"/v1/identities/{user.uuid}"
    passkey = site.add_passkey(user)
    weak, old = site.sign_in(user), cookie_of(site.use_passkey(passkey))
    age_latest_session(site)
    basic = site.request("DELETE", own, user=(user.login, user.password))
    for response in site.send(weak, "DELETE", own), site.send(old, "DELETE", own), basic:
        assert refusal(response) == SIGN_IN_AGAIN
    assert site.send(cookie_of(site.use_passkey(passkey)), "DELETE", own).status == 204
    old = site.sign_in(other)
    age_latest_session(site)
    assert site.send(old, "DELETE", f"/v1/identities/{other.uuid}").status == 204


def test_the_session_that_adds_totp_is_accepted_during_that_commit(site):
    """Pipelined requests keep a worker busy, so that some commits fall between its reads of the session and the factors."""
    def post(path, cookie, body):
        return encode_request("POST", path, body, SAME_ORIGIN, Cookie=cookie)

    for _ in range(30):
        user = site.add_user()
        cookie = site.sign_in(user)
        challenge = site.challenge("totp", cookie)
        totp = {"kind": "totp", "challenge": challenge["challenge"], "code": Authenticator(challenge["secret"]).code()}
        with Http(site.server) as adding, Http(site.server) as busy:
            adding.send(post(credentials_of(user), cookie, totp))
            busy.send(post("/v1/challenges", cookie, {"kind": "passkey"}) * 100)
            assert {busy.answer().status for _ in range(100)} == {201}
            assert adding.answer().status == 201


def test_admins_remove_credentials_but_never_add_them(site):
    user, chief, deputy = site.add_user(), site.add_admin(), site.add_admin()
    cookie, admin_cookie = site.enrol(user).cookie, site.sign_in(chief)
    site.add_passkey(user, cookie)
    site.add(user, cookie, "app_password", label="Phone")
    site.enrol(deputy)
    new = {"kind": "app_password", "label": "Backdoor"}
    assert site.send(admin_cookie, "POST", credentials_of(user), new).status == 403
    assert site.request("POST", credentials_of(user), new, token=site.admin).status == 403
    assert site.request("POST", "/v1/challenges", {"kind": "totp"}).status == 401
    for method in "GET", "DELETE":
        assert site.send(cookie, method, credentials_of(deputy)).status == 403
        assert site.request(method, credentials_of(deputy), token=site.admin).status == 403
    assert site.send(admin_cookie, "DELETE", credentials_of(deputy)).status == 204 and site.session(deputy).status == 201
    site.server.wait_log(f"event=factors_reset .*login={deputy.login} .*by={chief.login}")

    site.change_user(user, password=user.password)
    assert site.kinds(user) == ["totp"]
    link = site.control("admin_link", login=user.login)["address"].split("#link=")[1]
    assert site.session(link=link, password=user.password).status == site.session(user).status == 201


def test_invalid_credentials_and_the_fifty_first_are_refused(site):
    user = site.add_user()
    cookie = site.sign_in(user)
    for body, field in (({"kind": "sms"}, "kind"), ({"kind": "app_password"}, "label"),
                        ({"kind": "app_password", "label": "a\nb"}, "label"),
                        ({"kind": "app_password", "label": "x" * 129}, "label")):
        assert refusal(site.send(cookie, "POST", credentials_of(user), body)) == (422, "field_invalid", field)
    assert site.send(cookie, "POST", credentials_of(user), {"kind": "recovery_codes"}).status == 403
    site.enrol(user, cookie)
    responses = [site.send(cookie, "POST", credentials_of(user), {"kind": "app_password", "label": "x" * 128}) for _ in range(40)]
    assert [response.status for response in responses] == [201] * 39 + [409] and "50" in responses[-1].json["detail"]


def test_admins_can_be_required_to_use_a_second_factor_without_being_locked_out(start):
    site = Site(start(address=ADDRESS), ADDRESS)
    chief, deputy = site.add_admin(), site.add_admin()
    cookie = site.sign_in(chief)
    assert site.request("PUT", POLICY, b"on", token=site.admin).status == 403
    assert site.send(cookie, "PUT", POLICY, b"on\n").status == 201
    session = site.send(cookie, "GET", "/v1/sessions/self").json
    assert (session["admin"], session["needs_second_factor"]) == (False, True)
    for response in site.send(cookie, "DELETE", POLICY), site.request("GET", "/v1/servers", user=(chief.login, chief.password)):
        assert response.status == 403 and "second factor" in response.json["detail"]
    assert site.request("DELETE", POLICY, token=site.admin).status == 403 and site.manage("GET", "/v1/servers")

    app = site.enrol(chief, cookie)
    assert site.send(cookie, "GET", "/v1/servers").status == 200 and site.session(chief, code=app.next_code()).json["admin"]
    passkey = site.add_passkey(deputy)
    assert site.use_passkey(passkey).json["admin"] and not site.session(deputy).json["admin"]
    link = site.control("admin_link", login=chief.login)["address"].split("#link=")[1]
    response = site.session(link=link, password=chief.password)
    assert response.json["needs_second_factor"]
    assert site.send(site.enrol(chief, cookie_of(response)).cookie, "DELETE", POLICY).status == 204
    assert site.session(deputy).json["admin"]


@pytest.mark.long
def test_requiring_a_second_factor_closes_the_stream_that_an_admin_opened_with_a_password(start):
    site = Site(start())
    chief = site.add_admin()
    with closing(websocket(site, chief, chief.password)) as stream:
        assert site.send(site.sign_in(chief), "PUT", POLICY, b"on").status == 201
        deadline = Deadline()
        while stream.frame()[0] != 8:
            assert not deadline.passed(), "the stream is still open"


# --- the command --------------------------------------------------------------------------------------------

@pytest.mark.parametrize("code", [[], ["--code", "123456"]])  # The server ignores the code of an account without an app.
def test_the_command_tells_an_admin_without_a_second_factor_how_to_regain_admin_rights(start, home, code):
    site = Site(start())
    chief, key = site.add_admin(), POLICY.rpartition("/")[2]
    as_chief = "--user", chief.login, "--password", chief.password
    assert "warning" not in run(site, home, "settings", "set", key, "off", *as_chief).stderr
    done = run(site, home, "settings", "set", key, "yes", *as_chief, *code)
    assert done.returncode == 0 and "warning" in done.stderr, done
    assert f"herald credential totp {chief.login}" in done.stderr and "--code" in done.stderr
    for done in (run(site, home, "settings", "delete", key, *as_chief), run(site, home, "group", "add", "staff", *as_chief),
                 run(site, home, "settings", "delete", key, HERALD_TOKEN=site.admin), run(site, home, "settings", "delete", key)):
        assert done.returncode == 1 and "create an admin token" not in done.stderr, done
        assert all(words in done.stderr for words in ("--user", "herald credential totp", "--code")), done
    done = run(site, home, "modify", chief.login, "--name", "New", HERALD_TOKEN=site.admin)
    assert done.returncode == 1 and "--user" in done.stderr and "create an admin token" not in done.stderr, done
    done = run(site, home, "settings", "set", key, "on", *as_chief, "--code", site.enrol(chief).next_code())
    assert done.returncode == 0 and "warning" not in done.stderr, done


def test_the_command_manages_credentials_and_holds_a_session_only_while_it_runs(site, home):
    user = site.add_user()

    def credential(*words, code=None):
        return run(site, home, "credential", *words, "--password", user.password, *(["--code", code] if code else []))

    setup = Command(home, "credential", "totp", user.login, "--password", user.password, "--json", "--server", url(site.server))
    with closing(setup):
        setup.wait_out("secret")
        app = Authenticator(json.loads(setup.out[0])["secret"])
        setup.type(f"{app.code()}\n")
        setup.expect_exit(0)
        codes = json.loads(setup.out[1])["recovery_codes"]
    password = credential("add", user.login, "My phone", code=app.next_code()).stdout.strip()
    assert site.basic(user, password).status == 200
    for code, message in (app.next_code(), "has been used"), (app.wrong_code(), "the code is wrong"):
        refused = credential("list", user.login, code=code)
        assert (refused.returncode, refused.stdout) == (1, "") and message in refused.stderr
    listed = credential("list", user.login, code=codes[0])
    rows = [row.split(maxsplit=3) for row in listed.stdout.splitlines()]
    assert [row[1] for row in rows] == ["totp", "app_password"] and rows[1][3] == "My phone" and "left: 9" in listed.stderr
    assert credential("remove", user.login, rows[1][0], code=codes[1]).returncode == 0
    assert site.basic(user, password).status == 401
    assert len(credential("recovery-codes", user.login, code=codes[2]).stdout.split()) == 10
    assert site.manage("GET", f"/v1/identities/{user.uuid}/sessions") == {"sessions": []}
    assert credential("remove", user.login, "phone").returncode == credential("add", user.login).returncode == 2
    assert run(site, home, "credential", "reset", user.login, HERALD_TOKEN=site.admin).returncode == 0
    assert site.basic(user, user.password).status == 200


def test_on_a_terminal_the_command_shows_a_qr_code_and_prompts_for_codes(site, home, tmp_path):
    user = site.add_admin()
    command = f"{shlex.quote(str(herald()))} --server {url(site.server)}"
    window = Window(home, f"{command} credential totp {user.login}; {command} group add {user.login} --user {user.login}; "
                          "echo status $?; read end", columns=120, rows=80)
    with closing(window):
        window.wait("password for")
        window.line(user.password)
        window.wait("code from the app")
        lines = [row.ljust(120) for row in window.rows()]
        pixels = [[letter in dark for letter in line] for line in lines for dark in ("▀█", "▄█")]
        picture = tmp_path / "screen.pbm"
        scaled = ["".join("1111" if dark else "0000" for dark in row) for row in pixels for _ in range(4)]
        picture.write_text("\n".join([f"P1 480 {len(scaled)}", *scaled, ""]))
        app = Authenticator.scan(picture)
        window.line(app.code())
        window.wait("password for", count=2)
        assert window.seen(r"^[a-z2-7]{4}(-[a-z2-7]{4}){3}$") == 10
        window.line(user.password)
        window.wait("code from your authenticator app")
        window.line(app.next_code())
        window.wait("status 0")
    assert site.manage("GET", f"/v1/groups?name={user.login}") and not site.server.count_log(f"login_failed .*{user.login}")


def test_a_prompted_password_without_totp_or_an_app_password_needs_no_code_and_leaves_no_session(site, home):
    user = site.add_user()
    password = run(site, home, "credential", "add", user.login, "Laptop", "--password", user.password).stdout.strip()
    command = f"{shlex.quote(str(herald()))} --server {url(site.server)} group list --user {user.login}; echo status $?; "
    with closing(Window(home, command * 3 + "read end", columns=200)) as window:
        for count, typed in enumerate((user.password, password, "a wrong password"), 1):
            window.wait("password for", count=count)
            window.line(typed)
        window.wait("status 1")
        assert window.seen("status 0") == 2
    assert site.manage("GET", f"/v1/identities/{user.uuid}/sessions") == {"sessions": []}
    site.server.wait_log(f"login_failed .*{user.login}")


def test_a_restore_keeps_factors_and_warns_that_revoked_ones_work_again(site, home, start):
    user = site.add_user()
    app = site.enrol(user)
    passkey, password = site.add_passkey(user, app.cookie), site.add(user, app.cookie, "app_password", label="Phone")["password"]
    short = site.add(user, app.cookie, "app_password", label="TV", short=True)["password"]
    assert site.session(user, code=app.recovery_codes[0]).status == 201
    assert run(site, home, "backup", home / "backup", HERALD_TOKEN=site.admin).returncode == 0
    site.manage("DELETE", credentials_of(user))
    warning = herald_run(home, "restore", home / "backup", "--data", home / "restored").stderr
    assert "revoked credentials work again" in warning
    restored = Site(start(data=home / "restored", address=ADDRESS), ADDRESS)
    assert restored.basic(user, user.password).status == 401 and restored.basic(user, password).status == 200
    assert restored.basic(user, short).status == 200
    assert refusal(restored.session(user, code=app.recovery_codes[0])) == WRONG_CODE
    assert restored.use_passkey(passkey).status == restored.session(user, code=app.next_code()).status == 201
    restored.server.kill()
    restarted = Site(start(data=home / "restored"))
    assert "has been used" in restarted.session(user, code=app.next_code()).json["detail"]

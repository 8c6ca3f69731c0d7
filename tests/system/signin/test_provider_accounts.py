"""Which account a proof from the upstream provider opens, connects or creates."""

import sqlite3
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing

import pytest
from herald_harness import Server, new_name
from herald_harness.factors import ADDRESS, Site, cookie_of, refusal
from herald_harness.mail_requests import add_user, reset
from herald_harness.mail_server import MailServer
from herald_harness.openid import tampered
from herald_harness.signups import REQUESTS, Link, add_room, members, rooms_of
from herald_harness.ssh_keys import new_key
from herald_harness.upstream import MockProvider, get_proof

WRONG_PROOF, CODE_REQUIRED = (401, "credentials_wrong", "proof"), (401, "code_required", "code")


class Company(Site):
    def __init__(self, server, provider):
        super().__init__(server, ADDRESS)
        self.provider = provider

    def proof(self, subject, **claims):
        return get_proof(self.server, self.provider, subject, **claims)["proof"]

    def enter(self, subject, **fields):
        return self.session(proof=self.proof(subject), **fields)

    def connect(self, cookie, subject, **fields):
        return self.send(cookie, "POST", "/v1/sessions", {"proof": self.proof(subject), "connect": True} | fields)

    def add_connected(self):
        """Returns a user whose subject equals the login."""
        user = self.add_user()
        assert self.connect(self.sign_in(user), user.login).status == 201
        return user

    def sign_up(self, proof, login=None, **fields):
        return self.request("POST", "/v1/identities", {"proof": proof, "login": login or new_name()} | fields)

    def request_of(self, response):
        assert response.status == 202, response
        return next(each for each in self.manage("GET", REQUESTS)["requests"] if each["id"] == response.json["id"])

    def events(self, uuid):
        return self.manage("GET", f"/v1/identities/{uuid}/history")["events"]


@pytest.fixture(scope="module")
def provider():
    with MockProvider() as made:
        yield made


def run_company(folder, provider, **options):
    server = Server(folder / "data", **provider.options(address=ADDRESS, login_failures=1000, **options))
    yield Company(server, provider)
    server.finish()


@pytest.fixture(scope="module")
def site(tmp_path_factory, provider):
    yield from run_company(tmp_path_factory.mktemp("company"), provider)


@pytest.fixture(scope="module")
def trusting(tmp_path_factory, provider):
    yield from run_company(tmp_path_factory.mktemp("trusting"), provider, provider_second_factor="yes")


def give_credentials(site, user):
    """Returns a session that a passkey has opened, and an app password."""
    cookie = site.sign_in(user)
    password = site.add(user, cookie, "app_password", label="phone")["password"]
    site.add(user, cookie, "ssh_key", key=new_key())
    return cookie_of(site.use_passkey(site.add_passkey(user, cookie))), password


# --- signing in -------------------------------------------------------------------------------------------

def test_a_proof_opens_one_session_of_its_subjects_account(site):
    user = site.add_connected()
    proof = site.proof(user.login)
    assert refusal(site.session(proof=tampered(proof))) == WRONG_PROOF
    with ThreadPoolExecutor(4) as pool:
        responses = sorted(pool.map(lambda _: site.session(proof=proof, keep=True), range(4)), key=lambda each: each.status)
    assert [refusal(each) for each in responses[1:]] == [WRONG_PROOF] * 3
    assert (responses[0].json["uuid"], responses[0].json["kept"]) == (user.uuid, True)
    site.sign_out(cookie_of(responses[0]))
    assert refusal(site.session(proof=proof)) == WRONG_PROOF
    assert refusal(site.sign_up(proof)) == WRONG_PROOF
    methods = {event["detail"]["method"] for event in site.events(user.uuid) if event["event"] == "signed_in"}
    assert methods == {"password", "provider"}
    site.server.wait_log(f"event=signed_in .*login={user.login} .*method=provider")


def test_an_address_or_a_login_gives_another_subject_nothing(site):
    address = f"{new_name()}@example.org"
    for user in site.add_user(email=address, email_verified=True), site.add_connected():
        claims = {"email": address, "preferred_username": user.login}
        assert refusal(site.session(proof=site.proof(new_name(), **claims))) == WRONG_PROOF
        assert site.sign_up(site.proof(new_name(), **claims), user.login).status == 409
    newcomer = site.sign_up(site.proof(new_name(), email=address), signup=Link(site, approve=False).secret).json
    assert (newcomer["email"], newcomer.get("email_verified")) == (address, None)


def test_the_same_subject_of_another_issuer_gets_nothing(tmp_path, provider):
    for site in run_company(tmp_path, provider):
        user = site.add_connected()
        old_proof = site.proof(user.login)
    with MockProvider() as other:
        for site in run_company(tmp_path, other):
            assert refusal(site.enter(user.login)) == refusal(site.session(proof=old_proof)) == WRONG_PROOF


def test_a_disabled_account_gets_no_session(site):
    user = site.add_connected()
    proof = site.proof(user.login)
    site.change_user(user, disabled=True)
    assert refusal(site.session(proof=proof)) == WRONG_PROOF
    site.server.wait_log(f"event=login_failed .*disabled.*provider_user={user.login}@")


@pytest.mark.parametrize("fields, field", [
    ({"login": "a"}, "proof"), ({"password": "a"}, "proof"), ({"link": "a", "connect": True}, "connect")])
def test_a_proof_goes_with_no_other_credential(site, fields, field):
    assert refusal(site.session(proof="a", **fields)) == (422, "field_invalid", field)


def test_connecting_needs_both_a_proof_and_the_wish(site):
    user = site.add_user()
    assert refusal(site.session(user, connect=True)) == (422, "field_invalid", "proof")
    assert refusal(site.connect(site.sign_in(user), user.login, connect=False)) == WRONG_PROOF


# --- connecting -------------------------------------------------------------------------------------------

def test_an_owner_who_connects_keeps_only_app_passwords_and_ssh_keys(site):
    user, app = site.add_user(), site.add_app()
    cookie, app_password = give_credentials(site, user)
    other_cookie, tokens, link = site.sign_in(user), site.tokens(app, cookie, scope="openid offline_access"), site.link(user)
    new_cookie = cookie_of(site.connect(cookie, user.login))
    assert [site.is_signed_in(each) for each in (new_cookie, cookie, other_cookie)] == [True, False, False]
    assert not site.accepts(tokens)
    assert site.session(user).status == site.session(link=link, password="a whole new password").status == 401
    assert sorted(site.kinds(user)) == ["app_password", "ssh_key"]
    assert site.request("GET", "/v1/read", user=(user.login, app_password)).status == 200
    site.add(user, new_cookie, "ssh_key", key=new_key())  # The sign-in counts as recent.


def test_a_link_connects_once_and_resets_the_credentials(site):
    user = site.add_user()
    give_credentials(site, user)
    link = site.link(user)
    assert site.enter(user.login, link=link).json["uuid"] == user.uuid
    assert site.kinds(user) == [] and site.session(user).status == 401
    assert refusal(site.enter(new_name(), link=link)) == (401, "credentials_wrong", "link")
    assert site.enter(user.login).status == 201


def test_connecting_needs_what_a_new_password_needs(site):
    user, subject = site.add_user(), new_name()
    assert refusal(site.session(proof=site.proof(subject), connect=True)) == (401, "credentials_missing", "connect")
    old = site.sign_in(user)
    with closing(sqlite3.connect(site.server.directory / "state.db", timeout=30, isolation_level=None)) as database:
        database.execute("UPDATE sessions SET made_ms = made_ms - 11 * 60000 WHERE number = (SELECT max(number) FROM sessions)")
    assert refusal(site.connect(old, subject)) == (401, "credentials_missing", "Authorization")
    site.add_passkey(user)
    assert refusal(site.connect(site.sign_in(user), subject)) == (401, "credentials_missing", "Authorization")
    foreign = site.request("POST", "/v1/sessions", {"proof": site.proof(subject), "connect": True},
                           headers={"Sec-Fetch-Site": "same-site"}, Cookie=site.sign_in(site.add_user()))
    assert foreign.status == 403
    assert refusal(site.enter(subject)) == WRONG_PROOF


def test_no_proof_reaches_an_admin_a_bot_or_a_second_account(site):
    connected, admin, local = site.add_connected(), site.add_admin(), site.add_user()
    site.add_admin()  # Otherwise the last admin's password could not be removed anyway.
    for response in (site.connect(site.sign_in(admin), new_name()),
                     site.enter(new_name(), link=site.link(site.add_user(bot=True))),
                     site.connect(site.sign_in(local), connected.login),
                     site.enter(connected.login, link=site.link(local)),
                     site.connect(cookie_of(site.enter(connected.login)), new_name())):
        assert (response.code, response.header("set-cookie")) == ("connection_conflict", None), response
    assert site.session(admin).status == site.session(local).status == 201


# --- second factors ---------------------------------------------------------------------------------------

def methods_of(site, response):
    return site.verify(site.tokens(site.add_app(), cookie_of(response))["id_token"])["amr"]


def test_the_authenticator_app_applies_as_after_a_password(site):
    user, strict = site.add_connected(), site.add_app(second_factor=True)
    first = site.enter(user.login)
    assert methods_of(site, first) == []
    assert site.pending(site.authorize(strict, cookie_of(first)))
    app, proof = site.enrol(user, cookie_of(first)), site.proof(user.login)
    assert refusal(site.session(proof=proof)) == CODE_REQUIRED
    assert refusal(site.session(proof=proof, code=app.wrong_code())) == (401, "credentials_wrong", "code")
    assert methods_of(site, site.session(proof=proof, code=app.next_code())) == ["otp", "mfa"]
    assert refusal(site.session(proof=proof, code=app.recovery_codes[0])) == WRONG_PROOF
    assert site.enter(user.login, code=app.recovery_codes[0]).status == 201


def test_a_provider_that_enforces_a_factor_replaces_the_code_but_not_for_connecting(trusting):
    user = trusting.add_user()
    app, link = trusting.enrol(user), trusting.link(user)
    assert refusal(trusting.enter(user.login, link=link)) == CODE_REQUIRED
    assert methods_of(trusting, trusting.enter(user.login, link=link, code=app.next_code())) == ["otp", "mfa"]
    response = trusting.enter(user.login)
    assert methods_of(trusting, response) == ["mfa"]
    assert trusting.code(trusting.add_app(second_factor=True), cookie_of(response))


def test_an_owner_with_an_authenticator_app_connects_after_presenting_it(site):
    by_code, by_passkey = site.add_user(), site.add_user()
    assert methods_of(site, site.connect(site.enrol(by_code).cookie, by_code.login)) == ["otp", "mfa"]
    app = site.enrol(by_passkey)
    cookie = cookie_of(site.use_passkey(site.add_passkey(by_passkey, app.cookie)))
    assert refusal(site.connect(cookie, by_passkey.login)) == CODE_REQUIRED
    assert site.connect(cookie, by_passkey.login, code=app.next_code()).status == 201
    assert "passkey" not in site.kinds(by_passkey)


def test_a_forgotten_password_connects_only_an_account_without_a_passkey(tmp_path, provider):
    with closing(MailServer(tmp_path)) as mail:
        for site in run_company(tmp_path, provider, provider_second_factor="yes", **mail.options()):
            plain, guarded = add_user(site), add_user(site)
            site.add_passkey(guarded)
            for user, status in (plain, 201), (guarded, 403):
                assert reset(site, user.login)[1] == "queued"
                assert site.enter(user.login, link=mail.wait_link(user.email)).status == status
            assert site.kinds(guarded) == ["passkey"]


def test_no_route_of_the_provider_gets_around_a_required_factor(tmp_path, provider):
    for site in run_company(tmp_path, provider):
        local, with_passkey, connected = site.add_user(), site.add_user(), site.add_connected()
        site.add_passkey(with_passkey)
        setting = site.send(site.enrol(site.add_admin()).cookie, "PUT", "/v1/settings/herald.second_factor", b"on")
        assert setting.status == 201
        for user in local, with_passkey:
            assert site.connect(site.sign_in(user), user.login).code == "second_factor_required"
            assert refusal(site.enter(user.login)) == WRONG_PROOF
        newcomer = site.proof(new_name())
        assert site.sign_up(newcomer, signup=Link(site, approve=False).secret).status == 201
        for response in (site.session(proof=newcomer), site.enter(local.login, link=site.link(local)),
                         site.enter(connected.login, code="123456")):
            cookie = cookie_of(response)
            assert response.json["second_factor_step"] == "set_up"
            assert site.send(cookie, "GET", "/v1/read").code == "second_factor_required"
            assert site.connect(cookie, new_name()).code == "second_factor_required"
        assert site.send(cookie, "POST", "/v1/challenges", {"kind": "passkey"}).status == 409
        site.enrol(connected, cookie)
        assert site.send(cookie, "GET", "/v1/read").status == 200


# --- newcomers --------------------------------------------------------------------------------------------

def test_a_newcomer_without_a_link_waits_for_an_approval(site):
    subject, login = new_name(), new_name()
    proof = site.proof(subject, name="Robin Rivers")
    request = site.request_of(site.sign_up(proof, login))
    assert (request["provider_subject"], request["name"], request["email_verified"]) == (subject, "Robin Rivers", True)
    assert "signup" not in request
    assert refusal(site.session(proof=proof)) == WRONG_PROOF
    assert site.request("POST", "/v1/sessions", {"login": login, "password": "any password"}).json["field"] == "password"
    assert site.sign_up(site.proof(subject)).status == 409
    assert get_proof(site.server, site.provider, subject)["waiting"] is True
    account = site.manage("POST", f"{REQUESTS}/{request['id']}")
    assert (account["email"], account["email_verified"], account.get("guest")) == (f"{subject}@example.org", True, None)
    assert site.enter(subject).json["login"] == login
    assert site.sign_up(site.proof(subject)).status == 409


def test_an_admin_approves_a_newcomer_as_a_guest(site):
    subject = new_name()
    request = site.request_of(site.sign_up(site.proof(subject, email_verified=None), name="Own Choice"))
    account = site.manage("POST", f"{REQUESTS}/{request['id']}?guest=true")
    assert (account["guest"], account["name"], account.get("email_verified")) == (True, "Own Choice", None)
    assert site.enter(subject).json["guest"]


def test_a_sign_up_link_gives_its_groups_and_rooms_and_can_waive_the_approval(site):
    group, room, proof = site.add_group(), add_room(site), site.proof(new_name())
    link = Link(site, groups=[group["uuid"]], guest=True, rooms=[room["name"]], approve=False)
    account = site.sign_up(proof, signup=link.secret).json
    assert account["guest"] and members(site, group) == [account["login"]] and rooms_of(site, account) == [room["name"]]
    assert site.session(proof=proof).json["uuid"] == account["uuid"]
    for secret in link.secret, "herald_unknown":
        assert site.sign_up(site.proof(new_name()), signup=secret).code == "signup_invalid"
    guarded = Link(site, approve=True)
    assert site.request_of(site.sign_up(site.proof(new_name()), signup=guarded.secret))["signup"] == guarded.id


def test_connecting_an_account_withdraws_the_subjects_request(site):
    user = site.add_user()
    request = site.request_of(site.sign_up(site.proof(user.login)))
    assert site.connect(site.sign_in(user), user.login).status == 201
    assert site.request("POST", f"{REQUESTS}/{request['id']}", token=site.admin).status == 404


@pytest.mark.parametrize("fields", [{"password": "a good password"}, {"email": "a@example.org"}, {"admin": True},
                                    {"login": "root"}])
def test_a_newcomer_chooses_only_an_ordinary_login_and_a_name(site, fields):
    assert refusal(site.sign_up(site.proof(new_name()), **fields)) == (422, "field_invalid", *fields)


def test_a_retry_of_a_sign_up_gets_the_same_response(site):
    subject, login = new_name(), new_name()

    def send(who):
        return site.request("POST", "/v1/identities", {"proof": site.proof(who, email="same@example.org"), "login": login},
                            headers={"Idempotency-Key": login})
    first, second = send(subject), send(subject)
    assert (first.status, first.json) == (202, second.json)
    assert send(new_name()).code == "idempotency_key_reused"


@pytest.mark.long
def test_an_approved_newcomer_gets_an_email_without_a_word_about_passwords(tmp_path, provider):
    with closing(MailServer(tmp_path)) as mail:
        for site in run_company(tmp_path, provider, **mail.options()):
            subject = new_name()
            site.manage("POST", f"{REQUESTS}/{site.sign_up(site.proof(subject)).json['id']}")
            text = mail.wait(f"{subject}@example.org").text
            assert f"{ADDRESS}/\n" in text.replace("\r", "") and "password" not in text

"""What password resets do to second factors, and what the removal of a factor does to its sessions and grants."""

from contextlib import closing

import pytest
from herald_harness import Deadline, Server, eventually, new_secret
from herald_harness.command import herald_run, url
from herald_harness.factors import ADDRESS, Passkey, Site, cookie_of, credentials_of, refusal
from herald_harness.lifetimes import full_disk
from herald_harness.mail_requests import add_user, invite, reset
from herald_harness.mail_server import MailServer
from herald_harness.websocket import WebSocket

PASSWORD_REQUIRED, SIGN_IN_AGAIN = (401, "password_required", "password"), (401, "credentials_missing", "Authorization")


@pytest.fixture(scope="module")
def smtp(tmp_path_factory):
    with closing(MailServer(tmp_path_factory.mktemp("smtp"))) as server:
        yield server


@pytest.fixture(scope="module")
def site(tmp_path_factory, smtp):
    server = Server(tmp_path_factory.mktemp("lifetime") / "data", address=ADDRESS, login_failures=1000, **smtp.options())
    yield Site(server, ADDRESS)
    server.finish()


def reset_by_mail(site, smtp, user, **fields):
    """Gives the user a new password through "Forgot password?", and returns the resulting session."""
    assert reset(site, user.login)[1] == "queued"
    user.password = new_secret()
    return cookie_of(site.session(link=smtp.wait_link(user.email), password=user.password, **fields))


def listed(site, user):
    return site.manage("GET", credentials_of(user))["credentials"]


def suspensions(site, user):
    return [credential.get("suspended") for credential in listed(site, user)]


def lacks_factor(site, app, cookie):
    return site.proceed(site.pending(site.authorize(app, cookie)), cookie)["step"] == "second_factor"


# --- password resets ----------------------------------------------------------------------------------------

def test_a_mailbox_cannot_replace_a_passkey_with_another_factor(site, smtp):
    user, payroll = add_user(site), site.add_app(second_factor=True)
    cookie = site.sign_in(user)
    site.add(user, cookie, "app_password", label="Phone")
    site.add_passkey(user, cookie)
    cookie = reset_by_mail(site, smtp, user)
    assert site.kinds(user) == ["passkey"] and lacks_factor(site, payroll, cookie)
    for change in (("POST", "/v1/challenges", {"kind": "totp"}), ("POST", "/v1/challenges", {"kind": "passkey"}),
                   ("DELETE", credentials_of(user)), ("DELETE", f"{credentials_of(user)}/{listed(site, user)[0]['id']}"),
                   ("PATCH", user.path, {"email": "other@example.org"}), ("DELETE", user.path)):
        assert refusal(site.send(cookie, *change)) == SIGN_IN_AGAIN, change
        assert refusal(site.request(*change, user=(user.login, user.password))) == SIGN_IN_AGAIN, change


def test_a_suspended_passkey_works_again_after_one_use_with_the_new_password(site, smtp, home):
    user, other, payroll = add_user(site), site.add_user(), site.add_app(second_factor=True)
    own, old_password = site.add_passkey(user), user.password
    planted = site.add_passkey(user, cookie_of(site.use_passkey(own)))
    reset_by_mail(site, smtp, user)
    signed = own.get(site.challenge()["challenge"])
    assert refusal(site.session(passkey=signed)) == PASSWORD_REQUIRED
    for wrong in old_password, other.password, "":
        assert refusal(site.session(passkey=signed, password=wrong)) == (401, "credentials_wrong", "password")
    forged = Passkey(user)
    forged.id = own.id
    assert refusal(site.session(passkey=forged.get(site.challenge()["challenge"]), password=user.password))[2] == "passkey"
    assert suspensions(site, user) == [True, True]
    admitted = site.manage("GET", f"/v1/identities?app={payroll.name}&begins={user.login}&activity=true")["identities"]
    assert [account["second_factors"] for account in admitted] == [["passkey"]]

    cookie = cookie_of(site.session(passkey=signed, password=user.password))
    assert site.verify(site.tokens(payroll, cookie)["id_token"])["amr"] == ["pop", "mfa"]
    assert site.session(passkey=signed, password=user.password).status == 401, "the challenge works once"
    assert site.use_passkey(own).status == 201 and refusal(site.use_passkey(planted)) == PASSWORD_REQUIRED
    rows = herald_run(home, "credential", "list", user.login, "--server", url(site.server), HERALD_TOKEN=site.admin).stdout
    assert [row.endswith("(suspended)") for row in rows.splitlines()] == [False, True]
    assert site.send(cookie, "DELETE", f"{credentials_of(user)}/{listed(site, user)[1]['id']}").status == 204
    assert suspensions(site, user) == [None] and site.is_signed_in(cookie)


def test_a_code_does_not_end_the_suspension_of_a_passkey(site, smtp):
    user = add_user(site)
    app = site.enrol(user)
    passkey = site.add_passkey(user, app.cookie)
    cookie = reset_by_mail(site, smtp, user, code=app.next_code())
    assert site.send(cookie, "PATCH", user.path, {"password": user.password}).status == 200
    assert refusal(site.use_passkey(passkey)) == PASSWORD_REQUIRED
    signed = passkey.get(site.challenge()["challenge"])
    cookie = cookie_of(site.session(user, code=app.recovery_codes[0]))
    app_password = site.add(user, cookie, "app_password", label="Phone")["password"]
    assert refusal(site.session(passkey=signed, password=app_password)) == (401, "credentials_wrong", "password")
    assert site.session(passkey=signed, password=user.password).status == 201


@pytest.mark.long
def test_a_passkey_stays_suspended_after_a_restore(site, smtp, home, start):
    user = add_user(site)
    passkey = site.add_passkey(user)
    reset_by_mail(site, smtp, user)
    assert herald_run(home, "backup", home / "backup", "--server", url(site.server), HERALD_TOKEN=site.admin).returncode == 0
    assert herald_run(home, "restore", home / "backup", "--data", home / "restored").returncode == 0
    assert refusal(Site(start(data=home / "restored", address=ADDRESS), ADDRESS).use_passkey(passkey)) == PASSWORD_REQUIRED


def test_a_link_that_an_admin_mails_removes_passkeys(site, smtp):
    user = add_user(site)
    site.add_passkey(user)
    assert invite(site, user).status == 202
    assert site.session(link=smtp.wait_link(user.email), password=new_secret()).status == 201
    assert site.kinds(user) == []


# --- removing a factor --------------------------------------------------------------------------------------

def remove_first(site, user, how):
    site.manage("DELETE", credentials_of(user) + (f"/{listed(site, user)[0]['id']}" if how == "singly" else ""))


@pytest.mark.parametrize("how", ["singly", "reset"])
def test_the_sessions_and_grants_of_a_removed_passkey_end(site, how):
    user, wiki = site.add_user(), site.add_app()
    by_password = site.sign_in(user)
    lost = cookie_of(site.use_passkey(site.add_passkey(user, by_password)))
    other = cookie_of(site.use_passkey(site.add_passkey(user, lost)))
    tokens = [site.tokens(wiki, cookie, scope="openid offline_access") for cookie in (by_password, lost, other)]
    unredeemed = site.code(wiki, lost)
    remove_first(site, user, how)
    remaining = [how == "singly", False, how == "singly"]
    assert [site.is_signed_in(cookie) for cookie in (by_password, lost, other)] == remaining
    assert [site.accepts(one) for one in tokens] == [site.refresh(wiki, one).status == 200 for one in tokens] == remaining
    assert site.redeem(wiki, unredeemed).status == 400


@pytest.mark.parametrize("how", ["singly", "reset"])
def test_a_session_ends_with_its_passkey_although_it_has_set_up_an_authenticator_app(site, how):
    user, wiki = site.add_user(), site.add_app()
    lost = cookie_of(site.use_passkey(site.add_passkey(user)))
    site.enrol(user, lost)
    tokens = site.tokens(wiki, lost)
    remove_first(site, user, how)
    assert not site.is_signed_in(lost) and site.refresh(wiki, tokens).status == 400


def test_sign_ins_with_a_removed_authenticator_app_count_as_password_sign_ins(site):
    user, wiki, payroll = site.add_user(), site.add_app(), site.add_app(second_factor=True)
    app = site.enrol(user)
    cookies = [app.cookie] + [cookie_of(site.session(user, code=code)) for code in (app.next_code(), app.recovery_codes[0])]
    grants = [(site.tokens(wiki, cookie), site.tokens(payroll, cookie), site.code(payroll, cookie)) for cookie in cookies]
    remove_first(site, user, "singly")
    site.add_passkey(user)
    for cookie, (plain, guarded, unredeemed) in zip(cookies, grants):
        assert lacks_factor(site, payroll, cookie) and site.redeem(payroll, unredeemed).status == 400
        assert site.refresh(payroll, guarded).status == 400 and not site.accepts(guarded)
        assert site.verify(site.refresh(wiki, plain).json["id_token"])["amr"] == ["pwd"]
        assert refusal(site.send(cookie, "POST", "/v1/challenges", {"kind": "totp"})) == SIGN_IN_AGAIN


@pytest.mark.parametrize("who", ["admin", "user"])
def test_a_reset_ends_all_sessions_grants_and_links_except_the_session_that_asks(site, who):
    user, chief, wiki = site.add_user(), site.add_admin(), site.add_app()
    app, admin_cookie = site.enrol(user), site.sign_in(chief)
    phone = cookie_of(site.session(user, code=app.next_code()))
    tokens, link = site.tokens(wiki, phone, scope="openid offline_access"), site.link(user)
    assert site.send(app.cookie if who == "user" else admin_cookie, "DELETE", credentials_of(user)).status == 204
    assert [site.is_signed_in(cookie) for cookie in (phone, app.cookie, admin_cookie)] == [False, who == "user", True]
    assert not site.accepts(tokens) and site.refresh(wiki, tokens).status == 400
    assert site.session(link=link, password=new_secret()).status == 401 and site.session(user).status == 201


def test_a_reset_ends_a_session_that_began_on_a_full_disk(start):
    site = Site(start())
    user = site.add_user()
    with full_disk(site.server):
        phone = site.sign_in(user)
    assert site.is_signed_in(phone)
    eventually(lambda: site.request("DELETE", credentials_of(user), token=site.admin).status == 204, "the reset is stored")
    assert not site.is_signed_in(phone)


@pytest.mark.long
def test_an_admin_loses_the_rights_and_the_stream_that_a_removed_factor_gave(start):
    site = Site(start())
    chief = site.add_admin()
    cookie = site.enrol(chief).cookie
    assert site.send(cookie, "PUT", "/v1/settings/herald.admin_second_factor", b"on").status == 201
    with closing(WebSocket(site.server, "?rooms=true", Host="localhost", Cookie=cookie)) as stream:
        assert stream.status == 101 and site.send(cookie, "DELETE", credentials_of(chief)).status == 204
        assert site.send(cookie, "GET", "/v1/servers").status == 403
        deadline = Deadline()
        while stream.frame()[0] != 8:
            assert not deadline.passed(), "the stream is still open"

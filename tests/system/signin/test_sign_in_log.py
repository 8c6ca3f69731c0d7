"""The audit lines of successful and failed sign-ins, on every protocol."""

from contextlib import closing

from herald_harness import Http, factors
from herald_harness.directory import BASE, OPTIONS, Ldap, user_dn
from herald_harness.forward import Site, add_password, basic
from herald_harness.last_active import Calendar
from herald_harness.mail_requests import reset
from herald_harness.server import LogLine

HOME, AWAY = "127.0.0.2", "127.0.0.3"


def open_provider(start, **options):
    server = start(**OPTIONS, address=factors.ADDRESS, forwarded_from="127.0.0.1", shards=1, **options)
    provider = factors.Site(server, factors.ADDRESS)
    provider.add_app(directory=True)
    return provider


def logged(provider, event, *names):
    """Returns these fields of all lines of the event so far."""
    provider.server.wait_log(f"event=group_made .*{provider.add_group()['name']}")
    lines = [LogLine(text).fields for text in provider.server.log_text().splitlines() if f" event={event} " in text]
    return [tuple(map(line.get, names)) for line in lines]


def try_everywhere(server, login, password, source=HOME):
    """Returns the responses of HTTP, TCP and LDAP."""
    with Http(server, source=source) as http, closing(Ldap(server, source)) as ldap, closing(server.client(source=source)) as tcp:
        response = http.get("/v1/read", user=(login, password))
        tcp.send_login(login, password)
        return response.status, response.json.get("detail"), dict(tcp.receive()), ldap.bind(user_dn(login), password)


def test_every_new_session_is_logged_with_its_method_but_a_password_without_its_code_is_not(start):
    provider = open_provider(start)
    user = provider.add_user()
    assert provider.session(link=provider.link(user), password=user.password).status == 201
    provider.sign_in(user)
    app = provider.enrol(user)
    passkey = provider.add_passkey(user, app.cookie)
    assert provider.session(user).status == provider.session(user, code=app.wrong_code()).status == 401
    assert provider.session(user, code=app.next_code()).status == provider.session(user, code=app.recovery_codes[0]).status == 201
    assert provider.use_passkey(passkey).status == 201
    assert logged(provider, "signed_in", "address", "login", "uuid", "method") == [
        ("127.0.0.1", user.login, user.uuid, method)
        for method in ("link", "password", "password", "totp", "recovery_code", "passkey")]
    sessions = provider.manage("GET", f"/v1/identities/{user.uuid}/sessions")["sessions"]
    # The enrolment has ended the first two sessions.
    assert set(logged(provider, "signed_in", "session")[2:]) == {(session["id"],) for session in sessions}
    provider.change_user(user, disabled=True)
    assert provider.use_passkey(passkey).status == 401
    assert logged(provider, "login_failed", "factor", "reason") == [
        ("code", "the code is wrong or has expired; enter the current code"), ("passkey", "the user is disabled")]


def test_repeated_credentials_are_logged_once_a_day_for_each_address_and_protocol(start, tmp_path):
    calendar = Calendar(tmp_path)
    provider = open_provider(start, env=calendar.env)
    user, site = provider.add_user(), Site(provider, app_passwords=True)
    general = provider.add(user, provider.sign_in(user), "app_password", label="Mail")
    monitor = add_password(provider, user, site.name)
    fields = "address", "method", "protocol", "id", "app"
    expected = logged(provider, "signed_in", *fields)
    for day, address in (0, HOME), (0, AWAY), (1, AWAY):
        calendar.go_to(day)
        for _ in range(2):
            try_everywhere(provider.server, *user.basic, address)
            try_everywhere(provider.server, user.login, general["password"], address)
            assert site.check(headers=basic(user.login, monitor["password"]) | {"X-Forwarded-For": address}).status == 200
        expected += [(address, method, protocol, used, None)
                     for method, used in (("password", None), ("app_password", general["id"]))
                     for protocol in ("http", "tcp", "ldap")] + [(address, "app_password", "forward", monitor["id"], site.name)]
    provider.change_user(user, password="another long password")
    try_everywhere(provider.server, user.login, "another long password", AWAY)
    assert logged(provider, "signed_in", *fields) == expected + expected[-7:-4]
    assert not any(secret in provider.server.log_text() for secret in (user.password, general["password"], monitor["password"]))


def test_the_log_has_the_reason_for_a_failure_and_the_response_does_not(start):
    provider = open_provider(start)
    typist, disabled, careful = provider.add_user(), provider.add_user(disabled=True), provider.add_user()
    provider.manage("POST", "/v1/identities", {"login": "invited"})
    provider.enrol(careful)
    attempts = {"wrong password": (typist.login, "a typing error"), "unknown user": ("nobody", "a password"),
                "the user is disabled": disabled.basic, "the user has no password": ("invited", "a password"),
                "the user has an authenticator app and needs a valid app password": careful.basic}
    first, *others = (try_everywhere(provider.server, *attempt) for attempt in attempts.values())
    assert first[0] == 401 and others == [first] * 4
    assert logged(provider, "login_failed", "login", "reason") == [
        (None if reason == "unknown user" else login, reason) for reason, (login, _) in attempts.items() for _ in range(3)]
    assert logged(provider, "signed_in", "address") == [("127.0.0.1",)]  # the enrolment


def test_a_password_in_the_username_field_is_not_logged(start):
    provider = open_provider(start, login_failures=1, login_delay="1h", login_delay_max="1h")
    user, server = provider.add_user(), provider.server
    typed = "tr0ub4dor-and-3"
    assert provider.session(login=typed, password=user.login).status == 401
    with closing(server.client(source=HOME)) as tcp:
        tcp.send_login(typed, user.login)
        tcp.expect_refusal("LOGIN_FAILED")
    with closing(Ldap(server, AWAY)) as ldap:
        assert ldap.bind(user_dn(typed), "one") == ldap.bind(user_dn(typed), "two") == ldap.bind(user_dn(typed), "three") == 49
        server.wait_log("too many failed binds")
    with closing(Ldap(server, "127.0.0.4")) as ldap:
        assert ldap.bind(f"uid={typed},ou=users,ou=unix,{BASE}", user.login) == ldap.bind(typed, user.login) == 49
    for name in typed, user.login:
        reset(provider, name)
    assert logged(provider, "reset_requested", "login", "result") == [(None, "mail_off"), (user.login, "mail_off")]
    assert set(logged(provider, "login_failed", "address", "login")) == {(f"127.0.0.{number}", None) for number in range(1, 5)}
    assert typed not in server.log_text()


def test_a_refused_dn_is_logged_without_names_that_belong_to_no_user(start):
    provider = open_provider(start)
    ann = provider.add_user().login
    expected = {f"uid={ann},ou=users,{BASE}": f"uid={ann},ou=users,{BASE}",
                f"uid=secret,ou=users,{BASE}": f"uid=...,ou=users,{BASE}",
                "CN=top,secret=1, OU=people, o=school": "CN=...,...,OU=people,o=school",
                "dc=org,ou=people,uid=secret": "dc=org,ou=people,uid=...",
                "secret@example.org": "...", "secret=": "...", "=,,x": "...,...,...", ann: ann}
    with closing(Ldap(provider.server, HOME)) as ldap:
        for dn, shown in expected.items():
            for password, code in ("a password", 49), ("", 53):
                mark = provider.server.log_length()
                assert ldap.bind(dn, password) == code
                why = "ldap_base" if password else "needs a password"
                assert provider.server.wait_log(why, msg="LDAP bind refused", after=mark).fields["dn"] == shown
    assert "secret" not in str(logged(provider, "login_failed", "login"))


def test_a_protected_site_logs_why_it_refuses_an_app_password(start):
    provider = open_provider(start)
    user, other = provider.add_user(), provider.add_user()
    group = provider.add_group(user)
    site = Site(provider, app_passwords=True, groups=[group["name"]])
    password = add_password(provider, user, site.name)["password"]
    provider.manage("DELETE", f"/v1/groups/{group['uuid']}/members/{user.uuid}")
    assert site.check(headers=basic(user.login, password)).status == 403
    provider.change_user(user, disabled=True)
    responses = [site.check(headers=basic(login, password)) for login in (user.login, other.login, "nobody")]
    assert {(response.status, response.body) for response in responses} == {(401, responses[0].body)}
    assert logged(provider, "oauth_refused", "login", "reason") == [
        (user.login, "the site does not admit the user"), (user.login, "the user is disabled"),
        (other.login, "wrong app password"), (None, "unknown user")]
    assert ("forward",) not in logged(provider, "signed_in", "protocol")

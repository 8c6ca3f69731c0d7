"""Password resets, invitations, address verification and the mail status in Chromium."""

import contextlib

import pytest
from herald_harness import eventually, new_name
from herald_harness.admin_page import (ADMIN, ask, check_screen, fits, look, open_account_menu, show, sign_in, signed_in,
                                       signs_in, tick, user, with_admin)
from herald_harness.browser import Driver
from herald_harness.chat_page import Chat, Team
from herald_harness.mail_server import MailServer
from herald_harness.missed_mail import SWITCH, MissedSite, unsubscribe_path
from herald_harness.places import WallClock
from herald_harness.server import Server


@pytest.fixture(scope="module")
def smtp(tmp_path_factory, access):
    with contextlib.closing(MailServer(tmp_path_factory.mktemp("smtp"))) as server:
        yield server


@pytest.fixture(scope="module")
def server(tmp_path_factory, smtp, access):
    started = Server(tmp_path_factory.mktemp("mail") / "data", **smtp.options())
    yield with_admin(started)
    started.finish()


@pytest.fixture(scope="module")
def driver():
    with Driver() as one:
        yield one


@pytest.mark.open
def test_a_user_verifies_an_address_and_later_resets_a_forgotten_password(driver, server, smtp, shared_server):
    login = new_name()
    address = f"{login}@example.org"
    ask(server, "POST", "/v1/identities", {"login": login, "password": ADMIN[1]})
    window = driver.open(f"http://127.0.0.1:{shared_server.http_port}/", width=390)
    window.press("Forgot password?")
    window.reads("Ask an admin for a link")

    window.go(f"http://127.0.0.1:{server.http_port}/#account")
    sign_in(window, login, there="#me button")
    window.press("Add address…")
    window.type("dialog [name=email]", address)
    window.type("dialog [name=repeated]", address)
    window.press("Save")
    window.reads("Not verified")
    look(window, "mail-account")
    link = smtp.wait(address).link
    open_account_menu(window)
    window.press("Sign out")
    window.find("[name=login]")
    window.run("window.stale = true; location.href = arguments[0]", link)
    window.wait("!window.stale")
    sign_in(window, login, there="dialog")
    window.reads("E-mail address verified")
    assert user(server, login)["email_verified"] and "verify" not in window.ask("GET", "/url")
    window.press("Continue")

    open_account_menu(window)
    window.press("Sign out")
    window.type("[name=login]", login)
    look(window, "mail-sign-in")
    window.press("Forgot password?")
    window.press("Send link")
    window.reads("Check your e-mail")
    fits(window)
    window.go(smtp.wait(address, 2).link)
    window.reads("Choose a password")
    window.type("[name=password]", "a new password")
    window.press("Sign in")
    window.find(".chat")
    assert signs_in(server, login, "a new password")
    window.close()


@pytest.mark.long
@pytest.mark.parametrize("is_admin", [False, True])
def test_an_added_user_is_invited_by_e_mail_and_gets_no_password(driver, server, smtp, is_admin):
    window, login = signed_in(driver, server), new_name()
    show(window, "people")
    window.press("Add user")
    window.type("dialog [name=login]", login)
    window.type("dialog [name=email]", f"{login}@example.org")
    if is_admin:
        tick(window, "Admin")
    window.keys("Enter")
    window.wait("document.querySelector(':checked:focus').parentElement.innerText.startsWith('Invitation e-mail')")
    check_screen(window, "add-user-invitation")
    window.keys("Enter")
    window.reads("1 invitation e-mail queued.")
    assert "new password" not in smtp.wait(f"{login}@example.org").text and not user(server, login)["has_password"]
    window.close()


def test_an_admin_invites_imported_users_and_sees_the_state_of_the_mail_server(driver, server, smtp, tmp_path):
    window, stem, file = signed_in(driver, server), new_name("s"), tmp_path / "class.csv"
    file.write_text(f"login,email\n{stem}x,\n" + "".join(f"{stem}{n},{stem}{n}@example.org\n" for n in range(3)))
    show(window, "import")
    window.type("[type=file]:not([hidden])", str(file))
    window.press("Import 4 users")
    window.press("Create passwords or send invitations…")
    tick(window, "Invitation e-mails")
    window.reads("This leaves out 1 user without an e-mail address.")
    look(window, "mail-invite")
    window.press("Send 3 invitation e-mails")
    window.reads("3 invitation e-mails queued.")
    assert all(f"{stem}{n}" in smtp.wait(f"{stem}{n}@example.org").text for n in range(3))

    show(window, f"people?begins={stem}0")
    window.click(f"a[href*='{user(server, f'{stem}0')['uuid']}']")
    window.press("Reset password…")
    window.press("E-mail a link")
    smtp.wait(f"{stem}0@example.org", 2)

    show(window, "health")
    smtp.replies["ann@example.org"] = ["554 <b>Relay</b> access denied"]
    window.press("Send test e-mail…")
    window.type("[name=to]", "ann@example.org")
    window.press("Send")
    window.reads("554 <b>Relay</b> access denied")
    window.press("Send")
    window.reads("The mail server accepted the test e-mail.")
    smtp.close()
    try:
        ask(server, "POST", f"/v1/identities/{user(server, f'{stem}1')['uuid']}/invitations")
        server.wait_log(msg="mail server unavailable")
        window.reload()
        window.find(".health [data-problem=mail]")
        window.reads("1 waiting, 1 failed")
        look(window, "mail-health")
        fits(window)
    finally:
        smtp.start()


@pytest.mark.long
def test_an_admin_sees_failed_invitations_and_invites_only_those_users_again(driver, server, smtp):
    window, stem = signed_in(driver, server), new_name("s")
    group = ask(server, "POST", "/v1/groups", {"name": new_name("7b")})
    smtp.replies[f"{stem}1@example.org"] = ["550 <b>No</b> such mailbox"]
    for login in (f"{stem}0", f"{stem}1"):
        uuid = ask(server, "POST", "/v1/identities", {"login": login, "email": f"{login}@example.org"})["uuid"]
        ask(server, "PUT", f"/v1/groups/{group['uuid']}/members/{uuid}", {})
        ask(server, "POST", f"/v1/identities/{uuid}/invitations")
    eventually(lambda: [one["state"] for one in ask(server, "GET", "/v1/mail/invitations")["invitations"]] == ["failed"],
               "one invitation is sent and the other has failed")
    show(window, "health")
    window.press("Unsent invitations…")
    window.reads("550 <b>No</b> such mailbox")
    look(window, "mail-unsent")
    fits(window)
    window.press("Close")

    show(window, "groups")
    window.click(f"a[href*='{group['uuid']}']")
    window.press("Passwords or invitation links…")
    tick(window, "Invitation e-mails")
    tick(window, "Only users whose invitation was not sent")
    look(window, "mail-invite-unsent")
    window.press("Send 2 invitation e-mails")
    window.reads("1 invitation e-mail queued.")
    window.reads("Skipped 1 user with a valid invitation or a password.")
    smtp.wait(f"{stem}1@example.org")
    assert len(smtp.sent_to(f"{stem}0@example.org")) == 1


@pytest.mark.long
def test_the_unsubscribe_link_opens_a_page_with_a_button(driver, start, smtp, tmp_path):
    clock = WallClock(tmp_path)
    site = MissedSite(start(env=clock.env, **smtp.options()), smtp, clock.jump)
    member, = site.users(1)
    site.write_to(member)
    site.advance()
    site.manage("PUT", "/v1/settings/herald.name", b"City Choir")
    window = driver.open(f"http://127.0.0.1:{site.server.http_port}{unsubscribe_path(smtp.wait(member.email))}")
    check_screen(window, "unsubscribe")
    window.press("Unsubscribe")
    window.reads("You no longer get these e-mails.")
    check_screen(window, "unsubscribed")
    assert not site.act(member, "GET", SWITCH)["enabled"]


@pytest.mark.open
def test_the_switch_for_missed_messages_appears_with_the_setting_and_names_what_is_missing(driver, start, smtp):
    team = Team(start(**smtp.options()))
    with contextlib.closing(driver.open("about:blank")) as window:
        show(Chat(window, team).visit("ann"), "account")
        window.reads("You have no e-mail address.")
        assert "missed messages" not in window.text()
        team.request("root", "PUT", "/v1/settings/herald.mail.missed", b"5")
        window.reload()
        window.reads("because your account has no address")
        tick(window, "E-mail me about missed messages")
        window.reads("E-mails about missed messages are off.")
        assert not team.request("ann", "GET", "/v1/notify/email")["enabled"]
        team.request("ann", "PATCH", f"/v1/identities/{team['ann'].uuid}", {"email": "ann@example.org"})
        window.reload()
        window.reads("until your address is verified")
        window.run("window.fetch = async () => new Response('', { status: 400 })")
        tick(window, "E-mail me about missed messages")
        window.wait("document.querySelector('#toasts div') && !document.querySelector('[role=switch]').checked")


@pytest.mark.long
def test_an_admin_limits_the_e_mails_about_missed_messages_and_sees_their_counts(driver, start, smtp, tmp_path):
    clock = WallClock(tmp_path)
    team = Team(start(env=clock.env, **smtp.options()))
    for login in "ann", "bob", "mara":
        team.change(login, email=f"{login}@example.org", email_verified=True)

    def enter(limit):
        window.find("[name=missed]")
        window.run("const field = document.querySelector('[name=missed]'); field.focus(); field.select()")
        window.paste(limit)
    with contextlib.closing(driver.open("about:blank")) as window:
        show(Chat(window, team).visit("root"), "health")
        enter("many")
        window.keys("Enter")
        window.reads("a whole number from 0 to 10000")
        enter("2")
        window.keys("Enter")
        window.reads("The limit was saved.")
        enter("200")
        for login in "ann", "bob", "mara":
            team.post("root", login, "Are you coming?")
        clock.jump(16 * 60)
        window.reads("In the last 24 hours: 2 sent, 1 dropped")
        assert window.run("return document.querySelector('[name=missed]').value") == "200"
        window.reads("Problem: the links in these e-mails")
        window.look(360, 740)
        window.run("document.activeElement.form.scrollIntoView()")
        check_screen(window, "missed-limit")
        window.run("localStorage.language = 'de'")
        window.go("about:blank")
        window.tell("Network.clearBrowserCookies")
        show(Chat(window, team).visit("ann"), "account")
        window.reads("bei Abwesenheit höchstens eine pro Tag")
        window.run("document.querySelector('[role=switch]').focus()")
        check_screen(window, "missed-switch")

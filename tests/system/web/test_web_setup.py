"""The first admin's setup guide, and the switch between a private and an open server, in Chromium."""

import sqlite3
from contextlib import closing

import pytest
from herald_harness import Http, admin, control, eventually
from herald_harness.admin_page import ADMIN, ask, check_screen, fits, look, show, sign_in, with_admin
from herald_harness.browser import Driver
from herald_harness.chat_page import Chat, Team
from herald_harness.factors import Authenticator
from herald_harness.mail_server import MailServer
from herald_harness.server import ROOT

STATES = "Array.from(document.querySelectorAll('[data-step]'), (one) => one.dataset.state).join(' ')"
GENERAL_LEVEL = "/v1/notify?to=@general"
REMINDER = "The setup is not finished."


@pytest.fixture(scope="module")
def driver():
    with Driver() as one:
        yield one


@pytest.fixture
def window(driver):
    with closing(driver.open("about:blank")) as one:
        yield one
        assert not [line for line in one.log() if "Uncaught" in line]


def use_admin_link(window, server):
    server.token = admin(server)
    window.go(control(server, command="admin_link", login=ADMIN[0])["address"])
    window.type("[name=password]", "harbour lights")
    window.keys("Enter")
    window.find("#tabs a")


def steps(window, states):
    window.wait(f"{STATES} === a[0]", states)


def register(server, login):
    with Http(server) as http:
        return http.post("/v1/identities", {"login": login, "password": "long enough"}).status


def reminds_after_reload(window):
    window.reload()
    window.wait("document.querySelector('#banner ul')?.dataset.told")
    return window.run("return Boolean(document.querySelector('.reminder'))")


def change_database(server, statement):
    with closing(sqlite3.connect(server.directory / "state.db", timeout=30)) as database, database:
        database.execute(statement)


def sign_out(window):
    window.click("[popovertarget=account]")
    window.press("Sign out")
    window.find("[name=login]")


def test_the_first_admin_names_the_site_and_makes_it_private_by_keyboard(window, start):
    server = start()
    assert register(server, "office") == 201
    use_admin_link(window, server)
    steps(window, "open open open open open open")
    window.wait("document.activeElement.name === 'full_name'")
    window.keys("Mara Keller", "Tab", "Harbour School", "Enter")
    window.wait("document.activeElement.textContent === 'Choose private or open'")
    window.keys("Tab", "Enter")
    steps(window, "done done open open open open")
    window.reads("Self-registered accounts (1)")
    window.wait("document.querySelector('#me').innerText.includes('Mara Keller')")
    window.look(800)
    assert window.run("return document.getElementById('place').clientWidth") > 0
    window.look(1440)
    assert window.run("return document.title") == "Setup · Harbour School"
    assert ask(server, "GET", GENERAL_LEVEL)["default"] == "all"
    assert register(server, "stranger") in (401, 403)
    window.press("office")
    window.reads("1 user matching “office”")


@pytest.mark.long
def test_a_refused_full_name_is_marked_and_saves_nothing(window, start):
    server = start()
    use_admin_link(window, server)
    window.find("[name=full_name]:focus")
    window.paste("long " * 100)
    window.keys("Tab", "Harbour School", "Enter")
    window.find("[name=full_name][aria-invalid]:focus")
    assert "site_name" not in ask(server, "GET", "/v1/about")


@pytest.mark.long
@pytest.mark.parametrize("is_named", [False, True])
def test_the_first_step_saves_the_browsers_language_for_the_poster(window, start, is_named):
    server = start()
    window.prefer_language("de-AT")
    use_admin_link(window, server)
    steps(window, "open open open open open open")
    if is_named:
        ask(server, "PUT", "/v1/settings/herald.name", b"Chor")
        window.reload()
    else:
        window.type("[name=name]", "Chor")
    window.press("Save")
    window.reads("Chor · Deutsch")
    window.press("Create a sign-up link")
    window.press("Create link")
    window.wait("document.querySelector('.poster:lang(de) h1').textContent.includes('Chor')")


@pytest.mark.long
def test_a_finished_site_stays_english_for_an_admin_with_another_language(window, start):
    server = start()
    window.prefer_language("de-AT")
    use_admin_link(window, server)
    steps(window, "open open open open open open")
    ask(server, "PUT", "/v1/settings/herald.name", b"Choir")
    ask(server, "PUT", "/v1/settings/herald.setup", b"started finished")
    window.reload()
    window.reads("Choir · English")


@pytest.mark.long
@pytest.mark.parametrize("general", ["on", "off"])
def test_naming_a_site_that_has_users_keeps_the_level_of_general(window, start, general):
    server = with_admin(start())
    ask(server, "POST", "/v1/identities", {"login": "ann"})
    ask(server, "PUT", "/v1/settings/herald.general", general.encode())
    window.go(f"http://127.0.0.1:{server.http_port}/#setup")
    sign_in(window)
    window.type("[name=name]", "Harbour")
    check_screen(window, f"setup-general-{general}")
    window.press("Save")
    window.reads("Harbour · English")
    ask(server, "PUT", "/v1/settings/herald.general", b"on")
    assert ask(server, "GET", GENERAL_LEVEL)["default"] == "mentions"


@pytest.mark.long
def test_a_server_with_mail_asks_for_an_address_and_offers_emails_about_missed_messages(window, start, tmp_path):
    smtp = start.keep(MailServer(tmp_path))
    server = start(**smtp.options())
    window.go(f"http://127.0.0.1:{with_admin(server).http_port}/#setup")
    sign_in(window)
    window.find("[data-step=missed][data-state=open]")
    window.look(360)
    window.run("document.querySelector('[data-step=missed]').scrollIntoView()")
    check_screen(window, "setup-mail")
    window.press("Turn on e-mails")
    window.find("[data-step=missed][data-state=done]")
    assert ask(server, "GET", "/v1/mail")["missed"]["limit"] == 200
    window.find("[data-step=address][data-state=open]")
    window.look(1200)
    window.press("Go to your address")
    window.press("Add address…")
    window.type("dialog [name=email]", "admin@example.org")
    window.keys("Enter")
    link = smtp.wait("admin@example.org").link
    window.go("about:blank")
    window.go(link)
    window.reads("E-mail address verified")
    show(window, "setup")
    window.find("[data-step=address][data-state=done]")


@pytest.mark.long
def test_the_guide_shows_the_lines_for_e_mail_and_backups_and_notices_when_they_work(window, start, tmp_path):
    def configure(options):
        server.reconfigure(file, "".join(f"{key} = {value}\n" for key, value in options.items()))

    smtp, file, folder = start.keep(MailServer(tmp_path)), tmp_path / "herald.conf", tmp_path / "backups"
    file.write_text("")
    folder.mkdir()
    server = with_admin(start("-c", file))
    window.go(f"http://127.0.0.1:{server.http_port}/#setup")
    sign_in(window)
    window.find("[data-step=services][data-state=open]")
    mail, backups = window.run("return Array.from(document.querySelectorAll('.setup pre'), (one) => one.textContent)")
    assert mail in (ROOT / "docs/admin/mail.md").read_text() and backups in (ROOT / "docs/admin/backup.md").read_text()
    check_screen(window, "setup-services", whole=True)
    window.type("[name=name]", "Harbour")

    options = dict(line.split(" = ") for line in f"{mail}\n{backups}".splitlines()) | smtp.options() | {"backup_dir": folder}
    configure(options)
    window.reads("Backups work.")
    window.reads("E-mail is configured.")
    steps(window, "open open open open open open open open")
    assert window.run("return document.activeElement.value") == "Harbour"

    password, smtp.password = smtp.password, "changed"
    window.press("Send test e-mail…")
    window.type("dialog [name=to]", "mara@example.org\n")
    window.wait("document.querySelector('[data-step=services] .wrong').innerText.includes('535')")
    smtp.password = password
    window.press("Send")
    window.find("[data-step=services][data-state=done]")
    assert "E-mail works." in window.text() and "herald.conf" not in window.text()
    check_screen(window, "setup-services-done", whole=True)
    server.stop()
    start.restart(server, "-c", file, http=f"127.0.0.1:{server.http_port}")
    window.reload()
    window.find("[data-step=services][data-state=done]")


@pytest.mark.long
def test_the_guide_does_not_take_a_failed_backup_for_a_working_one(window, start, tmp_path):
    (folder := tmp_path / "backups").mkdir()
    server = start(backup_dir=folder)
    folder.rmdir()  # Backups begin with the first account.
    window.go(f"http://127.0.0.1:{with_admin(server).http_port}/#setup")
    sign_in(window)
    window.wait("document.querySelector('[data-step=services] .wrong').innerText.includes(a[0])", str(folder))
    window.reads("Backups are scheduled, but do not work yet.")
    window.click("[data-step=services] [aria-label^=Skip]")
    window.find("[data-step=services][data-state=skipped]")


@pytest.mark.long
def test_the_guide_follows_the_server_and_continues_on_another_device(driver, window, start):
    server = start()
    use_admin_link(window, server)
    steps(window, "open open open open open open")
    look(window, "setup")
    fits(window)
    assert REMINDER not in window.text()
    window.press("Finish setup")
    window.reads("so the server stays open.")
    window.press("Cancel")
    window.type("[name=name]", "Harbour")
    window.click("[data-step=application] button")
    steps(window, "open open open skipped open open")
    assert window.run("return document.querySelector('[name=name]').value") == "Harbour"
    window.click("[value=open]")
    window.press("Save choice")
    steps(window, "open done open skipped open open")
    assert not ask(server, "GET", "/v1/privacy")["private"]

    window.press("Go to Users")
    window.press("Add user")
    window.type("dialog [name=login]", "ann")
    window.press("Create user")
    window.press("Later")
    window.press("Continue the setup")
    steps(window, "open done done skipped open open")
    window.press("Go to Account settings")
    window.press("Set up authenticator app")
    secret = window.wait("document.querySelector('dialog code')?.textContent").replace(" ", "")
    window.type("dialog [name=code]", Authenticator(secret).code())
    window.keys("Enter")
    window.press("Done")
    window.press("Continue the setup")
    steps(window, "open done done skipped done open")

    ask(server, "POST", "/v1/identities", {"login": "deputy", "password": ADMIN[1]})
    assert control(server, command="admin_add", login="deputy")["ok"]
    with closing(driver.open(f"http://127.0.0.1:{server.http_port}/", width=360)) as phone:
        sign_in(phone, "deputy")
        phone.press("Continue the setup")
        steps(phone, "open done done skipped open open")
        with Http(server) as http:
            wiki = {"name": "wiki", "redirect_uris": ["https://wiki.example/back"], "everyone": True}
            assert http.post("/v1/apps", wiki, user=("deputy", ADMIN[1])).status == 201
        phone.run("document.querySelector('.setup main > .row button').focus()")
        phone.wait("document.activeElement.getBoundingClientRect().bottom <= document.getElementById('tabs').offsetTop")
        phone.keys("Enter")
        phone.find(".chat")
        phone.wait("!document.querySelector('.reminder')")
    window.wait("!document.querySelector('.reminder')")
    window.press("Settings")
    window.press("Setup guide")
    steps(window, "open done done done done open")
    look(window, "setup-done")
    fits(window)
    window.click("[data-step=name] button.link")
    steps(window, "skipped done done done done open")
    assert not reminds_after_reload(window)


@pytest.mark.long
def test_a_first_admin_who_was_promoted_is_led_to_the_guide_until_it_is_finished(window, start):
    server = start()
    assert register(server, "office") == 201
    with Http(server) as http:
        assert http.post("/v1/identities", {"login": ADMIN[0], "password": ADMIN[1]}).status == 201
    assert control(server, command="admin_add", login=ADMIN[0])["ok"]
    window.go(f"http://127.0.0.1:{server.http_port}/")
    sign_in(window)
    window.press("Continue the setup")
    steps(window, "open open open open open open")
    window.press("Finish setup")
    window.press("Finish anyway")
    window.wait("!document.querySelector('.reminder')")
    assert not reminds_after_reload(window)


def test_visitors_cannot_learn_that_the_admin_skipped_the_second_factor_or_backups(window, start):
    server = start()
    use_admin_link(window, server)
    window.click("[data-step=factor] button")
    steps(window, "open open open open skipped open")
    window.click("[data-step=services] button")
    steps(window, "open open open open skipped skipped")
    window.reload()
    steps(window, "open open open open skipped skipped")
    with Http(server) as http:
        assert http.get("/v1/settings/herald.setup").body == b"started"


@pytest.mark.long
def test_an_admin_of_an_established_server_is_not_guided(window, start):
    server = with_admin(start())
    ask(server, "POST", "/v1/identities", {"login": "ann"})
    use_admin_link(window, server)
    window.find(".composer")
    window.wait("document.querySelector('#banner ul').dataset.told")
    assert REMINDER not in window.text() and "Set up your server" not in window.text()


@pytest.mark.long
def test_the_option_private_is_explained_and_the_password_minimum_is_stated(window, start):
    server = start(private="yes", password_min=12)
    window.go(control(server, command="admin_link", login=ADMIN[0])["address"])
    window.reads("At least 12 characters")
    window.type("[name=password]", "eleven char")
    assert window.run("return document.querySelector('[name=password]').validity.tooShort")
    window.keys("s", "Enter")
    steps(window, "open done open open open open")
    window.reads("The server option “private” keeps this server private.")
    window.press("Settings")
    window.reads("This server is private.")
    assert "Make open…" not in window.text()
    window.click("[popovertarget=account]")
    window.press("Change password…")
    window.reads("At least 12 characters")


@pytest.mark.long
def test_making_an_upgraded_server_private_lists_the_accounts_of_unknown_origin(window, start):
    server = with_admin(start())
    assert register(server, "veteran") == 201
    change_database(server, "UPDATE accounts SET creator = 0 WHERE login = 'veteran'")
    window.go(f"http://127.0.0.1:{server.http_port}/#settings")
    sign_in(window)
    window.press("Make private")
    window.reads("Accounts of unknown origin (1)")
    assert "Self-registered" not in window.text()
    window.press("veteran")
    window.reads("1 user matching “veteran”")
    assert not reminds_after_reload(window)


@pytest.mark.long
def test_the_note_about_open_registration_follows_the_switch_in_an_open_tab(window, start):
    team = Team(start())
    chat = Chat(window, team).visit("ann", "General")
    team.await_subscriptions(1)
    chat.reads("Registration is open")
    team.ask("PUT", "/v1/settings/herald.private", b"on")
    chat.wait("!document.body.innerText.includes('Registration is open')")
    assert control(team.server, command="private", value="off")["ok"]
    chat.reads("Registration is open")


@pytest.mark.long
def test_settings_make_the_server_private_and_open_again(driver, window, start):
    server = with_admin(start())
    assert register(server, "office") == 201
    linked = start(parent=server)
    eventually(lambda: ask(server, "GET", "/v1/privacy")["federation"], "the link")
    window.go(f"http://127.0.0.1:{server.http_port}/#settings")
    sign_in(window)
    with closing(driver.open(f"http://127.0.0.1:{server.http_port}/")) as guest:
        guest.press("Continue as guest")
        guest.reads("You are reading as a guest.")
        window.type("[name=name]", "unsaved")
        window.press("Make private")
        window.reads("These accounts still work.")
        window.reads("Federation links (1)")
        window.reads(linked.address)
        linked.stop()
        assert window.run("return document.querySelector('[name=name]').value") == "unsaved"
        guest.reads("Guests can no longer read the public stream.")
        assert "Create account" not in guest.text() and "Continue as guest" not in guest.text()
    look(window, "settings-private")
    fits(window)
    sign_out(window)
    assert "Create account" not in window.text()

    sign_in(window)
    show(window, "settings")
    window.press("Make open…")
    window.reads("messages that were written while the server was private")
    assert "registration = admin" not in window.text() and "keeps only recent messages" in window.text()
    window.look(360, 640)
    look(window, "make-open")
    window.look(1440)
    window.keys("Enter")  # Cancel has the focus.
    window.wait("!document.querySelector('dialog')")
    change_database(server, "UPDATE sessions SET made_ms = made_ms - 11 * 60000")
    window.press("Make open…")
    window.press("Open the server")
    window.press("Not now")
    window.reads("Nothing was changed, because this needs a recent sign-in.")
    assert ask(server, "GET", "/v1/privacy")["private"]
    window.press("Make open…")
    window.press("Open the server")
    window.type("dialog [name=password]", ADMIN[1])
    window.keys("Enter")
    window.reads("This server is open.")
    assert register(server, "stranger") == 201


@pytest.mark.long
def test_a_common_password_is_refused_in_the_users_language(window, start):
    window.prefer_language("de")
    window.go(control(start("--private"), command="admin_link", login=ADMIN[0])["address"])
    window.type("[name=password]", "Passwort")
    window.keys("Enter")
    window.reads("Das Passwort ist zu verbreitet und leicht zu erraten. Wählen Sie ein anderes Passwort.")

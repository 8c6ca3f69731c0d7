"""The first admin's setup guide, and the review of a server that has become private, in Chromium."""

import sqlite3
from contextlib import closing

import pytest
from herald_harness import Http, admin, control, eventually, reserve_port
from herald_harness.admin_page import ADMIN, ask, check_screen, fits, look, show, sign_in, with_admin
from herald_harness.browser import Driver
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


def test_the_first_admin_names_the_site_by_keyboard(window, start):
    server = start()
    use_admin_link(window, server)
    steps(window, "open open open open open")
    window.wait("document.activeElement.name === 'full_name'")
    window.keys("Mara Keller", "Tab", "Harbour School", "Enter")
    window.wait("document.activeElement.textContent === 'Add users'")
    steps(window, "done open open open open")
    window.wait("document.querySelector('#me').innerText.includes('Mara Keller')")
    window.look(800)
    assert window.run("return document.getElementById('place').clientWidth") > 0
    window.look(1440)
    assert window.run("return document.title") == "Setup · Harbour School"
    assert ask(server, "GET", GENERAL_LEVEL)["default"] == "all"
    assert register(server, "stranger") == 401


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
    steps(window, "open open open open open")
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
    steps(window, "open open open open open")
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
    window.type("dialog [name=repeated]", "admin@example.org")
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
    file.write_text("backup_dir =\n")
    folder.mkdir()
    server = with_admin(start("-c", file, backup_dir=None))
    window.go(f"http://127.0.0.1:{server.http_port}/#setup")
    sign_in(window)
    window.find("[data-step=services][data-state=open]")
    mail, backups = window.run("return Array.from(document.querySelectorAll('.setup pre'), (one) => one.textContent)")
    assert mail in (ROOT / "docs/admin/mail.md").read_text() and backups in (ROOT / "docs/admin/backup.md").read_text()
    check_screen(window, "setup-services", whole=True)
    window.type("[name=name]", "Harbour")

    options = dict(line.split(" = ") for line in f"{mail}\n{backups}".splitlines()) | smtp.options() | {"backup_dir": folder}
    configure(options)
    window.reads(f"Backups work. Copy {folder} to another machine regularly.")
    window.reads("E-mail is configured.")
    steps(window, "open open open open open open open")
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
    start.restart(server, "-c", file, http=f"127.0.0.1:{server.http_port}", backup_dir=None)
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
    steps(window, "open open open open open")
    look(window, "setup")
    fits(window)
    assert REMINDER not in window.text()
    window.type("[name=name]", "Harbour")
    window.click("[data-step=application] button")
    steps(window, "open open skipped open open")
    assert window.run("return document.querySelector('[name=name]').value") == "Harbour"

    window.press("Go to Users")
    window.press("Add user")
    window.type("dialog [name=login]", "ann")
    window.press("Create user")
    window.press("Later")
    window.press("Continue the setup")
    steps(window, "open done skipped open open")
    window.press("Go to Account settings")
    window.press("Set up authenticator app")
    secret = window.wait("document.querySelector('dialog code')?.textContent").replace(" ", "")
    window.type("dialog [name=code]", Authenticator(secret).code())
    window.keys("Enter")
    window.press("Done")
    window.press("Continue the setup")
    steps(window, "open done skipped done open")

    ask(server, "POST", "/v1/identities", {"login": "deputy", "password": ADMIN[1]})
    assert control(server, command="admin_add", login="deputy")["ok"]
    with closing(driver.open(f"http://127.0.0.1:{server.http_port}/", width=360)) as phone:
        sign_in(phone, "deputy")
        phone.press("Continue the setup")
        steps(phone, "open done skipped open open")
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
    steps(window, "open done done done open")
    look(window, "setup-done")
    fits(window)
    window.click("[data-step=name] button.link")
    steps(window, "skipped done done done open")
    assert not reminds_after_reload(window)


@pytest.mark.open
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
    steps(window, "open open open open open")
    window.press("Finish setup")
    window.wait("!document.querySelector('.reminder')")
    assert not reminds_after_reload(window)


def test_users_cannot_learn_that_the_admin_skipped_the_second_factor_or_backups(window, start):
    server = start()
    use_admin_link(window, server)
    window.click("[data-step=factor] button")
    steps(window, "open open open skipped open")
    window.click("[data-step=services] button")
    steps(window, "open open open skipped skipped")
    window.reload()
    steps(window, "open open open skipped skipped")
    with Http(server) as http:
        assert http.get("/v1/settings/herald.setup", user=server.register()).body == b"started"


@pytest.mark.long
def test_an_admin_of_an_established_server_is_not_guided(window, start):
    server = with_admin(start())
    ask(server, "POST", "/v1/identities", {"login": "ann"})
    use_admin_link(window, server)
    window.find(".composer")
    window.wait("document.querySelector('#banner ul').dataset.told")
    assert REMINDER not in window.text() and "Set up your server" not in window.text()


@pytest.mark.long
def test_privacy_is_explained_and_the_password_minimum_is_stated(window, start):
    server = start(password_min=12)
    window.go(control(server, command="admin_link", login=ADMIN[0])["address"])
    window.reads("At least 12 characters")
    window.type("[name=password]", "eleven char")
    assert window.run("return document.querySelector('[name=password]').validity.tooShort")
    window.keys("s", "Enter")
    steps(window, "open open open open open")
    window.press("Settings")
    window.reads("This server is private.")
    window.reads("Only the server option “open” changes this.")
    assert "Mark as reviewed" not in window.text()
    window.click("[popovertarget=account]")
    window.press("Change password…")
    window.reads("At least 12 characters")


def test_the_banner_of_a_server_that_became_private_leads_to_the_review_of_its_accounts(window, start):
    server = with_admin(start(open=True))
    assert register(server, "office") == register(server, "veteran") == 201
    change_database(server, "UPDATE accounts SET creator = 0 WHERE login = 'veteran'")
    ask(server, "PUT", "/v1/settings/herald.setup", b"finished")
    server.stop()
    server = start.restart(server)
    window.go(f"http://127.0.0.1:{server.http_port}/")
    sign_in(window)
    window.reads("The server has become private")
    window.press("Go to Settings")
    for text in "This server is private.", "Self-registered accounts (1)", "Accounts of unknown origin (1)":
        window.reads(text)
    look(window, "settings-private")
    window.press("Mark as reviewed")
    window.wait("!/Mark as reviewed|has become private/.test(document.body.innerText)")
    window.click(".leftovers details:last-of-type summary")
    window.press("veteran")
    window.reads("1 user matching “veteran”")


@pytest.mark.long
def test_settings_list_the_federation_links_of_a_private_server(window, start):
    server = with_admin(start())
    linked = start(parent=server)
    eventually(lambda: ask(server, "GET", "/v1/privacy")["federation"], "the link")
    window.go(f"http://127.0.0.1:{server.http_port}/#settings")
    sign_in(window)
    window.click(".leftovers summary")
    window.reads(linked.address)
    fits(window)
    sign_out(window)
    assert "Create account" not in window.text() and "Continue anonymously" not in window.text()


@pytest.mark.long
def test_an_open_server_says_so_and_an_anonymous_reader_must_sign_in_once_it_is_private(driver, window, start):
    port = reserve_port()
    server = with_admin(start(open=True, listen=f"127.0.0.1:{port}"))
    window.go(f"http://127.0.0.1:{server.http_port}/#settings")
    sign_in(window)
    window.reads("This server is open.")
    with closing(driver.open(f"http://127.0.0.1:{server.http_port}/")) as reader:
        # The page must notice the change without its periodic check.
        reader.run("const set = setTimeout; window.setTimeout = (action, ms) => ms === 30_000 || set(action, ms)")
        reader.press("Continue anonymously")
        reader.reads("You are reading anonymously.")
        server.stop()
        reader.reads("Reconnecting")
        start.restart(server, listen=f"127.0.0.1:{port}")
        reader.find("[name=login]")
        assert "Create account" not in reader.text() and "Continue anonymously" not in reader.text()


@pytest.mark.long
def test_a_common_password_is_refused_in_the_users_language(window, start):
    window.prefer_language("de")
    window.go(control(start(), command="admin_link", login=ADMIN[0])["address"])
    window.type("[name=password]", "Passwort")
    window.keys("Enter")
    window.reads("Das Passwort ist zu verbreitet und leicht zu erraten. Wählen Sie ein anderes Passwort.")

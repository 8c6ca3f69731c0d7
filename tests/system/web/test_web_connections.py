"""The admin's pages show who is connected to the upstream provider or has lapsed, and connect and disconnect users."""

import pytest
from herald_harness import eventually
from herald_harness.admin_page import check_screen, show, signed_in, tick, user, with_admin
from herald_harness.browser import Driver
from herald_harness.connections import add_connected, record, restart_with_lapsed
from herald_harness.openid import Provider
from herald_harness.server import Server
from herald_harness.upstream import MockProvider, get_proof, post

pytestmark = pytest.mark.long

BOX = "Array.from(document.querySelectorAll('aside .tick')).find((one) => one.innerText.startsWith(a[0])).control"
BUTTONS = """Array.from(document.querySelectorAll('aside button')).filter((one) => one.checkVisibility())
    .map((one) => one.innerText)"""


@pytest.fixture(scope="module")
def provider():
    with MockProvider() as provider:
        yield provider


@pytest.fixture(scope="module")
def site(tmp_path_factory, provider, access):
    options = provider.options(provider_name="Acme ID")
    site = Provider(with_admin(Server(tmp_path_factory.mktemp("connections") / "data", **options)))
    site.lapsed = {login: add_connected(site, login) for login in ("x-lena", "lars", "lotte", "luis")}
    restart_with_lapsed(site, list(site.lapsed.values()), **options)
    site.server.token = site.admin
    yield site
    site.server.finish()


@pytest.fixture(scope="module")
def driver():
    with Driver() as driver:
        yield driver


@pytest.fixture(scope="module")
def window(driver, site):
    window = signed_in(driver, site.server)
    yield window
    assert not [line for line in window.log() if "Uncaught" in line]


def open_user(window, one):
    show(window, f"people?open={one.uuid}")
    window.find("aside .user-facts")


def has_rows(window, *rows):
    window.wait("""Array.from(document.querySelectorAll('.user-list tbody a'), (row) =>
        [row.querySelector('bdi').textContent, ...Array.from(row.querySelectorAll('.mark'), (one) => one.textContent)].join(' '))
        .join() === a[0]""", ",".join(rows))


def test_the_list_marks_and_filters_connected_and_lapsed_users(site, window):
    add_connected(site, "x-cora")
    site.manage("POST", "/v1/identities", {"login": "x-ivan"})
    cora, ivan, lena = "x-cora connected", "x-ivan no password", "x-lena lapsed Sep 20, 2020"
    show(window, "people?begins=x-")
    has_rows(window, cora, ivan, lena)
    check_screen(window, "connected-users")
    for label, rows in ("Lapsed", [lena]), ("Not connected", [ivan]), ("Connected", [cora, lena]):
        window.click_found("[...document.querySelectorAll('[data-filter=status] option')].find((one) => one.text === a[0])",
                           label)
        has_rows(window, *rows)
    show(window, "people?begins=x-")
    has_rows(window, cora, ivan, lena)
    window.click("thead .pick input")
    window.reads("3 users selected")
    window.press("New passwords…")
    window.reads("Signs in through the provider")
    excluded = window.run("return Array.from(document.querySelectorAll('.picklist input'), (one) => one.disabled)")
    assert excluded == [True, False, True]


def test_an_admin_connects_and_disconnects_a_user(site, window):
    ben = site.add_user("ben")
    open_user(window, ben)
    window.press("Connect…")
    window.type("dialog [name=provider_subject]", "id-lars\n")
    window.reads("already connected to another user")
    check_screen(window, "connect-user")
    window.run("document.querySelector('dialog input').value = ''")
    window.type("dialog [name=provider_subject]", " 4711 \n")
    window.reads("Connected to Acme ID as 4711")
    window.reads("unless Acme ID confirms the user again")
    window.reads("Not needed")
    window.wait(f"{BOX}.disabled && document.activeElement.matches('.connection')", "Admin")
    assert not {"Reset password…", "Connect…"} & set(window.run(f"return {BUTTONS}"))
    check_screen(window, "connected-user")
    window.press("Disconnect…")
    window.reads("loses app passwords and SSH keys")
    window.press("Disconnect")
    window.press("Create reset link")
    window.reads("#link=")
    window.press("Done")
    window.wait(f"!{BOX}.disabled", "Admin")
    assert "provider_subject" not in record(site, ben)
    tick(window, "Admin")
    window.press("Make admin")
    window.wait(f"!{BUTTONS}.includes('Connect…')")


def test_a_new_user_with_a_subject_gets_no_password(site, window):
    show(window, "people")
    window.press("Add user")
    window.type("dialog [name=login]", "nina")
    window.type("dialog [name=provider_subject]", "99\n")
    window.reads("Connected to Acme ID as 99")
    assert not window.run("return document.querySelector('dialog[open]')")
    assert user(site.server, "nina")["provider_subject"] == "99"


def test_saving_a_lapsed_users_profile_keeps_the_lapse_and_the_box_disables_for_good(site, window):
    lars = site.lapsed["lars"]
    open_user(window, lars)
    window.reads("can return by signing in through Acme ID")
    check_screen(window, "lapsed-user")
    window.type("aside [name=job_title]", "Baker\n")
    window.reads("Saved.")
    assert record(site, lars).items() >= {"job_title": "Baker", "lapsed": True}.items()
    window.wait(f"!{BOX}.checked", "Disabled")
    tick(window, "Disabled")
    window.press("Disable")
    window.wait(f"{BOX}.checked && !document.querySelector('.connection .note')", "Disabled")
    assert record(site, lars)["disabled"] and "lapsed" not in record(site, lars)


def test_a_lapsed_user_is_enabled_only_on_request(site, window):
    open_user(window, site.lapsed["lotte"])
    window.press("Enable for now")
    window.reads("Lapses on")
    assert "disabled" not in record(site, site.lapsed["lotte"])
    open_user(window, site.lapsed["luis"])
    window.press("Disconnect…")
    window.reads("The account stays disabled.")
    window.press("Disconnect")
    window.wait(f"{BOX}.checked", "Disabled")
    eventually(lambda: "provider_subject" not in record(site, site.lapsed["luis"]), "luis is disconnected")


def test_a_newcomer_can_be_approved_as_a_guest(site, window, provider):
    proof = get_proof(site.server, provider, "id-nora", email_verified=False)["proof"]
    assert post(site.server, "/v1/identities", {"proof": proof, "login": "nora"}).status == 202
    show(window, "signups")
    window.reads("address not verified · ID at Acme ID: id-nora")
    window.click("[aria-label='Select nora']")
    window.press("Approve…")
    tick(window, "Approve as a guest")
    check_screen(window, "approve-newcomer")
    window.press("Approve")
    window.reads("1 user approved.")
    assert user(site.server, "nora").items() >= {"guest": True, "provider_subject": "id-nora"}.items()


def test_the_health_page_names_the_next_lapse_and_a_failing_provider(start, driver):
    with MockProvider() as provider:
        provider.fail()
        site = Provider(with_admin(start(**provider.options())))
        add_connected(site)
        window = signed_in(driver, site.server)
        show(window, "health")
        window.reads("Next lapse: ")
        assert post(site.server, "/v1/challenges", {"kind": "provider"}).status == 503
        window.reads("There is a problem with the provider")
        window.find(".health [data-problem=provider]")
        check_screen(window, "health-provider", whole=True)
        window.click(".health a[href*=connected]")
        window.reads("1 user matches")


def test_a_user_of_another_issuer_can_be_connected_again(start, driver, provider):
    site = Provider(with_admin(start(**provider.options())))
    ben = add_connected(site, "ben")
    site.server.stop()
    with MockProvider() as successor:
        window = signed_in(driver, start.restart(site.server, **successor.options()))
        open_user(window, ben)
        has_rows(window, "ben other provider", "mara admin")
        window.reads(f"Connected to {provider.issuer} as id-ben")
        window.press("Connect…")
        window.type("dialog [name=provider_subject]", "42\n")
        has_rows(window, "ben connected", "mara admin")


def test_a_server_without_a_provider_shows_nothing_of_it(start, driver):
    site = Provider(with_admin(start()))
    window = signed_in(driver, site.server)
    open_user(window, site.add_user("ben"))
    window.press("Add user")
    window.find("dialog [name=login]")
    text = window.run("""return document.querySelector('aside').closest('main').textContent
        + document.querySelector('dialog').textContent""").lower()
    assert not [word for word in ("provider", "connect", "lapse") if word in text]
    show(window, "health")
    window.reads("Backups")
    assert "provider" not in window.text().lower()

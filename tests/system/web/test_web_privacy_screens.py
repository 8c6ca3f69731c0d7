"""The web UI's rules of privacy and access that no single module enforces (see test_web_privacy.py).

The tests share a server and a page, in which the admin root stays signed in."""

import pytest
from herald_harness import control, new_name
from herald_harness.admin_page import act_on_member, member_menu, signs_in
from herald_harness.chat_files import window
from herald_harness.chat_page import RECORD_NOTIFICATIONS, ROW
from herald_harness.openid import Provider
from herald_harness.user_room_page import RoomChat, RoomTeam

__all__ = ["window"]


@pytest.fixture(scope="module")
def team(shared_server):
    return RoomTeam(shared_server)


@pytest.fixture
def page(window, team):
    page = RoomChat(window, team)
    if not page.run("return document.querySelector('#me button') && !document.querySelector('dialog[open]')"):
        page.go("about:blank")
        page.tell("Network.clearBrowserCookies")
        page.visit("root", "General")
        team.await_subscriptions(1)
    page.run(RECORD_NOTIFICATIONS + "document.querySelector('#toasts').replaceChildren()")
    return page


def show(page, fragment):
    page.run("location.hash = arguments[0]", fragment)


def submit(page, field):
    page.run("document.querySelector(`aside [name=${arguments[0]}]`).form.requestSubmit()", field)


def add_member(team, group, **fields):
    """Returns a new user's login, the path of the account, and the path of the membership."""
    user = team.ask("POST", "/v1/identities", {"login": new_name()} | fields)
    membership = f"/v1/groups/{group}/members/{user['uuid']}"
    team.ask("PUT", membership, {})
    return user["login"], f"/v1/identities/{user['uuid']}", membership


@pytest.fixture
def group(team):
    return team.ask("POST", "/v1/groups", {"name": new_name("group")})["uuid"]


# --- the chat ---


def test_a_blocked_user_s_mention_causes_neither_a_notification_nor_a_badge(team, page):
    show(page, f"stream?{team.key('General')}")
    team.request("root", "PUT", f"/v1/blocks/{team['bob'].uuid}")
    for login in "bob", "ann":
        team.post(login, "7b", "@root hello")
    page.wait("notified.at(-1).title.startsWith('Ann')")
    assert page.run("return notified.length") == 1
    page.wait("document.querySelector('.sidebar-mentions .badge').textContent === '1 unread'")


def test_a_private_room_shows_that_an_admin_has_joined(team, page):
    team.create("ann", "secret", private=True)
    team.request("root", "PUT", team.member_path("secret", "root"))
    show(page, f"stream?{team.key('secret')}")
    page.reads("Rita Root (@root) joined as an admin.")


def test_an_erased_user_s_name_and_text_disappear_from_quotes_and_for_screen_readers(team, page):
    quoted = team.post("mara", "General", "to be forgotten")["id"]
    reply = {"type": "Note", "content": "a reply", "inReplyTo": f"log.rooms/{quoted}"}
    team.request("ann", "POST", "/v1/activities?to=@general", {"type": "Create", "object": reply})
    show(page, f"stream?{team.key('General')}")
    page.wait(f"{ROW}.innerText.includes('Mara Keller to be forgotten')", "a reply")
    team.post("mara", "General", "announced")
    page.reads("Mara Keller: announced")
    team.ask("POST", f"/v1/identities/{team['mara'].uuid}/erasure")
    page.wait(f"{ROW} && !/Mara|forgotten/.test(document.body.innerText)", "a reply")


# --- admin pages ---


def test_the_public_setup_progress_does_not_reveal_a_skipped_second_factor(team, page):
    show(page, "setup")
    for step in "factor", "name":
        page.click(f"[data-step={step}] [aria-label^=Skip]")
        page.wait("document.querySelector(`[data-step=${a[0]}]`).dataset.state === 'skipped'", step)
    assert page.run("return fetch('/v1/settings/herald.setup').then((response) => response.text())") == "name"


def test_muting_does_not_bring_back_a_removed_member(team, page, group):
    login, _, membership = add_member(team, group)
    show(page, f"groups?open={group}")
    page.find(member_menu(login))
    team.ask("DELETE", membership)
    act_on_member(page, login, "Mute")
    page.reads("is no longer a member")
    assert team.ask("GET", f"/v1/groups/{group}/members")["members"] == []


def test_saving_an_application_does_not_lift_a_new_restriction(team, page):
    body = {"name": "wiki", "redirect_uris": ["https://wiki.example/"], "everyone": True}
    assert control(team.server, command="app_add", body=body)["ok"]
    show(page, "apps?open=wiki")
    page.type("aside [name=display_name]", "W")
    limits = {"everyone": False, "groups": ["7b"], "second_factor": True}
    assert control(team.server, command="app_modify", name="wiki", body=limits)["ok"]
    submit(page, "display_name")
    page.reads("Saved.")
    assert team.ask("GET", "/v1/apps/wiki").items() >= (limits | {"display_name": "W"}).items()


def test_an_admin_verifies_only_the_address_that_the_form_showed(team, page, group):
    _, path, _ = add_member(team, group, email="seen@example.org")
    show(page, path.replace("/v1/identities/", "people?open="))
    page.click("aside [name=verified]")
    team.ask("PATCH", path, {"email": "unseen@example.org"})
    submit(page, "verified")
    page.reads("unseen@example.org")
    assert "email_verified" not in team.ask("GET", path)


def test_a_handout_does_not_replace_a_password_that_was_just_chosen(team, page, group):
    login, path, _ = add_member(team, group)
    show(page, f"groups?open={group}")
    page.find(member_menu(login))
    page.press("Passwords or invitation links…")
    page.reads("Create 1 password")
    team.ask("PATCH", path, {"password": "my own choice"})
    page.press("Create 1 password")
    page.reads("its password was kept")
    assert signs_in(team.server, login, "my own choice")


# --- the end of a session ---


def test_an_ended_session_leaves_no_message_toast_or_notification_on_screen(team, page):
    show(page, f"stream?{team.key('General')}")
    for room in "General", "root":
        team.post("ann", room, "confidential")
    page.receives("confidential")
    page.wait("notified.length > 0")
    page.run("document.querySelector('#toasts').append('confidential')")
    team.request("root", "DELETE", f"/v1/identities/{team['root'].uuid}/sessions")
    page.reads("Your session has ended.")
    assert "confidential" not in page.text() and page.run("return notified.every((one) => one.closed)")


def test_the_login_page_ends_the_session_of_a_failed_sign_out_and_names_the_destination(team, page):
    provider = Provider(team.server)
    app = provider.add_app("https://notes.example/callback", display_name="<b>Notes</b>")
    page.run("""return import("/web/sign_out.js").then(({ recordSignOut }) => {
        // The open page must not complete the sign-out itself.
        window.fetch = Storage.prototype.getItem = () => null;
        recordSignOut({ address: location.origin }, arguments[0]);
    })""", team["root"].uuid)
    page.go(provider.authorize(app, prompt="consent").header("location"))
    page.reads("Sign in to continue to <b>Notes</b>.")
    page.reads("You will return to notes.example.")
    assert page.run("return fetch('/v1/sessions/self').then(({ status }) => status)") == 401

"""Walks the users' screens at 360 pixels in a pseudo-language, and finds texts that are not translated or do not fit.

With HERALD_WALK=de, the walk uses src/languages/de.po instead. HERALD_PICTURES names a folder for a picture of each screen."""

import os
import sys
from contextlib import closing

import pytest
from herald_harness.admin_page import open_account_menu
from herald_harness.browser import Driver
from herald_harness.chat_files import FileTeam, png
from herald_harness.chat_page import NAMES, RECORD_NOTIFICATIONS, Chat
from herald_harness.factors import Authenticator, Site, current_step
from herald_harness.mail_server import MailServer
from herald_harness.server import ROOT
from herald_harness.signups import Link
from herald_harness.ssh_keys import new_key
from herald_harness.translated_page import PSEUDO_TAG, TranslatedPage, pseudo

sys.path.append(str(ROOT / "src" / "languages"))
import catalogs  # noqa: E402
import translations  # noqa: E402

LANGUAGE = os.environ.get("HERALD_WALK", PSEUDO_TAG)
EMAIL, PASSWORD = "ann@example.org", "correct horse battery"
DATA = [*NAMES, *NAMES.values(), EMAIL, "Herald", "7b", "10a", "Wiki", "wiki.example", "Chrome, Linux", "Laptop",
        "lunch", "chess", "Ahoy", "Pizza", "boat", ".png", ".txt", "@all", "a test", "https://example.org", "example.org", "sh"]


@pytest.fixture(scope="module")
def texts():
    if LANGUAGE != PSEUDO_TAG:
        return catalogs.translations(catalogs.paths()[LANGUAGE])
    return {key: [pseudo(form) for form in (key, text.plural) if form] for key, text in translations.extract()[0].items()}


@pytest.fixture
def page(texts):
    with Driver() as driver:
        page = TranslatedPage(driver.open("about:blank", width=360, height=740), LANGUAGE, texts, DATA)
        yield page
        assert not [line for line in page.window.log() if "Uncaught" in line]
    assert not page.problems, "\n".join(f"{screen}: {problem}" for problem, screen in page.problems.items())


@pytest.fixture
def site(start):
    return Site(start())


@pytest.fixture
def team(start):
    team = FileTeam(start())
    team.create("ann", "lunch", "bob", topic="Pizza")
    team.create("bob", "chess")
    team.post("bob", "lunch", "Ahoy @ann")
    team.post("bob", "ann", "Ahoy")
    return team


@pytest.fixture
def chat(page, team):
    page.window.tell("Page.addScriptToEvaluateOnNewDocument", source=RECORD_NOTIFICATIONS)
    return Chat(page.window, team).visit("ann", "lunch")


def test_sign_in_with_a_wrong_password_and_a_code(page, site):
    user = site.add_user("ann")
    app = site.enrol(user)
    page.visit(site.issuer)
    page.check("sign-in", "Sign in")
    page.submit(login="ann", password="wrong")
    page.check("wrong-password", "Incorrect username or password.")
    page.submit(password=user.password)
    page.check("code", "Authentication code")
    page.submit(code=app.wrong_code())
    page.check("wrong-code", selector="[name=code][aria-invalid=true]")
    page.submit(code=app.next_code())
    page.check("first-room", selector=".timeline-start")


@pytest.mark.long
def test_the_checks_find_planted_mistakes(page):
    long = pseudo("Much too long a text")
    for markup in "Save", f"{long}: Save", *(f"<img {name}=Save>" for name in ("aria-label", "title", "placeholder", "alt")):
        page.window.run("document.body.innerHTML = arguments[0]", f"<p>{markup}</p><p>{long} Ann Lee</p>")
        assert [text[-4:] for text in page.unmarked()] == ["Save"] and not page.cut_off()
    for markup in ("<p style='width: 50px; white-space: nowrap; overflow: hidden'>%s", "<input size=5 placeholder='%s'>",
                   "<button style='width: 50px; white-space: nowrap'>%s", "<p style='width: 99px; height: 20px'>%s",
                   "<p style='position: fixed; left: 350px'>%s", "<select style='width: 50px'><option>%s"):
        page.window.run("document.body.innerHTML = arguments[0]", markup % long)
        assert page.cut_off() and not page.unmarked(), markup
    page.window.run("document.title = 'Save'")
    assert page.unmarked() == ["Save"]
    english = " ".join(translations.extract()[0])
    assert 1.35 < len(pseudo(english)) / len(english) < 1.45


@pytest.mark.open
@pytest.mark.long
def test_sign_up(page, site):
    site.add_user("bob")
    group = site.manage("POST", "/v1/groups", {"name": "7b"})
    link = Link(site, groups=[group["uuid"]], approve=True)
    page.visit(site.issuer)
    page.press("Create account")
    page.submit(login="bob", password=PASSWORD)
    page.check("create-account", selector="form .wrong:not(:empty)")
    page.visit(f"{site.issuer}/#signup={link.secret}")
    page.check("sign-up", "Request account")
    page.submit(login="bob", password=PASSWORD)
    page.check("sign-up-taken", "This username is taken. If it is yours, sign in. Otherwise choose another.")
    page.submit(login="ann", email="ann")
    page.check("sign-up-wrong-address", selector="[name=email][aria-invalid=true]")
    page.submit(email=EMAIL)
    page.check("sign-up-waiting", "Your request awaits approval")
    link = Link(site)
    site.manage("DELETE", f"/v1/signups/{link.id}")
    page.visit(f"{site.issuer}/#signup={link.secret}")
    page.check("sign-up-deleted", "This sign-up link does not work")


@pytest.mark.long
def test_a_password_reset(page, start, tmp_path):
    with closing(MailServer(tmp_path)) as smtp:
        site = Site(start(**smtp.options()))
        site.add_user("ann", email=EMAIL, email_verified=True)
        page.visit(site.issuer)
        page.window.type("[name=login]", "ann")
        page.dialog("Forgot password?")
        page.dialog("Forgot password?", "Send link", text="Check your e-mail")
        page.visit(smtp.wait(EMAIL).link)
        page.check("reset", "Choose a password")
        page.submit(password=PASSWORD)
        page.window.find(".chat")
        page.visit(smtp.wait(EMAIL).link)
        page.check("reset-used", "This link is no longer valid")


@pytest.mark.long
def test_the_login_page_of_an_application(page, site):
    user, app = site.add_user("ann"), site.add_app("https://wiki.example/callback", display_name="Wiki")
    page.visit(site.authorize(app, prompt="consent", scope="openid profile email groups").header("location"))
    page.check("login", "Sign in to continue to {application}.")
    page.submit(login="ann", password=user.password)
    page.check("login-consent", "See your groups")
    page.visit(site.visit("/oauth/logout", site.sign_in(user), client_id=app.name).header("location"))
    page.check("login-sign-out", "Stay signed in")
    site.change_app(app, second_factor=True)
    page.visit(site.authorize(app).header("location"))
    page.check("login-factor", "Second factor required")
    page.visit(f"{site.issuer}/#my-apps")
    page.check("my-applications", selector=".my-apps-page :is(li, .sheet)")
    site.change_app(app, everyone=False, groups=[site.add_group()["name"]])
    page.visit(site.authorize(app).header("location"))
    page.check("login-no-access", "No access to {application}")
    page.visit(f"{site.issuer}/signin")
    page.check("login-nothing", "Nothing to sign in to")


@pytest.mark.long
def test_the_dialogs_of_a_room(page, chat):
    page.press("Room menu")
    page.check("room-menu", "Leave room…")
    page.dialog("Add people…", text="Mara Keller")
    for label in ("Room details", "Edit topic…", "Make private…", "Archive…", "Leave room…", "Notification preferences",
                  "Default notifications…"):
        page.dialog("Room menu", label)
    page.press("Room menu", "Rename…")
    page.submit(name="chess")
    page.check("rename", selector="dialog .wrong:not(:empty)")
    page.close()
    page.press("Room menu", "View members")
    page.check("members", "Moderator")
    chat.click(".member-list ul:last-of-type button")
    page.check("profile", "Block…")
    page.press("Mute")
    page.check("muted", "Muted")
    page.press("Close members", "Room menu", "Archive…", "Archive")
    page.check("archived", "This room is archived, so it is read-only.")


@pytest.mark.long
def test_a_room_with_guests(page, chat, team):
    page.data = [*page.data, "carl", "Carl Ostrow", "dora", "Dora Quinn"]
    team.add_guest("carl", "Carl Ostrow", "lunch")
    team.add_guest("dora", "Dora Quinn")
    team.post("carl", "lunch", "Pizza")
    page.check("room-with-guest", "{count} guest can read this room: {names}.", ".message-heading .role")
    page.press("Room menu", "Add people…")
    page.check("add-people-with-guest", selector=".choices .role")
    chat.click(".choices li:has(.role) button")
    page.check("add-guest", "Add guest")


@pytest.mark.long
def test_a_guests_page(page, team):
    page.data = [*page.data, "carl", "Carl Ostrow"]
    team.add_guest("carl", "Carl Ostrow")
    chat = Chat(page.window, team).visit("carl")
    page.check("guest-without-rooms", "No conversation is open")
    team.ask("PUT", team.member_path("lunch", "carl"), {})
    page.visit(f"{team.address}#stream?{team.key('lunch')}")
    page.check("guest-room", "{count} guest can read this room: {names}.")
    page.dialog("Room menu", "Leave room…", text="You can return only if a moderator or an admin adds you.")
    chat.click(".chat-menu")
    page.check("guest-conversations", "Direct messages")
    page.visit(f"{team.address}#account")
    page.check("guest-account", "by an admin")


@pytest.mark.long
def test_the_status_and_the_pause(page, chat):
    chat.click(".chat-menu")
    page.press("Set status or pause")
    chat.type("[name=text]", "Pizza")
    chat.keys("Tab", "Tab", "End")
    page.check("status", "Date and time")
    page.press("Save")
    chat.find(".pause-notice")
    page.check("status-sidebar", "Notifications are paused")
    chat.keys("Escape")
    page.check("status-paused", "Resume notifications")
    page.press("Room menu", "View members")
    chat.click(".member:has(.user-status)")
    page.check("status-profile", selector=".profile-status")
    page.press("Set status or pause")
    page.check("status-set", "Clear status")


@pytest.mark.long
def test_the_conversations_and_notifications(page, chat, team):
    def open_drawer():
        page.visit(f"{team.address}#stream?{team.key('lunch')}")
        chat.ready().click(".chat-menu")

    open_drawer()
    page.check("conversations", "Direct messages")
    page.dialog("Add rooms", "Browse rooms", text="Joined")
    page.dialog("Add rooms", "Create a room")
    page.dialog("New direct message", text="Select several users")
    chat.click(".sidebar-find")
    chat.type(".finder input", "chess")
    page.check("go-to", "Not joined")
    page.close()
    page.dialog("Push notifications are off", text="Notifications on this device")
    open_drawer()
    chat.click(".sidebar-mentions")
    page.check("mentions", selector=".search-results li")
    for room, selector in ("chess", ".room-offer .main"), *((one, ".timeline-start") for one in ("public", "7b", "bob")):
        page.visit(f"{team.address}#stream?{team.key(room)}")
        page.check(f"room-{room}", selector=selector)
    page.dialog("Room menu", "Block user…")


@pytest.mark.long
def test_messages_reactions_and_search(page, chat):
    def act(label):
        chat.run("[...document.querySelectorAll('.message')].at(-1).focus()")
        is_in_menu = label != "Add reaction"
        chat.click(f'.message:focus-within [title="{page.translate("More actions" if is_in_menu else label)}"]')
        if is_in_menu:
            page.press(label)

    act("Quote")
    chat.write("@")
    page.check("reply", "Notify everyone in this room")
    chat.send("mara Pizza")
    chat.wait("document.querySelectorAll('.message:not(.pending)').length === 2")
    page.check("unreached", "{name} is not in this conversation and cannot see your message.")
    act("Edit")
    page.check("edit", "Editing message")
    chat.send("!")
    page.check("edited", "(edited)")
    act("Add reaction")
    chat.click(".emoji-grid button")
    chat.find(".reactions button")
    act("Add reaction")
    page.check("reactions", "Remove for everyone")
    page.close()
    page.press("Insert emoji")
    page.check("insert-emoji", "Insert emoji")
    page.close()
    chat.run("document.querySelector('.composer-help').click()")
    page.check("formatting", "Links to a room")
    page.close()
    act("Delete")
    page.check("delete-message", "Delete message?")
    page.close()
    act("Pin")
    page.check("pinned", selector=".pin-mark")
    page.press("Room menu", "Pinned messages")
    page.check("pins", selector=".search-results li")
    page.press("Close pinned messages")
    chat.click(".chat-header [type=search]")
    page.data = [*page.data, "from:", "in:", "has:file", "before:", "after:"]  # Filters are the same in every language.
    page.check("search-hints", "With a file")
    chat.type(".chat-header [type=search]", "Pizza\n")
    page.check("search", "{count} result")


@pytest.mark.long
def test_threads(page, chat, team):
    root = team.post("bob", "lunch", "Pizza")["id"]
    chat.wait("!document.querySelector(a[0]).focus()", f"[data-key='log.rooms/{root}']")
    chat.click(f'.message:focus-within [title="{page.translate("Reply in thread")}"]')
    page.check("empty-thread", "No replies yet")
    team.post("bob", "lunch", "Pizza", "@ann Pizza", thread=root)
    page.check("thread", selector=".mentioned")
    chat.click(".thread-close")
    team.post("bob", "lunch", "Pizza", thread=root)
    team.post("bob", "lunch", "Pizza", thread=root, in_room=True)
    page.check("room-with-threads", selector=".thread-link")
    chat.run("location.hash = 'stream?threads'")
    page.check("threads", selector=".thread-list .new-replies")


@pytest.mark.long
def test_files(page, chat, team, tmp_path):
    files = {tmp_path / "boat.png": png(3000, 200), tmp_path / "lunch.txt": b"Pizza"}
    for path, data in files.items():
        path.write_bytes(data)
    chat.find(f'[title="{page.translate("Attach files")}"]')
    page.pick(".composer [type=file]", *files)
    page.check("tray", selector=".tray:not(:has(progress:not([hidden])))")
    chat.send()
    page.check("files", selector=".file-tile img")
    chat.click(".file-tile > button")
    page.check("viewer", selector=".viewer img")
    page.visit(f"{team.address}#account?files")
    page.check("your-files", "boat.png")
    page.dialog("Delete")
    page.pick(".image-editor [type=file]", tmp_path / "boat.png")
    page.check("avatar", "New avatar")


@pytest.mark.open
@pytest.mark.long
def test_the_account(page, site):
    user, window = site.add_user("ann", email=EMAIL), page.window
    site.control("app_add", body={"name": "servers", "display_name": "Wiki", "unix": True, "everyone": True})
    assert site.request("POST", "/v1/unix", {"user": "ann"}, user=site.add_admin().basic).status == 201
    site.add(user, site.sign_in(user), "ssh_key", label="Laptop", key=new_key())
    page.visit(f"{site.issuer}/#account")
    page.submit(login="ann", password=user.password)
    for label in "Full name…", "Change password…", "Sessions…", "Blocked users…":
        open_account_menu(window)
        page.check("account-menu", "Sign out")
        page.dialog(label)
    for label in "Change address…", "Add SSH key", "Remove…", "Create app password":
        page.dialog(label)
    page.press("Create app password")
    page.submit(label="Laptop")
    page.check("app-password", selector="dialog .secret")
    page.close()
    window.look(360, 2600)
    page.press("Set up authenticator app")
    page.check("authenticator", "Code from the app")
    secret = window.run("return document.querySelector('dialog code').textContent").replace(" ", "")
    page.submit(code=Authenticator(secret).code(current_step()))
    page.check("recovery-codes", selector="dialog .secret")
    page.close()
    page.dialog("New recovery codes…")
    page.dialog("Remove authenticator app…")
    page.check("account", "Authenticator app added")
    site.manage("DELETE", f"/v1/identities/{user.uuid}/sessions")
    window.look(360, 740)
    page.check("session-ended", "Sign in again")

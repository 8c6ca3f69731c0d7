"""Leavers in Chromium: the dialog that erases a user, and the public messages of a login that has a new owner."""

import uuid

import pytest
from herald_harness import new_secret
from herald_harness.admin_page import fits, look, show, signed_in, with_admin
from herald_harness.browser import Driver
from herald_harness.chat_page import ROW, Chat, Team
from herald_harness.leaver import LEAVER, SchoolWithLeaver
from herald_harness.rooms import Person


@pytest.fixture(scope="module")
def driver():
    with Driver() as running:
        yield running


@pytest.mark.long
@pytest.mark.parametrize("conversations", [False, True])
def test_the_delete_dialog_offers_an_erasure_with_its_extent_and_its_limits(start, home, driver, conversations):
    school = SchoolWithLeaver(with_admin(start()), home)
    school.ask("POST", "/v1/identities", {"login": f"{LEAVER}.former1"})
    room = f"ann-{LEAVER}-bob-402917"
    school.ask("POST", "/v1/rooms", {"name": room, "private": True})
    window = signed_in(driver, school.server)
    show(window, f"people?open={school.uuid}")

    def shows(name, *texts):
        for text in texts:
            window.reads(text)
        for width in 360, 1440:
            window.look(width)
            look(window, f"erasure-{name}-{conversations}-{width}")
        fits(window)
    window.click(".admin aside .alarm")
    shows("offer", "The user's messages and files stay")
    window.press("Erase…")
    shows("extent", "Room and direct messages: 5", "Files: 2", f"erase {LEAVER}.former1 instead",
          "Messages: 1. Files: 0.", f"User room: {room}")
    window.keys(LEAVER)
    if conversations:
        window.click("[name=conversations]")
    window.keys("Enter")
    shows("remains", "can remain in backups", "backups keep it for 7 days", "a reset for 30",
          f"herald user erase {school.uuid}{' --conversations' * conversations}", f"User room: {room}")
    assert ("sent to this user remain" in window.text()) != conversations
    window.press("Close")
    window.wait("!document.querySelector('dialog, .admin aside') && !document.body.innerText.includes('Zelda')")
    extent = school.ask("GET", f"/v1/identities/{school.uuid}/erasure?details=true")
    assert (extent["account"], extent["name"], extent["messages"]) == (False, "", 0)
    assert extent["received_messages"] == (0 if conversations else 1)

    show(window, "rooms")
    window.click(".admin .keys li:last-child a")
    window.press("Rename…")
    window.keys("care", "Enter")
    window.wait("!document.querySelector('dialog')")
    window.press("Reserved names…")
    window.press("Release")
    window.reads("No names are reserved.")
    window.wait("!document.body.innerText.includes(a[0])", LEAVER)


@pytest.mark.long
def test_an_open_page_drops_erased_conversations_and_their_unread_counts(start, driver):
    team = Team(start())
    team.post("ann", "bob", "never answered")
    team.post("ann", "mara", "a question")
    team.post("mara", "ann", "an unread answer")
    page = Chat(driver.open("about:blank"), team).visit("ann", "bob")
    page.shows("never answered")
    page.wait("document.title.includes('(1)')")
    team.ask("POST", f"/v1/identities/{team['mara'].uuid}/erasure?conversations=true")
    page.counts()
    page.wait("!document.title.includes('(1)') && !document.querySelector(a[0])", f".sidebar a[href$='{team.key('mara')}']")
    team.ask("POST", f"/v1/identities/{team['bob'].uuid}/erasure")
    page.reads("Deleted user")
    page.shows("never answered")
    team.ask("POST", f"/v1/identities/{team['bob'].uuid}/erasure?conversations=true")
    page.shows()


@pytest.mark.parametrize("imported", [False, pytest.param(True, marks=pytest.mark.long)])
def test_a_public_message_does_not_pass_to_the_next_owner_of_its_login(start, driver, imported):
    team, password = Team(start()), new_secret()
    team.post("bob", "public", "from the leaver")
    team.change("bob", login="bob.former1")
    fields = {"login": "bob", "name": "Jade Lin", "password": password} | ({"uuid": str(uuid.uuid4())} if imported else {})
    team.people["bob"] = Person("bob", password, team.ask("POST", "/v1/identities", fields)["uuid"])
    team.post("bob", "public", "from the successor")
    page = Chat(driver.open("about:blank"), team).visit("bob", "public")
    page.wait(f"{ROW}?.innerText.includes('Jade Lin')", "from the successor")
    page.wait(f"{ROW}.innerText.includes('bob') && !{ROW}.innerText.includes('Jade')", "from the leaver")
    assert "Delete" in page.actions("from the successor") and "Delete" not in page.actions("from the leaver")


@pytest.mark.long
def test_an_open_page_forgets_an_erased_user_also_in_quotes(start, driver):
    team = Team(start())
    team.change("bob", name="Zelda Quorrimund")
    original = team.post("bob", "7b", "to be forgotten")["id"]
    reply = {"type": "Note", "content": "a reply", "inReplyTo": f"log.rooms/{original}"}
    team.request("ann", "POST", "/v1/activities?to=7b", {"type": "Create", "object": reply})
    page = Chat(driver.open("about:blank"), team).visit("ann", "7b")
    page.wait(f"{ROW}?.innerText.includes('Zelda Quorrimund to be forgotten')", "a reply")
    page.run("""const real = fetch, released = new Promise((done) => (window.release = done));
                window.fetch = (address, how) =>
                    address.includes("/v1/messages")
                        ? (window.held = released).then(() => real(address, how)) : real(address, how)""")
    team.ask("POST", f"/v1/identities/{team['bob'].uuid}/erasure")
    page.wait("'held' in window")
    team.post("mara", "7b", "drawn before the history is reloaded")
    page.receives("drawn before the history is reloaded")
    page.run("release()")
    page.reads("The original message is not available.")
    page.wait("!/Zelda|forgotten/.test(document.body.innerText)")

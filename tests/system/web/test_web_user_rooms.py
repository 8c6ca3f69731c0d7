"""User rooms in the chat, in Chromium: finding, creating, joining, leaving and moderating them."""

from urllib.parse import urlsplit

import pytest
from herald_harness import Http, control, eventually
from herald_harness.chat_page import FIELD
from herald_harness.user_room_page import ADD_MENU, LISTED, ROOM_MENU, SCREENS, RoomChat, RoomTeam, chat, driver, team, title_of

__all__ = ["chat", "driver", "team"]

ROWS = "Array.from(document.querySelectorAll('.choices a'), (one) => one.textContent)"
MANAGING = {"Edit topic…", "Default notifications…", "Rename…", "Make private…", "Archive…"}


@pytest.mark.quick
def test_a_user_creates_a_private_room_adds_a_member_and_writes(team, chat):
    chat.visit("ann", "7b").choose("Create a room", ADD_MENU)
    chat.type("dialog [name=name]", "#lunch")
    chat.type("dialog [name=topic]", "<b>Noon</b>")
    chat.click("dialog [name=private]")
    chat.press("Create room")
    chat.is_in("#lunch")
    chat.reads("1 member · <b>Noon</b>")
    chat.find(".chat-title [aria-label=Private]")
    chat.click("[aria-label='Add: bob']")
    chat.reads("Added")
    chat.press("Done")
    chat.find(f"{FIELD}:focus")
    chat.reads("2 members")
    chat.reads("Ann Lee (@ann) added Bob Stone (@bob).")
    chat.send("Pizza?")
    chat.shows("Pizza?")
    assert team.unread("bob")["lunch"] == 1

    chat.select_users("bob", "mara")
    chat.reads("later members can read its whole history")
    chat.confirm()
    chat.is_in(title_of("Bob Stone", "Mara Keller"))
    chat.reads("3 members")
    chat.send("Lunch?")
    chat.shows("Lunch?")
    rooms = team.request("mara", "GET", "/v1/read")["rooms"]
    assert [room.get("notify_default") for room in rooms if room.get("private")] == ["all"]
    chat.enter("7b")
    chat.select_users("mara", "bob")
    chat.is_in(title_of("Bob Stone", "Mara Keller"))
    assert chat.draft() == ""


@pytest.mark.long
def test_browsing_pages_searches_and_joins(team, chat):
    names = [f"room {number:02}" for number in range(52)]
    for name in names:
        team.groups[name] = team.ask("POST", "/v1/rooms", {"name": name})["uuid"]
    team.create("bob", "secret", private=True)
    team.create("bob", "lunch")
    team.post("bob", "lunch", "Earlier")
    chat.visit("ann", "7b").choose("Browse rooms", ADD_MENU)
    chat.wait(f"{ROWS}.length === 50")
    chat.press("More")
    assert chat.wait(f"{ROWS}.length > 50 && {ROWS}") == [*names, "lunch"]
    chat.type("dialog [type=search]", "#LUN")
    chat.wait(f"{ROWS}.join() === 'lunch'")
    chat.click("[aria-label='Join: lunch']")
    chat.is_in("#lunch")
    chat.shows("Earlier")
    chat.reads("Every user except guests can join this room")
    chat.choose("Browse rooms", ADD_MENU)
    chat.type("dialog [type=search]", "secret")
    chat.reads("No matching rooms.")
    chat.click("dialog .row button")
    chat.wait("document.querySelector('dialog [name=name]').value === 'secret'")
    chat.press("Create room")
    chat.find("dialog [name=name][aria-invalid]")
    chat.reads("choose another name")


@pytest.mark.long
def test_the_menus_offer_only_what_the_user_may_do(team, chat):
    team.create("bob", "lunch", "ann")
    chat.visit("ann", "lunch")
    chat.offers({"Browse rooms", "Create a room"}, {"Manage user rooms", "Manage groups"}, ADD_MENU)
    team.set("herald.rooms", "admins")
    chat.offers({"Browse rooms"}, {"Create a room"}, ADD_MENU)
    chat.offers({"Add people…", "Leave room…"}, MANAGING)
    team.ask("PUT", team.member_path("lunch", "ann"), {"moderator": True})
    chat.offers(MANAGING, set())
    team.ask("PUT", team.member_path("lunch", "ann"), {"muted": True})
    chat.offers({"Leave room…"}, MANAGING)
    chat.enter("7b")
    chat.offers({"Room details"}, {"Add people…", "Leave room…", *MANAGING})


@pytest.mark.long
def test_a_link_offers_to_join_an_open_room_and_reveals_nothing_of_a_private_room(team, chat):
    team.create("bob", "lunch", topic="At noon")
    team.create("bob", "secret", private=True)
    chat.visit("ann", "secret").reads("This conversation is not available")
    eventually(lambda: team.proxy.count(f"GET {team.path('secret')}"), "the request for the room")
    chat.go(f"{team.address}#stream?{team.key('lunch')}")
    chat.reads("1 member · At noon")
    chat.is_in("#lunch")
    assert "secret" not in chat.text()
    chat.press("Join room")
    chat.send("Hello")
    chat.shows("Hello")


@pytest.mark.long
def test_leaving_opens_another_room(team, chat):
    team.set("herald.general", "off")
    team.create("bob", "0 first", "ann")
    chat.visit("ann", "0 first").is_in("#0 first")
    chat.choose("Leave room…")
    chat.confirm()
    chat.is_in("7b")
    chat.lists("#0 first", False)
    assert list(team.members("0 first")) == ["bob"]


@pytest.mark.long
@pytest.mark.parametrize("login, room", [("mara", "7b"), ("root", "General")])
def test_a_moderator_or_an_admin_sets_and_removes_the_topic_of_any_room(team, chat, login, room):
    chat.visit(login, room).choose("Edit topic…")
    chat.type("dialog [name=topic]", "x" * 256)
    chat.press("Save")
    chat.wait("document.querySelector('dialog .wrong').innerText.includes('255')")
    chat.keys("Control+a", "Exams")
    chat.confirm()
    chat.reads("members · Exams")
    chat.choose("Edit topic…")
    chat.find("dialog [name=topic]:focus")
    chat.keys("Backspace")
    chat.confirm()
    chat.wait("!document.body.innerText.includes('Exams')")


@pytest.mark.long
def test_a_moderator_renames_closes_and_archives_a_room(team, chat):
    team.create("ann", "lunch", "bob")
    team.post("bob", "lunch", "Earlier")
    chat.visit("ann", "lunch").choose("Rename…")
    chat.find("dialog [name=name]:focus")
    chat.keys("dinner")
    chat.confirm()
    chat.is_in("#dinner")
    chat.choose("Make private…")
    chat.confirm()
    chat.find(".sidebar [aria-current] [aria-label=Private]")
    chat.reads("Only members can see this room.")
    chat.choose("Archive…")
    chat.confirm()
    chat.reads("This room is archived, so it is read-only.")
    chat.shows("Earlier")
    chat.offers({"Unarchive"}, {"Add people…", *MANAGING})
    eventually(lambda: team.unread("ann")["dinner"] == 0, "the room to be read")
    chat.enter("7b")
    chat.lists("#dinner", False)
    chat.keys("Control+k", "dinn", "Enter")
    chat.is_in("#dinner")
    chat.choose("Unarchive")
    chat.find(FIELD)
    chat.send("Back")
    chat.shows("Earlier", "Back")


@pytest.mark.long
@pytest.mark.parametrize("way", ["link", "list"])
def test_a_user_who_has_left_an_archived_room_can_join_it_again(team, chat, way):
    team.create("bob", "lunch", "ann")
    team.post("bob", "lunch", "Earlier")
    team.ask("PATCH", team.path("lunch"), {"archived": True})
    chat.visit("ann", "lunch").choose("Leave room…")
    chat.reads("You can join it again later.")
    chat.confirm()
    chat.is_in("General")
    if way == "link":
        chat.go(f"{team.address}#stream?{team.key('lunch')}")
        chat.reads("Join it to read its messages.")
        chat.press("Join room")
    else:
        chat.choose("Browse rooms", ADD_MENU)
        chat.click("[aria-label='Join: lunch']")
    chat.shows("Earlier")
    chat.reads("This room is archived, so it is read-only.")


@pytest.mark.long
def test_a_moderator_mutes_promotes_and_removes_a_member(team, chat):
    team.create("ann", "lunch", "bob")
    chat.visit("ann", "lunch")
    for action, flags in ("Mute", ["muted"]), ("Unmute", []), ("Make moderator", ["moderator"]):
        chat.click("[data-control='user bob']")
        chat.press(action)
        chat.wait("""!document.querySelector('dialog') && a[0] === Array.from(
            document.querySelectorAll('[data-control="user bob"] .role'), (one) => one.innerText.toLowerCase()).join()""",
                  "".join(flags))
        assert team.members("lunch")["bob"] == flags
    chat.click("[data-control='user bob']")
    chat.press("Remove from room…")
    chat.press("Remove from room")
    chat.reads("1 member")
    assert list(team.members("lunch")) == ["ann"]


@pytest.mark.long
def test_a_removed_user_learns_why_joining_again_fails(team, chat):
    team.create("bob", "lunch", "ann")
    team.post("bob", "lunch", "Earlier")
    chat.visit("ann", "lunch").shows("Earlier")
    team.request("bob", "DELETE", team.member_path("lunch", "ann"))
    chat.reads("You are no longer a member of this room.")
    assert chat.texts() == [] and "Join" not in chat.text()
    chat.reload()
    chat.press("Join room")
    chat.reads("ask a moderator to add you again")
    assert "Join" not in chat.text()
    assert chat.texts() == []
    chat.choose("Browse rooms", ADD_MENU)
    chat.click("[aria-label='Join: lunch']")
    chat.wait("document.querySelector('.choices [role=alert]').innerText.includes('ask a moderator')")
    chat.find("[aria-label='Join: lunch']:focus")


@pytest.mark.long
@pytest.mark.parametrize("change", ["rename", "delete"])
def test_a_queued_message_never_goes_to_a_new_room_with_the_old_name(team, chat, change):
    old = team.create("bob", "lunch", "ann")
    chat.visit("ann", "lunch")
    team.await_subscriptions(1)
    team.proxy.rule = lambda request: "502" if request.startswith("POST /v1/activities") else "pass"
    chat.send("Queued")
    chat.find(".pending")
    if change == "rename":
        team.ask("PATCH", team.path("lunch"), {"name": "dinner"})
    else:
        team.ask("DELETE", team.path("lunch"))
    team.ask("DELETE", "/v1/room-names/lunch")
    team.create("bob", "lunch", "ann")
    chat.is_in("#dinner" if change == "rename" else "Unavailable room")
    chat.lists("#lunch")
    team.proxy.rule = lambda request: "pass"
    if change == "rename":
        chat.shows("Queued")
    else:
        chat.reads("Not sent")
        assert chat.draft() == "Queued"
    assert old in chat.ask("GET", "/url") and team.history("ann", "lunch") == []


@pytest.mark.open
@pytest.mark.long
def test_a_user_room_cannot_pass_for_an_official_room(team, chat):
    chat.visit("ann", "7b")
    team.await_subscriptions(1)
    for name in "10A", "General\u2800", "Counsellor":
        team.create("bob", name, "ann")
    chat.wait(f"{LISTED}.join() === a[0]", "General,7b,10a,#10A,#Counsellor,#General\u2800,Public stream")
    team.create("bob", "7B", "ann", private=True)
    chat.lists("#7B")
    assert chat.run("""return Array.from(document.querySelectorAll('.sidebar li a'), (link) =>
        Array.from(link.querySelectorAll('use, bdi'), (one) => one.href?.baseVal ?? one.textContent).join(' '))""")[:5] == [
        "#i-people General", "#i-people 7b", "#i-people 10a", "#i-lock 7B", "#i-hash 10A"]
    assert chat.run("return document.querySelectorAll('.sidebar [aria-label=\"User room\"]').length") == 3
    team.post("bob", "10A", "Over here")
    chat.counts(**{"#10A": 1})
    chat.click(".sidebar-find")
    chat.type("dialog input", "10a")
    chat.keys("Enter")
    chat.is_in("10a")


@pytest.mark.long
def test_with_a_private_directory_a_moderator_adds_contacts_and_removes_authors(start, driver):
    team = RoomTeam(start("--directory", "admin"))
    team.create("root", "lunch", "ann")
    team.ask("PUT", team.member_path("lunch", "ann"), {"moderator": True})
    team.post("root", "ann", "Hello")
    team.request("root", "DELETE", team.member_path("lunch", "root"))
    assert control(team.server, command="admin_add", login="mara")["ok"]
    team.request("mara", "PATCH", f"/v1/identities/{team['root'].uuid}", {"admin": False})
    chat = RoomChat(driver.open("about:blank"), team)
    chat.visit("ann", "lunch").choose("Add people…")
    chat.click("[aria-label='Add: root']")
    chat.reads("Added")
    chat.press("Done")
    team.post("root", "lunch", "Thanks")
    chat.click(".message-author")
    chat.press("Remove from room…")
    chat.press("Remove from room")
    chat.reads("was removed from this room")
    chat.close()


@pytest.mark.long
def test_a_topic_without_other_details_has_no_separator(start, driver):
    team = RoomTeam(start("--directory", "admin"))
    team.ask("PUT", f"/v1/topic?{team.query('General')}", {"topic": "Welcome"})
    chat = RoomChat(driver.open("about:blank"), team)
    assert chat.visit("ann", "General").wait("document.querySelector('.chat-title p').textContent") == "Welcome"
    chat.close()


@pytest.mark.long
def test_only_the_messages_of_a_bot_are_tagged_and_bots_are_not_suggested_as_members(team, chat):
    tags = """Array.from(document.querySelectorAll('.message-heading'), (one) => one.querySelector('.role')?.innerText ?? '')
        .join() === a[0]"""
    team.create("ann", "lunch")
    team.ask("POST", "/v1/identities", {"login": "alerts", "bot": True})
    url = team.ask("POST", "/v1/webhooks", {"name": "alerts", "to": "@general", "as": "alerts"})["url"]
    chat.visit("ann", "General").find("[data-control='user alerts']")
    team.await_subscriptions(1)
    forged = {"type": "Create", "webhook": True, "bot": True, "object": {"type": "Note", "content": "Forged"}}
    team.request("bob", "POST", "/v1/activities?to=@general", forged)
    with Http(team.server) as http:
        assert http.post(urlsplit(url).path, {"text": "Disk full"}).status == 200
    chat.wait(tags, ",Bot")
    chat.check_screen("bot")
    # The history has the flag too, so the page needs no lookup.
    team.proxy.rule = lambda request: "502" if request.startswith("GET /v1/identities/") else "pass"
    chat.reload()
    chat.find("[data-control='user alerts']")
    chat.wait(tags, ",Bot")
    chat.enter("lunch")
    chat.choose("Add people…")
    chat.find("[aria-label='Add: bob']")
    assert "alerts" not in chat.run("return document.querySelector('.choices').innerText")


@pytest.mark.long
def test_the_keyboard_alone_creates_leaves_and_joins_a_room(team, chat):
    chat.visit("ann", "7b").reach(ADD_MENU, "Shift+Tab")
    chat.keys("Enter")
    chat.reads("Create a room")
    chat.keys("Down", "Down", "Enter")
    chat.find("dialog [name=name]:focus")
    chat.keys("lunch", "Enter")
    chat.find("dialog [type=search]:focus")
    chat.keys("Escape")
    chat.find(f"{FIELD}[placeholder='Message #lunch']:focus")
    chat.reach(ROOM_MENU, "Shift+Tab")
    chat.keys("Enter", "Up", "Enter")
    chat.reads("Leave #lunch?")
    chat.keys("Escape")
    chat.find(f"{ROOM_MENU}:focus")
    chat.keys("Enter", "Up", "Enter")
    chat.reach("dialog .main", "Shift+Tab")
    chat.keys("Enter")
    chat.find(f"{FIELD}[placeholder='Message General']:focus")
    chat.reach(ADD_MENU, "Shift+Tab")
    chat.keys("Enter", "Down", "Enter")
    chat.reach("[aria-label='Join: lunch']")
    chat.keys("Enter")
    chat.find(f"{FIELD}[placeholder='Message #lunch']:focus")


@pytest.mark.long
def test_every_screen_of_user_rooms_fits_and_passes_axe(team, chat):
    topic = "Where we eat today, and who brings the cake on Friday: https://example.org/" + "menu" * 20
    team.create("ann", "lunch", "bob", topic=topic)
    team.create("ann", "board", private=True, topic="Budget")
    team.create("bob", "W" * 60, topic=topic)
    team.create("bob", "football", topic="Thursdays at six")
    team.create("ann", "summer party")
    team.ask("PATCH", team.path("summer party"), {"archived": True})
    team.ask("POST", "/v1/identities", {"login": "alerts", "bot": True})
    team.ask("POST", "/v1/webhooks", {"name": "canteen", "to": "@lunch", "as": "alerts"})
    team.post("bob", "lunch", "Pizza or salad?")
    chat.visit("ann", "lunch").reads("Webhooks connect this room to other services: canteen")
    chat.check_screen("room")
    for label, menu, loaded in (("Browse rooms", ADD_MENU, ".choices li"), ("Create a room", ADD_MENU, "dialog form"),
                                ("Room details", ROOM_MENU, ".room-facts"), ("Add people…", ROOM_MENU, ".choices li"),
                                ("Edit topic…", ROOM_MENU, "dialog form"), ("Rename…", ROOM_MENU, "dialog form"),
                                ("Make private…", ROOM_MENU, "dialog"), ("Archive…", ROOM_MENU, "dialog"),
                                ("Leave room…", ROOM_MENU, "dialog")):
        chat.choose(label, menu)
        chat.find(loaded)
        chat.check_screen(label.strip("…").lower().replace(" ", "-"))
        chat.keys("Escape")
    chat.click("[data-control='user bob']")
    chat.reads("Block…")
    chat.check_screen("room-member")
    chat.keys("Escape")
    # A menu is placed when it opens.
    for width, height in SCREENS:
        chat.look(width, height)
        for name, opener, loaded in ("room-menu", ROOM_MENU, "Leave room"), ("add-menu", ADD_MENU, "Create a room"):
            if opener == ADD_MENU and width == 360:
                chat.click(".chat-menu")
            chat.click(opener)
            chat.reads(loaded)
            chat.check_screen(name, [(width, height)])
            chat.keys("Escape", "Escape")
    for room, loaded in ("board", "Budget"), ("summer party", "This room is archived"), ("football", "Join room"):
        chat.go(f"{team.address}#stream?{team.key(room)}")
        chat.reads(loaded)
        chat.check_screen(f"room-{room.split()[0]}")

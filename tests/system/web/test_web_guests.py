"""Guests in the web UI, in Chromium: what a guest's page offers, how other users recognize guests, and the admin's pages."""

import re
from collections import Counter
from contextlib import closing
from urllib.parse import urlsplit

import pytest
from herald_harness import Http, eventually
from herald_harness.admin_page import check_screen, tick
from herald_harness.page_traffic import observed, traffic
from herald_harness.user_room_page import LISTED, ROOM_MENU, RoomChat, RoomTeam, chat, driver, team

__all__ = ["chat", "driver", "team"]

LABELS = """Array.from(document.querySelectorAll(a[0])).filter((one) => one.checkVisibility())
    .map((one) => one.title || one.innerText.trim()).join()"""
OPTIONS = "Array.from(document.querySelectorAll('[role=option]')).filter((one) => one.checkVisibility())"
NOTICE = "document.querySelector('.chat-notice.names')"


def add_project(team):
    """ann moderates atlas, which bob and the guest carl are in. mara has written there, and has left."""
    team.create("ann", "atlas", "bob", "mara")
    team.post("mara", "atlas", "Goodbye")
    team.ask("DELETE", team.member_path("atlas", "mara"))
    team.add_guest("carl", "Carl Ostrow", "atlas")
    team.post("bob", "atlas", "Welcome")
    team.post("carl", "atlas", "Thanks")


def enter_as_guest(chat, login="carl", place=""):
    """The log starts after the refusals that every visitor of the sign-in form gets."""
    chat.go(chat.team.address + place)
    chat.find("[name=password]")
    chat.wait("performance.getEntriesByType('resource').some(({ name }) => name.includes('/v1/read'))")
    chat.log()
    return chat.sign_in(login)


def has_controls(chat, selector, *labels):
    chat.wait(f"{LABELS} === a[1]", selector, ",".join(labels))


def suggests(chat, *logins):
    chat.wait(f"{OPTIONS}.map((one) => one.querySelector('.soft').textContent).join() === a[0]",
              ",".join(f"@{login}" for login in logins))


def has_tag(chat, selector, name="Carl Ostrow", tag="Guest"):
    chat.wait("""Array.from(document.querySelectorAll(a[0])).some((one) => one.textContent.includes(a[1])
        && Array.from(one.querySelectorAll('.role')).some((tag) => tag.textContent === a[2] && tag.checkVisibility()))""",
              selector, name, tag)


def has_notice(chat, text):
    chat.wait(f"({NOTICE}.hidden ? '' : {NOTICE}.textContent.replace(/[\\u2068\\u2069]/g, '')) === a[0]", text)


def open_profile(chat, login):
    chat.click(f".message-author[title='@{login}']")
    chat.find("dialog.profile")


def close_dialog(chat):
    chat.find("dialog[open]")
    chat.keys("Escape")
    chat.wait("!document.querySelector('dialog')")


@pytest.mark.open  # Other users then have the public stream, and can change their names.
def test_a_guests_page_has_only_controls_that_work(team, chat):
    add_project(team)
    enter_as_guest(chat).is_in("#atlas")
    assert chat.run(f"return {LISTED}") == ["#atlas"]
    has_controls(chat, ".sidebar button:not(li *)", "Go to…\nCtrl K", "Mentions", "Rooms", "Direct messages",
                 "New direct message", "Set status or pause", "Turn on notifications")
    chat.click(ROOM_MENU)
    has_controls(chat, ".menu:popover-open button", "View members", "Pinned messages", "Notification preferences",
                 "Add to favourites", "Room details", "Leave room…")
    chat.keys("Escape")
    chat.choose("Pinned messages")
    chat.choose("Add to favourites")
    for item in "Notification preferences", "Room details":
        chat.choose(item)
        close_dialog(chat)
    chat.press("Set status or pause")
    close_dialog(chat)
    assert chat.actions("Welcome") == ["Add reaction", "Reply in thread", "Quote", "Copy", "Copy link", "Mark as unread",
                                       "Save for later", "Pin"]
    for action in "Save for later", "Pin", "Mark as unread":
        chat.act("Welcome", action)
    chat.press("Saved")
    chat.press("Mentions")

    chat.write("@ma")
    chat.send("ra and @root, are you there?")
    chat.reads("@root notified nobody")
    open_profile(chat, "mara")
    has_controls(chat, "dialog button", "Close")
    close_dialog(chat)
    chat.type(".chat-header [type=search]", "from:Ann\n")
    chat.reads("No messages")

    chat.click("[title='New direct message']")
    suggests(chat, "ann", "bob", "carl")
    has_controls(chat, "dialog button", "Cancel")
    close_dialog(chat)
    open_profile(chat, "bob")
    has_controls(chat, "dialog button", "Send message", "Block…", "Close")
    chat.press("Send message")
    chat.is_in("Bob Stone")
    chat.send("Hello")
    chat.shows("Hello")

    chat.click("[popovertarget=account]")
    has_controls(chat, "#account > button", "Change password…", "Sessions…", "Blocked users…", "Account settings", "Sign out")
    chat.keys("Escape")
    for item in "Change password…", "Sessions…", "Blocked users…":
        chat.click("[popovertarget=account]")
        chat.press(item)
        close_dialog(chat)
    chat.press("Threads")
    chat.click("[popovertarget=account]")
    chat.press("Account settings")
    chat.reads("· by an admin")
    has_controls(chat, ".account-settings button", "Choose avatar…", "Change password…", "Set up authenticator app",
                 "Create app password", "Show sessions…")
    for item in "Set up authenticator app", "Create app password":
        chat.press(item)
        close_dialog(chat)
    assert chat.log() == []


def test_other_users_see_who_is_a_guest_and_which_rooms_guests_read(team, chat):
    add_project(team)
    chat.visit("bob", "atlas")
    has_notice(chat, "1 guest can read this room: Carl Ostrow.")
    has_tag(chat, ".message-heading")
    has_tag(chat, ".member")
    assert chat.run("return document.querySelectorAll('.message-heading .role').length") == 1
    team.add_guest("dora", "Dora Quinn", "atlas")
    has_notice(chat, "2 guests can read this room: Carl Ostrow and Dora Quinn.")
    for login in "carl", "dora":
        team.ask("DELETE", team.member_path("atlas", login))
    has_notice(chat, "")

    team.add_guest("emil", "Emil Roth")
    chat.click("[title='New direct message']")
    chat.type(".finder input", "emi")
    has_tag(chat, "[role=option]", "Emil Roth")
    chat.keys("Enter")
    has_tag(chat, ".chat-title", "Emil Roth")
    has_tag(chat, ".sidebar li", "Emil Roth")


def test_the_search_for_users_finds_enabled_guests_on_request(team):
    def find(room, query):
        page = team.request("ann", "GET", f"/v1/groups/{team.groups[room]}/members?{query}")
        return [member["login"] for member in page["members"]], page["next"]

    for number, fields in enumerate([{"disabled": True}] * 3 + [{"guest": False}, {}, {}]):
        team.add_guest(f"g{number}", "")
        team.change(f"g{number}", **fields or {"guest": True})
    assert find("General", "begins=g") == find("General", "users=g0+g3+g4") == (["g3"], None)
    assert find("General", "guests=true&users=g0+g3+g4") == (["g3", "g4"], None)
    logins, after = find("General", "guests=true&begins=g&limit=2")
    assert logins == ["g3", "g4"] and find("General", f"guests=true&begins=g&limit=2&after={after}") == (["g5"], None)
    assert find("7b", "guests=true&begins=g") == find("7b", "guests=true&users=g4") == ([], None)


@pytest.mark.long
@pytest.mark.parametrize("directory, login, status", [("authenticated", "carl", 404), ("admin", "ann", 403)])
def test_the_search_finds_no_guests_for_a_user_who_cannot_read_the_directory(start, directory, login, status):
    team = RoomTeam(start(f"--directory={directory}"))
    team.add_guest("carl", "Carl Ostrow")
    with Http(team.server) as http:
        for query in "begins=c", "users=carl":
            path = f"/v1/groups/{team.groups['General']}/members?guests=true&{query}"
            assert http.request("GET", path, user=team[login].user).status == status


@pytest.mark.long
def test_the_line_counts_the_guests_that_it_does_not_name(team, chat):
    team.create("ann", "atlas")
    for number in range(7):
        team.add_guest(f"g{number}", f"Guest {number}", "atlas")
    chat.visit("ann", "g0")
    has_tag(chat, ".chat-title", "Guest 0")
    chat.check_screen("guests-direct")
    chat.enter("atlas")
    has_notice(chat, "7 guests can read this room: Guest 0, Guest 1, Guest 2, Guest 3, Guest 4, and 2 others.")
    chat.check_screen("guests-many")


@pytest.mark.long
def test_the_tag_and_the_line_follow_a_conversion(team, chat):
    add_project(team)
    chat.visit("ann", "atlas")
    team.change("bob", guest=True)
    has_tag(chat, ".message-heading", "Bob Stone")
    has_tag(chat, ".member", "Bob Stone")
    chat.reads("2 guests can read this room")
    for login in "bob", "carl":
        team.change(login, guest=False)
    has_notice(chat, "")
    chat.wait("!Array.from(document.querySelectorAll('.role')).some((tag) => tag.textContent === 'Guest')")


@pytest.mark.long
def test_only_moderators_are_offered_guests_and_are_told_what_a_guest_will_read(team, chat, driver):
    add_project(team)
    team.add_guest("molly", "Molly Quinn")
    with closing(driver.open("about:blank")) as window:
        member = RoomChat(window, team).visit("bob", "atlas")
        member.choose("Add people…")
        member.find("[aria-label='Add: mara']")
        assert "molly" not in member.text()
    chat.visit("ann", "atlas")
    open_profile(chat, "carl")
    has_tag(chat, "dialog.profile")
    has_controls(chat, "dialog button", "Send message", "Mute", "Remove from room…", "Block…", "Close")
    chat.check_screen("guests-profile")
    close_dialog(chat)
    chat.choose("Add people…")
    has_tag(chat, ".choices li", "Molly Quinn")
    chat.check_screen("guests-add-people")
    chat.click("[aria-label='Add: molly']")
    chat.reads("The guest will be able to read the room’s whole history")
    chat.check_screen("guests-add-question")
    chat.press("Cancel")
    chat.find("[aria-label='Add: molly']:focus")
    assert "molly" not in team.members("atlas")
    chat.keys("Enter")
    chat.press("Add guest")
    chat.reads("Added")
    assert "molly" in team.members("atlas")


@pytest.mark.long
def test_a_guest_gains_loses_and_leaves_rooms(team, chat):
    team.create("ann", "atlas")
    team.create("ann", "borealis")
    team.add_guest("carl", "Carl Ostrow")
    enter_as_guest(chat).reads("You are a guest. Rooms appear")
    chat.check_screen("guests-empty")
    for room in "atlas", "borealis":
        team.ask("PUT", team.member_path(room, "carl"), {})
    chat.lists("#borealis")
    chat.enter("borealis")
    chat.choose("Leave room…")
    chat.reads("You can return only if a moderator or an admin adds you.")
    chat.confirm()
    chat.is_in("#atlas")
    chat.send("Hello")
    chat.shows("Hello")
    chat.check_screen("guests-own-page")
    team.ask("DELETE", team.member_path("atlas", "carl"))
    chat.reads("You are not a member of this room")
    assert "Hello" not in chat.text() and "Join" not in chat.text()
    chat.reload()
    chat.ready()
    chat.go(team.address)
    chat.reads("You are a guest. Rooms appear")
    assert chat.log() == []


@pytest.mark.long
@pytest.mark.open
def test_a_link_to_a_place_for_everybody_shows_a_guest_only_that_it_is_unavailable(team, chat):
    add_project(team)
    enter_as_guest(chat, place="#stream?room=public").reads("This conversation is not available")
    chat.reads("You cannot post here.")
    assert "stream is off" not in chat.text()
    chat.enter("atlas")
    chat.reads("Every user except guests can join this room")
    chat.choose("Room details")
    chat.reads("Every user except guests can find and join this room.")
    assert chat.log() == []


@pytest.mark.long
def test_a_guest_keeps_the_names_of_former_members_and_recognizes_a_webhooks_bot(team, chat):
    add_project(team)
    team.ask("POST", "/v1/identities", {"login": "builds", "name": "Build Server", "bot": True})
    hook = team.request("root", "POST", "/v1/webhooks", {"name": "builds", "as": "builds", "to": "@atlas"})
    enter_as_guest(chat).receives("Goodbye")
    team.await_subscriptions(1)
    with Http(team.server) as http:
        assert http.request("POST", urlsplit(hook["url"]).path, {"text": "Passed"}).status < 300
    chat.receives("Passed")
    has_tag(chat, ".message-heading", "Build Server", "Bot")
    before = len(team.proxy.log)
    team.proxy.go_down()
    chat.reads("Reconnecting")
    team.proxy.come_back()
    eventually(lambda: any(team["mara"].uuid in request for request, _ in team.proxy.log[before:]), "the page checks the names")
    chat.send("Back")
    chat.shows("Goodbye", "Welcome", "Thanks", "Passed", "Back")
    assert "Mara Keller" in chat.text() and not [line for line in chat.log() if "status of 4" in line]


@pytest.mark.long
@pytest.mark.open
def test_a_converted_users_page_asks_for_the_password_and_then_is_a_guests_page(team, chat):
    team.post("ann", "General", "For staff")
    chat.visit("bob", "General").shows("For staff")
    team.change("bob", guest=True)
    chat.type("dialog [name=password]", team["bob"].secret + "\n")
    chat.reads("You are not a member of this room")
    chat.wait("!document.querySelector(\"[title='Add rooms']\").checkVisibility()")
    chat.wait("[...document.querySelectorAll('#account > button')].find((one) => one.textContent === 'Full name…').hidden")
    assert "For staff" not in chat.text()


@pytest.mark.long
def test_guests_add_no_request_to_another_users_page(team, driver):
    def requests_of_a_visit():
        with observed(driver, team) as page:
            page.visit("ann", "atlas").receives("@Carl Ostrow, welcome")
            sent = traffic(page)[0]
            team.ask("DELETE", team.member_path("atlas", "carl"))
            page.reads("2 members")
            team.ask("PUT", team.member_path("atlas", "carl"), {})
            page.reads("3 members")
            page.enter("carl")
            sent += traffic(page)[0]
        reads = [re.sub(r"\?.*", "", request) for request in sent if request.startswith("GET")]
        return Counter(reads)

    add_project(team)
    team.post("bob", "atlas", "@carl, welcome")
    team.post("carl", "ann", "Hello")
    requests_of_a_visit()  # It marks the messages as read.
    with_guest = requests_of_a_visit()
    team.change("carl", guest=False)
    without = requests_of_a_visit()
    # The status of a guest in a direct conversation does not come from General's members.
    assert list(with_guest - without) == [f"GET /identities/{team['carl'].uuid}/status"]
    assert with_guest.total() <= without.total()


@pytest.mark.long
def test_a_customer_joins_through_a_link_talks_in_two_rooms_and_loses_one(team, chat, driver):
    team.create("ann", "atlas", "root", private=True)
    team.create("ann", "support")
    team.create("ann", "sales")
    team.post("ann", "atlas", "The plan")
    admin = chat.visit("root", "atlas")
    admin.run("location.hash = '#signups?new'")
    for label in "Create guests", "atlas", "support":
        tick(admin, label)
    admin.press("Create link")
    link = urlsplit(admin.wait("document.querySelector('dialog code').textContent"))
    admin.press("Done")

    with closing(driver.open(f"{team.address}#{link.fragment}")) as window:
        customer = RoomChat(window, team)
        customer.reads("You join as a guest")
        customer.log()
        for field, text in ("name", "Carl Ostrow"), ("login", "Control+a"), ("login", "carl"), ("password", "harbour at dawn"):
            customer.run("document.getElementsByName(arguments[0])[0].focus()", field)
            customer.keys(text)
        customer.keys("Enter")
        customer.is_in("#atlas")
        assert customer.run(f"return {LISTED}") == ["#atlas", "#support"]
        customer.send("It looks good")
        customer.shows("The plan", "It looks good")

        admin.press("Chat")
        has_notice(admin, "1 guest can read this room: Carl Ostrow.")
        has_tag(admin, ".message-heading")
        admin.send("Thank you")
        customer.receives("Thank you")
        customer.enter("support")
        customer.send("A question")
        customer.shows("A question")
        assert team.history("ann", "support") == [("carl", "A question")]

        customer.enter("atlas")
        open_profile(admin, "carl")
        admin.press("Remove from room…")
        admin.press("Remove from room")
        has_notice(admin, "")
        admin.send("Only for staff")
        admin.receives("Only for staff")
        customer.reads("You are not a member of this room")
        customer.enter("support")
        customer.lists("#atlas", False)
        customer.type(".chat-header [type=search]", "plan\n")
        customer.reads("No messages")
        assert customer.log() == []


# --- the admin's pages ---


def open_user(chat, login):
    chat.run("location.hash = arguments[0]", f"#people?open={chat.team[login].uuid}")
    chat.wait("document.querySelector('.admin aside h2').textContent.endsWith(a[0])", login)


def identity(team, login):
    return team.ask("GET", f"/v1/identities?login={login}&groups=true")


@pytest.mark.long
def test_an_admin_creates_a_guest_and_manages_the_rooms(team, chat):
    team.create("ann", "atlas", private=True)
    chat.visit("root", "7b").press("Users")
    chat.press("Add user")
    chat.type("dialog [name=login]", "carl")
    chat.click("dialog [name=guest]")
    chat.find("dialog [name=admin]:disabled")
    check_screen(chat, "guests-create")
    chat.press("Create user")
    chat.wait("!document.querySelector('dialog [name=login]') && document.querySelector('dialog')")
    close_dialog(chat)
    assert identity(team, "carl")["guest"]

    chat.reads("No user rooms yet.")
    chat.type(".joined-rooms input", "atl")
    chat.click("[aria-label='Add: atlas']")
    chat.reads("whole history")
    chat.press("Add guest")
    chat.find("[aria-label='Remove…: atlas']")
    assert "carl" in team.members("atlas")
    check_screen(chat, "guests-user", whole=True)
    chat.click("[aria-label='Remove…: atlas']")
    chat.confirm()
    chat.reads("No user rooms yet.")
    assert "carl" not in team.members("atlas")

    chat.type("[data-filter=status]", "Guests")
    chat.wait("Array.from(document.querySelectorAll('.who'), (one) => one.querySelector('.mark').textContent).join() === 'guest'")
    chat.run("const create = URL.createObjectURL; URL.createObjectURL = (blob) => create(window.exported = blob)")
    chat.press("Export")
    chat.reads("Saved people.csv")
    heading, row = (line.split(",") for line in chat.run("return exported.text()").splitlines())
    assert row[heading.index('"guest"')] == '"yes"'


@pytest.mark.long
def test_an_admin_converts_a_user_in_both_directions(team, chat):
    team.create("ann", "atlas", private=True)
    chat.visit("root", "7b")
    open_user(chat, "ann")
    tick(chat, "Guest")
    for text in "signed out everywhere", "all moderator roles", "keeps these rooms: atlas", "applications: 7b, 10a":
        chat.reads(text)
    check_screen(chat, "guests-convert")
    close_dialog(chat)
    assert "guest" not in identity(team, "ann")
    tick(chat, "Guest")
    chat.confirm()
    chat.find("[aria-label='Remove…: atlas']")
    assert identity(team, "ann")["guest"] and team.members("atlas") == {"ann": []}

    tick(chat, "Guest")
    chat.reads("gains General, the open rooms, the list of users and the applications that admit everyone")
    chat.confirm()
    chat.reads("ann is no longer a guest")
    assert "guest" not in identity(team, "ann")
    chat.wait("document.querySelector('.joined-rooms').hidden")
    for text in "Account limited to guest access", "Guest limits removed":
        chat.wait("document.querySelector('.admin aside').textContent.includes(a[0])", text)


@pytest.mark.long
def test_adding_a_guest_to_a_group_names_its_applications(team, chat):
    team.request("root", "POST", "/v1/apps",
                 {"name": "gitea", "redirect_uris": ["https://git.example.org/cb"], "groups": ["7b", "10a"]})
    team.add_guest("carl", "Carl Ostrow")
    team.add_group("ops")

    def confirm(applications):
        chat.reads("can read its room, see its members")
        chat.reads(applications)
        chat.press("Add guest")

    chat.visit("root", "7b")
    open_user(chat, "carl")
    tick(chat, "7b")
    chat.reads("Add carl to 7b?")
    check_screen(chat, "guests-group")
    confirm("its applications: gitea")
    chat.reads("carl is now in 7b")

    chat.click("[aria-label='Select carl']")
    chat.press("Add to group…")
    chat.type("dialog select", "ops")
    chat.press("Add to group")
    confirm("The group has no applications.")
    chat.reads("1 user added to ops")

    chat.run("location.hash = arguments[0]", f"#groups?open={team.groups['10a']}")
    chat.type("[aria-label='Add member'] input", "carl")
    chat.click("[aria-label='Add: carl']")
    confirm("its applications: gitea")
    chat.click("[aria-label='Actions: carl']")
    has_controls(chat, ".menu:popover-open button", "Mute", "Remove…")
    assert sorted(identity(team, "carl")["groups"]) == ["10a", "7b", "ops"]

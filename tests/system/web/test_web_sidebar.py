"""The sidebar of a user with many rooms, in Chromium: favourites, folded sections, the markers at its edges, and the keyboard."""

import pytest
from herald_harness import eventually
from herald_harness.cluster import Cluster, needs_etcd
from herald_harness.cluster_admin import upgrade
from herald_harness.habits_page import chat, device, has_mark, post_read
from herald_harness.later import later
from herald_harness.page_traffic import observed, set_topic, traffic
from herald_harness.user_room_page import RoomTeam, driver, team

__all__ = ["chat", "driver", "team"]

ABOVE, BELOW = ".sidebar-edge.above", ".sidebar-edge.below"
# `changed` collects the names of the rows in which anything changes, and "other" for the rest of the lists.
RECORD_CHANGES = """window.changed = new Set();
    new MutationObserver((records) => records.forEach(({ target, addedNodes, removedNodes }) => {
        for (const node of target.matches('ul') ? [...addedNodes, ...removedNodes] : [target])
            changed.add(node.closest('li')?.querySelector('.room-name').textContent ?? 'other');
    })).observe(document.querySelector('.sidebar-lists'),
                { subtree: true, childList: true, attributeFilter: ['class', 'href'] });"""


def heading(section):
    return f".sidebar-{section} h2 button"


def has_rows(chat, section, *titles):
    chat.wait("Array.from(document.querySelectorAll(`.sidebar-${a[0]} .room-name`), (one) => one.textContent).join() === a[1]",
              section, ",".join(titles))


def has_markers(chat, above="", below=""):
    chat.wait("Array.from(document.querySelectorAll('.sidebar-edge'), (one) => one.checkVisibility() ? one.innerText : '')"
              ".join() === a[0]", f"{above},{below}")


def shows_row(chat, selector):
    """Waits until the row is in sight, and no marker covers it."""
    chat.wait("""((row, { x, y, width, height } = row.getBoundingClientRect()) =>
        row.contains(document.elementFromPoint(x + width / 2, y + height / 2)))(document.querySelector(a[0]))""", selector)


def has_focus(chat, selector):
    chat.wait("document.activeElement.matches(a[0])", selector)


def favor(team, room, favorite=True):
    team.request("ann", "PUT", f"/v1/read?{team.query(room)}", {"favorite": favorite})


def favorites(team):
    return [one["name"] for one in team.request("ann", "GET", "/v1/read")["rooms"] if one.get("favorite")]


def create_rooms(team, count):
    for number in range(count):
        team.groups[f"room{number}"] = team.ask("POST", "/v1/rooms", {"name": f"room{number}"})["uuid"]
        for login in "ann", "bob":
            team.ask("PUT", team.member_path(f"room{number}", login), {})


def test_favourites_come_first_and_follow_other_devices(team, chat):
    favor(team, "bob")
    chat.visit("ann", "7b").choose_in_sidebar("10a", "Add to favourites")
    has_rows(chat, "favorites", "10a", "Bob Stone")
    has_rows(chat, "rooms", "General", "7b")
    chat.wait("document.querySelector('.sidebar .room-name').textContent === '10a'")
    eventually(lambda: favorites(team) == ["10a", "Bob Stone"], "both favourites")
    favor(team, "mara")
    favor(team, "10a", False)
    has_rows(chat, "favorites", "Bob Stone", "Mara Keller")
    has_rows(chat, "rooms", "General", "7b", "10a")


@pytest.mark.long
def test_the_room_menu_sets_a_favourite_that_reaches_a_second_browser_also_after_an_interruption(driver, team, chat):
    chat.visit("ann", "7b")
    with device(driver, team) as other:
        other.visit("ann", "7b").choose("Add to favourites")
        has_rows(chat, "favorites", "7b")
        with chat.disconnected():
            favor(team, "General")
        has_rows(chat, "favorites", "General", "7b")
        chat.offers({"Remove from favourites"}, {"Add to favourites"})
        chat.choose("Remove from favourites")
        has_rows(other, "favorites", "General")
    favor(team, "General", False)
    chat.wait("!document.body.innerText.includes('Favourites')")


@pytest.mark.long
def test_a_favourite_waits_for_the_server_also_across_a_reload(team, chat):
    chat.visit("ann", "7b")
    team.proxy.rule = lambda request: "502" if request.startswith("PUT") else "pass"
    chat.choose("Add to favourites")
    has_rows(chat, "favorites", "7b")
    chat.reload()
    has_rows(chat, "favorites", "7b")
    assert favorites(team) == []
    team.proxy.rule = lambda request: "pass"
    eventually(lambda: favorites(team) == ["7b"], "the favourite")


@pytest.mark.long
@needs_etcd
def test_a_favourite_that_an_older_node_prevents_is_reported_and_holds_up_no_other_change(start, driver, tmp_path, monkeypatch):
    program, cluster = later(tmp_path / "later"), Cluster.of_three(start, tmp_path)
    monkeypatch.setenv("HERALDD", str(program))
    upgrade(cluster, 0)
    team = RoomTeam(cluster.members[0])
    message, = post_read(team, "7b", "one")
    with device(driver, team) as chat:
        chat.visit("ann", "7b").choose("Add to favourites")
        chat.reads("Not saved: The server cannot do this at the moment.")
        has_rows(chat, "favorites")
        chat.act("one", "Mark as unread")
        has_mark(team, "7b", message)


@pytest.mark.long
def test_a_folded_section_keeps_its_unread_and_open_conversations_also_after_a_reload(team, chat):
    create_rooms(team, 3)
    for room in "room0", "room1", "room2":
        post_read(team, room, "old")
    team.request("ann", "PUT", "/v1/notify?to=@room2", {"notify": "none"})
    post_read(team, "bob", "old")
    chat.visit("ann", "room0").write("unsent")
    for room in "room1", "room2":
        chat.enter(room)
    chat.enter("7b")
    for section in "rooms", "direct":
        chat.click(heading(section))
    has_rows(chat, "rooms", "7b", "#room0")
    has_rows(chat, "direct")
    for room in "room2", "10a", "ann":
        team.post("bob", room, "new")
    for _ in range(2):
        has_rows(chat, "rooms", "7b", "10a", "#room0")
        has_rows(chat, "direct", "Bob Stone")
        chat.reload()
    chat.ready().keys("Alt+Down")
    chat.shows("new")
    has_rows(chat, "rooms", "10a", "#room0")
    chat.keys("Control+k")
    chat.wait("document.querySelector('.finder').innerText.includes('General')")
    chat.press("Cancel")
    chat.click(f"{heading('rooms')}[aria-expanded=false]")
    has_rows(chat, "rooms", "General", "7b", "10a", "#room0", "#room1", "#room2")


@pytest.mark.long
def test_the_page_starts_in_the_last_room_although_its_section_is_folded(team, chat):
    chat.visit("ann", "10a").click(heading("rooms"))
    chat.go("about:blank")
    chat.go(team.address)
    chat.is_in("10a")


def test_a_marker_at_the_edge_leads_to_a_direct_message_that_is_out_of_sight(team, chat):
    chat.look(1440, 330)
    chat.visit("ann", "General")
    team.post("bob", "ann", "Do you have a minute?")
    has_markers(chat, below="Unread direct messages")
    chat.click(BELOW)
    shows_row(chat, chat.entry("bob"))
    has_markers(chat)
    chat.keys("Enter")
    chat.shows("Do you have a minute?")


@pytest.mark.long
def test_the_markers_prefer_mentions_ignore_silent_rooms_and_follow_scrolling_and_the_window(team, chat):
    create_rooms(team, 40)
    team.request("ann", "PUT", "/v1/notify?to=@room39", {"notify": "none"})
    chat.look(1440, 500)
    chat.visit("ann", "General")
    team.post("bob", "room39", "silent")
    chat.find(f"{chat.entry('room39')} .count")
    has_markers(chat)
    team.post("bob", "room15", "plain")
    has_markers(chat, below="More unread messages")
    team.post("bob", "room30", "Hello @ann")
    has_markers(chat, below="Unread mentions")
    chat.click(BELOW)
    shows_row(chat, chat.entry("room30"))
    has_markers(chat, above="More unread messages")
    chat.click(ABOVE)
    shows_row(chat, chat.entry("room15"))
    has_markers(chat, below="Unread mentions")
    chat.look(1440, 2000)
    has_markers(chat)
    chat.look(1440, 500)
    chat.keys("Control+k", "room30", "Enter")
    shows_row(chat, f"{chat.entry('room30')}[aria-current]")
    has_markers(chat, above="More unread messages")
    post_read(team, "room15", "read on another device")
    has_markers(chat)


@pytest.mark.long
def test_an_event_changes_one_row_and_causes_no_request(driver, team):
    post_read(team, "bob", "first")
    team.post("ann", "mara", "second")
    favor(team, "General")
    events = [(lambda: team.post("bob", "10a", "news"), "10a", ".sidebar-rooms .count"),
              (lambda: team.post("bob", "ann", "third"), "Bob Stone", ".sidebar-direct li:first-child .count"),
              (lambda: favor(team, "10a"), "10a", ".sidebar-favorites .count"),
              (lambda: favor(team, "10a", False), "10a", ".sidebar-rooms .count")]
    with observed(driver, team) as page:
        page.visit("ann", "7b")
        team.await_subscriptions(1)
        set_topic(team, page, "7b", "Subscribed")
        for event, title, result in events:
            traffic(page)
            page.run(RECORD_CHANGES)
            event()
            page.find(result)
            assert (page.run("return [...changed]"), traffic(page)[0]) == ([title], [])


@pytest.mark.long
def test_the_keyboard_moves_through_the_list_folds_it_and_keeps_its_place(team, chat):
    create_rooms(team, 30)
    team.post("bob", "ann", "hello")
    chat.look(1440, 500)
    chat.visit("ann", "7b").run("document.querySelector('.sidebar-find').focus()")
    chat.reach(".sidebar [aria-current]")
    chat.keys("Down", "Tab", "Enter", "Down", "Enter")
    has_rows(chat, "favorites", "10a")
    has_focus(chat, f".sidebar-favorites {chat.entry('10a').split()[1]}")
    chat.keys("Up", "Space")
    has_rows(chat, "favorites")
    chat.keys("Down")
    has_focus(chat, heading("rooms"))
    chat.keys("Home", "Enter", "Down")
    has_focus(chat, chat.entry("10a"))
    chat.reach(BELOW, "Shift+Tab")
    chat.keys("Enter")
    has_focus(chat, chat.entry("bob"))
    chat.keys("Up", "Enter", "Up")
    shows_row(chat, f"{chat.entry('room29')}:focus")
    chat.keys("Down", "Down")
    has_focus(chat, chat.entry("bob"))
    post_read(team, "bob", "read on another device")
    has_focus(chat, heading("direct"))
    chat.keys("Home", "Down", "Enter")
    chat.is_in("10a")


@pytest.mark.long
def test_browse_rooms_is_a_row_until_the_user_has_joined_an_open_room(team, chat):
    team.create("bob", "lunch")
    team.create("bob", "secret", "ann", private=True)
    team.create("bob", "game", "ann", temporary=True)
    chat.visit("ann", "7b").click(".sidebar-browse")
    chat.press("Join")
    chat.is_in("#lunch")
    chat.wait("!document.querySelector('.sidebar-browse').checkVisibility()")


@pytest.mark.long
@pytest.mark.parametrize("count", [5, 150])
def test_the_sidebar_fits_and_is_accessible(team, chat, count):
    create_rooms(team, count - 3 if count > 5 else 0)
    for name in ("plans", "budget-2027") if count == 5 else ():
        team.create("bob", name, "ann", private=True)
    for room in "7b", "mara":
        favor(team, room)
    team.post("bob", "7b", "Good morning.")
    team.post("bob", "10a", "Good morning, @ann.")
    team.post("bob", "ann", "Do you have a minute?")
    for number in range(3, count - 3, 7):
        team.post("bob", f"room{number}", "The build is green again.")
    chat.visit("ann", "General" if count == 5 else "room70").find(f"{chat.entry('10a')} .urgent")
    has_markers(chat, *["Unread mentions", "Unread direct messages"] * (count > 5))
    chat.check_screen(f"sidebar-{count}", [(1440, 900)])
    chat.look(360, 640)
    chat.click(".chat-menu")
    shows_row(chat, ".sidebar [aria-current]")
    chat.check_screen(f"sidebar-{count}", [(360, 640)])
    chat.keys("Home", "Down", "Down", "Down", "Space")
    chat.find(f"{heading('rooms')}[aria-expanded=false]")
    chat.check_screen(f"sidebar-{count}-folded", [(360, 640)])


@pytest.mark.long
def test_a_double_click_in_a_folded_section_does_not_open_the_row_that_moves_under_the_pointer(team, chat):
    for room in "7b", "10a":
        team.post("bob", room, f"new in {room}")
    chat.visit("ann", "General").click(heading("rooms"))
    has_rows(chat, "rooms", "General", "7b", "10a")
    box = chat.wait("document.querySelector(a[0]).getBoundingClientRect().toJSON()", chat.entry("7b"))
    for count in 1, 2:
        for kind in "mousePressed", "mouseReleased":
            chat.tell("Input.dispatchMouseEvent", type=kind, button="left", clickCount=count, x=box["x"] + 40, y=box["y"] + 9)
        has_rows(chat, "rooms", "7b", "10a")
    assert team.key("7b") in chat.run("return location.hash")
    chat.counts(_10a=1)


@pytest.mark.long
def test_go_to_ranks_unread_conversations_as_the_sidebar_does(team, chat):
    team.request("ann", "PUT", f"/v1/notify?{team.query('7b')}", {"notify": "none"})
    for room in "7b", "10a", "ann":
        team.post("bob", room, "new")
    chat.visit("ann", "General")
    has_rows(chat, "direct", "Bob Stone")
    chat.keys("Control+k")
    chat.find(".finder [role=option]")
    options = chat.run("return Array.from(document.querySelectorAll('.finder [role=option]'), (one) => one.textContent)")
    order = ["Bob Stone", "10a", "General", "7b"]
    assert [name for option in options for name in order if name in option] == order

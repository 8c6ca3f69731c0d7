"""The filters of the search field, their hints, and the files of a result, in Chromium."""

import datetime
import zoneinfo

import pytest
from herald_harness.chat_files import image_hint, png, team
from herald_harness.search_page import FIELD, lists, search
from herald_harness.user_room_page import chat, driver

__all__ = ["chat", "driver", "team"]

CHOICES = "[...document.querySelectorAll('.search-others button')].map((one) => one.textContent).sort().join()"
HINTS = "[...document.querySelectorAll('.search [role=option] b')].map((one) => one.textContent).join(' ')"
FILES = "[...document.querySelectorAll('.search-files > *')].map((one) => one.textContent).join()"
ALL_HINTS = "from: in: in:@ has:file before: after:"


def status(chat):
    return chat.run("return document.querySelector('.search-status').textContent")


def test_filters_select_a_room_and_files_with_or_without_words(team, chat):
    team.create("bob", "venue", "ann", private=True)
    team.post("bob", "venue", "budget venue")
    team.share("bob", "budget 7b", team.files("bob").upload(b"1", "Offer-2027.pdf"))
    chat.visit("ann", "10a")
    assert search(chat, "budget in:#venue") == ["budget venue"]
    assert search(chat, "has:file") == ["budget 7b"]
    chat.wait(f"{FILES} === 'Offer-2027.pdf'")


@pytest.mark.long
def test_in_names_rooms_and_direct_conversations(team, chat):
    for name in "lunch", "lunch club", "summer-party":
        team.create("bob", name, "ann")
    team.create("bob", "secret", private=True)
    for room in "lunch", "lunch club", "summer-party", "secret", "7b", "General":
        team.post("bob", room, f"club plan {room}")
    team.post("bob", "ann", "stone plan")
    team.post("ann", "bob", "my plan")
    chat.visit("ann", "10a")
    for room, texts in {
        "lunch": ["in:lunch", "plan IN:#Lunch", "club in:lunch", 'in:"lunch" club', "from:bob in:lunch plan"],
        "lunch club": ["in:lunch club", "in:#lunch club plan", 'in:"#lunch club"', 'in:#"lunch club"'],
        "summer-party": ["in:sum", "in:party"], "7b": ["in:7b", "in:#7b"], "General": ["in:general", "in:#general"],
    }.items():
        for text in texts:
            assert search(chat, text) == [f"club plan {room}"], text
    for text in "in:@bob", "in:Bob Stone", "plan in:@Bob", "in:@sto":
        assert search(chat, text) == ["my plan", "stone plan"], text
    assert search(chat, "in:@bob stone") == search(chat, "in:@bob from:bob") == ["stone plan"]
    for text in "in:secret", "in:@mara", "in:@lunch":
        assert f"None of your conversations matches “{text}”" in search(chat, f"plan {text}")
    assert "only one “in:”" in search(chat, "in:lunch in:7b")

    assert len(search(chat, "plan")) == 7
    chat.click(".chat-panel .tick input")
    chat.reads("No messages match")
    assert search(chat, "plan in:7b") == ["club plan 7b"]
    chat.wait("document.querySelector('.chat-panel .tick').hidden")


@pytest.mark.long
def test_in_me_searches_the_users_notes_and_no_room_that_starts_like_it(team, chat):
    team.create("ann", "meetings")
    team.post("ann", "meetings", "plan of the room")
    chat.visit("ann", "7b")
    assert "None of your conversations matches “in:me”" in search(chat, "plan in:me")
    team.post("ann", "ann", "my plan")
    chat.wait("document.querySelector('.sidebar a[href*=with]')")
    assert search(chat, "in:me") == ["my plan"]
    assert search(chat, "in:#me") == ["plan of the room"]


@pytest.mark.long
def test_an_ambiguous_name_offers_choices_that_keep_the_other_filters(team, chat):
    team.add_group("design", "ann", "bob")
    team.share("bob", "poster of the group", team.files("bob").upload(b"1"), room="design")
    team.post("bob", "design", "poster without a file")
    team.create("bob", "design", "ann")
    team.share("bob", "poster of the room", team.files("bob").upload(b"1"), room="design")
    team.post("bob", "design", "poster without a file")
    chat.visit("ann", "7b")
    for label, text in ("In design", "poster of the group"), ("In #design", "poster of the room"):
        assert "Several conversations" in search(chat, "in:design has:file poster")
        chat.wait(f"{CHOICES} === 'In #design,In design'")
        chat.check_screen("search-choices")
        chat.press(label)
        lists(chat, text)
    search(chat, "Bob Stone in:#design has:file")
    chat.press("From Bob Stone (@bob)")
    lists(chat, "poster of the room")


@pytest.mark.long
@pytest.mark.parametrize("zone", ["Pacific/Kiritimati", "Pacific/Pago_Pago"])  # These zones never have the same date.
def test_dates_are_days_in_the_time_zone_of_the_browser_and_exclude_that_day(team, chat, zone):
    first = team.post("bob", "7b", "first")["id"]
    last = team.post("bob", "7b", "last")["id"]
    began, ended = (datetime.datetime.fromtimestamp(one / 1e6, zoneinfo.ZoneInfo(zone)).date() for one in (first, last))
    day = datetime.timedelta(days=1)
    chat.tell("Emulation.setTimezoneOverride", timezoneId=zone)
    chat.visit("ann", "7b")
    for text in (f"after:{began - day}", f"before:{ended + day}", f"st after:{began - day} before:{ended + day} in:7b",
                 "after:1900-01-01 before:9999-12-31"):
        assert search(chat, text) == ["last", "first"], text
    for text in (f"after:{ended}", f"before:{began}", f"before:{began} before:{ended + day}", "before:1900-01-01",
                 "after:today", "before:Yesterday"):
        assert "No messages match" in search(chat, text), text


@pytest.mark.long
def test_the_status_names_a_filter_that_is_not_understood(team, chat):
    team.post("bob", "7b", "error:timeout at https://example.org, 12:30", "Note: log in:there")
    chat.visit("ann", "7b")
    for text in "has:link", "before:soon", "after:2027-02-30", "after:2027-1-5", "before:2027":
        assert f"“{text}”" in search(chat, f"error {text}")
    assert "leave out the space" in search(chat, "error in: 7b")
    for text in "is:saved", "-in:7b":
        assert f"“{text}” is not a filter" in search(chat, f"error {text}")
    assert len(search(chat, "error:timeout")) == 1 and "“error:timeout” is not a filter" in status(chat)
    for text in "https://example.org", "12:30", "Note: log", '"log in:there"':
        assert len(search(chat, text)) == 1 and status(chat) == "1 result", text


@pytest.mark.long
def test_a_refused_search_shows_the_reason_and_can_be_repeated(team, chat):
    team.share("bob", "offer", team.files("bob").upload(b"1"))
    chat.visit("ann", "7b").run("""const real = fetch;
        window.fetch = (address, how) => {
            if (!address.includes("files=true")) return real(address, how);
            window.fetch = real;
            const headers = { "Content-Type": "application/problem+json" };
            return Promise.resolve(new Response(JSON.stringify(arguments[0]), { status: 400, headers }));
        };""", {"code": "invalid", "detail": "The search was refused."})
    assert "The search was refused." in search(chat, "has:file")
    chat.press("Try again")
    lists(chat, "offer")


@pytest.mark.long
def test_a_result_names_its_files_without_previews_and_follows_their_deletion(team, chat):
    bob = team.files("bob")
    offer, photo, preview = bob.upload(b"1", "Offer-2027.pdf"), bob.upload(png(8, 8), "<b>\u202e.png"), bob.upload(png(2, 2))
    hints = [{"type": "Document", "name": "Offer-2027.pdf", "url": f"/v1/files/{offer}"}, image_hint(photo, preview)]
    team.share("bob", "Here it is", offer, photo, preview, hints=hints)
    chat.visit("ann", "10a")
    assert search(chat, "offer-2027") == ["Here it is"]
    chat.wait(f"{FILES} === 'Offer-2027.pdf,<b>\ufffd.png'")
    chat.wait("document.querySelector('.search-files mark').textContent === 'Offer-2027'")
    chat.check_screen("search-files")
    for file in photo, preview:
        bob.delete(file)
    chat.wait(f"{FILES} === 'Offer-2027.pdf'")


@pytest.mark.open
@pytest.mark.long
def test_hints_name_the_filters_and_complete_them(team, chat):
    team.create("bob", "lunch club", "ann")
    team.share("bob", "menu", team.files("bob").upload(b"1"), room="lunch club")
    team.post("bob", "lunch club", "no file")
    chat.visit("ann", "7b").find(".member")
    assert not chat.run("return performance.getEntriesByType('resource').some(({ name }) => name.includes('chat_search'))")
    chat.reach(FIELD, "Shift+Tab")
    chat.wait(f"{HINTS} === a[0]", ALL_HINTS)
    chat.check_screen("search-hints")
    chat.keys("Escape")
    chat.wait(f"{HINTS} === ''")
    chat.keys("Down")
    chat.wait(f"{HINTS} === a[0]", ALL_HINTS)
    chat.keys("Down", "Down", "Enter", "lu")
    chat.wait(f"{HINTS} === '#lunch club'")
    chat.keys("Down", "Enter", "ha")
    chat.wait(f"{HINTS} === 'has:file'")
    chat.click(".search [role=option]")
    chat.wait("document.activeElement.value === a[0]", 'in:"#lunch club" has:file ')
    chat.click(FIELD)
    chat.wait(f"{HINTS} === a[0]", ALL_HINTS)
    chat.keys("Enter")
    lists(chat, "menu")
    chat.wait(f"{HINTS} === ''")

    chat.enter("public")
    chat.click(FIELD)
    chat.keys("in")
    assert chat.run(f"return {HINTS}") == ""


@pytest.mark.long
def test_a_phone_keeps_the_text_of_a_search_when_its_results_close(team, chat):
    team.post("bob", "7b", "lunch")
    chat.visit("ann", "7b").look(360, 700)
    for text in "lunch after:soon", "lunch":
        search(chat, text)
        chat.click("[aria-label='Close search results']")
        chat.wait("document.querySelector('.chat-panel').hidden && document.querySelector(a[0]).value === a[1]", FIELD, text)
        assert chat.run("return document.querySelector(arguments[0]).selectionStart", FIELD) == 0


@pytest.mark.long
def test_the_restriction_to_a_room_ends_in_the_next_room(team, chat):
    team.post("bob", "7b", "lunch here")
    team.post("bob", "General", "lunch there")
    search(chat.visit("ann", "7b"), "lunch")
    chat.click(".chat-panel .tick input")
    lists(chat, "lunch here")
    assert search(chat, "lunch") == ["lunch here"]
    chat.enter("10a")
    assert search(chat, "lunch") == ["lunch there", "lunch here"]


@pytest.mark.long
def test_a_word_that_is_taken_for_a_surname_is_shown_and_can_be_searched_for(team, chat):
    team.post("bob", "7b", "a stone wall", "a brick wall")
    assert search(chat.visit("ann", "7b"), "from:bob stone wall in:7b") == ["a brick wall", "a stone wall"]
    chat.wait("document.querySelector(a[0]).value === a[1]", FIELD, 'from:"bob stone" wall in:7b')
    chat.press("“stone wall” from Bob Stone (@bob)")
    lists(chat, "a stone wall")

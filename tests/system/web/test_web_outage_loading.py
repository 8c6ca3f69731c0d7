"""The parts of the chat that load on demand, when their first use falls into an outage, in Chromium."""

import pytest
from herald_harness import eventually
from herald_harness.chat_files import CARDS, TRAY, png, team, window
from herald_harness.outage_page import chat, summary
from herald_harness.search_page import lists

__all__ = ["chat", "team", "window"]
pytestmark = pytest.mark.long

EARLY = "Array.from(document.querySelectorAll('.composer .early-files bdi'), (one) => one.textContent)"


def test_a_first_file_waits_for_the_code_that_uploads_it(team, chat):
    chat.connect()
    with chat.outage():
        chat.pick({"wrong.txt": b"x"})
        chat.click("[aria-label='Remove wrong.txt']")
        chat.pick({"photo.png": png(30, 30)})
        chat.lists_names(EARLY, "photo.png")
        assert chat.warns_before_leaving()
        chat.check_screen("early-files")
    chat.has_uploaded("photo.png")
    chat.lists_names(EARLY)
    team.share("bob", "Mine", team.files("bob").upload(b"x", "notes.txt"))
    chat.lists_names(CARDS, "notes.txt")


def test_a_cancelled_message_returns_a_first_file_to_the_field(team, chat):
    chat.connect()
    with chat.outage():
        chat.pick({"a.txt": b"a"})
        chat.send("Too early")
        chat.wait("document.querySelector('.message-status').checkVisibility({ visibilityProperty: true })")
        chat.press("Cancel")
        chat.lists_names(EARLY, "a.txt")
    chat.has_uploaded("a.txt")
    chat.send()
    assert summary(team.messages(1)[0]) == "Too early a.txt"
    chat.lists_names(TRAY)


def test_full_names_and_emoji_codes_are_converted_in_messages_from_an_outage_and_after_it(team, chat):
    chat.connect()
    with chat.outage():
        for text in "Thanks @Bob Stone", "Done :tada:":
            chat.send(text)
            chat.wait("!document.querySelector('.composer textarea').value")
    team.messages(2)
    chat.send("Again @Bob Stone :tada:")
    assert list(map(summary, team.messages(3))) == ["Thanks @bob", "Done 🎉", "Again @bob 🎉"]


def test_a_search_from_an_outage_runs_afterwards(team, chat):
    team.post("bob", "7b", "lunch")
    chat.connect()
    with chat.outage():
        chat.type(".chat [type=search]", "lunch\ue007")
        eventually(lambda: team.proxy.count("GET /web/chat_search."), "an attempt to load the search")
    lists(chat, "lunch")


@pytest.mark.parametrize("file", ["chat_picker.", "chat_popup.js", "chat_popup.css", "chat_emoji_data.", "chat_emoji_de."])
def test_a_dialog_opens_once_each_of_its_files_has_arrived(team, chat, file):
    stem, _, extension = file.partition(".")
    chat.prefer_language("de")
    try:
        chat.visit("ann", "7b")
        team.proxy.rule = lambda request: "502" if f"/{stem}." in request and request.endswith(extension) else "pass"
        chat.click("[title='Emoji einfügen']")
        chat.reads("Der Server antwortet nicht.")
        team.proxy.come_back()
        chat.click("[title='Emoji einfügen']")
        chat.type(".emoji-picker input", "Herz")
        chat.wait("document.querySelector('.emoji-grid button').title === 'rotes Herz'")
        assert chat.run("return getComputedStyle(document.querySelector('.emoji-grid')).display") == "grid"
    finally:
        chat.prefer_language("en-US")


def test_colours_joins_and_the_list_of_threads_load_after_a_failure(team, chat):
    team.create("bob", "lunch", "ann")
    team.post("bob", "lunch", "```js\nconst a = 1;\n```")
    files = ["prism.", "chat_joins.", "chat_thread_list."]
    team.proxy.rule = lambda request: "502" if any(file in request for file in files) else "pass"
    chat.connect("lunch")
    eventually(lambda: team.proxy.count("GET /web/prism.") and team.proxy.count("GET /web/chat_joins."), "both attempts")
    del files[:2]
    chat.find(".t-keyword")
    chat.find(".join")
    chat.run("location.hash = 'stream?threads'")
    eventually(lambda: team.proxy.count("GET /web/chat_thread_list."), "an attempt")
    files.clear()
    chat.find(".thread-list")


def test_go_to_finds_open_rooms_after_a_failure(team, chat):
    team.create("bob", "lunch")
    chat.connect()
    with chat.outage():
        chat.keys("Control+k")
        chat.type(".finder input", "lun")
        eventually(lambda: team.proxy.count("GET /web/chat_finder."), "an attempt")
    chat.wait("document.querySelector('.finder [role=option]').innerText.includes('lunch')")


def test_the_offer_to_join_a_room_appears_after_a_failure(team, chat):
    team.create("bob", "lunch")
    team.proxy.fail_once("GET /web/chat_room_browser.", "502")
    chat.visit("ann", "lunch").find(".chat-unavailable button")


def test_a_file_that_the_server_no_longer_has_asks_for_a_reload(team, chat):
    chat.connect()
    team.proxy.rule = lambda request: "404" if "/web/" in request else "pass"
    chat.pick({"notes.txt": b"x"})
    chat.reads("Reload the page to attach files.")
    chat.lists_names(EARLY)


def test_a_first_picture_keeps_its_place_among_the_messages_of_an_outage(team, chat):
    chat.connect()
    with chat.outage():
        chat.send("Look")
        chat.pick({"photo.png": png(30, 30)})
        for text in "", "See the photo above", "Bye":
            chat.send(text)
        chat.wait("document.querySelectorAll('.pending').length === 4")
    assert list(map(summary, team.messages(4))) == ["Look", "photo.png", "See the photo above", "Bye"]


def test_a_message_whose_upload_code_is_gone_fails_again_at_a_retry_and_can_be_discarded(team, chat):
    chat.connect()
    team.proxy.go_down()
    chat.pick({"a.txt": b"a"})
    chat.send("With file")
    chat.find(".pending")
    team.proxy.rule = lambda request: "404" if "/web/" in request else "pass"
    chat.run("dispatchEvent(new Event('online'))")
    chat.reads("Retry")
    chat.run("document.querySelector('#toasts').replaceChildren()")
    chat.press("Retry")
    chat.send("Later")
    chat.wait("document.querySelectorAll('.pending').length === 2")
    chat.press("Discard")
    assert list(map(summary, team.messages(1))) == ["Later"]


def test_a_style_sheet_applies_before_any_caller_continues_also_after_a_failure(team, chat):
    chat.connect()
    results = chat.ask("POST", "/execute/async", {"args": [], "script": """const [done] = arguments;
        import('./web/dom.js').then(async ({ loadStyles }) => {
            const load = () => loadStyles('./servers.css').then(
                () => [...document.styleSheets].some(({ href }) => href?.endsWith('/servers.css')), () => 'failed');
            document.head.append = (link) => {
                delete document.head.append;
                // The browser refuses a file with the wrong checksum.
                document.head.append(Object.assign(link, { integrity: `sha256-${'A'.repeat(43)}=` }));
            };
            done([await Promise.all([load(), load()]), await Promise.all([load(), load()])]);
        });"""})
    assert results == [["failed", "failed"], [True, True]]


def test_the_joins_of_a_room_are_requested_again_only_while_it_is_open(team, chat):
    team.create("bob", "lunch", "ann")
    team.proxy.rule = lambda request: "502" if "/joins" in request else "pass"
    chat.connect("lunch")

    def attempts():
        return sum("/joins" in request for request, _ in team.proxy.log)
    eventually(lambda: attempts() > 1, "a second attempt")
    chat.enter("7b")
    before = attempts()
    for text in "One", "Two":
        team.proxy.cut_streams()
        team.post("bob", "7b", text)
        chat.receives(text)
    assert attempts() <= before + 1, "only a request that had already started may follow"
    team.proxy.come_back()
    chat.enter("lunch")
    chat.find(".join")

"""Text that a user types or pastes keeps its meaning, and reaches the intended users, in Chromium."""

import threading

import pytest
from herald_harness.chat_files import chat, png, team, window
from herald_harness.chat_page import FIELD
from herald_harness.clock import patience

__all__ = ["chat", "team", "window"]


@pytest.mark.long
def test_the_markers_of_lists_and_quotes_are_shown_copied_and_quoted(team, chat):
    lines = ["+ 5", "- 350 EUR", "25. November", "30) Dezember, with enough words for a second line on a phone", "  * 1970",
             "> 5 kg", "< 9 kg"]
    team.post("bob", "7b", "\n".join(lines))
    chat.visit("ann", "7b").act("350", "Quote")
    chat.send("Thanks")
    chat.receives("Thanks")
    chat.wait("document.querySelector('.message-quote').textContent.endsWith(a[0])", " ".join(" ".join(lines).split()))
    chat.check_screen("markers")
    selected = chat.run("getSelection().selectAllChildren(document.querySelector('.message-text')); return `${getSelection()}`")
    assert [line for line in selected.splitlines() if line] == lines


TABLE = "<table><tr><td>cells</td></tr></table>"
ALIGNED = {
    "Item\tEUR\r\nSheet music\t-350,00\r\nTea\t5,00\r\n":
        ["Item             EUR", "Sheet music  -350,00", "Tea             5,00"],
    "\tMon\tTue\nAnn\t\tx\n\t\t\nBob\tx\t": ["     Mon  Tue", "Ann       x", "", "Bob  x"],
    'a\t"one\n""two"""\tb\r\nc\td\te\r\n': ["a  one    b", '   "two"', "c  d      e"],
    '"Faust"\t"\n5" disk\t"\n': ['"Faust"  "', '5" disk  "'],
    "東京\ta\nRom\tb\ne\u0301👍🏽\tc": ["東京     a", "Rom\u3000\u3000  b", "e\u0301👍🏽\u3000\u3000  c"],
    "דן\t1\nAnn\t2": ["דן\u200e   1", "Ann  2"],
}
NOT_CELLS = [("if a:\n\tb\n", ""), ("\ta\n\tb", TABLE), ("\tint\ta;\n\tlong\tb;", ""), ("all:\ta\n\tcc a.c", ""),
             ("int\ta;\nlong\tb;", "<div>code</div>"), ("•\ta\n•\tb", ""), ("a)\tx\nb)\ty", ""),
             ("a\tb\r\n", TABLE), ("a\r\nb\r\n", TABLE),
             ("a\t```\nb\tc", TABLE), ("a" * 500 + "\tb\n" + "c\td\n" * 50, TABLE), ("", "")]


def test_only_spreadsheet_cells_become_aligned_columns(window, shared):
    def convert(cases):
        return window.run("""return import("/web/chat_cells.js")
            .then(({ cellsAsCode }) => arguments[0].map((clipboard) => cellsAsCode(...clipboard)));""", cases)

    window.go(f"http://127.0.0.1:{shared.http_port}/")
    for html in TABLE, "":
        assert convert([(text, html) for text in ALIGNED]) == ["\n".join(["```", *lines, "```\n"]) for lines in ALIGNED.values()]
    assert convert(NOT_CELLS) == [""] * len(NOT_CELLS)


@pytest.mark.long
def test_pasted_cells_can_be_undone_and_keep_their_columns_on_a_phone(team, chat):
    def has_draft(text):
        chat.wait("document.querySelector(a[0]).value === a[1]", FIELD, text)

    cells = "Item\tNote\tEUR\nSheet music\tOrdered for the concert in May\t350\n"
    block = f"```\nItem{' ' * 9}Note{' ' * 28}EUR\nSheet music  Ordered for the concert in May  350\n```"
    clipboard = {"text/plain": cells.replace("\n", "\r\n").encode(), "text/html": TABLE.encode(), "image/png": png(40, 10)}
    chat.visit("ann", "7b").write("```")
    chat.paste_clipboard(clipboard)
    has_draft("```" + cells)
    chat.keys("Control+a", "Costs:", "Control+v")
    has_draft(f"Costs:\n{block}\n")
    chat.keys("Control+z")
    has_draft("Costs:" + cells)
    chat.keys("Control+z")
    has_draft("Costs:")
    chat.keys("Control+v", "Enter")
    [message] = team.messages(1)
    assert (message["activity"]["object"]["content"], message.get("files")) == (f"Costs:\n{block}", None)
    chat.find(".message:not(.pending) pre")
    chat.check_screen("cells")
    chat.look(360)
    chat.reach("pre", "Shift+Tab")
    chat.keys("\ue014")  # the right arrow
    chat.wait("document.querySelector('pre').scrollLeft > 0")


@pytest.mark.long
@pytest.mark.parametrize("rows", [800, 3000])
def test_many_pasted_rows_are_not_inserted_line_by_line(team, chat, rows):
    cells = "Soprano\tx\n" * rows
    chat.visit("ann", "7b").run("window.inputs = 0; addEventListener('input', () => inputs++)")
    chat.paste_clipboard({"text/plain": cells.encode(), "text/html": TABLE.encode()})
    draft = "```\n" + cells.replace("\t", "  ") + "```\n" if rows == 800 else cells
    chat.wait("document.querySelector(a[0]).value === a[1]", FIELD, draft)
    assert chat.run("return inputs") <= 1


LOOKUP = "GET /v1/read?with="


def go_to_bob(chat):
    chat.keys("Control+k", "bob")
    chat.wait("document.querySelector('.finder [aria-selected=true]').textContent.includes('Bob Stone')")
    chat.keys("Enter")


def test_a_new_direct_conversation_takes_the_words_that_are_typed_while_it_loads(team, chat):
    chat.visit("ann", "7b").write("A draft")
    with team.holding(LOOKUP):
        go_to_bob(chat)
        chat.keys("Hello", "Enter", "How a")
        chat.is_in("Bob Stone")
        assert "available" not in chat.run("return document.title + document.querySelector('.chat').textContent")
        chat.run("window.field = document.activeElement")
    chat.find(".timeline-start")
    chat.keys("re you?", "Enter")
    chat.shows("Hello", "How are you?")
    assert chat.run("return field === document.activeElement")
    assert team.history("bob", "ann") == [("ann", "Hello"), ("ann", "How are you?")]
    # Keys can overtake the event hashchange, which pushState omits.
    chat.run("history.pushState(null, '', arguments[0])", f"#stream?{team.key('mara')}")
    chat.keys("For Mara", "Enter")
    chat.shows("For Mara")
    chat.enter("7b")
    assert (chat.draft(), team.history("ann", "7b"), team.history("mara", "ann")) == ("A draft", [], [("ann", "For Mara")])


@pytest.mark.long
def test_go_to_offers_a_member_who_became_known_between_the_typing_and_the_search(team, chat):
    def hold(request):
        return "pass" if all(gate.wait(patience()) for part, gate in gates.items() if part in request) else "502"

    gates = {"/members": threading.Event(), "chat_finder": threading.Event()}
    team.proxy.rule = hold
    chat.visit("ann", "7b").keys("Control+k", "bob")
    chat.reads("Nothing matches this name.")
    gates["/members"].set()
    chat.reads("Bob Stone")
    gates["chat_finder"].set()
    chat.find(".finder [role=option]")


@pytest.mark.long
def test_a_picture_can_be_pasted_while_a_direct_conversation_loads(team, chat):
    chat.visit("ann", "7b")
    with team.holding(LOOKUP):
        go_to_bob(chat)
        chat.is_in("Bob Stone")
        chat.paste_clipboard({"image/png": png(40, 10)})
        chat.check_screen("direct-loading")
    chat.has_uploaded("image.png")


@pytest.mark.long
def test_the_words_return_to_the_field_if_the_direct_conversation_proves_unavailable(team, chat):
    chat.visit("ann", "7b")
    with team.holding(LOOKUP):
        chat.go(f"{team.address}#stream?with=00000000-0000-4000-8000-000000000001")
        chat.is_in("Loading…")
        chat.keys("Hello", "Enter", "Anybody?")
    chat.reads("The user does not exist")
    chat.reads("Not sent: ")
    assert chat.draft() == "Hello\nAnybody?"


@pytest.mark.long
def test_the_draft_of_a_first_direct_message_stays_listed_after_a_reload(team, chat):
    chat.visit("ann", "bob").write("A draft")
    chat.enter("7b")
    chat.reload()
    chat.wait("document.querySelector('.sidebar')?.textContent.includes('Bob Stone')")


OPTIONS = "Array.from(document.querySelectorAll('.composer [role=option] b'), (one) => one.textContent)"
WARNING = "document.querySelector('.composer-warning').textContent"


def test_a_translation_of_all_is_completed_unless_a_user_has_that_name(team, chat):
    team.change("bob", name="Bob Toussaint")
    team.ask("PATCH", f"/v1/identities/{team['mara'].uuid}", {"login": "todos"})
    chat.visit("ann", "7b").reads("Bob Toussaint")
    for word, options in ("@todos", ["Mara Keller"]), ("@tous", ["Bob Toussaint", "@all"]), ("@Alle", ["@all"]):
        chat.write(word)
        chat.lists_names(OPTIONS, *options)
        chat.keys("Enter")
        chat.wait(f"document.querySelector(a[0]).value.endsWith(' ') && !{WARNING}", FIELD)
    assert chat.draft() == "@todos @bob @all "


@pytest.mark.long
def test_a_user_who_types_past_the_offer_of_all_is_warned_before_and_after_sending(team, chat):
    warning = "@alle notifies nobody. To notify everyone in this room, write @all."
    chat.visit("ann", "7b").write("@alle, hello")
    chat.reads(warning)
    chat.keys("Control+a", "`@tous` @allergy ")
    assert chat.run(f"return {WARNING}") == ""
    chat.keys("Control+a", "@alle: no rehearsal today")
    chat.reads(warning)
    chat.check_screen("everyone")
    chat.keys("Enter")
    chat.shows("@alle: no rehearsal today")
    assert chat.run(f"return {WARNING}") == warning
    chat.send("@all @alle see above")
    chat.receives("@all @alle see above")
    assert chat.run(f"return {WARNING}") == ""


@pytest.mark.long
def test_a_room_that_notifies_of_all_messages_has_no_warning_about_a_translation_of_all(team, chat):
    team.ask("PUT", "/v1/notify?to=7b", {"default": "all"})
    chat.visit("ann", "7b").write("@alle")
    chat.lists_names(OPTIONS, "@all")
    chat.keys(": no rehearsal", "Enter")
    chat.shows("@alle: no rehearsal")
    assert "nobody" not in chat.text()

"""Tables, labelled links, code blocks and cards on the screen, in Chromium. test_web_chat_text.py has the parser's cases."""

from collections.abc import Iterator
from urllib.parse import urlsplit

import pytest
from herald_harness import Http, eventually
from herald_harness.chat_page import FIELD
from herald_harness.user_room_page import RoomChat, driver, team

__all__ = ["driver", "team"]

REPORT = """#### Nightly build :white_check_mark:

| Suite | Passed | Failed | Log |
|:--|--:|--:|:--|
| gateway | 948 | 0 | [log](https://git.acme.example/runs/1) |
| firmware-updater | 123 | **2** :warning: | [log](https://git.acme.example/runs/2) |

@ann please look"""
ALERTS = [
    {"color": "#D63232", "title": "[FIRING:1] DiskFull build-03", "title_link": "https://grafana.acme.example/" + "a" * 1200,
     "text": "Value: A=93.1\n- instance = build-03\n<https://grafana.acme.example/silence|Silence>", "footer": "Grafana v12",
     "fields": [{"title": "Severity", "value": "critical"}, {"value": "<https://wiki.acme.example|Runbook: disks>"}]},
    {"color": "good", "title": "[RESOLVED] DiskFull build-02", "text": "- [x] fix\n- [ ] test"}]
CODE = 'def greet(name):  # <img src="x">\n    return "Hello " + name, 42'
CARDS = """return Array.from(document.querySelectorAll('.message-card'), (card) => [getComputedStyle(card).borderLeftColor,
    ...Array.from(card.querySelectorAll('.card-title, dt, dd, .card-footer'), (part) => part.textContent)])"""
# Returns for each link whether a click can reach it, and whether the end of its host is on the screen.
LINKS = """Array.from(document.querySelectorAll('.message-text a, .topic a'), (link) => {
    const hits = (x, y) => document.elementFromPoint(x, y)?.closest('a') === link,
        range = document.createRange(), text = (link.querySelector('span') ?? link).firstChild;
    range.setStart(text, text.length - 1);
    range.setEnd(text, text.length);
    const end = range.getBoundingClientRect(), { left, top, height } = link.getClientRects()[0];
    return { clickable: hits(left + 2, top + height / 2), showsEnd: hits(end.x + end.width / 2, end.y + end.height / 2) };
})"""
# Returns where a word starts on the screen.
LEFT_EDGE = """const [selector, word] = arguments, range = document.createRange(),
        texts = document.createNodeIterator(document.querySelector(selector), NodeFilter.SHOW_TEXT);
    let text = texts.nextNode();
    while (!text.data.includes(word)) text = texts.nextNode();
    range.setStart(text, text.data.indexOf(word));
    range.setEnd(text, text.data.indexOf(word) + 1);
    return range.getBoundingClientRect().left"""
EVIL = "https://bank.example.with.a.long.name.evil.example"


@pytest.fixture(scope="module")
def window(driver):
    return driver.open("about:blank")


@pytest.fixture
def chat(window, team) -> Iterator[RoomChat]:
    window.look(360, 900)
    yield RoomChat(window, team)
    window.go("about:blank")
    assert not [line for line in window.log() if "Uncaught" in line or "Content Security Policy" in line]


def post_as_webhook(team, *messages):
    team.ask("POST", "/v1/identities", {"login": "ci", "bot": True})
    path = urlsplit(team.ask("POST", "/v1/webhooks", {"name": "ci", "to": "7b", "as": "ci"})["url"]).path
    with Http(team.server) as http:
        for message in messages:
            assert http.request("POST", path, message).status == 200


def loaded(chat):
    return chat.run("return performance.getEntriesByType('resource').map(({ name }) => name)")


def shows_every_host(chat):
    """Waits until no link takes a click without showing the end of its host. Returns which links take a click."""
    links = chat.wait(f"{LINKS}.every(({{ clickable, showsEnd }}) => showsEnd || !clickable) && {LINKS}")
    return [link["clickable"] for link in links]


def test_an_attachment_is_a_card_and_invalid_cards_are_text(team, chat):
    post_as_webhook(team, {"text": "Two alerts", "attachments": ALERTS})
    card = {"title": 0, "text": 1, "fields": [], "footer": 1, "end": 1}
    wrong = ["a", [None], [card | {"end": 2}], [card | {"text": "1"}], [card | {"title": -1}], [card, card]]
    for cards in [*wrong, [card | {"color": "url(http://127.0.0.1/)"}]]:
        team.request("bob", "POST", "/v1/activities?to=7b", {"object": {"type": "Note", "content": "forged", "cards": cards}})
    chat.visit("ann", "7b")
    assert chat.texts()[1:] == ["forged"] * 7
    firing, resolved, forged = chat.run(CARDS)
    assert firing == ["rgb(214, 50, 50)", "[FIRING:1] DiskFull build-03 grafana.acme.example", "Severity", "critical",
                      "", "Runbook: disks wiki.acme.example", "Grafana v12"]
    assert resolved == ["rgb(46, 184, 134)", "[RESOLVED] DiskFull build-02", ""]
    assert forged[1:] == ["forged", ""] and "url(" not in chat.run("return document.querySelector('.chat').outerHTML")
    assert chat.run("return Array.from(document.querySelectorAll('.message-card input'), (box) => box.checked)") == [True, False]
    assert "Show more" not in chat.text()  # The title's long address takes no space.


def test_a_field_s_label_is_its_title_whatever_colons_and_marks_it_has(team, chat):
    fields = [{"title": "Severity :warning:", "value": "critical"}, {"title": "URL: x", "value": "graph: y"},
              {"value": "error: no title"}, {"title": "*Load*:", "value": 7}, {"title": "No value"}]
    post_as_webhook(team, {"attachments": [{"fields": fields}]})
    chat.visit("ann", "7b").find(".message-card")
    assert chat.run(CARDS)[0][2:-1] == ["Severity ⚠️", "critical", "URL: x", "graph: y", "", "error: no title", "Load", "7",
                                        "No value", ""]


def test_an_edited_message_has_no_cards(team, chat):
    note = {"type": "Note", "content": "before", "cards": [{"title": 0, "text": 1, "fields": [], "footer": 1, "end": 1}]}
    team.request("ann", "POST", "/v1/activities?to=7b", {"object": note})
    chat.visit("ann", "7b").find(".message-card")
    chat.act("before", "Edit")
    chat.keys("Control+a", "after", "Enter")
    chat.receives("after (edited)")
    assert chat.run(CARDS) == []
    assert "cards" not in team.request("ann", "GET", "/v1/messages?to=7b")["messages"][0]["activity"]["object"]


def test_a_wide_table_scrolls_by_keyboard_and_never_cuts_off_a_host(team, chat):
    rows = "\n".join(f"| {'word ' * 8} | {link} | end |" for link in (f"[bank.example]({EVIL})", EVIL))
    team.post("bob", "7b", f"| a | b | c |\n|-|-|-|\n{rows}", "last")
    chat.visit("ann", "7b").receives("last")
    assert chat.beyond() == []
    chat.run("document.querySelector('.message:has(table)').focus()")
    chat.reach(".table")
    chat.keys("Right")
    chat.wait("document.activeElement.scrollLeft > 0")
    seen = set()
    for left in range(0, 300, 20):
        chat.run("document.activeElement.scrollLeft = arguments[0]", left)
        seen.add(tuple(shows_every_host(chat)))
    assert seen >= {(False, False), (True, True)}


def test_a_collapsed_message_a_topic_a_quote_and_a_search_result_hide_no_host(team, chat):
    link = f"[login]({EVIL})"
    team.ask("PUT", "/v1/topic?to=7b", {"topic": link})
    long = team.post("bob", "7b", f"{link}\n" + "line\n" * 7 + link + "\nline" * 10)["id"]
    reply = {"type": "Note", "content": "no", "inReplyTo": f"log.rooms/{long}"}
    team.request("mara", "POST", "/v1/activities?to=7b", {"object": reply})
    chat.visit("ann", "7b").find("a.message-quote")
    top, edge, bottom = chat.run("""const box = document.querySelector('.collapsed'),
        { top, bottom } = box.querySelectorAll('a')[1].getBoundingClientRect();
        return [top, box.getBoundingClientRect().bottom, bottom]""")
    assert top + 15 < edge < bottom, "the edge must run between the second link's label and the end of its host"
    chat.wait(f"{LINKS}[1].clickable")
    assert shows_every_host(chat) == [False, True, False]
    chat.press("Show more")
    chat.wait(f"{LINKS}[2].clickable && {LINKS}[2].showsEnd")
    # A quote and a search result lead only to the message.
    chat.type(".chat [type=search]", "login\ue007")
    chat.reads("1 result")
    for selector in ".message-quote", ".search-text":
        text, links = chat.wait("[document.querySelector(a[0]).textContent, document.querySelector(`${a[0]} a`)]", selector)
        assert f"login ({urlsplit(EVIL).hostname})" in text and links is None


def test_a_link_takes_a_click_if_only_its_path_is_cut_off(team, chat):
    team.post("bob", "7b", "line\n" * 8 + "https://a.example" + "/more" * 30 + "\n" + EVIL + "\nline" * 10)
    chat.visit("ann", "7b").find(".collapsed a.cut")
    assert shows_every_host(chat) == [True, False]


def test_controls_of_the_direction_reverse_no_host(team, chat):
    address = "https://evil.example/moc.knab"
    first = team.post("bob", "7b", "\u202e" * 70 + address)["id"]
    reply = {"type": "Note", "content": "no", "inReplyTo": f"log.rooms/{first}"}
    team.request("mara", "POST", "/v1/activities?to=7b", {"object": reply})
    chat.look(1440)
    chat.visit("ann", "7b").find("a.message-quote")
    for selector in ".message-text", ".message-quote":
        assert chat.run(LEFT_EDGE, selector, "https") < chat.run(LEFT_EDGE, selector, "evil"), selector


def test_a_line_with_two_list_markers_stays_one_line(team, chat):
    team.post("bob", "7b", "25. 11. 2026\n- > 5 kg")
    chat.visit("ann", "7b").find("blockquote")
    (day, month, bullet), quote = chat.run("""const box = (one) => one.getBoundingClientRect().toJSON();
        return [Array.from(document.querySelectorAll('.marker'), box), box(document.querySelector('blockquote'))]""")
    for first, second in (day, month), (bullet, quote):
        assert abs(first["top"] - second["top"]) < 5 and first["right"] <= second["left"] + 1


def test_a_collapsed_card_shows_its_text_after_a_long_address(team, chat):
    post_as_webhook(team, {"attachments": [{"title": "Down", "title_link": f"{EVIL}/{'a' * 2100}", "text": "detail\n" * 20}]})
    assert "detail" in chat.visit("ann", "7b").wait("document.querySelector('.collapsed').textContent")


def test_code_gets_colours_on_demand_and_a_copy_button_and_nothing_remote_loads(team, chat):
    team.post("bob", "7b", "![chart](http://plain.test/a.png) <img src='http://plain.test/b.png'> ```plain```")
    chat.visit("ann", "7b").find(".code-block")
    assert not [name for name in loaded(chat) if "colors" in name or "prism" in name]
    team.post("bob", "7b", f"```constructor\nif 1\n```\n```js\n{'let ' * 1100}\n```", f"```Python\n{CODE}\n```")
    chat.press("Show more")
    chat.wait("Array.from(document.querySelectorAll('.t-keyword'), (one) => one.textContent).join() === a[0]",
              "let," * 1000 + "def,return")
    assert chat.texts()[1].count("let") == 1100
    assert not chat.run("return document.querySelector('.message-text img') || 'Prism' in window")
    assert all(name.startswith(team.address) for name in loaded(chat))
    chat.click(FIELD)  # The actions of the focused message can cover the next message's button.
    chat.click(".message:last-child .code-block > button")
    chat.reads("The text was copied.")
    chat.click(FIELD)
    chat.keys("Control+v")
    eventually(lambda: chat.draft() == CODE, "the pasted code")


@pytest.mark.long
def test_a_room_of_alerts_fits_the_screen_and_passes_axe(team, chat):
    post_as_webhook(team, {"text": REPORT}, {"attachments": ALERTS})
    team.post("bob", "7b", f"# Fix\n```python\n{CODE}\n```")
    chat.visit("ann", "7b").find(".t-keyword")
    chat.check_screen("markdown", [(360, 1200), (1440, 1040)])

"""Links to messages, links in topics and in long messages, and the format of times, in Chromium."""

import re

import pytest
from herald_harness import reserve_port
from herald_harness.chat_files import FileChat, FileTeam, chat, team, window
from herald_harness.chat_page import FIELD, ROW
from herald_harness.proxies import HOST, SUB_PATH, Proxy
from herald_harness.user_room_page import ADD_MENU

__all__ = ["chat", "team", "window"]
pytestmark = pytest.mark.long

GONE = "This message was deleted, or you cannot read it."
LINK = "https://example.org/agenda"


def copy_link(chat, text):
    chat.wait(f"!{ROW}.focus()", text)
    chat.reach(".message:focus-within [title='More actions']")
    chat.keys("Enter")
    chat.reach(".menu:popover-open :nth-child(3)", "Down")
    chat.keys("Enter")
    chat.reads("The link was copied.")
    chat.click(FIELD)
    chat.keys("Control+v")
    link = chat.wait("document.querySelector(a[0]).value", FIELD)
    assert chat.wait(f"{ROW}.querySelector('time').parentNode.href", text) == link
    return link


def open_as(chat, login, link):
    chat.tell("Network.clearBrowserCookies")
    chat.go("about:blank")
    chat.go(link)
    return chat.sign_in(login)


def highlights(chat, text):
    chat.wait("document.querySelector('.highlighted .message-text').innerText === a[0]", text)
    assert chat.in_view(text) and GONE not in chat.text()


def test_a_link_to_a_direct_message_works_for_both_users_under_a_path_prefix(start, window, tmp_path):
    port = reserve_port()
    proxy = start.keep(Proxy("nginx", SUB_PATH, port, tmp_path))
    (tmp_path / "herald.conf").write_text(proxy.herald_conf())
    team = FileTeam(start("-c", tmp_path / "herald.conf", http=f"127.0.0.1:{port}"), f"https://{HOST}:{proxy.port}{SUB_PATH}/")
    window.tell("Security.setIgnoreCertificateErrors", ignore=True)
    message = team.post("ann", "bob", "The plan")["id"]
    chat = FileChat(window, team, tmp_path).visit("ann", "bob")
    link = copy_link(chat, "The plan")
    assert link.startswith(team.address)
    team.post("bob", "ann", *map(str, range(70)))
    open_as(chat, "mara", link).reads("You are not a member")
    for login in "ann", "bob":
        highlights(open_as(chat, login, link), "The plan")
    team.request("ann", "DELETE", f"/v1/activities/log.rooms/{message}")
    chat.reload()
    chat.reads(GONE)
    window.go("about:blank")


def test_a_link_opens_its_message_for_a_member_and_after_joining(team, chat):
    team.create("ann", "plans", "bob")
    team.post("ann", "plans", "The plan")
    link = copy_link(chat.visit("ann", "plans"), "The plan")
    team.post("bob", "plans", *map(str, range(70)))
    highlights(open_as(chat, "bob", link), "The plan")
    open_as(chat, "mara", link).press("Join room")
    highlights(chat, "The plan")


def test_only_links_to_this_chat_open_in_place(team, chat):
    fragment = f"#stream?{team.key('10a')}&message={team.post('bob', '10a', 'The plan')['id']}"
    own = [team.address + fragment, f"{team.address}?from=mail{fragment}"]
    others = [LINK + fragment, f"{team.address}wiki/{fragment}", f"{team.address}#link=secret"]
    team.create("ann", "plans", topic=own[0])
    team.post("ann", "plans", *own, *others)
    chat.visit("ann", "plans").shows(*own, *others)
    assert chat.run("return Array.from(document.querySelectorAll('.message-text [target=_blank]'), (one) => one.href)") == others
    for link in own:
        chat.click_found(f"{ROW}.querySelector('.message-text a')", link)
        highlights(chat, "The plan")
        chat.ask("POST", "/back")
        chat.shows(*own, *others)
    chat.choose("Room details")
    chat.click("dialog .topic a")
    highlights(chat, "The plan")
    chat.wait("!document.querySelector('dialog[open]')")
    assert len(chat.ask("GET", "/window/handles")) == 1


def test_links_in_a_topic_and_in_a_collapsed_message_can_be_used(team, chat):
    team.create("ann", "plans", topic=f"{LINK} <b>is</b> **new**")
    team.post("ann", "plans", "Some words. " * 99 + LINK + " and more" * 30,
              "Today:\n1. Ask @bob\n  - about the **budget**, which takes more than one line on a phone\n  - and lunch\n2. Leave")
    chat.visit("ann", "plans").find(".collapsed")
    assert chat.run("return document.querySelector('.collapsed a').href") == LINK
    assert chat.run("return document.querySelector('.topic').textContent") == f"{LINK} <b>is</b> new"
    for width in 360, 2560:
        chat.look(width)
        chat.wait("document.querySelector('.collapsed').scrollHeight > document.querySelector('.collapsed').clientHeight")
        assert chat.run("""const { x, y } = document.querySelector('.topic a').getBoundingClientRect();
            return document.elementFromPoint(x + 5, y + 5).href""") == LINK
    chat.wait(f"!{ROW}.focus()", "Today")
    chat.check_screen("links-and-lists")
    chat.keys("Up")
    chat.reach(".collapsed a")
    chat.wait("document.querySelector('.collapsed').scrollHeight === document.querySelector('.collapsed').clientHeight")
    chat.choose("Room details")
    chat.find(f"dialog a[href='{LINK}']")
    chat.check_screen("topic")


def test_a_collapsed_message_draws_only_its_start_and_cuts_no_link(team, chat):
    links = f"{LINK} " * 250
    texts = ["```\n" + "code\n" * 1000 + "```", "*a*," * 2000, "- a\n" * 1500, f"- {links}", f"> {links}", f"{links}\n- last"]
    team.post("ann", "7b", *texts)
    chat.visit("ann", "7b").wait("document.querySelectorAll('.collapsed').length === a[0]", len(texts))
    for length, elements in chat.run("""return Array.from(document.querySelectorAll('.collapsed'),
            (one) => [one.textContent.length, one.querySelectorAll('*').length])"""):
        assert length < 2100 and 1 < elements < 600
    assert set(chat.run("return Array.from(document.querySelectorAll('.collapsed a'), (one) => one.href)")) == {LINK}
    chat.run("[...document.querySelectorAll('.collapsed + button')].at(-1).click()")
    assert chat.wait("document.querySelector('.message-text:not(.collapsed) li').textContent") == "- last"


def test_a_long_link_in_a_topic_takes_two_lines_in_the_list_of_rooms(team, chat):
    team.create("bob", "plans", topic=f"Read {LINK}{'/more' * 40}")
    chat.visit("ann", "7b").choose("Browse rooms", ADD_MENU)
    assert chat.wait("document.querySelector('.choices p:has(.topic a)').offsetHeight") < 45
    chat.check_screen("browse-topic")


@pytest.mark.parametrize("locale, time, date", [("en-US", r"\d\d?:\d\d\s[AP]M", r"[A-Z][a-z]+ \d\d?, \d{4}"),
                                                ("de-DE", r"\d\d:\d\d", r"\d\d\.\d\d\.\d{4}")])
def test_times_and_dates_follow_the_locale(request, team, chat, locale, time, date):
    team.create("ann", "plans", "bob")
    team.post("ann", "plans", "One")
    chat.tell("Emulation.setLocaleOverride", locale=locale)
    request.addfinalizer(lambda: chat.tell("Emulation.setLocaleOverride"))
    chat.visit("ann", "plans")
    assert re.fullmatch(time, chat.wait("document.querySelector('.message time').textContent"))
    assert re.search(f"{date}, {time}$", chat.wait("document.querySelector('.join').textContent"))

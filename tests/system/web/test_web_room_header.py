"""The header of a room and its menu, in Chromium."""

from contextlib import closing

import pytest
from herald_harness.admin_page import look, open_account_menu
from herald_harness.browser import Driver
from herald_harness.chat_page import Chat, Team


@pytest.fixture(scope="module")
def driver():
    with Driver() as one:
        yield one


@pytest.fixture
def chat(driver, start):
    with closing(driver.open("about:blank", width=360, height=640)) as window:
        yield Chat(window, Team(start()))


@pytest.mark.long
@pytest.mark.parametrize("login", ["ann", "root"])
def test_a_phone_has_one_header_bar_and_the_account_menu_is_in_the_drawer(chat, login):
    chat.visit(login, "7b")
    assert chat.run("return document.querySelector('.chat-header').getBoundingClientRect().top") == 0
    assert chat.run("return document.querySelector('#tabs').checkVisibility()") == (login == "root")
    look(chat, f"header-{login}")
    chat.click(".chat-menu")
    look(chat, f"drawer-{login}")
    assert chat.beyond() + chat.barriers() == []
    open_account_menu(chat)
    chat.press("Sign out")
    chat.find(".place")


@pytest.mark.long
def test_an_admin_on_a_phone_goes_from_the_chat_to_the_admin_pages_and_back(chat):
    chat.visit("root", "7b").click("#tabs [href='#groups']")
    chat.find("#me button")
    chat.click(".head [href='#rooms']")
    chat.reads("No user rooms yet.")
    chat.click("#tabs [href='#stream']")
    # The open drawer and its backdrop leave the tabs free.
    chat.click(".chat-menu")
    chat.click("#tabs [href='#people']")
    chat.find("tbody tr")
    assert chat.run("return document.querySelector('.bar').offsetWidth === document.body.offsetWidth")
    chat.click("#tabs [href='#stream']")
    chat.wait("document.querySelector('.chat-header').checkVisibility() && !document.querySelector('.drawer-open')")


@pytest.mark.long
def test_the_room_menu_works_by_keyboard(chat):
    chat.visit("ann", "7b")
    chat.run("document.querySelector('[title=\"Room menu\"]').focus()")
    chat.keys("Enter", "Down")
    chat.find(".menu :focus")
    look(chat, "room-menu-phone")
    assert chat.beyond() + chat.barriers() == []
    chat.keys("Escape")
    chat.find("[title='Room menu']:focus")
    assert not chat.run("return document.querySelector('.chat-title .menu').checkVisibility()")
    chat.keys("Enter", "Down", "Enter")
    chat.find("[title='Close members']:focus")


@pytest.mark.long
def test_turning_a_phone_closes_the_drawer(chat):
    chat.visit("ann", "7b").click(".chat-menu")
    chat.wait("document.querySelector('.chat-header').closest('[inert]')")
    chat.look(844, 390)
    chat.wait("!document.querySelector('.chat-header').closest('[inert]')")

"""A team's first day after the move from Mattermost, in Chromium. tests/packaging/test_mattermost.py runs the manual's page."""

import pytest
from herald_harness import control
from herald_harness.admin_page import look, show
from herald_harness.chat_files import FileChat
from herald_harness.chat_page import ROW
from herald_harness.command import DONE, herald_run
from herald_harness.mattermost import Move
from herald_harness.mattermost_team import (check_nothing_is_unread, find_the_old_thread_and_reply, open_room,
                                            open_search_result, team_export)
from herald_harness.user_room_page import driver, title_of

__all__ = ["driver"]
pytestmark = pytest.mark.long

DIRECT_MESSAGES = """Array.from(Array.from(document.querySelectorAll('.sidebar section'))
    .find((one) => one.querySelector('h2')?.textContent === 'Direct messages').querySelectorAll('.room-name'),
    (one) => one.textContent)"""


def move_without_passwords(start, home):
    move = Move(start, home, team_export(), accounts=False)
    move.account("root", "Rita Root", "root@example.org")
    assert control(move.server, command="admin_add", login="root")["ok"]
    done = herald_run(home, "user", "import", "-", "--format", "jsonl", "--email-verified", "yes", "--data", move.data,
                      input=move.export.text())
    assert done.returncode == DONE, done
    move.run("--open", "acme", "--yes")
    move.serve()
    move.address = f"http://127.0.0.1:{move.server.http_port}/"
    return move


def create_invitations(admin):
    """Ticks all users, and returns the link of each login."""
    show(admin, "people")
    admin.reads("All 6 users")
    admin.click("thead input")
    admin.press("Invitation links…")
    admin.reads("Create 4 invitation links")
    look(admin, "mattermost-invitations")
    admin.press("Create 4 invitation links")
    admin.reads("4 invitation links created.")
    return dict(admin.run("""return Array.from(document.querySelectorAll('.slip'),
        (slip) => Array.from(slip.querySelectorAll('dd'), (one) => one.textContent))"""))


def accept(chat, link):
    chat.go(link)
    chat.type("[name=password]", "my own choice")
    chat.keys("Enter")
    chat.find("#me [popovertarget]")
    return chat.ready()


def test_invited_members_find_their_history_and_continue_it(start, driver, tmp_path):
    move = move_without_passwords(start, tmp_path)
    ann, other = (FileChat(driver.open("about:blank"), move, tmp_path) for _ in range(2))
    links = create_invitations(other.visit("root"))
    assert set(links) == {"ann", "bob", "mara", "gus"}, "the leaver gets no link"
    other.ask("DELETE", "/cookie")
    other.go("about:blank")

    accept(ann, links["ann"])
    look(ann, "mattermost-arrival")
    check_nothing_is_unread(ann)
    group = title_of("Bob Lee", "Mara Lee")
    ann.lists_names(DIRECT_MESSAGES, group, "deploy (imported)", "Leo Lee", "Bob Lee")
    open_room(ann, "deploy (imported)")
    assert "@" not in ann.run("return document.querySelector('.chat-title').textContent")
    open_room(ann, group)
    ann.receives("Who brings the cake, @Ann Lee?")

    open_room(ann, "#Town Square")
    ann.wait(f"{ROW}.innerText.includes('deploy (imported)')", "Version 2 is live")
    ann.shows_images(1)
    look(ann, "mattermost-room")

    # bob deletes an imported message. ann's page shows only a quotation, which knows that message by its ID.
    bob = accept(other, links["bob"])
    open_room(bob, "#Town Square")
    for chat in ann, bob:
        open_search_result(chat, "door code")
    ann.act("the door code", "Quote")
    ann.send("Please keep that private")
    ann.wait(f"{ROW}.matches(':not(.pending)')", "Please keep that private")
    ann.go("about:blank")
    ann.go(move.address)
    open_room(ann, "#Town Square")
    ann.wait(f"{ROW}.querySelector('.message-quote').innerText.includes('4711')", "Please keep that private")
    assert not [text for text in ann.texts() if "4711" in text]
    bob.act("the door code", "Delete")
    bob.confirm()
    ann.wait(f"{ROW} && !document.body.textContent.includes('4711')", "Please keep that private")

    find_the_old_thread_and_reply(ann)
    look(ann, "mattermost-thread")

"""The export of a small team on Mattermost, and the first visit of its member ann to Herald in a browser."""

from .chat_files import FileChat, png
from .chat_page import ROW
from .files import contents
from .mattermost import Export, reactions

QUESTION, ANSWER = "Where is the lighthouse budget?", "The harbour office has sent it."
THREAD = [QUESTION, ANSWER, "Thanks, @Leo Lee and @Ann Lee"]
REPLY = "Is this still the latest version?"
BUDGET = contents(300_000, 1)
LATEST = "See you in the new chat"
# ann has uploaded this file, so its user line must not become an account.
UPLOADED_LIST = Export().user("intruder", "town-square").text()
BADGES = ".sidebar :is(.badge, .activity-dot, .unread)"


def team_export() -> Export:
    """ann, bob and mara are members, leo has left, gus is a guest, and deploy is a bot."""
    export = Export().add("team", name="acme", display_name="Acme", type="O")
    export.channel("town-square", display_name="Town Square", header="News for everybody")
    export.channel("board", type="P")
    export.user("ann", "town-square").user("bob", "town-square")
    export.user("mara", "town-square", "board", moderates=("town-square", "board"))
    export.user("leo", "town-square", delete_at=export.now_ms + 86_400_000)
    export.user("gus", "town-square", roles="system_guest")
    export.add("bot", username="deploy", owner="mara", display_name="Deploy Bot")

    export.post("town-square", "ann", QUESTION, ("leo", ANSWER, {"attachments": [export.file("budget.xlsx", BUDGET)]}),
                ("mara", "Thanks, @leo and @ann"))
    export.post("town-square", "bob", "@ann @all the door code is 4711")
    for number in range(120):  # The messages above are not on the room's first page.
        export.post("town-square", ("bob", "mara")[number % 2], f"Small talk {number}")
    export.post("town-square", "ann", "A list for the test server", attachments=[export.file("x.jsonl", UPLOADED_LIST)])
    export.post("town-square", "gus", "gus joined the channel.", type="system_join_channel")
    export.post("town-square", "gus", "Hello from a guest")
    export.post("town-square", "deploy", "Version 2 is live")
    export.post("town-square", "mara", "Our new office", attachments=[export.file("office.png", png(320, 200))],
                reactions=reactions(("ann", "tada"), ("bob", "+1")), is_pinned=True)
    export.post("town-square", "mara", LATEST)
    export.post("board", "mara", "The lighthouse is for sale")

    export.direct(["ann", "bob"], "bob", "Lunch?", ("ann", "At noon"), ("bob", "Fine, @ann"))
    export.direct(["ann", "leo"], "leo", "This is my last day")
    export.direct(["ann", "deploy"], "deploy", "Your build has failed")
    export.direct(["ann", "bob", "mara"], "mara", "Who brings the cake, @ann?", ("ann", "Bob does"), ("bob", "I do"))
    return export


def check_nothing_is_unread(chat: FileChat) -> None:
    """Asks the server too, because the page shows no badge until it has loaded the counts."""
    chat.lists("#Town Square")
    chat.lists("Bob Lee")
    for path in "read", "read?replies=false", "threads":
        listed = chat.run("return fetch(`/v1/${arguments[0]}`).then((response) => response.json())", path)
        entries = listed["threads" if path == "threads" else "rooms"]
        assert entries and not [one for one in entries if one["unread"]], listed
    chat.click(".sidebar-threads")
    chat.reads(QUESTION)
    chat.click(".sidebar-mentions")
    chat.wait("document.querySelector('.search-results').innerText.includes('the door code')")
    assert chat.run("return Array.from(document.querySelectorAll(arguments[0]), (one) => one.outerHTML)",
                    f"{BADGES}, .search-results .badge:not([hidden])") == []


def open_room(chat: FileChat, title: str) -> None:
    chat.click_found("Array.from(document.querySelectorAll('.sidebar .room-name')).find((one) => one.textContent === a[0])",
                     title)
    chat.is_in(title)


def open_search_result(chat: FileChat, words: str) -> None:
    chat.type(".chat [type=search]", f"{words}\n")
    chat.reads("1 result")
    chat.click(".search-results a")


def find_the_old_thread_and_reply(chat: FileChat) -> None:
    """Also downloads the thread's file."""
    open_room(chat, "#Town Square")
    chat.receives(LATEST)
    assert QUESTION not in chat.texts()
    open_search_result(chat, "harbour office")
    chat.lists_names("Array.from(document.querySelectorAll('.thread-panel .message-text'), (one) => one.innerText)", *THREAD)
    with chat.downloading("budget.xlsx", BUDGET):
        chat.click(".thread-panel .file-card")
    chat.click(".thread-panel textarea")
    chat.paste(REPLY)
    chat.keys("Enter")
    chat.wait(f"{ROW}.matches('.thread-panel .message:not(.pending)')", REPLY)

"""Long scenarios of the chat view, in Chromium: a week of use, a cluster, a very large room, and accessibility."""

import json
import socket
from contextlib import closing

import pytest
from herald_harness.admin_page import open_account_menu
from herald_harness.browser import Driver
from herald_harness.chat_page import FIELD, ROW, TEXTS, Chat, Team
from herald_harness.clock import eventually, patience
from herald_harness.cluster import needs_etcd
from herald_harness.places import WallClock
from herald_harness.proxies import Proxy, replaced

pytestmark = pytest.mark.long
DAY = 86_400
SCROLLER = "document.querySelector('.timeline-scroller')"


@pytest.fixture
def browse():
    """Opens a new browser with its own cookies, like a new device."""
    with Driver() as driver:
        yield lambda team, **more: Chat(driver.open("about:blank", **more), team)
        assert not [line for window in driver.windows if window.id for line in window.log() if "Uncaught" in line]


def sign_in_again(chat, login):
    chat.type("dialog [name=password]", chat.team[login].secret)
    chat.click("dialog .main")
    chat.wait("!document.querySelector('dialog')")


def test_a_week_of_two_users_and_a_moderator(start, tmp_path, browse):
    clock = WallClock(tmp_path)
    clock.jump(-7 * DAY)
    team = Team.restartable(start, env=clock.env)
    ann, bob, mara = (browse(team).visit(login, "7b", keep=login != "ann") for login in ("ann", "bob", "mara"))
    said = []

    def say(chat, text, *readers):
        chat.send(text)
        said.append(text)
        for reader in (chat, *readers):
            reader.shows(*said)

    # Day 1: everybody talks, and the moderator removes an insult.
    say(mara, "The exam is on Friday.", ann, bob)
    say(bob, "Mara is a goat.", ann, mara)
    mara.act(said.pop(), "Delete")
    mara.click("dialog .main")
    say(ann, "Which chapters?", bob, mara)
    team.post("bob", "ann", "a secret for Ann")

    # Day 3: Ann's session has expired under her draft. Nothing of the meantime is lost.
    ann.write("I was not done.")
    clock.jump(-5 * DAY)
    ann.reads("Sign in again")
    say(mara, "Chapters 3 and 4.", bob)
    sign_in_again(ann, "ann")
    ann.shows(*said)
    ann.send()
    said.append("I was not done.")
    bob.shows(*said)

    # Day 3, later: the server is killed while Bob writes.
    team.server.kill()
    bob.reads("Reconnecting…")
    bob.send("Is anybody there?")
    said.append("Is anybody there?")
    team.restart()
    for chat in (ann, bob, mara):
        chat.shows(*said)

    # Day 5: Bob has seven tabs, and the tab with the connection crashes.
    eventually(lambda: team.unread("ann")["7b"] == 0, "Ann's read marker is stored")
    clock.jump(-3 * DAY)
    ann.close()
    tabs = [bob.ask("GET", "/window")] + [bob.new_tab(f"{team.address}#stream?{team.key('7b')}") for _ in range(6)]
    say(bob, "From the seventh tab.", mara)
    team.await_subscriptions(2)
    bob.switch(tabs[0])
    bob.run("BroadcastChannel.prototype.postMessage = () => {}")  # It cannot resign.
    bob.ask("DELETE", "/window")
    bob.switch(tabs[6])
    say(mara, "Bring a pencil, everybody.", bob)
    for tab in tabs[1:]:
        bob.switch(tab)
        bob.shows(*said)
    team.await_subscriptions(2)

    # Day 8: Ann has a new phone, and finds last week's message.
    clock.jump(0)
    say(mara, "Good luck today!", bob)
    phone = browse(team, width=390, height=844).visit("ann")
    phone.counts(_7b=3, Bob_Stone=1)
    phone.type(".chat [type=search]", "exam\ue007")
    phone.click(".search-results a")
    phone.shows(*said)
    assert phone.wait("document.querySelector('.highlighted .message-text').innerText") == "The exam is on Friday."
    days = phone.run("return Array.from(document.querySelectorAll('.day'), (one) => one.innerText.split(' · ')[0])")
    assert len(set(days)) >= 4 and days[-1] == "Today"
    assert [text for _, text in team.history("ann", "7b")] == said
    mara.type(".chat [type=search]", "secret\ue007")
    mara.reads("No messages match.")
    assert "a secret for Ann" not in mara.text()


class Balancer(Proxy):
    """The documented HAProxy configuration, with requests spread over several nodes."""

    def __init__(self, ports, folder):
        self.ports = ports
        super().__init__("haproxy", "", ports[0], folder)

    def _block(self, language):
        servers = "".join(f"\n    server node{port} 127.0.0.1:{port} check inter 500ms" for port in self.ports)
        single = f"server herald 127.0.0.1:{self.ports[0]}"
        return replaced(super()._block(language), {single: "balance roundrobin\n    option redispatch 1" + servers})


@needs_etcd
def test_three_nodes_behind_one_proxy_lose_and_double_nothing_when_one_is_killed(cluster, tmp_path, browse):
    with closing(Balancer([node.http_port for node in cluster.members], tmp_path)) as proxy:
        team = Team(cluster.members[0], proxy.url + "/")
        cluster.await_same()
        ann, bob = browse(team), browse(team)
        for chat, login in ((ann, "ann"), (bob, "bob")):
            chat.tell("Security.setIgnoreCertificateErrors", ignore=True)
            chat.visit(login, "7b")
        ann.send("before")
        bob.shows("before")
        victim = max(range(3), key=lambda number: team.subscriptions(cluster.members[number]))
        assert team.subscriptions(cluster.members[victim]) > 0
        for number in range(8):
            ann.send(f"ann {number}")
            if number == 3:
                cluster.kill(victim)
            bob.send(f"bob {number}")
        team.server = cluster.living()[0]
        stored = eventually(lambda: len(found := team.history("mara", "7b")) >= 17 and found, "all messages to be stored")
        for chat, login in ((ann, "ann"), (bob, "bob")):
            assert [text for author, text in stored[1:] if author == login] == [f"{login} {number}" for number in range(8)]
            chat.shows(*(text for _, text in stored))
            assert "Sign in again" not in chat.text()


def fill_room(team, count):
    """Publishes "message 0" and so on in 7b as bob, on a connection that subscribes to another room."""
    login = {"command": "LOGIN", "username": "bob", "secret": team["bob"].secret, "to": "10a"}
    with socket.create_connection((team.server.host, team.server.port), patience() * 4) as connection:
        replies = connection.makefile("rb")
        connection.sendall(json.dumps(login).encode() + b"\t\t\t\t\n")
        assert b"LOGIN_SUCCESS" in replies.readline()
        for number in range(count):
            note = {"object": {"type": "Note", "content": f"message {number}" + " and more words" * (number % 7 * 3)}}
            key = {"key": "last"} if number == count - 1 else {}
            connection.sendall(json.dumps({"command": "ROOM_MESSAGE", "to": "7b", "activity": note} | key).encode() + b"\n")
        return next(json.loads(line)["stored"] for line in replies if b'"stored"' in line)


# Scrolls to one end of the list, and returns how far the message at that end has moved once the next page has loaded.
LOAD_PAGE = f"""
    const [older, done] = arguments, scroller = {SCROLLER};
    const edge = () => Array.from(document.querySelectorAll(".message")).at(older ? 0 : -1);
    scroller.scrollTop = older ? 0 : scroller.scrollHeight;
    scroller.dispatchEvent(new Event("scroll"));  // See Chat.scroll_up.
    const {{ key }} = edge().dataset, bottom = edge().getBoundingClientRect().bottom;
    const look = () => edge().dataset.key === key ? setTimeout(look, 20)
        : done(document.querySelector(`[data-key="${{key}}"]`).getBoundingClientRect().bottom - bottom);
    look();"""


def test_a_room_of_100000_messages_keeps_a_small_dom_and_a_steady_view(start, browse):
    team = Team(start())
    team.request("ann", "PUT", "/v1/read?to=7b", {"id": fill_room(team, 100_000)})
    ann = browse(team).visit("ann", "7b")

    def numbers():
        found = [int(text.split()[1]) for text in ann.texts()]
        assert len(found) <= 500 and found == list(range(found[0], found[-1] + 1))
        return found

    def page(older, times):
        for _ in range(times):
            assert abs(ann.ask("POST", "/execute/async", {"script": LOAD_PAGE, "args": [older]})) <= 1
            numbers()
    assert numbers()[-1] == 99_999
    page(True, 14)
    assert numbers()[0] <= 99_300

    # A new message neither moves the view nor joins a window that has left the end.
    before = ann.run(f"return {SCROLLER}.scrollTop"), numbers()
    team.post("bob", "7b", "message 100000")
    ann.reads("1 new message")
    assert (ann.run(f"return {SCROLLER}.scrollTop"), numbers()) == before
    page(False, 3)
    ann.type(".chat [type=search]", "message 31337\ue007")
    ann.click(".search-results a")
    ann.wait("document.querySelector('.highlighted').innerText.includes('message 31337')")
    page(True, 2)
    page(False, 2)
    ann.click(".jump")
    ann.receives("message 100000")
    assert ann.in_view("message 100000") and numbers()

    # A user who has read nothing starts at the very first message.
    mara = browse(team).visit("mara", "7b")
    mara.reads("99+ new messages")
    assert mara.in_view("message 0")


@pytest.mark.open
def test_a_flood_in_the_public_stream_moves_nothing_under_a_reader(start, browse):
    team = Team(start())
    ann, talker = browse(team, height=500).visit("ann", "public"), team.server.anonymous()
    talker.publish(*({"object": {"type": "Note", "content": f"line {number}"}} for number in range(40)))
    ann.receives("line 39")
    # A render before the browser's own scroll event would return to the end.
    ann.run(f"{SCROLLER}.scrollTop = 100; {SCROLLER}.dispatchEvent(new Event('scroll'))")
    ann.find(".jump")
    top = ann.wait(f"{ROW}.getBoundingClientRect().top", "line 5")
    for _ in range(40):
        talker.publish(*[{"object": {"type": "Note", "content": "x" * 50}}] * 100)
    ann.reads("99+ new messages")
    assert ann.wait(f"{ROW}.getBoundingClientRect().top", "line 5") == top
    ann.send("That was all.")
    ann.receives("That was all.")
    assert ann.run(f"return {TEXTS}.length") <= 500


def test_live_only_rooms_bulk_deletion_limits_and_a_private_directory(start, browse):
    team = Team(start("--directory", "admin", registration="admin", max_message="2KiB"))
    team.change_group("10a", history=False)
    ann, root = browse(team).visit("ann", "10a"), browse(team).visit("root", "7b")
    ann.reads("This room keeps no history.")
    team.await_subscriptions(2)
    ann.send("only live")
    ann.shows("only live")
    assert ann.actions("only live") == ["Quote", "Copy"]
    ann.send("x" * 2000)
    ann.reads("This message is too long.")
    assert ann.draft() == "x" * 2000
    ann.enter("General")
    ann.reads("Only admins can list all users on this server.")
    assert "Registration is open" not in ann.text()

    ann.enter("7b")
    root.press("Make read-only")
    ann.reads("This room is read-only for you.")
    root.send("Quiet, please.")
    ann.shows("Quiet, please.")
    root.press("Allow everyone to post")
    ann.find(FIELD)
    assert [group["name"] for group in team.ask("GET", "/v1/groups")["groups"]] == ["7b", "10a"]
    team.post("bob", "7b", "spam", "more spam")
    ann.shows("Quiet, please.", "spam", "more spam")
    team.ask("DELETE", "/v1/messages?by=bob")
    ann.shows("Quiet, please.")

    # In the public stream, users delete their own messages, and admins delete all.
    team.post("bob", "public", "Bob's")
    ann.enter("public")
    root.enter("public")
    ann.send("Ann's")
    ann.shows("Bob's", "Ann's")
    assert ann.actions("Bob's") == ["Quote", "Copy"]
    for chat, text in ((ann, "Ann's"), (root, "Bob's")):
        chat.act(text, "Delete")
        chat.click("dialog .main")
    ann.shows()


def test_the_keyboard_alone_is_enough(start, browse):
    team = Team(start())
    team.post("bob", "7b", *(f"link www.example.org/{number}" for number in range(60)))
    team.post("bob", "10a", "Who is there?")
    ann = browse(team)

    def reach(selector, key="Tab", most=8):
        for _ in range(most):
            if ann.run("return document.activeElement.matches(arguments[0])", selector):
                return
            ann.keys(key)
        raise AssertionError(f"{selector} is more than {most} keys away")
    ann.go(f"{team.address}#stream?{team.key('7b')}")
    ann.find("[name=login]:focus")
    ann.keys("ann", "Tab", team["ann"].secret, "Enter")
    ann.ready().find(f"{FIELD}:focus")
    reach(".sidebar-lists *", "Shift+Tab", 12)
    reach(f".sidebar a[href$='{team.key('10a')}']", "Up")
    ann.keys("Enter")
    ann.shows("Who is there?")
    ann.keys("one", "Shift+Enter", "two", "Enter")
    ann.shows("Who is there?", "one\ntwo")
    ann.keys("Up", "!", "Enter")
    ann.shows("Who is there?", "one\ntwo! (edited)")
    ann.wait("!document.querySelector(a[0]).value", FIELD)
    ann.keys("Shift+Tab", "Up", "Up")
    reach("[title='More actions']")
    ann.keys("Enter", "Down", "Enter", "Me.", "Enter")
    ann.find("a.message-quote")
    ann.keys("Shift+Tab")
    reach(".timeline-scroller", "Shift+Tab")
    ann.keys("Up")
    ann.keys("Delete")
    ann.dialog_focuses("Cancel")
    ann.keys("Shift+Tab", "Enter")
    ann.shows("Who is there?", "one\ntwo! (edited)")
    ann.wait("!document.querySelector('dialog')")
    ann.keys("Control+k", "kell")
    ann.wait("document.querySelector('dialog [aria-selected=true]').innerText.includes('Mara Keller')")
    ann.keys("Enter")
    ann.find(f"{FIELD}[placeholder='Message Mara Keller']:focus")
    ann.keys("Alt+Up")
    ann.find(f"{FIELD}[placeholder='Message 10a']:focus")

    ann.look(320, 568)
    reach(".chat-menu", "Shift+Tab")
    ann.keys("Enter")
    reach(f".sidebar a[href$='{team.key('7b')}']", "Up")
    ann.keys("Enter")
    ann.find(f"{FIELD}[placeholder='Message 7b']:focus")
    ann.ready().keys("Escape")
    ann.counts()


@pytest.mark.open
@pytest.mark.parametrize("dark", [False, True], ids=["light", "dark"])
@pytest.mark.parametrize("width", [320, 1440])
def test_every_screen_fits_and_passes_axe(start, browse, width, dark):
    team = Team(start())
    team.change_group("10a", name="W" * 60)
    team.change("mara", name="Maximiliane " + "M" * 50)
    first = team.post("mara", "7b", "@root, see **this**: https://example.org/" + "a" * 200, "```\n" + "code " * 60 + "\n```")
    team.request("bob", "POST", "/v1/activities?to=7b",
                 {"object": {"type": "Note", "content": "@ann " + "b" * 2000, "inReplyTo": f"log.rooms/{first['id']}"}})
    team.put("root", "10a")
    team.post("bob", "10a", "@root")
    team.post("bob", "root", "hello")
    chat = browse(team, width=width, height=700, dark=dark).visit("root", "7b")

    def check():
        assert not (problems := chat.beyond() + chat.barriers()), "\n".join(problems)
    chat.act("see this", "Quote")
    chat.keys("@")
    chat.find(".suggestions li")
    check()
    chat.keys("Escape", "Escape", "Control+k")
    chat.find("dialog .suggestions li")
    check()
    chat.keys("Escape")
    chat.click(".chat-menu" if width == 320 else ".sidebar [aria-current]")
    check()
    chat.keys("Escape")
    if width == 320:
        chat.click("[title=Members]")
    chat.find(".member")
    check()
    chat.click("[data-control='user mara']")
    chat.find(".profile")
    check()
    chat.keys("Escape")
    if width == 320:
        chat.click("[title='Close members']")
    chat.type(".chat [type=search]", "code\ue007")
    chat.find(".search-results a")
    check()
    chat.go(f"{team.address}#stream?room=public")
    team.server.anonymous().publish({"type": "Add", "object": {"type": "Image", "name": "W" * 300}})
    chat.find(".message-kind")
    check()
    open_account_menu(chat)
    chat.press("Sessions…")
    chat.reads("This session")
    check()
    chat.keys("Escape")
    open_account_menu(chat)
    chat.press("Sign out")
    chat.press("Discard and sign out")
    chat.find("[name=login]")
    check()

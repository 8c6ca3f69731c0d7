"""The chat in a large organization: a page fetches what it shows, and an event changes one row."""

import random
from contextlib import closing
from urllib.parse import quote

import pytest
from herald_harness import eventually
from herald_harness.admin_page import look
from herald_harness.browser import Driver
from herald_harness.chat_page import FIELD, Chat, Team
from herald_harness.earlier import PREVIOUS, earlier
from herald_harness.http import basic
from herald_harness.page_traffic import add_pupils, observed, routes, set_topic, traffic
from herald_harness.rooms import Person, School
from herald_harness.sse import Reader
from herald_harness.unreliable_proxy import UnreliableProxy

ROWS = "document.querySelectorAll('.member').length"
SCREEN = """return Object.fromEntries(
    ['.chat-title', '.member-list :is(h3, li)', '.room-name', '.message-author', '.message-text']
    .map((part) => [part, Array.from(document.querySelectorAll(part), (one) => one.textContent)]))"""


@pytest.fixture(scope="module")
def driver():
    with Driver() as one:
        yield one


@pytest.fixture
def team(start):
    team = Team(start())
    with closing(UnreliableProxy(team.server.http_port)) as team.proxy:
        team.address = team.proxy.address + "/"
        yield team


@pytest.fixture
def chat(driver, team):
    with observed(driver, team) as one:
        yield one


@pytest.fixture
def fresh(driver, team):
    with observed(driver, team) as one:
        yield one


def adopt(team, login):
    team.people[login] = Person(login, "", team.ask("GET", f"/v1/identities?login={login}")["uuid"])


def costs(team, chat, size, greeting):
    """Returns the traffic of each ordinary event."""
    found = {}
    fans = School(team.server, {}, f"zoe{size}", f"zora{size}").people
    team.people |= fans
    team.await_subscriptions(0)
    chat.go(f"{team.address}#stream?{team.key('General')}")
    chat.find(".member")
    chat.receives("Hello @Pupil No200 and @Pupil No201")
    chat.find(".sidebar .urgent")
    found["load"] = traffic(chat)

    chat.write(f"@no{size - 1}")
    chat.wait("document.querySelector('.suggestions').innerText.includes(a[0])", f"@p{size - 1}")
    chat.keys("Control+a", "Backspace")
    found["mention"] = traffic(chat)

    chat.run("window.before = [...document.querySelectorAll('.member')]")
    path = "/v1/identities/" + team.ask("POST", "/v1/identities", {"login": f"new{size}"})["uuid"]
    team.ask("PATCH", path, {"disabled": True})
    team.ask("DELETE", path)
    team.change("p3", name=f"Renamed at {size}")
    set_topic(team, chat, "General", f"Topic at {size}")
    found["changes"] = traffic(chat)
    assert f"Renamed at {size}" in chat.text() and chat.run("return before.filter((row) => !row.isConnected).length") == 1

    for method, shown in ("PUT", "2 users reacted with 👍"), ("DELETE", None):
        for login in fans:
            team.request(login, method, f"/v1/activities/log.rooms/{greeting['id']}/reactions/{quote('👍')}")
        chat.wait("document.querySelector('.reactions button')?.title == a[0]", shown)
    found["reactions of unknown users"] = traffic(chat)

    chat.run("poll()")
    found["poll"] = traffic(chat)
    team.proxy.cut_streams()
    chat.wait("requests.some(([one]) => one.includes('users='))")
    found["reconnect"] = traffic(chat)
    chat.enter("7b")
    chat.reads("Offline · 3")
    found["switch"] = traffic(chat)
    team.ask("DELETE", "/v1/identities/" + team.ask("POST", "/v1/identities", {"login": f"stranger{size}"})["uuid"])
    set_topic(team, chat, "7b", f"Topic of 7b at {size}")
    chat.run("poll()")
    found["changes elsewhere"] = traffic(chat)
    chat.go(f"{team.address}#stream?{team.key('mara')}")
    chat.reads("@mara · Offline")
    found["new conversation"] = traffic(chat)
    chat.go("about:blank")
    return found


@pytest.mark.long
def test_requests_and_bytes_do_not_grow_with_the_organization(team, chat):
    add_pupils(team, range(250))
    adopt(team, "p3")
    greeting = team.post("bob", "General", "Hello @p200 and @p201")
    team.request("ann", "PUT", f"/v1/read?{team.query('General')}", {"id": greeting["id"]})
    team.post("bob", "10a", "Unread, @ann")
    chat.visit("ann", "General").go("about:blank")
    small = costs(team, chat, 250, greeting)
    add_pupils(team, range(250, 1250))
    large = costs(team, chat, 1250, greeting)
    # The room list is read again once the subscription has started, because read markers and memberships are not replayed.
    allowed = {
        "load": {"GET /about": 2, "GET /features": 1, "GET /sessions/self": 3, "GET /identities": 1, "GET /identities/apps": 1,
                 "GET /read": 2, "GET /activities": 1, "GET /threads": 1, "GET /messages": 3, "GET /groups/members": 2,
                 "GET /identities/status": 1},
        "mention": {"GET /groups/members": 1, "GET /group-names": 1},
        "changes": {},
        "reactions of unknown users": {},
        "changes elsewhere": {},
        "poll": {"GET /groups/members": 1},
        "reconnect": {"GET /sessions/self": 1, "GET /activities": 1, "GET /read": 1, "GET /groups/members": 2, "GET /": 1,
                      "GET /identities/status": 1, "GET /threads": 1, "GET /messages": 1},
        "new conversation": {"GET /read": 1, "GET /messages": 1, "GET /groups/members": 1},
        "switch": {"GET /messages": 1, "GET /groups/members": 1},
    }
    for event, limits in allowed.items():
        (few, few_bytes), (many, many_bytes) = small[event], large[event]
        assert routes(few) == routes(many) == limits, (event, few, many)
        # The allowance covers the user's own presence events, which can fall into any step.
        assert many_bytes <= min(1.1 * few_bytes + 1500, 15_000), event
    assert 10 < large["poll"][0][0].count("+") < 30, "Only the rows on the screen are polled."


class Churn:
    """Makes random changes to the users around ann, who has one room open."""

    def __init__(self, team, room, seed, logins):
        self.team, self.room, self.random, self.logins, self.number = team, room, random.Random(seed), logins, 0

    def step(self):
        team, login = self.team, self.random.choice(self.logins)
        self.number += 1
        action = self.random.choice("add join join leave rename rename relogin disable enable delete".split())
        if action == "add" or len(self.logins) < 4:
            self.logins.append(team.ask("POST", "/v1/identities", {"login": f"new{self.number}"})["login"])
            adopt(team, self.logins[-1])
        elif action == "join":
            team.put(login, self.random.choice([self.room, "7b"]), muted=self.random.random() < 0.5)
        elif action == "leave":
            team.put(login, "7b")
            team.take_out(login, "7b")
        elif action == "delete":
            self.logins.remove(login)
            team.ask("DELETE", f"/v1/identities/{team[login].uuid}")
        else:
            team.change(login, **{"rename": {"name": f"Name {self.number}"}, "relogin": {"login": f"login{self.number}"},
                                  "disable": {"disabled": True}, "enable": {"disabled": False}}[action])


@pytest.mark.parametrize("room, pupils, seed", [
    ("7b", 6, 1),
    *(pytest.param(*case, marks=pytest.mark.long) for case in [("General", 6, 2), ("General", 300, 3), ("7b", 300, 4),
                                                               ("7b", 197, 5), ("General", 196, 6)])])
def test_a_page_that_applied_events_agrees_with_a_fresh_page(team, chat, fresh, room, pupils, seed):
    add_pupils(team, range(pupils), "7b")
    logins = ["p0", "p1", "p2", "p3", f"p{pupils - 1}"]
    mentioned = f"p{pupils - 2}"
    for login in *logins, mentioned:
        adopt(team, login)
    for author in "bob", "mara":
        team.post(author, room, f"Hello @{mentioned}")
        team.post(author, "ann", "Hello")
    churn = Churn(team, room, seed, [*logins, "bob", "mara"])
    chat.visit("ann", room).find(".member")
    fresh.visit("ann", room)

    def screen(page):
        traffic(page)
        # A large room does not fill the gap that a removed row leaves on its first page.
        return {part: texts[:25] for part, texts in page.run(SCREEN).items()}

    for phase in "connected", "disconnected", "connected":
        if phase == "disconnected":
            team.proxy.rule = lambda request: "502"
            team.proxy.cut_streams()
        for _ in range(12):
            churn.step()
        team.change(mentioned, name=f"Mentioned {churn.number}")
        team.ask("PUT", f"/v1/topic?{team.query(room)}", {"topic": f"After step {churn.number}"})
        team.proxy.rule = lambda request: "pass"
        fresh.reload()
        fresh.ready().find(".member")
        expected = screen(fresh)
        assert f"Hello @Mentioned {churn.number}" in expected[".message-text"]
        for part in sorted(expected, reverse=True):
            if part == ".chat-title" and room == "7b" and pupils > 100:
                chat.run("poll()")  # Only the poll corrects the size of a large group after a deletion. This part comes last.
            eventually(lambda: screen(chat)[part] == expected[part], lambda: f"{phase}: {screen(chat)[part]} is {expected[part]}")


@pytest.mark.long
def test_a_large_list_is_paged_searched_and_polled_only_while_it_is_open(start, team, chat):
    add_pupils(team, range(5100))
    team.post("bob", "General", "Hello")
    chat.visit("ann", "General").wait(f"{ROWS} === 40")
    assert "@bob" in chat.run("return document.querySelector('.message-heading').innerText")
    start.keep(Reader(team.server, "?rooms=all", Authorization=basic(team["bob"].user))).begun()
    chat.run("poll()")
    chat.find("[data-control='user bob'] .online")
    look(chat, "members-large")
    assert chat.barriers() == []
    chat.press("Show more")
    chat.wait(f"{ROWS} === 80")
    chat.type(".member-list input", "no5099")
    chat.wait(f"{ROWS} === 1 && document.querySelector(a[0])", "[data-control='user p5099']")
    chat.keys("x")
    chat.reads("No member has this name.")
    chat.click("[aria-label='Close members']")
    traffic(chat)
    chat.run("poll()")
    assert traffic(chat)[0] == []

    chat.look(360, 740, dark=True)
    chat.run("localStorage.removeItem('members')")
    chat.reload()
    chat.ready().wait("streamed > 0")
    assert "GET /groups/members" not in routes(traffic(chat)[0])
    chat.click(".message-author")
    chat.wait("/Online/.test(document.querySelector('.profile').innerText)")
    chat.press("Close")
    chat.click("[title=Members]")
    chat.wait(f"{ROWS} === 40")
    look(chat, "members-large-phone")
    assert (chat.beyond(), chat.barriers()) == ([], [])
    chat.go(f"{team.address}#stream?{team.key('bob')}")
    chat.reads("@bob · Online")


@pytest.mark.long
def test_keys_that_are_faster_than_the_search_complete_the_exact_username(team, chat):
    add_pupils(team, [*range(1000, 1300), 1], "7b")
    team.ask("POST", "/v1/identities", {"login": "outsider"})
    chat.visit("ann", "7b").find(".member")
    chat.run("""const real = fetch, held = new Promise((resolve) => (window.respond = resolve));
        window.fetch = async (address, how) => (address.includes("/members") && await held, real(address, how));""")
    chat.write("@outsider, ask @p1")
    chat.keys("Enter", "please", "Enter")
    assert chat.draft() == "@outsider, ask @p1please"
    chat.run("respond()")
    chat.reads("outsider is not in this conversation")
    eventually(lambda: team.history("ann", "7b") == [("ann", "@outsider, ask @p1 please")], "the completed message")

    team.import_users("login,name,groups\nfar,Pupil O'Brien,7b\n")
    chat.write("@pupil o’b")
    chat.keys("Tab")
    chat.wait("document.querySelector(a[0]).value === '@far '", FIELD)
    chat.write("and @nobody")
    chat.keys("Enter")
    chat.receives("@Pupil O'Brien and @nobody")


@pytest.mark.long
def test_a_stalled_search_neither_picks_a_user_nor_blocks_the_message(driver, team):
    team.proxy.rule = lambda request: "stall" if "/members" in request else "pass"
    team.post("bob", "7b", "Hello")
    with closing(driver.open("about:blank")) as window:
        chat = Chat(window, team).visit("ann", "7b")
        chat.write("@bo")
        chat.keys("Enter")
        chat.wait("document.querySelector(a[0]).value === '@bo '", FIELD)
        chat.keys("Enter")
        chat.shows("Hello", "@bo")


@pytest.mark.long
def test_with_a_private_directory_a_phone_names_classmates_but_offers_only_contacts(start, chat):
    chat.team = Team(start("--directory", "admin"))
    chat.look(360)
    chat.team.post("root", "ann", "Welcome")
    chat.visit("ann", "7b").wait("streamed > 0")
    chat.team.post("bob", "7b", "Hello")
    chat.wait(r"/Bob Stone\s+@bob/.test(document.querySelector('.message-heading').innerText)")
    chat.click(".chat-menu")
    chat.click("[title='New direct message']")
    chat.wait("Array.from(document.querySelectorAll('.finder li .soft'), (one) => one.textContent).join() === '@root'")


@pytest.mark.long
def test_nothing_is_lost_between_the_history_and_the_subscription(team, chat):
    deleted = team.post("bob", "7b", "kept", "deleted")
    team.post("bob", "public", "public")
    chat.tell("Page.addScriptToEvaluateOnNewDocument", source="""{
        const real = fetch, held = new Promise((resolve) => (window.subscribe = resolve));
        window.fetch = async (address, how) => (address.includes("/activities") && await held, real(address, how)); }""")
    chat.visit("ann", "7b").shows("kept", "deleted")
    team.request("bob", "DELETE", f"/v1/activities/log.rooms/{deleted['id']}")
    team.post("bob", "7b", "new")
    team.post("bob", "10a", "@ann", *map(str, range(60)))
    team.add_group("choir", "ann")
    chat.run("subscribe()")
    chat.shows("kept", "new")
    chat.reads("choir")
    chat.find(".sidebar .urgent")
    assert len([one for one in traffic(chat)[0] if one.startswith("GET /messages?to=") and "&mentions=" not in one]) == 1
    chat.enter("public")
    chat.receives("public")


@pytest.mark.long
def test_a_page_of_the_previous_release_keeps_working_also_beside_a_new_tab(start, driver, team, monkeypatch):
    monkeypatch.setenv("HERALDD", str(earlier(PREVIOUS)))
    older = start()
    team.proxy.port_for = lambda request: (team.server if " /v1/" in request else older).http_port
    with closing(driver.open("about:blank")) as window:
        chat = Chat(window, team).visit("ann", "7b")
        chat.reads("Offline")
        eventually(lambda: any("GET /v1/activities" in request for request, _ in team.proxy.log), "the old page has subscribed")
        team.proxy.port_for = lambda request: team.server.http_port
        # The old page must not learn of the new version, or it would reload.
        chat.run("const real = fetch; fetch = (address, how) => address === '/' ? new Promise(() => {}) : real(address, how)")
        tabs = chat.ask("GET", "/window"), chat.new_tab(f"{team.address}#stream?{team.key('7b')}")
        chat.reads("Offline")
        team.take_out("mara", "7b")
        for number, tab in enumerate(tabs):
            chat.switch(tab)
            set_topic(team, chat, "7b", f"Topic {number}")
            chat.reads("Offline · 2")
            team.post("bob", "7b", f"Message {number}")
            chat.receives(f"Message {number}")

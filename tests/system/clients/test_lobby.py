"""Two players use examples/lobby in Chromium, on another origin than Herald."""

from urllib.request import Request, urlopen

import pytest
from herald import Herald
from herald_harness import Server, admin, new_secret
from herald_harness.browser import Driver
from herald_harness.command import url
from herald_harness.example_site import ExampleSite
from herald_harness.http import basic

pytestmark = pytest.mark.open


def enter(driver, address, login, password, button):
    window = driver.open(address, width=360)
    window.type("[name=login]", login)
    window.type("[name=password]", password)
    window.press(button)
    return window


def open_stream(server, password, query):
    """Keeps Ann online, as another tab would."""
    stream = urlopen(Request(f"{url(server)}/v1/activities?{query}",
                             headers={"Authorization": basic(("ann", password)), "Accept": "text/event-stream"}), timeout=30)
    stream.readline()
    return stream


def shows_players(window, *rows):
    window.wait("[...document.querySelectorAll('#players li')].map((row) => row.textContent).sort().join() === a[0]",
                ",".join(rows))


@pytest.mark.long
def test_two_players_meet_in_a_room_and_get_ready(start, tmp_path):
    site, password = start.keep(ExampleSite(tmp_path)), new_secret()
    server = start(allow_origin=site.origin)
    address = site.page("lobby", url(server))
    assert server.registers("bob", password)
    with Driver() as driver:
        ann = enter(driver, address, "ann", password, "Register")
        ann.type("[name=name]", "general")
        ann.press("Create room")
        ann.wait("document.querySelector('#error').textContent")
        ann.run("document.querySelector('#create').reset()")
        ann.type("[name=name]", "chess")
        ann.press("Create room")
        shows_players(ann, "ann: not ready")
        ann.click("#ready")
        shows_players(ann, "ann: ready")

        bob = enter(driver, address, "bob", password, "Sign in")
        bob.reads("Join chess Players: 1")
        bob.press("Join chess")
        for window in (ann, bob):
            shows_players(window, "ann: ready", "bob: not ready")
            assert "Everyone is ready." not in window.text()
        bob.click("#ready")
        for window in (ann, bob):
            window.reads("Everyone is ready.")

        bob.press("Leave room")
        bob.reads("Join chess Players: 1")
        shows_players(ann, "ann: ready")
        bob.press("Join chess")
        shows_players(ann, "ann: ready", "bob: not ready")
        with open_stream(server, password, "rooms=all"):
            ann.press("Leave room")  # The game stays, because Bob is online.
            shows_players(bob, "bob: not ready")
        ann.press("Join chess")
        shows_players(bob, "ann: not ready", "bob: not ready")
        ann.click("#ready")
        bob.close()
        shows_players(ann, "ann: ready")
        assert ann.run("return document.querySelector('#error').textContent") == ""
        assert ann.beyond() == [] and ann.barriers() == []


PLAY = """const element = (id) => document.getElementById(id);
const until = (condition) => new Promise((resolve, reject) => {
  const observer = new MutationObserver(() => {
    if (element("error").textContent) reject(new Error(element("error").textContent));
    if (condition()) resolve(observer.disconnect());
  });
  observer.observe(document.body, { subtree: true, childList: true, attributes: true });
});
return (async () => {
  element("create").elements.name.value = arguments[0];
  element("create").requestSubmit();
  await until(() => !element("room").hidden);
  element("ready").click();
  await until(() => element("players").textContent === "ann: ready");
  element("leave").click();
  await until(() => !element("lobby").hidden);
})()"""


@pytest.mark.long
def test_one_player_plays_300_games_without_an_admin(start, tmp_path):
    site, password = start.keep(ExampleSite(tmp_path)), new_secret()
    server = start.add(Server(tmp_path / "data", plain=True, data=tmp_path / "data", listen="127.0.0.1:0",
                              allow_origin=site.origin))
    with Driver() as driver:
        window = enter(driver, site.page("lobby", url(server)), "ann", password, "Register")
        window.reads("Open rooms")
        for number in range(300):
            window.run(PLAY, f"game {number % 150}")
    assert start.keep(Herald(url(server), "ann", password)).list_rooms() == []


@pytest.mark.long
def test_the_lobby_deletes_abandoned_games_but_no_other_rooms(start, tmp_path):
    site, password = start.keep(ExampleSite(tmp_path)), new_secret()
    server = start(allow_origin=site.origin)
    assert server.registers("ann", password)
    ann = start.keep(Herald(url(server), "ann", password))
    for name, topic in ("other", ""), ("moderated", "Game lobby"), ("abandoned", "Game lobby"), ("waiting", "Game lobby"):
        ann.create_room(name, temporary=True, topic=topic)
    start.keep(Herald(url(server), token=admin(server))).update_room("moderated", archived=True)
    with open_stream(server, password, "to=@waiting"), Driver() as driver:
        window = enter(driver, site.page("lobby", url(server)), "ann", password, "Sign in")
        window.reads("Join abandoned")
        assert "Join other" not in window.text()
        window.run(PLAY, "abandoned")
    assert [room["name"] for room in ann.list_rooms()] == ["other", "moderated", "waiting"]


@pytest.mark.long
def test_the_lobby_names_allow_origin_when_the_browser_blocks_its_requests(start, tmp_path):
    site = start.keep(ExampleSite(tmp_path))
    with Driver() as driver:
        window = enter(driver, site.page("lobby", url(start())), "ann", new_secret(), "Sign in")
        window.reads(f"allow_origin includes {site.origin}")

"""What Chromium requests to show a page, in how many round trips, and what it does if a file belongs to another version."""

import json
import re
import threading
from contextlib import closing

import pytest
from herald_harness import eventually
from herald_harness.browser import Driver
from herald_harness.chat_page import Chat, Team
from herald_harness.clock import patience
from herald_harness.earlier import PREVIOUS, earlier
from herald_harness.openid import Provider
from herald_harness.unreliable_proxy import UnreliableProxy

CHAT_FILES = {"/web/herald.css", "/web/chat.css", "/web/theme.js", "/web/app.js", "/web/chat.js"}
CHAT_REQUESTS = [{"/v1/about", "/v1/sessions/self", "/v1/read"}, {"/v1/messages"}]
# The page does not wait for these files.
BACKGROUND = {"/web/dark.css", "/web/icon.svg", "/web/manifest.webmanifest"}
SIZES = """return performance.getEntries().filter(({ name, decodedBodySize }) => decodedBodySize && !name.includes('/v1/'))
    .map(({ transferSize, decodedBodySize }) => [transferSize, decodedBodySize])"""


@pytest.fixture(scope="module")
def driver():
    with Driver() as one:
        yield one


@pytest.fixture
def team(start):
    team = Team(start())
    with closing(UnreliableProxy(team.server.http_port)) as team.proxy:
        team.address = team.proxy.address + "/"
        team.post("ann", "General", "hello")
        yield team


@pytest.fixture
def chat(driver, team):
    with closing(driver.open("about:blank")) as window:
        yield Chat(window, team)


def path_of(request):
    """Returns the path without its query and version."""
    return re.sub(r"\.[0-9a-f]{16}(?=\.)|\?.*", "", request.split()[1])


class RoundTrips:
    """A proxy rule that holds each request until all requests of its round trip have arrived, and refuses unlisted requests."""

    def __init__(self, *rounds):
        self.rounds, self.arrived, self.changed, self.waited_in_vain = rounds, set(), threading.Condition(), False

    def __call__(self, request):
        path = path_of(request)
        together = next((paths for paths in self.rounds if path in paths), None)
        if not together:
            return "pass" if path in BACKGROUND else "502"
        with self.changed:
            self.arrived.add(path)
            self.changed.notify_all()
            if not self.changed.wait_for(lambda: together <= self.arrived, patience()):
                self.waited_in_vain = True
        return "pass"


def static_requests(team):
    return [path_of(request) for request, _ in team.proxy.log if " /v1/" not in request]


def leave(team, chat):
    chat.go("about:blank")
    team.proxy.cut_streams()


@pytest.mark.long
def test_the_chat_needs_four_round_trips_at_first_and_three_at_a_repeat_visit(team, chat):
    chat.visit("ann", "General")
    leave(team, chat)
    chat.tell("Network.clearBrowserCache")
    for files in (CHAT_FILES, set()):
        team.proxy.rule = rounds = RoundTrips({"/"}, files, *CHAT_REQUESTS)
        chat.go(f"{team.address}#stream?{team.key('General')}")
        chat.receives("hello")
        assert not rounds.waited_in_vain
        if files:
            sent, uncompressed = map(sum, zip(*chat.run(SIZES)))
            assert sent <= 0.4 * uncompressed
        leave(team, chat)


@pytest.mark.long
@pytest.mark.parametrize("unread", [3, 60])
def test_the_room_list_and_the_messages_load_together_after_a_sign_in(team, chat, unread):
    texts = [f"message {number}" for number in range(unread)]
    team.post("bob", "General", *texts)
    chat.go(team.address)
    chat.find("[name=password]")
    rounds = RoundTrips({"/v1/sessions"}, {"/v1/read", "/v1/messages"})
    # One request must suffice for a few unread messages.
    team.proxy.rule = lambda request: "502" if unread == 3 and re.search("[?&](before|after)=", request) else rounds(request)
    chat.sign_in("ann").receives(texts[0])
    assert chat.texts()[:4] == ["hello", *texts[:3]] and not rounds.waited_in_vain


@pytest.mark.long
def test_a_room_that_is_opened_later_does_not_show_the_prefetched_messages(team, chat):
    team.proxy.rule = lambda request: "502" if request.startswith("GET /v1/activities") else "pass"
    chat.visit("ann", "General").enter("7b")
    team.post("bob", "General", "later")
    chat.enter("General")
    chat.receives("later")


def test_a_repeat_visit_requests_only_the_page(team, chat):
    # On a busy machine, a timer could report the subscription as interrupted. The page would then check its version.
    chat.tell("Page.addScriptToEvaluateOnNewDocument",
              source="{ const set = setTimeout; window.setTimeout = (action, ms) => ms >= 3000 ? 0 : set(action, ms); }")
    chat.visit("ann", "7b")
    for text in ("first", "second"):
        leave(team, chat)
        team.await_subscriptions(0)
        team.proxy.log.clear()
        chat.go(f"{team.address}#stream?{team.key('7b')}")
        team.await_subscriptions(1)
        team.post("bob", "7b", text)
        chat.receives(text)
    assert [path for path in static_requests(team) if path not in BACKGROUND] == ["/"]


@pytest.mark.long
def test_the_login_page_needs_three_round_trips_also_without_the_web_ui(driver, start):
    provider = Provider(start(web="no"))
    app = provider.add_app()
    eventually(provider.keys, "the provider's keys")
    location = provider.authorize(app).header("location")
    with closing(UnreliableProxy(provider.server.http_port)) as proxy, closing(driver.open("about:blank")) as window:
        files = {"/web/herald.css", "/web/authorize.css", "/web/theme.js", "/web/authorize.js"}
        proxy.rule = rounds = RoundTrips({"/signin"}, files, {"/v1/about", "/v1/authorizations"})
        window.go(f"{proxy.address}/{location[location.index('signin#'):]}")
        window.find("[name=password]")
        assert not rounds.waited_in_vain


@pytest.mark.long
def test_a_page_reloads_until_it_has_all_its_files(team, chat):
    missing = ["/web/chat.css", "/web/app.js", "/web/app.js", "/web/chat.js"]

    def rule(request):
        if path_of(request) not in missing:
            return "pass"
        missing.remove(path_of(request))
        return "502"

    team.proxy.rule = rule
    chat.go(team.address)
    eventually(lambda: not missing and "Username" in chat.text(), "the sign-in form")
    chat.sign_in("ann")
    assert chat.run("return getComputedStyle(document.querySelector('.chat')).display") != "block"


@pytest.mark.long
def test_a_page_reloads_for_missing_styles_but_not_for_ever(team, chat):
    team.proxy.rule = lambda request: "502" if path_of(request) == "/web/herald.css" else "pass"
    chat.go(team.address)
    eventually(lambda: static_requests(team).count("/") == 9, "eight reloads", seconds=60)
    chat.wait("document.readyState === 'complete' && !sessionStorage.getItem('incomplete loads')")


@pytest.mark.long
@pytest.mark.parametrize("tag, fields", [("script", {"src": "beacon.js"}), ("link", {"rel": "stylesheet", "href": "extra.css"})])
def test_a_page_does_not_reload_for_a_file_that_a_proxy_or_an_extension_has_added(team, chat, tag, fields):
    chat.tell("Page.setBypassCSP", enabled=True)
    chat.tell("Page.addScriptToEvaluateOnNewDocument", source=f"""new MutationObserver((_, observer) => {{
        observer.disconnect();
        document.documentElement.append(Object.assign(document.createElement('{tag}'), {json.dumps(fields)}));
    }}).observe(document, {{ childList: true, subtree: true }});""")
    chat.go(team.address)
    chat.find("[name=password]")
    assert chat.run("return [performance.getEntriesByType('navigation')[0].type, sessionStorage.length]") == ["navigate", 0]
    assert team.proxy.count(f"GET /{fields.get('src') or fields['href']}") == 1


@pytest.mark.long
def test_a_page_that_the_back_button_took_from_the_cache_checks_its_version(team, chat):
    # This listener keeps the browser from holding the running page in memory.
    chat.tell("Page.addScriptToEvaluateOnNewDocument", source="addEventListener('unload', () => {})")
    chat.visit("ann", "General")
    leave(team, chat)
    team.await_subscriptions(0)
    team.proxy.log.clear()
    chat.ask("POST", "/back")
    chat.ready().wait("performance.getEntriesByType('navigation')[0].type === 'back_forward'")
    eventually(lambda: "/" in static_requests(team), "a request for the page")


@pytest.mark.long
def test_a_page_without_its_first_script_asks_for_a_reload(team, chat):
    team.proxy.rule = lambda request: "502" if path_of(request) == "/web/theme.js" else "pass"
    chat.go(team.address)
    chat.reads("If nothing happens, reload the page.")
    assert team.proxy.count("GET /v1/") == 0


@pytest.mark.long
def test_a_missing_module_for_a_verification_link_is_requested_again_or_reported(team, chat):
    team.proxy.rule = lambda request: "502" if path_of(request) == "/web/account_email.js" else "pass"
    chat.go(f"{team.address}#verify=token")
    chat.reads("Cannot reach the server. Retrying…")
    team.proxy.rule = lambda request: "404" if path_of(request) == "/web/account_email.js" else "pass"
    chat.sign_in("ann").reads("perhaps because the server was upgraded. Reload the page.")


@pytest.mark.long
def test_a_tab_does_not_take_a_module_from_a_node_of_another_version(start, team, chat, monkeypatch):
    monkeypatch.setenv("HERALDD", str(earlier(PREVIOUS)))
    older = start()
    chat.visit("root")
    chat.press("Settings")
    chat.wait("!document.querySelector('.chat').checkVisibility()")  # The chat has a form too.
    chat.type("#page > :not([hidden]) form input", "unsaved")
    team.proxy.port_for = lambda request: (older if " /web/" in request else team.server).http_port
    chat.press("Groups")
    chat.reads("This page could not be loaded.")


@pytest.mark.long
def test_the_emoji_keep_their_license(team, chat):
    chat.visit("ann", "7b")
    assert "Unicode, Inc" in chat.run("return fetch('/web/chat_emoji_data.js').then((response) => response.text())")

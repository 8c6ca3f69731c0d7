"""Herald.authorize() of the JavaScript client, in Chromium and on another site than Herald."""

import json
import shutil
from urllib.parse import urlencode

import pytest
from herald_harness import eventually
from herald_harness.browser import Driver
from herald_harness.client_libraries import HERALD_JS, Setup
from herald_harness.example_site import StaticSite, await_login_page, confirm_at_herald, sign_in_at_herald
from herald_harness.openid import Provider
from herald_harness.places import WallClock

PAGE = """<!doctype html><script type="module">
    import { Herald } from "./herald.js";
    window.authorize = (client = "board", address = "%s/") => Herald.authorize(address, { client });
    %s
    window.outcome = await authorize()
        .then((herald) => (window.herald = herald).me.login, (why) => `${why.code}: ${why.message}`);
    </script>"""


class Board(Provider):
    """An application, and the browser of its user ann."""

    def __init__(self, start, folder):
        self.clock, self.folder = WallClock(folder), folder
        super().__init__(start(env=self.clock.env))
        self.url = f"{start.keep(StaticSite(folder)).origin}/"
        self.user, self.app = self.add_user("ann"), self.add_app(self.url, name="board", public=True, stream=True)
        shutil.copy(HERALD_JS, folder)
        (folder / "blank.html").write_text("<!doctype html>")
        self.write_page()
        self.window = start.keep(Driver()).open("about:blank")

    def write_page(self, prelude=""):
        (self.folder / "index.html").write_text(PAGE % (self.issuer, prelude))

    def outcome(self):
        return self.window.wait("window.outcome")

    def enter(self, suffix="", choice="Continue"):
        self.window.go(self.url + suffix)
        sign_in_at_herald(self.window, *self.user.basic)
        confirm_at_herald(self.window, choice)
        return self.outcome()

    def reload(self):
        self.window.reload()
        confirm_at_herald(self.window)
        return self.outcome()

    def grants(self):
        return self.manage("GET", f"/v1/identities/{self.user.uuid}/grants")["grants"]


@pytest.fixture
def board(start, tmp_path):
    return Board(start, tmp_path)


def test_a_response_needs_the_state_the_issuer_and_the_code_of_this_tab(board):
    window = board.window
    cookie = board.sign_in(board.add_user())
    request = board.pending(board.authorize(board.app, cookie, scope="openid stream"))
    foreign_code = board.returned(board.app, board.proceed(request, cookie, confirm=True)["location"])["code"]
    for changes, error in (({"state": "other"}, "This tab did not start"), ({}, "invalid_grant"),
                           ({"iss": "https://other.example"}, f"came from https://other.example, not from {board.issuer}")):
        window.go(board.url)
        await_login_page(window)
        window.go(f"{board.url}blank.html")
        state = json.loads(window.run("return sessionStorage['herald.authorize']"))["state"]
        window.go(f"{board.url}?{urlencode({'state': state, 'iss': board.issuer, 'code': foreign_code} | changes)}")
        assert error in board.outcome()
        assert window.run("return [location.href, sessionStorage.length]") == [board.url, 0]
        if changes:
            assert not window.run("return performance.getEntriesByName(arguments[0])", f"{board.issuer}/oauth/token")


@pytest.mark.long
def test_a_reload_restores_the_address_and_leaves_no_token_or_grant_behind(board):
    suffix = "?state=CA&code=a%20b#/chart?x=1"
    assert board.enter(suffix) == "ann"
    entries = board.window.run("return history.length")
    assert board.reload() == "ann"
    assert board.window.run("return [location.href, history.length]") == [board.url + suffix, entries]
    assert board.window.run("return sessionStorage.length + localStorage.length + document.cookie.length") == 0
    eventually(lambda: len(board.grants()) == 1, "the first page's grant is revoked")
    assert board.window.run("return authorize().then((again) => again === herald)")
    for arguments, error in ((["other"], "only one application"), ([""], "`client`"), (["board", "herald.example"], "https://")):
        assert error in board.window.run("return authorize(...arguments).catch(String)", *arguments)
    board.window.run("return herald.signOut()")
    eventually(lambda: not board.grants(), "signOut() revokes the grant")
    board.window.go(f"{board.issuer}/oauth/logout")
    board.window.press("Sign out")
    board.window.reads("Signed out")
    assert board.enter() == "ann"


@pytest.mark.long
def test_tokens_are_renewed_through_failures_until_the_grant_ends(board):
    assert board.enter() == "ann"
    board.window.run("""const real = fetch;
        window.renewals = 0;
        window.fetch = async (url, options) => {
          const number = url.endsWith("/oauth/token") && ++renewals;
          if (number === 1) return new Response("<h1>Bad Gateway</h1>", { status: 502 });
          const response = await real(url, options);
          if (number === 2) throw new TypeError("The response is lost.");
          return response;
        };""")
    publish = """return Promise.all([herald.publish("Hello", { to: "@general" }), herald.rooms().catch(() => {})])
        .then(() => renewals, (why) => [renewals, why.code, why.message.endsWith("Reload the page to sign in again.")])"""
    for renewals in 3, 4, 5:
        board.clock.jump(renewals * 3700)
        assert board.window.run(publish) == renewals
    board.manage("DELETE", f"/v1/identities/{board.user.uuid}/grants/{board.grants()[0]['id']}")
    assert [board.window.run(publish) for _ in range(2)] == [[6, "invalid_grant", True]] * 2
    assert board.reload() == "ann"


@pytest.mark.long
def test_a_failed_sign_in_names_its_cause_and_does_not_redirect_again(board):
    assert board.enter("?a=1#b", "Cancel").startswith("access_denied: The sign-in failed")
    again = board.window.run("return authorize().catch((why) => [why.code, location.href])")
    assert again == ["access_denied", f"{board.url}?a=1#b"]
    board.change_app(board.app, stream=False)
    assert "--stream" in board.reload()
    board.control("app_delete", name="board")
    board.add_app(board.url, name="board", stream=True)
    board.window.go(board.url)
    assert "--public" in board.outcome()
    board.window.go(board.url.replace("localhost", "plain.test"))
    assert "needs HTTPS" in board.outcome()


@pytest.mark.long
def test_a_router_that_removes_the_response_causes_no_redirect_loop(board):
    board.write_page("history.replaceState(null, '', '/');")
    board.window.go(board.url)
    sign_in_at_herald(board.window, *board.user.basic)
    for _ in range(3):
        await_login_page(board.window)
        request = board.window.ask("GET", "/url")
        board.window.press("Continue")
        eventually(lambda: board.window.ask("GET", "/url") != request, "the browser leaves the login page")
    assert "The last 3 sign-ins did not finish" in board.outcome()
    board.window.reload()
    await_login_page(board.window)


@pytest.mark.long
def test_blocked_storage_is_named(board):
    board.write_page("Object.defineProperty(window, 'sessionStorage', { get() { throw new DOMException('Denied'); } });")
    board.window.go(board.url)
    assert "Allow this site to store data" in board.outcome()


def test_node_is_told_to_use_a_token(start):
    Setup(start).node("""await assert.rejects(Herald.authorize(address, { client: "board" }), /needs a web page.*`token`/)""")

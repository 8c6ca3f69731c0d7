"""Herald.authorize() leaves no grant behind when the user follows links or goes back, with Chromium's back/forward cache."""

import functools
import http.server
import shutil
import ssl
import threading

import pytest
from herald_harness import browser, eventually
from herald_harness.client_libraries import HERALD_JS
from herald_harness.example_site import await_login_page, sign_in_at_herald
from herald_harness.openid import Provider
from herald_harness.veil import make_certificate

HOST = "tv.example.net"  # browser.py maps it to loopback. On localhost, Herald would ask for a confirmation at each page.

PAGE = """<!doctype html><a id="next">Next</a> <a href="blank.html">Leave</a>
    <script type="module">
    import { Herald } from "./herald.js";
    const authorize = (library = Herald) => library.authorize("%s", { client: "board" });
    addEventListener("pageshow", ({ persisted }) => {
      window.restored = persisted;
      if (persisted) sessionStorage.restores = Number(sessionStorage.restores ?? 0) + 1;
    });
    navigation.addEventListener("navigate", ({ navigationType }) => (window.reloads ||= navigationType === "reload"));
    const realFetch = fetch;
    const never = new Promise(() => {});
    /** Replaces the next request to a path, once in this tab. */
    const intercept = (path, replacement) => (window.fetch = (url, options) => {
      if (!url.endsWith(path) || sessionStorage.intercepted) return realFetch(url, options);
      sessionStorage.intercepted = true;
      return replacement(() => realFetch(url, options).then((response) => response.text()));
    });
    const hang = () => ((window.hangs = true), never);
    const lose = () => Promise.reject(new TypeError("The response is lost."));
    Object.assign(window, { intercept, hang });
    %s
    authorize().then((herald) => {
      window.herald = herald;
      window.page = Number(new URLSearchParams(location.search).get("page"));
      next.href = `?page=${page + 1}`;
    }, (why) => (window.failure = why.message));
    </script>"""


class HttpsSite:
    def __init__(self, folder):
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(*make_certificate(folder, names=f"DNS:{HOST}"))
        handler = functools.partial(http.server.SimpleHTTPRequestHandler, directory=str(folder))
        self.server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), handler)
        self.server.socket = context.wrap_socket(self.server.socket, server_side=True, do_handshake_on_connect=False)
        self.url = f"https://{HOST}:{self.server.server_port}/"
        threading.Thread(target=self.server.serve_forever, args=(0.05,), daemon=True).start()

    def close(self):
        self.server.shutdown()
        self.server.server_close()


class Board(Provider):
    """An application with numbered pages, and the browser of its user ann, who has signed in on page 0."""

    def __init__(self, start, folder):
        super().__init__(start())
        self.folder, self.url = folder, start.keep(HttpsSite(folder)).url
        self.user, self.app = self.add_user("ann"), self.add_app(self.url, name="board", public=True, stream=True)
        shutil.copy(HERALD_JS, folder)
        (folder / "blank.html").write_text("<!doctype html><title>Blank</title>")
        (folder / "index.html").write_text(PAGE % (self.issuer, ""))
        self.window = start.keep(browser.Driver()).open(self.url, any_certificate=True)
        sign_in_at_herald(self.window, *self.user.basic)
        self.await_page(0)

    def open_variant(self, prelude):
        """Opens a page that runs `prelude` before it signs in."""
        (self.folder / "variant.html").write_text(PAGE % (self.issuer, prelude))
        self.change_app(self.app, redirect_uris=[self.url, f"{self.url}variant.html"])
        self.window.go(f"{self.url}variant.html")

    def wait(self, expression, *arguments):
        """Works like Window.wait(), and also tolerates a redirect that replaces the page under the driver's script."""
        def attempt():
            try:
                return self.window.run(f"const a = arguments; return {expression}", *arguments)
            except browser.Trouble as trouble:
                if not str(trouble).startswith(("timeout", "script timeout")):
                    raise
                return None
        return eventually(attempt, f"{expression} {arguments}")

    def await_page(self, number):
        """Waits until a page has loaded and signed in. A page that has only returned from the cache does not count."""
        self.wait("window.page === a[0] && !window.restored", number)

    def leave(self):
        self.window.press("Leave")
        self.wait("document.title === 'Blank'")

    def travel(self, steps):
        self.window.run("history.go(arguments[0])", steps)

    def restores(self):
        """Returns how many of this tab's pages have returned from the back/forward cache."""
        return self.window.run("return Number(sessionStorage.restores ?? 0)")

    def publish(self):
        return self.window.run("return herald.publish('Hello', { to: '@general' }).then(() => 'sent', (why) => why.message)")

    def grants(self):
        return self.manage("GET", f"/v1/identities/{self.user.uuid}/grants")["grants"]

    def await_grants(self, count):
        eventually(lambda: len(self.grants()) == count, lambda: f"the {len(self.grants())} grants become {count}")


@pytest.fixture
def board(start, tmp_path, monkeypatch):
    monkeypatch.setattr(browser, "FLAGS", [*browser.FLAGS, "--enable-bfcache"])  # The headless shell has the cache off.
    return Board(start, tmp_path)


@pytest.mark.parametrize("links", [4, pytest.param(50, marks=pytest.mark.long)])
def test_two_tabs_keep_working_while_one_follows_links_and_goes_back(board, links):
    window = board.window
    first_tab = window.ask("GET", "/window")
    second_tab = window.ask("POST", "/window/new", {"type": "tab"})["handle"]
    window.ask("POST", "/window", {"handle": second_tab})
    window.go(board.url)
    board.await_page(0)
    counts = []
    for number in range(1, links + 1):
        window.click("#next")
        board.await_page(number)
        counts.append(len(board.grants()))
    window.ask("POST", "/window", {"handle": first_tab})
    assert board.publish() == "sent", counts
    board.await_grants(2)
    assert max(counts) <= 4, counts  # A revocation may still be on its way.

    window.ask("POST", "/window", {"handle": second_tab})
    for restores, (steps, number) in enumerate([(-1, links - 1), (-1, links - 2), (1, links - 1), (1, links)], 1):
        board.travel(steps)
        board.await_page(number)
        assert board.restores() == restores, "the page did not return from the back/forward cache"
        assert window.run("return location.href") == f"{board.url}?page={number}"
        assert board.publish() == "sent"
    board.travel(-(links * 3 // 4))  # After 50 links, the cache no longer has this page.
    board.await_page(links - links * 3 // 4)
    assert board.publish() == "sent"
    board.await_grants(2)
    window.ask("POST", "/window", {"handle": first_tab})
    assert board.publish() == "sent"


@pytest.mark.parametrize("replacement, grants", [
    pytest.param("send().then(hang)", 1, id="after_the_server_has_the_code"),
    pytest.param("hang()", 0, id="before_the_server_has_the_code", marks=pytest.mark.long)])
def test_a_page_that_is_left_during_the_code_exchange_leaves_no_grant(board, replacement, grants):
    board.open_variant(f"intercept('/oauth/token', (send) => {replacement});")
    board.wait("window.hangs")
    board.await_grants(grants)
    board.leave()
    board.server.wait_log("code_reused")
    assert board.grants() == []
    board.travel(-1)
    board.await_page(0)
    assert (board.restores(), board.publish(), len(board.grants())) == (1, "sent", 1)


@pytest.mark.long
def test_a_page_that_is_left_during_a_refresh_leaves_no_grant(board):
    board.window.run("""intercept("/oauth/token", (send) => send().then(hang));
        const intercepting = fetch;
        const expired = async () => new Response("", { status: 401 });
        window.fetch = (url, options) => (url.includes("/v1/") ? expired() : intercepting(url, options));
        herald.rooms().catch(() => {});""")
    board.wait("window.hangs")
    board.leave()
    board.await_grants(0)


@pytest.mark.long
@pytest.mark.parametrize("path", ["/oauth/token", "/oauth/userinfo"])
def test_a_sign_in_that_loses_a_response_ends_its_grant_at_once(board, path):
    board.open_variant(f"intercept('{path}', (send) => send().then(lose));")
    board.wait("window.failure")
    board.await_grants(0)


@pytest.mark.long
def test_a_page_that_is_left_before_its_redirect_signs_in_after_back(board):
    board.open_variant("if (!sessionStorage.held) crypto.subtle.digest = () => ((sessionStorage.held = true), hang());")
    board.wait("window.hangs")
    board.leave()
    board.travel(-1)
    board.await_page(0)
    assert board.restores() == 1
    board.await_grants(1)


@pytest.mark.long
def test_two_copies_of_the_client_share_one_sign_in(board):
    board.open_variant("""sessionStorage.loads = Number(sessionStorage.loads ?? 0) + 1;
        const copy = await import("./herald.js?copy");
        if (sessionStorage.loads > 6) await ((window.failure = "The page is in a redirect loop."), never);
        window.other = authorize(copy.Herald);""")
    assert board.wait("window.failure ?? window.herald?.me.login") == "ann"
    assert board.window.run("return other.then((client) => [client === herald, sessionStorage.loads])") == [True, "2"]
    board.await_grants(1)


def test_back_after_a_sign_out_does_not_sign_the_user_in(board):
    window = board.window
    window.click("#next")
    board.await_page(1)
    window.run("return herald.signOut()")
    board.leave()
    board.travel(-1)
    board.wait("window.restored && !window.reloads && herald.me === null")
    board.await_grants(0)

    window.run("location.assign(arguments[0])", f"{board.issuer}/oauth/logout")
    window.press("Sign out")
    window.reads("Signed out")
    board.travel(-2)
    await_login_page(window)
    assert board.grants() == []
    sign_in_at_herald(window, *board.user.basic)
    board.await_page(0)
    assert (board.restores(), board.publish(), len(board.grants())) == (2, "sent", 1)

"""The login page for applications, in Chromium."""

import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import pytest
from herald_harness import eventually
from herald_harness.admin_page import look, open_account_menu
from herald_harness.browser import Driver
from herald_harness.openid import Provider, encode
from herald_harness.places import WallClock


class Callback(BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response(200)
        self.send_header("Content-Type", "text/html")
        self.end_headers()
        self.wfile.write(b"<!doctype html><title>Application</title>The application")

    def log_message(self, *_):
        pass


@pytest.fixture
def site():
    """The origin of an application on another site than Herald."""
    with ThreadingHTTPServer(("127.0.0.1", 0), Callback) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        yield f"http://localhost:{server.server_port}"
        server.shutdown()


@pytest.mark.long
def test_each_step_names_the_application_as_text_and_the_host_to_return_to(start):
    provider, title = Provider(start()), "<b>Wiki</b> " + "W" * 48
    user = provider.add_user()
    app = provider.add_app("https://wiki.example:8443/callback", display_name=title, after_logout_uris=["https://bye.example/"])

    def visit(response, *texts):
        window.go("about:blank")
        window.go(response.header("location"))
        for text in texts:
            window.reads(text)
        assert (window.beyond(), window.barriers()) == ([], [])

    with Driver() as driver:
        window, host = driver.open("about:blank", width=320), "You will return to wiki.example:8443."
        visit(provider.authorize(provider.add_app("app.example:/callback", public=True)), "app that opens app.example: links.")
        visit(provider.authorize(app, prompt="consent"), f"Sign in to continue to {title}.", host)
        look(window, "login-destination")
        window.type("[name=login]", user.login)
        window.type("[name=password]", user.password)
        window.press("Sign in")
        window.reads(f"Sign in to {title}")
        visit(provider.authorize(app, prompt="consent"), f"Sign in to {title}", host)
        look(window, "login-confirm")
        cookie = provider.sign_in(user)
        provider.tokens(app, cookie)
        visit(provider.visit("/oauth/logout", cookie, client_id=app.name, post_logout_redirect_uri="https://bye.example/"),
              f"{title} asks you to sign out.", "You will return to bye.example.")

        window.go(provider.issuer)
        open_account_menu(window)
        window.press("Sessions…")
        window.reads(f"Application {title}")
        assert window.beyond() == []

        provider.change_app(app, second_factor=True)
        visit(provider.authorize(app), f"{title} requires a second factor", host)
        look(window, "login-factor")
        provider.change_app(app, everyone=False, groups=[provider.add_group()["name"]])
        visit(provider.authorize(app), f"No access to {title}", host)


@pytest.mark.long
def test_every_last_page_offers_a_way_to_continue(start, site, tmp_path):
    clock = WallClock(tmp_path)
    provider = Provider(start(env=clock.env))
    user, app = provider.add_user(), provider.add_app(f"{site}/callback", display_name="<b>Wiki</b>", url=f"{site}/wiki")
    address = provider.authorize(app).header("location")
    window = start.keep(Driver()).open("about:blank", width=360, height=720)

    def leave(title, label, url):
        window.reads(title)
        assert (window.beyond(), window.barriers()) == ([], [])
        look(window, f"last-{title.split()[0]}-{label.split()[0]}")
        window.press(label)
        eventually(lambda: window.ask("GET", "/url") == url, f"the browser reaches {url}")

    window.tell("Network.enable")
    window.tell("Network.setBlockedURLs", urls=["*/v1/authorizations*"])
    window.go(address)
    window.reads("Cannot continue")
    window.tell("Network.setBlockedURLs", urls=[])
    leave("Cannot continue", "Try again", address)
    window.type("[name=login]", user.login)
    window.type("[name=password]", user.password)
    clock.jump(16 * 60)
    window.press("Sign in")
    leave("This page has expired", "Open <b>Wiki</b>", f"{site}/wiki")
    for path, title in (("/signin#nonsense", "This page has expired"), ("/signin", "Nothing to sign in to"),
                        ("/oauth/response?request=old", "Invalid request")):
        window.go(provider.issuer + path)
        leave(title, "My applications", f"{provider.issuer}/#my-apps")
    window.go(f"{provider.issuer}/oauth/logout")
    window.press("Sign out")
    leave("Signed out", "My applications", f"{provider.issuer}/#my-apps")
    id_token = provider.tokens(app, provider.sign_in(user))["id_token"]
    window.go(f"{provider.issuer}/oauth/logout?id_token_hint={id_token}")
    leave("Signed out", "Open <b>Wiki</b>", f"{site}/wiki")


@pytest.mark.quick
def test_a_user_signs_in_confirms_is_refused_and_signs_out_without_the_web_ui(start, site):
    provider = Provider(start(web="no"))
    user = provider.add_user("<i>carol</i>")
    wiki = provider.add_app(f"{site}/callback", after_logout_uris=[f"{site}/bye"])
    payroll = provider.add_app(f"{site}/payroll", groups=[provider.add_group()["name"]])

    def follow(path, **parameters):
        window.go(site)
        window.run("location.href = arguments[0]", f"{provider.issuer}{path}?{encode(parameters)}")
        eventually(lambda: window.ask("GET", "/url") != f"{site}/", "the browser follows the link")

    def authorize(app, **more):
        follow("/oauth/authorize", response_type="code", client_id=app.name, redirect_uri=app.redirect, scope="openid email",
               state="xyz", **more)

    def arrival():
        return eventually(lambda: (url := window.ask("GET", "/url")).startswith(site) and url,
                          "the browser is back at the application")

    with Driver() as driver:
        window = driver.open(site, width=390)
        authorize(wiki, login_hint=user.login)
        window.reads(f"Sign in to continue to {wiki.name}.")
        window.reads(f"You will return to {site.removeprefix('http://')}.")
        assert "anonymous" not in window.text() and window.beyond() == []
        window.type("[name=password]", user.password)
        window.press("Sign in")
        tokens = provider.redeem(wiki, provider.returned(wiki, arrival())["code"]).json
        authorize(wiki, prompt="none")
        assert "code" in provider.returned(wiki, arrival())

        authorize(wiki, prompt="consent")
        window.reads(f"You are signed in as {user.login}.")
        window.reads("See your verified e-mail address")
        window.press("Continue")
        assert "code" in provider.returned(wiki, arrival())
        authorize(payroll)
        window.reads("Ask an admin for access.")
        window.press(f"Back to {payroll.name}")
        assert provider.returned(payroll, arrival())["error"] == "access_denied"

        follow("/oauth/logout", client_id=wiki.name, post_logout_redirect_uri=f"{site}/bye", state="s")
        window.reads("Sign out of")
        assert provider.accepts(tokens)
        window.press("Sign out")
        assert arrival() == f"{site}/bye?state=s" and not provider.accepts(tokens)
        assert window.log() == []
        window.go(f"{provider.issuer}/signin#nonsense")
        window.reads("return to the application and try again")


SIGN_IN = """return fetch('/v1/sessions', { method: 'POST', headers: { 'Content-Type': 'application/json' },
                                          body: JSON.stringify({ login: arguments[0], password: arguments[1] }) })
                 .then((response) => response.status)"""


def test_a_confirmation_counts_only_for_the_user_that_the_page_has_shown(start, site):
    provider = Provider(start())
    gina, hans, wiki = provider.add_user("gina"), provider.add_user("hans"), provider.add_app(f"{site}/callback")
    query = encode({"response_type": "code", "client_id": wiki.name, "redirect_uri": wiki.redirect, "scope": "openid",
                    "state": "xyz", "prompt": "consent"})
    with Driver() as driver:
        window = driver.open(provider.issuer)
        assert window.run(SIGN_IN, gina.login, gina.password) == 201
        window.go(f"{provider.issuer}/oauth/authorize?{query}")
        window.reads("You are signed in as gina.")
        assert window.run(SIGN_IN, hans.login, hans.password) == 201  # This is what another tab would do.
        window.press("Continue")
        window.reads("You are signed in as hans.")
        window.press("Continue")
        arrival = eventually(lambda: (url := window.ask("GET", "/url")).startswith(site) and url, "the application has the code")
    assert provider.userinfo(provider.redeem(wiki, provider.returned(wiki, arrival)["code"]).json).json["sub"] == hans.uuid

"""After a session has ended, pages, forms, old tabs and offline apps lead to the sign-in and back, behind real proxies."""

import pytest
from herald_harness import eventually
from herald_harness.admin_page import fits, look
from herald_harness.firefox import Firefox
from herald_harness.places import WallClock
from herald_harness.protected_sites import ProtectedSites, every_proxy
from herald_harness.proxies import SUB_PATH
from herald_harness.released import RELEASED
from herald_harness.site_browser import FILES, await_page, await_url, enter_password, install_worker, new_window

pytestmark = pytest.mark.long


class Visit:
    """A user who has signed in to the editor, which is in a second path block of the site."""

    def __init__(self, start, folder, proxy, window, released=False, prefix=""):
        self.clock, self.days, self.window = WallClock(folder), 0, window
        self.sites = sites = ProtectedSites(start, folder, proxy, prefix=prefix)
        sites.backend.files = FILES
        sites.open(start(**sites.server_options, env=self.clock.env), examples=(),
                   printed=RELEASED / "567429ba/proxies" if released else None)
        self.user, self.editor = sites.add_member("ann"), f"{sites.tv}/films/edit?film=1"
        window.go(self.editor)
        self.sign_in(self.editor)

    def next_day(self):
        self.days += 1
        self.clock.jump(self.days * 86400)

    def await_login_page(self, text="Sign in to continue to tv."):
        await_url(self.window, f"{self.sites.herald}/signin")
        self.window.reads(text)

    def sign_in(self, url, text="The editor"):
        enter_password(self.sites, self.window, self.user)
        self.arrive(url, text)

    def arrive(self, url, text="The editor"):
        await_url(self.window, url)
        self.window.reads(text)
        assert self.window.ask("GET", "/url") == url

    def leave_by(self, action):
        before = self.window.ask("GET", "/url")
        action()
        eventually(lambda: self.window.ask("GET", "/url") != before, "the browser leaves the page")

    def check_link_and_form(self, has_worker=False):
        link = f"{self.sites.tv}/films/edit?day={self.days}#flow/1?a=%20#b"
        self.next_day()
        self.window.go(link)
        self.sign_in(link)
        self.next_day()
        self.window.press("Save")
        self.await_login_page("Your form was not sent")
        if has_worker:
            self.sign_in(f"{self.sites.tv}/", "sha256")
        else:
            self.sign_in(link.partition("#")[0])
        assert "/save" not in self.sites.backend.paths


def check_layout(window, name):
    fits(window)
    window.look(360, 720)
    look(window, name)


@pytest.mark.parametrize("released", [False, True], ids=["current", "printed-by-0.2.0"])
@every_proxy
def test_links_forms_and_offline_apps_lead_to_the_sign_in_and_back(proxy, released, start, tmp_path):
    window = new_window(start)
    visit = Visit(start, tmp_path, proxy, window, released)
    visit.check_link_and_form()

    window.ask("DELETE", "/cookie")
    window.run("return Promise.allSettled(Array.from({length: 200}, (_, i) => fetch(`/item/${i}`, {redirect: 'manual'})))"
               ".then(() => 1)")
    assert len(window.ask("GET", "/cookie")) == 1
    window.go(visit.editor)
    visit.arrive(visit.editor)

    install_worker(window, "options")
    visit.check_link_and_form(has_worker=True)

    app = f"{visit.sites.files}/budget#month"
    window.go(app)
    await_page(window, app, visit.user)
    install_worker(window, "offline")
    window.reads("The app got 200")
    visit.next_day()
    window.reload()
    visit.sign_in(app, "sha256")


@every_proxy
def test_firefox_signs_in_through_a_service_worker(proxy, start, tmp_path):
    window = start.keep(Firefox("about:blank", any_certificate=True))
    visit = Visit(start, tmp_path, proxy, window)
    visit.check_link_and_form()
    install_worker(window, "plain")
    window.ask("DELETE", "/cookie")  # The user is still signed in to Herald.
    window.go(visit.editor)
    visit.arrive(visit.editor)
    visit.check_link_and_form(has_worker=True)


def test_the_back_button_restores_a_form_that_was_not_sent(start, tmp_path):
    window = new_window(start)
    visit = Visit(start, tmp_path, "nginx", window, prefix=SUB_PATH)
    window.type("[name=title]", "A long text")
    visit.next_day()
    window.press("Save")
    visit.await_login_page("Your form was not sent")
    check_layout(window, "form-sign-in")
    visit.sign_in(visit.editor)
    window.ask("POST", "/back")
    window.wait("document.querySelector('[name=title]').value === 'A long text'")

    window.ask("DELETE", "/cookie")  # The user is still signed in to Herald.
    window.press("Save")
    visit.await_login_page("You were not signed in to tv.")
    check_layout(window, "form-signed-in")
    window.press("Continue")
    visit.arrive(visit.editor)
    assert "/save" not in visit.sites.backend.paths
    window.press("Save")
    await_page(window, f"{visit.sites.tv}/save", visit.user)


@every_proxy
def test_old_login_and_sign_out_pages_lead_back_to_the_site(proxy, start, tmp_path):
    window = new_window(start)
    visit = Visit(start, tmp_path, proxy, window)
    front, link = f"{visit.sites.tv}/", f"{visit.sites.tv}/films/edit#part"
    window.go(f"{front}.herald/logout")
    window.press("Stay signed in")
    window.reads("Still signed in")
    check_layout(window, "still-signed-in")
    window.press("Open tv")
    visit.arrive(front, "sha256")

    window.go(f"{front}.herald/logout")
    window.reads("Sign out of")
    visit.clock.jump(3600)
    visit.leave_by(lambda: window.press("Sign out"))
    visit.await_login_page()
    visit.next_day()
    visit.sign_in(front, "sha256")

    visit.next_day()
    window.go(link)
    visit.await_login_page()
    bookmark = window.ask("GET", "/url")
    visit.next_day()
    window.tell("Network.clearBrowserCookies")
    visit.leave_by(window.reload)
    visit.sign_in(link)
    window.go(bookmark)
    visit.arrive(link)

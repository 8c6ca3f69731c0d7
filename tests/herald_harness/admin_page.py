"""Signs an admin in to the web UI, and checks its pages and their effects."""

import os
import pathlib

from .http import Http, admin, control

ADMIN = ("mara", "harbour at dawn")
# A page may arrange itself in the frames after a change of size.
PAGE_HEIGHT = """const frame = () => new Promise(requestAnimationFrame);
    return frame().then(frame).then(frame).then(() => document.documentElement.scrollHeight)"""


def ask(server, method, path, body=None):
    with Http(server) as http:
        answer = http.request(method, path, body, token=server.token)
    assert answer.status < 300, answer
    return answer.json if answer.body[:1] == b"{" else None


def sign_in(window, login=ADMIN[0], there="#tabs a"):
    window.type("[name=login]", login)
    window.type("[name=password]", ADMIN[1])
    window.press("Sign in")
    window.find(there)


def open_account_menu(window):
    """In the chat on a phone, the menu's button is in the drawer, which closes when the first room opens."""
    window.wait("""document.querySelector('#page > div:not([hidden], .chat, #banner) > *')
        || document.querySelector('.chat:not([hidden]) .chat-title h1 *')""")
    if not window.run("return document.querySelector('#me').checkVisibility()"):
        window.click(".chat-menu")
    window.click("[popovertarget=account]")


def with_admin(server):
    server.token = admin(server)
    ask(server, "POST", "/v1/identities", {"login": ADMIN[0], "password": ADMIN[1]})
    assert control(server, command="admin_add", login=ADMIN[0])["ok"]
    return server


def signed_in(driver, server):
    window = driver.open(f"http://127.0.0.1:{server.http_port}/")
    sign_in(window)
    return window


def look(window, name):
    """A picture for who wants to see it."""
    if folder := os.environ.get("HERALD_PICTURES"):
        window.picture(pathlib.Path(folder) / f"{name}.png")


def fits(window):
    """On any screen, in light and dark; and has names for who cannot see it."""
    for width, dark in ((320, False), (390, True), (1440, False)):
        window.look(width, dark=dark)
        assert (window.beyond(), window.barriers()) == ([], [])


def check_screen(window, name, whole=False):
    """Checks that the screen fits and passes axe-core on a phone and on a desktop, in light and dark.

    With `whole`, the screen is as high as the page."""
    for width, height in (360, 740), (1440, 900):
        for dark in True, False:
            window.look(width, height, dark)
            if whole:
                window.look(width, window.run(PAGE_HEIGHT), dark)
            look(window, f"{name}-{width}{'-dark' * dark}")
            assert (window.beyond(), window.barriers()) == ([], [])


def show(window, place):
    window.run("location.hash = arguments[0]", place)
    window.reload()


def user(server, login):
    return ask(server, "GET", f"/v1/identities?login={login}&groups=true&has_password=true")


def load(server, text):
    after = ""
    while after is not None:
        after = ask(server, "POST", f"/v1/import{after and f'?after={after}'}", text.encode())["next"]


def signs_in(server, login, password):
    with Http(server) as http:
        return http.request("POST", "/v1/sessions", {"login": login, "password": password}).status == 201


def member_menu(login):
    return f"[data-member][aria-label='Actions: {login}']"


def act_on_member(window, login, action):
    """Chooses an action in the menu of a member's row."""
    window.click(member_menu(login))
    window.click_found("Array.from(document.querySelectorAll('.menu:popover-open button'))"
                       ".find((one) => one.textContent === a[0])", action)


def member_is(window, login, mark):
    window.wait("Array.from(document.querySelector(a[0]).parentElement.querySelectorAll('.mark'))"
                ".some((one) => one.textContent === a[1])", member_menu(login), mark)


def tick(window, label):
    """Toggles the checkbox with this label by keyboard."""
    window.wait("""Array.from(document.querySelectorAll('.tick')).some((one) => {
        if (!one.innerText.startsWith(a[0]) || !one.checkVisibility()) return false;
        one.control.focus();
        return true;
    })""", label)
    window.keys("Space")


def unfold(window, title):
    """Opens the folded part of a panel by keyboard, unless it is open."""
    summary = "Array.from(document.querySelectorAll('aside summary')).find((one) => one.textContent === a[0])"
    if window.wait(f"{summary}.parentElement.open ? 'open' : ({summary}.focus(), 'closed')", title) == "closed":
        window.keys("Enter")
    window.wait(f"{summary}.parentElement.open", title)


def on_first_screen(window, selector):
    """Returns whether something matches, and each match can be clicked without scrolling."""
    return window.run("""scrollTo(0, 0);
        const all = Array.from(document.querySelectorAll(arguments[0]));
        return all.length > 0 && all.every((one) => {
            const { x, y, width, height } = one.getBoundingClientRect();
            return one.contains(document.elementFromPoint(x + width / 2, y + height / 2));
        })""", selector)

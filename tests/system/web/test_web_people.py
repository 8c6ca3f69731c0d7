"""The pages for admins in Chromium: people, groups, shared texts."""

import json
import socket
from concurrent.futures import ThreadPoolExecutor

import pytest
from herald_harness import Http, admin, control, eventually
from herald_harness.admin_page import act_on_member, check_screen, member_is, on_first_screen, unfold
from herald_harness.browser import KEYS, Driver

ADMIN = ("mara", "harbour at dawn")
PEOPLE = {"carol": "Carol Whitfield", "carla.m": "Carla Mendes", "tom": "Tom Carter", "bea": "Béatrice Lund",
          "carys": "<script>alert(1)</script>", "<img/src=x/onerror=alert(1)>": "\u202eevil"}
ROWS = "Array.from(document.querySelectorAll('tbody a > span > :first-child > bdi'), (one) => one.textContent)"


class Roll:
    """What is asked beside the page, with an admin token."""

    def __init__(self, server):
        self.server, self.token = server, admin(server)

    def ask(self, method, path, body=None, **more):
        with Http(self.server) as http:
            answer = http.request(method, path, body, token=self.token, **more)
        assert answer.status < 300, answer
        return answer.json if answer.body[:1] == b"{" else answer.body

    def uuid(self, login):
        return self.ask("GET", f"/v1/identities?login={login}")["uuid"]

    def lets_in(self, login, password):
        with Http(self.server) as http:
            return http.request("POST", "/v1/sessions", {"login": login, "password": password}).status == 201


@pytest.fixture
def roll(start):
    made = Roll(start())
    made.ask("POST", "/v1/identities", {"login": ADMIN[0], "password": ADMIN[1]})
    assert control(made.server, command="admin_add", login=ADMIN[0])["ok"]
    made.groups = {name: made.ask("POST", "/v1/groups", {"name": name})["uuid"] for name in ("10a", "7b")}
    for login, name in PEOPLE.items():
        uuid = made.ask("POST", "/v1/identities", {"login": login, "name": name})["uuid"]
        if login in ("carol", "tom"):
            made.ask("PUT", f"/v1/groups/{made.groups['7b']}/members/{uuid}", {})
    return made


@pytest.fixture(scope="module")
def browser():
    with Driver() as driver:
        yield driver.open("about:blank")


@pytest.fixture
def window(browser, roll):
    """Signed in as the admin. window.show("people?begins=car"): as if somebody opened that address."""
    def show(place):
        browser.go("about:blank")
        browser.go(f"http://127.0.0.1:{roll.server.http_port}/#{place}")
        browser.wait("document.querySelector('.admin:not([hidden]) :is(.foot:not(:empty), .rows a, .rows dd, [type=file])')")
    browser.go(f"http://127.0.0.1:{roll.server.http_port}/")
    browser.type("[name=login]", ADMIN[0])
    browser.type("[name=password]", ADMIN[1])
    browser.press("Sign in")
    browser.find("#tabs a")
    browser.show = show
    yield browser
    browser.go("about:blank")


def lists(window, *logins):
    """Waits until these are in the list of people, in this order."""
    window.wait(f"JSON.stringify({ROWS}) === JSON.stringify(a[0])", logins)


def text(window, selector):
    window.find(selector)
    return window.run("const one = document.querySelector(arguments[0]); return one.value ?? one.textContent", selector)


def write(window, selector, new):
    """In place of what is there."""
    window.click(selector)
    window.keys("Control+a")
    window.paste(new)


# --- people -----------------------------------------------------------------------------------------------------


@pytest.mark.long
def test_people_are_found_by_their_first_letters_and_by_their_group(window):
    window.show("people")
    window.keys("car")  # the search has the focus
    lists(window, "carla.m", "carol", "carys", "tom")
    write(window, "[type=search]", "7b")
    window.press("Show group 7b")
    lists(window, "carol", "tom")
    window.reload()  # the address tells all of it
    lists(window, "carol", "tom")
    write(window, "[type=search]", "whit")
    lists(window, "carol")
    window.click("tbody a")
    window.type("aside [name=name]", "s")
    write(window, "[type=search]", "tom")
    lists(window, "tom")
    assert text(window, "aside [name=name]") == "Carol Whitfields", "what was typed keeps her open"
    window.type("aside [name=name]", KEYS["Backspace"])
    write(window, "[type=search]", "c")
    lists(window, "carol", "tom")
    assert text(window, "aside [name=login]") == "carol"
    window.keys("art")  # nobody is to take her for him
    window.wait("!document.querySelector('.admin aside') && !location.hash.includes('open=')")
    assert window.run("return document.activeElement.value") == "cart"


@pytest.mark.long
def test_a_new_password_is_shown_once_and_lets_in(window, roll):
    window.show(f"people?open={roll.uuid('carol')}")
    window.press("Reset password…")
    window.press("Set password")
    password = text(window, ".secret")
    assert roll.lets_in("carol", password)
    window.press("Done")
    window.wait("!document.documentElement.outerHTML.includes(a[0])", password)  # a box is told later that it was closed


def test_a_link_lets_somebody_choose_a_password(window, roll):
    window.show(f"people?open={roll.uuid('tom')}")
    window.press("Reset password…")
    window.press("Create reset link")
    secret = text(window, ".secret").split("#link=")[1]
    window.press("Done")
    with Http(roll.server) as http:
        assert http.request("POST", "/v1/sessions", {"link": secret, "password": "my own choice"}).status == 201
    assert roll.lets_in("tom", "my own choice")


@pytest.mark.long
def test_who_is_not_found_is_made_in_the_group_that_was_chosen(window, roll):
    window.show(f"people?begins=carrol&group={roll.groups['10a']}")
    window.press("Create carrol")
    window.press("Create user")
    window.press("Continue")
    assert roll.lets_in("carrol", text(window, "dialog code"))
    window.tell("Browser.grantPermissions", permissions=["clipboardReadWrite", "clipboardSanitizedWrite"])
    window.press("Copy")
    window.reads("Copied")
    window.press("Done")
    lists(window, "carrol")
    assert text(window, "aside [name=login]") == "carrol"
    assert roll.ask("GET", f"/v1/identities/{roll.uuid('carrol')}?groups=true")["groups"] == ["10a"]


@pytest.mark.long
def test_a_helper_is_let_in_as_an_admin_and_not_into_the_class_that_is_shown(window, roll):
    window.show(f"people?group={roll.groups['7b']}")
    window.press("Add user")
    window.type("dialog [name=login]", "helper")
    window.click("dialog [name=member]")
    window.click("dialog [name=admin]")
    window.press("Create user")
    window.press("Continue")
    assert roll.lets_in("helper", text(window, "dialog code"))
    helper = roll.ask("GET", "/v1/identities?login=helper&groups=true")
    assert helper["admin"] and not helper.get("groups")


@pytest.mark.long
def test_a_person_is_changed_by_the_keyboard_alone(window, roll):
    window.show("people")
    window.keys("bea")
    window.reads("matching “bea”")
    lists(window, "bea")
    window.keys("Down", "Enter")
    window.wait("document.activeElement.matches('aside h2')")
    window.keys(*["Tab"] * 11, "Control+a", "Bea Lund", "Enter")  # The 11th control is the full name.
    window.reads("Saved.")
    assert roll.ask("GET", "/v1/identities?login=bea")["name"] == "Bea Lund"
    window.keys("Escape")
    window.wait("document.activeElement.matches('tbody a')")
    window.run("""window.row = document.activeElement;
                  document.querySelector('[type=search]').dispatchEvent(new Event('input'))""")
    window.wait("!row.isConnected && document.activeElement.matches('tbody a')")  # also when the list is drawn anew
    window.keys("/", "tom")
    lists(window, "tom")


@pytest.mark.long
def test_a_users_page_starts_with_permissions_and_groups_and_folds_what_is_rarely_needed(window, roll):
    window.show(f"people?open={roll.uuid('carol')}")
    window.find("aside .ticks")
    for size in (360, 740), (1440, 900):
        window.look(*size)
        assert on_first_screen(window, "aside fieldset [type=checkbox]")
    folds = ["History", "First and last name", "Sessions"]
    closed = "return Array.from(document.querySelectorAll('aside details:not([open]) > summary'), (one) => one.textContent)"
    assert window.run(closed) == folds
    check_screen(window, "user-folded", whole=True)
    for title in folds:
        unfold(window, title)
    check_screen(window, "user-unfolded", whole=True)
    window.click(f"a[data-uuid='{roll.uuid('tom')}']")
    window.wait("document.querySelector('aside [name=login]').value === 'tom'")
    assert window.run(closed) == []


@pytest.mark.long
def test_ticks_say_what_is_saved_or_refused_and_ask_before_an_admin_is_made(window, roll):
    uuid, gone = roll.uuid("tom"), roll.ask("POST", "/v1/groups", {"name": "Gone"})["uuid"]
    window.show(f"people?open={uuid}")
    window.find("aside fieldset .tick")
    roll.ask("DELETE", f"/v1/groups/{gone}")
    tick = "Array.from(document.querySelectorAll('.tick')).find((one) => one.innerText.startsWith(a[0])).firstChild"
    window.run(f"const a = arguments; {tick}.click()", "Admin")
    window.reads("Make tom an admin?")
    window.keys("Enter")  # on Cancel
    window.wait(f"!document.querySelector('dialog') && !{tick}.checked", "Admin")
    assert not roll.ask("GET", f"/v1/identities/{uuid}").get("admin")
    for label, now in {"Admin": "an admin", "Disabled": "disabled", "10a": "in 10a"}.items():
        window.run(f"const a = arguments; {tick}.click()", label)
        if confirmation := {"Admin": "Make admin", "Disabled": "Disable"}.get(label):
            window.press(confirmation)
        window.reads(f"Saved: tom is now {now}.")
    window.wait("['admin', 'disabled', '7b, 10a'].every((one) => document.querySelector('tbody').innerText.includes(one))")
    tom = roll.ask("GET", f"/v1/identities/{uuid}?groups=true")
    assert tom["admin"] and tom["disabled"] and sorted(tom["groups"]) == ["10a", "7b"]
    window.run(f"const a = arguments; {tick}.click()", "Gone")
    window.reads("it may have been deleted")
    assert not window.run(f"const a = arguments; return {tick}.checked", "Gone")


@pytest.mark.long
def test_who_was_changed_by_somebody_else_is_not_overwritten_unseen(window, roll):
    uuid = roll.uuid("carla.m")
    window.show(f"people?open={uuid}")
    write(window, "aside [name=name]", "Carla M.")
    roll.ask("PATCH", f"/v1/identities/{uuid}", {"name": "Carla Mendes-Lund"})
    window.press("Save")
    window.reads("the full name is now “Carla Mendes-Lund”")
    assert text(window, "aside [name=name]") == "Carla M."
    window.press("Save")
    window.reads("Saved.")
    assert roll.ask("GET", f"/v1/identities/{uuid}")["name"] == "Carla M."
    write(window, "aside [name=login]", "carol")
    window.press("Save")
    window.wait("document.querySelector('aside [name=login][aria-invalid]')")
    window.reads("another account has this login")


@pytest.mark.long
def test_who_is_deleted_is_named_first(window, roll):
    uuid = roll.ask("POST", "/v1/identities", {"login": "leaver"})["uuid"]
    window.show(f"people?begins=leaver&open={uuid}")
    window.click("aside .alarm")
    window.type("[name=typed]", "leave")
    assert window.run("return document.querySelector('dialog .alarm').disabled")
    window.keys("r", "Enter")
    lists(window)
    with Http(roll.server) as http:
        assert http.get(f"/v1/identities/{uuid}", token=roll.token).status == 404


@pytest.mark.long
def test_many_come_a_hundred_at_a_time(window, roll):
    group = roll.ask("POST", "/v1/groups", {"name": "Many"})["uuid"]
    for number in range(130):
        uuid = roll.ask("POST", "/v1/identities", {"login": f"zz{number * 7 % 130}"})["uuid"]
        roll.ask("PUT", f"/v1/groups/{group}/members/{uuid}", {})
    roll.ask("POST", "/v1/identities", {"login": "ZZ"})
    window.show("people?begins=zz")
    window.wait(f"{ROWS}.length === 100 && {ROWS}[0] === 'ZZ'")  # who is called so comes first
    window.press("More")
    window.reads("All 131 users matching")
    focused = window.run("return document.activeElement.querySelector('bdi').textContent")
    assert focused == sorted(f"zz{n}" for n in range(130))[99]
    window.show(f"groups?open={group}")  # members are in order, over all hundreds
    window.press("More")
    window.wait("document.querySelectorAll('.members a').length === 130")
    assert window.run("return Array.from(document.querySelectorAll('.members a'), (one) => one.textContent)") == [
        f"zz{number}" for number in range(130)]


@pytest.mark.long
def test_one_of_100_000_is_found_by_a_few_letters(window, roll):
    named = {50_000: "Quentin Quay", 99_999: "Quirin Sandbank"}
    head = (f"POST /v1/identities HTTP/1.1\r\nHost: herald\r\nAuthorization: Bearer {roll.token}\r\n"
            "Content-Type: application/json\r\n")

    def make(first):
        """Each 200th, all asked for at once."""
        bodies = [json.dumps({"login": f"y{n}", "name": named.get(n, "")}) for n in range(first, 100_000, 200)]
        with socket.create_connection(("127.0.0.1", roll.server.http_port)) as one:
            one.sendall("".join(f"{head}Content-Length: {len(body)}\r\n\r\n{body}" for body in bodies).encode())
            one.shutdown(socket.SHUT_WR)
            return one.makefile("rb").read().count(b"HTTP/1.1 201 ")
    with ThreadPoolExecutor(200) as pool:
        assert sum(pool.map(make, range(200))) == 100_000
    window.show("people")
    for typed, found in {"y77777": "y77777", "quay": "y50000", "quir": "y99999"}.items():
        write(window, "[type=search]", typed)
        lists(window, found)


def test_names_of_others_stay_text(window, roll):
    roll.ask("POST", "/v1/groups", {"name": "<img src=x>"})
    for place in ("people", f"people?open={roll.uuid('carys')}", "groups"):
        window.show(place)
        assert window.run("return document.querySelectorAll('main :is(img, script)').length") == 0
        assert not [line for line in window.log() if "Content Security Policy" in line]
    window.show("people?begins=%3Cimg")
    lists(window, "<img/src=x/onerror=alert(1)>")


# --- groups -----------------------------------------------------------------------------------------------------


def test_a_group_is_made_filled_and_deleted(window, roll):
    def members():
        uuid = roll.ask("GET", "/v1/groups?name=Choir")["uuid"]
        return [(one["login"], one.get("muted", False)) for one in roll.ask("GET", f"/v1/groups/{uuid}/members")["members"]]

    window.show("groups")
    window.press("New group")
    window.type("dialog [name=name]", "Quire")
    window.click("dialog .tick input")  # The admin does not join.
    window.press("Create group")
    write(window, "aside [name=name]", "Choir")
    window.press("Save")
    window.reads("Saved.")
    write(window, "aside [type=search]", "carla")
    window.click("[aria-label='Add: carla.m']")
    act_on_member(window, "carla.m", "Mute")
    member_is(window, "carla.m", "muted")
    assert members() == [("carla.m", True)]
    act_on_member(window, "carla.m", "Remove…")
    window.reads("does not restore their access to earlier messages")
    window.keys("Enter")  # Cancel has the focus.
    window.wait("document.activeElement.ariaLabel === 'Actions: carla.m'")
    assert members() == [("carla.m", True)]
    window.keys("Enter", "Up", "Enter")
    window.press("Remove from group")
    window.reads("No members yet.")
    assert members() == []
    asked = window.run("""const one = document.querySelector('aside select'), real = fetch, asked = [];
        window.fetch = (...words) => asked.push(words[1].body) && real(...words);
        for (one.value of arguments) one.dispatchEvent(new Event('change'));
        return Promise.resolve().then(() => asked);""", roll.groups["10a"], roll.groups["7b"])
    assert len(asked) == 1, "one after the other, or the first could be done last"
    eventually(lambda: roll.ask("GET", "/v1/groups?name=Choir").get("speakers") == roll.groups["7b"], "only 7b speaks")
    window.run("document.querySelector('#toasts').replaceChildren()")  # They cover the end of the page for ten seconds.
    window.click("aside .alarm")
    window.type("[name=typed]", "Choir")
    window.keys("Enter")
    window.wait("!document.querySelector('.keys').innerText.includes('Choir')")


@pytest.mark.long
def test_a_whole_class_gets_new_passwords(window, roll):
    uuid = roll.ask("POST", "/v1/groups", {"name": "Class"})["uuid"]
    for login in ("carol", "bea", ADMIN[0]):
        roll.ask("PUT", f"/v1/groups/{uuid}/members/{roll.uuid(login)}", {})
    roll.ask("PATCH", f"/v1/identities/{roll.uuid('carol')}", {"password": "her own choice"})
    window.show(f"groups?open={uuid}")
    window.find(".members a")
    window.press("Passwords or invitation links…")
    window.reads("Create 1 password")
    window.click("dialog .picklist + .tick input")
    window.reads("This replaces the password of 1 user")
    window.press("Create 2 passwords")
    window.reads("Print")
    made = window.run("""return Array.from(document.querySelectorAll('dialog tr'),
        (one) => [one.querySelector('bdi').textContent, one.cells[1].textContent])""")
    assert [login for login, _ in made] == ["carol", "bea"]
    assert all(roll.lets_in(*one) for one in made) and roll.lets_in(*ADMIN)
    window.press("Done")
    window.press("Close anyway")


# --- shared texts -----------------------------------------------------------------------------------------------


@pytest.mark.long
def test_a_text_that_somebody_else_has_saved_is_shown_beside_one_s_own(window, roll):
    path = "/v1/settings/timetable/monday"
    roll.ask("PUT", path, b"Tides\r\nBoats\r\n")
    window.show("texts?begins=time&open=timetable/monday")
    write(window, "textarea", "Tides\nBoats. Take a coat!\n")
    roll.ask("PUT", path, b"Tides\nBoats\nKnots\n")
    window.press("Save")
    window.reads("Someone else changed this setting while you were editing")
    assert window.run("return Array.from(document.querySelectorAll('mark'), (one) => one.textContent)") == ["Boats\n", "Knots\n"]
    window.press("Save mine")
    window.find(".two textarea")
    window.reads("Undo")
    assert roll.ask("GET", path) == b"Tides\r\nBoats. Take a coat!\r\n"
    window.press("Undo")
    window.wait("document.querySelector('textarea').value.includes('Knots')")
    assert roll.ask("GET", path) == b"Tides\nBoats\nKnots\n"


def test_a_text_is_made_deleted_and_brought_back(window, roll):
    window.show("texts?begins=welc")
    window.press("Create welc")
    write(window, "[name=key]", "welcome")
    window.press("Continue")
    window.type("textarea", "Aboard!")
    window.press("Save")
    window.reads("Saved.")
    assert roll.ask("GET", "/v1/settings/welcome") == b"Aboard!"
    window.press("Delete")
    window.reads("This setting does not exist.")
    window.press("Undo")
    window.wait("document.querySelector('textarea').value === 'Aboard!'")
    assert roll.ask("GET", "/v1/settings/welcome") == b"Aboard!"


@pytest.mark.long
def test_what_was_typed_is_there_when_one_comes_back(window, roll):
    roll.ask("PUT", "/v1/settings/draft", b"one")
    window.show("texts?open=draft")
    window.type("textarea", " two")
    window.press("Users")
    window.find("tbody a")
    window.run("history.back()")
    window.find(".two textarea")
    window.wait("document.querySelector('textarea').value === 'one two'")


# --- all of them ------------------------------------------------------------------------------------------------


@pytest.mark.long
def test_the_sign_in_form_takes_a_verified_address_and_ignores_spaces_around_it(browser, roll):
    roll.ask("POST", "/v1/identities", {"login": "zora", "password": "a secret",
                                        "email": "z@example.org", "email_verified": True})
    window = browser.driver.open(f"http://127.0.0.1:{roll.server.http_port}/")
    window.type("[name=login]", " z@example.org ")
    window.type("[name=password]", "a secret")
    window.press("Sign in")
    window.find(".chat")
    window.close()


def test_only_admins_are_shown_these_pages(browser, roll):
    roll.ask("POST", "/v1/identities", {"login": "pupil", "password": "a secret"})
    window = browser.driver.open(f"http://127.0.0.1:{roll.server.http_port}/#people")
    window.type("[name=login]", "pupil")
    window.type("[name=password]", "a secret")
    window.press("Sign in")
    window.find(".chat")
    assert window.run("return document.querySelector('.admin, #tabs:not([hidden])')") is None
    window.close()


@pytest.mark.parametrize("width, dark", [(320, False), (390, True), (1440, False)])
@pytest.mark.long
def test_nothing_is_cut_off_or_pale_or_nameless(window, roll, width, dark):
    key = "long/" * 20 + "key"
    roll.ask("PUT", f"/v1/settings/{key}", b"x" * 300)
    window.look(width, dark=dark)
    try:
        for place in ("people?begins=car", f"people?begins=car&open={roll.uuid('carys')}", "groups",
                      f"groups?open={roll.groups['7b']}", "texts", f"texts?open={key}", "import", "servers"):
            window.show(place)
            if "open=" in place:
                window.find("aside form, aside textarea")
            assert not window.beyond(), place
            assert window.barriers() == [], place
    finally:
        window.look(1440)

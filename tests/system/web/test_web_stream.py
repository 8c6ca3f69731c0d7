"""The public stream and the account menu of the web UI, in Chromium."""

import json
import re

import pytest
from herald_harness import new_name, reserve_port
from herald_harness.browser import Driver
from herald_harness.chat_page import TEXTS
from herald_harness.command import Command
from herald_harness.http import Http
from herald_harness.server import ROOT


@pytest.fixture(scope="module")
def driver():
    with Driver() as one:
        yield one


@pytest.fixture
def browse(driver, shared):
    """Opens the page of the shared server in a browser of its own, with a new account unless told otherwise."""
    windows = []

    def make(account=True, **more):
        windows.append(driver.open(f"http://127.0.0.1:{shared.http_port}/", **more))
        if account:
            windows[-1].login = make_account(windows[-1])
        return windows[-1]
    yield make
    for window in windows:
        window.close()


def make_account(window, login=None, password="a secret"):
    login = login or new_name("pupil")
    window.press("Create account")
    window.type("[name=login]", login)
    window.type("[name=password]", password)
    window.press("Create account")
    window.click(".sidebar a[href$=public]")
    window.find("textarea[placeholder='Message the public stream']")
    return login


def say(window, text):
    window.type(".composer textarea", text)
    window.press("Send")


def hears(window, text):
    window.wait(f"{TEXTS}.includes(a[0])", text)


def said(window):
    return window.run(f"return {TEXTS}")


# --- talking ----------------------------------------------------------------------------------------------------


@pytest.mark.open
@pytest.mark.long
def test_two_make_accounts_and_hear_each_other_over_a_kill(driver, start):
    options = {"listen": f"127.0.0.1:{reserve_port()}", "http": f"127.0.0.1:{reserve_port()}"}
    server = start(**options)
    address = f"http://127.0.0.1:{server.http_port}/"
    one, two = driver.open(address), driver.open(address)
    make_account(one)
    make_account(two)
    say(one, "The north gate opens at six.")
    hears(two, "The north gate opens at six.")
    server.kill()
    for window in (one, two):
        window.reads("Reconnecting…")
    say(one, "Boats leave at ten.")
    one.reads("Sending…")
    two.type(".composer textarea", "Take a")  # and is not done yet
    assert start.restart(server, **options).http_port
    hears(two, "Boats leave at ten.")
    two.type(".composer textarea", " coat!")
    two.press("Send")
    for window in (one, two):
        hears(window, "Take a coat!")
        assert said(window) == ["The north gate opens at six.", "Boats leave at ten.", "Take a coat!"]
        assert "Reconnecting" not in window.text()
        window.close()


@pytest.mark.open
@pytest.mark.long
def test_a_session_that_ends_while_something_is_written_costs_nothing(browse, shared):
    window = browse()
    window.type(".composer textarea", "I was not done.")
    with Http(shared) as http:
        me = http.request("GET", f"/v1/identities?login={window.login}").json
        assert http.request("DELETE", f"/v1/identities/{me['uuid']}/sessions", user=(window.login, "a secret")).status == 204
    window.run("document.querySelector('.composer form').requestSubmit()")  # the page may have noticed, and its box be in the way
    window.reads("Sign in again")
    window.type("dialog [name=password]", "wrong")
    window.click("dialog .main")
    window.wait("document.querySelector('dialog .wrong').textContent")
    window.keys("Control+a", "a secret")
    window.click("dialog .main")
    hears(window, "I was not done.")


@pytest.mark.long
def test_a_refusal_that_comes_after_a_new_sign_in_asks_for_no_password(browse, shared):
    window, (login, password) = browse(account=False), shared.register()
    assert window.wait("""(window.found ??= import("/web/herald.js").then(async ({ Herald }) => {
        const herald = new Herald(), real = window.fetch, { uuid } = await herald.signIn(a[0], a[1]);
        await fetch("/v1/sessions/self", { method: "DELETE" });
        herald.signedOut = async () => { throw new Error("asked for a password"); };
        window.fetch = async (...words) => {
            window.fetch = real;
            const late = await real(...words);
            await herald.signIn(a[0], a[1]);
            return late;
        };
        return (await herald.request("GET", `/v1/identities/${uuid}/sessions`)).sessions.length;
    }).catch((why) => why.message).then((end) => window.end = end)) && window.end""", login, password) == 1


@pytest.mark.open
@pytest.mark.long
def test_who_has_no_account_reads_along_where_that_is_permitted(driver, start):
    server = start(registration="admin")
    window = driver.open(f"http://127.0.0.1:{server.http_port}/")
    window.press("Continue anonymously")
    server.anonymous().publish({"object": {"type": "Note", "content": "for everybody"}})
    hears(window, "for everybody")
    window.press("Sign in")
    window.find("[name=login]")
    assert "Create account" not in window.text()
    window.press("Continue anonymously")
    hears(window, "for everybody")  # once more, for the page has begun anew
    window.go(f"http://127.0.0.1:{start(anonymous='refuse').http_port}/")
    window.reads("Create account")
    assert "Continue anonymously" not in window.text()
    window.close()


@pytest.mark.open
def test_people_look_after_their_own_account(browse, shared):
    window, ground = browse(), "return getComputedStyle(document.body).backgroundColor"
    light = window.run(ground)

    def open_menu(entry):
        window.click("#me button")
        window.press(entry)
    with Http(shared) as http:  # another device
        assert http.request("POST", "/v1/sessions", {"login": window.login, "password": "a secret"}).status == 201
    open_menu("Sessions…")
    window.dialog_focuses("Close")
    window.press("Revoke")
    window.wait("!Array.from(document.querySelectorAll('dialog li button')).length")
    window.press("Close")
    open_menu("Change password…")
    window.type("[name=old]", "not it")
    window.type("[name=password]", "a better one")
    window.press("Save")
    window.wait("document.querySelector('dialog .wrong').textContent")
    window.keys("Control+a", "a secret")
    window.press("Save")
    window.reads("Password changed.")
    say(window, "still here")
    hears(window, "still here")
    window.run("const one = document.querySelector('#me select'); one.value = 'dark'; one.dispatchEvent(new Event('change'))")
    assert window.run(ground) != light
    window.reload()
    window.type(".composer textarea", "nobody else's business")
    assert window.run(ground) != light
    open_menu("Sign out")
    window.press("Discard and sign out")
    window.type("[name=login]", window.login)
    window.type("[name=password]", "a better one")
    window.press("Sign in")
    window.click(".sidebar a[href$=public]")
    window.find("textarea[placeholder='Message the public stream']")
    assert window.run("return document.querySelector('.composer textarea').value") == ""


# --- reading ----------------------------------------------------------------------------------------------------


ODD = [  # beside the samples of tests/data
    {"type": "Create", "object": {"type": "Note", "content": "<p>Cut it &lt; 5&nbsp;mm.</p><p>Then <b>wait</b>.</p>"}},
    {"type": "Create", "object": {"type": "Note", "summary": "the end of the film", "sensitive": True, "content": "He did it."}},
    {"type": "Question", "name": "Which one?", "oneOf": [{"name": "Red"}, {"name": "Green"}]},
    {"type": "Remove", "object": [{"type": "Image", "name": str(n)} for n in range(5)], "target": {"name": "Coast"}},
    {"verb": "post", "object": {"objectType": "file", "displayName": "plan.pdf"}, "actor": "https://a.example/people/chen"},
    {"type": "IssuesEvent", "repo": {"name": "bo/map"}, "payload": {"action": "opened", "issue": {"title": "No scale"}}},
    {"type": "https://a.example/ns#Wave", "object": "https://a.example/people/bo"}, {"level": 1, "of": "water"}, {},
]


@pytest.mark.open
def test_an_activity_reads_as_in_the_terminal(driver, shared, home, start):
    files = sorted((ROOT / "tests" / "data" / "activities").iterdir())
    samples = [b" ".join(path.read_bytes().split(b"\n")) for path in files] + [json.dumps(one).encode() for one in ODD]
    cases = json.loads((ROOT / "tests/data/activity_fields.json").read_text())
    samples += [json.dumps(case["activity"]).encode() for case in cases]
    follower = start.keep(Command(home, "follow", HERALD_SERVERS=shared.address)).ready()
    shared.anonymous().publish(*samples)
    follower.wait_out(count=len(samples))
    window = driver.open(f"http://127.0.0.1:{shared.http_port}/")
    lines = window.wait("""(window.lines ??= (import("/web/activity.js").then(({ read }) => window.lines = a[0].map((one) => {
        const { kind, text, as } = read(JSON.parse(one), "anonymous", Date.now());
        return `anonymous${as && ` (${as})`}: ${kind && `[${kind}] `}${text}`;
    })), 0)) || null""", [one.decode() for one in samples])
    window.close()

    def plain(line):
        line = re.sub(r" \(of [^)]*\)$", "", line.replace("]: ", "] "))
        return re.sub(r"\s+", " ", re.sub(r"[“”]", '"', line)).strip()
    assert [plain(line) for line in lines] == [plain(line[9:]) for line in follower.out]
    assert [line.split("anonymous: ", 1)[1].rstrip() for line in follower.out[-len(cases):]] == [case["shown"] for case in cases]

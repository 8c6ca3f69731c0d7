"""The page in Chromium, as people use it: signing in, saying something, hearing others, through cuts and restarts."""

import json
import re
import socket
import socketserver
import threading

import pytest
from browser import Driver
from herald_harness import eventually, new_name, reserve_port
from herald_harness.cluster import needs_etcd
from herald_harness.command import Command
from herald_harness.http import Http
from herald_harness.server import ROOT

SAID = "Array.from(document.querySelectorAll('[role=log] .say p'), (one) => one.innerText)"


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
    window.find(".stream textarea")
    return login


def say(window, text):
    window.type(".write textarea", text)
    window.press("Post")


def hears(window, text):
    window.wait(f"{SAID}.includes(a[0])", text)


def said(window):
    return window.run(f"return {SAID}")


# --- talking ----------------------------------------------------------------------------------------------------


def test_two_make_accounts_and_hear_each_other_over_a_kill(driver, start):
    options = {"listen": f"127.0.0.1:{reserve_port()}", "http": f"127.0.0.1:{reserve_port()}"}
    server = start(**options)
    address = f"http://127.0.0.1:{server.http_port}/"
    one, two = driver.open(address), driver.open(address, width=390)
    make_account(one)
    make_account(two)
    say(one, "The north gate opens at six.")
    hears(two, "The north gate opens at six.")
    server.kill()
    for window in (one, two):
        window.reads("Not connected since")
    say(one, "Boats leave at ten.")
    one.reads("take back")
    two.type(".write textarea", "Take a")  # and is not done yet
    assert start.restart(server, **options).http_port
    hears(two, "Boats leave at ten.")
    two.type(".write textarea", " coat!")
    two.press("Post")
    for window in (one, two):
        hears(window, "Take a coat!")
        window.reads("Cut off")
        assert said(window) == ["The north gate opens at six.", "Boats leave at ten.", "Take a coat!"]
        assert "Not connected" not in window.text()
        window.close()


class OneName(socketserver.ThreadingTCPServer):
    """One address for several servers: each connection goes to the first that answers."""
    daemon_threads = True

    def __init__(self, ports):
        super().__init__(("127.0.0.1", 0), None)
        self.ports = ports
        self.address = f"http://127.0.0.1:{self.server_address[1]}/"
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def finish_request(self, request, client_address):
        for port in self.ports:
            try:
                server = socket.create_connection(("127.0.0.1", port))
                break
            except ConnectionRefusedError:
                continue
        else:
            return

        def pump(source, target):
            try:
                while data := source.recv(65536):
                    target.sendall(data)
            except OSError:
                pass
            for end in (source, target):
                try:
                    end.shutdown(socket.SHUT_RDWR)
                except OSError:
                    pass
        back = threading.Thread(target=pump, args=(server, request), daemon=True)
        back.start()
        pump(request, server)
        back.join()
        server.close()

    def close(self):
        self.shutdown()
        self.server_close()


@needs_etcd
@pytest.mark.long
def test_two_go_on_when_the_member_that_they_talk_to_is_killed(driver, cluster, start):
    """Three members behind one name."""
    name = start.keep(OneName([server.http_port for server in cluster.members]))
    one, two = driver.open(name.address), driver.open(name.address)
    make_account(one)
    make_account(two)
    say(one, "The north gate opens at six.")
    for window in (one, two):
        hears(window, "The north gate opens at six.")
    cluster.kill(0)
    say(one, "Boats leave at ten.")
    hears(two, "Boats leave at ten.")
    say(two, "Take a coat!")
    for window in (one, two):
        hears(window, "Take a coat!")
        assert said(window) == ["The north gate opens at six.", "Boats leave at ten.", "Take a coat!"]
        assert "Sign in again" not in window.text()
        window.close()


@pytest.mark.long
def test_what_is_not_said_yet_survives_a_reload_and_can_be_taken_back(driver, start):
    options = {"listen": f"127.0.0.1:{reserve_port()}", "http": f"127.0.0.1:{reserve_port()}"}
    server = start(**options)
    window = driver.open(f"http://127.0.0.1:{server.http_port}/")
    make_account(window)
    server.kill()
    window.reads("Not connected since")
    say(window, "first")
    say(window, "second")
    window.press("take back")
    window.wait("document.querySelector('.write textarea').value === 'first'")
    assert start.restart(server, **options).http_port
    window.reload()
    hears(window, "second")
    assert window.run("return document.querySelector('.write textarea').value") == "first"
    assert said(window) == ["second"]
    window.close()


def test_names_and_texts_of_others_stay_text(browse, shared):
    name, secret = "<img/src=x/onerror=alert(1)>", "a secret"
    texts = ["</p><script>alert(1)</script>", "<b>bold</b> &amp; &lt;", "\u202ereversed", "two\u2028data: lines\u2028id: x",
             "javascript:alert(1) http://a.example/\"onclick=\"x"]
    window = browse()
    with Http(shared) as http:
        assert http.request("POST", "/v1/identities", {"login": name, "password": secret}).status == 201
        for text in texts:
            note = {"type": "Note", "mediaType": "text/plain", "content": text, "name": ""}
            assert http.request("POST", "/v1/activities", {"object": note}, user=(name, secret)).status == 202
    for text in texts:
        hears(window, text)
    assert name in window.run("return Array.from(document.querySelectorAll('.by bdi'), (one) => one.textContent)")
    assert window.run("return document.querySelectorAll('.stream :is(img, script, b b)').length") == 0
    links = window.run("""return Array.from(document.querySelectorAll('.say[data-login^="<img"] a'),
                                            (one) => [one.getAttribute('href'), one.rel])""")
    assert links == [["http://a.example/", "noopener noreferrer"]]
    assert not [line for line in window.log() if "Content Security Policy" in line]


@pytest.mark.long
def test_a_session_that_ends_while_something_is_written_costs_nothing(browse, shared):
    window = browse()
    window.type(".write textarea", "I was not done.")
    with Http(shared) as http:
        me = http.request("GET", f"/v1/identities?login={window.login}").json
        assert http.request("DELETE", f"/v1/identities/{me['uuid']}/sessions", user=(window.login, "a secret")).status == 204
    window.run("document.querySelector('form.write').requestSubmit()")  # the page may have noticed, and its box be in the way
    window.reads("Sign in again")
    window.type("dialog [name=password]", "wrong")
    window.click("dialog .main")
    window.wait("document.querySelector('dialog .wrong').textContent")
    window.press("Not now")
    window.reads("take back")
    window.click("#me button")
    window.type("dialog [name=password]", "a secret")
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


@pytest.mark.long
def test_who_has_no_account_reads_along_where_that_is_permitted(driver, start):
    server = start(registration="admin")
    window = driver.open(f"http://127.0.0.1:{server.http_port}/")
    window.press("Continue as guest")
    window.reads("You are reading along.")
    server.anonymous().publish({"object": {"type": "Note", "content": "for everybody"}})
    hears(window, "for everybody")
    window.type(".tools input", "7b")
    window.reads("No line here has that.")
    window.press("Sign in")
    window.find("[name=login]")
    assert "Create account" not in window.text()
    window.press("Continue as guest")
    hears(window, "for everybody")  # once more, for the page has begun anew
    window.go(f"http://127.0.0.1:{start(anonymous='refuse').http_port}/")
    window.reads("Create account")
    assert "Continue as guest" not in window.text()
    window.close()


@pytest.mark.long
def test_what_is_refused_comes_back_to_who_typed_it(driver, start):
    window = driver.open(f"http://127.0.0.1:{start(max_message='1KiB').http_port}/")
    make_account(window)
    window.click(".write textarea")
    window.paste("x" * 1000)
    window.press("Post")
    window.reads("Not posted at")
    assert window.run("return document.querySelector('.write textarea').value") == "x" * 1000
    assert said(window) == [] and "take back" not in window.text()
    window.close()


def test_people_look_after_their_own_account(browse, shared):
    window, ground = browse(), "return getComputedStyle(document.body).backgroundColor"
    light = window.run(ground)

    def open_menu(entry):
        window.click("#me button")
        window.press(entry)
    with Http(shared) as http:  # another device
        assert http.request("POST", "/v1/sessions", {"login": window.login, "password": "a secret"}).status == 201
    open_menu("Sessions…")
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
    window.type(".write textarea", "nobody else's business")
    assert window.run(ground) != light
    open_menu("Sign out")
    window.type("[name=login]", window.login)
    window.type("[name=password]", "a better one")
    window.press("Sign in")
    window.find(".write textarea")
    assert window.run("return document.querySelector('.write textarea').value") == ""


# --- reading ----------------------------------------------------------------------------------------------------


@pytest.mark.long
def test_nothing_moves_under_who_reads_further_up(browse, shared):
    window, talker = browse(height=500), shared.anonymous()
    for number in range(30):
        talker.publish({"object": {"type": "Note", "content": f"line {number}"}})
    hears(window, "line 29")
    window.run("document.querySelector('.log').scrollTop = -300")
    window.wait("document.querySelector('.tools .new')")
    top = "return document.querySelector('[role=log] li:nth-child(15)').getBoundingClientRect().top"
    before = window.run(top)
    for number in range(12):
        talker.publish({"object": {"type": "Note", "content": f"more {number}"}})
    window.reads("12 new")
    assert window.run(top) == before
    window.press("12 new")
    hears(window, "more 11")
    window.wait("document.querySelector('.log').scrollTop === 0")


@pytest.mark.long
def test_a_tab_that_nobody_looks_at_lets_go_and_goes_on_where_it_was(browse, shared):
    """A browser has six connections to a server, for all of its tabs."""
    look = """Object.defineProperty(document, 'hidden', { value: arguments[0], configurable: true });
              document.dispatchEvent(new Event('visibilitychange'));"""
    window, talker = browse(), shared.anonymous()
    talker.publish({"object": {"type": "Note", "content": "before"}})
    hears(window, "before")
    with Http(shared) as http:
        def listeners():
            return int(re.search(r"(?m)^herald_stream_listeners (\d+)", http.request("GET", "/metrics").body.decode())[1])
        before = listeners()
        window.run(look, True)
        eventually(lambda: listeners() < before, "the page to let go")
    talker.publish({"object": {"type": "Note", "content": "meanwhile"}})
    window.run(look, False)
    hears(window, "meanwhile")
    assert said(window).count("before") == 1 and "Cut off" not in window.text()


@pytest.mark.long
def test_a_flood_leaves_the_page_usable(browse, shared):
    """4,000 activities, as fast as they go: after the first ones 40 a second are drawn, and the others counted."""
    window, talker = browse(), shared.anonymous()
    talker.publish({"object": {"type": "Note", "content": "Here it comes."}})
    hears(window, "Here it comes.")
    window.run("""window.drawn = 0; window.began = performance.now();
        const count = ({ addedNodes }) => drawn += Array.from(addedNodes).filter((one) => one.matches('.say')).length;
        const list = document.querySelector('[role=log] ol');
        new MutationObserver((all) => all.forEach(count)).observe(list, { childList: true });""")
    one = {"object": {"type": "Note", "content": "x" * 50}}
    for _ in range(40):
        talker.publish(*[one] * 100)
        window.run("return 1")
    talker.publish({"object": {"type": "Note", "content": "That was all."}})
    hears(window, "That was all.")
    assert window.run("return document.querySelectorAll('[role=log] li').length") <= 300
    window.wait("/and [0-9]+ more/.test(document.body.innerText)")
    drawn, seconds = window.run("return [drawn, (performance.now() - began) / 1000]")
    assert 0 < drawn <= 300 + 45 * seconds


ODD = [  # beside the samples of tests/data
    {"type": "Create", "object": {"type": "Note", "content": "<p>Cut it &lt; 5&nbsp;mm.</p><p>Then <b>wait</b>.</p>"}},
    {"type": "Create", "object": {"type": "Note", "summary": "the end of the film", "sensitive": True, "content": "He did it."}},
    {"type": "Question", "name": "Which one?", "oneOf": [{"name": "Red"}, {"name": "Green"}]},
    {"type": "Remove", "object": [{"type": "Image", "name": str(n)} for n in range(5)], "target": {"name": "Coast"}},
    {"verb": "post", "object": {"objectType": "file", "displayName": "plan.pdf"}, "actor": "https://a.example/people/chen"},
    {"type": "IssuesEvent", "repo": {"name": "bo/map"}, "payload": {"action": "opened", "issue": {"title": "No scale"}}},
    {"type": "https://a.example/ns#Wave", "object": "https://a.example/people/bo"}, {"level": 1, "of": "water"}, {},
]


def test_an_activity_reads_as_in_the_terminal(driver, shared, home, start):
    files = sorted((ROOT / "tests" / "data" / "activities").iterdir())
    samples = [b" ".join(path.read_bytes().split(b"\n")) for path in files] + [json.dumps(one).encode() for one in ODD]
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


# --- for everybody ----------------------------------------------------------------------------------------------


def test_the_keyboard_is_enough(browse):
    window = browse(account=False)

    def go_to(text):
        for _ in range(30):
            if window.run("return document.querySelector(':focus')?.textContent.endsWith(arguments[0])", text):
                return
            window.keys("Tab")
        raise AssertionError(f"{text} is not reached")
    login = new_name("pupil")
    window.find("[name=login]:focus")
    go_to("Create account")
    window.keys("Enter")
    window.reads("Your username appears")
    window.keys(login, "Tab", "Tab", "a secret", "Enter")
    window.find(".write textarea:focus")
    window.keys("one", "Shift+Enter", "two", "Enter")
    hears(window, "one\ntwo")
    go_to(f"{login}: your account")
    window.keys("Enter")
    go_to("Full name…")
    window.keys("Enter")
    window.find("dialog [name=name]:focus")
    window.keys("Carol", "Enter")
    window.reads("Name saved.")


@pytest.mark.parametrize("dark", [False, True], ids=["light", "dark"])
@pytest.mark.long
def test_it_fits_and_can_be_read_on_any_screen(browse, shared, dark):
    window, talker = browse(account=False, dark=dark, width=320, height=568), shared.anonymous()

    def look():
        for width in (320, 390, 1440):
            window.look(width, 844, dark)
            assert window.beyond() == []
        assert window.barriers() == []
    window.find("[name=login]")
    look()
    make_account(window)
    talker.publish({"type": "Add", "object": {"type": "Image", "name": "W" * 300}},
                   {"object": {"type": "Note", "content": "a" * 2000}})
    hears(window, "a" * 2000)
    look()
    window.click("#me button")
    window.press("Sessions…")
    window.reads("This session")
    look()

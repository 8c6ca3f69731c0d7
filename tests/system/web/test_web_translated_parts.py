"""The languages of refusals, admin tabs, printouts and the service worker in Chromium, with a small catalog of the test's own."""

import json

import pytest
from herald_harness.admin_page import ask, open_account_menu, show, sign_in, with_admin
from herald_harness.browser import Driver

pytestmark = pytest.mark.long

TEXTS = {"The request failed: {reason}": "Fehler: {reason}", "it is closed": "<b>geschlossen</b>", "{size} used": "{size} belegt",
         "{name} has more than {count} (the limit)": "mehr als {count} hat {name}",
         "The server is not responding.": "Keine Antwort.",
         "The server cannot be reached.": "Nicht erreichbar.", "This session": "Diese Sitzung", "Join {site}": "Komm zu {site}",
         "Address": "Adresse", "New message": "Neue Nachricht", "Signed in as {username}": "<u>{username}</u> &amp;"}
CATALOG = json.dumps({"language": "de", "texts": {key: [text] for key, text in TEXTS.items()}})
# While `refusal` is set, every POST gets it. The status 0 stands for a network failure.
MOCK = """const real = fetch;
    Object.defineProperty(navigator, "languages", { value: [%r] });
    window.fetch = async (to, options) => {
        if (`${to}`.endsWith("site_language.json")) return Response.json(%s);
        if (window.refusal && (to.method ?? options?.method) === "POST") return Response.json(refusal, refusal);
        return real(to, options);
    };"""


@pytest.fixture
def server(start):
    return with_admin(start())


@pytest.fixture
def visit(server):
    def opened(language, place=""):
        window = driver.open("about:blank")
        window.tell("Page.addScriptToEvaluateOnNewDocument", source=MOCK % (language, CATALOG))
        window.go(f"http://127.0.0.1:{server.http_port}/#{place}")
        return window

    with Driver() as driver:
        yield opened


def refused(window, status, detail):
    window.run("window.refusal = arguments[0]", {"status": status, "detail": detail})
    window.click("form .main:enabled")
    return window.wait("document.querySelector('form .wrong').textContent")


def test_refusals_and_network_errors_are_translated(visit):
    window = visit("zu")
    window.type("[name=login]", "ann")
    window.type("[name=password]", "wrong")
    assert refused(window, 403, "it is closed") == "<b>geschlossen</b>"
    assert refused(window, 409, "$& {count} has more than 12 (the limit)") == "Mehr als 12 hat $& {count}"
    assert refused(window, 409, "the code was already used") == "Fehler: the code was already used"
    assert refused(window, 502, "") == "Nicht erreichbar."
    assert refused(window, 0, "") == "Keine Antwort."


def test_an_admin_tab_stays_english_below_a_translated_account_dialog(server, visit):
    window = visit("zu", f"people?open={ask(server, 'GET', '/v1/identities?login=mara')['uuid']}")
    sign_in(window)
    window.wait("document.querySelector('#page > div[lang=en]').textContent.includes('This session')")
    open_account_menu(window)
    window.press("Sessions…")
    window.wait("document.querySelector('dialog:lang(de)').innerText.includes('Diese Sitzung')")
    show(window, "signups?new")
    window.find("dialog:lang(en)")
    window.run("window.refusal = { status: 403, detail: 'it is closed' }")
    window.press("Create link")
    window.reads("it is closed")


def test_an_english_page_prints_in_the_language_of_the_site(server, visit):
    window = visit("en", "signups?new")
    sign_in(window)
    window.press("Create link")
    assert window.wait("document.querySelector('.poster:lang(de) h1').textContent") == "Komm zu Herald"
    window.press("Done")
    show(window, "people")
    window.press("Add user")
    window.type("dialog [name=login]", "ann")
    window.keys("Enter")
    window.press("Continue")
    assert window.wait("document.querySelector('.slip:lang(de) dt').textContent") == "Adresse"


def test_the_service_worker_uses_the_texts_that_the_page_has_stored(visit):
    window = visit("zu")
    window.find("[name=login]")
    window.run("""(window.channel = new BroadcastChannel("test")).onmessage = ({ data }) => (window.shown = data);
        const policy = trustedTypes.createPolicy("service-worker", { createScriptURL: () => "sw.js" });
        navigator.serviceWorker.register(policy.createScriptURL(""));""")
    window.wait("(caches.match('texts').then((found) => (window.stored = !!found)), window.stored)")
    worker, = [one for one in window.tell("Target.getTargets")["targetInfos"] if one["url"].endswith("/sw.js")]
    script = "registration.showNotification = (title) => new BroadcastChannel('test').postMessage(title); showPush({})"
    session = window.tell("Target.attachToTarget", targetId=worker["targetId"])["sessionId"]
    window.tell("Target.sendMessageToTarget", sessionId=session,
                message=json.dumps({"id": 1, "method": "Runtime.evaluate", "params": {"expression": script}}))
    assert window.wait("window.shown") == "Neue Nachricht"


def test_plurals_follow_the_language_and_fall_back_to_english(visit):
    window = visit("en")
    window.run("import('./web/language.js').then(({ translator }) => (window.translator = translator))")

    def counted(language, forms, *counts):
        catalog = {"language": language, "texts": {"{count} file": [f"{{count}} {form}" for form in forms]} if forms else {}}
        return window.wait("a[1].map((count) => translator(a[0]).tn('{count} file', '{count} files', count))", catalog, counts)

    assert counted("de", ["Datei", "Dateien"], 0, 1, 1000) == ["0 Dateien", "1 Datei", "1.000 Dateien"]
    assert counted("fr", ["fichier", "fichiers"], 0, 1, 2) == ["0 fichier", "1 fichier", "2 fichiers"]
    assert counted("pl", ["plik", "pliki", "plików"], 1, 22, 5) == ["1 plik", "22 pliki", "5 plików"]
    assert counted("fr", [], 0, 1) == ["0 files", "1 file"]


def test_markup_in_a_name_or_a_translation_stays_text(server, visit):
    name = "<u>$&{site}</u>"
    ask(server, "PUT", "/v1/settings/herald.name", name.encode())
    window = visit("zu", ask(server, "POST", "/v1/signups", {})["url"].split("#")[1])
    window.reads(f"Komm zu {name}")
    window.press("Already have an account? Sign in")
    sign_in(window)
    show(window, "account")
    window.reads("<u>mara</u> &amp;")

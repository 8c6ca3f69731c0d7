"""The rules of privacy and access that the web UI itself enforces, in Chromium.

These tests share one page and call its modules, so they are short enough for the default run. The rules that need a whole
screen are in test_web_privacy_screens.py."""

import base64

import pytest
from herald_harness.chat_files import DRAW, PLACE, FileTeam, exif, image_hint, png, turned, window, with_chunks
from herald_harness.chat_page import RECORD_NOTIFICATIONS

__all__ = ["window"]

# Each client stands for a tab. The tabs get no announcements from each other, as if they were frozen.
HELPERS = """window.BroadcastChannel = class { postMessage() {} };
    const users = arguments[0];
    window.newTab = async (login) => {
        const herald = new (await import("/web/session.js")).SessionClient(location.origin);
        herald.reload = () => {};
        await (login ? herald.signIn(...users[login], true) : herald.resume());
        return herald;
    };
    window.useWorker = (pushManager) => {
        const worker = { scope: `${location.origin}/`, pushManager, getNotifications: async () => [], unregister() {} };
        navigator.serviceWorker.register = navigator.serviceWorker.getRegistration = async () => worker;
        return worker;
    };"""
# Returns the record of a file that the user has added, after its upload.
UPLOAD = """const file = new File([Uint8Array.from(atob(a[1]), (byte) => byte.charCodeAt(0))], a[0]);
    const upload = new chat_upload.Upload(await newTab("ann"), () => {}, "", file);
    await upload.start();
    return upload.record;"""
STORE_TEXTS = """const ann = await newTab("ann"), places = [session.tabStorage(ann, "draft"), session.keptStorage(ann, "outbox")];
    const store = () => places.forEach((place) => place.set("private text"));
    const copies = () => JSON.stringify([localStorage, sessionStorage]).split("private text").length - 1;
    store();
    const before = copies();"""
PUBLIC_KEY = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5"


@pytest.fixture(scope="module")
def team(shared_server, window):
    team = FileTeam(shared_server)
    window.go(team.address)
    window.find("[name=login]")
    window.run(HELPERS + RECORD_NOTIFICATIONS, {login: team[login].user for login in ("ann", "bob")})
    return team


@pytest.fixture
def call(window, team):
    """Runs the body of an async function. It gets each module under its name, and the arguments as `a`."""
    def run(modules, body, *arguments):
        imports = "".join(f"const {name} = await import('/web/{name}.js');" for name in modules.split())
        return window.run(f"return (async (...a) => {{ {imports} {body} }})(...arguments)", *arguments)
    window.run("localStorage.clear(); sessionStorage.clear(); document.body.hidden = false")
    return run


def upload(call, name, data):
    """Returns whether the tray warns of metadata, and the bytes that the server has received."""
    record = call("chat_upload", UPLOAD, name, base64.b64encode(data).decode())
    received = call("", "return [...await (await fetch(`/v1/files/${a[0]}`)).bytes()]", record["ids"][0])
    return record["hasMetadata"], bytes(received)


# --- files and keys ---


def test_a_photo_is_uploaded_without_its_location(window, call):
    warns, received = upload(call, "photo.jpg", turned(base64.b64decode(window.run(DRAW, 40, 20, "image/jpeg"))))
    assert received.startswith(b"\xff\xd8") and PLACE not in received and not warns


def test_a_png_is_uploaded_without_its_location(call):
    located = with_chunks(png(3, 2), eXIf=exif(1), **dict.fromkeys(["tEXt", "iTXt", "zTXt", "prVt"], b"Place\0" + PLACE)) + PLACE
    assert upload(call, "map.png", located) == (False, png(3, 2))


@pytest.mark.parametrize("name", ["phone.heic", "film.mov"])
def test_the_user_is_warned_of_a_file_that_keeps_its_metadata(call, name):
    assert upload(call, name, PLACE) == (True, PLACE)


def test_closing_the_chat_cancels_its_uploads(call):
    assert call("chat_uploads", """const herald = await newTab("ann"), chat = new AbortController();
        const signal = await new Promise((started) => {
            herald.upload = (file, { signal }) => new Promise((_, onabort) => started(Object.assign(signal, { onabort })));
            new chat_uploads.Uploads({ herald }, () => {}, chat.signal)
                .add("room", [{ file: new File(["x"], "private.txt"), message: "" }]);
        });
        return [signal.aborted, (chat.abort(), signal.aborted)];""") == [False, True]


def test_a_sender_cannot_hide_a_file_or_choose_the_address_of_an_image(team, call):
    files = [{"id": name, "name": name, "size": 300_000 if name == "large" else 1} for name in ("own", "cover", "spy", "large")]
    hints = [image_hint("own", "own"), image_hint("cover", "large"), image_hint("foreign"),
             image_hint("spy") | {"preview": {"url": "/v1/about?tracked"}}]
    shown, loaded = call("chat_files", """
        const gallery = chat_files.gallery(await newTab("ann"), { activity: { object: { attachment: a[1] } } }, a[0]);
        return [Array.from(gallery.querySelectorAll("[data-file]"), (one) => one.dataset.file),
                Array.from(gallery.querySelectorAll("img"), (one) => one.src)];""", files, hints)
    assert shown == ["own", "cover", "spy", "large"] and loaded == [f"{team.address}v1/files/{name}" for name in shown[:3]]


@pytest.mark.parametrize("text, outcome", [
    (PUBLIC_KEY, "SSH key added."),
    (f"{PUBLIC_KEY}\n-----BEGIN OPENSSH PRIVATE KEY-----", "it was not sent"),
    (f"PuTTY-User-Key-File-3: {PUBLIC_KEY}", "it was not sent"),
    ("b3BlbnNzaC1rZXktdjEAAAAA", "not an OpenSSH public key"),
], ids=["public", "both", "putty", "fragment"])
def test_only_a_public_ssh_key_leaves_the_browser(window, call, text, outcome):
    is_spellchecked = call("account_ssh_keys", """window.sent = [];
        document.querySelector("dialog")?.remove();
        const page = { herald: { request: async (method, path, { key }) => sent.push(key) } };
        account_ssh_keys.sshKeys({ page, credentials: [], unixName: "ann", refresh() {} }).querySelector("button").click();
        const form = document.querySelector("dialog form");
        [form.label.value, form.key.value] = ["Laptop", a[0]];
        form.requestSubmit();
        return form.key.spellcheck;""", text)
    window.wait("sent.length || document.body.innerText.includes(a[0])", outcome)
    assert window.run("return sent") == ([text] if text == PUBLIC_KEY else []) and not is_spellchecked


# --- shared computers ---


@pytest.mark.parametrize("event", [
    "await ann.signOut(); store();",
    "await newTab('bob');",
    "await (await newTab()).signOut(); store();",
    "sign_out.recordSignOut(ann); await newTab('ann');",
], ids=["sign-out", "next user", "frozen tab", "tab on another site"])
def test_drafts_and_waiting_messages_are_erased_and_not_stored_again(call, event):
    assert call("session sign_out", f"{STORE_TEXTS} {event} return [before, copies()];") == [2, 0]


def test_a_tab_that_missed_the_sign_out_hides_its_contents_at_the_next_request(call):
    assert call("", """const frozen = await newTab("ann");
        await (await newTab()).signOut();
        frozen.ask("GET", "/v1/read");
        return [frozen.me, document.body.hidden];""") == [None, True]


def test_the_next_visitor_finds_no_password_link_and_no_waiting_application(call):
    assert call("detours", """history.replaceState(null, "", "#link=token");
        const link = [detours.pendingLink("link"), location.hash, detours.pendingLink("link")], ann = await newTab("ann");
        detours.leaveApplication("reset", "Wiki");
        const { name } = detours.waitingApplication("reset");
        await ann.signOut();
        return [link, name, detours.waitingApplication("reset")];""") == [["token", "", ""], "Wiki", None]


def test_the_next_user_does_not_inherit_a_push_subscription(window, call):
    call("chat_alerts", """chat_alerts.pushChoice(await newTab("ann")).set(true);
        useWorker({ getSubscription: async () => ({ unsubscribe: async () => (window.unsubscribed = true) }) });
        const state = { herald: await newTab("bob"), features: new Set(), statuses: { own: {} } };
        new chat_alerts.Notifier(state, AbortSignal.abort());""")
    window.wait("window.unsubscribed")


@pytest.mark.parametrize("user, requests", [("ann", ["GET", "PUT"]), ("bob", ["GET"])])
def test_a_slow_push_subscription_is_stored_only_for_the_user_who_asked(call, user, requests):
    assert call("chat_push", """const herald = await newTab("ann"), requests = [];
        herald.attempt = async (method) => (requests.push(method), { key: "" });
        const subscribe = async () => ((herald.me = (await newTab(a[0])).me), { toJSON: () => ({ endpoint: "new" }) });
        useWorker({ getSubscription: async () => null, subscribe });
        await chat_push.turnPushOn(herald);
        return requests;""", user) == requests


def test_the_service_worker_renews_a_subscription_only_in_the_name_of_its_user(call):
    assert call("", """const accounts = [], real = fetch;
        history.replaceState(null, "", "?_=ann");
        await import("/sw.js");
        window.registration = useWorker({ subscribe: async () => ({ toJSON: () => ({}) }) });
        window.fetch = async (address, how) =>
            address === "v1/push" ? (accounts.push(how.headers["Herald-Account"]), Response.json({})) : real(address, how);
        await new Promise((waitUntil) => dispatchEvent(Object.assign(new Event("pushsubscriptionchange"), { waitUntil })));
        window.fetch = real;
        return accounts;""") == ["ann", "ann"]


# --- names and rules ---


def test_a_claim_for_an_unlisted_group_is_not_widened_to_all_users(call):
    rules = [{"name": "role", "value": "admin", "group": "ops"}]
    assert call("app_claims", """const editor = app_claims.claimsEditor([]);
        editor.show(a[0]);
        return editor.read();""", rules) == rules


def test_a_user_room_is_marked_and_is_addressed_by_its_uuid(call):
    assert call("chat_room", """const info = { name: "General", to: "General", group: "1234", user_room: true };
        const room = Object.assign(new chat_room.Room(chat_room.roomKey(info)), { info });
        return [room.title, chat_room.roomQuery(room.key)];""") == ["#General", "to=1234"]


def test_a_name_in_a_translated_text_is_neither_markup_nor_a_placeholder(call):
    assert call("dom language", """const { t } = language.translator({ language: "de", texts: { Hi: ["<i>{user}"] } });
        return [[t("Hi", a[0])], language.withNodes(t("Hi"), a[0])].map((parts) => dom.make("p", {}, ...parts).textContent);""",
                {"user": "<u>$&{user}"}) == ["<i><u>$&{user}"] * 2

"""The rules of privacy and access that the web UI itself enforces, in Chromium.

These tests share one page and call its modules, so they are short enough for the default run. The rules that need a whole
screen are in test_web_privacy_screens.py."""

import base64
import struct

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
    upload.keepsOriginal = a[2];
    await upload.start();
    return upload.record;"""
XMP = b"application/rdf+xml\0"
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


def upload(call, name, data, original=False):
    """Returns whether the tray warns of metadata, and the bytes that the server has received."""
    record = call("chat_upload", UPLOAD, name, base64.b64encode(data).decode(), original)
    received = call("", "return [...await (await fetch(`/v1/files/${a[0]}`)).bytes()]", record["ids"][0])
    return record["hasMetadata"], bytes(received)


def box(kind, *parts):
    return struct.pack(">I4s", 8 + len(b"".join(parts)), kind) + b"".join(parts)


def blank(original):
    return box(b"free", bytes(len(original) - 8))


def track(handler, *parts, samples=b""):
    description = box(b"minf", box(b"stbl", box(b"stsd", samples)))
    return box(b"trak", box(b"mdia", box(b"hdlr", bytes(8), handler), description), *parts)


def video(*parts, change=bytes, brand=b"qt  "):
    """Returns a video with a location in each usual place. The function `change` gets these boxes."""
    keys = box(b"meta", box(b"keys", box(b"mdta", b"com.apple.quicktime.location.ISO6709")), box(b"ilst", PLACE))
    tracks = track(b"vide", change(box(b"udta", box(b"loci", PLACE)))) + track(b"meta", samples=b"mebx video-orientation")
    movie = box(b"moov", tracks, change(box(b"udta", box(b"\xa9xyz", PLACE))), change(keys), *parts)
    return box(b"ftyp", brand) + struct.pack(">I4sQ6s", 1, b"mdat", 22, b"frames") + movie + change(box(b"uuid", b"XMP", PLACE))


def heic(version, kinds=(b"Exif", b"mime"), place=PLACE):
    """Returns a photo whose Exif item has two extents. From `version` 1 of `iloc`, its XMP item is in `idat`."""
    number, size = ">I" if version == 2 else ">H", len(place)

    def item(key, method, base, *extents):
        return (struct.pack(number, key) + struct.pack(">H", method) * (version > 0) + struct.pack(">HIH", 0, base, len(extents))
                + b"".join(struct.pack(">QI", *extent) for extent in extents))

    start, inline = box(b"ftyp", b"heic") + box(b"mdat", place, b"pixels", place, place * (version == 0)), version > 0
    entries = [box(b"infe", bytes([3 if version == 2 else 2, 0, 0, 0]), struct.pack(number, key), bytes(2), kind, b"\0", XMP)
               for key, kind in enumerate([b"hvc1", *kinds], 1)]
    places = box(b"iloc", bytes([version, 0, 0, 0, 0x84, 0x40]), struct.pack(number, 3), item(1, 0, 0, (20 + size, 6)),
                 item(2, 0, 20, (0, size), (size + 6, size)), item(3, inline, 0, (0 if inline else 26 + 2 * size, size)))
    types = box(b"iinf", bytes([version // 2, 0, 0, 0]), struct.pack(number, 3), *entries)
    return start + box(b"meta", bytes(4), box(b"hdlr", bytes(8), b"pict"), places, types, box(b"idat", place * inline))


def layered_heic(kind=b"mime", place=PLACE, version=0):
    """Returns a photo (item 1) and its HDR gain map (item 2). Item 3 is the XMP of the photo, and item 4 that of the map."""
    number = "I" if version else "H"
    items = [(b"hvc1", b"pixels"), (b"hvc1", b"gains"), (kind, place), (b"mime", b"HDRGainMapHeadroom")]
    entries, places, data = [], [], b""
    for key, (name, content) in enumerate(items, 1):
        entries.append(box(b"infe", struct.pack(">B3xHH4sx", 2, key, 0, name), XMP))
        places.append(struct.pack(">HHHII", key, 0, 1, 20 + len(data), len(content)))
        data += content
    links = [box(name, struct.pack(f">{number}H{number}", source, 1, target))
             for name, source, target in [(b"cdsc", 3, 1), (b"cdsc", 4, 2), (b"auxl", 2, 1)]]
    return box(b"ftyp", b"heic") + box(b"mdat", data) + box(
        b"meta", bytes(4), box(b"hdlr", bytes(8), b"pict"), box(b"iinf", struct.pack(">IH", 0, 4), *entries),
        box(b"iref", bytes([version, 0, 0, 0]), *links), box(b"iloc", struct.pack(">IHH", 0, 0x4400, 4), *places))


# --- files and keys ---


def test_a_photo_is_uploaded_without_its_location(window, call):
    warns, received = upload(call, "photo.jpg", turned(base64.b64decode(window.run(DRAW, 40, 20, "image/jpeg"))))
    assert received.startswith(b"\xff\xd8") and PLACE not in received and not warns


def test_a_png_is_uploaded_without_its_location(call):
    located = with_chunks(png(3, 2), eXIf=exif(1), **dict.fromkeys(["tEXt", "iTXt", "zTXt", "prVt"], b"Place\0" + PLACE)) + PLACE
    assert upload(call, "map.png", located) == (False, png(3, 2))


def test_a_video_is_uploaded_without_its_location_unless_the_user_chooses_the_original(call):
    assert upload(call, "film.mov", video()) == (False, video(change=blank))
    assert upload(call, "film.mov", video(), original=True) == (True, video())


@pytest.mark.parametrize("version", [0, 1, 2])
def test_a_heic_photo_is_uploaded_without_its_location(call, version):
    assert upload(call, "phone.heic", heic(version)) == (False, heic(version, (b"free", b"free"), bytes(len(PLACE))))


@pytest.mark.parametrize("version", [0, 1])
def test_a_heic_photo_keeps_the_description_of_its_hdr_gain_map(call, version):
    assert upload(call, "phone.heic", layered_heic(version=version)) == (False, layered_heic(b"free", bytes(len(PLACE)), version))


def test_a_heic_photo_keeps_an_embedded_picture_and_the_user_is_warned(call):
    data = layered_heic().replace(XMP, b"image/jpeg".ljust(len(XMP), b"\0"))
    assert upload(call, "phone.heic", data) == (True, data)


def test_a_heic_photo_whose_handler_is_not_its_first_box_keeps_its_tables(call):
    def reordered(data):
        handler = box(b"hdlr", bytes(8), b"pict")
        return data.replace(handler, b"") + handler

    assert upload(call, "phone.heic", reordered(layered_heic())) == (False, reordered(layered_heic(b"free", bytes(len(PLACE)))))


# A length of 0 stands for the rest of the file.
def test_the_user_is_warned_of_heic_metadata_without_a_length(call):
    data = layered_heic().replace(struct.pack(">II", 31, len(PLACE)), struct.pack(">II", 31, 0))
    assert upload(call, "phone.heic", data) == (True, data)


@pytest.mark.parametrize("rest", [track(b"meta", samples=b"gpmd"), track(b"meta", samples=b"mebx location.ISO6709"),
                                  box(b"gps "), b"\xff" * 12], ids=["GoPro", "Apple", "unknown box", "damaged box"])
def test_the_user_is_warned_of_a_video_that_may_also_record_its_route(call, rest):
    assert upload(call, "film.mp4", video(rest)) == (True, video(rest, change=blank))


def test_a_raw_photo_and_a_damaged_heic_photo_are_sent_unchanged_with_a_warning(call):
    files = {"raw.cr3": video(brand=b"crx "), "cut.heic": heic(1)[:-20], "odd.heic": heic(1).replace(b"\x84", b"\xff")}
    for name, data in files.items():
        assert upload(call, name, data) == (True, data)


def test_a_large_video_is_not_read_into_memory(call):
    assert call("chat_upload_content", """const real = Blob.prototype.arrayBuffer;
        const source = new File([new Uint8Array(a[0]), new Uint8Array(1 << 20)], "film.mov");
        let read = 0;
        Blob.prototype.arrayBuffer = function () { return (read += this.size), real.call(this); };
        const { file, hasMetadata } = await chat_upload_content.contentOf(source, false);
        Blob.prototype.arrayBuffer = real;
        return [file.size === source.size, hasMetadata, read < 4096];""", list(video() + b"\0\0\0\0mdat")) == [True, False, True]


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

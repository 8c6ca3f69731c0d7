"""The files of messages in the chat, in Chromium: tiles, cards and the viewer, also for senders who lie about their files."""

import pytest
from herald_harness import eventually
from herald_harness.admin_page import look
from herald_harness.chat_files import CARDS, TILES, chat, image_hint, png, team, window
from herald_harness.chat_page import RECORD_NOTIFICATIONS
from herald_harness.files import contents, path_on_disk

__all__ = ["chat", "team", "window"]

GET = "GET /v1/files/"
LAYOUT = """return Array.from(document.querySelectorAll('.message, .file-tile'), (one) => {
    const { top, width, height } = one.getBoundingClientRect();
    return [top, width, height];
})"""
# Records every height that the row of each message has ever had.
RECORD_HEIGHTS = """window.heights = {};
    new MutationObserver(() => document.querySelectorAll('.message').forEach((row) =>
        (heights[row.dataset.key] ??= new Set()).add(row.offsetHeight))).observe(document, { childList: true, subtree: true });"""
FOCUS = "document.activeElement.ariaLabel"
VIEWED = "document.querySelector('.viewer[open] img').naturalWidth && document.querySelector('.viewer img').alt"
# The app on an iPhone's home screen. `shared` lists the shared files, and `refusals` names the errors of the next attempts.
INSTALLED_APP = """window.shared = []; window.refusals = [];
    Object.defineProperty(navigator, "maxTouchPoints", { value: 5 });
    Object.assign(navigator, { standalone: true, canShare: () => true, async share({ files: [file] }) {
        if (refusals.length) throw new DOMException("refused", refusals.shift());
        shared.push([file.name, await file.text()]);
    } });"""


def requested(team):
    return {request.removeprefix(GET) for request, _ in team.proxy.log if request.startswith(GET)}


@pytest.mark.long
@pytest.mark.parametrize("width", [1440, 360])
def test_the_timeline_does_not_move_when_its_code_and_its_images_load_or_fail(team, chat, width):
    ann = team.files("ann")
    sizes = [(300, 200), (10, 900), (1e308, 1e-308), (-5, "9px; position: fixed"), (None, {}), (1, 10**15)]
    for number, (across, down) in enumerate(sizes):
        file = ann.upload(b"not an image" if number == 4 else png(300, 200), "map.png")
        team.share("ann", f"number {number}", file, hints=[image_hint(file, width=across, height=down)])
    team.share("ann", "grid", ann.upload(png(20, 500), "tall.png"), ann.upload(png(500, 20), "wide.png"))
    chat.look(width, 1200)
    chat.go(team.address + f"#stream?{team.key('7b')}")
    chat.run(RECORD_HEIGHTS)
    with team.holding(GET):
        chat.sign_in("ann").wait("document.querySelectorAll('.file-tile').length === 8")
        before = chat.run(LAYOUT)
    chat.shows_images(7)
    chat.reads("Cannot be shown")
    assert chat.run(LAYOUT) == before and not chat.beyond()
    assert chat.run("return Object.values(heights).map((seen) => seen.size)") == [1] * 7
    tiles = chat.run("return Array.from(document.querySelectorAll('.file-tile'), (one) => [one.offsetWidth, one.offsetHeight])")
    assert all(100 <= across <= 360 and 80 <= down <= 280 for across, down in tiles)
    assert abs(tiles[0][0] / tiles[0][1] - 1.5) < 0.02


@pytest.mark.long
def test_the_first_live_message_with_files_appears_with_its_final_height(team, chat):
    chat.visit("bob", "7b").run(RECORD_HEIGHTS)
    team.await_subscriptions(1)
    team.share("ann", "The map", team.files("ann").upload(png(300, 200), "map.png"))
    chat.shows_images(1)
    assert chat.run("return Object.values(heights).map((seen) => seen.size)") == [1]


@pytest.mark.long
def test_a_message_that_is_deleted_while_the_code_for_files_loads_is_not_shown(team, chat):
    ann = team.files("ann")
    mistake = team.share("ann", "Wrong room", ann.upload(b"x"))
    team.share("ann", "The notes", ann.upload(b"x"))
    chat.visit("bob", "General")
    team.await_subscriptions(1)
    with team.holding("GET /web/chat_attachments"):
        chat.click(f".sidebar a[href$='{team.key('7b')}']")
        chat.wait("document.querySelector('link[href*=chat_files]')")
        team.request("ann", "DELETE", f"/v1/activities/log.rooms/{mistake}")
        team.post("ann", "10a", "a later event")
        chat.wait("document.querySelector(`.sidebar a[href$='${a[0]}'] .count`)", team.key("10a"))
    chat.lists_names(CARDS, "notes.txt")
    chat.shows("The notes")


@pytest.mark.long
def test_images_far_from_the_view_and_very_large_images_are_not_loaded(team, chat):
    ann = team.files("ann")
    files = [ann.upload(png(10, 10), "map.png") for _ in range(30)]
    for file in files:
        team.share("ann", "", file)
    huge = ann.upload(png(10, 10) + bytes(5 * 2**20), "huge.png")
    team.share("ann", "", huge, hints=[image_hint(huge)])
    chat.visit("ann", "7b").lists_names(CARDS, "huge.png")
    eventually(lambda: files[-1] in requested(team), "the last image")
    assert not {files[0], huge} & requested(team)
    eventually(lambda: chat.scroll_up() or files[0] in requested(team), "the first image")


@pytest.mark.long
def test_a_sender_can_neither_hide_a_file_nor_make_the_page_load_another_address(team, chat):
    ann = team.files("ann")
    files = {name: ann.upload(png(40, 40), f"{name}.png") for name in ("self", "one", "two", "cover", "front", "first", "second")}
    others = {"large.zip": contents(300_000), "small.zip": b"PK", "text.txt": b"x", "behind.txt": b"x", "shared": png(9, 9)}
    files |= {name: ann.upload(data, name) for name, data in others.items()}
    foreign = ann.upload(png(40, 40), "foreign.png")
    team.share("ann", "", foreign, room="10a")
    hints = [image_hint(files["self"], files["self"], name="another name"), image_hint(files["one"], files["two"]),
             image_hint(files["two"], files["one"]), image_hint(files["cover"], files["large.zip"]),
             image_hint(files["front"], files["small.zip"]), image_hint(files["text.txt"], files["behind.txt"], type="Document"),
             image_hint(files["first"], files["shared"]), image_hint(files["second"], files["shared"]),
             image_hint(foreign), image_hint(f"{files['self']}/../../about?tracked"),
             {"type": "Image", "url": "/v1/about?tracked"}, None, 7, [], {"url": {}, "preview": None}]
    team.share("ann", "tricks", *files.values(), hints=hints)
    tracked = ann.upload(png(40, 40), "tracked.png")
    team.share("ann", "tracker", tracked, hints=image_hint(tracked) | {"preview": {"url": "/v1/about?tracked"}})
    chat.visit("mara", "7b").lists_names(CARDS, "large.zip", "text.txt", "behind.txt")
    chat.lists_names(TILES, "self.png", "one.png", "two.png", "cover.png", "front.png", "first.png", "second.png", "tracked.png")
    chat.shows_images(7)
    chat.reads("Cannot be shown")
    assert requested(team) <= {*files.values(), tracked}
    assert not [request for request, _ in team.proxy.log if "tracked" in request]
    chat.run("document.querySelector('[title=\"front.png\"]').click()")
    with chat.downloading("small.zip", b"PK"):
        chat.press("Download the preview (2 bytes)")


@pytest.mark.long
def test_names_stay_text_and_every_screen_fits_and_passes_axe(team, chat):
    ann = team.files("ann")
    names = ["<img src=x onerror=alert(1)>.html", "photo\u202egnp.exe", "w" * 251 + ".pdf", "דוח שנתי.pdf"]
    team.share("ann", "The documents", *[ann.upload(contents(30_000), name) for name in names])
    team.share("ann", "", *[ann.upload(png(400, 300, (40 * shade, 130, 160)), "w" * 251 + ".png") for shade in range(4)],
               ann.upload(b"broken", "broken.png"))
    chat.visit("ann", "7b").lists_names(CARDS, names[0], "photo\ufffdgnp.exe", *names[2:])
    chat.shows_images(4)
    with team.holding("PUT /v1/files/"):
        chat.pick({"w" * 251 + ".bin": b"x"})
        chat.send("One more")
        chat.pick({"photo.jpg": chat.draw(400, 300, "image/jpeg"), "notes.txt": b"x"})
        chat.find(".tray [type=checkbox]")
        chat.check_screen("files")
    chat.shows("The documents", "", "One more")
    chat.click(".file-tile > button")
    chat.wait(VIEWED)
    chat.check_screen("viewer")


@pytest.mark.long
def test_the_keyboard_reaches_the_files_and_the_viewer_keeps_and_returns_the_focus(team, chat):
    ann = team.files("ann")
    first, preview, second = (ann.upload(png(*size), name) for name, size in
                              {"first.png": (2000, 1500), "small.png": (200, 150), "second.png": (30, 30)}.items())
    message = team.share("ann", "", first, preview, second, ann.upload(b"x"), hints=[image_hint(first, preview)])
    chat.look(360, 640)
    chat.visit("bob", "7b").shows_images(2)
    chat.reach("[title='Attach files']")
    chat.reach(".timeline-scroller", "Shift+Tab")
    chat.keys("Up", "Tab", "Tab")
    chat.keys("Enter")
    assert chat.wait(VIEWED) == "first.png" and chat.run("return document.querySelector('.viewer img').width") == 360
    stops = []
    for key in ["Tab"] * 7 + ["Shift+Tab"] * 7:
        chat.keys(key)
        stops.append(chat.run("return document.hasFocus() && document.activeElement.matches('.viewer *')"))
    assert all(stops) and chat.run(f"return {FOCUS}") == "Close"
    for key, name in ("Right", "second.png"), ("Right", "first.png"), ("Left", "second.png"):
        chat.keys(key)
        chat.wait(f"({VIEWED}) === a[0]", name)
    chat.reads("2 of 2")
    with chat.downloading("second.png", png(30, 30)):
        chat.click(".viewer [aria-label=Download]")
    chat.click("[title='Previous image']")
    chat.click("[title='Actual size']")
    chat.wait("document.querySelector('.viewer img').width === 2000")
    # A pin draws the row again behind the dialog.
    team.request("ann", "PUT", f"/v1/activities/log.rooms/{message}/pin")
    chat.reads("Pinned")
    chat.keys("Escape")
    chat.wait(f"!document.querySelector('.viewer') && {FOCUS} === 'View first.png'")
    chat.reach("[download='notes.txt']")


@pytest.mark.long
def test_the_viewer_closes_when_the_address_changes(team, chat):
    file = team.files("ann").upload(png(40, 40), "a.png")
    team.share("ann", "", file, hints=[image_hint(file)])
    chat.visit("bob", "7b").click(".file-tile > button")
    chat.wait(VIEWED)
    chat.run("location.hash = arguments[0]", f"stream?{team.key('10a')}")
    chat.find("body:not(:has(dialog)) .composer textarea:focus")


@pytest.mark.long
def test_a_deleted_file_disappears_from_the_timeline_and_the_viewer(team, chat):
    ann = team.files("ann")
    chat.visit("bob", "7b")
    team.await_subscriptions(1)
    files = [ann.upload(png(40, 40), name) for name in ("a.png", "b.png", "c.txt")]
    message = team.share("ann", "", *files, hints=[image_hint(files[0])])
    chat.lists_names(TILES, "a.png", "b.png")
    team.request("bob", "PUT", f"/v1/activities/log.rooms/{message}/reactions/%F0%9F%91%8D")
    chat.find(".reactions button")
    chat.click(".file-tile > button")
    chat.reads("1 of 2")
    ann.delete(files[1])
    chat.wait("document.querySelector('.viewer-next').hidden")
    ann.delete(files[0])
    chat.wait("!document.querySelector('.viewer') && document.activeElement.matches('.message')")
    chat.lists_names(CARDS, "c.txt")
    ann.delete(files[2])
    chat.reads("The files were deleted.")
    chat.reload()
    chat.reads("The files were deleted.")


@pytest.mark.long
def test_an_image_that_cannot_be_shown_offers_its_name_and_a_download(team, chat):
    name = "a scan with a rather long name.tiff"
    scan = team.files("ann").upload(b"II*", name)
    team.share("ann", "", scan, hints=[image_hint(scan, width=1, height=1)])
    chat.visit("bob", "7b").reads("Cannot be shown")
    assert chat.run("""const notice = document.querySelector('.image-notice');
        return [notice.querySelector('.file-name')?.textContent, notice.scrollWidth - notice.clientWidth,
            notice.scrollHeight - notice.clientHeight]""") == [name, 0, 0]
    with chat.downloading(name, b"II*"):
        chat.click(".image-notice a")


@pytest.mark.long
def test_a_missing_file_offers_a_retry(start, team, chat):
    ann = team.files("ann")
    image, notes = ann.upload(png(40, 40), "map.png"), ann.upload(b"hello")
    team.share("ann", "Both", image, notes)
    for file in image, notes:
        path_on_disk(team.server, file).rename(chat.folder / file)
    refusal = ann.download(notes)
    assert (refusal.status, refusal.json["code"]) == (503, "file_missing")
    chat.visit("bob", "7b").reads("Unavailable for now")
    chat.find(".image-notice button")
    chat.click("[download='notes.txt']")
    chat.reads(f"notes.txt was not downloaded: {refusal.json['detail'].capitalize()}.")
    team.server.stop()
    for file in image, notes:
        (chat.folder / file).rename(path_on_disk(team.server, file))
    team.server = start.restart(team.server)
    team.proxy.upstream_port = team.server.http_port
    chat.shows_images(1)

    chat.run("document.querySelector('#toasts').replaceChildren()")
    team.proxy.fail_once(GET + notes, "503")
    chat.click("[download='notes.txt']")
    with chat.downloading("notes.txt", b"hello"):
        chat.click("#toasts button")


@pytest.mark.long
def test_an_image_appears_by_itself_if_only_its_first_request_fails(team, chat):
    image = team.files("ann").upload(png(40, 40), "map.png")
    team.share("ann", "The map", image)
    team.proxy.fail_once(GET + image, "502")
    chat.visit("bob", "7b").shows_images(1)
    assert (GET + image, "502") in team.proxy.log


@pytest.mark.long
def test_a_message_with_only_files_is_named_in_notifications_quotes_pins_and_search_results(team, chat):
    ann = team.files("ann")
    chat.visit("bob", "7b").run(RECORD_NOTIFICATIONS)
    team.await_subscriptions(1)
    ann.attach(team.query("bob"), ann.upload(b"x", "budget.xlsx"), ann.upload(b"x"))
    assert chat.wait("notified[0].body") == "budget.xlsx, notes.txt"
    chat.counts(Ann_Lee=1)
    image = ann.upload(png(40, 40), "harbour.png")
    team.share("ann", "", image, hints=[image_hint(image, name="harbour.png")])
    chat.shows_images(1)
    eventually(lambda: team.unread("bob")["7b"] == 0, "the read marker")
    chat.act("", "Pin")
    chat.act("", "Quote")
    chat.send("Nice")
    chat.wait("document.querySelector('.message-quote').innerText === 'Ann Lee Image “harbour.png”'")
    chat.choose("Pinned messages")
    chat.wait("document.querySelector('[data-panel=pins]').innerText.includes('Image “harbour.png”')")
    chat.type(".chat [type=search]", "harbour\ue007")
    chat.wait("document.querySelector('[data-panel=search]').innerText.includes('Image “harbour.png”')")


@pytest.mark.long
def test_the_page_names_the_files_until_its_code_has_loaded(team, chat):
    team.share("ann", "Look", team.files("ann").upload(png(40, 40), "map.png"))
    team.proxy.rule = lambda request: "502" if "/web/chat_viewer" in request else "pass"
    chat.visit("bob", "7b").reads("map.png")
    team.proxy.come_back()
    chat.shows_images(1)


@pytest.mark.open
@pytest.mark.long
def test_the_installed_app_on_an_iphone_keeps_the_session_and_shares_files(team, chat):
    team.share("root", "The notes", team.files("root").upload(b"agenda"))
    chat.go(team.address + f"#stream?{team.key('7b')}")
    chat.find("[name=keep]:not(:checked)")
    chat.run(INSTALLED_APP)
    for other_form in "Create account", "Already have an account? Sign in":
        chat.press(other_form)
        chat.find("[name=keep]:checked")
    chat.sign_in("root").run("refusals.push('NotAllowedError', 'DataError')")
    chat.click(".file-card")
    chat.dialog_focuses("Save or share")
    for width in 360, 1440:
        chat.look(width, 700)
        look(chat, f"save-file-{width}")
        assert chat.beyond() + chat.barriers() == []
    chat.keys("Enter")
    chat.reads("The file was not saved: refused")
    chat.keys("Enter")
    chat.wait("shared.length === 1 && !document.querySelector('dialog')")

    chat.go(team.address + "#account")
    with team.holding(GET):
        chat.press("notes.txt")
        chat.dialog_focuses("Cancel")
        chat.keys("Enter")
    chat.run("refusals.push('AbortError')")
    for count in 1, 2:
        chat.press("notes.txt")
        chat.wait("!refusals.length && shared.length === a[0] && !document.querySelector('dialog')", count)
    assert chat.run("return shared") == [["notes.txt", "agenda"]] * 2
    chat.go(team.address + "#people")
    chat.press("Export")
    assert chat.wait("shared[2]")[0] == "people.csv"


@pytest.mark.long
def test_the_installed_app_on_an_iphone_resumes_a_download(team, chat):
    team.share("root", "The notes", team.files("root").upload(b"agenda" * 200_000))
    chat.visit("root", "7b").run(INSTALLED_APP)
    team.proxy.rule = lambda request: "partial" if request.startswith(GET) else "pass"
    chat.click(".file-card")
    chat.wait("shared[0]?.[1] === 'agenda'.repeat(200_000)")

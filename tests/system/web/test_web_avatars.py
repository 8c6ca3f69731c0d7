"""Avatars, the logo, a user's files and the admin's view of their usage, in Chromium."""

import base64
import re
import struct

import pytest
from herald_harness.admin_page import open_account_menu
from herald_harness.avatars import IMAGE_MAX, LOGO, RED, avatar_path, png, send
from herald_harness.chat_files import image_hint
from herald_harness.chat_page import Team
from herald_harness.files import Files, contents
from herald_harness.openid import Provider
from herald_harness.user_room_page import RoomChat, chat, driver, team

__all__ = ["chat", "driver", "team"]

BLUE, CLEAR = (30, 30, 200, 255), (0, 0, 0, 0)
ADMINS_ONLY = "only an admin can change your avatar"
LOADED = "document.querySelector(a[0])?.querySelector('.shield:has(image):not(:has(text))')"
# Returns the size of the stored image, and the colours in its left and right top corner.
INSPECT = """const done = arguments[1];
    fetch(arguments[0]).then((response) => response.blob()).then(createImageBitmap).then((image) => {
        const context = new OffscreenCanvas(image.width, image.height).getContext('2d');
        context.drawImage(image, 0, 0);
        const colour = (x) => {
            const [red, , blue, opacity] = context.getImageData(x, 2, 1, 1).data;
            return opacity === 0 ? 'clear' : red > blue ? 'red' : 'blue';
        };
        done([image.width, image.height, colour(2), colour(image.width - 3)]);
    });"""
# Returns a noisy photo whose upper half is red and whose lower half is blue.
PHOTO = """const canvas = Object.assign(document.createElement('canvas'), { width: 900, height: 600 });
    const context = canvas.getContext('2d'), image = context.createImageData(900, 600);
    image.data.forEach((_, i) => {
        const isBright = i % 4 === (i < image.data.length / 2 ? 0 : 2);
        image.data[i] = i % 4 === 3 ? 255 : Math.random() * 100 + (isBright ? 150 : 0);
    });
    context.putImageData(image, 0, 0);
    return canvas.toDataURL('image/jpeg').split(',')[1];"""


def rotated(jpeg):
    """Adds EXIF data which says that the photo must be turned clockwise."""
    exif = b"Exif\0\0MM\0*" + struct.pack(">IHHHIHHI", 8, 1, 0x0112, 3, 1, 6, 0, 0)
    return jpeg[:2] + b"\xff\xe1" + struct.pack(">H", len(exif) + 2) + exif + jpeg[2:]


def choose(chat, tmp_path, data):
    (tmp_path / "picture").write_bytes(data)
    chat.find(".image-editor")
    element = chat.ask("POST", "/element", {"using": "css selector", "value": ".image-editor [type=file]"})
    chat.ask("POST", f"/element/{next(iter(element.values()))}/value", {"text": str(tmp_path / "picture")})


def inspect(chat, path):
    return chat.ask("POST", "/execute/async", {"script": INSPECT, "args": [path]})


def open_page(chat, login, fragment):
    chat.visit(login)
    chat.go(f"{chat.team.address}#{fragment}")


def has_focus(chat, text):
    chat.wait("document.activeElement.textContent === a[0]", text)


def record_requests(team, rule=lambda request: "pass"):
    """Returns the list of the request lines for avatars."""
    requests = []

    def record(request):
        if "/avatar?" not in request:
            return "pass"
        requests.append(request)
        return rule(request)
    team.proxy.rule = record
    return requests


def converse(team, count):
    """Each of bob's messages starts a run, and therefore has his avatar."""
    for number in range(count):
        team.post("bob", "7b", f"question {number}")
        team.post("mara", "7b", f"answer {number}")


def test_a_photo_is_turned_upright_cropped_previewed_and_saved_as_the_avatar(team, chat, tmp_path):
    team.post("ann", "7b", "hello")
    chat.visit("ann", "7b").receives("hello")
    photo, path = rotated(base64.b64decode(chat.run(PHOTO))), avatar_path(team["ann"].uuid)
    assert len(photo) > IMAGE_MAX
    open_account_menu(chat)
    chat.press("Account settings")
    choose(chat, tmp_path, photo)
    chat.wait("document.querySelector('dialog img').naturalWidth === 256")
    assert "avatar" not in team.ask("GET", f"/v1/identities/{team['ann'].uuid}")
    chat.confirm()
    chat.wait(LOADED, "#me")
    chat.wait(LOADED, ".image-editor")
    assert inspect(chat, path) == [256, 256, "blue", "red"]
    assert b"Exif" not in send(team.server, "GET", path, token=team.token).body
    chat.press("Back to chat")
    chat.wait(LOADED, ".message-avatar")


def contrast(*colours):
    """Returns the ratio of two CSS colours, as WCAG defines it."""
    def luminance(colour):
        parts = [int(part) / 255 for part in re.findall(r"\d+", colour)]
        linear = [part / 12.92 if part <= 0.04045 else ((part + 0.055) / 1.055) ** 2.4 for part in parts]
        return sum(weight * part for weight, part in zip((0.2126, 0.7152, 0.0722), linear, strict=True))
    darker, lighter = sorted(map(luminance, colours))
    return (lighter + 0.05) / (darker + 0.05)


@pytest.mark.long
@pytest.mark.parametrize("dark", [False, True])
def test_initials_are_legible_on_twelve_colours(team, chat, dark):
    chat.look(1440, dark=dark)
    chat.visit("ann", "7b")
    colours = dict(chat.run("""return import("/web/avatar.js").then(({ shield }) => Array.from({ length: 100 }, (_, number) => {
        const avatar = document.body.appendChild(shield(`user${number}`));
        return [getComputedStyle(avatar).backgroundColor, getComputedStyle(avatar.firstChild).fill];
    }))"""))
    pages = chat.run("return ['.chat', '.sidebar'].map((one) => getComputedStyle(document.querySelector(one)).backgroundColor)")
    assert len(colours) == 12
    for colour, initials in colours.items():
        assert contrast(colour, initials) >= 4.5 and all(contrast(colour, page) >= 3 for page in pages), colour


@pytest.mark.long
def test_the_account_menu_stays_open_when_the_name_arrives(team, chat):
    chat.visit("ann", "7b")
    team.await_subscriptions(1)
    open_account_menu(chat)
    team.change("ann", name="Ann Stone")
    chat.wait("document.querySelector('#me').innerText.includes('Ann Stone')")
    assert chat.run("return document.querySelector('#account').checkVisibility()")


@pytest.mark.long
def test_an_avatar_is_requested_when_it_comes_on_screen_and_once_in_a_session(team, chat):
    for login in "ann", "bob":
        team.ask("PUT", avatar_path(team[login].uuid), png())
    team.post("bob", "7b", "far above")
    team.take_out("bob", "7b")
    last = team.post("ann", "7b", *(f"line\n{number}" for number in range(40)))
    team.request("ann", "PUT", "/v1/read?to=7b", {"id": last["id"]})
    requests = record_requests(team)
    chat.visit("ann", "7b").receives("far above")
    chat.wait(LOADED, "[data-control='user ann']")
    assert len(requests) == 1
    chat.scroll_up()
    chat.wait(LOADED, ".message-avatar")
    chat.reload()
    chat.wait(LOADED, "#me")
    assert len(requests) == 2
    chat.ask("DELETE", "/cookie")
    fetch = "fetch(document.querySelector('#me image').href.baseVal).then(({ status }) => status)"
    assert chat.run(f"return {fetch}") == 401


@pytest.mark.long
def test_the_chat_requests_an_avatar_once_and_keeps_its_layout(team, chat):
    team.ask("PUT", avatar_path(team["bob"].uuid), png(40, 10))
    team.post("bob", "ann", "hello")
    converse(team, 3)
    requests = record_requests(team)
    chat.visit("ann", "7b")
    converse(team, 2)
    chat.wait("document.querySelectorAll('.message-avatar .shield:not(:has(text))').length === 5")
    chat.wait(LOADED, ".sidebar")
    chat.wait(LOADED, "[data-control='user bob']")
    assert len(requests) == 1
    assert chat.run("""return new Set(Array.from(document.querySelectorAll('.message-avatar .shield'),
        (one) => `${one.getBoundingClientRect().width} ${one.getBoundingClientRect().height}`)).size""") == 1


@pytest.mark.long
@pytest.mark.parametrize("failure", ["502", "undecodable"])
def test_initials_remain_if_the_picture_fails_and_it_is_not_requested_for_each_message(team, chat, failure):
    team.ask("PUT", avatar_path(team["bob"].uuid), png()[:12])
    converse(team, 1)
    requests = record_requests(team, lambda request: "502" if failure == "502" else "pass")
    chat.visit("ann", "7b").find("[data-control='user bob']")
    chat.wait("!document.querySelector('.shield image')")
    before = len(requests)
    converse(team, 3)
    chat.receives("answer 2")
    initials = chat.run("return Array.from(document.querySelectorAll('.message-avatar'), (one) => one.textContent)")
    assert initials == ["BS", "MK"] * 4
    assert len(requests) == before > 0


@pytest.mark.long
def test_an_open_page_learns_of_a_new_avatar_together_with_a_new_name(team, chat):
    team.post("bob", "7b", "here")
    team.post("bob", "10a", "there")
    chat.visit("ann", "7b").receives("here")
    team.ask("PUT", avatar_path(team["bob"].uuid), png())
    team.change("bob", name="Robert Stone")
    chat.enter("10a")
    chat.reads("Robert Stone")
    chat.enter("7b")
    chat.wait(LOADED, ".message-avatar")


@pytest.mark.long
def test_an_admin_replaces_and_removes_an_avatar_by_keyboard_and_is_told_of_errors(team, chat, tmp_path):
    path = avatar_path(team["bob"].uuid)
    team.ask("PUT", path, png(8, 8))
    open_page(chat, "root", f"people?open={team['bob'].uuid}")
    choose(chat, tmp_path, b"only text")
    chat.reads("cannot read the file as an image")
    chat.reach(".image-editor button")
    has_focus(chat, "Replace avatar…")
    chat.check_screen("avatar-admin")
    team.set("herald.files.size", "0")
    choose(chat, tmp_path, png(64, 64, lambda x, y: BLUE if x < 32 else RED))
    has_focus(chat, "Save")
    chat.keys("Enter")
    chat.reads("uploads are turned off")
    chat.check_screen("avatar-preview")
    team.set("herald.files.size", "1GiB")
    chat.confirm()
    has_focus(chat, "Replace avatar…")
    assert inspect(chat, path) == [64, 64, "blue", "red"]
    chat.run("scrollTo(0, 0)")  # An avatar loads only when its row is on the screen.
    chat.wait(LOADED, "td.who:has([aria-current])")
    chat.keys("Tab", "Enter")
    has_focus(chat, "Cancel")
    chat.keys("Shift+Tab", "Enter")
    has_focus(chat, "Choose avatar…")
    chat.wait("!document.querySelector('.admin .shield image')")
    assert send(team.server, "GET", path, token=team.token).status == 404


@pytest.mark.long
@pytest.mark.parametrize("options, size, shown", [
    ({}, "1GiB", ["Choose avatar…", "Your files"]), ({}, "0", []),
    ({"self_service": "password"}, "1GiB", [ADMINS_ONLY, "Your files"]), ({"self_service": "password"}, "0", [])])
def test_the_account_page_offers_only_what_the_server_allows(start, driver, options, size, shown):
    team = Team(start(**options))
    team.set("herald.files.size", size)
    chat = RoomChat(start.keep(driver.open("about:blank")), team)
    open_page(chat, "ann", "account")
    chat.wait("document.querySelector('.usage-list .foot').textContent")
    assert [text for text in ("Choose avatar…", ADMINS_ONLY, "Your files") if text in chat.text()] == shown


@pytest.mark.long
def test_the_logo_keeps_its_shape_and_transparency_and_appears_on_the_sign_in_page(team, chat, tmp_path):
    is_shown = """document.querySelector(`${a[0]} .logo`)?.naturalWidth
        && !document.querySelector(`${a[0]} .flag`).checkVisibility()"""
    open_page(chat, "root", "settings")
    choose(chat, tmp_path, png(768, 192, lambda x, y: BLUE if x < 192 or 72 < y < 120 and x > 220 else CLEAR))
    chat.find("dialog img")
    chat.confirm()
    chat.wait(is_shown, ".place")
    assert inspect(chat, LOGO) == [512, 128, "blue", "clear"]
    chat.check_screen("logo-settings", [(360, 1100), (1440, 900)])
    chat.look(800)
    assert chat.run("return document.querySelector('.logo').getBoundingClientRect().right <= tabs.getBoundingClientRect().left")
    chat.look(1440)
    open_account_menu(chat)
    chat.press("Sign out")
    chat.wait(is_shown, ".gate")
    chat.check_screen("logo-sign-in")
    open_page(chat, "root", "settings")
    chat.press("Remove logo…")
    chat.confirm()
    chat.wait("!document.querySelector('.logo') && document.querySelector('.place .flag').checkVisibility()")


@pytest.mark.long
def test_the_login_page_for_applications_shows_the_logo_or_else_the_flag(start, driver):
    site = Provider(start())
    site.manage("PUT", LOGO, png(60, 20))
    window = start.keep(driver.open(site.authorize(site.add_app()).header("location")))
    window.wait("document.querySelector('.gate .logo')?.naturalWidth === 60")
    site.manage("PUT", LOGO, png()[:12])
    window.reload()
    window.wait("!document.querySelector('.logo') && document.querySelector('.gate .flag').checkVisibility()")


@pytest.mark.long
def test_a_user_sees_the_own_files_with_the_largest_first_and_deletes_one_by_keyboard(team, chat):
    ann = Files(team.server, team["ann"])
    team.set("herald.files.user", "100KiB")
    small, large = ann.upload(b"tiny", "<b>" + "long" * 40), ann.upload(contents(20 * 1024), "report.pdf")
    unfinished = ann.begin(5 * 1024, "film.mp4")
    preview = ann.upload(b"x", "Preview of report.pdf")
    ann.attach("to=7b", large, preview, activity={"type": "Create", "object": {"attachment": [image_hint(large, preview)]}})
    open_page(chat, "ann", "account")
    chat.reads("25 KiB of 100 KiB used")
    rows = chat.run("return Array.from(document.querySelectorAll('.usage-list li'), (one) => one.innerText)")
    assert [row[:7] for row in rows] == ["report.", "film.mp", "<b>long", "Preview"]
    assert re.search(r"\d:\d\d:\d\d", rows[0])
    assert ["Upload not finished" in rows[1], "Not sent" in rows[2], "Not" in rows[0]] == [True, True, False]
    chat.reach("[aria-label='Delete: report.pdf']")
    chat.check_screen("account-files", [(360, 1900), (1440, 1400)])
    chat.keys("Enter")
    chat.reads("removed from its message for everyone")
    chat.keys("Enter")
    chat.wait("document.activeElement.matches(a[0])", "[aria-label='Delete: report.pdf']")
    assert ann.ids() == [large, unfinished, small, preview]
    chat.keys("Enter")
    has_focus(chat, "Cancel")
    chat.keys("Shift+Tab", "Enter")
    chat.reads("File deleted.")
    assert re.search(r"\b5 KiB of 100 KiB used", chat.text())
    assert ann.ids() == [unfinished, small] and chat.run("return document.activeElement.matches('.usage-total')")
    assert "report.pdf" not in chat.run("return document.querySelector('.usage-list').innerText")


@pytest.mark.long
@pytest.mark.parametrize("page", ["account", "files"])
def test_the_lists_of_files_continue_beyond_a_thousand_rows(team, chat, page):
    open_page(chat, "root", "settings")
    chat.find(".admin .head")
    chat.run("""const real = fetch, rows = Array(1000).fill({ name: "a", size: 1, created_at: 0, count: 1, used: 1 });
        const page = { files: rows, uploaders: rows, used: 1, next: "more" };
        window.fetch = async (url, how) => (/v1.file.*limit=/.test(url) ? Response.json(page) : real(url, how));
        location.hash = arguments[0];""", page)
    footer = chat.wait("document.querySelector('.usage-list .foot').textContent.match(/Showing.*/)[0]")
    assert footer == "Showing the first 1000More"


@pytest.mark.long
def test_an_admin_sees_the_usage_deletes_the_files_of_an_uploader_and_turns_uploads_on(team, chat):
    for login, sizes in ("ann", [1]), ("bob", [20, 10]), ("mara", [5]):
        files = Files(team.server, team[login])
        files.attach("to=7b", *(files.upload(contents(size * 1024)) for size in sizes))
    team.ask("DELETE", f"/v1/identities/{team['mara'].uuid}")
    team.set("herald.files.size", "0")
    open_page(chat, "root", "settings")
    chat.press("File usage")
    chat.reads("Uploads are off.")
    rows = chat.run("return Array.from(document.querySelectorAll('.usage-list .grow'), (one) => one.innerText)")
    assert rows == ["bob Bob Stone\n30 KiB · 2 files", "Deleted user\n5 KiB · 1 file", "ann Ann Lee\n1 KiB · 1 file"]
    chat.check_screen("usage-off")
    chat.press("Turn on uploads")
    chat.reads("36 KiB of 10 GiB used")
    assert "Uploads are off." not in chat.text()
    chat.reach("[aria-label='Delete files: bob']")
    chat.keys("Enter")
    chat.reads("Delete 2 files?")
    chat.check_screen("usage-delete")
    chat.keys("Shift+Tab", "Enter")
    chat.wait("document.querySelector('.usage-total').innerText.startsWith('6 KiB of')")
    assert Files(team.server, team["bob"]).ids() == [] and len(Files(team.server, team["ann"]).ids()) == 1

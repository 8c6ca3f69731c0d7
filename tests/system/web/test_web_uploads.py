"""Sending files from the chat, in Chromium: pasting, dropping and picking, the tray, photos, and failures."""

import struct
from contextlib import closing
from types import SimpleNamespace

import pytest
from herald_harness import eventually, reserve_port
from herald_harness.chat_files import (ANIMATED_GIF, CARDS, PLACE, TILES, TRAY, FileChat, FileTeam, chat, exif, png, team, turned,
                                       window, with_chunks)
from herald_harness.chat_page import FIELD
from herald_harness.files import contents
from herald_harness.proxies import HOST, SUB_PATH, Proxy
from herald_harness.relay import Line

__all__ = ["chat", "team", "window"]

PUT = "PUT /v1/files/"
POST = "POST /v1/activities"
SHOWS_TRAY = "return document.querySelector('.composer .tray').checkVisibility()"
NO_PAPERCLIP = "document.querySelector('[title=\"Attach files\"]').hidden"
WITH_METADATA = """[...document.querySelectorAll('.composer .tray li')].filter((one) => one.innerText.includes('its metadata'))
    .map((one) => one.querySelector('.file-name').textContent)"""
# Returns the size of an image as a browser shows it, and whether the pixel at its top right is red.
INSPECT = """const [url, done] = arguments, image = Object.assign(new Image(), { src: url });
    image.onload = () => {
        const context = new OffscreenCanvas(1, 1).getContext("2d");
        context.drawImage(image, 1 - image.width, 0);
        done([image.width, image.height, context.getImageData(0, 0, 1, 1).data[0] > 128]);
    };"""
# Pauses an upload before the first request beyond each of the offsets, until the test calls proceed().
PAUSE_AT = """const real = fetch, offsets = arguments[0];
    window.failures = 0;
    window.fetch = async (address, how) => {
        if (how?.method !== "PUT" || !address.includes("/v1/files/")) return real(address, how);
        if (Number(address.split("offset=")[1]) > offsets[0])
            await new Promise((resolve) => (offsets.shift(), (window.proceed = () => resolve((window.proceed = null)))));
        const response = await real(address, how).catch((why) => (failures++, Promise.reject(why)));
        if (!response.ok) failures++;
        if (response.status === 413) window.wasTooLarge = true;
        return response;
    };"""


def animated_webp(still, width, height):
    """Returns an animation whose two frames are a lossy WebP image."""
    def chunk(kind, data):
        return kind + struct.pack("<I", len(data)) + data + bytes(len(data) % 2)
    size = (width - 1).to_bytes(3, "little") + (height - 1).to_bytes(3, "little")
    frame = chunk(b"ANMF", bytes(6) + size + b"\x64\0\0\0" + still[still.index(b"VP8 "):])
    return chunk(b"RIFF", b"WEBP" + chunk(b"VP8X", b"\2\0\0\0" + size) + chunk(b"ANIM", bytes(6)) + 2 * frame)


def attachment(message):
    return message["activity"]["object"]["attachment"]


def cancel(chat):
    chat.wait("document.querySelector('.message-status').checkVisibility({ visibilityProperty: true })")
    chat.press("Cancel")


def test_files_are_pasted_dropped_and_picked_and_arrive_unchanged(team, chat):
    chat.visit("ann", "7b")
    chat.paste_clipboard({"text/plain": b"1\t2", "image/png": png(40, 10)})
    assert chat.wait("document.querySelector(a[0]).value", FIELD) == "1\t2"
    assert not [request for request, _ in team.proxy.log if "chat_attachments" in request or "/v1/files" in request]
    chat.paste_clipboard({"image/png": png(300, 200)})
    chat.has_uploaded("image.png")

    notes = chat.save({"notes.txt": b"hello"})
    chat.drag(".timeline", notes, "dragEnter", "dragOver", "dragOver")
    chat.reads("Drop files to share them in 7b")
    chat.drag(".timeline", notes, "dragOver", "drop")
    chat.has_uploaded("image.png", "notes.txt")
    assert "Drop files" not in chat.text()

    chat.run("document.querySelector('.composer [type=file]').onclick = () => !(window.opensPicker = true)")
    chat.click("[title='Attach files']")
    chat.wait("opensPicker")
    chat.pick({"plan.bin": contents(200_000), "empty": b""})
    chat.has_uploaded("image.png", "notes.txt", "plan.bin", "empty")
    chat.send()
    (message,) = team.messages(1)
    received = team.contents_of(message)
    assert received.pop("image.png").startswith(b"\x89PNG")
    assert received == {"notes.txt": b"hello", "plan.bin": contents(200_000), "empty": b""}
    assert attachment(message)[0] == {"type": "Image", "name": "image.png", "mediaType": "image/png", "width": 300, "height": 200,
                                      "url": f"/v1/files/{message['files'][0]['id']}"}
    chat.shows("1\t2")
    chat.shows_images(1)
    chat.lists_names(TRAY)
    with chat.downloading("plan.bin", contents(200_000)):
        chat.click("[download='plan.bin']")


@pytest.mark.open
@pytest.mark.long
def test_a_paste_or_drop_that_cannot_be_sent_says_why(team, chat):
    def refuses(reason):
        chat.wait(NO_PAPERCLIP)
        chat.drag(".timeline", notes)
        chat.wait("document.querySelector('.composer > .wrong').textContent.includes(a[0])", reason)

    notes = chat.save({"notes.txt": b"hello"})
    team.post("ann", "7b", "mine")
    chat.visit("ann", "7b")
    chat.drag(".timeline", [*notes, str(chat.folder)])
    chat.reads("A folder cannot be sent.")
    chat.run("addEventListener('dragover', (drag) => (window.outcome = [drag.defaultPrevented, drag.dataTransfer.dropEffect]))")
    chat.drag(".sidebar", notes)
    assert chat.wait("outcome") == [True, "none"]
    chat.act("mine", "Edit")
    refuses("An edit cannot add files.")
    chat.keys("Escape")
    team.put("ann", "7b", muted=True)
    refuses("you cannot post here")
    chat.enter("public")
    refuses("the public stream")
    team.change_group("10a", history=False)
    chat.enter("10a")
    refuses("keeps no history")
    chat.enter("General")
    chat.find("[title='Attach files']")
    team.set("herald.files.size", "0")
    chat.wait(NO_PAPERCLIP)
    chat.paste_clipboard({"image/png": png(10, 10)})
    chat.reads("uploads are off on this site")
    refuses("uploads are off on this site")
    assert team.files("ann").ids() == []
    team.set("herald.files.size", "1GiB")
    chat.find("[title='Attach files']")


@pytest.mark.long
def test_a_photo_is_turned_and_loses_its_metadata_unless_the_user_chooses_the_original(team, chat):
    chat.visit("ann", "7b")
    photo = turned(chat.draw(4000, 2000, "image/jpeg"))
    chat.pick({"IMG_1.JPEG": photo})
    chat.has_uploaded("IMG_1.jpg")
    chat.send()
    (message,) = team.messages(1)
    (described,), received = attachment(message), team.contents_of(message)
    assert list(received) == ["IMG_1.jpg", "Preview of IMG_1.jpg"] and len(received["Preview of IMG_1.jpg"]) <= 128 * 1024
    assert not [data for data in received.values() if PLACE in data or b"Exif" in data]
    assert (described["width"], described["height"]) == (1810, 3620)
    for url, size in (described["url"], [1810, 3620]), (described["preview"]["url"], [360, 720]):
        assert chat.ask("POST", "/execute/async", {"script": INSPECT, "args": [url]}) == [*size, True]
    chat.lists_names(TILES, "IMG_1.jpg")
    assert chat.run("return document.querySelector('.file-tile img').src").endswith(described["preview"]["url"])
    assert chat.texts() == [""]

    chat.pick({"IMG_1.JPEG": photo})
    chat.has_uploaded("IMG_1.jpg")
    chat.click(".tray [type=checkbox]")
    chat.has_uploaded("IMG_1.JPEG")
    chat.send()
    original = team.messages(2)[1]
    assert team.contents_of(original)["IMG_1.JPEG"] == photo
    assert (attachment(original)[0]["width"], attachment(original)[0]["height"]) == (2000, 4000)
    team.await_uploads("ann", 4)


@pytest.mark.long
def test_a_png_loses_its_metadata_and_the_tray_names_the_files_that_keep_theirs(team, chat):
    clean = with_chunks(png(300, 200, (0, 0, 0), noisy_rows=20), gAMA=struct.pack(">I", 100_000), tRNS=bytes(6))
    located = with_chunks(clean, eXIf=exif(1), tEXt=b"Place\0" + PLACE, prVt=PLACE) + PLACE
    files = {"map.png": located, "kept.png": located, "turned.png": with_chunks(png(30, 20), eXIf=exif(6)),
             "cut.png": located[:70], "phone.heic": PLACE, "film.mov": PLACE, "notes.txt": PLACE}
    chat.visit("ann", "7b").pick(files)
    chat.has_uploaded(*files)
    chat.click("[aria-label='Original of kept.png']")
    chat.lists_names(WITH_METADATA, "kept.png", "cut.png", "phone.heic", "film.mov")
    chat.check_screen("tray-metadata")
    chat.send()
    received = team.contents_of(team.messages(1)[0])
    assert (received["map.png"], received["kept.png"]) == (clean, located)
    assert PLACE not in received["turned.png"] and struct.unpack(">II", received["turned.png"][16:24]) == (20, 30)
    chat.shows_images(3)
    chat.check_screen("transparent")
    chat.click(".file-tile > button")
    chat.look(1440, dark=True)
    for place in ".file-tile", ".viewer":
        chat.wait("parseInt(getComputedStyle(document.querySelector(a[0])).backgroundColor.slice(4)) > 200", f"{place} img")
    chat.check_screen("transparent-viewer")


@pytest.mark.long
def test_a_scrolling_screenshot_stays_legible(team, chat):
    chat.visit("ann", "7b").pick({"page.jpg": chat.draw(400, 6000, "image/jpeg")})
    chat.send()
    assert attachment(team.messages(1)[0])[0]["width"] == 400


@pytest.mark.long
def test_screenshots_animations_and_undecodable_images_are_sent_unchanged(team, chat):
    chat.visit("ann", "7b")
    files = {"screen.png": png(3000, 400, noisy_rows=20), "wave.gif": ANIMATED_GIF + bytes(200_000),
             "wave.webp": animated_webp(chat.draw(20, 10, "image/webp"), 20, 10), "broken.jpg": b"\xff\xd8\xff broken",
             "phone.heic": contents(100), "logo.svg": b'<svg xmlns="http://www.w3.org/2000/svg" width="9" height="9"/>'}
    chat.pick(files)
    chat.has_uploaded(*files)
    chat.send()
    (message,) = team.messages(1)
    received = team.contents_of(message)
    assert received.pop("Preview of screen.png").startswith(b"\x89PNG") and received == files
    chat.lists_names(TILES, "screen.png", "wave.gif", "wave.webp")
    chat.lists_names(CARDS, "broken.jpg", "phone.heic", "logo.svg")
    chat.shows_images(3)


@pytest.mark.long
def test_a_name_that_the_server_would_refuse_is_repaired(team, chat):
    chat.visit("ann", "7b").run("""const clipboardData = new DataTransfer();
        for (const name of arguments[0]) clipboardData.items.add(new File(["x"], name));
        document.dispatchEvent(new ClipboardEvent("paste", { clipboardData }));
        document.querySelector(".composer form").requestSubmit();""", ["ä" * 200 + ".txt", "two\nlines", ""])
    assert list(team.contents_of(team.messages(1)[0])) == ["ä" * 125 + ".txt", "two lines", "file"]


@pytest.mark.long
def test_a_message_waits_for_its_uploads_in_any_room_and_later_messages_wait_behind_it(team, chat):
    team.post("bob", "7b", "Who has the plan?")
    chat.visit("ann", "7b", keep=True)
    with team.holding(PUT):
        chat.pick({"plan.bin": contents(100_000)})
        chat.find(".composer progress")
        assert chat.warns_before_leaving()
        chat.act("Who has the plan?", "Quote")
        chat.send("Here")
        chat.find(".pending progress")
        chat.send("It is large")
        chat.pick({"later.txt": b"later"})
        chat.enter("10a")
        chat.lists_names(TRAY)
        chat.send("Another room does not wait")
        team.messages(1, "10a")
        # Another tab must neither send the waiting messages nor report them as failed.
        first = chat.ask("GET", "/window")
        chat.new_tab(f"{team.address}#stream?{team.key('7b')}")
        chat.shows("Who has the plan?")
    question, reply, _ = team.messages(3)
    assert team.contents_of(reply) == {"plan.bin": contents(100_000)}
    assert reply["activity"]["object"]["inReplyTo"] == f"log.rooms/{question['id']}"
    chat.lists_names(CARDS, "plan.bin")
    chat.ask("DELETE", "/window")
    chat.switch(first)
    chat.enter("7b")
    chat.has_uploaded("later.txt")
    chat.shows("Who has the plan?", "Here", "It is large")
    assert not chat.warns_before_leaving()


@pytest.mark.long
def test_cancelling_a_slow_upload_or_discarding_it_after_its_tab_has_closed_lets_the_later_messages_go(team, chat):
    chat.visit("ann", "7b", keep=True)
    first = chat.ask("GET", "/window")
    chat.new_tab(f"{team.address}#stream?{team.key('7b')}")
    with team.holding(PUT):
        chat.pick({"slow.bin": b"slow"})
        chat.send("Slow")
        chat.send("One")
        chat.wait("document.querySelectorAll('.pending').length === 2")
        cancel(chat)
        chat.shows("One")
        chat.lists_names(TRAY, "slow.bin")
        chat.send()
        chat.send("Two")
        chat.wait("document.querySelectorAll('.pending').length === 2")
        chat.go("about:blank")
        chat.ask("DELETE", "/window")
        chat.switch(first)
        chat.reload()
        chat.reads("Waiting for an earlier message")
        chat.press("Discard")
        chat.shows("One", "Two")


@pytest.mark.long
@pytest.mark.parametrize("keep", [False, True])
def test_an_upload_that_a_reload_interrupts_holds_up_the_later_messages(team, chat, keep):
    chat.visit("ann", "7b", keep)
    with team.holding(PUT):
        chat.pick({"slow.bin": b"slow"})
        for text in "Photo", "See above":
            chat.send(text)
        chat.wait("document.querySelectorAll('.pending').length === 2")
        chat.reload()
    chat.reads("Waiting for an earlier message")
    chat.lists_names("Array.from(document.querySelectorAll('.pending .message-text'), (one) => one.innerText)",
                     "Photo", "See above")
    assert not team.history("bob", "7b")
    chat.press("Edit")
    team.messages(1)


@pytest.mark.long
def test_a_failed_upload_keeps_its_place_at_a_retry(team, chat):
    team.set("herald.files.max", "1KiB")
    chat.visit("ann", "7b").pick({"large.bin": contents(2000)})
    chat.reads("This file is larger than the limit")
    for text in "Photo", "See above":
        chat.send(text)
    chat.reads("Waiting for an earlier message")
    team.set("herald.files.max", "1MiB")
    chat.click(".message-status.wrong button")
    assert [one["activity"]["object"]["content"] for one in team.messages(2)] == ["Photo", "See above"]


@pytest.mark.long
def test_the_messages_behind_a_failed_upload_do_not_depend_on_their_tab(team, chat):
    team.set("herald.files.max", "1KiB")
    chat.visit("ann", "7b", True).pick({"large.bin": contents(2000)})
    chat.reads("This file is larger than the limit")
    for text in "Photo", "See above":
        chat.send(text)
    chat.reads("Waiting for an earlier message")
    assert "See above" in chat.run("return JSON.stringify(localStorage)"), "a crash of the browser would lose the text"


@pytest.mark.long
def test_removing_and_discarding_free_the_quota_and_cancelling_loses_nothing(team, chat):
    chat.visit("ann", "7b").pick({"a.txt": b"a", "b.txt": b"b"})
    chat.has_uploaded("a.txt", "b.txt")
    chat.click("[aria-label='Remove a.txt']")
    team.await_uploads("ann", 1)
    assert chat.run("return document.activeElement.ariaLabel") == "Remove b.txt"
    with team.holding(PUT):
        chat.pick({"c.txt": b"c", "d.txt": b"d"})
        team.await_uploads("ann", 3)
        chat.click("[aria-label='Remove d.txt']")
        team.await_uploads("ann", 2)
        chat.send("Too early")
        cancel(chat)
        chat.lists_names(TRAY, "b.txt", "c.txt")
        assert chat.draft() == "Too early"
    chat.has_uploaded("b.txt", "c.txt")
    with team.holding(POST):
        chat.send()
        team.put("ann", "7b", muted=True)
    chat.press("Discard")
    team.await_uploads("ann", 0)


@pytest.mark.long
def test_a_cancelled_message_that_had_arrived_can_be_sent_again_with_its_files(team, chat):
    chat.visit("ann", "7b").pick({"a.txt": b"a"})
    chat.has_uploaded("a.txt")
    team.await_subscriptions(1)
    team.proxy.stall_streams()
    team.proxy.fail_once(POST, "stall")
    chat.send("Frist")
    team.messages(1)
    cancel(chat)
    team.proxy.cut_streams()
    eventually(lambda: not team.history("bob", "7b"), "the deletion of the cancelled message")
    chat.has_uploaded("a.txt")
    chat.send()
    assert team.contents_of(team.messages(1)[0]) == {"a.txt": b"a"}


@pytest.mark.long
def test_the_limits_of_size_and_quota_are_explained_with_their_sizes_and_lose_nothing(team, chat):
    team.set("herald.files.max", "1KiB")
    team.set("herald.files.user", "2KiB")
    team.files("ann").upload(contents(1024))
    chat.visit("ann", "7b").pick({"large.bin": contents(2000)})
    chat.reads("This file is larger than the limit of 1 KiB.")
    chat.check_screen("tray-error")
    team.set("herald.files.max", "1MiB")
    chat.press("Retry")
    chat.reads("You have used 1 KiB of your 2 KiB")
    chat.look(1440, 500)
    chat.click(".tray .wrong a")
    chat.wait("document.querySelector('.usage-list li').getBoundingClientRect().bottom < innerHeight")
    chat.look(1440)
    chat.run("history.back()")
    chat.find(".tray .wrong a")
    chat.send("The report")
    chat.reads("Not sent: large.bin could not be uploaded.")
    chat.check_screen("message-error")
    chat.press("Edit")
    chat.lists_names(TRAY, "large.bin")
    with team.holding("POST /v1/files"):
        chat.send()
        chat.enter("10a")
    chat.reads("Your message to 7b was not sent: large.bin could not be uploaded.")
    chat.run("document.querySelector('#toasts').replaceChildren()")
    team.set("herald.files.user", "1MiB")
    chat.enter("7b")
    chat.press("Retry")
    assert team.contents_of(team.messages(1)[0]) == {"large.bin": contents(2000)}
    chat.shows("The report")


@pytest.mark.long
def test_the_reason_for_a_refusal_comes_into_view_in_a_full_tray(team, chat):
    team.set("herald.files.size", "1MiB")
    chat.look(1200, 800)
    chat.visit("ann", "7b").pick({f"{number}.txt": b"x" for number in range(8)} | {"large.bin": bytes(2**20 + 1)})
    chat.reads("The server cannot store this file.")
    chat.wait("""document.querySelector('.tray .wrong:not(:empty)').getBoundingClientRect().bottom
        <= document.querySelector('.tray').getBoundingClientRect().bottom""")


@pytest.mark.long
def test_twenty_files_keep_their_previews_in_two_messages_through_a_reload_and_a_refusal(team, chat):
    images = {"smaller.png": png(800, 80, noisy_rows=60), "larger.png": png(800, 80, noisy_rows=70)}
    files = images | {f"{number}.txt": b"x" for number in range(20)}
    chat.visit("ann", "7b").pick(files)
    chat.reads("A message can have at most 20 files. 18.txt and 1 more were not added.")
    chat.has_uploaded(*list(files)[:20])
    chat.check_screen("tray-full")
    team.proxy.rule = lambda request: "502" if request.startswith(POST) else "pass"
    chat.send("All of them")
    chat.wait("document.querySelectorAll('.pending').length === 2")
    chat.reload()
    team.put("ann", "7b", muted=True)
    team.proxy.rule = lambda request: "pass"
    chat.wait("document.querySelectorAll('.message-status.wrong').length === 2")
    team.put("ann", "7b", muted=False)
    for left in 1, 0:
        chat.wait("!document.querySelector('.message-status.wrong button').click()")
        chat.wait("document.querySelectorAll('.pending').length === a[0]", left)
    first, second = map(attachment, team.messages(2))
    assert [one["name"] for one in first + second] == list(files)[:20]
    assert len(first) == 18 and [one["name"] for one in first if "preview" in one] == list(images)
    chat.shows("All of them", "")
    team.await_uploads("ann", 22)


@pytest.mark.long
def test_a_reload_keeps_complete_files_and_the_text_of_a_waiting_message(team, chat):
    chat.visit("ann", "7b").pick({"done.png": png(30, 30)})
    chat.has_uploaded("done.png")
    chat.reload()
    chat.has_uploaded("done.png")
    chat.wait("document.querySelector('.tray img').naturalWidth === 30")
    with team.holding(PUT):
        chat.pick({"slow.bin": b"slow"})
        chat.send("Both")
        chat.find(".pending progress:not([hidden])")
        chat.reload()
    chat.reads("The page was reloaded during the upload.")
    chat.press("Edit")
    chat.click("[aria-label='Remove slow.bin']")
    # The message now waits in the outbox with its complete file.
    team.proxy.rule = lambda request: "502" if request.startswith(POST) else "pass"
    chat.send()
    eventually(lambda: team.proxy.count(POST), "an attempt to post")
    chat.reload()
    chat.find(".pending .tray img")
    team.proxy.rule = lambda request: "pass"
    assert team.contents_of(team.messages(1)[0]) == {"done.png": png(30, 30)}
    chat.shows("Both")


@pytest.mark.long
def test_signing_out_cancels_uploads(team, chat):
    chat.visit("ann", "7b")
    chat.run("const real = fetch; window.fetch = (url, how) => (how?.method === 'PUT' && (window.put = how), real(url, how))")
    with team.holding(PUT):
        chat.pick({"private.bin": contents(100_000)})
        chat.wait("put")
        chat.click("#me > button")
        chat.press("Sign out")
        chat.wait("put.signal.aborted")
        assert not chat.warns_before_leaving()
    chat.sign_in("ann").pick({"next.txt": b"x"})
    chat.has_uploaded("next.txt")


@pytest.mark.long
def test_an_edit_keeps_the_files_and_their_description(team, chat):
    chat.visit("ann", "7b").pick({"map.png": png(200, 100)})
    chat.send()
    (sent,) = team.messages(1)
    chat.shows_images(1)
    chat.pick({"next.txt": b"x"})
    chat.has_uploaded("next.txt")
    for before, text in ("", "The map"), ("The map", ""):
        chat.act(before, "Edit")
        assert chat.draft() == before and not chat.run(SHOWS_TRAY)
        chat.run("document.querySelector(arguments[0]).value = arguments[1]", FIELD, text)
        chat.send()
        chat.shows(f"{text} (edited)")
        chat.shows_images(1)
        (edited,) = team.messages(1)
        assert (edited["files"], attachment(edited)) == (sent["files"], attachment(sent))
        assert chat.run(SHOWS_TRAY)


@pytest.mark.long
def test_an_edit_removes_the_names_of_deleted_files(team, chat):
    chat.visit("ann", "7b").pick({"salaries.txt": b"1", "menu.txt": b"2"})
    chat.send("Lunch")
    (sent,) = team.messages(1)
    ids = {file["name"]: file["id"] for file in sent["files"]}
    chat.lists_names(CARDS, "salaries.txt", "menu.txt")
    for before, text, deleted, remaining in ("Lunch", "Soup", "salaries.txt", ["menu.txt"]), ("Soup", "Pizza", "menu.txt", []):
        assert team.files("ann").delete(ids[deleted]).status == 204
        chat.lists_names(CARDS, *remaining)
        chat.act(before, "Edit")
        chat.run("document.querySelector(arguments[0]).value = arguments[1]", FIELD, text)
        chat.send()
        chat.shows(f"{text} (edited)")
        (edited,) = team.messages(1)
        assert [entry["name"] for entry in edited["activity"]["object"].get("attachment", [])] == remaining


@pytest.mark.long
def test_fifty_megabytes_pass_nginx_with_its_default_limits_across_a_cut_connection_and_a_restart(start, window, tmp_path):
    port, data = reserve_port(), contents(50_000_000)
    proxy = start.keep(Proxy("nginx", SUB_PATH, port, tmp_path, default_limits=True))
    with closing(Line(SimpleNamespace(port=proxy.port))) as line:
        public = line.address.replace("127.0.0.1", HOST)
        (tmp_path / "herald.conf").write_text(proxy.herald_conf().replace(f"{HOST}:{proxy.port}", public))
        words, options = ("-c", tmp_path / "herald.conf"), {"http": f"127.0.0.1:{port}"}
        team = FileTeam(start(*words, **options), f"https://{public}{SUB_PATH}/")
        window.tell("Security.setIgnoreCertificateErrors", ignore=True)
        chat = FileChat(window, team, tmp_path).visit("ann", "7b")
        chat.run(PAUSE_AT, [15_000_000, 30_000_000])
        chat.pick({"film.bin": data})
        chat.send("The film")

        chat.wait("window.proceed && document.querySelector('.pending progress').value > 0.25")
        line.hold()
        failures = chat.run("proceed(); return failures")
        # Chromium repeats a request by itself if a reused connection breaks, so one cut would not reach herald.js.
        eventually(lambda: line.cut(keep_holding=True) or chat.run("return failures") > failures, "a failed request")
        line.cut()
        chat.wait("Boolean(window.proceed)")
        team.server.kill()
        failures = chat.run("proceed(); return failures")
        chat.wait("failures > a[0]", failures)
        team.server = start.restart(team.server, *words, **options)

        chat.shows("The film")
        assert not chat.run("return window.wasTooLarge") and len(team.files("ann").ids()) == 1
        with chat.downloading("film.bin", data):
            chat.click("[download='film.bin']")
        window.go("about:blank")

"""Video and audio in the chat, in Chromium and Firefox, and files that only pretend to be a video."""

import threading
from functools import partial
from http.server import SimpleHTTPRequestHandler, ThreadingHTTPServer

import pytest
from herald_harness import eventually
from herald_harness.chat_files import CARDS, FileChat, chat, team, window
from herald_harness.chat_page import HOLD_TIMERS
from herald_harness.firefox import Firefox
from herald_harness.server import ROOT

__all__ = ["chat", "team", "window"]

GET = "GET /v1/files/"
TYPES = {"clip.webm": "video/webm", "clip.mp4": "video/mp4", "silence.mp3": "audio/mpeg", "silence.ogg": "audio/ogg"}
SAMPLES = {name: (ROOT / "tests/data/media" / name).read_bytes() for name in TYPES}
MOV = (ROOT / "tests/data/media/clip.mov").read_bytes()
SCRIPT = b"<html><script>localStorage.ran = 'yes'</script></html>"
PRETENDERS = {name: data[:44] + SCRIPT for name, data in SAMPLES.items()} | {"page.mp4": SCRIPT, "clip.mov": MOV[:44] + SCRIPT}
NOTICE = "media.nextSibling.textContent"
FRAME_WAIT_MS = 2500
# Returns the size of the video's preview, and the colour of its last pixel.
POSTER = """const image = Object.assign(new Image(), { src: document.querySelector("video").poster });
    return image.decode().then(() => {
        const context = document.createElement("canvas").getContext("2d");
        context.drawImage(image, 0, 0);
        return [image.width, image.height, ...context.getImageData(image.width - 1, image.height - 1, 1, 1).data];
    });"""


class TypeByName(SimpleHTTPRequestHandler):
    def end_headers(self):
        self.send_header("X-Content-Type-Options", "nosniff")
        super().end_headers()


@pytest.fixture(params=["chromium", "firefox"])
def browser(request, start, team, tmp_path):
    """Each browser saves its downloads in tmp_path/downloads."""
    downloads = tmp_path / "downloads"
    downloads.mkdir()
    if request.param == "firefox":
        preferences = {"browser.download.folderList": 2, "browser.download.dir": str(downloads), "media.autoplay.default": 0}
        return FileChat(start.keep(Firefox("about:blank", preferences)), team, tmp_path)
    chromium = request.getfixturevalue("chat")
    chromium.tell("Browser.setDownloadBehavior", behavior="allow", downloadPath=str(downloads))
    return chromium


def share(team, files):
    """Returns the ID of the message, and the ID of each file."""
    ids = {name: team.files("ann").upload(data, name) for name, data in files.items()}
    return team.share("ann", "The recordings", *ids.values()), ids


def play(chat, name):
    """Starts a player with the keyboard. The page's variable `media` is then that player."""
    chat.wait("Boolean(window.media = document.querySelector(`.player [aria-label='${a[0]}']`))", name)
    chat.run("window.media.focus(); window.media.muted = true")  # The machine may have no sound card.
    chat.keys("Space")


def seek(chat, seconds):
    chat.wait("window.media.currentTime > 0")
    chat.run("window.media.currentTime = arguments[0]", seconds)
    chat.wait("!window.media.seeking && window.media.currentTime > a[0]", seconds)


def test_a_video_loads_only_when_it_is_played_and_survives_changes_of_its_message(team, chat):
    before = team.post("ann", "7b", "Before")["id"]
    message, _ = share(team, {"clip.webm": SAMPLES["clip.webm"]})
    chat.visit("bob", "7b").wait("document.querySelector('video').networkState === HTMLMediaElement.NETWORK_IDLE")
    team.await_subscriptions(1)
    assert team.proxy.count(GET) == 0
    play(chat, "clip.webm")
    seek(chat, 100)
    path = f"/v1/activities/log.rooms/{message}"
    team.request("ann", "PUT", f"{path}/reactions/%F0%9F%91%8D")
    chat.find(".reactions button")
    team.request("ann", "PUT", path, {"type": "Create", "object": {"type": "Note", "content": "The film"}})
    team.request("ann", "DELETE", f"/v1/activities/log.rooms/{before}")
    team.post("ann", "7b", "After")
    chat.shows("The film (edited)", "After")
    chat.find(".first .reactions button")
    assert chat.run("return [document.activeElement === media, media.paused, media.currentTime > 100]") == [True, False, True]
    team.request("ann", "DELETE", path)
    chat.wait("media.paused && media.readyState === 0")


@pytest.mark.long
def test_each_format_plays_and_seeks_and_stops_the_previous_player(team, browser):
    _, ids = share(team, SAMPLES)
    assert {name: team.files("bob").download(file).header("content-type") for name, file in ids.items()} == TYPES
    browser.visit("bob", "7b")
    for name, file in ids.items():
        assert team.proxy.count(GET + file) == 0
        play(browser, name)
        seek(browser, 100 if name.startswith("clip") else 0.5)
        browser.wait("""[...document.querySelectorAll('video, audio')]
            .every((one) => one === window.media || (one.paused && one.readyState === 0))""")
    browser.click("video")
    browser.wait("document.querySelector('video').readyState > 1 && document.querySelector('video').currentTime > 100")


@pytest.mark.long
def test_a_file_that_pretends_to_be_a_video_runs_no_script(team, browser, tmp_path):
    def has_run(page):
        """Reads the storage from another page, because a sandboxed document cannot."""
        browser.go(page)
        return browser.run("const { ran } = localStorage; delete localStorage.ran; return ran === 'yes'")

    # As a control, each file does run its script if a server calls it HTML.
    with ThreadingHTTPServer(("127.0.0.1", 0), partial(TypeByName, directory=tmp_path)) as careless:
        threading.Thread(target=careless.serve_forever, daemon=True).start()
        address, results = f"http://127.0.0.1:{careless.server_port}/", []
        for name, data in PRETENDERS.items():
            (tmp_path / f"{name}.html").write_bytes(data)
            browser.go(f"{address}{name}.html")
            results.append(has_run(address))
        careless.shutdown()
    assert all(results)

    _, ids = share(team, PRETENDERS)
    browser.visit("bob", "7b")
    for name in ids:
        play(browser, name)
        browser.wait(f"window.{NOTICE}.includes('cannot play')")
    assert not has_run(team.address)
    for name, file in ids.items():
        browser.run("location.href = arguments[0]", f"{team.address}v1/files/{file}")
        eventually((tmp_path / "downloads" / name).exists, f"the download of {name}")
        assert not has_run(team.address)


@pytest.mark.long
def test_a_player_explains_its_failures_and_works_by_keyboard(team, chat):
    _, ids = share(team, {"broken.mp3": b"no sound", "clip.webm": SAMPLES["clip.webm"], "sound.ogv": SAMPLES["silence.ogg"],
                          "phone.heic": b"\0\0\0 ftypheic"})
    chat.visit("bob", "7b").lists_names(CARDS, "phone.heic")
    chat.reach(".timeline-scroller", "Shift+Tab")
    chat.keys("Up")
    chat.reach("audio")
    chat.keys("Space")
    chat.reads("This browser cannot play the file. Download it instead.")
    chat.reach(".player a")
    with chat.downloading("broken.mp3", b"no sound"):
        chat.keys("Enter")
    team.proxy.fail_once(GET + ids["sound.ogv"], "502")
    play(chat, "sound.ogv")
    chat.wait(f"{NOTICE}.includes('plays only the sound')")
    team.proxy.rule = lambda request: "502" if request.startswith(GET) else "pass"
    play(chat, "clip.webm")
    chat.wait(f"{NOTICE}.includes('unavailable for now')")
    chat.check_screen("players")
    team.proxy.rule = lambda request: "pass"
    chat.reach(".player .link")
    chat.keys("Enter")
    chat.wait(f"media.currentTime > 0 && !{NOTICE} && document.activeElement === media")
    team.files("ann").delete(ids["broken.mp3"])
    chat.wait("!document.querySelector('audio') && document.activeElement === media && !media.paused")


@pytest.mark.long
@pytest.mark.parametrize("name, data, media_type", [("CLIP.MP4", SAMPLES["clip.mp4"], "video/mp4"),
                                                    ("CLIP.MOV", MOV, "video/quicktime")], ids=["mp4", "mov"])
def test_a_video_that_an_old_message_describes_as_a_document_plays(team, window, tmp_path, name, data, media_type):
    file = team.files("ann").upload(data, name)
    hint = {"type": "Document", "mediaType": "application/octet-stream", "url": f"/v1/files/{file}"}
    team.share("ann", "", file, hints=[hint])
    assert team.files("bob").download(file).header("content-type") == media_type
    chat = FileChat(window, team, tmp_path).visit("bob", "7b")
    play(chat, name)
    seek(chat, 100)
    window.go("about:blank")


def test_a_portrait_mov_is_sent_unchanged_with_an_upright_preview_and_plays(team, chat):
    chat.visit("ann", "7b").run(HOLD_TIMERS % FRAME_WAIT_MS)
    chat.pick({"IMG_1.MOV": MOV})
    chat.has_uploaded("IMG_1.MOV")
    chat.send()
    [message] = team.messages(1)
    files, video = team.contents_of(message), message["files"][0]["id"]
    assert (list(files), files["IMG_1.MOV"]) == (["IMG_1.MOV", "Preview of IMG_1.jpg"], MOV)
    assert message["activity"]["object"]["attachment"][0]["mediaType"] == "video/quicktime"
    chat.find("video.portrait[poster]")
    width, height, *colour = chat.run(POSTER)
    assert (width, height, colour) == (36, 64, pytest.approx([0, 128, 128, 255], abs=20))
    assert (team.proxy.count(GET + video), chat.run("return document.querySelectorAll('.files li').length")) == (0, 1)
    play(chat, "IMG_1.MOV")
    seek(chat, 100)
    team.files("ann").delete(video)
    team.await_uploads("ann", 0)


@pytest.mark.long
def test_a_video_that_yields_no_frame_is_sent_without_a_preview(team, chat):
    files = {"cut.mov": MOV[:100], "sound.ogv": SAMPLES["silence.ogg"], "codec.mov": MOV.replace(b"avc1", b"apcn")}
    chat.visit("ann", "7b").run(HOLD_TIMERS % FRAME_WAIT_MS)
    chat.pick(files)
    chat.has_uploaded(*files)
    # Only a browser that reports nothing needs the timer.
    chat.run("held.clear(); Object.defineProperty(HTMLVideoElement.prototype, 'currentTime', { set() {} })")
    chat.pick({"stalled.mov": MOV})
    chat.wait("held.size > 0 && !expire()")
    chat.has_uploaded(*files, "stalled.mov")
    chat.send()
    assert team.contents_of(team.messages(1)[0]) == files | {"stalled.mov": MOV}
    play(chat, "codec.mov")
    chat.wait(f"{NOTICE}.includes('cannot play')")


@pytest.mark.long
def test_a_sent_video_shows_its_preview(chat):
    chat.visit("ann", "7b").run(HOLD_TIMERS % FRAME_WAIT_MS)
    chat.pick({"clip.mp4": SAMPLES["clip.mp4"]})
    chat.has_uploaded("clip.mp4")
    chat.send()
    chat.find("video[poster]")
    chat.check_screen("video-preview")


@pytest.mark.long
def test_a_preview_loads_when_its_video_comes_into_view(team, chat):
    chat.visit("ann", "7b").run(HOLD_TIMERS % FRAME_WAIT_MS)
    chat.pick({"IMG_1.MOV": MOV})
    chat.has_uploaded("IMG_1.MOV")
    chat.send()
    chat.find("video[poster]")
    team.post("ann", "7b", "A line\n" * 20, *["A line"] * 40, "The end")
    chat.receives("The end")
    chat.enter("10a")
    chat.enter("7b")
    chat.wait("document.querySelector('video')")
    assert chat.run("return document.querySelector('video').poster") == ""
    chat.run("document.querySelector('video').scrollIntoView()")
    chat.find("video[poster]")


@pytest.mark.long
def test_the_preview_waits_for_a_frame_that_is_ready_only_after_the_seek(team, chat):
    chat.visit("ann", "7b").run(HOLD_TIMERS % FRAME_WAIT_MS)
    chat.run("""const pen = CanvasRenderingContext2D.prototype, { drawImage } = pen;
        pen.drawImage = () => void (pen.drawImage = drawImage);""")
    chat.pick({"IMG_1.MOV": MOV})
    chat.has_uploaded("IMG_1.MOV")
    chat.send()
    assert list(team.contents_of(team.messages(1)[0])) == ["IMG_1.MOV", "Preview of IMG_1.jpg"]

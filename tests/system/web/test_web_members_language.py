"""What members read with the real catalogs: refusals, the names of rooms and the emoji search, in Chromium."""

import re
from contextlib import closing
from pathlib import Path

import pytest
from herald_harness.user_room_page import chat, driver, team

__all__ = ["chat", "driver", "team"]

SOURCE = Path(__file__).resolve().parents[3] / "src"
LANGUAGES = ["de", *(pytest.param(tag, marks=pytest.mark.long) for tag in ("en", "es", "fr"))]
TECHNICAL = re.compile(r"\b[a-z]+_[a-z_]+\b|herald\.\w|directory|Retry-After|Idempotency|UUID|Basic|Bearer|/v1/")
# Returns the message that the page's client gives to each problem.
WORD = """const [problems, admin] = arguments;
    return import('/web/refusals.js').then(async ({ TranslatingClient }) => {
        const real = fetch, messages = [];
        window.fetch = async (to, ...more) => `${to.url ?? to}`.endsWith('/refused')
            ? Response.json(problems[messages.length], problems[messages.length]) : real(to, ...more);
        const client = Object.assign(new TranslatingClient(location.origin), { me: { admin } });
        for (const _ of problems) messages.push(await client.ask('POST', '/refused').catch((why) => why.message));
        window.fetch = real;
        return messages;
    })"""


@pytest.fixture(scope="module", params=LANGUAGES)
def page(driver, shared_server, request):
    with closing(driver.open("about:blank")) as window:
        window.prefer_language(request.param)
        window.go(f"http://127.0.0.1:{shared_server.http_port}/")
        window.find("[name=login]")
        window.language = request.param
        yield window


def worded(page, details, admin=False, status=403):
    return page.run(WORD, [{"status": status, "code": "forbidden", "detail": detail} for detail in details], admin)


def test_no_marked_refusal_names_an_option_to_a_member(page):
    details = [re.sub(r"\{\w+\}", "7", text) for text in re.findall(
        r'(?m)^#: \S+\.[ch]\b.*\n(?:#.*\n)*msgid "([a-z][^\\\n]*)"', (SOURCE / "languages/de.po").read_text(encoding="utf-8"))]
    assert len(details) > 150
    assert [message for message in worded(page, details) if TECHNICAL.search(message)] == []


@pytest.mark.parametrize("file, words", [
    ("store/signin/former_logins.c", "herald app release"), ("store/directory/privacy.h", "registration is disabled"),
    ("http/signin/permissions.c", "(Bearer)"), ("http/messaging/reactions.c", "send one emoji"),
    ("http/messaging/push_routes.c", "must first set the"), ("http/files/download.c", "downloads at a time"),
    ("auth/webauthn.c", "the passkey's client data"), ("stream/publish.h", "herald.public_stream")])
def test_a_refusal_for_programs_is_reworded_for_members(page, file, words):
    detail, *_ = re.findall(rf'"([^"\n]*{re.escape(words)}[^"\n]*)"', re.sub(r'"[\s\\]+"', "", (SOURCE / file).read_text()))
    assert detail.lower() not in worded(page, [detail])[0].lower()


def test_a_large_file_is_not_blamed_on_the_servers_storage(page):
    large, full = worded(page, [f"ask an admin to raise herald.files.{option}" for option in ("max", "size")])
    assert large != full


def test_an_admin_still_learns_the_option(page):
    marked, unmarked = worded(page, ["the message and its envelope exceed max_message; send a shorter message",
                                     "an admin must first set the server option push_origins"], admin=True)
    assert "max_message" in marked and "push_origins" in unmarked


def test_any_failure_of_the_server_is_in_the_members_language(page):
    message, = worded(page, ["the server is out of memory; try again later"], status=503)
    assert ("try again" in message.lower()) == (page.language == "en")


def test_emoji_are_found_in_the_users_language_and_whole_words_come_first(page):
    def find(text):
        script = "return import('/web/chat_emoji.js').then((emoji) => emoji.findEmoji(arguments[0]))"
        return [emoji["text"] for emoji in page.run(script, text)]

    word, whole, part = {"de": ("Herz", "❤️", "🇧🇦"), "en": ("car", "🚓", "🥕"), "es": ("sol", "🌞", "🇸🇧"),
                         "fr": ("oeil", "😉", None)}[page.language]
    found = find(word)
    assert whole in found[:found.index(part) if part else None]
    assert find({"de": "Herz", "en": "heart", "es": "corazon", "fr": "coeur"}[page.language])[0] == "❤️"
    assert find("thumbsup")[0] == "👍"


@pytest.mark.long
def test_the_picker_searches_in_the_language_of_the_page(team, chat):
    team.post("bob", "7b", "Hallo")
    chat.prefer_language("de")
    chat.visit("ann", "7b").act("Hallo", "Reagieren")
    chat.type(".emoji-picker input", "Herz")
    chat.wait("document.querySelector('.emoji-grid button').title === 'rotes Herz'")
    chat.check_screen("emoji-de")


@pytest.mark.long
def test_general_is_translated_and_no_user_room_passes_for_it(team, chat):
    team.create("bob", "Allgemein", "ann", private=True)
    team.create("bob", "dev", "ann")
    team.create("bob", "general news", "ann")
    team.post("bob", "general news", "Hier")
    chat.prefer_language("de")
    chat.visit("ann", "Allgemein").is_in("#Allgemein")
    chat.find(".chat-title [aria-label=Privat]")
    chat.check_screen("signs-de")
    for typed, title in ("allgemein", "Allgemein"), ("dev", "#dev"), ("@general", "Allgemein"):
        chat.click(".sidebar-find")
        chat.type("dialog input", typed)
        chat.keys("Enter")
        chat.is_in(title)
    assert "General" not in chat.text() and "General" in team.unread("ann")


@pytest.mark.long
def test_a_moderator_reads_in_german_why_a_user_stays_muted(team, chat):
    team.create("ann", "lunch", "bob")
    team.post("bob", "lunch", "Hallo")
    team.ask("PUT", team.member_path("lunch", "bob"), {"muted": True})
    chat.prefer_language("de")
    chat.visit("ann", "lunch").click(".message-author")
    chat.press("Stummschaltung aufheben")
    chat.reads("Daher kann nur ein Admin die Stummschaltung aufheben.")

"""The suggestions and notices of the message field, in Chromium."""

from contextlib import closing

import pytest
from herald_harness import eventually
from herald_harness.admin_page import look
from herald_harness.browser import Driver
from herald_harness.chat_page import FIELD, HOLD_TIMERS, Chat, Team
from herald_harness.unreliable_proxy import UnreliableProxy

OFFERED = "Array.from(document.querySelectorAll('.composer [role=option] b'), (one) => one.textContent)"
CHOOSE = "To mention a user, type @ and choose from the list."


@pytest.fixture(scope="module")
def window():
    with Driver() as driver:
        yield driver.open("about:blank")


@pytest.fixture
def team(start):
    return Team(start())


@pytest.fixture
def chat(window, team):
    window.look(1440)
    yield Chat(window, team)
    window.go("about:blank")
    assert not [line for line in window.log() if "Uncaught" in line or "Content Security Policy" in line]


def offers(chat, text, *names):
    """Replaces the text of the field, and waits for these suggestions."""
    chat.run("document.querySelector(arguments[0]).select()", FIELD)
    chat.write(text)
    chat.wait(f"{OFFERED}.join() === a[0].join()", names)


def notice(chat, text):
    chat.wait("document.querySelector('.composer-unreached').textContent === a[0]", text)


def test_the_field_completes_names_and_emoji_and_reports_a_mention_of_nobody(team, chat):
    team.change("bob", name="Maria de Souza")
    chat.visit("ann", "7b").reads("Maria de Souza")
    for text in "@Maria ", "@Maria de S":
        offers(chat, text, "Maria de Souza")
    chat.keys("Enter")
    chat.wait("document.querySelector(a[0]).value === '@bob '", FIELD)
    assert not chat.run("return performance.getEntriesByType('resource').some(({ name }) => name.includes('emoji'))")
    chat.write(":white_ch")
    chat.wait(f"{OFFERED}[0] === ':white_check_mark:'")
    chat.keys("Enter")
    chat.send("and @Marla, look :tada:")
    notice(chat, f"@Marla notified nobody. {CHOOSE}")
    chat.receives("@Maria de Souza ✅ and @Marla, look 🎉")


def sends(team, chat, typed, stored):
    chat.send(typed)
    chat.wait("document.querySelector(a[0]).value === ''", FIELD)
    eventually(lambda: ("root", stored) in team.history("root", "7b"), f"{typed!r} is stored as {stored!r}")


def test_a_group_is_offered_and_mentioned_and_no_name_captures_it(team, chat):
    team.add_group("ops", "ann", "bob")
    team.add_group("sales", "bob")
    team.change("mara", name="Ops")
    team.post("bob", "10a", "@ops before the page was open", "@sales is not for ann")
    chat.visit("ann", "7b").wait("document.querySelector('.sidebar-mentions .badge:not([hidden])')?.textContent === '1 unread'")
    team.post("bob", "General", "@sales is not for ann", "@OPS while the page is open")
    chat.wait("document.querySelector('.sidebar-mentions .badge:not([hidden])')?.textContent === '2 unread'")
    offers(chat, "@sa", "@sales")
    chat.keys("Enter")
    chat.wait("document.querySelector(a[0]).value === '@sales '", FIELD)
    chat.send("and @ops, but not @opz.")
    notice(chat, f"@opz notified nobody. {CHOOSE}")
    chat.receives("@sales and @ops, but not @opz.")
    drawn = "Array.from(document.querySelectorAll('.message .mention'), (one) => one.className + one.textContent).join()"
    chat.wait(f"{drawn} === 'mention@sales,mention own@ops'")


# A phone does not show the list of members, so it has to look the names up.
@pytest.mark.parametrize("width", [pytest.param(1440, marks=pytest.mark.long), 360])
def test_a_typed_full_name_mentions_its_owner_and_captures_no_other_mention(team, chat, width):
    names = {"asmith": "Ann Smith", "zoe": "Zoë Müller-Lee", "yamada": "山田太郎", "kim1": "Kim Park", "kim2": "Kim Park",
             "here": "Tane Moana", "x1": "All Hands", "x2": "Bob Thanks", "x3": "Ann Smith please", "x4": "Bob", "x5": "Bob I",
             "x6": "Ann Lee"} | {f"p{number}": f"Ann Pupil{number}" for number in range(45)}
    team.import_users("login,name,groups\nout,Otto Side,10a\n" + "".join(f"{login},{name},7b\n" for login, name in names.items()))
    chat.look(width)
    chat.visit("root", "7b")
    sends(team, chat, "@Ann Smith please ask @Ann Lee, **@Zoë Müller-Lee** and @山田太郎さん.",
          "@asmith please ask @ann, **@zoe** and @yamadaさん.")
    for text in ("@all hands @All Hands @bob thanks @Bob thanks @bob Thanks @Bob, @Bob I see.",
                 "@Kim Park, @Otto Side, @Tane Moana, @Ann Smithson, @Ann Smith-Jones.",
                 "`@Ann Smith` https://example.org/@Ann Smith \\@Ann Smith me@Ann Smith\n```\n@Ann Smith\n```"):
        sends(team, chat, text, text)


@pytest.mark.long
@pytest.mark.parametrize("fault", ["502", "stall"])
def test_a_full_name_is_sent_as_typed_if_its_lookup_fails(team, chat, fault):
    with closing(UnreliableProxy(team.server.http_port)) as proxy:
        team.address = proxy.address + "/"
        proxy.rule = lambda request: fault if "/members" in request else "pass"
        chat.visit("root", "7b")
        sends(team, chat, "@Kim Park, hello", "@Kim Park, hello")


@pytest.mark.long
def test_a_slow_lookup_does_not_replace_a_newer_notice(team, chat):
    chat.visit("ann", "7b").reads("Bob Stone")
    chat.run("""const real = fetch;
        window.fetch = (address, how) => address.includes("login=slow")
            ? new Promise((resolve) => (window.respond = resolve)) : real(address, how);""")
    chat.send("Ask @slow.")
    chat.wait("'respond' in window")
    chat.send("Ask @fast.")
    notice(chat, f"@fast notified nobody. {CHOOSE}")
    chat.run("respond(Response.json({code: 'identity_absent'}, {status: 404}))")
    team.post("bob", "7b", "Later")
    chat.receives("Later")
    notice(chat, f"@fast notified nobody. {CHOOSE}")


@pytest.mark.long
@pytest.mark.parametrize("file", ["chat_emoji.", "chat_emoji_data."])
def test_the_names_of_emoji_are_loaded_again_after_a_failure(team, chat, file):
    with closing(UnreliableProxy(team.server.http_port)) as proxy:
        team.address = proxy.address + "/"
        proxy.rule = lambda request: "502" if file in request else "pass"
        chat.visit("ann", "7b").run(HOLD_TIMERS % 3000)
        chat.send("One :tada:")
        chat.shows("One :tada:")
        proxy.rule = lambda request: "pass"
        chat.send("Two :tada:")
        chat.shows("One :tada:", "Two 🎉")
        chat.run("document.querySelector('.message:last-child').focus()")
        chat.click(".message:last-child [title='Add reaction']")
        chat.find(".emoji-grid button")


def call(window, function, texts):
    """Applies a JavaScript function of the emoji module and a text to each text."""
    script = f"return import('/web/chat_emoji.js').then((emoji) => arguments[0].map((text) => ({function})(emoji, text)))"
    return dict(zip(texts, window.run(script, list(texts)), strict=True))


def test_emoji_are_found_by_name_and_codes_are_replaced_only_in_prose(window, shared):
    window.go(f"http://127.0.0.1:{shared.http_port}/")
    names = {"thumbsup": "👍", "+1": "👍", ":-1:": "👎", "100": "💯", "tada": "🎉", "white_check_mark": "✅", "Thumbs Up": "👍",
             "heart": "❤️", "dog": "🐶", "done": "✅", "thanks": "🙏", "cote d'iv": "🇨🇮", "thumbsup dark": "👍🏿", "xyzzy": None}
    assert call(window, "(emoji, text) => emoji.findEmoji(text)[0]?.text", names) == names
    unchanged = ["12:30:45", "1:100:1", "root:x:0", "fe80::a:", "list[:-1:]", "`a :tada:`", "```\n:tada:\n```", ":our_logo:",
                 "https://example.org/a-:tada:", ":constructor:", r"\:tada:", ":A:", "`:x:`" + " " * 20_000]
    texts = {":tada::+1: (:100:)": "🎉👍 (💯)", "`:x:` **:x:** _:t-rex:_": "`:x:` **❌** _🦖_", "> :owl:\n- :owl:": "> 🦉\n- 🦉",
             "完了:tada:": "完了🎉", "[a :x: b](https://example.org/:x:)": "[a ❌ b](https://example.org/:x:)"}
    texts |= {text: text for text in unchanged}
    assert call(window, "(emoji, text) => emoji.replaceCodes(text)", texts) == texts
    enter_completes = dict.fromkeys([":ta", "a :+1", ":100"], True) | dict.fromkeys(
        [":D", ":-D", ":-P", "at :30", "12:30", "note:ta", "`a :ta", "```\n:ta", "https://example.org/-:ta", ":tada:"], False)
    assert call(window, "(emoji, text) => emoji.suggestEmoji(text, 1).every((part) => part === true || part.length)",
                enter_completes) == enter_completes


@pytest.mark.long
def test_every_emoji_is_found_by_its_name_and_has_a_code(window, shared):
    window.go(f"http://127.0.0.1:{shared.http_port}/")
    assert not window.run("""return import('/web/chat_emoji.js').then(({ ALL_EMOJI, findEmoji, replaceCodes }) => ALL_EMOJI
        .filter((one) => !findEmoji(one.name).includes(one)
            || !one.codes.some((code) => replaceCodes(`:${code}:`) === one.text)))""")


@pytest.mark.long
@pytest.mark.parametrize("fault, sent", [("pass", "Done 🎉"), ("502", "Done :tada:"), ("stall", "Done :tada:")])
def test_a_message_waits_briefly_for_the_names_of_emoji(team, chat, fault, sent):
    with closing(UnreliableProxy(team.server.http_port)) as proxy:
        team.address = proxy.address + "/"
        proxy.rule = lambda request: fault if "emoji" in request else "pass"
        chat.visit("ann", "7b").run("" if fault == "stall" else HOLD_TIMERS % 3000)
        chat.run("""const field = document.querySelector(arguments[0]);
            field.value = "Done :tada:";
            field.form.requestSubmit();
            field.form.requestSubmit();""", FIELD)
        chat.shows(sent)


@pytest.mark.long
@pytest.mark.parametrize("action", ["type", "paste", "leave"])
def test_a_message_stops_waiting_for_the_names_of_emoji_at_the_user_s_next_action(team, chat, action):
    with closing(UnreliableProxy(team.server.http_port)) as proxy:
        team.address = proxy.address + "/"
        proxy.rule = lambda request: "stall" if "emoji" in request else "pass"
        chat.visit("ann", "7b").run(HOLD_TIMERS % 3000)
        chat.write("Done :tada:")
        chat.keys("Enter")
        if action == "leave":
            chat.enter("10a")
            chat.enter("7b")
        (chat.keys if action == "type" else chat.write)("next")
        chat.keys("Enter")
        chat.shows("Done :tada:", "next")


@pytest.mark.long
def test_enter_sends_emoticons_times_and_the_words_after_a_mention_without_waiting(team, chat):
    texts = ["@bob thanks", "@Bob thanks", "@nobody knows this", ":)", ":-)", ":D", ":-D", "at 12:30"]
    with closing(UnreliableProxy(team.server.http_port)) as proxy:
        team.address = proxy.address + "/"
        proxy.rule = lambda request: "stall" if "emoji" in request or "user_search" in request else "pass"
        chat.visit("ann", "7b").reads("Bob Stone")
        chat.run(HOLD_TIMERS % 3000)
        for text in texts:
            chat.write(text)
            chat.keys("Enter")
            assert chat.draft() == ""
        chat.shows("@Bob Stone thanks", "@Bob Stone thanks", *texts[2:])


def test_backspace_after_enter_takes_the_shown_suggestion_without_waiting_for_the_search(team, chat):
    with closing(UnreliableProxy(team.server.http_port)) as proxy:
        team.address = proxy.address + "/"
        proxy.rule = lambda request: "stall" if "user_search" in request else "pass"
        chat.visit("ann", "7b").reads("Bob Stone")
        chat.run(HOLD_TIMERS % 3000)
        offers(chat, "Ready, @sto", "Bob Stone")
        chat.keys("Enter", "Backspace", "?")
        assert chat.draft() == "Ready, @bob?"
        chat.run("expire()")
        chat.keys("!")
        assert chat.draft() == "Ready, @bob?!"


@pytest.mark.long
def test_enter_keeps_the_words_after_a_username_unless_they_are_a_full_name(team, chat):
    team.change("bob", name="Mara Okafor")
    team.import_users("login,name,groups\nhere,Here Tane,7b\nmadams,Mara Adams,7b\n")
    chat.visit("ann", "7b").reads("Here Tane")
    offers(chat, "@Mara ", "Mara Keller", "Mara Adams", "Mara Okafor")
    for text in "@Mara Ok", "@Mara Okafor":
        offers(chat, text, "Mara Okafor")
        chat.keys("Enter")
        chat.wait(f"document.querySelector(a[0]).value === '@bob ' && {OFFERED}.length === 0", FIELD)
    offers(chat, "@mara ok", "Mara Okafor")
    chat.keys("Enter")
    chat.receives("@Mara Keller ok")
    for text in "@mara okafor", "@Mara adams":
        offers(chat, text, text[1:].title())
        chat.keys("Enter")
        chat.receives(f"@Mara Keller {text.split()[1]}")
    # Choosing the user `here` would notify the whole room.
    offers(chat, "@her", "@here")
    chat.keys("Tab", "Enter")
    chat.receives("@here")


@pytest.mark.open
@pytest.mark.long
def test_the_notice_gives_the_reason_why_each_mention_notified_nobody(team, chat):
    team.change("mara", disabled=True)
    chat.visit("ann", "7b").send("@root,@nobody,@mara's `@code` @here @ann me@example.org (@no.one)")
    notice(chat, f"Mara Keller was not notified, because the account is disabled. @nobody and @no.one notified nobody. {CHOOSE}")
    chat.enter("General")
    chat.send("Ask @root.")
    chat.shows("Ask @Rita Root.")
    chat.act("Ask", "Edit")
    chat.send(" Or @bob, or @channel.")
    notice(chat, "An edit notifies nobody. To notify Bob Stone and @channel, send a new message.")
    chat.enter("public")
    chat.send("@everyone and @bob.")
    notice(chat, "@everyone notified nobody, because the public stream has no members.")
    chat.go(f"{team.address}#stream?{team.key('bob')}")
    chat.reads("Only the two of you")
    chat.send("@bob, ask @root.")
    notice(chat, "Rita Root is not in this conversation and cannot see your message.")


@pytest.mark.long
def test_a_user_whom_a_private_directory_hides_is_not_reported_as_unknown(start, chat):
    chat.team = Team(start("--directory", "admin"))
    chat.visit("ann", "General").send("Hello")
    chat.shows("Hello")
    chat.act("Hello", "Edit")
    chat.send(" @root.")
    notice(chat, "An edit notifies nobody. To notify @root, send a new message.")


@pytest.mark.long
@pytest.mark.parametrize("width, dark", [(360, False), (360, True), (1440, False), (1440, True)])
def test_the_suggestions_fit_above_a_keyboard_and_say_that_there_are_more(team, chat, width, dark):
    team.import_users("login,name,groups\n" + "".join(f"p{number},Pupil {number},7b\n" for number in range(12)))
    chat.look(width, 700, dark)
    chat.visit("ann", "7b").send("Ask @Marla.")
    chat.reads("notified nobody")
    look(chat, f"unreached-{width}{'-dark' * dark}")
    for name, text in ("mention", "@"), ("emoji", " :hea"):
        chat.look(width, 700, dark)
        chat.write(text)
        chat.wait(f"{OFFERED}.length === 8")
        assert (chat.beyond(), chat.barriers()) == ([], [])
        chat.look(width, 340, dark)
        chat.wait(f"{OFFERED}.length < 8 && document.querySelector('[aria-description^=Keep]').getBoundingClientRect().top >= 0")
        look(chat, f"{name}-suggestions-{width}{'-dark' * dark}")
    offers(chat, "@Pupil 11", "Pupil 11")
    chat.find(".composer .suggestions[aria-description='']")

"""How the chat reads, formats, completes and searches text, in Chromium."""

import json
import re

import pytest
from herald_harness import Http, eventually
from herald_harness.browser import Driver
from herald_harness.chat_page import FIELD, Chat, Team
from herald_harness.command import Command
from herald_harness.openid import Provider
from herald_harness.server import ROOT
from herald_harness.webhooks import add_incoming

# Formats each text with the given usernames, and shows a mention as [username].
FORMAT = """const [texts, logins] = arguments;
    return import("/web/chat_format.js").then(({ format }) => texts.map((text) =>
        format(text, (login) => (logins.includes(login) ? new Text(`[${login}]`) : null))
            .map((one) => one.outerHTML).join("")));"""
# The parts of the result that the expected texts leave out.
FRAME = r'</?(p|div|span|bdi)( [^>]*)?>|<button.*?</button>| [\w-]+="[^"]*"'
READ = """return import("/web/activity.js").then(({ read }) => arguments[0].map((note) => read(note, "anonymous", 0).text));"""
# Returns the users whom each note mentions in a room.
MENTIONED = """const [users, notes] = arguments, people = { named: (login) => users.includes(login) };
    return Promise.all([import("/web/chat_format.js"), import("/web/chat_room.js")]).then(([{ mentions }, { toMessage }]) =>
        notes.map((note) => (note.type === "Note" ? { type: "Create", object: note } : note))
            .map((activity) => toMessage({ activity, name: [], author: "x" }))
            .map((message) => users.filter((login) => mentions(message, login, people))));"""
KEYDOWN = """document.activeElement.dispatchEvent(
    new KeyboardEvent("keydown", { bubbles: true, cancelable: true, ...arguments[0] }))"""
MENTIONED_ROOMS = "Array.from(document.querySelectorAll('.sidebar a:has(.urgent) .room-name'), (one) => one.innerText)"
MARKS = "Array.from(document.querySelectorAll('mark'), (one) => one.textContent)"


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


def test_the_page_finds_the_same_mentions_as_the_server(window, shared):
    data = json.loads((ROOT / "tests/data/mentions.json").read_text())
    window.go(f"http://127.0.0.1:{shared.http_port}/")
    found = window.run(MENTIONED, data["users"], [case["note"] for case in data["cases"]])
    assert [{"note": case["note"], "mentioned": users} for case, users in zip(data["cases"], found)] == data["cases"]


@pytest.mark.long
def test_the_page_finds_no_mention_of_everyone_in_a_webhook_s_attachment(window, start):
    texts = ["**http://a/b**@all", "_@all_.x", "_@all._.x", "~~a`b~~ @all `", "_C:\\@all_", "@a\rll", "\x01http://a/@all",
             "a\u2028> ```\n@all\n```", "@here @channel", "@㋎eryone"]
    server = start()
    hook = add_incoming(Provider(server))
    for text in [*texts, "(https://ci/7)<!channel>"]:
        assert hook.post({"attachments": [{"text": text}]}).status == 200
    notes = [message["activity"]["object"] for message in hook.messages()]
    window.go(f"http://127.0.0.1:{server.http_port}/")
    found = window.run(MENTIONED, ["ann"], notes)
    assert [note["content"] for note, users in zip(notes, found, strict=True) if users] == ["(https://ci/7) @all"]


def test_the_page_writes_the_same_excerpts_as_the_server(window, shared):
    data = json.loads((ROOT / "tests/data/excerpts.json").read_text())
    window.go(f"http://127.0.0.1:{shared.http_port}/")
    found = window.run("""const [users, texts] = arguments,
            people = { mentioned: (login) => login.toLowerCase() in users && { name: users[login.toLowerCase()] } };
        return import("/web/chat_format.js").then(({ excerpt }) => texts.map((text) => excerpt(text, people)));""",
                       data["users"], list(data["cases"]))
    assert dict(zip(data["cases"], found, strict=True)) == data["cases"]


@pytest.mark.open
def test_the_chat_and_the_command_strip_only_real_html(window, shared, home, start):
    cases = json.loads((ROOT / "tests/data/html_or_text.json").read_text())
    notes, shown = [{"type": "Note", **case["note"]} for case in cases], [case["shown"] for case in cases]
    follower = start.keep(Command(home, "follow", HERALD_SERVERS=shared.address)).ready()
    shared.anonymous().publish(*notes)
    follower.wait_out(count=len(notes))
    window.go(f"http://127.0.0.1:{shared.http_port}/")
    in_chat = [" ".join(text.split()) for text in window.run(READ, notes)]
    assert (in_chat, [line.split("anonymous: ", 1)[1].rstrip() for line in follower.out]) == (shown, shown)


def test_huge_unfinished_markup_does_not_freeze_the_chat(window, shared):
    """A search that starts again at each repetition would need minutes for these texts."""
    window.go(f"http://127.0.0.1:{shared.http_port}/")
    count = 100_000
    lengths = window.run("""const [parts, count] = arguments;
        return import("/web/activity.js").then(({ read }) => parts.map(([start, part]) =>
            read({ type: "Note", mediaType: "text/html", content: `x${start}${part.repeat(count)}` }, "", 0).text.length));""",
                         [["", "<a"], ["", "<!--"], ["", "<script"], ["<style>", "</style"]], count)
    assert lengths == [1 + 2 * count, 1 + 4 * count, 1 + 7 * count, 1]


LOGINS = ["dan", "dana", "bob", "ann", "ann.lee", "o'neil", "eve@example.org", "田中", "田中一", "иван", "민수", "all"]
FORMATTED = {
    "@dan,@bob @dana/@ann.lee. (@ann)": "[dan],[bob] [dana]/[ann.lee]. ([ann])",
    "@bobさん 请@bob看 ＠bob ＠ｂｏｂ，@bob님 و@bob،": "[bob]さん 请[bob]看 [bob] [bob]，[bob]님 و[bob]،",
    "@田中さん、@田中一さん @иван!": "[田中]さん、[田中一]さん [иван]!",
    "@bob's @o'neil @eve@example.org: @bob👍 @bob,**now**":
        "[bob]'s [o'neil] [eve@example.org]: [bob]👍 [bob],<strong>now</strong>",
    "https://example.org/a，谢谢。": "<a>https://example.org/a</a>，谢谢。",
    "请看https://example.orgを見て": "请看<a>https://example.org</a>を見て",
    "https://example.org/C语言 www.example.org/Tシャツ、 https://example.org?q=2024年。":
        "<a>https://example.org/C语言</a> <a>www.example.org/Tシャツ</a>、 <a>https://example.org?q=2024年</a>。",
    "**see https://example.org/** *https://example.org/* ~~www.example.org/~~":
        "<strong>see <a>https://example.org/</a></strong> <em><a>https://example.org/</a></em> <s><a>www.example.org/</a></s>",
    "**/etc/hosts** **.env** **:warning: down** (a)**b**":
        "<strong>/etc/hosts</strong> <strong>.env</strong> <strong>:warning: down</strong> (a)**b**",
    "@田中様 @민수님 @all!": "[田中]様 [민수]님 [all]!",
    "「www.example.org」 https://example.org/a، https://example.org/b।":
        "「<a>www.example.org</a>」 <a>https://example.org/a</a>، <a>https://example.org/b</a>।",
    "https://example.org/wiki/中文 https://example.org/Bose–Einstein_(x)":
        "<a>https://example.org/wiki/中文</a> <a>https://example.org/Bose–Einstein_(x)</a>",
    "[https://example.org/a](https://example.org/a) [www.example.org](www.example.org).":
        "<a>https://example.org/a</a> [<a>www.example.org</a>](<a>www.example.org</a>).",
    "[a](https://example.org/?y=(1)b),[c](https://example.org/d_(e))'s":
        "<a>a example.org</a>,<a>c example.org</a>'s",
    "(see https://example.org/a_(1)?b=2) (https://example.org/a.)b https://example.org/a_((1)).":
        "(see <a>https://example.org/a_(1)?b=2</a>) (<a>https://example.org/a</a>.)b <a>https://example.org/a_((1))</a>.",
    "[https://example.org/?a[]][1] https://[::1] [https://example.org/(a](www.example.org)":
        "[<a>https://example.org/?a[]</a>][1] <a>https://[::1]</a> [<a>https://example.org/(a</a>](<a>www.example.org</a>)",
    "(https://example.org/a)@bob (www.)(https://)": "(<a>https://example.org/a</a>)@bob (www.)(https://)",
    r"\*a\* \_b\_ \~~c~~ \`d\` \@bob *e\* f*": "*a* _b_ ~~c~~ `d` @bob <em>e* f</em>",
    r"\*\*a\*\* **b \_c\_ d\_e**": r"**a** <strong>b _c_ d_e</strong>",
    r"\> no quote": "&gt; no quote",
    '"*a*" (**b**) *...c* 这是**重点**啊 **1.** *d*/*e*':
        '"<em>a</em>" (<strong>b</strong>) <em>...c</em> 这是<strong>重点</strong>啊 <strong>1.</strong> <em>d</em>/*e*',
    "```hello\nworld```": "<pre><code>hello\nworld</code></pre>",
    "```python\n```": "<pre><code>python</code></pre>",
    "```JSON\n{}\n```": "<small>JSON</small><pre><code>{}</code></pre>",
    "```\nplain\n```": "<pre><code>plain</code></pre>",
    "a\n- @bob\n* *b*\n\n• c\nd\n- e": "a<ul><li>- [bob]</li></ul><ul><li>* <em>b</em></li></ul>• c\nd<ul><li>- e</li></ul>",
    "3. a\n  - b\n    1) c\n  - d\n7. e\n- f":
        "<ol><li>3. a</li></ol><ul><li>  - b<ol><li>    1) c</li></ol></li><li>  - d</li></ul><ol><li>7. e</li></ol>"
        "<ul><li>- f</li></ul>",
    "- a ```\n- b```": "<ul><li>- a</li></ul><pre><code>- b</code></pre>",
    "1. 2) a\n\n   b": "<ol><li>1. <ol><li>2) a</li></ol>b</li></ol>",
    "- [x] a\n- [ ] @bob\n1. [X] c": "<ul><li><input>a</li><li><input>[bob]</li></ul><ol><li>1. <input>c</li></ol>",
    "# a\n###### *b*\n\\# c\n\n---": "<h2>a</h2><h2><em>b</em></h2># c<hr>",
    "> a\n>= 2\n- >>> b\nc": "<blockquote>a</blockquote>&gt;= 2<ul><li>- &gt;&gt;&gt; b</li></ul>c",
    "> 5 kg\n\n>": "<blockquote>&gt; 5 kg</blockquote><blockquote>&gt;</blockquote>",
    "| | a |\n|-|-:|\n| `b|c` | d\\|e |\n| @bob |\nf":
        "<table><thead><tr><td></td><th>a</th></tr></thead><tbody><tr><td><code>b|c</code></td><td>d|e</td></tr>"
        "<tr><td>[bob]</td><td></td></tr></tbody></table>f",
    "[**a** @bob www](https://bank.example@evil.example:8/x) [b](https://аpple.example) [c](mailto:c@example.org?cc=d)":
        "<a><strong>a</strong> @bob www evil.example:8</a> <a>b xn--pple-43d.example</a> <a>c c@example.org</a>",
    "[https://bank.example](https://evil.example) [a](https://%) [ ](https://example.org) ![b](https://example.org/b.png)":
        "https://bank.example (<a>https://evil.example</a>) a (<a>https://%</a>) <a>https://example.org</a> <a>b example.org</a>",
    "[a@example.org](mailto:a@example.org) [www.example.org](http://www.example.org)":
        "<a>a@example.org</a> <a>www.example.org</a>",
    '[a](https://example.org "@bob")': '[a](<a>https://example.org</a> "[bob]")',
    r"[a](https://example.org/\ @bob)": r"[a](<a>https://example.org/\</a> [bob])",
    "[](https://\u202eelpmaxe.knab@evil.example)": "<a>https://%E2%80%AEelpmaxe.knab@evil.example</a>",
    "`a ``b`` @bob\n`c`": "`a <code>b</code> [bob]\n<code>c</code>",
    "https://example.org/b_ _see https://example.org/a_":
        "<a>https://example.org/b_</a> <em>see <a>https://example.org/a</a></em>",
}
UNCHANGED = ["@danny @ann.smith @bob_2 @иванов x@bob bob@bob.example", "rm /srv/*/cache/*", "ls src/**/a/** *.c,*.h",
             "count(*), sum(*)", "x**2 + y**2", "(a+b)*(c+d)*(e)", 'use "*" or "*"',
             r"del C:\*.tmp \\host\_share a\b", r"¯\_(ツ)_/¯", r"grep '\<a\>'",
             r"src\_build\x", r"dir\*.txt", r"grep 'a\*b'", r"lib\@bob \~", "**/a/** **/*.c,**/*.h", '"**/a", "**/b"',
             "(a)**2 + (b)**2", "(a)**n + (b)**n", "@田中一郎 @민수진", "npm i @all/core", "-5\n1.5 m\n2026. A year\n- \n--",
             "handlers[0]() [a](javascript:b) [c](/d) [e]: f", "<b>a</b> a | b #design", "#", "    a\nb\n===",
             "cd _posts; ls *_", "_build/ and _site_/", "(>_<) and (^_^)", "so tired -_- really -_-", "char *a;\nint* b;",
             "* * * * * /usr/bin/job\n* * * * *", r"see \#design \> x", "~~~sh\na\n~~~",
             # markdown-it would drop text, fill thousands of cells, or take quadratic time.
             "a|b\n-|-\n1|2|3", "`|\\\n-|-\n'a'|b", "> " * 30 + "a", "a|" * 50 + "\n" + "-|" * 50 + "\n|" * 50,
             "**a** " + "[](" * 501]


def test_mentions_links_and_marks_end_in_the_right_place(window, shared):
    window.go(f"http://127.0.0.1:{shared.http_port}/")
    cases = FORMATTED | {text: text.replace("<", "&lt;").replace(">", "&gt;") for text in UNCHANGED}
    markup = [re.sub(FRAME, "", one) for one in window.run(FORMAT, list(cases), LOGINS)]
    assert dict(zip(cases, markup, strict=True)) == cases


@pytest.mark.long
def test_completion_prefers_the_exact_username_and_keys_work_with_any_input_method(team, chat):
    team.ask("PATCH", f"/v1/identities/{team['mara'].uuid}", {"login": "bobby", "name": "Bo Abbott"})
    chat.visit("ann", "7b").reads("Bo Abbott")
    chat.write("谢谢@bob")
    chat.keys("Enter")
    assert chat.draft() == "谢谢@bob "
    chat.keys("Control+z")
    assert chat.draft() == "谢谢@bob"
    chat.keys("Control+a", "unfinished")
    chat.run(KEYDOWN, {"key": "Enter", "keyCode": 229})
    chat.keys("Control+a")
    chat.run(KEYDOWN, {"key": "и", "code": "KeyB", "ctrlKey": True})
    assert chat.draft() == "**unfinished**"
    chat.keys("Control+z")
    assert chat.draft() == "unfinished"
    chat.run(KEYDOWN, {"key": "ł", "code": "KeyK", "ctrlKey": True, "altKey": True})  # Windows reports AltGr like this.
    assert not chat.run("return document.querySelector('.finder')")
    chat.run(KEYDOWN, {"key": "л", "code": "KeyK", "ctrlKey": True})
    chat.type(".finder input", "bob\ue007")
    chat.wait("location.hash.endsWith(a[0])", team.key("bob"))


@pytest.mark.long
def test_replies_and_all_are_mentions_and_the_sender_learns_who_is_not_in_the_room(team, chat):
    team.post("bob", "7b", "a question")
    chat.visit("ann", "10a").reads("Mara Keller")
    chat.send("@bob and @nobody, ask @root.")
    assert chat.wait("document.querySelector('.composer-unreached').textContent") == \
        "Rita Root is not in this conversation and cannot see your message. " \
        "@nobody notified nobody. To mention a user, type @ and choose from the list."
    chat.write("@al")
    chat.reads("Notify everyone in this room")
    assert chat.barriers() == []
    chat.keys("Down", "Enter", "lunch", "Enter")
    chat.receives("@all lunch")
    assert "cannot see" not in chat.text()
    chat.enter("7b")
    chat.act("a question", "Quote")
    chat.keys("an answer", "Enter")
    chat.shows("a question", "an answer")
    team.post("ann", "General", "＠ｂｏｂさん")
    team.post("ann", "public", "@all of you")

    # The mentions are found although they arrived while the page was closed.
    def mentioned_rooms(login, count):
        chat.ask("DELETE", "/cookie")
        chat.go("about:blank")
        chat.visit(login, "public").receives("@all of you")
        assert not chat.run("return document.querySelector('.mentioned')")
        return chat.wait(f"{MENTIONED_ROOMS}.length >= a[0] && {MENTIONED_ROOMS}", count)
    assert mentioned_rooms("bob", 3) == ["General", "7b", "10a"]
    assert mentioned_rooms("mara", 1) == ["10a"]


@pytest.mark.long
def test_enter_completes_all_only_if_it_is_typed_in_full(team, chat):
    chat.visit("ann", "10a").write("@all")
    chat.keys("Enter", "ask @al")
    chat.reads("Notify everyone in this room")
    chat.keys("Enter")
    chat.receives("@all ask @al")
    assert chat.draft() == ""


@pytest.mark.long
def test_the_sender_learns_who_is_not_in_a_room_that_has_a_disabled_member(team, chat):
    team.change("bob", disabled=True)
    chat.visit("ann", "10a").reads("Mara Keller")
    chat.send("Ask @root.")
    chat.reads("Rita Root is not in this conversation")


@pytest.mark.long
def test_copy_yields_the_original_text_also_without_https(team, chat):
    team.address = team.address.replace("127.0.0.1", "plain.test")
    team.post("bob", "7b", r"**run** a\*b, @ann")
    chat.visit("ann", "7b").act("run", "Copy")
    chat.reads("The text was copied.")
    chat.click(FIELD)
    chat.keys("Control+v")
    eventually(lambda: chat.draft() == r"**run** a\*b, @ann", "the pasted text")


@pytest.mark.long
def test_a_copied_selection_has_only_the_authors_and_the_texts(team, chat):
    team.post("mara", "7b", "Shall we cancel?")
    root = team.post("bob", "7b", "It costs 900 EUR")["id"]
    team.post("bob", "7b", "Ask @mara", "Please decide")
    team.post("mara", "7b", "Too much", thread=root)
    team.request("mara", "PUT", f"/v1/activities/log.rooms/{root}/reactions/%F0%9F%8E%89")
    chat.visit("ann", "7b").receives("Ask @Mara Keller")
    chat.wait("document.querySelector('.reactions button') && document.querySelector('.replies .shield')")
    # A message shows its actions and its time while it has the focus.
    time = chat.run("""const rows = document.querySelectorAll('.message'), texts = document.querySelectorAll('.message-text p');
        rows[2].focus();
        getSelection().setBaseAndExtent(texts[0], 0, texts[3], 1);
        addEventListener('paste', ({ clipboardData }) => (window.pasted = clipboardData.getData('text/html')));
        return rows[1].querySelector('time').textContent""")
    chat.keys("Control+c")
    chat.click(FIELD)
    chat.keys("Control+v")
    expected = f"Shall we cancel? Bob Stone {time} It costs 900 EUR Bob Stone Ask @Mara Keller Bob Stone Please decide"
    assert eventually(chat.draft, "the pasted text").split() == expected.split()
    assert not re.search("👍|🎉|>BS<|1 reply", chat.run("return pasted"))


# A query, and the spelling that it must find and mark.
SPELLINGS = {"don't": "don’t", "it’s": "it's", "مرحبا": "مَرْحَبًا", "علي": "على", "שלום": "שָׁלוֹם",
             "lodz": "Łódź", "strasse": "Straße", "οδοσ": "ΟΔΌΣ", "ガイド": "ｶﾞｲﾄﾞ", "ﾊﾟﾝ": "パン",
             "9-11": "9–11", "pdf": "ＰＤＦ", "2026": "٢٠٢٦", "wait...": "wait…", '"budget plan"': "budget plan"}


def test_a_search_finds_and_marks_equivalent_spellings_and_back_returns_to_the_results(team, chat):
    team.post("bob", "10a", " / ".join(SPELLINGS.values()) + " / plan")
    chat.look(390)
    chat.visit("ann", "7b").type(".chat [type=search]", " ".join(SPELLINGS) + "\ue007")
    chat.reads("1 result")
    assert chat.run(f"return {MARKS}") == list(SPELLINGS.values())
    for _ in range(2):
        chat.click(".search-results a")
        chat.wait("document.querySelector('.highlighted') && document.querySelector('.chat-panel').hidden")
        chat.ask("POST", "/back")
        chat.wait("document.activeElement.matches('.search-results a')")
    chat.click("[aria-label='Close search results']")
    chat.ask("POST", "/forward")
    chat.find(".highlighted")
    chat.ask("POST", "/back")
    chat.wait("!document.querySelector('.highlighted') && document.querySelector('.chat-panel').hidden")


@pytest.mark.long
def test_replies_and_search_results_show_the_type_and_fields_of_unknown_json(team, chat):
    with Http(team.server) as http:
        alert = {"type": "alert", "host": "db1", "code": 507, "for": "@all"}
        assert http.request("POST", "/v1/activities?to=7b", alert, user=team["ann"].user).status == 202
    chat.visit("ann", "7b").reads("host: db1, code: 507")
    assert not chat.run("return document.querySelector('.message-text .mention')")
    chat.act("host: db1", "Quote")
    chat.reads("[alert] host: db1, code: 507")
    chat.type(FIELD, "\ue00c")
    chat.type(".chat [type=search]", "alert 507\ue007")
    chat.reads("[alert] host: db1, code: 507")
    assert chat.run(f"return {MARKS}") == ["alert", "507"]

"""The server and the web UI have different Markdown parsers. Both read the same random texts here."""

import random
import re
from contextlib import closing
from html.entities import html5

from herald_harness.browser import Driver
from herald_harness.chat_page import Team
from herald_harness.rooms import Pupil

COUNT = 1500
# Each "%" takes another part, so that the name ends up within addresses, titles, labels, fences, cells and deep nesting.
LINKS = ["[%](https://a.example/%)", "[%](mailto:%)", "![%](http://a/<%)"]
SHAPES = ["%%", "%%", "% %", "%\n%", "*%*", "**%**", "_%_", "~~%~~", "`%`", "``%``", "```%\n%\n```", "```%```", "(%)", "[%]",
          '[%](http://a "%")', "[%](<http://a/ %>)",
          "[%]( http://a/%)", "[%](\nhttp://a/%)", "[%](http\\://a/%)", "[%](&#104;ttp://a/%)", "[%]\r(mailto:%)",
          "[a]: http://a/ '%'", "<!--%-->", "http://a/%", "\n# %\n", "\n> %\n", "\n- %\n", "\n- [x] %\n", "\n1. %\n",
          "\n%|%\n-|-\n%|%|%\n", "\n|%|\n|-|\n|%|%|\n", "\n-\t%|%\n\t-|-\n\t%|%\n", "\n> %|%\n> -|-\n> %|%\n",
          "\n" + "> " * 25 + "%", "\n" + "- " * 12 + "%", "[" * 25 + "%" + "](http://a)" * 25]
PIECES = ["", "", "", "a", "a", " ", "\n", "\t", "\\", "`", "*", "_", "|", "[", "]", "(", ")", '"', ">", "-", "#", "、", "\x01",
          "\\ ", "\\\n", "\u00a0", "\u2028"]
# A text that starts with <p> is sent as HTML. An entity that only one side decodes could move the end of an address.
ENTITIES = [name for name, text in html5.items() if text.isascii() and name.endswith(";")] + [f"#{32:030};", f"#x{32:029x};"]
HTML = {f"<p>[a](http://a/{shape.replace('%', '&' + name)})" for name in ENTITIES for shape in ["%@ann", "(%/@ann", "%()@ann"]}
# The parsers may differ about a visible name in a broken address, in a text that is nested too deeply for the web UI, beside a
# control, which the web UI spells out, and beside an entity that only the server knows.
SERVER_DECIDES = re.compile(r"\]\r?\((http|mailto)[^ \t\n]*@ann|([->] ){9}|\x01|^<p>")
# Returns whether each note shows the name, also as a card with a field for each line, and whether the name is a mention.
READ = """const modules = ["chat_format", "chat_cards", "activity"].map((name) => import(`/web/${name}.js`));
    return Promise.all(modules).then(([{ format }, { formatCards }, { read }]) => arguments[0].map((content) => {
        const mediaType = content.startsWith("<p>") ? "text/html" : "text/plain";
        const { text } = read({ type: "Note", mediaType, content }, "bob", 0);
        const lines = [...text.split("\\n").keys()], end = lines.length;
        const labels = lines.map((line) => (line + text.length) % 3);
        const card = formatCards(text, [{ title: 0, text: 0, fields: lines, labels, footer: end, end }], () => null, Infinity);
        let mentioned = false;
        const note = format(text, (login) => (login === "ann" ? ((mentioned = true), new Text("@ann")) : null));
        return [[note, card].every((blocks) => blocks.some((one) => one.textContent.includes("@ann"))), mentioned];
    }));"""


def random_part(rng, depth):
    """Returns a text with a "%" at each place where the name could stand."""
    if depth == 0:
        return rng.choice(PIECES) + "%" + rng.choice(PIECES)
    first, *others = rng.choice(LINKS if rng.random() < 0.3 else SHAPES).split("%")
    return first + "".join(random_part(rng, rng.randrange(depth)) + other for other in others)


def random_text(rng):
    parts = random_part(rng, 3).split("%")
    place = rng.randrange(1, len(parts))
    return "".join(parts[:place]) + "@ann" + "".join(parts[place:])


def post_all(team, texts):
    """Sends the texts in batches, because each request over HTTP would wait for the disk."""
    with closing(Pupil(team.server, team["bob"])) as bob:
        for first in range(0, len(texts), 100):
            batch = texts[first:first + 100]
            for text in batch:
                note = {"type": "Note", "mediaType": "text/html" if text in HTML else "text/plain", "content": text}
                bob.send(bob.line(0, "7b") | {"activity": {"type": "Create", "object": note}})
            for _ in batch:
                bob.next("ROOM_BROADCAST")


def mentioning_texts(team, login):
    texts, before = set(), ""
    while True:
        page = team.request(login, "GET", f"/v1/messages?mentions=true&limit=1000{before}")
        texts |= {one["activity"]["object"]["content"] for one in page["messages"]}
        if page["next"] is None:
            return texts
        before = f"&before={page['next']}"


def test_nobody_is_mentioned_whose_name_is_not_visible(start):
    rng = random.Random(1)
    texts = sorted({random_text(rng) for _ in range(COUNT)} | HTML)
    team = Team(start())
    post_all(team, texts)
    by_server = mentioning_texts(team, "ann")
    with Driver() as driver:
        readings = dict(zip(texts, driver.open(team.address).run(READ, texts), strict=True))
    invisible = {text for text, (visible, _) in readings.items() if not visible}
    by_page = {text for text, (_, mentioned) in readings.items() if mentioned}
    assert sorted(by_server & invisible, key=len) == []
    assert len(by_server) > COUNT / 4 and len(invisible) > COUNT / 50
    comparable = {text for text in texts if not SERVER_DECIDES.search(text)}
    assert by_server & comparable == by_page & comparable and len(comparable) > COUNT / 2

"""A phone's browser in another language, which looks for untranslated and cut-off texts on each screen."""

import json
import re
from pathlib import Path

from .admin_page import look
from .browser import ELEMENT, Window

Texts = dict[str, list[str]]

# Intl writes dates and lists in Greek letters for this tag. Any ASCII letter is therefore a user's data or an untranslated text.
PSEUDO_TAG = "el"
ACCENTS = str.maketrans("abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ",
                        "áƀçđéƒĝĥíĵķĺṁñóþɋŕšţúṽŵẋýžÁƁÇĐÉḞĜĤÍĴĶĹṀÑÓÞǪŔŠŢÚṼŴẊÝŽ")
# The browser has no language that Herald offers, so the page asks for the site's catalog.
SUPPLY = """{ const real = fetch;
    Object.defineProperty(navigator, "languages", { value: ["zxx"] });
    window.fetch = async (to, ...more) => `${to}`.endsWith("site_language.json") ? Response.json(%s) : real(to, ...more); }"""
CONTROL = """[...([...document.querySelectorAll("dialog[open], :popover-open")].at(-1) ?? document).querySelectorAll("button, a")]
    .find((one) => [one.textContent, one.title, one.ariaLabel].includes(a[0])
        && one.checkVisibility({ visibilityProperty: true }) && !one.disabled)"""
# Includes hidden texts. It leaves out secrets, initials, and the names of languages and emoji.
TEXTS = """return [document.title, ...[...document.querySelectorAll("body *")]
    .filter((one) => !one.closest("noscript, code, .shield, option[lang], .emoji-grid > button"))
    .flatMap((one) => [...[...one.childNodes].map((node) => node.data),
        ...["aria-label", "aria-description", "title", "placeholder", "alt"].map((name) => one.getAttribute(name))])
    ].filter(Boolean)"""
# Returns the texts that leave one of their boxes. Only vertical scrolling is allowed.
CUT_OFF = """const pen = document.createElement("canvas").getContext("2d");
    const leaves = (node) => {
        const range = new Range();
        range.selectNode(node);
        const text = range.getBoundingClientRect();
        let scrolls = false, floats = false;
        for (let one = node.parentElement; one !== document.body; one = one.parentElement) {
            const style = getComputedStyle(one), box = one.getBoundingClientRect();
            if (style.clipPath === "inset(50%)") return false;
            if (["inline", "contents"].includes(style.display) || (floats && style.overflow === "visible")) continue;
            scrolls ||= style.overflowY === "auto";
            if (text.left < box.left - 1 || text.right > box.right + 1) return true;
            if (!scrolls && (text.top < box.top - 3 || text.bottom > box.bottom + 3)) return true;
            if (style.position === "fixed") return false;
            floats ||= style.position === "absolute";
        }
    };
    const exceeds = (field, text) => {
        const { paddingLeft, paddingRight } = getComputedStyle(field);
        const { fontSize, fontFamily, color, whiteSpace } = getComputedStyle(field, field.placeholder && "::placeholder");
        if (whiteSpace === "normal" && field.matches("textarea"))
            return field.scrollHeight > field.clientHeight + 1 || field.scrollWidth > field.clientWidth + 1;
        pen.font = `${fontSize} ${fontFamily}`;
        return color !== "rgba(0, 0, 0, 0)"
            && pen.measureText(text).width > field.clientWidth - parseFloat(paddingLeft) - parseFloat(paddingRight);
    };
    return [...document.querySelectorAll("body *")]
        .filter((one) => one.checkVisibility({ visibilityProperty: true }) && !one.closest("svg"))
        .flatMap((one) => [...[...one.childNodes].filter((node) => node.data?.trim() && leaves(node)).map((node) => node.data),
            ...[one.placeholder, one.selectedOptions?.[0].text].filter((text) => text && exceeds(one, text))])"""


def pseudo(english: str) -> str:
    """Puts an accent on every letter, and lengthens each word and its space by 40%. Placeholders stay."""
    def mark(word: str) -> str:
        return (word + word[:round(0.4 * (len(word) + 1))].lower()).translate(ACCENTS)
    return re.sub(r"(\{\w+\})|[A-Za-z]+", lambda found: found[1] or mark(found[0]), english)


class TranslatedPage:
    """Controls and texts are named in English. `data` has the users' texts, and `problems` collects the findings."""

    def __init__(self, window: Window, language: str, texts: Texts, data: list[str]) -> None:
        self.window, self.language, self.texts, self.data = window, language, texts, data
        self.problems: dict[str, str] = {}
        window.tell("Page.addScriptToEvaluateOnNewDocument", source=SUPPLY % json.dumps({"language": language, "texts": texts}))

    def translate(self, english: str) -> str:
        return self.texts.get(english, [english])[0]

    def visit(self, address: str) -> None:
        self.window.go("about:blank")
        self.window.go(address)

    def press(self, *labels: str) -> None:
        for label in labels:
            self.window.click_found(CONTROL, self.translate(label))

    def submit(self, **fields: str) -> None:
        for name, value in fields.items():
            self.window.find(f"[name={name}]")
            self.window.run("const field = document.querySelector(arguments[0]); field.focus(); field.select()", f"[name={name}]")
            self.window.paste(value)
        self.window.keys("Enter")

    def pick(self, selector: str, *files: Path) -> None:
        picker = self.window.wait("document.querySelector(a[0])", selector)[ELEMENT]
        self.window.ask("POST", f"/element/{picker}/value", {"text": "\n".join(map(str, files))})

    def _with_letters(self, script: str, letter: str) -> list[str]:
        """Returns the script's texts that have such a letter outside the users' data."""
        data = "|".join(map(re.escape, sorted(self.data, key=len, reverse=True)))
        return [text for text in self.window.run(script) if re.search(letter, re.sub(data, "", text))]

    def unmarked(self) -> list[str]:
        return self._with_letters(TEXTS, "[A-Za-z]")

    def cut_off(self) -> list[str]:
        return [*self._with_letters(CUT_OFF, r"\w"), *self.window.beyond()]

    def check(self, screen: str, text: str = "", selector: str = "body") -> None:
        """Waits for a text or an element, and examines the screen."""
        self.window.find(selector)
        self.window.wait("a[0].every((part) => document.body.innerText.toUpperCase().includes(part.toUpperCase().trim()))",
                         re.split(r"\{\w+\}", self.translate(text)))
        look(self.window, f"{self.language}-{screen}")
        for kind, found in ("unmarked", self.unmarked() if self.language == PSEUDO_TAG else []), ("cut off", self.cut_off()):
            for one in found:
                self.problems.setdefault(f"{kind}: {one}", screen)

    def dialog(self, *labels: str, text: str = "", selector: str = "dialog") -> None:
        """Opens a dialog with these controls, examines it and closes it."""
        self.press(*labels)
        self.check("-".join(re.findall(r"\w+", labels[-1].lower())), text, selector)
        self.close()

    def close(self) -> None:
        self.window.run("document.querySelectorAll('dialog').forEach((one) => one.close())")
        self.window.wait("!document.querySelector('dialog')")

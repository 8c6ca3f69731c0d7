"""Finds the refusals in C files that lack the mark TRANSLATABLE, and that the web UI would therefore show in English.

A refusal is a text of several words in a function that deals with outcomes or refusals, or in a constant that such a function
uses. The texts of errors, logs and assertions are for admins."""

import pathlib
import re
from collections.abc import Iterator

from sources import Fault

STRING = r'"(?:[^"\\\n]|\\.)*"'
TOKEN = re.compile(rf"//.*|'(?:[^'\\]|\\.)'|({STRING}(?:[\s\\]*{STRING})*)")
TEXT = '"'  # This character stands for a text in the outline.
# These two patterns rely on the layout that clang-format enforces.
FUNCTION = re.compile(r"^\w[^;{}]*\) \{$.*?^\}", re.M | re.S)
CONSTANT = re.compile(r"^#define (\w+)(?:.*\\\n)*.*|^(?:static )?const char [^(=;]*?(\w+)(?:\[\w*\])? =[^;]*", re.M)
REFUSES = re.compile(r"OUTCOME_|enum outcome|refusal_|answer(?:->|\.)refusal|answer_refuse")
EXEMPT = re.compile(r'TRANSLATABLE\([\s\\]*"|\b(?:err_\w+|log_\w+|\w*assert)\([^;]*')


def outline(code: str) -> str:
    """Blanks out comments and literals, except for the first quote of each unmarked text. All positions stay the same."""
    def blank(token: re.Match[str]) -> str:
        is_text = token[1] and " " in token[1] and not re.match(r'" ?[A-Z]{4,} ', token[1])  # SQL starts with a keyword.
        return (TEXT if is_text else "").ljust(len(token[0]))

    return EXEMPT.sub(lambda found: found[0].replace(TEXT, " "), TOKEN.sub(blank, code))


def unmarked(paths: list[pathlib.Path]) -> Iterator[Fault]:
    sources = {path: path.read_text(encoding="utf-8") for path in paths}
    outlines = {path: outline(code) for path, code in sources.items()}
    places = [(path, found) for path in paths for found in FUNCTION.finditer(outlines[path]) if REFUSES.search(found[0])]
    used = {word for _, function in places for word in re.findall(r"\w+", EXEMPT.sub("", function[0]))}
    places += [(path, found) for path in paths for found in CONSTANT.finditer(outlines[path]) if (found[1] or found[2]) in used]
    for path, place in places:
        for text in re.finditer(TEXT, place[0]):
            yield (path, sources[path].count("\n", 0, place.start() + text.start()) + 1,
                   'members would read this refusal in English: write TRANSLATABLE("…"), and run scripts/translations --update')

"""The options of heraldd, by its own words: what the documents and the manuals are held against."""

import functools
import re

from .server import ROOT, run

COMPUTED = {"data", "name", "backup_dir", "backup_files"}  # These defaults depend on the machine or on other options.


@functools.cache
def options_in_force():
    """{key: (section, default, help)} of a server that is told nothing, in the order of --print-config."""
    options, section, said = {}, None, ""
    for line in run("--print-config").stdout.splitlines():
        if match := re.fullmatch(r"\[(\w+)\]", line):
            section = match[1]
        elif match := re.fullmatch(r"(?:# ?)?(\w+) =(?: (.*))?", line):
            options[match[1]] = (section, match[2] or "", said)
        elif line:
            said = line.removeprefix("# ")
    return options


@functools.cache
def ranges():
    """{key: what --help permits}: "100ms to 1h", "auto|yes|no", or "" where the kind of value says it all."""
    text = re.sub(r"\n {20,}", "  ", run("--help").stdout)  # a flag too long for its column
    found = {}
    for line in text.splitlines():
        match = re.match(r"  --([\w-]+) (\S+)  +.*?(?:\((?:[^()]*; )?([^();]* to [^();]*)\))?$", line)
        if match:
            key, word, span = match[1].replace("-", "_"), match[2], match[3]
            found[key] = word if "|" in word else span or ""
    return found


def permits(span, words):
    """Whether a page says the same as one of `ranges`: "auto, yes or no", "1 to 256, or 0"."""
    if "|" in span:
        return re.split(", | or ", words) == span.split("|")
    return re.fullmatch(rf"{re.escape(span)}(, or .*)?", words) is not None if span else words != ""


@functools.cache
def reloads():
    """{key: whether SIGHUP takes it over}, from the table that the server is built from."""
    table = (ROOT / "src/daemon/options.h").read_text().split("#define OPTIONS(X)")[1]
    table = table.replace("\\\n", " ")
    rows = re.findall(r'X\((\w+),(?:[^()"]|"(?:[^"\\]|\\.)*")*?\b(RELOAD|RESTART),\s*(\w+)', table)
    return {key: how == "RELOAD" for key, how, section in rows if section != "RETIRED"}

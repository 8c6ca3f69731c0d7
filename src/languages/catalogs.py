"""Reads the translations in this folder. Each language is one gettext PO file, named after its tag: de.po, or pt_BR.po.

The English text is the key. A plural entry has one form for each of the language's plural categories, in Unicode's order
(zero, one, two, few, many, other). The last form also serves the remaining categories."""

import dataclasses
import json
import pathlib
import re

FOLDER = pathlib.Path(__file__).resolve().parent
LINE = re.compile(r'(?:(msgid|msgid_plural|msgstr(?:\[\d\])?)\s+)?(".*")')
PLACEHOLDER = re.compile(r"\{(\w+)\}")


class CatalogError(Exception):
    def __init__(self, path: pathlib.Path, line: int, problem: str) -> None:
        super().__init__(f"{path}:{line}: {problem}")
        self.line, self.problem = line, problem


@dataclasses.dataclass
class Entry:
    line: int
    comments: list[str]
    fields: dict[str, str] = dataclasses.field(default_factory=dict)

    @property
    def fuzzy(self) -> bool:
        return any(comment.startswith("#,") and "fuzzy" in comment for comment in self.comments)

    @property
    def forms(self) -> list[str]:
        """The translations. The list is empty unless the entry is complete and needs no review."""
        forms = [text for name, text in self.fields.items() if name.startswith("msgstr")]
        return forms if all(forms) and not self.fuzzy else []


def paths() -> dict[str, pathlib.Path]:
    """Returns the file of each language, by a tag in the form that browsers use."""
    found = {path.stem.replace("_", "-"): path for path in sorted(FOLDER.glob("*.po"))}
    for tag, path in found.items():
        check_tag(tag, path)
    return found


def check_tag(tag: str, path: pathlib.Path) -> None:
    if tag == "en" or not re.fullmatch(r"[a-z]{2,3}(-[A-Z][a-z]{3})?(-[A-Z]{2})?", tag):
        raise CatalogError(path, 1, "the name must be the tag of a language other than English, such as it or pt_BR")


def read(path: pathlib.Path) -> dict[str, Entry]:
    """Returns the entries by their English text. The header has the empty key."""
    entries: list[Entry] = []
    comments: list[str] = []
    field = ""
    for number, raw in enumerate(path.read_bytes().splitlines(), 1):
        try:
            line = raw.decode("utf-8-sig").strip()
            if line.startswith("#~"):  # The comments so far belong to this obsolete entry.
                comments = []
                continue
            if not line or line.startswith("#"):
                comments += [line] if line else []
                continue
            keyword, string = LINE.findall(line)[0] if LINE.fullmatch(line) else ("", "")
            if keyword == "msgid":
                entries.append(Entry(number, comments))
                comments = []
            if keyword in entries[-1].fields:
                raise CatalogError(path, number, f"this {keyword} appears twice; remove one of them")
            field = keyword or field
            entries[-1].fields[field] = entries[-1].fields.get(field, "") + json.loads(string)
        except (ValueError, IndexError):
            raise CatalogError(path, number,
                               'expected msgid or msgstr with a quoted UTF-8 string; write a quote as \\"') from None
    by_key: dict[str, Entry] = {}
    for entry in entries:
        if by_key.setdefault(entry.fields["msgid"], entry) is not entry:
            raise CatalogError(path, entry.line, "this msgid appears twice; remove one of them")
    return by_key


def translations(path: pathlib.Path) -> dict[str, list[str]]:
    return {key: entry.forms for key, entry in read(path).items() if key and entry.forms}


def dependency_rule(target: str, *sources: pathlib.Path) -> str:
    """Returns a Makefile rule that rebuilds the target when a language is changed, added or removed."""
    inputs = [FOLDER, __file__, *paths().values(), *sources]
    return f"{target}: " + " ".join(str(path).replace(" ", "\\ ") for path in inputs) + "\n"

"""Compares a language's file with the English texts in the source (scripts/translations)."""

import argparse
import ast
import dataclasses
import json
import pathlib
import re
import sys
from collections.abc import Iterator

import catalogs

SOURCE = catalogs.FOLDER.parent
STRING = r"""(?:"(?:[^"\\\n]|\\.)*"|'(?:[^'\\\n]|\\.)*')"""
# The functions t() and tn() of web/language.js, and the macro of C. Only C joins adjacent strings.
CALL = re.compile(r"(?<![\w.$])(?<!function )(?<!#define )(?:(t|TRANSLATABLE)|tn)\(|\.\.\.(t)\(")
ARGUMENT = re.compile(rf"((?:[\s\\]*{STRING})+)\s*[,)]")
COMMENT_LINE = re.compile(r"^ *(?://|/\*\*|\* ).*", re.M)
HEADER = "Language: {}\nMIME-Version: 1.0\nContent-Type: text/plain; charset=UTF-8\nContent-Transfer-Encoding: 8bit\n" \
         "Plural-Forms: nplurals=2; plural=n != 1;\n"

Problem = tuple[pathlib.Path, int, str]


@dataclasses.dataclass
class Text:
    plural: str
    files: list[str]


def extract(suffixes: tuple[str, ...] = (".c", ".h", ".js")) -> tuple[dict[str, Text], list[Problem]]:
    """Returns the English texts in the order of the source, and the calls that cannot be read."""
    texts: dict[str, Text] = {}
    problems: list[Problem] = []
    for path in sorted(path for path in SOURCE.rglob("*") if path.suffix in suffixes):
        code, name = COMMENT_LINE.sub("", path.read_text(encoding="utf-8")), path.relative_to(SOURCE.parent).as_posix()
        for call in CALL.finditer(code) if path.suffix == ".js" or "TRANSLATABLE" in code else ():
            strings: list[str] = []
            at, line = call.end(), code.count("\n", 0, call.start()) + 1
            wanted = 1 if call[1] or call[2] else 2
            while len(strings) < wanted and (argument := ARGUMENT.match(code, at)):
                try:
                    strings.append(ast.literal_eval(f"({argument[1]})"))
                except SyntaxError:  # The string has an escape sequence that Python lacks.
                    break
                at = argument.end()
            if len(strings) < wanted:
                problems.append((path, line, "a translated text must be one plain string: use placeholders such as {name}"))
                continue
            text = texts.setdefault(strings[0], Text("".join(strings[1:]), []))
            if text.plural != "".join(strings[1:]):
                problems.append((path, line, f"{text.files[0]} has this text with another plural: reword one of them"))
            text.files += [name] if name not in text.files else []
    return texts, problems


def plural_count(entries: dict[str, catalogs.Entry]) -> int:
    found = re.search(r"nplurals=([1-6])", entries[""].fields.get("msgstr", "")) if "" in entries else None
    return int(found[1]) if found else 2


def check(path: pathlib.Path, texts: dict[str, Text]) -> Iterator[Problem]:
    entries = catalogs.read(path)
    for key, entry in entries.items():
        if key and key not in texts:
            yield path, entry.line, f"the source no longer has this text: run scripts/translations --update {path.stem}"
        if key not in texts or not entry.forms:
            continue
        names = set(catalogs.PLACEHOLDER.findall(key + texts[key].plural))
        optional = {"count"} if texts[key].plural else set()
        if len(entry.forms) != (count := plural_count(entries) if texts[key].plural else 1):
            yield path, entry.line, f"the number of forms (msgstr) must be {count}"
        if any(set(catalogs.PLACEHOLDER.findall(form)) - optional != names - optional for form in entry.forms):
            yield path, entry.line, f"the translation must have exactly these placeholders: {', '.join(sorted(names)) or 'none'}"
        elif "{count}" in texts[key].plural and "{count}" not in entry.forms[-1]:
            yield path, entry.line, "the last form must have the placeholder {count}"


def problems() -> Iterator[Problem]:
    """Yields what lint reports. A missing translation is no problem, because English takes its place."""
    texts, unreadable = extract()
    yield from unreadable
    for path in sorted(catalogs.FOLDER.glob("*.po")):
        try:
            catalogs.check_tag(path.stem.replace("_", "-"), path)
            yield from check(path, texts)
        except catalogs.CatalogError as error:
            yield path, error.line, error.problem


def format_entry(comments: list[str], fields: dict[str, str]) -> str:
    lines = list(comments)
    for name, text in fields.items():
        parts = re.findall(r"[^\n]*\n|[^\n]+", text)
        lines.append(f"{name} " + "\n".join(json.dumps(part, ensure_ascii=False) for part in [""] * (len(parts) != 1) + parts))
    return "\n".join(lines) + "\n"


def update(path: pathlib.Path, texts: dict[str, Text]) -> None:
    """Writes the file with an entry for each text. It keeps the translations and the translators' comments."""
    entries = catalogs.read(path) if path.exists() else {}
    header = entries.get("", catalogs.Entry(0, [], {"msgid": "", "msgstr": HEADER.format(path.stem)}))
    blocks = [format_entry(header.comments, header.fields)]
    for key, text in texts.items():
        old = entries.get(key, catalogs.Entry(0, []))
        names = [f"msgstr[{index}]" for index in range(plural_count(entries))] if text.plural else ["msgstr"]
        fields = {"msgid": key} | ({"msgid_plural": text.plural} if text.plural else {})
        comments = [line for line in old.comments if not line.startswith("#:")] + [f"#: {' '.join(text.files[:3])}"]
        comments.sort(key=lambda line: line.startswith(("#,", "#|")))  # gettext expects these right before the msgid.
        blocks.append(format_entry(comments, fields | {name: old.fields.get(name, "") for name in names}))
    path.write_text("\n".join(blocks), encoding="utf-8")


def report(path: pathlib.Path, texts: dict[str, Text]) -> bool:
    """Prints what the language lacks, and returns whether it is complete and correct."""
    translated, mistakes = catalogs.translations(path), list(check(path, texts))
    missing = [key for key in texts if key not in translated]
    for key in missing:
        print(f"{texts[key].files[0]}: {json.dumps(key, ensure_ascii=False)}")
    for _, line, problem in mistakes:
        print(f"{path}:{line}: {problem}")
    print(f"{path.name}: {len(texts) - len(missing)} of {len(texts)} texts are translated")
    return not missing and not mistakes


def main() -> int:
    parser = argparse.ArgumentParser(prog="scripts/translations",
                                     description="Lists the texts that a language lacks, and then exits with 1.")
    parser.add_argument("--update", action="store_true", help="create the file, or add new texts and remove unused ones")
    parser.add_argument("languages", nargs="*", metavar="LANGUAGE", help="a tag such as de or pt_BR; the default is all")
    arguments, (texts, _), complete = parser.parse_args(), extract(), True
    for language in arguments.languages or catalogs.paths():
        tag = language.replace("_", "-")
        path = catalogs.paths().get(tag, catalogs.FOLDER / f"{tag.replace('-', '_')}.po")
        catalogs.check_tag(tag, path)
        if arguments.update:
            update(path, texts)
            print(f"wrote {path}")
        elif path.exists():
            complete &= report(path, texts)
        else:
            parser.error(f"{path.name} does not exist; create it with --update")
    return 0 if complete else 1


if __name__ == "__main__":
    try:
        sys.exit(main())
    except catalogs.CatalogError as failure:
        sys.exit(str(failure))

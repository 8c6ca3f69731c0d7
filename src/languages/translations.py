"""Compares a language's file with the English texts in the source (scripts/translations)."""

import argparse
import ast
import dataclasses
import json
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
from collections.abc import Iterator

import catalogs

SOURCE = catalogs.FOLDER.parent
STRING = r"""(?:"(?:[^"\\\n]|\\.)*"|'(?:[^'\\\n]|\\.)*')"""
# The functions t() and tn() of web/language.js, and the macro of C. Only C joins adjacent strings.
CALL = re.compile(r"(?<![\w.$])(?<!function )(?<!#define )(?:(t|TRANSLATABLE)|tn)\(|\.\.\.(t)\(")
ARGUMENT = re.compile(rf"((?:[\s\\]*{STRING})+)\s*[,)]")
COMMENT_LINE = re.compile(r"^ *(?://|/\*\*|\* ).*", re.M)
EMPTY_FORMS = re.compile(r'^msgstr\[0\] ""\n(?:msgstr\[\d\] ""\n)*$', re.M)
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


def quote(text: str) -> str:
    return json.dumps(text, ensure_ascii=False)


def header(language: str) -> str:
    return f'msgid ""\nmsgstr {quote(HEADER.format(language))}\n'


def template(texts: dict[str, Text]) -> str:
    """Returns a POT file. It has no date and no line numbers, which would change the catalogs with every commit."""
    blocks = [header("")]
    for key, text in texts.items():
        forms = f'msgid_plural {quote(text.plural)}\nmsgstr[0] ""\nmsgstr[1] ""' if text.plural else 'msgstr ""'
        blocks.append(f"#: {' '.join(text.files[:3])}\nmsgid {quote(key)}\n{forms}\n")
    return "\n".join(blocks)


def update(path: pathlib.Path, texts: dict[str, Text]) -> None:
    """Merges the texts into the file. The translation of a reworded text becomes fuzzy, and that of a removed text obsolete."""
    if not shutil.which("msgmerge"):
        sys.exit("scripts/translations: --update needs the program msgmerge; install the package gettext")
    entries = catalogs.read(path) if path.exists() else {}
    # msgmerge refuses a byte order mark, needs a header that names the encoding, and applies nplurals only to new entries.
    old = path.read_text(encoding="utf-8-sig") if path.exists() else ""
    old = EMPTY_FORMS.sub("".join(f'msgstr[{index}] ""\n' for index in range(plural_count(entries))), old)
    with tempfile.TemporaryDirectory() as folder:
        pathlib.Path(folder, path.name).write_text(old if "" in entries else header(path.stem) + old, encoding="utf-8")
        pathlib.Path(folder, "herald.pot").write_text(template(texts), encoding="utf-8")
        # --no-wrap does not apply to the lists of source files, but --width does.
        merged = subprocess.run(["msgmerge", "--quiet", "--previous", "--no-wrap", "--width=1000", path.name, "herald.pot"],
                                cwd=folder, stdout=subprocess.PIPE, check=False)
    if merged.returncode:
        sys.exit(f"{path}: msgmerge failed, and the file is unchanged; correct the errors above")
    path.write_bytes(merged.stdout)


def report(path: pathlib.Path, texts: dict[str, Text]) -> bool:
    """Prints what the language lacks, and returns whether it is complete and correct."""
    entries, mistakes = catalogs.read(path), list(check(path, texts))
    missing = [key for key in texts if key not in entries or not entries[key].forms]
    for key in missing:
        if key in entries and entries[key].fuzzy:
            print(f"{path}:{entries[key].line}: review the translation of {quote(key)}, and remove its flag fuzzy")
        else:
            print(f"{texts[key].files[0]}: {quote(key)}")
    for _, line, problem in mistakes:
        print(f"{path}:{line}: {problem}")
    print(f"{path.name}: {len(texts) - len(missing)} of {len(texts)} texts are translated")
    return not missing and not mistakes


def main() -> int:
    parser = argparse.ArgumentParser(prog="scripts/translations",
                                     description="Lists the texts that a language lacks, and then exits with 1.")
    parser.add_argument("--update", action="store_true", help="create the file, or merge the current texts into it")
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

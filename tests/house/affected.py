"""Finds the short tests that a change can affect, for `scripts/test --changed`."""

import ast
import functools
import re
from collections.abc import Iterable, Iterator
from pathlib import Path
from typing import NamedTuple

import selection
from sources import ROOT

DOCS = "tests/system/docs"
# These read all files of tests, mostly to compare them with the documentation.
TEST_LISTS = [f"{DOCS}/test_docs.py", f"{DOCS}/test_promises.py", f"{DOCS}/test_protocol_doc.py", "tests/house/test_selection.py"]
UNIT = "tests/unit"  # This stands for the whole stage.


class Rule(NamedTuple):
    paths: str  # a regular expression for the changed path
    tests: list[str]  # In these and in `mentions`, {path} and {name} stand for the changed file.
    mentions: list[str] = []  # Tests are added if they use a name or string that contains one of these.


# The first matching rule applies. Any other path can affect every test.
RULES = [
    Rule(r"docs/benchmarks/.*\.md", [DOCS, "tests/system/tools/test_bench_organization.py"], ["{name}", "*.md"]),
    Rule(r"(docs/.*|tests/|)[^/]*\.md", [DOCS], ["{name}", "*.md"]),
    Rule(r"docs/pictures/.*", [DOCS]),
    Rule(r"tests/(conformance|system|herald_harness|house)/(.*/)?test_\w+\.py", ["{path}", *TEST_LISTS]),
    # Other tests run programs of unit/client, unit/daemon and unit/http.
    Rule(r"tests/unit/(?!client/drive|daemon/|http/openapi).*\.c", [UNIT, *TEST_LISTS]),
    # The server's C code includes the emoji data.
    Rule(r"src/web/(?!chat/chat_emoji_data).*\.(css|html|js|ts)",
         ["tests/system/web", DOCS, "tests/house/test_translations.py", "tests/system/server/test_known_settings.py"],
         ["Driver", "src/web", "/web/"]),
]


class Statement(NamedTuple):
    """A statement at the top level of a Python file."""

    defines: list[str]  # It is empty if the statement can affect every test of its file.
    uses: set[str]  # names, parameters and strings; "MODULE.NAME" for an import


def _words(statement: ast.stmt) -> Iterator[str]:
    docstrings = {id(node.value) for node in ast.walk(statement) if isinstance(node, ast.Expr)}
    for node in ast.walk(statement):
        match node:
            case ast.Name(id=word) | ast.arg(arg=word):
                yield word
            case ast.Constant(value=str(word)) if id(node) not in docstrings:
                yield word
            case ast.Attribute(value=ast.Name(id=module), attr=name):
                yield f"{module}.{name}"
            case ast.ImportFrom(module=module, names=aliases):
                yield from (f"{(module or '').rpartition('.')[2]}.{alias.name}" for alias in aliases)


@functools.cache
def _statements(file: Path) -> list[Statement]:
    found = []
    for node in ast.parse(file.read_bytes()).body:
        if isinstance(node, ast.ImportFrom):
            found += [Statement([alias.asname or alias.name], set(_words(ast.ImportFrom(node.module, [alias], 0))))
                      for alias in node.names]
        elif isinstance(node, (ast.FunctionDef, ast.ClassDef)):
            is_autouse = any("autouse" in ast.unparse(decorator) for decorator in node.decorator_list)
            found.append(Statement([] if is_autouse else [node.name], set(_words(node))))
        else:
            names = [one.id for one in ast.walk(node) if isinstance(one, ast.Name) and isinstance(one.ctx, ast.Store)]
            is_plain = isinstance(node, (ast.Assign, ast.AnnAssign)) and names != ["pytestmark"]
            found.append(Statement(names if is_plain else [], set(_words(node))))
    return found


def _affected_names(file: Path, mentions: set[str], imported: set[str]) -> set[str]:
    """Returns the names that the file defines by statements which use a mention, an imported name, or one of these names."""
    text = file.read_text(encoding="utf-8")
    if not any(all(part in text for part in word.split(".")) for word in imported) and not any(one in text for one in mentions):
        return set()  # Parsing all files would take several seconds.
    statements = _statements(file)
    used = imported | {word for statement in statements for word in statement.uses if any(one in word for one in mentions)}
    names: set[str] = set()
    while more := [statement for statement in statements if statement.uses & (used | names) and
                   not (statement.defines and names.issuperset(statement.defines))]:
        if not all(statement.defines for statement in more):
            return {name for statement in statements for name in statement.defines}
        names.update(name for statement in more for name in statement.defines)
    return names


def users_of(mentions: set[str]) -> list[str]:
    """Returns FILE::TEST for each test that uses one of the mentions, also through fixtures, helpers and the harness."""
    imported, known = set[str](), -1
    while len(imported) > known:
        known = len(imported)
        for file in sorted((ROOT / "tests/herald_harness").glob("*.py")):
            module = "herald_harness" if file.stem == "__init__" else file.stem
            imported |= {f"{module}.{name}" for name in _affected_names(file, mentions, imported)}
    files = [file for folder in selection.PYTEST_FOLDERS for file in sorted(folder.rglob("test_*.py"))]
    return [f"{file.relative_to(ROOT)}::{name}" for file in files
            for name in sorted(_affected_names(file, mentions, imported)) if name.startswith("test_")]


def tests_for(changes: Iterable[Path]) -> list[str] | None:
    """Returns folders, files and FILE::TEST, of which none contains another. None means every test."""
    tests, mentions = set(), set()
    for path in changes:
        name = str(path.relative_to(ROOT))
        rule = next((rule for rule in RULES if re.fullmatch(rule.paths, name)), None)
        if rule is None:
            return None
        tests |= {test.format(path=name) for test in rule.tests}
        mentions |= {mention.format(name=path.name) for mention in rule.mentions}
    tests = {test for test in tests if (ROOT / test).exists()} | set(users_of(mentions))
    return sorted(test for test in tests if not any(test.startswith((f"{other}/", f"{other}::")) for other in tests))

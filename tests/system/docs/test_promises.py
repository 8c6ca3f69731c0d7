"""The tables of promises in tests/README.md name tests that exist, and mark those that the default run leaves out."""

import ast
import functools
import json
import os
import re
from pathlib import Path

from herald_harness import binary
from herald_harness.server import ROOT

ALL, PARTLY, SOAK = " (`--all`)", " (partly `--all`)", " (`scripts/soak`)"
FOLDER_MARKS = {"fuzz": PARTLY, "tests/packaging": ALL, "tests/soak": SOAK}
# A path, a file beside the previous path, or a test of the previous file. A colon follows a file whose tests are named.
CITATION = re.compile(r"`((?:tests|fuzz)/[\w./]+|\w+\.(?:c|py)|test_\w+)`(:| \((?:partly )?`(?:--all|scripts/soak)`\))?")


def combine(marks):
    """Returns the mark of a file or folder whose tests have these marks."""
    return marks.pop() if len(marks) == 1 else PARTLY


@functools.cache
def pytest_marks(file):
    """Returns {test name: mark} for a Python file."""
    nodes = ast.parse(file.read_text()).body
    assignments = [ast.unparse(node) for node in nodes if isinstance(node, ast.Assign)]
    whole_file = any(re.match(r"pytestmark = .*mark\.long", assignment) for assignment in assignments)
    marks = {}
    for test in (node for node in nodes if isinstance(node, ast.FunctionDef) and node.name.startswith("test_")):
        decorators = [ast.unparse(decorator) for decorator in test.decorator_list]
        some_cases = any("mark.long" in decorator for decorator in decorators)
        marks[test.name] = ALL if whole_file or "pytest.mark.long" in decorators else PARTLY if some_cases else ""
    return marks


@functools.cache
def meson_marks():
    """Returns (file, mark) for each source file and argument of each meson test."""
    info = binary().parent / "meson-info"
    sources = {target["filename"][0]: [name for part in target["target_sources"] for name in part.get("sources", [])]
               for target in json.loads((info / "intro-targets.json").read_text())}
    return [(os.path.normpath(binary().parent / name), ALL if any(suite.endswith(":long") for suite in test["suite"]) else "")
            for test in json.loads((info / "intro-tests.json").read_text())
            for name in sources.get(test["cmd"][0], test["cmd"])]


def expected_mark(path, test):
    assert path.exists(), f"{path} does not exist"
    assert not test or test in pytest_marks(path), f"{path} has no {test}"
    for folder, mark in FOLDER_MARKS.items():
        if path.is_relative_to(ROOT / folder):
            return mark
    if test:
        return pytest_marks(path)[test]
    files = [path] if path.suffix == ".py" else path.rglob("test_*.py")
    marks = {mark for file in files for mark in pytest_marks(file).values()}
    marks |= {mark for file, mark in meson_marks() if f"{file}/".startswith(f"{path}/")}
    assert marks, f"no stage runs {path}"
    return combine(marks)


def citations(cell):
    """Yields (text, path, test name or None, mark) for each test, file and folder that a table cell names."""
    path = Path()
    for text, mark in CITATION.findall(cell):
        is_test = "." not in text and "/" not in text
        if not is_test:
            path = ROOT / text if "/" in text else path.parent / text
        if mark != ":":
            yield text, path, text if is_test else None, mark


def test_every_promise_names_tests_that_exist_and_marks_those_outside_the_default_run():
    promises = (ROOT / "tests" / "README.md").read_text().split("\n## Promises\n")[1].split("\n## ")[0].split("\n### ", 1)[1]
    cells = re.findall(r"(?m)^\| (?!Promise \|).* \| (.*) \|$", promises)
    assert len(cells) > 5
    corrections = []
    for cell in cells:
        cited = list(citations(cell))
        assert cited, cell
        corrections += [f"write `{text}`{expected}" for text, path, test, mark in cited
                        if mark != (expected := expected_mark(path, test))]
    assert not corrections, "\n".join(corrections)


def test_every_claim_about_failures_names_a_test_that_exists():
    """The tables of the design report name their tests."""
    text = (ROOT / "docs" / "design.md").read_text(encoding="utf-8")
    short = {"trees": "system/federation/test_failure_trees.py", "attacks": "system/server/test_attacks.py",
             "resources": "system/server/test_resources.py"}
    claims = 0
    for line in text.splitlines():
        place = None
        for path, name in re.findall(r"`(?:([\w/.]+)::)?(test_\w+)(?:\[\w+\])?`", line):
            place = short.get(path, path.removeprefix("tests/")) if path else place  # or where the one before is
            assert place and re.search(rf"(?m)^def {name}\(", (ROOT / "tests" / place).read_text(encoding="utf-8")), \
                f"there is no {name} in {place}"
            claims += 1
        for path in re.findall(r"`(?:tests/)?([\w/]+/test_\w+\.py)`", line):
            assert (ROOT / "tests" / path).exists(), f"there is no {path}"
    assert claims > 30, claims

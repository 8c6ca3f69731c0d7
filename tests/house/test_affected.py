"""scripts/test --changed finds the tests that a changed file can affect."""

import affected
import pytest
import selection
from sources import ROOT

DOCS = "tests/system/docs"
SAMPLE = {
    "herald_harness/reader.py": 'PAGE = "admin/mail.md"\ndef recipe(): return PAGE\ndef other(): "See mail.md."',
    "herald_harness/a_site.py": "from .reader import recipe as steps\nclass Site:\n    def run(self): steps()",
    "system/one/test_parts.py": """
from herald_harness import reader
from herald_harness.a_site import Site
from herald_harness.reader import other
@pytest.fixture
def site(): return Site()
def test_by_fixture(site): pass
def test_by_module(): reader.recipe()
def test_by_name(): open("docs/admin/mail.md")
def test_unrelated(): other(), reader.other()
""",
    "system/one/test_whole.py": """
@pytest.fixture(autouse=True)
def page(): open("mail.md")
def test_any(): pass
""",
    "system/docs/test_pages.py": 'def test_in_the_folder(): open("mail.md")',
}


def selected(*names):
    return affected.tests_for([ROOT / name for name in names])


def test_a_page_selects_the_tests_that_read_it_directly_or_through_other_code(tmp_path, monkeypatch):
    for name, text in SAMPLE.items():
        (tmp_path / "tests" / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / "tests" / name).write_text(text)
    monkeypatch.setattr(affected, "ROOT", tmp_path)
    monkeypatch.setattr(selection, "PYTEST_FOLDERS", [tmp_path / "tests/system"])
    assert affected.tests_for([tmp_path / "docs/admin/mail.md"]) == [
        DOCS, *(f"tests/system/one/test_parts.py::test_by_{way}" for way in ("fixture", "module", "name")),
        "tests/system/one/test_whole.py::test_any"]
    assert affected.tests_for([tmp_path / "docs/admin/users.md"]) == [DOCS]


def test_a_chat_module_selects_the_browser_tests_of_every_folder_but_no_folder_of_the_server():
    tests = selected("src/web/chat/chat_menu.js")
    assert {test for test in tests if "::" not in test} == {
        DOCS, "tests/system/web", "tests/house/test_translations.py", "tests/system/server/test_known_settings.py"}
    assert any(test.startswith("tests/system/clients/test_authorize.py::") for test in tests)


def test_a_test_file_selects_itself_unless_it_was_deleted():
    name = "tests/system/rooms/test_history.py"
    assert selected(name) == sorted([name, *affected.TEST_LISTS])
    assert selected("tests/system/rooms/test_deleted.py") == sorted(affected.TEST_LISTS)


@pytest.mark.parametrize("name", [
    "src/store/store.c", "src/web/pack.py", "src/web/chat/chat_emoji_data.js", "docs/openapi.yaml", "tests/conftest.py",
    "tests/herald_harness/server.py", "tests/unit/client/drive.c", "clients/javascript/README.md", "a new file"])
def test_a_path_without_a_rule_selects_everything(name):
    assert selected("docs/faq.md", name) is None

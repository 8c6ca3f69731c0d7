"""scripts/translations, its lint rule and the generator of the C table, on a copy with a small source."""

import shutil
import subprocess
import sys
from pathlib import Path

import pytest
from herald_harness import needs

ROOT = Path(__file__).resolve().parents[2]
GREETING = 'msgid "Hello {name},\\nwelcome"\nmsgstr "Ciao {name},\\nè qui"\n'
PLURAL = 'msgid "{count} file"\nmsgid_plural "{count} files"\nmsgstr[0] "un file"\nmsgstr[1] "{count} file"\n'
# This is the layout of `msgcat --width=20`.
WRAPPED = 'msgid ""\n"Hello {name},\\n"\n"welcome"\nmsgstr ""\n"Ciao {name},\\n"\n"è qui"\n'


class Project:
    def __init__(self, root):
        self.root, self.folder = root, root / "src/languages"
        self.catalog = self.folder / "it.po"
        shutil.copytree(ROOT / "src/languages", self.folder, ignore=shutil.ignore_patterns("*.po", "*.[ch]", "*.js"))
        (root / "scripts").mkdir()
        shutil.copy(ROOT / "scripts/translations", root / "scripts")
        (root / "src/mail.c").write_text('#define TEXT TRANSLATABLE("Hello {name},\\n" \\\n    "welcome")\n')
        (root / "src/page.js").write_text('// t("Comment")\ntn("{count} file", "{count} files", 2);\n')

    def run(self, *command):
        return subprocess.run(command, cwd=self.folder, capture_output=True, text=True, timeout=60)

    def command(self, *words):
        if "--update" in words:
            needs.program("msgmerge")
        return self.run(self.root / "scripts/translations", *words)

    def lint(self):
        done = self.run(sys.executable, "-Bc",
                        "import translations\nfor path, *rest in translations.problems(): print(path.name, *rest)")
        assert done.returncode == 0, done.stderr
        return done.stdout

    def table(self):
        assert self.run(sys.executable, "-B", "table.py", self.root / "table").returncode == 0
        return (self.root / "table").read_bytes().decode("unicode_escape").encode("latin-1").decode()


@pytest.fixture
def project(tmp_path):
    return Project(tmp_path)


@pytest.mark.parametrize("text", [
    WRAPPED, "\ufeff" + GREETING.replace("\n", "\r\n"), '#, fuzzy\n#~ msgid "Old"\n#~ msgstr "Vecchio"\n\n' + GREETING],
    ids=["wrapped", "windows", "obsolete"])
def test_one_file_from_any_editor_adds_a_language(project, text):
    project.catalog.write_bytes((text + PLURAL).encode())
    assert project.command().returncode == 0
    table = project.table()
    assert '"en, it"' in table and "Ciao {name},\nè qui" in table and "un file" not in table
    assert {str(project.folder), str(project.catalog)} <= set((project.root / "table.d").read_text().split())


def test_a_text_without_a_translation_is_listed_and_stays_english(project):
    project.catalog.write_text(PLURAL)
    done = project.command("it")
    assert (done.returncode, done.stdout) == (1, 'src/mail.c: "Hello {name},\\nwelcome"\nit.po: 1 of 2 texts are translated\n')
    assert project.lint() == "" and "Hello" not in project.table()


@pytest.mark.parametrize("name, content, problem", [
    ("it.po", GREETING.replace("Ciao {name}", "Ciao {nome}").encode(), "1 the translation must have exactly these placeholders"),
    ("it.po", PLURAL.replace('[1] "{count} ', '[1] "').encode(), "1 the last form must have the placeholder {count}"),
    ("it.po", b'msgid "Old"\nmsgstr "Vecchio"', "1 the source no longer has this text"),
    ("it.po", PLURAL.encode() + b'msgstr[2] "molti"', "1 the number of forms (msgstr) must be 2"),
    ("it.po", GREETING.encode() * 2, "3 this msgid appears twice"),
    ("it.po", GREETING.encode() + b'msgstr "Salve"', "3 this msgstr appears twice"),
    ("it.po", GREETING.encode("latin-1"), "2 expected msgid or msgstr"),
    ("it.po", b'msgid "a "quote""', "1 expected msgid or msgstr"),
    ("Italian.po", b"", "1 the name must be the tag"),
    ("escape.js", rb't("Done \u{2713}")', "1 a translated text must be one plain string"),
    ("joined.c", b'TRANSLATABLE("Hello " NAME)', "1 a translated text must be one plain string")])
def test_lint_names_the_line_of_a_mistake(project, name, content, problem):
    (project.folder / name).write_bytes(content)
    assert project.lint().startswith(f"{name} {problem}")


def test_an_update_keeps_translations_and_comments_and_makes_unused_texts_obsolete(project):
    assert "--update" in project.command("pt-BR").stderr
    assert project.command("--update", "pt-BR").returncode == 0 and (project.folder / "pt_BR.po").exists()
    flags = '#, fuzzy\n#| msgid "Hi"\n'
    project.catalog.write_bytes(f'# A note\n{flags}{GREETING}msgid "Old"\nmsgstr "Vecchio"\n'.encode())
    project.command("--update", "it")
    updated = project.catalog.read_bytes().decode()
    assert f"# A note\n#: src/mail.c\n{flags}{WRAPPED}" in updated and 'msgstr[1] ""' in updated
    assert '#~ msgstr "Vecchio"' in updated and project.lint() == ""
    (project.root / "src/old.c").write_text('TRANSLATABLE("Old")')
    assert "Vecchio" not in project.table()
    assert project.command("--update", "it").returncode == 0 and "Vecchio" in project.table()


def test_a_reworded_text_keeps_its_translation_and_stays_english_until_it_is_reviewed(project):
    project.catalog.write_bytes(("\ufeff" + GREETING + PLURAL).replace("\n", "\r\n").encode())
    (project.root / "src/mail.c").write_text('TRANSLATABLE("Hello {name},\\nwelcome back")')
    assert project.command("--update").returncode == 0
    done = project.command()
    assert done.returncode == 1 and 'review the translation of "Hello {name},\\nwelcome back"' in done.stdout
    assert project.lint() == "" and "Ciao" not in project.table()
    project.catalog.write_bytes(project.catalog.read_bytes().replace(b"#, fuzzy\n", b""))
    assert project.command().returncode == 0 and "Ciao" in project.table()


def test_an_update_wraps_no_line_and_does_not_depend_on_line_numbers(project):
    text, names, results = "word " * 40, [f"src/{letter * 50}.js" for letter in "ab"], []
    for start in "", "\n":
        for name in names:
            (project.root / name).write_text(f'{start}t("{text}")')
        assert project.command("--update", "it").returncode == 0
        results.append(project.catalog.read_text())
    assert results[0] == results[1] and f'#: {" ".join(names)}\nmsgid "{text}"\n' in results[0]


def test_an_update_follows_the_number_of_plural_forms(project):
    project.command("--update", "it")
    project.catalog.write_text(project.catalog.read_text().replace("nplurals=2", "nplurals=3"))
    assert project.command("--update").returncode == 0 and 'msgstr[2] ""' in project.catalog.read_text()


def test_only_an_update_needs_gettext(project, monkeypatch):
    monkeypatch.setenv("PATH", str(project.root))
    project.catalog.write_bytes(GREETING.encode())
    done = project.run(sys.executable, "-B", "translations.py", "--update")
    assert done.returncode == 1 and "install the package gettext" in done.stderr and "Ciao" in project.table()


def test_a_file_that_msgmerge_refuses_is_unchanged(project):
    project.catalog.write_text('msgid "Old"\n')
    done = project.command("--update")
    assert done.returncode == 1 and "msgmerge failed" in done.stderr and project.catalog.read_text() == 'msgid "Old"\n'


def test_a_broken_file_stops_the_build_and_survives_an_update(project):
    project.catalog.write_text("<<<<<<< HEAD\n")
    for done in project.command("--update"), project.run(sys.executable, "-B", "table.py", "table"):
        assert done.returncode == 1 and done.stderr.startswith(f"{project.catalog}:1: expected msgid")
    assert project.catalog.read_text() == "<<<<<<< HEAD\n"

"""Checks the documentation against the programs and the source tree."""

import re
import shutil
import stat
import subprocess

import pytest
from herald_harness import binary, new_secret, run
from herald_harness.options import COMPUTED, options_in_force, permits, ranges, reloads
from herald_harness.pages import MANUAL
from herald_harness.server import ROOT

DOCUMENTS = sorted([*ROOT.glob("*.md"), *(ROOT / "docs").rglob("*.md"), ROOT / "tests" / "README.md"])
CONFIGURATION = ROOT / "docs" / "reference/configuration.md"
# Data files in scripts/, which are not executable.
LISTS = {"scripts/packages", "scripts/release"}


def name_of(path):
    return str(path.relative_to(ROOT))


def without_code(text):
    return re.sub(r"(?ms)^```.*?^```$", "", text)


# --- options ----------------------------------------------------------------------------------------------------


def documented():
    """Returns {key: (section, default, permitted, SIGHUP, help)} from docs/reference/configuration.md, in its order."""
    options, section = {}, None
    for line in CONFIGURATION.read_text().splitlines():
        if match := re.fullmatch(r"## .*\[(\w+)\]", line):
            section = match[1]
        elif match := re.fullmatch(r"\| `(\w+)` \| (.*) \| (.*) \| (.*) \| (.*) \|", line):
            options[match[1]] = (section, *match.groups()[1:])
    return options


def test_the_generated_option_pages_are_up_to_date(tmp_path):
    """Regenerating the pages changes nothing."""
    program = binary().parent / "tests/unit/daemon/manual"
    names = ["reference/configuration.md", "man/herald.conf.5", "man/heraldd.8", "man/herald.1"]
    (tmp_path / "man").mkdir()
    (tmp_path / "reference").mkdir()
    for name in names:
        shutil.copy(ROOT / "docs" / name, tmp_path / name)
    subprocess.run([program, tmp_path], check=True)
    for name in names:
        assert (tmp_path / name).read_text() == (ROOT / "docs" / name).read_text(), f"run: {program} docs"


def test_the_openapi_document_is_up_to_date():
    program = binary().parent / "tests/unit/http/openapi"
    made = subprocess.run([program], capture_output=True, text=True, check=True).stdout
    assert (ROOT / "docs" / "openapi.yaml").read_text() == made, f"run: {program} docs/openapi.yaml"


def test_every_option_is_documented_in_the_order_of_the_server():
    assert list(documented()) == list(options_in_force())


def test_the_server_s_own_tables_agree():
    """A mismatch means that the harness parses one of the tables incorrectly."""
    keys = set(options_in_force())
    assert keys == set(ranges()) == set(reloads())


@pytest.mark.parametrize("key", list(documented()))
def test_an_option_is_documented_as_it_is(key):
    section, default, permitted, sighup, said = documented()[key]
    in_force = options_in_force()[key]
    assert (section, said) == (in_force[0], in_force[2].replace("|", "\\|"))
    if key not in COMPUTED:
        assert default == (f"`{in_force[1]}`" if in_force[1] else "none")
    if span := ranges()[key]:
        assert permits(span, permitted), permitted
    assert sighup == ("yes" if reloads()[key] else "restart")


def test_every_other_flag_is_documented():
    text = CONFIGURATION.read_text()
    for flag in re.findall(r"(?m)^  (-\w+|--(?:check|print-config|help|version))\b", run("--help").stdout):
        assert f"`{flag}" in text, flag


@pytest.mark.parametrize("path", sorted((ROOT / "examples").glob("*.conf")), ids=lambda path: path.name)
def test_an_example_configuration_is_valid(path, tmp_path):
    done = run("--check", "-c", path, data=tmp_path, secret=new_secret())
    assert done.returncode == 0 and not done.stderr, done.stderr


# --- links and names --------------------------------------------------------------------------------------------


def anchors(path):
    """Returns the anchors that Git hosting sites generate from a document's headings."""
    headings = re.findall(r"(?m)^#+ (.*)$", without_code(path.read_text()))
    return {re.sub(r"[^\w\- ]", "", heading.lower()).replace(" ", "-") for heading in headings}


@pytest.mark.parametrize("path", DOCUMENTS, ids=name_of)
def test_link_targets_exist(path):
    for target in re.findall(r"\]\(([^)\s]+)\)", without_code(path.read_text())):
        if re.match(r"\w+:", target):
            continue
        file, _, anchor = target.partition("#")
        there = (path.parent / file).resolve() if file else path
        assert there.exists(), target
        assert not anchor or anchor in anchors(there), target


def test_the_pages_that_programs_and_examples_name_exist():
    folders = "src", "scripts", "packaging", "examples", "clients", "docs/man"
    files = [path for folder in folders for path in (ROOT / folder).rglob("*") if path.is_file()]
    pattern = r'(?:\bdocs/|seeManual\(")([a-z0-9/.-]+\.md)(?:#([\w-]+))?'
    named = {page for path in files for page in re.findall(pattern, path.read_text(errors="replace"))}
    assert {("tutorial.md", ""), ("admin/mail.md", ""), ("cluster/cluster-recovery.md", "undo-a-reset")} <= named
    for page, anchor in named:
        assert (ROOT / "docs" / page).exists(), page
        assert not anchor or anchor in anchors(ROOT / "docs" / page), (page, anchor)


@pytest.mark.parametrize("path", DOCUMENTS, ids=name_of)
def test_files_that_are_named_exist(path):
    """A path is relative to the repository (`tests/unit`) or to src (`stream/ring/reel.c`)."""
    floors = "|".join(meson.parent.name for meson in (ROOT / "src").glob("*/meson.build"))
    names = re.findall(rf"`((?:src|tests|fuzz|bench|docs|scripts|examples)/[\w./-]+|(?:{floors})/[\w./-]+\.[ch])`", path.read_text())
    for name in names:
        if re.search(r"[A-Z]{3,}", name) and not name.endswith(".md"):
            continue  # a placeholder: fuzz/NAME.c
        assert (ROOT / name).exists() or (ROOT / "src" / name).exists(), name


def prose_of(path):
    """Returns the strings of a source file that have several words, or a page without its code and its list of column headings."""
    text = path.read_text()
    if path.suffix in (".c", ".h", ".js"):
        strings = re.findall(r'"(?:[^"\\\n]|\\.)*"|`[^`]*`', re.sub(r'"\s*\\?\n\s*"', "", text))
        text = " | ".join(re.sub(r"\$\{.*?\}", "", string[1:-1]) for string in strings if " " in string)
    text = re.sub(r"(?ms)^\.It Li login Ta .*?^\.El$|^\.(?:Li|It Fl|Pq Fl) .*?$", "", without_code(text))
    return re.sub(r"`[^`\n]*`", "``", text)


def test_prose_help_and_messages_say_e_mail_and_full_name():
    """Names of fields, options and imported columns keep their spelling. Unlike a word, a name has no article or noun beside it."""
    pages = [ROOT / "README.md", ROOT / "SECURITY.md", *MANUAL, ROOT / "docs" / "openapi.yaml", *(ROOT / "docs" / "man").iterdir()]
    sources = [path for path in (ROOT / "src").rglob("*") if path.suffix in (".c", ".h", ".js", ".html") and path.name != "columns.c"]
    wrong = r"(?i)\breal\s+names?\b|\bemail(?:s|ed)\b|\b(?:an?|by|no|test|this|your)\s+email\b|(?<![-_])\bemail\s+(?:a|address|link|to)\b"
    found = [(name_of(path), words) for path in pages + sources for words in re.findall(wrong, prose_of(path))]
    assert not found


def test_every_unit_of_a_duration_is_documented():
    function = (ROOT / "src" / "base" / "quantity.c").read_text().split("bool quantity_parse_duration(")[1].split("\n}")[0]
    listed = re.search(r"(?m)^\| Duration \|.*", CONFIGURATION.read_text())[0]
    units = " ".join(re.findall(r'\{"([a-z ]+)",', function)).split()
    assert set(re.findall(r"`([a-z]+)`", listed)) == {unit for unit in units if unit == "ms" or unit[:-1] not in units}


def test_the_table_of_threads_has_every_name():
    calls = re.findall(r"\b(?:thread_start\(|pool_open\()[^;]*|\.thread_name = [^,]*", "".join(path.read_text() for path in (ROOT / "src").rglob("*.c")))
    names = {name for call in calls for name in re.findall(r'"([a-z ]{1,15})"', call.split("{")[0])}
    table = re.search(r"(?ms)^\| Thread \|.*?^$", (ROOT / "ARCHITECTURE.md").read_text())[0]
    listed = {name for row in table.splitlines()[2:] for name in re.findall("`(.*?)`", row.split(" | ")[1])}
    assert listed == names | {"heraldd", "shard 1", "libuv-worker"}


def test_every_folder_is_described():
    text = (ROOT / "ARCHITECTURE.md").read_text()
    for path in (ROOT / "src").glob("*/meson.build"):
        assert re.search(rf"(?m)^\| \w+ \| `{path.parent.name}` \|", text), path
    text = (ROOT / "CONTRIBUTING.md").read_text()
    for name in ("include", "tests", "fuzz", "bench", "docs", "examples", "scripts"):
        assert re.search(rf"(?m)^\|.*`{name}`.* \|", text), name


@pytest.mark.parametrize("page", ["ARCHITECTURE.md", "docs/reference/limits.md"])
def test_functions_that_are_named_exist(page):
    """Every function and constant that the page names occurs in the source."""
    sources = [*(ROOT / "src").rglob("*.[ch]"), *(ROOT / "src").rglob("*.js")]
    words = {word for path in sources for word in re.findall(r"\w+", path.read_text())}
    text = re.sub(r"[\w.]+/[\w./]+|\b\w+\.(?:c|h|py|md|conf)\b", "", (ROOT / page).read_text())
    for name in set(re.findall(r"\b(?!test_)[a-z]+(?:_[a-z]+)+\b", text)):
        assert name in words
    for name in set(re.findall(r"\b[A-Z]+(?:_[A-Z]+)+\b", text)):
        assert name in words


def test_the_manual_stays_within_its_budget_of_words():
    words = sum(len(path.read_text().split()) for path in DOCUMENTS)
    assert words <= 125_000, "see CONTRIBUTING.md#what-belongs-in-the-manual"


def test_the_newest_change_is_of_this_version():
    version = re.search(r"version: '([\d.]+)(-dev)?'", (ROOT / "meson.build").read_text())[1]
    assert re.search(r"(?m)^## ([\d.]+)", (ROOT / "CHANGES.md").read_text())[1] == version


def test_decisions_have_unique_numbers_and_all_sections():
    pages = sorted((ROOT / "docs" / "decisions").glob("*.md"))
    assert pages and len({int(page.name[:4]) for page in pages}) == len(pages)
    for page in pages:
        text = page.read_text()
        assert text.startswith(f"# {page.name[:4]} "), page
        for part in ("Context", "Decision", "Consequence", "Evidence"):
            assert f"\n**{part}.**" in text, (page, part)


def test_the_license_is_complete():
    text = (ROOT / "LICENSE").read_text()
    assert "Apache License" in text and "END OF TERMS AND CONDITIONS" in text


def test_scripts_that_are_named_can_be_run():
    for path in DOCUMENTS:
        for name in re.findall(r"(?<![\w/])(?:\./)?(scripts/[a-z-]+)\b", path.read_text()):
            script = ROOT / name
            assert script.exists(), (path, name)
            runs = bool(script.stat().st_mode & stat.S_IXUSR)
            assert runs == (name not in LISTS), name


def test_the_architecture_lists_every_file_of_the_stream():
    """ARCHITECTURE.md classifies each file as pure logic or I/O, in the row of its folder."""
    table = (ROOT / "ARCHITECTURE.md").read_text().split("| Folder | Pure logic | I/O and threads |")[1].split("\n\n")[0]
    rows = dict(re.findall(r"(?m)^\| `([\w/]+)` (.*)$", table))
    small = {"closing"}  # only a list of texts
    for path in sorted((ROOT / "src" / "stream").rglob("*.c")):
        assert path.stem in small or f"`{path.name}`" in rows[name_of(path.parent)], path

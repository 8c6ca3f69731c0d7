"""The changelog and the manual name each release, and keep the notes about old releases in one place."""

import re

from herald_harness.pages import MANUAL
from herald_harness.server import ROOT

CHANGELOG = (ROOT / "CHANGES.md").read_text()
RELEASES = {release.split()[0]: release for release in CHANGELOG.split("\n## ")[1:]}
PAGES_ABOUT_OLD_RELEASES = {"upgrading.md", "old-releases.md"}


def releases_since(version):
    names = list(RELEASES)
    return names[:names.index(version) + 1]


def test_the_headings_of_the_changelog_are_unique():
    headings = re.findall(r"(?m)^#+ (.*)", CHANGELOG)
    assert len(set(headings)) == len(headings)


def test_each_release_begins_with_at_most_ten_lines_and_then_its_required_actions():
    assert RELEASES
    for release in RELEASES.values():
        introduction, *sections = release.split("\n### ")
        name, *lines = filter(None, introduction.splitlines())
        assert 1 <= len(lines) <= 10, name
        highlights = "".join(section.partition("\n")[2] for section in sections if section.startswith("Highlights"))
        assert len(highlights.strip().splitlines()) <= 10, name
        assert not any(section.startswith("Required actions") for section in sections[1:]), name


def test_each_release_stays_within_its_limit_of_words():
    for name, release in RELEASES.items():
        limit = 500 if name in releases_since("0.5.0") else 700
        assert len(release.split()) <= limit, f"{name}: list a correction singly only if a program or an admin must react"


def test_security_actions_come_before_the_other_required_actions():
    """An action is an item of a list, or a row of a table."""
    sections = re.findall(r"(?ms)^### Required actions(.*?)^#{2,3} ", CHANGELOG)
    actions = [re.findall(r"(?m)^[-|] (?!Change \|)(.*)", section) for section in sections]
    marks = [[action.startswith("**Security") for action in section] for section in actions]
    assert all(marks) and any(map(any, marks)) and all(one == sorted(one, reverse=True) for one in marks)


def test_required_actions_are_under_a_heading_for_their_reader_unless_they_concern_security():
    for name in releases_since("0.4.0"):
        section = RELEASES[name].partition("\n### Required actions")[2].split("\n### ")[0]
        ungrouped, _, grouped = section.partition("\n#### ")
        assert all(action.startswith("**Security") for action in ungrouped.split("\n- ")[1:]), name
        assert "\n- **Security" not in grouped, name


def test_only_the_newest_version_can_be_unreleased():
    assert not [heading for heading in re.findall(r"(?m)^## (.*)", CHANGELOG)[1:] if "unreleased" in heading]


def test_the_upgrade_page_lists_every_release():
    listed = re.findall(r"(?m)^\| (\d+\.\d+\.\w+) \|", (ROOT / "docs" / "admin/upgrading.md").read_text())
    assert listed == re.findall(r"(?m)^## (\S+)", CHANGELOG)


def test_the_upgrade_page_names_the_commit_of_each_recorded_release():
    newest, *commits = re.findall(r"(?m)^\| \d+\.\d+\.\w+ \| `(\S+)` \|", (ROOT / "docs" / "admin/upgrading.md").read_text())
    recorded = {path.name for path in (ROOT / "tests/released").iterdir() if re.fullmatch("[0-9a-f]{7,}", path.name)}
    assert newest == "origin/main"
    assert set(commits[:-1]) == recorded  # The folder of the first release is named after its version.


def test_the_upgrade_page_has_the_schema_of_this_version():
    [schema] = re.findall(r"#define STORE_SCHEMA_VERSION (\d+)", (ROOT / "src/store/store.h").read_text())
    assert re.search(r"(?m)^\| \d+\.\d+\.\w+ \|.* (\d+) \|$", (ROOT / "docs" / "admin/upgrading.md").read_text())[1] == schema


def test_pages_name_old_releases_and_only_the_upgrade_pages_describe_them():
    for page in [ROOT / "README.md", *MANUAL, *(ROOT / "docs" / "man").iterdir()]:
        prose = " ".join(re.sub(r"(?ms)^```.*?^```$", "", page.read_text()).split())
        assert not re.findall(r"(?i)\b(?:earlier|older|previous) (?:Herald )?(?:release|version)", prose), page.name
        # The README dates its benchmarks, in the cell after the peer's name.
        named = re.findall(r"(?<![\d.])(?<!'s \| )(?<!s' \| )0\.\d\.0(?!\.\d)", prose)
        assert page.name in PAGES_ABOUT_OLD_RELEASES or not named, page.name

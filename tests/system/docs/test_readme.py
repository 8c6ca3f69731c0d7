"""Checks README.md and the manual's index. test_manual_examples.py runs the quick start."""

import re
import shutil
import subprocess

import pytest
from herald_harness import run
from herald_harness.server import ROOT

README = (ROOT / "README.md").read_text()


def test_its_first_commands_are_scripts_that_exist():
    """They build and test everything, so this test does not run them."""
    block = re.search(r"(?ms)^```sh\n(.*?)^```$", README)[1]
    commands = [line.split("#")[0].strip() for line in block.splitlines()]
    assert commands == ["./scripts/run", "./scripts/run --open", "./scripts/demo all", "./scripts/test"]
    assert all(command.startswith("./scripts/") and (ROOT / command.split()[0]).exists() for command in commands)


def test_it_links_to_the_index_and_the_index_links_to_every_page():
    docs = ROOT / "docs"
    assert "](docs/README.md)" in README
    pages = {*ROOT.glob("*.md"), *docs.rglob("*.md"), *(docs / "man").iterdir(), docs / "openapi.yaml"}
    linked = {(docs / target).resolve() for target in re.findall(r"\]\(([^)#]+)", (docs / "README.md").read_text())}
    assert pages - linked - {ROOT / "README.md", docs / "README.md"} == set()


def test_its_limits_are_the_defaults():
    """The README states a limit as VALUE ... (`option`)."""
    in_force = dict(re.findall(r"(?m)^#(\w+) = (.*)$", run("--print-config").stdout))
    limits = re.findall(r"(\d+)(?: (\w+))?[^\d()]*\(`(\w+)`\)", README.replace("\n", " "))
    assert len(limits) >= 4
    for number, unit, key in limits:
        assert in_force[key] in (number, number + unit), (key, number, unit)


def figures(page):
    """Returns the table rows of a benchmark page as {(heading, first cell): the other cells}."""
    found, heading = {}, ""
    for line in (ROOT / "docs" / "benchmarks" / page).read_text().splitlines():
        if line.startswith("## "):
            heading = line.removeprefix("## ").split(":")[0]
        elif line.startswith("| "):
            first, *rest = [cell.strip(" †*\\") for cell in line.strip("|").split("|")]
            found[heading, first] = rest
    return found


# Each row of the README: (page, heading, first cell, column of the ratio).
FIGURES = {
    "CPU time to look an account up on three nodes, with 32 clients":
        ("replicas.md", "CPU time per operation", "Lookup, 32 clients", 2),
    "CPU time to create an account, likewise": ("replicas.md", "CPU time per operation", "Create, 32 clients", 2),
    "Bytes written to disk for a new account":
        ("replicas.md", "Bytes written to disk per operation", "Create, 32 clients", 2),
    "CPU time for Nextcloud's LDAP search at a sign-in, among 20,000 users":
        ("ldap.md", "Searches with up to 50 results", "Nextcloud: sign-in", 4),
    "CPU time for an LDAP search for four letters anywhere in a name":
        ("ldap.md", "Text anywhere in a name", "Roundcube: address book, 4 letters", 4),
    "CPU time per delivery to 1,000 WebSocket subscribers, in bursts": ("fanout.md", "WebSocket and SSE", "1,000, 256", 3),
    "CPU time per delivery with TLS, one message at a time": ("fanout.md", "WebSocket with TLS", "1,000, 1", 2),
}
PERFORMANCE = dict(re.findall(r"(?m)^\| (.*?) \| (\d.*?) \|$", README))


def number_in(cell):
    return float(re.search(r"\d[\d.,]*", cell)[0].replace(",", ""))


def test_every_performance_figure_has_a_source():
    assert set(PERFORMANCE) == set(FIGURES)


@pytest.mark.parametrize("row", FIGURES)
def test_its_figures_are_those_that_were_measured(row):
    """The README may round a figure by up to 1%."""
    page, heading, first, column = FIGURES[row]
    table, own = figures(page), PERFORMANCE[row]
    assert number_in(own) == pytest.approx(number_in(table[heading, first][column]), rel=0.01)
    measured = re.findall(r"heraldd ([\d.]+)(?:-dev)? at \w{8}", (ROOT / "docs" / "benchmarks" / page).read_text())
    releases = re.search(r"ran\son\srelease\s([\d.]+)\s\(delivery:\s([\d.]+)\),", README)
    assert set(measured) == {releases[2 if page == "fanout.md" else 1]}


def test_its_failover_times_are_those_that_were_measured():
    table = figures("README.md")
    measured = [number_in(table["Cluster failover", row][0]) for row in ("Writes resume", "99% of the pages show the next message")]
    assert [float(time) for time in re.findall(r"(?:resume|message)\safter\s([\d.]+)\ss", README)] == measured


@pytest.fixture
def project(tmp_path):
    """A tiny project that scripts/build can build quickly."""
    shutil.copytree(ROOT / "scripts", tmp_path / "scripts")
    shutil.copy(ROOT / "meson_options.txt", tmp_path)
    (tmp_path / "meson.build").write_text("project('small', 'c')\n")
    return tmp_path


@pytest.mark.long
def test_an_interrupted_build_starts_from_scratch(project):
    build = project / "scripts" / "build"
    subprocess.run([build], check=True, capture_output=True)
    (project / "build" / "meson-private" / "build.dat").unlink()  # Meson writes this file last.
    (project / "meson.build").write_text("project('small', 'c')\n# another one\n")
    subprocess.run([build], check=True, capture_output=True)
    assert (project / "build" / "meson-private" / "build.dat").exists()

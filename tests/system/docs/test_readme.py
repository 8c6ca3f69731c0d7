"""Checks README.md and the manual's index. test_manual_examples.py runs the quick start."""

import re
import shutil
import socket
import subprocess

import pytest
from herald_harness import Deadline, run
from herald_harness.server import ROOT

README = (ROOT / "README.md").read_text()


def test_its_first_commands_are_scripts_that_exist():
    """They build and test everything, so this test does not run them."""
    block = re.search(r"(?ms)^```sh\n(.*?)^```$", README)[1]
    commands = [line.split("#")[0].strip() for line in block.splitlines()]
    assert commands == ["./scripts/run", "./scripts/demo all", "./scripts/test"]
    assert all(command.startswith("./scripts/") and (ROOT / command.split()[0]).exists() for command in commands)


@pytest.mark.open
def test_its_lines_for_nc_get_the_responses_that_it_shows(start):
    sent, shown = re.search(r"(?ms)^nc 127\.0\.0\.1 3780 <<'END'.*?\n(.*?)^END\n```\n```text\n(.*?)^```$", README).groups()
    with socket.create_connection(("127.0.0.1", start().port), Deadline().seconds) as nc, nc.makefile() as responses:
        nc.sendall(sent.encode())
        assert [responses.readline().rstrip() for _ in shown.splitlines()] == shown.splitlines()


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


BENCHMARKS = {text.partition("\n")[0]: text for text in (ROOT / "docs/benchmarks/README.md").read_text().split("\n## ")}


def figures(section):
    """Returns the tables of a section of the benchmarks as {(first header, first cell, header): cell}."""
    found = {}
    for table in re.findall(r"(?m)^(?:\|.*\n)+", BENCHMARKS[section]):
        head, _, *rows = [[cell.strip() for cell in line.split("|")[1:-1]] for line in table.splitlines()]
        found |= {(head[0], row[0], column): cell for row in rows for column, cell in zip(head, row)}
    return found


# Each row of the README: (section, first header, first cell, header of the ratio).
FIGURES = {
    "CPU time for a chat message to 100 users": ("Chat", "", "A lone message to 100 users", "Ratio"),
    "CPU time to open a room's history": ("Chat", "", "The newest page of a room", "Ratio"),
    "CPU time to search the chat for a rare word": ("Chat", "", "A rare word: `stopwatch`", "Ratio"),
    "CPU time to create an account on three nodes, with 32 clients":
        ("Accounts in a cluster", "CPU time and rate", "Create, 32 clients", "ratio"),
    "Bytes written to disk for that account": ("Accounts in a cluster", "Written to disk", "Create, 32 clients", "ratio"),
    "CPU time for Nextcloud's LDAP search at a sign-in": ("LDAP searches", "Search", "Nextcloud: sign-in", "Ratio"),
    "CPU time per delivery to 1,000 WebSocket subscribers, in bursts":
        ("Message delivery", "WebSocket: subscribers, window", "1,000, 256", "Herald ÷ Bun"),
}
PERFORMANCE = {row: rest for row, *rest in re.findall(r"(?m)^\| (.*?) \| (\d.*?) \| (.*?) \|$", README)}


def number_in(cell):
    return float(re.search(r"\d[\d.,]*", cell)[0].replace(",", ""))


def test_every_performance_figure_has_a_source():
    assert set(PERFORMANCE) == set(FIGURES)


@pytest.mark.parametrize("row", FIGURES)
def test_its_figures_are_those_that_were_measured(row):
    """The README may round a figure by up to 1%."""
    (section, *cell), (own, release) = FIGURES[row], PERFORMANCE[row]
    assert number_in(own) == pytest.approx(number_in(figures(section)[tuple(cell)]), rel=0.01)
    assert set(re.findall(r"heraldd (\S+) at \w{8}", BENCHMARKS[section])) == {release}


def test_its_failover_times_are_those_that_were_measured():
    table, rows = figures("Cluster failover"), ("Writes resume", "99% of the pages show the next message")
    measured = [number_in(table["Seconds: median (range)", row, "Power loss"]) for row in rows]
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

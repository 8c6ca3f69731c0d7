"""README.md, and what ./scripts/run prints: the first that a user reads, held against the program."""

import re
import shutil
import subprocess
from pathlib import Path

import pytest
from herald_harness import run
from herald_harness.command import command_environment, herald

ROOT = Path(__file__).resolve().parents[2]
README = (ROOT / "README.md").read_text()


def test_its_commands_are_those_of_scripts():
    """They build and test everything: not to be run here. Those of the cluster are in test_cluster_script.py,
    those of a class in test_rooms_cli.py."""
    blocks = re.findall(r"(?ms)^```sh\n(.*?)^```$", README)
    assert len(blocks) == 3
    commands = [line.split("#")[0].split() for line in "".join(blocks).splitlines() if line]
    assert all(words[0].startswith("./scripts/") or words[0] == "build/herald" for words in commands)
    assert all((ROOT / words[0]).exists() for words in commands if words[0].startswith("./"))


def test_it_leads_to_every_page():
    pages = [*ROOT.glob("*.md"), *(ROOT / "docs").glob("*.*"), *(ROOT / "docs" / "man").iterdir(),
             ROOT / "docs" / "decisions", ROOT / "docs" / "benchmarks" / "README.md"]
    table = README.split("## Pages")[1]
    for page in pages:
        name = str(page.relative_to(ROOT))
        assert name == "README.md" or f"]({name})" in table, name


def test_its_limits_are_the_defaults():
    """VALUE ... (`option`)"""
    in_force = dict(re.findall(r"(?m)^(\w+) = (.*)$", run("--print-config").stdout))
    limits = re.findall(r"(\d+)(?: (\w+))?[^\d()]*\(`(\w+)`\)", README.replace("\n", " "))
    assert len(limits) >= 4
    for number, unit, key in limits:
        assert in_force[key] in (number, number + unit), (key, number, unit)


def figures(page):
    """{(heading, first cell): the other cells} of a page of measurements."""
    found, heading = {}, ""
    for line in (ROOT / "docs" / "benchmarks" / page).read_text().splitlines():
        if line.startswith("## "):
            heading = line.removeprefix("## ").split(":")[0]
        elif line.startswith("| "):
            first, *rest = [cell.strip(" †*\\") for cell in line.strip("|").split("|")]
            found[heading, first] = rest
    return found


FIGURES = {
    "activities delivered to 100 listeners": ("fanout.md", ("Maximum throughput, window 256", "100 / 1 / 300 B"), 0),
    "accounts looked up over HTTP": ("identity.md", ("Lookups, 100 connections", "Herald"), 0),
    "accounts created, each on the disk": ("identity.md", ("Creates, 100 connections", "Herald"), 0),
    "an idle connection": ("fanout.md", ("Connections", "RSS per idle connection, bytes"), 0),
    "a million accounts, in memory": ("identity.md", ("Database size", "account cache, MiB"), 1),
    "a million accounts, on the disk": ("identity.md", ("Database size", "database files, MiB"), 1),
}


@pytest.mark.parametrize("row", FIGURES)
def test_its_figures_are_those_that_were_measured(row):
    """Within a hundredth."""
    page, place, column = FIGURES[row]
    told = float(re.search(rf"(?m)^\| {row} \| ([\d.,]+)", README)[1].replace(",", ""))
    measured = float(figures(page)[place][column].split("·")[-1].strip(" †*").replace(",", ""))
    assert abs(told - measured) <= measured / 100, measured


@pytest.fixture
def project(tmp_path):
    """One that scripts/build builds in a moment."""
    shutil.copytree(ROOT / "scripts", tmp_path / "scripts")
    shutil.copy(ROOT / "meson_options.txt", tmp_path)
    (tmp_path / "meson.build").write_text("project('small', 'c')\n")
    return tmp_path


def test_a_build_that_was_cut_off_is_begun_anew(project):
    build = project / "scripts" / "build"
    subprocess.run([build], check=True, capture_output=True)
    (project / "build" / "meson-private" / "build.dat").unlink()  # it is written last
    (project / "meson.build").write_text("project('small', 'c')\n# another one\n")
    subprocess.run([build], check=True, capture_output=True)
    assert (project / "build" / "meson-private" / "build.dat").exists()


@pytest.mark.skipif(not shutil.which("curl"), reason="curl is not installed")
def test_what_run_prints_can_be_typed(start, tmp_path):
    """Its tour of the roll, in its order; what goes on until it is ended is left out."""
    server = start()
    script = (ROOT / "scripts" / "run").read_text()
    function = script[script.index("over_http() {"):script.index("# how_to")]
    said = subprocess.run(["bash", "-euc", f'{function}\nover_http http "$1"', "bash", f"127.0.0.1:{server.http_port}"],
                          capture_output=True, text=True, check=True).stdout
    commands = [line.strip() for line in said.splitlines() if line.startswith("    ")]
    assert len(commands) >= 10
    typed = [command for command in commands if not re.search(r"settings watch|curl.* -N", command)]
    text = "\n".join(typed).replace("curl ", "curl -fsS ")
    text = text.replace("build/herald", str(herald())).replace("build/run-data", str(server.directory))
    env = command_environment(tmp_path)
    done = subprocess.run(["bash", "-euc", text], capture_output=True, text=True, env=env, check=False)
    assert done.returncode == 0, done.stdout + done.stderr
    for words in ("created carol: ", "modified caroline: ", "deleted caroline", "set gates/north, version ", '"login":"dora"'):
        assert words in done.stdout, done.stdout

"""Measures which lines and branches of src the tests execute (`scripts/test --coverage`)."""

import collections
import json
import os
import shlex
import shutil
import subprocess
from pathlib import Path

FOLDER = "build-coverage"
PROGRAMS = ["heraldd", "herald"]  # The report lists their code. The counts of other programs are matched by function name.
PRELOADED = "tests/cheap_hash.so"
MEASURES = ("lines", "branches")


def meson_options(build: Path) -> list[str]:
    # %c maps the counters to the file, so a process counts even if it is killed or later loses the right to write files.
    # %m gives all processes of a program the same file, which never grows.
    # The path is compiled in, because tests start many programs with an empty environment.
    # llvm-cov derives most counts by subtraction, so without atomic updates it reports branches that never ran.
    flags = [f"-fprofile-instr-generate={build}/profiles/%c%m.profraw", "-fcoverage-mapping", "-fprofile-update=atomic",
             "-mllvm", "-runtime-counter-relocation"]
    return ["-Doptimization=0", "-Ddebug=false", f"-Dc_args={shlex.join(flags)}",
            "-Dc_link_args=-fprofile-instr-generate -Qunused-arguments"]


def _run(build: Path, *command: str | Path, **environment: str) -> str:
    done = subprocess.run(command, cwd=build, env=os.environ | environment, capture_output=True, text=True, check=False)
    if done.returncode != 0:
        raise RuntimeError(f"{command[0]} failed with status {done.returncode}: {done.stderr.strip()}")
    return done.stdout


def reset(build: Path) -> None:
    """Discards the last measurement, and creates profiles that the programs can also write as another user."""
    for name in ("profiles", "report"):
        shutil.rmtree(build / name, ignore_errors=True)
    for program in PROGRAMS:
        _run(build, build / program, "--version", LD_PRELOAD=PRELOADED)
    for profile in (build / "profiles").iterdir():
        profile.chmod(0o666)


def _row(name: str, counts: collections.Counter[tuple[str, str]]) -> str:
    row = f"{name:<24}"
    for measure in MEASURES:
        covered, count = counts[measure, "covered"], counts[measure, "count"]
        share = f"{1000 * covered // count / 10}%" if count else "-"  # Rounding down reserves 100% for complete coverage.
        row += f"{f'{covered}/{count}':>16}{share:>8}"
    return row


def report(build: Path) -> str:
    """Writes the annotated sources, and returns a table in which each folder includes its subfolders."""
    source = build.parent / "src"
    _run(build, "llvm-profdata", "merge", "--output=merged.profdata", "profiles")
    inputs = ["--instr-profile=merged.profdata", f"--compilation-dir={build}", *(f"--object={name}" for name in PROGRAMS),
              "--sources", str(source)]
    for kind in ("html", "text"):
        _run(build, "llvm-cov", "show", f"--format={kind}", "--output-dir=report", "--show-branches=count",
             "--show-instantiations=false", *inputs)
    folders: dict[Path, collections.Counter[tuple[str, str]]] = collections.defaultdict(collections.Counter)
    for file in json.loads(_run(build, "llvm-cov", "export", "--summary-only", *inputs))["data"][0]["files"]:
        counts = {(measure, key): file["summary"][measure][key] for measure in MEASURES for key in ("covered", "count")}
        for folder in Path(file["filename"]).relative_to(source).parents:
            folders[folder].update(counts)
    total = folders.pop(Path())
    rows = [f"{'folder of src':<24}" + "".join(f"{measure:>24}" for measure in MEASURES),
            *(_row(str(folder), folders[folder]) for folder in sorted(folders)), _row("total", total)]
    table = "\n".join(rows) + "\n"
    (build / "report" / "folders.txt").write_text(table, encoding="utf-8")
    return f"{table}The annotated sources are in {build.name}/report (index.html, and FILE.txt below coverage/).\n"

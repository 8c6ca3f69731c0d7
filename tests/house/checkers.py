"""Lint rules that run external checkers. The C, Python and shell checkers examine only "new" files, which are those that
before.txt does not list (sources.is_new). Their settings are in .clang-tidy and setup.cfg, where editors also find them."""

import concurrent.futures
import functools
import hashlib
import itertools
import os
import pathlib
import re
import subprocess
import tempfile
from collections.abc import Iterator, Sequence

from sources import BEFORE, CODE, ROOT, Fault, files, includes, is_named, is_new, lines, older_files

SCRIPTS = ("scripts", ".ci", "packaging")
TIDY = ROOT / "build-test" / "tidy"  # configured but never built; provides the compile commands
# max-nodes bounds the analyzer's time per function. The analyzer explores short paths first.
TIDY_WORDS = ["-Wno-pragma-once-outside-header", "-Xclang", "-analyzer-config", "-Xclang", "max-nodes=10000"]
# A file that no target builds, such as a release's program.c, gets the flags of some other file, which may lack these.
TIDY_WORDS += [f"-I{ROOT / 'src'}", f"-I{ROOT / 'include'}"]
TIDY_BATCH = 12  # One process checks up to this many files. Startup is a fifth of the time needed to check one file.
SAID = re.compile(r"^(\S+?):(\d+):(?:\d+:)? (?:fatal )?(?:warning|error|note): (.*)$", re.M)


def _say(run: subprocess.CompletedProcess[str], name: str, only: str = "") -> Iterator[Fault]:
    """Yields a checker's findings that contain `only`, or its whole output if it failed without a finding."""
    found = [match for match in SAID.finditer(run.stdout) if only in match[0]]
    for match in found:
        yield match[1], int(match[2]), match[3]
    if run.returncode != 0 and not found:
        yield name, 0, (run.stdout + run.stderr).strip()


def _run(*command: str | pathlib.Path, **environment: str) -> subprocess.CompletedProcess[str]:
    return subprocess.run(command, cwd=ROOT, env=os.environ | environment, text=True, capture_output=True, check=False)


def exemptions() -> Iterator[Fault]:
    """Every path in before.txt is a file. Otherwise a later file at that path would escape the checkers."""
    for path, number in older_files().items():
        if not path.is_file():
            yield BEFORE, number, f"there is no file {path.relative_to(ROOT)}: remove this line, or give the new path"


# --- C --------------------------------------------------------------------------------------------------------


@functools.cache
def _included(path: pathlib.Path) -> list[pathlib.Path]:
    """Returns the project headers that the file includes directly."""
    places = (path.parent, ROOT / "src", ROOT / "include", ROOT / "bench", ROOT)
    names = [name for _, system, name in includes(path) if not system]
    return [place / name for name in names for place in places if (place / name).is_file()]


def _closure(path: pathlib.Path) -> set[pathlib.Path]:
    """Returns the file and all project headers that it includes, directly or indirectly."""
    found, waiting = set(), [path]
    while waiting:
        one = waiting.pop()
        if one not in found:
            found.add(one)
            waiting += _included(one)
    return found


def _stamp(path: pathlib.Path) -> pathlib.Path:
    """Returns the path of the marker file that exists if the current contents have passed clang-tidy."""
    digest = hashlib.sha256(str(path.relative_to(ROOT)).encode())
    for one in [ROOT / ".clang-tidy", *sorted(_closure(path))]:
        digest.update(one.read_bytes())
    return TIDY / "good" / digest.hexdigest()


def _tidy_batch(paths: Sequence[pathlib.Path]) -> list[Fault]:
    """Checks the files in one process. After a finding, each is checked alone, so that the good files get their markers."""
    included = set().union(*map(_closure, paths))
    headers = "|".join(re.escape(str(one.relative_to(ROOT))) for one in sorted(included) if is_new(one))
    run = _run("clang-tidy", "-p", TIDY, "--quiet", *(f"--extra-arg={word}" for word in TIDY_WORDS),
               f"--header-filter=/({headers})$", *paths)
    found: list[Fault] = [(os.path.normpath(TIDY / name), number, what) for name, number, what in _say(run, str(paths[0]))]
    if not found:
        for path in paths:
            _stamp(path).touch()
    elif len(paths) > 1:
        return [fault for path in paths for fault in _tidy_batch([path])]
    return found


def tidy() -> Iterator[Fault]:
    """clang-tidy finds nothing in new C. A header is checked on its own only if no new source file includes it."""
    (TIDY / "good").mkdir(parents=True, exist_ok=True)
    sources = [path for path in files(CODE, ".c") if is_new(path) and is_named(path)]
    seen = set().union(*map(_closure, sources))
    sources += [path for path in files(CODE, ".h") if is_new(path) and is_named(path) and path not in seen]
    waiting = [path for path in sources if not _stamp(path).exists()]
    if not waiting:
        return
    there = (TIDY / "build.ninja").exists()
    setup = _run("ninja", "-C", TIDY, "build.ninja") if there else _run("meson", "setup", TIDY, "-Dtests=true", CC="clang")
    if setup.returncode != 0:
        yield "meson", 0, (setup.stdout + setup.stderr).strip()
        return
    batches = list(itertools.batched(waiting, min(TIDY_BATCH, len(waiting) // (os.cpu_count() or 1) or 1)))
    with concurrent.futures.ThreadPoolExecutor(os.cpu_count()) as pool:
        faults: list[Fault] = []
        for done, found in enumerate(pool.map(_tidy_batch, batches), 1):
            faults += found
            if "LINT_PROGRESS" in os.environ:  # scripts/test reads these lines (progress.py).
                print(f"[{done}/{len(batches)}] clang-tidy", flush=True)
    yield from dict.fromkeys(faults)  # no duplicates


# A header lists the functions that free a `struct call` in a section with this title, which ends at the next title.
RESPONDERS = re.compile(r"^// --- .* frees the call.*\n((?:(?!// --- ).*\n)+)", re.M)
RESPONDER = re.compile(r"^(static inline )?(?:void|bool|enum step_result) (\w+)\(struct call \*", re.M)
FREES = "__typeof__(NAME) NAME __attribute__((ownership_takes(malloc, 1)));\n"
# An attribute cannot follow a function's definition. The macro also lets the analyzer see the function's result.
INLINE_FREES = ("#include <stdlib.h>\n"
                "#define NAME(call, ...) ({ __auto_type result_ = NAME(call, __VA_ARGS__); free(call); result_; })\n")
ANALYZER = ["clang", "-fsyntax-only", "-D_GNU_SOURCE", '-DHERALD_VERSION=""', f"-I{ROOT / 'src'}", f"-I{ROOT / 'include'}"]
for word in ("-analyze", "-analyzer-checker=core,unix.Malloc", "-analyzer-config",
             "max-nodes=10000,unix.DynamicMemoryModeling:Optimistic=true"):
    ANALYZER += ["-Xclang", word]


@functools.cache
def _responders() -> dict[str, str]:
    """Returns the functions that free the call, each with the C code that tells the analyzer so."""
    return {name: f'#include "{path}"\n' + (INLINE_FREES if inline else FREES).replace("NAME", name)
            for path in files(["src/http"], ".h") for section in RESPONDERS.findall(path.read_text(encoding="utf-8"))
            for inline, name in RESPONDER.findall(section)}


def _uses_of_freed_call(path: pathlib.Path) -> list[Fault]:
    """Declares to clang's analyzer that the responding functions free their first argument, and analyzes the file."""
    text = path.read_text(encoding="utf-8")
    declarations = "".join(code for name, code in _responders().items() if f"{name}(" in text)
    if not declarations or (stamp := _stamp(path).with_suffix(".calls")).exists():
        return []
    with tempfile.NamedTemporaryFile("w", suffix=".h", buffering=1) as header:
        header.write(declarations)
        run = _run(*ANALYZER, "-include", header.name, path)
    if run.returncode != 0:
        return [(path, 0, run.stderr.strip())]
    # While call->aside is set, a refusal is only recorded, and the call stays.
    found: list[Fault] = [(name, int(number), "this uses freed memory, such as a call after its response: read the value earlier")
                          for name, number, what in SAID.findall(run.stderr) if re.match("Use of memory|Attempt to free", what)
                          and "call->aside = NULL" not in lines(ROOT / name)[int(number) - 1]]
    if not found:
        stamp.parent.mkdir(parents=True, exist_ok=True)
        stamp.touch()
    return found


def freed_calls() -> Iterator[Fault]:
    """No file of src/http, new or old, uses a `struct call` after its response has freed it."""
    with concurrent.futures.ThreadPoolExecutor(os.cpu_count()) as pool:
        for found in pool.map(_uses_of_freed_call, filter(is_named, files(["src/http"], ".c"))):
            yield from found


FUNCTION = re.compile(r"^\w[^;{}=]*\) \{\n(?:(?!\}).*\n)*", re.M)
REFUSAL = re.compile(r"\b(call|step)_(refuse|refuse_wait|fail)\(")


def refusal_results() -> Iterator[Fault]:
    """Only steps use step_refuse and its relatives, and no step uses call_refuse. C converts their results without a warning, and
    both conversions report success."""
    for path in files(["src/http"], ".c"):
        text = path.read_text(encoding="utf-8")
        for function in FUNCTION.finditer(text):
            prefix = "step" if re.match(r"(?:static )?enum step_result\b", function[0]) else "call"
            for use in REFUSAL.finditer(text, *function.span()):
                if use[1] != prefix:
                    yield path, text.count("\n", 0, use.start()) + 1, f"the result would mean success: use {prefix}_{use[2]}"


# --- Python -----------------------------------------------------------------------------------------------------


def _pythons(*folders: str) -> list[pathlib.Path]:
    """Returns the new Python files in the folders, including scripts with a Python shebang line."""
    return [path for path in files(folders) if is_new(path) and is_named(path) and
            (path.suffix == ".py" or not path.suffix and re.match("#!.*python", (lines(path) or [""])[0]))]


def flake8() -> Iterator[Fault]:
    """flake8 finds nothing in new Python."""
    new = _pythons("src", "tests", "bench", "clients", *SCRIPTS)
    if new:
        yield from _say(_run("flake8", "--format=%(path)s:%(row)d: error: %(text)s  [%(code)s]", *new), "flake8")


def mypy() -> Iterator[Fault]:
    """New Python has type annotations, and mypy finds nothing in it. Tests need none."""
    new = [path for path in _pythons("src", "tests/house", "bench", *SCRIPTS) if not path.name.startswith("test_")]
    for folder in sorted({path.parent for path in new}):  # separately, because folders may reuse module names
        here = [path for path in new if path.parent == folder]
        run = _run("mypy", "--cache-dir", ROOT / "build-test" / "mypy", "--no-error-summary",
                   "--scripts-are-modules", *here, MYPYPATH=str(folder))
        yield from _say(run, "mypy", ": error: ")
    if _pythons("clients"):
        run = _run("mypy", "--cache-dir", ROOT / "build-test" / "mypy" / "clients", "--no-error-summary", "--strict",
                   ROOT / "clients" / "python" / "herald")
        yield from _say(run, "mypy", ": error: ")


# --- shell ------------------------------------------------------------------------------------------------------


def shellcheck() -> Iterator[Fault]:
    """shellcheck finds nothing in new scripts."""
    new = [path for path in files(SCRIPTS + CODE) if is_new(path) and is_named(path) and "corpus" not in path.parts and
           re.match(r"#!.*\b(ba|da)?sh\b", (lines(path) or [""])[0])]
    if new:
        yield from _say(_run("shellcheck", "--format=gcc", "--external-sources", *new), "shellcheck")


PROGRAMS = ["clang", "clang-format", "clang-tidy", "flake8", "mypy", "shellcheck", "tsc"]  # Lint needs all of these.
ALL = [exemptions, flake8, mypy, shellcheck, refusal_results, freed_calls, tidy]

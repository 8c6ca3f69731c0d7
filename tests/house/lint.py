"""Checks the coding rules of CONTRIBUTING.md.

    lint.py [--junit FILE] [RULE...] [PATH...]

Each rule is a function that yields (file, line, problem and remedy). If paths are given, clang-format and the slow external
checkers examine only those. The last line of the output counts the rules that passed and failed. The exit status is 0 if all passed.
"""

import argparse
import importlib
import pathlib
import re
import subprocess
import sys
from xml.sax.saxutils import escape, quoteattr

import checkers
import closed_pipe
import javascript
import refusals
from sources import CODE, NAMED, ROOT, changed, files, includes, is_named, lines

# The layer of each folder. A folder may include only its own headers and those of lower layers.
FLOORS = {"base": 0, "wire": 1, "net": 1, "store": 2, "tree": 2, "etcd": 2, "lists": 2, "serve": 2, "oauth": 2, "render": 2,
          "upstream": 2, "cluster": 3, "languages": 3, "auth": 4, "stream": 5, "notify": 6, "http": 7, "ldap": 7, "daemon": 8}
SIDES = {"client": {"base", "wire", "net"}, "ask": {"base", "net"},
         "cli": {"base", "wire", "net", "store", "lists", "render", "client", "ask"}}
# The layers within a folder, where "" is the folder itself. main.c may include all of them.
DRAWERS = {"cli": {"": 0, "local": 1, "connect": 2, "manage": 3, "site_file": 4, "import": 4, "mattermost": 4, "mirror": 4,
                   "live": 5},
           "cluster": {"": 0, "log": 1, "files": 2, "merge": 3, "members": 4}}

# Folders that must be free of I/O, with the folders that they may include.
PURE = {"tree": {"base", "wire"}, "oauth": {"base", "wire"}, "upstream": {"base", "wire"}}
PURE_SYSTEM = set("assert inttypes limits stdarg stdbool stddef stdint stdio stdlib string uthash utlist".split())
CLOCKS = {"base/clock.h", "base/timing.h"}
SYSTEM_CALLS = re.compile(r"(?<![\w.>])(?:socket|bind|listen|accept4?|connect|shutdown|send(?:to|m?msg)?|recv(?:from|m?msg)?|"
                          r"p?select|p?poll|time|clock\w*|gettimeofday|secret_random\w*|pthread_\w+)\(")

# The one folder that may include a library's header.
DOORS = {
    "sodium.h": "base", "utf8proc.h": "base", "crypt.h": "base", "openssl/evp.h": "base", "openssl/kdf.h": "base",
    "expat.h": "lists", "minizip/unzip.h": "lists", "zlib.h": "lists", "yaml.h": "lists", "cbor.h": "auth",
    "yyjson.h": "wire", "uv.h": "net", "idn2.h": "net",
    "sqlite3.h": "store", "libdeflate.h": "store", "raft.h": "cluster", "llhttp.h": "http", "wslay/wslay.h": "http",
    "qrencode.h": "http", "lber.h": "ldap", "ini.h": "daemon", "ares.h": "client", "histedit.h": "cli", "editline/readline.h": "cli",
    "seccomp.h": "daemon", "md4c.h": "render",
}
DOOR_FOLDERS = {"openssl/": {"net"}, "curl/": {"net"}, "nghttp2/": {"bench"}}

LONGEST_C, LONGEST_H, LONGEST_FUNCTION = 600, 200, 70
MACRO = re.compile(r"^#define (?:.*\\\n)*.*\n", re.M)
X_MACRO = re.compile(r"#define \w+\(X\)")
TEXT = CODE + ("scripts", ".ci", "docs", "packaging", "clients")

RULES = []


def rule(function):
    RULES.append(function)
    return function


def texts():
    yield from (path for path in files(TEXT) if "corpus" not in path.parts)
    yield from sorted(ROOT.glob("*.md"))
    yield from sorted(ROOT.glob("meson*"))


@rule
def formatting():
    """clang-format has nothing to change."""
    sources = [str(path) for path in files(CODE, ".c", ".h") if is_named(path)]
    run = subprocess.run(["clang-format", "--dry-run", "-Werror", *sources], cwd=ROOT, text=True,
                         capture_output=True, check=False) if sources else None
    seen = set()
    for match in re.finditer(r"^(\S+?):(\d+):\d+: error: ", run.stderr if run else "", re.M):
        if match[1] not in seen:
            name = match[1].removeprefix(f"{ROOT}/")
            yield match[1], int(match[2]), f"the file is not formatted: run scripts/env clang-format -i {name}"
        seen.add(match[1])
    if run and run.returncode != 0 and ": error: " not in run.stderr:
        yield "clang-format", 0, run.stderr.strip()


def drawer(name):
    """Returns the sub-folder: `local` for cli/local/place.c, and an empty string for cli/say.c."""
    return name.split("/")[1] if name.count("/") > 1 else ""


@rule
def floors():
    """A folder of src/ includes only its own headers and those of lower layers."""
    for path in files(["src"], ".c", ".h"):
        inside = path.relative_to(ROOT / "src").as_posix()
        home = inside.split("/")[0]
        for number, system, name in includes(path):
            other = name.split("/")[0]
            if system or name == "herald.h":
                continue
            if "/" not in name or other not in FLOORS.keys() | SIDES.keys():
                yield path, number, f'the include path lacks its folder: write #include "{home}/{name}"'
            elif other == home:
                if home in DRAWERS and path.name != "main.c" and drawer(name) not in {"", drawer(inside)} \
                        and DRAWERS[home][drawer(name)] >= DRAWERS[home][drawer(inside)]:
                    yield path, number, f"{home}/{drawer(inside)} must not include {home}/{drawer(name)}/"
            elif home in SIDES:
                if other not in SIDES[home]:
                    yield path, number, f"{home}/ must not include {other}/"
            elif other not in FLOORS or FLOORS[other] >= FLOORS[home]:
                yield path, number, f"{home}/ must not include {other}/: pass a struct of callbacks instead"


@rule
def pure():
    """Pure logic uses no sockets, clocks or threads."""
    for path in files([f"src/{folder}" for folder in PURE], ".c", ".h"):
        home = path.relative_to(ROOT / "src").parts[0]
        for number, system, name in includes(path):
            fine = name.removesuffix(".h") in PURE_SYSTEM if system else \
                name.split("/")[0] in PURE[home] | {home} and name not in CLOCKS
            if not fine:
                yield path, number, f"{home}/ must be free of I/O and cannot include {name}: move this code to the caller"
        for number, line in enumerate(lines(path), 1):
            call = SYSTEM_CALLS.search(line.split("//")[0])
            if call:
                yield path, number, f"{home}/ must be free of I/O and cannot call {call[0]}): pass the result as an argument"


@rule
def doors():
    """Only the folder that wraps a library includes its headers."""
    for path in files(["src"], ".c", ".h"):
        home = path.relative_to(ROOT / "src").parts[0]
        for number, system, name in includes(path):
            allowed = {DOORS[name]} if name in DOORS else None
            for prefix, folders in DOOR_FOLDERS.items():
                allowed = folders | (allowed or set()) if name.startswith(prefix) else allowed
            if system and allowed is not None and home not in allowed:
                yield path, number, f"only {', '.join(sorted(allowed))}/ may include <{name}>: use its wrapper"


def is_table(path):
    """Returns whether the file defines an X macro, such as `CLI_OPTIONS(X)`, and macro definitions fill more than half of it."""
    macros = MACRO.findall(path.read_text(encoding="utf-8"))
    return any(X_MACRO.match(macro) for macro in macros) and 2 * sum(macro.count("\n") for macro in macros) > len(lines(path))


@rule
def file_length():
    """Files stay short enough to be read. A header that is a table has the limit of a .c file, so that the table stays whole."""
    for path in files(CODE, ".c", ".h"):
        most, count = LONGEST_C if path.suffix == ".c" or is_table(path) else LONGEST_H, len(lines(path))
        if count > most:
            yield path, most, f"the file has {count} lines, more than {most}: split it by concern"


def functions(path):
    """Yields (line, name, length) for each function. Relies on the layout that clang-format enforces."""
    start, name = 0, ""
    for number, line in enumerate(lines(path), 1):
        if start and line.startswith("}"):
            if line == "}":
                yield start, name, number - start + 1
            start = 0
        elif not start and line and not line[0].isspace() and line[0] not in "#/}":
            match = re.search(r"\b(\w+)\(", line)
            name = match[1] if match else name
        if not start and line.endswith(") {") and name:
            start = number


@rule
def function_length():
    """Functions stay short enough to be seen at once."""
    for path in files(CODE, ".c", ".h"):
        for number, name, length in functions(path):
            if length > LONGEST_FUNCTION:
                yield path, number, f"{name}() has {length} lines, more than {LONGEST_FUNCTION}: split it"


@rule
def listed():
    """Every .c is built: its folder's meson.build names it, or another one by its path. tests/released is exempt."""
    builds = [ROOT / "meson.build", *files(CODE)]
    builds = {path: path.read_text(encoding="utf-8") for path in builds if path.name == "meson.build"}
    released = ROOT / "tests" / "released"
    for path in (path for path in files(CODE, ".c") if released not in path.parents):
        home = path.parent / "meson.build"
        here = builds.get(home, "")
        elsewhere = re.compile(r"/" + re.escape(path.name) + "'")
        if f"'{path.name}'" not in here and f"'{path.stem}'" not in here and \
                not any(elsewhere.search(text) for build, text in builds.items() if build != home):
            yield path, 1, f"the file is never built: add it to {home.relative_to(ROOT)}, or remove it"


@rule
def used():
    """Every header of src/ is included by something."""
    wanted = {name for path in files(CODE, ".c", ".h") for _, _, name in includes(path)}
    for path in files(["src"], ".h"):
        if str(path.relative_to(ROOT / "src")) not in wanted:
            yield path, 1, "no file includes this header: remove it"


@rule
def front_doors():
    """A source file starts with a comment that states its purpose, and a header has #pragma once."""
    for path in files(CODE, ".c", ".h"):
        content = lines(path)
        if not content or not content[0].startswith(("//", "/*")):
            yield path, 1, "start the file with a comment that states its purpose"
        if path.suffix == ".h" and path.parts[-2] != "include" and "#pragma once" not in content:
            yield path, 1, "write #pragma once after the opening comment"


@rule
def finished():
    """No comment marks unfinished work."""
    later = re.compile(r"\b(?:TO" + r"DO|FIX" + r"ME|XX" + r"X)\b")
    for path in files(CODE + ("scripts", ".ci", "packaging", "console")):
        for number, line in enumerate(lines(path), 1):
            if later.search(line) and "corpus" not in path.parts:
                yield path, number, "this marks unfinished work: finish it, or open an issue and describe the current behaviour"


@rule
def anywhere():
    """No file contains a path of this machine or the host name of a package registry."""
    everywhere = {"/"} | {f"/{top}" for top in "bin dev etc home lib mnt opt proc run srv sys tmp usr var".split()}
    places = {str(path) for path in [ROOT, *ROOT.parents, pathlib.Path.home()]} - everywhere
    machine = re.compile(r"(?<![\w.$}-])(?:" + "|".join(map(re.escape, sorted(places))) + r")(?:/|\b)")
    registry = re.compile(r"\.(?:debian|ubuntu|npmjs|pypi)\.(?:org|net|com)\b|\bpypi\.org\b")
    for path in texts():
        for number, line in enumerate(lines(path), 1):
            if machine.search(line):
                yield path, number, "this path is specific to one machine: make it relative, or take it from the environment"
            if registry.search(line):
                yield path, number, "do not hard-code a package registry's host: take it from the user's configuration"


@rule
def translated():
    """Each translation belongs to a text of the source, and has its placeholders."""
    sys.path.append(str(ROOT / "src" / "languages"))
    yield from importlib.import_module("translations").problems()


@rule
def marked_refusals():
    """The refusals of messages, files and sign-ups can be translated. Only admins and programs get those of webhooks."""
    sources = list(files(["src/store/messages", "src/store/files"], ".c", ".h"))
    sources += [path for path in files(["src/store/signin"], ".c") if path.stem in ("signup_requests", "former_logins")]
    yield from refusals.unmarked([path for path in sources if path.stem != "webhooks"])


@rule
def awake():
    """Tests wait for events with a deadline; they do not sleep. The recorded example clients are not tests."""
    sleep = re.compile(r"\b(?:u|nano|time\.|clock_nano)?sleep\s*\(|^\s*sleep\s+[0-9$]")
    for path in files(["tests"], ".c", ".h", ".py", ".sh"):
        for number, line in enumerate(lines(path), 1):
            if "sleep" in line and sleep.search(line) and path.parent.name != "examples" and not path.samefile(__file__):
                yield path, number, "tests must not sleep: wait for the event with a deadline"


@rule
def test_imports():
    """No file imports from a test file."""
    for path in files(["tests", "bench", "scripts"], ".py"):
        for number, line in enumerate(lines(path), 1):
            if re.match(r"\s*(?:from|import) (?:[\w.]*\.)?test_\w+", line):
                yield path, number, "this imports from a test file: move the shared code to tests/herald_harness"


@rule
def shell():
    """Scripts are valid, executable, and stop at the first failure."""
    for path in files(["scripts", ".ci"]):
        first = (lines(path) or [""])[0]
        if not first.startswith("#!"):
            continue
        if not path.stat().st_mode & 0o111:
            yield path, 1, "the script is not executable: run chmod 755"
        if re.search(r"\b(?:ba)?sh$", first):
            run = subprocess.run(["bash", "-n", str(path)], text=True, capture_output=True, check=False)
            if run.returncode != 0:
                yield path, 1, run.stderr.strip()
            if not any(re.match(r"set -\w*e|exec ", line) for line in lines(path)):
                yield path, 1, "the script does not stop on errors: start it with set -euo pipefail"


RULES += javascript.ALL + checkers.ALL


def check(function):
    found = []
    for path, number, what in function():
        name = path.relative_to(ROOT) if isinstance(path, pathlib.Path) else path
        name = str(name).removeprefix(f"{ROOT}/")
        found.append(f"{name}:{number}: {what}")
    return found


def write_junit(path, results):
    with open(path, "w", encoding="utf-8") as out:
        out.write('<testsuite name="lint">\n')
        for name, found in results:
            out.write(f"  <testcase classname=\"lint\" name={quoteattr(name)}>")
            if found:
                out.write(f"<failure>{escape(chr(10).join(found))}</failure>")
            out.write("</testcase>\n")
        out.write("</testsuite>\n")


def main():
    names = [function.__name__ for function in RULES]
    parser = argparse.ArgumentParser(description="checks the coding rules of CONTRIBUTING.md")
    parser.add_argument("--junit", metavar="FILE", help="also write the results to FILE as JUnit XML")
    parser.add_argument("--changed", "--uncommitted", action="store_true",
                        help="limit the slow checkers to the files that differ from origin/main, or else from HEAD")
    parser.add_argument("words", nargs="*", metavar="RULE|PATH",
                        help="a file or folder to limit the slow checkers to, or one of these rules: " + ", ".join(names))
    arguments = parser.parse_args()
    rules, paths = set(arguments.words) & set(names), set(arguments.words) - set(names)
    unknown = [path for path in sorted(paths) if not pathlib.Path(path).exists()]
    if unknown:
        parser.error(f"no such rule or file: {', '.join(unknown)}")
    changes = changed() if arguments.changed else []
    if (paths or arguments.changed) and changes is not None:
        NAMED[:] = [*(pathlib.Path(path).resolve() for path in paths), *changes]
    results = [(function.__name__, check(function)) for function in RULES if not rules or function.__name__ in rules]
    for name, found in results:
        for line in found:
            print(f"{line}  [{name}]")
    if arguments.junit:
        write_junit(arguments.junit, results)
    broken = sum(bool(found) for _, found in results)
    print(f"lint: {len(results) - broken} rules passed, {broken} failed")
    return 1 if broken else 0


if __name__ == "__main__":
    sys.exit(closed_pipe.run(main))

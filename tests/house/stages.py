"""Runs Herald's tests in stages (scripts/test).

`scripts/test --help` explains the arguments. See selection.py for paths, affected.py for --changed, coverage_report.py for
--coverage, and cpu_load.py for --repeat.

It shows the progress of the running stage (progress.py), and then prints one line with the stage's result and time.
The output of a stage is shown if it fails, and is kept in build-test/log/.
The last line is `N passed, N failed` (and `, N skipped`); the slowest and failed tests and the reasons for skips come before it.
Each of these counts as one test: a lint rule, a build without warnings, a unit test case, a simulation, a fuzzer run, a pytest case.
The exit status is 0 if no test failed.
"""

import argparse
import collections
import functools
import itertools
import json
import os
import pathlib
import re
import shutil
import subprocess
import sys
import time

import affected
import arm64
import checkers
import closed_pipe
import coverage_report
import cpu_load
import etcd
import fuzzing
import progress
import resume
import selection
import skips
import sources
import supervise
from outcomes import Outcome, fail_skips, junit, meson_log
from skips import Skip

ROOT = pathlib.Path(__file__).resolve().parents[2]
LOGS = ROOT / "build-test" / "log"
PROGRESS = progress.Progress(sys.stdout)
TESTS_PER_CORE = 3  # Many tests wait most of their time.
WORKERS = TESTS_PER_CORE * min(max(2, len(os.sched_getaffinity(0))), 8)
DEFAULT_TESTS = "not long and not sanitize"  # This selects tests by their markers.
UNDER_LOAD = [sys.executable, "-B", cpu_load.__file__]  # This precedes a command.
FUZZ_SECONDS = 4
LONG_DEADLINE = "120"  # seconds. One wait of a long test can cover thousands of writes, with sanitizers on a busy machine.
PYTEST_FOUND_NOTHING = 5  # an exit status
NO_TESTS = "No test was selected. Check the name, or add --all if the tests have the marker long or sanitize.\n"
SERVER = ["heraldd", "tests/cheap_hash.so"]  # The build targets for tests that need only a server.
HARNESS = ["tests/herald_harness", "tests/house"]
SLOWEST = 20  # are named
PATIENCE = 2700  # seconds for a command: to end one that hangs, also on a machine that is slow or busy
# These tests of whole servers run again under ThreadSanitizer. Together they use the workers and the threads for storage,
# history, catch-up, password hashing, mail, webhooks, backups, certificates and the list of problems.
THREADED = ["tests/system/stream/test_unfinished_input.py",
            "tests/conformance/test_activities.py", "tests/system/rooms/test_room_delivery.py", "tests/system/rooms/test_history.py",
            "tests/system/signin/test_openid.py", "tests/system/signin/test_ldap_server.py", "tests/system/signin/test_mail_delivery.py",
            "tests/system/server/test_scheduled_backups.py", "tests/system/server/test_certificate_renewal.py",
            "tests/system/server/test_problems.py", "tests/system/server/test_open_option.py",
            "tests/system/signin/test_forward_auth_cache.py", "tests/system/webhooks/test_outgoing_webhooks.py",
            "tests/system/rooms/test_push.py", "tests/system/rooms/test_reactions.py", "tests/system/files/test_downloads.py",
            "tests/system/files/test_missing_files.py", "tests/system/files/test_uploads.py",
            "tests/system/files/test_file_volume.py", "tests/system/accounts/test_erase_user.py",
            "tests/system/accounts/test_signup_links.py", "tests/system/accounts/test_import_thread.py"]
# Unit tests of floors with threads that start none, and take long.
UNTHREADED = ["cluster batch", "etcd wal", "stream listen", "stream reader", "stream reel", "stream reel_keep"]
# What a single server does, once more by a member of a cluster (herald_harness/server.py).
MEMBER = ["tests/system/api/test_http_api.py", "tests/system/api/test_http_changes.py", "tests/system/accounts/test_identity_cli.py"]
# What clients see, once more with TLS between them and the server, and once more by the program as it is released.
CLIENTS = ["tests/conformance/test_activities.py", "tests/conformance/test_clients.py", "tests/conformance/test_framing.py"]
# What depends on the optimizer, once more with the release build.
OPTIMIZED = ["tests/system/upgrades/test_released.py", "tests/system/server/test_secrets.py",
             "tests/system/server/test_input_memory.py"]

SANITIZERS = {
    "ASAN_OPTIONS": "detect_leaks=1:strict_string_checks=1:detect_stack_use_after_return=1",
    "UBSAN_OPTIONS": "halt_on_error=1:print_stacktrace=1",
    "TSAN_OPTIONS": "halt_on_error=1:second_deadlock_stack=1",
}

# Compilers and checkers are thousands of short processes. Huge pages for malloc spare them most of their page faults.
HUGE_PAGES = {"GLIBC_TUNABLES": "glibc.malloc.hugetlb=1"}
# The default run has fewer repetitions (tests/unit/repetitions.h), and reuses freed memory sooner, which saves page faults.
BRIEF = {"HERALD_BRIEF": "1", "ASAN_OPTIONS": SANITIZERS["ASAN_OPTIONS"] + ":quarantine_size_mb=16"}

# These builds compile fastest with -O1 and line tables (-g1), which is all that a sanitizer's report needs.
SANITIZED = ["-Dtests=true", "-Db_lundef=false", "-Doptimization=1", "-Ddebug=false"]
# AddressSanitizer and UBSan add 200,000 pointers to heraldd, which a position-independent program relocates at every start.
NO_PIE = ["-Db_pie=false", "-Dc_link_args=-no-pie -Qunused-arguments"]  # Shared libraries do not use -no-pie.
# folder: compiler, meson options. Warnings are errors in each.
BUILDS = {
    coverage_report.FOLDER: ("clang", ["-Dtests=true", *coverage_report.meson_options(ROOT / coverage_report.FOLDER)]),
    "build-gcc": ("gcc", ["-Dtests=true", "-Doptimization=1", "-Ddebug=false"]),
    "build-release": ("gcc", re.findall("^-.*", (ROOT / "scripts" / "release").read_text(), re.M)),
    "build-arm": (arm64.COMPILER, [f"--cross-file={arm64.CROSS_FILE}", "-Dtests=true", "-Doptimization=2", "-Ddebug=false"]),
    "build-asan": ("clang", [*SANITIZED, *NO_PIE, "-Db_sanitize=address,undefined", "-Dc_args=-fno-sanitize-recover=all -g1"]),
    "build-tsan": ("clang", [*SANITIZED, "-Db_sanitize=thread", "-Dc_args=-g1"]),
    "build-fuzz": ("clang", ["-Dfuzz=true", "-Db_lundef=false"]),  # its sanitizers: meson.build
}


def run(command, log, timeout, **environment):
    """Runs it in ROOT; (exit status, output). The output is kept as LOGS/log."""
    LOGS.mkdir(parents=True, exist_ok=True)
    path = LOGS / f"{log}.log"
    with open(path, "w", encoding="utf-8") as out, PROGRESS.command(path):
        process = subprocess.Popen([sys.executable, supervise.__file__, str(timeout), *command], cwd=ROOT,
                                   env=os.environ | environment, stdout=out, stderr=subprocess.STDOUT, stdin=subprocess.DEVNULL)
        try:
            status = process.wait()
        except KeyboardInterrupt:
            process.wait()  # pytest stops its servers. After a second Ctrl-C, supervise.py kills them.
            raise
    return status, progress.without_progress(path.read_text(encoding="utf-8", errors="replace"))


# --- builds -------------------------------------------------------------------------------------------------

def build(folder, targets=()):
    """Sets the folder up as BUILDS says, and builds. An Outcome only when that failed."""
    compiler, options = BUILDS[folder]
    place, log = ROOT / folder, f"{folder}-build"
    version = subprocess.run(["meson", "--version"], text=True, capture_output=True, check=True).stdout.strip()
    setup = ["meson", "setup", folder, "-Dwerror=true", *options]
    stamp, key = place / "setup.key", " ".join([version, os.environ.get("IN_HERALD_ROOT", ""), compiler, *setup])
    if not (place / "build.ninja").exists() or not stamp.exists() or stamp.read_text() != key:
        subprocess.run(["rm", "-rf", str(place)], check=True)
        quick = shutil.which("mold") and folder != "build-release"  # two hundred programs are linked in half the time
        status, output = run(setup, log, 300, CC=compiler, **({"CC_LD": "mold"} if quick else {}))
        if status != 0:
            return Outcome(failed=1, output=output)
        stamp.write_text(key)
    status, output = run(["ninja", "-C", folder, "-k", "0", *targets], log, PATIENCE, NINJA_STATUS="[%f/%t] ", **HUGE_PAGES)
    return None if status == 0 else Outcome(failed=1, output=output)


def configure(folder):
    """Brings Meson's lists of targets and tests up to date. Returns an Outcome only if that failed."""
    return build(folder, ["build.ninja"])


def build_programs(folder):
    """Builds everything but the unit tests. Returns an Outcome only if that failed."""
    return configure(folder) or build(folder, selection.black_box_targets(ROOT / folder))


def meson_tests(folder, names=(), wrapper=(), **environment):
    results = ROOT / folder / "meson-logs" / "testlog.json"
    results.unlink(missing_ok=True)
    status, output = run([*wrapper, "meson", "test", "-C", folder, "--no-rebuild", "--print-errorlogs",
                          f"--num-processes={WORKERS or 1}", f"--timeout-multiplier={TESTS_PER_CORE}", *names],
                         f"{folder}-test", PATIENCE * 2, **(SANITIZERS | environment))
    return meson_log(results, folder, status, output)


# --- stages -------------------------------------------------------------------------------------------------

def lint(*options):
    report = LOGS / "lint.xml"
    report.unlink(missing_ok=True)
    status, output = run([sys.executable, "-B", "tests/house/lint.py", "--junit", str(report), *options], "lint", PATIENCE,
                         LINT_PROGRESS="1", **HUGE_PAGES)
    return junit(report, status, output)


def changed_lint():
    changes = sources.changed()
    if changes is None:
        return Outcome(skipped=[Skip("lint", "lint needs git and its history to find the changed files")])
    if not changes:
        return Outcome(report="No file has changed, so there is nothing to lint.\n")
    # Outside the Debian 13 root, PATH could only have the machine's linters, whose versions judge differently.
    if os.environ.get("IN_HERALD_ROOT", "").startswith("/") or not all(map(shutil.which, checkers.PROGRAMS)):
        return Outcome(skipped=[Skip("lint", "lint needs the programs of tests/packages-checkers")])
    return lint("--changed")


def gcc():
    return build("build-gcc") or Outcome(passed=1)


def clang():
    return build("build-asan") or Outcome(passed=1)


def unit(folder="build-gcc"):
    etcd.provide()
    return build(folder) or meson_tests(folder, ["--no-suite", "long"], **BRIEF)


def asan_unit():
    return unit("build-asan")


def threaded():
    """The unit tests of `threads`, once build-tsan is set up: their programs, by their names."""
    tests = json.loads((ROOT / "build-tsan" / "meson-info" / "intro-tests.json").read_text(encoding="utf-8"))
    return {test["name"]: str(pathlib.Path(test["cmd"][0]).relative_to(ROOT / "build-tsan")) for test in tests
            if test["name"].split()[0] in ("net", "etcd", "cluster", "stream") and test["name"] not in UNTHREADED}


def build_threads():
    return build("build-tsan", ["heraldd", "herald"]) or build("build-tsan", threaded().values())


def threads():
    """Runs the unit tests that start threads, and a selection of tests of whole servers, under ThreadSanitizer."""
    etcd.provide()
    return build_threads() or meson_tests("build-tsan", threaded()).add(
        pytest(THREADED, "build-tsan", "servers", marks="not long", HERALD_DEADLINE="60"))


def run_fuzzers(folder, cpu_seconds, verbose=False):
    """Replays each fuzzer's corpus with that build, and then runs each fuzzer for this CPU time."""
    if failed := build(folder, fuzzing.targets()):
        return failed
    outcome = Outcome()
    for result in fuzzing.Runner(ROOT / folder, LOGS, SANITIZERS).run_all(cpu_seconds):
        outcome = outcome.add(Outcome(failed=1, output=result.failure) if result.failure else Outcome(passed=1))
        if verbose:
            print(f"{result.name:<16} {'failed' if result.failure else 'passed'} {result.cpu_seconds:7.1f} s", flush=True)
    return outcome


def corpora():
    return run_fuzzers("build-asan", 0)


def fuzz():
    return run_fuzzers("build-fuzz", FUZZ_SECONDS)


def pytest(what, binary, name=None, spread="worksteal", marks="", wrapper=(), workers=None, **environment):
    """pytest of a folder or files against the heraldd of that build; the harness sets the sanitizers' options that it
    can bear. name: of the log. spread: how the workers share the tests. marks: selects tests by their markers.
    wrapper: a command that runs pytest."""
    whats = [what] if isinstance(what, str) else what
    name = f"{binary}-{name or pathlib.Path(what).stem}"
    report = LOGS / f"{name}.xml"
    report.unlink(missing_ok=True)
    command = [*wrapper, sys.executable, "-B", "-m", "pytest", *whats, "-q", "-n", str(workers or WORKERS),
               "--dist", spread, "-ra", "-o", "console_output_style=count", "-m", marks, f"--junitxml={report}"]
    status, output = run(command, name, PATIENCE * 2, HERALDD=str(ROOT / binary / "heraldd"),
                         TSAN_OPTIONS=SANITIZERS["TSAN_OPTIONS"], PYTHONDONTWRITEBYTECODE="1", **environment)
    if status == PYTEST_FOUND_NOTHING:
        output += NO_TESTS
    return junit(report, status, output)


def harness():
    """Tests the harness of the black-box tests, this runner, and scripts/build."""
    return build("build-gcc", SERVER) or pytest(HARNESS, "build-gcc", "harness", marks=DEFAULT_TESTS)


def conformance():
    return build("build-gcc", SERVER) or pytest("tests/conformance", "build-gcc", marks=DEFAULT_TESTS)


def system():
    etcd.provide()
    return build_programs("build-gcc") or pytest("tests/system", "build-gcc", marks=DEFAULT_TESTS)


def build_both():
    """Some system tests need build-gcc for what a sanitizer would hide: valgrind, exported names, the plain library."""
    return build_programs("build-gcc") or build_programs("build-asan")


def asan_system():
    """Repeats `harness`, `conformance` and a part of `system` with sanitizers, and adds the tests with the marker `sanitize`."""
    etcd.provide()
    sanitized, plain = selection.system_files()
    marked = [file for file in selection.marked_files("sanitize") if file in plain]
    return build_both() or pytest(HARNESS, "build-asan", "harness").add(
        pytest("tests/conformance", "build-asan", marks="not long")).add(
        pytest(sanitized, "build-asan", "system", marks="not long")).add(
        pytest(marked, "build-asan", "marked", marks="sanitize and not long"))


def build_releases(path, *options):
    """Builds the previous release if the tests of a file or folder use it. Returns an Outcome only if that failed."""
    if not selection.uses_previous_release(path):
        return None
    status, output = run([sys.executable, "-B", "-m", "herald_harness.earlier", *options, "PREVIOUS"], "release-previous",
                         PATIENCE, PYTHONPATH="tests:bench", NINJA_STATUS="[%f/%t] ", **HUGE_PAGES)
    return None if status == 0 else Outcome(failed=1, output=output)


def releases():
    return build_releases(selection.TESTS / "system") or Outcome()


def long_unit():
    etcd.provide()
    return build("build-asan") or meson_tests("build-asan")


def long_tests(folder, share=""):
    """The web UI's tests check JavaScript, so they run without sanitizers."""
    etcd.provide()
    binary = "build-gcc" if folder.name == "web" else "build-asan"
    is_late = time.time() > float(os.environ.get("HERALD_LONG_UNTIL", "inf"))  # pytest then only counts the tests.
    return build_programs("build-gcc") or build_programs(binary) or not is_late and build_releases(folder) or pytest(
        [folder], binary, f"long_{folder.name}", marks="long", HERALD_DEADLINE=LONG_DEADLINE, HERALD_SHARE=share)


def long_stage(folder):
    """Returns a stage that runs the long tests of one folder."""
    def stage():
        return long_tests(folder)
    stage.__name__ = f"long_{folder.name}"
    return stage


def long_share():
    """Runs one share of the long web and cluster tests (herald_harness/long_share.py)."""
    share = os.environ.get("HERALD_SHARE") or str(sources.week_of_commit())
    cluster, web = (long_tests(selection.TESTS / "system" / name, share) for name in ("cluster", "web"))
    return cluster.add(web).add(Outcome(report=f"HERALD_SHARE={share} selects the same tests in any week.\n"))


def resumable(parts):
    """Returns these stages, changed so that they are skipped if they passed in the previous, unfinished run (resume.py)."""
    record = resume.Record(LOGS.parent / "long-passed", [part.__name__ for part in parts])

    def wrap(part):
        @functools.wraps(part)
        def stage():
            if record.has_passed(part.__name__):
                outcome = Outcome(skipped=[Skip(part.__name__, "this part of long passed in the previous, unfinished run")])
            elif not (outcome := part()).failed:
                record.add(part.__name__)
            if part is parts[-1]:
                record.delete_if_complete()
            return outcome
        return stage
    return [wrap(part) for part in parts]


def member():
    etcd.provide()
    if not os.environ.get("HERALD_ETCD"):
        return Outcome(skipped=[Skip("the tests of a cluster node", f"{skips.PREFIX}etcd")])
    return pytest(MEMBER, "build-release", "member", HERALD_MEMBER="1")


def repeats():
    """Tests of other stages once more: with sanitizers, over TLS, with the release build, and at a cluster node."""
    etcd.provide()
    _, plain = selection.system_files()
    return build_both() or build("build-release") or pytest(
        plain, "build-asan", "repeats", marks="not long").add(
        pytest(CLIENTS, "build-asan", "veiled", HERALD_VEILED="1")).add(
        pytest(CLIENTS + OPTIMIZED, "build-release", "clients")).add(member())


def packages():
    """Debian packages, installed on a fresh machine; a container."""
    if os.geteuid() != 0:
        return Outcome(skipped=[Skip("packages", f"{skips.PREFIX}root privileges")])
    more = {"HERALD_PACKAGES": str(ROOT / "tests" / "packaging" / "packages")}
    for command in (["scripts/env", "true"], ["scripts/package"]):
        status, output = run(command, f"packages-{pathlib.Path(command[0]).name}", PATIENCE, **more)
        if status != 0:
            return Outcome(failed=1, output=output)
    return build("build-release") or build_releases(selection.TESTS / "packaging", "--package") or pytest(
        "tests/packaging", "build-release", spread="loadfile", HERALD_DEADLINE="60")


def arm():
    """Cross-builds for 64-bit ARM, and tests the ring buffer and the protocol under emulation."""
    if reason := arm64.provide():
        return Outcome(skipped=[Skip("arm", reason)])
    return build("build-arm", [*SERVER, "herald", *arm64.UNIT_TESTS.values()]) or meson_tests(
        "build-arm", arm64.UNIT_TESTS, **BRIEF, **arm64.ENVIRONMENT).add(
        pytest("tests/conformance", "build-arm", marks="not long", HERALD_DEADLINE="60", **arm64.ENVIRONMENT))


def quick_unit():
    return unit_path(selection.TESTS / "unit", "build-gcc", with_long=False)


def quick_system():
    etcd.provide()
    return build("build-gcc", [*SERVER, "herald"]) or pytest(
        selection.marked_files("quick"), "build-gcc", "quick", marks=f"quick and {DEFAULT_TESTS}")


def cover_build():
    if failed := build(coverage_report.FOLDER, [*coverage_report.PROGRAMS, coverage_report.PRELOADED]):
        return failed
    coverage_report.reset(ROOT / coverage_report.FOLDER)
    return Outcome(passed=1)


def cover_unit():
    return unit_path(selection.TESTS, coverage_report.FOLDER, with_long=False)


def cover_system():
    etcd.provide()
    return build(coverage_report.FOLDER) or pytest(
        ["tests/conformance", "tests/system"], coverage_report.FOLDER, "system", marks=DEFAULT_TESTS)


def cover_report():
    return Outcome(passed=1, report=coverage_report.report(ROOT / coverage_report.FOLDER))


def repeat_tests(run_tests, count):
    """Calls run_tests(wrapper) once if count is None. Otherwise repeats it under load, and reports how often each test failed."""
    if count is None:
        return run_tests(())
    total = Outcome()
    for number in range(1, count + 1):
        outcome = run_tests(UNDER_LOAD)
        if not outcome.times:  # No test was selected, or the command itself failed.
            return total.add(outcome)
        outcome.output = f"run {number} of {count}:\n{outcome.output}" if outcome.failed else ""
        total = total.add(outcome)
    failures, runs = collections.Counter(total.failures), collections.Counter(total.successes + total.failures)
    total.report = "".join(f"{failures[name]} of {runs[name]} runs failed: {name}\n" for name in sorted(runs, key=failures.__getitem__))
    total.failures, total.skipped = list(failures), list(dict.fromkeys(total.skipped))
    total.times = [(seconds, name) for name, seconds in {name: seconds for seconds, name in sorted(total.times)}.items()]
    return total


def unit_path(path, folder, with_long, count=None):
    etcd.provide()
    if failed := configure(folder):
        return failed
    tests = selection.unit_tests(ROOT / folder, path, with_long)
    if not tests:
        return Outcome(failed=1, output=NO_TESTS)
    return build(folder, itertools.chain(*tests.values())) or repeat_tests(
        lambda wrapper: meson_tests(folder, tests, wrapper, **({} if with_long else BRIEF)), count)


def pytest_path(path, test, folder, with_long, count):
    etcd.provide()
    needs_both = folder == "build-asan" and path.is_relative_to(selection.TESTS / "system")
    failed = (build_both() if needs_both else build_programs(folder)) or with_long and not test and build_releases(path)
    workers = 1 if test and count else None  # Starting idle workers would take most of each repetition.
    marks = "" if with_long or test else "not long" if folder == "build-asan" else DEFAULT_TESTS
    return failed or repeat_tests(lambda wrapper: pytest(
        f"{path}::{test}" if test else str(path), folder, path.stem, marks=marks, wrapper=wrapper, workers=workers), count)


def path_stage(word, folder, with_long, count):
    """Returns a stage that runs the tests of PATH or FILE::TEST with the build in that folder. count: the value of --repeat."""
    path, test = selection.parse(word)

    def stage():
        if selection.is_inside(path, selection.MESON_FOLDERS):
            return unit_path(path, folder, with_long, count)
        return pytest_path(path, test, folder, with_long, count)
    stage.__name__ = word
    return stage


# scripts/test decides by these names which packages it installs.
QUICK = [gcc, quick_unit, quick_system, changed_lint]
DEFAULT = [gcc, unit, harness, conformance, system, changed_lint]
SANITIZE = [clang, asan_unit, corpora, asan_system]
LONG = [long_unit, *map(long_stage, selection.long_folders())]
RARE = [repeats, packages, arm, threads, fuzz]
ALIASES = {"quick_build": gcc, "quick_lint": changed_lint}


def changed_stages():
    """Returns the stages of the default run, limited to the tests that the changed files can affect."""
    changes = sources.changed()
    tests = affected.tests_for(changes) if changes else None  # Without origin/main, git shows no change that is committed.
    if tests is None:
        return DEFAULT
    black_box = [test for test in tests if test != affected.UNIT]

    def changed():
        etcd.provide()
        return build_programs("build-gcc") or pytest(black_box, "build-gcc", "changed", marks=DEFAULT_TESTS)
    return [*([unit] if black_box != tests else []), changed, changed_lint]


def long_stages():
    return [releases, *resumable(LONG)]


def show(stage, outcome, seconds):
    counts = f"{outcome.passed} passed"
    counts += f", {outcome.failed} failed" if outcome.failed else ""
    counts += f", {len(outcome.skipped)} skipped" if outcome.skipped else ""
    if outcome.failed:
        print(outcome.output.rstrip())
    print(f"{outcome.report}{stage.__name__:<12} {counts:<32} {seconds:6.1f} s", flush=True)


def choose_stages(words):
    """Parses the command line."""
    names = {stage.__name__: stage for stage in [*DEFAULT, *QUICK, *SANITIZE, lint, releases, *LONG, long_share, *RARE]} | ALIASES
    parser = argparse.ArgumentParser(prog="scripts/test", description="builds Herald and runs its tests")
    scope = parser.add_mutually_exclusive_group()
    for option in "--changed", "--quick", "--sanitize", "--all", "--coverage":
        scope.add_argument(option, action="store_true")
    parser.add_argument("--repeat", type=int, metavar="N")
    parser.add_argument("words", nargs="*", metavar="STAGE|PATH")
    arguments = parser.parse_intermixed_args(words)
    names_stage = {*names, "long"} & {*arguments.words}
    folder = "build-asan" if arguments.sanitize or arguments.all else coverage_report.FOLDER if arguments.coverage else "build-gcc"
    if arguments.changed and arguments.words:
        parser.error("--changed chooses the tests itself; leave out the option, or the stages and paths")
    if arguments.coverage and names_stage:
        parser.error("--coverage cannot measure a stage, which has its own build; name a path, such as tests/unit")
    if arguments.sanitize and names_stage:
        parser.error("--sanitize cannot change a stage, which has its own build; name a path, such as tests/unit")
    if arguments.repeat is not None and arguments.repeat < 1:
        parser.error("--repeat needs a number of runs of at least 1")
    if arguments.repeat and (not arguments.words or names_stage):
        parser.error("--repeat cannot repeat a stage; name a path, such as tests/system/rooms or FILE.py::TEST")
    chosen = []
    try:
        for word in arguments.words:
            chosen += long_stages() if word == "long" else [
                names.get(word) or path_stage(word, folder, arguments.all, arguments.repeat)]
    except ValueError as error:
        parser.error(str(error))
    if arguments.changed:
        return changed_stages()
    if arguments.coverage:
        return [cover_build, *(chosen or [cover_unit, cover_system]), cover_report]
    if arguments.all and not chosen:
        return [*(stage for stage in DEFAULT if stage is not changed_lint), *SANITIZE, lint, *long_stages(), *RARE]
    return chosen or (QUICK if arguments.quick else SANITIZE if arguments.sanitize else DEFAULT)


def main():
    chosen = choose_stages(sys.argv[1:])
    print(f"stages: {', '.join(stage.__name__ for stage in chosen)} (logs in {LOGS.relative_to(ROOT)})", flush=True)
    total, is_strict = Outcome(), os.environ.pop(skips.STRICT, "")
    for stage in chosen:
        started = time.monotonic()
        try:
            with PROGRESS.stage(stage.__name__):
                outcome = fail_skips(stage()) if is_strict else stage()
        except KeyboardInterrupt:
            print(f"interrupted in the stage {stage.__name__}")
            return 130
        except Exception as fault:  # a fault of ours is a failure, not silence
            outcome = Outcome(failed=1, output=f"{stage.__name__}: {fault!r}")
        show(stage, outcome, time.monotonic() - started)
        if outcome.failed and not outcome.failures:
            outcome.failures.append(f"the stage {stage.__name__}")
        total = total.add(outcome)
    for seconds, name in sorted(total.times, reverse=True)[:SLOWEST]:
        print(f"slow: {seconds:6.1f} s  {name}")
    for line in skips.summary(total.skipped):
        print(line)
    LOGS.mkdir(parents=True, exist_ok=True)
    (LOGS / "skipped.log").write_text("".join(f"{test}: {reason}\n" for test, reason in total.skipped), encoding="utf-8")
    for name in total.failures:
        print(f"failed: {name}")
    skipped = f", {len(total.skipped)} skipped" if total.skipped else ""
    print(f"{total.passed} passed, {total.failed} failed{skipped}")
    return 1 if total.failed else 0


if __name__ == "__main__":
    sys.exit(closed_pipe.run(main))

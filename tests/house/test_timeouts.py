"""A test that hangs fails with its name, and the runner leaves no process behind."""

import re
import shutil
import signal
import subprocess
import sys
from pathlib import Path

import progress
import pytest
import stages
import supervise
from herald_harness import binary, eventually
from sources import ROOT

# This starts a process in a session of its own, as tests do with servers, and prints its ID.
DAEMON = "setsid tail -f /dev/null & echo $!"


@pytest.fixture
def project(tmp_path, monkeypatch):
    """An empty project in which the runner runs its commands."""
    monkeypatch.setattr(stages, "ROOT", tmp_path)
    monkeypatch.setattr(stages, "LOGS", tmp_path / "log")
    monkeypatch.setattr(stages, "WORKERS", 1)
    return tmp_path


def is_running(pid):
    return Path(f"/proc/{int(pid)}").exists()


@pytest.mark.parametrize("end, expected", [("exit 0", 0), ("exit 3", 3), ("kill -PIPE $$", 128 + signal.SIGPIPE)])
def test_a_command_keeps_its_status_and_loses_its_daemons(project, end, expected):
    status, output = stages.run(["sh", "-c", f"{DAEMON}; {end}"], "sh", 60)
    pid = output.split()[0]
    assert status == expected and f"(pid {pid})" in output and not is_running(pid)


def test_a_command_that_hangs_is_killed_and_named(project):
    status, output = stages.run(["tail", "-f", "/dev/null"], "tail", 0.2)
    assert status == supervise.TIMED_OUT and "timed out after 0.2 s: tail -f /dev/null" in output
    assert not is_running(re.search(r"\(pid (\d+)\)", output)[1])


def test_a_missing_program_is_named(project):
    assert stages.run(["./absent"], "absent", 60) == (127, "cannot run ./absent: No such file or directory\n")


def test_an_orphan_disappears_while_the_command_still_runs(project):
    script = "pid=$(tail -f /dev/null >&2 & echo $!); kill $pid; tail --pid $pid -s 0.01 -f /dev/null"
    assert stages.run(["sh", "-c", script], "sh", 30) == (0, "")


def test_killing_the_runner_kills_its_commands():
    command = [sys.executable, supervise.__file__, "60", "sh", "-c", f"{DAEMON}; wait"]
    with subprocess.Popen(["sh", "-c", '"$@" & wait', "sh", *command], stdout=subprocess.PIPE) as runner:
        pid = runner.stdout.readline()
        assert is_running(pid)
        runner.kill()
        eventually(lambda: not is_running(pid), "the end of the daemon")


HANGING_TESTS = """
import pathlib, threading, pytest

@pytest.fixture(scope="module")
def server(shared_server):
    pathlib.Path("pid").write_text(str(shared_server.process.pid))

@pytest.fixture
def stuck_teardown():
    yield
    threading.Event().wait()  # in the teardown

def test_default_limit(request, server):
    assert float(request.config.getini("timeout")) == 300 and not request.node.get_closest_marker("timeout")

@pytest.mark.long
def test_long_limit(request):
    assert request.node.get_closest_marker("timeout").args == (1200,)

@pytest.mark.timeout(1)
def test_hangs(server, stuck_teardown):
    threading.Event().wait()  # in the test

def test_runs_afterwards():
    pass
"""


def run_sample(project, tests, **environment):
    shutil.copy(ROOT / "setup.cfg", project)
    (project / "conftest.py").symlink_to(ROOT / "tests" / "conftest.py")  # A copy would have its own bytecode cache.
    (project / "test_sample.py").write_text(tests)
    (project / "out").symlink_to(binary().parent)
    return stages.pytest("test_sample.py", "out", PYTHONPATH=str(ROOT / "tests"), **environment)


def test_a_hung_pytest_test_fails_with_a_traceback_and_its_server_is_stopped(project):
    outcome = run_sample(project, HANGING_TESTS)
    assert outcome.passed == 3 and outcome.failed > 0, outcome.output
    assert "FAILED test_sample.py::test_hangs - Failed: Timeout" in outcome.output
    for place in ("in the test", "in the teardown"):
        assert re.search(rf"(?m)^> +threading.Event\(\).wait\(\)  # {place}$", outcome.output), outcome.output
    assert not is_running((project / "pid").read_text()) and "killed a process" not in outcome.output
    assert re.fullmatch(r"4/\d, 2 failed", progress.summary(outcome.output))


DEADLOCKED_TESTS = """
import ctypes, pytest

@pytest.mark.timeout(1, func_only=True)
def test_deadlocks():
    mutex = ctypes.create_string_buffer(64)
    for _ in range(2):
        ctypes.CDLL(None).pthread_mutex_lock(mutex)

def test_runs_afterwards():
    pass
"""


def test_a_pytest_test_that_no_signal_interrupts_fails_with_a_traceback(project):
    outcome = run_sample(project, DEADLOCKED_TESTS, HERALD_DEADLINE="1")
    assert (outcome.passed, outcome.failed) == (1, 1), outcome.output
    assert outcome.failures == ["out-test_sample test_sample::test_deadlocks"]
    assert 'test_sample.py", line 8 in test_deadlocks' in outcome.output


def test_a_hung_meson_test_fails_with_its_name_and_its_daemon_is_killed(project):
    (project / "meson.build").write_text(f"""project('sample')
        test('passes', find_program('true'))
        test('hangs', find_program('sh'), args: ['-c', '(exec >pid 2>&1; {DAEMON}); tail -f /dev/null'], timeout: 2)""")
    subprocess.run(["meson", "setup", "out"], cwd=project, check=True, capture_output=True)
    outcome = stages.meson_tests("out")
    assert (outcome.passed, outcome.failed) == (1, 1) and re.search("hangs +TIMEOUT", outcome.output)
    assert outcome.failures == ["out hangs"]
    assert not is_running((project / "out" / "pid").read_text())
    assert progress.summary((project / "log" / "out-test.log").read_text()) == "2/2, 1 failed"


def test_the_last_lines_name_failed_tests_and_commands_without_results(project, monkeypatch, capsys):
    (project / "ended.xml").write_text("""<testsuite><testcase classname="sample" name="passes"/>
        <testcase classname="sample" name="fails"><failure/></testcase></testsuite>""")

    def stage():
        return stages.junit(project / "ended.xml", 1, "").add(stages.junit(project / "hung.xml", supervise.TIMED_OUT, ""))

    def build():
        return stages.Outcome(failed=1)

    monkeypatch.setattr(stages, "choose_stages", lambda _: [stage, build])
    assert stages.main() == 1
    assert capsys.readouterr().out.splitlines()[-4:] == [
        "failed: ended sample::fails", "failed: hung, with exit status 124", "failed: the stage build", "1 passed, 3 failed"]

"""In the tests, no thread of a server lowers its priority.

These tests watch the system call, because its effect is invisible if pytest itself runs at the lowest priority."""

import signal
import subprocess
import sys

import pytest

from . import needs
from .command import command_environment
from .preload import preload
from .server import Server, environment

NO_CORE = ["prlimit", "--core=0"]
TRAP = """
#include <seccomp.h>
#include <stdlib.h>

__attribute__((constructor)) static void trap(void) {
    scmp_filter_ctx filter = seccomp_init(SCMP_ACT_ALLOW);
    if (seccomp_rule_add(filter, SCMP_ACT_KILL_PROCESS, SCMP_SYS(setpriority), 0) || seccomp_load(filter)) abort();
    seccomp_release(filter);
}
"""
INVALID_CALL_IN_A_THREAD = "import concurrent.futures as f, os; f.ThreadPoolExecutor().submit(os.setpriority, -1, 0, 0).result()"


@pytest.fixture(scope="module")
def trap(tmp_path_factory):
    """The environment in which the system call setpriority kills a process."""
    return preload(tmp_path_factory.mktemp("trap"), TRAP, "-lseccomp")


@pytest.mark.parametrize("real_hashing", [False, True])
def test_a_hash_thread_keeps_the_priority_of_its_server(start, trap, real_hashing):
    server = start(env=trap, under=NO_CORE, real_hashing=real_hashing)
    assert server.lets_in(*server.register())


def test_a_server_outside_pytest_still_lowers_the_priority(start, trap, monkeypatch):
    monkeypatch.setattr(Server, "same_priority", "")
    assert start(env=trap, under=NO_CORE, waits=False).wait_exit() == -signal.SIGSYS


def test_a_program_that_a_script_starts_has_the_library_too(tmp_path):
    subprocess.run(["env", sys.executable, "-c", INVALID_CALL_IN_A_THREAD], env=command_environment(tmp_path), check=True)


def test_nice_still_changes_the_priority(trap):
    assert subprocess.run([*NO_CORE, "nice", "true"], env=environment(trap), check=False).returncode == -signal.SIGSYS


def test_another_user_can_load_the_library():
    needs.root()
    maps = subprocess.check_output(["cat", "/proc/self/maps"], env=environment(), user=65534, group=65534, text=True)
    assert "same_priority.so" in maps

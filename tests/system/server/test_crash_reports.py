"""What a server logs when it crashes."""

import ctypes
import re
import signal
import subprocess
from pathlib import Path

import pytest
from herald_harness import binary, eventually, needs
from herald_harness.freezer import threads
from herald_harness.places import JOURNAL
from herald_harness.preload import preload
from herald_harness.server import ROOT, is_sanitized, membership, version

FATAL = [signal.SIGSEGV, signal.SIGBUS, signal.SIGILL, signal.SIGFPE, signal.SIGABRT, signal.SIGTRAP, signal.SIGSYS]
NO_CORE = ["prlimit", "--core=0"]

# Each thread whose name starts with THREAD calls the function FAULT instead of running its event loop.
FAULTS = r"""
#include <dlfcn.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/uio.h>

void null_pointer(void) { *(volatile int *)0 = 1; }
void stack_overflow(void) { stack_overflow(); }
void failed_assertion(void) { abort(); }

void overwritten_stack(void) {
    memset(__builtin_frame_address(0), 'A', 256);
    null_pointer();
}

void return_into_heap(void) {
    ((void **)__builtin_frame_address(0))[1] = calloc(1, 64);
    null_pointer();
}

int uv_run(void *loop, int mode) {
    char name[16];
    prctl(PR_GET_NAME, name);
    if (strstr(name, getenv("THREAD")) == name) ((void (*)(void))dlsym(RTLD_DEFAULT, getenv("FAULT")))();
    return ((typeof(uv_run) *)dlsym(RTLD_NEXT, "uv_run"))(loop, mode);
}

ssize_t pwritev64v2(int fd, const struct iovec *pieces, int count, off_t offset, int flags) {
    if (strcmp(getenv("THREAD"), "logger") == 0 && memmem(pieces->iov_base, pieces->iov_len, "listening", 9)) null_pointer();
    return writev(fd, pieces, count);
}
"""


@pytest.fixture(scope="module")
def faults(tmp_path_factory):
    return preload(tmp_path_factory.mktemp("faults"), FAULTS, "-w")


@pytest.fixture
def doomed(start, plain, monkeypatch):
    monkeypatch.setenv("HERALDD", str(plain / "heraldd"))
    return lambda under=(), **options: start(under=[*NO_CORE, *under], **options)


def report_of(server, number):
    assert server.wait_exit() == -number
    [report] = [line.fields for line in server.log if line.msg == "crashed"]
    assert (report["level"], report["signal"]) == ("error", number.name)
    return report


def functions(report, file):
    addresses = re.findall(rf"{Path(file).name}\+(\w+)", report["stack"])
    return subprocess.check_output(["addr2line", "-fie", file], input="\n".join(addresses), text=True).splitlines()[::2]


def signal_thread(server, name, number):
    thread = next(thread for thread, its_name in threads(server).items() if its_name == name)
    assert ctypes.CDLL(None).tgkill(server.process.pid, thread, number) == 0


@pytest.mark.parametrize("number, thread",
                         list(zip(FATAL, ["shard 2", "storage", "hash", "problems", "sender", "file repair", "shard 1"])))
def test_a_fatal_signal_is_logged_and_ends_the_server(doomed, number, thread):
    server = doomed(log_format="json")
    signal_thread(server, thread, number)
    report = report_of(server, number)
    assert (report["thread"], report["version"]) == (thread, version())


@pytest.mark.parametrize("thread, shown", [("heraldd", "main"), ("shard", r"shard \d")])
@pytest.mark.parametrize("fault, number", [("null_pointer", signal.SIGSEGV), ("stack_overflow", signal.SIGSEGV),
                                           ("failed_assertion", signal.SIGABRT)])
def test_the_stack_names_the_faulty_function(doomed, faults, thread, shown, fault, number):
    report = report_of(doomed(env={**faults, "THREAD": thread, "FAULT": fault}, waits=False, shards=4), number)
    assert re.fullmatch(shown, report["thread"])
    assert functions(report, faults["LD_PRELOAD"])[0].startswith(fault)
    if fault != "stack_overflow":
        assert functions(report, binary())[0].startswith("loop_")


@pytest.mark.parametrize("fault, rest", [("overwritten_stack", ""), ("return_into_heap", r" \?")])
def test_an_overwritten_stack_is_reported_without_its_contents(doomed, faults, fault, rest):
    report = report_of(doomed(env={**faults, "THREAD": "heraldd", "FAULT": fault}, waits=False), signal.SIGSEGV)
    assert re.fullmatch(r"preload\.so\+\w+ preload\.so\+\w+" + rest, report["stack"])


def test_a_crash_inside_the_logger_is_reported_to_the_journal(doomed, faults):
    server = doomed(env={**faults, "THREAD": "logger"}, under=JOURNAL, waits=False)
    report_of(server, signal.SIGSEGV)
    assert server.wait_log(msg="crashed").text.startswith("<3>")


@needs.mark(needs.namespaces, "pid")
@pytest.mark.parametrize("fault, status", [("null_pointer", -signal.SIGSEGV), ("failed_assertion", 128 + signal.SIGABRT)])
def test_the_first_process_of_a_container_ends_too(doomed, faults, fault, status):
    server = doomed(env={**faults, "THREAD": "heraldd", "FAULT": fault}, under=["unshare", "--pid", "--kill-child"], waits=False)
    assert (server.wait_exit(), server.count_log(msg="crashed")) == (status, 1)


def test_no_thread_of_a_node_blocks_a_fatal_signal(start):
    server = start(**membership())

    def blocking():
        masks = {task: re.search(r"SigBlk:\s+(\w+)", Path(f"/proc/{task}/status").read_text())[1] for task in threads(server)}
        return [task for task, mask in masks.items() if any(int(mask, 16) >> (number - 1) & 1 for number in FATAL)]
    eventually(lambda: not blocking(), "all threads accept the signals")  # glibc blocks them while a thread starts.


@pytest.mark.sanitize
def test_a_sanitizer_reports_the_crash_of_a_worker(start, monkeypatch):
    if not is_sanitized():
        monkeypatch.setenv("HERALDD", str(ROOT / "build-asan" / "heraldd"))
    if not is_sanitized():
        pytest.skip("needs a build with sanitizers")
    server = start(env={"ASAN_OPTIONS": "symbolize=0"})
    server.wait_log(msg="not confined")
    signal_thread(server, "shard 1", signal.SIGSEGV)
    assert server.wait_exit() == 1 and server.count_log("ERROR: AddressSanitizer: SEGV") == 1
    server.log.clear()  # The harness would fail the test for this report.

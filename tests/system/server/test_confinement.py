"""The rights that a server gives up at startup."""

import errno
import os
import re
import select
import shutil
import subprocess
import tempfile
from pathlib import Path

import pytest
from herald_harness import Deadline, Http, needs
from herald_harness.freezer import threads
from herald_harness.preload import preload
from herald_harness.server import membership

pytestmark = pytest.mark.open
DENIED = """ptrace process_vm_readv process_vm_writev pidfd_getfd mount umount2 pivot_root open_tree move_mount
    mount_setattr fsopen fsconfig fsmount fspick open_by_handle_at unshare setns bpf io_uring_setup io_uring_enter
    io_uring_register userfaultfd perf_event_open keyctl add_key request_key init_module finit_module delete_module
    kexec_load kexec_file_load clone""".split()
EXEC = ["execve", "execveat"]
KEPT = 1 << 1 | 1 << 2 | 1 << 3 | 1 << 10  # CAP_DAC_OVERRIDE, CAP_DAC_READ_SEARCH, CAP_FOWNER, CAP_NET_BIND_SERVICE
HAS_MDWE = tuple(map(int, re.findall(r"\d+", os.uname().release)[:2])) >= (6, 3)
STEPS = {"no_new_privs", "capabilities", "no_dumps", "seccomp", "no_exec"} | ({"no_writable_code"} if HAS_MDWE else set())
only_root = needs.mark(needs.root)

# Each thread logs the errors of the calls. Their arguments are invalid, so a permitted call does nothing either.
# REFUSE names a call that an outer filter denies, as that of a container might.
PROBE = r"""
#include <dlfcn.h>
#include <errno.h>
#include <pthread.h>
#include <seccomp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>

#define TRY(name) end += sprintf(end, " " #name "=%d", syscall(SYS_##name, -1L, -1L, -1L, -1L, -1L, -1L) < 0 ? errno : 0);

static void probe(void) {
    char line[2048], *end = line;
    void *code = mmap(NULL, 1, PROT_WRITE | PROT_EXEC, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    CALLS
    dprintf(2, "msg=probe thread=%d writable_code=%d dumpable=%d%s\n", gettid(), code != MAP_FAILED,
            prctl(PR_GET_DUMPABLE), line);
}

struct start { void *(*run)(void *), *context; };

static void *probe_and_run(void *start) {
    probe();
    return ((struct start *)start)->run(((struct start *)start)->context);
}

int pthread_create(pthread_t *thread, const pthread_attr_t *attributes, void *(*run)(void *), void *context) {
    struct start *start = malloc(sizeof *start);
    *start = (struct start){run, context};
    probe();
    return ((typeof(pthread_create) *)dlsym(RTLD_NEXT, "pthread_create"))(thread, attributes, probe_and_run, start);
}

__attribute__((constructor)) static void refuse(void) {
    if (!getenv("REFUSE") || strcmp(program_invocation_short_name, "heraldd") != 0) return;
    scmp_filter_ctx filter = seccomp_init(SCMP_ACT_ALLOW);
    int call = seccomp_syscall_resolve_name(getenv("REFUSE"));
    if (seccomp_rule_add(filter, SCMP_ACT_ERRNO(ENOSYS), call, 0) || seccomp_load(filter)) abort();
}
""".replace("CALLS", " ".join(f"TRY({name})" for name in [*DENIED, *EXEC, "clone3"]))


@pytest.fixture(scope="module")
def probe(tmp_path_factory):
    return preload(tmp_path_factory.mktemp("probe"), PROBE, "-lseccomp")


@pytest.fixture
def confined(start, plain, monkeypatch):
    """Starts a server without sanitizers, and with the default of `confine`."""
    monkeypatch.setenv("HERALDD", str(plain / "heraldd"))
    return lambda under=(), core=0, **options: start(under=["env", "-u", "HERALD_CONFINE", "prlimit", f"--core={core}", *under],
                                                     **{"cluster": None, **options})


def active(server):
    return set(server.wait_log(msg="confined").fields["active"].split(","))


def results(server):
    """Returns what the probe has found in each thread."""
    lines = [server.wait_log(f"thread={thread} ", msg="probe") for thread in threads(server)]
    return [{key: int(value) for key, value in line.fields.items() if key != "msg"} for line in lines]


def status(pid, field):
    return int(re.search(rf"{field}:\s+(\w+)", Path(f"/proc/{pid}/status").read_text())[1], 16)


def test_every_thread_is_confined_by_default(confined, probe):
    server = confined(env=probe)
    assert active(server) == STEPS
    assert server.lets_in(*server.register())
    for found in results(server):
        assert [name for name in DENIED + EXEC if found[name] != errno.EPERM] == []
        assert (found["clone3"], found["dumpable"], found["writable_code"]) == (errno.ENOSYS, 0, not HAS_MDWE)
        assert status(found["thread"], "NoNewPrivs") == 1
        assert status(found["thread"], "CapPrm") == status("self", "CapPrm") & KEPT
    assert server.count_log("level=warn", msg="running as root") == (os.geteuid() == 0)


def test_confine_no_leaves_the_process_as_it_was(confined, probe):
    server = confined(env=probe, confine="no")
    assert server.wait_log(msg="not confined").fields["why"] == "confine = no"
    found = results(server)[0]
    assert (found["execve"], found["dumpable"], found["writable_code"]) == (errno.EFAULT, 1, 1)
    for field in "NoNewPrivs", "CapPrm", "Seccomp_filters":
        assert status(server.process.pid, field) == status("self", field)


def test_a_server_stays_dumpable_if_core_files_are_allowed(confined, probe):
    server = confined(env=probe, core=1024)
    assert active(server) == STEPS - {"no_dumps"} and results(server)[0]["dumpable"] == 1


@pytest.mark.parametrize("call, remaining", [("prctl", {"capabilities"}), ("seccomp", STEPS),
                                             pytest.param("capset", STEPS - {"capabilities"}, marks=only_root)])
def test_a_refused_step_is_logged_and_does_not_prevent_the_start(confined, probe, call, remaining):
    server = confined(env={**probe, "REFUSE": call})
    assert active(server) == remaining
    for step in STEPS - remaining:
        assert f"{step}: Function not implemented" in server.wait_log(msg="confined").fields["inactive"]
    assert server.lets_in(*server.register())
    # If root keeps its capabilities, only the filter can cause these errors.
    found = results(server)[0]
    assert all(found[name] == errno.EPERM for name in DENIED + EXEC) == ("seccomp" in remaining)


def test_a_single_server_becomes_a_node_whose_etcd_is_confined_too(confined):
    single = confined()
    account = single.register()
    single.stop()
    node = confined(data=single.directory, **membership())
    assert active(node) == STEPS - {"no_exec"} and node.lets_in(*account)
    [etcd] = node.children()
    assert status(etcd, "Seccomp_filters") == status("self", "Seccomp_filters") + 1
    assert status(etcd, "CapPrm") & ~KEPT == 0
    with open(os.pidfd_open(etcd), "rb") as end:
        node.kill()
        ended = select.poll()
        ended.register(end)
        assert ended.poll(Deadline().left() * 1000), "etcd has outlived its node"
    # Now only the data directory shows that the server is a node.
    assert confined(data=single.directory, etcd=membership()["etcd"]).children()


@only_root
def test_root_can_still_use_the_files_of_other_users(confined):
    server = confined(tls="auto")
    account = server.register()
    server.kill()
    for path in server.directory, *server.directory.iterdir():
        if path.name != "state.db":
            shutil.chown(path, "nobody")
    assert confined(data=server.directory, tls="auto").lets_in(*account)


def test_the_server_of_an_ordinary_user_can_still_inspect_itself(confined, plain):
    needs.other_user(plain / "heraldd")
    with tempfile.TemporaryDirectory() as data:
        shutil.chown(data, 65534)
        as_nobody = ["setpriv", "--reuid=65534", "--regid=65534", "--clear-groups"]
        server = confined(data=data, under=as_nobody)
        assert active(server) == STEPS and server.count_log(msg="running as root") == 0
        assert "shard 1" in threads(server).values()
        with Http(server) as http:
            metrics = http.get("/metrics").body.decode()
        assert re.search(r"\nprocess_open_fds [1-9]", metrics) and re.search(r"\nprocess_resident_memory_bytes [1-9]", metrics)
        Path(data, "state.db").unlink()
        rescue = rf"cp (/proc/{server.process.pid}/fd/\d+) state.db"
        descriptor = re.search(rescue, server.wait_log(rescue).text)[1]
        assert subprocess.check_output([*as_nobody, "head", "-c6", descriptor]) == b"SQLite"
        server.stop()

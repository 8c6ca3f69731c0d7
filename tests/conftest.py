"""Fixtures for the black-box tests: servers that are always stopped and always asked whether they were well.

    start(...)     a new server for this test, with the flags given     (herald_harness/server.py)
    shared         one server for all tests of a module that only need some server
    client         an unauthenticated connection to the shared server
    parent()       a listening peer that a heraldd can be told to connect to
    plain          the folder of a build without sanitizers

The binary: $HERALDD, or build/heraldd. Deadlines: 10 s, 30 s with a test build, or $HERALD_DEADLINE."""

import contextlib
import faulthandler
import fcntl
import gc
import os
import resource
import sys
from pathlib import Path

import pytest

# pytest needs 9 s to rewrite the assertions of all system tests, so its workers share the result through this cache.
sys.pycache_prefix, sys.dont_write_bytecode = str(Path(__file__).resolve().parents[1] / "build-test" / "pycache"), False
pytest.register_assert_rewrite("herald_harness")
gc.set_threshold(100_000)  # Frequent garbage collection takes a fifth of the time that a worker needs to load the tests.

from herald_harness import Parent, Peer, Server, built, empty_database, long_share, needs, priority  # noqa: E402
from herald_harness.browser import Driver  # noqa: E402
from herald_harness.clock import patience, set_patience  # noqa: E402
from herald_harness.server import EMULATOR, MEMBER, ROOT, binary, is_sanitized  # noqa: E402

CHEAP_HASH = binary().parent / "tests" / "cheap_hash.so"
IS_TEST_BUILD = CHEAP_HASH.exists()  # A release build is tested without shortcuts.
STDERR = pytest.StashKey()  # a descriptor that pytest does not capture


def pytest_configure(config):
    config.stash[STDERR] = os.dup(2)
    set_patience(30.0 if IS_TEST_BUILD else 10.0)
    if IS_TEST_BUILD:
        Server.cheap_hash = CHEAP_HASH
    if IS_TEST_BUILD and not MEMBER:
        Server.prepare_data = empty_database.prepare
    resources = contextlib.ExitStack()
    config.add_cleanup(resources.close)
    resources.enter_context(Driver.sharing())
    if hasattr(config, "workerinput"):
        Server.same_priority = config.workerinput["same_priority"]
    elif not EMULATOR:
        Server.same_priority = resources.enter_context(priority.compiled_library())
    soft, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
    if soft != hard:
        resource.setrlimit(resource.RLIMIT_NOFILE, (hard, hard))


@pytest.hookimpl(optionalhook=True)
def pytest_configure_node(node):
    node.workerinput["same_priority"] = Server.same_priority


@pytest.hookimpl(wrapper=True)
def pytest_make_collect_report(collector):
    """Lets one worker at a time import a test file, so that the other workers find it in the cache."""
    if not isinstance(collector, pytest.Module):
        return (yield)
    with open(collector.path, "rb") as file:
        with contextlib.suppress(OSError):  # NFS refuses this lock, which only saves time.
            fcntl.flock(file, fcntl.LOCK_EX)
        return (yield)


def pytest_collection_finish():
    gc.freeze()  # The collected tests live until the end, so garbage collection need not visit them.


# The timeouts in seconds of tests that need more than the default in setup.cfg, by marker or folder.
LONGER_TIMEOUTS = {"long": 1200, "packaging": 2400, "soak": 7200}
TIMEOUT = pytest.StashKey()


def pytest_collection_modifyitems(config, items):
    items[:] = filter(long_share.includes, items)
    if config.getoption("timeout") is not None:
        return
    for item in items:
        names = {item.path.parent.name, *(mark.name for mark in item.iter_markers())}
        limits = [seconds for name, seconds in LONGER_TIMEOUTS.items() if name in names]
        if limits and "timeout" not in names:
            item.add_marker(pytest.mark.timeout(max(limits)))


@pytest.hookimpl(tryfirst=True, optionalhook=True)
def pytest_timeout_set_timer(item, settings):
    """Also ends the worker if the timeout's signal has no effect, as in a deadlock in C. pytest-xdist then replaces it."""
    item.stash[TIMEOUT] = settings
    if hasattr(item.config, "workerinput"):  # Without workers, this would end the whole run, or a debugging session.
        faulthandler.dump_traceback_later(settings.timeout + patience(), file=item.config.stash[STDERR], exit=True)


@pytest.hookimpl(tryfirst=True, optionalhook=True)
def pytest_timeout_cancel_timer():
    faulthandler.cancel_dump_traceback_later()


# The tests in these folders use clients without accounts, or compare with releases that were open.
OPEN_FOLDERS = {"conformance", "federation", "stream", "cluster", "upgrades", "soak"}


@pytest.hookimpl(tryfirst=True)
def pytest_runtest_setup(item):
    long_share.skip_if_late(item)
    os.environ.pop("HERALD_OPEN", None)
    if item.get_closest_marker("open") or item.path.parent.name in OPEN_FOLDERS:
        os.environ["HERALD_OPEN"] = "yes"
    if item.get_closest_marker("sanitize"):
        needs.program("clang")


@pytest.hookimpl(tryfirst=True)
def pytest_runtest_teardown(item):
    """Restarts the timer. pytest-timeout cancels it when a test fails, so the fixtures could then hang without a limit."""
    if TIMEOUT in item.stash:
        item.config.hook.pytest_timeout_set_timer(item=item, settings=item.stash[TIMEOUT])


# With these arguments of Server, it matters that the server creates its own database.
FIRST_START_OPTIONS = {"cluster", "join", "join_file"}


class Fleet:
    """The servers of one test."""

    def __init__(self, tmp_path):
        self.tmp_path = tmp_path
        self.servers = []
        self.others = []

    def __call__(self, *words, parent=None, data=None, **options):
        """Starts a server. parent: the server, or the servers in order of preference, to connect to.
        data: its data directory, in which it then creates its own database, unless first_start=False is given."""
        if parent is not None:
            parents = parent if isinstance(parent, (list, tuple)) else [parent]
            options.setdefault("connect", [one if isinstance(one, str) else one.address for one in parents])
            if "secret" not in options and not isinstance(parents[0], (str, Parent)):
                options["secret"] = parents[0].secret
        options.setdefault("first_start", bool(data or options.keys() & FIRST_START_OPTIONS))
        return self.add(Server(data or self.tmp_path / f"data{len(self.servers) + 1}", *words, **options))

    def add(self, server):
        self.servers.append(server)
        return server

    def restart(self, server, *words, **options):
        return self.add(server.restart(*words, **options))

    def keep(self, thing):
        """Something with a close() that must not outlive the test."""
        self.others.append(thing)
        return thing

    def finish(self):
        for thing in self.others:
            thing.close()
        problems = []
        for server in reversed(self.servers):
            try:
                server.finish()
            except AssertionError as error:
                problems.append(str(error))
        assert not problems, "\n\n".join(problems)


@pytest.fixture
def start(tmp_path):
    fleet = Fleet(tmp_path)
    yield fleet
    fleet.finish()


@pytest.fixture
def parent(start):
    """Makes listening peers."""
    return lambda *args, **kwargs: start.keep(Parent(*args, **kwargs))


@pytest.fixture
def dial(start):
    """Makes child peers: dial(server, announce=0). The server has taken them for a link when this returns."""
    def make(server, *args, **kwargs):
        mark = server.log_length()
        peer = start.keep(Peer.dial(server, *args, **kwargs))
        server.wait_log(msg="link up", after=mark)
        return peer
    return make


@pytest.fixture
def plain():
    """The folder of a build without sanitizers: that of the heraldd under test, or the one of stage `gcc`."""
    for folder in (built("src", "client").parents[1], ROOT / "build-gcc"):
        if (folder / "src" / "client" / "libherald.a").exists() and not is_sanitized(folder / "heraldd"):
            return folder
    return pytest.skip("needs a build without sanitizers")


@pytest.fixture(scope="module")
def access():
    """A module's server requests this fixture, so that the tests with their own marker `open` get another server."""


def pytest_generate_tests(metafunc):
    if "access" in metafunc.fixturenames and any(mark.name == "open" for mark in metafunc.definition.own_markers):
        metafunc.parametrize("access", ["open"], indirect=True, scope="module")


@pytest.fixture(scope="module")
def shared_server(tmp_path_factory, access):
    server = Server(tmp_path_factory.mktemp("shared") / "data")
    yield server
    server.finish()


@pytest.fixture
def shared(shared_server):
    assert shared_server.running(), "the shared server died in an earlier test; its log ends:\n" + \
        "\n".join(line.text for line in shared_server.log[-60:])
    before = len(shared_server._clients)
    yield shared_server
    for client in shared_server._clients[before:]:
        client.close()
    del shared_server._clients[before:]


@pytest.fixture
def client(shared):
    return shared.client()

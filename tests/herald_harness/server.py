"""A heraldd process: started, listened to, measured, stopped, and asked afterwards whether it was well.

    Popen ──stderr──► a thread ──► `log` (every line) ──► wait_log, wait_exit

A server that dies unasked, writes a sanitizer's report or logs a secret fails the test that uses it."""

import contextlib
import fcntl
import functools
import json
import os
import random
import re
import resource
import select
import signal
import socket
import subprocess
import threading
from pathlib import Path

import pytest

from . import data_names, needs
from .clock import Deadline, eventually
from .connection import Client
from .freezer import halt
from .http import Http, local_token
from .names import SECRET_MARK, new_name, new_secret
from .veil import Veil

ROOT = Path(__file__).resolve().parents[2]
REPORTS = re.compile(r"ERROR: (Address|Leak|Thread|Memory)Sanitizer|WARNING: ThreadSanitizer|runtime error:|"
                     r"AddressSanitizer:DEADLYSIGNAL|[Aa]ssertion .* failed|stack smashing|buffer overflow detected")
FIELD = re.compile(r'([A-Za-z_][\w.-]*)=("(?:[^"\\]|\\.)*"|\S*)')
PIPE_SIZE = 1 << 20  # of a server's log

# So that tests are not limited by what protects a public server. Each test sets what it is about.
RELAXED = {
    "registers_per_minute": 0,
    "publish_limit": 0,
    "login_failures": 100000,
    "connections_per_address": 10000,
    "max_connections": 10000,
    "first_message_timeout": "60s",
    "hash_queue": 1000,
    "announce_interval": "500ms",
    "drain_timeout": "1s",
    "shards": 2,
    "backup_dir": "",
    "log_level": "debug",
}


def binary():
    """The heraldd under test: $HERALDD, or build/heraldd."""
    path = Path(os.environ.get("HERALDD", "build/heraldd"))
    return path if path.is_absolute() else ROOT / path


# With HERALD_VEILED every server speaks TLS, and so does every client: the same tests, another transport.
VEILED = bool(os.environ.get("HERALD_VEILED"))
# With HERALD_MEMBER every server is a member of a cluster: the same tests, another way for a change to become durable.
MEMBER = bool(os.environ.get("HERALD_MEMBER"))
# HERALD_EMULATOR is the command that runs a heraldd of another architecture.
EMULATOR = os.environ.get("HERALD_EMULATOR", "").split()


def is_sanitized(path=None):
    return _has_address_sanitizer(path or binary())


@functools.cache
def _has_address_sanitizer(program):
    try:
        return b"__asan_init" in program.read_bytes()
    except OSError:
        return False


_reserved = {}  # port: a name in the kernel that no other process of tests can have meanwhile


def _reserve(port):
    mark = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
    try:
        mark.bind(f"\0herald-tests-port-{port}")
    except OSError:
        mark.close()
        return False
    _reserved[port] = mark
    return True


def _is_free(port):
    with socket.socket() as sock:
        sock.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        try:
            sock.bind(("127.0.0.1", port))
        except OSError:
            return False
    return True


def reserve_port():
    """A port free just now, for a server that must be known before it is started, and that stays its own while it is
    away; so does the next one, where it answers HTTP. Not of those that the system gives to whoever connects: one of
    these could be taken by then."""
    least = int(Path("/proc/sys/net/ipv4/ip_local_port_range").read_text().split()[0])
    first, end = (10240, least) if least > 12000 else (61000, 65535)
    while True:
        port = random.SystemRandom().randrange(first, end - 1, 2)
        if port not in _reserved and _is_free(port) and _is_free(port + 1) and _reserve(port):
            return port


def outside():
    """An address of this machine that is not loopback, or the test is skipped."""
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as sock:
        try:
            sock.connect(("192.0.2.1", 9))
        except OSError:
            pytest.skip("this machine has no address but loopback")
        address = sock.getsockname()[0]
    if address.startswith("127."):
        pytest.skip("this machine has no address but loopback")
    return address


def environment(changes=None):
    env = dict(os.environ)
    env.pop("HERALD_ETCD", None)  # an option of heraldd's; those that need an etcd are told of it by a flag
    env.setdefault("ASAN_OPTIONS", "quarantine_size_mb=16:detect_stack_use_after_return=0")
    env.setdefault("UBSAN_OPTIONS", "print_stacktrace=1:halt_on_error=1")
    env |= changes or {}
    if Server.same_priority:
        env["LD_PRELOAD"] = f"{env.get('LD_PRELOAD', '')} {Server.same_priority}"
    return env


def arguments(options):
    """{"lock_window": "1s", "connect": [a, b], "check": True} as command-line words; None is left out."""
    words = []
    for name, value in options.items():
        flag = "--" + name.replace("_", "-")
        for one in value if isinstance(value, (list, tuple)) else [value]:
            if one is True:
                words.append(flag)
            elif one is not None and one is not False:
                words += [flag, str(one)]
    return words


def run(*words, seconds=None, under=(), **options):
    """Runs heraldd to its end: a CompletedProcess with text stdout and stderr. under: as of Server."""
    command = [*map(str, under), *EMULATOR, str(binary()), *map(str, words), *arguments(options)]
    done = subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, text=True, env=environment(),
                          errors="backslashreplace", timeout=Deadline(seconds).seconds, check=False)
    assert not REPORTS.search(done.stderr), done.stderr
    return done


def version():
    """Returns the version number of the heraldd under test."""
    return run("--version").stdout.split()[1]


def reserve_ports(count):
    """A port with the others after it, so many in all."""
    while True:
        taken = [port := reserve_port()]
        for other in range(port + 2, port + count, 2):
            if not (_is_free(other) and _is_free(other + 1) and _reserve(other)):
                break
            taken.append(other)
        else:
            return port
        for other in taken:  # A long range needs many attempts, which would otherwise use up all ports.
            _reserved.pop(other).close()


def membership():
    """What makes a server the first member of a cluster. The two ports after the members' are etcd's."""
    return {"cluster": f"127.0.0.1:{reserve_ports(3)}", "etcd": needs.etcd()}


class LogLine:
    """A line of the log and its key=value fields (or JSON members)."""

    def __init__(self, text):
        self.text = text
        self.fields = {}
        if text.startswith("{"):
            try:
                self.fields = json.loads(text)
            except ValueError:
                pass
        else:
            for key, value in FIELD.findall(text):
                if value.startswith('"'):
                    value = value[1:-1].replace('\\"', '"').replace("\\\\", "\\")
                self.fields.setdefault(key, value)

    @property
    def msg(self):
        return str(self.fields.get("msg", ""))


class Server:
    cheap_hash = None  # The library that makes password hashes cheap (cheap_hash.c). Only pytest sets it.
    same_priority = ""  # The library of priority.py. Only pytest sets it.
    prepare_data = None  # The function that gives a new server its database (empty_database.py). Only pytest sets it.

    def __init__(self, directory, *words, listen="127.0.0.1:0", secret="", plain=False, under=(), env=None,
                 real_hashing=False, waits=True, program=None, first_start=False, **options):
        """Starts heraldd with its data in `directory` and waits until it listens.

        words: further arguments as they are. options: flags by name (arguments()). secret: "" makes one, None
        gives none. plain: only `words` and `options`, no defaults of ours. under: a command that execs what follows
        it. env: variables more. real_hashing: the test depends on the real cost of a password hash.
        waits: False returns at once, for tests of the startup itself. program: another build of heraldd.
        first_start: the server must create its database itself, as it also does with `plain` or `program`."""
        self.directory = Path(directory)
        if Server.prepare_data and not (first_start or plain or program or self.directory.exists()):
            Server.prepare_data(self.directory)
        self.secret = new_secret() if secret == "" else secret
        merged = dict(options) if plain else \
            {"data": self.directory, "listen": listen, "secret": self.secret, **RELAXED,
             **({"tls": "auto"} if VEILED else {}), **(membership() if MEMBER else {}), **options}
        self.command = [*map(str, under), *EMULATOR, str(program or binary()), *map(str, words), *arguments(merged)]
        self._entries = None if plain or program else data_names.entries(self.directory)
        self._created = set()  # the names that appeared in the data directory while the server ran
        self.log = []
        self.port = None
        self._changed = threading.Condition()
        self._heeded = threading.Event()  # cleared: nobody reads the log
        self._heeded.set()
        self._ended = False
        self._expected_end = False
        self._clients = []
        assert binary().exists(), f"no heraldd at {binary()}: build it, or set HERALDD"
        env = environment(env)
        if not needs.has_capability("CAP_SYS_PTRACE"):  # Without it, tests cannot trace a confined server or read its /proc.
            env.setdefault("HERALD_CONFINE", "no")
        if self.cheap_hash and not real_hashing:
            # LD_PRELOAD cannot hold a path with a space, but LD_LIBRARY_PATH can.
            env["LD_PRELOAD"] = f"{self.cheap_hash.name} {env.get('LD_PRELOAD', '')}"
            env["LD_LIBRARY_PATH"] = ":".join(filter(None, [str(self.cheap_hash.parent), env.get("LD_LIBRARY_PATH")]))
        self.process = subprocess.Popen(self.command, stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL,
                                        stderr=subprocess.PIPE, env=env)
        self._unended = b""  # the beginning of a line
        os.set_blocking(self.process.stderr.fileno(), False)
        with contextlib.suppress(OSError):  # a line that does not fit is dropped: room for when we get no processor
            fcntl.fcntl(self.process.stderr, fcntl.F_SETPIPE_SZ, PIPE_SIZE)
        self._reader = threading.Thread(target=self._read, daemon=True)
        self._reader.start()
        try:
            if waits:
                self.await_listening()
        except BaseException:  # This includes the test's timeout and Ctrl-C.
            self.kill()  # nobody else knows of it
            raise

    # --- the log --------------------------------------------------------------------------------------------
    def _take(self):
        """With `_changed`: all that the server has written by now is in `log`. False: it has closed its log."""
        if self.process.stderr.closed or not self._heeded.is_set():
            return not self.process.stderr.closed
        try:
            more = os.read(self.process.stderr.fileno(), PIPE_SIZE)
        except BlockingIOError:
            return True
        *lines, self._unended = (self._unended + more).split(b"\n")
        if not more and self._unended:
            lines, self._unended = [self._unended], b""
        self.log += [LogLine(raw.decode("utf-8", "backslashreplace")) for raw in lines]
        self._changed.notify_all()
        return bool(more)

    def _read(self):
        readable, goes_on = select.poll(), True
        readable.register(self.process.stderr, select.POLLIN)
        while goes_on:
            readable.poll()
            self._heeded.wait()
            with self._changed:
                goes_on = self._take()
        self.process.wait()
        if self._entries is not None:
            self._created = data_names.entries(self.directory) - self._entries
        with self._changed:
            self._ended = True
            self._changed.notify_all()

    def await_listening(self):
        line = self.wait_log(msg="listening")
        address = line.fields.get("address", "")
        assert ":" in address, f"no address in: {line.text}"
        self.host, port = address.rsplit(":", 1)
        self.port = int(port)

    def _matches(self, pattern, msg, after):
        found = []
        for line in self.log[after:]:
            if msg is not None and line.msg != msg:
                continue
            if pattern is None or re.search(pattern, line.text):
                found.append(line)
        return found

    def wait_log(self, pattern=None, msg=None, count=1, after=0, seconds=None):
        """Waits for the `count`-th line (of those after index `after`) whose text matches `pattern` and whose
        msg is `msg`. Returns it."""
        deadline = Deadline(seconds)
        with self._changed:
            while True:
                found = self._matches(pattern, msg, after)
                if len(found) >= count:
                    return found[count - 1]
                what = f"log line {pattern or ''} {msg or ''} (×{count})"
                assert not self._ended, self._story(f"ended before it wrote a {what}")
                assert not deadline.passed(), self._story(f"no {what} within {deadline.seconds:g} s")
                self._changed.wait(deadline.left())

    def count_log(self, pattern=None, msg=None, after=0):
        with self._changed:
            self._take()
            return len(self._matches(pattern, msg, after))

    def reconfigure(self, file, text):
        """Replaces the contents of the configuration file, and waits until the server has reloaded it."""
        mark = self.log_length()
        file.write_text(text)
        self.signal(signal.SIGHUP)
        self.wait_log(msg="configuration reloaded", after=mark)

    def log_text(self):
        with self._changed:
            self._take()
            return "\n".join(line.text for line in self.log)

    def log_length(self):
        """A mark for `after`."""
        with self._changed:
            self._take()
            return len(self.log)

    def ignore_log(self):
        """From now on nobody reads it, and soon nothing fits into the pipe any more; until heed_log()."""
        with self._changed:
            self._take()
            fcntl.fcntl(self.process.stderr, fcntl.F_SETPIPE_SZ, 4096)
            self._heeded.clear()

    def heed_log(self):
        self._heeded.set()

    def links(self):
        """Links that are up, by the log."""
        return self.count_log(msg="link up") - self.count_log(msg="link down")

    def wait_links(self, count):
        eventually(lambda: self.links() == count, self._story(f"{count} links, now {self.links()}"))

    def _story(self, what):
        tail = "\n    ".join(line.text for line in self.log[-30:])
        return f"heraldd (pid {self.process.pid}) {what}; the end of its log:\n    {tail}"

    @functools.cached_property
    def http_port(self):
        """Where its HTTP API is."""
        return int(self.wait_log(msg="listening for HTTP").fields["address"].rsplit(":", 1)[1])

    @functools.cached_property
    def is_private(self):
        return self.count_log(msg="this server is private") > 0

    # --- connecting -----------------------------------------------------------------------------------------
    @property
    def address(self):
        return f"127.0.0.1:{self.port}"

    def connect(self, source=None, seconds=None):
        """A bare TCP connection. source: the address to come from, such as 127.0.0.2."""
        host = self.host if self.host.startswith("10.") else "127.0.0.1"  # a machine of network.py has an address of its own
        return socket.create_connection((host, self.port), Deadline(seconds).seconds,
                                        source_address=(source, 0) if source else None)

    def client(self, source=None, name=None, veil=None):
        """veil: a Veil's arguments, of a client that speaks TLS."""
        sock = self.connect(source)
        veil = {} if veil is None and VEILED else veil
        if veil is not None:
            sock = Veil(sock, **veil)
        client = Client(sock, name or f"client {len(self._clients) + 1} of :{self.port}")
        self._clients.append(client)
        return client

    def anonymous(self):
        """A client logged in as anonymous."""
        return self.client().login()

    def register(self, stem="user", name=None, secret=None):
        """A new account: (name, secret). It registers itself on an open server, and an admin creates it on a private one."""
        name, secret = name or new_name(stem), secret or new_secret()
        if self.is_private:
            with Http(self, host=self.host if self.host.startswith("10.") else "127.0.0.1") as http:
                assert http.post("/v1/identities", {"login": name, "password": secret}, token=local_token(self)).status == 201
            return name, secret
        client = self.client().register(name, secret)
        client.close()
        return name, secret

    def answer_to(self, command, name, secret):
        """REGISTER or LOGIN over a connection of its own: what came back, a success or a failure."""
        client = self.client()
        client.send({"command": command, "username": name, "secret": secret})
        answer = client.expect((f"{command}_SUCCESS", f"{command}_FAILED"))
        client.close()
        return answer

    def registers(self, name, secret):
        """Whether it does, this time."""
        return self.answer_to("REGISTER", name, secret)["command"] == "REGISTER_SUCCESS"

    def lets_in(self, name, secret):
        return self.answer_to("LOGIN", name, secret)["command"] == "LOGIN_SUCCESS"

    def leave_descriptors(self, count):
        """From now on it can open only about `count` descriptors more."""
        highest = max(int(entry.name) for entry in Path(f"/proc/{self.process.pid}/fd").iterdir())
        resource.prlimit(self.process.pid, resource.RLIMIT_NOFILE, (highest + 1 + count,) * 2)

    # --- measuring ------------------------------------------------------------------------------------------
    def rss(self):
        """Resident memory in bytes."""
        text = Path(f"/proc/{self.process.pid}/status").read_text()
        return int(re.search(r"VmRSS:\s+(\d+) kB", text).group(1)) * 1024

    def peak_rss(self):
        """The most memory it has ever had resident, in bytes."""
        text = Path(f"/proc/{self.process.pid}/status").read_text()
        return int(re.search(r"VmHWM:\s+(\d+) kB", text).group(1)) * 1024

    def cpu(self):
        """Seconds of CPU used by the threads it has now."""
        return sum(int(text.split()[0]) for text in self.read_threads("schedstat")) / 1e9

    def read_threads(self, name):
        """Yields this file of /proc for each thread. A thread can end after it was listed."""
        for task in Path(f"/proc/{self.process.pid}/task").iterdir():
            with contextlib.suppress(FileNotFoundError, ProcessLookupError):
                yield (task / name).read_text()

    def descriptors(self):
        """How many it has open."""
        return len(os.listdir(f"/proc/{self.process.pid}/fd"))

    def children(self):
        """Returns the IDs of the server's child processes, such as its etcd."""
        return [int(child) for text in self.read_threads("children") for child in text.split()]

    def on_disk(self, name):
        """True when `name` stands in a file of the data directory: its account is durable."""
        for path in self.directory.rglob("*"):
            if path.is_file() and name.encode() in path.read_bytes():
                return True
        return False

    # --- ending ---------------------------------------------------------------------------------------------
    def signal(self, number):
        self.process.send_signal(number)

    def halt(self):
        """None of its threads runs, until SIGCONT."""
        halt(self.process.pid)

    def running(self):
        return self.process.poll() is None

    def wait_exit(self, seconds=None):
        """Waits for its end, whatever the status, which is returned. Its log is complete then."""
        self._expected_end = True
        deadline = Deadline(seconds)
        self._reader.join(deadline.left())
        assert not self._reader.is_alive(), self._story(f"did not end within {deadline.seconds:g} s")
        return self.process.returncode

    def stop(self, seconds=None):
        """SIGTERM; it must end with status 0."""
        self.signal(signal.SIGTERM)
        status = self.wait_exit(seconds)
        assert status == 0, self._story(f"ended with status {status} after SIGTERM")

    def kill(self):
        """SIGKILL, as a crash or a power cut would."""
        self._expected_end = True
        self.process.kill()
        self.process.wait()
        self._reader.join(5)

    def restart(self, *words, **options):
        """A new Server with the same data and secret."""
        return Server(self.directory, *words, secret=self.secret, first_start=True, **options)

    def finish(self):
        """Ends it if it runs, frees everything, and fails if it was not well."""
        self.heed_log()
        for client in self._clients:
            client.close()
        problem = None
        try:
            if self.running():
                self.stop()
            elif not self._expected_end:
                self._reader.join(5)
                problem = f"died unexpectedly with status {self.process.returncode}"
        except AssertionError as error:
            problem = str(error)
        finally:
            if self.running():
                self.process.kill()
                self.process.wait()
            self._reader.join(5)
            self.process.stderr.close()
        self.check_log()
        assert problem is None, self._story(problem)
        data_names.check(self._created, binary())

    def check_log(self):
        """No sanitizer's report and no secret may be in the log."""
        for line in self.log:
            assert not REPORTS.search(line.text), self._whole_story(line)
            if line.text.startswith("server secret: "):
                continue
            assert SECRET_MARK not in line.text, f"a secret in the log: {line.text}"

    def _whole_story(self, line):
        at = self.log.index(line)
        return "\n".join(one.text for one in self.log[at:at + 60])

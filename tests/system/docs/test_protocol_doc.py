"""Checks docs/reference/client-protocol.md, docs/reference/server-protocol.md and docs/cluster/federation.md against the program and its source.

Each capture (example exchange) is replayed: the test sends the lines to heraldd, and the responses must match exactly.

    <!-- capture: NAME option=value -->
    ```text
    alice   ──► {"command":"LOGIN", ...}      sent to heraldd; a new or closed connection connects first
    alice   ◄── {"command":"LOGIN_SUCCESS"}   the next line from heraldd
    alice   ◄── (closed)                      heraldd closes the connection
    alice   ──► (closes)                      alice closes the connection
            (a second passes)                 a remark for the reader
    ```

`parent` is a server that heraldd is configured to connect to. 3780 stands for the port of the server under test, and
<server secret> for its secret. Other words in <> stand for generated values, which must be the same at each use.
Inside a string, ... matches any text. Announcements that a capture omits may arrive between its lines. No other line
may arrive during the capture or after its end."""

import dataclasses
import json
import os
import re
import shlex
import subprocess
from pathlib import Path

import pytest
from herald_harness import Connection, Deadline, binary, run
from herald_harness.connection import TO_CLIENT
from herald_harness.server import ROOT

pytestmark = pytest.mark.open
PAGES = {name: (ROOT / "docs" / "reference" / name).read_text() for name in ("client-protocol.md", "server-protocol.md")}
CLIENT, SERVER = PAGES.values()
PROTOCOL = CLIENT + SERVER
MESSAGE_H = "".join((ROOT / "src" / "wire" / name).read_text() for name in ("message.h", "activity.h", "room.h"))
MESSAGE_C = (ROOT / "src" / "wire" / "message.c").read_text()
WRITERS = "".join((ROOT / "src" / "wire" / name).read_text() for name in ("message_write.c", "activity.c", "room.c"))
STEP = re.compile(r"^(\w+) +(──►|◄──) (.*)$")
PLACEHOLDER = re.compile(r"<([a-z ]+)>")


# --- captures ---------------------------------------------------------------------------------------------------


# Captures for the rules that client-protocol.md gives in "Errors and closing" and in its table of states.
REFUSALS = r"""
<!-- capture: wrong-messages -->
```text
a   ──► {"command":"LOGIN"}
a   ◄── {"command":"INVALID_MESSAGE","info":"...username...missing..."}
a   ◄── (closed)
b   ──► {"command":"LOGIN","username":7}
b   ◄── {"command":"INVALID_MESSAGE","info":"...username...string..."}
b   ◄── (closed)
c   ──► {"command":"LOGOUT","c\u006fmmand":"LOGIN"}
        (the field "command" appears twice)
c   ◄── {"command":"INVALID_MESSAGE","info":"..."}
c   ◄── (closed)
d   ──► {"command":"SHUTDOWN"}
d   ◄── {"command":"INVALID_MESSAGE","info":"unknown command"}
d   ◄── (closed)
e   ──► ["LOGOUT"]
e   ◄── {"command":"INVALID_MESSAGE","info":"...JSON object..."}
e   ◄── (closed)
```
<!-- capture: refused -->
```text
a   ──► {"command":"ACTIVITY_MESSAGE","username":"anonymous","activity":{}}
a   ◄── {"command":"AUTHENTICATION_FAIL","info":"...LOGIN..."}
a   ◄── (closed)
b   ──► {"command":"LOGIN","username":"nobody","secret":"guess"}
b   ◄── {"command":"LOGIN_FAILED","info":"..."}
b   ◄── (closed)
c   ──► {"command":"REGISTER","username":"Anonymous","secret":"s"}
c   ◄── {"command":"REGISTER_FAILED","info":"...reserved..."}
c   ◄── (closed)
d   ──► {"command":"REGISTER","username":"two words","secret":"s"}
d   ◄── {"command":"REGISTER_FAILED","info":"...space..."}
d   ◄── (closed)
e   ──► {"command":"LOGIN","username":"anonymous"}
e   ◄── {"command":"LOGIN_SUCCESS","info":"logged in as user anonymous"}
e   ──► {"command":"REGISTER","username":"eve","secret":"s"}
e   ◄── {"command":"INVALID_MESSAGE","info":"...REGISTER..."}
e   ◄── (closed)
f   ──► {"command":"LOCK_REQUEST","username":"frank","secret":"s"}
f   ◄── {"command":"INVALID_MESSAGE","info":"...LOCK_REQUEST..."}
f   ◄── (closed)
g   ──► {"command":"REGISTER","username":"grace","secret":"hopper"}
g   ◄── {"command":"REGISTER_SUCCESS","info":"register success for grace"}
g   ──► {"command":"LOGIN","username":"anonymous"}
g   ◄── {"command":"LOGIN_SUCCESS","info":"logged in as user anonymous"}
g   ──► {"command":"ACTIVITY_MESSAGE","username":"grace","secret":"hopper","activity":{}}
        (the connection is logged in as anonymous, not as grace)
g   ◄── {"command":"AUTHENTICATION_FAIL","info":"..."}
g   ◄── (closed)
```
"""


@dataclasses.dataclass
class Capture:
    name: str
    options: dict
    steps: list  # (connection name, whether the line is sent to heraldd, line)


def captures():
    found = []
    for mark, body in re.findall(r"(?ms)^<!-- capture: (.*?) -->\n```text\n(.*?)^```$", PROTOCOL + REFUSALS):
        name, *options = mark.split()
        matches = [STEP.match(line) for line in body.splitlines() if line and not line.startswith(" ")]
        assert all(matches), f"{name}: not every line is a step"
        found.append(Capture(name, dict(option.split("=") for option in options),
                             [(match[1], match[2] == "──►", match[3]) for match in matches]))
    return found


def with_wildcards(text):
    """Returns a pattern for the text, in which ... matches any characters up to the end of the JSON string."""
    return r'(?:[^"\\]|\\.)*'.join(map(re.escape, text.split("...")))


class Replay:
    """Replays a capture against a server. `up` is the listening peer that plays `parent`."""

    def __init__(self, server, up):
        self.server = server
        self.up = up
        self.known = {"server secret": server.secret, "three tabs": "\t\t\t"}  # what placeholders stand for
        self.open = {}                                 # by name: the connection
        self.kept = {}                                 # by name: lines that arrived before they were expected
        self.links = set()                             # names of the connections that are server links
        self.round_trips = 0

    def here(self, text):
        """Substitutes this server's port and the placeholders that are already known."""
        text = re.sub(r"\b3780\b", str(self.server.port), text)
        return PLACEHOLDER.sub(lambda match: self.known.get(match[1], match[0]), text)

    def connect(self, name):
        if name in self.open:
            return
        if name == "parent":
            self.open[name] = self.up.accept_raw()
            self.links.add(name)
        else:
            self.open[name] = Connection(self.server.connect(), name)
        self.kept[name] = []

    def forget(self, name):
        self.open.pop(name).close()
        self.links.discard(name)

    def next_line(self, name, deadline):
        """Returns None if heraldd has closed the connection."""
        if self.kept[name]:
            return self.kept[name].pop(0)
        while (line := self.open[name].receive_line(deadline.left())) is not None:
            assert not deadline.passed(), f"{name}: nothing but round trips"
            if b'"username":"sync-' not in line:
                return line.decode()
        return None

    # --- steps ----------------------------------------------------------------------------------------------
    def send(self, name, text):
        self.connect(name)
        if text == "(closes)":
            self.forget(name)
            return
        text = self.here(text)
        assert not PLACEHOLDER.search(text), f"{text}: what does the placeholder stand for?"
        self.open[name].send(text.encode() + b"\n")
        if '"AUTHENTICATE"' in text:
            self.links.add(name)

    def round_trip(self, name):
        """Waits until heraldd has processed everything sent on this link."""
        self.round_trips += 1
        mark = f"sync-{self.round_trips}-{name}"
        self.open[name].send({"command": "LOCK_REQUEST", "username": mark, "secret": mark})
        deadline = Deadline()
        while True:
            line = self.open[name].receive_line(deadline.left())
            assert line is not None and not deadline.passed(), f"{name}: closed, or nothing but announcements"
            if b"LOCK_ALLOWED" in line and mark.encode() in line:
                return
            if b'"username":"sync-' not in line:
                self.kept[name].append(line.decode())

    def expect(self, name, text):
        """Reads the expected line, skipping announcements that do not match it."""
        self.connect(name)
        deadline, passed = Deadline(), []
        while True:
            line = self.next_line(name, deadline)
            if line is None and text == "(closed)":
                self.forget(name)
                return
            if line is not None and self.fits(line, text):
                return
            passed.append(str(line))
            announce = line is not None and '"command":"SERVER_ANNOUNCE"' in line
            assert announce and not deadline.passed(), \
                f"{name} expected\n    {self.here(text)}\nbut received\n    " + "\n    ".join(passed)

    def fits(self, line, text):
        parts = PLACEHOLDER.split(self.here(text))  # text, placeholder, text, ...
        pattern = "".join(r"([\w-]+)" if at % 2 else with_wildcards(part) for at, part in enumerate(parts))
        match = re.fullmatch(pattern, line)
        if match:
            self.known.update(zip(parts[1::2], match.groups()))
        return match is not None

    def nothing_more(self, name):
        """Checks that the connection is still open and has received nothing beyond the capture."""
        if name in self.links:
            self.round_trip(name)
            rest = [line for line in self.kept[name] if '"SERVER_ANNOUNCE"' not in line]
        else:
            self.open[name].send({"command": "?"})
            *rest, last = self.open[name].read_to_close() or [None]
            assert last is not None and b'"unknown command"' in last, f"{name} was closed: the capture does not say so"
        assert not rest, f"{name} received more than the capture shows: {rest}"

    def play(self, steps):
        for at, (name, to_heraldd, text) in enumerate(steps):
            if not to_heraldd:
                self.expect(name, text)
                continue
            self.send(name, text)
            awaits_answer = at + 1 < len(steps) and steps[at + 1][:2] == (name, False)
            if name in self.links and not awaits_answer:
                self.round_trip(name)
        for name in list(self.open):
            self.nothing_more(name)

    def close(self):
        for connection in self.open.values():
            connection.close()


@pytest.mark.parametrize("capture", captures(), ids=lambda capture: capture.name)
def test_a_capture_is_what_happens(start, parent, capture):
    up = parent() if any(name == "parent" for name, _, _ in capture.steps) else None
    options = {"announce_interval": "5s", **capture.options}
    server = start(parent=up, **options) if up else start(**options)
    start.keep(Replay(server, up)).play(capture.steps)
    assert capture.steps


def test_there_are_captures_and_every_block_of_exchanges_is_one():
    names = [capture.name for capture in captures()]
    assert len(names) == len(set(names)) == len(re.findall(r"(?m)^```text\n\w+ +(?:──►|◄──) ", PROTOCOL + REFUSALS)) > 2


# --- messages ---------------------------------------------------------------------------------------------------


COMMANDS = dict(re.findall(r"X\((\w+), (\w+)\)", MESSAGE_H))  # command: the side that may send it
TYPES = {"TEXT": "string", "PORT": "port", "LOAD": "load", "VERSION": "whole number", "OBJECT": "object",
         "OBJECT_OR_TEXT": "object or a string that holds one", "ORIGIN": "string", "SEQUENCE": "whole number",
         "GREETING": "object", "HINTS": "array", "RUNS": "array", "FLAG": "boolean", "NAME": "array", "MISSED": "array",
         "STORED": "whole number or false", "FILES": "array", "ATTACHED": "array", "MESSAGE_ID": "whole number"}


def section(title, text):
    """Returns the text under a heading, up to the next heading of the same or a higher level."""
    match = re.search(rf"(?ms)^(#+) {re.escape(title)}\n(.*?)(?=^##? |^\1 |\Z)", text)
    assert match, f"there is no section {title!r}"
    return match[2]


def described(command):
    """Returns {field: (type, required)} from a command's tables on both pages. `a.b` and `a[].b` are fields of `a`."""
    tables = [section(command, page) for page in PAGES.values() if f"\n### {command}\n" in page]
    assert tables, f"{command} is on neither page"
    fields = {}
    for field, *value in re.findall(r"(?m)^\| `([\w.\[\]]+)` \| ([\w ]*?) \| (yes|no|) ?\|", "".join(tables)):
        assert fields.setdefault(field, tuple(value)) == tuple(value), f"the pages disagree about {command}.{field}"
    return fields


def decoded():
    """The decoder's table: {command: {field: (type, needed)}}."""
    table = MESSAGE_C.split("FIELDS[COMMAND_COUNT]")[1].split("\n};")[0]
    rows = re.split(r"\[COMMAND_(\w+)\] = ", table)[1:]
    field = re.compile(r'\{"(\w+)",\s*[^,]+,\s*(\w+),\s*(OPTIONAL|REQUIRED|NULLABLE)\}')
    return {command: {name: (TYPES[kind], "no" if need == "OPTIONAL" else "yes")
                      for name, kind, need in field.findall(body)} for command, body in zip(rows[::2], rows[1::2])}


def written():
    """Returns what the encoders write: {function: (commands, fields)}."""
    bodies = dict(re.findall(r"(?ms)^(?:static )?\w+ (\w+)\([^{;]*\{\n(.*?)^\}", WRITERS))
    found = {}
    for name in re.findall(r"(?m)^int (message_write_\w+|room_write_\w+|activity_encode|activity_envelope)\(", MESSAGE_H):
        body = bodies[name]
        for helper in ("put_identity", "put_anew", "json_line_runs", "put_message"):
            body = body.replace(f"{helper}(", bodies[helper])
        members = re.findall(r'line, "(\w+)"', body) + re.findall(r'\\"(\w+)\\":', body)
        commands = set(re.findall(r"COMMAND_([A-Z_]+)", body))
        if name.startswith("activity"):
            commands = {"ACTIVITY_BROADCAST"}
        if name == "message_write_info":
            commands = {command for command, fields in decoded().items() if set(fields) == {"info"}}
        found[name] = (commands, set(members))
    return found


def test_the_source_is_read_rightly():
    """The following tests would prove nothing if the source were parsed wrongly."""
    assert len(COMMANDS) == MESSAGE_H.split("#define COMMANDS(X)")[1].split("enum command")[0].count("X(")
    assert set(decoded()) == set(COMMANDS) - {"LOGOUT"}
    assert decoded()["LOGIN"] == {"username": ("string", "yes"), **dict.fromkeys(("secret", "since", "rooms", "to", "with"),
                                                                                 ("string", "no"))}
    writers = written()
    assert len(writers) >= 10
    assert writers["message_write_authenticate"] == ({"AUTHENTICATE"}, {"secret", "herald", "version", "id", "resume"})
    assert writers["activity_encode"] == ({"ACTIVITY_BROADCAST"}, {"activity"})
    assert writers["activity_envelope"] == ({"ACTIVITY_BROADCAST"}, {"origin", "sequence", "at"})
    assert writers["message_write_lock"][0] == {"LOCK_REQUEST", "LOCK_DENIED", "LOCK_ALLOWED"}


@pytest.mark.parametrize("command", COMMANDS)
def test_a_command_is_described_with_the_fields_that_are_read(command):
    fields = {name: value for name, value in described(command).items() if not re.search(r"[.\[]", name)}
    assert fields == decoded().get(command, {})


def test_every_field_that_is_written_is_described():
    """One encoder may serve several commands. The previous test checks which command has each field."""
    for function, (commands, members) in written().items():
        names = {re.split(r"[.\]]", name)[-1] for command in commands for name in described(command)}
        names |= {name.split(".")[-1] for name in names}
        assert members and members <= names, (function, members - names)
    assert "activity.authenticated_user" in described("ACTIVITY_BROADCAST")


def test_the_direction_of_every_command_is_documented():
    rows = {command: [bool(cell.strip()) for cell in cells.split("|")] for command, cells in
            re.findall(r"(?m)^\| \[`(\w+)`\]\([\w.-]*#\w+\) \|(.*)\|$", section("Message reference", CLIENT).split("\n### ")[0])}
    assert set(rows) == set(COMMANDS)
    for command, (to_server, to_client, between) in rows.items():
        assert to_server == (COMMANDS[command] in ("FROM_CLIENT", "FROM_EITHER")), command
        assert between == (COMMANDS[command] in ("FROM_SERVER", "FROM_EITHER")), command
        assert to_client == (command in TO_CLIENT | {"HERALD"}), command  # The harness's client enables no extensions.
        if to_server or to_client:
            assert f"\n### {command}\n" in CLIENT, command


def test_the_discovery_datagrams_are_documented():
    source = (ROOT / "src" / "wire" / "beacon.c").read_text()
    said = section("Cluster discovery", SERVER)
    words = re.findall(r'"([A-Z]+)"', source.split("words[] = ")[1].split(";")[0])
    assert len(words) == 5 and set(re.findall(r"(?m)^\| `([A-Z]+)` \|", said)) == set(words)
    members = set(re.findall(r'"(\w+)"(?=, beacon)|\\"(\w+)\\":(?=%)', source))
    example = json.loads(re.findall(r'(?m)^\{"herald":"MASTER".*$', said)[0])
    assert set(example) == {"herald"} | {one or other for one, other in members}
    assert set(example) == {name for cell in re.findall(r"(?m)^\| (`[a-z].*?) \| \w+ \|", said)
                            for name in re.findall(r"`(\w+)`", cell)}


# --- limits -----------------------------------------------------------------------------------------------------


def number(text):
    """Returns the first number of a table cell or a #define. Sizes become bytes, and times milliseconds."""
    text = text.replace("u", "").replace("(", "").strip()
    shifted = re.match(r"(\d+) *<< *(\d+)", text)
    if shifted:
        return int(shifted[1]) << int(shifted[2])
    value, unit = re.match(r"(?:\D*?)(\d+) ?(KiB|MiB|ms|s|m)?\b", text).groups()
    return int(value) * {"KiB": 1 << 10, "MiB": 1 << 20, "s": 1000, "m": 60000}.get(unit, 1)


def test_the_documented_limits_match_the_source():
    source = "\n".join(path.read_text() for path in sorted((ROOT / "src").rglob("*.h")))
    constants = dict(re.findall(r"(?m)^#define ([A-Z_]+) +(\(?\d[^/\n]*)", source))
    options = dict(re.findall(r"(?m)^(?:# ?)?(\w+) = (.*)$", run("--print-config").stdout))
    tables = section("Limits", CLIENT) + section("Limits", SERVER)
    rows = re.findall(r"(?m)^\| [^|]* \| ([^|]*\d[^|]*) \| `(\w+)` \|", tables)
    assert len(rows) > 30
    for value, name in rows:
        assert name in constants or name in options, name
        assert number(value) == number(constants.get(name) or options[name]), name


# --- what others refer to ---------------------------------------------------------------------------------------


def sources():
    for folder in ("src", "tests", "fuzz", "bench", "include"):
        for path in sorted((ROOT / folder).rglob("*")):
            if path.suffix in (".c", ".h", ".py") and path != Path(__file__).resolve() and "protocol" in path.read_text():
                yield path, " ".join(line.strip().lstrip("/#").strip() for line in path.read_text().splitlines())


def test_sections_that_the_source_cites_exist():
    """A citation names one page and a section, or just "protocol" and a section of either page."""
    cited = set()
    for _, text in sources():
        cited |= set(re.findall(r'\b(client-|server-|)protocol(?:\.md)?, "([^"]+)"', text))
        cited |= set(re.findall(r"\b(client-|server-|)protocol\.md, ([A-Z][a-z-]+(?: [a-z]+| Herald\b)*)[:;,.]", text))
    assert {"Clients", "Servers", "Registration locks", "Between Herald servers"} <= {name for _, name in cited}
    missing = [(page, name) for page, name in sorted(cited)
               if not re.search(rf"(?m)^#+ {re.escape(name)}", PAGES.get(f"{page}protocol.md", PROTOCOL))]
    assert not missing


# --- federation.md ----------------------------------------------------------------------------------------------


def test_the_federation_example_works(start, tmp_path):
    """Runs the page's commands in order. The harness starts the two servers, on ports that are free."""
    page = (ROOT / "docs" / "cluster/federation.md").read_text()
    make_secret, servers, log_in, list_servers = re.findall(r"(?ms)^```sh\n(.*?)^```$", page)
    log_line, logged_in = re.findall(r"(?ms)^```text\n(.*?)^```$", page)
    environment = {**os.environ, "HOME": str(tmp_path), "PATH": f"{binary().parent}:{os.environ['PATH']}"}
    ports = {}

    def here(text):
        return re.sub(r"\b37\d\d\b", lambda match: str(ports.get(match[0], match[0])), text)

    def shell(commands):
        return subprocess.run(["sh", "-ec", here(commands)], cwd=tmp_path, env=environment, text=True,
                              capture_output=True, check=True, timeout=60).stdout

    shell(make_secret)
    running = []
    for line in servers.splitlines():
        _, switch, *words = shlex.split(here(line))
        assert switch == "--open"
        options = {flag[2:].replace("-", "_"): value for flag, value in zip(words[::2], words[1::2])}
        port = int(options.pop("listen").split(":")[1])
        options |= {key: tmp_path / options[key] for key in ("data", "secret_file")}
        running.append(server := start(switch, secret=None, **options))
        ports |= {str(port): server.port, str(port + 1): server.http_port}
    root, child = running
    root.wait_log(msg="link up")
    assert child.wait_log(msg="link up").text.split()[1:] == here(log_line).split()[1:]  # The time differs.
    assert shell(log_in) == here(logged_in)
    listed = json.loads(shell(list_servers))["servers"]
    assert [server["parent"] for server in listed] == ["", listed[0]["id"]]

"""Recorded sessions of a shell: what a release answered, and whether today's programs still answer so.

    # What the session is about.
    # heraldd WORDS                  how its server is started; without it there is none
    # data NAME                      with what an earlier session has left
    # restores FILE                  the server starts from this backup file of that data
    # leaves NAME FILES              what is kept of it with the release, under this name
    # private                        its servers lack the option `open`, which the others get
    # killed                         the server is, at the end
    functions for the shell          $RELEASE is the recording's folder, $CLIENTS has the client libraries, and a
                                     session whose server has --cluster gets $ETCD
    $ a command
    what it wrote to standard output
    [1]                              its exit status, unless 0

    read ──► play (in a shell, with today's programs) ──► differences

A line must stay as it is, except for values that differ in each run (MASKS). A JSON object must keep its fields, their types
and their texts, except for the texts that people read (WORDS). It may gain any field.
After `+ ` in place of `$ `, the output may also gain lines and change their order."""

import dataclasses
import json
import os
import re
import signal
import subprocess
from pathlib import Path

from . import needs
from .clock import Deadline
from .server import REPORTS, environment

MASKS = [
    (r"\b[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}\b", "<uuid>"),
    (r"\b\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d+)?Z", "<time>"),
    (r"^\d\d:\d\d:\d\d ", "<time> "),
    (r"\bSHA256:[\w+/]{43}=?", "<key>"),
    (r"\bherald_[0-9a-f]{64}\b", "<token>"),
    (r"\b[a-z2-7]{26}\b", "<secret>"),
    (r"\b\d+\.\d s, [\d,]+/s", "<speed>"),
    (r"\bversion \d+", "version <n>"),
    (r'^(ETag: ")\d+', r"\1<n>"),
    (r"^(Herald-Clock: )\d{13}\.", r"\1<epoch>."),
    (r"^(Herald-Clock: [^.]+\.)\d+", r"\1<n>"),
    (r'^(id: |data: \{"clock":"|\{"clock":")\d+\.\d+', r"\1<n>"),
]

WORDS = {"detail", "error", "info", "title"}


@dataclasses.dataclass
class Step:
    line: str
    grows: bool
    output: list[str] = dataclasses.field(default_factory=list)
    status: int = 0

    def text(self):
        status = [f"[{self.status}]"] if self.status else []
        return "\n".join([("+ " if self.grows else "$ ") + self.line, *self.output, *status])


@dataclasses.dataclass
class Session:
    head: list[str]
    steps: list[Step]

    def says(self, name):
        """The words behind `# name`, or None."""
        return next((line.split()[2:] for line in self.head if re.match(f"# {name}( |$)", line)), None)

    def text(self):
        return "\n".join([*self.head, *(step.text() for step in self.steps)]) + "\n"


def read(path):
    session = Session([], [])
    for line in Path(path).read_text(encoding="utf-8").splitlines():
        if line[:2] in ("$ ", "+ "):
            session.steps.append(Step(line[2:], line[0] == "+"))
        elif not session.steps:
            session.head.append(line)
        elif re.fullmatch(r"\[\d+\]", line):
            session.steps[-1].status = int(line[1:-1])
        else:
            session.steps[-1].output.append(line)
    return session


def masked(line):
    for pattern, name in MASKS:
        line = re.sub(pattern, name, line)
    return line


def play(session, folder, programs, **changes):
    """Does each step again. folder: where the shell is; programs: {name: path} that it finds first. Yields (the step as it
    was recorded, as it is now, what was written to standard error)."""
    for name, use in {"node": r"\bnode [-\"]", "ldapsearch": r"\b(ldapsearch|search_unix) "}.items():
        if any(re.search(use, step.line) for step in session.steps):
            needs.program(name)
    tools = Path(folder) / "bin"
    tools.mkdir(exist_ok=True)
    for name, path in programs.items():
        (tools / name).unlink(missing_ok=True)
        (tools / name).symlink_to(path)
    env = {name: value for name, value in environment().items() if not name.startswith(("HERALD", "XDG_", "LC_", "LANG"))}
    env.update(HOME=str(Path(folder) / "home"), PATH=f"{tools}:{env['PATH']}", LANG="C.UTF-8", TZ="UTC", TERM="xterm", **changes)
    for step in session.steps:
        status, output, said = _shell("\n".join([*session.head, step.line]), folder, env)
        assert not REPORTS.search(said), said
        yield step, Step(step.line, step.grows, [masked(line) for line in output.splitlines()], status), said


def _shell(line, folder, env):
    """(exit status, output, errors); what it leaves running is ended. A line that does not end has status -1."""
    shell = subprocess.Popen(["sh", "-c", line], cwd=folder, env=env, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                             stderr=subprocess.PIPE, start_new_session=True, text=True, errors="backslashreplace")
    try:
        output, said = shell.communicate(timeout=Deadline().seconds * 2)
        return shell.returncode, output, said
    except subprocess.TimeoutExpired:
        os.killpg(shell.pid, signal.SIGKILL)
        return -1, *shell.communicate()


def _object(line):
    if line.startswith(("{", "[{")):
        try:
            return json.loads(line)
        except ValueError:
            pass
    return None


def keeps(was, now):
    """Whether a value of JSON still has all that it had: texts as they were, numbers of any value."""
    if isinstance(was, dict):
        return isinstance(now, dict) and all(
            name in now and (type(value) is type(now[name]) if name in WORDS else keeps(value, now[name]))
            for name, value in was.items())
    if isinstance(was, list):
        return isinstance(now, list) and len(was) == len(now) and all(keeps(*pair) for pair in zip(was, now))
    if isinstance(was, (int, float)) and not isinstance(was, bool):
        return isinstance(now, (int, float)) and not isinstance(now, bool)
    return type(was) is type(now) and was == now


def same(was, now):
    """Whether a line is still what it was. A resource may learn a method, and a release has its own version and new features."""
    was, now = (re.sub(r'^(herald_build_info\{version=")[\d.]+(-dev)?"', r'\1"', line) for line in (was, now))
    if was.startswith("Allow: ") and now.startswith("Allow: "):
        return set(was[7:].split(", ")) <= set(now[7:].split(", "))
    if was.startswith("data: ") and now.startswith("data: "):  # These lines of Server-Sent Events hold JSON.
        was, now = was[6:], now[6:]
    one, other = _object(was), _object(now)
    if one and other and "features" in one and "features" in other:
        other["features"] = [name for name in other["features"] if name in one["features"]]
    return was == now if one is None or other is None else keeps(one, other)


def differences(was, now):
    """What of a step is not as it was recorded, in words."""
    found = [] if was.status == now.status else [f"status {now.status}, not {was.status}"]
    if was.grows:
        left = list(now.output)
        for line in was.output:
            match = next((other for other in left if same(line, other)), None)
            if match is None:
                found.append(f"missing: {line}")
            else:
                left.remove(match)
    elif len(was.output) != len(now.output) or not all(same(*pair) for pair in zip(was.output, now.output)):
        found.append("\n    ".join(["wrote", *now.output, "instead of", *was.output]))
    return found

"""Plays docs/demonstrations.md, or one of its systems. scripts/demo first builds Herald and stops the previous demonstration."""

import contextlib
import os
import re
import shutil
import signal
import socket
import subprocess
import sys
import textwrap
import time

from demo_runner import CONTAINERS, PAGE, run_step, split_containers, systems
from manual_blocks import ROOT, Shell, Step, StepFailed

NAMES = ["causal", "self-organizing", "containers", "security-manager", "stream"]  # in the order of the page
BOLD, RED, GREEN, CYAN = "1", "1;31", "1;32", "36"
PORTS = [first + offset for first in (3910, 3920, 3930) for offset in range(6)]
SIGNALS = (signal.SIGINT, signal.SIGTERM, signal.SIGHUP, signal.SIGQUIT)
LOGS = ROOT / "build" / "demo-logs"


def stop_servers() -> None:
    """The command gets its own session, so that Ctrl-C cannot interrupt it."""
    subprocess.run([ROOT / "scripts" / "demo", "stop"], start_new_session=True, check=False)


def exit_on_signal(number: int, _frame: object) -> None:
    for other in SIGNALS:
        signal.signal(other, signal.SIG_IGN)
    sys.exit(128 + number)


def require_free_ports() -> None:
    for port in PORTS:
        try:
            socket.create_server(("127.0.0.1", port)).close()
        except OSError as error:
            sys.exit(f"scripts/demo: cannot listen on port {port} of 127.0.0.1: {os.strerror(error.errno or 0)}. "
                     f"Stop the program that uses the port; this command shows it: ss -ltnp 'sport = {port}'")


def missing_tool(step: Step) -> str:
    """Returns the tool that the step needs and this machine lacks, or an empty string. Building Herald needs only libcurl."""
    if not re.search(r"\bcurl |demo (changes|ldap) ", step.text):
        return ""
    if not shutil.which("curl"):
        return "curl"
    if "ldap" in step.text and b"ldap" not in subprocess.check_output(["curl", "-q", "--version"]).split():
        return "a curl with LDAP support"
    return ""


def keep_logs(section: str) -> None:
    """Copies the logs of a failed section, because stopping its servers deletes them."""
    source, target = ROOT / "build" / "demo", LOGS / section.lower().replace(" ", "-")
    for log in [*source.glob("*.log"), *source.glob("cluster/*/log")]:
        target.mkdir(0o700, parents=True, exist_ok=True)
        shutil.copy(log, target / ".".join(log.relative_to(source).parts))
    if target.exists():
        print(f"The logs are in {target}.")


def say(text: str, colour: str = "") -> None:
    is_coloured = colour and sys.stdout.isatty() and not os.environ.get("NO_COLOR") and os.environ.get("TERM") != "dumb"
    print(f"\033[{colour}m{text}\033[0m" if is_coloured else text)


def say_paragraph(text: str, colour: str = "") -> None:
    print()
    say(textwrap.fill(text, min(shutil.get_terminal_size((100, 24)).columns, 100), break_on_hyphens=False), colour)


class Player:
    """Prints the steps with their sentences and results, and collects the summary."""

    def __init__(self, containers: bool, waits: bool) -> None:
        self.containers, self.waits = containers, waits
        self.passed = self.failed = 0
        self.summary: list[str] = []
        self.headings: list[str] = []  # those of the current system, starting with its own
        self.number = 0  # of the current system

    def begin_part(self, heading: str) -> None:
        if heading in self.headings:
            return
        if self.waits:
            print(f"\nPress Enter for the next part: {heading}", end=" ")
            self.waits = sys.stdin.readline() != ""
        say_paragraph(f"{self.number}.{len(self.headings)} {heading}", BOLD)
        self.headings.append(heading)

    def leave_out(self, heading: str, needs: str) -> None:
        self.summary.append(f"left out  {heading}: needs {needs}")
        say_paragraph(f"{heading} is left out, because it needs {needs}.")

    def play_step(self, shell: Shell, step: Step) -> None:
        self.begin_part(step.name)
        if tool := missing_tool(step):
            self.leave_out(f'A step of "{step.name}"', tool)
            return
        say_paragraph(step.sentence)
        run_step(shell, step, lambda line: print(textwrap.indent(line, "    ")), announce=lambda line: say(f"  $ {line}", CYAN))
        self.passed += 1

    def play_section(self, section: str, steps: list[Step], remark: str) -> None:
        """Stops at the first difference, because the later steps depend on the earlier steps."""
        started = time.monotonic()
        try:
            # The user's locale and .curlrc would change the output.
            with contextlib.closing(Shell({**os.environ, "LC_ALL": "C.UTF-8", "LANGUAGE": ""})) as shell:
                shell.type('curl() { command curl -q "$@"; }', 60)
                for step in steps:
                    self.play_step(shell, step)
            self.summary.append(f"ok        {section} ({time.monotonic() - started:.0f} s{remark})")
        except StepFailed as failure:
            self.failed += 1
            self.summary.append(f'DIFFERS   {section}: stopped at "{self.headings[-1]}"')
            say(f"\nDIFFERS: {failure}", RED)
            keep_logs(section)

    def play_system(self, number: int, system: str, steps: list[Step], closing: str) -> None:
        self.number, self.headings, failed = number, [system], self.failed
        print()
        say_paragraph(f"SYSTEM {number}: {system}", BOLD)
        parts = split_containers(system, steps)
        for section, part in parts.items():
            if section == CONTAINERS and not self.containers:
                self.leave_out(f'The part "{section}"', "the option --containers")
            else:
                self.play_section(section, part, ", without containers" if CONTAINERS in parts and section == system else "")
        if self.failed == failed:
            say_paragraph(closing, GREEN)


def play(name: str, containers: bool) -> int:
    """Plays the named system, or all systems if `name` is empty. Returns the exit status."""
    player, started = Player(containers, bool(name) and sys.stdin.isatty() and sys.stdout.isatty()), time.monotonic()
    require_free_ports()
    shutil.rmtree(LOGS, ignore_errors=True)
    print(f"This tour runs the commands of {PAGE.relative_to(ROOT)} on real servers, and\n"
          "checks each result. Ctrl-C stops the servers and deletes their data.")
    for index, (system, (steps, closing)) in enumerate(systems().items()):
        if not name or index == NAMES.index(name):
            player.play_system(index + 1, system, steps, closing)
    print()
    say_paragraph(f"Summary after {time.monotonic() - started:.0f} s", BOLD)
    print("", *player.summary, "", f"steps: {player.passed} passed, {player.failed} failed", sep="\n")
    return 1 if player.failed else 0


def main() -> int:
    for number in SIGNALS:
        if signal.getsignal(number) != signal.SIG_IGN:  # nohup ignores SIGHUP.
            signal.signal(number, exit_on_signal)
    try:
        return play(next((word for word in sys.argv if word in NAMES), ""), "--containers" in sys.argv)
    except BrokenPipeError:  # A pager or `head` has exited.
        return 128 + signal.SIGPIPE
    finally:
        stop_servers()


if __name__ == "__main__":
    sys.exit(main())

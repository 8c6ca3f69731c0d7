"""Plays all of docs/demonstrations.md. `scripts/demo all` first builds Herald and stops the previous demonstration."""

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

from demo_runner import CONTAINERS, PAGE, run_step, sections
from manual_blocks import ROOT, Shell, Step, StepFailed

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
    if not re.search(r"\bcurl ", step.text):
        return ""
    if not shutil.which("curl"):
        return "curl"
    if "ldap://" in step.text and b"ldap" not in subprocess.check_output(["curl", "-q", "--version"]).split():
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


def print_heading(text: str) -> None:
    bold = sys.stdout.isatty() and not os.environ.get("NO_COLOR") and os.environ.get("TERM") != "dumb"
    print(f"\n\033[1m{text}\033[0m" if bold else f"\n{text}")


class Player:
    """Prints the steps with their results, and collects the summary."""

    def __init__(self) -> None:
        self.passed = self.failed = 0
        self.summary: list[str] = []

    def leave_out(self, heading: str, needs: str) -> None:
        self.summary.append(f"left out  {heading}: needs {needs}")
        print(f"\nThis part is left out, because it needs {needs}.")

    def play_step(self, shell: Shell, step: Step) -> None:
        if tool := missing_tool(step):
            self.leave_out(f'A step of "{step.name}"', tool)
            return
        print()
        for line in step.text.splitlines():
            print(">" if line.startswith((" ", ")")) else "$", line)
        run_step(shell, step, lambda line: print(textwrap.indent(line, "    ")))
        self.passed += 1

    def play_section(self, section: str, steps: list[Step]) -> None:
        """Stops at the first difference, because the later steps depend on the earlier steps."""
        heading, started = section, time.monotonic()
        try:
            # The user's locale and .curlrc would change the output.
            with contextlib.closing(Shell({**os.environ, "LC_ALL": "C.UTF-8", "LANGUAGE": ""})) as shell:
                shell.type('curl() { command curl -q "$@"; }', 60)
                for step in steps:
                    if step.name != heading:
                        heading = step.name
                        print_heading(f"### {heading}")
                    self.play_step(shell, step)
            self.summary.append(f"ok        {section} ({time.monotonic() - started:.0f} s)")
        except StepFailed as failure:
            self.failed += 1
            self.summary.append(f'DIFFERS   {section}: stopped at "{heading}"')
            print(f"\nDIFFERS: {failure}")
            keep_logs(section)


def play_all(containers: bool) -> int:
    """Returns the exit status."""
    player, started = Player(), time.monotonic()
    require_free_ports()
    shutil.rmtree(LOGS, ignore_errors=True)
    print(f"Playing {PAGE.relative_to(ROOT)}, which explains each step. Ctrl-C stops the servers and deletes their data.")
    for section, steps in sections().items():
        print_heading(f"## {section}")
        if section == CONTAINERS and not containers:
            player.leave_out(section, "the option --containers")
        else:
            player.play_section(section, steps)
    print_heading(f"## Summary after {time.monotonic() - started:.0f} s")
    print("", *player.summary, "", f"steps: {player.passed} passed, {player.failed} failed", sep="\n")
    return 1 if player.failed else 0


def main() -> int:
    for number in SIGNALS:
        if signal.getsignal(number) != signal.SIG_IGN:  # nohup ignores SIGHUP.
            signal.signal(number, exit_on_signal)
    try:
        return play_all("--containers" in sys.argv)
    except BrokenPipeError:  # A pager or `head` has exited.
        return 128 + signal.SIGPIPE
    finally:
        stop_servers()


if __name__ == "__main__":
    sys.exit(main())

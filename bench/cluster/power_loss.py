"""A failover with a whole organization on it (part of scripts/bench cluster).

    open pages ──HTTPS──► the floating address ──► Caddy ──► heraldd ──► etcd

Each round has a power loss and, for comparison, a restart of Herald on the holder of the address. Either event lasts until the
last page has sent its last request. One user posts to a small group until writes have resumed, and another then to General."""

import collections
import concurrent.futures
import contextlib
import dataclasses
import math
import os
import pathlib
import re
import signal
import statistics
import subprocess
import sys
import threading
import time
from collections.abc import Callable

from cluster.open_pages import Pages
from organization.population import User, note, populate
from organization.recorder import SILENCE_SECONDS
from shared.common import ROOT, Failed, say
from shared.figures import table
from year.processes import cpu_time

from herald_harness.clock import set_patience  # shared.servers has put the tests on the path.
from herald_harness.one_host_name import FloatingSite

WRITE_SECONDS, SHOW_SECONDS, CPU_RATIO = 5, 20, 1   # the targets
POSTS_PER_SECOND = 10
ATTEMPT_SECONDS = 0.5
HEARTBEAT_SECONDS = 5
PROGRAMS = ("Herald", "etcd", "Caddy", "light clients", "others")


@dataclasses.dataclass
class Outage:
    """The times are seconds since its start."""
    written: float
    shown: float    # by 99% of the pages
    shown_in_chromium: float
    ended: float
    cpu: dict[str, float]
    longest_attempt: float = 0
    cpu_of_return: float = 0    # Herald's CPU time when the machine boots again. A restart includes that work.


class CpuMeter:
    """A process that has ended counts with its last reading."""

    def __init__(self, site: FloatingSite) -> None:
        self.site, self.readings = site, dict[tuple[str, int], float]()
        self.start = self.read()

    def read(self) -> dict[str, float]:
        processes = [("light clients", os.getpid()), *(("Caddy", caddy.pid) for caddy, _ in self.site.services)]
        for node in self.site.nodes.values():
            with contextlib.suppress(OSError):
                processes += [("Herald", node.process.pid), *(("etcd", int(pid)) for pid in node.children())]
        for program, pid in processes:
            with contextlib.suppress(OSError):
                self.readings[program, pid] = cpu_time(pid)
        totals = {name: sum(used for (program, _), used in self.readings.items() if program == name) for name in PROGRAMS}
        user, nice, system, _, _, irq, softirq = map(int, pathlib.Path("/proc/stat").read_text().split()[1:8])
        return totals | {"others": (user + nice + system + irq + softirq) / os.sysconf("SC_CLK_TCK") - sum(totals.values())}

    def used(self) -> dict[str, float]:
        return {program: total - self.start[program] for program, total in self.read().items()}


def check_delivery(place: str, received: list[str], acknowledged: list[str]) -> None:
    surplus = collections.Counter(received)
    surplus.subtract(acknowledged)
    if wrong := {mark: count for mark, count in surplus.items() if count}:
        raise Failed(f"{place} has lost (-) or doubled (+) messages: {wrong}")


class Trial:
    def __init__(self, site: FloatingSite, users: list[User]) -> None:
        self.site, self.pages = site, site.stack.enter_context(contextlib.closing(Pages(site, users)))
        self.author = self.pages.all[0]
        self.in_general: list[str] = []
        self.in_group: list[str] = []
        holder = site.await_settled()
        self.pages.record(lambda: site.lose_power(holder))
        for step in self.pages.steps:
            say(f"  a page sends after {step.pause:.2f} s: {step.line[:100]}")
        site.boot(holder)
        self.chat = site.open_chat()

    def announce(self) -> None:
        mark = f"mark-all-{len(self.in_general)}-end"
        self.pages.expect(re.compile(mark.encode()))
        self.site.post(mark, ATTEMPT_SECONDS)
        self.in_general.append(mark)

    def keep_posting(self, until: threading.Event) -> None:
        while not until.wait(1 / POSTS_PER_SECOND):
            mark = f"mark-{len(self.in_group)}"
            self.site.write(f"/v1/activities?to={self.author.user.rooms[0]}", note(mark), {"Cookie": self.author.cookie},
                            ATTEMPT_SECONDS)
            self.in_group.append(mark)

    def restart(self, holder: int, meter: CpuMeter) -> None:
        node = self.site.nodes[holder]
        node.signal(signal.SIGTERM)
        while node.running():
            meter.read()
            time.sleep(0.01)
        node.wait_exit()
        self.site.start_node(holder)

    def measure(self, cause: Callable[[int, CpuMeter], None], phase: float) -> Outage:
        """A message to all aligns the heartbeats, so all pages notice a loss at once. `phase` is the time since that message."""
        def write_again() -> tuple[float, float]:
            try:
                cause(holder, meter)
                self.announce()
            finally:
                finished.set()
            written = time.monotonic() - began
            self.chat.receives(self.in_general[-1])
            return written, time.monotonic() - began

        pages, finished, holder = self.pages, threading.Event(), self.site.await_settled()
        pages.await_calm()
        pages.reconnects = pages.retries = pages.longest_attempt = 0
        self.announce()
        with concurrent.futures.ThreadPoolExecutor(2) as pool, contextlib.ExitStack() as stack:
            stack.callback(finished.set)
            posting = pool.submit(self.keep_posting, finished)
            time.sleep(phase)
            meter, began = CpuMeter(self.site), time.monotonic()
            writing = pool.submit(write_again)
            stack.callback(writing.result)  # Its error explains why the pages wait.
            pages.keep_connected(finished)
            ended, cpu = time.monotonic() - began, meter.used()
            posting.result()
            written, shown_in_chromium = writing.result()
        delays = sorted(dict(marks)[self.in_general[-1]] - began for marks in pages.marks.values())
        outage = Outage(written, delays[math.ceil(len(delays) * 0.99) - 1], shown_in_chromium, ended, cpu, pages.longest_attempt)
        say(f"  written after {written:.1f} s, shown after {delays[0]:.1f} to {delays[-1]:.1f} s, over after {ended:.1f} s; "
            f"{pages.reconnects} reconnects, {pages.retries} retries, longest attempt {pages.longest_attempt:.1f} s; CPU: "
            + ", ".join(f"{program} {used:.2f} s" for program, used in cpu.items()))
        if not self.site.nodes[holder].running():
            self.check_history("@general", self.in_general)
            self.check_history(self.author.user.rooms[0], self.in_group)
            meter = CpuMeter(self.site)
            self.site.boot(holder)
            self.site.await_settled()
            pages.await_calm()
            outage.cpu_of_return = meter.used()["Herald"]
        return outage

    def check_history(self, room: str, acknowledged: list[str]) -> None:
        stored, before = list[str](), ""
        while True:
            status, page = self.site.request("GET", f"/v1/messages?to={room}{before}", headers={"Cookie": self.author.cookie})
            if status != 200:
                raise Failed(f"the survivors respond with status {status} for the history of {room}")
            if not page["messages"]:
                return check_delivery(f"the history of {room}", stored, acknowledged)
            stored += re.findall(r"mark-[\w-]+", str(page["messages"]))
            before = f"&before={min(message['id'] for message in page['messages'])}"

    def check(self) -> None:
        """A page that is signed out has already failed the run with an unexpected status."""
        self.pages.await_calm()
        for client, marks in self.pages.marks.items():
            is_member = self.author.user.rooms[0] in client.user.rooms
            check_delivery(f"the page of {client.user.login}", [mark for mark, _ in marks],
                           self.in_general + self.in_group * is_member)
        check_delivery("Chromium", re.findall(r"mark-all-\d+-end", " ".join(self.chat.texts())), self.in_general)
        say(f"each of {len(self.in_general + self.in_group)} acknowledged messages reached each of its pages once")


def run_rounds(site: FloatingSite, users: list[User], rounds: int) -> list[tuple[Outage, Outage]]:
    trial, results = Trial(site, users), []
    for number in range(rounds):
        say(f"power loss and restart {number + 1}, with {len(trial.pages.all) + 1:,} pages")
        phase = HEARTBEAT_SECONDS * (number + 0.5) / rounds
        results.append((trial.measure(lambda holder, _: site.lose_power(holder), phase), trial.measure(trial.restart, phase)))
    trial.check()
    return results


def measure_power_losses(programs: str, size: int, rounds: int) -> list[tuple[Outage, Outage]]:
    if os.geteuid() != 0:
        raise Failed("the power losses need network namespaces; run this as root, or add --power-losses 0")
    os.environ["HERALDD"] = str(ROOT / programs / "heraldd")
    prepared = ROOT / programs / "organization" / f"users-{size}"
    users = populate(ROOT / programs / "heraldd", prepared, size)
    set_patience(90)
    try:
        if "HERALD_ETCD" not in os.environ:
            etcd = subprocess.check_output([sys.executable, "-B", ROOT / "tests/house/etcd.py"], text=True)
            os.environ["HERALD_ETCD"] = etcd.strip()
        with contextlib.ExitStack() as stack:
            return run_rounds(FloatingSite(stack, prepared / "data"), users, rounds)
    except (AssertionError, PermissionError, subprocess.CalledProcessError) as failure:
        raise Failed(f"cannot measure the power losses: {failure}") from failure


def report(results: list[tuple[Outage, Outage]]) -> None:
    def spread(values: list[float]) -> str:
        return f"{statistics.median(values):.2f} ({min(values):.2f} to {max(values):.2f})"

    def figures(outage: Outage) -> dict[str, float]:
        return {"Writes resume": outage.written, "99% of the pages show the next message": outage.shown,
                "Chromium shows it": outage.shown_in_chromium, "The last request ends": outage.ended,
                "The longest attempt to subscribe": outage.longest_attempt} | {
                    f"CPU time of {program}": used for program, used in outage.cpu.items()}

    losses, restarts = zip(*results)
    say("\n".join(table(["Seconds", "Power loss", "Restart"], [
        [name, *(spread([figures(outage)[name] for outage in kind]) for kind in (losses, restarts))]
        for name in figures(losses[0])])))
    ratios = [loss.cpu["Herald"] / restart.cpu["Herald"] for loss, restart in results]
    say(f"Herald's CPU time for a power loss, as a multiple of that for a restart: {spread(ratios)}")
    say(f"Herald's CPU time when the machine returns: {spread([loss.cpu_of_return for loss in losses])}")
    targets = {"the time until writes resume": ([loss.written for loss in losses], WRITE_SECONDS),
               "the time until the pages show the message": ([max(loss.shown, loss.shown_in_chromium) for loss in losses],
                                                             SHOW_SECONDS),
               "the longest attempt": ([loss.longest_attempt for loss in losses], SILENCE_SECONDS),
               "Herald's CPU time": (ratios, CPU_RATIO)}
    if missed := [f"{what} misses its target of {most}" for what, (values, most) in targets.items()
                  if statistics.median(values) > most]:
        raise Failed("; ".join(missed))

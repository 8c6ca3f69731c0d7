"""What formatted messages cost the browser (scripts/bench formatting).

The figures are the CPU time of the page's main thread, including layout and painting. A hostile text is measured from its
arrival until it has been expanded. A page of ordinary messages is measured when the user switches to its room."""

import argparse
import base64
import contextlib
import itertools
import json
import pathlib
import statistics
import sys
import tempfile
from collections.abc import Callable, Iterator
from typing import Any

from shared.common import Failed, build, describe, say, stoppable
from shared.herald_api import Api
from shared.servers import HERALDD, heraldds
from web.visits import OBSERVER, USER

from herald_harness.browser import Driver  # shared.servers has put the tests on the path.

LIMIT = 20_000
PAGE, WORST = "page of 50 ordinary messages", "slowest hostile text"
TARGETS = {PAGE: 1.2, WORST: 4}  # The highest ratios to release 0.7.0.
SWITCHES = 20
ORDINARY = ["Good morning!", "Could you look at the build when you have a minute, @reader?", "It fails in `parse_header` again.",
            "See https://example.org/issues/4182 for the log.", "That is **not** what we agreed on, is it?", "Thanks, will do",
            "- update the firmware\n- pull the cable\n- wait for the watchdog", "> Is the release on Friday?\nNo, on Monday.",
            "```\nmake clean\nmake -j8 test\n```", "The supplier called. The new boards arrive next week, so we can start then."]
# A text is the first part repeated, the second part, and the third part repeated. The repetitions fill the limit.
HOSTILE = {
    "nested marks": ("*a _b ", "", "c_ d* "),
    "adjacent marks": ("*a* ", "", ""),
    "unpaired marks": ("*a ", "", "b_ "),
    "unpaired double marks": ("**a ~~b ", "", ""),
    "nested brackets": ("[", "", "]"),
    "opening brackets": ("[", "[a](http://a)", ""),
    "nested links": ("[*a ", "](http://a)" * 499, ""),
    "empty links": ("[](", "", ""),
    "unclosed addresses": ("", "[a](http://" * 499, "a"),
    "links in a table": ("", "a|b\n-|-\n" + "[a](http://a)|b\n" * 499, "www.a|b\n"),
    "links without labels": ("www.a ", "", ""),
    "links in one word": ("(http://a)", "", ""),
    "list items": ("- a\n", "", ""),
    "tasks": ("- [x] a\n", "", ""),
    "nested lists": ("- - - - - - - - a\n", "", ""),
    "nested quotes": ("> > > > > > > > a\n\n", "", ""),
    "headings": ("# a\n", "", ""),
    "wide table": ("|a", "\n", "|-"),
    "wide table with short rows": ("", "|a" * 2000 + "\n" + "|-" * 2000, "\n|"),
    "table with many cells": ("", "|a" * 100 + "\n" + "|-" * 100, "\n" + "|" * 101),
    "long table": ("", "a|b\n-|-", "\n|a"),
    "many tables": ("|a\n|-\n\n", "", ""),
    "code blocks": ("```a```", "", ""),
    "coloured code blocks": ("```c\n1\n```", "", ""),
    "unclosed comments in code": ("", "```cpp\n" + "/*<a" * 999 + "\n```", "a "),
    "inline code": ("`a` ", "", ""),
    "escaped backticks": ("\\``", "", ""),
    "backslashes": ("\\*", "", ""),
    "at signs": ("@a.b,", "", ""),
}
PAINTED = "const done = arguments[0]; requestAnimationFrame(() => requestAnimationFrame(() => setTimeout(done)));"


def hostile_text(first: str, middle: str, last: str) -> str:
    start = "@reader\n\n"  # A possible mention makes the page parse the text once more.
    room = (LIMIT - len(start) - len(middle)) // (2 if first and last else 1)
    return start + (first and first * (room // len(first))) + middle + (last and last * (room // len(last)))


class Page:
    """The chat of one build, with two rooms of ordinary messages and an empty room."""

    def __init__(self, api: Api, window: Any, address: str) -> None:
        self.api, self.window = api, window
        api.send("POST", "/v1/identities", USER)
        api.headers["Authorization"] = "Basic " + base64.b64encode(":".join(USER.values()).encode()).decode()
        *self.full, self.empty = (json.loads(api.send("POST", "/v1/rooms", {"name": name}))["uuid"] for name in "abc")
        for room, text in itertools.product(self.full, ORDINARY * 5):
            self.post(room, text)
        window.tell("Page.addScriptToEvaluateOnNewDocument", source=OBSERVER % json.dumps(USER))
        window.go(f"http://{address}/#stream?room={self.full[1]}")
        window.find(".message")
        window.tell("Performance.enable", timeDomain="threadTicks")

    def post(self, room: str, text: str) -> int:
        note = {"type": "Note", "mediaType": "text/plain", "content": text}
        return int(json.loads(self.api.send("POST", f"/v1/activities?to={room}", {"object": note}))["id"])

    def milliseconds(self, action: Callable[[], None]) -> float:
        def spent() -> float:
            self.window.ask("POST", "/execute/async", {"script": PAINTED, "args": []})
            metrics = self.window.tell("Performance.getMetrics")["metrics"]
            return float(next(metric["value"] for metric in metrics if metric["name"] == "TaskDuration"))
        before = spent()
        action()
        return (spent() - before) * 1000

    def enter(self, room: str, messages: int) -> None:
        self.window.run("window.old = document.querySelector('.message'); location.hash = arguments[0]", f"stream?room={room}")
        self.window.wait("!old?.isConnected && document.querySelectorAll('.message').length === a[0]", messages)

    def switch(self) -> float:
        self.full.reverse()
        return self.milliseconds(lambda: self.enter(self.full[1], 5 * len(ORDINARY)))

    def receive(self, text: str) -> float:
        ids = []

        def expand() -> None:
            ids.append(self.post(self.empty, text))
            self.window.wait("document.querySelector('.message-text')")
            self.window.run("document.querySelector('.collapsed + button')?.click()")
        self.enter(self.empty, 0)
        milliseconds = self.milliseconds(expand)
        self.api.send("DELETE", f"/v1/activities/log.rooms/{ids[0]}")
        self.window.wait("!document.querySelector('.message')")
        return milliseconds


@contextlib.contextmanager
def open_page(driver: Any, program: str) -> Iterator[Page]:
    with tempfile.TemporaryDirectory(prefix="herald-formatting-") as name, \
            heraldds(1, pathlib.Path(name), ["--http", "127.0.0.1:0", "--publish-limit", 0], program=program) as (server,):
        address = server.wait_for(r'msg="listening for HTTP" address=(\S+:\d+)').group(1)
        with contextlib.closing(Api(address, {})) as api, contextlib.closing(driver.open("about:blank")) as window:
            yield Page(api, window, address)


def measure(pages: list[Page], runs: int) -> dict[str, list[float]]:
    """Returns the median of each case for each build. The builds take turns."""
    def medians(count: int, action: Callable[[Page], float]) -> list[float]:
        rounds = [[action(page) for page in pages] for _ in range(count)]
        return [statistics.median(times) for times in zip(*rounds, strict=True)]
    ordinary, hostile = medians(runs * SWITCHES, Page.switch), {}
    for name, parts in HOSTILE.items():
        text = hostile_text(*parts)
        hostile[name] = medians(runs, lambda page: page.receive(text))
    return hostile | {WORST: [max(times) for times in zip(*hostile.values(), strict=True)], PAGE: ordinary}


def main(words: list[str]) -> int:
    parser = argparse.ArgumentParser(prog="scripts/bench formatting", description="measures the web UI's Markdown")
    parser.add_argument("--runs", type=int, choices=range(1, 10), default=3, metavar="N", help="number of runs (default 3)")
    parser.add_argument("--earlier", metavar="HERALDD", type=pathlib.Path, help="release 0.7.0, which the targets refer to")
    arguments = parser.parse_args(words)
    programs = [HERALDD, *([arguments.earlier.resolve()] if arguments.earlier else [])]
    try:
        build("heraldd")
        with stoppable(), Driver() as driver, contextlib.ExitStack() as stack:
            describe()
            results = measure([stack.enter_context(open_page(driver, str(program))) for program in programs], arguments.runs)
    except Failed as failure:
        print(f"scripts/bench: {failure}", file=sys.stderr)
        return 1
    missed = False
    for name, (current, *earlier) in results.items():
        line = f"{name:30} {current:7.1f} ms" + "".join(f"   earlier {time:7.1f} ms" for time in earlier)
        if earlier and name in TARGETS:
            line += f"   ratio {current / earlier[0]:.2f} (target {TARGETS[name]})"
            missed |= current > TARGETS[name] * earlier[0]
        say(line)
    return int(missed)

"""What switching rooms costs the browser of a busy user (scripts/bench switching).

The user is in 150 rooms, of which 100 are unread, and has 200 direct conversations. Each switch is a click in the sidebar that
opens a room with 50 messages. The figures are CPU times of the page's main thread, until the page has been idle for a moment."""

import argparse
import contextlib
import itertools
import json
import pathlib
import statistics
import sys
import tempfile
from collections.abc import Iterator
from typing import Any

from shared.common import Failed, build, describe, say, stoppable
from shared.herald_api import Api, admin_api
from shared.servers import HERALDD, heraldds
from web.formatting import ORDINARY
from web.visits import OBSERVER, USER

from herald_harness.browser import Driver  # shared.servers has put the tests on the path.

ROOMS, UNREAD_ROOMS, VISITED_ROOMS, CONVERSATIONS, MESSAGES = 150, 100, 5, 200, 50
WRITER = {"login": "writer", "password": "correct horse"}
METRICS = {"TaskDuration": "total", "ScriptDuration": "scripts", "RecalcStyleDuration": "styles", "LayoutDuration": "layout"}
# The page requests a room's members and joins after its messages, and renders again for each response.
SWITCH = """const [room, count, done] = arguments, old = document.querySelector('.message');
    let timer;
    const observer = new MutationObserver(() => {
      clearTimeout(timer);
      if (!old.isConnected && document.getElementsByClassName('message').length === count)
        timer = setTimeout(() => done(observer.disconnect()), 400);
    });
    observer.observe(document.body, { childList: true, subtree: true });
    document.querySelector(`.sidebar a[href$='${room}']`).click();"""


def post(api: Api, query: str, text: str) -> int:
    note = {"type": "Note", "mediaType": "text/plain", "content": text}
    return int(json.loads(api.send("POST", f"/v1/activities?{query}", {"object": note}))["id"])


def fill(server: Any) -> list[str]:
    """Creates the user's conversations, and returns the rooms to switch between."""
    origin = {"Origin": f"http://{server.http}"}
    with admin_api(server) as admin, contextlib.closing(Api(server.http, origin)) as reader, \
            contextlib.closing(Api(server.http, origin)) as writer:
        users = [json.loads(admin.send("POST", "/v1/identities", user))["uuid"] for user in (USER, WRITER)]
        reader.send("POST", "/v1/sessions", USER)
        writer.send("POST", "/v1/sessions", WRITER)
        for number in range(CONVERSATIONS):
            admin.send("POST", "/v1/identities", {"login": f"colleague{number}", "name": f"Colleague {number}"})
            post(reader, f"with=colleague{number}", "Do you have a minute?")
        rooms = [json.loads(admin.send("POST", "/v1/rooms", {"name": f"room-{number}"}))["uuid"] for number in range(ROOMS)]
        for room, user in itertools.product(rooms, users):
            admin.send("PUT", f"/v1/rooms/{room}/members/{user}", {})
        for room in rooms[:VISITED_ROOMS]:
            texts = itertools.islice(itertools.cycle(ORDINARY), MESSAGES)
            ids = [post(api, f"to={room}", text) for api, text in zip(itertools.cycle([writer, writer, reader]), texts)]
            reader.send("PUT", f"/v1/read?to={room}", {"id": ids[-1]})
        for room in rooms[-UNREAD_ROOMS:]:
            post(writer, f"to={room}", ORDINARY[0])
        return rooms[:VISITED_ROOMS]


class Page:
    """The busy user's chat in one build."""

    def __init__(self, window: Any, address: str, rooms: list[str]) -> None:
        self.window, self.rooms = window, itertools.cycle(rooms)
        window.tell("Page.addScriptToEvaluateOnNewDocument", source=OBSERVER % json.dumps(USER))
        window.go(f"http://{address}/#stream?room={rooms[-1]}")
        window.find(".message")
        window.tell("Performance.enable", timeDomain="threadTicks")

    def spent(self) -> dict[str, float]:
        metrics = self.window.tell("Performance.getMetrics")["metrics"]
        return {METRICS[metric["name"]]: metric["value"] * 1000 for metric in metrics if metric["name"] in METRICS}

    def switch(self) -> dict[str, float]:
        before = self.spent()
        self.window.ask("POST", "/execute/async", {"script": SWITCH, "args": [next(self.rooms), MESSAGES]})
        return {part: milliseconds - before[part] for part, milliseconds in self.spent().items()}


@contextlib.contextmanager
def open_page(driver: Any, program: str) -> Iterator[Page]:
    with tempfile.TemporaryDirectory(prefix="herald-switching-") as name, \
            heraldds(1, pathlib.Path(name), ["--http", "127.0.0.1:0", "--publish-limit", 0], program=program) as (server,):
        server.http = server.wait_for(r'msg="listening for HTTP" address=(\S+:\d+)').group(1)
        rooms = fill(server)
        with contextlib.closing(driver.open("about:blank")) as window:
            yield Page(window, server.http, rooms)


def measure(pages: list[Page], switches: int) -> list[dict[str, float]]:
    """Returns the medians of each build. The builds take turns, and the first two visits to each room do not count."""
    rounds = [[page.switch() for page in pages] for _ in range(2 * VISITED_ROOMS + switches)][-switches:]
    return [{part: statistics.median(one[part] for one in times) for part in METRICS.values()}
            for times in zip(*rounds, strict=True)]


def main(words: list[str]) -> int:
    parser = argparse.ArgumentParser(prog="scripts/bench switching", description="measures switching rooms in the web UI")
    parser.add_argument("--switches", type=int, default=40, help="number of switches; the median is reported (default 40)")
    parser.add_argument("--earlier", metavar="HERALDD", type=pathlib.Path, help="an earlier build to compare with")
    arguments = parser.parse_args(words)
    if arguments.switches < 1:
        parser.error("--switches must be at least 1")
    programs = {"current": HERALDD} | ({"earlier": str(arguments.earlier.resolve())} if arguments.earlier else {})
    try:
        build("heraldd")
        with stoppable(), Driver() as driver, contextlib.ExitStack() as stack:
            describe()
            results = measure([stack.enter_context(open_page(driver, one)) for one in programs.values()], arguments.switches)
    except Failed as failure:
        print(f"scripts/bench: {failure}", file=sys.stderr)
        return 1
    for system, medians in zip(programs, results, strict=True):
        say(f"{system:8}" + "".join(f"   {part} {milliseconds:5.1f} ms" for part, milliseconds in medians.items()))
    if arguments.earlier:
        say(f"ratio    {results[0]['total'] / results[1]['total']:.2f}")
    return 0

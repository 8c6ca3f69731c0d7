"""What the users do in each case. Every system gets the same steps, and each result is compared with the team's messages."""

import collections
import concurrent.futures
import contextlib
import functools
import itertools
import random
import statistics
import threading
import time
from collections.abc import Callable, Iterator
from typing import Any

from chat.chat_cases import DIRECT, PAGE, RESULTS, Case, Delivery, History, Return, Search, Wait
from chat.team import BUSY, ORDINARY, Line, Message, Team
from shared.common import Failed
from year.processes import family_cpu_time, machine_cpu_time

PAUSE = 0.005       # seconds before each lone message, burst or short search
AFTERMATH = 0.05    # The CPU time includes what a server does for this many seconds after the last step.
FEWEST_WAITS = 3

Step = Callable[[], int]  # returns the number of operations that it has done
Run = Callable[[float], dict[str, float]]  # measures for at least this many seconds


def lines(messages: list[Message]) -> list[Line]:
    return [(message.author, message.text) for message in messages]


def check(what: str, found: Any, expected: Any) -> None:
    if found == expected:
        return
    if isinstance(found, list):
        found, expected = next(pair for pair in itertools.zip_longest(found, expected) if pair[0] != pair[1])
    raise Failed(f"{what} is wrong: expected {expected!r:.300}, but got {found!r:.300}")


def connected(stack: contextlib.ExitStack, system: Any, login: str) -> Any:
    return stack.enter_context(contextlib.closing(system.connect(login)))


def searching(team: Team, system: Any, case: Search, stack: contextlib.ExitStack, login: str = BUSY) -> Step:
    client, expected = connected(stack, system, login), lines(team.newest(team.places_of(login), RESULTS, case.matches))

    def step() -> int:
        check(f"the result of the search {case.name}", client.search(case), expected)
        return 1
    return step


def timeline(team: Team, system: Any, place: int) -> list[Line]:
    """Returns the messages that the pages of a room must have, the newest first."""
    return lines([one for one in reversed(team.by_place[place]) if one.root is None or not system.has_threads])


def paging(team: Team, system: Any, case: History, stack: contextlib.ExitStack) -> Step:
    client = connected(stack, system, BUSY)
    expected = {place: timeline(team, system, place) for place in team.places_of(BUSY)
                if case.direct != bool(team.places[place].name)}
    places = itertools.cycle(random.Random(1).sample(list(expected), len(expected)))

    def step() -> int:
        place, before = next(places), ""
        for number in range(case.pages):
            found, before = client.page(team.places[place], before)
            check("a page of history", found, expected[place][number * PAGE:(number + 1) * PAGE])
            if not before:
                break
        return number + 1
    return step


def returning(team: Team, system: Any, case: Return, stack: contextlib.ExitStack) -> Step:
    numbers = team.places_of(case.login)
    places, opened = [team.places[number] for number in numbers], numbers[1]
    page = timeline(team, system, opened)[:PAGE]
    missed = {team.places[number].name: lines([one for one in team.unread if one.place == number and one.author != case.login])
              for number in numbers if number < team.size.rooms}
    unread = {name: (len(new), [line for line in new if line[1].startswith(f"@{case.login} ")])
              for name, new in missed.items() if new}

    def step() -> int:
        with contextlib.closing(system.connect(case.login)) as client:
            client.subscribe(places)
            check(f"what {case.login} has missed", client.catch_up(places), unread)
            check("a page of history", client.page(team.places[opened])[0], page)
        return 1
    return step


def delivering(team: Team, system: Any, case: Delivery, stack: contextlib.ExitStack) -> Step:
    """All members are online. A user sends in only one place, because a connection has one request at a time."""
    candidates = team.places[team.size.rooms:] if case.size == DIRECT else team.rooms
    places = sorted(candidates, key=lambda place: abs(len(place.members) - case.size))
    senders: dict[str, Any] = {}
    for place in places:
        if len(senders) < case.places * case.senders:
            senders |= dict.fromkeys([login for login in place.members if login not in senders][:case.senders], place)
    joined = collections.defaultdict(list)
    for place in {id(place): place for place in senders.values()}.values():
        for login in place.members:
            joined[login].append(place)
    clients = {login: connected(stack, system, login) for login in joined}
    for login, client in clients.items():
        client.subscribe(joined[login])
    texts = itertools.cycle(team.sentences)

    def step() -> int:
        time.sleep(PAUSE)
        expected = collections.defaultdict(list)
        for sender, place in senders.items():
            clients[sender].send(place, text := next(texts))
            for login in place.members:
                if place.name or login != sender or system.echoes_direct_messages:
                    expected[login].append((sender, text))
        for login, sent in expected.items():
            check(f"what {login} has received", sorted(clients[login].receive() for _ in sent), sorted(sent))
        return len(senders)
    return step


def watch_others(system: Any) -> Callable[[], float]:
    """Returns a function that reports how many cores other programs have used since now."""
    def used() -> float:
        return float(machine_cpu_time() - family_cpu_time(*system.pids) - time.process_time())
    before, began = used(), time.monotonic()
    return lambda: max(0.0, (used() - before) / (time.monotonic() - began))


def cost(system: Any, step: Step, seconds: float) -> dict[str, float]:
    """Returns the CPU time of one operation, in all processes of the system."""
    cpu, began, count, others_cpu = family_cpu_time(*system.pids), time.monotonic(), 0, watch_others(system)
    while not count or time.monotonic() < began + seconds:
        count += step()
    time.sleep(AFTERMATH)
    return {"ms": 1000 * (family_cpu_time(*system.pids) - cpu) / count, "count": count, "others_cpu": others_cpu()}


def wait_beside(system: Any, short: Step, slow: Step, seconds: float) -> dict[str, float]:
    """Returns the median elapsed time of the short step, while another thread repeats the slow step."""
    done, waits, end = threading.Event(), list[float](), time.monotonic() + seconds
    others_cpu = watch_others(system)

    def repeat() -> None:
        while not done.is_set():
            slow()

    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        repeating = pool.submit(repeat)
        try:
            while len(waits) < FEWEST_WAITS or time.monotonic() < end:
                time.sleep(PAUSE)
                began = time.perf_counter()
                short()
                waits.append(time.perf_counter() - began)
        finally:
            done.set()
        repeating.result()
    return {"ms": 1000 * statistics.median(waits), "count": len(waits), "others_cpu": others_cpu()}


STEPS: dict[type, Callable[..., Step]] = {Search: searching, History: paging, Return: returning, Delivery: delivering}


@contextlib.contextmanager
def prepared(team: Team, system: Any, case: Case, warm_up: float) -> Iterator[Run]:
    """Connects the users of a case, and runs it once without measuring."""
    with contextlib.ExitStack() as stack:
        run: Run
        if isinstance(case, Wait):
            run = functools.partial(wait_beside, system, searching(team, system, case.short, stack, ORDINARY),
                                    searching(team, system, case.slow, stack))
        else:
            run = functools.partial(cost, system, STEPS[type(case)](team, system, case, stack))
        run(warm_up)
        yield run

"""scripts/bench rooms: measures stored room messages, and compares them with NATS JetStream.

    the servers of one case, up for all of its rounds ──► core 0        load and inquire, alternating ──► core 1"""

import concurrent.futures
import contextlib
import os
import pathlib
import time
from collections.abc import Iterator
from typing import Any

from identity.identity import disk_of, inquire
from rooms import deployments, history_reads, rooms_page, thread_reads
from rooms.deployments import Deployment
from rooms.room_cases import ALWAYS, CASES, FLOODED, LARGE, SUBSCRIBERS, SYSTEMS, THREAD_MESSAGES, Case
from shared import earlier, peers
from shared.campaign import LONGEST, Campaign, bound, go, processor
from shared.case_servers import CaseServers
from shared.common import BUILD, PLAIN, Failed, run_load
from shared.earlier import EARLIER
from shared.servers import HERALDD

SECONDS = 1.0
WARMUP = 0.2
HISTORY, QUICK_HISTORY = 2_000_000, 200_000     # messages in the large database; the small one has a tenth
FLOOD_MARGIN = 0.6                              # seconds by which the flood outlasts the account changes
THREAD_CASES = {"threads": thread_reads.measure_pages, "following": thread_reads.measure_list}


# --- load -------------------------------------------------------------------------------------------------------

def publish(deployment: Deployment, case: Case, dialect: str, seconds: float) -> dict[str, Any]:
    """Runs the load generator, which verifies every delivery, and returns its report."""
    command = [*processor(1), f"{BUILD}/bench/load", "--json", "--dialect", dialect,
               "--servers", ",".join(deployment.addresses), "--pid", ",".join(map(str, deployment.pids)),
               "--clients", case.rooms * SUBSCRIBERS, "--rooms", case.rooms,
               "--publishers", case.publishers, "--window", case.publishers * case.window, "--seconds", seconds,
               "--warmup", 0, "--deadline", 30, *(["--login", deployment.logins] if deployment.logins else [])]
    report, failure = run_load([str(word) for word in command], LONGEST)
    if failure:
        raise Failed(failure)
    return dict(report, message_cpu_us=1e6 * report["server_cpu_share"] / report["published_per_second"])


def create_accounts(deployment: Deployment, seconds: float) -> dict[str, Any]:
    report, failure = inquire("herald", deployment.http, ",".join(map(str, deployment.pids)), "create",
                              "--connections", 100, "--seconds", seconds, "--warmup", WARMUP)
    if failure:
        raise Failed(failure)
    return dict(report)


def create_accounts_in_flood(deployment: Deployment, case: Case, seconds: float) -> dict[str, Any]:
    with history_reads.reader_api(deployment) as api, concurrent.futures.ThreadPoolExecutor(1) as pool:
        def newest() -> Any:
            return [message["id"] for message in api.get("/v1/messages?to=r0019&limit=1")["messages"]]

        # The generator's probes reach only the first rooms, so a new message in this room belongs to the flood.
        before = newest()
        flood = pool.submit(publish, deployment, case, "stored", WARMUP + seconds + FLOOD_MARGIN)
        while newest() == before and not flood.done():
            time.sleep(0.02)
        report = create_accounts(deployment, seconds)
        messages = flood.result()
    return report | {"published_per_second": messages["published_per_second"],
                     "others_cpu": max(0, report["others_cpu"] - messages["own_cpu_share"])}


# --- servers ----------------------------------------------------------------------------------------------------

def history_size(variant: str, arguments: Any) -> int:
    return (QUICK_HISTORY if arguments.quick else HISTORY) // (1 if variant == LARGE else 10)


@contextlib.contextmanager
def herald_with_rooms(case: Case, folder: pathlib.Path, program: str = HERALDD) -> Iterator[Deployment]:
    with (deployments.three_nodes if case.nodes > 1 else deployments.single_node)(folder, program) as deployment:
        deployments.create_rooms(deployment, case.rooms, folder)
        if case.kind in ("history", "accounts"):
            history_reads.add_reader_to_rooms(deployment)
        yield deployment


def deploy(system: str, case: Case, variant: str, folder: pathlib.Path,
           arguments: Any) -> contextlib.AbstractContextManager[Deployment]:
    if system in peers.JETSTREAM:
        return deployments.jetstream(system, case.nodes, folder)
    if case.kind != "history":
        return herald_with_rooms(case, folder, arguments.earlier if system == EARLIER else HERALDD)
    with herald_with_rooms(case, folder) as deployment:
        publish(deployment, case, "stored", 0.05)
    history_reads.fill(deployment.directory, case.rooms, history_size(variant, arguments))
    os.sync()  # Otherwise the kernel would write the file during the measurements.
    return deployments.single_node(folder)


# --- the mode ---------------------------------------------------------------------------------------------------

def measure(system: str, case: Case, variant: str, arguments: Any) -> dict[str, Any]:
    key, seconds = (system, variant if case.kind == "history" else PLAIN), arguments.seconds or SECONDS
    if case.kind in THREAD_CASES:
        program = arguments.heraldd or HERALDD
        server = arguments.servers.get(
            case, key, lambda folder: thread_reads.server_with_threads(program, folder, THREAD_MESSAGES, processor(0)))
        return THREAD_CASES[case.kind](server, variant, seconds)
    deployment = arguments.servers.get(case, key, lambda folder: deploy(system, case, variant, folder, arguments))
    if case.kind == "stored":
        return publish(deployment, case, "jetstream" if system in peers.JETSTREAM else "stored", seconds)
    if case.kind == "history":
        return history_reads.measure_reads(deployment, case.rooms, history_size(variant, arguments), seconds)
    return create_accounts_in_flood(deployment, case, seconds) if variant == FLOODED else create_accounts(deployment, seconds)


def run_once(system: str, case: Case, variant: str, arguments: Any) -> dict[str, Any]:
    try:
        with bound():
            return measure(system, case, variant, arguments)
    except (Failed, peers.Unavailable, OSError) as error:
        return {"failure": str(error)}


def brief(result: dict[str, Any]) -> str:
    if "newest_us" in result:
        return "{newest_us:.0f} us CPU for the newest page, {random_us:.0f} us for a random page".format(**result)
    if "list_us" in result:
        return f"{result['list_us']:.0f} us CPU for the list"
    if "page_ms" in result:
        return "page {page_ms:.3f} ms, unread counts {unread_ms:.3f} ms, {server_rss:,} bytes of memory".format(**result)
    if "per_second" in result:
        return f"{result['per_second']:,.0f} accounts/s, p99 {result['latency']['p99']:.1f} ms"
    return "{published_per_second:,.0f} messages/s, {message_cpu_us:.1f} us CPU per message".format(**result)


def more_options(parser: Any) -> None:
    parser.add_argument("--data", metavar="DIR", help="directory for the servers' data (default build-bench)")
    earlier.add_option(parser, "to compare the cost of a stored message with")
    parser.add_argument("--heraldd", type=os.path.abspath,
                        help="with --cases threads,following: measure this program instead of building a release")
    parser.set_defaults(records=0)


def check_options(arguments: Any) -> bool:
    """Returns whether the results may go into the manual."""
    if arguments.heraldd and not set((arguments.cases or "").split(",")) <= set(THREAD_CASES):
        raise Failed("--heraldd works only for the cases about threads; add --cases threads,following")
    return earlier.check_option(arguments) and not arguments.heraldd


@contextlib.contextmanager
def during(arguments: Any) -> Iterator[dict[str, Any]]:
    if not arguments.earlier:
        arguments.systems = [system for system in arguments.systems if system != EARLIER]
    with disk_of(arguments) as disk, contextlib.closing(CaseServers(arguments.rolls)) as arguments.servers:
        yield disk


CAMPAIGN = Campaign(
    name="rooms", about=(__doc__ or "").splitlines()[0], cases=CASES, kinds={ALWAYS: peers.JETSTREAM[ALWAYS]},
    systems=SYSTEMS, quick_systems=SYSTEMS, programs=("heraldd", "herald", "bench/load", "bench/inquire"),
    run_once=run_once, brief=brief,
    page=rooms_page.page, targets=rooms_page.targets, more_options=more_options,
    settle=check_options, during=during, seconds=SECONDS)


def main(words: list[str]) -> int:
    return int(go(CAMPAIGN, words))

"""scripts/bench fanout: compares message delivery in Herald, Bun (uWebSockets), NATS, Redis and a minimal baseline.

    the servers of one case, up for all of its rounds ──► core 0        the load generator ──► core 1
    results.json ──► tables.py: the page and the targets;  plot.py: the chart"""

import contextlib
import dataclasses
import json

from shared import peers
from shared.campaign import LONGEST, Campaign, bound, go, processor
from shared.case_servers import CaseServers
from shared.common import BUILD, HERALD, LIMIT, ROOT, Failed, run_load
from shared.herald_api import publisher_headers, turn_history_off
from shared.limits import limit
from shared.servers import heraldds, seat
from stream import plot
from stream import tables
from stream.cases import BUN, CASES, SSE, SYSTEMS

from herald_harness import make_certificate  # shared.servers has put the tests on the path.

SECONDS = 1.0


@dataclasses.dataclass
class Deployment:
    """The running servers of one system, and the options that the load generator needs for them."""

    addresses: list
    pids: list
    words: tuple = ()


def http_of(server):
    return ":".join(server.wait_for(r'HTTP" address=([\d.]+):(\d+)').groups())


@contextlib.contextmanager
def herald(case, folder, prefix):
    options = ["--connections-per-address", 0, "--http", "127.0.0.1:0"]
    options += ["--shards", 1, "--hash-threads", 1] if case.pinned else []
    if case.tls:
        certificate, key = make_certificate(folder)
        options += ["--tls", "file", "--tls-certificate", certificate, "--tls-key", key]
    with heraldds(case.servers, folder, options, prefix, may_lap=case.kind == "stuck") as servers:
        first, words = servers[0], ()
        first.http = http_of(first)
        if case.rooms:
            words = "--login", seat(f"{BUILD}/herald", first, first.http, case.readers, case.rooms, folder)
            turn_history_off(first)  # NATS without JetStream stores nothing either.
        if case.credential:
            words = "--header", publisher_headers(first, host="bench")[case.credential]
        yield Deployment([first.http] if case.web else [one.address for one in servers], [one.pid for one in servers], words)


def bun(certificate=None, key=None):
    """Returns the peer that runs bun_server.js, with TLS if the paths of a certificate and a key are given."""
    def config(site):
        return [json.dumps({"port": site.port, **({"cert": str(certificate), "key": str(key)} if certificate else {})})]
    return peers.Kind(BUN, BUN, "seed004-web", config, (str(ROOT / "bench" / "stream" / "bun_server.js"),))


@contextlib.contextmanager
def peer(system, case, folder, prefix):
    if system == LIMIT:
        started = limit([*prefix, f"{BUILD}/bench/limit"])
    elif system == BUN:
        started = peers.peers(bun(*make_certificate(folder)) if case.tls else bun(), 1, folder, prefix)
    else:
        started = peers.peers(peers.KINDS[system], case.servers, folder, prefix)
    with started as servers:
        words = ("--header", "Authorization: unchecked") if case.credential else ()
        yield Deployment([one.address for one in servers], [one.pid for one in servers], words)


def deploy(system, case, folder):
    prefix = processor(0) if case.pinned else []
    return herald(case, folder, prefix) if system in (HERALD, SSE) else peer(system, case, folder, prefix)


def run_once(system, case, variant, arguments):
    """Returns the load generator's report, with `failure` if the run does not count."""
    try:
        with bound(case.pinned):
            servers = arguments.servers.get(case, (system, variant), lambda folder: deploy(system, case, folder))
            seconds = SECONDS if case.kind == "idle" else arguments.seconds or SECONDS
            command = [*(processor(1) if case.pinned else []), f"{BUILD}/bench/load", "--json",
                       "--dialect", case.dialect(system, variant), "--servers", ",".join(servers.addresses),
                       "--pid", ",".join(map(str, servers.pids)), *case.words(variant, seconds), *servers.words]
            report, failure = run_load([str(word) for word in command], LONGEST)
    except (Failed, peers.Unavailable, OSError) as error:
        return {"failure": str(error)}
    if failure:
        return report | {"failure": failure}
    if case.kind == "idle":  # The CPU time of other processes does not distort memory.
        report["others_cpu"] = 0
        report["server_rss_per_connection"] = (report["server_rss"] - report["server_rss_before"]) / case.readers
    return report


def brief(result):
    """Returns the progress line for a run."""
    if "server_rss_per_connection" in result:
        return "{server_rss_per_connection:,.0f} B per connection".format(**result)
    return ("{server_cpu_per_million:.3f} us CPU, {deliveries_per_second:,.0f}/s, {bytes_per_delivery:.0f} B, "
            "p99 {latency[p99]:.2f} ms, generator {own_cpu_share:.2f}").format(**result)


@contextlib.contextmanager
def during(arguments):
    with contextlib.closing(CaseServers(ROOT / BUILD)) as arguments.servers:
        yield {}


CAMPAIGN = Campaign(
    name="fanout", about=__doc__.splitlines()[0], cases=CASES, kinds={BUN: bun(), **peers.KINDS}, systems=SYSTEMS,
    quick_systems=SYSTEMS, programs=("heraldd", "herald", "bench/load", "bench/limit"), run_once=run_once, brief=brief,
    page=tables.page, picture=plot.picture, targets=tables.targets, during=during, seconds=SECONDS)


def main(words):
    return go(CAMPAIGN, words)

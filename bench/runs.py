"""Measures Herald on this machine (scripts/bench): starts servers, loads them, prints figures and their medians.

    build ──► servers ──► load --json ──► figures, medians

A run fails when a delivery is lost, doubled or out of order, when a client is refused, or when a server ends
otherwise than as it was asked to, complains in its log or drops a reader."""

import argparse
import contextlib
import dataclasses
import pathlib
import shlex
import statistics
import sys
import tempfile

from backup import backup
from chat import chat_runs
from cluster import cluster, replicas
from files import file_runs
from history_import import import_runs
from identity import identity, site_file, user_list
from ldap_searches import ldap_runs
from organization import organization_runs
from parts import markdown
from rooms import push_fanout, reconnect, stored_rooms
from shared.common import BUILD, QUIET, ROOT, Failed, build, describe, run_load, say, stoppable, urgency
from shared.servers import heraldds
from signin import forward_auth, sign_in
from stream import fanout, links
from web import formatting, switching, visits
from year import year_runs

sys.path.append(str(ROOT / "tests" / "house"))
import closed_pipe  # noqa: E402


@dataclasses.dataclass
class Mode:
    servers: int
    runs: int
    load: list                                  # the load program's options
    heraldd: list = dataclasses.field(default_factory=list)
    figures: list = dataclasses.field(default_factory=list)


def at(*path):
    """A figure's place in the load program's JSON."""
    def take(result):
        for step in path:
            result = result[step]
        return result
    return take


CPU = ("server CPU s per million deliveries", "{:.4f}", at("server_cpu_per_million"))
LATENCY = [(f"latency {name}, ms", "{:.3f}", at("latency", key))
           for name, key in [("p50", "p50"), ("p99", "p99"), ("p99.9", "p999"), ("max", "max")]]
RSS = ("server RSS, MiB", "{:.1f}", lambda result: result["server_rss"] / 2**20)
OWN = ("load generator CPU, cores", "{:.2f}", at("own_cpu_share"))
OTHERS = ("other processes' CPU, cores", "{:.2f}", at("others_cpu"))
REDIRECTS = ("clients redirected 0, 1, 2... times", "{}", at("bounces"))
SPREAD = ("clients at each server", "{}", lambda result: [one["clients"] for one in result["servers"]])

MODES = {
    "load": Mode(3, 1, ["--clients", 500, "--begin", 1, "--publishers", 10, "--rate", 50, "--size", 300,
                        "--seconds", 60, "--warmup", 2],
                 figures=[SPREAD, ("deliveries/s", "{:.0f}", at("deliveries_per_second")), *LATENCY, CPU,
                          ("server CPU, cores", "{:.3f}", at("server_cpu_share")), RSS, OWN, OTHERS]),
    "storm": Mode(3, 5, ["--storm", "--clients", 5000], heraldd=["--connections-per-address", 0],
                  figures=[("time to log in all clients, s", "{:.3f}", at("seconds")), LATENCY[0], LATENCY[1],
                           REDIRECTS, SPREAD,
                           ("server CPU s", "{:.2f}", at("server_cpu_seconds")), OWN, OTHERS]),
}


def load(mode, servers, words):
    command = [f"{BUILD}/bench/load", "--servers", ",".join(server.address for server in servers),
               "--pid", ",".join(str(server.pid) for server in servers), *map(str, mode.load), "--json",
               *(["--progress"] if sys.stderr.isatty() else []), *words]
    for server in servers:
        say(f"          {server.command}")
    say(f"          {shlex.join(command)}")
    report, failure = run_load(command)
    if failure:
        raise Failed(f"{failure}: {report}")
    return report


# --- runs ---------------------------------------------------------------------------------------------------

def show(mode, results):
    """The figures of every run beside their median."""
    width = max(len(name) for name, _, _ in mode.figures)
    say()
    for name, form, take in mode.figures:
        values = [take(result) for result in results]
        texts = [form.format(value) for value in values]
        if isinstance(values[0], list) or len(values) == 1:
            say(f"{name:<{width}}  {'   '.join(texts)}")
            continue
        median = statistics.median(values)
        say(f"{name:<{width}}  median {form.format(int(median) if 'd' in form else median):<10} of {' '.join(texts)}")
    if "deliveries" in results[0]:
        every = [result["deliveries"] for result in results]
        say(f"{'deliveries (all verified)':<{width}}  "
            + ", ".join(f"{sum(one[name] for one in every)} {name.replace('_', ' ')}" for name in every[0]))
    disturbed = [number for number, result in enumerate(results, 1) if result["others_cpu"] > QUIET]
    if disturbed:
        say(f"Other processes used more than {QUIET} cores in run {', '.join(map(str, disturbed))}: "
            "the results may be distorted.")


def measure(mode, runs, words):
    results = []
    for run in range(1, (runs or mode.runs) + 1):
        say(f"run {run}")
        with tempfile.TemporaryDirectory(dir=ROOT / BUILD, prefix="run-") as folder, \
                heraldds(mode.servers, pathlib.Path(folder).relative_to(ROOT), mode.heraldd) as servers:
            results.append(load(mode, servers, words))
    show(mode, results)


def main():
    parser = argparse.ArgumentParser(prog="scripts/bench", description="benchmarks Herald on this machine")
    parser.add_argument("mode", choices=MODES)
    parser.add_argument("--runs", type=int, help="number of runs; the median is reported")
    parser.add_argument("--urgent", action="store_true",
                        help="run at the highest priority (nice -20), for a busy machine; needs root")
    words = sys.argv[1:]
    pages = {"backup": backup, "cluster": cluster, "fanout": fanout, "files": file_runs,
             "forward": forward_auth, "identity": identity, "replicas": replicas, "reconnect": reconnect, "rooms": stored_rooms,
             "signin": sign_in, "organization": organization_runs, "push": push_fanout, "web": visits, "year": year_runs,
             "ldap": ldap_runs, "users": user_list, "apply": site_file, "import": import_runs, "links": links, "markdown": markdown,
             "formatting": formatting, "switching": switching, "chat": chat_runs}
    if words and words[0] in pages:
        return pages[words[0]].main(words[1:])
    cut = words.index("--") if "--" in words else len(words)
    arguments = parser.parse_args(words[:cut])
    try:
        with stoppable(), contextlib.ExitStack() as stack:
            build("heraldd", "bench/load")
            describe()
            if arguments.urgent:
                stack.enter_context(urgency())
            measure(MODES[arguments.mode], arguments.runs, words[cut + 1:])
    except Failed as failure:
        sys.stdout.flush()
        print(f"scripts/bench: {failure}", file=sys.stderr)
        return 1
    except KeyboardInterrupt:
        print("scripts/bench: interrupted; all servers were stopped", file=sys.stderr)
        return 130
    return 0


if __name__ == "__main__":
    sys.exit(closed_pipe.run(main))

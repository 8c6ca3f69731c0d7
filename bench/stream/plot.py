"""The chart of scripts/bench fanout: server CPU time per delivery."""

from shared import chart
from shared.common import HERALD
from stream.cases import BUN, NATS, REDIS, SSE, TCP_CASES, TLS_CASES, WEB_CASES
from stream.tables import CPU, NAMES, Figures

COLOURS = {HERALD: "#0b6e4f", SSE: "#6cc3a0", BUN: "#e08a1e", NATS: "#2563b8", REDIS: "#c0392b"}


def picture(results):
    figures, rows = Figures(results), []
    for transport, cases in (("WebSocket", WEB_CASES), ("TLS WebSocket", TLS_CASES), ("TCP", TCP_CASES)):
        for case in cases:
            values = {system: value for system in COLOURS if (value := figures.median(case.name, system, CPU))}
            if values:
                rows.append((f"{transport}, {case.readers:,} clients, window {case.window}", values))
    return chart.draw("Server CPU time per delivery, µs", rows,
                      {system: (NAMES[system], colour) for system, colour in COLOURS.items()})

"""Of results.json: medians, ratios, verdicts, and how they are written into a page."""

import statistics

from shared.common import PLAIN

BUSY = 0.95  # of a processor, taken by the load program: what it did in a second is then its limit, too
ENOUGH = 3   # undisturbed runs, to leave the disturbed ones out
OWN = ("own_cpu_share",)
NOT_MET = "**not met**"
NONE = "–"


class Figures:
    """Medians of what was measured."""

    def __init__(self, results):
        self.results = results
        self.runs = {}
        for run in results["runs"]:
            self.runs.setdefault((run["case"], run["variant"], run["system"]), []).append(run["result"])

    def has(self, case):
        return any(name == case for name, _, _ in self.runs)

    def counted(self, case, system, variant=PLAIN):
        """The runs that count: those that did not fail; of these the undisturbed, if they are enough."""
        well = [one for one in self.runs.get((case, variant, system), []) if "failure" not in one]
        quiet = [one for one in well if not one["disturbed"]]
        return quiet if len(quiet) >= min(ENOUGH, len(well)) else well

    def values(self, case, system, path, variant=PLAIN):
        found = []
        for one in self.counted(case, system, variant):
            for step in path:
                one = one.get(step) if one is not None else None
            if one is not None:
                found.append(one)
        return found

    def median(self, case, system, path, variant=PLAIN):
        values = self.values(case, system, path, variant)
        return statistics.median(values) if values else None

    def pairs(self, case, path, above, below):
        """Returns the ratio within each round in which neither run failed. `above` and `below` are (variant, system)."""
        def value(run):
            for step in path:
                run = run[step]
            return run

        rounds = zip(self.runs.get((case, *above), []), self.runs.get((case, *below), []))
        return [value(first) / value(second) for first, second in rounds if "failure" not in first | second and value(second)]

    def saturates(self, case):
        """Whether the load program does as much as it can."""
        return True

    def marks(self, case, system, variant=PLAIN):
        counted = self.counted(case, system, variant)
        failed = any("failure" in one for one in self.runs.get((case, variant, system), []))
        busy = self.median(case, system, OWN, variant)
        return ("\\*" if any(one["disturbed"] for one in counted) else "") + \
            ("†" if busy and busy > BUSY and self.saturates(case) else "") + ("‡" if failed else "")


# --- words --------------------------------------------------------------------------------------------------

def number(value, digits=3):
    """Three significant digits, without an exponent."""
    if value is None:
        return NONE
    if value >= 100:
        return f"{value:,.0f}"
    decimals = digits - len(str(int(value))) if value >= 1 else digits
    return f"{value:.{decimals}f}"


def times(value):
    return NONE if value is None else f"{value:.2f}"


def with_range(ratios):
    return f"{times(statistics.median(ratios))} ({times(min(ratios))} to {times(max(ratios))})" if ratios else NONE


def table(head, rows):
    yield "| " + " | ".join(head) + " |"
    yield "|" + "---|" * len(head)
    for row in rows:
        yield "| " + " | ".join(row) + " |"
    yield ""


def cell(figures, case, system, *paths, scale=(), variant=PLAIN):
    """Medians beside each other, with the marks of the runs."""
    values = [figures.median(case, system, path, variant) for path in paths]
    if all(value is None for value in values):
        return "failed" if (case, variant, system) in figures.runs else NONE
    factors = [*scale, *[1] * len(values)]
    texts = [number(value * factor if value is not None else None) for value, factor in zip(values, factors)]
    return " · ".join(texts) + figures.marks(case, system, variant)


def judged(title, value, most=None, least=None):
    """Returns the row of a target: title, figure, bound and verdict. Without a bound, the row has no verdict.

    `value` is a number, or a list with the ratio of each round. A list misses the target only if every round misses it,
    because a range that includes the bound cannot be told from noise. None and an empty list mean not measured.
    """
    if isinstance(value, list):
        values, shown = value, with_range(value)
    else:
        values, shown = [] if value is None else [value], number(value)
    if most is None and least is None:
        return [title, shown, NONE, ""]
    bound = f"≤ {most:g}" if most is not None else f"≥ {least:g}"
    if not values:
        return [title, NONE, bound, "not measured"]
    met = min(values) <= most if most is not None else max(values) >= least
    return [title, shown, bound, "met" if met else NOT_MET]


def verdicts(rows):
    return table(["check", "measured", "target", ""], rows)


def section(title, rows, words=""):
    """A heading, what is to be said, and a table; nothing if the table is empty."""
    rows = list(rows)
    return [f"## {title}", "", *([words, ""] if words else []), *rows] if rows else []


def setting(figures, *more):
    """Yields the table of hardware and versions. docs/benchmarks/README.md describes the build."""
    results = figures.results
    yield from table(["", ""], [[what, text] for what, text in results["facts"].items() if what != "build"] +
                     [["peers", text] for text in [", ".join(results["packages"].values())] if text] +
                     [*more, ["measured", results["begun"]]] +
                     [[f"case `{name}`", text] for name, text in results.get("updates", {}).items()])

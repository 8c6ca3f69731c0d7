"""Copies the figures of a mode's report into the tables of docs/benchmarks/README.md.

The manual chooses the rows and columns, and names them as the report does. A mode's section is the one with the line
"Measured with `scripts/bench MODE` on ...", which is rewritten too."""

import itertools
import re

from shared.common import ROOT, Failed, say
from shared.figures import NONE

PAGE = ROOT / "docs" / "benchmarks" / "README.md"
Table = dict[str, dict[str, str]]  # {row: {column: cell}}
SECTION = r"(?m)^(?=## )"
TABLE = r"(?m)^(?:\|.*\n)+"


def cells_of(table: str) -> list[list[str]]:
    """Returns the header and the rows."""
    return [[cell.strip() for cell in line.split("|")[1:-1]] for line in table.splitlines() if not line.startswith("|-")]


def tables_of(report: str) -> list[Table]:
    """A section is also offered as one row, with the first figure of each system. Of equal headers, the last counts."""
    tables: list[Table] = []
    for section in re.split(SECTION, report):
        for head, *rows in map(cells_of, re.findall(TABLE, section)):
            tables.append({row[0]: dict(zip(head[1:], row[1:])) for row in rows})
            summary = {row[0]: row[1] for row in rows}
            if ratio := re.search(r"relative to .*: \*\*(.*)\*\*", section):
                summary["Ratio"] = ratio[1]
            tables.append({section.partition("\n")[0].removeprefix("## "): summary})
    return tables


def refreshed(table: str, sources: list[Table]) -> str:
    """Takes each row from the narrowest source that has its columns. A cell with a dash stays."""
    head, *rows = cells_of(table)
    lines = table.splitlines()[:2]
    for name, *cells in rows:
        wanted = {column for column, cell in zip(head[1:], cells) if cell != NONE}
        found = [source[name] for source in sources if name in source and wanted <= source[name].keys()]
        if not found:
            raise Failed(f'the manual is unchanged, because the report has no row "{name}" with the columns {sorted(wanted)}')
        figures = min(found, key=len)
        lines.append("| " + " | ".join([name, *(figures[column] if column in wanted else NONE for column in head[1:])]) + " |")
    return "\n".join(lines) + "\n"


def origin(report: str) -> str:
    """Returns the builds, the processors and the peers."""
    builds = re.findall(r"heraldd \S+ at \w+(?: with local changes)?", report)
    processors = re.findall(r"[|;] ([^|;]+), \d+ cores", report)
    peers = re.findall(r"(?m)^\| peers \| (.*) \|$", report)
    return "; ".join(itertools.chain(dict.fromkeys(builds), dict.fromkeys(processors), peers))


def update(mode: str, report: str) -> None:
    """Raises Failed, and leaves the page unchanged, if the report lacks a figure that the page shows."""
    start = f"Measured with `scripts/bench {mode}` on "
    sources, sections = tables_of(report), re.split(SECTION, PAGE.read_text())
    for index, section in enumerate(sections):
        if start in section:
            section = re.sub(TABLE, lambda table: refreshed(table[0], sources), section)
            sections[index] = re.sub(re.escape(start) + ".*", lambda _: f"{start}{origin(report)}.", section)
    PAGE.write_text("".join(sections))
    say(f"updated   {PAGE}")

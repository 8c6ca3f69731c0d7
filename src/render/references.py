"""Writes the character references of HTML, as plain.c looks them up: references.py FILE."""

import html.entities
import sys


def row(name: str, text: str) -> str:
    """As C writes it, whatever bytes it has."""
    return '{"%s", "%s"},\n' % (name, "".join(f"\\{byte:03o}" for byte in text.encode()))


named = {name[:-1]: text for name, text in html.entities.html5.items() if name.endswith(";")}
with open(sys.argv[1], "w", encoding="ascii") as out:
    out.writelines(row(name, named[name]) for name in sorted(named))

"""The server's own table of HTTP routes, which also has those that the OpenAPI document leaves out."""

import subprocess

from .library import built


def routes() -> list[list[str]]:
    """Returns the method and the path of each route."""
    lines = subprocess.run([built("tests", "list_requests")], capture_output=True, text=True, check=True).stdout.splitlines()
    return [words[1:3] for words in map(str.split, lines) if words[0] == "http"]

"""Runs the `sh` examples of the manual as written: each page in order, in one shell, against a fresh server on the default ports.

To cover another page, add it to PAGES. The rules for a page are:

- Every command must succeed. An HTTP status of 400 or more counts as a failure of curl.
- A `text` block directly after an `sh` block must appear in its output. `…` matches anything, and blank lines are ignored.
- `curl -N` must be the last command of its block. The test stops it once the expected output has arrived.
- `<!-- example: fails -->` before a block expects a failure, and `<!-- example: skip -->` leaves the block out.
"""

import os

import pytest
from herald_harness import needs
from herald_harness.apart import apart
from herald_harness.clock import Deadline
from herald_harness.command import command_environment, herald
from herald_harness.pages import ROOT, Shell, blocks_of, seen

PAGES = [
    "../README.md",
    "develop/clients.md",
    "develop/authentication.md",
    "admin/openid-connect.md",
    "admin/common-applications.md",
    "admin/forward-auth.md",
    "develop/accounts.md",
    "develop/messaging.md",
    "develop/rooms.md",
    "develop/files.md",
    "develop/api.md",
    "admin/users.md",
    "admin/sign-up-links.md",
    "admin/rooms-and-files.md",
    "admin/backup.md",
    "admin/monitoring.md",
]

FAILED = "-- failed: "
PRELUDE = f"""
cd "$HOME"
set -E -o pipefail
trap 'echo "{FAILED}$BASH_COMMAND" >&2' ERR
curl() {{
    local status=0
    if [[ " $* " == *" -N "* ]]; then
        command curl -sS --fail-with-body "$@" &
        return
    fi
    [[ " $* " == *" -f "* ]] || set -- --fail-with-body "$@"  # curl refuses the two options together.
    command curl -sS "$@" || status=$?
    if [ /dev/stdout -ef /proc/$$/fd/1 ]; then echo; fi  # A JSON response has no final newline.
    return $status
}}
"""


def examples(page):
    """Yields each `sh` block that is to be run, with the lines of its expected output in `shows`."""
    text = (ROOT / "docs" / page).read_text()
    blocks = list(blocks_of(text, "example"))
    for block, following in zip(blocks, [*blocks[1:], None]):
        if block.language != "sh" or block.name == "skip":
            continue
        if following and any(f"{block.text}```{gap}```text\n{following.text}" in text for gap in ("\n", "\n\n")):
            block.shows = [line for line in following.text.splitlines() if line]
        yield block


def has_expected_output(block, output):
    return seen("\n".join(["…", *block.shows, "…"]), filter(None, output))


def run_example(shell, block):
    output, _ = shell.type(block.text + "echo", Deadline().seconds)
    if "curl -N " in block.text:
        assert block.shows, f"show the output of this stream:\n{block.text}"
        deadline = Deadline()
        while not has_expected_output(block, output) and not deadline.passed():
            output.append(shell.next(deadline.left()) or "")
        shell.type("kill $! || true; wait $! || true; echo", Deadline().seconds)
    report = "\n".join([block.text, "printed:", *output, "expected:", *block.shows])
    assert any(FAILED in line for line in output) == (block.name == "fails"), report
    assert has_expected_output(block, output), report


@needs.mark(needs.program, "curl")
@pytest.mark.parametrize("page", PAGES)
def test_the_examples_of_a_page_run_in_order(page, start, home, tmp_path):
    blocks = list(examples(page))
    assert blocks
    # `herald admin` uses /var/lib/herald by default. A private /var/lib keeps it away from an installed server.
    var_lib = tmp_path / "var-lib"
    var_lib.mkdir()

    def run_page():
        server = start(listen="127.0.0.1:3780")
        (var_lib / "herald").symlink_to(server.directory)
        (home / "build").mkdir()  # The README uses the paths of ./scripts/run.
        (home / "build" / "herald").symlink_to(herald())
        (home / "build" / "run-data").symlink_to(server.directory)
        shell = Shell(command_environment(home, PATH=f"{herald().parent}:{os.environ['PATH']}"))
        try:
            shell.type(PRELUDE, Deadline().seconds)
            for block in blocks:
                run_example(shell, block)
        finally:
            shell.close()

    apart(tmp_path, run_page, over={"/var/lib": var_lib})

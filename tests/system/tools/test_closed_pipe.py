"""Scripts end without a traceback when the reader of their output, such as `head`, has closed the pipe."""

import os
import signal
import subprocess
import sys

import pytest
from herald_harness import Deadline
from herald_harness.command import url
from herald_harness.server import ROOT


def run_into_closed_pipe(script, *words):
    """Runs Python with -E, so that its output is buffered even if PYTHONUNBUFFERED is set."""
    reader, writer = os.pipe()
    os.close(reader)
    with open(writer, "wb") as pipe:
        done = subprocess.run([sys.executable, "-BE", ROOT / script, *words], stdin=subprocess.DEVNULL, stdout=pipe,
                              stderr=subprocess.PIPE, text=True, timeout=Deadline().seconds, check=False)
    assert done.stderr == ""
    return done.returncode


def test_lint_ends_quietly():
    assert run_into_closed_pipe("tests/house/lint.py", "pure") == 128 + signal.SIGPIPE


@pytest.mark.parametrize("script", ["tests/house/stages.py", "bench/runs.py"])
def test_help_ends_quietly(script):
    run_into_closed_pipe(script, "--help")


@pytest.mark.open
def test_the_python_client_ends_quietly(start):
    server = start()
    client = server.anonymous()
    client.publish({"n": 1})
    client.hear(n=1)
    assert run_into_closed_pipe("examples/herald.py", "", url(server)) == 0

"""Programs that were written for the client libraries of the previous release keep working with today's.

test_released.py runs the same programs with the released clients, against today's server."""

import inspect
import json
import runpy
import subprocess

from herald_harness import needs
from herald_harness.released import previous_release, replay
from herald_harness.server import ROOT

EXAMPLES = ROOT / "examples"
RELEASED = previous_release() / "examples"

JAVASCRIPT_NAMES = """
    const client = await import(process.argv[1]);
    console.log(JSON.stringify([...Object.keys(client), ...Object.keys(new client.Herald()),
                                ...Object.getOwnPropertyNames(client.Herald.prototype)]));"""


def test_the_programs_of_the_release_get_the_same_results_from_the_current_clients(plain, tmp_path, monkeypatch):
    monkeypatch.setenv("HERALDD", str(plain / "heraldd"))
    changed = replay(RELEASED.parent / "clients.session", plain, tmp_path, EXAMPLES)
    assert not changed, changed


def test_the_javascript_client_keeps_its_exports_methods_and_fields():
    command = [needs.program("node"), "--input-type=module", "-e", JAVASCRIPT_NAMES]
    old, new = (set(json.loads(subprocess.check_output([*command, folder / "herald.js"]))) for folder in (RELEASED, EXAMPLES))
    assert "publish" in old and old <= new


def parameters(method):
    return [(one.name, one.kind, one.default) for one in inspect.signature(method).parameters.values()]


def test_the_python_client_keeps_its_methods_their_parameters_and_its_fields():
    old, new = (runpy.run_path(str(folder / "herald.py"))["Herald"]() for folder in (RELEASED, EXAMPLES))
    for name in ["__init__", *(name for name in dir(old) if not name.startswith("_"))]:
        assert hasattr(new, name), name
        if callable(getattr(old, name)):
            before, now = parameters(getattr(old, name)), parameters(getattr(new, name))
            positional = [one for one in before if one[1] is inspect.Parameter.POSITIONAL_OR_KEYWORD]
            assert now[:len(positional)] == positional and set(before) <= set(now), name

"""Data and programs of earlier releases go on working with today's (tests/released; CONTRIBUTING.md says how a release adds
its own).

What a release answered was recorded as sessions of a shell (herald_harness/session.py): the commands that scripts use, requests
to the API, messages of the stream, the options, a program that was written for libherald; and the same with data that it left."""

import re

import pytest
import yaml
from herald_harness.released import RELEASED, replay
from herald_harness.server import ROOT
from herald_harness.session import Step, differences

SESSIONS = sorted(RELEASED.glob("*/*.session"))
APIS = sorted(RELEASED.glob("*/openapi.yaml"))
# A release's other sessions use the same features in less time.
LONG = {"567429ba made", "567429ba push", "faf6b301 made", "bbf802a2 made", "d1793ab4 made", "cfcc8117 made"}


def name(path):
    return f"{path.parent.name} {path.stem}"


@pytest.mark.parametrize("path",
                         [pytest.param(one, marks=[pytest.mark.long] * (name(one) in LONG)) for one in SESSIONS], ids=name)
def test_what_a_release_answered_is_answered_still(path, plain, tmp_path, monkeypatch):
    monkeypatch.setenv("HERALDD", str(plain / "heraldd"))
    changed = replay(path, plain, tmp_path)
    assert not changed, changed


OBJECT = '{"a":1,"b":["x"],"info":"words"}'


@pytest.mark.parametrize("was, now, stays", [
    ("x", "x", True), ("x", "y", False), ("x", "x\nx", False), ("x", "", False), ("+x\ny", "y\nz\nx", True),
    ("+x\nx", "x", False), ("Allow: GET, PUT", "Allow: PUT, POST, GET", True), ("Allow: GET, PUT", "Allow: GET", False),
    ('herald_build_info{version="0.1.0"}', 'herald_build_info{version="0.2.0"}', True),
    ('herald_build_info{version="0.1.0"}', 'herald_build_info{version="0.6.0-dev"}', True),
    ('herald_build_info{version="0.1.0"}', 'herald_build_info{release="0.2.0"}', False),
    (OBJECT, '{"c":0,"b":["x"],"a":2,"info":"other words"}', True), (OBJECT, '{"a":1,"b":["x"]}', False),
    ('{"a":[{}]}', '{"a":[{"d":0}]}', True), ('{"a":[{"d":0}]}', '{"a":[{}]}', False), ('{"a":[]}', '{"a":[{}]}', False),
    (OBJECT, '{"a":"1","b":["x"],"info":"words"}', False), (OBJECT, '{"a":1,"b":["y"],"info":"words"}', False),
    (OBJECT, '{"a":1,"b":["x"],"info":null}', False), (OBJECT, '{"a":true,"b":["x"],"info":"words"}', False),
])
def test_what_may_change_and_what_may_not(was, now, stays):
    grows = was.startswith("+")
    old, new = (Step("", grows, text.removeprefix("+").splitlines()) for text in (was, now))
    assert (not differences(old, new)) == stays
    assert differences(old, Step("", grows, old.output, 1)) == ["status 1, not 0"]


# --- the API, as it is written ------------------------------------------------------------------------------------


def resolved(api, schema):
    while "$ref" in schema:
        place = api
        for word in schema["$ref"].removeprefix("#/").split("/"):
            place = place[word]
        schema = place
    return schema


def members(api, schema, path):
    """{path of a member: its types} of all that answers may have."""
    schema = resolved(api, schema)
    kind = schema.get("type", [])
    found = {path: set(kind if isinstance(kind, list) else [kind])}
    for one, other in schema.get("properties", {}).items():
        found |= members(api, other, f"{path}.{one}")
    if "items" in schema:
        found |= members(api, schema["items"], f"{path}[]")
    return found


def promised(api):
    """{what a program may rely on: its types}: routes, parameters, statuses, headers, members of answers."""
    found = {}
    for route, methods in api["paths"].items():
        for method, operation in methods.items():
            place = f"{method} {route}"
            if not isinstance(operation, dict) or "responses" not in operation:
                continue
            for one in operation.get("parameters", []):
                one = resolved(api, one)
                found[f"{place} takes {one['in']} {one['name']}"] = set()
            for status, answer in operation["responses"].items():
                answer = resolved(api, answer)
                found[f"{place} {status}"] = set()
                found |= {f"{place} {status} header {header}": set() for header in answer.get("headers", {})}
                for media, content in answer.get("content", {}).items():
                    found |= members(api, content.get("schema", {}), f"{place} {status} {media} ")
    return found


@pytest.mark.parametrize("path", APIS, ids=lambda path: path.parent.name)
def test_all_that_the_api_of_a_release_had_is_there(path):
    was = promised(yaml.load(path.read_text(), yaml.CSafeLoader))
    now = promised(yaml.load((ROOT / "docs" / "openapi.yaml").read_text(), yaml.CSafeLoader))
    assert len(was) > 100 and any(re.search(r" 200 application/json .*\.login$", one) for one in was)
    lost = [one for one, types in was.items() if one not in now or not now[one] <= (types or now[one])]
    assert not lost, "\n".join(lost)

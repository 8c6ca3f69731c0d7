"""The data of every release, and programs for the previous release, work with today's programs.

tests/released has the recorded shell sessions (herald_harness/session.py). CONTRIBUTING.md explains how to record a release."""

import re

import pytest
import yaml
from herald_harness.released import previous_release, releases, replay
from herald_harness.server import ROOT
from herald_harness.session import Step, differences, read

LONG = {"cluster", "push"}  # These sessions mostly wait.


def is_replayed(path):
    """An older release's session that starts without data only shows what the recorded data holds."""
    session = read(path)
    return path.parent == previous_release() or session.says("data") or not session.says("leaves")


SESSIONS = [path for release in releases() for path in sorted(release.glob("*.session")) if is_replayed(path)]


def name(path):
    return f"{path.parent.name} {path.stem}"


@pytest.mark.parametrize("path",
                         [pytest.param(one, marks=[pytest.mark.long] * (one.stem in LONG)) for one in SESSIONS], ids=name)
def test_what_a_release_answered_is_answered_still(path, plain, tmp_path, monkeypatch):
    monkeypatch.setenv("HERALDD", str(plain / "heraldd"))
    changed = replay(path, plain, tmp_path)
    assert not changed, changed


def test_the_data_and_the_backups_of_every_release_are_opened():
    for release in releases():
        sessions = [read(path) for path in SESSIONS if path.parent == release]
        assert any(one.says("data") == ["stopped"] and one.says("restores") is None for one in sessions), release
        assert any(one.says("restores") for one in sessions) or release.name == "0.1.0", release  # 0.1.0a had no backups.


OBJECT = '{"a":1,"b":["x"],"info":"words"}'


@pytest.mark.parametrize("was, now, stays", [
    ("x", "x", True), ("x", "y", False), ("x", "x\nx", False), ("x", "", False), ("+x\ny", "y\nz\nx", True),
    ("+x\nx", "x", False), ("Allow: GET, PUT", "Allow: PUT, POST, GET", True), ("Allow: GET, PUT", "Allow: GET", False),
    ('herald_build_info{version="0.1.0"}', 'herald_build_info{version="0.2.0"}', True),
    ('herald_build_info{version="0.1.0"}', 'herald_build_info{version="0.6.0-dev"}', True),
    ('herald_build_info{version="0.1.0"}', 'herald_build_info{release="0.2.0"}', False),
    (OBJECT, '{"c":0,"b":["x"],"a":2,"info":"other words"}', True), (OBJECT, '{"a":1,"b":["x"]}', False),
    ('data: {"a":1}', 'data: {"a":2,"b":1}', True), ('data: {"a":1}', '{"a":1}', False), ('[{"a":1}]', '[{"a":1,"b":1}]', True),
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


def test_the_api_has_everything_that_the_previous_release_had():
    was = promised(yaml.load((previous_release() / "openapi.yaml").read_text(), yaml.CSafeLoader))
    now = promised(yaml.load((ROOT / "docs" / "openapi.yaml").read_text(), yaml.CSafeLoader))
    assert len(was) > 100 and any(re.search(r" 200 application/json .*\.login$", one) for one in was)
    lost = [one for one, types in was.items() if one not in now or not now[one] <= (types or now[one])]
    assert not lost, "\n".join(lost)

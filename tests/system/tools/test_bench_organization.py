"""scripts/bench organization: its substitution of IDs, its targets, and a run with 100 users."""

import contextlib
import json
import pathlib
import shutil
import uuid

import pytest
from herald_harness import binary
from herald_harness.browser import Driver
from organization import organization_runs, scenarios
from organization.light_clients import Client, personalize
from organization.organization_page import EVENTS, ONE_PAGE, SIZES, sources
from organization.population import User, populate
from organization.recorder import Step, postponed
from shared import manual
from shared.common import Failed
from shared.figures import NOT_MET

RECORDED, OTHER = (User(f"bafigo0000{index}", str(uuid.uuid4()), True, [str(uuid.uuid4())], [str(uuid.uuid4())], [10**15 + index])
                   for index in range(2))


def replayed(request):
    return personalize(request, Client(0, OTHER, RECORDED).identifiers, "session=own", "own.cursor").decode()


@pytest.mark.parametrize("template", [
    "GET /v1/messages?to={0.rooms[0]}&after={0.markers[0]}&q=%40{0.login} HTTP/1.1\r\nHerald-Account: {0.uuid}\r\n\r\n",
    "GET /v1/new?users={0.uuid}%2C{0.peers[0]} HTTP/1.1\r\nIf-None-Match: \"7\"\r\n\r\n",
    "PUT /v1/read?with={0.peers[0]} HTTP/1.1\r\nContent-Length: 23\r\n\r\n{{\"id\":{0.markers[0]}}}",
    f"GET /v1/identities/{RECORDED.uuid}/avatar?v=1 HTTP/1.1\r\nAccept: */*\r\n\r\n",
    "GET /v1/activities?since=1798621774954726 HTTP/1.1\r\nAccept: */*\r\n\r\n",
], ids=["query", "list", "body", "avatar", "shared message"])
def test_a_light_client_replaces_only_the_recorded_users_own_ids(template):
    template = template.replace("\r\n", "\r\nHost: herald\r\n", 1)
    assert replayed(template.format(RECORDED)) == template.format(OTHER)


def test_a_light_client_uses_its_own_session_and_cursor():
    template = "GET /v1/activities?since={0}.cursor&rooms=all HTTP/1.1\r\nHost: herald\r\nCookie: session={0}\r\n\r\n"
    assert replayed(template.format("recorded")) == template.format("own")


def test_only_the_additional_requests_of_a_poll_belong_to_the_event():
    members, presence = Step("GET /members HTTP/1.1", 200), Step("GET /presence HTTP/1.1", 200)
    assert postponed([presence, members, presence], [presence]) == [members, presence]


def results(factor):
    result = {"cpu": 0.01 * factor, "bytes": 60_000 * factor, "requests": 1, "clients": 1, "memory": 2**27, "run": "a machine"}
    return {event: result | ({"wait": 0.01 * factor} if event == "forward" else {}) for event in EVENTS}


@pytest.mark.parametrize("size, event, changes, missed", [
    (5000, "add", {"cpu": 100}, None),
    (5000, "idle", {"cpu": 100}, None),
    (5000, "restart", {"bytes": 890_000}, None),
    (5000, "restart", {"bytes": 910_000}, "reconnecting: bytes ÷ 0.2.0"),
    (5000, "forward", {"wait": 100}, None),
    (20000, "forward", {"wait": 0.061}, "added: time, 20,000 ÷ 5,000"),
    (5000, "reactions", {"bytes": 101_000}, "kB for each page"),
    (20000, "topic", {"cpu": 0.061}, "topic: CPU, 20,000 ÷ 5,000"),
    (20000, "load", {"bytes": 91_000}, "load: bytes"),
    (20000, "mention", {"cpu": 0.0049}, None),
    (20000, "mention", {"cpu": 0.0051}, "mention: CPU"),
    (20000, "idle", {"memory": 257 * 2**20}, "Peak memory"),
])
def test_the_report_fails_for_exactly_the_missed_target(size, event, changes, missed, tmp_path, monkeypatch, capsys):
    saved = {users: results(1) for users in SIZES} | {"earlier": results(100)}
    for users in SIZES:
        saved[users]["mention"]["cpu"] = 0.001
    saved[size][event] |= changes
    for name, figures in saved.items():
        (tmp_path / f"{name}.json").write_text(json.dumps(figures))
    for name, path in {"FOLDER": tmp_path, "EARLIER": tmp_path / "earlier.json"}.items():
        monkeypatch.setattr(organization_runs, name, path)
    monkeypatch.setattr(manual, "PAGE", pathlib.Path(shutil.copy(manual.PAGE, tmp_path)))

    assert organization_runs.main(["--report"]) == (1 if missed else 0)
    rows = [row for row in capsys.readouterr().out.splitlines() if NOT_MET in row]
    assert [missed in row for row in rows] == ([True] if missed else [])
    page = (tmp_path / "organization.md").read_text()
    assert "≤" not in page and "0.2.0" not in page
    *_, medium, large = next(row for row in page.splitlines() if row.startswith("| An idle minute")).split(" | ")
    assert f"| An idle minute | {medium} | {large}" in manual.PAGE.read_text()


def test_the_page_names_the_events_of_a_later_run():
    saved = {5000: results(1)}
    saved[5000]["idle"]["run"] = "a later run"
    assert list(sources(saved)) == [["5,000", "a machine"], ["5,000 (idle)", "a later run"]]


@pytest.mark.long
def test_the_idle_minute_replays_the_polls_of_the_pages_in_use(tmp_path):
    program, folder = binary(), tmp_path / "users"
    users = populate(program, folder, 210)  # A smaller General has events instead of polls.
    with Driver() as driver, contextlib.ExitStack() as stack:
        # Half a minute is one period of the poll.
        result = scenarios.Organization(stack, driver, program, folder / "data", users, pace=0.5).idle()
    assert (result["clients"], result["requests"]) == (83, 9)
    assert all("/members?details=true&users=" in line for line in result["recorded"])


@pytest.mark.long
def test_every_event_is_measured_and_a_faulty_replay_is_noticed(tmp_path, monkeypatch):
    monkeypatch.setattr(scenarios, "BATCHES", 1)
    folder = tmp_path / "users"
    users = populate(binary(), folder, 100)
    with Driver() as driver, contextlib.ExitStack() as stack:
        organization = scenarios.Organization(stack, driver, binary(), folder / "data", users, pace=0.05)
        measured = {event: getattr(organization, event)() for event in EVENTS}
        assert all(result["bytes"] > 0 for event, result in measured.items() if event not in ("idle", "mention"))
        for event, clients in ({"arrival": 39, "restart": 39} | dict.fromkeys(ONE_PAGE, 1)).items():
            assert measured[event]["requests"] == clients * len(measured[event]["recorded"])
        assert measured["forward"]["wait"] > 0

        with pytest.raises(Failed, match="status 401 instead of 200"):
            organization.one_page([Step("GET /v1/read HTTP/1.1\r\nHost: herald\r\n\r\n", 200)])
        organization.clients.disconnect(organization.clients.all[0])
        monkeypatch.setattr(scenarios, "DELIVERY_SECONDS", 5)
        with pytest.raises(Failed, match="^1 clients did not receive"):
            organization.topic()
        with pytest.raises(Failed, match="39 users are online instead of 40"):
            organization.check_online()

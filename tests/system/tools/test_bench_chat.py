"""Runs scripts/bench chat on a small scale, with invented text. These tests never judge speed."""

import contextlib
import copy
import os
import pathlib
import re
import subprocess
import sys
import tempfile

import pytest
from chat import chat_page, chat_runs, ejabberd, postgres, postgres_search, workloads
from chat.chat_cases import CASES, EJABBERD, POSTGRES
from chat.team import BUSY, Size, Team, comparable
from cluster.replicas import children
from herald_harness import binary
from herald_harness.bench_inquire import package_of
from herald_harness.clock import eventually
from shared import campaign
from shared.common import HERALD, Failed
from shared.earlier import EARLIER
from shared.figures import NOT_MET
from year.processes import cpu_time, family_cpu_time

SIZE = Size(messages=1500, users=30, rooms=12, conversations=60, busy_rooms=8, busy_conversations=5,
            unread_rooms=5, ordinary_rooms=4)
SENTENCES = ["We left because it rained.", "Welcome to the real world.", "To be or not to be?",
             *(f"It's {n}." for n in range(20))]
BY_NAME = {case.name: case for case in CASES}


@pytest.fixture(scope="module")
def team():
    return Team(SIZE, SENTENCES)


@pytest.fixture(autouse=True)
def no_pauses(monkeypatch):
    monkeypatch.setattr(workloads, "AFTERMATH", 0)
    monkeypatch.setattr(workloads, "PAUSE", 0)


def measure(team, system, case):
    with workloads.prepared(team, system, case, 0) as run:
        return run(0)


def assert_wrong_results_are_noticed(team, system, cases):
    """The system has the right messages, so a team with other texts stands for a system that is wrong."""
    other = copy.copy(team)
    other.by_place = [[one._replace(text=one.text + "!") for one in messages] for messages in team.by_place]
    other.messages = sorted(one for messages in other.by_place for one in messages)
    unread_fewer = copy.copy(team)
    unread_fewer.unread = team.unread[1:]
    for name in cases:
        with pytest.raises(Failed, match="is wrong"):
            measure(unread_fewer if name == "return-busy" else other, system, BY_NAME[name])


def assert_deliveries_are_stored_and_checked(team, system, monkeypatch):
    with contextlib.closing(system.connect(BUSY)) as client:
        before = client.page(team.rooms[0])[0]
        measure(team, system, BY_NAME["lone-500"])
        assert client.page(team.rooms[0])[0][:3] == [*((team.rooms[0].members[0], text) for text in SENTENCES[1::-1]), before[0]]
        send = type(client).send
        monkeypatch.setattr(type(client), "send", lambda self, place, text: send(self, place, text + "!"))
        with pytest.raises(Failed, match="has received is wrong"):
            measure(team, system, BY_NAME["direct"])


def results(costs):
    return {"runs": [{"case": case, "variant": "", "system": system, "result": {"ms": ms, "disturbed": False}}
                     for (case, system), ms in costs.items()]}


def test_the_same_seed_gives_the_team_that_the_page_describes(team):
    assert Team(SIZE, SENTENCES).messages == team.messages and len(team.messages) == SIZE.messages
    places = [team.places[number] for number in team.places_of(BUSY)]
    assert [sum(bool(place.name) == is_room for place in places) for is_room in (True, False)] == [8, 5]
    assert len({message.place for message in team.unread} & set(team.places_of(BUSY))) == SIZE.unread_rooms
    assert all(message.author in team.places[message.place].members for message in team.messages)


@pytest.mark.parametrize("text, kept", [
    ("Because.", True), ("the real world, again", True), ("to be ordinary", False), ("surreal world", False),
    ("real, world", False), ("stopwatches", False), ("ask @ann", False), ("a <b> tag", False), ("a :smile: code", False),
    ('"To be fair, Doctor"', True)])
def test_a_text_is_left_out_if_the_systems_could_disagree_about_it(text, kept):
    assert comparable(text) == kept


@pytest.mark.parametrize("case, peer, ms, missed", [
    ("lone-10", EJABBERD, 2, 0), ("lone-10", EJABBERD, 1.9, 1), ("return-busy", EJABBERD, 1.9, 1), ("scroll", EJABBERD, 1.9, 1),
    ("rare", POSTGRES, 0.1, 0), ("lone-10", EARLIER, 0.1, 0)])
def test_herald_may_cost_half_of_ejabberd(case, peer, ms, missed):
    assert chat_page.targets(results({(case, HERALD): 1, (case, peer): ms})).count(NOT_MET) == missed


def test_chosen_cases_read_before_they_write():
    assert campaign.parse(chat_runs.CAMPAIGN, ["--cases", "direct,page,rare"]).cases == "rare,page,direct"


def test_the_cpu_time_includes_living_and_exited_descendants():
    burn = "import time\nwhile time.process_time() < 0.1: pass\n"
    waiting = burn + "print(flush=True); input()"
    script = f"import subprocess, sys\nfor code in {burn!r}, {waiting!r}: subprocess.run([sys.executable, '-c', code])"
    with subprocess.Popen([sys.executable, "-c", script], stdin=subprocess.PIPE, stdout=subprocess.PIPE) as parent:
        parent.stdout.readline()
        (child,) = children(parent.pid)
        living, total = cpu_time(parent.pid, child), family_cpu_time(parent.pid)
        parent.communicate(b"\n")
    assert total - living >= 0.08


def test_herald_passes_every_case_and_wrong_results_are_noticed(team, tmp_path, monkeypatch):
    with chat_runs.herald(team, str(binary()), tmp_path, ()) as herald:
        assert_wrong_results_are_noticed(team, herald, ["rare", "wait", "page", "page-direct", "return-busy"])
        costs = {(case.name, HERALD): measure(team, herald, case)["ms"] for case in CASES}
        assert_deliveries_are_stored_and_checked(team, herald, monkeypatch)
    assert min(costs.values()) > 0
    page = chat_page.page(results(costs) | {"facts": {}, "packages": {}, "begun": "today", "rounds": 1, "seconds": 1, "texts": "",
                                            "storage": {"type": "ext4", "sync_ms": 1}, "team": chat_page.describe(team)})
    assert [page.count(f"\n| {case.title} | ") for case in CASES] == [1] * len(CASES)


def family(pid):
    return [pid, *(descendant for child in children(pid) for descendant in family(child))]


def is_alive(pid):
    with contextlib.suppress(FileNotFoundError, ProcessLookupError):
        return ") Z " not in pathlib.Path(f"/proc/{pid}/stat").read_text()
    return False


def listening_addresses(pids):
    """Returns the hexadecimal IP addresses on which these processes accept connections."""
    inodes = set()
    for pid in pids:
        with contextlib.suppress(FileNotFoundError):
            for link in pathlib.Path(f"/proc/{pid}/fd").iterdir():
                inodes.update(re.findall(r"socket:\[(\d+)", os.readlink(link)))
    rows = [line.split() for name in ("tcp", "tcp6") for line in pathlib.Path(f"/proc/net/{name}").read_text().splitlines()[1:]]
    return [row[1].partition(":")[0] for row in rows if row[3] == "0A" and row[9] in inodes]


@pytest.mark.long
@pytest.mark.parametrize("name, module, wrong", [(EJABBERD, ejabberd, ["page", "page-direct", "return-busy"]),
                                                 (POSTGRES, postgres_search, ["rare", "wait"])], ids=[EJABBERD, POSTGRES])
def test_a_peer_passes_its_cases_listens_only_on_loopback_and_stops(name, module, wrong, team, monkeypatch):
    package_of(POSTGRES, postgres.KIND)
    package_of(name, chat_runs.CAMPAIGN.kinds[name])
    with tempfile.TemporaryDirectory(dir="/var/tmp") as folder:  # The user nobody cannot reach tmp_path.
        os.chmod(folder, 0o711)
        with module.running(team, pathlib.Path(folder), ()) as peer:
            assert_wrong_results_are_noticed(team, peer, wrong)
            assert all(measure(team, peer, case)["ms"] > 0 for case in CASES if case.peer == name)
            if name == EJABBERD:
                assert_deliveries_are_stored_and_checked(team, peer, monkeypatch)
            pids = [pid for root in peer.pids for pid in family(root)]
            assert listening_addresses(pids) == ["0100007F"] * len(peer.pids)
    eventually(lambda: not any(map(is_alive, pids)), "the end of all processes")

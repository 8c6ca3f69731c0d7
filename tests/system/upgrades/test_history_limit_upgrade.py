"""Release 0.7.0 evicted messages at 1 GiB by default. That ends with an upgrade or a restore of its data."""

from types import SimpleNamespace

import pytest
from herald_harness import eventually
from herald_harness.backlog import count_rows
from herald_harness.cluster import Cluster, needs_etcd
from herald_harness.command import DONE, herald_run
from herald_harness.mattermost import Export, write_zip
from herald_harness.recorded_data import RecordedData, recorded_person
from herald_harness.room_requests import settled
from herald_harness.rooms import School

pytestmark = pytest.mark.long
GIB = 1 << 30
FULL = 1002  # This many messages count as 1 GiB in full.session.


def evicts(server):
    before = count_rows(server)
    assert settled(server, recorded_person("bob"), "POST", "/v1/activities?to=team", {"text": "x" * 100_000})[0] == 202
    return count_rows(server) <= before


def test_a_single_server_stops_evicting(start, tmp_path):
    recorded = RecordedData("7c1c9cca/full", tmp_path)
    assert count_rows(SimpleNamespace(directory=recorded.options["data"])) <= FULL  # The last post evicted messages.
    school = School(server := start(**recorded.options), {})
    assert school.ask("GET", "/v1/status")["history"]["quota"] == GIB
    assert not evicts(server) and school.ask("GET", "/v1/status")["history"]["bytes"] > GIB
    school.set("herald.history.size", "1GiB")
    eventually(lambda: school.ask("GET", "/v1/status")["history"]["bytes"] <= GIB, "the former limit applies again")


@pytest.mark.parametrize("as_cluster", [False, pytest.param(True, marks=needs_etcd)], ids=["server", "cluster"])
def test_a_restored_database_of_0_7_0_evicts_nothing(start, tmp_path, as_cluster):
    recorded, data = RecordedData("7c1c9cca/full", tmp_path), tmp_path / "member0"
    assert herald_run(tmp_path, "restore", recorded.folder / "full/state.db", "--data", data).returncode == DONE
    server = Cluster.of_three(start, tmp_path).members[0] if as_cluster else start(data=data)
    assert not evicts(server) and count_rows(server) == FULL + 1


def test_an_import_into_a_database_of_0_7_0_evicts_nothing(tmp_path):
    data = RecordedData("7c1c9cca/full-before-import", tmp_path).options["data"]
    export = Export().channel("town").user("ann", "town").post("town", "ann", "imported")
    archive = write_zip(tmp_path / "export.zip", export.entries())
    done = herald_run(tmp_path, "message", "import", archive, "--data", data, "--yes")
    assert done.returncode == DONE, done
    assert count_rows(SimpleNamespace(directory=data)) == 2

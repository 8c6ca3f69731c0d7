"""A server of release 0.7.0 becomes private with the upgrade, whatever its database and its options said."""

import pytest
from herald_harness import new_name
from herald_harness.cluster import ask
from herald_harness.recorded_data import RecordedData, recorded_person

pytestmark = pytest.mark.long


def registration(server):
    return ask(server, "POST", "/v1/identities", {"login": new_name()})[0]


def test_the_data_and_the_printed_configuration_of_an_open_server_start_private(start, tmp_path, monkeypatch):
    monkeypatch.delenv("HERALD_OPEN")
    recorded, visitor = RecordedData("7c1c9cca/open", tmp_path), recorded_person("visitor").user
    config = recorded.folder / "herald.conf"
    new = start("-c", config, **recorded.options)
    assert registration(new) == ask(new, "GET", "/v1/identities")[0] == ask(new, "GET", "/metrics")[0] == 401
    assert new.lets_in(*visitor) and not new.lets_in("anonymous", "") and not new.registers(new_name(), "x")
    assert new.wait_log("problem=closed").fields["why"].endswith(": 1")
    new.stop()

    config.write_text(config.read_text() + "open = yes\n")
    assert registration(start("-c", config, **recorded.options)) == 201

"""Release 0.7.0 stored no kind of room, and kept the facts of its import in other tables."""

import re
import shutil

import pytest
from herald_harness.command import herald_run
from herald_harness.recorded_data import RecordedData, recorded_person
from herald_harness.replicas import tables_of
from herald_harness.rooms import School
from herald_harness.user_rooms import ask_as, conversations

pytestmark = pytest.mark.long


def test_an_upgrade_and_a_restore_keep_the_facts_of_an_import_except_an_erased_name(start, tmp_path):
    def serve(data):
        school = School(start(data=data), {})
        school.people["ann"] = recorded_person("ann")
        return school

    def titles(school):
        return [ask_as(school, "ann", "GET", f"/v1/read?with={authors[name]}").json["rooms"][0]["name"]
                for name in ("ci", "gone")]

    recorded, restored = RecordedData("7c1c9cca/conversations", tmp_path).folder, tmp_path / "restored"
    authors = dict(re.findall(r"^  (\w+) \(imported\) .* (\S{36})$", (recorded / "report.txt").read_text(), re.M))
    backup = shutil.copy(recorded / "data/state.db", tmp_path / "earlier.db")
    assert herald_run(tmp_path, "restore", backup, "--data", restored).returncode == 0
    for data in recorded / "data", restored:
        school = serve(data)
        assert titles(school) == ["ci (imported)", "gone (imported)"]
        assert list(conversations(school, "ann").values()) == [["bob", "cy"]]
        assert tables_of(school.server)["send_cursors"]["id"] == []
        school.server.stop()
        again = herald_run(tmp_path, "message", "import", recorded / "export.zip", "--data", data)
        assert "already has an imported history" in again.stderr

    school = serve(restored)
    school.ask("POST", f"/v1/identities/{authors['gone']}/erasure")
    school.server.stop()
    assert herald_run(tmp_path, "restore", backup, "--data", restored, "--yes").returncode == 0
    assert titles(serve(restored)) == ["ci (imported)", ""]

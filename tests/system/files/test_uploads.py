"""Creating, writing, listing and deleting files."""

import pytest
from herald_harness.files import CHUNK, PUT_MAX, Files, bytes_on_disk, contents
from herald_harness.rooms import School


@pytest.fixture
def school(start):
    return School(start(), {"7b": ["x", "y"]}, "z")


def test_a_file_is_uploaded_attached_and_deleted(school):
    x, data = Files(school.server, school["x"]), contents(PUT_MAX + CHUNK + 7)
    assert "files" in x.request("GET", "/v1/features").json["features"]
    created = x.create(len(data), "plan.pdf")
    file = created.json["id"]
    assert (created.status, created.header("location")) == (201, f"/v1/files/{file}")
    assert created.json == {"id": file, "name": "plan.pdf", "size": len(data), "received": 0}
    assert x.put(file, 0, data[:PUT_MAX]).json == {"received": PUT_MAX}
    assert x.put(file, PUT_MAX, data[PUT_MAX:]).json == {"received": len(data)}
    assert bytes_on_disk(school.server, file) == data
    message = x.attach("to=7b", file)
    assert x.request("GET", "/v1/messages?to=7b").json["messages"][0]["files"] == [
        {"id": file, "name": "plan.pdf", "size": len(data)}]
    assert x.page()["files"][0]["message"] == message
    assert school.ask("GET", "/v1/file-usage")["uploaders"][0]["used"] == len(data)
    assert x.delete(file).status == 204
    assert x.page() == {"files": [], "used": 0, "quota": 1 << 30, "max": 100 << 20, "next": None}

"""What admins see of the files, and how they delete those of one uploader."""

import re

import pytest
from herald_harness import control, eventually
from herald_harness.files import Files
from herald_harness.rooms import School

pytestmark = pytest.mark.open


@pytest.fixture
def school(start):
    return School(start(), {"7b": ["x", "y"]}, "chief")


def test_admins_see_the_usage_of_each_uploader_also_after_the_account_is_deleted(school):
    x, y = (Files(school.server, school[login]) for login in "xy")
    school.change("x", name="Xenia")
    x.begin(10)
    y.attach("with=x", y.upload(bytes(300)))
    y.begin(5000)
    school.ask("DELETE", f"/v1/identities/{school['y'].uuid}")
    first = school.ask("GET", "/v1/file-usage?limit=1")
    assert first == {"used": 310, "limit": 10 << 30, "count": 2, "next": first["next"],
                     "uploaders": [{"uuid": school["y"].uuid, "name": "", "count": 1, "used": 300}]}
    assert school.ask("GET", f"/v1/file-usage?after={first['next']}")["uploaders"] == [
        {"uuid": school["x"].uuid, "login": "x", "name": "Xenia", "count": 1, "used": 10}]
    metrics = dict(re.findall(r"(?m)^herald_files(\w*) (\d+)$", x.request("GET", "/metrics").body.decode()))
    assert [int(metrics[name]) for name in ("", "_bytes", "_limit_bytes")] == [2, 310, 10 << 30]

    scoped = control(school.server, command="scoped_token_add", label="metrics", scopes=["metrics"])["token"]
    for other in x, Files(school.server, school["x"], token=scoped):
        assert other.request("GET", "/v1/file-usage").status == 403
        assert other.request("DELETE", f"/v1/file-usage/{school['x'].uuid}").status == 403
    school.ask("DELETE", f"/v1/file-usage/{school['y'].uuid}")
    assert school.ask("GET", "/v1/file-usage")["used"] == 10


@pytest.mark.long
def test_an_admin_deletes_all_files_of_one_uploader_and_is_audited(school):
    x, y, chief = (Files(school.server, school[login]) for login in ("x", "y", "chief"))
    assert control(school.server, command="admin_add", login="chief")["ok"]
    kept = y.begin(1)
    for _ in range(13):  # One write deletes 256 files.
        x.attach("with=y", *(x.request("POST", "/v1/files", {"name": "a", "size": 0}, check=False).json["id"] for _ in range(20)))
    for _ in range(2):
        assert chief.request("DELETE", f"/v1/file-usage/{school['x'].uuid}").status == 204 and x.ids() == []
    messages = y.request("GET", "/v1/messages?with=x").json["messages"]
    assert (y.ids(), ["files" in message for message in messages]) == ([kept], [False] * 13)
    for count in 256, 4:
        line = school.server.wait_log(rf"files_deleted .*files={count}\b").text
        assert "login=x" in line and "by=chief" in line, line
    assert school.server.count_log("files_deleted") == 2


@pytest.mark.long
def test_a_nearly_full_total_is_a_problem_until_files_are_deleted(school):
    def causes():
        problems = control(school.server, command="status")["status"]["problems"]
        return [problem["cause"] for problem in problems if problem["name"] == "file_space"]
    x = Files(school.server, school["x"])
    school.set("herald.files.size", "100KiB")
    file = x.begin(90 * 1024)
    assert "(90%)" in eventually(causes, "the problem is listed")[0]
    school.set("herald.files.size", "60KiB")
    eventually(lambda: "(150%), so all uploads are refused" in causes()[0], "the cause follows the limit")
    assert "nearly" not in str(control(school.server, command="status")["status"]["problems"])
    assert x.delete(file).status == 204
    eventually(lambda: not causes(), "the problem is cleared")

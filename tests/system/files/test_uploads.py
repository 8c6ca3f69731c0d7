"""Creating, writing, listing and deleting files."""

import uuid

import pytest
from herald_harness import control
from herald_harness.factors import cookie_of
from herald_harness.files import CHUNK, PUT_MAX, Files, bytes_on_disk, contents
from herald_harness.http import Http
from herald_harness.rooms import School
from herald_harness.user_rooms import UserRoom, access_token

NIL = str(uuid.UUID(int=0))


@pytest.fixture
def school(start):
    return School(start(), {"7b": ["x", "y"]})


@pytest.fixture
def x(school):
    return Files(school.server, school["x"])


def refusal(response):
    return response.status, response.code, response.json.get("field")


def test_a_file_is_uploaded_in_parts_whatever_the_limits_of_messages(start):
    school = School(start(max_message="4KiB", publish_limit="64KiB"), {}, "x")
    x, data = Files(school.server, school["x"]), contents(PUT_MAX + CHUNK + 7)
    assert "files" in x.request("GET", "/v1/features").json["features"]
    created = x.create(len(data), "../<b>plän.pdf")
    file = created.json["id"]
    assert (created.status, created.header("location")) == (201, f"/v1/files/{file}")
    assert created.json == {"id": file, "name": "../<b>plän.pdf", "size": len(data), "received": 0}
    assert x.put(file, 0, data[:PUT_MAX + 1]).status == 413
    assert x.put(file, 0, data[:PUT_MAX]).json == {"received": PUT_MAX}
    assert x.put(file, PUT_MAX, data[PUT_MAX:]).json == {"received": len(data)}
    assert bytes_on_disk(school.server, file) == data
    assert x.delete(file).status == 204 and x.delete(file).code == "file_absent"
    assert x.page() == {"files": [], "used": 0, "quota": 1 << 30, "max": 100 << 20, "next": None}


def test_repeated_bytes_are_ignored_and_a_gap_or_an_excess_is_refused(school, x):
    data = contents(3 * CHUNK)
    file = x.begin(len(data))
    assert x.request("PUT", f"/v1/files/{file}", data[:100], Idempotency_Key="a key for two requests").json == {"received": 100}
    assert x.put(file, 0, bytes(50)).json == x.put(file, 0, b"").json == x.put(file, 2 * CHUNK, b"").json == {"received": 100}
    gap = x.put(file, 101, data[101:200])
    assert (refusal(gap), gap.json["received"]) == ((409, "offset_mismatch", "offset"), 100)
    assert refusal(x.put(file, 100, data[100:] + b"!")) == (422, "field_invalid", "offset")
    assert bytes_on_disk(school.server, file) == data[:100]
    assert x.put(file, 40, bytes(60) + data[100:], Idempotency_Key="a key for two requests").json == {"received": len(data)}
    assert bytes_on_disk(school.server, file) == data
    for offset in "", "-1", "1e3", str(2**64):
        assert refusal(x.request("PUT", f"/v1/files/{file}?offset={offset}", b"x")) == (400, "parameter_invalid", "offset")


def test_names_and_sizes_are_validated(x):
    for name in "", "two\nlines", "nul\0", "é" * 128, 7:
        assert refusal(x.create(1, name)) == (422, "field_invalid", "name")
    for size in -1, 1.5, "1", None, 2**64:
        assert refusal(x.create(size)) == (422, "field_invalid", "size")
    assert x.create(0, "x" * 255).status == 201


def test_only_the_uploader_writes_and_deletes_a_file(school, x):
    file, y = x.begin(1), Files(school.server, school["y"])
    assert control(school.server, command="admin_add", login="y")["ok"]
    for user, name in (y, file), (x, uuid.uuid4()), (x, NIL), (x, "..%2Fstate.db"):
        assert user.put(name, 0, b"!").code == user.put(name, 0, b"").code == user.delete(name).code == "file_absent"
    token = Files(school.server, school["x"], token=school.token)
    assert token.create(1).status == token.put(file, 0, b"!").status == token.delete(file).status == 403
    school.change("x", disabled=True)
    assert x.put(file, 0, b"!").status == 401
    school.change("x", disabled=False)
    assert [(one["id"], one["received"]) for one in x.page()["files"]] == [(file, 0)] and y.ids() == []


def test_an_idempotency_key_creates_one_file_for_each_account(school, x):
    key = "the first attempt to upload"
    first, second = x.create(5, Idempotency_Key=key), x.create(5, Idempotency_Key=key)
    assert (second.status, second.json, second.header("idempotency-replayed")) == (201, first.json, "true")
    assert x.create(6, Idempotency_Key=key).code == "idempotency_key_reused"
    assert x.ids() == [first.json["id"]] != [Files(school.server, school["y"]).create(5, Idempotency_Key=key).json["id"]]


def test_each_quota_refuses_a_file_with_its_reason_and_deletes_nothing(school, x):
    def reason(response, status, code):
        assert (response.status, response.code) == (status, code)
        return response.json["detail"]
    y = Files(school.server, school["y"])
    for key, value in ("size", "150"), ("user", "100"), ("max", "60"):
        school.set(f"herald.files.{key}", value)
    assert "at most 60 bytes" in reason(x.create(61), 413, "body_too_large")
    files = [x.upload(bytes(60)), x.begin(40)]
    assert "herald.files.user" in reason(x.create(1), 507, "storage_full")
    assert "herald.files.size" in reason(y.create(51), 507, "storage_full")
    for _ in range(100):
        y.begin(0)
    assert "at most 100 files" in reason(y.create(0), 409, "full")
    school.set("herald.files.size", "0")
    assert "turned off" in reason(x.create(0), 507, "storage_full")
    assert "files" not in x.request("GET", "/v1/features").json["features"]
    assert (x.ids(), x.page()["max"], x.page()["used"]) == (files, 0, 100)


def test_the_list_is_largest_first_in_pages(x):
    files = [x.upload(bytes(size)) for size in (1, 300, 2, 2)]
    message = x.attach("to=7b", files[1])
    first = x.page("limit=2")
    second = x.page(f"limit=3&after={first['next']}")
    listed = first["files"] + second["files"]
    assert [one["id"] for one in listed] == [files[1], *sorted(files[2:], reverse=True), files[0]] and second["next"] is None
    assert [one.get("message") for one in listed] == [message, None, None, None] and first["used"] == 305
    for cursor in "c1", "f" * 48:
        assert refusal(x.request("GET", f"/v1/files?after={cursor}")) == (400, "parameter_invalid", "after")


def test_a_token_without_direct_messages_reaches_neither_their_files_nor_those_of_private_rooms(school, x):
    backend = control(school.server, command="token_add", label="app", act_for="7b")["token"]
    app = Files(school.server, school["x"], token=access_token(school, "x", backend))
    own = app.upload(b"own")
    assert app.download(own).body == x.download(own).body == b"own"
    app.attach("to=7b", own)
    for room in "with=y", UserRoom.create(school, "x", "plot", private=True).to:
        file = x.upload(b"secret")
        assert app.download(file).code == app.put(file, 0, b"").code == app.delete(file).code == "file_absent"
        assert app.post("to=7b", file).status == 422
        assert app.ids() == [own]
        assert app.post(room, file).status in (403, 404)
        x.attach(room, file)
        assert app.put(file, 0, b"").code == app.delete(file).code == "file_absent"
    assert app.ids() == [own] and app.delete(own).status == 204 and len(x.ids()) == 2


def test_a_cookie_uploads_only_from_the_own_origin_and_an_allowed_origin_needs_authorization(start):
    other = "https://app.example.org"
    school = School(start(allow_origin=other), {}, "x")
    x = Files(school.server, school["x"])
    with Http(school.server) as http:
        cookie = cookie_of(http.post("/v1/sessions", {"login": "x", "password": school["x"].secret}))
    browser, file = Files(school.server, school["x"], Cookie=cookie), x.begin(2 * CHUNK)
    for headers in {}, {"Origin": other}, {"Sec-Fetch-Site": "same-site"}:
        for size in 1, CHUNK:  # The server checks a long body's credentials before it reads the body.
            assert browser.put(file, 0, bytes(size), headers=headers).code == "forbidden"
        assert browser.create(1, headers=headers).status == browser.delete(file, headers=headers).status == 403
    assert browser.put(file, 0, bytes(CHUNK), Sec_Fetch_Site="same-origin", Content_Type="image/png").json == {"received": CHUNK}
    preflight = x.request("OPTIONS", f"/v1/files/{file}", Origin=other, Access_Control_Request_Method="PUT")
    assert "PUT" in preflight.header("access-control-allow-methods")
    assert "content-type" in preflight.header("access-control-allow-headers").lower()
    for offset, status in (CHUNK + 1, 409), (CHUNK, 200):
        response = x.put(file, offset, b"x", Origin=other)
        assert (response.status, response.header("access-control-allow-origin")) == (status, other)

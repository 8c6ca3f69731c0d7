"""GET /v1/files/ID: permissions, headers, ranges, slow clients, and files that are missing or damaged."""

import concurrent.futures
import contextlib
import os
import resource
import signal
import socket
import ssl
import struct
import zlib
from pathlib import Path
from types import SimpleNamespace
from urllib.parse import unquote

import pytest
from herald_harness.clock import eventually
from herald_harness.cluster import Cluster
from herald_harness.files import CHUNK, Files, contents, path_on_disk
from herald_harness.freezer import frozen
from herald_harness.http import Closed, Http, control, encode_request
from herald_harness.proxies import Proxy
from herald_harness.rooms import School
from herald_harness.user_rooms import access_token, ask_as
from herald_harness.veil import trusting

PIECE = 128 * 1024  # A larger download needs several steps.
STEP = 4 << 20  # The server verifies this much before it sends the head.
LARGE = 6 << 20  # more than the sockets hold
UNFINISHED = LARGE + STEP  # A step that has already begun cannot send the rest of such a file.
PNG = b"\x89PNG\r\n\x1a\n" + bytes(20)
UNKNOWN_ID = "8d1f6a0e-3c5b-4f7a-9b21-6e4d0c9a7f13"
both_transports = pytest.mark.parametrize("tls", [False, True], ids=["plain", "tls"])


@pytest.fixture
def school(start):
    return new_school(start)


def new_school(start, **options):
    return School(start(tls="auto", **options), {"7b": ["x", "y"]}, "z")


def users(school, *logins):
    return [Files(school.server, school[login]) for login in logins]


def posted(school, data):
    (x,) = users(school, "x")
    file = x.upload(data)
    return file, x.attach("to=7b", file)


def backend_token(school):
    return control(school.server, command="scoped_token_add", label="app", act_for="7b", scopes=["act-as"])["token"]


def request_of(user, file, **more):
    return encode_request("GET", f"/v1/files/{file}", **user.credentials, **more)


def stalled(start, user, file, tls=False, **more):
    """Starts a download, and returns its connection after the head. The server soon finds the socket full."""
    http = start.keep(Http(user.server, tls=trusting() if tls else None))
    http.sock.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 128 * 1024)
    http.send(request_of(user, file, **more))
    head = http.head()
    assert head.status in (200, 206), head
    http.length = int(head.header("content-length"))
    return http


def body_of(http):
    """Reads the body of a stalled download, or as much of it as the server sends before it closes the connection."""
    body, http.held = bytearray(http.held), b""
    try:
        while len(body) < http.length and (more := http.sock.recv(min(1 << 20, http.length - len(body)))):
            body += more
    except (ConnectionResetError, ssl.SSLEOFError):
        pass
    return bytes(body)


def await_close(server, http):
    """Waits without reading, which would let the download continue."""
    established = f":{server.http_port:04X} 0100007F:{http.sock.getsockname()[1]:04X} 01 "
    eventually(lambda: established not in Path("/proc/net/tcp").read_text(), "the server closes the connection")


@contextlib.contextmanager
def hung(server, file):
    """Replaces a file with a pipe. Opening it blocks, as a hung disk would. Afterwards the file is absent."""
    path = path_on_disk(server, file)
    os.mkfifo(path.with_name("pipe"))
    path.with_name("pipe").rename(path)
    try:
        yield
    finally:
        with open(path, "r+b", buffering=0):
            path.unlink()


def damage(server, file, offset):
    """Inverts one byte and restores the modification time."""
    path = path_on_disk(server, file)
    before = path.stat()
    with open(path, "r+b") as opened:
        os.pwrite(opened.fileno(), bytes([os.pread(opened.fileno(), 1, offset)[0] ^ 0xff]), offset)
    os.utime(path, ns=(before.st_atime_ns, before.st_mtime_ns))


# --- permissions ----------------------------------------------------------------------------------------------------

def test_exactly_the_readers_of_a_message_download_its_files(school):
    x, y, z = users(school, "x", "y", "z")
    assert control(school.server, command="admin_add", login="z")["ok"]
    file = x.upload(b"minutes")
    tag = x.download(file).header("etag")

    def is_hidden_from(user):
        tries = [{}, {"If_None_Match": tag}, {"If_None_Match": "*"}, {"Range": "bytes=99-"}]
        return {user.download(file, **more).code for more in tries} == {"file_absent"}

    assert is_hidden_from(y)
    message = x.attach("to=7b", file)
    assert y.download(file).body == b"minutes" and is_hidden_from(z)
    assert z.download(file).body == z.download(UNKNOWN_ID).body == z.download("..%2Fstate.db").body
    assert Files(school.server, school["z"], token=school.token).download(file).status == 403
    with Http(school.server) as http:
        assert http.get(f"/v1/files/{file}").status == 401
    school.take_out("y", "7b")
    assert is_hidden_from(y)
    assert x.request("DELETE", f"/v1/activities/log.rooms/{message}").status == 204
    assert is_hidden_from(x)


def test_a_token_without_direct_messages_does_not_reach_their_files(school):
    (x,) = users(school, "x")
    direct, (in_room, _) = x.upload(b"private"), posted(school, b"shared")
    x.attach("with=y", direct)
    limited = Files(school.server, school["y"], token=access_token(school, "y", backend_token(school)))
    assert limited.download(in_room).body == b"shared"
    assert limited.download(direct).code == "file_absent"
    assert users(school, "y")[0].download(direct).body == b"private"


def test_an_empty_file_downloads_and_an_incomplete_file_does_not(school):
    x, y = users(school, "x", "y")
    empty, partial = x.upload(b""), x.begin(10)
    x.write(partial, 0, b"1234")
    answer = x.download(empty)
    assert (answer.status, answer.body, answer.header("content-length")) == (200, b"", "0")
    assert x.download(empty, Range="bytes=0-").header("content-range") == "bytes */0"
    refusal = x.download(partial)
    assert refusal.code == "file_incomplete" and "4 of 10 bytes" in refusal.json["detail"]
    assert y.download(partial).code == "file_absent"


# --- headers --------------------------------------------------------------------------------------------------------

def test_only_images_are_inline_and_a_name_is_never_a_header_or_a_path(school):
    (x,) = users(school, "x")
    svg = b"<svg xmlns='http://www.w3.org/2000/svg' onload='alert(1)'/>"
    for data, name, media, disposition in [(PNG, "page.html", "image/png", "inline"),
                                           (b"\0\0\0 ftypisom" + svg, "page.html", "video/mp4", "attachment"),
                                           (b"\0\0\0 ftypheic" + svg, "film.mp4", "application/octet-stream", "attachment"),
                                           (svg, "drawing.png", "application/octet-stream", "attachment")]:
        file = x.upload(data, name)
        for answer in x.download(file), x.download(file, Range="bytes=14-"), x.request("HEAD", f"/v1/files/{file}"):
            assert answer.header("content-type") == media
            assert answer.header("content-disposition") == f"{disposition}; filename=\"{name}\"; filename*=UTF-8''{name}"
            assert answer.header("x-content-type-options") == "nosniff"
            assert answer.header("content-security-policy") == "sandbox"
            assert answer.header("cache-control") == "private, no-cache"
            assert answer.header("accept-ranges") == "bytes"
            assert answer.header("herald-checksum") == str(zlib.crc32(data))
        assert answer.header("content-length") == str(len(data))
    header = x.download(x.upload(b"text", '../"Grüße";\\a.txt')).header("content-disposition")
    assert unquote(header) == "attachment; filename=\"_.__Gr__e___a.txt\"; filename*=UTF-8''_._\"Grüße\";_a.txt"


def test_a_script_of_an_allowed_origin_can_read_the_name(start):
    (x,) = users(new_school(start, allow_origin="https://app.example"), "x")
    answer = x.download(x.upload(b"text"), Origin="https://app.example")
    exposed = ", ".join(value for name, value in answer.headers if name == "access-control-expose-headers")
    assert {"Content-Disposition", "Content-Range", "ETag", "Herald-Checksum"} <= set(exposed.split(", "))


def test_ranges_and_conditions(school):
    (x,), data = users(school, "x"), contents(3 * PIECE)
    file, size = x.upload(data), len(data)
    tag = x.download(file).header("etag")
    assert tag != x.download(x.upload(b"other")).header("etag")
    for value, first, end in [("0-0", 0, 1), ("5-", 5, size), ("-7", size - 7, size), (f"1-{PIECE + 1}", 1, PIECE + 2)]:
        answer = x.download(file, Range=f"bytes={value}", If_Range=tag)
        assert (answer.status, answer.header("content-range")) == (206, f"bytes {first}-{end - 1}/{size}")
        assert answer.body == data[first:end]
    for value, condition in ("0-1,5-6", tag), ("5-", '"1"'), ("5-", f"W/{tag}"):
        answer = x.download(file, Range=f"bytes={value}", If_Range=condition)
        assert (answer.status, answer.header("content-range")) == (200, None) and answer.body == data
    refusal = x.download(file, Range=f"bytes={size}-")
    assert (refusal.code, refusal.header("content-range")) == ("range_invalid", f"bytes */{size}")
    cached = x.download(file, If_None_Match=f'"1", W/{tag}', Range="bytes=5-")
    assert (cached.status, cached.header("etag"), cached.header("cache-control")) == (304, tag, "private, no-cache")


def test_a_short_range_at_the_end_waits_for_the_checksum(school):
    (x,), data = users(school, "x"), contents(STEP + 10)
    assert x.download(x.upload(data), Range="bytes=-100").body == data[-100:]


# --- streaming ------------------------------------------------------------------------------------------------------

def test_the_connection_serves_further_requests_after_a_download(start, school):
    (y,), data = users(school, "y"), contents(LARGE)
    file, _ = posted(school, data)
    for tls in False, True:
        http = stalled(start, y, file, tls)
        http.send(request_of(y, file, Range=f"bytes=1-{PIECE + 1}") + request_of(y, file, Range="bytes=-3"))
        assert body_of(http) == data
        assert [http.answer().body, http.answer().body] == [data[1:PIECE + 2], data[-3:]]
        assert http.request("HEAD", f"/v1/files/{file}", **y.credentials).header("content-length") == str(LARGE)
        http.send(request_of(y, file, Range=f"bytes=-{2 * PIECE}", Connection="close"))
        assert http.answer().body == data[-2 * PIECE:]
        http.ends()


def test_a_download_that_waits_for_the_disk_delays_no_other_request(start):
    school = new_school(start, shards=1)
    (x,) = users(school, "x")
    slow, quick = x.upload(b"slow"), x.upload(b"quick")
    with Http(school.server) as http:
        with hung(school.server, slow):
            http.send(request_of(x, slow))
            assert [x.download(quick).body for _ in range(3)] == [b"quick"] * 3
        assert http.answer().code == "file_missing"


@pytest.mark.long
@both_transports
def test_a_client_that_stops_reading_is_disconnected(start, tls):
    school = new_school(start, http_idle_timeout="1s")
    (y,), (file, _) = users(school, "y"), posted(school, contents(LARGE))
    http = stalled(start, y, file, tls)
    await_close(school.server, http)
    assert len(body_of(http)) < LARGE


@pytest.mark.long
def test_slow_downloads_are_limited_and_hold_neither_the_file_nor_its_descriptor(start):
    school = School(start(tls="auto", connections_per_address=0), {"7b": ["x", *(f"user{n}" for n in range(8))]})
    (x,), server = users(school, "x"), school.server
    (file, _), (small, _) = posted(school, contents(LARGE)), posted(school, contents(PIECE))
    first, *others = users(school, *(f"user{n}" for n in range(8)))
    assert first.download(file).status == 200
    descriptors, memory = server.descriptors(), server.rss()
    slow = [stalled(start, first, file) for _ in range(64)]
    eventually(lambda: server.descriptors() <= descriptors + 64, "each download holds only its socket")
    assert server.rss() - memory < 64 * LARGE / 8
    refusal = first.download(file)
    assert (refusal.status, refusal.header("retry-after")) == (429, "1") and "at most 64" in refusal.json["detail"]
    slow += [stalled(start, user, file) for user in others for _ in range(64)]
    refusal = x.download(file)
    assert refusal.status == 503 and "at most 512" in refusal.json["detail"]
    assert first.download(small).status == 200
    slow[0].close()
    eventually(lambda: first.download(file).status == 200, "a closed connection no longer counts")


@pytest.mark.parametrize("change, tls", [
    ("disable", False), *(pytest.param(change, tls, marks=pytest.mark.long)
                          for change, tls in [("disable", True), ("remove", False), ("delete", True), ("unrelated", False)])])
def test_a_download_ends_when_the_user_loses_access(start, school, change, tls):
    (x, y), data = users(school, "x", "y"), contents(UNFINISHED)
    file, _ = posted(school, data)
    http = stalled(start, y, file, tls)
    {"disable": lambda: school.change("y", disabled=True), "remove": lambda: school.take_out("y", "7b"),
     "delete": lambda: x.delete(file), "unrelated": lambda: school.take_out("x", "7b")}[change]()
    body = body_of(http)
    assert data.startswith(body) and (len(body) == len(data)) == (change == "unrelated")


@pytest.mark.long
def test_clients_that_reset_their_downloads_disturb_no_other_download(start, school):
    """Each reset races with a step that writes to the socket, and the next connection gets the same descriptor."""
    (y,), data = users(school, "y"), contents(LARGE)
    file, _ = posted(school, data)
    for turn in range(40):
        http = stalled(start, y, file, tls=turn % 4 == 0)
        http.sock.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
        http.close()
        assert y.download(file, Range=f"bytes={turn}-{turn + PIECE}").body == data[turn:turn + PIECE + 1]


@pytest.mark.long
def test_a_download_outlasts_its_access_token(start, school):
    (file, _), backend = posted(school, contents(LARGE)), backend_token(school)
    token = ask_as(school, None, "POST", f"/v1/identities/{school['y'].uuid}/tokens", {"ttl": "3s"}, token=backend)
    y = Files(school.server, school["y"], token=token.json["access_token"])
    http = stalled(start, y, file)
    eventually(lambda: y.download(file, Range="bytes=0-0").status == 401, "the token expires")
    school.take_out("x", "7b")  # Any write makes the server check the download again.
    assert len(body_of(http)) == LARGE


@pytest.mark.long
@both_transports
def test_a_stopping_server_finishes_a_download_but_does_not_wait_for_a_stalled_client(start, school, tls):
    (y,), data = users(school, "y"), contents(LARGE)
    file, _ = posted(school, data)
    reading, _ = stalled(start, y, file, tls), stalled(start, y, file, tls)
    school.server.signal(signal.SIGTERM)
    assert body_of(reading) == data
    reading.ends()
    assert school.server.wait_exit() == 0


@pytest.mark.long
def test_a_stopping_server_keeps_a_socket_open_while_a_step_may_write_to_it(start, school):
    (y,), server = users(school, "y"), school.server
    (file, _), (other, _) = posted(school, contents(UNFINISHED)), posted(school, contents(LARGE))
    waiting, witness = stalled(start, y, file), stalled(start, y, other)
    with concurrent.futures.ThreadPoolExecutor(1) as pool, hung(server, file):
        body = pool.submit(body_of, waiting)
        server.signal(signal.SIGTERM)
        await_close(server, witness)  # The server has now given up on all its connections.
    assert len(body.result()) < UNFINISHED
    assert server.wait_exit() == 0


@pytest.mark.long
def test_downloads_pass_through_nginx(start, school, tmp_path):
    (y,), data = users(school, "y"), contents(LARGE)
    file, _ = posted(school, data)
    proxy = start.keep(Proxy("nginx", "", school.server.http_port, tmp_path))
    behind = Files(SimpleNamespace(http_port=proxy.port), school["y"])
    assert body_of(stalled(start, behind, file, tls=True)) == data
    assert body_of(stalled(start, behind, file, tls=True, Range="bytes=7-")) == data[7:]
    longest = y.upload(b"text", "ü" * 127)
    assert body_of(stalled(start, behind, longest, tls=True)) == b"text"
    damage(school.server, file, 0)
    assert len(body_of(stalled(start, behind, file, tls=True))) < LARGE


# --- missing and damaged files --------------------------------------------------------------------------------------

@pytest.mark.parametrize("fault", ["absent", "short", "damaged", "unreadable"])
def test_a_missing_or_damaged_file_gets_503_even_if_it_was_just_verified(school, fault):
    (x,), server = users(school, "x"), school.server
    file = x.upload(contents(2 * PIECE))
    assert x.download(file).status == 200
    path = path_on_disk(server, file)
    {"absent": path.unlink, "short": lambda: os.truncate(path, 2 * PIECE - 1), "damaged": lambda: damage(server, file, 5),
     "unreadable": lambda: path.symlink_to(path.rename(path.with_name("moved")))}[fault]()
    refusal = x.download(file)
    assert (refusal.code, refusal.header("retry-after")) == ("file_missing", "1")
    assert x.download(file, Range="bytes=0-0").code == "file_missing"


@pytest.mark.parametrize("tls, more", [
    pytest.param(False, {}, id="plain"), pytest.param(True, {}, id="tls", marks=pytest.mark.long),
    pytest.param(False, {"Range": f"bytes={STEP + CHUNK}-"}, id="resumed", marks=pytest.mark.long),
    pytest.param(False, {"Range": "bytes=-1"}, id="last byte", marks=pytest.mark.long)])
def test_the_end_of_a_large_damaged_file_is_never_sent(start, school, tls, more):
    (y,), (file, _) = users(school, "y"), posted(school, contents(STEP + 2 * PIECE))
    damage(school.server, file, 5)
    http = stalled(start, y, file, tls, **more)
    assert len(body_of(http)) < http.length
    with pytest.raises((Closed, ssl.SSLError)):
        http.answer()
    assert y.download(file, Range="bytes=0-0").code == "file_missing"


@pytest.mark.long
def test_a_download_ends_when_its_verified_file_is_modified(start, school):
    (y,), (file, _) = users(school, "y"), posted(school, contents(UNFINISHED))
    assert len(body_of(stalled(start, y, file))) == UNFINISHED
    http = stalled(start, y, file)
    damage(school.server, file, UNFINISHED - 1)
    assert len(body_of(http)) < UNFINISHED


@pytest.mark.long
def test_a_lack_of_descriptors_does_not_count_as_damage(school):
    (x,), server = users(school, "x"), school.server
    file = x.upload(b"text")
    with Http(server) as http:
        assert http.get(f"/v1/files/{file}", **x.credentials).status == 200
        limits = resource.prlimit(server.process.pid, resource.RLIMIT_NOFILE)
        resource.prlimit(server.process.pid, resource.RLIMIT_NOFILE, (0, limits[1]))
        assert http.get(f"/v1/files/{file}", **x.credentials).code == "storage_unavailable"
        resource.prlimit(server.process.pid, resource.RLIMIT_NOFILE, limits)
        assert http.get(f"/v1/files/{file}", **x.credentials).body == b"text"


# --- in a cluster ---------------------------------------------------------------------------------------------------

@pytest.mark.long
def test_a_node_catches_up_before_it_refuses_a_download(start, tmp_path):
    cluster = Cluster.of_three(start, tmp_path)
    first, _, third = cluster.members
    school = School(first, {"7b": ["x", "y"]})
    x, y = users(school, "x", "y")
    unattached, incomplete = x.upload(b"attached later"), x.begin(15)
    cluster.await_all_on()
    assert [user.at(third).download(UNKNOWN_ID).code for user in (x, y)] == ["file_absent"] * 2
    with frozen(third, "storage"):
        x.attach("to=7b", unattached)
        x.write(incomplete, 0, b"completed later")
        cases = [(y, unattached, b"attached later"), (x, incomplete, b"completed later"), (x, x.upload(b"new"), b"new")]
        connections = [start.keep(Http(third, host=third.host)) for _ in cases]
        for http, (user, file, _) in zip(connections, cases):
            http.send(request_of(user, file))
        for user in x, y:  # These later requests show that the node has looked at the downloads.
            assert user.at(third).request("GET", "/v1/groups").status == 200
    assert [http.answer().body for http in connections] == [data for _, _, data in cases]

"""Uploads and downloads behind a network that fails. Each test covers herald.js, both Python interfaces and `herald`."""

import contextlib
import json
import sqlite3
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from types import SimpleNamespace

import pytest
from herald import Herald, Refused
from herald.aio import AsyncHerald
from herald_harness import admin, eventually
from herald_harness.client_libraries import Blocking, Setup
from herald_harness.command import herald_run
from herald_harness.files import CHUNK, PUT_MAX, Files, bytes_on_disk, contents, path_on_disk
from herald_harness.relay import Line

pytestmark = pytest.mark.long

DATA = contents(1_500_000)
PUT, GET = "PUT /v1/files/", "GET /v1/files/"


class Failed(Exception):
    pass


class Client:
    """ann with one kind of client. post() and get() raise Failed with the text that the user would see."""

    def __init__(self, kind, setup, folder):
        self.kind, self.setup, self.folder, self.address = kind, setup, folder, setup.address
        self.token = setup.access_token("ann")

    def post(self, data=DATA, stall_s=None):
        path = self.folder / "plan.pdf"
        path.write_bytes(data)
        if self.kind == "command":
            limit = ["--timeout", f"{stall_s * 2}s"] if stall_s else []
            self._command("post", "--to", "7b", "--attach", path, "see this", *limit)
        elif self.kind == "javascript":
            self._javascript("""const file = await ann.upload(await fs.openAsBlob(path), { name: "plan.pdf" });
                await ann.publish("see this", { to: "7b", files: [file] });""", path, stall_s)
        else:
            self._python(lambda ann: ann.publish("see this", "7b", files=[ann.upload(path)]), stall_s)

    def get(self, file):
        path = self.folder / "saved"
        if self.kind == "command":
            self._command("file", "get", file, path)
        elif self.kind == "javascript":
            self._javascript(f"fs.writeFileSync(path, Buffer.from(await (await ann.download('{file}')).arrayBuffer()));", path)
        else:
            self._python(lambda ann: ann.download(file, path))
        return path.read_bytes()

    def _command(self, *words):
        done = herald_run(self.folder / "home", *words, "--server", self.address, HERALD_TOKEN=self.token)
        if done.returncode != 0:
            raise Failed(done.stderr)

    def _javascript(self, script, path, stall_s=None):
        failures = []
        options = json.dumps({"token": self.token} | ({"timeout": stall_s * 1000} if stall_s else {}))
        self.setup.node(f"""const fs = await import("node:fs"), ann = client({options}, at);
            try {{ {script} }} catch (why) {{ await act("fail", why.message); }}""",
                        at=self.address, path=str(path), fail=failures.append)
        if failures:
            raise Failed(failures[0])

    def _python(self, work, stall_s=None):
        options = {"token": self.token} | ({"timeout": stall_s} if stall_s else {})
        blocking = self.kind == "blocking"
        with Herald(self.address, **options) if blocking else Blocking(AsyncHerald(self.address, **options)) as ann:
            try:
                work(ann)
            except Refused as refused:
                raise Failed(str(refused)) from refused


@pytest.fixture
def setup(request, start):
    return Setup(start, **getattr(request, "param", {}))


@pytest.fixture(params=["command", "javascript", "blocking", "asyncio"])
def client(request, setup, tmp_path):
    (tmp_path / "local" / "home").mkdir(parents=True)
    return Client(request.param, setup, tmp_path / "local")


def own(setup):
    return Files(setup.server, setup["ann"])


def by_token(setup):
    """Uploads with a backend's access token, because such a token reaches no unattached file of other credentials."""
    return Files(setup.server, setup["ann"], token=setup.access_token("ann"))


def posted(setup):
    """Returns the bytes of the only file of the only message, after checking that the user has no other file."""
    [message] = setup.messages()
    [file] = message["files"]
    assert own(setup).ids() == [file["id"]]
    return bytes_on_disk(setup.server, file["id"])


def accepted_sizes(setup, total):
    """Returns the sizes of the PUT requests that the proxy has passed on."""
    passed = [line for line, fault in setup.proxy.log if line.startswith(PUT) and fault == "pass"]
    offsets = [int(line.rpartition("offset=")[2]) for line in passed]
    return [end - begin for begin, end in zip(offsets, [*offsets[1:], total])]


def before_request(setup, prefix, number, action):
    """Calls `action` when the proxy gets that request, and forwards it unless the action returns a fault."""
    def rule(request):
        return (request.startswith(prefix) and setup.proxy.count(prefix) == number - 1 and action()) or "pass"
    setup.proxy.rule = rule


def test_a_file_arrives_once_although_responses_are_lost(setup, client):
    faults = {"POST /v1/files": ["lose"], PUT: ["pass", "lose"], "POST /v1/activities": ["lose"], GET: ["partial", "partial"]}
    setup.proxy.rule = lambda request: next((left.pop(0) for start, left in faults.items() if request.startswith(start) and left),
                                            "pass")
    client.post()
    assert posted(setup) == DATA
    [message] = setup.messages()
    file = message["files"][0]["id"]
    assert message["activity"]["object"]["attachment"] == [
        {"type": "Document", "name": "plan.pdf", "mediaType": "application/octet-stream", "url": f"/v1/files/{file}"}]
    assert client.get(file) == DATA
    assert not any(faults.values())


def test_requests_start_small_and_grow_to_the_limit(setup, client):
    client.post(data := contents(3 * PUT_MAX))
    sizes = accepted_sizes(setup, len(data))
    assert (sizes[0], max(sizes), posted(setup)) == (CHUNK, PUT_MAX, data)


def test_an_empty_file_is_uploaded_and_downloaded(setup, client):
    client.post(b"")
    assert client.get(own(setup).ids()[0]) == b""


@pytest.mark.parametrize("fault", ["408", "stall"])
def test_requests_shrink_after_a_timeout(setup, client, fault):
    setup.proxy.fail_once(PUT, fault)
    client.post(stall_s=2)
    assert posted(setup) == DATA
    # The server may have the bytes of the stalled request, so the request after the repeated one shows the size.
    assert accepted_sizes(setup, len(DATA))[1] <= CHUNK


def test_requests_stay_below_the_limit_of_a_proxy(setup, client):
    setup.proxy.body_max = 200_000
    client.post()
    assert posted(setup) == DATA
    assert [fault for _, fault in setup.proxy.log].count("413") == 1


def test_an_upload_outlasts_gateway_errors(setup, client):
    setup.proxy.fail_once(PUT, "502", "pass", "503", "pass", "504")
    client.post()
    assert posted(setup) == DATA


def test_an_upload_resumes_after_a_cut_connection(start, setup, client):
    line = start.keep(Line(SimpleNamespace(port=int(setup.address.rpartition(":")[2]))))
    client.address = f"http://{line.address}"
    before_request(setup, PUT, 2, line.cut)
    client.post()
    assert posted(setup) == DATA


def test_an_upload_resumes_after_a_restart(setup, client):
    before_request(setup, PUT, 2, setup.kill)
    with ThreadPoolExecutor() as pool:
        posting = pool.submit(client.post)
        eventually(lambda: setup.proxy.count(PUT) > 2, "the client has tried again")
        setup.restart()
        posting.result()
    assert posted(setup) == DATA


def test_an_upload_goes_back_if_the_server_has_lost_bytes(setup, client):
    def roll_back():
        setup.kill()
        with contextlib.closing(sqlite3.connect(Path(setup.server.directory) / "state.db")) as database, database:
            database.execute("UPDATE files SET received = 0, crc = 0")
        return "502"
    before_request(setup, PUT, 2, roll_back)
    with ThreadPoolExecutor() as pool:
        posting = pool.submit(client.post)
        eventually(lambda: setup.proxy.count(PUT) > 2, "the client has tried again")
        setup.restart()
        posting.result()
    assert posted(setup) == DATA


def test_a_refused_upload_ends_at_once_and_deletes_its_file(setup, client):
    setup.proxy.fail_once(PUT, "pass", "507")
    with pytest.raises(Failed, match="507"):
        client.post()
    assert (setup.proxy.count(PUT), own(setup).ids(), setup.messages()) == (2, [], [])


def test_an_upload_ends_when_its_file_is_deleted(setup, client):
    before_request(setup, PUT, 2, lambda: own(setup).delete(own(setup).ids()[0]) and None)
    with pytest.raises(Failed, match="deleted"):
        client.post()


def test_the_error_names_the_limit_or_says_that_uploads_are_off(setup, client):
    for setting in ("herald.files.user", "herald.files.max"):
        setup.set(setting, "100KiB")
        with pytest.raises(Failed, match=setting):
            client.post()
    setup.set("herald.files.size", "0")
    with pytest.raises(Failed, match="[Uu]ploads are off on this server.*herald.files.size"):
        client.post()
    assert setup.proxy.count(PUT) == 0


def test_a_download_resumes_where_it_was_cut_even_if_a_proxy_ignores_the_range(setup, client):
    file = by_token(setup).upload(DATA)
    # Without Range, the same first part would arrive each time.
    setup.proxy.rule = lambda request: "partial" if request.startswith(GET) else "pass"
    assert client.get(file) == DATA
    (client.folder / "saved").unlink()
    setup.proxy.fail_once(GET, "partial", "502", "no-range")
    assert client.get(file) == DATA


def test_a_resumed_download_does_not_keep_a_damaged_start(setup, client):
    file = by_token(setup).upload(DATA)
    setup.proxy.fail_once(GET, "damage")
    with pytest.raises(Failed, match="data is damaged"):
        client.get(file)
    assert [path.name for path in client.folder.iterdir()] == ["home"]


def test_a_download_of_an_absent_or_missing_file_fails_at_once(setup, client):
    file = by_token(setup).upload(DATA)
    path_on_disk(setup.server, file).unlink()
    with pytest.raises(Failed, match="missing"):
        client.get(file)
    with pytest.raises(Failed, match="cannot read a file"):
        client.get(Files(setup.server, setup["bob"]).upload(b"private"))
    assert (setup.proxy.count(GET), [path.name for path in client.folder.iterdir()]) == (2, ["home"])


def test_a_download_never_saves_the_page_of_a_captive_portal(setup, client):
    file = by_token(setup).upload(DATA)
    for faults in (["portal"], ["partial", "portal"]):
        setup.proxy.fail_once(GET, *faults)
        if client.kind == "command":
            with pytest.raises(Failed, match="not the file"):
                client.get(file)
            assert [path.name for path in client.folder.iterdir()] == ["home"]
        else:
            assert client.get(file) == DATA


@pytest.mark.parametrize("setup", [{"open": "no"}], indirect=True, ids=["private"])
def test_a_transfer_reaches_only_what_its_credentials_cover(setup, client):
    client.post(b"minutes")
    [file] = own(setup).ids()
    assert client.get(file) == b"minutes"
    (client.folder / "saved").unlink()

    # A backend's access token does not cover direct messages.
    own(setup).attach("with=bob", direct := own(setup).upload(b"for bob"))
    with pytest.raises(Failed, match="cannot read a file"):
        client.get(direct)

    client.token = admin(setup.server)  # An admin token acts as no user.
    remedy = "use --user LOGIN" if client.kind == "command" else "login and password"
    with pytest.raises(Failed, match=remedy):
        client.post(b"minutes")
    with pytest.raises(Failed, match=remedy):
        client.get(file)
    assert setup.proxy.count(PUT) == 1


def test_transfers_end_when_the_account_is_disabled(setup, client):
    file = by_token(setup).upload(DATA)
    before_request(setup, PUT, 2, lambda: setup.change("ann", disabled=True))
    with pytest.raises(Failed, match="token"):
        client.post()
    with pytest.raises(Failed, match="token"):
        client.get(file)
    assert (setup.proxy.count(PUT), setup.proxy.count(GET), setup.messages()) == (2, 1, [])

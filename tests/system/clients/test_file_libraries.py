"""Files and avatars in herald.js and the Python package. test_client_transfers.py covers a network that fails."""

import asyncio
import io
import os
import tracemalloc
from concurrent.futures import ThreadPoolExecutor

import pytest
from herald import Closed, Herald, Refused
from herald.aio import AsyncHerald
from herald_harness import eventually
from herald_harness.client_libraries import Blocking, Setup
from herald_harness.files import CHUNK, PUT_MAX, Files, contents

DATA = b"\xff\xd8\xff" + contents(199_997)  # It starts like a JPEG image.
PNG = b"\x89PNG\r\n\x1a\n" + bytes(40)


@pytest.fixture
def setup(start):
    return Setup(start)


@pytest.fixture(params=["blocking", "asyncio"])
def connect(request, start, setup):
    def client(login):
        options = {"address": setup.address, "token": setup.access_token(login)}
        return start.keep(Herald(**options) if request.param == "blocking" else Blocking(AsyncHerald(**options)))
    return client


def own(setup):
    return Files(setup.server, setup["ann"])


def by_token(setup):
    """Uploads with a backend's access token, because such a token reaches no unattached file of other credentials."""
    return Files(setup.server, setup["ann"], token=setup.access_token("ann"))


def unfinished(setup):
    """Returns the ID of an upload of DATA that has its first chunk."""
    file = by_token(setup).begin(len(DATA), "left.bin")
    own(setup).write(file, 0, DATA[:CHUNK])
    return file


# --- Python ---


def test_python_recognizes_an_image_by_its_bytes_and_refuses_a_name_that_is_not_utf8(setup, connect):
    ann = connect("ann")
    ann.publish("", "7b", files=[ann.upload(b"text", "fake.png"), ann.upload(PNG, "real")])
    assert [one["type"] for one in setup.messages()[0]["activity"]["object"]["attachment"]] == ["Document", "Image"]
    with pytest.raises(ValueError, match="not valid UTF-8"):
        ann.upload(b"text", os.fsdecode(b"caf\xe9.txt"))


def test_python_uploads_attaches_downloads_lists_and_deletes(setup, connect, tmp_path):
    ann, bob, steps = connect("ann"), connect("bob"), []
    (tmp_path / "Map.JPG").write_bytes(DATA)
    first = ann.upload(tmp_path / "Map.JPG", progress=lambda *step: steps.append(step))
    assert (first["name"], first["size"], steps[0], steps[-1]) == ("Map.JPG", len(DATA), (0, len(DATA)), (len(DATA), len(DATA)))
    source = io.BytesIO(b"skipped, sent")
    source.seek(9)
    second = ann.upload(source, "rest.txt")
    ann.publish("", "7b", files=[first, second["id"]])
    [message] = bob.history("7b")["messages"]
    assert message["files"] == [first, second]
    assert message["activity"]["object"]["attachment"][0] == {
        "type": "Image", "name": "Map.JPG", "mediaType": "image/jpeg", "url": f"/v1/files/{first['id']}"}

    assert bob.download(first, tmp_path / "copy", progress=lambda *step: steps.append(step)) == len(DATA)
    bob.download(second["id"], target := io.BytesIO())
    assert ((tmp_path / "copy").read_bytes(), target.getvalue()) == (DATA, b"sent")
    ann.delete_file(first)
    assert ([file["id"] for file in ann.files()["files"]], ann.files()["used"]) == ([second["id"]], 4)


def test_both_clients_list_the_messages_with_files(setup):
    posted = own(setup).attach("to=7b", own(setup).upload(b"text"))
    setup.post("bob", "no file")
    with Herald(address=setup.address, token=setup.access_token("bob")) as bob:
        assert [one["id"] for one in bob.messages("7b", files=True)] == [posted]
    setup.node(f"""const {{ messages }} = await (await signedIn("bob")).history({{ to: "7b", files: true }});
        assert.deepEqual(messages.map((one) => one.id), [{posted}]);""")


@pytest.mark.long
def test_python_replies_with_a_file_and_lists_all_pages(setup, connect):
    ann = connect("ann")
    setup.post("bob", "the minutes, please")
    for _ in range(6):
        ann.reply(setup.messages()[0], "here", files=[ann.upload(b"", "empty") for _ in range(20)])
    assert own(setup).page()["next"] and len(ann.files()["files"]) == 120
    setup.node("assert.equal((await (await signedIn('ann')).files()).files.length, 120)")


@pytest.mark.long
def test_python_refuses_a_source_that_it_cannot_upload(setup, connect, tmp_path):
    ann, path = connect("ann"), tmp_path / "growing.log"
    for arguments, complaint in [((tmp_path,), "regular file"), ((b"x",), "needs a name"), ((io.StringIO(), "x"), "binary")]:
        with pytest.raises(ValueError, match=complaint):
            ann.upload(*arguments)
    path.write_bytes(DATA)
    with pytest.raises(ValueError, match="changed during the upload"):
        ann.upload(path, progress=lambda sent, _: sent and path.write_bytes(DATA + b"more"))
    assert own(setup).ids() == []


@pytest.mark.long
def test_python_continues_the_upload_of_an_earlier_process(setup, connect):
    ann, file, steps = connect("ann"), unfinished(setup), []
    with pytest.raises(ValueError, match="200000 bytes"):
        ann.upload(b"other", id=file)
    setup.proxy.fail_once("PUT", "507")
    with pytest.raises(Refused):
        ann.upload(DATA, id=file)
    assert ann.upload(DATA, id=file, progress=lambda sent, _: steps.append(sent))["name"] == "left.bin"
    assert (steps[0], own(setup).download(file).body) == (CHUNK, DATA)


@pytest.mark.long
def test_python_gives_up_after_a_time_without_progress(setup, connect):
    setup.proxy.rule = lambda request: "502" if request.startswith("PUT") else "pass"
    with pytest.raises(TimeoutError, match="no progress"):
        connect("ann").upload(DATA, "x", timeout=2)
    assert own(setup).ids() == []


@pytest.mark.long
def test_python_does_not_retry_a_failure_of_the_local_disk(setup, connect):
    with open("/dev/full", "wb", buffering=0) as full, pytest.raises(OSError, match="No space"):
        connect("ann").download(by_token(setup).upload(DATA), full)


@pytest.mark.long
def test_python_replaces_only_a_regular_file(setup, connect, tmp_path):
    os.mkfifo(pipe := tmp_path / "pipe")
    for target in (pipe, tmp_path):
        with pytest.raises(ValueError, match="not a regular file"):
            connect("ann").download(by_token(setup).upload(b"x"), target)
    assert pipe.is_fifo() and setup.proxy.count("GET /v1/files/") == 0


@pytest.mark.long
def test_cancelling_a_repeated_upload_keeps_the_file_of_a_message(setup, connect):
    def cancel(*_):
        raise RuntimeError("cancelled")
    own(setup).attach("to=7b", file := by_token(setup).upload(b"sent"))
    with pytest.raises(RuntimeError, match="cancelled"):
        connect("ann").upload(b"sent", id=file, progress=cancel)
    assert own(setup).ids() == [file]
    setup.node("""
        const ann = await signedIn("ann"), signal = AbortSignal.abort(new Error("cancelled")), stop = new AbortController();
        await assert.rejects(ann.upload(new Blob(["sent"]), { id, signal }), /cancelled/);
        await assert.rejects(ann.upload(new Blob([new Uint8Array(200_000)]),
          { id: left, signal: stop.signal, onProgress: () => stop.abort(signal.reason) }), /cancelled/);""",
               id=file, left=unfinished(setup))
    assert own(setup).ids() == [file]


@pytest.mark.long
def test_closing_a_python_client_ends_its_transfers(setup, connect):
    ann, file = connect("ann"), by_token(setup).upload(DATA)
    setup.proxy.rule = lambda request: "stall" if "/v1/files/" in request else "pass"
    with ThreadPoolExecutor() as pool:
        transfers = [pool.submit(ann.upload, DATA, "x"), pool.submit(ann.download, file, io.BytesIO())]
        eventually(lambda: setup.proxy.count("PUT") and setup.proxy.count("GET /v1/files/"), "both have stalled")
        ann.close()
        assert [type(one.exception()) for one in transfers] == [Closed, Closed]


@pytest.mark.long
@pytest.mark.parametrize("stalled", ["POST /v1/files", "PUT"])
def test_a_cancelled_task_deletes_its_upload(setup, stalled):
    async def cancel():
        async with AsyncHerald(setup.address, *setup["ann"].user) as ann:
            task = asyncio.create_task(ann.upload(DATA, "x"))
            await asyncio.to_thread(eventually, lambda: setup.proxy.count(stalled) and own(setup).ids(), "the upload has stalled")
            task.cancel()
            with pytest.raises(asyncio.CancelledError):
                await task
    setup.proxy.fail_once(stalled, "stall")
    asyncio.run(cancel())
    assert own(setup).ids() == []


@pytest.mark.long
def test_python_needs_little_memory_for_a_large_file(connect, tmp_path):
    ann = connect("ann")
    (tmp_path / "large").write_bytes(data := contents(24 * PUT_MAX))
    tracemalloc.start()
    try:
        ann.download(ann.upload(tmp_path / "large"), tmp_path / "copy")
        peak = tracemalloc.get_traced_memory()[1]
    finally:
        tracemalloc.stop()
    assert peak < 10 * PUT_MAX and (tmp_path / "copy").read_bytes() == data


@pytest.mark.long
@pytest.mark.parametrize("kind", [Herald, lambda *arguments: Blocking(AsyncHerald(*arguments))], ids=["blocking", "asyncio"])
def test_python_sets_and_removes_an_avatar(setup, kind):
    with kind(setup.direct, *setup["ann"].user) as ann:
        path = f"/v1/identities/{setup['ann'].uuid}/avatar"
        assert Herald(setup.direct).avatar_url(setup["ann"].uuid) == setup.direct + path
        ann.set_avatar("ann", PNG)
        assert own(setup).request("GET", path).body == PNG
        with pytest.raises(Refused) as refused:
            ann.set_avatar("ann", b"<svg/>")
        ann.remove_avatar("ann")
        assert (refused.value.status, own(setup).request("GET", path).status) == (415, 404)


# --- JavaScript ---


@pytest.mark.long
def test_javascript_recognizes_an_image_by_its_bytes(setup):
    setup.node("""
        const ann = await signedIn("ann");
        const files = [await ann.upload(new File(["text"], "fake.png")), await ann.upload(new File(["GIF89a"], "real"))];
        await ann.publish("", { to: "7b", files });
    """)
    assert [one["type"] for one in setup.messages()[0]["activity"]["object"]["attachment"]] == ["Document", "Image"]


@pytest.mark.parametrize("websocket", [False, pytest.param(True, marks=pytest.mark.long)])
def test_javascript_uploads_and_keeps_the_order_of_messages_with_files(setup, websocket):
    setup.node("""
        const ann = await signedIn("ann"), received = [], steps = [], bytes = new Uint8Array(100_000).fill(7);
        await ann.subscribe({ to: "7b", websocket, room: (message) => received.push(message) }).ready;
        bytes.set([0xff, 0xd8, 0xff]);
        const file = await ann.upload(new File([bytes], "map.jpg"), { onProgress: (...step) => steps.push(step) });
        assert.deepEqual(file, { id: file.id, name: "map.jpg", size: 100_000 });
        assert.deepEqual([steps[0], steps.at(-1)], [[0, 100_000, file.id], [100_000, 100_000, file.id]]);
        await ann.publish("zero", { to: "7b" });
        await Promise.all([ann.publish("one", "7b"), ann.publish("two", "7b", { files: [file] }), ann.publish("three", "7b")]);
        await until(() => received.length === 4);
        assert.deepEqual(received.map(textOf), ["zero", "one", "two", "three"]);
        assert.deepEqual(received.map((message) => message.files), [undefined, undefined, [file], undefined]);
        assert.deepEqual(received[2].activity.object.attachment,
          [{ type: "Image", name: "map.jpg", mediaType: "image/jpeg", url: `/v1/files/${file.id}` }]);
        assert.equal(await act("count", "POST /v1/activities"), websocket ? 0 : 4);
        await assert.rejects(ann.publish("again", { to: "7b", files: [file.id] }), { status: 422 });

        assert.deepEqual(new Uint8Array(await (await ann.download(file.id)).arrayBuffer()), bytes);
        assert.equal(ann.fileUrl(file.id), `${address}/v1/files/${file.id}`);
        assert.equal((await ann.files()).used, 100_000);
        await ann.deleteFile(file.id);
        assert.deepEqual([(await ann.files()).files, errors], [[], []]);""", websocket=websocket)


@pytest.mark.long
def test_javascript_deletes_a_cancelled_upload(setup):
    setup.node("""
        const ann = await signedIn("ann"), blob = new File([new Uint8Array(200_000)], "x");
        const ids = async () => (await ann.files()).files.map(({ id }) => id);
        const stop = new AbortController(), reason = new Error("cancelled");
        const onProgress = (sent) => sent && stop.abort(reason);
        await assert.rejects(ann.upload(blob, { signal: stop.signal, onProgress }), reason);
        await assert.rejects(ann.upload(blob, { signal: stop.signal }), reason);
        assert.deepEqual(await ids(), []);

        await act("fail_once", "PUT", "stall");
        const before = await act("count", "PUT"), uploading = ann.upload(blob);
        await until(async () => (await act("count", "PUT")) > before);
        ann.close();
        await assert.rejects(uploading, /closed/);
        assert.deepEqual(await ids(), []);

        const early = new AbortController(), real = fetch;
        globalThis.fetch = (url, options) => (options.method === "POST" && early.abort(reason), real(url, options));
        await assert.rejects(ann.upload(blob, { signal: early.signal }), reason);
        assert.deepEqual([await act("count", "POST /v1/files"), await ids()], [3, []]);""")


@pytest.mark.long
def test_javascript_close_ends_a_transfer_that_has_not_begun_and_leaves_no_timer(setup):
    setup.node("""
        const ann = await signedIn("ann"), early = [ann.upload(new File(["x"], "x")), ann.download(id)];
        ann.close();
        await Promise.all(early.map((transfer) => assert.rejects(transfer, /closed/)));
        assert.equal(await act("count", "GET /v1/f"), 0);

        const timers = () => process.getActiveResourcesInfo().filter((kind) => kind === "Timeout").length;
        const failed = new Promise((next) => (ann.onError = next));
        await act("fail_once", "GET /v1/files/", "502", "502");
        const before = timers(), waiting = ann.download(id);
        await failed;
        ann.close();
        await assert.rejects(waiting, /closed/);
        assert.equal(timers(), before);""", id=by_token(setup).upload(b"x"))


@pytest.mark.long
def test_javascript_continues_an_earlier_upload_and_refuses_a_changed_file(setup, tmp_path):
    (tmp_path / "source").write_bytes(DATA)
    setup.node("""
        const fs = await import("node:fs"), ann = await signedIn("ann"), blob = await fs.openAsBlob(path), steps = [];
        await assert.rejects(ann.upload(new Blob(["other"]), { id }), /200000 bytes/);
        await assert.rejects(ann.upload(blob), /needs a name/);
        await act("fail_once", "PUT", "507");
        await assert.rejects(ann.upload(blob, { id }), { status: 507 });
        assert.equal((await ann.upload(blob, { id, onProgress: (sent) => steps.push(sent) })).name, "left.bin");
        assert.equal(steps[0], 65536);
        const onProgress = (sent) => sent && fs.appendFileSync(path, "more");
        await assert.rejects(ann.upload(blob, { name: "x", onProgress }), { name: "NotReadableError" });""",
               id=(file := unfinished(setup)), path=str(tmp_path / "source"))
    assert (own(setup).ids(), own(setup).download(file).body) == ([file], DATA)


@pytest.mark.long
def test_javascript_sets_and_removes_an_avatar(setup):
    setup.node("""
        const ann = await signedIn("ann"), path = ann.avatarUrl(uuids.ann).slice(address.length);
        await ann.setAvatar("ann", new Blob([new Uint8Array(png)]));
        assert.deepEqual([...new Uint8Array(await (await ann.ask("GET", path)).arrayBuffer())], png);
        await ann.removeAvatar(uuids.ann);
        await assert.rejects(ann.ask("GET", path), { status: 404 });""", png=list(PNG))

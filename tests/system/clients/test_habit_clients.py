"""Unread marks, saved messages and statuses in the JavaScript and Python clients."""

import pytest
from herald import Herald
from herald.aio import AsyncHerald
from herald_harness.client_libraries import Blocking, Setup


@pytest.mark.parametrize("connect", [Herald, lambda *words: Blocking(AsyncHerald(*words))], ids=["blocking", "asyncio"])
def test_python_marks_saves_and_sets_a_status(start, connect):
    site = Setup(start)
    root, uuid = site.post("bob", "root")["id"], site["ann"].uuid
    with connect(site.address, *site["ann"].user) as ann, ann.subscribe(rooms="all", events=["habits"]) as events:
        habits = (event["habit"] for event in events if "habit" in event)
        ann.mark_unread(root, "7b")
        ann.mark_unread(root, "7b", thread=root)
        ann.save(root)
        ann.set_status(uuid, {"text": "Away"})
        marked, thread, saved, status = (next(habits) for _ in range(4))
        assert (marked["marked"]["id"], thread["thread"], saved["saved"]) == (root, root, True)
        assert status == {"status": {"text": "Away"}}
        assert [one["id"] for one in ann.history(saved=True)["messages"]] == [root] and ann.get_status(uuid) == {"text": "Away"}
        ann.unsave(root)
        ann.mark_unread(None, "7b")
        assert ann.history(saved=True)["messages"] == [] and not any("marked" in room for room in ann.rooms())


@pytest.mark.parametrize("websocket", [False, True])
def test_javascript_marks_saves_and_sets_a_status(start, websocket):
    site = Setup(start)
    site.node("""
        const ann = await signedIn("ann"), events = [];
        await ann.subscribe({ room: () => {}, habit: (event) => events.push(event), last: 0, websocket }).ready;
        await ann.markUnread("7b", root);
        await ann.markUnread({ to: "7b" }, root, { thread: root });
        await ann.save(root);
        await ann.setStatus(uuid, { text: "Away" });
        await until(() => events.length === 4);
        assert.deepEqual([events[0].marked.id, events[1].thread, events[2].saved], [root, root, true]);
        assert.deepEqual([events[3], await ann.getStatus(uuid)], [{ status: { text: "Away" } }, { text: "Away" }]);
        assert.equal((await ann.history({ saved: true })).messages[0].saved, true);
        await ann.unsave(root);
        await ann.markUnread("7b", null);
        assert.deepEqual((await ann.history({ saved: true })).messages, []);
        assert(!(await ann.rooms()).some((room) => room.marked));
    """, root=site.post("bob", "root")["id"], uuid=site["ann"].uuid, websocket=websocket)

"""Threads in the JavaScript client, the Python clients and the `herald` command."""

import json

import pytest
from herald import Herald, Refused
from herald.aio import AsyncHerald
from herald_harness.client_libraries import Blocking, Setup
from herald_harness.command import DONE, REFUSED, USAGE, herald_run

PYTHON = pytest.mark.parametrize("connect", [Herald, lambda *words, **more: Blocking(AsyncHerald(*words, **more))],
                                 ids=["blocking", "asyncio"])
TAGGED = ["@bob", "@dan"]


class Discussion(Setup):
    """bob has written `root`. The last ten replies are by dan, ann and a bot, and the reply before them is by cem."""

    def __init__(self, start, home):
        super().__init__(start, "cem", "dan")
        bot = self.ask("POST", "/v1/identities", {"login": "robot", "bot": True})["uuid"]
        self.ask("PUT", f"/v1/groups/{self.groups['7b']}/members/{bot}", {})
        self.home, self.root = home, self.post("bob", "root")["id"]
        for login in "cem", "dan", "robot", *["ann"] * 8:
            self.answer(login)

    def answer(self, login):
        path = f"/v1/activities?to=7b&thread={self.root}&as={login}"
        return self.request("POST", path, {"type": "Note", "content": "answer"}, token=self.backend)["id"]

    def delete_root(self):
        self.request("DELETE", f"/v1/activities/log.rooms/{self.root}", user=self["bob"].user)

    def expect_reply(self, text, tagged, answered=None):
        message = self.messages()[-1]
        note = message["activity"]["object"]
        assert (message["thread"], note["content"], note["inReplyTo"]) == (self.root, text, f"log.rooms/{answered or self.root}")
        assert sorted(note["tag"], key=str) == [{"type": "Mention", "name": name} for name in tagged]

    def expect_unchanged(self):
        message = self.messages()[-1]
        assert (message["thread"], message["activity"]) == (self.root, {"object": {}, "authenticated_user": "ann"})

    def run(self, *words, status=DONE, **more):
        login = () if "HERALD_TOKEN" in more or "-u" in words else ("-u", "ann", "--password", self["ann"].secret)
        done = herald_run(self.home, *words, *login, **{"HERALD_SERVERS": f"{self.address},{self.server.address}"} | more)
        assert done.returncode == status, done.stderr
        return done.stdout if status == DONE else done.stderr


@pytest.fixture
def site(start, home):
    return Discussion(start, home)


def test_a_key_ignores_only_the_tags_of_a_reply(site):
    def note(*names, **more):
        return {"object": {"tag": [{"type": "Mention", "name": name} for name in names], **more}}

    with Herald(site.direct, *site["ann"].user) as ann:
        assert len({ann.publish(note(*names), "7b", thread=site.root, key="reply")["id"] for names in ([], TAGGED)}) == 1
        other_form = note(tag=[{"name": '@a]"]\\', "href": "b", "type": "Mention"}])
        assert ann.publish(other_form, "7b", thread=site.root, key="reply")["id"] == site.messages()[-1]["id"]
        ann.publish(note(), "7b", key="plain")
        for activity, thread, key in ((note("@bob"), None, "plain"), (note(content="other"), site.root, "reply"),
                                      (note("@bob]", to=["@bob"]), site.root, "reply")):
            with pytest.raises(Refused, match="another message"):
                ann.publish(activity, "7b", thread=thread, key=key)


@PYTHON
def test_python_replies_in_a_thread(site, connect):
    with connect(site.address, *site["ann"].user) as ann, connect(site.address, token=site.backend) as backend:
        site.proxy.fail_once("GET /v1/messages", "502")
        first = ann.publish("yes", "7b", thread=site.root, key="k")["id"]
        site.expect_reply("yes", TAGGED)
        ann.edit(first, "no")
        site.expect_reply("no", TAGGED)
        site.answer("cem")
        question = site.messages()[-1]
        assert ann.publish("yes", "7b", thread=site.root, key="k")["id"] == first
        with pytest.raises(Refused, match="another message"):
            ann.publish("other", "7b", thread=site.root, key="k")
        ann.publish({"object": {}}, "7b", thread=first)
        site.expect_unchanged()
        last = backend.publish("for dan", "7b", as_="dan", thread=site.root)["id"]
        site.expect_reply("for dan", [])
        assert [one["replies"] for one in ann.messages("7b", fold=last)] == [{"count": 15, "last": last}]
        ann.publish("elsewhere", "7b")
        assert len(list(ann.messages("7b", thread=first, limit=7))) == 16

        with ann.subscribe(to="7b") as events:
            ann.delete(first)
            site.delete_root()
            notices = (event for event in events if "gone" in event)
            assert next(notices) == {"gone": ["log.rooms", first], "thread": site.root}
            assert next(notices) == {"gone": ["log.rooms", site.root]}
        assert ann.reply(question, "still", key="r")["id"] == ann.reply(question, "still", key="r")["id"]
        site.expect_reply("still", ["@cem", "@dan"], question["id"])
        with pytest.raises(Refused, match="another message"):
            ann.reply(question, "other", key="r")
        for room, thread in ([], first), (["7b"], 0), (["7b"], "1"):
            with pytest.raises(ValueError, match="needs a room"):
                ann.publish("lost", *room, thread=thread)


@pytest.mark.parametrize("websocket", [False, True])
def test_javascript_replies_in_a_thread(site, websocket):
    site.node("""
        const ann = websocket ? client({ token }) : await signedIn("ann"), deleted = [], received = [];
        const on = { room: (message) => received.push(message), deleted: (...notice) => deleted.push(notice) };
        await ann.subscribe({ ...on, last: 0, websocket }).ready;
        await act("fail_once", "GET /v1/messages", "502");
        const { id } = await ann.publish("yes", "7b", { thread, key: "k" });
        await act("expect_reply", "yes", tagged);
        await ann.edit(id, "no");
        await act("expect_reply", "no", tagged);
        const asked = await act("answer", "cem");
        assert.equal((await ann.publish("yes", { to: "7b", thread, key: "k" })).id, id);
        const { id: last } = await ann.publish({ object: {} }, { to: "7b", thread: id });
        await act("expect_unchanged");
        assert.deepEqual((await ann.history({ to: "7b", fold: last })).messages.map((one) => one.replies), [{ count: 14, last }]);
        const [earlier, later] = await Promise.all([ann.publish("first", "7b", { thread }), ann.publish("second", "7b")]);
        assert(earlier.id < later.id);
        assert.equal((await ann.history({ to: "7b", thread })).messages.length, 16);

        await ann.delete(last);
        await act("delete_root");
        await until(() => deleted.length === 2);
        assert.deepEqual(deleted, [[["log.rooms", last], { thread }], [["log.rooms", thread]]]);
        const reply = (text) => ann.reply(received.find((one) => one.id === asked), text, { key: "r" });
        assert.equal((await reply("still")).id, (await reply("still")).id);
        await act("expect_reply", "still", ["@cem"], asked);
        await assert.rejects(reply("other"), { code: "idempotency_key_reused" });
        await assert.rejects(ann.publish("lost", "7b", { thread }), { code: "activity_absent" });
        await assert.rejects(ann.publish("lost", { public: true, thread }), /needs a room/);
        await assert.rejects(ann.publish("lost", "7b", { thread: 0 }), /needs a room/);
        await client({ token: backend }).publish("for dan", { to: "7b", as: "dan", thread: id });
        await act("expect_reply", "for dan", [], id);
        """, websocket=websocket, thread=site.root, tagged=TAGGED, token=site.access_token("ann"), backend=site.backend)


def test_the_command_replies_in_every_way_that_it_posts(site, tmp_path):
    post, file = ("post", "--to", "7b", "--thread", site.root), tmp_path / "activity.json"
    file.write_text('{"object": {}}')
    first = site.run(*post, "--key", "k", "yes")
    site.expect_reply("yes", TAGGED)
    site.run("message", "edit", first.strip(), "no")
    site.expect_reply("no", TAGGED)
    site.answer("cem")
    site.answer("cem")
    assert site.run(*post, "--key", "k", "yes") == first
    assert "another message" in site.run(*post, "--key", "k", "other", status=REFUSED)

    site.run(*post, "token", HERALD_TOKEN=site.access_token("ann"))
    site.expect_reply("token", ["@bob", "@cem"])
    assert "actor" not in site.messages()[-1]["activity"]
    site.run(*post, "--attach", file, "file")
    site.expect_reply("file", ["@bob", "@cem"])
    assert site.messages()[-1]["files"][0]["name"] == file.name
    site.run(*post, "-u", "ann", "--password", "-", "--whole", "-", input=f"{site['ann'].secret}\na\nb\n")
    site.expect_reply("a\nb", ["@bob", "@cem"])
    site.proxy.fail_once("POST", "lose")
    site.run(*post, "-", input="one\ntwo\n")
    site.expect_reply("two", ["@bob", "@cem"])
    assert site.stored()[-3:] == ["ann: a\nb", "ann: one", "ann: two"]
    assert herald_run(site.home, "login", "ann", "--password", site["ann"].secret, "--save",
                      HERALD_SERVERS=site.server.address).returncode == DONE
    site.run(*post, "-u", "ann", "saved")
    site.expect_reply("saved", ["@bob", "@cem"])
    site.run(*post, "--as", "dan", "for dan", HERALD_TOKEN=site.backend)
    site.expect_reply("for dan", [])
    for words in ("--file", file), ("-",), ("--raw", "--whole", "-"):
        site.run(*post, *words, input=file.read_text())
        site.expect_unchanged()


def test_the_command_shows_threads_and_explains_mistakes(site):
    root = site.post("bob", "root", "with=ann")["id"]
    site.post("bob", "other", "with=ann")
    reply = int(site.run("post", "--with", "bob", "--thread", root, "--key", "k", "yes"))
    assert [line.partition(": ")[2] for line in site.run("history", "--with", "bob").splitlines()] == [
        "root (1 reply)", "other", f"yes (reply in thread {root})"]
    lines = site.run("history", "--with", "bob", "--thread", reply, "--json").splitlines()
    assert [json.loads(line)["id"] for line in lines] == [root, reply]
    assert "bob: root (11 replies)\n" in site.run("history", "--to", "7b", "--thread", site.root)
    elsewhere = herald_run(site.home, "history", "--to", "7b", "--thread", root, "--server", site.address,
                           HERALD_TOKEN=site.access_token("ann"))
    assert (elsewhere.returncode, elsewhere.stdout) == (DONE, "") and "the room and any filters" in elsewhere.stderr

    for command in ("post", "text"), ("history",):
        assert "needs a room" in site.run(*command, "--thread", root, status=USAGE)
        assert "needs a message ID" in site.run(*command, "--to", "7b", "--thread", "0", status=USAGE)
    assert "one read marker" in site.run("history", "--to", "7b", "--thread", root, "--mark-read", status=USAGE)
    post = "post", "--to", "7b", "--thread", root
    assert "need the HTTP API" in site.run(*post, "text", "--server", site.server.address, status=USAGE)
    assert "cannot be combined" in site.run(*post, "text", "--token-file", "token", status=USAGE)
    assert "not in this room" in site.run(*post, "text", status=REFUSED)
    assert "stopped at line 1" in site.run(*post, "-", input="one\ntwo\n", status=REFUSED)
    assert len(site.messages()) == 12


def test_a_reply_outlasts_the_404_of_a_proxy_that_has_lost_the_server(site):
    with Herald(site.address, *site["ann"].user) as ann:
        ann.publish("connected", "7b")
        site.proxy.fail_once("GET /v1/messages", "404")
        ann.publish("Python", "7b", thread=site.root)
    site.node("""
        const ann = await signedIn("ann");
        await ann.publish("connected", "7b");
        await act("fail_once", "GET /v1/messages", "404");
        await ann.publish("JavaScript", "7b", { thread });""", thread=site.root)
    assert [one.get("thread") for one in site.messages()[-4:]] == [None, site.root] * 2


@PYTHON
def test_python_follows_threads(site, connect):
    with connect(site.address, *site["bob"].user) as bob, bob.subscribe(to="7b", events=["threads"]) as events:
        states = (event["thread"] for event in events if "thread" in event)
        last = site.answer("cem")
        assert next(state for state in states if state["unread"] == 12)["thread"] == site.root
        assert [one["id"] for one in bob.messages("7b", replies=False)] == [site.root]
        assert len(bob.history("7b", replies=True)["messages"]) == 13
        assert [max(room["unread"] for room in bob.rooms(replies=replies)) for replies in (True, False)] == [12, 0]
        bob.mark_read(last, "7b", replies=False)
        assert [(one["thread"], one["unread"]) for one in bob.threads()["threads"]] == [(site.root, 12)]
        assert bob.threads(before=site.root)["threads"] == []
        bob.mark_thread_read(site.root, last, "7b")
        assert next(states).items() >= {"read": last, "unread": 0}.items()
        for change, following in (bob.unfollow_thread, False), (bob.follow_thread, True):
            change(site.root, "7b")
            assert next(states)["following"] == bob.get_thread(site.root, "7b")["following"] == following

        bob.publish("published", "7b", thread=site.root, in_room=True)
        bob.reply(site.messages()[-1], "answered", in_room=True)
        bob.reply(site.messages()[-1], "only in the thread")
        bob.reply(site.messages()[0], "outside the thread", in_room=True)
        assert [one.get("in_room") for one in bob.messages("7b", replies=False)] == [None, True, True, None]
        with pytest.raises(ValueError, match="needs `thread`"):
            bob.publish("lost", "7b", in_room=True)
        direct = site.post("ann", "root", "with=bob")["id"]
        bob.follow_thread(direct, with_="ann")
        assert bob.get_thread(direct, with_="ann")["following"]


@pytest.mark.parametrize("websocket", [False, True])
def test_javascript_follows_threads(site, websocket):
    site.node("""
        const bob = websocket ? client({ token }) : await signedIn("bob"), room = { to: "7b" }, deleted = [];
        const timeline = async () => (await bob.history({ ...room, replies: false })).messages;
        const unread = async (replies) => (await bob.rooms({ replies })).find(({ to }) => to === "7b").unread;
        let state;
        await bob.subscribe({ ...room, websocket, thread: (now) => (state = now), deleted: (name) => deleted.push(name) }).ready;
        const last = await act("answer", "cem");
        await until(() => state?.thread === thread && state.unread === 12);
        assert.deepEqual((await timeline()).map((one) => one.replies.authors[0]), [uuids.cem]);
        assert.deepEqual([await unread(true), await unread(false)], [12, 0]);
        await bob.markRead(room, last, { replies: false });
        const [entry] = (await bob.threads()).threads;
        assert.equal(entry.unread, 12);
        assert.deepEqual((await bob.threads({ before: thread })).threads, []);
        await bob.markThreadRead(entry, entry.thread, entry.replies.last);
        await until(() => state.read === last && state.unread === 0);
        await bob.unfollowThread(room, thread);
        await until(() => !state.following);
        await bob.followThread(room, thread);
        assert((await bob.getThread(room, thread)).following);

        await bob.publish("published", { ...room, thread, inRoom: true });
        await bob.reply(entry.reply, "answered", { inRoom: true });
        await bob.delete(await bob.reply(entry.reply, "only in the thread"));
        await act("delete_root");
        await until(() => deleted.length === 2);
        assert.deepEqual((await timeline()).map(textOf), ["answered", "published", ""]);
        await assert.rejects(bob.publish("lost", "7b", { inRoom: true }), /needs `thread`/);
        await assert.rejects(bob.getThread(room, 1), { code: "activity_absent" });
        assert.deepEqual(errors, []);
        """, websocket=websocket, thread=site.root, token=site.access_token("bob"))


def test_javascript_needs_only_the_callback_thread_and_the_name_of_a_room(site):
    site.node("""
        const bob = await signedIn("bob");
        let state;
        await bob.unfollowThread("7b", thread);
        await bob.subscribe({ rooms: "all", thread: (now) => (state = now) }).ready;
        await bob.followThread("7b", thread);
        await until(() => state?.following);
        assert.deepEqual(errors, []);""", thread=site.root)


def test_the_command_also_sends_a_reply_to_the_room(site):
    post = "post", "--to", "7b", "--in-room", "text"
    site.run(*post, "--thread", site.root)
    site.run(*post, "--thread", site.root, "--attach", __file__)
    site.run(*post, "--thread", site.root, "--as", "dan", HERALD_TOKEN=site.backend)
    assert "add --thread ID" in site.run(*post, status=USAGE)
    assert [(one["thread"], one["in_room"]) for one in site.messages()[12:]] == [(site.root, True)] * 3

"""The client libraries with the token of an application that is limited to rooms."""

from contextlib import closing

import pytest
from herald import Herald, Refused, text_of
from herald.aio import AsyncHerald
from herald_harness import eventually
from herald_harness.client_libraries import Blocking, Setup
from herald_harness.openid import Provider


class Limited(Setup):
    """An application acts as ann in the group 7b and the user room @game, but not in the group 8a."""

    def __init__(self, start):
        super().__init__(start)
        self.request("POST", "/v1/rooms", {"name": "game"}, user=self["ann"].user)
        self.provider = Provider(self.server)
        self.app = self.provider.add_app(account="ann", stream=True, rooms=["7b", "@game"])
        self.limited_token = self.provider.client_token(self.app).json["access_token"]

    def limit(self, *rooms):
        self.provider.change_app(self.app, rooms=rooms)

    def subscriptions(self):
        return self.proxy.count("GET /v1/activities") + self.proxy.count("GET /v1/stream")

    def check_lookups(self):
        """Repeats each read that the client has sent, because the client may have hidden a refusal."""
        for request, _ in self.proxy.log:
            if request.startswith("GET") and not request.startswith(("GET /v1/activities", "GET /v1/stream")):
                assert self.provider.request(*request.split(), token=self.limited_token).status == 200, request


@pytest.fixture
def setup(start):
    return Limited(start)


@pytest.fixture(params=["blocking", "asyncio"])
def herald(request, setup):
    options = {"address": setup.address, "token": setup.limited_token}
    with closing(Herald(**options) if request.param == "blocking" else Blocking(AsyncHerald(**options))) as client:
        yield client


def test_python_sends_only_permitted_requests(setup, herald):
    assert herald.identify()["login"] == "ann"
    with herald.subscribe(to="7b", events=["details", "updated", "typing", "threads"]) as events:
        root = setup.post("bob", "question")["id"]
        reply = herald.publish("answer", "7b", thread=root)["id"]
        herald.edit(next(event for event in events if text_of(event) == "answer"), "better")
    herald.edit({"id": reply, "to": "7b"}, "best")
    assert next(herald.search("best", "7b"))["activity"]["object"]["tag"][0]["name"] == "@bob"
    herald.react(root, "👍")
    herald.mark_read(root, "7b", replies=False)
    assert herald.get_thread(root, "7b")["following"]
    assert len(list(herald.members("7b"))) == 2 and len(herald.room_members("GAME")) == herald.get_room("@game")["members"] == 1
    setup.check_lookups()
    with pytest.raises(Refused, match="pass the whole message"):
        herald.edit(reply, "no room")
    with pytest.raises(Refused, match="not in the room @game"):
        herald.edit({"id": reply, "to": "@game"}, "wrong room")
    for call in (lambda: herald.publish("no", "8a"), lambda: herald.publish("no"), lambda: herald.upload(b"no", "no"),
                 lambda: next(herald.subscribe(rooms="all")), lambda: next(herald.members("8a"))):
        with pytest.raises(Refused) as refusal:
            call()
        assert refusal.value.status == 403


@pytest.mark.parametrize("websocket", [False, True])
def test_javascript_sends_only_permitted_requests(setup, websocket):
    setup.node("""
        const herald = client({ token }), seen = [];
        assert.equal((await herald.identify()).login, "ann");
        await herald.subscribe({ to: "7b", websocket, room: (one) => seen.push(one), details() {}, thread() {} }).ready;
        const { id: root } = await act("post", "bob", "question");
        const { id } = await herald.publish("answer", "7b", { thread: root });
        await herald.publish("move", "@game");
        await until(() => seen.length === 2);
        await herald.edit(seen[1], "better");
        await herald.edit({ id, to: "7b" }, "best");
        assert.equal((await herald.search("best", "7b").next()).value.activity.object.tag[0].name, "@bob");
        await herald.react(root, "👍");
        await herald.markRead({ to: "7b" }, root, { replies: false });
        assert.equal((await herald.members("7b")).length, 2);
        assert.equal((await herald.roomMembers("GAME")).length, (await herald.getRoom("@game")).members);
        await act("check_lookups");
        assert.deepEqual(errors, []);

        await assert.rejects(herald.edit(id, "no room"), /pass the whole message/);
        await assert.rejects(herald.edit({ id, to: "@game" }, "wrong room"), /not in the room @game/);
        for (const to of ["8a", { with: "bob" }, { public: true }])
          await assert.rejects(herald.publish("no", to), { status: 403 });
        await assert.rejects(herald.upload(new Uint8Array(1), { name: "no" }), { status: 403 });
        const other = herald.subscribe({ to: "8a", websocket, room() {} });
        await assert.rejects(other.ready, { status: 403 });
        await until(() => errors.length > 0);
        await assert.rejects(other.wait(), { status: 403 });
        """, token=setup.limited_token, websocket=websocket)
    assert setup.proxy.count("GET /v1/stream") == websocket


@pytest.mark.long
def test_python_resumes_after_a_change_of_the_limit_until_it_loses_its_room(setup, herald):
    with herald.subscribe(to="7b") as events:
        texts = (text_of(event) for event in events if "room" in event)
        setup.limit("7b")
        online = f"/v1/groups/{setup.groups['7b']}/members?online=true"
        eventually(lambda: not setup.request("GET", online, user=setup["bob"].user)["members"], "the stream is closed", 60)
        setup.post("bob", "meanwhile")
        assert next(texts) == "meanwhile" and setup.subscriptions() == 2
        setup.limit("8a")
        with pytest.raises(Refused) as refusal:
            next(texts)
        assert refusal.value.status == 403 and setup.subscriptions() == 3


@pytest.mark.long
@pytest.mark.parametrize("websocket", [False, True])
def test_javascript_resumes_after_a_change_of_the_limit_and_when_it_regains_its_room(setup, websocket):
    def post_before_the_second_subscription(request):
        if request.startswith(("GET /v1/activities", "GET /v1/stream")) and setup.subscriptions() == 1:
            setup.post("bob", "meanwhile")
        return "pass"
    setup.proxy.rule = post_before_the_second_subscription
    setup.node("""
        const seen = [], failures = [];
        const subscription = client({ token }).subscribe(
          { to: "7b", last: 0, websocket, room: (one) => seen.push(textOf(one)), disconnected: (why) => failures.push(why) });
        await subscription.ready;
        await act("limit", "7b");
        await until(() => seen.length > 0);
        await act("limit", "8a");
        await until(() => failures.length > 0);
        assert.equal(failures[0].status, 403);
        await act("limit", "7b");
        await act("post", "bob", "restored");
        await until(() => seen.includes("restored"));
        assert.deepEqual([seen, errors], [["meanwhile", "restored"], []]);
        """, token=setup.limited_token, websocket=websocket)

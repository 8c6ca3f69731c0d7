"""User rooms, reactions, pins, typing, topics, notification levels and blocks in herald.js and the Python package."""

import pytest
from herald import Herald, Refused
from herald.aio import AsyncHerald
from herald_harness.client_libraries import Blocking, Setup


@pytest.fixture
def setup(start):
    return Setup(start, "cat")


@pytest.fixture(params=["blocking", "asyncio"])
def connect(request, start, setup):
    def client(login=None, **options):
        arguments = (setup.direct, *(setup[login].user if login else ()))
        blocking = request.param == "blocking"
        return start.keep(Herald(*arguments, **options) if blocking else Blocking(AsyncHerald(*arguments, **options)))
    return client


def status_of(call, *arguments, **keywords):
    with pytest.raises(Refused) as refused:
        call(*arguments, **keywords)
    return refused.value.status, refused.value.code


def test_python_manages_user_rooms(setup, connect):
    ann, bob, admin = connect("ann"), connect(token=setup.access_token("bob")), connect(token=setup.token)
    ann.create_room("lunch-plans")
    lunch, secret = ann.create_room("@lunch", topic="Where?"), ann.create_room("secret", private=True)
    assert (lunch["to"], lunch["topic"], secret["private"]) == ("@lunch", "Where?", True)
    assert status_of(ann.create_room, "lunch") == (409, "room_taken")
    assert sorted(room["name"] for room in bob.list_rooms()) == ["lunch", "lunch-plans"]
    assert (len(ann.list_rooms("sec")), len(admin.list_rooms(all=True))) == (1, 3)
    assert status_of(bob.join_room, "secret") == status_of(bob.get_room, secret["uuid"]) == (404, "group_absent")
    with pytest.raises(ValueError, match="only a user"):
        admin.join_room("lunch")

    bob.join_room(lunch["uuid"])
    ann.add_room_member("LUNCH", "cat", muted=True)
    assert sorted(member["login"] for member in bob.room_members("@lunch")) == ["ann", "bob", "cat"]
    assert sorted(member["login"] for member in ann.room_members("lunch", flagged=True)) == ["ann", "cat"]
    ann.remove_room_member("lunch", "cat")
    ann.leave_room("lunch-plans")
    bob.leave_room("lunch")
    assert (ann.get_room("lunch")["members"], ann.get_room("lunch-plans")["joined"]) == (1, False)
    assert ann.update_room("lunch", name="dinner", archived=True)["to"] == "@dinner"
    admin.delete_room(secret["uuid"])
    assert status_of(ann.get_room, "secret") == (404, "group_absent")


def test_python_reacts_pins_types_and_blocks(setup, connect):
    ann, bob = connect("ann"), connect("bob")
    ann.create_room("lunch")
    bob.join_room("lunch")
    first, _ = (ann.publish(text, "@lunch")["id"] for text in ("Pizza?", "Sushi?"))
    with ann.subscribe(to="@lunch", events=["updated", "typing"]) as events:
        def next_event(kind):
            return next(event[kind] for event in events if kind in event)
        bob.react(first, "#️⃣")
        assert next_event("updated")["reactions"] == [{"emoji": "#️⃣", "count": 1, "users": [setup["bob"].uuid]}]
        bob.pin(first)
        assert next_event("updated")["pinned"] and [one["id"] for one in ann.messages("@lunch", pinned=True)] == [first]
        bob.typing("@lunch")
        assert next_event("typing")["author"] == setup["bob"].uuid
    bob.unreact(first, "#️⃣")
    bob.unpin(first)
    assert not {"reactions", "pinned"} & next(ann.messages("@lunch", after=0)).keys()

    ann.set_topic("Where?", "@lunch")
    bob.set_notify("none", "@lunch")
    assert [(room["topic"], room["notify"]) for room in bob.rooms() if room.get("to") == "@lunch"] == [("Where?", "none")]
    bob.set_notify(None, "@lunch")
    ann.set_notify("all", "@lunch", default=True)
    assert [(room.get("notify"), room["notify_default"]) for room in bob.rooms() if room.get("to") == "@lunch"] == [(None, "all")]
    bob.block("ann")
    assert [user["login"] for user in bob.blocks()] == ["ann"]
    assert status_of(ann.publish, "Hello.", with_="bob") == (403, "blocked")
    bob.unblock("ann")
    assert ann.publish("Hello.", with_="bob")["id"]


@pytest.mark.long
def test_python_creates_lists_and_deletes_a_temporary_room(connect):
    ann = connect("ann")
    lunch, game = ann.create_room("lunch"), ann.create_room("game", temporary=True)
    assert [ann.list_rooms(temporary=value) for value in (None, True, False)] == [[lunch, game], [game], [lunch]]
    ann.delete_room("game")
    assert ann.list_rooms() == [lunch]


@pytest.mark.long
def test_javascript_creates_lists_and_deletes_a_temporary_room(setup):
    setup.node("""
        const ann = await signedIn("ann");
        const lunch = await ann.createRoom("lunch"), game = await ann.createRoom("game", { temporary: true });
        assert.deepEqual(await ann.listRooms({ temporary: true }), [game]);
        assert.deepEqual(await ann.listRooms({ temporary: false }), [lunch]);
        await ann.deleteRoom("game");
        assert.deepEqual(await ann.listRooms(), [lunch]);""")


def test_javascript_reads_the_history_of_a_room_that_a_string_names(setup):
    setup.node("""
        const ann = await signedIn("ann");
        await ann.createRoom("js");
        const { id } = await ann.publish("Pizza?", { to: "@js" });
        await ann.publish("Pizza?", { to: "7b" });
        assert.deepEqual((await ann.history("@js")).messages.map((message) => message.id), [id]);
        for (const messages of [ann.messages("@js"), ann.search("pizza", "@js")]) {
          const ids = [];
          for await (const message of messages) ids.push(message.id);
          assert.deepEqual(ids, [id]);
        }""")


@pytest.mark.quick
def test_javascript_manages_user_rooms(setup):
    setup.node("""
        const ann = await signedIn("ann"), bob = client({ token: await act("access_token", "bob") }), admin = client({ token });
        const names = (list) => list.map((one) => one.login ?? one.name).sort();
        await ann.createRoom("lunch-plans");
        const lunch = await ann.createRoom("@lunch", { topic: "Where?" });
        const secret = await ann.createRoom("secret", { private: true });
        assert.deepEqual([lunch.to, lunch.topic, secret.private], ["@lunch", "Where?", true]);
        await bob.joinRoom(lunch.uuid); // This is the token's first request.
        assert.deepEqual(names(await bob.listRooms()), ["lunch", "lunch-plans"]);
        assert.deepEqual([(await ann.listRooms({ q: "sec" })).length, (await admin.listRooms({ all: true })).length], [1, 3]);
        await assert.rejects(bob.joinRoom("secret"), { name: "Refused", status: 404, code: "group_absent" });
        await assert.rejects(admin.joinRoom("lunch"), /Only a user/);

        await ann.addRoomMember("LUNCH", "cat", { muted: true });
        assert.deepEqual(names(await bob.roomMembers("@lunch")), ["ann", "bob", "cat"]);
        assert.deepEqual(names(await ann.roomMembers("lunch", { flagged: true })), ["ann", "cat"]);
        await ann.removeRoomMember("lunch", "cat");
        await bob.leaveRoom("lunch");
        assert.equal((await ann.getRoom("lunch")).members, 1);

        await ann.setTopic({ to: "@lunch" }, "When?");
        await ann.setNotify({ to: "@lunch" }, "none");
        await ann.setNotify({ to: "@lunch" }, "all", { default: true });
        const { topic, notify, notify_default } = (await ann.rooms()).find(({ to }) => to === "@lunch");
        assert.deepEqual([topic, notify, notify_default], ["When?", "none", "all"]);
        await ann.block("cat");
        assert.deepEqual(names(await ann.blocks()), ["cat"]);
        await ann.unblock("cat");
        assert.deepEqual(await ann.blocks(), []);
        assert.equal((await ann.updateRoom("lunch", { name: "dinner" })).to, "@dinner");
        await admin.deleteRoom(secret.uuid);
        await assert.rejects(ann.getRoom("secret"), { status: 404 });
    """, token=setup.token)


@pytest.mark.parametrize("websocket", [False, pytest.param(True, marks=pytest.mark.long)], ids=["sse", "websocket"])
def test_javascript_waits_only_for_an_echo_that_will_come(setup, websocket):
    """A subscription to the user's groups delivers a group called @ops, but no user room."""
    setup.add_group("@ops", "ann")
    setup.node("""
        // The subscription's data arrives later than any response, so a promise that does not wait for it resolves first.
        const { fetch } = globalThis;
        const delay = (data, next) => new Promise((later) => setTimeout(later, 150)).then(() => next.enqueue(data));
        globalThis.fetch = async (url, options) => {
          const response = await fetch(url, options);
          if (response.headers.get("content-type") !== "text/event-stream") return response;
          return new Response(response.body.pipeThrough(new TransformStream({ transform: delay })), response);
        };
        const ann = await signedIn("ann"), received = [];
        const { uuid } = await ann.createRoom("lunch");
        await ann.subscribe({ websocket, room: ({ id }) => received.push(id) }).ready;
        const echoes = async (to) => { const { id } = await ann.publish("Hello.", to); return received.includes(id); };
        assert.deepEqual([await echoes("@ops"), await echoes("@lunch"), await echoes(uuid)], [true, false, false]);
        await ann.subscribe({ websocket, rooms: "all", room: ({ id }) => received.push(id) }).ready;
        assert.ok(await echoes(uuid));
        assert.deepEqual(errors, []);
    """, websocket=websocket)


@pytest.mark.parametrize("websocket", [pytest.param(False, marks=pytest.mark.long), True], ids=["sse", "websocket"])
def test_javascript_receives_reactions_pins_and_typing(setup, websocket):
    setup.node("""
        const ann = await signedIn("ann"), bob = await signedIn("bob"), updates = [], typists = [];
        await ann.createRoom("lunch");
        await bob.joinRoom("lunch");
        const { id } = await ann.publish("Pizza?", { to: "@lunch" });
        await ann.publish("Sushi?", { to: "@lunch" });
        await ann.subscribe({ rooms: "all", websocket, last: 0, room() {}, updated: (event) => updates.push(event),
                              typing: (event) => typists.push(event.author) }).ready;
        async function causes(request, reactions, pinned) {
          await request;
          await until(() => updates.length > 0);
          const event = updates.pop();
          assert.deepEqual([event.to, event.id, event.reactions, event.pinned], ["@lunch", id, reactions, pinned]);
        }
        const reactions = [{ emoji: "#️⃣", count: 1, users: [uuids.bob] }];
        await causes(bob.react(id, "#️⃣"), reactions, false);
        await causes(bob.pin(id), reactions, true);
        assert.deepEqual((await ann.history({ to: "@lunch", pinned: true })).messages.map((one) => one.id), [id]);
        await assert.rejects(ann.unreact(id, "..")); // A URL drops this segment, which must not delete the message.
        await causes(bob.unreact(id, "#️⃣"), [], true);
        await causes(bob.unpin(id), [], false);
        await bob.typing({ to: "@lunch" });
        await until(() => typists.includes(uuids.bob));
        assert.deepEqual(errors, []);
    """, websocket=websocket)


def test_python_requests_details_instead_of_members(setup):
    with Herald(setup.address, *setup["ann"].user).subscribe(rooms="all", events=["details", "members", "typing"]):
        assert any("events=details%2Ctyping" in request for request, _ in setup.proxy.log)

"""clients/javascript/herald.js in Node, behind a proxy that fails."""

import pytest
from herald_harness.client_libraries import Setup
from herald_harness.http import control

TRANSPORTS = pytest.mark.parametrize("websocket", [False, True], ids=["sse", "websocket"])


@pytest.fixture
def setup(start):
    return Setup(start)


# --- Errors ---


@pytest.mark.long
def test_a_token_function_is_called_again_after_an_error_page_an_exception_or_no_answer(setup):
    setup.node("""
        const token = await act("access_token", "ann");
        const answers = [() => "<html>\\r\\n<h1>Bad Gateway</h1>", () => Promise.reject(new TypeError("fetch failed")),
            () => new Promise(() => {})];
        const ann = client({ timeout: 1500, token: () => answers.length > 0 ? answers.shift()() : `${token}\\n` });
        await assert.rejects(ann.rooms(), { message: "The token function returned something other than a token." });
        await ann.publish("after the outage", "7b");
        await assert.rejects(client({ token: "<html>" }).publish("never", "7b"), /is not a token/);
        for (const wrong of ["localhost:1", "127.0.0.1:1", "ws://127.0.0.1:1"]) {
          await assert.rejects(client({}, wrong).publish("never", "7b"), /must start with http/);
        }
        await assert.rejects(client().publish("not signed in", "7b"), { name: "Refused", status: 401 });
        const late = client();
        await Promise.all([late.publish("during the sign-in", "8a"), late.signIn("ann", passwords.ann)]);""")
    assert setup.stored() == ["ann: after the outage"]


@pytest.mark.long
@TRANSPORTS
def test_a_message_that_can_never_be_sent_is_rejected_and_the_queue_continues(setup, websocket):
    setup.node("""
        const ann = await signedIn("ann", {}, direct);
        await ann.subscribe({ websocket, room() {} }).ready;
        const cycle = {};
        cycle.cycle = cycle;
        const deep = JSON.parse('{"a":'.repeat(100) + "1" + "}".repeat(100));
        const calls = [[{ total: 12n }, "7b"], [cycle, { to: "7b" }], [null, "7b"], [[1], "7b"],
            ["x", { to: "7b", key: "ключ" }], ["x", "\\ud800"], ["x", null], [deep, "7b"], [deep],
            ["x".repeat(2e6), "7b"], ["x", "absent"]];
        const results = await Promise.all(calls.flatMap((call, number) => [
            ann.publish(...call).then(() => "published", (why) => why.status ?? why.name),
            ann.publish(`${number}`, "7b").then(() => "")]));
        assert.deepEqual(results.filter(Boolean),
            [...Array(5).fill("TypeError"), "URIError", "TypeError", 400, 400, 413, 404]);
        await assert.rejects(ann.publish("x".repeat(3e7), { to: "7b" })); // The server closes the connection during the upload.
        assert.equal(ann.waiting.length, 0);""", websocket=websocket)
    assert setup.stored() == [f"ann: {number}" for number in range(11)]


@pytest.mark.long
@TRANSPORTS
def test_a_refused_subscription_is_reported_and_holds_up_no_message(setup, websocket):
    setup.node("""
        const ann = await signedIn("ann");
        await assert.rejects(ann.subscribe({ to: "absent", websocket, room() {} }).ready, { status: 404, code: "group_absent" });
        await assert.rejects(ann.subscribe({ rooms: "wrong", websocket, room() {} }).ready, { status: 400 });
        await Promise.all([ann.publish("one", { to: "7b" }), ann.publish("two", "7b"), ann.publish("public")]);
        await until(() => errors.some((why) => why.code === "group_absent"));""", websocket=websocket)
    assert setup.stored() == ["ann: one", "ann: two"]


@pytest.mark.long
@pytest.mark.parametrize("fault", ["503", "stall"])
def test_a_delayed_room_holds_up_no_other_room_and_a_signal_ends_the_wait(setup, fault):
    setup.proxy.rule = lambda request: fault if request == "POST /v1/activities?to=7b" else "pass"
    setup.node("""
        const ann = await signedIn("ann"), patience = new AbortController(), { signal } = patience;
        const delayed = [ann.publish("first", "7b", { signal }), ann.publish("second", { to: "7b", signal })];
        await Promise.all([ann.publish("other room", "8a"), ann.publish("public")]);
        assert.equal(ann.waiting.length, 2);
        patience.abort(new Error("too late"));
        await Promise.all([...delayed, ann.publish("third", "8a", { signal })].map((one) => assert.rejects(one, /too late/)));
        assert.equal(ann.waiting.length, 0);""")
    assert setup.stored("to=8a") == ["ann: other room"] and "ann: second" not in setup.stored()


def test_the_exception_of_a_callback_is_reported_and_the_subscription_continues(setup):
    for text in ("throws", "rejects", "works"):
        setup.post("bob", text)
    setup.node("""
        const ann = await signedIn("ann"), seen = [];
        ann.changed = () => { throw new Error("changed"); };
        ann.subscribe({ to: "7b", connected() { throw new Error("connected"); }, room(message) {
          seen.push(textOf(message));
          if (textOf(message) === "throws") throw new Error("throws");
          if (textOf(message) === "rejects") return Promise.reject(new Error("rejects"));
        } });
        await until(() => seen.length === 3);
        await ann.publish("still publishes", "7b");
        assert.deepEqual([...new Set(errors.map((why) => why.message))], ["connected", "throws", "rejects", "changed"]);""")
    assert setup.proxy.count("GET /v1/activities") == 1


@pytest.mark.long
def test_the_console_shows_why_the_client_keeps_retrying(start):
    setup = Setup(start)
    untrusted = start(tls="auto")
    setup.node("""
        const logged = [];
        console.error = (_, why) => logged.push(why);
        const herald = new Herald(untrusted, { token: "any" });
        herald.subscribe({});
        herald.publish("waits", "7b");
        await until(() => logged.length === 2);
        const why = await herald.rooms().catch((why) => why);
        assert.match(why.message, /certificate was rejected \\(self-signed certificate\\).*NODE_EXTRA_CA_CERTS/);
        assert.equal(why.cause.cause.code, "DEPTH_ZERO_SELF_SIGNED_CERT");
        assert.deepEqual(logged, [why.message, why.message]);""", untrusted=f"https://127.0.0.1:{untrusted.http_port}")


@pytest.mark.open
def test_a_page_of_a_proxy_is_not_taken_for_success(setup):
    setup.node("""
        const ann = await signedIn("ann"), seen = [];
        await act("fail_once", "GET /v1/activities", "portal", "portal");
        await ann.subscribe({ to: "7b", room() {}, connected: () => seen.push("connected"),
            disconnected: (why) => seen.push(why.message) }).ready;
        assert.match(seen.join(), /^The response is not a stream of events[^,]*,[^,]*,connected$/);
        await act("fail_once", "POST", "portal", "pass", "redirect");
        await ann.publish("after the portal", "7b");
        await assert.rejects(ann.publish("redirected"), /A redirect turned the POST into a GET/);
        await act("fail_once", "DELETE", "502");
        await assert.rejects(ann.signOut(), { status: 502 });
        assert.equal((await ann.request("GET", "/v1/sessions/self")).login, ann.me.login);
        await act("ask", "DELETE", `/v1/identities/${uuids.ann}/sessions`);
        await ann.signOut();
        assert.equal(ann.me, null);""")
    assert setup.stored() == ["ann: after the portal"]


@pytest.mark.long
def test_failures_that_repeat_are_reported_and_slow_the_client_down(setup):
    setup.node("""
        const ann = await signedIn("ann"), real = fetch;
        await ann.subscribe({}).ready;
        await act("fail_once", "POST", "502", "502");
        await ann.publish("public");
        assert.equal(errors.pop().status, 502);

        const headers = { "Content-Type": "text/event-stream" };
        globalThis.fetch = async () => new Response("", { headers });
        await act("cut_streams");
        await until(() => errors.pop()?.message === "The connection was closed.");
        ann.close();

        globalThis.fetch = (url, options) => real(url, { ...options, headers: { ...options.headers, Cookie: "removed=1" } });
        ann.signedOut = async () => Boolean(await ann.signIn("ann", passwords.ann));
        await assert.rejects(ann.rooms(), { status: 401 });
        await new Promise((disconnected) => ann.subscribe({ to: "7b", room() {}, disconnected }));""")
    assert setup.proxy.count("POST /v1/sessions") <= 8


def test_close_lets_node_exit_and_a_signal_keeps_no_listeners(setup):
    setup.proxy.rule = lambda request: "502" if "to=8a" in request else "pass"
    setup.node("""
        const ann = await signedIn("ann"), { signal } = new AbortController();
        await Promise.all([false, true].map((websocket) => ann.subscribe({ websocket }).ready));
        await ann.request("GET", "/v1/about", undefined, {}, signal);
        await ann.publish("one", "7b", { signal });
        assert.equal((await import("node:events")).getEventListeners(signal, "abort").length, 0);
        const queued = assert.rejects(ann.publish({ id: "x" }, "8a"), /The client was closed/);
        await until(() => errors.length > 0);
        assert.equal(ann.takeBack("x"), false);
        ann.close();
        await queued;
        process.stdin.destroy();
        await new Promise((idle) => process.on("beforeExit", idle));""")


# --- App passwords ---


def test_an_app_password_works_without_a_session_until_it_is_revoked(start):
    setup = Setup(start, server=start("--directory", "admin"))
    assert control(setup.server, command="admin_add", login="bob")["ok"]
    setup.request("POST", "/v1/rooms", {"name": "open"}, user=setup["bob"].user)
    setup.node("""
        for (const wrong of [{ login: "ann" }, { password }, { login: "ann", password, token: "x" }]) {
          assert.throws(() => client(wrong), TypeError);
        }
        const ann = client({ login: "ANN", password: short }), other = client(), own = [];
        await other.signIn("ann", password);
        await ann.joinRoom("open");
        const room = ({ author }) => own.push(author === ann.me.uuid);
        const subscriptions = [ann.subscribe({ room, websocket: true }), other.subscribe({ room })];
        await Promise.all(subscriptions.map(({ ready }) => ready));
        await Promise.all([ann.publish("one", "7b"), ann.publish("public")]);
        assert.equal(await act("count", "POST /v1/activities"), 0);
        await act("post", "bob", "two");
        await until(() => own.length === 4);
        assert.deepEqual(own.sort(), [false, false, true, true]);
        for (const call of [ann.signIn("bob", passwords.bob), ann.openSession({})].map((one) => one.catch(String))) {
          assert.match(await call, /Call signOut/);
        }
        for (const used of [client({ token: "x" }), await signedIn("bob", {}, direct)]) {
          await assert.rejects(used.signIn("ann", password), /Call signOut/);
        }
        const brief = ann.subscribe({});
        await Promise.all([brief.wait(), brief(), brief.wait()]);

        const ends = (subscription) => assert.rejects(subscription.wait(), { status: 401, message: /credential was revoked/ });
        await Promise.all([...subscriptions.map(ends), act("revoke_app_passwords", "ann")]);
        await ends(subscriptions[0]);
        await assert.rejects(ann.publish("never", "7b"), { status: 401 });
        await ends(client({ login: "ann", password }).subscribe({ room }));
        await ends(client({ token: "herald_at_expired" }).subscribe({ room }));
        process.stdin.destroy();
        await new Promise((idle) => process.on("beforeExit", idle));""",
               password=setup.app_password("ann"), short=setup.app_password("ann", short=True))
    assert setup.stored() == ["ann: one", "bob: two"] and setup.proxy.count("POST /v1/sessions") == 0


# --- Who publishes what ---


def test_the_messages_and_requests_of_one_user_are_not_sent_as_the_next_user(setup):
    setup.node("""
        const herald = await signedIn("ann");
        await act("ask", "DELETE", `/v1/identities/${uuids.ann}/sessions`);
        const queued = [herald.publish("by ann", { to: "7b" }), herald.publish("also by ann", "8a")]
          .map((one) => assert.rejects(one, /Another user has signed in/));
        await until(() => errors.length === 1);
        await herald.signIn("bob", passwords.bob);
        await Promise.all(queued);

        await act("ask", "DELETE", `/v1/identities/${uuids.bob}/sessions`);
        herald.signedOut = async () => Boolean(await herald.signIn("ann", passwords.ann));
        await assert.rejects(herald.request("POST", "/v1/activities?to=7b", { content: "by bob" }), { status: 401 });

        await act("ask", "DELETE", `/v1/identities/${uuids.ann}/sessions`);
        herald.signedOut = async () => void (await herald.signIn("ann", passwords.ann));
        await herald.publish("the same user continues", "7b");

        await herald.signOut();
        const late = assert.rejects(herald.publish("from a timer of ann", "7b"), /Another user has signed in/);
        await herald.signIn("bob", passwords.bob);
        await late;""")
    assert setup.stored() == ["ann: the same user continues"] and setup.stored("to=8a") == []


@TRANSPORTS
def test_a_message_is_not_sent_with_the_token_of_the_next_user(setup, websocket):
    setup.node("""
        const tokens = [await act("access_token", "ann"), await act("access_token", "bob")];
        const herald = client({ token: () => tokens.length > 1 ? tokens.shift() : tokens[0] });
        await herald.subscribe({ to: "7b", websocket, room() {} }).ready;
        await act("stall_streams");
        await act("ask", "PATCH", `/v1/identities/${uuids.ann}`, { password: "a new password ends the token" });
        const queued = assert.rejects(herald.publish("by ann", "7b"), /Another user has signed in/);
        await act("cut_streams");
        await queued;
        await herald.publish("by bob", "7b");""", websocket=websocket)
    assert setup.stored() == ["bob: by bob"]


def test_the_content_is_fixed_at_the_call_and_calls_keep_their_order_across_rooms(setup):
    setup.node("""
        const ann = await signedIn("ann"), state = { object: {} };
        await Promise.all([{ to: "7b" }, "7b", "8a", { with: "bob" }, "7B", "8a"].map((room, move) => {
          state.object.content = move;
          return ann.publish(state, room);
        }));
        await assert.rejects(ann.publish("secret", undefined, { to: "7b" }), /The room is the second argument/);
        for (const key of [null, null, ""]) await ann.publish(`${state.object.content += 1}`, { to: "7b", key });""")
    assert setup.stored("") == [f"ann: {move}" for move in range(9)]


def test_reply_answers_where_the_message_was_sent(setup):
    setup.node("""
        const ann = await signedIn("ann"), bob = await signedIn("bob"), seen = [];
        const answer = (message) => message.activity.authenticated_user === "bob" && ann.reply(message, `re: ${textOf(message)}`);
        const take = (message) => textOf(message).startsWith("re:") && seen.push(message);
        await ann.subscribe({ rooms: "all", message: answer, room: answer }).ready;
        await bob.subscribe({ rooms: "all", message: take, room: take }).ready;
        for (const [text, room] of [["public"], ["group", "7b"], ["general", "@general"], ["direct", { with: "ann" }]]) {
          const { id } = await (room ? bob.publish(text, room) : bob.publish(text));
          await until(() => seen.length > 0);
          const reply = seen.pop();
          assert.deepEqual([textOf(reply), reply.to ?? reply.with], [`re: ${text}`, room?.with ?? room]);
          assert.equal(reply.activity.object.inReplyTo, id && `log.rooms/${id}`);
          assert.equal(reply.activity.object.tag?.[0].name, id && "@bob");
        }
        const [{ activity, name }] = (await ann.history({ with: "bob" })).messages;
        for (const part of [activity, { activity, name }]) await assert.rejects(ann.reply(part, "no"), /the whole message/);""")


# --- Retries ---


@pytest.mark.parametrize("room", ["7b", pytest.param({"to": "7b"}, marks=pytest.mark.long)], ids=["name", "object"])
def test_a_room_message_is_stored_once_across_lost_responses_and_a_restart(setup, room):
    setup.node("""
        const ann = client({ timeout: 1500, token: await act("access_token", "ann") }), ids = [];
        for (const fault of ["502", "late-502", "lose", "truncate", "stall"]) {
          await act("fail_once", "POST", fault);
          ids.push((await ann.publish(fault, room)).id);
        }
        const unproxied = await signedIn("ann", {}, direct);
        await act("kill");
        const queued = unproxied.publish("during the restart", room);
        await until(() => errors.length > 0);
        await act("restart");
        ids.push((await queued).id);
        assert.deepEqual(ids, (await act("messages")).map(({ id }) => id));""", room=room)
    assert setup.stored() == [f"ann: {text}" for text in ("502", "late-502", "lose", "truncate", "stall", "during the restart")]


def test_a_public_message_without_a_response_is_repeated_only_if_a_subscription_shows_that_it_was_lost(setup):
    setup.node("""
        const ann = await signedIn("ann"), seen = [];
        await act("fail_once", "POST", "lose");
        await assert.rejects(ann.publish("unknown"), /The server is not responding/);
        const subscription = ann.subscribe({ message: (message) => seen.push(textOf(message)) });
        await act("fail_once", "POST", "502", "lose");
        await Promise.all([ann.publish("one"), ann.publish("two")]);
        await act("stall_streams");
        const unconfirmed = ann.publish("three");
        await until(() => ann.waiting[0].accepted);
        subscription();
        await unconfirmed;
        assert.deepEqual(seen, ["unknown", "one", "two"]);""")


# --- Subscriptions ---


@TRANSPORTS
def test_subscriptions_are_independent_and_start_where_the_caller_says(setup, websocket):
    setup.post("bob", "old")
    setup.node("""
        const ann = await signedIn("ann");
        const follow = (options, cursor) => {
          const seen = [];
          const room = (message) => seen.push(textOf(message));
          return Object.assign(ann.subscribe({ to: "7b", websocket, room, ...options }, cursor), { seen });
        };
        const { messages: [newest] } = await ann.history({ to: "7b", limit: 1 });
        await act("post", "bob", "between");
        const all = [follow({}), follow({ last: 0 }), follow({ last: 1 }), follow({}, newest.id)];
        await Promise.all(all.map(({ ready }) => ready));
        await act("post", "bob", "new");
        await until(() => all.every(({ seen }) => seen.includes("new")));
        assert.deepEqual(all.map(({ seen }) => seen.join()), ["old,between,new", "new", "between,new", "between,new"]);
        const { cursor } = all[0];
        assert.equal(all[0](), cursor);
        await act("stall_streams");
        await act("post", "bob", "newer");
        all[1].reconnect();
        const resumed = follow({}, cursor);
        await until(() => resumed.seen.join() === "newer" && all[1].seen.join() === "new,newer");
        assert.equal(all[0].seen.length, 3);""", websocket=websocket)


def test_a_subscription_to_one_room_reports_the_wrong_callback(setup):
    setup.node("""
        await (await signedIn("ann")).subscribe({ to: "7b", message() {} }).ready;
        assert.equal(errors.length, 1);
        assert.match(errors[0].message, /messages go to the callback `room`/);""")
    assert not any("events=" in request for request, _ in setup.proxy.log)


@TRANSPORTS
def test_a_subscription_receives_presence_and_membership_events_if_it_has_their_callbacks(setup, websocket):
    setup.node("""
        const ann = await signedIn("ann"), bob = await signedIn("bob"), seen = [];
        const take = ({ to, user, online, joined }) => user === uuids.bob && seen.push(`${to} ${online ?? joined}`);
        await ann.subscribe({ to: "7b", websocket, room() {}, presence: take, members: take }).ready;
        bob.subscribe({ to: "7b", room() {} });
        await until(() => seen.includes("7b true"));
        assert.deepEqual(await ann.members("8a", { online: "here" }), []);
        await act("take_out", "bob", "7b");
        await until(() => seen.includes("7b false"));""", websocket=websocket)


@TRANSPORTS
def test_details_replace_the_membership_events(setup, websocket):
    setup.node("""
        const ann = await signedIn("ann"), seen = [], take = (event) => event.user === uuids.bob && seen.push(event);
        await ann.subscribe({ to: "7b", websocket, room() {}, details: take, members: take }).ready;
        await act("take_out", "bob", "7b");
        await until(() => seen.length > 0);
        assert.deepEqual(seen.map(({ member }) => member), [null]);""", websocket=websocket)


@pytest.mark.parametrize("credentials", ["session", "token"])
def test_the_client_publishes_over_the_websocket_and_resends_after_it_breaks(setup, credentials):
    setup.node("""
        const ann = credentials === "token" ? client({ token: await act("access_token", "ann") }) : await signedIn("ann");
        const seen = [], take = (message) => seen.push(textOf(message));
        const numbers = (from, to) => Array.from({ length: to - from }, (_, index) => `${from + index}`);
        await ann.subscribe({ websocket: true, last: 0, message: take, room: take }).ready;
        await Promise.all(numbers(0, 20).map((text) => ann.publish(text)));
        const receipts = await Promise.all(numbers(20, 400).map((text) => ann.publish(text, text % 2 ? "7b" : { to: "7b" })));
        assert.deepEqual(receipts.map(({ id }) => id), (await act("messages")).map(({ id }) => id));
        assert.equal(await act("count", "POST /v1/activities"), 0);

        await act("stall_streams");
        const lost = numbers(400, 450).map((text) => ann.publish(text, "7b"));
        await act("cut_streams");
        await Promise.all(lost);
        await until(() => seen.length >= 450);
        assert.deepEqual(seen, numbers(0, 450));""", credentials=credentials)


@pytest.mark.parametrize("flags, remedy", [((), "--experimental-websocket"), (("--experimental-websocket",), "the proxy")])
def test_a_subscription_says_so_and_uses_sse_if_websockets_do_not_work(setup, flags, remedy):
    setup.proxy.rule = lambda request: "502" if request.startswith("GET /v1/stream") else "pass"
    setup.node("""
        const ann = await signedIn("ann");
        if (remedy.startsWith("--")) delete globalThis.WebSocket; // Node 22 has it without the flag.
        await ann.subscribe({ websocket: true, room() {} }).ready;
        await ann.publish("over HTTP", "7b");
        assert.match(errors.at(-1).message, new RegExp(`uses SSE.*${remedy}`));""", flags, remedy=remedy)

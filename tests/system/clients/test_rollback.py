"""Clients continue after a server was rolled back to a snapshot, and do not take a lagging node for such a server."""

import contextlib
from concurrent.futures import ThreadPoolExecutor

import pytest
from herald import Herald, text_of
from herald.aio import AsyncHerald
from herald_harness import eventually
from herald_harness.client_libraries import Blocking, Setup
from herald_harness.cluster import needs_etcd
from herald_harness.command import Command, herald_run, url
from herald_harness.freezer import frozen
from herald_harness.snapshot import Snapshot

GONE_BACK = "server has gone back from revision"


def python_clients(setup, address, **options):
    arguments = (address, *setup["ann"].user)
    return [setup.start.keep(one) for one in (Herald(*arguments, **options), Blocking(AsyncHerald(*arguments, **options)))]


def prepare_rollback(setup, pattern="*"):
    """Takes a snapshot and advances the revision. Returns a function that rolls the server back."""
    setup.kill()
    snapshot = Snapshot(setup.server.directory, pattern)
    setup.restart()
    setup.add_group("lost", "bob")

    def roll_back():
        setup.kill()
        snapshot.roll_back()
        setup.restart()
    return roll_back


def check_libraries(setup, roll_back, caplog, seconds=60):
    clients = python_clients(setup, setup.direct, timeout=seconds)
    assert all(one.identify() == one.me == {"login": "ann", "uuid": setup["ann"].uuid} for one in clients)
    setup.node("""
        const ann = client({ login: "ann", password: passwords.ann, timeout });
        await ann.publish("lost", "7b");
        await act("roll_back");
        await Promise.all([ann.publish("first", "7b"), ann.publish("other", "8a"), ann.publish("second", "7b")]);
        assert.equal(errors.filter((why) => why.message.includes(report)).length, 1);""",
               seconds=90, roll_back=roll_back, timeout=seconds * 1000, report=GONE_BACK)
    with ThreadPoolExecutor() as pool:
        for text in ("third", "fourth"):
            assert all(pool.map(lambda one, text=text: one.publish(text, "7b", timeout=30), clients))
    assert caplog.text.count(GONE_BACK) == 2
    assert setup.stored() == [f"ann: {text}" for text in ("first", "second", "third", "third", "fourth", "fourth")]


@pytest.mark.long
@pytest.mark.parametrize("seconds", [2, 60], ids=["timeout", "refusal"])
def test_the_libraries_report_a_rollback_once_and_continue(start, caplog, seconds):
    setup = Setup(start)
    check_libraries(setup, prepare_rollback(setup), caplog, seconds)


def test_the_clients_continue_at_a_server_with_an_earlier_epoch(start, home, caplog):
    setup = Setup(start)
    environment = {"HERALD_SERVERS": setup.direct, "HERALD_TOKEN": setup.access_token("ann")}
    setup.set("key", "value")
    epoch = int(setup.clock.split(".")[0]) + 1
    with Herald(setup.direct, *setup["ann"].user) as ann:
        ann.clock = (epoch, 1)
        ann.publish("Python", "7b", timeout=30)
        assert GONE_BACK in caplog.text and "%d.%d" % ann.clock == setup.clock
    setup.node("""
        const ann = await signedIn("ann"), { clock } = ann;
        ann.clock = later;
        await ann.rooms();
        assert.equal(ann.clock, later); // An ordinary response may come from a lagging node.
        await ann.publish("JavaScript", "7b");
        assert.deepEqual([ann.clock, errors.length], [clock, 1]);""", later=f"{epoch}.1")
    herald_run(home, "rooms", **environment)
    memory = home / ".local/state/herald/servers"
    memory.write_text(memory.read_text().replace(setup.clock, f"{epoch}.1"))
    posts = [herald_run(home, "post", "--to", "7b", "CLI", **environment)]
    assert "--forget" in herald_run(home, "rooms", **environment).stderr
    assert herald_run(home, "rooms", "--forget", **environment).returncode == 0
    posts.append(herald_run(home, "post", "--to", "7b", "CLI", **environment))
    assert [(done.returncode, GONE_BACK in done.stderr) for done in posts] == [(0, True), (0, False)], posts
    assert setup.stored() == ["ann: Python", "ann: JavaScript", "ann: CLI", "ann: CLI"]


@pytest.mark.long
@pytest.mark.parametrize("websocket", [False, True], ids=["sse", "websocket"])
def test_subscriptions_continue_after_a_rollback(start, websocket):
    setup = Setup(start)
    roll_back = prepare_rollback(setup)
    subscriptions = [one.subscribe(to="7b").__enter__() for one in python_clients(setup, setup.direct)]
    setup.node("""
        const ann = client({ login: "ann", password: passwords.ann }), seen = [], take = (one) => seen.push(textOf(one));
        await ann.subscribe({ websocket, message: take, room: take }).ready;
        for (const to of [{ public: true }, { public: true }, "7b"]) await ann.publish("lost", to);
        await act("roll_back");
        for (const to of [{ public: true }, "7b"]) await ann.publish("new", to);
        await until(() => seen.join() === "lost,lost,lost,new,new");""", roll_back=roll_back, websocket=websocket)
    for events in subscriptions:
        assert "new" in map(text_of, events)


@pytest.mark.open
@pytest.mark.long
def test_running_commands_continue_after_a_rollback_or_report_it(start, home):
    setup = Setup(start)
    http = {"HERALD_SERVERS": setup.direct, "HERALD_TOKEN": setup.access_token("ann")}
    tcp = ["--server", setup.server.address, "-u", "ann", "--password", setup["ann"].secret]  # This uses libherald.
    roll_back = prepare_rollback(setup, "state.db*")  # The server keeps its ID, as after the rollback of a whole disk.
    assert herald_run(home, "rooms", **http).returncode == 0
    watch = start.keep(Command(home, "settings", "watch", HERALD_SERVERS=setup.direct))
    followers = [start.keep(Command(home, "follow", "--to", "7b", "--since", "1h", *words, **environment))
                 for words, environment in (([], http), (tcp, {}))]
    posters = [start.keep(Command(home, "post", "--to", "7b", "-", *words, **environment))
               for words, environment in (([], http), (tcp, {}))]

    def exchange(text):
        for poster in posters:
            poster.type(f'{{"content":"{text}"}}\n')
        eventually(lambda: setup.stored() == [f"ann: {text}"] * 2, lambda: [poster.err for poster in posters], 40)
        for follower in followers:
            follower.wait_out(text, count=2, seconds=40)
    exchange("before")
    eventually(lambda: setup.set("key", "value") or watch.out, "the watch has started")
    setup.kill()
    watch.wait_err("retrying")
    roll_back()
    exchange("afterwards")
    for command in (followers[0], posters[0]):
        command.wait_err(GONE_BACK)
    watch.wait_err("--forget", seconds=40)
    setup.kill()
    (setup.server.directory / "server.id").unlink()
    setup.restart()
    for command in (followers[1], posters[1]):
        command.wait_err("restart this command", seconds=40)


@needs_etcd
@pytest.mark.long
def test_the_libraries_continue_after_a_whole_cluster_was_rolled_back(start, cluster, caplog):
    setup = Setup(start, server=cluster.members[0])

    def restart(meanwhile):
        cluster.stop()
        results = [meanwhile(number) for number in range(3)]
        with ThreadPoolExecutor() as pool:
            setup.server, *_ = pool.map(cluster.back, range(3))
        cluster.await_ready()
        return results
    snapshots = restart(lambda number: Snapshot(cluster.options[number]["data"]))
    setup.add_group("lost", "bob")
    check_libraries(setup, lambda: restart(lambda number: snapshots[number].roll_back()), caplog)


@needs_etcd
@pytest.mark.long
def test_the_clients_wait_for_a_lagging_node_and_report_no_rollback(start, cluster, home, caplog):
    """The proxy stands for a load balancer. A live-only room would accept a message at once without the revision."""
    setup, lagging = Setup(start, server=cluster.members[0]), cluster.members[2]
    setup.change_group("7b", history=False)
    environment = {"HERALD_SERVERS": setup.address, "HERALD_TOKEN": setup.access_token("ann")}
    clients, results = python_clients(setup, setup.address), []
    cluster.await_same()
    bob = start.keep(Herald(url(lagging), *setup["bob"].user))
    with bob.subscribe(rooms=True) as events, ThreadPoolExecutor() as pool, contextlib.ExitStack() as lag:
        lag.enter_context(frozen(lagging, "storage"))
        setup.take_out("bob", "7b")
        assert all(one.identify() for one in clients) and herald_run(home, "rooms", **environment).returncode == 0

        def switch():
            setup.proxy.upstream_port = lagging.http_port
            results.extend(pool.submit(one.publish, "secret", "7b", timeout=60) for one in clients)
            results.append(pool.submit(herald_run, home, "post", "--to", "7b", "secret", "--timeout", "60s", seconds=60,
                                       **environment))

        def catch_up():
            eventually(lambda: setup.proxy.count("POST /v1/activities") >= 8, "each client has tried twice", 40)
            assert not any(result.done() for result in results)
            lag.close()
        setup.node("""
            const ann = client({ login: "ann", password: passwords.ann });
            await ann.identify();
            await act("move");
            const { clock } = ann;
            await Promise.all([ann.publish("secret", "7b"), act("catch_up")]);
            assert.equal(ann.clock, clock);
            assert.doesNotMatch(errors.join(), /gone back/);""", seconds=90, move=switch, catch_up=catch_up)
        *_, done = [result.result() for result in results]
        assert done.returncode == 0 and GONE_BACK not in done.stderr + caplog.text
        bob.publish("the end", "8a")
        assert next(filter(None, map(text_of, events))) == "the end"

"""What clients see when their node loses quorum or power: directly, behind HAProxy, and behind a floating address."""

import http.client
import http.server
import json
import threading
from contextlib import ExitStack, closing, suppress

import pytest
from herald_harness.clock import eventually, patience
from herald_harness.cluster import Cluster, ask, await_health, needs_etcd
from herald_harness.command import DONE, REFUSED, UNKNOWN, UNREACHABLE, Command
from herald_harness.http import admin, basic, control
from herald_harness.network import HOME, network
from herald_harness.one_host_name import URL, USER, BalancedSite, FloatingSite, kill_group
from herald_harness.rooms import Pupil, School
from herald_harness.sse import Reader
from herald_harness.websocket import CLOSE, WebSocket

pytestmark = needs_etcd


@pytest.fixture
def stack():
    with ExitStack() as exits:
        yield exits


def await_end(reader):
    def has_ended():
        with suppress(http.client.IncompleteRead, ConnectionResetError):
            return not reader.answer.readline()
        return True
    eventually(has_ended, "the node closes the subscription", 30 + patience())


@pytest.mark.parametrize("rounds", [1, pytest.param(2, marks=pytest.mark.long)])
def test_a_node_without_quorum_closes_room_subscriptions_and_lets_them_resume(start, tmp_path, rounds):
    cluster = Cluster(start, tmp_path)
    school = School(cluster.found(), {"7b": ["ann"]})
    cluster.grow(2)
    survivor, ann = cluster.members[1], {"Authorization": basic(school["ann"].user)}

    def subscribe(cursor=""):
        return start.keep(Reader(survivor, "?to=7b&heartbeat=1", cursor, **ann)).begun()

    events, public = subscribe(), start.keep(Reader(survivor)).begun()
    cursor = events.place
    assert ask(survivor, "POST", "/v1/activities?to=7b", {"n": 1}, ann)[0] == 202
    websocket = start.keep(WebSocket(survivor, "?to=7b", **ann)).begun()
    tcp = start.keep(Pupil.staying(survivor, school["ann"]))
    cluster.kill(0)
    for _ in range(rounds):
        await_end(events)
        events = subscribe(cursor)
        assert events.event()[1]["activity"]["n"] == 1
    eventually(lambda: websocket.frame() == (CLOSE, (1001).to_bytes(2) + b"this node has no quorum; reconnect"), "a close frame")
    tcp.read_to_close()
    assert ask(survivor, "POST", "/v1/activities", {"n": 2}, ann)[0] == 202
    assert public.numbers(1) == [2]


@pytest.mark.long
def test_a_websocket_that_is_closed_with_a_pending_message_learns_of_the_unknown_outcome(start, tmp_path):
    cluster = Cluster(start, tmp_path)
    school = School(cluster.found(), {"7b": ["ann"]})
    cluster.grow(2)
    websocket = start.keep(WebSocket(cluster.members[1], "?to=7b", Authorization=basic(school["ann"].user))).begun()
    cluster.kill(0)
    await_health(cluster.members[1], 503, "unreachable")
    pending, frame = 0, (None, b"")
    while frame[0] != CLOSE:  # Each refusal is followed by two more messages, so one is always pending.
        for pending in (pending + 1, pending + 2):
            message = {"command": "ROOM_MESSAGE", "username": "ann", "to": "7b", "key": f"key {pending}", "activity": {"n": 1}}
            websocket.send(1, json.dumps(message).encode())
        frame = websocket.frame()
    assert frame[1] == (1011).to_bytes(2) + b"this node has no quorum; reconnect"


@pytest.mark.long
def test_herald_follow_leaves_a_node_that_is_cut_off(start, tmp_path, home, stack):
    machines = stack.enter_context(network(3))
    places = iter(machines)

    def start_on_next_machine(**options):
        machine = next(places)
        return start(**options | {"under": machine.under, "plaintext": True, "cluster": machine.address,
                                  "listen": f"{machine.address}:3780", "http": f"{machine.address}:3781"})
    cluster = Cluster.of_three(start_on_next_machine, tmp_path)
    school = School(cluster.members[1], {"7b": ["ann"]})
    cluster.await_same()
    follower = start.keep(Command(home, "follow", "--to", "7b", "--server", f"{machines[0].address}:3780",
                                  "--plaintext", "--user", "ann", "--password=" + school["ann"].secret)).ready()
    for other in machines[1:]:
        machines[0].lose(other)
    eventually(lambda: ask(school.server, "POST", "/v1/activities?to=7b", {"type": "Note", "content": "news"},
                           {"Authorization": basic(school["ann"].user)})[0] == 202, "the majority stores a message")
    follower.wait_out("news")
    machines[0].mend()


def failing_proxy(stack, server, port, failures):
    """Returns the URL of a proxy that forwards every request, and replaces the first statuses with `failures`."""
    class Handler(http.server.BaseHTTPRequestHandler):
        def forward(self):
            body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
            with closing(http.client.HTTPConnection("127.0.0.1", server.http_port)) as backend:
                backend.request(self.command, self.path, body, dict(self.headers))
                response = backend.getresponse()
                self.send_response(failures.pop() if failures and self.command != "GET" else response.status)
                self.end_headers()
                self.wfile.write(response.read())
        do_GET = do_POST = do_DELETE = forward

    proxy = stack.enter_context(http.server.HTTPServer((HOME, port), Handler))
    threading.Thread(target=proxy.serve_forever, args=(0.01,)).start()
    stack.callback(proxy.shutdown)
    return f"http://{HOME}:{port}".removesuffix(":80")


def test_herald_retries_a_url_without_a_port_and_applies_the_write_once(start, home, stack):
    stack.enter_context(network(0))
    server = start()
    for port, failures, status in (80, [502, 503], DONE), (8080, [503], REFUSED):
        url = failing_proxy(stack, server, port, failures)
        command = Command(home, "user", "add", f"ann{port}", "--server", url, "--plaintext", HERALD_TOKEN=admin(server))
        start.keep(command).expect_exit(status)
        assert not failures


def test_herald_does_not_repeat_a_write_that_could_take_effect_twice(start, home, stack):
    stack.enter_context(network(0))
    server, failures = start(cluster=None, etcd=None), []
    url = failing_proxy(stack, server, 80, failures)
    for words, failure, status in (("group add team", 502, UNKNOWN), ("cluster remove s2", 502, UNKNOWN),
                                   ("cluster token", 502, UNKNOWN), ("cluster leave", 503, REFUSED)):
        failures[:] = failure, failure
        start.keep(Command(home, *words.split(), "--server", url, "--plaintext", HERALD_TOKEN=admin(server))).expect_exit(status)
        assert len(failures) == 1, words


def herald_at(site, home, *words, token=None):
    command = Command(home, *words, "--server", URL, "--ca", site.certificate, under=site.resolving,
                      HERALD_TOKEN=token or site.token)
    return site.stack.enter_context(closing(command))


def follow_general(site, home):
    token = control(site.nodes[0], command="token_add", label="backend", act_for_everyone=True)["token"]
    token = herald_at(site, home, "user", "token", "ann", token=token).wait_out()
    follower = herald_at(site, home, "follow", "--to", "@general", "--since", "1h", token=token)
    site.post("before")
    follower.wait_out("before")
    return follower


@pytest.mark.long
def test_herald_outlasts_a_move_of_the_floating_address(stack, home):
    site = FloatingSite(stack)
    follower = follow_general(site, home)
    herald_at(site, home, "settings", "set", "fault", "none").expect_exit(DONE)
    herald_at(site, home, "mirror", home / "mirror")
    mirrored = home / "mirror/settings/fault"
    eventually(mirrored.exists, "the mirror has started")
    faults = {"power": site.lose_power, "heraldd": lambda holder: site.nodes[holder].kill(),
              "quorum": site.cut_off, "caddy": lambda holder: kill_group(site.services[holder][0])}
    for name, lose in faults.items():
        holder = site.await_settled()
        lose(holder)
        commands = [herald_at(site, home, "settings", "set", "fault", name), herald_at(site, home, "user", "show", "ann")]
        for command in commands:
            command.expect_exit(DONE)
        site.post(name)
        follower.wait_out(name)
        eventually(lambda: mirrored.read_text() == name, "the mirror resumes")
        site.machines[holder].mend()
        site.lose_power(holder)
        site.boot(holder)
    assert len(follower.out) == 1 + len(faults)

    for number in range(3):
        site.lose_power(number)
    command = herald_at(site, home, "user", "show", "ann")
    command.expect_exit(UNREACHABLE)
    assert "127.0.0.1" not in "".join(command.err + follower.err) + (home / ".local/state/herald/members").read_text()


@pytest.mark.long
def test_the_documented_balancer_avoids_a_node_that_is_cut_off_and_uses_a_lone_survivor(stack, home):
    site = BalancedSite(stack)
    site.request("POST", "/v1/sessions", USER | {"password": "a wrong password"}, {}, source="127.0.0.9")
    eventually(lambda: any(node.count_log("127.0.0.9") for node in site.nodes.values()), "a node logs the client's own address")
    chat, follower = site.open_chat(), follow_general(site, home)
    texts = ["before"]
    for number in range(3):  # Each subscriber is on one of these nodes.
        site.cut_off(number)
        texts.append(f"without node {number}")
        site.post(texts[-1])
        chat.shows(*texts)
        follower.wait_out(texts[-1])
        site.machines[number].mend()
        site.await_three_voters()

    site.write("/v1/groups", {"name": "copied"}, {"Authorization": f"Bearer {site.token}", "Herald-Write-Concern": "3"})
    site.lose_power(0)
    site.lose_power(1)

    def uses_the_fallback():
        changes = [line for line in (site.folder / "haproxy.log").read_text().splitlines() if "erver herald/" in line]
        return changes and "0 active and 1 backup" in changes[-1]
    eventually(uses_the_fallback, site.logs)
    site.open_chat().shows(*texts)

    site.boot(0)
    site.post("after")
    chat.shows(*texts, "after")
    follower.wait_out("after")  # It knows the nodes' own addresses, and their untrusted certificate has not ended it.

"""The admin page Servers in Chromium: its picture, its election and its events, while servers fail and return."""

import contextlib
import http.server
import itertools
import json
import os
import re
import shlex
import signal
import threading
from pathlib import Path

import pytest
from herald_harness import Peer, binary, new_id
from herald_harness.admin_page import ask, check_screen, signed_in, with_admin
from herald_harness.apart import apart
from herald_harness.browser import Driver
from herald_harness.cluster import Cluster, needs_etcd
from herald_harness.cluster_admin import upgrade
from herald_harness.command import Command
from herald_harness.demonstrations import STOP, Reader
from herald_harness.earlier import PREVIOUS, earlier
from herald_harness.failing_database import FailingDatabase, FailingNodes
from herald_harness.pages import Shell
from herald_harness.server import version

CARD = "[...document.querySelectorAll('.tree a')].find((card) => card.querySelector('b').textContent === a[0])"
EVENTS = "[...document.querySelectorAll('.events li span')].map((event) => event.textContent).reverse()"
MARKUP = "<img src=x onerror=alert(1)>"


@pytest.fixture(scope="module")
def driver():
    with Driver() as one:
        yield one


@pytest.fixture
def open_page(driver):
    with contextlib.ExitStack() as stack:
        def open_at(server):
            window = stack.enter_context(contextlib.closing(signed_in(driver, with_admin(server))))
            window.press("Servers")
            window.find(".tree:not([hidden]) a, .single-server:not([hidden])")
            return window
        yield open_at


def await_card(window, name, text):
    window.wait(f"{CARD}.innerText.includes(a[1])", name, text)


def await_event(window, text):
    window.wait(f"{EVENTS}.some((event) => event.startsWith(a[0]))", text)


def await_election(window, text):
    window.wait("document.querySelector('.election').innerText.includes(a[0])", text)


def await_cards(window, count):
    window.wait("document.querySelectorAll('.tree a').length === a[0]", count)


def check_whole(window, name):
    """Checks every size and theme, and also the part of the page below the screen."""
    check_screen(window, f"servers-{name}", whole=True)


def test_names_with_markup_stay_text_and_a_lost_server_keeps_its_card_and_the_focus(start, open_page):
    server = start(name=MARKUP)
    window = open_page(server)
    window.reads(MARKUP)
    peer, far = Peer.dial(server), f"{MARKUP}:7"
    with contextlib.closing(peer):
        peer.keep_announcing(hostname=MARKUP, port=7, id='"><img src=x>')
        await_event(window, f"the federated server {far} has joined")
        await_card(window, far, f"child of {MARKUP}")
        assert window.run("return document.querySelector('.single-server').hidden")
        window.click_found(CARD, MARKUP)
        window.reads("independent, with its own accounts")
        window.click_found(CARD, far)
        window.wait("document.querySelector('.servers aside h2').textContent === a[0]", far)
        window.run("document.querySelector('.tree a[aria-current]').focus()")
    await_event(window, f"the federated server {far} is lost")
    await_card(window, far, "Lost")
    assert window.barriers() == []
    with contextlib.closing(Peer.dial(server)) as other:
        other.keep_announcing(port=8)
        await_cards(window, 3)
        assert window.run("return document.activeElement.querySelector('b').textContent") == far
        assert window.run("return document.querySelectorAll('.servers img').length") == 0
        with contextlib.closing(Peer.dial(server)) as returned:
            returned.keep_announcing(hostname=MARKUP, port=7, id=new_id())
            await_event(window, f"the federated server {far} is back")
            await_cards(window, 3)


# --- the same events as `herald cluster events` ---------------------------------------------------------------------
def story():
    """Returns the statuses of a cluster that goes through every kind of event."""
    nodes = {f"s{rank}": {"name": f"s{rank}", "rank": rank, "role": "voter", "state": "follower", "clock": 7, "fitness": "fit",
                          "number": str(2 ** 63 + rank % 3)} for rank in (1, 2, 3)}
    status, statuses = {"epoch": 1, "majority": True, "election": "stable", "coordinator": "s1"}, []

    def then(**changes):
        for key, change in changes.items():
            if isinstance(change, dict):
                nodes[key] = nodes.get(key, {"name": key}) | change
            else:
                status[key] = change
        statuses.append(status | {"members": list(nodes.values())})
    then()
    then(coordinator="s2")  # The event waits for its reason.
    then(s1={"state": "away"})
    then(s1={"state": "follower"}, election="bully", coordinator="s3")
    then(s3={"fitness": "failing", "trouble": MARKUP}, election="rank", coordinator="s1")
    then(s3={"fitness": "recovering"}, election="random", coordinator="s2")
    then(majority=False, coordinator="")  # A single poll without quorum is no event.
    then(majority=True, coordinator="s2")
    then(majority=False, coordinator="")
    then()
    then(majority=True, epoch=2, election="chain", chain=["s3", "s1"], coordinator="s1",
         s4={"rank": 4, "role": "standby", "state": "joining", "clock": 0, "fitness": "fit", "number": "1"})
    del nodes["s3"]
    then(s2={"role": "standby"}, s4={"role": "voter", "state": "follower"})
    return statuses


@contextlib.contextmanager
def serving(statuses):
    """Yields the address of a stand-in for a node, which reports each status once and then repeats the last."""
    responses = itertools.chain(statuses, itertools.repeat(statuses[-1]))

    class Node(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            body = json.dumps(next(responses)).encode()
            self.send_response(200)
            self.send_header("Content-Type", "application/json")
            self.send_header("Content-Length", str(len(body)))
            self.end_headers()
            self.wfile.write(body)
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Node) as server:
        threading.Thread(target=server.serve_forever, args=(0.05,), daemon=True).start()
        try:
            yield f"http://127.0.0.1:{server.server_port}"
        finally:
            server.shutdown()


def test_the_page_words_events_as_the_command_does_and_keeps_the_latest_hundred(start, driver, home):
    with serving(story()) as address, contextlib.closing(Command(home, "cluster", "events", HERALD_SERVERS=address)) as command, \
            contextlib.closing(driver.open(f"http://127.0.0.1:{start().http_port}/")) as window:
        shown, kept = window.run("""return import("/web/server_events.js").then(({ClusterEvents, EventLog}) => {
            const [events, log] = [new ClusterEvents(), new EventLog()];
            log.add(Array.from({length: 130}, (_, i) => ({text: `${i}`})));
            return [arguments[0].flatMap((status) => events.update(status)).map(({text}) => text),
                    [...log.element.querySelectorAll("li span")].map((event) => +event.textContent)];
        })""", story())
        command.wait_out("s4 is now a voter")
        assert shown == [line.split("  ", 1)[1] for line in command.out]
    assert sum("is now the coordinator: it " in event for event in shown) == 5
    assert kept == list(range(129, 29, -1))


def test_a_resyncing_node_does_not_win_and_a_server_behind_another_node_has_a_dotted_line(start, open_page):
    """This state of a real node can end between two polls, so the page's modules get this status directly."""
    members = [{"name": f"s{rank}", "rank": rank, "role": role, "state": state, "clock": 7, "fitness": "fit", "number": "1"}
               for rank, role, state in [(1, "voter", "follower"), (2, "voter", "coordinator")]]
    members.append(members[0] | {"name": "s4", "rank": 4, "fitness": "catching_up"})
    cluster = {"majority": True, "election": "bully", "coordinator": "s2", "members": members}
    federated = [{"id": link, "name": link, "link": link, "parent": parent, "via": parent, "clients": 0}
                 for link, parent in [("child", "s1"), ("indirect", "s2")]]
    election, lines = open_page(start()).run("""const [topology] = arguments;
        const modules = [import("/web/server_election.js"), import("/web/server_picture.js")];
        return Promise.all(modules).then(([{drawElection}, {Picture}]) => {
            const [election, picture] = [document.createElement("div"), new Picture()];
            document.body.append(election, picture.element);
            drawElection(election, topology.cluster);
            picture.draw(topology);
            const lines = [...picture.element.querySelectorAll(".branches > li")]
                .map((item) => getComputedStyle(item, "::after")).map((line) => line.borderTopStyle + line.borderLeftStyle);
            return [election.innerText, lines];
        })""", {"own": {"name": "s1", "clients": 0}, "servers": [], "cluster": cluster, "federated": federated})
    assert "s2 is the coordinator: it has the highest rank (2)" in election
    assert "s4\t4\tcatching up" in election
    assert ["dotted" in line for line in lines] == [False, True]


def test_an_offline_node_is_named_before_another_nodes_lasting_problem(start, open_page):
    members = [{"name": name, "role": "voter", "state": state, "fitness": "fit"}
               for name, state in [("s1", "coordinator"), ("s2", "away")]]
    members.append({"name": "s3", "role": "voter", "state": "follower", "fitness": "fit",
                    "trouble": "the option smtp is missing"})
    problem = open_page(start()).run("""const [status] = arguments;
        const server = {ask: async () => new Response(JSON.stringify(status))};
        return import("/web/server_status.js").then(({survey}) => survey(server)).then(({wrong}) => wrong[0])""",
                                     {"servers": [{"state": "coordinator"}], "majority": True, "members": members})
    assert problem == "s2 is offline."


# --- failures -------------------------------------------------------------------------------------------------------
@pytest.mark.long
def test_a_server_that_hangs_is_reported_and_its_picture_is_outdated_until_it_continues(start, open_page):
    server = start(name="harbour")
    window = open_page(server)
    check_whole(window, "single")
    server.halt()
    try:
        window.reads("harbour, which serves this page, is not responding. The request timed out after 5 seconds.")
        window.reads("Outdated: this was the state at")
        check_whole(window, "outdated")
    finally:
        server.signal(signal.SIGCONT)
    await_event(window, "harbour is responding again")
    assert "Outdated" not in window.text() and "Retrying" not in window.text()
    assert len(window.run(f"return {EVENTS}")) == 2


@needs_etcd
@pytest.mark.long
def test_the_link_of_the_demonstration_shows_a_failover_a_lost_federated_server_and_an_unfit_node(home, tmp_path):
    def watch(window, reader):
        north = "127.0.0.1:3916"
        await_cards(window, 5)
        await_card(window, "s1", "Coordinator")
        await_election(window, "The coordinator keeps its role, and the lowest rank succeeds it")
        check_whole(window, "three")
        reader.expect("./scripts/demo kill s1", "s1 was killed")
        await_event(window, "s1 is offline")
        await_event(window, "s2 is now the coordinator: it has the lowest rank (2) among the available nodes")
        await_card(window, "s1", "Offline")
        await_card(window, "s2", "Coordinator")
        await_election(window, "s1\t1\toffline")
        reader.expect("./scripts/demo kill north", "north was killed")
        await_event(window, f"the federated server {north} is lost")
        await_card(window, north, "Lost")
        check_whole(window, "failover")
        reader.expect("./scripts/demo heal", "…")
        await_event(window, "s1 is back online")
        await_event(window, f"the federated server {north} is back")
        await_card(window, "s1", "Follower")
        await_election(window, "s2 is the coordinator: it keeps the role while it is available.")
        reader.expect("./scripts/demo herald settings set cluster.election random", "…")
        await_election(window, "is the coordinator: it has the highest random number")
        numbers = re.findall(r"(?m)^s\d\t(\d+)\t(\w+)$", window.text())
        assert [role for _, role in sorted(numbers, key=lambda row: -int(row[0]))] == ["coordinator", "available", "available"]
        check_whole(window, "random")
        reader.expect("./scripts/demo kill s1 s2", "s1 was killed\ns2 was killed")
        await_event(window, "quorum lost: writes are unavailable")
        window.reads("No quorum: 1 of 3 voters online, 2 needed")
        await_election(window, "There is no coordinator")
        check_whole(window, "no-quorum")
        reader.expect("./scripts/demo heal", "…")
        await_event(window, "quorum restored")
        reader.expect("./scripts/demo kill s3", "s3 was killed")
        window.reads("s3, which serves this page, is not responding.")
        reader.expect("./scripts/demo heal", "…")
        await_event(window, "s3 is responding again")
        await_cards(window, 5)

    def fail_database(window, reader):
        """Restarts only s1 with a database that can fail. The demonstration's own traffic then meets the fault."""
        database = FailingDatabase(tmp_path)
        environment = database.env | {"ASAN_OPTIONS": os.environ.get("ASAN_OPTIONS", "") + ":verify_asan_link_order=0"}
        variables = " ".join(f"{name}={shlex.quote(value)}" for name, value in environment.items())
        reader.expect("./scripts/demo kill s1", "s1 was killed")
        await_card(window, "s1", "Offline")
        reader.expect(f"{variables} ./scripts/demo heal", "…")
        reader.expect("./scripts/demo herald settings set cluster.election 'chain s1 s2'", "…")
        await_election(window, "s1 is the coordinator: it is the first available node of the chain (position 1).")
        with database.read_only():
            await_event(window, "s1 is unfit: the database of this node rejects writes")
            await_event(window, "s2 is now the coordinator: it is the first available node of the chain (position 2)")
            await_card(window, "s1", "Unfit: The database of this node rejects writes")
        await_event(window, "s1 is fit again")
        await_card(window, "s1", "Recovering")

    def body():
        reader = Reader(Path("/mnt"), home)
        try:
            with contextlib.closing(Shell(reader.environment, reader.checkout)) as shell:
                output, _ = shell.type(f"{reader.script} watch", 120, print)
            link, = re.findall(r"http://\S+", "\n".join(output))
            with Driver() as driver:
                window = driver.open(link)
                watch(window, reader)
                fail_database(window, reader)
        finally:
            reader.expect(STOP)
    apart(tmp_path, body)


@needs_etcd
def test_the_page_says_how_many_nodes_hold_a_write_and_how_many_can_fail(start, tmp_path, open_page):
    cluster = Cluster.of_three(start, tmp_path)
    window = open_page(cluster.members[0])
    window.reads("An acknowledged write is on at least 2 nodes, and 1 more node can fail without stopping writes.")
    cluster.kill(cluster.number_of("s3"))
    window.reads("s3 is offline. The cluster still works. An acknowledged write is on at least 2 nodes, "
                 "and no further failure is safe: writes stop without s1 or s2.")


@needs_etcd
@pytest.mark.long
def test_a_node_that_restarts_without_quorum_is_not_shown_as_a_single_server(start, tmp_path, open_page):
    cluster = Cluster.of_three(start, tmp_path)
    window, port = open_page(cluster.members[0]), cluster.members[0].http_port
    await_cards(window, 3)
    for number in range(3):
        cluster.kill(number)
    cluster.options[0]["http"] = f"127.0.0.1:{port}"
    cluster.back(0)
    window.reads("The cluster has no quorum")
    assert "Single server" not in window.text() and "Outdated" in window.text()
    await_cards(window, 3)
    cluster.back(1)
    await_event(window, "s1 is responding again")


@needs_etcd
@pytest.mark.long
def test_an_unfit_coordinator_is_replaced_and_cannot_get_its_role_back_at_once(start, tmp_path, open_page):
    cluster = FailingNodes.of_three(start, tmp_path)
    node = cluster.members[cluster.number_of("s3")]
    assert cluster.elect("chain s1 s3").status == 201
    window = open_page(node)
    await_election(window, "s1 is the coordinator: it is the first available node of the chain (position 1).")
    with cluster.databases[0].read_only():
        ask(node, "POST", "/v1/identities", {"login": "ada"})
        await_event(window, "s1 is unfit: the database of this node rejects writes")
        await_event(window, "s3 is now the coordinator: it is the first available node of the chain (position 2)")
        await_card(window, "s1", "Unfit: The database of this node rejects writes")
        await_election(window, "s1\t1\t1\tunfit")
        check_whole(window, "unfit")
        window.click_found(CARD, "s1")
        window.press("Make coordinator")
        window.reads("s1 is unfit, so it cannot be the coordinator.")
        check_whole(window, "refusal")
        window.run("document.querySelector('.servers aside button.alarm').focus()")
    await_event(window, "s1 is fit again")
    await_card(window, "s1", "Recovering")
    await_election(window, "s1\t1\t1\trecovering")
    assert window.run("return document.activeElement.textContent") == "Remove…"
    window.press("Make coordinator")
    window.reads("s1 was unfit within the last minute. Try again later.")
    assert cluster.status()["coordinator"] == "s3"


@needs_etcd
@pytest.mark.long
def test_an_upgraded_node_shows_a_failover_between_nodes_of_the_previous_release(start, tmp_path, open_page, monkeypatch):
    current = binary()
    monkeypatch.setenv("HERALDD", str(earlier(PREVIOUS)))
    cluster, old = Cluster.of_three(start, tmp_path), version()
    monkeypatch.setenv("HERALDD", str(current))
    window = open_page(upgrade(cluster, cluster.number_of("s3")))
    await_card(window, "s2", f"version {old}")
    cluster.kill(0)
    await_event(window, "s2 is now the coordinator: it has the lowest rank (2) among the available nodes")


# --- large pictures -------------------------------------------------------------------------------------------------
@needs_etcd
@pytest.mark.long
def test_one_node_grows_to_seven(start, tmp_path, open_page):
    cluster = Cluster(start, tmp_path)
    window = open_page(cluster.found())
    await_card(window, "s1", "Coordinator")
    check_whole(window, "one")
    for _ in range(6):
        cluster.join(cluster.new_token())
    for rank in range(2, 8):
        await_event(window, f"s{rank} has joined")
        await_card(window, f"s{rank}", "Follower")
    cluster.await_voters(3)
    await_card(window, "s7", "standby, no vote")
    await_cards(window, 7)
    assert not [event for event in window.run(f"return {EVENTS}") if "federated" in event]
    check_whole(window, "seven")


@pytest.mark.long
def test_a_tree_of_twenty_servers_fits(start, open_page):
    servers = [start(shards=1)]
    for parent in [0, 1, 1, 1, 1, 1, 1, 1, 0, 0, 9, 9, 2, 2, 13, 13, 15, 15, 3]:
        servers.append(start(parent=servers[parent], shards=1))
    window = open_page(servers[1])
    await_cards(window, 20)
    await_card(window, servers[0].address, "parent of")
    servers[-2].kill()
    await_card(window, servers[-2].address, "Lost")
    await_cards(window, 20)
    check_whole(window, "twenty")

"""The chat asks a cluster for frequent heartbeats while one of its tabs is visible."""

import pytest
from herald_harness.browser import Driver
from herald_harness.chat_page import HOLD_TIMERS, Chat, Team
from herald_harness.cluster import Cluster, needs_etcd

# `intervals` lists the parameter `heartbeat` of each subscription.
RECORD = """{
    const real = fetch;
    window.intervals = [];
    window.fetch = (address, options) => {
        const { pathname, searchParams } = new URL(address, location);
        if (pathname === "/v1/activities" && options.method === "GET") intervals.push(searchParams.get("heartbeat"));
        return real(address, options);
    };
}"""


@pytest.fixture
def open_chat():
    with Driver() as driver:
        def visit(server):
            chat = Chat(driver.open("about:blank"), Team(server))
            chat.tell("Page.addScriptToEvaluateOnNewDocument", source=RECORD + HOLD_TIMERS % 11_000)
            return chat.visit("ann", "7b")
        yield visit


def asks_for(chat, interval):
    chat.wait("intervals.at(-1) === a[0]", interval)


@needs_etcd
def test_the_shared_connection_has_heartbeats_while_any_tab_is_visible(start, tmp_path, open_chat):
    chat = open_chat(Cluster(start, tmp_path).found())
    leader = chat.ask("GET", "/window")

    def reconnect_hidden():
        chat.hide()
        chat.run("expire()")
        asks_for(chat, None)
        assert chat.run("return held.size") == 0

    asks_for(chat, "5")
    reconnect_hidden()
    chat.hide(False)
    asks_for(chat, "5")
    reconnect_hidden()
    chat.new_tab(chat.run("return location.href"))
    chat.ready()
    chat.team.post("bob", "7b", "hello")
    chat.shows("hello")
    chat.switch(leader)
    asks_for(chat, "5")


@pytest.mark.long
def test_a_single_server_is_not_asked_for_heartbeats(start, open_chat):
    asks_for(open_chat(start(cluster=None, etcd=None)), None)


@needs_etcd
@pytest.mark.long
def test_the_chat_stays_usable_on_a_lone_survivor_that_closes_its_subscription(start, tmp_path, open_chat):
    cluster = Cluster(start, tmp_path)
    cluster.found()
    cluster.grow(2)
    chat = open_chat(cluster.members[1])
    chat.team.post("bob", "10a", "earlier")
    chat.counts(_10a=1)
    chat.write("a draft")
    subscriptions = chat.wait("intervals.length")
    cluster.kill(0)
    chat.wait("intervals.length > a[0]", subscriptions)
    assert chat.draft() == "a draft"
    chat.enter("10a")
    chat.shows("earlier")
    cluster.back(0)
    chat.send("later")
    chat.shows("earlier", "later")

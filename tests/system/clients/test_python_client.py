"""The blocking and the asyncio interface of clients/python, behind a proxy that fails."""

import asyncio
import inspect
import signal
import ssl
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor

import pytest
from herald import Closed, Herald, Refused, text_of
from herald.aio import AsyncHerald
from herald_harness import eventually
from herald_harness.client_libraries import Blocking, Setup
from herald_harness.server import ROOT


@pytest.fixture
def setup(start):
    return Setup(start)


@pytest.fixture
def background():
    """Runs a call in another thread. It comes before `connect`, whose end releases the threads."""
    with ThreadPoolExecutor() as pool:
        yield pool.submit


@pytest.fixture(params=["blocking", "asyncio"])
def connect(request, setup, background):
    clients = []

    def client(login=None, address=setup.address, **options):
        arguments = (address, *(setup[login].user if login else ()))
        blocking = request.param == "blocking"
        clients.append(Herald(*arguments, **options) if blocking else Blocking(AsyncHerald(*arguments, **options)))
        return clients[-1]
    yield client
    for one in clients:
        one.close()


def test_the_two_interfaces_have_the_same_methods_and_parameters():
    def methods(kind):
        public = {name: one for name, one in vars(kind).items() if inspect.isfunction(one) and not name.startswith("_")}
        public["__init__"] = kind.__init__
        return {name: [(one.name, one.kind, one.default) for one in inspect.signature(method).parameters.values()]
                for name, method in public.items() if name not in ("say", "hear")}
    assert methods(Herald) == methods(AsyncHerald)


def test_the_methods_for_history_and_moderation_work(setup, connect):
    ann, admin = connect("ann"), connect(token=setup.token)
    first, second = (ann.publish(text, "7b")["id"] for text in ("page 12", "x" * 300_000))
    ann.edit(first, "page 21")
    assert [text_of(one)[:7] for one in ann.messages("7b", after=0, limit=1)] == ["page 21", "xxxxxxx"]
    assert [one["id"] for one in ann.search("PAGE", "7b")] == [first]
    assert len(text_of(next(ann.subscribe(first, to="7b")))) == 300_000
    ann.mark_read(second, "7b")
    assert [room["read"] for room in ann.rooms() if room.get("to") == "7b"] == [second]
    admin.set_member("7b", "ann", muted=True)
    assert [one["login"] for one in ann.members("7b", flagged=True)] == ["ann"] and len(list(ann.members("@general"))) == 2
    with pytest.raises(Refused) as refused:
        ann.publish("muted", "7b")
    assert (refused.value.status, refused.value.code) == (403, "not_a_speaker")
    ann.delete(second)
    admin.purge(by="ann")
    eventually(lambda: not ann.history("7b")["messages"], "the room is empty")


def test_a_room_message_is_stored_once_across_lost_responses_and_a_restart(setup, connect, background, caplog):
    ann, faults, ids = connect("ann", timeout=1.5), ["502", "late-502", "lose", "truncate", "portal", "stall"], []
    for fault in faults:
        setup.proxy.fail_once("POST", fault)
        ids.append(ann.publish(fault, "7b")["id"])
    setup.kill()
    caplog.clear()
    queued = background(connect("ann", setup.direct).publish, "during the restart", "7b")
    eventually(lambda: "Cannot publish, and will keep trying" in caplog.text, "the cause is logged")
    setup.restart()
    assert [*ids, queued.result()["id"]] == [message["id"] for message in setup.messages()]
    assert setup.stored() == [f"ann: {text}" for text in (*faults, "during the restart")]


@pytest.mark.open
def test_publish_raises_when_a_retry_is_unsafe_useless_or_too_late(setup, connect):
    ann = connect("ann")
    setup.proxy.fail_once("POST", "lose", "redirect")
    with pytest.raises(OSError):
        ann.publish("public")
    with pytest.raises(OSError, match="a redirect turned the POST into a GET"):
        connect().publish("redirected")
    with pytest.raises(TypeError):
        ann.publish({"when": object()}, "7b")
    with pytest.raises(Refused, match="large|longer|bytes"):
        connect("ann", setup.direct).publish("x" * 2_000_000, "7b")
    with pytest.raises((Refused, OSError)):  # The server closes the connection during the upload.
        connect("ann", setup.direct).publish("x" * 30_000_000, "7b")
    for fault in ("503", "stall"):
        setup.proxy.rule = lambda request: fault
        with pytest.raises(TimeoutError, match="not confirmed in time"):
            ann.publish("late", "7b", timeout=0.3)


def test_a_token_function_is_called_again_after_an_error_page_or_an_exception(setup, connect):
    answers = ["<html>\r\n<h1>Bad Gateway</h1>", ConnectionResetError("the backend is down"), setup.access_token("ann") + "\n"]

    def token():
        if isinstance(answer := answers.pop(0), Exception):
            raise answer
        return answer
    ann = connect(token=token)
    with pytest.raises(OSError, match="returned something other than a token"):
        ann.rooms()
    ann.publish("after the outage", "7b")
    assert setup.stored() == ["ann: after the outage"]
    with pytest.raises(ValueError, match="not a token"):
        connect(token="<html>")
    with pytest.raises(ValueError, match="must start with http"):
        connect(address="localhost:1")
    with pytest.raises(ValueError, match="printable ASCII"):
        ann.publish("never", "7b", key="ключ")


def test_a_message_is_not_sent_with_the_token_of_the_next_user(setup, connect):
    herald = connect(token=iter([setup.access_token("ann"), setup.access_token("bob")]).__next__)
    herald.rooms()
    setup.change("ann", password="a new password ends the token")
    with pytest.raises(Refused, match="belongs to another user"):
        herald.publish("by ann", "7b")
    herald.publish("by bob", "7b")
    assert setup.stored() == ["bob: by bob"]


def test_reply_answers_where_the_message_was_sent(setup, connect):
    ann, bob = connect("ann"), connect("bob")
    for room, fields in [({}, {}), ({"to": "7b"}, {"to": "7b"}), ({"to": "@general"}, {"to": "@general"}),
                         ({"with_": "ann"}, {"with": "ann"})]:
        question = bob.publish("question", **room)
        scope = {"with_": "bob"} if "with_" in room else room
        ann.reply(next(ann.subscribe(last=1, **scope)), "answer")
        answer = next(bob.subscribe(last=1, **room))
        message = answer.get("room", answer)
        assert text_of(answer) == "answer" and fields.items() <= message.items()
        assert message["activity"]["object"].get("inReplyTo") == (f"log.rooms/{question['id']}" if room else None)
    for part in (message["activity"], message["activity"] | {"name": "a title"},
                 {"activity": message["activity"], "name": message["name"]}):
        with pytest.raises(ValueError, match="needs the whole message"):
            ann.reply(part, "secret")


@pytest.mark.long
def test_subscriptions_are_independent_and_resume_after_faults(setup, connect):
    ann, newest = connect("ann"), setup.post("bob", "in the history")["id"]
    setup.post("bob", "between")
    one, other = ann.subscribe(newest, to="7b", heartbeat=1), ann.subscribe(last=1, to="8a")
    assert text_of(next(one)) == "between"
    setup.proxy.stall_streams()
    setup.post("bob", "after the stall")
    setup.post("bob", "in the other room", "to=8a")
    assert text_of(next(other)) == "in the other room"
    setup.proxy.fail_once("GET /v1/activities", "portal", "truncate")
    cursor = one.cursor
    assert text_of(next(one)) == "after the stall" == text_of(next(ann.subscribe(cursor, to="7b")))
    with pytest.raises(Refused) as refused:
        next(ann.subscribe(to="absent"))
    assert refused.value.code == "group_absent"


def test_a_successful_connection_resets_the_delay_even_without_events(setup, connect, background):
    subscription = connect("ann").subscribe(to="7b")
    setup.proxy.fail_once("GET", "502", "502")
    event = background(next, subscription)
    eventually(lambda: setup.proxy.count("GET") == 3 and subscription._feed.retries.failures == 0, "the failures are forgotten")
    eventually(lambda: subscription.cursor, "the subscription has started")
    setup.post("bob", "hello")
    assert text_of(event.result()) == "hello"


def test_a_subscription_receives_the_optional_events_that_it_names(setup, connect):
    with connect("ann").subscribe(to="7b", events=["members"]) as events:
        setup.take_out("bob", "7b")
        event = next(one["members"] for one in events if "members" in one)
    assert list(events) == []
    assert (event["to"], event["user"], event["joined"]) == ("7b", setup["bob"].uuid, False)


def test_an_untrusted_certificate_is_logged_and_a_context_makes_it_trusted(start, connect, background, caplog):
    server = start(tls="auto")
    address = f"https://localhost:{server.http_port}"
    background(list, connect(address=address).subscribe())
    eventually(lambda: "CERTIFICATE_VERIFY_FAILED" in caplog.text, "the cause is logged")
    with pytest.raises(OSError, match="CERTIFICATE_VERIFY_FAILED"):
        connect(address=address).publish("not retried", "7b")
    context = ssl.create_default_context(cadata=ssl.get_server_certificate(("127.0.0.1", server.http_port)))
    assert connect(address=address, context=context).request("GET", "/v1/about")


def test_close_ends_subscriptions_and_retries_in_other_threads(setup, connect, background):
    ann = connect("ann")
    setup.proxy.rule = lambda request: "503" if "8a" in request else "stall" if "general" in request else "pass"
    first, second, *failing = (ann.subscribe(to=room) for room in ("7b", "7b", "8a", "@general"))
    readers = [background(list, one) for one in (first, second, *failing)]
    publisher = background(ann.publish, "never", "8a")
    eventually(lambda: first.cursor and second.cursor and setup.proxy.count("POST"), "everything waits")
    first.close()
    assert readers[0].result() == [] and not readers[1].done()
    ann.close()
    assert [reader.result() for reader in readers] == [[]] * 4 and list(ann.subscribe()) == []
    assert isinstance(publisher.exception(), Closed)


def test_asyncio_keeps_the_order_and_content_of_concurrent_messages_and_survives_cancelled_waits(setup):
    async def token():
        return setup.access_token("ann")

    async def main():
        async with AsyncHerald(setup.address, token=token) as ann:
            events, state, texts = ann.subscribe(setup.post("bob", "start")["id"], to="7b"), {}, []
            with pytest.raises(TimeoutError):
                await asyncio.wait_for(anext(events), 0.05)
            setup.proxy.fail_once("POST", "502", "lose")
            calls = [state.update(content=str(move)) or ann.publish(state, "7b") for move in range(20)]
            publishing = asyncio.gather(*calls)
            while len(texts) < 20:
                try:
                    async with asyncio.timeout(0.05):
                        texts.append(text_of(await anext(events)))
                except TimeoutError:
                    pass
            await publishing
            return texts
    assert asyncio.run(main()) == [str(move) for move in range(20)]
    assert setup.proxy.count("GET /v1/activities") == 1


PROGRAMS = {
    "to_thread": """async def main():
    with Herald(sys.argv[1]) as herald:
        await asyncio.to_thread(lambda: [print("event", flush=True) for event in herald.subscribe(last=1)])""",
    "asyncio": """async def main():
    async with AsyncHerald(sys.argv[1]) as herald:
        async for event in herald.subscribe(last=1):
            print("event", flush=True)""",
}


@pytest.mark.open
@pytest.mark.parametrize("name", PROGRAMS)
def test_a_bot_exits_on_ctrl_c_without_warnings(setup, name):
    setup.post("bob", "hello", "")
    program = f"""import asyncio, logging, sys
from herald import Herald
from herald.aio import AsyncHerald
logging.getLogger("asyncio").addFilter(lambda record: not record.msg.startswith("Executing"))  # A busy machine causes these.
{PROGRAMS[name]}
try:
    asyncio.run(main())
except KeyboardInterrupt:
    print("interrupted")"""
    with subprocess.Popen([sys.executable, "-B", "-X", "dev", "-c", program, setup.direct], cwd=ROOT / "clients" / "python",
                          text=True, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                          preexec_fn=lambda: signal.signal(signal.SIGINT, signal.SIG_DFL)) as bot:
        try:
            assert bot.stdout.readline() == "event\n"
            bot.send_signal(signal.SIGINT)
            assert [line for line in bot.stdout if not line.startswith("Executing <")] == ["interrupted\n"]
        finally:
            bot.kill()

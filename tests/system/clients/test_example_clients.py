"""examples/herald.js in Node and Chromium, and examples/herald.py."""

import os
import subprocess
import sys

import pytest
from herald_harness.browser import Driver
from herald_harness.example_clients import PRELUDE, SECRET, School, Site, program, run_node, shows, sign_in, speaks_to
from herald_harness.server import ROOT


@pytest.fixture
def site(start):
    return start.keep(Site())


@pytest.fixture
def school(start, site):
    made = School(start, allow_origin=site.address)
    site.upstream = made.server.http_port
    return made


def test_js_calls_the_methods_of_a_listener(school):
    assert run_node(school, """
        await herald.signIn("carol", password);
        const listener = {
            calls: [],
            message({ activity, name }) { this.calls.push(activity.t); this.name = name; },
            deleted(name) { this.calls.push(String(name) === String(this.name) && "deleted"); },
            disconnected() { this.calls.push("disconnected"); },
        };
        const unsubscribe = herald.subscribe(listener);
        await herald.publish({ t: "one" });
        await herald.request("DELETE", `/v1/activities/${listener.name.join("/")}`);
        await until(() => listener.calls.length === 2);
        const cursor = unsubscribe();
        await herald.publish({ t: "room" }, "7b");
        await herald.publish({ t: "two" });
        const unsubscribeAgain = herald.subscribe(listener, cursor);
        await until(() => listener.calls.length === 3);
        unsubscribeAgain();
        globalThis.fetch = () => Promise.reject(new Error("offline"));
        herald.subscribe(listener);
        await until(() => listener.calls.length === 4);
        return listener.calls;""") == ["one", "deleted", "two", "disconnected"]


def test_py_resumes_from_the_client_s_cursor(school):
    script = f"""from herald import Herald
herald = Herald("{school.address}", "carol", "{SECRET}")
herald.publish({{"t": "one"}})
print(next(herald.subscribe(last=1, rooms=True))["activity"]["t"])
herald.publish({{"t": "two"}}, to="7b")
print(next(herald.subscribe(cursor=herald.cursor, rooms=True))["room"]["activity"]["t"])"""
    output = program(school, sys.executable, "-B", "-c", script, cwd=ROOT / "examples").stdout
    assert output.read() == "one\ntwo\n"


def test_js_works_under_a_path_behind_a_proxy_that_sets_cookies(school, site):
    assert run_node(school, """
        await herald.request("GET", "/v1/about");
        await herald.signIn("carol", password);
        subscribe();
        await herald.publish({ t: "hello" }, "7b");
        return [received, (await herald.request("GET", "/v1/sessions/self")).login];
    """, f"{site.address}/herald/") == [["7b hello"], "carol"]
    assert all("route=a" in cookies for cookies in site.cookies[1:])


def test_js_publishes_a_message_whose_id_was_used_before(school):
    history = ["on", "off", "sent before a restart"]
    assert run_node(school, """
        const dated = { id: "dated", published: "2030-01-01T00:00:00Z", t: "sent before a restart" };
        await herald.signIn("carol", password);
        for (const activity of [{ id: "lamp", t: "on" }, { id: "lamp", t: "off" }, dated]) await herald.publish(activity);
        subscribe(); // The history arrives while the following messages wait.
        await Promise.all([herald.publish(dated, "7b"), herald.publish(dated), herald.publish({ id: "lamp", t: "on" }),
            herald.publish({ id: "lamp", t: "dim" }), herald.publish({ id: 0, t: "zero" }),
            herald.publish({ id: undefined, t: "none" })]);
        const refused = herald.publish({ id: "lamp", t: "on" }, "Teachers").catch((why) => why.code);
        await until(() => received.includes("none") && received.some((text) => text.startsWith("7b")));
        return [received.filter((text) => !text.startsWith("7b")), await refused];
    """) == [[*history, "on", "dim", "zero", "none"], "group_absent"]


@pytest.mark.open
@pytest.mark.long
def test_js_resubscribes_from_its_cursor_after_each_sign_in(school):
    assert run_node(school, """
        subscribe();
        await until(() => counts.connected === 1);
        const { uuid } = await herald.signIn("carol", password);
        await until(() => counts.connected === 2);
        await asMara("POST", "/v1/activities?to=7b", { t: "before" });
        await until(() => received.length === 1);
        let asked = false;
        herald.signedOut = async () => !(asked = true);
        await asMara("DELETE", `/v1/identities/${uuid}/sessions`);
        await until(() => asked);
        await asMara("POST", "/v1/activities?to=7b", { t: "between" });
        await herald.signIn("carol", password);
        await herald.publish({ t: "after" }, "7b");
        return received;
    """) == ["7b before", "7b between", "7b after"]


@pytest.mark.open
@pytest.mark.long
def test_rooms_of_the_web_ui_and_of_another_origin_in_one_browser(school, site, start):
    window = start.keep(Driver()).open(f"{school.address}/#stream?room={school.uuids['7b']}")
    sign_in(window, "carol")
    speaks_to(window, "7b")
    texts = ["before"]
    school.say("before", "7b")
    shows(window, *texts)
    for lose_session in (lambda: school.ask("DELETE", f"/v1/identities/{school.uuids['carol']}/sessions"),
                         lambda: window.ask("DELETE", "/cookie")):  # A browser also drops a cookie when it expires.
        lose_session()
        school.server.kill()
        school.restart()
        window.find("dialog [name=password]")
        texts.append(f"while signed out {len(texts)}")
        school.say(texts[-1], "7b")
        window.type("dialog [name=password]", SECRET)
        window.click("dialog .main")
        shows(window, *texts)

    window.go(site.address)  # The browser still has carol's cookie, and sends it to every port of the host.
    found = window.wait("""(window.started ??= import("/herald.js").then(async ({ Herald }) => {
        const [address, password] = a; %s
        const socket = new WebSocket(address.replace("http", "ws") + "/v1/stream");
        const reply = await new Promise((done) => {
            socket.onopen = () => socket.send('{"command":"ACTIVITY_MESSAGE","username":"carol","activity":{}}');
            socket.onclose = ({ code, reason }) => done([code, reason.includes("INVALID_MESSAGE")]);
        });
        const about = await herald.ask("GET", "/v1/about", undefined, { "Cache-Control": "no-cache", "X-Requested-With": "x" });
        const wrong = await herald.signIn("mara", "wrong").catch((why) => why.status);
        const { login, admin } = await herald.signIn("MARA", password);
        subscribe();
        await herald.publish({ t: "hello" }, "Teachers");
        await herald.signOut();
        const after = await herald.request("POST", "/v1/activities", {}).catch((why) => why.status);
        return [reply, about.headers.has("date"), wrong, login, admin, received.at(-1), after];
    }).catch(String).then((result) => window.result = result)) && window.result""" % PRELUDE, school.address, SECRET)
    assert found == [[1008, True], True, 401, "mara", True, "Teachers hello", 401]


@pytest.mark.open
def test_no_message_ends_the_python_client_under_a_path(school, site):
    digits, publisher = "1" * 4301, school.server.anonymous()
    publisher.publish(f'{{"n":{digits}}}'.encode(), {"object": {"content": "a \N{SNOWMAN}"}})
    lines = program(school, sys.executable, "-B", ROOT / "examples" / "herald.py", "", f"{site.address}/herald/",
                    stdin=subprocess.DEVNULL, env=os.environ | {"PYTHONIOENCODING": "ascii"}).stdout
    assert digits in lines.readline()
    assert lines.readline() == "anonymous: a ?\n"

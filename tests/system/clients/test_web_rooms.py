"""Rooms in examples/herald.js and herald.py."""

import re
import shutil
import subprocess
import sys

import pytest
from herald_harness.example_clients import SECRET, School, program
from herald_harness.server import ROOT


@pytest.fixture
def school(start):
    return School(start)


# --- the examples -----------------------------------------------------------------------------------------------

RUN = {"javascript": ["node", "--input-type=module", "-e"], "python3": [sys.executable, "-B", "-u", "-c"]}


def client_example(school, language, folder):
    for name in ("herald.js", "herald.py"):
        shutil.copy(ROOT / "examples" / name, folder)
    (folder / "package.json").write_text('{"type": "module"}')
    text = re.search(rf"(?ms)^```{language}\n(.*?)^```$", (ROOT / "docs" / "develop/clients.md").read_text())[1]
    text = text.replace("http://127.0.0.1:3781", school.address).replace("herald-client", "./herald.js")
    return program(school, *RUN[language], text, cwd=folder)


@pytest.mark.long
@pytest.mark.parametrize("language", RUN)
def test_the_client_examples_publish_and_subscribe_in_a_room_across_a_kill(school, language, tmp_path):
    lines = client_example(school, language, tmp_path).stdout
    assert re.fullmatch(r"(carol|public) .*The north gate opens at six.*\n", lines.readline())
    assert re.search(r"to 7b .*Page 12, please", lines.readline())
    school.server.kill()
    school.restart()
    school.say("The marks are ready.", "Teachers")
    school.say("Boats leave at ten.", "10a")
    assert re.search(r"to 10a .*Boats leave at ten", lines.readline())
    assert school.of_carol() == [(None, "The north gate opens at six."), ("7b", "Page 12, please.")]


@pytest.mark.long
def test_what_is_slow_to_arrive_is_not_said_again_by_who_is_connected_again(school):
    """Its request is held up for longer than herald.js waits for what it has posted before a cut."""
    script = f"""import {{ Herald }} from "{ROOT / "examples" / "herald.js"}";
        const herald = new Herald("{school.address}"), real = fetch;
        await herald.signIn("carol", "{SECRET}");
        let arrive;
        const held = new Promise((resolve) => (arrive = resolve));
        globalThis.fetch = async (address, how) => {{
            if (how.method !== "POST" || address.includes("/v1/typing")) return real(address, how);
            await held;
            real(address, how); // and its answer overtakes what is heard
            return new Response("null", {{ status: 202 }});
        }};
        const said = herald.publish("once", "7b");
        herald.subscribe({{ message() {{}}, room() {{}}, connected: () => setTimeout(arrive, 1500) }});
        await said;
        await herald.publish("then", "7b");
        console.log("said");"""
    assert program(school, *RUN["javascript"], script).stdout.readline() == "said\n"
    assert school.of_carol() == [("7b", "once"), ("7b", "then")]


def test_who_has_not_asked_for_rooms_hears_none_and_may_speak_there(school):
    school.say("Not for a program that would answer everybody.", "7b")
    school.say("first")
    script = f"""import {{ Herald }} from "{ROOT / "examples" / "herald.js"}";
        const herald = new Herald("{school.address}");
        await herald.signIn("carol", "{SECRET}");
        await new Promise((done) => herald.subscribe({{ message: (one) => done(console.log(one.activity.object.content)) }}));
        for (const to of ["7b", "Teachers", ""]) console.log(await herald.publish("js", to).then(() => "said", () => "refused"));
        await herald.publish("last");"""
    lines = program(school, *RUN["javascript"], script).stdout
    assert [lines.readline() for _ in range(5)] == ["first\n", "said\n", "refused\n", "refused\n", "last\n"]
    chat = [sys.executable, "-B", ROOT / "examples" / "herald.py", "carol", school.address]
    more = {"stdin": subprocess.PIPE, "start_new_session": True}  # no terminal to ask
    plain, in_room = program(school, *chat, **more), program(school, *chat, "10a", **more)
    for process in (plain, in_room):
        print(SECRET, file=process.stdin, flush=True)
        assert [process.stdout.readline() for _ in range(2)] == ["mara: first\n", "carol: last\n"]
    school.rename("10a", "11a")
    print("py", file=in_room.stdin, flush=True)
    assert [in_room.stdout.readline() for _ in range(3)][1:] == ["carol to 7b: js\n", "carol to 11a: py\n"]
    school.say("the end")
    assert plain.stdout.readline() == "mara: the end\n"
    assert school.of_carol() == [(None, "last"), ("7b", "js"), ("10a", "py")]

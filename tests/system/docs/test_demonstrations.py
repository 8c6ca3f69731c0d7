"""Runs docs/demonstrations.md beside a server on the default ports, in a network namespace that also confines its multicast.

tests/packaging/test_container.py runs the demonstration with containers."""

import contextlib
import http.client
import json
import os
import re
import select
import shlex
import shutil
import signal
import socket
import subprocess
from pathlib import Path
from urllib.parse import urlsplit

import pytest
from herald_harness import eventually, needs
from herald_harness.apart import apart
from herald_harness.cluster import ask, needs_etcd
from herald_harness.demonstrations import CONTAINERS, PAGE, START, STOP, Reader, run_step, sections, systems
from herald_harness.pages import Shell, Step, StepFailed, Terminal

SECTIONS = sections()
TREE = "Activity stream"
CLUSTERS = [heading for heading in SECTIONS if heading not in (TREE, CONTAINERS)]

pytestmark = needs.mark(needs.program, "curl")


def files_in(folder):
    return {path: path.is_file() and path.read_bytes() for path in folder.rglob("*")}


def listening_ports():
    with open("/proc/thread-self/net/tcp", encoding="ascii") as table:
        return {int(port, 16) for port in re.findall(r":(\w{4}) \w+:0000 0A ", table.read())}


@pytest.fixture
def beside_a_server(start, home, tmp_path):
    """Returns a function that calls body(reader), and checks that the reader's own server and saved files are untouched."""
    saved = home / ".config" / "herald" / "token"
    saved.parent.mkdir(parents=True)
    saved.touch(0o600)
    saved.write_text("the token of another server\n")

    def run(body):
        # /mnt is tmp_path, whose own name is too long for the sockets of a cluster node. Each of the variables would make a
        # demonstration fail or use the reader's server.
        reader = Reader(Path("/mnt"), home, HERALD_SERVERS="http://127.0.0.1:3781,127.0.0.1:3780", HERALD_TOKEN="another token",
                        HERALD_CONNECT="127.0.0.1:3780", HERALD_ANONYMOUS="refuse", HERALD_REGISTRATION="admin",
                        CLUSTER_FOLDER=str(home / "cluster"), CLUSTER_PORT="3770")
        server = start(listen="127.0.0.1:3780", open=True)
        files, mark = files_in(home), server.log_length()
        try:
            body(reader)
            assert listening_ports() == {3780, 3781}
            assert not (reader.checkout / "build" / "demo").exists()
        finally:
            reader.expect(STOP)
        assert [line.text for line in server.log[mark:] if "127.0.0.1" in line.text] == []
        assert ask(server, "GET", "/v1/identities")[1]["identities"] == []
        assert files_in(home) == files
    return lambda body: apart(tmp_path, lambda: run(body))


def test_the_table_links_to_five_sections_that_start_and_stop_their_own_servers():
    systems = re.findall(r"(?m)^\| \[(.*?)\]\(#", PAGE.read_text(encoding="utf-8"))
    assert len(systems) == 5 and systems == [*CLUSTERS, TREE]
    for steps in SECTIONS.values():
        assert START.match(steps[0].text) and steps[-1].text == STOP


def test_each_system_ends_with_two_or_three_source_files():
    """test_docs.py checks that the files exist."""
    for chapter in PAGE.read_text(encoding="utf-8").split("\n## ")[1:]:
        assert re.search(r"\n\*\*Code:\*\*\n\n(- \[`src/.*\n){2,3}\Z", chapter), chapter.partition("\n")[0]


def test_each_step_is_explained_and_has_only_short_commands():
    for steps, closing in systems().values():
        assert closing.startswith("Shown: ") and len(closing) <= 100
        for step in steps:
            assert step.sentence and not re.search(r"[`*#]|\]\(|<!--", step.sentence), step
            assert step.kind != "retry" or len(step.text.splitlines()) == 1, step
            for command in step.text.splitlines():
                assert re.match(r"(\./scripts/demo|curl) ", command) and len(command) <= 100, command
                assert not re.search(r"[|;&$<>(`#]", re.sub("'.*?'", "", command)), command


@pytest.mark.parametrize("heading", [TREE, *(pytest.param(one, marks=[pytest.mark.long, needs_etcd]) for one in CLUSTERS)])
def test_a_section_runs_twice_beside_a_default_server(heading, beside_a_server):
    """The first run omits the final `stop`, so it leaves its processes and files to the second run."""
    def body(reader):
        reader.follow(SECTIONS[heading][:-1])
        reader.follow(SECTIONS[heading])
    beside_a_server(body)


@pytest.mark.long
@needs_etcd
def test_a_section_runs_after_another_was_abandoned_halfway(beside_a_server):
    def body(reader):
        for heading in [TREE, *CLUSTERS]:
            reader.follow(SECTIONS[heading][:len(SECTIONS[heading]) // 2])
        reader.follow(SECTIONS[TREE])
    beside_a_server(body)


@pytest.mark.parametrize("command, port, error", [
    ("tree", 3910, "scripts/demo: the server north did not start; its log is:\n…\n…3910…Address already in use…\n…"),
    ("tree", 3921, "scripts/demo: the server south did not start; its log is:\n…\n…3921…Address already in use…\n…"),
    pytest.param("cluster", 3911, "node 1 cannot listen on port 3911: Address already in use", marks=pytest.mark.long),
], ids=["tree-tcp", "tree-http", "cluster-http"])
def test_a_port_in_use_is_reported_and_no_client_runs(command, port, error, beside_a_server):
    def body(reader):
        with socket.create_server(("127.0.0.1", port)):
            reader.expect(f"./scripts/demo {command}; echo status $?", f"{error}\nstatus 1")
            reader.expect("./scripts/demo herald create alice", "scripts/demo: no demonstration is running…")
    beside_a_server(body)  # It checks that the failed start left no server and no files.


def test_wrong_arguments_leave_the_running_demonstration_alone(beside_a_server):
    def body(reader):
        reader.follow(SECTIONS[TREE][:1])
        for words in ("cluster --help", "cluster --survive", "cluster 5", "tree north", "all --container", "all --containers 5",
                      "play", "play nothing", "play stream --containers", "watch 5", "pause"):
            reader.expect(f"./scripts/demo {words}; echo status $?", f"scripts/demo: invalid arguments: {words}\n…\nstatus 2")
        reader.expect("./scripts/demo herald create alice", "created alice: …\n…")
        reader.expect(STOP)
    beside_a_server(body)


def processes_in(folder):
    """Returns the states of the processes whose command line names the folder, in this network namespace."""
    states = []
    for process in Path("/proc").glob("[0-9]*"):
        with contextlib.suppress(OSError):
            if (process / "ns/net").readlink() == Path("/proc/thread-self/ns/net").readlink() and \
                    os.fsencode(folder) in (process / "cmdline").read_bytes():
                states.append((process / "stat").read_text().rpartition(")")[2].split()[0])
    return states


def test_a_federated_server_is_paused_resumed_and_restarted(beside_a_server):
    def body(reader):
        north = reader.checkout / "build/demo/north"
        reader.follow(SECTIONS[TREE][:1])
        reader.expect("./scripts/demo resume north; echo status $?", "scripts/demo: north is not paused\nstatus 1")
        reader.expect("./scripts/demo pause north", "north was paused")
        assert processes_in(north) == ["T"]
        reader.expect("./scripts/demo pause north; echo status $?", "scripts/demo: north is already paused\nstatus 1")
        reader.expect("./scripts/demo resume north", "north was resumed")
        assert processes_in(north) != ["T"]
        reader.expect("./scripts/demo pause north\n./scripts/demo kill north\n./scripts/demo pause south",
                      "north was paused\nnorth was killed\nsouth was paused")
        assert processes_in(north) == []
        reader.expect("./scripts/demo heal", "north was restarted\nsouth was resumed")
        reader.expect("./scripts/demo herald login --server 127.0.0.1:3910", "logged in as anonymous at …")
        reader.expect("./scripts/demo pause north; ./scripts/demo stop", "north was paused")
    beside_a_server(body)


def request(url, **headers):
    with contextlib.closing(http.client.HTTPConnection(urlsplit(url).netloc, timeout=60)) as connection:
        connection.request("GET", urlsplit(url).path, headers=headers)
        response = connection.getresponse()
        return response, response.read()


@needs_etcd
def test_only_the_link_of_watch_signs_in_and_stop_ends_paused_nodes(beside_a_server):
    def body(reader):
        with contextlib.closing(Shell(reader.environment, reader.checkout)) as shell:
            output, status = shell.type(f"{reader.script} watch", 120, print)
        link, = re.findall(r"http://\S+", "\n".join(output))
        assert status == 0
        assert (reader.checkout / "build/demo").stat().st_mode & 0o077 == 0, "other users can read the link and the password"
        for name, address in (("north", "127.0.0.1:3916"), ("south", "127.0.0.1:3926")):
            assert f"{name} as {address}" in "\n".join(output)
            assert f" {address}" in (reader.checkout / f"build/demo/{name}.log").read_text().replace("=", " ")
        for wrong in (link[:-1], link.rpartition("/")[0] + "/"):
            response, _ = request(wrong)
            assert response.status == 404 and "Set-Cookie" not in response.headers
        response, _ = request(link)
        assert response.headers["Location"] == "http://127.0.0.1:3931/#servers"
        cookie = response.headers["Set-Cookie"].partition(";")[0]
        eventually(lambda: len(json.loads(request("http://127.0.0.1:3931/v1/servers", Cookie=cookie)[1])["servers"]) == 5,
                   "the admin sees three nodes and two federated servers")
        reader.expect("./scripts/demo pause s2", "s2 was paused")
        eventually(lambda: processes_in(reader.checkout / "build/demo/cluster/2") == ["T", "T"], "s2 and its etcd are paused")
        reader.expect("./scripts/demo resume 2; ./scripts/demo pause 2; ./scripts/demo stop", "s2 was resumed\ns2 was paused")
        assert processes_in(reader.checkout) == []
    beside_a_server(body)


def block(command, output=None):
    return f"```sh\n{command}\n```\n" + (f"```text\n{output}\n```\n" if output else "")


START_TREE = "## Tree\n" + block("./scripts/demo tree", "the tree is linked…")
PLAY = "./scripts/demo all; echo status $?"


def with_only_tools(reader, **scripts):
    """Limits the PATH of scripts/demo to the basic tools and the given shell scripts, so it has no curl or container engine."""
    tools = Path(reader.environment["PATH"])
    (tools / "curl").unlink()
    for name in ("basename", "dirname", "flock", "mkdir", "python3", "rm"):
        (tools / name).symlink_to(shutil.which(name))
    for name, script in scripts.items():
        (tools / name).write_text(f"#!/bin/sh\n{script}\n")
        (tools / name).chmod(0o755)
    (reader.checkout / "scripts" / "env").write_text('#!/bin/sh\nshift # --outside\nexec "$@"\n')
    reader.script = "./scripts/demo"


@pytest.mark.long
@needs_etcd
def test_all_plays_the_five_systems_in_a_checkout_with_a_long_path(beside_a_server):
    def body(reader):
        reader.checkout = reader.checkout.rename(reader.checkout.with_name("my projects, " + "x" * 100))
        with contextlib.closing(Shell(reader.environment | {"http_proxy": "http://127.0.0.1:9"}, reader.checkout)) as shell:
            output, status = shell.type(f"{reader.script} all", 900, print)
        assert status == 0
        assert re.findall(r"(?m)^ok +(.*) \(", "\n".join(output)) == [*CLUSTERS, TREE]
        assert sum(line.startswith("Shown: ") for line in output) == 5
        assert output[-1] == f"steps: {sum(len(SECTIONS[heading]) for heading in [*CLUSTERS, TREE])} passed, 0 failed"
    beside_a_server(body)


def test_all_reports_a_different_result_continues_and_exits_with_1(beside_a_server):
    def body(reader):
        reader.page.write_text(START_TREE + "### Users\n" + block("./scripts/demo herald create alice", "created bob: …") +
                               block("echo never", "never") + "Shown: bob.\n## Next\n" +
                               block("printf %s $((6 * 7))", "4…"))
        reader.expect(PLAY, "…\n  $ ./scripts/demo herald create alice\n    created alice: …\n…\nDIFFERS: …\n    created bob: …\n"
                            'The logs are in …\n\n\nSYSTEM 2: Next\n…\n    42\n…\n'
                            'DIFFERS   Tree: stopped at "Users"\nok        Next…\n\n'
                            "steps: 2 passed, 1 failed\nstatus 1")
        assert "msg=listening" in (reader.checkout / "build/demo-logs/tree/north.log").read_text()
    beside_a_server(body)


def test_all_exits_with_1_without_a_working_server(beside_a_server):
    def body(reader):
        reader.page.write_text(START_TREE)
        reader.expect(f"HERALDD=/bin/false {PLAY}", "…\n…the server north did not start…\n…\nsteps: 0 passed, 1 failed\nstatus 1")
    beside_a_server(body)


@pytest.mark.parametrize("kind, command, expected", [
    ("", "false", ""), ("", "false\ntrue", ""), ("", "echo surprise", ""), ("", "false", "…\n"), ("", "exit", ""),
    ("retry", "echo no", "yes\n")])
def test_the_runner_rejects_a_wrong_status_or_output(kind, command, expected):
    with contextlib.closing(Shell(os.environ)) as shell, pytest.raises(StepFailed):
        run_step(shell, Step(kind, "", command, "sh", [expected]), seconds=0)


def test_the_runner_shows_the_command_once_and_only_its_last_attempt():
    shown = []
    with contextlib.closing(Shell(os.environ)) as shell:
        run_step(shell, Step("retry", "", "echo $((++attempt))\n", "sh", ["3\n"]), shown.append, announce=shown.append)
    assert shown == ["echo $((++attempt))", "3"]


TWO_SYSTEMS = ("## One\n" + block("false") + "## Two\n\nA [`link`](a.md) and *emphasis*:\n\n" + block("echo a\necho b", "a\nb") +
               "### Later\n\nNext:\n\n" + block("echo c", "c") + "\n**Shown:** all.\n")


def test_play_explains_the_steps_of_one_system(beside_a_server):
    def body(reader):
        reader.page.write_text(TWO_SYSTEMS)
        reader.expect("./scripts/demo play self-organizing",
                      '…\nSYSTEM 2: Two\n\nA "link" and emphasis:\n  $ echo a\n    a\n  $ echo b\n    b\n\n2.1 Later\n\n'
                      "Next:\n  $ echo c\n    c\n\nShown: all.\n…\nsteps: 2 passed, 0 failed")
    beside_a_server(body)


@pytest.mark.parametrize("no_color", ["", "1"])
def test_play_waits_for_enter_and_uses_colour_on_a_terminal(no_color, beside_a_server):
    def read_until(terminal, text):
        output = b""
        while text not in output:
            assert select.select([terminal], [], [], 60)[0], output
            output += os.read(terminal, 4096)
        return output

    def body(reader):
        reader.page.write_text(TWO_SYSTEMS)
        terminal, device = os.openpty()
        with subprocess.Popen(shlex.split(f"{reader.script} play self-organizing"), cwd=reader.checkout, stdin=device,
                              stdout=device, env=reader.environment | {"TERM": "xterm", "NO_COLOR": no_color}) as process:
            try:
                output = read_until(terminal, b"Press Enter for the next part: Later")
                assert (b"\033[" in output) == (not no_color)
                os.write(terminal, b"typed\n")  # The terminal echoes this at once.
                assert re.search(rb"(?s)typed.*echo c", output + read_until(terminal, b"2 passed"))
                assert process.wait(60) == 0
                assert not select.select([device], [], [], 0)[0], "the tour has not read the line"
            finally:
                process.kill()
                os.close(terminal)
                os.close(device)
    beside_a_server(body)


@pytest.mark.parametrize("scripts, needs", [({}, "curl"), ({"curl": "echo Protocols: http"}, "a curl with LDAP support")])
def test_all_lists_the_steps_that_it_leaves_out(scripts, needs, beside_a_server):
    def body(reader):
        with_only_tools(reader, **scripts)
        reader.page.write_text("## Hosts\n" + block("./scripts/demo ldap s2 alice") + block("true") +
                               "### Containers\n" + block("false"))
        reader.expect(PLAY, f'…\nleft out  A step of "Hosts": needs {needs}\nok        Hosts (… s, without containers)\n'
                            'left out  The part "Containers": needs the option --containers\n\n'
                            "steps: 1 passed, 0 failed\nstatus 0")
        reader.expect("./scripts/demo all --containers; echo status $?", "scripts/demo: containers need …\nstatus 1")
    beside_a_server(body)


def test_all_calls_the_container_engine_on_request(beside_a_server):
    def body(reader):
        with_only_tools(reader, docker='echo "$@"')
        reader.page.write_text("## System\n### Containers\n" + block("./scripts/demo compose ps", "compose -p herald-demo … ps"))
        reader.expect("./scripts/demo all --containers", "…\nok        Containers…\n\nsteps: 1 passed, 0 failed")
    beside_a_server(body)


def test_all_reports_a_busy_port_before_it_plays(beside_a_server):
    def body(reader):
        with socket.create_server(("127.0.0.1", 3934)):
            reader.expect(PLAY, "scripts/demo: cannot listen on port 3934 …Address already in use. Stop the program…\nstatus 1")
    beside_a_server(body)


@pytest.mark.parametrize("number", [
    signal.SIGINT, *(pytest.param(number, marks=pytest.mark.long) for number in (signal.SIGTERM, signal.SIGHUP))])
def test_all_refuses_a_second_run_and_cleans_up_after_a_signal(number, beside_a_server):
    def body(reader):
        reader.page.write_text(START_TREE + block("./scripts/demo pause south", "south was paused") +
                               block("./scripts/demo herald follow --server 127.0.0.1:3910"))
        command = f"exec env --default-signal {reader.script} all"
        with contextlib.closing(Terminal(command, reader.environment, reader.checkout)) as terminal:
            assert any("logged in as anonymous" in line for line in iter(terminal.next, None))
            reader.expect(PLAY, "scripts/demo: the demonstrations are already playing…\nstatus 1")
            assert 3910 in listening_ports()
            os.killpg(terminal.process.pid, number)
            assert terminal.next() is None
            assert terminal.process.wait(60) == 128 + number
    beside_a_server(body)


@pytest.mark.long
def test_all_cleans_up_when_its_output_is_closed(beside_a_server):
    def body(reader):
        reader.page.write_text(START_TREE + block("seq 100000", "…"))
        reader.expect("./scripts/demo all | grep -m 1 -o linked; echo status ${PIPESTATUS[0]}", "linked\nstatus 141")
    beside_a_server(body)


@pytest.mark.long
def test_multicast_explains_that_no_node_responds(beside_a_server):
    def body(reader):
        reader.follow(SECTIONS[TREE][:1])
        reader.expect("./scripts/demo multicast {}; echo status $?", "scripts/demo: no node responded…\nstatus 1")
        reader.expect(STOP)
    beside_a_server(body)


def test_a_failed_download_of_etcd_names_the_remedy(beside_a_server):
    def body(reader):
        with_only_tools(reader)
        download = reader.checkout / "tests" / "house" / "etcd.py"
        download.parent.mkdir(parents=True)
        download.write_text("print('no etcd: the mirror is down'); exit(1)")
        reader.expect("HERALD_ETCD= ./scripts/cluster up; echo status $?",
                      "no etcd: the mirror is down\ncannot download etcd; install …HERALD_ETCD…\nstatus 1")
    beside_a_server(body)

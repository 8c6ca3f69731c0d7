"""Runs docs/demonstrations.md beside a server on the default ports, in a network namespace that also confines its multicast.

tests/packaging/test_container.py runs the demonstration with containers."""

import re
import shutil
import socket
from pathlib import Path

import pytest
from herald_harness.apart import apart
from herald_harness.cluster import ask, needs_etcd
from herald_harness.demonstrations import PAGE, STOP, Reader, sections

SECTIONS = sections()
TREE = "Activity stream"
CLUSTERS = [heading for heading in SECTIONS if heading not in (TREE, "Containers")]

pytestmark = pytest.mark.skipif(not shutil.which("curl"), reason="curl is not installed")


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
        server = start(listen="127.0.0.1:3780")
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
        assert re.match(r"\./scripts/demo (cluster|containers|tree)\b", steps[0].text) and steps[-1].text == STOP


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
        for words in ("cluster --help", "cluster --survive", "cluster 5", "tree north"):
            reader.expect(f"./scripts/demo {words}; echo status $?", f"scripts/demo: invalid arguments: {words}\n…\nstatus 2")
        reader.expect("./scripts/demo herald create alice", "created alice: …\n…")
        reader.expect(STOP)
    beside_a_server(body)

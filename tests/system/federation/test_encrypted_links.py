"""Links beyond loopback use TLS with a key from the server secret, and never fall back to plaintext.

The servers run in network namespaces of their own, because a link over loopback is not encrypted."""

import contextlib
import json
import subprocess

import pytest
from herald_harness import Deadline, Parent, Server, eventually, new_name, new_secret, openssl, run
from herald_harness.command import DONE, herald_run
from herald_harness.network import HOME, Capture, network
from herald_harness.peer import PATIENT, Peer
from herald_harness.relay import Line

SHORT = "15 characters é"  # It has 16 bytes.
DAMAGED_RECORD = b"\x17\x03\x03\x00\x20" + bytes(32)


@pytest.fixture
def machines():
    with network(2) as both:
        yield both


def start_on(start, machine, **options):
    return start(under=machine.under, listen=f"{machine.address}:0", **{"tls": "auto", **options})


def address_of(server):
    return f"{server.host}:{server.port}"


def relay_to(start, server):
    """Gives a server on loopback an address that is not loopback."""
    return start.keep(Line(server, HOME))


def failure_of(child):
    return child.wait_log(msg="connect failed").fields["why"]


@pytest.mark.parametrize("is_plaintext", [False, True], ids=["default", "plaintext"])
def test_a_capture_shows_passwords_the_secret_and_text_only_if_plaintext_was_chosen(start, machines, home, is_plaintext):
    """The command registers at the root. The busy root redirects its post to the child, which forwards it back."""
    capture = start.keep(Capture(machines))
    root = start_on(start, machines[0], plaintext=is_plaintext)
    readers = [root.client(veil={}).login() for _ in range(5)]
    child = start_on(start, machines[1], plaintext=is_plaintext, secret=root.secret,
                     connect="plaintext://" * is_plaintext + address_of(root))
    root.wait_log(msg="server discovered")
    name, password, text = new_name(), new_secret(), new_name("text")
    words = "--password", password, "--server", address_of(root), *["--plaintext"] * is_plaintext
    assert herald_run(home, "register", name, *words).returncode == DONE
    assert herald_run(home, "login", name, *words).returncode == DONE
    posted = herald_run(home, "post", text, "-u", name, *words)
    assert posted.returncode == DONE, posted.stderr
    assert is_plaintext or address_of(child) in (home / ".config/herald/known_servers").read_text()
    assert readers[0].hear(authenticated_user=name)["object"]["content"] == text
    seen = capture.take()
    assert [word.encode() in seen for word in (root.secret, password, text, "REDIRECT", "LOCK_REQUEST")] == [is_plaintext] * 5


def test_a_full_socket_delays_an_encrypted_link_without_damaging_it(start, machines):
    root = start(**PATIENT)
    line = relay_to(start, root)
    child = start(connect=line.address, secret=root.secret, **PATIENT)
    child.wait_log(msg="link up")
    writer, reader = root.anonymous(), child.anonymous()
    line.hold()
    for number in range(40):  # The sockets hold less than these 20 MB.
        writer.publish({"n": number, "pad": "x" * 500_000})
        writer.hear(n=number)
    line.flows.set()
    for number in range(40):
        reader.hear(n=number)
    assert child.count_log(msg="link down") == 0


@pytest.mark.long
def test_an_encrypted_link_stays_up_while_a_large_message_waits_for_its_socket(start):
    root = start(max_message="32MiB", **PATIENT)
    writer, line = root.anonymous(), start.keep(Line(root))
    with linked_by_openssl(line, root.secret) as child:
        assert json.loads(child.stdout.readline())["command"] == "SERVER_ANNOUNCE"
        line.hold()
        child.stdin.write(json.dumps({"command": "ACTIVITY_BROADCAST", "activity": {"n": 2}}).encode() + b"\n")
        record = eventually(lambda: line.held_bytes, "the child sends its message")
        writer.publish({"n": 1, "pad": "x" * 30_000_000})
        writer.hear(n=1)
        eventually(lambda: line.held_bytes != record, "the root starts to send the large message")
        line.ends[0][1].sendall(record)
        writer.hear(n=2)
        assert root.count_log(msg="link down") == 0


def test_a_damaged_record_ends_the_link_which_then_resumes(start, machines):
    root = start()
    line = relay_to(start, root)
    child = start(connect=line.address, secret=root.secret)
    child.wait_log(msg="link up")
    writer, reader = root.anonymous(), child.anonymous()
    line.ends[0][0].sendall(DAMAGED_RECORD)
    child.wait_log('why="TLS: ', msg="link down")
    writer.publish({"n": 1})
    reader.hear(n=1)


def test_links_without_certificates_resume_after_cuts_without_a_gap_or_a_duplicate(start, machines):
    root = start()
    line = relay_to(start, root)
    child = start(connect=line.address, secret=root.secret)
    child.wait_log(msg="link up")
    assert line.first_bytes.startswith(b"\x16\x03")
    clients = [root.anonymous(), child.anonymous()]
    heard = [{0: [], 1: []}, {0: [], 1: []}]
    batch = 200
    for number in range(3):
        line.hold()
        for side, client in enumerate(clients):
            client.publish(*({"side": side, "n": number * batch + n, "pad": "x" * 1000} for n in range(batch)))
        for client, received in zip(clients, heard):
            for _ in range(batch):  # These are its own messages, so the server has sent them into the held link.
                activity = client.hear()
                received[activity["side"]].append(activity["n"])
        line.cut()
        for client, received in zip(clients, heard):
            for _ in range(batch):
                activity = client.hear()
                received[activity["side"]].append(activity["n"])
    assert heard == [{0: list(range(3 * batch)), 1: list(range(3 * batch))}] * 2
    clients[0].publish({"last": True})
    for client in clients:
        client.hear(last=True)


@pytest.mark.parametrize("tls", ["off", "auto"])
def test_a_parent_with_another_secret_receives_no_secret(start, machines, tls):
    capture = start.keep(Capture(machines))
    root = start_on(start, machines[0], tls=tls, plaintext=True)
    child = start(connect=address_of(root), plaintext=True)
    assert failure_of(child) == f"{address_of(root)} has another server secret, or none; give both the same secret_file"
    root.wait_log(f'peer={HOME}:\\d+ why="the supplied secret is incorrect"$', msg="link refused")
    child.wait_log(msg="connect failed", count=3)
    assert child.secret.encode() not in capture.take()


def test_a_parent_with_a_short_secret_accepts_no_encrypted_link(start):
    root = start(secret=SHORT)
    with linked_by_openssl(root, SHORT) as child:
        root.wait_log("at least 16 characters; give all servers a longer", msg="link refused")
        assert child.stdout.read() == b""


@pytest.mark.long
def test_a_silent_parent_receives_no_secret_and_the_next_parent_is_tried(start, machines):
    silent, root = start.keep(Parent()), start()
    address = relay_to(start, silent).address
    child = start(connect=[address, relay_to(start, root).address], secret=root.secret)
    peer = silent.accept_raw()
    why = failure_of(child)
    assert "did not answer the TLS handshake" in why and "check that it is running" in why and f"plaintext://{address}" in why
    child.wait_log("kind=herald", msg="link up")
    peer.sock.settimeout(Deadline().left())
    received = peer.sock.makefile("rb").read()
    assert received.startswith(b"\x16\x03") and root.secret.encode() not in received


@pytest.mark.parametrize("response", [b"", b'{"command":"INVALID_MESSAGE","info":"not JSON"}\n'], ids=["closes", "refuses"])
def test_a_third_party_parent_is_never_retried_in_plaintext(start, machines, response):
    foreign = start.keep(Parent())
    address = relay_to(start, foreign).address
    child = start(connect=address, announce_interval="200ms")
    for _ in range(3):  # A child changes its AUTHENTICATE after two refusals.
        peer = foreign.accept_raw()
        peer.sock.settimeout(Deadline().left())
        assert peer.sock.recv(65536).startswith(b"\x16\x03")
        peer.sock.sendall(response)
        peer.close()
    assert f"set connect = plaintext://{address}" in failure_of(child)


@pytest.mark.long
def test_a_parent_without_encryption_receives_no_secret_until_plaintext_is_chosen(start, machines):
    foreign, secret = start.keep(Parent()), new_secret()
    address = relay_to(start, foreign).address
    child = start(connect=address, secret=secret)
    for _ in range(3):
        peer = foreign.accept_raw()
        peer.sock.settimeout(Deadline().left())
        peer.sock.sendall(b'{"command":"INVALID_MESSAGE","info":"not JSON"}\n')
        received = peer.sock.makefile("rb").read()
        assert received.startswith(b"\x16\x03") and secret.encode() not in received
    assert f"plaintext://{address}" in failure_of(child)

    trusted = start.keep(Parent())
    start(connect=f"plaintext://{relay_to(start, trusted).address}", secret=secret)
    trusted.accept(secret)


def test_a_parent_accepts_a_remote_plaintext_link_only_with_the_option_plaintext(start, machines):
    root = start_on(start, machines[0])
    child = start(connect=f"plaintext://{address_of(root)}", secret=root.secret)
    root.wait_log("requires encrypted links; upgrade the child .* plaintext = yes", msg="link refused")
    child.wait_log(msg="link refused")
    assert root.links() == 0


@pytest.mark.parametrize("source, is_accepted", [("192.0.2.7", False), ("127.0.0.1", True)])
def test_a_local_proxy_does_not_make_a_remote_plaintext_link_local(start, source, is_accepted):
    root = start(proxy_from="127.0.0.2")
    child = start.keep(Peer(root.connect(source="127.0.0.2")))
    child.sock.sendall(f"PROXY TCP4 {source} 127.0.0.1 50000 3780\r\n".encode())
    child.send({"command": "AUTHENTICATE", "secret": root.secret})
    assert json.loads(child.receive_line())["command"] == ("SERVER_ANNOUNCE" if is_accepted else "INVALID_MESSAGE")


def test_a_parent_without_certificates_sends_no_plaintext_after_a_damaged_record(start):
    """The peer uses the key of a link, but logs in as a client. Messages could be waiting for it."""
    root = start()
    line = start.keep(Line(root))
    with linked_by_openssl(line, root.secret, {"command": "LOGIN", "username": "anonymous"}) as peer:
        assert json.loads(peer.stdout.readline())["command"] == "LOGIN_SUCCESS"
        line.hold()
        line.ends[0][1].sendall(DAMAGED_RECORD)
        assert eventually(lambda: line.held_bytes, "the server responds").startswith(b"\x17\x03\x03")


def test_two_servers_that_name_each_other_keep_one_encrypted_link(start, machines):
    secret = new_secret()
    servers = [start(under=machine.under, listen=f"{machine.address}:3780", tls="auto", secret=secret,
                     connect=f"{other.address}:3780") for machine, other in (machines, machines[::-1])]
    for server in servers:
        server.wait_log(msg="server discovered")
        server.wait_links(1)


def test_the_command_line_of_the_course_links_to_a_third_party_server(start, machines, tmp_path):
    foreign = start.keep(Parent())
    port = relay_to(start, foreign).address.split(":")[1]
    child = start.add(Server(tmp_path, "--open", "--plaintext", "-lh", HOME, "-lp", 0, "-rh", HOME, "-rp", port, "-s", "abc",
                             plain=True, data=tmp_path / "data"))
    foreign.accept("abc").announce()
    child.wait_log("kind=plain", msg="link up")


def test_a_reload_changes_the_key_and_closes_a_plaintext_link_that_is_no_longer_allowed(start, machines, tmp_path):
    files = tmp_path / "root.conf", tmp_path / "child.conf"
    old, new = new_secret(), new_secret()
    files[0].write_text(f"secret = {old}\n")
    root = start("-c", files[0], secret=None)
    line = relay_to(start, root)
    files[1].write_text(f"secret = {old}\nconnect = plaintext://{line.address}\n")
    child = start("-c", files[1], secret=None)
    child.wait_log(msg="link up")
    child.reconfigure(files[1], f"secret = {old}\nconnect = {line.address}\n")
    child.wait_log("no longer allows this plaintext link", msg="link down")
    child.wait_log(msg="link up", count=2)
    root.reconfigure(files[0], f"secret = {new}\n")
    assert child.links() == 1
    line.cut()
    child.wait_log("another server secret", msg="connect failed")
    child.reconfigure(files[1], f"secret = {new}\nconnect = {line.address}\n")
    child.wait_log(msg="link up", count=3)


def test_a_handshake_that_began_with_the_old_secret_does_not_carry_the_new_one(start, machines, tmp_path):
    root, file = start(), tmp_path / "herald.conf"
    line = relay_to(start, root)
    line.hold()
    file.write_text(f"secret = {root.secret}\nconnect = {line.address}\n")
    child = start("-c", file, secret=None)
    eventually(lambda: line.first_bytes, "the ClientHello arrives")
    child.reconfigure(file, f"secret = {new_secret()}\nconnect = {line.address}\n")
    line.flows.set()
    child.wait_log("another server secret", msg="connect failed")
    assert child.count_log(msg="the server secret is wrong") == 0  # That would be the response to AUTHENTICATE.


@contextlib.contextmanager
def linked_by_openssl(server, secret, first=None):
    """Links as docs/reference/server-protocol.md describes it, without Herald's code. Yields the process of s_client."""
    options = f"pass:{secret}", "salt:herald-link-salt", "iter:2", "memcost:19456", "lanes:1"
    key = openssl("kdf", "-keylen", "32", *(word for one in options for word in ("-kdfopt", one)), "ARGON2ID").stdout
    command = ["openssl", "s_client", "-quiet", "-connect", server.address, "-ciphersuites", "TLS_AES_128_GCM_SHA256",
               "-psk_identity", "herald-link-1", "-psk", key.strip().replace(":", "")]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, bufsize=0) as child:
        try:
            child.stdin.write(json.dumps(first or {"command": "AUTHENTICATE", "secret": secret}).encode() + b"\n")
            yield child
        finally:
            child.kill()


def test_another_implementation_can_derive_the_key(start):
    root = start(secret=SHORT + "!")
    with linked_by_openssl(root, root.secret) as child:
        assert json.loads(child.stdout.readline())["command"] == "SERVER_ANNOUNCE"


@pytest.mark.parametrize("words, remedy", [
    (["--connect", "parent.example:1"], "write plaintext:// before"),
    (["--connect", "127.0.0.1:1,192.0.2.1:1", "--plaintext"], "write plaintext:// before"),
    (["--connect", "[::ffff:192.0.2.1]:1"], "write plaintext:// before"),
    (["-rh", "192.0.2.1"], "add --plaintext"),
    (["-rh", "192.0.2.1", "-c", "FILE"], "add --plaintext"),
    (["-rh", "192.0.2.1", "--plaintext"], None),
    (["--connect", "plaintext://parent.example:1,localhost:1,LOCALHOST:1,[::1]:1,[::ffff:127.0.0.1]:1"], None),
])
def test_check_refuses_a_short_secret_only_for_an_encrypted_link(tmp_path, words, remedy):
    file = tmp_path / "herald.conf"
    file.write_text("plaintext = yes\n")
    words = [file if word == "FILE" else word for word in words]
    done = run("--check", *words, data=tmp_path / "data", secret=SHORT)
    assert done.returncode == (2 if remedy else 0), done.stderr
    if remedy:
        assert "at least 16 characters" in done.stderr and remedy in done.stderr
        assert run("--check", *words, data=tmp_path / "data", secret=SHORT + "!").returncode == 0


def test_the_printed_configuration_keeps_the_choice_of_plaintext(tmp_path):
    done = run("--print-config", connect="plaintext://[2001:db8::1]:1,parent.example:2", data=tmp_path, secret=new_secret())
    assert "connect = plaintext://[2001:db8::1]:1\nconnect = parent.example:2\n" in done.stdout

"""Beyond loopback, libherald and `herald` use TLS on the stream port unless the caller chooses plaintext."""

import contextlib
import socket
import subprocess

import pytest
from herald_harness import Fake, Library, make_certificate, needs, new_name, new_secret
from herald_harness.apart import apart
from herald_harness.command import DONE, UNREACHABLE, USAGE, Command, herald_run

pytestmark = pytest.mark.open
REMOTE = "10.9.8.7"  # exists only in the test's own network namespace
ON, FIRST_USE, REMOTE_FIRST_USE, OFF = 1, 2, 3, 4
HANDSHAKE = 0x16
NOT_JSON = {"command": "INVALID_MESSAGE", "info": "not JSON"}


@pytest.fixture
def isolated(tmp_path):
    """Runs a function in a network namespace that has the address REMOTE."""
    hosts = tmp_path / "hosts"
    hosts.write_text(f"127.0.0.1 localhost near.test\n{REMOTE} localhost.test\n")

    def run(body):
        def prepared():
            subprocess.run([needs.program("ip"), "address", "add", f"{REMOTE}/32", "dev", "lo"], check=True)
            body()
        apart(tmp_path, prepared, over={"/etc/hosts": hosts})
    return run


def refuse_handshake(server, password):
    """Acts as a server without TLS, and checks that it receives only the start of a handshake."""
    visitor = server.accept()
    visitor.sock.settimeout(10)
    received = visitor.sock.recv(65536)
    visitor.send(NOT_JSON)
    with contextlib.suppress(ConnectionError):
        while more := visitor.sock.recv(65536):
            received += more
    assert received[0] == HANDSHAKE and password.encode() not in received


def test_the_connected_address_decides_about_tls(start, isolated):
    @isolated
    def _():
        server, password = start.keep(Fake(host="0.0.0.0")), new_secret()
        for host in ("127.0.0.1", "127.0.0.2", "near.test", "[::ffff:127.0.0.1]"):
            start.keep(Library(f"{host}:{server.port}", user="ann", secret=password, once=1))
            server.accept().expect("LOGIN", secret=password)
        for host in (REMOTE, "localhost.test", f"[::ffff:{REMOTE}]"):
            session = start.keep(Library(f"{host}:{server.port}", user="ann", secret=password, once=1))
            refuse_handshake(server, password)
            text = session.ends(UNREACHABLE)["text"]
            assert "does not offer TLS" in text and text.endswith("HERALD_TLS_OFF")
        start.keep(Library(f"{REMOTE}:{server.port}", user="ann", secret=password, tls=OFF))
        server.accept().expect("LOGIN", secret=password)


@pytest.mark.parametrize("response, cause", [
    (b"HTTP/1.1 400 Bad Request\r\n\r\n", "this is an HTTP port; the message stream uses another port"),
    (bytes([HANDSHAKE]), "closed the connection during the TLS handshake"),
], ids=["HTTP", "TLS"])
def test_plaintext_is_not_advised_where_it_cannot_help(start, isolated, response, cause):
    @isolated
    def _():
        server = start.keep(Fake(host=REMOTE))
        session = start.keep(Library(f"{REMOTE}:{server.port}", once=1))
        visitor = server.accept().sock
        visitor.settimeout(10)
        visitor.recv(65536)
        visitor.sendall(response)
        visitor.shutdown(socket.SHUT_WR)
        assert session.ends(UNREACHABLE)["text"].endswith(cause)


def test_a_redirect_from_loopback_to_another_machine_uses_tls(start, isolated):
    @isolated
    def _():
        near, far, password = start.keep(Fake()), start.keep(Fake(host=REMOTE)), new_secret()
        session = start.keep(Library(near, user="ann", secret=password))
        near.accept().lets_in().say("REDIRECT", hostname=REMOTE, port=far.port)
        refuse_handshake(far, password)
        assert "HERALD_TLS_OFF" in session.expect("LOST", skip=True)["text"]
        near.accept().lets_in()


@pytest.mark.parametrize("line", ["REDIRECT", "HERALD"])
def test_a_server_that_a_local_one_names_is_trusted_on_first_use(start, isolated, line):
    """The local server has shown no key, so its cluster's other nodes cannot be held to one."""
    @isolated
    def _():
        near, far = start.keep(Fake()), start(listen="0.0.0.0:0", tls="auto")
        address = f"{REMOTE}:{far.port}"
        session = start.keep(Library(near, tls=REMOTE_FIRST_USE))
        fields = {"REDIRECT": {"hostname": REMOTE, "port": far.port},
                  "HERALD": {"version": 1, "id": "near", "next": 1, "others": address}}
        visitor = near.accept().lets_in()
        visitor.say(line, **fields[line])
        visitor.broadcast({"n": 1})
        session.expect("ACTIVITY" if line == "HERALD" else "REDIRECTED", skip=True)
        near.close()
        session.expect("MET", skip=True, server=address)
        session.logged_in(server=address)


def test_the_default_verifies_a_remote_server(start, isolated, tmp_path):
    @isolated
    def _():
        certificate, key = make_certificate(tmp_path, names=f"IP:{REMOTE}")
        server = start(listen="0.0.0.0:0", tls="file", tls_certificate=certificate, tls_key=key)
        address = f"{REMOTE}:{server.port}"
        text = start.keep(Library(address, once=1)).ends(UNREACHABLE)["text"]
        assert "untrusted certificate" in text and "HERALD_TLS_OFF" not in text
        start.keep(Library(address, ca=certificate)).logged_in()
        fingerprint = start.keep(Library(address, tls=REMOTE_FIRST_USE)).expect("MET", server=address)["text"]
        start.keep(Library(address, know=fingerprint)).logged_in()


@pytest.mark.parametrize("tls", [ON, FIRST_USE])
def test_explicit_tls_also_applies_to_loopback(start, tls):
    server, password = start.keep(Fake()), new_secret()
    session = start.keep(Library(server, user="ann", secret=password, once=1, tls=tls))
    refuse_handshake(server, password)
    assert session.ends(UNREACHABLE)["text"].endswith("the server does not offer TLS")


def test_the_command_pins_the_key_of_a_remote_server(start, isolated, home):
    @isolated
    def _():
        server = start(listen="0.0.0.0:0", tls="auto")
        words = ("post", "hello", "--server", f"{REMOTE}:{server.port}")
        first, second = herald_run(home, *words), herald_run(home, *words)
        assert first.returncode == DONE and "trusting its key SHA256:" in first.stderr, first.stderr
        assert (second.returncode, second.stderr) == (DONE, "")
        known = home / ".config" / "herald" / "known_servers"
        known.write_text(f"{REMOTE}:{server.port} SHA256:{'A' * 43}=\n")
        changed = herald_run(home, *words)
        assert changed.returncode == UNREACHABLE and f"remove its line from {known}" in changed.stderr


def test_the_command_needs_plaintext_for_a_remote_server_without_tls(start, isolated, home):
    @isolated
    def _():
        fake, password = start.keep(Fake(host=REMOTE)), new_secret()
        command = start.keep(Command(home, "login", "ann", "--password", password, "--server", f"{REMOTE}:{fake.port}"))
        refuse_handshake(fake, password)
        command.expect_exit(UNREACHABLE)
        server = start(listen="0.0.0.0:0", plaintext=True)
        words = ("register", new_name(), "--password", password, "--server", f"{REMOTE}:{server.port}")
        done = herald_run(home, *words)
        assert done.returncode == UNREACHABLE
        assert done.stderr == (f"herald: cannot connect to {REMOTE}:{server.port}: the server does not offer TLS; "
                               "to send passwords and messages unencrypted, use --plaintext\n")
        assert herald_run(home, *words, "--plaintext").returncode == DONE


@pytest.mark.parametrize("other", [["--tls"], ["--ca", "ca.pem"], ["--tls-fingerprint", f"SHA256:{'A' * 43}="]])
def test_plaintext_excludes_the_options_for_tls(home, other):
    done = herald_run(home, "post", "hello", "--server", "127.0.0.1:1", "--plaintext", *other)
    assert done.returncode == USAGE and "--plaintext" in done.stderr and "cannot be combined" in done.stderr

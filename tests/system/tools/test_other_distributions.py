"""Programs with Debian's libraries find the CAs and the character encodings on other distributions.

A mount namespace imitates each distribution's files."""

import contextlib
import shutil
import subprocess

import pytest
from herald_harness import Http, eventually, make_certificate, needs
from herald_harness.command import Command, herald, herald_run, url
from herald_harness.http import admin
from herald_harness.mail_server import MailServer
from herald_harness.outgoing_webhooks import Site
from herald_harness.receiver import Receiver
from herald_harness.server import ROOT, binary
from herald_harness.veil import openssl

pytestmark = [pytest.mark.open, needs.mark(needs.namespaces, "user")]

REMOTE = "mail.localhost"  # libcurl resolves this name to loopback, but Herald verifies its certificate.
FEDORA = "pki/ca-trust/extracted/pem/tls-ca-bundle.pem"
NO_VARIABLES = {"SSL_CERT_FILE": "", "SSL_CERT_DIR": ""}


def with_mounts(script, *arguments):
    """Returns a command that runs the script in a mount namespace, and then runs its further arguments."""
    return ["unshare", "--map-root-user", "--mount", "sh", "-ec", f'{script}; shift {len(arguments)}; exec "$@"', "sh",
            *map(str, arguments)]


# --- CAs ------------------------------------------------------------------------------------------------------------------


class Machine:
    """A machine with an empty /etc and without /usr/lib/ssl, and the TLS servers that its programs connect to."""

    def __init__(self, start, folder):
        self.start, self.folder, self.etc = start, folder, folder / "etc"
        self.etc.mkdir()
        self.under = with_mounts('[ ! -d /usr/lib/ssl ] || mount -t tmpfs tmpfs /usr/lib/ssl; mount --bind "$1" /etc', self.etc)
        self.smtp = start.keep(MailServer(folder, names=f"DNS:{REMOTE}"))
        self.receiver = start.keep(Receiver(tls=folder))
        certificate, key = make_certificate(folder)
        self.server = start(tls="file", tls_certificate=certificate, tls_key=key)
        self.certificates = [self.smtp.certificate, self.receiver.certificate, certificate]

    def install_file(self, name):
        (self.etc / name).parent.mkdir(parents=True, exist_ok=True)
        (self.etc / name).write_text("".join(one.read_text() for one in self.certificates))

    def install_directory(self, name):
        (self.etc / name).mkdir(parents=True)
        for one in self.certificates:
            shutil.copy(one, self.etc / name)
        assert openssl("rehash", self.etc / name).returncode == 0

    def send(self, variables):
        """Makes a new server send an e-mail and a webhook. Returns its site, and the response to the e-mail's request."""
        site = Site(self.start(under=self.under, env=NO_VARIABLES | variables, **self.smtp.options(REMOTE, smtp_ca=None)))
        site.add("hook", self.receiver.url(), to="team")
        site.post("first")
        with Http(site.server) as http:
            return site, http.request("POST", "/v1/mail/test", {"to": "ann@example.org"}, token=site.token)

    def pinned(self, variables):
        """Returns the protocols on which herald trusts the server only on first use."""
        commands = {"http": ["user", "list", "--server", f"https://127.0.0.1:{self.server.http_port}"],
                    "tcp": ["register", "erin", "--save", "--tls", "--server", f"127.0.0.1:{self.server.port}"]}
        token, found = admin(self.server), []
        for protocol, words in commands.items():
            (home := self.folder / protocol).mkdir()
            done = herald_run(home, *words, under=self.under, HERALD_TOKEN=token if protocol == "http" else None,
                              **NO_VARIABLES | variables)
            assert done.returncode == 0, done.stderr
            found += [protocol] * ("SHA256:" in done.stderr)
        return found


@pytest.fixture
def machine(start, tmp_path):
    return Machine(start, tmp_path)


@pytest.mark.parametrize("file, directory, variables", [
    pytest.param(FEDORA, None, {}, id="fedora"),
    pytest.param("ssl/ca-bundle.pem", None, {}, id="opensuse"),
    pytest.param("ssl/certs/ca-certificates.crt", None, {}, id="arch"),
    pytest.param(None, "own", {"SSL_CERT_DIR": "/etc/own"}, id="SSL_CERT_DIR"),
    pytest.param("own.pem", None, {"SSL_CERT_FILE": "/etc/own.pem"}, id="SSL_CERT_FILE", marks=pytest.mark.long),
    pytest.param(FEDORA, None, {"SSL_CERT_FILE": "/missing"}, id="missing-SSL_CERT_FILE", marks=pytest.mark.long),
    pytest.param("pki/tls/certs/ca-bundle.crt", None, {}, id="older-rhel", marks=pytest.mark.long),
    pytest.param(None, "ssl/certs", {}, id="only-a-directory", marks=pytest.mark.long),
])
def test_every_tls_client_trusts_the_cas_of_the_system(machine, file, directory, variables):
    if file:
        machine.install_file(file)
    else:
        machine.install_directory(directory)
    _, response = machine.send(variables)
    assert response.status == 204, response.json
    machine.receiver.wait()
    assert machine.pinned(variables) == []


def test_ssl_cert_file_replaces_the_file_of_the_system(machine, tmp_path):
    machine.install_file(FEDORA)
    variables = {"SSL_CERT_FILE": str(make_certificate(tmp_path, "other")[0])}
    site, response = machine.send(variables)
    assert "set smtp_ca for a private CA" in response.json["detail"] and not machine.smtp.received
    site.await_error("hook", "the receiver's certificate is not trusted, has expired, or is for another host name")
    assert machine.pinned(variables) == ["http", "tcp"]


@pytest.mark.parametrize("variables, error", [
    pytest.param({}, "this server has no file of trusted CAs; install ca-certificates, or set SSL_CERT_FILE", id="none"),
    pytest.param({"SSL_CERT_FILE": __file__}, "this server's file of trusted CAs is invalid; set SSL_CERT_FILE to a PEM file",
                 id="invalid", marks=pytest.mark.long),
])
def test_without_cas_nothing_is_sent_and_the_errors_name_the_remedy(machine, variables, error):
    site, response = machine.send(variables)
    assert "install ca-certificates" in response.json["detail"] and not machine.smtp.received
    site.await_error("hook", error)
    assert machine.receiver.requests == []


# --- character encodings --------------------------------------------------------------------------------------------------


@pytest.fixture
def bundled(tmp_path):
    """A command that runs a program with copies of its libraries, on a machine without Debian's converters."""
    converters, lib = needs.file("/usr/lib/*/gconv", "libc6"), tmp_path / "any folder"
    subprocess.run([ROOT / "packaging/copy-libraries", lib, binary(), herald()], check=True)
    # LeakSanitizer does not recognize a loader that is run as a program, and would report the loader's own memory.
    return [*with_mounts('mount -t tmpfs tmpfs "$1"', converters), "env", "LSAN_OPTIONS=detect_leaks=0",
            str(lib / "ld.so"), "--library-path", str(lib)]


def test_copied_libraries_read_other_encodings_in_the_command_and_the_confined_server(start, bundled, home, tmp_path):
    server = start(under=bundled, confine="yes")
    token = admin(server)
    # The converter for EUC-JP loads a further library.
    for encoding, name, named in ("windows-1252", "Zoë Š", True), ("utf-16", "Zoë Š", False), ("euc-jp", "山田", True):
        (file := tmp_path / "users.csv").write_bytes(f"login,name\nzoe,{name}\n".encode(encoding))
        done = herald_run(home, "user", "import", file, "--dry-run", *["--encoding", encoding] * named, "--server", url(server),
                          under=bundled, HERALD_TOKEN=token)
        assert done.returncode == 0 and name in done.stdout + done.stderr, done.stderr
        with Http(server) as http:
            response = http.request("POST", "/v1/import?preview=true" + f"&encoding={encoding}" * named, file.read_bytes(),
                                    token=token)
        assert response.status == 200 and name in response.body.decode(), response.body


@pytest.mark.parametrize("own", [None, "/opt/converters"])
def test_the_command_of_a_mirror_does_not_inherit_the_path_of_the_converters(start, home, tmp_path, own):
    server, seen = start(), tmp_path / "seen"
    words = ["mirror", tmp_path / "mirror", "--exec", f'echo "${{GCONV_PATH-None}}" >{seen}', "--server", url(server)]
    with contextlib.closing(Command(home, *words, HERALD_TOKEN=admin(server), GCONV_PATH=own)):
        assert eventually(lambda: seen.exists() and seen.read_text(), "the command runs") == f"{own}\n"

"""The server loads a renewed certificate without a signal, and lists a certificate that needs attention as a problem."""

import os
import signal
import ssl
import subprocess
from contextlib import closing
from datetime import datetime, timedelta, timezone

import pytest
from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec
from herald_harness import Http, Veil, admin, eventually, needs, trusting
from herald_harness.directory import OPTIONS, Ldap

pytestmark = pytest.mark.open
PROBLEM, RESOLVED = "level=warn.* problem=certificate", "problem resolved.* problem=certificate"
DAY = timedelta(days=1)


class Pair:
    """A self-signed certificate and its key. The files of all pairs have the same sizes."""

    def __init__(self, age=DAY, left=89 * DAY):
        key, now = ec.generate_private_key(ec.SECP256R1()), datetime.now(timezone.utc).replace(microsecond=0)
        name = x509.Name.from_rfc4514_string("CN=localhost")
        self.expires = now + left
        signed = x509.CertificateBuilder(name, name, key.public_key(), 1, now - age, self.expires).sign(key, hashes.SHA256())
        self.der = signed.public_bytes(serialization.Encoding.DER)
        self.chain = signed.public_bytes(serialization.Encoding.PEM).ljust(1000, b"\n")
        self.key = key.private_bytes(serialization.Encoding.PEM, serialization.PrivateFormat.PKCS8, serialization.NoEncryption())

    def write(self, folder, chain="chain.pem", key="key.pem"):
        folder.mkdir(exist_ok=True)
        (folder / key).touch(0o600)
        (folder / chain).write_bytes(self.chain)
        (folder / key).write_bytes(self.key)
        return self


def serve(start, folder, **options):
    return start(tls="file", tls_certificate=folder / "chain.pem", tls_key=folder / "key.pem", **options)


def presented(server):
    with closing(Veil(server.connect())) as connection:
        return connection.getpeercert(binary_form=True)


def is_listed(server, token):
    with Http(server) as http:
        return "certificate" in [problem["name"] for problem in http.get("/v1/status", token=token).json["problems"]]


def wait_for(server, pair):
    eventually(lambda: presented(server) == pair.der, "the server presents the new certificate")


def link(path, target):
    """Creates or replaces a symbolic link atomically."""
    path.with_suffix(".new").symlink_to(target)
    path.with_suffix(".new").replace(path)


def like_certbot(folder, pair, number):
    pair.write(folder / "archive", f"chain{number}.pem", f"key{number}.pem")
    for name in "key", "chain":
        link(folder / f"{name}.pem", f"archive/{name}{number}.pem")


def like_kubernetes(folder, pair, number):
    pair.write(folder / f"..{number}")
    link(folder / "..data", f"..{number}")
    for name in ("key.pem", "chain.pem") if number == 1 else ():
        link(folder / name, f"..data/{name}")


def in_place_with_the_same_size_and_time(folder, pair, _):
    pair.write(folder)
    for name in "key.pem", "chain.pem":
        os.utime(folder / name, (1e9, 1e9))


@pytest.mark.parametrize("install", [like_certbot, pytest.param(like_kubernetes, marks=pytest.mark.long),
                                     in_place_with_the_same_size_and_time])
def test_a_renewal_reaches_every_protocol_and_keeps_connections_open(start, tmp_path, install):
    install(tmp_path, Pair(), 1)
    server = serve(start, tmp_path, **OPTIONS)
    client, ldap = server.client(veil={}).login(), start.keep(Ldap(server, tls=trusting()))
    http = start.keep(Http(server, tls=trusting()))
    install(tmp_path, renewed := Pair(left=90 * DAY), 2)
    wait_for(server, renewed)
    for connection in start.keep(Http(server, tls=trusting())), start.keep(Ldap(server, tls=trusting())):
        assert connection.sock.getpeercert(binary_form=True) == renewed.der
    client.proves_to_stay()
    assert ldap.who_am_i() == ""
    server.wait_log(msg="TLS certificate", count=2)
    metrics = http.get("/metrics").body.decode().splitlines()
    assert f"herald_tls_certificate_expiry_time_seconds {renewed.expires.timestamp():.0f}" in metrics
    assert server.count_log(PROBLEM) == 0


DAMAGES = {
    "does not match": lambda folder: (folder / "chain.pem").write_bytes(Pair().chain),
    "contains no certificate": lambda folder: (folder / "chain.pem").write_bytes(Pair().chain[:200]),
    "cannot be read": lambda folder: (folder / "chain.pem").write_bytes(Pair().write(folder).chain + Pair().chain[:200]),
    "does not exist": lambda folder: (folder / "key.pem").unlink(),
    "chmod 600": lambda folder: ((folder / "key.pem").chmod(0o644), Pair().write(folder)),
    "expired at": lambda folder: Pair(age=2 * DAY, left=-DAY).write(folder),
}


@pytest.mark.long
def test_files_that_stay_unusable_are_a_problem_until_they_are_repaired(start, tmp_path):
    cases = [(cause, folder := tmp_path / str(at), Pair().write(folder), serve(start, folder))
             for at, cause in enumerate(DAMAGES)]
    for cause, folder, _, _ in cases:
        DAMAGES[cause](folder)
    for cause, folder, old, server in cases:
        assert cause in server.wait_log(PROBLEM).fields["why"]
        assert presented(server) == old.der
    for cause, folder, old, server in cases:
        if cause == "chmod 600":
            (folder / "key.pem").chmod(0o600)
        else:
            (old if cause == "does not match" else Pair()).write(folder)
    for cause, folder, _, server in cases:
        server.wait_log(RESOLVED)
        assert presented(server) == ssl.PEM_cert_to_DER_cert((folder / "chain.pem").read_text())
        assert server.count_log(PROBLEM) == 1, cause


@pytest.mark.long
def test_a_certificate_that_is_not_valid_yet_is_loaded_when_its_time_comes(start, tmp_path):
    Pair().write(tmp_path)
    server = serve(start, tmp_path)
    wait_for(server, Pair(age=timedelta(seconds=-3)).write(tmp_path))


def test_whether_a_certificate_expires_soon_depends_on_its_lifetime(start, tmp_path):
    Pair().write(tmp_path)
    server = serve(start, tmp_path)
    token = admin(server)
    for lifetime, left, soon in (6, 0.5, True), (6, 2, False), (90, 13, True), (90, 25, False), (398, 29, True), (398, 31, False):
        mark = server.log_length()
        Pair((lifetime - left) * DAY, left * DAY).write(tmp_path)
        server.signal(signal.SIGHUP)
        server.wait_log(PROBLEM if soon else RESOLVED, after=mark)
        assert is_listed(server, token) == soon


@pytest.mark.long
def test_a_certificate_that_expires_in_use_is_a_problem_until_it_is_renewed(start, tmp_path):
    Pair(left=timedelta(seconds=8)).write(tmp_path)
    server = serve(start, tmp_path)
    assert " expires at " in server.wait_log(PROBLEM).fields["why"]
    assert " expired at " in server.wait_log(PROBLEM, count=2, seconds=30).fields["why"]
    wait_for(server, Pair().write(tmp_path))
    server.wait_log(RESOLVED)
    assert server.count_log(PROBLEM) == 2


def test_the_remedy_for_an_expiring_generated_certificate_keeps_the_fingerprint(start, tmp_path):
    data = tmp_path / "data"
    Pair(age=3640 * DAY, left=10 * DAY).write(data, "tls_certificate.pem", "tls_key.pem")
    server = start(data=data, tls="auto")
    assert "delete tls_certificate.pem in the data directory and reload" in server.wait_log(PROBLEM).fields["cure"]
    (data / "tls_certificate.pem").unlink()
    server.signal(signal.SIGHUP)
    server.wait_log(RESOLVED)
    assert len({server.wait_log(msg="TLS certificate", count=count).fields["fingerprint"] for count in (1, 2)}) == 1


@pytest.mark.long
def test_a_reload_changes_the_watched_paths_unless_tls_waits_for_a_restart(start, tmp_path):
    first, second, conf = tmp_path / "first", tmp_path / "second", tmp_path / "herald.conf"
    Pair().write(first)
    Pair().write(second)
    conf.write_text(f"tls = file\ntls_certificate = {first}/chain.pem\ntls_key = {first}/key.pem\n")
    server = start("-c", conf, tls=None)
    for count, text in enumerate([conf.read_text().replace(str(first), str(second)), "tls = off\n"], 1):
        conf.write_text(text)
        server.signal(signal.SIGHUP)
        server.wait_log(msg="configuration reloaded", count=count)
        wait_for(server, Pair().write(second))
    assert server.wait_log("problem=restart").fields["why"] == "the reload did not apply tls"


# While $MOUNT/hung exists, a read of a file in the directory $MOUNT creates $MOUNT/blocked and blocks.
HUNG_MOUNT = r"""
#define _GNU_SOURCE
#include <dlfcn.h>
#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

ssize_t read(int fd, void *bytes, size_t len) {
    const char *mount = getenv("MOUNT");
    char link[64], path[4096] = "", hung[4096], blocked[4096];
    snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
    if (mount && readlink(link, path, sizeof path - 1) > 0 && strncmp(path, mount, strlen(mount)) == 0) {
        snprintf(hung, sizeof hung, "%s/hung", mount);
        snprintf(blocked, sizeof blocked, "%s/blocked", mount);
        if (access(hung, F_OK) == 0) close(creat(blocked, 0600));
        while (access(hung, F_OK) == 0) poll(NULL, 0, 10);
    }
    return ((ssize_t(*)(int, void *, size_t))dlsym(RTLD_NEXT, "read"))(fd, bytes, len);
}
"""


@pytest.fixture
def hung(start, tmp_path):
    """Returns a server whose certificate thread is blocked, and the directory of its certificate."""
    library, mount, conf = tmp_path / "hung_mount.so", tmp_path / "mount", tmp_path / "herald.conf"
    compiler = needs.program("cc")
    subprocess.run([compiler, "-shared", "-fPIC", "-x", "c", "-o", library, "-"], input=HUNG_MOUNT, text=True, check=True)
    Pair().write(mount)
    conf.write_text(f"tls = file\ntls_certificate = {mount}/chain.pem\ntls_key = {mount}/key.pem\n")
    server = start("-c", conf, tls=None, env={"LD_PRELOAD": str(library), "MOUNT": str(mount),
                                              "ASAN_OPTIONS": os.environ.get("ASAN_OPTIONS", "") + ":verify_asan_link_order=0"})
    (mount / "hung").touch()
    eventually((mount / "blocked").exists, "the server reads the certificate")
    return server, mount


@pytest.mark.long
def test_a_hung_file_system_is_a_problem_until_it_responds(hung):
    server, mount = hung
    assert "does not respond" in server.wait_log(PROBLEM).fields["why"]
    renewed = Pair().write(mount)
    (mount / "hung").unlink()
    server.wait_log(RESOLVED)
    wait_for(server, renewed)


@pytest.mark.long
def test_a_hung_file_system_blocks_neither_a_reload_with_other_paths_nor_the_shutdown(hung, tmp_path):
    (server, mount), conf = hung, tmp_path / "herald.conf"
    moved = Pair().write(tmp_path / "local")
    conf.write_text(conf.read_text().replace(str(mount), str(tmp_path / "local")))
    server.signal(signal.SIGHUP)
    server.wait_log(msg="configuration reloaded")
    assert presented(server) == moved.der
    server.signal(signal.SIGTERM)
    assert server.wait_exit() == 0

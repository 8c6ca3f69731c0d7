"""A node that has no database yet passes liveness probes, serves nothing else, and stops when it is told to."""

import contextlib
import os
import signal
import socket
import ssl
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from types import SimpleNamespace

import pytest
from herald_harness import Deadline, Http, admin, eventually, make_certificate, trusting
from herald_harness.cluster import Cluster, ask, needs_etcd
from herald_harness.cluster_admin import recover
from herald_harness.command import herald_run
from herald_harness.freezer import threads
from herald_harness.replicas import stall_download

pytestmark = needs_etcd

RESPONDS = "serving only health checks until the database is available"


def early_port(node):
    """Returns a stand-in for the node with the HTTP port that it opens during startup."""
    port = int(node.wait_log(msg=RESPONDS).fields["address"].rsplit(":", 1)[1])
    return SimpleNamespace(host="127.0.0.1", http_port=port)


def request(server, method, path, tls=None, **more):
    with Http(server, tls=tls) as http:
        return http.request(method, path, **more)


def has_drained(node):
    """The hash threads are the last to end before the server waits for its cluster thread."""
    with contextlib.suppress(OSError):
        return "hash" not in threads(node).values()
    return False


def test_a_joining_node_is_live_but_not_ready_and_refuses_no_probe_when_it_becomes_ready(start, tmp_path):
    cluster = Cluster(start, tmp_path)
    first = cluster.found(tls="auto")
    token, trusted = admin(first), trusting(first.directory / "tls_certificate.pem")
    first.halt()
    node = cluster.join(tls="auto", http_request_timeout="60s", waits=False)
    early = early_port(node)
    assert request(early, "GET", "/health/live").json == {"status": "live"}
    assert request(early, "HEAD", "/health/live").status == 200
    for method, path, more in [("GET", "/health/ready", {}), ("GET", "/v1/identities", {"token": token}),
                               ("POST", "/v1/identities", {"body": {"login": "ann"}}), ("GET", "/", {})]:
        response = request(early, method, path, check=False, **more)
        assert response.status == 503 and response.header("retry-after") == "1"
        assert "the server is starting: connecting to the cluster" in response.json["detail"]
    for path in ("/v1/activities", "/v1/changes", "/health/ready"):  # EventSource never reconnects after an error status.
        response = request(early, "GET", path, check=False, headers={"Accept": "text/event-stream"})
        if path == "/health/ready":
            assert response.status == 503
        else:
            assert (response.status, response.header("content-type")) == (200, "text/event-stream")
            assert response.body.startswith(b"retry: ")
    with Http(early) as http:
        http.send("nonsense\r\n\r\n")
        assert http.answer().status in (400, 501)
    status = herald_run(tmp_path, "status", "--server", f"http://127.0.0.1:{early.http_port}")
    assert status.returncode == 1 and "the server is starting" in status.stdout
    assert "still starting" in herald_run(tmp_path, "status", "--data", node.directory).stderr
    assert not (node.directory / "tls_certificate.pem").exists()
    node.signal(signal.SIGHUP)

    def probe():
        while not ready.is_set():
            assert ask(early, "GET", "/health/live")[0] == 200

    ready = threading.Event()
    with ThreadPoolExecutor() as pool, Http(early) as silent:
        # The TLS client waits until the node has the cluster's certificate, which is the only one that it trusts.
        probes = [pool.submit(probe), pool.submit(request, early, "GET", "/health/live", trusted)]
        try:
            first.signal(signal.SIGCONT)
            node.await_listening()
            cluster.await_ready()
        finally:
            ready.set()
        assert probes[0].result() is None and probes[1].result().status == 200
        assert silent.get("/health/live").status == 200
    progress = node.wait_log(msg="snapshot download progress").fields
    assert 0 < int(progress["received_bytes"]) <= int(progress["total_bytes"])
    node.wait_log("reload")


@pytest.mark.long
def test_a_server_that_is_not_joining_keeps_its_port_closed_for_five_seconds(start, tmp_path):
    """A proxy tries its next server after a refused connection, but it passes a 503 on to the client."""
    cluster = Cluster(start, tmp_path)
    cluster.found()
    cluster.kill(0)
    os.mkfifo(tmp_path / "input")
    began = time.monotonic()
    # The startup stalls while it reads a token from standard input.
    node = cluster.back(0, join_file="-", under=["sh", "-c", 'exec "$@" <>"$0"', str(tmp_path / "input")], waits=False)
    early = early_port(node)
    assert time.monotonic() - began >= 4.9
    assert request(early, "GET", "/health/live").status == 200


@pytest.mark.long
def test_a_node_stops_during_its_first_download_and_joins_at_its_next_start(start, tmp_path):
    cluster = Cluster(start, tmp_path)
    assert ask(cluster.found(), "POST", "/v1/identities", {"login": "ann"})[0] == 201
    with stall_download(tmp_path / "member1") as pipe:
        node = cluster.join(tls="auto", waits=False)
        early = early_port(node)
        eventually(lambda: pipe.read(1), "the download has begun")
        trusted = trusting(eventually(lambda: next(node.directory.glob("tls_certificate.pem"), None), "it has a certificate"))
        assert request(early, "GET", "/health/live", trusted).status == 200
        assert "snapshot" in request(early, "GET", "/health/ready", trusted).json["detail"]
        node.stop()
    assert node.count_log(msg="stopped before the startup was complete")
    os.unlink(node.directory / "cluster" / "image.taken")
    assert ask(cluster.back(1), "GET", "/v1/identities?login=ann")[0] == 200


@pytest.mark.long
def test_a_slow_startup_is_shown_to_systemd_and_works_behind_a_proxy(start, tmp_path):
    cluster = Cluster(start, tmp_path)
    cluster.found()
    certificate, key = make_certificate(tmp_path)
    manager = start.keep(socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM))
    manager.bind(str(tmp_path / "notify"))
    manager.settimeout(Deadline(30).seconds)
    cluster.members[0].halt()
    node = cluster.join(tls="file", tls_certificate=certificate, tls_key=key, proxy_from="127.0.0.1", waits=False,
                        env={"NOTIFY_SOCKET": str(tmp_path / "notify")})
    early = early_port(node)

    def through_proxy(path):
        with Http(early) as http:
            http.send("PROXY TCP4 192.0.2.7 127.0.0.1 40000 443\r\n")
            http.sock = ssl.create_default_context(cafile=certificate).wrap_socket(http.sock, server_hostname="localhost")
            return http.get(path).status
    assert (through_proxy("/health/live"), through_proxy("/health/ready")) == (200, 503)
    assert manager.recv(4096) == b"STATUS=starting: connecting to the cluster"
    assert node.wait_log(msg="still starting").fields["step"] == "connecting to the cluster"
    cluster.members[0].signal(signal.SIGCONT)
    eventually(lambda: manager.recv(4096) == b"READY=1", "the startup is complete")
    assert manager.recv(4096) == b"STATUS="
    eventually(lambda: through_proxy("/health/ready") == 200, "the node is ready")


@pytest.mark.long
def test_a_node_that_returns_after_a_recovery_is_live_and_stops_during_its_download(cluster):
    first = cluster.members[0]
    token = admin(first)
    for number in range(50):  # The snapshot must have several pieces of 1 MiB.
        assert request(first, "PUT", f"/v1/settings/filler{number}", body=b"x" * 65536, token=token).status == 201
    cluster.await_same()
    cluster.kill(1)
    cluster.kill(2)
    recover(cluster, 0)
    first.halt()  # The node deletes an old snapshot when it starts, so the pipe is created afterwards.
    node = cluster.back(1)
    with stall_download(node.directory) as pipe:
        first.signal(signal.SIGCONT)
        eventually(lambda: pipe.read(1), "the download has begun", 60)
        assert (ask(node, "GET", "/health/live")[0], ask(node, "GET", "/health/ready")[0]) == (200, 503)
        node.signal(signal.SIGTERM)
        eventually(lambda: has_drained(node), "the node has drained")
        os.set_blocking(pipe.fileno(), True)
        pipe.read()
    assert node.wait_exit() == 0
    assert node.count_log('cannot get a database snapshot.*this server is stopping')

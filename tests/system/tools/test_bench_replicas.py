"""Tests scripts/bench replicas and the requests that it sends with bench/inquire. These tests never judge speed."""

import contextlib
import os
import shutil
import uuid

import pytest
from cluster import replica_mongodb, replicas, replicas_page
from cluster.replica_cases import CASES, ELECTION_MS, FAILOVERS
from herald_harness import Host, Http, admin
from herald_harness.bench_inquire import INQUIRE, SHORT, all_well, inquire
from shared.common import ROOT, Failed

pytestmark = pytest.mark.open
needs_inquire = pytest.mark.skipif(not INQUIRE.exists(), reason=f"no {INQUIRE.name} beside heraldd: build bench/inquire")
needs_mongod = pytest.mark.skipif(not shutil.which(os.environ.get("HERALD_MONGOD") or "mongod"),
                                  reason="no mongod: set HERALD_MONGOD to its path")


# --- the load generator -----------------------------------------------------------------------------------------

def check_account_operations(address, accounts, logins, **options):
    """Runs every kind of work on ten accounts. `logins` returns the logins that the server has."""
    def run(work, **more):
        return inquire(address, work, accounts=accounts, **SHORT | options | more)

    names = [f"user{number:08}" for number in range(5, 15)]
    assert all_well(run("fill", first=5, records=10, connections=2)) == 10 and logins() == names
    all_well(run("reverse"))
    assert all_well(run("modify", connections=2)) == 10 and logins() == [f"renamed-{name}" for name in names]
    assert run("reverse", status=1)[0]["answers"]["right"] == 0
    assert all_well(run("delete", connections=2)) == 10 and logins() == []
    for work in ("reverse", "modify", "delete"):
        counts = run(work, status=1)[0]["answers"]
        assert counts["wrong"] == counts["asked"] > 0


@needs_inquire
def test_inquire_finds_renames_and_deletes_herald_accounts(start, tmp_path):
    server = start(registers_per_minute=0)

    def logins():
        with Http(server) as http:
            return sorted(account["login"] for account in http.get("/v1/identities").json["identities"])
    check_account_operations(f"127.0.0.1:{server.http_port}", tmp_path / "accounts", logins, token=admin(server))


class FakeMongod(Host):
    """Sends the same response to every request."""

    def __init__(self, response):
        self.response = replica_mongodb.message(response)
        super().__init__()

    def came(self, client):
        self.watch(client)

    def readable(self, sock):
        with contextlib.suppress(OSError):
            if sock.recv(65536):
                sock.sendall(self.response)
                return
        self.hang_up(sock)


@needs_inquire
@pytest.mark.parametrize("work, response, complaint", [
    ("fill", {"n": 1, "writeConcernError": {"errmsg": "no majority"}, "ok": 1.0}, "refused: no majority"),
    ("fill", {"ok": 0.0, "errmsg": "not primary"}, "refused: not primary"),
    ("modify", {"n": 1, "nModified": 0, "ok": 1.0}, "no account was written"),
    ("delete", {"n": 0, "ok": 1.0}, "no account was written"),
    ("reverse", {"cursor": {"firstBatch": [{"login": "anna"}]}, "ok": 1.0}, "does not have this user"),
    ("lookup", {"cursor": {"firstBatch": []}, "ok": 1.0}, "does not have this user")])
def test_inquire_detects_a_wrong_mongodb_response(work, response, complaint, tmp_path):
    accounts = tmp_path / "accounts"
    accounts.write_text(f"ann {uuid.uuid4().hex}\n")
    with FakeMongod(response) as server:
        report, errors = inquire(server.address, work, manner="mongodb", accounts=accounts, records=1, status=1, **SHORT)
    assert report["answers"]["right"] == 0 and complaint in errors


@needs_inquire
@needs_mongod
@pytest.mark.long
def test_a_replica_set_runs_every_operation_and_fails_over(tmp_path):
    with contextlib.closing(replica_mongodb.ReplicaSet(tmp_path)) as cluster:
        cluster.start()
        leader = cluster.leader()

        def run(request):
            return replica_mongodb.command(cluster.ports[leader], request, "bench")

        def logins():
            return sorted(account["login"] for account in run({"find": "accounts"})["cursor"]["firstBatch"])
        check_account_operations(cluster.address(leader), tmp_path / "accounts", logins, manner="mongodb")
        with pytest.raises(Failed, match="duplicate key"):
            run({"insert": "accounts", "documents": [{"login": "ann"}, {"login": "ann"}]})
        processes = list(cluster.processes.values())  # The new timeout can cause an election, so any node may be killed.
        assert replicas.measure_failover(cluster, FAILOVERS[0])["failover_seconds"] > 0
        assert [process.poll() for process in processes].count(-9) == 1 and cluster.leader() in range(3)


# --- the mode ---------------------------------------------------------------------------------------------------

@pytest.mark.parametrize("given, cause", [("", "there is no mongod on the PATH"), ("missing", "cannot run missing")])
def test_a_missing_mongod_is_reported_before_the_build(given, cause, monkeypatch, tmp_path, capsys):
    monkeypatch.setenv("PATH", str(tmp_path))
    monkeypatch.setenv("HERALD_MONGOD", given)
    assert replicas.main([]) == 1
    errors = capsys.readouterr().err
    assert cause in errors and "conda-forge" in errors


def test_the_equal_election_timeout_is_the_one_that_herald_uses():
    assert f".election_ms = {ELECTION_MS}," in (ROOT / "src/cluster/members/member_etcd.c").read_text()


def results(changes, debug_build=False):
    """Returns two rounds in which Herald's figures are 0.4 x MongoDB's. `changes` has other ratios by case and figure."""
    def result(case, system, number):
        names = ("server_cpu_us", "node_rss", "bytes", "bytes_with_checkpoint", "per_second", "failover_seconds")
        return {"disturbed": False, "debug_build": debug_build, "latency": {"p99": 1},
                **{name: changes.get((case.name, name), (0.4, 0.4))[number] if system == "herald" else 1 for name in names}}
    runs = [{"case": case.name, "variant": "", "system": system, "result": result(case, system, number)}
            for case in CASES for number in range(2) for system in case.systems]
    return {"facts": {}, "packages": {}, "begun": "today", "rounds": 2, "seconds": 1, "records": 10, "runs": runs,
            "storage": {"type": "ext4", "sync_ms": 1.0}}


def test_a_target_is_missed_only_if_every_round_misses_it():
    def missed(*ratios):
        rows = replicas_page.targets(results({("create-1", "server_cpu_us"): ratios})).splitlines()
        return [row for row in rows if "not m" in row]
    assert not missed(0.5, 0.9)
    (row,) = missed(0.6, 0.8)
    assert "Create, 1 client: CPU" in row and "0.70 (0.60 to 0.80)" in row


@pytest.mark.parametrize("case, figure", [
    ("modify-1", "server_cpu_us"), ("delete-32", "server_cpu_us"), ("create-1", "node_rss")])
def test_renames_deletions_and_memory_have_a_figure_but_no_target(case, figure):
    targets = replicas_page.targets(results({(case, figure): (0.6, 0.8)}))
    assert "0.70 (0.60 to 0.80)" in targets and "not m" not in targets


def test_the_page_shows_every_case_and_both_of_mongodbs_timeouts():
    page = replicas_page.page(results({("delete-32", "bytes"): (2, 4)}))
    assert all(case.title in page for case in CASES) and "| 3.00 (2.00 to 4.00) |" in page
    assert "default timeout of 10 s | – | 1.00" in page and "Herald's timeout of 0.5 s | 0.40 (0.40 to 0.40) | 1.00" in page


@pytest.mark.parametrize("write", [replicas_page.page, replicas_page.targets])
def test_a_debug_build_of_mongod_gets_a_warning(write):
    assert "debug build" in write(results({}, debug_build=True)) and "debug build" not in write(results({}))

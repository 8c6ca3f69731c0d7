"""Three servers, one roll: real processes with a real etcd each, killed with SIGKILL."""

import json
import os
import re
import signal
import socket
import ssl
import subprocess

import pytest
from herald_harness import Http, admin, binary, eventually, run
from herald_harness.cluster import Cluster, Writer, ask, needs_etcd
from herald_harness.command import herald_run

pytestmark = needs_etcd


def create(server, login, **more):
    status, answer = ask(server, "POST", "/v1/identities", {"login": login, **more})
    assert status == 201, answer
    return answer | {"created_from": ""}  # This is how a visitor later sees the account.


def find(server, login, clock):
    return ask(server, "GET", f"/v1/identities?login={login}", headers={"Herald-Clock": clock})


def clock_of(server):
    status = ask(server, "GET", "/v1/cluster")[1]
    return f"{status['epoch']}.{status['clock']}"


@pytest.mark.quick
def test_three_empty_machines_are_one_roll(cluster):
    made = [create(server, f"user{number}") for number, server in enumerate(cluster.members)]
    clock = clock_of(cluster.members[2])
    for server in cluster.members:  # every server serves every request, and what was done at another one is there
        for number, account in enumerate(made):
            assert find(server, f"USER{number}", clock) == (200, account)
        assert ask(server, "POST", "/v1/identities", {"login": "User1"})[0] == 409
    members = cluster.status()["members"]
    assert [member["name"] for member in members] == ["s1", "s2", "s3"]
    assert [member["state"] for member in members] == ["coordinator", "follower", "follower"]


def test_a_cluster_without_etcd_is_not_begun(tmp_path):
    done = run("--cluster", "127.0.0.1:1", "--etcd", tmp_path / "etcd", "--data", tmp_path / "data")
    assert done.returncode == 1 and "etcd" in done.stderr
    assert not list(tmp_path.iterdir())


def test_a_founder_names_the_token_and_no_other_secret(start, tmp_path):
    """Whoever is to join is given that file: two secrets side by side are taken for each other."""
    server = Cluster(start, tmp_path).found(secret=None)
    said = server.log_text()
    assert "cluster.token" in said and "server secret" not in said


@pytest.mark.long
def test_nothing_acknowledged_is_lost_or_done_twice_while_members_are_killed(cluster):
    rounds = int(os.environ.get("HERALD_ROUNDS", "20"))
    writers = [Writer(cluster, f"writer{number}-") for number in range(3)]
    for writer in writers:
        writer.start()
    for number in range(rounds):
        before = [len(writer.made) for writer in writers]
        cluster.kill(number % 3)
        eventually(lambda before=before: all(len(w.made) > n + 1 for w, n in zip(writers, before, strict=True)),
                   "all go on without it", 60)
        cluster.back(number % 3)
        cluster.await_ready()
    made = {}
    for writer in writers:
        made |= writer.stop()
    cluster.await_same()
    cluster.stop()
    rolls = cluster.rolls()
    assert rolls[0] == rolls[1] == rolls[2]
    accounts = {row[3]: row[2] for row in rolls[0]["accounts"]}
    assert len(accounts) == len(rolls[0]["accounts"])
    assert {login: uuid.replace("-", "") for login, uuid in made.items()} == \
        {login: accounts[login].hex() for login in made}
    assert len(accounts) == len(made)  # none that nobody has asked for


def test_a_single_server_becomes_the_first_member_with_all_that_it_has(start, tmp_path):
    cluster = Cluster(start, tmp_path)
    alone = start(data=tmp_path / "member0", http="127.0.0.1:0")
    before = [create(alone, f"old{number}", name="Old", password="bah humbug")["uuid"] for number in range(30)]
    alone.stop()
    cluster.found(tmp_path / "member0")
    writer = Writer(cluster, "new")
    writer.start()
    cluster.join()
    cluster.await_ready()
    eventually(lambda: len(writer.made) > 20, "accounts are made meanwhile")
    writer.stop()
    cluster.await_same()
    newcomer = cluster.members[1]
    assert [ask(newcomer, "GET", f"/v1/identities/{uuid}")[0] for uuid in before] == [200] * 30
    cluster.stop()
    rolls = cluster.rolls()
    assert rolls[0] == rolls[1]


@pytest.mark.long
def test_a_cold_start_in_any_order(cluster):
    create(cluster.members[1], "alice")
    for number in range(3):
        cluster.kill(number)
    for number in (2, 0, 1):
        cluster.back(number)
    cluster.await_ready()
    for server in cluster.members:
        assert ask(server, "GET", "/v1/identities?login=alice")[0] == 200
    create(cluster.members[2], "bob")


@pytest.mark.long
def test_the_founder_may_die_as_soon_as_three_decide(cluster):
    """The others have asked its etcd until now, and have to find their own."""
    cluster.kill(0)
    cluster.await_ready()
    for number in (1, 2):
        create(cluster.members[number], f"user{number}")


def test_without_a_majority_nothing_is_promised_and_nothing_is_lost(cluster, tmp_path):
    alice = create(cluster.members[0], "alice")
    cluster.kill(1)
    cluster.kill(2)
    left = cluster.members[0]
    assert ask(left, "GET", "/v1/identities?login=alice") == (200, alice)
    key = {"Idempotency-Key": "bob's own key, which is longer than 32 characters"}
    status, answer = ask(left, "POST", "/v1/identities", {"login": "bob"}, key, 20)
    assert status == 503 and answer["code"] in ("outcome_unknown", "storage_unavailable"), answer
    why = "2 of 3 voters are unreachable (s2, s3)"
    eventually(lambda: why in cluster.status().get("trouble", ""), lambda: f"it says what is wrong: {cluster.status()}")
    assert [member["state"] != "away" for member in cluster.status()["members"]] == [True, False, False]
    for path, method, body in ("/health/ready", "GET", None), ("/v1/identities", "POST", {"login": "carol"}):
        status, answer = ask(left, method, path, body, seconds=20)
        assert (status, answer["code"]) == (503, "storage_unavailable") and why in answer["detail"], answer
    said = herald_run(tmp_path, "cluster", "status", "--server", f"http://{left.host}:{left.http_port}")
    assert why in said.stdout and "herald cluster recover" in said.stdout
    assert re.search(r"(?m)^s2 +offline +voter +revision \d", said.stdout), said.stdout
    cluster.back(1)
    cluster.await_ready()
    assert ask(cluster.members[1], "POST", "/v1/identities", {"login": "bob"}, key, 20)[0] == 201
    everybody = ask(left, "GET", "/v1/identities", headers={"Herald-Consistency": "linearizable"})[1]["identities"]
    bobs = [row for row in everybody if row["login"] == "bob"]
    assert len(bobs) == 1


def make_on(server, login, members):
    """What is said of the disks that have the new account."""
    with Http(server) as connection:
        made = connection.request("POST", "/v1/identities", json.dumps({"login": login}).encode(), headers={
            "Content-Type": "application/json", "Herald-Write-Concern": members, "Idempotency-Key": "the key of " + login})
    assert made.status == 201, made.body
    return made.header("herald-copies"), made.header("herald-away")


def test_who_wants_a_change_on_more_disks_is_told_of_how_many_it_is(cluster):
    assert make_on(cluster.members[1], "alice", "all") == ("3", None)
    assert make_on(cluster.members[2], "bob", "2") in (("2", None), ("3", None))
    assert make_on(cluster.members[0], "carol", "majority") == (None, None)
    with Http(cluster.members[0]) as connection:
        assert connection.get("/v1/identities", Herald_Write_Concern="4").code == "header_invalid"
    cluster.members[2].halt()
    assert make_on(cluster.members[0], "dora", "3")[0] == "2"  # done, and the third has not answered in time
    away = next(member["name"] for member in cluster.status()["members"]
                if member["address"] == cluster.options[2]["cluster"])
    eventually(lambda: {member["name"]: member["state"] for member in cluster.status()["members"]}[away] == "away",
               "it is missed")
    assert make_on(cluster.members[0], "eve", "all") == ("2", away)
    cluster.members[2].signal(signal.SIGCONT)
    assert make_on(cluster.members[0], "dora", "3")[0] == "3"  # once more, under its key: it waits again


@pytest.mark.long
def test_a_member_is_removed_and_another_machine_comes(cluster):
    token = {"Authorization": "Bearer " + admin(cluster.members[0])}
    gone = cluster.number_of("s3")
    assert ask(cluster.members[1], "DELETE", "/v1/cluster/members/s9", headers=token)[0] == 404
    assert ask(cluster.members[1], "DELETE", "/v1/cluster/members/s3")[0] == 401
    assert ask(cluster.members[1], "DELETE", "/v1/cluster/members/s3", headers=token)[0] == 202
    eventually(lambda: len(cluster.status()["members"]) == 2,
               lambda: f"s3 is no member any more: {cluster.members[0].log_text()}")
    assert cluster.members[gone].wait_exit() == 0
    cluster.members[gone] = None
    status, made = ask(cluster.members[0], "POST", "/v1/cluster/tokens", headers=token)
    assert status == 201
    file = cluster.folder / "token"
    file.touch(0o600)
    file.write_text(made["token"])
    cluster.join(file)
    cluster.await_ready()
    cluster.await_voters(3)
    create(cluster.members[3], "alice")


def test_a_member_leaves_by_itself(start, tmp_path):
    cluster = Cluster(start, tmp_path)
    cluster.found()
    cluster.join()
    cluster.await_ready()
    leaver = cluster.members[1]
    command = [str(binary().parent / "herald"), "cluster", "leave", "--server", f"http://127.0.0.1:{leaver.http_port}"]
    done = subprocess.run(command, capture_output=True, text=True, check=False,
                          env=os.environ | {"HERALD_TOKEN": admin(cluster.members[0])})
    assert done.returncode == 0, done.stderr
    assert leaver.wait_exit() == 0
    cluster.members[1] = None
    eventually(lambda: [member["name"] for member in cluster.status()["members"]] == ["s1"], "s1 is alone")


def test_who_knows_one_member_by_its_key_knows_all(start, tmp_path):
    cluster = Cluster(start, tmp_path)
    cluster.found(tls="auto")
    cluster.join(tls="auto")
    shown = []
    for server in cluster.members:
        context = ssl.create_default_context()
        context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
        with socket.create_connection(("127.0.0.1", server.http_port)) as bare, context.wrap_socket(bare) as veiled:
            shown.append(veiled.getpeercert(binary_form=True))
    assert shown[0] == shown[1]
    assert (cluster.options[1]["data"] / "tls_key.pem").stat().st_mode & 0o777 == 0o600


def test_strangers_get_a_failed_handshake_and_nothing_more(start, tmp_path):
    cluster = Cluster(start, tmp_path)
    cluster.found()
    host, port = cluster.options[0]["cluster"].split(":")
    context = ssl.create_default_context()
    context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
    with socket.create_connection((host, int(port))) as bare, pytest.raises((ssl.SSLError, ConnectionError)):
        with context.wrap_socket(bare) as veiled:  # in TLS 1.3 a refusal comes with the first answer
            veiled.sendall(b"GET /cluster/1/image HTTP/1.1\r\nHost: x\r\n\r\n")
            assert not veiled.recv(1)
            raise ConnectionError
    with socket.create_connection((host, int(port))) as bare:
        bare.sendall(b"GET / HTTP/1.1\r\nHost: x\r\n\r\n")
        assert bare.recv(100) == b""


def test_a_folder_with_accounts_does_not_join(start, tmp_path):
    cluster = Cluster(start, tmp_path)
    alone = start(data=tmp_path / "other", http="127.0.0.1:0")
    create(alone, "alice")
    alone.stop()
    cluster.found()
    done = run(data=tmp_path / "other", listen="127.0.0.1:0", http="off", join_file=cluster.token,
               cluster="127.0.0.1:1", etcd=cluster.options[0]["etcd"])
    assert done.returncode == 1
    assert "herald user export" in done.stderr


def test_herald_shows_the_cluster(start, tmp_path):
    cluster = Cluster(start, tmp_path)
    cluster.found()
    eventually(lambda: cluster.status()["coordinator"] == "s1", "somebody coordinates")
    command = [str(binary().parent / "herald"), "cluster"]
    url = f"http://127.0.0.1:{cluster.members[0].http_port}"
    shown = subprocess.run([*command, "status", "--server", url], capture_output=True, text=True, check=True)
    assert "s1  coordinator  voter" in shown.stdout
    shown = subprocess.run([*command, "status", "--server", url, "--json"], capture_output=True, text=True, check=True)
    assert json.loads(shown.stdout)["members"][0]["name"] == "s1"
    assert "\nnode:     s1\n" in herald_run(tmp_path, "status", "--data", cluster.members[0].directory).stdout
    cluster.members[0].wait_log("run heraldd --cluster ADDRESS --join-file FILE")
    refused = subprocess.run([*command, "token", "--server", url], capture_output=True, text=True, check=False)
    assert refused.returncode == 1 and "admin token" in refused.stderr


def test_a_server_by_itself_says_so(start):
    with Http(start(http="127.0.0.1:0")) as connection:
        assert connection.request("GET", "/v1/cluster").code == "not_in_a_cluster"

"""User rooms, reactions, webhooks and push subscriptions survive a restore, a move of the data directory and a recovery."""

import lzma
import shutil

import pytest
from herald_harness.cluster import Cluster, needs_etcd
from herald_harness.cluster_admin import goes_on, recover
from herald_harness.collaboration import Workspace
from herald_harness.command import DONE, herald_run, url
from herald_harness.outgoing_webhooks import summary
from herald_harness.push import PushService
from herald_harness.receiver import Receiver
from herald_harness.released import RELEASED
from herald_harness.replicas import await_equal_tables
from herald_harness.rooms import School
from herald_harness.user_rooms import UserRoom, ask_as


@pytest.fixture
def service(start):
    return start.keep(PushService())


@pytest.fixture
def receiver(start):
    return start.keep(Receiver())


@pytest.fixture
def serve(start, service):
    return lambda **options: start(push_origins=service.origin, **options)


def restore(site, home, data):
    backup = home / "herald.backup"
    assert herald_run(home, "backup", backup, HERALD_SERVERS=url(site.server), HERALD_TOKEN=site.token).returncode == DONE
    assert herald_run(home, "restore", backup, "--data", data).returncode == DONE


def check_restored(site, before):
    """The only difference is that the outgoing webhooks are paused."""
    for webhook in before["/v1/webhooks"]["webhooks"]:
        if webhook["name"] in ("outgoing", "accounts"):
            webhook.update(paused=True, paused_reason="restored", error="the database was restored from a backup")
    assert site.describe() == before
    site.check_rules()

    site.add("new", site.receiver.url("/new"), to="@lunch")
    site.change("bob", name="Bob")
    site.post("second", "to=@lunch")
    site.await_saved("new")  # The sender has now passed both events.
    assert [request.path for request in site.receiver.requests] == ["/outgoing", "/new"]
    site.resume("outgoing")
    site.resume("accounts")
    site.await_delivered("first", "second")
    assert summary(site.receiver.wait(1, "/accounts")) == ["modify"]


def check_continued(site, before):
    assert site.describe() == before
    site.check_rules()
    site.phone.server = site.server
    assert site.phone.is_subscribed()
    site.post("second", "to=@lunch")
    site.await_delivered("first", "second")


@pytest.mark.quick
def test_a_restore_keeps_everything_and_pauses_the_outgoing_webhooks(serve, service, receiver, home, tmp_path):
    site = Workspace(serve(), service, receiver)
    before = site.describe()
    restore(site, home, tmp_path / "restored")
    site.server = serve(data=tmp_path / "restored")
    check_restored(site, before)


def test_after_restoring_a_backup_from_before_user_rooms_only_admins_create_them(start, home, tmp_path):
    backup = lzma.decompress((RELEASED / "8e699fd5" / "stopped" / "herald.backup.xz").read_bytes())
    assert herald_run(home, "restore", "-", "--data", tmp_path / "restored", input=backup).returncode == DONE
    school = School(start(data=tmp_path / "restored"), {}, "newcomer")
    school.set("herald.direct", "anyone")
    assert "herald.rooms" in ask_as(school, "newcomer", "POST", "/v1/rooms", {"name": "lunch"}).json["detail"]
    school.set("herald.rooms", "anyone")
    UserRoom.create(school, "newcomer", "lunch")


@pytest.mark.long
def test_a_data_directory_that_moves_to_another_disk_keeps_everything_and_continues_to_send(serve, service, receiver, tmp_path):
    site = Workspace(serve(data=tmp_path / "old"), service, receiver)
    before = site.describe()
    site.server.stop()
    shutil.copytree(tmp_path / "old", tmp_path / "new")
    site.server = serve(data=tmp_path / "new")
    check_continued(site, before)


@needs_etcd
@pytest.mark.long
def test_every_node_of_a_restored_cluster_has_everything(serve, service, receiver, home, tmp_path):
    (tmp_path / "old").mkdir()
    old = Cluster.of_three(serve, tmp_path / "old")
    site = Workspace(old.members[1], service, receiver)
    before = site.describe()
    restore(site, home, tmp_path / "member0")
    for number in range(3):
        old.kill(number)
    cluster = Cluster.of_three(serve, tmp_path)
    site.server = cluster.members[2]
    check_restored(site, before)
    await_equal_tables(cluster)


@needs_etcd
@pytest.mark.long
def test_a_recovery_keeps_everything_and_a_restored_saved_database_sends_nothing(serve, service, receiver, home, tmp_path):
    cluster = Cluster.of_three(serve, tmp_path)
    site = Workspace(cluster.members[0], service, receiver)
    before = site.describe()
    cluster.kill(0)
    site.server = cluster.members[1]
    site.post("lost")
    site.server.register(name="contested")  # A conflict keeps the saved database.
    cluster.kill(1)
    cluster.kill(2)
    cluster.back(0)
    recover(cluster, 0)
    cluster.await_ready()
    site.server = cluster.members[0]
    check_continued(site, before)
    site.server.register(name="contested")
    site.server = goes_on(cluster, 1)
    site.server.wait_log("merged the changes")
    assert site.request("GET", "/v1/messages?to=team")["messages"][0]["activity"]["text"] == "lost"
    await_equal_tables(cluster)

    [saved] = site.server.directory.glob("cluster/abandoned-*/state.db")
    assert herald_run(home, "restore", saved, "--data", tmp_path / "review").returncode == DONE
    site.server = serve(data=tmp_path / "review")
    assert site.request("GET", "/v1/messages?to=team")["messages"][0]["activity"]["text"] == "lost"
    assert site.listed("outgoing")["paused"]

"""Backups on the data disk leave the uploads' reserve free, and give way to messages and uploads."""

import os
import shutil
import signal

import pytest
from herald_harness import eventually
from herald_harness.backups import age, restore, uploader
from herald_harness.cluster import Cluster
from herald_harness.places import Volume, WallClock
from herald_harness.room_requests import request

MADE, DELETED = "backup created", "deleted an old backup early, because disk space is short"
MIB, GIB, DAY = 1 << 20, 1 << 30, 86400


class Site:
    """A server with the default backups on a real file system, whose size the test changes instead of filling it."""

    def __init__(self, start, volume):
        self.start, self.volume, self.data = start, volume, volume.inside() / "data"
        self.folder = self.data / "backups"
        first = start(reel_segments=4)
        ann = uploader(first)
        first.stop()
        shutil.copytree(first.directory, self.data)
        self.server = self.open(backup_dir="")
        self.ann = ann.at(self.server)

    def open(self, **options):
        return self.start(data=self.volume.directory / "data", under=self.volume.under, reel_segments=4,
                          **{"backup_dir": None} | options)

    def restart(self, **options):
        self.server.stop()
        age(self.folder)
        self.server = self.open(**options)
        self.ann = self.ann.at(self.server)

    def back_up(self, **options):
        self.restart(**options)
        return self.folder / os.path.basename(self.server.wait_log(msg=MADE).fields["file"])

    def share(self, size):
        file = self.ann.upload(os.urandom(size))
        self.ann.attach("to=team", file)
        return file

    def delete(self, file):
        assert self.ann.delete(file).status == 204
        eventually(lambda: not (self.data / "files" / file).exists(), "the file is unlinked")

    def reserve(self):
        return GIB + 3 * (self.data / "state.db").stat().st_size

    def spare(self):
        return shutil.disk_usage(self.data).free - self.reserve()

    def leave(self, free):
        size = shutil.disk_usage(self.data).used + free
        self.volume.run("mount", "--no-mtab", "-o", f"remount,size={size}", self.volume.directory)

    def numbers(self):
        return sorted(int(path.name.rpartition("-")[2].partition(".")[0]) for path in self.folder.glob("herald-*"))


@pytest.fixture
def site(start, tmp_path):
    volume = Volume(tmp_path / "disk", "2g")
    site = Site(start, volume)
    yield site
    site.server.stop()
    volume.close()


@pytest.mark.long
def test_old_backups_give_way_to_an_upload_and_the_last_complete_backup_stays(site, home, tmp_path):
    kept = site.share(1000)
    for _ in range(2):
        deleted = site.share(4 * MIB)
        site.back_up()
        site.delete(deleted)
    last = site.back_up()
    site.leave(site.reserve() + MIB)
    assert site.ann.create(16 * MIB).status == 507
    assert site.numbers() == [1, 2, 3]  # Deleting them would not have helped.

    site.share(3 * MIB)
    eventually(lambda: site.spare() >= 0 and site.numbers() == [2, 3], site.numbers)
    site.share(5 * MIB)
    eventually(lambda: site.spare() >= 0 and site.numbers() == [3], site.numbers)
    eventually(lambda: site.ann.create(site.spare() + MIB).status == 507, "the last backup does not count as free")

    site.leave(MIB)
    assert request(site.server, site.ann.person, "POST", "/v1/activities?to=team", {"text": "refused"})[0] == 503
    assert site.numbers() == [3]
    site.leave(GIB)
    shutil.copytree(site.folder, tmp_path / "copied")
    assert "warning" not in restore(home, tmp_path / "copied" / last.name, tmp_path / "restored")
    assert os.listdir(tmp_path / "restored/files") == [kept]


@pytest.mark.parametrize("database", ["restored", pytest.param("empty", marks=pytest.mark.long)])
def test_a_wrong_database_on_a_tight_disk_costs_no_backup_of_the_earlier_epoch(site, home, tmp_path, database):
    def start_after(days):
        """Returns once the server has had the chance to delete backups."""
        clock.jump(days * DAY + 600)
        site.server = site.open(env=clock.env)
        for name in f"earlier-2020010{days}T000000Z", f"earlier-2020010{days}T000001Z":  # The second needs another round.
            (site.data / name).mkdir()
            site.server.signal(signal.SIGHUP)
            site.server.wait_log(pattern=name)
        site.server.stop()

    clock, last = WallClock(tmp_path), [site.back_up() for _ in range(2)][-1]
    last = shutil.copy(last, tmp_path)
    site.server.stop()
    for path in site.data.glob("state.db*"):
        path.unlink()
    if database == "restored":
        restore(home, last, tmp_path / "restored", "--without-files")
        shutil.copy(tmp_path / "restored/state.db", site.data)
    else:
        site.open(backup_dir="").stop()
    site.leave(100 * MIB)
    start_after(6)
    assert site.numbers() == [1, 2]
    start_after(7)
    assert site.numbers() == ([2] if database == "restored" else [1, 2])


def test_no_backup_is_written_into_the_reserve(site):
    site.leave(site.reserve() + 64 * 1024)
    site.restart()
    line = site.server.wait_log("problem=backup").fields
    assert "for messages and uploads on the same disk" in line["why"] and "another disk" in line["cure"]
    assert not list(site.folder.iterdir())


@pytest.mark.long
def test_a_new_backup_replaces_the_oldest_if_space_is_short(site):
    size = [site.back_up() for _ in range(3)][-1].stat().st_size
    site.server.stop()
    site.leave(site.reserve() + size // 2)
    site.server = site.open(backup_dir="")
    site.back_up()
    assert site.numbers() == [2, 3, 4] and site.server.count_log("problem=backup") == 0


@pytest.mark.long
@pytest.mark.parametrize("backup_dir", [None, ""])
def test_messages_are_accepted_while_old_backups_hold_the_space(site, backup_dir):
    site.share(8 * MIB)
    for _ in range(3):
        site.back_up(backup_files="yes")
    site.server.stop()
    site.server = site.open(backup_dir=backup_dir)
    site.leave(16 * MIB + 300 * 1024)  # A message needs 16 MiB plus the size of the database.
    eventually(lambda: site.numbers() == [3], site.numbers)
    assert request(site.server, site.ann.person, "POST", "/v1/activities?to=team", {"text": "accepted"})[0] == 202


@pytest.mark.long
@pytest.mark.parametrize("fault", ["damaged", "incomplete"])
def test_the_last_complete_backup_stays_beside_a_newer_faulty_backup(site, fault):
    site.share(1000)
    site.back_up()
    site.back_up()
    if fault == "incomplete":
        (site.data / "files" / site.share(1000)).unlink()
    with site.back_up().open("r+b") as newest:
        if fault == "damaged":
            newest.seek(8000)
            newest.write(b"a bad sector")
    site.leave(100 * MIB)
    site.server.wait_log(msg=DELETED)
    site.server.stop()  # The thread has then finished its round.
    site.server = site.open(backup_dir="")
    assert site.numbers() == [2, 3]


@pytest.mark.long
def test_backups_on_another_disk_stay_when_the_data_disk_is_full(site, tmp_path):
    site.folder = tmp_path / "other"
    site.folder.mkdir()
    site.back_up(backup_dir=site.folder)
    site.back_up(backup_dir=site.folder)
    site.leave(100 * MIB)
    site.back_up(backup_dir=site.folder)
    assert site.numbers() == [1, 2, 3] and site.ann.create(1).status == 507


@pytest.mark.long
def test_the_old_backups_of_a_node_give_way_to_an_upload_at_the_coordinator(start, tmp_path):
    cluster, volume = Cluster(start, tmp_path), start.keep(Volume(tmp_path / "disk", "2g"))
    options, folder = {"under": volume.under, "backup_files": "yes"}, volume.inside() / "backups"
    ann = uploader(cluster.found())
    ann.attach("to=team", ann.upload(os.urandom(8 * MIB)))
    cluster.join(data=volume.directory, **options)
    eventually(lambda: [path.stat().st_size for path in volume.inside().glob("files/*")] == [8 * MIB], "the node has the file")
    for _ in range(3):
        cluster.members[1].stop()
        age(folder)
        cluster.back(1, backup_dir=None, **options).wait_log(msg=MADE)
    newest = max(folder.glob("*.backup"))
    size = shutil.disk_usage(folder).used + GIB + 3 * (volume.inside() / "state.db").stat().st_size + 4 * MIB
    volume.run("mount", "--no-mtab", "-o", f"remount,size={size}", volume.directory)

    def is_refused():
        answer = ann.create(24 * MIB)
        if answer.status == 201:  # It would reserve its space.
            ann.delete(answer.json["id"])
        return answer.status == 507
    eventually(is_refused, "the node has reported its disk")
    assert len(list(folder.glob("*.backup"))) == 3
    ann.upload(os.urandom(14 * MIB))
    eventually(lambda: list(folder.glob("*.backup")) == [newest], lambda: os.listdir(folder))

"""Files on three nodes, through kills, a replaced disk, a joining node, a damaged file, and a backup and restore."""

import contextlib
import re
import shutil

import pytest
from herald_harness import eventually
from herald_harness.cluster import Cluster, needs_etcd
from herald_harness.cluster_admin import addresses, remove
from herald_harness.command import herald_run, url
from herald_harness.dice import new_dice
from herald_harness.file_story import FileStory
from herald_harness.files import CHUNK, Files, bytes_on_disk, path_on_disk
from herald_harness.http import Closed
from herald_harness.room_requests import publish

pytestmark = [needs_etcd, pytest.mark.long]

# The reasons for which a server refuses a message because its log, its disk or its queue is full.
SHORTAGE = re.compile(r"messages are refused|waiting to be stored|upload|space")


def kill_nodes(story):
    cluster, dice = story.cluster, story.dice
    for number in dice.sample(range(3), 3):
        cluster.kill(number)
        story.await_uploads(dice.randrange(1, 6))
        cluster.back(number)
        cluster.await_ready()
    for number in range(3):
        cluster.kill(number)
    for number in range(3):
        cluster.back(number)
    cluster.await_ready()


def replace_a_disk(story):
    cluster, number = story.cluster, story.dice.randrange(3)
    name = next(name for name, address in addresses(cluster).items() if address == cluster.options[number]["cluster"])
    cluster.kill(number)
    shutil.rmtree(cluster.options[number]["data"])
    story.await_uploads(2)
    remove(cluster, name)
    cluster.back(number, join_file=cluster.new_token())
    cluster.await_voters(3)


def damage_a_file(story):
    shared, server = story.spare(CHUNK), story.cluster.random_node(story.dice)
    eventually(lambda: bytes_on_disk(server, shared.id) == shared.data, "the node has the file")
    place = story.dice.randrange(shared.size)
    with path_on_disk(server, shared.id).open("r+b") as file:
        file.seek(place)
        file.write(bytes([shared.data[place] ^ 1]))

    def download():
        with contextlib.suppress(Closed):
            answer = Files(server, story.school["cat"]).download(shared.id)
            return answer if answer.status != 503 else None
    assert eventually(download, server.log_text, 60).body == shared.data


def join_a_node(story):
    story.cluster.join(story.cluster.new_token())
    story.cluster.await_ready()


def restore(story, start, backup, folder):
    story.cluster.stop()
    folder.mkdir()
    restored = herald_run(folder, "restore", backup, "--data", folder / "member0")
    assert restored.returncode == 0, restored.stderr
    story.cluster = Cluster.of_three(start, folder)


def test_every_node_keeps_exactly_the_acknowledged_files_and_uploads_refuse_no_message(start, tmp_path):
    story = FileStory(Cluster.of_three(start, tmp_path), new_dice())
    story.resume()
    story.await_uploads(20)
    assert not story.refusals
    kill_nodes(story)
    for fault in story.dice.sample([replace_a_disk, damage_a_file], 2) + [join_a_node]:
        story.await_uploads(5)
        fault(story)

    go_back = story.remember()
    server = story.cluster.random_node(story.dice)
    publish(server, story.school["ann"], "The node has caught up once it has stored this message.")
    backup = herald_run(tmp_path, "backup", tmp_path / "backup", "--server", url(server), HERALD_TOKEN=story.school.token)
    assert backup.returncode == 0, backup.stderr
    story.await_uploads(5)
    story.pause()
    story.check()

    restore(story, start, tmp_path / "backup", tmp_path / "restored")
    go_back()
    story.check()
    story.resume()
    story.await_uploads(5)
    story.pause()
    story.check()
    assert not [one for one in story.refusals if one["status"] != 503 or SHORTAGE.search(one["detail"])]
    print(f"{story.uploads} files, {len(story.deleted)} deleted, {len(story.chat)} messages;",
          "refusals:", {one["detail"] for one in story.refusals})

"""Users who upload, download, delete and chat at random nodes of a cluster, while a test causes faults.

    ann and bob upload, attach and delete ──► kept, deleted ──► check(): every node, over HTTP and on its disk
    cat posts text ─────────────────────────► chat, refusals

Each request goes to a random node, and is repeated until a node has accepted it."""

import contextlib
import itertools
import random
import threading
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from typing import Any

from .clock import Deadline, eventually
from .cluster import Cluster
from .files import CHUNK, PUT_MAX, Files, bytes_on_disk, contents
from .http import Answer, Closed
from .names import new_id
from .room_requests import history, request
from .rooms import Person, School
from .server import Server

ROOM = "to=team"
PACE_SECONDS = 0.02
SIZES = (0, 1, 1000, CHUNK - 1, CHUNK, CHUNK + 1, 5 * CHUNK, PUT_MAX + 1)


@dataclass(frozen=True)
class Shared:
    """A file whose message was acknowledged."""
    id: str
    size: int
    seed: int
    uploader: Person
    message: int

    @property
    def data(self) -> bytes:
        return contents(self.size, self.seed)


class FileStory:
    def __init__(self, cluster: Cluster, dice: random.Random) -> None:
        self.cluster, self.dice = cluster, dice
        self.school = School(cluster.living()[0], {"team": ["ann", "bob", "cat"]}, "outsider")
        cluster.await_same()
        self.kept: dict[str, Shared] = {}  # A file leaves this table when its deletion begins.
        self.deleted: list[Shared] = []
        self.spared: set[str] = set()  # These files are never deleted.
        self.uploads = 0
        self.chat: list[str] = []
        self.refusals: list[Any] = []  # one entry for each attempt to post a chat message that has failed
        self.problems: list[str] = []
        self.lock = threading.Lock()
        self.pausing = threading.Event()
        self.threads: list[threading.Thread] = []

    # --- running and pausing ----------------------------------------------------------------------------------

    def resume(self) -> None:
        self.pausing.clear()
        for work, login in ((self._share, "ann"), (self._share, "bob"), (self._post, "cat")):
            arguments = (work, self.school[login], random.Random(self.dice.random()))
            self.threads.append(threading.Thread(target=self._repeat, args=arguments, daemon=True))
            self.threads[-1].start()

    def _repeat(self, work: Callable[[Person, random.Random], None], person: Person, dice: random.Random) -> None:
        try:
            while not self.pausing.wait(PACE_SECONDS):
                work(person, dice)
        except Exception as error:  # The test's own thread reports it.
            self.problems.append(f"{person.login}: {error!r}")

    def pause(self) -> None:
        """Returns when every user has finished what they had begun."""
        self.pausing.set()
        while self.threads:
            thread = self.threads.pop()
            thread.join(180)
            assert not thread.is_alive()
        assert not self.problems, self.problems

    def await_uploads(self, count: int) -> None:
        """Waits until that many more files have been shared."""
        goal = self.uploads + count
        eventually(lambda: self.problems or self.uploads >= goal, f"{count} more files are shared", 180)
        assert not self.problems, self.problems

    # --- in the background ------------------------------------------------------------------------------------

    def _nodes(self, dice: random.Random) -> Iterator[Server]:
        deadline, pause = Deadline(150), threading.Event()
        for attempt in itertools.count():
            assert not deadline.passed(), f"no node has accepted the request in {attempt} attempts"
            yield self.cluster.random_node(dice)
            pause.wait(PACE_SECONDS)

    def _insist(self, person: Person, dice: random.Random, attempt: Callable[[Files], Answer], *statuses: int) -> Answer:
        for server in self._nodes(dice):
            with contextlib.suppress(OSError, Closed):
                answer = attempt(Files(server, person))
                if answer.status != 503:
                    break
        assert answer.status in statuses, f"{server.address} responds {answer}"
        return answer

    def _upload(self, person: Person, dice: random.Random, data: bytes) -> str:
        key = new_id()
        file = str(self._insist(person, dice, lambda node: node.create(len(data), Idempotency_Key=key), 201).json["id"])
        offset = 0

        def put(node: Files) -> Answer:
            return node.put(file, offset, data[offset:offset + length])
        while offset < len(data):
            length = dice.choice((CHUNK // 3, CHUNK, 3 * CHUNK + 7, PUT_MAX))
            received = self._insist(person, dice, put, 200).json["received"]
            assert received == min(offset + length, len(data))
            offset = received
        return file

    def _share(self, person: Person, dice: random.Random) -> None:
        size, seed, key = dice.choice(SIZES), dice.randrange(1 << 32), new_id()
        file = self._upload(person, dice, contents(size, seed))
        message = self._insist(person, dice, lambda node: node.post(ROOM, file, Idempotency_Key=key), 202).json["id"]
        shared = Shared(file, size, seed, person, message)
        # A node that lags must catch up instead of denying the file.
        assert self._insist(self.school["cat"], dice, lambda node: node.download(file), 200).body == shared.data
        with self.lock:
            self.kept[file] = shared
            self.uploads += 1
        if dice.random() < 0.4:
            self._delete(person, dice)

    def _delete(self, person: Person, dice: random.Random) -> None:
        with self.lock:
            own = [one for one in self.kept.values() if one.uploader is person and one.id not in self.spared]
            if not own:
                return
            shared = self.kept.pop(dice.choice(own).id)
        path = dice.choice((f"/v1/files/{shared.id}", f"/v1/activities/log.rooms/{shared.message}"))
        self._insist(person, dice, lambda node: node.request("DELETE", path), 204, 404)  # A lost attempt may have succeeded.
        with self.lock:
            self.deleted.append(shared)

    def _post(self, person: Person, dice: random.Random) -> None:
        text = new_id()
        for server in self._nodes(dice):
            status, response = request(server, person, "POST", f"/v1/activities?{ROOM}", {"text": text}, text)
            if status == 202:
                break
            self.refusals.append(response or {"status": status, "detail": "no response"})
        self.chat.append(text)

    # --- what a test does -------------------------------------------------------------------------------------

    def spare(self, least: int) -> Shared:
        """Returns a file of at least that many bytes, which is then never deleted."""
        while True:
            with self.lock:
                fitting = [one for one in self.kept.values() if one.size >= least and one.id not in self.spared]
                if fitting:
                    self.spared.add(fitting[0].id)
                    return fitting[0]
            self.await_uploads(1)

    def remember(self) -> Callable[[], None]:
        """Call this before a backup begins. The returned function forgets everything that has happened since."""
        with self.lock:
            self.spared |= set(self.kept)
            past = dict(self.kept), list(self.deleted), list(self.chat)

        def go_back() -> None:
            self.kept, self.deleted, self.chat = past
        return go_back

    def check(self) -> None:
        """Call this during a pause."""
        assert self.kept and self.deleted and self.chat
        for server in self.cluster.living():
            self._check_node(server)

    def _check_node(self, server: Server) -> None:
        reader, outsider = Files(server, self.school["cat"]), Files(server, self.school["outsider"])

        def wrong_on_disk() -> list[str]:
            return [one.id for one in self.kept.values() if (bytes_on_disk(server, one.id) or b"") != one.data] + \
                   [f"deleted {one.id}" for one in self.deleted if bytes_on_disk(server, one.id) is not None]

        def acknowledged_chat() -> list[str]:
            texts = (message["activity"].get("text") for message in history(server, reader.person))
            return [text for text in texts if text in posted]

        def has_the_attachments() -> bool:
            attached = {file["id"] for message in history(server, reader.person) for file in message.get("files", ())}
            return attached >= set(self.kept) and not attached & {one.id for one in self.deleted}
        posted = set(self.chat)
        eventually(lambda: acknowledged_chat() == self.chat, f"{server.address} has every chat message once", 60)
        eventually(lambda: not wrong_on_disk(), lambda: f"{server.address}: {wrong_on_disk()}\n{server.log_text()[-3000:]}", 60)
        # A node that lags can have a file's bytes before it has the file's message.
        eventually(has_the_attachments, f"the messages at {server.address} have the kept files and no deleted file", 60)
        for shared in self.kept.values():
            answer = reader.download(shared.id)
            assert answer.status == 200 and answer.body == shared.data, (server.address, shared, answer)
            assert outsider.download(shared.id).code == "file_absent"
        for shared in self.deleted:
            assert reader.download(shared.id).code == "file_absent", (server.address, shared)

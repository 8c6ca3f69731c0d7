"""One bad machine among three, for ten minutes: bits change in its roll and in what its etcd has, its etcd is killed, its disk
is cloned, its clock is wrong. The others serve meanwhile, and `herald cluster status` alone tells which machine it is."""

import os
import random
import re
import shutil
import signal
import time

from herald_harness import admin, eventually, run
from herald_harness.cluster import Cluster, Writer, ask, needs_etcd
from herald_harness.command import herald_run
from herald_harness.freezer import send_signal
from herald_harness.faults import Clocked

pytestmark = needs_etcd
BAD = 2  # the machine
NAMED = "a name on a disk"
SECONDS = int(os.environ.get("HERALD_SOAK_SECONDS", "600"))


def change_bit(path, word, dice):
    """One bit of a letter behind each place where the file has that word."""
    data = path.read_bytes()
    places = [found.end() for found in re.finditer(re.escape(word), data)]
    with path.open("r+b", buffering=0) as file:
        for place in places:
            file.seek(place)
            file.write(bytes([data[place] ^ 1 << dice.randrange(3)]))
    return len(places)


class Damaged:
    def __init__(self, cluster, dice, folder):
        self.cluster, self.dice, self.folder = cluster, dice, folder
        self.token = admin(cluster.members[0])
        cluster.new_token()
        self.people = list(range(100))
        for number in self.people:
            account = {"login": f"person{number}", "name": f"{NAMED} {number} Ann"}
            status, answer = ask(cluster.members[0], "POST", "/v1/identities", account)
            assert status == 201, answer
        dice.shuffle(self.people)
        self.name = next(member["name"] for member in cluster.status()["members"] if self._is_bad(member))

    def _is_bad(self, member):
        return self.cluster.options[BAD]["cluster"] in (member["address"], member["address"].rsplit(":", 1)[0])

    def told(self, pattern):
        """Until who reads only that knows which machine it is, and why."""
        good = self.cluster.members[0]
        said = []

        def attempt():
            said[:] = [herald_run(self.folder, "cluster", "status", "--server", f"http://{good.host}:{good.http_port}").stdout]
            return re.search(pattern, said[0], re.M)
        eventually(attempt, lambda: "\n\n".join([f"who reads this knows which machine it is, by /{pattern}/: {said[0]}",
                                                 *(one.log_text()[-3000:] for one in self.cluster.members)]), 60)

    def roll(self):
        """While its server is off, so that nothing of it is in SQLite's journal. Who starts is compared soon."""
        server = self.cluster.members[BAD]
        server.signal(signal.SIGTERM)
        assert server.wait_exit() == 0, server.log_text()[-3000:]
        assert change_bit(self.cluster.options[BAD]["data"] / "state.db", f"{NAMED} {self.people.pop()} ".encode(), self.dice)
        self.cluster.back(BAD).wait_log(msg="installed a database snapshot from another node", seconds=60)
        self.told(rf"^{self.name} .*\n +.*this node's database")

    def etcd(self):
        """In a join token that nobody uses: a bit in what is no longer valid, and trimmed one day, would say nothing."""
        path = self.cluster.options[BAD]["data"] / "cluster" / "etcd" / "member" / "snap" / "db"
        eventually(lambda: change_bit(path, b"token/SHA256:", self.dice), "the token is in its database", 60)
        members = self.cluster.status()["members"]
        first = next(member["name"] for member in members if member["state"] != "coordinator" and not self._is_bad(member))
        report = f"etcd data of {self.name} differs from that of the other voters"
        server, good = self.cluster.members[BAD], self.cluster.members[:BAD]
        mark, before = server.log_length(), sum(one.count_log(report) for one in good)
        assert self.cluster.elect(f"chain {first}", self.token).status < 300  # A new coordinator compares the nodes soon.
        # The status may still show the report of an earlier fault, so wait for a new one. Then wait for the resync,
        # which can install a database snapshot and would thereby repair the next fault before it is detected.
        eventually(lambda: sum(one.count_log(report) for one in good) > before, "the coordinator detects this fault", 60)
        self.told(report)
        server.wait_log(msg="this node is now a voter", after=mark, seconds=60)

    def kills(self):
        """Its etcd, as the kernel does when memory is short."""
        for _ in range(self.dice.randrange(1, 4)):
            send_signal(self.cluster.members[BAD].children(), signal.SIGKILL)

    def clone(self):
        data = self.folder / "clone"
        shutil.rmtree(data, ignore_errors=True)
        shutil.copytree(self.cluster.options[BAD]["data"], data, ignore=shutil.ignore_patterns("lock", "*.sock"))
        done = run(**Cluster._options(self.cluster) | {"data": data})
        assert done.returncode == 1 and f"({self.name}) is already running at" in done.stderr, done
        self.told(rf"^{self.name} .*\n +.*started at")

    def clock(self):
        self.cluster.clocks[BAD].jump(self.dice.choice((-1, 1)) * self.dice.randrange(60, 10 * 86400))
        self.told(rf"^{self.name} .*\n +.*clock of this node")
        self.cluster.clocks[BAD].jump(0)


def test_one_bad_machine_stops_nobody_and_is_named(start, tmp_path, row):
    seed = int(os.environ.get("HERALD_SEED") or random.SystemRandom().randrange(1 << 32))
    print(f"HERALD_SEED={seed}")
    cluster, dice = Clocked.of_three(start, tmp_path), random.Random(seed)
    bad, writers, told = Damaged(cluster, dice, tmp_path), [Writer(cluster, f"writer{number}-") for number in range(2)], []
    for writer in writers:
        writer.start()
    end = time.monotonic() + SECONDS
    while time.monotonic() < end:
        for harm in dice.sample((bad.roll, bad.etcd, bad.kills, bad.clone, bad.clock), 5):
            told.append(harm.__name__)
            print(told[-1], flush=True)
            before = [len(writer.made) for writer in writers]
            harm()
            eventually(lambda before=before: all(len(writer.made) > made for writer, made in zip(writers, before, strict=True)),
                       lambda: f"the others serve after {told[-1]}", 60)
            cluster.await_ready()
            cluster.await_voters(3)
            cluster.await_all_on()
    made = {login for writer in writers for login in writer.stop()}
    cluster.await_same()
    cluster.stop()
    rolls = cluster.rolls()
    assert rolls[0] == rolls[1] == rolls[2]
    assert made <= {account[3] for account in rolls[0]["accounts"]}
    row("a bad machine among three", f"{len(told)} faults, seed {seed}: bits, kills, clones, clocks",
        f"{len(made)} accounts made meanwhile, none lost; the machine was named each time",
        worst=max(wait for writer in writers for wait in writer.waits))

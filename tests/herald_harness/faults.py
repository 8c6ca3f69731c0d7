"""A cluster whose members are on machines of their own (network.py), and everything that can happen to them.

    endure(cluster, seed, seconds): callers at all members ──► a fault, or two ──► all well again ──► the next ...
                                    in the end: every promise was kept (history.py), and the roll is the same everywhere"""

import random
import shutil
import signal
import time

from . import needs
from .clock import eventually
from .cluster import Cluster, read_roll
from .disk import SlowDisk
from .history import Caller, History
from .http import admin
from .places import Volume, WallClock

DAY = 86400
SMALL = 2  # the machine whose disk can be full


class Spread(Cluster):
    """Each member on a machine of its own."""

    def __init__(self, start, tmp_path, machines):
        super().__init__(start, tmp_path)
        self.machines = machines

    @classmethod
    def founded(cls, start, tmp_path, machines):
        """As many members as machines, ready, three of which decide."""
        made = cls(start, tmp_path, machines)
        made.found()
        made.grow(len(machines))
        made.await_voters(3)
        return made

    def _options(self):
        return self.options_at(self.machines[len(self.options)])

    @staticmethod
    def options_at(machine):
        return {"listen": f"{machine.address}:3780", "http": f"{machine.address}:3781", "cluster": machine.address,
                "etcd": needs.etcd(), "plaintext": True, "under": machine.under}


class Named(Spread):
    """Nodes that know each other by host name, as in containers."""

    def _options(self):
        return self.named(len(self.options))

    def named(self, number):
        hosts = self.folder / "hosts"
        hosts.write_text("127.0.0.1 localhost\n" + "".join(f"{one.address} alpha{at}\n" for at, one in enumerate(self.machines)))
        needs.namespaces("mount")
        under = ("unshare", "--mount", "sh", "-ec", 'mount --bind "$0" /etc/hosts; exec "$@"', hosts)
        options = self.options_at(self.machines[number])
        return options | {"cluster": f"alpha{number}", "under": (*options["under"], *under)}


class Harmed(Spread):
    """Their clocks are a day apart, their disks can be slow, and that of one full."""

    def __init__(self, start, tmp_path, machines):
        super().__init__(start, tmp_path, machines)
        self.disks, self.clocks, self.volume = [], [], None

    def _options(self):
        number, options = len(self.options), super()._options()
        place = self.folder / f"machine{number}"
        self.disks.append(SlowDisk(place))
        self.clocks.append(WallClock(place))
        self.clocks[-1].jump((number - 1) * DAY)
        if number == SMALL:
            self.volume = self.start.keep(Volume(self.folder / f"member{number}", "400m"))
            options["under"] = (*options["under"], *self.volume.under)
        return options | {"etcd": self.disks[-1].program(options["etcd"]), "env": self.clocks[-1].env}

    def rolls(self):
        copy = self.folder / "copy"  # SQLite follows the way to a place that only others see, and ends up here
        copy.mkdir()
        for file in self.volume.inside().glob("state.db*"):
            shutil.copy(file, copy)
        return [read_roll(copy if number == SMALL else options["data"]) for number, options in enumerate(self.options)]


class Faults:
    """One after the other, by a seed; `undo` makes all well again."""

    def __init__(self, cluster, dice):
        self.cluster, self.dice, self.dead, self.halted = cluster, dice, [], set()

    def kill(self, number):
        if number not in self.halted and number not in self.dead:
            self.cluster.kill(number)
            self.dead.append(number)

    def kill_all(self, _number):
        for number in range(3):
            self.kill(number)

    def halt(self, number):
        if number not in self.halted and number not in self.dead:
            self.cluster.members[number].halt()
            self.halted.add(number)

    def pull(self, number):
        self.cluster.machines[number].pull()

    def part(self, number):
        other = self.cluster.machines[(number + 1) % 3]
        self.cluster.machines[number].lose(other)
        other.lose(self.cluster.machines[number])

    def lose(self, number):
        self.cluster.machines[number].lose(self.cluster.machines[(number + self.dice.choice((1, 2))) % 3])

    def fill(self, _number):
        self.cluster.volume.fill()

    def slow(self, number):
        self.cluster.disks[number].delay(self.dice.choice((0.02, 0.1, 0.3)))

    def jump(self, number):
        self.cluster.clocks[number].jump(self.dice.randrange(-2 * DAY, 2 * DAY))

    def one(self):
        fault = self.dice.choice((self.kill, self.kill, self.kill_all, self.halt, self.pull, self.part, self.lose, self.fill,
                                  self.slow, self.jump))
        number = self.dice.randrange(3)
        fault(number)
        return f"{fault.__name__} {number}"

    def undo(self):
        self.cluster.volume.empty()
        for machine, disk in zip(self.cluster.machines, self.cluster.disks, strict=True):
            machine.mend()
            disk.delay(0)
        for number in self.halted:
            self.cluster.members[number].signal(signal.SIGCONT)
        self.dice.shuffle(self.dead)
        for number in self.dead:
            self.cluster.back(number)
        self.dead, self.halted = [], set()


def endure(cluster, seed, seconds):
    """How many faults there were, how many requests were answered, and the most memory that a member took after each fault.
    The faults are printed, so that a run that fails can be read, and played again by its seed."""
    print(f"HERALD_SEED={seed}")
    dice, told, sizes = random.Random(seed), [], []
    history, token = History(cluster.folder / "history"), admin(cluster.members[0])
    faults, callers = Faults(cluster, dice), [Caller(cluster, f"caller{number}", history, token) for number in range(4)]
    for caller in callers:
        caller.start()
    end = time.monotonic() + seconds
    while time.monotonic() < end or len(told) < seconds / 12:  # A busy machine needs longer for as many faults.
        told.append(", ".join(faults.one() for _ in range(dice.choice((1, 1, 2)))))
        print(told[-1])
        until = time.monotonic() + dice.uniform(0.2, 4)
        eventually(lambda until=until: time.monotonic() > until, "it has lasted as long as the seed says")
        faults.undo()
        before = [caller.answers for caller in callers]
        eventually(lambda before=before: all(c.answers > n + 3 for c, n in zip(callers, before, strict=True)),
                   lambda: f"all go on after {told[-1]}: {[c.wrong for c in callers]}\n\n" +
                   "\n\n".join(server.log_text()[-5000:] for server in cluster.living()), 60)
        cluster.await_all_on()
        sizes.append(max(server.rss() for server in cluster.living()))
    accounts = {}
    for caller in callers:
        accounts |= caller.stop()
    cluster.await_ready()
    cluster.await_same()
    assert len(cluster.status()["members"]) == 3
    cluster.stop()
    rolls = cluster.rolls()
    assert rolls[0] == rolls[1] == rolls[2]
    assert {row[3]: row[2].hex() for row in rolls[0]["accounts"]} == \
        {login: uuid.replace("-", "") for login, uuid in accounts.items()}
    history.close(rolls[0])
    return len(told), len(history.told), sizes


class Clocked(Cluster):
    """Each node has its own wall clock."""

    def __init__(self, start, tmp_path):
        super().__init__(start, tmp_path)
        self.clocks = []

    def _options(self):
        place = self.folder / f"clock{len(self.clocks)}"
        place.mkdir()
        self.clocks.append(WallClock(place))
        return super()._options() | {"env": self.clocks[-1].env}


class OnDisks(Cluster):
    """The etcd of each member is on a disk that can be slowed down."""

    def __init__(self, start, tmp_path):
        super().__init__(start, tmp_path)
        self.disks = []

    def _options(self):
        options = super()._options()
        self.disks.append(SlowDisk(self.folder / f"disk{len(self.disks)}"))
        return options | {"etcd": self.disks[-1].program(options["etcd"], "--log-level=info")}  # it tells who leads

    def leaders(self):
        """How many there were, one after the other."""
        return sum(server.count_log("became leader at term") for server in self.members)

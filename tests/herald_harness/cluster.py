"""A cluster of real processes: members that can be killed and come back, writers that never give up, and a look at what
lies on the disks afterwards.

    Cluster(start).found() ──► join() ──► kill(), back() ──► stop() ──► rolls(): what each has, row by row
"""

import http.client
import itertools
import json
import random
import re
import sqlite3
import threading
import time
from email.utils import parsedate_to_datetime

from . import needs
from .clock import Deadline, eventually
from .http import Http, admin, local_token, metrics
from .server import membership, reserve_port

needs_etcd = needs.mark(needs.etcd)

TABLES = ("meta", "accounts", "settings", "tokens", "changes", "requests", "reserved")  # the state; where it stands is not of it


def ask(server, method, path, body=None, headers=None, seconds=10.0):
    """(status, JSON or None) of one request. OSError: no answer."""
    connection = http.client.HTTPConnection(server.host, server.http_port, timeout=seconds)
    try:
        data = None if body is None else json.dumps(body)
        connection.request(method, path, data, {"Content-Type": "application/json", **(headers or {})})
        answer = connection.getresponse()
        text = answer.read()
        return answer.status, json.loads(text) if text else None
    except http.client.HTTPException as error:
        raise OSError(str(error)) from error
    finally:
        connection.close()


def await_health(node, status, text="", seconds=None):
    """Without `text`, the node must report no problem."""
    def matches():
        found, body = ask(node, "GET", "/health/ready")
        return found == status and (text in str(body) if text else "trouble" not in body)
    eventually(matches, lambda: f"the health check gives {status} {text}: {ask(node, 'GET', '/health/ready')}", seconds)


class Cluster:
    def __init__(self, start, tmp_path):
        self.start = start
        self.folder = tmp_path
        self.members = []  # those that run, or None, by number
        self.options = []

    @classmethod
    def of_three(cls, start, tmp_path):
        """Three members, ready, each of which decides."""
        made = cls(start, tmp_path)
        made.found()
        made.grow(3)
        made.await_voters(3)
        return made

    def _options(self):
        port = reserve_port()
        return {"listen": f"127.0.0.1:{port}", "http": f"127.0.0.1:{port + 1}", **membership()}

    def _add(self, data=None, **more):
        number = len(self.members)
        options = self._options() | {"data": data or self.folder / f"member{number}"}
        self.options.append(options)
        self.members.append(self.start(**options, **more))
        return self.members[-1]

    def found(self, data=None, **more):
        return self._add(data, **{"first_start": data is not None} | more)

    @property
    def token(self):
        """The founder's, good for two machines."""
        return self.options[0]["data"] / "cluster.token"

    def new_token(self):
        """A file with one for another machine."""
        server = self.living()[0]
        headers = {"Authorization": "Bearer " + admin(server)}

        def create():
            """A node responds with 503 during an election."""
            status, answer = ask(server, "POST", "/v1/cluster/tokens", headers=headers)
            assert status == 503 or "token" in answer, (status, answer)
            return answer.get("token")
        token = eventually(create, server.log_text)
        file = self.folder / "token"
        file.touch(0o600)
        file.write_text(token, encoding="utf-8")
        return file

    def join(self, token=None, **more):
        return self._add(join_file=token or self.token, **more)

    def grow(self, count):
        """So many that joined at once, ready."""
        threads, first = [], len(self.members)
        for number in range(first, count):
            self.options.append(self._options() | {"data": self.folder / f"member{number}"})
            self.members.append(None)
            more = {"join_file": self.token, "first_start": False}
            threads.append(threading.Thread(target=self.back, args=(number,), kwargs=more))
            threads[-1].start()
        for thread in threads:
            thread.join()
        assert all(self.members)
        self.await_ready()

    def await_ready(self):
        for server in self.living():
            eventually(lambda server=server: self.is_ready(server),
                       lambda server=server: f"{server.address} is ready: {ask(server, 'GET', '/health/ready')}\n"
                                             f"{server.log_text()[-4000:]}")

    def await_time(self, ahead):
        """Waits until each node's time is `ahead` seconds ahead. A node follows its clock only after asking the others."""
        def has_followed(server):
            with Http(server, host=server.host) as client:
                date = client.request("GET", "/health/live").header("Date")
            return abs(parsedate_to_datetime(date).timestamp() - time.time() - ahead) < 30
        eventually(lambda: all(map(has_followed, self.living())), "all nodes follow their clocks")

    @staticmethod
    def is_ready(server):
        try:
            return ask(server, "GET", "/health/ready")[0] == 200
        except OSError:
            return False

    def living(self):
        return [server for server in self.members if server is not None]

    def random_node(self, dice):
        """Waits while all nodes are down. Retrying without I/O would hold the interpreter lock and stall the test's thread."""
        return dice.choice(eventually(self.living, "a node runs", 60))

    def kill(self, number):
        self.members[number].kill()
        self.members[number] = None

    def back(self, number, **more):
        self.members[number] = self.start(**self.options[number], **more)
        return self.members[number]

    def status(self, server=None):
        server = server or self.living()[0]
        token = local_token(server)
        return ask(server, "GET", "/v1/cluster", headers=token and {"Authorization": f"Bearer {token}"})[1]

    def elect(self, rule, token=None):
        """Sets the rule that chooses the coordinator, at the first running node, and returns the response."""
        server = self.living()[0]
        with Http(server, host=server.host) as http:
            return http.request("PUT", "/v1/settings/cluster.election", rule.encode(), token=token or admin(server))

    def number_of(self, name):
        """Machines that join at once are named as they come."""
        address = next(member["address"] for member in self.status()["members"] if member["name"] == name)
        return next(number for number, options in enumerate(self.options)
                    if options["cluster"] in (address, address.rsplit(":", 1)[0]))

    def told(self, number):
        """What the others say of that member."""
        return next(member for member in self.status()["members"]
                    if self.options[number]["cluster"] in (member["address"], member["address"].rsplit(":", 1)[0]))

    def role(self, number):
        return self.told(number)["role"]

    def await_voters(self, count):
        def voters():
            try:
                return sum(member["role"] == "voter" for member in self.status()["members"]) == count
            except (OSError, TypeError, KeyError):
                return False
        eventually(voters, lambda: "\n\n".join([f"{count} members decide", *(one.log_text()[-3000:] for one in self.living())]),
                   30)

    def stop(self):
        """All at once; they need each other no more."""
        for server in self.living():
            server.signal(15)
        for server in self.living():
            assert server.wait_exit() == 0, server.log_text()

    def rolls(self):
        """What each member has on its disk, by table; they must have stopped."""
        return [read_roll(options["data"]) for options in self.options]

    def await_same(self):
        """Waits until all nodes have the same revision and the last room message, which does not advance the revision."""
        def position(server):
            return self.status(server)["clock"], stored_messages(server)
        self._await_nodes(position, lambda positions: len(set(positions)) == 1, "all nodes have the same changes and messages")

    def await_all_on(self):
        """Until each has what one of them has now; more may be made meanwhile."""
        def clock(server):
            return self.status(server)["clock"]
        now = max(map(clock, self.living()))
        self._await_nodes(clock, lambda clocks: min(clocks) >= now, f"all members have come to {now}", 30)

    def _await_nodes(self, read, good, what, seconds=None):
        values = []

        def attempt():
            values[:] = map(read, self.living())
            return good(values)
        eventually(attempt, lambda: "\n\n".join([f"{what}: {values}", *(one.log_text()[-5000:] for one in self.living())]),
                   seconds)


def stored_messages(server):
    """Returns how many room messages the node's database has ever stored, or a value that equals no other."""
    found = re.search(r"(?m)^herald_history_stored_total (\d+)$", metrics(server))
    return int(found[1]) if found else f"no count from {server.address}"


def read_roll(data):
    """But how much time has passed: who stops last may be told of more than the others."""
    with sqlite3.connect(f"file:{data}/state.db?mode=ro", uri=True) as database:
        roll = {table: database.execute(f"SELECT * FROM {table} ORDER BY 1").fetchall() for table in TABLES}
        names = [column[1] for column in database.execute("PRAGMA table_info(meta)")]
    roll["meta"] = {name: value for name, value in zip(names, roll["meta"][0], strict=True) if name != "elapsed_ms"}
    return roll


class Writer(threading.Thread):
    """Makes accounts, one after the other, until told to stop: each until it is known that it was done, at whichever
    member answers."""

    def __init__(self, cluster, name):
        super().__init__(daemon=True)
        self.cluster, self.prefix = cluster, name
        self.made, self.waits = {}, []  # login: uuid; how long each took
        self.over = threading.Event()
        self.dice = random.Random(name)
        self.wrong = None

    def run(self):
        try:
            for number in itertools.count():
                if self.over.is_set():
                    return
                self.make(f"{self.prefix}{number}")
        except AssertionError as error:
            self.wrong = str(error)

    def make(self, login):
        began, deadline = time.monotonic(), Deadline(60)
        while True:
            assert not deadline.passed(), f"{login} is not made after a minute"
            server = self.cluster.random_node(self.dice)
            try:
                status, answer = ask(server, "POST", "/v1/identities", {"login": login},
                                     {"Idempotency-Key": f"the key of {login}, once and for all"}, 7)
            except (OSError, ValueError):
                continue
            if status == 503:
                continue
            assert status == 201, f"{login}: {status} {answer}"
            self.made[login] = answer["uuid"]
            self.waits.append(time.monotonic() - began)
            return

    def stop(self):
        self.over.set()
        self.join(90)
        assert not self.is_alive() and self.wrong is None, self.wrong
        return self.made


def await_tree(cluster):
    """Of n members, n - 1 links, each with two ends."""
    living = cluster.living()
    eventually(lambda: sum(server.links() for server in living) == 2 * (len(living) - 1),
               lambda: "one tree\n" + "\n\n".join(server.log_text()[-2000:] for server in living))

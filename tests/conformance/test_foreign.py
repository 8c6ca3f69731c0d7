"""server-protocol.md, Third-party compatibility: trees of three with a heraldd in the middle, and servers of two
kinds around it, as others wrote them: each keeps names, closes at what it does not take, and never forgets a server
that it has heard of.

What they do is data here (KINDS); a thread plays it on a hand-made link."""

import select
import threading

import pytest
from herald_harness import Deadline, eventually, new_name, new_secret
from herald_harness.connection import Connection, wait_for

PAIR = {"username", "secret"}
TAKES = {"AUTHENTICATE": {"secret"}, "LOCK_REQUEST": PAIR, "LOCK_DENIED": PAIR, "ACTIVITY_BROADCAST": {"activity"},
         "SERVER_ANNOUNCE": {"id", "load", "hostname", "port"}, "INVALID_MESSAGE": {"info"}}

# needs: members without which it closes. strict: at any other member, too. waits: for the permission of each id that it has
# ever heard of, and says itself who allows a name; for as many as there were ids; or for one of each link. deaf_at: the nth
# of these for one name ends its reader, while its link stays up and it goes on announcing itself. port: where it listens.
KINDS = {
    "signing": {"needs": TAKES | {"LOCK_ALLOWED": PAIR | {"server"}}, "waits": "ids"},
    "strict": {"needs": TAKES | {"LOCK_ALLOWED": PAIR}, "strict": True, "waits": "number"},
    "deaf after a denial": {"needs": TAKES | {"LOCK_ALLOWED": PAIR}, "waits": "number", "deaf_at": ("LOCK_DENIED", 1)},
    "one answer": {"needs": TAKES | {"LOCK_ALLOWED": PAIR}, "waits": "one", "deaf_at": ("LOCK_ALLOWED", 2), "port": "4001"},
}


class Foreign:
    """A server that others wrote. It outlives its links: join() gives it another."""

    def __init__(self, kind):
        self.kind = {"strict": False, "deaf_at": ("", 0), "port": 1} | KINDS[kind]
        self.signs = self.kind["waits"] == "ids"
        self.names, self.wanted, self.heard = {}, {}, []
        self.known = set()  # for ever
        self.fault = None
        self.told = []  # (command, name)
        self.asked = threading.Event()  # by a LOCK_REQUEST
        self.peer = None

    def join(self, peer):
        """Lives on this link until it ends."""
        if self.peer is not None:
            peer.id = self.peer.id
        self.peer = peer
        peer.is_asked = True
        self.asked.clear()
        peer.keep_announcing(load=1000, port=self.kind["port"])
        threading.Thread(target=self._live, args=(peer,), daemon=True).start()

    def _live(self, peer):
        try:
            while wait_for(peer.sock, select.POLLIN, 60) and (message := Connection.receive(peer)) is not None:
                fault = self._refuses(message)
                if fault:
                    self.fault = fault
                    peer.close()
                    return
                self.told.append((message["command"], message.get("username")))
                if self.told.count(self.told[-1]) == self.kind["deaf_at"][1] and self.told[-1][0] == self.kind["deaf_at"][0]:
                    return
                getattr(self, "_on_" + message["command"].lower(), lambda message: None)(message)
        except (AssertionError, OSError, ValueError):  # closed by the test
            pass

    def _refuses(self, message):
        needs, has = self.kind["needs"].get(message["command"], set()), set(message) - {"command"}
        unwanted = message["command"] == "LOCK_ALLOWED" and message["username"] not in self.wanted
        if needs - has or unwanted or (self.kind["strict"] and has - needs):
            return f"it does not take {dict(message)}"
        return None

    def _on_server_announce(self, message):
        self.known.add(message["id"])

    def _on_activity_broadcast(self, message):
        self.heard.append(message["activity"])

    def _on_lock_request(self, message):
        name, secret = message["username"], message["secret"]
        if name in self.names:
            self.peer.deny(name, secret)
        else:
            self.names[name] = secret
            self.peer.allow(name, secret, server=self.peer.id if self.signs else None)
        self.asked.set()

    def _on_lock_denied(self, message):
        if self.names.get(message["username"]) == message["secret"]:
            del self.names[message["username"]]
        if message["username"] in self.wanted:
            self.wanted[message["username"]] = None

    def _on_lock_allowed(self, message):
        permissions = self.wanted[message["username"]]
        if permissions is not None:
            permissions.append(message.get("server"))

    def registers(self, name, secret):
        """One of its clients wants the name: whether it gets it."""
        if name in self.names:
            return False
        self.wanted[name] = permissions = []
        self.names[name] = secret
        self.peer.request(name, secret)

        def decided():
            all_allow = {"ids": self.known <= set(permissions), "number": len(permissions) >= len(self.known),
                         "one": len(permissions) > 0}[self.kind["waits"]]
            return all_allow or self.wanted[name] is None or self.fault
        eventually(decided, lambda: f"the answers of {self.known}; there are {permissions}")
        assert self.fault is None, self.fault
        return self.wanted[name] is not None


def all_know_each_other(server, west, east):
    eventually(lambda: east.peer.id in west.known and west.peer.id in east.known, "all servers know each other")
    for one in (west, east):
        assert one.fault is None, one.fault
    return server


@pytest.fixture(params=[("signing", "strict"), ("strict", "signing"), ("signing", "signing"), ("strict", "strict")],
                ids="-".join)
def tree(request, start, dial, parent):
    """West is the parent of a heraldd, east its child. A function starts it all (again), and returns the heraldd."""
    west, east = (Foreign(kind) for kind in request.param)
    up = parent()
    servers = []

    def grow():
        servers.append(start.restart(servers[-1], connect=up.address) if servers else start(parent=up))
        server = servers[-1]
        link = up.accept(server.secret)
        if west.kind["strict"]:  # the member `herald`
            link.send({"command": "INVALID_MESSAGE", "info": "unknown member"})
            link.close()
            link = up.accept(server.secret)
            assert "herald" not in link.authenticate
        west.join(link)
        east.join(dial(server))
        return all_know_each_other(server, west, east)
    return grow, west, east


def test_names_are_registered_everywhere_once(tree):
    """Registration locks, among servers that others wrote: of the three each registers, and none what another has."""
    grow, west, east = tree
    server = grow()
    names = [(new_name(), new_secret()) for _ in range(3)]
    assert server.registers(*names[0])
    assert west.registers(*names[1])
    assert east.registers(*names[2])
    for name, secret in names:
        assert west.names[name] == east.names[name] == secret
        server.client().login(name, secret)
        assert not server.registers(name, new_secret())
    taken = new_name()
    east.names[taken] = new_secret()  # it alone knows this one
    assert not west.registers(taken, new_secret())
    assert not server.registers(taken, new_secret())
    assert west.fault is None and east.fault is None


def test_a_child_that_registers_first_is_answered_as_it_takes_it(tree):
    """Registration locks: a newcomer is asked for a name, so that the first answer to it fits; it keeps that name."""
    grow, west, east = tree
    grow()
    assert east.asked.wait(Deadline().left())
    assert east.registers(new_name(), new_secret())
    assert west.registers(new_name(), new_secret())
    assert not [name for one in (west, east) for command, name in one.told if command == "LOCK_DENIED"]


def test_activities_pass_between_them(tree):
    """Forwarding: what is said at one is heard at all, in a form that they take."""
    grow, west, east = tree
    listener = grow().anonymous()
    for number, speaker, others in ((1, west, [east]), (2, east, [west])):
        speaker.peer.broadcast({"n": number, "authenticated_user": "bob"})
        listener.hear(n=number, authenticated_user="bob")
        for other in others:
            eventually(lambda: [one for one in other.heard if one["n"] == number], "it is heard")
    listener.publish({"n": 3})
    eventually(lambda: west.heard[-1:] == east.heard[-1:] == [{"n": 3, "authenticated_user": "anonymous"}], "it is heard")
    assert west.fault is None and east.fault is None


def test_after_a_restart_they_go_on(tree):
    """SERVER_ANNOUNCE: the id outlives a restart, or those that never forget a server would wait for it for ever."""
    grow, west, east = tree
    server = grow()
    name, secret = new_name(), new_secret()
    assert server.registers(name, secret)
    server.kill()
    server = grow()
    assert len(west.known) == len(east.known) == 2
    assert not server.registers(name, new_secret())
    assert server.registers(new_name(), new_secret())
    assert west.registers(new_name(), new_secret())
    assert east.registers(new_name(), new_secret())


def test_who_waits_for_a_server_that_has_gone_for_good_is_answered_for_it(tree, dial):
    """Registration locks: Herald allows in the name of those that it has announced there and has forgotten since."""
    grow, west, east = tree
    server = grow()
    gone = dial(server, announce=1000)
    eventually(lambda: gone.id in west.known and gone.id in east.known, "it is known")
    gone.close()
    server.wait_log(msg="server removed from the tree")
    assert west.registers(new_name(), new_secret())
    assert east.registers(new_name(), new_secret())


def test_a_newcomer_is_not_deafened_by_what_it_is_asked(start, dial):
    """Registration locks: the name that a newcomer is asked for is not taken back: it would hear nothing any more."""
    server = start()
    east = Foreign("deaf after a denial")
    east.join(dial(server))
    assert east.asked.wait(Deadline().left())
    assert server.registers(new_name(), new_secret())


def test_what_herald_denies_itself_deafens_nobody_else(start, dial):
    """Registration locks: a request that Herald denies goes no further, nor does the denial."""
    server = start()
    name, _ = server.register()
    west, east = Foreign("strict"), Foreign("deaf after a denial")
    west.join(dial(server))
    east.join(dial(server))
    all_know_each_other(server, west, east)
    assert not west.registers(name, new_secret())
    assert server.registers(new_name(), new_secret())


@pytest.mark.parametrize("kind", ["signing", "strict"])
def test_who_wants_one_answer_is_given_one_when_all_have_allowed(start, dial, kind):
    """Registration locks: one LOCK_ALLOWED for all, to who announces its port as a text."""
    server = start()
    west, east = Foreign(kind), Foreign("one answer")
    west.join(dial(server))
    east.join(dial(server))
    all_know_each_other(server, west, east)
    taken = new_name()
    west.names[taken] = new_secret()  # it alone knows this one
    assert east.registers(new_name(), new_secret())
    assert not east.registers(taken, new_secret())
    assert server.registers(new_name(), new_secret())


def test_a_parent_behind_a_forwarded_port_gets_one_answer(start, dial, parent):
    """Registration locks: the parent announces port "4001", and Herald has dialled another port."""
    up = parent()
    server = start(parent=up)
    west, east = Foreign("one answer"), Foreign("strict")
    west.join(up.accept(server.secret))
    east.join(dial(server))
    all_know_each_other(server, west, east)
    name = new_name()
    assert west.registers(name, new_secret())
    assert server.registers(new_name(), new_secret())
    assert west.told.count(("LOCK_ALLOWED", name)) == 1


def answer_for_subtree(link, other):
    """Acts as a third-party server that forwards a lock request and returns only the verdict of the server behind it."""
    try:
        while wait_for(link.sock, select.POLLIN, 60) and (message := Connection.receive(link)) is not None:
            if message["command"] == "LOCK_ALLOWED":
                other.allow(message["username"], message["secret"])
            else:
                other.send(dict(message))
    except (AssertionError, OSError, ValueError):  # The test has closed the link.
        pass


@pytest.mark.long
def test_one_answer_for_a_subtree_completes_the_first_registration(start, dial, parent):
    """Registration locks: in the chain Herald, third-party server, Herald, both ends register at the first attempt."""
    up = parent()
    top, bottom = start(register_timeout="12s"), start(parent=up, register_timeout="12s")
    upper, lower = dial(top), up.accept(bottom.secret)
    lower.id = upper.id
    for link, other in ((upper, lower), (lower, upper)):
        link.is_asked = True
        link.keep_announcing(load=1000, port="4001")
        threading.Thread(target=answer_for_subtree, args=(link, other), daemon=True).start()
    for server in (top, bottom):
        server.wait_log(msg="server discovered", count=2)
    for server, other in ((top, bottom), (bottom, top)):
        name, secret = new_name(), new_secret()
        assert server.registers(name, secret)
        other.client().login(name, secret)

"""Repeated, interrupted and concurrent runs of `herald apply` end in the same state, also in a cluster."""

import contextlib
import fcntl
import json
import os
import signal
import socket
import socketserver
import threading

import pytest
from herald_harness.cluster import Cluster
from herald_harness.command import DONE, REFUSED, UNKNOWN, UNREACHABLE, Command, herald_run
from herald_harness.dice import new_dice
from herald_harness.replicas import await_equal_tables
from herald_harness.site_files import Site, large_file, secret, signing_secret, text_of

PIPE_SIZE = 4096


def random_file(dice, previous):
    """Each file is complete, so it also works on a new server. A user's entry always has the keys that Site.state reads.

    A former secret cannot return, so an entry has either its secret from `previous`, by name, or a new one."""
    def some(*choices, least=0):
        return dice.sample(choices, dice.randint(least, len(choices)))

    def optional(keys):
        return dict(some(*keys.items()))

    def version(name):
        return f"{name}-{dice.randrange(2)}"

    def next_secret(name):
        return previous[name] if name in previous and dice.random() < 0.5 else secret(f"{name}-{dice.getrandbits(48):x}")

    def section(names, make):
        return {name: {"absent": True} if dice.random() < 0.2 else make(name) for name in some(*names.split(), least=1)}

    def user(login):
        flags = {key: dice.random() < 0.3 for key in ("email-verified", "admin")} | {"disabled": login == "dan"}
        name = dice.choice([login, f"{login.title()}."])  # A file can only respell a name or an address.
        address = f"{dice.choice([login, login.title()])}@example.org"
        return {"name": name, "email": address} | flags | {"last-name": dice.choice(["Roth", "ROTH"])}

    def app(name):
        claims = some({"name": "role", "value": version("role"), "group": groups[0]}, {"name": "mail", "from": "email"},
                      {"name": "groups", "value": ["staff"]})
        client = {"redirect": some("https://a.example/1", "https://a.example/2", least=1), "stream": True} | optional(
            {"claims": claims, "scope": some("email", "groups"), "require-pkce": True})
        client |= dice.choice([{"room": some("@general", *groups)}, {"all-rooms": True}])
        kinds = [client | {"public": True}, client | {"client-secret": next_secret(name)},
                 {"forward": f"https://{version(name)}.example"} | optional({"app-passwords": True})]
        admitted = dice.choice([{"everyone": True}, {"group": some(*groups, least=1)}])
        return dice.choice(kinds) | admitted | optional({"display-name": version(name)})

    def webhook(name):
        outgoing = {"url": f"http://127.0.0.1:9/{version(name)}", "webhook-secret": signing_secret(version(name))}
        incoming = {"as": version("bot"), "webhook-secret": next_secret(name)}
        room = {"to": dice.choice(["@general", *groups])}
        return dice.choice([incoming | room, outgoing | room, outgoing | {"accounts": True}])

    def token(name):
        rights = [{"scope": some("metrics", "backup", least=1)}, {"scope": "act-as", "act-for": groups[0]},
                  {"scope": "act-as", "act-for-everyone": True}]
        return dice.choice(rights) | {"token-secret": next_secret(name)} | optional({"expires": "2090-01-01"})

    users, groups = some("ann", "bob", "cat", "dan", least=1), some("family", "ops", "guests", least=1)
    file = {"settings": section("herald.name shop/colour", version), "users": {login: user(login) for login in users},
            "groups": {name: {"members": some(*users)} | optional({"notify": "all", "past": "all"}) for name in groups},
            "apps": section("wiki tv", app), "webhooks": section("alerts log", webhook), "tokens": section("cron shop", token)}
    return dict(some(*file.items(), least=len(file)))


@pytest.mark.parametrize("files", [10, pytest.param(100, marks=pytest.mark.long)])
def test_a_sequence_of_random_files_ends_like_the_last_file_on_a_new_server(start, home, files):
    dice, site, entries = new_dice(), Site(start(), home), {}
    for _ in range(files):
        secrets = {name: value for name, entry in entries.items() for key, value in entry.items()
                   if key.endswith("-secret") and "url" not in entry}
        file, before, new = random_file(dice, secrets), site.state(), Site(start(), home)
        entries |= file["apps"] | file["webhooks"] | file["tokens"]
        site.converge(file)
        new.apply(file)
        expected = new.state()
        for section, objects in site.state().items():
            unlisted = {name: kept for name, kept in before[section].items() if name not in file[section]}
            assert objects == unlisted | expected[section], text_of(file)
        new.server.stop()


def begin(start, home, directory, file, **more):
    command = start.keep(Command(home, "apply", "-", "--data", directory, **more))
    command.type(text_of(file))
    command.end_input()
    return command


@contextlib.contextmanager
def halfway(start, site, file):
    """Yields a run that has begun to write. It cannot print more than PIPE_SIZE bytes until the block ends."""
    reading, writing = os.pipe()
    with open(reading, "rb", buffering=0) as output:
        with open(writing, "wb") as pipe:
            if fcntl.fcntl(pipe, fcntl.F_SETPIPE_SZ, PIPE_SIZE) != PIPE_SIZE:
                pytest.skip("the smallest pipe of this kernel holds all the output")
            command = begin(start, site.home, site.server.directory, file, stdout=pipe)
        assert output.read(1)
        yield command
        command.out += output.read().decode().splitlines()


def test_a_repeat_completes_a_run_that_was_killed_or_has_lost_its_server(start, home):
    file, site, other = large_file(250), Site(start(), home), Site(start(), home)
    lines = other.apply(file)
    with halfway(start, site, file) as command:
        command.signal(signal.SIGKILL)
    command.expect_exit(-signal.SIGKILL)
    with halfway(start, site, file) as command:
        site.server.kill()
    command.expect_exit(UNKNOWN)
    assert "run the command again" in command.err[-1]
    site.server = start.restart(site.server)
    rest = site.converge(file)
    assert 0 < len(rest) < len(lines) and rest == lines[-len(rest):]
    assert site.state() == other.state()


@pytest.mark.open
def test_a_visitor_who_registers_a_planned_login_during_the_run_gets_nothing(start, home):
    file = {"settings": {f"key{number}": "x" for number in range(250)}, "users": {"ida": {"admin": True}}}
    site = Site(start(), home)
    with halfway(start, site, file) as command:
        assert site.server.registers("ida", secret("visitor"))
    command.expect_exit(REFUSED)
    assert "self-registered" in command.err[0] and "ida: it would become an admin" in command.err[2]
    assert "applied only in part" in command.err[3]
    assert site.select("SELECT login FROM accounts WHERE admin") == []


def test_a_change_by_hand_during_the_run_is_reported(start, home):
    file, site = large_file(250), Site(start(), home)
    site.apply({"users": {"ida": {"name": "IDA"}}})
    file["users"]["ida"] = {"name": "Ida"}
    with halfway(start, site, file) as command:
        site.by_hand("user", "modify", "ida", "--name", "Ída")
    command.expect_exit(DONE)
    assert 'user ida: changed name (was "Ída")' in command.out and command.out[-1] == f"changed {len(command.out) - 1}"


def test_a_plan_sees_one_state_of_the_database_and_its_outdated_step_is_a_conflict(start, home):
    def ask(**request):
        connection.sendall(json.dumps(request).encode() + b"\n")
        return json.loads(lines.readline())
    site = Site(start(), home)
    with socket.socket(socket.AF_UNIX) as connection, connection.makefile() as lines:
        connection.connect(str(site.server.directory / "control.sock"))
        assert ask(command="apply_begin")["ok"]
        site.by_hand("user", "add", "ida")
        assert ask(command="apply_plan", kind="user", name="ida")["result"] == {"steps": [{"action": "created"}]}
        assert ask(command="apply_step")["code"] == "conflict"


def test_it_waits_for_the_server_and_ignores_other_servers_and_tokens(start, home):
    site, file = Site(start(), home), {"users": {"ida": None}}
    site.server.kill()
    done = site.attempt(file, "--timeout", "200ms")
    assert done.returncode == UNREACHABLE and "the server is not running" in done.stderr
    command = begin(start, home, site.server.directory, file, HERALD_SERVERS="ftp://[", HERALD_TOKEN="herald_wrong")
    command.wait_err("waiting: no server is running")
    start.restart(site.server)
    command.expect_exit(DONE)
    assert command.out == ["user ida: created", "changed 1"]


def test_steps_that_keep_being_undone_do_not_restart_the_timeout(home):
    class Control(socketserver.StreamRequestHandler):
        """Every plan has two steps, and the second step meets a conflict."""

        def handle(self):
            steps = iter([{"result": {}}, {"code": "conflict", "error": "another writer was faster"}])
            for line in self.rfile:
                is_step = json.loads(line)["command"] == "apply_step"
                response = next(steps) if is_step else {"result": {"steps": [{"action": "created"}]}}
                self.wfile.write(json.dumps({"ok": "result" in response} | response).encode() + b"\n")

    with socketserver.UnixStreamServer(str(home / "control.sock"), Control) as server:
        threading.Thread(target=server.serve_forever, args=(0.05,), daemon=True).start()
        try:
            done = herald_run(home, "apply", "-", "--data", home, "--timeout", "1s", input="users: {ida: {}, tom: {}}")
        finally:
            server.shutdown()
    assert done.returncode == UNREACHABLE and "timed out: another writer was faster" in done.stderr


@pytest.mark.open
def test_it_works_on_each_node_and_on_all_at_once_and_waits_for_quorum(start, home, tmp_path):
    cluster, dice = Cluster.of_three(start, tmp_path), new_dice()
    sites = [Site(node, home) for node in cluster.living()]
    commands = [begin(start, home, site.server.directory, large_file(20)) for site in sites]
    for command in commands:
        command.expect_exit(DONE)
    created = [line for command in commands for line in command.out if line.endswith("created")]
    assert len(created) == len(set(created)) == 75
    for site in sites:
        file = random_file(dice, {})
        assert site.apply(file)
        assert [other.apply(file) for other in sites] == [[], [], []]
    await_equal_tables(cluster)

    cluster.kill(1)
    cluster.kill(2)
    done = sites[0].attempt(file, "--timeout", "500ms")
    assert (done.returncode, done.stdout) == (UNREACHABLE, "") and "timed out" in done.stderr
    command = begin(start, home, sites[0].server.directory, {"users": {"late": None}})
    cluster.back(1)
    command.expect_exit(DONE, seconds=60)
    assert command.out == ["user late: created", "changed 1"]


@pytest.mark.long
def test_it_works_on_a_node_of_a_cluster(start, home, tmp_path):
    cluster = Cluster.of_three(start, tmp_path)
    cluster.await_ready()
    assert Site(cluster.members[2], home).converge(large_file(5))
    await_equal_tables(cluster)

"""Administrative commands need no credentials for a user who can open the control socket."""

import contextlib
import functools
import json
import re
import select
import shlex
import signal
import socket
import subprocess

import pytest
from herald_harness import needs
from herald_harness.apart import apart
from herald_harness.avatars import png
from herald_harness.clock import eventually
from herald_harness.cluster import Cluster
from herald_harness.command import DONE, REFUSED, UNREACHABLE, USAGE, Command, herald_run, url
from herald_harness.factors import Site, credentials_of
from herald_harness.http import Http, admin, control
from herald_harness.mail_requests import add_user, use
from herald_harness.mail_server import MailServer
from herald_harness.moderation import Dispute
from herald_harness.replicas import await_equal_tables
from herald_harness.signups import Link
from herald_harness.veil import make_certificate

DEFAULT = {"listen": "127.0.0.1:3780"}
PREFIX = "herald_local_"
AS_A_USER = ("unshare", "--map-user=1000")  # The default data directory of root is that of the installed service.


def isolated(test):
    """Runs a test in its own network namespace, because a command without --server may contact the default port."""
    @functools.wraps(test)
    def run(**fixtures):
        apart(fixtures["shell"].home, lambda: test(**fixtures))
    return run


class Shell:
    """Runs commands on the machine of `server`."""

    def __init__(self, home, fleet):
        self.home, self.fleet, self.server, self.lines = home, fleet, None, []

    def start(self, **options):
        self.server = self.fleet(**options)
        self.server.wait_log(msg="listening" if options.get("http") == "off" else "listening for HTTP")
        return self.server

    def __call__(self, line, status=DONE, **more):
        self.lines.append(line)
        done = herald_run(self.home, *shlex.split(line), **{"HERALD_DATA": str(self.server.directory)} | more)
        assert done.returncode == status and PREFIX not in done.stdout + done.stderr, done
        return done

    def background(self, line):
        self.lines.append(line)
        return self.fleet.keep(Command(self.home, *shlex.split(line), HERALD_DATA=str(self.server.directory)))

    def unused(self, command):
        """Returns the subcommands that have not been run."""
        names = re.search(r"use one of (.*); see", self(command, USAGE).stderr)[1].split(", ")
        return {name for name in names if not any(line.split()[:2] == [command, name] for line in self.lines)}


@pytest.fixture
def shell(home, start):
    return Shell(home, start)


def token_of(server):
    return control(server, command="local_token")["result"]["token"]


def administer(shell, site):
    """Runs the administrative commands that need neither mail nor a cluster. /mnt is the home directory."""
    (shell.home / "logo.png").write_bytes(png())
    (shell.home / "users.csv").write_text("login,name,groups,admin\ncleo,Cleo,staff,true\n")
    user, link = site.add_user("ann"), Link(site, approve=True, uses=2)
    message = site.request("POST", "/v1/activities?to=@general", {"text": "hello"}, user=(user.login, user.password))
    assert message.status < 300
    stored = json.loads(shell(f"history --to @general --json -u ann --password {user.password} -s {url(site.server)}").stdout)
    password = site.add(user, site.sign_in(user), "app_password", label="phone")
    assert site.request("POST", "/v1/rooms", {"name": "lunch"}, user=(user.login, user.password)).status == 201
    for line in f"""user add bob --password 'correct horse' --email bob@example.org
            user list; user show bob; lookup bob; reverse-lookup {user.uuid}; list users; create dora
            group add staff ann bob; group add ops; group list; group list staff; group mute staff bob; group unmute staff bob
            group promote staff ann; group demote staff ann; group speakers staff ops; group speakers staff ''
            group options staff --past all; group remove staff bob; group rename ops night; group delete night
            user import /mnt/users.csv --columns admin=admin; user import /mnt/users.csv --update
            user export /mnt/all.jsonl --with-secrets --settings
            user modify cleo --name Cleopatra --avatar /mnt/logo.png; user modify dora --disabled yes; user link cleo
            user enable dora; user disable dora
            credential list cleo; credential remove ann {password["id"]}; credential reset cleo
            settings set motto hello; settings get motto; settings list; settings delete motto
            settings set herald.admin_second_factor on; settings delete herald.admin_second_factor
            settings set herald.private on
            signup add --group staff; signup list; signup requests; signup approve {link.use().json["id"]}
            signup reject {link.use().json["id"]}; signup delete {link.id}
            webhook add alerts --to staff --as robot; webhook list; webhook resume alerts; webhook delete alerts
            backup /mnt/all.backup; user export-data ann /mnt/ann; mirror /mnt/mirror --once --both-ways
            message delete {stored["id"]}; message purge --by ann --yes; file usage; file logo /mnt/logo.png; file purge ann -y
            room list; room add lunch cleo; room joins lunch; room members lunch; room remove lunch cleo
            room delete lunch -y
            user delete dora; user erase bob --yes""".replace("\n", ";").split(";"):
        shell(line)
    cleo = site.manage("GET", "/v1/identities?login=cleo")
    assert (cleo["name"], cleo["admin"]) == ("Cleopatra", True)


CLOSED = {"env": {"HERALD_DIRECTORY": "authenticated"}, "registration": "admin", "metrics": "admin"}


@isolated
def test_every_administrative_command_runs_without_credentials_and_leaves_no_token(shell, start, tmp_path):
    mail = start.keep(MailServer(tmp_path))
    site = Site(shell.start(log_level="debug", **DEFAULT, **CLOSED, **mail.options()))
    administer(shell, site)
    shell("group options staff --notify all")  # A cluster with a node of 0.3.0 refuses this option.
    for line in "mail test ann@example.org", "mail status", "group add new", "mail invite new", "mail invitations":
        shell(line)
    assert "is not connected" in shell("user disconnect cleo", REFUSED).stderr
    history = [json.loads(line) for line in shell("user history cleo --json").stdout.splitlines()]
    assert {event["by"]["kind"] for event in history} == {"server"}
    shell.background("top").wait_out()
    watch = shell.background("settings watch")
    eventually(lambda: shell("settings set motto again") and watch.out, "the watch prints a change")

    as_a_user = {"user": {"token"}, "mail": {"verify"}, "credential": {"add", "totp", "recovery-codes"},
                 "message": {"edit", "import"},  # An import needs a stopped server instead.
                 "file": {"get", "list", "delete"}, "room": {"create", "join", "leave"},
                 "group": set(), "settings": set(), "signup": set(), "webhook": set()}
    assert {command: shell.unused(command) for command in as_a_user} == as_a_user
    audited = [line.text for line in site.server.log if "via=control_socket" in line.text]
    for event in "account_made", "backup_made", "link_made", "message_deleted":
        assert any(event in line for line in audited), (event, audited)
    assert not [line for line in audited if " token=" in line or " address=" in line]
    assert len(site.control("token_list")["tokens"]) == 1 and PREFIX not in site.server.log_text()
    files = [*shell.home.rglob("*"), *site.server.directory.rglob("*")]
    assert not [file for file in files if file.is_file() and PREFIX.encode() in file.read_bytes()]


@pytest.mark.open
@isolated
def test_commands_that_work_anonymously_or_as_a_user_gain_no_rights(shell):
    site = Site(shell.start(**DEFAULT))
    add_user(site, login="ann", email="ann@example.org")
    for line in "user list", "user list --json", "user show ann --json", "lookup ann", "settings list":
        local, named = shell(line), shell(f"{line} --server {url(site.server)}")
        assert (local.stdout, local.stderr) == (named.stdout, named.stderr)
    for line in "delete ann", "modify ann --name Ann", "credential add ann phone", "mail verify ann", "rooms", "room create a":
        shell(line, USAGE)
    for name in "delete", "modify":
        assert f"like user {name}, but may ask for the user's password on the server too" in shell("--help").stdout
    shell("user token ann", USAGE)
    for line in "user show ann", "user export --with-secrets", f"user export --data {site.server.directory}":
        assert "ann@example.org" in shell(line).stdout
    shell("user add dora --email dora@example.org --email-verified yes")
    shell("user modify dora --new-password 'correct horse' --remove-ssh-keys")
    shell("group add staff")
    shell("user add emil --group staff")
    assert "staff" in shell("user show emil").stdout
    assert "ann" not in shell("user list --without password --inactive 90d").stdout.split()
    assert "never" in shell("user export --format csv --columns login,last_active").stdout
    site.server.stop()
    shell.start(data=site.server.directory, open="no", **DEFAULT)
    assert "dora" in shell("user list").stdout and "ann@example.org" in shell("user show ann --json").stdout


@pytest.mark.open
@isolated
def test_adding_importing_and_exporting_act_as_the_admin_of_an_open_server_unless_it_is_named(shell):
    server = shell.start(**DEFAULT)
    assert shell("user add ann --email ann@example.org").stderr.endswith("herald user link ann\n")
    shell("create bob Bob")
    shell("user import - --format csv", input="login,groups\ncleo,choir\n")
    for login in "ann", "bob", "cleo":
        assert "via=control_socket" in server.wait_log(f"account_made.*{login}").text
    assert "ann@example.org" in shell("user export").stdout

    for login, option, variables in ("dora", f"--server {url(server)}", {}), ("emil", "", {"HERALD_SERVERS": url(server)}):
        shell(f"user add {login}.added {option}", **variables)
        shell(f"user import - --format csv {option}", input=f"login,groups\n{login}.imported,choir\n", **variables)
        for way in "added", "imported":
            assert "control_socket" not in server.wait_log(f"account_made.*{login}.{way}").text
        assert "ann@example.org" not in shell(f"user export {option}", **variables).stdout
    assert shell("group list choir").stdout == "cleo\n"


@isolated
def test_a_named_server_or_credential_turns_the_socket_off_and_data_overrides_the_environment(shell):
    server = shell.start(**DEFAULT)
    write, data = "settings set motto hello", f"--data {server.directory}"
    for option in f"--server {url(server)}", "-n 3781":
        shell(f"{write} {option}", REFUSED)
        assert "cannot be combined" in shell(f"{write} {option} {data}", USAGE).stderr
    (shell.home / "token").touch(0o600)
    (shell.home / "token").write_text("wrong\n")
    for option, status in ("--user ann", USAGE), ("--user ann --password wrong", REFUSED), ("--token-file /mnt/token", REFUSED):
        shell(f"{write} {option}", status)
        shell(f"{write} {option} {data}", status)
    for variable in {"HERALD_SERVERS": url(server)}, {"HERALD_TOKEN": "wrong"}:
        shell(write, REFUSED, **variable)
        shell(f"{write} {data}", **variable)
    assert "--user LOGIN" in shell(f"file list {data}", USAGE).stderr
    shell(write, HERALD_TOKEN="", HERALD_SERVERS="")
    saved = shell.home / ".config/herald/token"
    saved.parent.mkdir(parents=True, exist_ok=True)
    (shell.home / "token").rename(saved)
    assert "unknown or was revoked" in shell(write, REFUSED).stderr
    shell(f"{write} {data}")


@pytest.mark.open
@isolated
def test_the_default_directory_outranks_another_server_at_the_default_address(shell, start):
    shell.start(data=shell.home / "herald")
    unnamed = {"HERALD_DATA": None, "XDG_STATE_HOME": str(shell.home), "under": AS_A_USER}
    shell("user add ann --email ann@example.org", **unnamed)
    assert "email" not in json.loads(shell("user list --json", **unnamed).stdout)
    Site(start(**DEFAULT)).add_user("cleo")
    shell("user add bob", **unnamed)
    assert shell("list users", **unnamed).stdout == shell("list users").stdout == "ann\nbob\n"
    assert shell("list users -n 3781", **unnamed).stdout == "cleo\n"


@isolated
def test_tls_at_the_default_address_is_not_mistaken_for_another_server(shell):
    shell.start(tls="auto", registration="admin", **DEFAULT)
    assert shell("user add ann --password 'correct horse'").stderr == ""


@pytest.mark.parametrize("options", [
    {"http": "0.0.0.0:4000", "tls": "auto"}, {"http": "[::]:4000", "plaintext": "yes"}, {"http": "[::1]:4000"},
    {"http": "10.9.8.7:443", "tls": "auto"}, {"http": "10.9.8.7:4000", "tls": "file"},
    {"http": "10.9.8.7:4000", "plaintext": "yes"}, {"http": "127.0.0.2:4000", "proxy_from": "127.0.0.1"},
    {"http": "10.9.8.7:4000", "tls": "auto", "proxy_from": "10.0.0.0/8"},
    {"address": "http://127.0.0.1:4001/herald", "forwarded_from": "127.0.0.1"},
], ids=lambda options: "-".join(options.values()))
@isolated
def test_the_command_connects_directly_to_any_http_address(shell, tmp_path, options):
    subprocess.run([needs.program("ip"), "address", "add", "10.9.8.7/32", "dev", "lo"], check=True)
    if options.get("tls") == "file":
        options = options | dict(zip(("tls_certificate", "tls_key"), make_certificate(tmp_path)))
    server = shell.start(open="no", **options)
    with socket.create_server(("127.0.0.1", 4001)) as proxy:
        variables = dict.fromkeys(("http_proxy", "https_proxy", "ALL_PROXY"), "http://127.0.0.1:4001")
        assert shell("user add ann --password 'correct horse'", **variables).stderr == ""
        if options.get("tls") == "file":
            make_certificate(tmp_path)
            server.signal(signal.SIGHUP)
            server.wait_log(msg="TLS certificate", count=2)
        assert shell("user link ann", **variables).stdout.startswith(options.get("address", "http"))
        assert not select.select([proxy], [], [], 0)[0]
    assert not (shell.home / ".config").exists(), "no key is saved as trusted"


@isolated
def test_another_program_on_the_same_ipv4_port_gets_no_request(shell):
    with socket.create_server(("127.0.0.1", 4000)) as other:
        shell.start(http="[::]:4000", tls="auto")
        shell("group add staff")
        assert not select.select([other], [], [], 0)[0]


@isolated
def test_a_command_explains_why_it_cannot_use_the_socket(shell):
    data = shell.start(http="off").directory
    for line in "group list", "user list", f"group list --data {data}":
        assert "set the option http" in shell(line, REFUSED).stderr
    data = shell.start(open="no", **DEFAULT).directory
    assert "run the command in its container" in apart(shell.home, lambda: shell("group list", REFUSED)).stderr
    assert "unset the variable" in shell("user add ann", UNREACHABLE, HERALD_DATA="/mnt/absent").stderr
    assert "cannot connect to /mnt/control.sock" in shell("user add ann --data /mnt", UNREACHABLE).stderr
    (data / "control.sock").chmod(0)
    for line in "group list", "user add ann", "user delete ann", "file usage":
        assert f"sudo herald {line}" in shell(line, REFUSED, under=("setpriv", "--bounding-set=-dac_override")).stderr


@isolated
def test_a_running_command_outlasts_a_restart_and_sends_nothing_while_its_server_is_down(shell):
    server = shell.start(open="no", **DEFAULT)
    token, watch = token_of(server), shell.background("settings watch")
    eventually(lambda: shell("settings set before 1") and watch.out, "the watch prints a change")
    watch.signal(signal.SIGSTOP)
    server.stop()
    with socket.create_server(("127.0.0.1", 3781)) as other:
        watch.signal(signal.SIGCONT)
        watch.wait_err("cannot open .*control.sock")
        server = shell.start(data=server.directory, open="no")
        shell("settings set after 2")
        watch.wait_out("after")
        assert not select.select([other], [], [], 0)[0]
    with Http(server) as http:
        assert http.get("/v1/groups", token=token).status == 401


@isolated
def test_a_command_waits_while_the_socket_has_too_many_connections(shell):
    server = shell.start()
    with contextlib.ExitStack() as held:
        for _ in range(16):
            held.enter_context(socket.socket(socket.AF_UNIX)).connect(str(server.directory / "control.sock"))
        waiting = shell.background("group add staff --timeout 1m")
        assert "does not respond" in shell("group list --timeout 300ms", UNREACHABLE).stderr
    waiting.expect_exit(DONE)


def test_an_idempotency_key_holds_across_tokens_but_only_for_valid_tokens(start):
    def create(server, token):
        with Http(server) as http:
            return http.post("/v1/identities", {"login": "ann"}, headers={"Idempotency-Key": "a" * 32}, token=token)
    server = start()
    token = token_of(server)
    first = create(server, token)
    server.stop()
    server = start.restart(server)
    second = create(server, token_of(server))
    assert (second.status, second.json["uuid"]) == (201, first.json["uuid"])
    assert create(server, token).status == 401


@isolated
def test_links_and_invitations_outlast_a_restart_and_keep_the_second_factor(shell, start, tmp_path):
    mail = start.keep(MailServer(tmp_path))
    site = Site(shell.start(**DEFAULT, **mail.options()))
    ann, bob = add_user(site), add_user(site)
    apps = [site.enrol(ann), site.enrol(bob)]
    mail.close()
    link = shell(f"user link {ann.login}").stdout.strip().split("#link=")[1]
    signup = shell("signup add").stdout.strip().split("#signup=")[1]
    shell(f"user link {bob.login} --mail")
    site.server.stop()
    mail.start()
    site = site.at(shell.start(data=site.server.directory, **DEFAULT, **mail.options()))
    for user, app, token in zip((ann, bob), apps, (link, mail.wait_link(bob.email))):
        assert use(site, token).status == 401
        assert use(site, token, code=app.next_code()).status == 201
        assert "totp" in site.kinds(user)
    assert site.request("POST", "/v1/signups/check", {"signup": signup}).status == 200


@isolated
def test_the_token_has_the_authority_of_an_admin_but_not_that_of_a_merge(shell):
    site, dispute = Site(shell.start()), Dispute(shell.server)
    assert dispute.set_in_general("admin", "owner", moderator=True).status == 204
    shell(f"group mute @general {dispute.school['member'].login}")
    assert dispute.set_in_general("owner", "member", muted=False).status == 403
    before = dispute.joins()
    for _ in range(2):
        shell(f"room add {dispute.room.uuid} {dispute.school['stranger'].login}")
    assert dispute.joins() == [("added_by_admin", "stranger", ""), *before]
    member = f"/v1/rooms/{dispute.room.uuid}/members/{dispute.school['member'].uuid}"
    assert site.request("PUT", member, {"muted": True}, token=token_of(site.server)).status == 403
    for path, body in ("/v1/rooms", {"name": "lunch"}), (credentials_of(site.add_user()), {"kind": "app_password", "label": "x"}):
        assert site.request("POST", path, body, token=token_of(site.server)).status == 403


@isolated
def test_an_import_is_not_rate_limited(shell):
    shell.start(open="no", registers_per_minute=1)
    shell("user import - --format csv", input="login\n" + "".join(f"user{number}\n" for number in range(300)))
    assert len(shell("user list").stdout.splitlines()) == 300


@isolated
def test_a_command_stays_with_its_own_node(shell, start, tmp_path):
    cluster = Cluster(start, tmp_path)
    first = cluster.found(open="no")
    eventually(cluster.token.exists, "the first node writes the join token")
    shell.server = second = cluster.join(open="no")
    cluster.await_ready()
    with Http(first) as http:
        assert http.get("/v1/groups", token=token_of(second)).status == 401
    shell(f"cluster status --server {url(second)}", HERALD_TOKEN=admin(second))  # This command remembers both nodes.
    events = shell.background("cluster events")
    events.wait_err("2 nodes")
    watch = shell.background("settings watch")
    eventually(lambda: shell("settings set motto hello") and watch.out, "the watch prints a change")
    cluster.kill(1)
    events.wait_err("no node is responding")
    assert url(first) not in watch.wait_err("lost the connection to")
    assert first.count_log("token_refused") == 1


@pytest.mark.long
@isolated
def test_the_cluster_commands_need_no_credentials(shell, start, tmp_path):
    cluster = Cluster.of_three(start, tmp_path)
    shell.server = cluster.members[0]
    names = [cluster.told(number)["name"] for number in range(3)]
    for line in ("admin private on", "app add wiki --redirect https://wiki.example.org/ --everyone", "cluster status",
                 "cluster token", "cluster conflicts", f"cluster transfer {names[1]}", f"cluster remove {names[2]}"):
        shell(line)
    assert cluster.members[2].wait_exit() == 0
    cluster.members[2] = None
    cluster.await_voters(2)
    leaver = cluster.members[1]
    assert shell(f"cluster leave --data {leaver.directory}", HERALD_DATA="/mnt").stderr == ""
    assert leaver.wait_exit() == 0
    assert shell.unused("cluster") == {"events", "recover", "reset"}


@pytest.mark.long
@isolated
def test_another_node_applies_the_writes_equally(shell, start, tmp_path):
    cluster = Cluster(start, tmp_path)
    cluster.found()
    cluster.await_ready()
    shell.server = cluster.join(**CLOSED)
    cluster.await_ready()
    administer(shell, Site(shell.server))
    shell("group mute staff ann")
    await_equal_tables(cluster)


@pytest.mark.long
@isolated
def test_a_command_that_waits_for_input_and_a_stream_outlast_their_tokens(shell):
    server = shell.start(open="no", **DEFAULT)
    waiting, watch = shell.background("settings set late -"), shell.background("settings watch")
    eventually(lambda: shell("settings set early 1") and watch.out, "the watch prints a change")
    token = token_of(server)
    with Http(server) as http:
        eventually(lambda: http.get("/v1/groups", token=token, check=False).status == 401, "the token expires", 120)
    waiting.type("2")
    waiting.end_input()
    waiting.expect_exit(DONE)
    watch.wait_out("late")
    assert not watch.err


def test_the_log_has_the_address_of_a_token_that_came_from_another_machine(start):
    site = Site(start(forwarded_from="127.0.0.1"))
    response = site.request("POST", "/v1/groups", {"name": "staff"}, token=token_of(site.server), X_Forwarded_For="198.51.100.9")
    assert response.status == 201
    site.server.wait_log("event=group_made address=198.51.100.9 via=control_socket")

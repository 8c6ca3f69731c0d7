"""packaging/Containerfile, built on a fresh Debian 13 and run with podman: process 1 of its container, with as little as it
needs."""

import concurrent.futures
import dataclasses
import json
import os
import shlex
import shutil
import signal
import subprocess

import pytest
from herald_harness import Deadline, eventually, reserve_port
from herald_harness.cluster import ask
from herald_harness.command import herald_run
from herald_harness.daemons import code_block
from herald_harness.demonstrations import Reader, sections
from herald_harness.machine import debian
from herald_harness.network import HOME, network
from herald_harness.production import Visitor, check_confined, numbered_steps, page_sections, shows_documented_output
from herald_harness.proxies import replaced
from herald_harness.server import ROOT

LITTLE = ["--read-only", "--cap-drop=all", "--security-opt=no-new-privileges"]
BUILD = ["build", "--format=docker", "--isolation=chroot", "--network=host", "--ulimit=nproc=1024:1024",
         "--ulimit=nofile=1024:1024"]


OPEN = "-e", "HERALD_OPEN=yes"  # for tests whose clients have no credentials
# What podman works in: a mount namespace with cgroups as Debian 13 has them, whatever the kernel was started with.
SPACE = "mount -t cgroup2 cgroup2 /sys/fs/cgroup && echo ready && exec cat"


class Podman:
    """A store of images and containers of the test's own."""

    def __init__(self, folder):
        self.space = subprocess.Popen(["unshare", "--mount", "--propagation", "private", "sh", "-c", SPACE],
                                      stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        assert self.space.stdout.readline() == b"ready\n"
        self.command = ["nsenter", f"--target={self.space.pid}", "--mount", "--root", "--wdns=/", "podman"]
        self.places = [f"--root={folder / 'store'}", f"--runroot={folder / 'run'}", "--runtime=crun", "--cgroup-manager=cgroupfs"]
        self.env = os.environ | {"TMPDIR": str(folder), "HOME": str(folder), "XDG_CONFIG_HOME": str(folder)}

    def __call__(self, *words, check=True, **more):
        done = subprocess.run([*self.command, *self.places, *map(str, words)], env=self.env, capture_output=True, text=True,
                              check=False, timeout=Deadline().seconds * 30, **more)
        assert not check or done.returncode == 0, f"podman {words}\n{done.stdout[-3000:]}{done.stderr[-3000:]}"
        return done.stdout.strip()

    def logs(self, name):
        done = subprocess.run([*self.command, *self.places, "logs", name], env=self.env, capture_output=True, text=True,
                              check=False)
        return done.stdout + done.stderr

    def close(self):
        self("rm", "--all", "--force", "--time=0", check=False)
        self("rmi", "--all", "--force", check=False)
        self.space.stdin.close()
        self.space.wait()
        self.space.stdout.close()


@pytest.fixture(scope="module")
def podman(packages, tmp_path_factory):
    base = debian()
    podman = Podman(tmp_path_factory.mktemp("podman"))
    try:
        with subprocess.Popen(["tar", "-C", base, "--exclude=./var/cache/apt", "-c", "."], stdout=subprocess.PIPE) as tar:
            podman("import", "-", "localhost/debian", stdin=tar.stdout)
        podman(*BUILD, "--build-arg=BASE=localhost/debian", "-f", ROOT / "packaging" / "Containerfile", "-t", "herald", packages)
        yield podman
    finally:
        podman.close()


@pytest.fixture
def run(podman):
    """Starts a server in a container, on the loopback of this machine; its name and where it answers HTTP."""
    names = []

    def run(*words):
        port = reserve_port()
        names.append(f"herald-{port}")
        podman("run", "-d", f"--name={names[-1]}", "--network=host", "--cgroups=disabled", "--ulimit=host", *LITTLE, *words,
               "-e", f"HERALD_LISTEN=127.0.0.1:{port}", "-e", f"HERALD_HTTP=127.0.0.1:{port + 1}", "herald")
        eventually(lambda: "msg=listening " in podman.logs(names[-1]), lambda: podman.logs(names[-1]))
        return names[-1], f"https://127.0.0.1:{port + 1}"
    yield run
    for name in names:
        podman("rm", "--force", "--time=0", name)


@pytest.mark.parametrize("user", ["10000:10000", "0:0", "4711:0"])
def test_it_runs_as_any_user_with_a_volume_as_it_is(podman, run, tmp_path, user):
    name, url = run("-v", f"data-{user.split(':')[0]}:/data", "-v", f"backups-{user.split(':')[0]}:/backups",
                    "-e", "HERALD_BACKUP_DIR=/backups", f"--user={user}")
    assert json.loads(podman("inspect", name))[0]["State"]["Status"] == "running"
    assert "this server is private" in herald_run(tmp_path, "create", "alice", "-p", "wonderland", HERALD_SERVERS=url).stderr
    podman("exec", name, "herald", "user", "add", "alice", "--password", "wonderland")
    check_confined(podman.logs(name))
    podman("healthcheck", "run", name)
    assert "/#link=" in podman("exec", name, "herald", "admin", "link")
    podman("exec", name, "herald", "app", "list")
    eventually(lambda: json.loads(podman("exec", name, "herald", "status", "--json"))["backup"].get("last"),
               lambda: podman.logs(name))
    podman("stop", "--time=20", name)
    assert json.loads(podman("inspect", name))[0]["State"]["ExitCode"] == 0
    assert "msg=stopped" in podman.logs(name)


def test_its_data_outlive_it(podman, run, tmp_path):
    _, url = run("-v", "roll:/data", *OPEN)
    assert herald_run(tmp_path, "create", "alice", HERALD_SERVERS=url).returncode == 0
    _, url = run("-v", "other:/data", *OPEN)
    assert herald_run(tmp_path, "lookup", "alice", HERALD_SERVERS=url).returncode == 1
    podman("kill", "--signal", signal.SIGKILL.name, podman("ps", "-q", "--filter=volume=roll"))
    _, url = run("-v", "roll:/data", *OPEN)
    assert herald_run(tmp_path, "lookup", "alice", HERALD_SERVERS=url).returncode == 0


def test_a_folder_of_this_machine_may_be_the_data_directory(podman, run, tmp_path):
    """Whose mode is 0755, as folders are made."""
    folder = tmp_path / "data"
    folder.mkdir(mode=0o755)
    os.chown(folder, 10000, 10000)
    _, url = run("-v", f"{folder}:/roll", "-e", "HERALD_DATA=/roll", *OPEN)
    assert herald_run(tmp_path, "create", "alice", HERALD_SERVERS=url).returncode == 0
    assert (folder / "state.db").stat().st_mode & 0o777 == 0o600


def test_it_reads_a_mounted_configuration_and_a_podman_secret(podman, run, tmp_path):
    file = tmp_path / "herald.conf"
    file.write_text("name = mounted\ntls = off\nsmtp = smtps://herald@127.0.0.1\nmail_from = herald@example.org\n"
                    "smtp_password_file = /run/secrets/smtp\n")
    file.chmod(0o644)
    podman("secret", "create", "smtp", "-", input="password")
    name, _ = run("-v", f"{file}:/etc/herald/herald.conf:ro", "--secret=smtp")
    assert "mounted, " in podman("exec", name, "herald", "status")
    assert "HERALD_TLS overrides this line" in podman.logs(name)


def test_folders_of_root_are_refused_with_a_remedy_that_works(podman, run, tmp_path):
    def refusal(name, mount):
        podman("run", f"--name={name}", "--network=none", "--cgroups=disabled", "--ulimit=host", *LITTLE, "-v", mount, "herald",
               check=False)
        return podman.logs(name)
    tmp_path.chmod(0o700)
    assert "herald.conf: Permission denied; run chown 10000" in refusal("configuration", f"{tmp_path}:/etc/herald")
    tmp_path.chmod(0o755)
    assert "create the directory and run chown 10000 on it" in refusal("data", f"{tmp_path}:/data")
    (tmp_path / "herald").mkdir(mode=0o755)
    shutil.chown(tmp_path / "herald", 10000)
    name, _ = run("-v", f"{tmp_path}:/data", "-v", f"{tmp_path}:/etc/herald")
    assert ", private" in podman("exec", name, "herald", "status")


class Member:
    """A container in a network of its own, which is a cable away from the others."""

    def __init__(self, podman, machine, number, *words):
        self.podman, self.machine, self.name = podman, machine, f"member{number}"
        self.url = f"https://{machine.address}:3781"
        place = machine.under[1].removeprefix("--net=")
        podman("run", "-d", f"--name={self.name}", f"--network=ns:{place}", "--cgroups=disabled", "--ulimit=host", *LITTLE,
               "-v", f"{self.name}:/data", "-e", f"HERALD_CLUSTER={machine.address}", *OPEN, *words, "herald")

    def ask(self, home, *words):
        """herald, until it is done; its output."""
        def done():
            run = herald_run(home, *words, "--timeout", "5s", HERALD_SERVERS=self.url)
            return run.returncode == 0 and (run.stdout or " ")
        return eventually(done, lambda: self.podman.logs(self.name)[-3000:], seconds=60)

    def states(self, home):
        members = json.loads(self.ask(home, "cluster", "status", "--json"))["members"]
        return sorted((member["state"] == "away", member["role"]) for member in members)


def test_three_containers_are_a_cluster(podman, tmp_path):
    """One is killed and comes back; one is cut off, and has all when the cable is in again."""
    with network(3) as machines:
        members = [Member(podman, machines[0], 0)]
        members[0].ask(tmp_path, "create", "alice")
        token = tmp_path / "token"
        token.write_text(podman("exec", "member0", "cat", "/data/herald/cluster.token"))
        token.chmod(0o600)
        os.chown(token, 10000, 10000)
        members += [Member(podman, machines[number], number, "-v", f"{token}:/token:ro", "-e", "HERALD_JOIN_FILE=/token")
                    for number in (1, 2)]
        three = [(False, "voter")] * 3
        eventually(lambda: members[0].states(tmp_path) == three, "three decide", seconds=60)
        podman("kill", "member0")
        members[1].ask(tmp_path, "create", "bob")
        podman("start", "member0")
        eventually(lambda: members[1].states(tmp_path) == three, "it is back", seconds=60)
        machines[2].pull()
        members[1].ask(tmp_path, "create", "carol")
        machines[2].mend()
        for member in members:
            member.ask(tmp_path / member.name, "lookup", "carol")
        for number in range(3):
            podman("rm", "--force", "--time=0", f"member{number}")


class Compose:
    """Runs compose.yaml in the calling thread's network namespace. `program` is podman-compose with this test's podman."""

    def __init__(self, podman, folder, cwd="/"):
        self.podman, self.under = podman, podman.command[:-1]
        self.path, self.program = folder / "podman", folder / "bin" / "podman-compose"
        self.path.write_text(f'#!/bin/sh\nexec podman {" ".join(podman.places)} "$@"\n', encoding="utf-8")
        self.path.chmod(0o755)
        command = ["env", *(f"{name}={podman.env[name]}" for name in ("PATH", "TMPDIR", "HOME", "XDG_CONFIG_HOME")), *self.under,
                   "env", f"--chdir={cwd}", "podman-compose", f"--podman-path={self.path}",
                   "--podman-run-args=--cgroups=disabled --ulimit=host"]
        # The output passes through a file, because a pipe would stay open as long as the containers run.
        log = shlex.quote(str(folder / "compose.log"))
        self.program.parent.mkdir()
        self.program.write_text(f'#!/bin/sh\n[ "$1" != exec ] || exec {shlex.join(command)} "$@"\n'
                                f'{shlex.join(command)} "$@" </dev/null >{log} 2>&1\n'
                                f'status=$?\ncat {log}\nexit $status\n', encoding="utf-8")
        self.program.chmod(0o755)

    def __call__(self, *words):
        done = subprocess.run([self.program, f"--file={ROOT / 'compose.yaml'}", *words], capture_output=True, text=True,
                              check=False, timeout=Deadline().seconds * 30)
        assert done.returncode == 0, done.stdout[-3000:]

    def with_health_checks(self, project, action):
        """Runs the containers' health checks until action() returns. On a real machine, systemd runs them."""
        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            running = pool.submit(action)

            def has_returned():
                for number in (1, 2):
                    subprocess.run([*self.under, self.path, "healthcheck", "run", f"{project}_s{number}_1"], env=self.podman.env,
                                   capture_output=True, check=False)
                return running.done()
            eventually(has_returned, "all containers have started", seconds=120)
            running.result()

    def ask(self, number, *words):
        """herald, in that container."""
        command = [*self.under, self.path, "exec", "-e", "HOME=/data", f"herald_s{number}_1", "herald", *words,
                   "--server", "https://127.0.0.1:3781"]
        return subprocess.run(command, env=self.podman.env, capture_output=True, text=True, check=False).stdout

    def status(self, number):
        return self.podman("exec", f"herald_s{number}_1", "herald", "status", check=False)


def check_public_messages(podman, run):
    """Sends a public message on each node, and expects it on all three."""
    nodes = [f"herald_s{number}_1" for number in (1, 2, 3)]
    for sender in nodes:
        text = f"from {sender} in run {run}"
        podman("exec", "-e", "HOME=/data", sender, "herald", "post", text)
        for node in nodes:
            replay = "exec", "-e", "HOME=/data", node, "timeout", "1", "herald", "follow", "--since", "5m"
            eventually(lambda: text in podman(*replay, check=False), lambda: podman.logs(node)[-3000:])


def test_one_command_starts_a_cluster_whose_members_find_each_other_by_name(podman, tmp_path):
    with network(0):
        compose = Compose(podman, tmp_path)
        for run in range(2):  # the second time they come back
            compose.with_health_checks("herald", lambda: compose("up", "-d", "--no-build"))
            eventually(lambda: compose.ask(2, "cluster", "status").count("voter") == 3,
                       lambda: compose.ask(2, "cluster", "status"), seconds=60)
            eventually(lambda: "alice" in compose.ask(1, "create", "alice") + compose.ask(3, "lookup", "alice"), "she is there")
            check_public_messages(podman, run)
            for number in 1, 2, 3:
                eventually(lambda: "problems: none" in compose.status(number), lambda: compose.status(number))
            compose("down")
        compose("down", "--volumes")


def test_the_demonstration_runs_twice_beside_a_default_server(podman, start, tmp_path):
    """The first run omits the final `stop`, so it leaves its containers and volumes to the second run."""
    first, *steps = sections()["Containers"]
    with network(0):
        server, compose = start(listen="127.0.0.1:3780", open=True), Compose(podman, tmp_path)
        reader = Reader(tmp_path, tmp_path / "home", path=[compose.program.parent])
        try:
            for rest in (steps[:-1], steps):
                compose.with_health_checks("herald-demo", lambda: reader.follow([first]))
                reader.follow(rest)
            assert "herald-demo" not in podman("ps", "--all") + podman("volume", "ls")
        finally:
            reader.follow(steps[-1:])
        assert ask(server, "GET", "/v1/identities")[1]["identities"] == []


# This image stands in for Caddy's own image, which the tests cannot download.
CADDY = """FROM localhost/debian
RUN apt-get -q update && apt-get -qy install --no-install-recommends caddy
ENV XDG_DATA_HOME=/data XDG_CONFIG_HOME=/config
"""
AUTHORITY = "/data/caddy/pki/authorities/local/root.crt"


def test_the_production_page_works_with_containers(podman, tmp_path):
    """The page's `docker compose` is podman-compose here. The visitor is on another machine."""
    (tmp_path / "caddy").mkdir()
    (tmp_path / "caddy" / "Containerfile").write_text(CADDY)
    podman(*BUILD, "-t", "docker.io/library/caddy:2", tmp_path / "caddy")
    project = tmp_path / "examples/production"
    shutil.copytree(ROOT / "examples/production", project, ignore=shutil.ignore_patterns(".env", "*.caddy", "secrets"))
    steps = numbered_steps()
    start, define, pass_files, try_restore, list_backups, restore, *protect, upgrade = page_sections()["With containers"]
    herald, caddy = "herald-production_herald_1", "herald-production_caddy_1"
    compose = Compose(podman, tmp_path, cwd=project)

    def follow(step, folder=project):
        script = f'exec 2>&1; docker() {{ shift; {compose.program} "$@"; }}\n{define.text}{step.text}'
        done = subprocess.run(["bash", "-ec", script], cwd=folder, capture_output=True, text=True, check=False,
                              stdin=subprocess.DEVNULL, timeout=Deadline().seconds * 30)
        assert done.returncode == 0 and shows_documented_output(step, done.stdout), step.text + done.stdout[-3000:]
        return done.stdout

    def backups():
        return {name for name in podman("exec", herald, "ls", "/backups").split() if name.endswith(".backup")}

    with network(1) as (machine,):
        try:
            follow(start, tmp_path)
            authority = eventually(lambda: podman("exec", caddy, "cat", AUTHORITY, check=False), lambda: podman.logs(caddy))
            visitor = Visitor(machine.under[1].removeprefix("--net="), machine.address, HOME, authority)
            visitor.check_private()
            assert not podman("port", herald)
            assert not backups()
            visitor.check_streams(visitor.open_admin_link(follow(steps[3][0])))
            application = follow(steps[4][0])
            visitor.check_application(application)
            assert f" address={machine.address} " in podman.logs(herald)
            follow(steps[5][-1])
            for step in protect:
                follow(step)
            eventually(visitor.site_leads_to_the_sign_in, lambda: podman.logs(caddy))

            (first,) = eventually(backups, lambda: podman.logs(herald))
            assert "1 account as of" in follow(try_restore)
            (project / "users.csv").write_text("login,name\niroth,Ida Roth\n")
            follow(pass_files)
            assert "2 accounts" in herald_run(tmp_path, "restore", project / "herald.backup", "--data", tmp_path / "copy").stderr

            # A shorter interval replaces the wait for the second day.
            file = project / "compose.yaml"
            options = "environment:\n      HERALD_BACKUP_EVERY: 5s\n      HERALD_BACKUP_KEEP: 100\n"
            file.write_text(replaced(file.read_text(), {"environment:\n": options + "      HERALD_LDAP: 0.0.0.0:3890\n",
                                                        "172.29.81.3}}": "172.29.81.3}, ldap: {}}",
                                                        "\nnetworks:\n": "\nnetworks:\n  ldap: {}\n"}))
            follow(start, tmp_path)
            eventually(lambda: podman("run", "--rm", "--cgroups=disabled", "--ulimit=host", "--network=herald-production_ldap",
                                      "localhost/debian", "bash", "-c", ": </dev/tcp/herald/3890 && echo open", check=False),
                       lambda: podman.logs(herald))
            second = eventually(lambda: max(backups() - {first}, default=None), lambda: podman.logs(herald))
            podman("exec", herald, "herald", "app", "delete", "wiki")
            assert second in follow(list_backups)
            follow(dataclasses.replace(restore, text=restore.text.replace("FILE", f"{second} --exact --yes")))
            eventually(visitor.is_ready, lambda: podman.logs(herald))
            visitor.check_private()
            visitor.check_application(application)

            # The first line needs the image registries, so a label stands in for the newer image.
            (tmp_path / "caddy" / "Containerfile").write_text("FROM localhost/herald\nLABEL newer=yes\n")
            podman(*BUILD, "-t", "herald", tmp_path / "caddy")
            follow(dataclasses.replace(upgrade, text=upgrade.text.partition("\n")[2]))
            assert podman("inspect", "--format={{.Config.Labels.newer}}", herald) == "yes"
            eventually(visitor.is_ready, lambda: podman.logs(herald))
            visitor.check_application(application)

            create_secrets = code_block("admin/site-file.md", "sh", "(umask").replace("herald apply site.yaml", "")
            follow(dataclasses.replace(define, text=create_secrets))
            (apply,) = page_sections("admin/site-file.md")["Docker Compose"]
            assert "token prometheus: created" in follow(apply)
            assert "changed 0" in follow(apply).splitlines()
            assert visitor.request("GET", "/metrics", token=(project / "secrets/prometheus").read_text().strip()).status == 200
        finally:
            podman("rm", "--force", "--time=0", "--ignore", herald, caddy)
            for name in "proxy", "ldap":  # podman keeps networks outside its store.
                podman("network", "rm", "--force", f"herald-production_{name}")

"""Root's `herald` takes the data directory from the installed herald.conf. Each test has an /etc of its own."""

import re
from contextlib import closing

import pytest
from herald_harness import run
from herald_harness.command import DONE, REFUSED, USAGE, herald_run
from herald_harness.places import Volume

CONF = "/etc/herald/herald.conf"


@pytest.fixture
def host(tmp_path):
    with closing(Volume(tmp_path / "volume", "1m")) as host:
        etc, host.local = host.cover("/etc"), host.cover("/usr/local")
        host.cover("/var/lib")
        save(etc / "systemd/system/herald.service", "")
        host.conf = etc / "herald/herald.conf"
        yield host


def save(path, text):
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_bytes(text.encode())


def searched(host, *words, user=0, **variables):
    """Returns the directory in which `herald` finds no server."""
    done = herald_run("/absent", "admin", "link", *words, under=[*host.under, f"--setuid={user}"], **variables)
    assert "cannot connect" in done.stderr, done.stderr
    return re.search(r"cannot connect to (.*)/control.sock", done.stderr)[1]


def test_the_commands_use_the_configured_directory(host, start, home, tmp_path):
    def herald(*words, status=DONE):
        done = herald_run(home, *words, under=host.under)
        assert done.returncode == status, done.stderr
        return done.stdout + done.stderr
    server = start()
    save(host.conf, f"an unrelated = mistake\ndata = {server.directory}\n")
    assert "/#link=" in herald("admin", "link") and "problems: none" in herald("status")
    herald("app", "list")
    herald("unix", "list")
    for words in ["shrink"], ["restore", "-"], ["cluster", "reset"]:
        assert "systemctl stop herald.socket herald" in herald(*words, status=REFUSED)
    server.stop()
    assert f"{server.directory}: the database had" in herald("shrink")
    save(host.conf, f"data = {tmp_path}/restored\n")
    assert "systemctl start herald" in herald("restore", server.directory / "state.db")
    assert (tmp_path / "restored/state.db").exists()
    assert f"to {tmp_path}/restored/reset-" in herald("cluster", "reset")
    assert "systemctl" not in herald("restore", server.directory / "state.db", "--data", "/var/lib/herald")


def test_the_file_replaces_only_the_default_of_root(host):
    assert searched(host) == "/var/lib/herald"
    save(host.conf, "data = /absent/package\n")
    assert searched(host) == searched(host, HERALD_DATA="") == "/absent/package"
    assert searched(host, HERALD_DATA="/absent/variable") == "/absent/variable"
    assert searched(host, "--data", "/absent/flag") == "/absent/flag"
    assert searched(host, user=65534) == "/absent/.local/state/herald"
    save(host.local / "etc/herald/herald.conf", "data = absent/local\n")
    assert searched(host) == "/absent/package"
    save(host.local / "lib/systemd/system/herald.service", "")
    assert searched(host) == "/absent/local"


def test_the_command_reads_the_file_as_the_server_does(host):
    host.run("mkdir", "/var/lib/a # literal")
    for text, expected in {"": "/var/lib/herald", "#data = /absent\nname = data = /absent": "/var/lib/herald",
                           "\ufeffdata=/absent\r\n": "/absent", "[limits]\r\t data : /absent ; moved\r": "/absent",
                           "data = '/absent # 1' # moved\ndata = \"/absent # 1\"": "/absent # 1",
                           "data = /var/lib/a # literal": "/var/lib/a # literal"}.items():
        save(host.conf, text)
        printed = run("-c", CONF, "--print-config", under=host.under).stdout
        assert searched(host) == expected == re.search(r'(?m)^#?data = "?(.*?)"?$', printed)[1], text


def test_an_unclear_file_is_refused_instead_of_using_the_default(host, home):
    def check():
        for words in ["admin", "link"], ["restore", "-"], ["shrink"]:
            done = herald_run(home, *words, under=host.under)
            assert done.returncode == USAGE and CONF in done.stderr and "--data DIR" in done.stderr, done.stderr
    for text in "data =", "data = /absent/1\ndata = /absent/2", "data = /" + "x" * 5000:
        save(host.conf, text)
        check()
    host.conf.unlink()
    host.conf.mkdir()
    check()

"""Runs other servers from their Debian packages, in the foreground and with all of their files in a temporary folder."""

import os
import re
import shutil
import signal
import socket
import subprocess
import tempfile
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path
from typing import Any

import pytest

from . import needs
from .clock import patience
from .server import ROOT

NOBODY = 65534  # The packages' own system users do not exist in the root of scripts/env.
APACHE = """ServerName localhost
DocumentRoot {folder}
<Directory {folder}>
    Require all granted
    Options +Includes
</Directory>
"""
POSTGRES = """data_directory = '{data}'
hba_file = '{data}/pg_hba.conf'
ident_file = '{data}/pg_ident.conf'
listen_addresses = ''
unix_socket_directories = '{data}'
shared_buffers = 8MB
fsync = off
"""
MINIFLUX = """DATABASE_URL=host={data} user=miniflux dbname=postgres sslmode=disable
LISTEN_ADDR=127.0.0.1:{port}
RUN_MIGRATIONS=1
DISABLE_SCHEDULER_SERVICE=1
"""


def code_block(page: str, language: str, start: str = "") -> str:
    """Returns the only code block of a page of the manual that is in this language and begins with `start`."""
    (text,) = re.findall(rf"(?ms)^```{language}\n({re.escape(start)}.*?)^```$", (ROOT / "docs" / page).read_text())
    return str(text)


def node_modules(name: str) -> str:
    """Returns the folder with the packages of tests/house/NAME/package.json. Skips the test if npm is unavailable."""
    fetched = subprocess.run([ROOT / "tests/house/npm-tree", name], capture_output=True, text=True, check=False)
    if fetched.returncode == 1:
        print(fetched.stderr)
        pytest.skip(f"the packages of {name} are unavailable")
    assert fetched.returncode == 0, fetched.stderr
    return fetched.stdout.strip()


@contextmanager
def public_folder() -> Iterator[Path]:
    """Yields a temporary folder that every system user can read, unlike tmp_path."""
    with tempfile.TemporaryDirectory() as name:
        Path(name).chmod(0o755)
        yield Path(name)


def is_listening(port: int) -> bool:
    with suppress(ConnectionRefusedError), socket.create_connection(("127.0.0.1", port)):
        return True
    return False


class Daemon:
    """Runs `command FLAGS CONFIGURATION_FILE`. The options are those of subprocess.Popen."""

    def __init__(self, folder: Path, config: str, port: int, command: str, *flags: str, **options: Any) -> None:
        name = Path(command).name
        self.port, self.output, self.config = port, folder / f"{name}.log", folder / f"{name}.conf"
        self.config.write_text(config.replace("/dev/stderr", str(self.output)))
        with open(self.output, "ab") as output:
            self.process = subprocess.Popen([needs.program(command), *flags, self.config], stdin=subprocess.DEVNULL,
                                            stdout=output, stderr=output, start_new_session=True, **options)

    def listens(self) -> bool:
        assert self.process.poll() is None, self.output.read_text()
        return is_listening(self.port)

    def close(self) -> None:
        self.process.terminate()
        self.process.wait(patience())
        print(self.output.read_text())


class Postgres(Daemon):
    """A new database server that listens only on a Unix socket in `data`."""

    def __init__(self, folder: Path) -> None:
        needs.root()
        self.programs, self.data = needs.file("/usr/lib/postgresql/*/bin/initdb", "postgresql").parent, folder / "database"
        self.data.mkdir()
        os.chown(self.data, NOBODY, NOBODY)
        as_nobody: dict[str, Any] = {"user": NOBODY, "group": NOBODY, "extra_groups": [], "cwd": folder}
        subprocess.run([self.programs / "initdb", "--no-sync", "--no-locale", "--encoding=UTF8", "--auth=trust",
                        "--username=miniflux", self.data], check=True, timeout=patience() * 3, **as_nobody)
        super().__init__(folder, POSTGRES.format(data=self.data), 0, str(self.programs / "postgres"),
                         f"--config-file={folder}/postgres.conf", "-D", **as_nobody)

    def listens(self) -> bool:
        assert self.process.poll() is None, self.output.read_text()
        return "ready to accept connections" in self.output.read_text()

    def close(self) -> None:
        self.process.send_signal(signal.SIGINT)  # After SIGTERM it would wait for its clients to disconnect.
        super().close()


def copy_apache_configuration(folder: Path, listen: str, modules: list[str]) -> dict[str, str]:
    """Copies the package's configuration to folder/apache2 without its sites, and enables the modules. Returns its variables."""
    root, a2enmod = folder / "apache2", needs.program("a2enmod")
    shutil.copytree("/etc/apache2", root, symlinks=True,
                    ignore=lambda path, names: names if path.endswith("sites-enabled") else [])
    (root / "envvars").write_text("")
    (root / "ports.conf").write_text(listen)
    variables = {f"APACHE_{name}": str(folder) for name in ("RUN_DIR", "LOCK_DIR", "LOG_DIR", "STATE_DIRECTORY")} | {
        "APACHE_CONFDIR": str(root), "APACHE_PID_FILE": f"{folder}/pid", "APACHE_RUN_USER": "www-data",
        "APACHE_RUN_GROUP": "www-data", "PATH": os.environ["PATH"] + ":/usr/sbin"}
    if not any((root / "mods-enabled").iterdir()):  # An unpacked package has not enabled its default modules.
        modules = [*"mpm_event alias auth_basic authz_host authz_user deflate dir env reqtimeout".split(), *modules]
    subprocess.run([a2enmod, "-q", *modules], env=variables, check=True, timeout=patience())
    return variables


def apache(folder: Path, port: int, modules: list[str], site: str) -> Daemon:
    """Starts Apache with the package's configuration and the site. It serves the files of the folder."""
    if "auth_openidc" in modules:
        needs.file("/usr/lib/apache2/modules/mod_auth_openidc.so", "libapache2-mod-auth-openidc")
    variables = copy_apache_configuration(folder, f"Listen 127.0.0.1:{port}\n", modules)
    config = "Include apache2.conf\nErrorLog /dev/stderr\n" + APACHE.format(folder=folder) + site
    return Daemon(folder, config, port, "apache2", "-d", variables["APACHE_CONFDIR"], "-DFOREGROUND", "-f", env=variables)


def haproxy(folder: Path, port: int, sections: str) -> Daemon:
    """Starts HAProxy with the package's `defaults`. Its `global` section would need root and system folders."""
    package = needs.file("/etc/haproxy/haproxy.cfg", "haproxy").read_text()
    return Daemon(folder, package[package.index("\ndefaults\n"):] + sections, port, "haproxy", "-db", "-n", "200", "-f")

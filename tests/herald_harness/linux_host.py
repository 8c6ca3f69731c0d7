"""A throwaway Debian host for real logins. The test and its servers join the host's network, which has only a loopback."""

import contextlib
import os
import subprocess
from collections.abc import Iterator
from pathlib import Path

from .directory import BASE
from .machine import Machine
from .pages import ROOT, blocks_of
from .veil import make_certificate

NAME = "herald.example.org"
SSH = "ssh", "-oStrictHostKeyChecking=no", "-oLogLevel=error", "-oNumberOfPasswordPrompts=1"


def documented(text: str) -> str:
    """Returns the block of commands in the manual that contains this text."""
    page = (ROOT / "docs/admin/linux-logins.md").read_text(encoding="utf-8")
    block, = (block.text for block in blocks_of(page) if text in block.text)
    return block


def disconnect_command() -> str:
    return documented("disable --now").strip()


class LinuxHost(Machine):
    def __init__(self, folder: Path) -> None:
        self.certificate, key = make_certificate(folder, names=f"DNS:{NAME},DNS:*.{NAME}")
        self.server_options = {"address": f"https://{NAME}", "ldap_base": BASE, "tls": "file", "tls_key": key,
                               "tls_certificate": self.certificate, "log_level": "debug"}
        super().__init__(folder)

    def output(self, *words: object) -> str:
        return str(self.run(*words, check=False).stdout.strip())

    def new_key(self, name: str) -> str:
        """Generates a key for ssh(), and returns its public half."""
        self.run("ssh-keygen", "-qt", "ed25519", "-N", "", "-f", f"/srv/{name}.key")
        return self.output("cat", f"/srv/{name}.key.pub")

    def ssh(self, name: str, command: str = "true", key: str = "", password: str = "") -> subprocess.CompletedProcess[str]:
        """Logs in with the key, or else with the password. The command gets the password as its input."""
        method = ["-oBatchMode=yes", "-i", f"/srv/{key}.key"] if key else ["-oPreferredAuthentications=password"]
        done: subprocess.CompletedProcess[str] = self.run(
            *SSH, *method, "-l", name, "127.0.0.1", command, check=False, input=f"{password}\n",
            SSH_ASKPASS="/srv/askpass", SSH_ASKPASS_REQUIRE="force", PASSWORD=password)
        return done

    def admits(self, name: str, key: str = "", password: str = "") -> bool:
        done = self.ssh(name, key=key, password=password)
        assert done.returncode == 0 or "Permission denied" in done.stderr, done
        return done.returncode == 0


@contextlib.contextmanager
def linux_host(folder: Path, *packages: str) -> Iterator[LinuxHost]:
    """Boots a host that runs sshd. It only downloads `packages`, so that the commands under test install them."""
    with contextlib.closing(LinuxHost(folder)) as host:
        host.apt("update")
        host.apt("install", "--no-install-recommends", "openssh-server")
        host.apt("install", "--no-install-recommends", "--download-only", *packages)
        for path, text in {"/etc/hosts": f"127.0.0.1 localhost machine {NAME} b.{NAME} c.{NAME}",
                           "/etc/apt/apt.conf.d/offline": 'Acquire::Retries "0";',
                           # sshd would block the only address after a few refused logins.
                           "/etc/ssh/sshd_config.d/test.conf": "PerSourcePenalties no",
                           "/srv/askpass": '#!/bin/sh\necho "$PASSWORD"',
                           "/srv/ca.pem": host.certificate.read_text()}.items():
            host.path(path).write_text(text + "\n")
        host.path("/srv/askpass").chmod(0o700)
        host.run("systemctl", "restart", "ssh")
        with open("/proc/thread-self/ns/net", "rb") as before, open(f"/proc/{host.first}/ns/net", "rb") as inside:
            os.setns(inside, os.CLONE_NEWNET)
            try:
                yield host
            finally:
                os.setns(before, os.CLONE_NEWNET)

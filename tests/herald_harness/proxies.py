"""Runs nginx, Caddy, Apache and HAProxy with the configurations of docs/admin/proxies.md.

A documented configuration is changed only in its ports, host name and certificate paths. It is loaded by the main configuration
file of the proxy's Debian package, with the files that the proxy writes moved to a temporary folder."""

import os
import re
import socket
import subprocess
from contextlib import suppress
from pathlib import Path

from . import needs
from .clock import eventually, patience
from .daemons import copy_apache_configuration
from .server import ROOT, reserve_port
from .veil import make_certificate

HOST = "localhost"
SUB_PATH = "/herald"
SEARCH_PATH = os.environ["PATH"] + ":/usr/sbin"


def documented(language: str) -> list[str]:
    """Returns the page's code blocks in this language. The first is for `/` and the second is for the sub-path."""
    return re.findall(rf"(?ms)^```{language}\n(.*?)^```$", (ROOT / "docs" / "admin/proxies.md").read_text())


def caddy_options() -> str:
    """Returns the global options of docs/admin/production.md, without the opening brace."""
    return str(re.findall(r"(?ms)^\{\n(.*?^\}\n)", (ROOT / "docs" / "admin/production.md").read_text())[0])


def replaced(text: str, replacements: dict[str, str]) -> str:
    for old, new in replacements.items():
        assert old in text, f"{old!r} is not in:\n{text}"
        text = text.replace(old, new)
    return text


def has_ipv6() -> bool:
    with suppress(OSError), socket.create_server(("::1", 0), family=socket.AF_INET6):
        return True
    return False


class Proxy:
    """A proxy that listens on loopback and forwards `url` to a server's HTTP port. `prefix` is "" or SUB_PATH.

    `sites` is further configuration for nginx or Caddy. `tls` is a certificate, which Caddy also trusts, and its key.
    `default_limits` leaves out the line that raises nginx's limit for a request body."""

    def __init__(self, name: str, prefix: str, backend_port: int, folder: Path, port: int | None = None, sites: str = "",
                 tls: tuple[Path, Path] | None = None, default_limits: bool = False) -> None:
        needs.program("apache2" if name == "apache" else name)  # Its package also has the main configuration file.
        self.default_limits = default_limits
        self.name, self.prefix, self.backend_port, self.folder, self.sites = name, prefix, backend_port, folder, sites
        self.port, self.plain_port = port or reserve_port(), reserve_port()
        self.url = f"https://{HOST}:{self.port}{prefix}"
        self.certificate, self.key = tls or make_certificate(folder)
        self.environment = {"PATH": SEARCH_PATH, "HOME": str(folder), "SSL_CERT_FILE": str(self.certificate)}
        command = {"nginx": self._nginx, "caddy": self._caddy, "apache": self._apache, "haproxy": self._haproxy}[name]()
        with open(folder / "output", "wb") as output:
            self.process = subprocess.Popen(command, env=self.environment, stdin=subprocess.DEVNULL, stdout=output,
                                            stderr=output, start_new_session=True)
        try:
            eventually(self._listens, f"{name} listens")
        except AssertionError:
            self.close()
            raise

    def herald_conf(self) -> str:
        """Returns the documented herald.conf that goes with this proxy."""
        return self._block("ini")

    def close(self) -> None:
        if self.name == "caddy":  # After SIGTERM it would wait until a browser closes its event stream.
            self.process.kill()
        else:
            self.process.terminate()
        self.process.wait(patience())

    def _listens(self) -> bool:
        assert self.process.poll() is None, f"{self.name} has exited:\n{(self.folder / 'output').read_text()}"
        with suppress(ConnectionRefusedError), socket.create_connection(("127.0.0.1", self.port)):
            return True
        return False

    def _block(self, language: str) -> str:
        """Returns the documented block for this prefix, followed by the blocks that apply to both prefixes."""
        blocks = documented(language)
        if language == "caddyfile":  # The block for `/` is in the commands of docs/admin/production.md.
            page = (ROOT / "docs" / "admin/production.md").read_text().replace("$DOMAIN", "herald.example.org")
            blocks = re.findall(r"(?ms)^herald\.example\.org \{$.*?^\}\n", page) + blocks
        text = "".join([blocks[1 if self.prefix else 0], *blocks[2:]])
        text = re.sub(r"/etc/letsencrypt/live/[\w.]+/fullchain\.pem", str(self.certificate), text)
        text = re.sub(r"/etc/letsencrypt/live/[\w.]+/privkey\.pem", str(self.key), text)
        text = re.sub(r"https://((herald\.)?example\.org|\$host)", f"https://{HOST}:{self.port}", text)
        text = re.sub(r"(herald\.)?example\.org", HOST, text)
        text = text.replace("127.0.0.1:3781", f"127.0.0.1:{self.backend_port}")
        if not has_ipv6():
            text = re.sub(r"(?m)^.*\[::\].*\n", "", text)
        for public, port in (443, self.port), (80, self.plain_port):
            text = re.sub(rf"\[::\]:{public}\b", f"[::1]:{port}", text)
            text = re.sub(rf"(listen |bind ):?{public}\b", rf"\g<1>127.0.0.1:{port}", text)
            text = text.replace(f"*:{public}>", f"*:{port}>")
        return text

    def _write(self, name: str, text: str) -> str:
        (self.folder / name).write_text(text)
        return str(self.folder / name)

    def _nginx(self) -> list[str]:
        kinds = "client_body", "proxy", "fastcgi", "uwsgi", "scgi"
        site = replaced(self._block("nginx"), {"client_max_body_size 64m;": ""} if self.default_limits else {})
        main = replaced(Path("/etc/nginx/nginx.conf").read_text(), {
            "user www-data;": "user root;" if os.geteuid() == 0 else "",
            "/run/nginx.pid": f"{self.folder}/pid",
            "/var/log/nginx/": f"{self.folder}/",
            "/etc/nginx/conf.d/*.conf": self._write("site.conf", site + self.sites),
            "include /etc/nginx/sites-enabled/*;": "".join(f"{kind}_temp_path {self.folder}/{kind};" for kind in kinds)})
        return [needs.program("nginx"), "-e", "stderr", "-g", "daemon off; master_process off;",
                "-c", self._write("nginx.conf", main)]

    def _caddy(self) -> list[str]:
        """With `auto_https off` and a certificate from a file, Caddy never contacts an ACME server."""
        options = "{\n    admin off\n    auto_https off\n    ocsp_stapling off\n    default_bind 127.0.0.1\n" + caddy_options()
        site = replaced(self._block("caddyfile"), {
            f"{HOST} {{\n": f"https://{HOST}:{self.port} {{\n    tls {self.certificate} {self.key}\n"})
        file = self._write("Caddyfile", options + site + self.sites)
        return [needs.program("caddy"), "run", "--adapter", "caddyfile", "--config", file]

    def _apache(self) -> list[str]:
        (enable,) = re.findall(r"(?m)^a2enmod (.*)$", "".join(documented("sh")))
        listen = f"Listen 127.0.0.1:{self.plain_port}\nListen 127.0.0.1:{self.port} https\n"
        self.environment |= copy_apache_configuration(self.folder, listen, enable.split())
        self._write("apache2/sites-enabled/herald.conf", self._block("apache"))
        return [needs.program("apache2"), "-d", f"{self.folder}/apache2", "-C", f"ServerName {HOST}", "-DFOREGROUND"]

    def _haproxy(self) -> list[str]:
        """The package's `global` section is replaced, because it needs root and system folders."""
        package = Path("/etc/haproxy/haproxy.cfg").read_text()
        (self.folder / "herald.pem").symlink_to(self.certificate)
        (self.folder / "herald.pem.key").symlink_to(self.key)
        site = replaced(self._block("haproxy"), {"/etc/haproxy/": f"{self.folder}/"})
        main = "global\n    log stdout format raw local0\n" + package[package.index("\ndefaults\n"):] + site
        return [needs.program("haproxy"), "-db", "-n", "200", "-f", self._write("haproxy.cfg", main)]

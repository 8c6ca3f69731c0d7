"""The commands of docs/admin/production.md, and a visitor who checks the server that they set up.

Only the host names of the page change. For a name under `localhost`, Caddy uses its internal CA and contacts no other host."""

import base64
import concurrent.futures
import dataclasses
import json
import os
import re
import shutil
import socket
import ssl
import stat
import subprocess
from contextlib import closing
from http.client import HTTPResponse, HTTPSConnection
from pathlib import Path
from typing import Any

from .clock import Deadline, eventually
from .daemons import code_block
from .http import Answer, basic
from .machine import Machine
from .openid import SAME_ORIGIN, App, Provider, User
from .pages import ROOT, Step, blocks_of, seen

DOMAIN = "herald.localhost"
SITE = "tv.localhost"
CLONE = "/srv/herald"
ADMIN = User("", "admin", "the admin's password")


def page_sections(page: str = "admin/production.md", local_names: bool = True) -> dict[str, list[Step]]:
    """Returns the `sh` blocks under each heading. A `text` block is the expected output of the block before it."""
    text = (ROOT / "docs" / page).read_text()
    if local_names:
        text = text.replace("herald.example.org", DOMAIN).replace("tv.example.net", SITE)
    found: dict[str, list[Step]] = {}
    for section in text.split("\n## ")[1:]:
        steps = found[section.partition("\n")[0]] = []
        for block in blocks_of(section):
            if block.language == "text":
                steps[-1].shows = block.text.splitlines()
            else:
                steps.append(block)
    return found


def numbered_steps(page: str = "admin/production.md", local_names: bool = True) -> dict[int, list[Step]]:
    sections = page_sections(page, local_names)
    return {int(heading.partition(".")[0]): steps for heading, steps in sections.items() if heading[0].isdigit()}


def shows_documented_output(step: Step, output: str) -> bool:
    return seen("\n".join(["…", *step.shows, "…"]), output.splitlines())


def check_confined(log: str) -> None:
    """An outer sandbox could refuse the server's own filter, and the server would then start without it."""
    line = re.findall(r"msg=confined .*", log)[-1]
    assert {"no_new_privs", "capabilities", "seccomp", "no_exec"} <= set(re.findall(r"\w+", line.partition(" inactive=")[0]))


def copy_packages(machine: Machine, packages: Path) -> None:
    """Puts the packages where scripts/package would have left them."""
    machine.path(f"{CLONE}/build/packages").mkdir(parents=True)
    for path in packages.glob("*.deb"):
        shutil.copy(path, machine.path(f"{CLONE}/build/packages"))


def paste(machine: Machine, step: Step, *options: str) -> subprocess.CompletedProcess[str]:
    """Runs one block of a page in the clone. Without `options` for bash, it continues after a failure, as a terminal does."""
    done: subprocess.CompletedProcess[str] = machine.run(
        "bash", *options, "-c", f"HOME=~root; cd {CLONE}; exec 2>&1\n{step.text}", net=step.text.startswith("apt "),
        check=False, DEBIAN_FRONTEND="noninteractive")
    return done


def follow(machine: Machine, step: Step) -> str:
    """Runs one block of a page, all of whose commands must succeed, and returns its output."""
    done = paste(machine, step, "-e")
    assert done.returncode == 0 and shows_documented_output(step, done.stdout), step.text + done.stdout[-3000:]
    return done.stdout


def inline_code(page: str, start: str) -> str:
    (code,) = re.findall(rf"`({re.escape(start)}[^`]*)`", (ROOT / "docs" / page).read_text())
    return str(code)


def plug_in(machine: Machine, disk: int, mount_point: str, device: str = "/disk") -> None:
    """Mounts a blank_disk() as installation.md says. Without udev, /etc/fstab names a device file outside /dev."""
    os.mknod(machine.path(device), stat.S_IFBLK | 0o600, disk)
    fstab = machine.path("/etc/fstab")
    line = f"{device} {mount_point} ext4 {inline_code('admin/installation.md', 'nofail')}\n"
    fstab.write_text(fstab.read_text().replace(line, "") + line)
    machine.run("sh", "-ec", f"systemctl reset-failed; mkdir -p {mount_point}; systemctl daemon-reload; mount {mount_point}")


def with_text(step: Step, old: str, new: str) -> Step:
    return dataclasses.replace(step, text=step.text.replace(old, new))


def turn_on_ldaps(machine: Machine, domain: str) -> None:
    """Follows "Behind Caddy" and "Setup" of ldap.md."""
    for start in "apt ", "cat ":
        follow(machine, with_text(Step("", "", code_block("admin/ldap.md", "sh", start), "sh"), "id.example.org", domain))
    with machine.path("/etc/herald/herald.conf").open("a") as file:
        file.write(code_block("admin/ldap.md", "ini"))
    machine.run("systemctl", "restart", "herald")


def socket_in(namespace: str) -> socket.socket:
    """Returns a TCP socket in the network namespace that has this path."""
    def create() -> socket.socket:
        with open(namespace, "rb") as file:
            os.setns(file, os.CLONE_NEWNET)
        return socket.socket()
    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        return pool.submit(create).result()


def read_until(stream: Any, text: bytes) -> None:
    deadline, received = Deadline(), b""
    while not received.endswith(text):
        byte = stream.read(1)
        assert byte and not deadline.passed(), f"{text!r} is not in {received!r}"
        received += byte


def accepts_anonymous_bind(connection: socket.socket) -> bool:
    """Sends an LDAP bind request without a name, and looks for the result code 0."""
    connection.sendall(bytes.fromhex("300c020101600702010304008000"))
    return bytes.fromhex("0a0100") in connection.recv(100)


class Visitor(Provider):
    """A browser and an application at the address `source`. They reach Caddy at `target`, and trust only `authority` (PEM)."""

    def __init__(self, namespace: str, source: str, target: str, authority: str, domain: str = DOMAIN) -> None:
        self.namespace, self.source, self.target = namespace, source, target
        self.domain, self.issuer = domain, f"https://{domain}"
        self.timeout = Deadline().seconds
        self.tls = ssl.create_default_context(cadata=authority)
        eventually(self.is_ready, "Caddy has a certificate and reaches Herald")

    def is_ready(self) -> bool:
        try:
            return self.request("GET", "/health/ready").status == 200
        except OSError:
            return False

    def dial(self, port: int) -> socket.socket:
        connection = socket_in(self.namespace)
        try:
            connection.settimeout(self.timeout)
            connection.bind((self.source, 0))
            connection.connect((self.target, port))
        except OSError:
            connection.close()
            raise
        return connection

    def connect(self, host: str = "") -> "closing[HTTPSConnection]":
        host = host or self.domain
        connection = HTTPSConnection(host, context=self.tls)
        connection.sock = self.tls.wrap_socket(self.dial(443), server_hostname=host)
        return closing(connection)

    def request(self, method: str, path: str, body: Any = None, **more: Any) -> Answer:
        """Takes the arguments of Http.request()."""
        headers = dict(more.pop("headers", {}))
        if user := more.pop("user", None):
            headers["Authorization"] = basic(user)
        if token := more.pop("token", None):
            headers["Authorization"] = f"Bearer {token}"
        if isinstance(body, dict):
            body, headers["Content-Type"] = json.dumps(body), "application/json"
        with self.connect() as connection:
            connection.request(method, path, body, headers | more)
            response = connection.getresponse()
            return Answer(response.status, [(name.lower(), value) for name, value in response.getheaders()], response.read())

    def site_leads_to_the_sign_in(self, site: str = SITE) -> bool:
        try:
            with self.connect(site) as connection:
                connection.request("GET", "/", headers={"Accept": "text/html", "Sec-Fetch-Mode": "navigate"})
                return connection.getresponse().getheader("Location", "").startswith(f"{self.issuer}/oauth/authorize?")
        except OSError:
            return False

    def check_private(self) -> None:
        assert self.request("GET", "/").status == 200
        assert self.request("GET", "/v1/about").json["private"] is True
        for path in "/v1/identities", "/v1/activities", "/v1/status", "/metrics":
            assert self.request("GET", path).status == 401, path
        assert self.request("POST", "/v1/identities", {"login": "visitor", "password": "a long password"}).status == 401
        with self.dial(80) as plain, closing(HTTPResponse(plain)) as response:
            plain.sendall(f"GET / HTTP/1.1\r\nHost: {self.domain}\r\n\r\n".encode())
            response.begin()
            assert (response.status, response.headers["Location"]) == (308, f"{self.issuer}/")

    def open_admin_link(self, output: str) -> str:
        """Sets the admin's password with the link in the output of `herald admin link`, and returns the session's cookie."""
        (link,) = re.findall(rf"(?m)^{self.issuer}/#link=(\S+)", output)
        response = self.request("POST", "/v1/sessions", {"link": link, "password": ADMIN.password},
                                headers=SAME_ORIGIN | {"Origin": self.issuer})
        assert response.status == 201 and response.header("set-cookie").endswith("; Secure"), response
        return str(response.header("set-cookie").split(";")[0])

    def check_application(self, output: str) -> None:
        """Signs the admin in to the application whose values are in the output of `herald app add`."""
        assert self.issuer in output, output
        (secret,) = re.findall(r"(?mi)^ *client.secret:? +(\S+)", output)
        app = App("wiki", secret, "https://wiki.example.org/callback")
        assert self.request("GET", "/.well-known/openid-configuration").json["token_endpoint"] == f"{self.issuer}/oauth/token"
        tokens = self.tokens(app, self.sign_in(ADMIN), scope="openid profile")
        assert self.verify(tokens["id_token"])["aud"] == "wiki"
        assert self.userinfo(tokens).json["preferred_username"] == ADMIN.login

    def check_streams(self, cookie: str) -> None:
        """Checks that a message arrives over Server-Sent Events and over a WebSocket."""
        headers = {"Cookie": cookie, "Origin": self.issuer}
        upgrade = {"Connection": "Upgrade", "Upgrade": "websocket", "Sec-WebSocket-Version": "13",
                   "Sec-WebSocket-Key": base64.b64encode(bytes(16)).decode()}
        for path, more, status, start in ("/v1/activities", {}, 200, b"id: "), ("/v1/stream", upgrade, 101, b"cursor"):
            with self.connect() as connection:
                connection.request("GET", path, headers=headers | more)
                with connection.getresponse() as response:
                    assert response.status == status
                    stream = response.fp if more else response
                    read_until(stream, start)
                    note = {"type": "Note", "content": f"hello {status}"}
                    assert self.request("POST", "/v1/activities", note, headers=headers | SAME_ORIGIN).status == 202
                    read_until(stream, note["content"].encode())

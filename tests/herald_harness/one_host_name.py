"""Three nodes behind one host name, with the addresses and the configuration files of the manual.

    clients ──► ADDRESS ──► FloatingSite: keepalived and Caddy on each machine (docs/cluster/setup.md)
                            BalancedSite: HAProxy beside the clients (docs/cluster/features.md)

The machines are network namespaces without a route out. The certificate of the host name comes from a file, and not from ACME."""

import http.client
import json
import os
import re
import shlex
import shutil
import signal
import socket
import subprocess
from contextlib import ExitStack, closing, suppress
from pathlib import Path
from typing import Any

from . import needs
from .browser import Driver
from .chat_page import Chat
from .clock import eventually, patience
from .daemons import code_block, public_folder
from .http import admin
from .names import new_id
from .network import network
from .proxies import documented, replaced
from .server import ROOT, Server
from .veil import make_certificate, trusting

NAME, ADDRESS = "herald.example.org", "10.0.0.10"
URL = f"https://{NAME}"
USER = {"login": "ann", "password": "a long walk by the river"}
PRODUCTION, SETUP, FEATURES = "admin/production.md", "cluster/setup.md", "cluster/features.md"
SETTLE_SECONDS = 120
PLAIN_PORT = 8080  # A FloatingSite also serves plain HTTP here, so that a benchmark can record a page's requests.


def written_file(page: str, path: str) -> str:
    """Returns the first text that the commands of a page write or append to a file."""
    text = (ROOT / "docs" / page).read_text().replace("$DOMAIN", NAME)
    return str(re.findall(rf"(?ms)^cat >>? ?{re.escape(path)} <<'?EOF'?\n(.*?)^EOF$", text)[0])


def with_file(source: Path, target: str) -> list[str]:
    """Returns the start of a command line whose program finds `source` at `target`."""
    needs.namespaces("mount")
    return ["unshare", "--mount", "sh", "-c", shlex.join(["mount", "--bind", str(source), target]) + ' && exec "$@"', "sh"]


def kill_group(process: subprocess.Popen[bytes]) -> None:
    if process.poll() is None:
        os.killpg(process.pid, signal.SIGKILL)
        process.wait()


class Site:
    """The cluster after the first two steps of the setup. The calling thread is at `home` until `stack` ends everything."""

    def __init__(self, stack: ExitStack, home: str, data: Path | None = None) -> None:
        self.stack, self.folder = stack, stack.enter_context(public_folder())
        self.machines = stack.enter_context(network(3, home))
        self.certificate, self.key = make_certificate(self.folder, names=f"DNS:{NAME}")
        (self.folder / "hosts").write_text(f"{ADDRESS} {NAME}\n")
        self.resolving = with_file(self.folder / "hosts", "/etc/hosts")
        self.config = "".join(written_file(page, "/etc/herald/herald.conf") for page in (PRODUCTION, SETUP))
        self.nodes: dict[int, Server] = {}
        self.session: dict[str, str] = {}
        if data:
            shutil.copytree(data, self.folder / "data0")
        self.start_node(0)
        token = self.nodes[0].directory / "cluster.token"
        eventually(token.exists, "the first node writes the join token")
        self.token = admin(self.nodes[0])
        for number in 1, 2:
            self.start_node(number, join_file=token)

    def start_node(self, number: int, **options: Any) -> None:
        machine, data, config = self.machines[number], self.folder / f"data{number}", self.folder / f"herald{number}.conf"
        config.write_text(re.sub(r"10\.0\.0\.1\b", machine.address, self.config))
        node = self.nodes[number] = Server(data, plain=True, under=machine.under, config=config, data=data, waits=False,
                                           etcd=needs.etcd(), **options)
        self.stack.callback(node.finish)
        self.stack.callback(node.kill)
        node.wait_log(msg="listening for HTTP", seconds=SETTLE_SECONDS)

    def spawn(self, name: str, *command: str | Path) -> subprocess.Popen[bytes]:
        environment = {"PATH": os.environ["PATH"], "HOME": str(self.folder), "CURL_CA_BUNDLE": str(self.certificate)}
        with open(self.folder / f"{name}.log", "wb") as log:
            process = subprocess.Popen(command, env=environment, stdin=subprocess.DEVNULL, stdout=log, stderr=log,
                                       process_group=0)
        self.stack.callback(kill_group, process)
        return process

    def logs(self) -> str:
        texts = [file.read_text() for file in sorted(self.folder.glob("*.log"))]
        texts += [re.sub(r".*admin token used.*\n", "", node.log_text()) for node in self.nodes.values()]
        return "\n\n".join(text[-1500:] for text in texts)

    def request(self, method: str, path: str, body: Any = None, headers: dict[str, str] | None = None,
                seconds: float | None = None, source: str = "") -> tuple[int, Any]:
        """Returns the status and the JSON, or 0 without a response. A new cookie goes into `session`."""
        with suppress(OSError, http.client.HTTPException), closing(http.client.HTTPConnection(NAME)) as connection:
            with socket.create_connection((ADDRESS, 443), seconds or patience(), (source, 0)) as plain:
                connection.sock = trusting(self.certificate).wrap_socket(plain, server_hostname=NAME)
            connection.request(method, path, body and json.dumps(body),
                               {"Content-Type": "application/json", "Origin": URL} | (headers or {}))
            with connection.getresponse() as response:
                if cookie := response.getheader("Set-Cookie"):
                    self.session = {"Cookie": cookie.partition(";")[0]}
                return response.status, json.load(response) if "json" in response.getheader("Content-Type", "") else None
        return 0, None

    def write(self, path: str, body: Any, headers: dict[str, str], seconds: float | None = None) -> None:
        """Repeats a POST with one idempotency key until it succeeds. `seconds` limits each attempt."""
        headers = headers | {"Idempotency-Key": new_id()}
        eventually(lambda: self.request("POST", path, body, headers, seconds)[0] in (200, 201, 202),
                   lambda: f"POST {path} succeeds\n{self.logs()}", SETTLE_SECONDS)

    def post(self, text: str, seconds: float | None = None) -> None:
        self.write("/v1/activities?to=@general", {"object": {"type": "Note", "content": text}}, self.session, seconds)

    def await_three_voters(self) -> None:
        def are_online() -> bool:
            status, cluster = self.request("GET", "/v1/cluster", headers={"Authorization": f"Bearer {self.token}"})
            return status == 200 and 3 == sum(
                node["role"] == "voter" and node["state"] in ("coordinator", "follower") for node in cluster["members"])
        eventually(are_online, lambda: f"three voters are online\n{self.logs()}", SETTLE_SECONDS)

    def add_user(self) -> None:
        self.write("/v1/identities", USER, {"Authorization": f"Bearer {self.token}"})
        self.write("/v1/sessions", USER, {})

    def open_chat(self) -> Chat:
        """Returns a new browser in which the user reads General."""
        chat = Chat(self.stack.enter_context(Driver()).open(URL, any_certificate=True, hosts={NAME: ADDRESS}), None)
        for field, value in USER.items():
            chat.type(f"[name={field}]", value)
        chat.keys("Enter")
        chat.ready()
        return chat

    def lose_power(self, number: int) -> None:
        """The addresses go first, so that no peer sees a connection close. The link stays up, because Chromium shares a
        namespace with the bridge, and would reconnect at once after a change of its network."""
        subprocess.run([*self.machines[number].under, "ip", "-4", "address", "flush", "dev", "eth0"], check=True)
        self.nodes[number].kill()

    def boot(self, number: int) -> None:
        self.machines[number].readdress(self.machines[number].address)
        self.start_node(number)

    def cut_off(self, number: int) -> None:
        for other in self.machines:
            if other is not self.machines[number]:
                self.machines[number].lose(other)


class BalancedSite(Site):
    def __init__(self, stack: ExitStack) -> None:
        needs.program("haproxy")
        super().__init__(stack, ADDRESS)
        for line in code_block(FEATURES, "ini").splitlines(keepends=True):
            self.config = re.sub(rf"(?m)^{line.split()[0]} =.*\n", "", self.config) + line
        for number in range(3):
            self.nodes[number].stop()
            self.start_node(number)
        etc = Path(shutil.copytree("/etc/haproxy", self.folder / "haproxy"))
        shutil.copy(self.certificate, etc / "herald.pem")
        shutil.copy(self.key, etc / "herald.pem.key")
        _, source, target = code_block(FEATURES, "sh", "scp").split()
        shutil.copy(self.nodes[0].directory / Path(source).relative_to("10.0.0.1:/var/lib/herald"),
                    etc / Path(target).relative_to("/etc/haproxy"))
        package = (etc / "haproxy.cfg").read_text()  # Its section `global` needs the package's user and folders.
        frontend = documented("haproxy")[0].partition("\nbackend herald")[0]
        (etc / "haproxy.cfg").write_text(
            package[package.index("\ndefaults\n"):] + frontend + code_block(FEATURES, "haproxy", "backend herald"))
        self.spawn("haproxy", *with_file(etc, "/etc/haproxy"),
                   needs.program("haproxy"), "-db", "-n", "200", "-f", "/etc/haproxy/haproxy.cfg")
        self.await_three_voters()
        self.add_user()


class FloatingSite(Site):
    def __init__(self, stack: ExitStack, data: Path | None = None) -> None:
        super().__init__(stack, "10.0.0.254", data)
        sites = "".join(written_file(page, "/etc/caddy/herald.caddy") for page in (PRODUCTION, SETUP))
        sites += f":{PLAIN_PORT} {{\n    reverse_proxy 127.0.0.1:3781\n}}\n"
        (self.folder / "Caddyfile").write_text(replaced("{\n admin off\n auto_https off\n}\n" + sites, {
            f"\n{NAME} {{\n": f"\n{NAME} {{\n    tls {self.certificate} {self.key}\n"}))
        (self.folder / "keepalived.conf").write_text(written_file(SETUP, "/etc/keepalived/keepalived.conf"))
        self.services = [self._start_services(number) for number in range(3)]
        self.await_settled()
        self.add_user()

    def _start_services(self, number: int) -> list[subprocess.Popen[bytes]]:
        run = self.folder / new_id()  # keepalived locks files in /run.
        run.mkdir()
        under = [*self.machines[number].under, *with_file(run, "/run")]
        caddy = needs.program("caddy"), "run", "--adapter=caddyfile", f"--config={self.folder}/Caddyfile"
        keepalived = needs.program("keepalived"), "--dont-fork", "--log-console", f"--use-file={self.folder}/keepalived.conf"
        return [self.spawn(f"caddy{number}", *under, *caddy), self.spawn(f"keepalived{number}", *under, *keepalived)]

    def holders(self) -> list[int]:
        return [number for number, machine in enumerate(self.machines)
                if subprocess.check_output([*machine.under, "ip", "address", "show", "to", ADDRESS])]

    def await_settled(self) -> int:
        """Waits until every machine could take over, and returns the holder of the address."""
        def is_ready(number: int) -> bool:
            log = (self.folder / f"keepalived{number}.log").read_text()
            return re.findall(r"VRRP_Script\(ready\) (\w+)", log)[-1:] == ["succeeded"]
        self.await_three_voters()
        return int(eventually(lambda: all(map(is_ready, range(3))) and len(holders := self.holders()) == 1 and holders,
                              lambda: f"keepalived's checks pass\n{self.logs()}", SETTLE_SECONDS)[0])

    def lose_power(self, number: int) -> None:
        caddy, keepalived = self.services[number]
        kill_group(keepalived)  # It would otherwise hand over the address.
        super().lose_power(number)
        kill_group(caddy)

    def boot(self, number: int) -> None:
        super().boot(number)
        self.services[number] = self._start_services(number)

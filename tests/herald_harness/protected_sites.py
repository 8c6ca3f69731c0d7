"""Two sites on unrelated domains behind a real proxy, with the configurations that Herald prints for them.

    sites = ProtectedSites(start, tmp_path, "nginx")
    sites.open(start(**sites.server_options))
    sites.visitor(user).open(sites.tv + "/page")

Herald is behind the same proxy, as docs/admin/proxies.md sets it up. A printed configuration is changed only in its marked
lines, and so that it listens on loopback. The first site gets examples from the manual, and both get the blocks of MORE_PATHS.
Debian has no Traefik, so the environment variable TRAEFIK names that program."""

import hashlib
import json
import os
import re
import socket
import ssl
import subprocess
import threading
from collections.abc import Sequence
from contextlib import closing, suppress
from dataclasses import dataclass
from http.client import HTTPConnection, HTTPMessage
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any
from urllib.parse import urlsplit

import pytest

from .clock import eventually, patience
from .daemons import code_block
from .openid import Provider
from .proxies import HOST, Proxy, has_ipv6, replaced
from .server import ROOT, reserve_port
from .veil import make_certificate

PAGE = "admin/forward-auth.md"
RULES_PAGE = "admin/proxy-rules.md"
# The headings of RULES_PAGE
EXCEPTION, NETWORK, GROUP = "Exceptions by path", "Restrict a site to a network", "Restrict a path to a group"
TRAEFIK = os.environ.get("TRAEFIK", "")
HOSTS = {"tv": "tv.example.net", "My.Files-2_b": "files.example.org"}  # by application; browser.py maps them to loopback
NAVIGATION = {"Sec-Fetch-Mode": "navigate", "Accept": "text/html"}
# An admin adds these blocks for further backends. Only Traefik's router `music` takes the sign-in into account.
MORE_PATHS = {
    "nginx": """
        location /films/ { proxy_pass http://127.0.0.1:8080; }
        location /admin { proxy_pass http://127.0.0.1:8080; }
        location ^~ /music/ { proxy_pass http://127.0.0.1:8080/; }
        location ~ ^/books/ { proxy_pass http://127.0.0.1:8080; }
    """,
    "caddy": "".join(f"{block} {{\nreverse_proxy 127.0.0.1:8080\n}}\n"
                     for block in ("handle /films/*", "handle /admin/*", "handle_path /music/*", "route /books/*")),
    "traefik": """
        http:
          routers:
            films: {rule: "Host(`tv.example.net`) && PathPrefix(`/films/`)", tls: {}, service: herald-site-tv}
            books: {rule: "PathPrefix(`/books/`) || PathPrefix(`/comics/`)", tls: {}, service: herald-site-tv}
            music: {rule: "Host(`tv.example.net`) && PathPrefix(`/music/`)", tls: {}, service: herald-site-tv,
                    priority: 10001, middlewares: [herald-check-tv, herald-clean-tv, strip]}
          middlewares:
            strip: {stripPrefix: {prefixes: [/music]}}
    """}

needs_traefik = pytest.mark.skipif(not TRAEFIK, reason="Debian has no Traefik; set TRAEFIK to the path of the program")
every_proxy = pytest.mark.parametrize(
    "proxy", ["nginx", "caddy", pytest.param("traefik", marks=[pytest.mark.long, needs_traefik])])


class Echo(BaseHTTPRequestHandler):
    """Describes the request in JSON. After a WebSocket handshake, it returns each line that it receives."""

    protocol_version = "HTTP/1.1"
    server: "Backend"

    def respond(self) -> None:
        self.server.paths.append(self.path)
        if self.headers["Upgrade"] == "websocket":
            self.wfile.write(b"HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n\r\n")
            for line in self.rfile:
                self.wfile.write(line)
            self.close_connection = True
            return
        digest = hashlib.sha256(self.rfile.read(int(self.headers["Content-Length"] or 0))).hexdigest()
        headers = [(name.lower(), value.encode("latin-1").decode()) for name, value in self.headers.items()]
        body = json.dumps({"method": self.command, "path": self.path, "headers": headers, "sha256": digest}).encode()
        fields = {"Content-Type": "text/plain", "Cache-Control": "no-store"} | self.server.headers
        if text := self.server.files.get(self.path.partition("?")[0]):
            body, fields["Content-Type"] = text.encode(), "text/javascript" if self.path.endswith(".js") else "text/html"
        lines = "".join(f"{name}: {value}\r\n" for name, value in fields.items()).encode()
        self.wfile.write(b"HTTP/1.1 %d Echo\r\n%sContent-Length: %d\r\n\r\n%s" % (self.server.status, lines, len(body), body))

    do_GET = do_POST = do_PUT = do_OPTIONS = respond


class Backend(ThreadingHTTPServer):
    """`paths` lists all requests that have arrived. `files` maps paths to pages and scripts. Each response gets `headers`."""

    request_queue_size = 64

    def __init__(self, status: int = 200, tls: tuple[Path, Path] | None = None) -> None:
        super().__init__(("127.0.0.1", reserve_port()), Echo)
        if tls:
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            context.load_cert_chain(*tls)
            self.socket = context.wrap_socket(self.socket, server_side=True, do_handshake_on_connect=False)
        self.files: dict[str, str] = {}
        self.headers: dict[str, str] = {}
        self.status = status
        self.paths: list[str] = []
        threading.Thread(target=self.serve_forever, args=(0.02,), daemon=True).start()

    def close(self) -> None:
        self.shutdown()
        self.server_close()


@dataclass
class Reply:
    status: int
    headers: HTTPMessage
    body: bytes

    @property
    def echo(self) -> Any:
        assert self.status == 200, self
        return json.loads(self.body)

    @property
    def identity(self) -> list[tuple[str, str]]:
        """Returns the headers with a value that the backend could take for an identity, in alphabetical order."""
        return sorted((name, value) for name, value in self.echo["headers"] if name.startswith("remote") and value)


class Visitor:
    """An HTTP client that keeps cookies for each host, and finds all hosts on loopback."""

    def __init__(self, certificate: Path) -> None:
        self.tls = ssl.create_default_context(cafile=certificate)
        self.address = "127.0.0.1"  # the source of its connections
        self.cookies: dict[str, dict[str, str]] = {}

    def send(self, method: str, url: str, headers: dict[str, str] | None = None, body: bytes | None = None) -> HTTPConnection:
        parts = urlsplit(url)
        connection = HTTPConnection(parts.netloc)
        connection.sock = socket.create_connection(("127.0.0.1", parts.port or 0), patience(), (self.address, 0))
        if parts.scheme == "https":
            connection.sock = self.tls.wrap_socket(connection.sock, server_hostname=parts.hostname)
        cookie = "; ".join(f"{name}={value}" for name, value in self.cookies.setdefault(parts.netloc, {}).items())
        target = url.removeprefix(f"{parts.scheme}://{parts.netloc}")
        connection.request(method, target, body, ({"Cookie": cookie} if cookie else {}) | (headers or {}))
        return connection

    def request(self, method: str, url: str, headers: dict[str, str] | None = None, body: bytes | None = None) -> Reply:
        with closing(self.send(method, url, headers, body)) as connection:
            response = connection.getresponse()
            for cookie in response.headers.get_all("Set-Cookie", []):
                name, _, value = cookie.split(";")[0].partition("=")
                self.cookies[urlsplit(url).netloc][name] = value
            return Reply(response.status, response.headers, response.read())

    def open(self, url: str) -> Reply:
        """Navigates to the URL and follows the redirects."""
        for _ in range(8):
            reply = self.request("GET", url, NAVIGATION)
            if reply.status != 303:
                return reply
            url = reply.headers["Location"].partition("#")[0]
        raise AssertionError(f"the redirects do not end: {url}")


class Traefik:
    def __init__(self, folder: Path, port: int, files: list[str], tls: tuple[Path, Path]) -> None:
        files = [*files, f"tls:\n  certificates: [{{certFile: {tls[0]}, keyFile: {tls[1]}}}]\n"]
        (folder / "dynamic").mkdir()
        for number, text in enumerate(files):
            (folder / "dynamic" / f"{number}.yml").write_text(text)
        with open(folder / "output", "wb") as output:
            self.process = subprocess.Popen(
                [TRAEFIK, "--global.checkNewVersion=false", "--global.sendAnonymousUsage=false",
                 f"--entryPoints.websecure.address=127.0.0.1:{port}", f"--providers.file.directory={folder}/dynamic"],
                env={"SSL_CERT_FILE": str(tls[0])}, cwd=folder, stdin=subprocess.DEVNULL, stdout=output, stderr=output)

    def close(self) -> None:
        self.process.kill()
        self.process.wait(patience())


class ProtectedSites:
    """`start` is the fixture. `front` is the proxy in front of Herald if that is not `proxy`. `prefix` is its sub-path."""

    def __init__(self, start: Any, folder: Path, proxy: str, front: str = "", prefix: str = "") -> None:
        self.start, self.folder, self.proxy, self.prefix = start, folder, proxy, prefix
        self.front = front or ("nginx" if proxy == "traefik" else proxy)
        self.front_port = reserve_port()
        self.port = self.front_port if self.front == proxy else reserve_port()
        self.herald = f"https://{HOST}:{self.front_port}{prefix}"
        self.server_options = {"address": self.herald, "forwarded_from": "127.0.0.1", "open": "no"}
        self.tv, self.files = self.origins = [f"https://{host}:{self.port}" for host in HOSTS.values()]
        self.tls = make_certificate(folder, names=",".join(f"DNS:{host}" for host in (HOST, *HOSTS.values())))
        self.backend: Backend = start.keep(Backend())
        self.example_values: dict[str, str] = {}  # replacements in the manual's examples
        self.examples_last = False  # puts the examples below MORE_PATHS, against the manual's advice

    def open(self, server: Any, herald_port: int = 0, nodes: Sequence[int] = (), backend_port: int = 0,
             expected: Sequence[int] = (401,), examples: Sequence[str] = (EXCEPTION,), printed: Path | None = None) -> None:
        """Registers both sites for a new group, and starts the proxies. The public URL leads to `herald_port`, by default the
        server's. With `nodes`, nginx and Caddy ask these ports directly. It waits until both sites refuse a request with a
        status in `expected`. `examples` lists headings of the manual. `printed` is a folder with the configurations that an
        earlier release printed, for Herald at port 18443 and sites at port 19443. They are used without any addition."""
        self.provider = Provider(server, self.herald)
        self.group = self.provider.manage("POST", "/v1/groups", {"name": "family"})
        texts = []
        for app, origin in zip(HOSTS, self.origins):
            self.provider.control("app_add", body={"name": app, "forward": origin, "groups": ["family"]})
            if printed:
                ports = {"18443": self.front_port, "19443": self.port}
                text = re.sub("|".join(ports), lambda port: str(ports[port[0]]),
                              (printed / f"{HOSTS[app]}.{self.proxy}").read_text())
            else:
                text = self.provider.control("app_proxy", name=app, body={"proxy": self.proxy})["configuration"]
            texts.append(self._with_nodes(text, nodes) if nodes else text)
        backend = f"127.0.0.1:{backend_port or self.backend.server_port}"
        texts = texts if printed else self._with_paths(texts, examples)
        texts = [self._with_marked_values(text).replace("127.0.0.1:8080", backend) for text in texts]
        for name, port in {self.front: self.front_port, self.proxy: self.port}.items():
            folder = self.folder / name
            folder.mkdir()
            # nginx drops headers with underscores by default, but an admin may have changed that.
            sites = "".join(["underscores_in_headers on;\n"] * (name == "nginx") + texts) if name == self.proxy else ""
            self.start.keep(Traefik(folder, port, texts, self.tls) if name == "traefik" else
                            Proxy(name, self.prefix, herald_port or server.http_port, folder, port, sites, self.tls))
        eventually(lambda: self._responds(expected),
                   lambda: f"{self.proxy} asks Herald:\n{(self.folder / self.proxy / 'output').read_text()}")

    def add_member(self, login: str | None = None, **fields: Any) -> Any:
        user = self.provider.add_user(login, **fields)
        self.provider.manage("PUT", self.membership(user), {})
        return user

    def membership(self, user: Any) -> str:
        return f"/v1/groups/{self.group['uuid']}/members/{user.uuid}"

    def visitor(self, user: Any = None) -> Visitor:
        """Returns a client in which the user has signed in to Herald, but has not opened a site yet."""
        visitor = Visitor(self.tls[0])
        if user:
            headers = {"Content-Type": "application/json", "Sec-Fetch-Site": "same-origin"}
            body = json.dumps({"login": user.login, "password": user.password}).encode()
            assert visitor.request("POST", f"{self.herald}/v1/sessions", headers, body).status == 201
        return visitor

    def _responds(self, expected: Sequence[int]) -> bool:
        with suppress(OSError):  # Traefik listens before it has read its files.
            return all(self.visitor().request("GET", f"{origin}/").status in expected for origin in self.origins)
        return False

    def _example(self, heading: str) -> str:
        language = {"nginx": "nginx", "caddy": "caddyfile", "traefik": "yaml"}[self.proxy]
        section = (ROOT / "docs" / RULES_PAGE).read_text().split(f"\n## {heading}\n")[1].split("\n## ")[0]
        (text,) = re.findall(rf"(?ms)^```{language}\n(.*?)^```$", section)
        for old, new in self.example_values.items():
            text = text.replace(old, new)
        return str(text)

    def _with_paths(self, texts: list[str], examples: Sequence[str]) -> list[str]:
        blocks = [self._example(heading) for heading in examples]
        if self.proxy == "traefik":
            files = [texts[0], *blocks, MORE_PATHS["traefik"]]
            if GROUP in examples:
                rule = f"rule: Host(`{HOSTS['tv']}`)"
                files[0] = replaced(files[0], {rule: f"{rule} {code_block(RULES_PAGE, 'text', '&&')}"})
            if NETWORK in examples:
                files = [text.replace("middlewares: [", "middlewares: [local-network, ") for text in files]
            return files + texts[1:]
        first, *others = (text.removesuffix("}\n") for text in texts)
        if self.proxy == "caddy" and EXCEPTION in examples:
            first = replaced(first, {"\tforward_auth ": "\tforward_auth @protected "})
        blocks.insert(0 if self.examples_last else len(blocks), MORE_PATHS[self.proxy])
        return [first + "".join(blocks) + "}\n", *(site + MORE_PATHS[self.proxy] + "}\n" for site in others)]

    def _with_marked_values(self, text: str) -> str:
        for pattern, path in (r"/etc/\S+/fullchain\.pem", self.tls[0]), (r"/etc/\S+/privkey\.pem", self.tls[1]), \
                             (r"/etc/\S+/ca-certificates\.crt", self.tls[0]):
            text = re.sub(pattern + "(?=; # CHANGE)", str(path), text)
        text = re.sub(r" listen \[::\](:.*)", r" listen [::1]\1" if has_ipv6() else "", text)
        return re.sub(r" listen (?=\d)", " listen 127.0.0.1:", text)

    def _with_nodes(self, text: str, nodes: Sequence[int]) -> str:
        """Follows the comment about local ports, with the lines that it quotes."""
        quoted = dict(re.findall(r"`(\w+) ([^`]*(?:127\.0\.0\.1:3781|/forward/)[^`]*)`", text))
        if self.proxy == "nginx":
            lines = "".join(f"    server {quoted['server'].replace('3781', str(port))}\n" for port in nodes)
            text = re.sub(r"(?m)^    server .*\n", lines, text)
            return re.sub(r"(?m)^( +proxy_pass) https://herald_.*", rf"\1 {quoted['proxy_pass']}", text)
        addresses = " ".join(f"127.0.0.1:{port}" for port in nodes)
        text = re.sub(r"(?m)^(\t+forward_auth(?: @\w+)?) .*", rf"\1 {addresses} {{", text)
        return re.sub(r"(?m)^(\t+uri) .*", rf"\1 {quoted['uri']}", text)

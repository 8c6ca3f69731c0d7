"""scripts/bench files: compares downloads with nginx's, and measures memory and the delay of messages during uploads.

Each server starts when its first case begins, and stays up. Only the case `memory` has a new server for every run."""

import argparse
import contextlib
import dataclasses
import functools
import http.client
import pathlib
import tempfile
from collections.abc import Iterator
from typing import Any

from files import files_page, transfers
from files.transfers import FILE_SIZE, MIB, Download, Site
from identity.identity import HERALD_IS_TOLD
from rooms.deployments import three_nodes
from shared import peers
from shared.campaign import Campaign, bound, go, processor
from shared.common import BUILD, HERALD, PLAIN, ROOT, Failed
from shared.servers import HERALDD, heraldds
from stream.fanout import http_of

from herald_harness.veil import make_certificate  # shared.servers has put the tests on the path.

POSTING_FACTOR = 4  # A percentile needs a longer run than a CPU time.


def nginx_config(file: pathlib.Path, tls: tuple[pathlib.Path, pathlib.Path] | None, site: peers.Site) -> list[str]:
    """Has the settings of Debian's nginx.conf that affect a download, and serves the same file as Herald."""
    folders = [f"{kind}_temp_path {site.folder};" for kind in ("client_body", "proxy", "fastcgi", "uwsgi", "scgi")]
    keys = [f"ssl_certificate {tls[0]};", f"ssl_certificate_key {tls[1]};"] if tls else []
    return ["daemon off;", "master_process off;", f"pid {site.folder}/pid;", "events {}", "http {", *folders, *keys,
            "sendfile on;", "tcp_nopush on;", "default_type application/octet-stream;", f"access_log {site.folder}/access.log;",
            f"server {{ listen 127.0.0.1:{site.port}{' ssl' if tls else ''}; root {file.parent}; }}", "}"]


def nginx(file: pathlib.Path = pathlib.Path(), tls: tuple[pathlib.Path, pathlib.Path] | None = None) -> peers.Kind:
    return peers.Kind("nginx", "nginx", "nginx", functools.partial(nginx_config, file, tls), ("-e", "stderr", "-c"))


@dataclasses.dataclass(frozen=True)
class Case:
    name: str
    systems: tuple[str, ...] = (HERALD,)
    variants: tuple[str, ...] = (PLAIN,)
    repeats: int = 1
    usual: bool = True
    quick: bool = True


# The cluster comes last, so that its idle nodes disturb no other case.
CASES = [*(Case(name, systems=(HERALD, "nginx")) for name in files_page.DOWNLOADS), Case("memory", variants=files_page.SIZES),
         *(Case(name, variants=("quiet", "uploads")) for name in files_page.POSTING)]


class Servers:
    """The servers of one run of the benchmark, which `stack` stops."""

    def __init__(self, stack: contextlib.ExitStack, folder: pathlib.Path, program: str = HERALDD, size: int = FILE_SIZE) -> None:
        self.stack, self.folder, self.program, self.data = stack, folder, program, transfers.contents(size)
        self.command = str(pathlib.Path(program).with_name("herald"))
        self.certificate = make_certificate(folder)

    def new_folder(self) -> pathlib.Path:
        return pathlib.Path(tempfile.mkdtemp(dir=self.folder))

    @contextlib.contextmanager
    def new_server(self) -> Iterator[Site]:
        options = [*HERALD_IS_TOLD, "--tls", "file", "--tls-certificate", self.certificate[0], "--tls-key", self.certificate[1]]
        with tempfile.TemporaryDirectory(dir=self.folder) as name, \
                heraldds(1, pathlib.Path(name), options, processor(0), program=self.program) as (server,):
            yield Site([http_of(server)], [server.pid], server.directory).prepare(self.command, pathlib.Path(name))

    @functools.cached_property
    def single(self) -> Site:
        return self.stack.enter_context(self.new_server())

    @functools.cached_property
    def cluster(self) -> Site:
        folder = self.new_folder()
        nodes = self.stack.enter_context(three_nodes(folder, self.program))
        addresses = [f"127.0.0.1:{int(address.rpartition(':')[2]) + 1}" for address in nodes.addresses]
        return Site(addresses, nodes.pids, nodes.directory).prepare(self.command, folder)

    @functools.cached_property
    def download(self) -> Download:
        with self.single.sign_in() as api:
            return Download(self.single.http, f"/v1/files/{transfers.upload(api, self.data)[0]}", api.headers, self.data)

    def download_cost(self, system: str, tls: bool, verifies: bool, seconds: float) -> dict[str, Any]:
        file = self.single.directory / "files" / self.download.path.rpartition("/")[2]
        if system == HERALD:
            # Touching the file makes the server forget that it has verified it.
            return transfers.download_cost(self.download, self.single.pids[0], tls, seconds,
                                           file.touch if verifies else lambda: None)
        with peers.peers(nginx(file, self.certificate if tls else None), 1, self.new_folder(), processor(0)) as (peer,):
            download = dataclasses.replace(self.download, address=peer.address, path=f"/{file.name}")
            return transfers.download_cost(download, peer.pid, tls, seconds, lambda: None)

    def measure(self, system: str, case: str, variant: str, seconds: float) -> dict[str, Any]:
        if case in files_page.DOWNLOADS:
            return self.download_cost(system, case.endswith("tls"), case.startswith("first"), seconds)
        if case == "memory":
            with self.new_server() as site:
                return transfers.peak_memory(site, self.data[:int(variant) * MIB])
        return transfers.posting(self.cluster if case == "cluster" else self.single,
                                 transfers.UPLOADERS if variant == "uploads" else 0, self.data, POSTING_FACTOR * seconds)


def run_once(system: str, case: Case, variant: str, arguments: argparse.Namespace) -> dict[str, Any]:
    seconds = arguments.seconds or (1 if arguments.quick else CAMPAIGN.seconds)
    try:
        with bound():
            return dict(arguments.servers.measure(system, case.name, variant, seconds))
    except (Failed, OSError, http.client.HTTPException) as error:
        return {"failure": str(error)}


def brief(result: dict[str, Any]) -> str:
    return ", ".join(f"{name} {value:.4g}" for name, value in result.items() if name.endswith(("_ms", "_mib", "_gib", "_second")))


@contextlib.contextmanager
def during(arguments: argparse.Namespace) -> Iterator[dict[str, Any]]:
    with tempfile.TemporaryDirectory(dir=ROOT / BUILD, prefix="files-") as name, contextlib.ExitStack() as stack:
        arguments.servers = Servers(stack, pathlib.Path(name))
        yield {"uploaders": transfers.UPLOADERS, "posts": transfers.POSTS_PER_SECOND, "posting_factor": POSTING_FACTOR}


CAMPAIGN = Campaign(
    name="files", about=__doc__.splitlines()[0], cases=CASES, kinds={"nginx": nginx()}, systems=(HERALD, "nginx"),
    quick_systems=(HERALD, "nginx"), programs=("heraldd", "herald"), run_once=run_once, brief=brief, page=files_page.page,
    targets=files_page.targets, during=during)


def main(words: list[str]) -> int:
    return int(go(CAMPAIGN, words))

"""The server of scripts/bench organization, which keeps its port and its total of CPU time through restarts."""

import os
import pathlib
import resource
from typing import Any

from shared.common import Failed, memory_bytes, say
from shared.servers import Heraldd
from stream.fanout import http_of
from year.processes import cpu_time

from herald_harness.server import reserve_port  # shared.servers has put the tests on the path.


def children_cpu() -> float:
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return usage.ru_utime + usage.ru_stime


class Installation:
    host = "127.0.0.1"

    def __init__(self, program: os.PathLike[str], directory: pathlib.Path) -> None:
        self.program, self.directory = program, directory
        self.http_port: int = reserve_port()
        self.http = f"{self.host}:{self.http_port}"
        self.stopped_cpu = 0.0
        self.process: Any = None

    def start(self) -> None:
        options = ["--http", self.http, "--private", "yes", "--shards", 1, "--push-origins", ""]
        self.process = Heraldd(self.directory, options, program=self.program)
        http_of(self.process)
        say(f"  heraldd has the process ID {self.process.pid}")

    def close(self) -> None:
        process, self.process, before = self.process, None, children_cpu()
        if process and (complaint := process.stop()):
            raise Failed(complaint)
        self.stopped_cpu += children_cpu() - before

    def restart(self) -> None:
        self.close()
        self.start()

    def cpu(self) -> float:
        return float(self.stopped_cpu + cpu_time(self.process.pid))

    def peak_memory(self) -> int:
        return int(memory_bytes(self.process.pid, "VmHWM"))

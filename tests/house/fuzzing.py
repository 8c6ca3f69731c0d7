"""Runs the fuzzers for the stages `corpora` and `fuzz` (stages.py), and for `scripts/soak fuzz`.

The chosen inputs are in fuzz/corpus/NAME. New inputs collect in BUILD/corpus/NAME, so a run continues the previous one.
An input that fails is saved as BUILD/found-NAME-*.
"""

import concurrent.futures
import dataclasses
import math
import os
import subprocess
from collections.abc import Iterator
from pathlib import Path

from sources import ROOT

SOURCES = ROOT / "fuzz"
LIMITS = ["-timeout=10", "-rss_limit_mb=1024"]  # libFuzzer reports an input that takes more seconds or memory.
GRACE_SECONDS = 600  # A fuzzer is killed this long after it should have ended.


@dataclasses.dataclass
class Result:
    name: str
    cpu_seconds: float = 0
    failure: str = ""


def names() -> list[str]:
    return sorted(source.stem for source in SOURCES.glob("*.c"))


def targets() -> list[str]:
    return [f"fuzz/fuzz_{name}" for name in names()]


@dataclasses.dataclass
class Runner:
    build: Path
    logs: Path
    environment: dict[str, str]

    def run_all(self, cpu_seconds: float) -> Iterator[Result]:
        """Replays each fuzzer's corpus, and then fuzzes until that fuzzer has used `cpu_seconds`. Uses every core."""
        self.logs.mkdir(parents=True, exist_ok=True)
        with concurrent.futures.ThreadPoolExecutor(len(os.sched_getaffinity(0))) as pool:
            yield from pool.map(lambda name: self._run_one(name, cpu_seconds), names())

    def _run_one(self, name: str, cpu_seconds: float) -> Result:
        corpus, new_inputs, result = SOURCES / "corpus" / name, self.build / "corpus" / name, Result(name)
        inputs = sorted(corpus.glob("*"))
        if not inputs:
            return Result(name, failure=f"fuzz/corpus/{name} is missing or empty. Add a few small inputs for fuzz/{name}.c.\n")
        self._execute(result, 0, inputs)
        # libFuzzer limits only the elapsed time, so a busy machine needs several rounds.
        while not result.failure and result.cpu_seconds < cpu_seconds:
            new_inputs.mkdir(parents=True, exist_ok=True)
            self._execute(result, math.ceil(cpu_seconds - result.cpu_seconds), [new_inputs, corpus])
        return result

    def _execute(self, result: Result, seconds: int, inputs: list[Path]) -> None:
        """libFuzzer runs each input once if they are files, and fuzzes if they are folders."""
        log = self.logs / f"{self.build.name}-fuzz-{result.name}.log"
        command = ["timeout", "--foreground", "--verbose", "--signal=KILL", str(seconds + GRACE_SECONDS),
                   f"{self.build}/fuzz/fuzz_{result.name}", f"-max_total_time={seconds}", *LIMITS, "-print_final_stats=1",
                   "-print_funcs=0", f"-artifact_prefix={self.build}/found-{result.name}-", *map(str, inputs)]
        with log.open("w") as out, subprocess.Popen(command, env=os.environ | self.environment, stdout=out, stderr=out) as child:
            _, status, usage = os.wait4(child.pid, 0)
        result.cpu_seconds += usage.ru_utime + usage.ru_stime
        if status != 0:
            result.failure = f"--- {log}\n{log.read_text(errors='replace')[-8000:]}\n"

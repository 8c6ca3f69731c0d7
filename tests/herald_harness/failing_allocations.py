"""Controls a copy of the sanitized server whose allocations can fail (failing_allocations.c).

    allocations = FailingAllocations(tmp_path)
    server = start(**allocations.options)
    allocations.check_read(lambda: get(server, "/oauth/jwks"))"""

import functools
import mmap
import re
from collections.abc import Callable
from pathlib import Path

import pytest

from .generated_requests import Operation, Request
from .http import Answer, Closed
from .server import binary, is_sanitized

WANTED, FAILED = 0, 1  # the fields of struct control


def outline(response: Answer) -> tuple[int, list[str]]:
    return response.status, [name for name, _ in response.headers]


def without_numbers(response: Answer) -> bytes:
    return re.sub(rb"[\d.]+", b"0", response.body)  # Times and gauges change by themselves.


class FailingAllocations:
    def __init__(self, folder: Path, in_a_row: int = 1) -> None:
        if not is_sanitized():
            pytest.skip("needs a build with sanitizers")
        path = folder / "allocations"
        path.write_bytes(bytes(8))
        with path.open("r+b") as file:
            self._control = memoryview(mmap.mmap(file.fileno(), 0)).cast("I")
        self.options = {"program": binary().parent / "tests" / "heraldd_failing", "env": {"FAILING_ALLOCATIONS": str(path)}}
        self.in_a_row = in_a_row
        self.failed = False  # Whether an allocation failed during the latest request.
        self.total = 0  # The number of requests during which an allocation failed.

    def during(self, request: Callable[[], Answer]) -> Answer | None:
        """Fails allocations, starting at the first call stack that has never failed. Returns None if the
        server then closes the connection without a complete response."""
        self._control[FAILED] = 0
        self._control[WANTED] = self.in_a_row
        try:
            return request()
        except (Closed, ConnectionResetError, BrokenPipeError):
            if not self._control[FAILED]:
                raise
            return None
        finally:
            self._control[WANTED] = 0
            self.failed = self._control[FAILED] > 0
            self.total += self.failed

    def successes(self, prepare: Callable[[], Callable[[], Answer]]) -> list[Answer]:
        """Repeats a request until each of its allocations has failed. `prepare` runs without failures, and returns the request.
        Returns the successful responses, which must all have the same status and header names."""
        found = []
        while True:
            response = self.during(prepare())
            if response and response.status < 400:
                found.append(response)
                assert outline(response) == outline(found[0])
                if response.header("content-type") == "application/json":
                    assert isinstance(response.json, dict)
            if not self.failed:
                return found

    def check_read(self, request: Callable[[], Answer]) -> None:
        """Also compares the bodies, because a list that lacks an item still matches its schema."""
        before, responses, after = request(), self.successes(lambda: request), request()
        assert before.status == after.status
        if without_numbers(before) == without_numbers(after):
            for response in responses:
                assert without_numbers(response) == without_numbers(before), f"{response.body!r} instead of {before.body!r}"

    def check_operation(self, operation: Operation) -> Request:
        """Fails each allocation of the operation's usual request, and returns that request."""
        usual = operation.find_success()

        def prepare() -> Callable[[], Answer]:
            return functools.partial(operation.exchange, operation.encode(operation.renewed(usual)))
        with operation.reporting(operation.encode(usual)):
            if operation.method == "GET":
                self.check_read(prepare())
            else:
                self.successes(prepare)
        operation.send(operation.renewed(usual), range(100, 500))  # The server has recovered.
        return operation.renewed(usual)

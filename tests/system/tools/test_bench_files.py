"""Runs the measurements of scripts/bench files on a small scale. These tests never judge speed."""

import contextlib
import dataclasses

import pytest
from files import file_runs, files_page, transfers
from herald_harness import binary
from herald_harness.bench_inquire import package_of
from shared.common import HERALD, Failed

pytestmark = pytest.mark.long


@pytest.fixture
def servers(tmp_path):
    with contextlib.ExitStack() as stack:
        yield file_runs.Servers(stack, tmp_path, str(binary()), size=transfers.MIB + 7)


def test_every_case_of_a_single_server_reaches_the_page(servers):
    package_of("nginx", file_runs.nginx())
    runs = [{"case": case.name, "variant": variant, "system": system,
             "result": servers.measure(system, case.name, variant, 0.05) | {"disturbed": False}}
            for case in file_runs.CASES if case.name != "cluster" for system in case.systems for variant in case.variants]
    results = {"runs": runs, "rounds": 1, "seconds": 1, "facts": {}, "packages": {}, "begun": "today", "uploaders": 3,
               "posts": 50, "posting_factor": 4}
    assert runs[-1]["result"]["mib_per_second"] > 0
    assert files_page.page(results).count("| **") == 5
    assert files_page.targets(results).count("not measured") == 1


def test_posting_fails_if_the_server_accepts_no_upload(servers, monkeypatch):
    monkeypatch.setattr(transfers, "keep_uploading", lambda *_: 0)
    with pytest.raises(Failed, match="accepted no upload"):
        servers.measure(HERALD, "single", "uploads", 0.02)


def test_a_download_with_other_bytes_fails(servers):
    servers.download = dataclasses.replace(servers.download, data=servers.data[::-1])
    with pytest.raises(Failed, match="differs from the file"):
        servers.measure(HERALD, "repeated", "", 0)

"""A list creates no guest, neither as a guest nor as a full user, and connects nobody, while a node has the previous release."""

import re

import pytest
from herald_harness import binary, eventually
from herald_harness.cluster import Cluster, needs_etcd
from herald_harness.cluster_admin import upgrade
from herald_harness.earlier import PREVIOUS, earlier
from herald_harness.importer import Importer
from herald_harness.site_files import Site
from herald_harness.upstream import MockProvider

pytestmark = pytest.mark.long


def test_the_previous_server_gets_no_guest_and_a_dry_run_promises_none(start, home, tmp_path, monkeypatch):
    with monkeypatch.context() as patch:
        patch.setenv("HERALDD", str(earlier(PREVIOUS)))
        importer = Importer("command", start(), home, tmp_path)
    importer.add(login="former", disabled=True)
    for options in ["--dry-run"], []:
        done = importer.command("-", "--format", "csv", *options, input="login,guest\ncarl,yes\nformer,yes\nann,\n")
        assert "refused 2" in done.stdout and done.stderr.count("does not support guests yet; upgrade") == 2, done
        done = importer.command("-", "--format", "csv", *options, input="login,provider_subject\ncarl,7\n")
        assert "the server has no provider" in done.stderr, done
    assert importer.user("carl") is None and importer.user("ann")


@needs_etcd
def test_guests_wait_for_the_last_upgrade_and_the_other_lines_do_not(start, home, tmp_path, monkeypatch):
    current = binary()
    monkeypatch.setenv("HERALDD", str(earlier(PREVIOUS)))
    cluster = Cluster.of_three(start, tmp_path)
    monkeypatch.setenv("HERALDD", str(current))
    node = upgrade(cluster, 0)
    importers = [Importer(way, node, home, tmp_path) for way in ("command", "http")]
    importers[0].add(login="former", disabled=True)
    for importer in importers:
        for options in ["preview"], []:
            report = importer.report(f"login,guest\ncarl,yes\nformer,yes\n{importer.way},\n", *options)
            assert re.findall(r"line (\d): .*upgrade", report) in (["2", "3"], ["3", "2"]) and "line 4" not in report, report
        assert importer.user("carl") is None and "guest" not in importer.user("former") and importer.user(importer.way)
    assert "upgrade" in Site(node, home).refusal({"users": {"carl": {"guest": True}}})

    for number in 1, 2:
        upgrade(cluster, number)
    eventually(lambda: "upgrade" not in importers[0].report("login,guest\ncarl,yes\nformer,yes\n"), "every node supports guests")
    assert importers[0].user("carl")["guest"] and importers[0].user("former")["guest"]


@needs_etcd
def test_subjects_wait_for_the_last_upgrade_and_the_other_lines_do_not(start, home, tmp_path, monkeypatch):
    current = binary()
    monkeypatch.setenv("HERALDD", str(earlier(PREVIOUS)))
    cluster = Cluster.of_three(start, tmp_path)
    monkeypatch.setenv("HERALDD", str(current))
    with MockProvider() as provider:
        cluster.options[0] |= provider.options(address="https://herald.example")
        node = upgrade(cluster, 0)
        for importer in (Importer(way, node, home, tmp_path) for way in ("command", "http")):
            local = importer.user(importer.add())
            text = f"login,uuid,provider_subject\ncarl,,1\n{local['login']},{local['uuid']},2\n{importer.way},,\n"
            for options in ["preview", "update"], ["update"]:
                report = importer.report(text, *options)
                assert sorted(re.findall(r"line (\d): .*upgrade", report)) == ["2", "3"] and "line 4" not in report, report
            assert importer.user("carl") is None and importer.user(importer.way)

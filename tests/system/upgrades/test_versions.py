"""All packages have the version of meson.build, and each package manager sorts a development version before its release."""

import json
import os
import re
import shutil
import subprocess
import tomllib

import pytest
from herald_harness import needs
from herald_harness.server import ROOT, version
from packaging.version import parse  # pytest depends on this package.

VERSION = re.search(r"(?m)^  version: '(.*)',", (ROOT / "meson.build").read_text())[1]
RELEASE = VERSION.removesuffix("-dev")
PYTHON_VERSION = tomllib.loads((ROOT / "clients/python/pyproject.toml").read_text())["project"]["version"]


def debian_version(meson_version, folder):
    """Returns the version that scripts/package gives to dpkg-buildpackage. Stubs replace the packaging tools."""
    shutil.copytree(ROOT / "packaging/debian", folder / "packaging/debian")
    scripts = folder / "scripts"
    scripts.mkdir()
    shutil.copy(ROOT / "scripts/package", scripts)
    (folder / "meson.build").write_text((ROOT / "meson.build").read_text().replace(VERSION, meson_version))
    for name, command in {"dpkg-buildpackage": "cp debian/changelog .. && touch ../herald.deb", "xz": "cat"}.items():
        (scripts / name).write_text(f"#!/bin/sh\n{command}\n")
        (scripts / name).chmod(0o755)
    subprocess.run([scripts / "package", "--here"], env=os.environ | {"PATH": f"{scripts}:{os.environ['PATH']}"}, check=True)
    return re.match(r"herald \((.*)\)", (folder / "build/packages/changelog").read_text())[1]


def test_the_server_prints_the_version():
    assert version() == VERSION


def test_the_version_fits_into_the_cluster_reports_that_released_nodes_read():
    assert len(VERSION) < 16  # The size of `version` in member_roster.h.


def test_the_npm_package_has_the_version_as_a_semantic_release_or_prerelease():
    """Semantic versioning sorts every version with a hyphen before its release."""
    assert json.loads((ROOT / "package.json").read_text())["version"] == VERSION
    assert re.fullmatch(r"\d+\.\d+\.\d+(-dev)?", VERSION)


def test_the_python_package_has_the_version():
    assert PYTHON_VERSION == VERSION.replace("-dev", ".dev0")


def test_pip_sorts_a_development_version_before_its_release():
    assert (parse(PYTHON_VERSION) < parse(RELEASE)) == (VERSION != RELEASE)


def test_the_debian_package_has_the_version(tmp_path):
    assert debian_version(VERSION, tmp_path) == VERSION.replace("-dev", "~dev") + "-1"


@needs.mark(needs.program, "dpkg")
@pytest.mark.parametrize("older, newer", [("0.5.0", f"{RELEASE}-dev"), (f"{RELEASE}-dev", RELEASE)])
def test_dpkg_sorts_a_development_version_between_two_releases(tmp_path, older, newer):
    first, second = (debian_version(one, tmp_path / one) for one in (older, newer))
    subprocess.run(["dpkg", "--compare-versions", first, "lt", second], check=True)

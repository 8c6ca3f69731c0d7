"""Herald as it is installed: packages, a service of systemd, a container.

    packages     the folder with what scripts/package has made
    machine      a fresh Debian 13 in which `apt install ./herald_*.deb` was done"""

import shutil

import pytest
from herald_harness.machine import Machine
from herald_harness.server import ROOT


@pytest.fixture(scope="session")
def packages():
    folder = ROOT / "build" / "packages"
    if not list(folder.glob("herald_*.deb")):
        pytest.skip("needs packages: run scripts/package, or the stage packages")
    return folder


@pytest.fixture(scope="module")
def machine(packages, tmp_path_factory):
    machine = Machine(tmp_path_factory.mktemp("machine"))
    try:
        for path in packages.glob("herald_*.deb"):
            shutil.copy(path, machine.path("/srv"))
        machine.apt("install", *(f"./srv/{path.name}" for path in packages.glob("herald_*.deb")))
        yield machine
    finally:
        machine.close()

"""Three blank Debian machines at the addresses of docs/cluster/setup.md, in a network without a route out.

A fourth machine stands for the Internet. It runs Pebble, an ACME server that validates challenges as Let's Encrypt does.
/etc/hosts replaces the DNS. To follow the manual by hand, run scripts/package and then, as root:

    scripts/env env PYTHONPATH=tests python3 -m herald_harness.three_machines"""

import code
import contextlib
import json
import subprocess
import tempfile
from collections.abc import Iterator
from pathlib import Path

from .clock import eventually, set_patience
from .machine import Machine, blank_disk, debian
from .network import network
from .pages import ROOT
from .production import CLONE, copy_packages, plug_in

ADDRESSES = "10.0.0.1", "10.0.0.2", "10.0.0.3"
SPARE, FLOATING, OUTSIDE, CLIENT = "10.0.0.4", "10.0.0.10", "10.0.0.100", "10.0.0.254"
HERALD, TV, WIKI = "herald.example.org", "tv.example.net", "wiki.example.org"
CERTIFICATE, KEY = "/srv/outside.crt", "/srv/outside.key"
PEBBLE = {"listenAddress": ":14000", "managementListenAddress": ":15000", "certificate": CERTIFICATE, "privateKey": KEY,
          "httpPort": 80, "tlsPort": 443}


class ThreeMachines:
    """`authority` is Pebble's root certificate, which every machine trusts. Root can use SSH between the `machines`."""

    def __init__(self, stack: contextlib.ExitStack, folder: Path, packages: Path) -> None:
        self.stack, self.folder, self.packages = stack, folder, packages
        self.machines: list[Machine] = []
        self.ssh_key = ""
        self.outside = self._boot(OUTSIDE)
        self.point_names_at(ADDRESSES[0])
        self.authority = self._start_pebble()
        self._trust_pebble(self.outside)
        self.machines = [self.blank_machine(address) for address in ADDRESSES]

    def blank_machine(self, address: str) -> Machine:
        machine = self._boot(address)
        copy_packages(machine, self.packages)
        machine.path("/etc/hosts").write_text(self.outside.path("/etc/hosts").read_text())
        self._trust_pebble(machine)
        machine.path("/etc/caddy").mkdir()
        machine.path("/etc/caddy/Caddyfile").write_text(f"{{\n\tacme_ca https://{OUTSIDE}:14000/dir\n}}\n")
        machine.path("/etc/dpkg/dpkg.cfg.d/keep-caddyfile").write_text("force-confold\n")
        self._allow_ssh(machine)
        return machine

    def add_disk(self, machine: Machine, mount_point: str) -> None:
        """Unlike the system disk, this disk loses nothing in lose_power()."""
        name = mount_point.replace("/", "-")
        image = machine.folder / f"disk{name}"
        self.stack.callback(image.unlink, missing_ok=True)
        plug_in(machine, self.stack.enter_context(blank_disk(image)), mount_point, f"/disk{name}")

    def point_names_at(self, address: str) -> None:
        for machine in *self.machines, self.outside:
            machine.path("/etc/hosts").write_text(f"127.0.0.1 localhost machine\n{OUTSIDE} {WIKI}\n{address} {HERALD} {TV}\n")

    def _boot(self, address: str) -> Machine:
        machine = self.stack.enter_context(contextlib.closing(Machine(self.folder / address, address)))
        machine.apt("update")
        return machine

    def _start_pebble(self) -> str:
        outside = self.outside
        outside.apt("install", "--no-install-recommends", "pebble", "curl", "ldap-utils")
        outside.run("openssl", "req", "-x509", "-newkey", "rsa:2048", "-noenc", "-subj", "/CN=outside", "-out", CERTIFICATE,
                    "-keyout", KEY, "-addext", f"subjectAltName=IP:{OUTSIDE},DNS:{WIKI}")
        outside.path("/srv/pebble.json").write_text(json.dumps({"pebble": PEBBLE}))
        outside.run("systemd-run", "--unit=acme", "-EPEBBLE_VA_NOSLEEP=1", "-EPEBBLE_WFE_NONCEREJECT=0", "-EPEBBLE_AUTHZREUSE=0",
                    "pebble", "-config", "/srv/pebble.json")
        fetch = "curl", "-fs", "--cacert", CERTIFICATE, f"https://{OUTSIDE}:15000/roots/0"
        return str(eventually(lambda: outside.run(*fetch, check=False).stdout, "Pebble serves its root certificate"))

    def _trust_pebble(self, machine: Machine) -> None:
        for name, text in ("pebble", self.authority), ("outside", self.outside.path(CERTIFICATE).read_text()):
            machine.path(f"/usr/local/share/ca-certificates/{name}.crt").write_text(text)
        machine.run("update-ca-certificates")

    def _allow_ssh(self, machine: Machine) -> None:
        """All machines share one key, which the first machine creates."""
        machine.apt("install", "--no-install-recommends", "openssh-server", "iproute2")
        create = "cat >id_ed25519" if self.ssh_key else "ssh-keygen -qt ed25519 -N '' -f id_ed25519"
        self.ssh_key = machine.run(
            "sh", "-ec", f"umask 077; mkdir -p ~root/.ssh; cd ~root/.ssh; {create}; ssh-keygen -yf id_ed25519 >authorized_keys\n"
                         "echo StrictHostKeyChecking accept-new >config; cat id_ed25519", input=self.ssh_key).stdout


@contextlib.contextmanager
def three_machines(folder: Path, packages: Path) -> Iterator[ThreeMachines]:
    """Meanwhile, the calling thread and whatever it starts are in the machines' network, at CLIENT."""
    with contextlib.ExitStack() as stack:
        debian()  # Creating the root needs our own network.
        stack.enter_context(network(0))
        subprocess.run(["ip", "address", "add", f"{CLIENT}/24", "dev", "bridge"], check=True)
        # A bridge otherwise borrows the hardware address of a port, and changes it when that machine loses power.
        subprocess.run(["ip", "link", "set", "bridge", "address", "02:00:00:00:00:01"], check=True)
        yield ThreeMachines(stack, folder, packages)


def main() -> None:
    set_patience(60)
    with tempfile.TemporaryDirectory() as folder, three_machines(Path(folder), ROOT / "build/packages") as site:
        def show() -> None:
            for machine in *site.machines, site.outside:
                print(f"{machine.address}: nsenter -t {machine.first} -m -u -i -p -C -n -r -w", flush=True)
        show()
        code.interact(f"The clone is {CLONE}. Leave out -n to run apt. Ctrl-D deletes the machines. You can type:\n"
                      f"site.point_names_at('{FLOATING}')\nsite.machines[0].lose_power()\nsite.machines[0].boot(); show()",
                      local={"site": site, "show": show})


if __name__ == "__main__":
    main()

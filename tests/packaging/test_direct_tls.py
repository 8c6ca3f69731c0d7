"""Runs "Direct TLS with certbot" of docs/admin/proxies.md. Pebble, an ACME server for tests, replaces Let's Encrypt."""

import json
import re

from herald_harness import eventually, make_certificate
from herald_harness.server import ROOT

HOST = "herald.example.org"
PEBBLE = {"listenAddress": "127.0.0.1:14000", "managementListenAddress": "127.0.0.1:15000", "httpPort": 80, "tlsPort": 443,
          "certificate": "/srv/server.crt", "privateKey": "/srv/server.key"}
CERTBOT = "server = https://localhost:14000/dir\nno-verify-ssl = true\nagree-tos = true\nregister-unsafely-without-email = true\n"


def start_pebble(machine):
    machine.apt("install", "pebble", "curl")
    make_certificate(machine.path("/srv"))
    machine.path("/srv/pebble.json").write_text(json.dumps({"pebble": PEBBLE}))
    machine.path("/etc/hosts").write_text(f"127.0.0.1 localhost {HOST}\n")
    machine.run("systemd-run", "-EPEBBLE_VA_NOSLEEP=1", "-EPEBBLE_WFE_NONCEREJECT=0", "pebble", "-config", "/srv/pebble.json")
    fetch_root = "curl", "-fk", "-o", "/srv/root.pem", "https://localhost:15000/roots/0"
    eventually(lambda: machine.run(*fetch_root, check=False).returncode == 0, "Pebble listens")


def test_the_recipe_serves_port_443_and_follows_a_renewal(machine):
    page = (ROOT / "docs/admin/proxies.md").read_text()
    install, commands = re.search(r"(?s)## Direct TLS with certbot.*?```sh\napt (.*?)\n(.*?)```", page).groups()
    start_pebble(machine)
    machine.apt(*install.split())
    with machine.path("/etc/letsencrypt/cli.ini").open("a") as options:
        options.write("\n" + CERTBOT)
    machine.run("bash", "-ec", commands)

    def serves_certbot_s_certificate():
        shown = machine.run("curl", "-f", "--cacert", "/srv/root.pem", "-w", "%{certs}", f"https://{HOST}/health/ready").stdout
        return machine.run("cat", f"/etc/letsencrypt/live/{HOST}/cert.pem").stdout.strip() in shown

    process = machine.run("systemctl", "show", "-P", "MainPID", "herald").stdout
    assert serves_certbot_s_certificate()
    machine.run("certbot", "renew", "--force-renewal", "--no-random-sleep-on-renew")
    assert machine.path(f"/etc/letsencrypt/archive/{HOST}/cert2.pem").exists()
    eventually(serves_certbot_s_certificate, "the server presents the renewed certificate")
    assert machine.run("systemctl", "show", "-P", "MainPID", "herald").stdout == process


def test_systemctl_status_shows_a_rejected_reload_until_the_next_good_one(machine):
    conf = machine.path("/etc/herald/herald.conf")
    text = conf.read_text()
    for appended, rejected in ("wep = no\n", True), ("web = no\n", False):
        conf.write_text(text + appended)
        machine.run("systemctl", "reload", "herald")
        status = machine.run("systemctl", "status", "--lines=0", "--full", "herald").stdout
        assert (f"herald.conf:{len(text.splitlines()) + 1}: unknown option" in status) == rejected, status

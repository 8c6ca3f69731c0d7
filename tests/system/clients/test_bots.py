"""The bots of docs/develop/clients.md, as printed, keep answering until their credential ends."""

import os
import subprocess
import sys

import pytest
from herald_harness import Http, eventually, needs
from herald_harness.client_libraries import Setup, manual_program
from herald_harness.places import WallClock
from herald_harness.server import ROOT

pytestmark = pytest.mark.long

HOUR, DAY = 3600, 86400


class Bots:
    """Runs the three bots at once, as the same user and behind the proxy."""

    def __init__(self, setup, folder):
        self.setup, self.folder, self.processes = setup, folder, {}
        (folder / "node_modules").mkdir()
        (folder / "node_modules/herald-client").symlink_to(ROOT)
        self.environment = os.environ | {"BOT_PASSWORD": setup.app_password("pingbot"), "PYTHONPATH": ROOT / "clients/python"}
        setup.start.keep(self)

    def run(self, **environment):
        for name in ("javascript", "resuming", "python"):
            command = [sys.executable, "-B", "-u", "-c"] if name == "python" else \
                [needs.program("node"), "--input-type=module", "-e"]
            with (self.folder / name).open("w") as output:
                self.processes[name] = subprocess.Popen([*command, manual_program(name, self.setup.address)], cwd=self.folder,
                                                        env=self.environment | environment, stdout=output, stderr=output)
        return self

    def outputs(self):
        return [(self.folder / name).read_text() for name in self.processes]

    def answers(self, ping, room="to=7b"):
        replied = [one["activity"].get("object", {}).get("inReplyTo") for one in self.setup.messages(room)]
        return replied.count(f"log.rooms/{ping['id']}")

    def await_start(self):
        def has_started():
            with Http(self.setup.server) as http:
                metrics = http.get("/metrics", token=self.setup.token).body.decode()
            return "\nherald_stream_listeners 3\n" in metrics
        eventually(has_started, self.outputs, 60)

    def check(self, room="to=7b"):
        ping = self.setup.post("bob", "ping", room)
        eventually(lambda: self.answers(ping, room) == 3, self.outputs, 60)

    def expect_exit(self):
        assert [process.wait(60) for process in self.processes.values()] == [1, 1, 1], self.outputs()
        assert all("credential was revoked" in output for output in self.outputs()), self.outputs()

    def close(self):
        for process in self.processes.values():
            process.kill()
            process.wait()


@pytest.mark.parametrize("private", ["yes", "no"])
def test_the_bots_answer_only_other_users_across_a_restart_and_exit_after_a_revocation(start, tmp_path, private):
    setup = Setup(start, "pingbot", private=private)
    bots = Bots(setup, tmp_path).run()
    bots.await_start()
    own = setup.post("pingbot", "ping")
    bots.check()
    setup.ask("DELETE", f"/v1/identities/{setup['pingbot'].uuid}/sessions")
    setup.kill()
    setup.restart()
    bots.check("with=pingbot")
    assert bots.answers(own) == 0
    setup.revoke_app_passwords("pingbot")
    bots.expect_exit()


def test_the_bots_outlast_the_errors_of_a_proxy_and_exit_when_their_account_is_disabled(start, tmp_path):
    setup = Setup(start, "pingbot")
    bots = Bots(setup, tmp_path)
    setup.kill()
    bots.run()
    eventually(lambda: all("502" in output for output in bots.outputs()), bots.outputs, 60)
    setup.restart()
    bots.await_start()
    bots.check()
    for status in ("404", "500"):
        setup.proxy.rule = lambda request, status=status: status if request.startswith("GET") else "pass"
        setup.proxy.cut_streams()
        eventually(lambda status=status: all(f"status {status}" in output for output in bots.outputs()), bots.outputs, 60)
        setup.proxy.rule = lambda request: "pass"
        bots.check()
    setup.put("pingbot", "8a", muted=True)
    setup.post("bob", "ping", "to=8a")
    bots.check()
    setup.change("pingbot", disabled=True)
    bots.expect_exit()
    bots.run().expect_exit()


def test_a_proxy_that_refuses_a_reply_does_not_lose_it(start, tmp_path):
    setup = Setup(start, "pingbot")
    bots = Bots(setup, tmp_path).run()
    bots.await_start()
    bots.check()
    for status in ("404", "500", "403"):
        setup.proxy.rule = lambda request, status=status: status if request.startswith("POST") else "pass"
        ping = setup.post("bob", "ping")
        eventually(lambda status=status: all(f"status {status}" in output for output in bots.outputs()), bots.outputs, 60)
        setup.proxy.rule = lambda request: "pass"
        if status != "403":
            eventually(lambda ping=ping: bots.answers(ping) == 3, bots.outputs)
    assert bots.processes["resuming"].wait(60) == 1
    bots.close()
    bots.run()
    eventually(lambda: bots.answers(ping) == 1, bots.outputs, 60)


def test_a_proxy_that_denies_access_ends_only_the_python_subscription(start, tmp_path):
    setup = Setup(start, "pingbot")
    bots = Bots(setup, tmp_path).run()
    bots.await_start()
    bots.check()
    setup.proxy.rule = lambda request: "401" if request.startswith("GET") else "pass"
    setup.proxy.cut_streams()
    eventually(lambda: all("status 401" in output for output in bots.outputs()), bots.outputs, 60)
    eventually(lambda: bots.processes["python"].poll() == 1, bots.outputs)
    setup.proxy.rule = lambda request: "pass"
    ping = setup.post("bob", "ping")
    eventually(lambda: bots.answers(ping) == 2, bots.outputs, 60)


def test_the_bots_answer_for_400_days(start, tmp_path):
    clock = WallClock(tmp_path)
    setup = Setup(start, "pingbot", open="no", env=clock.env)
    bots = Bots(setup, tmp_path).run(**clock.env)
    bots.await_start()
    bots.check()
    for ahead in (13 * HOUR, 31 * DAY, 200 * DAY, 366 * DAY, 400 * DAY):
        clock.jump(ahead)
        bots.check()
        setup.kill()
        setup.restart()
        bots.check("with=pingbot")

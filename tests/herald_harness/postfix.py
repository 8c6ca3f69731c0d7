"""Debian's Postfix on loopback. It has no SMTP client and uses no DNS, and it delivers all mail into one Maildir."""

import email
import email.policy
import os
import pwd
import subprocess
from pathlib import Path

from . import needs
from .clock import eventually, patience
from .daemons import NOBODY, is_listening
from .mail_server import Received
from .server import reserve_port

MASTER = "/usr/lib/postfix/sbin/master"
OWNER = "daemon"  # The user postfix and the group postdrop do not exist in the root of scripts/env.
QUEUES = ("incoming", "active", "deferred")
MAIN = f"""compatibility_level = 3.10
queue_directory = {{folder}}/queue
data_directory = {{folder}}/data
maillog_file = {{folder}}/log
maillog_file_prefixes = {{folder}}
mail_owner = {OWNER}
setgid_group = mail
myhostname = mail.example.org
mydestination =
mynetworks = 127.0.0.1
inet_interfaces = 127.0.0.1
inet_protocols = ipv4
alias_maps =
smtpd_peername_lookup = no
smtpd_relay_restrictions = reject_unauth_destination
smtpd_client_event_limit_exceptions =
anvil_rate_time_unit = 1h
in_flow_delay = 0
default_transport = error
relay_transport = error
virtual_mailbox_domains = example.org
virtual_mailbox_base = {{folder}}/mail
virtual_mailbox_maps = static:all/
virtual_uid_maps = static:{NOBODY}
virtual_gid_maps = static:{NOBODY}
"""
SERVICES = """127.0.0.1:{port} inet n - n - - smtpd
cleanup unix n - n - 0 cleanup
qmgr unix n - n 300 1 qmgr
rewrite unix - - n - - trivial-rewrite
bounce unix - - n - 0 bounce
defer unix - - n - 0 bounce
trace unix - - n - 0 bounce
proxymap unix - - n - - proxymap
error unix - - n - - error
retry unix - - n - - error
anvil unix - - n - 1 anvil
virtual unix - n n - 2 virtual
postlog unix-dgram n - n - 1 postlogd
"""


class Postfix:
    def __init__(self, folder: Path) -> None:
        """Every system user must be able to read `folder`. Only root can start Postfix."""
        needs.file(MASTER, "postfix")
        self.folder, self.port = folder, reserve_port()
        self.process: subprocess.Popen[bytes] | None = None
        (folder / "queue" / "pid").mkdir(parents=True)
        for name in ("data", *(f"queue/{one}" for one in (*QUEUES, "private", "public", "bounce", "defer", "trace"))):
            (folder / name).mkdir()
            os.chown(folder / name, pwd.getpwnam(OWNER).pw_uid, -1)
        (folder / "mail").mkdir()
        os.chown(folder / "mail", NOBODY, NOBODY)
        (folder / "log").touch()
        (folder / "master.cf").write_text(SERVICES.format(port=self.port))

    def start(self, **settings: object) -> None:
        """Starts or restarts Postfix with these additional settings of main.cf."""
        self.stop()
        main = self.folder / "main.cf"
        main.write_text(MAIN.format(folder=self.folder) + "".join(f"{key} = {value}\n" for key, value in settings.items()))
        os.utime(main, (0, 0))  # Postfix waits for a file that has just been written.
        process = self.process = subprocess.Popen([MASTER, "-d", "-c", self.folder], stdin=subprocess.DEVNULL,
                                                  start_new_session=True)
        eventually(lambda: process.poll() is not None or is_listening(self.port), "Postfix listens")
        assert process.poll() is None, "Postfix did not start"

    def stop(self) -> None:
        if self.process is not None:
            self.process.terminate()  # The master process ends its children.
            self.process.wait(patience())
        self.process = None

    def close(self) -> None:
        self.stop()
        print(*(self.folder / "log").read_text().splitlines()[-20:], sep="\n")

    def _delivered(self) -> list[Path]:
        return list(self.folder.glob("mail/all/new/*"))

    def count(self) -> int:
        return len(self._delivered())

    def collect(self) -> list[Received]:
        """Waits until the queue is empty. Then returns the e-mails of the Maildir, and deletes them."""
        eventually(lambda: not any(files for one in QUEUES for _, _, files in os.walk(self.folder / "queue" / one)),
                   "Postfix has delivered its queue", 6 * patience())
        received = []
        for path in self._delivered():
            raw = path.read_bytes()
            message = email.message_from_bytes(raw, policy=email.policy.default)
            received.append(Received(message["Return-Path"].strip("<>"), [message["Delivered-To"]], raw, False, message))
            path.unlink()
        return received

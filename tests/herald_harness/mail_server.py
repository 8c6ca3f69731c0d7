"""A real SMTP server on loopback (aiosmtpd), which by default requires STARTTLS and authentication."""

import asyncio
import email
import email.policy
import hmac
import re
import ssl
from dataclasses import dataclass
from email.message import EmailMessage

from aiosmtpd.controller import Controller
from aiosmtpd.smtp import AuthResult

from .clock import eventually
from .names import new_secret
from .server import reserve_port
from .veil import make_certificate

SENDER = "herald@example.org"


@dataclass
class Received:
    sender: str
    recipients: list
    raw: bytes
    encrypted: bool
    message: EmailMessage

    @property
    def text(self):
        return self.message.get_content()

    @property
    def link(self):
        link, = re.findall(r"(?m)^https?://\S+#\w+=\w+(?=\r?$)", self.text)
        return link

    @property
    def token(self):
        return self.link.rpartition("=")[2]


class MailServer:
    def __init__(self, folder, tls="starttls", names="DNS:localhost,IP:127.0.0.1", host="127.0.0.1"):
        """`tls` is "starttls", "implicit" or None."""
        self.tls, self.host, self.port, self.password = tls, host, reserve_port(), new_secret()
        self.certificate, key = make_certificate(folder, "smtp", names, days=365)  # Tests advance the clock.
        self.context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        self.context.load_cert_chain(self.certificate, key)
        self.password_file = folder / "smtp_password"
        self.password_file.touch(0o600)
        self.password_file.write_text(self.password + "\n")
        self.received = []
        self.logins = 0
        self.greeting = self.mechanism = None  # from the latest EHLO and AUTH
        self.mechanisms = "LOGIN PLAIN"
        self.replies = {}  # Maps an address to the replies that its next RCPT commands get.
        self.hang_at = None  # "DATA", "QUIT", or "ACCEPT", which keeps the e-mail and then does not reply
        self.hanging = False
        self.quota = None  # It refuses further e-mails once it has received this many.
        self._controller = None
        self.start()

    def options(self, host="127.0.0.1", **changes):
        """Returns the options with which heraldd uses this server."""
        scheme = "smtps" if self.tls == "implicit" else "smtp"
        return {"smtp": f"{scheme}://herald%40example.org@{host}:{self.port}", "smtp_password_file": self.password_file,
                "smtp_ca": self.certificate, "mail_from": SENDER} | changes

    def start(self):
        starttls = self.tls == "starttls"
        self._controller = Controller(
            self, hostname=self.host, port=self.port, server_hostname="mail.example.org", ready_timeout=30,
            ssl_context=self.context if self.tls == "implicit" else None, tls_context=self.context if starttls else None,
            require_starttls=starttls, auth_required=starttls, auth_require_tls=starttls, authenticator=self._authenticate)
        self._controller.start()

    def close(self):
        if self._controller is not None:
            self._controller.stop()
        self._controller = None

    def sent_to(self, address):
        return [one for one in self.received if address in one.recipients]

    def wait(self, address, count=1):
        """Returns the e-mail with this number among those to the address."""
        return eventually(lambda: self.sent_to(address)[count - 1:], f"e-mail {count} reaches {address}")[0]

    def wait_link(self, address):
        """Returns the token of the first password link that reaches the address."""
        found = eventually(lambda: [one for one in self.sent_to(address) if "#link=" in one.text], f"a link reaches {address}")
        return found[0].token

    def _authenticate(self, _server, _session, _envelope, mechanism, data):
        self.mechanism = mechanism
        self.logins += 1
        return AuthResult(success=(data.login, data.password) == (b"herald@example.org", self.password.encode()), handled=False)

    async def _hang(self, command):
        if self.hang_at == command:
            self.hanging = True
            await asyncio.Event().wait()

    async def handle_EHLO(self, _server, session, _envelope, name, lines):
        self.greeting = session.host_name = name
        return [f"250-AUTH {self.mechanisms}" if line.startswith("250-AUTH") else line for line in lines]

    async def auth_CRAM__MD5(self, server, _arguments):
        answer = await server.challenge_auth("<1@mail.example.org>")
        self.mechanism = "CRAM-MD5"
        digest = hmac.new(self.password.encode(), b"<1@mail.example.org>", "md5").hexdigest()
        return AuthResult(success=answer.decode() == f"herald@example.org {digest}", handled=False)

    async def handle_RCPT(self, _server, _session, envelope, address, _options):
        if self.replies.get(address):
            return self.replies[address].pop(0)
        if self.quota is not None and len(self.received) >= self.quota:
            return "550 5.4.5 Daily sending quota exceeded"
        envelope.rcpt_tos.append(address)
        return "250 OK"

    async def handle_DATA(self, server, _session, envelope):
        await self._hang("DATA")
        message = email.message_from_string(envelope.content.decode(), policy=email.policy.SMTPUTF8)
        encrypted = server.transport.get_extra_info("ssl_object") is not None
        self.received.append(Received(envelope.mail_from, envelope.rcpt_tos, envelope.content, encrypted, message))
        await self._hang("ACCEPT")
        return "250 OK"

    async def handle_QUIT(self, *_):
        await self._hang("QUIT")
        return "221 Bye"

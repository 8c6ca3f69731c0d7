"""A Herald with an upstream provider, and a browser that signs in through it.

Herald is at 127.0.0.1 and the provider is at localhost, so that they are different sites with separate cookies."""

from typing import Any

from .admin_page import open_account_menu
from .chat_page import Chat
from .factors import Site
from .openid import Provider, User
from .server import reserve_port

CONTINUE = "Continue with Acme ID"
CLIENT_ID = "herald"


class Company(Site):
    """Call open() once the provider knows `callback`. The options are the server's."""

    def __init__(self, start: Any, folder: Any, address: str = "") -> None:
        self.start, self.folder, self.port = start, folder, reserve_port()
        self.address = address or f"http://127.0.0.1:{self.port}"
        self.callback = f"{self.address}/signin"

    def open(self, issuer: str, secret: str, client_id: str = CLIENT_ID, **options: Any) -> None:
        secret_file = self.folder / "provider_secret"
        secret_file.write_text(secret)
        secret_file.chmod(0o600)
        self.options = {
            "http": f"127.0.0.1:{self.port}", "address": self.address, "provider": issuer, "provider_name": "Acme ID",
            "provider_client_id": client_id, "provider_secret_file": secret_file, "provider_require": "groups=staff"} | options
        super().__init__(self.start(**self.options))
        self.chief = self.add_admin()

    def restart(self, **options: Any) -> None:
        self.server.stop()
        self.server = self.start.restart(self.server, **self.options | options)

    def connect(self, login: str, subject: str) -> User:
        return User(self.manage("POST", "/v1/identities", {"login": login, "provider_subject": subject})["uuid"], login, "")

    def identity(self, user: User) -> Any:
        return self.manage("GET", f"/v1/identities/{user.uuid}")


class TwoHeralds(Company):
    """`upstream` is a second Herald, which is the provider."""

    def __init__(self, start: Any, folder: Any, env: dict[str, str] | None = None, **options: Any) -> None:
        super().__init__(start, folder, options.get("address", ""))
        port, shared = reserve_port(), {"env": env} if env else {}
        address = f"http://localhost:{port}"
        self.upstream = Provider(start(http=f"127.0.0.1:{port}", address=address, **shared), address)
        self.staff = self.upstream.manage("POST", "/v1/groups", {"name": "staff"})
        self.open(address, self.upstream.add_app(self.callback, name=CLIENT_ID).secret, **shared | options)

    def hire(self, login: str) -> User:
        """Returns a new user of the provider who has the required claim."""
        user = self.upstream.add_user(login, email=f"{login}@acme.example", email_verified=True)
        self.upstream.manage("PUT", f"/v1/groups/{self.staff['uuid']}/members/{user.uuid}", {})
        return user

    def employee(self, login: str) -> tuple[User, User]:
        """Returns a user of the provider, and the account that is connected to that user."""
        user = self.hire(login)
        return user, self.connect(login, user.uuid)


class Visitor(Chat):
    def __init__(self, window: Any, company: Company) -> None:
        super().__init__(window, company)

    def open(self, address: str = "/") -> None:
        """Loads the page, even if only the fragment differs. The tab keeps its storage."""
        self.go("about:blank")
        self.go(self.team.address + address if address.startswith("/") else address)

    def enter_password(self, user: User) -> None:
        self.find("[name=login]")
        self.run("document.querySelector('[name=login]').value = ''")
        self.type("[name=login]", user.login)
        self.type("[name=password]", user.password)
        self.press("Sign in")

    def answer_provider(self, user: User) -> None:
        """Signs in on the second Herald's login page."""
        self.reads(f"Sign in to continue to {CLIENT_ID}.")
        self.enter_password(user)

    def pass_provider(self, user: User) -> None:
        self.press(CONTINUE)
        self.answer_provider(user)

    def is_in(self, login: str) -> None:
        """Waits for the web UI of this user."""
        self.wait("origin === a[0] && document.querySelector('#me').textContent.includes(a[1])",
                  self.team.address, f"{login}: your account")

    def session(self) -> Any:
        return self.run("return fetch('v1/sessions/self').then((one) => one.json())")

    def sign_out(self) -> None:
        open_account_menu(self)
        self.press("Sign out")
        self.find(".provider")

"""The configurations of docs/admin/proxies.md, with the real proxies and TLS, at `/` and under a sub-path."""

import base64
import json
import ssl
from contextlib import ExitStack, closing
from http.client import HTTPConnection, HTTPSConnection
from urllib.parse import quote

import pytest
from herald_harness import Deadline, Server, control, eventually, fingerprint, new_name, new_secret, reserve_port
from herald_harness.browser import Driver
from herald_harness.command import DONE, Command, herald_run
from herald_harness.files import PUT_MAX, contents
from herald_harness.proxies import HOST, SUB_PATH, Proxy, caddy_options
from herald_harness.rooms import School
from herald_harness.server import ROOT

FAILURES = 2  # The server allows this many wrong passwords before it returns 429.
SITES = {f"{name}-{'subpath' if prefix else 'root'}": (name, prefix)
         for name in ("nginx", "caddy", "apache", "haproxy") for prefix in ("", SUB_PATH)}


class Site:
    """A server behind a proxy. ida and bob are in the room "orders", and mara is an admin."""

    def __init__(self, proxy, server):
        self.proxy, self.server, self.url = proxy, server, proxy.url
        self.school = School(server, {"orders": ["ida", "bob"]}, "mara")
        assert control(server, command="admin_add", login="mara")["ok"]
        self.admin = {"Authorization": f"Bearer {self.school.token}"}
        self.tls = ssl.create_default_context(cafile=proxy.certificate)

    def connect(self, source="127.0.0.2"):
        return closing(HTTPSConnection(HOST, self.proxy.port, timeout=Deadline().seconds, context=self.tls,
                                       source_address=(source, 0)))

    def send(self, connection, method, path, body=None, headers=None):
        if isinstance(body, dict):
            body, headers = json.dumps(body), {"Content-Type": "application/json"} | (headers or {})
        connection.request(method, self.proxy.prefix + path, body, headers or {})
        return connection.getresponse()

    def request(self, method, path, body=None, headers=None, source="127.0.0.2"):
        with self.connect(source) as connection:
            response = self.send(connection, method, path, body, headers)
            response.body = response.read()
        return response

    def sign_in(self, login, password, **more):
        return self.request("POST", "/v1/sessions", {"login": login, "password": password}, **more)

    def cookie(self, login):
        response = self.sign_in(*self.school[login].user)
        assert response.status == 201, response.body
        return {"Cookie": response.headers["Set-Cookie"].split(";")[0], "Origin": f"https://{HOST}:{self.proxy.port}"}

    def new_user(self):
        login, password = new_name("user"), new_secret()
        return login, password, self.school.ask("POST", "/v1/identities", {"login": login, "password": password})["uuid"]

    def publish(self):
        """Publishes a unique text in the room as bob, and returns the text."""
        text = new_name("text")
        credentials = base64.b64encode(":".join(self.school["bob"].user).encode()).decode()
        response = self.request("POST", "/v1/activities?to=orders", {"object": {"type": "Note", "content": text}},
                                {"Authorization": f"Basic {credentials}"})
        assert response.status == 202, response.body
        return text


@pytest.fixture(scope="module", params=list(SITES.values()), ids=list(SITES))
def site(request, tmp_path_factory):
    folder, port = tmp_path_factory.mktemp("proxy"), reserve_port()
    with ExitStack() as stack:
        proxy = stack.enter_context(closing(Proxy(*request.param, port, folder)))
        (folder / "herald.conf").write_text(proxy.herald_conf())
        server = Server(folder / "data", "-c", folder / "herald.conf", http=f"127.0.0.1:{port}", login_failures=FAILURES,
                        login_delay="1h", login_delay_max="1h")
        stack.callback(server.finish)
        yield Site(proxy, server)


def read_until(stream, text):
    """Returns the first line that contains the text. With readline(), WebSocket pings would postpone the timeout forever."""
    deadline, line = Deadline(), b""
    while not (line.endswith(b"\n") and text.encode() in line):
        byte = stream.read(1)
        assert byte and not deadline.passed(), f"{text!r} did not arrive"
        line = byte if line.endswith(b"\n") else line + byte
    return line


def test_the_cookie_and_locations_have_the_public_path(site):
    user = {"login": new_name("user"), "password": new_secret()}
    created = site.request("POST", "/v1/identities", user, site.admin)
    assert created.headers["Location"] == f"{site.proxy.prefix}/v1/identities/{json.loads(created.body)['uuid']}"
    group = site.request("POST", "/v1/groups", {"name": new_name("group")}, site.admin)
    assert group.headers["Location"] == f"{site.proxy.prefix}/v1/groups/{json.loads(group.body)['uuid']}"
    signed_in = site.sign_in(*user.values(), headers={"Origin": f"https://{HOST}:{site.proxy.port}"})
    assert signed_in.headers["Set-Cookie"].endswith(f"; Path={site.proxy.prefix}/; Secure")


def test_a_forged_header_changes_neither_limits_nor_logs(site):
    login, password, _ = site.new_user()
    forged = [{"X-Forwarded-For": "127.0.0.4"}, {"X-Forwarded-For": "192.0.2.1, 127.0.0.1", "Connection": "X-Forwarded-For"}]
    for number, headers in enumerate(forged):
        assert site.sign_in(login, f"wrong {number}", source="127.0.0.3", headers=headers).status == 401
    site.server.wait_log(rf"event=login_failed address=127\.0\.0\.3 .*{login}", count=FAILURES)
    assert site.sign_in(login, password, source="127.0.0.3", headers={"X-Forwarded-For": "192.0.2.2"}).status == 429
    assert site.sign_in(login, password, source="127.0.0.4").status == 201


def test_server_sent_events_arrive_unbuffered_and_resume(site):
    headers = site.cookie("ida") | {"Accept-Encoding": "gzip"}
    with site.connect() as connection:
        events = site.send(connection, "GET", "/v1/activities?rooms=true", headers=headers)
        cursor = read_until(events, "id: ").decode().split()[1]
        texts = []
        for _ in range(2):
            texts.append(site.publish())
            read_until(events, texts[-1])
    with site.connect() as connection:
        events = site.send(connection, "GET", "/v1/activities?rooms=true", headers=headers | {"Last-Event-ID": cursor})
        for text in texts:
            read_until(events, text)


def test_a_websocket_belongs_to_the_signed_in_user(site):
    upgrade = {"Connection": "keep-alive, Upgrade", "Upgrade": "websocket", "Sec-WebSocket-Version": "13",
               "Sec-WebSocket-Key": base64.b64encode(bytes(16)).decode()}
    with site.connect() as connection:
        response = site.send(connection, "GET", "/v1/stream?rooms=true", headers=site.cookie("ida") | upgrade)
        assert response.status == 101
        read_until(response.fp, "cursor")
        assert b"ROOM_BROADCAST" in read_until(response.fp, site.publish())


def test_escaped_paths_and_large_bodies_arrive_unchanged(site):
    key, value = "a/b%41?c#d+e", bytes(range(256)) * 256
    assert site.request("PUT", "/v1/settings/" + quote(key, safe=""), value, site.admin).status == 201
    assert [setting["key"] for setting in site.school.ask("GET", "/v1/settings?prefix=a")["settings"]] == [key]
    assert site.request("GET", "/v1/settings/" + quote(key), headers=site.admin).body == value


def test_a_file_is_uploaded_in_the_largest_requests_and_downloaded_whole_or_in_part(site):
    data, ida = contents(PUT_MAX + 1000), site.cookie("ida")
    created = site.request("POST", "/v1/files", {"name": "plan.bin", "size": len(data)}, ida)
    path = f"/v1/files/{json.loads(created.body)['id']}"
    for offset in 0, PUT_MAX:
        assert site.request("PUT", f"{path}?offset={offset}", data[offset:offset + PUT_MAX], ida).status == 200
    whole = site.request("GET", path, headers=ida | {"Accept-Encoding": "gzip"})
    assert (whole.status, whole.body, whole.headers["X-Content-Type-Options"]) == (200, data, "nosniff")
    part = site.request("GET", path, headers=ida | {"Range": f"bytes={PUT_MAX}-", "If-Range": whole.headers["ETag"]})
    assert (part.status, part.body) == (206, data[PUT_MAX:])
    assert site.request("GET", path, headers=ida | {"If-None-Match": whole.headers["ETag"]}).status == 304
    assert site.request("GET", path).status == 401


def test_http_and_a_missing_slash_are_redirected(site):
    if site.proxy.prefix:
        assert site.request("GET", "").headers["Location"] in (f"{SUB_PATH}/", f"{site.url}/")
    if site.proxy.name != "caddy":  # Caddy's redirect is a part of its automatic HTTPS, which the tests turn off.
        with closing(HTTPConnection("127.0.0.1", site.proxy.plain_port, timeout=Deadline().seconds)) as connection:
            response = site.send(connection, "GET", "/", headers={"Host": f"{HOST}:{site.proxy.port}"})
            assert (response.status, response.headers["Location"]) == (301, f"{site.url}/")


def test_the_command_line_accepts_the_public_url(site, home):
    link = herald_run(home, "link", "bob", "--server", site.url + "/", HERALD_TOKEN=site.school.token)
    assert link.returncode == DONE and link.stdout.startswith(f"{site.url}/#link="), link
    known = (home / ".config" / "herald" / "known_servers").read_text()
    assert known == f"{HOST}:{site.proxy.port} {fingerprint(site.proxy.certificate)}\n"
    lookup = herald_run(home, "lookup", "ida", HERALD_SERVERS=site.url, HERALD_TOKEN=site.school.token)
    assert lookup.returncode == DONE and site.school["ida"].uuid in lookup.stdout, lookup
    subscriber = site.server.client().login(*site.school["ida"].user)
    post = herald_run(home, "post", "--server", site.url, "-u", "bob", "--password", site.school["bob"].secret, "Hello")
    assert post.returncode == DONE, post
    assert subscriber.expect("ACTIVITY_BROADCAST")["activity"]["object"]["content"] == "Hello"


def test_post_and_follow_use_the_proxy_with_an_access_token(site, home):
    backend = control(site.server, command="token_add", label=new_name("backend"), act_for_everyone=True)["token"]
    token = herald_run(home, "token", "ida", HERALD_SERVERS=site.url, HERALD_TOKEN=backend).stdout.strip()
    environment = {"HERALD_SERVERS": site.url, "HERALD_TOKEN": token}
    with closing(Command(home, "follow", "--to", "orders", "-n", 1, **environment)) as follower:
        assert site.url in follower.wait_err("logged in")
        assert herald_run(home, "post", "--to", "orders", "Shipped", **environment).returncode == DONE
        follower.wait_out("ida: Shipped$")


# --- in a browser -----------------------------------------------------------------------------------------------

OPEN_WEBSOCKET = """
    window.received = [];
    window.socket = new WebSocket(arguments[0].replace("https:", "wss:") + "/v1/stream?rooms=true");
    socket.onmessage = ({ data }) => received.push(JSON.parse(data));"""
SEND_ON_WEBSOCKET = """
    const activity = { object: { type: "Note", content: arguments[0] } };
    socket.send(JSON.stringify({ command: "ROOM_MESSAGE", to: "orders", username: "ida", activity }));"""


@pytest.fixture(scope="module")
def browser():
    with Driver() as driver:
        window = driver.open("about:blank")
        window.tell("Security.setIgnoreCertificateErrors", ignore=True)
        yield window


@pytest.fixture
def window(browser):
    yield browser
    browser.go("about:blank")
    browser.tell("Network.clearBrowserCookies")


def submit_password(window, password):
    window.type("[name=password]", password)
    window.run("document.querySelector('[name=password]').form.requestSubmit()")


@pytest.mark.parametrize("site", indirect=True, scope="module", argvalues=[
    pytest.param(param, id=name, marks=[] if name == "nginx-subpath" else [pytest.mark.long])
    for name, param in SITES.items()])
def test_the_web_ui_works_in_a_browser(site, window):
    window.go(f"{site.url}#stream?room={site.school.groups['orders']}")
    window.type("[name=login]", "ida")
    submit_password(window, site.school["ida"].secret)
    window.find(".composer textarea")
    (cookie,) = window.ask("GET", "/cookie")
    assert (cookie["path"], cookie["secure"], cookie["httpOnly"]) == (site.proxy.prefix + "/", True, True)
    window.reads(site.publish())

    window.run(OPEN_WEBSOCKET, site.url)
    window.wait("received.length > 0")
    window.run(SEND_ON_WEBSOCKET, text := new_name("text"))
    window.wait("received.some(({ activity }) => activity?.authenticated_user === 'ida')")
    window.reads(text)

    # An admin follows a reset link, and then uses the pages that build their own URLs.
    site.school.ask("PUT", "/v1/settings/logo", b"\xff\xfe")
    link = site.request("POST", f"/v1/identities/{site.school['mara'].uuid}/links", headers=site.cookie("mara"))
    window.go("about:blank")
    window.go(json.loads(link.body)["address"])
    submit_password(window, new_secret())
    window.find(".composer textarea")
    window.run("location.hash = 'texts?open=logo'")
    assert window.wait("document.querySelector('a[download=logo]').href") == f"{site.url}/v1/settings/logo"
    requested = "performance.getEntriesByType('resource').map(({ name }) => name)"
    window.wait(f"{requested}.some((url) => url.endsWith('/v1/servers'))")
    assert [url for url in window.run(f"return {requested}") if not url.startswith(site.url + "/")] == []


def test_an_incoming_webhook_takes_its_largest_body_at_the_url_that_the_server_returned(site):
    site.school.ask("POST", "/v1/identities", {"login": "monitoring", "bot": True})
    url = site.school.ask("POST", "/v1/webhooks", {"name": "alerts", "to": "orders", "as": "monitoring"})["url"]
    assert url.startswith(f"{site.url}/hooks/")
    response = site.request("POST", url.removeprefix(site.url), b"x" * 256 * 1024)
    assert (response.status, response.body) == (200, b"ok")


def logs_of(proxy):
    return "".join(path.read_text() for path in [proxy.folder / "output", *proxy.folder.glob("*.log")])


def test_the_url_of_a_webhook_is_not_logged(site):
    site.school.ask("POST", "/v1/identities", {"login": "builder", "bot": True})
    hook = site.school.ask("POST", "/v1/webhooks", {"name": "builds", "to": "orders", "as": "builder"})
    secret = hook["url"].rsplit("/", 1)[1]
    assert site.request("POST", f"/hooks/{secret}", {"text": "passed"}).status == 200
    marker = new_name("marker")
    assert site.request("GET", f"/{marker}").status == 404
    if site.proxy.name != "caddy":  # It has no access log.
        eventually(lambda: marker in logs_of(site.proxy), "the proxy logs other requests")
    assert secret not in logs_of(site.proxy)


@pytest.mark.long
@pytest.mark.parametrize("prefix", ["", SUB_PATH])
@pytest.mark.parametrize("name", ["nginx", "caddy", "apache", "haproxy"])
def test_the_url_of_a_webhook_is_not_logged_while_herald_is_down(name, prefix, tmp_path):
    with closing(Proxy(name, prefix, reserve_port(), tmp_path)) as proxy:
        for path in f"{prefix}/hooks/the-secret", f"{prefix}/the-marker":
            with closing(HTTPSConnection(HOST, proxy.port, timeout=Deadline().seconds,
                                         context=ssl.create_default_context(cafile=proxy.certificate))) as connection:
                connection.request("POST", path, "text")
                assert connection.getresponse().status in (502, 503)
        eventually(lambda: "the-marker" in logs_of(proxy), "the proxy logs other requests")
        assert "the-secret" not in logs_of(proxy)


def test_the_production_containers_have_the_log_filter_of_the_manual():
    assert caddy_options().replace("    ", "\t") in (ROOT / "examples/production/caddy/Caddyfile").read_text()

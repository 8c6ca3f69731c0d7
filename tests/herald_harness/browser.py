"""Chromium as a person uses it, by its own driver (W3C WebDriver: JSON over HTTP).

    with Driver() as driver:
        window = driver.open("http://127.0.0.1:3781/", width=390)
        window.type("[name=login]", "carol")
        window.press("Sign in")
        window.wait("document.querySelector('.chat')")

Each open window is a browser with a profile of its own. Under pytest, the browser of a closed window is cleared and serves
the next one. What is awaited is an expression that becomes true in the page."""

import base64
import contextlib
import functools
import http.client
import json
import os
import pathlib
import shutil
import subprocess
import tempfile
import threading
import time

import pytest

from . import needs
from .clock import Deadline, patience
from .server import ROOT, reserve_port

# The headless shell starts with much less work than `chromium --headless`. Debian's command of that name is a script that does
# not exec the program, so chromedriver would kill only the script. The program's own folder therefore comes first.
BROWSER = shutil.which("chromium-headless-shell", path=f"/usr/lib/chromium:{os.environ['PATH']}")
# The headless shell denies all notifications. chromium-driver depends on the full browser.
FULL_BROWSER = shutil.which("chromium", path=f"/usr/lib/chromium:{os.environ['PATH']}")
ELEMENT = "element-6066-11e4-a52e-4f735466cecf"  # the standard's name of the member that has an element's id
KEYS = {"Enter": "\ue007", "Tab": "\ue004", "Escape": "\ue00c", "Shift": "\ue008", "End": "\ue010", "Home": "\ue011",
        "PageUp": "\ue00e", "Down": "\ue015", "Up": "\ue013", "Alt": "\ue00a", "Left": "\ue012", "Right": "\ue014",
        "Backspace": "\ue003", "Delete": "\ue017", "Space": " ", "Control": "\ue009"}
# No sandbox: root has none, and all pages are ours. No GPU, no traffic of the browser's own.
FLAGS = ["--no-sandbox", "--disable-gpu", "--disable-dev-shm-usage", "--no-first-run",
         "--disable-background-networking", "--disable-component-update", "--disable-sync", "--no-proxy-server", "--lang=en-GB",
         # Separate processes for graphics and the network would cost a tenth of the web tests' CPU time.
         "--in-process-gpu", "--disable-software-rasterizer", "--enable-features=NetworkServiceInProcess2",
         # plain.test is loopback under a name that browsers do not treat as a secure context.
         # The other names are the sites of protected_sites.py.
         "--host-resolver-rules=MAP plain.test 127.0.0.1, MAP tv.example.net 127.0.0.1, MAP files.example.org 127.0.0.1, "
         "MAP * ~NOTFOUND, EXCLUDE 127.0.0.1, EXCLUDE localhost"]
# The effects of these DevTools commands end with their tab. After any other command, the browser is not reused.
TAB_COMMANDS = ("DOM.", "Emulation.", "Input.", "Network.", "Page.", "Runtime.")


# What is seen, and reaches beyond the page to a side, whether that scrolls or not; but for what scrolls in a box of its own.
BEYOND = """
    const all = Array.from(document.querySelectorAll('body *'));
    const clipped = '.unseen, svg, .scroll > *, .table > *, .aligned > *, .cut-short *, a.message-quote *';
    return all.filter((one) => one.checkVisibility() && !one.closest(clipped)).filter((one) => {
        const box = one.getBoundingClientRect();
        return box.width > 0 && (box.right > innerWidth + 1 || box.left < -1);
    }).map((one) => one.outerHTML.slice(0, 200));"""

# WebDriver scrolls up only until an element is under the navigation bar. Scrolls further in that case, and returns true.
UNCOVER = """
    if (!scrollY || !(arguments[0].getBoundingClientRect().top < document.querySelector('.bar')?.offsetHeight)) return false;
    arguments[0].scrollIntoView({ block: 'center' });
    return true;"""

# What is against a rule of axe-core: WCAG 2 A and AA, with contrast and the names of controls, and good practice.
BARRIERS = """
    const done = arguments[0];
    axe.run({ resultTypes: ["violations"], preload: false }).then(({ violations }) => done(violations.flatMap(({ id, nodes }) =>
        nodes.map((node) => `${id}: ${node.html.slice(0, 200)}: ${node.failureSummary}`))), (why) => done([`${why}`]));"""


@functools.cache
def axe():
    """Its script, and why there is none."""
    done = subprocess.run([ROOT / "tests" / "house" / "npm-tool", "axe"], capture_output=True, text=True, check=False)
    return pathlib.Path(done.stdout.strip()).read_text() if done.returncode == 0 else "", done.stderr.strip()[-500:]


class Trouble(AssertionError):
    """What the driver, or a script in the page, complains of."""


class Chromedriver:
    """The process that starts and controls browsers."""

    def __init__(self):
        needs.program("chromium-headless-shell")
        needs.program("chromedriver")
        # With port 0 it takes one that is free for IPv6, and gives up when another test's connection has that for IPv4.
        self.port = reserve_port()
        # A browser of root's raises its priority, and the servers of all other tests starve beside it.
        modest = ["setpriv", "--bounding-set=-sys_nice"] if os.geteuid() == 0 else []
        # Chromium leaves its profiles in TMPDIR. A browser that is still exiting may write to one while it is deleted.
        self.profiles = tempfile.TemporaryDirectory(ignore_cleanup_errors=True)
        self.process = subprocess.Popen([*modest, "chromedriver", f"--port={self.port}"], stdout=subprocess.PIPE,
                                        stderr=subprocess.DEVNULL, text=True, env=os.environ | {"TMPDIR": self.profiles.name})
        self.spare = None  # the session of a cleared browser that no window uses
        said = ""
        for line in self.process.stdout:
            if "started successfully" in line:
                return
            said += line
        raise Trouble(f"chromedriver has not started: {said}")

    def ask(self, method, path, body=None):
        connection = http.client.HTTPConnection("127.0.0.1", self.port, timeout=patience() * 2 + 60)
        try:
            connection.request(method, path, json.dumps(body or {}) if method == "POST" else None)
            value = json.loads(connection.getresponse().read())["value"]
        finally:
            connection.close()
        if isinstance(value, dict) and "error" in value:
            raise Trouble(f"{value['error']}: {value['message']}")
        return value

    def close(self):
        if self.spare:
            self.ask("DELETE", f"/session/{self.spare}")
        self.process.terminate()
        self.process.communicate()
        self.profiles.cleanup()


def _surroundings():
    return threading.get_ident(), os.getpid(), *(os.readlink(f"/proc/thread-self/ns/{kind}") for kind in ("net", "mnt"))


class Driver:
    """The windows of a test or a module."""

    _shared_in, _shared = None, None

    @classmethod
    @contextlib.contextmanager
    def sharing(cls):
        """Lets the drivers of this thread share one chromedriver and its spare browser, except in other namespaces."""
        cls._shared_in = _surroundings()
        try:
            yield
        finally:
            if cls._shared:
                cls._shared.close()
            cls._shared_in = cls._shared = None

    def __init__(self):
        self.is_shared = _surroundings() == Driver._shared_in
        if self.is_shared and (Driver._shared is None or Driver._shared.process.poll() is not None):
            Driver._shared = Chromedriver()
        self.chromedriver = Driver._shared if self.is_shared else Chromedriver()
        self.windows = []

    def open(self, address, **more):
        self.windows.append(Window(self, address, **more))
        return self.windows[-1]

    def close(self):
        for window in self.windows:
            window.close()
        if not self.is_shared:
            self.chromedriver.close()

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.close()


class Window:
    def __init__(self, driver, address, width=1440, height=900, dark=False, any_certificate=False, notifications=False,
                 hosts=None):
        """`hosts` maps further host names to addresses."""
        rules = "".join(f"MAP {name} {target}, " for name, target in (hosts or {}).items())
        flags = [flag.replace("--host-resolver-rules=", f"--host-resolver-rules={rules}") for flag in FLAGS]
        options = {"args": [*flags, f"--window-size={width},{height}"], "binary": BROWSER}
        if notifications:
            options = {"args": [*options["args"], "--headless"], "binary": FULL_BROWSER}
        wanted = {"browserName": "chrome", "goog:chromeOptions": options, "goog:loggingPrefs": {"browser": "ALL"},
                  "timeouts": {"script": int(patience() * 2000)}, "acceptInsecureCerts": any_certificate}
        self.driver, self.chromedriver, self.id = driver, driver.chromedriver, None
        self.is_reusable = driver.is_shared and (width, height) == (1440, 900) and not (any_certificate or notifications or hosts)
        if self.is_reusable:
            self.id, self.chromedriver.spare = self.chromedriver.spare, None
        self.id = self.id or self.chromedriver.ask("POST", "/session", {"capabilities": {"alwaysMatch": wanted}})["sessionId"]
        try:
            self.look(width, height, dark)
            self.go(address)
        except Trouble:
            self.close()
            raise

    def ask(self, method, path, body=None):
        if path.startswith(("/webauthn", "/timeouts")):
            self.is_reusable = False
        return self.chromedriver.ask(method, f"/session/{self.id}{path}", body)

    def _clear(self):
        """Replaces all tabs with an empty one, and erases what their pages have stored."""
        tabs = self.ask("GET", "/window/handles")
        empty = self.ask("POST", "/window/new")["handle"]
        for tab in tabs:
            self.ask("POST", "/window", {"handle": tab})
            self.ask("DELETE", "/window")
        self.ask("POST", "/window", {"handle": empty})
        self.tell("Storage.clearDataForOrigin", origin="*", storageTypes="all")
        self.tell("Network.clearBrowserCookies")
        self.tell("Network.clearBrowserCache")
        self.log()

    def close(self):
        if self.id and self.is_reusable and not self.chromedriver.spare:
            with contextlib.suppress(Trouble):  # The test has closed its current tab, or the page has crashed.
                self._clear()
                self.chromedriver.spare, self.id = self.id, None
        if self.id:
            self.ask("DELETE", "")
        self.id = None

    def tell(self, command, **parameters):
        """A command of the DevTools protocol."""
        if not command.startswith(TAB_COMMANDS):
            self.is_reusable = False
        return self.ask("POST", "/goog/cdp/execute", {"cmd": command, "params": parameters})

    def look(self, width, height=900, dark=False):
        """The size of its page, smaller than a window can be; and what the device says of colours."""
        self.tell("Emulation.setDeviceMetricsOverride", width=width, height=height, deviceScaleFactor=1, mobile=False)
        scheme = {"name": "prefers-color-scheme", "value": "dark" if dark else "light"}
        self.tell("Emulation.setEmulatedMedia", features=[scheme])

    def prefer_language(self, tag):
        """Sets the browser's language for the pages that load afterwards."""
        self.tell("Page.addScriptToEvaluateOnNewDocument",
                  source=f"Object.defineProperty(navigator, 'languages', {{ value: [{tag!r}], configurable: true }})")

    def go(self, address):
        self.ask("POST", "/url", {"url": address})

    def reload(self):
        self.ask("POST", "/refresh")

    def run(self, script, *arguments):
        """A body of a function; arguments are arguments[0] and so on."""
        return self.ask("POST", "/execute/sync", {"script": script, "args": list(arguments)})

    def wait(self, expression, *arguments):
        """Until it is true; gives what it is then. One that throws is not true yet. arguments: as a[0] and so on."""
        script = """
            const a = Array.from(arguments), done = a.pop(), end = performance.now() + a.pop();
            const look = () => {
                let found, thrown;
                try { found = (%s); } catch (why) { thrown = `${why}`; }
                if (found || performance.now() > end) done([found || null, thrown]);
                else setTimeout(look, 20);
            };
            look();""" % expression
        end = time.monotonic() + patience()
        while True:
            try:
                found, thrown = self.ask("POST", "/execute/async", {"script": script, "args": [*arguments, patience() * 1000]})
                break
            except Trouble as trouble:
                # chromedriver reports a timeout at once if the page reloads while the script runs.
                if not str(trouble).startswith("script timeout") or time.monotonic() > end:
                    raise
        assert found, (f"never came true: {expression} {arguments or ''} {thrown or ''}\n"
                       f"The page says:\n{self.text()}\nIts log: {self.log()}")
        return found

    def text(self):
        return self.run("return document.body?.innerText ?? ''")  # A page that is reloading may have no body yet.

    def reads(self, text):
        """Waits until the page says this."""
        self.wait("document.body.innerText.includes(a[0])", text)

    def log(self):
        """What the browser complained of since the last time."""
        return [entry["message"] for entry in self.ask("POST", "/se/log", {"type": "browser"})]

    def beyond(self):
        return self.run(BEYOND)

    def barriers(self):
        """What axe-core finds on the page as it is now. Where that cannot be fetched, the test is skipped from here on."""
        script, why = axe()
        if not script:
            print(why)
            pytest.skip("axe-core is unavailable")
        if not self.run("return 'axe' in window"):
            self.tell("Runtime.evaluate", expression=script)
        return self.ask("POST", "/execute/async", {"script": BARRIERS, "args": []})

    # --- hands ----------------------------------------------------------------------------------------------------
    def find(self, selector):
        self.wait("document.querySelector(a[0])?.checkVisibility()", selector)
        return self.ask("POST", "/element", {"using": "css selector", "value": selector})[ELEMENT]

    def _click_element(self, element):
        try:
            return self.ask("POST", f"/element/{element}/click")
        except Trouble as trouble:
            if not str(trouble).startswith("element click intercepted") or not self.run(UNCOVER, {ELEMENT: element}):
                raise
        return self.ask("POST", f"/element/{element}/click")

    def _click(self, find):
        deadline = Deadline()
        while True:
            try:
                return self._click_element(find())
            except Trouble as trouble:  # what is live may be drawn anew between being found and being clicked
                if not str(trouble).startswith(("stale element", "no such element")) or deadline.passed():
                    raise

    def click(self, selector):
        self._click(lambda: self.find(selector))

    def click_found(self, expression, *arguments):
        """Clicks the element that an expression finds."""
        self._click(lambda: self.wait(expression, *arguments)[ELEMENT])

    def press(self, text):
        """Clicks the button, or the link, that says this."""
        path = "//*[self::button or self::a][normalize-space(.)=%s]" % json.dumps(text, ensure_ascii=False)

        def find():
            self.wait("document.evaluate(a[0], document, null, 9, null).singleNodeValue?.checkVisibility()", path)
            return self.ask("POST", "/element", {"using": "xpath", "value": path})[ELEMENT]
        self._click(find)

    def dialog_focuses(self, text):
        """Waits until a dialog's button with this text has the focus."""
        self.wait("document.querySelector('dialog button:focus')?.textContent === a[0]", text)

    def type(self, selector, text):
        self.ask("POST", f"/element/{self.find(selector)}/value", {"text": text})

    def paste(self, text):
        """Where the focus is, at once: a list is drawn anew for each letter that is typed, under the click that follows."""
        self.tell("Input.insertText", text=text)

    def keys(self, *keys):
        """On the keyboard, wherever the focus is: "Tab", "Shift+Tab", or a text."""
        steps = []
        for key in keys:
            *held, last = key.split("+") if key.startswith(("Shift+", "Control+", "Alt+")) else (key,)
            letters = [KEYS[last]] if last in KEYS else list(last)
            steps += [{"type": "keyDown", "value": KEYS[one]} for one in held]
            steps += [{"type": kind, "value": letter} for letter in letters for kind in ("keyDown", "keyUp")]
            steps += [{"type": "keyUp", "value": KEYS[one]} for one in held]
        self.ask("POST", "/actions", {"actions": [{"type": "key", "id": "keyboard", "actions": steps}]})

    def picture(self, path):
        """PNG or WebP, by its name."""
        kind = {"format": path.suffix[1:]} | ({"quality": 80} if path.suffix == ".webp" else {})
        path.write_bytes(base64.b64decode(self.tell("Page.captureScreenshot", **kind)["data"]))

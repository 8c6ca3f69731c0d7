"""The chat view in a browser, as its tests use it: a server with a small team, and a window with chat actions."""

import base64
import json
import re

from .clock import eventually
from .http import Http, control, metrics
from .rooms import School
from .server import reserve_port

GENERAL = "ffffffff-ffff-ffff-ffff-ffffffffffff"
FIELD = ".composer textarea"
TEXTS = "Array.from(document.querySelectorAll('.message:not(.pending) .message-text'), (one) => one.innerText)"
ROW = """Array.from(document.querySelectorAll('.message'))
    .find((one) => one.querySelector('.message-text').innerText.includes(a[0]))"""
# The button's own handler fills the menu without opening it.
ACTIONS = """(row) => (row.querySelector('.message-actions > [popovertarget]').onclick(), Array.from(
    row.querySelectorAll('.message-actions button:not(.quick, [popovertarget])'), (one) => one.title || one.textContent))"""
COUNTS = """Object.fromEntries(Array.from(document.querySelectorAll('.sidebar li'), (one) =>
    [one.querySelector('.room-name').textContent, parseInt(one.querySelector('.count')?.textContent ?? 0)]))"""
SET_HIDDEN = """Object.defineProperty(document, 'hidden', { value: arguments[0], configurable: true });
                document.dispatchEvent(new Event('visibilitychange'));"""
# Replaces the desktop's notifications with a list, in every page that the tab loads afterwards.
RECORD_NOTIFICATIONS = """
    window.notified = [];
    window.Notification = class {
        static permission = "granted";
        constructor(title, { body }) { notified.push(Object.assign(this, { title, body })); }
        close() { this.closed = true; }
    };"""
# Holds back the timers of one duration, so that a test decides when they expire. `held` has them, and expire() runs them.
HOLD_TIMERS = """{
    const set = setTimeout, clear = clearTimeout;
    let last = 0;
    window.held = new Map();
    window.setTimeout = (action, ms) => (ms === %d ? (held.set(--last, action), last) : set(action, ms));
    window.clearTimeout = (timer) => held.delete(timer) || clear(timer);
    window.expire = () => held.forEach((action, timer) => (held.delete(timer), action()));
}"""
# Delays the responses with pages of history until the test calls release().
HOLD_HISTORY = """const real = fetch, held = new Promise((resolve) => (window.release = resolve));
    window.fetch = async (address, how) => {
        const response = await real(address, how);
        if (address.includes("/v1/messages")) await ((window.holding = true), held);
        return response;
    };"""
NAMES = {"ann": "Ann Lee", "bob": "Bob Stone", "mara": "Mara Keller", "root": "Rita Root"}


class Team(School):
    """ann, bob and the moderator mara are in the rooms 7b and 10a. root is an admin, and is in 7b."""

    def __init__(self, server, address=None):
        super().__init__(server, {"7b": list(NAMES), "10a": ["ann", "bob", "mara"]})
        self.address = address or f"http://127.0.0.1:{server.http_port}/"
        self.groups["General"] = GENERAL
        for login, name in NAMES.items():
            self.change(login, name=name)
        self.ask("PUT", f"/v1/groups/{self.groups['7b']}/members/{self['mara'].uuid}", {"moderator": True})
        assert control(server, command="admin_add", login="root")["ok"]

    @classmethod
    def restartable(cls, start, **options):
        options |= {"listen": f"127.0.0.1:{reserve_port()}", "http": f"127.0.0.1:{reserve_port()}"}
        team = cls(start(**options))
        team.start, team.options = start, options
        return team

    def restart(self):
        self.server = self.start.restart(self.server, **self.options)
        assert self.server.http_port

    def key(self, room):
        """Returns the room's query in the URL fragment. The room is a group, a login or "public"."""
        return f"with={self[room].uuid}" if room in self.people else f"room={self.groups.get(room, room)}"

    def request(self, login, method, path, body=None):
        with Http(self.server) as http:
            answer = http.request(method, path, body, user=self[login].user)
        assert answer.status < 300, answer
        return answer.json if answer.body else None

    def query(self, room):
        return "" if room == "public" else self.key(room).replace("room=", "to=")

    def post(self, login, room, *texts, thread=0, in_room=False):
        """Returns the response to the last text."""
        path = f"/v1/activities?{self.query(room)}".rstrip("?") + (f"&thread={thread}" if thread else "")
        path += "&in_room=true" * in_room
        credentials = {"Authorization": "Basic " + base64.b64encode(":".join(self[login].user).encode()).decode()}
        with Http(self.server) as http:
            for text in texts:
                note = {"object": {"type": "Note", "mediaType": "text/plain", "content": text}}
                answer = http.request("POST", path, note, credentials, check=False)
                assert answer.status == 202, answer
        return json.loads(answer.body)

    def history(self, login, room):
        """Returns the author and text of each stored message, oldest first."""
        messages = self.request(login, "GET", f"/v1/messages?{self.query(room)}&limit=1000")["messages"]
        return [(one["activity"]["authenticated_user"], one["activity"]["object"]["content"]) for one in reversed(messages)]

    @staticmethod
    def subscriptions(server):
        return int(re.search(r"(?m)^herald_stream_listeners (\d+)", metrics(server))[1])

    def await_subscriptions(self, count):
        eventually(lambda: self.subscriptions(self.server) == count, f"exactly {count} subscriptions")

    def unread(self, login):
        return {room["name"]: room["unread"] for room in self.request(login, "GET", "/v1/read")["rooms"]}


class Chat:
    """Adds the chat's actions to a browser window."""

    def __init__(self, window, team):
        self.window, self.team = window, team

    def __getattr__(self, name):
        return getattr(self.window, name)

    def visit(self, login, room=None, keep=False):
        self.go(self.team.address + (f"#stream?{self.team.key(room)}" if room else ""))
        return self.sign_in(login, keep)

    def sign_in(self, login, keep=False):
        self.find("[name=password]")
        self.run("""const { form } = document.querySelector('[name=password]');
            [form.login.value, form.password.value, form.keep.checked] = arguments;
            form.requestSubmit();""", *self.team[login].user, keep)
        return self.ready()

    def ready(self):
        self.wait("document.querySelector('.timeline-start, .message, .chat-unavailable')")
        return self

    def enter(self, room):
        self.click(f".sidebar a[href$='{self.team.key(room)}']")
        self.wait("document.querySelector('.sidebar [aria-current]').href.includes(a[0])", self.team.key(room))
        self.ready()

    def write(self, text):
        self.wait("!document.querySelector(a[0]).focus() && document.activeElement.matches(a[0])", FIELD)
        self.paste(text)

    def send(self, text=""):
        if text:
            self.write(text)
        self.run("document.querySelector('.composer form').requestSubmit()")

    def draft(self):
        return self.run("return document.querySelector(arguments[0]).value", FIELD)

    def texts(self):
        return self.run(f"return {TEXTS}")

    def shows(self, *texts):
        """Waits until these are all the messages, and none is pending."""
        self.wait(f"JSON.stringify({TEXTS}) === JSON.stringify(a[0]) && !document.querySelector('.pending')", texts)

    def receives(self, text):
        self.wait(f"{TEXTS}.includes(a[0])", text)

    def scroll_up(self, pixels=10**9):
        """Scrolls like a mouse wheel. For a script, the event would come a frame later, and a render could undo the scrolling."""
        self.run("""const scroller = document.querySelector('.timeline-scroller');
            scroller.scrollTop -= arguments[0];
            scroller.dispatchEvent(new Event('scroll'));""", pixels)

    def in_view(self, text):
        """Returns whether the message with exactly this text is within the visible part of the list."""
        return self.run("""const view = document.querySelector('.timeline-scroller').getBoundingClientRect();
            const box = Array.from(document.querySelectorAll('.message-text')).find((one) => one.innerText === arguments[0])
                ?.getBoundingClientRect();
            return Boolean(box && box.bottom > view.top && box.top < view.bottom);""", text)

    def counts(self, **unread):
        """Waits for these unread counts, and for none elsewhere. An underscore stands for a space, except at the start."""
        wanted = {name.lstrip("_").replace("_", " "): count for name, count in unread.items()}
        self.wait(f"Object.keys({{...a[0], ...{COUNTS}}}).every((name) => {COUNTS}[name] === (a[0][name] ?? 0))", wanted)

    def actions(self, text):
        """Returns the labels of a message's buttons and of the items in its menu, without the quick reactions."""
        return self.wait(f"({ACTIONS})({ROW})", text)

    def act(self, text, action):
        """`action` is the label of a button or of an item in the menu, and may be in single quotes."""
        label = action.strip("'")
        self.wait(f"!{ROW}.focus() && (Array.from({ROW}.querySelectorAll('.quick'), (one) => one.title).includes(a[1])"
                  f" || ({ACTIONS})({ROW}).includes(a[1]))", text, label)
        button = f".message:focus-within .message-actions > [title='{label}']"
        if self.run("return Boolean(document.querySelector(arguments[0]))", button):
            self.click(button)
            return
        self.click(".message:focus-within .message-actions > [popovertarget]")
        self.click_found("[...document.querySelectorAll('.menu:popover-open button')].find((one) => one.textContent === a[0])",
                         label)

    def hide(self, hidden=True):
        self.run(SET_HIDDEN, hidden)

    def new_tab(self, address):
        tab = self.ask("POST", "/window/new", {"type": "tab"})["handle"]
        self.switch(tab)
        self.go(address)
        return tab

    def switch(self, tab):
        self.ask("POST", "/window", {"handle": tab})

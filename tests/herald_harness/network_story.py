"""A seeded story in which every client library and the web UI share one room over a bad network.

Each player has its own proxy, which fails at random. Meanwhile the server is killed, tokens expire every three seconds, and
another user takes over each client. A message's text is "PLAYER LOGIN NUMBER", so the history shows its intended sender."""

import contextlib
import random
import sqlite3
import threading
from concurrent.futures import ThreadPoolExecutor

from herald import Closed, Herald, Refused, text_of
from herald.aio import AsyncHerald

from .browser import Driver
from .chat_page import TEXTS, Chat
from .client_libraries import Blocking, Setup
from .clock import eventually
from .unreliable_proxy import UnreliableProxy

FAULTS = ["502", "late-502", "lose", "truncate", "stall"]
FAULTS_PER_EVENT = 8  # for each player; without a limit, a run of bad luck and the clients' backoff could outlast any deadline
TOKEN_SECONDS = 3
PATIENCE = 120


class Player:
    """`outcomes` maps each text to its ID, or to the error. `received` lists the texts in the order of their delivery."""

    def __init__(self, story, name):
        self.story, self.setup, self.name = story, story.setup, name
        self.login, self.sent, self.outcomes, self.received, self.tokens = f"{name}1", [], {}, [], 0
        self.dice, self.refuses_posts, self.faults_left = random.Random(story.dice.random()), False, 0
        self.proxy = self.setup.start.keep(UnreliableProxy(self.setup.server.http_port, stall_seconds=2))
        self.proxy.rule = self.choose_fault

    def choose_fault(self, request):
        if self.refuses_posts and request.startswith(("POST /v1/activities", "GET /v1/stream")):  # A new WebSocket could publish.
            return "502"
        return self.dice.choice(FAULTS) if self.is_unlucky(0.25) else "pass"

    def is_unlucky(self, chance):
        unlucky = self.story.is_stormy and self.faults_left > 0 and self.dice.random() < chance
        self.faults_left -= unlucky
        return unlucky

    def token(self):
        """Returns what a careless token function returns: a token, or sometimes an error page."""
        self.tokens += 1
        if self.is_unlucky(0.2):
            return "<html>\r\n<h1>Bad Gateway</h1>"
        try:
            return self.setup.access_token(self.login, TOKEN_SECONDS)
        except (OSError, AssertionError):
            return "The server is down."

    def write(self):
        self.sent.append(f"{self.name} {self.login} {len(self.sent)}")
        self.publish(self.sent[-1])

    def is_settled(self):
        return len(self.outcomes) == len(self.sent)

    def hand_over(self):
        """The second user takes over the client while a message of the first user waits."""
        self.refuses_posts = True
        self.proxy.stall_streams()
        posts = self.proxy.count("POST /v1/activities")
        self.write()
        eventually(lambda: self.proxy.count("POST /v1/activities") > posts, f"{self.name} tries to publish", PATIENCE)
        self.change_user()
        self.refuses_posts = False
        eventually(self.is_settled, f"{self.name} gives up the first user's message", PATIENCE)

    def change_user(self):
        first, self.login = self.login, f"{self.name}2"
        self.setup.change(first, password="a new password ends the tokens")


class PythonPlayer(Player):
    def __init__(self, story, name, create):
        super().__init__(story, name)
        self.herald = create(self.proxy.address, token=self.token, timeout=1.5)
        self.publisher = ThreadPoolExecutor(1)
        self.reader = threading.Thread(target=self.read)
        self.reader.start()

    def read(self):
        while True:
            try:
                for event in self.herald.subscribe(self.herald.cursor or "start", to="7b", heartbeat=1):
                    if "room" in event:
                        self.received.append(text_of(event))
                return
            except Refused as refused:
                assert refused.status == 401  # A token can expire before its first use.

    def publish(self, text):
        def call():
            try:
                self.outcomes[text] = self.herald.publish(text, "7b")["id"]
            except (Refused, OSError, Closed) as why:
                self.outcomes[text] = str(why)
        self.publisher.submit(call)

    def close(self):
        self.herald.close()
        self.publisher.shutdown()
        self.reader.join()


class NodePlayer(Player):
    SCRIPT = """
        const received = [], outcomes = {};
        const herald = client({ timeout: 1500, token: () => act("token") }, proxy);
        herald.subscribe({ to: "7b", websocket, heartbeat: 1, room: (message) => received.push(textOf(message)) }, "start");
        await until(async () => {
          const texts = await act("exchange", received.splice(0), outcomes);
          for (const text of texts ?? []) {
            herald.publish(text, "7b").then(({ id }) => id, (why) => why.message).then((outcome) => (outcomes[text] = outcome));
          }
          await new Promise((next) => setTimeout(next, 40));
          return texts === null;
        });"""

    def __init__(self, story, name, websocket):
        super().__init__(story, name)
        self.handed, self.closed = 0, False
        self.thread = ThreadPoolExecutor(1)
        self.program = self.thread.submit(self.setup.node, self.SCRIPT, seconds=PATIENCE * 10, proxy=self.proxy.address,
                                          websocket=websocket, token=self.token, exchange=self.exchange)

    def exchange(self, received, outcomes):
        self.received += received
        self.outcomes |= outcomes
        texts = self.sent[self.handed:]
        self.handed += len(texts)
        return None if self.closed else texts

    def publish(self, text):
        """The program fetches it from `sent`."""

    def close(self):
        self.closed = True
        self.program.result()


class PagePlayer(Player):
    """A user who reads the room in Chromium, a screenful at a time. `received` lists what has been on the screen."""

    # It runs before each frame is painted, and keeps its notes across reloads.
    WATCH = """requestAnimationFrame(function watch() {
        const view = document.querySelector(".timeline-scroller")?.getBoundingClientRect(), seen = JSON.parse(name || "[]");
        for (const one of view && !document.hidden ? document.querySelectorAll(".message:not(.pending) .message-text") : []) {
          const box = one.getBoundingClientRect();
          if (box.bottom > view.top && box.top < view.bottom && !seen.includes(one.innerText)) seen.push(one.innerText);
        }
        name = JSON.stringify(seen);
        window.painted = true;
        requestAnimationFrame(watch);
      });"""
    # A reader scrolls at most once for each frame, and goes back if the page says that unread messages are above.
    READ_ON = """if (!window.painted) return;
        window.painted = false;
        const back = document.querySelector(".unread-above:not([hidden]) button");
        back ? back.click() : document.querySelector(".timeline-scroller")?.scrollBy(0, 200);"""
    SIGN_IN_AGAIN = """const field = document.querySelector("dialog [name=password]");
        if (field && !field.form.querySelector(".main").disabled) (field.value = arguments[0]), field.form.requestSubmit();"""

    def __init__(self, story, name):
        super().__init__(story, name)
        self.driver = Driver()
        self.answered = 0  # The last post may have marked the messages up to this ID as read.
        self.chat = Chat(self.driver.open("about:blank", height=600), self.setup)
        self.chat.tell("Page.addScriptToEvaluateOnNewDocument", source=self.WATCH)
        self.chat.go(f"{self.proxy.address}/#stream?room={self.setup.groups['7b']}")
        self.chat.sign_in(self.login)

    def publish(self, text):
        self.chat.send(text)
        # The server may be down, so this reads its file.
        with contextlib.closing(sqlite3.connect(f"file:{self.setup.server.directory}/state.db?mode=ro", uri=True)) as database:
            self.answered, = database.execute("SELECT last_id FROM history").fetchone()

    def is_settled(self):
        """Checks the page against the history, and then scrolls on as a reader would."""
        marker = self.setup.request("GET", "/v1/read?to=7b", user=self.setup[self.login].user)["rooms"][0]["read"]
        shown, pending, ended = self.chat.run(f"""return [{TEXTS}, document.querySelectorAll('.pending').length,
            document.querySelector('dialog [name=password]') !== null]""")
        if ended:
            self.chat.run(self.SIGN_IN_AGAIN, self.setup[self.login].secret)
            return False
        seen, stored = self.chat.run("return JSON.parse(name || '[]')"), self.story.history()
        seen += [text for text, message in stored.items() if message["id"] <= self.answered]
        unseen = [text for text, message in stored.items() if message["id"] <= marker and text not in seen + self.sent]
        assert not unseen, "these messages are marked as read without having been on the screen"
        assert "\n".join(shown) in "\n".join(stored), "the page shows a gap, a duplicate or the wrong order"
        self.received = [text for text in stored if text in seen]
        self.outcomes = {text: stored[text]["id"] for text in self.sent if text in stored}
        self.chat.run(self.READ_ON)
        return not pending and len(self.outcomes) == len(self.sent) and len(self.received) == len(stored)

    def hand_over(self):
        """Another user signs in from another tab while a message of the first user waits."""
        self.refuses_posts = True
        self.chat.send(f"{self.name} {self.login} unsent")
        self.chat.find(".pending")
        login, password = self.setup[f"{self.name}2"].user
        self.chat.run("window.firstUser = true; fetch('/v1/sessions', arguments[0])", {
            "method": "POST", "headers": {"Content-Type": "application/json"},
            "body": f'{{"login": "{login}", "password": "{password}"}}'})
        sessions = f"/v1/identities/{self.setup[login].uuid}/sessions"
        eventually(lambda: self.setup.ask("GET", sessions)["sessions"], "the second user has signed in")
        self.refuses_posts = False
        # The page reloads now, which would end a script that waits inside it.
        eventually(lambda: self.chat.run("return !window.firstUser && Boolean(document.querySelector('.sidebar'))"),
                   "the page has reloaded for the second user")

    def close(self):
        self.driver.close()


class NetworkStory(contextlib.AbstractContextManager):
    def __init__(self, start, dice):
        names = ["sse", "websocket", "blocking", "asyncio", "page"]
        self.dice, self.is_stormy = dice, False
        self.setup = Setup(start, *(f"{name}{number}" for name in names for number in (1, 2)))
        self.page, self.programs, self.bursts = start.keep(PagePlayer(self, "page")), [], 0

    def __enter__(self):
        self.programs += [NodePlayer(self, "sse", False), NodePlayer(self, "websocket", True)]
        self.programs += [PythonPlayer(self, "blocking", Herald),
                          PythonPlayer(self, "asyncio", lambda *words, **more: Blocking(AsyncHerald(*words, **more)))]
        return self

    def __exit__(self, *_):
        with contextlib.ExitStack() as stack:
            for player in self.programs:
                stack.callback(player.close)

    @property
    def players(self):
        return [*self.programs, self.page]

    def history(self):
        messages = self.setup.messages()
        stored = {text_of(message): message for message in messages}
        assert len(stored) == len(messages), "a message is stored twice"
        return stored

    def play(self, events):
        """Each event happens while every player has messages in flight."""
        self.is_stormy = True
        for event in self.dice.sample(events, len(events)):
            for player in self.players:
                player.faults_left = FAULTS_PER_EVENT
            for player in self.dice.choices(self.programs, k=8) + self.players:
                player.write()
            getattr(self, event)()
            self.settle()
        self.is_stormy = False

    def settle(self):
        for player in self.players:
            eventually(player.is_settled, f"{player.name} has settled its messages", PATIENCE)

    def burst(self):
        """Posts more messages than fit on the screen."""
        self.bursts += 1
        for number in range(25):
            self.setup.post("bob", f"direct bob {self.bursts}.{number}")

    def kill(self):
        self.setup.kill()
        for player in self.players:
            player.write()
        self.setup.restart()
        self.burst()

    def stall(self):
        for player in self.players:
            player.proxy.stall_streams()
        self.burst()

    def end_session(self):
        self.setup.ask("DELETE", f"/v1/identities/{self.setup[self.page.login].uuid}/sessions")
        self.page.proxy.cut_streams()
        self.burst()

    def cut(self):
        for player in self.players:
            player.proxy.cut_streams()

    def hand_over(self):
        """Runs after play(), so that the page and every client know their first user."""
        with ThreadPoolExecutor() as pool:
            list(pool.map(Player.hand_over, self.programs))
        for player in self.programs:
            player.write()
        self.settle()
        eventually(self.page.is_settled, "the page has shown everything", PATIENCE)
        self.page.hand_over()

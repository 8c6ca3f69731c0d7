"""Counts the requests of a page in Chromium."""

import re
from collections import Counter
from contextlib import closing, contextmanager

from .chat_page import Chat

# Records the API requests with their bytes, and counts the work that is under way. Random delays are short, the timeouts that a
# busy machine could reach never expire, and poll() stands for the passing of 30 seconds.
OBSERVE = """{
    const real = fetch, set = setTimeout, clear = clearTimeout, repeat = setInterval, random = Math.random;
    Object.assign(window, { requests: [], busy: new Set(), streamed: 0 });
    Math.random = () => random() / 100;
    window.setInterval = (action, ms) => {
        if (ms === 30_000) window.poll = action;
        else if (ms !== 10_000) return repeat(action, ms);
    };
    window.setTimeout = (action, ms) => {
        if ([2000, 3000].includes(ms)) return 0;
        const timer = set(() => (busy.delete(timer), action()), ms);
        if (ms <= 1000) busy.add(timer);
        return timer;
    };
    window.clearTimeout = (timer) => (busy.delete(timer), clear(timer));
    const count = async (body) => { for await (const piece of body) streamed += piece.length; };
    window.fetch = async (address, how) => {
        if (address.includes("/web/")) return real(address, how);
        const entry = [`${how.method ?? "GET"} ${address.replace(/^.*?\\/v1/, "")}`, 0];
        busy.add(entry);
        requests.push(entry);
        try {
            const response = await real(address, how);
            if (entry[0].startsWith("GET /activities")) count(response.clone().body).catch(() => {});
            else {
                // The page gets the body without a further wait, during which it would seem idle.
                const text = await response.clone().text();
                [entry[1], response.text] = [text.length, async () => text];
            }
            return response;
        } finally {
            set(() => busy.delete(entry), 0);
        }
    };
}"""


@contextmanager
def observed(driver, team):
    with closing(driver.open("about:blank")) as window:
        window.tell("Page.addScriptToEvaluateOnNewDocument", source=OBSERVE)
        yield Chat(window, team)
        assert not [line for line in window.log() if "Uncaught" in line]


def add_pupils(team, numbers, group=""):
    team.import_users("login,name,groups\n" + "".join(f"p{n},Pupil No{n},{group}\n" for n in numbers))


def traffic(chat):
    """Waits until the page is idle. Returns its requests since the last call, and the bytes of their responses and of events."""
    requests, streamed = chat.wait("busy.size === 0 && [requests.splice(0), [streamed, (streamed = 0)][0]]")
    return [request for request, _ in requests], streamed + sum(size for _, size in requests)


def routes(requests):
    return Counter(re.sub(r"/[0-9a-f-]{36}|\?.*", "", request) for request in requests)


def set_topic(team, chat, room, topic):
    """Events arrive in order, so the page has applied all earlier changes afterwards."""
    team.ask("PUT", f"/v1/topic?{team.query(room)}", {"topic": topic})
    chat.reads(topic)

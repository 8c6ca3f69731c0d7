"""What a user's chat has yet to send when another user signs in on the same page, in Chromium."""

from herald_harness.chat_files import team, window
from herald_harness.outage_page import chat

__all__ = ["chat", "team", "window"]

# Records the account of each change, and keeps the responses from the page until release().
HOLD_CHANGES = """const real = fetch, gate = new Promise((resolve) => (window.release = resolve));
    window.accounts = [];
    window.fetch = (address, options) => options?.method !== 'PUT' ? real(address, options) :
        (accounts.push(new Headers(options.headers).get('Herald-Account')), gate.then(() => new Response('{}')));"""


def test_the_read_markers_and_changes_of_a_user_are_not_sent_as_the_next_user(team, chat):
    chat.connect()
    chat.run(HOLD_CHANGES)
    team.post("mara", "7b", "One")
    chat.wait("accounts.length === 1")
    team.post("mara", "7b", "Two")
    for text in "Two", "One":
        chat.act(text, "Save for later")
    chat.counts()
    chat.click("#me button")
    chat.press("Sign out")
    chat.sign_in("bob").reads("bob: your account")
    before = chat.run("release(); return accounts.length")
    team.post("mara", "bob", "For Bob")
    chat.find(".sidebar-direct .badge")
    assert chat.run("return accounts.length") == before

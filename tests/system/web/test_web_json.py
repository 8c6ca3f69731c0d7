"""The public stream as a window for activity objects, in Chromium."""

import pytest
from herald_harness.user_room_page import chat, driver, team

__all__ = ["chat", "driver", "team"]

FIELD = ".composer.json textarea"
OBJECTS = "Array.from(document.querySelectorAll('.message-text pre'), (one) => one.textContent)"


def switch(chat, on=True):
    chat.click(".json-switch")
    chat.wait("document.querySelector('.json-switch').ariaPressed === a[0]", str(on).lower())


def shows(chat, *objects):
    """Ignores all whitespace. No string in these tests contains any."""
    chat.wait(f"JSON.stringify({OBJECTS}.map((one) => one.replace(/\\s/g, ''))) === JSON.stringify(a[0])", objects)


@pytest.mark.open
def test_objects_pass_unchanged_between_the_page_and_a_client_of_a_federated_server(team, chat, start):
    other = start(parent=team.server).client()
    other.login()
    switch(chat.visit("ann", "public"))
    chat.type(FIELD, '{"type":"Like","object":"notes/1","n":12345678901234567890123,"x":":smile:"}\n')
    sent = '{"type":"Like","object":"notes/1","n":12345678901234567890123,"x":":smile:","authenticated_user":"ann"}'
    assert sent.encode() in other.receive_line()
    chat.wait("document.querySelector(a[0]).value === ''", FIELD)
    objects = ['{"type":"Like","activity":{"a":[],"b":{}},"text":"<img/src=x>\\",:}","n":[1.50,9007199254740993]}',
               '{"type":"Like"}']
    for one in objects:
        other.send(b'{"command":"ACTIVITY_MESSAGE","username":"anonymous","activity":' + one.encode() + b"}\n")
    shows(chat, sent, *(one[:-1] + ',"authenticated_user":"anonymous"}' for one in objects))
    assert not chat.run("return document.querySelector('.message-text img')")


@pytest.mark.long
def test_a_mistake_keeps_the_text_and_each_format_keeps_its_draft(team, chat):
    chat.visit("ann", "public").type(".composer textarea", '{"text": "stays text"}\n')
    chat.shows('{"text": "stays text"}')
    chat.type(".composer textarea", "unfinished")
    switch(chat)
    for text, mistake in ("[1]", "needs braces"), ('{"type": Like}', "This is not valid JSON: Unexpected token"):
        chat.run("document.querySelector(arguments[0]).value = ''", FIELD)
        chat.type(FIELD, text + "\n")
        chat.reads(mistake)
        assert chat.draft() == text
    chat.check_screen("public-json")
    chat.reload()
    chat.wait("document.querySelector(a[0])?.value === a[1]", FIELD, text)
    switch(chat, False)
    assert chat.draft() == "unfinished"
    switch(chat)
    chat.enter("7b")
    assert not chat.run("return document.querySelector('.json-switch').offsetParent || document.querySelector(arguments[0])",
                        FIELD)


@pytest.mark.long
def test_a_refused_object_stays_in_the_field(team, chat):
    switch(chat.visit("ann", "public"))
    text = '{"a":' + "[" * 200 + "]" * 200 + "}"
    chat.write(text)
    chat.send()
    chat.reads("Not sent: ")
    assert chat.draft() == text


@pytest.mark.long
def test_an_object_whose_response_was_lost_is_published_once(team, chat):
    switch(chat.visit("ann", "public"))
    chat.run("const send = fetch; window.fetch = (path, options) => String(path).endsWith('/v1/activities')"
             " ? send(path, options).then(() => Promise.reject(new TypeError('Failed to fetch'))) : send(path, options)")
    chat.type(FIELD, '{"n":1}\n')
    chat.reads("Not confirmed.")
    chat.reload()
    for text in "\n", '{"n":2}\n':
        chat.type(FIELD, text)
        chat.wait("document.querySelector(a[0]).value === ''", FIELD)
    shows(chat, '{"n":1,"authenticated_user":"ann"}', '{"n":2,"authenticated_user":"ann"}')


@pytest.mark.long
def test_invisible_characters_are_escaped_and_a_large_object_stays_on_one_line(team, chat):
    switch(chat.visit("ann", "public"))
    team.request("bob", "POST", "/v1/activities", {"authenticated_user\u200b": "\u202eann\U000e0041"})
    shows(chat, r'{"authenticated_user\u200b":"\u202eann\udb40\udc41","authenticated_user":"bob"}')
    team.request("bob", "POST", "/v1/activities", {"readings": [0] * 40_000})
    chat.press("Show more")
    chat.wait(f'/^{{"readings": [[0,]{{80000}}],"authenticated_user": "bob"}}$/.test({OBJECTS}[1])')
    chat.type(".search input", "readings")
    chat.wait(f"{OBJECTS}.length === 1")


@pytest.mark.open
@pytest.mark.long
def test_an_anonymous_reader_reads_objects_and_has_no_field(team, chat):
    team.request("bob", "POST", "/v1/activities", {"type": "Like"})
    chat.go(team.address)
    chat.press("Continue anonymously")
    switch(chat)
    shows(chat, '{"type":"Like","authenticated_user":"bob"}')
    assert not chat.run("return document.querySelector('textarea')")

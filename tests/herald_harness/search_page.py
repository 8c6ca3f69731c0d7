"""The chat's search in a browser, as its tests use it."""

from .chat_page import Chat

FIELD = ".chat-header [type=search]"
TEXTS = "[...document.querySelectorAll('.search-text')].map((one) => one.textContent)"


def lists(chat: Chat, *texts: str) -> None:
    chat.wait(f"JSON.stringify({TEXTS}) === JSON.stringify(a[0])", texts)


def search(chat: Chat, text: str) -> list[str] | str:
    """Returns the results, or else the explanation that the panel shows."""
    chat.run("document.querySelector('.search-status')?.replaceChildren(); document.querySelector('.search input').focus()")
    chat.run("document.activeElement.value = arguments[0]", text)
    chat.keys("Enter")
    status: str = chat.wait("document.querySelector('.search-status')?.textContent.replace('Searching…', '')")
    texts: list[str] = chat.run(f"return {TEXTS}")
    return texts or status

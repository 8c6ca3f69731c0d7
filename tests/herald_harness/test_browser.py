"""A window that reuses the browser of an earlier window finds nothing of it."""

import contextlib

import pytest
from herald_harness.browser import Driver

WRITE = """
    const done = arguments[0];
    document.cookie = "left=1; max-age=1000";
    localStorage.left = sessionStorage.left = 1;
    console.error("left");
    open("about:blank");
    indexedDB.open("left").onsuccess = () =>
        caches.open("left").then(() => navigator.serviceWorker.register("/sw.js")).then(() => done(), (why) => done(`${why}`));"""
READ = """
    const done = arguments[0];
    Promise.all([indexedDB.databases(), caches.keys(), navigator.serviceWorker.getRegistrations()]).then((lists) => done({
        cookie: document.cookie, stored: [localStorage, sessionStorage, ...lists].map((one) => one.length),
        script: window.left ?? null, language: navigator.languages[0], history: history.length,
        downloaded: performance.getEntriesByType("resource").filter((one) => one.name.includes("/web/") && one.transferSize)
            .some((one) => one.name.includes(".css")) }));"""


@pytest.fixture
def address(shared):
    return f"http://127.0.0.1:{shared.http_port}/"


def state(window):
    return window.ask("POST", "/execute/async", {"script": READ, "args": []}) | {
        "tabs": len(window.ask("GET", "/window/handles")), "log": [line for line in window.log() if "left" in line]}


def test_the_next_window_gets_the_cleared_browser_and_a_second_user_gets_another(address):
    with Driver() as driver:
        first, second = driver.open(address), driver.open(address)
        session, new = first.id, state(second)
        assert second.id != session and new["downloaded"] and new["stored"] == [0] * 5
        first.tell("Page.addScriptToEvaluateOnNewDocument", source="window.left = 1")
        first.prefer_language("de")
        first.tell("Page.setBypassCSP", enabled=True)
        first.reload()
        assert first.ask("POST", "/execute/async", {"script": WRITE, "args": []}) is None
    with Driver() as driver:
        window = driver.open(address)
        assert window.id == session and state(window) == new


def test_a_browser_whose_settings_have_changed_is_not_reused(address):
    with Driver() as driver:
        with contextlib.closing(driver.open(address)) as first:
            session = first.id
            first.tell("Browser.grantPermissions", permissions=["clipboardReadWrite"])
        assert driver.open(address).id != session

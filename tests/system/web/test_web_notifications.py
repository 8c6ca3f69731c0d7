"""Push notifications and notification levels in the web UI, in Chromium.

The browser reaches no push service. A stub of PushManager.subscribe() returns a subscription at a service on loopback, and the
DevTools protocol hands the payloads that this service has decrypted to the real service worker."""

import json
from contextlib import closing

import pytest
from herald_harness import eventually, reserve_port
from herald_harness.admin_page import look, open_account_menu
from herald_harness.browser import Driver
from herald_harness.chat_page import HOLD_TIMERS, RECORD_NOTIFICATIONS, Chat, Team
from herald_harness.factors import Site
from herald_harness.lifetimes import full_disk
from herald_harness.proxies import SUB_PATH, Proxy
from herald_harness.push import PushService, vapid_of
from herald_harness.push_stubs import ANDROID, STUB_QUESTION, STUB_SUBSCRIBE, accept
from herald_harness.unreliable_proxy import UnreliableProxy

SHOWN = """return navigator.serviceWorker.getRegistration().then((worker) => worker?.getNotifications() ?? [])
    .then((all) => all.map(({ title, body }) => [title, body ?? ""]))"""
SCOPES = "return navigator.serviceWorker.getRegistrations().then((all) => all.map(({ scope }) => scope))"
ALERTS = """return navigator.serviceWorker.getRegistration().then((worker) => worker.getNotifications())
    .then((all) => all.map(({ renotify }) => renotify))"""
# Lists the titles of the notifications that the page has shown through the worker's registration.
RECORD_SHOWN = """const { showNotification } = ServiceWorkerRegistration.prototype; window.shown = [];
    ServiceWorkerRegistration.prototype.showNotification = function (title, options) {
        return showNotification.call(this, title, options).then(() => shown.push(title));
    };"""
# These two scripts run in the service worker. Only a real click may open a window, so its address is reported instead.
REPORT_SHOWN = """registration.showNotification = (...values) =>
        ServiceWorkerRegistration.prototype.showNotification.apply(registration, values).then(() => report("shown"));
    report("listening");"""
CLICK = """clients.openWindow = report;
    registration.getNotifications()
        .then(([notification]) => dispatchEvent(new NotificationEvent("notificationclick", { notification })));"""
HOLD_FEATURES = """{
    const real = fetch, released = new Promise((resolve) => (window.release = resolve));
    window.fetch = async (address, how) => (`${address}`.endsWith("/v1/features") && (await released), real(address, how));
}"""
IPHONE = "delete window.Notification; delete window.PushManager; navigator.standalone = false"
PUSHES = "This device notifies you even while the page is closed."
OFFER = "On a shared computer, choose “Not now”."


class Browser(Chat):
    """A browser that has its own device at the push service."""

    def __init__(self, window, team, undecided=False):
        super().__init__(window, team)
        self.device = team.service.device()
        self.prepare(STUB_SUBSCRIBE % json.dumps(self.device.subscription))
        # With the permission that the tests grant beforehand, the switch would already be on.
        if not undecided:
            self.prepare("if (origin !== 'null') localStorage.notifications ??= 'off'")
        # The page waits for a push until the test calls expire().
        self.prepare(HOLD_TIMERS % 15_000)
        self.tell("ServiceWorker.enable")

    def prepare(self, script):
        self.tell("Page.addScriptToEvaluateOnNewDocument", source=script)

    def permit(self, setting="granted"):
        self.tell("Browser.setPermission", permission={"name": "notifications"}, setting=setting)
        return self

    def switch_on(self, outcome=PUSHES):
        self.click(".sidebar-footer")
        self.click("[role=switch]")
        self.reads(outcome)
        return self

    def deliver(self, payload):
        """Returns once the worker has shown the push. Chromium forgets a notification if it is listed while it appears."""
        self.in_worker(REPORT_SHOWN)
        self.wait("reports.includes('listening')")
        # Only an event names the registration, and the driver passes on no events. A new profile starts with the number 0.
        self.tell("ServiceWorker.deliverPushMessage", origin=self.team.address, registrationId="0",
                  data=payload if isinstance(payload, str) else json.dumps(payload))
        self.wait("reports.includes('shown')")

    def shows_notifications(self, *wanted):
        eventually(lambda: sorted(self.run(SHOWN)) == sorted(wanted),
                   lambda: f"the notifications {wanted}, and not {self.run(SHOWN)}")

    def in_worker(self, script):
        """Starts a script in the service worker. What it passes to report() appears in the page's list `reports`."""
        self.run("""window.reports = [];
            (window.channel ??= new BroadcastChannel('test')).onmessage = ({ data }) => reports.push(data)""")
        self.tell("ServiceWorker.startWorker", scopeURL=self.team.address)
        script = f"self.report = (what) => new BroadcastChannel('test').postMessage(what); {script}"
        worker, = eventually(lambda: [one for one in self.tell("Target.getTargets")["targetInfos"]
                                      if one["url"].startswith(f"{self.team.address}sw.js")], "the worker runs")
        session = self.tell("Target.attachToTarget", targetId=worker["targetId"])["sessionId"]
        command = {"id": 1, "method": "Runtime.evaluate", "params": {"expression": script}}
        self.tell("Target.sendMessageToTarget", sessionId=session, message=json.dumps(command))

    def lose_subscription(self):
        """Removes the server's copy, as a 410 does."""
        self.run("return fetch('v1/push', { method: 'DELETE' }).then(() => {})")

    def await_checks(self):
        self.run("return navigator.locks.request(`push ${arguments[0]}`, () => {})", self.team.address)

    def has_kept_cookie(self):
        return ["expiry" in cookie for cookie in self.ask("GET", "/cookie")] == [True]

    def is_subscribed(self):
        """Asks the server about the browser's session."""
        return self.run("return fetch('v1/push/test', { method: 'POST' }).then(({ ok }) => ok)")


@pytest.fixture(scope="module")
def driver():
    with Driver() as one:
        yield one


@pytest.fixture
def service(start):
    return start.keep(PushService())


def new_team(start, service, **options):
    team = Team(start(**{"push_origins": service.origin} | options))
    team.service = service
    return team


@pytest.fixture
def team(start, service):
    return new_team(start, service)


@pytest.fixture
def proxy(start, team):
    proxy = start.keep(UnreliableProxy(team.server.http_port))
    team.address = proxy.address + "/"
    return proxy


@pytest.fixture
def window(driver):
    with closing(driver.open("about:blank", notifications=True)) as window:
        yield window
        assert not [line for line in window.log() if "Uncaught" in line or "Content Security Policy" in line]


@pytest.fixture
def ann(window, team):
    return Browser(window, team).permit()


def check_screen(page, name):
    look(page, name)
    assert not (problems := page.beyond() + page.barriers()), "\n".join(problems)


def test_the_service_worker_shows_a_push_from_the_server_until_the_user_signs_out(ann):
    ann.visit("ann", "7b").switch_on(OFFER).type("dialog [name=password]", ann.team["ann"].secret + "\ue007")
    ann.reads("Notifications are on")
    ann.team.service.replies.append(410)
    ann.press("Send a test notification")
    ann.reads("The test was sent.")
    push, = ann.device.wait()
    key, _ = vapid_of(ann.device.requests()[0])
    assert ann.run("return calls") == [key, "unsubscribe", key] and ann.has_kept_cookie()
    ann.deliver(push)
    ann.shows_notifications([push["title"], push["body"]])
    ann.press("Close")
    open_account_menu(ann)
    ann.press("Sign out")
    ann.wait("calls.at(-1) === 'unsubscribe'")
    eventually(lambda: ann.run(SCOPES) == [], "the worker is removed")


@pytest.mark.long
def test_a_message_notifies_once_and_a_click_opens_its_room(team, ann):
    ann.visit("ann", "7b", keep=True).switch_on().press("Close")
    ann.run(RECORD_SHOWN + "navigator.serviceWorker.addEventListener('message', () => (window.reported = true));")
    team.post("bob", "ann", "psst")
    team.post("bob", "10a", "@ann, this push gets lost")
    ann.deliver(next(push for push in ann.device.wait(2) if push["body"] == "psst"))
    ann.shows_notifications(["Bob Stone", "psst"])
    ann.wait("window.reported && held.size === 2")
    assert ann.run("return shown") == []
    ann.run("expire()")
    assert ann.wait("shown.length && shown") == ["Bob Stone in 10a"]
    ann.enter("10a")
    ann.shows_notifications(["Bob Stone", "psst"])
    assert ann.run("return caches.keys()") == []
    ann.in_worker(CLICK)
    ann.shows("psst")
    ann.shows_notifications()
    ann.log()  # The browser refuses to focus a window without a real click.


@pytest.mark.long
def test_a_late_or_repeated_push_does_not_alert_again(team, ann):
    ann.visit("ann", "7b", keep=True).switch_on().press("Close")
    ann.run(RECORD_SHOWN)
    team.post("bob", "10a", "@ann, late")
    late, = ann.device.wait()
    ann.wait("held.size === 1 && !expire()")
    ann.wait("shown.length === 1")
    assert ann.run(ALERTS) == [True]
    ann.deliver(late)
    assert ann.run(ALERTS) == [False]
    newer = late | {"id": late["id"] + 1, "body": "newer"}
    for push, alerts in (newer, True), (newer, False), (late, False):
        ann.deliver(push)
        assert ann.run(ALERTS) == [alerts]
        ann.shows_notifications(["Bob Stone in 10a", "newer"])


@pytest.mark.long
def test_a_push_replaces_only_the_notification_of_its_own_thread_or_timeline(team, ann):
    ann.visit("ann", "7b", keep=True).switch_on().press("Close")
    team.post("bob", "ann", "timeline")
    push, = ann.device.wait()
    for later, thread, body in (1, 1, "replaced"), (3, 1, "one"), (2, 2, "two"):
        ann.deliver(push | {"id": push["id"] + later, "tag": f"{push['tag']}&thread={thread}", "body": body})
    ann.deliver(push)
    ann.shows_notifications(["Bob Stone", "timeline"], ["Bob Stone", "one"], ["Bob Stone", "two"])


@pytest.mark.long
def test_the_page_does_not_notify_of_a_blocked_user_s_mention(team, ann):
    ann.visit("ann", "7b").run(RECORD_NOTIFICATIONS + "localStorage.setItem('notifications', 'on')")
    team.post("bob", "10a", "@ann, before")
    ann.wait("notified.length === 1")
    team.request("ann", "PUT", f"/v1/blocks/{team['bob'].uuid}")
    team.post("bob", "10a", "@ann, blocked")
    team.post("mara", "10a", "@ann, after")
    ann.wait("notified.at(-1).body.endsWith('after')")
    assert ann.run("return notified.map(({ title }) => title)") == ["Bob Stone in 10a", "Mara Keller in 10a"]


@pytest.mark.long
def test_a_notification_is_replaced_and_closes_when_its_message_is_read_or_deleted(team, ann):
    ann.visit("ann", "7b", keep=True).switch_on().press("Close")
    direct, _ = team.post("bob", "ann", "regretted"), team.post("bob", "10a", "@ann, first")
    for push in ann.device.wait(2):
        ann.deliver(push)
    ann.shows_notifications(["Bob Stone", "regretted"], ["Bob Stone in 10a", "@Ann Lee, first"])
    team.request("bob", "DELETE", f"/v1/activities/log.rooms/{direct['id']}")
    second = team.post("bob", "10a", "@ann, second")
    ann.deliver(ann.device.wait(3)[2])
    ann.shows_notifications(["Bob Stone in 10a", "@Ann Lee, second"])
    team.request("ann", "PUT", "/v1/read?to=10a", {"id": second["id"]})
    ann.shows_notifications()
    ann.deliver("not JSON")
    ann.shows_notifications(["New message", ""])


@pytest.mark.long
def test_a_click_opens_a_closed_page_under_a_proxy_s_path(start, driver, service, tmp_path):
    port = reserve_port()
    proxy = start.keep(Proxy("nginx", SUB_PATH, port, tmp_path))
    (tmp_path / "herald.conf").write_text(proxy.herald_conf())
    team = Team(start("-c", tmp_path / "herald.conf", http=f"127.0.0.1:{port}", push_origins=service.origin), proxy.url + "/")
    team.service = service
    with closing(driver.open("about:blank", notifications=True, any_certificate=True)) as window:
        ann = Browser(window, team).permit().visit("ann", "7b", keep=True).switch_on()
        assert ann.run(SCOPES) == [team.address]
        # This document is within the worker's scope, but it is not the web UI.
        ann.go(f"{team.address}health/live")
        team.post("bob", "ann", "psst")
        ann.deliver(ann.device.wait()[0] | {"url": f"https://elsewhere.invalid/#stream?{team.key('bob')}"})
        ann.shows_notifications(["Bob Stone", "psst"])
        ann.in_worker(CLICK)
        assert ann.wait("reports[0]") == f"{team.address}#stream?{team.key('bob')}"


@pytest.mark.long
def test_the_subscription_is_replaced_after_a_loss_for_another_key_and_for_a_new_session(team, ann):
    key, = ann.visit("ann", "7b", keep=True).switch_on().run("return calls")
    ann.lose_subscription()
    assert not ann.is_subscribed()
    ann.reload()
    eventually(ann.is_subscribed, "the subscription is replaced")
    ann.ready().run("localStorage.subscribed = 'AAAA'")
    ann.hide(False)
    ann.wait("calls.length === 4")
    ann.await_checks()
    team.ask("DELETE", f"/v1/identities/{team['ann'].uuid}/sessions")
    ann.type("dialog [name=password]", team["ann"].secret + "\ue007")
    ann.wait("calls.length === 6")
    assert ann.run("return calls") == ["unsubscribe", key] * 3
    eventually(ann.is_subscribed, "the new session has the subscription")
    ann.switch_on("Get notified of new messages on this device.")
    assert not ann.is_subscribed() and ann.run("return calls.at(-1)") == "unsubscribe" and ann.run(SCOPES) == []


@pytest.mark.long
def test_the_next_user_of_a_browser_does_not_inherit_the_subscription(team, ann):
    ann.visit("ann", "7b", keep=True).switch_on().go("about:blank")
    ann.tell("Network.clearBrowserCookies")
    ann.visit("bob", "7b", keep=True)
    eventually(lambda: ann.run(SCOPES) == [], "the worker is removed")
    assert ann.run("return calls") == ["unsubscribe"] and not ann.is_subscribed()


@pytest.mark.long
def test_an_open_page_notices_a_lost_subscription_and_says_so_until_it_is_replaced(team, ann):
    ann.visit("ann", "7b", keep=True).switch_on().press("Close")
    ann.run("window.unreachable = true")
    ann.lose_subscription()
    team.post("bob", "ann", "no push arrives")
    ann.wait("held.size === 1 && !expire()")
    ann.press("Push is not working")
    ann.reads("has lost its registration")
    ann.press("Turn on push notifications")
    ann.reads("The browser could not register")
    ann.press("Close")
    ann.run("unreachable = false")
    ann.hide(False)
    ann.reads("Notifications are on")
    assert ann.is_subscribed()
    ann.lose_subscription()
    ann.press("Notifications are on")
    ann.press("Send a test notification")
    ann.reads("The test was sent.")
    team.service.status = 410
    ann.press("Send a test notification")
    ann.reads("could not deliver the test")


@pytest.mark.long
def test_a_working_subscription_is_not_replaced(proxy, ann):
    ann.visit("ann", "7b", keep=True).switch_on().reload()
    eventually(lambda: proxy.count("PUT /v1/push") == 2, "the page checks its subscription")
    assert ann.run("return calls") == [] and ann.is_subscribed()


@pytest.mark.long
def test_a_new_subscription_is_kept_while_the_server_cannot_store_it(proxy, ann):
    key, = ann.visit("ann", "7b", keep=True).switch_on().run("return calls")
    faults = ["503"] * 3
    proxy.rule = lambda request: faults.pop() if faults and request.startswith("PUT /v1/push") else "pass"
    ann.lose_subscription()
    ann.hide(False)
    eventually(ann.is_subscribed, "the server has stored the subscription", 30)
    assert ann.run("return calls") == [key, "unsubscribe", key]


@pytest.mark.long
def test_a_declined_sign_in_is_not_requested_again_at_each_reconnect(proxy, ann):
    ann.visit("ann", "7b", keep=True).switch_on().press("Close")
    with full_disk(ann.team.server):  # The new session exists only in memory, so it cannot have a subscription.
        assert ann.run("""return fetch("v1/sessions", { method: "POST", headers: { "Content-Type": "application/json" },
            body: JSON.stringify({ login: arguments[0], password: arguments[1], keep: true }) }).then(({ ok }) => ok)""",
                       *ann.team["ann"].user)
    ann.reload()
    ann.press("Not now")
    ann.await_checks()
    requests = proxy.count("PUT /v1/push")
    proxy.cut_streams()
    ann.team.post("bob", "7b", "after the reconnect")
    ann.receives("after the reconnect")
    ann.await_checks()
    assert proxy.count("PUT /v1/push") == requests


@pytest.mark.long
def test_checks_of_the_subscription_do_not_pile_up(proxy, ann):
    ann.visit("ann", "7b", keep=True).switch_on()
    ann.run("navigator.locks.request(`push ${arguments[0]}`, () => new Promise((end) => (window.release = end)))",
            ann.team.address)
    ann.wait("'release' in window")
    for _ in range(5):
        ann.hide(False)
    ann.run("release()")
    ann.await_checks()
    assert proxy.count("GET /v1/push") <= 3


@pytest.mark.long
def test_a_slow_renewal_is_reported_until_it_succeeds(proxy, ann):
    ann.visit("ann", "7b", keep=True).switch_on().press("Close")
    proxy.rule = lambda request: "503" if request.startswith("GET /v1/push") else "pass"
    ann.in_worker("""renewSubscription = () => new Promise((resolve) => (self.finish = resolve));
        setTimeout = (expire) => expire();
        subscriptionChanged();""")
    ann.reads("Push is not working")
    ann.shows_notifications(["Notifications have stopped", "Open the chat to turn them on again."])
    ann.in_worker("finish(true)")
    ann.shows_notifications()


@pytest.mark.long
def test_an_invited_user_on_a_phone_is_offered_to_stay_signed_in(team, ann):
    ann.tell("Emulation.setUserAgentOverride", userAgent="Mozilla/5.0 (Linux; Android 15)")
    link = team.ask("POST", f"/v1/identities/{team['ann'].uuid}/links")["address"]
    ann.go(team.address + link[link.index("#"):])
    ann.type("[name=password]", "the first password\ue007")
    ann.ready().write("a draft")
    ann.switch_on(OFFER).press("Not now")
    ann.reads("This device cannot notify you without push.")
    ann.reads("Push notifications are off")
    assert not ann.has_kept_cookie() and ann.run("return calls") == []
    ann.press("Turn on push notifications")
    ann.type("dialog [name=password]", "the first\ue007")
    ann.reads("Incorrect password.")
    ann.type("dialog [name=password]", " password\ue007")
    ann.reads("Notifications are on")
    assert ann.has_kept_cookie() and ann.is_subscribed() and ann.draft() == "a draft"


@pytest.mark.long
def test_the_page_does_not_judge_a_session_by_its_length(team, ann):
    team.ask("PUT", "/v1/settings/herald.session.length", b"40d")
    ann.visit("ann", "7b").reload()
    ann.ready().switch_on(OFFER).type("dialog [name=password]", team["ann"].secret + "\ue007")
    ann.reads(PUSHES)
    ann.click("[role=switch]")
    ann.reads("Get notified")
    team.ask("PUT", "/v1/settings/herald.session.keep", b"1h")
    ann.reload()
    assert ann.ready().switch_on().is_subscribed()


@pytest.mark.long
@pytest.mark.parametrize("factor", ["code", "passkey"])
def test_a_user_stays_signed_in_with_a_second_factor(start, service, window, factor):
    port = reserve_port()
    address = f"http://localhost:{port}"  # Passkeys do not work with an IP address.
    site = Site(start(http=f"127.0.0.1:{port}", address=address, push_origins=service.origin), address)
    user, site.service = site.add_user(), service
    app, page = site.enrol(user), Browser(window, site).permit()
    page.go(address)
    page.type("[name=login]", f"{user.login}\ue004{user.password}\ue007")
    page.type("[name=code]", app.recovery_codes[0] + "\ue007")
    page.ready()
    if factor == "code":
        page.switch_on(OFFER).type("dialog [name=password]", user.password + "\ue007")
        page.find("[name=code]:focus")
        for width in 360, 1440:
            page.look(width, 700)
            check_screen(page, f"stay-signed-in-code-{width}")
        page.keys(app.next_code(), "Enter")
    else:
        page.ask("POST", "/webauthn/authenticator", {"protocol": "ctap2", "transport": "internal", "hasResidentKey": True,
                                                     "hasUserVerification": True, "isUserVerified": True})
        page.go(f"{address}/#account")
        page.press("Add passkey")
        page.type("dialog [name=label]", "Laptop\ue007")
        page.find("[aria-label='Remove: Laptop']")
        page.go(f"{address}/#stream")
        page.switch_on(OFFER).press("Sign in with a passkey")
    page.reads(PUSHES)
    assert page.has_kept_cookie() and page.is_subscribed()


@pytest.mark.long
@pytest.mark.parametrize("keep", [True, False])
def test_a_click_on_a_notification_leads_through_the_sign_in_to_its_room(team, ann, keep):
    ann.visit("ann", "7b", keep=True).switch_on().go(f"{team.address}health/live")
    team.post("bob", "ann", "psst")
    ann.deliver(ann.device.wait()[0])
    team.ask("DELETE", f"/v1/identities/{team['ann'].uuid}/sessions")
    ann.go(team.address)
    ann.find("[name=keep]:not(:checked)")  # The next user of the browser may be somebody else.
    ann.in_worker(CLICK)
    ann.wait("location.hash")
    ann.sign_in("ann").shows("psst")
    ann.reads(OFFER)
    ann.hide(False)
    ann.await_checks()
    if keep:
        ann.type("dialog [name=password]", team["ann"].secret + "\ue007")
        eventually(ann.is_subscribed, "push continues")
    else:
        ann.press("Not now")
        ann.reads("you signed in without “Keep me signed in”")
        ann.reads("Push notifications are off")
    ann.wait("!document.querySelector('dialog')")
    ann.log()  # The browser refuses to focus a window without a real click.


@pytest.mark.long
def test_a_room_has_one_notification_on_a_device_that_ignores_tags(team, ann):
    ann.visit("ann", "7b", keep=True).switch_on().go(f"{team.address}health/live")
    ann.in_worker("""const { showNotification } = ServiceWorkerRegistration.prototype;
        ServiceWorkerRegistration.prototype.showNotification = (title, { tag, renotify, ...options }) =>
            showNotification.call(registration, title, options);
        report("ignoring");""")
    ann.wait("reports.includes('ignoring')")
    for number, room in (1, "7b"), (2, "10a"), (3, "7b"), (3, "7b"):
        key = team.key(room)
        ann.deliver({"title": room, "body": f"{number}", "url": f"/#stream?{key}", "tag": key, "id": number})
    ann.shows_notifications(["10a", "2"], ["7b", "3"])


@pytest.mark.long
def test_another_user_who_signs_in_after_a_session_has_ended_gets_no_push_until_they_ask(team, ann):
    ann.visit("ann", "7b", keep=True).switch_on().press("Close")
    ann.reads("Notifications are on")
    team.post("bob", "ann", "private")
    ann.deliver(ann.device.wait()[0])
    team.ask("DELETE", f"/v1/identities/{team['ann'].uuid}/sessions")
    ann.press("Use another account")
    ann.wait("calls.at(-1) === 'unsubscribe' && !document.querySelector('dialog')")
    ann.sign_in("mara", keep=True).reads("Push notifications are off")
    eventually(lambda: ann.run(SCOPES) == [], "the worker and its notifications are removed")
    assert not ann.is_subscribed()


@pytest.mark.long
def test_a_slow_subscription_does_not_pass_to_the_next_user(ann):
    ann.visit("ann", "7b", keep=True).run("window.pushService = () => new Promise((resolve) => (window.respond = resolve))")
    ann.switch_on("Please wait…").wait("'respond' in window")
    ann.press("Close")
    open_account_menu(ann)
    ann.press("Sign out")
    ann.sign_in("bob", keep=True).run("respond()")
    ann.wait("calls.at(-1) === 'unsubscribe'")
    assert not ann.is_subscribed()


@pytest.mark.long
def test_the_page_reports_that_push_has_stopped_working(ann):
    ann.visit("ann", "7b", keep=True).switch_on().permit("denied").reload()
    ann.reads("Push notifications were turned off on this device. Your browser blocks notifications")
    assert not ann.is_subscribed()


@pytest.mark.long
def test_each_obstacle_in_the_browser_is_explained(team, ann):
    ann.permit("denied").visit("ann", "7b").switch_on("Your browser blocks notifications from this site.")
    ann.wait("!document.querySelector('[role=switch]').checked")
    ann.press("Close")
    ann.permit().click(".sidebar-footer")
    ann.reads("Turn on push notifications")
    ann.reads("only while a tab is open")
    ann.press("Close")
    # This is Safari on an iPhone, before the page is installed.
    ann.run("delete window.Notification; navigator.standalone = false")
    ann.switch_on("Choose Share, then Add to Home Screen")
    assert ann.run("return calls") == []
    team.address = team.address.replace("127.0.0.1", "plain.test")
    ann.visit("ann", "7b", keep=True).switch_on("Browsers allow notifications only over HTTPS.")


@pytest.mark.long
def test_failures_of_the_push_service_are_explained_and_can_be_retried(team, ann):
    ann.visit("ann", "7b", keep=True).run("window.unreachable = true")
    ann.switch_on("The browser could not register with its push service.")
    ann.run("unreachable = false")
    ann.press("Turn on push notifications")
    ann.reads(PUSHES)
    team.service.statuses[ann.device.path] = 403
    ann.press("Send a test notification")
    ann.wait("/could not deliver the test: .*403/.test(document.querySelector('dialog [role=alert]').textContent)")


@pytest.mark.long
def test_an_endpoint_that_the_server_refuses_is_explained(start, service, window):
    other = start.keep(PushService())
    ann = Browser(window, new_team(start, service, push_origins=other.origin)).permit().visit("ann", "7b", keep=True)
    ann.switch_on("The server has refused this device:").reads("does not support your browser’s push service")
    assert ann.run("return calls.at(-1)") == "unsubscribe"


@pytest.mark.long
def test_a_server_without_push_offers_only_the_page_s_own_notifications(start, service, window):
    ann = Browser(window, new_team(start, service, push_origins="")).permit().visit("ann", "7b", keep=True)
    ann.switch_on("only while a tab is open")
    assert "push" not in ann.text().lower() and "Send a test" not in ann.text() and ann.run("return calls") == []
    ann.prepare("navigator.standalone = true")  # Without a touch screen, this is an app on a Mac.
    ann.reload()
    ann.reads("Notifications are on")
    ann.prepare("Object.defineProperty(navigator, 'maxTouchPoints', { value: 5 })")
    ann.reload()
    ann.press("Notifications are unavailable")
    ann.reads("turned off on this server")


def choose_level(chat, level):
    chat.click("[title='Room menu']")
    chat.press("Notification preferences")
    chat.click(f"[name=level][value={level}]")
    chat.press("Save")
    chat.wait("!document.querySelector('dialog')")


@pytest.mark.long
def test_the_page_s_own_alerts_obey_the_level_of_each_room(team, ann):
    team.post("ann", "bob", "hello")
    ann.visit("ann", "10a").run(RECORD_NOTIFICATIONS + "localStorage.setItem('notifications', 'on')")
    for room, level, mark in ("10a", "all", "Notifies of all messages"), ("General", "none", "Notifications are off"), \
            ("bob", "mentions", "Notifies of mentions"):
        ann.enter(room)
        choose_level(ann, level)
        ann.find(f".sidebar [aria-current] [title='{mark}']")
    ann.enter("7b")
    for room, text in ("General", "@ann, in vain"), ("ann", "plain"), ("ann", "@all"), ("10a", "anything"):
        team.post("bob", room, text)
    assert ann.wait("notified.at(-1)?.body === 'anything' && notified.map(({ body }) => body)") == ["@all", "anything"]
    ann.counts(General=1, _10a=1, Bob_Stone=2)
    ann.wait("document.title.startsWith('(3)')")
    team.request("ann", "PUT", "/v1/notify?to=@general", {"notify": "mentions"})
    ann.wait("document.title.startsWith('(4)') && !document.querySelector('.silent')")


@pytest.mark.long
@pytest.mark.parametrize("width, dark", [(360, False), (360, True), (1440, False), (1440, True)])
def test_the_dialogs_work_by_keyboard_fit_the_screen_and_pass_axe(team, ann, width, dark):
    team.request("ann", "PUT", "/v1/notify?to=10a", {"notify": "none"})
    team.post("bob", "10a", "quiet")
    ann.look(width, 700, dark)
    ann.visit("ann", "7b")

    def check(screen):
        check_screen(ann, f"{screen}-{width}{'-dark' * dark}")
    ann.click("[title='Room menu']")
    ann.press("Notification preferences")
    ann.find("[value='']:checked:focus")
    ann.keys("Down")
    check("notification-level")
    ann.keys("Enter")
    ann.find("[title='Room menu']:focus")
    if width == 360:
        ann.click(".chat-menu")
    ann.find("[title='Notifies of all messages']")
    check("sidebar-levels")
    ann.type(".sidebar-footer", "\ue007")
    ann.find("[role=switch]:focus")
    ann.keys("Space")
    ann.find("[name=password]:focus")
    check("stay-signed-in")
    ann.keys("Escape")
    ann.reads("only while a tab is open")
    check("notifications-without-push")
    ann.keys("Tab", "Enter")
    ann.find("[name=password]:focus")
    ann.keys(team["ann"].secret, "Enter")
    ann.reads(PUSHES)
    ann.keys("Tab", "Enter")
    ann.reads("The test was sent.")
    check("notifications")
    ann.run("window.unreachable = true")
    ann.lose_subscription()
    ann.keys("Enter")
    ann.reads("Push is not working")
    check("notifications-lost")
    ann.keys("Space")
    ann.reads("Get notified")
    ann.permit("denied").keys("Space")
    ann.reads("Your browser blocks")
    check("notifications-blocked")
    ann.keys("Escape")
    ann.find(".sidebar-footer:focus")


@pytest.mark.long
@pytest.mark.parametrize("keep", [False, True])
def test_a_visitor_who_signs_up_on_a_phone_can_turn_on_push(team, ann, keep):
    ann.look(360, 740)
    ann.go(f"{team.address}#{team.ask('POST', '/v1/signups', {})['url'].split('#')[1]}")
    ann.type("[name=login]", "carol")
    if keep:
        ann.click("[name=keep]")
    ann.type("[name=password]", "chalk and board\ue007")
    ann.ready().look(1440)
    ann.switch_on(PUSHES if keep else OFFER)
    if not keep:
        ann.type("dialog [name=password]", "chalk and board\ue007")
    ann.reads(PUSHES)
    assert ann.has_kept_cookie() and ann.is_subscribed() and ann.device.wait()


# --- the banner that offers notifications ---


def newcomer(window, team, device=ANDROID):
    """Returns a small browser without a decision. It waits for the server's features until the test calls expire()."""
    page = Browser(window, team, undecided=True).permit("prompt")
    for script in STUB_QUESTION, device, HOLD_TIMERS % 2500:
        page.prepare(script)
    page.look(360, 640)
    return page


def banner(page):
    """Returns its text without waiting for it, because it must be there as soon as the conversation is."""
    return page.ready().run("return document.querySelector('.notification-offer:not([hidden])')?.innerText ?? ''")


def change_user(page, login):
    open_account_menu(page)
    page.press("Sign out")
    return page.sign_in(login, keep=True)


def test_one_tap_on_the_banner_turns_push_on(window, team):
    ann = newcomer(window, team).visit("ann", "7b", keep=True)
    assert "Get notified" in banner(ann) and ann.run("return document.activeElement.matches('textarea') && !window.answer")
    accept(ann)
    ann.reads(PUSHES)
    assert not banner(ann) and ann.is_subscribed() and ann.device.wait()
    ann.reload()
    assert not banner(ann)


@pytest.mark.long
def test_not_now_is_remembered_for_one_user_and_a_sign_out_renews_an_accepted_offer(window, team):
    page = newcomer(window, team).visit("ann", "7b")
    page.press("Not now")
    assert not banner(page) and page.run("return document.activeElement.matches('.chat-header *')")
    page.reload()
    assert not banner(page)
    accept(change_user(page, "bob"))
    page.reads(PUSHES)
    assert not banner(change_user(page, "ann"))
    assert banner(change_user(page, "bob"))
    page.click(".chat-menu")
    page.press("Push notifications are off")
    page.press("Turn on push notifications")
    page.wait("document.querySelector('.notification-offer').hidden")


@pytest.mark.long
def test_the_banner_explains_a_missing_permission_and_asks_to_stay_signed_in(window, team):
    ann = newcomer(window, team).visit("ann", "7b")
    accept(ann, "prompt")
    ann.reads("The browser needs your permission.")
    ann.reload()
    accept(ann)
    ann.reads(OFFER)
    ann.press("Not now")
    ann.reads("This device cannot notify you without push.")
    ann.reload()
    assert not banner(ann)


@pytest.mark.long
@pytest.mark.parametrize("name, device, text", [("android", ANDROID, "Aktivieren"), ("iphone", IPHONE, "Zum Home-Bildschirm")],
                         ids=["android", "iphone"])
def test_the_banner_appears_only_where_it_can_work_and_covers_nothing(start, service, window, team, name, device, text):
    team.post("bob", "7b", "Die Probe fällt heute aus.")
    ann = newcomer(window, team, device)
    ann.prepare("if (origin !== 'null') localStorage.language = 'de'")
    assert text in banner(ann.visit("ann", "7b"))
    for width in 360, 1440:
        ann.look(width, 640, dark=width > 360)
        check_screen(ann, f"offer-{name}-{width}")
        assert ann.run("""const box = (selector) => document.querySelector(selector).getBoundingClientRect();
            return box('.notification-offer').bottom <= box('.timeline').top && box('.composer').bottom <= innerHeight""")
    team.address = team.address.replace("127.0.0.1", "plain.test")
    assert not banner(ann.visit("ann", "7b"))
    ann.team = new_team(start, service, push_origins="")
    assert not banner(ann.visit("ann", "7b"))


@pytest.mark.long
def test_a_computer_gets_the_offer_without_push_unless_it_blocks_notifications(start, service, window):
    ann = newcomer(window, new_team(start, service, push_origins=""), device="").permit("denied")
    assert not banner(ann.visit("ann", "7b"))
    ann.permit("prompt").reload()
    accept(ann)
    ann.reads("only while a tab is open")


@pytest.mark.long
def test_the_banner_does_not_appear_after_the_conversation(window, team):
    ann = newcomer(window, team).permit().visit("ann", "7b")
    ann.prepare(HOLD_FEATURES)
    ann.reload()
    ann.wait("held.size === 1 && !expire()")
    ann.ready().run("release()")
    ann.wait("document.querySelector('.sidebar-footer').textContent === 'Push notifications are off'")
    assert not banner(ann)
    ann.reload()
    ann.wait("held.size === 1 && performance.getEntriesByType('resource').some(({ name }) => name.includes('/v1/read'))")
    ann.run("release()")
    assert banner(ann)

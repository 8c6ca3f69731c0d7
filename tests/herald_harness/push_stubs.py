"""Scripts that let headless Chromium ask for notifications, and subscribe at a push service on loopback."""

# `calls` lists the new subscriptions, each as its server key in base64url, and their ends. localStorage has the current key.
STUB_SUBSCRIBE = """
    window.calls = [];
    if (window.PushManager) Object.assign(PushManager.prototype, {
        async getSubscription() {
            const device = %s, { subscribed } = localStorage;
            return !subscribed ? null : {
                endpoint: device.endpoint,
                options: { applicationServerKey: Uint8Array.fromBase64(subscribed, { alphabet: "base64url" }).buffer },
                toJSON: () => device,
                unsubscribe: async () => (calls.push("unsubscribe"), delete localStorage.subscribed),
            };
        },
        async subscribe({ applicationServerKey: key, userVisibleOnly }) {
            if (localStorage.subscribed) return this.getSubscription();
            await window.pushService?.();
            if (window.unreachable || !userVisibleOnly) throw new DOMException("push service error", "AbortError");
            calls.push((localStorage.subscribed = key.toBase64({ alphabet: "base64url", omitPadding: true })));
            return this.getSubscription();
        },
    });"""
# A headless browser shows no question. `asked` says whether it was requested during a click, and answer() closes it.
STUB_QUESTION = """if (window.Notification) Notification.requestPermission = () => {
    window.asked = window.event?.type === "click";
    return new Promise((resolve) => (window.answer = resolve));
};"""
ANDROID = "Object.defineProperty(navigator, 'userAgent', { value: 'Android' })"


def accept(page, answer="granted"):
    """Accepts the banner, and answers the browser's question."""
    page.click(".notification-offer .main")
    assert page.run("return window.asked")
    page.tell("Browser.setPermission", permission={"name": "notifications"}, setting=answer)
    page.wait("Notification.permission === a[0] && !answer()", answer.replace("prompt", "default"))

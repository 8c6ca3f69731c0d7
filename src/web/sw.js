// The service worker, which shows push notifications and replaces a lost subscription while the page is closed. It handles no
// requests.
//
// A worker covers only the addresses below its own folder, so the server offers this file beside the page, as /sw.js.

/** @typedef {{url: string, focus: () => Promise<unknown>, postMessage: (news: WorkerNews) => void}} OpenPage */
/** @typedef {Event & {waitUntil: (work: Promise<unknown>) => void, data: {json: () => any}, notification: Notification}} Job */

/**
 * The parts of the global scope that this file uses. The type checker knows only the scope of a window.
 * @type {{
 *   registration: ServiceWorkerRegistration,
 *   clients: {matchAll: (filter: object) => Promise<OpenPage[]>, openWindow: (url: string) => Promise<unknown>},
 *   skipWaiting: () => Promise<void>,
 *   addEventListener: (type: string, listener: (event: Job) => void) => void,
 * }}
 */
const worker = /** @type {any} */ (self);

const ICON = "web/icon-192.png";
// The user who has turned push on. chat_push.js puts the UUID into the worker's address.
const ACCOUNT = new URLSearchParams(location.search).get("_");
// The pause before each attempt to subscribe, and the limit for all attempts. Browsers stop a worker after about 30 seconds.
const RENEWAL_PAUSES_MS = [0, 2000, 8000];
const RENEWAL_MS = 25_000;

// Translates a text without a request. app.js has stored the translations, unless the page is English.
/** @param {string} english @returns {Promise<string>} */
async function t(english) {
  try {
    const stored = await caches.match("texts", { cacheName: worker.registration.scope });
    return new Map(await stored?.json()).get(english)?.[0] ?? english;
  } catch {
    return english;
  }
}

// Returns the tabs that show the web UI, with the most recently focused first. Other pages may share the origin.
async function openPages() {
  const windows = await worker.clients.matchAll({ type: "window", includeUncontrolled: true });
  return windows.filter(({ url }) => url.replace(/[?#].*/, "") === worker.registration.scope);
}

/** @param {Job} event @returns {{title?: string, body?: string, url?: string, tag?: string, id?: number}} */
function payloadOf(event) {
  try {
    return event.data.json() ?? {};
  } catch {
    return {};
  }
}

// Returns the notifications that a new notification replaces. iOS is reported to ignore tags, so the data counts too.
/** @param {string | undefined} tag @param {PushData} data */
async function predecessors(tag, { room, thread }) {
  const all = await worker.registration.getNotifications().catch(() => []);
  return all.filter((one) => (tag && one.tag === tag) || (room && one.data?.room === room && (one.data.thread ?? 0) === thread));
}

// Shows every push, even an unreadable one, because Safari revokes a subscription whose pushes show nothing.
/** @param {Job} event */
async function showPush(event) {
  const { title, body, url, tag, id = 0 } = payloadOf(event);
  // Only the fragment is used, because this device may reach the server under another address than the configured one.
  const hash = /#.*/.exec(url ?? "")?.[0] ?? "";
  const thread = Number(new URLSearchParams(tag).get("thread"));
  /** @type {PushData} */
  const data = { hash, room: /(room|with)=[^&]*/.exec(hash)?.[0] ?? "", thread, id };
  // The server can repeat a push, and an open page shows a message itself if the push is late.
  const shown = await predecessors(tag, data),
    earlier = shown.find((one) => id > 0 && one.data?.id >= id),
    content = earlier ?? { title, body, data };
  // A repeated push stays silent only if it replaces a notification that is still open.
  if (!earlier) for (const one of shown) one.close();
  await worker.registration.showNotification(content.title || (await t("New message")), {
    body: content.body,
    data: content.data,
    tag,
    icon: ICON,
    ...(tag && { renotify: !earlier }),
  });
  if (earlier) {
    // A device that ignores tags now shows the message twice.
    const copies = (await predecessors(tag, data)).filter((one) => one.data?.id === earlier.data.id);
    for (const one of copies.slice(1)) one.close();
  }
  for (const page of await openPages()) page.postMessage({ type: "shown", ...data });
}

/** @param {Notification} notification */
async function openRoom(notification) {
  notification.close();
  const [page] = await openPages();
  if (!page) return worker.clients.openWindow(worker.registration.scope + notification.data.hash);
  page.postMessage({ type: "clicked", ...notification.data });
  return page.focus();
}

// The server refuses the request if the cookie now belongs to another user. That user has not asked for notifications.
/** @param {string} account @param {string} method @param {unknown} [body] */
async function requestPush(account, method, body) {
  const headers = { "Herald-Account": account, "Content-Type": "application/json" },
    response = await fetch("v1/push", { method, headers, body: JSON.stringify(body) });
  if (!response.ok) throw response;
  return response;
}

/** @param {string} account */
async function subscribeAgain(account) {
  const { key } = await (await requestPush(account, "GET")).json(),
    subscription = await worker.registration.pushManager.subscribe({ userVisibleOnly: true, applicationServerKey: key }),
    { endpoint, keys } = subscription.toJSON();
  await requestPush(account, "PUT", { endpoint, keys });
}

/** @param {number} ms */
const sleep = (ms) => new Promise((resolve) => setTimeout(resolve, ms));

// Returns whether the server has the new subscription. The tabs take the same lock.
/** @param {string} account */
async function renewSubscription(account) {
  for (const ms of RENEWAL_PAUSES_MS) {
    await sleep(ms);
    try {
      await navigator.locks.request(`push ${worker.registration.scope}`, () => subscribeAgain(account));
      return true;
    } catch (why) {
      if (why instanceof Response && why.status < 500 && why.status !== 429) break;
    }
  }
  return false;
}

// Without a subscription, nothing starts the worker again, so a failure is its last chance to tell the user.
async function subscriptionChanged() {
  const renewal = ACCOUNT && renewSubscription(ACCOUNT);
  if (await Promise.race([renewal, sleep(RENEWAL_MS)])) return;
  /** @type {PushData} */
  const data = { hash: "#stream", room: "", id: 0 },
    options = { body: await t("Open the chat to turn them on again."), tag: "stopped", icon: ICON, data };
  // The user may have revoked the permission.
  await worker.registration.showNotification(await t("Notifications have stopped"), options).catch(() => {});
  for (const page of await openPages()) page.postMessage({ type: "stopped", ...data });
  if (await renewal) for (const one of await predecessors(options.tag, data)) one.close();
}

worker.addEventListener("install", () => worker.skipWaiting());
worker.addEventListener("push", (event) => event.waitUntil(showPush(event)));
worker.addEventListener("pushsubscriptionchange", (event) => event.waitUntil(subscriptionChanged()));
worker.addEventListener("notificationclick", (event) => event.waitUntil(openRoom(event.notification)));

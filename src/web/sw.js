// The service worker, which shows push notifications while the page is closed. It handles no requests and caches nothing.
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

// Shows every push, even an unreadable one, because Safari revokes a subscription whose pushes show nothing.
/** @param {Job} event */
async function showPush(event) {
  const { title, body, url, tag, id = 0 } = payloadOf(event);
  // Only the fragment is used, because this device may reach the server under another address than the configured one.
  const hash = /#.*/.exec(url ?? "")?.[0] ?? "";
  /** @type {PushData} */
  const data = { hash, room: /(room|with)=[^&]*/.exec(hash)?.[0] ?? "", id };
  // The server can repeat a push, and an open page shows a message itself if the push is late.
  const shown = tag && id ? await worker.registration.getNotifications({ tag }).catch(() => []) : [],
    earlier = shown.find((one) => one.data?.id >= id),
    content = earlier ?? { title, body, data };
  // A room's new notification replaces its previous one, which is silent without `renotify`.
  await worker.registration.showNotification(content.title || "New message", {
    body: content.body,
    data: content.data,
    tag,
    icon: "web/icon-192.png",
    ...(tag && { renotify: !earlier }),
  });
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

worker.addEventListener("install", () => worker.skipWaiting());
worker.addEventListener("push", (event) => event.waitUntil(showPush(event)));
worker.addEventListener("notificationclick", (event) => event.waitUntil(openRoom(event.notification)));

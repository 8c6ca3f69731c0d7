// Subscribes this browser to push notifications, and keeps the server's copy of the subscription current.
//
//   page ──subscribe──► push service ──endpoint──► page ──PUT /v1/push──► server ──push──► push service ──► sw.js
import { findWorker, permission, pushChoice } from "./chat_alerts.js";
import { toast } from "../dom.js";
import { Refused } from "../herald.js";

const NO_HTTPS = "Browsers allow notifications only over HTTPS. Ask an admin to set it up.";
const NOT_INSTALLED =
  "On an iPhone or iPad, only an installed page can notify you. Choose Share, then Add to Home Screen, and open the new icon.";
const DENIED = "Your browser blocks notifications from this site. Allow them in its site settings.";
const NOT_KEPT = "Push notifications need a lasting session. Sign out, and sign in again with “Keep me signed in”.";
const NO_SERVICE = "The browser could not register with its push service. Check the network and the browser's privacy settings.";

// The Content-Security-Policy allows only this one policy, and the policy allows only the address of the worker.
const WORKER_URL = new URL("sw.js", document.baseURI).href;
const policy = /** @type {any} */ (window).trustedTypes?.createPolicy("service-worker", { createScriptURL: () => WORKER_URL });

/** @type {PushSubscription | null} The subscription that this tab has obtained. */
let subscription = null;
/** @type {Promise<unknown>} */
let latestTask = Promise.resolve();

// Runs the tasks one after another, so that a slow subscription cannot outlast the sign-out that follows it.
/** @template T @param {() => Promise<T>} task */
function inTurn(task) {
  const result = latestTask.then(task);
  latestTask = result.catch(() => {});
  return result;
}

// Returns why this browser cannot show any notification, or an empty string.
export function notificationObstacle() {
  if (!isSecureContext) return NO_HTTPS;
  if (permission() === "denied") return DENIED;
  if (permission() !== "unavailable") return "";
  // Only Safari has this property.
  return /** @type {any} */ (navigator).standalone === false ? NOT_INSTALLED : "This browser does not offer notifications.";
}

// Returns why this browser cannot show notifications while the page is closed, or an empty string.
/** @param {SessionClient} herald */
export function pushObstacle(herald) {
  if (notificationObstacle()) return notificationObstacle();
  if (!("serviceWorker" in navigator && "PushManager" in window)) return "This browser does not offer push notifications.";
  return herald.kept ? "" : NOT_KEPT;
}

/** @param {string} key In base64url. */
const bytesOf = (key) => Uint8Array.from(atob(key.replace(/-/g, "+").replace(/_/g, "/")), (byte) => byte.charCodeAt(0));

// Returns once the worker is active. `navigator.serviceWorker.ready` could be the worker of another application on this origin.
async function startWorker() {
  const registration = await navigator.serviceWorker.register(policy?.createScriptURL("") ?? WORKER_URL);
  const worker = registration.installing ?? registration.waiting;
  while (worker && !registration.active && worker.state !== "redundant")
    await new Promise((resolve) => worker.addEventListener("statechange", resolve, { once: true }));
  return registration;
}

// A subscription is bound to the server's key, which changes if the server is set up again.
/** @param {Uint8Array} key */
async function subscribeBrowser(key) {
  const { pushManager } = await startWorker(),
    old = (await pushManager.getSubscription()) ?? subscription;
  if (old && `${new Uint8Array(old.options.applicationServerKey ?? [])}` !== `${key}`) await old.unsubscribe();
  return (subscription = await pushManager.subscribe({ userVisibleOnly: true, applicationServerKey: key }));
}

// Returns false if the browser's push service cannot be used, or if the user has signed out meanwhile. Throws the errors of
// requests to the server.
/** @param {SessionClient} herald */
async function subscribe(herald) {
  const user = herald.me?.uuid,
    { key } = await herald.attempt("GET", "/v1/push");
  const obtained = await subscribeBrowser(bytesOf(key)).catch(() => null);
  if (!obtained || user !== herald.me?.uuid) return false;
  const { endpoint, keys } = obtained.toJSON();
  await herald.attempt("PUT", "/v1/push", { endpoint, keys });
  return true;
}

// Removes the subscription, the notifications and the worker from the browser.
/** @param {SessionClient} herald */
async function unsubscribe(herald) {
  pushChoice(herald).set(null);
  const registration = await findWorker(herald),
    old = (await registration?.pushManager?.getSubscription()) ?? subscription;
  subscription = null;
  await old?.unsubscribe().catch(() => {});
  for (const notification of (await registration?.getNotifications()) ?? []) notification.close();
  await registration?.unregister();
}

/** @param {Error} why */
const explain = (why) => (why instanceof Refused ? `The server has refused this device: ${why.message}` : why.message);

// Turns push notifications on. Resolves to the reason why that failed, or to an empty string.
/** @param {SessionClient} herald */
export const turnPushOn = (herald) =>
  inTurn(async () => {
    const problem = pushObstacle(herald) || (await subscribe(herald).then((done) => (done ? "" : NO_SERVICE), explain));
    if (problem) await unsubscribe(herald);
    else pushChoice(herald).set(true);
    return problem;
  });

// If the request fails, the server learns from the push service that the subscription has ended.
/** @param {SessionClient} herald */
export const turnPushOff = (herald) =>
  inTurn(async () => {
    if (pushChoice(herald).get()) await herald.attempt("DELETE", "/v1/push").catch(() => {});
    await unsubscribe(herald);
  });

// Sends the subscription again, because it belongs to one session and the browser may have replaced it. Removes it instead if the
// user has signed out, or if it is another user's.
/** @param {SessionClient} herald */
export async function syncPush(herald) {
  const attempt = async () => {
    if (!pushChoice(herald).get()) return void (await unsubscribe(herald));
    // Users can also reset the permission, and a browser asks for it only after a click.
    const obstacle = pushObstacle(herald) || (permission() === "granted" ? "" : DENIED);
    // A push service that is unreachable now leaves the earlier subscription in force.
    if (!obstacle) await subscribe(herald);
    return obstacle;
  };
  // A node that has not been upgraded responds with 404.
  const problem = await herald.persist(() => inTurn(attempt)).catch((why) => why.status !== 404 && explain(why));
  if (!problem) return;
  await turnPushOff(herald);
  toast(`Push notifications were turned off on this device. ${problem}`);
}

// Draws attention to unread messages with the page's icon and with notifications. The page shows its own notifications while a
// tab is open. With push, the service worker shows them instead, and the page only steps in for a push that does not arrive.
import { messageExcerpt } from "./chat_format.js";
import { displayName } from "./chat_people.js";
import { threadKey } from "./chat_room.js";
import { countLabel } from "./chat_room_labels.js";
import { explainImport, fill, icon, inRow, isAppleApp, make, toast } from "../dom.js";
import { t } from "../language.js";
import { keptStorage } from "../session.js";

// The leading tab waits this long for any tab to report that it shows the message.
const SEEN_MS = 400;
// The server pushes a message after five seconds, unless it has been read.
const PUSH_MS = 15_000;
// The first conversation waits at most this long for the server to report whether it has push.
const FEATURES_MS = 2500;
const ICON_SIZE = 64;
const ICON = new URL("./icon.svg", import.meta.url).href;
const NOTIFICATION_ICON = new URL("./icon-192.png", import.meta.url).href;
let shownInIcon = "";

// Shows a count in the page's icon, and on the icon of the installed app.
/** @param {number} count @param {boolean} urgent */
export function showCountInIcon(count, urgent) {
  const label = count ? countLabel(count) : "",
    link = /** @type {HTMLLinkElement} */ (document.querySelector("link[rel=icon]"));
  if (`${label} ${urgent}` === shownInIcon) return;
  shownInIcon = `${label} ${urgent}`;
  /** @type {any} */ (navigator).setAppBadge?.(count).catch(() => {});
  const canvas = make("canvas", { width: ICON_SIZE, height: ICON_SIZE }),
    pen = label && canvas.getContext("2d"),
    middle = ICON_SIZE / 2;
  if (!pen) return void (link.href = ICON);
  pen.fillStyle = urgent ? "#c4261f" : "#1c5bb8";
  pen.arc(middle, middle, middle, 0, 2 * Math.PI);
  pen.fill();
  Object.assign(pen, {
    fillStyle: "#fff",
    font: `bold ${label.length > 1 ? 36 : 46}px sans-serif`,
    textAlign: "center",
    textBaseline: "middle",
  });
  pen.fillText(label, middle, middle + 3, ICON_SIZE - 8);
  link.href = canvas.toDataURL();
}

// Browsers offer notifications only on HTTPS and on localhost.
export const permission = () => (isSecureContext && "Notification" in window ? Notification.permission : "unavailable");
export const isEnabled = () => permission() === "granted" && localStorage.getItem("notifications") !== "off";

// Browsers on phones and tablets show notifications only through push.
export const needsPush = () => isAppleApp() || /Android/.test(navigator.userAgent);
export const hasPushApi = () => "serviceWorker" in navigator && "PushManager" in window;

// Only Safari has the property `standalone`.
export const needsInstalling = () =>
  isSecureContext && permission() === "unavailable" && /** @type {any} */ (navigator).standalone === false;
export const NOT_INSTALLED = t(
  "On an iPhone or iPad, only an installed page can notify you. Choose Share, then Add to Home Screen, and open the new icon.",
);

export const PUSH_LOST = "lost";

// Whether the user has turned on push notifications in this browser. The value is true, or PUSH_LOST until a lost subscription has
// been replaced. Signing out erases the choice.
/** @param {SessionClient} herald */
export const pushChoice = (herald) => keptStorage(herald, "push");
/** @param {SessionClient} herald */
export const pushWorks = (herald) => pushChoice(herald).get() === true;

// Returns the registration of sw.js, if there is one. Another application on this origin may have a worker with a wider scope.
/** @param {Herald} herald */
export async function findWorker({ address }) {
  const registration = await navigator.serviceWorker?.getRegistration().catch(() => {});
  return registration && registration.scope === `${address}/` ? registration : undefined;
}

export const loadNotificationDialogs = () => import("./chat_notifications.js").catch(explainImport);

export class Notifier {
  /** @type {Map<string, ReturnType<typeof setTimeout>>} The notifications that are about to be shown, by message key. */
  #due = new Map();
  /** @type {Map<string, {notification: Notification, room: Room, message: ChatMessage}>} By the key of the room or thread. */
  #shown = new Map();
  /** @type {Map<string, number>} The newest message that a push has shown, by the same key. */
  #pushed = new Map();
  #readMarkers = "";
  /** @type {Me | null | undefined} The session for which push was last brought up to date. */
  #session;
  #state;
  #changed;
  button = make("button", { className: "bare sidebar-footer", onclick: () => this.#openDialog() });

  /** @param {ChatState} state @param {() => void} changed @param {AbortSignal} signal Aborts when the chat is closed. */
  constructor(state, changed, signal) {
    this.#changed = changed;
    this.#state = state;
    this.button.hidden = !state.herald.me;
    this.#drawButton();
    navigator.serviceWorker?.addEventListener("message", ({ data }) => this.#workerReported(data), { signal });
    state.herald.on("change", () => this.#followSession(), signal);
    // An installed app can run for weeks without a new start.
    state.herald.on("wake", () => this.#checkPush(), signal);
    addEventListener("storage", () => this.#drawButton(), { signal });
    this.#followSession();
  }

  // A subscription belongs to a session, so it needs attention at the start, at each new sign-in and at the sign-out.
  async #followSession() {
    const { herald } = this.#state;
    if (this.#session === herald.me) return;
    this.#session = herald.me;
    if (pushChoice(herald).get() || (await findWorker(herald))) this.#syncPush();
  }

  #checkPush() {
    const { herald } = this.#state;
    if (herald.state === "active" && pushChoice(herald).get()) this.#syncPush();
  }

  #syncPush() {
    const { herald } = this.#state;
    herald
      .load(() => import("./chat_push.js"))
      .then(({ syncPush }) => syncPush(herald, () => this.#drawButton()))
      .catch(() => {});
  }

  /** @param {WorkerNews} news */
  #workerReported({ type, room, thread = 0, id }) {
    if (type === "stopped" && pushWorks(this.#state.herald)) pushChoice(this.#state.herald).set(PUSH_LOST);
    if (type === "stopped") this.#checkPush();
    if (type !== "shown") return;
    const tag = threadKey(room, thread);
    this.#pushed.set(tag, Math.max(id, this.#pushed.get(tag) ?? 0));
    this.#closeRead();
  }

  // Returns whether a stored message has been read, or has been shown by a push.
  /** @param {Room} room @param {ChatMessage} message */
  #isCovered(room, message) {
    const thread = this.#threadOf(message);
    return (
      message.id > 0 && message.id <= Math.max(this.#marker(room.key, thread), this.#pushed.get(threadKey(room.key, thread)) ?? 0)
    );
  }

  /** @param {ChatMessage} message */
  #threadOf(message) {
    return this.#state.inTimeline(message) ? 0 : message.thread;
  }

  /** @param {string} room */
  #marker(room, thread = 0) {
    return (thread ? this.#state.threads.find(thread) : this.#state.rooms.get(room))?.read ?? 0;
  }

  /**
   * Notifies the user of a message. Every tab calls this, and only the leading tab shows the notification.
   * A tab in which the user sees the message withdraws the notification before it is due.
   * @param {Room} room @param {ChatMessage} message
   */
  notify(room, message) {
    const state = this.#state;
    if (!state.connection.leads || !isEnabled()) return;
    state.people.authorOf(message); // This looks up an unknown author's name meanwhile.
    const wasPaused = state.statuses.isPaused();
    this.#due.set(
      message.key,
      setTimeout(() => this.#show(room, message, wasPaused), message.id && pushWorks(state.herald) ? PUSH_MS : SEEN_MS),
    );
  }

  // Withdraws the notification of a message that was seen or deleted.
  /** @param {string} key */
  withdraw(key) {
    clearTimeout(this.#due.get(key));
    this.#due.delete(key);
    this.#closeIf((_, message) => message.key === key);
    this.#closePushedIf(({ id }) => key === `log.rooms/${id}`);
  }

  render() {
    this.#closeRead();
    this.#drawButton();
  }

  // Closes the notifications of messages that the user has read on any device.
  #closeRead() {
    const { rooms, threads } = this.#state,
      markers = [...rooms.values(), ...threads.followed].map(({ read }) => read).join();
    this.#closeIf((room, message) => this.#isCovered(room, message));
    if (markers !== this.#readMarkers) this.#closePushedIf(({ room, thread, id }) => id > 0 && id <= this.#marker(room, thread));
    this.#readMarkers = markers;
  }

  close() {
    for (const timer of this.#due.values()) clearTimeout(timer);
    this.#due.clear();
    this.#closeIf(() => true);
    this.#closePushedIf(() => true);
  }

  // Returns the worker's registration while push is on.
  async #pushWorker() {
    const { herald } = this.#state;
    return pushChoice(herald).get() ? findWorker(herald) : undefined;
  }

  /** @param {(data: PushData) => boolean} test */
  async #closePushedIf(test) {
    const registration = await this.#pushWorker();
    for (const one of (await registration?.getNotifications()) ?? []) if (one.data && test(one.data)) one.close();
  }

  /** @param {(room: Room, message: ChatMessage) => boolean} test */
  #closeIf(test) {
    for (const [tag, { notification, room, message }] of this.#shown) {
      if (!test(room, message)) continue;
      notification.close();
      this.#shown.delete(tag);
    }
  }

  /** @param {Room} room @param {ChatMessage} message @param {Promise<boolean>} wasPaused At the arrival of the message. */
  async #show(room, message, wasPaused) {
    const { people, statuses } = this.#state,
      { id, key } = message,
      thread = this.#threadOf(message),
      tag = threadKey(room.key, thread);
    const [isBlocked, registration] = await Promise.all([this.#state.blocks.has(message.author), this.#pushWorker()]);
    const isPaused = (await wasPaused) || (await statuses.isPaused());
    // The notification may have been withdrawn meanwhile.
    if (!this.#due.delete(key) || isBlocked || isPaused || this.#isCovered(room, message)) return;
    const author = displayName(people.authorOf(message)),
      names = room.info?.participants
        ?.filter(({ uuid }) => uuid !== message.author)
        .map(displayName)
        .join(", "),
      title = room.isDirect
        ? author
        : names
          ? t("{author} to {names} and you", { author, names })
          : t("{author} in {room}", { author, room: room.title });
    const hash = id ? `${room.href}&message=${id}` : room.href,
      options = { body: messageExcerpt(message, people), icon: NOTIFICATION_ICON };
    // A room or thread has one notification at a time.
    this.#shown.get(tag)?.notification.close();
    if (id && registration) {
      // The notification has the tag and the data of a push, so that the worker replaces it silently if the push still arrives.
      const asPush = { ...options, tag, data: { hash, room: room.key, thread, id }, renotify: true };
      await this.#closePushedIf((data) => threadKey(data.room, data.thread ?? 0) === tag);
      await registration.showNotification(title, asPush).catch(() => {});
      // The push may be missing because the subscription is lost.
      return this.#checkPush();
    }
    try {
      const notification = new Notification(title, { ...options, tag: key });
      notification.onclick = () => {
        window.focus();
        location.hash = hash;
        notification.close();
      };
      this.#shown.set(tag, { notification, room, message });
    } catch {
      // Browsers on phones show notifications only from a service worker.
    }
  }

  #openDialog() {
    loadNotificationDialogs().then(
      ({ chooseForDevice }) => chooseForDevice(this.#state, () => (this.#drawButton(), this.#changed())),
      (why) => toast(why.message),
    );
  }

  // The label says "on" only if this device can notify.
  #label() {
    const { herald, features, hasLoadedFeatures } = this.#state;
    if (!isEnabled()) return t("Turn on notifications");
    if (this.#state.statuses.own.paused_until) return t("Notifications are paused");
    if (pushChoice(herald).get()) return pushWorks(herald) ? t("Notifications are on") : t("Push is not working");
    if (features.has("push")) return t("Push notifications are off");
    if (!hasLoadedFeatures) return t("Notifications");
    return needsPush() ? t("Notifications are unavailable") : t("Notifications are on");
  }

  #drawButton() {
    const label = this.#label();
    if (this.button.textContent !== label) fill(this.button, icon("bell"), label);
  }
}

// The banner that offers notifications to a user who has not decided about them on this device. It appears together with the
// first conversation or not at all, because it would otherwise move the messages under the user's finger.
export class NotificationOffer {
  #isSettled = false;
  #isOverdue = false;
  // Unlike keptStorage(), this key survives signing out.
  #key;
  #state;
  #changed;
  #moveFocus;
  element = make("section", { className: "chat-notice notification-offer", hidden: true, "aria-label": t("Notifications") });

  /** @param {ChatState} state @param {() => void} changed @param {() => void} moveFocus Takes the focus from the banner. */
  constructor(state, changed, moveFocus) {
    this.#key = `notification offer ${state.herald.address} ${state.herald.me?.uuid}`;
    this.#state = state;
    this.#changed = changed;
    this.#moveFocus = moveFocus;
    if (this.isWaiting) setTimeout(() => ((this.#isOverdue = true), changed()), FEATURES_MS);
  }

  // Whether the chat must not be drawn yet, because the offer depends on the server's features.
  get isWaiting() {
    return !this.#isSettled && !this.#isOverdue && !this.#state.hasLoadedFeatures && this.#isDue(true) !== this.#isDue(false);
  }

  /** @param {boolean} serverPushes */
  #isDue(serverPushes) {
    const { herald, use } = this.#state,
      isDecided = localStorage.getItem(this.#key) || localStorage.getItem("notifications") === "off" || pushChoice(herald).get(),
      canPush = serverPushes && hasPushApi();
    if (!herald.me || use === "off" || isDecided) return false;
    if (needsInstalling()) return serverPushes;
    // The permission outlasts a sign-out, but push does not.
    if (permission() === "granted") return canPush;
    return permission() === "default" && (canPush || !needsPush());
  }

  render() {
    if (this.#isSettled && this.element.hidden) return;
    if (!this.#isDue(this.#state.features.has("push"))) this.#hide();
    else if (!this.#isSettled) this.#show();
    this.#isSettled = true;
  }

  #show() {
    this.element.hidden = false;
    fill(
      this.element,
      make("p", {}, needsInstalling() ? NOT_INSTALLED : t("Get notified of new messages on this device.")),
      inRow(
        !needsInstalling() && make("button", { className: "main", onclick: () => this.#accept() }, t("Turn on")),
        make("button", { onclick: () => this.#decline() }, t("Not now")),
      ),
    );
  }

  #hide() {
    if (this.element.contains(document.activeElement)) this.#moveFocus();
    this.element.hidden = true;
    fill(this.element);
  }

  #decline() {
    this.#hide();
    localStorage.setItem(this.#key, "declined");
  }

  // Safari asks for the permission only during a tap, so the question does not wait for the script.
  #accept() {
    this.#hide();
    Promise.all([loadNotificationDialogs(), Notification.requestPermission()])
      .then(([{ acceptOffer }]) => acceptOffer(this.#state, this.#changed))
      .then((hasDeclined) => hasDeclined && this.#decline())
      .catch((why) => toast(why.message));
  }
}

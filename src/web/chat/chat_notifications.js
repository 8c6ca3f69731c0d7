// The dialogs in which users choose their notifications for this device.
import { reauthenticationForm } from "../account/signin.js";
import { isEnabled, needsPush, permission, PUSH_LOST, pushChoice, pushWorks } from "./chat_alerts.js";
import { notificationObstacle, pushObstacle, turnPushOff, turnPushOn } from "./chat_push.js";
import { box, closer, inRow, make, toast } from "../dom.js";
import { t } from "../language.js";

const TEST_SENT = t("The test was sent. If it does not appear, check the notification settings of your device.");
const LOST = t("This device has lost its registration with the push service, and could not renew it yet.");
const NO_PUSH = t("This device needs push notifications, which are turned off on this server. Ask an admin to turn them on.");

// Offers to replace the session with a kept session, which push needs. Resolves to whether the session is kept afterwards.
/** @param {SessionClient} herald @returns {Promise<boolean>} */
export function offerToKeep(herald) {
  const closed = new AbortController(),
    close = () => dialog.close();
  const dialog = box(
    t("Stay signed in?"),
    make("p", {}, t("To notify you while the page is closed, this device must stay signed in.")),
    make(
      "p",
      {},
      make("b", {}, t("On a shared computer, choose “Not now”.")),
      " ",
      t("Until you sign out, anyone who uses this browser can read your messages and act as you."),
    ),
    reauthenticationForm({ herald, about: herald.about }, true, close, closer(t("Not now"))),
  );
  // A connected user signs in on the provider's page. Afterwards the chat finds this choice, and subscribes.
  if (herald.me?.connected) addEventListener("pagehide", () => pushChoice(herald).set(PUSH_LOST), { signal: closed.signal });
  // The user can also sign in elsewhere meanwhile, such as in another tab.
  herald.on("change", () => herald.kept && close(), closed.signal);
  return new Promise((done) => dialog.addEventListener("close", () => (closed.abort(), done(herald.kept))));
}

// This function and the next resolve to a problem, or to an empty string.
/** @param {SessionClient} herald */
const keepAndPush = async (herald) => pushObstacle() || (herald.kept || (await offerToKeep(herald)) ? turnPushOn(herald) : "");

// Turns notifications on after the browser has asked for the permission.
/** @param {ChatState} state */
async function turnOn({ herald, features, hasLoadedFeatures }) {
  localStorage.setItem("notifications", "on");
  if (!isEnabled()) return notificationObstacle() || t("The browser needs your permission. Try again, and choose Allow.");
  return (hasLoadedFeatures ? features.has("push") : await herald.supports("push")) ? keepAndPush(herald) : "";
}

/** @param {boolean} pushes */
function summary(pushes) {
  if (pushes) return t("This device notifies you even while the page is closed.");
  if (!isEnabled()) return t("Get notified of new messages on this device.");
  return needsPush() ? t("This device cannot notify you without push.") : t("This device notifies you only while a tab is open.");
}

class DeviceDialog {
  #busy = false;
  #state;
  #changed;
  #switch = make("input", { type: "checkbox", role: "switch", onchange: () => this.#run(() => this.#toggle()) });
  #status = make("p", { className: "soft", role: "status" });
  #problem = make("p", { className: "wrong", role: "alert" });
  #retry = make("button", { onclick: () => this.#run(() => keepAndPush(this.#state.herald)) }, t("Turn on push notifications"));
  #test = make("button", { onclick: () => this.#run(() => this.#sendTest(), TEST_SENT) }, t("Send a test notification"));

  /** @param {ChatState} state @param {() => void} changed */
  constructor(state, changed, problem = "") {
    this.#state = state;
    this.#changed = changed;
    this.#draw(problem);
    box(
      t("Notifications"),
      make("label", "tick", this.#switch, t("Notifications on this device")),
      this.#status,
      this.#problem,
      inRow(this.#retry, this.#test, closer(t("Close"))),
    );
  }

  // The controls are not disabled meanwhile, because they would lose the focus.
  /** @param {() => Promise<string>} task Resolves to a problem, or to an empty string. @param {string} [success] */
  async #run(task, success) {
    if (this.#busy) return;
    this.#busy = true;
    this.#problem.textContent = "";
    this.#status.textContent = t("Please wait…");
    const problem = await task().catch((why) => why.message);
    this.#busy = false;
    this.#draw(problem);
    if (success && !problem) this.#status.textContent = success;
    this.#changed();
  }

  async #toggle() {
    if (this.#switch.checked) {
      if (permission() === "default") await Notification.requestPermission();
      return turnOn(this.#state);
    }
    localStorage.setItem("notifications", "off");
    await turnPushOff(this.#state.herald);
    return "";
  }

  // If the test reveals a lost subscription, it replaces the subscription and tries once more.
  /** @returns {Promise<string>} */
  async #sendTest(mayRepair = true) {
    const { herald } = this.#state,
      { status, error } = await herald
        .request("POST", "/v1/push/test")
        .catch((why) => (mayRepair && why.code === "subscription_absent" ? why : Promise.reject(why)));
    if (mayRepair && [404, 410].includes(status)) return (await turnPushOn(herald, true)) || this.#sendTest(false);
    if (error) return t("The server could not deliver the test: {reason}", { reason: error });
    if (status >= 300) return t("The server could not deliver the test: the push service responded with {status}", { status });
    return "";
  }

  /** @param {string} problem */
  #draw(problem) {
    const { herald, features } = this.#state,
      on = isEnabled(),
      offersPush = on && features.has("push"),
      pushes = offersPush && pushWorks(herald),
      isLost = offersPush && !pushes && pushChoice(herald).get();
    const obstacle = offersPush ? pushObstacle() : notificationObstacle() || (on && needsPush() ? NO_PUSH : ""),
      focused = /** @type {HTMLElement | null} */ (document.activeElement);
    this.#switch.checked = on;
    this.#status.textContent = summary(pushes);
    this.#problem.textContent = problem || obstacle || (isLost ? LOST : "");
    this.#test.hidden = !pushes;
    this.#retry.hidden = !offersPush || pushes || obstacle !== "";
    if (focused?.hidden) this.#switch.focus();
  }
}

/** @param {ChatState} state @param {() => void} changed Called when the choice may have changed. */
export const chooseForDevice = (state, changed) => new DeviceDialog(state, changed);

// Does what the switch does, and opens its dialog only for a problem. Resolves to whether the user has settled for less than push.
/** @param {ChatState} state @param {() => void} changed */
export async function acceptOffer(state, changed) {
  const problem = await turnOn(state),
    pushes = pushWorks(state.herald);
  if (problem) new DeviceDialog(state, changed, problem);
  else toast(summary(pushes));
  changed();
  return !problem && !pushes;
}

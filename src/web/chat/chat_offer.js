// The banner that offers notifications to a user who has not decided about them on this device. It appears together with the
// first conversation or not at all, because it would otherwise move the messages under the user's finger.
import {
  hasPushApi,
  loadNotificationDialogs,
  needsInstalling,
  needsPush,
  NOT_INSTALLED,
  permission,
  pushChoice,
} from "./chat_alerts.js";
import { fill, inRow, make, toast } from "../dom.js";
import { t } from "../language.js";

// The first conversation waits at most this long for the server to report whether it has push.
const FEATURES_MS = 2500;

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
    return !this.#isSettled && !this.#isOverdue && this.#state.features.size === 0 && this.#isDue(true) !== this.#isDue(false);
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

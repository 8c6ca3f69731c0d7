// The line above the composer that shows the state of the user's message while the end of the room is not on the screen.
import { failureText } from "./chat_message.js";
import { fill, make, name } from "../dom.js";
import { t } from "../language.js";

export class Receipt {
  /** @type {PendingMessage | undefined} */
  #tracked;
  #isDelivered = false;
  #look = "";
  #show;
  element = make("div", { className: "receipt", role: "status" });

  /** @param {() => void} show Scrolls to the message. */
  constructor(show) {
    this.#show = make("button", { className: "link", onclick: show }, t("Show"));
  }

  /** @param {PendingMessage} [pending] Without it, the line reports only failures. */
  track(pending) {
    [this.#tracked, this.#isDelivered] = [pending, false];
  }

  // The subscription can deliver a message before its request has a response.
  /** @param {ChatMessage} message One of the user's messages. */
  delivered({ activity }) {
    this.#isDelivered ||= activity.id === this.#tracked?.activity.id;
  }

  /** @param {PendingMessage[]} outbox The room's undelivered messages. */
  render(outbox) {
    // A retry and a completed upload replace the entry.
    this.#tracked = outbox.find(({ activity }) => activity.id === this.#tracked?.activity.id) ?? this.#tracked;
    const failed = outbox.find(({ state }) => state === "failed"),
      queued = this.#tracked && outbox.find(({ state }) => state === "queued"),
      sent = this.#isDelivered || this.#tracked?.state === "sent" ? this.#tracked : undefined,
      shown = failed ?? queued ?? sent;
    let label = queued ? t("Sending…") : t("Sent");
    if (failed) label = failureText(failed);
    const look = shown ? `${shown.activity.id} ${label}` : "";
    if (look === this.#look) return;
    this.#look = look;
    if (!shown) return fill(this.element);
    fill(
      this.element,
      make("b", failed ? "wrong" : "", label),
      make("span", "grow cut-short soft", name(shown.activity.object.content)),
      this.#show,
    );
  }
}

// The user's small changes that the server does not have yet, such as a saved message, an unread mark or a reaction. Like messages,
// they wait for the server, are sent in their order, and survive a reload. The model shows their values over the server's.
//
// In a kept session, all tabs share one list, and any tab sends it at a recovery. Each request must therefore be safe to repeat.
import { toast } from "../dom.js";
import { t } from "../language.js";
import { lastingStorage } from "../session.js";

/**
 * @typedef {object} Change
 * @property {number} token
 * @property {string} subject Names the changed thing, such as "saved 17". A later change of that thing replaces this change.
 * @property {any} value What the page shows meanwhile. With null, the user loses too little to be told of a refusal, or to be
 * warned before leaving.
 * @property {[method: string, path: string, body?: unknown]} request
 */

export class Changes {
  /** @type {Change[]} Oldest first. */
  waiting = [];
  /** @type {Map<string, (isStored: boolean) => void>} By subject. */
  #listeners = new Map();
  #isSending = false;
  #storage;
  #state;
  #changed;

  /** @param {ChatState} state @param {() => void} changed @param {AbortSignal} closed */
  constructor(state, changed, closed) {
    this.#state = state;
    this.#changed = changed;
    this.#storage = lastingStorage(state.herald, "changes");
    this.#read();
    addEventListener("storage", ({ key }) => key?.endsWith(" changes") && this.#read(), { signal: closed });
    state.herald.on("recover", (gap) => (gap && state.herald.kept && this.#read(), this.#sendAll()), closed);
    state.herald.on("change", () => state.herald.offline && this.#sendAll(), closed);
  }

  // Returns the value of a waiting change, or undefined.
  /** @param {string} subject */
  valueFor(subject) {
    return this.waiting.find((change) => change.subject === subject)?.value;
  }

  /**
   * @param {string} subject @param {unknown} value @param {Change["request"]} request
   * @param {(isStored: boolean) => void} [ended] It is not called after a reload, or if the change is replaced or sent by another tab.
   */
  send(subject, value, request, ended = () => {}) {
    if (this.#state.closed.aborted) return;
    this.#listeners.set(subject, ended);
    this.#write([
      ...this.waiting.filter((other) => other.subject !== subject),
      { token: Math.random(), subject, value, request },
    ]);
    this.#sendAll();
  }

  #read() {
    this.waiting = this.#storage.get() ?? [];
    this.#state.herald.hasUnsentChanges &&= this.waiting.length > 0;
    this.#changed();
  }

  /** @param {Change[]} changes */
  #write(changes) {
    this.waiting = changes;
    this.#storage.set(changes.length > 0 ? changes : null);
    this.#state.herald.hasUnsentChanges &&= changes.length > 0;
    this.#changed();
  }

  // The first request waits for the subscription, whose event then replaces the waiting value.
  async #sendAll() {
    const { herald } = this.#state;
    if (this.#isSending || !(herald.hasSubscribed || herald.offline)) return;
    this.#isSending = true;
    while (this.waiting.length > 0) await this.#state.persist(() => this.#sendFirst());
    this.#isSending = false;
  }

  async #sendFirst() {
    const { herald, account, closed } = this.#state,
      [change] = this.waiting;
    if (!change) return;
    const [method, path, body] = change.request;
    /** @type {Refused | null} */
    const refusal = await herald.attempt(method, path, body, account).then(
      () => null,
      (why) => {
        if (closed.aborted || herald.isFinal(why)) return why;
        herald.hasUnsentChanges = this.waiting.some(({ value }) => value !== null);
        throw why;
      },
    );
    if (closed.aborted || !this.waiting.some(({ token }) => token === change.token)) return;
    this.#write(this.waiting.filter(({ token }) => token !== change.token));
    if (refusal && change.value !== null) toast(t("Not saved: {reason}", { reason: refusal.message }));
    if (refusal) this.#state.refresh();
    this.#listeners.get(change.subject)?.(!refusal);
    this.#listeners.delete(change.subject);
  }
}

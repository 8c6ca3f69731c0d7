// The user's small changes that the server does not have yet, such as a saved message, an unread mark or a reaction. Like messages,
// they wait for the server and survive a reload. The model shows their values over the server's.
//
// In a kept session, all tabs share one list, and any tab sends it at a recovery. Only one request runs at a time, because a late
// request would bring back what the user has undone. Web Locks need HTTPS, so without them only the leading tab sends.
import { toast } from "../dom.js";
import { t } from "../language.js";
import { lastingStorage } from "../session.js";

// An older change is dropped, because it could override what the user has since done on another device.
const AGE_MAX_MS = 15 * 60_000;

/**
 * @typedef {object} Change
 * @property {number} token
 * @property {number} at When the user made it.
 * @property {string} subject Names the changed thing, such as "saved 17". A later change of that thing replaces this change.
 * @property {any} value What the page shows meanwhile.
 * @property {[method: string, path: string, body?: unknown]} request It must be safe to repeat.
 */

// A read marker only moves forward, so it needs no age limit. Its loss is too small for a report or a warning before leaving.
/** @param {Change} change */
const isMarker = ({ subject }) => subject.startsWith("read ");

/** @param {Change} change */
const isExpired = (change) => !isMarker(change) && Date.now() - change.at > AGE_MAX_MS;

export class Changes {
  /** @type {Change[]} Oldest first. */
  waiting = [];
  /** @type {Map<string, (isStored: boolean) => void>} By subject. */
  #listeners = new Map();
  // The stored list as this tab last saw it. It differs from `waiting` if the storage is full.
  #stored = "";
  #isSending = false;
  #storage;
  #state;
  #changed;

  /** @param {ChatState} state @param {() => void} changed */
  constructor(state, changed) {
    const { herald, closed } = state,
      sendAll = () => this.#sendAll();
    this.#state = state;
    this.#changed = changed;
    this.#storage = lastingStorage(herald, "changes");
    this.#read();
    addEventListener("storage", ({ key }) => key?.endsWith(" changes") && (navigator.locks ? this.#read() : sendAll()), {
      signal: closed,
    });
    herald.on("recover", sendAll, closed);
    herald.on("wake", sendAll, closed);
    herald.on("change", () => herald.offline && sendAll(), closed);
  }

  // Returns the value of a waiting change, or undefined.
  /** @param {string} subject */
  valueFor(subject) {
    return this.waiting.find((change) => change.subject === subject)?.value;
  }

  /**
   * @param {string} subject @param {unknown} value @param {Change["request"]} request
   * @param {(isStored: boolean) => void} [ended] It gets false also if another tab has ended the change. It is not called after a
   * reload, or if this tab replaces the change.
   */
  send(subject, value, request, ended = () => {}) {
    if (this.#state.closed.aborted) return;
    this.#read();
    this.#listeners.set(subject, ended);
    this.#write([
      ...this.waiting.filter((other) => other.subject !== subject),
      { token: Math.random(), at: Date.now(), subject, value, request },
    ]);
    this.#sendAll();
  }

  #read() {
    const changes = this.#storage.get(),
      before = this.#stored;
    if ((this.#stored = JSON.stringify(changes)) !== before) this.#show(changes ?? []);
  }

  /** @param {Change[]} changes @param {boolean} [isStored] The outcome of the changes that have left the list. */
  #write(changes, isStored) {
    this.#storage.set(changes.length > 0 ? changes : null);
    this.#stored = JSON.stringify(this.#storage.get());
    this.#show(changes, isStored);
  }

  /** @param {Change[]} changes */
  #show(changes, isStored = false) {
    this.waiting = changes;
    this.#state.herald.hasUnsentChanges &&= !changes.every(isMarker);
    for (const [subject, ended] of this.#listeners)
      if (this.valueFor(subject) === undefined && this.#listeners.delete(subject)) ended(isStored);
    this.#changed();
  }

  #warnBeforeLeaving() {
    this.#state.herald.hasUnsentChanges = !this.waiting.every(isMarker);
  }

  // The first request waits for the subscription, whose event then replaces the waiting value.
  async #sendAll() {
    const state = this.#state,
      { herald } = state,
      maySend = () => navigator.locks || !herald.kept || state.connection.leads;
    this.#read();
    // The user would miss the report in a hidden tab.
    if (!document.hidden && this.waiting.some(isExpired)) {
      this.#write(this.waiting.filter((change) => !isExpired(change)));
      toast(t("Not saved: a pin, reaction, favourite, saved message or unread mark could not be sent in time."));
      state.refresh();
    }
    if (!maySend()) this.#warnBeforeLeaving();
    if (this.#isSending || !(herald.hasSubscribed || herald.offline)) return;
    this.#isSending = true;
    while (maySend() && !this.waiting.every(isExpired)) await state.persist(async () => maySend() && this.#sendEach());
    this.#isSending = false;
  }

  // A change that fails does not hold up the others, unless the server is unreachable or asks for a pause.
  async #sendEach() {
    const { herald } = this.#state;
    let failure;
    for (const { token } of this.waiting) {
      const send = () => this.#sendOne(token);
      try {
        await ((herald.kept && navigator.locks?.request(`changes ${herald.address}`, send)) || send());
      } catch (/** @type {any} */ why) {
        failure = why;
        if (why.wait || herald.offline) break;
      }
    }
    if (failure) throw failure;
  }

  /** @param {number} token */
  async #sendOne(token) {
    const { herald, account, closed } = this.#state,
      find = () => !closed.aborted && (this.#read(), this.waiting.find((one) => one.token === token)),
      change = find();
    if (!change || isExpired(change)) return;
    const [method, path, body] = change.request;
    /** @type {Refused | null} */
    const refusal = await herald.attempt(method, path, body, account).then(
      () => null,
      (why) => {
        if (closed.aborted || herald.isFinal(why)) return why;
        this.#warnBeforeLeaving();
        throw why;
      },
    );
    if (!find()) return;
    this.#write(
      this.waiting.filter((one) => one.token !== token),
      !refusal,
    );
    if (refusal && !isMarker(change)) toast(t("Not saved: {reason}", { reason: refusal.message }));
    if (refusal) this.#state.refresh();
  }
}

// The marks on stored messages: their reactions, their pin and their files. They are kept apart from the messages, because they
// change on their own and come from two sources. A page of history may be older than an `updated` event that arrived before it,
// so a recent event wins. An old event does not, because deleting an account changes some messages without an event.
import { pause } from "../dom.js";

// Beyond this number of messages, the marks that were used least recently are forgotten.
const MESSAGES_MAX = 5000;
// An event also wins over history that is requested this long after it, because the responding node may lag.
const LAG_MS = 10_000;
// For this long after a click was saved, an event may still lack it. The server sends one event a second for a message.
const SAVED_MS = 2000;

/**
 * @typedef {object} Entry
 * @property {Reaction[]} reactions
 * @property {boolean} pinned
 * @property {StoredFile[]} files
 * @property {number} trustedUntil History that was requested before this time does not replace the entry.
 * @property {Set<string>} own The emoji with which the user is known to have reacted.
 */

export class Marks {
  /** @type {Map<number, Entry>} By message ID, with the most recently used last. */
  #entries = new Map();
  /** @type {Set<MarkClick>} The user's clicks that were stored a moment ago, oldest first. */
  #clicks = new Set();
  // This number increases whenever the pinned messages of any room may have changed.
  pinVersion = 0;
  #me;
  #changes;
  #changed;

  /** @param {string} me The user's UUID. @param {ChatState["changes"]} changes @param {() => void} changed */
  constructor(me, changes, changed) {
    this.#changes = changes;
    this.#changed = changed;
    this.#me = me;
  }

  /** @param {number} id */
  #use(id, entry = this.#entries.get(id)) {
    this.#entries.delete(id);
    if (entry) this.#entries.set(id, entry);
    if (this.#entries.size > MESSAGES_MAX) this.#entries.delete(this.#entries.keys().next().value ?? 0);
    return entry;
  }

  // Returns the user's recent and waiting clicks, which are shown over the entry.
  /** @param {number} id @returns {MarkClick[]} */
  #clicksOn(id) {
    const waiting = this.#changes.waiting.flatMap(({ subject, value }) => (subject.startsWith("click ") ? value : []));
    return [...this.#clicks, ...waiting].filter((click) => click.id === id);
  }

  /** @param {number} id */
  isPinned(id) {
    const clicks = this.#clicksOn(id).filter(({ emoji }) => !emoji);
    return clicks.at(-1)?.me ?? Boolean(this.#use(id)?.pinned);
  }

  /** @param {number} id */
  files(id) {
    return this.#use(id)?.files ?? [];
  }

  // An event lists only some of the users of a popular reaction. Whether the user is among the others is known from the history
  // and from the user's own requests.
  /** @param {number} id @returns {Reaction[]} */
  reactions(id) {
    const entry = this.#use(id),
      shown = new Map();
    for (const one of entry?.reactions ?? []) {
      const me = one.users.includes(this.#me) || (one.count > one.users.length && entry?.own.has(one.emoji));
      shown.set(one.emoji, { ...one, me });
    }
    for (const { emoji, count, me } of this.#clicksOn(id))
      shown.set(emoji, { emoji, count, me, users: shown.get(emoji)?.users ?? [] });
    return [...shown.values()].filter(({ count }) => count > 0);
  }

  // Takes the marks from a message of the history, or from a new message with files.
  /** @param {WireMessage} message */
  learn({ id = 0, reactions = [], pinned = false, files = [] }, requestedAt = 0) {
    const entry = this.#entries.get(id),
      own = new Set(reactions.filter(({ me }) => me).map(({ emoji }) => emoji));
    if (entry && entry.trustedUntil > requestedAt) entry.own = own;
    else if (pinned || reactions.length > 0 || files.length > 0)
      this.#use(id, { reactions, pinned, files, own, trustedUntil: 0 });
    else this.#entries.delete(id);
  }

  /** @param {MarksEvent} event */
  update({ id, reactions, pinned, files = [] }) {
    const before = this.#entries.get(id);
    if (pinned !== Boolean(before?.pinned)) this.pinVersion++;
    this.#use(id, { reactions, pinned, files, own: before?.own ?? new Set(), trustedUntil: Date.now() + LAG_MS });
  }

  // Shows a stored click until its event has had time to arrive, which it cannot while the page is offline.
  /** @param {MarkClick} click @param {{offline: boolean}} session */
  async setOwn(click, session) {
    const { id, emoji, me } = click;
    this.#entries.get(id)?.own[me ? "add" : "delete"](emoji);
    for (const earlier of this.#clicks) if (earlier.id === id && earlier.emoji === emoji) this.#clicks.delete(earlier);
    this.#clicks.add(click);
    for (let wasOffline = true; wasOffline || session.offline;) {
      wasOffline = session.offline;
      await pause(SAVED_MS);
    }
    this.#clicks.delete(click);
    if (!emoji) this.pinVersion++;
    this.#changed();
  }

  // Lets the history replace all marks, because events were missed.
  distrust() {
    for (const entry of this.#entries.values()) entry.trustedUntil = 0;
    this.pinVersion++;
  }
}

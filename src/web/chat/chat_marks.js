// The marks on stored messages: their reactions, their pin and their files. They are kept apart from the messages, because they
// change on their own and come from two sources. A page of history may be older than an `updated` event that arrived before it,
// so the event wins until the subscription has a gap.

// Beyond this number of messages, the marks that were used least recently are forgotten.
const MESSAGES_MAX = 5000;

/**
 * @typedef {object} Entry
 * @property {Reaction[]} reactions
 * @property {boolean} pinned
 * @property {StoredFile[]} files
 * @property {boolean} isLive Whether it comes from an event.
 * @property {Set<string>} own The emoji with which the user is known to have reacted.
 */

export class Marks {
  /** @type {Map<number, Entry>} By message ID, with the most recently used last. */
  #entries = new Map();
  // This number increases whenever the pinned messages of any room may have changed.
  pinVersion = 0;
  #me;

  /** @param {string} me The user's UUID. */
  constructor(me) {
    this.#me = me;
  }

  /** @param {number} id */
  #use(id, entry = this.#entries.get(id)) {
    this.#entries.delete(id);
    if (entry) this.#entries.set(id, entry);
    if (this.#entries.size > MESSAGES_MAX) this.#entries.delete(this.#entries.keys().next().value ?? 0);
    return entry;
  }

  /** @param {number} id */
  isPinned(id) {
    return Boolean(this.#use(id)?.pinned);
  }

  /** @param {number} id */
  files(id) {
    return this.#use(id)?.files ?? [];
  }

  // An event lists only some of the users of a popular reaction. Whether the user is among the others is known from the history
  // and from the user's own requests.
  /** @param {number} id @returns {Reaction[]} */
  reactions(id) {
    const entry = this.#use(id);
    return (entry?.reactions ?? []).map((one) => ({
      ...one,
      me: one.users.includes(this.#me) || (one.count > one.users.length && entry?.own.has(one.emoji)),
    }));
  }

  // Takes the marks from a message of the history, or from a new message with files.
  /** @param {WireMessage} message */
  learn({ id = 0, reactions = [], pinned = false, files = [] }) {
    const entry = this.#entries.get(id),
      own = new Set(reactions.filter(({ me }) => me).map(({ emoji }) => emoji));
    if (entry?.isLive) entry.own = own;
    else if (pinned || reactions.length > 0 || files.length > 0) this.#use(id, { reactions, pinned, files, own, isLive: false });
    else this.#entries.delete(id);
  }

  /** @param {MarksEvent} event */
  update({ id, reactions, pinned, files = [] }) {
    const before = this.#entries.get(id);
    if (pinned !== Boolean(before?.pinned)) this.pinVersion++;
    this.#use(id, { reactions, pinned, files, own: before?.own ?? new Set(), isLive: true });
  }

  // Notes that the server has accepted a change of the user's reaction.
  /** @param {{id: number, emoji: string, added: boolean}} change */
  setOwn({ id, emoji, added }) {
    this.#entries.get(id)?.own[added ? "add" : "delete"](emoji);
  }

  // Lets the history replace all marks, because events were missed.
  distrust() {
    for (const entry of this.#entries.values()) entry.isLive = false;
    this.pinVersion++;
  }
}

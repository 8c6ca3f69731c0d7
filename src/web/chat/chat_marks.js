// The marks on stored messages: their reactions, their pin and their files. They are kept apart from the messages, because they
// change on their own and come from two sources. A page of history may be older than an `updated` event that arrived before it,
// so the event wins until the subscription has a gap.

// Beyond this number of messages, the marks that were used least recently are forgotten.
const MESSAGES_MAX = 5000;
// For this long after a click, an event may still lack the user's change. The server sends one event a second for a message.
const EXPECTED_MS = 2000;

/**
 * @typedef {object} Entry
 * @property {Reaction[]} reactions
 * @property {boolean} pinned
 * @property {StoredFile[]} files
 * @property {boolean} isLive Whether it comes from an event.
 * @property {Set<string>} own The emoji with which the user is known to have reacted.
 * @property {{reactions: Reaction[], pinned: boolean, isRecent: boolean}} [expected] The marks to show after the user's click.
 */

export class Marks {
  /** @type {Map<number, Entry>} By message ID, with the most recently used last. */
  #entries = new Map();
  // This number increases whenever the pinned messages of any room may have changed.
  pinVersion = 0;
  #me;
  #changed;

  /** @param {string} me The user's UUID. @param {() => void} changed */
  constructor(me, changed) {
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

  /** @param {number} id */
  isPinned(id) {
    const entry = this.#use(id);
    return Boolean((entry?.expected ?? entry)?.pinned);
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
    if (entry?.expected) return entry.expected.reactions;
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
    const expected = before?.expected?.isRecent ? before.expected : undefined;
    this.#use(id, { reactions, pinned, files, expected, own: before?.own ?? new Set(), isLive: true });
  }

  // Shows the user's change of a reaction, or of the pin if `emoji` is empty, until EXPECTED_MS have passed and an event has come.
  /** @param {{id: number, emoji: string, added: boolean, failed: boolean}} change */
  setOwn({ id, emoji, added, failed }) {
    /** @type {Entry} */
    const entry = this.#entries.get(id) ?? { reactions: [], pinned: false, files: [], own: new Set(), isLive: true };
    let reactions = this.reactions(id);
    if (emoji && !reactions.some((one) => one.emoji === emoji)) reactions.push({ emoji, count: 0, users: [] });
    reactions = reactions
      .map((one) => (one.emoji === emoji && !one.me === added ? { ...one, me: added, count: one.count + (added ? 1 : -1) } : one))
      .filter(({ count }) => count > 0);
    const expected = { reactions, pinned: emoji ? this.isPinned(id) : added, isRecent: true };
    entry.own[added === failed ? "delete" : "add"](emoji);
    entry.expected = failed ? undefined : expected;
    entry.isLive = true;
    this.#use(id, entry);
    setTimeout(() => {
      const latest = this.#entries.get(id);
      expected.isRecent = false;
      if (latest !== entry && latest?.expected === expected) latest.expected = undefined;
      this.#changed();
    }, EXPECTED_MS);
  }

  // Lets the history replace all marks, because events were missed.
  distrust() {
    for (const entry of this.#entries.values()) entry.isLive = false;
    this.pinVersion++;
  }
}

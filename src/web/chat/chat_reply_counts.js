// The number of replies in each thread. A page of history reports the count up to its newest reply, and the replies that arrive
// live after that reply are added. Nothing shows whether that count reflects a deletion, so the root is requested again if the
// server may have counted the deleted reply.

// The server stops counting here.
export const REPLIES_MAX = 100;
// Beyond this number of threads, those that were used least recently are forgotten.
const THREADS_MAX = 5000;
const AUTHORS_MAX = 3;

/**
 * @typedef {object} Entry
 * @property {number} count The number of replies up to the ID `last`.
 * @property {number} last
 * @property {string[]} authors The latest authors up to that ID, newest first.
 * @property {{id: number, author: string, login: string}[]} live The newest replies that arrived live.
 * @property {number} counted The version at which `count` was requested.
 * @property {number} outdated The version after the latest deletion, or 0 once the count has been requested again.
 */

/** @param {Entry} entry */
const total = ({ count, last, live }) => Math.min(REPLIES_MAX, count + live.filter(({ id }) => id > last).length);
/** @param {Entry} entry */
const newest = ({ last, live }) => Math.max(last, ...live.map(({ id }) => id));
/** @param {Entry} entry */
const latestAuthors = ({ authors, live }) =>
  [...new Set([...live.map(({ author }) => author).reverse(), ...authors])].slice(0, AUTHORS_MAX);

export class ReplyCounts {
  /** @type {Map<number, Entry>} By the root's ID, with the most recently used last. */
  #entries = new Map();
  // This number increases with each deletion and gap. It tells which of two responses is newer.
  version = 0;

  /** @param {number} root */
  #use(root) {
    const entry = this.#entries.get(root) ?? { count: 0, last: 0, authors: [], live: [], counted: 0, outdated: 0 };
    this.#entries.delete(root);
    this.#entries.set(root, entry);
    if (this.#entries.size > THREADS_MAX) this.#entries.delete(this.#entries.keys().next().value ?? 0);
    return entry;
  }

  /** @param {number} root @param {() => void} [reload] It is called once if the root must be requested again. */
  of(root, reload) {
    if (!this.#entries.has(root)) return 0;
    const entry = this.#use(root);
    if (reload && entry.outdated > entry.counted) {
      entry.outdated = 0;
      reload();
    }
    return total(entry);
  }

  // Returns the time of a thread's latest reply. An ID is a time in microseconds.
  /** @param {number} root */
  latestAt(root) {
    return newest(this.#use(root)) / 1000;
  }

  // Returns a thread's latest authors, with the newest last.
  /** @param {number} root */
  authors(root) {
    const entry = this.#use(root);
    return latestAuthors(entry)
      .reverse()
      .map((author) => entry.live.find((reply) => reply.author === author) ?? { author, login: "" });
  }

  /** @param {Partial<WireMessage>} message A message of the history. @param {number} counted The version when it was requested. */
  learn({ id = 0, replies }, counted) {
    const entry = (replies || this.#entries.has(id)) && this.#use(id);
    if (!entry || counted < entry.counted) return;
    Object.assign(entry, replies ?? { count: 0, last: 0, authors: [] });
    // Only a page of the timeline has the authors.
    if (!replies || replies.authors) entry.counted = counted;
  }

  /** @param {ChatMessage} reply */
  add({ id, thread, author, login }) {
    const entry = this.#use(thread);
    if (id > (entry.live.at(-1)?.id ?? 0)) entry.live = [...entry.live, { id, author, login }].slice(-REPLIES_MAX);
  }

  /** @param {number} root @param {number} id @param {boolean} isLoading Whether a request for history is under way. */
  delete(root, id, isLoading) {
    const entry = this.#use(root);
    if (isLoading || id <= entry.last || entry.live.length === REPLIES_MAX) entry.outdated = ++this.version;
    // The last reply stays counted until the response, because its button may be the only way into the thread.
    if (id <= entry.last && entry.count > 1 && entry.count < REPLIES_MAX) entry.count--;
    entry.live = entry.live.filter((other) => other.id !== id);
  }

  // Lets the next page of history replace the live replies too, because their deletion may have been missed.
  distrust() {
    this.version++;
    for (const entry of this.#entries.values())
      Object.assign(entry, { count: total(entry), last: newest(entry), authors: latestAuthors(entry), live: [] });
  }
}

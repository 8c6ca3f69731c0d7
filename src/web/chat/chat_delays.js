// Delays the requests that an event causes on many pages at once.
import { pause } from "../dom.js";

// All pages may need a reload at the same moment, so each waits for a random part of a period that grows with the number of users.
const SPREAD_MS_PER_USER = 1.5;
const SPREAD_MAX_MS = 30_000;
// The part of that period for a change that the user may be waiting for.
const SOON = 0.3;
// This number of users is assumed if the directory is private.
const ASSUMED_USERS = 5000;

export class Delays {
  /** @type {Set<unknown>} The kinds of tasks that wait for their random delay. */
  #delayed = new Set();
  #users;
  #closed;

  /** @param {() => number | undefined} users Returns the site's number of users. @param {AbortSignal} closed */
  constructor(users, closed) {
    this.#users = users;
    this.#closed = closed;
  }

  /** @param {unknown} kind @param {() => void} task */
  soon(kind, task) {
    this.spread(kind, SOON, task);
  }

  // Runs a task after a random delay, unless a task of the same kind is waiting.
  /** @param {unknown} kind @param {number} share The part of the usual period. @param {() => void} task */
  async spread(kind, share, task) {
    const users = this.#users() ?? ASSUMED_USERS;
    if (this.#delayed.has(kind)) return;
    this.#delayed.add(kind);
    await pause(Math.random() * share * Math.min(SPREAD_MAX_MS, users * SPREAD_MS_PER_USER));
    this.#delayed.delete(kind);
    if (!this.#closed.aborted) task();
  }
}

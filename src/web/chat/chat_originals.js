// The messages outside a timeline's window that its rows refer to: quoted messages and the roots of threads. A message holds no copy
// of what it refers to, so a deleted text disappears everywhere.

export class Originals {
  /** @type {Map<number, ChatMessage | null>} By ID. Null stands for a message that is unavailable. */
  #found = new Map();
  /** @type {Map<number, Promise<unknown>>} */
  #requests = new Map();
  #find;
  #changed;

  /** @param {(id: number) => Promise<ChatMessage | null>} find @param {() => void} changed */
  constructor(find, changed) {
    this.#find = find;
    this.#changed = changed;
  }

  // Returns undefined while the message loads.
  /** @param {number} id */
  get(id) {
    this.#load(id);
    return this.#found.get(id);
  }

  // Works like get(), but leaves the time of the request to `schedule`.
  /** @param {number} id @param {(load: () => void) => void} schedule */
  getLater(id, schedule) {
    if (!this.#requests.has(id)) schedule(() => this.#load(id));
    return this.#found.get(id);
  }

  /** @param {number} id */
  #load(id) {
    /** @type {Promise<unknown>} */
    const request =
      this.#requests.get(id) ??
      this.#find(id)
        // The next recovery asks again if there was no response.
        .catch((why) => (why.status < 500 ? null : undefined))
        .then((found) => found !== undefined && this.#requests.get(id) === request && this.#found.set(id, found))
        .then(this.#changed);
    this.#requests.set(id, request);
  }

  /** @param {ChatMessage} edit */
  edit(edit) {
    if (this.#found.get(edit.id)) this.#found.set(edit.id, edit);
  }

  /** @param {number} id @param {boolean} wasShown Whether the message was in the window. */
  delete(id, wasShown) {
    if (!wasShown && !this.#requests.has(id)) return;
    this.#found.set(id, null);
    this.#requests.set(id, Promise.resolve());
  }

  // A message that was unavailable stays so until the next response, so that the replies to it do not flicker.
  /** @param {boolean} gap */
  recover(gap) {
    for (const id of this.#requests.keys()) {
      if (gap || !this.#found.has(id)) this.#requests.delete(id);
      if (gap && this.#found.get(id)) this.#found.delete(id);
    }
    // Drawing the rows repeats the requests.
    this.#changed();
  }
}

// A set that forgets its oldest keys, for what the page remembers about single messages.

const KEYS_MAX = 5000;

/** @extends {Set<string>} */
export class RecentKeys extends Set {
  // Adds a key, and returns whether it is new.
  /** @param {string} key */
  remember(key) {
    if (this.has(key)) return false;
    if (this.add(key).size > KEYS_MAX) this.delete(this.values().next().value ?? "");
    return true;
  }
}

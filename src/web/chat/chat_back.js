// Makes the browser's Back close whatever covers the conversation. The history gets an extra entry with the same address for that.
//
// If the cover is closed in another way, the entry stays, because history.back() would race with the user's next step. The next
// cover reuses the entry, and Back skips it.

export class BackButton {
  /** @type {number | undefined} The number of the current entry, if it is an extra one. */
  #extra = history.state?.extra;
  #findCover;

  /** @param {() => (() => void) | undefined} findCover Returns the function that closes the top cover. @param {AbortSignal} signal */
  constructor(findCover, signal) {
    this.#findCover = findCover;
    addEventListener("popstate", () => this.#moved(), { signal });
    addEventListener("toggle", () => this.update(), { signal, capture: true });
    const dialogs = new MutationObserver(() => this.update());
    dialogs.observe(document.body, { childList: true });
    signal.addEventListener("abort", () => dialogs.disconnect());
  }

  // Call this after a cover has opened.
  update() {
    const { state } = history;
    if (state?.extra || !this.#findCover()) return;
    this.#extra = Math.random();
    history.replaceState({ ...state, precedes: this.#extra }, "");
    history.pushState({ ...state, precedes: undefined, extra: this.#extra }, "");
  }

  #moved() {
    const hasLeftExtra = this.#extra && history.state?.precedes === this.#extra;
    this.#extra = history.state?.extra;
    if (!hasLeftExtra) return;
    const close = this.#findCover();
    if (!close) return history.back();
    close();
    this.update();
  }
}

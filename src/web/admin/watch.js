// Polls the server for the pages Servers and Health, and for the setup guide.

// Returns a function that calls `look` and repeats it every `each` ms while the tab is visible. The window need not be
// attended, because admins watch these pages while they work in a terminal.
/** @param {HTMLElement} root @param {HTMLElement} place Shows errors. @param {() => Promise<void>} look @param {number} each ms */
export function watch(root, place, look, each) {
  let soon = 0;
  /** @returns {Promise<void>} */
  const run = async () => {
    clearTimeout(soon);
    if (root.hidden || !root.isConnected) return;
    if (document.hidden) return document.addEventListener("visibilitychange", run, { once: true });
    await look().catch((why) => {
      place.textContent = `${why.message} Retrying…`;
      place.hidden = false;
      delete place.dataset.told;
    });
    clearTimeout(soon); // Another call may have ended meanwhile.
    soon = setTimeout(run, each);
  };
  return run;
}

// Runs before the first paint, and before the page's modules.

// Applies the theme chosen in account.js, or else the system theme.
function theme() {
  const dark = /** @type {HTMLLinkElement} */ (document.getElementById("dark"));
  dark.media = { light: "not all", dark: "all" }[localStorage.getItem("theme") || ""] || "(prefers-color-scheme: dark)";
}

// Reloads the page a few times if one of its files has not arrived. During a rolling upgrade, a load balancer may pass a request
// to a node that has another version. The browser keeps the files that did arrive, so each attempt needs fewer of them.
function reloadIfIncomplete() {
  const [KEY, ATTEMPTS, DELAY_MS] = ["incomplete loads", 8, 250];
  // A proxy or a browser extension may add files of its own, which do not count.
  // The errors of the style sheets may precede this script. A failed style sheet is missing, empty or unreadable.
  const styles = /** @type {NodeListOf<HTMLLinkElement>} */ (document.querySelectorAll("[rel=stylesheet][href^='web/']"));
  const hasStyles = () => {
    try {
      return Array.from(styles).every(({ sheet }) => sheet?.cssRules.length);
    } catch {
      return false;
    }
  };
  let hasScripts = true;
  /** @param {Event} event */
  const failed = ({ target }) => {
    if (target instanceof Element && target.matches("script[src^='web/'], [rel=modulepreload][href^='web/']")) hasScripts = false;
  };
  addEventListener("error", failed, true);
  addEventListener("load", () => {
    const attempts = Number(sessionStorage.getItem(KEY));
    if ((hasScripts && hasStyles()) || attempts >= ATTEMPTS) return sessionStorage.removeItem(KEY);
    sessionStorage.setItem(KEY, `${attempts + 1}`);
    setTimeout(() => location.reload(), attempts * DELAY_MS);
  });
}

// Popovers are the newest feature that the chat needs. Each browser had the others earlier, such as lookbehind and :has().
// docs/faq.md lists the versions.
function isOldBrowser() {
  return !("popover" in HTMLElement.prototype);
}

// Every request needs this function, and Safari 15 lacks nothing else for signing in.
AbortSignal.timeout ??= (ms) => {
  const controller = new AbortController();
  setTimeout(() => controller.abort(new DOMException("The operation timed out.", "TimeoutError")), ms);
  return controller.signal;
};

reloadIfIncomplete();
theme();

// A folded part of a panel, for what an admin rarely needs.
import { make } from "../dom.js";

// The titles of the folds that the admin has opened. They stay open for the next user or group, until the page is reloaded.
const opened = new Set();

/** @param {string} title @param {Content} content */
export function fold(title, ...content) {
  // The event `toggle` would also report a fold that starts open, or that a form opens to show an error.
  const onclick = (/** @type {Event} */ event) => {
    event.preventDefault();
    whole.open = !whole.open;
    if (!whole.open) return void opened.delete(title);
    opened.add(title);
    whole.scrollIntoView({ block: "nearest" });
  };
  /** @type {HTMLDetailsElement} */
  const whole = make(
    "details",
    { open: opened.has(title) },
    make("summary", { onclick }, title),
    make("div", "form", ...content),
  );
  return whole;
}

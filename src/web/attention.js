// Decides whether the user is at this window. An unattended window marks nothing as read, so that the user's phone is notified.
// It does not poll either, because most open pages are unattended.

// A focused window counts as unattended after this time without input.
const IDLE_MS = 3 * 60_000;
// Screen readers keep some keys to themselves, but they click.
const INPUT_EVENTS = ["pointermove", "pointerdown", "wheel", "keydown", "input", "click"];

// Unlike performance.now(), this clock continues while the computer sleeps.
let lastInput = Date.now();
const changes = new EventTarget();

const isIdle = () => Date.now() - lastInput > IDLE_MS;

export const isAttended = () => !document.hidden && document.hasFocus() && !isIdle();

/** @param {() => void} listener Called when the user may have returned. @param {AddEventListenerOptions} options */
export const onReturn = (listener, options) => changes.addEventListener("return", listener, options);

export async function untilAttended() {
  while (!isAttended()) await new Promise((resolve) => onReturn(() => resolve(null), { once: true }));
}

// Starts to observe the user's input. Call it once.
export function watchAttention() {
  const announce = () => changes.dispatchEvent(new Event("return"));
  /** @param {Event} event */
  const note = ({ type }) => {
    const wasAway = type === "focus" || isIdle();
    lastInput = Date.now();
    if (wasAway) announce();
  };
  for (const type of INPUT_EVENTS) addEventListener(type, note, { capture: true, passive: true });
  // Only the window's own focus counts, because the page also moves the focus among its elements.
  addEventListener("focus", note);
  document.addEventListener("visibilitychange", announce);
}

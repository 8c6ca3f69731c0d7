// Decides whether the user is at this window. An unattended window marks nothing as read, so that the user's phone is notified.

// A focused window counts as unattended after this time without input.
const IDLE_MS = 3 * 60_000;
// Screen readers keep some keys to themselves, but they click.
const INPUT_EVENTS = ["pointermove", "pointerdown", "wheel", "keydown", "input", "click"];

// Unlike performance.now(), this clock continues while the computer sleeps.
let lastInput = Date.now();

const isIdle = () => Date.now() - lastInput > IDLE_MS;

export const isAttended = () => !document.hidden && document.hasFocus() && !isIdle();

/** @param {() => void} returned Called when the user is back after being idle. @param {AbortSignal} signal */
export function watchAttention(returned, signal) {
  const note = () => {
    if (isIdle()) returned();
    lastInput = Date.now();
  };
  note();
  for (const type of INPUT_EVENTS) addEventListener(type, note, { signal, capture: true, passive: true });
  // Only the window's own focus counts, because the page also moves the focus among its elements.
  addEventListener("focus", note, { signal });
}

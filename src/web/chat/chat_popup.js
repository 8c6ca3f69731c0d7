// A small dialog beside the element that opened it. It is modal, so that the focus stays inside, but it does not dim the page.
import { box, closeOnNavigation, loadStyles } from "../dom.js";

await loadStyles("./chat_popup.css");

// The distance from the opener and from the edges of the screen, in pixels.
const GAP = 8;

// Returns the position after or before the opener at which a dialog fits along one axis, or undefined.
/** @param {number} start @param {number} end @param {number} size @param {number} min @param {number} max */
const outside = (start, end, size, min, max) => [end + GAP, start - GAP - size].find((at) => at >= min && at + size <= max);

// Puts a dialog to one side of a rectangle, or else below or above it. A phone's keyboard is outside the visual viewport.
/** @param {HTMLDialogElement} dialog @param {DOMRect} rect @param {VisualViewport} view @param {boolean} mayBeBeside */
function place(dialog, rect, view, mayBeBeside) {
  dialog.style.maxHeight = `${view.height - 2 * GAP}px`;
  const { width, height } = dialog.getBoundingClientRect(),
    [left, right] = [view.offsetLeft + GAP, view.offsetLeft + view.width - GAP],
    [top, bottom] = [view.offsetTop + GAP, view.offsetTop + view.height - GAP];
  const x = mayBeBeside ? outside(rect.left, rect.right, width, left, right) : undefined,
    y = x === undefined ? outside(rect.top, rect.bottom, height, top, bottom) : undefined;
  dialog.style.left = `${x ?? Math.max(left, Math.min(rect.left, right - width))}px`;
  dialog.style.top = `${y ?? Math.max(top, Math.min(rect.top, bottom - height))}px`;
}

// The browser cannot return the focus to a button that has been hidden or redrawn, so its message or its successor takes it.
/** @param {HTMLElement} opener */
function restoreFocus(opener) {
  if (document.activeElement !== document.body) return;
  const key = opener.closest(".message")?.getAttribute("data-key"),
    selector = key ? `.message[data-key="${CSS.escape(key)}"]` : `[data-control="${CSS.escape(opener.dataset.control ?? "")}"]`;
  /** @type {HTMLElement | null} */ (document.querySelector(selector))?.focus({ preventScroll: true });
}

/** @param {MouseEvent} click @param {string} className @param {string} title @param {Content} content */
export function popup(click, className, title, ...content) {
  const target = /** @type {Element} */ (click.target),
    opener = /** @type {HTMLElement} */ (target.closest("button, .message-avatar") ?? target);
  // The opener can be hidden or redrawn at any time, and then its last known position counts.
  let rect = new DOMRect(click.clientX, click.clientY);
  const measure = () => (rect = opener.offsetParent ? opener.getBoundingClientRect() : rect);
  measure();
  const dialog = box(title, ...content),
    view = /** @type {VisualViewport} */ (visualViewport),
    // Beside a button of the message field, the dialog would cover the draft or Send.
    update = () => place(dialog, measure(), view, !opener.closest(".composer")),
    observer = new ResizeObserver(update);
  dialog.classList.add("popup", className);
  closeOnNavigation(dialog);
  update();
  observer.observe(dialog);
  view.addEventListener("resize", update);
  // The content fills the dialog, so only the backdrop has the dialog as its target. Neither the end of a text selection
  // nor the second half of a double click on the opener closes the dialog.
  let startedOutside = false;
  dialog.onmousedown = (event) => {
    startedOutside = event.target === dialog && event.detail < 2;
    if (event.target === dialog) event.preventDefault();
  };
  dialog.onclick = (event) => {
    if (startedOutside && event.target === dialog) dialog.close();
  };
  dialog.onclose = () => {
    observer.disconnect();
    view.removeEventListener("resize", update);
    restoreFocus(opener);
  };
  return dialog;
}

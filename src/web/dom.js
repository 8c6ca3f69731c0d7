// What every part of the page is built from: elements, forms, boxes over the page. What others wrote is always text.
import { Refused } from "./herald.js";

/**
 * An element: make("button", { className: "main", onclick }, "Post"). Names with a dash, and those that are no property of
 * it, become attributes. Often a class is all: make("p", "soft", "Nobody")
 * @template {keyof HTMLElementTagNameMap} Tag
 * @param {Tag} tag @param {string | Record<string, any>} [props] @param {Content} children
 * @returns {HTMLElementTagNameMap[Tag]}
 */
export function make(tag, props = {}, ...children) {
  const element = document.createElement(tag);
  if (typeof props === "string") props = { className: props };
  if (tag === "button" && props.onclick) element.setAttribute("type", "button"); // others submit their form
  for (const [name, value] of Object.entries(props)) {
    if (value === undefined) continue;
    if (name in element && !name.includes("-")) Object.assign(element, { [name]: value });
    else element.setAttribute(name, value);
  }
  fill(element, ...children);
  return element;
}

/** @param {Element} place @param {Content} children That it has from now on. */
export const fill = (place, ...children) => place.replaceChildren(.../** @type {(Node | string)[]} */ (children.filter(Boolean)));

/** @param {Content} children */
export const inRow = (...children) => make("div", "row", ...children);

/** @param {string} tag @param {Record<string, string>} attributes @param {(Node | string)[]} children */
export function draw(tag, attributes, ...children) {
  const element = document.createElementNS("http://www.w3.org/2000/svg", tag);
  for (const [name, value] of Object.entries(attributes)) element.setAttribute(name, value);
  element.append(...children);
  return element;
}

// One of the symbols of index.html.
/** @param {string} name */
export const icon = (name) => draw("svg", { class: "icon", "aria-hidden": "true" }, draw("use", { href: `#i-${name}` }));

// What somebody is called: no translation, and no writing direction, of theirs reaches beyond it.
/** @param {string} text */
export const name = (text) => make("bdi", { translate: false }, text);

/** @param {string} id @returns {HTMLElement} */
export const byId = (id) => /** @type {HTMLElement} */ (document.getElementById(id));

// --- time -----------------------------------------------------------------------------------------------------

const clock = new Intl.DateTimeFormat(undefined, { hour: "2-digit", minute: "2-digit", hourCycle: "h23" });
const date = new Intl.DateTimeFormat(undefined, { weekday: "long", day: "numeric", month: "long" });

// 09:02
/** @param {number} ms */
export const hour = (ms) => clock.format(ms);
// Monday, 21 December
/** @param {number} ms */
export const day = (ms) => date.format(ms);

/** @param {number} ms */
export const pause = (ms) => new Promise((resolve) => setTimeout(resolve, ms));

// --- forms ----------------------------------------------------------------------------------------------------

/** @param {Field} field */
function inputOf({ name, label, hint, ...props }) {
  const input = make("input", { name, required: true, autocomplete: "off", spellcheck: false, autocapitalize: "none", ...props });
  const tick = props.type === "checkbox";
  if (tick) input.required = false;
  if (name === "password" && props.autocomplete !== "current-password") input.minLength = 8; // It sets a new password.
  return make("label", tick ? "tick" : "", ...(tick ? [input, label] : [label, input]),
    hint && make("small", {}, hint));
}

/**
 * A button that does something at once, once at a time; what is refused is said below.
 * @param {string} text @param {() => Promise<unknown>} act @param {Record<string, any>} [props]
 */
export function button(text, act, props = {}) {
  const one = make("button", { type: "button", ...props }, text);
  one.onclick = async () => {
    one.disabled = true;
    await act().catch((why) => toast(why.message));
    one.disabled = false;
  };
  return one;
}

// Waits, and says so each second.
/** @param {HTMLElement} place @param {number} seconds */
async function count(place, seconds) {
  for (let left = Math.ceil(seconds); left > 0; left--) {
    place.textContent = `Too many attempts from this network. Retrying in ${left} s.`;
    await pause(1000);
  }
}

/**
 * A form that sends what was filled in, once at a time, and says at its field what was refused. Who has to wait waits
 * here: it is sent again by itself.
 * @param {Field[]} fields @param {string} button
 * @param {(values: Record<string, any>) => Promise<unknown>} send @param {Content} more Behind the button.
 */
export function form(fields, button, send, ...more) {
  const labels = fields.map(inputOf);
  const submit = make("button", { className: /^(Delete|Remove)/.test(button) ? "main alarm" : "main" }, button);
  const wrong = make("p", { className: "wrong", role: "alert", id: `wrong-${Math.random()}` });
  const whole = make("form", "form", ...labels, wrong,
    inRow(submit, ...more));

  /** @param {unknown} why */
  const tell = (why) => {
    const field = why instanceof Refused ? why.field : "";
    const label = labels.find((one) => one.querySelector("input")?.name === field);
    const input = label?.querySelector("input");
    wrong.textContent = /** @type {Error} */ (why).message;
    (label || labels[labels.length - 1])?.after(wrong);
    input?.setAttribute("aria-invalid", "true");
    input?.setAttribute("aria-describedby", wrong.id);
    (input || whole.querySelector("input"))?.focus();
  };
  whole.onsubmit = async (event) => {
    event.preventDefault();
    if (submit.disabled) return;
    const inputs = Array.from(whole.querySelectorAll("input"));
    const values = Object.fromEntries(inputs.map((one) => [one.name, one.type === "checkbox" ? one.checked : one.value]));
    // Phone keyboards append a space to a completed word, and logins never contain spaces.
    if (typeof values.login === "string") values.login = values.login.trim();
    for (const input of inputs) input.removeAttribute("aria-invalid");
    wrong.textContent = "";
    submit.disabled = true;
    const slow = setTimeout(() => (submit.textContent = `${button}…`), 300);
    for (let again = true; again;) {
      again = false;
      try {
        await send(values);
      } catch (why) {
        again = why instanceof Refused && why.status === 429 && why.wait > 0;
        if (again) await count(wrong, /** @type {Refused} */ (why).wait);
        else tell(why);
      }
    }
    clearTimeout(slow);
    submit.textContent = button;
    submit.disabled = false;
    whole.dispatchEvent(new Event("input")); // whoever lets it be pressed at times only looks again
  };
  return whole;
}

/**
 * The submit button of a form can be pressed when `ready` says so.
 * @param {HTMLFormElement} whole @param {(value: (field: string) => string) => boolean} ready
 */
export function when(whole, ready) {
  const look = () => {
    const submit = /** @type {HTMLButtonElement} */ (whole.querySelector(".main"));
    submit.disabled = !ready((field) => /** @type {HTMLInputElement} */ (whole.elements.namedItem(field)).value);
  };
  whole.addEventListener("input", look);
  look();
  return whole;
}

// --- over the page --------------------------------------------------------------------------------------------

/**
 * A box over the page, gone for good once it is closed.
 * @param {string} title @param {Content} content @returns {HTMLDialogElement}
 */
export function box(title, ...content) {
  const heading = make("h2", { id: "box-title" }, title);
  const dialog = make("dialog", { "aria-labelledby": heading.id }, make("div", "form", heading, ...content));
  dialog.addEventListener("close", () => dialog.remove());
  document.body.append(dialog);
  dialog.showModal();
  return dialog;
}

// A button that closes the box it is in.
/** @param {string} text */
export const closer = (text) =>
  make("button", { className: "bare", onclick: (/** @type {MouseEvent} */ event) =>
    /** @type {HTMLElement} */ (event.currentTarget).closest("dialog")?.close() }, text);

// Says for ten seconds what was done.
/** @param {Content} content */
export function toast(...content) {
  const one = make("div", {}, ...content);
  byId("toasts").append(one);
  setTimeout(() => one.remove(), 10_000);
  return one;
}

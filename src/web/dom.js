// DOM helpers for elements, forms, dialogs and loading on demand. User content is always inserted as text, never as HTML.
import { Refused } from "./herald.js";
import { language, locale } from "./language.js";
import { isAdminView, t, tn } from "./view_language.js";

/**
 * Creates an element: make("button", { className: "main", onclick }, "Post"). Names that contain a dash or are not DOM
 * properties become attributes. A string in place of `props` is the class: make("p", "soft", "Nobody")
 * @template {keyof HTMLElementTagNameMap} Tag
 * @param {Tag} tag @param {string | Record<string, any>} [props] @param {Content} children
 * @returns {HTMLElementTagNameMap[Tag]}
 */
export function make(tag, props = {}, ...children) {
  const element = document.createElement(tag);
  if (typeof props === "string") props = { className: props };
  // The default type would submit the enclosing form.
  if (tag === "button" && props.onclick) element.setAttribute("type", "button");
  for (const [name, value] of Object.entries(props)) {
    if (value === undefined) continue;
    if (name in element && !name.includes("-")) Object.assign(element, { [name]: value });
    else element.setAttribute(name, value);
  }
  fill(element, ...children);
  return element;
}

/** @param {Element} place @param {Content} children Replace the current children. Falsy values are skipped. */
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

// Returns an icon from the SVG symbols in index.html.
/** @param {string} name */
export const icon = (name) => draw("svg", { class: "icon", "aria-hidden": "true" }, draw("use", { href: `#i-${name}` }));

// Wraps a user-supplied name so that browsers do not translate it and its text direction does not affect its
// surroundings.
/** @param {string} text */
export const name = (text) => make("bdi", { translate: false }, text);

/** @param {About} about */
export const siteName = (about) => about.site_name || "Herald";

// Returns the site's logo, or an empty string. A logo hides the flag that follows it, unless it fails to load.
/** @param {About} about */
export function logoOf({ logo }) {
  const image = logo ? make("img", { className: "logo", alt: "", src: `v1/logo?v=${logo}` }) : "";
  if (image) image.onerror = () => image.remove();
  return image;
}

/** @param {string} id @returns {HTMLElement} */
export const byId = (id) => /** @type {HTMLElement} */ (document.getElementById(id));

// Returns whether the page runs as an installed app on an iPhone or iPad. Only Safari has `standalone`, and a Mac has no touch screen.
export const isAppleApp = () => /** @type {any} */ (navigator).standalone === true && navigator.maxTouchPoints > 0;

// --- time -----------------------------------------------------------------------------------------------------

const clock = new Intl.DateTimeFormat(locale, { timeStyle: "short" });
const date = new Intl.DateTimeFormat(locale, { weekday: "long", day: "numeric", month: "long" });

// Formats a time for the browser's locale, such as "21:02" or "9:02 PM".
/** @param {number} ms */
export const hour = (ms) => clock.format(ms);
// Formats a date, such as "Monday, 21 December".
/** @param {number} ms */
export const day = (ms) => date.format(ms);

/** @param {number} ms */
export const pause = (ms) => new Promise((resolve) => setTimeout(resolve, ms));

// --- forms ----------------------------------------------------------------------------------------------------

// The web UI asks for this many characters even if the server accepts fewer.
const PASSWORD_LEAST = 8;
let passwordMin = PASSWORD_LEAST;

/** @param {HTMLInputElement} input The field for a new password, whose label ends with the place for the minimum. */
function statePasswordMin(input) {
  input.minLength = passwordMin;
  fill(
    /** @type {Element} */ (input.parentElement?.lastElementChild),
    tn("At least {count} character", "At least {count} characters", passwordMin),
  );
}

// Applies the server's option password_min to all present and future fields for a new password.
export function setPasswordMin(characters = 0) {
  passwordMin = Math.max(PASSWORD_LEAST, characters);
  for (const input of document.querySelectorAll("input[name=password][minlength]"))
    statePasswordMin(/** @type {HTMLInputElement} */ (input));
}

/** @param {Field} field */
function inputOf({ name, label, hint, ...props }) {
  const input = make("input", { name, required: true, autocomplete: "off", spellcheck: false, autocapitalize: "none", ...props });
  const tick = props.type === "checkbox";
  if (tick) input.required = false;
  const whole = make("label", tick ? "tick" : "", ...(tick ? [input, label] : [label, input]), hint && make("small", {}, hint));
  if (name === "password" && props.autocomplete !== "current-password") {
    whole.append(make("small"));
    statePasswordMin(input);
  }
  return props.type === "password" ? make("div", "password-field", whole, showButton(input)) : whole;
}

// Creates the button that shows and hides the text of a password field.
/** @param {HTMLInputElement} input */
function showButton(input) {
  /** @param {boolean} visible */
  const show = (visible) => {
    input.type = visible ? "text" : "password";
    toggle.textContent = visible ? t("Hide") : t("Show");
    toggle.setAttribute("aria-label", visible ? t("Hide password") : t("Show password"));
  };
  const toggle = make("button", {
    className: "link",
    onclick: () => {
      show(input.type === "password");
      // Hide the password on submission, so that the browser does not save it as ordinary text.
      input.form?.addEventListener("submit", () => show(false), { once: true, capture: true });
    },
  });
  input.setAttribute("autocorrect", "off");
  show(false);
  return toggle;
}

/**
 * Creates a button that runs `act`, is disabled while it runs, and shows any error as a toast.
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

/**
 * Shows why something could not be loaded. Each recovery clicks the buttons of class `retry`, so the user need not.
 * @param {unknown} why @param {(byUser: boolean) => unknown} retry
 */
export const loadFailure = (why, retry) =>
  make(
    "div",
    "failure",
    make("p", { className: "wrong", role: "alert" }, /** @type {Error} */ (why).message),
    make("button", { className: "retry", onclick: (/** @type {Event} */ event) => retry(event.isTrusted) }, t("Try again")),
  );

// Opens the current view again, which loads its content.
export const reopen = () => dispatchEvent(new Event("hashchange"));

// Waits for `seconds` while showing a countdown, or until the countdown has left the page.
/** @param {HTMLElement} place @param {number} seconds */
async function count(place, seconds) {
  for (let left = Math.ceil(seconds); left > 0 && place.isConnected; left--) {
    place.textContent = t("Too many attempts from this network. Retrying in {seconds} s.", { seconds: left });
    await pause(1000);
  }
}

/**
 * Creates a form that passes its values to `send`, prevents double submission, and shows an error beside the field
 * that caused it, until that field is edited. `send` reports several errors as an AggregateError. A rate-limited request is
 * retried automatically after a countdown, unless the form has been closed by then.
 * @param {(Field | HTMLElement)[]} fields An element is inserted as it is, and the caller reads its controls.
 * @param {string} button
 * @param {(values: Record<string, any>) => Promise<unknown>} send @param {Content} more Shown after the submit button.
 */
export function form(fields, button, send, ...more) {
  const labels = fields.map((one) => (one instanceof HTMLElement ? one : inputOf(one)));
  const submit = make("button", "main", button);
  const wrong = make("p", { className: "wrong", role: "alert", id: `wrong-${Math.random()}` });
  const whole = make("form", "form", ...labels, wrong, inRow(submit, ...more));

  /** @param {Element} control */
  const clearError = (control) => {
    document.getElementById(control.getAttribute("aria-describedby") ?? "")?.replaceChildren();
    control.removeAttribute("aria-invalid");
    control.removeAttribute("aria-describedby");
  };
  // The controls of a fieldset answer one question, so each of them can correct its error.
  whole.addEventListener("input", ({ target }) => {
    for (const control of whole.querySelectorAll("[aria-invalid]"))
      if ((control.closest("fieldset") ?? control).contains(/** @type {Node} */ (target))) clearError(control);
  });
  /** @param {unknown} why @param {HTMLElement} place */
  const tell = (why, place) => {
    const field = why instanceof Refused ? why.field : "";
    const named = /** @type {HTMLElement | null} */ (field ? whole.querySelector(`[name="${CSS.escape(field)}"]`) : null);
    named?.closest("details")?.setAttribute("open", "");
    const input = named?.offsetParent ? named : null;
    const label = labels.find((one) => one.contains(input));
    place.textContent = /** @type {Error} */ (why).message;
    (label || labels[labels.length - 1])?.after(place);
    input?.setAttribute("aria-invalid", "true");
    input?.setAttribute("aria-describedby", place.id);
    (input || whole.querySelector("input"))?.focus();
    place.scrollIntoView({ block: "nearest" });
  };
  /** @type {HTMLElement[]} */
  let further = [];
  // The first error is shown last, so that its field keeps the focus.
  /** @param {unknown[]} errors */
  const tellAll = ([first, ...rest]) => {
    further = rest.map((_, i) => make("p", { className: "wrong", role: "alert", id: `${wrong.id}-${i}` }));
    for (let i = rest.length - 1; i >= 0; i--) tell(rest[i], further[i]);
    tell(first, wrong);
  };
  whole.onsubmit = async (event) => {
    event.preventDefault();
    if (submit.disabled) return;
    const inputs = Array.from(whole.querySelectorAll("input"));
    const values = Object.fromEntries(inputs.map((one) => [one.name, one.type === "checkbox" ? one.checked : one.value]));
    // Phone keyboards append a space to a completed word, and logins never contain spaces.
    if (typeof values.login === "string") values.login = values.login.trim();
    whole.querySelectorAll("[aria-invalid]").forEach(clearError);
    wrong.textContent = "";
    for (const place of further) place.remove();
    submit.disabled = true;
    const slow = setTimeout(() => (submit.textContent = `${button}…`), 300);
    for (let again = true; again; again &&= whole.isConnected) {
      again = false;
      try {
        await send(values);
      } catch (why) {
        again = why instanceof Refused && why.status === 429 && why.wait > 0;
        if (again) await count(wrong, /** @type {Refused} */ (why).wait);
        else tellAll(why instanceof AggregateError ? why.errors : [why]);
      }
    }
    clearTimeout(slow);
    submit.textContent = button;
    submit.disabled = false;
    // Make when() check again whether the submit button should be enabled.
    whole.dispatchEvent(new Event("input"));
  };
  return whole;
}

// Gives a form's submit button the color of a warning.
/** @param {HTMLFormElement} whole */
export function destructive(whole) {
  whole.querySelector(":scope > .row > .main")?.classList.add("alarm");
  return whole;
}

/**
 * Enables a form's submit button only while `ready` returns true.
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

// --- dialogs and toasts ---------------------------------------------------------------------------------

const toasts = byId("toasts");

// Opens a dialog, which is removed from the DOM when it closes. It covers and disables all else, so the toasts move into it.
/** @param {HTMLDialogElement} dialog */
export function showModal(dialog) {
  dialog.addEventListener("close", () => {
    dialog.remove();
    ([...document.querySelectorAll("dialog[open]")].pop() ?? document.body).append(toasts);
  });
  document.body.append(dialog);
  dialog.showModal();
  dialog.append(toasts);
}

/**
 * Opens a modal dialog with a title.
 * @param {string} title @param {Content} content @returns {HTMLDialogElement}
 */
export function box(title, ...content) {
  const heading = make("h2", { id: `box-title-${Math.random()}` }, title);
  const dialog = make(
    "dialog",
    { "aria-labelledby": heading.id, lang: isAdminView() ? "en" : undefined },
    make("div", "form", heading, ...content),
  );
  showModal(dialog);
  return dialog;
}

// Closes a dialog when the address changes. `popstate` precedes `hashchange`, so the next view can take the focus.
/** @param {HTMLDialogElement} dialog */
export function closeOnNavigation(dialog) {
  const { hash } = location,
    close = () => location.hash === hash || dialog.close();
  addEventListener("popstate", close);
  dialog.addEventListener("close", () => removeEventListener("popstate", close));
}

// Keeps Escape from closing a dialog.
/** @param {HTMLDialogElement} dialog */
export function preventEscape(dialog) {
  dialog.setAttribute("closedby", "none");
  // A browser without closedby ignores a prevented cancel event the second time, but not a prevented key press.
  dialog.addEventListener("keydown", (event) => event.key === "Escape" && event.preventDefault());
  dialog.addEventListener("cancel", (event) => event.preventDefault());
}

// Creates a button that closes its enclosing dialog.
/** @param {string} text */
export const closer = (text) =>
  make(
    "button",
    {
      className: "bare",
      onclick: (/** @type {MouseEvent} */ event) => /** @type {HTMLElement} */ (event.currentTarget).closest("dialog")?.close(),
    },
    text,
  );

// Creates a closer that has the focus when its dialog opens, so that a stray Space or Enter cannot press a destructive button.
/** @param {string} text */
export const focusedCloser = (text) => Object.assign(closer(text), { autofocus: true });

// Returns whether a key belongs to an input method. Safari ends the composition before it reports the confirming Enter.
/** @param {KeyboardEvent} event */
export const isComposing = (event) => event.isComposing || event.keyCode === 229;

// Returns whether a key types text although no field has the focus. Space does not count, because it scrolls or presses a button.
/** @param {KeyboardEvent} event */
export const isStrayTyping = (event) =>
  /^(\S|Dead)$/u.test(event.key) &&
  (!(event.ctrlKey || event.metaKey) || event.getModifierState("AltGraph")) &&
  !document.activeElement?.matches("input, textarea, select");

// Returns the letter that is pressed with Ctrl or ⌘ alone, or an empty string. In a non-Latin layout, the key's position counts.
/** @param {KeyboardEvent} event */
export function shortcutLetter({ key, code, ctrlKey, metaKey, altKey, shiftKey }) {
  if (!(ctrlKey || metaKey) || altKey || shiftKey) return "";
  return (/^[ -~]$/.test(key) ? key : (/^Key(.)$/.exec(code)?.[1] ?? "")).toLowerCase();
}

// Shows a notification for ten seconds.
/** @param {Content} content */
export function toast(...content) {
  const one = make("div", {}, ...content);
  toasts.append(one);
  setTimeout(() => one.remove(), 10_000);
  return one;
}

// --- loading on demand ----------------------------------------------------------------------------------------

const DOWNLOAD_MS = 30_000;
// Finds what a minified module needs before it can run: its imports, its style sheets, and its data in the page's language.
const NEEDED = new RegExp(`(?:from|import)"(\\.[^"]+)"|"(\\./\\w+(?:\\.\\w+\\.css|_${language}\\.\\w+\\.json))"`, "g");
// The page has loaded these modules at its start.
const AT_START = /^.\/(app|chat)\./;

class DownloadFailed extends Error {}

/** @type {Map<string, Promise<string[]>>} The downloads that are running or have succeeded. */
const downloads = new Map();

// Brings a file into the browser's cache, and resolves to the files that it needs.
/** @param {string} file */
function download(file) {
  const request = async () => {
    const response = await fetch(new URL(file, import.meta.url).href, { signal: AbortSignal.timeout(DOWNLOAD_MS) });
    // A captive portal responds with a web page.
    if (!response.ok || response.headers.get("content-type")?.startsWith("text/html")) throw response;
    return Array.from((await response.text()).matchAll(NEEDED), ([, module, other]) => module ?? other);
  };
  const result =
    downloads.get(file) ??
    request().catch((why) => {
      downloads.delete(file);
      throw why.status === 404 ? new Error(file) : new DownloadFailed(t("The server is not responding."));
    });
  downloads.set(file, result);
  return result;
}

// pack.py turns each import() into a call of this function. A browser never repeats an import that has failed, nor the imports
// within that module, so the import starts only when all its files are in the cache.
/** @param {string} module */
export async function importModule(module) {
  const seen = new Set();
  /** @param {string} file @returns {Promise<unknown>} */
  const visit = async (file) =>
    seen.has(file) || AT_START.test(file) || (seen.add(file) && Promise.all((await download(file)).map(visit)));
  await visit(module);
  return import(module);
}

/** @type {Map<string, Promise<unknown>>} The style sheets that are loading or have loaded. */
const styleSheets = new Map();

// Adds a style sheet that the first load leaves out, and resolves when it applies.
/** @param {string} file A path such as "./users.css", which pack.py gives its version. */
export async function loadStyles(file) {
  await download(file);
  const loaded =
    styleSheets.get(file) ??
    new Promise((onload, fail) => {
      const link = make("link", { rel: "stylesheet", href: new URL(file, import.meta.url).href, onload });
      link.onerror = () => {
        link.remove();
        styleSheets.delete(file);
        fail(new DownloadFailed(t("The server is not responding.")));
      };
      document.head.append(link);
    });
  styleSheets.set(file, loaded);
  await loaded;
}

// Words the error of an import() for the user. It is a refusal unless another attempt can succeed.
/** @param {unknown} why @returns {never} */
export function explainImport(why) {
  const detail = t("A part of this page could not be loaded, perhaps because the server was upgraded. Reload the page.");
  throw why instanceof DownloadFailed ? why : new Refused(404, { detail }, 0);
}

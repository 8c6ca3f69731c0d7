// Paginated lists with search as you type. They load 100 rows at a time.
import { button, fill, icon, isComposing, make } from "./dom.js";
import { blobLink } from "./download.js";
import { locale } from "./language.js";
import { t } from "./view_language.js";

// Maximum number of rows shown. Beyond that, the user must refine the search.
const MOST = 1000;

/** @typedef {{rows: any[], next: string | null}} Part */

// Builds the URL fragment of a view, such as #people?begins=car&open=UUID.
/** @param {string} tab @param {Record<string, string>} query */
export function address(tab, query) {
  const text = new URLSearchParams(Object.entries(query).filter(([, value]) => value)).toString();
  return `#${tab}${text && `?${text}`}`;
}

/** @param {string | number} time */
export const date = (time) => new Date(time).toLocaleDateString(locale, { dateStyle: "medium" });

/** @param {number} count */
export const people = (count) => (count === 1 ? "1 user" : `${count.toLocaleString()} users`);

// Returns a link that downloads rows as CSV. A leading apostrophe prevents formula injection, as in
// src/lists/row.c.
/** @param {string} download @param {string[][]} rows */
export function sheet(download, rows, text = "") {
  const field = (/** @type {string} */ one) => `"${one.replace(/^(?='*[=+@-]|[\t\r])/, "'").replaceAll('"', '""')}"`;
  const file = new Blob(["\ufeff", ...rows.map((row) => `${row.map(field).join(",")}\r\n`)], { type: "text/csv" });
  return blobLink(file, download, text);
}

// Compares names in natural order, so that 7b sorts before 10a.
export const byName = new Intl.Collator(locale, { numeric: true }).compare;

/** @param {Person} a @param {Person} b */
export const byLogin = (a, b) => byName(a.login, b.login);

/**
 * Creates the button of a row in a dialog. An error appears in that row, because the dialog would cover a toast.
 * @param {string} text @param {string} subject Tells screen readers which row it is.
 * @param {() => Promise<unknown>} act Resolves to false if the user cancels.
 */
export function rowButton(text, subject, act) {
  const wrong = make("p", { className: "wrong small", role: "alert" });
  // Disabling the button has taken the focus from it.
  const refocus = () => {
    one.disabled = false;
    one.focus();
  };
  /** @param {Error} why */
  const report = (why) => {
    wrong.textContent = why.message;
    one.after(wrong);
    refocus();
  };
  const run = () => act().then((result) => result === false && refocus(), report);
  const one = button(text, () => (wrong.remove(), run()), { "aria-label": `${text}: ${subject}` });
  return one;
}

/**
 * Lets Enter in a search field press the "Add" button of the only or the exact match. With several matches, it focuses the first.
 * @param {HTMLInputElement} input @param {HTMLElement} rows @param {() => Promise<void>} load Resolves when the rows are current.
 */
export function addOnEnter(input, rows, load) {
  input.addEventListener("keydown", async (event) => {
    if (event.key !== "Enter" || event.repeat || isComposing(event)) return;
    const { value } = input;
    // After a failed request, the rows belong to an earlier search.
    fill(rows);
    await load();
    if (input.value !== value || document.activeElement !== input) return;
    const buttons = Array.from(rows.querySelectorAll("button")),
      exact = buttons.find((one) => one.getAttribute("aria-label")?.toLowerCase().endsWith(`: ${value.trim().toLowerCase()}`));
    if (exact || rows.children.length === 1) (exact ?? buttons[0])?.click();
    else buttons[0]?.focus();
  });
}

/** @param {HTMLAnchorElement | null} link */
const opens = (link) => link?.hash.match(/open=[^&]*/)?.[0];

/**
 * Renders the rows from `ask` into `body`. `ask` receives the query parameter for the next page. `load` reloads the list; calls during a request are merged into one further request.
 * @param {HTMLElement} body @param {(after: string) => Promise<Part>} ask @param {(row: any) => HTMLElement} show
 * @param {(count: number) => Content} end Returns the footer of a complete list.
 * @param {number} most The maximum number of rows. A list without a search passes Infinity.
 */
export function list(body, ask, show, end, most = MOST) {
  const foot = make("div", { className: "foot soft", role: "status" });
  let again = false,
    count = 0;
  /** @type {Promise<void> | null} */
  let busy = null;
  /** @param {string} after */
  const part = async (after) => {
    const slow = setTimeout(() => fill(foot, t("Loading…")), 300);
    try {
      const { rows, next } = await ask(after && `&after=${encodeURIComponent(after)}`);
      if (again) return;
      const focus = opens(body.querySelector("a:focus"));
      if (!after) fill(body);
      count = rows.length + (after ? count : 0);
      const shown = rows.map(show);
      body.append(...shown);
      // After "More", move the focus to the first new row.
      if (after && shown[0]) (shown[0].querySelector("a") ?? Object.assign(shown[0], { tabIndex: -1 })).focus();
      else if (focus)
        Array.from(body.querySelectorAll("a"))
          .find((one) => opens(one) === focus)
          ?.focus();
      if (!next) fill(foot, ...end(count));
      else if (count < most)
        fill(
          foot,
          t("Showing the first {count}", { count: `${count}` }),
          button(t("More"), () => run(next)),
        );
      else fill(foot, t("Showing the first {count}. Refine your search to find others.", { count: `${count}` }));
    } catch (why) {
      fill(
        foot,
        make("span", "wrong", /** @type {Error} */ (why).message),
        button(t("Try again"), () => run(after), { className: "retry" }),
      );
    } finally {
      clearTimeout(slow);
    }
  };
  /** @param {string} after */
  const all = async (after) => {
    await part(after);
    while (again) {
      again = false;
      await part("");
    }
    busy = null;
  };
  // Resolves when the response to the latest request has been rendered.
  const run = (after = "") => {
    again = !!busy;
    return (busy ??= all(after));
  };
  return { foot, load: () => run() };
}

/**
 * Creates the search field of a list. `/` focuses it, and the arrow keys move between it and the links in `body`.
 * @param {string} label @param {string} hint @param {HTMLElement} body @param {(text: string) => void} typed
 */
export function search(label, hint, body, typed, symbol = "search") {
  const input = make("input", {
    type: "search",
    "aria-label": label,
    placeholder: hint,
    autocomplete: "off",
    spellcheck: false,
    autocapitalize: "none",
    maxLength: 255,
    oninput: () => typed(input.value),
  });
  /** @param {KeyboardEvent} event */
  const leaf = (event) => {
    const step = { ArrowDown: 1, ArrowUp: -1 }[event.key];
    const links = [input, ...body.querySelectorAll("a")];
    const next = step && links[links.indexOf(/** @type {any} */ (event.target)) + step];
    if (!next || isComposing(event)) return;
    event.preventDefault();
    next.focus();
  };
  /** @param {KeyboardEvent} event */
  const back = (event) => {
    // The field is removed when the user signs out.
    if (!input.isConnected) removeEventListener("keydown", back);
    const writes = /** @type {HTMLElement} */ (event.target).closest("input:not([type=checkbox]), textarea, select, dialog");
    if (event.key !== "/" || writes || !input.offsetParent) return;
    event.preventDefault();
    input.select();
  };
  input.onkeydown = body.onkeydown = leaf;
  addEventListener("keydown", back);
  return { input, whole: make("div", { className: "search", role: "search", "aria-label": label }, icon(symbol), input) };
}

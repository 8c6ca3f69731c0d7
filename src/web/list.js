// Lists out of the server: what is typed is looked for at once, and 100 rows are shown at a time.
import { button, fill, icon, inRow, make } from "./dom.js";
import { panel } from "./panel.js";

const MOST = 1000; // rows; who has not found it by then looks for more letters

/** @typedef {{rows: any[], next: string | null}} Part */

// Where somebody is: #people?begins=car&open=UUID
/** @param {string} tab @param {Record<string, string>} query */
export function address(tab, query) {
  const text = new URLSearchParams(Object.entries(query).filter(([, value]) => value)).toString();
  return `#${tab}${text && `?${text}`}`;
}

/** @param {string | number} time */
export const date = (time) => new Date(time).toLocaleDateString(undefined, { dateStyle: "medium" });

/** @param {number} count */
export const people = (count) => (count === 1 ? "1 user" : `${count.toLocaleString()} users`);

// A link to rows as a file. A spreadsheet is not to compute what somebody wrote: an apostrophe, as in src/lists/row.c.
/** @param {string} download @param {string[][]} rows */
export function sheet(download, rows, text = "") {
  const field = (/** @type {string} */ one) => `"${one.replace(/^(?='*[=+@-]|[\t\r])/, "'").replaceAll('"', '""')}"`;
  const file = new Blob(["\ufeff", ...rows.map((row) => `${row.map(field).join(",")}\r\n`)], { type: "text/csv" });
  return make("a", { href: URL.createObjectURL(file), download }, text);
}

// Numbers within names by their value: 7b, 10a.
export const byName = new Intl.Collator(undefined, { numeric: true }).compare;

/** @param {Person} a @param {Person} b */
export const byLogin = (a, b) => byName(a.login, b.login);

/** @param {HTMLAnchorElement | null} link */
const opens = (link) => link?.hash.match(/open=[^&]*/)?.[0];

/**
 * The rows that `ask` gives, in `body`; it is given the piece of the query that asks for what follows. `load` asks anew, one question at a time: of what is wanted meanwhile, the last.
 * @param {HTMLElement} body @param {(after: string) => Promise<Part>} ask @param {(row: any) => HTMLElement} show
 * @param {(count: number) => Content} end What stands below the last row.
 */
export function list(body, ask, show, end) {
  const foot = make("div", { className: "foot soft", role: "status" });
  let again = false, count = 0;
  /** @type {Promise<void> | null} */
  let busy = null;
  /** @param {string} after */
  const part = async (after) => {
    const slow = setTimeout(() => fill(foot, "Loading…"), 300);
    try {
      const { rows, next } = await ask(after && `&after=${encodeURIComponent(after)}`);
      if (again) return;
      const focus = opens(body.querySelector("a:focus"));
      if (!after) fill(body);
      count = rows.length + (after ? count : 0);
      const shown = rows.map(show);
      body.append(...shown);
      if (after) shown[0]?.querySelector("a")?.focus(); // who pressed More goes on there
      else if (focus) Array.from(body.querySelectorAll("a")).find((one) => opens(one) === focus)?.focus();
      if (!next) fill(foot, ...end(count));
      else if (count < MOST) fill(foot, `Showing the first ${count}`, button("More", () => run(next)));
      else fill(foot, `Showing the first ${count}. Refine your search to find others.`);
    } catch (why) {
      fill(foot, make("span", "wrong", /** @type {Error} */ (why).message), button("Try again", () => run(after)));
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
  // Done when the answer to the last question is shown.
  const run = (after = "") => {
    again = !!busy;
    return (busy ??= all(after));
  };
  return { foot, load: () => run() };
}

/**
 * A page of two columns: a list, and what is open of it; on a phone one in the place of the other. Gives what shows
 * something there, or leads back to an element of the list.
 * @param {HTMLElement} root @param {string} title @param {string} about @param {Node[]} tools Beside the title.
 * @param {Node[]} above The list. @param {Node[]} content Of the list. @param {() => void} close What is open.
 */
export function columns(root, title, about, tools, above, content, close) {
  const side = make("div", { className: "side", onkeydown: (/** @type {KeyboardEvent} */ { key }) => {
    if (key === "Escape") close();
  } });
  root.className = "admin";
  root.append(make("main", {}, make("div", "head", make("div", "grow", make("h1", {}, title),
    make("p", "soft", about)), ...tools), make("div", "two",
    make("div", "left", inRow(...above), make("div", "sheet rows", ...content)), side)));
  /** @type {unknown} */
  let last;
  return async (/** @type {Promise<HTMLElement> | null} */ made, /** @type {HTMLElement} */ back) => {
    last = made;
    const content = await made?.catch((why) => panel(close, make("span", "wrong", why.message)));
    if (last !== made) return; // another one meanwhile
    fill(side, content);
    const heading = /** @type {HTMLElement | null} */ (side.querySelector("h2[tabindex]"));
    if (heading || !matchMedia("(max-width: 48rem)").matches) (heading || back).focus(); // a phone would show its keyboard
  };
}

/**
 * The field above a list. `/` leads to it, the arrows from it into the links of `body` and back.
 * @param {string} label @param {string} hint @param {HTMLElement} body @param {(text: string) => void} typed
 */
export function search(label, hint, body, typed, symbol = "search") {
  const input = make("input", { type: "search", "aria-label": label, placeholder: hint, autocomplete: "off", spellcheck: false,
    autocapitalize: "none", maxLength: 255, oninput: () => typed(input.value) });
  /** @param {KeyboardEvent} event */
  const leaf = (event) => {
    const step = { ArrowDown: 1, ArrowUp: -1 }[event.key];
    const links = [input, ...body.querySelectorAll("a")];
    const next = step && links[links.indexOf(/** @type {any} */ (event.target)) + step];
    if (!next) return;
    event.preventDefault();
    next.focus();
  };
  /** @param {KeyboardEvent} event */
  const back = (event) => {
    if (!input.isConnected) removeEventListener("keydown", back); // signed out
    const writes = /** @type {HTMLElement} */ (event.target).closest("input:not([type=checkbox]), textarea, select, dialog");
    if (event.key !== "/" || writes || !input.offsetParent) return;
    event.preventDefault();
    input.select();
  };
  input.onkeydown = body.onkeydown = leaf;
  addEventListener("keydown", back);
  return { input, whole: make("div", { className: "search", role: "search", "aria-label": label }, icon(symbol), input) };
}

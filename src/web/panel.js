// The detail panel beside a list, and the editing of a record that other admins may change concurrently.
import "./admin_styles.js";
import {
  box,
  closer,
  destructive,
  fill,
  focusedCloser,
  form,
  inRow,
  isComposing,
  loadFailure,
  make,
  preventEscape,
  reopen,
  when,
} from "./dom.js";
import { Refused } from "./herald.js";
import { t } from "./view_language.js";

/** @param {() => void} close @param {Content} title */
export const panel = (close, ...title) =>
  make(
    "aside",
    "sheet form",
    make(
      "div",
      "row",
      make("h2", { className: "grow row", tabIndex: -1 }, ...title),
      make("button", { className: "bare", "aria-label": "Close", onclick: close }, "✕"),
    ),
  );

/**
 * Creates a checkbox, or a radio button if `props` has that type, with a label and an optional hint below the label.
 * @param {Node | string} label @param {string} hint @param {Record<string, any>} [props]
 */
export function checkbox(label, hint, props = {}) {
  const input = make("input", { type: "checkbox", ...props });
  return { input, whole: make("label", "tick option", input, make("span", {}, label, hint && make("small", "soft", hint))) };
}

/**
 * Asks before an action that cannot simply be reversed. Resolves to false if the admin cancels.
 * @param {string} title @param {Content} consequence @param {string} action The label of the confirming button.
 * @param {Content} details Shown below the consequence. @returns {Promise<boolean>}
 */
export const confirmAction = (title, consequence, action, isDestructive = true, ...details) =>
  new Promise((done) => {
    const [confirm, cancel] = [closer(action), focusedCloser(t("Cancel"))];
    confirm.className = isDestructive ? "main alarm" : "main";
    confirm.addEventListener("click", () => done(true));
    box(title, make("p", {}, ...consequence), ...details, inRow(confirm, cancel)).onclose = () => done(false);
  });

// Protects a dialog whose content cannot be shown again: Escape does not close it, and leaving the page asks first.
/** @param {HTMLDialogElement} dialog */
export function lockDialog(dialog) {
  const prevent = (/** @type {Event} */ event) => event.preventDefault();
  preventEscape(dialog);
  addEventListener("beforeunload", prevent);
  dialog.addEventListener("close", () => removeEventListener("beforeunload", prevent));
}

/**
 * Gives a form the class `unsaved` while it has edits, so that leaving its panel or the page asks first.
 * @param {HTMLFormElement} whole @param {() => boolean} isEdited
 */
export function guardEdits(whole, isEdited) {
  // A button can add or remove a row of the form.
  for (const type of ["input", "click"]) whole.addEventListener(type, () => whole.classList.toggle("unsaved", isEdited()));
  return whole;
}

export const confirmDiscard = () =>
  confirmAction("Discard unsaved changes?", ["Your edits in this panel have not been saved."], "Discard");

// Lets the visible panel go without a question, for example because its record was deleted.
export function discardEdits() {
  for (const one of document.querySelectorAll("#page > :not([hidden]) .unsaved")) one.classList.remove("unsaved");
}

addEventListener("beforeunload", (event) => document.querySelector(".unsaved") && event.preventDefault());

/** @param {string} hash */
const openRecord = (hash) => hash.match(/open=[^&]*/)?.[0];

/**
 * Lays out a list and a detail panel side by side, or one at a time on a phone. Returns a function that shows a
 * panel or, given null, closes it and returns the focus to the list. It asks before it discards unsaved edits.
 * @param {HTMLElement} root @param {string} title @param {string} about @param {Node[]} tools Shown beside the title.
 * @param {Node[]} above Shown above the list. @param {Node[]} content The list. @param {() => void} close Closes the panel.
 */
export function columns(root, title, about, tools, above, content, close) {
  const side = make("div", {
    className: "side",
    onkeydown: (/** @type {KeyboardEvent} */ event) => {
      if (event.key === "Escape" && !isComposing(event)) close();
    },
  });
  root.className = "admin";
  root.append(
    make(
      "main",
      {},
      make("div", "head", make("div", "grow", make("h1", {}, title), make("p", "soft", about)), ...tools),
      make("div", "two", make("div", "left", inRow(...above), make("div", "sheet rows", ...content)), side),
    ),
  );
  /** @type {unknown} */
  let last;
  // The address of the panel that is shown.
  let shownAt = "";
  /** @type {Promise<boolean> | null} */
  let question = null;
  const mayReplace = async () => {
    if (root.hidden || openRecord(location.hash) === openRecord(shownAt)) return false;
    question ??= confirmDiscard();
    const discards = await question;
    question = null;
    if (!discards && !root.hidden) location.replace(shownAt);
    return discards;
  };
  return async (/** @type {Promise<HTMLElement> | null} */ made, /** @type {HTMLElement} */ back) => {
    const { hash } = location;
    last = made;
    const content = await made?.catch((why) => {
      if (why instanceof Refused && why.status < 500) return panel(close, make("span", "wrong", why.message));
      const failed = panel(close, "Not loaded");
      failed.append(loadFailure(why, reopen));
      return failed;
    });
    // Another panel was requested while this one was loading.
    if (last !== made) return;
    if (side.querySelector(".unsaved") && !((await mayReplace()) && last === made)) return;
    shownAt = hash;
    fill(side, content);
    const heading = /** @type {HTMLElement | null} */ (side.querySelector("h2[tabindex]"));
    // On a phone, do not focus the search field, which would open the keyboard.
    if (heading || !matchMedia("(max-width: 48rem)").matches) (heading || back).focus();
  };
}

// Works like JSON.parse(), but a number that JavaScript would round keeps its digits when it is sent again.
/** @param {string} text */
export function parseExactly(text) {
  const { rawJSON } = /** @type {any} */ (JSON); // Older browsers lack it.
  /** @param {string} _ @param {unknown} value @param {{source: string}} [context] */
  const keepDigits = (_, value, context) =>
    typeof value === "number" && context && context.source !== String(value) ? rawJSON(context.source) : value;
  return JSON.parse(text, rawJSON && keepDigits);
}

/** A user, group or application as last read from the server. */
export class Entry {
  /** @type {Record<string, any>} */
  now = {};
  tag = "";

  /** @param {Herald} herald @param {string} path */
  constructor(herald, path) {
    this.herald = herald;
    this.path = path;
  }

  /** @param {Response} answer */
  async #take(answer) {
    this.now = parseExactly(await answer.text());
    this.tag = answer.headers.get("etag") || "";
  }

  async read() {
    await this.#take(await this.herald.ask("GET", this.path));
  }

  /** @param {Record<string, any>} patch @param {Record<string, string>} [headers] */
  async change(patch, headers) {
    await this.#take(await this.herald.ask("PATCH", this.path, patch, headers));
  }

  /**
   * Deletes the record after the user types its name to confirm.
   * @param {string} name @param {Content} words @param {() => void} done @param {Node[]} more Alternative actions, shown beside the button.
   */
  remove(name, words, done, ...more) {
    const dialog = box(
      `Delete ${name}?`,
      ...words,
      when(
        destructive(
          form(
            [{ name: "typed", label: `Type “${name}” to confirm` }],
            "Delete",
            async () => {
              await this.herald.request("DELETE", this.path);
              dialog.close();
              discardEdits();
              done();
            },
            ...more,
            closer("Cancel"),
          ),
        ),
        (field) => field("typed") === name,
      ),
    );
  }
}

// The number of times that a save is sent while other fields of the record keep changing.
const SAVE_ATTEMPTS = 3;

// The API omits a field that is empty or false.
/** @param {unknown} value */
const canonical = (value) => JSON.stringify(value || []);

/** Connects a form to an Entry, so that a save sends only the fields that this admin edited. */
export class Edits {
  #entry;
  #controls;
  // The values of the controls before the admin edited them, and the record that those values came from.
  #initial;
  #known;

  /** @param {Entry} entry @param {FormControls} controls */
  constructor(entry, controls) {
    this.#entry = entry;
    this.#controls = controls;
    this.#initial = controls.read();
    this.#known = entry.now;
  }

  // The fields whose controls the admin has changed.
  get edited() {
    return this.#differences(this.#initial);
  }

  /** @param {string} field @param {unknown} a @param {unknown} b */
  #same(field, a, b) {
    return canonical(a) === canonical(b) && (!a === !b || !this.#controls.nullable?.includes(field));
  }

  /** @param {Record<string, any>} values */
  #differences(values) {
    return Object.entries(this.#controls.read())
      .filter(([field, value]) => !this.#same(field, value, values[field]))
      .map(([field]) => field);
  }

  // Throws if someone else has changed one of the same fields. The next save then overwrites that change.
  async save() {
    const entry = this.#entry,
      { read, linked = [] } = this.#controls,
      { edited } = this,
      values = read();
    const fields = edited.some((field) => linked.includes(field)) ? [...new Set([...edited, ...linked])] : edited;
    for (let attempt = 1; fields.length > 0; attempt++) {
      this.#refuseConflicts(fields, values);
      try {
        await entry.change(Object.fromEntries(fields.map((field) => [field, values[field]])), { "If-Match": entry.tag });
        break;
      } catch (why) {
        if (!(why instanceof Refused) || why.status !== 412 || attempt === SAVE_ATTEMPTS) throw why;
        await entry.read();
      }
    }
    // The admin may have typed on during the request.
    this.#showRecord(this.#differences(values));
  }

  /** @param {string[]} fields @param {Record<string, any>} values */
  #refuseConflicts(fields, values) {
    const { now } = this.#entry;
    const conflicts = fields.filter((field) =>
      [this.#known, values].every((other) => !this.#same(field, now[field], other[field])),
    );
    if (conflicts.length === 0) return;
    const news = conflicts.map((field) => {
      const parts = [now[field]].flat(),
        text = parts.every((part) => typeof part === "string") ? parts.join(", ") : "";
      return `the ${this.#controls.names[field]} ${text ? `is now “${text}”` : "has changed"}`;
    });
    this.#showRecord(this.edited);
    const detail = `Someone else edited this: ${news.join(", ")}. Save again to apply your changes.`;
    throw new Refused(412, { detail, field: conflicts[0] }, 0);
  }

  /** @param {string[]} unsaved The fields whose controls keep the admin's input. All others get the record's values. */
  #showRecord(unsaved) {
    const { now } = this.#entry,
      { read, show } = this.#controls;
    for (const field of Object.keys(read())) if (!unsaved.includes(field)) show(field);
    this.#initial = { ...read(), ...Object.fromEntries(unsaved.map((field) => [field, now[field]])) };
    this.#known = now;
  }
}

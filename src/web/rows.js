// Renders messages as rows with sender, time and text. At most 300 rows are kept.
import { read } from "./activity.js";
import { day, fill, hour, icon, make, name } from "./dom.js";
import { called, shield } from "./avatar.js";

const MOST = 300;
// Consecutive messages from one sender within this interval are grouped.
const TOGETHER_MS = 5 * 60_000;

// Turns URLs into links and leaves all other text unchanged.
/** @param {string} text */
export function linked(text) {
  const whole = make("bdi");
  let from = 0;
  for (const match of text.matchAll(/https?:\/\/[^\s<>"“”«»]+/gi)) {
    const address = match[0].replace(/[.,;:!?'’)\]]+$/, (end) => end.startsWith(")") && match[0].includes("(") ? ")" : "");
    whole.append(text.slice(from, match.index), make("a", { href: address, target: "_blank", rel: "noopener noreferrer" }, address));
    from = /** @type {number} */ (match.index) + address.length;
  }
  whole.append(text.slice(from));
  return whole;
}

// Creates a message row with avatar, sender and time.
/** @param {string} login @param {number} at @param {Content} content @param {Content} beside @param {Content} behind */
export function line(login, at, content, beside = [], ...behind) {
  const when = { dateTime: new Date(at).toISOString(), title: new Date(at).toLocaleString() };
  return make("li", { className: "say", "data-login": login },
    shield(login), make("time", when, hour(at)),
    make("div", "by", make("b", {}, called(login)), ...beside, make("time", when, hour(at))),
    make("p", {}, ...content), ...behind);
}

export class Rows {
  /** @type {Row[]} */
  #rows = [];
  #only = { login: "", text: "" };
  none = make("p", { className: "quiet", role: "status", hidden: true }, "No line here has that. Empty the field above to see all of them.");
  /** @type {(login: string) => boolean} Whether the current user may delete this sender's messages. */
  may = () => false;
  /** @type {(row: Row) => void} Called when a row's delete button is pressed. */
  remove = () => {};

  /** @param {HTMLOListElement} list */
  constructor(list) {
    this.list = list;
  }

  /** @param {Row} row */
  #append(row) {
    this.#rows.push(row);
    this.list.append(row.item);
  }

  /** @param {Heard} heard */
  add({ activity, at, name: origin }) {
    const login = String(activity.authenticated_user ?? "");
    const { kind, text, as } = read(activity, login, at);
    const last = this.#rows[this.#rows.length - 1];
    if (last && day(last.said[0].at) !== day(at)) this.rule(day(at), at);
    const one = { text, at, name: origin.join("/") };
    if (last && kind && last.kind === kind && last.login === login && last.as === as) {
      last.said = [one, ...last.said].slice(0, MOST);
      return this.#draw(last);
    }
    const row = { login, as, kind, said: [one], item: make("li") };
    this.#append(row);
    this.#draw(row);
  }

  /** @param {Row} row */
  #draw(row) {
    const { login, as, said: [{ at }] } = row;
    const bin = this.may(login) && make("button", { className: "bare bin", title: "Delete", onclick: () => this.remove(row) }, icon("bin"));
    const item = line(login, at, this.#content(row), [as && make("span", {}, "as ", name(as))], bin);
    row.item.replaceWith(item);
    row.item = item;
  }

  /** @param {Row} row */
  #content({ kind, said: [{ text }, ...before] }) {
    const open = () => more.replaceWith(make("span", "soft", "\n", linked(before.map((one) => one.text).join("\n"))));
    const more = make("button", { className: "link small soft", onclick: open }, `and ${before.length} before`);
    return [kind && make("span", "kind", name(kind)), linked(text), ...(before.length ? [" ", more] : [])];
  }

  // Appends a separator with a notice.
  /** @param {string} text @param {number} at @returns {HTMLElement} */
  rule(text, at) {
    const item = make("li", "rule", text);
    this.#append({ item, login: "", as: "", kind: "", said: [{ text, at, name: "" }] });
    return item;
  }

  // Removes a deleted message. An emptied row becomes a placeholder, so that other rows do not move.
  /** @param {string} gone The message ID. */
  gone(gone) {
    const row = this.#rows.find(({ said }) => said.some(({ name }) => name === gone));
    if (!row) return;
    const left = row.said.filter(({ name }) => name !== gone);
    if (left.length) {
      row.said = left;
      this.#draw(row);
      return this.arrange();
    }
    row.kind = row.said[0].text = "";
    row.item.querySelector(".bin")?.remove();
    fill(/** @type {Element} */ (row.item.querySelector("p")), make("span", "soft", "Deleted."));
  }

  // Filters rows by sender or by text. Other rows are hidden, not removed.
  /** @param {{login: string, text: string}} only */
  only(only) {
    this.#only = only;
    this.arrange();
  }

  /** @param {Row} row */
  #shows({ login, as, kind, said: [{ text }] }) {
    if (this.#only.login) return login === this.#only.login;
    return !this.#only.text || login !== "" && `${login} ${as} ${kind} ${text}`.toLowerCase().includes(this.#only.text.toLowerCase());
  }

  /** Drops the oldest rows, applies the filter, and groups consecutive rows by sender. */
  arrange() {
    for (const { item } of this.#rows.splice(0, this.#rows.length - MOST)) item.remove();
    /** @type {Row | null} */
    let before = null;
    for (const row of this.#rows) {
      row.item.hidden = !this.#shows(row);
      if (row.item.hidden) continue;
      const together = before !== null && row.login !== "" && before.login === row.login && before.as === row.as && row.said[0].at - before.said[0].at < TOGETHER_MS;
      row.item.classList.toggle("first", row.login !== "" && !together);
      row.item.classList.toggle("same", together && before !== null && hour(before.said[0].at) === hour(row.said[0].at));
      before = row;
    }
    this.none.hidden = before !== null || !(this.#only.login || this.#only.text);
  }
}

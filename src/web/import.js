// The Import admin page: previews a file of users, then imports it. The import continues while another tab of
// the UI is open.
import "./admin_styles.js";
import { button, fill, inRow, make, name, pause } from "./dom.js";
import { Refused } from "./herald.js";
import { people, sheet } from "./list.js";

// The server's upload limit, in bytes.
const MOST = 1024 * 1024;
/** @type {Record<string, string>} */
const COLUMNS = {
  login: "Username", name: "Full name", first_name: "First name", last_name: "Last name", password: "Password", email: "Email",
  groups: "Groups", disabled: "Disabled", "": "Ignore",
};

// Guesses windows-1252 for a file that is not UTF-8, because files saved on Windows do not declare their
// encoding.

/** @param {File} file */
async function encodingOf(file) {
  const bytes = new Uint8Array(await file.arrayBuffer());
  try {
    new TextDecoder("utf-8", { fatal: true }).decode(bytes);
    return "";
  } catch {
    // The server recognizes UTF-16 by its byte order mark.
    return bytes[0] >= 0xfe && bytes[1] >= 0xfe ? "" : "windows-1252";
  }
}

/** @param {Line[]} lines */
const listed = (lines, file = "refused.csv") => [
  make("ul", "small", ...lines.slice(0, 20).map(({ line, login, why }) => make("li", {}, `Line ${line}: `, make("b", {}, name(login)), " ", name(why)))),
  sheet(file, [["line", "login", "reason"], ...lines.map(({ line, login, why }) => [`${line}`, login, why])], "Download as CSV"),
];

/** @type {Tab} */
export const open = (root, { herald }) => {
  let file = new File([], ""), encoding = "", ended = false;
  /** @type {Record<string, string>} Maps a Herald field to the column that the user selected for it. */
  let chosen = {};
  const about = make("p", "soft");
  const body = make("div", { className: "form", "aria-live": "polite" });
  const input = make("input", { type: "file", accept: ".xlsx,.ods,.csv,.tsv,.txt,.json,.jsonl,.ndjson,.ldif,.ldf,.htpasswd" });
  root.className = "admin";
  root.append(make("main", {}, make("div", "head", make("div", "grow", make("h1", {}, "Import"), about)), make("div", "form", make("div", "sheet form", make("label", {}, "File", input),
    make("p", "soft", "Choose a spreadsheet (xlsx, ods or CSV), or a JSON, LDIF or htpasswd file. You see a preview first.")), body)));

  /** @param {Record<string, string>} more @returns {Promise<Read>} */
  const ask = (more) => {
    const columns = Object.entries(chosen).map((pair) => pair.join("=")).join(",");
    const query = Object.entries({ file: file.name, columns, encoding, ...more }).filter(([, value]) => value);
    return herald.request("POST", `/v1/import?${query.map(([key, value]) => `${key}=${encodeURIComponent(value)}`).join("&")}`, file);
  };

  /** @param {Read["columns"][0]} column */
  const choice = ({ name: title, is = "" }) => {
    const select = make("select", { onchange: () => {
      if (is) chosen[is] = "";
      if (select.value) chosen[select.value] = title;
      look();
    } }, ...Object.entries({ [is]: is, ...COLUMNS }).map(([value, text]) => make("option", { value, selected: value === is }, text)));
    return make("label", {}, name(title), select);
  };

  /** @param {Read["first"][0]} one */
  const row = (one) => make("tr", {}, ...[one.login, one.name, one.email, one.groups.join(", "), one.password ? "••••••••" : "none", one.disabled ? "Disabled" : "Enabled"].map((text) => make("td", {}, name(text))));

  /** @param {string} title @param {number} count @param {Content} more */
  const count = (title, count, ...more) => (count ? [make("dt", "number", count.toLocaleString()), make("dd", {}, title, ...more)] : []);

  /** @param {Read} seen */
  const show = (seen) => {
    const picks = make("div", { className: "sheet picks", role: "group", "aria-label": "Column mapping" }, ...seen.columns.map(choice));
    const all = seen.made + seen.present + seen.refused;
    const table = make("div", { className: "sheet rows scroll", tabIndex: 0, role: "region", "aria-label": "Preview" }, make("table", {}, make("tr", {}, ...["Username", "Full name", "Email", "Groups", "Password", "Status"].map((text) => make("th", {}, text))), ...seen.first.map(row)),
    make("div", "foot soft", `First ${seen.first.length} of ${all.toLocaleString()}`));
    const what = make("div", "sheet form", make("dl", "counts", ...count("to import", seen.made),
      ...count("of them have no password and cannot sign in until one is set", seen.no_password),
      ...count("of them are disabled", seen.disabled),
      ...count("already exist", seen.present),
      ...count("cannot be imported:", seen.refused, ...(seen.refused ? listed(seen.lines) : [])),
      ...count("to review:", seen.notes.length, ...(seen.notes.length ? listed(seen.notes, "check.csv") : []))));
    if (seen.trouble) fill(what, make("p", "wrong", !all && seen.columns.length ? "No username column found. Select it above, or name it “login” in the header row." : seen.trouble), ...what.childNodes);
    const label = seen.made ? `Import ${people(seen.made)}` : `Add ${people(seen.joined)} to groups`;
    if (seen.made || seen.joined) what.append(inRow(make("button", { className: "main", onclick: () => work(seen, what) }, label)));
    if (!all && seen.trouble?.includes("an account exists")) what.append(make("p", "soft", seen.trouble));
    fill(body, seen.columns.length && picks, seen.first.length && table, what);
    about.textContent = [file.name, seen.separator && `${{ ",": "commas", ";": "semicolons", "|": "pipes" }[seen.separator] || "tabs"} between fields`].filter(Boolean).join(", ");
  };

  const look = async () => {
    const asked = file;
    about.textContent = file.name;
    try {
      if (file.size > MOST) throw new Error("This file is larger than 1 MB. Split it, or use the herald import command.");
      const seen = await ask({ preview: "true" });
      if (asked === file) show(seen);
    } catch (why) {
      if (asked === file) fill(body, make("p", { className: "wrong", role: "alert" }, /** @type {Error} */ (why).message));
    }
  };
  input.onchange = async () => {
    if (!input.files?.[0]) return;
    [file] = input.files;
    chosen = {};
    encoding = file.size > MOST ? "" : await encodingOf(file);
    await look();
  };

  // Imports the file in batches. A batch whose response was lost is resent, and its users then count as
  // already existing.

  /** @param {Read} seen @param {HTMLElement} place */
  const work = async (seen, place) => {
    const all = seen.made + seen.present + seen.refused, done = { made: 0, present: 0, refused: 0 };
    /** @type {Line[]} */
    const lines = [];
    let after = "", stopped = false;
    const bar = make("progress", { max: all, value: 0, "aria-label": "Import progress" });
    const left = make("span", "soft", "You can use other pages of this app meanwhile.");
    const stop = make("button", { onclick: () => (stopped = true) }, "Stop");
    /** @param {BeforeUnloadEvent} event */
    const stay = (event) => event.preventDefault();
    const go = async () => {
      stopped = false;
      input.disabled = true;
      addEventListener("beforeunload", stay);
      fill(place, bar, inRow(stop, left));
      let wrong = "";
      while (!stopped && !ended && !wrong) {
        try {
          const piece = await ask({ after });
          for (const key of /** @type {const} */ (["made", "present", "refused"])) done[key] += piece[key];
          lines.push(...piece.lines);
          bar.value = done.made + done.present + done.refused;
          left.textContent = `${bar.value.toLocaleString()} of ${all.toLocaleString()}. You can use other pages of this app meanwhile.`;
          wrong = piece.trouble || "";
          after = piece.next || "";
          if (!after) break;
        } catch (why) {
          if (why instanceof Refused && why.status < 500) wrong = why.message;
          else left.textContent = "The server is busy or unreachable. Retrying…";
          await pause(1000);
        }
      }
      removeEventListener("beforeunload", stay);
      input.disabled = false;
      const over = !stopped && !wrong;
      const made = done.made + (over ? Math.max(0, done.present - seen.present) : 0);
      fill(place, make("h2", {}, over ? `${people(made)} imported` : `Stopped: ${people(made)} imported`), wrong && make("p", "wrong", wrong),
        ...(done.refused ? [make("p", {}, `${people(done.refused)} skipped:`), ...listed(lines)] : []),
        inRow(over ? make("a", { href: "#people" }, "View users") : button("Resume", go, { className: "main" })));
    };
    await go();
  };

  return { close: () => (ended = true) };
};

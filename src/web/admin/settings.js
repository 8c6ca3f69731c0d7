// The admin page for key-value settings. Its writes are conditional, so that concurrent edits are not lost.
import { box, button, closer, fill, form, inRow, make, toast } from "../dom.js";
import { serverLink } from "../download.js";
import { Refused } from "../herald.js";
import { address, date, list, search } from "../list.js";
import { columns, panel } from "../panel.js";
import { confirmLimits } from "./room_options.js";
import { perhaps } from "./server_status.js";

/** @type {Stored} */
const NOTHING = { bytes: null, text: "", tag: "" };

// Help for the settings that Herald itself reads.
/** @type {Record<string, string>} */
const KNOWN = {
  "cluster.election":
    "How the coordinator is elected: stable, bully, random, rank, or chain followed by node names in order of preference, such as: chain s2 s1 s3",
};

/** @param {string} key */
const path = (key) => `/v1/settings/${key.split("/").map(encodeURIComponent).join("/")}`;

/** @param {Herald} herald @param {string} key @returns {Promise<Stored>} */
async function read(herald, key) {
  const answer = await perhaps(herald.ask("GET", path(key)));
  if (!answer) return NOTHING;
  const bytes = await answer.arrayBuffer();
  const tag = answer.headers.get("etag") || "";
  try {
    return { bytes, tag, text: new TextDecoder("utf-8", { fatal: true, ignoreBOM: true }).decode(bytes) };
  } catch {
    return { bytes, tag, text: null };
  }
}

// Returns a setting's text without surrounding whitespace, or an empty string if it is missing or binary.
/** @param {Herald} herald @param {string} key */
export const readText = async (herald, key) => (await read(herald, key)).text?.trim() || "";

// Sets a setting, or deletes it if `text` is empty.
/** @param {Herald} herald @param {string} key @param {string} text */
export async function writeText(herald, key, text) {
  if (text) await herald.ask("PUT", path(key), new Blob([text]));
  else await perhaps(herald.ask("DELETE", path(key)));
}

// Renders `text`, highlighting the lines that are not in `other`.
/** @param {string} text @param {string} other */
function compared(text, other) {
  const known = new Set(other.split("\n"));
  return make(
    "pre",
    { tabIndex: 0 },
    ...text.split("\n").map((line) => make(known.has(line) ? "span" : "mark", {}, `${line}\n`)),
  );
}

/** @type {Map<string, {text: string, there: Stored}>} Unsaved edits, by key. */
const drafts = new Map();
/** @type {Map<string, Stored>} Previous values by key, for Undo. */
const before = new Map();

/**
 * @param {Page} page @param {string} key @param {{close: () => void, changed: () => void}} on
 */
async function editor({ herald }, key, on) {
  const draft = drafts.get(key);
  let there = draft?.there || (await read(herald, key));
  const whole = panel(on.close, make("code", { translate: false }, key));
  const heading = whole.children[0];
  const wrong = make("p", { className: "wrong", role: "alert" });
  const area = make("textarea", {
    rows: 14,
    spellcheck: false,
    translate: false,
    "aria-label": `Value of ${key}`,
    value: draft?.text ?? there.text,
  });
  // A textarea normalizes line endings to LF, so restore CRLF if the stored value used it.
  const lines = () => (there.text?.includes("\r\n") ? area.value.replaceAll("\n", "\r\n") : area.value);

  /** @param {BlobPart | null} bytes Null deletes the setting. @param {Stored} [old] The version to replace. */
  const put = async (bytes, old = there) => {
    wrong.textContent = "";
    /** @type {Record<string, string>} */
    const only = old.tag ? { "If-Match": old.tag } : { "If-None-Match": "*" };
    try {
      // Undo would not bring back what a lower limit deletes.
      if (!(await confirmLimits(herald, [{ setting: key, value: await new Blob([bytes ?? ""]).text() }]))) return;
      if (bytes === null) await herald.ask("DELETE", path(key), undefined, only);
      else await herald.ask("PUT", path(key), new Blob([bytes]), only);
      const now = await read(herald, key);
      before.set(key, old);
      drafts.delete(key);
      there = now;
      area.value = now.text || "";
      draw();
      on.changed();
      toast(bytes === null ? "Deleted." : "Saved.");
    } catch (why) {
      if (why instanceof Refused && (why.status === 412 || why.status === 404)) both(await read(herald, key));
      else wrong.textContent = /** @type {Error} */ (why).message;
    }
  };

  // Shows both versions side by side after an edit conflict.
  /** @param {Stored} now */
  const both = (now) => {
    const what = now.bytes === null ? "Someone else deleted this setting" : "Someone else changed this setting";
    const theirs = now.text === null ? make("p", {}, "Binary value") : compared(now.text, area.value);
    const keep = () => {
      drafts.delete(key);
      there = now;
      area.value = now.text || "";
      draw();
    };
    fill(
      whole,
      heading,
      make(
        "div",
        { className: "note", role: "alert" },
        make("b", {}, `${what} while you were editing`),
        make("br"),
        "Copy what you want to keep into your version, then save.",
      ),
      make(
        "div",
        "sides",
        make("div", {}, make("h3", {}, "Saved version"), theirs),
        make("div", {}, make("h3", {}, "Your version"), area),
      ),
      wrong,
      make(
        "div",
        "row",
        button("Save mine", () => put(lines(), now), { className: "main" }),
        make("button", { onclick: keep }, "Keep theirs"),
      ),
    );
    area.focus();
  };

  const save = button("Save", () => put(lines()), { className: "main" });
  const changed = () => {
    const same = area.value === (there.text || "").replaceAll("\r\n", "\n");
    if (same) drafts.delete(key);
    else drafts.set(key, { text: area.value, there });
    save.disabled = same && there.bytes !== null;
  };
  area.oninput = changed;

  const draw = () => {
    const old = before.get(key);
    const file = make("input", {
      type: "file",
      "aria-label": "Replace with a file",
      onchange: () => file.files?.[0] && put(file.files[0]),
    });
    const size = there.bytes instanceof ArrayBuffer ? there.bytes.byteLength : 0;
    const content =
      there.text === null
        ? [make("p", {}, `Binary value: ${size} bytes. `, serverLink(herald, path(key), key.replace(/.*\//, ""), "Download"))]
        : [area];
    fill(
      whole,
      heading,
      KNOWN[key] && make("p", "soft", KNOWN[key]),
      there.bytes === null && make("p", "soft", "This setting does not exist. Save to create it."),
      ...content,
      wrong,
      inRow(
        there.text === null ? file : save,
        old && button("Undo", () => put(old.bytes), { title: "Restore the previous value" }),
        make("span", "grow"),
        ...(there.bytes === null ? [] : [button("Delete", () => put(null), { className: "alarm" })]),
      ),
    );
    changed();
  };
  draw();
  return whole;
}

/** @type {Tab} */
export const open = (root, page) => {
  const { herald } = page;
  // Discard the previous user's drafts and undo history.
  drafts.clear();
  before.clear();
  const at = { begins: "", open: "" };
  const close = () => (location.hash = address("texts", { begins: at.begins }));
  const body = make("ul", "keys");
  const texts = list(
    body,
    async (after) => {
      const { settings, next } = await herald.request(
        "GET",
        `/v1/settings?limit=100&prefix=${encodeURIComponent(at.begins)}${after}`,
      );
      return { rows: settings, next };
    },
    (/** @type {Setting} */ one) =>
      make(
        "li",
        {},
        make(
          "a",
          { href: address("texts", { ...at, open: one.key }), "aria-current": one.key === at.open ? "true" : undefined },
          make("code", { translate: false }, one.key),
          make("span", "soft", date(one.modified_at)),
        ),
      ),
    (count) =>
      count
        ? []
        : [
            make("span", {}, at.begins ? "No matching keys." : "No settings yet."),
            at.begins && button(`Create ${at.begins}`, async () => create(), { className: "main" }),
          ],
  );
  const find = search("Search settings", "Key begins with…", body, (text) => {
    at.begins = text;
    history.replaceState(null, "", address("texts", at));
    texts.load();
  });
  const create = () => {
    const dialog = box(
      "New setting",
      form(
        [{ name: "key", label: "Key", value: at.begins, hint: "For example, timetable/monday", pattern: "[!-~]+" }],
        "Continue",
        async ({ key }) => {
          dialog.close();
          location.hash = address("texts", { begins: at.begins, open: key });
        },
        closer("Cancel"),
      ),
    );
  };
  const look = columns(
    root,
    "Key-value settings",
    "Replicated values for Herald and for your own applications",
    [make("a", { href: "#settings" }, "Back to Settings"), button("New setting", async () => create(), { className: "main" })],
    [find.whole],
    [body, texts.foot],
    close,
  );
  return {
    shown: async (query) => {
      Object.assign(at, { begins: query.get("begins") || "", open: query.get("open") || "" });
      find.input.value = at.begins;
      texts.load();
      await look(at.open ? editor(page, at.open, { close, changed: texts.load }) : null, find.input);
    },
  };
};

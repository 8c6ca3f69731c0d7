// The Settings admin page: access, the site's name and logo, the chat's rooms and retention. Each control but the
// logo's edits one `herald.*` setting. settings.js edits all settings as keys and values.
import { section } from "../account/account_section.js";
import { byteSize } from "../byte_size.js";
import { button, fill, form, inRow, loadFailure, make, reopen, toast, when } from "../dom.js";
import { checkbox, confirmDiscard, discardEdits, guardEdits } from "../panel.js";
import { usageMeter } from "../usage.js";
import { FILE_KEYS, fileSettings, loadFileSettings } from "./file_settings.js";
import { logoEditor } from "./logo_editor.js";
import { loadPrivacy, privacySection } from "./privacy.js";
import { AGES, confirmLimits, dropDown, NO_AGE } from "./room_options.js";
import { confirmLifetimes, loadSessionSettings, SESSION_KEYS, sessionSettings } from "./session_settings.js";
import { readText, writeText } from "./settings.js";
import { languageChoices } from "../language_menu.js";
import { SEE_OPTIONS } from "./manual.js";

const KEYS = {
  name: "herald.name",
  language: "herald.language",
  general: "herald.general",
  direct: "herald.direct",
  rooms: "herald.rooms",
  stream: "herald.public_stream",
  age: "herald.history.age",
  size: "herald.history.size",
  factor: "herald.admin_second_factor",
  userFactor: "herald.second_factor",
  ...FILE_KEYS,
  ...SESSION_KEYS,
};
/** @typedef {Record<keyof KEYS, string>} Values */

/** @type {Choice[]} */
const SIZES = [
  ["", "No limit (default)"],
  ["128MiB", "128 MiB"],
  ["256MiB", "256 MiB"],
  ["512MiB", "512 MiB"],
  ["1GiB", "1 GiB"],
  ["2GiB", "2 GiB"],
  ["4GiB", "4 GiB"],
];
/** @type {Choice[]} */
const DIRECT = [
  ["anyone", "Anyone can write to anyone"],
  ["shared", "Only between members of a group"],
  ["off", "Off"],
];
/** @type {Choice[]} */
const CREATORS = [
  ["", "Default"],
  ["anyone", "Every user except guests"],
  ["admins", "Only admins"],
];

// Returns the values in force, and the keys of the switches that nobody has set yet.
/** @param {AppPage} page @returns {Promise<[Values, string[]]>} */
async function load({ herald, about }) {
  // The defaults of General and direct messages depend on the database's origin, so the server reports the values in force.
  const [, now, files, sessions, general, direct, rooms, age, size, factor, userFactor, language] = await Promise.all([
    herald.loadAbout(),
    herald.request("GET", "/v1/read"),
    loadFileSettings(herald),
    loadSessionSettings(herald),
    ...[KEYS.general, KEYS.direct, KEYS.rooms, KEYS.age, KEYS.size, KEYS.factor, KEYS.userFactor, KEYS.language].map((key) =>
      readText(herald, key),
    ),
  ]);
  const values = {
    name: about.site_name?.trim() ?? "",
    language: language || "en",
    general: now.general ? "on" : "off",
    direct: now.direct,
    rooms,
    stream: now.public_stream === false ? "off" : "on",
    age,
    size,
    factor: factor === "on" ? factor : "",
    userFactor: userFactor === "on" ? userFactor : "",
    ...files,
    ...sessions,
  };
  return [values, [...(general ? [] : ["general"]), ...(direct ? [] : ["direct"])]];
}

/** @param {About} about */
function serverOptions(about) {
  const access = [
    [
      `registration = ${about.registration}`,
      about.registration === "open" ? "Anyone can create an account" : "Only admins can create accounts",
    ],
    [
      `anonymous = ${about.anonymous}`,
      about.anonymous !== "accept"
        ? "Anonymous users have no access"
        : about.public_stream === false
          ? "Anonymous users can connect, but the public stream is off"
          : "Anonymous users can read the public stream, and can post over TCP",
    ],
  ];
  // A private server reports the values that it enforces, which are not those of its configuration.
  const options = [...(about.private ? [] : access), [`max_message = ${about.max_message}`, "Maximum message size in bytes"]];
  return section(
    "Server options",
    make("p", "soft", `Change these in the server’s configuration. ${SEE_OPTIONS}`),
    make(
      "ul",
      "form",
      ...options.map(([option, text]) =>
        make("li", {}, make("code", { translate: false }, option), make("span", "soft line", text)),
      ),
    ),
  );
}

/** @param {string} value */
export function siteNameField(value) {
  // The server accepts 256 bytes, and a character of this field takes at most three.
  const input = make("input", { name: "name", value, placeholder: "Herald", maxLength: 80, autocomplete: "off" });
  const hint = make("small", {}, "Shown in the header, on the sign-in page and on printed passwords.");
  return { input, whole: make("label", {}, "Site name", input, hint) };
}

/** @param {string} value */
export const siteLanguageField = (value) =>
  dropDown(
    "language",
    "Site language",
    languageChoices(),
    value,
    "Used for e-mails, push notifications and printouts, and for browsers whose language Herald lacks. The admin tabs stay English.",
  );

/** @param {ServerStatus["history"]} history */
function usage({ bytes, limit, quota, expired }) {
  const removal = expired
    ? make("small", {}, `Expired messages are hidden and are being removed. Remaining: ${expired.toLocaleString()}`)
    : null;
  return quota ? make("p", "usage", `${byteSize(bytes)} used`, removal) : usageMeter(bytes, limit, removal);
}

// Returns the label of a control with its value, such as "Delete old messages (After 7 days)".
/** @param {HTMLElement} whole @param {string} field */
function describe(whole, field) {
  const input = /** @type {HTMLInputElement | HTMLSelectElement} */ (whole.querySelector(`[name="${field}"]`));
  const label = document.createTreeWalker(input.closest("label") ?? input, NodeFilter.SHOW_TEXT).nextNode()?.textContent;
  if (input instanceof HTMLSelectElement) return `${label} (${input.selectedOptions[0].text})`;
  return `${label} (${input.type !== "checkbox" ? input.value.trim() || "none" : input.checked ? "on" : "off"})`;
}

/**
 * @param {Herald} herald @param {Values} saved @param {ServerStatus} status @param {HTMLElement} logo
 * @param {(changes: Partial<Values>, report: string) => Promise<void>} finish Runs after all changes are stored.
 */
function settingsForm(herald, saved, status, logo, finish) {
  const title = siteNameField(saved.name);
  const language = siteLanguageField(saved.language);
  const general = checkbox(
    "General",
    "A room for all users except guests. While registration is open, anyone can join and read it.",
    {
      name: "general",
      checked: saved.general === "on",
    },
  );
  const stream = checkbox(
    "Public stream",
    "A live channel for all users except guests. It keeps only recent messages, and mutes do not apply there.",
    {
      name: "stream",
      checked: saved.stream === "on",
    },
  );
  const direct = dropDown("direct", "Direct messages", DIRECT, saved.direct);
  const rooms = dropDown(
    "rooms",
    "Who can create rooms",
    CREATORS,
    saved.rooms,
    `By default every user can, unless direct messages are restricted or the site was upgraded from a release without user rooms. With the option “directory = admin”, only admins can, whatever you choose. ${SEE_OPTIONS}`,
  );
  const age = dropDown(
    "age",
    "Delete old messages",
    [["", NO_AGE], ...AGES],
    saved.age,
    "Also applies to General and direct messages. A group can set its own limit.",
  );
  const size = dropDown(
    "size",
    "Storage for all messages",
    SIZES,
    saved.size,
    "Without a limit, each account can store 1 GiB. At a limit, the user who has written most loses their oldest messages.",
  );
  const files = fileSettings(saved);
  const sessions = sessionSettings(saved);
  const factor = checkbox(
    "Require a second factor for admins",
    "An admin who signs in with only a password has no admin rights until they set one up. This includes you.",
    { name: "factor", checked: saved.factor === "on" },
  );
  const userFactor = checkbox(
    "Require a second factor for all users",
    "Users and guests who sign in with only a password must set one up first. This includes you. Programs that use a password stop working until they get an app password.",
    { name: "userFactor", checked: saved.userFactor === "on" },
  );
  /** @type {Set<string>} The fields whose last write failed. The server may have stored them all the same. */
  const uncertain = new Set();
  const changes = () =>
    Object.fromEntries(
      Object.entries({
        name: title.input.value.trim(),
        language: language.input.value,
        general: general.input.checked ? "on" : "off",
        stream: stream.input.checked ? "on" : "off",
        direct: direct.input.value,
        rooms: rooms.input.value,
        age: age.input.value,
        size: size.input.value,
        ...files.values(),
        ...sessions.values(),
        // These are saved last, because they can end this admin's rights.
        userFactor: userFactor.input.checked ? "on" : "",
        factor: factor.input.checked ? "on" : "",
      }).filter(([key, value]) => uncertain.has(key) || value !== saved[/** @type {keyof Values} */ (key)]),
    );
  /** @param {Partial<Values>} wanted */
  const save = async (wanted) => {
    const fields = /** @type {(keyof Values)[]} */ (Object.keys(wanted));
    const limits = fields.map((field) => ({ setting: KEYS[field], value: wanted[field] ?? "" }));
    if (!(await confirmLimits(herald, limits)) || !(await confirmLifetimes(herald, wanted))) return;
    const names = fields.map((field) => describe(whole, field));
    for (const [i, field] of fields.entries()) {
      uncertain.add(field);
      await writeText(herald, KEYS[field], limits[i].value).catch((why) => {
        const stored = i > 0 ? `Saved: ${names.slice(0, i).join(", ")}. ` : "";
        why.message = `${stored}Not saved: ${names.slice(i).join(", ")}. ${why.message}`;
        throw why;
      });
      uncertain.delete(field);
      saved[field] = limits[i].value;
    }
    whole.classList.toggle("unsaved", isEdited()); // The admin may have typed on meanwhile.
    await finish(wanted, `Saved. Changed: ${names.join(", ")}.`);
  };
  const isEdited = () => Object.keys(changes()).length > 0;
  const whole = when(
    form(
      [
        section("Site", title.whole, language.whole, logo),
        section("Chat", general.whole, stream.whole, direct.whole, rooms.whole),
        section("Message history", age.whole, size.whole, usage(status.history)),
        files.whole,
        sessions.whole,
        section("Security", factor.whole, userFactor.whole),
      ],
      "Save",
      () => save(changes()),
    ),
    isEdited,
  );
  return guardEdits(whole, isEdited);
}

/** @type {Tab} */
export const open = (root, page) => {
  const heading = make("h1", { tabIndex: -1 }, "Settings"),
    access = make("div"),
    options = make("div"),
    body = make("div", "form");
  root.className = "admin";
  root.append(
    make(
      "main",
      "single",
      make(
        "div",
        "head",
        make("div", "grow", heading, make("p", "soft", "These apply to all users, on every node of a cluster.")),
        make("a", { href: "#files" }, "File usage"),
        make("a", { href: "#setup" }, "Setup guide"),
        make("a", { href: "#texts" }, "Key-value settings"),
      ),
      body,
    ),
  );

  /** @param {Partial<Values>} changes */
  const save = async (changes) => {
    if (body.querySelector(".unsaved") && !(await confirmDiscard())) return;
    for (const [key, value] of Object.entries(changes))
      await writeText(page.herald, KEYS[/** @type {keyof Values} */ (key)], value);
    discardEdits(); // The form would show outdated values.
    await finish(changes, "Saved.");
  };
  /** @param {Partial<Values>} changes @param {string} report */
  const finish = async (changes, report) => {
    if ((changes.factor || changes.userFactor) && (await page.herald.request("GET", "/v1/sessions/self")).needs_second_factor)
      return location.reload();
    await draw();
    page.refreshBanner();
    heading.focus({ preventScroll: true });
    toast(report);
  };
  const draw = async () => {
    const [[saved, unset], status, privacy] = await Promise.all([
      load(page),
      page.herald.request("GET", "/v1/status"),
      loadPrivacy(page.herald),
    ]);
    const reviewed = () => finish({}, "Saved.");
    fill(access, privacySection(page, privacy, status, reviewed));
    fill(options, serverOptions(page.about));
    // Unsaved edits survive a visit to another tab, and so does text that was typed during the requests.
    if (body.querySelector(".unsaved")) return;
    // Only an upgraded database has these switches off without anybody having chosen that.
    const offer =
      unset.length === 2 &&
      saved.general === "off" &&
      make(
        "div",
        "note form",
        make(
          "p",
          {},
          make("b", {}, "General and direct messages are off. "),
          "The upgrade left them off, so that users did not get new ways to reach each other without your decision.",
        ),
        inRow(
          button("Turn both on", () => save({ general: "on", direct: "anyone" }), { className: "main" }),
          button("Keep them off", () => save({ general: "off", direct: "off" })),
        ),
      );
    fill(body, offer, access, settingsForm(page.herald, saved, status, logoEditor(page), finish), options);
  };
  return {
    shown: () => void draw().catch((why) => body.querySelector(".unsaved") || fill(body, loadFailure(why, reopen))),
  };
};

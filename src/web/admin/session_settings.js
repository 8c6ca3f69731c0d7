// The controls of the `herald.session.*` settings on the Settings admin page.
import { section } from "../account/account_section.js";
import { confirmAction } from "../panel.js";
import { ageOf, dropDown } from "./room_options.js";
import { readText } from "./settings.js";

export const SESSION_KEYS = {
  sessionLength: "herald.session.length",
  sessionKeep: "herald.session.keep",
  sessionMax: "herald.session.max",
};
/** @typedef {Record<keyof SESSION_KEYS, string>} SessionValues */

/** @type {SessionValues} */
const DEFAULTS = { sessionLength: "12h", sessionKeep: "30d", sessionMax: "365d" };

// Returns the choice for a number of hours or days. The default is chosen by deleting the setting.
/** @param {string} value @param {string} fallback @returns {Choice} */
function choice(value, fallback) {
  const unit = value.endsWith("h") ? "hour" : "day",
    text = parseInt(value).toLocaleString("en", { style: "unit", unit, unitDisplay: "long" });
  return value === fallback ? ["", `${text} (default)`] : [value, text];
}

/** @param {Herald} herald @returns {Promise<SessionValues>} */
export async function loadSessionSettings(herald) {
  const [sessionLength, sessionKeep, sessionMax] = await Promise.all(
    Object.values(SESSION_KEYS).map((key) => readText(herald, key)),
  );
  return { sessionLength, sessionKeep, sessionMax };
}

/** @param {SessionValues} saved */
export function sessionSettings(saved) {
  /** @param {keyof SessionValues} field @param {string} label @param {string[]} values @param {string} hint */
  const control = (field, label, values, hint) => {
    const choices = values.map((value) => choice(value, DEFAULTS[field])),
      { input, whole } = dropDown(field, label, choices, saved[field], hint);
    return { input, whole };
  };
  const controls = [
    control(
      "sessionLength",
      "Session length",
      ["1h", "2h", "4h", "8h", "12h", "24h"],
      "Without “Keep me signed in”, a session ends this long after the sign-in.",
    ),
    control(
      "sessionKeep",
      "Idle timeout of kept sessions",
      ["1d", "7d", "14d", "30d", "90d", "180d"],
      "With “Keep me signed in”, a session ends after this long without use.",
    ),
    control(
      "sessionMax",
      "Maximum length of kept sessions",
      ["7d", "30d", "90d", "180d", "365d"],
      "A kept session ends this long after the sign-in, even if it is in use.",
    ),
  ];
  return {
    whole: section("Sessions", ...controls.map(({ whole }) => whole)),
    values: () => Object.fromEntries(controls.map(({ input }) => [input.name, input.value])),
  };
}

// Asks before a lifetime falls below the server's present value. Resolves to false if the admin cancels.
/** @param {Herald} herald @param {Partial<SessionValues>} changes */
export async function confirmLifetimes(herald, changes) {
  const fields = /** @type {(keyof SessionValues)[]} */ (Object.keys(SESSION_KEYS)).filter((field) => field in changes);
  if (fields.length === 0) return true;
  const present = await loadSessionSettings(herald);
  return (
    !fields.some((field) => ageOf(changes[field] || DEFAULTS[field]) < ageOf(present[field] || DEFAULTS[field])) ||
    confirmAction(
      "Shorten existing sessions?",
      ["Sessions beyond the new limit end now. This can include yours."],
      "Save and shorten",
    )
  );
}

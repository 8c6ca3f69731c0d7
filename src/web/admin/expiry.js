// Shows and edits expiry dates. A date means the end of that day in UTC, so nothing here uses the browser's time zone.
import { button, fill, form, make, toast } from "../dom.js";
import { Refused } from "../herald.js";
import { Edits } from "../panel.js";
import { utcDay } from "./user_overview.js";

/** @param {string} time */
export const hasExpired = (time) => Date.parse(time) <= Date.now();

// The command and the API can also set a time of day.
/** @param {string} time */
export const expiryText = (time) => (time.includes("T23:59:59") ? utcDay(time) : `${utcDay(time)}, ${time.slice(11, 16)} UTC`);

// An incomplete date has an empty value, like no date. The browser's validation keeps its form from being submitted.
export const EXPIRY_FIELD = {
  name: "expires_at",
  label: "Expiry date",
  type: "date",
  max: "9999-12-31",
  required: false,
  hint: "The account is disabled at the end of this day (UTC). Without a date, it never expires.",
};

// Returns the API's value for the field. A past date, such as a mistyped year, would disable the account at once.
/** @param {string} day */
export function chosenExpiry(day) {
  if (day && hasExpired(`${day}T23:59:59Z`))
    throw new Refused(422, { detail: "This day has ended in UTC. Choose a later date.", field: EXPIRY_FIELD.name }, 0);
  return day || null;
}

/** @param {import("../panel.js").Entry} entry @param {() => void} saved */
function expiryForm(entry, saved) {
  const stored = entry.now.expires_at,
    day = () => entry.now.expires_at?.slice(0, 10) ?? "";
  const store = async () => {
    if (input.validity.badInput) throw new Error("The expiry date is incomplete or invalid. Correct or remove it.");
    if (edits.edited.length) chosenExpiry(input.value);
    await edits.save();
  };
  const save = async () => {
    await store();
    saved();
    toast(entry.now.disabled ? "Saved. The user is still disabled." : "Saved.");
  };
  const remove = async () => {
    input.value = "";
    fields.requestSubmit();
  };
  const fields = form([{ ...EXPIRY_FIELD, value: day() }], "Save date", save, button("Remove date", remove, { hidden: !stored }));
  const input = /** @type {HTMLInputElement} */ (fields.querySelector("input"));
  const edits = new Edits(entry, {
    names: { expires_at: "expiry date" },
    read: () => ({ expires_at: input.value || null }),
    show: () => (input.value = day()),
  });
  fields.oninput = () => void fields.classList.toggle("unsaved", edits.edited.length > 0);
  if (stored)
    fields.prepend(
      make(
        "p",
        {},
        hasExpired(stored)
          ? `Expired on ${expiryText(stored)}. Enabling the user removes this date.`
          : `Expires on ${expiryText(stored)}.`,
      ),
    );
  return { fields, store };
}

/**
 * Creates the part of a user's panel that edits the expiry. Call `draw` after each change of the entry.
 * `store` saves a typed date, and throws if that date is refused.
 * @param {import("../panel.js").Entry} entry @param {() => void} changed
 */
export function expirySection(entry, changed) {
  const whole = make("div", { tabIndex: -1 });
  const saved = () => {
    changed();
    whole.focus(); // The form that had the focus may have been replaced.
  };
  let shown = entry.now.expires_at,
    current = expiryForm(entry, saved);
  const draw = () => {
    whole.hidden = !!entry.now.admin;
    if (shown !== entry.now.expires_at) {
      current = expiryForm(entry, saved);
      fill(whole, current.fields);
    }
    shown = entry.now.expires_at;
  };
  fill(whole, current.fields);
  return { whole, draw, store: () => current.store() };
}

// Shows and edits expiry dates. A date means the end of that day in UTC, so nothing here uses the browser's time zone.
import { inRow, make } from "../dom.js";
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

/**
 * Creates the part of a user's profile form that edits the expiry. Call `draw` after each change of the entry.
 * `check` throws if a typed date is refused, and `store` also saves it. The date has its own Edits, because enabling a user
 * saves it without the rest of the form.
 * @param {import("../panel.js").Entry} entry
 */
export function expiryField(entry) {
  const { label, hint, ...props } = EXPIRY_FIELD,
    day = () => entry.now.expires_at?.slice(0, 10) ?? "";
  const input = make("input", props),
    status = make("p", "grow");
  const onclick = () => {
    input.value = "";
    input.dispatchEvent(new Event("input", { bubbles: true }));
  };
  const stored = inRow(status, make("button", { onclick }, "Clear date")),
    whole = make("div", "form", make("label", {}, label, input, make("small", {}, hint)), stored);
  const startEdits = () => {
    input.value = day();
    return new Edits(entry, {
      names: { expires_at: "expiry date" },
      read: () => ({ expires_at: input.value || null }),
      show: () => (input.value = day()),
    });
  };
  let edits = startEdits(),
    shown = entry.now.expires_at;
  const isEdited = () => edits.edited.length > 0;
  const draw = () => {
    const { admin, expires_at: time } = entry.now;
    // An admin cannot expire, and a date in the hidden field would keep the form from being saved.
    if (admin || (shown !== time && !isEdited())) edits = startEdits();
    shown = time;
    whole.hidden = !!admin;
    stored.hidden = !time;
    if (time) status.textContent = `${hasExpired(time) ? "Expired" : "Expires"} on ${expiryText(time)}.`;
  };
  const check = () => {
    if (input.validity.badInput) throw new Error("The expiry date is incomplete or invalid. Correct or remove it.");
    if (isEdited()) chosenExpiry(input.value);
  };
  const store = async () => {
    check();
    await edits.save();
  };
  return { whole, draw, isEdited, check, store };
}

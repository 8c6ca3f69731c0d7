// The dialog in which users set their status text and pause their notifications.
import { formatEnd } from "./chat_status.js";
import { box, button, closer, form, hour, make } from "../dom.js";
import { Refused } from "../herald.js";
import { t } from "../language.js";

// The server's limit, in characters.
const TEXT_MAX = 100;
const MORNING_HOUR = 8;
const MINUTE_MS = 60_000;

function tomorrowMorning() {
  const now = new Date();
  return new Date(now.getFullYear(), now.getMonth(), now.getDate() + 1, MORNING_HOUR);
}

// Formats a time in the browser's time zone for a field of the type datetime-local.
/** @param {Date} time */
const fieldValue = (time) => new Date(time.getTime() - time.getTimezoneOffset() * MINUTE_MS).toISOString().slice(0, 16);

// The choice of the time at which a text or a pause ends.
class EndChoice {
  #morning = tomorrowMorning();
  #current;
  #initial;
  #select;
  #date;

  /** @param {string} name @param {string} label @param {string} noEnd The label of the choice without a time. @param {string} [end] */
  constructor(name, label, noEnd, end) {
    const choices = [
      ["", noEnd],
      ...(end ? [["current", t("Until {time}", { time: formatEnd(end) })]] : []),
      ["30", t("For 30 minutes")],
      ["60", t("For 1 hour")],
      ["tomorrow", t("Until tomorrow at {time}", { time: hour(this.#morning.getTime()) })],
      ["date", t("Until a date…")],
    ];
    this.#select = make("select", { name }, ...choices.map(([value, text]) => make("option", { value }, text)));
    this.#current = end;
    this.#select.value = this.#initial = end ? "current" : "";
    this.#date = make("input", {
      type: "datetime-local",
      name: `${name}_date`,
      required: true,
      disabled: true,
      min: fieldValue(new Date(Date.now() + MINUTE_MS)),
      max: "9998-12-31T23:59",
      value: fieldValue(this.#morning),
    });
    const dateLabel = make("label", { hidden: true }, t("Date and time"), this.#date);
    // The browser does not validate a disabled field.
    this.#select.onchange = () => (dateLabel.hidden = this.#date.disabled = this.#select.value !== "date");
    this.element = make("div", "form", make("label", {}, label, this.#select), dateLabel);
  }

  get isChanged() {
    return this.#select.value !== this.#initial;
  }

  // Returns the chosen time. It throws if that time has passed while the dialog was open.
  get end() {
    const { name, value } = this.#select;
    if (!value) return undefined;
    const fixed = { current: this.#current, tomorrow: this.#morning, date: this.#date.value }[value],
      end = new Date(fixed ?? Date.now() + Number(value) * MINUTE_MS);
    if (end.getTime() <= Date.now())
      throw new Refused(400, { detail: t("This time has passed. Choose another."), field: name }, 0);
    return end.toISOString();
  }
}

// Changes some fields of the user's status. The request replaces all fields, and another device may have changed the others.
/** @param {ChatState} state @param {UserStatus} change */
export async function changeStatus({ herald, statuses }, change) {
  await statuses.readOwn();
  const status = { ...statuses.own, ...change };
  // The server also refuses a text that the user has set before self_service was restricted.
  if (!status.text || !statuses.allowsText) status.text = status.text_until = undefined;
  await herald.setStatus(herald.me?.uuid ?? "", status);
  // The event does not arrive while the subscription is interrupted.
  await statuses.readOwn().catch(() => {});
}

/** @param {ChatState} state */
export async function editStatus(state) {
  const { statuses } = state;
  await statuses.readOwn();
  if (document.querySelector("dialog[open]")) return;
  const { own, allowsText } = statuses,
    text = make("input", { name: "text", value: own.text ?? "", maxLength: TEXT_MAX, autocomplete: "off", dir: "auto" }),
    textEnd = new EndChoice("text_until", t("Show the status"), t("Until I clear it"), own.text_until),
    pauseEnd = new EndChoice("paused_until", t("Pause notifications"), t("Do not pause"), own.paused_until);
  // The text and its end are saved together, because the earlier status may have ended or changed since the dialog was opened.
  const textChange = () =>
    (text.value !== (own.text ?? "") || textEnd.isChanged) && {
      text: text.value.trim(),
      text_until: text.value.trim() ? textEnd.end : undefined,
    };
  /** @param {UserStatus} change */
  const save = async (change) => {
    await changeStatus(state, change);
    dialog.close();
  };
  const dialog = box(
    allowsText ? t("Set status or pause") : t("Pause notifications"),
    form(
      [
        ...(allowsText ? [make("label", {}, t("Status text"), text), textEnd.element] : []),
        pauseEnd.element,
        make("p", "soft small", t("A pause applies on all your devices, and other users can see it.")),
      ],
      t("Save"),
      () => save({ ...textChange(), ...(pauseEnd.isChanged && { paused_until: pauseEnd.end }) }),
      own.text && button(t("Clear status"), () => save({ text: "" })),
      closer(t("Cancel")),
    ),
  );
}

// The admin tabs and their dialogs stay English. Controls that appear both there and elsewhere take t() and tn() from this module.
import { page, translator } from "./language.js";

const english = translator({ language: "en", texts: {} });
let opening = 0;

// Only the admin tabs and their dialogs have a `lang` of their own.
export const isAdminView = () =>
  !opening && !!document.querySelector("#page > div[lang]:not([hidden])") && !document.querySelector("dialog[open]:not([lang])");

// Opens a dialog in the user's language, even above an admin tab.
/** @param {() => unknown} open */
export async function inUserLanguage(open) {
  opening++;
  try {
    await open();
  } finally {
    opening--;
  }
}

/** @type {typeof page.t} */
export const t = (...text) => (isAdminView() ? english : page).t(...text);
/** @type {typeof page.tn} */
export const tn = (...text) => (isAdminView() ? english : page).tn(...text);

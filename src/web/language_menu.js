// The menu that chooses the language for this browser.
import { make } from "./dom.js";
import { CATALOGS, t } from "./language.js";

// Returns the tag of each language with the language's name for itself.
/** @returns {[string, string][]} */
export const languageChoices = () =>
  Object.keys(CATALOGS).map((tag) => {
    const name = new Intl.DisplayNames(tag, { type: "language" }).of(tag) ?? tag;
    return [tag, name[0].toLocaleUpperCase(tag) + name.slice(1)];
  });

// Returns an empty string if English is the only language.
export function languageMenu(reload = () => location.reload()) {
  const chosen = localStorage.getItem("language"),
    options = languageChoices().map(([value, name]) => make("option", { value, lang: value, selected: value === chosen }, name)),
    menu = make("select", {}, make("option", { value: "" }, t("Automatic")), ...options);
  menu.onchange = () => {
    localStorage.setItem("language", menu.value);
    reload();
  };
  return options.length > 1 ? make("label", "language", t("Language"), menu) : "";
}

// Copies text to the clipboard.
import { toast } from "../dom.js";
import { t } from "../language.js";

// Works without HTTPS, where the Clipboard API is unavailable. Throws if the browser refuses.
/** @param {string} text */
function copyByCommand(text) {
  /** @param {ClipboardEvent} event */
  const supply = (event) => {
    event.clipboardData?.setData("text/plain", text);
    event.preventDefault();
  };
  document.addEventListener("copy", supply);
  const copied = document.execCommand("copy");
  document.removeEventListener("copy", supply);
  if (!copied) throw new Error(t("The browser does not allow copying. Select the text, or right-click the time for the link."));
}

/** @param {string} text @param {string} confirmation */
export const copy = (text, confirmation) =>
  (navigator.clipboard?.writeText(text) ?? Promise.reject())
    .catch(() => copyByCommand(text))
    .then(
      () => toast(confirmation).classList.add("brief"),
      (why) => toast(why.message),
    );

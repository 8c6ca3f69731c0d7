// Copies text where the Clipboard API is unavailable, as it is without HTTPS.
import { t } from "../language.js";

// Throws if the browser refuses.
/** @param {string} text */
export function copyByCommand(text) {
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

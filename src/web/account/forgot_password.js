// The dialog behind "Forgot password?" on the sign-in page.
import { box, closer, form, inRow, make } from "../dom.js";
import { leaveApplication, waitingApplication } from "./detours.js";
import { t } from "../language.js";

/** @param {string} title @param {string[]} paragraphs */
export function inform(title, ...paragraphs) {
  const close = closer(t("Close"));
  close.className = "main";
  box(title, ...paragraphs.map((text) => make("p", {}, text)), inRow(close));
}

/** @param {Page} page @param {string} [app] The application that the user is signing in to. */
export function forgotPassword({ herald, about }, app) {
  if (app) {
    leaveApplication("reset", app);
    // The link in the e-mail opens another tab. This tab continues only when the user returns, because the computer may be shared.
    const resume = () => document.hidden || waitingApplication("reset") || location.reload();
    for (const type of ["focus", "visibilitychange"]) addEventListener(type, resume);
  }
  if (!about.mail) return inform(t("Forgot password?"), t("Ask an admin for a link to choose a new password."));
  const typed = /** @type {HTMLInputElement | null} */ (document.querySelector(".gate [name=login]"))?.value;
  const dialog = box(
    t("Forgot password?"),
    make("p", "soft", t("We will e-mail you a link to choose a new password.")),
    form(
      [{ name: "login", label: t("Username or e-mail"), autocomplete: "username", value: typed }],
      t("Send link"),
      async ({ login }) => {
        await herald.ask("POST", "/v1/resets", { login });
        dialog.close();
        inform(
          t("Check your e-mail"),
          t("If the account has a verified e-mail address, a link is on its way. It works for one hour."),
          t(
            "If your address is not verified yet, first open the verification link from your e-mail in the browser in which you signed up.",
          ),
          t(
            "If nothing arrives, check your spam folder, try again in five minutes, or ask an admin. Admin accounts cannot be reset by e-mail.",
          ),
        );
      },
      closer(t("Cancel")),
    ),
  );
}

// The dialogs that set up an authenticator app and show recovery codes, for the account page and the enrolment.
import { untilKnown } from "./account_section.js";
import { box, button, closer, form, inRow, make, siteName } from "../dom.js";
import { blobLink } from "../download.js";
import { lockDialog } from "../panel.js";
import { qrCode } from "../qr_code.js";
import { isOutcomeUnknown } from "../refusals.js";
import { t, withNodes } from "../language.js";

/** @typedef {import("./account_section.js").AccountState} AccountState */

/** @param {Page} page @param {string[]} codes */
export function showRecoveryCodes({ herald, about }, codes) {
  const text = `${codes.join("\n")}\n`;
  const download = () => {
    const heading = t("Recovery codes for {username} at {site} ({host})", {
        username: herald.me?.login ?? "",
        site: siteName(about),
        host: location.host,
      }),
      link = blobLink(new Blob([`${heading}\n\n${text}`], { type: "text/plain" }), "recovery-codes.txt");
    link.click();
    URL.revokeObjectURL(link.href);
  };
  const done = closer(t("Done"));
  done.className = "main";
  const dialog = box(
    t("Recovery codes"),
    make("p", {}, t("If you lose your phone, enter one of these in place of a code. Each works once.")),
    make("ul", { className: "secret", translate: false }, ...codes.map((code) => make("li", {}, make("code", {}, code)))),
    make("p", "soft", t("Save them now. They will not be shown again.")),
    inRow(
      done,
      make("button", { onclick: download }, t("Download")),
      navigator.clipboard && button(t("Copy"), () => navigator.clipboard.writeText(text)),
    ),
  );
  lockDialog(dialog);
  return dialog;
}

// The old codes may have stopped working although the response was lost, so the request is repeated.
/** @param {SessionClient} herald @param {string} path @returns {Promise<string[]>} */
export const createRecoveryCodes = async (herald, path) =>
  (await untilKnown(herald, "POST", path, { kind: "recovery_codes" })).recovery_codes;

/** @param {Pick<AccountState, "page" | "path" | "refresh">} state */
export async function setUpTotp({ page, path, refresh }) {
  const { challenge, secret, qr_code: rows } = await page.herald.request("POST", "/v1/challenges", { kind: "totp" });
  const field = {
    name: "code",
    label: t("Code from the app"),
    inputMode: "numeric",
    autocomplete: "one-time-code",
    hint: page.herald.me?.connected
      ? t("Turning this on signs you out of this site on all other devices.")
      : t(
          "Turning this on signs you out of this site on all other devices. Programs that use your password will need an app password.",
        ),
  };
  let wasLost = false;
  // Returns the recovery codes. The server does not store those of a lost response, so it must create new ones.
  /** @param {string} code @returns {Promise<string[]>} */
  const turnOn = async (code) => {
    try {
      return (await page.herald.request("POST", path, { kind: "totp", challenge, code })).recovery_codes;
    } catch (why) {
      wasLost ||= isOutcomeUnknown(why);
      /** @type {Pick<AccountState, "credentials"> | false} */
      const now = wasLost && (await untilKnown(page.herald, "GET", path).catch(() => false));
      if (now && now.credentials.some(({ kind }) => kind === "totp")) return createRecoveryCodes(page.herald, path);
      // Another tab may have set up an app, which the page behind the dialog must show.
      page.herald.recover();
      throw why;
    }
  };
  const dialog = box(
    t("Set up an authenticator app"),
    make("p", {}, t("Scan this QR code with the app, or enter the key.")),
    qrCode(rows),
    make(
      "p",
      {},
      ...withNodes(t("Key: {key}"), { key: make("code", { translate: false }, secret.replace(/....(?=.)/g, "$& ")) }),
    ),
    form(
      [field],
      t("Turn on"),
      async ({ code }) => {
        const codes = await turnOn(code);
        dialog.close();
        // This session now has a second factor, so an admin gets the admin tabs back.
        showRecoveryCodes(page, codes).addEventListener("close", () =>
          page.herald.me?.needs_second_factor ? location.reload() : refresh(),
        );
      },
      closer(t("Cancel")),
    ),
  );
}

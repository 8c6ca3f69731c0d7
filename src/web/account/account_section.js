// Building blocks for the sections of the account page.
import { make } from "../dom.js";
import { isOutcomeUnknown } from "../refusals.js";
import { t } from "../language.js";

/**
 * @typedef {{id: string, kind: string, label: string, created_at: string, suspended?: true, display_name?: string,
 *   app?: string, fingerprint?: string}} StoredCredential
 * @typedef {object} AccountState What each section receives.
 * @property {AppPage} page
 * @property {string} path The API path of the credentials.
 * @property {Person & Record<string, any>} user The user's own identity.
 * @property {StoredCredential[]} credentials
 * @property {number} recoveryCodes The number of unused recovery codes.
 * @property {string} unixName It is empty if the user has no Unix account.
 * @property {{name: string, display_name: string}[]} unixApps The applications for Linux hosts that admit the user.
 * @property {() => Promise<void>} refresh Loads and draws all sections again.
 */

// The server accepts 128 bytes, and a character of this field takes at most three.
export const LABEL = { name: "label", label: t("Name"), maxLength: 40, autocapitalize: "sentences" };

/** @param {{kind: string}} credential */
export const isSecondFactor = ({ kind }) => kind === "totp" || kind === "passkey";

// Returns the checkbox of the password dialogs, if the user has SSH keys.
/** @param {boolean} hasKeys */
export const keyRemovalFields = (hasKeys) =>
  hasKeys
    ? [
        {
          name: "removeKeys",
          label: t("Also remove my SSH keys"),
          type: "checkbox",
          hint: t("Choose this if someone else may have used your account."),
        },
      ]
    : [];

/** @param {string} title @param {Content} content */
export const section = (title, ...content) => make("section", "sheet form", make("h2", {}, title), ...content);

/**
 * Repeats a request until its outcome is known. Unlike persist(), it gives up if the user declines to sign in again.
 * @param {SessionClient} herald @param {Parameters<Herald["request"]>} request
 */
export async function untilKnown(herald, ...request) {
  const { result, refusal } = await herald.persist(() =>
    herald.request(...request).then(
      (result) => ({ result, refusal: null }),
      (refusal) => (isOutcomeUnknown(refusal) ? Promise.reject(refusal) : { result: null, refusal }),
    ),
  );
  if (refusal) throw refusal;
  return result;
}

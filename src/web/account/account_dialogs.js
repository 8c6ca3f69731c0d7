// The dialogs for the full name and the password, and the one that asks for a passkey. They are loaded on demand.
import { isSecondFactor, keyRemovalFields } from "./account_section.js";
import { hasPasskeys, link, signInAgain, signInWithPasskey } from "./signin.js";
import { box, closer, explainImport, form, inRow, make, reopen, toast } from "../dom.js";
import { isOutcomeUnknown } from "../refusals.js";
import { inUserLanguage } from "../view_language.js";
import { t } from "../language.js";

/** @param {AppPage} page */
export async function realName({ herald }) {
  const path = `/v1/identities/${herald.me?.uuid}`;
  const { name } = await herald.request("GET", path);
  const dialog = box(
    t("Full name"),
    form(
      [{ name: "name", label: t("Full name"), value: name, required: false, autocomplete: "name", autocapitalize: "words" }],
      t("Save"),
      async (values) => {
        await herald.request("PATCH", path, values);
        dialog.close();
        herald.check();
        toast(t("Full name saved."));
        if (location.hash.startsWith("#account")) reopen();
      },
      closer(t("Cancel")),
    ),
  );
}

/** @param {AppPage} page */
export async function newPassword(page) {
  const { herald } = page,
    { uuid, login } = /** @type {Me} */ (herald.me);
  /** @type {{credentials: import("./account_section.js").StoredCredential[]}} */
  const { credentials } = await herald.request("GET", `/v1/identities/${uuid}/credentials`);
  const hasKeys = credentials.some(({ kind }) => kind === "ssh_key");
  // Basic authentication, which carries the current password below, ends the username at a colon.
  if (credentials.some(isSecondFactor) || login.includes(":"))
    return (await import("./account_factors.js").catch(explainImport)).changePasswordWithFactor(page, hasKeys);
  const fields = [
    { name: "old", label: t("Current password"), type: "password", autocomplete: "current-password" },
    { name: "password", label: t("New password"), type: "password", autocomplete: "new-password" },
    ...keyRemovalFields(hasKeys),
  ];
  const dialog = box(
    t("Change password"),
    make(
      "p",
      "soft",
      t("Changing your password signs you out of this site on all other devices."),
      credentials.some(({ kind }) => kind === "app_password") && ` ${t("It also removes your app passwords.")}`,
    ),
    form(
      fields,
      t("Save"),
      async ({ old, password, removeKeys }) => {
        const secret = btoa(String.fromCharCode(...new TextEncoder().encode(`${login}:${old}`)));
        const body = { password, ...(removeKeys && { remove_ssh_keys: true }) };
        await herald.renew(async () => {
          try {
            await herald.request("PATCH", `/v1/identities/${uuid}`, body, { Authorization: `Basic ${secret}` });
          } catch (/** @type {any} */ why) {
            if (why.code === "credentials_wrong") Object.assign(why, { field: "old", message: t("Incorrect password.") });
            // If the new password works, only the response was lost.
            return isOutcomeUnknown(why) ? herald.signIn(login, password).catch(() => Promise.reject(why)) : Promise.reject(why);
          }
          return herald.signIn(login, password);
        });
        dialog.close();
        toast(t("Password changed."));
        if (location.hash.startsWith("#account")) reopen();
      },
      closer(t("Cancel")),
    ),
  );
}

/**
 * Works like signInAgain() in a valid session. If passkeys are the only second factor, it asks for one, because a password then
 * cannot confirm a change of the account.
 * @param {AppPage} page @param {AbortSignal} [signal] @returns {Promise<boolean>}
 */
export async function confirmSession(page, signal) {
  const { herald, about } = page;
  /** @type {{credentials?: import("./account_section.js").StoredCredential[]}} */
  const { credentials = [] } = await herald.attempt("GET", `/v1/identities/${herald.me?.uuid}/credentials`).catch(() => ({})),
    kinds = credentials.map(({ kind }) => kind);
  if (signal?.aborted) return false;
  if (!kinds.includes("passkey") || kinds.includes("totp")) return signInAgain(page, signal);
  /** @param {(signedIn: boolean | Promise<boolean>) => void} done */
  const open = (done) => {
    /** @param {boolean | Promise<boolean>} result */
    const finish = (result) => {
      done(result);
      dialog.close();
    };
    // A password is enough for an admin's changes to the site.
    const others = [herald.me?.admin && link(t("Use password"), () => finish(signInAgain(page, signal))), closer(t("Not now"))];
    const dialog = box(
      t("Sign in again"),
      make("p", {}, t("Changes to your account need your passkey.")),
      make("p", "soft", t("If you have no working second factor left, ask an admin to reset your second factors.")),
      ...(hasPasskeys(about)
        ? [form([], t("Sign in with a passkey"), () => signInWithPasskey(herald, herald.kept, () => finish(true)), ...others)]
        : [make("p", "soft", t("Passkeys work only over HTTPS, at this site’s main address. Ask an admin.")), inRow(...others)]),
    );
    signal?.addEventListener("abort", () => dialog.close());
    dialog.addEventListener("close", () => done(false));
  };
  return new Promise((done) => inUserLanguage(() => open(done)));
}

// The dialogs of the account menu for the full name and the password. They are loaded on demand.
import { isSecondFactor, keyRemovalFields } from "./account_section.js";
import { box, closer, explainImport, form, make, reopen, toast } from "../dom.js";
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
  if (credentials.some(isSecondFactor))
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
          await herald.request("PATCH", `/v1/identities/${uuid}`, body, { Authorization: `Basic ${secret}` });
          await herald.signIn(login, password);
        });
        dialog.close();
        toast(t("Password changed."));
        if (location.hash.startsWith("#account")) reopen();
      },
      closer(t("Cancel")),
    ),
  );
}

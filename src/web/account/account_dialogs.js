// The dialogs of the account menu for the full name and the password. They are loaded on demand.
import { isSecondFactor, keyRemovalFields } from "./account_section.js";
import { box, closer, explainImport, form, make, reopen, toast } from "../dom.js";

/** @param {AppPage} page */
export async function realName({ herald }) {
  const path = `/v1/identities/${herald.me?.uuid}`;
  const { name } = await herald.request("GET", path);
  const dialog = box(
    "Full name",
    form(
      [{ name: "name", label: "Full name", value: name, required: false, autocomplete: "name", autocapitalize: "words" }],
      "Save",
      async (values) => {
        await herald.request("PATCH", path, values);
        dialog.close();
        herald.check();
        toast("Full name saved.");
      },
      closer("Cancel"),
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
    { name: "old", label: "Current password", type: "password", autocomplete: "current-password" },
    { name: "password", label: "New password", type: "password", autocomplete: "new-password" },
    ...keyRemovalFields(hasKeys),
  ];
  const dialog = box(
    "Change password",
    make(
      "p",
      "soft",
      "Changing your password signs you out on all other devices.",
      credentials.some(({ kind }) => kind === "app_password") && " It also removes your app passwords.",
    ),
    form(
      fields,
      "Save",
      async ({ old, password, removeKeys }) => {
        const secret = btoa(String.fromCharCode(...new TextEncoder().encode(`${login}:${old}`)));
        const body = { password, ...(removeKeys && { remove_ssh_keys: true }) };
        await herald.renew(async () => {
          await herald.request("PATCH", `/v1/identities/${uuid}`, body, { Authorization: `Basic ${secret}` });
          await herald.signIn(login, password);
        });
        dialog.close();
        toast("Password changed.");
        if (location.hash.startsWith("#account")) reopen();
      },
      closer("Cancel"),
    ),
  );
}

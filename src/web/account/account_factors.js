// The sections of the account page for the authenticator app, passkeys and app passwords.
import { isSecondFactor, keyRemovalFields, LABEL, section } from "./account_section.js";
import { confirmRemoval, listOf } from "./credential_list.js";
import { box, button, closer, focusedCloser, form, inRow, make, name, siteName, toast } from "../dom.js";
import { blobLink } from "../download.js";
import { date } from "../list.js";
import { lockDialog } from "../panel.js";
import { qrCode } from "../qr_code.js";
import { createPasskey } from "./passkey.js";
import { hasPasskeys, signInAgain, signInWithPasskey } from "./signin.js";
import { once } from "../admin/user.js";

/** @typedef {import("./account_section.js").AccountState} AccountState */

/** @param {Page} page */
const pathOf = ({ herald }) => `/v1/identities/${herald.me?.uuid}/credentials`;
/** @param {Page} page @param {Record<string, unknown>} credential */
const add = (page, credential) => page.herald.request("POST", pathOf(page), credential);

// The admin tabs are chosen when the page loads.
/** @param {AccountState} state */
export function adminNotice({ page, credentials }) {
  if (!page.herald.me?.needs_second_factor) return null;
  const ready = credentials.some(isSecondFactor);
  return make(
    "div",
    "note form",
    make(
      "p",
      {},
      make("b", {}, "Admins need a second factor on this server. "),
      ready
        ? "Sign in with yours to use your admin rights."
        : "Set up an authenticator app or a passkey to use your admin rights.",
    ),
    ready && inRow(button("Sign in again", async () => (await signInAgain(page)) && location.reload(), { className: "main" })),
  );
}

// --- the authenticator app ------------------------------------------------------------------------------------

/** @param {Page} page @param {string[]} codes */
function showRecoveryCodes({ herald, about }, codes) {
  const text = `${codes.join("\n")}\n`;
  const download = () => {
    const heading = `Recovery codes for ${herald.me?.login} at ${siteName(about)} (${location.host})`,
      link = blobLink(new Blob([`${heading}\n\n${text}`], { type: "text/plain" }), "recovery-codes.txt");
    link.click();
    URL.revokeObjectURL(link.href);
  };
  const done = closer("Done");
  done.className = "main";
  const dialog = box(
    "Recovery codes",
    make("p", {}, "If you lose your phone, enter one of these in place of a code. Each works once."),
    make("ul", { className: "secret", translate: false }, ...codes.map((code) => make("li", {}, make("code", {}, code)))),
    make("p", "soft", "Save them now. They will not be shown again."),
    inRow(
      done,
      make("button", { onclick: download }, "Download"),
      navigator.clipboard && button("Copy", () => navigator.clipboard.writeText(text)),
    ),
  );
  lockDialog(dialog);
  return dialog;
}

/** @param {AccountState} state */
async function setUpTotp({ page, refresh }) {
  const { challenge, secret, qr_code: rows } = await page.herald.request("POST", "/v1/challenges", { kind: "totp" });
  const field = {
    name: "code",
    label: "Code from the app",
    inputMode: "numeric",
    autocomplete: "one-time-code",
    hint: "Turning this on signs you out everywhere else. Programs that use your password will need an app password.",
  };
  const dialog = box(
    "Set up an authenticator app",
    make("p", {}, "Scan this QR code with the app, or enter the key."),
    qrCode(rows),
    make("p", {}, "Key: ", make("code", { translate: false }, secret.replace(/....(?=.)/g, "$& "))),
    form(
      [field],
      "Turn on",
      async ({ code }) => {
        const { recovery_codes: codes } = await add(page, { kind: "totp", challenge, code });
        dialog.close();
        // This session now has a second factor, so an admin gets the admin tabs back.
        showRecoveryCodes(page, codes).addEventListener("close", () =>
          page.herald.me?.needs_second_factor ? location.reload() : refresh(),
        );
      },
      closer("Cancel"),
    ),
  );
}

/** @param {AccountState} state */
function renewRecoveryCodes({ page, refresh }) {
  const dialog = box(
    "Create new recovery codes?",
    make("p", {}, "Your current recovery codes will stop working."),
    form(
      [],
      "Create codes",
      async () => {
        const { recovery_codes: codes } = await add(page, { kind: "recovery_codes" });
        dialog.close();
        showRecoveryCodes(page, codes).addEventListener("close", refresh);
      },
      focusedCloser("Cancel"),
    ),
  );
}

/** @param {AccountState} state */
export function authenticatorApp(state) {
  const totp = state.credentials.find(({ kind }) => kind === "totp"),
    left = state.recoveryCodes;
  if (!totp) {
    return section(
      "Authenticator app",
      make(
        "p",
        "soft",
        "Off. With two-factor authentication, signing in needs your password and a code from an app on your phone.",
      ),
      inRow(button("Set up authenticator app", () => setUpTotp(state))),
    );
  }
  const remove = () =>
    confirmRemoval(
      state,
      totp,
      "Remove the authenticator app?",
      "Your password alone will sign you in again, and your recovery codes will be deleted. Applications that require a second factor will no longer accept your sign-ins with a code.",
    );
  return section(
    "Authenticator app",
    make(
      "p",
      {},
      `On since ${date(totp.created_at)}. `,
      make("span", left < 3 ? "wrong" : "soft", `${left} recovery ${left === 1 ? "code" : "codes"} left.`),
    ),
    inRow(
      make("button", { onclick: () => renewRecoveryCodes(state) }, "New recovery codes…"),
      make("button", { onclick: remove }, "Remove authenticator app…"),
    ),
  );
}

// --- passkeys and app passwords -------------------------------------------------------------------------------

/** @param {AccountState} state */
export function passkeys(state) {
  const { page } = state;
  const create = () => {
    const dialog = box(
      "Add a passkey",
      form(
        [{ ...LABEL, required: false, hint: "Optional, such as the name of this device" }],
        "Continue",
        async ({ label }) => {
          await add(page, { kind: "passkey", label, passkey: await createPasskey(page.herald, siteName(page.about)) });
          dialog.close();
          toast("Passkey added.");
          await state.refresh();
        },
        closer("Cancel"),
      ),
    );
  };
  // The user can pick a passkey of another account, and an admin may get the admin tabs back.
  const reactivate = () => signInWithPasskey(page.herald, page.herald.kept, () => location.reload());
  return section(
    "Passkeys",
    make(
      "p",
      "soft",
      "Sign in with your fingerprint, face, PIN or security key. A passkey needs neither your password nor a code.",
    ),
    state.credentials.some(({ suspended }) => suspended) &&
      make(
        "div",
        "note form",
        make(
          "p",
          {},
          "A password reset has suspended your passkeys. Each works again once you have used it with the new password. Remove any that you do not recognize.",
        ),
        make("p", {}, "If you have no working second factor left, ask an admin to reset your second factors."),
        hasPasskeys(page.about) && inRow(button("Reactivate a passkey", reactivate, { className: "main" })),
      ),
    listOf(state, "passkey", "Passkey", "You will be signed out wherever you signed in with it, which may include this browser."),
    hasPasskeys(page.about)
      ? inRow(make("button", { onclick: create }, "Add passkey"))
      : make("p", "soft", "Passkeys work only over HTTPS, at the host name that is set in the server option “address”."),
  );
}

/** @param {AccountState} state */
export function appPasswords(state) {
  const { herald } = state.page;
  const isUnix = (/** @type {string | undefined} */ app) => state.unixApps.some((one) => one.name === app);
  const create = async () => {
    const sites = [...(await herald.loadApps()).filter((app) => app.app_passwords && !isUnix(app.name)), ...state.unixApps];
    const site = make(
      "select",
      { name: "app" },
      make("option", { value: "" }, "Chat and other programs"),
      ...sites.map((one) => make("option", { value: one.name }, one.display_name)),
    );
    const hint = make("small", {}, "Each listed site needs an app password of its own, which works nowhere else.");
    const dialog = box(
      "Create an app password",
      form(
        [
          { ...LABEL, hint: "The device or program that will use it" },
          ...(sites.length ? [make("label", {}, "Use it for", site, hint)] : []),
          { name: "short", label: "Make it short enough to type, for example on a television", type: "checkbox" },
        ],
        "Create",
        async ({ label, short }) => {
          const app = site.value;
          const { password } = await add(state.page, {
            kind: "app_password",
            label,
            ...(short && { short }),
            ...(app && { app }),
          });
          dialog.close();
          await state.refresh();
          const typing = short ? " Capitals and hyphens do not matter." : "";
          const atSite = isUnix(app)
            ? `Enter this where a Linux machine asks for the password of ${state.unixName}.`
            : `Enter this with the username ${herald.me?.login} where the program asks for Basic authentication.`;
          const words = app ? [atSite] : ["Enter this in ", name(label), " in place of your password."];
          once("App password", [...words, typing], password);
        },
        closer("Cancel"),
      ),
    );
  };
  return section(
    "App passwords",
    make(
      "p",
      "soft",
      "For programs that cannot ask for a code, such as mail clients and scripts. An app password cannot sign in to this page or change your account.",
    ),
    listOf(state, "app_password", "App password", "The program that uses it will be disconnected."),
    inRow(button("Create app password", create)),
  );
}

// --- the password ---------------------------------------------------------------------------------------------

// The password dialog for a user with a second factor. The server asks for that factor unless the session is recent.
/** @param {AppPage} page @param {boolean} hasKeys */
export function changePasswordWithFactor(page, hasKeys) {
  const { herald } = page;
  const dialog = box(
    "Change password",
    make("p", "soft", "Changing your password signs you out on all devices, and removes your app passwords."),
    form(
      [{ name: "password", label: "New password", type: "password", autocomplete: "new-password" }, ...keyRemovalFields(hasKeys)],
      "Save",
      async ({ password, removeKeys }) => {
        await herald.request("PATCH", `/v1/identities/${herald.me?.uuid}`, {
          password,
          ...(removeKeys && { remove_ssh_keys: true }),
        });
        dialog.close();
        toast("Password changed.");
        herald.check();
      },
      closer("Cancel"),
    ),
  );
}

// The sections of the account page for the authenticator app, passkeys and app passwords.
import { confirmSession } from "./account_dialogs.js";
import { isSecondFactor, keyRemovalFields, LABEL, section } from "./account_section.js";
import { createRecoveryCodes, setUpTotp, showRecoveryCodes } from "./authenticator_setup.js";
import { confirmRemoval, listOf } from "./credential_list.js";
import { box, button, closer, focusedCloser, form, inRow, make, name, siteName, toast } from "../dom.js";
import { date } from "../list.js";
import { isOutcomeUnknown } from "../refusals.js";
import { createPasskey } from "./passkey.js";
import { explainPasskey, hasPasskeys, signInWithPasskey } from "./signin.js";
import { once } from "../admin/user.js";
import { t, tn, withNodes } from "../language.js";

/** @typedef {import("./account_section.js").AccountState} AccountState */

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
      make("b", {}, `${t("Admins need a second factor on this server.")} `),
      ready
        ? t("Sign in with yours to use your admin rights.")
        : t("Set up an authenticator app or a passkey to use your admin rights."),
    ),
    ready &&
      inRow(button(t("Sign in again"), async () => (await confirmSession(page)) && location.reload(), { className: "main" })),
  );
}

// --- the authenticator app ------------------------------------------------------------------------------------

/** @param {AccountState} state */
function renewRecoveryCodes({ page, path, refresh }) {
  const dialog = box(
    t("Create new recovery codes?"),
    make("p", {}, t("Your current recovery codes will stop working.")),
    form(
      [],
      t("Create codes"),
      async () => {
        const codes = await createRecoveryCodes(page.herald, path);
        dialog.close();
        showRecoveryCodes(page, codes).addEventListener("close", refresh);
      },
      focusedCloser(t("Cancel")),
    ),
  );
}

/** @param {AccountState} state */
export function authenticatorApp(state) {
  const totp = state.credentials.find(({ kind }) => kind === "totp"),
    left = state.recoveryCodes;
  if (!totp) {
    return section(
      t("Authenticator app"),
      make(
        "p",
        "soft",
        state.page.herald.me?.connected
          ? t("Off. With two-factor authentication, signing in also needs a code from an app on your phone.")
          : t("Off. With two-factor authentication, signing in needs your password and a code from an app on your phone."),
      ),
      inRow(button(t("Set up authenticator app"), () => setUpTotp(state))),
    );
  }
  const remove = () =>
    confirmRemoval(
      state,
      totp,
      t("Remove the authenticator app?"),
      state.page.herald.me?.connected
        ? t("Signing in will no longer need a code, and your recovery codes will be deleted.")
        : t(
            "Your password alone will sign you in again, and your recovery codes will be deleted. Applications that require a second factor will no longer accept your sign-ins with a code.",
          ),
    );
  return section(
    t("Authenticator app"),
    make(
      "p",
      {},
      t("On since {date}.", { date: date(totp.created_at) }),
      " ",
      make("span", left < 3 ? "wrong" : "soft", tn("{count} recovery code left.", "{count} recovery codes left.", left)),
    ),
    inRow(
      make("button", { onclick: () => renewRecoveryCodes(state) }, t("New recovery codes…")),
      make("button", { onclick: remove }, t("Remove authenticator app…")),
    ),
  );
}

// --- passkeys and app passwords -------------------------------------------------------------------------------

/** @param {AccountState} state */
export function passkeys(state) {
  const { page } = state;
  const create = () => {
    const dialog = box(
      t("Add a passkey"),
      form(
        [{ ...LABEL, required: false, hint: t("Optional, such as the name of this device") }],
        t("Continue"),
        async ({ label }) => {
          await page.herald.request("POST", state.path, {
            kind: "passkey",
            label,
            passkey: await createPasskey(page.herald, siteName(page.about)).catch(explainPasskey),
          });
          dialog.close();
          toast(t("Passkey added."));
          await state.refresh();
        },
        closer(t("Cancel")),
      ),
    );
  };
  // The user can pick a passkey of another account, and an admin may get the admin tabs back.
  const reactivate = () => signInWithPasskey(page.herald, page.herald.kept, () => location.reload());
  return section(
    t("Passkeys"),
    make(
      "p",
      "soft",
      t("Sign in with your fingerprint, face, PIN or security key. A passkey needs neither your password nor a code."),
    ),
    state.credentials.some(({ suspended }) => suspended) &&
      make(
        "div",
        "note form",
        make(
          "p",
          {},
          t(
            "A password reset has suspended your passkeys. Each works again once you have used it with the new password. Remove any that you do not recognize.",
          ),
        ),
        make("p", {}, t("If you have no working second factor left, ask an admin to reset your second factors.")),
        hasPasskeys(page.about) && inRow(button(t("Reactivate a passkey"), reactivate, { className: "main" })),
      ),
    listOf(
      state,
      "passkey",
      t("Passkey"),
      t("Remove this passkey?"),
      t("You will be signed out wherever you signed in with it, which may include this browser."),
    ),
    hasPasskeys(page.about)
      ? inRow(make("button", { onclick: create }, t("Add passkey")))
      : make(
          "p",
          "soft",
          page.herald.me?.admin
            ? t("Passkeys work only over HTTPS, at the host name that is set in the server option “address”.")
            : t("Passkeys work only over HTTPS, at this site’s main address. Ask an admin."),
        ),
  );
}

/** @param {AccountState} state */
export function appPasswords(state) {
  const { herald } = state.page;
  const create = async () => {
    /** @type {{name?: string, display_name: string}[]} */
    const sites = (await herald.loadApps()).filter((app) => app.app_passwords);
    // A user's bind does not name its host, so a password for any of these applications works for all of them.
    if (state.unixApps.length) sites.push({ name: state.unixApps[0].name, display_name: t("All Linux machines") });
    const site = make(
      "select",
      { name: "app" },
      make("option", { value: "" }, t("Chat and other programs")),
      ...sites.map((one) => make("option", { value: one.name }, one.display_name)),
    );
    const hint = make("small", {}, t("Each choice needs an app password of its own, which works nowhere else."));
    const dialog = box(
      t("Create an app password"),
      form(
        [
          { ...LABEL, hint: t("The device or program that will use it") },
          ...(sites.length ? [make("label", {}, t("Use it for"), site, hint)] : []),
          { name: "short", label: t("Make it short enough to type, for example on a television"), type: "checkbox" },
        ],
        t("Create"),
        async ({ label, short }) => {
          const app = site.value;
          const { password } = await herald.request("POST", state.path, {
            kind: "app_password",
            label,
            ...(short && { short }),
            ...(app && { app }),
          });
          dialog.close();
          await state.refresh();
          const typing = short ? ` ${t("Capitals and hyphens do not matter.")}` : "";
          const atSite = state.unixApps.some((one) => one.name === app)
            ? t("Enter this where a Linux machine asks for the password of {username}.", { username: state.unixName })
            : t("Enter this with the username {username} where the program asks for Basic authentication.", {
                username: herald.me?.login ?? "",
              });
          const words = app
            ? [atSite]
            : withNodes(t("Enter this in {program} in place of your password."), { program: name(label) });
          once(t("App password"), [...words, typing], password);
        },
        closer(t("Cancel")),
      ),
    );
  };
  return section(
    t("App passwords"),
    make(
      "p",
      "soft",
      t(
        "For programs that cannot ask for a code, such as mail clients and scripts. An app password cannot sign in to this page or change your account.",
      ),
    ),
    listOf(
      state,
      "app_password",
      t("App password"),
      t("Remove this app password?"),
      t("The program that uses it will be disconnected."),
    ),
    inRow(button(t("Create app password"), create)),
  );
}

// --- the password ---------------------------------------------------------------------------------------------

// The password dialog for a user with a second factor. The server asks for that factor unless the session is recent.
/** @param {AppPage} page @param {boolean} hasKeys */
export function changePasswordWithFactor(page, hasKeys) {
  const { herald } = page;
  const dialog = box(
    t("Change password"),
    make("p", "soft", t("Changing your password signs you out of this site on all devices, and removes your app passwords.")),
    form(
      [
        { name: "password", label: t("New password"), type: "password", autocomplete: "new-password" },
        ...keyRemovalFields(hasKeys),
      ],
      t("Save"),
      async ({ password, removeKeys }) => {
        const body = { password, ...(removeKeys && { remove_ssh_keys: true }) };
        await herald.request("PATCH", `/v1/identities/${herald.me?.uuid}`, body).catch(async (why) => {
          // The change ends the session, which reveals whether a lost request has arrived.
          if (!isOutcomeUnknown(why)) throw why;
          await herald.check();
          if (herald.state !== "ended") throw why;
        });
        dialog.close();
        await herald.check(); // The end of the session removes all earlier toasts.
        toast(t("Password changed."));
      },
      closer(t("Cancel")),
    ),
  );
}

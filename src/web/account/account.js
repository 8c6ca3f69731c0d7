// The account menu, which opens from the user's avatar: name, password, sessions, theme and sign-out.
import { box, closer, explainImport, form, make, toast } from "../dom.js";
import { avatarOf, called } from "../avatar.js";
import { mayEditProfile } from "./signin.js";

/** @param {AppPage} page */
async function realName({ herald }) {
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
async function newPassword(page) {
  const { herald } = page,
    { uuid, login } = /** @type {Me} */ (herald.me);
  /** @type {{credentials: {kind: string}[]}} */
  const { credentials } = await herald.request("GET", `/v1/identities/${uuid}/credentials`);
  if (credentials.some(({ kind }) => kind !== "app_password"))
    return (await import("./account_factors.js").catch(explainImport)).changePasswordWithFactor(page);
  const fields = [
    { name: "old", label: "Current password", type: "password", autocomplete: "current-password" },
    { name: "password", label: "New password", type: "password", autocomplete: "new-password" },
  ];
  const dialog = box(
    "Change password",
    make(
      "p",
      "soft",
      "Changing your password signs you out on all other devices.",
      credentials.length > 0 && " It also removes your app passwords.",
    ),
    form(
      fields,
      "Save",
      async ({ old, password }) => {
        const secret = btoa(String.fromCharCode(...new TextEncoder().encode(`${login}:${old}`)));
        await herald.renew(async () => {
          await herald.request("PATCH", `/v1/identities/${uuid}`, { password }, { Authorization: `Basic ${secret}` });
          await herald.signIn(login, password);
        });
        dialog.close();
        toast("Password changed.");
      },
      closer("Cancel"),
    ),
  );
}

function appearance() {
  const choices = { "": "System", light: "Light", dark: "Dark" };
  const chosen = localStorage.getItem("theme") || "";
  return make(
    "label",
    {},
    "Theme",
    make(
      "select",
      {
        onchange: (/** @type {Event} */ { target }) => {
          localStorage.setItem("theme", /** @type {HTMLSelectElement} */ (target).value);
          theme();
        },
      },
      ...Object.entries(choices).map(([value, text]) => make("option", { value, selected: value === chosen }, text)),
    ),
  );
}

// Returns the avatar button and the menu that it opens.
/** @param {AppPage} page */
export function account(page) {
  const { uuid, login } = /** @type {Me} */ (page.herald.me);
  /** @param {string} text @param {(page: AppPage) => Promise<void>} open */
  const entry = (text, open) =>
    make(
      "button",
      {
        className: "bare",
        onclick: () => {
          /** @type {any} */ (menu).hidePopover();
          open(page).catch((why) => toast(why.message));
        },
      },
      text,
    );
  const fullName = entry("Full name…", realName);
  mayEditProfile(page.herald).then((allowed) => (fullName.hidden = !allowed));
  const myApps = entry("My applications", async () => void (location.hash = "my-apps"));
  myApps.classList.add("my-apps");
  const blocked = entry("Blocked users…", async () =>
    (await import("./blocked_users.js").catch(explainImport)).showBlockedUsers(page),
  );
  blocked.hidden = true;
  page.herald.supports("rooms").then((yes) => (blocked.hidden = !yes));
  const menu = make(
    "div",
    { id: "account", popover: "auto", role: "group", "aria-label": "Your account" },
    myApps,
    fullName,
    entry("Change password…", newPassword),
    entry("Sessions…", async () => (await import("./session_list.js").catch(explainImport)).whereSignedIn(page)),
    blocked,
    entry("Account settings", async () => void (location.hash = "account")),
    appearance(),
    entry("Sign out", page.signOut),
  );
  return [
    make(
      "button",
      { type: "button", className: "bare", popovertarget: "account" },
      avatarOf({ uuid, login, name: page.herald.fullName, avatar: page.herald.avatar }),
      make("span", { className: "cut-short wide", "aria-hidden": "true" }, called(page.herald.fullName || login)),
      make("span", "unseen", `${login}: your account`),
    ),
    menu,
  ];
}

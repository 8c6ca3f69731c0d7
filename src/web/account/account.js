// The account menu, which opens from the user's avatar: name, password, sessions, theme and sign-out.
import { box, button, closer, day, explainImport, form, hour, inRow, make, name, toast } from "../dom.js";
import { called, shield } from "../avatar.js";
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

// Returns the list of a user's sessions and sign-ins to applications, and a button that revokes all of them except
// the current session.
/** @param {Herald} herald @param {string} uuid @returns {Promise<[HTMLUListElement, HTMLButtonElement]>} */
export async function signedIn(herald, uuid) {
  const path = `/v1/identities/${uuid}/sessions`,
    grantsPath = `/v1/identities/${uuid}/grants`;
  const list = make("ul", "form");
  /** @param {string} title @param {Session | Grant} one @param {string} collection */
  const row = (title, one, collection) => {
    const since = Date.parse(one.since);
    const end = async () => {
      await herald.request("DELETE", `${collection}/${one.id}`);
      await draw();
    };
    return make(
      "li",
      "row",
      make(
        "div",
        "grow",
        make("div", "names", title),
        make("div", "soft small", `since ${day(since)}, ${hour(since)}${one.address && `, from ${one.address}`}`),
      ),
      "self" in one && one.self
        ? make("span", "soft", "This session")
        : button("Revoke", end, { "aria-label": `Revoke: ${title}` }),
    );
  };
  const draw = async () => {
    /** @type {[{sessions: Session[]}, {grants: Grant[]}]} */
    const [{ sessions }, { grants }] = await Promise.all([herald.request("GET", path), herald.request("GET", grantsPath)]);
    list.replaceChildren(
      ...sessions.map((one) => row(one.client || "API client", one, path)),
      ...grants.map((one) => row(`Application ${one.display_name ?? one.app}`, one, grantsPath)),
    );
    if (!list.children.length) list.append(make("li", "soft", "No active sessions"));
    others.hidden = !grants.length && sessions.every(({ self }) => self);
  };
  const own = uuid === herald.me?.uuid;
  const revokeAll = () => {
    const cancel = closer("Cancel");
    const dialog = box(
      own ? "Revoke all other sessions?" : "Revoke all sessions?",
      make(
        "p",
        {},
        own
          ? "You are signed out on all other devices, and your sign-ins to applications are revoked."
          : "The user is signed out on all devices, and their sign-ins to applications are revoked.",
      ),
      form(
        [],
        "Revoke sessions",
        async () => {
          await herald.request("DELETE", path);
          await draw();
          dialog.close();
        },
        cancel,
      ),
    );
    cancel.focus();
  };
  const others = make("button", { onclick: revokeAll }, own ? "Revoke all others…" : "Revoke all…");
  await draw();
  return [list, others];
}

/** @param {Page} page */
async function whereSignedIn({ herald }) {
  const [list, others] = await signedIn(herald, herald.me?.uuid || "");
  box("Sessions", list, inRow(others, closer("Close")));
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
  const login = page.herald.me?.login || "";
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
    entry("Sessions…", whereSignedIn),
    blocked,
    entry("Account security", async () => void (location.hash = "account")),
    appearance(),
    entry("Sign out", page.signOut),
  );
  return [
    make(
      "button",
      { type: "button", className: "bare", popovertarget: "account" },
      shield(login, page.herald.fullName),
      make("span", { className: "cut-short wide", "aria-hidden": "true" }, called(page.herald.fullName || login)),
      make("span", "unseen", `${login}: your account`),
    ),
    menu,
  ];
}

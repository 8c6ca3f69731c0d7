// Lists of credentials with a button to remove each, for the account page and for the admin's view of a user.
import { box, focusedCloser, form, make, name } from "../dom.js";
import { date } from "../list.js";

/** @typedef {import("./account_section.js").StoredCredential} StoredCredential */
/** @typedef {{page: {herald: Herald}, path: string, credentials: StoredCredential[], refresh: () => Promise<void>}} ListState */

/** @param {ListState} state @param {StoredCredential} credential @param {string} title @param {string} consequence */
export function confirmRemoval({ page, path, refresh }, credential, title, consequence) {
  const dialog = box(
    title,
    make("p", {}, consequence),
    form(
      [],
      "Remove",
      async () => {
        await page.herald.request("DELETE", `${path}/${credential.id}`);
        dialog.close();
        await refresh();
      },
      focusedCloser("Cancel"),
    ),
  );
}

/** @param {ListState} state @param {string} kind @param {string} noun @param {string} consequence */
export function listOf(state, kind, noun, consequence) {
  const rows = state.credentials
    .filter((one) => one.kind === kind)
    .map((one) =>
      make(
        "li",
        "row",
        make(
          "div",
          "grow",
          make("div", "cut-short", name(one.label || noun)),
          !!one.fingerprint && make("div", "small names", make("code", { translate: false }, one.fingerprint)),
          make("div", "soft small", `Added ${date(one.created_at)}`),
          !!one.display_name && make("div", "soft small names", `Works only at ${one.display_name}`),
          one.suspended && make("div", "wrong small", "Suspended"),
        ),
        make(
          "button",
          {
            "aria-label": `Remove: ${one.label || noun}`,
            onclick: () =>
              confirmRemoval(state, one, `Remove ${one.label || one.fingerprint || `this ${noun.toLowerCase()}`}?`, consequence),
          },
          "Remove…",
        ),
      ),
    );
  return rows.length > 0 && make("ul", "form", ...rows);
}

/** @param {ListState} state */
export const sshKeyList = (state) =>
  listOf(state, "ssh_key", "SSH key", "Machines will refuse the key once their caches expire. Open SSH sessions continue.");

// Lists of credentials with a button to remove each, for the account page and for the admin's view of a user.
import { box, destructive, focusedCloser, form, make, name } from "../dom.js";
import { date } from "../list.js";
import { t } from "../view_language.js";

/** @typedef {import("./account_section.js").StoredCredential} StoredCredential */
/**
 * @typedef {{page: {herald: Herald}, path: string, credentials: StoredCredential[], unixApps?: {name: string}[],
 *   refresh: () => Promise<void>}} ListState
 */

// Deletes a credential, a session or a grant. It may be gone already, for example after a lost response.
/** @param {Herald} herald @param {string} path */
export const remove = (herald, path) => herald.request("DELETE", path).catch((why) => why.status === 404 || Promise.reject(why));

/** @param {ListState} state @param {StoredCredential} credential @param {string} title @param {string} consequence */
export function confirmRemoval({ page, path, refresh }, credential, title, consequence) {
  const dialog = box(
    title,
    make("p", {}, consequence),
    destructive(
      form(
        [],
        t("Remove"),
        async () => {
          await remove(page.herald, `${path}/${credential.id}`);
          dialog.close();
          await refresh();
        },
        focusedCloser(t("Cancel")),
      ),
    ),
  );
}

/**
 * @param {ListState} state @param {string} kind @param {string} noun
 * @param {string} question Asks whether to remove a credential that has no name. @param {string} consequence
 */
export function listOf(state, kind, noun, question, consequence) {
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
          make("div", "soft small", t("Added {date}", { date: date(one.created_at) })),
          !!one.display_name &&
            make(
              "div",
              "soft small names",
              state.unixApps?.some((app) => app.name === one.app)
                ? t("Works on all Linux machines that you can log in to")
                : t("Works only at {application}", { application: one.display_name }),
            ),
          one.suspended && make("div", "wrong small", t("Suspended")),
        ),
        make(
          "button",
          {
            "aria-label": t("Remove: {name}", { name: one.label || noun }),
            onclick: () => {
              const named = one.label || one.fingerprint;
              confirmRemoval(state, one, named ? t("Remove {name}?", { name: named }) : question, consequence);
            },
          },
          t("Remove…"),
        ),
      ),
    );
  return rows.length > 0 && make("ul", "form", ...rows);
}

/** @param {ListState} state */
export const sshKeyList = (state) =>
  listOf(
    state,
    "ssh_key",
    t("SSH key"),
    t("Remove this SSH key?"),
    t("Machines will refuse the key once their caches expire. Open SSH sessions continue."),
  );

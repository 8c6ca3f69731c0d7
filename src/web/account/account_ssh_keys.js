// The section of the account page for SSH keys.
import { sshKeyList } from "./credential_list.js";
import { LABEL, section } from "./account_section.js";
import { box, closer, form, inRow, make, toast } from "../dom.js";
import { Refused } from "../herald.js";
import { t, withNodes } from "../language.js";

/** @typedef {import("./account_section.js").AccountState} AccountState */

// Returns why the text must not leave the browser, or "". A part of a private key has no marker, so only text that
// resembles a public key is sent. The server checks the rest.
/** @param {string} text */
function refusalOf(text) {
  if (/PRIVATE KEY ?-|PuTTY-User-Key-File/.test(text))
    return t(
      "This is a private key, so it was not sent. Paste the public key, from the file that ends in .pub or from the top of PuTTYgen's window.",
    );
  if (/(ssh|ecdsa)-\S+[ \t]+AAAA|BEGIN SSH2 PUBLIC KEY/.test(text)) return "";
  return t("This is not an OpenSSH public key. Paste the whole line, which starts with a type such as ssh-ed25519.");
}

/** @param {AccountState} state */
function addKey({ page, path, refresh }) {
  // Spell checking could send a pasted private key to the browser's vendor.
  const key = make("textarea", {
    name: "key",
    rows: 5,
    required: true,
    spellcheck: false,
    autocomplete: "off",
    autocapitalize: "none",
  });
  const hint = make("small", {}, t("Paste the contents of ~/.ssh/id_ed25519.pub. If you have no key yet, run ssh-keygen."));
  const dialog = box(
    t("Add an SSH key"),
    form(
      [{ ...LABEL, hint: t("The computer that has the key") }, make("label", "uris", t("Public key"), key, hint)],
      t("Add key"),
      async ({ label }) => {
        const detail = refusalOf(key.value);
        if (detail) throw new Refused(422, { field: "key", detail }, 0);
        await page.herald.request("POST", path, { kind: "ssh_key", label, key: key.value });
        dialog.close();
        toast(t("SSH key added."));
        await refresh();
      },
      closer(t("Cancel")),
    ),
  );
}

/** @param {AccountState} state */
export function sshKeys(state) {
  const list = sshKeyList(state);
  if (!list && !state.unixName) return null;
  return section(
    t("SSH keys"),
    make("p", "soft", t("Log in to your organization's Linux machines without a password.")),
    state.unixName
      ? make(
          "p",
          "names",
          ...withNodes(t("Unix username: {username}"), { username: make("code", { translate: false }, state.unixName) }),
        )
      : make("p", {}, t("Your keys will work once an admin has given you a Unix account.")),
    list,
    inRow(make("button", { onclick: () => addKey(state) }, t("Add SSH key"))),
  );
}

// The detail panel of a user: permissions, groups, overview, profile and sessions.
import { keyRemovalFields } from "../account/account_section.js";
import { sshKeyList } from "../account/credential_list.js";
import { signedIn } from "../account/session_list.js";
import { box, button, closer, fill, focusedCloser, form, inRow, make, name, toast, when } from "../dom.js";
import { avatarEditor } from "../image_editor.js";
import { date } from "../list.js";
import { confirmAction, discardEdits, Edits, Entry, lockDialog, panel } from "../panel.js";
import { connectionSection, isShut } from "./connection.js";
import { webhookWarning } from "./dependents.js";
import { confirmErasure } from "./erasure.js";
import { expiryField, expiryText, hasExpired } from "./expiry.js";
import { fold } from "./fold.js";
import { confirmConversion, confirmGuestInGroup, GUEST_HINT, guestRooms } from "./guests.js";
import { accessSummary, DISABLE_WARNING, loadAccess } from "./remaining_access.js";
import { usernameNote, withRelease } from "./reserved_logins.js";
import { confirmRemoval } from "./room_options.js";
import { unixSection } from "./unix.js";
import { userOverview } from "./user_overview.js";
import { avatarOf, called } from "../avatar.js";
import { t } from "../view_language.js";

// A password of 57 bits such as "4829-7352-9463-2857-3924". It has no letters, so it cannot spell a word.
// src/cli/import/passwords.c builds the same form and explains it.
export function newPassword() {
  let digit = 0;
  const digits = Array.from(
    crypto.getRandomValues(new Uint32Array(20)),
    (random, at) => 2 + (digit = (at % 4 ? digit + 1 + (random % 7) : random) % 8),
  );
  return digits.join("").replace(/....(?=.)/g, "$&-");
}

// Returns nothing outside a secure context, where the Clipboard API is missing.
/** @param {string} text @param {() => void} [copied] */
export function copyButton(text, copied) {
  const onclick = () =>
    navigator.clipboard.writeText(text).then(
      () => {
        copy.textContent = t("Copied");
        copied?.();
      },
      () => (copy.textContent = t("Copying failed")),
    );
  /** @type {HTMLElement} */
  const copy = make("button", { onclick, "aria-live": "polite" }, t("Copy"));
  return navigator.clipboard && copy;
}

// Shows a password or reset link that cannot be retrieved again.
/** @param {string} title @param {Content} words @param {string} secret */
export function once(title, words, secret) {
  const done = closer(t("Done"));
  done.className = "main";
  lockDialog(
    box(
      title,
      make("p", {}, ...words),
      make("p", {}, make("code", { className: "secret", translate: false }, secret)),
      make("p", "soft", t("Copy it now. It will not be shown again.")),
      inRow(done, copyButton(secret)),
    ),
  );
}

/** @param {SessionClient} herald @param {Record<string, any>} user */
const confirmDisabling = async (herald, { uuid, login }) =>
  confirmAction(
    `Disable ${login}?`,
    [DISABLE_WARNING],
    "Disable",
    true,
    accessSummary([await loadAccess(herald, uuid)], "before"),
  );

/** @param {Record<string, any>} user */
const confirmAdmin = ({ login, name: real }) =>
  confirmAction(
    `Make ${login} an admin?`,
    [name(real || login), " will be able to change and delete every account, yours too."],
    "Make admin",
    false,
  );

/**
 * Creates a checkbox that saves immediately. `is` describes the checked state in the notification, such as "an admin".
 * @param {Entry} entry @param {Node | string} label @param {string} hint @param {string} is @param {boolean} checked
 * @param {(wanted: boolean) => Promise<unknown>} set Resolves to false if the admin cancels.
 */
function tick(entry, label, hint, is, checked, set) {
  const wrong = make("small", { className: "wrong", role: "alert" });
  let last = Promise.resolve();
  const input = make("input", {
    type: "checkbox",
    checked,
    onchange: () => {
      const wanted = input.checked;
      last = last.then(async () => {
        wrong.textContent = "";
        await set(wanted).then(
          (result) => {
            if (result === false) input.checked = !wanted;
            else toast(make("span", {}, "Saved: ", name(entry.now.login), wanted ? " is now " : " is no longer ", name(is), "."));
          },
          (why) => {
            input.checked = !wanted;
            wrong.textContent = why.message;
          },
        );
      });
    },
  });
  const note = make("small", "soft", hint);
  return { input, note, whole: make("label", "tick", input, make("span", {}, label, note, wrong)) };
}

// Summarizes a user's second factors, and offers to reset them. It also lists the user's SSH keys.
/** @param {Herald} herald @param {Entry} entry @param {string} path @param {() => void} changed */
async function credentialSections(herald, entry, path, changed) {
  const summary = make("p", "soft");
  const keys = make("div", { tabIndex: -1 });
  const reset = make(
    "button",
    {
      onclick: () => {
        const dialog = box(
          "Reset second factors?",
          make(
            "p",
            {},
            "This removes the authenticator app, recovery codes and passkeys of ",
            name(entry.now.login),
            `. The user's sessions and unused password links end. The ${entry.now.provider_subject ? "provider" : "password"} alone will then sign in, so make sure that the request really comes from this user.`,
          ),
          !entry.now.provider_subject &&
            make("p", {}, "If the device may have been stolen, first check the user's e-mail address and set a new password."),
          form(
            [],
            "Reset",
            async () => {
              await herald.request("DELETE", path);
              dialog.close();
              changed();
              await draw();
              toast("Second factors reset.");
            },
            focusedCloser("Cancel"),
          ),
        );
      },
    },
    "Reset second factors",
  );
  const factors = make("div", { tabIndex: -1 }, make("h3", {}, "Second factors"), inRow(summary, make("span", "grow"), reset));
  const draw = async () => {
    /** @type {{credentials: import("../account/account_section.js").StoredCredential[]}} */
    const { credentials } = await herald.request("GET", path);
    const [totp, passkeys] = ["totp", "passkey"].map((wanted) => credentials.filter(({ kind }) => kind === wanted).length);
    const suspended = credentials.filter((one) => one.suspended).length;
    summary.textContent =
      [
        totp && "Authenticator app",
        passkeys && `${passkeys} ${passkeys > 1 ? "passkeys" : "passkey"}`,
        suspended && `${suspended} suspended by a password reset`,
      ]
        .filter(Boolean)
        .join(", ") || "None";
    reset.hidden = !totp && !passkeys;
    const list = sshKeyList({ page: { herald }, path, credentials, refresh });
    fill(keys, make("h3", {}, "SSH keys"), list);
    keys.hidden = !list;
  };
  // The button that had the focus is replaced.
  const refresh = async () => {
    changed();
    await draw();
    (keys.hidden ? factors : keys).focus();
  };
  await draw();
  return { factors, keys, draw };
}

export const VERIFIED = {
  name: "verified",
  label: "E-mail address is verified",
  type: "checkbox",
  hint: "Only a verified address works for signing in and is passed to applications.",
};
export const NAME_PARTS = [
  { name: "first_name", label: "First name", required: false, autocapitalize: "words" },
  {
    name: "last_name",
    label: "Last name",
    required: false,
    autocapitalize: "words",
    hint: "For applications. Without them, the full name is split before its last word. Changing only the full name clears both.",
  },
];
const FIELDS = {
  login: "username",
  name: "full name",
  first_name: "first name",
  last_name: "last name",
  job_title: "job title",
  email: "e-mail address",
  email_verified: "verification of the e-mail address",
};

// Updates the overview of the user whose panel is in `root`. Unsaved edits and the focus stay.
/** @param {HTMLElement} root */
export const refreshPerson = (root) => root.querySelector("aside")?.dispatchEvent(new Event("refresh"));

/**
 * @param {AppPage} page @param {string} uuid @param {Group[]} groups All groups on the server.
 * @param {{close: () => void, changed: () => void}} on
 */
export async function person({ herald, about }, uuid, groups, on) {
  const path = `/v1/identities/${uuid}`;
  const self = uuid === herald.me?.uuid;
  const entry = new Entry(herald, path);
  /** @returns {void} */
  const refresh = () => {
    overview.load();
    on.changed();
  };
  const [{ groups: theirs }, [places, end], credentials, unix, overview] = await Promise.all([
    herald.request("GET", `${path}/groups?limit=1000`),
    signedIn(herald, uuid),
    credentialSections(herald, entry, `${path}/credentials`, refresh),
    unixSection(herald, "user", uuid, refresh),
    userOverview(herald, uuid),
    entry.read(),
  ]);
  const whole = panel(on.close);
  whole.addEventListener("refresh", overview.load);
  const record = () => /** @type {Person} */ (entry.now);
  const expiry = expiryField(entry);
  const rooms = guestRooms(herald, entry);
  const moderatorHint = make(
    "p",
    "soft small",
    "To make this user a moderator, open the room in ",
    make("a", { href: "#groups" }, "Groups"),
    ".",
  );
  const draw = () => {
    // Admins cannot demote or disable themselves, which could leave the server without an admin.
    disabled.input.disabled = self;
    admin.input.disabled = self || !!entry.now.guest || !!entry.now.provider_subject;
    admin.note.textContent = entry.now.provider_subject
      ? "A connected user cannot be an admin"
      : "Can manage all users, settings and servers";
    resetRow.hidden = !!entry.now.provider_subject;
    connection.draw();
    guest.input.disabled = !!(entry.now.admin || entry.now.bot);
    moderatorHint.hidden = !!entry.now.guest;
    rooms.draw();
    whole.querySelector("h2")?.replaceChildren(avatarOf(record()), called(entry.now.login));
    expiry.draw();
    const { expires_at: time } = entry.now;
    disabled.note.textContent =
      time && hasExpired(time)
        ? `Expired on ${expiryText(time)}. Enabling the user removes this date.`
        : "Cannot sign in; account data is kept";
  };
  // Only the avatar is taken over, because the form must notice other changes of the record when it is saved.
  const picture = await avatarEditor(herald, record(), ({ avatar }) => {
    entry.now.avatar = avatar;
    changed();
  });
  const changed = () => {
    admin.input.checked = !!entry.now.admin;
    guest.input.checked = !!entry.now.guest;
    disabled.input.checked = isShut(entry.now);
    draw();
    fields.dispatchEvent(new Event("input")); // The expiry date may have been saved or reset, which affects the Save button.
    refresh();
  };

  const reset = () => {
    const { login } = entry.now;
    const link = button(
      "Create reset link",
      async () => {
        const { address, until } = await herald.request("POST", `${path}/links`);
        dialog.close();
        refresh();
        once("Reset link", [name(login), ` can use this link once to set a password. It expires on ${date(until)}.`], address);
      },
      { hidden: self || !!entry.now.disabled },
    );
    const mail = button(
      "E-mail a link",
      async () => {
        const { to } = await herald.request("POST", `${path}/invitations`);
        dialog.close();
        refresh();
        toast(make("span", {}, "A link is on its way to ", name(to), "."));
      },
      { hidden: self || !!entry.now.disabled || !about.mail || !entry.now.email },
    );
    const dialog = box(
      "Reset password",
      make(
        "p",
        "soft",
        "Setting a password signs ",
        name(login),
        self
          ? " out of Herald on all other devices."
          : " out of Herald. A reset link lets the user choose a password that you never see.",
      ),
      !self && !credentials.keys.hidden && make("p", "soft", "A new password also removes the user's SSH keys."),
      form(
        [
          {
            name: "password",
            label: "New password",
            hint: "Randomly generated. You can type a different one.",
            value: newPassword(),
          },
          ...keyRemovalFields(self && !credentials.keys.hidden),
        ],
        "Set password",
        async ({ password, removeKeys }) => {
          await entry.change({ password, ...(removeKeys && { remove_ssh_keys: true }) });
          if (self) await herald.renew(() => herald.signIn(login, password));
          dialog.close();
          refresh();
          once("Password", ["New password for ", name(login), ":"], password);
          await credentials.draw();
        },
        link,
        mail,
        closer("Cancel"),
      ),
    );
  };
  const texts = [
    { name: "login", label: "Username" },
    { name: "name", label: "Full name", required: false, autocapitalize: "words" },
    ...NAME_PARTS,
    { name: "job_title", label: "Job title", required: false },
    { name: "email", label: "E-mail", required: false, inputMode: "email" },
  ].map((field) => ({ ...field, value: entry.now[field.name] || "" }));
  // "Verified" is preselected for an address that the admin enters, but not for one that the user has entered.
  const preselected = () => !entry.now.email || !!entry.now.email_verified;
  const fields = form([...texts, { ...VERIFIED, checked: preselected() }, expiry.whole], "Save", async () => {
    const hasNewDate = expiry.isEdited();
    expiry.check();
    await withRelease(herald, input("login").value, () => edits.save());
    // Reload after renaming the current user, because the old username appears throughout the UI.
    if (self && entry.now.login !== herald.me?.login) {
      discardEdits();
      location.reload();
    }
    await expiry.store().finally(changed);
    toast(hasNewDate && entry.now.disabled ? `Saved. The user is still ${entry.now.lapsed ? "lapsed" : "disabled"}.` : "Saved.");
  });
  const input = (/** @type {string} */ field) => /** @type {HTMLInputElement} */ (fields.elements.namedItem(field));
  const [email, verified] = [input("email"), input("verified")];
  const nameParts = fold("First and last name", ...NAME_PARTS.map((field) => input(field.name).parentElement));
  input("name").parentElement?.after(nameParts);
  // A new full name clears the first and last name, which must not happen unseen.
  input("name").oninput = () => void (nameParts.open ||= !!(entry.now.first_name || entry.now.last_name));
  const edits = new Edits(entry, {
    names: FIELDS,
    linked: ["email", "email_verified"],
    read: () => ({
      ...Object.fromEntries(texts.map((field) => [field.name, input(field.name).value])),
      email_verified: verified.checked && !!email.value,
    }),
    show: (field) => {
      if (field !== "email_verified") input(field).value = entry.now[field] || "";
      else if (email.value === (entry.now.email || "")) verified.checked = preselected();
    },
  });
  when(fields, () => {
    /** @type {HTMLElement} */ (verified.parentElement).hidden = !email.value;
    return whole.classList.toggle("unsaved", edits.edited.length > 0 || expiry.isEdited());
  });

  const change = (/** @type {Record<string, any>} */ patch) => entry.change(patch).then(changed);
  const admin = tick(
    entry,
    "Admin",
    "",
    "an admin",
    !!entry.now.admin,
    async (wanted) => (!wanted || (await confirmAdmin(entry.now))) && change({ admin: wanted }),
  );
  const guest = tick(
    entry,
    "Guest",
    GUEST_HINT,
    "a guest",
    !!entry.now.guest,
    async (wanted) => (await confirmConversion(herald, record(), wanted)) && change({ guest: wanted }),
  );
  // The box stays empty, and ignores further clicks, until the user is disabled.
  /** @returns {Promise<unknown>} */
  const disable = async () => {
    disabled.input.checked = false;
    disabled.input.onclick = (event) => event.preventDefault();
    try {
      return (await confirmDisabling(herald, entry.now)) && (await change({ disabled: true }));
    } finally {
      disabled.input.onclick = null;
    }
  };
  // Enabling removes a past date, so a date that was typed to replace it is saved first.
  const enable = () => expiry.store().then(() => change({ disabled: false }));
  const disabled = tick(entry, "Disabled", "", "disabled", isShut(entry.now), (wanted) => (wanted ? disable() : enable()));
  const connection = connectionSection(about, entry, {
    change: (patch) => change(patch).then(credentials.draw),
    enable,
    needsPassword: reset,
  });
  const resetRow = inRow(make("button", { onclick: reset }, "Reset password…"));

  const remove = async () => {
    const [access, username, webhooks] = await Promise.all([
      loadAccess(herald, uuid),
      usernameNote(herald),
      entry.now.bot && webhookWarning(herald, (one) => one.as === entry.now.login),
    ]);
    if (document.querySelector("dialog[open]")) return; // A double click opens only one dialog.
    const { login, name: real } = entry.now;
    const mild = button(
      "Disable instead",
      async () => {
        await change({ disabled: true });
        /** @type {HTMLDialogElement} */ (mild.closest("dialog")).close();
      },
      { hidden: isShut(entry.now) },
    );
    const removed = () => {
      discardEdits();
      on.changed();
      on.close();
    };
    const remaining = accessSummary([access], "after");
    const deleted = () => {
      removed();
      if (remaining) box("User deleted", remaining, inRow(closer("Close")));
    };
    const erase = button("Erase…", async () => {
      // The dialog also closes after a failure, because it would cover the error message.
      await confirmErasure(herald, uuid, remaining, removed).finally(() => erase.closest("dialog")?.close());
    });
    entry.remove(
      login,
      [
        make("p", {}, name(real || login), " will be signed out of Herald at once. This cannot be undone."),
        username,
        webhooks,
        make("p", {}, "The user's messages and files stay. To remove them too, erase the user."),
        make("p", "soft", "A disabled user cannot sign in, but the account is kept and can be enabled again."),
        accessSummary([access], "before"),
      ],
      deleted,
      erase,
      mild,
    );
  };

  const their = new Set(theirs.map((/** @type {Group} */ group) => group.uuid));
  const ticks = [...theirs, ...groups.filter((group) => !their.has(group.uuid))].map(
    (group) =>
      tick(entry, name(group.name), "", `in ${group.name}`, their.has(group.uuid), async (wanted) => {
        if (!wanted && !(await confirmRemoval(entry.now.login, group))) return false;
        if (wanted && entry.now.guest && !(await confirmGuestInGroup(herald, entry.now.login, group))) return false;
        await herald.request(wanted ? "PUT" : "DELETE", `/v1/groups/${group.uuid}/members/${uuid}`, wanted ? {} : undefined);
        refresh();
      }).whole,
  );

  draw();
  whole.append(
    resetRow,
    make("fieldset", {}, make("legend", {}, "Permissions"), admin.whole, guest.whole, disabled.whole),
    connection.whole,
    rooms.whole,
    make(
      "fieldset",
      {},
      make("legend", {}, "Groups"),
      make("div", "ticks", ...ticks),
      ticks.length ? "" : make("a", { href: "#groups" }, "Create the first group"),
      moderatorHint,
    ),
    overview.facts,
    overview.history,
    make("section", {}, make("h3", {}, "Profile"), fields),
    picture ? make("div", {}, make("h3", {}, "Avatar"), picture) : "",
    unix?.whole ?? "",
    credentials.factors,
    credentials.keys,
    fold("Sessions", places, inRow(end)),
    inRow(
      make(
        "p",
        "soft small grow",
        `Created ${date(entry.now.created_at)}${entry.now.created_from && ` from ${entry.now.created_from}`}`,
      ),
      make("button", { className: "alarm", onclick: remove, hidden: self }, "Delete…"),
    ),
    make("code", { className: "soft small", translate: false }, uuid),
  );
  return whole;
}

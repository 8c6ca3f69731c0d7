// The Users admin page: finds users by a prefix of their username or full name, or by group.
import { button, form, box, closer, make, name, toast } from "../dom.js";
import { address, byLogin, byName, list, search, sheet } from "../list.js";
import { columns } from "../panel.js";
import { loadRecipient, welcome } from "./handout.js";
import { UserSelection } from "./selection.js";
import { NAME_PARTS, newPassword, person, VERIFIED } from "./user.js";
import { avatarOf, called } from "../avatar.js";
import { memberPage } from "../chat/chat_people.js";

// Splits text into words as the server's search does, ignoring case and accents.
/** @param {string} text */
const words = (text) =>
  text
    .normalize("NFKD")
    .replace(/\p{M}/gu, "")
    .toLowerCase()
    .split(/[^\p{L}\p{N}]+/u)
    .filter(Boolean);

/** @param {string} text @param {Person} one */
function begins(text, one) {
  const of = words(`${one.login} ${one.name}`);
  return words(text).every((word) => of.some((whole) => whole.startsWith(word)));
}

// Returns the first 1,000 groups, sorted by name.
/** @param {Herald} herald @returns {Promise<Group[]>} */
export async function allGroups(herald) {
  const { groups } = await herald.request("GET", "/v1/groups?limit=1000");
  return groups.sort((/** @type {Group} */ a, /** @type {Group} */ b) => byName(a.name, b.name));
}

/** @param {Partial<Person>} one */
export const marks = (one) =>
  [one.admin && "admin", one.bot && "bot", one.moderator && "moderator", one.disabled && "disabled", one.muted && "muted"]
    .filter(Boolean)
    .map((text) => make("span", "mark", /** @type {string} */ (text)));

/**
 * Opens the "Add user" dialog, prefilled from the current search `at`.
 * @param {Page} page @param {{begins: string, group: string}} at @param {Group | undefined} group @param {(uuid: string) => void} made
 */
function create(page, at, group, made) {
  const { herald } = page;
  const real = /\s/.test(at.begins.trim());
  // The idempotency key makes it safe to resubmit after a lost response.
  let key = newPassword();
  const fields = form(
    [
      { name: "login", label: "Username", value: real ? "" : at.begins.trim() },
      { name: "name", label: "Full name", value: real ? at.begins.trim() : "", required: false, autocapitalize: "words" },
      ...NAME_PARTS.map((field) => ({ ...field, hint: "" })),
      { name: "email", label: "E-mail", required: false, inputMode: "email" },
      { ...VERIFIED, checked: true },
      ...(group ? [{ name: "member", label: `Add to ${group.name}`, type: "checkbox", checked: true }] : []),
      { name: "admin", label: "Admin: can manage all users, settings and servers", type: "checkbox" },
    ],
    "Create user",
    async ({ member, verified, first_name: first, last_name: last, ...values }) => {
      const { uuid } = await herald.request(
        "POST",
        "/v1/identities",
        { ...values, first_name: first || undefined, last_name: last || undefined, email_verified: verified && !!values.email },
        { "Idempotency-Key": key },
      );
      if (group && member) await herald.request("PUT", `/v1/groups/${group.uuid}/members/${uuid}`, {});
      const user = await loadRecipient(herald, uuid);
      dialog.close();
      made(uuid);
      welcome(page, user);
    },
    closer("Cancel"),
  );
  fields.onchange = () => (key = newPassword());
  const dialog = box("Add user", make("p", "soft", "In the next step, you give the user a password or an invitation."), fields);
}

// Formats group names as a CSV cell, such as "7b; choir", like src/lists/row.c. A name that an import would
// split or alter is escaped in LDAP syntax.
/** @param {string[]} names */
function cell(names) {
  const text = names
    .map((one) =>
      /;|^\/|^cn=|^[\da-f-]{36}$/i.test(one)
        ? `cn=${one.replace(/[;,|\\]/g, (sign) => `\\${sign.charCodeAt(0).toString(16)}`)}`
        : one,
    )
    .join("; ");
  return /^[^;]*[,|][^;]*$/.test(text) ? `${text};` : text;
}

// Exports all users regardless of the current search. The download starts only after all pages have loaded.
/** @param {Herald} herald */
async function exportAll(herald) {
  const rows = [["login", "name", "email", "groups", "disabled"]];
  const verified = ["email_verified"];
  const parts = [["first_name", "last_name"]];
  let next = "";
  do {
    const part = await herald.request(
      "GET",
      `/v1/identities?groups=true&limit=1000${next && `&after=${encodeURIComponent(next)}`}`,
    );
    for (const one of part.identities)
      rows.push([one.login, one.name || "", one.email || "", cell(one.groups || []), one.disabled ? "yes" : "no"]);
    for (const one of part.identities) verified.push(one.email_verified ? "yes" : "");
    for (const one of part.identities) parts.push([one.first_name || "", one.last_name || ""]);
    next = part.next;
  } while (next);
  if (verified.includes("yes")) rows.forEach((row, at) => row.push(verified[at]));
  if (parts.slice(1).flat().some(Boolean)) rows.forEach((row, at) => row.push(...parts[at]));
  sheet("people.csv", rows).click();
  toast("Saved people.csv. It leaves out passwords, admin permissions, bot flags, mutes, posting restrictions and empty groups.");
}

/** @type {Tab} */
export const open = (root, page) => {
  const { herald } = page;
  const at = { begins: "", group: "", open: "" };
  /** @type {Group[]} */
  let groups = [];
  const here = (/** @type {Partial<typeof at>} */ change = {}) => address("people", { ...at, ...change });
  const ours = () => groups.find(({ uuid }) => uuid === at.group);

  /** @type {Person | null} */
  let first = null;
  const ask = async (/** @type {string} */ after) => {
    if (at.group) {
      // An older node cannot search members, so they are also filtered here.
      const search = at.begins.trim() && (await herald.supports("details")) ? `&begins=${encodeURIComponent(at.begins)}` : "";
      const { members, next } = await memberPage(herald, `/v1/groups/${at.group}`, search + after);
      return { rows: members.filter((/** @type {Person} */ one) => begins(at.begins, one)).sort(byLogin), next };
    }
    const looked = at.begins.trim() && `&begins=${encodeURIComponent(at.begins)}`;
    const { identities, next } = await herald.request("GET", `/v1/identities?groups=true&limit=100${looked}${after}`);
    // Put an exact username match first, because it may not be among the first 100 results.
    if (!after)
      first =
        looked &&
        next &&
        (await herald
          .request("GET", `/v1/identities?groups=true&login=${encodeURIComponent(at.begins.trim())}`)
          .catch(() => null));
    const rows = identities.filter((/** @type {Person} */ { uuid }) => uuid !== first?.uuid);
    return { rows: first && !after ? [first, ...rows] : rows, next };
  };
  const row = (/** @type {Person} */ one) => {
    const link = make(
      "a",
      { href: here({ open: one.uuid }), "aria-current": one.uuid === at.open ? "true" : undefined },
      avatarOf(one),
      make("span", {}, called(one.login), ...marks(one), make("span", "narrow soft small", name(one.name))),
    );
    link.dataset.uuid = one.uuid;
    return make(
      "tr",
      {},
      make("td", "pick", make("label", {}, selection.checkbox(one))),
      make("td", "who", link),
      make("td", "wide", name(one.name)),
      make("td", "wide soft", name((one.groups || []).sort(byName).join(", "))),
    );
  };
  const end = (/** @type {number} */ count) => {
    const text = at.begins.trim();
    const where = ours() ? [" in ", name(ours()?.name || "")] : [];
    const whose = text ? [" matching “", name(text), "”"] : [];
    if (count) return [make("span", {}, count === 1 ? "1 user" : `All ${count} users`, ...where, ...whose)];
    // If the search matches a group name, offer that group instead of offering to create a user with that
    // name.
    const meant =
      at.group || !text
        ? []
        : groups.filter((one) => words(text).some((word) => words(one.name).some((of) => of.startsWith(word)))).slice(0, 3);
    return [
      make("span", "grow", "No users", ...where, ...whose),
      ...meant.map((one) =>
        button(`Show group ${one.name}`, async () => (location.hash = address("people", { group: one.uuid })), {
          className: "main",
        }),
      ),
      button(text && !meant.length ? `Create ${text}` : "Add user", async () => create(page, at, ours(), made), {
        className: meant.length ? "" : "main",
      }),
    ];
  };
  const body = make("tbody");
  const people = list(body, ask, row, end);
  const selection = new UserSelection(
    page,
    body,
    () => ({ groups, shown: at.group }),
    (deleted) => {
      people.load();
      // The open user may have changed too.
      if (deleted.includes(at.open)) close();
      else if (at.open && !root.querySelector(".unsaved"))
        look(person(page, at.open, groups, { close, changed: people.load }), find.input);
    },
  );
  const find = search("Search users", "Name or e-mail…", body, async (text) => {
    const { open } = at;
    at.begins = text;
    history.replaceState(null, "", here());
    await people.load();
    // Close the panel if its user is no longer listed, so that it is not mistaken for a result. Unsaved edits
    // keep it open.
    if (!open || open !== at.open || root.hidden || root.querySelector(`.unsaved, [data-uuid="${CSS.escape(open)}"]`)) return;
    at.open = "";
    history.replaceState(null, "", here());
    look(null, /** @type {HTMLElement} */ (document.activeElement));
  });
  const choice = make("select", {
    "aria-label": "Group",
    onchange: () => (location.hash = here({ group: choice.value, open: "" })),
  });
  const made = (/** @type {string} */ uuid) => {
    people.load();
    location.hash = here({ open: uuid });
  };
  const close = () => (location.hash = here({ open: "" }));
  const table = make(
    "table",
    {},
    make(
      "thead",
      {},
      make(
        "tr",
        {},
        make("td", "pick", make("label", {}, selection.all)),
        make("th", {}, "Username"),
        make("th", "wide", "Full name"),
        make("th", "wide", "Groups"),
      ),
    ),
    body,
  );
  const look = columns(
    root,
    "Users",
    "All accounts on this server",
    [
      make("a", { href: "#signups" }, "Sign-up links"),
      make("a", { href: "#import" }, "Import users"),
      button("Export", () => exportAll(herald)),
      button("Add user", async () => create(page, { begins: "", group: at.group }, ours(), made), { className: "main" }),
    ],
    [find.whole, choice, make("span", "soft small wide", make("kbd", {}, "/"), " to search")],
    [table, people.foot],
    close,
  );
  table.closest(".left")?.append(selection.bar);

  let seen = false;
  const loadGroups = async () => {
    groups = await allGroups(herald);
    choice.replaceChildren(
      ...[{ uuid: "", name: "All groups" }, ...groups].map((one) =>
        make("option", { value: one.uuid, selected: one.uuid === at.group }, one.name),
      ),
    );
  };
  return {
    shown: async (query) => {
      const next = { begins: query.get("begins") || "", group: query.get("group") || "", open: query.get("open") || "" };
      const moved = next.open !== at.open;
      const same = next.begins === at.begins && next.group === at.group;
      const left = at.open;
      Object.assign(at, next);
      table.classList.toggle("one-group", at.group !== "");
      // Reload when the tab is shown or the search changes.
      if (!seen || !moved || !same) {
        await loadGroups().catch(() => void herald.persist(loadGroups).catch(() => {}));
        find.input.value = at.begins;
        people.load();
      }
      seen = true;
      const links = Array.from(body.querySelectorAll("a"));
      for (const link of links) link.ariaCurrent = link.dataset.uuid === at.open ? "true" : null;
      await look(
        at.open ? person(page, at.open, groups, { close, changed: people.load }) : null,
        links.find(({ dataset }) => dataset.uuid === left) || find.input,
      );
    },
  };
};

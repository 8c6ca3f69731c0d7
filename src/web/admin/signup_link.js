// The dialogs that create a sign-up link, and show it for copying and printing.
import { cleanName } from "../chat/chat_room_dialogs.js";
import { box, closer, form, inRow, make, name, siteName } from "../dom.js";
import { Refused } from "../herald.js";
import { list, people, search } from "../list.js";
import { checkbox, lockDialog } from "../panel.js";
import { qrCode } from "../qr_code.js";
import { createGroup } from "./groups.js";
import { addressWarning, paperOf, siteTranslator } from "./handout.js";
import { dropDown } from "./room_options.js";
import { copyButton } from "./user.js";
import { allGroups } from "./users.js";

// The form starts with a team's size. The API and the CLI keep their default of one use.
const TEAM_SIZE = 25;
// The server's limit for the rooms of a link, and for its groups.
const CHOICES_MAX = 20;
/** @type {Choice[]} */
const LIFETIMES = [
  ["1h", "1 hour"],
  ["1d", "1 day"],
  ["7d", "7 days"],
  ["30d", "30 days"],
  ["365d", "1 year"],
];
/** @type {Choice[]} The values are JSON. */
const APPROVALS = [
  ["null", "If single sign-on is in use"],
  ["true", "Always"],
  ["false", "Never"],
];

/** @param {{groups: {name: string}[], rooms?: {name: string}[]}} item */
export const roomsAndGroups = ({ groups, rooms = [] }) =>
  [...rooms.map((room) => `#${room.name}`), ...groups.map((group) => group.name)].join(", ");

/** @param {SignupLink} link @param {string} [locale] */
export const expiry = (link, locale) =>
  new Date(link.expires_at).toLocaleString(locale, { dateStyle: "medium", timeStyle: "short" });

/** @param {Page} page @param {SignupLink & {url: string, qr_code: string[]}} link @param {import("./handout.js").Translator} site */
function showLink({ about }, link, { t, language, locale }) {
  const address = () => make("p", "names", make("code", { translate: false }, link.url));
  const account = link.guest ? "a guest account" : "an account";
  const dialog = box(
    "Sign-up link",
    make(
      "p",
      {},
      link.needs_approval
        ? `Anyone who has this link can request ${account}, which an admin must approve.`
        : `Anyone who has this link can create ${account}.`,
      ` The link works for ${link.uses > 1 ? "up to" : "only"} ${people(link.uses)}, and expires on ${expiry(link)}.`,
    ),
    qrCode(link.qr_code),
    address(),
    make("p", "soft", "Copy or print it now. It will not be shown again. It stops working if your password changes."),
    inRow(
      copyButton(link.url),
      make("button", { onclick: () => print() }, "Print"),
      Object.assign(closer("Done"), { className: "main" }),
    ),
  );
  lockDialog(dialog);
  paperOf(dialog).append(
    make(
      "section",
      { className: "poster", lang: language },
      make("h1", {}, t("Join {site}", { site: siteName(about) })),
      make("p", {}, name(roomsAndGroups({ groups: link.groups }))),
      qrCode(link.qr_code),
      make("p", {}, t("To create your account, scan the code with your phone's camera, or open this address:")),
      address(),
      make("p", {}, t("The link expires on {date}.", { date: expiry(link, locale) })),
    ),
  );
}

/** @param {Herald} herald @param {Group[]} groups */
function groupChoice(herald, groups) {
  /** @param {Group} group @param {boolean} checked */
  const row = (group, checked) =>
    checkbox(name(group.name), group.past === "all" ? "New members can read earlier messages." : "", {
      name: "groups",
      value: group.uuid,
      checked,
    }).whole;
  const rows = make("div", { className: "picklist", hidden: groups.length === 0 }, ...groups.map((group) => row(group, false)));
  // Users join over several days, and all of them should see the welcome message.
  const onclick = () =>
    createGroup(herald, { name: "", past: "all" }, (group) => {
      rows.prepend(row(group, true));
      rows.hidden = false;
    });
  const add = inRow(make("button", { type: "button", onclick }, "New group…"));
  return {
    whole: make("fieldset", {}, make("legend", {}, "Add them to these groups"), rows, add),
    chosen: () => [...rows.querySelectorAll("input")].filter(({ checked }) => checked).map(({ value }) => value),
  };
}

// Returns the fields `guest` and `rooms` of a new link.
/** @param {Herald} herald */
function guestChoice(herald) {
  /** @type {Map<string, UserRoom>} */
  const chosen = new Map();
  /** @param {UserRoom} room */
  const row = (room) => {
    const { input, whole } = checkbox(name(room.name), room.private ? "Private" : "", {
      name: "rooms",
      checked: chosen.has(room.uuid),
      onchange: () => (input.checked ? chosen.set(room.uuid, room) : chosen.delete(room.uuid)),
    });
    return whole;
  };
  // The chosen rooms stay at the top of every search.
  /** @param {string} after */
  const ask = async (after) => {
    const query = `all=true&limit=100&q=${encodeURIComponent(cleanName(finder.input.value))}${after}`;
    /** @type {{rooms: UserRoom[], next: string | null}} */
    const { rooms, next } = await herald.request("GET", `/v1/rooms?${query}`);
    const others = rooms.filter((room) => !room.archived && !room.conversation && !chosen.has(room.uuid));
    return { rows: after ? others : [...chosen.values(), ...others], next };
  };
  const rows = make("div");
  const { foot, load } = list(rows, ask, row, (count) => [
    !count && (finder.input.value ? "No matching rooms." : "There are no user rooms. Create one in the chat."),
  ]);
  const finder = search("Find a room", "Find a room…", rows, load);
  // Enter would create the link before a room is ticked.
  finder.input.addEventListener("keydown", (event) => event.key === "Enter" && event.preventDefault());
  const rooms = make(
    "fieldset",
    { className: "guest-rooms", hidden: true },
    make("legend", {}, "Add them to these rooms"),
    finder.whole,
    make("div", "picklist", rows, foot),
    make(
      "small",
      "soft",
      "Guests read the whole past of these rooms. A group gives them its own room and its applications, but not its default rooms.",
    ),
  );
  const guest = checkbox("Create guests", "Guests see only their own rooms, and only the users in those rooms.", {
    name: "guest",
    onchange: () => {
      rooms.hidden = !guest.input.checked;
      if (!rooms.hidden) load();
    },
  });
  return { parts: [guest.whole, rooms], fields: () => (guest.input.checked ? { guest: true, rooms: [...chosen.keys()] } : {}) };
}

/** @param {Page} page @param {() => void} changed Also called after a failure, because only the response may have been lost. */
export async function createLink(page, changed) {
  const { herald } = page;
  const groups = groupChoice(herald, await allGroups(herald)),
    guests = guestChoice(herald),
    expires = dropDown("expires", "Expires after", LIFETIMES, "7d"),
    approve = dropDown(
      "approve",
      "Require an admin's approval",
      APPROVALS,
      "null",
      "With single sign-on, a visitor could choose the username of somebody else's account in one of your applications.",
    );
  /** @param {Record<string, any>} values */
  const send = async ({ uses }) => {
    const wanted = {
      ...guests.fields(),
      groups: groups.chosen(),
      uses: Number(uses),
      expires: expires.input.value,
      approve: JSON.parse(approve.input.value),
    };
    for (const [field, { length }] of Object.entries({ rooms: wanted.rooms ?? [], groups: wanted.groups }))
      if (length > CHOICES_MAX)
        throw new Refused(422, { detail: `Choose at most ${CHOICES_MAX} ${field}. You have chosen ${length}.`, field }, 0);
    const site = await siteTranslator();
    const link = await herald
      .request("POST", "/v1/signups", wanted)
      .finally(changed)
      .catch((why) => {
        throw why.status === 401 ? new Error("No link was created, because this needs a recent sign-in.") : why;
      });
    dialog.close();
    showLink(page, link, site);
  };
  const dialog = box(
    "New sign-up link",
    addressWarning(page),
    form(
      [
        {
          name: "uses",
          label: "Maximum number of users",
          hint: "The link stops working after this many sign-ups.",
          type: "number",
          min: 1,
          max: 10_000,
          value: TEAM_SIZE,
        },
        ...guests.parts,
        groups.whole,
        expires.whole,
        approve.whole,
      ],
      "Create link",
      send,
      closer("Cancel"),
    ),
  );
  dialog.querySelector("input")?.select();
}

// The parts of the admin pages that concern guests: converting a user, a guest's rooms, and adding a guest to a group.
import { cleanName, confirmGuest, confirmRemoval } from "../chat/chat_room_dialogs.js";
import { make, name } from "../dom.js";
import { address, byName, list, rowButton, search } from "../list.js";
import { confirmAction } from "../panel.js";

export const GUEST_HINT = "Limited to the rooms and groups that you or moderators assign";
const SUGGESTIONS = 8;

// Returns a paragraph with some names, or nothing if there are none.
/** @param {string} label @param {string[]} names */
const naming = (label, names) =>
  names.length > 0 && make("p", "names", `${label}: `, ...names.sort(byName).flatMap((one, at) => [at && ", ", name(one)]));

// Returns all user rooms of a user. Any page of the list may be empty.
/** @param {Herald} herald @param {string} user @returns {Promise<UserRoom[]>} */
async function roomsOf(herald, user) {
  const rooms = [];
  for (let after = ""; ;) {
    const page = await herald.request("GET", `/v1/rooms?user=${user}&limit=1000${after}`);
    rooms.push(...page.rooms);
    if (!page.next) return rooms.sort((a, b) => byName(a.name, b.name));
    after = `&after=${encodeURIComponent(page.next)}`;
  }
}

/** @param {Herald} herald @param {Person} user @param {boolean} toGuest */
export async function confirmConversion(herald, { uuid, login }, toGuest) {
  const signedOut = [name(login), " is signed out everywhere, and "];
  if (!toGuest)
    return confirmAction(
      `Make ${login} a full user?`,
      [...signedOut, "gains General, the open rooms, the list of users and the applications that admit everyone."],
      "Make full user",
      false,
    );
  /** @type {[UserRoom[], Person]} */
  const [rooms, { groups = [] }] = await Promise.all([
    roomsOf(herald, uuid),
    herald.request("GET", `/v1/identities/${uuid}?groups=true`),
  ]);
  return confirmAction(
    `Make ${login} a guest?`,
    [...signedOut, "loses General, the list of users, all moderator roles and the applications that admit everyone."],
    "Make guest",
    true,
    naming(
      "The guest keeps these rooms",
      rooms.map((room) => room.name),
    ),
    naming("The guest keeps these groups, with their rooms and applications", groups),
    !rooms.length && !groups.length && make("p", {}, "The guest will have no room until you add one."),
  );
}

/** @param {Herald} herald @param {string} who A username, or a number of guests. @param {Group} group */
export async function confirmGuestInGroup(herald, who, group) {
  /** @type {[{apps: App[]}, {rooms?: string[]}]} */
  const [{ apps }, { rooms = [] }] = await Promise.all([
    herald.request("GET", "/v1/apps"),
    herald.request("GET", `/v1/groups/${group.uuid}`),
  ]);
  const admitting = apps.filter(({ groups }) => groups.includes(group.name)).map((app) => app.display_name || app.name);
  return confirmAction(
    `Add ${who} to ${group.name}?`,
    ["A guest in this group can read its room, see its members and write to them."],
    "Add guest",
    false,
    naming("The guest can sign in to its applications", admitting) || make("p", {}, "The group has no applications."),
    naming("The guest does not join its default rooms", rooms.map(cleanName)),
  );
}

// Returns the section of a user's panel with a guest's user rooms. `draw` shows it while the user is a guest.
/** @param {Herald} herald @param {import("../panel.js").Entry} entry */
export function guestRooms(herald, entry) {
  const { uuid } = entry.now;
  /** @type {UserRoom[]} */
  let rooms = [];
  const reload = async () => {
    add.input.value = "";
    add.input.focus();
    await Promise.all([joined.load(), offered.load()]);
  };
  /** @param {UserRoom} room @param {Node} tool */
  const row = (room, tool) =>
    make(
      "li",
      "row",
      make(
        "span",
        "grow",
        make("a", { href: address("rooms", { open: room.uuid }) }, name(room.name)),
        room.private && make("span", "mark", "private"),
        room.archived && make("span", "mark", "archived"),
      ),
      tool,
    );
  /** @param {UserRoom} room */
  const removeButton = (room) =>
    rowButton("Remove…", room.name, async () => {
      if (!(await confirmRemoval(herald, entry.now.login, room))) return false;
      await herald.removeRoomMember(room.uuid, uuid);
      return reload();
    });
  /** @param {UserRoom} room */
  const addButton = (room) =>
    rowButton("Add", room.name, async () => {
      if (!(await confirmGuest(entry.now.login, room))) return false;
      await herald.addRoomMember(room.uuid, uuid);
      return reload();
    });
  /** @param {string} after */
  const find = async (after) => {
    const text = cleanName(add.input.value);
    if (!text) return { rows: [], next: null };
    const page = await herald.request("GET", `/v1/rooms?all=true&limit=${SUGGESTIONS}&q=${encodeURIComponent(text)}${after}`);
    return { rows: page.rooms, next: page.next };
  };
  /** @param {UserRoom} room */
  const offeredRow = (room) => {
    const obstacle = rooms.some((one) => one.uuid === room.uuid) ? "Already a member" : room.archived && "Archived";
    return row(room, obstacle ? make("span", "soft", obstacle) : addButton(room));
  };
  const [joinedRows, offeredRows] = [make("ul", "people"), make("ul", "people offered")];
  const joined = list(
    joinedRows,
    async () => ({ rows: (rooms = await roomsOf(herald, uuid)), next: null }),
    (room) => row(room, removeButton(room)),
    (count) => [!count && "No user rooms yet."],
  );
  const offered = list(offeredRows, find, offeredRow, (count) => [!count && cleanName(add.input.value) && "No matching rooms."]);
  const add = search("Add room", "Add room…", offeredRows, offered.load, "add");
  const whole = make(
    "section",
    "joined-rooms",
    make("h3", {}, "Rooms"),
    make("p", "soft small", "Each of the guest’s groups also has a room."),
    make("div", "members", add.whole, offeredRows, offered.foot, joinedRows, joined.foot),
  );
  const draw = () => {
    whole.hidden = !entry.now.guest;
    if (entry.now.guest) joined.load();
  };
  return { whole, draw };
}

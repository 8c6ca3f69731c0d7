// The dialogs that show and change one room. The room menu and the admin page for user rooms share them.
// Each takes the room as it was last read, and a function to call after a change. Requests name the room by its UUID.
import { avatarOf, called, guestTag } from "../avatar.js";
import { formatTopic } from "./chat_header.js";
import { beginsQuery, displayName, matchesUser, selectMembers, usersQuery, WITH_GUESTS } from "./chat_people.js";
import { GENERAL } from "./chat_room.js";
import { box, closer, form, inRow, make, name, toast } from "../dom.js";
import { t, withNodes } from "../language.js";
import { list, rowButton, search } from "../list.js";
import { confirmAction } from "../panel.js";

// The number of users that "Add people" loads at a time.
const PAGE_SIZE = 20;

/** @typedef {(herald: Herald, room: RoomSummary, changed: () => void) => void} RoomDialog */

/** @param {string} value @returns {Field} */
export const nameField = (value) => ({ name: "name", label: t("Name"), value, hint: t("For example, lunch or project-x") });

/** @param {string} value @returns {Field} */
export const topicField = (value) => ({
  name: "topic",
  label: t("Topic (optional)"),
  value,
  required: false,
  dir: "auto",
  spellcheck: true,
  autocapitalize: "sentences",
});

// Users often type the symbol that stands before a room's name.
/** @param {string} typed */
export const cleanName = (typed) => typed.trim().replace(/^[@#]/, "");

/**
 * Opens a dialog that saves one field.
 * @param {string} title @param {Field} field @param {(value: string) => Promise<unknown>} save @param {() => void} changed
 */
function editField(title, field, save, changed) {
  /** @param {Record<string, string>} values */
  const send = async (values) => {
    await save(values[field.name]);
    dialog.close();
    changed();
  };
  const dialog = box(title, form([field], t("Save"), send, closer(t("Cancel"))));
  dialog.querySelector("input")?.select();
}

/** @type {RoomDialog} */
export const editTopic = (herald, { uuid, topic = "" }, changed) =>
  editField(t("Edit topic"), topicField(topic), (text) => herald.setTopic({ to: uuid }, text.trim()), changed);

/** @type {RoomDialog} */
export function rename(herald, room, changed) {
  const field = {
    ...nameField(room.name),
    hint: t("Links keep working. The old name stays reserved until an admin releases it."),
  };
  editField(t("Rename room"), field, (text) => herald.updateRoom(room.uuid, { name: cleanName(text) }), changed);
}

/** @type {RoomDialog} */
export async function makePrivate(herald, room, changed) {
  const consequence = t("Only its members will find the room, and they can add other users. This cannot be undone.");
  if (!(await confirmAction(t("Make {room} private?", { room: room.name }), [consequence], t("Make private")))) return;
  await herald.updateRoom(room.uuid, { private: true });
  changed();
}

/** @type {RoomDialog} */
export async function archive(herald, room, changed) {
  const consequence = herald.me?.admin
    ? t(
        "The room becomes read-only and leaves the sidebar. Its members can still read and search it. Only admins can then delete its messages or unarchive it.",
      )
    : t(
        "The room becomes read-only and leaves the sidebar. Its members can still read and search it, and a moderator can unarchive it.",
      );
  if (!(await confirmAction(t("Archive {room}?", { room: room.title ?? room.name }), [consequence], t("Archive"), false))) return;
  await herald.updateRoom(room.uuid, { archived: true });
  changed();
}

/** @type {RoomDialog} */
export async function unarchive(herald, room, changed) {
  await herald.updateRoom(room.uuid, { archived: false });
  toast(make("span", {}, ...withNodes(t("{room} is no longer archived."), { room: name(room.title ?? room.name) })));
  changed();
}

// Asks before a member is removed. Resolves to false if the moderator cancels.
/** @param {Herald} herald @param {string} member @param {{name: string}} room */
export const confirmRemoval = (herald, member, room) =>
  confirmAction(
    t("Remove {name} from {room}?", { name: member, room: room.name }),
    [herald.me?.admin ? t("They can return only if an admin adds them.") : t("They can return only if a moderator adds them.")],
    t("Remove from room"),
  );

// Asks before a guest is added. Resolves to false if the moderator cancels.
/** @param {string} guest @param {{name: string, title?: string}} room */
export const confirmGuest = (guest, room) =>
  confirmAction(
    t("Add the guest {name} to {room}?", { name: guest, room: room.title ?? room.name }),
    [t("The guest will be able to read the room’s whole history, see its members and write to them.")],
    t("Add guest"),
    false,
  );

/** @param {RoomSummary} room */
function audience({ to, user_room: isUserRoom, private: isPrivate }) {
  if (!isUserRoom)
    return to === "@general" ? t("Every user except guests") : t("The members of the group. Admins add and remove them.");
  return isPrivate
    ? t("Only its members. The room is private, but admins can join it.")
    : t("Every user except guests can find and join this room.");
}

/** @type {RoomDialog} */
export function showDetails(_, room) {
  /** @type {Content[]} */
  const facts = [
    [t("Topic"), room.topic ? formatTopic(room.topic) : t("None")],
    [t("Who can read it"), audience(room)],
    [t("Temporary"), room.temporary && t("Its moderators can delete this room with all its messages.")],
    [t("Address for programs"), room.to && make("code", { translate: false }, room.to)],
    [t("Webhooks"), room.webhooks?.length && name(room.webhooks.join(", "))],
  ];
  const rows = facts.flatMap(([term, value]) => (value ? [make("dt", {}, term), make("dd", {}, value)] : []));
  box(
    room.title ?? (room.user_room ? `#${room.name}` : room.uuid === GENERAL ? t("General") : room.name),
    make("dl", "room-facts", ...rows),
    room.webhooks?.length &&
      make("p", "soft small", t("A webhook lets another service post here, or sends it this room’s messages.")),
    inRow(closer(t("Close"))),
  );
}

// Returns a page of the users whose names start with `text`. If the directory is private, direct conversations supply them.
/** @param {Herald} herald @param {string} text @param {string} after @returns {Promise<import("../list.js").Part>} */
async function findUsers(herald, text, after) {
  try {
    /** @type {{identities: Person[], next: string | null}} */
    const { identities, next } = await herald.request("GET", `/v1/identities?limit=${PAGE_SIZE}${beginsQuery(text)}${after}`);
    const users = identities.filter((user) => (!user.disabled || user.lapsed) && !user.bot && user.uuid !== herald.me?.uuid),
      query = WITH_GUESTS + usersQuery(users.map(({ uuid }) => uuid));
    // Only admins get the field `disabled`, but General lists only enabled users.
    const enabled =
      users[0] && !herald.me?.admin && (await selectMembers(herald, `/v1/groups/${GENERAL}`, query).catch(() => null));
    return {
      rows: enabled && !enabled.next ? users.filter((user) => enabled.members.some(({ uuid }) => uuid === user.uuid)) : users,
      next,
    };
  } catch (why) {
    if (/** @type {Refused} */ (why).status !== 403) throw why;
    /** @type {{rooms: RoomInfo[]}} */
    const { rooms } = await herald.request("GET", "/v1/read");
    const contacts = rooms
      .flatMap(({ peer, with: login, name, guest, can_post }) =>
        peer && login && name && can_post ? { uuid: peer, login, name, guest } : [],
      )
      .filter((user) => matchesUser(user, text));
    const start = Number(new URLSearchParams(after).get("after")),
      end = start + PAGE_SIZE;
    return { rows: contacts.slice(start, end), next: end < contacts.length ? `${end}` : null };
  }
}

/** @type {(...values: Parameters<RoomDialog>) => HTMLDialogElement} */
export function addPeople(herald, room, changed) {
  const members = new Set(),
    rows = make("ul", "choices");
  /** @param {string} after */
  const find = async (after) => {
    const found = await findUsers(herald, field.input.value.trim().replace(/^@/, ""), after),
      query = usersQuery(found.rows.map(({ uuid }) => uuid));
    // Without the list, members are offered too, and adding them changes nothing.
    const page = found.rows[0] && (await selectMembers(herald, `/v1/rooms/${room.uuid}`, query).catch(() => null));
    for (const { uuid } of page?.members ?? []) members.add(uuid);
    return { ...found, rows: found.rows.filter(({ uuid, guest }) => !guest || room.isModerator || members.has(uuid)) };
  };
  /** @param {ChatUser} user */
  const row = (user) => {
    const add = async () => {
      if (user.guest && !(await confirmGuest(displayName(user), room))) return false;
      await herald.addRoomMember(room.uuid, user.uuid);
      members.add(user.uuid);
      item.lastChild?.replaceWith(make("span", "soft", t("Added")));
      field.input.select();
      field.input.focus();
      changed();
    };
    const item = make(
      "li",
      {},
      avatarOf(user),
      make(
        "div",
        "grow",
        called(displayName(user)),
        make("span", "soft small line", called(`@${user.login}`), user.guest && " ", guestTag(user)),
      ),
      members.has(user.uuid) ? make("span", "soft", t("Member")) : rowButton(t("Add"), user.login, add),
    );
    return item;
  };
  const users = list(rows, find, row, (count) => [!count && t("No matching users.")]);
  const field = search(t("Search users"), t("Name…"), rows, users.load);
  const dialog = box(
    t("Add people to {room}", { room: room.title ?? room.name }),
    make("p", "soft", t("New members can read the room’s whole history.")),
    field.whole,
    make("div", "choices-box", rows, users.foot),
    inRow(closer(t("Done"))),
  );
  dialog.classList.add("finder");
  users.load();
  return dialog;
}

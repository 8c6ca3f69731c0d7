// The names, symbols and badges by which lists and headings show a conversation.
import { avatarOf, guestTag } from "../avatar.js";
import { UNREAD_MAX } from "./chat_room.js";
import { mentionMark } from "./chat_threads.js";
import { icon, make, name } from "../dom.js";
import { locale, t, tn } from "../language.js";

export const byName = new Intl.Collator(locale, { numeric: true }).compare;

/** @param {number} count */
export const countLabel = (count) => (count >= UNREAD_MAX ? "99+" : `${count}`);

// Returns the content of a badge. Only screen readers get the words around the number.
/** @param {number} count */
export const unreadCount = (count) => {
  const [before, after] = tn("{count} unread", "{count} unread", count, { count: "\n" }).split("\n");
  return [before && make("span", "unseen", before), countLabel(count), after && make("span", "unseen", after)];
};

/** @param {string} symbol @param {string} label */
const labelledIcon = (symbol, label) =>
  make("span", { className: "room-status", role: "img", "aria-label": label }, icon(symbol));

/** @param {{private?: boolean}} room */
export const userRoomSymbol = (room) =>
  room.private ? labelledIcon("lock", t("Private")) : labelledIcon("hash", t("User room"));

// Returns a title that follows the room's symbol. That symbol replaces the # of a user room, except for screen readers,
// which also read a heading on its own.
/** @param {string} title @param {{user_room?: boolean, participants?: unknown} | null} info */
export const roomName = (title, info) =>
  info?.user_room && !info.participants ? [make("span", "unseen", "#"), name(title.slice(1))] : [name(title)];

/** @param {{archived?: boolean, guest?: true} | null} room */
export const statusSymbol = (room) => (room?.archived ? labelledIcon("archive", t("Archived")) : room && guestTag(room));

/** @param {Room} room */
export function roomSymbol({ isPublic, isDirect, info, peerLogin }) {
  // A long name can push the other names out of sight, but not this number.
  if (info?.participants) {
    const label = tn("{count} member", "{count} members", info.members ?? 0);
    return make("span", { className: "room-status head-count", role: "img", "aria-label": label }, `${info.members}`);
  }
  if (!isDirect) return info?.user_room ? userRoomSymbol(info) : icon(isPublic ? "globe" : info ? "people" : "stream");
  return avatarOf({ ...info, uuid: info?.peer ?? "", login: peerLogin || "anonymous" });
}

/** @param {Room} room @param {RoomNews} news */
export const badges = ({ isPersonal, level }, { unread, mentions, hasActivity }) => [
  mentions > 0 && mentionMark(),
  unread > 0 && make("span", isPersonal && level === "all" ? "badge count urgent" : "badge count", ...unreadCount(unread)),
  !unread && hasActivity && make("span", "activity-dot", make("span", "unseen", t("new activity"))),
];

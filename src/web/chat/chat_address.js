// The URL fragment of the chat, and the room that it selects:
//
//   #stream?room=UUID, ?with=UUID or ?room=public   a room. A link to a direct message has `with` twice, once for each user.
//   …&message=ID, …&thread=ID                       that room at a message, or with a thread beside it
//   #stream?threads, ?threads&room=UUID&thread=ID   the list of threads, alone or with a thread beside it
//   #stream?unread=direct                           the first unread direct conversation
import { NO_ROOM, PUBLIC } from "./chat_room.js";
import { tabStorage } from "../session.js";

export const UUID = /^[0-9a-f-]{36}$/;

// Returns the key of the room that a URL fragment names, or an empty string.
/** @param {URLSearchParams} query @param {string} own The user's UUID. */
export function requestedKey(query, own = "") {
  const kind = ["room", "with"].find((one) => query.has(one)),
    values = query.getAll(kind ?? ""),
    value = values[values.length > 1 ? 1 - values.indexOf(own) : 0];
  if (!kind) return "";
  // An invalid address must not fall back to another room, in which the user might then post by mistake.
  return `${kind}=${value}` === PUBLIC ? PUBLIC : `${kind}=${UUID.test(value) ? value : "unknown"}`;
}

/** @param {ChatState} state @param {URLSearchParams} query @param {Room[]} listed The rooms of the sidebar. */
export function chooseRoom(state, query, listed) {
  const me = /** @type {Me | null} */ (state.herald.me),
    last = tabStorage(state.herald, "room").get();
  const fallback =
    (query.get("unread") === "direct" &&
      listed.find(({ isPersonal, level, unread }) => isPersonal && level !== "none" && unread > 0)) ||
    listed.find(({ key }) => key === last) ||
    // The link in an e-mail about missed messages selects no room if that room is private.
    listed.find(({ isPersonal, level, unread }) => !isPersonal && level === "all" && unread > 0) ||
    // Users of a sign-up link have come for its group, and an empty General would look like a mistake to them.
    (me?.from_signup && listed.find(({ isGeneral, info }) => (isGeneral ? info?.last : info?.group))) ||
    listed.find((room) => state.isAvailable(room));
  return state.room(me ? requestedKey(query, me.uuid) || (fallback?.key ?? NO_ROOM) : PUBLIC);
}

// One conversation: General, a group's room, a user room, a direct conversation or the public stream. It knows its unread count
// and its newest messages, but nothing about the DOM.
import { isWordless, mentioningPart, read } from "./activity.js";
import { mentionsEveryone } from "./chat_format.js";
import { listNames } from "./chat_people.js";
import { t } from "../language.js";

export const GENERAL = "ffffffff-ffff-ffff-ffff-ffffffffffff";
export const PUBLIC = "room=public";
// Stands in for a room while the user has none.
export const NO_ROOM = "room=none";
export const THREADS_HREF = "#stream?threads";
// The server stops counting unread messages here.
export const UNREAD_MAX = 100;
// The server sends presence events only for rooms with at most this many members.
export const SMALL_ROOM_MAX = 200;
// A conversation of several users has at most this many members besides the user.
export const PARTICIPANTS_MAX = 20;
// The number of live messages that a room keeps, and of live replies. A room without history has only these.
const RECENT_MAX = 400;
/** @type {Record<string, number>} The units of an age limit. */
const UNIT_MS = { ms: 1, s: 1000, m: 60_000, h: 3_600_000, d: 86_400_000 };

// Returns the key of a room, which is also its query in the URL fragment. Keys hold UUIDs, because a name could refer to a
// different room by the time a message is sent.
/** @param {RoomFields} fields */
export const roomKey = ({ group, peer }) => (group ? `room=${group}` : peer ? `with=${peer}` : PUBLIC);

// Returns the key of a thread, or of its room if `thread` is 0. Drafts, uploads and unsent messages are kept under this key.
/** @param {string} key @param {number} thread */
export const threadKey = (key, thread) => (thread ? `${key}&thread=${thread}` : key);

// Returns the ID of the root that a key or a query names, or 0.
/** @param {string} key */
export const threadOf = (key) => Number(/&thread=(\d{1,16})(&|$)/.exec(key)?.[1] ?? 0);

// Returns the ID in a message's key, or 0 if the message is not stored.
/** @param {unknown} key */
export const storedId = (key) => Number(/^log\.rooms\/(\d{1,16})$/.exec(String(key))?.[1] ?? 0);

// Returns the query that names the room or thread in API requests.
/** @param {string} key */
export const roomQuery = (key) => (key === PUBLIC ? "" : key.replace(/^room/, "to"));

/** @param {WireMessage} wire @returns {ChatMessage} */
export function toMessage(wire) {
  const { activity, name, at = Date.now(), id = 0, author = "", edited_at: editedAt = 0, files, thread = 0 } = wire;
  if (wire.deleted) return deletedRoot({ id, at });
  const login = String(activity.authenticated_user ?? "");
  // A room shows only the server's time. The claimed time would be appended to the text if the sender's clock is wrong.
  const { kind, text, as: actor } = read(author ? { ...activity, published: undefined } : activity, login, at);
  const mentioning = mentioningPart(activity);
  const key = name.join("/"),
    order = id || at * 1000;
  const message = {
    key,
    id,
    thread,
    // A reply that was sent with @all is in the timeline too, but only pages of the timeline say so.
    inRoom: wire.in_room ?? (thread > 0 && !editedAt && mentionsEveryone({ text, mentioning })),
    order,
    at,
    editedAt,
    author,
    login,
    activity,
    json: wire.json,
    text,
    caption: text,
    kind,
    actor,
    mentioning,
    groups: wire.mentioned_groups ?? [],
  };
  // The description of the files outlasts the files.
  const described = activity.object?.attachment?.[0]?.url?.startsWith?.("/v1/files/");
  if (!(files || described) || !isWordless(activity)) return message;
  return { ...message, text: described ? text : (files ?? []).map((file) => file.name).join(", "), caption: "", kind: "" };
}

// Returns the placeholder for a deleted message that has replies. It counts as the message's last edit.
/** @param {{id: number, at: number}} message @returns {ChatMessage} */
export const deletedRoot = ({ id, at }) => ({
  ...toMessage({ id, at, name: ["log.rooms", id], activity: {} }),
  text: t("This message was deleted."),
  editedAt: Infinity,
  isDeleted: true,
});

/** @param {ChatMessage} message @param {ChatMessage} edit */
export const withEdit = ({ at, inRoom }, edit) => ({ ...edit, at, inRoom });

// Merges lists of messages into one sorted list. Of two messages with the same key, the one with the later edit wins.
/** @param {ChatMessage[][]} lists */
export function merge(...lists) {
  /** @type {Map<string, ChatMessage>} */
  const byKey = new Map();
  for (const message of lists.flat()) {
    if (message.editedAt >= (byKey.get(message.key)?.editedAt ?? 0)) byKey.set(message.key, message);
  }
  return [...byKey.values()].sort((a, b) => a.order - b.order);
}

export class Room {
  /** @type {RoomInfo | null} The server's latest description. It is null for the public stream and for a room that is not the user's. */
  info = null;
  /** @type {ChatMessage[]} The timeline's messages that arrived live, oldest first. */
  recent = [];
  /** @type {ChatMessage[]} The same for the replies of all threads. */
  recentReplies = [];
  // The read marker, which can be ahead of the server's.
  read = 0;
  /** @type {UnreadMark | null} The message from which on the user has marked the timeline as unread. */
  mark = null;
  // Whether the room is new in the list, or has unread messages that are not stored. Devices could not agree on their count.
  hasActivity = false;
  /** @type {Set<number>} The IDs of the timeline's messages that are known to mention the user. */
  mentions = new Set();
  /** @type {Map<number, ChatMessage>} The replies outside the timeline that are known to mention the user, by ID. */
  replyMentions = new Map();
  // The name of a user room that the user can see without being a member, or of a direct conversation that is loading.
  knownName = "";
  /** @type {Promise<void> | null} It is set while a direct conversation that the user has opened waits for its `info`. */
  loading = null;
  // Whether the page knows too few of the members to rule out that two have the same name.
  showsUsernames = false;
  // Whether the user has switched the public stream to JSON.
  showsJson = false;
  // Whether `info` must be loaded again when the room is shown.
  isOutdated = false;
  /** @type {Map<string, {value: unknown, at: number}>} The fields of `info` that events have set, with the time of each event. */
  #patches = new Map();
  /** @type {string | undefined} */
  #names;
  #me;
  #seenMentions;

  /** @param {string} key @param {Me | null} me @param {Set<number>} seenMentions */
  constructor(key, me, seenMentions) {
    const [kind, uuid] = key.split("=");
    this.key = key;
    this.uuid = uuid;
    this.query = roomQuery(key);
    this.href = `#stream?${key}`;
    this.isPublic = key === PUBLIC;
    this.isDirect = kind === "with";
    this.isGeneral = uuid === GENERAL;
    this.#me = me;
    this.#seenMentions = seenMentions;
  }

  // Returns the URL fragment of a thread, a message or both.
  /** @param {number} thread @param {number} id */
  address(thread, id) {
    return threadKey(this.href, thread) + (id ? `&message=${id}` : "");
  }

  // Takes a description, except for the fields that events have set since it was requested.
  /** @param {RoomInfo} info @param {number} requestedAt */
  describe(info, requestedAt) {
    this.info = info;
    this.#names = undefined;
    this.read = Math.max(this.read, info.read);
    for (const [field, { value, at }] of this.#patches) if (at >= requestedAt) Object.assign(info, { [field]: value });
  }

  // A user who joins again may not be allowed to read the earlier messages.
  leave() {
    if (this.info) this.forgetStored();
    this.info = this.mark = null;
  }

  /** @param {"topic" | "members" | "guests" | "favorite"} field @param {unknown} value Undefined changes nothing. */
  patch(field, value) {
    if (value === undefined) return;
    this.#patches.set(field, { value, at: performance.now() });
    this.info &&= { ...this.info, [field]: value };
  }

  // Whether the room is listed under "Direct messages".
  get isPersonal() {
    return this.isDirect || Boolean(this.info?.participants);
  }

  get isWithSelf() {
    return this.isDirect && this.uuid === this.#me?.uuid;
  }

  // The other user's login in a direct conversation. It is empty if that user has no account, and `with` is a UUID.
  get peerLogin() {
    return (this.info?.with !== this.uuid && this.info?.with) || "";
  }

  get isLarge() {
    return (this.info?.members ?? 0) > SMALL_ROOM_MAX;
  }

  get title() {
    if (this.isPublic) return t("Public stream");
    if (this.key === NO_ROOM) return t("Chat");
    if (this.info?.participants) return (this.#names ??= listNames(this.info.participants));
    if (this.isGeneral && this.info) return t("General");
    // The mark keeps a user room from passing for General or a group's room.
    if (this.info?.user_room) return `#${this.info.name}`;
    return this.info ? this.info.name || t("Deleted user") : this.knownName || t("Unavailable room");
  }

  // The address of the user room or the group in the API.
  get path() {
    return `/v1/${this.info?.user_room ? "rooms" : "groups"}/${this.uuid}`;
  }

  // Whether the user may moderate the room, as its moderator or as an admin. A muted moderator may not.
  get isModerator() {
    const { info } = this;
    return Boolean(info && !this.isDirect && (this.#me?.admin || (info.moderator && !info.muted)));
  }

  // Whether the room may have earlier messages that the user cannot read.
  get hidesPast() {
    return !this.isDirect && !this.isGeneral && this.info?.past === "joined";
  }

  // Which messages notify the user.
  get level() {
    return this.info?.notify ?? this.defaultLevel;
  }

  // Whether the sidebar folds the room away, and shows none of its counts, unless the user has marked it as unread.
  get isQuiet() {
    return this.defaultLevel === "none" && !this.info?.notify && !this.isPersonal;
  }

  get defaultLevel() {
    return this.info?.notify_default ?? (this.isDirect ? "all" : "mentions");
  }

  // The ID of the timeline's newest stored message.
  get last() {
    return this.recent.reduce((last, { id }) => Math.max(last, id), this.info?.last ?? 0);
  }

  // The server's count, plus the messages that arrived after it counted.
  get unread() {
    if (!this.info) return 0;
    const { last, unread } = this.info,
      from = Math.max(last, this.read);
    const later = this.recent.filter(({ id, author }) => id > from && author !== this.#me?.uuid);
    return Math.min(UNREAD_MAX, (this.read < last ? unread : 0) + later.length);
  }

  // The count that the user sees.
  get badge() {
    return Math.max(this.unread, this.mark?.count ?? 0);
  }

  // Moves the read marker forwards, and returns whether the server must be told.
  /** @param {number} id */
  advance(id) {
    if (id <= this.read || !this.info) return false;
    this.read = id;
    return true;
  }

  // The messages up to this ID are read, or do not count as unread.
  get settled() {
    return Math.max(this.read, this.info?.unread === 0 ? this.info.last : 0);
  }

  // The ID of the newest reply that arrived live.
  get lastReply() {
    return this.recentReplies.at(-1)?.id ?? 0;
  }

  // Returns the live messages of a thread, or of the timeline for 0.
  /** @param {number} thread */
  live(thread) {
    return thread
      ? [...this.recent.filter(({ id }) => id === thread), ...this.recentReplies.filter((reply) => reply.thread === thread)]
      : this.recent;
  }

  // Returns whether the live messages follow a position without a hole. In a flood, the oldest of them have been dropped.
  /** @param {number} order @param {number} thread */
  continues(order, thread) {
    const list = thread ? this.recentReplies : this.recent;
    return list.length < RECENT_MAX || list[0].id <= order;
  }

  // Replaces each live message, or drops it if `change` returns null.
  /** @param {(message: ChatMessage) => ChatMessage | null} change */
  revise(change) {
    [this.recent, this.recentReplies] = [this.recent, this.recentReplies].map((list) => list.flatMap((one) => change(one) ?? []));
  }

  // A mention that has been on the screen is read, even if earlier messages hold the read marker back.
  /** @param {number} id */
  isMentionUnread(id) {
    return id > this.read && !this.#seenMentions.has(id);
  }

  // Drops the live copies of stored messages, which the server may no longer have. They count until the next description.
  forgetStored(before = Infinity) {
    this.info &&= { ...this.info, unread: this.unread, last: this.last };
    this.revise((message) => (!message.id || message.at >= before ? message : null));
  }

  // No event reports that a message has reached the age limit. Returns whether a live message may have. The page does not know
  // the site's limit, and assumes at least a day.
  forgetExpired() {
    const age = this.info?.max_age ?? "1d",
      before = Date.now() - parseInt(age) * UNIT_MS[age.replace(/\d+/, "")],
      expired = [...this.recent, ...this.recentReplies].filter(({ id, at }) => id && at < before);
    if (this.info?.max_age) for (const { id } of expired) this.forgetMention(id);
    if (this.info?.max_age) for (const { id, at } of this.replyMentions.values()) if (at < before) this.forgetMention(id);
    if (expired.length > 0) this.forgetStored(before);
    return expired.length > 0;
  }

  /** @param {number} id */
  forgetMention(id) {
    this.mentions.delete(id);
    this.replyMentions.delete(id);
  }

  get unreadMentions() {
    return [...this.mentions].filter((id) => this.isMentionUnread(id)).length;
  }

  /** @param {ChatMessage} message @param {boolean} inTimeline */
  add(message, inTimeline) {
    // Messages that are not stored keep their order of arrival, whatever the clocks of their servers say.
    if (!message.id) message.order = Math.max(message.order, (this.recent.at(-1)?.order ?? 0) + 1);
    if (inTimeline && this.recent.push(message) > RECENT_MAX) this.recent.shift();
    if (message.thread && this.recentReplies.push(message) > RECENT_MAX) this.recentReplies.shift();
  }
}

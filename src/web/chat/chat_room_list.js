// Loads the descriptions of the user's rooms into the model, and then searches the history for what the page may have missed.
import { roomKey, roomQuery, UNREAD_MAX } from "./chat_room.js";
import { pause } from "../dom.js";

// The least interval between two reloads of the room list.
const REFRESH_MS = 300;

export class RoomList {
  // The user's groups and permissions in the last room list, for comparison with the next list.
  #memberships = "";
  isRefreshing = false;
  #refreshAgain = false;
  // Whether a room list may count messages that the subscription will not deliver, such as imported ones.
  expectsUndelivered = false;
  /** @type {Map<Room, number>} For each room that hides its past, a message that was readable before a reconnect. */
  #readable = new Map();
  #state;
  #listed;
  #changed;

  /** @param {ChatState} state @param {(rooms: RoomInfo[], hasOtherMemberships: boolean) => void} listed @param {() => void} changed */
  constructor(state, listed, changed) {
    this.#state = state;
    this.#listed = listed;
    this.#changed = changed;
  }

  /** Reloads the room list. Calls during a reload are merged into one further reload. */
  async refresh() {
    this.#refreshAgain = true;
    this.#state.blocks.doubt();
    if (this.isRefreshing || !this.#state.herald.me) return;
    this.isRefreshing = true;
    while (this.#refreshAgain) {
      await this.#state.persist(() => this.#loadRooms());
      await pause(REFRESH_MS);
    }
    this.isRefreshing = false;
    if (this.#readable.size > 0) this.#changed();
  }

  // Nothing reports that the user has left a room and joined it again while the page missed events.
  rememberPast() {
    const { rooms, threads } = this.#state;
    for (const room of rooms.values()) {
      if (!room.hidesPast) continue;
      const id = this.#readable.get(room) || room.last || (threads.open?.room === room && threads.open.last);
      if (id) this.#readable.set(room, id);
      room.forgetStored();
    }
  }

  // Finds out whether those messages are still readable. The room list proves it for a room without a newer message.
  /** @param {(room: Room) => boolean} isShown */
  checkPast(isShown) {
    const state = this.#state;
    if (this.isRefreshing || state.herald.offline) return;
    const doubted = [...this.#readable].filter(([room, id]) => room.info && room.info.last !== id),
      unshown = doubted.map(([room]) => room).filter((room) => !isShown(room));
    for (const [room, id] of doubted) {
      const check = async () => (await state.pages.find(room, id)) ?? state.doubtPast(room);
      if (isShown(room)) state.delays.soon(`past ${id}`, () => state.persist(check));
    }
    // Of the other rooms, the page keeps only the mentions.
    const checkMentions = async () => (await state.mentions.findLost(unshown)).forEach((room) => state.doubtPast(room));
    if (unshown.length > 0) state.delays.soon(unshown, () => state.persist(checkMentions));
    this.#readable.clear();
  }

  async #loadRooms() {
    this.#refreshAgain = false;
    // The reconnect will load the list.
    if (this.#state.loaded && this.#state.herald.offline) return;
    // If a gap replaces the set meanwhile, this list is too old to count for the new set.
    const { searched } = this.#state.mentions;
    for (const room of this.#state.rooms.values()) room.isOutdated = false;
    const requestedAt = performance.now(),
      { hasSubscribed } = this.#state.herald;
    /** @type {{rooms: RoomInfo[], general: boolean, direct: string, public_stream?: boolean}} */
    const { rooms, general, direct, public_stream: publicStream = true } = await this.#state.herald.loadRooms();
    const listed = new Set(rooms.map((info) => this.#describe(info, requestedAt)));
    if (!this.#state.awaitsReload && !this.#refreshAgain) this.expectsUndelivered = false;
    // The list omits direct conversations without messages, such as one that the user has just opened. A block can change those too.
    for (const room of this.#state.rooms.values()) {
      if (listed.has(room)) continue;
      if (!room.isDirect || direct === "off") room.leave();
      else if (room.info) this.lookUp(room);
    }
    Object.assign(this.#state, { general, direct, publicStream });
    const memberships = JSON.stringify(
      rooms
        .filter(({ group }) => group)
        .map((info) => ({
          ...info,
          read: 0,
          last: 0,
          unread: 0,
          marked: 0,
          favorite: undefined,
          members: 0,
          topic: undefined,
          guests: undefined,
          participants: undefined,
        })),
    );
    this.#listed(rooms, memberships !== this.#memberships);
    this.#memberships = memberships;
    this.#changed();
    try {
      await this.#state.mentions.search(listed, searched, hasSubscribed);
    } finally {
      for (const pending of this.#state.outbox.doubtful) await this.#findCancelled(pending);
    }
  }

  // Searches the history for a cancelled message, which the subscription may have missed.
  /** @param {PendingMessage} pending */
  async #findCancelled(pending) {
    const { info } = this.#state.room(pending.room),
      query = roomQuery(pending.room);
    const position = pending.after ? `&after=${pending.after}` : "";
    const { messages } = info?.history
      ? await this.#state.pages.request(`${query}${position}&limit=${UNREAD_MAX}`)
      : { messages: [] };
    for (const { message } of messages)
      if (this.#state.isOwn(message) && message.activity.id === pending.activity.id) this.#state.outbox.delivered(message);
    this.#state.outbox.searched(pending);
  }

  // A direct conversation without messages is listed only once it is a favourite.
  /** @param {HabitEvent} event */
  apply(event) {
    if (event.favorite === undefined) return;
    const room = this.#state.room(roomKey(event));
    room.patch("favorite", event.favorite);
    if (event.favorite && !room.info) this.lookUp(room);
  }

  // Loads the description of a room that is not listed, such as a new direct conversation.
  /** @param {Room} room */
  lookUp(room) {
    room.isOutdated = false;
    return this.#state.persist(async () => {
      const requestedAt = performance.now();
      const { rooms } = await this.#state.herald.attemptWithoutReplies("GET", `/v1/read?${room.query}`);
      for (const info of rooms) this.#describe(info, requestedAt);
      this.#changed();
    });
  }

  /** @param {RoomInfo} info @param {number} requestedAt */
  #describe(info, requestedAt) {
    const room = this.#state.room(roomKey(info));
    if (this.#state.loaded && !room.info && info.group) room.hasActivity = true;
    if (this.expectsUndelivered && (info.last > room.last || info.unread > room.unread))
      this.#state.mentions.searched.delete(room);
    room.describe(info, requestedAt);
    this.#state.unreadMarks.learn(room, info.marked, requestedAt);
    for (const user of info.participants ?? []) this.#state.people.learn(user);
    if (info.peer && room.peerLogin)
      this.#state.people.learn({
        uuid: info.peer,
        login: room.peerLogin,
        name: info.name === info.with ? "" : info.name,
        avatar: info.avatar,
        guest: info.guest,
      });
    return room;
  }
}

// Reads the history of a room or thread in pages, and completes each page with the messages that arrived live.
import { deletedRoot, merge, PUBLIC, roomKey, roomQuery, threadKey, toMessage, withEdit } from "./chat_room.js";

// The number of messages that are requested before the room list has arrived.
const PREFETCHED = 50;

export class Pages {
  /** @type {Map<string, ReturnType<Pages["request"]>> | null} The newest messages by room, until their first use or a gap. */
  #prefetched = new Map();
  /** @type {Set<Map<string, ChatMessage>>} For each running request for history, the edits that its response may lack. */
  #requests = new Set();
  #state;

  /** @param {ChatState} state */
  constructor(state) {
    this.#state = state;
  }

  get isLoading() {
    return this.#requests.size > 0;
  }

  /**
   * Reads a page of GET /v1/messages.
   * @param {string} query @returns {Promise<{messages: {room: Room, message: ChatMessage}[], next: number | null}>}
   */
  async request(query, onlyTimeline = false) {
    const state = this.#state,
      edits = new Map(),
      { version } = state.replies,
      now = Date.now();
    this.#requests.add(edits);
    /** @type {{messages: WireMessage[], authors: Record<string, Omit<ChatUser, "uuid">>, next: number | null}} */
    const page = await state.herald[onlyTimeline ? "attemptWithoutReplies" : "attempt"]("GET", `/v1/messages?${query}`).finally(
      () => this.#requests.delete(edits),
    );
    for (const [uuid, author] of Object.entries(page.authors)) state.people.learn({ uuid, ...author });
    const messages = page.messages.flatMap((wire) => {
      const room = state.room(roomKey(wire)),
        message = toMessage(wire);
      state.marks.learn(wire, now);
      if (!state.deleted.has(message.key)) state.saved.learn(wire, now);
      state.replies.learn(wire, version);
      if (edits.get(message.key)?.editedAt > message.editedAt) Object.assign(message, withEdit(message, edits.get(message.key)));
      if (!state.deleted.has(message.key)) return { room, message };
      return wire.replies?.authors ? { room, message: deletedRoot(message) } : [];
    });
    return { messages, next: page.next };
  }

  /** @param {ChatMessage} edit */
  edit(edit) {
    this.forgetPrefetched();
    for (const edits of this.#requests) edits.set(edit.key, edit);
  }

  forgetPrefetched() {
    this.#prefetched = null;
  }

  // Requests the newest messages of the room that will probably be opened, without waiting for the room list.
  /** @param {string} key */
  prefetch(key) {
    if (!this.#prefetched || !this.#state.herald.me || key === PUBLIC) return;
    const newest = this.request(`${roomQuery(key)}&limit=${PREFETCHED}`, true);
    this.#prefetched.set(key, newest);
    newest.catch(() => this.#prefetched?.delete(key));
  }

  // Answers a request from the prefetched messages. Returns null unless they reach back to the position.
  /** @param {Room} room @param {"before" | "after"} direction @param {number} order */
  async #fromPrefetched(room, direction, order) {
    const newest = room.unread < PREFETCHED && (await this.#prefetched?.get(room.key)?.catch(() => null));
    // Only the two simultaneous requests that open the first room may use them, because no event keeps them current.
    this.#prefetched = null;
    // The subscription starts after the room list, so older messages would leave a hole.
    if (!newest || (newest.messages[0]?.message.id ?? 0) < (room.info?.last ?? 0)) return null;
    const older = newest.messages.filter(({ message }) => message.order < order),
      newer = newest.messages.filter(({ message }) => message.order > order);
    if (older.length === 0 && newest.next !== null) return null;
    return direction === "before" ? { messages: older, next: newest.next } : { messages: newer.reverse(), next: null };
  }

  /**
   * Returns a timeline's messages before or after a position, oldest first, and whether more follow in that direction. Live messages
   * are included, because they may not be stored, and because the responding node may lag behind the subscription's node.
   * @param {Room} room @param {"before" | "after"} direction @param {number} order Infinity stands for the end. @param {number} limit
   */
  async read(room, direction, order, limit, thread = 0) {
    const query = `${threadKey(room.query, thread)}${order === Infinity ? "" : `&${direction}=${order}`}&limit=${limit}`,
      // The page may omit other threads' replies up to this ID without having a hole.
      omitted = thread && room.lastReply;
    const { messages, next } = room.isPublic
      ? { messages: [], next: null }
      : (!thread && (await this.#fromPrefetched(room, direction, order))) || (await this.request(query, !thread));
    const [low, high] = direction === "before" ? [(next ?? 1) - 1, order] : [order, (next ?? Infinity) + 1];
    const detached = direction === "after" && !room.continues(Math.max(omitted, messages.at(-1)?.message.order ?? order), thread);
    const live = detached ? [] : room.live(thread).filter((message) => message.order > low && message.order < high);
    const all = merge(
      messages.map(({ message }) => message),
      live,
    );
    for (const message of all) if (this.#state.isOwn(message)) this.#state.outbox.delivered(message);
    return {
      messages: direction === "before" ? all.slice(-limit) : all.slice(0, limit),
      more: next !== null || all.length > limit || detached,
    };
  }

  // Resolves to one stored message, or to null if the user cannot read it.
  /** @param {Room} room @param {number} id */
  async find(room, id) {
    const { messages } = await this.request(`${room.query}&after=${id - 1}&limit=1`);
    return (
      merge(
        messages.map(({ message }) => message),
        room.recent,
        room.recentReplies,
      ).find((message) => message.id === id) ?? null
    );
  }

  // Requests the number and the authors of a root's replies again. A deleted root disappears with its last reply.
  /** @param {Room} room @param {number} id */
  async recount(room, id) {
    const { replies } = this.#state,
      { version } = replies,
      { messages } = await this.request(`${room.query}&after=${id - 1}&limit=1`, true);
    if (messages[0]?.message.id !== id) replies.learn({ id }, version);
  }
}

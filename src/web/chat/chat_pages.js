// Reads the history of a room or thread in pages, and completes each page with the messages that arrived live.
import { merge, PUBLIC, roomQuery, threadKey } from "./chat_room.js";

// The number of messages that are requested before the room list has arrived.
const PREFETCHED = 50;

export class Pages {
  /** @type {Map<string, ReturnType<ChatState["request"]>> | null} The newest messages by room, until their first use or a gap. */
  #prefetched = new Map();
  #state;

  /** @param {ChatState} state */
  constructor(state) {
    this.#state = state;
  }

  forgetPrefetched() {
    this.#prefetched = null;
  }

  // Requests the newest messages of the room that will probably be opened, without waiting for the room list.
  /** @param {string} key */
  prefetch(key) {
    if (!this.#prefetched || !this.#state.herald.me || key === PUBLIC) return;
    const newest = this.#state.request(`${roomQuery(key)}&limit=${PREFETCHED}`);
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
    // They were requested before the read marker was known, so their replies are not folded.
    if (newest.messages.some(({ message }) => message.thread)) return null;
    const older = newest.messages.filter(({ message }) => message.order < order),
      newer = newest.messages.filter(({ message }) => message.order > order);
    if (older.length === 0 && newest.next !== null) return null;
    return direction === "before" ? { messages: older, next: newest.next } : { messages: newer.reverse(), next: null };
  }

  /**
   * The server examines a limited number of messages for each request, so a folded page can take several requests.
   * @param {string} query @param {"before" | "after"} direction @param {number} order @param {number} limit @param {boolean} isFolded
   */
  async #request(query, direction, order, limit, isFolded) {
    const messages = [];
    for (;;) {
      const page = await this.#state.request(`${query}${order === Infinity ? "" : `&${direction}=${order}`}&limit=${limit}`);
      messages.push(...page.messages);
      if (!isFolded || page.next === null || messages.length >= limit) return { messages, next: page.next };
      order = page.next;
    }
  }

  /**
   * Returns a room's messages before or after a position, oldest first, and whether more follow in that direction. Live messages
   * are included, because they may not be stored, and because the responding node may lag behind the subscription's node.
   * @param {Room} room @param {"before" | "after"} direction @param {number} order Infinity stands for the end. @param {number} limit
   */
  async read(room, direction, order, limit, { thread = 0, fold = 0 } = {}) {
    const query = threadKey(room.query, thread) + (fold ? `&fold=${fold}` : ""),
      // The page may omit the room's messages up to this ID without having a hole.
      omitted = thread ? room.last : fold;
    const { messages, next } = room.isPublic
      ? { messages: [], next: null }
      : (!thread && (await this.#fromPrefetched(room, direction, order))) ||
        (await this.#request(query, direction, order, limit, fold > 0));
    const [low, high] = direction === "before" ? [(next ?? 1) - 1, order] : [order, (next ?? Infinity) + 1];
    const detached = direction === "after" && !room.continues(Math.max(omitted, messages.at(-1)?.message.order ?? order));
    /** @param {ChatMessage} message */
    const belongs = ({ id, thread: root }) => (thread ? (root || id) === thread : !root || id > fold);
    const live = detached ? [] : room.recent.filter((message) => message.order > low && message.order < high && belongs(message));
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
    const [found] = (await this.read(room, "after", id - 1, 1)).messages;
    return found?.id === id ? found : null;
  }
}

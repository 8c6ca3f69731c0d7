// Finds the unread mentions in the timelines of the user's rooms. A mention in a thread counts in "Threads" instead.
import { UNREAD_MAX } from "./chat_room.js";
import { keptStorage, tabStorage } from "../session.js";

// The number of seen mentions that survive a reload.
const SEEN_MAX = 500;

export class UnreadMentions {
  /** @type {Set<Room>} The rooms whose history has been searched. Later mentions arrive with the subscription. */
  searched = new Set();
  #state;
  #changed;

  /** @param {ChatState} state @param {() => void} changed */
  constructor(state, changed) {
    this.#state = state;
    this.#changed = changed;
    /** @type {Set<number>} The IDs of the mentions that have been on the screen in any tab. */
    this.seen = new Set([keptStorage, tabStorage].flatMap((storage) => storage(state.herald, "seen mentions").get() ?? []));
  }

  /** @param {number} id */
  keepSeen(id) {
    const { herald } = this.#state;
    (herald.kept ? keptStorage : tabStorage)(herald, "seen mentions").set([...this.seen.add(id)].slice(-SEEN_MAX));
  }

  // Searches for the mentions that arrived while the page was closed. The last two values are from when the list was requested.
  /** @param {Set<Room>} listed @param {Set<Room>} searched @param {boolean} hasSubscribed */
  async search(listed, searched, hasSubscribed) {
    for (const room of searched) if (!listed.has(room)) searched.delete(room);
    for (const room of listed) {
      // A list from before the subscription does not prove that a room has no unread mentions.
      if (searched.has(room) || room.isQuiet || (!hasSubscribed && !room.unread)) continue;
      await this.#searchRoom(room);
      searched.add(room);
    }
  }

  /** @param {Room} room */
  async #searchRoom(room) {
    if (room.isDirect || !room.info?.unread || room.read >= room.info.last) return;
    const { pages } = this.#state,
      unread = `${room.query}&after=${room.read}&limit=${UNREAD_MAX}`;
    try {
      for (const { message } of (await pages.request(`${unread}&mentions=true`, true)).messages)
        if (!message.isDeleted) room.mentions.add(message.id);
      this.#changed();
    } catch (why) {
      // An older node refuses the parameter.
      if (/** @type {Refused} */ (why).status !== 400) throw why;
      for (const { message } of (await pages.request(`${unread}&q=@`)).messages) this.note(room, message);
    }
  }

  /** @param {Room} room @param {ChatMessage} message */
  async note(room, message) {
    const state = this.#state;
    if (message.id <= room.read || !state.inTimeline(message) || !state.mentionsMe(message)) return;
    if ((await state.blocks.probablyHas(message.author)) || state.deleted.has(message.key)) return;
    room.mentions.add(message.id);
    this.#changed();
  }
}

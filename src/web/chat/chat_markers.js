// What the user has seen, and the read markers of rooms and threads, which the server shares with the user's other devices.
import { RecentKeys } from "./chat_recent_keys.js";
import { Room } from "./chat_room.js";

// The server holds each request for up to a second, and a browser has only six connections.
const SAVING_MAX = 3;

export class ReadMarkers {
  // The messages that have been on the screen in this tab.
  #seen = new RecentKeys();
  // The room markers that this tab has sent, and whose event has not arrived.
  #sent = new RecentKeys();
  /** @type {Set<Room | ChatThread>} */
  #unsaved = new Set();
  /** @type {Set<Room | ChatThread>} */
  #saving = new Set();
  #state;
  #changed;

  /** @param {ChatState} state @param {() => void} changed */
  constructor(state, changed) {
    this.#state = state;
    this.#changed = changed;
  }

  // Notes that a message is on the screen. It then needs no notification and no badge.
  /** @param {Room} room @param {ChatMessage} message */
  see(room, message) {
    const state = this.#state,
      { id, key } = message,
      thread = message.inRoom && state.threads.find(message.thread);
    if (room.isMentionUnread(id) && (room.mentions.has(id) || state.mentionsMe(message)))
      state.connection.emit({ type: "seenMention", id });
    // The user need not open a thread whose only new reply is in the room too.
    if (thread && thread.unread === 1 && thread.reply?.id === id) this.markRead(thread, id);
    if (this.#seen.remember(key) && (message.thread || state.notifies(room, message)))
      state.connection.emit({ type: "seen", key });
  }

  /** @param {ChatMessage} message */
  hasSeen({ key }) {
    return this.#seen.has(key);
  }

  // Returns whether a `read` event reports this tab's own marker.
  /** @param {number} id */
  takeEcho(id) {
    return this.#sent.delete(`${id}`);
  }

  // A new connection does not replay `read` events.
  forgetEchoes() {
    this.#sent.clear();
  }

  // Works like markRead(), unless a room may have a mention that the user has not seen.
  /** @param {Room | ChatThread} place @param {number} id */
  skipTo(place, id) {
    if (!(place instanceof Room) || (this.#state.mentions.searched.has(place) && place.unreadMentions === 0))
      this.markRead(place, id);
  }

  // Marks a timeline or a thread as read up to a stored message, on all devices.
  /** @param {Room | ChatThread} place @param {number} id */
  markRead(place, id) {
    if (!place.advance(id)) return;
    this.#unsaved.add(place);
    this.#saveNext();
    this.#changed();
  }

  async #saveNext() {
    const place = [...this.#unsaved].find((one) => !this.#saving.has(one));
    if (!place || this.#saving.size >= SAVING_MAX || this.#state.closed.aborted) return;
    this.#unsaved.delete(place);
    this.#saving.add(place);
    await this.#send(place);
    this.#saving.delete(place);
    this.#saveNext();
  }

  // After a failure, the marker waits among the user's changes, so that a reload does not lose it.
  /** @param {Room | ChatThread} place */
  #send(place) {
    const { herald, changes, account } = this.#state,
      isRoom = place instanceof Room,
      path = isRoom ? `/v1/read?${place.query}&replies=false` : place.path,
      body = isRoom ? { id: place.read } : { read: place.read };
    if (isRoom) this.#sent.remember(`${place.read}`);
    return herald
      .attempt("PUT", path, body, account)
      .catch((why) => herald.isFinal(why) || changes.send(`read ${path}`, null, ["PUT", path, body]));
  }
}

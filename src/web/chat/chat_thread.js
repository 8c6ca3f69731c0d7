// One thread as the user knows it: whether they follow it, and how far they have read. A timeline uses it like a Room.

export class Thread {
  /** @type {boolean | undefined} It is undefined until the server has described the thread. */
  following;
  /** @type {ChatMessage | null | undefined} Null if it is unavailable, and undefined until it is loaded. */
  root;
  /** @type {ChatMessage | null | undefined} The first unread reply, or else the latest. */
  reply;
  // The number of replies, and the ID of the latest.
  count = 0;
  last = 0;
  // The number of the latest event or request whose state was taken.
  version = 0;
  // Whether `root`, `reply` or `count` must be loaded again before the list shows them.
  isOutdated = false;
  // Whether the thread is beyond the list's first page, and so stays out of the badge.
  isOld = false;
  /** @type {UnreadMark | null} The message from which on the user has marked the thread as unread. */
  mark = null;
  // The server's marker and count.
  #read = 0;
  #unread = 0;
  // How far this tab has shown the thread, and how much of that it has reported.
  #seen = 0;
  #sent = 0;
  // The latest reply when the server last counted none as unread.
  #cleared = 0;

  /** @param {Room} room @param {number} id The ID of the root. */
  constructor(room, id) {
    this.room = room;
    this.id = id;
    this.path = `/v1/threads?${room.query}&thread=${id}`;
  }

  /** @param {{following: boolean, read: number, unread: number}} state @param {number} counted The latest reply that it covers. */
  describe({ following, read, unread }, counted = 0) {
    [this.following, this.#read, this.#unread] = [following, read, following ? unread : 0];
    if (!following) this.mark = null;
    if (unread === 0) this.#cleared = Math.max(this.#cleared, counted);
  }

  get read() {
    return Math.max(this.id, this.#read, this.#seen, this.following ? 0 : this.#cleared);
  }

  get settled() {
    return Math.max(this.read, this.#cleared);
  }

  get unread() {
    return this.last > 0 && this.#sent >= this.last ? 0 : this.#unread;
  }

  // The count that the user sees.
  get badge() {
    return Math.max(this.unread, this.mark?.count ?? 0);
  }

  // Moves the read marker forwards, and returns whether the server must be told. It stores only the markers of followers.
  /** @param {number} id */
  advance(id) {
    this.#seen = Math.max(this.#seen, id);
    if (!this.following || this.#seen <= Math.max(this.id, this.#read, this.#sent)) return false;
    this.#sent = this.#seen;
    return true;
  }
}

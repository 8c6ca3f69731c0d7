// The scrolling list of a room's or a thread's messages. It holds a window of the history, which moves as the user scrolls:
//
//   older pages ◄── #hasOlder ──[ #messages: about WINDOW rows ]── #hasNewer ──► newer pages, then live messages
//
// Rendering keeps the first visible message at the same place on the screen.
//
// The read marker never passes a message that has not been on the screen, unless the user asks for that, or goes to the end of
// the room and posts there. A thread's timeline only notes what the user has seen, and the room's timeline moves the marker.
import { isAttended } from "../attention.js";
import { offersThreads, Receipt } from "./chat_message.js";
import { fold } from "./chat_people.js";
import { merge, storedId, UNREAD_MAX } from "./chat_room.js";
import { Rows } from "./chat_rows.js";
import { hasThreads } from "./chat_threads.js";
import { fill, icon, loadFailure, make, name, toast } from "../dom.js";
import { t, tn } from "../language.js";

const WINDOW = 400;
// One row can stand for 100 replies. This many messages still fill more than a screen.
const MESSAGES_MAX = 5000;
const PAGE = 50;
// The server's limit for one request.
const PAGE_MAX = 1000;
// The next page loads when the user scrolls within this many pixels of an end.
const LOAD_MARGIN = 600;
// Within this many pixels of the bottom, the list follows new messages.
const BOTTOM_MARGIN = 24;
// Screen readers announce new messages only if at most this many arrive at once.
const ANNOUNCED_MAX = 3;
// The list does not scroll a new message out of view by itself before the user has had this long to see it.
const GLANCE_MS = 1000;
// The messages that arrive this soon after a recovery are the ones that were missed.
const REPLAY_MS = 2000;
// A message is on the screen if this many pixels of its text or its files are.
const LEGIBLE_HEIGHT = 16;

// Returns whether the user is looking at an element: its window is attended, and no dialog, drawer or panel covers it.
/** @param {HTMLElement} element */
export const isWatched = (element) =>
  isAttended() &&
  element.offsetParent !== null &&
  !element.closest("[inert], .covered, .concealed") &&
  !document.querySelector("dialog[open]");

/**
 * @typedef {object} TimelineHost
 * @property {ChatActions} actions
 * @property {() => void} changed Asks for a call of render().
 * @property {() => void} seen The user has seen the messages on the screen.
 * @property {(thread: number, id: number) => void} redirect The message to open belongs to this thread.
 */

/** @typedef {{anchors: {key?: string, bottom: number}[], focused?: string}} Position */

export class Timeline {
  /** @type {ChatMessage[]} */
  #messages = [];
  #hasOlder = false;
  #hasNewer = false;
  #ready = false;
  #following = true;
  // The list has been following since the last arrow key, so new messages may have pushed the focused message out of view.
  #focusMayDrift = false;
  #paused = false;
  #error = "";
  // The "New messages" line stands before the first message of another user above this ID.
  #newAfter = Infinity;
  // While following, the list may scroll past the messages up to this ID. The user has had time to see them, or has skipped them.
  #passed = 0;
  #lastDrawn = 0;
  #lastGlanced = 0;
  #frame = 0;
  #replayEnd = 0;
  // The number of gaps in the subscription, and that number when the window was last read. If they differ, the window may have holes.
  #gaps = 0;
  #gapsAtLoad = 0;
  #reloadIsQueued = false;
  // Whether a message before the window was deleted, which may have been the root of replies that the window omits.
  #mayLackReplies = false;
  #isClosed = false;
  // The ID of the message at which the room was opened, or 0.
  #target = 0;
  // Whether the user has opened or answered a single message. Being at the end then does not mean that they want to skip the rest.
  #keepsUnread = false;
  // The number of messages that arrived below the visible part.
  #arrived = 0;
  /** @type {Position | null} The position, while a thread is shown instead. */
  #suspended = null;
  // Whether open() has scrolled to its target.
  #hasPosition = false;
  // Whether a link is being followed. The rows that are on the screen for that moment do not count as seen.
  #isSeeking = false;
  /** @type {ChatMessage[]} */
  #unannounced = [];
  // Loads run one after another, so that each starts from the window that the previous one left.
  #loads = Promise.resolve();
  #loading = 0;
  /** @type {import("./chat_joins.js").Joins | null | undefined} It is null while its code loads. */
  joins;
  #rows;
  #thread;
  #host;
  #state;
  #room;

  #top = make("div", "timeline-edge");
  #bottom = make("div", "timeline-edge");
  #announcer = make("p", { className: "unseen", role: "status" });
  #scroller = make(
    "div",
    { className: "timeline-scroller", tabIndex: 0, role: "log", "aria-live": "off", "aria-label": t("Messages") },
    make("div", "timeline-content", this.#top, this.#bottom),
  );
  #jump = make("button", { className: "jump", hidden: true, onclick: () => this.jumpToLatest() });
  #unreadAbove = make(
    "div",
    { className: "unread-above", hidden: true },
    make("button", { onclick: () => (this.#scroller.focus(), this.open()) }, "↑ " + t("Unread messages")),
    make("button", { onclick: () => (this.#scroller.focus(), this.markAllRead()) }, t("Mark as read")),
  );
  receipt = new Receipt(() => (this.#scroller.focus(), this.jumpToLatest()));
  #resizes = new ResizeObserver(() => this.#following && this.#follow());
  element = make("div", "timeline", this.#unreadAbove, this.#scroller, this.#jump, this.#announcer);

  /** @param {ChatState} state @param {Room} room @param {number} thread The root's ID, or 0. @param {TimelineHost} host */
  constructor(state, room, thread, host) {
    this.#state = state;
    this.#room = room;
    this.#thread = thread;
    this.#host = host;
    if (room.loading) this.#loads = room.loading;
    this.#rows = new Rows({ state, room, thread, actions: host.actions, expanded: new Set() }, host.changed);
    this.#top.after(this.#rows.element);
    if (thread) this.#scroller.ariaLabel = t("Thread");
    this.#scroller.onscroll = () => this.#scrolled();
    this.element.onkeydown = (event) => this.#moveFocus(event);
    this.#scroller.addEventListener("focusin", ({ target }) =>
      this.#rows.exposeControls(/** @type {Element} */ (target).closest(".message")),
    );
    this.#resizes.observe(this.#scroller);
  }

  close() {
    this.#isClosed = true;
    this.#resizes.disconnect();
  }

  get paused() {
    return this.#paused;
  }

  get isReady() {
    return this.#ready;
  }

  /** @param {number} id */
  find(id) {
    return this.#messages.find((message) => id && message.id === id);
  }

  get subject() {
    return this.#rows.subject;
  }

  // Returns the ID of a thread's first reply that was unread when the room was opened, or that has arrived since.
  /** @param {number} thread */
  firstNewReply(thread) {
    return this.#messages.find((one) => one.thread === thread && one.id > this.#fold && !this.#state.isOwn(one))?.id;
  }

  // Notes the position and the focus before the element leaves the document.
  suspend() {
    this.#suspended = this.#position();
  }

  // Restores them afterwards. Returns false if the timeline has yet to be opened.
  resume() {
    const position = this.#suspended;
    this.#suspended = null;
    if (position && this.#hasPosition) this.#draw(position);
    return (this.#ready &&= this.#hasPosition);
  }

  // The user's latest message that can be edited. A reply counts only if it is shown in full.
  get lastOwn() {
    return this.#messages
      .filter((message) => message.id && !message.kind && this.#state.isOwn(message))
      .filter(({ key, thread }) => thread === this.#thread || this.#rows.get(key)?.matches(".message"))
      .at(-1);
  }

  get #mayHaveHoles() {
    return this.#gaps !== this.#gapsAtLoad || this.#state.awaitsReload;
  }

  // --- loading ---

  // Opens the room at a message, or else at the first unread message or the end.
  /** @param {number} [id] @param {number} [firstNew] A reply that counts as unread, because the room has shown only its line. */
  open(id = 0, firstNew = Infinity) {
    const read = Math.min(this.#room.read, firstNew - 1),
      unread = this.#room.unread || Number(firstNew < Infinity);
    if (unread > 0) this.#newAfter = read;
    this.#rows.fold ??= read;
    this.#target = id;
    this.#isSeeking = this.#keepsUnread = id > 0;
    this.#passed = unread > 0 ? read : this.#room.last;
    return this.#load(async () => {
      const mayBeReply = id && !this.#thread && hasThreads(this.#state, this.#room),
        linked = this.find(id) ?? (mayBeReply ? await this.#state.pages.find(this.#room, id) : null);
      if (mayBeReply && linked?.thread) return this.#redirect(linked.thread, id);
      if (!this.#ready || !this.find(id)) await this.#loadAround(id ? id - 1 : unread > 0 ? read : Infinity);
      // The address may name a reply in place of the root.
      const root = this.#thread && this.#messages.at(-1)?.thread;
      if (root && root !== this.#thread) return this.#redirect(root, id);
      await this.#rows.prepare(this.#messages);
      this.#following = !id && !unread;
      this.#hasPosition = !this.#suspended;
      this.#draw();
      const found = this.#messages.find((message) => message.id >= id),
        target = this.#rows.get(id ? found?.key : "new");
      if (id && found?.id !== id) toast(t("This message was deleted, or you cannot read it."));
      if (target && (id || unread)) this.#scrollTo(target, id ? this.#scroller.clientHeight / 3 : 48);
      else if (id || unread) this.#scrollToBottom();
      for (const row of this.#rows.element.children) row.classList.toggle("highlighted", found?.id === id && row === target);
    });
  }

  // The user may have opened something else meanwhile.
  /** @param {number} thread @param {number} id */
  #redirect(thread, id) {
    if (this.#target !== id) return;
    this.#target = 0;
    if (this.element.isConnected) this.#host.redirect(thread, id);
  }

  // The server omits the replies up to this ID.
  get #fold() {
    return (offersThreads({ state: this.#state, room: this.#room, thread: this.#thread }) && this.#rows.fold) || 0;
  }

  /** @param {"before" | "after"} direction @param {number} order */
  #page(direction, order, limit = PAGE) {
    return this.#state.pages.read(this.#room, direction, order, limit, { thread: this.#thread, fold: this.#fold });
  }

  jumpToLatest() {
    this.#paused = this.#focusMayDrift = false;
    if (this.#jump === document.activeElement) this.#scroller.focus();
    return this.#load(async () => {
      if (this.#hasNewer || !this.#ready) await this.#loadAround(Infinity);
      await this.#rows.prepare(this.#messages);
      this.#following = true;
      this.#passed = Math.max(this.#room.last, ...this.#messages.map(({ id }) => id));
      this.#draw();
    });
  }

  markAllRead() {
    this.#state.markRead(this.#room, Math.max(this.#room.last, this.#lastDrawn));
    this.jumpToLatest();
  }

  // Shows the message that the user has just posted, unless that would cost their place among unread messages.
  posted() {
    if (this.#thread) return void this.jumpToLatest();
    const room = this.#room,
      isAtEnd = this.#ready && this.#following;
    if (!isAtEnd && room.unread > 0) {
      this.#keepsUnread = true;
      return this.receipt.track(this.#state.outbox.of(room.key).at(-1));
    }
    if (isAtEnd && !this.#keepsUnread && !this.#mayHaveHoles) this.#state.skipTo(room, this.#lastDrawn);
    this.jumpToLatest();
  }

  // Retries a failed load, and reads the window again if events were missed.
  /** @param {boolean} gap */
  recover(gap) {
    this.#replayEnd = performance.now() + REPLAY_MS;
    if (gap) {
      this.#gaps++;
      this.receipt.forgetSent();
      // The text for screen readers may be that of a purged message.
      this.#announcer.textContent = "";
      this.#unannounced = [];
    }
    this.#rows.originals.recover(gap);
    this.#reload();
  }

  #reload() {
    const isCurrent = () => this.#ready && !this.#error && this.#gaps === this.#gapsAtLoad;
    if (this.#reloadIsQueued || isCurrent()) return;
    this.#reloadIsQueued = true;
    this.#load(async () => {
      const gaps = this.#gaps;
      this.#reloadIsQueued = false;
      if (isCurrent()) return;
      if (!this.#ready || this.#messages.length === 0) return void this.open(this.#target);
      const limit = Math.min(PAGE_MAX, WINDOW + this.#messages.length - this.#rows.weigh(this.#messages));
      const { messages, more } = await this.#page("after", this.#messages[0].order - 1, limit);
      const known = new Map(this.#messages.map((message) => [message.key, message]));
      this.#messages = messages.map(
        (message) => (known.get(message.key)?.editedAt === message.editedAt && known.get(message.key)) || message,
      );
      [this.#hasNewer, this.#gapsAtLoad] = [more, gaps];
      if (this.#messages.some((message) => !known.has(message.key) && this.#isUnread(message))) this.#showNewLine();
    });
  }

  /** @param {() => Promise<void>} task */
  #load(task) {
    this.#loading++;
    return (this.#loads = this.#loads
      .then(task)
      .then(() => this.#rows.prepare(this.#messages))
      .then(
        () => "",
        (why) => why.message,
      )
      .then((error) => {
        if (--this.#loading === 0) this.#isSeeking = false;
        this.#error = error;
        this.#draw();
        this.#scrolled();
        if (this.#suspended) this.#host.changed();
      }));
  }

  // Replaces the window with the messages on both sides of a position.
  /** @param {number} order */
  async #loadAround(order) {
    const room = this.#room,
      omitted = this.#thread ? room.last : this.#fold,
      gaps = this.#gaps;
    const [older, newer] = await Promise.all([
      this.#page("before", order + 1),
      order === Infinity ? { messages: [], more: false } : this.#page("after", order),
    ]);
    const messages = merge(older.messages, newer.messages),
      last = Math.max(omitted, messages.at(-1)?.order ?? 0);
    // Messages may have arrived while the slower of the two requests was under way.
    const more = newer.more || !room.continues(last);
    this.#messages = more
      ? messages
      : merge(
          messages,
          room.recent.filter((message) => message.order > last && (!this.#thread || message.thread === this.#thread)),
        );
    [this.#hasOlder, this.#hasNewer, this.#ready, this.#gapsAtLoad] = [older.more, more, true, gaps];
    this.#trim("older");
  }

  /** @param {"older" | "newer"} end */
  #extend(end) {
    this.#load(async () => {
      const older = end === "older",
        edge = this.#messages.at(older ? 0 : -1)?.order ?? (older ? Infinity : 0);
      // The user is on the way to the place of the deleted message, so the same request reads the window again.
      const newest = Math.min(this.#fold, this.#hasNewer ? (this.#messages.at(-1)?.order ?? 0) : Infinity),
        from = older && this.#mayLackReplies ? Math.max(edge, newest + 1) : edge,
        again = older ? this.#messages.filter(({ order }) => order < from).length : 0;
      const { messages, more } = await this.#page(older ? "before" : "after", from, Math.min(PAGE_MAX, PAGE + again));
      if (older) this.#mayLackReplies = false;
      if (older && more && messages[0]?.order > edge) return this.#unfold();
      this.#messages = merge(messages, this.#messages);
      if (older) this.#hasOlder = more;
      else this.#hasNewer = more;
      this.#trim(older ? "newer" : "older");
    });
  }

  // Drops the messages beyond the window's size from one end.
  /** @param {"older" | "newer"} end */
  #trim(end) {
    const { length } = this.#messages,
      excess = length > WINDOW ? Math.max(this.#rows.weigh(this.#messages) - WINDOW, length - MESSAGES_MAX) : 0;
    if (excess <= 0) return;
    this.#messages = end === "older" ? this.#messages.slice(excess) : this.#messages.slice(0, -excess);
    if (end === "older") this.#hasOlder = true;
    else [this.#hasNewer, this.#following] = [true, false];
  }

  // --- live changes ---

  /** @param {ChatMessage} message @param {boolean} isNews */
  add(message, isNews) {
    const inView = this.#ready && this.#following && isWatched(this.element);
    if (this.#state.isOwn(message)) this.receipt.delivered(message);
    if (isNews && !inView) this.#arrived++;
    if (isNews && message.id && (!inView || performance.now() < this.#replayEnd)) {
      this.#showNewLine();
      this.#replayEnd = 0;
    }
    if (isNews) this.#unannounced = [...this.#unannounced.slice(-ANNOUNCED_MAX), message];
    this.#hasNewer ||= this.#paused;
    // The replay at the start of a subscription can hold messages that precede the window.
    if (!this.#ready || this.#hasNewer || (this.#hasOlder && message.order < (this.#messages[0]?.order ?? 0))) return;
    if (message.order > (this.#messages.at(-1)?.order ?? 0)) this.#messages.push(message);
    else this.#messages = merge([message], this.#messages);
    // Counting the rows takes a pass over the window, which is too slow for each reply of a flood.
    if (!message.thread || this.#messages.length % PAGE === 0) this.#trim(this.#following ? "older" : "newer");
  }

  /** @param {ChatMessage} edit */
  edit(edit) {
    this.#messages = this.#messages.map((message) => (message.key === edit.key ? { ...edit, at: message.at } : message));
    this.#rows.originals.edit(edit);
  }

  /** @param {string} key @param {boolean} isReply */
  delete(key, isReply) {
    const id = storedId(key),
      wasShown = Boolean(this.find(id)),
      start = this.#messages[0]?.order ?? 0;
    this.receipt.delete(key);
    // The text for screen readers may be that of the deleted message.
    this.#announcer.textContent = "";
    this.#unannounced = this.#unannounced.filter((message) => message.key !== key);
    this.#rows.originals.delete(id, wasShown);
    this.#messages = this.#messages.filter((message) => message.key !== key);
    if (isReply || !id || id >= this.#fold) return;
    // The event names no room, so only a known root of this room causes a request. A running load may still reveal such a root.
    const wasLoading = this.#loading > 0,
      wasAbove = this.#hasOlder && id < start;
    this.#loads.then(() => {
      const isAbove = this.#hasOlder && id < (this.#messages[0]?.order ?? 0),
        isRoot = wasShown || wasLoading ? this.#state.replies.of(id) > 0 : this.#messages.some(({ thread }) => thread === id);
      if (isRoot || (wasAbove && !isAbove)) this.#state.soon(this, () => this.#isClosed || this.#load(() => this.#unfold()));
      else this.#mayLackReplies ||= isAbove;
    });
  }

  // Reads the messages around the user's position again, because the replies to a deleted root appear at their own places.
  #unfold() {
    const [anchor] = (this.#suspended ?? this.#position()).anchors,
      { unread, read } = this.#room;
    this.#gaps++;
    return this.#loadAround(storedId(anchor?.key) || (unread > 0 && this.#reachesMarker() ? read : Infinity));
  }

  pause() {
    [this.#paused, this.#following] = [true, false];
    this.#host.changed();
  }

  // Shows only the loaded messages that contain a text.
  /** @param {string} text */
  filter(text) {
    this.#rows.filter = fold(text.trim());
    this.#host.changed();
  }

  /** @param {ChatMessage} message */
  #isUnread(message) {
    return message.id > this.#room.read && !this.#state.isOwn(message);
  }

  // Moves the "New messages" line to the read marker.
  #showNewLine() {
    this.#newAfter = this.#room.read;
  }

  // --- rendering ---

  render() {
    if (this.joins === undefined && !this.#thread && this.#room.info?.user_room && this.#state.features.has("moderation")) {
      this.joins = null;
      import("./chat_joins.js")
        .then(({ Joins }) => (this.joins = new Joins(this.#state.herald, this.#room, this.#host.changed)))
        .then(this.#host.changed, () => {});
    }
    if (this.element.offsetParent === null || this.#state.waitForAttachments(this.#messages)) return;
    // open() is about to scroll, which would take the rows away from a user who has begun to read them.
    if (this.#ready && this.#loading && !this.#hasPosition) return;
    this.#draw();
    this.#scrolled();
    const news = this.#unannounced.splice(0),
      { people } = this.#state;
    if (news.length === 0) return;
    /** @param {ChatMessage} message */
    const describe = (message) => {
      const author = people.authorOf(message).name || message.login;
      return `${message.thread === this.#thread ? author : t("{author} in a thread", { author })}: ${message.text.slice(0, 300)}`;
    };
    this.#announcer.textContent = news.length > ANNOUNCED_MAX ? t("Several new messages") : news.map(describe).join("\n");
  }

  // Several anchors are noted, because the first one may be deleted.
  /** @returns {Position} */
  #position() {
    const rows = this.#following ? [] : this.#rows.visible(this.#scroller.getBoundingClientRect().top, Infinity);
    return {
      anchors: rows.slice(0, 5).map((row) => ({ key: row.dataset.key, bottom: row.getBoundingClientRect().bottom })),
      focused: this.#rows.element.querySelector("[data-key]:focus-within")?.getAttribute("data-key") ?? undefined,
    };
  }

  #draw({ anchors, focused } = this.#position()) {
    if (this.#suspended) return;
    const scroller = this.#scroller;
    this.#drawEdges();
    this.#drawRows();
    const row = this.#rows.get(focused);
    if (row?.contains(document.activeElement)) this.#rows.exposeControls(row);
    else if (focused) (row ?? scroller).focus({ preventScroll: true });

    const anchor = anchors.find(({ key }) => this.#rows.get(key));
    const shift = anchor ? (this.#rows.get(anchor.key)?.getBoundingClientRect().bottom ?? 0) - anchor.bottom : 0;
    if (Math.abs(shift) >= 0.5) scroller.scrollTop += shift;
    if (this.#following) this.#follow();
  }

  // Scrolls to the end, but stops at the first new message if that would leave the view before the user could see it.
  #follow() {
    if (this.element.offsetParent === null) return;
    this.#scrollToBottom();
    const state = this.#state;
    const first = this.#messages.find(
      (message) => message.id > this.#passed && !state.isOwn(message) && (message.id > this.#room.read || state.hasSeen(message)),
    );
    if (!first || first === this.#messages.at(-1) || !this.#isAbove(first)) return;
    this.#newAfter = first.id - 1;
    this.#drawRows();
    this.#scrollTo(/** @type {HTMLElement} */ (this.#rows.get("new")), 48);
  }

  // Returns whether a message starts above the view.
  /** @param {ChatMessage} message */
  #isAbove({ key }) {
    return (this.#rows.get(key)?.getBoundingClientRect().top ?? Infinity) < this.#scroller.getBoundingClientRect().top;
  }

  #drawEdges() {
    const room = this.#room,
      empty = this.#thread ? !this.find(this.#thread) : this.#messages.length === 0 && !this.#hasOlder;
    const kind = this.#error || (!this.#ready || this.#hasOlder ? "loading" : `${room.title} ${empty} ${introduction(room)}`);
    this.#bottom.textContent = this.#hasNewer && !this.#paused ? this.#error || t("Loading…") : "";
    if (this.#top.dataset.kind === kind) return;
    this.#top.dataset.kind = kind;
    if (this.#error)
      fill(
        this.#top,
        loadFailure(new Error(t("Cannot load messages: {reason}", { reason: this.#error })), () => this.recover(false)),
      );
    else if (kind === "loading") fill(this.#top, t("Loading…"));
    else if (this.#thread) fill(this.#top, empty && t("The original message is not available."));
    else
      fill(
        this.#top,
        make(
          "div",
          "timeline-start",
          make("h2", {}, name(room.title)),
          make("p", {}, empty && !room.hidesPast && t("No messages yet.") + " ", introduction(room)),
        ),
      );
  }

  #drawRows() {
    const layout = { hasOlder: this.#hasOlder, hasNewer: this.#hasNewer, newAfter: this.#newAfter };
    this.#rows.draw(this.#messages, layout, this.#ready ? this.joins : null);
    this.#lastDrawn = Math.max(0, ...this.#messages.map(({ id }) => id));
  }

  // --- scrolling ---

  #scrollToBottom() {
    this.#scroller.scrollTop = this.#scroller.scrollHeight;
  }

  /** @param {HTMLElement} row @param {number} offset The distance from the top of the view, in pixels. */
  #scrollTo(row, offset) {
    this.#following = false;
    this.#scroller.scrollTop += row.getBoundingClientRect().top - this.#scroller.getBoundingClientRect().top - offset;
  }

  // Loads further pages, and advances the read marker to the last message that the user can see.
  #scrolled() {
    if (!this.#ready || this.element.offsetParent === null) return;
    const { scrollTop, scrollHeight, clientHeight } = this.#scroller,
      below = scrollHeight - scrollTop - clientHeight,
      room = this.#room;
    const following = below < BOTTOM_MARGIN && !this.#hasNewer && !this.#paused;
    if (following && !this.#following) this.#passed = Math.max(this.#passed, this.#lastDrawn);
    this.#focusMayDrift &&= following && this.#following;
    this.#following = following;
    if (following) this.receipt.track();
    this.receipt.render(following ? [] : this.#rows.pending);
    if (!this.#loading && !this.#error && !this.#rows.filter) {
      // A window that is full of replies has few rows. If both ends were near, it would move back and forth.
      const margin = this.#messages.length < MESSAGES_MAX ? LOAD_MARGIN : BOTTOM_MARGIN;
      if (this.#hasOlder && scrollTop < margin) this.#extend("older");
      else if (this.#hasNewer && !this.#paused && below < margin) this.#extend("newer");
    }
    const unseen = this.#firstUnseen(),
      skipped = !this.#thread && room.unread > 0 && (!this.#reachesMarker() || (unseen !== undefined && this.#isAbove(unseen)));
    this.#unreadAbove.hidden = !skipped;
    if (isWatched(this.element)) this.#glance();
    const count = this.#thread || room.isPublic || !room.info?.history ? this.#arrived : skipped ? 0 : room.unread;
    const label = count
      ? tn("{count} new message", "{count} new messages", count, { count: count >= UNREAD_MAX ? "99+" : count })
      : t("Jump to latest");
    this.#jump.hidden = this.#following || (!count && !this.#hasNewer && !this.#paused && below < clientHeight / 2);
    if (this.#jump.textContent !== label) fill(this.#jump, icon("down"), label);
  }

  // Returns whether the window starts early enough to hold the first unread message.
  #reachesMarker() {
    const { read, info } = this.#room;
    return !this.#hasOlder || (this.#messages[0]?.order ?? Infinity) <= Math.max(read, info?.unread === 0 ? info.last : 0);
  }

  #firstUnseen() {
    return this.#messages.find((message) => this.#isUnread(message) && !this.#state.hasSeen(message));
  }

  #glance() {
    const room = this.#room,
      last = this.#lastDrawn;
    if (this.#following) {
      if (room.hasActivity) this.#host.changed();
      [this.#arrived, room.hasActivity] = [0, false];
      if (last > this.#lastGlanced) setTimeout(() => (this.#passed = Math.max(this.#passed, last)), GLANCE_MS);
      this.#lastGlanced = last;
    }
    // A busy browser can lay the list out several times before it paints it, and only the painted rows count.
    cancelAnimationFrame(this.#frame);
    this.#frame = requestAnimationFrame(() => this.#ready && !this.#isSeeking && isWatched(this.element) && this.#markRead());
  }

  // Notes which messages are on the screen.
  #markRead() {
    const room = this.#room,
      { top: edge, bottom } = this.#scroller.getBoundingClientRect(),
      top = Math.max(edge, this.#unreadAbove.getBoundingClientRect().bottom);
    const legible = this.#rows.visible(top, bottom).filter((row) => {
      const text = (row.querySelector(".message-body:has(.files), .message-text") ?? row).getBoundingClientRect();
      return Math.min(text.bottom, bottom) - Math.max(text.top, top) >= Math.min(text.height - 1, LEGIBLE_HEIGHT);
    });
    /** @type {Set<unknown>} */
    const shown = new Set(legible);
    for (const message of this.#messages)
      if (shown.has(this.#rows.get(message.key)) && this.#rows.isReadWithRow(message)) this.#state.see(room, message);
    this.#host.seen();
  }

  // Moves the read marker up to the first message that has never been on the screen.
  advanceMarker() {
    if (this.#mayHaveHoles || !this.#reachesMarker()) return;
    const end = this.#firstUnseen()?.id ?? Infinity;
    this.#state.markRead(this.#room, Math.max(0, ...this.#messages.map(({ id }) => (id < end ? id : 0))));
    // The user may have read beyond the window in a thread.
    if (
      this.#suspended &&
      end === Infinity &&
      this.#hasNewer &&
      this.#room.unread &&
      this.#messages.at(-1)?.id === this.#room.read &&
      !this.#loading &&
      !this.#error
    )
      this.#extend("newer");
  }

  // --- keyboard ---

  // The list is one tab stop. The arrow keys move between messages, and Tab then reaches the controls of the focused message.
  /** @param {KeyboardEvent} event */
  #moveFocus(event) {
    const step = { ArrowUp: -1, ArrowDown: 1 }[event.key];
    if (event.key === "End") this.jumpToLatest();
    // Backspace is no shortcut, because users press it while they believe that they are typing.
    if (event.key === "Delete")
      /** @type {HTMLElement | null} */ (this.#rows.element.querySelector(".message:focus [aria-keyshortcuts=Delete]"))?.click();
    if (!step || event.altKey) return;
    const rows = /** @type {HTMLElement[]} */ ([...this.#rows.element.querySelectorAll("[data-key]")]),
      { top, bottom } = this.#scroller.getBoundingClientRect();
    // The user may have scrolled away from the focused message.
    const visible = this.#rows.visible(top, bottom),
      current = (this.#focusMayDrift ? rows : visible).find((row) => row.contains(document.activeElement));
    const next = current ? rows[rows.indexOf(current) + step] : visible.at(-1);
    if (!next) return;
    event.preventDefault();
    next.focus({ preventScroll: true });
    next.scrollIntoView({ block: "nearest" });
    // A render before the scroll event would return to the end.
    this.#scrolled();
    this.#focusMayDrift = this.#following;
  }
}

// Returns the text at the start of a room, which says who can read it.
/** @param {Room} room */
function introduction({ isPublic, isDirect, isGeneral, info }) {
  if (isPublic) return t("The public stream shows only recent messages. It is not private.");
  if (isDirect) return t("Only the two of you take part in this conversation. Admins can export it.");
  if (!info?.history) return t("This room keeps no history. Members see only the messages that arrive while they are connected.");
  if (isGeneral) return t("Every user can see this room.");
  if (info.private) return t("Only members can see this room. Admins can join it.");
  if (info.user_room) return t("Every user can join this room and read its history.");
  if (info.past === "joined") return t("Only members can see this room. You see the messages that were sent since you joined.");
  return t("Only members can see this room.");
}

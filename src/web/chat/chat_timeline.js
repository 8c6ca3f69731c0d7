// The scrolling list of one room's messages. It holds a window of the history, which moves as the user scrolls:
//
//   older pages ◄── #hasOlder ──[ #messages: at most WINDOW ]── #hasNewer ──► newer pages, then live messages
//
// Rendering reuses unchanged rows, and keeps the first visible message at the same place on the screen.
//
// The read marker never passes a message that has not been on the screen, unless the user asks for that, or goes to the end of
// the room and posts there.
import { isAttended } from "../attention.js";
import { dayLabel, messageRow, pendingRow, Receipt, repliedId, separator } from "./chat_message.js";
import { fold } from "./chat_people.js";
import { drawReactions, mayReact } from "./chat_reactions.js";
import { merge, UNREAD_MAX } from "./chat_room.js";
import { fill, icon, loadFailure, make, name, toast } from "../dom.js";
import { t, tn } from "../language.js";

const WINDOW = 400;
const PAGE = 50;
// The next page loads when the user scrolls within this many pixels of an end.
const LOAD_MARGIN = 600;
// Within this many pixels of the bottom, the list follows new messages.
const BOTTOM_MARGIN = 24;
// Consecutive messages from one user within this time share a heading.
const RUN_MS = 5 * 60_000;
// Screen readers announce new messages only if at most this many arrive at once.
const ANNOUNCED_MAX = 3;
// The list does not scroll a new message out of view by itself before the user has had this long to see it.
const GLANCE_MS = 1000;
// The messages that arrive this soon after a recovery are the ones that were missed.
const REPLAY_MS = 2000;
// A message is on the screen if this many pixels of its text or its files are.
const LEGIBLE_HEIGHT = 16;
// The quick reactions are no tab stops, because the picker starts with the same emoji. "Copy link" stands in for the time.
const CONTROLS = "a:not(.message-time), button:not(.quick), video, audio";

// Returns whether the user is looking at an element: its window is attended, and no dialog, drawer or panel covers it.
/** @param {HTMLElement} element */
export const isWatched = (element) =>
  isAttended() &&
  element.offsetParent !== null &&
  !element.closest("[inert], .covered, .concealed") &&
  !document.querySelector("dialog[open]");

/** @param {ChatMessage} a @param {ChatMessage} b */
const sameSender = (a, b) => a.login === b.login && a.actor === b.actor;

export class Timeline {
  /** @type {ChatMessage[]} */
  #messages = [];
  #hasOlder = false;
  #hasNewer = false;
  #ready = false;
  #following = true;
  #paused = false;
  #filter = "";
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
  // The ID of the message at which the room was opened, or 0.
  #target = 0;
  // Whether the user has opened or answered a single message. Being at the end then does not mean that they want to skip the rest.
  #keepsUnread = false;
  // The number of messages that arrived below the visible part.
  #arrived = 0;
  /** @type {Map<string, {element: HTMLElement, inputs: unknown[]}>} Each row, with the values that it was rendered from. */
  #rows = new Map();
  /** @type {Map<number, ChatMessage | null | undefined>} The quoted messages by ID. Null is unavailable, and undefined is loading. */
  #originals = new Map();
  /** @type {ChatMessage[]} */
  #unannounced = [];
  // Loads run one after another, so that each starts from the window that the previous one left.
  #loads = Promise.resolve();
  #loading = 0;
  /** @type {import("./chat_joins.js").Joins | null | undefined} It is null while its code loads. */
  joins;
  #context;
  #state;
  #room;
  #changed;

  #top = make("div", "timeline-edge");
  #list = make("ol");
  #bottom = make("div", "timeline-edge");
  #announcer = make("p", { className: "unseen", role: "status" });
  #scroller = make(
    "div",
    { className: "timeline-scroller", tabIndex: 0, role: "log", "aria-live": "off", "aria-label": t("Messages") },
    make("div", "timeline-content", this.#top, this.#list, this.#bottom),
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

  /** @param {ChatState} state @param {Room} room @param {ChatActions} actions @param {() => void} changed Asks for a call of render(). */
  constructor(state, room, actions, changed) {
    this.#state = state;
    this.#room = room;
    this.#changed = changed;
    if (room.loading) this.#loads = room.loading;
    this.#context = { state, room, actions, expanded: new Set() };
    this.#scroller.onscroll = () => this.#scrolled();
    this.#scroller.onkeydown = (event) => this.#moveFocus(event);
    this.#scroller.addEventListener("focusin", ({ target }) =>
      this.#exposeControls(/** @type {Element} */ (target).closest(".message")),
    );
    this.#resizes.observe(this.#scroller);
  }

  close() {
    this.#resizes.disconnect();
  }

  get paused() {
    return this.#paused;
  }

  // The user's latest message that can be edited.
  get lastOwn() {
    return this.#messages.filter((message) => message.id && !message.kind && this.#state.isOwn(message)).at(-1);
  }

  get #mayHaveHoles() {
    return this.#gaps !== this.#gapsAtLoad || this.#state.awaitsReload;
  }

  // --- loading ---

  // Opens the room at a message, or else at the first unread message or the end.
  /** @param {number} [id] */
  open(id = 0) {
    const { read, unread } = this.#room;
    if (unread > 0) this.#newAfter = read;
    this.#target = id;
    this.#keepsUnread = id > 0;
    this.#passed = unread > 0 ? read : this.#room.last;
    return this.#load(async () => {
      if (!id || !this.#messages.some((message) => message.id === id))
        await this.#loadAround(id ? id - 1 : unread > 0 ? read : Infinity);
      await this.#state.waitForAttachments(this.#messages);
      this.#following = !id && !unread;
      this.#draw();
      const found = this.#messages.find((message) => message.id >= id),
        target = id ? this.#rows.get(found?.key ?? "") : this.#rows.get("new");
      if (id && found?.id !== id) toast(t("This message was deleted, or you cannot read it."));
      if (target && (id || unread)) this.#scrollTo(target.element, id ? this.#scroller.clientHeight / 3 : 48);
      else if (id || unread) this.#scrollToBottom();
      for (const { element } of this.#rows.values())
        element.classList.toggle("highlighted", found?.id === id && element === target?.element);
    });
  }

  jumpToLatest() {
    this.#paused = false;
    if (this.#jump === document.activeElement) this.#scroller.focus();
    return this.#load(async () => {
      if (this.#hasNewer || !this.#ready) await this.#loadAround(Infinity);
      await this.#state.waitForAttachments(this.#messages);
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
    for (const [id, original] of this.#originals) if (gap || original === undefined) this.#originals.delete(id);
    const isCurrent = () => this.#ready && !this.#error && this.#gaps === this.#gapsAtLoad;
    if (this.#reloadIsQueued || isCurrent()) return;
    this.#reloadIsQueued = true;
    this.#load(async () => {
      const gaps = this.#gaps;
      this.#reloadIsQueued = false;
      if (isCurrent()) return;
      if (!this.#ready || this.#messages.length === 0) return void this.open(this.#target);
      const { messages, more } = await this.#state.page(this.#room, "after", this.#messages[0].order - 1, WINDOW);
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
      .then(() => this.#state.waitForAttachments(this.#messages))
      .then(
        () => "",
        (why) => why.message,
      )
      .then((error) => {
        this.#loading--;
        this.#error = error;
        this.#draw();
        this.#scrolled();
      }));
  }

  // Replaces the window with the messages on both sides of a position.
  /** @param {number} order */
  async #loadAround(order) {
    const state = this.#state,
      room = this.#room,
      gaps = this.#gaps;
    const [older, newer] = await Promise.all([
      state.page(room, "before", order + 1, PAGE),
      order === Infinity ? { messages: [], more: false } : state.page(room, "after", order, PAGE),
    ]);
    const messages = merge(older.messages, newer.messages),
      last = messages.at(-1)?.order ?? 0;
    // Messages may have arrived while the slower of the two requests was under way.
    const more = newer.more || !room.continues(last);
    this.#messages = more
      ? messages
      : merge(
          messages,
          room.recent.filter((message) => message.order > last),
        );
    [this.#hasOlder, this.#hasNewer, this.#ready, this.#gapsAtLoad] = [older.more, more, true, gaps];
    this.#trim("older");
  }

  /** @param {"older" | "newer"} end */
  #extend(end) {
    this.#load(async () => {
      const older = end === "older",
        edge = this.#messages.at(older ? 0 : -1)?.order ?? (older ? Infinity : 0);
      const { messages, more } = await this.#state.page(this.#room, older ? "before" : "after", edge, PAGE);
      this.#messages = merge(messages, this.#messages);
      if (older) this.#hasOlder = more;
      else this.#hasNewer = more;
      this.#trim(older ? "newer" : "older");
    });
  }

  // Drops the messages beyond the window's size from one end.
  /** @param {"older" | "newer"} end */
  #trim(end) {
    if (this.#messages.length <= WINDOW) return;
    this.#messages = end === "older" ? this.#messages.slice(-WINDOW) : this.#messages.slice(0, WINDOW);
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
    this.#trim(this.#following ? "older" : "newer");
  }

  /** @param {ChatMessage} edit */
  edit(edit) {
    this.#messages = this.#messages.map((message) => (message.key === edit.key ? { ...edit, at: message.at } : message));
    if (this.#originals.has(edit.id)) this.#originals.set(edit.id, edit);
  }

  /** @param {string} key */
  delete(key) {
    this.receipt.delete(key);
    // The text for screen readers may be that of the deleted message.
    this.#announcer.textContent = "";
    this.#unannounced = this.#unannounced.filter((message) => message.key !== key);
    for (const message of [...this.#messages, ...this.#originals.values()])
      if (message?.key === key) this.#originals.set(message.id, null);
    this.#messages = this.#messages.filter((message) => message.key !== key);
  }

  pause() {
    [this.#paused, this.#following] = [true, false];
    this.#changed();
  }

  // Shows only the loaded messages that contain a text.
  /** @param {string} text */
  filter(text) {
    this.#filter = fold(text.trim());
    this.#changed();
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
    if (this.joins === undefined && this.#room.info?.user_room && this.#state.features.has("moderation")) {
      this.joins = null;
      import("./chat_joins.js")
        .then(({ Joins }) => (this.joins = new Joins(this.#state.herald, this.#room, this.#changed)))
        .then(this.#changed, () => {});
    }
    if (this.element.offsetParent === null || this.#state.waitForAttachments(this.#messages)) return;
    this.#draw();
    this.#scrolled();
    const news = this.#unannounced.splice(0),
      { people } = this.#state;
    if (news.length === 0) return;
    this.#announcer.textContent =
      news.length > ANNOUNCED_MAX
        ? t("Several new messages")
        : news.map((message) => `${people.authorOf(message).name || message.login}: ${message.text.slice(0, 300)}`).join("\n");
  }

  #draw() {
    const scroller = this.#scroller,
      { top } = scroller.getBoundingClientRect();
    // Several anchors are noted, because the first one may be deleted.
    const anchors = this.#following
      ? []
      : this.#visibleRows(top, Infinity)
          .slice(0, 5)
          .map((row) => ({ key: row.dataset.key ?? "", bottom: row.getBoundingClientRect().bottom }));
    const focused = /** @type {HTMLElement | null} */ (this.#list.querySelector(".message:focus-within"));
    this.#drawEdges();
    this.#drawRows();
    if (focused && !focused.contains(document.activeElement))
      (this.#rows.get(focused.dataset.key ?? "")?.element ?? scroller).focus({ preventScroll: true });
    else if (focused) this.#exposeControls(focused);

    const anchor = anchors.find(({ key }) => this.#rows.has(key));
    const shift = anchor ? (this.#rows.get(anchor.key)?.element.getBoundingClientRect().bottom ?? 0) - anchor.bottom : 0;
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
    this.#scrollTo(/** @type {HTMLElement} */ (this.#rows.get("new")?.element), 48);
  }

  // Returns whether a message starts above the view.
  /** @param {ChatMessage} message */
  #isAbove({ key }) {
    return (this.#rows.get(key)?.element.getBoundingClientRect().top ?? Infinity) < this.#scroller.getBoundingClientRect().top;
  }

  #drawEdges() {
    const room = this.#room,
      empty = this.#messages.length === 0 && !this.#hasOlder;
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
    const context = this.#context,
      { people } = this.#state,
      { info } = this.#room;
    const previous = this.#rows,
      rows = new Map();
    /** @param {string} key @param {unknown[]} inputs @param {() => HTMLElement} create */
    const put = (key, inputs, create) => {
      const old = previous.get(key);
      rows.set(key, old && inputs.every((input, index) => input === old.inputs[index]) ? old : { element: create(), inputs });
    };
    /** @type {ChatMessage | undefined} */
    let before;
    const putJoins = this.#ready ? this.joins?.start(this.#hasOlder ? this.#messages[0]?.at : 0, put) : null;
    for (const [message, ...earlier] of this.#groups()) {
      const date = new Date(message.at).toDateString(),
        newDay = !before || new Date(before.at).toDateString() !== date;
      const isFirstNew = !rows.has("new") && message.id > this.#newAfter && !this.#state.isOwn(message);
      putJoins?.(Date.parse(date));
      if (newDay) put(`day ${message.key}`, [new Date().getDate()], () => separator(dayLabel(message.at), "day"));
      const followsJoin = putJoins?.(message.at);
      if (isFirstNew) put("new", [message.key], () => separator(t("New messages"), "new"));
      const first =
        followsJoin ||
        !before ||
        newDay ||
        isFirstNew ||
        !sameSender(before, message) ||
        people.authorOf(before).uuid !== people.authorOf(message).uuid ||
        message.at - before.at > RUN_MS ||
        repliedId(message) > 0;
      const user = people.authorOf(message),
        original = this.#original(repliedId(message));
      const names = original || /[@＠]/.test(message.text) ? people.version : 0;
      const fileCount = this.#state.marks.files(message.id).length;
      put(
        message.key,
        [
          message,
          first,
          original,
          earlier.length,
          user.login,
          user.name,
          user.bot,
          user.avatar,
          this.#room.showsUsernames || people.hasNamesake(user),
          names,
          info?.can_post,
          info?.moderator,
          mayReact(this.#state, this.#room, message),
          this.#state.marks.isPinned(message.id),
          fileCount,
          fileCount && this.#state.attachments,
        ],
        () => {
          const row = messageRow(message, context, { first, original, earlier });
          for (const control of row.querySelectorAll(CONTROLS)) control.setAttribute("tabindex", "-1");
          if (previous.get(message.key)?.element.classList.contains("highlighted")) row.classList.add("highlighted");
          return this.#state.attachments?.keepPlayers(row, previous.get(message.key)?.element) ?? row;
        },
      );
      drawReactions(rows.get(message.key).element, message, context);
      before = message;
    }
    if (this.#filter && !before) put("none", [], () => separator(t("No recent message matches your search."), "day"));
    const endsWithJoin = !this.#hasNewer && putJoins?.(Infinity);
    let continues = !endsWithJoin && before !== undefined && this.#state.isOwn(before) && Date.now() - before.at < RUN_MS;
    for (const pending of this.#hasNewer ? [] : this.#state.outbox.of(this.#room.key)) {
      const first = !continues;
      put(pending.activity.id, [pending, pending.error, pending.state === "sent", first, this.#state.attachments], () =>
        pendingRow(pending, context, first),
      );
      continues = true;
    }
    this.#rows = rows;
    this.#lastDrawn = Math.max(0, ...this.#messages.map(({ id }) => id));
    arrange(
      this.#list,
      Array.from(rows.values(), ({ element }) => element),
    );
  }

  // Returns the messages of each row, newest first. Consecutive activities of one type from one sender, such as the readings of a
  // sensor, share a row in the public stream.
  #groups() {
    /** @type {ChatMessage[][]} */
    const groups = [];
    for (const message of this.#messages) {
      const { login, actor, kind, text } = message,
        last = groups.at(-1);
      if (
        this.#filter &&
        !fold(`${login} ${this.#state.people.authorOf(message).name} ${actor} ${kind} ${text}`).includes(this.#filter)
      )
        continue;
      if (last && kind && this.#room.isPublic && last[0].kind === kind && sameSender(last[0], message)) last.unshift(message);
      else groups.push([message]);
    }
    return groups;
  }

  // Returns a quoted message, and starts to load it if necessary. A reply holds no copy, so a deleted text disappears from quotes too.
  /** @param {number} id */
  #original(id) {
    if (!id) return undefined;
    if (this.#room.isPublic) return null;
    // The window's messages are not remembered, because a reload of the window drops the purged ones.
    const loaded = this.#messages.find((message) => message.id === id);
    if (loaded) return loaded;
    if (!this.#originals.has(id)) {
      this.#originals.set(id, undefined);
      this.#state
        .page(this.#room, "after", id - 1, 1)
        .then(
          ({ messages: [found] }) => (found?.id === id ? found : null),
          // The next recovery asks again if there was no response.
          (why) => (why.status < 500 ? null : undefined),
        )
        .then((found) => this.#originals.set(id, found))
        .then(this.#changed);
    }
    return this.#originals.get(id);
  }

  // --- scrolling ---

  // Returns the message rows that reach below `top` and start above `bottom`.
  /** @param {number} top @param {number} bottom */
  #visibleRows(top, bottom) {
    return /** @type {HTMLElement[]} */ ([...this.#list.querySelectorAll("[data-key]")]).filter((row) => {
      const box = row.getBoundingClientRect();
      return box.bottom > top && box.top < bottom;
    });
  }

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
    this.#following = following;
    if (following) this.receipt.track();
    this.receipt.render(following ? [] : this.#state.outbox.of(room.key));
    if (!this.#loading && !this.#error && !this.#filter) {
      if (this.#hasOlder && scrollTop < LOAD_MARGIN) this.#extend("older");
      else if (this.#hasNewer && !this.#paused && below < LOAD_MARGIN) this.#extend("newer");
    }
    const unseen = this.#firstUnseen(),
      skipped = room.unread > 0 && (!this.#reachesMarker() || (unseen !== undefined && this.#isAbove(unseen)));
    this.#unreadAbove.hidden = !skipped;
    if (isWatched(this.element)) this.#glance();
    const count = room.isPublic || !room.info?.history ? this.#arrived : skipped ? 0 : room.unread;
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
      if (room.hasActivity) this.#changed();
      [this.#arrived, room.hasActivity] = [0, false];
      if (last > this.#lastGlanced) setTimeout(() => (this.#passed = Math.max(this.#passed, last)), GLANCE_MS);
      this.#lastGlanced = last;
    }
    // A busy browser can lay the list out several times before it paints it, and only the painted rows count.
    cancelAnimationFrame(this.#frame);
    this.#frame = requestAnimationFrame(() => this.#ready && isWatched(this.element) && this.#markRead());
  }

  // Notes which messages are on the screen, and moves the read marker up to the first message that has never been there.
  #markRead() {
    const room = this.#room,
      { top: edge, bottom } = this.#scroller.getBoundingClientRect(),
      top = Math.max(edge, this.#unreadAbove.getBoundingClientRect().bottom);
    const legible = this.#visibleRows(top, bottom).filter((row) => {
      const text = (row.querySelector(".message-body:has(.files), .message-text") ?? row).getBoundingClientRect();
      return Math.min(text.bottom, bottom) - Math.max(text.top, top) >= Math.min(text.height - 1, LEGIBLE_HEIGHT);
    });
    const keys = new Set(legible.map((row) => row.dataset.key));
    for (const message of this.#messages) if (keys.has(message.key)) this.#state.see(room, message);
    if (this.#mayHaveHoles || !this.#reachesMarker()) return;
    const end = this.#firstUnseen()?.id ?? Infinity;
    this.#state.markRead(room, Math.max(0, ...this.#messages.map(({ id }) => (id < end ? id : 0))));
  }

  // --- keyboard ---

  // The list is one tab stop. The arrow keys move between messages, and Tab then reaches the controls of the focused message.
  /** @param {KeyboardEvent} event */
  #moveFocus(event) {
    const step = { ArrowUp: -1, ArrowDown: 1 }[event.key];
    if (event.key === "End") this.jumpToLatest();
    // Backspace is no shortcut, because users press it while they believe that they are typing.
    if (event.key === "Delete")
      /** @type {HTMLElement | null} */ (this.#list.querySelector(".message:focus [aria-keyshortcuts=Delete]"))?.click();
    if (!step || event.altKey) return;
    const rows = /** @type {HTMLElement[]} */ ([...this.#list.querySelectorAll("[data-key]")]),
      { top, bottom } = this.#scroller.getBoundingClientRect();
    const current = rows.findIndex((row) => row.contains(document.activeElement));
    const next = current < 0 ? this.#visibleRows(top, bottom).at(-1) : rows[current + step];
    if (!next) return;
    event.preventDefault();
    next.focus({ preventScroll: true });
    next.scrollIntoView({ block: "nearest" });
  }

  /** @param {Element | null} row */
  #exposeControls(row) {
    for (const control of this.#list.querySelectorAll("[data-key] [tabindex='0']:not(pre)"))
      control.setAttribute("tabindex", "-1");
    for (const control of row?.querySelectorAll(CONTROLS) ?? []) control.setAttribute("tabindex", "0");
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

/**
 * Makes `elements` the children of `parent`. Elements that are already in place are not touched, so they keep the focus and the
 * text selection.
 * @param {Element} parent @param {Element[]} elements
 */
export function arrange(parent, elements) {
  const wanted = new Set(elements);
  for (const child of [...parent.children]) if (!wanted.has(child)) child.remove();
  let next = parent.firstElementChild;
  for (const element of elements) {
    if (element === next) next = next.nextElementSibling;
    else parent.insertBefore(element, next);
  }
}

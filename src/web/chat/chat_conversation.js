// The messages and the composer of the open room. A thread takes their place while it is open. The room's timeline then stays
// current outside the document, so that it keeps its position, and knows how far the read marker may move.
import { Composer, hasTouchKeyboard } from "./chat_composer.js";
import { NO_ROOM, threadKey } from "./chat_room.js";
import { hasThreads } from "./chat_threads.js";
import { Timeline } from "./chat_timeline.js";
import { fill, icon, make } from "../dom.js";
import { t } from "../language.js";

/**
 * @typedef {object} ConversationHost
 * @property {HTMLElement} body
 * @property {HTMLElement | null} notice It replaces the messages of a room that is unavailable.
 * @property {AppPage} page
 * @property {Members} members
 * @property {ChatActions} actions
 * @property {() => void} changed
 */

export class Conversation {
  // The ID of the open thread's root, and of the message that the address names. Either can be 0.
  thread = 0;
  linked = 0;
  /** @type {Composer | null} */
  composer = null;
  #isLeaving = false;
  #back = make("button", { className: "bare thread-back", onclick: () => this.leaveThread() }, icon("down"), t("Back"));
  /** @type {Set<number>} The threads that the user has opened. */
  #visited = new Set();
  #state;
  #host;

  /** @param {ChatState} state @param {Room} room @param {ConversationHost} host */
  constructor(state, room, host) {
    this.#state = state;
    this.#host = host;
    this.room = room;
    this.available = !host.notice;
    this.members = host.members;
    this.roomTimeline = this.#createTimeline();
    // The timeline on the screen.
    this.timeline = this.roomTimeline;
    this.#draw();
  }

  get key() {
    return threadKey(this.room.key, this.thread);
  }

  get timelines() {
    return new Set([this.roomTimeline, this.timeline]);
  }

  close() {
    for (const timeline of this.timelines) timeline.close();
    this.members.close();
  }

  /** @returns {Timeline} */
  #createTimeline() {
    return new Timeline(this.#state, this.room, this.thread, {
      ...this.#host,
      seen: () => this.roomTimeline.advanceMarker(),
      redirect: (thread, id) => {
        this.#replaceAddress(thread, id);
        this.show(thread, id);
        // A list of search results keeps the focus.
        if (document.activeElement === document.body) this.focus();
      },
    });
  }

  /** @param {number} thread @param {number} id */
  #replaceAddress(thread, id) {
    // The user may have gone to another page while a link was looked up.
    if (location.hash.startsWith("#stream")) history.replaceState(null, "", this.room.address(thread, id));
  }

  // Shows a thread or the room, at a message or else at the first unread message. Returns whether it has restored the focus.
  show(requested = this.thread, id = this.linked) {
    const { room, roomTimeline } = this,
      thread = hasThreads(this.#state, room) ? requested || (this.timeline.find(id)?.thread ?? 0) : 0,
      returns = this.thread > 0 && !thread;
    [this.linked, this.#isLeaving] = [id, false];
    if (thread !== requested) this.#replaceAddress(thread, id);
    if (thread !== this.thread) {
      if (this.thread) this.timeline.close();
      else roomTimeline.suspend();
      this.thread = thread;
      this.timeline = thread ? this.#createTimeline() : roomTimeline;
      this.#draw();
    }
    const hasPosition = returns && roomTimeline.resume();
    if (!this.available || room.loading) return false;
    if (hasPosition && !id) return roomTimeline.element.contains(document.activeElement);
    this.timeline.open(id, thread && !this.#visited.has(thread) ? roomTimeline.firstNewReply(thread) : undefined);
    this.#visited.add(thread);
    if (thread && !roomTimeline.isReady) roomTimeline.open();
    return false;
  }

  // Opens a thread with a new entry in the browser's history. The room's entry loses its message, so that Back keeps the position.
  /** @param {number} thread @param {number} id */
  enterThread(thread, id) {
    history.replaceState(null, "", this.room.href);
    history.pushState({ followsRoom: true }, "", this.room.address(thread, id));
    this.show(thread, id);
    this.focus();
  }

  leaveThread() {
    if (this.#isLeaving) return;
    this.#isLeaving = true;
    if (history.state?.followsRoom) history.back();
    else location.hash = this.room.href;
  }

  // The back button keeps the focus if the user cannot post, or if a keyboard would cover the thread.
  focus() {
    if (this.thread) this.#back.focus();
    if (!hasTouchKeyboard()) this.composer?.focus();
  }

  /** @param {ChatMessage} message @param {boolean} isNews */
  add(message, isNews) {
    const isInThread = this.thread > 0 && message.thread === this.thread;
    if (isNews) this.members.noticeAuthor(message.author);
    if (isInThread) this.timeline.add(message, isNews);
    this.roomTimeline.add(message, isNews && !isInThread);
  }

  #draw() {
    const { body, notice, page, members, changed } = this.#host,
      { room, timeline, key } = this,
      { me } = page.herald;
    // The timeline shows its refused messages itself, and their notices would cover their buttons.
    for (const toast of document.querySelectorAll(`#toasts [data-room^="${CSS.escape(key)}"]`)) toast.remove();
    if (me && room.key !== NO_ROOM)
      this.composer = new Composer(this.#state, room, {
        key,
        maxBytes: page.about.max_message,
        members,
        lastOwn: () => timeline.lastOwn,
        sent: () => timeline.posted(),
      });
    fill(
      body,
      this.thread > 0 && make("div", "thread-bar", this.#back, make("h2", {}, t("Thread")), timeline.subject),
      notice ?? timeline.element,
      timeline.receipt.element,
      this.composer?.element,
      !me &&
        make(
          "div",
          "composer row",
          make("p", "grow soft", t("You are reading as a guest.")),
          make("button", { className: "main", onclick: page.signIn }, t("Sign in")),
        ),
    );
    this.composer?.render();
    changed();
  }
}

// The rows of a timeline: messages, separators and unsent messages. Unchanged rows are reused.
import { draftsIn } from "./chat_drafts.js";
import { dayLabel, deletedRow, messageRow, offersThreads, pendingRow, quotedId, separator, shortTime } from "./chat_message.js";
import { Originals } from "./chat_originals.js";
import { fold } from "./chat_people.js";
import { drawReactions, mayReact } from "./chat_reactions.js";
import { threadKey, threadOf } from "./chat_room.js";
import { namedRooms } from "./chat_room_links.js";
import { draftLine, hasThreads, repliesButton, repliesLabel, threadLink } from "./chat_threads.js";
import { make } from "../dom.js";
import { t } from "../language.js";

// Consecutive messages from one user within this time share a heading.
const RUN_MS = 5 * 60_000;
// The quick reactions are no tab stops, because the picker starts with the same emoji. "Copy link" stands in for the time.
const CONTROLS = "a:not(.message-time), button:not(.quick), video, audio";

/** @param {ChatMessage} a @param {ChatMessage} b */
const sameSender = (a, b) => a.login === b.login && a.actor === b.actor;

/** @param {ChatMessage} message */
const dateOf = ({ at }) => new Date(at).toDateString();

/** @typedef {Map<string, {element: HTMLElement, inputs: unknown[]}>} Drawn Each row, with the values that it was rendered from. */

export class Rows {
  // Only the messages that contain this text are shown.
  filter = "";
  /** @type {Drawn} */
  #rows = new Map();
  /** @type {Drawn} */
  #previous = new Map();
  /** @type {Map<number, ChatMessage>} The timeline's messages by ID. */
  #window = new Map();
  #context;
  #changed;
  element = make("ol");

  /** @param {import("./chat_message.js").MessageContext} context @param {() => void} changed */
  constructor(context, changed) {
    this.#context = context;
    this.#changed = changed;
    this.originals = new Originals((id) => context.state.pages.find(context.room, id), changed);
  }

  // Returns the element that shows a message, or the "New messages" line for the key "new".
  get(key = "") {
    return this.#rows.get(key)?.element;
  }

  // The unsent messages that belong to this timeline. A room also shows those of its closed threads, which could else go unnoticed.
  get pending() {
    const { state, room, thread } = this.#context;
    return state.outbox
      .within(threadKey(room.key, thread))
      .filter((one) => thread || threadOf(one.room) !== state.threads.open?.id);
  }

  // Returns a reply's root. The request is delayed, because a live reply arrives on every page at once.
  /** @param {number} id */
  #root(id) {
    return this.#window.has(id)
      ? this.#original(id)
      : this.originals.getLater(id, (load) => this.#context.state.delays.soon(`root ${id}`, load));
  }

  // Returns a quoted message or a root. The window's messages are not remembered, because a reload drops the purged ones.
  /** @param {number} id */
  #original(id) {
    if (!id) return undefined;
    return this.#context.room.isPublic || this.#window.get(id)?.isDeleted
      ? null
      : (this.#window.get(id) ?? this.originals.get(id));
  }

  // Returns the messages of each row. Consecutive activities of one type from one sender, such as the readings of a sensor, share
  // a row in the public stream, newest first.
  /** @param {ChatMessage[]} messages */
  #groups(messages) {
    const { state, room } = this.#context;
    /** @type {ChatMessage[][]} */
    const groups = [];
    for (const message of messages) {
      const { id, login, actor, kind } = message,
        text = (room.showsJson && message.json) || message.text;
      if (message.isDeleted && state.replies.of(id) === 0) continue;
      if (this.filter && !fold(`${login} ${state.people.authorOf(message).name} ${actor} ${kind} ${text}`).includes(this.filter))
        continue;
      const members = groups.at(-1) ?? [],
        [head] = members;
      if (kind && room.isPublic && !room.showsJson && head?.kind === kind && sameSender(head, message)) members.unshift(message);
      else groups.push([message]);
    }
    return groups;
  }

  /** @param {string} key @param {unknown[]} inputs @param {() => HTMLElement} create */
  #put = (key, inputs, create) => {
    const old = this.#previous.get(key),
      isCurrent = old && inputs.every((input, index) => input === old.inputs[index]),
      // Replacing a row would remove its open menu, so that waits until the menu closes.
      menu = !isCurrent && old?.element.querySelector(":popover-open"),
      row = old && (isCurrent || menu) ? old : { element: create(), inputs };
    if (menu) menu.addEventListener("toggle", this.#changed, { once: true });
    this.#rows.set(key, row);
    return row.element;
  };

  /**
   * @param {ChatMessage[]} messages @param {{hasOlder: boolean, hasNewer: boolean, newAfter: number, marked: number}} layout
   * @param {import("./chat_joins.js").Joins | null} [joins]
   */
  draw(messages, { hasOlder, hasNewer, newAfter, marked }, joins) {
    const { state, room, thread } = this.#context,
      { people } = state,
      put = this.#put,
      drafts = draftsIn(state, room);
    [this.#previous, this.#rows] = [this.#rows, new Map()];
    this.#window = new Map(messages.map((message) => [message.id, message]));
    /** @type {ChatMessage | undefined} The previous message, if the next one can continue its run. */
    let before;
    let date = "";
    const putJoins = joins?.start(hasOlder ? messages[0]?.at : 0, put);
    for (const [message, ...earlier] of this.#groups(messages)) {
      const newDay = date !== dateOf(message),
        isNew = (message.id > newAfter && !state.isOwn(message)) || (marked > 0 && message.id === marked),
        isFirstNew = isNew && !message.isDeleted && !this.#rows.has("new"),
        day = newDay && !thread && dayLabel(message.at),
        dayKey = `day ${message.key}`;
      date = dateOf(message);
      putJoins?.(Date.parse(date));
      if (day) put(dayKey, [day], () => separator(day, "day"));
      const followsJoin = putJoins?.(message.at);
      if (isFirstNew) {
        // Two adjacent separators become one.
        const hasDay = !followsJoin && this.#rows.delete(dayKey),
          label = (hasDay ? `${day} · ` : "") + t("New messages");
        put("new", [message.key, label], () => separator(label, hasDay ? "day new" : "new"));
      }
      const first =
        followsJoin ||
        !before ||
        newDay ||
        isFirstNew ||
        before.thread !== message.thread ||
        !sameSender(before, message) ||
        people.authorOf(before).uuid !== people.authorOf(message).uuid ||
        message.at - before.at > RUN_MS ||
        quotedId(message) > 0;
      this.#putMessage(
        message,
        first,
        earlier,
        message.id > 0 && message.id !== state.threads.open?.id && drafts.includes(message.id),
      );
      before = message;
    }
    if (this.filter && !date) put("none", [], () => separator(t("No recent message matches your search."), "day"));
    if (!hasNewer)
      this.#putPending(
        !putJoins?.(Infinity) && before?.thread === thread && state.isOwn(before) && Date.now() - before.at < RUN_MS,
      );
    for (const id of hasNewer || !offersThreads(this.#context) ? [] : drafts)
      if (id && id !== state.threads.open?.id && !this.get(`log.rooms/${id}`))
        put(`draft ${id}`, [], () => draftLine(id, this.#context));
    this.#previous.clear();
    arrange(
      this.element,
      Array.from(this.#rows.values(), ({ element }) => element),
    );
  }

  // Returns what the button below a root shows.
  /** @param {number} id @param {number} count @param {boolean} hasDraft */
  #describeReplies(id, count, hasDraft) {
    const { state, room } = this.#context,
      { replies, people, threads, mentions } = state,
      unread = threads.find(id)?.badge ?? 0;
    return {
      count,
      hasDraft,
      unread,
      hasMention: unread > 0 && mentions.inReplies(room).some(({ thread }) => thread === id),
      users: count
        ? replies
            .authors(id)
            .map((reply) => people.authorOf(reply))
            .filter(({ login }) => login)
        : [],
      latest: count ? shortTime(replies.latestAt(id)) : "",
    };
  }

  /** @param {ChatMessage} message @param {boolean} first @param {ChatMessage[]} earlier @param {boolean} hasDraft */
  #putMessage(message, first, earlier, hasDraft) {
    const context = this.#context,
      { state, room, thread } = context,
      { people, marks } = state,
      { id, key } = message,
      linksThreads = !thread && hasThreads(room);
    const user = people.authorOf(message),
      original = this.#original(quotedId(message)),
      root = linksThreads && message.thread ? this.#root(message.thread) : undefined,
      fileCount = marks.files(id).length,
      recount = () => state.persist(() => state.pages.recount(room, id)).then(this.#changed),
      count = state.replies.of(id, () => state.delays.soon(`replies ${id}`, recount)),
      replies = linksThreads && (count || hasDraft) && this.#describeReplies(id, count, hasDraft);
    const inputs = [
      message,
      first,
      original,
      root,
      replies && JSON.stringify(replies),
      thread && new Date().getDate(),
      offersThreads(context),
      earlier.length,
      user.login,
      user.name,
      user.bot,
      user.guest,
      user.avatar,
      room.showsUsernames || people.hasNamesake(user),
      original || root || /[@＠]/.test(message.text) ? people.version : 0,
      namedRooms(message.caption, state)
        .map(({ key, title }) => key + title)
        .join(),
      room.info?.can_post,
      room.info?.moderator,
      mayReact(room, message),
      marks.isPinned(id),
      state.saved.has(id),
      fileCount,
      fileCount && state.attachments,
    ];
    const element = this.#put(key, inputs, () => {
      const row = message.isDeleted ? deletedRow(message) : messageRow(message, context, { first, original, earlier }),
        body = row.querySelector(".message-body"),
        old = this.#previous.get(key)?.element;
      if (linksThreads && message.thread && first) body?.prepend(threadLink(message, root, context));
      if (replies) body?.append(repliesButton(message, replies, context));
      for (const control of row.querySelectorAll(CONTROLS)) control.setAttribute("tabindex", "-1");
      if (old?.classList.contains("highlighted")) row.classList.add("highlighted");
      return state.attachments?.keepPlayers(row, old) ?? row;
    });
    element.classList.toggle("selected", !thread && id === state.threads.open?.id);
    if (!message.isDeleted) drawReactions(element, message, context);
    if (thread && id === thread)
      this.#put("replies", [count], () => separator(count ? repliesLabel(count) : t("No replies yet"), "thread-start"));
  }

  /** @param {boolean} continues Whether the first unsent message continues a run. */
  #putPending(continues) {
    const context = this.#context;
    for (const pending of this.pending) {
      const thread = context.thread ? 0 : threadOf(pending.room),
        root = this.#original(thread),
        first = !continues || thread > 0;
      this.#put(
        pending.activity.id,
        [
          pending,
          pending.error,
          pending.state === "sent",
          context.state.outbox.isHeldUp(pending),
          first,
          root,
          context.state.attachments,
        ],
        () => {
          const row = pendingRow(pending, context, first);
          if (thread) row.querySelector(".message-body")?.prepend(threadLink({ thread }, root, context));
          return row;
        },
      );
      continues = !thread;
    }
  }

  // Returns the message rows that reach below `top` and start above `bottom`.
  /** @param {number} top @param {number} bottom */
  visible(top, bottom) {
    return /** @type {HTMLElement[]} */ ([...this.element.querySelectorAll("[data-key]")]).filter((row) => {
      const box = row.getBoundingClientRect();
      return box.bottom > top && box.top < bottom;
    });
  }

  /** @param {Element | null} row */
  exposeControls(row) {
    for (const control of this.element.querySelectorAll("[data-key] [tabindex='0']:not(pre, .table)"))
      control.setAttribute("tabindex", "-1");
    for (const control of row?.querySelectorAll(CONTROLS) ?? []) control.setAttribute("tabindex", "0");
  }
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

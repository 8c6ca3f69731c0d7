// The rows of a timeline: messages, separators, lines for new replies, and unsent messages. Unchanged rows are reused.
//
// A room shows a reply in one of three ways:
//
//   in full     if its root is unavailable, or if it is above `fold` and addresses the user: it is a direct message, mentions the
//               user, or closely follows such a mention
//   in a line   if it is above `fold`, together with its thread's nearby replies since the last full message
//   not at all  otherwise. The button below its root leads to it.
import { dayLabel, messageRow, offersThreads, pendingRow, quotedId, separator } from "./chat_message.js";
import { Originals } from "./chat_originals.js";
import { fold } from "./chat_people.js";
import { drawReactions, mayReact } from "./chat_reactions.js";
import { REPLIES_MAX } from "./chat_reply_counts.js";
import { threadKey, threadOf } from "./chat_room.js";
import { draftLine, draftsIn, hasThreads, repliesButton, repliesLabel, summary, threadLine, threadLink } from "./chat_threads.js";
import { fill, make } from "../dom.js";
import { t } from "../language.js";

// Consecutive messages from one user within this time share a heading.
const RUN_MS = 5 * 60_000;
// A reply can join one of this many latest lines, so that simultaneous discussions do not get a line for each reply. An earlier
// line may have left the screen, where the reply would stay unread.
const OPEN_LINES = 4;
// This many replies after a mention appear in full too, because they may correct it.
const REPLIES_AFTER_MENTION = 10;
// The quick reactions are no tab stops, because the picker starts with the same emoji. "Copy link" stands in for the time.
const CONTROLS = "a:not(.message-time), button:not(.quick), video, audio";

/** @param {ChatMessage} a @param {ChatMessage} b */
const sameSender = (a, b) => a.login === b.login && a.actor === b.actor;

/** @param {ChatMessage} message */
const dateOf = ({ at }) => new Date(at).toDateString();

/** @typedef {{members: ChatMessage[], isLine: boolean}} Group The messages of one row. */

// Returns the replies of the line that a further reply joins, if there is one.
/** @param {ChatMessage} reply @param {Group[]} groups */
function lineFor(reply, groups) {
  const line = groups
    .slice(-OPEN_LINES)
    .reverse()
    .find(({ members, isLine }) => !isLine || members[0].thread === reply.thread);
  return line?.isLine && line.members.length < REPLIES_MAX && dateOf(line.members[0]) === dateOf(reply) ? line.members : null;
}

/** @typedef {Map<string, {element: HTMLElement, inputs: unknown[]}>} Drawn Each row, with the values that it was rendered from. */

export class Rows {
  /** @type {number | undefined} The read marker at which the room was opened. */
  fold;
  // Only the messages that contain this text are shown.
  filter = "";
  /** @type {Drawn} */
  #rows = new Map();
  /** @type {Drawn} */
  #previous = new Map();
  /** @type {Map<string, HTMLElement>} The line of each reply that has one, by the reply's key. */
  #lines = new Map();
  /** @type {Map<number, ChatMessage>} The timeline's messages by ID. */
  #window = new Map();
  #context;
  #changed;
  element = make("ol");
  // The start of a thread's root, which stays visible above a long thread.
  subject = make("span", "soft small cut-short");

  /** @param {import("./chat_message.js").MessageContext} context @param {() => void} changed */
  constructor(context, changed) {
    this.#context = context;
    this.#changed = changed;
    this.originals = new Originals((id) => context.state.pages.find(context.room, id), changed);
  }

  // Returns the element that shows a message, or the "New messages" line for the key "new".
  get(key = "") {
    return this.#lines.get(key) ?? this.#rows.get(key)?.element;
  }

  // Returns whether seeing a message's row reads the message. If a line's root turns out to be deleted, the line becomes full
  // messages. Until the root is known, the line therefore reads only the reply that it quotes.
  /** @param {ChatMessage} message */
  isReadWithRow({ key, id, thread }) {
    const ids = this.#lines.get(key)?.dataset.ids;
    return !ids || Boolean(this.#root(thread)) || ids.endsWith(`${id}`);
  }

  // The unsent messages that belong to this timeline.
  get pending() {
    const { state, room, thread } = this.#context;
    return state.outbox.within(threadKey(room.key, thread));
  }

  get #foldsReplies() {
    const { state, room, thread } = this.#context;
    return !thread && hasThreads(state, room);
  }

  // Resolves once the messages can be drawn. Until its root is known, a reply might be read as a line instead of in full.
  /** @param {ChatMessage[]} messages */
  async prepare(messages) {
    const ids = new Set(messages.map(({ id }) => id)),
      waits = [this.#context.state.waitForAttachments(messages)];
    for (const { thread } of this.#foldsReplies ? messages : [])
      if (thread && !ids.has(thread)) waits.push(this.originals.load(thread));
    await Promise.all(waits);
  }

  // Returns a reply's root. If prepare() has not requested it, the reply has arrived live, and so on every page at once.
  /** @param {number} id */
  #root(id) {
    return this.#window.get(id) ?? this.originals.getLater(id, (load) => this.#context.state.soon(`root ${id}`, load));
  }

  // Returns a quoted message or a root. The window's messages are not remembered, because a reload drops the purged ones.
  /** @param {number} id */
  #original(id) {
    if (!id) return undefined;
    return this.#context.room.isPublic ? null : (this.#window.get(id) ?? this.originals.get(id));
  }

  // Returns the messages of each row. Consecutive activities of one type from one sender, such as the readings of a sensor, share
  // a row in the public stream, newest first.
  /** @param {ChatMessage[]} messages */
  #groups(messages) {
    const { state, room } = this.#context;
    /** @type {Group[]} */
    const groups = [];
    /** @type {Map<number, number>} For each thread, the number of replies since the latest mention of the user. */
    const sinceMention = new Map();
    this.#window = new Map(messages.map((message) => [message.id, message]));
    for (const message of messages) {
      const { id, thread, login, actor, kind, text } = message,
        isFolded = thread > 0 && this.#foldsReplies && this.#root(thread) !== null;
      if (isFolded && id <= (this.fold ?? 0)) continue;
      if (this.filter && !fold(`${login} ${state.people.authorOf(message).name} ${actor} ${kind} ${text}`).includes(this.filter))
        continue;
      const distance = isFolded && state.mentionsMe(message) ? 0 : (sinceMention.get(thread) ?? Infinity) + 1;
      sinceMention.set(thread, distance);
      const isLine = isFolded && !room.isDirect && distance > REPLIES_AFTER_MENTION,
        members = groups.at(-1)?.members ?? [],
        line = isLine && lineFor(message, groups),
        [head] = members;
      if (line) line.push(message);
      else if (kind && room.isPublic && head?.kind === kind && sameSender(head, message)) members.unshift(message);
      else groups.push({ members: [message], isLine });
    }
    return groups;
  }

  // Returns how many of the messages count towards the size of a window. A window of replies might otherwise not fill the screen.
  /** @param {ChatMessage[]} messages */
  weigh(messages) {
    return messages.some(({ thread }) => thread) ? this.#groups(messages).length : messages.length;
  }

  /** @param {string} key @param {unknown[]} inputs @param {() => HTMLElement} create */
  #put = (key, inputs, create) => {
    const old = this.#previous.get(key),
      row = old && inputs.every((input, index) => input === old.inputs[index]) ? old : { element: create(), inputs };
    this.#rows.set(key, row);
    return row.element;
  };

  /**
   * @param {ChatMessage[]} messages @param {{hasOlder: boolean, hasNewer: boolean, newAfter: number}} layout
   * @param {import("./chat_joins.js").Joins | null} [joins]
   */
  draw(messages, { hasOlder, hasNewer, newAfter }, joins) {
    const { state, room, thread } = this.#context,
      { people } = state,
      put = this.#put,
      drafts = draftsIn(state, room);
    [this.#previous, this.#rows, this.#lines] = [this.#rows, new Map(), new Map()];
    /** @type {ChatMessage | undefined} The previous message, if the next one can continue its run. */
    let before;
    let date = "";
    const putJoins = joins?.start(hasOlder ? messages[0]?.at : 0, put);
    for (const { members, isLine } of this.#groups(messages)) {
      const [message, ...earlier] = members,
        newDay = date !== dateOf(message),
        firstNew = members.find((one) => one.id > newAfter && !state.isOwn(one)),
        isFirstNew = firstNew && !this.#rows.has("new");
      date = dateOf(message);
      putJoins?.(Date.parse(date));
      if (newDay) put(`day ${message.key}`, [new Date().getDate()], () => separator(dayLabel(message.at), "day"));
      const followsJoin = putJoins?.(message.at);
      if (isFirstNew) put("new", [message.key], () => separator(t("New messages"), "new"));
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
      if (isLine) this.#putLine(members, firstNew ?? message);
      else this.#putMessage(message, first, earlier, message.id > 0 && drafts.includes(message.id));
      before = isLine ? undefined : message;
    }
    if (this.filter && !date) put("none", [], () => separator(t("No recent message matches your search."), "day"));
    if (!hasNewer)
      this.#putPending(
        !putJoins?.(Infinity) && before?.thread === thread && state.isOwn(before) && Date.now() - before.at < RUN_MS,
      );
    for (const id of hasNewer || thread ? [] : drafts)
      if (id && !this.#window.has(id)) put(`draft ${id}`, [], () => draftLine(id, this.#context));
    const root = thread ? (hasOlder ? this.#original(thread) : this.#window.get(thread)) : null;
    fill(this.subject, ...(root ? summary(root, people) : []));
    this.#previous.clear();
    arrange(
      this.element,
      Array.from(this.#rows.values(), ({ element }) => element),
    );
  }

  /** @param {ChatMessage[]} replies @param {ChatMessage} target */
  #putLine(replies, target) {
    const { people } = this.#context.state,
      root = this.#root(target.thread),
      authors = JSON.stringify(replies.concat(root ?? []).map((message) => people.authorOf(message))),
      inputs = [replies.length, replies.at(-1), target, root, authors, /[@＠]/.test(root?.text ?? "") && people.version],
      row = this.#put(`line ${replies[0].key}`, inputs, () => threadLine(replies, target, root, this.#context));
    for (const { key } of replies) this.#lines.set(key, /** @type {HTMLElement} */ (row.firstChild));
  }

  /** @param {ChatMessage} message @param {boolean} first @param {ChatMessage[]} earlier @param {boolean} hasDraft */
  #putMessage(message, first, earlier, hasDraft) {
    const context = this.#context,
      { state, room, thread } = context,
      { people, marks } = state,
      { id, key } = message,
      folds = this.#foldsReplies;
    const user = people.authorOf(message),
      original = this.#original(quotedId(message)),
      root = folds && message.thread ? this.#root(message.thread) : undefined,
      fileCount = marks.files(id).length,
      recount = () => state.persist(() => state.pages.find(room, id)).then(this.#changed),
      count = state.replies.of(id, () => state.soon(`replies ${id}`, recount)),
      day = folds && count ? dayLabel(state.replies.latestAt(id)) : "";
    const inputs = [
      message,
      first,
      original,
      root,
      folds && count,
      day,
      folds && hasDraft,
      offersThreads(context),
      earlier.length,
      user.login,
      user.name,
      user.bot,
      user.avatar,
      room.showsUsernames || people.hasNamesake(user),
      original || root || /[@＠]/.test(message.text) ? people.version : 0,
      room.info?.can_post,
      room.info?.moderator,
      mayReact(state, room, message),
      marks.isPinned(id),
      fileCount,
      fileCount && state.attachments,
    ];
    const element = this.#put(key, inputs, () => {
      const row = messageRow(message, context, { first, original, earlier }),
        body = row.querySelector(".message-body"),
        old = this.#previous.get(key)?.element;
      if (folds && message.thread && first) body?.prepend(threadLink(message, root, context));
      if (folds && (count || hasDraft)) body?.append(repliesButton(message, count, day, hasDraft, context));
      for (const control of row.querySelectorAll(CONTROLS)) control.setAttribute("tabindex", "-1");
      if (old?.classList.contains("highlighted")) row.classList.add("highlighted");
      return state.attachments?.keepPlayers(row, old) ?? row;
    });
    drawReactions(element, message, context);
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
        [pending, pending.error, pending.state === "sent", first, root, context.state.attachments],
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
    for (const control of this.element.querySelectorAll("[data-key] [tabindex='0']:not(pre)"))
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

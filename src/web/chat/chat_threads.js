// Threads: how a reply is addressed, and the controls that lead from a room into its threads.
import { avatarOf } from "../avatar.js";
import { messageExcerpt } from "./chat_format.js";
import { displayName, listNames } from "./chat_people.js";
import { REPLIES_MAX } from "./chat_reply_counts.js";
import { roomQuery, threadOf } from "./chat_room.js";
import { icon, make, name } from "../dom.js";
import { t, tn, withNodes } from "../language.js";

// A reply mentions the authors of this many of the latest replies.
const NOTIFIED_REPLIES = 10;

/** @typedef {import("./chat_message.js").MessageContext} MessageContext */

// Returns whether a room may have threads. Until the features are known, it may.
/** @param {ChatState} state @param {Room} room */
export const hasThreads = ({ features }, { isPublic, info }) =>
  !isPublic && info?.history !== false && (features.size === 0 || features.has("threads"));

// Returns the IDs of the roots whose threads have a draft. The room's own draft has the ID 0.
/** @param {ChatState} state @param {Room} room */
export const draftsIn = ({ herald }, room) =>
  Object.keys(sessionStorage)
    .filter((key) => key.split("&")[0] === `${herald.me?.uuid} draft ${room.key}`)
    .map(threadOf)
    .sort();

/**
 * Completes a reply before its first attempt, which can be long after it was written. The reply mentions the thread's participants,
 * and names the oldest message that the user can read, because the root may be gone.
 * @param {ChatState} state @param {PendingMessage} pending
 */
export async function addressReply(state, pending) {
  const root = threadOf(pending.room),
    { object } = pending.activity;
  const [[oldest], latest] = await Promise.all(
    ["after=0&limit=1", `limit=${NOTIFIED_REPLIES}`].map(async (range) =>
      (await state.request(`${roomQuery(pending.room)}&${range}`)).messages.map(({ message }) => message),
    ),
  );
  const names = new Set(object.tag?.map((/** @type {{name: string}} */ tag) => tag.name));
  const answered = [root, latest.find((message) => !state.isOwn(message))?.id];
  for (const message of oldest?.id === root ? [oldest, ...latest] : latest) {
    const { login, bot } = state.people.authorOf(message);
    // Another tab may have sent this reply already.
    if (state.isOwn(message)) state.outbox.delivered(message);
    // A bot that answers mentions would otherwise interrupt the users for as long as the thread lasts.
    else if (!bot || answered.includes(message.id)) names.add(`@${login}`);
  }
  if (names.size > 0) object.tag = Array.from(names, (one) => ({ type: "Mention", name: one }));
  object.inReplyTo ??= `log.rooms/${root}`;
  pending.via = oldest?.id ?? root;
}

/** @param {number} count */
export const repliesLabel = (count) =>
  tn("{count} reply", "{count} replies", count, { count: count >= REPLIES_MAX ? "99+" : count });

// Returns a message's author and the start of its text.
/** @param {ChatMessage | null | undefined} message Null if it is unavailable, and undefined while it loads. @param {People} people */
export const summary = (message, people) =>
  message
    ? [make("b", {}, name(displayName(people.authorOf(message)))), " ", name(messageExcerpt(message, people))]
    : [message === null ? t("The original message is not available.") : "…"];

// Returns the button below a root.
/**
 * @param {ChatMessage} root @param {number} count @param {string} day The day of the latest reply.
 * @param {boolean} hasDraft @param {MessageContext} context
 */
export const repliesButton = ({ id }, count, day, hasDraft, { actions }) =>
  make(
    "button",
    { className: count ? "replies" : "thread-draft", "data-count": count, onclick: () => actions.openThread(id) },
    icon("stream"),
    [count && repliesLabel(count), day, hasDraft && t("Draft")].filter(Boolean).join(" · "),
  );

// Returns the row that leads to a draft whose root is deleted or not loaded.
/** @param {number} root @param {MessageContext} context */
export const draftLine = (root, { actions }) =>
  make(
    "li",
    "draft-line",
    make(
      "button",
      { className: "thread-draft", onclick: () => actions.openThread(root) },
      icon("stream"),
      `${t("Thread")} · ${t("Draft")}`,
    ),
  );

// Returns the button above a reply that its room shows in full.
/** @param {{thread: number, id?: number}} reply @param {ChatMessage | null | undefined} root @param {MessageContext} context */
export const threadLink = ({ thread, id }, root, { state, actions }) =>
  make(
    "button",
    { className: "thread-link", title: t("View thread"), onclick: () => actions.openThread(thread, id) },
    make("span", "thread-label", icon("stream"), t("Thread")),
    make("span", "cut-short", ...summary(root, state.people)),
  );

/**
 * Returns the row that stands for consecutive new replies of one thread.
 * @param {ChatMessage[]} replies @param {ChatMessage} target The reply at which the thread opens.
 * @param {ChatMessage | null | undefined} root @param {MessageContext} context
 */
export function threadLine(replies, target, root, { state: { people }, actions }) {
  const [{ key, thread }] = replies,
    users = [...new Map(replies.map((reply) => [reply.author, people.authorOf(reply)])).values()];
  const heading = withNodes(t("{replies} from {names}"), {
    replies: make("span", "thread-label", repliesLabel(replies.length)),
    names: name(listNames(users)),
  });
  return make(
    "li",
    {},
    make(
      "button",
      {
        className: "thread-line",
        tabIndex: -1,
        title: t("View thread"),
        "data-key": key,
        "data-thread": thread,
        "data-ids": replies.map(({ id }) => id).join(" "),
        onclick: () => actions.openThread(thread, target.id),
      },
      avatarOf(users[0]),
      make("span", "cut-short", ...heading),
      // Seeing the line marks the replies as read, so it shows the latest of them, which may correct what the room shows.
      make("span", "thread-latest cut-short", ...summary(replies.at(-1), people).slice(users.length > 1 ? 0 : -1)),
      make("span", "message-quote cut-short", t("In reply to:"), " ", ...summary(root, people)),
    ),
  );
}

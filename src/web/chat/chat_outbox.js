// The messages that the user has written but the subscription has not delivered yet. They survive a reload, and in a kept session
// also the closing of the tab.
//
//   queued ──accepted──► sent ──delivered──► gone
//     │ └───refused────► failed
//     └─────cancelled──► cancelled ──it arrived anyway──► deleted on the server
//
// Each tab sends the messages of a room and its threads in one order, but does not wait for other tabs.
//
// The activity's ID is also the idempotency key, so a stored message is posted once, even if it is retried or if two tabs send it.
// Live-only rooms ignore the key and the public stream forgets it, so their messages are restored as failed, and the user decides
// whether to send them again.
//
// A message whose files are not uploaded holds up the later messages, also after a failure, until chat_uploads.js completes it or
// the user removes it. Only its tab has the files, so other tabs must not see any of these messages while that tab is open.
import { roomQuery, threadOf } from "./chat_room.js";
import { t } from "../language.js";
import { keptStorage, tabStorage } from "../session.js";

// If the subscription has not delivered an accepted message after this time, its connection is presumed dead.
const DELIVERY_MS = 2000;
// A cancelled request can still reach the server for this long.
const LATE_MS = 120_000;

/** @param {PendingMessage[]} messages */
const byId = (messages) => new Map(messages.map((pending) => [pending.activity.id, pending]));

/** @param {PendingMessage} pending */
const isUploading = ({ files }) => files?.length === 0;

// Returns the key of the room, also for a reply in a thread.
/** @param {PendingMessage} pending */
const queueOf = ({ room }) => room.split("&")[0];

export const NO_FILES = t("its files were not uploaded");

/**
 * @typedef {object} OutboxHost
 * @property {() => void} changed
 * @property {(room: string) => number} lastId Returns the ID of the newest message that a room is known to have.
 * @property {(room: string) => boolean} hasHistory
 * @property {(thread: string) => Promise<number>} via Resolves to the ID of a message of the thread that the user can read.
 * @property {(room: string, text: string) => Promise<string>} convert Converts a raw text.
 * @property {(pending: PendingMessage) => void} refused The server has refused to post the message, or to delete it if it is cancelled.
 * @property {() => void} overdue An accepted message has not been delivered.
 */

export class Outbox {
  /** @type {PendingMessage[]} */
  #pending = [];
  /** @type {Set<string>} The IDs of all messages that this tab has held. Other messages in the kept storage belong to other tabs. */
  #held = new Set();
  /** @type {Set<string>} The rooms whose queue is being sent. */
  #sending = new Set();
  /** @type {WeakMap<PendingMessage, (value?: unknown) => void>} Lets the queue continue without the response to a message. */
  #release = new WeakMap();
  #isLeaving = false;
  #herald;
  #user;
  #host;
  #closed;
  #inTab;
  #kept;

  /** @param {SessionClient} herald @param {OutboxHost} host @param {AbortSignal} closed */
  constructor(herald, host, closed) {
    this.#herald = herald;
    this.#user = herald.me?.uuid ?? "";
    this.#host = host;
    this.#closed = closed;
    this.#inTab = tabStorage(herald, "outbox");
    this.#kept = keptStorage(herald, "outbox");
    this.#restore([...(this.#kept.get() ?? []), ...(this.#inTab.get() ?? [])]);
    // The tab that wrote a kept message may have been closed.
    const adopt = () => this.#others().length > 0 && this.#restore(this.#others());
    herald.on("recover", adopt, closed);
    herald.on("wake", adopt, closed);
    for (const type of ["pagehide", "pageshow"])
      addEventListener(type, () => ((this.#isLeaving = type === "pagehide"), this.#save()), { signal: closed });
  }

  /** @param {PendingMessage[]} messages */
  #restore(messages) {
    // A tab that has just reloaded for an upgrade may have stored the state "sending".
    for (const pending of messages) {
      if (["failed", "cancelled"].includes(pending.state)) continue;
      pending.state = pending.liveOnly || isUploading(pending) ? "failed" : "queued";
      if (isUploading(pending)) pending.error = NO_FILES;
    }
    this.#pending.push(...messages);
    this.#save();
    for (const pending of messages) if (pending.key) this.#retract(pending);
  }

  /** @param {string} room */
  of(room) {
    return this.#pending.filter((pending) => pending.room === room && pending.state !== "cancelled");
  }

  // Works like of(), but a room's messages include the replies to its threads that the server does not have yet.
  /** @param {string} room */
  within(room) {
    return this.#pending.filter(
      ({ room: key, state }) => state !== "cancelled" && (key === room || (key.startsWith(`${room}&`) && state !== "sent")),
    );
  }

  // The cancelled messages that may have reached the server unnoticed.
  get doubtful() {
    return this.#pending.filter(({ state, key }) => state === "cancelled" && !key);
  }

  // The messages that wait for their files.
  get uploading() {
    return this.#pending.filter((pending) => pending.state === "queued" && isUploading(pending));
  }

  // Returns whether a message waits behind a failed upload.
  /** @param {PendingMessage} pending */
  isHeldUp(pending) {
    return this.#uploadsUpTo(pending).some(({ state }) => state === "failed");
  }

  // Returns the messages that lack their files, from the start of a message's queue up to that message.
  /** @param {PendingMessage} pending */
  #uploadsUpTo(pending) {
    return this.#pending
      .slice(0, this.#pending.indexOf(pending) + 1)
      .filter((one) => isUploading(one) && queueOf(one) === queueOf(pending));
  }

  /**
   * @param {Pick<PendingMessage, "room" | "activity" | "files" | "inRoom" | "isRaw">} message
   * @param {PendingMessage | number} [place] The message to follow, or an index.
   */
  send({ room, activity, files, inRoom, isRaw }, place = this.#pending.length) {
    const index = typeof place === "number" ? place : this.#pending.indexOf(place) + 1;
    this.#pending.splice(index, 0, {
      room,
      activity,
      files,
      inRoom,
      isRaw,
      state: "queued",
      liveOnly: !this.#host.hasHistory(room),
    });
    this.#save();
  }

  /** @param {PendingMessage} pending @param {UploadRecord[]} files */
  complete(pending, files) {
    pending.files = files;
    this.#save();
  }

  // A failed upload keeps its place. Any other failed message has been overtaken, and goes to the end.
  /** @param {PendingMessage} pending */
  retry(pending) {
    const index = this.#pending.indexOf(pending);
    if (index < 0) return;
    this.#pending.splice(index, 1);
    this.send(pending, isUploading(pending) ? index : undefined);
  }

  /** @param {unknown} id The activity's ID. */
  remove(id) {
    const pending = this.#find(id);
    if (!pending) return;
    this.#pending = this.#pending.filter((other) => other !== pending);
    this.#release.get(pending)?.();
    this.#save();
  }

  // Stops sending a message. If an attempt has been made, the message is remembered, so that it can be deleted when it turns up.
  /** @param {unknown} id */
  cancel(id) {
    const pending = this.#find(id);
    if (!pending || pending.state === "cancelled") return;
    if (pending.after === undefined || pending.state === "failed") return this.remove(id);
    Object.assign(pending, { state: "cancelled", cancelledAt: Date.now() });
    this.#save();
    if (pending.key) this.#retract(pending);
  }

  // Handles one of the user's messages from the subscription or the history.
  /** @param {ChatMessage} message */
  delivered({ activity, key }) {
    const pending = this.#find(activity.id);
    if (pending?.state === "cancelled") this.#locate(pending, key);
    else this.remove(activity.id);
  }

  // Handles a doubtful message after its room's history has been searched.
  /** @param {PendingMessage} pending */
  searched({ activity, key, cancelledAt = 0 }) {
    if (!key && Date.now() - cancelledAt > LATE_MS) this.remove(activity.id);
  }

  // Forgets the messages that the server has accepted. After a gap in the subscription, they come from the history instead.
  forgetSent() {
    for (const { activity } of this.#pending.filter(({ state }) => state === "sent")) this.remove(activity.id);
  }

  /** @param {unknown} id */
  #find(id) {
    return this.#pending.find(({ activity }) => activity.id === id);
  }

  /** @returns {PendingMessage[]} The kept messages of other tabs. */
  #others() {
    return (this.#kept.get() ?? []).filter((/** @type {PendingMessage} */ { activity }) => !this.#held.has(activity.id));
  }

  // Stores the messages, and sends those that are due.
  #save() {
    if (this.#closed.aborted) return;
    for (const { activity } of this.#pending) this.#held.add(activity.id);
    const own = this.#pending.filter(({ state }) => state !== "sent");
    /** @param {PendingMessage} pending */
    const needsTab = (pending) => !this.#isLeaving && this.#uploadsUpTo(pending).some(({ state }) => state !== "failed");
    const shared = own.filter((pending) => this.#herald.kept && !needsTab(pending)),
      inTab = own.filter((pending) => !shared.includes(pending));
    // Each kept message stays in its place, because the next tab that opens sends them in this order.
    const kept = byId(this.#kept.get() ?? []),
      current = byId(shared);
    for (const id of kept.keys()) if (this.#held.has(id) && !current.has(id)) kept.delete(id);
    for (const [id, pending] of current) kept.set(id, pending);
    this.#inTab.set(inTab.length > 0 ? inTab : null);
    this.#kept.set(kept.size > 0 ? [...kept.values()] : null);
    this.#herald.unsent = own.filter(({ state }) => state !== "cancelled").length;
    this.#host.changed();
    if (!this.#isLeaving) for (const room of new Set(own.map(queueOf))) this.#sendQueue(room);
  }

  /** @param {string} room */
  async #sendQueue(room) {
    if (this.#sending.has(room)) return;
    this.#sending.add(room);
    const first = () => this.#pending.find((one) => one.state === "queued" && queueOf(one) === room);
    for (let next; (next = first()) && this.#uploadsUpTo(next).length === 0;) {
      const pending = next;
      const posted = this.#herald.persist(() => this.#post(pending), this.#closed).catch((why) => this.fail(pending, why));
      await Promise.race([posted, new Promise((release) => this.#release.set(pending, release))]);
    }
    this.#sending.delete(room);
  }

  /** @param {PendingMessage} pending */
  async #post(pending) {
    if (threadOf(pending.room)) pending.via ??= await this.#host.via(pending.room);
    if (pending.isRaw) {
      const { object } = pending.activity;
      [object.content, pending.isRaw] = [await this.#host.convert(pending.room, object.content), false];
    }
    const { room, activity, files } = pending,
      { clock } = this.#herald,
      target = roomQuery(room).replace(/thread=\d+/, `thread=${pending.via}${pending.inRoom ? "&in_room=true" : ""}`),
      query = target + (files ? `&files=${files.flatMap(({ ids }) => ids)}` : "");
    if (!this.of(room).includes(pending)) return;
    pending.after ??= this.#host.lastId(room);
    this.#save();
    // The revision makes a lagging node wait, so that it does not deliver to a user whose removal this user has seen.
    const headers = {
      "Idempotency-Key": activity.id,
      "Herald-Account": this.#user,
      ...(query && clock && { "Herald-Clock": clock }),
    };
    const receipt = await this.#herald.attempt("POST", `/v1/activities${query && `?${query}`}`, activity, headers);
    const key = receipt?.name?.join("/");
    if (pending.state === "cancelled") return this.#locate(pending, key);
    Object.assign(pending, { state: "sent", key });
    this.#save();
    setTimeout(() => this.#awaitDelivery(pending, receipt?.id), DELIVERY_MS);
  }

  /** @param {PendingMessage} pending @param {number} [id] The ID under which the server has stored it. */
  #awaitDelivery(pending, id) {
    if (this.#closed.aborted || !this.of(pending.room).includes(pending)) return;
    // An earlier attempt may have been delivered before a reload, and then lies in a part of the history that is not shown.
    if (id && id <= this.#host.lastId(pending.room)) this.remove(pending.activity.id);
    // A message that is not stored may never come back.
    if (!id) setTimeout(() => pending.state === "sent" && this.remove(pending.activity.id), 5 * DELIVERY_MS);
    this.#host.overdue();
  }

  /** @param {PendingMessage} pending @param {{message: string, code?: string}} why */
  fail(pending, why) {
    if (!this.of(pending.room).includes(pending)) return;
    // The server's text advises checking the spelling of a name, which the user has not typed.
    const error =
      why.code === "identity_absent"
        ? t("this user’s account is disabled or deleted, or the site forbids direct messages to them")
        : why.code === "activity_absent"
          ? t("the message that you replied to was deleted")
          : why.message;
    Object.assign(pending, { state: "failed", error });
    this.#save();
    this.#host.refused(pending);
  }

  // Handles the news that a cancelled message was posted.
  /** @param {PendingMessage} pending @param {string} [key] */
  #locate(pending, key) {
    if (pending.key || !key) return;
    pending.key = key;
    this.#save();
    this.#retract(pending);
  }

  /** @param {PendingMessage} pending */
  async #retract(pending) {
    const [, origin, number] = /^(.*)\/(\d+)$/s.exec(pending.key ?? "") ?? [];
    const path = `/v1/activities/${encodeURIComponent(origin)}/${number}`;
    await this.#herald
      .persist(() => this.#herald.attempt("DELETE", path), this.#closed)
      // A stored message that is not found has been deleted already. A room without history cannot delete.
      .catch((why) => (why.status === 404 && origin === "log.rooms") || this.#host.refused(pending));
    this.remove(pending.activity.id);
  }
}

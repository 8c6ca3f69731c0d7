// The model of the chat view: the user's rooms, their unread counts and their history. It applies the events of the shared
// subscription, and reports changes to the view.
import { SharedConnection } from "./chat_connection.js";
import { mentions } from "./chat_format.js";
import { Marks } from "./chat_marks.js";
import { Outbox } from "./chat_outbox.js";
import { Pages } from "./chat_pages.js";
import { People } from "./chat_people.js";
import { ReplyCounts } from "./chat_reply_counts.js";
import { GENERAL, PARTICIPANTS_MAX, PUBLIC, Room, roomKey, roomQuery, storedId, toMessage, UNREAD_MAX } from "./chat_room.js";
import { addressReply } from "./chat_threads.js";
import { Typing } from "./chat_typing.js";
import { explainImport, loadStyles, pause, toast } from "../dom.js";
import { t, tn } from "../language.js";
import { keptStorage, PARTICIPANTS, tabStorage } from "../session.js";

// The number of message keys that are remembered to drop duplicates and deleted messages.
const KEYS_MAX = 5000;
// The number of seen mentions that survive a reload.
const SEEN_MENTIONS_MAX = 500;
// The least interval between two reloads of the room list.
const REFRESH_MS = 300;
// The timeline waits this long for the code that shows files.
const ATTACHMENTS_MS = 5000;
// The subscription waits this long for the room list, whose newest message tells it where to start.
const START_MS = 2000;
// All pages may need a reload at the same moment, so each waits for a random part of a period that grows with the number of users.
const SPREAD_MS_PER_USER = 1.5;
const SPREAD_MAX_MS = 30_000;
// The part of that period for a change that the user may be waiting for.
const SOON = 0.3;
// The server reports a large purge with many events, up to a second apart. The page reloads after a period of this length
// without one, or after the last of these periods.
const LOSS_PERIOD_MS = 1500;
const LOSS_PERIODS_MAX = 6;
// This number of users is assumed if the directory is private.
const ASSUMED_USERS = 5000;

/**
 * @typedef {object} Observer
 * @property {() => void} changed Something that the view shows has changed. The calls are frequent.
 * @property {(room: Room, message: ChatMessage, isNews: boolean) => void} added `isNews` is false for own and replayed messages.
 * @property {(message: ChatMessage) => void} edited
 * @property {(key: string, isReply: boolean) => void} deleted
 * @property {(key: string) => void} seen A tab has shown this message to the user.
 * @property {(gap: boolean) => void} recover Loads again what has failed, and after a gap also the loaded history.
 * @property {() => void} purged Any number of stored messages may be gone.
 * @property {() => void} membershipsChanged The user's rooms or permissions have changed.
 * @property {(details: DetailsEvent) => void} details
 * @property {(pending: PendingMessage) => void} refused
 */

// Adds a key to a set, and drops the oldest key if the set is full. Returns whether the key is new.
/** @param {Set<unknown>} keys @param {unknown} key */
function remember(keys, key) {
  if (keys.has(key)) return false;
  keys.add(key);
  if (keys.size > KEYS_MAX) keys.delete(keys.values().next().value ?? "");
  return true;
}

export class ChatState {
  /** @type {Map<string, Room>} */
  rooms = new Map();
  // Whether the room list has been loaded.
  loaded = false;
  // The setting herald.direct, and whether General is on.
  direct = "off";
  general = true;
  // The setting herald.public_stream.
  publicStream = true;
  /** @type {Set<string>} The optional features that every node supports. */
  features = new Set();
  // Describes the latest gap in the public stream, or is empty.
  publicGap = "";
  /** @type {Pages} */
  pages = new Pages(this);
  replies = new ReplyCounts();
  /** @type {Attachments | undefined} The code for files, once loadAttachments() has loaded it. */
  attachments;
  /** @type {Promise<unknown> | undefined} */
  #attachmentsLoaded;
  /** @type {Promise<unknown> | null | undefined} It is null once the wait is over. */
  #attachmentsWait;
  /** @type {Set<string>} */
  #received = new Set();
  /** @type {Set<string>} */
  #deleted = new Set();
  /** @type {Set<string>} The messages that have been on the screen in this tab. */
  #seen = new Set();
  /** @type {Set<number>} The IDs of the mentions that have been on the screen in any tab. */
  #seenMentions;
  /** @type {Set<Room>} The rooms whose read marker the server does not have yet. */
  #unsavedMarkers = new Set();
  /** @type {Set<Room>} The rooms whose history has been searched for mentions. Later mentions arrive with the subscription. */
  #searched = new Set();
  // The user's groups and permissions in the last room list, for comparison with the next list.
  #memberships = "";
  /** @type {ChatEvent[]} The events that arrived before the room list. */
  #early = [];
  /** @type {Set<Map<string, ChatMessage>>} For each running request for history, the edits that its response may lack. */
  #requests = new Set();
  // Stored messages up to this ID existed when the page was loaded.
  #lastAtStart = 0;
  #startedAt = Date.now();
  /** @type {Promise<string[]>} The UUIDs of the users whom the user blocks. */
  #blocked = Promise.resolve([]);
  #blockedIsCurrent = false;
  // Whether no event has outdated the list. That is enough for a badge, so a mention of all users rarely causes requests.
  #blockedIsKnown = false;
  #refreshing = false;
  #refreshAgain = false;
  #savingMarkers = false;
  #wasOffline = false;
  // The number of `missedRooms` events that wait for their reload.
  #losses = 0;
  // Whether a room list may count messages that the subscription will not deliver, such as imported ones.
  #expectsUndelivered = false;
  /** @type {Set<unknown>} The kinds of tasks that wait for their random delay. */
  #delayed = new Set();
  #closed = new AbortController();
  #observer;

  /** @param {SessionClient} herald @param {Observer} observer */
  constructor(herald, observer) {
    this.herald = herald;
    this.#observer = observer;
    this.#seenMentions = new Set([keptStorage, tabStorage].flatMap((storage) => storage(herald, "seen mentions").get() ?? []));
    this.people = new People(herald, observer.changed);
    this.marks = new Marks(herald.me?.uuid ?? "", observer.changed);
    this.typing = new Typing(this, observer.changed);
    const { signal } = this.#closed;
    this.connection = new SharedConnection(herald, (event) => this.#receive(event));
    this.outbox = new Outbox(
      herald,
      {
        changed: observer.changed,
        lastId: (key) => this.room(key).last,
        hasHistory: (key) => Boolean(this.room(key).info?.history),
        addressReply: (pending) => addressReply(this, pending),
        refused: (pending) => {
          this.refresh();
          observer.refused(pending);
        },
        overdue: () => this.connection.renew(),
      },
      signal,
    );
    herald.on("change", observer.changed, signal);
    herald.on("wake", () => this.connection.renew(), signal);
    herald.on("wake", () => this.features.has("details") || this.loadFeatures(), signal);
    herald.on("recover", (gap) => this.#recover(gap), signal);
    this.room(PUBLIC);
    this.loaded = !herald.me;
    this.refresh();
    this.loadFeatures();
    this.#subscribeIfReady();
    setTimeout(() => this.connection.start(), START_MS);
    if (tabStorage(herald, "uploads").get()) this.loadAttachments();
    // The room list omits a direct conversation that has only a draft.
    for (const key of Object.keys(sessionStorage)) {
      const [owner, peer] = key.split(" draft with=");
      if (peer && owner === herald.me?.uuid) this.lookUp(this.room(`with=${peer}`));
    }
  }

  // Loads the code that uploads and shows files, which a visit without files does not need. A failure is reported once.
  loadAttachments() {
    return (this.#attachmentsLoaded ??= Promise.all([import("./chat_attachments.js"), loadStyles("./chat_files.css")])
      .catch(explainImport)
      .then(
        ([{ Attachments }]) => (this.attachments = new Attachments(this, this.#observer.changed, this.#closed.signal)),
        (why) => toast(why.message),
      )
      .then(this.#observer.changed));
  }

  // Returns null if the messages can be drawn with their final height, and otherwise the wait for the code that shows files.
  /** @param {ChatMessage[]} messages */
  waitForAttachments(messages) {
    if (this.attachments || this.#attachmentsWait === null || !messages.some(({ id }) => this.marks.files(id).length))
      return null;
    return (this.#attachmentsWait ??= Promise.race([this.loadAttachments(), pause(ATTACHMENTS_MS)]).then(() => {
      this.#attachmentsWait = null;
      this.#observer.changed();
    }));
  }

  close() {
    this.#closed.abort();
    this.connection.close();
    this.herald.hasSubscribed = false;
  }

  // Repeats a task at each recovery until it succeeds, the server refuses it, or the chat is closed.
  /** @param {() => Promise<unknown>} task */
  persist(task) {
    return this.herald.persist(task, this.#closed.signal).catch(() => {});
  }

  // Returns the room with this key, and creates it if necessary.
  /** @param {string} place The key of the room, or of one of its threads. */
  room(place) {
    const [key] = place.split("&");
    const room = this.rooms.get(key) ?? new Room(key, this.herald.me, this.#seenMentions);
    this.rooms.set(key, room);
    return room;
  }

  // General, if the user may list its members.
  get directory() {
    const general = this.rooms.get(`room=${GENERAL}`);
    return general?.info?.members ? general : undefined;
  }

  // A room without history counts as used, because nothing shows whether it is.
  /** @returns {ChatUse} */
  get use() {
    const listed = [...this.rooms.values()].flatMap(({ info }) => info ?? []);
    if (!this.loaded) return "";
    if (listed.some(({ last, history }) => last > 0 || !history)) return "used";
    if (this.publicStream && this.herald.hasPublicMessages) return "used";
    return listed.length > 0 || this.publicStream || this.direct !== "off" ? "empty" : "off";
  }

  // Returns whether a room can be shown. A public stream that is off still shows the user's unsent messages.
  /** @param {Room} room */
  isAvailable(room) {
    return room.isPublic ? this.publicStream || this.outbox.of(PUBLIC).length > 0 : Boolean(room.info ?? room.loading);
  }

  /** @param {ChatMessage} message */
  isOwn({ author, login }) {
    const { me } = this.herald;
    return me !== null && (author ? author === me.uuid : login === me.login);
  }

  /** @param {ChatMessage} message */
  mentionsMe(message) {
    const { me } = this.herald;
    return me !== null && !this.isOwn(message) && mentions(message, me.login, this.people);
  }

  // Returns whether the room's notification level asks for a notification of a message.
  /** @param {Room} room @param {ChatMessage} message */
  notifies({ level }, message) {
    return level === "all" || (level === "mentions" && this.mentionsMe(message));
  }

  // Resolves to whether the user blocks another user. The list is loaded on demand, and the calls resolve in their order.
  /** @param {string} uuid */
  async blocks(uuid, isLoaded = this.#blockedIsCurrent) {
    if (!isLoaded && this.features.has("rooms")) {
      this.#blockedIsKnown = this.#blockedIsCurrent = true;
      this.#blocked = this.#blocked.then(async (known) => {
        /** @type {{blocks: {uuid: string}[]} | null} */
        const list = await this.herald.attempt("GET", "/v1/blocks").catch(() => null);
        if (!list) this.#blockedIsKnown = this.#blockedIsCurrent = false;
        return list?.blocks.map((user) => user.uuid) ?? known;
      });
    }
    return (await this.#blocked).includes(uuid);
  }

  // The other tabs get the list too, because it grows during a rolling upgrade.
  loadFeatures() {
    if (!this.herald.me) return;
    this.persist(async () => this.connection.emit({ type: "features", ...(await this.herald.attempt("GET", "/v1/features")) }));
  }

  /** @param {string[]} features */
  #setFeatures(features) {
    const hasGrown = this.features.size > 0 && features.length > this.features.size;
    this.features = new Set(features);
    this.#subscribeIfReady();
    if (!hasGrown) return;
    // The subscription has not asked for the events of the new features.
    if (this.connection.leads) this.connection.renew();
    this.herald.recover(true);
  }

  // Without the feature, a subscription that starts after a message ID would lack the recent public messages.
  #subscribeIfReady() {
    if (this.loaded && (this.features.size > 0 || !this.herald.me))
      this.connection.start(this.features.has("details") ? this.#lastAtStart : undefined);
  }

  // --- the room list ---

  /** Reloads the room list. Calls during a reload are merged into one further reload. */
  async refresh() {
    this.#refreshAgain = true;
    this.#blockedIsCurrent = false;
    if (this.#refreshing || !this.herald.me) return;
    this.#refreshing = true;
    while (this.#refreshAgain) {
      await this.persist(() => this.#loadRooms());
      await pause(REFRESH_MS);
    }
    this.#refreshing = false;
  }

  async #loadRooms() {
    this.#refreshAgain = false;
    // The reconnect will load the list.
    if (this.loaded && this.herald.offline) return;
    const searched = this.#searched; // If a gap replaces the set meanwhile, this list is too old to count for the new set.
    for (const room of this.rooms.values()) room.isOutdated = false;
    const requestedAt = performance.now(),
      { hasSubscribed } = this.herald;
    /** @type {{rooms: RoomInfo[], general: boolean, direct: string, public_stream?: boolean}} */
    const { rooms, general, direct, public_stream: publicStream = true } = await this.herald.loadRooms();
    const listed = new Set(rooms.map((info) => this.#describe(info, requestedAt)));
    if (this.#losses === 0 && !this.#refreshAgain) this.#expectsUndelivered = false;
    // The list omits direct conversations without messages, such as one that the user has just opened. A block can change those too.
    for (const room of this.rooms.values()) {
      if (listed.has(room)) continue;
      if (!room.isDirect || direct === "off") room.info = null;
      else if (room.info) this.lookUp(room);
    }
    [this.general, this.direct, this.publicStream] = [general, direct, publicStream];
    if (!this.loaded) this.#lastAtStart = Math.max(0, ...rooms.map(({ last }) => last));
    const memberships = JSON.stringify(
      rooms
        .filter(({ group }) => group)
        .map((info) => ({ ...info, read: 0, last: 0, unread: 0, members: 0, topic: undefined, participants: undefined })),
    );
    if (this.loaded && memberships !== this.#memberships) this.#accountChanged();
    this.#memberships = memberships;
    this.loaded = true;
    this.#subscribeIfReady();
    for (const event of this.#early.splice(0)) this.#apply(event);
    this.#observer.changed();
    for (const room of searched) if (!listed.has(room)) searched.delete(room);
    for (const room of listed) {
      // A list from before the subscription does not prove that a room has no unread mentions.
      if (searched.has(room) || (!hasSubscribed && !room.unread)) continue;
      await this.#findMentions(room);
      searched.add(room);
    }
    for (const pending of this.outbox.doubtful) await this.#findCancelled(pending);
  }

  #accountChanged() {
    this.herald.check();
    this.#observer.membershipsChanged();
  }

  // Searches the history for a cancelled message, which the subscription may have missed.
  /** @param {PendingMessage} pending */
  async #findCancelled(pending) {
    const { info } = this.room(pending.room),
      query = roomQuery(pending.room);
    const position = pending.after ? `&after=${pending.after}` : "";
    const { messages } = info?.history ? await this.request(`${query}${position}&limit=${UNREAD_MAX}`) : { messages: [] };
    for (const { message } of messages)
      if (this.isOwn(message) && message.activity.id === pending.activity.id) this.outbox.delivered(message);
    this.outbox.searched(pending);
  }

  // Cancels an unsent message in all tabs.
  /** @param {string} id The activity's ID. */
  cancel(id) {
    this.outbox.cancel(id);
    this.connection.share({ type: "cancelled", id });
  }

  // Loads the description of a room that is not listed, such as a new direct conversation.
  /** @param {Room} room */
  lookUp(room) {
    room.isOutdated = false;
    return this.persist(async () => {
      const requestedAt = performance.now();
      const { rooms } = await this.herald.attempt("GET", `/v1/read?${room.query}`, undefined, PARTICIPANTS);
      for (const info of rooms) this.#describe(info, requestedAt);
      this.#observer.changed();
    });
  }

  /** @param {RoomInfo} info @param {number} requestedAt */
  #describe(info, requestedAt) {
    const room = this.room(roomKey(info));
    if (this.loaded && !room.info && info.group) room.hasActivity = true;
    if (this.#expectsUndelivered && (info.last > room.last || info.unread > room.unread)) this.#searched.delete(room);
    room.describe(info, requestedAt);
    for (const user of info.participants ?? []) this.people.learn(user);
    if (info.peer && info.with && info.name)
      this.people.learn({
        uuid: info.peer,
        login: info.with,
        name: info.name === info.with ? "" : info.name,
        avatar: info.avatar,
      });
    return room;
  }

  // Searches the unread part of a room for mentions that arrived while the page was closed.
  /** @param {Room} room */
  async #findMentions(room) {
    if (room.isDirect || !room.info?.unread || room.read >= room.info.last) return;
    const unread = `${room.query}&after=${room.read}&limit=${UNREAD_MAX}`;
    try {
      for (const { message } of (await this.request(`${unread}&mentions=true`)).messages) room.mentions.add(message.id);
      this.#observer.changed();
    } catch (why) {
      // An older node refuses the parameter.
      if (/** @type {Refused} */ (why).status !== 400) throw why;
      for (const { message } of (await this.request(`${unread}&q=@`)).messages) this.#noteMention(room, message);
    }
  }

  /** @param {Room} room @param {ChatMessage} message */
  async #noteMention(room, message) {
    if (message.id <= room.read || !this.mentionsMe(message)) return;
    if ((await this.blocks(message.author, this.#blockedIsKnown)) || this.#deleted.has(message.key)) return;
    room.mentions.add(message.id);
    this.#observer.changed();
  }

  // --- history ---

  /**
   * Reads a page of GET /v1/messages.
   * @param {string} query @returns {Promise<{messages: {room: Room, message: ChatMessage}[], next: number | null}>}
   */
  async request(query) {
    const edits = new Map(),
      { version } = this.replies,
      now = Date.now();
    this.#requests.add(edits);
    /** @type {{messages: WireMessage[], authors: Record<string, Omit<ChatUser, "uuid">>, next: number | null}} */
    const { messages, authors, next } = await this.herald
      .attempt("GET", `/v1/messages?${query}`)
      .finally(() => this.#requests.delete(edits));
    for (const [uuid, author] of Object.entries(authors)) this.people.learn({ uuid, ...author });
    for (const wire of messages) {
      this.marks.learn(wire, now);
      this.replies.learn(wire, version);
    }
    const found = messages.map((wire) => ({ room: this.room(roomKey(wire)), message: toMessage(wire) }));
    for (const { message } of found)
      if (edits.get(message.key)?.editedAt > message.editedAt) Object.assign(message, edits.get(message.key), { at: message.at });
    return { messages: found.filter(({ message }) => !this.#deleted.has(message.key)), next };
  }

  // --- read markers ---

  // Notes that a message is on the screen. It then needs no notification and no badge.
  /** @param {Room} room @param {ChatMessage} message */
  see(room, message) {
    const { id } = message;
    if (room.isMentionUnread(id) && (room.mentions.has(id) || this.mentionsMe(message)))
      this.connection.emit({ type: "seenMention", id });
    if (!remember(this.#seen, message.key) || !this.notifies(room, message)) return;
    this.#observer.seen(message.key);
    this.connection.share({ type: "seen", key: message.key });
  }

  /** @param {ChatMessage} message */
  hasSeen({ key }) {
    return this.#seen.has(key);
  }

  /** @param {number} id */
  #keepSeenMention(id) {
    const storage = this.herald.kept ? keptStorage : tabStorage;
    storage(this.herald, "seen mentions").set([...this.#seenMentions.add(id)].slice(-SEEN_MENTIONS_MAX));
  }

  // Works like markRead(), unless the room may have a mention that the user has not seen.
  /** @param {Room} room @param {number} id */
  skipTo(room, id) {
    if (this.#searched.has(room) && room.unreadMentions === 0) this.markRead(room, id);
  }

  // Marks a room as read up to a stored message, on all devices.
  /** @param {Room} room @param {number} id */
  markRead(room, id) {
    if (id <= room.read || !room.info) return;
    room.read = id;
    this.#unsavedMarkers.add(room);
    this.#saveMarkers();
    this.#observer.changed();
  }

  // The server holds each request for up to a second, so only one is sent at a time.
  async #saveMarkers() {
    if (this.#savingMarkers) return;
    this.#savingMarkers = true;
    for (const room of this.#unsavedMarkers) {
      this.#unsavedMarkers.delete(room);
      await this.persist(() => this.herald.attempt("PUT", `/v1/read?${room.query}`, { id: room.read }));
    }
    this.#savingMarkers = false;
  }

  // --- events ---

  // The state of the connection takes effect even before the room list has loaded, because that load may wait for it.
  /** @param {ChatEvent} event */
  #receive(event) {
    const { herald } = this;
    if (event.type === "connected" || event.type === "disconnected") herald.setOffline(event.type === "disconnected");
    this.#wasOffline ||= herald.offline;
    if (event.type === "connected" && !this.loaded) herald.recover();
    if (event.type === "features") this.#setFeatures(event.features);
    if (event.type === "cancelled") this.outbox.cancel(event.id);
    this.#apply(event);
  }

  /** @param {ChatEvent} event */
  #apply(event) {
    if (!this.loaded) return void this.#early.push(event);
    switch (event.type) {
      case "message":
        this.#add(event.message, true);
        break;
      case "backlog":
        for (const message of event.messages) this.#add(message, false);
        break;
      case "edited":
        this.#edit(event.message);
        break;
      case "deleted":
        this.#delete(event.key, event.thread);
        break;
      case "updated":
        this.marks.update(event.marks);
        break;
      case "reacted":
        this.marks.setOwn(event);
        break;
      case "typing":
        return this.typing.set(roomKey(event.notice), event.notice.author, true);
      case "read":
        this.#moveMarker(this.room(roomKey(event.marker)), event.marker.read);
        break;
      case "seen":
        this.#observer.seen(event.key);
        break;
      case "seenMention":
        this.#keepSeenMention(event.id);
        break;
      case "missedRooms":
        this.#noteLoss();
        break;
      case "thawed":
        this.herald.recover(true);
        this.#observer.purged();
        this.#catchUp("all", false);
        break;
      case "missedPublic":
        this.publicGap = event.count
          ? tn("{count} public message was missed.", "{count} public messages were missed.", event.count)
          : t("Some public messages were missed.");
        break;
      case "connected":
        this.#connect(event);
        break;
      case "details":
        return event.details.missed ? this.#catchUp(event.details.missed, true) : this.#applyDetails(event.details);
      case "changed":
        this.#blockedIsKnown = false;
        this.soon("changed", () => this.#reloadSettings());
    }
    this.#observer.changed();
  }

  // Whether a loss was reported, and its reload has not started yet.
  get awaitsReload() {
    return this.#losses > 0;
  }

  // Messages were purged, erased, expired or imported, and the event does not say in which rooms. The page reloads the counts and
  // the messages that it shows. Members and names have an event of their own for a loss.
  async #noteLoss() {
    this.#forgetStored();
    this.#expectsUndelivered = true;
    if (this.#losses++ > 0) return;
    for (let periods = 0, known = 0; known < this.#losses && periods < LOSS_PERIODS_MAX; periods++) {
      known = this.#losses;
      await pause(LOSS_PERIOD_MS);
    }
    this.soon("loss", () => {
      this.#losses = 0;
      // A room without an unread mention cannot have lost one.
      this.#searched = new Set([...this.#searched].filter((room) => room.unreadMentions === 0));
      this.#reloadCountsAndMarks();
      this.#observer.recover(true);
      this.#observer.purged();
    });
  }

  // The edits and deletions of the stored messages that arrived live may have been missed.
  #forgetStored() {
    for (const room of this.rooms.values()) room.forgetStored();
    this.pages.forgetPrefetched();
  }

  #reloadCountsAndMarks() {
    for (const room of this.rooms.values()) room.mentions.clear();
    this.marks.distrust();
    this.replies.distrust();
    this.outbox.forgetSent();
    this.refresh();
  }

  #reloadSettings() {
    this.refresh();
    // The chat says who can read a room, which changes when the server becomes private or open.
    this.herald.loadAbout().catch(() => {});
    // An admin may have turned uploads on or off.
    if (this.connection.leads) this.loadFeatures();
    this.#observer.membershipsChanged();
  }

  /** @param {DetailsEvent} details */
  #applyDetails(details) {
    const { group, user, member, members, topic, deleted } = details,
      conversation = this.rooms.get(`with=${user}`);
    if (group) {
      this.room(roomKey(details)).patch("members", members);
      this.room(roomKey(details)).patch("topic", topic);
    }
    if (this.#changesParticipants(details)) this.refresh();
    // The event does not say from which other rooms a deleted user is gone.
    if (deleted) for (const room of this.rooms.values()) room.isOutdated ||= !room.isGeneral && Boolean(room.info?.group);
    if (this.directory ? member !== undefined && group === GENERAL : member || deleted) {
      if (conversation?.info) this.lookUp(conversation);
      if (user === this.herald.me?.uuid) this.herald.check();
    }
    this.people.apply(details);
    this.#observer.details(details);
    // Most events are about presence in rooms that are not open.
    if (details.online === undefined) this.#observer.changed();
  }

  /** @param {DetailsEvent} details */
  #changesParticipants({ group, user, member, members = Infinity, deleted }) {
    if (deleted) return [...this.rooms.values()].some(({ info }) => info?.participants?.some(({ uuid }) => uuid === user));
    if (!group || member === undefined) return false;
    const room = this.room(`room=${group}`),
      isSmall = (room.info?.members ?? members) <= PARTICIPANTS_MAX + 1;
    // The first description of a new room may be on its way, and older than this event.
    return room.isPersonal || (isSmall && (!room.info || room.hasSuggestedName));
  }

  // Reloads the members and names on the screen after a random delay.
  /** @param {"presence" | "all"} missed @param {boolean} withRooms Whether "all" includes the room list. */
  #catchUp(missed, withRooms) {
    this.#spread(`${missed} ${withRooms}`, 1, () => {
      if (missed === "all" && withRooms) this.refresh();
      this.#applyDetails({ missed });
    });
  }

  // Runs a request that an event has made necessary on many pages at once.
  /** @param {unknown} kind @param {() => void} task */
  soon(kind, task) {
    this.#spread(kind, SOON, task);
  }

  // Runs a task after a random delay, unless a task of the same kind is waiting.
  /** @param {unknown} kind @param {number} share The part of the usual period. @param {() => void} task */
  async #spread(kind, share, task) {
    const users = this.directory?.info?.members ?? ASSUMED_USERS;
    if (!remember(this.#delayed, kind)) return;
    await pause(Math.random() * share * Math.min(SPREAD_MAX_MS, users * SPREAD_MS_PER_USER));
    this.#delayed.delete(kind);
    if (!this.#closed.signal.aborted) task();
  }

  // The room list has the changes that a subscription does not replay: read markers, memberships and topics. All browsers resume at
  // once after a restart, so everything else waits.
  /** @param {ChatEvent & {type: "connected"}} event */
  #connect({ resumed, since = Infinity, session }) {
    const { herald } = this,
      isFirst = !herald.hasSubscribed,
      gap = !resumed && !(isFirst && since <= this.#lastAtStart);
    herald.hasSubscribed = true;
    if (!gap) this.refresh();
    herald.recover(gap);
    if (!isFirst || this.#wasOffline) this.#catchUp("all", false);
    if (gap || (session && (session.login !== herald.me?.login || session.admin !== herald.me?.admin))) this.#accountChanged();
  }

  /** @param {boolean} gap */
  #recover(gap) {
    this.connection.start(); // A request has failed, so the room list may be much newer than the history.
    if (gap) {
      this.#forgetStored();
      this.#searched = new Set();
      this.#reloadCountsAndMarks();
    }
    this.people.retry();
    this.#observer.recover(gap);
  }

  /** @param {WireMessage} wire @param {boolean} live */
  #add(wire, live) {
    const room = this.room(roomKey(wire)),
      message = toMessage(wire),
      own = this.isOwn(message);
    if (own) this.outbox.delivered(message);
    if (this.#deleted.has(message.key) || this.#isDuplicate(room, message)) return;
    // A subscription starts with a replay of the latest messages.
    const isNews =
      remember(this.#received, message.key) &&
      live &&
      !own &&
      (this.publicStream || !room.isPublic) &&
      (message.id ? message.id > Math.max(room.read, this.#lastAtStart) : message.at >= this.#startedAt);
    room.add(message);
    if (message.thread) this.replies.add(message);
    // A replayed message has no reactions, so it must not replace what the history has reported.
    if (wire.files && this.marks.files(message.id).length === 0) this.marks.learn(wire);
    if (!message.id || message.id > this.#lastAtStart) this.typing.set(room.key, message.author, false);
    if (isNews && !message.id) room.hasActivity = true;
    this.#noteMention(room, message);
    if (!room.info && !room.isPublic) this.refresh();
    if (own && live && message.login !== this.herald.me?.login && message.id > this.#lastAtStart) this.herald.check();
    this.#observer.added(room, message, isNews);
  }

  // The server forgets the idempotency keys of messages without history when it restarts, so a retry can deliver a second copy.
  /** @param {Room} room @param {ChatMessage} message */
  #isDuplicate(room, { key, id, login, text, activity }) {
    const hasUniqueId = !id && String(activity.id).startsWith("urn:uuid:");
    return room.recent.some(
      (other) =>
        other.key === key || (hasUniqueId && other.activity.id === activity.id && other.login === login && other.text === text),
    );
  }

  /** @param {WireMessage} wire Its `at` is the time of the edit. */
  #edit(wire) {
    const room = this.room(roomKey(wire)),
      edit = toMessage({ ...wire, at: Math.floor((wire.id ?? 0) / 1000), edited_at: wire.at });
    room.recent = room.recent.map((message) => (message.key === edit.key ? { ...edit, at: message.at } : message));
    this.pages.forgetPrefetched();
    for (const edits of this.#requests) edits.set(edit.key, edit);
    room.mentions.delete(edit.id);
    this.#noteMention(room, edit);
    this.#observer.edited(edit);
  }

  /** @param {string} key */
  #delete(key, thread = 0) {
    const id = storedId(key);
    if (thread) this.replies.delete(thread, id, this.#requests.size > 0);
    remember(this.#deleted, key);
    this.pages.forgetPrefetched();
    for (const room of this.rooms.values()) {
      room.recent = room.recent.filter((message) => message.key !== key);
      room.mentions.delete(id);
      // The event does not name the room, so any count of the server may have included the message, even one that is still loading.
      const mayCount = room.info?.unread && (!id || (id > room.read && id <= room.info.last));
      if (key.split("/")[0].endsWith(".rooms") && (this.#refreshing || mayCount)) this.soon("unread", () => this.refresh());
    }
    this.#observer.deleted(key, thread > 0);
  }

  /** @param {Room} room @param {number} id */
  #moveMarker(room, id) {
    room.read = Math.max(room.read, id);
    // Only the server can count the rest of a partly read room. A list that is still loading may have counted from the old marker.
    if (this.#refreshing || id < (room.info?.last ?? 0)) this.refresh();
  }
}

// The Herald client for browsers and Node. It is one file without dependencies, and the web UI uses it too.
//
//     import { Herald } from "./herald.js";
//     const herald = new Herald("http://127.0.0.1:3781"); // or "https://example.org/herald/"; on the same origin: new Herald()
//     await herald.signIn("carol", "her password"); // a bot: new Herald(address, { login, password }), or { token }
//     herald.subscribe({ rooms: "all", room: (message) => console.log(message.activity) });
//     await herald.publish("Page 12, please.", "7b"); // to the room 7b
//     const { id } = await herald.publish("Thanks.", { with: "bob" }); // a direct message
//     const { messages } = await herald.history({ to: "7b", limit: 50 });
//     const file = await herald.upload(blob, { name: "map.png", signal, onProgress: (sent, total) => {} });
//     await herald.publish("The way there.", { to: "7b", files: [file] });
//
//   Herald (the interface) ──► Outbox (messages to publish) ◄──► Stream (one for each subscription)
//     │ ▲                 └──────────────► Transport (credentials and HTTP) ◄──┘
//     ▼ │
//   Transfer (one for each upload or download)

/** @typedef {Record<string, any>} Activity The content of a message: any JSON object. */
/** @typedef {{login: string, uuid: string, admin: boolean, until: string, guest?: true, needs_second_factor?: true, second_factor_step?: "set_up" | "sign_in"} & Lapse} Me */
/**
 * @typedef {{connected?: true, lapses_at?: string, lapses_soon?: true, renew?: true, renew_every?: number}} Lapse Only the
 *   session of an account that is connected to the server's upstream provider has these fields.
 */
/** @typedef {{to?: string, with?: string}} Room `to` is a group, "@general", "@NAME" or a UUID. `with` is another user. */
/** @typedef {Room & {group?: string, peer?: string}} RoomOfEvent A room with the UUID of its group or of the other user. */
/** @typedef {{activity: Activity, at: number, name: [string, number]}} Message `at` is in ms since 1970, and `name` is the ID. */
/** @typedef {{id: string, name: string, size: number}} StoredFile `name` can be any text, so never use it as a path. */
/** @typedef {StoredFile & {received: number, created_at: number, message?: number}} OwnFile `message` is its message's ID. */
/** @typedef {{files: OwnFile[], used: number, quota: number, max: number}} OwnFiles `max` is 0 while uploads are off. */
/** @typedef {Message & RoomOfEvent & MessageExtras} RoomMessage */
/**
 * @typedef {{id?: number, author?: string, files?: StoredFile[], thread?: number, in_room?: true}} MessageExtras Only a stored
 *   message has an `id`. A reply has the ID of its thread's root in `thread`, and `in_room` if it was also sent to the room.
 */
/**
 * @typedef {{count: number, last: number, authors?: string[]}} Replies The replies to a root. `count` stops at 100, and `last` is
 *   the newest ID. The query `replies: false` adds the UUIDs of up to three recent `authors`.
 */
/** @typedef {RoomOfEvent & {thread: number, following: boolean, read: number, unread: number}} ThreadState */
/**
 * @typedef {ThreadState & {root: StoredMessage | null, reply: StoredMessage | null, replies: Replies}} Thread
 *   `root` is null if it is deleted or unreadable. `reply` is the first unread reply, or else the latest.
 */
/** @typedef {{threads: Thread[], authors: Record<string, Author>, next: number | null}} ThreadPage */
/** @typedef {{emoji: string, count: number, users: string[], me?: boolean}} Reaction `users` has up to 20 UUIDs. */
/**
 * @typedef {RoomMessage & {id: number, author: string, reactions?: Reaction[], pinned?: boolean, saved?: true, replies?: Replies,
 *   deleted?: true}} StoredMessage Only the query `replies: false` returns `deleted` roots, which have an empty `activity`.
 */
/** @typedef {RoomMessage | Receipt | Receipt["id" | "name"]} MessageRef A message, its receipt, its `id` or its `name`. */
/** @typedef {Blob | ArrayBuffer | ArrayBufferView} Bytes It includes a File, a Uint8Array and Node's Buffer. */
/** @typedef {{name: string, private: boolean, archived: boolean}} RoomSettings */
/**
 * @typedef {RoomSettings & {uuid: string, to: string, topic: string, members: number, joined: boolean, temporary?: true,
 *   conversation?: true}} UserRoom
 */
/** @typedef {{replies?: boolean}} TimelineOptions `replies: false` leaves out the replies that were not also sent to the room. */
/**
 * @typedef {TimelineOptions & {thread?: number, fold?: number}} ThreadQuery `thread` selects one thread, and `fold` omits replies
 *   up to an ID.
 */
/**
 * @typedef {Room & ThreadQuery &
 *   {before?: number, after?: number, limit?: number, q?: string, by?: string, pinned?: true, mentions?: true, files?: true,
 *   saved?: true}} Query
 */
/** @typedef {{id: number, count: number}} Mark A conversation is unread from the message `id` on. */
/** @typedef {{text?: string, text_until?: string, paused_until?: string}} UserStatus The times are in the format of RFC 3339. */
/**
 * @typedef {Partial<RoomOfEvent> & {marked?: Mark | null, thread?: number, id?: number, saved?: boolean, favorite?: boolean,
 *   status?: UserStatus}} HabitEvent It has one of `marked`, `saved`, `favorite` and `status`.
 */
/** @typedef {{login: string, name: string, bot?: true, guest?: true}} Author */
/** @typedef {{messages: StoredMessage[], authors: Record<string, Author>, next: number | null}} Page */
/** @typedef {{id?: number, name?: [string, number], stored?: false}} Receipt */
/** @typedef {{activity: Activity, to?: string, posted: boolean, accepted?: boolean}} Waiting An unconfirmed message. */
/**
 * @typedef {object} ClientOptions
 * @property {string} [login] Replaces signIn(), together with `password`. The client then has no session that could expire.
 * @property {string} [password] An app password, or the user's password. It is sent with every request.
 * @property {string | (() => string | Promise<string>)} [token] Replaces signIn(). A function is called for the first token, and
 *   again whenever the server rejects the current token.
 * @property {number} [timeout] The milliseconds after which a request has failed. The default is 60,000.
 * @property {boolean} [plaintext] Allows http:// to another machine, which exposes credentials and messages to the network. A
 *   page's own origin is always allowed.
 */
/**
 * @typedef {object} PublishOptions
 * @property {string} [key] Replaces the generated Idempotency-Key, so that a program can repeat the call after a restart.
 * @property {string} [as] Publishes for this user, with a token that may act for them.
 * @property {AbortSignal} [signal] Gives up, such as `AbortSignal.timeout(5000)`. The message may have been published anyway.
 * @property {(StoredFile | string)[]} [files] Attaches results of upload(), or their IDs, to a room message.
 * @property {number} [thread] Replies in the thread of the room message with this ID. It notifies the thread's followers.
 * @property {boolean} [inRoom] Also sends a reply in a thread to the room, where it counts and notifies like any message.
 */
/**
 * @typedef {object} TransferOptions
 * @property {AbortSignal} [signal] Cancels the transfer.
 * @property {(done: number, total: number, id: string) => void} [onProgress] Gets the bytes that have arrived, and the file's ID.
 */
/**
 * @typedef {object} UploadOptions
 * @property {string} [name] The default is the name of a File.
 * @property {string} [id] Continues an upload of the same bytes that an earlier page or process has left unfinished.
 */
/**
 * @typedef {object} DetailsEvent It has only the fields that belong to one change.
 * @property {string} [to] The room's name.
 * @property {string} [group] The room's UUID.
 * @property {string} [topic]
 * @property {number} [members] The number of members.
 * @property {string} [user] The UUID of the user whom the next three fields describe.
 * @property {({uuid: string, login: string, name: string} & Record<string, any>) | null} [member] The entry in the member list.
 * @property {true} [deleted] The account was deleted, and has left all rooms.
 * @property {{count: number, names: string[]}} [guests] The room's guests. An event with `member` lacks it if there are none.
 * @property {boolean} [online] Only rooms of up to 200 members report it.
 * @property {"presence" | "all"} [missed] Such events were left out.
 */
/**
 * @typedef {object} Listener The options and callbacks of a subscription.
 * @property {(message: Message) => void} [message] Receives public messages.
 * @property {(message: RoomMessage) => void} [room] Receives the user's room messages, which are requested only if this is set.
 * @property {"all"} [rooms] Adds General, user rooms and direct messages to the rooms of the user's groups.
 * @property {string} [to] Subscribes only to this room, without public messages.
 * @property {string} [with] Subscribes only to the direct messages with this user.
 * @property {number} [last] The number of earlier messages to start with if there is no cursor. The default is 50.
 * @property {boolean} [websocket] Uses a WebSocket instead of SSE. The client then also publishes over it, which is much faster.
 * @property {boolean} [withJson] Adds the field `json` to each public message that arrives over SSE. It has the whole message as the
 *   server sent it, so large numbers keep their digits.
 * @property {number} [heartbeat] Asks for a sign of life after this many seconds (1 to 60), and reconnects if two are missing.
 * @property {(message: RoomMessage) => void} [edited] A room message has new content.
 * @property {(name: [string, number], reply?: {thread: number}) => void} [deleted] The message with this ID was deleted. Only a
 *   reply in a thread has the second argument.
 * @property {(marker: RoomOfEvent & {read: number}) => void} [read] A read marker has moved.
 * @property {(state: ThreadState) => void} [thread] A followed thread has a new reply, or the user has read, followed or
 *   unfollowed a thread.
 * @property {(event: HabitEvent) => void} [habit] The user has changed a mark, a saved message, a favourite or the status.
 * @property {() => void} [changed] The user's rooms or permissions have changed.
 * @property {(event: RoomOfEvent & {user: string, online: boolean}) => void} [presence] A member has come online or gone offline.
 * @property {(event: RoomOfEvent & {user: string, joined: boolean}) => void} [members] A user has joined or left a room.
 * @property {(event: DetailsEvent) => void} [details] A member or a topic has changed. The previous two callbacks are then used
 *   only with a server that lacks this event, and `last` also applies to public messages if the cursor is a message's ID.
 * @property {(event: RoomOfEvent & {id: number, reactions: Reaction[], pinned: boolean, files?: StoredFile[]}) => void} [updated]
 *   A message's reactions, pin or files have changed.
 * @property {(event: RoomOfEvent & {author: string}) => void} [typing] A user is typing.
 * @property {() => void} [missedRooms] Some room messages may be missing.
 * @property {(lost: {id: string, count?: number}[]) => void} [missed] Reports lost public messages, counted by server.
 * @property {(session?: Me) => void} [connected] Also called after each reconnect. A browser that subscribes to rooms with its
 *   session cookie gets the current state of that session.
 * @property {(why: Error) => void} [disconnected] The client keeps trying to reconnect. The default calls `onError`.
 */
/**
 * @typedef {object} SubscriptionState
 * @property {string} cursor The position after the latest event. Pass it to subscribe() to resume, also in another process.
 * @property {Promise<string>} ready Resolves to the starting cursor once the server has sent it, and rejects after a refusal.
 * @property {() => void} reconnect Replaces the connection at once, for example after the network has changed.
 * @property {() => Promise<void>} wait Resolves after unsubscribing. Once it is called, a refusal that no retry can correct, such
 *   as a revoked credential, ends the subscription and rejects the promise.
 */
/** @typedef {(() => string) & Readonly<SubscriptionState>} Subscription Calling it unsubscribes and returns the cursor. */

const REQUEST_TIMEOUT_MS = 60_000; // Simultaneous sign-ins queue on the server.
const SILENCE_MS = 40_000; // The server sends a keep-alive every 15 s.
const RECONNECT_MAX_MS = 10_000;
const RETRY_MAX_MS = 4000;
const REPLAY_QUIET_MS = 1000; // A replay has ended when it pauses for this long.
const OVERTAKE_MS = 1000; // Messages to other rooms wait this long for a slow request.
const RECENT_IDS = 1000; // The message IDs that a subscription keeps to detect duplicates.
const SOCKET_WINDOW = 256; // The unconfirmed messages on WebSockets.
const SOCKET_ATTEMPTS = 3; // A subscription uses SSE after this many WebSockets have failed to open.
const SIGN_IN_ATTEMPTS = 3; // A new session does not help if a proxy removes the cookie.
const REDIRECTS = 20; // The limit of fetch() itself.
const STORED_MAX_BYTES = 2 ** 20; // The server stores neither a larger message nor its key.
const TAGGED_REPLIES = 10; // A reply notifies the authors of this many earlier replies.
// The refusals of a reply to a deleted root. With the second code, an earlier attempt has named the thread by a reply.
const ROOT_MAY_BE_GONE = ["activity_absent", "idempotency_key_reused"];
const GENERAL = "ffffffff-ffff-ffff-ffff-ffffffffffff";
const UUID = /^[\da-f]{8}(-[\da-f]{4}){3}-[\da-f]{12}$/i;
const LINEARIZABLE = { "Herald-Consistency": "linearizable" }; // A node first catches up with its cluster.
// The events that a subscription must request.
const OPTIONAL_EVENTS = ["presence", "members", "updated", "typing", "details", "thread", "habit"];

// --- Errors ---

/** An error response from the server, or from a proxy in front of it. */
export class Refused extends Error {
  /**
   * @param {number} status @param {{detail?: string, title?: string, code?: string, field?: string, reason?: string}} problem
   * @param {number} wait
   */
  constructor(status, problem, wait) {
    super(problem.detail || problem.title || `The server responded with status ${status}.`);
    this.name = "Refused";
    this.status = status;
    this.code = problem.code || "";
    /** The request field that caused the error. */
    this.field = problem.field || "";
    /** Why a sign-up link was refused, such as "expired". */
    this.reason = problem.reason || "";
    /** Retry-After in seconds, or 0 if it is absent. */
    this.wait = wait;
  }
}

/** A mistake in the client's address or token, which no retry can correct. */
class SetupError extends Error {}

/** A request without a usable response. */
class NetworkError extends Error {}

/** @param {Response} response */
async function refusal(response) {
  const problem = await response.json().catch(() => null);
  return new Refused(response.status, problem ?? {}, Number(response.headers.get("retry-after")) || 0);
}

/**
 * Explains a failure of fetch(). Only Node reveals why a connection failed.
 * @param {any} cause
 */
function networkError(cause) {
  const { code = "", reason, message } = cause?.cause ?? {};
  const detail = reason || message || code;
  if (!/CERT|UNABLE_TO_VERIFY/.test(code))
    return new NetworkError(`The server is not responding${detail && ` (${detail})`}.`, { cause });
  const remedy = "If the certificate is your own, name its file in NODE_EXTRA_CA_CERTS.";
  return new NetworkError(`The server's certificate was rejected (${detail}). ${remedy}`, { cause });
}

/**
 * Returns whether a failed request can succeed later without any change.
 * @param {unknown} why
 */
const isTransient = (why) =>
  why instanceof Refused
    ? why.status === 408 || why.status === 429 || (why.status > 501 && why.status !== 507)
    : !(why instanceof SetupError);

/**
 * Returns whether a subscription has failed for good. A proxy's error has no code, and can have any status while Herald restarts.
 * @param {unknown} why
 */
const isFinal = (why) => !isTransient(why) && !(why instanceof Refused && (!why.code || why.status >= 500));

/**
 * Passes an error to `onError`, outside the client's own code in case the handler throws.
 * @param {Herald} herald @param {any} why
 */
const report = (herald, why) => queueMicrotask(() => herald.onError(why));

/**
 * Runs one of the program's callbacks, and reports its exception.
 * @param {Herald} herald @param {() => unknown} callback
 */
async function guarded(herald, callback) {
  try {
    return await callback();
  } catch (why) {
    report(herald, why);
  }
}

// --- Helpers ---

/**
 * Returns the milliseconds before the next attempt, with jitter.
 * @param {unknown} why @param {number} failures @param {number} max
 */
const backoff = (why, failures, max) =>
  (why instanceof Refused ? why.wait * 1000 : 0) + Math.min(max, 250 * 2 ** failures) * (0.5 + Math.random() / 2);

/**
 * Settles like the promise, but rejects as soon as the signal aborts.
 * @template T @param {Promise<T>} promise @param {AbortSignal} signal @returns {Promise<T>}
 */
function abortable(promise, signal) {
  return new Promise((resolve, reject) => {
    const abort = () => reject(signal.reason);
    if (signal.aborted) abort();
    signal.addEventListener("abort", abort);
    promise.then(resolve, reject).finally(() => signal.removeEventListener("abort", abort));
  });
}

/**
 * Waits, until the signal aborts at the latest.
 * @param {number} ms @param {AbortSignal} signal @returns {Promise<void>}
 */
function pause(ms, signal) {
  return new Promise((resolve) => {
    const timer = setTimeout(resolve, signal.aborted ? 0 : ms);
    signal.addEventListener("abort", () => resolve(clearTimeout(timer)));
  });
}

/**
 * Runs a request with a signal that aborts after `ms`, also while the body is read. The caller's signal counts until the response.
 * @param {number} ms @param {AbortSignal | undefined} signal @param {(signal: AbortSignal) => Promise<Response>} request
 */
async function withTimeout(ms, signal, request) {
  const [both, timeout] = [new AbortController(), AbortSignal.timeout(ms)];
  const abort = () => both.abort();
  signal?.throwIfAborted();
  signal?.addEventListener("abort", abort);
  timeout.addEventListener("abort", () => both.abort(timeout.reason));
  try {
    return await request(both.signal);
  } catch (why) {
    throw signal?.aborted ? signal.reason : why;
  } finally {
    signal?.removeEventListener("abort", abort);
  }
}

/** Returns a random UUID. crypto.randomUUID would require HTTPS. */
function newId() {
  const bytes = crypto.getRandomValues(new Uint8Array(16));
  bytes[6] = (bytes[6] & 15) | 64;
  bytes[8] = (bytes[8] & 63) | 128;
  const hex = Array.from(bytes, (byte) => byte.toString(16).padStart(2, "0")).join("");
  return `urn:uuid:${hex.replace(/^(.{8})(.{4})(.{4})(.{4})/, "$1-$2-$3-$4-")}`;
}

/**
 * Wraps text in an Activity Streams Note.
 * @param {string} text @param {string} login @returns {Activity}
 */
export function note(text, login) {
  return {
    "@context": "https://www.w3.org/ns/activitystreams",
    type: "Create",
    id: newId(),
    actor: { type: "Person", name: login },
    published: new Date().toISOString(),
    object: { type: "Note", mediaType: "text/plain", content: text },
  };
}

/**
 * Returns the text of a message, or an empty string if it has none.
 * @param {{activity: Activity}} message @returns {string}
 */
export const textOf = ({ activity }) =>
  [activity?.object?.content, activity?.content].find((text) => typeof text === "string") ?? "";

/**
 * Returns the parameters that have a value as a query string.
 * @param {Record<string, unknown>} parameters
 */
const queryOf = (parameters) =>
  Object.entries(parameters)
    .filter(([, value]) => value !== undefined)
    .map(([name, value]) => `${name}=${encodeURIComponent(String(value))}`)
    .join("&");

/** @param {Room} room @returns {Room} */
const roomOf = (room) => ({ to: room.to ?? undefined, with: room.with ?? undefined });

/**
 * A room without a value is often the result of a failed lookup. It must not select the public stream, or all rooms.
 * @param {Room} room
 */
function checkRoom(room) {
  if (("to" in room || "with" in room) && !room.to && !room.with) {
    throw new TypeError("The room is undefined, null or empty. Name a room, omit it, or use reply() to answer a message.");
  }
}

/** @param {string | Query | undefined} query A query, or a room's name or UUID. @returns {Query} */
function asQuery(query) {
  const fields = query && typeof query === "object" ? query : { to: query };
  checkRoom(fields);
  return fields;
}

/** @param {any[]} rest The arguments, from the optional query on. @returns {Query} */
const optionalQuery = (rest) => (rest.length > 0 ? asQuery(rest[0]) : {});

/** @param {Room} room */
const roomQuery = (room) => queryOf(roomOf(room));

/** @param {MessageRef} message @returns {[string, number]} */
function nameOf(message) {
  if (Array.isArray(message)) return message;
  const { id, name } = message && typeof message === "object" ? message : { id: message, name: undefined };
  if (id !== undefined) return ["log.rooms", id];
  if (Array.isArray(name) && !name[0].endsWith(".rooms")) return name;
  throw new Refused(404, { code: "activity_absent", detail: "The message has no ID, because it was not stored." }, 0);
}

/** @param {MessageRef} message */
const pathOf = (message) => `/v1/activities/${nameOf(message).map(encodeURIComponent).join("/")}`;

/**
 * Returns the fields of a note that outlast an edit of its text: the message that it answers, and the files that still exist.
 * @param {StoredMessage} message
 */
function keptByEdit({ activity, files = [] }) {
  const { inReplyTo, tag, attachment } = activity.object ?? activity;
  const kept = [attachment ?? []].flat().filter((entry) => {
    const url = entry?.url;
    return typeof url !== "string" || !url.startsWith(filePath("")) || files.some(({ id }) => filePath(id) === url);
  });
  return { ...(inReplyTo && { inReplyTo, tag }), ...(kept.length > 0 && { attachment: kept }) };
}

/** @param {Bytes} bytes */
function blobOf(bytes) {
  if (bytes instanceof Blob) return bytes;
  if (!(bytes instanceof ArrayBuffer || ArrayBuffer.isView(bytes))) throw new TypeError("Pass a Blob, a File or bytes.");
  return new Blob([/** @type {ArrayBuffer} */ (bytes)], { type: "application/octet-stream" });
}

/** @param {string} id */
const filePath = (id) => `/v1/files/${encodeURIComponent(id)}`;

/**
 * Describes a file for `object.attachment`. The name decides the type only if upload() has not seen the bytes.
 * @param {{id: string, name?: string, imageFormat?: string}} file
 */
function attachmentOf({ id, name, imageFormat }) {
  const format = imageFormat ?? /\.(png|jpe?g|gif|webp)$/.exec(name?.toLowerCase() ?? "")?.[1].replace("jpg", "jpeg");
  const [type, mediaType] = format ? ["Image", `image/${format}`] : ["Document", "application/octet-stream"];
  return { type, name, mediaType, url: filePath(id) };
}

/** @param {Response} response */
const isEventStream = (response) => Boolean(response.headers.get("content-type")?.startsWith("text/event-stream"));

/**
 * Returns the JSON of a response, or null if it has no body.
 * @param {Response} response @returns {Promise<any>}
 */
async function readJson(response) {
  const text = await response.text().catch((why) => Promise.reject(networkError(why)));
  try {
    return text ? JSON.parse(text) : null;
  } catch (cause) {
    throw new Error("The response is not JSON. Check the server's address, and any proxy in between.", { cause });
  }
}

// --- Threads ---

/** @param {Room | string} room @param {number} thread */
const threadPath = (room, thread) => `/v1/threads?${roomQuery(asQuery(room))}&thread=${encodeURIComponent(thread)}`;

/**
 * Returns the root of a thread and its latest replies, newest first, each with its author. The list is empty if the credential
 * may publish but not read.
 * @param {Herald} herald @param {Query} query @param {AbortSignal} signal
 */
async function readThread(herald, query, signal) {
  const read = async (/** @type {Query} */ range) => {
    /** @type {Page} */
    const page = await herald.request("GET", `/v1/messages?${queryOf({ ...query, ...range })}`, undefined, LINEARIZABLE, signal);
    return page.messages.map((message) => ({
      ...message,
      user: page.authors[message.author] ?? { login: message.activity.authenticated_user },
    }));
  };
  try {
    const latest = await read({ limit: TAGGED_REPLIES });
    const first = latest.at(-1)?.thread ? await read({ after: 0, limit: 1 }) : [];
    return [...latest, ...first.filter(({ thread }) => !thread)];
  } catch (why) {
    if (isFinal(why) && why instanceof Refused && why.status !== 401) return [];
    throw why;
  }
}

/** @param {string} login The chat notifies this user. */
const mentionOf = (login) => ({ type: "Mention", name: `@${login}` });

// --- Credentials and HTTP ---

/** @param {string} address @returns {URL} */
const resolved = (address) => new URL(address, globalThis.location?.href);

/**
 * Throws if a request to this address would leave the machine unencrypted. A page has already arrived that way from its origin.
 * @param {string} address
 */
function refusePlaintext(address) {
  let url;
  try {
    url = resolved(address);
  } catch {
    return; // The first request reports an invalid address.
  }
  const { protocol, hostname, origin } = url;
  const isLoopback = /^(localhost|127(\.\d+){3}|\[::(1|ffff:7f\w\w:\w+)\])$/.test(hostname);
  if (protocol !== "http:" || isLoopback || origin === globalThis.location?.origin) return;
  throw new SetupError(`${origin} is not encrypted. Use https://, or pass { plaintext: true } on a network that you trust.`);
}

/** @param {string} location @param {string} base @returns {URL} */
function redirectTarget(location, base) {
  try {
    const url = new URL(location, base);
    if (/^https?:$/.test(url.protocol)) return url;
  } catch {
    // An invalid URL is reported like another scheme.
  }
  throw new NetworkError("The server redirects to an invalid address.");
}

/**
 * Works like fetch(), but no redirect can lead to a plaintext request with credentials or a body.
 * @param {string} url @param {RequestInit} options @param {boolean} plaintext Allows such requests.
 */
async function send(url, options, plaintext) {
  const attempt = (/** @type {RequestRedirect} */ redirect) =>
    fetch(url, { ...options, redirect }).catch((why) => Promise.reject(networkError(why)));
  if (plaintext) return attempt("follow");
  refusePlaintext(url);
  // A browser hides the target of a redirect. It removes the credentials for another origin, but would send the body again.
  if (globalThis.location) return attempt(options.body && resolved(url).origin !== location.origin ? "error" : "follow");
  for (let redirects = 0; redirects <= REDIRECTS; redirects++) {
    const response = await attempt("manual");
    const { status } = response;
    const target = [301, 302, 303, 307, 308].includes(status) && response.headers.get("location");
    if (!target) return response;
    await response.body?.cancel();
    const [next, headers] = [redirectTarget(target, url), new Headers(options.headers)];
    refusePlaintext(next.href);
    if (next.origin !== new URL(url).origin) for (const name of ["Authorization", "Cookie"]) headers.delete(name);
    const becomesGet = status === 303 || (status < 303 && options.method === "POST");
    [url, options] = [next.href, { ...options, headers, ...(becomesGet && { method: "GET", body: undefined }) }];
  }
  throw new NetworkError("The server redirects without end.");
}

/** @param {string} login @param {string} password */
const basicOf = (login, password) => `Basic ${btoa(String.fromCharCode(...new TextEncoder().encode(`${login}:${password}`)))}`;

/** @param {string} login */
const userPath = (login) => `/v1/identities?${queryOf({ login })}`;

/** @param {{login: string, uuid: string, admin?: boolean}} user A user without a session. @returns {Me} */
const meOf = ({ login, uuid, admin = false }) => ({ login, uuid, admin, until: "" });

/**
 * Compares two database revisions. An empty string comes before all others.
 * @param {string} clock @param {string} other
 */
function isEarlier(clock, other) {
  const [[epoch, count], [otherEpoch, otherCount]] = [clock, other].map((one) => one.split(".").map(Number));
  return epoch === otherEpoch ? count < otherCount : epoch < otherEpoch;
}

class Transport {
  /** @type {Map<string, string>} Node has no cookie store. This holds the session cookie and the cookies of proxies. */
  cookies = new Map();
  basic = ""; // The Authorization header for `login`, or of a page on another origin, which cannot use cookies.
  signIns = 0; // The sign-ins in progress.
  account = ""; // The UUID of the access token's user, once the server has named it.
  /** @type {Promise<string> | undefined} Concurrent requests share one call of the token function. */
  #token;
  #doubtsClock = false; // The server may lack the revision in `herald.clock`.
  #herald;
  #accountNamed;

  /** @param {Herald} herald @param {ClientOptions} options @param {(uuid: string, previous: string) => void} accountNamed */
  constructor(herald, { login = "", password = "", token = "", timeout = REQUEST_TIMEOUT_MS, plaintext = false }, accountNamed) {
    if (!Number.isInteger(timeout) || timeout <= 0) throw new TypeError("`timeout` must be a whole number of milliseconds.");
    if (!login !== !password) throw new TypeError(`The option "${login ? "password" : "login"}" is missing or empty.`);
    if (login && token) throw new TypeError("Pass either `login` and `password`, or `token`.");
    if (!plaintext) refusePlaintext(herald.address);
    if (login) this.basic = basicOf(login, password);
    /** The user of a program that keeps its password, so that nobody will sign in after a 401. */
    this.login = login;
    this.#herald = herald;
    this.#accountNamed = accountNamed;
    this.tokenSource = token;
    this.timeout = timeout;
    this.plaintext = plaintext;
  }

  /** Whether requests are authenticated by a cookie, if at all. */
  get usesCookie() {
    return !this.basic && !this.tokenSource;
  }

  /** Whether the program has supplied a token or password that replaces signing in. */
  get hasOwnCredential() {
    return Boolean(this.tokenSource || this.login);
  }

  /** The UUID of the user for whom the client acts, or an empty string if it is unknown. */
  get user() {
    return this.account || this.#herald.me?.uuid || "";
  }

  forget() {
    this.cookies.clear();
    this.basic = this.login = this.tokenSource = this.account = "";
    this.#token = undefined;
  }

  #currentToken() {
    return (this.#token ??= this.#newToken().catch((why) => {
      this.#token = undefined;
      throw why;
    }));
  }

  async #newToken() {
    const source = this.tokenSource;
    const request = (async () => (typeof source === "function" ? source() : source))();
    const token = await abortable(request, AbortSignal.timeout(this.timeout));
    if (typeof token === "string" && /^[\w.~+/=-]+$/.test(token.trim())) return token.trim();
    if (typeof source === "function") throw new Error("The token function returned something other than a token.");
    throw new SetupError("The option `token` is not a token.");
  }

  /**
   * Sends a request with the access token, if there is one, and repeats it once with a new token after a 401.
   * @param {string} method @param {string} path @param {unknown} body @param {Record<string, string>} headers
   * @param {AbortSignal} signal
   */
  async fetch(method, path, body, headers, signal) {
    if (!this.tokenSource || headers.Authorization) return this.#send(method, path, body, headers, signal);
    for (let renews = typeof this.tokenSource === "function"; ; renews = false) {
      const token = this.#currentToken();
      const Authorization = `Bearer ${await abortable(token, signal)}`;
      const response = await this.#send(method, path, body, { ...headers, Authorization }, signal);
      const [account, previous] = [response.headers.get("herald-account"), this.account];
      if (account && account !== previous && this.#token === token) this.#accountNamed((this.account = account), previous);
      if (response.status !== 401 || !renews) return response;
      await response.body?.cancel();
      if (this.#token === token) this.#token = undefined;
    }
  }

  /**
   * Sends a request, and follows the database revision. A server that lacks the client's revision is either behind its cluster or
   * was rolled back. A linearizable request is safe in both cases, and only after a rollback does it return an earlier revision.
   * @param {string} method @param {string} path @param {unknown} body @param {Record<string, string>} headers
   * @param {AbortSignal} signal
   */
  async #send(method, path, body, headers, signal) {
    const herald = this.#herald;
    const known = herald.clock;
    const { "Herald-Clock": required, ...others } = headers;
    const verifies = required === known && this.#doubtsClock;
    let clock = "";
    try {
      const response = await this.#exchange(method, path, body, verifies ? { ...others, ...LINEARIZABLE } : headers, signal);
      clock = response.headers.get("herald-clock") ?? "";
      const rolledBack = verifies && response.ok && clock && isEarlier(clock, known) && herald.clock === known;
      if (rolledBack || isEarlier(herald.clock, clock)) herald.clock = clock;
      if (rolledBack) guarded(herald, () => herald.rolledBack(known));
      return response;
    } finally {
      if (clock) this.#doubtsClock = isEarlier(clock, known) && isEarlier(clock, herald.clock);
      // The request may have timed out while the server waited for the revision, or for a quorum.
      else if (required) this.#doubtsClock = !verifies;
    }
  }

  /**
   * @param {string} method @param {string} path @param {unknown} body @param {Record<string, string>} headers
   * @param {AbortSignal} signal
   */
  async #exchange(method, path, body, headers, signal) {
    const url = this.#herald.address + path;
    const plain = body === undefined || body instanceof Blob;
    const options = {
      method,
      headers: {
        ...(this.basic && { Authorization: this.basic }),
        ...headers,
        ...this.#cookieHeaders(),
        ...(!plain && { "Content-Type": "application/json" }),
      },
      body: plain ? body : JSON.stringify(body),
    };
    if (!/^https?:\/\//i.test(url) && !(globalThis.location && !/^\w+:/.test(url))) {
      throw new SetupError("The server's address must start with http:// or https://.");
    }
    try {
      new Request(url, options); // fetch() reports an invalid request like a network failure.
    } catch (cause) {
      throw new SetupError("The request has an invalid address, method or header.", { cause });
    }
    const response = await send(url, { ...options, signal, cache: "no-cache" }, this.plaintext);
    this.#remember(response.headers);
    return response;
  }

  /** @returns {Record<string, string>} */
  #cookieHeaders() {
    if (this.cookies.size === 0) return {};
    const Cookie = Array.from(this.cookies, (pair) => pair.join("=")).join("; ");
    // Sec-Fetch-Site tells the server that no other site caused this request.
    return { Cookie, Origin: new URL(this.#herald.address).origin, "Sec-Fetch-Site": "none" };
  }

  /**
   * Keeps the cookies of a response. Browsers hide Set-Cookie.
   * @param {Headers} headers
   */
  #remember(headers) {
    for (const [header, text] of headers) {
      const [, name, value] = (header === "set-cookie" && /^([^=;]+)=([^;]*)/.exec(text)) || [];
      if (value) this.cookies.set(name, value);
      else if (name) this.cookies.delete(name);
    }
  }

  /**
   * Creates a WebSocket with the client's credentials.
   * @param {string} path @param {AbortSignal} signal
   */
  async webSocket(path, signal) {
    const url = resolved(this.#herald.address + path).href.replace(/^http/, "ws");
    const protocols = this.tokenSource ? ["herald", `bearer.${await abortable(this.#currentToken(), signal)}`] : [];
    signal.throwIfAborted();
    if (this.tokenSource || (this.cookies.size === 0 && !this.basic)) return new WebSocket(url, protocols);
    const headers = { ...this.#cookieHeaders(), ...(this.basic && { Authorization: this.basic }) };
    return new WebSocket(url, /** @type {any} */ ({ headers })); // Node accepts headers here.
  }
}

// --- The authorization code flow with PKCE, for Herald.authorize() ---

const SIGN_IN_KEY = "herald.authorize"; // The entry of sessionStorage that holds a PendingSignIn. It never holds a token.
const RELOAD = "Reload the page to sign in again.";

/** @typedef {{client: string, timeout?: number, plaintext?: boolean}} AuthorizeOptions `client` is the application's name. */
/** @typedef {{application: string, state: string, verifier: string, page: string, attempts: number}} PendingSignIn */

/** @type {WeakMap<Herald, () => void>} Revokes the grant of a client that authorize() has returned. */
const revokers = new WeakMap();

/** @param {Uint8Array} bytes */
const base64url = (bytes) =>
  btoa(String.fromCharCode(...bytes))
    .replaceAll("+", "-")
    .replaceAll("/", "_")
    .replaceAll("=", "");

/** The code flow of one page. It spans two page loads: the first redirects to Herald, and the second has Herald's response. */
class CodeFlow {
  /** @type {Record<string, string>} The parameters of the next token request: first the code, then the latest refresh token. */
  #grant = {};
  /** @type {Refused | undefined} Why the grant has ended. */
  #ended;
  #abandoned = false; // The sign-in has failed, or the page has signed out.
  #issuer;
  #client;
  #timeout;
  #plaintext;
  #redirectUri;
  #herald;

  /** @param {string | URL} address @param {Partial<AuthorizeOptions>} options */
  constructor(address, { client, timeout = REQUEST_TIMEOUT_MS, plaintext = false } = {}) {
    if (!globalThis.document) throw new SetupError("Herald.authorize() needs a web page. Elsewhere, use the option `token`.");
    if (!isSecureContext) throw new SetupError("Signing in needs HTTPS. Serve this page over HTTPS, or from localhost.");
    if (!client || typeof client !== "string") throw new TypeError("Pass the application's name in the option `client`.");
    if (!/^https?:\/\//i.test(String(address))) throw new SetupError("The server's address must start with http:// or https://.");
    this.#herald = new Herald(new URL(address), { token: () => this.#nextToken(), timeout, plaintext });
    this.#issuer = this.#herald.address;
    this.#client = client;
    this.#timeout = timeout;
    this.#plaintext = plaintext;
    this.#redirectUri = location.origin + location.pathname;
    this.application = `${client} at ${this.#issuer}`;
  }

  /** @returns {Promise<Herald>} */
  async run() {
    // The browser may keep the page in its back/forward cache, and later discards it without an event. So every pagehide ends
    // the grant, and a page that returns from the cache needs a new sign-in.
    addEventListener("pagehide", () => this.#revoke());
    addEventListener("pageshow", ({ persisted }) => persisted && !this.#abandoned && location.reload());
    try {
      return await this.#signIn();
    } catch (why) {
      this.#abandon();
      throw why;
    }
  }

  /** @returns {Promise<Herald>} */
  async #signIn() {
    const pending = this.#takePending();
    const response = new URLSearchParams(location.search);
    if (pending?.state === response.get("state")) return this.#finish(pending, response);
    // The page's own query may have a `state` or a `code` too.
    if (!response.has("state") || !response.has("iss")) return this.#redirect((pending?.attempts ?? 0) + 1);
    history.replaceState(history.state, "", this.#redirectUri);
    throw new Error(`This tab did not start that sign-in. ${RELOAD}`);
  }

  /** @returns {PendingSignIn | undefined} */
  #takePending() {
    try {
      const text = sessionStorage.getItem(SIGN_IN_KEY);
      sessionStorage.removeItem(SIGN_IN_KEY);
      const pending = JSON.parse(text ?? "{}");
      return pending.application === this.application ? pending : undefined;
    } catch (cause) {
      throw new SetupError("Signing in needs sessionStorage. Allow this site to store data.", { cause });
    }
  }

  /**
   * Sends the browser to Herald. Only this tab knows the verifier, so a stolen code is useless.
   * @param {number} attempts The redirects since the last response, including this one. @returns {Promise<never>}
   */
  async #redirect(attempts) {
    if (attempts > SIGN_IN_ATTEMPTS) {
      const remedy = "If that fails, check that no redirect or router removes the query before Herald.authorize() runs.";
      throw new Error(`The last ${SIGN_IN_ATTEMPTS} sign-ins did not finish. ${RELOAD} ${remedy}`);
    }
    const random = () => base64url(crypto.getRandomValues(new Uint8Array(32)));
    const pending = { application: this.application, state: random(), verifier: random(), page: location.href, attempts };
    const digest = await crypto.subtle.digest("SHA-256", new TextEncoder().encode(pending.verifier));
    sessionStorage.setItem(SIGN_IN_KEY, JSON.stringify(pending));
    const query = queryOf({
      response_type: "code",
      client_id: this.#client,
      redirect_uri: this.#redirectUri,
      scope: "openid stream",
      state: pending.state,
      code_challenge: base64url(new Uint8Array(digest)),
      code_challenge_method: "S256",
    });
    location.replace(`${this.#issuer}/oauth/authorize?${query}`); // A new entry in the history would trap the Back button.
    return new Promise(() => {});
  }

  /** @param {PendingSignIn} pending @param {URLSearchParams} response */
  async #finish({ page, verifier }, response) {
    history.replaceState(history.state, "", page);
    const { iss = "an unnamed server", code = "", error, error_description } = Object.fromEntries(response);
    if (iss !== this.#issuer) {
      throw new SetupError(`The sign-in came from ${iss}, not from ${this.#issuer}. Use the server's configured \`address\`.`);
    }
    if (error) throw new Refused(403, { code: error, detail: `The sign-in failed: ${error_description ?? error}.` }, 0);
    this.#grant = { grant_type: "authorization_code", code, redirect_uri: this.#redirectUri, code_verifier: verifier };
    revokers.set(this.#herald, () => this.#abandon());
    await this.#herald.identify();
    return this.#herald;
  }

  #abandon() {
    this.#abandoned = true;
    this.#revoke();
  }

  // Each page load creates a grant, and their number is limited. Abandoned grants would displace those of the user's open pages.
  #revoke() {
    const { code, refresh_token: token } = this.#grant;
    if (token) this.#beacon("revoke", { token }); // A token that a refresh in progress has replaced still ends its grant.
    if (!code || this.#ended) return;
    // The exchange has no response, so only the code identifies the grant. Herald ends the grant of a code that is used twice.
    // The exchange itself may never arrive, so it does not count as a use.
    this.#beacon("token", this.#grant);
    this.#beacon("token", this.#grant);
  }

  /**
   * Sends a request that outlives the page.
   * @param {string} endpoint @param {Record<string, string>} parameters
   */
  #beacon(endpoint, parameters) {
    navigator.sendBeacon(`${this.#issuer}/oauth/${endpoint}`, new URLSearchParams({ ...parameters, client_id: this.#client }));
  }

  /** @returns {Promise<string>} */
  async #nextToken() {
    if (this.#ended) throw this.#ended;
    const body = new URLSearchParams({ ...this.#grant, client_id: this.#client });
    const request = { method: "POST", body, signal: AbortSignal.timeout(this.#timeout) };
    const response = await send(`${this.#issuer}/oauth/token`, request, this.#plaintext);
    if (!response.ok) throw await this.#refusal(response);
    const { access_token, refresh_token, scope } = await readJson(response);
    this.#grant = { grant_type: "refresh_token", refresh_token };
    if (scope.split(" ").includes("stream")) return access_token;
    throw new SetupError(`The application may not use messages. Run: herald app modify ${this.#client} --stream --room ROOM`);
  }

  /**
   * Only Herald's own refusal ends the grant. The refresh token outlasts an outage, and any error of a proxy.
   * @param {Response} response
   */
  async #refusal(response) {
    if (response.status !== 400 && response.status !== 401) return refusal(response);
    const { error, error_description } = (await response.json().catch(() => null)) ?? {};
    if (!error_description) return refusal(response);
    const remedy = error === "invalid_client" ? `Check that ${this.#client} is registered with --public.` : RELOAD;
    return (this.#ended = new Refused(401, { code: error, detail: `You are not signed in: ${error_description}. ${remedy}` }, 0));
  }
}

// --- Subscribing ---

/**
 * Parses Server-Sent Events. EventSource is not used because it hides error responses and dead connections.
 * @param {ReadableStream<Uint8Array>} body @param {() => void} alive Called when data arrives.
 * @param {boolean} [withJson] See Listener.
 */
async function* serverSentEvents(body, alive, withJson) {
  const reader = body.pipeThrough(new TextDecoderStream()).getReader();
  for (let text = ""; ;) {
    const { done, value } = await reader.read().catch((why) => Promise.reject(networkError(why)));
    if (done) return;
    alive();
    const blocks = (text + value).split("\n\n");
    text = blocks.pop() || "";
    for (const block of blocks) {
      const event = { event: "", id: "", data: "", thread: "" };
      // Other line breaks, such as U+2028, are content.
      for (const line of block.split("\n")) {
        const [, name, rest] = /^(event|id|data|thread): ?(.*)$/s.exec(line) || [];
        if (name) event[/** @type {"id"} */ (name)] += rest;
      }
      const data = event.data ? JSON.parse(event.data) : null;
      yield { ...event, data: withJson && data && !event.event ? { ...data, json: event.data } : data };
    }
  }
}

/**
 * Converts a WebSocket message to the event that SSE would deliver, or to a "reply".
 * @param {Record<string, any>} line
 */
function eventOf({ command, cursor: id = "", ...data }) {
  if (command === "ACTIVITY_BROADCAST") return { id, event: "", data };
  if (command === "ROOM_BROADCAST") return { id, event: "room", data };
  const { edited, message, ...rest } = data;
  if (edited) return { id, event: "edited", data: { ...rest, name: edited, id: message } };
  if ("read" in data) return { id, event: "read", data };
  const event = ["gone", "missed", "changed", ...OPTIONAL_EVENTS].find((field) => field in data);
  return event ? { id, event, data: data[event], thread: data.thread } : { id, event: "reply", data };
}

/**
 * Waits until a WebSocket is open, and returns its events. Returns null if it does not open.
 * @param {WebSocket} socket @param {AbortSignal} signal Closes the socket. @param {() => void} alive Called when data arrives.
 */
async function webSocketEvents(socket, signal, alive) {
  /** @type {string[]} */
  const lines = [];
  let wake = () => {};
  let ended = false;
  const change = () => new Promise((resolve) => (wake = () => resolve(undefined)));
  const end = () => {
    ended = true;
    wake();
  };
  socket.onopen = () => wake();
  socket.onclose = socket.onerror = end;
  socket.onmessage = ({ data }) => {
    lines.push(data);
    alive();
    wake();
  };
  signal.addEventListener("abort", () => {
    socket.close();
    end();
  });
  await change();
  if (ended && lines.length === 0) return null;
  return (async function* () {
    while (lines.length > 0 || !ended) {
      if (lines.length === 0) await change();
      for (const line of lines.splice(0)) yield eventOf(JSON.parse(line));
    }
  })();
}

/** The sending side of a subscription's WebSocket. */
class Uplink {
  sent = 0; // The server identifies a refused message by this count.
  storesRooms = false; // The server acknowledges room messages on this socket.

  /** @param {WebSocket} socket @param {string} user The UUID of its user, if known. @param {string} login The login, if known. */
  constructor(socket, user, login) {
    this.socket = socket;
    this.user = user;
    this.login = login;
  }
}

/** One subscription. It reconnects from its cursor until it is closed. */
class Stream {
  connected = false;
  replayEnded = false; // From then on, the outbox knows which of its messages were published.
  /** @type {ReturnType<typeof setTimeout> | undefined} The outbox's timer for the end of the replay. */
  replayTimer;
  /** @type {unknown} Why the latest attempt failed. It is null while the connection is good. */
  failure = null;
  /** @type {Uplink | null} */
  uplink = null;
  #closed = false;
  #attempt = new AbortController();
  #failures = 0;
  #socketFailures = 0;
  #signIns = 0; // The 401 responses since the last good connection after which the user has signed in.
  #anonymous = false; // Rooms were refused to a client that has not signed in.
  /** @type {Set<string>} The causes that were reported since the last good connection. */
  #reported = new Set();
  #recent = { message: new Set(), room: new Set() };
  /** @type {(cursor: string) => void} */
  #started = () => {};
  /** @type {(why: unknown) => void} */
  #refused = () => {};
  /** @type {{resolve: () => void, reject: (why: unknown) => void}[]} The callers of wait(). */
  #waiters = [];
  /** @type {Error | undefined} The refusal that has ended the subscription. */
  #finalError;
  #herald;
  #transport;
  #outbox;
  #on;

  /** @param {Herald} herald @param {Transport} transport @param {Outbox} outbox @param {Listener} on @param {string} cursor */
  constructor(herald, transport, outbox, on, cursor) {
    this.#herald = herald;
    this.#transport = transport;
    this.#outbox = outbox;
    this.#on = on;
    this.cursor = cursor;
    /** @type {Promise<string>} */
    this.ready = new Promise((resolve, reject) => ([this.#started, this.#refused] = [resolve, reject]));
    this.ready.catch(() => {}); // Nobody has to wait for it.
    this.#run();
  }

  close() {
    this.#closed = true;
    this.#outbox.streams.delete(this);
    this.#refused(new Error("The subscription was closed before it started."));
    for (const { resolve } of this.#waiters) resolve();
    this.reconnect();
  }

  /** @returns {Promise<void>} */
  wait() {
    if (this.#finalError) return Promise.reject(this.#finalError);
    return new Promise((resolve, reject) => (this.#closed ? resolve() : this.#waiters.push({ resolve, reject })));
  }

  reconnect() {
    this.#anonymous = false;
    this.#attempt.abort();
    this.#disconnect(null);
  }

  /**
   * Returns whether this subscription receives the messages of a group or General, or public messages if `to` is undefined.
   * @param {string} [to]
   */
  covers(to) {
    const on = this.#on;
    if (this.#hasOneRoom) return false;
    return to === undefined || Boolean(on.room && (on.rooms || !/^(@general|[f-]{36})$/i.test(to)));
  }

  get #hasOneRoom() {
    return (this.#on.to ?? this.#on.with) !== undefined;
  }

  /** @param {unknown} failure */
  #disconnect(failure) {
    const { uplink } = this;
    Object.assign(this, { connected: false, replayEnded: false, uplink: null, failure });
    clearTimeout(this.replayTimer);
    this.#outbox.disconnected(uplink);
  }

  async #run() {
    while (!this.#closed) {
      const { me } = this.#herald;
      const { signal } = (this.#attempt = new AbortController());
      try {
        await this.#read(signal);
        this.#disconnect(null);
      } catch (why) {
        if (!signal.aborted) await this.#recover(/** @type {Error} */ (why), me, signal);
      }
    }
  }

  /**
   * Reports a failure, and waits for the next attempt.
   * @param {Error} why @param {Me | null} me @param {AbortSignal} signal
   */
  async #recover(why, me, signal) {
    const herald = this.#herald;
    const on = this.#on;
    const unauthorized = why instanceof Refused && why.status === 401;
    this.#disconnect(why);
    if (unauthorized && herald.me && (herald.me !== me || (await guarded(herald, () => herald.signedOut())))) {
      if (++this.#signIns < SIGN_IN_ATTEMPTS || this.#closed) return;
      ({ signal } = this.#attempt = new AbortController()); // The sign-in has aborted the previous one.
    }
    if (signal.aborted) return;
    // A stale cookie must not lock an anonymous reader out of the public stream.
    const becomesAnonymous = unauthorized && !herald.me && !this.#transport.hasOwnCredential && !this.#anonymous;
    if (why instanceof Refused && why.code === "credentials_wrong" && this.#transport.hasOwnCredential) {
      const detail = `${why.message}. Check whether the credential was revoked, or the account was disabled or renamed.`;
      why = new Refused(401, { ...why, detail }, 0);
    }
    if (becomesAnonymous) this.#anonymous = true;
    else if (!isTransient(why)) this.#refused(why);
    if (!becomesAnonymous && isFinal(why) && this.#waiters.length > 0) {
      this.#finalError = why;
      for (const { reject } of this.#waiters) reject(why);
      return this.close();
    }
    // One failure may be a restart.
    if (this.#failures++ > 0) {
      if (on.disconnected) this.#call(on.disconnected, why);
      else this.#reportOnce(why);
    }
    await pause(backoff(why, this.#failures, RECONNECT_MAX_MS), signal);
  }

  /** @param {Error} why */
  #reportOnce(why) {
    if (!this.#reported.has(why.message)) report(this.#herald, why);
    this.#reported.add(why.message);
  }

  /** @param {((...values: any[]) => void) | undefined} callback @param {unknown} [value] @param {unknown[]} more */
  #call(callback, value, ...more) {
    if (callback) guarded(this.#herald, () => callback.call(this.#on, value, ...more));
  }

  /**
   * Reads one connection until it fails. Returns only to start again without the cursor.
   * @param {AbortSignal} stop
   */
  async #read(stop) {
    const on = this.#on;
    const { heartbeat } = on; // The caller may choose another interval for the next connection.
    const connection = new AbortController();
    /** @type {ReturnType<typeof setTimeout> | undefined} */
    let silence;
    const alive = () => {
      clearTimeout(silence);
      const giveUp = () => connection.abort(new NetworkError("The server is not responding."));
      silence = setTimeout(giveUp, heartbeat ? (heartbeat * 2 + 1) * 1000 : SILENCE_MS);
    };
    stop.addEventListener("abort", () => connection.abort());
    try {
      alive();
      const { events, response, session, uplink, warnings } = await this.#connect(connection.signal, alive, heartbeat);
      stop.throwIfAborted();
      const now = Date.parse(response.headers.get("date") || "");
      Object.assign(this, { connected: true, failure: null, uplink });
      for (const warning of warnings) this.#reportOnce(new Error(warning));
      this.#outbox.awaitReplay(this);
      this.#call(on.connected, session);
      for await (const { event, id, data, thread } of events) {
        stop.throwIfAborted();
        // The server does not know the cursor. Its latest messages are the best replacement, unless the caller chose the start.
        const restarts = event === "missed" && data.length === 0 && on.last === undefined && /\D/.test(this.cursor);
        if (id) this.#advance(id, warnings);
        this.#dispatch(event, data, now, Number(thread));
        if (restarts) return void (this.cursor = "");
      }
      throw connection.signal.reason ?? new NetworkError("The connection was closed.");
    } finally {
      connection.abort();
      clearTimeout(silence);
    }
  }

  /**
   * Only a cursor proves that a connection is good, because a proxy may send the headers and nothing else.
   * @param {string} cursor @param {string[]} warnings The causes that still apply.
   */
  #advance(cursor, warnings) {
    this.cursor = cursor;
    if (this.#failures > 0) this.#reported = new Set(warnings);
    this.#failures = this.#signIns = 0;
    this.#started(cursor);
  }

  /** @param {string} path @param {AbortSignal} signal */
  async #get(path, signal) {
    const response = await this.#transport.fetch("GET", path, undefined, {}, signal);
    if (!response.ok) throw await refusal(response);
    return response;
  }

  /** @param {AbortSignal} signal @param {() => void} alive @param {number} [heartbeat] */
  async #connect(signal, alive, heartbeat) {
    const on = this.#on;
    const transport = this.#transport;
    if (transport.login && !this.#herald.me) await this.#herald.identify(signal);
    const events = this.#optionalEvents();
    const warnings = [];
    const rooms = Boolean(on.room || (events && !this.#hasOneRoom)) && !this.#anonymous;
    if (this.#hasOneRoom && on.message && !on.room)
      warnings.push("A room's messages go to the callback `room`, not to `message`.");
    const resumes = this.#recent.message.size + this.#recent.room.size > 0;
    // A message's ID is no position in the public stream. With `details`, the server replays the latest public messages instead.
    const replays = !this.cursor || (on.details && /^(\d+|start)$/.test(this.cursor));
    const query = {
      since: this.cursor || undefined,
      last: replays ? (on.last ?? (resumes ? RECENT_IDS : 50)) : undefined,
      ...(this.#hasOneRoom ? roomOf(on) : rooms && { rooms: on.rooms || true }),
      events,
      heartbeat,
    };
    // A browser drops an expired cookie. The server would then see an anonymous reader, whose cursor passes over room messages.
    const checksSession = this.#herald.me && transport.usesCookie && (on.websocket || (rooms && transport.cookies.size === 0));
    const session = checksSession ? await this.#checkSession(signal) : undefined;
    // A browser cannot send a password when it opens a WebSocket.
    if (on.websocket && !(transport.basic && globalThis.location)) {
      const me = (transport.basic && this.#herald.me) || session;
      const opened = globalThis.WebSocket && (await this.#openWebSocket(query, me, signal, alive));
      if (opened) return { ...opened, session, warnings };
      const remedy = globalThis.WebSocket ? "Check that the proxy forwards them." : "Node 20 needs --experimental-websocket.";
      warnings.push(`WebSockets do not work here, so the subscription uses SSE. ${remedy}`);
    }
    const response = await this.#get(`/v1/activities?${queryOf(query)}`, signal);
    if (!response.body || !isEventStream(response)) {
      throw new Error("The response is not a stream of events. Check the server's address, and any proxy in between.");
    }
    return { events: serverSentEvents(response.body, alive, this.#on.withJson), response, session, uplink: null, warnings };
  }

  /** Returns the value of `events=`. */
  #optionalEvents() {
    const wanted = OPTIONAL_EVENTS.filter((name) => !this.#anonymous && this.#on[/** @type {keyof Listener} */ (name)]);
    const requested = wanted.filter((name) => !wanted.includes("details") || !["presence", "members"].includes(name));
    return requested.map((name) => (name === "thread" || name === "habit" ? `${name}s` : name)).join() || undefined;
  }

  /** @param {AbortSignal} signal @returns {Promise<Me>} */
  async #checkSession(signal) {
    const session = await readJson(await this.#get("/v1/sessions/self", signal));
    if (session.uuid !== this.#herald.me?.uuid) throw new Refused(401, { detail: "Another user has signed in." }, 0);
    return session;
  }

  /**
   * Returns null if the caller should use SSE instead.
   * @param {{heartbeat?: number}} query @param {Me | undefined} session @param {AbortSignal} signal @param {() => void} alive
   */
  async #openWebSocket(query, session, signal, alive) {
    const transport = this.#transport;
    // A WebSocket hides the status of a refusal, so an ordinary request checks the credential and renews a token first.
    const { to } = this.#on;
    const check = transport.tokenSource && to ? `/v1/read?${queryOf({ to })}` : "/v1/groups?limit=1";
    const response = await this.#get(transport.hasOwnCredential ? check : "/v1/about", signal);
    await readJson(response);
    // A public message must name its sender.
    const looksUp = transport.account && !this.#hasOneRoom;
    const user = looksUp ? await readJson(await this.#get(`/v1/identities/${transport.account}`, signal)) : session;
    const socket = await transport.webSocket(`/v1/stream?${queryOf({ ...query, heartbeat: query.heartbeat ?? 15 })}`, signal);
    const events = await webSocketEvents(socket, signal, alive);
    signal.throwIfAborted();
    if (!events && ++this.#socketFailures < SOCKET_ATTEMPTS) throw new NetworkError("The WebSocket did not open.");
    if (!events) return null;
    this.#socketFailures = 0;
    const authenticated = session || transport.tokenSource;
    return { events, response, uplink: authenticated ? new Uplink(socket, transport.user, user?.login ?? "") : null };
  }

  /**
   * @param {string} event @param {any} data @param {number} now The server's time when the connection opened.
   * @param {number} thread The root of a deleted reply.
   */
  #dispatch(event, data, now, thread) {
    const on = this.#on;
    switch (event) {
      case "":
        return data && this.#deliver("message", data, now);
      case "room":
        return this.#deliver("room", data, now);
      case "gone":
        return this.#call(on.deleted, data, ...(thread ? [{ thread }] : []));
      case "missed":
        return data === "rooms" ? this.#call(on.missedRooms) : this.#call(on.missed, data);
      case "reply":
        return this.uplink && this.#outbox.replied(this.uplink, data);
      case "edited":
      case "read":
      case "changed":
      case "presence":
      case "members":
      case "updated":
      case "typing":
      case "details":
      case "thread":
      case "habit":
        return this.#call(on[event], data);
    }
  }

  /** @param {"message" | "room"} kind @param {RoomMessage} message @param {number} now */
  #deliver(kind, message, now) {
    const name = message.name.join(" ");
    const recent = this.#recent[kind];
    if (recent.has(name)) return;
    recent.add(name);
    if (recent.size > RECENT_IDS) recent.delete(recent.values().next().value);
    // The server may still be publishing what this client sent over its previous WebSocket.
    const isOwn = this.#outbox.received(message);
    if (!this.replayEnded && (isOwn || !(message.at >= now))) this.#outbox.awaitReplay(this);
    this.#call(kind === "room" ? this.#on.room : this.#on.message, message);
  }
}

// --- Publishing ---

/** A message from the call of publish() until its promise settles. */
class Pending {
  posted = false; // It was sent, and is not known to have failed.
  accepted = false; // The server has it, and only its delivery to this client is outstanding.
  mayBePublished = false; // An attempt has ended without a response from the server.
  awaitsEcho = false; // A subscription was going to deliver it when it was sent.
  needsAllRooms = false; // It may be in a user room, which a subscription delivers only if it also delivers General.
  /** @type {"" | "id" | "copy"} What arrived during the last POST: a message with the same `id`, or an exact copy. */
  echo = "";
  /** @type {Receipt} */
  receipt = {};
  attempts = 0;
  /** @type {unknown} Why the latest attempt failed. */
  failure = null;
  /** @type {AbortController | null} Set while its POST is in flight. */
  request = null;
  /** @type {Uplink | null} Set while it is in flight on a WebSocket. */
  uplink = null;
  number = 0; // Its position among the messages of that WebSocket.
  needsHttp = false; // A WebSocket did not take it, and only HTTP gives a precise reason.
  /** @type {ReturnType<typeof setTimeout> | undefined} Set while it waits for a retry. */
  timer;
  user = ""; // The UUID of the only user who may publish it.
  /** @type {(receipt?: Receipt) => void} */
  done = () => {};
  /** @type {(why: unknown) => void} */
  failed = () => {};

  /**
   * Copies the content. Throws if the message could never be sent.
   * @param {string | Activity} what @param {string | Room | undefined} where
   * @param {PublishOptions & {replied?: RoomMessage}} options
   * @param {string} login
   */
  constructor(what, where, { key, as, replied, files = [], thread = replied?.thread, inRoom }, login) {
    const room = typeof where === "object" ? roomOf(where) : { to: where };
    this.isPublic = (room.to ?? room.with) === undefined;
    if (typeof where === "object" && this.isPublic)
      throw new TypeError("Name the room in `to` or `with`, or pass `public: true`.");
    if (key !== undefined && !/^[ -~]{1,255}$/.test(key)) throw new TypeError("A key has 1 to 255 printable ASCII characters.");
    if (typeof what !== "string" && (typeof what !== "object" || !what || Array.isArray(what))) {
      throw new TypeError("A message is a string or an object.");
    }
    if (thread !== undefined && (this.isPublic || !Number.isSafeInteger(thread) || thread < 1)) {
      throw new TypeError("`thread` needs a room, and must be a number: the ID of a message in that room.");
    }
    if (inRoom && !thread && !replied) throw new TypeError("`inRoom` needs `thread`.");
    this.thread = thread;
    this.inRoom = Boolean(inRoom);
    this.replied = replied;
    this.isText = typeof what === "string";
    this.to = room.to;
    this.room = room;
    this.as = as;
    const attached = files.map((file) => (typeof file === "string" ? { id: file } : file));
    this.files = files.length > 0 ? attached.map(({ id }) => id) : undefined;
    this.query = queryOf({ ...room, as, files: this.files });
    this.queue = queueName(room);
    /** Set if the response confirms the message, instead of a subscription. */
    this.target = typeof where === "object" || key !== undefined || as !== undefined ? { ...room, as } : undefined;
    /** The Idempotency-Key, with which a retry is not published twice. */
    this.key = key === undefined ? newId() : String(key).trim();
    /** This client generated the `id`, so no other message has it. */
    this.generated = !this.target && (typeof what === "string" || what.id === undefined);
    let activity = typeof what === "string" ? note(what, as ?? login) : this.generated ? { ...what, id: newId() } : what;
    if (typeof what === "string" && (replied?.id || thread)) {
      activity.object.inReplyTo = `log.rooms/${replied?.id ?? thread}`;
      if (!thread) activity.object.tag = [mentionOf(replied?.activity.authenticated_user)];
    }
    if (typeof what === "string" && files.length > 0) activity.object.attachment = attached.map(attachmentOf);
    // A repeat with the caller's key must have the same content, so such a note has no random ID and no timestamp.
    if (typeof what === "string" && key !== undefined)
      activity = { ...activity, id: undefined, published: undefined, actor: undefined };
    const json = JSON.stringify(activity);
    this.bytes = new TextEncoder().encode(json).length;
    /** @type {Activity} */
    this.activity = JSON.parse(json);
    this.idText = JSON.stringify(this.activity.id);
  }

  /** Whether the server recognizes a retry, even after a restart. */
  get isRepeatable() {
    return !this.isPublic && this.key !== "" && this.bytes <= STORED_MAX_BYTES;
  }

  /** Whether only a subscription can tell if the message was published already. */
  get needsReplay() {
    return !this.isRepeatable || (!this.generated && this.activity.published !== undefined);
  }

  /** Whether it was sent, and nothing but a subscription will report on it. */
  get isUnconfirmed() {
    return this.posted && !this.request && !this.uplink;
  }

  /**
   * Returns whether a received message has this content, room and author.
   * @param {RoomMessage} received @param {Me | null} me
   */
  isCopy(received, me) {
    const content = (/** @type {Activity} */ one) => JSON.stringify({ ...one, authenticated_user: undefined });
    return (
      [received.group, received.to].some((room) => room?.toLowerCase() === this.to?.toLowerCase()) &&
      (!me || me.login === received.activity.authenticated_user) &&
      content(this.activity) === content(received.activity)
    );
  }
}

/**
 * Names the queue whose messages keep their order.
 * @param {Room} room
 */
const queueName = (room) => (room.to === undefined ? `with ${room.with ?? ""}` : `to ${room.to}`).toLowerCase();

/**
 * Publishes messages, each room's in order. A room whose messages are delayed does not hold up other rooms.
 *
 * The server recognizes a retry of a room message by its key. It forgets the keys of public messages when it restarts, so a
 * public message without a response is sent again only if a subscription's replay shows that it was not published.
 */
class Outbox {
  /** @type {Set<Stream>} */
  streams = new Set();
  /** @type {Map<string, string>} Maps the queue of a room's name to the queue of its UUID. */
  #aliases = new Map();
  /** @type {Map<string, Promise<boolean>>} Whether the room of a queue is a user room. */
  #userRooms = new Map();
  /** @type {Pending | null} The recent POST that other rooms wait for, which keeps the order of all calls on a good network. */
  #leading = null;
  #signedOut = false;
  #previousUser = ""; // A timer of this user may still publish after the sign-out.
  #scheduled = false;
  #reported = "";
  #herald;
  #transport;

  /** @param {Herald} herald @param {Transport} transport */
  constructor(herald, transport) {
    this.#herald = herald;
    this.#transport = transport;
  }

  get #messages() {
    return /** @type {Pending[]} */ (this.#herald.waiting);
  }

  /**
   * @param {string | Activity} what @param {string | Room | undefined} where
   * @param {PublishOptions & {replied?: RoomMessage}} options
   * @returns {Promise<Receipt>}
   */
  async add(what, where, options) {
    const { signal, key } = options;
    signal?.throwIfAborted();
    const message = new Pending(
      what,
      where,
      { ...options, key: key || undefined },
      this.#herald.me?.login ?? this.#transport.login,
    );
    message.user = this.#transport.user || this.#previousUser;
    const giveUp = () => this.#reject(message, signal?.reason);
    const result = new Promise((done, failed) => Object.assign(message, { done, failed }));
    signal?.addEventListener("abort", giveUp);
    this.#messages.push(message);
    this.#signedOut = false;
    this.#changed();
    return result.finally(() => signal?.removeEventListener("abort", giveUp));
  }

  /** @param {string} id */
  cancel(id) {
    const message = this.#messages.find(
      ({ activity, posted, mayBePublished }) => activity.id === id && !posted && !mayBePublished,
    );
    if (message && this.#remove(message)) message.done();
    return message !== undefined;
  }

  /**
   * Rejects the messages of every other user.
   * @param {string} user
   */
  userChanged(user) {
    for (const message of this.#messages) {
      message.user ||= user;
      if (message.user !== user) this.#reject(message, new Error("Another user has signed in."));
    }
    this.#signedOut = false;
    this.#schedule();
  }

  /** @param {string} reason */
  rejectAll(reason) {
    this.#previousUser = this.#transport.user || this.#previousUser;
    for (const message of this.#messages) this.#reject(message, new Error(reason));
  }

  // --- Events of the subscriptions ---

  /**
   * Resumes publishing once a replay pauses. Until then, a message that was sent earlier may still arrive.
   * @param {Stream} stream
   */
  awaitReplay(stream) {
    clearTimeout(stream.replayTimer);
    const expected = this.#messages.filter((message) => !message.target && stream.covers(message.to));
    const unconfirmed = expected.filter((message) => message.isUnconfirmed);
    const resume = () => {
      for (const message of unconfirmed.filter((message) => message.isUnconfirmed)) {
        if (message.accepted && message.isRepeatable) this.#resolve(message);
        else message.posted = message.accepted = false;
      }
      stream.replayEnded = true;
      this.#signedOut = false;
      this.#schedule();
    };
    const waits = unconfirmed.length > 0 || expected.some((message) => !message.generated);
    stream.replayTimer = setTimeout(resume, waits ? REPLAY_QUIET_MS : 0);
  }

  /** @param {Uplink | null} uplink The WebSocket that was lost, if any. */
  disconnected(uplink) {
    const lost = this.#messages.filter((message) => uplink && message.uplink === uplink);
    // The server closes the socket on an invalid message. Sending the first one over HTTP ensures progress.
    if (lost.length > 0) lost[0].needsHttp = true;
    for (const message of lost) {
      message.mayBePublished = true;
      Object.assign(message, {
        uplink: null,
        posted: !message.isRepeatable,
        failure: new NetworkError("The connection was closed."),
      });
    }
    this.#schedule();
  }

  /**
   * Handles the greeting, an acknowledgement or a refusal on a WebSocket.
   * @param {Uplink} uplink @param {Record<string, any>} reply
   */
  replied(uplink, { stores, stored, refused, key, number }) {
    if (stores) uplink.storesRooms = true;
    const message = this.#messages.find((one) => one.uplink === uplink && (number ? one.number === number : one.key === key));
    if (message && refused !== undefined) {
      Object.assign(message, { uplink: null, posted: false, needsHttp: true });
    } else if (message && stored !== undefined) {
      message.uplink = null;
      this.#accepted(message, stored ? { id: stored, name: ["log.rooms", stored] } : { stored: false }, message.attempts > 1);
    }
    this.#schedule();
  }

  /**
   * Confirms the message that a subscription has delivered, and returns whether there was one. An equal `id` proves nothing if the
   * caller chose it.
   * @param {RoomMessage} received
   */
  received(received) {
    if (received.group) this.#aliases.set(queueName({ to: received.to }), queueName({ to: received.group }));
    if (received.peer) this.#aliases.set(queueName({ with: received.with }), queueName({ with: received.peer }));
    const idText = JSON.stringify(received.activity.id);
    for (const message of this.#messages.filter((one) => !one.target && one.idText === idText)) {
      const copy = message.isCopy(received, this.#herald.me);
      if (message.generated || message.accepted || (copy && (message.activity.published || message.isUnconfirmed))) {
        const stored = received.id ? { id: received.id } : !message.isPublic && { stored: /** @type {const} */ (false) };
        this.#resolve(message, { name: received.name, ...stored });
        return true;
      }
      if (message.request || message.uplink) message.echo = copy ? "copy" : message.echo || "id";
    }
    return false;
  }

  // --- The queue ---

  /**
   * Returns false if the message has settled already.
   * @param {Pending} message
   */
  #remove(message) {
    if (!this.#messages.includes(message)) return false;
    this.#herald.waiting = this.#messages.filter((other) => other !== message);
    clearTimeout(message.timer);
    this.#changed();
    return true;
  }

  /** @param {Pending} message @param {Receipt} [receipt] */
  #resolve(message, receipt) {
    if (this.#remove(message)) message.done({ ...receipt, ...message.receipt });
  }

  /** @param {Pending} message @param {unknown} why */
  #reject(message, why) {
    message.request?.abort();
    if (this.#remove(message)) message.failed(why);
  }

  #changed() {
    guarded(this.#herald, () => this.#herald.changed());
    this.#schedule();
  }

  // Callbacks can change the queue, so it advances only outside them.
  #schedule() {
    if (this.#scheduled) return;
    this.#scheduled = true;
    queueMicrotask(() => {
      this.#scheduled = false;
      for (const message of this.#messages.filter((one) => one.isUnconfirmed && !this.#echoSource(one))) {
        if (message.accepted) this.#resolve(message);
        else this.#reject(message, message.failure);
      }
      if (!this.#signedOut && this.#sendNext()) guarded(this.#herald, () => this.#herald.changed());
    });
  }

  /**
   * Returns the subscription that will deliver the message back, if there is one.
   * @param {Pending} message
   */
  #echoSource(message) {
    if (message.target) return undefined;
    const to = message.needsAllRooms ? GENERAL : message.to;
    const usable = [...this.streams].filter(
      (stream) => stream.covers(to) && (!stream.failure || (message.needsReplay && isTransient(stream.failure))),
    );
    return usable.find((stream) => stream.replayEnded) ?? usable[0];
  }

  /** @param {Pending} message */
  #uplinkFor(message) {
    if (message.needsHttp || message.thread || message.as !== undefined) return undefined;
    return [...this.streams].find((stream) => {
      const { uplink } = stream;
      if (!uplink || uplink.user !== message.user) return false;
      if (!message.isPublic) return uplink.storesRooms && message.isRepeatable;
      // Nothing but its delivery acknowledges a public message on a WebSocket.
      return message.generated && uplink.login && stream.covers() && stream.replayEnded;
    })?.uplink;
  }

  /** Sends every message that may go now, and returns whether there was one. */
  #sendNext() {
    /** @type {Map<string, Uplink | null>} The WebSocket with all earlier messages of a queue, or null if the queue must wait. */
    const ahead = new Map();
    let [onSockets, sent] = [0, false];
    for (const message of this.#messages) {
      const queue = this.#aliases.get(message.queue) ?? message.queue;
      const carrier = ahead.get(queue);
      if (message.accepted || carrier === null) continue;
      if (!message.posted && !message.timer && this.#echoSource(message)?.replayEnded !== false) {
        const uplink = this.#uplinkFor(message);
        if (uplink && (carrier ?? uplink) === uplink && onSockets < SOCKET_WINDOW) this.#sendOverSocket(message, uplink);
        else if (!uplink && !carrier && !this.#leading) this.#post(message);
        sent ||= message.posted;
      }
      if (message.uplink) onSockets++;
      ahead.set(queue, (carrier ?? message.uplink) === message.uplink ? message.uplink : null);
    }
    return sent;
  }

  // --- One attempt ---

  /** @param {Pending} message */
  #begin(message) {
    Object.assign(message, {
      posted: true,
      echo: "",
      awaitsEcho: Boolean(this.#echoSource(message)),
      attempts: message.attempts + 1,
    });
  }

  /** @param {Pending} message @param {Uplink} uplink */
  #sendOverSocket(message, uplink) {
    this.#begin(message);
    Object.assign(message, { uplink, number: ++uplink.sent });
    const { activity, room, key, files } = message;
    const command = message.isPublic ? { command: "ACTIVITY_MESSAGE" } : { command: "ROOM_MESSAGE", ...room, key };
    uplink.socket.send(JSON.stringify({ ...command, username: uplink.login || undefined, activity, files }));
  }

  /**
   * Adds the tags to the text of a reply.
   * @param {Pending} message @param {AbortSignal} signal
   */
  async #prepareReply({ room, thread, replied, activity, isText, as }, signal) {
    if (!isText || activity.object.tag) return;
    const messages = await readThread(this.#herald, { ...room, thread }, signal);
    const sender = (as ?? (this.#transport.user || this.#transport.login)).toLowerCase();
    const answered = replied ? [{ author: replied.author, user: { login: replied.activity.authenticated_user } }] : [];
    // Two bots that answer mentions would notify each other without end.
    const logins = [...answered, ...messages.filter(({ user }) => user.login && !user.bot)]
      .filter(({ author, user }) => author !== sender && user.login.toLowerCase() !== sender)
      .map(({ user }) => user.login);
    activity.object.tag = [...new Set(logins)].map(mentionOf);
  }

  /** @param {Pending} message */
  async #post(message) {
    const { activity, query, key, user } = message;
    const { clock, me } = this.#herald;
    const letOthersGo = () => {
      if (this.#leading === message) this.#leading = null;
      this.#schedule();
    };
    const overtake = setTimeout(letOthersGo, OVERTAKE_MS);
    this.#leading = message;
    this.#begin(message);
    const { signal } = (message.request = new AbortController());
    const headers = {
      ...(key && { "Idempotency-Key": key }),
      ...(query && clock && { "Herald-Clock": clock }),
      // The server refuses the request if the cookie or the token now belongs to another user.
      ...(user && (this.#transport.usesCookie || this.#transport.account) && { "Herald-Account": user }),
    };
    try {
      if (message.thread) await this.#prepareReply(message, signal);
      const thread = message.thread ? `&${queryOf({ thread: message.thread, in_room: message.inRoom || undefined })}` : "";
      const response = await this.#herald.ask(
        "POST",
        `/v1/activities${query && `?${query}`}${thread}`,
        activity,
        headers,
        signal,
      );
      if (isEventStream(response)) {
        await response.body?.cancel();
        throw new SetupError(`A redirect turned the POST into a GET of ${response.url}. Use that server's address.`);
      }
      const receipt = await abortable(readJson(response), signal);
      message.request = null;
      this.#accepted(message, receipt ?? {}, response.headers.has("idempotency-replayed"));
    } catch (why) {
      message.request = null;
      if (this.#messages.includes(message)) this.#failed(message, /** @type {Error} */ (why), me);
    }
    clearTimeout(overtake);
    letOthersGo();
  }

  /** @param {Pending} message @param {Receipt} receipt @param {boolean} repeated An earlier attempt may have been delivered. */
  #accepted(message, receipt, repeated) {
    Object.assign(message, { accepted: true, receipt });
    this.#reported = "";
    if (message.echo || !message.awaitsEcho || repeated) this.#resolve(message);
    else this.#checkForUserRoom(message);
  }

  /**
   * Stops an accepted message from waiting for a subscription that has only groups. A UUID or a name with an "@" can stand for a
   * group or a user room, so the server is asked once for each room. If it does not answer, the message does not wait either.
   * @param {Pending} message
   */
  async #checkForUserRoom(message) {
    const { to = "", queue } = message;
    if (!to.startsWith("@") && !UUID.test(to)) return;
    const lookup =
      this.#userRooms.get(queue) ??
      this.#herald.request("GET", `/v1/read?${queryOf({ to })}`).then(
        (page) => Boolean(page?.rooms?.[0]?.user_room),
        () => {
          this.#userRooms.delete(queue);
          return true;
        },
      );
    this.#userRooms.set(queue, lookup);
    message.needsAllRooms = await lookup;
    this.#schedule();
  }

  /** @param {Pending} message @param {any} why @param {Me | null} me The user when the attempt began. */
  #failed(message, why, me) {
    const status = why instanceof Refused ? why.status : 0;
    const wasDeclined = [401, 408, 429, 503].includes(status);
    // A proxy can send these statuses while Herald restarts. A known revision proves that the address is right.
    const mayBeRestart = [404, 500].includes(status) && !why.code && this.#herald.clock;
    message.failure = why;
    if (message.thread && message.thread === message.replied?.thread && ROOT_MAY_BE_GONE.includes(why?.code)) {
      Object.assign(message, { thread: message.replied?.id, posted: false }); // A reply also names its thread.
    } else if (status === 401 && !this.#transport.hasOwnCredential && (this.#herald.me || this.#transport.signIns > 0)) {
      this.#signedOut = me !== null && this.#herald.me === me; // The next signIn() resumes the queue.
      this.#retryLater(message, why, this.#signedOut);
      message.posted = false;
    } else if (!isTransient(why) && !(mayBeRestart && message.isRepeatable)) {
      this.#reject(message, why);
    } else if (message.echo === "copy") {
      this.#resolve(message); // Only the response was lost.
    } else {
      message.mayBePublished ||= !wasDeclined && why?.cause?.cause?.code !== "ECONNREFUSED";
      this.#retryLater(message, why, false);
      const stream = this.#echoSource(message);
      if (message.isRepeatable || wasDeclined) message.posted = false;
      else if (stream?.connected) this.awaitReplay(stream);
    }
    this.#changed();
  }

  /**
   * Delays the next attempt, and reports a new cause of delay.
   * @param {Pending} message @param {Error} why @param {boolean} lasts Otherwise the first failure may be just a restart.
   */
  #retryLater(message, why, lasts) {
    const retry = () => {
      message.timer = undefined;
      this.#schedule();
    };
    if (!lasts) message.timer = setTimeout(retry, backoff(why, message.attempts, RETRY_MAX_MS));
    if ((!lasts && message.attempts === 1) || String(why) === this.#reported) return;
    this.#reported = String(why);
    report(this.#herald, why);
  }
}

// --- Uploading and downloading ---

const PIECE_FIRST = 2 ** 16; // The bytes of an upload's first request.
const PIECE_MIN = 2 ** 12;
const PIECE_MAX = 2 ** 20; // The server's limit, which is also the default limit of nginx.
const PIECE_MS = 5000; // The intended duration of a request. The server ends a request whose body takes 30 s.
const CLEANUP_MS = 2000; // A failed upload waits this long for the deletion of its file.

const CRC_TABLE = Int32Array.from({ length: 256 }, (_, entry) => {
  for (let bit = 0; bit < 8; bit++) entry = (entry >>> 1) ^ (entry & 1 ? 0xedb88320 : 0);
  return entry;
});

/** @param {Uint8Array[]} parts */
function crc32(parts) {
  let crc = -1;
  for (const part of parts) for (let i = 0; i < part.length; i++) crc = CRC_TABLE[(crc ^ part[i]) & 255] ^ (crc >>> 8);
  return ~crc >>> 0;
}

/** One upload or download. It repeats each request that can succeed later, until it is cancelled. */
class Transfer {
  #herald;
  #stop;
  #options;
  #failures = 0;
  #reported = "";
  #piece = PIECE_FIRST; // The bytes of the next request.
  #pieceMax = PIECE_MAX;

  /** @param {Herald} herald @param {AbortController} stop @param {TransferOptions & UploadOptions} options */
  constructor(herald, stop, options) {
    this.#herald = herald;
    this.#stop = stop;
    this.#options = options;
  }

  /** @template T @param {() => Promise<T>} work */
  async #run(work) {
    const { signal } = this.#options;
    const cancel = () => this.#stop.abort(signal?.reason);
    if (signal?.aborted) cancel();
    signal?.addEventListener("abort", cancel);
    try {
      return await work();
    } finally {
      signal?.removeEventListener("abort", cancel);
    }
  }

  /**
   * Waits before the next attempt, or throws if there must be none.
   * @param {any} why
   */
  async #recover(why) {
    const { signal } = this.#stop;
    signal.throwIfAborted();
    if (!isTransient(why) || why.code === "file_missing") throw why;
    // One failure may be a restart.
    if (this.#failures++ > 0 && String(why) !== this.#reported) {
      this.#reported = String(why);
      report(this.#herald, why);
    }
    /** @type {ReturnType<typeof setTimeout>} */
    let timer;
    const delay = new Promise((next) => (timer = setTimeout(next, backoff(why, this.#failures - 1, RETRY_MAX_MS))));
    await abortable(delay, signal).finally(() => clearTimeout(timer));
  }

  /** @template T @param {() => Promise<T>} attempt @returns {Promise<T>} */
  async #persist(attempt) {
    for (this.#stop.signal.throwIfAborted(); ;) {
      try {
        return await abortable(attempt(), this.#stop.signal);
      } catch (why) {
        await this.#recover(why);
      }
    }
  }

  /** @param {number} done @param {number} total @param {string} id */
  #advance(done, total, id) {
    this.#failures = 0;
    guarded(this.#herald, () => this.#options.onProgress?.(done, total, id));
  }

  /** @param {Blob} blob @returns {Promise<StoredFile>} */
  upload(blob) {
    const herald = this.#herald;
    const { id, name = /** @type {File} */ (blob)?.name } = this.#options;
    if (!id && !name) throw new TypeError("The file needs a name. Pass the option `name`.");
    /** @type {Promise<OwnFile> | undefined} Cancelling does not abort this request, because the cleanup needs its result. */
    let created;
    /** @type {OwnFile | undefined} The file of the option `id`. An earlier process may have attached it already. */
    let resumed;
    return this.#run(async () => {
      try {
        if (!id) await this.#requireUploads();
        const headers = { "Idempotency-Key": newId() };
        const create = () => (created = herald.request("POST", "/v1/files", { name, size: blob.size }, headers));
        const file = id ? (resumed = await this.#unfinished(id, blob)) : await this.#persist(create);
        await this.#send(blob, file);
        const uploaded = { id: file.id, name: file.name, size: file.size };
        return Object.defineProperty(uploaded, "imageFormat", { value: await this.#imageFormat(blob) }); // It is for publish().
      } catch (why) {
        const abandoned = resumed && !resumed.message && this.#stop.signal.aborted ? Promise.resolve(resumed) : created;
        const deleted = abandoned?.then((file) => herald.deleteFile(file.id));
        // If this fails too, the server deletes the file after a day.
        if (deleted) await abortable(deleted, AbortSignal.timeout(CLEANUP_MS)).catch(() => {});
        throw why;
      }
    });
  }

  /**
   * Returns a format such as "png" by the first bytes, as the server does, or "" if the file is no image.
   * @param {Blob} blob
   */
  async #imageFormat(blob) {
    const start = String.fromCharCode(...new Uint8Array(await blob.slice(0, 12).arrayBuffer()));
    if (start.startsWith("\x89PNG\r\n\x1a\n")) return "png";
    if (start.startsWith("\xff\xd8\xff")) return "jpeg";
    if (/^GIF8[79]a/.test(start)) return "gif";
    return /^RIFF.{4}WEBP/s.test(start) ? "webp" : "";
  }

  async #requireUploads() {
    const ask = () => this.#herald.request("GET", "/v1/features", undefined, {}, this.#stop.signal);
    const { features } = await this.#persist(ask);
    if (features.includes("files")) return;
    const detail = "Uploads are off on this server. An admin can turn them on with herald.files.size.";
    throw new Refused(403, { code: "uploads_off", detail }, 0);
  }

  /** @param {string} id @param {Blob} blob */
  async #unfinished(id, blob) {
    const file = (await this.#persist(() => this.#herald.files())).files.find((one) => one.id === id);
    if (!file) throw new Refused(404, { code: "file_absent", detail: "The upload has expired or was deleted. Start again." }, 0);
    if (file.size !== blob.size) throw new TypeError(`The upload has ${file.size} bytes, but the Blob has ${blob.size}.`);
    return file;
  }

  /** @param {Blob} blob @param {OwnFile} file */
  async #send(blob, { id, size, received }) {
    this.#advance(received, size, id);
    // After a restore, the server can have fewer bytes than it has confirmed. An empty request asks for their number.
    for (let asks = false; received < size;) {
      const offset = asks ? 0 : received;
      // fetch() would report a file that has changed on the disk as a network failure, so the bytes are read first.
      const bytes = await blob.slice(offset, asks ? 0 : offset + this.#piece).arrayBuffer();
      const body = new Blob([bytes], { type: "application/octet-stream" });
      const began = performance.now();
      try {
        ({ received } = await this.#herald.request("PUT", `${filePath(id)}?offset=${offset}`, body, {}, this.#stop.signal));
        if (!asks) this.#resize(this.#piece * Math.min(4, PIECE_MS / (performance.now() - began)));
        asks = false;
        this.#advance(received, size, id);
      } catch (/** @type {any} */ why) {
        if (why?.code === "offset_mismatch") {
          asks = true;
        } else if (why?.status === 413 && body.size > PIECE_MIN) {
          this.#resize((this.#pieceMax = body.size / 2)); // A proxy has a lower limit than the server.
        } else {
          if (!(why instanceof Refused) || why.status === 408 || why.status === 504) this.#resize(this.#piece / 4);
          await this.#recover(why);
        }
      }
    }
  }

  /** @param {number} bytes */
  #resize(bytes) {
    this.#piece = Math.floor(Math.max(PIECE_MIN, Math.min(bytes, this.#pieceMax)));
  }

  /** @param {string} id @returns {Promise<Blob>} */
  download(id) {
    const { signal } = this.#stop;
    /** @type {Uint8Array[]} */
    const parts = [];
    let received = 0;
    const attempt = async () => {
      const range = received > 0 && { Range: `bytes=${received}-` };
      const response = await this.#herald.ask("GET", filePath(id), undefined, { ...range }, signal);
      const type = response.headers.get("content-type") ?? "";
      const reader = /** @type {ReadableStream<Uint8Array>} */ (response.body).getReader();
      if (response.status !== 206) received = parts.length = 0; // A proxy may ignore the range.
      const total = received + Number(response.headers.get("content-length"));
      try {
        if (type.startsWith("text/html")) throw new Error("The response is a web page. Check any proxy in between.");
        for (;;) {
          const { done, value } = await abortable(reader.read(), signal).catch((why) => Promise.reject(networkError(why)));
          if (done) break;
          parts.push(value);
          this.#advance((received += value.length), total, id);
        }
      } finally {
        reader.cancel().catch(() => {});
      }
      // A server may notice that its copy is damaged only at the end, and then cuts the connection. A download that resumes at
      // another node has a good end, but the damaged start.
      const expected = response.status === 206 && response.headers.get("herald-checksum");
      if (!expected || Number(expected) === crc32(parts)) return new Blob(parts, { type });
      throw new Refused(503, { code: "file_missing", detail: "The downloaded data is damaged. Try again." }, 0);
    };
    return this.#run(() => this.#persist(attempt));
  }
}

// --- The interface ---

const HAS_LOGIN = "This client already has credentials. Call signOut() first, or create another client.";

/** A client of one server. Without signIn(), a login or a token it is anonymous, and can subscribe to public messages. */
export class Herald {
  #transport;
  #outbox;
  /** @type {Set<AbortController>} */
  #transfers = new Set();

  /**
   * @param {string | URL} address The server's base URL, which may have a path. The default is the root of the page's origin.
   * @param {ClientOptions} [options]
   */
  constructor(address = "", options = {}) {
    this.address = String(address).replace(/\/*([?#].*)?$/, "");
    /** @type {Me | null} The signed-in user. */
    this.me = null;
    /** @type {Waiting[]} The queue of unconfirmed messages. */
    this.waiting = [];
    /** The latest known database revision. Users who were removed from a room by then do not get this client's messages. */
    this.clock = "";
    /** @type {() => void} Called when `waiting` changes. */
    this.changed = () => {};
    /** @type {() => Promise<boolean>} Called when the session has ended. Sign in again and return true to retry the request. */
    this.signedOut = async () => false;
    /** @type {(from: string) => void} Called when `clock` has gone back, because the server's data was replaced with older data. */
    this.rolledBack = (from) =>
      this.onError(new Error(`The server has gone back from revision ${from} to ${this.clock}, and has lost recent changes.`));
    /** @type {(why: Error) => void} Receives the exceptions of callbacks, and the reasons why the client keeps retrying. */
    this.onError = (why) => console.error("Herald:", why instanceof NetworkError || why instanceof Refused ? why.message : why);
    this.#transport = new Transport(this, options, (uuid, previous) => {
      if (this.me && this.me.uuid !== uuid) this.me = null;
      this.#outbox.userChanged(uuid);
      if (previous) this.#reconnect();
    });
    /** @type {Outbox} */
    this.#outbox = new Outbox(this, this.#transport);
  }

  /**
   * Signs the user of a web page in on Herald's own login page, and returns a client that has `me` and renews its access token.
   * Call it whenever the page loads. It first redirects to Herald without settling, and resolves when the page has loaded again,
   * with its query and fragment restored. Tokens stay in memory. Further calls on the same page have the same result.
   * Leaving the page revokes its tokens, so a page that returns from the browser's back/forward cache is reloaded.
   * @param {string | URL} address The server's configured `address`.
   * @param {AuthorizeOptions} options The application needs `--public`, `--stream`, and the page's URL as a redirect URI.
   * @returns {Promise<Herald>}
   */
  static async authorize(address, options) {
    const flow = new CodeFlow(address, options);
    // A second sign-in would leave the page and lose the first, so all copies of this module on a page share one sign-in.
    const page = /** @type {Record<symbol, {application: string, result: Promise<Herald>}>} */ (
      /** @type {unknown} */ (globalThis)
    );
    const pageSignIn = (page[Symbol.for(SIGN_IN_KEY)] ??= { application: flow.application, result: flow.run() });
    if (pageSignIn.application === flow.application) return pageSignIn.result;
    throw new SetupError(`A page can sign in to only one application, and this page uses ${pageSignIn.application}.`);
  }

  #reconnect() {
    for (const stream of this.#outbox.streams) stream.reconnect();
  }

  // --- Requests ---

  /**
   * Sends an API request and returns its JSON, or null if the response has no body. Throws Refused for an error response, or an
   * Error with a `cause` if there is no response.
   * @param {string} method @param {string} path @param {unknown} [body] @param {Record<string, string>} [headers]
   * @param {AbortSignal} [signal] @returns {Promise<any>}
   */
  async request(method, path, body, headers, signal) {
    const result = readJson(await this.ask(method, path, body, headers, signal));
    return signal ? abortable(result, signal) : result;
  }

  /**
   * Works like request(), but returns the Response, with headers such as the ETag. A Blob body is sent unchanged.
   * @param {string} method @param {string} path @param {unknown} [body] @param {Record<string, string>} [headers]
   * @param {AbortSignal} [signal] @returns {Promise<Response>}
   */
  async ask(method, path, body, headers = {}, signal) {
    const transport = this.#transport;
    for (let signIns = 0; ; signIns++) {
      const { me } = this;
      const response = await withTimeout(transport.timeout, signal, (both) => transport.fetch(method, path, body, headers, both));
      if (response.ok) return response;
      const refused = await refusal(response);
      if (refused.status !== 401 || !this.me || path.startsWith("/v1/sessions") || headers.Authorization) throw refused;
      if (signIns === SIGN_IN_ATTEMPTS || (this.me === me && !(await this.signedOut()))) throw refused;
      if (me && this.me?.uuid !== me.uuid) throw refused; // The request must not be repeated as another user.
    }
  }

  /**
   * Signs in. Open subscriptions reconnect from their cursors as this user, and the queued messages of another user are rejected.
   * A page on another origin gets no session. It keeps the password in memory, `keep` has no effect, and `until` is empty.
   * Outside a browser, an app password that starts with "herald_app_" works like the options `login` and `password`.
   * @param {string} login @param {string} password @param {boolean} [keep] Use then extends the session.
   * @param {string} [code] The second factor, if the first attempt was refused with `code_required`.
   * @returns {Promise<Me>}
   */
  async signIn(login, password, keep = false, code = "") {
    const page = globalThis.location;
    const transport = this.#transport;
    const keepsPassword = transport.login || (!page && /^herald_app_\w{64}$/.test(password));
    const hasOtherCredential = transport.login ? transport.login !== login : transport.tokenSource || this.me;
    if (keepsPassword && hasOtherCredential) throw new TypeError(HAS_LOGIN);
    if (!keepsPassword && (!page || new URL(this.address, page.href).origin === page.origin)) {
      return this.openSession({ login, password, keep, ...(code && { code }) });
    }
    const Authorization = basicOf(login, password);
    const user = await this.#signInRequest("GET", userPath(login), undefined, { Authorization });
    transport.basic = Authorization;
    if (keepsPassword) transport.login = login;
    return this.#become(meOf(user));
  }

  /**
   * Signs in with any body that POST /v1/sessions accepts, such as a passkey or a password reset link.
   * @param {Record<string, unknown>} body @returns {Promise<Me>}
   */
  async openSession(body) {
    if (this.#transport.login) throw new TypeError(HAS_LOGIN);
    return this.#become(await this.#signInRequest("POST", "/v1/sessions", body));
  }

  /** @param {Parameters<Herald["request"]>} request */
  #signInRequest(...request) {
    this.#transport.signIns++;
    return this.request(...request).finally(() => this.#transport.signIns--);
  }

  /** @param {Me} me */
  #become(me) {
    this.me = me;
    this.#outbox.userChanged(this.#transport.user);
    this.#reconnect();
    return me;
  }

  /**
   * Looks up the user of the access token or of the option `login`, and sets `me`. With `login`, a subscription does that too.
   * @param {AbortSignal} [signal] @returns {Promise<Me>}
   */
  async identify(signal) {
    const get = (/** @type {string} */ path) => this.request("GET", path, undefined, {}, signal);
    const { login } = this.#transport;
    if (login) return (this.me = meOf(await get(userPath(login))));
    const { sub } = await get("/oauth/userinfo");
    return (this.me = meOf({ ...(await get(`/v1/identities/${sub}`)), admin: false }));
  }

  /**
   * Ends the session and rejects the queued messages. If it throws, the session may still be valid and the client keeps it.
   * Only after the code `sign_out_pending` is the client signed out anyway, while the server has yet to store that.
   * After authorize(), it ends only the page's tokens, and the user stays signed in to Herald.
   */
  async signOut() {
    let pending;
    if (this.#transport.usesCookie) {
      await this.request("DELETE", "/v1/sessions/self").catch((why) => {
        if (why instanceof Refused && why.code === "sign_out_pending") pending = why;
        // Herald's own 401 means that the session had already ended.
        else if (!(why instanceof Refused && why.status === 401 && why.code)) throw why;
      });
    }
    revokers.get(this)?.();
    this.#outbox.rejectAll("You have signed out.");
    this.me = null;
    this.#transport.forget();
    this.#reconnect();
    if (pending) throw pending;
  }

  /** Ends all subscriptions and transfers and rejects the queued messages, so that Node can exit. The session stays valid. */
  close() {
    this.#outbox.rejectAll("The client was closed.");
    for (const stream of this.#outbox.streams) stream.close();
    for (const transfer of this.#transfers) transfer.abort(new Error("The client was closed."));
  }

  // --- Publishing and subscribing ---

  /**
   * Publishes text or an activity, as it is at the time of the call. A room message is retried until the server accepts or
   * refuses it. A public message is retried after a lost response only if a subscription can show that it was not published.
   *
   * If `to` is not an object, the promise also waits until a subscription that covers the room has delivered the message. An
   * activity with an `id` and a `published` time is then skipped if the subscription's replay has an exact copy of it.
   * @param {string | Activity} what
   * @param {[to?: string | (Room & PublishOptions & {public?: true}), options?: PublishOptions]} rest `to` is a room, or its name
   *   or UUID. For a public message, omit it or pass `{ public: true }` with any options. `undefined` and `null` are errors.
   * @returns {Promise<Receipt>}
   */
  async publish(what, ...rest) {
    const [to, options] = rest;
    // Ignoring a room among the options would make the message public.
    if (options && ("to" in options || "with" in options)) throw new TypeError("The room is the second argument.");
    const room = optionalQuery(rest);
    const { public: isPublic, key, as, signal, files, thread, inRoom } = { ...(typeof to === "object" && to), ...options };
    if (isPublic && (room.to || room.with)) throw new TypeError("A message is either public or in a room.");
    return this.#outbox.add(what, isPublic === true ? undefined : to, { key, as, signal, files, thread, inRoom });
  }

  /**
   * Answers a message where it was sent: in its thread, room or direct conversation, or on the public stream.
   * @param {RoomMessage} message @param {string | Activity} what @param {PublishOptions} [options] @returns {Promise<Receipt>}
   */
  async reply(message, what, options) {
    const { name, group, peer } = message;
    const room = group ? { to: group } : peer ? { with: peer } : undefined;
    if (!room && (!Array.isArray(name) || name[0].endsWith(".rooms"))) {
      throw new TypeError("reply() needs the whole message, as a subscription or the history has returned it.");
    }
    return this.#outbox.add(what, room, { ...options, replied: message });
  }

  /**
   * Cancels a queued message, whose promise then resolves without a receipt. Returns false if it may have been published.
   * @param {string} id The `id` of its activity.
   */
  takeBack(id) {
    return this.#outbox.cancel(id);
  }

  /**
   * Receives the messages after a cursor, or the latest 50 messages, and then new ones. A client can have several subscriptions.
   * @param {Listener} on
   * @param {string | number} [cursor] The cursor of an earlier subscription, the `id` of a stored message, or "start".
   * @returns {Subscription}
   */
  subscribe(on, cursor = "") {
    checkRoom(on);
    const stream = new Stream(this, this.#transport, this.#outbox, on, String(cursor || ""));
    this.#outbox.streams.add(stream);
    const unsubscribe = () => {
      stream.close();
      return stream.cursor;
    };
    Object.assign(unsubscribe, { ready: stream.ready, reconnect: () => stream.reconnect(), wait: () => stream.wait() });
    return /** @type {Subscription} */ (Object.defineProperty(unsubscribe, "cursor", { get: () => stream.cursor }));
  }

  // --- Stored room messages ---

  /**
   * Returns one page of history: newest first, or oldest first with `after`. Without a room, it covers all of the user's rooms.
   * @param {[query?: string | Query]} rest A query, or a room's name or UUID. @returns {Promise<Page>}
   */
  async history(...rest) {
    const query = optionalQuery(rest);
    const replies = query.replies === false ? false : undefined;
    return this.request("GET", `/v1/messages?${queryOf({ ...query, ...roomOf(query), replies })}`);
  }

  /**
   * Yields the messages of all pages.
   * @param {[query?: string | Query]} rest @returns {AsyncGenerator<StoredMessage, void>}
   */
  async *messages(...rest) {
    let query = optionalQuery(rest);
    for (const direction = query.after === undefined ? "before" : "after"; ;) {
      /** @type {Page} */
      const page = await this.history(query);
      yield* page.messages;
      if (page.next === null) return;
      query = { ...query, [direction]: page.next };
    }
  }

  /**
   * Yields the messages that contain all of the words.
   * @param {string} words @param {[query?: string | Query]} rest
   */
  search(words, ...rest) {
    return this.messages({ ...optionalQuery(rest), q: words });
  }

  /**
   * Replaces one of the user's room messages. With text, the message keeps the description of its files, and stays a reply.
   * @param {MessageRef | {id: Receipt["id"], to: string}} message With a token that is limited to rooms, text needs the whole
   *   message or `{ id, to }`.
   * @param {string | Activity} what
   */
  async edit(message, what) {
    if (typeof what !== "string") return this.request("PUT", pathOf(message), what);
    const [origin, id] = nameOf(message);
    const activity = note(what, this.me?.login ?? this.#transport.login);
    if (origin === "log.rooms" && id > 0) {
      const room = /** @type {RoomOfEvent} */ (this.#transport.tokenSource ? message : {});
      const to = room.group ?? room.to;
      const path = `/v1/messages?${queryOf({ after: id - 1, limit: 1, to })}`;
      const { messages } = await this.request("GET", path, undefined, LINEARIZABLE).catch((why) => {
        if (why.code === "forbidden" && !to) why.message += ". To name the room, pass the whole message or { id, to }.";
        throw why;
      });
      if (messages[0]?.id === Number(id)) Object.assign(activity.object, keptByEdit(messages[0]));
      else if (to) throw new Refused(404, { code: "activity_absent", detail: `The message is not in the room ${to}.` }, 0);
    }
    return this.request("PUT", pathOf(message), activity);
  }

  /**
   * Deletes a message, as its author, a moderator or an admin.
   * @param {MessageRef} message
   */
  async delete(message) {
    return this.request("DELETE", pathOf(message));
  }

  /**
   * Deletes all stored messages of a user, a room, or both. It needs an admin.
   * @param {{by?: string, to?: string}} filter
   */
  async purge(filter) {
    checkRoom(filter);
    if ("by" in filter && !filter.by) throw new TypeError("`by` is undefined, null or empty. Name a user, or omit it.");
    return this.request("DELETE", `/v1/messages?${queryOf(filter)}`);
  }

  /**
   * Lists the user's rooms.
   * @param {TimelineOptions} [options] @returns {Promise<(Room & {read: number, unread: number} & Record<string, any>)[]>}
   */
  async rooms(options) {
    if (options?.replies === false) return (await this.request("GET", "/v1/read?replies=false")).rooms;
    return (await this.request("GET", "/v1/read")).rooms;
  }

  /**
   * Moves the user's read marker forwards. With `replies: false`, the room's threads stay unread.
   * @param {Room} room @param {number} id @param {TimelineOptions} [options]
   */
  markRead(room, id, options) {
    if (options?.replies === false) return this.request("PUT", `/v1/read?${roomQuery(room)}&replies=false`, { id });
    return this.request("PUT", `/v1/read?${roomQuery(room)}`, { id });
  }

  /**
   * Adds the user's reaction to a stored message.
   * @param {MessageRef} message @param {string} emoji
   */
  async react(message, emoji) {
    return this.request("PUT", `${pathOf(message)}/reactions/${encodeURIComponent(emoji)}`);
  }

  /** @param {MessageRef} message @param {string} emoji */
  async unreact(message, emoji) {
    return this.request("DELETE", `${pathOf(message)}/reactions/${encodeURIComponent(emoji)}`);
  }

  /**
   * Pins a stored message. The query `pinned: true` finds a room's pinned messages.
   * @param {MessageRef} message
   */
  async pin(message) {
    return this.request("PUT", `${pathOf(message)}/pin`);
  }

  /** @param {MessageRef} message */
  async unpin(message) {
    return this.request("DELETE", `${pathOf(message)}/pin`);
  }

  /**
   * Tells a room that the user is typing. The server forwards this once in three seconds.
   * @param {Room} room
   */
  typing(room) {
    return this.request("POST", `/v1/typing?${roomQuery(room)}`);
  }

  /**
   * Sets a room's topic, as a moderator or an admin. An empty string removes it.
   * @param {Room} room @param {string} topic
   */
  setTopic(room, topic) {
    return this.request("PUT", `/v1/topic?${roomQuery(room)}`, { topic });
  }

  /**
   * Chooses which messages of a room notify the user. Null returns to the room's default, which a moderator or an admin sets
   * with the option `default`.
   * @param {Room} room @param {"all" | "mentions" | "none" | null} notify @param {{default?: boolean}} [options]
   */
  setNotify(room, notify, options = {}) {
    return this.request("PUT", `/v1/notify?${roomQuery(room)}`, options.default ? { default: notify } : { notify });
  }

  // --- Followed threads. The argument `thread` is the ID of the thread's root. ---

  /**
   * Returns one page of the threads that the user follows, with the latest reply first. Pass its `next` as `before` to continue.
   * @param {{before?: number}} [query] @returns {Promise<ThreadPage>}
   */
  threads(query = {}) {
    const { before } = query;
    return this.request("GET", before === undefined ? "/v1/threads" : `/v1/threads?${queryOf({ before })}`);
  }

  /** @param {Room | string} room @param {number} thread @returns {Promise<Thread & Pick<Page, "authors">>} */
  getThread(room, thread) {
    return this.request("GET", threadPath(room, thread));
  }

  /** @param {Room | string} room @param {number} thread */
  followThread(room, thread) {
    return this.request("PUT", threadPath(room, thread), { following: true });
  }

  /** @param {Room | string} room @param {number} thread */
  unfollowThread(room, thread) {
    return this.request("PUT", threadPath(room, thread), { following: false });
  }

  /**
   * Moves the user's read marker of one thread forwards to a reply.
   * @param {Room | string} room @param {number} thread @param {number} id
   */
  markThreadRead(room, thread, id) {
    return this.request("PUT", threadPath(room, thread), { read: id });
  }

  // --- Unread marks, saved messages and statuses ---

  /**
   * Marks a room, or one of its threads, as unread from a message on. Only the ID null clears the mark.
   * @param {Room | string} room @param {number | null} id @param {{thread?: number}} [options]
   */
  markUnread(room, id, options = {}) {
    const path = options.thread ? threadPath(room, options.thread) : `/v1/read?${roomQuery(asQuery(room))}`;
    return this.request("PUT", path, { unread: id });
  }

  /**
   * Saves a stored message in the user's private list. The query `saved: true` returns that list.
   * @param {MessageRef} message
   */
  async save(message) {
    return this.request("PUT", `${pathOf(message)}/saved`);
  }

  /** @param {MessageRef} message */
  async unsave(message) {
    return this.request("DELETE", `${pathOf(message)}/saved`);
  }

  /** @param {string} user The user's UUID. @returns {Promise<UserStatus>} */
  getStatus(user) {
    return this.request("GET", `/v1/identities/${encodeURIComponent(user)}/status`);
  }

  /**
   * Replaces the status of the signed-in user. An empty object removes the text and ends the pause.
   * @param {string} user The user's own UUID. @param {UserStatus} status
   */
  setStatus(user, status) {
    return this.request("PUT", `/v1/identities/${encodeURIComponent(user)}/status`, status);
  }

  // --- Files and avatars ---

  /**
   * Runs a transfer that close() can end.
   * @template T @param {TransferOptions} options @param {(transfer: Transfer) => Promise<T>} work
   */
  async #transfer(options, work) {
    const stop = new AbortController();
    this.#transfers.add(stop);
    try {
      return await work(new Transfer(this, stop, options));
    } finally {
      this.#transfers.delete(stop);
    }
  }

  /**
   * Uploads a file, which publish() can then attach to one message. The upload resumes by itself after network failures and
   * restarts. If it is cancelled or refused, it deletes its file. Only a refused upload with `id` keeps the file.
   * @param {Bytes} bytes @param {TransferOptions & UploadOptions} [options] @returns {Promise<StoredFile>}
   */
  async upload(bytes, options = {}) {
    const blob = blobOf(bytes);
    return this.#transfer(options, (transfer) => transfer.upload(blob));
  }

  /**
   * Downloads a file, and resumes by itself after network failures and restarts.
   * @param {string} id @param {TransferOptions} [options] @returns {Promise<Blob>}
   */
  download(id, options = {}) {
    return this.#transfer(options, (transfer) => transfer.download(id));
  }

  /**
   * Returns an address for a link or an image. It works only with the session cookie, so use download() with a token.
   * @param {string} id
   */
  fileUrl(id) {
    return this.address + filePath(id);
  }

  /**
   * Lists the user's own files, largest first, with the bytes that they use.
   * @returns {Promise<OwnFiles>}
   */
  async files() {
    const { next: after, ...list } = await this.request("GET", "/v1/files");
    if (after) list.files = list.files.concat(await this.#list("/v1/files", "files", {}, after));
    return list;
  }

  /**
   * Deletes one of the user's own files. Its message remains.
   * @param {string} id
   */
  deleteFile(id) {
    return this.request("DELETE", filePath(id));
  }

  /**
   * Sets a user's avatar to a PNG, JPEG, GIF or WebP image of at most 64 KiB.
   * @param {string} user A login or a UUID. @param {Bytes} image
   */
  async setAvatar(user, image) {
    return this.request("PUT", `/v1/identities/${await this.#uuidOf("identities?login", user)}/avatar`, blobOf(image));
  }

  /** @param {string} user */
  async removeAvatar(user) {
    return this.request("DELETE", `/v1/identities/${await this.#uuidOf("identities?login", user)}/avatar`);
  }

  /**
   * Returns the address of an avatar, which needs the session cookie like fileUrl().
   * @param {string} uuid
   */
  avatarUrl(uuid) {
    return `${this.address}/v1/identities/${uuid}/avatar`;
  }

  // --- Members and blocked users ---

  /**
   * Returns the entries of all pages of a list.
   * @param {string} path @param {string} field @param {object} [query] @param {string} [after] @returns {Promise<any[]>}
   */
  async #list(path, field, query, after) {
    const entries = [];
    for (;;) {
      /** @type {Record<string, any>} */
      const page = await this.request("GET", `${path}?${queryOf({ ...query, limit: 1000, after })}`);
      entries.push(...page[field]);
      if (!(after = page.next)) return entries;
    }
  }

  /** @param {"groups?name" | "identities?login"} lookup @param {string} name A name or a UUID. @returns {Promise<string>} */
  async #uuidOf(lookup, name) {
    if (!name) throw new TypeError("The name of the group or user is undefined, null or empty.");
    if (lookup === "groups?name" && name === "@general") return GENERAL;
    if (UUID.test(name)) return name;
    const joined = lookup === "groups?name" && (await this.#joinedRoom(name));
    if (joined && !joined.user_room) return joined.group;
    return (await this.request("GET", `/v1/${lookup}=${encodeURIComponent(name)}`)).uuid;
  }

  /**
   * Finds a room of a token's user. A token that is limited to rooms may not search the lists of groups and rooms.
   * @param {string} to @returns {Promise<{group: string, user_room?: unknown} | undefined>}
   */
  async #joinedRoom(to) {
    if (!this.#transport.tokenSource) return undefined;
    return this.request("GET", `/v1/read?${queryOf({ to })}`).then(
      ({ rooms }) => rooms[0],
      (why) => (isFinal(why) ? undefined : Promise.reject(why)),
    );
  }

  /**
   * Lists a room's members: all, only those who are `online`, or only the moderators and muted members (`flagged`).
   * @param {string} group @param {{online?: true | "here", flagged?: true}} [filter] @returns {Promise<Record<string, any>[]>}
   */
  async members(group, filter) {
    return this.#list(`/v1/groups/${await this.#uuidOf("groups?name", group)}/members`, "members", filter);
  }

  /**
   * Changes a member's flags. A moderator may set `muted`. An admin may set both, which also adds the user to the group.
   * @param {string} group @param {string} user @param {{muted?: boolean, moderator?: boolean}} flags
   */
  async setMember(group, user, flags) {
    const [room, member] = await Promise.all([this.#uuidOf("groups?name", group), this.#uuidOf("identities?login", user)]);
    return this.request("PUT", `/v1/groups/${room}/members/${member}`, flags);
  }

  /**
   * Lists the users whom the user has blocked.
   * @returns {Promise<{uuid: string, login: string, name: string}[]>}
   */
  async blocks() {
    return (await this.request("GET", "/v1/blocks")).blocks;
  }

  /**
   * Stops another user's direct messages.
   * @param {string} user A login or a UUID.
   */
  async block(user) {
    return this.request("PUT", `/v1/blocks/${await this.#uuidOf("identities?login", user)}`);
  }

  /** @param {string} user */
  async unblock(user) {
    return this.request("DELETE", `/v1/blocks/${await this.#uuidOf("identities?login", user)}`);
  }

  // --- User rooms. The argument `room` is a UUID, or a name in any case, with or without its "@". ---

  /**
   * Creates a room, with the user as its moderator. A `temporary` room notifies nobody, and its moderators can delete it.
   * @param {string} name @param {{private?: boolean, temporary?: boolean, conversation?: boolean, topic?: string}} [options]
   * @returns {Promise<UserRoom>}
   */
  createRoom(name, options) {
    return this.request("POST", "/v1/rooms", { ...options, name: name.replace(/^@/, "") });
  }

  /**
   * Lists the open rooms and the user's private rooms. `q` searches the names, and `all` gives an admin every room.
   * `temporary` selects or omits temporary rooms.
   * @param {{q?: string, all?: true, temporary?: boolean}} [filter] @returns {Promise<UserRoom[]>}
   */
  listRooms(filter) {
    return this.#list("/v1/rooms", "rooms", filter);
  }

  /** @param {string} room */
  async #roomPath(room) {
    if (UUID.test(room)) return `/v1/rooms/${room}`;
    const q = room.replace(/^@/, "");
    const joined = await this.#joinedRoom(`@${q}`);
    if (joined?.user_room) return `/v1/rooms/${joined.group}`;
    const found = (await this.listRooms({ q })).find(({ name }) => name.toLowerCase() === q.toLowerCase());
    if (!found) throw new Refused(404, { code: "group_absent", detail: `There is no room @${q}, or it is private.` }, 0);
    return `/v1/rooms/${found.uuid}`;
  }

  /** @param {string} room @returns {Promise<UserRoom>} */
  async getRoom(room) {
    return this.request("GET", await this.#roomPath(room));
  }

  /**
   * Renames or archives a room, or makes it private, as a moderator or an admin.
   * @param {string} room @param {Partial<RoomSettings>} changes @returns {Promise<UserRoom>}
   */
  async updateRoom(room, changes) {
    return this.request("PATCH", await this.#roomPath(room), changes);
  }

  /**
   * Deletes a room with its messages. It needs an admin, or a moderator of a temporary room.
   * @param {string} room
   */
  async deleteRoom(room) {
    return this.request("DELETE", await this.#roomPath(room));
  }

  /**
   * Works like members(), for a user room.
   * @param {string} room @param {{online?: true | "here", flagged?: true}} [filter] @returns {Promise<Record<string, any>[]>}
   */
  async roomMembers(room, filter) {
    return this.#list(`${await this.#roomPath(room)}/members`, "members", filter);
  }

  /** @param {string} room @param {string} user */
  async #memberPath(room, user) {
    return `${await this.#roomPath(room)}/members/${await this.#uuidOf("identities?login", user)}`;
  }

  /**
   * Adds a user to a room. A moderator can also set a member's flags.
   * @param {string} room @param {string} user @param {{muted?: boolean, moderator?: boolean}} [flags]
   */
  async addRoomMember(room, user, flags) {
    return this.request("PUT", await this.#memberPath(room, user), flags);
  }

  /**
   * Removes a member, who can then return only if a moderator adds them.
   * @param {string} room @param {string} user
   */
  async removeRoomMember(room, user) {
    return this.request("DELETE", await this.#memberPath(room, user));
  }

  /** @param {"PUT" | "DELETE"} method @param {string} room */
  async #changeOwnMembership(method, room) {
    const { uuid } = await this.getRoom(room); // The response also names the user of an access token.
    const user = this.#transport.user || this.#transport.login;
    if (!user) throw new TypeError("Only a user can join or leave a room. Sign in, or use an access token.");
    return this.request(method, await this.#memberPath(uuid, user));
  }

  /** @param {string} room */
  joinRoom(room) {
    return this.#changeOwnMembership("PUT", room);
  }

  /** @param {string} room */
  leaveRoom(room) {
    return this.#changeOwnMembership("DELETE", room);
  }
}

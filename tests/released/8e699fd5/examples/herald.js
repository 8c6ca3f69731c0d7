// A single-file Herald client for browsers and Node. The web UI uses it too.
//
//     import { Herald } from "./herald.js";
//     const herald = new Herald("http://127.0.0.1:3781"); // or "https://example.org/herald/"; on the same origin: new Herald()
//     await herald.signIn("carol", "her password");
//     herald.subscribe({ message: ({ activity }) => console.log(activity.authenticated_user, activity) });
//     await herald.publish("The north gate opens at six.");
//     await herald.publish("Page 12, please.", "7b"); // to the room 7b
//     const { id } = await herald.publish("Thanks.", { with: "bob" }); // a direct message
//     const { messages } = await herald.history({ to: "7b", limit: 50 });
//
// To use an access token instead of a password: new Herald(address, { token }).
//
// A published message stays queued until the subscription delivers it back. After a reconnect, the client resends only
// the messages that did not come back.

/** @typedef {Record<string, any>} Activity */
/** @typedef {{login: string, uuid: string, admin: boolean, until: string, needs_second_factor?: true}} Me */
/** @typedef {{activity: Activity, at: number, name: [string, number]}} Heard A message; `at` is in ms since 1970, `name` is its ID. */
/** @typedef {{to?: string, with?: string}} Room A group's name or UUID or "@general"; or the other user of direct messages. */
/** @typedef {Heard & Room & {group?: string, peer?: string, id?: number, author?: string}} Word A room message. */
/** @typedef {Room & {before?: number, after?: number, limit?: number, q?: string}} Query */
/** @typedef {{id?: number, name?: [string, number], stored?: false}} Receipt */
/**
 * @typedef {object} Listener The callbacks of a subscription.
 * @property {(message: Heard) => void} [message] Receives public messages.
 * @property {(message: Word) => void} [room] Receives the user's room messages, which are requested only if this is set.
 * @property {"all"} [rooms] Adds General and direct messages to the rooms of the user's groups.
 * @property {string} [to] Subscribes only to this room, without public messages.
 * @property {string} [with] Subscribes only to the direct messages with this user.
 * @property {boolean} [websocket] Receives over a WebSocket instead of SSE. It applies to a client that has a token.
 * @property {(message: Word) => void} [edited] A room message has new content.
 * @property {(marker: {group?: string, peer?: string, read: number}) => void} [read] A read marker moved (only with `rooms`).
 * @property {() => void} [changed] The user's rooms or permissions changed (only with `rooms`).
 * @property {() => void} [missedRooms] Some room messages may be missing.
 * @property {(lost: {id: string, count?: number}[]) => void} [missed] Reports lost public messages, counted by server.
 * @property {(name: [string, number]) => void} [deleted] The message with this ID was deleted.
 * @property {(session?: Me) => void} [connected] Also called after each reconnect. A browser that subscribes to rooms with its
 *   session cookie gets the current state of that session.
 * @property {(why: Error) => void} [disconnected] The client keeps trying to reconnect.
 * @property {Listener["message"]} [heard] Alias of `message`.
 * @property {Listener["deleted"]} [gone] Alias of `deleted`.
 * @property {Listener["disconnected"]} [cut] Alias of `disconnected`.
 */
/**
 * @typedef {object} Waiting A message that has not been confirmed yet.
 * @property {Activity} activity
 * @property {string} [to]
 * @property {Room & {as?: string}} [target] Set if the response, rather than the subscription, confirms the message.
 * @property {string} key The Idempotency-Key, with which a retry is not published twice. Empty for an older server.
 * @property {boolean} generated This client generated the `id`, so no other message has it.
 * @property {boolean} posted
 * @property {boolean} [accepted] The server accepted the last POST.
 * @property {"" | "id" | "copy"} [echo] What arrived during the last POST: a message with the same `id`, or an exact copy.
 * @property {(receipt?: Receipt) => void} done
 * @property {(why: Error) => void} failed
 */

const SILENCE_MS = 40_000; // Stream timeout. The server sends a keep-alive every 15 s.
const ANSWER_MS = 60_000; // Request timeout. Simultaneous sign-ins queue on the server.
const NAMES = 1000; // Message IDs kept to detect duplicates.
const PAUSE_MS = 10_000; // Maximum delay between retries.

/** An error response from the server. */
export class Refused extends Error {
  /** @param {number} status @param {{detail?: string, title?: string, code?: string, field?: string}} problem @param {number} wait */
  constructor(status, problem, wait) {
    super(problem.detail || problem.title || `The server responded with status ${status}.`);
    this.status = status;
    this.code = problem.code || "";
    this.field = problem.field || ""; // The request field that caused the error.
    this.wait = wait; // Retry-After in seconds, or 0 if absent.
  }
}

/** @param {Response} response */
async function refusal(response) {
  const problem = await response.json().catch(() => ({}));
  return new Refused(response.status, problem, Number(response.headers.get("retry-after")) || 0);
}

/** @param {number} ms @param {AbortSignal} [signal] Ends the wait early. @returns {Promise<void>} */
const after = (ms, signal) => new Promise((resolve) => {
  const timer = setTimeout(resolve, ms);
  signal?.addEventListener("abort", () => resolve(clearTimeout(timer)));
});

/** Returns a random UUID. crypto.randomUUID would require HTTPS. */
function newId() {
  const bytes = crypto.getRandomValues(new Uint8Array(16));
  bytes[6] = (bytes[6] & 15) | 64;
  bytes[8] = (bytes[8] & 63) | 128;
  const hex = Array.from(bytes, (byte) => byte.toString(16).padStart(2, "0")).join("");
  return `urn:uuid:${hex.replace(/^(.{8})(.{4})(.{4})(.{4})/, "$1-$2-$3-$4-")}`;
}

// Wraps text in an Activity Streams Note.
/** @param {string} text @param {string} login @returns {Activity} */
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

// Returns the parameters that have a value as a query string.
/** @param {Record<string, unknown>} parameters */
const queryOf = (parameters) => Object.entries(parameters).filter(([, value]) => value !== undefined)
  .map(([name, value]) => `${name}=${encodeURIComponent(String(value))}`).join("&");

/** @param {number | [string, number]} message A stored message's ID, or any message's name. */
const pathOf = (message) =>
  `/v1/activities/${(Array.isArray(message) ? message : ["log.rooms", message]).map(encodeURIComponent).join("/")}`;

/**
 * Whether a received message has the content, the room and the author of a waiting message.
 * @param {Waiting} waiting @param {{activity: Activity, to?: string, group?: string}} received @param {Me | null} me
 */
function isCopy({ activity, to }, received, me) {
  const content = (/** @type {Activity} */ one) => JSON.stringify({ ...one, authenticated_user: undefined });
  return [received.group, received.to].some((room) => room?.toLowerCase() === to?.toLowerCase())
    && (!me || me.login === received.activity.authenticated_user) && content(activity) === content(received.activity);
}

/**
 * Parses Server-Sent Events. EventSource is not used because it hides error responses and dead connections.
 * @param {ReadableStream<Uint8Array>} body @param {() => void} alive Called when data arrives.
 */
async function* events(body, alive) {
  const reader = body.pipeThrough(new TextDecoderStream()).getReader();
  let text = "";
  for (;;) {
    const { done, value } = await reader.read();
    if (done) return;
    alive();
    text += value;
    const blocks = text.split("\n\n");
    text = blocks.pop() || "";
    for (const block of blocks) {
      const event = { event: "", id: "", data: "" };
      for (const line of block.split("\n")) { // Other line breaks, such as U+2028, are content.
        const [, name, rest] = /^(event|id|data): ?(.*)$/s.exec(line) || [];
        if (name) event[/** @type {"id"} */ (name)] += rest;
      }
      yield { ...event, data: event.data ? JSON.parse(event.data) : null };
    }
  }
}

// Converts a WebSocket message to the event that SSE would deliver.
/** @param {Record<string, any>} line */
function eventOf({ command, cursor: id = "", ...data }) {
  if (command === "ACTIVITY_BROADCAST") return { id, event: "", data };
  if (command === "ROOM_BROADCAST") return { id, event: "room", data };
  const { edited, message, ...rest } = data;
  if (edited) return { id, event: "edited", data: { ...rest, name: edited, id: message } };
  const event = ["gone", "missed", "changed", "read"].find((field) => field in data) ?? "other";
  return { id, event, data: event === "read" ? data : data[event] };
}

/**
 * Opens a WebSocket and returns its events.
 * @param {string} url @param {string} token @param {AbortSignal} stop @param {() => void} alive Called when data arrives.
 */
async function openWebSocket(url, token, stop, alive) {
  stop.throwIfAborted();
  const socket = new WebSocket(url, ["herald", `bearer.${token}`]), lines = /** @type {string[]} */ ([]);
  let wake = () => {};
  const change = () => new Promise((resolve) => (wake = () => resolve(undefined)));
  socket.onopen = socket.onclose = () => wake();
  socket.onmessage = ({ data }) => {
    lines.push(data);
    alive();
    wake();
  };
  stop.addEventListener("abort", () => {
    socket.close();
    wake();
  });
  await change();
  if (socket.readyState !== WebSocket.OPEN) throw new Error("The server refused the WebSocket or is not responding.");
  return (async function* () {
    while (lines.length > 0 || socket.readyState === WebSocket.OPEN) {
      if (lines.length === 0) await change();
      for (const line of lines.splice(0)) yield eventOf(JSON.parse(line));
    }
  })();
}

export class Herald {
  /** @type {Map<string, string>} */
  #cookies = new Map(); // Node has no cookie store. This holds the session cookie and the cookies of proxies.
  #basic = ""; // A page on another origin cannot use cookies, so it sends this Authorization header.
  /** @type {string | (() => string | Promise<string>)} */
  #tokenSource;
  /** @type {Promise<string> | undefined} */
  #token; // Concurrent requests share one call of #tokenSource.
  #resubscribe = () => {};
  /** @type {Listener | null} */
  #hearing = null;
  #connected = false;
  #open = false; // True once the replay has ended, so we know which of our messages were published.
  /** @type {Waiting | undefined} */
  #posting; // The message whose POST is in flight.
  /** @type {ReturnType<typeof setTimeout> | undefined} */
  #quiet;
  #names = { heard: new Set(), room: new Set() }; // Recent message IDs, to drop duplicates.

  /**
   * @param {string | URL} address The server's base URL, which may have a path. The default is the root of the page's origin.
   * @param {{token?: string | (() => string | Promise<string>)}} [options] `token` replaces signIn(). A function is called
   *   for the first token, and again whenever the server rejects the current token.
   */
  constructor(address = "", options = {}) {
    this.#tokenSource = options.token ?? "";
    this.address = String(address).replace(/\/*([?#].*)?$/, "");
    /** @type {Me | null} */
    this.me = null; // The signed-in user.
    /** @type {Waiting[]} */
    this.waiting = []; // The queue of unconfirmed messages.
    this.clock = ""; // Latest known database revision. Users removed from a room by then do not get our messages.
    this.changed = () => {}; // Called when `waiting` changes.
    // Called when the session has ended. Return true after signing in again to retry the request.
    /** @type {() => Promise<boolean>} */
    this.signedOut = async () => false;
  }

  // --- Requests ---

  #currentToken() {
    const source = this.#tokenSource;
    return (this.#token ??= Promise.resolve().then(() => (typeof source === "function" ? source() : source)).catch((why) => {
      this.#token = undefined;
      throw why;
    }));
  }

  // Sends a request with the access token, if there is one, and repeats it once with a new token after a 401.
  /** @param {string} method @param {string} path @param {unknown} body @param {Record<string, string>} headers @param {AbortSignal} signal */
  async #fetch(method, path, body, headers, signal) {
    if (!this.#tokenSource || headers.Authorization) return this.#send(method, path, body, headers, signal);
    for (let renews = typeof this.#tokenSource === "function"; ; renews = false) {
      const token = this.#currentToken();
      const response = await this.#send(method, path, body, { ...headers, Authorization: `Bearer ${await token}` }, signal);
      if (response.status !== 401 || !renews) return response;
      await response.text();
      if (this.#token === token) this.#token = undefined;
    }
  }

  /** @param {string} method @param {string} path @param {unknown} body @param {Record<string, string>} headers @param {AbortSignal} signal */
  async #send(method, path, body, headers, signal) {
    const sent = { ...headers };
    if (this.#basic) sent.Authorization ??= this.#basic;
    if (this.#cookies.size > 0) { // Sec-Fetch-Site tells the server that no other site caused this request.
      const Cookie = Array.from(this.#cookies, (pair) => pair.join("=")).join("; ");
      Object.assign(sent, { Cookie, Origin: new URL(this.address).origin, "Sec-Fetch-Site": "none" });
    }
    const plain = body === undefined || body instanceof Blob;
    if (!plain) Object.assign(sent, { "Content-Type": "application/json" });
    const response = await fetch(this.address + path, {
      method, headers: sent, signal, cache: "no-cache", body: plain ? body : JSON.stringify(body),
    }).catch(() => {
      throw new Error("The server is not responding.");
    });
    for (const [header, text] of response.headers) { // Browsers hide Set-Cookie.
      const [, name, value] = (header === "set-cookie" && /^([^=;]+)=([^;]*)/.exec(text)) || [];
      if (value) this.#cookies.set(name, value);
      else if (name) this.#cookies.delete(name);
    }
    const clock = response.headers.get("herald-clock");
    const [[epoch, count], ours] = [clock || "", this.clock].map((one) => one.split("."));
    if (clock && (epoch !== ours[0] || Number(count) > Number(ours[1]))) this.clock = clock;
    return response;
  }

  /**
   * Sends an API request and returns its JSON, or null if the response has no body. Throws Refused for an error response,
   * or Error if there is no response.
   * @param {string} method @param {string} path @param {unknown} [body] @param {Record<string, string>} [headers]
   * @returns {Promise<any>}
   */
  async request(method, path, body, headers) {
    const response = await this.ask(method, path, body, headers);
    const text = await response.text();
    return text ? JSON.parse(text) : null;
  }

  /**
   * Like request(), but returns the Response, with headers such as the ETag. A Blob body is sent unchanged.
   * @param {string} method @param {string} path @param {unknown} [body] @param {Record<string, string>} [headers]
   */
  async ask(method, path, body, headers = {}) {
    for (;;) {
      const { me } = this;
      const response = await this.#fetch(method, path, body, headers, AbortSignal.timeout(ANSWER_MS));
      if (response.ok) return response;
      const refused = await refusal(response);
      const ours = this.me && !path.startsWith("/v1/sessions") && !headers.Authorization;
      if (refused.status !== 401 || !ours || !(await this.#again(me))) throw refused;
    }
  }

  // Returns whether to retry after `me` got a 401. Skips signedOut() if the user has signed in again since.
  /** @param {Me | null} me */
  async #again(me) {
    return this.me !== me || this.signedOut();
  }

  /**
   * Signs in. An open subscription then reconnects from its cursor, as this user. A page on another origin gets no session:
   * it keeps the password in memory until it signs out or is closed, `keep` has no effect, and `until` is empty.
   * @param {string} login @param {string} password @param {boolean} [keep] Keep the session for 30 days.
   * @param {string} [code] The second factor, if the first attempt was refused with `code_required`. @returns {Promise<Me>}
   */
  async signIn(login, password, keep = false, code = "") {
    const page = globalThis.location;
    if (!page || new URL(this.address, page.href).origin === page.origin) return this.openSession({ login, password, keep, ...code && { code } });
    const Authorization = `Basic ${btoa(String.fromCharCode(...new TextEncoder().encode(`${login}:${password}`)))}`;
    const user = await this.request("GET", `/v1/identities?login=${encodeURIComponent(login)}`, undefined, { Authorization });
    this.#basic = Authorization;
    return this.#become({ login: user.login, uuid: user.uuid, admin: Boolean(user.admin), until: "" });
  }

  // Signs in with any body that POST /v1/sessions accepts, such as a passkey or a password reset link.
  /** @param {Record<string, unknown>} body @returns {Promise<Me>} */
  async openSession(body) {
    return this.#become(await this.request("POST", "/v1/sessions", body));
  }

  /** @param {Me} me */
  #become(me) {
    this.me = me;
    this.#resubscribe();
    this.#post();
    return me;
  }

  // Looks up the user of the access token, and sets `me`.
  /** @returns {Promise<Me>} */
  async identify() {
    const { sub } = await this.request("GET", "/oauth/userinfo");
    const { login } = await this.request("GET", `/v1/identities/${sub}`);
    return (this.me = { login, uuid: sub, admin: false, until: "" });
  }

  async signOut() {
    const sessionless = this.#basic || this.#tokenSource;
    if (!sessionless) {
      await this.request("DELETE", "/v1/sessions/self").catch((why) => {
        if (!(why instanceof Refused)) throw why; // Refused means that the session had already ended.
      });
    }
    this.me = null;
    this.#cookies.clear();
    if (sessionless) this.#resubscribe(); // Without a session to end, the server would keep sending the user's rooms.
    this.#basic = this.#tokenSource = "";
    this.#token = undefined;
    for (const one of this.waiting) this.#forget(one).failed(new Error("You have signed out.")); // Never send as the next user.
  }

  // --- Stored room messages ---

  /**
   * Returns one page of history: newest first, or oldest first with `after`. Without a room, it covers all of the user's rooms.
   * @param {Query} [query]
   * @returns {Promise<{messages: Word[], authors: Record<string, {login: string, name: string}>, next: number | null}>}
   */
  history(query = {}) {
    return this.request("GET", `/v1/messages?${queryOf(query)}`);
  }

  // Yields the messages of all pages.
  /** @param {Query} [query] */
  async *messages(query = {}) {
    for (const direction = query.after === undefined ? "before" : "after"; ;) {
      /** @type {{messages: Word[], next: number | null}} */
      const page = await this.history(query);
      yield* page.messages;
      if (page.next === null) return;
      query = { ...query, [direction]: page.next };
    }
  }

  // Yields the messages that contain all of the words.
  /** @param {string} words @param {Query} [query] */
  search(words, query) {
    return this.messages({ ...query, q: words });
  }

  // Replaces one of the user's room messages.
  /** @param {number | [string, number]} message @param {string | Activity} what */
  edit(message, what) {
    return this.request("PUT", pathOf(message), typeof what === "string" ? note(what, this.me?.login || "") : what);
  }

  // Deletes a message, as its author, a moderator or an admin.
  /** @param {number | [string, number]} message */
  delete(message) {
    return this.request("DELETE", pathOf(message));
  }

  // Deletes all stored messages of a user, a room, or both. It needs an admin.
  /** @param {{by?: string, to?: string}} filter */
  purge(filter) {
    return this.request("DELETE", `/v1/messages?${queryOf(filter)}`);
  }

  // Lists the user's rooms.
  /** @returns {Promise<(Room & {read: number, unread: number} & Record<string, any>)[]>} */
  async rooms() {
    return (await this.request("GET", "/v1/read")).rooms;
  }

  // Moves the user's read marker forwards.
  /** @param {Room} room @param {number} id */
  markRead(room, id) {
    return this.request("PUT", `/v1/read?${queryOf({ to: room.to, with: room.with })}`, { id });
  }

  /** @param {"groups?name" | "identities?login"} lookup @param {string} name A name or a UUID. @returns {Promise<string>} */
  async #uuidOf(lookup, name) {
    if (lookup === "groups?name" && name === "@general") return "ffffffff-ffff-ffff-ffff-ffffffffffff";
    if (/^[\da-f]{8}(-[\da-f]{4}){3}-[\da-f]{12}$/i.test(name)) return name;
    return (await this.request("GET", `/v1/${lookup}=${encodeURIComponent(name)}`)).uuid;
  }

  /**
   * Lists a room's members: all, only those who are `online`, or only the moderators and muted members (`flagged`).
   * @param {string} group @param {{online?: true, flagged?: true}} [filter] @returns {Promise<Record<string, any>[]>}
   */
  async members(group, filter) {
    const path = `/v1/groups/${await this.#uuidOf("groups?name", group)}/members`, members = [];
    for (let after; ;) {
      /** @type {{members: Record<string, any>[], next?: string | null}} */
      const page = await this.request("GET", `${path}?${queryOf({ ...filter, limit: 1000, after })}`);
      members.push(...page.members);
      if (!(after = page.next)) return members;
    }
  }

  /**
   * Changes a member's flags. A moderator may set `muted`. An admin may set both, which also adds the user to the group.
   * @param {string} group @param {string} user @param {{muted?: boolean, moderator?: boolean}} flags
   */
  async setMember(group, user, flags) {
    const [room, member] = await Promise.all([this.#uuidOf("groups?name", group), this.#uuidOf("identities?login", user)]);
    return this.request("PUT", `/v1/groups/${room}/members/${member}`, flags);
  }

  // --- Subscribing ---

  /**
   * Receives the latest 50 messages, or the messages after the cursor `place`, and then new ones. Returns a function that
   * unsubscribes and returns the current cursor.
   * @param {Listener} on @param {string} [place] @returns {() => string}
   */
  subscribe(on, place = "") {
    const stop = new AbortController();
    const at = { place };
    this.#hearing = on;
    if (!place) this.#names = { heard: new Set(), room: new Set() };
    this.#hearAll(on, at, stop.signal);
    return () => {
      stop.abort();
      clearTimeout(this.#quiet);
      this.#hearing = null;
      this.#connected = this.#open = false;
      return at.place;
    };
  }

  // Alias of subscribe().
  /** @param {Listener} on @param {string} [place] */
  hear(on, place) {
    return this.subscribe(on, place);
  }

  /** @param {Listener} on @param {{place: string}} at @param {AbortSignal} stop */
  async #hearAll(on, at, stop) {
    for (let failures = 0, rooms = true; !stop.aborted;) {
      const { me } = this, renewed = new AbortController();
      const renew = () => renewed.abort();
      this.#resubscribe = () => {
        if (stop.aborted) return;
        this.#connected = this.#open = false;
        clearTimeout(this.#quiet);
        rooms = true;
        renew();
      };
      stop.addEventListener("abort", renew);
      try {
        if (await this.#hearOnce(on, at, rooms && Boolean(on.room), renewed.signal, () => (failures = 0))) continue;
        throw new Error("The connection was closed.");
      } catch (why) {
        if (renewed.signal.aborted) continue;
        this.#connected = this.#open = false;
        clearTimeout(this.#quiet);
        const refused = why instanceof Refused ? why : null;
        if (refused?.status === 401 && this.me && (await this.#again(me))) continue;
        if (renewed.signal.aborted) continue;
        // A stale cookie must not lock a guest out of the public stream.
        if (refused?.status === 401 && !this.me && !this.#tokenSource) rooms = false;
        if (failures++ > 0) (on.disconnected ?? on.cut)?.call(on, /** @type {Error} */ (why)); // One failure may be a restart.
        const pause = Math.min(PAUSE_MS, 250 * 2 ** failures);
        await after((refused?.wait || 0) * 1000 + pause * (0.5 + Math.random() / 2), renewed.signal); // With jitter.
      } finally {
        stop.removeEventListener("abort", renew);
      }
    }
  }

  // Reads one connection. Returns true if the server does not know the cursor; the caller then reconnects without it.
  /** @param {Listener} on @param {{place: string}} at @param {boolean} rooms @param {AbortSignal} stop @param {() => void} well */
  async #hearOnce(on, at, rooms, stop, well) {
    const line = new AbortController();
    const end = () => line.abort();
    let silence = setTimeout(end, SILENCE_MS);
    const alive = () => {
      clearTimeout(silence);
      silence = setTimeout(end, SILENCE_MS);
    };
    stop.addEventListener("abort", end);
    try {
      /** @type {Me | undefined} */
      let session;
      // A browser drops an expired cookie. The server would then see a guest, whose cursor passes over room messages.
      if (rooms && this.me && !this.#basic && !this.#tokenSource && this.#cookies.size === 0) {
        const check = await this.#fetch("GET", "/v1/sessions/self", undefined, {}, line.signal);
        if (!check.ok) throw await refusal(check);
        session = await check.json();
        if (session?.uuid !== this.me?.uuid) throw new Refused(401, { detail: "Another user has signed in." }, 0);
      }
      const again = this.#names.heard.size + this.#names.room.size > 0;
      const query = queryOf({
        ...(at.place ? { since: at.place } : { last: again ? NAMES : 50 }),
        ...((on.to ?? on.with) === undefined ? rooms && { rooms: on.rooms || true } : { to: on.to, with: on.with }),
      });
      // A WebSocket hides the status of a refusal, so an ordinary request checks and renews the token first.
      const websocket = on.websocket && this.#tokenSource;
      const path = websocket ? "/v1/groups?limit=1" : `/v1/activities?${query}`;
      const response = await this.#fetch("GET", path, undefined, {}, line.signal);
      if (!response.ok || !response.body) throw await refusal(response);
      if (websocket) await response.text();
      const received = websocket
        ? await openWebSocket(`${response.url.replace(/^http(.*)groups.*/, "ws$1stream")}?${query}&heartbeat=15`,
          await this.#currentToken(), line.signal, alive)
        : events(response.body, alive);
      const now = Date.parse(response.headers.get("date") || "");
      well();
      this.#connected = true;
      on.connected?.(session);
      this.#goOn();
      for await (const { event, id, data: said } of received) {
        stop.throwIfAborted();
        if (id) at.place = id;
        if (event === "gone") (on.deleted ?? on.gone)?.call(on, said);
        else if (event === "missed" && said === "rooms") on.missedRooms?.();
        else if (event === "missed") on.missed?.(said);
        else if (event === "room") this.#heard("room", said, now, on);
        else if (event === "edited" || event === "read" || event === "changed") on[event]?.(said);
        else if (!event && said) this.#heard("heard", said, now, on);
        if (event !== "missed" || said.length > 0) continue;
        at.place = "";
        return true;
      }
      return false;
    } finally {
      clearTimeout(silence);
      stop.removeEventListener("abort", end);
      end();
    }
  }

  /** @param {"heard" | "room"} kind @param {Word} said @param {number} now @param {Listener} on */
  #heard(kind, said, now, on) {
    const name = said.name.join(" "), names = this.#names[kind];
    if (names.has(name)) return;
    names.add(name);
    for (const oldest of names) {
      if (names.size <= NAMES) break;
      names.delete(oldest);
    }
    this.#confirm(said);
    (kind === "room" ? on.room : on.message ?? on.heard)?.call(on, said);
    if (!this.#open && !(said.at >= now)) this.#goOn(); // The server is still replaying history.
  }

  // Confirms the waiting message that was received. An equal `id` alone proves nothing if the caller chose it.
  /** @param {Heard} received */
  #confirm(received) {
    const id = JSON.stringify(received.activity.id);
    for (const one of this.waiting.filter(({ activity, target }) => !target && JSON.stringify(activity.id) === id)) {
      const copy = isCopy(one, received, this.me), inFlight = one === this.#posting;
      if (one.generated || one.accepted || (copy && (one.activity.published || (one.posted && !inFlight)))) {
        this.#forget(one).done();
        return;
      }
      if (inFlight) one.echo = copy ? "copy" : one.echo || "id";
    }
  }

  // --- Publishing ---

  /**
   * Publishes text or an activity, and queues it while disconnected. Resolves when the subscription delivers it back or,
   * without one, when the server accepts it. An `id` may be reused. An activity with a `published` time is skipped if the history
   * already has an exact copy of it, so that a program can repeat its unconfirmed messages after a restart.
   *
   * If `to` is an object, the client retries until the server responds, and resolves to the response with the stored `id`.
   * `as` publishes for that user, with an admin token that may act for them. `key` replaces the generated Idempotency-Key.
   * @param {string | Activity} what
   * @param {string | Room & {as?: string, key?: string}} [to] A room's name, or its UUID, which survives renaming. Omit it for a
   *   public message.
   * @returns {Promise<Receipt | void>}
   */
  publish(what, to) {
    if (typeof to === "object") return this.#publishTo(what, to);
    const generated = typeof what === "string" || what.id === undefined;
    const activity = typeof what === "string" ? note(what, this.me?.login || "") : { ...what, id: generated ? newId() : what.id };
    return new Promise((done, failed) => {
      this.waiting.push({ activity, to, key: newId(), generated, posted: false, done, failed });
      this.changed();
      this.#post();
    });
  }

  /** @param {string | Activity} what @param {Room & {as?: string, key?: string}} options @returns {Promise<Receipt | void>} */
  #publishTo(what, { key, ...room }) {
    const target = { to: room.to, with: room.with, as: room.as };
    if ((target.to ?? target.with) === undefined) return Promise.reject(new Error("Name the room in `to` or `with`."));
    // A repeat with the caller's key must have the same content, so such a note has no random ID and no timestamp.
    const activity = typeof what !== "string" ? what
      : { ...note(what, target.as ?? this.me?.login ?? ""), ...(key && { id: undefined, published: undefined, actor: undefined }) };
    return new Promise((done, failed) => {
      this.waiting.push({ activity, to: target.to, target, key: key ?? newId(), generated: false, posted: false, done, failed });
      this.changed();
      this.#post();
    });
  }

  // Returns whether the subscription will deliver this message.
  /** @param {Waiting} message */
  #comesBack({ to, target }) {
    const on = this.#hearing;
    if (!on || target || (on.to ?? on.with) !== undefined) return false;
    return to === undefined || Boolean(on.room && (on.rooms || !/^(@general|[f-]{36})$/i.test(to)));
  }

  // Alias of publish().
  /** @param {string | Activity} what @param {string} [to] */
  say(what, to) {
    return this.publish(what, to);
  }

  // Cancels a queued message. Returns false if it has already been sent.
  /** @param {string} id */
  takeBack(id) {
    const found = this.waiting.find(({ activity, posted }) => activity.id === id && !posted);
    if (found) this.#forget(found).done();
    return found !== undefined;
  }

  /** @param {Waiting} one */
  #forget(one) {
    this.waiting = this.waiting.filter((other) => other !== one);
    this.changed();
    return one;
  }

  // Resumes publishing once the replay pauses. Until then, a message sent before a disconnect or reload may still come back.
  #goOn() {
    clearTimeout(this.#quiet);
    const doubted = this.waiting.filter((one) => one.posted && one !== this.#posting);
    this.#quiet = setTimeout(() => {
      for (const one of doubted) one.posted = false;
      this.#open = true;
      this.#post();
    }, this.waiting.length > 0 ? 1000 : 0);
  }

  async #post() {
    if (this.#posting) return;
    for (let next; (this.#open || !this.#hearing) && (next = this.waiting.find(({ posted }) => !posted));) {
      this.#posting = next;
      Object.assign(next, { posted: true, accepted: false, echo: "" });
      this.changed();
      const { activity, to, target, key } = next, room = queryOf(target ?? { to });
      try {
        const response = await this.ask("POST", `/v1/activities${room && `?${room}`}`, activity, {
          ...(key && { "Idempotency-Key": key }), ...(room && this.clock && { "Herald-Clock": this.clock }),
        });
        const receipt = await (target ? response.json() : response.text().then(() => undefined));
        next.accepted = true;
        if (next.echo || !this.#comesBack(next) || response.headers.has("idempotency-replayed")) this.#forget(next).done(receipt);
      } catch (why) {
        const refused = why instanceof Refused ? why : null;
        if (key && !target && refused?.field === "Idempotency-Key") {
          Object.assign(next, { key: "", posted: false }); // An older server rejects keys.
        } else if (refused?.status === 429 || refused?.status === 503 || (target && (!refused || refused.status > 501))) {
          next.posted = false; // Retry later.
          await after((refused?.wait || 1) * 1000);
        } else if (refused?.status === 401 && !this.#tokenSource) {
          next.posted = false;
          this.changed();
          break; // signIn() resumes the queue.
        } else if (!refused && next.echo === "copy") {
          this.#forget(next).done(); // Only the response was lost.
        } else if (refused || !this.#comesBack(next)) {
          this.#forget(next).failed(/** @type {Error} */ (why));
        } else if (this.#connected) {
          this.#posting = undefined;
          this.#goOn(); // There was no response. Resend the message unless it comes back.
        }
      }
    }
    this.#posting = undefined;
  }
}

// A single-file Herald client for browsers and Node. The web UI uses it too.
//
//     import { Herald } from "./herald.js";
//     const herald = new Herald("http://127.0.0.1:3781"); // or "https://example.org/herald/"; on the same origin: new Herald()
//     await herald.signIn("carol", "her password");
//     herald.subscribe({ message: ({ activity }) => console.log(activity.authenticated_user, activity) });
//     await herald.publish("The north gate opens at six.");
//     await herald.publish("Page 12, please.", "7b"); // to the room 7b
//
// A published message stays queued until the subscription delivers it back. After a reconnect, the client resends only
// the messages that did not come back.

/** @typedef {Record<string, any>} Activity */
/** @typedef {{login: string, uuid: string, admin: boolean, until: string, needs_second_factor?: true}} Me */
/** @typedef {{activity: Activity, at: number, name: [string, number]}} Heard A message; `at` is in ms since 1970, `name` is its ID. */
/** @typedef {Heard & {to: string, group: string}} Word A room message, with the group's current name and UUID. */
/**
 * @typedef {object} Listener The callbacks of a subscription.
 * @property {(message: Heard) => void} [message] Receives public messages.
 * @property {(message: Word) => void} [room] Receives the user's room messages, which are requested only if this is set.
 * @property {"all"} [rooms] Adds General and direct messages to the rooms of the user's groups.
 * @property {(message: Word) => void} [edited] A room message has new content.
 * @property {(marker: {group?: string, peer?: string, read: number}) => void} [read] A read marker moved (only with `rooms`).
 * @property {() => void} [changed] The user's rooms or permissions changed (only with `rooms`).
 * @property {() => void} [missedRooms] Some room messages may be missing.
 * @property {(lost: {id: string, count?: number}[]) => void} [missed] Reports lost public messages, counted by server.
 * @property {(name: [string, number]) => void} [deleted] The message with this ID was deleted.
 * @property {() => void} [connected] Also called after each reconnect.
 * @property {(why: Error) => void} [disconnected] The client keeps trying to reconnect.
 * @property {Listener["message"]} [heard] Alias of `message`.
 * @property {Listener["deleted"]} [gone] Alias of `deleted`.
 * @property {Listener["disconnected"]} [cut] Alias of `disconnected`.
 */
/**
 * @typedef {object} Waiting A message that has not been confirmed yet.
 * @property {Activity} activity
 * @property {string} [to]
 * @property {string} key The Idempotency-Key, with which a retry is not published twice. Empty for an older server.
 * @property {boolean} generated This client generated the `id`, so no other message has it.
 * @property {boolean} posted
 * @property {boolean} [accepted] The server accepted the last POST.
 * @property {"" | "id" | "copy"} [echo] What arrived during the last POST: a message with the same `id`, or an exact copy.
 * @property {() => void} done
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
      yield event;
    }
  }
}

export class Herald {
  /** @type {Map<string, string>} */
  #cookies = new Map(); // Node has no cookie store. This holds the session cookie and the cookies of proxies.
  #basic = ""; // A page on another origin cannot use cookies, so it sends this Authorization header.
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

  /** @param {string | URL} address The server's base URL, which may have a path. The default is the root of the page's origin. */
  constructor(address = "") {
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

  /** @param {string} method @param {string} path @param {unknown} body @param {Record<string, string>} headers @param {AbortSignal} signal */
  async #fetch(method, path, body, headers, signal) {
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
   * Sends an API request and returns its JSON. Throws Refused for an error response, or Error if there is no response.
   * @param {string} method @param {string} path @param {unknown} [body] @param {Record<string, string>} [headers]
   * @returns {Promise<any>}
   */
  async request(method, path, body, headers) {
    const response = await this.ask(method, path, body, headers);
    return response.status === 204 ? null : response.json();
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

  async signOut() {
    if (!this.#basic) {
      await this.request("DELETE", "/v1/sessions/self").catch((why) => {
        if (!(why instanceof Refused)) throw why; // Refused means that the session had already ended.
      });
    }
    this.me = null;
    this.#cookies.clear();
    if (this.#basic) this.#resubscribe(); // Without a session to end, the server would keep sending the user's rooms.
    this.#basic = "";
    for (const one of this.waiting) this.#forget(one).failed(new Error("You have signed out.")); // Never send as the next user.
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
        if (refused?.status === 401 && !this.me) rooms = false;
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
      // A browser drops an expired cookie. The server would then see a guest, whose cursor passes over room messages.
      if (rooms && this.me && !this.#basic && this.#cookies.size === 0) {
        const session = await this.#fetch("GET", "/v1/sessions/self", undefined, {}, line.signal);
        if (!session.ok) throw await refusal(session);
        if ((await session.json()).uuid !== this.me?.uuid) throw new Refused(401, { detail: "Another user has signed in." }, 0);
      }
      const again = this.#names.heard.size + this.#names.room.size > 0;
      const query = at.place ? `since=${encodeURIComponent(at.place)}` : `last=${again ? NAMES : 50}`;
      const response = await this.#fetch("GET", `/v1/activities?${query}${rooms ? `&rooms=${on.rooms || true}` : ""}`, undefined, {}, line.signal);
      if (!response.ok || !response.body) throw await refusal(response);
      const now = Date.parse(response.headers.get("date") || "");
      well();
      this.#connected = true;
      on.connected?.();
      this.#goOn();
      for await (const { event, id, data } of events(response.body, alive)) {
        stop.throwIfAborted();
        const said = data ? JSON.parse(data) : null;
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
    for (const one of this.waiting.filter(({ activity }) => JSON.stringify(activity.id) === id)) {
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
   * @param {string | Activity} what
   * @param {string} [to] A room's group name, or its UUID, which survives renaming. Omit it for a public message.
   * @returns {Promise<void>}
   */
  publish(what, to) {
    const generated = typeof what === "string" || what.id === undefined;
    const activity = typeof what === "string" ? note(what, this.me?.login || "") : { ...what, id: generated ? newId() : what.id };
    return new Promise((done, failed) => {
      this.waiting.push({ activity, to, key: newId(), generated, posted: false, done, failed });
      this.changed();
      this.#post();
    });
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
      const { activity, to, key } = next;
      const comesBack = () => (to === undefined ? this.#hearing : this.#hearing?.room);
      try {
        const response = await this.ask("POST", `/v1/activities${to === undefined ? "" : `?to=${encodeURIComponent(to)}`}`, activity, {
          ...(key && { "Idempotency-Key": key }), ...(to !== undefined && this.clock && { "Herald-Clock": this.clock }),
        });
        await response.text();
        next.accepted = true;
        if (next.echo || !comesBack() || response.headers.has("idempotency-replayed")) this.#forget(next).done();
      } catch (why) {
        const refused = why instanceof Refused ? why : null;
        if (key && refused?.field === "Idempotency-Key") {
          Object.assign(next, { key: "", posted: false }); // An older server rejects keys.
        } else if (refused && (refused.status === 429 || refused.status === 503)) {
          next.posted = false; // Retry later.
          await after((refused.wait || 1) * 1000);
        } else if (refused?.status === 401) {
          next.posted = false;
          this.changed();
          break; // signIn() resumes the queue.
        } else if (!refused && next.echo === "copy") {
          this.#forget(next).done(); // Only the response was lost.
        } else if (refused || !comesBack()) {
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

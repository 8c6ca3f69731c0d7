// Herald from JavaScript: sign in, say something, hear everybody, go on after a cut. This one file is all it takes, in
// a browser and in Node; Herald's own page uses it.
//
//     import { Herald } from "./herald.js";
//     const herald = new Herald("http://127.0.0.1:3781"); // or "https://example.org/herald/"; on the same origin: new Herald()
//     await herald.signIn("carol", "her password");
//     herald.hear({ heard: ({ activity }) => console.log(activity.authenticated_user, activity) });
//     await herald.say("The north gate opens at six.");
//     await herald.say("Page 12, please.", "7b"); // to a room; its members hear it by hear({ heard, room })
//
//   say ──► waiting ──POST──► the server ──► everybody, and back to us: then it is said
//             ▲                                  │
//             └── after a cut, what did not come back ──┘     so nothing is lost, and nothing said twice

/** @typedef {Record<string, any>} Activity */
/** @typedef {{login: string, uuid: string, admin: boolean, until: string}} Me */
/** @typedef {{activity: Activity, at: number, name: [string, number]}} Heard `at`: ms since 1970; `name`: its own */
/** @typedef {Heard & {to: string, group: string}} Word For a room: the name of its group as it is now, and the uuid. */
/**
 * @typedef {object} Listener What is called while hearing; all but `heard` may be left out.
 * @property {(heard: Heard) => void} heard
 * @property {(word: Word) => void} [room] What is said in the rooms of who is signed in. Without it they are not asked for.
 * @property {() => void} [missedRooms] Some of that may be missing.
 * @property {(lost: {id: string, count?: number}[]) => void} [missed] Whose activities are lost, and how many.
 * @property {(name: [string, number]) => void} [gone] It was taken back.
 * @property {() => void} [connected] Also after each cut.
 * @property {(why: Error) => void} [cut] Not connected; it goes on trying.
 */
/**
 * @typedef {object} Waiting A message that has not been confirmed yet.
 * @property {Activity} activity
 * @property {string} [to]
 * @property {boolean} generated This client generated the `id`, so no other message has it.
 * @property {boolean} posted
 * @property {boolean} [accepted] The server accepted the last POST.
 * @property {"" | "id" | "copy"} [echo] What arrived during the last POST: a message with the same `id`, or an exact copy.
 * @property {() => void} done
 * @property {(why: Error) => void} failed
 */

const SILENCE_MS = 40_000; // the server says something each 15 s
const ANSWER_MS = 60_000; // many who sign in at once wait for each other
const NAMES = 1000;
const PAUSE_MS = 10_000; // between two tries, at most

/** What the server has refused, with its reason as the message. */
export class Refused extends Error {
  /** @param {number} status @param {{detail?: string, title?: string, code?: string, field?: string}} problem @param {number} wait */
  constructor(status, problem, wait) {
    super(problem.detail || problem.title || `The server answers ${status}.`);
    this.status = status;
    this.code = problem.code || "";
    this.field = problem.field || ""; // that it is about
    this.wait = wait; // seconds, until it may be tried again; 0: it does not say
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

/** An id that nobody else has; crypto.randomUUID is there only with TLS. */
function newId() {
  const bytes = crypto.getRandomValues(new Uint8Array(16));
  bytes[6] = (bytes[6] & 15) | 64;
  bytes[8] = (bytes[8] & 63) | 128;
  const hex = Array.from(bytes, (byte) => byte.toString(16).padStart(2, "0")).join("");
  return `urn:uuid:${hex.replace(/^(.{8})(.{4})(.{4})(.{4})/, "$1-$2-$3-$4-")}`;
}

// Something typed, as an activity.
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
 * Server-Sent Events out of bytes. Not EventSource: that tells neither why it was refused nor that a dead line is silent.
 * @param {ReadableStream<Uint8Array>} body @param {() => void} alive Something came.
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
      for (const line of block.split("\n")) { // other ends of lines, such as U+2028, are part of a text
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
  #open = false; // heard all that was said while we were cut off, so we know what of ours is said
  /** @type {Waiting | undefined} */
  #posting; // not answered yet
  /** @type {ReturnType<typeof setTimeout> | undefined} */
  #quiet;
  #names = { heard: new Set(), room: new Set() }; // of what was heard last, so that nothing is heard twice

  /** @param {string | URL} address The server's base URL, which may have a path. The default is the root of the page's origin. */
  constructor(address = "") {
    this.address = String(address).replace(/\/*([?#].*)?$/, "");
    /** @type {Me | null} */
    this.me = null; // who is signed in
    /** @type {Waiting[]} */
    this.waiting = []; // to be said, in this order
    this.clock = ""; // the latest of the roll that we know: nobody who was put out of a room by then hears what we say there
    this.changed = () => {}; // called whenever `waiting` is another
    // Asked when the server no longer knows us. True: we are signed in again, go on.
    /** @type {() => Promise<boolean>} */
    this.signedOut = async () => false;
  }

  // --- asking ---------------------------------------------------------------------------------------------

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
      throw new Error("The server does not answer.");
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
   * Any request of the HTTP API: gives what it answers, or throws Refused, or another Error when there is no answer.
   * @param {string} method @param {string} path @param {unknown} [body] @param {Record<string, string>} [headers]
   * @returns {Promise<any>}
   */
  async request(method, path, body, headers) {
    const response = await this.ask(method, path, body, headers);
    return response.status === 204 ? null : response.json();
  }

  /**
   * The same, with the answer's headers, such as the ETag, and whatever it holds. A body that is a Blob is sent as it is.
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

  // Whether to ask again what was refused to `me`: who has signed in anew meanwhile is not asked for a password.
  /** @param {Me | null} me */
  async #again(me) {
    return this.me !== me || this.signedOut();
  }

  /**
   * Signs in. An open subscription then reconnects from its cursor, as this user. A page on another origin gets no session:
   * it keeps the password in memory until it signs out or is closed, `keep` has no effect, and `until` is empty.
   * @param {string} login @param {string} password @param {boolean} [keep] Keep the session for 30 days. @returns {Promise<Me>}
   */
  async signIn(login, password, keep = false) {
    const page = globalThis.location;
    if (page && new URL(this.address, page.href).origin !== page.origin) {
      const Authorization = `Basic ${btoa(String.fromCharCode(...new TextEncoder().encode(`${login}:${password}`)))}`;
      const user = await this.request("GET", `/v1/identities?login=${encodeURIComponent(login)}`, undefined, { Authorization });
      this.#basic = Authorization;
      this.me = { login: user.login, uuid: user.uuid, admin: Boolean(user.admin), until: "" };
    } else {
      this.me = await this.request("POST", "/v1/sessions", { login, password, keep });
    }
    this.#resubscribe();
    this.#post();
    return /** @type {Me} */ (this.me);
  }

  async signOut() {
    if (!this.#basic) {
      await this.request("DELETE", "/v1/sessions/self").catch((why) => {
        if (!(why instanceof Refused)) throw why; // refused: we were signed out already
      });
    }
    this.me = null;
    this.#cookies.clear();
    if (this.#basic) this.#resubscribe(); // Without a session to end, the server would keep sending the user's rooms.
    this.#basic = "";
    for (const one of this.waiting) this.#forget(one).failed(new Error("You have signed out.")); // or the next one would say it
  }

  // --- hearing --------------------------------------------------------------------------------------------

  /**
   * Hears what everybody says, from the latest on, until the returned function is called; that gives a place, from which
   * another `hear` goes on.
   * @param {Listener} on @param {string} [place] @returns {() => string}
   */
  hear(on, place = "") {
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
        throw new Error("The connection has ended.");
      } catch (why) {
        if (renewed.signal.aborted) continue;
        this.#connected = this.#open = false;
        clearTimeout(this.#quiet);
        const refused = why instanceof Refused ? why : null;
        if (refused?.status === 401 && this.me && (await this.#again(me))) continue;
        if (renewed.signal.aborted) continue;
        // A stale cookie must not lock a guest out of the public stream.
        if (refused?.status === 401 && !this.me) rooms = false;
        if (failures++ > 0) on.cut?.(/** @type {Error} */ (why)); // the first time it may only have been a restart
        const pause = Math.min(PAUSE_MS, 250 * 2 ** failures);
        await after((refused?.wait || 0) * 1000 + pause * (0.5 + Math.random() / 2), renewed.signal); // not all at once
      } finally {
        stop.removeEventListener("abort", renew);
      }
    }
  }

  // True: the server does not know our place, so it is asked for all that it still has.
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
        await session.text();
      }
      const again = this.#names.heard.size + this.#names.room.size > 0;
      const query = at.place ? `since=${encodeURIComponent(at.place)}` : `last=${again ? NAMES : 50}`;
      const response = await this.#fetch("GET", `/v1/activities?${query}${rooms ? "&rooms=true" : ""}`, undefined, {}, line.signal);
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
        if (event === "gone") on.gone?.(said);
        else if (event === "missed" && said === "rooms") on.missedRooms?.();
        else if (event === "missed") on.missed?.(said);
        else if (event === "room") this.#heard("room", said, now, on);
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
    on[kind]?.(said);
    if (!this.#open && !(said.at >= now)) this.#goOn(); // still from before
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

  // --- saying ---------------------------------------------------------------------------------------------

  /**
   * Says a text, or an activity. It waits while there is no connection; done when it is heard, or, if nobody here hears,
   * when the server has it. An `id` may be used again. Only an activity with a `published` time is not posted if the history
   * already has an exact copy of it, so that a program can repeat its unconfirmed messages after a restart.
   * @param {string | Activity} what
   * @param {string} [to] A room: the name of its group, or its uuid, which no renaming gives to another. None: everybody.
   * @returns {Promise<void>}
   */
  say(what, to) {
    const generated = typeof what === "string" || what.id === undefined;
    const activity = typeof what === "string" ? note(what, this.me?.login || "") : { ...what, id: generated ? newId() : what.id };
    return new Promise((done, failed) => {
      this.waiting.push({ activity, to, generated, posted: false, done, failed });
      this.changed();
      this.#post();
    });
  }

  // Does not say it after all. False: it is under way.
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

  // Connected. What was posted before a cut or a reload may still come: only when it is quiet do we know what was lost.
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
      const { activity, to } = next;
      const comesBack = () => (to === undefined ? this.#hearing : this.#hearing?.room);
      try {
        if (to === undefined) await this.request("POST", "/v1/activities", activity);
        else await this.request("POST", `/v1/activities?to=${encodeURIComponent(to)}`, activity, this.clock ? { "Herald-Clock": this.clock } : {});
        next.accepted = true;
        if (next.echo || !comesBack()) this.#forget(next).done();
      } catch (why) {
        const refused = why instanceof Refused ? why : null;
        if (refused && (refused.status === 429 || refused.status === 503)) {
          next.posted = false; // not yet
          await after((refused.wait || 1) * 1000);
        } else if (refused?.status === 401) {
          next.posted = false;
          this.changed();
          break; // signIn goes on
        } else if (!refused && next.echo === "copy") {
          this.#forget(next).done(); // Only the response was lost.
        } else if (refused || !comesBack()) {
          this.#forget(next).failed(/** @type {Error} */ (why));
        } else if (this.#connected) {
          this.#posting = undefined;
          this.#goOn(); // no answer: either it comes back to us, or it is posted again
        }
      }
    }
    this.#posting = undefined;
  }
}

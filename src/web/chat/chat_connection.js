// Shares one subscription among all tabs of a browser, which allows only six connections to a server.
//
//   server ──SSE──► leading tab ──BroadcastChannel──► other tabs
//
// The tabs elect the leader themselves, because Web Locks need HTTPS and some phones lack shared workers:
//
// - A follower pings the leader regularly. If no leader responds, it takes over with a higher term.
// - Of two leaders, the one with the lower term steps down. Random numbers decide between equal terms.
// - A leader resigns when its tab is closed or frozen, so that another tab takes over at once.
//
// Browsers slow down the timers of hidden tabs but not their events, so a hidden leader still responds and forwards promptly.

const PING_INTERVAL_MS = 3000;
// A new tab waits this long for a leader. A needless claim is harmless, because a leader with a higher term overrules it.
const FIRST_ANSWER_MS = 150;
const ANSWER_MS = 2000;
// A renewed subscription that has not connected after this time is reported as interrupted.
const RENEW_MS = 3000;
// An attempt to connect that takes longer than this has stalled, and is replaced.
const CONNECT_MS = 12_000;
// A machine that loses power closes no connection. In a cluster, another node can take over, so frequent heartbeats are worth
// their cost while a tab is visible. They continue until the next reconnect, because a reconnect costs several requests.
const HEARTBEAT_S = 5;
// The number of messages without history that are kept for tabs that open later.
const BACKLOG = 400;

/**
 * @typedef {{type: "ping", hello: boolean} | {type: "resign" | "renew"} | {type: "event", event: ChatEvent}
 *   | {type: "leader", rank: number, connected: boolean | null, backlog?: WireMessage[]}} TabMessage
 * The integer part of a rank is the term, and its fraction is the random number.
 */

export class SharedConnection {
  /** @type {ReturnType<Herald["subscribe"]> | null} It is set while this tab leads. */
  #subscription = null;
  #rank = 0;
  #highestRank = 0;
  /** @type {boolean | null} Null until the first attempt to connect has ended. */
  #connected = null;
  #greeted = false;
  // Another tab counts as visible until this time.
  #visibleUntil = 0;
  // Whether the current connection has asked for frequent heartbeats.
  #hasHeartbeat = false;
  // A tab that has won the election leads only after start().
  #isStarted = false;
  #isElected = false;
  /** @type {number | undefined} The message ID after which the first subscription starts. */
  #since;
  /** @type {Map<string, WireMessage>} */
  #backlog = new Map();
  /** @type {ReturnType<typeof setTimeout> | undefined} */
  #timer;
  #closed = new AbortController();
  #herald;
  #deliver;
  #channel;

  /** @param {import("../session.js").SessionClient} herald @param {(event: ChatEvent) => void} deliver Receives the events in every tab. */
  constructor(herald, deliver) {
    this.#herald = herald;
    this.#deliver = deliver;
    // Change the name when the tabs need other events, because a tab of the previous release may be the leader.
    this.#channel = new BroadcastChannel(`chat habits ${herald.address} ${herald.me?.uuid}`);
    this.#channel.onmessage = ({ data }) => this.#receive(data);
    const { signal } = this.#closed;
    addEventListener("pagehide", () => this.#resign(), { signal });
    document.addEventListener("freeze", () => this.#resign(), { signal });
    document.addEventListener("resume", () => this.#wake(), { signal });
    addEventListener("pageshow", ({ persisted }) => persisted && this.#wake(), { signal });
    this.#ping(FIRST_ANSWER_MS);
  }

  get leads() {
    return this.#subscription !== null;
  }

  get #needsHeartbeat() {
    return this.#herald.inCluster && (!document.hidden || performance.now() < this.#visibleUntil);
  }

  // Allows this tab to subscribe. Only the first call counts.
  /** @param {number} [since] The ID of the newest message that the page has loaded, or 0 if there is none. */
  start(since) {
    if (this.#isStarted) return;
    [this.#isStarted, this.#since] = [true, this.#connected ? undefined : since];
    if (this.#isElected) this.#lead();
  }

  // Replaces a connection that may have died unnoticed. The new connection resumes where the old one stopped.
  renew() {
    if (!this.#subscription) return this.#post({ type: "renew" });
    this.#subscription.reconnect();
    this.#awaitConnection();
  }

  // The leader needs no timer for the election, so it uses the timer to watch an attempt to connect.
  #awaitConnection() {
    this.#schedule(RENEW_MS, () => this.#interrupted());
  }

  #interrupted() {
    this.emit({ type: "disconnected" });
    this.#schedule(CONNECT_MS, () => this.renew());
  }

  // Sends an event to all tabs, including this one.
  /** @param {ChatEvent} event */
  emit(event) {
    this.share(event);
    this.#apply(event);
  }

  // Sends an event to the other tabs only.
  /** @param {ChatEvent} event */
  share(event) {
    this.#post({ type: "event", event });
  }

  close() {
    this.#resign();
    this.#closed.abort();
    this.#channel.close();
  }

  /** @param {TabMessage} message */
  #post(message) {
    if (!this.#closed.signal.aborted) this.#channel.postMessage({ ...message, visible: !document.hidden });
  }

  /** @param {number} ms @param {() => void} action Replaces the scheduled action. */
  #schedule(ms, action) {
    clearTimeout(this.#timer);
    this.#timer = setTimeout(action, ms);
  }

  /** @param {number} patience */
  #ping(patience) {
    this.#post({ type: "ping", hello: !this.#greeted });
    this.#schedule(patience, () => this.#lead());
  }

  // A frozen tab has missed events, so it starts again like a new tab.
  #wake() {
    if (this.leads) return;
    this.#greeted = false;
    this.#connected = null;
    this.#apply({ type: "thawed" });
    this.#ping(FIRST_ANSWER_MS);
  }

  /** @param {TabMessage & {visible?: boolean}} message */
  #receive(message) {
    if (message.visible) this.#visibleUntil = performance.now() + PING_INTERVAL_MS + ANSWER_MS;
    if (message.type === "ping" && this.leads && this.#needsHeartbeat && !this.#hasHeartbeat) this.renew();
    if (message.type === "event") this.#apply(message.event);
    else if (message.type === "leader") this.#meetLeader(message);
    else if (message.type === "ping" && this.leads) this.#announce(message.hello);
    else if (message.type === "renew" && this.leads) this.renew();
    // The random delay lets one follower claim first. Visible tabs are preferred, because browsers do not freeze them.
    else if (message.type === "resign" && !this.leads)
      this.#schedule((document.hidden ? 100 : 0) + Math.random() * 100, () => this.#lead());
  }

  /** @param {TabMessage & {type: "leader"}} leader */
  #meetLeader({ rank, connected, backlog }) {
    this.#highestRank = Math.max(this.#highestRank, rank);
    if (this.leads && this.#rank > rank) return this.#announce(true);
    this.#stop();
    if (backlog && !this.#greeted) {
      this.#greeted = true;
      this.#apply({ type: "backlog", messages: backlog });
    }
    // A new tab has received the leader's events since before it requested any history.
    const since = this.#connected === null ? 0 : undefined;
    if (connected !== null && connected !== this.#connected)
      this.#apply(connected ? { type: "connected", resumed: false, since } : { type: "disconnected" });
    this.#schedule(PING_INTERVAL_MS, () => this.#ping(ANSWER_MS));
  }

  /** @param {boolean} withBacklog */
  #announce(withBacklog) {
    this.#post({
      type: "leader",
      rank: this.#rank,
      connected: this.#connected,
      backlog: withBacklog ? [...this.#backlog.values()] : undefined,
    });
  }

  #lead() {
    this.#isElected = true;
    if (!this.#isStarted) return;
    this.#highestRank = this.#rank = Math.floor(this.#highestRank) + 1 + Math.random();
    this.#announce(false);
    /** @param {ChatEvent} event */
    const emit = (event) => this.emit(event);
    let resumed = false;
    const rooms = this.#herald.me && {
      rooms: /** @type {const} */ ("all"),
      room: (/** @type {WireMessage} */ message) => emit({ type: "message", message }),
      edited: (/** @type {WireMessage} */ message) => emit({ type: "edited", message }),
      updated: (/** @type {MarksEvent} */ marks) => emit({ type: "updated", marks }),
      typing: (/** @type {RoomFields & {author: string}} */ notice) => emit({ type: "typing", notice }),
      read: (/** @type {RoomFields & {read: number}} */ marker) => emit({ type: "read", marker }),
      thread: (/** @type {ThreadState} */ state) => emit({ type: "thread", state }),
      habit: (/** @type {HabitEvent} */ habit) => emit({ type: "habit", habit }),
      changed: () => emit({ type: "changed" }),
      details: (/** @type {DetailsEvent} */ details) => emit({ type: "details", details }),
      missedRooms: () => emit({ type: "missedRooms" }),
    };
    this.#awaitConnection();
    const chooseHeartbeat = () => {
      this.#hasHeartbeat = this.#needsHeartbeat;
      return this.#hasHeartbeat ? HEARTBEAT_S : undefined;
    };
    /** @type {import("../herald.js").Listener} */
    const listener = {
      ...rooms,
      withJson: true,
      get heartbeat() {
        return chooseHeartbeat();
      },
      message: (message) => emit({ type: "message", message }),
      deleted: (name, reply) => emit({ type: "deleted", key: name.join("/"), thread: reply?.thread }),
      missed: (lost) => {
        // The server does not know the cursor, so the client starts again without it.
        if (lost.length === 0) resumed = false;
        emit({ type: "missedPublic", count: lost.reduce((sum, { count }) => sum + (count || 0), 0) });
      },
      disconnected: (why) => {
        this.#interrupted();
        this.#herald.noteRefusal(why);
      },
      connected: (session) => {
        clearTimeout(this.#timer);
        emit({ type: "connected", resumed, since: this.#since, session });
        resumed = true;
      },
    };
    this.#subscription = this.#herald.subscribe(listener, this.#since === 0 ? "start" : this.#since);
  }

  #stop() {
    clearTimeout(this.#timer);
    this.#subscription?.();
    this.#subscription = null;
    this.#isElected = false;
  }

  #resign() {
    if (this.leads) this.#post({ type: "resign" });
    this.#stop();
  }

  /** @param {ChatEvent} event */
  #apply(event) {
    if (event.type === "connected" || event.type === "disconnected") this.#connected = event.type === "connected";
    if (event.type === "connected") this.#since = undefined;
    if (event.type === "deleted") this.#backlog.delete(event.key);
    for (const message of event.type === "backlog" ? event.messages : event.type === "message" ? [event.message] : []) {
      if (!message.id) this.#backlog.set(message.name.join("/"), message);
    }
    for (const oldest of this.#backlog.keys()) {
      if (this.#backlog.size <= BACKLOG) break;
      this.#backlog.delete(oldest);
    }
    this.#deliver(event);
  }
}

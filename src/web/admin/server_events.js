// The events of the Servers page. They are derived from successive polls, in the same way and with the same words as in
// src/cli/manage/cluster_events.c. tests/system/web/test_web_servers.py compares the two.
import { make } from "../dom.js";
import { locale } from "../language.js";
import { reasonOf } from "./server_election.js";
import { isUnfit } from "./server_status.js";

const EVENTS_MAX = 100;
// A node can learn of the new coordinator before it notices that the previous one is offline, so that event waits for its reason.
const REASON_WAIT_MS = 5000;

// A node has no quorum for a moment during a failover, so only this many polls in a row make that an event.
const POLLS_WITHOUT_QUORUM = 2;

const clock = new Intl.DateTimeFormat(locale, { timeStyle: "medium" });
/** @param {number} ms */
export const timeOf = (ms) => clock.format(ms);

/** @typedef {{isAway: boolean, isReady: boolean, unfit: boolean, votes: boolean}} Condition */

// The readiness and the fitness of an offline node cannot be observed, so they keep their earlier values.
/** @param {Member} node @param {Condition} [before] @returns {Condition} */
function conditionOf(node, before) {
  const votes = node.role === "voter";
  if (node.state === "away") return { isReady: false, unfit: false, ...before, isAway: true, votes };
  return { isAway: false, isReady: node.state !== "joining", unfit: isUnfit(node), votes };
}

/** @param {Member} node @param {Condition | undefined} before @param {Condition} now @returns {ServerEvent[]} */
function compareNode({ name, trouble, fitness }, before, now) {
  /** @type {[keyof Condition, boolean, string, boolean?][]} A field, its new value, the words, and whether that is bad. */
  const changes = [
    ["isAway", false, "is back online"],
    ["isAway", true, "is offline", true],
    ["unfit", true, `is unfit: ${trouble || fitness}`, true],
    ["unfit", false, "is fit again"],
    ["isReady", true, "has caught up"],
    ["votes", true, "is now a voter"],
    ["votes", false, "is now a standby"],
  ];
  const events = changes
    .filter(([field, value]) => now[field] === value && (before?.[field] ?? false) !== value)
    .map(([, , words, isBad]) => ({ text: `${name} ${words}`, isBad }));
  return before ? events : [{ text: `${name} has joined` }, ...events];
}

export class ClusterEvents {
  /** @type {Cluster | null} The first status, or the latest one with quorum. */
  #before = null;
  /** @type {Map<string, Condition>} */
  #nodes = new Map();
  #pollsWithoutQuorum = 0;
  #coordinator = "";
  #unexplainedSince = 0;

  /** @param {Cluster | null} cluster @returns {ServerEvent[]} What has changed since the last call. */
  update(cluster) {
    const [before, hadQuorum] = [this.#before, this.#pollsWithoutQuorum < POLLS_WITHOUT_QUORUM];
    if (!cluster) return [];
    this.#pollsWithoutQuorum = cluster.majority ? 0 : before ? this.#pollsWithoutQuorum + 1 : POLLS_WITHOUT_QUORUM;
    if (before && !cluster.majority)
      return this.#pollsWithoutQuorum === POLLS_WITHOUT_QUORUM
        ? [{ text: "quorum lost: writes are unavailable", isBad: true }]
        : [];
    const earlier = this.#nodes;
    this.#nodes = new Map(cluster.members.map((node) => [node.name, conditionOf(node, earlier.get(node.name))]));
    this.#before = cluster;
    if (!before) {
      this.#coordinator = cluster.coordinator;
      return [];
    }
    const events = [];
    if (!hadQuorum) events.push({ text: "quorum restored" });
    if (before.epoch !== cluster.epoch) events.push({ text: `the cluster was recovered; the new epoch is ${cluster.epoch}` });
    for (const name of earlier.keys()) if (!this.#nodes.has(name)) events.push({ text: `${name} has left the cluster` });
    for (const node of cluster.members)
      events.push(...compareNode(node, earlier.get(node.name), conditionOf(node, earlier.get(node.name))));
    if (before.election !== cluster.election) events.push({ text: `the election rule is now: ${cluster.election}` });
    return [...events, ...this.#compareCoordinator(cluster)];
  }

  // While the role moves, there is briefly no coordinator, which is no event.
  /** @param {Cluster} cluster @returns {ServerEvent[]} */
  #compareCoordinator(cluster) {
    const { coordinator } = cluster,
      since = this.#unexplainedSince || performance.now();
    this.#unexplainedSince = 0;
    if (!coordinator || coordinator === this.#coordinator) return [];
    const reason = reasonOf(cluster, this.#coordinator);
    if (!reason && performance.now() - since < REASON_WAIT_MS) {
      this.#unexplainedSince = since;
      return [];
    }
    this.#coordinator = coordinator;
    return [{ text: `${coordinator} is now the coordinator${reason && `: ${reason}`}` }];
  }
}

export class EventLog {
  #list = make("ol");
  #empty = make("p", "soft", "Nothing has changed yet.");
  #log = make("div", { role: "log", tabIndex: 0, "aria-label": "Events" }, this.#empty, this.#list);
  #about = make("p", "soft small", `Since this page was opened at ${timeOf(Date.now())}, newest first`);
  element = make("section", "sheet events", make("h2", {}, "Events"), this.#about, this.#log);

  get isEmpty() {
    return !this.#list.firstChild;
  }

  /** @param {ServerEvent[]} events */
  add(events) {
    for (const { text, isBad } of events) {
      this.#empty.remove();
      this.#list.prepend(make("li", {}, make("time", {}, timeOf(Date.now())), make("span", isBad ? "wrong" : "", text)));
    }
    while (this.#list.children.length > EVENTS_MAX) {
      this.#list.lastElementChild?.remove();
      this.#about.textContent = `The latest ${EVENTS_MAX} events, newest first`;
    }
  }
}

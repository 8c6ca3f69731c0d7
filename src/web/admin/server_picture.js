// Draws the picture of the Servers page: the cluster's nodes in one frame, and the federated servers below it.
//
// A server knows only its own links. It sees each more distant server behind one of its neighbours, so the tree has two levels.
import { fill, icon, make, name } from "../dom.js";
import { address } from "../list.js";
import { differs, sentence } from "./problems.js";
import { timeOf } from "./server_events.js";
import { isUnfit } from "./server_status.js";

// Cards stand side by side if each gets this many rem.
const CARD_REM = 9.5;
// A longer list of servers without further links shares one frame.
const BRANCHES_MAX = 4;
/** @type {Record<string, string>} */
const STATES = { coordinator: "Coordinator", follower: "Follower", joining: "Catching up", away: "Offline" };
/** @type {Record<string, string>} */
const ICONS = { coordinator: "flag", away: "close", lost: "close" };

// Describes the load of a server. Other servers report only their TCP clients, so the label names what is counted.
/** @param {Server} server */
export function load({ subscribers, clients }) {
  const count = subscribers ?? clients;
  return `${count.toLocaleString()} ${subscribers === undefined ? "TCP client" : "subscriber"}${count === 1 ? "" : "s"}`;
}

/** @param {FederatedServer} server @param {Server} own */
export const linkOf = ({ link, via }, own) =>
  link !== "indirect" ? `${link} of ${own.name}` : via ? `reached through ${via}` : "linked";

// A federated server chooses its own ID, which could be the name of a node.
/** @param {FederatedServer} server */
export const keyOf = ({ id }) => `id:${id}`;

// What a card shows. `key` identifies the server in the page's address, and `why` is a label with its explanation.
/** @typedef {{key: string, title: string, isOwn?: boolean, kind: string, state: string, facts: string[], why?: string[]}} Card */

/** @param {Member} node @param {Topology} topology @returns {Card} */
function nodeCard(node, { own, servers }) {
  const server = servers.find((one) => one.name === node.name),
    isOnline = node.state !== "away",
    lag = isOnline && node.lag_ms >= 1000 ? `, ${Math.round(node.lag_ms / 1000)} s behind` : "";
  /** @type {string[] | undefined} */
  let why;
  if (isUnfit(node)) why = ["⚠ Unfit", sentence(node.trouble || `${node.fitness}`.replaceAll("_", " "))];
  else if (isOnline && node.trouble) why = ["⚠ Problem", sentence(node.trouble)];
  else if (isOnline && node.fitness === "recovering") why = ["Recovering", "It was unfit within the last minute."];
  return {
    key: node.name,
    title: node.name,
    isOwn: node.name === own.name,
    kind: isUnfit(node) ? `${node.state} unfit` : node.state,
    state: STATES[node.state] ?? node.state,
    facts: [
      node.role === "voter" ? "voter" : "standby, no vote",
      `${isOnline ? "revision" : "last revision"} ${node.clock.toLocaleString()}${lag}`,
      node.version && `version ${node.version}`,
      isOnline && server ? load(server) : "",
    ],
    why,
  };
}

/** @param {FederatedServer} server @param {Server} own @param {boolean} isInBunch Its frame already shows its link. @returns {Card} */
const federatedCard = (server, own, isInBunch) => ({
  key: keyOf(server),
  title: server.name,
  kind: server.lostAt ? "lost" : server.link === "indirect" ? "linked indirect" : "linked",
  state: server.lostAt ? "Lost" : "",
  facts: [isInBunch ? "" : linkOf(server, own), server.lostAt ? `since ${timeOf(server.lostAt)}` : load(server)],
});

/** @param {Cluster} cluster */
function quorumOf({ members, majority }) {
  const voters = members.filter(({ role }) => role === "voter"),
    online = voters.filter(({ state }) => state !== "away").length,
    needed = Math.floor(voters.length / 2) + 1,
    state = majority ? "Quorum" : online < needed ? "No quorum" : "Waiting for quorum";
  return `${state}: ${online} of ${voters.length} ${voters.length === 1 ? "voter" : "voters"} online, ${needed} needed`;
}

/** @param {string} title @param {string} about @param {Content} more */
const header = (title, about, ...more) => make("header", {}, make("h2", {}, title), make("span", "soft small", about), ...more);

export class Picture {
  #stale = make("p", { className: "stale", hidden: true });
  #drawing = make("div", {}, make("p", "soft", "Loading…"));
  #quorum = make("span");
  element = make("div", "sheet tree", this.#stale, this.#drawing);
  /** @type {Map<string, HTMLAnchorElement>} An update changes a card in place, which keeps the focus. */
  #cards = new Map();

  constructor() {
    // Arranging the cards changes the picture's height, which an observer's callback must not do.
    new ResizeObserver(() => requestAnimationFrame(() => this.#arrange())).observe(this.element);
  }

  /** @param {string} text Why the picture is outdated, or an empty string. */
  markStale(text) {
    this.#stale.textContent = text;
    this.#stale.hidden = !text;
  }

  /** @param {string} key Marks this card as the one whose details are open. */
  select(key) {
    for (const [other, card] of this.#cards) card.ariaCurrent = other === key ? "true" : null;
  }

  /** @param {Topology} topology */
  draw(topology) {
    const { own, cluster, federated } = topology;
    /** @type {Map<string, HTMLAnchorElement>} */
    const used = new Map();
    /** @param {Card} card */
    const update = (card) => (used.set(card.key, this.#card(card)), card.key);
    const single = {
      key: own.name,
      title: own.name,
      kind: "single",
      state: "This server",
      facts: [`version ${own.version}`, load(own)],
    };
    const nodes = (cluster?.members.map((node) => nodeCard(node, topology)) ?? [single]).map(update);
    const neighbours = new Set(federated.filter(({ link }) => link !== "indirect").map(({ id }) => id)),
      nested = federated.filter(({ link, parent }) => link === "indirect" && neighbours.has(parent));
    const branches = federated
      .filter((one) => !nested.includes(one))
      .map((one) => {
        const behind = nested.filter(({ parent }) => parent === one.id);
        return [one, ...behind].map((server) => update(federatedCard(server, own, server !== one && behind.length > 1)));
      });
    this.#cards = used;
    if (cluster) {
      this.#quorum.textContent = quorumOf(cluster);
      this.#quorum.className = cluster.majority ? "quorum small" : "quorum small wrong";
    }
    if (differs(this.#drawing, [!cluster, nodes, branches])) this.#connect(cluster !== null, nodes, branches);
  }

  /** @param {Card} card */
  #card(card) {
    const { key, title, isOwn, kind, state, facts, why } = card,
      link = this.#cards.get(key) ?? make("a", { href: address("servers", { open: key }) });
    if (!differs(link, card)) return link;
    link.className = kind;
    const symbol = ICONS[kind.split(" ")[0]];
    fill(
      link,
      make("span", "title", make("b", {}, name(title)), isOwn && make("span", "soft", "this node")),
      state && make("span", "state", symbol && icon(symbol), state),
      ...facts.map((text) => text && make("span", "soft number", text)),
      why && make("span", "why", make("strong", {}, `${why[0]}:`), ` ${why[1]}`),
    );
    return link;
  }

  /** @param {boolean} isCluster @param {string[]} nodes @param {string[][]} branches Each is a server and those behind it. */
  #connect(isCluster, nodes, branches) {
    const focused = this.#drawing.querySelector("a:focus");
    /** @param {string} key @param {Content} more */
    const item = (key, ...more) => make("li", {}, this.#cards.get(key), ...more);
    /** @param {string[]} keys */
    const bunch = (keys) => make("li", {}, make("ul", "bunch", ...keys.map((key) => item(key))));
    const leaves = branches.filter((keys) => keys.length === 1).flat(),
      hasBunch = leaves.length > BRANCHES_MAX;
    const about = nodes.length > 1 ? `${nodes.length} nodes replicate one database` : "one copy of the database";
    fill(
      this.#drawing,
      make(
        "section",
        "cluster",
        header(isCluster ? "Cluster" : "Single server", about, isCluster && this.#quorum),
        make("ul", "fan nodes", ...nodes.map((key) => item(key))),
      ),
      branches.length > 0 &&
        make(
          "section",
          "federation",
          header("Federated servers", "exchange public messages, and keep their own databases"),
          make(
            "ul",
            "fan branches",
            ...branches
              .filter((keys) => keys.length > 1 || !hasBunch)
              .map(([key, ...behind]) =>
                item(key, behind.length > 0 && make("ul", "fan", behind.length > 1 ? bunch(behind) : item(behind[0]))),
              ),
            hasBunch && bunch(leaves),
          ),
          branches.some((keys) => keys.length > 2) &&
            make("p", "soft small legend", "A dotted line joins a neighbour to the servers that are reached through it."),
        ),
    );
    this.#arrange();
    if (focused instanceof HTMLElement) focused.focus({ preventScroll: true });
  }

  #arrange() {
    const rem = parseFloat(getComputedStyle(document.documentElement).fontSize),
      columns = (this.#drawing.clientWidth / rem - 2) / CARD_REM;
    for (const fan of this.#drawing.querySelectorAll("section > .fan"))
      fan.classList.toggle("across", fan.children.length <= columns && columns >= 3 && !fan.querySelector(".bunch"));
  }
}

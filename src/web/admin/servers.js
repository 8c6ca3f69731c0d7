// The Servers admin page: a picture of the nodes and the federated servers, the election, the events, and any problem with its remedy.
import { button, fill, inRow, make, name } from "../dom.js";
import { Refused } from "../herald.js";
import { columns, panel } from "../panel.js";
import { differs, sentence } from "./problems.js";
import { addNode, makeCoordinator, removeNode } from "./server_actions.js";
import { drawElection } from "./server_election.js";
import { ClusterEvents, EventLog, timeOf } from "./server_events.js";
import { Federation } from "./server_federation.js";
import { keyOf, linkOf, Picture } from "./server_picture.js";
import { SingleServer } from "./server_single.js";
import { survey } from "./server_status.js";
import { watch } from "./watch.js";

const POLL_MS = 2000;
// A longer gap between two polls means that the page was hidden.
const GAP_MS = 15_000;

/** @param {Topology} topology */
const isSingle = ({ cluster, federated }) => !cluster && federated.length === 0;

// Returns the name and the facts of the server whose card has this key, or null.
/** @param {Topology} topology @param {string} key @returns {[string, string[][]] | null} */
function factsOf({ own, cluster, federated }, key) {
  const node = cluster?.members.find((one) => one.name === key),
    other = federated.find((one) => keyOf(one) === key),
    independent = ["Role", "independent, with its own accounts"];
  if (other) {
    const lost = other.lostAt ? [["Lost at", timeOf(other.lostAt)]] : [];
    return [
      other.name,
      [["Address", other.address], independent, [other.lostAt ? "Last link" : "Link", linkOf(other, own)], ...lost],
    ];
  }
  if (!node) return key === own.name ? [key, [["Address", own.address], ["Version", own.version], independent]] : null;
  return [
    key,
    [
      ["Address", node.stream],
      ["Cluster address", node.address],
      ["Version", node.version || "unknown"],
      ["Role", node.role],
      ["Rank", `${node.rank}`],
      ...(node.state === "away" ? [] : [["Replication lag", `${Math.round(node.lag_ms / 1000)} s`]]),
    ],
  ];
}

// Creates the panel of one server. Its buttons outlast the updates, so that they keep the focus.
/** @param {Herald} herald @param {string} key @param {() => void} close @param {() => Promise<void>} look */
function details(herald, key, close, look) {
  const title = make("span"),
    element = panel(close, title),
    facts = make("div", "form"),
    refusal = make("p", { className: "wrong", role: "alert" });
  const promote = button("Make coordinator", async () => {
    refusal.textContent = "";
    await makeCoordinator(herald, key).catch((why) => (refusal.textContent = why.message));
    await look();
    // The button has lost the focus, because it is disabled while it works.
    if (document.activeElement === document.body || document.activeElement === promote) element.querySelector("h2")?.focus();
  });
  const actions = inRow(
    promote,
    button("Remove…", async () => removeNode(herald, key, close), { className: "alarm" }),
  );
  actions.hidden = true;
  element.append(facts, actions, refusal);
  /** @param {Topology} topology */
  const update = (topology) => {
    const node = topology.cluster?.members.find((one) => one.name === key),
      found = factsOf(topology, key),
      hadFocus = actions.contains(document.activeElement);
    actions.hidden = !node;
    promote.hidden = node?.state !== "follower";
    if (hadFocus && document.activeElement?.closest("[hidden]")) element.querySelector("h2")?.focus();
    if (!differs(facts, [found, node?.trouble])) return;
    if (found || !title.textContent) fill(title, name(found?.[0] ?? key));
    if (!found) return fill(facts, "This server is no longer listed.");
    fill(
      facts,
      make("dl", "names", ...found[1].flatMap(([label, text]) => [make("dt", {}, label), make("dd", {}, name(text))])),
      node?.trouble && make("p", "wrong", sentence(node.trouble)),
    );
  };
  return { key, element, update };
}

/** @type {Tab} */
export const open = (root, { herald }) => {
  const note = make("div", { role: "status", hidden: true }),
    election = make("section", { className: "sheet election", hidden: true });
  const [picture, log, clusterEvents, federation] = [new Picture(), new EventLog(), new ClusterEvents(), new Federation()];
  const single = new SingleServer(),
    reports = make("div", { className: "reports", hidden: true }, election, log.element);
  /** @type {Topology | undefined} */
  let topology;
  /** @type {ReturnType<typeof details> | null} */
  let opened = null;
  let [updatedAt, isOutdated, isPolling] = [0, false, false];
  const more = button("Add node…", async () => topology?.cluster && addNode(herald, topology.cluster), { hidden: true });
  const close = () => (location.hash = "servers");
  const content = [single.element, picture.element, reports];
  const side = columns(root, "Servers", "Cluster nodes and federated servers", [more], [note], content, close);
  root.classList.add("servers");

  /** @param {[string, string, string] | null} words A problem, its consequence and its remedy. */
  const showNote = (words) => {
    note.hidden = !words;
    note.className = words?.[0] ? "note alarm" : "sheet soft";
    if (differs(note, words) && words) fill(note, make("b", {}, words[0]), ` ${words[1]}`, words[2] && make("br"), words[2]);
  };

  /** @param {Error} why */
  const showOutage = (why) => {
    if (!topology) throw why;
    const who = topology.own.name,
      state = why instanceof Refused && why.code ? "does not report its status" : "is not responding";
    const remedy = topology.cluster ? "The other nodes may still work: open this page on one of them." : "";
    showNote([`${who}, which serves this page, ${state}.`, `${sentence(why.message)} Retrying…`, remedy]);
    for (const view of [single, picture]) view.markStale(`Outdated: this was the state at ${timeOf(updatedAt)}`);
    if (!isOutdated) log.add([{ text: `${who}, which serves this page, ${state}`, isBad: true }]);
    root.classList.toggle("outdated", (isOutdated = true));
    draw();
  };

  const draw = () => {
    if (!topology) return;
    picture.element.hidden = isSingle(topology);
    single.element.hidden = !isSingle(topology);
    reports.hidden = isSingle(topology) && log.isEmpty;
    picture.draw(topology);
    picture.select(opened?.key ?? "");
    drawElection(election, topology.cluster);
    more.hidden = !topology.cluster;
    opened?.update(topology);
  };

  /** @param {Awaited<ReturnType<typeof survey>>} status */
  const showStatus = ({ servers, cluster, wrong }) => {
    const [own] = servers,
      events = [...clusterEvents.update(cluster), ...federation.update(servers, cluster?.members ?? [])];
    if (isOutdated) events.unshift({ text: `${own.name} is responding again` });
    else if (events.length > 0 && updatedAt && Date.now() - updatedAt > GAP_MS)
      events.unshift({ text: `this page was paused from ${timeOf(updatedAt)}, and now lists what has changed since` });
    log.add(events);
    [topology, updatedAt] = [{ own, servers, cluster, federated: federation.servers }, Date.now()];
    root.classList.toggle("outdated", (isOutdated = false));
    for (const view of [single, picture]) view.markStale("");
    if (isSingle(topology)) single.draw(own, wrong?.slice(1).join(" ") ?? "");
    showNote(isSingle(topology) ? null : wrong);
    draw();
  };

  const look = watch(
    root,
    note,
    async () => {
      // Responses that overtake each other would look like events. A request that waits for a password is no outage.
      if (isPolling || herald.state !== "active") return;
      isPolling = true;
      await survey(herald)
        .then(showStatus, (why) => herald.state === "active" && showOutage(why))
        .finally(() => (isPolling = false));
    },
    POLL_MS,
  );
  return {
    shown: (query) => {
      const back = /** @type {HTMLElement | null} */ (picture.element.querySelector("[aria-current]")),
        key = query.get("open");
      opened = key ? details(herald, key, close, look) : null;
      draw();
      look();
      side(opened && Promise.resolve(opened.element), back || picture.element);
    },
  };
};
